/*
 * postmaster_opts.h: reads the command line of a server's last start from postmaster.opts.
 */
#ifndef HA_PGTOOLS_POSTMASTER_OPTS_H
#define HA_PGTOOLS_POSTMASTER_OPTS_H

#include "common/pure/types.h"

typedef struct HaPostmasterOpts
{
	char *text;
	char *rest;
	bool binary_upgrade;   /* pg_upgrade started it */
	const char *directory; /* of -D, once it has been read; else NULL */

	/* The current setting */
	const char *name;
	const char *value;
	bool by_letter; /* given as -k, -h, -i or -l */
} HaPostmasterOpts;

/* A missing file has no settings. */
extern HaPostmasterOpts ha_postmaster_opts_open(const char *data_directory);
extern bool ha_postmaster_opts_next(HaPostmasterOpts *options);
extern void ha_postmaster_opts_close(HaPostmasterOpts *options);

#endif
