-- causes.sql: the labels by which the default rules name a cause. "queryid=N" becomes that statement on a card.
--
-- A label has 127 bytes and must not be empty, so each one also has words for an unknown cause.

CREATE FUNCTION haops_internal.statement_label(id bigint) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT coalesce('queryid=' || id, '-') $$;
COMMENT ON FUNCTION haops_internal.statement_label IS 'what haops_internal.with_statements() replaces by the statement';

-- Two rules call this every 15 s, and PL/pgSQL keeps the plan, which costs more to make than to run.
CREATE FUNCTION haops_internal.top_applications(scope text, name text) RETURNS text
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN coalesce(string_agg(format('%s (%s) %s', application, username, count), ', ' ORDER BY count DESC), '-')
	FROM (SELECT left(coalesce(nullif(application_name, ''), '-'), 40) AS application,
			left(haops_internal.readable(usename), 20) AS username, count(*)
		FROM pg_stat_activity
		WHERE backend_type = 'client backend'
			AND CASE scope WHEN 'role' THEN usename = name WHEN 'database' THEN datname = name ELSE true END
		GROUP BY 1, 2 ORDER BY 3 DESC, 1 LIMIT 2) a;
END
$$;
COMMENT ON FUNCTION haops_internal.top_applications IS
'the applications with the most connections, in a scope of haops.connections';

-- What fills a disk now is of more use than a larger, steady growth, so the last hour is preferred.
CREATE FUNCTION haops_internal.growing_table(is_wanted boolean, OUT growth text, OUT growth_zh text)
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce('Table ' || name || ' in ' || database || ' grew by ' || size || ' in the last ' || period || '.',
			'No table is known to have grown in the last day.'),
		coalesce('数据库 ' || database || ' 的表 ' || name || ' 在最近' || period_zh || '增长了 ' || size || '。',
			'最近一天未发现增长的表。')
	FROM (SELECT) AS one LEFT JOIN (
		SELECT left(g.database, 20) AS database, left(g.schema || '.' || g."table", 48) AS name,
			pg_size_pretty(g.growth_bytes) AS size, period, period_zh
		FROM (VALUES ('hour', '一小时', 4), ('day', '一天', 1)) AS p (period, period_zh, weight),
			haops.table_growth(now() - ('1 ' || period)::interval) g
		WHERE is_wanted IS NOT false AND g.growth_bytes > 0 ORDER BY g.growth_bytes * weight DESC LIMIT 1) t ON true
$$;
COMMENT ON FUNCTION haops_internal.growing_table IS
'a sentence about the table that has grown most; the history is read only if that is wanted';

-- A slot or the archive is a cause only beyond max_wal_size, which PostgreSQL may use in any case. Without such a
-- cause, WAL is named if it takes a quarter of the disk.
CREATE FUNCTION haops_internal.disk_cause(filesystem bigint, is_wanted boolean, OUT growth text, OUT growth_zh text)
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT concat_ws(' ', coalesce(wal.cause, 'WAL takes ' || all_wal.size || '.'),
			CASE WHEN has_tables THEN t.growth END),
		concat(coalesce(wal.cause_zh, 'WAL 占用了 ' || all_wal.size || '。'), CASE WHEN has_tables THEN t.growth_zh END)
	FROM (SELECT bool_or(place = 'wal'), bool_or(place <> 'wal'), max(total_bytes)
		FROM haops.disk_space d WHERE d.filesystem = $1) AS d (has_wal, has_tables, total_bytes)
	LEFT JOIN LATERAL (SELECT pg_size_pretty(sum(size)) FROM pg_ls_waldir() WHERE has_wal AND is_wanted IS NOT false
		HAVING sum(size) > total_bytes / 4) AS all_wal (size) ON true
	CROSS JOIN haops_internal.growing_table(is_wanted AND has_tables) t
	LEFT JOIN LATERAL (
		SELECT format(words, pg_size_pretty(bytes), name), format(words_zh, pg_size_pretty(bytes), name) FROM (
			SELECT retained_bytes, slot::text, 'Slot %2$s retains %1$s of WAL.', '复制槽 %2$s 保留了 %1$s 的 WAL。'
			FROM haops.replication_slots
			UNION ALL
			SELECT ready_files * pg_size_bytes(current_setting('wal_segment_size')), NULL,
				'%s of WAL waits for the archive.', '%s 的 WAL 正在等待归档。'
			FROM haops.wal_archiving) AS held (bytes, name, words, words_zh)
		WHERE has_wal AND is_wanted IS NOT false AND bytes > pg_size_bytes(current_setting('max_wal_size'))
		ORDER BY bytes DESC LIMIT 1) AS wal (cause, cause_zh) ON true
$$;
COMMENT ON FUNCTION haops_internal.disk_cause IS 'sentences about the WAL and the table that fill a file system';

-- The leader has the lock history of a standby about a minute late.
CREATE FUNCTION haops_internal.replay_blocker(standby text, OUT session text, OUT cause text, OUT cause_zh text,
	OUT advice text, OUT advice_zh text)
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT pid,
		coalesce('Its replay waits for session ' || pid || ' of user ' || username || ', application ' || application
			|| '.', 'No query is known to hold up its replay.'),
		coalesce('回放正在等待会话 ' || pid || '（用户 ' || username || '，应用 ' || application || '）。',
			'未发现阻塞回放的查询。'),
		coalesce('Cancel that session on the standby if it can be repeated. Its statement: ' || statement,
			'Check its disk and the network.'),
		coalesce('若该查询可以重新执行，请在备库上将其取消。其语句：' || statement, '请检查其磁盘和网络。')
	FROM (SELECT) AS one LEFT JOIN (
		SELECT value[3]::text AS pid, left(coalesce(label[3], '-'), 20) AS username,
			left(coalesce(label[4], '-'), 40) AS application,
			haops_internal.statement_label(nullif(value[7], 0)) AS statement
		FROM haops_internal.history_of('locks', now() - interval '100 s', 'infinity')
		WHERE standby IS NOT NULL AND label[1] = standby AND label[12] IS NULL AND label[13] = 'startup'
		ORDER BY value[2] DESC LIMIT 1) b ON true
$$;
COMMENT ON FUNCTION haops_internal.replay_blocker IS 'sentences about the query that holds up the replay of a member';

CREATE VIEW haops_internal.deadlock_alert AS
	SELECT c.database, c.deadlocks AS value, coalesce(e.application, '-') AS application,
		haops_internal.statement_label(e.id) AS statement, haops_internal.statement_label(e.other_id) AS other_statement
	FROM haops.cache_hit c LEFT JOIN LATERAL (
		SELECT * FROM haops_internal.errors(now() - interval '1 hour', 'infinity') e
		WHERE c.deadlocks > 0 AND e.sqlstate = '40P01' AND e.conflicts = 0
			AND (e.database, e.member) = (c.database, haops_internal.history_member())
		ORDER BY e.errors DESC, e.id LIMIT 1) e ON true;
COMMENT ON VIEW haops_internal.deadlock_alert IS 'source of the rule deadlocks';

CREATE VIEW haops_internal.conflict_alert AS
	SELECT DISTINCT ON (member, database) member AS node, database, sum(conflicts) OVER w AS value,
		min(first_at) OVER w AS since, coalesce("user", '-') AS username, coalesce(application, '-') AS application,
		haops_internal.statement_label(id) AS statement
	FROM haops_internal.errors(now() - interval '1 hour', 'infinity') WHERE conflicts > 0
	WINDOW w AS (PARTITION BY member, database) ORDER BY member, database, conflicts DESC, id;
COMMENT ON VIEW haops_internal.conflict_alert IS 'source of the rule recovery_conflicts';

GRANT EXECUTE ON FUNCTION haops_internal.statement_label, haops_internal.top_applications, haops_internal.growing_table,
	haops_internal.disk_cause, haops_internal.replay_blocker TO pg_monitor;
GRANT SELECT ON haops_internal.deadlock_alert, haops_internal.conflict_alert TO pg_monitor;
