/*
 * repair_kind.h: the repairs that an alert can carry, with the words that cards, the program and the page use for them.
 *
 * A default rule names a repair in its label "repair": the kind, the OID of the database or 0, and the numbers that
 * identify the session or the object, separated by spaces. No user's text is part of it, except a slot's name.
 */
#ifndef HA_NOTIFY_PURE_REPAIR_KIND_H
#define HA_NOTIFY_PURE_REPAIR_KIND_H

#include "common/pure/text.h"

#define HA_REPAIR_LABEL "repair"
#define HA_REPAIR_LABEL_SIZE 128

typedef enum HaRepairKind
{
	HA_REPAIR_NONE,
	HA_REPAIR_BLOCKER,
	HA_REPAIR_WAITER,
	HA_REPAIR_IDLE,
	HA_REPAIR_SNAPSHOT,
	HA_REPAIR_PREPARED,
	HA_REPAIR_CONNECTIONS,
	HA_REPAIR_SLOT,
	HA_REPAIR_REINDEX,
	HA_REPAIR_DROP_INDEX,
	HA_REPAIR_INDEX,
	HA_REPAIR_ANALYZE,
	HA_REPAIR_VACUUM,
	HA_REPAIR_BLOAT,
	HA_REPAIR_KIND_COUNT
} HaRepairKind;

typedef struct HaRepairWords
{
	const char *name;
	const char *action[HA_LANGUAGE_COUNT]; /* This follows "To". */
	const char *why[HA_LANGUAGE_COUNT];	   /* This is what the repair checks again before it acts. */
	const char *risk[HA_LANGUAGE_COUNT];
} HaRepairWords;

/* This function takes a label, or only the name of a kind. A later release may have written an unknown one. */
extern HaRepairKind ha_repair_kind(const char *label);

extern const HaRepairWords *ha_repair_words(HaRepairKind kind);

#endif
