-- locks.sql: who waits for whom, from one pass over the lock table.

CREATE FUNCTION haops_internal.lock_graph(
	OUT "position" integer, OUT depth integer, OUT blocked integer, OUT drawing text, OUT party bigint,
	OUT leader_pid bigint, OUT wraparound boolean, OUT waits boolean, OUT lock_type text, OUT target text,
	OUT target_row text, OUT mode text, OUT wait_start timestamptz, OUT blocker bigint,
	OUT blocker_wraparound boolean, OUT blocker_mode text, OUT blocker_waits_in_front boolean, OUT blockers integer,
	OUT root bigint, OUT deadlock boolean)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 20
AS 'MODULE_PATHNAME', 'ha_api_lock_graph';
COMMENT ON FUNCTION haops_internal.lock_graph() IS 'source of haops.lock_waits, haops.lock_tree and haops.blockers';

CREATE FUNCTION haops_internal.lock_parties(
	OUT party bigint, OUT kind text, OUT database text, OUT username text, OUT application text, OUT client text,
	OUT state text, OUT wait_event text, OUT xact_start timestamptz, OUT query text, OUT gid text, OUT idle interval)
RETURNS SETOF record
LANGUAGE SQL VOLATILE PARALLEL RESTRICTED ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT a.pid, a.backend_type, a.datname, a.usename, a.application_name,
		coalesce(host(a.client_addr), CASE WHEN a.client_port = -1 THEN 'local' END), a.state, a.wait_event,
		a.xact_start, haops_internal.readable(a.query), NULL,
		CASE WHEN a.state LIKE 'idle in%' AND a.backend_xid IS NOT NULL THEN clock_timestamp() - a.state_change END
	FROM pg_stat_activity a
	UNION ALL
	SELECT -(p.transaction::text::bigint), 'prepared transaction', p.database, p.owner, NULL, NULL, 'prepared',
		NULL, p.prepared, NULL, haops_internal.readable(p.gid), NULL
	FROM pg_prepared_xacts p
$$;
COMMENT ON FUNCTION haops_internal.lock_parties() IS
'sessions, as pg_stat_activity shows them to the caller, and prepared transactions';

CREATE VIEW haops.lock_waits AS
	WITH party AS MATERIALIZED (SELECT * FROM haops_internal.lock_parties())
	SELECT g.party::integer AS pid, g.lock_type, g.target, g.target_row, g.mode,
		pg_catalog.clock_timestamp() - g.wait_start AS wait_age,
		w.database, w.username, w.application, w.client, w.kind, w.state, w.query,
		nullif(greatest(g.blocker, 0), 0)::integer AS blocker_pid, b.gid AS blocker_gid,
		g.blocker_mode, g.blocker_waits_in_front, g.blockers,
		b.database AS blocker_database, b.username AS blocker_username, b.application AS blocker_application,
		b.client AS blocker_client,
		b.kind || CASE WHEN g.blocker_wraparound THEN ' (to prevent wraparound)' ELSE '' END AS blocker_kind,
		b.state AS blocker_state, pg_catalog.clock_timestamp() - b.xact_start AS blocker_xact_age,
		CASE WHEN coalesce(b.query, '') = '' THEN NULL
			WHEN b.state LIKE 'idle%' THEN 'last statement' ELSE 'running' END AS blocker_query_is,
		b.query AS blocker_query,
		nullif(greatest(g.root, 0), 0)::integer AS root_pid, r.gid AS root_gid, g.depth, g.deadlock
	FROM haops_internal.lock_graph() g
	LEFT JOIN party w ON w.party = g.party
	LEFT JOIN party b ON b.party = g.blocker
	LEFT JOIN party r ON r.party = g.root
	WHERE g.waits;
COMMENT ON VIEW haops.lock_waits IS 'processes that wait for a lock, each with the process that blocks it';
COMMENT ON COLUMN haops.lock_waits.pid IS 'waiting process';
COMMENT ON COLUMN haops.lock_waits.lock_type IS 'type of lock, as in pg_locks; or safe snapshot, or recovery conflict';
COMMENT ON COLUMN haops.lock_waits.target IS 'description of the locked object';
COMMENT ON COLUMN haops.lock_waits.target_row IS 'ctid of the locked row, if the process waits for a row';
COMMENT ON COLUMN haops.lock_waits.mode IS 'requested lock mode';
COMMENT ON COLUMN haops.lock_waits.wait_age IS 'time since the wait started; briefly NULL at the start of the wait';
COMMENT ON COLUMN haops.lock_waits.database IS 'database of the waiting process';
COMMENT ON COLUMN haops.lock_waits.username IS 'user of the waiting process';
COMMENT ON COLUMN haops.lock_waits.application IS 'application_name of the waiting process';
COMMENT ON COLUMN haops.lock_waits.client IS 'client address of the waiting process; local: a Unix socket';
COMMENT ON COLUMN haops.lock_waits.kind IS 'type of the waiting process, as backend_type in pg_stat_activity';
COMMENT ON COLUMN haops.lock_waits.state IS 'state of the waiting process';
COMMENT ON COLUMN haops.lock_waits.query IS 'waiting statement';
COMMENT ON COLUMN haops.lock_waits.blocker_pid IS
'process that must finish first: the next one in the lock''s queue, or the holder; NULL: a prepared transaction';
COMMENT ON COLUMN haops.lock_waits.blocker_gid IS 'identifier of the blocking prepared transaction';
COMMENT ON COLUMN haops.lock_waits.blocker_mode IS 'lock mode that the blocker holds or requests';
COMMENT ON COLUMN haops.lock_waits.blocker_waits_in_front IS
'whether the blocker does not hold the lock but waits for it, further ahead in the queue';
COMMENT ON COLUMN haops.lock_waits.blockers IS 'number of processes that block this one';
COMMENT ON COLUMN haops.lock_waits.blocker_database IS 'database of the blocker';
COMMENT ON COLUMN haops.lock_waits.blocker_username IS 'user of the blocker, or owner of the prepared transaction';
COMMENT ON COLUMN haops.lock_waits.blocker_application IS 'application_name of the blocker';
COMMENT ON COLUMN haops.lock_waits.blocker_client IS 'client address of the blocker';
COMMENT ON COLUMN haops.lock_waits.blocker_kind IS
'type of the blocking process; an autovacuum to prevent wraparound does not cancel itself';
COMMENT ON COLUMN haops.lock_waits.blocker_state IS 'state of the blocker';
COMMENT ON COLUMN haops.lock_waits.blocker_xact_age IS 'time since the blocker''s transaction started or was prepared';
COMMENT ON COLUMN haops.lock_waits.blocker_query_is IS
'running, or last statement: the blocker is idle, and an earlier statement may have taken the lock';
COMMENT ON COLUMN haops.lock_waits.blocker_query IS 'statement of the blocker, see blocker_query_is';
COMMENT ON COLUMN haops.lock_waits.root_pid IS
'process at the root of the chain, which waits for no other; NULL: a prepared transaction, or a deadlock';
COMMENT ON COLUMN haops.lock_waits.root_gid IS 'identifier of the prepared transaction at the root of the chain';
COMMENT ON COLUMN haops.lock_waits.depth IS 'number of waits between this process and the root';
COMMENT ON COLUMN haops.lock_waits.deadlock IS
'whether the process is part of a deadlock, or waits for one; PostgreSQL resolves it after deadlock_timeout';

CREATE VIEW haops.lock_tree AS
	WITH party AS MATERIALIZED (SELECT * FROM haops_internal.lock_parties())
	SELECT g.drawing || CASE WHEN g.party > 0 THEN g.party::text ELSE 'prepared ' || quote_literal(p.gid) END AS tree,
		p.application, p.username, p.database, p.state, g.mode, coalesce(g.target_row, g.target) AS target,
		pg_catalog.clock_timestamp() - g.wait_start AS wait_age,
		pg_catalog.clock_timestamp() - p.xact_start AS xact_age, g.blocked, p.query
	FROM haops_internal.lock_graph() g
	LEFT JOIN party p ON p.party = g.party
	ORDER BY g."position";
COMMENT ON VIEW haops.lock_tree IS 'lock waits as a tree: below each process the processes that wait for it';
COMMENT ON COLUMN haops.lock_tree.tree IS 'process ID or prepared transaction, indented below the one that blocks it';
COMMENT ON COLUMN haops.lock_tree.application IS 'application_name of the session';
COMMENT ON COLUMN haops.lock_tree.username IS 'user of the session';
COMMENT ON COLUMN haops.lock_tree.database IS 'database of the session';
COMMENT ON COLUMN haops.lock_tree.state IS 'state of the session';
COMMENT ON COLUMN haops.lock_tree.mode IS 'requested lock mode; NULL: the process does not wait';
COMMENT ON COLUMN haops.lock_tree.target IS 'object that the process waits for';
COMMENT ON COLUMN haops.lock_tree.wait_age IS 'time since the wait started';
COMMENT ON COLUMN haops.lock_tree.xact_age IS 'time since the transaction started';
COMMENT ON COLUMN haops.lock_tree.blocked IS 'number of processes that it blocks, directly or indirectly';
COMMENT ON COLUMN haops.lock_tree.query IS 'current statement, or the last one if the session is idle';

CREATE VIEW haops_internal.blockers AS
	WITH graph AS MATERIALIZED (SELECT * FROM haops_internal.lock_graph()),
	party AS MATERIALIZED (SELECT * FROM haops_internal.lock_parties()),
	victims AS (
		SELECT g.root, max(pg_catalog.clock_timestamp() - g.wait_start) AS longest,
			sum(pg_catalog.clock_timestamp() - g.wait_start) AS total,
			bool_and(g.lock_type = 'advisory') FILTER (WHERE g.blocker = g.root) AS advisory
		FROM graph g WHERE g.waits GROUP BY g.root)
	SELECT nullif(greatest(g.party, 0), 0)::integer AS pid, p.gid,
		k.kind, p.database, p.username, p.application, p.client, p.state,
		pg_catalog.clock_timestamp() - p.xact_start AS xact_age, p.query, g.blocked, v.longest AS longest_wait,
		v.total AS waits_total,
		r.statement AS remedy, haops_internal.msg(r.note) AS remedy_note
	FROM (SELECT *, row_number() OVER (ORDER BY blocked DESC, party) AS rank FROM graph WHERE depth = 0
		AND blocked > 0) g
	LEFT JOIN party p ON p.party = g.party
	LEFT JOIN victims v ON v.root IS NOT DISTINCT FROM CASE WHEN g.deadlock THEN NULL ELSE g.party END
	CROSS JOIN LATERAL (
		SELECT p.kind || CASE WHEN g.wraparound THEN ' (to prevent wraparound)' ELSE '' END AS kind) AS k
	CROSS JOIN LATERAL haops_internal.remedy(CASE WHEN g.deadlock THEN 'deadlock' WHEN v.advisory THEN 'advisory lock'
		ELSE k.kind END, g.party, p.gid, p.state, p.wait_event, CASE WHEN g.rank <= 5 THEN p.idle END) AS r
	ORDER BY g.blocked DESC, v.longest DESC;
COMMENT ON VIEW haops_internal.blockers IS 'source of haops.blockers';
GRANT SELECT ON haops_internal.blockers TO pg_monitor, haops_operator;

CREATE VIEW haops.blockers AS
	SELECT pid, gid, kind, database, username, application, client, state, xact_age, query, blocked, longest_wait,
		waits_total, remedy, haops_internal.format_message(remedy_note) AS remedy_note
	FROM haops_internal.blockers;
COMMENT ON VIEW haops.blockers IS
'sessions and prepared transactions that block others and are not blocked themselves, with the statement that '
'terminates them';
COMMENT ON COLUMN haops.blockers.pid IS 'blocking process; NULL: a prepared transaction';
COMMENT ON COLUMN haops.blockers.gid IS 'identifier of the prepared transaction';
COMMENT ON COLUMN haops.blockers.kind IS 'type of process, as backend_type in pg_stat_activity';
COMMENT ON COLUMN haops.blockers.database IS 'database of the session';
COMMENT ON COLUMN haops.blockers.username IS 'user of the session, or owner of the prepared transaction';
COMMENT ON COLUMN haops.blockers.application IS 'application_name of the session';
COMMENT ON COLUMN haops.blockers.client IS 'client address of the session; local: a Unix socket';
COMMENT ON COLUMN haops.blockers.state IS 'state of the session';
COMMENT ON COLUMN haops.blockers.xact_age IS 'time since the transaction started or was prepared';
COMMENT ON COLUMN haops.blockers.query IS 'current statement, or the last one if the session is idle';
COMMENT ON COLUMN haops.blockers.blocked IS 'number of processes that it blocks, directly or indirectly';
COMMENT ON COLUMN haops.blockers.longest_wait IS 'longest wait among these processes';
COMMENT ON COLUMN haops.blockers.waits_total IS 'sum of the waits of these processes';
COMMENT ON COLUMN haops.blockers.remedy IS 'statement that terminates the session; NULL: see remedy_note';
COMMENT ON COLUMN haops.blockers.remedy_note IS 'what to do, or what to check before you terminate the session';

GRANT SELECT ON haops.lock_waits, haops.lock_tree, haops.blockers TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.lock_graph(), haops_internal.lock_parties() TO pg_monitor, haops_operator;
