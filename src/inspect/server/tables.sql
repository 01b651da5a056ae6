-- tables.sql: sizes and statistics of tables, read without opening or locking them.

CREATE FUNCTION haops_internal.table_sizes(
	OUT relation oid, OUT table_bytes bigint, OUT toast_bytes bigint, OUT index_bytes bigint, OUT indexes integer)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 10000
AS 'MODULE_PATHNAME', 'ha_api_table_sizes';
COMMENT ON FUNCTION haops_internal.table_sizes() IS 'source of the sizes in haops.table_stats';

CREATE VIEW haops.table_stats AS
	SELECT n.nspname AS schema, c.relname AS "table", c.oid AS relation,
		s.table_bytes + coalesce(s.toast_bytes, 0) + s.index_bytes AS total_bytes,
		s.table_bytes, s.toast_bytes, s.index_bytes, s.indexes,
		nullif(c.reltuples, -1)::bigint AS rows_estimated,
		CASE WHEN k.counted THEN pg_catalog.pg_stat_get_live_tuples(c.oid) END AS live_rows,
		CASE WHEN k.counted THEN pg_catalog.pg_stat_get_dead_tuples(c.oid) END AS dead_rows,
		pg_catalog.pg_stat_get_mod_since_analyze(c.oid) AS changed_since_analyze,
		pg_catalog.pg_stat_get_ins_since_vacuum(c.oid) AS inserted_since_vacuum,
		pg_catalog.pg_stat_get_numscans(c.oid) AS sequential_scans,
		pg_catalog.pg_stat_get_tuples_returned(c.oid) AS sequential_rows,
		pg_catalog.pg_stat_get_tuples_inserted(c.oid) AS inserted,
		pg_catalog.pg_stat_get_tuples_updated(c.oid) AS updated,
		pg_catalog.pg_stat_get_tuples_hot_updated(c.oid) AS hot_updated,
		pg_catalog.pg_stat_get_tuples_deleted(c.oid) AS deleted,
		greatest(pg_catalog.pg_stat_get_last_vacuum_time(c.oid),
			pg_catalog.pg_stat_get_last_autovacuum_time(c.oid)) AS last_vacuum,
		greatest(pg_catalog.pg_stat_get_last_analyze_time(c.oid),
			pg_catalog.pg_stat_get_last_autoanalyze_time(c.oid)) AS last_analyze
	FROM pg_catalog.pg_class c
	JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
	JOIN haops_internal.table_sizes() s ON s.relation = c.oid
	CROSS JOIN LATERAL (SELECT c.reltuples <= 1.01 * pg_catalog.pg_stat_get_tuples_inserted(c.oid) -- see vacuum.sql
		OR pg_catalog.pg_stat_get_vacuum_count(c.oid) + pg_catalog.pg_stat_get_autovacuum_count(c.oid)
			+ pg_catalog.pg_stat_get_analyze_count(c.oid) + pg_catalog.pg_stat_get_autoanalyze_count(c.oid) > 0)
		AS k (counted)
	WHERE n.nspname NOT IN ('information_schema', 'haops', 'haops_internal') AND n.nspname !~ '^pg_'
		OR c.oid = 'pg_catalog.pg_largeobject'::regclass AND s.table_bytes > 0
	ORDER BY total_bytes DESC NULLS LAST;
COMMENT ON VIEW haops.table_stats IS 'size and activity of each table and materialized view, without waiting for locks';
COMMENT ON COLUMN haops.table_stats.schema IS 'schema of the table';
COMMENT ON COLUMN haops.table_stats."table" IS 'name of the table';
COMMENT ON COLUMN haops.table_stats.relation IS 'OID of the table';
COMMENT ON COLUMN haops.table_stats.total_bytes IS 'size of the table with TOAST and indexes';
COMMENT ON COLUMN haops.table_stats.table_bytes IS 'size of the table alone';
COMMENT ON COLUMN haops.table_stats.toast_bytes IS 'size of the TOAST table with its index; NULL: there is none';
COMMENT ON COLUMN haops.table_stats.index_bytes IS 'size of all indexes';
COMMENT ON COLUMN haops.table_stats.indexes IS 'number of indexes';
COMMENT ON COLUMN haops.table_stats.rows_estimated IS 'rows estimated by the planner; NULL: never vacuumed or analyzed';
COMMENT ON COLUMN haops.table_stats.live_rows IS 'rows according to the statistics; NULL: the statistics were lost';
COMMENT ON COLUMN haops.table_stats.dead_rows IS
	'dead rows according to the statistics; NULL: the statistics were lost';
COMMENT ON COLUMN haops.table_stats.changed_since_analyze IS 'rows changed since the last ANALYZE';
COMMENT ON COLUMN haops.table_stats.inserted_since_vacuum IS 'rows inserted since the last VACUUM';
COMMENT ON COLUMN haops.table_stats.sequential_scans IS 'number of sequential scans';
COMMENT ON COLUMN haops.table_stats.sequential_rows IS 'rows read by sequential scans';
COMMENT ON COLUMN haops.table_stats.inserted IS 'rows inserted';
COMMENT ON COLUMN haops.table_stats.updated IS 'rows updated';
COMMENT ON COLUMN haops.table_stats.hot_updated IS 'rows updated without new index entries';
COMMENT ON COLUMN haops.table_stats.deleted IS 'rows deleted';
COMMENT ON COLUMN haops.table_stats.last_vacuum IS 'last VACUUM, manual or automatic, other than FULL';
COMMENT ON COLUMN haops.table_stats.last_analyze IS 'last ANALYZE, manual or automatic';

GRANT SELECT ON haops.table_stats TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.table_sizes() TO pg_monitor, haops_operator;
