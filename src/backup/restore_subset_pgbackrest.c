/*
 * restore_subset_pgbackrest.c: of restore.h, the partial copy from a stanza of pgBackRest.
 *
 * pgBackRest can leave out only whole databases. But with --delta and --force it keeps each file that has the size and
 * the time in its manifest. So the holes are made first, with these.
 */
#include <stdlib.h>

#include "backup/pgbackrest/command.h"
#include "backup/restore.h"
#include "common/files.h"

#define MANIFEST_US (600 * HA_SECOND_US)
#define DATA_PREFIX "pg_data/"
#define TABLESPACE_PREFIX "pg_tblspc/"

typedef struct Listing
{
	HaSubset *subset;
	const HaRestore *restore;
	json_t *targets; /* For pg_tblspc/OID this has an object with the tablespace's name. */
} Listing;

/* pgBackRest gives each tablespace a folder of its name. A name that is no plain folder gets no holes. */
static HaPath
place_in_tablespace(const Listing *listing, const char *path)
{
	size_t length = strlen(TABLESPACE_PREFIX) + strcspn(path + strlen(TABLESPACE_PREFIX), "/");
	const char *name = ha_json_text(json_object_getn(listing->targets, path, length), "tablespace-name");

	if (name[0] == '\0' || name[0] == '.' || strchr(name, '/') != NULL)
		return (HaPath){""};
	return ha_path("%s/%s%s", listing->restore->tablespaces.text, name, path + length);
}

static void
offer(const Listing *listing, const char *key, const json_t *about)
{
	HaSubsetFile file = {key, .bytes = (uint64_t) json_integer_value(json_object_get(about, "size")),
						 .modified_s = json_integer_value(json_object_get(about, "timestamp"))};
	HaPath place = {""};

	if (strncmp(key, DATA_PREFIX, strlen(DATA_PREFIX)) == 0)
	{
		file.path = key + strlen(DATA_PREFIX);
		place = ha_path("%s/%s", listing->restore->data.text, file.path);
	}
	else if (strncmp(key, TABLESPACE_PREFIX, strlen(TABLESPACE_PREFIX)) == 0)
		place = place_in_tablespace(listing, key);
	file.place = place.text;
	if (place.text[0] == '\0')
		listing->subset->kept_bytes += file.bytes;
	else
		ha_subset_offer(listing->subset, &file);
}

/* A manifest has sections of lines KEY=JSON. The targets come before the files. */
static void
read_line(const Listing *listing, const char *section, char *line)
{
	const char *key = strsep(&line, "=");
	json_t *value;

	if (line == NULL)
		return;
	value = json_loads(line, 0, NULL);
	if (strcmp(section, "[backup:target]") == 0)
		(void) json_object_set(listing->targets, key, value);
	else if (strcmp(section, "[target:file]") == 0)
		offer(listing, key, value);
	json_decref(value);
}

bool
ha_restore_list_pgbackrest(const HaRestore *restore, HaSubset *subset)
{
	const HaRepository *repository = restore->plan->catalog->repository;
	HaPath path = ha_path("backup/%s/%s/backup.manifest", repository->stanza.name, restore->plan->backup->id);
	char *manifest = ha_pgbackrest_run(repository, (const char *[]){"repo-get", path.text, NULL}, MANIFEST_US,
									   HA_FAULT_IGNORED);
	const char *section = "";
	Listing listing;

	if (manifest == NULL)
		return false;
	listing = (Listing){subset, restore, json_pack("{}")};
	for (char *rest = manifest, *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		if (line[0] == '[')
			section = line;
		else
			read_line(&listing, section, line);
	}
	json_decref(listing.targets);
	free(manifest);
	return true;
}

/* Without a file PG_VERSION, pgBackRest does not take the directory for a server's, and refuses the delta. */
bool
ha_restore_copy_pgbackrest_subset(HaRestore *restore, HaFault *fault)
{
	static const char *const options[] = {"--delta", "--force", "--reset-tablespace-map", NULL};
	HaRestore delta = *restore;

	delta.pgbackrest_options = options;
	return ha_subset_make_holes(restore->subset, fault) &&
		ha_files_write_line(restore->data.text, "PG_VERSION", "", fault) && ha_pgbackrest_restore(&delta, fault);
}
