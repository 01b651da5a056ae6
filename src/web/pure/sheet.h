/*
 * sheet.h: the rows of one sample, as texts, in a form that can be copied from one process to another. Pure.
 */
#ifndef HA_WEB_PURE_SHEET_H
#define HA_WEB_PURE_SHEET_H

#include "common/pure/types.h"

#define HA_SHEET_BYTES (128 * 1024)
#define HA_SHEET_COLUMNS_MAX 40
#define HA_SHEET_CELL_BYTES_MAX 1024

/* All zero = it was never taken. */
typedef struct HaSheet
{
	HaUs taken_us; /* BOOTTIME */
	HaUs next_us;  /* when the next one is due */
	HaUs took_us;
	bool failed; /* the last try; the rows are of one before */
	uint32_t columns;
	uint32_t dropped; /* rows that did not fit */
	uint32_t bytes;	  /* of `cells` */
	char cells[HA_SHEET_BYTES];
} HaSheet;

/* A row that is read. NULL in SQL is an empty text. Begins all zero. */
typedef struct HaSheetRow
{
	uint32_t next;
	const char *cell[HA_SHEET_COLUMNS_MAX]; /* in any encoding; they point into the sheet */
} HaSheetRow;

/* Removes the rows. */
extern void ha_sheet_begin(HaSheet *sheet, uint32_t columns);

/* Adds a whole row, or counts it as dropped. A cell may be NULL; a long one is cut. */
extern void ha_sheet_add(HaSheet *sheet, const char *const *cell);

/* False after the last row. */
extern bool ha_sheet_next(const HaSheet *sheet, HaSheetRow *row);

/* Is it recent enough to be shown? It is not when the next one is long overdue. */
extern bool ha_sheet_is_current(const HaSheet *sheet, HaUs now_us);

#endif
