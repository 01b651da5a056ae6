/*
 * parts.h: shared by the files of haops.explain().
 *
 * A statement was written by one role, uses objects of others, and is planned for a third one. None of them gains
 * rights. Names are looked up with the rights of the role that ran the statement, and no function runs meanwhile. The
 * statement is then planned, and its plan is shown, by a user without any rights; only access to tables and their
 * statistics is checked for that role. All of it happens in a read-only subtransaction that is always rolled back, and
 * only built-in code is executed (guard.c).
 */
#ifndef HA_INSPECT_SERVER_EXPLAIN_PARTS_H
#define HA_INSPECT_SERVER_EXPLAIN_PARTS_H

#include "runtime/server/compat.h"

#include "datatype/timestamp.h"
#include "lib/stringinfo.h"
#include "nodes/parsenodes.h"
#include "nodes/plannodes.h"

/* How long one statement may be planned, and how long of it may be spent on the wait for a lock (ST14). */
#define HA_EXPLAIN_LIMIT_MS 5000
#define HA_EXPLAIN_LOCK_MS 1000

/* One that pg_stat_statements knows, of one role in one database. */
typedef struct HaStatement
{
	Oid userid;
	Oid dbid;
	char *user;			  /* NULL: dropped */
	char *database;		  /* NULL: dropped */
	char *search_path;	  /* which the role has in this database */
	char *text;			  /* NULL: not to be had */
	double blocks;		  /* that a call has read, on average; 0: not known */
	bool spilled;		  /* it has written temporary files */
	bool plan_changed;	  /* Some of those calls may have had another plan. */
	int relations_max;	  /* Planning stops after so many tables and indexes; 0 = there is no limit. */
	bool hides_estimates; /* The text of its plan has no costs and no numbers of rows. */
} HaStatement;

/* The plans of a statement, while its transaction lasts; more than one where rules made more of it. */
typedef struct HaPlans
{
	const HaStatement *statement;
	const char *text;		 /* that was planned */
	const char *search_path; /* This is the role's, after the schemas that had to be assumed. */
	List *plans;			 /* of PlannedStmt */
	int stands;				 /* calls of functions that parameters stand for */
	MemoryContext result;	 /* where what outlives the plans is to lie */
} HaPlans;

/* Adds an assumption to the note of a plan. */
static inline void
ha_explain_note(StringInfo note, const char *assumption)
{
	appendStringInfo(note, "%s%s", note->len > 0 ? "; " : "", assumption);
}

/* ---- explain.c ---- */

/* All that ran the statement, of this database first. An error when there is none. Needs no SPI connection. */
extern HaStatement *ha_explain_read(int64 queryid, int *count);

/* The statement with this text that the role has run in this database. */
extern HaStatement ha_explain_statement_of(Oid user, const char *text);

/* Appends the text of the plans to `arg`, a StringInfo. */
extern void ha_explain_print(HaPlans *plans, void *arg);

/* Why the caller may not have the statement planned, or NULL. */
extern char *ha_explain_forbidden(const HaStatement *statement);

/* The role's name, or its number when it was dropped. */
extern char *ha_explain_user(const HaStatement *statement);

/* The plans right below, in a list of their own. */
extern List *ha_explain_children(Plan *plan);

/* ---- plan.c ---- */

/*
 * Plans the statement and has its plans used. Returns NULL, or why not, in words, then *note is what had to be assumed
 * ('' = nothing). Both lie in the current context. Raises nothing but the end of the whole statement.
 */
extern char *
ha_explain_plan(const HaStatement *statement, void (*use)(HaPlans *plans, void *arg), void *arg, char **note);

/* True if the last planning failed because of a lock or the time limit, so that a later one may succeed. */
extern bool ha_explain_timed_out;

/* ---- library.c ---- */

/* Returns a HaStatement for each role in this database, with only its userid, text, blocks and spilled. */
extern List *ha_explain_library_read(int64 queryid);

/* ---- schemas.c, parameters.c; both run as the role of the statement, and execute no function of a user ---- */

/* Returns the schemas that the search_path lacks for this statement, as its first elements, or NULL; and notes them. */
extern char *ha_explain_schemas(RawStmt *statement, StringInfo note);

/* True if the role has USAGE on the schema, and that is not a temporary one. */
extern bool ha_explain_may_use_schema(Oid role, Oid schema);

/* Returns the types of `*count` parameters, with InvalidOid for those that are left to the parser. */
extern Oid *ha_explain_parameter_types(RawStmt *statement, int *count);

/* ---- shape.c ---- */

typedef struct HaPlanShape
{
	uint64 hash;			 /* never 0 */
	char *steps;			 /* in HaPlans.result: a line for each different scan, then for each join and sort */
	TimestampTz analyzed_at; /* the last ANALYZE of any scanned table; 0 = unknown */
	char *tables;			 /* in HaPlans.result: the label of history/identity.h */
} HaPlanShape;

extern HaPlanShape ha_explain_shape(const HaPlans *plans);

/* ---- text.c ---- */

/* A text as pg_stat_statements leaves it: "date $1" becomes "$1::date", and so on, so that it can be parsed again. */
extern char *ha_explain_text(const char *normalized);

/*
 * pg_stat_statements makes parameters of the constants of an expression, but not where GROUP BY repeats it. Gives
 * expressions that differ from one of GROUP BY in nothing else its constants back.
 */
extern char *ha_explain_text_regrouped(const char *text);

/* The statement of a text, if it is one that has a plan, else an error. */
extern RawStmt *ha_explain_parse(const char *text);

/* ---- guard.c ---- */

/* Opens and shuts; between them, code that is not built-in raises an error instead of running. */
extern void ha_explain_guard_begin(Oid who_asks, int relations_max);
extern void ha_explain_guard_end(void);

/* From here on the planner may call functions: until then those that are built-in raise an error, too. */
extern void ha_explain_guard_analyzed(void);

/* The next start of the executor is that of a plan that is to be printed. */
extern void ha_explain_guard_allow_start(void);

/* True for a function that would not run under the guard, whatever it is declared to be. */
extern bool ha_explain_guard_is_foreign(Oid function);

/* ---- findings.c, index.c, hypo.c ---- */

/* One thing that is wrong with a plan; all texts in HaPlans.result. */
typedef struct HaFinding
{
	const char *finding;
	const char *severity;
	char *node;
	char *object;
	char *figure;
	char *advice;
	char *statement;	/* NULL: none that helps for certain */
	char *script;		/* For a partitioned table, these lines are the statements. */
	char *hypothetical; /* the index of the statement, as HypoPG wants it; else NULL */
	Oid relation;		/* of that index */
	int more;			/* others of the same kind, on other partitions for example */
	double pages;		/* that the plan reads for it, at least */
	bool if_uneven;		/* it holds only if the rows are spread unevenly: shown when the calls have read `pages` */
	bool spills;		/* the plan expects temporary files */
} HaFinding;

/* A list of the HaFinding that hold. If the statement has no plan, *reason says why; otherwise it is NULL. */
extern List *ha_explain_findings(const HaStatement *statement, char **reason);

/*
 * An index by which the filter of a sequential scan would find its rows, as far as own arithmetic tells; NULL when
 * there is none, or when it is there already and was not wanted. Somewhere above the scan may be a limit, and a join.
 */
extern HaFinding *ha_explain_index(Scan *scan, Oid relation, double rows, bool limited, bool joined);

typedef struct HaWanted HaWanted; /* wanted.h */

/* Tells whether an index has the wanted columns. */
extern bool ha_explain_index_exists(const HaWanted *wanted);

/* The statement for an index that would spare a scan, which has really read and kept so many rows; else NULL. */
extern const char *ha_explain_index_for_measured(const HaWanted *wanted, double read, double kept);

/* A finding when the node would spill, else NULL. `limit` is right above the sort, or NULL. */
extern HaFinding *ha_explain_sort(Plan *sort, const Limit *limit);
extern HaFinding *ha_explain_hash(Plan *hash, double divisor); /* the processes that share a parallel one */
extern HaFinding *ha_explain_aggregate(Agg *agg);

/* An index that the scan may use for real values, though its plan for unknown ones can't; NULL = none. */
extern char *ha_explain_index_by_values(Scan *scan, Oid relation);
extern bool ha_explain_has_parameter(Node *node);

/* Takes a finding back when the real calls have not done what the plan does. */
extern void ha_explain_by_calls(const HaStatement *statement, HaFinding *finding);

/* What the index of a scan is searched for, in the columns of the table. */
extern List *ha_explain_index_conditions(const Scan *scan);

/* As ha_explain_index(), for the scan below a sort of which only the first `limit` rows are wanted. */
extern HaFinding *ha_explain_index_for_order(Sort *sort, Scan *scan, Oid relation, double limit);

/* The same for the scan on one side of a join, OUTER_VAR or INNER_VAR. */
extern HaFinding *ha_explain_index_for_index_order(IndexScan *scan, Oid relation, double limit);
extern HaFinding *ha_explain_index_for_join(Join *join, int side, Scan *scan, Oid relation);

/* pg_stat_statements does not say in which schema a name was found. Takes the statement back where that is unsure. */
extern void ha_explain_index_doubt(const HaStatement *statement, HaFinding *finding);

/*
 * Adds to the figure of the finding what HypoPG says of the index, where that is installed in this database, and takes
 * the statement back when the planner would not gain by it.
 */
extern void ha_explain_hypo(const HaStatement *statement, HaFinding *finding);

/* As ha_explain_plan(); before() comes while the session is the role's already, and code runs still. */
extern char *ha_explain_plan_after(const HaStatement *statement, void (*before)(void *arg),
								   void (*use)(HaPlans *plans, void *arg), void *arg, char **note);

/* schema.name, quoted where it has to be. */
extern char *ha_explain_name(Oid relation);

/* The same of the table as a whole, of which it may be a partition. */
extern char *ha_explain_whole_name(Oid relation);

/* ---- statistics.c, for the guard ---- */

extern void ha_explain_statistics_begin(Oid who_asks);
extern void ha_explain_statistics_end(void);

/* Between the two: may he read all of this table? */
extern bool ha_explain_statistics_open(Oid table);

#endif
