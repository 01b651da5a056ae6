/*
 * prewarm_job.c: of prewarm.h, reads blocks of one database into the shared buffers.
 *
 * Without a lock, a block could be read while replay truncates its relation. With a lock or a snapshot, replay could
 * have to wait. So each transaction reads only a few blocks, and none waits for a lock. That is also why this does not
 * call pg_prewarm, which would have to be installed in each database.
 */
#include "prewarm/server/prewarm.h"

#include "access/relation.h"
#include "access/xact.h"
#include "common/clock.h"
#include "libpq/pqformat.h"
#include "prewarm/server/hot_blocks.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/guc.h"
#include "utils/rel.h"
#include HA_FILE_MAP_HEADER

#define BLOCKS_IN_TRANSACTION 32
#define TRANSACTION_US (5 * HA_US_PER_MS)

/* The alert rules of other databases wait for this job. */
#define JOB_US (500 * HA_US_PER_MS)

static bool spares_buffers;

/* The relation may have got another file before it was locked. This function returns NULL if it is not to be had. */
static Relation
open_relation(const HaBlock *block)
{
	Oid oid = ha_relation_of_file(block->tablespace, block->file);
	Relation relation;

	if (!OidIsValid(oid) || !ConditionalLockRelationOid(oid, AccessShareLock) ||
		ha_relation_of_file(block->tablespace, block->file) != oid)
		return NULL;
	relation = try_relation_open(oid, NoLock);
	if (relation == NULL || RelationIsPermanent(relation))
		return relation;
	relation_close(relation, NoLock);
	return NULL;
}

/* The blocks are of one fork. This function returns how many of them it has got through, which is at least one. */
static int
read_blocks(Relation relation, const HaBlock *block, int count)
{
	HaUs until_us = ha_clock_boot_us() + TRANSACTION_US;
	ForkNumber fork = block->fork;
	BlockNumber size = 0;

	if (smgrexists(RelationGetSmgr(relation), fork))
		size = RelationGetNumberOfBlocksInFork(relation, fork);
	for (int i = 0; i < count && block[i].number < size; i++)
		(void) PrefetchBuffer(relation, fork, block[i].number);
	if (spares_buffers)
		return count;

	/* These reads are not the application's. With track_counts off, a wrong checksum would not be counted either. */
	relation->pgstat_enabled = false;
	relation->pgstat_info = NULL;
	for (int i = 0; i < count && block[i].number < size; i++)
	{
		ReleaseBuffer(ReadBufferExtended(relation, fork, block[i].number, RBM_NORMAL, NULL));
		if (ha_clock_boot_us() > until_us)
			return i + 1;
	}
	return count;
}

static int
run_transaction(const HaBlock *block, int left)
{
	int count = 1;
	Relation relation;

	while (count < Min(left, BLOCKS_IN_TRANSACTION) && ha_block_is_in_same_fork(block, &block[count]))
		count++;
	StartTransactionCommand();
	relation = open_relation(block);
	if (relation != NULL)
	{
		count = read_blocks(relation, block, count);
		relation_close(relation, NoLock);
	}
	CommitTransactionCommand();
	return count;
}

void
ha_prewarm_job(StringInfo request, StringInfo reply)
{
	int count = (request->len - 1) / (int) sizeof(HaBlock);
	HaBlock *block = palloc(count * sizeof(HaBlock));
	HaUs until_us = ha_clock_boot_us() + JOB_US;
	int done = 0;

	spares_buffers = pq_getmsgbyte(request);
	pq_copymsgbytes(request, (char *) block, count * (int) sizeof(HaBlock));
	SetConfigOption("track_io_timing", "off", PGC_SUSET, PGC_S_SESSION);
	do
	{
		CHECK_FOR_INTERRUPTS();
		done += run_transaction(&block[done], count - done);
	} while (done < count && ha_clock_boot_us() < until_us && RecoveryInProgress());
	pq_sendint32(reply, done);
}
