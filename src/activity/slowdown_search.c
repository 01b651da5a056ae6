/*
 * slowdown_search.c: reads the history for slowdown.h, and sorts waits into groups.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "activity/slowdown_parts.h"

HaRows
ha_search_read(HaSearch *search, HaActivityQuery query, uint32_t labels, int order)
{
	HaActivityTable **tables = realloc(search->table, sizeof(void *) * (search->table_count + 1));
	HaActivityResult result;

	search->table = tables != NULL ? tables : search->table;
	query.directory = search->period.directory;
	query.cancelled = search->period.cancelled;
	query.ignore_labels = ~labels;
	if (tables == NULL && !search->failed)
		search->failed = !ha_fault(search->fault, NULL, "out of memory");
	search->failed = search->failed || !ha_activity_query(&query, &result, search->fault);
	if (search->failed || tables == NULL)
		return (HaRows){0};
	tables[search->table_count++] = result.table;
	ha_activity_table_sort(result.table, order);
	return (HaRows){result.table, ha_activity_table_count(result.table), result.since_ms, result.until_ms,
					result.longest_ms};
}

double
ha_search_minutes(HaSearch *search, int64_t from_ms, int64_t to_ms)
{
	HaRows load = ha_search_read(search,
								 (HaActivityQuery){.kind = HA_ACTIVITY_LOAD, .from_ms = from_ms, .to_ms = to_ms},
								 HA_KEEP(HA_LABEL_MEMBER), HA_LOAD_SAMPLES);

	return load.count > 0 ? (double) ha_activity_table_row(load.table, 0).value[HA_LOAD_SAMPLES] / 60 : 0;
}

bool
ha_search_end(HaSearch *search)
{
	while (search->table_count > 0)
		ha_activity_table_free(search->table[--search->table_count]);
	free(search->table);
	return !search->failed;
}

/* The names of wait events changed their case in PostgreSQL 17. */
HaWaitGroup
ha_wait_group(const HaActivityRow *session)
{
	static const struct
	{
		const char *type;
		const char *event; /* This is the beginning of its name. */
		HaWaitGroup group;
	} groups[] = {
		{"CPU", "", HA_WAITS_CPU},
		{"IO", "WAL", HA_WAITS_WAL},
		{"IO", "DataFileRead", HA_WAITS_READ},
		{"IO", "DataFilePrefetch", HA_WAITS_READ},
		{"IO", "Aio", HA_WAITS_READ},
		{"IO", "BufFile", HA_WAITS_TEMPORARY},
		{"IO", "DataFile", HA_WAITS_WRITE},
		{"IO", "Copy", HA_WAITS_INTENDED},
		{"IPC", "BufferIO", HA_WAITS_READ},
		{"IPC", "SyncRep", HA_WAITS_STANDBY},
		{"IPC", "ExecuteGather", HA_WAITS_INTENDED},
		{"IPC", "Backup", HA_WAITS_INTENDED},
		{"LWLock", "WAL", HA_WAITS_WAL},
		{"Lock", "advisory", HA_WAITS_INTENDED},
		{"Lock", "extend", HA_WAITS_WRITE},
		{"Lock", "", HA_WAITS_LOCK},
		{"Client", "", HA_WAITS_INTENDED},
		{"Timeout", "", HA_WAITS_INTENDED},
		{"Extension", "", HA_WAITS_INTENDED},
	};

	for (size_t i = 0; i < sizeof(groups) / sizeof(groups[0]); i++)
	{
		if (strcmp(session->label[HA_SESSION_WAIT_TYPE], groups[i].type) == 0 &&
			strncasecmp(session->label[HA_SESSION_WAIT_EVENT], groups[i].event, strlen(groups[i].event)) == 0)
			return groups[i].group;
	}
	return HA_WAITS_INTERNAL;
}
