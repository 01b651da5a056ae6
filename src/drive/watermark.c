/*
 * watermark.c: see watermark.h.
 */
#include "drive/watermark.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "io/files.h"

#define WATERMARK_FILE "watermark"
#define DIGITS 16 /* always as many: it is written over in place, also on a full disk */

HaLsn
ha_watermark_read(const char *state)
{
	char path[PATH_MAX];
	char *text = ha_files_path(path, state, WATERMARK_FILE) ? ha_files_read(path, DIGITS + 1, NULL) : NULL;
	char *end = NULL;
	HaLsn lsn = text != NULL ? strtoull(text, &end, 16) : 0;

	if (text != NULL && end != text + DIGITS)
		lsn = 0;
	free(text);
	return lsn;
}

void
ha_watermark_write(const char *state, HaLsn lsn)
{
	char path[PATH_MAX];
	int fd = ha_files_path(path, state, WATERMARK_FILE) ?
		open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600) :
		-1;

	if (fd < 0)
		return;
	dprintf(fd, "%0*" PRIX64 "\n", DIGITS, lsn);
	close(fd);
}

bool
ha_watermark_remove(const char *state)
{
	return ha_files_remove(state, WATERMARK_FILE);
}
