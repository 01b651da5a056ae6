/*
 * interim.h: the web process of a member whose data directory is rewound or cloned, so that its page does not vanish
 * just then. The deputy writes the state of the cluster on its board, and the rejoin what it said last.
 *
 * Nothing depends on it: if it can't be started, or ends, the rejoin goes on without a word.
 */
#ifndef HA_REJOIN_INTERIM_H
#define HA_REJOIN_INTERIM_H

#include "rejoin/clone/clone.h"
#include "member/engine/engine.h"
#include "member/local.h"
#include "web/board.h"
#include "common/child.h"

typedef struct HaInterim
{
	HaTeller teller; /* that tells, and does not show */
	HaBoard *board;	 /* NULL = nothing is served */
	int board_fd;
	HaChild child;
} HaInterim;

/* Before the first deputy. Returns a teller that also shows on the page what it tells; for this process only. */
extern HaTeller ha_interim_open(HaInterim *interim, HaTeller teller, bool wanted);

/* Starts the web process if there is an address. Before any file is changed: it reads the configuration. */
extern void ha_interim_serve(HaInterim *interim, const HaLocal *local);

/* Of the deputy, every turn. */
extern void ha_interim_show(const HaInterim *interim, const HaEngine *engine);

extern void ha_interim_close(HaInterim *interim);

#endif
