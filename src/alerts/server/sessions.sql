-- sessions.sql: what the rules know of sessions: their users, and who blocks or waits since when.

-- A role can be renamed or dropped while its sessions last. A pid comes again: so only a name counts that no role has
-- now, of a session that was there when its alert fired.
CREATE VIEW haops_internal.alert_user AS
	WITH session AS MATERIALIZED (SELECT pid, usesysid, usename, backend_start FROM pg_catalog.pg_stat_activity)
	SELECT s.pid, coalesce(told.username, haops_internal.readable(s.usename), 'OID ' || s.usesysid) AS username
	FROM session s LEFT JOIN (
		SELECT o.usesysid, pg_catalog.min(a.labels ->> 'username') AS username
		FROM haops_internal.alert a JOIN session o ON o.pid::text = a.labels ->> 'session'
		WHERE a.ended_at IS NULL AND a.rule IN ('lock_wait', 'idle_in_transaction', 'long_transaction')
			AND o.backend_start < coalesce(a.fired_at, a.since)
			AND a.labels ->> 'username' NOT IN (SELECT haops_internal.readable(rolname) FROM pg_catalog.pg_roles)
		GROUP BY 1) told USING (usesysid)
	WHERE s.usesysid IS NOT NULL;
COMMENT ON VIEW haops_internal.alert_user IS
'the user of each session; a renamed or dropped role keeps the name that its current alert has';

-- The verdict knows only the rule that pg_haops has set; that one stands in its file server.conf.
CREATE VIEW haops_internal.stall AS
	SELECT 1 AS value FROM haops.readiness WHERE verdict = 'stalled'
	UNION
	SELECT 1 FROM pg_catalog.pg_settings n, pg_catalog.pg_settings c
	WHERE n.name = 'synchronous_standby_names' AND coalesce(n.sourcefile, '') !~ '/server[.]conf$'
		AND c.name = 'synchronous_commit' AND c.reset_val NOT IN ('off', 'local')
		-- Without a column of pg_settings, these are checked before it is read.
		AND current_setting('synchronous_standby_names') <> ''
		AND (SELECT count(*) FROM pg_catalog.pg_stat_replication WHERE sync_state IN ('sync', 'quorum'))
			< coalesce(substring(current_setting('synchronous_standby_names') FROM '([0-9]+) *[(]')::numeric, 1);
COMMENT ON VIEW haops_internal.stall IS 'has a row while commits wait for standbys that are not there';
GRANT SELECT ON haops_internal.stall TO pg_monitor;

CREATE VIEW haops_internal.stalled_commit AS
	SELECT a.pid FROM pg_catalog.pg_stat_activity a
	WHERE a.wait_event = 'SyncRep' AND EXISTS (TABLE haops_internal.stall)
		AND EXISTS (SELECT FROM haops.alert_rule WHERE name = 'commits_wait' AND enabled);
COMMENT ON VIEW haops_internal.stalled_commit IS
'sessions that the rule commits_wait reports, and that other rules ignore';

CREATE FUNCTION haops_internal.seen_blocking_s(transaction bigint, gap_s double precision) RETURNS double precision
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'ha_api_seen_blocking_s';
COMMENT ON FUNCTION haops_internal.seen_blocking_s(bigint, double precision) IS
'seconds for which this process has been calling the function with this number, with no gap longer than gap_s';
GRANT EXECUTE ON FUNCTION haops_internal.seen_blocking_s(bigint, double precision) TO pg_monitor, haops_operator;

-- PostgreSQL does not say since when a commit waits, and its statement may be a long one with many commits.
-- So one is slow when it is seen twice. Clients may cancel theirs: what is timed is the series of slow ones.
CREATE VIEW haops_internal.commit_wait AS
	SELECT CASE WHEN EXISTS (TABLE haops_internal.stalled_commit) THEN NULL
		WHEN longest_s > 0 THEN greatest(longest_s, haops_internal.seen_blocking_s(1, gap_s))::int ELSE 0 END AS seconds
	FROM (SELECT 3.5 * extract(epoch FROM max(every)) FROM haops.alert_rule WHERE name = 'commit_hangs') AS r (gap_s),
		(SELECT max(haops_internal.seen_blocking_s(w.commit, 86400)) FROM (
			SELECT pg_catalog.hashtextextended(concat_ws(' ', pid, backend_xid, extract(epoch FROM xact_start)), 1)
			FROM pg_catalog.pg_stat_activity WHERE wait_event = 'SyncRep' AND haops_internal.needs_monitor()
				AND coalesce(xact_start < now() - interval '0.1 s', backend_xid IS NOT NULL)
			ORDER BY query_start, pid LIMIT 100) AS w (commit)) AS c (longest_s);
COMMENT ON VIEW haops_internal.commit_wait IS
'for how long this process has seen slow commits wait for standbys; NULL: the rule commits_wait reports them';
GRANT SELECT ON haops_internal.commit_wait TO pg_monitor;

-- The spare instances of a scheduler connect, and then wait for the advisory lock that the active one holds between its
-- transactions. This query and the next two are functions so that they are planned only when they are needed: as parts
-- of the rules' kept plans they would take megabytes.
CREATE FUNCTION haops_internal.spare_sessions(OUT pid integer, OUT holder integer) RETURNS SETOF record
LANGUAGE sql VOLATILE PARALLEL RESTRICTED ROWS 1
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT pid, holder FROM (
		SELECT w.pid, h.pid AS holder, count(*) OVER (PARTITION BY h.pid) AS waiters,
			bool_and((w.usesysid, w.application_name) = (h.usesysid, h.application_name)
				AND l.wait_age > clock_timestamp() - w.backend_start - interval '1 min'
				AND coalesce(clock_timestamp() - h.xact_start < l.wait_age, true) AND l.lock_type = 'advisory')
				OVER (PARTITION BY h.pid) AS are_spare
		FROM haops.lock_waits l JOIN pg_stat_activity w USING (pid) JOIN pg_stat_activity h ON h.pid = l.root_pid) s
	WHERE are_spare AND waiters <= 6
$$;
COMMENT ON FUNCTION haops_internal.spare_sessions() IS 'source of haops_internal.spare_session';

CREATE VIEW haops_internal.spare_session AS
	SELECT * FROM haops_internal.spare_sessions()
	WHERE EXISTS (SELECT FROM pg_catalog.pg_stat_get_activity(NULL) WHERE wait_event = 'advisory');
COMMENT ON VIEW haops_internal.spare_session IS 'sessions that wait for an advisory lock by design, with its holder';

CREATE FUNCTION haops_internal.blocker_remedy(blocker bigint) RETURNS text
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$ SELECT remedy FROM haops_internal.blockers WHERE pid = blocker $$;
COMMENT ON FUNCTION haops_internal.blocker_remedy(bigint) IS 'the statement that ends a blocker, if that is safe';

CREATE FUNCTION haops_internal.yielding_waiter(blocker bigint, blocker_gid text,
	OUT pid integer, OUT application text, OUT statement text) RETURNS SETOF record
LANGUAGE sql VOLATILE PARALLEL RESTRICTED ROWS 1
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT a.pid, coalesce(nullif(a.application_name, ''), '-'), coalesce('queryid=' || a.query_id, '-')
	FROM haops.lock_waits w JOIN pg_stat_activity a USING (pid)
	WHERE w.lock_type = 'relation' AND (w.root_pid = $1 OR w.root_gid = $2) AND haops_internal.is_guarded(w.pid)
	ORDER BY w.wait_age DESC LIMIT 1
$$;
COMMENT ON FUNCTION haops_internal.yielding_waiter(bigint, text) IS
'the DDL that waits for a blocker under pg_haops.lock_guard';

CREATE FUNCTION haops_internal.first_waiter(blocker bigint, blocker_gid text,
	OUT pid integer, OUT queued bigint, OUT application text, OUT statement text) RETURNS SETOF record
LANGUAGE sql VOLATILE PARALLEL RESTRICTED ROWS 1
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT a.pid, count(*), coalesce(nullif(a.application_name, ''), '-'), coalesce('queryid=' || a.query_id, '-')
	FROM haops.lock_waits w JOIN pg_stat_activity a ON a.pid = w.blocker_pid
	WHERE w.blocker_waits_in_front AND w.lock_type = 'relation' AND (w.root_pid = $1 OR w.root_gid = $2)
		AND NOT haops_internal.is_guarded(a.pid)
	GROUP BY a.pid, a.application_name, a.query_id ORDER BY 2 DESC, 1 LIMIT 1
$$;
COMMENT ON FUNCTION haops_internal.first_waiter(bigint, text) IS
'of the sessions that wait for a blocker, the one behind which most others queue';

-- After five seconds the waits of all victims add up. While a lock is held and nobody waits, its alert is unknown.
-- Sessions that only queue behind a waiting one, such as a migration, go on when that is canceled, which loses nothing.
-- That is the repair, unless the blocker is doing nothing.
CREATE VIEW haops_internal.lock_alert AS
	SELECT coalesce(b.database, '-') AS database, coalesce(u.username, b.username, '-') AS username,
		CASE WHEN b.pid > 0 THEN b.pid::text WHEN b.gid ~ '^[0-9]+$' THEN 'gid ' || b.gid ELSE coalesce(b.gid, '-') END
			AS session,
		b.pid = 0 AS prepared, coalesce(b.application, '-') AS application, b.target, b.blocked, b.first_wait AS since,
		CASE WHEN b.pid NOT IN (TABLE haops_internal.stalled_commit)
			AND (b.last_wait > now() - r.every - interval '2 s' OR seconds <= r.threshold) IS NOT false
			THEN seconds END AS value,
		coalesce(CASE WHEN seconds > r.threshold AND b.application IS DISTINCT FROM 'pg_dump'
				THEN haops_internal.blocker_remedy(b.pid) END,
			'SELECT pg_cancel_backend(pid) FROM pg_stat_get_activity(' || q.pid || ') WHERE wait_event_type = ''Lock''',
			'TABLE haops_brief.blockers') AS remedy,
		coalesce('Session ' || q.pid || ' (application ' || q.application || ') waits first. Canceling it frees the '
				|| 'sessions that only queue behind it (' || q.queued || '); pg_haops.lock_guard = on lets them pass. '
				|| 'It runs: ' || q.statement,
			'Session ' || y.pid || ' (application ' || y.application || ') lets others pass, and continues when the '
				|| 'lock is free. It runs: ' || y.statement,
			'haops_brief.blockers shows what the lock holder is doing, and haops_brief.lock_history shows the sessions '
			'that waited.') AS cause,
		coalesce('其中 ' || q.queued || ' 个会话只是排在会话 ' || q.pid || '（应用 ' || q.application
				|| '）之后，取消该会话即可恢复；设置 pg_haops.lock_guard = on 可避免排队。其语句：' || q.statement,
			'会话 ' || y.pid || '（应用 ' || y.application || '）正在让行，锁释放后将继续执行。其语句：' || y.statement,
			'持锁者正在执行的操作见 haops_brief.blockers，等待过该锁的会话见 haops_brief.lock_history。') AS cause_zh,
		coalesce((SELECT haops_internal.session_repair('blocker', a.pid) FROM pg_catalog.pg_stat_get_activity(b.pid) a
				WHERE a.state ^@ 'idle in' AND a.state_change < now() - interval '10 s'),
			haops_internal.session_repair('waiter', q.pid), haops_internal.session_repair('blocker', b.pid),
			haops_internal.prepared_repair(b.gid)) AS repair
	FROM haops_internal.blockings() b LEFT JOIN haops_internal.alert_user u USING (pid)
	LEFT JOIN haops.alert_rule r ON r.name = 'lock_wait',
		CAST(extract(epoch FROM greatest(b.last_wait - b.first_wait,
			CASE WHEN b.last_wait - b.first_wait >= '5 s' THEN b.waits_total END)) AS integer) AS seconds
	LEFT JOIN LATERAL (SELECT * FROM haops_internal.first_waiter(b.pid, b.gid) WHERE seconds > r.threshold OFFSET 0) q
		ON true
	LEFT JOIN LATERAL (SELECT * FROM haops_internal.yielding_waiter(b.pid, b.gid) WHERE seconds > r.threshold
		OFFSET 0) y ON true
	WHERE b.pid NOT IN (SELECT holder FROM haops_internal.spare_session);
COMMENT ON VIEW haops_internal.lock_alert IS 'source of the rule lock_wait';
GRANT SELECT ON haops_internal.alert_user, haops_internal.stalled_commit, haops_internal.spare_session,
	haops_internal.lock_alert TO pg_monitor;
GRANT EXECUTE ON FUNCTION haops_internal.spare_sessions(), haops_internal.blocker_remedy(bigint),
	haops_internal.first_waiter(bigint, text), haops_internal.yielding_waiter(bigint, text) TO pg_monitor;
