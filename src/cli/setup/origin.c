/*
 * origin.c: see origin.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/setup/origin.h"
#include "common/files.h"
#include "settings/saved.h"

#define ORIGIN_FILE "pg_haops.restored"
#define RECOVERED "recovered"

bool
ha_origin_write(const char *data, bool is_recovered, HaFault *fault)
{
	HaSaved saved = {0};
	bool ok = ha_files_write_line(data, ORIGIN_FILE, is_recovered ? RECOVERED : "copy") &&
		(!is_recovered || !ha_saved_read(&saved, NULL, data) ||
		 ha_files_write_line(data, HA_SAVED_FORMER_FILE, saved.part[HA_SAVED_MEMBERS]));

	if (!ok)
		ha_fault(fault, NULL, "could not write to directory \"%s\": %s", data, strerror(errno));
	ha_saved_free(&saved);
	return ok;
}

HaOrigin
ha_origin_read(const char *data, const char *name)
{
	char *text = ha_files_read(ha_path("%s/" ORIGIN_FILE, data).text, 64, NULL);
	HaOrigin origin = {.is_restored = text != NULL, .is_recovered = text != NULL && strcmp(text, RECOVERED "\n") == 0};
	HaSaved saved;
	HaPath id;

	free(text);
	if (!origin.is_recovered || !ha_saved_read(&saved, NULL, data))
		return origin;
	id = ha_saved_fact(&saved, "id");
	for (size_t i = 0; i < HA_SAVED_LINEAGE_BYTES && strlen(id.text) == 2 * sizeof(HaUuid); i++)
		origin.lineage[origin.lineage_bytes++] = (uint8_t) strtoul(ha_path("%.2s", id.text + 2 * i).text, NULL, 16);
	if (!ha_saved_find_member(saved.part[HA_SAVED_MEMBERS], name, &origin.former))
		origin.former = (HaMember){0};
	ha_saved_free(&saved);
	return origin;
}

void
ha_origin_remove(const char *data)
{
	(void) ha_files_remove(data, ORIGIN_FILE);
}
