/*
 * marker.c: the hooks that turn a marker into a call; see marker.h.
 *
 * The carrier gets the function's arguments, then its number, and last a value that is volatile if the function is. No
 * real call of the carrier has more than one argument.
 */
#include "runtime/server/compat.h"

#include "runtime/server/embedded/embedded.h"

#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/paths.h"
#include "parser/analyze.h"
#include "parser/parse_coerce.h"
#include "parser/parse_expr.h"
#include "runtime/server/catalog_version.h"
#include "runtime/server/embedded/call.h"
#include "runtime/server/embedded/marker.h"
#include "runtime/server/hook.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

#define CARRIER F_QUOTE_NULLABLE_ANYELEMENT
#define MARKER_ARGUMENTS 3	/* before the function's own */
#define CARRIER_ARGUMENTS 2 /* after them */

static post_parse_analyze_hook_type saved_analyze;
static needs_fmgr_hook_type saved_needs_fmgr;
static fmgr_hook_type saved_fmgr;
static set_rel_pathlist_hook_type saved_pathlist;

static bool
is_call_of(const Node *node, Oid function)
{
	return node != NULL && IsA(node, FuncExpr) && ((const FuncExpr *) node)->funcid == function;
}

/* ---- After parse analysis ---- */

static bool
is_constant_of(const Node *node, Oid type)
{
	return IsA(node, Const) && ((const Const *) node)->consttype == type && !((const Const *) node)->constisnull;
}

/* The arguments of a marker's inner call; NIL if the node is no marker. */
static List *
marker_arguments(const Node *node)
{
	const Node *inner = is_call_of(node, F_JSONB_POPULATE_RECORD) ? lsecond(((const FuncExpr *) node)->args) : NULL;
	List *arguments = is_call_of(inner, F_JSONB_BUILD_ARRAY_ANY) ? ((const FuncExpr *) inner)->args : NIL;

	if (list_length(arguments) < MARKER_ARGUMENTS || !is_constant_of(linitial(arguments), UNKNOWNOID) ||
		strcmp(DatumGetCString(linitial_node(Const, arguments)->constvalue), HA_MARKER_TAG) != 0 ||
		!is_constant_of(lsecond(arguments), INT4OID) || !is_constant_of(lthird(arguments), BOOLOID))
		return NIL;
	return arguments;
}

/* Adds the defaults, and gives each argument the type of its parameter. */
static List *
fit_arguments(ParseState *state, const HaScriptFunction *function, List *given)
{
	int inputs = function->inputs.nargs;
	int first_default = inputs - list_length(function->defaults);
	List *arguments = NIL;

	if (list_length(given) < first_default + function->is_variadic ||
		(list_length(given) > inputs && !function->is_variadic))
		elog(ERROR, "wrong number of arguments for %s", function->name);
	for (int i = 0; i < inputs; i++)
	{
		Node *argument = i < list_length(given) ?
			list_nth(given, i) :
			transformExpr(state, copyObject(list_nth(function->defaults, i - first_default)),
						  EXPR_KIND_FUNCTION_DEFAULT);
		Node *fitted = coerce_to_target_type(state, argument, exprType(argument), function->inputs.argtypes[i], -1,
											 COERCION_IMPLICIT, COERCE_IMPLICIT_CAST, -1);

		if (fitted == NULL)
			ereport(ERROR, errcode(ERRCODE_DATATYPE_MISMATCH),
					errmsg("argument %d of %s.%s must be of type %s", i + 1, function->schema, function->name,
						   format_type_be(function->inputs.argtypes[i])));
		arguments = lappend(arguments, fitted);
	}
	return list_concat(arguments, list_copy_tail(given, inputs));
}

/* The author of a rule can write a marker himself, so nothing in it is taken on trust. */
static void
convert_marker(ParseState *state, FuncExpr *call, List *marker)
{
	HaScriptFunction *function = ha_script_function_by_number(DatumGetInt32(lsecond_node(Const, marker)->constvalue));

	if (function == NULL ||
		(call->funcresulttype != RECORDARRAYOID &&
		 (function->returns_set || function->columns->natts > 1 ||
		  call->funcresulttype != TupleDescAttr(function->columns, 0)->atttypid)))
		elog(ERROR, "invalid call of a function of pg_haops");
	ha_script_check_grant(function);
	call->funcid = CARRIER;
	call->args = fit_arguments(state, function, list_copy_tail(marker, MARKER_ARGUMENTS));
	call->funcvariadic = function->is_variadic && DatumGetBool(lthird_node(Const, marker)->constvalue);
	if (call->funcvariadic &&
		(list_length(call->args) != function->inputs.nargs + 1 || !type_is_array(exprType(llast(call->args)))))
		ereport(ERROR, errcode(ERRCODE_DATATYPE_MISMATCH), errmsg("VARIADIC argument must be an array"));
	call->args = lappend(call->args, lsecond(marker));
	call->args = lappend(call->args,
						 function->is_volatile ? (Node *) makeFuncExpr(F_CLOCK_TIMESTAMP, TIMESTAMPTZOID, NIL,
																	   InvalidOid, InvalidOid, COERCE_EXPLICIT_CALL) :
												 makeBoolConst(false, false));
}

static bool
convert_markers(Node *node, void *state)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, convert_markers, state, 0);
	if (marker_arguments(node) != NIL)
		convert_marker(state, (FuncExpr *) node, marker_arguments(node));
	return expression_tree_walker(node, convert_markers, state);
}

static void
after_analysis(ParseState *state, Query *query, HA_JUMBLE_STATE *jumble)
{
	if (query->commandType == CMD_SELECT)
		(void) convert_markers((Node *) query, state);
	if (saved_analyze != NULL)
		saved_analyze(state, query, jumble);
}

/* ---- Planning and execution ---- */

/* The function that the node calls through the carrier; NULL for any other node. */
static HaScriptFunction *
carried_by(const Node *node)
{
	const List *arguments = is_call_of(node, CARRIER) ? ((const FuncExpr *) node)->args : NIL;

	if (list_length(arguments) < CARRIER_ARGUMENTS)
		return NULL;
	return ha_script_function_by_number(
		DatumGetInt32(list_nth_node(Const, arguments, list_length(arguments) - CARRIER_ARGUMENTS)->constvalue));
}

/* The planner expects few rows of unnest(), and would join 100,000 tables in nested loops. */
static void
estimate_rows(PlannerInfo *root, RelOptInfo *rel, Index number, RangeTblEntry *entry)
{
	const Node *call = entry->rtekind == RTE_FUNCTION ? linitial_node(RangeTblFunction, entry->functions)->funcexpr :
														NULL;
	const HaScriptFunction *function = is_call_of(call, F_UNNEST_ANYARRAY) ?
		carried_by(linitial(((const FuncExpr *) call)->args)) :
		NULL;
	ListCell *cell;

	if (function != NULL && rel->rows > 0)
	{
		double factor = (function->returns_set ? function->rows : 1) / rel->tuples;

		rel->tuples *= factor;
		rel->rows = clamp_row_est(rel->rows * factor);
		foreach (cell, rel->pathlist)
		{
			Path *path = lfirst(cell);

			path->rows = clamp_row_est(path->rows * factor);
			path->total_cost = path->startup_cost + (path->total_cost - path->startup_cost) * factor;
		}
	}
	if (saved_pathlist != NULL)
		saved_pathlist(root, rel, number, entry);
}

static Datum
carry(PG_FUNCTION_ARGS)
{
	return ha_embedded_call(carried_by(fcinfo->flinfo->fn_expr), fcinfo, PG_NARGS() - CARRIER_ARGUMENTS);
}

static bool
needs_fmgr(Oid function)
{
	return function == CARRIER || (saved_needs_fmgr != NULL && saved_needs_fmgr(function));
}

static void
redirect_carrier(FmgrHookEventType event, FmgrInfo *info, Datum *arg)
{
	if (event == FHET_START && info->fn_oid == CARRIER && carried_by(info->fn_expr) != NULL)
		info->fn_addr = carry;
	if (saved_fmgr != NULL)
		saved_fmgr(event, info, arg);
}

void
ha_embedded_begin(void)
{
	if (ha_catalog_is_embedded)
		return;
	ha_catalog_is_embedded = true;
	ha_catalog_embedded_value = ha_embedded_value;
	/* The context of an error would fill the log with expanded queries. */
	SetConfigOption("log_error_verbosity", "terse", PGC_SUSET, PGC_S_SESSION);
	HA_HOOK_INSTALL(post_parse_analyze_hook, after_analysis, saved_analyze);
	HA_HOOK_INSTALL(needs_fmgr_hook, needs_fmgr, saved_needs_fmgr);
	HA_HOOK_INSTALL(fmgr_hook, redirect_carrier, saved_fmgr);
	HA_HOOK_INSTALL(set_rel_pathlist_hook, estimate_rows, saved_pathlist);
}
