/*
 * parameters.c: infers the types of parameters that a driver has declared, but the text does not tell.
 *
 * PostgreSQL types a parameter by the operator or column next to it. That fails in unnest($1), in ARRAY[$1], and in
 * VALUES or a subquery, whose rows meet a column only later. This file follows such a parameter through the raw parse
 * tree to the column that it is compared with or stored in. Scopes are ignored, because the result is only a guess that
 * the parser then checks. Only catalogs are read.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "access/htup_details.h"
#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"

#define PARAMETERS_MAX 100000

/* A column of a function, VALUES or a subquery gets its values from parameters. */
typedef struct Column
{
	const char *table;
	const char *name;
	List *parameters; /* A negative number means the elements of that parameter. */
} Column;

typedef struct Inference
{
	List *tables; /* These are RangeVar. */
	List *columns;
	Oid *types;
	int count;
} Inference;

static const char *
function_name(Node *node)
{
	return node != NULL && IsA(node, FuncCall) ? strVal(llast(((FuncCall *) node)->funcname)) : "";
}

static bool
is_star(Node *node)
{
	return IsA(node, ColumnRef) && IsA(llast(((ColumnRef *) node)->fields), A_Star);
}

/* The name may be NULL, which stands for any. */
static bool
refers_to(ColumnRef *reference, const char *table, const char *name)
{
	int count = list_length(reference->fields);

	return (count == 1 || strcmp(strVal(list_nth(reference->fields, count - 2)), table) == 0) &&
		(name == NULL || (!is_star((Node *) reference) && strcmp(strVal(llast(reference->fields)), name) == 0));
}

/* ---- Where values come from ---- */

static List *parameters_of(Inference *inference, Node *value);

static List *
elements_of(Inference *inference, Node *array)
{
	List *parameters = NIL;

	if (IsA(array, ParamRef))
		return list_make1_int(-((ParamRef *) array)->number);
	for (int i = 0; IsA(array, A_ArrayExpr) && i < list_length(((A_ArrayExpr *) array)->elements); i++)
		parameters = list_concat(parameters, parameters_of(inference, list_nth(((A_ArrayExpr *) array)->elements, i)));
	return parameters;
}

static List *
parameters_of(Inference *inference, Node *value)
{
	List *parameters = NIL;

	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	if (value == NULL)
		return NIL;
	if (IsA(value, ParamRef))
		return list_make1_int(((ParamRef *) value)->number);
	if (strcmp(function_name(value), "unnest") == 0 && list_length(((FuncCall *) value)->args) == 1)
		return elements_of(inference, linitial(((FuncCall *) value)->args));
	if (IsA(value, CaseExpr))
	{
		CaseExpr *choice = (CaseExpr *) value;

		for (int i = 0; i < list_length(choice->args); i++)
			parameters = list_concat(parameters,
									 parameters_of(inference,
												   (Node *) list_nth_node(CaseWhen, choice->args, i)->result));
		return list_concat(parameters, parameters_of(inference, (Node *) choice->defresult));
	}
	for (int i = 0; IsA(value, ColumnRef) && i < list_length(inference->columns); i++)
	{
		const Column *column = list_nth(inference->columns, i);

		if (refers_to((ColumnRef *) value, column->table, column->name))
			return list_copy(column->parameters);
	}
	return NIL;
}

static Column *
new_column(const char *name, List *parameters)
{
	Column *column = palloc(sizeof(Column));

	*column = (Column){"", name != NULL ? name : "", parameters};
	return column;
}

/* Adds the values of further rows to the columns. */
static List *
add_rows(List *columns, List *more)
{
	for (int i = 0; columns != NIL && more != NIL && i < list_length(columns) && i < list_length(more); i++)
	{
		Column *column = list_nth(columns, i);

		column->parameters = list_concat(column->parameters, ((Column *) list_nth(more, i))->parameters);
	}
	return columns != NIL ? columns : more;
}

static List *columns_of_query(Inference *inference, Node *query);

static List *
renamed(List *columns, const char *table, List *names)
{
	for (int i = 0; i < list_length(columns); i++)
	{
		Column *column = list_nth(columns, i);

		column->table = table;
		column->name = i < list_length(names) ? strVal(list_nth(names, i)) : column->name;
	}
	return columns;
}

/* Returns the columns of an item of FROM. A real table has none here. */
static List *
columns_of_item(Inference *inference, Node *item)
{
	Alias *alias = NULL;
	List *columns = NIL;

	if (IsA(item, RangeSubselect))
	{
		alias = ((RangeSubselect *) item)->alias;
		columns = columns_of_query(inference, ((RangeSubselect *) item)->subquery);
	}
	for (int i = 0; IsA(item, RangeFunction) && i < list_length(((RangeFunction *) item)->functions); i++)
	{
		Node *call = linitial(list_nth(((RangeFunction *) item)->functions, i));

		alias = ((RangeFunction *) item)->alias;
		for (int k = 0; strcmp(function_name(call), "unnest") == 0 && k < list_length(((FuncCall *) call)->args); k++)
			columns = lappend(columns,
							  new_column(alias != NULL ? alias->aliasname : "unnest",
										 elements_of(inference, list_nth(((FuncCall *) call)->args, k))));
	}
	for (int i = 0; IsA(item, RangeVar) && i < list_length(inference->columns); i++)
	{
		const Column *column = list_nth(inference->columns, i);

		CHECK_FOR_INTERRUPTS();
		alias = ((RangeVar *) item)->alias;
		if (strcmp(column->table, ((RangeVar *) item)->relname) == 0)
			columns = lappend(columns, new_column(column->name, list_copy(column->parameters)));
	}
	return alias != NULL ? renamed(columns, alias->aliasname, alias->colnames) : columns;
}

static List *
columns_of_query(Inference *inference, Node *query)
{
	SelectStmt *select = (SelectStmt *) query;
	List *columns = NIL;
	ListCell *cell;

	check_stack_depth();
	if (query == NULL || !IsA(query, SelectStmt))
		return NIL;
	if (select->op != SETOP_NONE)
		return add_rows(columns_of_query(inference, (Node *) select->larg),
						columns_of_query(inference, (Node *) select->rarg));
	foreach (cell, select->valuesLists)
	{
		List *row = NIL;

		for (int i = 0; i < list_length(lfirst(cell)); i++)
			row = lappend(row,
						  new_column(psprintf("column%d", i + 1), parameters_of(inference, list_nth(lfirst(cell), i))));
		columns = add_rows(columns, row);
	}
	foreach (cell, select->targetList)
	{
		ResTarget *target = lfirst(cell);

		if (is_star(target->val) && select->fromClause != NIL)
			columns = list_concat(columns, columns_of_item(inference, linitial(select->fromClause)));
		else
			columns = lappend(columns, new_column(target->name, parameters_of(inference, target->val)));
	}
	return columns;
}

/* Collects the tables, the columns that parameters feed, and the number of parameters. */
static bool
find_sources(Node *node, Inference *inference)
{
	CommonTableExpr *cte = (CommonTableExpr *) node;

	if (node == NULL)
		return false;
	(void) raw_expression_tree_walker(node, find_sources, inference);
	if (IsA(node, CommonTableExpr))
		inference->columns = list_concat(inference->columns,
										 renamed(columns_of_query(inference, cte->ctequery), cte->ctename,
												 cte->aliascolnames));
	else if (IsA(node, RangeSubselect) || IsA(node, RangeFunction))
		inference->columns = list_concat(inference->columns, columns_of_item(inference, node));
	else if (IsA(node, ParamRef) && ((ParamRef *) node)->number <= PARAMETERS_MAX)
		inference->count = Max(inference->count, ((ParamRef *) node)->number);
	else if (IsA(node, RangeVar))
		inference->tables = lappend(inference->tables, node);
	return false;
}

/* ---- Where values go ---- */

/* A schema that the role may not use raises the same error as it does in the parser. */
static Oid
relation_of(const RangeVar *table)
{
	return RangeVarGetRelid(table, NoLock, true);
}

static Oid
type_of_column(Oid relation, const char *name)
{
	AttrNumber number = OidIsValid(relation) ? get_attnum(relation, name) : InvalidAttrNumber;

	return number != InvalidAttrNumber ? get_atttype(relation, number) : InvalidOid;
}

static Oid
type_of(Inference *inference, Node *value)
{
	Oid type = InvalidOid;

	if (value == NULL || !IsA(value, ColumnRef) || is_star(value))
		return InvalidOid;
	for (int i = 0; !OidIsValid(type) && i < list_length(inference->tables); i++)
	{
		const RangeVar *table = list_nth(inference->tables, i);

		if (refers_to((ColumnRef *) value, table->alias != NULL ? table->alias->aliasname : table->relname, NULL))
			type = type_of_column(relation_of(table), strVal(llast(((ColumnRef *) value)->fields)));
	}
	return type;
}

/* The first type that a parameter gets is kept. */
static void
assign(Inference *inference, List *parameters, Oid type)
{
	for (int i = 0; OidIsValid(type) && i < list_length(parameters); i++)
	{
		int number = list_nth_int(parameters, i);

		if (number != 0 && abs(number) <= inference->count && !OidIsValid(inference->types[abs(number) - 1]))
			inference->types[abs(number) - 1] = number < 0 ? get_array_type(getBaseType(type)) : getBaseType(type);
	}
}

/* The parser types a bare parameter itself, and better: in "time - $1" it need not have the column's type. */
static void
compare(Inference *inference, Node *column, Node *value)
{
	if (value != NULL && !IsA(value, ParamRef))
		assign(inference, parameters_of(inference, value), type_of(inference, column));
}

static void
look_at_operator(Inference *inference, A_Expr *expr)
{
	const char *name = strVal(llast(expr->name));

	if (expr->kind == AEXPR_OP_ANY || expr->kind == AEXPR_OP_ALL)
		assign(inference, elements_of(inference, expr->rexpr), type_of(inference, expr->lexpr));
	else if (expr->rexpr != NULL && IsA(expr->rexpr, A_ArrayExpr))
		assign(inference, elements_of(inference, expr->rexpr), get_element_type(type_of(inference, expr->lexpr)));
	else if (name[strspn(name, "<=>")] == '\0' || (name[1] == '\0' && strchr("+-*/", name[0]) != NULL))
	{
		compare(inference, expr->lexpr, expr->rexpr);
		compare(inference, expr->rexpr, expr->lexpr);
	}
}

static void
look_at_subquery(Inference *inference, SubLink *link)
{
	List *tested = IsA(link->testexpr, RowExpr) ? ((RowExpr *) link->testexpr)->args : list_make1(link->testexpr);
	List *columns = columns_of_query(inference, link->subselect);

	for (int i = 0; i < Min(list_length(tested), list_length(columns)); i++)
		assign(inference, ((Column *) list_nth(columns, i))->parameters, type_of(inference, list_nth(tested, i)));
}

static void
look_at_insert(Inference *inference, InsertStmt *insert)
{
	List *columns = columns_of_query(inference, insert->selectStmt);
	Oid relation = relation_of(insert->relation);
	AttrNumber number = 0;

	for (int i = 0; i < list_length(columns) && (insert->cols == NIL || i < list_length(insert->cols)); i++)
	{
		Oid type = InvalidOid;

		if (insert->cols != NIL)
			type = type_of_column(relation, list_nth_node(ResTarget, insert->cols, i)->name);
		while (insert->cols == NIL && !OidIsValid(type) && number < MaxHeapAttributeNumber)
			type = get_atttype(relation, ++number); /* A dropped column has no type. */
		assign(inference, ((Column *) list_nth(columns, i))->parameters, type);
	}
}

static void
look_at_update(Inference *inference, UpdateStmt *update)
{
	ListCell *cell;

	foreach (cell, update->targetList)
	{
		ResTarget *target = lfirst(cell);

		if (target->indirection == NIL)
			assign(inference, parameters_of(inference, target->val),
				   type_of_column(relation_of(update->relation), target->name));
	}
}

static bool
find_uses(Node *node, Inference *inference)
{
	if (node == NULL)
		return false;
	if (IsA(node, A_Expr))
		look_at_operator(inference, (A_Expr *) node);
	else if (IsA(node, SubLink) && ((SubLink *) node)->testexpr != NULL)
		look_at_subquery(inference, (SubLink *) node);
	else if (IsA(node, InsertStmt))
		look_at_insert(inference, (InsertStmt *) node);
	else if (IsA(node, UpdateStmt))
		look_at_update(inference, (UpdateStmt *) node);
	for (int i = 0; IsA(node, JoinExpr) && i < list_length(((JoinExpr *) node)->usingClause); i++)
	{
		ColumnRef *shared = makeNode(ColumnRef);

		shared->fields = list_make1(list_nth(((JoinExpr *) node)->usingClause, i));
		compare(inference, (Node *) shared, (Node *) shared);
	}
	return raw_expression_tree_walker(node, find_uses, inference);
}

/* An array that meets no column is taken for one of text. */
static bool
find_arrays(Node *node, Inference *inference)
{
	static const char *const takers[] = {"unnest",		"cardinality",	   "array_length",
										 "array_upper", "array_to_string", "generate_subscripts"};
	const char *name = function_name(node);

	if (node == NULL)
		return false;
	if (strcmp(name, "array_position") == 0 && list_length(((FuncCall *) node)->args) > 1)
		assign(inference, elements_of(inference, linitial(((FuncCall *) node)->args)),
			   type_of(inference, lsecond(((FuncCall *) node)->args)));
	for (size_t i = 0; i < lengthof(takers); i++)
	{
		List *arguments = strcmp(name, takers[i]) == 0 ? ((FuncCall *) node)->args : NIL;

		for (int k = 0; k < list_length(arguments) && (k == 0 || strcmp(name, "unnest") == 0); k++)
			assign(inference, elements_of(inference, list_nth(arguments, k)), TEXTOID);
	}
	return raw_expression_tree_walker(node, find_arrays, inference);
}

Oid *
ha_explain_parameter_types(RawStmt *statement, int *count)
{
	Inference inference = {0};

	(void) find_sources(statement->stmt, &inference);

	/* A WITH query may be read under an alias. */
	for (int i = 0; i < list_length(inference.tables); i++)
	{
		RangeVar *table = list_nth(inference.tables, i);

		if (table->alias != NULL && strcmp(table->alias->aliasname, table->relname) != 0)
			inference.columns = list_concat(inference.columns, columns_of_item(&inference, (Node *) table));
	}
	inference.types = palloc0(sizeof(Oid) * (inference.count + 1));
	(void) find_uses(statement->stmt, &inference);
	(void) find_arrays(statement->stmt, &inference);
	*count = inference.count;
	return inference.types;
}
