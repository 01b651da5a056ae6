/*
 * timeline.c: see timeline.h.
 */
#include "backup/pgbackrest/timeline.h"

#include <errno.h>
#include <stdlib.h>

#include "backup/pgbackrest/command.h"
#include "backup/pgbackrest/fetch.h"
#include "backup/wal_folder.h"
#include "common/files.h"

#define NOTE "timeline"
#define HISTORY_BYTES_MAX ((size_t) 4 << 20)

static HaTli
timeline_in(const json_t *object, const char *name)
{
	return (HaTli) json_integer_value(json_object_get(object, name));
}

static HaPath
history_path(const HaRepository *repository, HaTli tli)
{
	return ha_repository_path(repository, "wal/%08X.history", (unsigned) tli);
}

static bool
write_history(const HaRepository *repository, HaTli tli, const char *text, HaFault *fault)
{
	HaPath path = history_path(repository, tli);
	char *old = ha_files_read(path.text, HISTORY_BYTES_MAX, NULL);
	bool same = old != NULL && strcmp(old, text) == 0;

	free(old);
	return same || ha_files_write(path.text, text, strlen(text), 0600, fault);
}

/* Do the "segments" or the "histories" of a listing include that timeline? */
static bool
lists(const json_t *listing, const char *kind, HaTli tli)
{
	HaPath prefix = ha_path("%08X", (unsigned) tli);
	const json_t *name;
	size_t i;

	json_array_foreach(json_object_get(listing, kind), i, name)
	{
		if (strncmp(json_string_value(name), prefix.text, 8) == 0)
			return true;
	}
	return false;
}

/* An archive that lacks the file is no fault here. */
static bool
fetch_history(const HaRepository *repository, const json_t *listing, HaTli tli, HaFault *fault)
{
	HaPath path = history_path(repository, tli);
	size_t count = 0;
	HaFault unwritten;
	char *text;
	bool ok;

	if (ha_files_exists(path.text) || !lists(listing, "histories", tli))
		return true;
	text = ha_pgbackrest_fetch(repository, strrchr(path.text, '/') + 1, &count, fault);
	ok = text != NULL;
	if (ok && count > 0 && !ha_files_write(path.text, text, count, 0600, &unwritten) && !ha_files_exists(path.text))
	{
		*fault = unwritten;
		ok = false;
	}
	free(text);
	return ok;
}

/*
 * PostgreSQL archives a history file once, so an archive that was begun later, or that has dropped its queue, lacks it.
 * Recovery from a backup on that timeline does not need the ancestors.
 */
static bool
provide_history(const HaRepository *repository, const json_t *listing, HaTli tli, HaFault *fault)
{
	return fetch_history(repository, listing, tli, fault) &&
		(tli <= 1 || ha_files_exists(history_path(repository, tli).text) ||
		 write_history(repository, tli, ha_path("%u\t0/1\tbefore this archive\n", (unsigned) tli - 1).text, fault));
}

/* Of an entry of the listing's "backups"; 0 for none. */
static HaTli
last_timeline_of(const json_t *backup)
{
	return (HaTli) strtoul(ha_path("%.8s", ha_json_text(json_object_get(backup, "archive"), "stop")).text, NULL, 16);
}

/* The last timeline on which the cluster is known to have been. */
static HaTli
known_timeline(const json_t *listing, const json_t *note)
{
	HaTli received = (HaTli) strtoul(ha_json_text(listing, "received"), NULL, 10);
	HaTli backed_up = last_timeline_of(ha_json_last(listing, "backups"));

	if (timeline_in(note, "timeline") != 0)
		return timeline_in(note, "timeline");
	if (received != 0)
		return received;
	return backed_up != 0 ? backed_up : timeline_in(listing, "highest_timeline");
}

/* Does the line hold all WAL that the known timeline, and those above `foreign`, have archived or backed up? */
static bool
holds_everything(const HaRepository *repository, const json_t *listing, const HaLine *line, HaTli known, HaTli foreign)
{
	const json_t *entry;
	size_t i;

	json_array_foreach(json_object_get(listing, "segments"), i, entry)
	{
		HaWalFile file = {0};

		if (ha_windows_parse_file(json_string_value(entry), repository->segment_bytes, &file) && !file.partial &&
			(file.tli == known || file.tli > foreign) &&
			file.start + repository->segment_bytes > ha_windows_end_of(line, file.tli))
			return false;
	}
	json_array_foreach(json_object_get(listing, "backups"), i, entry)
	{
		HaLsn end = 0;

		(void) ha_pgdata_lsn(ha_json_text(json_object_get(entry, "lsn"), "stop"), &end);
		if (last_timeline_of(entry) == known && end > ha_windows_end_of(line, known))
			return false;
	}
	return ha_windows_end_of(line, known) != 0;
}

/* The end of the chain of timelines from `tli` up to `last`, each of which begins where the one before has ended. */
static HaTli
last_successor(const HaRepository *repository, const json_t *listing, HaTli tli, HaTli last)
{
	static HaLine line;
	const json_t *name;
	size_t i;

	json_array_foreach(json_object_get(listing, "histories"), i, name)
	{
		HaTli next = (HaTli) strtoul(json_string_value(name), NULL, 16);

		if (next > tli && next <= last && fetch_history(repository, listing, next, HA_FAULT_IGNORED) &&
			ha_wal_folder_read_line(ha_repository_path(repository, "wal").text, next, &line) &&
			holds_everything(repository, listing, &line, tli, UINT32_MAX))
			tli = next;
	}
	return tli;
}

/* Returns 0 with a fault. */
static HaTli
infer_timeline(const HaRepository *repository, const json_t *listing, const json_t *note, HaFault *fault)
{
	HaTli highest = timeline_in(listing, "highest_timeline");
	HaTli known = known_timeline(listing, note);
	HaTli foreign = timeline_in(note, "highest_archived") > known ? timeline_in(note, "highest_archived") : known;
	static HaLine line;

	if (highest <= foreign)
		return known;
	if (!fetch_history(repository, listing, highest, fault))
		return 0;
	if (ha_wal_folder_read_line(ha_repository_path(repository, "wal").text, highest, &line) &&
		holds_everything(repository, listing, &line, known, foreign))
		return highest;
	known = last_successor(repository, listing, known, highest - 1);
	ha_fault(
		fault,
		ha_path("choose --timeline %u if you want commits from before timeline %u began, or if a restored copy has "
				"archived that; or --timeline %u for what the cluster did after a failover or recovery",
				(unsigned) known, (unsigned) highest, (unsigned) highest)
			.text,
		"the stanza \"%s\" has two diverging histories: the cluster's known history ends with timeline %u, but "
		"timeline %u does not begin at its end",
		repository->stanza.name, (unsigned) known, (unsigned) highest);
	return 0;
}

bool
ha_pgbackrest_choose_timeline(const HaRepository *repository, json_t *listing, HaFault *fault)
{
	json_t *note = ha_repository_note(repository, NOTE);
	HaTli tli = repository->timeline != 0 ? repository->timeline : infer_timeline(repository, listing, note, fault);
	bool exists = repository->timeline == 0 || tli == timeline_in(note, "timeline") || lists(listing, "segments", tli);
	HaTli later;

	json_decref(note);
	if (!exists)
		return ha_fault(fault, NULL, "the stanza \"%s\" has no WAL of timeline %u", repository->stanza.name,
						(unsigned) tli);
	if (repository->timeline != 0 && (later = last_successor(repository, listing, tli, UINT32_MAX)) != tli)
		ha_repository_say(repository, "warning: timeline %u continues timeline %u, and may have later commits",
						  (unsigned) later, (unsigned) tli);
	return tli != 0 && provide_history(repository, listing, tli, fault) &&
		json_object_set_new(listing, "timeline", json_integer(tli)) == 0;
}

HaTli
ha_pgbackrest_next_abandoned(const HaRepository *repository, const json_t *listing, const HaLine *line)
{
	for (HaTli tli = repository->timeline + 1; tli <= timeline_in(listing, "highest_timeline"); tli++)
	{
		if (lists(listing, "segments", tli) && !holds_everything(repository, listing, line, tli, UINT32_MAX) &&
			last_successor(repository, listing, tli, UINT32_MAX) == tli)
			return tli;
	}
	return 0;
}

HaTli
ha_pgbackrest_noted_timeline(const HaRepository *repository)
{
	json_t *note = ha_repository_note(repository, NOTE);
	HaTli tli = timeline_in(note, "timeline");

	json_decref(note);
	return tli;
}

bool
ha_pgbackrest_note_timeline(const HaRepository *repository, HaTli tli, const char *history, HaTli archived,
							HaFault *fault)
{
	json_t *old = ha_repository_note(repository, NOTE);
	HaTli highest = archived > timeline_in(old, "highest_archived") ? archived : timeline_in(old, "highest_archived");
	json_t *note = json_pack("{sI sI}", "timeline", (json_int_t) tli, "highest_archived", (json_int_t) highest);
	bool ok = (tli == 1 || write_history(repository, tli, history, fault)) &&
		(json_equal(old, note) || ha_repository_write_note(repository, NOTE, note, fault));

	json_decref(old);
	json_decref(note);
	return ok;
}
