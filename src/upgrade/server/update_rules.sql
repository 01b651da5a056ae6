-- update_rules.sql: default rules get their new definitions, except for what a user has changed.
-- New ones are added.

UPDATE haops_update.default_rule SET owner = pg_get_userbyid(10), owner_id = 10;

-- The trigger would mark them as changed.
ALTER TABLE haops.alert_rule DISABLE TRIGGER written;
DO $$
BEGIN
	EXECUTE format('UPDATE ONLY haops.alert_rule r SET (%s) = (SELECT * FROM haops_internal.legacy_rule_merge(r,'
		' ROW(d.*)::haops.alert_rule)) FROM haops_update.default_rule d'
		' WHERE d.name = r.name AND r.is_default AND to_jsonb(r) <> to_jsonb(d)',
		string_agg(quote_ident(attname), ', ' ORDER BY attnum))
	FROM pg_attribute WHERE attrelid = 'haops_update.default_rule'::regclass AND attnum > 0;
END
$$;
INSERT INTO haops.alert_rule SELECT * FROM haops_update.default_rule
WHERE name NOT IN (TABLE haops_update.shipped_rule) ON CONFLICT DO NOTHING;
ALTER TABLE haops.alert_rule ENABLE ALWAYS TRIGGER written;
