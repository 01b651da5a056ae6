/*
 * ladder.h: the arithmetic of a load test: percentiles, the knee, and whether two runs differ. Pure.
 */
#ifndef HA_BENCH_LADDER_H
#define HA_BENCH_LADDER_H

#include <stdint.h>

#define HA_LADDER_BUCKETS 2400 /* each one percent wider than the one before: from a microsecond to hours */
#define HA_LADDER_RUNS_MAX 30

/* All zero at first. */
typedef struct HaLatencies
{
	uint64_t count;
	uint64_t bucket[HA_LADDER_BUCKETS];
} HaLatencies;

extern void ha_ladder_add(HaLatencies *latencies, int64_t us);
extern void ha_ladder_add_many(HaLatencies *latencies, int64_t us, uint64_t count);

/* That below which `share` (0 to 1) of them are, within one percent; 0 when there are none. */
extern double ha_ladder_percentile_ms(const HaLatencies *latencies, double share);

/* The throughput of each repetition. Runs are the samples: the seconds of one run depend on each other. */
typedef struct HaRuns
{
	int count;
	double value[HA_LADDER_RUNS_MAX];
} HaRuns;

/* The lowest for share 0, the median for 0.5, the highest for 1; 0 when there are none. */
extern double ha_ladder_rank(const HaRuns *runs, double share);

/* The first step that has nine tenths of the best throughput; -1 when that is the last one, which may not be the limit.
 */
extern int ha_ladder_knee(const double *tps, int count);

typedef enum HaLadderVerdict
{
	HA_LADDER_SAME, /* no significant difference */
	HA_LADDER_FASTER,
	HA_LADDER_SLOWER,
	HA_LADDER_TOO_FEW,	/* fewer than three runs */
	HA_LADDER_TOO_NOISY /* they scatter by more than five percent, and that could hide a difference */
} HaLadderVerdict;

/* All in percent of the first one's mean. */
typedef struct HaDifference
{
	HaLadderVerdict verdict;
	double mean;
	double low; /* the interval of 95 percent, by Welch's t */
	double high;
	double noise; /* the greater of the two standard deviations */
} HaDifference;

/* Less than two percent is none: a machine drifts by that from one test to the next, which no test sees in itself. */
extern HaDifference ha_ladder_compare(const HaRuns *first, const HaRuns *second);

#endif
