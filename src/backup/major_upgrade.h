/*
 * major_upgrade.h: keeps a node's WAL archiving working across pg_upgrade, and across the way back.
 *
 * The backup server needs no call: it follows the leader by itself (generation.h). Both functions run as the owner of
 * the data directory.
 */
#ifndef HA_BACKUP_MAJOR_UPGRADE_H
#define HA_BACKUP_MAJOR_UPGRADE_H

#include "member/local.h"
#include "pgtools/pgconn.h"

typedef struct HaArchiveUpgrade
{
	const HaLocal *local;	  /* This is the member on the old version. */
	const char *new_programs; /* These are the programs of the new version. */
	const char *new_data;	  /* The node will run in this absolute path, which need not exist yet. */
	const HaPgTarget *leader; /* On the leader, this is a superuser's login to pg_haops.database. Otherwise NULL. */
} HaArchiveUpgrade;

/*
 * Every data node calls this function before any write stops. It changes nothing. A fault refuses the upgrade, and
 * `advice` gets one sentence for each thing that the DBA has to do.
 */
extern bool ha_major_upgrade_check_archiving(const HaArchiveUpgrade *upgrade, HaTeller advice, HaFault *fault);

/*
 * Every data node calls this function when `local` has replaced the data directory `former_data`, also on the way back.
 * The paths may be equal. The node that `leads` must call it even if it has kept its directory. The call can be
 * repeated, and may take minutes. After a fault the node keeps its WAL until the DBA has followed the hint.
 */
extern bool ha_major_upgrade_resume_archiving(const HaLocal *local, const char *former_data, bool leads,
											  HaTeller teller, HaFault *fault);

#endif
