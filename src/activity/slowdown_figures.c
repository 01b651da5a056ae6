/*
 * slowdown_figures.c: reads the figures that slowdown.h compares.
 *
 * The usual figures come from slices of the day before, so that an earlier incident does not count.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "activity/pure/token.h"
#include "activity/slowdown_parts.h"

#define COUNTED_MAX 100 /* The other places are for statements that run, but do not complete. */
#define MEDIAN 50
#define BUSY_PERCENTILE 80
#define JOB_S (HA_SAMPLED_S / 2.0) /* A job that takes less of a minute is not named. */
#define UNCOUNTED_S (HA_SAMPLED_S / 3.0)
#define MEMBER_SEPARATOR ", "

/* The slices end so long before all was well. */
static const int64_t slice_ago_ms[HA_SLICES + 1] =
	{0,			2 * HA_SLICE_MS,	 HA_HOUR_MS, 3 * HA_HOUR_MS, 6 * HA_HOUR_MS, 12 * HA_HOUR_MS, 18 * HA_HOUR_MS,
	 HA_DAY_MS, [HA_LAST_MOMENT] = 0};

/* ---- Statistics ---- */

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

double
ha_figures_percentile(double *number, int count, int percent)
{
	if (count == 0)
		return 0;
	qsort(number, (size_t) count, sizeof(double), compare_numbers);
	return number[(count * percent - 1) / 100];
}

static double
over_slices(const double *past, const bool *exists, int percent)
{
	double number[HA_SLICES];
	int count = 0;

	for (int i = 0; i < HA_SLICES; i++)
	{
		if (exists[i])
			number[count++] = past[i];
	}
	return ha_figures_percentile(number, count, percent);
}

double
ha_figures_usual(const double *past, const bool *exists)
{
	return over_slices(past, exists, MEDIAN);
}

double
ha_figures_expected(const double *past, const bool *exists, double traffic)
{
	double just_before = MAX(past[0], past[HA_LAST_MOMENT]);
	double busy = over_slices(past, exists, BUSY_PERCENTILE);
	double with_traffic = traffic * ha_figures_usual(past, exists);

	return MAX(just_before, MAX(busy, with_traffic));
}

static double
usual_per_call(const HaComparedStatement *statement, HaFigure figure)
{
	const double *calls = statement->past[HA_FIGURE_CALLS];
	double ratio[HA_SLICES] = {0};
	bool was_called[HA_SLICES];

	for (int i = 0; i < HA_SLICES; i++)
	{
		was_called[i] = calls[i] > 0;
		if (was_called[i])
			ratio[i] = statement->past[figure][i] / calls[i];
	}
	return ha_figures_usual(ratio, was_called);
}

/* ---- Rows ---- */

void
ha_figures_of_row(double figure[HA_FIGURES], const HaActivityRow *row, double minutes)
{
	const int64_t *value = row->value;
	int64_t blocks = value[HA_STATEMENT_BLOCKS_HIT] + value[HA_STATEMENT_BLOCKS_READ] + value[HA_STATEMENT_TEMP_BLOCKS];

	figure[HA_FIGURE_CALLS] = (double) value[HA_STATEMENT_CALLS] / minutes;
	figure[HA_FIGURE_SECONDS] = (double) value[HA_STATEMENT_TOTAL_NS] / 1e9 / minutes;
	figure[HA_FIGURE_BLOCKS] = (double) blocks / minutes;
	figure[HA_FIGURE_SPILLED_BLOCKS] = (double) value[HA_STATEMENT_TEMP_BLOCKS] / minutes;
	figure[HA_FIGURE_ROWS] = (double) value[HA_STATEMENT_ROWS] / minutes;
	figure[HA_FIGURE_WAL_BYTES] = (double) value[HA_STATEMENT_WAL_BYTES] / minutes;
}

double
ha_figures_minutes(HaRows rows)
{
	return (double) MAX(rows.until_ms - rows.since_ms, 1) / HA_MINUTE_MS;
}

bool
ha_figures_is_toplevel(const HaActivityRow *row, const char *database)
{
	return row->label[HA_STATEMENT_TOPLEVEL][0] == 't' && row->value[HA_STATEMENT_CALLS] > 0 &&
		(database == NULL || strcmp(row->label[HA_LABEL_DATABASE], database) == 0);
}

HaRows
ha_figures_read_statements(HaSearch *search, HaActivityQuery query, uint32_t labels, int order)
{
	query.kind = HA_ACTIVITY_STATEMENTS;
	return ha_search_read(search, query, labels | HA_KEEP(HA_LABEL_DATABASE) | HA_KEEP(HA_STATEMENT_TOPLEVEL), order);
}

static HaRows
read_sessions(HaComparison *c, HaActivityQuery query, uint32_t labels)
{
	query.kind = HA_ACTIVITY_SESSIONS;
	labels |= HA_KEEP(HA_LABEL_DATABASE) | HA_KEEP(HA_SESSION_WAIT_TYPE) | HA_KEEP(HA_SESSION_WAIT_EVENT);
	return ha_search_read(&c->search, query, labels, HA_SESSION_SECONDS);
}

static HaComparedDatabase *
find_database(HaComparison *c, const HaActivityRow *row)
{
	for (int i = 0; i < c->database_count; i++)
	{
		if (strcmp(c->database[i].name, row->label[HA_LABEL_DATABASE]) == 0)
			return &c->database[i];
	}
	return NULL;
}

static HaComparedStatement *
find_statement(HaComparison *c, const HaActivityRow *row)
{
	const HaComparedDatabase *database = find_database(c, row);

	for (int i = 0; i < c->statement_count; i++)
	{
		if (c->statement[i].id == row->id && c->statement[i].database == database)
			return &c->statement[i];
	}
	return NULL;
}

/* A statement is added while there are fewer than `most`. Returns NULL if it has no place. */
static HaComparedStatement *
enter_statement(HaComparison *c, const HaActivityRow *row, int most)
{
	HaComparedStatement *statement = find_statement(c, row);
	HaComparedDatabase *database = find_database(c, row);
	const char *name = row->label[HA_LABEL_DATABASE];

	if (statement != NULL || c->statement_count >= most)
		return statement;
	if (database == NULL && name[0] != '\0' && c->database_count < HA_COMPARED_DATABASES_MAX)
	{
		database = &c->database[c->database_count++];
		database->name = name;
	}
	if (database == NULL || row->id == 0)
		return NULL;
	c->statement[c->statement_count] = (HaComparedStatement){database, row->id};
	return &c->statement[c->statement_count++];
}

/* ---- The period and the slices ---- */

/* The rows come with the costliest first. If that one is noticed, the others show how the traffic has changed. */
static void
read_period(HaComparison *c)
{
	HaActivityQuery query = {.from_ms = c->search.period.from_ms, .to_ms = c->search.period.to_ms};
	HaRows rows = ha_figures_read_statements(&c->search, query, 0, HA_STATEMENT_TOTAL_NS);
	double minutes = ha_figures_minutes(rows);

	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);
		bool is_noticed = (double) row.value[HA_STATEMENT_TOTAL_NS] / 1e9 > HA_NOTICED_S * minutes;
		HaComparedStatement *statement = NULL;

		if (ha_figures_is_toplevel(&row, NULL) && (is_noticed || c->statement_count > 0))
			statement = enter_statement(c, &row, COUNTED_MAX);
		if (statement != NULL)
			ha_figures_of_row(statement->now, &row, minutes);
	}
	query.from_ms = c->sessions_from_ms;
	c->sessions = read_sessions(c, query,
								HA_KEEP(HA_LABEL_MEMBER) | HA_KEEP(HA_LABEL_USER) | HA_KEEP(HA_SESSION_APPLICATION));
	for (uint32_t i = 0; i < c->sessions.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(c->sessions.table, i);

		if (row.value[HA_SESSION_SECONDS] > 1 && ha_wait_group(&row) != HA_WAITS_INTENDED)
			(void) enter_statement(c, &row, HA_COMPARED_STATEMENTS_MAX);
	}
}

static void
read_past_statements(HaComparison *c, int slice, HaActivityQuery query, const int64_t *ids)
{
	HaRows rows;

	query.ids = ids;
	query.id_count = c->statement_count;
	rows = ha_figures_read_statements(&c->search, query, 0, HA_STATEMENT_TOTAL_NS);
	c->has_statements[slice] = rows.until_ms != 0;
	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);
		HaComparedStatement *statement = find_statement(c, &row);
		double figure[HA_FIGURES];

		if (statement == NULL || !ha_figures_is_toplevel(&row, NULL))
			continue;
		ha_figures_of_row(figure, &row, ha_figures_minutes(rows));
		for (HaFigure k = 0; k < HA_FIGURES; k++)
			statement->past[k][slice] = figure[k];
		if (slice != HA_LAST_MOMENT)
			statement->past_calls += (double) row.value[HA_STATEMENT_CALLS];
	}
}

static void
read_past_sessions(HaComparison *c, int slice, HaActivityQuery query, double minutes)
{
	HaRows rows;

	query.ignore_id = true;
	rows = read_sessions(c, query, 0);
	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);
		HaComparedDatabase *database = find_database(c, &row);

		if (database != NULL)
			database->past_waits[ha_wait_group(&row)][slice] += (double) row.value[HA_SESSION_SECONDS] / minutes;
	}
}

/* Samples easily miss a light load, which the counters of statements have exactly. */
static void
add_missed_load(const HaComparison *c, HaComparedDatabase *database, int slice)
{
	double missed_s = 0;

	for (const HaComparedStatement *one = c->statement; one < c->statement + c->statement_count; one++)
	{
		if (one->database == database)
			missed_s += one->past[HA_FIGURE_SECONDS][slice];
	}
	for (HaWaitGroup group = 0; group < HA_WAIT_GROUPS; group++)
		missed_s -= database->past_waits[group][slice];
	database->past_waits[HA_WAITS_CPU][slice] += MAX(missed_s, 0);
}

static void
read_slice(HaComparison *c, int slice, const int64_t *ids)
{
	int64_t period_ms = c->search.period.to_ms - c->search.period.from_ms;
	HaActivityQuery query = {.to_ms = c->search.well_ms - slice_ago_ms[slice]};
	double minutes;

	query.from_ms = query.to_ms - HA_SLICE_MS;
	if (slice == HA_LAST_MOMENT)
		query.from_ms = query.to_ms - period_ms;
	minutes = ha_search_minutes(&c->search, query.from_ms, query.to_ms);
	c->has_sessions[slice] = minutes > 0;
	read_past_statements(c, slice, query, ids);
	if (minutes > 0)
		read_past_sessions(c, slice, query, minutes);
	for (int i = 0; i < c->database_count; i++)
		add_missed_load(c, &c->database[i], slice);

	/* When an application has become usual, the last moment must already have its whole load. */
	query.kind = HA_ACTIVITY_CONNECTIONS;
	query.from_ms -= period_ms;
	query.to_ms -= period_ms;
	if (slice != HA_LAST_MOMENT && minutes > 0)
		c->connections[slice] = ha_search_read(&c->search, query, ~HA_KEEP(HA_LABEL_MEMBER), HA_CONNECTION_SECONDS);
}

/* ---- Jobs ---- */

/* Names often end with the number of a process, or with the hash of a release, which may begin with a letter. */
static size_t
stem_length(const char *name)
{
	size_t digit = strcspn(name, HA_TOKEN_DIGITS);
	size_t word = digit;

	while (name[digit] != '\0' && word > 0 && name[word - 1] >= 'a' && name[word - 1] <= 'z')
		word--;
	if (word == 0)
		return digit;
	return word;
}

static bool
is_same_client(const HaActivityRow *connection, const HaActivityRow *session)
{
	const char *known = connection->label[HA_CONNECTION_APPLICATION];
	const char *name = session->label[HA_SESSION_APPLICATION];

	return strcmp(connection->label[HA_LABEL_DATABASE], session->label[HA_LABEL_DATABASE]) == 0 &&
		strcmp(connection->label[HA_LABEL_USER], session->label[HA_LABEL_USER]) == 0 &&
		stem_length(known) == stem_length(name) && strncmp(known, name, stem_length(known)) == 0;
}

/* It runs a rare statement, or belongs to an application that is not usually connected. */
bool
ha_figures_is_job(HaComparison *c, const HaActivityRow *session)
{
	const HaComparedStatement *statement = find_statement(c, session);

	if (statement != NULL && c->has_statements[0] && session->value[HA_SESSION_NO_QUERY_ID] == 0 &&
		statement->now[HA_FIGURE_CALLS] < HA_CALLS_MIN &&
		ha_figures_expected(statement->past[HA_FIGURE_CALLS], c->has_statements, 1) < HA_CALLS_MIN)
		return true;
	for (const HaRows *rows = c->connections; rows < c->connections + HA_SLICES; rows++)
	{
		for (uint32_t i = 0; i < rows->count; i++)
		{
			HaActivityRow connection = ha_activity_table_row(rows->table, i);

			if (is_same_client(&connection, session))
				return false;
		}
	}
	return true;
}

/* The rows come with the busiest first, which gives a statement its application. */
static void
count_session(HaComparison *c, const HaActivityRow *row, double seconds)
{
	HaComparedDatabase *database = find_database(c, row);
	HaComparedStatement *statement = find_statement(c, row);
	bool is_job;

	if (database == NULL)
		return;
	is_job = ha_figures_is_job(c, row);
	if (!is_job)
		database->waits[ha_wait_group(row)] += seconds;
	else if (database->job == NULL && seconds > JOB_S)
		database->job = row->label[HA_SESSION_APPLICATION];
	if (statement == NULL)
		return;
	statement->waits[ha_wait_group(row)] += seconds;
	if (statement->application == NULL)
	{
		statement->is_job = is_job;
		statement->application = row->label[HA_SESSION_APPLICATION];
	}
}

/* A call that is canceled, or has not ended, is known only from samples. */
static void
correct_time(HaComparedStatement *statement)
{
	const double *waits = statement->waits;
	double worked_s = waits[HA_WAITS_CPU] + waits[HA_WAITS_READ] + waits[HA_WAITS_TEMPORARY];
	double *seconds = &statement->now[HA_FIGURE_SECONDS];

	statement->is_sampled = worked_s > 2 * *seconds + UNCOUNTED_S && statement->past_calls > 0;
	if (statement->is_sampled)
		*seconds = worked_s;
	else
		*seconds = MAX(*seconds - waits[HA_WAITS_INTENDED], 0);
}

void
ha_figures_read(HaComparison *c)
{
	int64_t ids[HA_COMPARED_STATEMENTS_MAX];
	double minutes;

	read_period(c);
	if (c->statement_count == 0)
	{
		c->database_count = 0;
		return;
	}
	for (int i = 0; i < c->statement_count; i++)
		ids[i] = c->statement[i].id;
	qsort(ids, (size_t) c->statement_count, sizeof(int64_t), compare_ids);
	for (int slice = 0; slice <= HA_LAST_MOMENT; slice++)
		read_slice(c, slice, ids);
	minutes = ha_search_minutes(&c->search, c->sessions_from_ms, c->search.period.to_ms);
	for (uint32_t i = 0; i < c->sessions.count && minutes > 0; i++)
	{
		HaActivityRow row = ha_activity_table_row(c->sessions.table, i);

		count_session(c, &row, (double) row.value[HA_SESSION_SECONDS] / minutes);
	}
	for (int i = 0; i < c->statement_count; i++)
		correct_time(&c->statement[i]);
}

/* ---- Descriptions ---- */

HaSlowdown
ha_figures_describe(const HaComparison *c, const HaComparedStatement *statement)
{
	const double *now = statement->now;
	double calls = now[HA_FIGURE_CALLS];
	HaSlowdown slowdown = {.id = statement->id, .since_ms = c->since_ms};

	if (calls == 0)
		calls = 1;
	slowdown.now = (HaCallCost){now[HA_FIGURE_CALLS], 1000 * now[HA_FIGURE_SECONDS] / calls,
								now[HA_FIGURE_BLOCKS] / calls, now[HA_FIGURE_ROWS] / calls,
								now[HA_FIGURE_SPILLED_BLOCKS] / calls};
	slowdown.usual = (HaCallCost){ha_figures_usual(statement->past[HA_FIGURE_CALLS], c->has_statements),
								  1000 * usual_per_call(statement, HA_FIGURE_SECONDS),
								  MAX(usual_per_call(statement, HA_FIGURE_BLOCKS), 1),
								  usual_per_call(statement, HA_FIGURE_ROWS),
								  usual_per_call(statement, HA_FIGURE_SPILLED_BLOCKS)};
	snprintf(slowdown.subject, sizeof(slowdown.subject), "%lld", (long long) statement->id);
	snprintf(slowdown.database, sizeof(slowdown.database), "%s", statement->database->name);
	if (statement->application != NULL)
		snprintf(slowdown.application, sizeof(slowdown.application), "%s", statement->application);
	return slowdown;
}

static bool
has_member(const char *members, const char *name)
{
	while (*members != '\0')
	{
		size_t length = strcspn(members, MEMBER_SEPARATOR);

		if (length == strlen(name) && strncmp(members, name, length) == 0)
			return true;
		members += length + strspn(members + length, MEMBER_SEPARATOR);
	}
	return false;
}

void
ha_figures_add_member(HaSlowdown *slowdown, const HaActivityRow *row)
{
	const char *name = row->label[HA_LABEL_MEMBER];
	size_t used = strlen(slowdown->members);
	HaText text = ha_text(slowdown->members + used, sizeof(slowdown->members) - used);

	if (strcmp(row->label[HA_LABEL_DATABASE], slowdown->database) != 0 || has_member(slowdown->members, name))
		return;
	if (used > 0)
		ha_text_add(&text, MEMBER_SEPARATOR);
	ha_text_add(&text, name);
	if (text.cut)
		slowdown->members[used] = '\0';
}

void
ha_figures_add_members(HaComparison *c, HaSlowdown *slowdown)
{
	HaActivityQuery query = {.from_ms = c->search.period.from_ms,
							 .to_ms = c->search.period.to_ms,
							 .ids = &slowdown->id,
							 .id_count = 1};
	const HaRows sources[] = {ha_figures_read_statements(&c->search, query, HA_KEEP(HA_LABEL_MEMBER),
														 HA_STATEMENT_TOTAL_NS),
							  c->sessions};

	for (size_t source = 0; source < sizeof(sources) / sizeof(sources[0]); source++)
	{
		for (uint32_t i = 0; i < sources[source].count; i++)
		{
			HaActivityRow row = ha_activity_table_row(sources[source].table, i);

			if (row.id == slowdown->id)
				ha_figures_add_member(slowdown, &row);
		}
	}
}
