/*
 * alert_rule.c: see alert_rule.h.
 */
#include "server/compat.h"

#include "server/alert_rule.h"

#include <math.h>

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_type.h"
#include "io/clock.h"
#include "mb/pg_wchar.h"
#include "ops/card.h"
#include "server/alert_rights.h"
#include "server/guc_sender.h"
#include "server/limit.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#define EVALUATOR "haops_alerts"
#define VALUE_COLUMN "value"
#define ROWS_READ_MAX 10000
#define WHY_MAX 500
#define LABEL_NAME_SIZE sizeof(((HaNotificationLabel *) NULL)->name)
#define LABEL_VALUE_SIZE sizeof(((HaNotificationLabel *) NULL)->value)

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

static HaSeverity
severity_of(const char *name)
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
	DESCRIPTION,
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
	DEFINITION
};

static const char rules_query[] =
	"SELECT r.name, r.query, r.comparison, r.threshold,"
	" (extract(epoch FROM r.pending_for) * 1000000)::bigint, (extract(epoch FROM r.keep_firing_for) * 1000000)::bigint,"
	" (extract(epoch FROM r.every) * 1000000)::bigint, r.severity,"
	" coalesce(CASE WHEN $1 THEN r.summary_zh END, r.summary),"
	" coalesce(CASE WHEN $1 THEN r.description_zh END, r.description),"
	" ARRAY(SELECT l.key FROM jsonb_each_text(r.labels) l ORDER BY l.key),"
	" ARRAY(SELECT coalesce(l.value, '') FROM jsonb_each_text(r.labels) l ORDER BY l.key),"
	" r.channels, r.evaluate_on, r.expect_rows, r.inhibited_by, r.equal_labels,"
	" (extract(epoch FROM r.repeat_every) * 1000000)::bigint, r.page,"
	" (SELECT a.rolname::text FROM pg_roles a WHERE a.oid = r.owner_id),"
	" md5(concat_ws(E'\\x01', r.query, coalesce(r.comparison, '-'), coalesce(r.threshold::text, '-'), r.labels::text,"
	" r.evaluate_on))"
	" FROM haops.alert_rule r WHERE CASE WHEN $2 IS NULL THEN r.enabled ELSE r.name = $2 END ORDER BY r.name";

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
	rule->severity = severity_of(SPI_getvalue(tuple, form, SEVERITY));
	rule->summary = SPI_getvalue(tuple, form, SUMMARY);
	rule->description = SPI_getvalue(tuple, form, DESCRIPTION);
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
	return rule;
}

List *
ha_rule_load(const char *name)
{
	MemoryContext caller = CurrentMemoryContext;
	Oid type[2] = {BOOLOID, TEXTOID};
	Datum value[2] = {BoolGetDatum(ha_guc_language == HA_LANGUAGE_ZH), (Datum) 0};
	char null[3] = {' ', name == NULL ? 'n' : ' ', '\0'};
	List *rules = NIL;

	if (name != NULL)
		value[1] = CStringGetTextDatum(name);
	SPI_connect();
	if (SPI_execute_with_args(rules_query, 2, type, value, null, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "the rules can't be read");
	MemoryContextSwitchTo(caller);
	for (uint64 i = 0; i < SPI_processed; i++)
		rules = lappend(rules, rule_of(SPI_tuptable->vals[i], SPI_tuptable->tupdesc));
	SPI_finish();
	return rules;
}

/* ---- The query ---- */

/* The number of the column whose value is compared; 0 = none. */
static int
value_column(TupleDesc form)
{
	for (int i = 0; i < form->natts; i++)
	{
		if (strcmp(NameStr(TupleDescAttr(form, i)->attname), VALUE_COLUMN) == 0)
			return i + 1;
	}
	return 0;
}

static bool
is_number(Oid type)
{
	return type == INT2OID || type == INT4OID || type == INT8OID || type == FLOAT4OID || type == FLOAT8OID ||
		type == NUMERICOID;
}

/* Raises an error without a value for the threshold. Columns can be renamed after the rule was written. */
static int
checked_column(TupleDesc form, bool compares)
{
	int column = value_column(form);

	if (compares && (column == 0 || !is_number(TupleDescAttr(form, column - 1)->atttypid)))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a rule with a threshold needs a column \"%s\" that is a number", VALUE_COLUMN),
				 errhint("Name it so: SELECT count(*) AS value, ...")));
	return column;
}

/* Plans the query; raises an error when it can't be a rule's. */
static SPIPlanPtr
prepare(const char *query, bool compares)
{
	SPIPlanPtr plan = SPI_prepare(query, 0, NULL);
	CachedPlanSource *source;
	int column;

	if (plan == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_SYNTAX_ERROR),
				 errmsg("the rule's query can't be planned: %s", SPI_result_code_string(SPI_result))));
	if (list_length(SPI_plan_get_plan_sources(plan)) != 1 || !SPI_is_cursor_plan(plan))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("a rule's query must be one SELECT"),
				 errhint("Each of its rows is an alert; its columns, but for \"value\", are the alert's labels.")));
	source = linitial(SPI_plan_get_plan_sources(plan));
	if (!source->resultDesc)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("a rule's query must return rows")));
	column = checked_column(source->resultDesc, compares);
	if (source->resultDesc->natts - (column > 0) > HA_LABELS_MAX - 1)
		ereport(ERROR,
				(errcode(ERRCODE_TOO_MANY_COLUMNS),
				 errmsg("an alert can't have more than %d labels", HA_LABELS_MAX - 1)));
	return plan;
}

/* A name without a schema could mean another object when the rule is evaluated. */
static void
enter_guc_nest(void)
{
	(void) NewGUCNestLevel();
	(void) set_config_option("search_path", "pg_catalog, pg_temp", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0,
							 false);
	/* The planner would evaluate the CHECKs of others' tables. */
	(void) set_config_option("constraint_exclusion", "off", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0,
							 false);
}

/* ---- Evaluating ---- */

static bool
passes(const HaRule *rule, double value)
{
	const char *c = rule->comparison;

	if (c == NULL)
		return true;
	if (isnan(value))
		return false;
	if (strcmp(c, ">") == 0)
		return value > rule->threshold;
	if (strcmp(c, ">=") == 0)
		return value >= rule->threshold;
	if (strcmp(c, "<") == 0)
		return value < rule->threshold;
	if (strcmp(c, "<=") == 0)
		return value <= rule->threshold;
	return (value == rule->threshold) == (strcmp(c, "=") == 0);
}

static int
compare_labels(const void *a, const void *b)
{
	return strcmp(((const HaLabelText *) a)->name, ((const HaLabelText *) b)->name);
}

static void
add_label(HaFinding *finding, const char *name, const char *value)
{
	if (finding->label_count == HA_LABELS_MAX - 1) /* one more is the label node */
		return;
	for (uint32 i = 0; i < finding->label_count; i++)
	{
		if (strcmp(finding->label[i].name, name) == 0)
			return;
	}
	finding->label[finding->label_count].name = name;
	finding->label[finding->label_count++].value = value;
}

/* Fills in the finding. False when the row is no alert: its value does not pass the threshold, or is NULL. */
static bool
finding_of(const HaRule *rule, HeapTuple tuple, TupleDesc form, int column, HaFinding *finding)
{
	memset(finding, 0, sizeof(*finding));
	finding->value = column > 0 ? SPI_getvalue(tuple, form, column) : NULL;
	if (rule->comparison != NULL &&
		(finding->value == NULL ||
		 !passes(rule, DatumGetFloat8(DirectFunctionCall1(float8in, CStringGetDatum(finding->value))))))
		return false;
	if (finding->value != NULL)
		finding->value = ha_words_clip(finding->value, LABEL_VALUE_SIZE);
	for (int i = 1; i <= form->natts; i++)
	{
		char *text = i == column ? NULL : SPI_getvalue(tuple, form, i);

		if (text != NULL && text[0] != '\0')
			add_label(finding, ha_words_clip(pstrdup(NameStr(TupleDescAttr(form, i - 1)->attname)), LABEL_NAME_SIZE),
					  ha_words_clip(text, LABEL_VALUE_SIZE));
	}
	for (int i = 0; i < rule->label_count; i++)
		add_label(finding, rule->label[i].name, rule->label[i].value);
	qsort(finding->label, finding->label_count, sizeof(HaLabelText), compare_labels);
	return true;
}

static void
collect(const HaRule *rule, HaOutcome *outcome)
{
	TupleDesc form = SPI_tuptable->tupdesc;
	int column = checked_column(form, rule->comparison != NULL);

	outcome->known = SPI_processed > 0 || !rule->expect_rows;
	if (!outcome->known)
		outcome->why = pstrdup("its query returned no rows");
	outcome->finding = palloc(sizeof(HaFinding) * (Min(SPI_processed, HA_RULE_ROWS_MAX) + 1));
	for (uint64 i = 0; i < SPI_processed && outcome->count < HA_RULE_ROWS_MAX; i++)
		outcome->count += finding_of(rule, SPI_tuptable->vals[i], form, column, &outcome->finding[outcome->count]);
	if (outcome->count == HA_RULE_ROWS_MAX)
		outcome->why = psprintf("the query returned at least %d alerts; only these are used", HA_RULE_ROWS_MAX);
	else if (SPI_processed == ROWS_READ_MAX)
		outcome->why = psprintf("only the first %d rows of the query are looked at", ROWS_READ_MAX);
}

/*
 * The role that evaluates all rules. It has few rights: the owner of a table that the query reads can replace it by a
 * view, and the functions of that view run here. Nor can an author read more through a rule than the role can.
 */
static Oid
evaluator_of(const HaRule *rule)
{
	Oid evaluator = get_role_oid(EVALUATOR, false);
	Oid owner = rule->owner != NULL ? get_role_oid(rule->owner, true) : InvalidOid;

	if (!OidIsValid(owner))
		ereport(ERROR, errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("its owner does not exist any more"),
				errhint("Write its query anew, or set another owner as a superuser."));
	if (!has_privs_of_role(owner, evaluator))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("its owner \"%s\" is not a member of " EVALUATOR, rule->owner)));
	return evaluator;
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
				errmsg(EVALUATOR " may not read all that the rule needs: %s", missing));
	GetUserIdAndSecContext(&user, &context);
	SetUserIdAndSecContext(evaluator, context | SECURITY_RESTRICTED_OPERATION);
	enter_guc_nest();
	XactReadOnly = true;
	SPI_connect();
	if (*plan == NULL)
	{
		SPIPlanPtr fresh = prepare(rule->query, rule->comparison != NULL);

		SPI_keepplan(fresh);
		*plan = fresh;
	}
	if (outcome != NULL && SPI_execute_plan(*plan, NULL, NULL, true, ROWS_READ_MAX) != SPI_OK_SELECT)
		elog(ERROR, "the rule's query is no SELECT");
	MemoryContextSwitchTo(caller);
	if (outcome != NULL)
		collect(rule, outcome);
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

void
ha_rule_check(const char *query, bool compares)
{
	HaRule rule = {.query = unconstify(char *, query), .comparison = compares ? ">" : NULL};
	SPIPlanPtr plan = NULL;
	ErrorData *error;

	rule.owner = GetUserNameFromId(GetUserId(), false);
	(void) evaluator_of(&rule);
	error = run_apart(&rule, &plan, NULL);
	if (plan != NULL)
		SPI_freeplan(plan);
	if (error != NULL && error->sqlerrcode != ERRCODE_INSUFFICIENT_PRIVILEGE)
		ReThrowError(error);
	if (error != NULL)
		ereport(WARNING, errmsg("the rule can't be evaluated yet: %s", error->message));
}

static char *
reason_of(ErrorData *error)
{
	if (ha_limit_was(error))
		return psprintf("it took longer than %d ms", HA_RULE_LIMIT_MS);
	return pnstrdup(error->message, pg_mbcliplen(error->message, (int) strnlen(error->message, WHY_MAX), WHY_MAX));
}

void
ha_rule_evaluate(const HaRule *rule, SPIPlanPtr *plan, HaOutcome *outcome)
{
	HaUs began_us = ha_clock_now().mono_us;
	ErrorData *error;

	memset(outcome, 0, sizeof(*outcome));
	error = run_apart(rule, plan, outcome);
	if (error != NULL)
	{
		memset(outcome, 0, sizeof(*outcome));
		outcome->why = reason_of(error);
	}
	outcome->took_ms = (int32) ((ha_clock_now().mono_us - began_us) / HA_US_PER_MS);
}
