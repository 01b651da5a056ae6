/*
 * server.h: starts and stops this machine's PostgreSQL through what manages it, and installs its unit.
 *
 * The program works as the server's owner. If root has started it, a child stays root for these few steps. The owner
 * can choose only the paths that a new unit runs, and the unit runs them as the owner.
 */
#ifndef HA_CLI_SERVICE_SERVER_H
#define HA_CLI_SERVICE_SERVER_H

#include "member/local.h"

/*
 * The caller runs this after ha_machine_locate(), and before it becomes the owner. With `wants_service`, it fails
 * unless the server can get a unit.
 */
extern bool ha_server_prepare(const HaLocalPlaces *places, bool wants_service, HaFault *fault);

/*
 * A major upgrade runs this in place of ha_server_prepare(). The root child learns the new programs only here, from
 * root's own command line, and never runs them.
 */
extern bool ha_server_prepare_switch(const HaLocalPlaces *places, const char *programs, HaFault *fault);

/* This function fails if the server's unit could not be switched to those programs, or not by this caller. */
extern bool ha_server_check_switch(HaFault *fault);

/*
 * The first function changes the unit's files, and the second makes systemd and this program use them. Between the two,
 * the caller renames the configuration directory of a listed server. Both can be repeated.
 */
extern bool ha_server_switch(HaFault *fault);
extern bool ha_server_finish_switch(HaFault *fault);

/* This function returns the name of the server's unit, or NULL if it has none. */
extern const char *ha_server_unit(void);

/* This is true if pg_ctlcluster or a unit starts the server. */
extern bool ha_server_is_managed(void);

/* This is true if a unit's own command starts the server, so that its command line stays. */
extern bool ha_server_keeps_command_line(void);

/* This function fails if the server runs under a unit, which only root could stop and start. */
extern bool ha_server_check_control(const char *data, HaFault *fault);

/* These functions are for a managed server. They wait for its manager. */
extern bool ha_server_start(HaFault *fault);
extern bool ha_server_stop(HaFault *fault);

/* This function writes and enables the unit, and says so. `log` is NULL for the journal. */
extern bool ha_server_install(const HaLocal *local, const char *log, HaFault *fault);

/* This function removes what ha_server_install() has written, or says how to, if the caller was not root. */
extern bool ha_server_remove(HaFault *fault);

/* This function says so if nothing would start the server again after a crash or a reboot. */
extern void ha_server_tell_unmanaged(const HaLocal *local);

#endif
