/*
 * slowdown_period.c: chooses the parts of a period that are compared with the usual; see slowdown.h.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "activity/slowdown_parts.h"

#define EPISODES_MAX 5
#define EPISODE_MS (10 * HA_MINUTE_MS)
#define ONSET_MS (3 * HA_HOUR_MS) /* An episode may have begun so long before the period. */
#define NOTABLE_S 2				  /* Less than this, added to a minute, is not worth a sentence. */

static int64_t
time_at(HaRows load, uint32_t index)
{
	return ha_activity_table_row(load.table, index).id;
}

static double
sessions_at(HaRows load, uint32_t index)
{
	HaActivityRow row = ha_activity_table_row(load.table, index);
	double seconds = 0;

	for (int i = HA_LOAD_RUNNING; i <= HA_LOAD_OTHER; i++)
		seconds += (double) row.value[i];
	return seconds / (double) MAX(row.value[HA_LOAD_SAMPLES], 60);
}

static void
add_episode(const HaSlowdowns *episode, HaSlowdowns *found)
{
	for (const HaSlowdown *one = episode->slowdown; one < episode->slowdown + episode->count; one++)
	{
		bool is_wanted = one->may_begin && one->added_s >= NOTABLE_S && found->count < HA_SLOWDOWNS_MAX;

		for (const HaSlowdown *other = found->slowdown; other < found->slowdown + found->count; other++)
			is_wanted &= strcmp(other->database, one->database) != 0 || other->id != one->id;
		if (is_wanted)
			found->slowdown[found->count++] = *one;
	}
}

/* An episode is the time around a peak with at least a third of its load. It is compared with the time before it. */
bool
ha_slowdowns_of_period(const HaActivityQuery *period, HaSlowdowns *found, HaFault *fault)
{
	HaSearch search = {*period, .fault = fault};
	HaRows load = ha_search_read(&search,
								 (HaActivityQuery){.kind = HA_ACTIVITY_LOAD,
												   .from_ms = MAX(period->from_ms, ONSET_MS) - ONSET_MS,
												   .to_ms = period->to_ms,
												   .step_ms = HA_MINUTE_MS},
								 0, HA_ACTIVITY_BY_ID);
	HaSlowdowns *episode = calloc(1, sizeof(HaSlowdowns));
	bool *is_taken = calloc(load.count + 1, sizeof(bool));

	found->count = 0;
	search.failed |= (episode == NULL || is_taken == NULL) && !ha_fault(fault, NULL, "out of memory");
	for (int n = 0; n < EPISODES_MAX && episode != NULL && is_taken != NULL && !search.failed; n++)
	{
		HaActivityQuery part = *period;
		double peak = NOTABLE_S / 60.0 / HA_SLOWDOWNS_MAX;
		uint32_t first = load.count;
		uint32_t end;

		for (uint32_t i = 0; i < load.count; i++)
		{
			if (!is_taken[i] && time_at(load, i) + HA_MINUTE_MS > period->from_ms && sessions_at(load, i) > peak)
				peak = sessions_at(load, first = i);
		}
		if (first == load.count)
			break;
		for (end = first; end < load.count && !is_taken[end] && 3 * sessions_at(load, end) >= peak; end++)
			is_taken[end] = true;
		while (first > 0 && !is_taken[first - 1] && 3 * sessions_at(load, first - 1) >= peak)
			is_taken[--first] = true;
		part.from_ms = time_at(load, first);
		part.to_ms = MIN(end < load.count ? time_at(load, end) : load.until_ms, part.from_ms + EPISODE_MS);
		search.failed = !ha_slowdowns_compare(&part, part.from_ms - HA_MINUTE_MS, false, episode, fault);
		add_episode(episode, found);
	}
	free(is_taken);
	free(episode);
	return ha_search_end(&search);
}

bool
ha_slowdowns_now(const HaActivityQuery *period, int64_t well_ms, HaSlowdowns *found, HaFault *fault)
{
	return ha_slowdowns_compare(period, well_ms, true, found, fault);
}
