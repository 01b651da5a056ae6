/*
 * member_lists.c: see member_lists.h.
 */
#include "runtime/server/compat.h"

#include "web/server/member_lists.h"

#include "activity/list.h"
#include "activity/server/replicate.h"
#include "activity/server/share.h"
#include "common/clock.h"

#define SESSIONS_MS 5000 /* Shorter transactions are over before another member could show them. */
#define SESSIONS_MAX 15

static void
share_disk(const HaSheet *sheet, StringInfo cells)
{
	const HaListKind kind = {"disk", (const char *const[]){"used", NULL}, HA_MINUTE_MS};
	HaSheetRow fullest = {0};
	double size;

	if (!ha_sheet_next(sheet, &fullest))
		return;
	size = strtod(ha_sampling_cell(HA_SAMPLE_DISK, &fullest, "haops_disk_size_bytes"), NULL);
	if (size <= 0)
		return;
	appendStringInfo(cells, "%.2f",
					 1 - strtod(ha_sampling_cell(HA_SAMPLE_DISK, &fullest, "haops_disk_free_bytes"), NULL) / size);
	appendStringInfoChar(cells, '\0');
	ha_list_share(&kind, ha_activity_own_name(), cells);
}

static void
share_rows(HaSampleId id, uint32 column_count, const StringInfoData *cells)
{
	const char *columns[HA_LIST_COLUMNS_MAX + 1] = {NULL};

	for (uint32 i = 0; i < column_count; i++)
		columns[i] = ha_sampling[id].column[i].name;
	ha_list_share(&(HaListKind){ha_sampling[id].name, columns, SESSIONS_MS}, ha_activity_own_name(), cells);
}

static void
add_cells(StringInfo cells, const char *const *cell, uint32 count)
{
	for (uint32 i = 0; i < count; i++)
		ha_list_add_cell(cells, cell[i]);
}

static void
share_lock_trees(const HaSheet *sheet, StringInfo cells)
{
	for (HaSheetRow row = {0}; ha_sheet_next(sheet, &row);)
		add_cells(cells, row.cell, sheet->columns);
	share_rows(HA_SAMPLE_LOCK_TREE, sheet->columns, cells);
}

/* The wait of a running session changes all the time, and each change would be stored. It is the last column. */
static void
share_sessions(const HaSheet *sheet, StringInfo cells)
{
	uint32 count = sheet->columns - 1;
	int64 before_ms = ha_clock_wall_us() / 1000 - SESSIONS_MS;
	int64 old_count = 0;

	for (HaSheetRow row = {0}; ha_sheet_next(sheet, &row);)
	{
		if (strtoi64(ha_sampling_cell(HA_SAMPLE_RUNNING, &row, "transaction_at"), NULL, 10) > before_ms)
			continue;
		old_count += Max(strtoi64(row.cell[HA_RUNNING_MORE], NULL, 10), 1);
		if (old_count <= SESSIONS_MAX)
			add_cells(cells, row.cell, count);
	}
	if (old_count > SESSIONS_MAX)
		add_cells(cells,
				  (const char *[HA_SHEET_COLUMNS_MAX]){
					  [HA_RUNNING_MORE] = psprintf(INT64_FORMAT, old_count - SESSIONS_MAX)},
				  count);
	share_rows(HA_SAMPLE_RUNNING, count, cells);
}

void
ha_member_lists_share(HaSampleId id, const HaSheet *sheet)
{
	StringInfoData cells;

	if ((id != HA_SAMPLE_DISK && id != HA_SAMPLE_RUNNING && id != HA_SAMPLE_LOCK_TREE) ||
		ha_activity_own_name() == NULL)
		return;
	initStringInfo(&cells);
	if (id == HA_SAMPLE_DISK)
		share_disk(sheet, &cells);
	else if (id == HA_SAMPLE_LOCK_TREE)
		share_lock_trees(sheet, &cells);
	else
		share_sessions(sheet, &cells);
	pfree(cells.data);
}
