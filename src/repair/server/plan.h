/*
 * plan.h: makes the statements of a repair from its label (status/pure/repair_kind.h) and the server's present state.
 *
 * A label only says which session or object is meant. A script in repair/scripts checks that the reason still holds,
 * and returns a row for each step: the statement, its table, the subject and a note. Without a statement, the note
 * says why the repair is impossible. So no text that a rule has returned is ever run.
 */
#ifndef HA_REPAIR_SERVER_PLAN_H
#define HA_REPAIR_SERVER_PLAN_H

#include "repair/server/shmem.h"

#include "lib/stringinfo.h"

typedef struct HaRepairStep
{
	char *statement;
	Oid table; /* or InvalidOid */
} HaRepairStep;

typedef struct HaRepairPlan
{
	char id[HA_REPAIR_PLAN_ID_SIZE]; /* This is a hash of the label and the statements. */
	char *subject[HA_LANGUAGE_COUNT];
	char *note[HA_LANGUAGE_COUNT]; /* or NULL */
	int count;
	HaRepairStep *step;
} HaRepairPlan;

/* This function returns the database in which the repair runs, or InvalidOid if any will do. */
extern Oid ha_repair_database(const char *label);

/*
 * This function is for a worker in that database, outside a transaction. It raises an error if there is nothing to do,
 * or if the repair is impossible. The plan is in the current memory context.
 */
extern HaRepairPlan ha_repair_plan(const char *label);

[[noreturn]] extern void ha_repair_raise_obsolete(void);

/* This HaJobFunction takes a label. It replies with the id, the subjects and notes, and the statements as one text. */
extern PGDLLEXPORT void ha_repair_plan_job(StringInfo request, StringInfo reply);

#endif
