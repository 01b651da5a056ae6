/*
 * fence.h: acknowledges no commit without a valid lease (R21, R22) or, in synchronous mode, without its standbys
 * (R31).
 *
 * R22: every commit that writes is checked twice, in the process that commits. Before the commit record is written, a
 * missing lease raises an ERROR (25006) that names the leader, after a wait of pg_haops.fence_wait. After the commit
 * is durable, the connection is closed without an answer if the lease has ended, a synchronous rule is not met, or the
 * wait for standbys was interrupted. An ERROR at this point would be a PANIC of the whole server (E3, E4), so nothing
 * is raised there.
 *
 * No setting and no privilege switches the fence off (S38). Transactions that write nothing are not checked, so a
 * fenced server can be inspected.
 */
#ifndef HA_FENCE_SERVER_FENCE_H
#define HA_FENCE_SERVER_FENCE_H

#include "tcop/utility.h"

/*
 * Registers callbacks and hooks; called once, in _PG_init, and only when this server is a member. `others` is the hook
 * from before all of ours: BEGIN and COMMIT go straight there, as each hook on the way costs cache misses.
 */
extern void ha_fence_install(ProcessUtility_hook_type others);

/*
 * Of this process nobody learns that it committed: a worker that keeps pg_haops' own records (samples, alerts). Its
 * commits need the lease, too, but wait for no quorum: or it would stand still with all the others while standbys are
 * gone, which is when people are to be told. Called once, when the process starts; never for a client.
 */
extern void ha_fence_keeps_records(void);

#endif
