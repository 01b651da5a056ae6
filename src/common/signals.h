/*
 * signals.h: the signals that ask this process to end.
 */
#ifndef HA_COMMON_SIGNALS_H
#define HA_COMMON_SIGNALS_H

#include "common/pure/types.h"

/*
 * From now on SIGINT, SIGTERM, SIGQUIT and SIGHUP do not end this process; ha_process_run() and ha_process_pause() see
 * them. Once, at the beginning.
 */
extern bool ha_process_catch_signals(void);

/* In its place, for short work that must not be cut off half done: nobody sees those signals. */
extern bool ha_process_hold_signals(void);

/* Has one of them come, other than SIGHUP? */
extern bool ha_process_interrupted(void);

/* Forgets it: for taking back what was begun. The next signal counts again. */
extern void ha_process_clear_interrupt(void);

/* Waits so long, less when interrupted; false then. */
extern bool ha_process_pause(HaUs us);

/*
 * Before this process becomes another program: resets all signals and closes descriptors above the first three. No
 * signal stays blocked; with `hold` those do that ha_process_catch_signals() names: when one comes during the exec, it
 * waits until the next program looks for it.
 */
extern void ha_process_before_exec(bool hold);

/* Closes this descriptor and all higher ones. */
extern void ha_process_close_from(int first);

/* Readable when one has come; -1 unless they are caught. */
extern int ha_signals_fd(void);

#endif
