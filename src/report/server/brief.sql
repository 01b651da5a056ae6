-- brief.sql: the views as people read them in psql: the same names and order of rows, in 160 columns.
-- The main ones (inspect, lock_tree, blockers, bloat, redundant_indexes, replication_lag, slow_statements) fit 120.
--
-- Those of the schema haops are for rules, metrics and programs: there a size is a number, and a statement is whole.

CREATE SCHEMA haops_brief;
COMMENT ON SCHEMA haops_brief IS 'the views of the schema haops, short enough for a terminal';

CREATE FUNCTION haops_internal.short(words text, width integer) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT CASE WHEN length(line) + octet_length(line) <= 2 * width THEN line
		WHEN length(line) = octet_length(line) THEN left(line, width - 2) || '..'
		ELSE (SELECT left(line, max(n)) || '..' FROM generate_series(0, width) n -- three bytes take two columns
			WHERE n + octet_length(left(line, n)) <= 2 * (width - 2)) END
	FROM regexp_replace(left(haops_internal.readable(words), 1000), '(?<=\S)\s+', ' ', 'g') line
$$;
COMMENT ON FUNCTION haops_internal.short(text, integer) IS 'shortens a text to one line of at most this width';

CREATE VIEW haops_brief.alert_history WITH (security_invoker) AS
	SELECT haops_internal.short(rule, 24) AS rule, severity, starts_at::timestamp(0) AS starts_at,
		date_trunc('second', lasted) AS lasted, haops_internal.short(summary, 70) AS summary, sent
	FROM haops.alert_history;
COMMENT ON VIEW haops_brief.alert_history IS 'short form of haops.alert_history';

CREATE VIEW haops_brief.alerts WITH (security_invoker) AS
	SELECT haops_internal.short(rule, 24) AS rule, severity, state, starts_at::timestamp(0) AS starts_at,
		haops_internal.short(summary, 62) AS summary,
		haops_internal.short(coalesce(suppressed_by, left(note, 14)), 16) AS suppressed_by
	FROM haops.alerts;
COMMENT ON VIEW haops_brief.alerts IS 'short form of haops.alerts';

CREATE VIEW haops_brief.autovacuum_queue WITH (security_invoker) AS
	SELECT haops_internal.short(schema || '.' || "table", 36) AS "table",
		haops_internal.short(array_to_string(due, ', '), 20) AS due, dead_rows, dead_limit,
		last_vacuum::timestamp(0) AS last_vacuum, haops_internal.short(phase, 18) AS phase,
		haops_internal.short(note, 28) AS note
	FROM haops.autovacuum_queue;
COMMENT ON VIEW haops_brief.autovacuum_queue IS 'short form of haops.autovacuum_queue';

CREATE VIEW haops_brief.backup_server WITH (security_invoker) AS
	SELECT state, pg_size_pretty(behind_bytes) AS behind, last_seen::timestamp(0) AS last_seen,
		pg_size_pretty(free_bytes) AS free, next_backup::timestamp(0) AS next_backup,
		next_drill::timestamp(0) AS next_drill, haops_internal.short(reason, 44) AS reason
	FROM haops.backup_server;
COMMENT ON VIEW haops_brief.backup_server IS 'short form of haops.backup_server';

CREATE VIEW haops_brief.backups WITH (security_invoker) AS
	SELECT haops_internal.short(backup, 16) AS backup, kind, state, haops_internal.short(source, 14) AS source,
		started::timestamp(0) AS started, date_trunc('second', duration) AS duration,
		pg_size_pretty(size_bytes) AS size, haops_internal.short(reason, 44) AS reason
	FROM haops.backups;
COMMENT ON VIEW haops_brief.backups IS 'short form of haops.backups';

CREATE VIEW haops_brief.blockers WITH (security_invoker) AS
	SELECT pid, haops_internal.short(application, 12) AS application, haops_internal.short(username, 10) AS username,
		haops_internal.short(state, 19) AS state,
		date_trunc('second', xact_age) AS xact_age, blocked,
		date_trunc('second', longest_wait) AS longest_wait, haops_internal.short(query, 22) AS query
	FROM haops.blockers;
COMMENT ON VIEW haops_brief.blockers IS 'short form of haops.blockers';

CREATE VIEW haops_brief.cache_hit WITH (security_invoker) AS
	SELECT haops_internal.short(database, 30) AS database, date_trunc('second', over) AS over, hit_percent, blocks_read,
		pg_size_pretty(temp_bytes) AS temp, deadlocks, commits, rollbacks
	FROM haops.cache_hit;
COMMENT ON VIEW haops_brief.cache_hit IS 'short form of haops.cache_hit';

CREATE VIEW haops_brief.checkpoints WITH (security_invoker) AS
	SELECT timed, requested, by_wal_percent, enough_to_judge, round(write_s::numeric, 1) AS write_s,
		round(sync_s::numeric, 1) AS sync_s, since::timestamp(0) AS since
	FROM haops.checkpoints;
COMMENT ON VIEW haops_brief.checkpoints IS 'short form of haops.checkpoints';

CREATE VIEW haops_brief.cluster WITH (security_invoker) AS
	SELECT haops_internal.short(member, 20) AS member, role, state, priority, sync, pg_size_pretty(lag_bytes) AS lag,
		date_trunc('second', last_seen) AS last_seen, haops_internal.short(address, 24) AS address,
		haops_internal.short(blocks::text, 32) AS blocks
	FROM haops.cluster;
COMMENT ON VIEW haops_brief.cluster IS 'short form of haops.cluster';

CREATE VIEW haops_brief.disk_space WITH (security_invoker) AS
	SELECT place, haops_internal.short(name, 20) AS name, haops_internal.short(path, 66) AS path,
		pg_size_pretty(total_bytes) AS size, pg_size_pretty(free_bytes) AS free, used_percent
	FROM haops.disk_space;
COMMENT ON VIEW haops_brief.disk_space IS 'short form of haops.disk_space';

CREATE VIEW haops_brief.drills WITH (security_invoker) AS
	SELECT started::timestamp(0) AS started, kind, verdict, date_trunc('second', duration) AS duration, outage,
		lost_commits, haops_internal.short(reason, 56) AS reason
	FROM haops.drills;
COMMENT ON VIEW haops_brief.drills IS 'short form of haops.drills';

CREATE VIEW haops_brief.events WITH (security_invoker) AS
	SELECT "time"::timestamp(0) AS "time", haops_internal.short(member, 16) AS member, severity,
		haops_internal.short(kind, 18) AS kind, haops_internal.short(message, 84) AS message
	FROM haops.events;
COMMENT ON VIEW haops_brief.events IS 'short form of haops.events';

CREATE VIEW haops_brief.horizon WITH (security_invoker) AS
	SELECT kind, pid, haops_internal.short(coalesce(name, application), 24) AS name,
		haops_internal.short(database, 16) AS database, xid_age, since::timestamp(0) AS since,
		haops_internal.short(keeps, 24) AS keeps, is_oldest
	FROM haops.horizon;
COMMENT ON VIEW haops_brief.horizon IS 'short form of haops.horizon';

CREATE VIEW haops_brief.index_bloat WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 12) AS schema, haops_internal.short(index, 28) AS index,
		pg_size_pretty(bytes) AS size, pg_size_pretty(reclaimable_bytes) AS reclaimable, reclaimable_percent AS percent,
		verdict, haops_internal.short(note, 23) AS note
	FROM haops.index_bloat;
COMMENT ON VIEW haops_brief.index_bloat IS 'short form of haops.index_bloat';

CREATE VIEW haops_brief.inspect WITH (security_invoker) AS
	SELECT severity, haops_internal.short("check", 22) AS "check", haops_internal.short(object, 24) AS object,
		haops_internal.short(finding, 42) AS finding, fix IS NOT NULL AS has_fix
	FROM haops.inspect();
COMMENT ON VIEW haops_brief.inspect IS 'short form of haops.inspect()';

CREATE VIEW haops_brief.inspect_summary WITH (security_invoker) AS
	SELECT severity, findings, checks, haops_internal.short(array_to_string(checks_named, ', '), 120) AS checks_named
	FROM haops.inspect_summary;
COMMENT ON VIEW haops_brief.inspect_summary IS 'short form of haops.inspect_summary';

CREATE VIEW haops_brief.invalid_indexes WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short(index, 32) AS index,
		pg_size_pretty(bytes) AS size, state, haops_internal.short(why, 70) AS why
	FROM haops.invalid_indexes;
COMMENT ON VIEW haops_brief.invalid_indexes IS 'short form of haops.invalid_indexes';

CREATE VIEW haops_brief.lock_history WITH (security_invoker) AS
	SELECT started_at::timestamp(0) AS started_at, date_trunc('second', lasted) AS lasted,
		haops_internal.short(database, 10) AS database, haops_internal.short(target, 18) AS target, waits,
		haops_internal.short(coalesce(nullif(blocker_application, ''), blocker_gid, blocker_username), 14) AS blocker,
		haops_internal.short(blocker_query, 26) AS blocker_query
	FROM haops.lock_history;
COMMENT ON VIEW haops_brief.lock_history IS 'short form of haops.lock_history';

CREATE VIEW haops_brief.lock_tree WITH (security_invoker) AS
	SELECT haops_internal.short(tree, 28) AS tree, haops_internal.short(application, 11) AS application,
		haops_internal.short(state, 19) AS state,
		haops_internal.short(mode, 19) AS mode,
		haops_internal.short(target, 14) AS target, date_trunc('second', wait_age) AS wait_age,
		haops_internal.short(query, 15) AS query
	FROM haops.lock_tree;
COMMENT ON VIEW haops_brief.lock_tree IS 'short form of haops.lock_tree';

CREATE VIEW haops_brief.lock_waits WITH (security_invoker) AS
	SELECT pid, haops_internal.short(application, 18) AS application, date_trunc('second', wait_age) AS wait_age,
		haops_internal.short(mode, 20) AS mode, haops_internal.short(target, 24) AS target, blocker_pid AS blocker,
		haops_internal.short(blocker_application, 19) AS blocker_application, haops_internal.short(query, 34) AS query
	FROM haops.lock_waits;
COMMENT ON VIEW haops_brief.lock_waits IS 'short form of haops.lock_waits';

CREATE VIEW haops_brief.long_transactions WITH (security_invoker) AS
	SELECT pid, haops_internal.short(application, 18) AS application, haops_internal.short(username, 14) AS username,
		haops_internal.short(state, 19) AS state, date_trunc('second', xact_age) AS xact_age, holds_horizon,
		haops_internal.short(query, 54) AS query
	FROM haops.long_transactions;
COMMENT ON VIEW haops_brief.long_transactions IS 'short form of haops.long_transactions';

CREATE VIEW haops_brief.recovery_conflicts WITH (security_invoker) AS
	SELECT haops_internal.short(database, 30) AS database, canceled, by_snapshot, by_lock, by_bufferpin,
		haops_internal.short(note, 70) AS note
	FROM haops.recovery_conflicts;
COMMENT ON VIEW haops_brief.recovery_conflicts IS 'short form of haops.recovery_conflicts';

CREATE VIEW haops_brief.redundant_indexes WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 10) AS schema, haops_internal.short(index, 26) AS index,
		haops_internal.short(covered_by, 26) AS covered_by, pg_size_pretty(bytes) AS size,
		haops_internal.short(verdict, 12) AS verdict, haops_internal.short(why, 19) AS why
	FROM haops.redundant_indexes;
COMMENT ON VIEW haops_brief.redundant_indexes IS 'short form of haops.redundant_indexes';

CREATE VIEW haops_brief.replication_lag WITH (security_invoker) AS
	SELECT haops_internal.short(standby, 16) AS standby, state, pg_size_pretty(lag_bytes) AS behind,
		date_trunc('second', lag) AS lag, date_trunc('second', last_seen) AS last_seen, pid,
		haops_internal.short(note, 38) AS note
	FROM haops.replication_lag;
COMMENT ON VIEW haops_brief.replication_lag IS 'short form of haops.replication_lag';

CREATE VIEW haops_brief.replication_slots WITH (security_invoker) AS
	SELECT haops_internal.short(slot, 30) AS slot, kind, state, severity, pg_size_pretty(retained_bytes) AS retained,
		pg_size_pretty(safe_bytes) AS safe, date_trunc('second', time_to_loss) AS time_to_loss,
		haops_internal.short(note, 44) AS note
	FROM haops.replication_slots;
COMMENT ON VIEW haops_brief.replication_slots IS 'short form of haops.replication_slots';

CREATE VIEW haops_brief.sequences WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short("sequence", 30) AS "sequence", last_value,
		"limit", percent, haops_internal.short(note, 46) AS note
	FROM haops.sequences;
COMMENT ON VIEW haops_brief.sequences IS 'short form of haops.sequences';

CREATE VIEW haops_brief.slow_statements WITH (security_invoker) AS
	SELECT queryid, calls, round((total_ms / 1000)::numeric, 1) AS total_s, round(mean_ms::numeric, 1) AS mean_ms,
		round(share_percent::numeric, 1) AS percent, haops_internal.short(database, 10) AS database,
		haops_internal.short(query, 38) AS query
	FROM haops.slow_statements;
COMMENT ON VIEW haops_brief.slow_statements IS 'short form of haops.slow_statements';

CREATE VIEW haops_brief.subscriptions WITH (security_invoker) AS
	SELECT haops_internal.short(subscription, 30) AS subscription, haops_internal.short(database, 20) AS database,
		state, apply_errors, sync_errors, last_message_at::timestamp(0) AS last_message_at
	FROM haops.subscriptions;
COMMENT ON VIEW haops_brief.subscriptions IS 'short form of haops.subscriptions';

CREATE VIEW haops_brief.table_age WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 20) AS schema, haops_internal.short("table", 50) AS "table", xid_age, mxid_age,
		forced_vacuum_percent
	FROM haops.table_age;
COMMENT ON VIEW haops_brief.table_age IS 'short form of haops.table_age';

CREATE VIEW haops_brief.table_bloat WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 12) AS schema, haops_internal.short("table", 28) AS "table",
		pg_size_pretty(bytes) AS size, pg_size_pretty(reclaimable_bytes) AS reclaimable, reclaimable_percent AS percent,
		verdict, haops_internal.short(note, 23) AS note
	FROM haops.table_bloat;
COMMENT ON VIEW haops_brief.table_bloat IS 'short form of haops.table_bloat';

CREATE VIEW haops_brief.table_stats WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short("table", 36) AS "table",
		pg_size_pretty(total_bytes) AS size, pg_size_pretty(index_bytes) AS indexes, rows_estimated, dead_rows,
		sequential_scans, last_vacuum::timestamp(0) AS last_vacuum
	FROM haops.table_stats;
COMMENT ON VIEW haops_brief.table_stats IS 'short form of haops.table_stats';

CREATE VIEW haops_brief.unindexed_foreign_keys WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short("table", 28) AS "table",
		haops_internal.short(array_to_string(columns, ', '), 28) AS columns,
		haops_internal.short(referenced_table, 28) AS referenced_table, rows_estimated, referenced_changes
	FROM haops.unindexed_foreign_keys;
COMMENT ON VIEW haops_brief.unindexed_foreign_keys IS 'short form of haops.unindexed_foreign_keys';

CREATE VIEW haops_brief.unused_indexes WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short(index, 32) AS index,
		pg_size_pretty(bytes) AS size, scans, haops_internal.short(verdict, 22) AS verdict,
		haops_internal.short(why, 54) AS why
	FROM haops.unused_indexes;
COMMENT ON VIEW haops_brief.unused_indexes IS 'short form of haops.unused_indexes';

CREATE VIEW haops_brief.wal_archiving WITH (security_invoker) AS
	SELECT state, severity, ready_files, pg_size_pretty(ready_bytes) AS ready,
		date_trunc('second', oldest_ready_age) AS oldest_ready_age, last_archived_at::timestamp(0) AS last_archived_at,
		failures, last_failed_at::timestamp(0) AS last_failed_at
	FROM haops.wal_archiving;
COMMENT ON VIEW haops_brief.wal_archiving IS 'short form of haops.wal_archiving';

CREATE VIEW haops_brief.wraparound WITH (security_invoker) AS
	SELECT haops_internal.short(database, 40) AS database, xid_age, xid_percent, mxid_age, mxid_percent,
		forced_vacuum_percent
	FROM haops.wraparound;
COMMENT ON VIEW haops_brief.wraparound IS 'short form of haops.wraparound';

GRANT USAGE ON SCHEMA haops_brief TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.short(text, integer) TO pg_monitor, haops_operator;
