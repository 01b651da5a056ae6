/*
 * standby.h: this server as a standby: its WAL receiver, its replay, and why the last receiver ended.
 *
 * PostgreSQL writes that reason to the log only. Where the library is preloaded, the last FATAL message of a WAL
 * receiver is kept. It contains connection data and WAL positions, never rows.
 */
#ifndef HA_REPLICATION_SERVER_STANDBY_H
#define HA_REPLICATION_SERVER_STANDBY_H

#include "runtime/server/compat.h"

#include <netdb.h>

#include "catalog/pg_control.h"
#include "datatype/timestamp.h"
#include "replication/server/shmem.h"

typedef struct HaStandby
{
	bool paused; /* or about to be */
	HaLagReceiver receiver;
	int receiver_pid;
	HaLsn flush_lsn;
	HaLsn replay_lsn;
	HaTli replay_tli;
	HaLsn source_lsn;			  /* end of the WAL of its source, as it last said; 0 = not known */
	TimestampTz heard_at;		  /* when that source last said anything; 0 = never */
	char source_host[NI_MAXHOST]; /* empty without a receiver */
	int source_port;
	char slot[NAMEDATALEN];
	bool has_error; /* the receiver has died, and nothing has come since */
	HaReceiverError error;
} HaStandby;

/* Called once, in _PG_init. */
extern void ha_standby_install(bool member);

/* True if the last receiver was told that its source has removed the next WAL. Callable by any process. */
extern bool ha_standby_wal_removed(void);

/* Of the maintenance worker, with the present control file: is recovery consistent? */
extern void ha_standby_look(const ControlFileData *control);

/*
 * End of the WAL that was received and flushed, 0 = none. PostgreSQL's own word is at first the position that it has
 * asked for (RequestXLogStreaming(), 15 to 19), which is no lie as long as that lies within the WAL that is there. But
 * the WAL of a lost primary may end in the midst of a record: then the next segment is asked for, on the next leader's
 * timeline, and what lies between is never received: there is a gap (E24). Nor does the beginning of such a record
 * count where `history` (may be NULL) says that a newer timeline is: it is not that one's WAL.
 */
extern HaLsn ha_standby_flushed(const HaHistory *history);

/* Of any process of a server in recovery. */
extern void ha_standby_read(HaStandby *standby);

#endif
