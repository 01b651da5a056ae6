/*
 * failover_drill_run.c: the steps of a failover drill (failover_drill.h), from the checks to the saved result.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/process.h"
#include "operate/failover_drill_parts.h"
#include "operate/schedule.h"
#include "operate/switchover.h"
#include "operate/switchover_check.h"
#include "pgtools/schema.h"
#include "pooler/refusal.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"
#include "status/pure/verdict.h"

#define POLL_US (200 * HA_US_PER_MS)
#define LOOK_US (500 * HA_US_PER_MS)
#define STALL_US (2 * HA_SECOND_US)

/* A fault ends by itself after so many election timeouts (faults.c). */
#define FAULT_TIMEOUTS 3

/* Another member has so many election timeouts to take over, and this time on top. */
#define TAKEOVER_TIMEOUTS 4
#define TAKEOVER_US (60 * HA_SECOND_US)

#define RECORD_SQL HA_SCHEMA_ENTER "; SELECT haops_internal.drill_record($1, $2, $3, $4, $5, $6, $7, $8)"

static const struct
{
	const char *name;
	HaRequestKind kind;
} faults[] = {{"switchover", HA_REQUEST_TRANSFER},
			  {"kill", HA_REQUEST_KILL},
			  {"freeze", HA_REQUEST_FREEZE},
			  {"partition", HA_REQUEST_PARTITION}};

static bool
find_fault(const char *name, HaRequestKind *kind)
{
	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
	{
		if (strcmp(faults[i].name, name) == 0)
		{
			*kind = faults[i].kind;
			return true;
		}
	}
	return false;
}

bool
ha_failover_drill_knows(const char *fault_name)
{
	HaRequestKind kind;

	return find_fault(fault_name, &kind);
}

static const char *
name_of(const HaFailoverDrillRun *run, HaId id)
{
	return ha_members_name(&run->before, id);
}

static bool
is_well(const HaStatus *leader)
{
	return ha_verdict(leader, (HaVerdictFacts){0}).code == HA_VERDICT_WELL;
}

/* This function writes the drill's row of haops.drills. */
[[nodiscard]] static bool
record(HaFailoverDrillRun *run, const char *verdict, const char *reason, HaFault *fault)
{
	HaSqlNumber outage_ms = ha_pgconn_number(run->measure.outage_us / HA_US_PER_MS);
	HaSqlNumber lost_commits = ha_pgconn_number(ha_failover_drill_clients_lost(&run->measure));
	const char *successor = NULL;
	const char *outage = NULL;
	const char *lost = NULL;

	if (run->measure.successor != 0)
	{
		successor = name_of(run, run->measure.successor);
		outage = outage_ms.text;
		lost = lost_commits.text;
	}
	if (ha_pgconn_value(ha_failover_drill_clients_leader(run),
						HA_SQL_LITERALS(RECORD_SQL, run->name.text, run->wanted->fault_name, verdict, reason,
										name_of(run, run->before.id), successor, outage, lost),
						NULL, 0, fault))
		return true;
	if (ha_fault_has_sqlstate(fault, HA_SQLSTATE_OBJECT_IN_USE))
		return ha_fault(fault, "try again in ten seconds", "another drill is in progress, or ended a few seconds ago");
	return false;
}

/* ---- The fault ---- */

/* A scheduled drill is also checked at once, while the user is still there. */
[[nodiscard]] static bool
prepare(HaFailoverDrillRun *run, HaFault *fault)
{
	int64_t at_us;

	if (run->wanted->at != NULL &&
		(!ha_schedule_read(run->wanted->at, &at_us, fault) || !ha_failover_drill_check_all(run, fault) ||
		 !ha_schedule_await(run->reach, at_us, fault)))
		return false;
	if (!ha_failover_drill_check_all(run, fault))
		return false;
	ha_switchover_await_voters(run->reach, &run->before.config);

	/* The row is written before the fault, so that a drill whose command is killed stays "not_tried". */
	run->name = ha_moment_id(ha_clock_wall_us());
	return record(run, "not_tried", "the drill has not finished", fault);
}

[[nodiscard]] static bool
break_leader(HaFailoverDrillRun *run, HaFault *fault)
{
	static HaStatus now;
	HaRequest request = {.kind = run->kind, .member.id = run->before.id};
	HaReply reply;

	if (!ha_failover_drill_check_ready(run, &now, fault))
		return false;
	if (now.term != run->before.term || ha_version_compare(now.config.version, run->before.config.version) != 0)
		return ha_fault(fault, "run this command again",
						"the cluster's term or configuration changed while the drill was starting");
	if (run->kind == HA_REQUEST_TRANSFER)
		request.member.id = ha_readiness_successor(&now);
	ha_command_say("starting the drill: %s of the leader %s", run->wanted->fault_name, name_of(run, run->before.id));

	/* No client was served during the checks, so the measure begins anew. */
	run->measure.outage_us = 0;
	run->measure.commits = 0;
	if (ha_contact_request(&run->reach->contact, run->before.term, &request, &reply, run->reach->limit_us, fault))
		return true;
	if (run->kind == HA_REQUEST_TRANSFER && reply.answer == HA_ANSWER_POOLER_REFUSED)
		return ha_switchover_explain_pooler(run->reach, &now, fault);
	return false;
}

/* ---- The recovery ---- */

/* This function fails when it is too late for another member to take over. */
[[nodiscard]] static bool
check_takeover_possible(const HaFailoverDrillRun *run, HaUs began_us, HaUs now_us, HaFault *fault)
{
	HaUs timeout_us = (HaUs) run->before.election_timeout_ms * HA_US_PER_MS;
	HaUs fault_over_us = began_us + FAULT_TIMEOUTS * timeout_us + LOOK_US;

	if (run->kind != HA_REQUEST_TRANSFER && run->measure.old_asked_us > fault_over_us)
		return ha_fault(fault, "run pg_haops events to see what happened",
						"no other member took over: %s is still the leader", name_of(run, run->before.id));
	if (now_us - began_us > TAKEOVER_US + TAKEOVER_TIMEOUTS * timeout_us)
		return ha_fault(fault, "run pg_haops events to see what happened", "no other member took over");
	return true;
}

/* The clients go on until the old leader follows its successor, so that a late commit of the old leader is seen. */
[[nodiscard]] static bool
await_recovery(HaFailoverDrillRun *run, HaFault *fault)
{
	static HaStatus now;
	const HaFailoverDrillMeasure *measure = &run->measure;
	HaUs began_us = ha_clock_now().mono_us;
	HaUs look_us = 0;

	for (HaUs last_us = began_us, now_us; ha_failover_drill_clients_serve(run); last_us = now_us)
	{
		now_us = ha_clock_now().mono_us;
		if (now_us - last_us > STALL_US && (measure->successor == 0 || measure->successor_us > last_us))
			run->has_stalled = true;
		if (measure->successor == 0 && !check_takeover_possible(run, began_us, now_us, fault))
			return false;
		if (measure->successor == 0 || now_us < look_us)
			continue;
		if (ha_contact_member(&run->reach->contact, ha_config_member(&run->before.config, measure->successor), &now,
							  LOOK_US, HA_FAULT_IGNORED) &&
			is_well(&now))
			return true;
		if (now_us - measure->successor_us > run->wanted->wait_us)
			return ha_fault(fault, "run pg_haops status for the reason",
							"%s took over, but not all members became healthy in time",
							name_of(run, measure->successor));
		look_us = ha_clock_now().mono_us + LOOK_US;
	}
	return ha_fault(fault, "run pg_haops status; the cluster recovers without this command", "interrupted");
}

/* The switchover restarts the member that has led meanwhile. */
[[nodiscard]] static bool
switch_back(HaFailoverDrillRun *run, HaFault *fault)
{
	static HaStatus now;
	HaUs until_us = ha_clock_now().mono_us + run->wanted->wait_us;
	HaFault why = {.text = ""};

	if (!ha_switchover(run->reach, (HaSwitchover){.to = name_of(run, run->before.id)}, &why))
		return ha_fault(fault, why.hint, "could not switch back: %s", why.text);
	while (!ha_contact_leader(&run->reach->contact, &now, NULL, run->reach->limit_us, fault) || !is_well(&now))
	{
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(POLL_US))
			return ha_fault(fault, "run pg_haops status for the reason",
							"the old leader is the leader again, but not all members became healthy in time");
	}
	return true;
}

/* ---- The result ---- */

/* Only a failover with asynchronous commits may lose any. */
[[nodiscard]] static bool
check_guarantees(const HaFailoverDrillRun *run, HaFault *fault)
{
	bool is_lossless = run->kind == HA_REQUEST_TRANSFER || ha_verdict(&run->before, (HaVerdictFacts){0}).lossless;
	int64_t lost = ha_failover_drill_clients_lost(&run->measure);

	if (run->measure.saw_two_leaders)
		return ha_fault(fault, "report this as a bug in pg_haops", "two members acknowledged commits at the same time");
	if (is_lossless && lost > 0)
		return ha_fault(fault, "report this as a bug in pg_haops", "%" PRId64 " acknowledged commits were lost", lost);
	return true;
}

static void
save_result(HaFailoverDrillRun *run, const char *verdict, const char *reason)
{
	HaFault why = {.text = ""};

	if (record(run, verdict, reason, &why))
		return;
	ha_fault_prefix(&why, "could not save the result in haops.drills: ");
	ha_command_warn(&why);
}

[[nodiscard]] static HaFailoverDrillResult
finish(HaFailoverDrillRun *run, bool has_recovered, HaFault *fault)
{
	/* A broken guarantee replaces the fault of a failed recovery, because it matters more. */
	bool passed = check_guarantees(run, fault) && has_recovered;

	if (run->measure.successor != 0)
		printf("%s took over: no writes for %" PRId64 " ms, %" PRId64 " of the drill's commits lost\n",
			   name_of(run, run->measure.successor), run->measure.outage_us / HA_US_PER_MS,
			   ha_failover_drill_clients_lost(&run->measure));
	if (passed && !run->wanted->stays)
		passed = switch_back(run, fault);
	if (ha_process_interrupted())
	{
		ha_fault(fault, "run pg_haops status to see the current leader", "interrupted");
		return HA_FAILOVER_DRILL_NOT_TRIED;
	}
	if (!passed)
	{
		save_result(run, "failed", fault->text);
		return HA_FAILOVER_DRILL_FAILED;
	}
	if (run->has_stalled)
	{
		ha_fault(fault, "run pg_haops status to see the current leader",
				 "could not measure the outage, because this program stalled during the drill");
		return HA_FAILOVER_DRILL_NOT_TRIED;
	}
	save_result(run, "passed", "");
	return HA_FAILOVER_DRILL_PASSED;
}

HaFailoverDrillResult
ha_failover_drill(HaReach *reach, const HaFailoverDrill *wanted, HaFault *fault)
{
	static HaFailoverDrillRun run;
	bool has_begun;
	bool has_recovered;

	run = (HaFailoverDrillRun){.reach = reach, .wanted = wanted};
	(void) find_fault(wanted->fault_name, &run.kind);
	reach->contact.writable = true;
	has_begun = prepare(&run, fault) && ha_failover_drill_clients_start(&run, fault) && break_leader(&run, fault);
	has_recovered = has_begun && await_recovery(&run, fault);
	ha_failover_drill_clients_stop();
	if (!has_begun || ha_process_interrupted())
		return HA_FAILOVER_DRILL_NOT_TRIED;
	return finish(&run, has_recovered, fault);
}
