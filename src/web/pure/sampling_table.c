/*
 * sampling_table.c: the table of sampling.h. Names that begin with pg_ are those of postgres_exporter.
 */
#include "web/pure/sampling.h"

/* clang-format off */
#define LABEL(name, expression) {HA_COLUMN_LABEL, name, expression, NULL}
#define GAUGE(name, expression, help) {HA_COLUMN_GAUGE, name, expression, help}
#define COUNTER(name, expression, help) {HA_COLUMN_COUNTER, name, expression, help}
#define UNTYPED(name, expression, help) {HA_COLUMN_UNTYPED, name, expression, help}
#define PAGE(name, expression) {HA_COLUMN_PAGE, name, expression, NULL}
#define WORDS(name, expression) {HA_COLUMN_WORDS, name, expression, NULL}
#define COLUMNS(...) (const HaColumn[]){__VA_ARGS__, {HA_COLUMN_PAGE, NULL, NULL, NULL}}

/* The column of a view, under the view's name. */
#define OF(view, column, help) UNTYPED(view "_" column, column, help)
#define DATABASE(column, help) OF("pg_stat_database", column, help)
#define TABLES(column, help) UNTYPED("pg_stat_user_tables_" column, "sum(" column ")", help)
#define INDEXES(column, help) UNTYPED("pg_stat_user_indexes_" column, "sum(" column ")", help)

/* The revisions of the dashboards differ in the spelling. */
#define WRITERS(column, help) OF("pg_stat_bgwriter", column, help), \
	COUNTER("pg_stat_bgwriter_" column "_total", column, help)

#define SETTING(name) UNTYPED("pg_settings_" name, "current_setting('" name "')", "Value of the setting.")
#define SETTING_BYTES(name) \
	UNTYPED("pg_settings_" name "_bytes", "pg_size_bytes(current_setting('" name "'))", "Value of the setting.")

#define WAL_END "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END"

/* The $1 with the greatest `weight`, each with its partitions; the rest is summed up as "other", in no schema. */
#define TOP(sums, kinds, weight) \
	"(SELECT *, CASE WHEN row_number() OVER (ORDER BY " weight " DESC, root) <= $1 THEN root END AS top" \
	" FROM (SELECT CASE WHEN relispartition THEN pg_partition_root(oid)::oid ELSE oid END AS root, " sums \
	" FROM pg_class c WHERE relkind IN (" kinds ")" \
	" AND c.relpersistence <> 't' AND c.oid >= 16384 AND c.relnamespace <> 99" \
	" AND c.relnamespace NOT IN (SELECT oid FROM pg_namespace WHERE nspname IN ('haops', 'haops_internal'))" \
	" GROUP BY 1) r) r"
#define SUM(counter, name) "sum(pg_stat_get_" counter "(oid)) AS " name

#define NAMES_OF(relation) \
	" LEFT JOIN pg_class c ON c.oid = " relation " LEFT JOIN pg_namespace n ON n.oid = c.relnamespace"

const HaSampling ha_sampling[HA_SAMPLE_COUNT] = {
/* The recorder of the history has these figures (web/server/worker_sampler.h). */
[HA_SAMPLE_LOAD] = {"load", 1, COLUMNS(
	PAGE("transactions", NULL), PAGE("connections", NULL), PAGE("running", NULL), PAGE("standby", NULL),
	PAGE("io", NULL), PAGE("lock", NULL), PAGE("other", NULL), PAGE("limit", NULL)),
	NULL, NULL},

[HA_SAMPLE_VERSION] = {"version", 30, COLUMNS(
	LABEL("version", "version()"),
	LABEL("short_version", "n / 10000 || '.' || n % 100 || '.0'"),
	UNTYPED("pg_static", "1", "The version of PostgreSQL.")),
	"CAST(current_setting('server_version_num') AS int) n", NULL},

[HA_SAMPLE_SERVER] = {"server", 10, COLUMNS(
	GAUGE("pg_postmaster_start_time_seconds", "extract(epoch FROM pg_postmaster_start_time())",
		  "Start time of the server."),
	GAUGE("pg_replication_is_replica", "pg_is_in_recovery()::int", "1 on a standby."),
	GAUGE("pg_replication_lag_seconds", "$2",
		  "Replay lag of this standby; it also grows while the stream is stalled or lost. 0 on a primary."),
	OF("pg_stat_archiver", "archived_count", "WAL files that were archived."),
	OF("pg_stat_archiver", "failed_count", "Failed attempts to archive a WAL file."),
	UNTYPED("pg_stat_archiver_last_archive_age", "extract(epoch FROM now() - last_archived_time)",
			"Seconds since the last WAL file was archived."),
	GAUGE("pg_wal_segments", "segments", "WAL files in pg_wal."),
	GAUGE("pg_wal_size_bytes", "size", "Total size of the WAL files in pg_wal."),
	SETTING("max_connections"), SETTING("superuser_reserved_connections"), SETTING("max_locks_per_transaction"),
	SETTING("max_worker_processes"), SETTING("max_parallel_workers"), SETTING("max_wal_senders"),
	SETTING("max_replication_slots"), SETTING("random_page_cost"), SETTING("seq_page_cost"),
	SETTING("autovacuum_freeze_max_age"), SETTING("autovacuum_vacuum_threshold"),
	SETTING("autovacuum_vacuum_scale_factor"), SETTING("autovacuum_analyze_threshold"),
	SETTING("autovacuum_analyze_scale_factor"), SETTING_BYTES("shared_buffers"), SETTING_BYTES("effective_cache_size"),
	SETTING_BYTES("maintenance_work_mem"), SETTING_BYTES("work_mem"), SETTING_BYTES("max_wal_size")),
	"pg_stat_archiver, (SELECT count(*) AS segments, sum(size) AS size FROM pg_ls_waldir() WHERE length(name) = 24) w",
	NULL},

[HA_SAMPLE_DATABASE] = {"database", 2, COLUMNS(
	LABEL("datid", "datid"), LABEL("datname", "datname"),
	DATABASE("numbackends", "Processes that are connected."),
	DATABASE("xact_commit", "Transactions that were committed."),
	DATABASE("xact_rollback", "Transactions that were rolled back."),
	DATABASE("blks_read", "Blocks that were read."),
	DATABASE("blks_hit", "Blocks that were found in shared buffers."),
	DATABASE("tup_returned", "Rows that scans returned."),
	DATABASE("tup_fetched", "Rows that index scans fetched."),
	DATABASE("tup_inserted", "Rows that were inserted."),
	DATABASE("tup_updated", "Rows that were updated."),
	DATABASE("tup_deleted", "Rows that were deleted."),
	DATABASE("conflicts", "Queries that recovery cancelled."),
	DATABASE("deadlocks", "Deadlocks."),
	DATABASE("temp_files", "Temporary files that were created."),
	DATABASE("temp_bytes", "Bytes written to temporary files."),
	DATABASE("checksum_failures", "Pages with a wrong checksum."),
	DATABASE("blk_read_time", "Milliseconds spent reading blocks."),
	DATABASE("blk_write_time", "Milliseconds spent writing blocks.")),
	"pg_stat_database WHERE datname IS NOT NULL ORDER BY datid", NULL},

[HA_SAMPLE_DATABASE_AGE] = {"database_age", 30, COLUMNS(
	LABEL("datname", "datname"),
	GAUGE("pg_database_connection_limit", "datconnlimit", "Connection limit of the database; -1 means no limit."),
	GAUGE("pg_database_wraparound_age_datfrozenxid_seconds", "age(datfrozenxid)",
		  "Age of the oldest transaction ID that is not frozen, in transactions."),
	GAUGE("pg_database_wraparound_age_datminmxid_seconds", "mxid_age(datminmxid)",
		  "Age of the oldest multixact ID, in multixacts.")),
	"pg_database ORDER BY greatest(age(datfrozenxid), mxid_age(datminmxid)) DESC", NULL},

[HA_SAMPLE_ACTIVITY] = {"activity", 5, COLUMNS(
	LABEL("datname", "d.datname"), LABEL("state", "s.state"),
	UNTYPED("pg_stat_activity_count", "coalesce(a.count, 0)", "Sessions in this state."),
	UNTYPED("pg_stat_activity_max_tx_duration", "coalesce(a.longest, 0)",
			"Age of the oldest transaction in this state, in seconds.")),
	"pg_database d"
	" CROSS JOIN unnest('{active,idle,idle in transaction,idle in transaction (aborted)}'::text[]) s(state)"
	" LEFT JOIN (SELECT datid, state, count(*), extract(epoch FROM clock_timestamp() - min(xact_start)) AS longest"
	" FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend' GROUP BY 1, 2) a"
	" ON a.datid = d.oid AND a.state = s.state WHERE NOT d.datistemplate ORDER BY a.count IS NULL", NULL},

[HA_SAMPLE_LOCKS] = {"locks", 10, COLUMNS(
	LABEL("datname", "d.datname"), LABEL("mode", "m || 'lock'"),
	UNTYPED("pg_locks_count", "coalesce(l.count, 0)", "Locks that are held or waited for.")),
	"pg_database d CROSS JOIN unnest('{accessshare,rowshare,rowexclusive,shareupdateexclusive,share,sharerowexclusive,"
	"exclusive,accessexclusive,siread}'::text[]) m"
	" LEFT JOIN (SELECT database, lower(mode COLLATE \"C\") AS mode, count(*)"
	" FROM pg_locks WHERE pid IS DISTINCT FROM pg_backend_pid() GROUP BY 1, 2) l"
	" ON l.database = d.oid AND l.mode = m || 'lock' WHERE NOT d.datistemplate ORDER BY l.count IS NULL", NULL},

[HA_SAMPLE_WRITERS] = {"writers", 10, COLUMNS(
	WRITERS("checkpoints_timed", "Scheduled checkpoints."),
	WRITERS("checkpoints_req", "Requested checkpoints."),
	WRITERS("checkpoint_write_time", "Milliseconds that checkpoints spent writing files."),
	WRITERS("checkpoint_sync_time", "Milliseconds that checkpoints spent syncing files."),
	WRITERS("buffers_checkpoint", "Buffers that checkpoints wrote."),
	WRITERS("buffers_clean", "Buffers that the background writer wrote."),
	WRITERS("maxwritten_clean", "Times the background writer stopped because it had written too many buffers."),
	WRITERS("buffers_backend", "Buffers that other processes wrote; from pg_stat_io in PostgreSQL 17 and later."),
	WRITERS("buffers_backend_fsync", "Calls of fsync by backends; from pg_stat_io in PostgreSQL 17 and later."),
	WRITERS("buffers_alloc", "Buffers that were allocated.")),
	"pg_stat_bgwriter",
	"pg_stat_bgwriter, (SELECT num_timed AS checkpoints_timed, num_requested AS checkpoints_req,"
	" write_time AS checkpoint_write_time, sync_time AS checkpoint_sync_time, buffers_written AS buffers_checkpoint"
	" FROM pg_stat_checkpointer) c, (SELECT sum(writes) + sum(extends) AS buffers_backend,"
	" sum(fsyncs) AS buffers_backend_fsync FROM pg_stat_io"
	" WHERE object = 'relation' AND backend_type NOT IN ('checkpointer', 'background writer')) i"},

[HA_SAMPLE_SENDERS] = {"senders", 10, COLUMNS(
	LABEL("application_name", "coalesce(application_name, '')"),
	LABEL("client_addr", "coalesce(host(client_addr), '')"),
	LABEL("state", "coalesce(state, '')"),
	UNTYPED("pg_stat_replication_pg_wal_lsn_diff", "max(" WAL_END " - replay_lsn)",
			"Bytes of WAL that the receiver has not replayed.")),
	"pg_stat_replication GROUP BY 1, 2, 3", NULL},

[HA_SAMPLE_SLOTS] = {"slots", 10, COLUMNS(
	LABEL("slot_name", "slot"),
	GAUGE("pg_replication_slots_active",
		  "CASE WHEN active OR NOT pg_is_in_recovery() OR starts_with(slot, 'local_') "
		  "OR NOT EXISTS (SELECT FROM haops.cluster) THEN active::int END",
		  "1 while the slot is in use. Absent for the idle slots that a standby keeps for a failover."),
	UNTYPED("pg_replication_slots_pg_wal_lsn_diff", "retained_bytes", "Bytes of WAL that the slot retains."),
	GAUGE("haops_slot_time_to_loss_seconds", "extract(epoch FROM time_to_loss)",
		  "Time until the slot loses required WAL. Absent while its consumer keeps up."),
	PAGE("used", "least(retained_bytes::float8 / nullif(retained_bytes + safe_bytes, 0), 1)"),
	PAGE("level", "severity")),
	"haops.replication_slots ORDER BY severity = 'ok', time_to_loss, slot", NULL},

[HA_SAMPLE_LAG] = {"lag", 5, COLUMNS(
	LABEL("member", "standby"),
	GAUGE("haops_member_lag_seconds", "extract(epoch FROM max(lag))",
		  "Time since the leader wrote WAL that the standby has not replayed.")),
	"haops.replication_lag WHERE standby IS NOT NULL GROUP BY 1", NULL},

[HA_SAMPLE_DISK] = {"disk", 15, COLUMNS(
	LABEL("place", NULL), LABEL("tablespace", NULL),
	GAUGE("haops_disk_size_bytes", NULL, "Size of the file system."),
	GAUGE("haops_disk_free_bytes", NULL, "Free space in the file system that the server can use.")),
	NULL, NULL},

[HA_SAMPLE_ALERTS] = {"alerts", 5, COLUMNS(
	LABEL("severity", "s"),
	GAUGE("haops_alerts_firing", "count(a.rule)",
		  "Firing alerts that are not suppressed. A standby counts the alerts that it has replayed."),
	PAGE("monitor", "current_setting('pg_haops.monitor')::boolean::int"),
	PAGE("rules", "SELECT count(*) FROM haops.alert_rule WHERE enabled"),
	PAGE("blind", "SELECT string_agg(node, ', ') FROM (SELECT node FROM haops.alert_evaluation GROUP BY 1"
		 " HAVING NOT bool_or(known) AND max(since) < now() - interval '30 s') e")),
	"unnest('{critical,warning,info}'::text[]) s LEFT JOIN haops.alerts a"
	" ON a.severity = s AND a.fired_at IS NOT NULL AND a.suppressed_by IS NULL GROUP BY s", NULL},

/* An extension that has not been updated yet lacks some columns. */
[HA_SAMPLE_ALERT_LIST] = {"alert_list", 5, COLUMNS(
	PAGE("id", "alert_id"), PAGE("level", "severity"), PAGE("since", "extract(epoch FROM starts_at)"),
	PAGE("rule", "rule"), PAGE("summary", "summary"), PAGE("description", "description"),
	PAGE("database", "labels ->> 'database'"),
	PAGE("unknown_since", "extract(epoch FROM unknown_since)"),
	PAGE("number", "to_jsonb(a) ->> 'number'"), PAGE("repair", "to_jsonb(a) ->> 'repair'"),
	PAGE("statement",
		 "substring(coalesce('queryid=' || (labels ->> 'queryid'), labels ->> 'statement')"
		 " FROM '^queryid=(-?[0-9]+)$')"),
	WORDS("summary_zh",
		  "SELECT to_jsonb(e) ->> 'summary_zh' FROM haops_internal.alert e WHERE e.alert_id = a.alert_id"),
	WORDS("description_zh",
		  "SELECT to_jsonb(e) ->> 'description_zh' FROM haops_internal.alert e WHERE e.alert_id = a.alert_id")),
	"haops.alerts a WHERE fired_at IS NOT NULL AND suppressed_by IS NULL"
	" ORDER BY severity <> 'critical', severity <> 'warning', starts_at LIMIT 20", NULL},

/* Pending alerts too. */
[HA_SAMPLE_FINDINGS] = {"findings", 5, COLUMNS(
	PAGE("id", "alert_id"), PAGE("level", "severity"), PAGE("database", "labels ->> 'database'"), PAGE("rule", "rule"),
	WORDS("summary", "coalesce(summary_en, summary)"),
	WORDS("summary_zh", "coalesce(summary_zh, summary)"),
	PAGE("since", "extract(epoch FROM starts_at)"), PAGE("fired", "fired_at IS NOT NULL")),
	"haops_internal.alert a WHERE ended_at IS NULL AND suppressed_by IS NULL AND severity <> 'info'"
	" AND (fired_at IS NOT NULL OR unknown_since IS NULL) AND (rule IN ('subscription_failing', 'collation_version')"
	" OR rule IN (SELECT name FROM haops.alert_rule r WHERE r.databases IS NOT NULL))"
	" ORDER BY severity <> 'critical', starts_at LIMIT 50", NULL},

[HA_SAMPLE_WATCHED] = {"watched", 2, COLUMNS(
	LABEL("database", NULL),
	GAUGE("haops_database_watched", NULL,
		  "1 if rules and metrics cover the database's tables, 0 if a worker cannot log in to the database."),
	PAGE("state", NULL)),
	NULL, NULL},

/* inspect/server/history/lock_trees.h describes these rows. Times are milliseconds since 1970. */
[HA_SAMPLE_LOCK_TREE] = {"lock_tree", 2, COLUMNS(
	PAGE("pid", NULL), PAGE("depth", NULL), PAGE("blocked", NULL), PAGE("more", NULL), PAGE("app", NULL),
	PAGE("user", NULL), PAGE("on", NULL), PAGE("on_public", NULL), PAGE("since", NULL), PAGE("db", NULL),
	PAGE("idle_at", NULL), PAGE("statement", NULL), PAGE("query", NULL), PAGE("cancel", NULL)),
	NULL, NULL},

/* The recorder of the history makes these rows, too. A last row without a session counts those left out. */
[HA_SAMPLE_RUNNING] = {"running", 2, COLUMNS(
	PAGE("pid", NULL), PAGE("db", NULL), PAGE("user", NULL), PAGE("app", NULL), PAGE("idle", NULL),
	PAGE("transaction_at", NULL), PAGE("state_at", NULL), PAGE("statement", NULL), PAGE("query", NULL),
	PAGE("cancel", NULL), PAGE("more", NULL), PAGE("wait", NULL)),
	NULL, NULL},

[HA_SAMPLE_SIZE] = {"size", 60, COLUMNS(
	LABEL("datname", "datname"),
	GAUGE("pg_database_size_bytes", "pg_database_size(oid)", "Size of the database.")),
	"pg_database", NULL},

[HA_SAMPLE_TABLES] = {"tables", 60, COLUMNS(
	LABEL("datname", "current_database()"), LABEL("database", "current_database()"), LABEL("schemaname", "n.nspname"),
	LABEL("relname", "coalesce(c.relname, 'other')"),
	TABLES("seq_scan", "Sequential scans of the table."),
	TABLES("seq_tup_read", "Rows read by sequential scans."),
	TABLES("n_tup_ins", "Rows that were inserted."),
	TABLES("n_tup_upd", "Rows that were updated."),
	TABLES("n_tup_del", "Rows that were deleted."),
	TABLES("n_live_tup", "Live rows, estimated."),
	TABLES("n_dead_tup", "Dead rows, estimated.")),
	TOP(SUM("numscans", "seq_scan") ", " SUM("tuples_returned", "seq_tup_read") ", "
		SUM("tuples_inserted", "n_tup_ins") ", " SUM("tuples_updated", "n_tup_upd") ", "
		SUM("tuples_deleted", "n_tup_del") ", " SUM("live_tuples", "n_live_tup") ", " SUM("dead_tuples", "n_dead_tup"),
		"'r', 'm'",
		"seq_tup_read + n_tup_ins + n_tup_upd + n_tup_del") NAMES_OF("top") " GROUP BY 3, 4", NULL},

[HA_SAMPLE_INDEXES] = {"indexes", 60, COLUMNS(
	LABEL("datname", "current_database()"), LABEL("database", "current_database()"), LABEL("schemaname", "n.nspname"),
	LABEL("indexrelname", "coalesce(c.relname, 'other')"),
	INDEXES("idx_scan", "Scans of the index."),
	INDEXES("idx_tup_read", "Index entries read by scans.")),
	TOP(SUM("numscans", "idx_scan") ", " SUM("tuples_returned", "idx_tup_read"), "'i'", "idx_scan")
	NAMES_OF("top") " GROUP BY 3, 4", NULL},
};
/* clang-format on */
