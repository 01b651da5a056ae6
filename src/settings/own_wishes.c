/*
 * own_wishes.c: see own_wishes.h.
 */
#include "settings/own_wishes.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/process.h"

#define OWN_PREFIX "pg_haops."
#define LIMIT_US (120 * HA_SECOND_US)

/* The lines of the log begin with their SQLSTATE. */
#define INVALID_NAME "42602 "
#define INVALID_VALUE "22023 "

typedef struct Complaint
{
	bool is_about_name;
	HaPath about_value;
} Complaint;

static bool
is_own(const char *setting)
{
	return strncasecmp(setting, OWN_PREFIX, strlen(OWN_PREFIX)) == 0;
}

static void
hear(void *self, const char *line)
{
	Complaint *complaint = self;
	const char *words = strstr(line, ":  ");
	HaPath *said = &complaint->about_value;

	complaint->is_about_name |= strncmp(line, INVALID_NAME, strlen(INVALID_NAME)) == 0;
	if (words != nullptr && strncmp(line, INVALID_VALUE, strlen(INVALID_VALUE)) == 0)
		*said = ha_path("%s%s%s", said->text, said->text[0] != '\0' ? "; " : "", words + strlen(":  "));
}

[[nodiscard]] static bool
run(const char *const argv[], Complaint *complaint, HaFault *fault)
{
	const HaProcessJob job = {.argv = argv, .limit_us = LIMIT_US, .line = hear, .self = complaint};
	HaProcessEnd end;

	return ha_process_run(&job, &end) ||
		ha_fault(fault, nullptr, "could not try the settings: %s %s", argv[0], ha_process_end_text(&end).text);
}

[[nodiscard]] static bool
try_one(const char *programs, const char *data, const char *setting, HaFault *fault)
{
	static const char mark[] = "-c" HA_OWN_WISHES_MARK "=on";
	HaPath postgres = ha_path("%s/postgres", programs);
	const char *const argv[] =
		{postgres.text,			  "--single", "-F", "-D",	 data,		  "-cshared_preload_libraries=pg_haops",
		 "-clog_line_prefix=%e ", mark,		  "-c", setting, "template1", nullptr};
	Complaint complaint = {};

	if (!run(argv, &complaint, fault))
		return false;
	if (complaint.is_about_name)
		return ha_fault(fault, "see the list of settings in the manual", "--set: pg_haops has no setting \"%.*s\"",
						(int) strcspn(setting, "="), setting);
	return complaint.about_value.text[0] == '\0' || ha_fault(fault, nullptr, "--set: %s", complaint.about_value.text);
}

[[nodiscard]] static bool
try_all(const char *programs, const char *data, const HaSettingsWishes *wishes, HaFault *fault)
{
	HaPath initdb = ha_path("%s/initdb", programs);
	const char *const argv[] = {initdb.text, "--no-sync", "--locale=C", "--auth=reject", "-D", data, nullptr};
	bool ok = run(argv, &(Complaint){}, fault);

	for (int i = 0; ok && i < wishes->setting_count; i++)
		ok = !is_own(wishes->setting[i]) || try_one(programs, data, wishes->setting[i], fault);
	return ok;
}

bool
ha_own_wishes_try(const char *programs, const HaSettingsWishes *wishes, HaFault *fault)
{
	char scratch[] = "/tmp/pg_haops.XXXXXX";
	bool has_own = false;
	bool ok;

	for (int i = 0; i < wishes->setting_count; i++)
		has_own |= is_own(wishes->setting[i]);
	if (!has_own)
		return true;
	if (mkdtemp(scratch) == nullptr)
		return ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, scratch);
	ok = try_all(programs, scratch, wishes, fault);
	(void) ha_files_remove_tree(scratch, HA_FILE_WARN);
	return ok;
}
