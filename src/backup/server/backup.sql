-- backup.sql: the catalog of the backup server. These tables are a copy that it writes; its repository is the truth.

-- On a member it exists, and can log in (pgtools/login.h).
DO $$
BEGIN
	PERFORM FROM pg_catalog.pg_roles WHERE rolname = 'haops_backup';
	IF NOT FOUND THEN
		CREATE ROLE haops_backup NOLOGIN;
	END IF;
END
$$;

CREATE TABLE haops_internal.backup_server (
	repository text, state text, reason text, since timestamptz, received_lsn pg_lsn, last_seen timestamptz,
	free_bytes bigint, full_in_s real CHECK (full_in_s BETWEEN 0 AND 1e9), next_backup timestamptz,
	next_drill timestamptz, archive_state text, archive_file text, archive_reason text, requests text[],
	later_versions integer[]);
COMMENT ON TABLE haops_internal.backup_server IS
	'source of haops.backup_server; restore drills check last_seen in the restored data';

CREATE TABLE haops_internal.backup_server_key (public_key text, seen timestamptz);
COMMENT ON TABLE haops_internal.backup_server_key IS 'for which the backup server''s next key is encrypted';
GRANT SELECT ON haops_internal.backup_server_key TO pg_monitor;

CREATE TABLE haops_internal.backup (
	backup text, kind text, parent text, state text, reason text, source text, started timestamptz,
	duration_s numeric(12, 3), size_bytes bigint, timeline bigint, start_lsn pg_lsn, end_lsn pg_lsn,
	checked timestamptz, proven timestamptz, CHECK (duration_s <> 'NaN'));
COMMENT ON TABLE haops_internal.backup IS 'source of haops.backups';

CREATE TABLE haops_internal.restore_window (
	from_time timestamptz, to_time timestamptz, from_lsn pg_lsn, to_lsn pg_lsn, backup text, end_reason text);
COMMENT ON TABLE haops_internal.restore_window IS 'source of haops.restore_windows';

CREATE TABLE haops_internal.drill (
	drill text, backup text, target text, verdict text, reason text, started timestamptz, duration_s numeric(12, 3),
	copy_s numeric(12, 3), verify_s numeric(12, 3), recover_s numeric(12, 3), ask_s numeric(12, 3), expected_lsn pg_lsn,
	reached_lsn pg_lsn, newest_commit timestamptz, isolation text,
	CHECK ('NaN' <> ALL (ARRAY[duration_s, copy_s, verify_s, recover_s, ask_s])));
COMMENT ON TABLE haops_internal.drill IS 'source of haops.drills';

-- ---- Views ----

CREATE VIEW haops.backup_server AS
	SELECT s.repository,
		CASE WHEN s.last_seen < pg_catalog.now() - interval '1 min' THEN 'silent' ELSE s.state END AS state, s.reason,
		CASE WHEN s.last_seen < pg_catalog.now() - interval '1 min' THEN s.last_seen ELSE s.since END AS since,
		r.lsn AS received_lsn,
		(greatest(CASE WHEN pg_catalog.pg_is_in_recovery() THEN pg_catalog.pg_last_wal_replay_lsn()
			ELSE pg_catalog.pg_current_wal_flush_lsn() END, r.lsn) - r.lsn)::bigint AS behind_bytes,
		s.last_seen, s.free_bytes, pg_catalog.justify_hours(pg_catalog.round(s.full_in_s) * interval '1 s') AS full_in,
		s.next_backup, s.next_drill, s.archive_state, s.archive_file, s.archive_reason
	FROM haops_internal.backup_server s, LATERAL (SELECT coalesce(pg_catalog.max(w.write_lsn), s.received_lsn)
		FROM pg_catalog.pg_stat_replication w JOIN pg_catalog.pg_replication_slots l ON l.active_pid = w.pid
		WHERE l.slot_name = 'haops_backup') AS r (lsn);
COMMENT ON VIEW haops.backup_server IS
	'the last reported state of the backup server; empty if there is no backup server';
COMMENT ON COLUMN haops.backup_server.repository IS 'host and directory of the repository';
COMMENT ON COLUMN haops.backup_server.state IS
'receiving; asking: no WAL arrives, retrying; full: the disk is full; foreign: the servers belong to another '
'cluster; silent: no report for a minute';
COMMENT ON COLUMN haops.backup_server.reason IS 'why the backup server receives no WAL, or cannot use its repository';
COMMENT ON COLUMN haops.backup_server.since IS 'when the backup server entered this state';
COMMENT ON COLUMN haops.backup_server.received_lsn IS 'end of the WAL that the backup server has received';
COMMENT ON COLUMN haops.backup_server.behind_bytes IS
	'bytes of this server''s WAL that the backup server has not received yet';
COMMENT ON COLUMN haops.backup_server.last_seen IS 'time of the backup server''s last report';
COMMENT ON COLUMN haops.backup_server.free_bytes IS 'free space in the repository';
COMMENT ON COLUMN haops.backup_server.full_in IS
'time until there is no space for another full backup, at the recent WAL rate and if nothing expires';
COMMENT ON COLUMN haops.backup_server.next_backup IS 'when the next backup is due';
COMMENT ON COLUMN haops.backup_server.next_drill IS 'when the next drill is due';
COMMENT ON COLUMN haops.backup_server.archive_state IS
'state of the cluster''s own WAL archive: readable, unreadable or differs; NULL without --restore-command';
COMMENT ON COLUMN haops.backup_server.archive_file IS 'the archived WAL file that was checked last';
COMMENT ON COLUMN haops.backup_server.archive_reason IS 'why the archived WAL file could not be read';

CREATE VIEW haops.backups AS
	SELECT backup, kind, parent, state, reason, source, started, duration_s * interval '1 s' AS duration, size_bytes,
		timeline, start_lsn, end_lsn, checked, proven
	FROM haops_internal.backup ORDER BY started DESC NULLS LAST;
COMMENT ON VIEW haops.backups IS 'the backups in the repository and the most recent failed backups, newest first';
COMMENT ON COLUMN haops.backups.backup IS 'name of the backup and of its directory';
COMMENT ON COLUMN haops.backups.kind IS 'full or incremental';
COMMENT ON COLUMN haops.backups.parent IS 'the backup that an incremental backup is based on';
COMMENT ON COLUMN haops.backups.state IS
'copying, waiting, checking; good: verified; proven: a drill passed; unchecked, failed, damaged, behind_fork';
COMMENT ON COLUMN haops.backups.reason IS
	'why the backup cannot be used; for a good backup, the files that have damaged pages';
COMMENT ON COLUMN haops.backups.source IS 'member from which the backup was copied';
COMMENT ON COLUMN haops.backups.started IS 'start time of the backup';
COMMENT ON COLUMN haops.backups.duration IS 'duration of the backup, including verification';
COMMENT ON COLUMN haops.backups.size_bytes IS 'size of the backup in the repository';
COMMENT ON COLUMN haops.backups.timeline IS 'timeline at the end of the backup';
COMMENT ON COLUMN haops.backups.start_lsn IS 'start of the WAL that the backup needs';
COMMENT ON COLUMN haops.backups.end_lsn IS 'earliest LSN to which the backup can be restored';
COMMENT ON COLUMN haops.backups.checked IS 'when the backup''s files were last verified against its manifest';
COMMENT ON COLUMN haops.backups.proven IS 'start time of the last successful drill of this backup';

CREATE VIEW haops.restore_windows AS
	SELECT * FROM haops_internal.restore_window ORDER BY from_lsn DESC;
COMMENT ON VIEW haops.restore_windows IS
'time ranges to which the cluster can be restored, newest first; the gaps between them cannot be restored';
COMMENT ON COLUMN haops.restore_windows.from_time IS 'earliest time that can be restored';
COMMENT ON COLUMN haops.restore_windows.to_time IS 'last commit that can be restored';
COMMENT ON COLUMN haops.restore_windows.from_lsn IS 'earliest LSN that can be restored';
COMMENT ON COLUMN haops.restore_windows.to_lsn IS 'latest LSN that can be restored';
COMMENT ON COLUMN haops.restore_windows.backup IS 'the backup at which the window begins';
COMMENT ON COLUMN haops.restore_windows.end_reason IS 'why the window ends; NULL: it covers all received WAL';

-- ---- For operators ----

CREATE FUNCTION haops.backup_now(kind text DEFAULT 'full') RETURNS text
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF kind NOT IN ('full', 'incremental', 'drill') THEN
		RAISE EXCEPTION 'invalid request kind "%"', kind
			USING ERRCODE = 'invalid_parameter_value', HINT = 'Specify full, incremental or drill.';
	END IF;
	UPDATE haops_internal.backup_server SET requests = array_remove(requests, kind) || kind;
	IF NOT FOUND THEN
		RAISE EXCEPTION 'this cluster has no backup server'
			USING ERRCODE = 'object_not_in_prerequisite_state', HINT = 'Start one with "pg_haops backup-server". '
				'A server without a cluster needs "pg_haops create --restart" first.';
	END IF;
	RETURN format('request queued; the backup server will receive it with its next report: see haops.%s',
		CASE kind WHEN 'drill' THEN 'drills' ELSE 'backups' END);
END
$$;
COMMENT ON FUNCTION haops.backup_now(text) IS 'asks the backup server for a full or incremental backup, or a drill';

CREATE FUNCTION haops.forget_backup_server() RETURNS text
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
	DELETE FROM haops_internal.backup_server;
	DELETE FROM haops_internal.backup_server_key;
	DELETE FROM haops_internal.backup;
	DELETE FROM haops_internal.restore_window;
	DELETE FROM haops_internal.drill;
	SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'haops_backup';
	SELECT 'the cluster no longer keeps WAL for a backup server, and no longer raises backup alerts';
$$;
COMMENT ON FUNCTION haops.forget_backup_server() IS
'drops the slot and the catalog of a permanently stopped backup server; its backups are not removed';

-- ---- For the backup server ----

CREATE FUNCTION haops_internal.seal_wal(name text) RETURNS text
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_seal_wal';
COMMENT ON FUNCTION haops_internal.seal_wal(text) IS 'on the leader: signs a WAL segment with the cluster key';

CREATE FUNCTION haops_internal.take_wal(name text, seal text, content bytea) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_take_wal';
COMMENT ON FUNCTION haops_internal.take_wal(text, text, bytea) IS
'stores a signed WAL segment in pg_wal of a standby; on the leader, offers it to a member that is being rewound';

CREATE FUNCTION haops_internal.tell_drill(sentence text) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_tell_drill';
COMMENT ON FUNCTION haops_internal.tell_drill(text) IS 'records an event for a restore drill that passed';

-- Only rows that have changed are written. A drill is told at most every ten minutes: the log of events is short.
CREATE FUNCTION haops_internal.backup_report(report json, OUT last_seen timestamptz, OUT requests text[])
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	server haops_internal.backup_server := json_populate_record(NULL::haops_internal.backup_server, report -> 'server');
	part pg_catalog.record;
BEGIN
	IF length(report::text) > 4000000 THEN
		RAISE EXCEPTION 'the report is too long' USING ERRCODE = 'program_limit_exceeded';
	END IF;
	SELECT s.requests INTO requests FROM haops_internal.backup_server s FOR UPDATE;
	IF NOT FOUND THEN
		INSERT INTO haops_internal.backup_server DEFAULT VALUES;
	END IF;
	last_seen := clock_timestamp();
	-- Whoever else has the present password must not take the place of a backup server that is running.
	DELETE FROM haops_internal.backup_server_key k
	WHERE k.public_key = report ->> 'public_key' OR k.seen < last_seen - interval '1 min';
	INSERT INTO haops_internal.backup_server_key SELECT left(report ->> 'public_key', 64), last_seen
	WHERE report ->> 'public_key' <> '' AND NOT EXISTS (TABLE haops_internal.backup_server_key);
	server.last_seen := last_seen;
	server.requests := '{}';
	IF report -> 'drills' -> -1 ->> 'verdict' = 'passed'
		AND NOT EXISTS (SELECT FROM haops_internal.drill d WHERE d.drill = report -> 'drills' -> -1 ->> 'drill')
		AND NOT EXISTS (SELECT FROM haops.events e WHERE e.kind = 'drill' AND e."time" > last_seen - interval '10 min')
	THEN
		PERFORM haops_internal.tell_drill(report -> 'server' ->> 'last_drill');
	END IF;
	UPDATE haops_internal.backup_server SET (repository, state, reason, since, received_lsn, last_seen, free_bytes,
		full_in_s, next_backup, next_drill, archive_state, archive_file, archive_reason, requests, later_versions)
		= ROW(server.*);
	FOR part IN VALUES ('backup', 'backups'), ('restore_window', 'windows'), ('drill', 'drills') LOOP
		EXECUTE format('WITH new AS (SELECT r FROM json_populate_recordset(NULL::haops_internal.%1$I, $1) r),
			gone AS (DELETE FROM haops_internal.%1$I t WHERE t::text NOT IN (SELECT r::text FROM new))
			INSERT INTO haops_internal.%1$I SELECT (r).* FROM new
			WHERE r::text NOT IN (SELECT t::text FROM haops_internal.%1$I t)', part.column1)
		USING report -> part.column2;
	END LOOP;
END
$$;
COMMENT ON FUNCTION haops_internal.backup_report(json) IS
	'replaces the backup catalog, and returns and clears the pending requests';

GRANT SELECT ON haops.backup_server, haops.backups, haops.restore_windows TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops.backup_now(text), haops.forget_backup_server() TO haops_operator;
GRANT EXECUTE ON FUNCTION
	haops.forget_backup_server(), haops_internal.backup_report(json), haops_internal.seal_wal(text),
	haops_internal.take_wal(text, text, bytea)
	TO haops_backup;
