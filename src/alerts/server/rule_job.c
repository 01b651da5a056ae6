/*
 * rule_job.c: see rule_job.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/rule_job.h"

#include "access/xact.h"
#include "alerts/server/book.h"
#include "libpq/pqformat.h"
#include "mb/pg_wchar.h"
#include "jobs/server/jobs.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/embedded/embedded.h"
#include "runtime/server/monitor_query.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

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
	pq_sendbyte(request, rule->has_default_query);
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
	rule->has_default_query = pq_getmsgbyte(request);
	identified = pq_getmsgbyte(request);
	rule->identified_by.count = (int) pq_getmsgint(request, 4);
	rule->identified_by.word = identified ? palloc(sizeof(char *) * rule->identified_by.count) : NULL;
	for (int i = 0; identified && i < rule->identified_by.count; i++)
		rule->identified_by.word[i] = ha_job_get_text(request);

	ha_job_put_text(converted_back, rule->query);
	if (strcmp(converted_back->data, sent) != 0)
		return psprintf("the rule's query contains characters that do not exist in encoding %s",
						GetDatabaseEncodingName());
	/* CONNECT may be all that protects what a database grants to PUBLIC. */
	if (rule->owner != NULL &&
		!DatumGetBool(DirectFunctionCall3(has_database_privilege_id_id, ObjectIdGetDatum(owner),
										  ObjectIdGetDatum(MyDatabaseId), CStringGetTextDatum("CONNECT"))))
		return psprintf("the rule's owner \"%s\" lacks the CONNECT privilege", rule->owner);
	return NULL;
}

static void
add_result(StringInfo json, const HaRule *rule, const HaOutcome *outcome)
{
	appendStringInfoString(json, json->data[json->len - 1] == '[' ? "{" : ",{");
	ha_book_json(json, "rule", rule->name);
	ha_outcome_write(json, outcome, NULL);
	appendStringInfoChar(json, '}');
}

/* A text may be longer in this encoding. */
static char *
clip(const char *text, size_t size)
{
	return text != NULL ? ha_words_cut(pstrdup(text), size) : NULL;
}

List *
ha_rule_job_get_results(StringInfo reply)
{
	List *all = ha_outcome_read(ha_job_get_text(reply));
	ListCell *cell;

	foreach (cell, all)
	{
		const HaOutcome *outcome = &((HaReported *) lfirst(cell))->outcome;

		for (HaFinding *finding = outcome->finding; finding < outcome->finding + outcome->count; finding++)
		{
			finding->value = clip(finding->value, HA_FINDING_SIZE(label[0].value));
			for (HaLabelText *label = finding->label; label < finding->label + finding->label_count; label++)
				*label = (HaLabelText){clip(label->name, HA_FINDING_SIZE(label[0].name)),
									   clip(label->value, HA_FINDING_SIZE(label[0].value))};
		}
	}
	return all;
}

static void
begin_transaction(void)
{
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	ha_monitor_enter_schema();
}

/* Returns why the rule cannot run without the extension, or NULL. */
static char *
expand(HaRule *rule)
{
	char *volatile why = NULL;

	PG_TRY();
	{
		rule->expanded = ha_embedded_expand(rule->query);
	}
	PG_CATCH();
	{
		why = ha_job_catch_error(TopMemoryContext);
		begin_transaction();
	}
	PG_END_TRY();
	return why;
}

void
ha_rule_job(StringInfo request, StringInfo reply)
{
	StringInfo json = makeStringInfo();

	appendStringInfoString(json, "{\"results\":[");
	if (ha_jobs_shmem->job.state != HA_DATABASE_INSTALLED)
		ha_embedded_begin();
	while (request->cursor < request->len)
	{
		HaRule rule = {.place = HA_RULE_LEADER};
		HaOutcome outcome = {0};
		SPIPlanPtr plan = NULL;

		begin_transaction();
		outcome.why = get_rule(request, &rule);
		pgstat_report_activity(STATE_RUNNING, rule.query);
		if (outcome.why == NULL)
			outcome.why = unconstify(char *, ha_task_enter(MyDatabaseId, "rule", rule.name));
		if (outcome.why == NULL)
			outcome.why = expand(&rule);
		if (outcome.why == NULL)
			ha_rule_evaluate(&rule, &plan, &outcome);
		add_result(json, &rule, &outcome);
		PopActiveSnapshot();
		CommitTransactionCommand();
		ha_task_leave();
	}
	appendStringInfoString(json, "]}");
	StartTransactionCommand();
	ha_job_put_text(reply, json->data);
	CommitTransactionCommand();
}
