/*
 * expand.c: of embedded.h, rewrites the text of a query.
 *
 * The raw parse tree says where our views and functions are named, and the tokens say where a name or a call ends.
 */
#include "runtime/server/compat.h"

#include "runtime/server/embedded/embedded.h"

#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parser.h"
#include "parser/scanner.h"
#include "runtime/server/catalog_version.h"
#include "runtime/server/embedded/marker.h"
#include "runtime/server/embedded/script.h"
#include "utils/builtins.h"

#define NAME_TOKENS 3 /* schema, dot and name */

/* Replaces the bytes from `from` up to `to`. */
typedef struct Edit
{
	int from;
	int to;
	const char *text;
} Edit;

typedef struct Source
{
	const char *text;
	int count;
	int *start; /* of each token, and then the end of the text */
	List *edits;
} Source;

/* ---- Tokens ---- */

static void
scan(Source *source)
{
	core_yy_extra_type extra;
	core_yyscan_t scanner = scanner_init(source->text, &extra, &ScanKeywords, ScanKeywordTokens);
	core_YYSTYPE value;
	int length = (int) strlen(source->text);

	ha_scanner_be_quiet(&extra);
	source->start = palloc(sizeof(int) * (length + 1));
	while (core_yylex(&value, &source->start[source->count], scanner) != 0)
		source->count++;
	source->start[source->count] = length;
	scanner_finish(scanner);
}

static int
token_at(const Source *source, int location)
{
	int token = 0;

	while (source->start[token] < location)
		token++;
	return token;
}

static char
first_byte(const Source *source, int token)
{
	return source->text[source->start[token]];
}

static bool
is_keyword(const Source *source, int token, const char *keyword)
{
	const char *text = source->text + source->start[token];
	unsigned char next;

	if (pg_strncasecmp(text, keyword, strlen(keyword)) != 0)
		return false;
	next = (unsigned char) text[strlen(keyword)];
	return !isalnum(next) && next != '_';
}

/* The token that closes the parenthesis `open`. *last_item is the first token after the last comma between the two. */
static int
closing_token(const Source *source, int open, int *last_item)
{
	int depth = 0;
	int token = open;

	*last_item = open + 1;
	for (; token < source->count; token++)
	{
		char byte = first_byte(source, token);

		depth += (byte == '(' || byte == '[') - (byte == ')' || byte == ']');
		if (depth == 0)
			break;
		if (depth == 1 && byte == ',')
			*last_item = token + 1;
	}
	return token;
}

/* The line end in front keeps the text out of a comment that precedes it. */
static void
replace_tokens(Source *source, int first, int count, const char *text)
{
	Edit *edit = palloc(sizeof(Edit));

	*edit = (Edit){source->start[first], source->start[first + count], psprintf("\n%s ", text)};
	source->edits = lappend(source->edits, edit);
}

/* ---- Views ---- */

static void
expand_view(Source *source, const RangeVar *view)
{
	int token = token_at(source, view->location);
	bool is_table_command = is_keyword(source, token - 1, "table");
	const char *query = ha_embedded_expand(ha_script_view(view->schemaname, view->relname));

	replace_tokens(source, token - is_table_command, NAME_TOKENS + is_table_command,
				   psprintf("%s(%s\n)%s%s", is_table_command ? "SELECT * FROM " : "", query,
							view->alias == NULL ? " AS " : "",
							view->alias == NULL ? quote_identifier(view->relname) : ""));
}

/* ---- Functions ---- */

/* NULL unless the node calls one of ours. */
static HaScriptFunction *
function_of(const Node *node)
{
	const FuncCall *call = (const FuncCall *) node;

	if (node == NULL || !IsA(node, FuncCall) || list_length(call->funcname) != 2 ||
		!ha_script_has_schema(strVal(linitial(call->funcname))))
		return NULL;
	return ha_script_function(strVal(linitial(call->funcname)), strVal(llast(call->funcname)), list_length(call->args));
}

/* Turns the call into a marker of this type, between two texts. Returns the token of its closing parenthesis. */
static int
mark_call(Source *source, const FuncCall *call, Oid type, const char *before, const char *after)
{
	const HaScriptFunction *function = function_of((const Node *) call);
	int name = token_at(source, call->location);
	int last_argument;
	int close = closing_token(source, name + NAME_TOKENS, &last_argument);

	if (call->args != NIL && IsA(llast(call->args), NamedArgExpr))
		ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("%s.%s takes no named arguments in a database without the extension pg_haops", function->schema,
					   function->name));
	replace_tokens(source, name, NAME_TOKENS + 1,
				   psprintf("%s" HA_MARKER_BEGIN "%s", before, format_type_be(type), function->number,
							call->func_variadic ? "true" : "false", call->args != NIL ? "," : ""));
	if (call->func_variadic)
		replace_tokens(source, last_argument, 1, "");
	replace_tokens(source, close, 1, psprintf(HA_MARKER_END "%s", after));
	return close;
}

/* In a select list, `alias` is the name that PostgreSQL would have given to the column. */
static void
expand_scalar_call(Source *source, const FuncCall *call, bool alias)
{
	const HaScriptFunction *function = function_of((const Node *) call);

	if (function->returns_set || function->columns->natts > 1)
		ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("%s.%s must be called in FROM in a database without the extension pg_haops", function->schema,
					   function->name));
	(void) mark_call(source, call, TupleDescAttr(function->columns, 0)->atttypid, "",
					 alias ? psprintf(" AS %s", quote_identifier(function->name)) : "");
}

/* The rows come as an array of records. As in PostgreSQL, the alias also names the column of a scalar function. */
static void
expand_table_call(Source *source, const RangeFunction *range, const FuncCall *call)
{
	const HaScriptFunction *function = function_of((const Node *) call);
	bool named_by_alias = !function->names_columns && range->alias != NULL && list_length(range->functions) == 1;
	StringInfo after = makeStringInfo();
	int close;

	appendStringInfoString(after, ") AS (");
	for (int i = 0; i < function->columns->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(function->columns, i);

		appendStringInfo(after, "%s%s %s", i > 0 ? ", " : "",
						 quote_identifier(named_by_alias ? range->alias->aliasname : NameStr(column->attname)),
						 format_type_be(column->atttypid));
	}
	appendStringInfoString(after, range->is_rowsfrom ? ")" : "))");
	close = mark_call(source, call, RECORDARRAYOID,
					  range->is_rowsfrom ? "pg_catalog.unnest(" : "ROWS FROM (pg_catalog.unnest(", after->data);
	if (range->alias == NULL && !range->is_rowsfrom)
		replace_tokens(source, close + (range->ordinality ? 3 : 1), 0,
					   psprintf("AS %s", quote_identifier(function->name)));
}

/* ---- The query ---- */

static bool
find_edits(Node *node, void *source)
{
	ListCell *cell;

	if (node == NULL)
		return false;
	if (IsA(node, RangeVar) && ((RangeVar *) node)->catalogname == NULL &&
		ha_script_has_schema(((RangeVar *) node)->schemaname))
		expand_view(source, (RangeVar *) node);
	else if (IsA(node, ResTarget) && ((ResTarget *) node)->name == NULL && function_of(((ResTarget *) node)->val))
	{
		node = ((ResTarget *) node)->val;
		expand_scalar_call(source, (FuncCall *) node, true);
	}
	else if (function_of(node) != NULL)
		expand_scalar_call(source, (FuncCall *) node, false);
	else if (IsA(node, RangeFunction))
	{
		foreach (cell, ((RangeFunction *) node)->functions)
		{
			Node *call = linitial(lfirst(cell));

			if (function_of(call) != NULL)
				expand_table_call(source, (RangeFunction *) node, (FuncCall *) call);
			(void) raw_expression_tree_walker(call, find_edits, source);
		}
		return false;
	}
	return raw_expression_tree_walker(node, find_edits, source);
}

static int
compare_edits(const ListCell *first, const ListCell *second)
{
	const Edit *a = lfirst(first);
	const Edit *b = lfirst(second);

	return a->from != b->from ? a->from - b->from : a->to - b->to;
}

const char *
ha_embedded_expand(const char *query)
{
	Source source = {.text = query};
	StringInfoData result;
	int copied = 0;
	ListCell *cell;

	if (!ha_catalog_is_embedded || strcasestr(query, "haops") == NULL)
		return query;
	check_stack_depth();
	scan(&source);
	foreach (cell, raw_parser(query, RAW_PARSE_DEFAULT))
	{
		if (IsA(lfirst_node(RawStmt, cell)->stmt, SelectStmt))
			(void) find_edits(lfirst_node(RawStmt, cell)->stmt, &source);
	}
	list_sort(source.edits, compare_edits);
	initStringInfo(&result);
	foreach (cell, source.edits)
	{
		const Edit *edit = lfirst(cell);

		appendBinaryStringInfo(&result, query + copied, edit->from - copied);
		appendStringInfoString(&result, edit->text);
		copied = edit->to;
	}
	appendStringInfoString(&result, query + copied);
	return result.data;
}
