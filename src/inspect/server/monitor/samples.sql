-- samples.sql: activity of databases during the last hour, from samples of their counters. A primary stores them in a
-- table, a standby in shared memory.

CREATE TABLE haops_internal.health_sample (
	taken_at timestamptz NOT NULL, datid oid NOT NULL, started_at timestamptz NOT NULL, counted_since timestamptz,
	blocks_hit bigint, blocks_read bigint, temp_bytes bigint, temp_files bigint, deadlocks bigint, commits bigint,
	rollbacks bigint, PRIMARY KEY (datid, taken_at));
COMMENT ON TABLE haops_internal.health_sample IS 'samples of the counters of each database';

CREATE FUNCTION haops_internal.health_take()
RETURNS void
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	at pg_catalog.timestamptz := clock_timestamp();
	-- The crash of a backend loses the counters, too; the postmaster stays (15 to 19; 228_alerts_after_crash.pl).
	started pg_catalog.timestamptz := greatest(pg_postmaster_start_time(),
		(SELECT max(backend_start) FROM pg_stat_get_activity(NULL) WHERE backend_type = 'checkpointer'));
BEGIN
	INSERT INTO haops_internal.health_sample
	SELECT at, d.datid, started, d.stats_reset, d.blks_hit, d.blks_read, d.temp_bytes,
		d.temp_files, d.deadlocks, d.xact_commit, d.xact_rollback
	FROM pg_stat_database d WHERE d.datid <> 0;
	DELETE FROM haops_internal.health_sample s
	WHERE s.taken_at < clock_timestamp() - make_interval(secs =>
		coalesce((SELECT p.setting FROM pg_settings p WHERE p.name = 'pg_haops.sample_retention'), '604800')::float8);
END
$$;
COMMENT ON FUNCTION haops_internal.health_take() IS
'takes a sample into haops_internal.health_sample, and removes old ones';

CREATE FUNCTION haops_internal.standby_samples(
	OUT taken_at timestamptz, OUT datid oid, OUT counted_since timestamptz, OUT blocks_hit bigint,
	OUT blocks_read bigint, OUT temp_bytes bigint, OUT temp_files bigint, OUT deadlocks bigint, OUT commits bigint,
	OUT rollbacks bigint)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_standby_samples';
COMMENT ON FUNCTION haops_internal.standby_samples() IS
'recent samples of a standby''s counters, from shared memory; empty on a primary';

CREATE VIEW haops.cache_hit AS
	WITH sample AS (
		SELECT t.* FROM pg_catalog.pg_database d, LATERAL (
			SELECT * FROM haops_internal.health_sample h WHERE h.datid = d.oid AND h.taken_at > (
				SELECT max(n.taken_at) - interval '1 hour' FROM haops_internal.health_sample n WHERE n.datid = d.oid)
			OFFSET 0) t -- by the index: the table has a week
		WHERE NOT pg_is_in_recovery()
		UNION ALL
		SELECT h.taken_at, h.datid, pg_postmaster_start_time(), h.counted_since, h.blocks_hit, h.blocks_read,
			h.temp_bytes, h.temp_files, h.deadlocks, h.commits, h.rollbacks
		FROM haops_internal.standby_samples() h),
	last AS (
		SELECT DISTINCT ON (s.datid) s.* FROM sample s ORDER BY s.datid, s.taken_at DESC),
	first AS (
		SELECT DISTINCT ON (s.datid) s.* FROM sample s JOIN last l USING (datid)
		WHERE s.counted_since IS NOT DISTINCT FROM l.counted_since AND s.taken_at > l.taken_at - interval '1 hour'
			AND s.started_at = l.started_at
		ORDER BY s.datid, s.taken_at)
	SELECT d.datname AS database, l.taken_at, l.taken_at - f.taken_at AS over,
		l.blocks_hit - f.blocks_hit AS blocks_hit, l.blocks_read - f.blocks_read AS blocks_read,
		CASE WHEN l.blocks_hit - f.blocks_hit + l.blocks_read - f.blocks_read >= 100000
			THEN round(100.0 * (l.blocks_hit - f.blocks_hit)
				/ (l.blocks_hit - f.blocks_hit + l.blocks_read - f.blocks_read), 2) END AS hit_percent,
		l.temp_bytes - f.temp_bytes AS temp_bytes, l.temp_files - f.temp_files AS temp_files,
		l.deadlocks - f.deadlocks AS deadlocks, l.commits - f.commits AS commits, l.rollbacks - f.rollbacks AS rollbacks
	FROM last l JOIN first f USING (datid)
	JOIN pg_catalog.pg_database d ON d.oid = l.datid
	WHERE f.taken_at < l.taken_at AND l.blocks_hit >= f.blocks_hit AND l.blocks_read >= f.blocks_read
		AND l.temp_bytes >= f.temp_bytes AND l.commits >= f.commits
		AND (EXISTS (TABLE haops_internal.health_sample) OR haops_internal.needs_samples(false));
COMMENT ON VIEW haops.cache_hit IS
'cache hit ratio, temporary files, deadlocks and transactions of each database during the last hour';
COMMENT ON COLUMN haops.cache_hit.database IS 'name of the database';
COMMENT ON COLUMN haops.cache_hit.taken_at IS 'time of the last sample';
COMMENT ON COLUMN haops.cache_hit.over IS 'period between the two samples';
COMMENT ON COLUMN haops.cache_hit.blocks_hit IS 'pages found in shared buffers';
COMMENT ON COLUMN haops.cache_hit.blocks_read IS 'pages read from the operating system';
COMMENT ON COLUMN haops.cache_hit.hit_percent IS
'percentage of pages found in shared buffers; NULL: fewer than 100,000 pages';
COMMENT ON COLUMN haops.cache_hit.temp_bytes IS 'data written to temporary files, in bytes';
COMMENT ON COLUMN haops.cache_hit.temp_files IS 'number of temporary files';
COMMENT ON COLUMN haops.cache_hit.deadlocks IS 'number of deadlocks';
COMMENT ON COLUMN haops.cache_hit.commits IS 'number of commits';
COMMENT ON COLUMN haops.cache_hit.rollbacks IS 'number of rollbacks';

GRANT SELECT ON haops_internal.health_sample, haops.cache_hit TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.standby_samples() TO pg_monitor, haops_operator;
