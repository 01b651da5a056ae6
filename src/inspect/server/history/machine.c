/*
 * machine.c: see machine.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/machine.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/pure/text.h"
#include "inspect/server/history/writer.h"
#include "utils/hsearch.h"

#define LINE_SIZE 1024
#define NAME_SIZE 32
#define NAMED_SHARE 0.1 /* A process is named if it has used this part of a processor. */

typedef struct Process
{
	int pid;
	int parent;
	int64 own_ms;
	int64 children_ms; /* This is the time of its children that have ended. */
	char name[NAME_SIZE];
} Process;

typedef struct Processes
{
	int64 server_ms;
	Process busiest; /* Its time is that since the last look. */
} Processes;

/* The files of /proc have no size. Returns false if there is no such file. */
static bool
read_start(const char *path, char line[LINE_SIZE])
{
	int file = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t bytes;

	if (file < 0)
		return false;
	bytes = read(file, line, LINE_SIZE - 1);
	close(file);
	line[Max(bytes, 0)] = '\0';
	return bytes > 0;
}

static int64
ms_of_ticks(long long ticks)
{
	return ticks * 1000 / sysconf(_SC_CLK_TCK);
}

static void
read_processors(int64 *value)
{
	long long user, nice, system, idle, iowait, interrupts, soft_interrupts, stolen;
	char line[LINE_SIZE];

	if (!read_start("/proc/stat", line) ||
		sscanf(line, "cpu %lld %lld %lld %lld %lld %lld %lld %lld", &user, &nice, &system, &idle, &iowait, &interrupts,
			   &soft_interrupts, &stolen) != 8)
		return;
	value[HA_MACHINE_CPU_MS] = ms_of_ticks(user + nice + system + idle + iowait + interrupts + soft_interrupts +
										   stolen);
	value[HA_MACHINE_IDLE_MS] = ms_of_ticks(idle + iowait);
	value[HA_MACHINE_OTHERS_MS] = ms_of_ticks(user + nice + system);
	value[HA_MACHINE_STOLEN_MS] = ms_of_ticks(stolen);
}

static int64
pressure_ms(const char *path)
{
	char line[LINE_SIZE];
	long long us;

	if (!read_start(path, line) || sscanf(line, "some %*s %*s %*s total=%lld", &us) != 1)
		return 0;
	return us / 1000;
}

/* The name stands in parentheses, and may contain any character. */
static bool
read_process(const char *pid, Process *process)
{
	long long user, system, children_user, children_system;
	char path[MAXPGPATH];
	char line[LINE_SIZE];
	const char *name;
	const char *rest;
	HaText text = ha_text(process->name, sizeof(process->name));

	snprintf(path, sizeof(path), "/proc/%s/stat", pid);
	if (!read_start(path, line) || (name = strchr(line, '(')) == NULL || (rest = strrchr(name, ')')) == NULL ||
		sscanf(line, "%d", &process->pid) != 1 ||
		sscanf(rest, ") %*c %d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lld %lld %lld %lld", &process->parent, &user,
			   &system, &children_user, &children_system) != 5)
		return false;
	ha_text_add_foreign(&text, name + 1, rest - name - 1);
	process->own_ms = ms_of_ticks(user + system);
	process->children_ms = ms_of_ticks(children_user + children_system);
	return true;
}

/* A process that was not there at the last look has used all its time since. */
static void
note_other(HTAB *earlier, HTAB *now, Process process, Processes *processes)
{
	const Process *known = NULL;

	if (earlier != NULL)
		known = hash_search(earlier, &process.pid, HASH_FIND, NULL);
	*(Process *) hash_search(now, &process.pid, HASH_ENTER, NULL) = process;
	if (known != NULL && known->own_ms <= process.own_ms)
		process.own_ms -= known->own_ms;
	if (process.own_ms > processes->busiest.own_ms)
		processes->busiest = process;
}

static Processes
read_processes(void)
{
	static HTAB *earlier = NULL;
	HASHCTL control = {.keysize = sizeof(int), .entrysize = sizeof(Process)};
	HTAB *now = hash_create("pg_haops processes of the machine", 64, &control, HASH_ELEM | HASH_BLOBS);
	DIR *directory = AllocateDir("/proc");
	Processes processes = {0};
	const struct dirent *entry;

	while (directory != NULL && (entry = ReadDirExtended(directory, "/proc", DEBUG1)) != NULL)
	{
		Process process;

		if (!isdigit((unsigned char) entry->d_name[0]) || !read_process(entry->d_name, &process))
			continue;
		if (process.pid == PostmasterPid || process.parent == PostmasterPid)
			processes.server_ms += process.own_ms + process.children_ms;
		else
			note_other(earlier, now, process, &processes);
	}
	FreeDir(directory);
	hash_destroy(earlier);
	earlier = now;
	return processes;
}

void
ha_recorder_machine(int64 elapsed_ms)
{
	static HaActivityRow last;
	Processes processes = read_processes();
	HaActivityRow now = {0};
	HaActivityRow row = {.value[HA_MACHINE_MS] = elapsed_ms};

	read_processors(now.value);
	now.value[HA_MACHINE_OTHERS_MS] -= processes.server_ms;
	now.value[HA_MACHINE_CPU_PRESSURE_MS] = pressure_ms("/proc/pressure/cpu");
	now.value[HA_MACHINE_MEMORY_PRESSURE_MS] = pressure_ms("/proc/pressure/memory");
	now.value[HA_MACHINE_IO_PRESSURE_MS] = pressure_ms("/proc/pressure/io");
	for (int i = HA_MACHINE_CPU_MS; i <= HA_MACHINE_IO_PRESSURE_MS; i++)
		row.value[i] = Max(now.value[i] - last.value[i], 0);
	last = now;
	if (elapsed_ms == 0)
		return;
	if ((double) processes.busiest.own_ms >= NAMED_SHARE * (double) elapsed_ms)
	{
		row.label[HA_MACHINE_PROCESS] = processes.busiest.name;
		row.value[HA_MACHINE_PROCESS_MS] = processes.busiest.own_ms;
	}
	ha_recorder_row(HA_ACTIVITY_MACHINE, &row);
}

void
ha_recorder_overflow(const char *application, int seconds)
{
	ha_recorder_row(HA_ACTIVITY_MACHINE,
					&(HaActivityRow){.label[HA_MACHINE_OVERFLOWED] = application,
									 .value[HA_MACHINE_OVERFLOW_SECONDS] = seconds});
}
