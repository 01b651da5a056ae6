/*
 * lineage.c: see lineage.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/lineage.h"

#include "common/hashfn.h"
#include "port/pg_bitutils.h"

/* This hash table has the latest change that has made a version at each place. */
typedef struct Makers
{
	const HaWork *work;
	uint32 *slot;
	uint32 size;
} Makers;

/* Returns an empty slot if no change has made a version at this place. */
static uint32 *
find_slot(const Makers *makers, const HaWalRelation *relation, HaWalTid tid)
{
	uint32 at = murmurhash32(hash_combine(murmurhash32(relation->file), murmurhash32(tid.block) + tid.offset));

	for (; makers->slot[at % makers->size] != 0; at++)
	{
		const HaChange *maker = ha_work_change(makers->work, makers->slot[at % makers->size]);

		if (maker->new.block == tid.block && maker->new.offset == tid.offset &&
			memcmp(&maker->relation, relation, sizeof(*relation)) == 0)
			break;
	}
	return &makers->slot[at % makers->size];
}

/* Another transaction may have aborted, so its change does not end the version. */
static void
continue_row(const HaWork *work, HaChange *earlier, HaChange *change)
{
	if (earlier->is_ended)
		return;
	change->row = earlier->row;
	change->follows_export = earlier->follows_export || earlier->commit != 0;
	if (change->commit == 0)
		return;
	earlier->is_ended = true;
	if (earlier->commit == change->commit || (earlier->commit != 0 && work->direction == HA_ROWS_UNDO))
	{
		earlier->is_superseded = true;
		change->first = earlier->first;
	}
}

/* A row that moves to another partition is deleted, and is then the next row that its transaction inserts. */
void
ha_lineage_trace(const HaWork *work, const HaChangedTable *table)
{
	Makers makers = {work, NULL, pg_nextpower2_32(table->count + table->count / 2 + 1)};
	HaChange *moving = NULL;

	makers.slot = palloc_extended(makers.size * sizeof(uint32), MCXT_ALLOC_HUGE | MCXT_ALLOC_ZERO);
	for (uint32 number = table->head; number != 0; number = ha_work_change(work, number)->next)
	{
		HaChange *change = ha_work_change(work, number);

		CHECK_FOR_INTERRUPTS();
		change->first = change->row = number;
		change->is_ended = change->is_superseded = change->follows_export = false;
		if (change->old.offset != 0)
		{
			uint32 maker = *find_slot(&makers, &change->relation, change->old);

			if (maker != 0)
				continue_row(work, ha_work_change(work, maker), change);
		}
		else if (moving != NULL && moving->xid == change->xid)
		{
			continue_row(work, moving, change);
			moving = NULL;
		}
		if (change->new.offset != 0)
			*find_slot(&makers, &change->relation, change->new) = number;
		if (change->moves)
			moving = change;
	}
	pfree(makers.slot);
}

uint32
ha_lineage_next_step(const HaWork *work, const HaChangedTable *table, uint32 step)
{
	uint32 number = table->head;

	CHECK_FOR_INTERRUPTS();
	if (step != 0)
		number = ha_work_change(work, step)->next;
	while (number != 0 && (ha_work_change(work, number)->commit == 0 || ha_work_change(work, number)->is_superseded))
		number = ha_work_change(work, number)->next;
	return number;
}

/* An undo takes the newest step of a row first. */
void
ha_lineage_link_step(const HaWork *work, uint32 step)
{
	HaChange *row = ha_work_change(work, ha_work_change(work, step)->row);

	if (work->direction == HA_ROWS_REDO)
		ha_work_change(work, step)->previous = row->last_step;
	else if (row->last_step != 0)
		ha_work_change(work, row->last_step)->previous = step;
	row->last_step = step;
}
