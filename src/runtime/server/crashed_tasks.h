/*
 * crashed_tasks.h: keeps monitoring from crashing a server twice.
 *
 * Monitoring runs other extensions' hooks and functions, and PostgreSQL restarts all sessions when a process dies. So
 * each monitoring process names its task, such as "rule disk_used" or "job plans": a kind and a name. When the process
 * dies of a fault, the task is recorded with its database in a file, and is refused until haops.retry_monitoring().
 * Members tell each other by events, so that the next leader does not repeat the task.
 *
 * One cause may lie behind many tasks. A task that has crashed in two databases is refused in all of them, and four
 * crashes stop all tasks except the alert about them.
 */
#ifndef HA_RUNTIME_SERVER_CRASHED_TASKS_H
#define HA_RUNTIME_SERVER_CRASHED_TASKS_H

#include "runtime/server/shmem.h"

/* It has the task that each process is working on. */
extern const HaShmemPart ha_crashed_tasks_shmem_part;

/* The postmaster calls this whenever shared memory has been set up. */
extern void ha_crashed_tasks_start(void);

/* The result says why the task must not run in this database; NULL if it may. The text is static. */
extern const char *ha_task_refusal(Oid database, const char *kind, const char *name);

extern bool ha_tasks_have_crashed(void);

/* The sender, which runs no SQL, calls this. It names the tasks in an event if the alert about them cannot be raised.
 */
extern void ha_tasks_report_unalerted(void);

/* From now on a fault of this process is blamed on this task, unless ha_task_enter() has named another one. */
extern void ha_task_of_process(Oid database, const char *kind, const char *name);

/*
 * The same for a permanent worker, with the result of ha_task_refusal(). The task is this server's alone, because
 * stopping a whole worker on every member could leave nobody to send alerts.
 */
extern const char *ha_task_of_worker(const char *name);

/*
 * Between these calls a fault is blamed on this task, and so is a SIGKILL, which the kernel sends to a process that
 * takes all memory. If the result is a refusal, the task has not begun.
 */
extern const char *ha_task_enter(Oid database, const char *kind, const char *name);
extern void ha_task_leave(void);

#endif
