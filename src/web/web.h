/*
 * web.h: the web process: health checks, metrics, the cluster as JSON and the page, from the board (web/board.h).
 *
 * It runs no SQL and takes no lock. Health checks never ask for a password: a load balancer must not lose the leader
 * over one. The files of passwords and of TLS are read again each second; a certificate that is not usable is not
 * taken.
 */
#ifndef HA_WEB_WEB_H
#define HA_WEB_WEB_H

#include "web/board.h"
#include "common/fault.h"

/* Serves until the process is ended; returns only with a fault. */
extern void ha_web_run(const HaBoard *board, HaFault *fault);

#endif
