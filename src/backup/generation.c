/*
 * generation.c: see generation.h.
 */
#include "backup/generation.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/files.h"

static HaPath
periods_path(const HaRepository *repository)
{
	return ha_path("%s/generations/periods", repository->root);
}

static HaPath
directory_of(const HaRepository *repository, uint64_t system_id)
{
	return ha_path("%s/generations/%" PRIu64, repository->root, system_id);
}

/* The result is NULL if the file is missing or damaged. */
static json_t *
read_periods(const HaRepository *repository)
{
	return json_load_file(periods_path(repository).text, 0, NULL);
}

static uint64_t
system_id_of(const json_t *period)
{
	return strtoull(ha_json_text(period, "system_identifier"), NULL, 10);
}

bool
ha_generation_has_several(const HaRepository *repository)
{
	return ha_files_exists(periods_path(repository).text);
}

bool
ha_generation_open(HaRepository *repository, uint64_t system_id, HaFault *fault)
{
	HaPath directory = directory_of(repository, system_id);
	HaRepository opened;

	if (!ha_repository_open(&opened, ha_files_exists(directory.text) ? directory.text : repository->root, false,
							repository->teller, fault))
		return false;
	if (opened.system_id != system_id)
		return ha_fault(fault, "run pg_haops backups to see the system identifiers",
						"repository \"%s\" has no backups with the system identifier %" PRIu64, repository->root,
						system_id);
	memcpy(opened.root, repository->root, sizeof(opened.root));
	*repository = opened;
	return true;
}

bool
ha_generation_open_current(HaRepository *repository, HaFault *fault)
{
	uint64_t current;

	if (!ha_generation_has_several(repository))
		return true;
	current = ha_generation_at(repository, INT64_MAX);
	if (current == 0)
		return ha_fault(fault, "see docs/reference/backup.md for the repository's layout", "\"%s\" is damaged",
						periods_path(repository).text);
	return ha_generation_open(repository, current, fault);
}

uint64_t
ha_generation_at(const HaRepository *repository, int64_t wall_us)
{
	json_t *periods = read_periods(repository);
	size_t index = 0;
	uint64_t system_id;

	while (index + 1 < json_array_size(periods) && ha_json_time(json_array_get(periods, index), "until") < wall_us)
		index++;
	system_id = system_id_of(json_array_get(periods, index));
	json_decref(periods);
	return system_id;
}

uint64_t
ha_generation_next_other(const HaRepository *repository, uint64_t after)
{
	json_t *periods = read_periods(repository);
	uint64_t next = 0;

	for (size_t i = 0; i < json_array_size(periods); i++)
	{
		uint64_t system_id = system_id_of(json_array_get(periods, i));

		if (system_id > after && system_id != repository->system_id && (next == 0 || system_id < next))
			next = system_id;
	}
	json_decref(periods);
	return next;
}

/* ---- Changing ---- */

static json_t *
period_of(uint64_t system_id)
{
	return json_pack("{so}", "system_identifier", json_sprintf("%" PRIu64, system_id));
}

static bool
add_period(const HaRepository *repository, uint64_t system_id, int64_t until_us, HaFault *fault)
{
	HaPath path = periods_path(repository);
	json_t *periods = ha_generation_has_several(repository) ? read_periods(repository) :
															  json_pack("[o]", period_of(repository->system_id));
	char *text;
	bool ok;

	ha_json_set_time(json_array_get(periods, json_array_size(periods) - 1), "until", until_us);
	text = json_array_append_new(periods, period_of(system_id)) == 0 ? json_dumps(periods, JSON_INDENT(2)) : NULL;
	if (text == NULL)
		ok = ha_fault(fault, NULL, "\"%s\" is missing or damaged", path.text);
	else
		ok = ha_files_write(path.text, text, strlen(text), 0600, fault);
	free(text);
	json_decref(periods);
	return ok;
}

/* The period is written last, so a crash leaves at most an empty generation, which the next try completes. */
bool
ha_generation_change(HaRepository *repository, const HaRepository *identity, int64_t until_us, HaFault *fault)
{
	HaPath directory = directory_of(repository, identity->system_id);
	HaRepository next = *identity;
	HaRepository first;

	if (!ha_repository_open(&first, repository->root, false, repository->teller, fault))
		return false;
	if (first.system_id == identity->system_id)
		directory = ha_path("%s", repository->root);
	if (snprintf(next.directory, sizeof(next.directory), "%s", directory.text) >= (int) sizeof(next.directory))
		return ha_fault(fault, NULL, "the path \"%.100s...\" is too long", directory.text);
	if (!ha_files_make_directory(directory.text, 0700, fault) || !ha_files_sync_directory(repository->root, fault))
		return false;
	if (!ha_repository_begin(&next, fault) || !add_period(repository, next.system_id, until_us, fault))
		return false;
	*repository = next;
	return true;
}
