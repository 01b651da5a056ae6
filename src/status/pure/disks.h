/*
 * disks.h: the events about the disks of a standby without a cluster.
 *
 * Such a standby cannot store alerts. So the last event about a path is its state, which also outlives a restart, and
 * an event is due only where a report differs from that.
 */
#ifndef HA_STATUS_PURE_DISKS_H
#define HA_STATUS_PURE_DISKS_H

#include "status/pure/cluster_event.h"

#define HA_DISKS_MAX 20
#define HA_DISK_PATH_SIZE 104 /* With this size, the text of an event is never cut. */

typedef enum HaDiskVerdict
{
	HA_DISK_UNDECIDED, /* What was said last still holds. */
	HA_DISK_FINE,
	HA_DISK_FILLING,
	HA_DISK_CRITICAL
} HaDiskVerdict;

typedef struct HaDisk
{
	char path[HA_DISK_PATH_SIZE]; /* It is printable ASCII, like the arguments of events, and unique in a report. */
	char used[HA_ARG_SIZE];
	char free[HA_ARG_SIZE];
	HaDiskVerdict verdict;
} HaDisk;

/* A report of zeros says nothing. */
typedef struct HaDiskReport
{
	bool complete; /* A disk that is not listed is not watched. */
	uint32_t count;
	HaDisk disk[HA_DISKS_MAX];
} HaDiskReport;

/* True if an event is due. The caller adds it to the log, and asks again. */
extern bool ha_disks_event(const HaDiskReport *report, HaEventLog log, const char *server, HaEventRecord *event);

#endif
