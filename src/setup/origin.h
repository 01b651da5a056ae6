/*
 * origin.h: tells `pg_haops create` that a restore has made its data directory, and what for.
 *
 * A file in the data directory says so until the cluster exists. A create that is typed after a failure therefore does
 * what the restore would have done.
 */
#ifndef HA_SETUP_ORIGIN_H
#define HA_SETUP_ORIGIN_H

#include "common/fault.h"
#include "pgtools/pure/saved_config.h"

#define HA_ORIGIN_SYNC_UNKNOWN (-2)

typedef struct HaOrigin
{
	bool is_restored;  /* The configuration comes from another machine. */
	bool is_recovered; /* The cluster replaces a lost one. */
	long sync;		   /* This is a number of standbys, HA_SYNC_AUTO, or HA_ORIGIN_SYNC_UNKNOWN. */
	uint8_t lineage[HA_SAVED_LINEAGE_BYTES];
	size_t lineage_bytes;
	HaMember former; /* This member of the lost cluster had the same name. It is zero if there was none. */
} HaOrigin;

/* A recovery also notes what protected the lost cluster (settings/server/protection.h). */
extern bool ha_origin_write(const char *data, bool is_recovered, bool had_backup_server, HaFault *fault);

/* Returns zeros, and an unknown sync, if no restore has made the directory. `name` is the new member's. */
extern HaOrigin ha_origin_read(const char *data, const char *name);

extern void ha_origin_remove(const char *data);

#endif
