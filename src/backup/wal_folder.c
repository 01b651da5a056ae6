/*
 * wal_folder.c: see wal_folder.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/wal_folder.h"
#include "common/files.h"
#include "common/process.h"
#include "backup/pgbackrest/readahead.h"

#define HISTORY_BYTES_MAX ((size_t) 4 << 20)
#define LOAD_TRIES 5

/* ---- What is there ---- */

static bool
add_file(HaWalFiles *files, HaWalFile file)
{
	if (files->count % 1024 == 0)
	{
		HaWalFile *more = realloc(files->file, (files->count + 1024) * sizeof(file));

		if (more == NULL)
			return false;
		files->file = more;
	}
	files->file[files->count++] = file;
	return true;
}

static HaPath
path_of(const HaWalFolder *folder, uint16_t number)
{
	if (number != 0 && ha_repository_is_kept_wal(folder->repository->aside))
		return ha_path("%s", folder->repository->aside);
	return number == 0 ? folder->path :
						 ha_repository_path(folder->repository, "aside/%s", folder->aside[number - 1]->d_name);
}

static bool
add_names(HaWalFolder *folder, uint16_t number, HaTli *newest_history)
{
	DIR *dir = opendir(path_of(folder, number).text);
	const struct dirent *entry;
	bool ok = dir != NULL;

	for (errno = ok ? 0 : errno; ok && (entry = readdir(dir)) != NULL; errno = ok ? 0 : errno)
	{
		HaWalFile file = {.folder = number};
		char *rest;
		HaTli tli = (HaTli) strtoul(entry->d_name, &rest, 16);

		if (ha_windows_parse_file(entry->d_name, folder->files.segment_bytes, &file))
			ok = add_file(&folder->files, file);
		else if (strcmp(rest, ".history") == 0 && tli > *newest_history)
			*newest_history = tli;
	}
	ok = ok && errno == 0;
	if (dir != NULL)
		closedir(dir);
	return ok;
}

/* A member also keeps the history file of the timeline that has replaced its own, so only its segments tell. */
static bool
add_kept(HaWalFolder *folder, HaTli *tli, uint16_t *first)
{
	size_t from = folder->files.count;
	bool ok = add_names(folder, 1, &(HaTli){0});

	*tli = *first = 1;
	for (size_t i = from; i < folder->files.count; i++)
		*tli = folder->files.file[i].tli > *tli ? folder->files.file[i].tli : *tli;
	return ok;
}

/* The history that counts is the one that was put there first. */
static bool
add_aside(HaWalFolder *folder, HaTli *tli, uint16_t *first)
{
	const HaRepository *repository = folder->repository;
	bool ok;

	folder->aside_count = scandir(ha_repository_path(repository, "aside").text, &folder->aside, NULL, alphasort);
	ok = folder->aside_count >= 0;
	for (int i = 0; ok && i < folder->aside_count && i < UINT16_MAX; i++)
	{
		int order = strcmp(folder->aside[i]->d_name, repository->aside);
		HaTli newest = 1;

		ok = order < 0 || add_names(folder, (uint16_t) (i + 1), &newest);
		*tli = order == 0 ? newest : *tli;
		*first = order == 0 ? (uint16_t) (i + 1) : *first;
	}
	return ok;
}

/* Twice: a file that is renamed meanwhile may be seen under neither name. Of two with one name the older one counts. */
static bool
list(HaWalFolder *folder, const HaRepository *repository, const char *below, const json_t *archived, HaTli *tli,
	 uint16_t *of, HaFault *fault)
{
	HaWalFiles *files = &folder->files;
	size_t kept = 0;

	*folder = (HaWalFolder){.repository = repository, .path = ha_repository_path(repository, "%s", below)};
	files->segment_bytes = repository->segment_bytes;
	if (!add_names(folder, 0, tli) || !add_names(folder, 0, tli) ||
		(repository->aside != NULL && strcmp(below, "wal") == 0 &&
		 !(ha_repository_is_kept_wal(repository->aside) ? add_kept : add_aside)(folder, tli, of)))
		return ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, folder->path.text);
	for (size_t i = 0; i < json_array_size(archived); i++)
	{
		const char *name = json_string_value(json_array_get(archived, i));
		HaWalFile file = {0};

		if (name != NULL && ha_windows_parse_file(name, files->segment_bytes, &file) && !add_file(files, file))
			return ha_fault(fault, NULL, "out of memory");
	}
	if (files->count > 0)
		qsort(files->file, files->count, sizeof(HaWalFile), ha_windows_compare);
	for (size_t i = 0; i < files->count; i++)
	{
		if (kept == 0 || ha_windows_compare(&files->file[kept - 1], &files->file[i]) != 0)
			files->file[kept++] = files->file[i];
		else if ((uint16_t) (files->file[i].folder - 1) < (uint16_t) (files->file[kept - 1].folder - 1))
			files->file[kept - 1] = files->file[i];
	}
	files->count = kept;
	return true;
}

bool
ha_wal_folder_list(HaWalFolder *folder, const HaRepository *repository, const char *below, HaFault *fault)
{
	return list(folder, repository, below, NULL, &(HaTli){0}, &(uint16_t){0}, fault);
}

bool
ha_wal_folder_read_line(const char *folder, HaTli tli, HaLine *line)
{
	char *text = ha_files_read(ha_path("%s/%08X.history", folder, (unsigned) tli).text, HISTORY_BYTES_MAX, NULL);
	bool ok = tli == 1 ? ha_windows_parse_line("", tli, line) :
						 text != NULL && ha_windows_parse_line(text, tli, line) && line->count > 1;

	free(text);
	return ok;
}

/* It is not made durable, as the WAL of which it speaks is not; and renamed, so that it is never read in part. */
void
ha_wal_folder_note_received(const HaRepository *repository, HaTli tli, HaLsn lsn)
{
	HaPath path = ha_repository_path(repository, "notes/received");
	HaPath next = ha_path("%s.new", path.text);
	FILE *file = lsn != 0 ? fopen(next.text, "we") : NULL;

	if (file == NULL ||
		(fprintf(file, "%u " HA_LSN_FORMAT "\n", (unsigned) tli, HA_LSN_ARGS(lsn)) < 0) + (fclose(file) != 0) > 0 ||
		rename(next.text, path.text) != 0)
		ha_files_discard(path.text);
}

static bool
note_end(void *self, const HaWalRecord *record)
{
	*(HaLsn *) self = record->end;
	return true;
}

/* A member's last segment has the name of a whole one, and may end with the remains of a recycled file. */
static bool
find_kept_end(HaWalFolder *folder, HaFault *fault)
{
	HaLsn end = 0;
	size_t i = 0;

	while (i < folder->files.count && folder->files.file[i].folder == 0)
		i++;
	if (i < folder->files.count)
		(void) ha_scan_run(&(HaScan){.wal = folder, .visit = note_end, .self = &end}, folder->files.file[i].start,
						   fault);
	folder->kept_end = end;
	folder->received = 0;
	while (end != 0 && folder->files.file[folder->files.count - 1].start > end &&
		   folder->files.file[folder->files.count - 1].folder == 0)
		folder->files.count--;
	return end != 0 ||
		ha_fault(fault, NULL, "directory \"%s\" has no readable WAL of this cluster", folder->repository->aside);
}

static bool
open_folder(HaWalFolder *folder, const HaRepository *repository, const char *below, const char *received,
			const json_t *listing, HaFault *fault)
{
	HaTli chosen = (HaTli) json_integer_value(json_object_get(listing, "timeline"));
	unsigned noted[3] = {0};
	uint16_t of = 0;
	HaTli tli = 1;

	if (received != NULL && strcmp(below, "wal") == 0 && repository->aside == NULL &&
		sscanf(received, "%9u %8X/%8X", &noted[0], &noted[1], &noted[2]) != 3)
		noted[0] = 0;
	if (!list(folder, repository, below, json_object_get(listing, "segments"), &tli, &of, fault))
		return false;
	for (size_t i = 0; of == 0 && i < folder->files.count; i++)
		tli = folder->files.file[i].tli > tli ? folder->files.file[i].tli : tli;
	tli = noted[0] > tli ? noted[0] : tli;
	tli = chosen != 0 && !ha_repository_is_kept_wal(repository->aside) ? chosen : tli;
	folder->line = malloc(sizeof(HaLine));
	if (folder->line == NULL || !ha_wal_folder_read_line(path_of(folder, of).text, tli, folder->line))
		return ha_fault_lasting(fault,
								"restart the backup server, or copy the history file from the repository's notes "
								"directory",
								"\"%s/%08X.history\" is missing or damaged", path_of(folder, of).text, (unsigned) tli);
	folder->received = (HaLsn) noted[1] << 32 | noted[2];
	if (folder->received > ha_windows_end_of(folder->line, noted[0]))
		folder->received = ha_windows_end_of(folder->line, noted[0]);
	return of == 0 || !ha_repository_is_kept_wal(repository->aside) || find_kept_end(folder, fault);
}

bool
ha_wal_folder_open(HaWalFolder *folder, const HaRepository *repository, const char *below, HaFault *fault)
{
	char *received = ha_files_read(ha_repository_path(repository, "notes/received").text, 64, NULL);
	bool ok = open_folder(folder, repository, below, received, NULL, fault);

	free(received);
	return ok;
}

bool
ha_wal_folder_open_archive(HaWalFolder *folder, const HaRepository *repository, const json_t *listing, HaFault *fault)
{
	return open_folder(folder, repository, "wal", ha_json_text(listing, "received"), listing, fault) &&
		(ha_archive_open(&folder->archive, repository, listing, folder->files, folder->line) ||
		 ha_fault(fault, NULL, "out of memory"));
}

void
ha_wal_folder_close(HaWalFolder *folder)
{
	while (folder->aside_count > 0)
		free(folder->aside[--folder->aside_count]);
	ha_archive_close(&folder->archive);
	free(folder->aside);
	free(folder->files.file);
	free(folder->line);
	folder->files = (HaWalFiles){0};
	folder->line = NULL;
	folder->aside = NULL;
}

HaPath
ha_wal_folder_path(const HaWalFolder *folder, HaWalFile file)
{
	const HaWalFiles *files = &folder->files;
	char name[HA_WAL_FILE_NAME_SIZE];

	file.folder = 0;
	for (size_t i = ha_windows_find(files, file.start); i < files->count && files->file[i].start == file.start; i++)
		file.folder = ha_windows_compare(&files->file[i], &file) == 0 ? files->file[i].folder : file.folder;
	ha_windows_file_name(file, files->segment_bytes, name);
	if (ha_repository_has_stanza(folder->repository) && file.folder == 0)
		return ha_path("%s", name);
	return ha_path("%s/%s", path_of(folder, file.folder).text, name);
}

/* What is missing at the end of a file reads as zeros, which the reader takes for damage in a whole one. */
bool
ha_wal_folder_read(const HaWalFolder *folder, HaWalFile *file, uint8_t *bytes)
{
	int fd = open(ha_wal_folder_path(folder, *file).text, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	size_t used = 0;
	ssize_t got = 0;

	if (fd < 0 && errno == ENOENT && file->partial)
	{
		file->partial = false;
		return ha_wal_folder_read(folder, file, bytes);
	}
	if (fd < 0)
		return false;
	while (used < folder->files.segment_bytes && (got = read(fd, bytes + used, folder->files.segment_bytes - used)) > 0)
		used += (size_t) got;
	close(fd);
	memset(bytes + used, 0, folder->files.segment_bytes - used);
	return got >= 0;
}

/* ---- Reading through ---- */

typedef struct Best
{
	uint8_t *bytes;
	uint8_t *other;
	uint32_t written;
	HaWalFile file;
	bool own;
} Best;

/* Takes the file if it has more than the best so far, and no byte from `end` on. */
static bool
try_file(const HaWalFolder *folder, size_t index, HaLsn end, Best *best, HaFault *fault)
{
	HaWalFile file = folder->files.file[index];
	uint32_t size = folder->files.segment_bytes;
	uint8_t *bytes = best->written == 0 ? best->bytes : best->other;
	uint32_t written = size;

	if (end <= file.start || (best->written > 0 && !best->file.partial))
		return true;
	if (folder->archive.fetcher != NULL && file.folder == 0)
	{
		if (!ha_fetcher_read(folder->archive.fetcher, index, bytes, fault))
			return false;
	}
	else if (!ha_wal_folder_read(folder, &file, bytes))
	{
		memset(bytes, 0, size);
		return errno == ENOENT || ha_file_fault(fault, HA_FILE_READ, ha_wal_folder_path(folder, file).text);
	}
	if (end - file.start < size)
	{
		memset(bytes + (end - file.start), 0, size - (end - file.start));
		file.partial = true;
	}
	if (file.partial)
		written = ha_wal_reader_written(bytes, size);
	if (written <= best->written)
		return true;
	if (bytes != best->bytes)
		memcpy(best->bytes, bytes, size);
	best->written = written;
	best->file = file;
	return true;
}

static bool
try_folder(const HaWalFolder *folder, const HaLine *line, HaLsn start, HaLsn limit, Best *best, HaFault *fault)
{
	const HaWalFiles *files = &folder->files;

	for (size_t i = ha_windows_find(files, start + 1); i-- > 0 && files->file[i].start == start;)
	{
		HaLsn end = ha_windows_end_of(line, files->file[i].tli);

		if (!try_file(folder, i, end < limit ? end : limit, best, fault))
			return false;
	}
	return true;
}

static bool
load(const HaScan *scan, HaLsn start, Best *best, HaFault *fault)
{
	const HaLine *line = scan->wal->line;
	uint32_t size = scan->wal->files.segment_bytes;
	uint32_t written;
	bool ok;

	best->other = malloc(size);
	best->written = 0;
	best->file = (HaWalFile){start, ha_windows_tli_at(line, start + size - 1), true, 0};
	ok = best->other != NULL || ha_fault(fault, NULL, "out of memory");
	if (scan->own == NULL || (start + size > scan->own_end && !scan->own_only))
		ok = ok &&
			try_folder(scan->wal, line, start, scan->wal->kept_end != 0 ? scan->wal->kept_end : UINT64_MAX, best,
					   fault);
	written = best->written;
	if (scan->own != NULL)
		ok = ok && try_folder(scan->own, line, start, scan->own_end, best, fault);
	best->own = best->written > written;
	if (best->written == 0)
		memset(best->bytes, 0, size);
	free(best->other);
	return ok;
}

bool
ha_scan_load(const HaScan *scan, HaLsn start, uint8_t *bytes, HaWalFile *file, HaFault *fault)
{
	Best best = {.bytes = bytes};
	bool ok = load(scan, start, &best, fault);

	*file = best.file;
	return ok;
}

/* A file that is being written can be read in the midst of a write. That passes; damage does not. */
static bool
load_steady(const HaScan *scan, const HaWalReader *reader, Best *best, HaFault *fault)
{
	for (int tries = 1; load(scan, scan->segment, best, fault); tries++)
	{
		HaWalReader trial = *reader;

		trial.spare_bytes = 0;
		if (!best->file.partial || tries == LOAD_TRIES ||
			ha_wal_reader_read(&trial, best->bytes, true, NULL, NULL) != HA_WAL_DAMAGED)
			return true;
		ha_process_pause(10 * HA_US_PER_MS);
	}
	return false;
}

/* The WAL ends in this segment. Is that the present? */
static HaWalEnd
judge_end(const HaScan *scan, HaLsn position, HaFault *fault)
{
	const HaWalFolder *wal = scan->wal;
	HaLsn next = ha_windows_next(&wal->files, wal->line, scan->segment);
	HaWalFile file = {scan->segment, ha_windows_tli_at(wal->line, scan->segment + wal->files.segment_bytes - 1), false,
					  0};
	bool own = scan->own != NULL && position < scan->own_end;

	if (own)
		ha_fault_lasting(fault, NULL, "\"%s\" is missing or damaged", ha_wal_folder_path(scan->own, file).text);
	else if (next == 0 && position < wal->received)
		ha_fault_lasting(fault, NULL, "WAL up to %X/%X was received, but \"%s\" is missing or truncated",
						 HA_LSN_ARGS(wal->received), ha_wal_folder_path(wal, file).text);
	else if (next == 0)
		return HA_WAL_END;
	else if (ha_files_exists(ha_repository_path(wal->repository, "notes/lost-%016" PRIX64, next).text))
		ha_fault_lasting(fault, NULL,
						 "there is a WAL gap from %X/%X to %X/%X: the cluster removed this WAL before the backup "
						 "server received it",
						 HA_LSN_ARGS(position), HA_LSN_ARGS(next));
	else
		ha_fault_lasting(fault, NULL, "there is a WAL gap from %X/%X to %X/%X: \"%s\" is missing",
						 HA_LSN_ARGS(position), HA_LSN_ARGS(next), ha_wal_folder_path(wal, file).text);
	return HA_WAL_DAMAGED;
}

typedef struct Visit
{
	const HaScan *scan;
	int64_t commit_us; /* This is the time of the last commit that was read. */
} Visit;

static bool
visit_record(void *self, const HaWalRecord *record)
{
	Visit *visit = self;

	if (record->kind == HA_WAL_COMMIT)
		visit->commit_us = record->wall_us;
	return visit->scan->visit == NULL || visit->scan->visit(visit->scan->self, record);
}

HaWalEnd
ha_scan_run(HaScan *scan, HaLsn from, HaFault *fault)
{
	const HaRepository *repository = scan->wal->repository;
	Best best = {.bytes = malloc(repository->segment_bytes)};
	HaWalEnd end = HA_WAL_MORE;
	HaWalReader reader;
	HaReadahead ahead;
	Visit visit = {scan, 0};

	ha_wal_reader_begin(&reader, repository->segment_bytes, repository->system_id, from);
	reader.spare = malloc(HA_WAL_SPARE_BYTES);
	reader.spare_bytes = reader.spare != NULL ? HA_WAL_SPARE_BYTES : 0;
	ha_readahead_begin(&ahead, &scan->wal->archive, from, scan->until_lsn, scan->until_us);
	while (end == HA_WAL_MORE)
	{
		scan->segment = reader.position - reader.position % repository->segment_bytes;
		end = HA_WAL_DAMAGED;
		ha_readahead_advance(&ahead, scan->segment);
		if (best.bytes == NULL || ha_process_interrupted())
			ha_fault(fault, NULL, best.bytes == NULL ? "out of memory" : "interrupted");
		else if (!load_steady(scan, &reader, &best, fault))
			break;
		else if ((end = ha_wal_reader_read(&reader, best.bytes, best.file.partial, visit_record, &visit)) == HA_WAL_END)
			end = judge_end(scan, reader.position, fault);
		else if (end == HA_WAL_DAMAGED)
			ha_fault_lasting(fault, NULL, "\"%s\" is damaged near %X/%X",
							 ha_wal_folder_path(best.own ? scan->own : scan->wal, best.file).text,
							 HA_LSN_ARGS(reader.position));
		else if (end == HA_WAL_MORE && ha_readahead_is_past_time(&ahead, scan->segment, visit.commit_us))
			end = HA_WAL_STOPPED;
	}
	free(reader.spare);
	free(best.bytes);
	return end;
}

/* ---- The first record of a timeline ---- */

HaFirstRecord
ha_wal_folder_first_record(const HaWalFolder *folder, HaTli tli)
{
	uint32_t size = folder->files.segment_bytes;
	HaFirstRecord first = {0};

	for (uint32_t i = 1; i < folder->line->count; i++)
		first.lsn = folder->line->tli[i] == tli ? folder->line->begin[i] : first.lsn;
	for (int partial = 1; first.lsn != 0 && first.count == 0 && partial >= 0; partial--)
	{
		HaWalFile file = {first.lsn - first.lsn % size, tli, partial, 0};
		int fd = open(ha_wal_folder_path(folder, file).text, O_RDONLY | O_CLOEXEC);
		ssize_t got = pread(fd, first.byte, sizeof(first.byte), (off_t) (first.lsn % size));

		first.count = got > 0 ? ha_wal_reader_written(first.byte, (uint32_t) got) : 0;
		close(fd);
	}
	return first;
}

static bool
stop_at_once(void *self, const HaWalRecord *record)
{
	(void) self;
	(void) record;
	return false;
}

bool
ha_wal_folder_begins_otherwise(const HaWalFolder *folder, HaTli tli, const uint8_t *bytes, size_t count)
{
	HaFirstRecord own = ha_wal_folder_first_record(folder, tli);

	return memcmp(own.byte, bytes, count < own.count ? count : own.count) != 0 &&
		ha_scan_run(&(HaScan){.wal = folder, .visit = stop_at_once}, own.lsn, HA_FAULT_IGNORED) == HA_WAL_STOPPED;
}
