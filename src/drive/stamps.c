/*
 * stamps.c: see stamps.h.
 */
#include "drive/stamps.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "io/files.h"
#include "io/mac.h"

#define PREFIX "pgsql_tmp.haops."

typedef struct Stamp
{
	char home[PATH_MAX]; /* the directory that it lies in */
	char path[PATH_MAX]; /* empty = there is none */
	uint64_t copy;
	uint64_t number;
} Stamp;

typedef struct Survey
{
	Stamp base;
	bool backup; /* its parts were copied at different times, and recovery begins before all of them */
	int volumes;
	HaStamps worst;
	Stamp odd;
} Survey;

/* The last entry of that kind by its name, or an empty path. False when the directory can't be read. */
static bool
find(const char *directory, const char *prefix, char path[PATH_MAX])
{
	DIR *dir = opendir(directory);
	const struct dirent *entry;
	char name[NAME_MAX + 1] = "";
	bool ok;

	if (dir == NULL)
		return false;
	for (errno = 0; (entry = readdir(dir)) != NULL; errno = 0)
	{
		if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0 && strcmp(entry->d_name, name) > 0)
			snprintf(name, sizeof(name), "%s", entry->d_name);
	}
	ok = errno == 0;
	closedir(dir);
	path[0] = '\0';
	return ok && (name[0] == '\0' || ha_files_path(path, directory, name));
}

/* Of stamp->home. A volume that was moved in two passes has several. */
static bool
read_stamp(Stamp *stamp)
{
	if (!find(stamp->home, PREFIX, stamp->path))
		return false;
	if (stamp->path[0] != '\0' &&
		sscanf(strrchr(stamp->path, '/') + 1, PREFIX "%16" SCNx64 ".%16" SCNx64, &stamp->copy, &stamp->number) != 2)
		stamp->copy = stamp->number = 0;
	return true;
}

static bool
write_stamp(Stamp *stamp, uint64_t copy, uint64_t number)
{
	char name[NAME_MAX + 1];
	char path[PATH_MAX];

	snprintf(name, sizeof(name), PREFIX "%016" PRIX64 ".%016" PRIX64, copy, number);
	if (!ha_files_path(path, stamp->home, name) ||
		(stamp->path[0] == '\0' ? mkdir(path, 0700) : rename(stamp->path, path)) != 0)
		return false;
	return read_stamp(stamp) && ha_files_sync_directory(stamp->home);
}

/* `volume` is NULL for one that can't be read. */
typedef void (*Visit)(Stamp *volume, Survey *survey);

static void
for_each_volume(const char *directory, int major, Visit visit, Survey *survey)
{
	char links[PATH_MAX];
	char link[PATH_MAX];
	char version[16];
	DIR *dir = ha_files_path(links, directory, "pg_tblspc") ? opendir(links) : NULL;
	const struct dirent *entry;
	Stamp volume;

	if (dir == NULL)
	{
		visit(NULL, survey);
		return;
	}
	snprintf(version, sizeof(version), "PG_%d_", major);
	while ((entry = readdir(dir)) != NULL)
	{
		if (strspn(entry->d_name, "0123456789") != strlen(entry->d_name))
			continue;
		if (ha_files_path(link, links, entry->d_name) && find(link, version, volume.home) && read_stamp(&volume))
			visit(&volume, survey);
		else
			visit(NULL, survey);
	}
	closedir(dir);
}

static HaStamps
judge(const Stamp *volume, const Survey *survey)
{
	const Stamp *base = &survey->base;

	if (volume == NULL)
		return HA_STAMPS_UNREADABLE;
	if (volume->path[0] == '\0')
		return HA_STAMPS_MISSING;
	if (base->path[0] == '\0' || volume->copy != base->copy)
		return HA_STAMPS_ODD;
	return survey->backup || volume->number == base->number || volume->number == base->number + 1 ? HA_STAMPS_FIT :
																									HA_STAMPS_ODD;
}

static void
note(Stamp *volume, Survey *survey)
{
	HaStamps verdict = judge(volume, survey);

	survey->volumes++;
	if (verdict == HA_STAMPS_ODD)
		survey->odd = *volume;
	if (verdict > survey->worst)
		survey->worst = verdict;
}

static void
take_survey(const char *directory, int major, Survey *survey)
{
	char label[PATH_MAX];

	*survey = (Survey){.backup = ha_files_path(label, directory, "backup_label") && ha_files_exists(label)};
	if (ha_files_path(survey->base.home, directory, "base") && read_stamp(&survey->base))
		for_each_volume(directory, major, note, survey);
	else
		survey->worst = HA_STAMPS_UNREADABLE;
}

HaStamps
ha_stamps_check(const char *directory, int major, HaFault *fault)
{
	Survey survey;
	const char *what = "of another copy than";

	take_survey(directory, major, &survey);
	if (survey.worst != HA_STAMPS_ODD)
		return survey.worst;
	if (survey.base.path[0] != '\0' && survey.odd.copy == survey.base.copy)
		what = survey.odd.number < survey.base.number ? "older than" : "newer than";
	ha_fault(fault, "mount the volume that belongs to it, or run pg_haops rejoin --clone",
			 "the tablespace in \"%s\" is %s the data directory", survey.odd.home, what);
	return HA_STAMPS_ODD;
}

static void
advance(Stamp *volume, Survey *survey)
{
	if (judge(volume, survey) > HA_STAMPS_MISSING || !write_stamp(volume, survey->base.copy, survey->base.number + 1))
		survey->worst = HA_STAMPS_UNREADABLE;
}

void
ha_stamps_renew(const char *directory, int major)
{
	Survey survey;
	uint64_t copy;

	take_survey(directory, major, &survey);
	if (survey.volumes == 0 || survey.worst > HA_STAMPS_MISSING)
		return;

	/* No volume may get ahead of what is durable here: the process before may have ended before its flush. */
	if (survey.base.path[0] != '\0' ? !ha_files_sync_directory(survey.base.home) :
									  !ha_mac_random(&copy, sizeof(copy)) || !write_stamp(&survey.base, copy, 0))
		return;
	for_each_volume(directory, major, advance, &survey);
	if (survey.worst <= HA_STAMPS_MISSING)
		(void) write_stamp(&survey.base, survey.base.copy, survey.base.number + 1);
}

void
ha_stamps_void(const char *directory)
{
	Stamp base;

	while (ha_files_path(base.home, directory, "base") && read_stamp(&base) && rmdir(base.path) == 0)
		(void) ha_files_sync_directory(base.home);
}
