/*
 * inbox_rows.h: records the errors and the DDL that backends have put into the inbox.
 *
 * An interval keeps its most frequent rows. Other errors are only counted, which marks a gap.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_INBOX_ROWS_H
#define HA_INSPECT_SERVER_HISTORY_INBOX_ROWS_H

#include "runtime/server/compat.h"

/* Each second. Begins a transaction if there are reports. */
extern void ha_inbox_rows_collect(int64 now_ms);

/* Passes the rows of the interval and their texts to the writer. Needs no transaction. */
extern void ha_inbox_rows_record(void);

#endif
