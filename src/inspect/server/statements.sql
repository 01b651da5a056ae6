-- statements.sql: costs of statements, from pg_stat_statements 1.8 or later. Its counters are never reset.

CREATE FUNCTION haops_internal.statement_rows(texts boolean) RETURNS SETOF jsonb
LANGUAGE C VOLATILE STRICT PARALLEL SAFE ROWS 5000
AS 'MODULE_PATHNAME', 'ha_api_statement_rows';
COMMENT ON FUNCTION haops_internal.statement_rows(boolean) IS 'pg_stat_statements(), called by its OID';

-- A parallel query cannot catch errors, so the function is PARALLEL UNSAFE.
CREATE FUNCTION haops_internal.statement_counters(texts boolean, OUT counters jsonb)
RETURNS SETOF jsonb
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE ROWS 5000
SET search_path = pg_catalog, pg_temp
SET extra_float_digits = 1
AS $$
BEGIN
	RETURN QUERY SELECT * FROM haops_internal.statement_rows(texts);
EXCEPTION WHEN object_not_in_prerequisite_state THEN
	RAISE WARNING 'pg_stat_statements is not in shared_preload_libraries: no statements are tracked';
WHEN character_not_in_repertoire OR untranslatable_character THEN
	RAISE WARNING
		'pg_stat_statements cannot convert the encoding of a statement from another database: statement texts are '
		'not shown';
	RETURN QUERY SELECT * FROM haops_internal.statement_rows(false);
END
$$;
COMMENT ON FUNCTION haops_internal.statement_counters(boolean) IS
'rows of pg_stat_statements as JSON; none if it is not installed';

CREATE FUNCTION haops_internal.needs_statements() RETURNS boolean
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	PERFORM FROM pg_extension WHERE extname = 'pg_stat_statements';
	IF NOT FOUND THEN
		RAISE WARNING 'extension pg_stat_statements is not installed in this database: no statements are shown'
			USING HINT =
				'Add pg_stat_statements to shared_preload_libraries, restart the server, and run CREATE EXTENSION '
				'pg_stat_statements.';
	END IF;
	RETURN true;
END
$$;
COMMENT ON FUNCTION haops_internal.needs_statements() IS 'true; warns if pg_stat_statements is not installed';
GRANT EXECUTE ON FUNCTION haops_internal.needs_statements() TO pg_monitor, haops_operator;

CREATE VIEW haops.slow_statements AS
	WITH counted AS (
		SELECT r.*, s.counters,
			coalesce(r.total_exec_time, 0) + coalesce(r.total_plan_time, 0) AS total_ms
		FROM haops_internal.statement_counters(true) AS s(counters)
		CROSS JOIN LATERAL pg_catalog.jsonb_to_record(s.counters) AS r(userid oid, dbid oid, toplevel boolean,
			queryid bigint, query text, calls bigint, rows bigint, total_exec_time double precision,
			total_plan_time double precision, max_exec_time double precision, stddev_exec_time double precision,
			shared_blks_hit bigint, shared_blks_read bigint, shared_blks_dirtied bigint, temp_blks_read bigint,
			temp_blks_written bigint, wal_bytes numeric, blk_read_time double precision,
			blk_write_time double precision, shared_blk_read_time double precision,
			shared_blk_write_time double precision, jit_generation_time double precision,
			jit_inlining_time double precision, jit_optimization_time double precision,
			jit_emission_time double precision, jit_deform_time double precision, stats_since timestamptz))
	SELECT d.datname AS database, c.userid::pg_catalog.regrole::text AS "user", c.queryid, c.toplevel, c.calls,
		c.total_ms, c.total_ms / nullif(c.calls, 0) AS mean_ms, c.max_exec_time AS max_ms,
		c.stddev_exec_time AS stddev_ms,
		100 * c.total_ms / nullif(sum(c.total_ms) FILTER (WHERE c.toplevel) OVER (), 0) AS share_percent,
		c.total_exec_time AS exec_ms, c.total_plan_time AS plan_ms, c.rows,
		c.shared_blks_hit AS blocks_hit, c.shared_blks_read AS blocks_read, c.shared_blks_dirtied AS blocks_dirtied,
		c.temp_blks_read + c.temp_blks_written AS temp_blocks, c.wal_bytes,
		coalesce(c.shared_blk_read_time, c.blk_read_time) + coalesce(c.shared_blk_write_time, c.blk_write_time) AS
			io_ms,
		c.jit_generation_time + c.jit_inlining_time + c.jit_optimization_time + c.jit_emission_time AS jit_ms,
		c.stats_since AS counted_since, c.query
	FROM counted c LEFT JOIN pg_catalog.pg_database d ON d.oid = c.dbid
	WHERE haops_internal.needs_statements()
	ORDER BY c.total_ms DESC;
COMMENT ON VIEW haops.slow_statements IS 'cost of each statement since its counters started, from pg_stat_statements';
COMMENT ON COLUMN haops.slow_statements.database IS 'name of the database; NULL: dropped';
COMMENT ON COLUMN haops.slow_statements."user" IS 'user who ran the statement; an OID if the role was dropped';
COMMENT ON COLUMN haops.slow_statements.queryid IS
'identifier of the statement; NULL: your role may not see statements of this user';
COMMENT ON COLUMN haops.slow_statements.toplevel IS 'false: run inside a function; NULL before pg_stat_statements 1.9';
COMMENT ON COLUMN haops.slow_statements.calls IS 'number of executions';
COMMENT ON COLUMN haops.slow_statements.total_ms IS 'total time for planning and execution, in ms';
COMMENT ON COLUMN haops.slow_statements.mean_ms IS 'average time of one execution, in ms';
COMMENT ON COLUMN haops.slow_statements.max_ms IS 'longest execution, in ms';
COMMENT ON COLUMN haops.slow_statements.stddev_ms IS 'standard deviation of the execution time, in ms';
COMMENT ON COLUMN haops.slow_statements.share_percent IS 'share of the total time of all top-level statements';
COMMENT ON COLUMN haops.slow_statements.exec_ms IS 'execution time, in ms';
COMMENT ON COLUMN haops.slow_statements.plan_ms IS
'planning time, in ms; 0 unless pg_stat_statements.track_planning is on';
COMMENT ON COLUMN haops.slow_statements.rows IS 'rows returned or changed';
COMMENT ON COLUMN haops.slow_statements.blocks_hit IS 'pages found in shared buffers';
COMMENT ON COLUMN haops.slow_statements.blocks_read IS 'pages read from the operating system';
COMMENT ON COLUMN haops.slow_statements.blocks_dirtied IS 'pages changed';
COMMENT ON COLUMN haops.slow_statements.temp_blocks IS 'pages of temporary files read and written';
COMMENT ON COLUMN haops.slow_statements.wal_bytes IS 'WAL written, in bytes';
COMMENT ON COLUMN haops.slow_statements.io_ms IS
'time for reading and writing pages, in ms; 0 unless track_io_timing is on';
COMMENT ON COLUMN haops.slow_statements.jit_ms IS
'time for JIT compilation, in ms; NULL before pg_stat_statements 1.10';
COMMENT ON COLUMN haops.slow_statements.counted_since IS 'start of the counters; NULL before pg_stat_statements 1.11';
COMMENT ON COLUMN haops.slow_statements.query IS 'normalized text of the statement';

CREATE TABLE haops_internal.statement_run (
	taken_at timestamptz NOT NULL, started_at timestamptz NOT NULL, evictions bigint, reset_at timestamptz);
COMMENT ON TABLE haops_internal.statement_run IS
'empty; workers and members of all versions lock it, so that the extension is not dropped under them';

GRANT SELECT ON haops.slow_statements, haops_internal.statement_run TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.statement_counters(boolean),
	haops_internal.statement_rows(boolean) TO pg_monitor, haops_operator;
