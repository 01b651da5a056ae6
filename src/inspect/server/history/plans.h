/*
 * plans.h: records the generic plans of the costliest statements.
 *
 * The sampler follows the statements that take the most time. A job plans each one when it is first seen, then every 30
 * samples, and at once when the blocks or the time of a call have changed by a large factor. A plan is stored when its
 * shape changes, and once a day so that it does not expire while it is in use.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_PLANS_H
#define HA_INSPECT_SERVER_HISTORY_PLANS_H

#include "runtime/server/compat.h"

#include "activity/pure/kind.h"

typedef struct HaPlanKey
{
	int64 id;
	Oid user;
	Oid database;
} HaPlanKey;

/* A sample of statements calls this for each top-level one, with the values of its row. */
extern void ha_plans_note_calls(const HaPlanKey *key, const int64 *value);

/* A call that still runs, or was canceled, is in no sample of statements. It may show that the plan has changed. */
extern void ha_plans_note_unfinished(const HaPlanKey *key, int64 running_ms);

/* After DDL, such a call has its statement planned at once, even if that has just been done. */
extern void ha_plans_note_ddl(Oid database);

/* After all those calls. Returns true if the text of a statement is needed. */
extern bool ha_plans_choose(void);

/* The text is that of pg_stat_statements, in the encoding of its database. */
extern bool ha_plans_wants_text(const HaPlanKey *key);
extern void ha_plans_set_text(const HaPlanKey *key, const char *text);

/* Each second: stores the reply of a job, and posts the next one. */
extern void ha_plans_poll(int64 now_ms);

#endif
