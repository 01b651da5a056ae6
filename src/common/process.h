/*
 * process.h: runs another program to its end, without a shell, and reads its output line by line.
 *
 * The program has its own process group, our environment without PG... variables and with LC_ALL=C, no descriptors but
 * the standard three, and default signal handling except for SIGHUP, which it ignores, so that a reload or a closed
 * terminal does not interrupt a copy (S62). It gets SIGTERM when this process ends. At its deadline, or when this
 * process is told to end, the group gets SIGTERM, and SIGKILL two seconds later. It is always reaped.
 *
 * Used by the program `pg_haops`. The server uses common/child, which never waits.
 */
#ifndef HA_COMMON_PROCESS_H
#define HA_COMMON_PROCESS_H

#include <sys/types.h>

#include "common/path.h"
#include "common/pure/types.h"
#include "common/child.h"
#include "common/signals.h"

#define HA_PROCESS_LINE_MAX 1024 /* what is longer is cut */
#define HA_PROCESS_TAIL_SIZE 512

typedef struct HaProcessJob
{
	const char *const *argv;		/* [0] is an absolute path; ends with NULL */
	const char *const *environment; /* NAME=VALUE to be added, ends with NULL; may be NULL */
	bool keep_environment;			/* it gets ours but for these: for what makes or starts a server */
	bool errors_apart;				/* `line` gets its output only; its error output goes to the end's tail alone */
	const char *input;				/* its standard input; NULL = nothing */
	const char *directory;			/* in which it begins; NULL = ours */
	const HaCell *cell;				/* NULL = it is not confined */
	HaUs limit_us;					/* > 0 */
	int lifeline;					/* ha_process_run_group() sets this. */

	/* Each line of its output and error output, without the line's end; \r ends a line too. May be NULL. */
	void (*line)(void *self, const char *line);

	/* Asked every two seconds; false ends the program like the deadline does. May take its time. May be NULL. */
	bool (*go_on)(void *self);
	void *self;
} HaProcessJob;

typedef struct HaProcessEnd
{
	int exit_code; /* -1 = ended by a signal or not started */
	int signal;	   /* 0 = none */
	bool timed_out;
	bool given_up;					 /* by go_on */
	bool interrupted;				 /* by a signal to us */
	char tail[HA_PROCESS_TAIL_SIZE]; /* its last lines, cleaned, joined by "; ": what it said before it failed */
} HaProcessEnd;

/* True when it ended with exit code 0. */
extern bool ha_process_run(const HaProcessJob *job, HaProcessEnd *end);

/* The same for a program that forks and reads no input: its children also end if this process is killed. */
[[nodiscard]] extern bool ha_process_run_group(HaProcessJob job, HaProcessEnd *end);

/* Only starts it, with these descriptors; for common/task. False with errno. */
extern bool ha_process_spawn(const HaProcessJob *job, int output, int errors, HaChild *child);

/* One sentence without a stop about an end that was not good: "ended with exit code 1: ...". */
extern HaPath ha_process_end_text(const HaProcessEnd *end);

/* True when a process with this number lives; a zombie does not. */
extern bool ha_process_alive(pid_t pid);

#endif
