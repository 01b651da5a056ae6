/*
 * page_chart.c: the load of a period as time series; see page_activity.h.
 */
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
	double mean[HA_LOAD_OTHER + 1];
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

static void
add_row(Chart *chart, const HaActivityRow *row)
{
	int64_t index = (row->id - chart->from_ms) / chart->step_ms;
	Point *point;

	if (row->id < chart->from_ms || index >= chart->count || row->value[HA_LOAD_SAMPLES] == 0)
		return;
	point = &chart->point[index];
	point->samples += row->value[HA_LOAD_SAMPLES];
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

/* Reads whole points. */
static bool
read_load(const HaActivityQuery *period, Chart *chart, HaActivityResult *result, HaFault *fault)
{
	HaActivityQuery query = *period;

	chart->from_ms = period->from_ms - period->from_ms % chart->step_ms;
	chart->count = (period->to_ms - chart->from_ms + chart->step_ms - 1) / chart->step_ms;
	query.kind = HA_ACTIVITY_LOAD;
	query.member = NULL;
	query.step_ms = chart->step_ms;
	query.from_ms = chart->from_ms;
	query.to_ms = chart->from_ms + chart->count * chart->step_ms;
	return ha_activity_query(&query, result, fault);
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
ha_page_add_chart(const HaActivityQuery *period, json_t *document, HaFault *fault)
{
	Chart chart = {.step_ms = round_step((period->to_ms - period->from_ms) / POINTS_MAX)};
	HaActivityResult result;
	json_t *members;

	if (!read_load(period, &chart, &result, fault))
		return false;
	if (result.longest_ms * 2 / 3 > chart.step_ms) /* the history was thinned */
	{
		chart.step_ms = round_step(result.longest_ms * 2 / 3);
		ha_activity_table_free(result.table);
		if (!read_load(period, &chart, &result, fault))
			return false;
	}
	members = json_array();
	for (uint32_t i = 0; i < ha_activity_table_count(result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(result.table, i);

		add_member(members, row.label[HA_LABEL_MEMBER]);
		if (period->member == NULL || strcmp(period->member, row.label[HA_LABEL_MEMBER]) == 0)
			add_row(&chart, &row);
	}
	ha_activity_table_free(result.table);
	json_object_set_new(document, "members", members);
	json_object_set_new(document, "chart",
						json_pack("{sI sI so so so s{so so so so so}}", "from", (json_int_t) chart.from_ms, "step",
								  (json_int_t) chart.step_ms, "gaps", gaps(&chart, period), "tps",
								  series(&chart, HA_LOAD_TRANSACTIONS), "connections",
								  series(&chart, HA_LOAD_CONNECTIONS), "sessions", "running",
								  series(&chart, HA_LOAD_RUNNING), "standby", series(&chart, HA_LOAD_STANDBY), "io",
								  series(&chart, HA_LOAD_IO), "lock", series(&chart, HA_LOAD_LOCK), "other",
								  series(&chart, HA_LOAD_OTHER)));
	return true;
}
