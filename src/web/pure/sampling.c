/*
 * sampling.c: see sampling.h.
 */
#include <assert.h>
#include <string.h>

#include "web/pure/sampling.h"

#define US_PER_S (1000 * HA_US_PER_MS)

void
ha_sampling_query(const HaSampling *sampling, int major, HaText *text)
{
	for (const HaColumn *column = sampling->column; column->name != NULL; column++)
	{
		bool number = column->kind != HA_COLUMN_LABEL && column->kind < HA_COLUMN_PAGE;
		bool wrapped = column->kind == HA_COLUMN_WORDS;

		ha_text_add(text, column == sampling->column ? "SELECT (" : ", (");
		ha_text_add(text, wrapped ? "haops_internal.with_statements((" : "");
		ha_text_add(text, column->expression);
		ha_text_add(text, wrapped ? "), now())" : "");
		ha_text_add(text, number ? ")::float8" : ")::text");
	}
	ha_text_add(text, " FROM ");
	ha_text_add(text, major >= 17 && sampling->from_17 != NULL ? sampling->from_17 : sampling->from);
}

uint32_t
ha_sampling_columns(HaSampleId id)
{
	uint32_t count = 0;

	while (ha_sampling[id].column[count].name != NULL)
		count++;
	return count;
}

const char *
ha_sampling_cell(HaSampleId id, const HaSheetRow *row, const char *name)
{
	const HaColumn *column = ha_sampling[id].column;
	size_t i = 0;

	while (column[i].name != NULL && strcmp(column[i].name, name) != 0)
		i++;
	assert(column[i].name != NULL);
	return row->cell[i];
}

HaUs
ha_sampling_wait_us(const HaSampling *sampling, HaUs cpu_us)
{
	HaUs least_us = sampling->period_s * US_PER_S;
	bool large = sampling->period_s >= 60;
	HaUs most_us = large ? 3600 * US_PER_S : 3 * least_us;
	HaUs wait_us = cpu_us * (large ? 10000 : 1000);

	return wait_us < least_us ? least_us : wait_us > most_us ? most_us : wait_us;
}
