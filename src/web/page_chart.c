/*
 * page_chart.c: the load and the errors of a period, or the calls of a statement, as time series;
 * see page_activity.h.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "web/page_activity.h"
#include "web/page_parts.h"

#define POINTS_MAX 360
#define UNWRITTEN_MS 20000 /* the newest samples are still in the sampler's memory */

typedef struct Point
{
	int64_t samples;
	int64_t primary_samples;
	int64_t longest; /* This is the most samples that one member has. */
	double mean[HA_LOAD_OTHER + 1];
	double lag_ms;
	double errors[2]; /* those that were recorded, and those that were only counted */
	double calls;
	double total_ms;
	double blocks;
	double bytes[2]; /* A table had these sizes before and after the point, plus one; 0 = they are not known. */
} Point;

typedef struct Chart
{
	int64_t from_ms;
	int64_t step_ms;
	int64_t count;
	bool has_primary;
	Point point[POINTS_MAX + 2];
} Chart;

/* Multiples of the stored intervals. */
static int64_t
round_step(int64_t least_ms)
{
	static const int64_t steps_ms[] = {10000, 20000, 60000, 120000, 300000, 600000};
	int64_t step_ms = 1800000;

	for (size_t i = 0; i < sizeof(steps_ms) / sizeof(steps_ms[0]); i++)
		if (steps_ms[i] >= least_ms)
			return steps_ms[i];
	while (step_ms < least_ms)
		step_ms *= 2;
	return step_ms;
}

/* Reads whole points. */
static bool
read_steps(HaPageReading *reading, HaActivityQuery query, Chart *chart)
{
	chart->from_ms = query.from_ms - query.from_ms % chart->step_ms;
	chart->count = (query.to_ms - chart->from_ms + chart->step_ms - 1) / chart->step_ms;
	query.step_ms = chart->step_ms;
	query.from_ms = chart->from_ms;
	query.to_ms = chart->from_ms + chart->count * chart->step_ms;
	return ha_page_reading_query(reading, &query);
}

/* The same, with a step that suits the period and the stored intervals, which grow when the history is thinned. */
static bool
read_chart(HaPageReading *reading, HaActivityQuery query, Chart *chart)
{
	chart->step_ms = round_step((query.to_ms - query.from_ms) / POINTS_MAX);
	if (!read_steps(reading, query, chart))
		return false;
	if (reading->result.longest_ms * 2 / 3 <= chart->step_ms)
		return true;
	chart->step_ms = round_step(reading->result.longest_ms * 2 / 3);
	return read_steps(reading, query, chart);
}

/* Returns NULL for a row outside the chart. */
static Point *
point_of(Chart *chart, const HaActivityRow *row)
{
	int64_t index = (row->id - chart->from_ms) / chart->step_ms;

	return row->id >= chart->from_ms && index < chart->count ? &chart->point[index] : NULL;
}

/* ---- The load ---- */

static void
add_row(Chart *chart, const HaActivityRow *row)
{
	Point *point = point_of(chart, row);

	if (point == NULL || row->value[HA_LOAD_SAMPLES] == 0)
		return;
	point->lag_ms = MAX(point->lag_ms, (double) row->value[HA_LOAD_LAG_MS]);
	point->samples += row->value[HA_LOAD_SAMPLES];
	point->longest = MAX(point->longest, row->value[HA_LOAD_SAMPLES]);
	point->primary_samples += row->value[HA_LOAD_PRIMARY];
	chart->has_primary |= point->primary_samples > 0;
	for (int i = HA_LOAD_TRANSACTIONS; i <= HA_LOAD_OTHER; i++)
	{
		double mean = (double) row->value[i] / (double) row->value[HA_LOAD_SAMPLES];

		/* The limit on connections applies to each server. */
		point->mean[i] = i == HA_LOAD_CONNECTIONS ? MAX(point->mean[i], mean) : point->mean[i] + mean;
	}
}

static json_t *
series(const Chart *chart, int value)
{
	json_t *list = json_array();

	for (const Point *point = chart->point; point < chart->point + chart->count; point++)
		json_array_append_new(list, ha_page_number(point->samples > 0 ? point->mean[value] : -1));
	return list;
}

/* Points that lack most of their samples. Idle standbys must not hide that the primary took none. */
static json_t *
gaps(const Chart *chart, const HaActivityQuery *query)
{
	int64_t written_ms = ha_clock_wall_us() / 1000 - UNWRITTEN_MS;
	json_t *list = json_array();
	json_t *gap = NULL;

	for (int64_t i = 0; i < chart->count; i++)
	{
		const Point *point = &chart->point[i];
		int64_t samples = query->member == NULL && chart->has_primary ? point->primary_samples : point->samples;
		json_int_t from_ms = chart->from_ms + i * chart->step_ms;
		json_int_t to_ms = MIN(from_ms + chart->step_ms, written_ms);

		if (2 * samples * 1000 >= to_ms - from_ms)
			gap = NULL;
		else if (gap != NULL)
			json_array_set_new(gap, 1, json_integer(to_ms));
		else
		{
			gap = json_pack("[II]", from_ms, to_ms);
			gap = json_array_append_new(list, gap) == 0 ? gap : NULL;
		}
	}
	return list;
}

/* Only a standby has a lag. */
static json_t *
lag_series(const Chart *chart)
{
	json_t *list = json_array();

	for (const Point *point = chart->point; point < chart->point + chart->count; point++)
		json_array_append_new(list, ha_page_number(point->samples > point->primary_samples ? point->lag_ms : -1));
	return list;
}

static json_t *
error_series(const Chart *chart, bool only_counted)
{
	json_t *list = json_array();

	for (const Point *point = chart->point; point < chart->point + chart->count; point++)
	{
		bool known = point->samples > 0 || point->errors[false] + point->errors[true] > 0;
		double per_minute = point->errors[only_counted] * (double) HA_MINUTE_MS / (double) chart->step_ms;

		json_array_append_new(list, ha_page_number(known ? per_minute : -1));
	}
	return list;
}

static bool
read_errors(HaPageReading *reading, Chart *chart)
{
	HaActivityQuery query = reading->period;

	query.kind = HA_ACTIVITY_ERRORS;
	query.ignore_labels = ~(HA_PAGE_LABEL(HA_LABEL_DATABASE) | HA_PAGE_LABEL(HA_ERROR_SQLSTATE));
	if (!read_steps(reading, query, chart))
		return false;
	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);
		Point *point = point_of(chart, &row);

		if (point != NULL && ha_page_reading_covers(reading, &row))
			point->errors[row.label[HA_ERROR_SQLSTATE][0] == '\0'] += (double) row.value[HA_ERROR_COUNT];
	}
	return true;
}

/* ---- The load of one database ---- */

static int
band_of(const HaActivityRow *session)
{
	const char *type = session->label[HA_SESSION_WAIT_TYPE];
	const char *event = session->label[HA_SESSION_WAIT_EVENT];

	if (strcmp(type, "CPU") == 0)
		return HA_LOAD_RUNNING;
	if (strcmp(type, "IO") == 0 || strcmp(event, "WALWrite") == 0)
		return HA_LOAD_IO;
	return strcmp(type, "Lock") == 0 ? HA_LOAD_LOCK : strcmp(event, "SyncRep") == 0 ? HA_LOAD_STANDBY : HA_LOAD_OTHER;
}

/* Counters are stored less often than sessions, so a row of them stands for several points. */
static bool
add_counters(HaPageReading *reading, HaActivityKind kind, Chart *chart)
{
	HaActivityQuery query = reading->period;
	Chart *counted = calloc(1, sizeof(Chart));
	bool ok;

	query.kind = kind;
	query.ignore_labels = ~HA_PAGE_LABEL(HA_LABEL_DATABASE);
	ok = counted != NULL ? read_chart(reading, query, counted) : ha_fault(&reading->fault, NULL, "out of memory");
	for (uint32_t i = 0; ok && counted != NULL && i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);
		bool of_connections = kind == HA_ACTIVITY_CONNECTIONS;
		int64_t sum = of_connections ? row.value[HA_CONNECTION_SECONDS] :
									   row.value[HA_DATABASE_COMMITS] + row.value[HA_DATABASE_ROLLBACKS];
		int64_t end_ms = MIN(row.id + counted->step_ms, reading->result.until_ms);
		double mean = 1000.0 * (double) sum / (double) MAX(end_ms - MAX(row.id, reading->result.since_ms), 1000);

		for (; row.id < end_ms && ha_page_reading_covers(reading, &row); row.id += chart->step_ms)
		{
			if (point_of(chart, &row) != NULL)
				point_of(chart, &row)->mean[of_connections ? HA_LOAD_CONNECTIONS : HA_LOAD_TRANSACTIONS] += mean;
		}
	}
	for (int64_t i = 0; ok && i < chart->count; i++)
	{
		if (chart->from_ms + i * chart->step_ms >= reading->result.until_ms)
			chart->point[i].mean[kind == HA_ACTIVITY_CONNECTIONS ? HA_LOAD_CONNECTIONS : HA_LOAD_TRANSACTIONS] = -1;
	}
	free(counted);
	return ok;
}

/* The rows of the load know no database, so they only say when samples were taken. */
static bool
narrow_to_database(HaPageReading *reading, Chart *chart)
{
	HaActivityQuery query = reading->period;

	for (Point *point = chart->point; point < chart->point + chart->count; point++)
		memset(point->mean, 0, sizeof(point->mean));
	query.kind = HA_ACTIVITY_SESSIONS;
	query.ignore_labels = HA_PAGE_LABEL(HA_LABEL_MEMBER) | HA_PAGE_LABEL(HA_LABEL_USER) |
		HA_PAGE_LABEL(HA_SESSION_APPLICATION);
	if (!read_steps(reading, query, chart))
		return false;
	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);
		Point *point = point_of(chart, &row);

		if (point != NULL && point->longest > 0 && ha_page_reading_covers(reading, &row))
			point->mean[band_of(&row)] += (double) row.value[HA_SESSION_SECONDS] / (double) point->longest;
	}
	return add_counters(reading, HA_ACTIVITY_DATABASES, chart) && add_counters(reading, HA_ACTIVITY_CONNECTIONS, chart);
}

/* ---- The chart ---- */

/* No sample has the calls from a member's last sample of statements until its counters were reset, or it stopped. */
static void
add_statement_gap(json_t *list, const HaActivityRow *load)
{
	json_int_t from_ms = load->value[HA_LOAD_RESET_MS];
	json_int_t to_ms = load->value[HA_LOAD_UNTIL_MS];

	if (from_ms != 0 && from_ms < to_ms)
		json_array_append_new(list, json_pack("[II]", from_ms, to_ms));
}

static void
add_member(json_t *members, const char *name)
{
	json_t *member = ha_page_text(name);
	bool known = false;

	for (size_t i = 0; i < json_array_size(members); i++)
		known |= json_equal(json_array_get(members, i), member);
	if (!known)
		json_array_append(members, member);
	json_decref(member);
}

bool
ha_page_add_chart(HaPageReading *reading, json_t *document)
{
	const char *member = reading->period.member;
	HaActivityQuery query = reading->period;
	Chart chart = {0};
	json_t *members;
	json_t *statement_gaps;

	query.kind = HA_ACTIVITY_LOAD;
	query.member = NULL;
	if (!read_chart(reading, query, &chart))
		return false;
	members = json_array();
	statement_gaps = json_array();
	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);

		add_member(members, row.label[HA_LABEL_MEMBER]);
		if (member != NULL && strcmp(member, row.label[HA_LABEL_MEMBER]) != 0)
			continue;
		add_row(&chart, &row);
		add_statement_gap(statement_gaps, &row);
	}
	json_object_set_new(document, "statement_gaps", statement_gaps);
	json_object_set_new(document, "members", members);
	if ((reading->database != NULL && reading->statement == 0 && !narrow_to_database(reading, &chart)) ||
		!read_errors(reading, &chart))
		return false;
	json_object_set_new(document, "chart",
						json_pack("{sI sI so so so so so so s{so so so so so}}", "from", (json_int_t) chart.from_ms,
								  "step", (json_int_t) chart.step_ms, "gaps", gaps(&chart, &reading->period), "tps",
								  series(&chart, HA_LOAD_TRANSACTIONS), "connections",
								  series(&chart, HA_LOAD_CONNECTIONS), "lag_ms", lag_series(&chart), "errors",
								  error_series(&chart, false), "errors_only_counted", error_series(&chart, true),
								  "sessions", "running", series(&chart, HA_LOAD_RUNNING), "standby",
								  series(&chart, HA_LOAD_STANDBY), "io", series(&chart, HA_LOAD_IO), "lock",
								  series(&chart, HA_LOAD_LOCK), "other", series(&chart, HA_LOAD_OTHER)));
	return true;
}

/* ---- One statement ---- */

static void
add_calls(Point *point, const HaActivityRow *row)
{
	point->calls += (double) row->value[HA_STATEMENT_CALLS];
	point->total_ms += (double) row->value[HA_STATEMENT_TOTAL_NS] / 1e6;
	point->blocks += (double) row->value[HA_STATEMENT_BLOCKS_HIT] + (double) row->value[HA_STATEMENT_BLOCKS_READ] +
		(double) row->value[HA_STATEMENT_TEMP_BLOCKS];
}

static json_t *
quotient(double amount, double divisor)
{
	return ha_page_number(divisor > 0 ? amount / divisor : -1);
}

/* The samples may cover only a part of the first and of the last point. */
static json_t *
trend_of(const Chart *chart, const HaActivityResult *result)
{
	json_t *trend = json_pack("{sI sI s[] s[] s[]}", "from", (json_int_t) chart->from_ms, "step",
							  (json_int_t) chart->step_ms, "mean_ms", "calls_s", "blocks");

	for (int64_t i = 0; i < chart->count; i++)
	{
		const Point *point = &chart->point[i];
		int64_t from_ms = chart->from_ms + i * chart->step_ms;
		int64_t covered_ms = MIN(from_ms + chart->step_ms, result->until_ms) - MAX(from_ms, result->since_ms);

		json_array_append_new(json_object_get(trend, "mean_ms"), quotient(point->total_ms, point->calls));
		json_array_append_new(json_object_get(trend, "calls_s"), quotient(1000 * point->calls, (double) covered_ms));
		json_array_append_new(json_object_get(trend, "blocks"), quotient(point->blocks, point->calls));
	}
	return trend;
}

json_t *
ha_page_trend(HaPageReading *reading)
{
	HaActivityQuery query = reading->period;
	Chart chart = {0};
	Point total = {0};
	bool partial = false;
	json_t *trend;

	query.kind = HA_ACTIVITY_STATEMENTS;
	query.ignore_labels = ~HA_PAGE_LABEL(HA_LABEL_DATABASE);
	if (!read_chart(reading, query, &chart))
		return NULL;
	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);
		Point *point = point_of(&chart, &row);

		if (point == NULL || !ha_page_reading_covers(reading, &row))
			continue;
		add_calls(point, &row);
		add_calls(&total, &row);
		partial |= row.value[HA_STATEMENT_PARTIAL] != 0;
	}
	trend = trend_of(&chart, &reading->result);
	json_object_set_new(trend, "calls", ha_page_number(total.calls));
	json_object_set_new(trend, "total_ms", ha_page_number(total.total_ms));
	json_object_set_new(trend, "partial", json_boolean(partial));
	return trend;
}

/* ---- One table ---- */

/* Only changes are stored. So a size lasts until the next one, and before the first it is the one that this replaced.
 */
json_t *
ha_page_sizes(HaPageReading *reading, const HaPeriod *request, double bytes)
{
	const char *labels[HA_ACTIVITY_LABELS_MAX] = {
		[HA_TABLE_NAME] = strchr(request->table, '\\') == NULL ? request->table : NULL};
	HaActivityQuery query = reading->period;
	Chart chart = {.step_ms = round_step(MAX((query.to_ms - query.from_ms) / POINTS_MAX, HA_MINUTE_MS))};
	int64_t first = 0;
	json_t *sizes;

	query.kind = HA_ACTIVITY_TABLES;
	query.member = NULL;
	query.labels = labels;
	query.ignore_labels = HA_PAGE_LABEL(HA_LABEL_MEMBER);
	if (!read_steps(reading, query, &chart))
		return NULL;
	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);
		Point *point = point_of(&chart, &row);

		if (point == NULL || !ha_page_reading_covers(reading, &row) ||
			!ha_page_is_shown_as(row.label[HA_TABLE_SCHEMA], request->schema) ||
			!ha_page_is_shown_as(row.label[HA_TABLE_NAME], request->table))
			continue;
		point->bytes[0] = (double) row.value[HA_TABLE_FIRST_BYTES] + 1;
		point->bytes[1] = (double) row.value[HA_TABLE_LAST_BYTES] + 1;
	}
	while (first < chart.count && chart.point[first].bytes[0] == 0)
		first++;
	bytes = first < chart.count ? chart.point[first].bytes[0] - 1 : bytes;
	sizes = json_array();
	for (int64_t i = 0; i < chart.count; i++)
	{
		int64_t end_ms = chart.from_ms + (i + 1) * chart.step_ms;

		bytes = chart.point[i].bytes[1] > 0 ? chart.point[i].bytes[1] - 1 : bytes;
		json_array_append_new(sizes,
							  ha_page_number(
								  reading->result.since_ms != 0 && end_ms > reading->result.since_ms ? bytes : -1));
	}
	return json_pack("{sI sI so}", "from", (json_int_t) chart.from_ms, "step", (json_int_t) chart.step_ms, "bytes",
					 sizes);
}
