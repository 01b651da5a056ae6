/*
 * long_values.h: puts together the long values of row versions, although their pieces may have been pruned.
 *
 * A piece can be missing from its TOAST table or from the index of that only after a delete. So a value whose pieces
 * were deleted is read from the old versions of those deletes, and PostgreSQL reads every other one as usual.
 */
#ifndef HA_ROWS_SERVER_LONG_VALUES_H
#define HA_ROWS_SERVER_LONG_VALUES_H

#include "rows/server/versions.h"

/* The first function runs before the rescue, and the second one after it. Neither is needed if nothing was pruned. */
extern void ha_long_values_want(const HaWork *work);
extern void ha_long_values_list(const HaWork *work);

/* Tells whether the version may have a long value that neither the pages nor the WAL have. */
extern bool ha_long_values_may_lack(HaRowVersion version);

/* Takes a value of variable length, and returns one that PostgreSQL can read. */
extern Datum ha_long_values_resolve(const HaWork *work, Datum value);

#endif
