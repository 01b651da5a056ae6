/*
 * prewarm.c: see prewarm.h.
 */
#include "prewarm/server/prewarm.h"

#include "access/xlogrecovery.h"
#include "common/clock.h"
#include "jobs/server/jobs.h"
#include "libpq/pqformat.h"
#include "pgtools/login.h"
#include "prewarm/server/hot_blocks.h"
#include "prewarm/server/readers.h"
#include "replication/walreceiver.h"
#include "runtime/server/intervals.h"
#include "runtime/server/monitor_ask.h"
#include "runtime/server/workers.h"
#include "utils/builtins.h"
#include "utils/guc.h"

#define ASK_LIMIT_MS 3000
#define FIRST_LOOK_US (10000 * HA_US_PER_MS)

/* Together these limit the reading to 64 MB a second. */
#define BLOCKS_IN_JOB (64 * 1024 * 1024 / BLCKSZ)
#define JOB_EVERY_US (1000 * HA_US_PER_MS)

/* A job is not started for fewer blocks, and neither is a round. */
#define FEW_BLOCKS 64

/* A round begins when the leader has read or written this share of the buffers. */
#define CHANGE_SHARE 0.01

/* Replay and the monitor need the rest of the buffers. */
#define ROOM_SHARE 0.95

/* Replay that is so far behind gets the disk for itself. */
#define BEHIND_BYTES ((uint64) 16 << 20)

#define CHANGE_SQL \
	"SELECT (sum(pg_stat_get_db_blocks_fetched(oid) - pg_stat_get_db_blocks_hit(oid))" \
	" + (pg_current_wal_lsn() - '0/0') / current_setting('block_size')::integer)::bigint" \
	" FROM pg_database HAVING NOT pg_is_in_recovery()"

typedef struct Round
{
	bool is_under_way;
	bool spares_readers;
	int next_part;
	int room;		  /* So many more of the leader's blocks may be kept here. */
	HaBlocks missing; /* These are of the last part. */
	int done;
	int posted; /* The job under way has so many blocks after those that are done. */
	int read;
} Round;

static bool is_on = true;
static Round current;
static HaUs due_us;

/* The last round began with this leader, and this answer to CHANGE_SQL. */
static HaTerm followed_term;
static int64 followed_change;

void
ha_prewarm_define(void)
{
	DefineCustomBoolVariable("pg_haops.prewarm", "Keeps the leader's cached blocks in this standby's shared buffers.",
							 "This applies only to a member that can become the leader, and needs pg_haops.monitor.",
							 &is_on, true, PGC_SIGHUP, 0, NULL, NULL, NULL);
}

/* ---- When ---- */

static const HaMember *
leader_to_follow(HaStatus *status)
{
	if (!is_on || !ha_preflight_member || !RecoveryInProgress() || !ha_shmem_status(status) || !status->has_config ||
		status->role != HA_ROLE_FOLLOWER || !ha_config_may_lead(&status->config, status->id))
		return NULL;
	return ha_config_member(&status->config, status->leader);
}

static bool
replay_is_behind(void)
{
	return GetWalRcvFlushRecPtr(NULL, NULL) > GetXLogReplayRecPtr(NULL) + BEHIND_BYTES;
}

static void
consider_round(const HaMember *leader, HaTerm term)
{
	const char *answer = ha_monitor_ask(leader, HA_LOGIN_DATABASE, HA_SQL(CHANGE_SQL), ASK_LIMIT_MS, HA_FAULT_IGNORED);
	int64 change;

	if (answer == NULL || answer[0] == '\0')
		return;
	change = strtoi64(answer, NULL, 10);
	if (term == followed_term && llabs(change - followed_change) < Max(FEW_BLOCKS, (int64) (CHANGE_SHARE * NBuffers)))
		return;
	followed_term = term;
	followed_change = change;
	current = (Round){.is_under_way = true,
					  .spares_readers = ha_readers_are_present(),
					  .room = (int) (ROOM_SHARE * NBuffers)};
}

/* ---- A round ---- */

static void
forget_part(void)
{
	if (current.missing.block != NULL)
		pfree(current.missing.block);
	current.missing = (HaBlocks){0};
	current.done = 0;
}

/* To make room, a large round can have evicted some of its own blocks. So it is repeated, as is a broken one. */
static void
end_round(bool is_complete)
{
	if (!is_complete || current.read > Max(FEW_BLOCKS, CHANGE_SHARE * NBuffers))
		followed_term = 0;
	forget_part();
	current = (Round){0};
}

/* Blocks that are here already use up room, too. So if it is short, each round stops at the same place. */
static void
keep_missing(HaBlocks blocks)
{
	HaBlocks *missing = &current.missing;

	missing->block = MemoryContextAlloc(TopMemoryContext, blocks.count * sizeof(HaBlock));
	for (const HaBlock *block = blocks.block; block < blocks.block + blocks.count && current.room > 0; block++)
	{
		if (!ha_block_is_cached(block))
			missing->block[missing->count++] = *block;
		current.room--;
	}
}

static void
fetch_part(const HaMember *leader)
{
	HaSql sql = HA_SQL(HA_HOT_BLOCKS_SQL, psprintf("%d", current.next_part++));
	const char *answer = "";

	forget_part();
	if (current.room > 0)
		answer = ha_monitor_ask(leader, HA_LOGIN_DATABASE, sql, ASK_LIMIT_MS, HA_FAULT_IGNORED);
	if (answer == NULL || answer[0] == '\0')
		end_round(answer != NULL);
	else
		keep_missing(ha_hot_blocks_read(answer));
}

static const HaDatabase *
database_of(const HaBlock *block)
{
	const HaDatabaseList *list = ha_job_databases();

	return bsearch(&block->database, list->database, list->count, sizeof(HaDatabase), oid_cmp);
}

/* This function returns false if nothing of this part is left for a job. */
static bool
post_job(void)
{
	while (current.done < current.missing.count)
	{
		HaBlock *first = &current.missing.block[current.done];
		const HaDatabase *database = database_of(first);
		int count = 1;

		while (count < BLOCKS_IN_JOB && current.done + count < current.missing.count &&
			   first[count].database == first->database)
			count++;
		if (database != NULL && count >= FEW_BLOCKS)
		{
			StringInfo request = makeStringInfo();

			pq_sendbyte(request, current.spares_readers);
			appendBinaryStringInfo(request, (const char *) first, count * (int) sizeof(HaBlock));
			if (ha_job_post(HA_JOB_PREWARM, database->oid, NameStr(database->name), "ha_prewarm_job", request))
				current.posted = count;
			return true;
		}
		current.done += count;
	}
	return false;
}

/* The blocks of a job that has failed are passed over. This function returns false while the job runs. */
static bool
take_reply(void)
{
	StringInfoData reply;
	HaJobState state = ha_job_reply(HA_JOB_PREWARM, &reply);
	int count = current.posted;

	if (state == HA_JOB_POSTED)
		return false;
	if (state == HA_JOB_DONE)
	{
		count = (int) pq_getmsgint(&reply, sizeof(int32));
		if (!current.spares_readers)
			current.read += count;
	}
	else if (state == HA_JOB_FAILED)
		ereport(LOG, errmsg("pg_haops: could not prewarm the cache: %s", reply.data));
	current.done += count;
	current.posted = 0;
	return true;
}

void
ha_prewarm_turn(void)
{
	static HaStatus status;
	HaUs look_us = ha_interval_us(HA_INTERVAL_PREWARM);
	HaUs now_us = ha_clock_boot_us();
	const HaMember *leader;

	if (due_us == 0)
		due_us = now_us + Min(FIRST_LOOK_US, look_us);
	if ((current.posted > 0 && !take_reply()) || now_us < due_us)
		return;
	leader = leader_to_follow(&status);
	if (current.is_under_way && (leader == NULL || status.term != followed_term))
		end_round(false);
	if (leader == NULL || replay_is_behind())
		return;
	due_us = now_us + JOB_EVERY_US;
	if (!current.is_under_way)
		consider_round(leader, status.term);
	if (current.is_under_way && !post_job())
		fetch_part(leader);
	if (!current.is_under_way)
		due_us = now_us + look_us;
}
