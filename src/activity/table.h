/*
 * table.h: rows of one kind in memory, combined by id and labels.
 */
#ifndef HA_ACTIVITY_TABLE_H
#define HA_ACTIVITY_TABLE_H

#include "activity/pure/kind.h"

#define HA_ACTIVITY_ROWS_MAX 1000000

typedef struct HaActivityTable HaActivityTable;

/* NULL without memory. */
extern HaActivityTable *ha_activity_table_new(HaActivityKind kind);
extern void ha_activity_table_free(HaActivityTable *table);

/* Copies the labels; NULL stands for an empty one. False without memory, or beyond HA_ACTIVITY_ROWS_MAX. */
extern bool ha_activity_table_add(HaActivityTable *table, const HaActivityRow *row);

extern HaActivityKind ha_activity_table_kind(const HaActivityTable *table);
extern uint32_t ha_activity_table_count(const HaActivityTable *table);

/* The labels live as long as the table. */
extern HaActivityRow ha_activity_table_row(const HaActivityTable *table, uint32_t index);

/* By id, or by a value with the greatest first. Nothing may be added afterwards. */
#define HA_ACTIVITY_BY_ID (-1)
extern void ha_activity_table_sort(HaActivityTable *table, int value);

/* Keeps the `count` rows with the greatest `value`. The others are added up by their labels, under the id 0. */
extern bool ha_activity_table_fold(HaActivityTable *table, int value, uint32_t count);

/* ---- For block.c: labels by number, so that a block's strings are looked up only once ---- */

typedef struct HaActivityEntry
{
	int64_t id;
	uint32_t label[HA_ACTIVITY_LABELS_MAX]; /* 0 is the empty string */
	int64_t value[HA_ACTIVITY_VALUES_MAX];
} HaActivityEntry;

extern bool ha_activity_table_intern(HaActivityTable *table, const char *string, uint32_t *number);
extern bool ha_activity_table_add_entry(HaActivityTable *table, const HaActivityEntry *entry);
extern const HaActivityEntry *ha_activity_table_entry(const HaActivityTable *table, uint32_t index);
extern const char *const *ha_activity_table_strings(const HaActivityTable *table, uint32_t *count);

#endif
