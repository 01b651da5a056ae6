/*
 * unit_rename.c: of unit.h, gives an instance of a template what the administrator and we have set up for another.
 *
 * Each file or link moves by one rename, so the same call finishes an interrupted one.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "manager/unit.h"
#include "manager/unit_files.h"
#include "common/files.h"

static HaPath
folder_of(const char *path)
{
	return ha_path("%.*s", (int) (strrchr(path, '/') - path), path);
}

/* What the administrator has already written for the new instance stays. */
static bool
move(const char *from, const char *to, HaFault *fault)
{
	if (ha_files_exists(to) && ha_unit_directory_of(to).text[0] == '\0')
		return true;
	return ha_files_rename(from, to, fault) && ha_files_sync_directory(folder_of(to).text, fault) &&
		ha_files_sync_directory(folder_of(from).text, fault);
}

static bool
move_drop_ins(const char *old_name, const char *name, HaFault *fault)
{
	HaPath from = ha_path(HA_UNIT_FOLDER "/%s.d", old_name);
	HaPath to = ha_path(HA_UNIT_FOLDER "/%s.d", name);
	glob_t found = {0};
	bool ok = true;

	if (ha_files_exists(from.text) && !ha_files_exists(to.text))
		return move(from.text, to.text, fault);
	(void) ha_files_glob(from.text, "*", 0, &found);
	for (size_t i = 0; ok && i < found.gl_pathc; i++)
		ok = move(found.gl_pathv[i], ha_path("%s%s", to.text, strrchr(found.gl_pathv[i], '/')).text, fault);
	globfree(&found);
	(void) rmdir(from.text);
	return ok;
}

/* These are the links that enable the instance, and a full copy of its unit. */
static bool
move_entries(const char *old_name, const char *name, HaFault *fault)
{
	glob_t found = {0};
	bool ok = true;

	(void) ha_files_glob(HA_UNIT_FOLDER, ha_path("{,*.wants/,*.requires/}%s", old_name).text, GLOB_BRACE, &found);
	for (size_t i = 0; ok && i < found.gl_pathc; i++)
	{
		const char *path = found.gl_pathv[i];

		ok = move(path, ha_path("%s/%s", folder_of(path).text, name).text, fault);
		if (ok && strcmp(folder_of(path).text, HA_UNIT_FOLDER) != 0)
			ha_files_discard(path); /* The link remains if the new instance was enabled already. */
	}
	globfree(&found);
	return ok;
}

/* The first lines of our drop-in name the data directory and the unit. */
static bool
renew_heading(HaUnit *unit, HaFault *fault)
{
	HaPath file = ha_path(HA_UNIT_FOLDER "/%s.d/" HA_UNIT_DROP_IN, unit->name);
	char *text = ha_unit_directory_of(file.text).text[0] != '\0' ? ha_files_read(file.text, HA_UNIT_TEXT_SIZE, NULL) :
																   NULL;
	const char *body = text != NULL ? strstr(text, "\n[") : NULL;
	bool ok = true;

	if (body != NULL)
	{
		unit->file = file;
		unit->text[0] = '\0';
		ha_unit_add(unit, HA_UNIT_HEADING "%s", unit->directory.text, unit->name, body + 1);
		ok = ha_unit_write(unit, fault);
	}
	free(text);
	return ok;
}

bool
ha_unit_take_over(HaUnit *unit, const char *old_name, HaFault *fault)
{
	if (strpbrk(unit->directory.text, "\n\r\\") != NULL || strpbrk(old_name, "*?[{\\") != NULL)
		return ha_fault(fault, NULL, "the name or the data directory of %s contains special characters", old_name);
	return move_drop_ins(old_name, unit->name, fault) && renew_heading(unit, fault) &&
		move_entries(old_name, unit->name, fault);
}
