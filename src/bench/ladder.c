/*
 * ladder.c: see ladder.h.
 */
#include <math.h>
#include <stdlib.h>

#include "bench/ladder.h"

#define WIDTH 1.01
#define KNEE_SHARE 0.9
#define RUNS_MIN 3
#define NOISE_MAX 5.0
#define DRIFT 2.0
#define APART 2.0 /* each run of one against each of the other: no noise explains that */

void
ha_ladder_add(HaLatencies *latencies, int64_t us)
{
	ha_ladder_add_many(latencies, us, 1);
}

void
ha_ladder_add_many(HaLatencies *latencies, int64_t us, uint64_t count)
{
	double place = us > 1 ? log((double) us) / log(WIDTH) : 0;

	latencies->bucket[place < HA_LADDER_BUCKETS ? (int) place : HA_LADDER_BUCKETS - 1] += count;
	latencies->count += count;
}

double
ha_ladder_percentile_ms(const HaLatencies *latencies, double share)
{
	uint64_t seen = 0;

	for (int i = 0; i < HA_LADDER_BUCKETS; i++)
	{
		seen += latencies->bucket[i];
		if (seen > 0 && (double) seen >= share * (double) latencies->count)
			return pow(WIDTH, i + 0.5) / 1000;
	}
	return 0;
}

static int
ascending(const void *a, const void *b)
{
	return (*(const double *) a > *(const double *) b) - (*(const double *) a < *(const double *) b);
}

double
ha_ladder_rank(const HaRuns *runs, double share)
{
	HaRuns sorted = *runs;
	double place = share * (runs->count - 1);

	if (runs->count == 0)
		return 0;
	qsort(sorted.value, (size_t) sorted.count, sizeof(double), ascending);
	return (sorted.value[(int) floor(place)] + sorted.value[(int) ceil(place)]) / 2;
}

int
ha_ladder_knee(const double *tps, int count)
{
	double best = 0;

	for (int i = 0; i < count; i++)
		best = fmax(best, tps[i]);
	for (int i = 0; i < count - 1; i++)
	{
		if (best > 0 && tps[i] >= KNEE_SHARE * best)
			return i;
	}
	return -1;
}

static double
mean_of(const HaRuns *runs, double *variance)
{
	double mean = 0;

	*variance = 0;
	for (int i = 0; i < runs->count; i++)
		mean += runs->value[i] / runs->count;
	for (int i = 0; i < runs->count; i++)
		*variance += pow(runs->value[i] - mean, 2) / (runs->count - 1);
	return mean;
}

/* Student's t for 97.5 percent; between two entries the more cautious one. */
static double
t_for(double degrees)
{
	static const double t[] = {4.30, 4.30, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23};

	return degrees < 11 ? t[(int) degrees] : degrees < 20 ? 2.20 : 2.09;
}

HaDifference
ha_ladder_compare(const HaRuns *first, const HaRuns *second)
{
	HaDifference found = {.verdict = HA_LADDER_TOO_FEW};
	double a, b, base, reach;

	if (first->count < RUNS_MIN || second->count < RUNS_MIN || !((base = mean_of(first, &a)) > 0))
		return found;
	found.mean = 100 * (mean_of(second, &b) - base) / base;
	found.noise = 100 * sqrt(fmax(a, b)) / base;
	a /= first->count;
	b /= second->count;
	reach = a + b > 0 ?
		t_for(pow(a + b, 2) / (a * a / (first->count - 1) + b * b / (second->count - 1))) * 100 * sqrt(a + b) / base :
		0;
	found.low = fmax(found.mean - reach, -100);
	found.high = found.mean + reach;
	if (ha_ladder_rank(first, 0) > APART * ha_ladder_rank(second, 1) ||
		ha_ladder_rank(second, 0) > APART * ha_ladder_rank(first, 1) ||
		(fabs(found.mean) >= DRIFT && fabs(found.mean) > (found.noise <= NOISE_MAX ? reach : 2 * reach)))
		found.verdict = found.mean > 0 ? HA_LADDER_FASTER : HA_LADDER_SLOWER;
	else
		found.verdict = found.noise > NOISE_MAX ? HA_LADDER_TOO_NOISY : HA_LADDER_SAME;
	return found;
}
