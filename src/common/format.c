/*
 * format.c: see format.h.
 */
#include "common/format.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/files.h"
#include "common/path.h"

#define MARKER_BYTES_MAX 4096

bool
ha_format_check(const char *what, const char *path, long long found, int supported, HaFault *fault)
{
	if (found < 1)
		return ha_fault_lasting(fault, "see docs/reference/compatibility.md", "%s \"%s\" has an invalid format marker",
								what, path);
	return found <= supported ||
		ha_fault_lasting(fault, "install the newer version of pg_haops that wrote this format",
						 "%s \"%s\" has format %lld, but pg_haops %s supports only formats up to %d", what, path, found,
						 HA_VERSION, supported);
}

bool
ha_format_check_member(const char *state_directory, HaFault *fault)
{
	char *text = ha_files_read(ha_path("%s/" HA_FORMAT_MEMBER_FILE, state_directory).text, MARKER_BYTES_MAX, NULL);
	long long found = text != NULL ? strtoll(text, NULL, 10) : 1;

	free(text);
	return ha_format_check("state directory", state_directory, found, HA_FORMAT_MEMBER, fault);
}

bool
ha_format_mark_member(const char *state_directory, HaFault *fault)
{
	return ha_files_write_line(state_directory, HA_FORMAT_MEMBER_FILE, ha_path("%d", HA_FORMAT_MEMBER).text, fault);
}
