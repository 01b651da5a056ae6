/*
 * rule_job.c: see rule_job.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/rule_job.h"

#include "access/xact.h"
#include "libpq/pqformat.h"
#include "mb/pg_wchar.h"
#include "jobs/server/jobs.h"
#include "runtime/server/monitor_query.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

/* Leaves room for the failures of the remaining rules. */
#define FINDINGS_BYTES_MAX (HA_JOB_BYTES - 65536)

void
ha_rule_job_put_rule(StringInfo request, const HaRule *rule)
{
	ha_job_put_text(request, rule->query);
	ha_job_put_text(request, rule->name);
	ha_job_put_text(request, rule->comparison);
	pq_sendint32(request, rule->owner != NULL ? get_role_oid(rule->owner, true) : InvalidOid);
	pq_sendfloat8(request, rule->threshold);
	pq_sendfloat8(request, rule->critical_threshold);
	pq_sendfloat8(request, rule->end_threshold);
	pq_sendbyte(request, rule->expect_rows);
	pq_sendbyte(request, rule->identified_by.word != NULL);
	pq_sendint32(request, rule->identified_by.count);
	for (int i = 0; rule->identified_by.word != NULL && i < rule->identified_by.count; i++)
		ha_job_put_text(request, rule->identified_by.word[i]);
}

/* Returns why the rule cannot run here, or NULL. */
static char *
get_rule(StringInfo request, HaRule *rule)
{
	const char *sent = request->data + request->cursor;
	StringInfo converted_back = makeStringInfo();
	bool identified;
	Oid owner;

	rule->query = ha_job_get_text(request);
	rule->name = ha_job_get_text(request);
	rule->comparison = ha_job_get_text(request);
	owner = pq_getmsgint(request, 4);
	rule->owner = GetUserNameFromId(owner, true);
	rule->threshold = pq_getmsgfloat8(request);
	rule->critical_threshold = pq_getmsgfloat8(request);
	rule->end_threshold = pq_getmsgfloat8(request);
	rule->expect_rows = pq_getmsgbyte(request);
	identified = pq_getmsgbyte(request);
	rule->identified_by.count = (int) pq_getmsgint(request, 4);
	rule->identified_by.word = identified ? palloc(sizeof(char *) * rule->identified_by.count) : NULL;
	for (int i = 0; identified && i < rule->identified_by.count; i++)
		rule->identified_by.word[i] = ha_job_get_text(request);

	ha_job_put_text(converted_back, rule->query);
	if (strcmp(converted_back->data, sent) != 0)
		return psprintf("its query has characters that the encoding %s lacks", GetDatabaseEncodingName());
	/* CONNECT may be all that protects what a database grants to PUBLIC. */
	if (rule->owner != NULL &&
		!DatumGetBool(DirectFunctionCall3(has_database_privilege_id_id, ObjectIdGetDatum(owner),
										  ObjectIdGetDatum(MyDatabaseId), CStringGetTextDatum("CONNECT"))))
		return psprintf("its owner \"%s\" lacks the CONNECT privilege", rule->owner);
	return NULL;
}

static void
put_outcome(StringInfo reply, const HaOutcome *outcome)
{
	pq_sendbyte(reply, outcome->known);
	pq_sendbyte(reply, outcome->partial);
	ha_job_put_text(reply, outcome->why);
	pq_sendint32(reply, outcome->count);
	for (uint32 i = 0; i < outcome->count; i++)
	{
		const HaFinding *finding = &outcome->finding[i];

		pq_sendint64(reply, finding->key);
		pq_sendint64(reply, finding->since_us);
		pq_sendbyte(reply, finding->level);
		ha_job_put_text(reply, finding->value);
		pq_sendbyte(reply, finding->label_count);
		for (uint32 j = 0; j < finding->label_count; j++)
		{
			ha_job_put_text(reply, finding->label[j].name);
			ha_job_put_text(reply, finding->label[j].value);
		}
	}
}

/* It may be longer in this encoding. */
static char *
get_clipped(StringInfo reply, size_t size)
{
	char *text = ha_job_get_text(reply);

	return text != NULL ? ha_words_cut(text, size) : NULL;
}

void
ha_rule_job_get_outcome(StringInfo reply, HaOutcome *outcome)
{
	outcome->known = pq_getmsgbyte(reply);
	outcome->partial = pq_getmsgbyte(reply);
	outcome->why = ha_job_get_text(reply);
	outcome->count = pq_getmsgint(reply, 4);
	outcome->finding = palloc0(sizeof(HaFinding) * outcome->count);
	for (uint32 i = 0; i < outcome->count; i++)
	{
		HaFinding *finding = &outcome->finding[i];

		finding->key = pq_getmsgint64(reply);
		finding->since_us = pq_getmsgint64(reply);
		finding->level = pq_getmsgbyte(reply);
		finding->value = get_clipped(reply, HA_FINDING_SIZE(label[0].value));
		finding->label_count = pq_getmsgbyte(reply);
		for (uint32 j = 0; j < finding->label_count; j++)
		{
			finding->label[j].name = get_clipped(reply, HA_FINDING_SIZE(label[0].name));
			finding->label[j].value = get_clipped(reply, HA_FINDING_SIZE(label[0].value));
		}
	}
}

void
ha_rule_job(StringInfo request, StringInfo reply)
{
	while (request->cursor < request->len)
	{
		HaRule rule = {.place = HA_RULE_LEADER};
		HaOutcome outcome = {0};
		SPIPlanPtr plan = NULL;
		int start = reply->len;

		SetCurrentStatementStartTimestamp();
		StartTransactionCommand();
		PushActiveSnapshot(GetTransactionSnapshot());
		ha_monitor_enter_schema();
		outcome.why = get_rule(request, &rule);
		pgstat_report_activity(STATE_RUNNING, rule.query);
		if (outcome.why == NULL)
			ha_rule_evaluate(&rule, &plan, &outcome);
		put_outcome(reply, &outcome);
		if (reply->len > FINDINGS_BYTES_MAX)
		{
			reply->len = start;
			put_outcome(reply, &(HaOutcome){.why = "its result is too large: return fewer or shorter rows"});
		}
		PopActiveSnapshot();
		CommitTransactionCommand();
	}
}
