/*
 * task.h: a program that runs beside this one for as long as it takes, as common/process starts it.
 *
 * Its output goes to a file in memory, so it never waits for us. The limit and the callbacks of its job do not count.
 */
#ifndef HA_COMMON_TASK_H
#define HA_COMMON_TASK_H

#include "common/fault.h"
#include "common/process.h"

typedef struct HaTask
{
	HaChild child;
	int output;
	const char *name;
	HaProcessEnd end;
} HaTask;

/*
 * Starts job->argv[0]: a path, or the name of a program in `programs`. The name must outlive the task. Its standard
 * output goes to `output`, or with the error output when that is -1. One that can't be started has ended at once.
 */
extern void ha_task_begin(HaTask *task, const char *programs, const HaProcessJob *job, int output);

/* Waits up to `us` for its end, less when this process is interrupted. True while it runs. */
extern bool ha_task_runs(HaTask *task, HaUs us);

/* Sends the signal, waits for grace_us, and then kills all of its group. Nothing happens when it has ended. */
extern void ha_task_stop(HaTask *task, int signal, HaUs grace_us);

/* Waits for its end, or stops it when this process is interrupted. Then as ha_task_succeeded(). */
extern bool ha_task_await(HaTask *task, HaFault *fault);

/* Of one that has ended: with exit code 0? The fault says how else, and what it said last. */
extern bool ha_task_succeeded(const HaTask *task, HaFault *fault);

/*
 * Has the file system of `path` written out, unless `task` (zeroed at first) still does so. Called again and again
 * beside a copy, it lets the disk work while the copy does: the kernel would begin only when much of the memory is
 * dirty.
 */
extern void ha_task_flush(HaTask *task, const char *path);

/* Of one that runs: its last lines into task->end.tail. Returns how many bytes it has written. */
extern uint64_t ha_task_listen(HaTask *task);

#endif
