-- health.sql: transaction ages, connections, checkpoints and disk space of this server. No view waits for a
-- lock.

CREATE FUNCTION haops_internal.filesystems(
	OUT place text, OUT name text, OUT path text, OUT total_bytes bigint, OUT free_bytes bigint, OUT filesystem bigint)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 3
AS 'MODULE_PATHNAME', 'ha_api_filesystems';
COMMENT ON FUNCTION haops_internal.filesystems() IS 'source of haops.disk_space';

-- Roles that may not read the configuration files see only that a restart is pending.
CREATE FUNCTION haops_internal.file_settings(
	OUT seqno integer, OUT name text, OUT setting text, OUT sourcefile text, OUT sourceline integer, OUT error text)
RETURNS SETOF record
LANGUAGE plpgsql VOLATILE PARALLEL RESTRICTED ROWS 50
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF pg_catalog.has_function_privilege('pg_catalog.pg_show_all_file_settings()', 'EXECUTE') THEN
		RETURN QUERY SELECT f.seqno, f.name, f.setting, f.sourcefile, f.sourceline, f.error
			FROM pg_show_all_file_settings() f;
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.file_settings() IS 'rows of pg_file_settings; none for roles that may not read it';

-- PostgreSQL 17 has a separate view for checkpoints; 18 has more counters.
CREATE FUNCTION haops_internal.checkpoint_counters(
	OUT timed bigint, OUT requested bigint, OUT done bigint, OUT restartpoints bigint, OUT write_s double precision,
	OUT sync_s double precision, OUT buffers_written bigint, OUT buffers_by_backends bigint, OUT since timestamptz)
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	version integer := current_setting('server_version_num')::integer;
BEGIN
	EXECUTE CASE WHEN version < 170000 THEN
		'SELECT checkpoints_timed, checkpoints_req, NULL::bigint, NULL::bigint, checkpoint_write_time / 1000,
			checkpoint_sync_time / 1000, buffers_checkpoint, buffers_backend, stats_reset FROM pg_stat_bgwriter'
	ELSE
		format('SELECT num_timed, num_requested, %s, restartpoints_done, write_time / 1000, sync_time / 1000,
			buffers_written, NULL::bigint, stats_reset FROM pg_stat_checkpointer',
			CASE WHEN version >= 180000 THEN 'num_done' ELSE 'NULL::bigint' END)
	END INTO timed, requested, done, restartpoints, write_s, sync_s, buffers_written, buffers_by_backends, since;
END
$$;
COMMENT ON FUNCTION haops_internal.checkpoint_counters() IS 'source of haops.checkpoints';

CREATE VIEW haops.wraparound AS
	SELECT d.datname AS database, d.datallowconn AS allows_connections, age(d.datfrozenxid) AS xid_age,
		mxid_age(d.datminmxid) AS mxid_age,
		round(100.0 * age(d.datfrozenxid) / (2147483648.0 - 3000000), 2) AS xid_percent,
		round(100.0 * mxid_age(d.datminmxid) / (2147483648.0 - 3000000), 2) AS mxid_percent,
		round(100.0 * age(d.datfrozenxid) / current_setting('autovacuum_freeze_max_age')::numeric, 1)
			AS forced_vacuum_percent
	FROM pg_catalog.pg_database d
	WHERE d.datconnlimit <> -2		-- a DROP DATABASE was cut off: it is never vacuumed, and holds nothing back
	ORDER BY xid_age DESC, database;
COMMENT ON VIEW haops.wraparound IS
'transaction ID and multixact age of each database; at 100 percent the server refuses writes';
COMMENT ON COLUMN haops.wraparound.database IS 'name of the database';
COMMENT ON COLUMN haops.wraparound.allows_connections IS 'false: only autovacuum can vacuum this database';
COMMENT ON COLUMN haops.wraparound.xid_age IS 'age of the oldest transaction ID that is not frozen';
COMMENT ON COLUMN haops.wraparound.mxid_age IS 'age of the oldest multixact';
COMMENT ON COLUMN haops.wraparound.xid_percent IS
'share of the transaction IDs used before the server refuses new ones';
COMMENT ON COLUMN haops.wraparound.mxid_percent IS 'share of the multixacts used before the server refuses new ones';
COMMENT ON COLUMN haops.wraparound.forced_vacuum_percent IS
'age as a percentage of autovacuum_freeze_max_age; above 100, tables are vacuumed even if autovacuum is off';

CREATE VIEW haops.table_age AS
	SELECT n.nspname AS schema, c.relname AS "table", c.oid AS relation,
		greatest(age(c.relfrozenxid), age(t.relfrozenxid)) AS xid_age,
		greatest(mxid_age(c.relminmxid), mxid_age(t.relminmxid)) AS mxid_age,
		coalesce(age(t.relfrozenxid) > age(c.relfrozenxid), false) AS toast_is_older,
		round(100.0 * greatest(age(c.relfrozenxid), age(t.relfrozenxid))
			/ current_setting('autovacuum_freeze_max_age')::numeric, 1) AS forced_vacuum_percent
	FROM pg_catalog.pg_class c
	JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
	LEFT JOIN pg_catalog.pg_class t ON t.oid = c.reltoastrelid AND t.relfrozenxid <> '0'
	WHERE c.relkind IN ('r', 'm') AND c.relfrozenxid <> '0' ORDER BY xid_age DESC;
COMMENT ON VIEW haops.table_age IS
'transaction ID and multixact age of each table with its TOAST table, system catalogs included';
COMMENT ON COLUMN haops.table_age.schema IS 'schema of the table';
COMMENT ON COLUMN haops.table_age."table" IS 'name of the table';
COMMENT ON COLUMN haops.table_age.relation IS 'OID of the table';
COMMENT ON COLUMN haops.table_age.xid_age IS
'age of the oldest transaction ID that is not frozen, in the table or its TOAST table';
COMMENT ON COLUMN haops.table_age.mxid_age IS 'age of the oldest multixact';
COMMENT ON COLUMN haops.table_age.toast_is_older IS 'whether the TOAST table has the higher age';
COMMENT ON COLUMN haops.table_age.forced_vacuum_percent IS 'age as a percentage of autovacuum_freeze_max_age';

CREATE FUNCTION haops_internal.needs_monitor() RETURNS boolean
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF current_user = 'haops_alerts' AND NOT pg_has_role('pg_read_all_stats', 'USAGE') THEN
		RAISE 'role haops_alerts cannot see the sessions of other roles: run GRANT pg_read_all_stats TO pg_monitor';
	ELSIF NOT pg_has_role('pg_read_all_stats', 'USAGE') THEN
		RAISE WARNING 'the current role cannot see the sessions of other roles: the result is incomplete'
			USING HINT = 'Grant pg_monitor to this role.';
	END IF;
	RETURN true;
END
$$;
COMMENT ON FUNCTION haops_internal.needs_monitor() IS
'true; warns if the caller sees only its own sessions, and raises an error in an alert rule';
GRANT EXECUTE ON FUNCTION haops_internal.needs_monitor() TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.horizon_ignores() RETURNS SETOF integer
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 10
AS 'MODULE_PATHNAME', 'ha_api_horizon_ignores';
COMMENT ON FUNCTION haops_internal.horizon_ignores() IS
'processes whose snapshot keeps no rows: a VACUUM, also one that waits for its lock, and logical decoding';
GRANT EXECUTE ON FUNCTION haops_internal.horizon_ignores() TO pg_monitor, haops_operator;

-- A transaction that has written, in whatever database, enters every snapshot and the feedback of standbys. A WAL
-- sender that has a database serves no standby, and counts like a session. A snapshot counts only in its database.
-- A lost slot still shows its xmin, which counts no more (157_remedies.pl).
CREATE VIEW haops_internal.horizon AS
	WITH passed AS MATERIALIZED (
		SELECT backend_xmin AS xid FROM pg_catalog.pg_stat_activity WHERE pid <> pg_backend_pid()
			AND (datname = current_database() OR backend_type = 'walsender' AND datid IS NULL)
			AND pid NOT IN (SELECT haops_internal.horizon_ignores())
		UNION ALL SELECT xmin FROM pg_catalog.pg_replication_slots WHERE wal_status IS DISTINCT FROM 'lost')
	SELECT h.kind, h.pid, h.name, h.database, h.username, h.application, h.client, h.state, h.xmin,
		age(h.xmin) AS xid_age, h.since, h.keeps,
		h.keeps = 'rows' AND age(h.xmin) = max(age(h.xmin)) OVER (PARTITION BY h.keeps) AS is_oldest,
		r.statement AS remedy, haops_internal.msg(r.note) AS remedy_note
	FROM (
		SELECT CASE WHEN a.backend_type = 'walsender' AND a.datid IS NULL THEN 'standby' ELSE 'session' END AS kind,
			a.pid, NULL::text AS name, a.datname::text AS database, a.usename::text AS username,
			a.application_name AS application,
			host(a.client_addr) AS client, a.state, x.xmin,
			coalesce(a.xact_start, a.backend_start) AS since, a.backend_type AS holder, a.wait_event,
			CASE WHEN a.state LIKE 'idle in%' AND a.backend_xid IS NOT NULL
				AND row_number() OVER (ORDER BY a.state LIKE 'idle in%' DESC, age(a.backend_xid) DESC NULLS LAST) <= 20
				THEN clock_timestamp() - a.state_change END AS idle, x.keeps
		FROM pg_catalog.pg_stat_activity a,
			LATERAL (SELECT CASE WHEN a.backend_xmin IS NULL OR age(a.backend_xid) > age(a.backend_xmin)
				THEN a.backend_xid ELSE a.backend_xmin END) AS o (oldest),
			LATERAL (SELECT CASE WHEN (a.datname <> current_database()) IS NOT TRUE THEN oldest
				WHEN a.backend_xid IN (TABLE passed) THEN a.backend_xid END) AS k (here),
			LATERAL (VALUES (here, 'rows'), (nullif(oldest, here), 'rows of another database')) AS x (xmin, keeps)
		WHERE x.xmin IS NOT NULL AND a.pid <> pg_backend_pid()
			AND coalesce(a.leader_pid, a.pid) NOT IN (SELECT haops_internal.horizon_ignores())
		UNION ALL
		SELECT 'prepared transaction', NULL, haops_internal.readable(p.gid), p.database, p.owner,
			NULL, NULL, 'prepared', p.transaction,
			p.prepared, 'prepared transaction', NULL, NULL,
			CASE WHEN p.database <> current_database() AND (p.transaction IN (TABLE passed)) IS NOT TRUE
				THEN 'rows of another database' ELSE 'rows' END
		FROM pg_catalog.pg_prepared_xacts p
		UNION ALL
		SELECT 'slot', s.active_pid, s.slot_name, s.database, NULL, NULL, NULL,
			CASE WHEN s.active THEN 'active' ELSE 'inactive' END, x.xmin, NULL,
			CASE WHEN s.slot_name = 'pg_haops' THEN 'own ' ELSE '' END || s.slot_type || ' slot', NULL, NULL, x.keeps
		FROM pg_catalog.pg_replication_slots s,
			LATERAL (VALUES (s.xmin, 'rows'), (s.catalog_xmin, 'catalogs')) AS x (xmin, keeps)
		WHERE x.xmin IS NOT NULL AND s.wal_status IS DISTINCT FROM 'lost') AS h
	CROSS JOIN LATERAL haops_internal.remedy(h.holder, h.pid, h.name, h.state, h.wait_event, h.idle) AS r
	WHERE haops_internal.needs_monitor()
	ORDER BY h.keeps <> 'rows', age(h.xmin) DESC, h.since;
COMMENT ON VIEW haops_internal.horizon IS 'source of haops.horizon';
GRANT SELECT ON haops_internal.horizon TO pg_monitor, haops_operator;

CREATE VIEW haops.horizon AS
	SELECT kind, pid, name, database, username, application, client, state, xmin, xid_age, since, keeps, is_oldest,
		remedy, haops_internal.format_message(remedy_note) AS remedy_note
	FROM haops_internal.horizon;
COMMENT ON VIEW haops.horizon IS
'sessions, prepared transactions, slots and standbys that keep VACUUM from removing dead rows';
COMMENT ON COLUMN haops.horizon.kind IS
'session, standby (with hot_standby_feedback and no slot), prepared transaction or slot';
COMMENT ON COLUMN haops.horizon.pid IS 'process of the session, or the one that uses the slot';
COMMENT ON COLUMN haops.horizon.name IS 'name of the prepared transaction or the slot';
COMMENT ON COLUMN haops.horizon.database IS 'database; NULL: a slot or a standby that affects all databases';
COMMENT ON COLUMN haops.horizon.username IS 'user of the session, or owner of the prepared transaction';
COMMENT ON COLUMN haops.horizon.application IS 'application_name of the session or the standby';
COMMENT ON COLUMN haops.horizon.client IS 'client address of the session';
COMMENT ON COLUMN haops.horizon.state IS 'state of the session; active or inactive for a slot';
COMMENT ON COLUMN haops.horizon.xmin IS 'oldest transaction whose rows are kept';
COMMENT ON COLUMN haops.horizon.xid_age IS 'age of xmin in transactions';
COMMENT ON COLUMN haops.horizon.since IS 'start time; NULL: not known';
COMMENT ON COLUMN haops.horizon.keeps IS
'which dead rows are kept. rows: those of this database; rows of another database; catalogs: only those of system '
'catalogs';
COMMENT ON COLUMN haops.horizon.is_oldest IS 'whether this entry is what limits VACUUM in the current database';
COMMENT ON COLUMN haops.horizon.remedy IS 'statement that terminates the session; NULL: see remedy_note';
COMMENT ON COLUMN haops.horizon.remedy_note IS
	'what to do, or what to check before you terminate the session or drop the slot';

CREATE VIEW haops.long_transactions AS
	SELECT a.pid, NULL::text AS gid, a.datname::text AS database, a.usename::text AS username,
		a.application_name AS application, host(a.client_addr) AS client, a.state,
		clock_timestamp() - a.xact_start AS xact_age, clock_timestamp() - a.state_change AS state_age,
		a.backend_xid IS NOT NULL AS has_written,
		(a.backend_xid IS NOT NULL OR a.backend_xmin IS NOT NULL)
			AND coalesce(a.leader_pid, a.pid) NOT IN (SELECT haops_internal.horizon_ignores()) AS holds_horizon,
		haops_internal.readable(a.query) AS query
	FROM pg_catalog.pg_stat_activity a
	WHERE a.xact_start IS NOT NULL AND a.usesysid IS NOT NULL -- a worker's type is a name of its own
		AND a.backend_type !~ '^(walsender|autovacuum|parallel worker|pg_haops)'
		AND a.pid <> pg_backend_pid() AND haops_internal.needs_monitor()
	UNION ALL
	SELECT NULL, haops_internal.readable(p.gid), p.database::text, p.owner::text,
		NULL, NULL, 'prepared', clock_timestamp() - p.prepared,
		clock_timestamp() - p.prepared, true, true, NULL
	FROM pg_catalog.pg_prepared_xacts p
	ORDER BY xact_age DESC;
COMMENT ON VIEW haops.long_transactions IS
'open transactions, prepared ones included, with their age and whether they hold back VACUUM';
COMMENT ON COLUMN haops.long_transactions.pid IS 'process of the session; NULL: a prepared transaction';
COMMENT ON COLUMN haops.long_transactions.gid IS 'identifier of a prepared transaction';
COMMENT ON COLUMN haops.long_transactions.database IS 'database of the transaction';
COMMENT ON COLUMN haops.long_transactions.username IS 'user of the session, or owner of the prepared transaction';
COMMENT ON COLUMN haops.long_transactions.application IS 'application_name of the session';
COMMENT ON COLUMN haops.long_transactions.client IS 'client address of the session';
COMMENT ON COLUMN haops.long_transactions.state IS 'state of the session';
COMMENT ON COLUMN haops.long_transactions.xact_age IS 'time since the transaction started';
COMMENT ON COLUMN haops.long_transactions.state_age IS 'time since the session entered this state';
COMMENT ON COLUMN haops.long_transactions.has_written IS
'whether the transaction has a transaction ID: it may hold row locks';
COMMENT ON COLUMN haops.long_transactions.holds_horizon IS
'whether the transaction keeps VACUUM from removing dead rows';
COMMENT ON COLUMN haops.long_transactions.query IS 'current statement, or the last one if the session is idle';

CREATE FUNCTION haops_internal.connections_taken() RETURNS integer
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_connections_taken';
COMMENT ON FUNCTION haops_internal.connections_taken() IS 'how many of max_connections are taken, by logins too';
GRANT EXECUTE ON FUNCTION haops_internal.connections_taken() TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.connections_of(id oid, is_role boolean) RETURNS integer
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_connections_of';
COMMENT ON FUNCTION haops_internal.connections_of(oid, boolean) IS
'what PostgreSQL counts against the CONNECTION LIMIT of a role or a database, logins too';
GRANT EXECUTE ON FUNCTION haops_internal.connections_of(oid, boolean) TO pg_monitor, haops_operator;

CREATE VIEW haops.connections AS
	WITH kept AS (
		SELECT current_setting('max_connections')::integer AS total,
			current_setting('superuser_reserved_connections')::integer
			+ coalesce(current_setting('reserved_connections', true), '0')::integer AS kept),
	-- A member keeps three more for the others (cluster/server/admission.c).
	usable AS (
		SELECT total - kept - CASE WHEN current_setting('pg_haops.cluster_id', true) <> '' AND total > 4 * (kept + 3)
			THEN 3 ELSE 0 END AS usable, haops_internal.connections_taken() AS taken FROM kept),
	client AS MATERIALIZED (
		SELECT a.datid, a.usesysid, a.state FROM pg_catalog.pg_stat_activity a
		WHERE a.backend_type = 'client backend' AND haops_internal.needs_monitor())
	SELECT 'server' AS scope, NULL::text AS name, u.taken AS used, u.usable AS "limit",
		round(100.0 * u.taken / nullif(u.usable, 0), 1) AS percent,
		count(*) FILTER (WHERE c.state = 'active')::integer AS active,
		count(*) FILTER (WHERE c.state = 'idle')::integer AS idle,
		count(*) FILTER (WHERE c.state LIKE 'idle in transaction%')::integer AS idle_in_transaction,
		greatest(u.taken - count(c.*), 0)::integer AS logging_in
	FROM usable u LEFT JOIN client c ON true GROUP BY u.usable, u.taken
	UNION ALL
	SELECT scope, name, used, most, round(100.0 * used / nullif(most, 0), 1), active, idle, in_transaction, NULL
	FROM (
		SELECT o.scope, o.name, o.most, CASE WHEN o.most IS NULL THEN count(c.id)::integer
				ELSE haops_internal.connections_of(o.id, o.scope = 'role') END AS used,
			count(*) FILTER (WHERE c.state = 'active')::integer AS active,
			count(*) FILTER (WHERE c.state = 'idle')::integer AS idle,
			count(*) FILTER (WHERE c.state LIKE 'idle in transaction%')::integer AS in_transaction
		FROM (SELECT 'database', oid, datname, nullif(datconnlimit, -1) FROM pg_catalog.pg_database
			UNION ALL SELECT 'role', oid, rolname, CASE WHEN NOT rolsuper THEN nullif(rolconnlimit, -1) END
			FROM pg_catalog.pg_roles) AS o (scope, id, name, most) -- none holds for superusers
		LEFT JOIN (SELECT 'database', datid, state FROM client UNION ALL SELECT 'role', usesysid, state FROM client)
			AS c (scope, id, state) USING (scope, id)
		GROUP BY o.scope, o.id, o.name, o.most HAVING count(c.id) > 0 OR o.most >= 0 ORDER BY o.scope, o.name) l;
COMMENT ON VIEW haops.connections IS
'client connections compared with the limits of the server, of each database and of each role';
COMMENT ON COLUMN haops.connections.scope IS 'server, database or role';
COMMENT ON COLUMN haops.connections.name IS 'name of the database or role; NULL: the server';
COMMENT ON COLUMN haops.connections.used IS 'number of client connections';
COMMENT ON COLUMN haops.connections."limit" IS 'connections available to ordinary roles; NULL: no limit';
COMMENT ON COLUMN haops.connections.percent IS 'used as a percentage of the limit';
COMMENT ON COLUMN haops.connections.active IS 'connections that execute a statement; visible to pg_monitor';
COMMENT ON COLUMN haops.connections.idle IS 'idle connections';
COMMENT ON COLUMN haops.connections.idle_in_transaction IS 'connections that are idle in a transaction';
COMMENT ON COLUMN haops.connections.logging_in IS
'for the scope server: connections that are still logging in, and wait for a password, a directory server or a lock';

CREATE VIEW haops.checkpoints AS
	SELECT c.timed, c.requested, c.done, round(100.0 * c.requested / nullif(c.timed + c.requested, 0), 1)
			AS requested_percent,
		CASE WHEN c.since <= w.stats_reset + '1 min' THEN round(100 * k.by_wal / nullif(k.total, 0), 1) END
			AS by_wal_percent,
		k.total >= 10 AS enough_to_judge, c.restartpoints, c.write_s, c.sync_s, c.buffers_written,
		c.buffers_by_backends, c.since
	FROM haops_internal.checkpoint_counters() c, pg_catalog.pg_stat_wal w,
		pg_catalog.pg_size_bytes(current_setting('wal_segment_size')) AS s (bytes),
		LATERAL (SELECT least(c.requested, floor(w.wal_bytes / s.bytes /
			greatest(1, floor(pg_size_bytes(current_setting('max_wal_size')) / s.bytes		-- CheckPointSegments
				/ (1 + current_setting('checkpoint_completion_target')::numeric)))))) AS b (by_wal),
		-- Before 17 the counters have every try of a restartpoint, and a promotion keeps them.
		LATERAL (SELECT b.by_wal, CASE WHEN c.restartpoints IS NULL AND pg_last_wal_receive_lsn() IS NOT NULL
			THEN b.by_wal + least(c.timed, floor(extract(epoch FROM now() - c.since)
				/ extract(epoch FROM current_setting('checkpoint_timeout')::interval)))
			ELSE c.timed + c.requested END) AS k (by_wal, total);
COMMENT ON VIEW haops.checkpoints IS
'checkpoint counters; many requested checkpoints mean that max_wal_size is too small';
COMMENT ON COLUMN haops.checkpoints.timed IS
'checkpoints started by checkpoint_timeout, including those with nothing to do';
COMMENT ON COLUMN haops.checkpoints.requested IS 'checkpoints started by the volume of WAL, a command or a backup';
COMMENT ON COLUMN haops.checkpoints.done IS 'completed checkpoints; NULL before PostgreSQL 18';
COMMENT ON COLUMN haops.checkpoints.requested_percent IS 'requested as a percentage of all checkpoints';
COMMENT ON COLUMN haops.checkpoints.by_wal_percent IS
'highest percentage of all checkpoints that the volume of WAL can have caused; restarts, backups and CHECKPOINT '
'also count as requested; NULL: these counters were reset, but those of pg_stat_wal were not';
COMMENT ON COLUMN haops.checkpoints.enough_to_judge IS 'whether ten or more checkpoints were counted';
COMMENT ON COLUMN haops.checkpoints.restartpoints IS 'completed restartpoints of a standby; NULL before PostgreSQL 17';
COMMENT ON COLUMN haops.checkpoints.write_s IS 'seconds spent writing files';
COMMENT ON COLUMN haops.checkpoints.sync_s IS 'seconds spent syncing files';
COMMENT ON COLUMN haops.checkpoints.buffers_written IS 'buffers written by checkpoints';
COMMENT ON COLUMN haops.checkpoints.buffers_by_backends IS
'buffers that backends had to write; NULL from PostgreSQL 17 on, see pg_stat_io';
COMMENT ON COLUMN haops.checkpoints.since IS 'time of the last reset of these counters';

CREATE FUNCTION haops_internal.temp_files_in(tablespace oid, OUT bytes bigint, OUT written timestamptz)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_temp_files_in';
COMMENT ON FUNCTION haops_internal.temp_files_in(oid) IS
'temporary files of a tablespace, with those of parallel queries and index builds, which pg_ls_tmpdir() leaves out';

CREATE VIEW haops.temp_files AS
	SELECT t.spcname AS tablespace, count(f.bytes)::integer AS files, coalesce(sum(f.bytes), 0)::bigint AS bytes,
		min(f.written) AS oldest
	FROM pg_catalog.pg_tablespace t
	LEFT JOIN LATERAL haops_internal.temp_files_in(t.oid) f ON true
	WHERE t.spcname <> 'pg_global'
	GROUP BY t.spcname;
COMMENT ON VIEW haops.temp_files IS 'temporary files on disk now, for each tablespace';
COMMENT ON COLUMN haops.temp_files.tablespace IS 'name of the tablespace';
COMMENT ON COLUMN haops.temp_files.files IS 'number of files';
COMMENT ON COLUMN haops.temp_files.bytes IS 'total size of the files';
COMMENT ON COLUMN haops.temp_files.oldest IS 'time of the last write to the oldest file';

CREATE VIEW haops.checksum_failures AS
	SELECT d.datname AS database, current_setting('data_checksums')::boolean AS checksums_enabled,
		d.checksum_failures AS failures,
		d.checksum_last_failure AS last_failure
	FROM pg_catalog.pg_stat_database d
	WHERE d.datid <> 0 OR d.checksum_failures > 0;
COMMENT ON VIEW haops.checksum_failures IS 'data pages with a wrong checksum, for each database';
COMMENT ON COLUMN haops.checksum_failures.database IS 'name of the database; NULL: shared catalogs';
COMMENT ON COLUMN haops.checksum_failures.checksums_enabled IS 'false: checksums are not checked';
COMMENT ON COLUMN haops.checksum_failures.failures IS
'failures since the last reset of the counters; NULL: checksums are not checked';
COMMENT ON COLUMN haops.checksum_failures.last_failure IS 'time of the last failure';

-- pending_restart stays on when a line is taken out before it has come into force, and for a value that pg_haops holds,
-- which only a higher limit ends. The program asks the same by HA_BRING_PENDING_SQL.
CREATE FUNCTION haops_internal.waits_for_restart(name text) RETURNS boolean
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT s.pending_restart AND CASE s.source WHEN 'default' THEN f.setting IS NOT NULL WHEN 'override' THEN
		CASE WHEN s.name ~ '^max_' THEN s.setting::numeric < substring(f.setting, '^[0-9]+')::numeric END ELSE true END
	FROM pg_settings s LEFT JOIN LATERAL (SELECT p.setting FROM pg_show_all_file_settings() p
		WHERE lower(p.name) = lower(s.name) ORDER BY p.seqno DESC LIMIT 1) f ON true
	WHERE s.name = $1
$$;
COMMENT ON FUNCTION haops_internal.waits_for_restart(text) IS 'whether a restart would change this setting';

CREATE VIEW haops.settings_pending AS
	SELECT s.name, s.setting, s.unit, s.context, f.setting AS file_setting, f.sourcefile AS file, f.sourceline AS line,
		haops_internal.format_message(haops_internal.msg('setting.needs_restart')) AS reason
	FROM pg_catalog.pg_settings s
	LEFT JOIN LATERAL (
		SELECT p.setting, p.sourcefile, p.sourceline FROM haops_internal.file_settings() p
		WHERE p.name = s.name ORDER BY p.seqno DESC LIMIT 1) AS f ON true
	WHERE CASE WHEN s.pending_restart THEN haops_internal.waits_for_restart(s.name) END;
COMMENT ON VIEW haops.settings_pending IS 'settings whose new value needs a restart of the server';
COMMENT ON COLUMN haops.settings_pending.name IS 'name of the setting';
COMMENT ON COLUMN haops.settings_pending.setting IS 'current value';
COMMENT ON COLUMN haops.settings_pending.unit IS 'unit of the value';
COMMENT ON COLUMN haops.settings_pending.context IS 'when the setting can be changed';
COMMENT ON COLUMN haops.settings_pending.file_setting IS 'new value; NULL: your role may not see it';
COMMENT ON COLUMN haops.settings_pending.file IS 'configuration file with the new value';
COMMENT ON COLUMN haops.settings_pending.line IS 'line in this file';
COMMENT ON COLUMN haops.settings_pending.reason IS 'why the new value is not in use';

CREATE VIEW haops.extensions_outdated AS
	SELECT e.extname AS extension, e.extversion AS installed, a.default_version AS available,
		CASE WHEN a.default_version IS NOT NULL THEN format('ALTER EXTENSION %I UPDATE', e.extname) END AS remedy
	FROM pg_catalog.pg_extension e
	LEFT JOIN pg_catalog.pg_available_extensions() a ON a.name = e.extname
	WHERE a.default_version IS DISTINCT FROM e.extversion;
COMMENT ON VIEW haops.extensions_outdated IS
'extensions whose installed version differs from the version of their files';
COMMENT ON COLUMN haops.extensions_outdated.extension IS 'name of the extension';
COMMENT ON COLUMN haops.extensions_outdated.installed IS 'version installed in this database';
COMMENT ON COLUMN haops.extensions_outdated.available IS
'version of the extension''s files; NULL: the files are missing, so a restore on another server or an upgrade would '
'fail';
COMMENT ON COLUMN haops.extensions_outdated.remedy IS
'statement that updates the extension; an update cannot be undone, so read the release notes first';

CREATE VIEW haops.disk_space AS
	SELECT f.place, f.name, f.path, f.total_bytes, f.free_bytes,
		round(100.0 * (f.total_bytes - f.free_bytes) / nullif(f.total_bytes, 0), 1) AS used_percent, f.filesystem
	FROM haops_internal.filesystems() f;
COMMENT ON VIEW haops.disk_space IS
'size and free space of the file systems of the data directory, the WAL and each tablespace';
COMMENT ON COLUMN haops.disk_space.place IS 'data directory, wal or tablespace';
COMMENT ON COLUMN haops.disk_space.name IS 'name of the tablespace';
COMMENT ON COLUMN haops.disk_space.path IS 'path of the directory';
COMMENT ON COLUMN haops.disk_space.total_bytes IS 'size of the file system';
COMMENT ON COLUMN haops.disk_space.free_bytes IS 'space that this server can still use';
COMMENT ON COLUMN haops.disk_space.used_percent IS 'percentage of the file system in use';
COMMENT ON COLUMN haops.disk_space.filesystem IS
'number of the file system; the same number means the same file system';

-- All may share a disk, and who has no figures has no room.
CREATE FUNCTION haops_internal.lack_of_space(bytes numeric) RETURNS jsonb
LANGUAGE sql VOLATILE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg('disk.no_room',
		pg_size_pretty(3 * bytes), pg_size_pretty(coalesce(min(d.free_bytes), 0)))
	FROM haops.disk_space d HAVING coalesce(min(d.free_bytes), 0) < 3 * bytes
$$;
COMMENT ON FUNCTION haops_internal.lack_of_space(numeric) IS
'why there is no room to build a table or index of this size again; NULL: there is room';

GRANT SELECT ON
	haops.wraparound, haops.table_age, haops.horizon, haops.long_transactions, haops.connections,
	haops.checkpoints, haops.temp_files, haops.checksum_failures, haops.settings_pending,
	haops.extensions_outdated, haops.disk_space
	TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION
	haops_internal.temp_files_in(oid), haops_internal.filesystems(),
	haops_internal.waits_for_restart(text),
	haops_internal.file_settings(), haops_internal.checkpoint_counters(), haops_internal.lack_of_space(numeric)
	TO pg_monitor, haops_operator;
