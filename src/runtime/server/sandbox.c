/*
 * sandbox.c: see sandbox.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/sandbox.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_statistic_ext.h"
#include "executor/executor.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/planner.h"
#include HA_TABLE_HOOK_HEADER
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "runtime/server/hook.h"
#include "runtime/server/ranges.h"
#include "runtime/server/reach.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/plancache.h"
#include "utils/regproc.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#define NAMED_MAX 256

static planner_hook_type saved_planner = NULL;
static object_access_hook_type saved_object_access = NULL;
static needs_fmgr_hook_type saved_needs_fmgr = NULL;
static fmgr_hook_type saved_fmgr = NULL;
static ExecutorStart_hook_type saved_start = NULL;
static ha_table_hook_type saved_table = NULL;
static bool analyzing = false;	 /* the query is neither planned nor started yet */
static bool of_stranger = false; /* a query is being planned that reads a table of a third role */
static int depth = 0;			 /* At 0 the hooks only pass calls on. A rule may call haops.preview_alert(). */
static Oid owner;				 /* of the outermost rule */
static Oid named[NAMED_MAX];	 /* the stable and the acting functions in the queries of the rule */
static int named_count;
static bool names_acting;	   /* is one of the latter among them? */
static const FmgrInfo *inside; /* the call of such a function, in a trusted language, that the planner is making */
static const char *own_text;   /* of the innermost rule's query; NULL = any */

/* An immutable function in the check of a domain may run a query, while the rule's own is still being analyzed. */
static void
end_analysis(const char *text)
{
	if (own_text == NULL || (text != NULL && strcmp(text, own_text) == 0))
		analyzing = false;
}

static bool
is_named(Oid function)
{
	for (int i = 0; i < named_count; i++)
	{
		if (named[i] == function)
			return true;
	}
	return false;
}

/* Also what a rule's own functions call; and what tells a time, as their default arguments mostly do. */
static bool
may_estimate_by(Oid function)
{
	return func_volatile(function) == PROVOLATILE_IMMUTABLE || inside != NULL ||
		(func_volatile(function) == PROVOLATILE_STABLE && is_named(function)) || function == F_NOW ||
		function == F_TIMESTAMPTZ_MI_INTERVAL || function == F_DATE_TRUNC_TEXT_TIMESTAMPTZ;
}

static bool
note_named(Oid function, void *context)
{
	if (named_count < NAMED_MAX && !is_named(function) &&
		(func_volatile(function) == PROVOLATILE_STABLE || ha_reach_acts(function)))
		named[named_count++] = function;
	names_acting = names_acting || ha_reach_acts(function);
	return false;
}

/* Of a query as it stands. It looks into no type: their checks are not the rule's. */
static bool
note_all_named(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, note_all_named, context, 0);
	return check_functions_in_node(node, note_named, NULL) || expression_tree_walker(node, note_all_named, context);
}

static bool
is_of_stranger(Oid function)
{
	HeapTuple tuple;
	bool stranger = false;

	if (function < FirstUnpinnedObjectId)
		return false;
	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	if (HeapTupleIsValid(tuple))
	{
		Oid author = ((Form_pg_proc) GETSTRUCT(tuple))->proowner;

		stranger = author != owner && !superuser_arg(author);
		ReleaseSysCache(tuple);
	}
	return stranger;
}

/* A function that is watched is not inlined, either: its tables and calls would get into the plan unseen. */
static bool
watch_strangers(Oid function)
{
	if (saved_needs_fmgr != NULL && saved_needs_fmgr(function))
		return true;
	return depth > 0 &&
		(of_stranger || is_of_stranger(function) ||
		 (function >= FirstNormalObjectId &&
		  (get_func_retset(function) || func_volatile(function) == PROVOLATILE_VOLATILE)));
}

/* Also for the planner's estimates, the input of types and the CHECKs of domains. */
static void
refuse_strangers(FmgrHookEventType event, FmgrInfo *info, Datum *arg)
{
	if (event == FHET_START && depth > 0 && is_of_stranger(info->fn_oid))
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("a rule cannot call function %s, which is owned by neither the rule's owner nor a superuser",
					   format_procedure_qualified(info->fn_oid)));
	if (event == FHET_START && of_stranger && inside == NULL && is_named(info->fn_oid) &&
		ha_reach_is_trusted(info->fn_oid))
		inside = info;
	else if (event != FHET_START && inside == info)
		inside = NULL;
	if (saved_fmgr != NULL)
		saved_fmgr(event, info, arg);
}

/* The planner evaluates what is constant in them. */
static bool
has_statistics_of_expressions(Oid table)
{
	Relation relation = table_open(table, AccessShareLock);
	bool found = false;
	ListCell *cell;

	foreach (cell, RelationGetStatExtList(relation))
	{
		HeapTuple tuple = SearchSysCache1(STATEXTOID, ObjectIdGetDatum(lfirst_oid(cell)));

		if (!HeapTupleIsValid(tuple))
			continue;
		found = found || !heap_attisnull(tuple, Anum_pg_statistic_ext_stxexprs, NULL);
		ReleaseSysCache(tuple);
	}
	table_close(relation, AccessShareLock);
	return found;
}

/*
 * Does the relation run code of somebody who is neither the rule's owner nor a superuser? Built-in functions may look
 * for no cancel, and a foreign server may never answer: nobody could end such a query, and on a standby it would hold
 * up replay.
 */
static const char *
strange_code_of(Oid relation, bool has_policy)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relation));
	const char *code = NULL;
	bool stranger;
	char kind;

	if (!HeapTupleIsValid(tuple))
		return NULL;
	kind = ((Form_pg_class) GETSTRUCT(tuple))->relkind;
	stranger = ((Form_pg_class) GETSTRUCT(tuple))->relowner != owner &&
		!superuser_arg(((Form_pg_class) GETSTRUCT(tuple))->relowner);
	of_stranger = of_stranger || stranger;
	if (stranger && kind == RELKIND_VIEW)
		code = "view";
	else if (stranger && kind == RELKIND_FOREIGN_TABLE)
		code = "foreign table";
	else if (stranger && has_policy)
		code = "row-level security policy of";
	ReleaseSysCache(tuple);
	if (code == NULL && stranger && has_statistics_of_expressions(relation))
		code = "extended statistics of";
	return code;
}

/* Of a relation of the query, and of its partitions and children, which the planner adds. */
static void
refuse_strange_relation(Oid relation, bool has_policy)
{
	List *all = list_make1_oid(relation);
	ListCell *cell;

	if (relation >= FirstNormalObjectId && has_subclass(relation))
		all = find_all_inheritors(relation, AccessShareLock, NULL);
	foreach (cell, all)
	{
		const char *code = strange_code_of(lfirst_oid(cell), has_policy);

		if (code != NULL)
			ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("a rule cannot use the %s %s, which is owned by neither the rule's owner nor a "
						   "superuser",
						   code,
						   quote_qualified_identifier(get_namespace_name(get_rel_namespace(lfirst_oid(cell))),
													  get_rel_name(lfirst_oid(cell)))));
	}
}

static bool refuse_strange_code(Node *node, void *context);

/* Built-in functions such as query_to_xml() read whatever the rule may. Those that are immutable read nothing. */
static void
refuse_mutable_checks(Oid domain)
{
	DomainConstraintRef *checks = palloc(sizeof(DomainConstraintRef));
	ListCell *cell;

	InitDomainConstraintRef(domain, checks, CurrentMemoryContext, false);
	foreach (cell, checks->constraints)
	{
		Node *check = (Node *) ((DomainConstraintState *) lfirst(cell))->check_expr;

		(void) refuse_strange_code(check, NULL); /* it may make values of other domains */
		if (contain_mutable_functions(check))
			ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("a rule cannot create a value of domain %s, whose check constraint is not immutable",
						   format_type_be(domain)));
	}
}

/* Reading a value runs the checks of all domains within it. */
static void
refuse_checks_within(Oid type)
{
	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	if (type < FirstNormalObjectId)
		return;
	if (get_typtype(type) == TYPTYPE_DOMAIN)
		refuse_mutable_checks(type);
	type = getBaseType(type);
	refuse_checks_within(get_element_type(type));
	refuse_checks_within(get_range_subtype(type));
	refuse_checks_within(get_multirange_range(type));
	if (get_typtype(type) == TYPTYPE_COMPOSITE)
	{
		TupleDesc row = lookup_rowtype_tupdesc_copy(type, -1);

		for (int i = 0; i < row->natts; i++)
			refuse_checks_within(TupleDescAttr(row, i)->atttypid);
	}
}

static bool
refuse_strange_code(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
	{
		if (OidIsValid(((RangeTblEntry *) node)->relid))
			refuse_strange_relation(((RangeTblEntry *) node)->relid, ((RangeTblEntry *) node)->securityQuals != NIL);
		return false;
	}
	if (IsA(node, CoerceToDomain) || IsA(node, CoerceViaIO) || IsA(node, FuncExpr))
		refuse_checks_within(exprType(node));
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, refuse_strange_code, context, QTW_EXAMINE_RTES_BEFORE);
	return expression_tree_walker(node, refuse_strange_code, context);
}

/*
 * The query comes with all views in it, and before anything of it is evaluated. The planner folds the expressions of a
 * table's indexes, constraints and partition key, and has more than one way to reach the check of a domain by them. So
 * until it has ended only immutable functions are run, and the stable ones that the rule names, for its estimates.
 */
static PlannedStmt *
plan_watched(HA_PLANNER_ARGS)
{
	bool outer = of_stranger;
	bool was_analyzing = analyzing;
	const FmgrInfo *caller = inside;
	planner_hook_type next = saved_planner != NULL ? saved_planner : standard_planner;
	PlannedStmt *plan;

	if (depth == 0)
		return ha_planner_pass(next);
	analyzing = true; /* to look at a domain's check is to fold it */
	(void) refuse_strange_code((Node *) query, NULL);
	analyzing = was_analyzing;
	(void) note_all_named((Node *) query, NULL);
	ha_ranges_look_up_again();
	end_analysis(text);
	inside = NULL;
	options &= ~CURSOR_OPT_PARALLEL_OK; /* nobody watches over a parallel worker */
	plan = ha_planner_pass(next);
	of_stranger = outer;
	inside = caller;
	return plan;
}

/* Is it more than columns, constants and PostgreSQL's own operators? */
static bool
leads_elsewhere(Node *node, void *context)
{
	bool plain;

	if (node == NULL)
		return false;
	if (IsA(node, OpExpr) || IsA(node, DistinctExpr))
		plain = ((OpExpr *) node)->opno < FirstNormalObjectId;
	else if (IsA(node, ScalarArrayOpExpr))
		plain = ((ScalarArrayOpExpr *) node)->opno < FirstNormalObjectId;
	else if (IsA(node, FuncExpr))
		plain = ((FuncExpr *) node)->funcid == F_LOWER_TEXT;
	else
		plain = IsA(node, List) || IsA(node, Var) || IsA(node, Const) || IsA(node, RelabelType) ||
			IsA(node, BoolExpr) || IsA(node, NullTest) || IsA(node, BooleanTest);
	return !plain || expression_tree_walker(node, leads_elsewhere, context);
}

/*
 * The planner evaluates the expressions of an index for its estimates, and puts them into the plan. That they are
 * immutable says little: default arguments can be changed, and domains, negators and some built-in functions lead to
 * any code. So it sees only the plain ones.
 */
static void
hide_indexes(HA_TABLE_HOOK_ARGS)
{
	ListCell *cell;

	foreach (cell, depth > 0 ? rel->indexlist : NIL)
	{
		IndexOptInfo *index = lfirst(cell);
		Node *expressions = (Node *) list_concat_copy(index->indpred, index->indexprs);

		if (contain_mutable_functions(expressions) || leads_elsewhere(expressions, NULL))
			rel->indexlist = foreach_delete_current(rel->indexlist, cell);
	}
	if (saved_table != NULL)
		ha_table_hook_pass(saved_table);
}

static void
start_watched(QueryDesc *query, int flags)
{
	end_analysis(query->sourceText);
	(saved_start != NULL ? saved_start : standard_ExecutorStart)(query, flags);
}

static void
refuse_call(Oid object)
{
	/* A literal takes its type from a column, and is checked as its owner likes. */
	if (analyzing && func_volatile(object) != PROVOLATILE_IMMUTABLE)
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("a rule cannot call function %s in the check constraint of a domain",
					   format_procedure_qualified(object)));
	if (of_stranger && !may_estimate_by(object))
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("a rule cannot call function %s while planning access to a table that another role owns",
					   format_procedure_qualified(object)),
				errhint("If the rule's own query calls the function, put the call into a subquery: (SELECT ...)."));
	/*
	 * The last line of defence. There are many ways to the check of a stranger's domain, but on none of them its
	 * functions stand in a query that the planner is given. No plan with such a function is kept, or the planner would
	 * not see it the next time.
	 */
	if (ha_reach_acts(object) && !is_named(object))
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("a rule cannot call function %s unless the call appears in its query, or in a view or "
					   "function that the query uses",
					   format_procedure_qualified(object)));
	if (object == F_CURSOR_TO_XML) /* a preview runs in somebody's session */
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("a rule cannot read cursors"));
	/* Their numbers follow one another; the functions for locks of the transaction have others. */
	if (object >= F_PG_ADVISORY_LOCK_INT8 && object <= F_PG_ADVISORY_UNLOCK_ALL)
		ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("a rule cannot acquire or release session-level advisory locks"),
				errhint("Transaction-level locks are allowed: pg_advisory_xact_lock()."));
}

static void
watch_calls(ObjectAccessType access, Oid class_id, Oid object, int sub_id, void *arg)
{
	if (depth > 0 && access == OAT_FUNCTION_EXECUTE)
		refuse_call(object);
	if (saved_object_access != NULL)
		saved_object_access(access, class_id, object, sub_id, arg);
}

void
ha_rights_begin(Oid rule_owner, const char *query)
{
	analyzing = true;
	own_text = query;
	if (depth++ > 0)
		return;
	if (MyBackendType != B_BG_WORKER)
		ResetPlanCache();
	owner = rule_owner;
	named_count = 0;
	inside = NULL;
	HA_HOOK_INSTALL(ExecutorStart_hook, start_watched, saved_start);
	HA_HOOK_INSTALL(planner_hook, plan_watched, saved_planner);
	HA_HOOK_INSTALL(ha_table_hook, hide_indexes, saved_table);
	HA_HOOK_INSTALL(object_access_hook, watch_calls, saved_object_access);
	HA_HOOK_INSTALL(needs_fmgr_hook, watch_strangers, saved_needs_fmgr);
	HA_HOOK_INSTALL(fmgr_hook, refuse_strangers, saved_fmgr);
}

void
ha_rights_suspend(bool suspend)
{
	depth = !suspend;
	of_stranger = false;
}

void
ha_rights_end(void)
{
	analyzing = false;
	own_text = NULL;
	if (--depth > 0)
		return;
	if (names_acting)
		ResetPlanCache();
	of_stranger = names_acting = false;
}

/* ---- Missing grants ---- */

typedef struct Missing
{
	Oid role;
	StringInfoData grants;
} Missing;

static void
add_grant(Missing *missing, const char *privilege, const char *object)
{
	char *grant = psprintf("GRANT %s %s TO %s", privilege, object,
						   quote_identifier(GetUserNameFromId(missing->role, false)));

	if (strstr(missing->grants.data, grant) == NULL)
		appendStringInfo(&missing->grants, "%s%s", missing->grants.len > 0 ? "; " : "", grant);
}

static bool
look_at(Node *node, Missing *missing)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeVar) && ((RangeVar *) node)->schemaname != NULL)
	{
		const RangeVar *name = (RangeVar *) node;
		Oid schema = get_namespace_oid(name->schemaname, true);
		Oid table = OidIsValid(schema) ? get_relname_relid(name->relname, schema) : InvalidOid;

		if (table < FirstNormalObjectId)
			return false;
		if (!ha_may_use_schema(schema, missing->role))
			add_grant(missing, "USAGE ON SCHEMA", quote_identifier(name->schemaname));
		if (pg_class_aclcheck(table, missing->role, ACL_SELECT) != ACLCHECK_OK &&
			pg_attribute_aclcheck_all(table, missing->role, ACL_SELECT, ACLMASK_ANY) != ACLCHECK_OK)
			add_grant(missing, "SELECT ON", quote_qualified_identifier(name->schemaname, name->relname));
	}
	return raw_expression_tree_walker(node, look_at, missing);
}

char *
ha_rights_missing(const List *statements, Oid role)
{
	Missing missing = {role};
	ListCell *cell;

	if (!has_privs_of_role(role, ROLE_PG_MONITOR) && strcmp(GetUserNameFromId(role, false), "haops_alerts") == 0)
		return pstrdup("GRANT pg_monitor TO haops_alerts");
	initStringInfo(&missing.grants);
	foreach (cell, statements)
	{
		Node *statement = lfirst_node(RawStmt, cell)->stmt;

		if (IsA(statement, SelectStmt))
			(void) look_at(statement, &missing);
	}
	return missing.grants.len > 0 ? missing.grants.data : NULL;
}
