/*
 * route.h: does the fixed address of HAProxy or a virtual IP lead to the leader yet?
 *
 * A pooler that is resumed too early connects to the old leader. The test is a login as a member through that address,
 * which only the server that is asked for can pass (cluster/server/identity.h).
 */
#ifndef HA_POOLER_ROUTE_H
#define HA_POOLER_ROUTE_H

#include "pooler/console.h"

/* This function prepares the test on the main thread. It returns false if this machine cannot use the address. */
extern bool ha_route_prepare(const HaConsole *console, const HaKey *key, const HaMember *leader, HaPgTarget *probe);

/* This function makes the test once. Any thread may call it. */
extern bool ha_route_leads(const HaPgTarget *probe, HaFault *fault);

/* This function repeats the test until it passes or the monotonic time `until_us` has come. */
extern bool ha_route_await(const HaPgTarget *probe, HaUs until_us, HaFault *fault);

#endif
