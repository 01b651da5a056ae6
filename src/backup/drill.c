/*
 * drill.c: see drill.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/drill.h"
#include "backup/drill_ask.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/mac.h"
#include "common/moment.h"
#include "backup/pure/retention.h"
#include "status/pure/event_decode.h"

#define MINUTE_US (60 * HA_SECOND_US)
#define LIMIT_MIN_US (60 * MINUTE_US)
#define LIMIT_FIRST_US HA_DAY_US

/* ---- One drill ---- */

static HaPath
folder_of(const HaDrill *drill)
{
	return drill->directory != NULL ? ha_path("%s/pg_haops_drill", drill->directory) :
									  ha_path("%s/drill", drill->repository->root);
}

/* What ran in it may have taken our rights away. */
[[nodiscard]] static bool
remove_folder(const HaDrill *drill, HaFault *fault)
{
	HaPath folder = folder_of(drill);
	HaTask task;

	if (ha_files_remove_tree(folder.text, HA_FAULT_IGNORED))
		return true;
	ha_task_begin(&task, NULL,
				  &(HaProcessJob){.argv = (const char *const[]){"/bin/chmod", "-R", "u+rwx", folder.text, NULL}}, -1);
	ha_task_await(&task, HA_FAULT_IGNORED);
	return ha_files_remove_tree(folder.text, fault);
}

/* The last one with this verdict, or with any but that; NULL = none. */
static const json_t *
last_drill(const HaCatalog *catalog, const char *verdict, bool is)
{
	for (size_t i = json_array_size(catalog->drills); i-- > 0;)
	{
		if ((strcmp(ha_json_text(json_array_get(catalog->drills, i), "verdict"), verdict) == 0) == is)
			return json_array_get(catalog->drills, i);
	}
	return NULL;
}

/* Three times all of the last drill that passed; and, up to a day, of one that ran out of time since. */
static HaUs
phase_limit_us(const HaCatalog *catalog)
{
	const json_t *passed = last_drill(catalog, "passed", true);
	double passed_s = json_number_value(json_object_get(passed, "duration_s"));
	double cut_s = json_number_value(json_object_get(last_drill(catalog, "failed", false), "duration_s"));
	double asked_s = json_number_value(json_object_get(passed, "ask_s")); /* which owners of indexes can stretch */
	double asking_s = 3 * asked_s * HA_SECOND_US < LIMIT_FIRST_US ? 3 * asked_s : LIMIT_FIRST_US / HA_SECOND_US;
	HaUs limit_us = (HaUs) ((3 * (passed_s - asked_s) + asking_s) * HA_SECOND_US);
	HaUs more_us = passed == NULL ? LIMIT_FIRST_US : (HaUs) (3 * cut_s * HA_SECOND_US);

	more_us = more_us < LIMIT_MIN_US ? LIMIT_MIN_US : more_us < LIMIT_FIRST_US ? more_us : LIMIT_FIRST_US;
	return limit_us > more_us ? limit_us : more_us;
}

/* After a failure the newest backup is tried: the old one may stay damaged for as long as it is kept. */
static HaWords
choose_target(const HaDrill *drill, const HaCatalog *catalog)
{
	const json_t *last = last_drill(catalog, "not_tried", false);
	json_t *windows = ha_catalog_windows(catalog);
	const json_t *newest = json_array_get(windows, json_array_size(windows) - 1);
	int64_t from_us = ha_json_time(newest, "from_time");
	int64_t to_us = ha_json_time(newest, "to_time");
	uint64_t random = 0;
	bool turn = strcmp(ha_json_text(last, "target"), "latest") == 0 &&
		strcmp(ha_json_text(last, "verdict"), "passed") == 0;

	json_decref(windows);
	if ((drill->target != NULL || turn) && to_us > from_us && ha_mac_random(&random, sizeof(random)))
		return ha_moment_exact(from_us + (int64_t) (random % (uint64_t) (to_us - from_us)));
	return (HaWords){"latest"};
}

static bool
restore_and_ask(const HaDrill *drill, HaPlan *plan, const HaTarget *target, int64_t canary_us, json_t *note,
				HaFault *fault)
{
	HaPath folder = folder_of(drill);
	HaRestore restore = {.plan = plan,
						 .data = ha_path("%s/data", folder.text),
						 .tablespaces = ha_path("%s/tablespaces", folder.text),
						 .preload = drill->preload,
						 .quiet = true,
						 .limit_us = phase_limit_us(plan->catalog)};
	HaUs began_us;
	bool ok = remove_folder(drill, fault) && ha_files_make_directory(restore.data.text, 0700, fault);

	if (plan->tablespace_count > 0 && plan->backup == ha_catalog_newest(plan->catalog, false))
		json_object_set_new(note, "needs_backup", json_true());
	ok = ok && ha_restore_run(&restore, fault);
	began_us = ha_clock_now().mono_us;
	if (ok)
	{
		ok = ha_restore_open(&restore, fault) && ha_drill_ask(&restore, target, canary_us, fault);
		json_object_set_new(note, "questions", json_integer(restore.questions));
		json_object_set_new(note, "unindexed_tables", json_integer(restore.unindexed));
		ha_json_set_seconds(note, "heap_s", restore.heap_us);
		ha_json_set_seconds(note, "ask_s", ha_clock_now().mono_us - began_us);
	}
	ha_restore_close(&restore);
	(void) remove_folder(drill, HA_FAULT_IGNORED);
	ha_json_set_seconds(note, "copy_s", restore.copy_us);
	ha_json_set_seconds(note, "verify_s", restore.verify_us);
	ha_json_set_seconds(note, "recover_s", restore.recover_us);
	ha_json_set_lsn(note, "expected_lsn", plan->expected_lsn);
	ha_json_set_lsn(note, "reached_lsn", restore.reached_lsn);
	ha_json_set_time(note, "newest_commit", plan->commit_us);
	ha_json_set_text(note, "isolation", restore.recover_us == 0 ? "" : restore.confined ? "namespaces" : "settings");
	json_object_set_new(note, "size_bytes", json_integer((json_int_t) ha_plan_bytes(plan)));
	json_object_set_new(note, "wal_bytes", json_integer((json_int_t) (plan->expected_lsn - plan->backup->start_lsn)));
	return ok;
}

/* It changes when WAL is put aside. The plan may have lost files then, by no fault of the backup's. */
static int64_t
aside_changed_ns(const HaRepository *repository)
{
	struct stat about = {0};

	stat(ha_repository_path(repository, "aside").text, &about);
	return (int64_t) about.st_mtim.tv_sec * 1000000000 + about.st_mtim.tv_nsec;
}

static bool
try_target(const HaDrill *drill, HaCatalog *catalog, json_t *note, HaFault *fault)
{
	bool given = drill->target != NULL && strcmp(drill->target, "random") != 0;
	HaWords chosen = given ? (HaWords){""} : choose_target(drill, catalog);
	static HaPlan plan;
	HaTarget target;
	int64_t canary_us;
	bool ok;

	if (!ha_target_parse(given ? drill->target : chosen.text, &target, fault))
		return false;
	ha_json_set_text(note, "target", target.text);
	canary_us = ha_drill_noted_canary(catalog, target.kind == HA_TARGET_LATEST ? INT64_MAX : target.wall_us);
	catalog->wal.archive.quiet = drill->target == NULL; /* Nobody watches a scheduled drill. */
	ok = ha_plan_make(&plan, catalog, &target, fault);
	ha_json_set_text(note, "backup", plan.backup != NULL ? plan.backup->id : "");
	ok = ok && restore_and_ask(drill, &plan, &target, canary_us, note, fault);
	ha_plan_close(&plan);
	return ok;
}

void
ha_drill_describe(const json_t *note, char *text, size_t size)
{
	static const char *const phases[] = {"duration_s", "copy_s", "verify_s", "recover_s", "ask_s"};
	HaWords took[5];
	int64_t commit_us = ha_json_time(note, "newest_commit");

	for (int i = 0; i < 5; i++)
		took[i] = ha_moment_length((HaUs) (json_number_value(json_object_get(note, phases[i])) * HA_SECOND_US));
	if (strcmp(ha_json_text(note, "verdict"), "passed") != 0)
		snprintf(text, size, "%s", ha_json_text(note, "reason"));
	else
		snprintf(
			text, size,
			"backup %s (%s) was restored up to %s in %s: copy %s, verify %s, recover %s, ask %s; own questions: %d",
			ha_json_text(note, "backup"),
			ha_moment_size((uint64_t) json_integer_value(json_object_get(note, "size_bytes"))).text,
			commit_us != 0 ? ha_moment_text(commit_us).text : ha_json_text(note, "reached_lsn"), took[0].text,
			took[1].text, took[2].text, took[3].text, took[4].text,
			(int) json_integer_value(json_object_get(note, "questions")));
}

static void
write_verdict(const HaDrill *drill, json_t *note, int64_t started_us, HaUs began_us)
{
	HaFault fault;
	HaEventRecord event;
	char text[1100];

	while (ha_files_exists(
		ha_repository_path(drill->repository, "notes/drill-%s.json", ha_moment_id(started_us).text).text))
		started_us += HA_SECOND_US;
	ha_json_set_text(note, "drill", ha_moment_id(started_us).text);
	ha_json_set_seconds(note, "duration_s", ha_clock_now().mono_us - began_us);
	ha_drill_describe(note, text, sizeof(text));
	/* The description of a passed drill is the stored form of its event, which keeps the released wording. */
	event = ha_event_from_text(HA_EVENT_KIND_DRILL, HA_SEVERITY_INFO, text);
	ha_repository_say(drill->repository, "drill %s: %s", ha_json_text(note, "verdict"),
					  event.code == HA_EV_RESTORE_DRILL ? ha_event_message(&event, HA_LANGUAGE_EN).text : text);
	if (!ha_process_interrupted() &&
		!ha_repository_write_note(drill->repository, ha_path("drill-%s", ha_json_text(note, "drill")).text, note,
								  &fault))
		ha_repository_say(drill->repository, "%s", fault.text);
}

/* The lock is on the directory notes, so it also fails if that cannot be opened. Returns false. */
static bool
explain_lock(const HaDrill *drill, HaFault *fault)
{
	HaPath notes = ha_path("%s/notes", drill->repository->root);

	if (access(notes.text, R_OK) != 0)
		return ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, notes.text);
	return ha_fault(fault, NULL, "another restore drill is in progress");
}

json_t *
ha_drill_run(const HaDrill *drill)
{
	json_t *note = json_pack("{}");
	int64_t started_us = ha_clock_wall_us();
	HaUs began_us = ha_clock_now().mono_us;
	int alone = ha_repository_lock(drill->repository, HA_LOCK_DRILL, HA_SECOND_US);
	int reading = ha_repository_lock(drill->repository, HA_LOCK_READ, LIMIT_MIN_US);
	HaCatalog catalog = {0};
	HaFault fault = {.text = ""};
	int64_t aside_ns = aside_changed_ns(drill->repository);
	bool passed;

	ha_json_set_time(note, "started", started_us);
	passed = (alone >= 0 || explain_lock(drill, &fault)) && ha_catalog_open(&catalog, drill->repository, &fault) &&
		try_target(drill, &catalog, note, &fault);
	if (!passed && aside_changed_ns(drill->repository) != aside_ns)
		ha_fault(&fault, NULL, "a failover discarded WAL during the drill");
	ha_json_set_text(note, "verdict", passed ? "passed" : fault.lasting ? "failed" : "not_tried");
	ha_json_set_text(note, "reason", passed ? "" : fault.text);
	write_verdict(drill, note, started_us, began_us);
	ha_catalog_close(&catalog);
	close(reading);
	close(alone);
	return note;
}

void
ha_drill_clear(const HaDrill *drill)
{
	int alone = ha_repository_lock(drill->repository, HA_LOCK_DRILL, 0);

	if (alone >= 0)
		(void) remove_folder(drill, HA_FAULT_IGNORED);
	close(alone);
}
