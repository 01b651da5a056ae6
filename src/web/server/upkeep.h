/*
 * upkeep.h: the bloated tables and the needless indexes of all databases, for the page.
 *
 * A job of the primary looks at each database a minute after it has appeared, and then once an hour. It reads catalogs
 * and statistics, and neither reads nor locks a user's table.
 */
#ifndef HA_WEB_SERVER_UPKEEP_H
#define HA_WEB_SERVER_UPKEEP_H

#include "runtime/server/compat.h"

#include "lib/stringinfo.h"
#include "web/pure/sheet.h"

/* Takes the last job's reply and posts the next job. True if the rows have changed. */
extern bool ha_upkeep_poll(void);

/*
 * Makes the rows of HA_SAMPLE_UPKEEP: the largest findings of each kind, with the number of all. Rows of the kinds
 * "checked", "pending" and "failed" count the databases, and the last also name some. A standby has no rows.
 */
extern void ha_upkeep_sheet(HaSheet *sheet);

extern PGDLLEXPORT void ha_upkeep_job(StringInfo request, StringInfo reply);

#endif
