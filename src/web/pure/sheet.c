/*
 * sheet.c: see sheet.h.
 */
#include <assert.h>
#include <string.h>

#include "web/pure/sheet.h"

#define OVERDUE_US (30 * 1000 * HA_US_PER_MS)

void
ha_sheet_begin(HaSheet *sheet, uint32_t columns)
{
	assert(columns > 0 && columns <= HA_SHEET_COLUMNS_MAX);
	sheet->columns = columns;
	sheet->bytes = sheet->dropped = 0;
}

void
ha_sheet_add(HaSheet *sheet, const char *const *cell)
{
	uint32_t bytes = sheet->bytes;

	for (uint32_t i = 0; i < sheet->columns; i++)
	{
		const char *text = cell[i] != NULL ? cell[i] : "";
		size_t length = strlen(text);

		length = length < HA_SHEET_CELL_BYTES_MAX ? length : HA_SHEET_CELL_BYTES_MAX;
		if (length >= HA_SHEET_BYTES - bytes)
		{
			sheet->dropped++;
			return;
		}
		memcpy(sheet->cells + bytes, text, length);
		bytes += (uint32_t) length;
		sheet->cells[bytes++] = '\0';
	}
	sheet->bytes = bytes;
}

bool
ha_sheet_next(const HaSheet *sheet, HaSheetRow *row)
{
	if (row->next >= sheet->bytes)
		return false;
	for (uint32_t i = 0; i < sheet->columns; i++)
	{
		row->cell[i] = sheet->cells + row->next;
		row->next += (uint32_t) strlen(row->cell[i]) + 1;
	}
	return true;
}

bool
ha_sheet_is_current(const HaSheet *sheet, HaUs now_us)
{
	return sheet->taken_us != 0 && now_us - sheet->next_us < OVERDUE_US;
}
