/*
 * plan.c: plans a statement of pg_stat_statements as the role that ran it would have it planned.
 *
 * This happens in a read-only subtransaction with time limits, which is always rolled back, together with its locks,
 * settings and user.
 *
 * Unqualified names are resolved with the search_path of the role in this database; temporary tables come last.
 * Schemas that this path lacks are put before it (schemas.c). A hostile schema can only spoil the plan, because no
 * function in it is executed (guard.c).
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"
#include "runtime/server/limit.h"

#include "access/xact.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/planner.h"
#include "parser/analyze.h"
#include "tcop/tcopprot.h"
#include "runtime/server/workers.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/regproc.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"

/*
 * No role has this number, and none will: roles get theirs from 16384 on, and initdb gives 10 and those above 1000.
 * So nobody can grant it anything; it may do what PUBLIC may.
 */
#define NOBODY ((Oid) 1)

#define RESTRICTED (SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION)

/* How often a type may be guessed and the text analyzed again. */
#define ATTEMPTS_MAX 10

/* A bulk statement has thousands of parameters. */
#define NOTED_TYPES_MAX 6

#define CALLS_NESTED_MAX 2

/* What outlives an attempt: the types of the parameters, and what is said about it. */
typedef struct Attempt
{
	Oid *types;
	int count;
	bool last; /* nothing more is guessed */
	bool regrouped;
	bool repeated;
	bool infers;  /* The parse tree is asked for types (parameters.c). */
	Oid *assumed; /* These types were not found by the parser; InvalidOid stands for the others. */
	int assumed_count;
	StringInfoData note;
	const char *text; /* of the statement */
} Attempt;

bool ha_explain_timed_out = false;

/* ---- Settings ---- */

static void
pin(const char *name, const char *value)
{
	if (GetConfigOption(name, true, false) != NULL)
		(void) set_config_option(name, value, PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
}

static void
pin_path(HaPlans *plans, const char *path)
{
	plans->search_path = path;
	pin("search_path",
		strstr(path, "pg_temp") != NULL ? path :
			path[0] == '\0'				? "pg_temp" :
										  psprintf("%s, pg_temp", path));
}

static void
pin_settings(HaPlans *plans)
{
	XactReadOnly = true; /* until the subtransaction ends, which brings the old value back */
	pin_path(plans, plans->statement->search_path);
	ha_workers_use_owners_planner();
	pin("row_security", "on");
	pin("pg_stat_statements.track", "none");
	if (LockTimeout == 0 || LockTimeout > HA_EXPLAIN_LOCK_MS)
		pin("lock_timeout", CppAsString2(HA_EXPLAIN_LOCK_MS));
}

/* ---- Functions that a planner would call ---- */

/* What stands for a call: a parameter after those of the text. */
typedef struct Stand
{
	Attempt *attempt;
	int parameters;
} Stand;

static bool
has_constants_only(List *args)
{
	ListCell *cell;

	foreach (cell, args)
	{
		if (!IsA(lfirst(cell), Const))
			return false;
	}
	return true;
}

/* How deeply calls are nested, in depth[1]; true when something in it is not known to the planner. */
static bool
varies(Node *node, int depth[2])
{
	int calls = node != NULL && (IsA(node, FuncExpr) || IsA(node, OpExpr) || IsA(node, CoerceViaIO));

	if (node == NULL)
		return false;
	if (IsA(node, Var) || IsA(node, Param) || IsA(node, SubLink) || IsA(node, Aggref) || IsA(node, WindowFunc) ||
		IsA(node, GroupingFunc))
		return true;
	if (IsA(node, Const) && ((Const *) node)->location >= 0)
		depth[1] = CALLS_NESTED_MAX + 1;
	depth[0] += calls;
	depth[1] = Max(depth[0], depth[1]);
	if (expression_tree_walker(node, varies, depth))
		return true;
	depth[0] -= calls;
	return false;
}

/*
 * The planner computes it even in a branch that the statement has never taken, and many functions heed no time limit.
 * It takes several calls to make a large value, or a constant that pg_stat_statements has left in the text.
 */
static bool
is_computed(Node *node)
{
	int depth[2] = {0, 0};

	if (IsA(node, FuncExpr) && ((FuncExpr *) node)->funcformat == COERCE_IMPLICIT_CAST &&
		IsA(linitial(((FuncExpr *) node)->args), Const))
		return false;
	return (IsA(node, FuncExpr) || IsA(node, OpExpr)) && !varies(node, depth) && depth[1] > CALLS_NESTED_MAX &&
		!expression_returns_set(node) && !type_is_rowtype(exprType(node)) && !contain_volatile_functions(node);
}

static Node *
parameter_for(Node *node, const char *words, Stand *stand)
{
	Param *param = makeNode(Param);

	param->paramkind = PARAM_EXTERN;
	param->paramid = ++stand->parameters;
	param->paramtype = exprType(node);
	param->paramtypmod = -1;
	param->paramcollid = exprCollation(node);
	param->location = -1;
	ha_explain_note(&stand->attempt->note, psprintf("$%d stands for %s", param->paramid, words));
	return (Node *) param;
}

/*
 * A function of the users' that the planner would call, because nothing in it changes from row to row, is a value that
 * is not known, like a parameter: so the commonest case, WHERE tenant = current_tenant(), has a plan. One that returns
 * a row stays: where it stands in FROM, nothing else may. Nor is current_user known, for NOBODY plans.
 */
static Node *
stand_in(Node *node, Stand *stand)
{
	FuncExpr *call;

	if (node == NULL)
		return NULL;
	if (IsA(node, Query))
		return (Node *) query_tree_mutator((Query *) node, stand_in, stand, 0);
	node = expression_tree_mutator(node, stand_in, stand);
	if (IsA(node, SQLValueFunction) &&
		(((SQLValueFunction *) node)->op == SVFOP_CURRENT_USER ||
		 ((SQLValueFunction *) node)->op == SVFOP_CURRENT_ROLE || ((SQLValueFunction *) node)->op == SVFOP_USER))
		return parameter_for(node, "current_user", stand);
	if (is_computed(node))
		return parameter_for(node, "a constant expression", stand);
	if (!IsA(node, FuncExpr))
		return node;
	call = (FuncExpr *) node;
	if ((call->funcid == F_CURRENT_SETTING_TEXT || call->funcid == F_CURRENT_SETTING_TEXT_BOOL) &&
		has_constants_only(call->args))
		return parameter_for(node, "a session setting", stand);
	if (call->funcretset || type_is_rowtype(call->funcresulttype) || !has_constants_only(call->args) ||
		!ha_explain_guard_is_foreign(call->funcid) || func_volatile(call->funcid) == PROVOLATILE_VOLATILE)
		return node;
	return parameter_for(node, format_procedure(call->funcid), stand);
}

/* ---- One attempt ---- */

/* Has the access to relations checked for the role, where it would be for the current user. */
static bool
check_access_of(Node *node, Oid *role)
{
	ListCell *cell;

	if (node == NULL)
		return false;
	if (!IsA(node, Query))
		return expression_tree_walker(node, check_access_of, role);
	foreach (cell, ha_query_accesses((Query *) node))
	{
		HaAccess *access = lfirst(cell);

		if (!OidIsValid(access->checkAsUser))
			access->checkAsUser = *role;
	}
	return query_tree_walker((Query *) node, check_access_of, role, 0);
}

static void
infer_types(Attempt *attempt, RawStmt *raw)
{
	attempt->assumed = ha_explain_parameter_types(raw, &attempt->assumed_count);
	attempt->count = attempt->assumed_count;
	attempt->types = palloc0(sizeof(Oid) * (attempt->count + 1));
	memcpy(attempt->types, attempt->assumed, sizeof(Oid) * attempt->count);
}

/* The queries that are to be planned. Runs nothing. */
static List *
analyze(HaPlans *plans, Attempt *attempt)
{
	RawStmt *raw = ha_explain_parse(plans->text);
	char *schemas = ha_explain_schemas(raw, &attempt->note);
	Oid role = plans->statement->userid;
	Query *query;
	List *queries;

	if (schemas != NULL)
		pin_path(plans, plans->search_path[0] != '\0' ? psprintf("%s, %s", schemas, plans->search_path) : schemas);
	if (attempt->infers && attempt->assumed == NULL)
		infer_types(attempt, raw);
	query = parse_analyze_varparams(raw, plans->text, &attempt->types, &attempt->count, NULL);
	if (query->commandType == CMD_UTILITY)
		ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("the statement is a utility command, which has no plan"));
	query->queryId = 0;
	(void) check_access_of((Node *) query, &role);
	queries = pg_rewrite_query(query);
	(void) check_access_of((Node *) queries, &role); /* views that check their caller's */
	return queries;
}

static void
plan(HaPlans *plans, Attempt *attempt, List *queries)
{
	Stand stand = {attempt, attempt->count};
	ListCell *cell;

	foreach (cell, queries)
	{
		Query *one = lfirst_node(Query, cell);

		if (one->commandType == CMD_UTILITY)
			continue;
		one->queryId = 0;
		one = (Query *) stand_in((Node *) one, &stand);
		plans->plans = lappend(plans->plans, ha_plan_query(one, plans->text));
	}
	plans->stands = stand.parameters - attempt->count;
}

/* Returns the error that ended it, or NULL. */
static ErrorData *
attempt_once(HaPlans *plans, Attempt *attempt, void (*before)(void *arg), void (*use)(HaPlans *plans, void *arg),
			 void *arg)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData *volatile error = NULL;
	List *queries;
	Oid user;
	int security;
	int limits = ha_limit_depth();

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		GetUserIdAndSecContext(&user, &security);
		(void) NewGUCNestLevel();
		SetUserIdAndSecContext(plans->statement->userid, security | RESTRICTED);
		pin_settings(plans);
		ha_limit_begin(HA_EXPLAIN_LIMIT_MS);
		if (before != NULL)
			before(arg);
		ha_explain_guard_begin(user, plans->statement->relations_max);
		plans->text = ha_explain_text(attempt->regrouped ? ha_explain_text_regrouped(plans->statement->text) :
														   plans->statement->text);
		queries = analyze(plans, attempt);
		SetUserIdAndSecContext(NOBODY, security | RESTRICTED);
		ha_explain_guard_analyzed();
		plan(plans, attempt, queries);
		use(plans, arg);
		ha_limit_end(limits);
		if (ha_limit_passed())
			CHECK_FOR_INTERRUPTS();
	}
	PG_CATCH();
	{
		ha_explain_guard_end();
		ha_limit_end(limits);
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	ha_explain_guard_end();
	RollbackAndReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	return error;
}

/* ---- Types of parameters that the text does not tell ---- */

static bool
stands_after(const char *text, const char *word, int number)
{
	for (const char *at = text; (at = strcasestr(at, word)) != NULL;)
	{
		at += strlen(word);
		at += strspn(at, " \t\r\n");
		if (at[0] == '$' && strtol(at + 1, NULL, 10) == number)
			return true;
	}
	return false;
}

/* Of the parameters of that type, those that follow the word `after`; NULL: all. */
static bool
guess(Attempt *attempt, Oid known_as, const char *after, Oid type)
{
	bool guessed = false;

	for (int i = 0; i < attempt->count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		if (attempt->types[i] == known_as && (after == NULL || stands_after(attempt->text, after, i + 1)))
		{
			attempt->types[i] = type;
			if (i < attempt->assumed_count)
				attempt->assumed[i] = type;
			guessed = true;
		}
	}
	return guessed;
}

/* sum(CASE ... THEN 1 ELSE 0 END) and current_date - 7, beside real strings and dates. */
static bool
guess_numbers(Attempt *attempt, const ErrorData *error)
{
	if (error->message == NULL || strlen(attempt->text) > 20000) /* it is read once for each parameter */
		return false;
	if (strstr(error->message, "(text)") != NULL)
		return guess(attempt, TEXTOID, "then", INT4OID) + guess(attempt, TEXTOID, "else", INT4OID) > 0;
	return strstr(error->message, "text") == NULL && guess(attempt, DATEOID, "-", INT4OID);
}

static bool
is_about_types(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_AMBIGUOUS_FUNCTION || error->sqlerrcode == ERRCODE_AMBIGUOUS_PARAMETER ||
		error->sqlerrcode == ERRCODE_INDETERMINATE_DATATYPE || error->sqlerrcode == ERRCODE_UNDEFINED_FUNCTION ||
		error->sqlerrcode == ERRCODE_DATATYPE_MISMATCH;
}

/*
 * True when the error may be cured by a type: integer for what is added or listed, text for what takes anything. A
 * constant in a list of its own, as in VALUES or in a subquery, becomes text when nothing says otherwise: where that
 * fits nothing it was a number.
 */
static bool
guess_types(Attempt *attempt, const ErrorData *error)
{
	if (is_about_types(error) && !attempt->infers)
		return attempt->infers = true;
	switch (error->sqlerrcode)
	{
		case ERRCODE_AMBIGUOUS_PARAMETER: /* In "$1 IS NULL OR id = $1" the parser has learned the type too late. */
			return !attempt->repeated && (attempt->repeated = true);
		case ERRCODE_AMBIGUOUS_FUNCTION:
			return guess(attempt, UNKNOWNOID, NULL, INT4OID);
		case ERRCODE_INDETERMINATE_DATATYPE:
			return guess(attempt, UNKNOWNOID, NULL, TEXTOID);
		case ERRCODE_UNDEFINED_FUNCTION:
		case ERRCODE_DATATYPE_MISMATCH:
			if (guess_numbers(attempt, error))
				return true;
			attempt->last = true;
			return guess(attempt, TEXTARRAYOID, NULL, INT4ARRAYOID) || guess(attempt, TEXTOID, NULL, INT4OID) ||
				guess(attempt, DATEOID, NULL, INT4OID);
		case ERRCODE_GROUPING_ERROR:
			if (attempt->regrouped)
				return false;
			ha_explain_note(&attempt->note,
							"expressions that resemble a GROUP BY expression are assumed to have the same "
							"constants");
			return attempt->regrouped = true;
		default:
			return false;
	}
}

/* The text does not say whether $1 was 5 or 5.0, and the plans of the two differ widely. */
static void
note_integers(Attempt *attempt)
{
	bool some = false;

	for (int i = 0; i < attempt->count; i++)
		some |= attempt->types[i] == INT2OID || attempt->types[i] == INT4OID || attempt->types[i] == INT8OID;
	if (some)
		ha_explain_note(&attempt->note,
						"parameters compared with an integer are assumed to be integers: a value such as "
						"5.0 would not use an index");
}

static void
note_types(Attempt *attempt)
{
	int count = 0;

	for (int i = 0; i < attempt->assumed_count; i++)
	{
		if (OidIsValid(attempt->assumed[i]) && ++count <= NOTED_TYPES_MAX)
			ha_explain_note(&attempt->note,
							psprintf("$%d is assumed to be of type %s", i + 1,
									 format_type_extended(attempt->assumed[i], -1, FORMAT_TYPE_ALLOW_INVALID)));
	}
	if (count > NOTED_TYPES_MAX)
		ha_explain_note(&attempt->note,
						psprintf("further parameters with an assumed type: %d", count - NOTED_TYPES_MAX));
}

/* PostgreSQL's message alone would puzzle a reader who knows that the statement has run. */
static char *
reason_of(const ErrorData *error, const Attempt *attempt)
{
	const char *message = error->message != NULL ? error->message : "unknown error";

	if (is_about_types(error) && attempt->count > 0)
		return psprintf("%s: the cause may be the type of a parameter that replaces a constant", message);
	switch (error->sqlerrcode)
	{
		case ERRCODE_GROUPING_ERROR:
		case ERRCODE_INVALID_COLUMN_REFERENCE:
			return psprintf("%s: pg_stat_statements replaced constants with parameters, so two equal expressions now "
							"differ; the statement could be planned if GROUP BY or ORDER BY used the column's number "
							"or name",
							message);
		case ERRCODE_UNDEFINED_TABLE:
			return psprintf("%s: it may be a temporary table, or have been dropped or renamed", message);
		case ERRCODE_UNDEFINED_COLUMN:
			return psprintf("%s: the table may have changed, or the name is a variable of a function", message);
		case ERRCODE_SYNTAX_ERROR:
			return psprintf("%s: the text that pg_stat_statements keeps is not valid SQL", message);
		case ERRCODE_LOCK_NOT_AVAILABLE:
			return pstrdup("another session holds a lock on a table or index of the statement");
		default:
			return pstrdup(message);
	}
}

char *
ha_explain_plan(const HaStatement *statement, void (*use)(HaPlans *plans, void *arg), void *arg, char **note)
{
	return ha_explain_plan_after(statement, NULL, use, arg, note);
}

char *
ha_explain_plan_after(const HaStatement *statement, void (*before)(void *arg), void (*use)(HaPlans *plans, void *arg),
					  void *arg, char **note)
{
	MemoryContext result = CurrentMemoryContext;
	MemoryContext context = AllocSetContextCreate(result, "plans of one statement", ALLOCSET_DEFAULT_SIZES);
	Attempt attempt = {.text = statement->text};
	ErrorData *error = NULL;
	ErrorData *first = NULL;
	char *reason = NULL;

	MemoryContextSwitchTo(context);
	initStringInfo(&attempt.note);
	for (int i = 0; i < ATTEMPTS_MAX; i++)
	{
		HaPlans plans = {.statement = statement, .result = result};
		int assumed = attempt.note.len;

		error = attempt_once(&plans, &attempt, before, use, arg);
		if (error == NULL)
			break;
		if (ha_limit_was(error))
		{
			error->message = psprintf("planning took longer than %d s", HA_EXPLAIN_LIMIT_MS / 1000);
			break;
		}
		attempt.note.data[attempt.note.len = assumed] = '\0';
		if (attempt.last)
			error = first;
		first = error;
		if (attempt.last || !guess_types(&attempt, error))
			break;
	}
	ha_explain_timed_out = error != NULL &&
		(error->sqlerrcode == ERRCODE_QUERY_CANCELED || error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE);
	note_types(&attempt);
	note_integers(&attempt);
	MemoryContextSwitchTo(result);
	*note = pstrdup(attempt.note.data);
	if (error != NULL)
		reason = reason_of(error, &attempt);
	MemoryContextDelete(context);
	return reason;
}
