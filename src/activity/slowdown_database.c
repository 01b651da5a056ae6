/*
 * slowdown_database.c: finds the databases whose sessions take much more time, and what has added it; see slowdown.h.
 *
 * Each statement and each kind of wait that has grown is a slowdown of its own, so its alert ends only with it. They
 * usually come together, so only the largest of a database may begin an alert.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "activity/slowdown_parts.h"

#define UNUSUAL 3			 /* Something is unusual from so many times the usual. */
#define SLOW_DATABASE 2		 /* The sessions of a slow database take so many times the usual time. */
#define REGRESSED_SHARE 0.25 /* If regressions have added this part of the time, they explain it. */
#define OTHER_DAY_FACTOR 6	 /* A load has come on another day if it was this part of the present one. */
#define OTHER_DAYS 7
#define WAITS_S (HA_SAMPLED_S / 2.0)
#define STILL_MS 20000		 /* Waits go on if they were seen for so long at the end of the period. */
#define TRAFFIC_STATEMENTS 3 /* Fewer statements are believed only up to the next factor. */
#define TRAFFIC_MAX 20
#define BUSY_WAL_BYTES 60e6 /* Less than a megabyte a second keeps no disk busy. */
#define LESSER_MAX 3		/* So many statements of a database are kept beside its largest slowdown. */
#define MEDIAN 50

/* This is a statement, or else a kind of wait. */
typedef struct Candidate
{
	const HaComparedStatement *statement;
	HaSlowdownKind kind;
	HaWaitGroup group;
	double added_s;
} Candidate;

/* ---- What has grown ---- */

/* Traffic makes all statements more frequent alike. */
static double
traffic_of(const HaComparison *c, const HaComparedDatabase *database)
{
	double ratio[HA_COMPARED_STATEMENTS_MAX];
	int count = 0;
	double median;

	for (const HaComparedStatement *one = c->statement; one < c->statement + c->statement_count; one++)
	{
		double usual = ha_figures_usual(one->past[HA_FIGURE_CALLS], c->has_statements);

		if (one->database == database && usual > 0 && one->now[HA_FIGURE_CALLS] > 0)
			ratio[count++] = one->now[HA_FIGURE_CALLS] / usual;
	}
	median = ha_figures_percentile(ratio, count, MEDIAN);
	if (count < TRAFFIC_STATEMENTS)
		median = MIN(median, TRAFFIC_MAX);
	return MAX(median, 1);
}

/* The candidate adds no time unless the statement is new, more frequent or bigger. */
static Candidate
judge_statement(const HaComparison *c, const HaComparedStatement *statement)
{
	double traffic = statement->database->traffic;
	double expected_s = ha_figures_expected(statement->past[HA_FIGURE_SECONDS], c->has_statements, traffic);
	double expected_calls = ha_figures_expected(statement->past[HA_FIGURE_CALLS], c->has_statements, traffic);
	double calls = statement->now[HA_FIGURE_CALLS];
	Candidate candidate = {statement, .added_s = statement->now[HA_FIGURE_SECONDS] - expected_s};
	HaSlowdown figures;
	double growth;

	if (statement->has_regressed || statement->is_job || calls < HA_CALLS_MIN || !c->has_statements[0] ||
		statement->now[HA_FIGURE_SECONDS] < UNUSUAL * expected_s)
		return (Candidate){0};
	figures = ha_figures_describe(c, statement);
	growth = figures.now.blocks / figures.usual.blocks;
	if (statement->past_calls == 0)
		candidate.kind = HA_SLOWDOWN_NEW;
	else if (growth > UNUSUAL && growth * expected_calls > calls)
		candidate.kind = HA_SLOWDOWN_WORK;
	else if (calls > UNUSUAL * expected_calls)
		candidate.kind = HA_SLOWDOWN_CALLS;
	else
		return (Candidate){0};
	return candidate;
}

static Candidate
judge_waits(const HaComparison *c, const HaComparedDatabase *database, HaWaitGroup group)
{
	double expected_s = ha_figures_expected(database->past_waits[group], c->has_sessions, database->traffic);
	double added_s = database->waits[group] - expected_s;

	if (added_s < WAITS_S || (group == HA_WAITS_CPU && added_s < HA_SAMPLED_S) ||
		database->waits[group] < UNUSUAL * expected_s)
		return (Candidate){0};
	return (Candidate){NULL, HA_SLOWDOWN_WAITS, group, added_s};
}

/* Sessions that use the processor say least about a cause, so any other wait of half the size comes first. */
static Candidate
largest_waits(const HaComparison *c, const HaComparedDatabase *database)
{
	Candidate largest = {0};

	for (HaWaitGroup group = 0; group < HA_WAITS_INTENDED; group++)
	{
		Candidate candidate = judge_waits(c, database, group);
		double least_s = largest.added_s;

		if (largest.group == HA_WAITS_CPU)
			least_s /= 2;
		if (candidate.added_s > least_s)
			largest = candidate;
	}
	return largest;
}

/* ---- Other times ---- */

static bool
belongs_to(const HaActivityRow *row, const HaComparedDatabase *database, const Candidate *candidate)
{
	return strcmp(row->label[HA_LABEL_DATABASE], database->name) == 0 &&
		(candidate->statement != NULL || ha_wait_group(row) == candidate->group);
}

/* Returns the candidate's seconds in the busiest step of the query, and sets the minutes that the rows cover. */
static double
greatest_seconds(HaComparison *c, HaActivityQuery query, const HaComparedDatabase *database, const Candidate *candidate,
				 double *minutes)
{
	uint32_t labels = HA_KEEP(HA_LABEL_DATABASE);
	double greatest = 0;
	double seconds = 0;
	HaRows rows;

	query.ignore_id = true;
	query.kind = HA_ACTIVITY_SESSIONS;
	if (candidate->statement != NULL)
	{
		query.kind = HA_ACTIVITY_STATEMENTS;
		query.ids = &candidate->statement->id;
		query.id_count = 1;
	}
	else
		labels |= HA_KEEP(HA_SESSION_WAIT_TYPE) | HA_KEEP(HA_SESSION_WAIT_EVENT);
	rows = ha_search_read(&c->search, query, labels, HA_ACTIVITY_BY_ID);
	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);

		if (i > 0 && row.id != ha_activity_table_row(rows.table, i - 1).id)
			seconds = 0;
		if (!belongs_to(&row, database, candidate))
			continue;
		if (candidate->statement != NULL)
			seconds += (double) row.value[HA_STATEMENT_TOTAL_NS] / 1e9;
		else
			seconds += (double) row.value[HA_SESSION_SECONDS];
		greatest = MAX(greatest, seconds);
	}
	*minutes = ha_figures_minutes(rows);
	return greatest;
}

/* A nightly job, or the morning after a weekend, has brought as much at about this time on another day. */
static bool
came_on_other_days(HaComparison *c, const HaComparedDatabase *database, const Candidate *candidate)
{
	for (int64_t ago_ms = HA_DAY_MS; ago_ms <= OTHER_DAYS * HA_DAY_MS; ago_ms += HA_DAY_MS)
	{
		HaActivityQuery query = {.from_ms = c->search.period.from_ms - ago_ms - HA_HOUR_MS,
								 .to_ms = c->search.period.to_ms - ago_ms + HA_HOUR_MS,
								 .step_ms = HA_SLICE_MS};
		double minutes;
		double then_s = greatest_seconds(c, query, database, candidate, &minutes) * HA_MINUTE_MS / HA_SLICE_MS;

		if (candidate->added_s < OTHER_DAY_FACTOR * then_s)
			return true;
	}
	return false;
}

/* The samples of a standby arrive late, so each member's last one counts. */
static bool
still_goes_on(HaComparison *c, const HaComparedDatabase *database, const Candidate *candidate)
{
	HaActivityQuery of_load = {.kind = HA_ACTIVITY_LOAD,
							   .from_ms = c->sessions_from_ms,
							   .to_ms = c->search.period.to_ms};
	HaRows load = ha_search_read(&c->search, of_load, HA_KEEP(HA_LABEL_MEMBER), HA_LOAD_SAMPLES);
	double last_s = 0;

	for (uint32_t i = 0; i < load.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(load.table, i);
		HaActivityQuery last = {.member = row.label[HA_LABEL_MEMBER]};
		double seconds;
		double minutes;

		if (candidate->statement != NULL)
		{
			last.to_ms = row.value[HA_LOAD_STATEMENTS_MS];
			last.from_ms = last.to_ms - 1;
		}
		else
		{
			last.to_ms = row.value[HA_LOAD_UNTIL_MS];
			last.from_ms = last.to_ms - STILL_MS;
		}
		seconds = greatest_seconds(c, last, database, candidate, &minutes);
		if (candidate->statement == NULL)
			minutes = (double) STILL_MS / HA_MINUTE_MS;
		last_s += seconds / minutes;
	}
	return UNUSUAL * last_s >= candidate->added_s;
}

/* ---- The slowdowns ---- */

static void
find_writers(const HaComparison *c, const HaComparedDatabase *database, HaWaitFacts *facts)
{
	double most_bytes = BUSY_WAL_BYTES;

	for (const HaComparedStatement *one = c->statement; one < c->statement + c->statement_count; one++)
	{
		double bytes = one->now[HA_FIGURE_WAL_BYTES];

		if (one->database == database && bytes > 0)
			facts->writes += one->now[HA_FIGURE_CALLS];
		if (bytes > most_bytes &&
			bytes > UNUSUAL * ha_figures_expected(one->past[HA_FIGURE_WAL_BYTES], c->has_statements, 1))
		{
			most_bytes = bytes;
			facts->writer_id = one->id;
		}
	}
}

static HaSlowdown
describe_waits(HaComparison *c, const HaComparedDatabase *database, const Candidate *candidate)
{
	static const char *const subject[] =
		{[HA_WAITS_CPU] = "processor", [HA_WAITS_READ] = "reads",		[HA_WAITS_TEMPORARY] = "temporary files",
		 [HA_WAITS_WRITE] = "writes",  [HA_WAITS_WAL] = "WAL",			[HA_WAITS_STANDBY] = "standbys",
		 [HA_WAITS_LOCK] = "locks",	   [HA_WAITS_INTERNAL] = "internal"};
	HaWaitGroup group = candidate->group;
	HaSlowdown slowdown = {HA_SLOWDOWN_WAITS, .since_ms = c->since_ms};
	HaWaitFacts facts = {group, .sessions = database->waits[group] / 60,
						 .usual_sessions = ha_figures_usual(database->past_waits[group], c->has_sessions) / 60,
						 .job = database->job};

	snprintf(slowdown.subject, sizeof(slowdown.subject), "%s", subject[group]);
	snprintf(slowdown.database, sizeof(slowdown.database), "%s", database->name);
	for (uint32_t i = 0; i < c->sessions.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(c->sessions.table, i);

		if (!belongs_to(&row, database, candidate) || ha_figures_is_job(c, &row))
			continue;
		ha_figures_add_member(&slowdown, &row);
		if (facts.event != NULL)
			continue;
		facts.event = row.label[HA_SESSION_WAIT_EVENT];
		facts.member = row.label[HA_LABEL_MEMBER];
		slowdown.id = row.id;
		snprintf(slowdown.application, sizeof(slowdown.application), "%s", row.label[HA_SESSION_APPLICATION]);
	}
	find_writers(c, database, &facts);
	ha_explain_waits(&c->search, &facts, &slowdown);
	return slowdown;
}

/* Returns NULL if the candidate is nothing, is over, or has no room. */
static HaSlowdown *
add(HaComparison *c, const HaComparedDatabase *database, const Candidate *candidate, HaSlowdowns *found)
{
	HaSlowdown *slowdown = &found->slowdown[found->count];

	if (candidate->added_s <= HA_NOTICED_S || found->count == HA_SLOWDOWNS_MAX ||
		(c->is_present && !still_goes_on(c, database, candidate)))
		return NULL;
	found->count++;
	if (candidate->statement == NULL)
		*slowdown = describe_waits(c, database, candidate);
	else
	{
		*slowdown = ha_figures_describe(c, candidate->statement);
		slowdown->kind = candidate->kind;
		ha_figures_add_members(c, slowdown);
		ha_explain_statement_slowdown(&c->search, slowdown);
	}
	slowdown->added_s = candidate->added_s;
	return slowdown;
}

typedef struct Totals
{
	Candidate largest_statement;
	double statements_s; /* All statements have added so much. */
	double sessions_s;
	double usual_sessions_s;
	double usual_statements_s;
} Totals;

static Totals
totals_of(const HaComparison *c, const HaComparedDatabase *database)
{
	Totals totals = {0};

	for (const HaComparedStatement *one = c->statement; one < c->statement + c->statement_count; one++)
	{
		Candidate candidate;

		if (one->database != database)
			continue;
		candidate = judge_statement(c, one);
		totals.statements_s += candidate.added_s;
		if (candidate.added_s > totals.largest_statement.added_s)
			totals.largest_statement = candidate;
		if (!one->is_job)
			totals.usual_statements_s += database->traffic *
				ha_figures_usual(one->past[HA_FIGURE_SECONDS], c->has_statements);
	}
	for (HaWaitGroup group = 0; group < HA_WAITS_INTENDED; group++)
	{
		totals.sessions_s += database->waits[group];
		totals.usual_sessions_s += database->traffic * ha_figures_usual(database->past_waits[group], c->has_sessions);
	}
	return totals;
}

/* A statement that has regressed has an alert of its own, and usually makes others wait. Returns what it has added. */
static Candidate
add_largest(HaComparison *c, const HaComparedDatabase *database, HaSlowdowns *found)
{
	Totals totals = totals_of(c, database);
	Candidate largest = largest_waits(c, database);
	double added_s = largest.added_s;
	double usual_s = totals.usual_sessions_s;
	HaSlowdown *slowdown;

	/* The earlier sessions include jobs, such as an import, which would hide what the application has added. */
	if (largest.added_s <= 2 * totals.statements_s)
	{
		largest = totals.largest_statement;
		added_s = totals.statements_s;
		usual_s = MIN(usual_s, totals.usual_statements_s);
	}
	if (MAX(totals.sessions_s, totals.statements_s) < SLOW_DATABASE * usual_s || SLOW_DATABASE * added_s < usual_s)
		return (Candidate){0};
	if (largest.added_s <= HA_NOTICED_S || database->regressed_s > REGRESSED_SHARE * added_s ||
		came_on_other_days(c, database, &largest))
		return (Candidate){0};
	slowdown = add(c, database, &largest, found);
	if (slowdown != NULL)
	{
		slowdown->added_s = added_s;
		slowdown->may_begin = !c->is_present || !slowdown->cause.is_awaited;
	}
	return largest;
}

/* The statements are in the order of their time. */
static void
add_lesser(HaComparison *c, const HaComparedDatabase *database, const Candidate *largest, HaSlowdowns *found)
{
	int count = 0;

	for (HaWaitGroup group = 0; group < HA_WAITS_INTENDED; group++)
	{
		Candidate candidate = judge_waits(c, database, group);

		if (largest->kind != HA_SLOWDOWN_WAITS || largest->group != group)
			(void) add(c, database, &candidate, found);
	}
	for (const HaComparedStatement *one = c->statement; one < c->statement + c->statement_count; one++)
	{
		Candidate candidate;

		if (one->database != database || one == largest->statement || count == LESSER_MAX)
			continue;
		candidate = judge_statement(c, one);
		count += add(c, database, &candidate, found) != NULL;
	}
}

void
ha_find_slow_databases(HaComparison *c, HaSlowdowns *found)
{
	Candidate largest[HA_COMPARED_DATABASES_MAX];

	for (int i = 0; i < c->database_count; i++)
	{
		c->database[i].traffic = traffic_of(c, &c->database[i]);
		largest[i] = add_largest(c, &c->database[i], found);
	}
	for (int i = 0; i < c->database_count && c->is_present; i++)
		add_lesser(c, &c->database[i], &largest[i], found);
}
