/*
 * row.h: builds one row of a set-returning function, from left to right.
 *
 * For functions that called InitMaterializedSRF(). Values are allocated in the current memory context; functions with
 * many rows reset a context of their own between rows. A wrong type or number of columns raises an error.
 */
#ifndef HA_RUNTIME_SERVER_ROW_H
#define HA_RUNTIME_SERVER_ROW_H

#include "runtime/server/compat.h"

#include "consensus/pure/node.h"
#include "fmgr.h"

#define HA_ROW_COLUMNS_MAX 64

typedef struct HaRow
{
	int count;
	Datum value[HA_ROW_COLUMNS_MAX];
	bool null[HA_ROW_COLUMNS_MAX];
} HaRow;

extern void ha_row_add(HaRow *row, Datum value);
extern void ha_row_add_null(HaRow *row);

/* NULL for a NULL pointer and for an empty text. */
extern void ha_row_add_text(HaRow *row, const char *text);

/* NULL for 0. */
extern void ha_row_add_lsn(HaRow *row, HaLsn lsn);

extern void ha_row_add_bool(HaRow *row, bool value);
extern void ha_row_add_int8(HaRow *row, int64 value);

/* An interval of this many microseconds. */
extern void ha_row_add_interval(HaRow *row, int64 us);

/* host:port, with an IPv6 address in brackets; NULL for an empty host. */
extern void ha_row_add_address(HaRow *row, const char *host, uint16_t port);

/* Adds the row to the function's result. */
extern void ha_row_put(FunctionCallInfo fcinfo, HaRow *row);

#endif
