/*
 * rule.c: see rule.h.
 */
#include "activity/slowdown.h"
#include "runtime/server/compat.h"

#include <math.h>

#include "alerts/server/rule.h"

#include "access/table.h"
#include "access/xact.h"
#include "alerts/pure/template.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "common/clock.h"
#include "common/pure/foreign_message.h"
#include "jobs/server/jobs.h"
#include "mb/pg_wchar.h"
#include "alerts/server/doubt.h"
#include "nodes/makefuncs.h"
#include "notify/pure/card.h"
#include "notify/pure/suppress.h"
#include "parser/parser.h"
#include "runtime/server/embedded/script.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/sandbox.h"
#include "runtime/server/limit.h"
#include "runtime/server/workers.h"
#include "storage/bufmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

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

uint32
ha_words_labels(HeapTuple tuple, TupleDesc form, int names, int values, HaLabelText *labels, uint32 most)
{
	HaWords name = ha_words_of(tuple, form, names);
	HaWords value = ha_words_of(tuple, form, values);
	uint32 count = (uint32) Min(name.count, value.count);

	count = Min(count, most);
	for (uint32 i = 0; i < count; i++)
		labels[i] = (HaLabelText){name.word[i], value.word[i]};
	return count;
}

static int64
us_of(HeapTuple tuple, TupleDesc form, int column)
{
	bool is_null;
	Datum value = SPI_getbinval(tuple, form, column, &is_null);

	return is_null ? 0 : DatumGetInt64(value);
}

/* An evaluation that comes a moment early must count, or the alert would wait for a whole interval more. */
static HaUs
less_jitter(HaUs span_us)
{
	return span_us - Min(span_us / 20, 2 * HA_SECOND_US);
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
	KEEPS_PLAN,
	DATABASES,
	IS_DEFAULT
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
	" r.evaluate_on, ROW(r.critical_threshold, r.end_threshold, r.identified_by), r.databases)),"
	" (extract(epoch FROM r.changed_at) * 1000000)::bigint,"
	" r.is_default AND (r.changed_at IS NULL"
	" OR r.query !~* '[[:<:]](now(?![(])|today|tomorrow|yesterday|reg(?!exp))'), r.databases, r.is_default"
	" FROM haops.alert_rule r WHERE CASE WHEN $1 IS NULL THEN r.enabled ELSE r.name = $1 END ORDER BY r.name";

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
	rule->times.pending_us = less_jitter(us_of(tuple, form, PENDING));
	rule->times.keep_us = less_jitter(us_of(tuple, form, KEEP));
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
	rule->databases = ha_words_of(tuple, form, DATABASES);
	rule->has_default_query = DatumGetBool(SPI_getbinval(tuple, form, IS_DEFAULT, &is_null)) &&
		ha_script_has_query(rule->query);
	return rule;
}

bool
ha_rule_covers(const HaRule *rule, const char *database)
{
	bool has_positive = false;
	bool matches = false;

	if (rule->databases.count == 0)
		return strcmp(database, ha_guc_database) == 0;
	for (int i = 0; i < rule->databases.count; i++)
	{
		const char *pattern = rule->databases.word[i];
		bool fits = ha_suppress_fits(pattern, database);

		if (pattern[0] == '!' && !fits)
			return false;
		has_positive |= pattern[0] != '!';
		matches |= pattern[0] != '!' && fits;
	}
	return matches || !has_positive;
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
		elog(ERROR, "could not read the alert rules");
	MemoryContextSwitchTo(caller);
	for (uint64 i = 0; i < SPI_processed; i++)
		rules = lappend(rules, rule_of(SPI_tuptable->vals[i], SPI_tuptable->tupdesc));
	SPI_finish();
	return rules;
}

/* ---- The query ---- */

static const char *
text_to_run(const HaRule *rule)
{
	return rule->expanded != NULL ? rule->expanded : rule->query;
}

/* A kept plan has the parse tree, so that a frequent rule is not parsed at each evaluation. */
static List *
parse_trees(const HaRule *rule, SPIPlanPtr plan)
{
	if (plan == NULL)
		return raw_parser(text_to_run(rule), RAW_PARSE_DEFAULT);
	return list_make1(((CachedPlanSource *) linitial(SPI_plan_get_plan_sources(plan)))->raw_parse_tree);
}

/* Plans the query; raises an error when it can't be a rule's. */
static SPIPlanPtr
prepare(const HaRule *rule)
{
	SPIPlanPtr plan = SPI_prepare(text_to_run(rule), 0, NULL);
	CachedPlanSource *source;

	if (plan == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_SYNTAX_ERROR),
				 errmsg("could not plan the rule's query: %s", SPI_result_code_string(SPI_result))));
	source = SPI_is_cursor_plan(plan) ? linitial(SPI_plan_get_plan_sources(plan)) : NULL;
	if (source == NULL || source->commandTag != CMDTAG_SELECT || list_length(source->query_list) != 1 ||
		linitial_node(Query, source->query_list)->hasModifyingCTE)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("a rule's query must be one SELECT"),
				 errhint("Each of its rows is an alert; its columns, except \"value\", are the alert's labels.")));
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
		ereport(ERROR, errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("the rule's owner no longer exists"),
				errhint("Set the rule's query again, or set another owner as a superuser."));
	if (!has_privs_of_role(owner, evaluator))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("the rule's owner \"%s\" is not a member of role %s", rule->owner, HA_RULE_EVALUATOR)));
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
		elog(ERROR, "the rule's query is not a SELECT");
	PopActiveSnapshot();
}

/*
 * The default rules about backups find nothing in a cluster that has never had a backup server, which most have not.
 * Their plans would take megabytes.
 */
static bool
has_nothing_to_judge(const HaRule *rule)
{
	static const char *const tables[] = {"backup_server", "backup", "restore_window", "drill"};
	bool is_empty = rule->has_default_query && !rule->expect_rows && rule->expanded == NULL &&
		(strstr(rule->query, " haops.backup") != NULL || strstr(rule->query, " haops.drills ") != NULL ||
		 strstr(rule->query, " haops.restore_windows ") != NULL);

	for (size_t i = 0; is_empty && i < lengthof(tables); i++)
	{
		Relation table = table_openrv_extended(makeRangeVar("haops_internal", pstrdup(tables[i]), -1), AccessShareLock,
											   true);

		is_empty = table != NULL && RelationGetNumberOfBlocks(table) == 0;
		if (table != NULL)
			table_close(table, AccessShareLock);
	}
	return is_empty;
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
	if (outcome != NULL && *plan == NULL && has_nothing_to_judge(rule))
	{
		outcome->known = true;
		return;
	}
	missing = ha_rights_missing(parse_trees(rule, *plan), evaluator);
	if (missing != NULL)
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("role %s lacks privileges that the rule requires; run: %s", HA_RULE_EVALUATOR, missing));
	GetUserIdAndSecContext(&user, &context);
	SetUserIdAndSecContext(evaluator, context | SECURITY_RESTRICTED_OPERATION);
	enter_guc_nest();
	if (!rule->has_default_query)
		ha_workers_be_audited();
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
	if (outcome != NULL && outcome->why == NULL && !rule->has_default_query)
		outcome->why = ha_alert_doubt(*plan, rule->query);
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
	ha_rights_begin(rule->owner != NULL ? get_role_oid(rule->owner, true) : InvalidOid, text_to_run(rule));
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
		return psprintf("the rule's query timed out after %d ms", HA_RULE_LIMIT_MS);
	/* It has no code of its own; 211_alerts_truth.pl watches its words. */
	if (ha_foreign_says(error->message_id, HA_FOREIGN_ROW_SECURITY))
		return psprintf("%s; let the rule read the table through a view that a superuser owns", message);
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
	blindness = plan != NULL ? ha_alert_doubt(plan, query) : NULL;
	if (plan != NULL && identified_by.word == NULL)
		unsteady = ha_finding_unsteady(((CachedPlanSource *) linitial(SPI_plan_get_plan_sources(plan)))->resultDesc);
	if (plan != NULL)
		SPI_freeplan(plan);
	if (error != NULL && error->sqlerrcode != ERRCODE_INSUFFICIENT_PRIVILEGE)
		ReThrowError(error);
	if (error != NULL)
		ereport(WARNING, errmsg("the rule cannot be evaluated yet: %s", reason_of(error)));
	if (blindness != NULL)
		ereport(WARNING, errmsg("the rule may return incomplete or wrong results: %s", blindness));
	if (unsteady != NULL)
		ereport(WARNING, errmsg("each change of column \"%s\" will resolve the alert and start a new alert", unsteady),
				errhint("List the columns that identify an alert in identified_by."));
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
		outcome->lacks_object = error->sqlerrcode == ERRCODE_UNDEFINED_TABLE ||
			error->sqlerrcode == ERRCODE_UNDEFINED_SCHEMA || error->sqlerrcode == ERRCODE_UNDEFINED_FUNCTION;
	}
	outcome->took_ms = (int32) ((ha_clock_now().mono_us - began_us) / HA_US_PER_MS);
}

/* ---- Findings ---- */

#define VALUE_COLUMN "value"
#define EXPORTED_NODE "exported_node"
#define SINCE_COLUMN "since"
#define EPOCH_US ((int64) (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * USECS_PER_DAY)

typedef struct Row
{
	uint64 number;
	HaLevel level;
	double badness;
} Row;

/* ---- Columns ---- */

/* Its number; 0 = none. */
static int
column_of(TupleDesc form, const char *name)
{
	for (int i = 0; i < form->natts; i++)
	{
		if (strcmp(NameStr(TupleDescAttr(form, i)->attname), name) == 0)
			return i + 1;
	}
	return 0;
}

static int
since_column(TupleDesc form)
{
	int column = column_of(form, SINCE_COLUMN);

	return column > 0 && SPI_gettypeid(form, column) == TIMESTAMPTZOID ? column : 0;
}

void
ha_finding_check(const HaRule *rule, TupleDesc form)
{
	int column = column_of(form, VALUE_COLUMN);
	Oid type = column > 0 ? SPI_gettypeid(form, column) : InvalidOid;

	if (rule->comparison != NULL && type != INT2OID && type != INT4OID && type != INT8OID && type != FLOAT4OID &&
		type != FLOAT8OID && type != NUMERICOID)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a rule with a threshold needs a column \"%s\" that is a number", VALUE_COLUMN),
				 column > 0 ? errhint("The column is of type %s. Cast it, or use extract(epoch FROM ...).",
									  format_type_be(type)) :
							  errhint("Use an alias: SELECT count(*) AS value, ...")));
	if (column_of(form, SINCE_COLUMN) > 0 && SPI_gettypeid(form, column_of(form, SINCE_COLUMN)) == TIMESTAMPOID)
		ereport(ERROR,
				(errcode(ERRCODE_DATATYPE_MISMATCH), errmsg("the column \"%s\" has no time zone", SINCE_COLUMN),
				 errhint("Specify the time zone with AT TIME ZONE.")));
	if (form->natts - (column > 0) - (since_column(form) > 0) > HA_LABELS_MAX - 1)
		ereport(ERROR,
				(errcode(ERRCODE_TOO_MANY_COLUMNS),
				 errmsg("an alert cannot have more than %d labels", HA_LABELS_MAX - 1)));
	for (int i = 0; i < form->natts; i++)
	{
		const char *name = NameStr(TupleDescAttr(form, i)->attname);

		if (column_of(form, name) != i + 1 && strcmp(name, "?column?") != 0)
			ereport(ERROR,
					(errcode(ERRCODE_DUPLICATE_COLUMN), errmsg("two columns are named \"%s\"", name),
					 errhint("Specify a unique name for each column with AS.")));
	}
	for (int i = 0; i < rule->identified_by.count; i++)
	{
		int named = column_of(form, rule->identified_by.word[i]);

		if (named == 0 || named == column || named == since_column(form))
			ereport(ERROR,
					(errcode(ERRCODE_UNDEFINED_COLUMN),
					 errmsg("identified_by lists \"%s\", which is not a label of the query",
							rule->identified_by.word[i])));
	}
}

const char *
ha_finding_unsteady(TupleDesc form)
{
	for (int i = 1; i <= form->natts; i++)
	{
		Oid type = SPI_gettypeid(form, i);

		if (i != column_of(form, VALUE_COLUMN) && i != since_column(form) &&
			(type == INTERVALOID || type == TIMESTAMPTZOID || type == FLOAT8OID || type == NUMERICOID))
			return SPI_fname(form, i);
	}
	return NULL;
}

bool
ha_finding_identifies(const HaRule *rule, const char *label)
{
	bool named = rule->identified_by.word == NULL || (rule->place != HA_RULE_LEADER && strcmp(label, "node") == 0);

	if (rule->place != HA_RULE_LEADER && strcmp(label, EXPORTED_NODE) == 0)
		label = "node";
	for (int i = 0; i < rule->identified_by.count; i++)
		named = named || strncmp(rule->identified_by.word[i], label, HA_FINDING_SIZE(label[0].name) - 1) == 0;
	for (int i = 0; i < rule->label_count; i++)
		named = named || strcmp(rule->label[i].name, label) == 0;
	return named || (rule->databases.count > 0 && strcmp(label, "database") == 0);
}

/* ---- Rows ---- */

/* A threshold that is NaN is not there. */
static bool
passes(const char *comparison, double value, double threshold)
{
	if (strcmp(comparison, "<>") == 0)
		return !isnan(threshold) && value != threshold;
	return (value > threshold && strchr(comparison, '>') != NULL) ||
		(value < threshold && strchr(comparison, '<') != NULL) ||
		(value == threshold && strchr(comparison, '=') != NULL);
}

static Row
row_of(const HaRule *rule, uint64 number, int column)
{
	Row row = {number, HA_LEVEL_PASSES, 0};
	char *text;
	double value;

	if (rule->comparison == NULL)
		return row;
	text = SPI_getvalue(SPI_tuptable->vals[number], SPI_tuptable->tupdesc, column);
	value = text != NULL ? strtod(text, NULL) : NAN;
	if (text != NULL)
		pfree(text);
	row.badness = isnan(value) ? 0 : rule->comparison[0] == '<' ? -value : value;
	if (isnan(value))
		row.level = HA_LEVEL_UNKNOWN;
	else if (!passes(rule->comparison, value, rule->threshold))
		row.level = passes(rule->comparison, value, rule->end_threshold) ? HA_LEVEL_LINGERS : HA_LEVEL_CLEAR;
	else if (passes(rule->comparison, value, rule->critical_threshold))
		row.level = HA_LEVEL_CRITICAL;
	return row;
}

static int
worst_first(const void *first, const void *second)
{
	const Row *a = first;
	const Row *b = second;

	if (a->level != b->level)
		return (int) b->level - (int) a->level;
	if (a->badness != b->badness)
		return a->badness > b->badness ? -1 : 1;
	return a->number < b->number ? -1 : 1;
}

static int
compare_labels(const void *a, const void *b)
{
	return strcmp(((const HaLabelText *) a)->name, ((const HaLabelText *) b)->name);
}

/* Where it was evaluated is the node: what the query calls so gets another name. */
static void
add_label(const HaRule *rule, HaFinding *finding, const char *name, const char *value)
{
	if (finding->label_count == HA_LABELS_MAX - 1)
		return;
	if (rule->place != HA_RULE_LEADER && strcmp(name, "node") == 0)
		name = EXPORTED_NODE;
	for (uint32 i = 0; i < finding->label_count; i++)
	{
		if (strcmp(finding->label[i].name, name) == 0)
			return;
	}
	finding->label[finding->label_count++] = (HaLabelText){name, value};
}

void
ha_finding_add_labels(const HaRule *rule, HaFinding *finding, const char *database)
{
	if (rule->databases.count > 0)
	{
		HaFinding of_query = *finding;

		finding->label_count = 0;
		add_label(rule, finding, "database", database);
		for (uint32 i = 0; i < of_query.label_count; i++)
			add_label(rule, finding, of_query.label[i].name, of_query.label[i].value);
	}
	for (int i = 0; i < rule->label_count; i++)
		add_label(rule, finding, ha_words_clip(pstrdup(rule->label[i].name), HA_FINDING_SIZE(label[0].name)),
				  ha_words_clip(pstrdup(rule->label[i].value), HA_FINDING_SIZE(label[0].value)));
	qsort(finding->label, finding->label_count, sizeof(HaLabelText), compare_labels);
}

/* What tells alerts apart must not change with the time zone of the server. */
static char *
text_of(const HaRule *rule, HeapTuple tuple, TupleDesc form, int column)
{
	bool null;
	Datum value = SPI_getbinval(tuple, form, column, &null);

	if (null || SPI_gettypeid(form, column) != TIMESTAMPTZOID || !ha_finding_identifies(rule, SPI_fname(form, column)))
		return SPI_getvalue(tuple, form, column);
	return psprintf("%s UTC", DatumGetCString(DirectFunctionCall1(timestamp_out, value)));
}

/* An error ends with its cause, so a long one loses its middle. */
static char *
shorten_reason(char *text)
{
	const int room = HA_FINDING_SIZE(label[0].value) - 1;
	int length = (int) strlen(text);
	int head = pg_mbcliplen(text, length, room / 3);

	if (length <= room)
		return text;
	return psprintf("%.*s...%s", head, text,
					text + pg_mbcliplen(text, length, length - (room - head - 3) + MAX_MULTIBYTE_CHAR_LEN));
}

/* Only the labels that identify an alert go into its notifications as such. Whole sentences need more room. */
static size_t
label_size(const HaRule *rule, const char *name)
{
	bool is_long = strcmp(name, "cause") == 0 || strcmp(name, "cause_zh") == 0 || strcmp(name, "remedy") == 0;

	return is_long && !ha_finding_identifies(rule, name) ? HA_CAUSE_SIZE + 100 : HA_FINDING_SIZE(label[0].value);
}

/* False when the row does not say whose it is: a column that identifies it is NULL, or there is none. */
static bool
fill_in(const HaRule *rule, const Row *row, HaFinding *finding)
{
	static const uint8 no_cluster[16] = {0};
	HeapTuple tuple = SPI_tuptable->vals[row->number];
	TupleDesc form = SPI_tuptable->tupdesc;
	int column = column_of(form, VALUE_COLUMN);
	int since = since_column(form);
	HaLabelText identity[HA_LABELS_MAX];
	uint32 count = 0;
	bool whole = true;
	bool null = true;
	TimestampTz time = since > 0 ? DatumGetTimestampTz(SPI_getbinval(tuple, form, since, &null)) : 0;

	*finding = (HaFinding){.level = row->level, .value = column > 0 ? SPI_getvalue(tuple, form, column) : NULL};
	if (finding->value != NULL)
		finding->value = ha_words_clip(finding->value, HA_FINDING_SIZE(label[0].value));
	if (!null && time > -EPOCH_US && time < GetCurrentTimestamp())
		finding->since_us = time + EPOCH_US;
	for (int i = 1; i <= form->natts; i++)
	{
		char *text = i == column || i == since ? NULL : text_of(rule, tuple, form, i);

		whole = whole &&
			(text != NULL || i == column || i == since || !ha_finding_identifies(rule, SPI_fname(form, i)));
		if (text != NULL && (i == column_of(form, "reason") || i == column_of(form, "reason_zh")) &&
			!ha_finding_identifies(rule, SPI_fname(form, i)))
			text = shorten_reason(text);
		if (text != NULL && text[0] != '\0')
			add_label(rule, finding, ha_words_clip(SPI_fname(form, i), HA_FINDING_SIZE(label[0].name)),
					  ha_words_clip(text, label_size(rule, SPI_fname(form, i))));
	}
	for (uint32 i = 0; i < finding->label_count; i++)
	{
		if (ha_finding_identifies(rule, finding->label[i].name))
			identity[count++] = finding->label[i];
	}
	finding->key = ha_alert_fingerprint(no_cluster, rule->name, identity, count);
	ha_finding_add_labels(rule, finding, rule->databases.count > 0 ? get_database_name(MyDatabaseId) : NULL);
	return whole && count > 0;
}

static bool
is_new(const HaOutcome *outcome, const HaFinding *finding)
{
	for (uint32 i = 0; i < outcome->count; i++)
	{
		if (outcome->finding[i].key == finding->key)
			return false;
	}
	return true;
}

/* A row of nothing but NULLs, as an aggregate over no rows gives it, could be about any alert. */
static void
take_rows(const HaRule *rule, const Row *rows, HaOutcome *outcome)
{
	uint32 clear = 0;

	for (uint64 i = 0; i < SPI_processed && clear < HA_RULE_CLEAR_MAX; i++)
	{
		HaFinding *finding = &outcome->finding[outcome->count];
		bool nameless = !fill_in(rule, &rows[i], finding);

		CHECK_FOR_INTERRUPTS();
		clear += finding->level == HA_LEVEL_CLEAR;
		if (!is_new(outcome, finding))
			continue;
		if (finding->level == HA_LEVEL_UNKNOWN)
		{
			outcome->partial |= nameless;
			outcome->why = "a row has the value NULL or NaN, so its alert can neither fire nor resolve";
		}
		if (finding->level != HA_LEVEL_CLEAR && outcome->count == HA_RULE_ROWS_MAX)
		{
			outcome->partial = true;
			outcome->why = psprintf("the query returned more than %d alerts; the worst are used, the rest is unknown",
									HA_RULE_ROWS_MAX);
			if (finding->level != HA_LEVEL_UNKNOWN && finding->level != HA_LEVEL_LINGERS)
				return;
		}
		else
			outcome->count++;
	}
}

void
ha_finding_collect(const HaRule *rule, HaOutcome *outcome)
{
	int column = column_of(SPI_tuptable->tupdesc, VALUE_COLUMN);
	Row *rows = palloc(sizeof(Row) * (SPI_processed + 1));

	ha_finding_check(rule, SPI_tuptable->tupdesc);
	outcome->known = SPI_processed > 0 || !rule->expect_rows;
	if (!outcome->known)
		outcome->why = "the rule's query returned no rows";
	if (SPI_processed == HA_FINDING_ROWS_READ_MAX)
	{
		outcome->partial = true;
		outcome->why = psprintf("only the first %d rows of the query were evaluated", HA_FINDING_ROWS_READ_MAX);
	}
	for (uint64 i = 0; i < SPI_processed; i++)
		rows[i] = row_of(rule, i, column);
	qsort(rows, SPI_processed, sizeof(Row), worst_first);
	outcome->finding = palloc(sizeof(HaFinding) * (Min(SPI_processed, HA_RULE_FINDINGS_MAX) + 1));
	take_rows(rule, rows, outcome);
	pfree(rows);
}

/* ---- Words ---- */

const char *
ha_finding_amount(const HaRule *rule, const char *value, HaLanguage language)
{
	char bytes[HA_FINDING_SIZE(value)];
	HaText text = ha_text(bytes, sizeof(bytes));
	char *end = NULL;
	double number = value != NULL ? strtod(value, &end) : 0;

	if (value == NULL || rule->unit == HA_UNIT_NONE || end == value || *end != '\0')
		return value != NULL ? value : "";
	/* Rounded, it would not be seen to pass a threshold like 0.2 s or 99.99 percent. */
	if ((rule->threshold > floor(rule->threshold) || (number > 0 && number < 1) ||
		 (rule->unit == HA_UNIT_SECONDS && floor(number) == rule->threshold) || (number > 99.9 && number < 100)) &&
		(rule->unit == HA_UNIT_PERCENT || (rule->unit == HA_UNIT_SECONDS && fabs(number) < 60)))
		return psprintf("%.*g %s", number > 99.99 ? 8 : 5, number,
						rule->unit == HA_UNIT_PERCENT									   ? "%" :
							language == HA_LANGUAGE_ZH && GetDatabaseEncoding() == PG_UTF8 ? "秒" :
																							 "s");
	ha_amount_add(&text, number, rule->unit, language);
	return pstrdup(bytes);
}

char *
ha_finding_words(const HaRule *rule, const HaFinding *finding, const char *node, const char *pattern,
				 HaLanguage language, size_t size)
{
	HaLabelText label[HA_LABELS_MAX + 2];
	uint32 count = finding->label_count;
	char *bytes = palloc(size);
	HaText text = ha_text(bytes, size);

	memcpy(label, finding->label, sizeof(HaLabelText) * count);
	label[count++] = (HaLabelText){"node", node};
	label[count++] = (HaLabelText){"rule", rule->name};
	ha_template_expand(&text, pattern, label, count, ha_finding_amount(rule, finding->value, language));
	if (pattern != rule->remedy)
		ha_card_blunt(bytes);
	return bytes;
}

/* Would the remedy have something else than the query has said? */
static bool
is_spoiled(const HaRule *rule, const char *name, const char *value)
{
	char bytes[2 * HA_FINDING_SIZE(remedy)];
	HaText shown = ha_text(bytes, sizeof(bytes));

	if (value == NULL || strstr(rule->remedy, psprintf("{%s}", name)) == NULL)
		return false;
	ha_text_add_foreign(&shown, value, strlen(value));
	return strlen(value) + MAX_MULTIBYTE_CHAR_LEN >=
		(rule->databases.count > 0 ? HA_FINDING_SIZE(label[0].value) : label_size(rule, name)) ||
		strcmp(bytes, value) != 0;
}

/*
 * Where the rule did not run, or the extension is missing, the database's owner may have made a schema of our name. He
 * also chooses the database's name.
 */
static char *
with_database(const HaRule *rule, const char *remedy, const char *database)
{
	const HaDatabase *place = rule->databases.count > 0 ? ha_job_database(database) : NULL;

	if (place != NULL && place->state != HA_DATABASE_INSTALLED)
		return psprintf("-- shell: pg_haops report%s%s", quote_identifier(database) == database ? " --database " : "",
						quote_identifier(database) == database ? database : "");
	if (rule->databases.count > 0 && quote_identifier(database) != database)
		return psprintf("%s -- psql -d DBNAME", remedy);
	return psprintf("%s -- psql -d %s", remedy, rule->databases.count > 0 ? database : ha_guc_database);
}

char *
ha_finding_remedy(const HaRule *rule, const HaFinding *finding, const char *node)
{
	char *remedy = ha_finding_words(rule, finding, node, rule->remedy, HA_LANGUAGE_EN, 2 * HA_FINDING_SIZE(remedy));

	if (is_spoiled(rule, VALUE_COLUMN, finding->value))
		return "";
	for (uint32 i = 0; i < finding->label_count; i++)
	{
		if (is_spoiled(rule, finding->label[i].name, finding->label[i].value))
			return "";
		if (strcmp(finding->label[i].name, "database") == 0 && strcmp(finding->label[i].value, ha_guc_database) != 0 &&
			(strstr(remedy, "haops.") != NULL || strstr(remedy, "haops_brief.") != NULL))
			remedy = with_database(rule, remedy, finding->label[i].value);
	}
	return strlen(remedy) < HA_FINDING_SIZE(remedy) ? remedy : "";
}
