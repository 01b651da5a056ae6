-- samples.sql: activity of databases during the last hour, from the history of their counters.

CREATE VIEW haops.cache_hit AS
	SELECT d.datname AS database, h.until AS taken_at, h.value[1] * interval '1 ms' AS over,
		h.value[2] AS blocks_hit, h.value[3] AS blocks_read,
		CASE WHEN h.value[2] + h.value[3] >= 100000 THEN round(100.0 * h.value[2] / (h.value[2] + h.value[3]), 2) END
			AS hit_percent,
		h.value[4] AS temp_bytes, h.value[5] AS temp_files, h.value[6] AS deadlocks, h.value[7] AS commits,
		h.value[8] AS rollbacks
	FROM haops_internal.history('databases', statement_timestamp() - interval '1 hour', 'infinity', 4) h
	JOIN pg_catalog.pg_database d ON d.oid = h.id::oid
	WHERE h.label[1] = haops_internal.history_member();
COMMENT ON VIEW haops.cache_hit IS
'cache hit ratio, temporary files, deadlocks and transactions of each database during the last hour';
COMMENT ON COLUMN haops.cache_hit.database IS 'name of the database';
COMMENT ON COLUMN haops.cache_hit.taken_at IS 'time of the last sample';
COMMENT ON COLUMN haops.cache_hit.over IS 'period that the samples cover';
COMMENT ON COLUMN haops.cache_hit.blocks_hit IS 'pages found in shared buffers';
COMMENT ON COLUMN haops.cache_hit.blocks_read IS 'pages read from the operating system';
COMMENT ON COLUMN haops.cache_hit.hit_percent IS
'percentage of pages found in shared buffers; NULL: fewer than 100,000 pages';
COMMENT ON COLUMN haops.cache_hit.temp_bytes IS 'data written to temporary files, in bytes';
COMMENT ON COLUMN haops.cache_hit.temp_files IS 'number of temporary files';
COMMENT ON COLUMN haops.cache_hit.deadlocks IS 'number of deadlocks';
COMMENT ON COLUMN haops.cache_hit.commits IS 'number of commits';
COMMENT ON COLUMN haops.cache_hit.rollbacks IS 'number of rollbacks';

GRANT SELECT ON haops.cache_hit TO pg_monitor, haops_operator;
