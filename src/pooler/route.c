/*
 * route.c: see route.h.
 */
#include "pooler/route.h"

#include <string.h>

#include "common/clock.h"
#include "common/signals.h"
#include "pgtools/member_query.h"

#define AGAIN_US (20 * HA_US_PER_MS)

/* HAProxy takes turns between the old and the new leader while it believes in both. */
#define PASSES_NEEDED 2

bool
ha_route_prepare(const HaConsole *console, const HaKey *key, const HaMember *leader, HaPgTarget *probe)
{
	const HaEndpoint *via = &console->pooler->via;
	HaMember routed = *leader;

	if (!console->is_local && ha_endpoint_is_loopback(via))
		return false;
	memcpy(routed.sql_host, via->host, sizeof(routed.sql_host));
	routed.sql_port = via->port;
	*probe = ha_member_login(&(HaMemberLogin){key, &routed, "pg_haops", .limit_us = HA_CONSOLE_LIMIT_US});
	probe->member = NULL;
	return true;
}

/* Without TLS a server does not prove which member it is, so its role is asked too. */
bool
ha_route_leads(const HaPgTarget *probe, HaFault *fault)
{
	PGconn *session = ha_pgconn_open(*probe, fault);
	const char *standby = PQparameterStatus(session, "in_hot_standby");
	bool leads = session != NULL &&
		((standby != NULL && strcmp(standby, "off") == 0) || ha_fault(fault, NULL, "a standby answers there"));

	ha_pgconn_close(session);
	return leads;
}

bool
ha_route_await(const HaPgTarget *probe, HaUs until_us, HaFault *fault)
{
	for (int passes = 0; passes < PASSES_NEEDED;)
	{
		passes = ha_route_leads(probe, fault) ? passes + 1 : 0;
		if (passes == 0 && (ha_clock_now().mono_us >= until_us || !ha_process_pause(AGAIN_US)))
			return false;
	}
	return true;
}
