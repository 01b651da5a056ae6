/*
 * stamps.h: a tablespace's volume holds the same copy of the data as the data directory, and is as new (S91).
 *
 * Recovery replays only what came after the last checkpoint. An older volume, be it a snapshot or the one that was away
 * during a clone, lacks acknowledged rows and looks whole. So `base` and the directory of each tablespace hold a stamp,
 * an empty directory:
 *
 *	pgsql_tmp.haops.COPY.NUMBER
 *
 * COPY is random. NUMBER goes up after a checkpoint: in the tablespaces first, and in `base` when those are durable.
 *
 * E42: pg_basebackup leaves such a name out, pg_rewind removes it, and DROP TABLESPACE removes an empty directory (15
 * to 19; 073_old_volume.pl). A clone or a rewound member thus has no stamps, and any stamp beside it is a stranger's.
 * For the same reason a tablespace without a stamp proves nothing, and gets one.
 *
 * `directory` holds `base` and `pg_tblspc`. One process at a time may call these; they wait for the disk.
 */
#ifndef HA_DRIVE_STAMPS_H
#define HA_DRIVE_STAMPS_H

#include "io/fault.h"

typedef enum HaStamps
{
	HA_STAMPS_FIT,		  /* also without tablespaces */
	HA_STAMPS_MISSING,	  /* those that are there fit */
	HA_STAMPS_UNREADABLE, /* a volume is blank or can't be read; the others fit */
	HA_STAMPS_ODD		  /* a volume is of another copy or another time */
} HaStamps;

/* With HA_STAMPS_ODD the fault, a passing one, names the volume and the ways out. */
extern HaStamps ha_stamps_check(const char *directory, int major, HaFault *fault);

/* Gives all the next number. Does nothing while one is odd or unreadable; what is cut off or fails still fits. */
extern void ha_stamps_renew(const char *directory, int major);

/* No stamp fits from now on: a server has run on an odd volume, and the right one lacks what it wrote. */
extern void ha_stamps_void(const char *directory);

#endif
