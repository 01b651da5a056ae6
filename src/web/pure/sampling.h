/*
 * sampling.h: what is sampled for the metrics and the page, as one table: each query, and what each of its columns is.
 * Pure. The sampler runs the queries, and the web process writes their sheets out.
 */
#ifndef HA_WEB_PURE_SAMPLING_H
#define HA_WEB_PURE_SAMPLING_H

#include "web/pure/sheet.h"
#include "common/pure/text.h"

typedef enum HaSampleId
{
	HA_SAMPLE_LOAD,
	HA_SAMPLE_VERSION,
	HA_SAMPLE_SERVER,
	HA_SAMPLE_DATABASE,
	HA_SAMPLE_DATABASE_AGE,
	HA_SAMPLE_ACTIVITY,
	HA_SAMPLE_LOCKS,
	HA_SAMPLE_WRITERS,
	HA_SAMPLE_SENDERS,
	HA_SAMPLE_SLOTS,
	HA_SAMPLE_LAG,
	HA_SAMPLE_DISK,
	HA_SAMPLE_ALERTS,
	HA_SAMPLE_ALERT_LIST,
	HA_SAMPLE_FINDINGS,
	HA_SAMPLE_WATCHED,
	HA_SAMPLE_LOCK_TREE,
	HA_SAMPLE_RUNNING,
	HA_SAMPLE_SIZE,
	HA_SAMPLE_TABLES,
	HA_SAMPLE_INDEXES,
	HA_SAMPLE_COUNT
} HaSampleId;

/*
 * Many names of postgres_exporter break the rules for a counter or a gauge. They keep their names, and have no type:
 * Prometheus does not use it, and promtool has no objection then.
 */
typedef enum HaColumnKind
{
	HA_COLUMN_LABEL, /* these come first; no two rows have the same ones */
	HA_COLUMN_GAUGE,
	HA_COLUMN_COUNTER,
	HA_COLUMN_UNTYPED,
	HA_COLUMN_PAGE, /* no metric */
	HA_COLUMN_WORDS /* the same, for the words of an alert, which refer to statements by their ids */
} HaColumnKind;

typedef struct HaColumn
{
	HaColumnKind kind;
	const char *name; /* NULL ends a list */
	const char *expression;
	const char *help;
} HaColumn;

typedef struct HaSampling
{
	const char *name;
	unsigned period_s; /* between two samples; longer for a query that costs much, see ha_sampling_wait_us() */
	const HaColumn *column;
	const char *from;	 /* NULL: the sampler makes the rows without a query */
	const char *from_17; /* for PostgreSQL 17 and later, where it differs */
} HaSampling;

extern const HaSampling ha_sampling[HA_SAMPLE_COUNT];

/* The samples from this one on are taken in every watched database. $1 of their queries limits the relations named. */
#define HA_SAMPLE_FIRST_PER_DATABASE HA_SAMPLE_TABLES
#define HA_SAMPLING_TOP 20

/* This is the place of the column "more" in HA_SAMPLE_RUNNING. */
#define HA_RUNNING_MORE 10

/* Only the view of its table shows a finding of this kind: bloat that is small, or uncertain. */
#define HA_FINDING_MINOR_BLOAT "minor_bloat"

#define HA_SAMPLING_QUERY_SIZE 8192

/* Needs the rights of pg_monitor, and the search path pg_catalog. Waits for no lock on a user's table. */
extern void ha_sampling_query(const HaSampling *sampling, int major, HaText *text);

extern uint32_t ha_sampling_columns(HaSampleId id);

/* The cell of a row of that sample, by its column's name. */
extern const char *ha_sampling_cell(HaSampleId id, const HaSheetRow *row, const char *name);

/*
 * The time until the next sample, after one that took `cpu_us`. A frequent one gets a thousandth of a core, and waits
 * three periods at the most. One of a minute or more reads all tables: it gets a tenth of that, and waits up to an
 * hour.
 */
extern HaUs ha_sampling_wait_us(const HaSampling *sampling, HaUs cpu_us);

#endif
