/*
 * child.h: runs a program beside this process, without a shell and without ever waiting for it.
 *
 * This is the only place that starts, signals and reaps a program. process.h (run to the end, read lines) and task.h
 * (run beside a command, keep the last lines) are loops over it.
 *
 * The program has its own process group, only the given environment, none of our descriptors, and default signal
 * handling. At its deadline the group gets SIGTERM, and SIGKILL after a grace period.
 */
#ifndef HA_COMMON_CHILD_H
#define HA_COMMON_CHILD_H

#include <sys/types.h>

#include "common/cell.h"
#include "common/pure/types.h"

#define HA_CHILD_OUTPUT_MAX 1024
#define HA_CHILD_GRACE_US (1000 * HA_US_PER_MS)

#define HA_CHILD_DEFAULT_FD (-1)

typedef struct HaChildOptions
{
	char *const *argv; /* [0] is an absolute path */
	char *const *environment;
	int input;	/* by default /dev/null */
	int output; /* by default the first bytes go to HaChild.output; the rest is dropped, so that it never blocks */
	int errors; /* by default like `output` */
	const char *directory; /* NULL = ours */
	const HaCell *cell;	   /* NULL = not confined */
	HaUs limit_us;		   /* 0 = no deadline */
	HaUs grace_us;
	bool ends_group; /* kill what it leaves behind even after a normal end */

	bool input_is_lifeline; /* Its whole group gets SIGTERM when the other end of that pipe is closed. */

	/* Sent to it when we end; it then also ignores SIGHUP. With 0 it survives us, until an alarm after its deadline. */
	int parent_death_signal;
} HaChildOptions;

typedef struct HaChild
{
	pid_t pid; /* 0 = nothing runs */
	int output_fd;
	HaUs began_us; /* monotonic */
	HaUs deadline_us;
	HaUs grace_us;
	bool ends_group;
	bool terminated;	 /* it was asked to end */
	bool killed;		 /* SIGKILL was sent */
	size_t output_bytes; /* kept; foreign: to be escaped before it is shown */
	char output[HA_CHILD_OUTPUT_MAX];

	/* Once it has ended */
	int exit_code; /* -1 = ended by a signal; 127 = it could not be started, the output says why */
	int signal;	   /* 0 = it ended by itself */
	HaUs took_us;
} HaChild;

/* False when there is no process or pipe to be had: errno says more. This process must not ignore SIGCHLD. */
extern bool ha_child_spawn(HaChild *child, const HaChildOptions *options, HaNow now);

/* The same for a program with default descriptors that may survive us. `limit_ms` > 0. */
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

/* Sends SIGTERM to its group, waits grace_us at the most, ends it by force. Only this and the next one wait. */
extern void ha_child_stop(HaChild *child, HaUs grace_us);

/* The same with another signal, sent to the program alone: a server shuts down its own children. */
extern void ha_child_shut_down(HaChild *child, int number, HaUs grace_us);

#endif
