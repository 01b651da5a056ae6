/*
 * redundant.h: finds the indexes of a table that another index makes redundant, from their descriptions.
 *
 * An index is covered by another one with the same method, predicate and storage options if that index supports every
 * search, order, index-only scan and uniqueness check that it supports. Names and texts do not matter. Of several
 * equal indexes one remains, and it is not covered itself unless that is marked as doubtful; two indexes never cover
 * each other.
 *
 * Takes O(n log n) comparisons for indexes that are ordered or compared as a whole. Indexes whose column order does
 * not matter (GIN, BRIN) are compared in pairs within one method of one table.
 */
#ifndef HA_INSPECT_PURE_REDUNDANT_H
#define HA_INSPECT_PURE_REDUNDANT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What an index of more columns does for one of fewer. */
typedef enum HaIndexKind
{
	HA_INDEX_EXACT,	  /* nothing (hash, SP-GiST, unknown methods) */
	HA_INDEX_ORDERED, /* all, when it begins with them (btree); can be read backwards */
	HA_INDEX_LEADING, /* most, when it begins with them (GiST): for information only */
	HA_INDEX_SET	  /* all, wherever they stand (GIN, BRIN) */
} HaIndexKind;

#define HA_INDEX_DESC 1 /* the bits of pg_index.indoption */
#define HA_INDEX_NULLS_FIRST 2

/* Numbers stand for what the caller found equal; 0 = none. */
typedef struct HaIndexColumn
{
	int32_t attno; /* of the table, 0 = an expression */
	uint32_t expression;
	uint32_t family; /* of operators, with its */
	uint32_t input_type;
	uint32_t stored_type;
	uint32_t collation;
	uint32_t parameters; /* of the operator class */
	uint8_t option;
	bool not_null; /* may be false where option is 0 in all of the table's indexes */
} HaIndexColumn;

typedef enum HaCover
{
	HA_COVER_NONE,
	HA_COVER_TWIN,	 /* the same key */
	HA_COVER_LONGER, /* it begins with the same columns */
	HA_COVER_WIDER	 /* it has the same columns and others */
} HaCover;

/* Why a covered index is reported for information only: bits. */
#define HA_DOUBT_NULLS 1	 /* only the place of NULLs differs, in columns without any */
#define HA_DOUBT_CLUSTERED 2 /* the table is clustered on it */
#define HA_DOUBT_METHOD 4	 /* HA_INDEX_LEADING: searches may be slower */

typedef struct HaIndex
{
	HaIndexKind kind;
	uint32_t id; /* of two twins the lower one is kept */
	uint32_t method;
	uint32_t storage; /* options that matter */
	uint32_t predicate;
	bool unique;
	bool immediate; /* unique at once, not deferrable */
	bool nulls_not_distinct;
	bool usable; /* valid, ready and live; others are left alone */
	bool kept;	 /* of a constraint, of replica identity, of a partition: may cover, never is covered */
	bool clustered;
	int32_t key_count;
	int32_t column_count;  /* keys and included columns, of which attno counts only */
	HaIndexColumn *column; /* may be changed */

	/* What ha_redundant_find() finds. */
	int32_t covered_by; /* index in the array, -1 = none */
	HaCover cover;
	uint32_t doubts;
} HaIndex;

/* All indexes of one table; order[count] is working space. */
extern void ha_redundant_find(HaIndex *index, int32_t count, int32_t *order);

/* The code of its message; NULL for HA_COVER_NONE. */
extern const char *ha_redundant_why(HaCover cover);

#endif
