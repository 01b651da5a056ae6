/*
 * slowdown.c: compares a period with the usual, and finds what has added the time; see slowdown.h.
 *
 * The usual figures come from slices of the day before, so that an earlier incident does not count. Times and counts
 * are for one minute.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "activity/pure/token.h"
#include "activity/slowdown_parts.h"

#define STATEMENTS_MAX 120
#define COUNTED_MAX 100 /* The other places are for statements that run, but do not complete. */
#define DATABASES_MAX 16
#define SLICE_MS (10 * HA_MINUTE_MS)
#define SLICES 8
#define LAST_MOMENT SLICES /* This further slice is as long as the period, and ends when all was well. */
#define NOTICED_S 0.06	   /* A statement that takes less is not looked at. */
#define UNUSUAL 3		   /* Something is unusual from so many times the usual. */
#define WAITS_S 30		   /* Samples tell nothing about less time on the processor, or about half as much waiting. */
#define CALLS_MIN 6		   /* Rarer calls are those of a report or a batch. */
#define STILL_MS 20000

static const int slice_hours_ago[SLICES] = {0, 0, 1, 3, 6, 12, 18, 24};

typedef enum Figure
{
	CALLS,
	SECONDS,
	BLOCKS,
	ROWS,
	WAL_BYTES,
	FIGURES
} Figure;

typedef struct Database
{
	const char *name;
	double waits[HA_WAIT_GROUPS];
	double past_waits[HA_WAIT_GROUPS][SLICES + 1];
	double regressed_s;
	double traffic; /* Its statements are called so many times as often as usual, and at least once. */
	const char *job;
} Database;

typedef struct Statement
{
	Database *database;
	int64_t id;
	double now[FIGURES];
	double past[FIGURES][SLICES + 1];
	double past_calls; /* This is their number, not a rate. */
	double waits[HA_WAIT_GROUPS];
	const char *application;
	bool is_job;
	bool has_regressed;
} Statement;

typedef struct Comparison
{
	HaSearch search;
	bool is_present;
	int64_t sessions_from_ms;
	int64_t since_ms;
	HaRows sessions;
	HaRows connections[SLICES];
	bool has_sessions[SLICES + 1];
	bool has_statements[SLICES + 1];
	int database_count;
	Database database[DATABASES_MAX];
	int statement_count;
	Statement statement[STATEMENTS_MAX];
} Comparison;

/* ---- Figures ---- */

static int
compare_numbers(const void *a, const void *b)
{
	return (*(const double *) a > *(const double *) b) - (*(const double *) a < *(const double *) b);
}

static int
compare_ids(const void *a, const void *b)
{
	return (*(const int64_t *) a > *(const int64_t *) b) - (*(const int64_t *) a < *(const int64_t *) b);
}

static double
percentile(double *number, int count, int percent)
{
	qsort(number, (size_t) count, sizeof(double), compare_numbers);
	return count > 0 ? number[(count * percent - 1) / 100] : 0;
}

static double
over_slices(const double *past, const bool *exists, int percent)
{
	double number[SLICES];
	int count = 0;

	for (int i = 0; i < SLICES; i++)
	{
		if (exists[i])
			number[count++] = past[i];
	}
	return percentile(number, count, percent);
}

/* So much is no surprise: it was there just before, on a busy part of the day, or comes with the traffic. */
static double
expected(const double *past, const bool *exists, double traffic)
{
	return MAX(MAX(past[0], past[LAST_MOMENT]),
			   MAX(over_slices(past, exists, 80), traffic * over_slices(past, exists, 50)));
}

static double
usual_per_call(const Statement *statement, Figure figure)
{
	double ratio[SLICES];
	bool was_called[SLICES];

	for (int i = 0; i < SLICES; i++)
	{
		was_called[i] = statement->past[CALLS][i] > 0;
		ratio[i] = was_called[i] ? statement->past[figure][i] / statement->past[CALLS][i] : 0;
	}
	return over_slices(ratio, was_called, 50);
}

static void
add_counters(double figure[FIGURES], const int64_t *value, double minutes)
{
	figure[CALLS] = (double) value[HA_STATEMENT_CALLS] / minutes;
	figure[SECONDS] = (double) value[HA_STATEMENT_TOTAL_NS] / 1e9 / minutes;
	figure[BLOCKS] = (double) (value[HA_STATEMENT_BLOCKS_HIT] + value[HA_STATEMENT_BLOCKS_READ] +
							   value[HA_STATEMENT_TEMP_BLOCKS]) /
		minutes;
	figure[ROWS] = (double) value[HA_STATEMENT_ROWS] / minutes;
	figure[WAL_BYTES] = (double) value[HA_STATEMENT_WAL_BYTES] / minutes;
}

/* ---- Reading ---- */

static Database *
database_of(Comparison *c, const HaActivityRow *row, bool may_add)
{
	const char *name = row->label[HA_LABEL_DATABASE];

	for (int i = 0; i < c->database_count; i++)
	{
		if (strcmp(c->database[i].name, name) == 0)
			return &c->database[i];
	}
	if (!may_add || name[0] == '\0' || c->database_count == DATABASES_MAX)
		return NULL;
	c->database[c->database_count].name = name;
	return &c->database[c->database_count++];
}

/* A statement is added while there are fewer than `most`. */
static Statement *
statement_of(Comparison *c, const HaActivityRow *row, int most)
{
	Database *database = database_of(c, row, c->statement_count < most);

	for (int i = 0; i < c->statement_count; i++)
	{
		if (c->statement[i].id == row->id && c->statement[i].database == database)
			return &c->statement[i];
	}
	if (database == NULL || row->id == 0 || c->statement_count >= most)
		return NULL;
	c->statement[c->statement_count] = (Statement){database, row->id};
	return &c->statement[c->statement_count++];
}

/* The time of a nested statement is part of its caller's. */
static bool
is_toplevel(const HaActivityRow *row)
{
	return row->label[HA_STATEMENT_TOPLEVEL][0] == 't' && row->value[HA_STATEMENT_CALLS] > 0;
}

static HaRows
read_statements(Comparison *c, HaActivityQuery query, uint32_t labels)
{
	query.kind = HA_ACTIVITY_STATEMENTS;
	return ha_search_read(&c->search, query, labels | HA_KEEP(HA_LABEL_DATABASE) | HA_KEEP(HA_STATEMENT_TOPLEVEL),
						  HA_STATEMENT_TOTAL_NS);
}

static HaRows
read_sessions(Comparison *c, HaActivityQuery query, uint32_t labels)
{
	query.kind = HA_ACTIVITY_SESSIONS;
	return ha_search_read(&c->search, query,
						  labels | HA_KEEP(HA_LABEL_DATABASE) | HA_KEEP(HA_SESSION_WAIT_TYPE) |
							  HA_KEEP(HA_SESSION_WAIT_EVENT),
						  HA_SESSION_SECONDS);
}

static double
minutes_of(HaRows rows)
{
	return (double) MAX(rows.until_ms - rows.since_ms, 1) / HA_MINUTE_MS;
}

static void
read_period(Comparison *c)
{
	const HaActivityQuery *period = &c->search.period;
	HaRows rows = read_statements(c, (HaActivityQuery){.from_ms = period->from_ms, .to_ms = period->to_ms}, 0);

	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);
		bool is_noticed = (double) row.value[HA_STATEMENT_TOTAL_NS] / 1e9 > NOTICED_S * minutes_of(rows);
		Statement *statement = is_toplevel(&row) && (is_noticed || c->statement_count > 0) ?
			statement_of(c, &row, COUNTED_MAX) :
			NULL;

		if (statement != NULL)
			add_counters(statement->now, row.value, minutes_of(rows));
	}
	c->sessions = read_sessions(c, (HaActivityQuery){.from_ms = c->sessions_from_ms, .to_ms = period->to_ms},
								HA_KEEP(HA_LABEL_MEMBER) | HA_KEEP(HA_LABEL_USER) | HA_KEEP(HA_SESSION_APPLICATION));
	for (uint32_t i = 0; i < c->sessions.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(c->sessions.table, i);

		if (row.value[HA_SESSION_SECONDS] > 1 && ha_wait_group(&row) != HA_WAITS_INTENDED)
			(void) statement_of(c, &row, STATEMENTS_MAX);
	}
}

static void
read_slice(Comparison *c, int slice, const int64_t *ids)
{
	int64_t length_ms = c->search.period.to_ms - c->search.period.from_ms;
	int64_t to_ms = c->search.well_ms - (slice == 1 ? 2 * SLICE_MS : slice_hours_ago[slice % SLICES] * HA_HOUR_MS);
	HaActivityQuery query = {.from_ms = to_ms - (slice == LAST_MOMENT ? length_ms : SLICE_MS), .to_ms = to_ms};
	double minutes = ha_search_minutes(&c->search, query.from_ms, to_ms);
	HaRows rows = read_statements(
		c, (HaActivityQuery){.from_ms = query.from_ms, .to_ms = to_ms, .ids = ids, .id_count = c->statement_count}, 0);

	c->has_statements[slice] = rows.until_ms != 0;
	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);
		Statement *statement = is_toplevel(&row) ? statement_of(c, &row, 0) : NULL;
		double figure[FIGURES];

		add_counters(figure, row.value, minutes_of(rows));
		for (Figure k = 0; statement != NULL && k < FIGURES; k++)
			statement->past[k][slice] = figure[k];
		if (statement != NULL && slice != LAST_MOMENT)
			statement->past_calls += (double) row.value[HA_STATEMENT_CALLS];
	}
	c->has_sessions[slice] = minutes > 0;
	query.ignore_id = true;
	rows = minutes > 0 ? read_sessions(c, query, 0) : (HaRows){0};
	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);
		Database *database = database_of(c, &row, false);

		if (database != NULL)
			database->past_waits[ha_wait_group(&row)][slice] += (double) row.value[HA_SESSION_SECONDS] / minutes;
	}

	/* Samples easily miss a light load, which the counters of statements have exactly. */
	for (Database *database = c->database; database < c->database + c->database_count; database++)
	{
		double missed_s = 0;

		for (const Statement *statement = c->statement; statement < c->statement + c->statement_count; statement++)
			missed_s += statement->database == database ? statement->past[SECONDS][slice] : 0;
		for (HaWaitGroup group = 0; group < HA_WAIT_GROUPS; group++)
			missed_s -= database->past_waits[group][slice];
		database->past_waits[HA_WAITS_CPU][slice] += MAX(missed_s, 0);
	}

	/* When an application has become usual, the last moment must already have its whole load. */
	query.kind = HA_ACTIVITY_CONNECTIONS;
	query.from_ms -= length_ms;
	query.to_ms -= length_ms;
	if (slice != LAST_MOMENT && minutes > 0)
		c->connections[slice] = ha_search_read(&c->search, query, ~HA_KEEP(HA_LABEL_MEMBER), HA_CONNECTION_SECONDS);
}

/* Names often end with the number of a process, or with the hash of a release, which may begin with a letter. */
static size_t
stem_length(const char *name)
{
	size_t digit = strcspn(name, HA_TOKEN_DIGITS);
	size_t word = digit;

	while (name[digit] != '\0' && word > 0 && name[word - 1] >= 'a' && name[word - 1] <= 'z')
		word--;
	return word > 0 ? word : digit;
}

static bool
is_same_application(const char *a, const char *b)
{
	return stem_length(a) == stem_length(b) && strncmp(a, b, stem_length(a)) == 0;
}

/*
 * A job is a dump, a migration, a batch, a report or autovacuum. It runs a rare statement, or belongs to an application
 * that is not usually connected.
 */
static bool
is_job(Comparison *c, const HaActivityRow *session)
{
	const Statement *statement = statement_of(c, session, 0);

	if (statement != NULL && c->has_statements[0] && session->value[HA_SESSION_NO_QUERY_ID] == 0 &&
		statement->now[CALLS] < CALLS_MIN && expected(statement->past[CALLS], c->has_statements, 1) < CALLS_MIN)
		return true;
	for (const HaRows *rows = c->connections; rows < c->connections + SLICES; rows++)
	{
		for (uint32_t i = 0; i < rows->count; i++)
		{
			HaActivityRow row = ha_activity_table_row(rows->table, i);

			if (strcmp(row.label[HA_LABEL_DATABASE], session->label[HA_LABEL_DATABASE]) == 0 &&
				strcmp(row.label[HA_LABEL_USER], session->label[HA_LABEL_USER]) == 0 &&
				is_same_application(row.label[HA_CONNECTION_APPLICATION], session->label[HA_SESSION_APPLICATION]))
				return false;
		}
	}
	return true;
}

/* The time of a job is its own affair. A statement that is canceled, or has not ended, is known only from samples. */
static void
count_sessions(Comparison *c)
{
	double minutes = ha_search_minutes(&c->search, c->sessions_from_ms, c->search.period.to_ms);

	for (uint32_t i = 0; i < c->sessions.count && minutes > 0; i++)
	{
		HaActivityRow row = ha_activity_table_row(c->sessions.table, i);
		Database *database = database_of(c, &row, false);
		Statement *statement = statement_of(c, &row, 0);
		double seconds = (double) row.value[HA_SESSION_SECONDS] / minutes;
		bool of_job = database != NULL && is_job(c, &row);

		if (database != NULL && !of_job)
			database->waits[ha_wait_group(&row)] += seconds;
		else if (database != NULL && database->job == NULL && seconds > WAITS_S / 2.0)
			database->job = row.label[HA_SESSION_APPLICATION];
		if (statement == NULL)
			continue;
		statement->waits[ha_wait_group(&row)] += seconds;
		statement->is_job = statement->application == NULL ? of_job : statement->is_job;
		statement->application = statement->application == NULL ? row.label[HA_SESSION_APPLICATION] :
																  statement->application;
	}
	for (Statement *statement = c->statement; statement < c->statement + c->statement_count; statement++)
	{
		double worked_s = statement->waits[HA_WAITS_CPU] + statement->waits[HA_WAITS_READ] +
			statement->waits[HA_WAITS_TEMPORARY];

		if (worked_s > 2 * statement->now[SECONDS] + WAITS_S / 3.0 && statement->past_calls > 0)
			statement->now[SECONDS] = worked_s;
		else
			statement->now[SECONDS] = MAX(statement->now[SECONDS] - statement->waits[HA_WAITS_INTENDED], 0);
	}
}

/* ---- Statements that have regressed ---- */

static HaSlowdown
describe(const Comparison *c, const Statement *statement)
{
	double calls = MAX(statement->now[CALLS], statement->now[CALLS] > 0 ? 0 : 1);
	HaSlowdown slowdown = {.id = statement->id,
						   .since_ms = c->since_ms,
						   .now = {statement->now[CALLS], 1000 * statement->now[SECONDS] / calls,
								   statement->now[BLOCKS] / calls, statement->now[ROWS] / calls},
						   .usual = {over_slices(statement->past[CALLS], c->has_statements, 50),
									 1000 * usual_per_call(statement, SECONDS),
									 MAX(usual_per_call(statement, BLOCKS), 1), usual_per_call(statement, ROWS)}};

	snprintf(slowdown.database, sizeof(slowdown.database), "%s", statement->database->name);
	snprintf(slowdown.application, sizeof(slowdown.application), "%s",
			 statement->application != NULL ? statement->application : "");
	return slowdown;
}

static void
add_member(HaSlowdown *slowdown, const HaActivityRow *row)
{
	size_t used = strlen(slowdown->members);

	if (strcmp(row->label[HA_LABEL_DATABASE], slowdown->database) == 0 &&
		strstr(slowdown->members, row->label[HA_LABEL_MEMBER]) == NULL &&
		used + strlen(row->label[HA_LABEL_MEMBER]) + strlen(", ") < sizeof(slowdown->members))
		snprintf(slowdown->members + used, sizeof(slowdown->members) - used, "%s%s", used > 0 ? ", " : "",
				 row->label[HA_LABEL_MEMBER]);
}

static void
explain_statement(Comparison *c, HaSlowdown *slowdown)
{
	const HaActivityQuery *period = &c->search.period;
	HaRows rows = read_statements(c,
								  (HaActivityQuery){.from_ms = period->from_ms,
													.to_ms = period->to_ms,
													.ids = &slowdown->id,
													.id_count = 1},
								  HA_KEEP(HA_LABEL_MEMBER));

	for (uint32_t i = 0; i < rows.count + c->sessions.count; i++)
	{
		HaActivityRow row = i < rows.count ? ha_activity_table_row(rows.table, i) :
											 ha_activity_table_row(c->sessions.table, i - rows.count);

		if (row.id == slowdown->id)
			add_member(slowdown, &row);
	}
	ha_explain_statement_slowdown(&c->search, slowdown);
}

/* With the same plan, more blocks may only mean other values, such as a larger range to sum up. */
static bool
reads_beyond_the_day(Comparison *c, const HaSlowdown *slowdown)
{
	HaRows rows = read_statements(c,
								  (HaActivityQuery){.from_ms = c->search.well_ms - HA_DAY_MS,
													.to_ms = c->search.well_ms,
													.ids = &slowdown->id,
													.id_count = 1,
													.step_ms = 1},
								  0);
	uint32_t samples = 0;
	uint32_t similar = 0;

	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);
		double figure[FIGURES];

		if (!is_toplevel(&row) || strcmp(row.label[HA_LABEL_DATABASE], slowdown->database) != 0)
			continue;
		add_counters(figure, row.value, 1);
		samples++;
		similar += 20 * figure[BLOCKS] >= slowdown->now.blocks * figure[CALLS];
	}
	return samples > 0 && 20 * similar <= samples;
}

/*
 * A statement that reads more because it returns more rows has not regressed. With a new plan, a worse join counts
 * although it may read no more. A busy machine changes neither blocks nor plans. Dead rows behind a snapshot only
 * become more, so they count earlier.
 */
static bool
has_regressed(Comparison *c, Statement *statement, HaSlowdown *slowdown)
{
	const HaCallCost *now = &slowdown->now;
	const HaCallCost *usual = &slowdown->usual;
	double minutes = (double) (c->search.period.to_ms - c->search.period.from_ms) / HA_MINUTE_MS;
	bool is_much_slower;
	bool reads_more;
	bool has_grown;

	*slowdown = describe(c, statement);
	is_much_slower = now->ms > 10 * usual->ms;
	reads_more = now->blocks > 10 * usual->blocks &&
		now->blocks / (1 + now->rows) > 5 * usual->blocks / (1 + usual->rows);
	has_grown = ha_slowdown_has_grown(now->ms, usual->ms, now->blocks / (1 + now->rows),
									  usual->blocks / (1 + usual->rows));
	slowdown->added_s = statement->now[SECONDS] - usual->ms / 1000 * now->calls;
	if (statement->past_calls < 10 || slowdown->added_s < NOTICED_S ||
		(now->calls * minutes < 2 && statement->now[SECONDS] < WAITS_S / 3.0) || !(is_much_slower || has_grown))
		return false;
	explain_statement(c, slowdown);
	return (has_grown && slowdown->cause.blames_snapshot) ||
		((is_much_slower || reads_more) && slowdown->cause.plan_changed) ||
		(reads_more && (slowdown->cause.blames_table || (is_much_slower && reads_beyond_the_day(c, slowdown))));
}

/* ---- Databases that take much more time ---- */

/* Traffic makes all statements more frequent alike. Of one or two statements that can be believed only so far. */
static double
traffic_of(const Comparison *c, const Database *database)
{
	double ratio[STATEMENTS_MAX];
	int count = 0;
	double median;

	for (const Statement *statement = c->statement; statement < c->statement + c->statement_count; statement++)
	{
		double usual = over_slices(statement->past[CALLS], c->has_statements, 50);

		if (statement->database == database && usual > 0 && statement->now[CALLS] > 0)
			ratio[count++] = statement->now[CALLS] / usual;
	}
	median = percentile(ratio, count, 50);
	return MAX(count < 3 ? MIN(median, 20) : median, 1);
}

/* This function returns the time that the statement adds by being new, more frequent or bigger. */
static double
added_by(const Comparison *c, const Statement *statement, HaSlowdown *slowdown)
{
	double expected_s = expected(statement->past[SECONDS], c->has_statements, statement->database->traffic);
	double expected_calls = expected(statement->past[CALLS], c->has_statements, statement->database->traffic);

	*slowdown = describe(c, statement);
	if (statement->has_regressed || statement->is_job || statement->now[CALLS] < CALLS_MIN || !c->has_statements[0] ||
		statement->now[SECONDS] < UNUSUAL * expected_s)
		return 0;
	if (statement->past_calls == 0)
		slowdown->kind = HA_SLOWDOWN_NEW;
	else if (slowdown->now.blocks > UNUSUAL * slowdown->usual.blocks &&
			 slowdown->now.blocks / slowdown->usual.blocks * expected_calls > statement->now[CALLS])
		slowdown->kind = HA_SLOWDOWN_WORK;
	else if (statement->now[CALLS] > UNUSUAL * expected_calls)
		slowdown->kind = HA_SLOWDOWN_CALLS;
	else
		return 0;
	return statement->now[SECONDS] - expected_s;
}

/* The result is in seconds a minute, for the sessions of a group, or else for the slowdown's statement. */
static double
greatest_rate(Comparison *c, HaActivityQuery query, const HaSlowdown *slowdown, HaWaitGroup group, double minutes)
{
	bool of_waits = slowdown->kind == HA_SLOWDOWN_WAITS;
	double greatest = 0;
	double seconds = 0;
	HaRows rows;

	query.kind = of_waits ? HA_ACTIVITY_SESSIONS : HA_ACTIVITY_STATEMENTS;
	query.ids = of_waits ? NULL : &slowdown->id;
	query.id_count = !of_waits;
	query.ignore_id = true;
	rows = ha_search_read(&c->search, query,
						  HA_KEEP(HA_LABEL_DATABASE) |
							  (of_waits ? HA_KEEP(HA_SESSION_WAIT_TYPE) | HA_KEEP(HA_SESSION_WAIT_EVENT) : 0),
						  HA_ACTIVITY_BY_ID);
	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);

		seconds = i > 0 && row.id == ha_activity_table_row(rows.table, i - 1).id ? seconds : 0;
		if (strcmp(row.label[HA_LABEL_DATABASE], slowdown->database) == 0 &&
			(!of_waits || ha_wait_group(&row) == group))
			seconds += of_waits ? (double) row.value[HA_SESSION_SECONDS] :
								  (double) row.value[HA_STATEMENT_TOTAL_NS] / 1e9;
		greatest = MAX(greatest, seconds);
	}
	return greatest / (minutes > 0 ? minutes : minutes_of(rows));
}

/* A nightly job, or the morning after a weekend, has brought as much at about this time on another day. */
static bool
came_on_other_days(Comparison *c, const HaSlowdown *slowdown, HaWaitGroup group, double now_s)
{
	bool came = false;

	for (int64_t ago_ms = HA_DAY_MS; ago_ms <= 7 * HA_DAY_MS && !came; ago_ms += HA_DAY_MS)
		came = now_s < 2 * UNUSUAL *
				greatest_rate(c,
							  (HaActivityQuery){.from_ms = c->search.period.from_ms - ago_ms - HA_HOUR_MS,
												.to_ms = c->search.period.to_ms - ago_ms + HA_HOUR_MS,
												.step_ms = SLICE_MS},
							  slowdown, group, (double) SLICE_MS / HA_MINUTE_MS);
	return came;
}

/* The samples of a standby arrive late, so each member's last one counts. */
static bool
still_goes_on(Comparison *c, const HaSlowdown *slowdown, HaWaitGroup group, double now_s)
{
	bool of_waits = slowdown->kind == HA_SLOWDOWN_WAITS;
	HaRows load = ha_search_read(&c->search,
								 (HaActivityQuery){.kind = HA_ACTIVITY_LOAD,
												   .from_ms = c->sessions_from_ms,
												   .to_ms = c->search.period.to_ms},
								 HA_KEEP(HA_LABEL_MEMBER), HA_LOAD_SAMPLES);
	double last_s = 0;

	for (uint32_t i = 0; i < load.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(load.table, i);
		int64_t last_ms = row.value[of_waits ? HA_LOAD_UNTIL_MS : HA_LOAD_STATEMENTS_MS];

		last_s += greatest_rate(c,
								(HaActivityQuery){.from_ms = last_ms - (of_waits ? STILL_MS : 1),
												  .to_ms = last_ms,
												  .member = row.label[HA_LABEL_MEMBER]},
								slowdown, group, of_waits ? (double) STILL_MS / HA_MINUTE_MS : 0);
	}
	return UNUSUAL * last_s >= now_s;
}

static void
explain_waits(Comparison *c, const Database *database, HaWaitGroup group, HaSlowdown *slowdown)
{
	HaWaitFacts facts = {group, NULL, database->waits[group] / 60,
						 over_slices(database->past_waits[group], c->has_sessions, 50) / 60, .job = database->job};
	double most_bytes = 60e6; /* A megabyte a second keeps no disk busy. */

	for (uint32_t i = 0; i < c->sessions.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(c->sessions.table, i);

		if (database_of(c, &row, false) != database || ha_wait_group(&row) != group || is_job(c, &row))
			continue;
		add_member(slowdown, &row);
		if (facts.event != NULL)
			continue;
		facts.event = row.label[HA_SESSION_WAIT_EVENT];
		slowdown->id = row.id;
		snprintf(slowdown->application, sizeof(slowdown->application), "%s", row.label[HA_SESSION_APPLICATION]);
	}
	for (const Statement *statement = c->statement; statement < c->statement + c->statement_count; statement++)
	{
		facts.writes += statement->database == database && statement->now[WAL_BYTES] > 0 ? statement->now[CALLS] : 0;
		if (statement->now[WAL_BYTES] >
			MAX(most_bytes, UNUSUAL * expected(statement->past[WAL_BYTES], c->has_statements, 1)))
		{
			most_bytes = statement->now[WAL_BYTES];
			facts.writer_id = statement->id;
		}
	}
	ha_explain_waits(&c->search, &facts, slowdown);
}

/* Sessions that use the processor say least about a cause, so any other wait of half the size comes first. */
static double
added_by_waits(const Comparison *c, const Database *database, HaWaitGroup *worst)
{
	double most_s = 0;

	for (HaWaitGroup group = 0; group < HA_WAITS_INTENDED; group++)
	{
		double expected_s = expected(database->past_waits[group], c->has_sessions, database->traffic);
		double added_s = database->waits[group] - expected_s;

		if (added_s >= (group == HA_WAITS_CPU ? WAITS_S : WAITS_S / 2.0) &&
			database->waits[group] >= UNUSUAL * expected_s && added_s > (*worst == HA_WAITS_CPU ? most_s / 2 : most_s))
		{
			most_s = added_s;
			*worst = group;
		}
	}
	return most_s;
}

/* A statement that has regressed has an alert of its own, and usually makes others wait. */
static bool
has_slowed(Comparison *c, Database *database, HaSlowdown *slowdown)
{
	HaWaitGroup group = HA_WAITS_CPU;
	double statements_s = 0;
	double most_s = 0;
	double total_s = 0;
	double usual_s = 0;
	double counted_s = 0;
	double waits_s;

	database->traffic = traffic_of(c, database);
	for (const Statement *statement = c->statement; statement < c->statement + c->statement_count; statement++)
	{
		HaSlowdown candidate;
		double added_s = statement->database == database ? added_by(c, statement, &candidate) : 0;

		statements_s += added_s;
		if (statement->database == database && !statement->is_job)
			counted_s += over_slices(statement->past[SECONDS], c->has_statements, 50) * database->traffic;
		if (added_s > most_s)
			*slowdown = candidate;
		most_s = MAX(most_s, added_s);
	}
	for (HaWaitGroup each = 0; each < HA_WAITS_INTENDED; each++)
	{
		total_s += database->waits[each];
		usual_s += over_slices(database->past_waits[each], c->has_sessions, 50) * database->traffic;
	}
	waits_s = added_by_waits(c, database, &group);
	if (waits_s > 2 * statements_s)
	{
		*slowdown = (HaSlowdown){HA_SLOWDOWN_WAITS, .since_ms = c->since_ms};
		snprintf(slowdown->database, sizeof(slowdown->database), "%s", database->name);
		most_s = waits_s;
	}
	else /* The earlier sessions include jobs, such as an import, which would hide what the application has added. */
		usual_s = MIN(usual_s, counted_s);
	slowdown->added_s = slowdown->kind == HA_SLOWDOWN_WAITS ? waits_s : statements_s;
	if (most_s <= NOTICED_S || MAX(total_s, statements_s) < 2 * usual_s || 2 * slowdown->added_s < usual_s ||
		4 * database->regressed_s > slowdown->added_s || came_on_other_days(c, slowdown, group, most_s) ||
		(c->is_present && !still_goes_on(c, slowdown, group, most_s)))
		return false;
	if (slowdown->kind == HA_SLOWDOWN_WAITS)
		explain_waits(c, database, group, slowdown);
	else
		explain_statement(c, slowdown);
	return true;
}

static void
compare(Comparison *c, HaSlowdowns *found)
{
	int64_t ids[STATEMENTS_MAX];

	read_period(c);
	if (c->statement_count == 0)
		return;
	for (int i = 0; i < c->statement_count; i++)
		ids[i] = c->statement[i].id;
	qsort(ids, (size_t) c->statement_count, sizeof(int64_t), compare_ids);
	for (int slice = 0; slice <= LAST_MOMENT; slice++)
		read_slice(c, slice, ids);
	count_sessions(c);
	for (Statement *one = c->statement; one < c->statement + c->statement_count && found->count < HA_SLOWDOWNS_MAX;
		 one++)
	{
		one->has_regressed = has_regressed(c, one, &found->slowdown[found->count]);
		one->database->regressed_s += one->has_regressed ? found->slowdown[found->count++].added_s : 0;
	}
	for (int i = 0; i < c->database_count && found->count < HA_SLOWDOWNS_MAX; i++)
	{
		found->slowdown[found->count] = (HaSlowdown){0};
		found->count += has_slowed(c, &c->database[i], &found->slowdown[found->count]);
	}
}

bool
ha_slowdowns_compare(const HaActivityQuery *period, int64_t well_ms, bool is_present, HaSlowdowns *found,
					 HaFault *fault)
{
	Comparison *c = calloc(1, sizeof(Comparison));
	bool ok;

	found->count = 0;
	if (c == NULL)
		return ha_fault(fault, NULL, "out of memory");
	c->search = (HaSearch){*period, well_ms, fault};
	c->is_present = is_present;
	c->since_ms = is_present ? (period->from_ms + period->to_ms) / 2 : period->from_ms;
	c->sessions_from_ms = MIN(period->from_ms, period->to_ms - HA_MINUTE_MS);
	compare(c, found);
	ok = ha_search_end(&c->search);
	free(c);
	return ok;
}
