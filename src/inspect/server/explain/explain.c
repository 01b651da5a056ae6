/*
 * explain.c: haops.explain(): the plan of a statement of pg_stat_statements, one row for each role that ran it.
 * parts.h explains why this gives nobody additional rights.
 *
 * The rights of the caller decide which texts are visible: pg_stat_statements is read first. Statements of superusers
 * are planned for superusers only, because the estimates reveal data of all tables.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"
#include "runtime/server/row.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/partition.h"
#include "catalog/pg_aggregate.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "commands/explain.h"
#include "commands/extension.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "inspect/server/statements_library.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "nodes/pg_list.h"
#include "runtime/server/catalog_version.h"
#include "runtime/server/embedded/embedded.h"
#include "runtime/server/sql_function.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/syscache.h"

#include HA_EXPLAIN_STATE_HEADER

HA_SQL_FUNCTION(ha_api_explain);

#define FROM_COUNTERS \
	"SELECT DISTINCT ON (r.dbid, r.userid) r.userid, r.dbid, r.query," \
	" pg_catalog.max(pg_catalog.float8div(pg_catalog.float8pl(r.shared_blks_hit, r.shared_blks_read)," \
	" greatest(r.calls, 1))) OVER w AS blocks, pg_catalog.max(r.temp_blks_written) OVER w AS spilled" \
	" FROM haops_internal.statement_counters(true) AS c(counters)" \
	" CROSS JOIN LATERAL pg_catalog.jsonb_to_record(c.counters)" \
	" AS r(userid oid, dbid oid, queryid bigint, query text, calls pg_catalog.float8," \
	" shared_blks_hit pg_catalog.float8, shared_blks_read pg_catalog.float8, temp_blks_written bigint)" \
	" WHERE r.queryid = $1 WINDOW w AS (PARTITION BY r.dbid, r.userid) ORDER BY r.dbid, r.userid, r.query"

/* After a failover, a reset or an eviction. A text near the limit of 4000 bytes may have been cut. */
#define FROM_HISTORY \
	"SELECT a.oid AS userid, d.oid AS dbid, max(h.query) FILTER (WHERE octet_length(convert_to(h.query, 'UTF8'))" \
	" < 3990) AS query, max((h.blocks_hit + h.blocks_read) / greatest(h.calls, 1)) AS blocks," \
	" max(h.temp_blocks) AS spilled FROM haops_internal.statement_costs('-infinity', 'infinity', false, true) AS h" \
	" JOIN pg_database AS d ON d.datname = current_database() LEFT JOIN pg_roles AS a ON a.rolname = h.user" \
	" WHERE h.queryid = $1 GROUP BY 1, 2"

#define FROM_ROLE "SELECT oid '%u' AS userid, oid '%u' AS dbid, '' AS query, 0 AS blocks, 0 AS spilled"

/* A role's own path for a database counts before its path for all, and both before the database's. */
#define STATEMENTS \
	"SELECT s.userid, s.dbid, a.rolname, d.datname, coalesce(p.path, '\"$user\", public'), s.query," \
	" s.blocks, s.spilled FROM (%s) AS s" \
	" LEFT JOIN pg_catalog.pg_roles AS a ON a.oid = s.userid" \
	" LEFT JOIN pg_catalog.pg_database AS d ON d.oid = s.dbid" \
	" LEFT JOIN LATERAL (SELECT pg_catalog.substr(l.line, 13) AS path" \
	" FROM pg_catalog.pg_db_role_setting AS o CROSS JOIN LATERAL pg_catalog.unnest(o.setconfig) AS l(line)" \
	" WHERE o.setrole IN (0, s.userid) AND o.setdatabase IN (0, s.dbid) AND l.line LIKE 'search_path=%%'" \
	" ORDER BY o.setrole = 0, o.setdatabase = 0 LIMIT 1) AS p ON true" \
	" ORDER BY s.dbid <> %u, d.datname, a.rolname, s.userid"

/* ---- Which statements ---- */

static void
fill(HaStatement *statement, HeapTuple tuple, TupleDesc tupdesc, MemoryContext context)
{
	char *value[8];
	bool isnull;

	for (int i = 0; i < 8; i++)
	{
		value[i] = SPI_getvalue(tuple, tupdesc, i + 1);
		value[i] = value[i] != NULL ? MemoryContextStrdup(context, value[i]) : NULL;
	}
	statement->userid = DatumGetObjectId(SPI_getbinval(tuple, tupdesc, 1, &isnull));
	statement->dbid = DatumGetObjectId(SPI_getbinval(tuple, tupdesc, 2, &isnull));
	statement->user = value[2];
	statement->database = value[3];
	statement->search_path = value[4];
	statement->text = value[5];
	statement->blocks = value[6] != NULL ? strtod(value[6], NULL) : 0;
	statement->spilled = value[7] == NULL || strcmp(value[7], "0") != 0;
}

/* Those of this database come first. */
static SPITupleTable *
read_from(const char *source, int64 queryid)
{
	Oid type = INT8OID;
	Datum value = Int64GetDatum(queryid);

	if (SPI_execute_with_args(ha_embedded_expand(psprintf(STATEMENTS, source, MyDatabaseId)), 1, &type, &value, NULL,
							  true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read the statement");
	return SPI_tuptable;
}

static SPITupleTable *
find_statements(int64 queryid)
{
	SPITupleTable *counted = read_from(FROM_COUNTERS, queryid);
	SPITupleTable *recorded;
	bool isnull;

	if (counted->numvals > 0 &&
		DatumGetObjectId(SPI_getbinval(counted->vals[0], counted->tupdesc, 2, &isnull)) == MyDatabaseId)
		return counted;
	if (!has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS))
		return counted;
	recorded = read_from(FROM_HISTORY, queryid);
	return recorded->numvals > 0 ? recorded : counted;
}

/* Returns NULL if the library has no entry for this database that the caller may see. */
static HaStatement *
read_library(int64 queryid, int *count)
{
	List *entries = ha_explain_library_read(queryid);
	HaStatement *statements;

	if (entries == NIL)
		return NULL;
	*count = list_length(entries);
	statements = palloc(sizeof(HaStatement) * *count);
	for (int i = 0; i < *count; i++)
	{
		const HaStatement *entry = list_nth(entries, i);

		statements[i] = ha_explain_statement_of(entry->userid, entry->text);
		statements[i].blocks = entry->blocks;
		statements[i].spilled = entry->spilled;
	}
	return statements;
}

HaStatement *
ha_explain_read(int64 queryid, int *count)
{
	MemoryContext context = CurrentMemoryContext;
	bool installed = OidIsValid(get_extension_oid("pg_stat_statements", true));
	HaStatement *statements;
	HaStatement *counted = NULL;
	SPITupleTable *rows;

	ha_catalog_require_supported();
	SPI_connect();
	rows = find_statements(queryid);
	*count = (int) rows->numvals;
	statements = MemoryContextAllocZero(context, sizeof(HaStatement) * rows->numvals);
	for (int i = 0; i < *count; i++)
		fill(&statements[i], rows->vals[i], rows->tupdesc, context);
	SPI_finish();
	if (!installed && ha_statements_are_counted() && (*count == 0 || statements[0].text == NULL))
		counted = read_library(queryid, count);
	if (*count == 0 && !installed && !ha_catalog_is_embedded && !ha_statements_are_counted())
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("pg_stat_statements is not installed in database \"%s\"", get_database_name(MyDatabaseId)),
				errhint("Add pg_stat_statements to shared_preload_libraries, restart the server, and run CREATE "
						"EXTENSION pg_stat_statements."));
	if (*count == 0)
		ereport(ERROR, errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("no statement has the queryid %lld", (long long) queryid),
				errhint("See haops_brief.slow_statements. The entry may have been evicted or reset. Statements of"
						" other roles are visible to members of pg_read_all_stats."));
	return counted != NULL ? counted : statements;
}

HaStatement
ha_explain_statement_of(Oid user, const char *text)
{
	MemoryContext context = CurrentMemoryContext;
	HaStatement statement = {0};

	SPI_connect();
	if (SPI_execute(psprintf(STATEMENTS, psprintf(FROM_ROLE, user, MyDatabaseId), MyDatabaseId), true, 1) !=
			SPI_OK_SELECT ||
		SPI_processed == 0)
		elog(ERROR, "could not read the settings of a role");
	fill(&statement, SPI_tuptable->vals[0], SPI_tuptable->tupdesc, context);
	SPI_finish();
	statement.text = pstrdup(text);
	return statement;
}

char *
ha_explain_forbidden(const HaStatement *statement)
{
	if (statement->dbid != MyDatabaseId)
		return statement->database == NULL ?
			"the statement ran in a database that was dropped" :
			psprintf("the statement ran in database \"%s\": connect to that database", statement->database);
	if (statement->user == NULL)
		return "the role that ran the statement was dropped";
	if (superuser_arg(statement->userid) && !superuser())
		return "a superuser ran the statement: only a superuser can see its plan";
	if (statement->text == NULL)
		return "pg_stat_statements no longer has the text of the statement";
	return NULL;
}

char *
ha_explain_user(const HaStatement *statement)
{
	return statement->user != NULL ? statement->user : psprintf("%u", statement->userid);
}

/* ---- The plan as text ---- */

/* The aggregate of a user may be declared with a polymorphic type, which stands for any. */
static bool
has_foreign_value(HeapTuple aggregate, Oid type, int column)
{
	bool of_user = ((Form_pg_aggregate) GETSTRUCT(aggregate))->aggfnoid >= FirstUnpinnedObjectId;

	return (type >= FirstUnpinnedObjectId || (IsPolymorphicType(type) && of_user)) &&
		!heap_attisnull(aggregate, column, NULL);
}

/* The first value of an aggregate is read when the plan starts, and the type may be one whose CHECK runs then. */
static bool
refuse_first_value(Node *node, void *context)
{
	Oid aggregate;
	HeapTuple tuple;

	if (node == NULL)
		return false;
	aggregate = IsA(node, Aggref) ? ((Aggref *) node)->aggfnoid :
		IsA(node, WindowFunc)	  ? ((WindowFunc *) node)->winfnoid :
									InvalidOid;
	tuple = SearchSysCache1(AGGFNOID, ObjectIdGetDatum(aggregate));
	if (HeapTupleIsValid(tuple))
	{
		Form_pg_aggregate form = (Form_pg_aggregate) GETSTRUCT(tuple);

		if (has_foreign_value(tuple, form->aggtranstype, Anum_pg_aggregate_agginitval) ||
			has_foreign_value(tuple, form->aggmtranstype, Anum_pg_aggregate_aggminitval))
			ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("showing the plan could execute a function, to read the initial value of aggregate %s",
						   format_procedure_qualified(aggregate)));
		ReleaseSysCache(tuple);
	}
	return expression_tree_walker(node, refuse_first_value, context);
}

/* Before 16 partitions would be pruned by values that are not known. */
static void
make_ready(Plan *plan)
{
	ListCell *cell;

	if (IsA(plan, Append))
		ha_explain_forget_pruning((Append *) plan);
	else if (IsA(plan, MergeAppend))
		ha_explain_forget_pruning((MergeAppend *) plan);
	else if (IsA(plan, Agg) || IsA(plan, WindowAgg))
	{
		(void) refuse_first_value((Node *) plan->targetlist, NULL);
		(void) refuse_first_value((Node *) plan->qual, NULL);
	}
	foreach (cell, ha_explain_children(plan))
		make_ready(lfirst(cell));
}

List *
ha_explain_children(Plan *plan)
{
	List *children = NIL;

	check_stack_depth();
	if (IsA(plan, Append))
		children = list_copy(((Append *) plan)->appendplans);
	else if (IsA(plan, MergeAppend))
		children = list_copy(((MergeAppend *) plan)->mergeplans);
	else if (IsA(plan, SubqueryScan))
		children = list_make1(((SubqueryScan *) plan)->subplan);
	else if (IsA(plan, CustomScan))
		children = list_copy(((CustomScan *) plan)->custom_plans);
	if (plan->lefttree != NULL)
		children = lappend(children, plan->lefttree);
	if (plan->righttree != NULL)
		children = lappend(children, plan->righttree);
	return children;
}

void
ha_explain_print(HaPlans *plans, void *arg)
{
	StringInfo out = arg;
	ListCell *cell;

	foreach (cell, plans->plans)
	{
		PlannedStmt *planned = lfirst_node(PlannedStmt, cell);
		ExplainState *state = NewExplainState();
		ListCell *sub;

		make_ready(planned->planTree);
		foreach (sub, planned->subplans)
		{
			if (lfirst(sub) != NULL)
				make_ready(lfirst(sub));
		}
		ha_explain_set_generic(state);
		state->costs = !plans->statement->hides_estimates;
		ha_explain_guard_allow_start();
		ha_explain_one_plan(planned, state, plans->text);
		appendStringInfo(out, "%s%s", out->len > 0 ? "\n" : "", state->str->data);
	}
	if (out->len > 0 && out->data[out->len - 1] == '\n')
		out->data[--out->len] = '\0';
}

typedef struct Shown
{
	StringInfoData plan;
	char *search_path;
} Shown;

static void
show(HaPlans *plans, void *arg)
{
	Shown *shown = arg;

	ha_explain_print(plans, &shown->plan);
	shown->search_path = MemoryContextStrdup(plans->result, plans->search_path);
}

/* haops.explain(queryid bigint) */
Datum
ha_api_explain(PG_FUNCTION_ARGS)
{
	int count;
	HaStatement *statements = ha_explain_read(PG_GETARG_INT64(0), &count);

	InitMaterializedSRF(fcinfo, 0);
	for (int i = 0; i < count; i++)
	{
		HaStatement *statement = &statements[i];
		Shown shown = {.search_path = statement->search_path};
		HaRow row = {0};
		char *note = "";
		char *reason = ha_explain_forbidden(statement);

		initStringInfo(&shown.plan);
		if (reason == NULL)
			reason = ha_explain_plan(statement, show, &shown, &note);
		ha_row_add_text(&row, ha_explain_user(statement));
		ha_row_add_text(&row, statement->database);
		ha_row_add_text(&row, reason == NULL ? "planned" : "refused");
		ha_row_add_text(&row, reason == NULL ? shown.plan.data : NULL);
		ha_row_add_text(&row, reason == NULL ? note : reason);
		ha_row_add_text(&row, shown.search_path);
		ha_row_add_text(&row, statement->text);
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}
