-- rule_merge.sql: gives a default rule of an earlier release its current definition, except for what a user changed.
--
-- An update of the extension and the restore of a dump both need this. They find the user's changes by comparing each
-- part of the stored rule with the hash that the part had in the earlier release.

-- The hashes of all releases were computed by this function. So a new column joins a part only if it is NULL in the
-- default rules of those releases, and otherwise becomes a new part at the end.
CREATE FUNCTION haops_internal.rule_parts(rule haops.alert_rule, OUT number integer, OUT columns jsonb,
	OUT hash text) RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 12
SET search_path = pg_catalog, pg_temp
SET intervalstyle = postgres
SET extra_float_digits = 1
AS $$
	SELECT p.number::integer, c.columns, left(md5(jsonb_strip_nulls(c.columns)::text), 6)
	FROM unnest(ARRAY['query', 'databases evaluate_on', 'identified_by', 'inhibited_by equal_labels',
		'comparison threshold critical_threshold end_threshold unit', 'severity', 'pending_for', 'keep_firing_for',
		'every', 'summary summary_zh', 'description description_zh', 'remedy']) WITH ORDINALITY AS p (names, number),
		LATERAL (SELECT jsonb_object_agg(n, to_jsonb(rule) -> n) FROM string_to_table(p.names, ' ') n) AS c (columns)
$$;
COMMENT ON FUNCTION haops_internal.rule_parts(haops.alert_rule) IS
'the groups of columns that belong together, with hashes';

-- The Makefile fills in the rows from src/upgrade/released/rules.
CREATE VIEW haops_internal.released_rule (version, name, hashes) AS VALUES
@RELEASED_RULES@
;
COMMENT ON VIEW haops_internal.released_rule IS 'the default rules of each release, with the hashes of their parts';

CREATE FUNCTION haops_internal.rule_merge(stored haops.alert_rule, shipped haops.alert_rule, stored_version text)
RETURNS haops.alert_rule
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN stored.changed_at IS NULL THEN shipped
		WHEN bool_or(number = 1) THEN jsonb_populate_record(stored, jsonb_object_agg(c.key, c.value)) ELSE stored END
	FROM haops_internal.rule_parts(stored) o JOIN haops_internal.rule_parts(shipped) n USING (number),
		jsonb_each(n.columns) c, haops_internal.released_rule r
	WHERE (r.version, r.name) = (stored_version, stored.name) AND o.hash = substr(r.hashes, 6 * number - 5, 6)
$$;
COMMENT ON FUNCTION haops_internal.rule_merge(haops.alert_rule, haops.alert_rule, text) IS
'a default rule of an earlier release with the new definition of each unchanged part, unless its query was changed';

-- A dump does not name its release. The newest one that had this query is assumed, which at worst keeps an old default.
CREATE FUNCTION haops_internal.default_rule_restored() RETURNS trigger
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF NOT EXISTS (SELECT FROM haops.alert_rule r WHERE r.name = NEW.name) THEN
		NEW.is_default := false;
		RETURN NEW;
	END IF;
	RETURN coalesce((SELECT haops_internal.rule_merge(NEW, r, e.version)
		FROM haops.alert_rule r JOIN haops_internal.released_rule e USING (name), haops_internal.rule_parts(NEW) p
		WHERE r.name = NEW.name AND r.is_default AND r.changed_at IS NULL AND r.query <> NEW.query
			AND p.number = 1 AND p.hash = left(e.hashes, 6)
		ORDER BY string_to_array(e.version, '.')::integer[] DESC LIMIT 1), NEW);
END
$$;
COMMENT ON FUNCTION haops_internal.default_rule_restored() IS
'updates a changed default rule from a dump of an earlier release; one that has no successor becomes the user''s own';
-- Triggers fire in the order of their names, and this one must precede "written".
CREATE TRIGGER restored BEFORE INSERT ON haops.alert_rule
FOR EACH ROW WHEN (NEW.is_default AND NEW.changed_at IS NOT NULL)
EXECUTE FUNCTION haops_internal.default_rule_restored();

GRANT SELECT ON haops_internal.released_rule TO haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.rule_parts, haops_internal.rule_merge TO haops_operator;
