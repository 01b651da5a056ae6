/*
 * columns.h: the columns of one section of the script, and the text in which the loader gets their values.
 *
 * scripts/rows_head.sql has the tables that a section fills. Generated columns are never part of a section.
 */
#ifndef HA_ROWS_SERVER_COLUMNS_H
#define HA_ROWS_SERVER_COLUMNS_H

#include "access/htup.h"
#include "fmgr.h"
#include "rows/server/versions.h"

/* The loader changes the rows first, and then brings back the values of dropped columns. */
typedef enum HaPass
{
	HA_PASS_ROWS = 1,
	HA_PASS_DROPPED
} HaPass;

typedef struct HaColumn
{
	FormData_pg_attribute attribute;
	FmgrInfo output;
	bool differs;
} HaColumn;

/* The script has the key and the columns that differ, or all of them if it `needs_all`. */
typedef struct HaColumns
{
	const HaWork *work;
	Oid table;
	HaPass pass;
	HaColumn *column; /* The columns of the key come first. */
	int count;
	int key_count;
	bool needs_all;
} HaColumns;

/* The values are in the order of the columns. They are NULL if there is no row. */
typedef struct HaRow
{
	Datum *value;
	bool *is_null;
} HaRow;

/*
 * The key is the primary key, or else the first unique index on plain columns that cannot be null. In the second pass,
 * the dropped columns are those that differ.
 */
extern HaColumns ha_columns_list(const HaWork *work, Oid table, HaPass pass);

/* A partition can have its columns in another order. Returns its numbers for them, for ha_columns_deform(). */
extern AttrNumber *ha_columns_map(const HaColumns *columns, Oid partition);
extern HaRow ha_columns_deform(const HaColumns *columns, const AttrNumber *map, HeapTuple tuple, TupleDesc descriptor);
extern HaRow ha_columns_of_version(const HaColumns *columns, HaRowVersion version);

/* Tells whether the script has this column. */
extern bool ha_columns_is_needed(const HaColumns *columns, int index);

/* Marks the columns that differ, and tells whether there are any. */
extern bool ha_columns_compare(HaColumns *columns, HaRow before, HaRow after);

/* Writes the statements that begin the next section, up to its COPY. */
extern void ha_columns_write_head(const HaColumns *columns, bool adds_or_removes, FILE *out);

/* Writes a tab and one row as a field of that COPY. */
extern void ha_columns_write_row(const HaColumns *columns, HaRow row, FILE *out);

/* Returns the qualified name as a literal of SQL. */
extern char *ha_columns_table_literal(Oid table);

#endif
