-- replication.sql: lag of standbys, replication slots, the WAL archive, and recovery conflicts.

-- ---- How far behind is each standby ----

CREATE FUNCTION haops_internal.replication_lag_rows(
	OUT standby text, OUT state text, OUT lag_bytes bigint, OUT lag interval, OUT flush_lag_bytes bigint,
	OUT upstream text, OUT upstream_lag_bytes bigint, OUT flush_lsn pg_lsn, OUT replay_lsn pg_lsn,
	OUT primary_lsn pg_lsn, OUT timeline integer, OUT primary_timeline integer, OUT last_seen interval, OUT slot text,
	OUT pid integer, OUT this_server boolean, OUT note text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_replication_lag';
COMMENT ON FUNCTION haops_internal.replication_lag_rows() IS 'source of haops.replication_lag; note is a message';

CREATE VIEW haops.replication_lag AS
	SELECT standby, state, lag_bytes, lag, flush_lag_bytes, upstream, upstream_lag_bytes, flush_lsn, replay_lsn,
		primary_lsn, timeline, primary_timeline, last_seen, slot, pid, this_server,
		haops_internal.format_message(note::jsonb) AS note
	FROM haops_internal.replication_lag_rows();
COMMENT ON VIEW haops.replication_lag IS 'how far each standby is behind the primary, in bytes and in time';
COMMENT ON COLUMN haops.replication_lag.standby IS
'name of the member, or application_name, or name of the standby''s slot';
COMMENT ON COLUMN haops.replication_lag.state IS
'streaming; catchup: receives WAL, but is far behind; stalled: connected, but receives nothing; paused; '
'no_receiver; wal_missing: must be cloned again; archive_only; joining; unknown: does not answer';
COMMENT ON COLUMN haops.replication_lag.lag_bytes IS
'WAL of the primary that the standby has not replayed, in bytes; NULL: not known, see note';
COMMENT ON COLUMN haops.replication_lag.lag IS
'time since the primary wrote WAL that the standby has not replayed; NULL: not known, see note';
COMMENT ON COLUMN haops.replication_lag.flush_lag_bytes IS
'WAL of the primary that the standby has not flushed, in bytes: a failover would lose it';
COMMENT ON COLUMN haops.replication_lag.upstream IS 'server from which the standby receives WAL';
COMMENT ON COLUMN haops.replication_lag.upstream_lag_bytes IS
'WAL of the upstream server that the standby has not replayed, in bytes';
COMMENT ON COLUMN haops.replication_lag.flush_lsn IS
'end of the WAL that the standby has flushed; for pg_receivewal, the end of the WAL written';
COMMENT ON COLUMN haops.replication_lag.replay_lsn IS
'end of the WAL that the standby has replayed; NULL: the receiver does not replay WAL';
COMMENT ON COLUMN haops.replication_lag.primary_lsn IS 'end of the primary''s WAL';
COMMENT ON COLUMN haops.replication_lag.timeline IS 'timeline of the standby''s WAL';
COMMENT ON COLUMN haops.replication_lag.primary_timeline IS 'timeline of the primary';
COMMENT ON COLUMN haops.replication_lag.last_seen IS
'time since the last message from the standby; in this server''s own row, since the last message from the leader or '
'the upstream server';
COMMENT ON COLUMN haops.replication_lag.slot IS 'replication slot of the standby';
COMMENT ON COLUMN haops.replication_lag.pid IS
	'process ID of the WAL sender; in this server''s own row, of the WAL receiver';
COMMENT ON COLUMN haops.replication_lag.this_server IS 'whether the standby is the server you are connected to';
COMMENT ON COLUMN haops.replication_lag.note IS 'explanation of the state, or why a value is not known';

-- ---- Slots ----

CREATE FUNCTION haops_internal.wal_rate() RETURNS bigint
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_wal_rate';
COMMENT ON FUNCTION haops_internal.wal_rate() IS
'WAL that the primary writes per second, in bytes, over the last 5 minutes; NULL: not known';

-- Columns that not every version of PostgreSQL has are read from the row as JSON: a missing column is NULL.
CREATE FUNCTION haops_internal.slot_is_copied(slot name) RETURNS boolean
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_slot_is_copied';
COMMENT ON FUNCTION haops_internal.slot_is_copied(name) IS 'whether all members have this slot';

CREATE FUNCTION haops_internal.slot_advanced_by(slot name) RETURNS timestamptz
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_slot_advanced_by';
COMMENT ON FUNCTION haops_internal.slot_advanced_by(name) IS 'the slot has not advanced after this time';

CREATE VIEW haops_internal.replication_slots AS
	WITH here AS MATERIALIZED (
		SELECT r.standby, haops_internal.wal_rate() AS rate,
			pg_catalog.pg_size_bytes(pg_catalog.current_setting('max_slot_wal_keep_size')) AS limit_bytes,
			CASE WHEN r.standby
				THEN greatest(pg_catalog.pg_last_wal_receive_lsn(), pg_catalog.pg_last_wal_replay_lsn())
				ELSE pg_catalog.pg_current_wal_lsn() END AS lsn
		FROM (SELECT pg_catalog.pg_is_in_recovery() AS standby) AS r),
	slot AS (
		SELECT s.*, h.*, pg_catalog.to_jsonb(s) AS j,
			CASE WHEN h.standby OR s.restart_lsn IS NULL THEN NULL ELSE s.safe_wal_size END AS safe_bytes
		FROM pg_catalog.pg_replication_slots s CROSS JOIN here h),
	told AS (
		SELECT s.*, CASE WHEN s.restart_lsn <= s.lsn THEN pg_catalog.pg_wal_lsn_diff(s.lsn, s.restart_lsn)::bigint
				WHEN s.restart_lsn > s.lsn THEN 0 END AS retained_bytes,
			CASE
				WHEN s.wal_status = 'lost' OR s.j ->> 'invalidation_reason' IS NOT NULL
					OR (s.j ->> 'conflicting')::boolean THEN 'lost'
				WHEN (s.wal_status = 'unreserved' AND NOT s.standby) OR s.safe_bytes <= 0 THEN 'losing'
				WHEN s.safe_bytes < s.limit_bytes / 4 THEN 'near'
				WHEN s.active THEN 'active'
				WHEN s.restart_lsn IS NULL THEN 'unused'
				ELSE 'inactive'
			END AS verdict
		FROM slot s)
	SELECT slot_name::text AS slot, slot_type AS kind, database::text, active, active_pid AS pid, verdict AS state,
		CASE
			WHEN verdict IN ('lost', 'losing') THEN 'critical'
			WHEN verdict = 'near' OR (verdict = 'inactive' AND retained_bytes > 1073741824) THEN 'warning'
			ELSE 'ok'
		END AS severity,
		wal_status, retained_bytes, safe_bytes,
		CASE
			WHEN verdict = 'lost' THEN interval '0'
			WHEN safe_bytes <= 0 THEN interval '0'
			WHEN verdict = 'active' AND retained_bytes < greatest(rate * 60, 67108864) THEN NULL -- it keeps up
			WHEN rate > 0 AND safe_bytes > 0 THEN
				pg_catalog.make_interval(secs => least(safe_bytes::double precision / rate, 315360000))
		END AS time_to_loss,
		confirmed_flush_lsn AS confirmed_lsn,
		CASE WHEN confirmed_flush_lsn <= lsn THEN pg_catalog.pg_wal_lsn_diff(lsn, confirmed_flush_lsn)::bigint
			WHEN confirmed_flush_lsn > lsn THEN 0 END AS confirmed_lag_bytes,
		restart_lsn, CASE WHEN verdict <> 'lost' THEN pg_catalog.age(xmin) END AS xmin_age,
		CASE WHEN verdict <> 'lost' THEN pg_catalog.age(catalog_xmin) END AS catalog_xmin_age,
		(j ->> 'inactive_since')::timestamptz AS inactive_since, temporary,
		CASE
			WHEN verdict = 'lost' THEN coalesce(haops_internal.msg('slot.invalidated', j ->> 'invalidation_reason'),
				CASE WHEN (j ->> 'conflicting')::boolean THEN haops_internal.msg('slot.conflict') END,
				haops_internal.msg('slot.wal_removed'))
			WHEN verdict = 'losing' THEN haops_internal.msg('slot.losing')
			WHEN standby THEN haops_internal.msg('slot.limit_unknown')
			WHEN limit_bytes < 0 AND verdict = 'inactive' THEN
				haops_internal.msg('slot.no_limit')
			WHEN limit_bytes >= 0 AND rate IS NULL THEN haops_internal.msg('slot.rate_unknown')
		END AS note
	FROM told;
COMMENT ON VIEW haops_internal.replication_slots IS 'source of haops.replication_slots';
GRANT SELECT ON haops_internal.replication_slots TO pg_monitor, haops_operator;

CREATE VIEW haops.replication_slots AS
	SELECT slot, kind, database, active, pid, state, severity, wal_status, retained_bytes, safe_bytes, time_to_loss,
		confirmed_lsn, confirmed_lag_bytes, restart_lsn, xmin_age, catalog_xmin_age, inactive_since, temporary,
		haops_internal.format_message(CASE state WHEN 'lost' THEN haops_internal.msg('slot.create_again', note)
			ELSE note END) AS note
	FROM haops_internal.replication_slots;
COMMENT ON VIEW haops.replication_slots IS
'replication slots with the WAL that they keep, and whether they lose WAL that is still needed';
COMMENT ON COLUMN haops.replication_slots.slot IS 'name of the slot';
COMMENT ON COLUMN haops.replication_slots.kind IS 'physical or logical';
COMMENT ON COLUMN haops.replication_slots.database IS 'database of a logical slot';
COMMENT ON COLUMN haops.replication_slots.active IS 'whether a process uses the slot';
COMMENT ON COLUMN haops.replication_slots.pid IS 'process that uses the slot';
COMMENT ON COLUMN haops.replication_slots.state IS
'lost: needed WAL is gone; losing: beyond max_slot_wal_keep_size; near: less than a quarter of it is left; active;
inactive; unused';
COMMENT ON COLUMN haops.replication_slots.severity IS
'critical: lost or losing; warning: near, or inactive with more than 1 GB of WAL; ok';
COMMENT ON COLUMN haops.replication_slots.wal_status IS 'as in pg_replication_slots';
COMMENT ON COLUMN haops.replication_slots.retained_bytes IS 'WAL that the slot keeps, in bytes; NULL: none';
COMMENT ON COLUMN haops.replication_slots.safe_bytes IS
'bytes of WAL that can be written before the slot loses WAL; NULL: no limit, lost, or on a standby';
COMMENT ON COLUMN haops.replication_slots.time_to_loss IS
'time until the slot loses WAL, at the rate of the last 5 minutes; NULL: the consumer keeps up, no limit, or not known';
COMMENT ON COLUMN haops.replication_slots.confirmed_lsn IS 'position that the consumer of a logical slot has confirmed';
COMMENT ON COLUMN haops.replication_slots.confirmed_lag_bytes IS 'WAL written since confirmed_lsn, in bytes';
COMMENT ON COLUMN haops.replication_slots.restart_lsn IS 'start of the WAL that the slot keeps';
COMMENT ON COLUMN haops.replication_slots.xmin_age IS 'age of the oldest transaction whose dead rows the slot keeps';
COMMENT ON COLUMN haops.replication_slots.catalog_xmin_age IS 'like xmin_age, for system catalogs';
COMMENT ON COLUMN haops.replication_slots.inactive_since IS
'time at which the slot became inactive; NULL before PostgreSQL 17';
COMMENT ON COLUMN haops.replication_slots.temporary IS 'whether the slot is dropped at the end of its session';
COMMENT ON COLUMN haops.replication_slots.note IS 'explanation of the state, or why a value is not known';

-- ---- The archive ----

CREATE FUNCTION haops_internal.archive_files(
	OUT ready bigint, OUT ready_segments bigint, OUT oldest_ready text, OUT oldest_ready_age interval,
	OUT unmarked bigint, OUT first_unmarked text, OUT complete boolean)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 1
AS 'MODULE_PATHNAME', 'ha_api_archive_files';
COMMENT ON FUNCTION haops_internal.archive_files() IS
'source of haops.wal_archiving: up to a million file names of pg_wal';

CREATE FUNCTION haops_internal.archive_progress(
	OUT archived_lsn pg_lsn, OUT archived_timeline bigint, OUT hole_from pg_lsn, OUT hole_until pg_lsn,
	OUT hole_at timestamptz, OUT hole_refused boolean)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 1
AS 'MODULE_PATHNAME', 'ha_api_archive_progress';
COMMENT ON FUNCTION haops_internal.archive_progress() IS 'how far the leader has archived, and the last hole';
GRANT EXECUTE ON FUNCTION haops_internal.archive_progress() TO pg_monitor;

CREATE VIEW haops.wal_archiving AS
	WITH here AS MATERIALIZED (
		SELECT a.*, f.*, pg_catalog.pg_is_in_recovery() AS standby,
			pg_catalog.current_setting('archive_mode') AS mode,
			pg_catalog.current_setting('archive_command') = '' AND pg_catalog.current_setting('archive_library') = ''
				AS no_way,
			a.last_failed_time IS NOT NULL
				AND (a.last_archived_time IS NULL OR a.last_failed_time > a.last_archived_time) AS fails
		FROM pg_catalog.pg_stat_archiver a CROSS JOIN haops_internal.archive_files() f)
	SELECT
		CASE
			WHEN mode = 'off' THEN 'off'
			WHEN standby AND mode <> 'always' THEN 'standby'
			WHEN fails THEN 'failing'
			WHEN no_way AND ready > 0 THEN 'no command'
			WHEN unmarked > 0 THEN 'gap'
			WHEN oldest_ready_age > interval '10 minutes' THEN 'stuck'
			WHEN ready > 0 THEN 'waiting'
			ELSE 'done'
		END AS state,
		CASE
			WHEN mode = 'off' OR (standby AND mode <> 'always') THEN 'ok'
			WHEN fails OR unmarked > 0 THEN 'critical'
			WHEN (no_way AND ready > 0) OR oldest_ready_age > interval '10 minutes' THEN 'warning'
			ELSE 'ok'
		END AS severity,
		ready AS ready_files,
		ready_segments * pg_catalog.pg_size_bytes(pg_catalog.current_setting('wal_segment_size')) AS ready_bytes,
		oldest_ready, oldest_ready_age, unmarked AS gap_files, first_unmarked AS first_gap, complete,
		archived_count AS archived_files, last_archived_wal AS last_archived, last_archived_time AS last_archived_at,
		failed_count AS failures, last_failed_wal AS last_failed, last_failed_time AS last_failed_at, stats_reset
	FROM here;
COMMENT ON VIEW haops.wal_archiving IS 'whether WAL archiving works, and how many files are waiting';
COMMENT ON COLUMN haops.wal_archiving.state IS
'off; standby: archives after a promotion; failing: the last attempt failed; no command; gap: a file is missing in the
archive; stuck: a file waits for more than 10 minutes; waiting; done';
COMMENT ON COLUMN haops.wal_archiving.severity IS 'critical: failing or gap; warning: stuck or no command; ok';
COMMENT ON COLUMN haops.wal_archiving.ready_files IS 'number of files waiting to be archived';
COMMENT ON COLUMN haops.wal_archiving.ready_bytes IS 'size of the WAL segments waiting to be archived';
COMMENT ON COLUMN haops.wal_archiving.oldest_ready IS 'next file to be archived';
COMMENT ON COLUMN haops.wal_archiving.oldest_ready_age IS
	'time that oldest_ready has been waiting; NULL: no file is waiting';
COMMENT ON COLUMN haops.wal_archiving.gap_files IS
'completed segments that are neither archived nor waiting, although an older one is; NULL: not all names were read';
COMMENT ON COLUMN haops.wal_archiving.first_gap IS 'oldest of these segments';
COMMENT ON COLUMN haops.wal_archiving.complete IS
'whether all file names were read; if not, the counts are lower bounds';
COMMENT ON COLUMN haops.wal_archiving.archived_files IS 'files archived since stats_reset';
COMMENT ON COLUMN haops.wal_archiving.last_archived IS 'last archived file';
COMMENT ON COLUMN haops.wal_archiving.last_archived_at IS
'time when last_archived was archived; an idle server archives nothing';
COMMENT ON COLUMN haops.wal_archiving.failures IS 'failed attempts since stats_reset';
COMMENT ON COLUMN haops.wal_archiving.last_failed IS 'file of the last failed attempt';
COMMENT ON COLUMN haops.wal_archiving.last_failed_at IS 'time of the last failed attempt';
COMMENT ON COLUMN haops.wal_archiving.stats_reset IS 'time of the last reset of these counters';

-- ---- Conflicts with recovery ----

CREATE VIEW haops_internal.recovery_conflicts AS
	WITH here AS MATERIALIZED (SELECT pg_catalog.pg_is_in_recovery() AS standby),
	counted AS (
		SELECT c.*, h.standby, (pg_catalog.to_jsonb(c) ->> 'confl_active_logicalslot')::bigint AS logical_slots
		FROM pg_catalog.pg_stat_database_conflicts c CROSS JOIN here h)
	SELECT datname::text AS database,
		CASE WHEN standby THEN confl_tablespace + confl_lock + confl_snapshot + confl_bufferpin + confl_deadlock
			+ coalesce(logical_slots, 0) END AS canceled,
		CASE WHEN standby THEN confl_snapshot END AS by_snapshot,
		CASE WHEN standby THEN confl_lock END AS by_lock,
		CASE WHEN standby THEN confl_bufferpin END AS by_bufferpin,
		CASE WHEN standby THEN confl_deadlock END AS by_deadlock,
		CASE WHEN standby THEN confl_tablespace END AS by_tablespace,
		CASE WHEN standby THEN logical_slots END AS by_logical_slot,
		pg_catalog.pg_stat_get_db_stat_reset_time(datid) AS stats_reset,
		CASE
			WHEN NOT standby THEN haops_internal.msg('conflict.primary')
			WHEN confl_snapshot > 0 AND NOT pg_catalog.current_setting('hot_standby_feedback')::boolean THEN
				haops_internal.msg('conflict.no_feedback')
		END AS note
	FROM counted;
COMMENT ON VIEW haops_internal.recovery_conflicts IS 'source of haops.recovery_conflicts';
GRANT SELECT ON haops_internal.recovery_conflicts TO pg_monitor, haops_operator;

CREATE VIEW haops.recovery_conflicts AS
	SELECT database, canceled, by_snapshot, by_lock, by_bufferpin, by_deadlock, by_tablespace, by_logical_slot,
		stats_reset, haops_internal.format_message(note) AS note
	FROM haops_internal.recovery_conflicts;
COMMENT ON VIEW haops.recovery_conflicts IS
'queries that this standby canceled because they conflicted with recovery, for each database';
COMMENT ON COLUMN haops.recovery_conflicts.database IS 'name of the database';
COMMENT ON COLUMN haops.recovery_conflicts.canceled IS 'all canceled queries; NULL on a primary';
COMMENT ON COLUMN haops.recovery_conflicts.by_snapshot IS
'canceled because VACUUM on the primary removed rows that they could see';
COMMENT ON COLUMN haops.recovery_conflicts.by_lock IS 'canceled because of an exclusive lock on the primary';
COMMENT ON COLUMN haops.recovery_conflicts.by_bufferpin IS
'canceled because they used a page that recovery had to clean up';
COMMENT ON COLUMN haops.recovery_conflicts.by_deadlock IS 'canceled because of a deadlock with recovery';
COMMENT ON COLUMN haops.recovery_conflicts.by_tablespace IS 'canceled because a tablespace was dropped';
COMMENT ON COLUMN haops.recovery_conflicts.by_logical_slot IS
'logical slots invalidated on this standby; NULL before PostgreSQL 16';
COMMENT ON COLUMN haops.recovery_conflicts.stats_reset IS 'time of the last reset of these counters; NULL: never';
COMMENT ON COLUMN haops.recovery_conflicts.note IS 'additional information';

GRANT SELECT ON haops.replication_lag, haops.replication_slots, haops.wal_archiving, haops.recovery_conflicts
	TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.replication_lag_rows(), haops_internal.wal_rate(),
	haops_internal.archive_files(), haops_internal.slot_is_copied(name), haops_internal.slot_advanced_by(name)
	TO pg_monitor, haops_operator;
