/*
 * ini.h: points the databases in a configuration file of PgBouncer at the leader.
 *
 * Only `host` and `port` change, and only in entries of the section [databases] that name a member. A file without a
 * section header is taken to be included in that section. All other bytes stay as they are.
 */
#ifndef HA_POOLER_INI_H
#define HA_POOLER_INI_H

#include "pooler/list.h"

#define HA_DATABASE_NAME_SIZE 64

typedef struct HaIniRewrite
{
	const HaConfig *config;
	HaEndpoint leader;
	HaEndpoint previous; /* The entries at this address follow too, because its member may have left or moved. */

	/* ha_ini_rewrite() sets these. */
	int followers;						/* So many entries point at the leader now. */
	char sample[HA_DATABASE_NAME_SIZE]; /* This names one of them, and is empty if there is only the fallback "*". */
	char strays[4 * HA_DATABASE_NAME_SIZE]; /* These entries do not follow. The list ends with "..." if it is full. */
} HaIniRewrite;

/* This function returns the new text, which the caller frees, or NULL without memory. */
extern char *ha_ini_rewrite(const char *text, HaIniRewrite *rewrite);

/* This function copies the path of the next %include, and moves *at past its line. It returns false at the end. */
extern bool ha_ini_next_include(const char **at, char *path, size_t size);

#endif
