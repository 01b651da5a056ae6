/*
 * child.h: runs a program beside this process, without a shell and without ever waiting for it.
 *
 * The program has its own process group, only the given environment, /dev/null as input, none of our descriptors, and
 * default signal handling. Up to HA_CHILD_OUTPUT_MAX bytes of its output and error output are kept; the rest is read
 * and dropped, so that it never blocks. At its deadline the group gets SIGTERM, and SIGKILL a second later. If this
 * process has ended by then, an alarm that the program was started with ends it.
 */
#ifndef HA_COMMON_CHILD_H
#define HA_COMMON_CHILD_H

#include <sys/types.h>

#include "common/pure/types.h"

#define HA_CHILD_OUTPUT_MAX 1024
#define HA_CHILD_GRACE_US (1000 * HA_US_PER_MS)

typedef struct HaChild
{
	pid_t pid; /* 0 = nothing runs */
	int output_fd;
	HaUs began_us; /* monotonic */
	HaUs deadline_us;
	bool terminated;	 /* SIGTERM was sent */
	bool killed;		 /* SIGKILL was sent */
	size_t output_bytes; /* kept; foreign: to be escaped before it is shown */
	char output[HA_CHILD_OUTPUT_MAX];

	/* Once it has ended */
	int exit_code; /* -1 = ended by a signal; 127 = it could not be started, the output says why */
	int signal;	   /* 0 = it ended by itself */
	HaUs took_us;
} HaChild;

/*
 * Starts argv[0], an absolute path. False when there is no process or pipe to be had: errno says more. `limit_ms` > 0.
 * Reaping is ours: the process must not ignore SIGCHLD.
 */
extern bool ha_child_start(HaChild *child, char *const argv[], char *const environment[], uint32_t limit_ms, HaNow now);

/*
 * The same for a program that runs as long as we do, with `input` as its standard input: it has no deadline, ignores
 * SIGHUP and is killed when the thread ends that started it.
 */
extern bool ha_child_keep(HaChild *child, char *const argv[], char *const environment[], int input, HaNow now);

/* Reads its output and looks after its deadline. True once, when it has ended. */
extern bool ha_child_serve(HaChild *child, HaNow now);

static inline bool
ha_child_runs(const HaChild *child)
{
	return child->pid != 0;
}

/* Asks it to end, waits grace_us at the most, ends it by force. The only function here that waits. */
extern void ha_child_stop(HaChild *child, HaUs grace_us);

/* Leaves it alone: the alarm that it was born with is all that limits it. For a process that is about to exit. */
extern void ha_child_abandon(HaChild *child);

#endif
