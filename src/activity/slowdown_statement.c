/*
 * slowdown_statement.c: says why a statement is slow; see slowdown.h.
 *
 * The cause is the step that has taken the time in its watched runs. A change of its generic plan, and DDL, are told
 * only if they came before the slowdown, and only DDL on the table of that step. So a repair is never blamed, and
 * neither is a plan under which the calls were fast.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "activity/slowdown_parts.h"

#define SLOW_FACTOR 2	 /* A sample or a run is slow from so many times the usual. */
#define WORSE_FACTOR 5	 /* A sample that is so many times slower than a slow one begins another slowdown. */
#define AWAITED_MS 15000 /* Runs come so soon after the first slow sample, if the statement is called. */
#define PLAN_LASTS_MS (2 * HA_DAY_MS) /* An unchanged plan is stored again each day. */
#define PLANNING_MS 30000			  /* A new plan is recorded so soon after the first slow sample. */
#define SAMPLE_MS HA_MINUTE_MS		  /* That sample can end so long after the first slow run. */
#define BEFORE_WELL_MS HA_MINUTE_MS

/* This is how the calls have gone since all was well. */
typedef struct Course
{
	double usual_us;	/* This is 0 if there were no calls before. */
	int64_t slow_by_ms; /* The first slow sample ends here; 0 = there is none. */
	double slow_us;		/* A call took so long in that sample. */
	bool has_recovered;
} Course;

/* These moments tell which change of the plan belongs to the slowdown. */
typedef struct Timeline
{
	int64_t fast_ms;	   /* The calls were still fast after this. */
	int64_t onset_ms;	   /* They were slow by then. */
	int64_t still_slow_ms; /* The newest slow run began here; 0 = there is none. */
	int64_t until_ms;	   /* A later plan is no origin. */
} Timeline;

/* The rows have the id 0 if there is no such plan. */
typedef struct Plans
{
	HaActivityRow before;
	HaActivityRow changed;
} Plans;

static Course
read_course(HaSearch *search, const char *database, int64_t id)
{
	HaActivityQuery query = {.from_ms = search->well_ms - HA_SLICE_MS,
							 .to_ms = search->period.to_ms,
							 .ids = &id,
							 .id_count = 1,
							 .step_ms = 1};
	HaRows rows = ha_figures_read_statements(search, query, 0, HA_ACTIVITY_BY_ID);
	double usual_calls = 0;
	double usual_total_us = 0;
	double usual_blocks = 0;
	bool has_read_more = false;
	Course course = {0};

	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow sample = ha_activity_table_row(rows.table, i);
		double calls = (double) sample.value[HA_STATEMENT_CALLS];
		double total_us = (double) sample.value[HA_STATEMENT_TOTAL_NS] / 1000;
		double blocks = (double) (sample.value[HA_STATEMENT_BLOCKS_HIT] + sample.value[HA_STATEMENT_BLOCKS_READ]);
		int64_t end_ms = sample.id + rows.longest_ms;

		if (!ha_figures_is_toplevel(&sample, database))
			continue;
		if (end_ms <= search->well_ms)
		{
			usual_calls += calls;
			usual_total_us += total_us;
			usual_blocks += blocks;
			course.usual_us = usual_total_us / usual_calls;
			continue;
		}

		/* Blocks are steadier than times, which a busy machine stretches. */
		has_read_more |= blocks * usual_calls > WORSE_FACTOR * usual_blocks * calls;
		course.has_recovered = total_us / calls < SLOW_FACTOR * course.usual_us ||
			(has_read_more && blocks * usual_calls < SLOW_FACTOR * usual_blocks * calls);
		if (course.has_recovered || total_us / calls <= WORSE_FACTOR * course.slow_us)
			continue;
		course.slow_by_ms = end_ms;
		course.slow_us = total_us / calls;
	}
	course.has_recovered &= course.slow_by_ms != 0;
	return course;
}

/* This function returns the start of the last sample before the onset whose calls took far less than `slow_us`. */
static int64_t
last_fast_ms(HaSearch *search, const char *database, int64_t id, int64_t onset_ms, double slow_us)
{
	HaActivityQuery query = {.from_ms = search->well_ms, .to_ms = onset_ms, .ids = &id, .id_count = 1, .step_ms = 1};
	HaRows rows = ha_figures_read_statements(search, query, 0, HA_ACTIVITY_BY_ID);
	int64_t fast_ms = search->well_ms;

	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow sample = ha_activity_table_row(rows.table, i);
		double calls = (double) sample.value[HA_STATEMENT_CALLS];
		double total_us = (double) sample.value[HA_STATEMENT_TOTAL_NS] / 1000;

		if (ha_figures_is_toplevel(&sample, database) && sample.id + rows.longest_ms < onset_ms &&
			WORSE_FACTOR * total_us < slow_us * calls)
			fast_ms = MAX(fast_ms, sample.id);
	}
	return fast_ms;
}

/* ---- Generic plans ---- */

static bool
is_same_shape(const HaActivityRow *plan, const HaActivityRow *other)
{
	return strcmp(plan->label[HA_PLAN_SHAPE], other->label[HA_PLAN_SHAPE]) == 0;
}

/* A migration can change a plan twice within seconds. The second plan is no repair if calls were slow under it. */
static bool
supersedes(const HaActivityRow *plan, const HaActivityRow *changed, const Timeline *timeline)
{
	return changed->value[HA_PLAN_AT_MS] < timeline->onset_ms && !is_same_shape(plan, changed) &&
		plan->value[HA_PLAN_AT_MS] <= timeline->still_slow_ms;
}

/* A statement that could not be planned has no plan to compare. */
static Plans
read_plans(HaSearch *search, const char *database, int64_t id, const Timeline *timeline)
{
	HaActivityQuery query = {.kind = HA_ACTIVITY_PLANS,
							 .from_ms = search->well_ms - PLAN_LASTS_MS,
							 .to_ms = timeline->until_ms,
							 .ids = &id,
							 .id_count = 1};
	HaRows rows = ha_search_read(search, query, UINT32_MAX, HA_PLAN_AT_MS);
	Plans plans = {0};

	for (uint32_t i = rows.count; i-- > 0;)
	{
		HaActivityRow plan = ha_activity_table_row(rows.table, i);
		const HaActivityRow *before = &plans.before;

		if (strcmp(plan.label[HA_LABEL_DATABASE], database) != 0 || plan.label[HA_PLAN_STEPS][0] == '\0' ||
			plan.value[HA_PLAN_AT_MS] > timeline->until_ms ||
			(before->id != 0 && strcmp(plan.label[HA_LABEL_USER], before->label[HA_LABEL_USER]) != 0))
			continue;
		if (plans.changed.id != 0)
		{
			if (supersedes(&plan, &plans.changed, timeline))
				plans = (Plans){.before = plans.changed, .changed = plan};
		}
		else if (before->id != 0 && plan.value[HA_PLAN_AT_MS] > timeline->fast_ms && !is_same_shape(&plan, before))
			plans.changed = plan;
		else
			plans.before = plan;
	}
	return plans;
}

static const char *
next_line(const char *line)
{
	line += strcspn(line, "\n");
	if (*line == '\n')
		line++;
	return line;
}

static bool
has_line(const char *lines, const char *line, size_t length)
{
	for (; *lines != '\0'; lines = next_line(lines))
	{
		if (strcspn(lines, "\n") == length && strncmp(lines, line, length) == 0)
			return true;
	}
	return false;
}

/* A change of the join order alone leaves the set of steps as it was, and then all are listed. */
static void
list_steps(char *list, size_t size, const char *steps, const char *others)
{
	HaText text = ha_text(list, size);

	for (const char *step = steps; *step != '\0'; step = next_line(step))
	{
		size_t length = strcspn(step, "\n");

		if (has_line(others, step, length))
			continue;
		if (text.length > 0 && text.length + length + strlen(", , ...") >= size)
		{
			ha_text_add(&text, ", ...");
			break;
		}
		if (text.length > 0)
			ha_text_add(&text, ", ");
		ha_text_add_foreign(&text, step, length);
	}
	if (text.length == 0 && others[0] != '\0')
		list_steps(list, size, steps, "");
}

/* A line of the advice is a statement, or else a comment. A card has no room for several statements. */
static void
suggest_index(const char *advice, HaCause *cause)
{
	size_t length;

	while (*advice != '\0' && strncmp(advice, "--", strlen("--")) == 0)
		advice = next_line(advice);
	length = strcspn(advice, ";\n");
	if (length < sizeof(cause->remedy) && *next_line(advice) == '\0')
		snprintf(cause->remedy, sizeof(cause->remedy), "%.*s", (int) length, advice);
}

static void
say_plan_change(const Plans *plans, HaCause *cause)
{
	const char *steps = plans->changed.label[HA_PLAN_STEPS];
	const char *before = plans->before.label[HA_PLAN_STEPS];

	list_steps(cause->old_steps, sizeof(cause->old_steps), before, steps);
	list_steps(cause->new_steps, sizeof(cause->new_steps), steps, before);
	ha_say(cause, "Generic plan before: %1. Now: %2.", "原通用计划：%1。现通用计划：%2。",
		   HA_WITH(cause->old_steps, cause->new_steps));
	if (cause->remedy[0] == '\0' && (!cause->has_run || cause->finding == HA_FOUND_MANY_ROWS))
		suggest_index(plans->changed.label[HA_PLAN_ADVICE], cause);
}

/* ---- The cause ---- */

/* Each finding can have come from these changes. */
typedef struct Origins
{
	bool plan;
	bool ddl;
	bool setting;
} Origins;

static Origins
origins_of(const HaCause *cause)
{
	static const Origins origins[HA_FOUND_KINDS] = {
		[HA_FOUND_STEP] = {.plan = true},
		[HA_FOUND_TRIGGER] = {.ddl = true},
		[HA_FOUND_JIT] = {.plan = true, .setting = true},
		[HA_FOUND_ESTIMATE] = {.plan = true},
		[HA_FOUND_FILTER] = {.plan = true, .ddl = true},
		[HA_FOUND_JOIN] = {.plan = true, .ddl = true},
		[HA_FOUND_ORDER] = {.plan = true, .ddl = true},
		[HA_FOUND_STALE_CHOICE] = {.plan = true},
		[HA_FOUND_SPILL] = {.plan = true, .setting = true},
		[HA_FOUND_MANY_ROWS] = {.plan = true},
		[HA_FOUND_PARTITIONS] = {.ddl = true},
		[HA_FOUND_LATE_ROWS] = {.plan = true, .ddl = true},
	};

	if (!cause->has_run)
		return (Origins){.plan = true};
	return origins[cause->finding];
}

static void
say_origin(HaSearch *search, const char *database, int64_t onset_ms, const HaActivityRow *run, const Plans *plans,
		   HaCause *cause)
{
	Origins origins = origins_of(cause);
	int64_t from_ms = search->well_ms - BEFORE_WELL_MS;
	const char *tables = "";

	cause->plan_changed = origins.plan && plans->changed.id != 0;
	if (cause->plan_changed)
	{
		say_plan_change(plans, cause);
		tables = plans->changed.label[HA_PLAN_TABLE_OIDS];
		from_ms = MAX(from_ms, plans->before.value[HA_PLAN_AT_MS]);
		onset_ms = MIN(onset_ms, plans->changed.value[HA_PLAN_AT_MS]);
	}
	else if (plans->before.id != 0)
		list_steps(cause->new_steps, sizeof(cause->new_steps), plans->before.label[HA_PLAN_STEPS], "");
	if (origins.ddl)
		tables = run->label[HA_RUN_TABLE_OIDS];
	if (tables[0] != '\0' || origins.setting)
		cause->ddl_id =
			ha_choose_ddl(search, from_ms, onset_ms, database, tables, origins.setting || cause->plan_changed).id;
	if (cause->ddl_id != 0)
		ha_say(cause, "DDL at that time: %1.", "当时的 DDL：%1。", HA_WITH(ha_word_statement(cause->ddl_id).text));
	else if (cause->plan_changed && plans->changed.value[HA_PLAN_ANALYZED_MS] > search->well_ms)
		ha_say(cause, "Autovacuum analyzed a table of the plan at that time.", "当时 autovacuum 分析过该计划中的表。",
			   NULL);
}

static void
find_cause(HaSearch *search, const char *database, int64_t id, bool has_slowed, HaCause *cause)
{
	Course course = read_course(search, database, id);
	int64_t slow_by_ms = search->period.to_ms;
	int64_t first_run_ms = search->period.to_ms;
	double least_us = 0;
	double slow_us = course.slow_us;
	Timeline timeline = {0};
	bool is_known = false;
	HaActivityRow run;
	Plans plans;

	if (has_slowed)
		least_us = SLOW_FACTOR * course.usual_us;
	run = ha_choose_run(search, database, id, least_us, &first_run_ms);

	/* Canceled calls are in no sample. */
	if (course.slow_by_ms != 0 && !run.value[HA_RUN_CANCELED])
		slow_by_ms = course.slow_by_ms;
	if (run.id != 0)
	{
		is_known = ha_say_run(&run, cause);
		slow_us = (double) run.value[HA_RUN_TOTAL_US];
		timeline.still_slow_ms = run.value[HA_RUN_AT_MS] - run.value[HA_RUN_TOTAL_US] / 1000;
	}
	timeline.onset_ms = MIN(slow_by_ms, first_run_ms);
	timeline.until_ms = MIN(slow_by_ms, first_run_ms + SAMPLE_MS) + PLANNING_MS;
	timeline.fast_ms = last_fast_ms(search, database, id, timeline.onset_ms, slow_us);
	plans = read_plans(search, database, id, &timeline);
	say_origin(search, database, timeline.onset_ms, &run, &plans, cause);
	if (run.id == 0 && !cause->plan_changed)
		ha_say(cause, "No slow call could be watched.", "未能实测到慢的调用。", NULL);
	if (!is_known && !cause->plan_changed)
		ha_say_unknown(cause);
	cause->is_awaited = run.id == 0 && course.slow_by_ms + AWAITED_MS > search->period.to_ms;
	cause->has_recovered = course.has_recovered;
}

bool
ha_statement_cause(const HaActivityQuery *period, const char *database, int64_t id, bool has_slowed, HaCause *cause,
				   HaFault *fault)
{
	HaSearch search = {*period, period->from_ms, fault};

	*cause = (HaCause){0};
	find_cause(&search, database, id, has_slowed, cause);
	return ha_search_end(&search);
}

void
ha_explain_statement_slowdown(HaSearch *search, HaSlowdown *slowdown)
{
	const HaCallCost *now = &slowdown->now;
	const HaCallCost *usual = &slowdown->usual;
	HaWord name = ha_word_statement(slowdown->id);
	HaCause *cause = &slowdown->cause;

	if (slowdown->kind == HA_SLOWDOWN_CALLS)
	{
		ha_say_what(slowdown, "a statement is called much more often: %1", "一条语句的调用次数大增：%1",
					HA_WITH(name.text));
		ha_say(cause, "It has %1 calls a minute instead of %2, of %3 ms each. Look for a loop in the application.",
			   "该语句每分钟调用 %1 次，平时为 %2 次，每次耗时 %3 ms。请检查应用中是否有循环调用。",
			   HA_WITH(ha_word_number(now->calls).text, ha_word_number(usual->calls).text,
					   ha_word_number(now->ms).text));
		return;
	}
	if (slowdown->kind == HA_SLOWDOWN_NEW)
	{
		ha_say_what(slowdown, "a new statement takes the time: %1", "耗时来自一条新语句：%1", HA_WITH(name.text));
		ha_say(cause, "It is called %1 times a minute, and a call takes %2 ms and reads %3 blocks.",
			   "该语句每分钟调用 %1 次，每次耗时 %2 ms、读取 %3 个数据块。",
			   HA_WITH(ha_word_number(now->calls).text, ha_word_number(now->ms).text,
					   ha_word_number(now->blocks).text));
	}
	else
		ha_say_what(slowdown, "a statement takes %2 times as long: %1", "一条语句的耗时变为平时的 %2 倍：%1",
					HA_WITH(name.text, ha_word_number(now->ms / fmax(usual->ms, 1e-6)).text));
	if (slowdown->kind == HA_SLOWDOWN_WORK)
		ha_say(cause, "A call reads %1 blocks instead of %2, for %3 rows instead of %4.",
			   "每次调用读取 %1 个数据块（平时 %2 个），涉及 %3 行（平时 %4 行）。",
			   HA_WITH(ha_word_number(now->blocks).text, ha_word_number(usual->blocks).text,
					   ha_word_number(now->rows).text, ha_word_number(usual->rows).text));
	find_cause(search, slowdown->database, slowdown->id, slowdown->kind != HA_SLOWDOWN_NEW, cause);
}
