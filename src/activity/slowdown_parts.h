/*
 * slowdown_parts.h: what the files of slowdown.h share.
 */
#ifndef HA_ACTIVITY_SLOWDOWN_PARTS_H
#define HA_ACTIVITY_SLOWDOWN_PARTS_H

#include "activity/slowdown.h"

#define HA_KEEP(label) (1U << (label))

/* ---- slowdown_search.c ---- */

/* The rows that a search has read live until its end. After a fault it reads nothing more. */
typedef struct HaSearch
{
	HaActivityQuery period;
	int64_t well_ms;
	HaFault *fault;
	bool failed;
	size_t table_count;
	HaActivityTable **table;
} HaSearch;

typedef struct HaRows
{
	const HaActivityTable *table;
	uint32_t count;
	int64_t since_ms;
	int64_t until_ms;
	int64_t longest_ms; /* of the stored intervals */
} HaRows;

/* The query needs no directory. Its rows keep only the `labels`, and come in the `order` of ha_activity_table_sort().
 */
extern HaRows ha_search_read(HaSearch *search, HaActivityQuery query, uint32_t labels, int order);

/* This function returns the minutes of a period for which there are samples of sessions. */
extern double ha_search_minutes(HaSearch *search, int64_t from_ms, int64_t to_ms);

/* This function frees the rows, and returns false after a fault. */
extern bool ha_search_end(HaSearch *search);

typedef enum HaWaitGroup
{
	HA_WAITS_CPU,
	HA_WAITS_READ,
	HA_WAITS_TEMPORARY,
	HA_WAITS_WRITE, /* The groups before this one are the work of a statement. */
	HA_WAITS_WAL,
	HA_WAITS_STANDBY,
	HA_WAITS_LOCK,
	HA_WAITS_INTERNAL,
	HA_WAITS_INTENDED, /* These are waits for the client, for a timer or for an advisory lock. They count nowhere. */
	HA_WAIT_GROUPS
} HaWaitGroup;

extern HaWaitGroup ha_wait_group(const HaActivityRow *session);

/* ---- slowdown_figures.c ---- */

#define HA_COMPARED_STATEMENTS_MAX 120
#define HA_COMPARED_DATABASES_MAX 16
#define HA_SLICE_MS (10 * HA_MINUTE_MS)
#define HA_SLICES 8
#define HA_LAST_MOMENT HA_SLICES /* This further slice is as long as the period, and ends when all was well. */
#define HA_NOTICED_S 0.06		 /* A statement that takes less of a minute is not looked at. */
#define HA_SAMPLED_S 30			 /* Samples tell nothing about less time on the processor. */
#define HA_CALLS_MIN 6			 /* Rarer calls are those of a report or a batch. */

/* All figures are for one minute. */
typedef enum HaFigure
{
	HA_FIGURE_CALLS,
	HA_FIGURE_SECONDS,
	HA_FIGURE_BLOCKS,
	HA_FIGURE_SPILLED_BLOCKS,
	HA_FIGURE_ROWS,
	HA_FIGURE_WAL_BYTES,
	HA_FIGURES
} HaFigure;

typedef struct HaComparedDatabase
{
	const char *name;
	double waits[HA_WAIT_GROUPS];
	double past_waits[HA_WAIT_GROUPS][HA_SLICES + 1];
	double regressed_s;
	double traffic; /* Its statements are called so many times as often as usual, and at least once. */
	const char *job;
} HaComparedDatabase;

typedef struct HaComparedStatement
{
	HaComparedDatabase *database;
	int64_t id;
	double now[HA_FIGURES];
	double past[HA_FIGURES][HA_SLICES + 1];
	double past_calls; /* This is their number, not a rate. */
	double waits[HA_WAIT_GROUPS];
	const char *application;
	bool is_job;
	bool is_sampled; /* Its time is that of samples, because its slow calls do not complete. */
	bool has_regressed;
} HaComparedStatement;

typedef struct HaComparison
{
	HaSearch search;
	bool is_present;
	int64_t sessions_from_ms;
	int64_t since_ms;
	HaRows sessions;
	HaRows connections[HA_SLICES];
	bool has_sessions[HA_SLICES + 1];
	bool has_statements[HA_SLICES + 1];
	int database_count;
	HaComparedDatabase database[HA_COMPARED_DATABASES_MAX];
	int statement_count;
	HaComparedStatement statement[HA_COMPARED_STATEMENTS_MAX];
} HaComparison;

/* This function reads the figures of the period and of the slices. */
extern void ha_figures_read(HaComparison *c);

extern HaRows ha_figures_read_statements(HaSearch *search, HaActivityQuery query, uint32_t labels, int order);
extern void ha_figures_of_row(double figure[HA_FIGURES], const HaActivityRow *row, double minutes);
extern double ha_figures_minutes(HaRows rows);

/* The time of a nested statement is part of its caller's. */
extern bool ha_figures_is_toplevel(const HaActivityRow *row, const char *database);

/* A job is a dump, a migration, a batch, a report or autovacuum. Its own time is no slowdown. */
extern bool ha_figures_is_job(HaComparison *c, const HaActivityRow *session);

/* The first function sorts the numbers. The second one gives the median of the slices that exist. */
extern double ha_figures_percentile(double *number, int count, int percent);
extern double ha_figures_usual(const double *past, const bool *exists);

/* So much is no surprise: it was there just before, on a busy part of the day, or comes with the traffic. */
extern double ha_figures_expected(const double *past, const bool *exists, double traffic);

/* This function returns a slowdown with the statement's figures, but without a kind or a cause. */
extern HaSlowdown ha_figures_describe(const HaComparison *c, const HaComparedStatement *statement);

/* These functions add the member of a row, or all members that have run the slowdown's statement. */
extern void ha_figures_add_member(HaSlowdown *slowdown, const HaActivityRow *row);
extern void ha_figures_add_members(HaComparison *c, HaSlowdown *slowdown);

/* ---- slowdown_regression.c, slowdown_database.c, slowdown.c ---- */

/* These functions add what they find, as far as there is room. The regressions come first. */
extern void ha_find_regressions(HaComparison *c, HaSlowdowns *found);
extern void ha_find_slow_databases(HaComparison *c, HaSlowdowns *found);

extern bool ha_slowdowns_compare(const HaActivityQuery *period, int64_t well_ms, bool is_present, HaSlowdowns *found,
								 HaFault *fault);

/* ---- slowdown_words.c ---- */

typedef struct HaWord
{
	char text[40];
} HaWord;

/* These are the arguments %1 to %9 of a sentence. */
#define HA_WITH(...) ((const char *const[]){__VA_ARGS__})

extern HaWord ha_word_number(double value);
extern HaWord ha_word_percent(double share);
extern HaWord ha_word_statement(int64_t id);

/* An empty name becomes NULL, for which a sentence has "(unnamed)" in its language. */
extern const char *ha_word_name(const char *name);

/* A sentence that does not fit is left out. */
extern void ha_say(HaCause *cause, const char *english, const char *chinese, const char *const *argument);
extern void ha_say_what(HaSlowdown *slowdown, const char *english, const char *chinese, const char *const *argument);
extern void ha_say_unknown(HaCause *cause);

/* ---- slowdown_run.c, slowdown_ddl.c, slowdown_statement.c ---- */

/* This function sets the finding and the remedy too. It returns whether the finding is a cause. */
extern bool ha_say_run(const HaActivityRow *run, HaCause *cause);

/* A setting, a new index and ANALYZE count only for a change `of_planning`, and a setting only without other DDL. */
extern HaDdl ha_choose_ddl(HaSearch *search, int64_t from_ms, int64_t to_ms, const char *database, const char *tables,
						   bool of_planning);

/*
 * This function returns the newest slow run with the most frequent finding. Its id is 0 if there is none.
 * `first_ms` is the time of the first run with that finding.
 */
extern HaActivityRow
ha_choose_run(HaSearch *search, const char *database, int64_t id, double least_us, int64_t *first_ms);

/* This function fills in the words and the cause. */
extern void ha_explain_statement_slowdown(HaSearch *search, HaSlowdown *slowdown);

/* ---- slowdown_machine.c, slowdown_waits.c ---- */

/* This function says what was measured on the member's machine that can explain such waits. It returns if it did. */
extern bool ha_say_machine(HaSearch *search, const char *member, HaWaitGroup group, HaCause *cause);

typedef struct HaWaitFacts
{
	HaWaitGroup group;
	const char *event;	/* This is the most frequent one of the group, */
	const char *member; /* and most sessions have it here. */
	double sessions;
	double usual_sessions;
	double writes;	   /* These are the calls in a minute that write WAL. */
	int64_t writer_id; /* This statement writes much more WAL than usual; 0 = none does. */
	const char *job;   /* This unusual application is busy, or NULL. */
} HaWaitFacts;

extern void ha_explain_waits(HaSearch *search, const HaWaitFacts *facts, HaSlowdown *slowdown);

#endif
