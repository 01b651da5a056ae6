/*
 * alert_finding.c: of rule.h, what the rows of a query say: the worst first, and one for each alert.
 */
#include "runtime/server/compat.h"

#include "alerts/server/rule.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "notify/pure/card.h"
#include "alerts/pure/template.h"
#include "runtime/server/guc_monitor.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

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
				 column > 0 ?
					 errhint("It is of type %s: cast it, or use extract(epoch FROM ...).", format_type_be(type)) :
					 errhint("Name it so: SELECT count(*) AS value, ...")));
	if (column_of(form, SINCE_COLUMN) > 0 && SPI_gettypeid(form, column_of(form, SINCE_COLUMN)) == TIMESTAMPOID)
		ereport(ERROR,
				(errcode(ERRCODE_DATATYPE_MISMATCH), errmsg("the column \"%s\" has no time zone", SINCE_COLUMN),
				 errhint("Say which one it means, by AT TIME ZONE.")));
	if (form->natts - (column > 0) - (since_column(form) > 0) > HA_LABELS_MAX - 1)
		ereport(ERROR,
				(errcode(ERRCODE_TOO_MANY_COLUMNS),
				 errmsg("an alert can't have more than %d labels", HA_LABELS_MAX - 1)));
	for (int i = 0; i < form->natts; i++)
	{
		const char *name = NameStr(TupleDescAttr(form, i)->attname);

		if (column_of(form, name) != i + 1 && strcmp(name, "?column?") != 0)
			ereport(ERROR,
					(errcode(ERRCODE_DUPLICATE_COLUMN), errmsg("two columns are named \"%s\"", name),
					 errhint("Give each label a name of its own, by AS.")));
	}
	for (int i = 0; i < rule->identified_by.count; i++)
	{
		int named = column_of(form, rule->identified_by.word[i]);

		if (named == 0 || named == column || named == since_column(form))
			ereport(ERROR,
					(errcode(ERRCODE_UNDEFINED_COLUMN),
					 errmsg("identified_by names \"%s\", which is no label of the query",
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
	return named;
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
		if (text != NULL && text[0] != '\0')
			add_label(rule, finding, ha_words_clip(SPI_fname(form, i), HA_FINDING_SIZE(label[0].name)),
					  ha_words_clip(text, HA_FINDING_SIZE(label[0].value)));
	}
	for (uint32 i = 0; i < finding->label_count; i++)
	{
		if (ha_finding_identifies(rule, finding->label[i].name))
			identity[count++] = finding->label[i];
	}
	finding->key = ha_alert_fingerprint(no_cluster, rule->name, identity, count);
	for (int i = 0; i < rule->label_count; i++)
		add_label(rule, finding, ha_words_clip(pstrdup(rule->label[i].name), HA_FINDING_SIZE(label[0].name)),
				  ha_words_clip(pstrdup(rule->label[i].value), HA_FINDING_SIZE(label[0].value)));
	qsort(finding->label, finding->label_count, sizeof(HaLabelText), compare_labels);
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
			outcome->why = "a value is NULL or NaN: an alert about that row neither begins nor ends";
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
		outcome->why = "its query returned no rows";
	if (SPI_processed == HA_FINDING_ROWS_READ_MAX)
	{
		outcome->partial = true;
		outcome->why = psprintf("only the first %d rows of the query are looked at", HA_FINDING_ROWS_READ_MAX);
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
	if ((rule->threshold > floor(rule->threshold) || (number > 0 && number < 1) || (number > 99.9 && number < 100)) &&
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
	char bytes[2 * HA_FINDING_SIZE(label[0].value)];
	HaText shown = ha_text(bytes, sizeof(bytes));

	if (value == NULL || strstr(rule->remedy, psprintf("{%s}", name)) == NULL)
		return false;
	ha_text_add_foreign(&shown, value, strlen(value));
	return strlen(value) + MAX_MULTIBYTE_CHAR_LEN >= HA_FINDING_SIZE(label[0].value) || strcmp(bytes, value) != 0;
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
		/* There its owner may have made a schema of that name. */
		if (strcmp(finding->label[i].name, "database") == 0 && strcmp(finding->label[i].value, ha_guc_database) != 0 &&
			strstr(remedy, "haops.") != NULL)
			remedy = psprintf("%s -- psql -d %s", remedy, ha_guc_database);
	}
	return strlen(remedy) < HA_FINDING_SIZE(remedy) ? remedy : "";
}
