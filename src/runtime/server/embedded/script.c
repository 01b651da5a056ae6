/*
 * script.c: see script.h.
 *
 * The script is searched as text: a definition begins a line with CREATE, and its COMMENT follows it.
 */
#include "runtime/server/compat.h"

#include "runtime/server/embedded/script.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "parser/parse_type.h"
#include "parser/parser.h"
#include "runtime/server/encoding.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#define DEFAULT_ROWS 1000 /* as in CREATE FUNCTION */
#define GRANT "\nGRANT EXECUTE ON FUNCTION"

static const char install_script[] = {
#embed "build/embedded/install.sql"
	, '\0'};

static List *functions;

bool
ha_script_has_query(const char *query)
{
	return strstr(install_script, psprintf("\t$$%s$$,", query)) != NULL;
}

bool
ha_script_has_schema(const char *schema)
{
	return schema != NULL &&
		(strcmp(schema, "haops") == 0 || strcmp(schema, "haops_internal") == 0 || strcmp(schema, "haops_brief") == 0);
}

void
ha_script_refuse(const char *schema, const char *name)
{
	ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("%s.%s cannot be used in a database without the extension pg_haops", schema, name));
}

/* Parses the statement that begins after the line end at `at`, and returns its text without the semicolon. */
static char *
read_statement(const char *at, const char *before, Node **statement)
{
	const char *end = strstr(at, before);
	char *text = ha_encoding_convert(pnstrdup(at + 1, end + 1 - at), PG_UTF8, GetDatabaseEncoding());
	RawStmt *raw;

	*strrchr(text, ';') = '\0';
	raw = linitial(raw_parser(text, RAW_PARSE_DEFAULT));
	*statement = raw->stmt;
	return raw->stmt_len > 0 ? pnstrdup(text, raw->stmt_location + raw->stmt_len) : text;
}

const char *
ha_script_view(const char *schema, const char *name)
{
	const char *at = strstr(install_script, psprintf("\nCREATE VIEW %s.%s ", schema, name));
	Node *statement = NULL;
	const char *text = at != NULL ? read_statement(at, ";\nCOMMENT ON ", &statement) : NULL;

	if (text == NULL || castNode(ViewStmt, statement)->aliases != NIL)
		ha_script_refuse(schema, name);
	return strstr(text, " AS") + strlen(" AS");
}

/* ---- Functions ---- */

/* Only PostgreSQL's own types will do: the database's owner may have created one of the same name as ours. */
static Oid
type_of(const HaScriptFunction *function, const TypeName *name)
{
	Oid type = list_length(name->names) > 1 && ha_script_has_schema(strVal(linitial(name->names))) ?
		InvalidOid :
		typenameTypeId(NULL, name);

	if (!OidIsValid(type) || type >= FirstNormalObjectId || (get_typtype(type) == TYPTYPE_PSEUDO && type != ANYOID))
		ha_script_refuse(function->schema, function->name);
	return type;
}

static void
read_parameters(HaScriptFunction *function, const CreateFunctionStmt *statement)
{
	SQLFunctionParseInfo *inputs = &function->inputs;
	List *outputs = NIL;
	ListCell *cell;

	inputs->fname = function->name;
	inputs->argtypes = palloc(sizeof(Oid) * list_length(statement->parameters));
	inputs->argnames = palloc(sizeof(char *) * list_length(statement->parameters));
	foreach (cell, statement->parameters)
	{
		FunctionParameter *parameter = lfirst(cell);

		if (parameter->mode == FUNC_PARAM_OUT || parameter->mode == FUNC_PARAM_TABLE)
			outputs = lappend(outputs, parameter);
		else if (parameter->mode == FUNC_PARAM_VARIADIC && type_of(function, parameter->argType) == ANYOID)
			function->is_variadic = true;
		else if (parameter->mode == FUNC_PARAM_VARIADIC || parameter->mode == FUNC_PARAM_INOUT)
			ha_script_refuse(function->schema, function->name);
		else
		{
			inputs->argtypes[inputs->nargs] = type_of(function, parameter->argType);
			inputs->argnames[inputs->nargs++] = parameter->name;
			if (parameter->defexpr != NULL)
				function->defaults = lappend(function->defaults, parameter->defexpr);
		}
	}
	function->names_columns = outputs != NIL;
	function->returns_set = statement->returnType != NULL && statement->returnType->setof;
	function->columns = CreateTemplateTupleDesc(Max(list_length(outputs), 1));
	if (outputs == NIL)
		TupleDescInitEntry(function->columns, 1, function->name, type_of(function, statement->returnType), -1, 0);
	foreach (cell, outputs)
	{
		const FunctionParameter *output = lfirst(cell);

		TupleDescInitEntry(function->columns, (AttrNumber) (foreach_current_index(cell) + 1), output->name,
						   type_of(function, output->argType), -1, 0);
	}
	ha_tupdesc_finalize(function->columns);
	BlessTupleDesc(function->columns);
}

/* PL/pgSQL cannot run without a row of pg_proc. A body that only returns an expression is as good as SQL. */
static char *
query_of_plpgsql(const char *body)
{
	const char *begin = "\nBEGIN\n\tRETURN ";
	const char *end = strchr(body, ';');

	if (strncmp(body, begin, strlen(begin)) != 0 || strcmp(end, ";\nEND\n") != 0 ||
		strncmp(body + strlen(begin), "QUERY", strlen("QUERY")) == 0)
		return NULL;
	return psprintf("SELECT %.*s", (int) (end - body - strlen(begin)), body + strlen(begin));
}

static void
read_options(HaScriptFunction *function, const CreateFunctionStmt *statement, const char *text)
{
	const char *language = "sql";
	List *body = NIL;
	ListCell *cell;

	foreach (cell, statement->options)
	{
		DefElem *option = lfirst(cell);

		if (strcmp(option->defname, "language") == 0)
			language = strVal(option->arg);
		else if (strcmp(option->defname, "as") == 0)
			body = (List *) option->arg;
		else if (strcmp(option->defname, "strict") == 0)
			function->is_strict = boolVal(option->arg);
		else if (strcmp(option->defname, "volatility") == 0)
			function->is_volatile = strcmp(strVal(option->arg), "volatile") == 0;
		else if (strcmp(option->defname, "rows") == 0)
			function->rows = defGetNumeric(option);
		else if (strcmp(option->defname, "set") == 0)
			function->settings = lappend(function->settings, option->arg);
		else if (strcmp(option->defname, "security") == 0 && boolVal(option->arg))
			return;
	}
	if (strcmp(language, "c") == 0)
		function->symbol = strVal(llast(body));
	else if (strcmp(language, "plpgsql") == 0)
		function->query = query_of_plpgsql(strVal(linitial(body)));
	else if (body != NIL)
		function->query = strVal(linitial(body));
	else if (strstr(text, "\nRETURN ") != NULL)
		function->query = psprintf("SELECT %s", strstr(text, "\nRETURN ") + strlen("\nRETURN "));
}

/* Adds all functions of this name to the list, or none of them. */
static void
read_functions(const char *schema, const char *name)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	const char *head = psprintf("\nCREATE FUNCTION %s.%s(", schema, name);
	List *found = NIL;

	for (const char *at = install_script; (at = strstr(at + 1, head)) != NULL;)
	{
		HaScriptFunction *function = palloc(sizeof(HaScriptFunction));
		Node *statement;
		const char *text = read_statement(at, ";\nCOMMENT ON ", &statement);

		*function = (HaScriptFunction){.number = list_length(functions) + list_length(found),
									   .schema = pstrdup(schema),
									   .name = pstrdup(name),
									   .is_volatile = true,
									   .rows = DEFAULT_ROWS};
		read_parameters(function, castNode(CreateFunctionStmt, statement));
		read_options(function, castNode(CreateFunctionStmt, statement), text);
		found = lappend(found, function);
	}
	functions = list_concat(functions, found);
	MemoryContextSwitchTo(caller);
}

static bool
takes(const HaScriptFunction *function, int arguments)
{
	int inputs = function->inputs.nargs;

	if (function->is_variadic)
		return arguments > inputs;
	return arguments <= inputs && arguments >= inputs - list_length(function->defaults);
}

static HaScriptFunction *
find(const char *schema, const char *name, int arguments)
{
	ListCell *cell;

	foreach (cell, functions)
	{
		HaScriptFunction *function = lfirst(cell);

		if (strcmp(function->name, name) == 0 && strcmp(function->schema, schema) == 0 &&
			(arguments < 0 || takes(function, arguments)))
			return function;
	}
	return NULL;
}

HaScriptFunction *
ha_script_function(const char *schema, const char *name, int arguments)
{
	HaScriptFunction *function;

	if (find(schema, name, -1) == NULL)
		read_functions(schema, name);
	function = find(schema, name, arguments);
	if (function == NULL)
		ereport(ERROR, errcode(ERRCODE_UNDEFINED_FUNCTION),
				errmsg("there is no function %s.%s that takes these arguments", schema, name));
	return function;
}

HaScriptFunction *
ha_script_function_by_number(int number)
{
	return number >= 0 && number < list_length(functions) ? list_nth(functions, number) : NULL;
}

/* ---- Privileges ---- */

static bool
grants_to_current_user(const GrantStmt *grant, const HaScriptFunction *function)
{
	bool names = false;
	bool grants = false;
	ListCell *cell;

	foreach (cell, grant->objects)
	{
		const List *name = lfirst_node(ObjectWithArgs, cell)->objname;

		names |= strcmp(strVal(linitial(name)), function->schema) == 0 &&
			strcmp(strVal(llast(name)), function->name) == 0;
	}
	foreach (cell, grant->grantees)
	{
		const RoleSpec *role = lfirst(cell);

		grants |= role->roletype == ROLESPEC_PUBLIC || has_privs_of_role(GetUserId(), get_rolespec_oid(role, true));
	}
	return names && grants;
}

static bool
is_granted(const HaScriptFunction *function)
{
	const char *name = psprintf("%s.%s", function->schema, function->name);

	/* The script grants these in a loop; see 99_grants.sql. */
	if (superuser() ||
		(strcmp(function->schema, "haops_internal") == 0 && GetUserId() == get_role_oid("haops_worker", true)))
		return true;
	for (const char *at = install_script; (at = strstr(at + 1, GRANT)) != NULL;)
	{
		Node *grant;

		if (memmem(at, strchr(at, ';') - at, name, strlen(name)) == NULL)
			continue;
		(void) read_statement(at, ";", &grant);
		if (grants_to_current_user(castNode(GrantStmt, grant), function))
			return true;
	}
	return false;
}

void
ha_script_check_grant(HaScriptFunction *function)
{
	if (function->granted_to != GetUserId() && !is_granted(function))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_FUNCTION, function->name);
	function->granted_to = GetUserId();
}
