/*
 * systemd_unit.h: the systemd service that runs a server, and whether it starts the server again.
 */
#ifndef HA_PGTOOLS_SYSTEMD_UNIT_H
#define HA_PGTOOLS_SYSTEMD_UNIT_H

#include <stdbool.h>
#include <sys/types.h>

typedef struct HaSystemdUnit
{
	char name[256];
	char restart[32]; /* its Restart= */
	bool is_main;	  /* The server is its main process. */
	bool notify;	  /* Type=notify, and the server is its main process */
} HaSystemdUnit;

/* Asks systemctl, for up to 3 seconds. False when the process is in no service, or there is no answer. */
extern bool ha_systemd_unit_find(pid_t postmaster, HaSystemdUnit *unit);

/* Under Type=notify a member exits with 1 in order to rejoin. True if the unit would not start it again. */
extern bool ha_systemd_unit_prevents_rejoin(const HaSystemdUnit *unit);

#endif
