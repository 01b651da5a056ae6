/*
 * backup.c: see backup.h. How it begins, and keeps its processes running.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/daemon/parts.h"
#include "backup/generation.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/private.h"
#include "common/process.h"
#include "common/pure/bom.h"
#include "peer/probe.h"
#include "peer/resolver.h"
#include "backup/pgbackrest/listing.h"

#define LOCK_US (15 * HA_SECOND_US) /* the processes of one that was killed end their programs first */
#define AGAIN_US (2 * HA_SECOND_US)
#define END_US (20 * HA_SECOND_US)
#define KEY_HINT "run pg_haops backup-key on a member, and save its output in a file with mode 0600"

static struct
{
	void (*run)(const HaBackupServer *server);
	const char *name;
	pid_t pid;
	HaUs again_us;
} parts[] = {{ha_backup_schedule, "scheduler", 0, 0},
			 {ha_backup_report, "reporter", 0, 0},
			 {ha_backup_list, "lister", 0, 0}};

#define PART_COUNT (sizeof(parts) / sizeof(parts[0]))

static void
keep_parts(const HaBackupServer *server)
{
	pid_t self = getpid();

	for (size_t i = 0; i < PART_COUNT; i++)
	{
		if (parts[i].run == ha_backup_list && !ha_repository_has_stanza(&server->repository))
			continue;
		if (parts[i].run != ha_backup_report && server->repository.programs[0] == '\0')
			continue;
		if (parts[i].pid > 0 && waitpid(parts[i].pid, NULL, WNOHANG) != 0)
		{
			if (!ha_process_interrupted())
				ha_repository_say(&server->repository, "the %s process exited; restarting it", parts[i].name);
			parts[i].pid = 0;
		}
		if (parts[i].pid > 0 || ha_clock_now().mono_us < parts[i].again_us || ha_process_interrupted())
			continue;
		parts[i].again_us = ha_clock_now().mono_us + AGAIN_US;
		fflush(NULL);
		parts[i].pid = fork();
		if (parts[i].pid != 0)
			continue;
		if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == self && prctl(PR_SET_NAME, parts[i].name) == 0)
			parts[i].run(server);
		_exit(0);
	}
}

/* This function clears the interrupt in order to wait, and returns whether there was one. */
static bool
end_parts(void)
{
	HaUs until_us = ha_clock_now().mono_us + END_US;
	bool interrupted = false;

	for (size_t i = 0; i < PART_COUNT; i++)
	{
		while (parts[i].pid > 0 && waitpid(parts[i].pid, NULL, WNOHANG) == 0)
		{
			kill(parts[i].pid, ha_clock_now().mono_us < until_us ? SIGTERM : SIGKILL);
			if (ha_process_interrupted())
			{
				interrupted = true;
				ha_process_clear_interrupt();
			}
			ha_process_pause(20 * HA_US_PER_MS);
		}
		parts[i].pid = 0;
		parts[i].again_us = 0;
	}
	return interrupted || ha_process_interrupted();
}

/* ---- Beginning ---- */

static bool
find_key(HaBackupServer *server, HaFault *fault)
{
	const char *given = server->order->key_file;
	char here[PATH_MAX];
	char *text = ha_files_read(given, HA_LOGIN_BACKUP_KEY_SIZE, NULL);
	size_t bom = text != NULL ? ha_bom_length(text, strlen(text)) : 0;
	bool utf16 = text != NULL && ha_bom_is_utf16(text, strlen(text));
	bool fits = text != NULL && strncmp(text + bom, "*:*:*:" HA_LOGIN_BACKUP ":", strlen(HA_LOGIN_BACKUP) + 7) == 0;
	int error = text == NULL ? errno : 0;
	/* libpq reads the file itself, and would take the mark for a part of the first field. */
	bool marked = fits && bom > 0 && !ha_files_edit(given, text + bom, strlen(text + bom), HA_FAULT_IGNORED);
	struct stat about;

	free(text);
	if (utf16 || marked)
		return ha_fault(fault, "save it as plain ASCII text", "the key file \"%s\" %s", given,
						utf16 ? "is in UTF-16" : "begins with a byte order mark, which could not be removed");
	if (error != 0 && error != EFBIG)
		return ha_fault(fault, KEY_HINT, "could not read the key file \"%s\": %s", given, strerror(error));
	if (!fits)
		return ha_fault(fault, KEY_HINT,
						"\"%s\" is not a backup server key file; do not use the cluster key on a backup "
						"server",
						given);
	(void) ha_private_revoke_group(given);
	if (stat(given, &about) != 0 || (about.st_mode & 077) != 0)
		return ha_fault(fault, KEY_HINT, "the key file \"%s\" has group or world access", given);
	if (given[0] == '/')
		server->key_file = ha_path("%s", given);
	else
		server->key_file = ha_path("%s/%s", getcwd(here, sizeof(here)) != NULL ? here : ".", given);
	server->given_key_file = server->key_file;
	return true;
}

static bool
identify(HaBackupServer *server, HaBackupMember join, HaFault *fault)
{
	if (join.port == 0)
		return ha_fault(fault, "specify the address of a member with --through",
						"repository \"%s\" is new, so no cluster member is known yet", server->repository.directory);
	if (ha_backup_identify(server, join, &server->repository, fault))
		return true;
	snprintf(fault->hint, sizeof(fault->hint),
			 "check that --through is a member's PostgreSQL address, that its pg_hba.conf allows "
			 "" HA_LOGIN_BACKUP " to connect from this host, and that the key file was created after the last "
			 "pg_haops rotate-key");
	return false;
}

/* After a major upgrade it starts without them, so that it can follow the leader, or raise an alert. */
static bool
find_programs(HaBackupServer *server, HaBackupMember join, HaFault *fault)
{
	HaFault why = {.text = ""};

	if (ha_repository_find_programs(&server->repository, server->order->programs, &why))
		return true;
	server->repository.programs[0] = '\0';
	if (ha_backup_is_upgraded(server, join))
		return true;
	*fault = why;
	return false;
}

/* A row that release 1.1 has stored, or one in another encoding, has question marks for what is not ASCII. */
static bool
is_same_repository(const char *reported, const char *own)
{
	HaPath plain = ha_path("%s", own);

	ha_fault_clean(plain.text);
	return strcmp(reported, own) == 0 || strcmp(reported, plain.text) == 0;
}

/* They would take the slot from each other. A cluster that can't be asked now is no reason not to begin. */
static bool
is_the_only_one(const HaBackupServer *server, HaFault *fault)
{
	static const char sql[] = "SELECT repository FROM haops.backup_server WHERE last_seen > now() - interval '1 min'"
							  " AND (pg_is_in_recovery() OR NOT EXISTS (SELECT FROM pg_replication_slots"
							  " WHERE slot_name = '" HA_LOGIN_BACKUP "' AND NOT active))";
	char host[256] = "";

	gethostname(host, sizeof(host) - 1);
	for (int i = 0; i < HA_MEMBERS_MAX; i++)
	{
		HaPath own = ha_path("%s:%s", host, server->repository.root);
		char other[2 * PATH_MAX];

		if (ha_pgconn_value(ha_backup_target(server, server->board->member[i], NULL), HA_SQL(sql), other, sizeof(other),
							HA_FAULT_IGNORED))
			return other[0] == '\0' || is_same_repository(other, own.text) ||
				ha_fault(fault, "a cluster has only one backup server: stop the other one, and wait for a minute",
						 "this cluster already has a backup server, at %.300s", other);
	}
	return true;
}

/* A mount point without its disk looks like a new repository, and the cluster would forget the real one. */
static bool
is_not_lost(const HaBackupServer *server, HaBackupMember join, HaFault *fault)
{
	static const char sql[] = "SELECT repository FROM haops.backup_server"
							  " WHERE EXISTS (SELECT FROM haops.backups WHERE state IN ('good', 'proven'))"
							  " OR reason IS NOT NULL AND NOT EXISTS (TABLE haops.backups)"; /* it went while in use */
	char host[256] = "";
	char known[2 * PATH_MAX];
	HaPath own;

	gethostname(host, sizeof(host) - 1);
	own = ha_path("%s:%s", host, server->repository.root);
	return !ha_pgconn_value(ha_backup_target(server, join, NULL), HA_SQL(sql), known, sizeof(known),
							HA_FAULT_IGNORED) ||
		!is_same_repository(known, own.text) ||
		ha_fault(fault,
				 "check that the disk is mounted; if the backups are permanently lost, run SELECT "
				 "haops.forget_backup_server()",
				 "repository \"%s\" is empty, but the cluster has records of backups in it",
				 server->repository.directory);
}

static bool
finds_stanza(const HaRepository *repository, HaFault *fault)
{
	json_t *info = ha_pgbackrest_info(repository, fault);

	json_decref(info);
	return info != NULL;
}

static bool
open_server(HaBackupServer *server, const HaBackupOrder *order, bool may_be_new, HaTeller teller, HaFault *fault)
{
	HaBackupMember join = {.port = order->join_host[0] != '\0' ? order->join_port : 0};
	HaRepository *repository = &server->repository;
	HaFault why = {.text = ""};
	bool is_new;

	memcpy(join.host, order->join_host, sizeof(join.host));
	server->order = order;
	server->board = mmap(NULL, sizeof(HaBackupBoard), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (server->board == MAP_FAILED)
		return ha_fault(fault, NULL, "out of memory");
	if (geteuid() == 0)
		return ha_fault(fault, "run the backup server as an unprivileged user",
						"cannot run PostgreSQL programs as root");
	if (!find_key(server, fault) || !ha_repository_open(repository, order->directory, may_be_new, teller, fault) ||
		!ha_generation_open_current(repository, fault) || !ha_pgbackrest_configure(repository, &order->stanza, fault))
		return false;
	repository->listed_only = true;
	repository->stanza.own_repo = repository->stanza.repo;
	if (ha_repository_has_stanza(repository) && order->builtin_option != NULL)
		return ha_fault(fault, "set retention and compression in pgBackRest's configuration",
						"%s cannot be used with a pgBackRest stanza", order->builtin_option);
	if (ha_repository_lock(repository, HA_LOCK_SERVER, LOCK_US) < 0)
		return ha_fault(fault, "stop the other backup server first", "another backup server is running in \"%s\"",
						repository->root);
	is_new = repository->system_id == 0 || (ha_repository_has_stanza(repository) && repository->cluster_id[0] == '\0');
	if (!is_new)
		ha_resolver_keep_in(repository->root);
	else if (join.port != 0 && !ha_resolver_lookup(join.host, &(HaHost){""}, fault))
		return false;
	if (join.port != 0 && !ha_probe_port(join.host, &join.port, false, is_new, fault))
		return false;
	ha_backup_recall(server);
	if ((is_new && !identify(server, join, fault)) || !find_programs(server, join, fault))
		return false;
	if (join.port != 0 && !ha_backup_learn(server, join, &why))
	{
		*fault = why;
		if (is_new || why.lasting)
			return false;
		server->board->member[HA_MEMBERS_MAX - 1] = join;
	}
	if (is_new &&
		!(ha_repository_has_stanza(repository) ? finds_stanza(repository, fault) : is_not_lost(server, join, fault)))
		return false;
	if (server->board->member[0].port == 0 && join.port == 0)
		return ha_fault(fault, "specify the address of a member with --through", "no member of the cluster is known");
	return ha_backup_place_key(server, fault);
}

bool
ha_backup_check(const HaBackupOrder *order, HaTeller teller, HaFault *fault)
{
	static HaBackupServer server;

	umask(077);
	return open_server(&server, order, true, teller, fault) && is_the_only_one(&server, fault);
}

/* The other processes have a copy of the repository, so they start anew whenever its generation or programs change. */
static void
serve(HaBackupServer *server)
{
	HaRepository *repository = &server->repository;
	HaFault said = {.text = ""};

	for (;;)
	{
		HaBackupMember leader = ha_backup_receive(server, keep_parts);
		HaFault fault = {.text = ""};
		bool ok;

		if (end_parts())
			return;
		ok = leader.port == 0 || ha_backup_change_generation(server, leader, &fault);
		if (ha_backup_search_programs(server, repository->programs, HA_FAULT_IGNORED) &&
			!ha_pgbackrest_prepare(repository, &fault))
		{
			repository->programs[0] = '\0'; /* The receiver finds them again, which repeats this step. */
			ok = false;
		}
		ha_backup_complain(server, &said, ok ? NULL : &fault);
		if (!ok && !ha_process_pause(AGAIN_US))
			return;
	}
}

bool
ha_backup_run(const HaBackupOrder *order, HaTeller teller, HaFault *fault)
{
	static HaBackupServer server;

	umask(077);
	if (!open_server(&server, order, true, teller, fault) || !is_the_only_one(&server, fault) ||
		!ha_repository_begin(&server.repository, fault) ||
		(server.repository.programs[0] != '\0' && !ha_pgbackrest_prepare(&server.repository, fault)))
		return false;
	ha_resolver_keep_in(server.repository.root);
	ha_backup_note_cluster(&server);
	server.board->since_us = ha_clock_wall_us();
	ha_repository_say(&server.repository, "backup server started for cluster %s, with repository \"%s\"",
					  server.repository.name, server.repository.root);
	if (!ha_cell_possible())
		ha_repository_say(&server.repository,
						  "user namespaces are not available to this user, so drills are not isolated: a superuser "
						  "of the cluster could run code in a drill, with full access to the backups");
	serve(&server);
	return true;
}

bool
ha_backup_remove(const HaBackupOrder *order, HaTeller teller, HaFault *fault)
{
	static HaBackupServer server;

	if (!open_server(&server, order, false, teller, fault))
		return false;
	for (int i = 0; i < HA_MEMBERS_MAX; i++)
	{
		HaPgTarget member = ha_backup_target(&server, server.board->member[i], NULL);
		char leads[8];

		if (ha_pgconn_value(member, HA_SQL("SELECT open FROM haops.fence"), leads, sizeof(leads), fault) &&
			leads[0] == 't')
			return ha_pgconn_value(member, HA_SQL("SELECT haops.forget_backup_server()"), NULL, 0, fault);
	}
	return ha_fault(fault, "run SELECT haops.forget_backup_server() on the leader", "could not reach the leader");
}
