/*
 * file_fault.c: see file_fault.h.
 */
#include "common/file_fault.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/pure/text.h"

HaFault ha_file_warning;

/* Each format is written out, because it is the key of its translation. */
static bool
describe(HaFault *fault, HaFileOperation operation, const char *path, const char *reason)
{
	switch (operation)
	{
		case HA_FILE_ACCESS:
			return ha_fault(fault, NULL, "could not access \"%s\": %s", path, reason);
		case HA_FILE_OPEN:
			return ha_fault(fault, NULL, "could not open file \"%s\": %s", path, reason);
		case HA_FILE_READ:
			return ha_fault(fault, NULL, "could not read file \"%s\": %s", path, reason);
		case HA_FILE_WRITE:
			return ha_fault(fault, NULL, "could not write file \"%s\": %s", path, reason);
		case HA_FILE_SYNC:
			return ha_fault(fault, NULL, "could not fsync \"%s\": %s", path, reason);
		case HA_FILE_REMOVE:
			return ha_fault(fault, NULL, "could not remove \"%s\": %s", path, reason);
		case HA_FILE_LINK:
			return ha_fault(fault, NULL, "could not create link \"%s\": %s", path, reason);
		case HA_FILE_SET_PERMISSIONS:
			return ha_fault(fault, NULL, "could not set the owner or permissions of \"%s\": %s", path, reason);
		case HA_FILE_EXECUTE:
			return ha_fault(fault, NULL, "could not execute \"%s\": %s", path, reason);
		case HA_FILE_OPEN_DIRECTORY:
			return ha_fault(fault, NULL, "could not open directory \"%s\": %s", path, reason);
		case HA_FILE_WRITE_DIRECTORY:
			return ha_fault(fault, NULL, "could not write to directory \"%s\": %s", path, reason);
		case HA_FILE_CREATE_DIRECTORY:
			return ha_fault(fault, NULL, "could not create directory \"%s\": %s", path, reason);
	}
	return false;
}

/* A worker meets the same failure at each turn, and says it once. */
static void
warn_once(HaFault *fault)
{
	static HaFault told;

	ha_fault_clean(fault->text);
	if (strcmp(told.text, fault->text) == 0)
		return;
	told = *fault;
	fprintf(stderr, "pg_haops: warning: %s\n", fault->text);
}

static bool
finish(HaFault *fault, int error)
{
	/* A name that was found in a directory can contain control characters. */
	ha_text_clean(fault->text);
	if (fault == HA_FILE_WARN && error != ENOENT)
		warn_once(fault);
	errno = error;
	return false;
}

bool
ha_file_fault(HaFault *fault, HaFileOperation operation, const char *path)
{
	int error = errno;

	describe(fault, operation, path, strerror(error));
	return finish(fault, error);
}

bool
ha_file_fault_rename(HaFault *fault, const char *from, const char *to)
{
	int error = errno;

	ha_fault(fault, NULL, "could not rename \"%s\" to \"%s\": %s", from, to, strerror(error));
	return finish(fault, error);
}

void
ha_file_fault_shorten(char *message, size_t length_max)
{
	static const char dots[] = {'.', '.', '.'};
	char *quote = message;

	while (strlen(message) > length_max && (quote = strstr(quote, "\"/")) != NULL)
	{
		char *path = quote + 1;
		char *name = memrchr(path, '/', strcspn(path, "\""));

		if ((size_t) (name - path) > sizeof(dots))
		{
			memcpy(path, dots, sizeof(dots));
			memmove(path + sizeof(dots), name, strlen(name) + 1);
		}
		quote = path;
	}
}
