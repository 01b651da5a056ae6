/*
 * page_activity.h: the parts of /activity.json, from the stored history. These functions wait for the disk.
 *
 * Each adds its keys to the document, or returns false with the reading's fault.
 */
#ifndef HA_WEB_PAGE_ACTIVITY_H
#define HA_WEB_PAGE_ACTIVITY_H

#include "web/page_reading.h"
#include "web/period.h"

/* An unchanged plan is stored again each day. */
#define HA_PAGE_PLAN_LASTS_MS (2 * HA_DAY_MS)

/* ---- page_chart.c ---- */

extern bool ha_page_add_chart(HaPageReading *reading, json_t *document);

/* This returns the figures of the reading's statement as time series, or NULL. */
extern json_t *ha_page_trend(HaPageReading *reading);

/* This function returns the sizes of a table as a time series, or NULL. `bytes` is its size now. */
extern json_t *ha_page_sizes(HaPageReading *reading, const HaPeriod *request, double bytes);

/* ---- page_rankings.c ---- */

extern bool ha_page_add_statements(HaPageReading *reading, json_t *document);
extern bool ha_page_add_errors(HaPageReading *reading, json_t *document);

/* These are the two above, and the waits, active statements, connections and growing tables. */
extern bool ha_page_add_rankings(HaPageReading *reading, json_t *document);

/* ---- page_costliest.c ---- */

/* This function adds the table of statements. With a table in the request, it has those whose plans use `table_oid`. */
extern bool
ha_page_add_costliest(HaPageReading *reading, const HaPeriod *request, uint32_t table_oid, json_t *document);

/* ---- page_lists.c ---- */

extern bool ha_page_add_upkeep(HaPageReading *reading, json_t *document);

/* These are the disks and the sessions of all members. Only a client that has logged in may get the sessions. */
extern bool ha_page_add_member_lists(HaPageReading *reading, json_t *document);

/* ---- page_tables.c ---- */

extern bool ha_page_add_tables(HaPageReading *reading, const HaPeriod *request, json_t *document);
extern bool ha_page_add_table(HaPageReading *reading, const HaPeriod *request, json_t *document);

/* This function adds the tables of the `plans` that the document has. */
extern bool ha_page_add_tables_of(HaPageReading *reading, json_t *document);

/* ---- page_slowdowns.c ---- */

/* The list is empty unless the reading is trusted. */
extern bool ha_page_add_slowdowns(HaPageReading *reading, json_t *document);

/* ---- page_blockers.c ---- */

extern bool ha_page_add_blockers(HaPageReading *reading, json_t *document);

/* ---- page_statement.c ---- */

/* The reading must be trusted, and have the id of one statement. */
extern bool ha_page_add_statement(HaPageReading *reading, json_t *document);

#endif
