/*
 * restart_parts.h: what the files behind restart.h share. Each function that asks the leader renews restart->leader,
 * so a `member` must not point into that status.
 */
#ifndef HA_OPERATE_RESTART_PARTS_H
#define HA_OPERATE_RESTART_PARTS_H

#include "operate/restart.h"

/* ---- restart_wait.c ---- */

/* The status counts a member as heard only if that member also answers this program. */
[[nodiscard]] extern bool ha_restart_ask_leader(HaRestart *restart, HaFault *fault);

/* This function waits until the cluster is ready and `member` has caught up. `member` is NULL before the first step. */
[[nodiscard]] extern bool
ha_restart_await_ready(HaRestart *restart, const HaMember *member, HaUs limit_us, HaFault *fault);

/* This function waits until the member follows the leader in another run than `old_run`. Other members may be away. */
[[nodiscard]] extern bool
ha_restart_await_back(HaRestart *restart, const HaMember *member, uint64_t old_run, bool is_cloned, HaFault *fault);

/* ---- restart_member.c ---- */

/* This function takes the turn of turn.h, and then asks the leader again. */
[[nodiscard]] extern bool ha_restart_take_turn(HaRestart *restart, HaFault *fault);

/* This function has a standby carry out a request to restart or to be cloned, and waits until it is back. */
[[nodiscard]] extern bool
ha_restart_cycle(HaRestart *restart, const HaMember *member, HaRequestKind kind, HaFault *fault);

/* This function names a setting of which the member runs with more than is configured, or returns NULL. */
extern const char *ha_restart_raised_setting(HaRestart *restart, const HaMember *member);

/* This function lists the member's settings that are pending a restart. It returns false if it cannot read them. */
#define HA_RESTART_NAMES_SIZE 256
extern bool ha_restart_read_pending(HaRestart *restart, const HaMember *member, char names[HA_RESTART_NAMES_SIZE]);

extern bool ha_restart_is_due(HaRestart *restart, const HaMember *member);

#endif
