/*
 * database_sheets.h: the sampler's samples of the other databases, taken by jobs of the monitor.
 */
#ifndef HA_WEB_SERVER_DATABASE_SHEETS_H
#define HA_WEB_SERVER_DATABASE_SHEETS_H

#include "runtime/server/compat.h"

#include "lib/stringinfo.h"
#include "web/pure/sampling.h"

/* Takes the last job's reply and posts the next job. True if the rows have changed. */
extern bool ha_database_sheets_poll(void);

/* The sheet of the sampler's own database, with the rows of the others if it has any. Valid until the next call. */
extern const HaSheet *ha_database_sheets_merge(HaSampleId id, const HaSheet *own);

/* Makes the rows of HA_SAMPLE_WATCHED. */
extern void ha_database_sheets_watched(HaSheet *sheet);

extern PGDLLEXPORT void ha_database_sheets_job(StringInfo request, StringInfo reply);

#endif
