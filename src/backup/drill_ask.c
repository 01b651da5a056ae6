/*
 * drill_ask.c: see drill_ask.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/drill_ask.h"
#include "common/files.h"
#include "common/pure/bom.h"
#include "pgtools/login.h"
#include "common/moment.h"
#include "backup/drill_heap.h"

#define MINUTE_US (60 * HA_SECOND_US)
#define CANARY_AGE_MAX_US (2 * MINUTE_US) /* more than an asynchronous failover loses */
#define CANARY_LINE_BYTES 43
#define CANARY_LINES 65536 /* one a minute, in a ring */

/* These errors of the script `indexes` are separate strings, because translation_backup.c has them as keys. */
#define SEQUENCE_WITHOUT_FILE "sequence %s of database %s has no file"
#define INDEX_WITHOUT_FILE "index %s of database %s has no file"
#define INDEX_ERROR "index %s of database %s: %s"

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
	HaLsn newest = 0;
	HaLsn stored = ha_repository_has_stanza(catalog->repository) ? catalog->wal.received : UINT64_MAX;

	for (size_t at = 0; text != NULL && at + CANARY_LINE_BYTES <= count; at += CANARY_LINE_BYTES)
	{
		int64_t wall_us = strtoll(text + at, NULL, 10);
		HaLsn lsn = strtoull(text + at + 26, NULL, 16);

		/* The position says which is the newest: the leader's clock may have jumped. */
		if (wall_us != 0 && wall_us <= until_us && lsn > newest && lsn < stored &&
			lsn < ha_windows_end_of(catalog->wal.line, (HaTli) strtoul(text + at + 17, NULL, 16)))
		{
			newest_us = wall_us;
			newest = lsn;
		}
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

	json_decref(cluster);
	if (answer == NULL)
		return noted_us == 0 ||
			ha_fault_prefix(fault, "%s: ", "could not read the backup server's status commit from the restored data");
	ha_moment_parse(answer, &found_us, HA_FAULT_IGNORED);
	free(answer);
	if (target->kind == HA_TARGET_TIME && found_us > target->wall_us)
		return ha_fault_lasting(fault, NULL,
								"the restored data contains the backup server's status commit of %s, which is "
								"after the target",
								ha_moment_exact(found_us).text);
	return found_us >= noted_us - CANARY_AGE_MAX_US ||
		ha_fault_lasting(fault, NULL,
						 "the restored data lacks the backup server's status commit of %s: the newest WAL "
						 "is not in the repository",
						 ha_moment_text(noted_us).text);
}

/*
 * In a schema of his, a database's owner could have put a function in front of amcheck's. So it is moved. Nothing is
 * dropped: anybody can make his tables depend on it.
 */
static const char install[] =
	"UPDATE pg_event_trigger SET evtenabled = 'D';"
	" CREATE EXTENSION IF NOT EXISTS amcheck SCHEMA pg_catalog; ALTER EXTENSION amcheck SET SCHEMA pg_catalog;"
	" ALTER EXTENSION amcheck UPDATE; CREATE EXTENSION IF NOT EXISTS plpgsql;"
	" CREATE EXTENSION IF NOT EXISTS pageinspect SCHEMA pg_catalog; ALTER EXTENSION pageinspect SET SCHEMA pg_catalog;"
	" ALTER EXTENSION pageinspect UPDATE";

/*
 * Index expressions are computed without a search_path; a function that needs one is no damage. That is told by the
 * error's code: the words of pg_amcheck hold names, which their owners choose. Prints the indexes that it concerns.
 * The loop is over an array: such a function could move a cursor.
 * Many a function that is called immutable depends on the time zone and its like: they are the database's, or else the
 * cluster's. A value that does not exist here is left out.
 */
static const char indexes[] =
	"SET drill.formats = :'formats';\n"
	"DO $$ DECLARE s text; BEGIN FOR s IN SELECT f FROM string_to_table(current_setting('drill.formats'), ';') f"
	" JOIN pg_settings ON name = split_part(f, '=', 1) WHERE source <> 'database'"
	" AND name IN ('TimeZone', 'DateStyle', 'IntervalStyle', 'default_text_search_config') LOOP"
	" BEGIN PERFORM set_config(split_part(s, '=', 1), split_part(s, '=', 2), false);"
	" EXCEPTION WHEN OTHERS THEN NULL; END; END LOOP; END $$;\n"
	"DO $$ DECLARE id regclass; sound bool; skipped text := ''; more text := CASE WHEN"
	" current_setting('server_version_num')::int >= 170000 THEN ', true' ELSE '' END;"
	" BEGIN FOR id IN SELECT oid FROM pg_class WHERE relkind = 'S' AND relpersistence = 'p' AND"
	" pg_relation_size(oid) = 0"
	" LOOP RAISE '%', format('" SEQUENCE_WITHOUT_FILE "', id, current_database()); END LOOP;"
	" FOREACH id IN ARRAY ARRAY(SELECT c.oid FROM pg_class c JOIN pg_index x ON x.indexrelid = c.oid"
	" WHERE c.relkind = 'i' AND c.relpersistence <> 't' AND x.indisready AND x.indisvalid AND x.indislive) LOOP"
	" IF pg_relation_size(id) = 0 AND (SELECT relam < 16384 FROM pg_class WHERE oid = id) THEN"
	" RAISE '%', format('" INDEX_WITHOUT_FILE "', id, current_database()); END IF;"
	" CONTINUE WHEN (SELECT a.amname <> 'btree' FROM pg_class c JOIN pg_am a ON a.oid = c.relam WHERE c.oid = id);"
	" sound := false; BEGIN EXECUTE 'SELECT bt_index_check($1, true' || more || ')' USING id;"
	" sound := true; RAISE 'back'; EXCEPTION WHEN OTHERS THEN CONTINUE WHEN sound;"
	" IF (SELECT indexprs IS NULL AND indpred IS NULL FROM pg_index WHERE indexrelid = id)"
	" OR SQLSTATE NOT IN ('42883', '42P01', '42704', '3F000') THEN"
	" RAISE '%', format('" INDEX_ERROR "', id, current_database(), SQLERRM); END IF;"
	" PERFORM bt_index_check(id, false); skipped := left(skipped || ' ' || id::text, 500); END; END LOOP;"
	" PERFORM set_config('drill.skipped', skipped, false); END $$;\n"
	"SELECT current_setting('drill.skipped')";

static void
tell_skipped(HaRestore *restore, const char *database, const char *skipped)
{
	if (skipped[0] != '\0')
		ha_repository_say(restore->plan->catalog->repository,
						  "indexes in database %s that could not be compared with their tables:%s", database, skipped);
}

/*
 * An owner's index function must not change what is looked at later. On 15 it can leave a read-only transaction, by
 * RESET: so each check is rolled back, too.
 */
static bool
ask_indexes(HaRestore *restore, const char *all, const char *formats, HaFault *fault)
{
	HaQuestion question = {.script = indexes, .variable = formats, .read_only = true, .users_formats = true};

	return (ha_restore_ask_each(restore, (HaQuestion){.script = install}, all, NULL, fault) &&
			ha_restore_ask_each(restore, question, all, tell_skipped, fault)) ||
		ha_fault_prefix(fault, "amcheck: ");
}

static bool
ask_tables(HaRestore *restore, HaFault *fault)
{
	const char *const argv[] = {"pg_amcheck", "--all", "--exclude-index=*", "--jobs=2", NULL};
	HaQuestion question = {.database = HA_LOGIN_DATABASE, .argv = argv, .read_only = true};

	return ha_restore_client(restore, &question, -1, fault);
}

static bool
ask_amcheck(HaRestore *restore, HaFault *fault)
{
	HaQuestion question = {.database = HA_LOGIN_DATABASE,
						   .script = "SELECT count(*) = 2 FROM pg_available_extensions"
									 " WHERE name IN ('amcheck', 'pageinspect')"};
	json_t *cluster = ha_repository_note(restore->plan->catalog->repository, "cluster");
	HaPath formats = ha_path("formats=%s", ha_json_text(cluster, "formats"));
	char *installed = ha_restore_ask(restore, &question, fault);
	char *all = NULL;
	bool ok = installed != NULL &&
		(installed[0] == 't' ||
		 ha_fault(fault, NULL,
				  "PostgreSQL extension amcheck or pageinspect is not installed on the host that runs "
				  "the drill")) &&
		(all = ha_restore_list_databases(restore, fault)) != NULL;

	ok = ok && ask_indexes(restore, all, formats.text, fault) && ha_drill_check_heap(restore, all, fault);
	json_decref(cluster);
	free(installed);
	free(all);
	return ok && ask_tables(restore, fault);
}

/* Whoever owns what it reads can choose the answer, or the error. So those go to our log, and not to the cluster. */
static bool
ask_file(HaRestore *restore, const char *name, HaFault *fault)
{
	const HaRepository *repository = restore->plan->catalog->repository;
	char *script = ha_files_read(ha_path("%s/questions/%s", repository->root, name).text, 1 << 20, NULL);
	size_t bom = script != NULL ? ha_bom_length(script, strlen(script)) : 0;
	HaQuestion question = {.database = HA_LOGIN_DATABASE, .by_reader = true, .script = bom > 0 ? script + bom : script};
	bool utf16 = script != NULL && ha_bom_is_utf16(script, strlen(script));
	char *answer = script != NULL && !utf16 ? ha_restore_ask(restore, &question, fault) : NULL;
	char *rest = answer;
	const char *line;
	bool ok = answer != NULL;

	if (utf16)
		ha_fault(fault, NULL, "questions/%s is in UTF-16: save it as UTF-8", name);
	if (script == NULL)
		ha_fault(fault, NULL, "could not read \"questions/%s\": %s", name, strerror(errno));
	while (ok && (line = strsep(&rest, "\n")) != NULL)
		ok = strcmp(line, "t") == 0 ||
			ha_fault_lasting(fault, NULL, "the check returned \"%.60s\" instead of \"t\"", line);
	free(script);
	free(answer);
	if (ok || !fault->lasting)
		return ok;
	ha_repository_say(repository, "questions/%s: %s", name, fault->text);
	return ha_fault_lasting(fault, NULL,
							"drill check \"questions/%s\" did not return true; see the backup server's log", name);
}

/* Any role may give itself settings, so an owner's code could choose the next question's answer. */
static bool
is_reader_unchanged(HaRestore *restore, const char *name, HaFault *fault)
{
	HaQuestion question = {.database = HA_LOGIN_DATABASE,
						   .script = "SELECT count(*) FROM pg_db_role_setting WHERE setrole <> 0"};
	char *answer = ha_restore_ask(restore, &question, fault);
	bool ok = answer != NULL &&
		(strcmp(answer, "0") == 0 ||
		 ha_fault_lasting(fault, NULL, "drill check \"questions/%s\" changed the settings of its role", name));

	free(answer);
	return ok;
}

static bool
ask_files(HaRestore *restore, HaFault *fault)
{
	HaPath folder = ha_path("%s/questions", restore->plan->catalog->repository->root);
	struct dirent **names;
	int count = scandir(folder.text, &names, NULL, alphasort);
	bool ok = count >= 0 || (errno == ENOENT && lstat(folder.text, &(struct stat){0}) != 0) ||
		ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, folder.text);

	for (int i = 0; i < count; i++)
	{
		const char *ending = strrchr(names[i]->d_name, '.');

		if (ok && ending != NULL && strcasecmp(ending, ".sql") == 0)
		{
			ok = ask_file(restore, names[i]->d_name, fault) && is_reader_unchanged(restore, names[i]->d_name, fault);
			restore->questions++;
		}
		else if (ok && names[i]->d_name[0] != '.')
			ha_repository_say(restore->plan->catalog->repository,
							  "questions/%s is skipped: its name does not end in .sql", names[i]->d_name);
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
