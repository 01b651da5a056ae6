/*
 * windows.c: see windows.h.
 */
#include <stdio.h>

#include "backup/pure/windows.h"

/* One to `most` digits. */
static bool
read_number(const char **text, unsigned base, int most, uint32_t *number)
{
	static const char digits[] = "0123456789ABCDEF";
	const char *digit;
	uint64_t value = 0;
	int count = 0;

	for (; count < most && (digit = memchr(digits, **text, base)) != NULL; count++, (*text)++)
		value = value * base + (uint64_t) (digit - digits);
	*number = (uint32_t) value;
	return count > 0 && value <= UINT32_MAX;
}

bool
ha_windows_parse_line(const char *text, HaTli tli, HaLine *line)
{
	line->count = 1;
	line->begin[0] = 0;
	for (; *(text += strspn(text, " \t\r\n")) != '\0'; text += strcspn(text, "\n"))
	{
		uint32_t parent, high, low;

		if (*text == '#')
			continue;
		if (line->count == HA_LINE_TIMELINES_MAX || !read_number(&text, 10, 10, &parent))
			return false;
		text += strspn(text, " \t");
		if (!read_number(&text, 16, 8, &high) || *text++ != '/' || !read_number(&text, 16, 8, &low) || parent >= tli ||
			parent <= (line->count > 1 ? line->tli[line->count - 2] : 0))
			return false;
		line->tli[line->count - 1] = parent;
		line->begin[line->count++] = (HaLsn) high << 32 | low;
	}
	line->tli[line->count - 1] = tli;
	return tli != 0;
}

HaTli
ha_windows_tli_at(const HaLine *line, HaLsn lsn)
{
	uint32_t i = line->count - 1;

	while (line->begin[i] > lsn)
		i--;
	return line->tli[i];
}

/* The positions of a history can go back, after a recovery to a target on an ancestor. */
HaLsn
ha_windows_end_of(const HaLine *line, HaTli tli)
{
	HaLsn end = UINT64_MAX;

	for (uint32_t i = line->count; i-- > 0 && line->tli[i] >= tli;)
	{
		if (line->tli[i] == tli)
			return end;
		end = line->begin[i] < end ? line->begin[i] : end;
	}
	return 0;
}

bool
ha_windows_descends(const HaLine *line, const HaLine *ancestor)
{
	return ancestor->count <= line->count && memcmp(line->tli, ancestor->tli, ancestor->count * sizeof(HaTli)) == 0 &&
		memcmp(line->begin, ancestor->begin, ancestor->count * sizeof(HaLsn)) == 0;
}

bool
ha_windows_parse_file(const char *name, uint32_t segment_bytes, HaWalFile *file)
{
	const char *at = name;
	uint32_t high, low;

	if (!read_number(&at, 16, 8, &file->tli) || !read_number(&at, 16, 8, &high) || !read_number(&at, 16, 8, &low) ||
		at - name != 24 || high == UINT32_MAX || (uint64_t) low * segment_bytes > UINT32_MAX)
		return false;
	file->start = ((HaLsn) high << 32) + (HaLsn) low * segment_bytes;
	file->partial = strcmp(at, ".partial") == 0;
	return file->partial || *at == '\0';
}

void
ha_windows_file_name(HaWalFile file, uint32_t segment_bytes, char name[HA_WAL_FILE_NAME_SIZE])
{
	snprintf(name, HA_WAL_FILE_NAME_SIZE, "%08X%08X%08X%s", (unsigned) file.tli, (unsigned) (file.start >> 32),
			 (unsigned) ((uint32_t) file.start / segment_bytes), file.partial ? ".partial" : "");
}

int
ha_windows_compare(const void *a, const void *b)
{
	const HaWalFile *one = a;
	const HaWalFile *other = b;

	if (one->start != other->start)
		return one->start < other->start ? -1 : 1;
	if (one->tli != other->tli)
		return one->tli < other->tli ? -1 : 1;
	return other->partial - one->partial;
}

size_t
ha_windows_find(const HaWalFiles *files, HaLsn start)
{
	size_t low = 0;

	for (size_t high = files->count; low < high;)
	{
		size_t middle = low + (high - low) / 2;

		if (files->file[middle].start < start)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

bool
ha_windows_is_whole(const HaWalFiles *files, const HaLine *line, HaLsn start)
{
	HaTli tli = ha_windows_tli_at(line, start + files->segment_bytes - 1);

	for (size_t i = ha_windows_find(files, start); i < files->count && files->file[i].start == start; i++)
	{
		if (files->file[i].tli == tli && !files->file[i].partial)
			return true;
	}
	return false;
}

HaLsn
ha_windows_reach(const HaWalFiles *files, const HaLine *line, HaLsn lsn)
{
	HaLsn start = lsn - lsn % files->segment_bytes;

	while (ha_windows_is_whole(files, line, start))
		start += files->segment_bytes;
	return start;
}

HaLsn
ha_windows_next(const HaWalFiles *files, const HaLine *line, HaLsn start)
{
	for (size_t i = ha_windows_find(files, start + 1); i < files->count; i++)
	{
		if (files->file[i].start < ha_windows_end_of(line, files->file[i].tli))
			return files->file[i].start;
	}
	return 0;
}
