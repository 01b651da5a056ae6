/*
 * quantity.h: durations, sizes and Booleans as PostgreSQL writes them, in any letter case and with blanks around.
 *
 * Each returns NULL, or why the text is refused: a clause to follow it, as in `"5M" is ambiguous: ...`.
 */
#ifndef HA_COMMON_PURE_QUANTITY_H
#define HA_COMMON_PURE_QUANTITY_H

#include "common/pure/types.h"

/* "90s", "1.5 h", "1 day 2 hours", "01:30:00". A bare number counts in `unit_ms`; 0 refuses it. */
extern const char *ha_quantity_duration_ms(const char *text, int64_t unit_ms, int64_t *ms);

/* "16MB", "1.5 GB", "32M", in powers of 1024. A bare number counts in `unit`; 0 refuses it. */
extern const char *ha_quantity_bytes(const char *text, int64_t unit, int64_t *bytes);

/* on, off, true, false, yes, no, 1, 0 */
extern const char *ha_quantity_bool(const char *text, bool *value);

#endif
