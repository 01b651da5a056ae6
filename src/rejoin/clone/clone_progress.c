/*
 * clone_progress.c: see clone_progress.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rejoin/clone/clone_progress.h"
#include "common/moment.h"

#define TELL_PERCENT 10
#define TELL_US (60 * 1000 * HA_US_PER_MS)

HaCloneProgress
ha_clone_progress(HaTeller teller, const void *owner)
{
	return (HaCloneProgress){teller, owner, -TELL_PERCENT, ha_clock_now().mono_us, ha_clock_now().mono_us};
}

int
ha_clone_percent(const char *line)
{
	const char *open = strchr(line, '(');
	int percent;
	int used = 0;

	if (open == NULL || sscanf(open, "(%3d%%)%n", &percent, &used) != 1 || used == 0)
		return -1;
	return percent < 0 || percent > 100 ? -1 : percent;
}

void
ha_clone_hear(void *self, const char *line)
{
	HaCloneProgress *progress = self;
	int percent = ha_clone_percent(line);
	HaUs now_us = ha_clock_now().mono_us;
	double took_us = (double) (now_us - progress->began_us + 1);
	char *rest;
	uint64_t done = strtoull(line, &rest, 10) * 1024; /* "123/4567 kB (2%)" */
	uint64_t all = *rest == '/' ? strtoull(rest + 1, NULL, 10) * 1024 : 0;
	uint64_t speed;
	char text[192];

	if (percent < 0 || progress->teller.tell == NULL || progress->told == 100 ||
		(percent < progress->told + TELL_PERCENT && percent != 100 && now_us - progress->told_us < TELL_US))
		return;
	progress->told = percent;
	progress->told_us = now_us;
	speed = (uint64_t) ((double) done * 1e6 / took_us);
	if (percent > 0 && done > 0 && done < all)
		snprintf(text, sizeof(text), "copied %d %% of %s, %s/s, %s left", percent, ha_moment_size(all).text,
				 ha_moment_size(speed).text,
				 ha_moment_length((HaUs) (took_us * (double) (all - done) / (double) done)).text);
	else
		snprintf(text, sizeof(text), "copied %d %% of %s, %s/s", percent, ha_moment_size(all).text,
				 ha_moment_size(speed).text);
	progress->teller.tell(progress->teller.self, text);
}
