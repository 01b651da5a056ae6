/*
 * table_section.c: see table_section.h.
 *
 * The steps are read twice. The first reading finds the columns that the script needs: the key and those that differ,
 * or all of them if a row was inserted or deleted, or if the table has no key.
 */
#include "runtime/server/compat.h"

#include "rows/server/table_section.h"

#include "rows/server/columns.h"
#include "rows/server/lineage.h"
#include "rows/server/long_values.h"
#include "rows/server/overwrites.h"
#include "rows/server/summary.h"

typedef struct Section
{
	const HaWork *work;
	HaColumns columns;
	HaRowCounts counts;
	HTAB *overwrites;
	FILE *out; /* This is NULL during the first reading. */
} Section;

static bool
is_lost(HaRowVersion version)
{
	return ha_versions_is_missing(version) || ha_long_values_may_lack(version);
}

static void
count_step(Section *section, uint32 step, bool had_row, bool has_row)
{
	ha_lineage_link_step(section->work, step);
	ha_work_state(section->work, ha_work_change(section->work, step)->commit)->step_count++;
	section->columns.needs_all |= !had_row || !has_row;
	section->counts.inserted += !had_row;
	section->counts.updated += had_row && has_row;
	section->counts.deleted += !has_row;
}

static void
write_step(const Section *section, uint32 step, HaRow before, HaRow after)
{
	const HaChange *change = ha_work_change(section->work, step);

	fprintf(section->out, "%u\t%u\t%u", step, change->previous, change->commit);
	if (section->work->direction == HA_ROWS_UNDO)
	{
		ha_columns_write_row(&section->columns, after, section->out);
		ha_columns_write_row(&section->columns, before, section->out);
	}
	else
	{
		ha_columns_write_row(&section->columns, before, section->out);
		ha_columns_write_row(&section->columns, after, section->out);
	}
	ha_overwrites_write(section->overwrites, &section->columns, step, section->out);
	fputc('\n', section->out);
}

static void
read_step(Section *section, uint32 step)
{
	const HaWork *work = section->work;
	HaRowVersion first = ha_versions_before(work, step);
	HaRowVersion final = ha_versions_after(work, step);
	HaRow before;
	HaRow after;

	if (!first.exists && !final.exists)
		return;
	if (is_lost(first) || is_lost(final))
	{
		ha_work_hinder(work, ha_work_change(work, step)->commit, HA_OBSTACLE_WAL,
					   psprintf("a row of %s is missing here, because it was pruned and its WAL is gone",
								ha_summary_name_of(section->columns.table)));
		return;
	}
	before = ha_columns_of_version(&section->columns, first);
	after = ha_columns_of_version(&section->columns, final);
	if (first.exists && final.exists && !ha_columns_compare(&section->columns, before, after))
		return;
	if (section->out == NULL)
		count_step(section, step, first.exists, final.exists);
	else
		write_step(section, step, before, after);
}

static void
read_steps(Section *section, const HaChangedTable *table)
{
	MemoryContext of_row = AllocSetContextCreate(CurrentMemoryContext, "pg_haops row", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(of_row);

	for (uint32 step = 0; (step = ha_lineage_next_step(section->work, table, step)) != 0;)
	{
		read_step(section, step);
		MemoryContextReset(of_row);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(of_row);
}

void
ha_table_section_write(const HaWork *work, const HaChangedTable *table, FILE *out)
{
	Section section = {work, ha_columns_list(work, table->oid, HA_PASS_ROWS)};

	read_steps(&section, table);
	if (section.counts.inserted + section.counts.updated + section.counts.deleted == 0)
		return;
	section.overwrites = ha_overwrites_find(&section.columns, table);
	section.out = out;
	ha_columns_write_head(&section.columns, section.counts.inserted + section.counts.deleted > 0, out);
	read_steps(&section, table);
	fputs("\\.\n", out);
	hash_destroy(section.overwrites);
	ha_summary_add_rows(table->oid, section.counts);
}
