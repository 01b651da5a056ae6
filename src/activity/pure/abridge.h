/*
 * abridge.h: shortens a statement for a card, a table or a list, so that its tables and conditions remain.
 *
 * The statements of an ORM begin with the same long list of columns, so their first bytes would not tell them apart.
 */
#ifndef HA_ACTIVITY_PURE_ABRIDGE_H
#define HA_ACTIVITY_PURE_ABRIDGE_H

#include "common/pure/types.h"

/*
 * Rewrites the text in place, on one line and without comments, in at most `most` bytes (20 or more). If it is too
 * long, each list keeps only its first item; then names lose their qualifiers; then the middle is left out. A text in
 * UTF-8 is cut between characters.
 */
extern void ha_abridge(char *sql, size_t most);

#endif
