/*
 * machine.h: finds the server on this machine as its packages have laid it out, and becomes its owner.
 *
 * Debian and Ubuntu list their servers with pg_lsclusters, keep the configuration in /etc/postgresql/VERSION/NAME and
 * the programs in /usr/lib/postgresql/VERSION/bin, and start and stop with pg_ctlcluster, which goes through systemd
 * only for root.
 */
#ifndef HA_CLI_MACHINE_H
#define HA_CLI_MACHINE_H

#include <pwd.h>

#include "common/path.h"
#include "member/local.h"

/* These are the name and the places of a listed server, under its own major version or another one. */
typedef struct HaMachineCluster
{
	int major;
	char name[64];
	HaPath config;
	HaPath unit;
	HaPath usual_data;
	HaPath usual_log;
	HaPath data;		 /* This is where the data is now. */
	bool data_has_moved; /* A major upgrade has moved the data, and the configuration does not say so yet. */
} HaMachineCluster;

/*
 * Fills in what `places` leaves open: the data directory by PGDATA, or as the only listed one, or the only member among
 * them, or the only one with a unit of ours; configuration and programs by the data directory.
 * places->data stays NULL when nothing is listed. A fault when
 * there are several.
 */
extern bool ha_machine_locate(HaLocalPlaces *places, HaFault *fault);

/*
 * Root becomes the owner of the data directory, for good; nothing happens to another user. A relative path in `places`
 * keeps its meaning. If the default programs are not of a member's version, as after a major upgrade, those of its
 * last start are filled in.
 */
extern bool ha_machine_become_owner(HaLocalPlaces *places, HaFault *fault);
extern bool ha_machine_become(const struct passwd *account, HaFault *fault);

/* This function returns whom root would become for that data directory, or NULL. */
extern const struct passwd *ha_machine_owner(const char *data);

/* This function resolves links as far as the path exists. */
extern HaPath ha_machine_absolute(const char *path);

/* The log file of the server that was located, NULL unless it is a listed one. */
extern const char *ha_machine_log(void);

/* This function returns the unit of a listed server. */
extern HaPath ha_machine_unit(void);

/* This function describes the located server, which must be a listed one. A `major` of zero stands for its own. */
extern HaMachineCluster ha_machine_cluster(int major);

/* This function returns the version whose programs Debian's layout keeps in that directory, or zero. */
extern int ha_machine_packaged_major(const char *programs);

/* This function returns where an unfinished major upgrade has moved a missing data directory, or else `data`. */
extern HaPath ha_machine_after_move(const char *data);

/* This function notes that the located server has become the cluster of the same name under that version. */
extern void ha_machine_relist(int major);

/* This function fails if a listed server may not be started, because its start.conf says so. */
extern bool ha_machine_check_startable(HaFault *fault);

/* This function fails if another listed server would take that port at boot. */
extern bool ha_machine_check_port(int port, HaFault *fault);

/* Starts or stops a listed server, and waits for that. */
extern bool ha_machine_control(bool start, HaFault *fault);

/* Root gives the account a directory that is missing, or empty and root's, such as a new mount point. */
extern bool ha_machine_hand_over(const char *directory, const struct passwd *account, HaFault *fault);

/*
 * Root becomes the owner of the repository that the first path names, and makes that first if `may_be_new`. All paths
 * keep their meaning. The list ends with NULL, and a path that was not given is NULL.
 */
extern bool ha_machine_become_owner_of(const char **const *paths, bool may_be_new, HaFault *fault);

/* Root hands these directories over, and removes those that it has made if they are empty when the program ends. */
extern bool ha_machine_lend(const char *const directories[3], const struct passwd *account, HaFault *fault);

#endif
