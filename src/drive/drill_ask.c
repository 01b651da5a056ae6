/*
 * drill_ask.c: see drill_ask.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "drive/drill_ask.h"
#include "io/files.h"
#include "io/login.h"
#include "io/moment.h"
#include "ops/retention.h"

#define MINUTE_US (60 * HA_SECOND_US)
#define FINDINGS_BYTES_MAX ((size_t) 64 << 20)
#define CANARY_AGE_MAX_US (2 * MINUTE_US) /* more than an asynchronous failover loses */
#define CANARY_LINE_BYTES 43
#define CANARY_LINES 65536 /* one a minute, in a ring */

/* ---- The canary ---- */

void
ha_drill_note_canary(const HaRepository *repository, int64_t wall_us, HaTli tli, HaLsn lsn)
{
	int fd = open(ha_repository_path(repository, "notes/canary").text, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	char line[64];

	snprintf(line, sizeof(line), "%016" PRId64 " %08X %016" PRIX64 "\n", wall_us, (unsigned) tli, lsn);
	(void) !pwrite(fd, line, CANARY_LINE_BYTES, wall_us / MINUTE_US % CANARY_LINES * CANARY_LINE_BYTES);
	close(fd);
}

int64_t
ha_drill_noted_canary(const HaCatalog *catalog, int64_t until_us)
{
	size_t count = 0;
	char *text = ha_files_read(ha_repository_path(catalog->repository, "notes/canary").text,
							   CANARY_LINES * CANARY_LINE_BYTES, &count);
	int64_t newest_us = 0;

	for (size_t at = 0; text != NULL && at + CANARY_LINE_BYTES <= count; at += CANARY_LINE_BYTES)
	{
		int64_t wall_us = strtoll(text + at, NULL, 10);

		if (wall_us > newest_us && wall_us <= until_us &&
			strtoull(text + at + 26, NULL, 16) <
				ha_windows_end_of(catalog->wal.line, (HaTli) strtoul(text + at + 17, NULL, 16)))
			newest_us = wall_us;
	}
	free(text);
	return newest_us;
}

/* ---- Questions ---- */

static bool
ask_canary(HaRestore *restore, const HaTarget *target, int64_t noted_us, HaFault *fault)
{
	json_t *cluster = ha_repository_note(restore->plan->catalog->repository, "cluster");
	HaQuestion question = {.database = ha_json_text(cluster, "database"),
						   .by_reader = true,
						   .script = "SELECT pg_catalog.max(last_seen) FROM haops_internal.backup_server"};
	char *answer = noted_us == 0 ? NULL : ha_restore_ask(restore, &question, fault);
	int64_t found_us = 0;
	HaFault ignored;

	json_decref(cluster);
	if (answer == NULL)
		return noted_us == 0 || ha_fault_prefix(fault, "the canary can't be read: ");
	ha_moment_parse(answer, &found_us, &ignored);
	free(answer);
	if (target->kind == HA_TARGET_TIME && found_us > target->wall_us)
		return ha_fault_lasting(fault, NULL, "the canary of %s is there, which is after the target",
								ha_moment_exact(found_us).text);
	return found_us >= noted_us - CANARY_AGE_MAX_US ||
		ha_fault_lasting(fault, NULL, "the canary of %s is missing: the newest WAL is not in the repository",
						 ha_moment_text(noted_us).text);
}

/*
 * pg_amcheck prints a line that names the relation, and indented ones that say what is wrong. It computes index
 * expressions without a search_path; a function that needs one is no damage.
 */
static bool
judge_findings(const HaRestore *restore, char *rest, HaFault *fault)
{
	const char *line;
	bool any = false;

	while ((line = strsep(&rest, "\n")) != NULL)
	{
		const char *why = line[0] != ' ' && line[0] != '\0' && rest != NULL ? strsep(&rest, "\n") : NULL;

		if (why == NULL)
			continue;
		why += strspn(why, " ");
		if (strncmp(line, "btree index", 11) != 0 || strncmp(why, "ERROR:", 6) != 0 ||
			strstr(why, " does not exist") == NULL)
			return ha_fault_lasting(fault, NULL, "pg_amcheck: %.300s %.300s", line, why);
		ha_repository_say(restore->plan->catalog->repository, "not compared with its table: %s %s", line, why);
		any = true;
	}
	return any;
}

/* In a schema of his, a database's owner could have put a function in front of amcheck's. It is installed anew. */
static bool
drop_amcheck(HaRestore *restore, HaFault *fault)
{
	HaQuestion question = {.database = HA_LOGIN_DATABASE,
						   .script = "SET search_path = pg_catalog, pg_temp;"
									 " SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2"};
	char *all = ha_restore_ask(restore, &question, fault);
	char *rest = all;
	bool ok = all != NULL;

	question.script = "SET search_path = pg_catalog, pg_temp; DROP EXTENSION IF EXISTS amcheck CASCADE";
	while (ok && (question.database = strsep(&rest, "\n")) != NULL)
		ok = ha_restore_client(restore, &question, -1, fault);
	free(all);
	return ok;
}

static bool
ask_amcheck(HaRestore *restore, HaFault *fault)
{
	const char *const argv[] = {"pg_amcheck", "--all", "--install-missing", "--heapallindexed", "--jobs=2", NULL};
	HaQuestion question = {.database = HA_LOGIN_DATABASE,
						   .by_reader = true,
						   .script = "SELECT 1 FROM pg_catalog.pg_available_extensions WHERE name = 'amcheck'"};
	char *answer = ha_restore_ask(restore, &question, fault);
	int output = memfd_create("findings", MFD_CLOEXEC);
	bool ok = answer != NULL &&
		(answer[0] != '\0' || ha_fault(fault, NULL, "PostgreSQL's extension amcheck is not installed on this machine"));

	free(answer);
	ok = ok && drop_amcheck(restore, fault);
	if (ok && !ha_restore_client(restore, &(HaQuestion){.database = HA_LOGIN_DATABASE, .argv = argv}, output, fault))
	{
		answer = ha_files_read(ha_path("/proc/self/fd/%d", output).text, FINDINGS_BYTES_MAX, NULL);
		ok = fault->lasting && restore->client_exit_code == 2 && judge_findings(restore, answer, fault);
		free(answer);
	}
	close(output);
	return ok;
}

/* Whoever owns what it reads can choose the answer, or the error. So those go to our log, and not to the cluster. */
static bool
ask_file(HaRestore *restore, const char *name, HaFault *fault)
{
	const HaRepository *repository = restore->plan->catalog->repository;
	char *script = ha_files_read(ha_repository_path(repository, "questions/%s", name).text, 1 << 20, NULL);
	HaQuestion question = {.database = HA_LOGIN_DATABASE, .by_reader = true, .script = script};
	char *answer = script != NULL ? ha_restore_ask(restore, &question, fault) : NULL;
	char *rest = answer;
	const char *line;
	bool ok = answer != NULL;

	if (script == NULL)
		ha_fault(fault, NULL, "questions/%s can't be read: %s", name, strerror(errno));
	while (ok && (line = strsep(&rest, "\n")) != NULL)
		ok = strcmp(line, "t") == 0 || ha_fault_lasting(fault, NULL, "the answer is \"%.60s\"", line);
	free(script);
	free(answer);
	if (ok || !fault->lasting)
		return ok;
	ha_repository_say(repository, "questions/%s: %s", name, fault->text);
	return ha_fault_lasting(fault, NULL, "the answer to questions/%s is not true: see the backup server's log", name);
}

static bool
ask_files(HaRestore *restore, HaFault *fault)
{
	HaPath folder = ha_repository_path(restore->plan->catalog->repository, "questions");
	struct dirent **names;
	int count = scandir(folder.text, &names, NULL, alphasort);
	bool ok = count >= 0 || errno == ENOENT ||
		ha_fault(fault, NULL, "\"%s\" can't be read: %s", folder.text, strerror(errno));

	for (int i = 0; i < count; i++)
	{
		const char *ending = strrchr(names[i]->d_name, '.');

		if (ok && ending != NULL && strcmp(ending, ".sql") == 0)
			ok = ask_file(restore, names[i]->d_name, fault);
		free(names[i]);
	}
	if (count >= 0)
		free(names);
	return ok;
}

bool
ha_drill_ask(HaRestore *restore, const HaTarget *target, int64_t canary_us, HaFault *fault)
{
	return ask_canary(restore, target, canary_us, fault) && ask_amcheck(restore, fault) && ask_files(restore, fault);
}
