/*
 * operate.c: SQL functions that change the cluster.
 *
 * The ha worker sends each request to the leader (runtime/server/requests.h), and an event says who asked. The function
 * returns when the request is done, or fails with the reason.
 */
#include "status/pure/readiness.h"
#include "runtime/server/compat.h"

#include "fmgr.h"
#include "common/string.h"
#include "common/clock.h"
#include "libpq/libpq-be.h"
#include "pooler/refusal.h"
#include "runtime/server/process_kind.h"
#include "runtime/server/requests.h"
#include "runtime/server/shmem.h"
#include "runtime/server/sql_function.h"
#include "runtime/server/workers.h"
#include "storage/latch.h"
#include "utils/builtins.h"
#include "pgtools/pgdata.h"
#include "runtime/server/guc.h"

HA_SQL_FUNCTION(ha_api_switchover);
HA_SQL_FUNCTION(ha_api_pause);
HA_SQL_FUNCTION(ha_api_resume);
HA_SQL_FUNCTION(ha_api_set_priority);
HA_SQL_FUNCTION(ha_api_set_sync);
HA_SQL_FUNCTION(ha_api_set_vote);

#define ANSWER_TIMEOUT_MS 10000
#define AGAIN_MS 100
#define RULE_TIMEOUT_MS 5000
#define RULE_POLL_MS 20

/* The cluster as this server knows it, or an error. */
static HaStatus *
known_cluster(void)
{
	HaStatus *status = palloc(sizeof(HaStatus));

	ha_shmem_require();
	if (!ha_preflight_member)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg("this server is not a member of a cluster"),
				 errhint("Make it the first member with \"pg_haops create\", or add it with \"pg_haops join\".")));
	if (!ha_shmem_status(status) || !status->has_config)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this server does not take part in its cluster"),
				 errhint("See the server log for the reason.")));
	return status;
}

static HaId
member_id(const HaStatus *status, const char *name)
{
	for (uint32 i = 0; i < status->config.member_count; i++)
	{
		if (strcmp(status->config.member[i].name, name) == 0)
			return status->config.member[i].id;
	}
	ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("the cluster has no member \"%s\"", name)));
	return 0;
}

static void
refuse(const HaStatus *status, const HaReply *reply)
{
	const HaMember *leader = ha_config_member(&status->config, reply->leader);
	const HaMember *paused = status->config.paused ? ha_config_member(&status->config, status->config.leader) : NULL;

	if (leader == NULL && paused != NULL && reply->answer == HA_ANSWER_NOT_LEADER)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the cluster has no leader: failover is paused, and the last leader \"%s\" has not been "
						"re-elected yet",
						paused->name),
				 errhint("Wait for that member to become the leader again. If it is permanently lost, make sure "
						 "that it is stopped, then run \"pg_haops failover --force\" on another member.")));
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("the cluster refused the request: %s", ha_answer_text(reply->answer)),
			 leader != NULL && reply->answer == HA_ANSWER_NOT_LEADER ?
				 errhint("The leader is member \"%s\" at %s, port %u.", leader->name, leader->sql_host,
						 leader->sql_port) :
				 paused != NULL && reply->answer == HA_ANSWER_NOT_READY ?
				 errhint("Automatic failover is paused. Call haops.resume() first.") :
				 reply->answer == HA_ANSWER_BUSY ?
				 errhint("Try again when that operation has finished; haops.cluster and haops.events show its "
						 "result.") :
				 0));
}

static void
refuse_for_pooler(void)
{
	HaEventList *events = palloc(sizeof(HaEventList));
	HaFault fault;

	(void) ha_shmem_events(events);
	(void) ha_refusal_explain((HaEventLog){events->count, events->record, NULL}, &fault);
	ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg("%s", fault.text),
			errhint("Run \"pg_haops doctor\" on the leader."));
}

/* The end of a pause is for the leader to do, which may be on its way back: after a restart it needs a fresh lease. */
static bool
ask_until_led(const HaRequest *request, HaReply *reply)
{
	HaUs until_us = ha_clock_now().mono_us + ANSWER_TIMEOUT_MS * HA_US_PER_MS;

	while (ha_request_ask(request, ANSWER_TIMEOUT_MS, reply))
	{
		if (request->kind != HA_REQUEST_RESUME || ha_clock_now().mono_us >= until_us ||
			(reply->answer != HA_ANSWER_NOT_LEADER && reply->answer != HA_ANSWER_BUSY))
			return true;
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, AGAIN_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
	return false;
}

/* Events are in ASCII, because databases have different encodings. */
static const char *
role_in_ascii(void)
{
	const char *name = quote_identifier(GetUserNameFromId(GetSessionUserId(), false));
	bool plain = strlen(name) < NAMEDATALEN;

	for (const char *c = name; *c != '\0'; c++)
		plain = plain && *c >= ' ' && *c <= '~';
	return plain ? name : psprintf("with OID %u", GetSessionUserId());
}

static text *
ask(const HaStatus *status, HaRequest *request)
{
	const HaMember *member = ha_config_member(&status->config, request->member.id);
	const char *host = ha_process_has_connection() ? MyProcPort->remote_host : NULL;
	HaEventRecord event;
	HaReply reply;

	if (InSecurityRestrictedOperation()) /* the trail would name whoever's session this is */
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("cannot change the cluster from an alert rule or another security-restricted operation")));
	snprintf(request->asker, sizeof(request->asker), "role %.63s from %.50s", role_in_ascii(),
			 host != NULL ? host : "this server");
	/* Here, too: the ha worker's lines are dropped when they come faster than they are written. */
	event = ha_event_of_request(request, member != NULL ? member->name : "");
	ereport(LOG,
			errmsg("pg_haops: %s is about to ask for: %s", request->asker,
				   ha_event_brief(&event, HA_LANGUAGE_EN).text));
	if (!ask_until_led(request, &reply))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the cluster did not answer within %d seconds", ANSWER_TIMEOUT_MS / 1000),
				 errdetail("The cluster may still carry out the request."),
				 errhint("Look at haops.cluster and haops.events.")));
	if (request->kind == HA_REQUEST_TRANSFER && reply.answer == HA_ANSWER_POOLER_REFUSED)
		refuse_for_pooler();
	if (reply.answer != HA_ANSWER_DONE)
		refuse(status, &reply);
	ereport(LOG, errmsg("pg_haops: the request of role %s was carried out", role_in_ascii()));
	return cstring_to_text(ha_event_brief(&event, HA_LANGUAGE_EN).text);
}

Datum
ha_api_switchover(PG_FUNCTION_ARGS)
{
	HaStatus *status = known_cluster();
	HaRequest request = {.kind = HA_REQUEST_TRANSFER, .member.id = ha_readiness_successor(status)};

	if (!PG_ARGISNULL(0))
		request.member.id = member_id(status, text_to_cstring(PG_GETARG_TEXT_PP(0)));
	if (!RecoveryInProgress() && !ha_guc_lose_unlogged && ha_pgdata_count_unlogged(DataDir, true) > 0)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("a change of leader would empty unlogged tables that may contain rows"),
				errhint("\"pg_haops switchover --dry-run\" names them. Set them to LOGGED, or set "
						"pg_haops.lose_unlogged = on."));
	PG_RETURN_TEXT_P(ask(status, &request));
}

Datum
ha_api_pause(PG_FUNCTION_ARGS)
{
	HaRequest request = {.kind = HA_REQUEST_PAUSE};

	PG_RETURN_TEXT_P(ask(known_cluster(), &request));
}

Datum
ha_api_resume(PG_FUNCTION_ARGS)
{
	HaRequest request = {.kind = HA_REQUEST_RESUME};

	PG_RETURN_TEXT_P(ask(known_cluster(), &request));
}

Datum
ha_api_set_priority(PG_FUNCTION_ARGS)
{
	HaStatus *status = known_cluster();
	int32 priority = PG_GETARG_INT32(1);
	HaRequest request = {.kind = HA_REQUEST_SET_PRIORITY};

	if (priority < 0)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("the priority must be zero or greater")));
	request.member.id = member_id(status, text_to_cstring(PG_GETARG_TEXT_PP(0)));
	request.member.priority = (uint32) priority;
	PG_RETURN_TEXT_P(ask(status, &request));
}

/* The leader has stored the request; the rule or the voters that follow from it are a change of their own. */
static bool
await_effect(const HaRequest *request)
{
	HaStatus *status = palloc(sizeof(HaStatus));
	HaUs until_us = ha_clock_now().mono_us + RULE_TIMEOUT_MS * HA_US_PER_MS;

	while (ha_shmem_status(status) && ha_clock_now().mono_us < until_us)
	{
		if (request->kind == HA_REQUEST_SET_SYNC ?
				ha_status_has_rule(status, request) :
				ha_status_has_vote(status, request->member.id, !(request->member.flags & HA_MEMBER_NO_VOTE)))
			return true;
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, RULE_POLL_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
	return false;
}

Datum
ha_api_set_sync(PG_FUNCTION_ARGS)
{
	text *answer;

	int32 wanted = PG_GETARG_INT32(0);
	int32 minimum = PG_GETARG_INT32(1);
	HaRequest request = {.kind = HA_REQUEST_SET_SYNC, .is_auto = wanted == HA_SYNC_AUTO};

	if (minimum < 0 || (minimum > wanted && !request.is_auto))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("the numbers of standbys must be zero or greater, and the minimum must not exceed the "
						"wanted number"),
				 errhint("The wanted number -1 stands for the automatic mode.")));
	if (!request.is_auto)
		request.k_wanted = (uint32) wanted;
	request.k_min = (uint32) minimum;
	answer = ask(known_cluster(), &request);
	if (!await_effect(&request))
		ereport(WARNING, errmsg("the new synchronous rule is not in force yet"),
				errdetail("Too few members have the current WAL. Commits wait for them, and the leader keeps "
						  "retrying. Until then, a failover uses the old rule."));
	PG_RETURN_TEXT_P(answer);
}

Datum
ha_api_set_vote(PG_FUNCTION_ARGS)
{
	HaStatus *status = known_cluster();
	bool votes = PG_GETARG_BOOL(1);
	HaRequest request = {.kind = HA_REQUEST_SET_VOTE, .member.flags = votes ? 0 : HA_MEMBER_NO_VOTE};
	text *answer;

	request.member.id = member_id(status, text_to_cstring(PG_GETARG_TEXT_PP(0)));
	answer = ask(status, &request);
	if (!await_effect(&request))
		ereport(WARNING, errmsg("the change is stored, but not in force yet"),
				votes ? errdetail("The member becomes a voter when it is running and has caught up.") :
						errdetail("The member stops being a voter when enough other members are reachable."));
	PG_RETURN_TEXT_P(answer);
}
