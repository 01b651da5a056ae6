/*
 * no_jit.h: turns JIT compilation off for queries that read our views.
 *
 * On a large catalog their estimated costs pass the thresholds, and compiling them takes seconds longer than running.
 * A view cannot have a SET clause as a function can.
 */
#ifndef HA_RUNTIME_SERVER_NO_JIT_H
#define HA_RUNTIME_SERVER_NO_JIT_H

extern void ha_no_jit_install(void);

#endif
