/*
 * json_output.h: helps a listing to print itself for --json.
 */
#ifndef HA_CLI_JSON_OUTPUT_H
#define HA_CLI_JSON_OUTPUT_H

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/fault.h"

/* Configuration files can be in any encoding, and JSON only in UTF-8. */
static inline json_t *
ha_json_output_text(const char *text)
{
	json_t *value = json_string(text);
	char *clean = value == NULL ? strdup(text) : NULL;

	if (clean != NULL)
	{
		ha_fault_clean(clean);
		value = json_string(clean);
		free(clean);
	}
	return value;
}

/* This function takes over the caller's reference. */
static inline void
ha_json_output_print(json_t *value)
{
	json_dumpf(value, stdout, JSON_INDENT(2));
	putchar('\n');
	json_decref(value);
}

#endif
