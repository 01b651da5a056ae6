/*
 * script.h: reads the definitions of views and functions from the install script that the library contains.
 *
 * A definition is parsed when it is first needed, and kept for the life of the process.
 */
#ifndef HA_RUNTIME_SERVER_EMBEDDED_SCRIPT_H
#define HA_RUNTIME_SERVER_EMBEDDED_SCRIPT_H

#include "runtime/server/compat.h"

#include "access/tupdesc.h"
#include "executor/functions.h"
#include "executor/spi.h"

typedef struct HaScriptFunction
{
	int number; /* by which an expanded query names it */
	char *schema;
	char *name;
	SQLFunctionParseInfo inputs; /* without a last one that is VARIADIC "any" */
	List *defaults;				 /* raw expressions, of the last inputs */
	bool is_variadic;
	TupleDesc columns;	/* of the result; a scalar has one */
	bool names_columns; /* it has OUT parameters */
	bool returns_set;
	bool is_strict;
	bool is_volatile;
	double rows;
	List *settings; /* VariableSetStmt */
	char *symbol;	/* of a function in C */
	char *query;	/* of one in SQL; with neither, it cannot be called */

	/* Filled in by its first call. */
	PGFunction address;
	SPIPlanPtr plan;
	Oid granted_to; /* the last role that has passed ha_script_check_grant() */
} HaScriptFunction;

/* Is this one of the schemas that the script creates? */
extern bool ha_script_has_schema(const char *schema);

/* Raises the error for an object that works only where the extension is installed. */
extern void ha_script_refuse(const char *schema, const char *name);

/* The query of a view, not yet expanded. */
extern const char *ha_script_view(const char *schema, const char *name);

/* The function of this name that takes so many arguments; a negative number takes the first of that name. */
extern HaScriptFunction *ha_script_function(const char *schema, const char *name, int arguments);

/* NULL if no function has this number. */
extern HaScriptFunction *ha_script_function_by_number(int number);

/* Raises an error unless the script grants EXECUTE on the function to the current user. */
extern void ha_script_check_grant(HaScriptFunction *function);

/* True if a default rule has exactly this query. */
extern bool ha_script_has_query(const char *query);

#endif
