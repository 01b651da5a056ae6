/*
 * slowdown.h: says why a database was slow, from the history alone. Cards, the page and the report all ask here.
 *
 * It compares a period with slices of the day before, finds the statement or the kind of wait that has added the time,
 * and then looks for evidence of a cause, above all in the statement's watched runs (pure/run.h).
 * docs/reference/rules.md has the criteria. Like query.h, it needs no server.
 *
 * Sentences are in UTF-8 and in each language. They name a statement as "queryid=N", because not every reader may see
 * its text.
 */
#ifndef HA_ACTIVITY_SLOWDOWN_H
#define HA_ACTIVITY_SLOWDOWN_H

#include "activity/pure/run.h"
#include "activity/query.h"
#include "common/pure/text.h"

#define HA_SLOWDOWNS_MAX 20
#define HA_SLOWDOWN_NAME_SIZE 256
#define HA_CAUSE_SIZE 800
#define HA_STATEMENT_MARKER "queryid="

typedef enum HaSlowdownKind
{
	HA_SLOWDOWN_REGRESSION, /* A statement is slower for the same result. It is found however busy its database is. */
	HA_SLOWDOWN_NEW,
	HA_SLOWDOWN_CALLS,
	HA_SLOWDOWN_WORK, /* The calls of a statement read or return more. */
	HA_SLOWDOWN_WAITS
} HaSlowdownKind;

typedef struct HaCause
{
	char words[HA_LANGUAGE_COUNT][HA_CAUSE_SIZE];
	char remedy[HA_SLOWDOWN_NAME_SIZE]; /* This is a statement for the same database, or empty. */
	char repair[128];					/* This is the label of status/pure/repair_kind.h, or empty. */
	char old_steps[128];				/* Of a changed plan, these two have only the steps that differ. */
	char new_steps[128];
	int64_t ddl_id; /* 0 = no DDL is suspected. */
	bool plan_changed;
	bool has_run;
	HaFindingKind finding; /* This was found in the watched runs. */
	bool blames_table;	   /* The table of that step has many dead rows, or stale statistics. */
	bool blames_snapshot;  /* Something keeps those dead rows. */
	bool is_awaited;	   /* The statement has only just become slow, so its runs are still to come. */
	bool has_recovered;	   /* Its latest calls are as fast as usual. */
} HaCause;

typedef struct HaCallCost
{
	double calls; /* in a minute */
	double ms;
	double blocks;
	double rows;
	double spilled_blocks;
} HaCallCost;

typedef struct HaSlowdown
{
	HaSlowdownKind kind;

	/*
	 * Unless this is set, the slowdown only keeps an alert that it already has. Another one explains it or is larger,
	 * or its cause is about to be known.
	 */
	bool may_begin;
	char subject[32]; /* This tells it from the other slowdowns of its database. */
	char database[HA_SLOWDOWN_NAME_SIZE];
	char members[128];
	char application[HA_SLOWDOWN_NAME_SIZE]; /* It is empty if no sample has seen a named one. */
	int64_t id;								 /* With waits, this is the statement that waits most. */
	int64_t since_ms;
	double added_s; /* to each minute */
	HaCallCost now;
	HaCallCost usual;
	char what[HA_LANGUAGE_COUNT][128];
	HaCause cause;
} HaSlowdown;

typedef struct HaSlowdowns
{
	int count;
	HaSlowdown slowdown[HA_SLOWDOWNS_MAX];
} HaSlowdowns;

/*
 * Of a period, these functions use the directory, the times and `cancelled`.
 *
 * The first is for a period that ends now, and reports only what still goes on. All was well until `well_ms`. The
 * second looks at the busiest parts of any period.
 */
extern bool ha_slowdowns_now(const HaActivityQuery *period, int64_t well_ms, HaSlowdowns *found, HaFault *fault);
extern bool ha_slowdowns_of_period(const HaActivityQuery *period, HaSlowdowns *found, HaFault *fault);

/* This function says what has happened to a statement during the period. `has_slowed` if it used to be faster. */
extern bool ha_statement_cause(const HaActivityQuery *period, const char *database, int64_t id, bool has_slowed,
							   HaCause *cause, HaFault *fault);

typedef struct HaDdl
{
	int64_t id; /* 0 = there is none. */
	int64_t at_ms;
	bool is_of_table; /* Otherwise it has changed a setting. */
	char text[2048];
} HaDdl;

/*
 * This function chooses the DDL of a period that is likeliest to have changed a plan at its end. `tables` are the OIDs
 * of that plan, as the history has them.
 */
extern bool
ha_likeliest_ddl(const HaActivityQuery *period, const char *database, const char *tables, HaDdl *ddl, HaFault *fault);

/* This function puts what was found in one row of the kind "runs" into words. */
extern HaCause ha_run_cause(const HaActivityRow *run);

#endif
