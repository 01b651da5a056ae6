/*
 * promotion.h: only an election promotes the PostgreSQL of a member.
 *
 * pg_ctl promote, and pg_promote() in SQL, are what operators know from other clusters. Here they would make a second
 * primary. It would be fenced, stopped and rewound; and if the leader is lost at that moment, nobody else may hold the
 * last commits. So the startup process passes over a request that does not come from the ha worker.
 *
 * It learns of one by a signal (StartupProcTriggerHandler(), 15 to 19; test/t/cluster/022_standstill.pl), whose
 * handler is replaced as soon as our code runs there: when it logs something, or reads its first orders.
 */
#ifndef HA_REPLICATION_SERVER_PROMOTION_H
#define HA_REPLICATION_SERVER_PROMOTION_H

#include "runtime/server/compat.h"

#include "common/pure/types.h"

/* Of the startup process of a member; more than once is all right. */
extern void ha_promotion_guard(void);

/* E20: puts standby.signal back. The startup process does so when it ends, and so does the postmaster. */
extern void ha_promotion_leave_signal(int code, Datum arg);

/* Of the ha worker: asks PostgreSQL for the promotion to a timeline above `tli`; false when that can't be done. And
 * when it is over. */
extern bool ha_promotion_ask(HaTli tli);
extern void ha_promotion_end(void);

/* Of the maintenance worker, every turn: tells of what was passed over. */
extern void ha_promotion_look(void);

/*
 * E20: PostgreSQL removes standby.signal when it is promoted, and reads it only at a start. A server that is started
 * without this library, because its configuration was replaced, would open as a primary that nobody elected. So the
 * file is there again while the server runs. On a standby too: a promotion that finds none ends the server.
 */
extern void ha_promotion_keep_standby_signal(void);

/*
 * The startup process asks this about what it logs. After the promotion was triggered, the first message of
 * StartupXLOG() itself names the new timeline. It comes when replay has ended, and before any WAL is written.
 */
extern bool ha_promotion_takes_timeline(const ErrorData *error);

#endif
