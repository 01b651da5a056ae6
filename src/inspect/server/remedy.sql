-- remedy.sql: the statement that ends a process, a prepared transaction or a slot that blocks others.
--
-- There is a statement only if a careful DBA would run it without asking anybody: it loses no data that was committed,
-- prepared or kept for a reader, and no work that somebody waits for. Otherwise the note says what to find out first.

-- The first row that applies is used. A transaction that has written nothing may be open on purpose: the first session
-- of a parallel pg_dump keeps the snapshot for the others. A session is ended only if it has done nothing since: the
-- statement may be pasted much later. That statement fits a label of an alert, 127 bytes; so its names have no
-- schema, and there is none when the owner of a database has put functions of his own before PostgreSQL's.
-- With an `idle` of five minutes it reads all locks of the server: callers give that for their worst few rows only.
CREATE FUNCTION haops_internal.remedy(kind text, pid bigint, name text, state text, wait_event text, idle interval,
	OUT statement text, OUT note text)
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN NOT p.misleads THEN r.statement END,
		CASE WHEN p.misleads AND r.statement IS NOT NULL THEN 'remedy.unsafe_path' ELSE r.note END
	FROM (SELECT EXISTS (SELECT FROM pg_db_role_setting s, -- what is too long to be read counts as bad
		unnest(CASE WHEN pg_column_size(s.setconfig) > 8000 OR pg_column_compression(s.setconfig) IS NOT NULL
			THEN '{-}' ELSE s.setconfig END) AS c (line)
		WHERE idle >= '5 minutes' AND s.setrole = 0
			AND c.line ~* '^-$|^search_path=.*,.*pg_catalog')) AS p (misleads), (VALUES
		(kind = 'deadlock', NULL, 'remedy.deadlock'),
		(wait_event = 'SyncRep', NULL, 'remedy.sync_rep'),
		(kind = 'prepared transaction', NULL, 'remedy.prepared'),
		(kind = 'startup', NULL, 'remedy.startup'),
		(CASE WHEN kind = 'walsender' THEN EXISTS (SELECT FROM pg_stat_get_activity($2::integer) a WHERE a.datid <> 0)
			END, NULL, 'remedy.subscriber'),
		(kind = 'walsender', NULL, 'remedy.standby_queries'),
		(kind = 'lost physical slot', NULL, 'remedy.lost_physical_slot'),
		(kind = 'lost logical slot', NULL, 'remedy.lost_logical_slot'),
		(kind = 'logical slot', NULL, 'remedy.logical_slot'),
		(kind = 'own physical slot', NULL, 'remedy.own_slot'),
		(kind = 'physical slot', NULL, 'remedy.physical_slot'),
		(kind = 'autovacuum worker (to prevent wraparound)', NULL, 'remedy.wraparound_vacuum'),
		(kind = 'autovacuum worker', NULL, 'remedy.autovacuum'),
		(CASE WHEN idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_stat_get_activity($2::integer) a
			WHERE a.application_name ~ '^(postgres_fdw|citus)') END, NULL,
			'remedy.remote_transaction'),
		(CASE WHEN idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_stat_get_activity($2::integer) a
			WHERE a.query ~* 'skip[[:space:]]+locked') END, NULL,
			'remedy.queue_job'),
		(CASE WHEN idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_stat_get_activity($2::integer) a
			WHERE a.query ~* 'pg_backup_start') END, NULL, 'remedy.base_backup'),
		-- What it has locked in another database can't be looked up from here: a key, a sequence, a temporary table?
		(CASE WHEN kind = 'client backend' AND idle >= '5 minutes' THEN (
			SELECT a.backend_xmin IS NOT NULL OR EXISTS (SELECT FROM pg_lock_status() l
				WHERE l.pid = $2 AND l.mode = 'RowShareLock')
			FROM pg_stat_get_activity($2::integer) a
			WHERE a.datid <> (SELECT oid FROM pg_database WHERE datname = current_database())) END, NULL,
			'remedy.other_database'),
		-- Its locks say more than its last statement, which may be cut. A foreign key locks rows, too.
		(CASE WHEN idle >= '5 minutes' THEN (WITH held AS MATERIALIZED (
				SELECT l.relation, l.mode FROM pg_lock_status() l WHERE l.pid = $2 AND l.locktype = 'relation')
			SELECT a.query ~* 'for[[:space:]]+((no[[:space:]]+)?key[[:space:]]+)?(update|share)|[[:<:]]lock[[:space:]]'
				OR a.query ~* 'pg_export_snapshot'
				OR octet_length(a.query) >= pg_size_bytes(current_setting('track_activity_query_size')) - 4
				OR EXISTS (SELECT FROM held h WHERE h.mode !~ '^(AccessShare|RowExclusive|SIRead)'
					AND NOT (h.mode = 'RowShareLock' AND a.datid = (SELECT oid FROM pg_database
						WHERE datname = current_database()) AND (
						EXISTS (SELECT FROM pg_index i WHERE i.indexrelid = h.relation)
						OR EXISTS (SELECT FROM pg_constraint k, held w WHERE w.mode = 'RowExclusiveLock'
							AND (h.relation, w.relation) IN ((k.conrelid, k.confrelid), (k.confrelid, k.conrelid))))))
			FROM pg_stat_get_activity($2::integer) a) END,
			NULL, 'remedy.explicit_lock'),
		(kind = 'advisory lock' OR CASE WHEN idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_lock_status() l
			WHERE l.pid = $2 AND l.locktype = 'advisory') END, NULL,
			'remedy.advisory_lock'),
		-- A transaction id is no proof of a write: the reader of a snapshot may have asked for one.
		(CASE WHEN kind = 'client backend' AND idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_lock_status() l
			WHERE l.pid = $2 AND l.mode = 'RowExclusiveLock'
				AND NOT EXISTS (SELECT FROM pg_class c WHERE c.oid = l.relation
					AND (c.relpersistence = 't' OR c.relkind = 'S'))) END,
			format('SELECT pg_terminate_backend(pid) FROM pg_stat_get_activity(%s) WHERE state_change = %L', pid,
				(SELECT to_json(a.state_change) #>> '{}' FROM pg_stat_get_activity($2::integer) a)),
			'remedy.terminate'),
		(kind = 'client backend' AND state LIKE 'idle%', NULL, 'remedy.idle'),
		(state IS NULL AND NOT pg_has_role('pg_read_all_stats', 'USAGE'), NULL, 'remedy.hidden'),
		(true, NULL, 'remedy.active'))
		AS r (applies, statement, note)
	WHERE r.applies LIMIT 1
$$;
COMMENT ON FUNCTION haops_internal.remedy(text, bigint, text, text, text, interval) IS
'statement that ends a session, a prepared transaction or a slot that blocks others, and the code of a note on it';

GRANT EXECUTE ON FUNCTION haops_internal.remedy(text, bigint, text, text, text, interval) TO pg_monitor, haops_operator;

-- Pasted into a terminal, a control character in a name would be a key that edits the line. And what a backslash means
-- depends on settings, which the owner of a database can give to every session in it. So does
-- client_encoding: by another one psql may take the quote after a wide letter for part of it, and a name for
-- statements, in this one or in any that follows it. On the way to such a client a letter may even become a backslash,
-- as the sign of the yen does in SJIS, or have one as its second byte.
CREATE FUNCTION haops_internal.printable(statement text) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_printable';
COMMENT ON FUNCTION haops_internal.printable(text) IS
'the statement; NULL if it has a control character or a backslash, a semicolon or a line''s end in quotes,
or a letter that would be converted to another encoding than UTF8';
GRANT EXECUTE ON FUNCTION haops_internal.printable(text) TO pg_monitor, haops_operator;

-- A statement names objects, and is run later. Whoever owns one, or its schema, can put his code behind that name.
-- So can who may create in that schema: a superuser's object may go with something of his, such as a trusted extension.
CREATE FUNCTION haops_internal.is_trusted(owner oid, namespace oid) RETURNS boolean
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT bool_and((r.rolsuper OR r.rolname = current_user -- a database's owner can SET ROLE for all who log in
		AND r.oid = (SELECT a.usesysid FROM pg_stat_get_activity(pg_backend_pid()) a)) IS true)
	FROM pg_namespace n, pg_database d, LATERAL (
		SELECT owner UNION SELECT n.nspowner
		UNION SELECT a.grantee FROM aclexplode(n.nspacl) a WHERE a.privilege_type = 'CREATE') AS able (id)
	LEFT JOIN LATERAL (SELECT oid, rolsuper, rolname FROM pg_roles
		WHERE oid = CASE able.id WHEN 'pg_database_owner'::regrole THEN d.datdba ELSE able.id END) r ON true
	WHERE n.oid = namespace AND d.datname = current_database()
$$;
COMMENT ON FUNCTION haops_internal.is_trusted(oid, oid) IS
	'whether only superusers and the caller''s login role can replace an object';
GRANT EXECUTE ON FUNCTION haops_internal.is_trusted(oid, oid) TO pg_monitor, haops_operator;

-- While a statement waits for a strong lock, everybody waits behind it.
CREATE FUNCTION haops_internal.briefly(statement text) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_briefly';
COMMENT ON FUNCTION haops_internal.briefly(text) IS
'the statement, giving up when it does not get its lock, or end, soon; one with CONCURRENTLY as it is';
GRANT EXECUTE ON FUNCTION haops_internal.briefly(text) TO pg_monitor, haops_operator;

-- FREEZE writes every page with a young row, too. But without it VACUUM leaves ages below its settings as they are.
CREATE FUNCTION haops_internal.vacuum_below(age bigint) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format('VACUUM (%sTRUNCATE false)', CASE WHEN age <= greatest(
		current_setting('vacuum_freeze_table_age')::bigint, 2 * current_setting('vacuum_freeze_min_age')::bigint,
		current_setting('vacuum_multixact_freeze_table_age')::bigint,
		2 * current_setting('vacuum_multixact_freeze_min_age')::bigint) THEN 'FREEZE, ' END)
$$;
COMMENT ON FUNCTION haops_internal.vacuum_below(bigint) IS 'the VACUUM that brings all ages below this one';
GRANT EXECUTE ON FUNCTION haops_internal.vacuum_below(bigint) TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.names_that_fit(names text[]) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT string_agg(name, ', ' ORDER BY place)
	FROM (SELECT *, sum(length(name) + 2) OVER (ORDER BY place) AS total
		FROM unnest(names[:100]) WITH ORDINALITY AS n (name, place) WHERE haops_internal.printable(name) IS NOT NULL) l
	WHERE total <= 560
$$;
COMMENT ON FUNCTION haops_internal.names_that_fit(text[]) IS
'the first ones of these quoted names, as many as a fix of 600 characters holds; NULL: none';
GRANT EXECUTE ON FUNCTION haops_internal.names_that_fit(text[]) TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.without_secret(name text, value text) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN value <> '' AND name <> 'password_encryption'
		AND (name ~* 'pass|pwd|secret|token|key|credential|salt|conninfo|url'
			OR name ~* '_command|replication_options|pg_haops[.]on_'
			OR value ~* 'password=|://.*:.*@') THEN '...' ELSE value END
$$;
COMMENT ON FUNCTION haops_internal.without_secret(text, text) IS
'the value of a setting, unless it may hold a password: for what is handed to others';
GRANT EXECUTE ON FUNCTION haops_internal.without_secret(text, text) TO pg_monitor, haops_operator;
