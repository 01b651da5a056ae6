/*
 * schemas.c: finds the schemas that an application has put into its search_path when it connected.
 *
 * pg_stat_statements does not record that setting. So a table, type or function that the role's own path lacks is
 * looked for in all schemas that the role may use. Only catalogs are read.
 */
#include "runtime/server/compat.h"

#include <math.h>

#include "inspect/server/explain/parts.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#define PATH_SCHEMAS_MAX 64
#define ASSUMED_MAX 4

typedef struct Catalog
{
	Oid table;
	Oid index;
	AttrNumber name;
	AttrNumber schema;
} Catalog;

static const Catalog relations = {RelationRelationId, ClassNameNspIndexId, Anum_pg_class_relname,
								  Anum_pg_class_relnamespace};
static const Catalog types = {TypeRelationId, TypeNameNspIndexId, Anum_pg_type_typname, Anum_pg_type_typnamespace};
static const Catalog functions = {ProcedureRelationId, ProcedureNameArgsNspIndexId, Anum_pg_proc_proname,
								  Anum_pg_proc_pronamespace};

/* A place is a schema that has one of the missing names. */
typedef struct Place
{
	Oid schema;
	int name;	   /* Names are numbered from 1. */
	bool readable; /* This is false for a table that the role may not read. */
	double pages;
} Place;

typedef struct Search
{
	Oid path[PATH_SCHEMAS_MAX];
	int path_count;
	List *ctes; /* These names of WITH queries are in scope. */
	List *seen;
	List *places;
} Search;

bool
ha_explain_may_use_schema(Oid role, Oid schema)
{
	Datum allowed;

	if (isAnyTempNamespace(schema))
		return false;
	allowed = DirectFunctionCall3(has_schema_privilege_id_id, ObjectIdGetDatum(role), ObjectIdGetDatum(schema),
								  CStringGetTextDatum("USAGE"));
	return DatumGetBool(allowed);
}

/* ---- The names that are missing ---- */

static bool
is_in_path(const Search *search, Oid schema)
{
	for (int i = 0; i < search->path_count; i++)
	{
		if (search->path[i] == schema)
			return true;
	}
	return false;
}

static void
look_up(Search *search, const Catalog *catalog, char *name)
{
	String *known = makeString(psprintf("%u %s", catalog->table, name));
	List *places = NIL;
	bool visible = false;
	Relation table;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	if (list_member(search->seen, known))
		return;
	search->seen = lappend(search->seen, known);
	table = table_open(catalog->table, AccessShareLock);
	ScanKeyInit(&key, catalog->name, BTEqualStrategyNumber, F_NAMEEQ, CStringGetDatum(name));
	scan = systable_beginscan(table, catalog->index, true, NULL, 1, &key);
	while (!visible && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_class class = catalog == &relations ? (Form_pg_class) GETSTRUCT(tuple) : NULL;
		Place *place = palloc0(sizeof(Place));
		bool isnull;

		place->schema = DatumGetObjectId(heap_getattr(tuple, catalog->schema, RelationGetDescr(table), &isnull));
		place->name = list_length(search->seen);
		visible = is_in_path(search, place->schema);
		if (visible || !ha_explain_may_use_schema(GetUserId(), place->schema))
			continue;
		place->readable = class == NULL || pg_class_aclcheck(class->oid, GetUserId(), ACL_SELECT) == ACLCHECK_OK;
		place->pages = class != NULL ? Max(class->relpages, 0) : 0;
		places = lappend(places, place);
	}
	systable_endscan(scan);
	table_close(table, AccessShareLock);
	search->places = list_concat(search->places, visible ? NIL : places);
}

static WithClause *
with_of(Node *node)
{
	return IsA(node, SelectStmt) ? ((SelectStmt *) node)->withClause :
		IsA(node, InsertStmt)	 ? ((InsertStmt *) node)->withClause :
		IsA(node, UpdateStmt)	 ? ((UpdateStmt *) node)->withClause :
		IsA(node, DeleteStmt)	 ? ((DeleteStmt *) node)->withClause :
		IsA(node, MergeStmt)	 ? ((MergeStmt *) node)->withClause :
								   NULL;
}

static bool
find_names(Node *node, Search *search)
{
	int outer = list_length(search->ctes);
	WithClause *with;

	/* WITH is visited with its statement, and FOR UPDATE OF names aliases. */
	if (node == NULL || IsA(node, WithClause) || IsA(node, LockingClause))
		return false;
	CHECK_FOR_INTERRUPTS();
	if (IsA(node, RangeVar) && ((RangeVar *) node)->schemaname == NULL &&
		!list_member(search->ctes, makeString(((RangeVar *) node)->relname)))
		look_up(search, &relations, ((RangeVar *) node)->relname);
	else if (IsA(node, TypeName) && list_length(((TypeName *) node)->names) == 1)
		look_up(search, &types, strVal(linitial(((TypeName *) node)->names)));
	else if (IsA(node, FuncCall) && list_length(((FuncCall *) node)->funcname) == 1)
		look_up(search, &functions, strVal(linitial(((FuncCall *) node)->funcname)));
	with = with_of(node);
	for (int i = 0; with != NULL && i < list_length(with->ctes); i++)
	{
		CommonTableExpr *cte = list_nth(with->ctes, i);

		if (!with->recursive)
			(void) find_names(cte->ctequery, search);
		search->ctes = lappend(search->ctes, makeString(cte->ctename));
	}
	if (with != NULL && with->recursive)
		(void) find_names((Node *) with->ctes, search);
	(void) raw_expression_tree_walker(node, find_names, search);
	search->ctes = list_truncate(search->ctes, outer);
	return false;
}

/* ---- The choice of a schema ---- */

typedef struct Choice
{
	Oid schema;
	int fit;	   /* It grows with the names that the schema has, and then with those that the role may read. */
	int magnitude; /* The exact size would change the choice, and so the recorded plan, as the tenants grow. */
	int equals;	   /* So many schemas fit as well, including this one. */
} Choice;

static int
by_schema(const ListCell *a, const ListCell *b)
{
	const Place *one = lfirst(a);
	const Place *other = lfirst(b);

	return one->schema != other->schema ? (one->schema > other->schema ? 1 : -1) : one->name - other->name;
}

/* The places are sorted. Of schemas that fit equally, the oldest of the largest is taken. */
static Choice
choose(List *places)
{
	Choice best = {0};

	for (int i = 0; i < list_length(places);)
	{
		Choice next = {.schema = ((Place *) list_nth(places, i))->schema, .equals = 1};
		double pages = 1;

		for (int name = 0; i < list_length(places) && ((Place *) list_nth(places, i))->schema == next.schema; i++)
		{
			const Place *place = list_nth(places, i);

			next.fit += place->name != name ? 1000 + place->readable : 0;
			pages += place->pages;
			name = place->name;
		}
		next.magnitude = (int) log10(pages);
		if (next.fit == best.fit)
			next.equals = ++best.equals;
		if (next.fit > best.fit || (next.fit == best.fit && next.magnitude > best.magnitude))
			best = next;
	}
	return best;
}

/* Returns the places of the names that the schema does not have. */
static List *
still_missing(List *places, Oid schema)
{
	Bitmapset *found = NULL;
	List *rest = NIL;
	ListCell *cell;

	foreach (cell, places)
	{
		if (((Place *) lfirst(cell))->schema == schema)
			found = bms_add_member(found, ((Place *) lfirst(cell))->name);
	}
	foreach (cell, places)
	{
		if (!bms_is_member(((Place *) lfirst(cell))->name, found))
			rest = lappend(rest, lfirst(cell));
	}
	return rest;
}

char *
ha_explain_schemas(RawStmt *statement, StringInfo note)
{
	Search search = {0};
	StringInfo schemas = makeStringInfo();

	search.path_count = fetch_search_path_array(search.path, PATH_SCHEMAS_MAX);
	if (search.path_count > PATH_SCHEMAS_MAX)
		return NULL;
	(void) find_names(statement->stmt, &search);
	list_sort(search.places, by_schema);
	for (int i = 0; i < ASSUMED_MAX && search.places != NIL; i++)
	{
		Choice choice = choose(search.places);
		char *name = get_namespace_name(choice.schema);

		if (name == NULL)
			break;
		appendStringInfo(schemas, "%s%s", i > 0 ? ", " : "", quote_identifier(name));
		ha_explain_note(note,
						choice.equals == 1 ?
							psprintf("the application is assumed to have schema \"%s\" in its search_path", name) :
							psprintf("planned in schema \"%s\", one of %d that have these names, but the application "
									 "may use another one",
									 name, choice.equals));
		search.places = still_missing(search.places, choice.schema);
	}
	return schemas->len > 0 ? schemas->data : NULL;
}
