/*
 * replicate.c: see replicate.h.
 */
#include "runtime/server/compat.h"

#include "activity/server/replicate.h"

#include <limits.h>
#include <unistd.h>

#include "access/xlog.h"
#include "activity/query.h"
#include "activity/segment.h"
#include "common/clock.h"
#include "fence/server/gate.h"
#include "runtime/server/monitor_ask.h"
#include "runtime/server/shmem.h"
#include "runtime/server/sql_function.h"
#include "runtime/server/workers.h"
#include "utils/builtins.h"

#define RECORD_HEAD "pg_haops activity 1" /* then the origin with a zero byte, and blocks */
#define EXPORT_BYTES (2 * 1024 * 1024)
#define FETCH_LIMIT_MS 2000
#define EXPORT_SQL \
	"SELECT encode(string_agg(haops_internal.history_export(kind::int - 1, after_ms), '' ORDER BY kind), 'hex')" \
	" FROM unnest($1::bigint[]) WITH ORDINALITY AS received (after_ms, kind)"

HA_SQL_FUNCTION(ha_api_history_export);

void
ha_activity_check_write(bool ok)
{
	static bool reported = false;

	if (!ok && !reported)
		ereport(WARNING, errcode_for_file_access(),
				errmsg("pg_haops: could not write to directory \"%s\": %m", HA_ACTIVITY_DIRECTORY),
				errdetail("The history of sessions and statements will have a gap."));
	reported = !ok;
}

static void
replay(const char *origin, size_t size)
{
	size_t skip = strnlen(origin, size) + 1;

	if (skip < size)
		ha_activity_check_write(ha_activity_receive(HA_ACTIVITY_DIRECTORY, origin, origin + skip, size - skip));
}

const HaWalSubject ha_activity_wal_subject = {RECORD_HEAD, .replay = replay};

const char *
ha_activity_own_name(void)
{
	static char name[HA_ACTIVITY_ORIGIN_SIZE];
	static HaStatus status;
	char host[HOST_NAME_MAX + 1] = "localhost";

	if (name[0] != '\0')
		return name;
	if (!ha_preflight_member)
	{
		(void) gethostname(host, sizeof(host));
		snprintf(name, sizeof(name), "%s:%d", host, PostPortNumber);
	}
	else if (ha_shmem_status(&status) && status.has_config && ha_config_member(&status.config, status.id) != NULL)
		strlcpy(name, ha_config_member(&status.config, status.id)->name, sizeof(name));
	return name[0] != '\0' ? name : NULL;
}

bool
ha_activity_may_log(void)
{
	HaGateView view;

	return !RecoveryInProgress() && (!ha_preflight_member || ha_gate_look(&view) == HA_GATE_OPEN);
}

void
ha_activity_log(const char *origin, const void *blocks, size_t size)
{
	if (size == 0)
		return;
	ha_wal_format_begin(RECORD_HEAD);
	XLogRegisterData((char *) origin, (int) strlen(origin) + 1);
	XLogRegisterData((char *) blocks, (int) size);
	XLogSetAsyncXactLSN(ha_wal_format_insert());
}

void
ha_activity_export(const char *origin, HaActivityKind kind, int64 after_ms, StringInfo blocks)
{
	int64 now_ms = ha_clock_wall_us() / 1000;
	int limit = blocks->len + EXPORT_BYTES;
	HaActivitySegment segment = ha_activity_segment(origin, kind, Min(Max(after_ms, now_ms - HA_DAY_MS), now_ms) + 1);

	for (; segment.start_ms <= now_ms && blocks->len < limit; segment.start_ms = ha_activity_segment_end_ms(&segment))
	{
		HaActivityBlock block;
		size_t size;
		void *data = ha_activity_segment_read(HA_ACTIVITY_DIRECTORY, &segment, &size);

		for (size_t offset = 0; blocks->len < limit && ha_activity_block_next(data, size, &offset, &block);)
		{
			if (block.to_ms > after_ms && ha_activity_block_is_intact(&block))
				appendBinaryStringInfo(blocks, (const char *) block.data, (int) block.size);
		}
		free(data);
	}
}

/* haops_internal.history_export(integer, bigint) */
Datum
ha_api_history_export(PG_FUNCTION_ARGS)
{
	StringInfoData blocks;

	initStringInfo(&blocks);
	if (PG_GETARG_UINT32(0) < HA_ACTIVITY_KINDS && ha_activity_own_name() != NULL)
		ha_activity_export(ha_activity_own_name(), PG_GETARG_UINT32(0), PG_GETARG_INT64(1), &blocks);
	PG_RETURN_BYTEA_P(cstring_to_text_with_len(blocks.data, blocks.len));
}

/* The end of the newest block of the last day, or 0. One from a clock that was far ahead does not count. */
static int64
received_until_ms(const char *origin, HaActivityKind kind)
{
	int64 now_ms = ha_clock_wall_us() / 1000;
	int64 file_ms = ha_activity_layout[kind].file_ms;
	int64 until_ms = 0;

	for (int64 at_ms = now_ms + file_ms; until_ms == 0 && at_ms >= now_ms - HA_DAY_MS; at_ms -= file_ms)
	{
		HaActivitySegment segment = ha_activity_segment(origin, kind, at_ms);

		until_ms = ha_activity_segment_last(HA_ACTIVITY_DIRECTORY, &segment).to_ms;
	}
	return until_ms;
}

/* What is missed now comes with the next try, and is a gap until then. */
static void
fetch_from(const HaMember *member, const char *database)
{
	StringInfoData until;
	HaFault fault;
	char *answer;
	size_t size;

	initStringInfo(&until);
	for (HaActivityKind kind = 0; kind < HA_ACTIVITY_KINDS; kind++)
		appendStringInfo(&until, "%s" INT64_FORMAT, kind > 0 ? "," : "{", received_until_ms(member->name, kind));
	appendStringInfoChar(&until, '}');
	answer = ha_monitor_ask(member, database, HA_SQL(EXPORT_SQL, until.data), FETCH_LIMIT_MS, &fault);
	if (answer == NULL)
		return;
	size = hex_decode(answer, strspn(answer, "0123456789abcdef") / 2 * 2, answer);
	if (ha_activity_may_log())
	{
		bool stored = ha_activity_receive(HA_ACTIVITY_DIRECTORY, member->name, answer, size);

		ha_activity_check_write(stored);
		if (stored)
			ha_activity_log(member->name, answer, size);
	}
	pfree(answer);
}

void
ha_activity_fetch(const char *database)
{
	static HaStatus status;

	if (!ha_preflight_member || !ha_shmem_status(&status) || !status.has_config)
		return;
	for (uint32 i = 0; i < status.summary_count && ha_activity_may_log(); i++)
	{
		const HaMember *member = ha_config_member(&status.config, status.summary[i].id);

		if (member != NULL && member->id != status.id && (member->flags & HA_MEMBER_DATA) != 0 &&
			status.summary[i].seen_ms <= status.election_timeout_ms)
			fetch_from(member, database);
	}
}
