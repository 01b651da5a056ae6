/*
 * stamps.h: each tablespace's volume is the one that the data directory was last used with, and is as new (S91).
 *
 * Recovery replays only what came after the last checkpoint. A snapshot, another tablespace's volume, or the one that
 * was away during a clone lacks acknowledged rows and looks whole. So a tablespace has a stamp, an empty directory, in
 * its own directory and under the same name in `base`:
 *
 *	pgsql_tmp.haops.OID.COPY.NUMBER
 *
 * COPY is random. NUMBER goes up with checkpoints: on the volume first, and in `base` when that is durable. The stamp
 * in `base` ends with ".open" while the volume may have none. A volume that holds HA_STAMPS_ACCEPT is taken as it is.
 *
 * E42: pg_basebackup leaves such a name out, pg_rewind removes it, and DROP TABLESPACE removes an empty directory, also
 * when it fails (15 to 19; 073_old_volume.pl).
 *
 * `directory` holds `base` and `pg_tblspc`. One process at a time may call these; they wait for the disk. What fails or
 * is cut off leaves stamps that fit as they did.
 */
#ifndef HA_MEMBER_STAMPS_H
#define HA_MEMBER_STAMPS_H

#include "common/fault.h"

#define HA_STAMPS_ACCEPT "pgsql_tmp.haops.accept"

typedef enum HaStampsWork
{
	HA_STAMPS_CHECK, /* changes nothing */
	HA_STAMPS_OPEN,	 /* before PostgreSQL may remove stamps */
	HA_STAMPS_FILL,	 /* stamps the volumes that have none, or an open one */
	HA_STAMPS_TAKE,	 /* the same, and no volume is wrong: the server has not been a member */
	HA_STAMPS_RENEW	 /* gives all the next number */
} HaStampsWork;

/*
 * False, with a passing fault that names it and the ways out, when a volume is not the right one, or its link is
 * missing. One that is blank or can't be read is passed over. FILL and RENEW are for data that is in use: after they
 * have met a wrong volume the right one does not fit any more, because it lacks what was written meanwhile.
 */
extern bool ha_stamps_keep(const char *directory, int major, HaStampsWork work, HaFault *fault);

#endif
