/*
 * alerts.c: SQL functions about channels and rules, and the tests of both.
 */
#include "runtime/server/compat.h"

#include "access/htup_details.h"
#include "alerts/server/shmem.h"
#include "notify/server/shmem.h"
#include "runtime/server/row.h"
#include "catalog/pg_database.h"
#include "commands/extension.h"
#include "funcapi.h"
#include "common/clock.h"
#include "miscadmin.h"
#include "alerts/pure/template.h"
#include "alerts/server/book.h"
#include "alerts/server/doubt.h"
#include "alerts/server/part.h"
#include "notify/pure/rule_traits.h"
#include "runtime/server/catalog_version.h"
#include "notify/server/guc_sender.h"
#include "notify/server/outgoing.h"
#include "runtime/server/shmem.h"
#include "notify/server/channel_test.h"
#include "runtime/server/encoding.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "commands/dbcommands.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/sql_function.h"

HA_SQL_FUNCTION(ha_api_alert_rule_check);
HA_SQL_FUNCTION(ha_api_alert_template_check);
HA_SQL_FUNCTION(ha_api_alert_channels);
HA_SQL_FUNCTION(ha_api_alert_observed);
HA_SQL_FUNCTION(ha_api_test_alert);
HA_SQL_FUNCTION(ha_api_preview_alert);
HA_SQL_FUNCTION(ha_api_silence_fits);
HA_SQL_FUNCTION(ha_api_silence_names);
HA_SQL_FUNCTION(ha_api_rule_traits);

#define TEST_LIMIT_US (45 * HA_SECOND_US)
#define LABEL_BYTES_MAX \
	1024 /* more than any label has; a match takes up to the square of it, and can't be interrupted */

/* ---- Rules ---- */

Datum
ha_api_alert_rule_check(PG_FUNCTION_ARGS)
{
	if (!creating_extension)
		ha_catalog_require_supported();
	if (!PG_ARGISNULL(0) && !PG_ARGISNULL(1))
		ha_rule_check(text_to_cstring(PG_GETARG_TEXT_PP(0)), PG_GETARG_BOOL(1),
					  PG_ARGISNULL(2) ? (HaWords){0} : ha_words_of_array(PG_GETARG_DATUM(2)));
	PG_RETURN_VOID();
}

Datum
ha_api_alert_template_check(PG_FUNCTION_ARGS)
{
	const char *wrong = ha_template_check(text_to_cstring(PG_GETARG_TEXT_PP(0)));

	if (wrong != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("invalid text template in alert rule: %s", wrong),
				 errhint("{name} is replaced by a label, {value} by the value; {{ and }} are braces.")));
	PG_RETURN_VOID();
}

static const HaStatus *
own_status(void)
{
	static HaStatus status;

	if (ha_shmem == NULL || !ha_shmem_status(&status))
		memset(&status, 0, sizeof(status));
	return &status;
}

static void
put_finding(FunctionCallInfo fcinfo, const HaRule *rule, const HaFinding *finding, const char *note)
{
	HaRow row = {0};
	HaLanguage language = (HaLanguage) ha_guc_language;
	const char *node = ha_alert_node(own_status());
	StringInfoData json;

	initStringInfo(&json);
	appendStringInfoChar(&json, '{');
	for (uint32 i = 0; i < finding->label_count; i++)
		ha_book_json(&json, finding->label[i].name, finding->label[i].value);
	appendStringInfoChar(&json, '}');
	ha_row_add_bool(&row, true);
	ha_row_add(&row, DirectFunctionCall1(jsonb_in, CStringGetDatum(json.data)));
	ha_row_add_text(&row, finding->value);
	ha_row_add_text(&row,
					ha_finding_words(rule, finding, node, rule->summary[language], language, HA_FINDING_SIZE(summary)));
	ha_row_add_text(&row,
					ha_finding_words(rule, finding, node, rule->description[language], language,
									 HA_FINDING_SIZE(description)));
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

/*
 * No rollback undoes all that a query can leave in a session: functions, index expressions and the checks of domains
 * stay compiled by the search_path that it has chosen (312_operators_rights.pl). SET ROLE makes no other session.
 */
static bool
is_of_stranger(const HaRule *rule)
{
	Oid owner = rule->owner != NULL ? get_role_oid(rule->owner, true) : InvalidOid;

	return OidIsValid(owner) && owner != GetAuthenticatedUserId() && !superuser_arg(owner);
}

Datum
ha_api_preview_alert(PG_FUNCTION_ARGS)
{
	char *name = text_to_cstring(PG_GETARG_TEXT_PP(0));
	List *rules;
	SPIPlanPtr plan = NULL;
	HaOutcome outcome;
	uint32 count = 0;
	const HaRule *rule;

	InitMaterializedSRF(fcinfo, 0);
	ha_catalog_require_supported();
	/* Nor is a rule safe from what the session has left there: that would run with the rights of the evaluator. */
	if (!has_privs_of_role(GetUserId(), get_role_oid(HA_RULE_EVALUATOR, false)))
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("only members of " HA_RULE_EVALUATOR " can preview a rule"),
				errhint("haops.alerts and haops.alert_evaluation show what the rules find."));
	rules = ha_rule_load(name);
	if (rules == NIL)
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("there is no rule \"%s\"", name),
				 errhint("The rules are in haops.alert_rule.")));
	rule = linitial(rules);
	if (is_of_stranger(rule))
	{
		put_nothing(fcinfo,
					psprintf("only the rule's owner can preview this rule: log in as \"%s\", or see haops.alerts "
							 "and haops.alert_evaluation",
							 rule->owner));
		return (Datum) 0;
	}
	if (rule->databases.count > 0 && !ha_rule_covers(rule, get_database_name(MyDatabaseId)))
	{
		put_nothing(fcinfo, "the rule runs only in other databases: see haops.alerts and haops.alert_evaluation");
		return (Datum) 0;
	}
	ha_rule_evaluate(rule, &plan, &outcome);
	if (plan != NULL)
		SPI_freeplan(plan);
	for (; count < outcome.count && outcome.finding[count].level >= HA_LEVEL_PASSES; count++)
		put_finding(fcinfo, rule, &outcome.finding[count], outcome.why);
	if (count == 0)
		put_nothing(fcinfo,
					!outcome.known			? psprintf("the rule could not be evaluated: %s", outcome.why) :
						outcome.why != NULL ? psprintf("the rule finds nothing; %s", outcome.why) :
											  "the rule finds nothing");
	if (rule->identified_by.word == NULL && outcome.count > 0 &&
		outcome.finding[0].label_count > (uint32) rule->label_count + (rule->databases.count > 0))
		ereport(WARNING,
				(errmsg("all columns of rule \"%s\" identify its alerts, so a change in any column starts a new "
						"alert",
						name),
				 errhint("List only the stable labels in identified_by.")));
	return (Datum) 0;
}

/* ---- Silences ---- */

Datum
ha_api_silence_fits(PG_FUNCTION_ARGS)
{
	char *label = pnstrdup(text_to_cstring(PG_GETARG_TEXT_PP(1)), LABEL_BYTES_MAX);

	PG_RETURN_BOOL(ha_suppress_fits(text_to_cstring(PG_GETARG_TEXT_PP(0)), label));
}

static void
put_name(FunctionCallInfo fcinfo, const char *name)
{
	HaRow row = {0};

	ha_row_add_text(&row, name);
	ha_row_put(fcinfo, &row);
}

Datum
ha_api_silence_names(PG_FUNCTION_ARGS)
{
	const char *label = text_to_cstring(PG_GETARG_TEXT_PP(0));
	const HaStatus *status = own_status();

	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	for (int kind = 0; strcmp(label, "rule") == 0 && kind < HA_CLUSTER_EVENT_COUNT; kind++)
		put_name(fcinfo, ha_cluster_event_name((HaClusterEventKind) kind));
	for (uint32 i = 0; strcmp(label, "node") == 0 && i < Max(status->config.member_count, 1); i++)
		put_name(fcinfo, status->has_config ? status->config.member[i].name : ha_alert_node(status));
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
	ha_row_add_text(&row, ha_encoding_from_utf8(channel->answer));
	ha_row_put(fcinfo, &row);
}

static void
warn_of_dead_rules(void)
{
	if (ha_shmem != NULL && ha_guc_monitor && get_database_oid(ha_guc_database, true) != MyDatabaseId)
		ereport(WARNING,
				errmsg("the rules of this database are not evaluated: pg_haops.database is \"%s\"", ha_guc_database),
				errhint("Create the extension and the rules in that database, or change pg_haops.database."));
	if (ha_shmem != NULL && ha_guc_monitor && !RecoveryInProgress() &&
		pg_atomic_read_u32(&ha_alerts_shmem->run_lacking) != 0)
		ereport(WARNING, errmsg("alert rules are not being evaluated: no background worker is free"),
				errhint("Add 4 to max_worker_processes, and restart the server."));
}

Datum
ha_api_alert_channels(PG_FUNCTION_ARGS)
{
	HaChannelViews *views = palloc0(sizeof(HaChannelViews));

	InitMaterializedSRF(fcinfo, 0);
	if (ha_shmem == NULL)
		ereport(WARNING,
				(errmsg("pg_haops is not loaded: no alerts are sent"),
				 errhint("Add \"pg_haops\" to shared_preload_libraries, and restart.")));
	warn_of_dead_rules();
	if (ha_shmem == NULL ||
		!ha_box_read(&ha_notify_shmem->channels_box, ha_notify_shmem->channels, views, sizeof(*views)))
		return (Datum) 0;
	for (uint32 i = 0; i < views->count; i++)
		put_channel(fcinfo, &views->channel[i]);
	return (Datum) 0;
}

/* With what this node's clock says now, by which the reader knows how old each result is. */
Datum
ha_api_alert_observed(PG_FUNCTION_ARGS)
{
	const char *json = ha_shmem != NULL ?
		ha_box_read_text(&ha_alerts_shmem->observed_box, ha_alerts_shmem->observed, sizeof(HaObserved)) :
		NULL;

	PG_RETURN_TEXT_P(cstring_to_text(
		psprintf("{\"now_us\":" INT64_FORMAT ",\"results\":%s}", ha_clock_boot_us(), json != NULL ? json : "[]")));
}

/* ---- A test ---- */

Datum
ha_api_test_alert(PG_FUNCTION_ARGS)
{
	char *channel = text_to_cstring(PG_GETARG_TEXT_PP(0));
	HaUs began_us = ha_clock_now().boot_us;
	TupleDesc form;
	Datum value[3];
	bool null[3] = {false, false, false};
	const char *answer;

	ha_shmem_require();
	if (get_call_result_type(fcinfo, NULL, &form) != TYPEFUNC_COMPOSITE)
		elog(ERROR, "the function returns no row");
	if (strlen(channel) >= HA_CHANNEL_NAME_SIZE)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("channel \"%s\" does not exist", channel)));
	warn_of_dead_rules();
	value[0] = BoolGetDatum(ha_channel_test(channel, TEST_LIMIT_US, &answer));
	value[1] = CStringGetTextDatum(ha_encoding_from_utf8(answer));
	value[2] = DirectFunctionCall7(make_interval, Int32GetDatum(0), Int32GetDatum(0), Int32GetDatum(0),
								   Int32GetDatum(0), Int32GetDatum(0), Int32GetDatum(0),
								   Float8GetDatum((double) (ha_clock_now().boot_us - began_us) / 1e6));
	PG_RETURN_DATUM(HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(form), value, null)));
}

/* haops_internal.rule_traits() */
Datum
ha_api_rule_traits(PG_FUNCTION_ARGS)
{
	InitMaterializedSRF(fcinfo, 0);
	for (const HaRuleTraits *rule = ha_rule_traits; rule->name != NULL; rule++)
	{
		HaRow row = {0};

		ha_row_add_text(&row, rule->name);
		ha_row_add_text(&row, rule->check);
		ha_row_add_bool(&row, (rule->traits & HA_RULE_ONE_DATABASE) != 0);
		ha_row_add_bool(&row, (rule->traits & HA_RULE_MEMBER_DOWN) != 0);
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}
