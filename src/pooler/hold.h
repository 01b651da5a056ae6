/*
 * hold.h: a command pauses the poolers of pg_haops.poolers while the leader's server is stopped.
 *
 * The pause belongs to a process of its own, which outlives the command. If the command is killed, that process resumes
 * the poolers as soon as a leader accepts writes, or at the limit. If that process is killed too, a member resumes them
 * after the limit. Nothing else ends the pause, however long the leader is away.
 *
 * All functions succeed and do nothing when the setting is empty. The caller runs as the server's user, on a member's
 * machine, because the password file of the poolers is there.
 */
#ifndef HA_POOLER_HOLD_H
#define HA_POOLER_HOLD_H

#include "common/child.h"
#include "common/fault.h"
#include "peer/key.h"
#include "peer/pure/status.h"
#include "pooler/list.h"

/* A hold that is all zero has paused nothing. */
typedef struct HaHold
{
	HaChild holder;
	int socket;
} HaHold;

/*
 * This function logs in to every pooler and changes nothing. It fails if a pooler refuses the login or the right to
 * pause. A pooler that does not answer is only told to `warn`, whose function may be NULL. `leader` is the status of
 * the running leader.
 */
extern bool ha_hold_check(const HaKey *key, const HaStatus *leader, HaTeller warn, HaFault *fault);

/*
 * This function makes the same check, pauses the poolers for at most `limit_us`, and waits a few seconds for their open
 * transactions. The leader must still be running. After a failure nothing is paused.
 */
extern bool ha_hold_begin(HaHold *hold, const HaKey *key, const HaStatus *leader, HaUs limit_us, HaFault *fault);

/*
 * This function resumes the poolers. Call it when the leader accepts writes again, or when the command gives up. It
 * fails if the limit had ended the pause before, or if a pooler could not be resumed, which deserves a warning.
 */
extern bool ha_hold_end(HaHold *hold, HaFault *fault);

/* This function is the process that owns the pause: `pg_haops pooler --hold`, with a socket to the command. */
extern bool ha_hold_keep(int socket, HaFault *fault);

/* This function reads the leader's pg_haops.poolers. */
extern bool ha_hold_read_setting(const HaKey *key, const HaStatus *leader, HaPoolerList *list, HaFault *fault);

#endif
