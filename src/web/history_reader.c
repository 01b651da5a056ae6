/*
 * history_reader.c: see history_reader.h.
 */
#include <pthread.h>
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/files.h"
#include "web/history_reader.h"
#include "web/page_activity.h"
#include "web/page_parts.h"

#define RESULTS_KEPT 8
#define FRESH_US (2000 * HA_US_PER_MS)
#define LIMIT_US (15000 * HA_US_PER_MS)
#define COST_FACTOR 5
#define CREDIT_US (COST_FACTOR * LIMIT_US)

typedef struct Result
{
	HaPeriod period;
	json_t *document;
	HaUs ended_us;
} Result;

/* The thread's, from its start until it is joined. */
static struct
{
	const HaWebSettings *settings;
	HaUs began_us;
	Result result;
} job;

static pthread_t thread;
static bool running;
static HaUs rest_until_us = -CREDIT_US;
static Result results[RESULTS_KEPT];

static bool
is_overdue(void)
{
	return ha_clock_boot_us() - job.began_us > LIMIT_US;
}

static bool
add_parts(HaPageReading *reading, const HaPeriod *period, json_t *document)
{
	if (period->view == HA_VIEW_RECENT)
		return ha_page_add_statements(reading, document) && ha_page_add_upkeep(reading, document) &&
			ha_page_add_member_lists(reading, document);
	if (reading->statement != 0)
		return ha_page_add_chart(reading, document) && ha_page_add_statement(reading, document);
	if (reading->trusted && period->view == HA_VIEW_STATEMENTS)
		return ha_page_add_costliest(reading, period, 0, document);
	if (reading->trusted && period->view == HA_VIEW_TABLES)
		return (period->table[0] != '\0' ? ha_page_add_table : ha_page_add_tables)(reading, period, document);
	return ha_page_add_chart(reading, document) && ha_page_add_blockers(reading, document) &&
		ha_page_add_rankings(reading, document) && ha_page_add_slowdowns(reading, document) &&
		ha_page_add_upkeep(reading, document);
}

/* Without a password the statement is ignored, so that neither the answer nor its delay confirms a guessed id. */
static void *
read_period(void *unused)
{
	HaPeriod period = ha_period_resolve(job.result.period, ha_clock_wall_us() / 1000);
	bool trusted = period.trusted;
	int64_t statement = trusted ? period.statement : 0;
	char directory[PATH_MAX];
	HaPageReading reading = {.period = {.directory = directory,
										.from_ms = period.from_ms,
										.to_ms = period.to_ms,
										.member = period.member[0] != '\0' ? period.member : NULL,
										.cancelled = is_overdue},
							 .trusted = trusted,
							 .statement = statement,
							 .database = period.database[0] != '\0' ? period.database : NULL};
	json_t *document = json_pack("{si sI sI sb}", "schema", 1, "from", (json_int_t) period.from_ms, "to",
								 (json_int_t) period.to_ms, "trusted", trusted);

	(void) ha_files_path(directory, job.settings->data, HA_ACTIVITY_DIRECTORY);
	if (!ha_page_reading_begin(&reading) || !add_parts(&reading, &period, document))
	{
		json_decref(document);
		document = json_pack("{ss so}", "error", "unreadable", "message",
							 ha_page_text(trusted ? reading.fault.text : "could not read the history of this period"));
	}
	ha_page_reading_end(&reading);
	job.result.document = document;
	job.result.ended_us = ha_clock_boot_us();
	return unused;
}

static void
collect(void)
{
	static unsigned count;
	Result *oldest = &results[count % RESULTS_KEPT];

	if (!running || pthread_tryjoin_np(thread, NULL) != 0)
		return;
	running = false;
	count++;
	json_decref(oldest->document);
	*oldest = job.result;
	rest_until_us = MAX(rest_until_us, job.began_us - CREDIT_US) +
		COST_FACTOR * MIN(job.result.ended_us - job.began_us, LIMIT_US);
}

json_t *
ha_history_reader_poll(const HaWebSettings *settings, const HaPeriod *period)
{
	HaUs now_us = ha_clock_boot_us();

	collect();
	for (const Result *result = results; result < results + RESULTS_KEPT; result++)
		if (result->document != NULL && now_us - result->ended_us < FRESH_US &&
			memcmp(&result->period, period, offsetof(HaPeriod, trusted) + sizeof(period->trusted)) == 0)
			return json_incref(result->document);
	if (!running && now_us >= rest_until_us)
	{
		job.settings = settings;
		job.began_us = now_us;
		job.result.period = *period;
		running = pthread_create(&thread, NULL, read_period, NULL) == 0;
	}
	return NULL;
}
