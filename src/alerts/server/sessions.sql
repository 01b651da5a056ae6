-- sessions.sql: what the rules know of sessions: their users, who blocks since when, and who has not let go.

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
COMMENT ON VIEW haops_internal.alert_user IS 'the user of each session, by the name that a present alert has for him';

-- The verdict knows only the rule that pg_haops has set; that one stands in its file server.conf.
CREATE VIEW haops_internal.stall AS
	SELECT 1 AS value FROM haops.readiness WHERE verdict = 'stalled'
	UNION
	SELECT 1 FROM pg_catalog.pg_settings n, pg_catalog.pg_settings c
	WHERE n.name = 'synchronous_standby_names' AND n.setting <> '' AND coalesce(n.sourcefile, '') !~ '/server[.]conf$'
		AND c.name = 'synchronous_commit' AND c.reset_val NOT IN ('off', 'local')
		AND (SELECT count(*) FROM pg_catalog.pg_stat_replication WHERE sync_state IN ('sync', 'quorum'))
			< coalesce(substring(n.setting FROM '([0-9]+) *[(]')::numeric, 1);
COMMENT ON VIEW haops_internal.stall IS 'has a row while commits wait for standbys that are not there';
GRANT SELECT ON haops_internal.stall TO pg_monitor;

CREATE VIEW haops_internal.stalled_commit AS
	SELECT a.pid FROM pg_catalog.pg_stat_activity a
	WHERE a.wait_event = 'SyncRep' AND EXISTS (TABLE haops_internal.stall)
		AND EXISTS (SELECT FROM haops.alert_rule WHERE name = 'commits_wait' AND enabled);
COMMENT ON VIEW haops_internal.stalled_commit IS 'sessions of which the rule commits_wait tells: no other rule does';

CREATE VIEW haops_internal.lasting_holder AS
	SELECT g.blocker AS pid FROM haops_internal.lock_graph() g
	WHERE g.waits AND g.lock_type IN ('relation', 'transactionid')
		AND g.blocker NOT IN (SELECT haops_internal.horizon_ignores());
COMMENT ON VIEW haops_internal.lasting_holder IS
'who is waited for because of a table or a row, which he keeps to the end; a VACUUM lets go by itself';
GRANT SELECT ON haops_internal.lasting_holder TO pg_monitor;

CREATE FUNCTION haops_internal.seen_blocking_s(transaction bigint, gap_s double precision) RETURNS double precision
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'ha_api_seen_blocking_s';
COMMENT ON FUNCTION haops_internal.seen_blocking_s(bigint, double precision) IS
'for how long this process has called it with this number, without a longer gap';

CREATE FUNCTION haops_internal.known_blocking_s(transaction bigint, gap_s double precision) RETURNS double precision
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'ha_api_known_blocking_s';
COMMENT ON FUNCTION haops_internal.known_blocking_s(bigint, double precision) IS
'what seen_blocking_s() has last said of this number; NULL: nothing within the gap';
GRANT EXECUTE ON FUNCTION haops_internal.seen_blocking_s(bigint, double precision),
	haops_internal.known_blocking_s(bigint, double precision) TO pg_monitor, haops_operator;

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
'for how long this process has seen slow commits wait for standbys; NULL: the rule commits_wait tells of them';
GRANT SELECT ON haops_internal.commit_wait TO pg_monitor;

-- A label has 127 bytes, and a gid may have more. A name may be of another encoding, and a label is not.
CREATE VIEW haops_internal.lock_holder AS
	SELECT h.*, pg_catalog.hashtextextended(pg_catalog.concat_ws(' ', h.pid, extract(epoch FROM h.began)), 0)
			AS transaction, t.starts_at, t.fired_at, greatest(t.fired_at, t.notified_at) AS told_at,
		(t.labels ->> 'session' = h.session OR pg_catalog.octet_length(t.labels ->> 'session') > 120
			AND pg_catalog.starts_with(h.session, left(t.labels ->> 'session', -3))) IS true AS is_named
	FROM (SELECT a.pid, NULL AS gid, a.pid::text AS session,
			coalesce(haops_internal.readable(a.datname), '-') AS database,
			coalesce(u.username, '-') AS username, a.xact_start AS began, a.backend_xid AS xid, a.backend_start,
			CASE WHEN a.state LIKE 'idle%' THEN a.state_change END AS idle_since
		FROM pg_catalog.pg_stat_activity a LEFT JOIN haops_internal.alert_user u USING (pid)
		UNION ALL
		SELECT NULL, name, pg_catalog.regexp_replace(coalesce(nullif(name, ''), '-'), '^(?=[0-9]+$)', 'gid '),
			haops_internal.readable(p.database), coalesce(haops_internal.readable(p.owner), '-'),
			p.prepared, p.transaction, p.prepared, NULL
		FROM pg_catalog.pg_prepared_xacts p, haops_internal.readable(p.gid) AS name) AS h
	LEFT JOIN haops_internal.alert t ON t.rule = 'lock_wait' AND t.ended_at IS NULL
		AND t.labels ->> 'database' = h.database AND t.labels ->> 'username' = h.username;
COMMENT ON VIEW haops_internal.lock_holder IS
'sessions and prepared transactions, each with the alert of lock_wait for its user and database, if there is one';

-- The head of a chain is the cause; but not a short transaction for which a long one waits in passing.
CREATE VIEW haops_internal.lock_cause AS
	WITH graph AS MATERIALIZED (SELECT * FROM haops_internal.lock_graph()),
	passing AS MATERIALIZED (
		SELECT a.pid, g.root, head.gid AS root_gid, now() - a.xact_start AS xact_age, g.blocked, below.*
		FROM graph g JOIN pg_catalog.pg_stat_activity a ON a.pid = g.party
		JOIN haops_internal.lock_parties() head ON head.party = g.root,
		LATERAL (SELECT max(now() - w.wait_start) AS longest, sum(now() - w.wait_start) AS total FROM graph w
			WHERE w."position" BETWEEN g."position" + 1 AND g."position" + g.blocked) AS below
		WHERE now() - interval '30 s' BETWEEN a.xact_start AND least(head.xact_start, g.wait_start) AND g.waits
			AND g.party IN (SELECT blocker FROM graph WHERE NOT blocker_waits_in_front AND lock_type <> 'tuple'))
	SELECT pid, gid, xact_age, blocked, longest_wait,
		greatest('0', waits_total - (SELECT coalesce(sum(p.total), '0') FROM passing p
			WHERE p.root = b.pid OR p.root_gid = b.gid)) AS waits_total,
		coalesce(remedy, 'TABLE haops.blockers') AS remedy
	FROM haops.blockers b
	UNION ALL
	SELECT pid, NULL, xact_age, blocked, longest, total, 'TABLE haops.lock_tree' FROM passing;
COMMENT ON VIEW haops_internal.lock_cause IS 'whom lock_wait may name';

-- The lock of a table or a row stays, so some looks may miss those who wait for it. That of a session has no
-- transaction to be known by: sessions that take turns with it are not met sixteen times in a row, with waits that hurt
-- again and again. What was seen before this process began is in the alert. A procedure that commits keeps its
-- xact_start, but not its id.
CREATE VIEW haops_internal.timed_blocker AS
	WITH holder AS MATERIALIZED (TABLE haops_internal.lock_holder),
	timed AS MATERIALIZED (
		SELECT b.*, h.session, h.database, h.username, h.transaction, h.is_named, r.threshold, greatest(
			CASE WHEN h.began IS NOT NULL AND (k.lasts OR b.waits_total >= '1 s') THEN interval '1 s' *
				haops_internal.seen_blocking_s(h.transaction # coalesce(h.xid::text::bigint, 0),
					2 + r.every_s * CASE WHEN h.is_named THEN 1e9 WHEN k.lasts THEN 10.5 ELSE 1.5 END) END,
			(SELECT CASE WHEN s > 15 * r.every_s THEN interval '1 s' * s END
				FROM least(haops_internal.seen_blocking_s(b.pid, 2 + 1.5 * r.every_s), CASE WHEN b.waits_total >= '2 s'
					THEN haops_internal.seen_blocking_s(-b.pid, 2 + 6.5 * r.every_s)
					ELSE coalesce(haops_internal.known_blocking_s(-b.pid, 2 + 6.5 * r.every_s), 0) END) s),
			CASE WHEN h.is_named AND h.starts_at BETWEEN coalesce(h.began, h.backend_start) AND (
				SELECT backend_start FROM holder WHERE pid = pg_catalog.pg_backend_pid()) THEN now() - h.starts_at END)
			AS seen_for,
			CASE WHEN b.blocked >= 3 AND (k.lasts OR b.waits_total >= '3 s') THEN now() - h.idle_since END AS idle_for
		FROM haops_internal.lock_cause b
		JOIN holder h ON coalesce(h.pid, 0) = coalesce(b.pid, 0) AND h.gid IS NOT DISTINCT FROM b.gid
		LEFT JOIN (SELECT threshold, extract(epoch FROM every) AS every_s FROM haops.alert_rule
			WHERE name = 'lock_wait') r ON true,
		LATERAL (SELECT b.gid IS NOT NULL OR b.pid IN (TABLE haops_internal.lasting_holder)) AS k (lasts))
	TABLE timed;
COMMENT ON VIEW haops_internal.timed_blocker IS
'the causes, with the time for which each was seen to block, and for which one that blocks several has been idle';

-- The lock graph gives each wait one blocker, and each chain one head. Who is neither need not have let go; nor has
-- one whose victims have given up, or whose place in the alert a worse one has taken. The rule notes each transaction
-- that passes its threshold, under the complement of its number.
CREATE VIEW haops_internal.told_holder AS
	WITH locks AS MATERIALIZED (
		SELECT pid, granted, locktype, (locktype, database, relation, page, tuple, virtualxid,
			transactionid, classid, objid, objsubid)::text AS target
		FROM pg_catalog.pg_locks WHERE NOT fastpath AND mode <> 'SIReadLock'
			AND (relation IS NULL OR relation IN (SELECT relation FROM pg_catalog.pg_locks WHERE NOT granted))),
	held AS (SELECT * FROM locks WHERE granted AND target IN (SELECT target FROM locks WHERE NOT granted))
	SELECT DISTINCT h.database, h.username FROM haops_internal.lock_holder h
	WHERE (h.is_named AND h.began < h.told_at
				OR h.began IS NOT NULL AND h.told_at IS NOT NULL
					AND haops_internal.known_blocking_s(~h.transaction, 1e9) >= 0)
			AND coalesce(h.pid, 0) NOT IN (SELECT haops_internal.horizon_ignores())
		OR h.is_named AND (h.gid IS NOT NULL
			OR h.began < greatest(h.fired_at, now() - interval '15 s') AND h.pid IN (SELECT pid FROM held)
			OR h.backend_start < h.told_at AND h.pid IN (SELECT pid FROM held WHERE locktype = 'advisory')
			OR h.idle_since < h.told_at AND h.pid IN (SELECT pid FROM locks WHERE locktype = 'advisory'));
COMMENT ON VIEW haops_internal.told_holder IS 'alerts of lock_wait whose session may still have its lock';
GRANT SELECT ON haops_internal.alert_user, haops_internal.stalled_commit, haops_internal.timed_blocker,
	haops_internal.told_holder TO pg_monitor;
