/*
 * slowdown_regression.c: finds the statements that have become slower for the same result; see slowdown.h.
 *
 * A busy machine or a lock makes a statement slower too, but changes neither its blocks nor its plan. So the time alone
 * never counts. The stronger the evidence of a cause, the less a statement has to have grown.
 */
#include <sys/param.h>

#include "activity/slowdown_parts.h"

#define PAST_CALLS_MIN 10
#define CALLS_MIN 2						   /* in the period, */
#define SAMPLED_MIN_S (HA_SAMPLED_S / 3.0) /* unless the statement is seen running for so long */
#define SLOWER 3
#define MUCH_SLOWER 10
#define GROWN_BLOCKS_FOR_ROW 2
#define MORE_BLOCKS 10
#define MORE_BLOCKS_FOR_ROW 5
#define SPILLED_MORE 10
#define SIMILAR_BLOCKS 20 /* A sample is like the present unless it has read less than this part, */
#define RARE_SAMPLES 20	  /* and the present is unusual if at most one in so many samples is like it. */

/* A statement that reads more because it returns more rows has not grown. */
typedef struct Signs
{
	bool is_slower;
	bool is_much_slower;
	bool has_grown;
	bool reads_more;
	bool spills_more;
} Signs;

static double
blocks_for_row(const HaCallCost *cost)
{
	return cost->blocks / (1 + cost->rows);
}

static Signs
signs_of(const HaCallCost *now, const HaCallCost *usual)
{
	return (Signs){
		.is_slower = now->ms > SLOWER * usual->ms,
		.is_much_slower = now->ms > MUCH_SLOWER * usual->ms,
		.has_grown = blocks_for_row(now) > GROWN_BLOCKS_FOR_ROW * blocks_for_row(usual),
		.reads_more = now->blocks > MORE_BLOCKS * usual->blocks &&
			blocks_for_row(now) > MORE_BLOCKS_FOR_ROW * blocks_for_row(usual),
		.spills_more = now->spilled_blocks > SPILLED_MORE * MAX(usual->spilled_blocks, 1),
	};
}

/* With the same plan, more blocks may only mean other values, such as a larger range to sum up. */
static bool
is_beyond_the_day(HaComparison *c, const HaSlowdown *slowdown, HaFigure compared, double now_for_call)
{
	HaActivityQuery query = {.from_ms = c->search.well_ms - HA_DAY_MS,
							 .to_ms = c->search.well_ms,
							 .ids = &slowdown->id,
							 .id_count = 1,
							 .step_ms = 1};
	HaRows rows = ha_figures_read_statements(&c->search, query, 0, HA_STATEMENT_TOTAL_NS);
	uint32_t samples = 0;
	uint32_t similar = 0;

	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);
		double figure[HA_FIGURES];

		if (!ha_figures_is_toplevel(&row, slowdown->database))
			continue;
		ha_figures_of_row(figure, &row, 1);
		samples++;
		similar += SIMILAR_BLOCKS * figure[compared] >= now_for_call * figure[HA_FIGURE_CALLS];
	}
	return samples > 0 && RARE_SAMPLES * similar <= samples;
}

static bool
has_evidence(HaComparison *c, const HaSlowdown *slowdown, Signs signs)
{
	const HaCause *cause = &slowdown->cause;

	/* Dead rows behind a snapshot only become more, so they count early. */
	if (cause->blames_snapshot && signs.has_grown)
		return true;

	/* Most of the time for partitions goes into planning, which reads no blocks. */
	if (cause->has_run && cause->finding == HA_FOUND_PARTITIONS && signs.has_grown)
		return true;
	if (cause->blames_table && signs.reads_more)
		return true;

	/* A worse join may read no more blocks, and neither does the compiler. */
	if (cause->plan_changed && (signs.is_much_slower || signs.reads_more))
		return true;
	if (cause->has_run && (cause->finding == HA_FOUND_ESTIMATE || cause->finding == HA_FOUND_JIT) &&
		signs.is_much_slower)
		return true;
	if (cause->has_run && cause->finding == HA_FOUND_SPILL && signs.spills_more)
		return is_beyond_the_day(c, slowdown, HA_FIGURE_SPILLED_BLOCKS, slowdown->now.spilled_blocks);
	return signs.is_much_slower && signs.reads_more &&
		is_beyond_the_day(c, slowdown, HA_FIGURE_BLOCKS, slowdown->now.blocks);
}

static bool
has_regressed(HaComparison *c, const HaComparedStatement *statement, HaSlowdown *slowdown)
{
	double minutes = (double) (c->search.period.to_ms - c->search.period.from_ms) / HA_MINUTE_MS;
	double seconds = statement->now[HA_FIGURE_SECONDS];
	Signs signs;

	*slowdown = ha_figures_describe(c, statement);
	slowdown->added_s = seconds - slowdown->usual.ms / 1000 * slowdown->now.calls;
	signs = signs_of(&slowdown->now, &slowdown->usual);
	if (statement->past_calls < PAST_CALLS_MIN || slowdown->added_s < HA_NOTICED_S)
		return false;
	if (slowdown->now.calls * minutes < CALLS_MIN && seconds < SAMPLED_MIN_S)
		return false;
	if (!signs.is_slower || !(signs.is_much_slower || signs.has_grown || signs.spills_more))
		return false;
	ha_figures_add_members(c, slowdown);
	ha_explain_statement_slowdown(&c->search, slowdown);
	return has_evidence(c, slowdown, signs);
}

/* A statement that has just been cured still explains the time that it has added. */
void
ha_find_regressions(HaComparison *c, HaSlowdowns *found)
{
	for (int i = 0; i < c->statement_count && found->count < HA_SLOWDOWNS_MAX; i++)
	{
		HaComparedStatement *statement = &c->statement[i];
		HaSlowdown *slowdown = &found->slowdown[found->count];

		statement->has_regressed = has_regressed(c, statement, slowdown);
		if (!statement->has_regressed)
			continue;
		statement->database->regressed_s += slowdown->added_s;
		slowdown->may_begin = !c->is_present || !slowdown->cause.is_awaited;
		if (!c->is_present || statement->is_sampled || !slowdown->cause.has_recovered)
			found->count++;
	}
}
