/*
 * restore_server.c: of restore.h, the server of a restored directory, and its clients.
 */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "backup/restore.h"
#include "common/clock.h"
#include "common/pure/foreign_message.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "common/moment.h"
#include "backup/pgbackrest/command.h"
#include "settings/quarantine.h"

#define TURN_US (20 * HA_US_PER_MS)
#define TELL_EVERY_US (5000 * HA_US_PER_MS)
#define DYING_US (500 * HA_US_PER_MS) /* from the end of one of its processes to its own */
#define GRACE_US (5000 * HA_US_PER_MS)
#define OUTPUT_BYTES_MAX ((size_t) 1 << 20)
#define NAMES_BYTES_MAX ((size_t) 64 << 20)
#define ASKED_AT_ONCE 2
#define PREPARED_MIN 500
#define LOCKS_MIN 64
#define CONF_SIZE 4096

/* Its socket lies in a relative directory, whose real path may be too long for one. */
static const char settings[] = "listen_addresses = ''\n"
							   "unix_socket_directories = '" HA_RESTORE_WORK "'\n"
							   "hot_standby = off\n"
							   "autovacuum = off\n"
							   "fsync = off\n" /* sync_files() follows the recovery. */
							   "wal_recycle = off\n"
							   "restart_after_crash = off\n"
							   "log_error_verbosity = terse\n"
							   "log_min_error_statement = panic\n"
							   "session_replication_role = replica\n"
							   "client_min_messages = error\n"
							   "max_replication_slots = 500\n"
							   "dynamic_shared_memory_type = sysv\n"
							   "allow_in_place_tablespaces = on\n"
							   "lc_messages = C\n"
							   "log_line_prefix = ''\n"
							   "log_checkpoints = off\n"
							   "log_min_messages = log\n"
							   "recovery_target_action = promote\n"
							   "restore_command = 'cp " HA_RESTORE_WORK "/%f %p 2>/dev/null && "
							   "echo %f >>" HA_RESTORE_WORK "/read'\n";

/*
 * Nobody knows the name of a superuser who may log in, and single-user mode needs none. What was set for databases and
 * roles must neither stop a question nor run code before it. A name that is not UTF-8 could not be listed, and is
 * replaced.
 */
static const char opening[] =
	"SET search_path = pg_catalog, pg_temp\n"
	"UPDATE pg_db_role_setting SET setconfig = ARRAY(SELECT s FROM unnest(setconfig) s"
	" WHERE s LIKE 'search\\_path=%' OR "
	" split_part(s, '=', 1) IN ('TimeZone', 'DateStyle', 'IntervalStyle', 'default_text_search_config'))\n"
	"DELETE FROM pg_db_role_setting WHERE setconfig = '{}' OR setrole <> 0\n"
	"UPDATE pg_database SET datallowconn = true, datconnlimit = -1, datacl = NULL"
	" WHERE datname <> 'template0' AND datconnlimit <> -2\n"
	"UPDATE pg_database SET datname = 'database_' || oid || '_' || left(gen_random_uuid()::text, 8)"
	" WHERE encode(namesend(datname), 'hex') !~ '^([0-7].|(c[2-9a-f]|d.|e0[ab].|ed[89].|(e[1-9abcef]|"
	"f0[9ab].|f48.|f[1-3][89ab].)[89ab].)[89ab].)*$'\n";

bool
ha_restore_is_over(const HaRestore *restore, HaUs began_us, HaFault *fault)
{
	if (ha_process_interrupted())
		return !ha_fault(fault, NULL, "interrupted");
	if (restore->limit_us != 0 && ha_files_space(restore->data.text) < ha_repository_reserve(restore->data.text))
		return !ha_fault(fault, NULL,
						 "the disk of the restored copy is almost full"); /* WAL may be received to the same one */
	if (restore->limit_us != 0 && ha_clock_now().mono_us - began_us > restore->limit_us)
		return !ha_fault(fault, NULL, "a phase of the drill timed out after %s",
						 ha_moment_length(restore->limit_us).text);
	return false;
}

bool
ha_restore_await(const HaRestore *restore, HaTask *task, HaUs began_us, HaFault *fault)
{
	while (ha_task_runs(task, TURN_US))
	{
		if (ha_restore_is_over(restore, began_us, fault))
		{
			ha_task_stop(task, SIGQUIT, GRACE_US);
			return false;
		}
	}
	return true;
}

/* ---- The server ---- */

static bool
write_settings(HaRestore *restore, HaFault *fault)
{
	const HaPlan *plan = restore->plan;
	const HaRepository *repository = plan->catalog->repository;
	HaPath work = ha_path("%s/" HA_RESTORE_WORK, restore->data.text);
	char text[CONF_SIZE + PATH_MAX];
	HaControl control;

	if (!ha_pgdata_control(repository->programs, restore->data.text, &control, fault))
		return false;
	restore->max_prepared = control.max_prepared;
	snprintf(text, sizeof(text),
			 "%s%s%srecovery_target_lsn = '" HA_LSN_FORMAT "'\nrecovery_target_timeline = %u\n"
			 "max_locks_per_transaction = %u\nmax_prepared_transactions = %u\ntrack_commit_timestamp = %s\n",
			 settings, repository->major >= 17 ? "event_triggers = off\n" : "",
			 repository->major >= 18 ? "max_active_replication_origins = 500\n" : "", HA_LSN_ARGS(plan->last_lsn),
			 (unsigned) ha_windows_tli_at(plan->catalog->wal.line, plan->last_lsn),
			 control.max_locks > LOCKS_MIN ? (unsigned) control.max_locks : LOCKS_MIN,
			 control.max_prepared > PREPARED_MIN ? (unsigned) control.max_prepared : PREPARED_MIN,
			 control.commit_timestamps ? "on" : "off");
	for (const HaQuarantineRule *rule = ha_quarantine_rules; rule->setting != NULL; rule++)
		(void) ha_conffile_add(text, sizeof(text), rule->setting, rule->value);
	if (!ha_conffile_add(text, sizeof(text), "shared_preload_libraries", restore->preload ? restore->preload : "") ||
		!ha_conffile_add(text, sizeof(text), "data_directory", restore->data.text))
		return ha_fault(fault, NULL,
						"the data directory path or the --preload list is too long, or contains a line "
						"break");
	return ha_files_write_line(work.text, "postgresql.conf", text, fault) &&
		ha_files_write_line(work.text, "pg_ident.conf", "", fault) &&
		ha_files_write_line(work.text, "pg_hba.conf", "local all all trust", fault);
}

#define OWN_SECRETS 3

static HaCell
read_only_cell(const HaRestore *restore)
{
	static HaPath identity;
	static HaPath key_copy;
	const HaRepository *repository = restore->plan->catalog->repository;
	HaCell cell = {.hidden = {restore->key_file.text, identity.text, key_copy.text}};

	identity = ha_repository_path(repository, "notes/" HA_REPOSITORY_IDENTITY ".json");
	key_copy = ha_path("%s/" HA_REPOSITORY_KEY_COPY, repository->root);
	ha_pgbackrest_list_secrets(repository, cell.hidden + OWN_SECRETS);
	return cell;
}

HaCell
ha_restore_cell(const HaRestore *restore)
{
	HaCell cell = read_only_cell(restore);
	int count = 0;

	cell.writable[count++] = restore->data.text;
	if (ha_files_exists(restore->tablespaces.text))
		cell.writable[count++] = restore->tablespaces.text;
	for (int i = 0; i < restore->plan->tablespace_count; i++)
		cell.writable[count++] = restore->plan->tablespace[i];
	return cell;
}

/* restore_command appends each name to a list, because rewriting a file makes it wait for the disk. */
static void
tell_recovery(const HaRestore *restore)
{
	const HaPlan *plan = restore->plan;
	char *names = ha_files_read(ha_path("%s/" HA_RESTORE_WORK "/read", restore->data.text).text, NAMES_BYTES_MAX, NULL);
	HaLsn reached = plan->backup->start_lsn;
	HaWalFile file;

	for (char *rest = names, *name; (name = strsep(&rest, "\n")) != NULL;)
	{
		if (ha_windows_parse_file(name, plan->catalog->repository->segment_bytes, &file) && file.start > reached)
			reached = file.start;
	}
	ha_repository_say(plan->catalog->repository, "recovering: %s of %s of WAL",
					  ha_moment_size(reached - plan->backup->start_lsn).text,
					  ha_moment_size(plan->expected_lsn - plan->backup->start_lsn).text);
	free(names);
}

static bool
has_room(const HaRestore *restore)
{
	return ha_files_space(restore->data.text) >= (uint64_t) 64 << 20;
}

/* By an operator, or for lack of memory. Its messages are not translated. */
static bool
was_killed(const HaTask *task)
{
	return task->end.exit_code != 1 || ha_foreign_says(task->end.tail, HA_FOREIGN_KILLED);
}

/* A server that had no room, or was killed, says nothing about the backup. */
static bool
blame_end(const HaRestore *restore, const HaTask *task, HaFault *fault)
{
	const char *fatal = strstr(task->end.tail, "FATAL:  ");

	if (was_killed(task) || !has_room(restore))
		return ha_task_succeeded(task, fault) ? ha_fault(fault, NULL, "the restored server was stopped") : false;
	return ha_fault_lasting(fault,
							ha_foreign_says(task->end.tail, HA_FOREIGN_UNKNOWN_RESOURCE_MANAGER) ?
								"specify libraries that write custom WAL records with --preload" :
								NULL,
							"the restored server exited: %s", fatal != NULL ? fatal : task->end.tail);
}

/* pg_ctl would report success as soon as the recovery has begun. The status "ready" comes after its end. */
static bool
start(HaRestore *restore, HaUs began_us, HaFault *fault)
{
	HaPath work = ha_path("%s/" HA_RESTORE_WORK, restore->data.text);
	const char *const argv[] = {"postgres", "-D", work.text, NULL};
	HaCell cell = ha_restore_cell(restore);
	HaUs told_us = began_us;
	HaPostmaster postmaster;

	ha_task_begin(&restore->server, restore->plan->catalog->repository->programs,
				  &(HaProcessJob){.argv = argv, .cell = restore->confined ? &cell : NULL}, -1);
	while (ha_task_runs(&restore->server, TURN_US))
	{
		ha_pgdata_postmaster(restore->data.text, &postmaster);
		if (strcmp(postmaster.status, "ready") == 0)
			return true;
		if (ha_restore_is_over(restore, began_us, fault))
		{
			ha_task_stop(&restore->server, SIGQUIT, GRACE_US);
			return false;
		}
		if (!restore->quiet && ha_clock_now().mono_us - told_us >= TELL_EVERY_US)
		{
			told_us = ha_clock_now().mono_us;
			tell_recovery(restore);
		}
	}
	return blame_end(restore, &restore->server, fault);
}

/* One sync at the end spares the disk each replayed WAL file, which the last checkpoint has removed by now. */
static bool
sync_files(const HaRestore *restore, HaUs began_us, HaFault *fault)
{
	const char *const argv[] = {"initdb", "--sync-only", "-D", restore->data.text, NULL};
	HaCell cell = ha_restore_cell(restore);
	HaTask task;

	ha_task_begin(&task, restore->plan->catalog->repository->programs,
				  &(HaProcessJob){.argv = argv, .cell = restore->confined ? &cell : NULL}, -1);
	return ha_restore_await(restore, &task, began_us, fault) && ha_task_succeeded(&task, fault);
}

bool
ha_restore_recover(HaRestore *restore, HaFault *fault)
{
	HaUs began_us = ha_clock_now().mono_us;
	json_t *cluster = ha_repository_note(restore->plan->catalog->repository, "cluster");
	bool ok;

	restore->key_file = ha_path("%s", ha_json_text(cluster, "key"));
	json_decref(cluster);
	ok = write_settings(restore, fault) && start(restore, began_us, fault) &&
		kill(restore->server.child.pid, SIGINT) == 0 && ha_restore_await(restore, &restore->server, began_us, fault) &&
		ha_task_succeeded(&restore->server, fault) && (restore->is_thrown_away || sync_files(restore, began_us, fault));

	restore->recover_us = ha_clock_now().mono_us - began_us;
	return ok;
}

static HaPath
role_of(const HaRestore *restore, bool reader)
{
	return ha_path("haops_%s_%016" PRIx64, reader ? "reader" : "restore", restore->role);
}

/* The statements run in single-user mode, which ends at the first error. */
[[nodiscard]] static bool
run_alone(const HaRestore *restore, const char *statements, bool is_durable, HaProcessEnd *end)
{
	HaPath work = ha_path("%s/" HA_RESTORE_WORK, restore->data.text);
	HaPath program = ha_path("%s/postgres", restore->plan->catalog->repository->programs);
	const char *flush = is_durable ? "fsync=on" : "fsync=off";
	const char *const argv[] = {program.text,		"--single", "-D",  work.text, "-c",
								"exit_on_error=on", "-c",		flush, "-c",	  "default_transaction_read_only=off",
								HA_LOGIN_DATABASE,	NULL};
	HaCell cell = ha_restore_cell(restore);
	HaProcessJob job = {.argv = argv,
						.input = statements,
						.cell = restore->confined ? &cell : NULL,
						.limit_us = 600 * 1000 * HA_US_PER_MS};

	return ha_process_run(&job, end);
}

bool
ha_restore_may_subscribe(const HaRestore *restore)
{
	static const char fails_if_any[] = "SET search_path = pg_catalog, pg_temp\n"
									   "SELECT 1 / (count(*) = 0)::int FROM pg_subscription WHERE subenabled\n";
	HaProcessEnd end;

	return !run_alone(restore, fails_if_any, true, &end);
}

/* Prepared transactions would keep their locks for ever; without their files they count as aborted. */
bool
ha_restore_open(HaRestore *restore, HaFault *fault)
{
	char input[sizeof(opening) + 256];
	HaTask single = {.name = "postgres"};

	/* Nobody in the cluster can have made roles of these names, and given them code to run. */
	if (!ha_mac_random(&restore->role, sizeof(restore->role)))
		return ha_fault(fault, NULL, "could not generate random numbers");
	snprintf(input, sizeof(input),
			 "%sCREATE ROLE %.63s SUPERUSER LOGIN\nCREATE ROLE %.63s BYPASSRLS LOGIN IN ROLE pg_read_all_data\n",
			 opening, role_of(restore, false).text, role_of(restore, true).text);
	(void) ha_files_empty(ha_path("%s/pg_twophase", restore->data.text).text, HA_FILE_WARN);
	if (!run_alone(restore, input, false, &single.end))
		return blame_end(restore, &single, fault);
	return start(restore, ha_clock_now().mono_us, fault);
}

void
ha_restore_close(HaRestore *restore)
{
	ha_task_stop(&restore->server, SIGQUIT, GRACE_US);
}

/* ---- Clients ---- */

/* The server is not trusted, so its clients are confined as well. They find its socket in the directory they begin in.
 */
static void
begin_client(const HaRestore *restore, const HaQuestion *question, int output, HaTask *task)
{
	HaPath work = ha_path("%s/" HA_RESTORE_WORK, restore->data.text);
	HaPath user = ha_path("PGUSER=%s", role_of(restore, question->by_reader).text);
	HaPath name = ha_path("PGDATABASE=%s", question->database);
	HaPath options = ha_path("PGOPTIONS=%s%s%s", question->users_path ? "" : "-csearch_path=pg_catalog,pg_temp",
							 question->users_formats ? "" : " -cDateStyle=ISO,MDY -cIntervalStyle=postgres",
							 question->read_only ? " -cdefault_transaction_read_only=on" : "");
	/* A database in SQL_ASCII may have names that are no UTF-8, and pg_amcheck must get them as they are. */
	const char *encoding = question->argv != NULL ? "PGCLIENTENCODING=SQL_ASCII" : "PGCLIENTENCODING=UTF8";
	const char *const environment[] = {"PGHOST=/proc/self/cwd", name.text, encoding, user.text, options.text, NULL};
	const char *const psql[] = {"psql",
								"-XAtq",
								"-v",
								"ON_ERROR_STOP=1",
								"-f",
								"-",
								question->variable != NULL ? "-v" : NULL,
								question->variable,
								NULL};
	HaCell cell = read_only_cell(restore);
	HaProcessJob job = {.argv = question->argv != NULL ? question->argv : psql,
						.environment = environment,
						.input = question->script,
						.directory = work.text,
						.cell = restore->confined ? &cell : NULL};

	ha_task_begin(task, restore->plan->catalog->repository->programs, &job, output);
}

static bool
end_client(HaRestore *restore, HaTask *task, HaFault *fault)
{
	bool ended = ha_restore_await(restore, task, task->child.began_us, fault);

	restore->client_exit_code = task->end.exit_code;
	if (!ended || ha_task_succeeded(task, fault))
		return ended;
	if (!ha_task_runs(&restore->server, DYING_US))
		return blame_end(restore, &restore->server, fault);
	fault->lasting = task->end.exit_code > 0 && task->end.exit_code != 127 && has_room(restore);
	return false;
}

bool
ha_restore_client(HaRestore *restore, const HaQuestion *question, int output, HaFault *fault)
{
	HaTask task;

	begin_client(restore, question, output, &task);
	return end_client(restore, &task, fault);
}

typedef struct Asking
{
	const char *database;
	HaTask task;
	int output;
} Asking;

static void
begin_asking(const HaRestore *restore, const HaQuestion *question, Asking *asking)
{
	asking->database = question->database;
	asking->output = memfd_create("rows", MFD_CLOEXEC);
	begin_client(restore, question, asking->output, &asking->task);
}

static char *
end_asking(HaRestore *restore, Asking *asking, HaFault *fault)
{
	char *text = NULL;
	size_t length = 0;

	if (end_client(restore, &asking->task, fault) &&
		(text = ha_files_read(ha_path("/proc/self/fd/%d", asking->output).text, OUTPUT_BYTES_MAX, &length)) == NULL)
		ha_fault(fault, NULL, "could not read the query result: %s", strerror(errno));
	if (length > 0 && text != NULL && text[length - 1] == '\n')
		text[length - 1] = '\0';
	close(asking->output);
	return text;
}

char *
ha_restore_ask(HaRestore *restore, const HaQuestion *question, HaFault *fault)
{
	Asking asking;

	begin_asking(restore, question, &asking);
	return end_asking(restore, &asking, fault);
}

bool
ha_restore_ask_each(HaRestore *restore, HaQuestion question, const char *all, HaAnswerTaker take, HaFault *fault)
{
	Asking asking[ASKED_AT_ONCE];
	int begun = 0;
	int ended = 0;
	bool ok = true;

	while (ended < begun || (ok && all[0] != '\0'))
	{
		Asking *oldest = &asking[ended % ASKED_AT_ONCE];
		char *answer;

		for (; ok && all[0] != '\0' && begun - ended < ASKED_AT_ONCE; all += strlen(all) + 1)
		{
			question.database = all;
			begin_asking(restore, &question, &asking[begun++ % ASKED_AT_ONCE]);
		}
		ended++;
		if (!ok)
		{
			ha_task_stop(&oldest->task, SIGKILL, 0);
			close(oldest->output);
			continue;
		}
		answer = end_asking(restore, oldest, fault);
		ok = answer != NULL;
		if (ok && take != NULL)
			take(restore, oldest->database, answer);
		free(answer);
	}
	return ok;
}

char *
ha_restore_list_databases(HaRestore *restore, HaFault *fault)
{
	HaQuestion question = {.database = HA_LOGIN_DATABASE,
						   .script = "\\pset recordsep_zero\n"
									 "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2"};

	return ha_restore_ask(restore, &question, fault);
}
