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

-- These are removed.
CALL haops_update.set_aside('haops.alert_delivery', 'haops.index_usage_member', 'haops.inspect_checks', 'haops.roles');

-- These lose columns.
CALL haops_update.set_aside('haops.alert_history', 'haops.alerts', 'haops.blockers', 'haops.lock_tree',
	'haops.lock_waits', 'haops.monitor', 'haops.replication_lag');
