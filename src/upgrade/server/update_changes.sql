-- update_changes.sql: the steps since the last release that running the install script again cannot make.
--
-- They run before it, on the catalog of any release, so write ALTER TABLE IF EXISTS and DROP ... IF EXISTS. See
-- update_begin.sql and update_dependents.sql. A release moves them to src/upgrade/released.

-- The old rule names were rows of a child table, which triggers kept equal to their successors.
DROP TRIGGER IF EXISTS legacy_forward_delete ON haops.alert_rule;
DROP TRIGGER IF EXISTS legacy_forward_update ON haops.alert_rule;
DROP TRIGGER IF EXISTS legacy_refresh ON haops.alert_rule;
DROP TRIGGER IF EXISTS legacy_inhibitors ON haops.alert_rule;
DROP TRIGGER IF EXISTS legacy_yield ON haops.alert_rule;
DROP TRIGGER IF EXISTS legacy_restored ON haops.alert_rule;
DROP TRIGGER IF EXISTS legacy_rule ON haops.alert_silence;
DROP TABLE IF EXISTS haops_internal.legacy_rule;
DROP FUNCTION IF EXISTS haops_internal.legacy_rule_inhibitors, haops_internal.legacy_rule_restored,
	haops_internal.legacy_rule_row, haops_internal.legacy_rule_set_severity, haops_internal.legacy_rule_silenced,
	haops_internal.legacy_rule_switched, haops_internal.legacy_rule_yield, haops_internal.legacy_rules_apply,
	haops_internal.legacy_rules_forward, haops_internal.legacy_rules_refresh;
DROP VIEW IF EXISTS haops_internal.legacy_rule_name;

DROP FUNCTION IF EXISTS haops_internal.without_strings, haops_internal.report_key_figures,
	haops_internal.report_statements(timestamptz, timestamptz, boolean, text);

ALTER TABLE IF EXISTS haops_internal.alert ADD IF NOT EXISTS description_zh text, ADD IF NOT EXISTS number bigint,
	ADD IF NOT EXISTS repair text;

-- These have other arguments or columns.
DROP VIEW IF EXISTS haops_internal.error_alert, haops_internal.regression_alert,
	haops_internal.slow_statement_alert;
DROP FUNCTION IF EXISTS haops_internal.likeliest_ddl, haops_internal.plans, haops_internal.regressions,
	haops_internal.statement_cause;

-- haops.sequences calls two more functions, and whom the DBA has let read it must not lose that.
INSERT INTO haops_update.privilege (kind, schema, name, identity, grantor, privilege_type, grantee, granted)
SELECT p.kind, p.schema, added.name, '', p.grantor, p.privilege_type, p.grantee, true
FROM haops_update.privilege p, unnest('{integer_key_of, key_follows_sequence}'::name[]) AS added (name)
WHERE p.name = 'sequence_value' AND p.granted AND to_regproc('haops_internal.' || added.name) IS NULL;

-- These are removed.
CALL haops_update.set_aside('haops.alert_delivery', 'haops.index_usage_member', 'haops.inspect_checks', 'haops.roles');

-- These lose columns.
CALL haops_update.set_aside('haops.alert_history', 'haops.alerts', 'haops.blockers', 'haops.lock_tree',
	'haops.lock_waits', 'haops.monitor', 'haops.replication_lag');

-- Two default queries of the first 1.0 release name such columns. They are still in use where the DBA has tuned these
-- rules, and that must not stop the update. An earlier step may have set the table aside.
DO $$
DECLARE
	rules pg_catalog.regclass := coalesce(to_regclass('haops.alert_rule'), to_regclass('haops_update.alert_rule'));
BEGIN
	EXECUTE format($statements$
		ALTER TABLE %1$s DISABLE TRIGGER written;
		UPDATE %1$s SET query = replace(query, 'max(b.held_up)', 'max(b.blocked)')
		WHERE name = 'blocks_many' AND is_default;
		UPDATE %1$s
		SET query = replace(replace(query, ' m.duty, ', ' m.sample AS duty, '), ' m.duty IN ', ' m.sample IN ')
		WHERE name = 'samples_stale' AND is_default $statements$, rules);
END
$$;
