/*
 * cmd_create.h: `pg_haops create` on a data directory that this program has just restored.
 */
#ifndef HA_CLI_SETUP_CMD_CREATE_H
#define HA_CLI_SETUP_CMD_CREATE_H

#include "pgtools/pure/saved_config.h"

typedef struct HaCreateOrigin
{
	bool is_recovered; /* The cluster replaces a lost one, and the caller has already become the server's owner. */
	uint8_t lineage[HA_SAVED_LINEAGE_BYTES];
	size_t lineage_bytes;
	HaMember former; /* This member of the lost cluster had the same name. It is zero if there was none. */
} HaCreateOrigin;

/* The configuration comes from another machine, so its socket directory may be replaced. */
extern int ha_cmd_create_restored(const HaCreateOrigin *origin, int argc, char **argv);

#endif
