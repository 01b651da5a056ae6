/*
 * machine.h: finds the server on this machine as its packages have laid it out, and becomes its owner.
 *
 * Debian and Ubuntu list their servers with pg_lsclusters, keep the configuration in /etc/postgresql/VERSION/NAME and
 * the programs in /usr/lib/postgresql/VERSION/bin, and start and stop with pg_ctlcluster, which goes through systemd
 * only for root.
 */
#ifndef HA_CLI_MACHINE_H
#define HA_CLI_MACHINE_H

#include "member/local.h"

/*
 * Fills in what `places` leaves open: the data directory by PGDATA, or as the only listed one, or the only member among
 * them; configuration and programs by the data directory. places->data stays NULL when nothing is listed. A fault when
 * there are several.
 */
extern bool ha_machine_locate(HaLocalPlaces *places, HaFault *fault);

/*
 * Root becomes the owner of the data directory, for good; nothing happens to another user. A relative path in `places`
 * keeps its meaning. With `controls`, a child stays root for ha_machine_control(), and can do nothing else.
 */
extern bool ha_machine_become_owner(HaLocalPlaces *places, bool controls, HaFault *fault);

/* The log file of the server that was located, NULL unless it is a listed one. */
extern const char *ha_machine_log(void);

/* Starts or stops a listed server, and waits for that. */
extern bool ha_machine_control(bool start, HaFault *fault);

#endif
