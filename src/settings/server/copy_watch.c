/*
 * copy_watch.c: see copy_watch.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/copy_watch.h"

#include "common/clock.h"
#include "peer/resolver.h"
#include "pgtools/login.h"
#include "pgtools/pgconn.h"
#include "runtime/server/monitor_ask.h"
#include "runtime/server/shmem.h"
#include "settings/server/copy.h"
#include "status/pure/members.h"

#define INTERVAL_US (5000 * HA_US_PER_MS)
#define ASK_LIMIT_MS 2000

/* A copy lacks the member's certificate, so a login ends before any error of the server; without TLS it refuses. */
static bool
has_other_server(const HaMember *member)
{
	HaFault why = {.text = ""};

	return ha_pgconn_ping(ha_resolver_address(member->sql_host).text, member->sql_port, HA_LOGIN_ROLE) &&
		ha_monitor_ask(member, HA_LOGIN_DATABASE, HA_SQL("SELECT 1"), ASK_LIMIT_MS, &why) == NULL &&
		why.code == HA_FAULT_OTHER &&
		(why.sqlstate[0] == '\0' || ha_fault_has_sqlstate(&why, unpack_sql_state(ERRCODE_NO_MEMBER)));
}

/* A change counts when it is seen twice in a row: a member that is just stopping looks like another server. */
static void
look_at(const HaMember *member, bool silent, bool told)
{
	static HaSet changed = 0;
	bool found = silent && has_other_server(member);
	bool again = ha_set_has(changed, member->id);

	changed &= ~ha_set_of(member->id);
	if (found != told && (again || !silent))
		ha_shmem_say_of(member->id, HA_EVENT(found ? HA_EV_OTHER_SERVER : HA_EV_OTHER_SERVER_GONE, member->name));
	else if (found != told)
		changed |= ha_set_of(member->id);
}

void
ha_copy_watch(void)
{
	static HaStatus status;
	static HaUs due_us = 0;
	static uint32 turn = 0;
	HaEventList *events;

	if (ha_clock_boot_us() < due_us || !ha_shmem_status(&status) || !ha_status_leads(&status))
		return;
	due_us = ha_clock_boot_us() + INTERVAL_US;
	events = palloc(sizeof(HaEventList));
	if (!ha_shmem_events(events))
		return;
	for (uint32 i = 0; i < status.config.member_count; i++)
	{
		const HaMember *member = &status.config.member[turn++ % status.config.member_count];
		bool silent = (member->flags & HA_MEMBER_DATA) && ha_members_row(&status, member).state == HA_STATE_SILENT;
		bool told = ha_members_has_other_server((HaEventLog){events->count, events->record}, member->id);

		if (silent || told)
		{
			look_at(member, silent, told);
			return;
		}
	}
}
