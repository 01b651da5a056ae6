/*
 * machine.h: records how busy the machine is, and how much of that is not this server's doing.
 *
 * Linux tells the time of the processors and of each process, and for how long tasks have waited for a processor, for
 * memory and for I/O. What /proc does not show stays 0.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_MACHINE_H
#define HA_INSPECT_SERVER_HISTORY_MACHINE_H

#include "runtime/server/compat.h"

/* Records what the counters have grown by since the last call. With `elapsed_ms` 0 it only notes where they stand. */
extern void ha_recorder_machine(int64 elapsed_ms);

/* Records a session with more subtransactions than fit into shared memory, for a sample of so many seconds. */
extern void ha_recorder_overflow(const char *application, int seconds);

#endif
