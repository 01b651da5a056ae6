/*
 * alerts.c: SQL functions about channels and rules, and the tests of both.
 *
 * A test message is sent by the sender worker; the backend waits for the answer.
 */
#include "server/compat.h"

#include "access/htup_details.h"
#include "api/row.h"
#include "funcapi.h"
#include "io/clock.h"
#include "ops/template.h"
#include "server/alert_book.h"
#include "server/outgoing.h"
#include "server/shmem.h"
#include "storage/ipc.h"
#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/jsonb.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

PG_FUNCTION_INFO_V1(ha_api_alert_rule_check);
PG_FUNCTION_INFO_V1(ha_api_alert_template_check);
PG_FUNCTION_INFO_V1(ha_api_alert_channels);
PG_FUNCTION_INFO_V1(ha_api_alert_observed);
PG_FUNCTION_INFO_V1(ha_api_test_alert);
PG_FUNCTION_INFO_V1(ha_api_preview_alert);

#define TEST_LIMIT_MS 20000
#define TEST_POLL_MS 200

/* ---- Rules ---- */

Datum
ha_api_alert_rule_check(PG_FUNCTION_ARGS)
{
	ha_rule_check(text_to_cstring(PG_GETARG_TEXT_PP(0)), PG_GETARG_BOOL(1));
	PG_RETURN_VOID();
}

Datum
ha_api_alert_template_check(PG_FUNCTION_ARGS)
{
	const char *wrong = ha_template_check(text_to_cstring(PG_GETARG_TEXT_PP(0)));

	if (wrong != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("invalid text of a rule: %s", wrong),
				 errhint("{name} is replaced by a label, {value} by the value; {{ and }} are braces.")));
	PG_RETURN_VOID();
}

static char *
expanded(const HaRule *rule, const HaFinding *finding, const char *pattern, size_t size)
{
	char *bytes = palloc(size);
	HaText text = ha_text(bytes, size);
	HaLabelText label[HA_LABELS_MAX + 1];

	memcpy(label, finding->label, sizeof(HaLabelText) * finding->label_count);
	label[finding->label_count] = (HaLabelText){"rule", rule->name};
	ha_template_expand(&text, pattern, label, finding->label_count + 1, finding->value != NULL ? finding->value : "");
	return bytes;
}

static void
put_finding(FunctionCallInfo fcinfo, const HaRule *rule, const HaFinding *finding, const char *note)
{
	HaRow row = {0};
	StringInfoData json;

	initStringInfo(&json);
	appendStringInfoChar(&json, '{');
	for (uint32 i = 0; i < finding->label_count; i++)
		ha_book_json(&json, finding->label[i].name, finding->label[i].value);
	appendStringInfoChar(&json, '}');
	ha_row_add_bool(&row, true);
	ha_row_add(&row, DirectFunctionCall1(jsonb_in, CStringGetDatum(json.data)));
	ha_row_add_text(&row, finding->value);
	ha_row_add_text(&row, expanded(rule, finding, rule->summary, sizeof(((HaNotification *) NULL)->summary)));
	ha_row_add_text(&row, expanded(rule, finding, rule->description, sizeof(((HaNotification *) NULL)->description)));
	ha_row_add_text(&row, note);
	ha_row_put(fcinfo, &row);
}

static void
put_nothing(FunctionCallInfo fcinfo, const char *note)
{
	HaRow row = {0};

	ha_row_add_bool(&row, false);
	for (int i = 0; i < 4; i++)
		ha_row_add_null(&row);
	ha_row_add_text(&row, note);
	ha_row_put(fcinfo, &row);
}

Datum
ha_api_preview_alert(PG_FUNCTION_ARGS)
{
	char *name = text_to_cstring(PG_GETARG_TEXT_PP(0));
	List *rules;
	SPIPlanPtr plan = NULL;
	HaOutcome outcome;
	const HaRule *rule;

	InitMaterializedSRF(fcinfo, 0);
	rules = ha_rule_load(name);
	if (rules == NIL)
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("there is no rule \"%s\"", name),
				 errhint("The rules are in haops.alert_rule.")));
	rule = linitial(rules);
	ha_rule_evaluate(rule, &plan, &outcome);
	if (plan != NULL)
		SPI_freeplan(plan);
	for (uint32 i = 0; i < outcome.count; i++)
		put_finding(fcinfo, rule, &outcome.finding[i], outcome.why);
	if (outcome.count == 0)
		put_nothing(fcinfo,
					outcome.known ? "it finds nothing" : psprintf("it could not be evaluated: %s", outcome.why));
	return (Datum) 0;
}

/* ---- Channels ---- */

static void
add_wall_time(HaRow *row, int64 wall_us)
{
	if (wall_us == 0)
		ha_row_add_null(row);
	else
		ha_row_add(row,
				   TimestampTzGetDatum(wall_us - (int64) (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * USECS_PER_DAY));
}

static void
put_channel(FunctionCallInfo fcinfo, const HaChannelView *channel)
{
	HaRow row = {0};
	HaUs left_us = channel->not_before_us - ha_clock_now().boot_us;

	ha_row_add_text(&row, channel->name);
	ha_row_add_text(&row, channel->usable ? ha_channel_type_name(channel->type) : NULL);
	ha_row_add_text(&row, channel->usable ? ha_rule_severity_name(channel->severity) : NULL);
	ha_row_add_bool(&row, channel->events);
	ha_row_add_bool(&row, channel->resolved);
	ha_row_add_text(&row, channel->fallback);
	ha_row_add_text(&row, channel->usable ? ha_queue_state_name(channel->state) : "unusable");
	ha_row_add(&row, Int32GetDatum((int32) channel->failures));
	add_wall_time(&row, left_us > 0 ? ha_clock_wall_us() + left_us : 0);
	add_wall_time(&row, channel->tried_us);
	ha_row_add_text(&row, channel->answer);
	ha_row_put(fcinfo, &row);
}

Datum
ha_api_alert_channels(PG_FUNCTION_ARGS)
{
	HaChannelViews *views = palloc0(sizeof(HaChannelViews));

	InitMaterializedSRF(fcinfo, 0);
	if (ha_shmem == NULL)
		ereport(WARNING,
				(errmsg("pg_haops is not loaded: no alerts are sent"),
				 errhint("Add \"pg_haops\" to shared_preload_libraries and restart the server.")));
	if (ha_shmem == NULL || !ha_box_read(&ha_shmem->channels_box, ha_shmem->channels, views, sizeof(*views)))
		return (Datum) 0;
	for (uint32 i = 0; i < views->count; i++)
		put_channel(fcinfo, &views->channel[i]);
	return (Datum) 0;
}

/* With what this node's clock says now, by which the reader knows how old each result is. */
Datum
ha_api_alert_observed(PG_FUNCTION_ARGS)
{
	HaObserved *observed = palloc0(sizeof(HaObserved));
	bool any = ha_shmem != NULL &&
		ha_box_read(&ha_shmem->observed_box, ha_shmem->observed, observed, sizeof(*observed));

	PG_RETURN_TEXT_P(cstring_to_text(
		psprintf("{\"now_us\":" INT64_FORMAT ",\"results\":%s}", ha_clock_boot_us(), any ? observed->json : "[]")));
}

/* ---- A test ---- */

/* Frees the test's place in shared memory, also after an error. */
static void
end_test(int code, Datum arg)
{
	pg_atomic_write_u32(&ha_shmem->test_asker, 0);
	pg_atomic_write_u32(&ha_shmem->test.state, HA_OUTGOING_FREE);
}

static void
begin_test(const char *channel)
{
	uint32 expected = HA_OUTGOING_FREE;

	if (!pg_atomic_compare_exchange_u32(&ha_shmem->test.state, &expected, HA_OUTGOING_FILLING))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE), errmsg("another channel is being tested"),
				 errhint("Try again in a few seconds.")));
	pg_atomic_write_u32(&ha_shmem->test_asker, (uint32) ha_my_proc_number() + 1);
	strlcpy(ha_shmem->test.channel, channel, sizeof(ha_shmem->test.channel));
	ha_shmem->test.number = GetCurrentTimestamp();
	ha_shmem->test.length = 0;
	ha_shmem->test.answer[0] = '\0';
	pg_write_barrier();
	pg_atomic_write_u32(&ha_shmem->test.state, HA_OUTGOING_READY);
	ha_shmem_wake(&ha_shmem->sender_proc);
}

/* False when there was no answer in time. */
static bool
wait_for_test(void)
{
	HaUs limit_us = ha_clock_now().boot_us + (HaUs) TEST_LIMIT_MS * HA_US_PER_MS;

	while (pg_atomic_read_u32(&ha_shmem->test.state) != HA_OUTGOING_DONE)
	{
		if (ha_clock_now().boot_us > limit_us)
			return false;
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, TEST_POLL_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
	pg_read_barrier();
	return true;
}

Datum
ha_api_test_alert(PG_FUNCTION_ARGS)
{
	char *channel = text_to_cstring(PG_GETARG_TEXT_PP(0));
	HaUs began_us = ha_clock_now().boot_us;
	TupleDesc form;
	Datum value[3];
	bool null[3] = {false, false, false};
	bool answered = false;

	ha_shmem_require();
	if (get_call_result_type(fcinfo, NULL, &form) != TYPEFUNC_COMPOSITE)
		elog(ERROR, "the function returns no row");
	if (strlen(channel) >= HA_CHANNEL_NAME_SIZE)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("there is no channel of that name")));
	begin_test(channel);
	PG_ENSURE_ERROR_CLEANUP(end_test, (Datum) 0);
	{
		answered = wait_for_test();
		value[0] = BoolGetDatum(answered && ha_shmem->test.verdict == HA_VERDICT_DELIVERED);
		value[1] = CStringGetTextDatum(answered ? pnstrdup(ha_shmem->test.answer, HA_OUTGOING_ANSWER_SIZE) :
												  "the sender did not answer in time");
	}
	PG_END_ENSURE_ERROR_CLEANUP(end_test, (Datum) 0);
	end_test(0, (Datum) 0);
	value[2] = DirectFunctionCall7(make_interval, Int32GetDatum(0), Int32GetDatum(0), Int32GetDatum(0),
								   Int32GetDatum(0), Int32GetDatum(0), Int32GetDatum(0),
								   Float8GetDatum((double) (ha_clock_now().boot_us - began_us) / 1e6));
	PG_RETURN_DATUM(HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(form), value, null)));
}
