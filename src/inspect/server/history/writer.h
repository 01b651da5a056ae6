/*
 * writer.h: collects the rows that the sampler records, and stores them in the activity history.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_WRITER_H
#define HA_INSPECT_SERVER_HISTORY_WRITER_H

#include "runtime/server/compat.h"
#include "activity/table.h"
#include "datatype/timestamp.h"
#include "activity/pure/redact.h"
#include "utils/backend_status.h"

#define HA_RECORDER_TEXT_BYTES 4000
#define HA_UNIX_EPOCH_MS ((POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * HA_DAY_MS)

static inline int64
ha_unix_ms(TimestampTz at)
{
	return at / 1000 + HA_UNIX_EPOCH_MS;
}

static inline TimestampTz
ha_timestamp_of_ms(int64 ms)
{
	return (ms - HA_UNIX_EPOCH_MS) * 1000;
}

/* Labels; they need a transaction. What was dropped has its OID. */
extern char *ha_recorder_database(Oid database);
extern char *ha_recorder_user(Oid user, Oid database);
extern char *ha_recorder_query(const char *query, Oid database, HaRedaction known);
extern char *ha_recorder_session_query(const PgBackendStatus *status);

/* Fills in the member. */
extern void ha_recorder_row(HaActivityKind kind, HaActivityRow *row);

/* Texts are recorded once a day, within a share of pg_haops.history_size; `costly` statements get twice as much. */
extern void ha_recorder_begin_day(int64 now_ms);
extern bool ha_recorder_wants_text(int64 id, HaTextSource source, bool costly);
extern void ha_recorder_text(int64 id, HaTextSource source, const char *query, int64 variants);

/* Records the text of an error or of DDL if it is wanted. A flood of them gets only a part of that share. */
extern void ha_recorder_reported_text(int64 id, const char *query, bool is_urgent);

/* Stores the rows so far as one block, after their texts. Needs no transaction. */
extern void ha_recorder_flush(HaActivityKind kind, int64 from_ms, int64 to_ms);

/* Passes the stored blocks on to the standbys. Those of an idle server wait for up to a minute. */
extern void ha_recorder_replicate(int64 now_ms);

#endif
