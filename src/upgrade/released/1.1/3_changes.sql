-- The steps of release 1.1 for the second 1.0 catalog.

-- Messages have replaced text.
DROP VIEW IF EXISTS haops_internal.settings_not_compared;
DROP FUNCTION IF EXISTS haops_internal.emptied_note(oid), haops_internal.inspect_objects(),
	haops_internal.lack_of_space(numeric), haops_internal.rebuild_locks(), haops_internal.report_chinese(text),
	haops_internal.report_clauses(), haops_internal.report_finding(text, boolean),
	haops_internal.report_merge(json, json), haops_internal.report_sections(), haops_internal.standbys_wait();

ALTER TABLE IF EXISTS haops_internal.alert ADD summary_zh text;
ALTER TABLE IF EXISTS haops_internal.alert ADD summary_en text, ADD worst jsonb;
ALTER TABLE IF EXISTS haops.alert_rule
	ADD databases text[] CONSTRAINT databases_are_1_to_100_patterns
		CHECK (cardinality(databases) BETWEEN 1 AND 100 AND octet_length(databases::text) <= 8192
			AND array_position(databases, NULL) IS NULL),
	ADD CONSTRAINT only_the_leader_evaluates_other_databases CHECK (databases IS NULL OR evaluate_on = 'leader');

-- The lock history has replaced these; edited_rules.sql defines the first two anew.
DROP VIEW IF EXISTS haops_internal.told_holder, haops_internal.timed_blocker, haops_internal.lock_cause,
	haops_internal.lock_holder, haops_internal.lasting_holder;
