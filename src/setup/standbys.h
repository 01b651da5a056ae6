/*
 * standbys.h: finds the standbys that stream from a running primary, and prints the commands that make them members.
 */
#ifndef HA_SETUP_STANDBYS_H
#define HA_SETUP_STANDBYS_H

#include "member/local.h"

/* A key that is pasted or piped leaves no file behind. The arguments are "sudo " or nothing, and the key's path. */
#define HA_STANDBYS_KEY_ADVICE \
	"Show the cluster key, and paste it when a command asks for it; do not save it in a file:\n  %scat %s\n"

typedef struct HaStandbys
{
	int count;
	char host[HA_MEMBERS_MAX][HA_HOST_SIZE];
} HaStandbys;

/* This function logs in by the server's socket. It finds none if that fails, and says so. */
extern void ha_standbys_find(HaStandbys *standbys, const HaLocal *local);

/* This function prints a line for each standby, or for a new node, and one for a witness if that is needed. */
extern void ha_standbys_tell_commands(const HaStandbys *standbys, const HaLocal *local, const HaMember *first,
									  bool needs_witness, bool as_service);

#endif
