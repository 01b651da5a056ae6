-- update_rules.sql: default rules get their new definitions, except for what a user has changed.
-- New ones are added, and those that this version lacks are removed, unless the user has changed them.

UPDATE haops_update.default_rule SET owner = pg_get_userbyid(10), owner_id = 10;

-- The trigger would mark them as changed.
ALTER TABLE haops.alert_rule DISABLE TRIGGER written;
DO $$
BEGIN
	EXECUTE format('UPDATE haops.alert_rule r SET (%s) = (SELECT * FROM haops_internal.rule_merge(r,'
		' ROW(d.*)::haops.alert_rule, ''@OLD_VERSION@'')) FROM haops_update.default_rule d'
		' WHERE d.name = r.name AND r.is_default AND to_jsonb(r) <> to_jsonb(d)',
		string_agg(quote_ident(attname), ', ' ORDER BY attnum))
	FROM pg_attribute WHERE attrelid = 'haops_update.default_rule'::regclass AND attnum > 0;
END
$$;

-- A user's foreign key would carry the deletion on to his rows and triggers, so the rules become his own then, too.
DELETE FROM haops.alert_rule
WHERE is_default AND changed_at IS NULL AND name NOT IN (SELECT name FROM haops_update.default_rule)
	AND NOT EXISTS (SELECT FROM pg_constraint WHERE confrelid = 'haops.alert_rule'::regclass);
UPDATE haops.alert_rule SET is_default = false
WHERE is_default AND name NOT IN (SELECT name FROM haops_update.default_rule);

-- A missing rule that the old release had was deleted by the user, and does not come back.
INSERT INTO haops.alert_rule SELECT * FROM haops_update.default_rule
WHERE name NOT IN (SELECT name FROM haops_internal.released_rule WHERE version = '@OLD_VERSION@')
ON CONFLICT DO NOTHING;
ALTER TABLE haops.alert_rule ENABLE ALWAYS TRIGGER written;

DO $$
DECLARE
	taken pg_catalog.text;
BEGIN
	FOR taken IN SELECT name FROM haops.alert_rule r JOIN haops_update.default_rule d USING (name)
		WHERE NOT r.is_default ORDER BY name
	LOOP
		RAISE WARNING 'default rule "%" is not installed, because one of your own rules has this name', taken
			USING HINT =
				'Your rule is unchanged. To use both, see "Default rules" on the page "Upgrade" of the manual.';
	END LOOP;
END
$$;
