-- statements.sql: costs of statements, from pg_stat_statements 1.8 or later. Its counters are never reset.
--
-- haops_internal.statement_take() stores the difference to the last sample, for the statements of this database.

CREATE FUNCTION haops_internal.statement_rows(texts boolean) RETURNS SETOF jsonb
LANGUAGE C VOLATILE STRICT PARALLEL SAFE ROWS 5000
AS 'MODULE_PATHNAME', 'ha_api_statement_rows';
COMMENT ON FUNCTION haops_internal.statement_rows(boolean) IS 'pg_stat_statements(), called by its OID';

CREATE FUNCTION haops_internal.statement_info_rows() RETURNS SETOF jsonb
LANGUAGE C VOLATILE STRICT PARALLEL SAFE ROWS 1
AS 'MODULE_PATHNAME', 'ha_api_statement_rows';
COMMENT ON FUNCTION haops_internal.statement_info_rows() IS 'pg_stat_statements_info(), called by its OID';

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
	RAISE WARNING 'pg_stat_statements is not in shared_preload_libraries: no statement is counted';
WHEN character_not_in_repertoire OR untranslatable_character THEN
	RAISE WARNING 'pg_stat_statements has a text of another database that it cannot convert: no text is shown';
	RETURN QUERY SELECT * FROM haops_internal.statement_rows(false);
END
$$;
COMMENT ON FUNCTION haops_internal.statement_counters(boolean) IS
'rows of pg_stat_statements as JSON; none if it is not installed';

CREATE FUNCTION haops_internal.statement_counters_info(OUT evictions bigint, OUT reset_at timestamptz)
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	SELECT i ->> 'dealloc', i ->> 'stats_reset' INTO evictions, reset_at FROM haops_internal.statement_info_rows() i;
EXCEPTION WHEN object_not_in_prerequisite_state THEN
	RETURN;
END
$$;
COMMENT ON FUNCTION haops_internal.statement_counters_info() IS
'number of entries that pg_stat_statements evicted, and its last reset; NULL before its version 1.9';

CREATE FUNCTION haops_internal.needs_statements() RETURNS boolean
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	PERFORM FROM pg_extension WHERE extname = 'pg_stat_statements';
	IF NOT FOUND THEN
		RAISE WARNING 'this database lacks the extension pg_stat_statements: no statement is shown'
			USING HINT = 'Add it to shared_preload_libraries, restart, and run CREATE EXTENSION pg_stat_statements.';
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
COMMENT ON COLUMN haops.slow_statements."user" IS 'user who ran the statement; a number: dropped';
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
COMMENT ON TABLE haops_internal.statement_run IS 'time and state of pg_stat_statements at the last sample; one row';

CREATE TABLE haops_internal.statement_last (
	userid oid NOT NULL, toplevel boolean NOT NULL, queryid bigint NOT NULL, counted_since timestamptz,
	calls bigint NOT NULL, rows bigint NOT NULL, exec_ms double precision NOT NULL,
	plan_ms double precision NOT NULL, blocks_hit bigint NOT NULL, blocks_read bigint NOT NULL, blocks_dirtied bigint
		NOT NULL,
	temp_blocks bigint NOT NULL, wal_bytes numeric NOT NULL,
	PRIMARY KEY (queryid, userid, toplevel));
COMMENT ON TABLE haops_internal.statement_last IS 'counters of the statements of this database at the last sample';

CREATE TABLE haops_internal.statement_sample (
	taken_at timestamptz NOT NULL, since timestamptz NOT NULL, userid oid NOT NULL, toplevel boolean NOT NULL, queryid
		bigint NOT NULL,
	partial boolean NOT NULL,
	calls bigint NOT NULL, rows bigint NOT NULL, exec_ms double precision NOT NULL,
	plan_ms double precision NOT NULL, blocks_hit bigint NOT NULL, blocks_read bigint NOT NULL, blocks_dirtied bigint
		NOT NULL,
	temp_blocks bigint NOT NULL, wal_bytes numeric NOT NULL);
CREATE INDEX statement_sample_taken_at ON haops_internal.statement_sample USING brin (taken_at);
COMMENT ON TABLE haops_internal.statement_sample IS 'cost of each statement of this database between two samples';

CREATE TABLE haops_internal.statement_text (queryid bigint PRIMARY KEY, seen_at timestamptz NOT NULL, query text);
COMMENT ON TABLE haops_internal.statement_text IS 'texts of the sampled statements';

CREATE VIEW haops_internal.statement_texts AS
	SELECT t.queryid, CASE WHEN pg_catalog.pg_has_role('pg_read_all_stats', 'USAGE') THEN t.query END AS query
	FROM haops_internal.statement_text t;
COMMENT ON VIEW haops_internal.statement_texts IS 'texts of the sampled statements, for roles that may see them';

-- The text is kept for a week, and goes into backups. pg_stat_statements has replaced the constants of queries, but not
-- those of other statements, which may be passwords: of these only the first two words are kept.
CREATE FUNCTION haops_internal.statement_kept(query text) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT CASE WHEN left(query, 4000) ~* ('^(\s|--[^\n\r]*[\n\r]|/\*((?!/\*|\*/).)*\*/|\()*'
			'(select|insert|update|delete|merge|with|values|table)\M')
		AND query !~* '(?<!(^|[()]|\*/)\s*(insert|merge)[ \t]+)\minto\M' -- SELECT INTO is no query to it
		THEN left(query, 4000)
		ELSE coalesce(substring(query FROM '^\s*([A-Za-z]+(?:\s+[A-Za-z]+)?)'), '') || ' ...' END
$$;
COMMENT ON FUNCTION haops_internal.statement_kept(text) IS
'what is kept of the text of a statement: at most 4000 characters, and no constants';

-- Counters of an entry continue if they started before the last sample or, where the start is not known, if none of
-- them became smaller. An entry that was evicted or reset is counted from 0 and marked as partial.
CREATE FUNCTION haops_internal.statement_take()
RETURNS void
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	last haops_internal.statement_run;
	info pg_catalog.record;
	now_at pg_catalog.timestamptz := clock_timestamp();
	same boolean;
	oldest pg_catalog.timestamptz := now_at - make_interval(secs => coalesce(
		(SELECT p.setting FROM pg_settings p WHERE p.name = 'pg_haops.sample_retention'), '604800')::float8);
BEGIN
	PERFORM FROM pg_extension e WHERE e.extname = 'pg_stat_statements';
	IF NOT FOUND THEN
		RETURN;
	END IF;
	LOCK TABLE haops_internal.statement_run IN SHARE UPDATE EXCLUSIVE MODE;
	SELECT * INTO last FROM haops_internal.statement_run;
	SELECT * INTO info FROM haops_internal.statement_counters_info();
	same := last.evictions = info.evictions AND last.reset_at IS NOT DISTINCT FROM info.reset_at;
	IF last.started_at IS DISTINCT FROM pg_postmaster_start_time() THEN
		DELETE FROM haops_internal.statement_last;
	END IF;

	-- All parts of the statement see the table as it was before.
	WITH now AS MATERIALIZED (
	SELECT r.userid, coalesce(r.toplevel, true) AS toplevel, r.queryid, r.stats_since AS counted_since, r.calls, r.rows,
		r.total_exec_time AS exec_ms, r.total_plan_time AS plan_ms, r.shared_blks_hit AS blocks_hit,
		r.shared_blks_read AS blocks_read, r.shared_blks_dirtied AS blocks_dirtied,
		r.temp_blks_read + r.temp_blks_written AS temp_blocks, r.wal_bytes
	FROM haops_internal.statement_counters(false) AS s(counters)
	CROSS JOIN LATERAL jsonb_to_record(s.counters) AS r(userid oid, dbid oid, toplevel boolean, queryid bigint,
		calls bigint, rows bigint, total_exec_time double precision, total_plan_time double precision,
		shared_blks_hit bigint, shared_blks_read bigint, shared_blks_dirtied bigint, temp_blks_read bigint,
		temp_blks_written bigint, wal_bytes numeric, stats_since timestamptz)
	WHERE r.dbid = (SELECT d.oid FROM pg_database d WHERE d.datname = current_database()) AND r.queryid IS NOT NULL),
	added AS (
	INSERT INTO haops_internal.statement_sample (taken_at, since, userid, toplevel, queryid, partial, calls, rows,
		exec_ms, plan_ms, blocks_hit, blocks_read, blocks_dirtied, temp_blocks, wal_bytes)
	SELECT now_at, last.taken_at, n.userid, n.toplevel, n.queryid,
		CASE WHEN n.counted_since IS NULL OR l.queryid IS NULL THEN NOT coalesce(same, false) OR (l.queryid IS NOT NULL
			AND NOT k.goes_on) ELSE NOT k.goes_on END,
		n.calls - CASE WHEN k.goes_on THEN l.calls ELSE 0 END,
		n.rows - CASE WHEN k.goes_on THEN l.rows ELSE 0 END,
		n.exec_ms - CASE WHEN k.goes_on THEN l.exec_ms ELSE 0 END,
		n.plan_ms - CASE WHEN k.goes_on THEN l.plan_ms ELSE 0 END,
		n.blocks_hit - CASE WHEN k.goes_on THEN l.blocks_hit ELSE 0 END,
		n.blocks_read - CASE WHEN k.goes_on THEN l.blocks_read ELSE 0 END,
		n.blocks_dirtied - CASE WHEN k.goes_on THEN l.blocks_dirtied ELSE 0 END,
		n.temp_blocks - CASE WHEN k.goes_on THEN l.temp_blocks ELSE 0 END,
		n.wal_bytes - CASE WHEN k.goes_on THEN l.wal_bytes ELSE 0 END
	FROM now n LEFT JOIN haops_internal.statement_last l USING (queryid, userid, toplevel)
	CROSS JOIN LATERAL (SELECT l.queryid IS NOT NULL AND l.counted_since IS NOT DISTINCT FROM n.counted_since
			AND n.calls >= l.calls AND n.rows >= l.rows AND n.exec_ms >= l.exec_ms
			AND n.plan_ms >= l.plan_ms AND n.blocks_hit >= l.blocks_hit AND n.blocks_read >= l.blocks_read AND
				n.blocks_dirtied >= l.blocks_dirtied
			AND n.temp_blocks >= l.temp_blocks AND n.wal_bytes >= l.wal_bytes AS goes_on) AS k
	WHERE last.started_at = pg_postmaster_start_time() AND NOT (k.goes_on AND n.calls = l.calls)),
	gone AS (
	DELETE FROM haops_internal.statement_last l WHERE NOT EXISTS (SELECT FROM now n
		WHERE (n.queryid, n.userid, n.toplevel) = (l.queryid, l.userid, l.toplevel)))
	INSERT INTO haops_internal.statement_last AS l (userid, toplevel, queryid, counted_since, calls, rows, exec_ms,
		plan_ms, blocks_hit, blocks_read, blocks_dirtied, temp_blocks, wal_bytes)
	SELECT userid, toplevel, queryid, counted_since, calls, rows, exec_ms, plan_ms, blocks_hit, blocks_read,
		blocks_dirtied, temp_blocks, wal_bytes
	FROM now
	ON CONFLICT (queryid, userid, toplevel) DO UPDATE SET counted_since = excluded.counted_since, calls =
		excluded.calls, rows = excluded.rows, exec_ms = excluded.exec_ms, plan_ms = excluded.plan_ms,
		blocks_hit = excluded.blocks_hit, blocks_read = excluded.blocks_read, blocks_dirtied = excluded.blocks_dirtied,
		temp_blocks = excluded.temp_blocks, wal_bytes = excluded.wal_bytes
	WHERE (l.calls, l.exec_ms, l.counted_since) IS DISTINCT FROM
		(excluded.calls, excluded.exec_ms, excluded.counted_since);
	DELETE FROM haops_internal.statement_run;
	INSERT INTO haops_internal.statement_run VALUES (now_at, pg_postmaster_start_time(), info.evictions, info.reset_at);

	-- Reading texts is much slower than reading counters, so it is done only if a statement has no text yet.
	IF EXISTS (SELECT FROM haops_internal.statement_last l WHERE NOT EXISTS (
			SELECT FROM haops_internal.statement_text t WHERE t.queryid = l.queryid)) THEN
		INSERT INTO haops_internal.statement_text
		SELECT DISTINCT ON (r.queryid) r.queryid, now_at, haops_internal.statement_kept(r.query)
		FROM haops_internal.statement_counters(true) AS s(counters)
		CROSS JOIN LATERAL jsonb_to_record(s.counters) AS r(queryid bigint, query text)
		WHERE r.query IS NOT NULL AND r.queryid IN (SELECT l.queryid FROM haops_internal.statement_last l)
		ON CONFLICT (queryid) DO NOTHING;
	END IF;
	DELETE FROM haops_internal.statement_sample s WHERE s.taken_at < oldest;
	-- Texts of statements that are counted now stay, and the newest 10,000 of the others.
	DELETE FROM haops_internal.statement_text t USING (
		SELECT o.queryid, row_number() OVER (ORDER BY o.seen_at DESC) > 10000 AS beyond
		FROM haops_internal.statement_text o
		WHERE NOT EXISTS (SELECT FROM haops_internal.statement_last l WHERE l.queryid = o.queryid)) AS o
	WHERE t.queryid = o.queryid AND (o.beyond OR (t.seen_at < oldest
		AND t.queryid NOT IN (SELECT s.queryid FROM haops_internal.statement_sample s)));
END
$$;
COMMENT ON FUNCTION haops_internal.statement_take() IS 'samples the costs of statements, and removes old samples';

CREATE FUNCTION haops.statement_activity(over interval DEFAULT '1 hour',
	OUT "user" text, OUT queryid bigint, OUT toplevel boolean, OUT calls bigint, OUT calls_per_s double precision,
	OUT total_ms double precision, OUT mean_ms double precision, OUT share_percent double precision, OUT rows bigint,
	OUT blocks_hit bigint, OUT blocks_read bigint, OUT blocks_dirtied bigint, OUT temp_blocks bigint,
	OUT wal_bytes numeric, OUT since timestamptz, OUT until timestamptz, OUT partial boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 1000
SET search_path = pg_catalog, pg_temp
AS $$
	WITH span AS (
		SELECT min(s.since) AS since, max(s.taken_at) AS until FROM haops_internal.statement_sample s
		WHERE s.taken_at > clock_timestamp() - over),
	added AS (
		SELECT s.userid, s.queryid, s.toplevel, sum(s.calls)::bigint AS calls, sum(s.exec_ms + s.plan_ms) AS total_ms,
			sum(s.rows)::bigint AS rows, sum(s.blocks_hit)::bigint AS blocks_hit,
			sum(s.blocks_read)::bigint AS blocks_read, sum(s.blocks_dirtied)::bigint AS blocks_dirtied,
			sum(s.temp_blocks)::bigint AS temp_blocks, sum(s.wal_bytes) AS wal_bytes, bool_or(s.partial) AS partial
		FROM haops_internal.statement_sample s WHERE s.taken_at > clock_timestamp() - over
		GROUP BY s.userid, s.queryid, s.toplevel)
	SELECT a.userid::regrole::text, a.queryid, a.toplevel, a.calls,
		a.calls / nullif(extract(epoch FROM p.until - p.since)::float8, 0), a.total_ms, a.total_ms / nullif(a.calls, 0),
		100 * a.total_ms / nullif(sum(a.total_ms) FILTER (WHERE a.toplevel) OVER (), 0),
		a.rows, a.blocks_hit, a.blocks_read, a.blocks_dirtied,
		a.temp_blocks, a.wal_bytes, p.since, p.until, a.partial, t.query
	FROM added a CROSS JOIN span p LEFT JOIN haops_internal.statement_texts t USING (queryid)
	WHERE EXISTS (TABLE haops_internal.statement_sample) OR haops_internal.needs_samples(false)
	ORDER BY a.total_ms DESC
$$;
COMMENT ON FUNCTION haops.statement_activity(interval) IS
'shows the cost of this database''s statements during the last interval';

GRANT SELECT ON haops.slow_statements, haops_internal.statement_run, haops_internal.statement_last,
	haops_internal.statement_sample, haops_internal.statement_texts
	TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.statement_counters(boolean), haops_internal.statement_counters_info(),
	haops_internal.statement_rows(boolean), haops_internal.statement_info_rows(),
	haops.statement_activity(interval) TO pg_monitor, haops_operator;
