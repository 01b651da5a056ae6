/*
 * refusal.h: how whoever asked for a switchover learns that a pooler has prevented it.
 *
 * The answer to a request has no room for a reason, so the reason is an event.
 */
#ifndef HA_POOLER_REFUSAL_H
#define HA_POOLER_REFUSAL_H

#include "common/fault.h"
#include "status/pure/cluster_event.h"

/* The core never gives this answer to a switchover, so it can mean this. */
#define HA_ANSWER_POOLER_REFUSED HA_ANSWER_INVALID

#define HA_POOLER_LOGIN_HINT "check the entry in pg_haops.poolers, its password file, and the pooler's admin_users"

/* This function makes a fault of the newest refusal in the log, and returns false. */
extern bool ha_refusal_explain(HaEventLog log, HaFault *fault);

#endif
