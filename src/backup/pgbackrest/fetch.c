/*
 * fetch.c: see fetch.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/pgbackrest/command.h"
#include "backup/pgbackrest/fetch.h"
#include "backup/pgbackrest/scratch.h"
#include "backup/pgbackrest/worker.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"
#include "common/signals.h"
#include "pgtools/pure/wal_reader.h"

#define FETCH_US (600 * HA_SECOND_US)
#define FILE_BYTES_MAX ((size_t) 1 << 30)
#define TURN_US (2 * HA_US_PER_MS)
#define NO_FILE SIZE_MAX

typedef enum FileState
{
	FILE_ABSENT,
	FILE_FETCHING,
	FILE_FAILED,
	FILE_FETCHED, /* The file is on disk, but it is not kept. */
	FILE_KEPT
} FileState;

typedef struct File
{
	FileState state;
	uint32_t kept_bytes;
	HaFault *fault; /* A failure is reported only when the file is read, because it may never be needed. */
} File;

struct HaFetcher
{
	const HaRepository *repository;
	HaWalFiles files;
	File *file;
	HaScratch scratch;
	HaWorker worker[HA_FETCHER_PROCESSES];
	size_t worker_file[HA_FETCHER_PROCESSES];
	size_t last_read; /* This file stays even without room, because the next scan often begins in it. */
	uint64_t kept_bytes;
	bool told_full;
	int fetched_count;
	HaUs busy_us;
	HaUs last_end_us;
};

typedef struct Request
{
	const HaRepository *repository;
	HaPath path; /* Its last part is the name of the file. */
} Request;

static bool
run_archive_get(const void *self, HaFault *fault)
{
	const Request *request = self;
	const char *name = strrchr(request->path.text, '/') + 1;
	HaPath data = ha_path("--pg1-path=%s/notes", request->repository->directory);
	const char *const arguments[] = {"archive-get",		 data.text, "--reset-pg1-host", "--no-archive-async", name,
									 request->path.text, NULL};

	if (ha_pgbackrest_succeeds(request->repository, arguments, FETCH_US, fault))
		return true;
	ha_fault_prefix(fault, "%s: ", name);
	ha_files_discard(request->path.text);
	return false;
}

char *
ha_pgbackrest_fetch(const HaRepository *repository, const char *name, size_t *count, HaFault *fault)
{
	Request request = {.repository = repository};
	HaScratch scratch;
	char *bytes = NULL;

	if (!ha_scratch_make(&scratch, repository, fault))
		return NULL;
	request.path = ha_path("%s/%s", scratch.path.text, name);
	if (run_archive_get(&request, fault) && (bytes = ha_files_read(request.path.text, FILE_BYTES_MAX, count)) == NULL)
		ha_file_fault(fault, HA_FILE_READ, request.path.text);
	ha_scratch_remove(&scratch);
	return bytes;
}

/* ---- The processes ---- */

static HaPath
path_of(const HaFetcher *fetcher, size_t index)
{
	char name[HA_WAL_FILE_NAME_SIZE];

	ha_windows_file_name(fetcher->files.file[index], fetcher->files.segment_bytes, name);
	return ha_path("%s/%s", fetcher->scratch.path.text, name);
}

static void
collect_workers(HaFetcher *fetcher)
{
	for (int i = 0; i < HA_FETCHER_PROCESSES; i++)
	{
		HaWorker *worker = &fetcher->worker[i];
		File *file = &fetcher->file[fetcher->worker_file[i]];
		HaUs from_us = worker->child.began_us > fetcher->last_end_us ? worker->child.began_us : fetcher->last_end_us;
		HaFault fault = {.text = ""};

		if (worker->fault == NULL || ha_worker_runs(worker))
			continue;
		fetcher->last_end_us = ha_clock_now().mono_us;
		fetcher->busy_us += fetcher->last_end_us - from_us;
		fetcher->fetched_count++;
		file->state = ha_worker_end(worker, &fault) ? FILE_FETCHED : FILE_FAILED;
		if (file->state == FILE_FAILED && (file->fault = malloc(sizeof(fault))) != NULL)
			*file->fault = fault;
	}
}

/* The file stays absent without a fault if all processes are busy. */
static bool
begin_fetch(HaFetcher *fetcher, size_t index, HaFault *fault)
{
	if (fetcher->scratch.path.text[0] == '\0' && !ha_scratch_make(&fetcher->scratch, fetcher->repository, fault))
		return false;
	for (int i = 0; i < HA_FETCHER_PROCESSES && fetcher->file[index].state == FILE_ABSENT; i++)
	{
		if (fetcher->worker[i].fault != NULL)
			continue;
		if (!ha_worker_begin(&fetcher->worker[i], run_archive_get,
							 &(Request){fetcher->repository, path_of(fetcher, index)}, fault))
			return false;
		fetcher->worker_file[i] = index;
		fetcher->file[index].state = FILE_FETCHING;
	}
	return true;
}

static bool
has_room(const HaFetcher *fetcher, uint64_t bytes)
{
	HaPath wal = ha_repository_path(fetcher->repository, "wal");
	uint64_t space = ha_files_space(wal.text);

	return (space == 0 && errno == ENOTSUP) || space >= ha_repository_reserve(wal.text) + bytes;
}

void
ha_fetcher_prefetch(HaFetcher *fetcher, size_t index)
{
	collect_workers(fetcher);
	if (fetcher->file[index].state == FILE_ABSENT &&
		has_room(fetcher, (uint64_t) HA_FETCHER_PROCESSES * fetcher->files.segment_bytes))
		(void) begin_fetch(fetcher, index, HA_FAULT_IGNORED);
}

/* Each process has a time limit, so this wait ends. */
static bool
await_file(HaFetcher *fetcher, size_t index, HaFault *fault)
{
	File *file = &fetcher->file[index];

	for (collect_workers(fetcher); file->state < FILE_FAILED; collect_workers(fetcher))
	{
		if (!begin_fetch(fetcher, index, fault))
			return false;
		if (!ha_process_pause(TURN_US))
			return ha_fault(fault, NULL, "interrupted");
	}
	if (file->state != FILE_FAILED)
		return true;
	if (file->fault == NULL)
		ha_fault(fault, NULL, "out of memory");
	else
		*fault = *file->fault;
	free(file->fault);
	*file = (File){FILE_ABSENT};
	return false;
}

/* ---- The files ---- */

static bool
read_file(const char *path, uint8_t *bytes, size_t size, HaFault *fault)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t got = fd >= 0 ? 0 : -1;
	size_t used = 0;

	while (fd >= 0 && used < size && (got = read(fd, bytes + used, size - used)) > 0)
		used += (size_t) got;
	if (got < 0)
		ha_file_fault(fault, HA_FILE_READ, path);
	if (fd >= 0)
		close(fd);
	memset(bytes + used, 0, size - used);
	return got >= 0;
}

/* A file that archive_timeout has ended consists mostly of zeros, which take no space once they are a hole. */
static void
keep_file(HaFetcher *fetcher, size_t index, const uint8_t *bytes)
{
	uint32_t written = ha_wal_reader_written(bytes, fetcher->files.segment_bytes);
	HaPath path = path_of(fetcher, index);

	if (has_room(fetcher, fetcher->kept_bytes + written))
	{
		if (truncate(path.text, written) != 0 || truncate(path.text, fetcher->files.segment_bytes) != 0)
			return;
		fetcher->file[index] = (File){FILE_KEPT, written, NULL};
		fetcher->kept_bytes += written;
	}
	else if (!fetcher->told_full && fetcher->fetched_count > HA_FETCHER_PROCESSES)
	{
		/* The backup server reads a few files at each listing, which must not fill its log. */
		fetcher->told_full = true;
		ha_repository_say(fetcher->repository,
						  "\"%s\" has room to keep only %s of fetched WAL; the rest is fetched again when needed",
						  fetcher->repository->directory, ha_moment_size(fetcher->kept_bytes).text);
	}
}

void
ha_fetcher_discard(HaFetcher *fetcher, size_t index)
{
	if (fetcher->file[index].state < FILE_FETCHED)
		return;
	ha_files_discard(path_of(fetcher, index).text);
	fetcher->kept_bytes -= fetcher->file[index].kept_bytes;
	fetcher->file[index] = (File){FILE_ABSENT};
}

bool
ha_fetcher_read(HaFetcher *fetcher, size_t index, uint8_t *bytes, HaFault *fault)
{
	if (fetcher->last_read != NO_FILE && fetcher->last_read != index &&
		fetcher->file[fetcher->last_read].state != FILE_KEPT)
		ha_fetcher_discard(fetcher, fetcher->last_read);
	fetcher->last_read = index;
	if (!await_file(fetcher, index, fault) ||
		!read_file(path_of(fetcher, index).text, bytes, fetcher->files.segment_bytes, fault))
		return false;
	if (fetcher->file[index].state != FILE_KEPT)
		keep_file(fetcher, index, bytes);
	return true;
}

HaPath
ha_fetcher_kept_path(const HaFetcher *fetcher, size_t index)
{
	return fetcher->file[index].state == FILE_KEPT ? path_of(fetcher, index) : (HaPath){""};
}

double
ha_fetcher_rate(const HaFetcher *fetcher)
{
	if (fetcher == NULL || fetcher->fetched_count < HA_FETCHER_PROCESSES || fetcher->busy_us <= 0)
		return 0;
	return (double) fetcher->fetched_count * fetcher->files.segment_bytes * HA_SECOND_US / (double) fetcher->busy_us;
}

HaFetcher *
ha_fetcher_open(const HaRepository *repository, HaWalFiles files)
{
	HaFetcher *fetcher = malloc(sizeof(HaFetcher));
	File *file = calloc(files.count + 1, sizeof(File));

	if (fetcher == NULL || file == NULL)
	{
		free(fetcher);
		free(file);
		return NULL;
	}
	*fetcher = (HaFetcher){.repository = repository, .files = files, .file = file, .last_read = NO_FILE};
	return fetcher;
}

void
ha_fetcher_close(HaFetcher *fetcher)
{
	if (fetcher == NULL)
		return;
	for (int i = 0; i < HA_FETCHER_PROCESSES; i++)
	{
		if (fetcher->worker[i].fault != NULL)
			(void) ha_worker_end(&fetcher->worker[i], HA_FAULT_IGNORED);
	}
	ha_scratch_remove(&fetcher->scratch);
	for (size_t i = 0; i < fetcher->files.count; i++)
		free(fetcher->file[i].fault);
	free(fetcher->file);
	free(fetcher);
}
