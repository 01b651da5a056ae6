/*
 * wanted.h: the columns of the index that would serve a sequential scan.
 *
 * They are those that the filter compares with a constant for the scan, by an operator of the default btree operator
 * class: first columns compared for equality, the one that fewest rows pass first, then one column with a range, or
 * those by which the rows are ordered.
 */
#ifndef HA_INSPECT_SERVER_EXPLAIN_WANTED_H
#define HA_INSPECT_SERVER_EXPLAIN_WANTED_H

#include "runtime/server/compat.h"

#include "nodes/plannodes.h"

#define HA_WANTED_MAX 4

typedef struct HaWanted
{
	Scan *scan;
	Oid relation;
	double pages;
	double tuples;
	bool partition;
	bool secured; /* by row security */
	int equal_count;
	AttrNumber equal[HA_WANTED_MAX];
	double distinct[HA_WANTED_MAX];
	int sorted_count;
	AttrNumber sorted[HA_WANTED_MAX];
	int16 option[HA_WANTED_MAX]; /* as in pg_index.indoption */
	bool in_order;				 /* the options matter */
	double descents;			 /* how often the index would be searched */
	int others;					 /* conditions that no column of the index meets */
} HaWanted;

extern HaWanted ha_wanted_by_filter(Scan *scan, Oid relation);

/* These change what the filter wants, for the node right above the scan. False when no plain index would serve it. */
extern bool ha_wanted_for_order(HaWanted *wanted, const Sort *sort);
extern bool ha_wanted_for_join(HaWanted *wanted, const Join *join, int side); /* OUTER_VAR or INNER_VAR */

/* The same for a scan that reads an index in its order, and filters: the columns of the filter, then that order. */
extern bool ha_wanted_for_index_order(HaWanted *wanted);

extern bool ha_wanted_is_equal(const HaWanted *wanted, AttrNumber column);

/* From 0 to 1: how far the rows of the table lie in the order of the index; 0 when that is unknown. */
extern double ha_wanted_correlation(const HaWanted *wanted);

/* False when a value could be too long for the index. */
extern bool ha_wanted_takes_all(const HaWanted *wanted);

#endif
