/*
 * rule.c: see rule.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/rule.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "common/clock.h"
#include "mb/pg_wchar.h"
#include "alerts/server/doubt.h"
#include "runtime/server/sandbox.h"
#include "runtime/server/limit.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#define WHY_MAX 500

static const char *const severity_name[] = {
	[HA_SEVERITY_INFO] = "info",
	[HA_SEVERITY_WARNING] = "warning",
	[HA_SEVERITY_CRITICAL] = "critical",
};

const char *
ha_rule_severity_name(HaSeverity severity)
{
	return severity_name[severity];
}

/* ---- Reading the table ---- */

static int64
us_of(HeapTuple tuple, TupleDesc form, int column)
{
	bool is_null;
	Datum value = SPI_getbinval(tuple, form, column, &is_null);

	return is_null ? 0 : DatumGetInt64(value);
}

HaSeverity
ha_rule_severity_of(const char *name)
{
	HaSeverity severity = HA_SEVERITY_CRITICAL;

	while (severity > HA_SEVERITY_INFO && strcmp(severity_name[severity], name) != 0)
		severity--;
	return severity;
}

enum
{
	NAME = 1,
	QUERY,
	COMPARISON,
	THRESHOLD,
	PENDING,
	KEEP,
	EVERY,
	SEVERITY,
	SUMMARY,
	DESCRIPTION = SUMMARY + HA_LANGUAGE_COUNT,
	REMEDY = DESCRIPTION + HA_LANGUAGE_COUNT,
	CRITICAL_THRESHOLD,
	END_THRESHOLD,
	UNIT,
	IDENTIFIED_BY,
	LABEL_NAMES,
	LABEL_VALUES,
	CHANNELS,
	PLACE,
	EXPECT_ROWS,
	INHIBITED_BY,
	EQUAL_LABELS,
	REPEAT,
	PAGE,
	OWNER,
	DEFINITION,
	CHANGED,
	KEEPS_PLAN
};

static const char rules_query[] =
	"SELECT r.name, r.query, r.comparison, r.threshold,"
	" (extract(epoch FROM r.pending_for) * 1000000)::bigint, (extract(epoch FROM r.keep_firing_for) * 1000000)::bigint,"
	" (extract(epoch FROM r.every) * 1000000)::bigint, r.severity,"
	" r.summary, coalesce(r.summary_zh, r.summary), r.description, coalesce(r.description_zh, r.description), r.remedy,"
	" coalesce(r.critical_threshold, 'NaN'), coalesce(r.end_threshold, 'NaN'), r.unit, r.identified_by,"
	" ARRAY(SELECT l.key FROM jsonb_each_text(r.labels) l ORDER BY l.key),"
	" ARRAY(SELECT coalesce(l.value, '') FROM jsonb_each_text(r.labels) l ORDER BY l.key),"
	" r.channels, r.evaluate_on, r.expect_rows, r.inhibited_by, r.equal_labels,"
	" (extract(epoch FROM r.repeat_every) * 1000000)::bigint, r.page,"
	" nullif(pg_get_userbyid(r.owner_id)::text, 'unknown (OID=' || r.owner_id || ')')," /* anybody can lock pg_roles */
	" md5(concat_ws(E'\\x01', r.query, coalesce(r.comparison, '-'), coalesce(r.threshold::text, '-'), r.labels::text,"
	" r.evaluate_on, ROW(r.critical_threshold, r.end_threshold, r.identified_by))),"
	" (extract(epoch FROM r.changed_at) * 1000000)::bigint,"
	" r.is_default AND (r.changed_at IS NULL"
	" OR r.query !~* '[[:<:]](now(?![(])|today|tomorrow|yesterday|reg(?!exp))')"
	" FROM haops.alert_rule r WHERE CASE WHEN $1 IS NULL THEN r.enabled AND r.tableoid = 'haops.alert_rule'::regclass"
	" ELSE r.name = $1 END ORDER BY r.name";

static HaRule *
rule_of(HeapTuple tuple, TupleDesc form)
{
	HaRule *rule = palloc0(sizeof(HaRule));
	char *place = SPI_getvalue(tuple, form, PLACE);
	bool is_null;

	rule->name = SPI_getvalue(tuple, form, NAME);
	rule->query = SPI_getvalue(tuple, form, QUERY);
	rule->comparison = SPI_getvalue(tuple, form, COMPARISON);
	rule->threshold = DatumGetFloat8(SPI_getbinval(tuple, form, THRESHOLD, &is_null));
	rule->times.pending_us = us_of(tuple, form, PENDING);
	rule->times.keep_us = us_of(tuple, form, KEEP);
	rule->times.repeat_us = us_of(tuple, form, REPEAT);
	rule->every_us = us_of(tuple, form, EVERY);
	rule->severity = ha_rule_severity_of(SPI_getvalue(tuple, form, SEVERITY));
	for (int language = 0; language < HA_LANGUAGE_COUNT; language++)
	{
		rule->summary[language] = SPI_getvalue(tuple, form, SUMMARY + language);
		rule->description[language] = SPI_getvalue(tuple, form, DESCRIPTION + language);
	}
	rule->remedy = SPI_getvalue(tuple, form, REMEDY);
	rule->critical_threshold = DatumGetFloat8(SPI_getbinval(tuple, form, CRITICAL_THRESHOLD, &is_null));
	rule->end_threshold = DatumGetFloat8(SPI_getbinval(tuple, form, END_THRESHOLD, &is_null));
	rule->unit = ha_amount_unit(SPI_getvalue(tuple, form, UNIT));
	rule->identified_by = ha_words_of(tuple, form, IDENTIFIED_BY);
	rule->label = palloc0(sizeof(HaLabelText) * HA_LABELS_MAX);
	rule->label_count = (int) ha_words_labels(tuple, form, LABEL_NAMES, LABEL_VALUES, rule->label, HA_LABELS_MAX);
	rule->channels = ha_words_of(tuple, form, CHANNELS);
	(void) SPI_getbinval(tuple, form, CHANNELS, &rule->all_channels);
	rule->place = strcmp(place, "leader") == 0 ? HA_RULE_LEADER :
		strcmp(place, "standbys") == 0		   ? HA_RULE_STANDBYS :
												 HA_RULE_EVERY_NODE;
	rule->expect_rows = DatumGetBool(SPI_getbinval(tuple, form, EXPECT_ROWS, &is_null));
	rule->inhibited_by = ha_words_of(tuple, form, INHIBITED_BY);
	rule->equal_labels = ha_words_of(tuple, form, EQUAL_LABELS);
	rule->page = SPI_getvalue(tuple, form, PAGE);
	rule->owner = SPI_getvalue(tuple, form, OWNER);
	rule->definition = SPI_getvalue(tuple, form, DEFINITION);
	rule->changed_us = us_of(tuple, form, CHANGED);
	rule->keeps_plan = DatumGetBool(SPI_getbinval(tuple, form, KEEPS_PLAN, &is_null));
	return rule;
}

List *
ha_rule_load(const char *name)
{
	MemoryContext caller = CurrentMemoryContext;
	Oid type = TEXTOID;
	Datum value = name != NULL ? CStringGetTextDatum(name) : (Datum) 0;
	List *rules = NIL;

	SPI_connect();
	if (SPI_execute_with_args(rules_query, 1, &type, &value, name != NULL ? " " : "n", true, 0) != SPI_OK_SELECT)
		elog(ERROR, "the rules can't be read");
	MemoryContextSwitchTo(caller);
	for (uint64 i = 0; i < SPI_processed; i++)
		rules = lappend(rules, rule_of(SPI_tuptable->vals[i], SPI_tuptable->tupdesc));
	SPI_finish();
	return rules;
}

/* ---- The query ---- */

/* Plans the query; raises an error when it can't be a rule's. */
static SPIPlanPtr
prepare(const HaRule *rule)
{
	SPIPlanPtr plan = SPI_prepare(rule->query, 0, NULL);
	CachedPlanSource *source;

	if (plan == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_SYNTAX_ERROR),
				 errmsg("the rule's query can't be planned: %s", SPI_result_code_string(SPI_result))));
	source = SPI_is_cursor_plan(plan) ? linitial(SPI_plan_get_plan_sources(plan)) : NULL;
	if (source == NULL || source->commandTag != CMDTAG_SELECT || list_length(source->query_list) != 1 ||
		linitial_node(Query, source->query_list)->hasModifyingCTE)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("a rule's query must be one SELECT"),
				 errhint("Each of its rows is an alert; its columns, but for \"value\", are the alert's labels.")));
	ha_finding_check(rule, source->resultDesc);
	return plan;
}

/* A name without a schema could mean another object when the rule is evaluated. */
static void
enter_guc_nest(void)
{
	(void) NewGUCNestLevel();
	(void) set_config_option("search_path", "pg_catalog, pg_temp", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0,
							 false);
	/* No time limit ends a compilation. */
	(void) set_config_option("jit", "off", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
	/* The planner would evaluate the CHECKs of others' tables. */
	(void) set_config_option("constraint_exclusion", "off", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0,
							 false);
	/* An error, instead of fewer rows: the alerts of the others would be called resolved. */
	(void) set_config_option("row_security", "off", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
}

/* ---- Evaluating ---- */

/*
 * The role that evaluates all rules. It has few rights: the owner of a table that the query reads can replace it by a
 * view, and the functions of that view run here. Nor can an author read more through a rule than the role can.
 */
static Oid
evaluator_of(const HaRule *rule)
{
	Oid evaluator = get_role_oid(HA_RULE_EVALUATOR, false);
	Oid owner = rule->owner != NULL ? get_role_oid(rule->owner, true) : InvalidOid;

	if (!OidIsValid(owner))
		ereport(ERROR, errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("its owner does not exist any more"),
				errhint("Write its query anew, or set another owner as a superuser."));
	if (!has_privs_of_role(owner, evaluator))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("its owner \"%s\" is not a member of " HA_RULE_EVALUATOR, rule->owner)));
	return evaluator;
}

/*
 * First the locks, then the snapshot, as for a client's statement: a table that was rewritten while the rule waited is
 * empty for an older one. To get a kept plan takes its locks (15 to 18; 216_alerts_misuse.pl).
 */
static void
execute(SPIPlanPtr plan)
{
	CachedPlan *locked = SPI_plan_get_cached_plan(plan);

	if (locked != NULL)
		ReleaseCachedPlan(locked, CurrentResourceOwner);
	PushActiveSnapshot(GetLatestSnapshot());
	if (SPI_execute_plan(plan, NULL, NULL, true, HA_FINDING_ROWS_READ_MAX) != SPI_OK_SELECT)
		elog(ERROR, "the rule's query is no SELECT");
	PopActiveSnapshot();
}

/* Without an outcome the query is only planned. What is set here is undone with the subtransaction. */
static void
run(const HaRule *rule, SPIPlanPtr *plan, HaOutcome *outcome, MemoryContext caller)
{
	Oid evaluator;
	char *missing;
	Oid user;
	int context;

	ha_limit_begin(HA_RULE_LIMIT_MS);
	evaluator = evaluator_of(rule);
	missing = ha_rights_missing(rule->query, evaluator);
	if (missing != NULL)
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg(HA_RULE_EVALUATOR " may not read all that the rule needs: %s", missing));
	GetUserIdAndSecContext(&user, &context);
	SetUserIdAndSecContext(evaluator, context | SECURITY_RESTRICTED_OPERATION);
	enter_guc_nest();
	XactReadOnly = true;
	SPI_connect();
	if (*plan == NULL)
	{
		SPIPlanPtr fresh = prepare(rule);

		SPI_keepplan(fresh);
		*plan = fresh;
	}
	if (outcome != NULL)
		execute(*plan);
	MemoryContextSwitchTo(caller);
	if (outcome != NULL)
		ha_finding_collect(rule, outcome);
	if (outcome != NULL && outcome->why == NULL)
		outcome->why = ha_alert_doubt(*plan);
	SPI_finish();
	SetUserIdAndSecContext(user, context);
}

/* Returns the error that ended it, or NULL. */
static ErrorData *
run_apart(const HaRule *rule, SPIPlanPtr *plan, HaOutcome *outcome)
{
	MemoryContext caller = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData *volatile error = NULL;
	int limits = ha_limit_depth();

	BeginInternalSubTransaction(NULL);
	ha_rights_begin(rule->owner != NULL ? get_role_oid(rule->owner, true) : InvalidOid, rule->query);
	PG_TRY();
	{
		run(rule, plan, outcome, caller);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	ha_limit_end(limits);
	ha_rights_end();
	RollbackAndReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(caller);
	CurrentResourceOwner = owner;
	return error;
}

static char *
reason_of(ErrorData *error)
{
	char *message = pstrdup(ha_words_cut(error->message, WHY_MAX + 1));

	if (ha_limit_was(error))
		return psprintf("it took longer than %d ms", HA_RULE_LIMIT_MS);
	/* It has no code of its own; 211_alerts_truth.pl watches its words. */
	if (error->message_id != NULL && strstr(error->message_id, "affected by row-level security") != NULL)
		return psprintf("%s; let the rule read a view of it that a superuser owns", message);
	return message;
}

void
ha_rule_check(const char *query, bool compares, HaWords identified_by)
{
	HaRule rule = {.query = unconstify(char *, query),
				   .comparison = compares ? ">" : NULL,
				   .identified_by = identified_by};
	SPIPlanPtr plan = NULL;
	ErrorData *error;
	char *blindness;
	const char *unsteady = NULL;

	rule.owner = GetUserNameFromId(GetUserId(), false);
	(void) evaluator_of(&rule);
	error = run_apart(&rule, &plan, NULL);
	blindness = plan != NULL ? ha_alert_doubt(plan) : NULL;
	if (plan != NULL && identified_by.word == NULL)
		unsteady = ha_finding_unsteady(((CachedPlanSource *) linitial(SPI_plan_get_plan_sources(plan)))->resultDesc);
	if (plan != NULL)
		SPI_freeplan(plan);
	if (error != NULL && error->sqlerrcode != ERRCODE_INSUFFICIENT_PRIVILEGE)
		ReThrowError(error);
	if (error != NULL)
		ereport(WARNING, errmsg("the rule can't be evaluated yet: %s", reason_of(error)));
	if (blindness != NULL)
		ereport(WARNING, errmsg("the rule may see too little: %s", blindness));
	if (unsteady != NULL)
		ereport(WARNING, errmsg("each change of \"%s\" will end an alert, and begin another one", unsteady),
				errhint("Name the columns that tell the alerts apart in identified_by."));
}

void
ha_rule_evaluate(const HaRule *rule, SPIPlanPtr *plan, HaOutcome *outcome)
{
	HaUs began_us = ha_clock_now().mono_us;
	ErrorData *error;

	memset(outcome, 0, sizeof(*outcome));
	if (*plan != NULL && !rule->keeps_plan)
	{
		SPI_freeplan(*plan);
		*plan = NULL;
	}
	error = run_apart(rule, plan, outcome);
	if (error != NULL)
	{
		memset(outcome, 0, sizeof(*outcome));
		outcome->why = reason_of(error);
	}
	outcome->took_ms = (int32) ((ha_clock_now().mono_us - began_us) / HA_US_PER_MS);
}
