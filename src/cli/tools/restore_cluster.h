/*
 * restore_cluster.h: makes a restored server the first member of a cluster: of a new one beside the original
 * (--as-cluster), or of one that takes the place of a lost cluster (--recover-cluster).
 */
#ifndef HA_CLI_TOOLS_RESTORE_CLUSTER_H
#define HA_CLI_TOOLS_RESTORE_CLUSTER_H

#include "backup/restore.h"
#include "cli/setup/vacate.h"

/* The texts are those of the command line, and NULL where it has none. */
typedef struct HaRestoreCluster
{
	HaLocalPlaces places;
	const char *name;
	const char *cluster;
	const char *address;
	const char *peer;
	bool replace;
	bool service;
	int more_count; /* These are further options of create. */
	char **more;
	HaVacated vacated;
} HaRestoreCluster;

/* Checks the addresses and, for a lost cluster, the directories. It changes nothing. */
extern bool ha_restore_cluster_check(const HaRestoreCluster *cluster, HaRestoreUse use, HaFault *fault);

/*
 * Fails if a data node of the lost cluster answers, because there would be two leaders. The members are taken from the
 * plan's WAL, or else from the data directory `data`.
 */
extern bool ha_restore_cluster_check_lost(const HaPlan *plan, const char *data, HaFault *fault);

/* Runs create on the finished restore, and returns its exit code. */
extern int
ha_restore_cluster_create(const HaRestoreCluster *cluster, const HaRestore *restore, const HaRepository *repository);

/* Prints that command instead, for a restore that has failed before it. */
extern void ha_restore_cluster_tell_create(const HaRestoreCluster *cluster, const HaRestore *restore,
										   const HaRepository *repository);

#endif
