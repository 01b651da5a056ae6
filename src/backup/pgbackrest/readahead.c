/*
 * readahead.c: see readahead.h.
 */
#include "backup/pgbackrest/readahead.h"

#include "common/clock.h"
#include "common/moment.h"

#define TELL_EVERY_US (5 * HA_SECOND_US)

/* Where the end is unknown, one file is fetched in advance for so many that were read, which limits the waste. */
#define FILES_PER_GUESS 6

/* The second segment shows a slower clock that a new leader brought at the end of the first. */
#define LATE_SEGMENTS 2

/* Without a time from the storage the result is the segment at which the search began. */
static HaLsn
guess_end_by_time(const HaReadahead *ahead, HaLsn first, HaLsn end)
{
	HaLsn size = ahead->archive->files.segment_bytes;

	for (HaLsn start = first; start < end; start += size)
	{
		int64_t archived_us = ha_archive_time(ahead->archive, start);

		if (archived_us == 0)
			return start;
		if (archived_us > ahead->until_us)
			return end - start > LATE_SEGMENTS * size ? start + LATE_SEGMENTS * size : end;
	}
	return end;
}

/* The catalog's own short scans name no limit. They stay quiet, because the backup server repeats them all day. */
void
ha_readahead_begin(HaReadahead *ahead, const HaArchive *archive, HaLsn from, HaLsn until_lsn, int64_t until_us)
{
	uint32_t size = archive->files.segment_bytes;
	HaLsn first;
	HaLsn end;

	*ahead = (HaReadahead){.archive = archive};
	if (archive->fetcher == NULL)
		return;
	ahead->expected = first = from - from % size;
	if (until_lsn == 0 && until_us == 0)
		return;
	ahead->until_us = until_us != INT64_MAX ? until_us : 0;
	ahead->tells = !archive->quiet;
	end = ha_windows_reach(&archive->files, archive->line, first);
	if (until_lsn != 0 && until_lsn < end)
		end = until_lsn > first ? until_lsn + -until_lsn % size : first;
	ahead->expected = ahead->until_us != 0 ? guess_end_by_time(ahead, first, end) : end;
	ahead->wanted = ha_archive_count_unfetched(archive, first, ahead->expected);
	ahead->began_us = ahead->told_us = ha_clock_now().mono_us;
	if (ahead->tells && ahead->wanted > HA_FETCHER_PROCESSES)
		ha_repository_say(archive->repository, "fetching about %d WAL files", ahead->wanted);
}

static void
tell_progress(HaReadahead *ahead)
{
	const HaRepository *repository = ahead->archive->repository;
	HaUs now_us = ha_clock_now().mono_us;
	int left = ahead->wanted - ahead->fetched;

	if (!ahead->tells || ahead->fetched == 0 || now_us - ahead->told_us < TELL_EVERY_US)
		return;
	ahead->told_us = now_us;
	if (left <= 0)
		ha_repository_say(repository, "fetching WAL: %d files so far", ahead->fetched);
	else if (ahead->fetched < HA_FETCHER_PROCESSES) /* The first files arrive together, so they show no rate. */
		ha_repository_say(repository, "fetching WAL: %d of about %d files", ahead->fetched, ahead->wanted);
	else
		ha_repository_say(repository, "fetching WAL: %d of about %d files; about %s left", ahead->fetched,
						  ahead->wanted, ha_moment_length((now_us - ahead->began_us) / ahead->fetched * left).text);
}

void
ha_readahead_advance(HaReadahead *ahead, HaLsn segment)
{
	const HaArchive *archive = ahead->archive;
	uint32_t size = archive->files.segment_bytes;
	HaLsn until = ahead->expected;

	if (archive->fetcher == NULL)
		return;
	if (segment >= ahead->expected)
		until = segment + size + (segment - ahead->expected) / size / FILES_PER_GUESS * size;
	for (int i = 0; i < HA_FETCHER_PROCESSES && segment + (HaLsn) i * size < until; i++)
	{
		size_t index = ha_archive_find(archive, segment + (HaLsn) i * size);

		if (index == archive->files.count)
			break;
		ha_fetcher_prefetch(archive->fetcher, index);
	}
	tell_progress(ahead);
	ahead->fetched += ha_archive_count_unfetched(archive, segment, segment + size);
}

/*
 * Neither clock is enough alone: the leader's may have been ahead and been set back later, and the storage gets a file
 * late when archiving lags.
 */
bool
ha_readahead_is_past_time(HaReadahead *ahead, HaLsn segment, int64_t commit_us)
{
	bool late = ahead->until_us != 0 && commit_us > ahead->until_us &&
		ha_archive_time(ahead->archive, segment) > ahead->until_us;

	ahead->late_segments = late ? ahead->late_segments + 1 : 0;
	return ahead->late_segments >= LATE_SEGMENTS;
}
