/*
 * register.h: registers the background workers that always run, and says which of them share a process.
 */
#ifndef HA_EXTENSION_SERVER_REGISTER_H
#define HA_EXTENSION_SERVER_REGISTER_H

#include "runtime/server/compat.h"

/* Registers them with the postmaster; called once, in _PG_init. */
extern void ha_workers_register(bool member);

#endif
