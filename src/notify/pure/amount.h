/*
 * amount.h: numbers as people read them, in English or Chinese: "90 MB", "2 h 5 min", "1.2 billion". Pure.
 */
#ifndef HA_NOTIFY_PURE_AMOUNT_H
#define HA_NOTIFY_PURE_AMOUNT_H

#include "notify/pure/notification.h"
#include "common/pure/text.h"

typedef enum HaUnit
{
	HA_UNIT_NONE,
	HA_UNIT_BYTES,
	HA_UNIT_SECONDS,
	HA_UNIT_PERCENT,
	HA_UNIT_COUNT
} HaUnit;

/* "bytes", "seconds", "percent", "count"; HA_UNIT_NONE for all else, and for NULL. */
extern HaUnit ha_amount_unit(const char *name);

/* Takes any number. */
extern void ha_amount_add(HaText *text, double value, HaUnit unit, HaLanguage language);

#endif
