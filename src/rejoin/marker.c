/*
 * marker.c: see marker.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "rejoin/marker.h"
#include "common/files.h"
#include "common/path.h"

#define FILE_BYTES_MAX 512

static const char *const methods[] = {"rewind", "clone", NULL};
static const char *const phases[] = {"work", "in", "copied", "done", "altered", NULL};

static int
find_word(const char *const *words, const char *word)
{
	for (int i = 0; words[i] != NULL; i++)
	{
		if (strcmp(word, words[i]) == 0)
			return i;
	}
	return -1;
}

bool
ha_marker_parse(const char *text, HaMarker *marker)
{
	char method[16];
	char phase[16];
	unsigned leader;
	unsigned tries;
	unsigned high;
	unsigned low;
	unsigned long long term;
	int used = 0;

	memset(marker, 0, sizeof(*marker));
	if (sscanf(text, "method=%15s phase=%15s leader=%u term=%llu tries=%u checkpoint=%8X/%8X lost=%n", method, phase,
			   &leader, &term, &tries, &high, &low, &used) != 7 ||
		used == 0 || find_word(methods, method) < 0 || find_word(phases, phase) < 0 || leader < 1 ||
		leader > HA_ID_MAX || term >= HA_TERM_MAX)
		return false;
	text += used;
	if (strcspn(text, "\n") >= sizeof(marker->lost) || strcspn(text, "/.\n") != strcspn(text, "\n"))
		return false;
	memcpy(marker->lost, text, strcspn(text, "\n"));
	marker->method = (HaMarkerMethod) find_word(methods, method);
	marker->phase = (HaMarkerPhase) find_word(phases, phase);
	marker->leader = leader;
	marker->term = term;
	marker->tries = tries;
	marker->checkpoint = (HaLsn) high << 32 | low;
	return true;
}

void
ha_marker_text(const HaMarker *marker, char *text, size_t size)
{
	snprintf(text, size, "method=%s phase=%s leader=%u term=%llu tries=%u checkpoint=" HA_LSN_FORMAT " lost=%s\n",
			 methods[marker->method], phases[marker->phase], (unsigned) marker->leader,
			 (unsigned long long) marker->term, marker->tries, HA_LSN_ARGS(marker->checkpoint), marker->lost);
}

bool
ha_marker_read(const char *state, HaMarker *marker, bool *there, HaFault *fault)
{
	char path[PATH_MAX];
	char *text = ha_files_path(path, state, HA_MARKER_FILE) ? ha_files_read(path, FILE_BYTES_MAX, NULL) : NULL;
	int error = errno;
	bool ok;

	*there = text != NULL;
	if (text == NULL && error == ENOENT)
		return true;
	ok = text != NULL && ha_marker_parse(text, marker);
	*there = true;
	free(text);
	return ok ||
		ha_fault(fault, "clone this member again with pg_haops rejoin --clone",
				 "rejoin progress file \"%s\" is unreadable or invalid", path);
}

bool
ha_marker_write(const char *state, const HaMarker *marker, HaFault *fault)
{
	HaPath path = ha_path("%s/" HA_MARKER_FILE, state);
	char text[FILE_BYTES_MAX];

	ha_marker_text(marker, text, sizeof(text));
	return ha_files_write(path.text, text, strlen(text), 0600, fault) ||
		ha_fault_prefix(fault, "could not write rejoin progress file: ");
}

bool
ha_marker_remove(const char *state, HaFault *fault)
{
	if (ha_files_remove(state, HA_MARKER_FILE, fault) && ha_files_sync_directory(state, fault))
		return true;
	return ha_fault_prefix(fault, "could not remove rejoin progress file: ");
}
