/*
 * kind.h: the kinds of rows in the activity history.
 *
 * A row has an id, labels and values. Rows with the same id and labels are combined. The order of the columns is a
 * stored format: add to the end. Labels are UTF-8 and never NULL; times are milliseconds since 1970.
 */
#ifndef HA_ACTIVITY_PURE_KIND_H
#define HA_ACTIVITY_PURE_KIND_H

#include "common/pure/types.h"

#define HA_MINUTE_MS INT64_C(60000)
#define HA_HOUR_MS (60 * HA_MINUTE_MS)
#define HA_DAY_MS (24 * HA_HOUR_MS)

#define HA_ACTIVITY_LABELS_MAX 16
#define HA_ACTIVITY_VALUES_MAX 14

typedef enum HaActivityKind
{
	HA_ACTIVITY_LOAD,
	HA_ACTIVITY_SESSIONS,
	HA_ACTIVITY_STATEMENTS,
	HA_ACTIVITY_LOCKS,
	HA_ACTIVITY_DATABASES,
	HA_ACTIVITY_TEXTS,
	HA_ACTIVITY_ERRORS,
	HA_ACTIVITY_DDL,
	HA_ACTIVITY_PLANS,
	HA_ACTIVITY_CONNECTIONS,
	HA_ACTIVITY_TABLES,
	HA_ACTIVITY_LISTS, /* Its rows are described in activity/list.h. */
	HA_ACTIVITY_RUNS,
	HA_ACTIVITY_MACHINE,
	HA_ACTIVITY_KINDS
} HaActivityKind;

/* The first labels of each kind but texts. Load has only the member, databases and tables have no user. */
enum
{
	HA_LABEL_MEMBER,
	HA_LABEL_DATABASE,
	HA_LABEL_USER
};

/* Sums over samples, one a second. Where a member has no row, it took no sample. */
enum
{
	HA_LOAD_SAMPLES,
	HA_LOAD_TRANSACTIONS,
	HA_LOAD_CONNECTIONS,
	HA_LOAD_RUNNING, /* active sessions, by what they wait for */
	HA_LOAD_STANDBY,
	HA_LOAD_IO,
	HA_LOAD_LOCK,
	HA_LOAD_OTHER,
	HA_LOAD_PRIMARY,		/* samples taken as a primary */
	HA_LOAD_UNTIL_MS,		/* time of the last sample */
	HA_LOAD_STATEMENTS_MS,	/* of the last sample of statements */
	HA_LOAD_RESET_MS,		/* of the last one before its counters were reset, or the sampler ended; 0 = neither */
	HA_LOAD_LAG_MS,			/* greatest replay lag of a standby */
	HA_LOAD_CHECKPOINT_SYNC /* In so many samples a checkpoint was flushing a file. */
};

/* Active sessions. The id is the query id. A session that does not wait has "CPU" as type and event. */
enum
{
	HA_SESSION_APPLICATION = HA_LABEL_USER + 1,
	HA_SESSION_WAIT_TYPE,
	HA_SESSION_WAIT_EVENT,
	HA_SESSION_DATABASE_OID
};

enum
{
	HA_SESSION_SECONDS,
	HA_SESSION_NO_QUERY_ID /* 1: the id is a hash of the text */
};

/* Increase of the counters of pg_stat_statements. The id is the query id. */
enum
{
	HA_STATEMENT_TOPLEVEL = HA_LABEL_USER + 1, /* "t" or "f" */
	HA_STATEMENT_DATABASE_OID
};

enum
{
	HA_STATEMENT_CALLS,
	HA_STATEMENT_TOTAL_NS,
	HA_STATEMENT_ROWS,
	HA_STATEMENT_BLOCKS_HIT,
	HA_STATEMENT_BLOCKS_READ,
	HA_STATEMENT_BLOCKS_DIRTIED,
	HA_STATEMENT_TEMP_BLOCKS,
	HA_STATEMENT_WAL_BYTES,
	HA_STATEMENT_PARTIAL /* 1: calls may be missing, after a reset or an eviction */
};

/* One blocker, whose transaction the id stands for, and one sort of waiter. Database and user are the blocker's. */
enum
{
	HA_LOCK_APPLICATION = HA_LABEL_USER + 1,
	HA_LOCK_CLIENT,
	HA_LOCK_GID,
	HA_LOCK_STATE,
	HA_LOCK_QUERY,
	HA_LOCK_TYPE,
	HA_LOCK_TARGET, /* the table, if the lock is on a table or a row */
	HA_LOCK_MODE,
	HA_LOCK_WAITER_USER,
	HA_LOCK_WAITER_APPLICATION,
	HA_LOCK_WAITER_QUERY,
	HA_LOCK_DATABASE_OID
};

enum
{
	HA_LOCK_FIRST_MS,
	HA_LOCK_LAST_MS,
	HA_LOCK_PID, /* 0 = a prepared transaction */
	HA_LOCK_WAITS,
	HA_LOCK_WAITED_MS,
	HA_LOCK_PEAK,	/* most sessions that waited for this blocker at once */
	HA_LOCK_TEXT_ID /* of its statement, if it has held up replay; otherwise 0 */
};

/* Increase of the counters of pg_stat_database. The id is the database's OID. */
enum
{
	HA_DATABASE_MS, /* time that the counts cover */
	HA_DATABASE_BLOCKS_HIT,
	HA_DATABASE_BLOCKS_READ,
	HA_DATABASE_TEMP_BYTES,
	HA_DATABASE_TEMP_FILES,
	HA_DATABASE_DEADLOCKS,
	HA_DATABASE_COMMITS,
	HA_DATABASE_ROLLBACKS
};

/*
 * Errors that clients got, and committed statements that can change a plan (DDL). The id is the query id, or a hash of
 * the text. DDL has no SQLSTATE, message or other statement. Rows for which there was no room are only counted: they
 * have the id 0 and no SQLSTATE.
 */
enum
{
	HA_ERROR_APPLICATION = HA_LABEL_USER + 1,
	HA_ERROR_DATABASE_OID,
	HA_ERROR_SQLSTATE,
	HA_ERROR_MESSAGE,
	HA_ERROR_OTHER_ID /* in decimal: of the statement that a deadlock's victim waited for */
};

enum
{
	HA_ERROR_COUNT,
	HA_ERROR_FIRST_MS,
	HA_ERROR_LAST_MS,
	HA_ERROR_NO_QUERY_ID,
	HA_ERROR_IN_RECOVERY /* the part of the count that a standby raised */
};

/* From 1.4 on, DDL has these two labels. */
enum
{
	HA_DDL_SCOPE = HA_ERROR_DATABASE_OID + 1, /* This is one of the four below. */
	HA_DDL_TABLE_OIDS						  /* The OIDs are in decimal, and separated by blanks. */
};

#define HA_DDL_OF_DEFINITIONS "d"
#define HA_DDL_OF_NEW_INDEX "i"
#define HA_DDL_OF_STATISTICS "a"
#define HA_DDL_OF_SETTINGS "s"

/* The generic plan of a statement, stored when its shape changes and once a day. The id is the query id. */
enum
{
	HA_PLAN_DATABASE_OID = HA_LABEL_USER + 1,
	HA_PLAN_STORED, /* the time in decimal, so that a plan that returns is a row of its own */
	HA_PLAN_SHAPE,	/* a hash of the nodes, without their estimates */
	HA_PLAN_TEXT,	/* empty if the statement could not be planned */
	HA_PLAN_STEPS,	/* a line for each different scan, join and sort; the scans come first */
	HA_PLAN_ADVICE, /* a line for each missing index */
	HA_PLAN_NOTE,	/* what was assumed, or why there is no plan */

	/* Release 1.3 has two more labels and four more values here, about a neglected table. */
	HA_PLAN_TABLE_OIDS = HA_PLAN_NOTE + 3
};

enum
{
	HA_PLAN_AT_MS,
	HA_PLAN_ANALYZED_MS /* the last ANALYZE of any of its tables; 0 = unknown */
};

/* A watched execution of a statement, and what was found in it (run.h). The id is the query id. */
enum
{
	HA_RUN_DATABASE_OID = HA_LABEL_USER + 1,
	HA_RUN_STORED, /* This is the time in decimal, so that each run is a row of its own. */
	HA_RUN_TEXT,
	HA_RUN_STEP, /* This and the next four labels describe the finding. */
	HA_RUN_TABLE,
	HA_RUN_TABLE_OIDS,
	HA_RUN_COLUMNS,
	HA_RUN_TRIGGER,
	HA_RUN_COMPUTED, /* These columns of the filter are within expressions. */
	HA_RUN_REMEDY,
	HA_RUN_HOLDER, /* This is the application, the prepared transaction or the slot that keeps dead rows. */
	HA_RUN_REPAIR
};

enum
{
	HA_RUN_AT_MS,
	HA_RUN_TOTAL_US,
	HA_RUN_CANCELED,
	HA_RUN_FINDING, /* HaFindingKind */
	HA_RUN_CONTEXT, /* HaRunContext */
	HA_RUN_PERCENT,
	HA_RUN_ROWS,
	HA_RUN_OTHER_ROWS,
	HA_RUN_BLOCKS,
	HA_RUN_SPILLED_BYTES,
	HA_RUN_DEAD_ROWS,
	HA_RUN_CHANGED_ROWS,
	HA_RUN_HOLDER_KIND, /* HaHolderKind */
	HA_RUN_HOLDER_PID
};

typedef enum HaRunContext
{
	HA_WITHIN_NOTHING,
	HA_WITHIN_FOREIGN_KEY,
	HA_WITHIN_TRIGGER,
	HA_WITHIN_FUNCTION
} HaRunContext;

typedef enum HaHolderKind
{
	HA_HOLDER_NONE,
	HA_HOLDER_SESSION,
	HA_HOLDER_PREPARED,
	HA_HOLDER_SLOT,
	HA_HOLDER_STANDBY
} HaHolderKind;

/* What a member's machine has done. The id is 0. The times of processors are those of all of them together. */
enum
{
	HA_MACHINE_PROCESS = HA_LABEL_MEMBER + 1, /* This is the busiest process that is not the server's. */
	HA_MACHINE_OVERFLOWED					  /* This application has too many subtransactions. */
};

enum
{
	HA_MACHINE_MS, /* time that the counts cover */
	HA_MACHINE_CPU_MS,
	HA_MACHINE_IDLE_MS,
	HA_MACHINE_OTHERS_MS,		/* used by processes that are not the server's */
	HA_MACHINE_STOLEN_MS,		/* withheld by the hypervisor */
	HA_MACHINE_CPU_PRESSURE_MS, /* For so long, some task has waited for a processor. */
	HA_MACHINE_MEMORY_PRESSURE_MS,
	HA_MACHINE_IO_PRESSURE_MS,
	HA_MACHINE_PROCESS_MS,
	HA_MACHINE_OVERFLOW_SECONDS
};

/* Client connections. The id is 0. Those of rare applications are added up without a user and an application. */
enum
{
	HA_CONNECTION_APPLICATION = HA_LABEL_USER + 1,
	HA_CONNECTION_DATABASE_OID
};

enum
{
	HA_CONNECTION_SECONDS,
	HA_CONNECTION_PEAK,
	HA_CONNECTION_ACTIVE_SECONDS,
	HA_CONNECTION_IN_TRANSACTION_SECONDS /* idle in a transaction */
};

/* The size of a table with its indexes and partitions, in two successive samples of the primary. The id is 0. */
enum
{
	HA_TABLE_SCHEMA = HA_LABEL_DATABASE + 1,
	HA_TABLE_NAME,
	HA_TABLE_DATABASE_OID
};

enum
{
	HA_TABLE_FIRST_MS,
	HA_TABLE_FIRST_BYTES,
	HA_TABLE_LAST_MS,
	HA_TABLE_LAST_BYTES
};

/* Texts have the id of their statement, and the text as the only label. */
enum
{
	HA_TEXT_SOURCE,
	HA_TEXT_VARIANTS /* This is the hash of variant.h, if the id stands for all variants of the statement. */
};

typedef enum HaTextSource
{
	HA_TEXT_FROM_SESSION = 1,
	HA_TEXT_FROM_STATEMENTS
} HaTextSource;

typedef struct HaActivityRow
{
	int64_t id;
	const char *label[HA_ACTIVITY_LABELS_MAX];
	int64_t value[HA_ACTIVITY_VALUES_MAX]; /* never negative */
} HaActivityRow;

typedef struct HaActivityLayout
{
	const char *name;

	/* For each value: + is the sum, < the least, > the greatest; = comes from the same row as the value before it. */
	const char *combine;
	int64_t file_ms; /* the period of one file */
	uint32_t labels;
	uint32_t oid_label; /* identifies the database across renames; 0 = none */
	bool continuous;	/* time without a block is a gap, not idleness */
	bool has_texts;		/* the id stands for a statement in the kind "texts" */
	int weight;			/* with texts: the value by which the rows of a large result are kept or folded */
} HaActivityLayout;

extern const HaActivityLayout ha_activity_layout[HA_ACTIVITY_KINDS];

/* HA_ACTIVITY_KINDS if none has this name. */
extern HaActivityKind ha_activity_kind(const char *name);

/* This function searches a label with the OIDs of tables. */
extern bool ha_activity_has_oid(const char *oids, unsigned long wanted);

#endif
