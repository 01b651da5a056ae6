/*
 * progress.c: see progress.h.
 */
#include "upgrade/major/progress.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "upgrade/major/convert.h"
#include "common/files.h"

static const char *const step_names[HA_MAJOR_STEP_COUNT] = {"",			"converting", "converted",
															"switched", "copying",	  "copied"};
static const char *const file_names[] = {"step",	   "old_programs", "new_programs", "data",	  "config",
										 "server_log", "system_id",	   "timeline",	   "last_lsn"};

static HaPath
folder_of(const char *data)
{
	return ha_path("%s/" HA_CONVERT_FOLDER, data);
}

static HaPath
read_line(const char *data, const char *name)
{
	char *text = ha_files_read(ha_path("%s/%s", folder_of(data).text, name).text, PATH_MAX, NULL);
	HaPath line = ha_path("%.*s", text != NULL ? (int) strcspn(text, "\n") : 0, text != NULL ? text : "");

	free(text);
	return line;
}

bool
ha_progress_read(const char *data, HaMajorProgress *progress, HaFault *fault)
{
	HaPath step = read_line(data, "step");

	*progress = (HaMajorProgress){.step = HA_MAJOR_NONE};
	if (!ha_files_exists(ha_path("%s/step", folder_of(data).text).text))
		return true;
	for (int i = HA_MAJOR_CONVERTING; i < HA_MAJOR_STEP_COUNT; i++)
		progress->step = strcmp(step.text, step_names[i]) == 0 ? (HaMajorStep) i : progress->step;
	progress->old_programs = read_line(data, "old_programs");
	progress->new_programs = read_line(data, "new_programs");
	progress->data = read_line(data, "data");
	progress->config = read_line(data, "config");
	progress->log = read_line(data, "server_log");
	progress->system_id = strtoull(read_line(data, "system_id").text, NULL, 10);
	progress->tli = (HaTli) strtoul(read_line(data, "timeline").text, NULL, 10);
	progress->last_lsn = strtoull(read_line(data, "last_lsn").text, NULL, 10);
	return (progress->step != HA_MAJOR_NONE && progress->old_programs.text[0] == '/' &&
			progress->new_programs.text[0] == '/' && progress->config.text[0] == '/') ||
		ha_fault(fault, NULL, "could not read the progress of the unfinished upgrade in \"%s\"", folder_of(data).text);
}

[[nodiscard]] static bool
write_line(const char *data, const char *name, const char *text, HaFault *fault)
{
	return strcmp(read_line(data, name).text, text) == 0 ||
		ha_files_write_line(folder_of(data).text, name, text, fault);
}

bool
ha_progress_write(const char *data, HaMajorProgress *progress, HaMajorStep step, HaFault *fault)
{
	HaPath folder = folder_of(data);

	if (!ha_files_make_directory(folder.text, 0700, fault) ||
		!ha_files_sync_directory(ha_path("%s/" HA_LOCAL_STATE, data).text, fault) ||
		!write_line(data, "old_programs", progress->old_programs.text, fault) ||
		!write_line(data, "new_programs", progress->new_programs.text, fault) ||
		!write_line(data, "data", progress->data.text, fault) ||
		!write_line(data, "config", progress->config.text, fault) ||
		!write_line(data, "server_log", progress->log.text, fault) ||
		!write_line(data, "system_id", ha_path("%" PRIu64, progress->system_id).text, fault) ||
		!write_line(data, "timeline", ha_path("%u", progress->tli).text, fault) ||
		!write_line(data, "last_lsn", ha_path("%" PRIu64, progress->last_lsn).text, fault) ||
		!write_line(data, "step", step_names[step], fault))
		return false;
	progress->step = step;
	return true;
}

void
ha_progress_remove(const char *data, HaMajorProgress *progress)
{
	HaPath folder = folder_of(data);

	for (size_t i = 0; i < sizeof(file_names) / sizeof(file_names[0]); i++)
		(void) ha_files_remove(folder.text, file_names[i], HA_FILE_WARN);
	(void) rmdir(folder.text);
	progress->step = HA_MAJOR_NONE;
}
