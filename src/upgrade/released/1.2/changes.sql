-- The steps of release 1.2.

-- haops_internal.rule_parts and rule_merge have replaced these.
DROP FUNCTION IF EXISTS haops_internal.legacy_rule_merge, haops_internal.legacy_rule_parts;

-- The tables of index usage get the rows of all databases. A copy of a database has rows of its original, which 1.1
-- ignored, too.
CALL haops_update.set_aside('haops_internal.index_usage_outdated');
DROP FUNCTION IF EXISTS haops_internal.index_usage_store(text, json), haops_internal.index_usage_missed(text, text);
DO $$
DECLARE
	here pg_catalog.oid := (SELECT oid FROM pg_catalog.pg_database WHERE datname = pg_catalog.current_database());
BEGIN
	IF to_regclass('haops_internal.index_usage_member') IS NULL THEN
		RETURN;
	END IF;
	DELETE FROM haops_internal.index_usage_member WHERE in_database IS DISTINCT FROM here;
	IF FOUND THEN
		DELETE FROM haops_internal.index_usage;
		DELETE FROM haops_internal.index_seen;
	END IF;
	ALTER TABLE haops_internal.index_usage ADD COLUMN in_database pg_catalog.oid;
	ALTER TABLE haops_internal.index_seen ADD COLUMN in_database pg_catalog.oid;
	UPDATE haops_internal.index_usage SET in_database = here;
	UPDATE haops_internal.index_seen SET in_database = here;
END
$$;
ALTER TABLE IF EXISTS haops_internal.index_usage_member DROP CONSTRAINT index_usage_member_pkey,
	ADD PRIMARY KEY (in_database, member);
ALTER TABLE IF EXISTS haops_internal.index_usage DROP CONSTRAINT index_usage_pkey,
	ADD PRIMARY KEY (in_database, member, index_relation);
ALTER TABLE IF EXISTS haops_internal.index_seen DROP CONSTRAINT index_seen_pkey,
	ADD PRIMARY KEY (in_database, index_relation);

-- The backup server reports the later major versions whose programs it has.
ALTER TABLE IF EXISTS haops_internal.backup_server ADD COLUMN later_versions integer[];

-- These have other arguments now.
DROP FUNCTION IF EXISTS haops_internal.report_statements(timestamptz, timestamptz, boolean, boolean),
	haops_internal.report_statements_obstacle(json, boolean, boolean),
	haops_internal.report_table(json, boolean, boolean), haops_internal.report_panel(text, text, boolean);

-- haops_internal.report_chart and report_table have replaced these.
DROP FUNCTION IF EXISTS haops_internal.report_curve, haops_internal.report_cell;

-- A role that the DBA has let read a view needs the functions that the view now calls.
INSERT INTO haops_update.privilege
SELECT kind, schema, new.name, "column", '', grantor, is_grantable, privilege_type, place, grantee, granted
FROM haops_update.privilege p JOIN (VALUES ('row_widths', 'statistics_age'), ('index_bytes', 'index_history'),
	('index_bytes', 'index_history_of')) AS new (beside, name) ON p.name = new.beside
WHERE p.kind = 'FUNCTION' AND p.granted;
