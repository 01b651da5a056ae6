/*
 * sheet_metric.c: see sheet_metric.h.
 */
#include <string.h>

#include "web/pure/sheet_metric.h"

#define US_PER_S 1e6
#define NAME_BYTES_MAX 255
#define LINE_SIZE 8192
#define ROOM_KEPT (16 * 1024) /* for the heads of all families, and what follows them */

/* name, help; of the sampler itself */
#define OWN(X) \
	X(pg_up, "1 while the sampler can query the server.") \
	X(pg_exporter_last_scrape_error, "1 if the latest attempt to take any sample failed.") \
	X(pg_exporter_last_scrape_duration_seconds, "Total duration of the latest samples.") \
	X(haops_series_dropped, "Series that were dropped because of size limits.") \
	X(haops_sample_age_seconds, "Time since the `sample` was taken.")

#define OWN_HEAD(name, help) static const char head_of_##name[] = "# HELP " #name " " help "\n# TYPE " #name " gauge\n";
OWN(OWN_HEAD)

static const char *const type_name[] = {
	[HA_COLUMN_GAUGE] = "gauge", [HA_COLUMN_COUNTER] = "counter", [HA_COLUMN_UNTYPED] = "untyped",
	[HA_COLUMN_PAGE] = NULL,	 [HA_COLUMN_WORDS] = NULL,
};

/* A backslash of the name is doubled, so that it differs from the one that stands for an invalid byte. */
static void
add_label(HaText *line, const char *name)
{
	char bytes[4 * NAME_BYTES_MAX + 1];
	HaText shown = ha_text(bytes, sizeof(bytes));

	for (size_t length; *name != '\0'; name += length + (name[length] != '\0'))
	{
		length = strcspn(name, "\\");
		ha_text_add_foreign(&shown, name, length);
		ha_text_add(&shown, name[length] != '\0' ? "\\\\" : "");
	}
	for (char *from = bytes; *from != '\0';)
	{
		size_t length = strcspn(from, "\\\"");
		char special = from[length];

		from[length] = '\0';
		ha_text_add(line, from);
		ha_text_add(line, special == '"' ? "\\\"" : special != '\0' ? "\\\\" : "");
		from += length + (special != '\0');
	}
}

/* Returns how many series had no room. */
static uint32_t
write_family(const HaColumn *columns, const HaColumn *metric, const HaSheet *sheet, HaText *text)
{
	HaSheetRow row = {0};
	uint32_t dropped = sheet->dropped;

	ha_text_format(text, "# HELP %s %s\n# TYPE %s %s\n", metric->name, metric->help, metric->name,
				   type_name[metric->kind]);
	while (ha_sheet_next(sheet, &row))
	{
		char bytes[LINE_SIZE];
		HaText line = ha_text(bytes, sizeof(bytes));

		if (row.cell[metric - columns][0] == '\0')
			continue;
		ha_text_add(&line, metric->name);
		for (const HaColumn *label = columns; label->kind == HA_COLUMN_LABEL; label++)
		{
			ha_text_add(&line, label == columns ? "{" : "\",");
			ha_text_add(&line, label->name);
			ha_text_add(&line, "=\"");
			add_label(&line, row.cell[label - columns]);
		}
		ha_text_add(&line, columns->kind == HA_COLUMN_LABEL ? "\"} " : " ");
		ha_text_add(&line, row.cell[metric - columns]);
		ha_text_add(&line, "\n");
		if (line.cut || text->length + line.length + ROOM_KEPT > text->size)
			dropped++;
		else
			ha_text_add(text, bytes);
	}
	return dropped;
}

/* The small ones first: where room runs out, with very many databases, it must not be that of slots, lag and alerts. */
static void
order_by_size(const HaSheet sheet[HA_SAMPLE_COUNT], int order[HA_SAMPLE_COUNT])
{
	for (int id = 0; id < HA_SAMPLE_COUNT; id++)
	{
		int place = id;

		for (; place > 0 && sheet[order[place - 1]].bytes > sheet[id].bytes; place--)
			order[place] = order[place - 1];
		order[place] = id;
	}
}

void
ha_sheet_metric_write(const HaSheet sheet[HA_SAMPLE_COUNT], HaUs now_us, HaText *text)
{
	uint32_t dropped = 0;
	HaUs took_us = 0;
	bool failed = false;
	int order[HA_SAMPLE_COUNT];

	order_by_size(sheet, order);
	for (int i = 0; i < HA_SAMPLE_COUNT; i++)
	{
		int id = order[i];
		const HaColumn *columns = ha_sampling[id].column;

		failed = failed || sheet[id].failed;
		took_us += sheet[id].took_us;
		for (const HaColumn *metric = columns; metric->name != NULL; metric++)
		{
			if (type_name[metric->kind] != NULL && ha_sheet_is_current(&sheet[id], now_us))
				dropped += write_family(columns, metric, &sheet[id], text);
		}
	}
	ha_text_format(text, "%spg_up %d\n", head_of_pg_up, ha_sheet_is_current(&sheet[HA_SAMPLE_LOAD], now_us));
	ha_text_format(text, "%spg_exporter_last_scrape_error %d\n", head_of_pg_exporter_last_scrape_error, failed);
	ha_text_format(text, "%spg_exporter_last_scrape_duration_seconds %g\n",
				   head_of_pg_exporter_last_scrape_duration_seconds, took_us / US_PER_S);
	ha_text_format(text, "%shaops_series_dropped %u\n", head_of_haops_series_dropped, dropped);
	ha_text_add(text, head_of_haops_sample_age_seconds);
	for (int id = 0; id < HA_SAMPLE_COUNT; id++)
	{
		if (sheet[id].taken_us != 0)
			ha_text_format(text, "haops_sample_age_seconds{sample=\"%s\"} %.3f\n", ha_sampling[id].name,
						   (now_us - sheet[id].taken_us) / US_PER_S);
	}
}

static void
describe_sample(const HaSampling *sampling, HaText *text)
{
	for (const HaColumn *metric = sampling->column; metric->name != NULL; metric++)
	{
		if (type_name[metric->kind] == NULL)
			continue;
		ha_text_format(text, "| `%s` | %s |", metric->name, type_name[metric->kind]);
		for (const HaColumn *label = sampling->column; label->kind == HA_COLUMN_LABEL; label++)
			ha_text_format(text, "%s %s", label == sampling->column ? "" : ",", label->name);
		ha_text_format(text, " | %s, %u s | %s |\n", sampling->name, sampling->period_s, metric->help);
	}
}

void
ha_sheet_metric_describe(HaText *text)
{
	ha_text_add(text,
				"\n## From samples\n\n"
				"| name | type | labels | sample, period | meaning |\n| --- | --- | --- | --- | --- |\n");
#define OWN_ROW(name, help) ha_text_add(text, "| `" #name "` | gauge | | | " help " |\n");
	OWN(OWN_ROW)
	for (int id = 0; id < HA_SAMPLE_COUNT; id++)
		describe_sample(&ha_sampling[id], text);
}
