/*
 * statistics.c: the planner gets only those values of the statistics that pg_stats would show to whoever asks.
 *
 * A statement is planned with the rights of the role that ran it. But its names may by now be views, tables or
 * operators of the one who asks, and estimates and errors would tell him the values one by one. Numbers stay: distinct
 * values, nulls, widths, correlation, the share of a flag. A plan for unknown parameters uses little else.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "access/htup_details.h"
#include "catalog/index.h"
#include "catalog/pg_statistic.h"
#include "runtime/server/hook.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rls.h"
#include "utils/selfuncs.h"
#include "utils/syscache.h"

#define MANY_ROWS 10000

static Oid asker; /* While it is invalid, the hooks only pass calls on. */
static get_relation_stats_hook_type saved_relation = NULL;
static get_index_stats_hook_type saved_index = NULL;

bool
ha_explain_statistics_open(Oid table)
{
	return pg_class_aclcheck(table, asker, ACL_SELECT) == ACLCHECK_OK &&
		check_enable_rls(table, asker, true) != RLS_ENABLED;
}

/* "WHERE failed" has no parameter, and its plan depends on how often that is so. Of few rows that would be values. */
static bool
is_flag_of_many(Oid relation, AttrNumber column, double nulls)
{
	HeapTuple tuple = get_atttype(relation, column) == BOOLOID ?
		SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(relation)) :
		NULL;

	return HeapTupleIsValid(tuple) && ((Form_pg_class) GETSTRUCT(tuple))->reltuples * (1 - nulls) >= MANY_ROWS &&
		((Form_pg_class) GETSTRUCT(tuple))->relkind != RELKIND_INDEX;
}

static bool
give_numbers(Oid relation, AttrNumber column, bool inherited, VariableStatData *data)
{
	HeapTuple tuple = SearchSysCacheCopy3(STATRELATTINH, ObjectIdGetDatum(relation), Int16GetDatum(column),
										  BoolGetDatum(inherited));

	if (HeapTupleIsValid(tuple) &&
		!is_flag_of_many(relation, column, ((Form_pg_statistic) GETSTRUCT(tuple))->stanullfrac))
	{
		int16 *kind = (int16 *) ((char *) GETSTRUCT(tuple) + offsetof(FormData_pg_statistic, stakind1));

		for (int i = 0; i < STATISTIC_NUM_SLOTS; i++)
			kind[i] = kind[i] == STATISTIC_KIND_CORRELATION ? kind[i] : 0;
	}
	data->statsTuple = tuple;
	data->freefunc = heap_freetuple;
	data->acl_ok = false;
	return true;
}

static bool
of_relation(PlannerInfo *root, RangeTblEntry *entry, AttrNumber column, VariableStatData *data)
{
	if (OidIsValid(asker) && entry->rtekind == RTE_RELATION && !ha_explain_statistics_open(entry->relid))
		return give_numbers(entry->relid, column, entry->inh, data);
	return saved_relation != NULL && saved_relation(root, entry, column, data);
}

static bool
of_index(PlannerInfo *root, Oid index, AttrNumber column, VariableStatData *data)
{
	Oid table = OidIsValid(asker) ? IndexGetRelation(index, true) : InvalidOid; /* one of HypoPG is in no catalog */

	if (OidIsValid(table) && !ha_explain_statistics_open(table))
		return give_numbers(index, column, false, data);
	return saved_index != NULL && saved_index(root, index, column, data);
}

void
ha_explain_statistics_begin(Oid who_asks)
{
	asker = who_asks;
	HA_HOOK_INSTALL(get_relation_stats_hook, of_relation, saved_relation);
	HA_HOOK_INSTALL(get_index_stats_hook, of_index, saved_index);
}

void
ha_explain_statistics_end(void)
{
	asker = InvalidOid;
}
