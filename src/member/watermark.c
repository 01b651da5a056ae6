/*
 * watermark.c: see watermark.h.
 */
#include "member/watermark.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/files.h"

#define WATERMARK_FILE "watermark"
#define FILE_BYTES 26 /* always as many: it is written over in place, also on a full disk */

HaWatermark
ha_watermark_read(const char *state)
{
	char path[PATH_MAX];
	char *text = ha_files_path(path, state, WATERMARK_FILE) ? ha_files_read(path, FILE_BYTES, NULL) : NULL;
	HaWatermark watermark;
	int used = 0;

	if (text == NULL || sscanf(text, "%8" SCNx32 " %16" SCNx64 "\n%n", &watermark.tli, &watermark.lsn, &used) != 2 ||
		used != FILE_BYTES)
		watermark = (HaWatermark){0, 0};
	free(text);
	return watermark;
}

bool
ha_watermark_beyond(const char *state, const HaHistory *history)
{
	return ha_watermark_read(state).tli > ha_history_tli_max(history);
}

void
ha_watermark_write(const char *state, HaWatermark watermark)
{
	char path[PATH_MAX];
	int fd = ha_files_path(path, state, WATERMARK_FILE) ?
		open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600) :
		-1;

	if (fd < 0)
		return;
	dprintf(fd, "%08" PRIX32 " %016" PRIX64 "\n", watermark.tli, watermark.lsn);
	close(fd);
}

bool
ha_watermark_remove(const char *state, HaFault *fault)
{
	return ha_files_remove(state, WATERMARK_FILE, fault);
}
