/*
 * part.c: see part.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/part.h"


#include "access/xact.h"
#include "common/clock.h"
#include "alerts/server/rule.h"
#include "fence/server/gate.h"
#include "fence/server/shmem.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/shmem.h"
#include "runtime/server/workers.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "runtime/server/server_name.h"

#define LOAD_US (5000 * HA_US_PER_MS) /* the rules are compared again after this time */

/* Changes whenever a row does, or the name of an owner. */
static const char versions_query[] =
	"SELECT md5(concat(string_agg(concat(tableoid, ctid, xmin, pg_get_userbyid(owner_id)), ',')))"
	" FROM haops.alert_rule";

#define QUIET_LOAD_US (60000 * HA_US_PER_MS) /* while nothing is committed */
#define QUERY_LIMIT_MS 5000

static List *rules = NIL;
static HaUs loaded_us = 0; /* 0 = they have to be read */

HaAlertPart
ha_alert_part(HaStatus *status)
{
	HaGateView view;

	if (ha_guc_monitor && !ha_preflight_member)
		return RecoveryInProgress() ? HA_ALERT_OWN_DISKS : HA_ALERT_LEAD;
	if (!ha_guc_monitor || !ha_shmem_status(status) || !status->has_config || status->role == HA_ROLE_HELD)
		return HA_ALERT_REST;
	if (RecoveryInProgress())
		return HA_ALERT_OBSERVE;
	return ha_gate_look(&view) == HA_GATE_OPEN ? HA_ALERT_LEAD : HA_ALERT_REST;
}

const char *
ha_alert_node(const HaStatus *status)
{
	for (uint32 i = 0; i < status->config.member_count; i++)
	{
		if (status->config.member[i].id == status->id)
			return status->config.member[i].name;
	}
	return ha_server_name();
}

const HaMember *
ha_alert_member(const HaStatus *status, const char *node)
{
	for (uint32 i = 0; i < status->config.member_count; i++)
	{
		if (strcmp(status->config.member[i].name, node) == 0)
			return &status->config.member[i];
	}
	return NULL;
}

bool
ha_alert_is_standby(const HaStatus *status, const char *node)
{
	const HaMember *member = ha_alert_member(status, node);

	return member != NULL && member->id != status->id && (member->flags & HA_MEMBER_DATA) != 0;
}

bool
ha_alert_installed(void)
{
	return ha_monitor_query("SELECT 1 FROM pg_extension WHERE extname = 'pg_haops'", 0, NULL, QUERY_LIMIT_MS) != NULL;
}

void
ha_alert_forget_rules(void)
{
	loaded_us = 0;
}

List *
ha_alert_rules(void)
{
	static MemoryContext context = NULL;
	static char loaded[33];
	static uint64 writers;
	static bool has_crashes;
	bool had_crashes = has_crashes;
	const char *versions;
	MemoryContext caller = CurrentMemoryContext;
	HaUs now_us = ha_clock_now().boot_us;

	/* Whoever corrects a rule that has crashed may retry at once, and the old query must not run again then. */
	has_crashes = ha_tasks_have_crashed();
	if (loaded_us != 0 &&
		now_us - loaded_us <= (writers == ha_finished_writers ? QUIET_LOAD_US :
								   had_crashes				  ? 0 :
																LOAD_US))
		return rules;
	writers = ha_finished_writers;
	versions = ha_monitor_read(versions_query, 0, NULL, QUERY_LIMIT_MS);
	if (loaded_us != 0 && strcmp(versions, loaded) == 0)
	{
		loaded_us = now_us;
		return rules;
	}
	strlcpy(loaded, versions, sizeof(loaded));
	if (context == NULL)
		context = AllocSetContextCreate(TopMemoryContext, "pg_haops rules", ALLOCSET_DEFAULT_SIZES);
	rules = NIL;
	MemoryContextReset(context);
	PushActiveSnapshot(GetTransactionSnapshot());
	MemoryContextSwitchTo(context);
	rules = ha_rule_load(NULL);
	PopActiveSnapshot();
	MemoryContextSwitchTo(caller);
	loaded_us = now_us;
	return rules;
}
