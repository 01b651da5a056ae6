/*
 * table_name.h: reads and writes the name of a table as SQL has it: TABLE or SCHEMA.TABLE, with double quotes.
 */
#ifndef HA_BACKUP_PURE_TABLE_NAME_H
#define HA_BACKUP_PURE_TABLE_NAME_H

#include "common/pure/text.h"

#define HA_IDENTIFIER_SIZE 256 /* The 63 bytes of a name can grow fourfold in UTF-8. */

typedef struct HaTableName
{
	char schema[HA_IDENTIFIER_SIZE]; /* This is empty if no schema was given. */
	char table[HA_IDENTIFIER_SIZE];
} HaTableName;

/* Returns false if the text is not such a name. */
extern bool ha_table_name_parse(const char *text, HaTableName *name);

/* A wanted name without a schema matches the table in any schema. */
extern bool ha_table_name_matches(const HaTableName *wanted, const HaTableName *name);

/* Tells whether the text ends with the table's name, apart from quotes and the case of ASCII letters. */
extern bool ha_table_name_resembles(const char *text, const char *table);

/* Adds the name for a message, with control characters escaped. */
extern void ha_table_name_add(HaText *text, const HaTableName *name);

#endif
