/*
 * doctor_poolers.c: what doctor says about the poolers of pg_haops.poolers.
 */
#include <stdlib.h>
#include <string.h>

#include "cli/status/findings.h"
#include "pooler/hold.h"
#include "pooler/pause.h"
#include "pooler/refusal.h"

#define LOGIN_RETRY_MAX_S 1.0

static void
check_settings(HaConsole *console, HaFindings *findings)
{
	const char *name = console->pooler->name;
	char value[64];

	if (ha_console_setting(console, "pool_mode", value, sizeof(value)) && strcmp(value, "session") == 0)
		ha_findings_add(findings, HA_FINDING_WARN, "set pool_mode = transaction if the application allows it",
						"pooler %s is in session mode, so a switchover disconnects its clients", name);
	if (ha_console_setting(console, "server_login_retry", value, sizeof(value)) &&
		strtod(value, NULL) > LOGIN_RETRY_MAX_S)
		ha_findings_add(findings, HA_FINDING_WARN, "set server_login_retry = 0.1 in pgbouncer.ini",
						"pooler %s may reject clients for %s seconds after a failover", name, value);
}

static void
check_pooler(HaPausePart *part, const HaMember *leader, HaFindings *findings)
{
	const HaPooler *pooler = part->console.pooler;
	HaEndpoint server = ha_endpoint_of_member(leader);
	int before = findings->count;

	if (part->failed)
	{
		ha_findings_add(findings, HA_FINDING_WARN,
						part->console.fault.hint[0] != '\0' ? part->console.fault.hint : HA_POOLER_LOGIN_HINT,
						"cannot use pooler %s: %s", pooler->name, part->console.fault.text);
		return;
	}
	if (ha_endpoint_is_loopback(&pooler->console) && !ha_endpoint_is_loopback(&server))
		ha_findings_add(findings, HA_FINDING_WARN, "list every pooler by an address that all nodes reach",
						"pooler %s has a loopback address, so a switchover pauses only the one on the leader",
						pooler->name);
	if (pooler->via.port != 0 && !part->can_probe)
		ha_findings_add(findings, HA_FINDING_WARN, "let the nodes reach that address, and log in through it",
						"this node cannot log in to the leader through %s, so pooler %s is resumed after a fixed delay",
						pooler->value[HA_POOLER_VIA], pooler->name);
	check_settings(&part->console, findings);
	if (findings->count == before)
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "pooler %s leads to the leader, and can be paused",
						pooler->name);
}

void
ha_doctor_poolers(HaReach *reach, const HaStatus *status, HaFindings *findings)
{
	static HaPoolerList list;
	static HaWatch watch;
	static HaPause pause;

	if (!reach->is_local || !ha_status_leads(status) ||
		!ha_hold_read_setting(&reach->contact.key, status, &list, &(HaFault){0}))
		return;
	ha_watch_begin(&watch, &reach->contact.key, status);
	(void) ha_pause_open(&pause, &list, &watch);
	for (int i = 0; i < pause.count; i++)
		check_pooler(&pause.part[i], ha_config_member(&status->config, status->id), findings);
	ha_pause_close(&pause);
	ha_key_wipe(&watch.key);
}
