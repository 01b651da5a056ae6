/*
 * crashed_tasks.c: see crashed_tasks.h.
 *
 * A record is an empty file named "DATABASE KIND NAME", so it can be made in a signal handler and on a full disk.
 */
#include "runtime/server/compat.h"

#include "runtime/server/crashed_tasks.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file_perm.h"
#include "funcapi.h"
#include "runtime/server/guc.h"
#include "runtime/server/row.h"
#include "runtime/server/sql_function.h"
#include "runtime/server/workers.h"
#include "storage/ipc.h"
#include "utils/timestamp.h"

#define MEMBER_DIRECTORY "crashed_tasks"
#define STANDALONE_DIRECTORY "pg_stat/pgsql_tmp.pg_haops_crashed_tasks" /* Base backups skip this prefix. */
#define OWN_RULE "monitoring_crashed"
#define TASK_SIZE 128
#define DATABASES_MAX 2
#define CRASHES_MAX 4
#define TELL_MS 500
#define REPORT_AGAIN_US (INT64CONST(86400000) * HA_US_PER_MS)
#define HANDLER_STACK_BYTES ((size_t) 128 * 1024)

HA_SQL_FUNCTION(ha_api_crashed_tasks);
HA_SQL_FUNCTION(ha_api_retry_monitoring);

typedef struct Task
{
	char record[TASK_SIZE]; /* It is empty while there is no task. */
} Task;

static Task *running; /* The array is in shared memory, by the number of the process. */
static Task own;
static Task of_process;
static Task killed; /* The postmaster keeps this over a restart of the backends. */
static char directory[MAXPGPATH];

/* ---- Records ---- */

static Task
task_of(Oid database, const char *kind, const char *name)
{
	Task task;

	snprintf(task.record, sizeof(task.record), "%u %s %s", database, kind, name);
	return task;
}

/* The time of the file is that of the crash, so that a retry can tell which records precede it. */
static void
store(const char *record, int64 wall_us)
{
	const struct timespec at = {.tv_sec = wall_us / USECS_PER_SEC, .tv_nsec = wall_us % USECS_PER_SEC * 1000};
	int folder;

	(void) mkdir(directory, pg_dir_create_mode);
	folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (folder < 0)
		return;
	(void) close(openat(folder, record, O_WRONLY | O_CREAT | O_CLOEXEC, pg_file_create_mode));
	(void) utimensat(folder, record, (struct timespec[]){at, at}, 0);
	(void) fsync(folder);
	(void) close(folder);
}

static void
announce(const char *record)
{
	(void) ha_shmem_say(HA_EVENT(HA_EV_TASK_CRASHED, strchr(record, ' ') + 1, HA_ARG_INT(atooid(record))));
}

/* The result is the next record, with the time of its file; NULL at the end, which closes the directory. */
static const char *
next_record(DIR *all, int64 *made_us)
{
	struct dirent *entry;
	struct stat file;

	while (all != NULL && (entry = readdir(all)) != NULL)
	{
		if (strchr(entry->d_name, ' ') != NULL && fstatat(dirfd(all), entry->d_name, &file, 0) == 0)
		{
			*made_us = file.st_mtim.tv_sec * USECS_PER_SEC + file.st_mtim.tv_nsec / 1000;
			return entry->d_name;
		}
	}
	if (all != NULL)
		(void) closedir(all);
	return NULL;
}

static void
remove_before(int64 until_us)
{
	DIR *all = opendir(directory);
	int64 made_us;

	for (const char *record; (record = next_record(all, &made_us)) != NULL;)
	{
		if (made_us < until_us)
			(void) unlinkat(dirfd(all), record, 0);
	}
}

/* The records outlast the events, of which members keep only the newest. */
static void
follow_events(void)
{
	static uint64 seen = 0;
	uint64 version = pg_atomic_read_u64(&ha_shmem->events_box.version);
	HaEventList *events;
	uint32 first;

	if (version == seen)
		return;
	events = palloc(sizeof(HaEventList));
	seen = ha_shmem_events(events) ? version : 0;
	first = events->count;
	while (first > 0 && events->record[first - 1].code != HA_EV_TASKS_RETRIED)
		first--;
	if (first > 0)
		remove_before(events->record[first - 1].key.wall_us);
	for (const HaEventRecord *event = events->record + first; event < events->record + events->count; event++)
	{
		Task task;

		if (event->code != HA_EV_TASK_CRASHED)
			continue;
		snprintf(task.record, TASK_SIZE, "%u %s", (Oid) ha_event_number(event, 2), ha_event_arg(event, 1).text);
		if (strchr(task.record, '/') == NULL)
			store(task.record, event->key.wall_us);
	}
	pfree(events);
}

const char *
ha_task_refusal(Oid database, const char *kind, const char *name)
{
	const Task task = task_of(database, kind, name);
	bool is_needed = strcmp(kind, "worker") == 0 || strcmp(name, OWN_RULE) == 0;
	int databases = 0;
	int crashes = 0;
	bool same = false;
	int64 made_us;
	DIR *all;

	follow_events();
	all = opendir(directory);
	for (const char *record; (record = next_record(all, &made_us)) != NULL;)
	{
		same |= strcmp(record, task.record) == 0;
		databases += strcmp(strchr(record, ' '), strchr(task.record, ' ')) == 0;
		crashes++;
	}
	return same || databases >= DATABASES_MAX || (crashes >= CRASHES_MAX && !is_needed) ?
		"stopped after a crash of the server; haops.retry_monitoring() tries again" :
		NULL;
}

bool
ha_tasks_have_crashed(void)
{
	DIR *all = opendir(directory);
	int64 made_us;
	bool any = next_record(all, &made_us) != NULL;

	if (any)
		(void) closedir(all);
	return any;
}

/* The alert needs a login, the rules worker, its own rule and the alerts worker. */
static bool
silences_alert(const char *task)
{
	static const char *const needed[] = {"worker login ", "worker rules ", "worker alerts "};
	bool silences = strcmp(task, "rule " OWN_RULE) == 0;

	for (size_t i = 0; i < lengthof(needed); i++)
		silences |= strncmp(task, needed[i], strlen(needed[i])) == 0;
	return silences;
}

void
ha_tasks_report_unalerted(void)
{
	static HaUs due_us = 0;
	DIR *all = RecoveryInProgress() ? NULL : opendir(directory);
	const char *names = "";
	bool silenced = false;
	int64 made_us;

	for (const char *record; (record = next_record(all, &made_us)) != NULL;)
	{
		silenced |= silences_alert(strchr(record, ' ') + 1);
		names = psprintf("%s%s%s", names, names[0] != '\0' ? ", " : "", strchr(record, ' ') + 1);
	}
	if (!silenced)
		due_us = 0;
	else if (ha_clock_boot_us() >= due_us && ha_shmem_say(HA_EVENT(HA_EV_ALERTS_CRASHED, names)))
		due_us = ha_clock_boot_us() + REPORT_AGAIN_US;
}

/* ---- In a monitoring process ---- */

static void
leave(int code, Datum arg)
{
	if (MyProc != NULL)
		running[ha_my_proc_number()].record[0] = '\0';
}

/* Another process has crashed, or the server stops in immediate mode. The exit is that of PostgreSQL's own handler. */
static void
on_quit(SIGNAL_ARGS)
{
	leave(0, 0);
	_exit(2);
}

/*
 * A PANIC in a critical section comes from the disk, and the postmaster can be set to abort all its children: neither
 * is the task's fault. The ha worker gets a moment to tell the other members, one of which is about to lead.
 */
static void
on_fault(int number, siginfo_t *info, void *context)
{
	const char *record = own.record[0] != '\0' ? own.record : of_process.record;
	uint64 changes = pg_atomic_read_u64(&ha_shmem->changes);

	leave(0, 0);
	if (record[0] != '\0' && (number != SIGABRT || (CritSectionCount == 0 && info->si_pid != PostmasterPid)))
	{
		store(record, ha_clock_wall_us());
		if (ha_preflight_member)
			announce(record);
		for (int i = 0; ha_preflight_member && i < TELL_MS && pg_atomic_read_u64(&ha_shmem->changes) == changes; i++)
			(void) poll(NULL, 0, 1);
	}
	(void) raise(number);
}

/* A handler of another library stays. The postmaster then finds the task, as after a SIGKILL. */
static void
watch_process(void)
{
	static const int faults[] = {SIGSEGV, SIGBUS, SIGILL, SIGABRT};
	static stack_t stack; /* A fault may be that the stack is full. */
	const struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESETHAND};

	if (stack.ss_sp != NULL)
		return;
	stack = (stack_t){.ss_sp = MemoryContextAlloc(TopMemoryContext, HANDLER_STACK_BYTES),
					  .ss_size = HANDLER_STACK_BYTES};
	(void) sigaltstack(&stack, NULL);
	for (size_t i = 0; i < lengthof(faults); i++)
	{
		struct sigaction before;

		if (sigaction(faults[i], NULL, &before) == 0 && before.sa_handler == SIG_DFL)
			(void) sigaction(faults[i], &action, NULL);
	}
	pqsignal(SIGQUIT, on_quit);
	before_shmem_exit(leave, 0);
}

void
ha_task_of_process(Oid database, const char *kind, const char *name)
{
	watch_process();
	of_process = task_of(database, kind, name);
}

const char *
ha_task_of_worker(const char *name)
{
	char host[NAMEDATALEN] = "";
	char place[TASK_SIZE];

	(void) gethostname(host, sizeof(host) - 1);
	snprintf(place, sizeof(place), "%s on %s:%d", name, host, PostPortNumber);
	ha_task_of_process(InvalidOid, "worker", place);
	return ha_task_refusal(InvalidOid, "worker", place);
}

const char *
ha_task_enter(Oid database, const char *kind, const char *name)
{
	const char *refusal = ha_task_refusal(database, kind, name);

	if (refusal == NULL)
		running[ha_my_proc_number()] = own = task_of(database, kind, name);
	return refusal;
}

void
ha_task_leave(void)
{
	own.record[0] = '\0';
	leave(0, 0);
}

/* ---- In the postmaster ---- */

/*
 * All processes have ended. One that still has a task has died without a chance to say so. After a crash the postmaster
 * either starts again or fails; in a stop it may have killed the process itself.
 */
static void
find_killed(int code, Datum arg)
{
	for (uint32 i = 0; (!proc_exit_inprogress || code != 0) && i < ha_shmem_process_count(); i++)
	{
		const char *record = running[i].record;

		if (strnlen(record, TASK_SIZE) < TASK_SIZE && strchr(record, ' ') != NULL && strchr(record, '/') == NULL)
		{
			killed = running[i];
			store(killed.record, ha_clock_wall_us());
		}
	}
}

static void
init(void *memory)
{
	running = memory;
}

const HaShmemPart ha_crashed_tasks_shmem_part = {"pg_haops tasks", init, 0, sizeof(Task)};

void
ha_crashed_tasks_start(void)
{
	DIR *all;
	int64 made_us;

	if (ha_preflight_member)
		ha_guc_state_path(MEMBER_DIRECTORY, directory);
	else
		strlcpy(directory, STANDALONE_DIRECTORY, sizeof(directory));
	before_shmem_exit(find_killed, 0);
	if (killed.record[0] != '\0')
		announce(killed.record);
	killed.record[0] = '\0';
	all = opendir(directory);
	for (const char *record; (record = next_record(all, &made_us)) != NULL;)
		ereport(WARNING,
				errmsg("pg_haops: monitoring task \"%s\" crashed a server, and is stopped", strchr(record, ' ') + 1),
				atooid(record) != InvalidOid ? errdetail("Its database has the OID %u.", atooid(record)) : 0,
				errhint("Remove the cause, then run SELECT haops.retry_monitoring()."));
}

/* ---- SQL ---- */

/* haops_internal.crashed_tasks() */
Datum
ha_api_crashed_tasks(PG_FUNCTION_ARGS)
{
	List *records = NIL;
	int64 made_us;
	DIR *all;

	InitMaterializedSRF(fcinfo, 0);
	if (ha_shmem == NULL)
		return (Datum) 0;
	follow_events();
	all = opendir(directory);
	for (const char *record; (record = next_record(all, &made_us)) != NULL;)
		records = lappend(records, pstrdup(record));
	for (int i = 0; i < list_length(records); i++)
	{
		const char *record = list_nth(records, i);
		HaRow row = {0};

		ha_row_add(&row, ObjectIdGetDatum(atooid(record)));
		ha_row_add_text(&row, strchr(record, ' ') + 1);
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}

/* haops.retry_monitoring(). On a member the records go when the event has come, or older events would restore them. */
Datum
ha_api_retry_monitoring(PG_FUNCTION_ARGS)
{
	ha_shmem_require();
	if (!ha_shmem_say(HA_EVENT(HA_EV_TASKS_RETRIED)))
		ereport(ERROR, errcode(ERRCODE_OBJECT_IN_USE), errmsg("too many events are waiting to be recorded"),
				errhint("Try again."));
	if (!ha_preflight_member)
		remove_before(PG_INT64_MAX);
	PG_RETURN_VOID();
}
