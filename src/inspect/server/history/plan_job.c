/*
 * plan_job.c: see plan_job.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/plan_job.h"

#include "access/xact.h"
#include "activity/pure/redact.h"
#include "catalog/pg_authid.h"
#include "common/clock.h"
#include "common/hashfn.h"
#include "inspect/server/explain/parts.h"
#include "inspect/server/history/writer.h"
#include "libpq/pqformat.h"
#include "mb/pg_wchar.h"
#include "runtime/server/encoding.h"
#include "utils/snapmgr.h"

#define JOB_US (2000 * HA_US_PER_MS) /* No further statement is begun after this time. */
#define PLAN_BYTES 8000
#define OTHER_BYTES 1000

/* A generic plan locks every partition, and the lock table is shared with the applications. */
#define RELATIONS_MAX 500

/* ---- The messages ---- */

static void
write_string(StringInfo message, const char *string)
{
	appendBinaryStringInfo(message, string, (int) strlen(string) + 1);
}

void
ha_plan_request_write(StringInfo message, const HaPlanRequest *request)
{
	pq_sendint64(message, request->id);
	pq_sendint32(message, request->user);
	pq_sendint64(message, request->known_shape);
	pq_sendfloat8(message, request->blocks);
	write_string(message, request->text);
}

static HaPlanRequest
read_request(StringInfo message)
{
	HaPlanRequest request;

	request.id = pq_getmsgint64(message);
	request.user = pq_getmsgint(message, sizeof(Oid));
	request.known_shape = (uint64) pq_getmsgint64(message);
	request.blocks = pq_getmsgfloat8(message);
	request.text = pq_getmsgrawstring(message);
	return request;
}

/* A text that is too long loses whole lines, so that no statement is cut. */
static void
write_lines(StringInfo message, const char *lines, size_t most)
{
	char *converted = ha_encoding_to_utf8(lines != NULL ? lines : "", MyDatabaseId);
	char *end = strlen(converted) > most ? memrchr(converted, '\n', most) : NULL;

	if (strlen(converted) > most)
		*(end != NULL ? end : converted) = '\0';
	write_string(message, converted);
}

static void
write_reply(StringInfo message, const HaPlanReply *reply)
{
	pq_sendint64(message, reply->id);
	pq_sendint32(message, reply->user);
	pq_sendbyte(message, reply->outcome);
	pq_sendint64(message, reply->shape);
	pq_sendint64(message, reply->analyzed_ms);
	write_lines(message, reply->text, PLAN_BYTES);
	write_lines(message, reply->steps, OTHER_BYTES);
	write_lines(message, reply->advice, PLAN_BYTES);
	write_lines(message, reply->note, OTHER_BYTES);
	write_lines(message, reply->tables, OTHER_BYTES);
}

HaPlanReply
ha_plan_reply_read(StringInfo message)
{
	HaPlanReply reply;

	reply.id = pq_getmsgint64(message);
	reply.user = pq_getmsgint(message, sizeof(Oid));
	reply.outcome = pq_getmsgbyte(message);
	reply.shape = (uint64) pq_getmsgint64(message);
	reply.analyzed_ms = pq_getmsgint64(message);
	reply.text = pq_getmsgrawstring(message);
	reply.steps = pq_getmsgrawstring(message);
	reply.advice = pq_getmsgrawstring(message);
	reply.note = pq_getmsgrawstring(message);
	reply.tables = pq_getmsgrawstring(message);
	return reply;
}

/* ---- One statement ---- */

typedef struct Description
{
	const HaPlanRequest *request;
	HaPlanShape shape;
	StringInfoData text;
} Description;

static void
describe(HaPlans *plans, void *arg)
{
	Description *description = arg;

	description->shape = ha_explain_shape(plans);
	resetStringInfo(&description->text);
	if (description->shape.hash != description->request->known_shape)
		ha_explain_print(plans, &description->text);
}

/* Each line is a statement, or a comment on an index that has none. */
static const char *
missing_indexes(const HaStatement *statement)
{
	char *reason;
	List *findings = ha_explain_findings(statement, &reason);
	StringInfo lines = makeStringInfo();

	for (int i = 0; i < list_length(findings); i++)
	{
		const HaFinding *finding = list_nth(findings, i);
		const char *line = finding->statement != NULL ? finding->statement : psprintf("-- %s", finding->advice);

		if (finding->script != NULL && !finding->if_uneven)
			appendStringInfo(lines, "%s%s", lines->len > 0 ? "\n" : "", finding->script);
		else if (strcmp(finding->finding, "missing index") == 0 && strchr(line, '\n') == NULL)
			appendStringInfo(lines, "%s%s", lines->len > 0 ? "\n" : "", line);
	}
	return lines->data;
}

/* An error may quote a constant that pg_stat_statements has left in the text. */
static const char *
without_constants(const char *reason, const char *text)
{
	size_t size = strlen(text) + 2;

	if (ha_redact(text, HA_REDACT_NORMALIZED, palloc(size), size))
		return "the reason could quote a constant of the statement, so only haops.explain() shows it";
	return reason;
}

static void
plan(const HaPlanRequest *request, HaPlanReply *reply)
{
	HaStatement statement = ha_explain_statement_of(request->user, request->text);
	Description description = {.request = request};
	char *reason;
	char *note;

	statement.blocks = request->blocks;
	statement.relations_max = RELATIONS_MAX;
	statement.hides_estimates = superuser_arg(request->user);
	initStringInfo(&description.text);
	reason = ha_explain_plan(&statement, describe, &description, &note);
	if (reason != NULL)
	{
		reply->note = ha_explain_timed_out ? reason : without_constants(reason, request->text);
		reply->shape = hash_bytes_extended((const unsigned char *) reply->note, (int) strlen(reply->note), 0);
	}
	else
		reply->shape = description.shape.hash;
	reply->outcome = reason != NULL && ha_explain_timed_out				  ? HA_PLAN_TIMED_OUT :
		reply->shape == request->known_shape && description.text.len == 0 ? HA_PLAN_KNOWN :
																			HA_PLAN_DESCRIBED;
	if (reason != NULL || reply->outcome != HA_PLAN_DESCRIBED)
		return;
	ha_redact_plan(description.text.data);
	reply->text = description.text.data;
	reply->steps = description.shape.steps;
	reply->analyzed_ms = description.shape.analyzed_at != 0 ? ha_unix_ms(description.shape.analyzed_at) : 0;
	reply->note = note;
	reply->tables = description.shape.tables;
	statement.plan_changed = request->known_shape != 0 && request->known_shape != reply->shape;
	reply->advice = missing_indexes(&statement);
}

void
ha_plan_job(StringInfo request, StringInfo reply)
{
	HaUs until_us = ha_clock_boot_us() + JOB_US;

	while (request->cursor < request->len)
	{
		HaPlanRequest statement = read_request(request);
		HaPlanReply result = {statement.id, statement.user, HA_PLAN_POSTPONED};

		SetCurrentStatementStartTimestamp();
		StartTransactionCommand();
		PushActiveSnapshot(GetTransactionSnapshot());
		SetUserIdAndSecContext(ROLE_PG_MONITOR, SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
		if (ha_clock_boot_us() < until_us)
			plan(&statement, &result);
		write_reply(reply, &result);
		PopActiveSnapshot();
		AbortCurrentTransaction();
	}
}
