/*
 * index.c: finds the index that a sequential scan lacks.
 *
 * wanted.h says what its columns are. The estimated cost assumes that each row is on a page of its own, unless
 * the table lies in their order.
 */
#include "runtime/server/compat.h"

#include "catalog/pg_inherits.h"
#include "inspect/server/history/identity.h"
#include "inspect/server/explain/parts.h"
#include "inspect/server/emptied.h"
#include "inspect/server/explain/wanted.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_am.h"
#include "catalog/pg_index.h"
#include "catalog/pg_opfamily.h"
#include "commands/defrem.h"
#include "common/string.h"
#include "lib/stringinfo.h"
#include "mb/pg_wchar.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#define SCRIPTED_PARTITIONS_MAX 40
#define SPARED_FACTOR 10 /* An index for a measured scan must leave at most this part of its rows. */
#define NOTICEABLE_COST 250 /* as of reading the smallest table that counts as big */

/* ---- Whether it is there ---- */

/* True when the first columns of the index are those wanted, in any order that serves. It can be read backwards. */
static bool
serves(const HaWanted *wanted, Relation index)
{
	const int16 *key = index->rd_index->indkey.values;
	int first = wanted->equal_count;
	int turn;

	if (index->rd_index->indnkeyatts < first + wanted->sorted_count)
		return false;
	for (int i = 0; i < first; i++)
	{
		if (!ha_wanted_is_equal(wanted, key[i]))
			return false;
	}
	turn = wanted->in_order && ((index->rd_indoption[first] ^ wanted->option[0]) & INDOPTION_DESC) != 0 ?
		INDOPTION_DESC | INDOPTION_NULLS_FIRST :
		0;
	for (int i = 0; i < wanted->sorted_count; i++)
	{
		Oid family = index->rd_opfamily[first + i];
		bool by_bytes = family == TEXT_PATTERN_BTREE_FAM_OID || family == BPCHAR_PATTERN_BTREE_FAM_OID;

		if (key[first + i] != wanted->sorted[i] ||
			(wanted->in_order && (by_bytes || (index->rd_indoption[first + i] ^ turn) != wanted->option[i])))
			return false;
	}
	return true;
}

/* A partial index is of no use to a statement that says nothing of a column of its predicate. */
static bool
may_fit(const HaWanted *wanted, Relation index)
{
	Bitmapset *of_predicate = NULL;
	Bitmapset *compared = NULL;

	pull_varattnos((Node *) RelationGetIndexPredicate(index), 1, &of_predicate);
	pull_varattnos((Node *) wanted->scan->plan.qual, wanted->scan->scanrelid, &compared);
	for (int i = 0; i < wanted->equal_count; i++)
		compared = bms_add_member(compared, wanted->equal[i] - FirstLowInvalidHeapAttributeNumber);
	return bms_is_subset(of_predicate, compared);
}

/* Also one that was begun. */
bool
ha_explain_index_exists(const HaWanted *wanted)
{
	Relation table = table_open(wanted->relation, AccessShareLock);
	List *indexes = RelationGetIndexList(table);
	ListCell *cell;
	bool found = false;

	foreach (cell, indexes)
	{
		Relation index = index_open(lfirst_oid(cell), AccessShareLock);

		found = found ||
			((index->rd_rel->relam == BTREE_AM_OID ||
			  (index->rd_rel->relam == HASH_AM_OID && wanted->sorted_count == 0)) &&
			 serves(wanted, index) && may_fit(wanted, index));
		index_close(index, AccessShareLock);
	}
	table_close(table, AccessShareLock);
	return found;
}

/* ---- What it would cost, and how it is made ---- */

/* The rows that the index would find: those of the filter, unless it has conditions that the index can't meet. */
static double
rows_found(const HaWanted *wanted, double rows)
{
	double found = wanted->tuples;

	if (wanted->others == 0)
		return rows;
	for (int i = 0; i < wanted->equal_count; i++)
		found /= Max(wanted->distinct[i], 1);
	return Max(found, rows);
}

static double
cost_by_index(const HaWanted *wanted, double found)
{
	double together = ha_wanted_correlation(wanted) * ha_wanted_correlation(wanted); /* as the planner weighs it */
	double pages = together * found * wanted->pages / wanted->tuples + (1 - together) * Min(found, wanted->pages);

	return random_page_cost * (2 + wanted->descents + pages) + found * (cpu_index_tuple_cost + cpu_tuple_cost);
}

static double
cost_by_scan(const HaWanted *wanted)
{
	return seq_page_cost * wanted->pages + wanted->tuples * (cpu_tuple_cost + cpu_operator_cost);
}

static char *
columns_of(const HaWanted *wanted)
{
	static const char *const options[] = {"", " DESC NULLS LAST", " NULLS FIRST", " DESC"};
	StringInfoData columns;

	initStringInfo(&columns);
	for (int i = 0; i < wanted->equal_count; i++)
		appendStringInfo(&columns, "%s%s", i > 0 ? ", " : "",
						 quote_identifier(get_attname(wanted->relation, wanted->equal[i], false)));
	for (int i = 0; i < wanted->sorted_count; i++)
		appendStringInfo(&columns, "%s%s%s", columns.len > 0 ? ", " : "",
						 quote_identifier(get_attname(wanted->relation, wanted->sorted[i], false)),
						 options[wanted->option[i]]);
	return columns.data;
}

/* With a name, a statement that is pasted twice builds one index. */
static const char *
name_of(const HaWanted *wanted)
{
	StringInfoData columns;

	initStringInfo(&columns);
	for (int i = 0; i < wanted->equal_count + wanted->sorted_count; i++)
		appendStringInfo(&columns, "%s%s", i > 0 ? "_" : "",
						 get_attname(wanted->relation,
									 i < wanted->equal_count ? wanted->equal[i] :
															   wanted->sorted[i - wanted->equal_count],
									 false));
	for (int i = 0; i < wanted->sorted_count; i++)
		appendStringInfoString(&columns, wanted->option[i] == 0 ? "" : psprintf("_%d", wanted->option[i]));
	return quote_identifier(ChooseRelationName(get_rel_name(wanted->relation), columns.data, "idx",
											   get_rel_namespace(wanted->relation), false));
}

/* Of names, what haops_internal.printable() is of statements. */
static bool
is_unsafe(const char *name)
{
	int encoding = pg_get_client_encoding();

	if (encoding != PG_UTF8 && encoding != PG_SQL_ASCII && encoding != GetDatabaseEncoding() && !pg_is_ascii(name))
		return true;
	while ((unsigned char) *name >= ' ' && *name != 0x7f && *name != '\\' && *name != ';')
		name++;
	return *name != '\0';
}

/* An index that is created on the table itself would block its writes. */
static const char *
statements_for_partitions(const HaWanted *wanted, const char *table)
{
	return psprintf("SELECT concat('CREATE INDEX CONCURRENTLY ON ', relid, %s) AS run_each FROM pg_partition_tree(%s) "
					"WHERE isleaf",
					quote_literal_cstr(psprintf(" (%s)", columns_of(wanted))), quote_literal_cstr(table));
}

static HaWanted
wanted_in(const HaWanted *wanted, Oid relation)
{
	HaWanted other = *wanted;

	other.relation = relation;
	for (int i = 0; i < wanted->equal_count; i++)
		other.equal[i] = get_attnum(relation, get_attname(wanted->relation, wanted->equal[i], false));
	for (int i = 0; i < wanted->sorted_count; i++)
		other.sorted[i] = get_attnum(relation, get_attname(wanted->relation, wanted->sorted[i], false));
	return other;
}

/* The index of the table itself comes last. It only adopts those of the partitions, and serves future ones. */
static char *
script_for_partitions(const HaWanted *wanted, const char *table)
{
	Oid root = ha_identity_root(wanted->relation);
	List *partitions = find_all_inheritors(root, NoLock, NULL);
	HaWanted of_root = wanted_in(wanted, root);
	StringInfo script = makeStringInfo();
	ListCell *cell;

	if (list_length(partitions) > SCRIPTED_PARTITIONS_MAX)
		return pstrdup(statements_for_partitions(wanted, table));
	foreach (cell, partitions)
	{
		HaWanted own = wanted_in(wanted, lfirst_oid(cell));

		if (get_rel_relkind(own.relation) == RELKIND_FOREIGN_TABLE || is_unsafe(ha_explain_name(own.relation)))
			return NULL;
		if (get_rel_relkind(own.relation) == RELKIND_RELATION && !ha_explain_index_exists(&own))
			appendStringInfo(script, "CREATE INDEX CONCURRENTLY %s ON %s (%s)\n", name_of(&own),
							 ha_explain_name(own.relation), columns_of(&own));
	}
	appendStringInfo(script, "SET lock_timeout = '1s'\nCREATE INDEX %s ON %s (%s)", name_of(&of_root), table,
					 columns_of(&of_root));
	return script->data;
}

static void
advise(HaFinding *finding, const HaWanted *wanted)
{
	const char *columns = columns_of(wanted);
	const char *unproven = ha_explain_index_by_values(wanted->scan, wanted->relation);

	if (unproven != NULL)
	{
		finding->severity = "not checked";
		finding->advice =
			psprintf("real parameter values may use index %s: run EXPLAIN with real values; if that index is not "
					 "used, an index on (%s) would help",
					 unproven, columns);
	}
	else if (is_unsafe(finding->object) || is_unsafe(columns))
		finding->advice =
			"no statement is offered because it would not be safe to paste: a name contains a control character, a "
			"backslash or a semicolon, or requires client_encoding UTF8";
	else if (ha_seems_emptied(wanted->relation))
		finding->advice = psprintf("the table seems almost empty now, and the planner would record that size: create "
								   "an index on (%s) CONCURRENTLY when the table is filled",
								   columns);
	else if (wanted->partition)
	{
		if (ha_wanted_takes_all(wanted))
			finding->script = script_for_partitions(wanted, finding->object);
		finding->advice =
			psprintf("create an index on (%s) CONCURRENTLY on each partition: creating it on the parent table "
					 "would block writes",
					 columns);
	}
	else if (!ha_wanted_takes_all(wanted))
		finding->advice = psprintf("the index would reject values larger than 2 kB; if there will never be any, run "
								   "CREATE INDEX CONCURRENTLY ON %s (%s)",
								   finding->object, columns);
	else
	{
		finding->advice = "an index slows down writes: check whether an existing index can be extended; the index "
						  "is not used for very common values, or when an integer column is compared with a "
						  "numeric value";
		if (wanted->in_order)
			finding->advice = psprintf("%s; also compare the plans of statements that have the same ORDER BY but "
									   "other conditions",
									   finding->advice);
		finding->statement = psprintf("CREATE INDEX CONCURRENTLY %s ON %s (%s)", name_of(wanted), finding->object,
									  columns);
	}
}

static HaFinding *
finding_of(HaWanted wanted, double found, double cost_now)
{
	Oid relation = wanted.relation;
	HaFinding *finding;

	if (cost_by_index(&wanted, found) > cost_now / 2 || ha_explain_index_exists(&wanted))
		return NULL;

	finding = palloc0(sizeof(HaFinding));
	finding->finding = "missing index";
	finding->severity = wanted.pages >= 12800 ? "warning" : "info";
	finding->object = ha_explain_whole_name(relation);
	finding->relation = relation;
	finding->pages = IsA(wanted.scan, SeqScan) ? wanted.pages : 0;
	finding->figure = psprintf("estimated cost: %.0f, with the index %.0f (%.0f rows of %.0f)", cost_now,
							   cost_by_index(&wanted, found), found, wanted.tuples);
	advise(finding, &wanted);
	finding->hypothetical = psprintf("CREATE INDEX ON %s (%s)", ha_explain_name(relation), columns_of(&wanted));
	return finding;
}

HaFinding *
ha_explain_index(Scan *scan, Oid relation, double rows, bool limited, bool joined)
{
	HaWanted wanted = ha_wanted_by_filter(scan, relation);

	if ((limited && joined) || (wanted.others > 0 && (limited || wanted.equal_count == 0)))
		wanted.sorted_count = 0; /* it would be read in that order, past all rows that the other conditions refuse */
	if (wanted.equal_count + wanted.sorted_count == 0 || ha_explain_index_by_values(scan, relation) != NULL)
		return NULL;
	return finding_of(wanted, rows_found(&wanted, rows), cost_by_scan(&wanted));
}

const char *
ha_explain_index_for_measured(const HaWanted *wanted, double read, double kept)
{
	HaFinding finding = {.object = ha_explain_whole_name(wanted->relation)};

	if (SPARED_FACTOR * rows_found(wanted, kept) > read || ha_explain_index_exists(wanted))
		return NULL;
	advise(&finding, wanted);
	if (finding.script != NULL)
		return statements_for_partitions(wanted, finding.object);
	return finding.statement;
}

/* The scan reads an index in its order. It stops at the limit, or reads all when fewer rows pass its filter. */
static HaFinding *
finding_in_order(HaWanted wanted, double limit)
{
	double rows = Max(wanted.scan->plan.plan_rows, 1);
	double cost_now = wanted.scan->plan.total_cost * Min(limit / rows, 1);
	HaFinding *finding = cost_now >= NOTICEABLE_COST ? finding_of(wanted, Min(limit, rows), cost_now) : NULL;

	if (finding != NULL || wanted.scan->plan.qual == NIL)
		return finding;

	/* The planner takes the rows of a value to be spread evenly. Those of an old tenant are all at the far end. */
	finding = finding_of(wanted, Min(limit, rows), wanted.scan->plan.total_cost);
	if (finding != NULL)
	{
		finding->if_uneven = true;
		finding->pages = Max(2 * NOTICEABLE_COST, 5 * limit);
		finding->severity = "not checked";
		finding->figure = "the executions read many pages, although the plan expects this scan to stop early";
		finding->advice = psprintf("run EXPLAIN ANALYZE with real values; if the filter removes many rows: %s",
								   finding->statement != NULL ? finding->statement : finding->advice);
		finding->statement = finding->hypothetical = NULL;
	}
	return finding;
}

HaFinding *
ha_explain_index_for_order(Sort *sort, Scan *scan, Oid relation, double limit)
{
	HaWanted wanted = ha_wanted_by_filter(scan, relation);

	if (!ha_wanted_for_order(&wanted, sort))
		return NULL;
	if (IsA(sort, IncrementalSort))
		return scan->plan.qual != NIL ? finding_in_order(wanted, limit) : NULL;
	if (IsA(scan, SeqScan))
		return finding_of(wanted, limit, cost_by_scan(&wanted));
	return scan->plan.total_cost >= NOTICEABLE_COST && scan->plan.plan_rows > 10 * limit ?
		finding_of(wanted, limit, scan->plan.total_cost) :
		NULL;
}

HaFinding *
ha_explain_index_for_index_order(IndexScan *scan, Oid relation, double limit)
{
	HaWanted wanted = ha_wanted_by_filter(&scan->scan, relation);

	return ha_wanted_for_index_order(&wanted) ? finding_in_order(wanted, limit) : NULL;
}

HaFinding *
ha_explain_index_for_join(Join *join, int side, Scan *scan, Oid relation)
{
	HaWanted wanted = ha_wanted_by_filter(scan, relation);

	if (!ha_wanted_for_join(&wanted, join, side))
		return NULL;
	return finding_of(wanted, wanted.descents * wanted.tuples / Max(wanted.distinct[0], 1), cost_by_scan(&wanted));
}

/* ---- Whether it is that table ---- */

static bool
has_namesake(Oid relation, char *name, Oid role)
{
	Relation classes = table_open(RelationRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	bool found = false;

	ScanKeyInit(&key, Anum_pg_class_relname, BTEqualStrategyNumber, F_NAMEEQ, CStringGetDatum(name));
	scan = systable_beginscan(classes, ClassNameNspIndexId, true, NULL, 1, &key);
	while (!found && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_class class = (Form_pg_class) GETSTRUCT(tuple);

		found = class->oid != relation && class->oid >= FirstNormalObjectId &&
			(class->relkind == RELKIND_RELATION || class->relkind == RELKIND_PARTITIONED_TABLE ||
			 class->relkind == RELKIND_MATVIEW) &&
			ha_explain_may_use_schema(role, class->relnamespace);
	}
	systable_endscan(scan);
	table_close(classes, AccessShareLock);
	return found;
}

void
ha_explain_index_doubt(const HaStatement *statement, HaFinding *finding)
{
	char *name = get_rel_name(finding->relation);
	char *schema = get_namespace_name(get_rel_namespace(finding->relation));

	if (finding->statement == NULL || name == NULL || schema == NULL ||
		strstr(statement->text, finding->object) != NULL ||
		strstr(statement->text, psprintf("\"%s\".\"%s\"", schema, name)) != NULL ||
		!has_namesake(finding->relation, name, statement->userid))
		return;
	finding->advice = psprintf("other schemas have a table of the same name, and a session may set its own "
							   "search_path; if the statement uses this table, run %s",
							   finding->statement);
	finding->statement = NULL;
}
