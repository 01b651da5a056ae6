/*
 * segment.c: see segment.h.
 */
#include "activity/segment.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/files.h"
#include "peer/pure/codec.h"

#define SEGMENT_BYTES_MAX ((off_t) 1024 * 1024 * 1024)
#define NAME_CHARACTERS "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_-"

HaActivitySegment
ha_activity_segment(const char *origin, HaActivityKind kind, int64_t to_ms)
{
	HaActivitySegment segment = {.start_ms = to_ms - 1 - (to_ms - 1) % ha_activity_layout[kind].file_ms, .kind = kind};

	for (size_t i = 0; origin[i] != '\0' && i + 1 < sizeof(segment.origin); i++)
		segment.origin[i] = (char) (strchr(NAME_CHARACTERS, origin[i]) != NULL ? origin[i] : '_');
	return segment;
}

int64_t
ha_activity_segment_end_ms(const HaActivitySegment *segment)
{
	return segment->start_ms + ha_activity_layout[segment->kind].file_ms;
}

HaPath
ha_activity_segment_path(const char *directory, const HaActivitySegment *segment)
{
	return ha_path("%s/%lld.%s.%s", directory, (long long) (segment->start_ms / 1000),
				   ha_activity_layout[segment->kind].name, segment->origin);
}

static bool
parse_name(const char *name, HaActivitySegment *segment)
{
	char *rest;
	long long start_s = strtoll(name, &rest, 10);

	if (*rest++ != '.' || start_s < 0 || start_s > HA_ACTIVITY_TIME_MAX / 1000)
		return false;
	for (HaActivityKind kind = 0; kind < HA_ACTIVITY_KINDS; kind++)
	{
		size_t length = strlen(ha_activity_layout[kind].name);

		if (strncmp(rest, ha_activity_layout[kind].name, length) == 0 && rest[length] == '.')
		{
			*segment = ha_activity_segment(rest + length + 1, kind, start_s * 1000 + 1);
			return segment->start_ms == start_s * 1000 && strcmp(segment->origin, rest + length + 1) == 0;
		}
	}
	return false;
}

static int
compare_ends(const void *a, const void *b)
{
	int64_t difference = ha_activity_segment_end_ms(a) - ha_activity_segment_end_ms(b);

	return (difference > 0) - (difference < 0);
}

HaActivitySegment *
ha_activity_segment_list(const char *directory, size_t *count)
{
	struct dirent **file = NULL;
	int files = scandir(directory, &file, NULL, NULL);
	HaActivitySegment *list = files >= 0 || errno == ENOENT ? calloc(files + 2, sizeof(HaActivitySegment)) : NULL;

	*count = 0;
	for (int i = 0; i < files; i++)
	{
		*count += list != NULL && parse_name(file[i]->d_name, &list[*count]);
		free(file[i]);
	}
	free(file);
	if (list != NULL)
		qsort(list, *count, sizeof(HaActivitySegment), compare_ends);
	return list;
}

/* At most `limit` bytes from its start or end. Unlike ha_files_read(), it does not mind a file that grows. */
static uint8_t *
read_part(const char *directory, const HaActivitySegment *segment, off_t limit, bool end, size_t *size)
{
	int fd = open(ha_activity_segment_path(directory, segment).text, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	off_t all = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;
	off_t wanted = all < limit ? all : limit;
	uint8_t *data = all >= 0 ? malloc((size_t) wanted + 1) : NULL;
	ssize_t got = data != NULL ? pread(fd, data, (size_t) wanted, end ? all - wanted : 0) : -1;
	int error = errno;

	if (fd >= 0)
		close(fd);
	if (got < 0)
		free(data);
	*size = got > 0 ? (size_t) got : 0;
	errno = error;
	return got >= 0 ? data : NULL;
}

void *
ha_activity_segment_read(const char *directory, const HaActivitySegment *segment, size_t *size)
{
	return read_part(directory, segment, SEGMENT_BYTES_MAX, false, size);
}

HaActivityBlock
ha_activity_segment_first(const char *directory, const HaActivitySegment *segment)
{
	HaActivityBlock block;
	size_t size;
	uint8_t *data = read_part(directory, segment, HA_ACTIVITY_HEADER_BYTES, false, &size);

	if (size != HA_ACTIVITY_HEADER_BYTES || !ha_activity_block_header(data, &block))
		block = (HaActivityBlock){0};
	free(data);
	block.data = NULL;
	return block;
}

static HaActivityBlock
last_within(const char *directory, const HaActivitySegment *segment, off_t bytes)
{
	HaActivityBlock last = {0};
	HaActivityBlock block;
	size_t size;
	uint8_t *data = read_part(directory, segment, bytes, true, &size);

	for (size_t offset = 0; ha_activity_block_next(data, size, &offset, &block);)
		last = ha_activity_block_is_intact(&block) ? block : last;
	free(data);
	last.data = NULL;
	return last;
}

HaActivityBlock
ha_activity_segment_last(const char *directory, const HaActivitySegment *segment)
{
	HaActivityBlock last = {0};
	size_t size;
	uint8_t *trailer = read_part(directory, segment, HA_ACTIVITY_TRAILER_BYTES, true, &size);
	HaReader reader = ha_reader(trailer, size);

	if (trailer == NULL)
		return last;
	last = last_within(directory, segment, ha_get_u32(&reader));
	free(trailer);
	return last.size > 0 ? last : last_within(directory, segment, SEGMENT_BYTES_MAX);
}

/* The server's umask decides whether the group may read. */
bool
ha_activity_append(const char *directory, const char *origin, const HaActivityBlock *block)
{
	HaActivitySegment segment = ha_activity_segment(origin, block->kind, block->to_ms);
	ssize_t written;
	int error;
	int fd;

	if (mkdir(directory, 0750) != 0 && errno != EEXIST)
		return false;
	fd = open(ha_activity_segment_path(directory, &segment).text,
			  O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0640);
	if (fd < 0)
		return false;
	written = write(fd, block->data, block->size);
	error = written < 0 ? errno : ENOSPC;
	close(fd);
	errno = error;
	return written == (ssize_t) block->size;
}

bool
ha_activity_receive(const char *directory, const char *origin, const void *blocks, size_t size)
{
	HaActivityBlock block;

	for (size_t offset = 0; ha_activity_block_next(blocks, size, &offset, &block);)
	{
		HaActivitySegment segment = ha_activity_segment(origin, block.kind, block.to_ms);

		if (block.to_ms > ha_activity_segment_last(directory, &segment).to_ms &&
			!ha_activity_append(directory, origin, &block))
			return false;
	}
	return true;
}

void
ha_activity_adopt(const char *copy, const char *directory)
{
	size_t count = 0;
	HaActivitySegment *list = rename(copy, directory) != 0 ? ha_activity_segment_list(copy, &count) : NULL;

	for (size_t i = 0; list != NULL && i < count; i++)
	{
		if (ha_activity_segment_last(copy, &list[i]).to_ms > ha_activity_segment_last(directory, &list[i]).to_ms)
			(void) ha_files_rename(ha_activity_segment_path(copy, &list[i]).text,
								   ha_activity_segment_path(directory, &list[i]).text, HA_FILE_WARN);
	}
	free(list);
}
