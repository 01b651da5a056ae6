/*
 * task.c: see task.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/task.h"
#include "common/pure/text.h"

#define TURN_MS 10
#define FLUSH_EVERY_US (1000 * HA_US_PER_MS)
#define GRACE_US (2000 * HA_US_PER_MS)

void
ha_task_begin(HaTask *task, const char *programs, const HaProcessJob *job, int output)
{
	size_t count = 1;
	const char **argv;
	char program[PATH_MAX];
	HaProcessJob resolved = *job;

	*task = (HaTask){.name = job->argv[0], .child.began_us = ha_clock_now().mono_us, .end.exit_code = -1};
	while (job->argv[count] != NULL)
		count++;
	argv = calloc(count + 1, sizeof(char *));
	if (argv == NULL)
	{
		snprintf(task->end.tail, sizeof(task->end.tail), "%s", strerror(errno));
		return;
	}
	memcpy(argv, job->argv, count * sizeof(char *));
	if (argv[0][0] != '/' && ha_files_path(program, programs, argv[0]))
		argv[0] = program;
	resolved.argv = argv;
	resolved.limit_us = 0;
	task->output = memfd_create("output", MFD_CLOEXEC);
	if (task->output < 0 || fcntl(task->output, F_SETFL, O_APPEND) != 0 ||
		!ha_process_spawn(&resolved, output >= 0 ? output : task->output, task->output, &task->child))
	{
		snprintf(task->end.tail, sizeof(task->end.tail), "%s", strerror(errno));
		close(task->output);
	}
	free((void *) argv);
}

uint64_t
ha_task_listen(HaTask *task)
{
	char *tail = task->end.tail;
	char bytes[sizeof(task->end.tail)];
	off_t size = lseek(task->output, 0, SEEK_END);
	off_t from = size >= (off_t) sizeof(bytes) ? size - (off_t) sizeof(bytes) + 1 : 0;
	ssize_t count = pread(task->output, bytes, sizeof(bytes) - 1, from);
	char *rest = bytes;
	char *line;

	bytes[count > 0 ? count : 0] = '\0';
	tail[0] = '\0';
	if (from > 0 && strcspn(bytes, "\r\n") + 1 < strlen(bytes))
		strsep(&rest, "\r\n");
	while ((line = strsep(&rest, "\r\n")) != NULL)
	{
		size_t used = strlen(tail);

		if (line[0] != '\0')
			snprintf(tail + used, sizeof(task->end.tail) - used, "%s%s", used > 0 ? "; " : "",
					 line + strspn(line, " \t"));
	}
	ha_text_clean(tail);
	return size > 0 ? (uint64_t) size : 0;
}

static void
collect_end(HaTask *task)
{
	task->end.exit_code = task->child.exit_code;
	task->end.signal = task->child.signal;
	ha_task_listen(task);
	close(task->output);
}

static bool
reap(HaTask *task)
{
	if (ha_child_serve(&task->child, ha_clock_now()))
		collect_end(task);
	return !ha_child_runs(&task->child);
}

bool
ha_task_runs(HaTask *task, HaUs us)
{
	HaUs until_us = ha_clock_now().mono_us + us;

	while (!reap(task))
	{
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(TURN_MS * HA_US_PER_MS))
			return true;
	}
	return false;
}

void
ha_task_stop(HaTask *task, int signal, HaUs grace_us)
{
	if (reap(task))
		return;
	ha_child_shut_down(&task->child, signal, grace_us);
	collect_end(task);
}

bool
ha_task_await(HaTask *task, HaFault *fault)
{
	while (ha_task_runs(task, GRACE_US))
	{
		task->end.interrupted = ha_process_interrupted();
		if (task->end.interrupted)
			ha_task_stop(task, SIGTERM, GRACE_US);
	}
	return ha_task_succeeded(task, fault);
}

bool
ha_task_succeeded(const HaTask *task, HaFault *fault)
{
	if (task->end.exit_code == 0 && !task->end.interrupted)
		return true;
	return ha_fault(fault, NULL, "program \"%s\" %s", task->name, ha_process_end_text(&task->end).text);
}

void
ha_task_flush(HaTask *task, const char *path)
{
	if (reap(task) && ha_clock_now().mono_us - task->child.began_us >= FLUSH_EVERY_US)
		ha_task_begin(task, NULL, &(HaProcessJob){.argv = (const char *const[]){"/bin/sync", "-f", path, NULL}}, -1);
}
