/*
 * cmd_backups.c: `pg_haops backups` and `pg_haops drill`. They need the repository only.
 */
#include <inttypes.h>
#include <stdio.h>

#include "cli/command.h"
#include "cli/commands.h"
#include "backup/drill.h"
#include "backup/generation.h"
#include "backup/generation_choice.h"
#include "backup/other_history.h"
#include "backup/plan.h"
#include "backup/verify.h"
#include "manager/machine.h"
#include "status/pure/event_catalog.h"
#include "common/files.h"
#include "common/clock.h"
#include "common/moment.h"
#include "common/process.h"
#include "cli/tools/commit_list.h"
#include "cli/tools/stanza_options.h"
#include "backup/pgbackrest/pgbackrest.h"

#define DRILLS_SHOWN 5
#define GAP_WAIT_US (10 * HA_SECOND_US)

static struct
{
	const char *directory;
	const char *programs;
	HaCommitList list;
	const char *aside;
	const char *system_id;
	bool json;
	bool verify;
	HaStanzaOptions stanza;
} given;

static HaRepository repository;

static const HaOption options[] =
	{{"dir", HA_OPTION_TEXT, &given.directory, "DIR", "the repository"},
	 {"json", HA_OPTION_FLAG, &given.json, NULL, "print JSON"},
	 {"verify", HA_OPTION_FLAG, &given.verify, NULL, "first read and check all backups and all WAL"},
	 {"commits", HA_OPTION_TEXT, &given.list.since, "TIME", "list the commits since this time, not the backups"},
	 {"aside", HA_OPTION_TEXT, &given.aside, "NAME",
	  "use the WAL that was set aside in aside/NAME, or in\nthe directory NAME, where a member has kept it"},
	 {"until", HA_OPTION_TEXT, &given.list.until, "TIME", "list commits up to this time"},
	 {"table", HA_OPTION_TEXT, &given.list.filter.table, "SCHEMA.TABLE",
	  "list only commits that changed this table; without\na time, only those that dropped or truncated it"},
	 {"database", HA_OPTION_TEXT, &given.list.filter.database, "NAME", "list only commits in this database"},
	 {"role", HA_OPTION_TEXT, &given.list.filter.role, "NAME", "list only commits of this role"},
	 {"application", HA_OPTION_TEXT, &given.list.filter.application, "NAME",
	  "list only commits with this application_name"},
	 HA_STANZA_OPTIONS(given.stanza),
	 HA_TIMELINE_OPTION(given.stanza),
	 HA_SYSTEM_ID_OPTION(given.system_id),
	 {"programs", HA_OPTION_TEXT, &given.programs, "DIR", "directory of PostgreSQL's programs"},
	 {0}};

static const HaCommand command = {"backups", "--dir DIR [OPTION]...",
								  "Shows the backups, the times that can be restored, and the last drills. Exit\n"
								  "code 3: the newest WAL cannot be restored, or a backup is damaged.",
								  options, false};

/* ---- The catalog ---- */

static HaWords
time_of(const json_t *row, const char *name)
{
	return ha_json_time(row, name) != 0 ? ha_moment_text(ha_json_time(row, name)) : (HaWords){"-"};
}

static HaWords
duration_of(const json_t *row)
{
	return ha_moment_length((HaUs) (json_number_value(json_object_get(row, "duration_s")) * HA_SECOND_US));
}

static void
show_reason(const json_t *row, const char *name)
{
	if (ha_json_text(row, name)[0] != '\0')
		printf("    %s\n", ha_json_text(row, name));
}

static void
show(const json_t *generation)
{
	const json_t *backups = json_object_get(generation, "backups");
	const json_t *windows = json_object_get(generation, "restore_windows");
	const json_t *drills = json_object_get(generation, "drills");
	const json_t *row;
	size_t i;

	printf("\nbackups:%s\n", json_array_size(backups) == 0 ? " none" : "");
	json_array_foreach(backups, i, row)
	{
		printf("  %-*s  %-11s %-11s %9s %9s  %s%s\n", ha_repository_has_stanza(&repository) ? 33 : 0,
			   ha_json_text(row, "backup"), ha_json_text(row, "kind"), ha_json_text(row, "state"),
			   ha_moment_size((uint64_t) json_integer_value(json_object_get(row, "size_bytes"))).text,
			   duration_of(row).text, ha_json_text(row, "source")[0] != '\0' ? "from " : "",
			   ha_json_text(row, "source"));
		show_reason(row, "reason");
	}
	printf("\ncan be restored:%s\n", json_array_size(windows) == 0 ? " nothing" : "");
	json_array_foreach(windows, i, row)
	{
		printf("  %s to %s  (%s to %s)\n", ha_moment_text(ha_json_time(row, "from_time") + HA_SECOND_US - 1).text,
			   time_of(row, "to_time").text, ha_json_text(row, "from_lsn"), ha_json_text(row, "to_lsn"));
		show_reason(row, "end_reason");
	}
	json_array_foreach(json_object_get(generation, "other_histories"), i, row)
	{
		printf("%s  %s\n", i == 0 ? "\nset aside after a recovery or a failover:\n" : "",
			   ha_other_history_describe(row).text);
	}
	printf("\ndrills:%s\n", json_array_size(drills) == 0 ? " none" : "");
	json_array_foreach(drills, i, row)
	{
		if (i + DRILLS_SHOWN < json_array_size(drills))
			continue;
		printf("  %s  %-9s %9s  %s%s\n", time_of(row, "started").text, ha_json_text(row, "verdict"),
			   duration_of(row).text, ha_json_text(row, "backup")[0] != '\0' ? "backup " : "",
			   ha_json_text(row, "backup"));
		show_reason(row, "reason");
	}
}

static bool
reaches_present(const json_t *windows)
{
	size_t count = json_array_size(windows);

	return count > 0 && ha_json_text(json_array_get(windows, count - 1), "end_reason")[0] == '\0';
}

/*
 * The answer must be the one that a restore would give, so every gap counts. Parallel archiving leaves gaps that close
 * by themselves, and these get a moment to do so. Returns NULL with a fault.
 */
static json_t *
read_settled_windows(HaCatalog *catalog, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + GAP_WAIT_US;

	for (;;)
	{
		json_t *windows;

		catalog->strict = true;
		windows = ha_catalog_windows(catalog);
		if (reaches_present(windows) || !ha_catalog_awaits_wal(catalog) || ha_clock_now().mono_us >= until_us ||
			!ha_process_pause(HA_SECOND_US))
			return windows;
		json_decref(windows);
		ha_catalog_close(catalog);
		if (!ha_catalog_open(catalog, &repository, fault))
			return NULL;
	}
}

static json_t *
describe(const HaCatalog *catalog, json_t *windows)
{
	return json_pack("{ss so si so so sO}", "cluster", catalog->repository->name, "system_identifier",
					 json_sprintf("%" PRIu64, catalog->repository->system_id), "major_version",
					 catalog->repository->major, "backups", ha_catalog_backups(catalog), "restore_windows", windows,
					 "drills", catalog->drills);
}

/* A stanza lists its own earlier backups. */
static json_t *
describe_other_generations(void)
{
	json_t *others = json_array();

	for (uint64_t id = 0;
		 !ha_repository_has_stanza(&repository) && (id = ha_generation_next_other(&repository, id)) != 0;)
	{
		HaRepository other = repository;
		HaCatalog catalog = {0};
		HaFault fault;

		if (!ha_generation_open(&other, id, &fault) || !ha_catalog_open(&catalog, &other, &fault))
			ha_command_warn(&fault);
		else if (catalog.count > 0)
			json_array_append_new(others, describe(&catalog, ha_catalog_windows(&catalog)));
		ha_catalog_close(&catalog);
	}
	return others;
}

static void
show_all(const json_t *all)
{
	const json_t *other;
	size_t i;

	printf("cluster %s, PostgreSQL %d; %s free\n", repository.name, repository.major,
		   ha_moment_size(ha_files_space(repository.directory)).text);
	show(all);
	json_array_foreach(json_object_get(all, "other_generations"), i, other)
	{
		printf("\n\nalso kept: PostgreSQL %d, --system-id %s\n",
			   (int) json_integer_value(json_object_get(other, "major_version")),
			   ha_json_text(other, "system_identifier"));
		show(other);
	}
}

static HaExit
show_catalog(const HaCatalog *catalog, json_t *windows)
{
	bool well = reaches_present(windows);
	json_t *all = describe(catalog, windows);

	json_object_set_new(all, "other_histories", ha_other_histories(catalog));
	json_object_set_new(all, "other_generations", describe_other_generations());
	for (int i = 0; i < catalog->count; i++)
		well = well && catalog->backup[i].state != HA_BACKUP_DAMAGED;
	if (given.json && json_dumpf(all, stdout, JSON_INDENT(2) | JSON_REAL_PRECISION(12)) == 0)
		putchar('\n');
	else
		show_all(all);
	json_decref(all);
	return well ? HA_EXIT_OK : HA_EXIT_UNHEALTHY;
}

/* ---- Checking all of it ---- */

/* What is found is noted, and so shown by the catalog afterwards; it is said, too, for a repository that is read-only.
 */
static bool
verify_all(const HaCatalog *catalog, bool *well, HaFault *fault)
{
	HaScan scan = {.wal = &catalog->wal};

	if (catalog->listing != NULL)
	{
		*well = ha_pgbackrest_verify(catalog, fault);
		if (!*well && fault->lasting)
			ha_command_warn(fault);
		return *well || fault->lasting;
	}
	for (int i = 0; i < catalog->count; i++)
	{
		const HaBackup *backup = &catalog->backup[i];
		HaLsn from = backup->end_lsn - backup->end_lsn % repository.segment_bytes;
		bool ok = backup->state <= HA_BACKUP_FAILED || ha_verify_and_store(&repository, backup, fault);

		if (ok && ha_backup_is_usable(backup) && from > scan.segment &&
			ha_scan_run(&scan, from, fault) == HA_WAL_DAMAGED)
		{
			ok = false;
			ha_catalog_note_damage(&repository, scan.segment);
		}
		if (!ok && !fault->lasting)
			return false;
		if (!ok)
			ha_command_warn(fault);
		*well = *well && ok;
	}
	return true;
}

/* ---- The command ---- */

/* The option parser has no optional values, and would take the next option for the time. */
static void
allow_commits_without_time(int argc, char **argv)
{
	static char without_time[] = "--commits=";

	for (int i = 1; i < argc; i++)
	{
		if (strcmp(argv[i], "--commits") == 0 && (i + 1 == argc || strncmp(argv[i + 1], "--", 2) == 0))
			argv[i] = without_time;
	}
}

/* A target that cannot be parsed is refused later, where it is used. */
static bool
open_repository(const char *to, HaFault *fault)
{
	HaTarget target;
	bool has_target = to != NULL && ha_target_parse(to, &target, HA_FAULT_IGNORED);
	const char **paths[] = {&given.directory, &given.programs, &given.stanza.config, NULL};

	return ha_machine_become_owner_of(paths, given.stanza.name != NULL, fault) &&
		ha_pgbackrest_open(&repository, given.directory, &given.stanza, given.programs, ha_command_teller(), fault) &&
		ha_generation_choose(&repository, given.system_id, has_target ? &target : NULL, fault);
}

int
ha_cmd_backups(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaCatalog catalog = {0};
	json_t *windows = NULL;
	HaExit code;
	bool well = true;
	bool ok;

	allow_commits_without_time(argc, argv);
	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	if (given.list.since != NULL && given.list.since[0] == '\0' && given.list.filter.table == NULL)
		return ha_command_misuse(&command, "--commits needs a time, or --table");
	if ((given.list.filter.database != NULL || given.list.filter.role != NULL ||
		 given.list.filter.application != NULL) &&
		given.list.since == NULL)
		return ha_command_misuse(&command, "--database, --role and --application need --commits");
	if (given.list.since == NULL && given.list.filter.table != NULL)
		given.list.since = "";
	if (given.directory == NULL || (given.list.until != NULL && given.list.since == NULL))
		return ha_command_misuse(&command, given.directory == NULL ? "--dir is required" : "--until needs --commits");
	given.aside = ha_repository_locate_aside(given.aside);
	ok = open_repository(given.list.since, &fault) && ha_repository_look_aside(&repository, given.aside, &fault);
	if (ok && (given.verify || given.list.since != NULL))
		ha_repository_lock(&repository, HA_LOCK_READ, HA_DAY_US);
	if (ok && given.verify)
	{
		ok = ha_repository_find_programs(&repository, given.programs, &fault) &&
			ha_catalog_open(&catalog, &repository, &fault) && verify_all(&catalog, &well, &fault);
		if (ok && well)
			ha_command_say("verification found no damage");
		ha_catalog_close(&catalog);
	}
	ok = ok && ha_catalog_open(&catalog, &repository, &fault) &&
		(given.list.since != NULL ? ha_commit_list_print(&given.list, &catalog, &fault) :
									(windows = read_settled_windows(&catalog, &fault)) != NULL);
	code = !ok ? ha_command_fail(&command, &fault) : windows == NULL ? HA_EXIT_OK : show_catalog(&catalog, windows);
	ha_catalog_close(&catalog);
	return (int) (code == HA_EXIT_OK && !well ? HA_EXIT_UNHEALTHY : code);
}

/* ---- drill ---- */

static HaDrill drill = {.repository = &repository};

static const HaOption drill_options[] =
	{{"dir", HA_OPTION_TEXT, &given.directory, "DIR", "the repository"},
	 {"to", HA_OPTION_TEXT, &drill.target, "TARGET", "random, or a target as for restore --to (latest)"},
	 {"drill-dir", HA_OPTION_TEXT, &drill.directory, "DIR", "directory to restore in (the repository)"},
	 {"preload", HA_OPTION_TEXT, &drill.preload, "LIBRARIES", "shared_preload_libraries of the drill (none)"},
	 {"json", HA_OPTION_FLAG, &given.json, NULL, "print the result as JSON"},
	 HA_STANZA_OPTIONS(given.stanza),
	 HA_TIMELINE_OPTION(given.stanza),
	 HA_SYSTEM_ID_OPTION(given.system_id),
	 {"programs", HA_OPTION_TEXT, &given.programs, "DIR", "directory of PostgreSQL's programs"},
	 {0}};

static const HaCommand drill_command = {"drill", "--dir DIR [OPTION]...",
										"Runs a restore drill now. Exit code 0: passed, 1: not tried, 3: failed.\n"
										"For a failover drill see pg_haops drill --fault kill --help.",
										drill_options, false};

int
ha_cmd_drill(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	const char *verdict;
	json_t *note;
	HaExit code;

	for (int i = 1; i < argc; i++)
	{
		if (strncmp(argv[i], "--fault", strlen("--fault")) == 0 || strncmp(argv[i], "--data", strlen("--data")) == 0 ||
			strncmp(argv[i], "--at", strlen("--at")) == 0)
			return ha_cmd_failover_drill(argc, argv);
	}
	if (!ha_command_read(&drill_command, argc, argv, NULL, &code))
		return code;
	if (given.directory == NULL)
		return ha_command_misuse(&drill_command, "specify --dir for a restore drill, or --fault for a failover drill");
	if (drill.directory != NULL && (drill.directory[0] != '/' || !ha_files_is_directory(drill.directory)))
		return ha_command_misuse(&drill_command, "--drill-dir is not the absolute path of a directory");
	drill.target = drill.target != NULL ? drill.target : "latest";
	ha_process_catch_signals();
	if (!open_repository(drill.target, &fault) || !ha_repository_find_programs(&repository, given.programs, &fault))
		return ha_command_fail(&drill_command, &fault);
	note = ha_drill_run(&drill);
	verdict = ha_json_text(note, "verdict");
	code = strcmp(verdict, "passed") == 0 ? HA_EXIT_OK :
		strcmp(verdict, "failed") == 0	  ? HA_EXIT_UNHEALTHY :
											HA_EXIT_FAILED;
	if (given.json && json_dumpf(note, stdout, JSON_INDENT(2) | JSON_REAL_PRECISION(12)) == 0)
		putchar('\n');
	json_decref(note);
	return code;
}
