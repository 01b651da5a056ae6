/*
 * table.c: see table.h.
 */
#include "activity/table.h"

#include <stdlib.h>
#include <string.h>

#define STRING_BYTES_MAX ((size_t) 256 * 1024 * 1024)
#define MULTIPLIER UINT64_C(0x9E3779B97F4A7C15)

/* Open addressing, at most half full. */
typedef struct Slot
{
	uint32_t hash;
	uint32_t number; /* of the element, + 1; 0 = free */
} Slot;

/* An array with a hash index. */
typedef struct Set
{
	void *element;
	Slot *slot;
	uint32_t slots;
	uint32_t count;
} Set;

struct HaActivityTable
{
	HaActivityKind kind;
	Set strings;
	Set entries;
	size_t string_bytes;
};

static bool
make_room(Set *set, size_t element_size)
{
	uint32_t slots = set->slots > 0 ? set->slots * 2 : 64;
	Slot *slot;
	void *element;

	if (set->count < set->slots / 2)
		return set->count < HA_ACTIVITY_ROWS_MAX;
	slot = calloc(slots, sizeof(Slot));
	element = slot != NULL ? realloc(set->element, slots / 2 * element_size) : NULL;
	if (element == NULL)
	{
		free(slot);
		return false;
	}
	for (uint32_t i = 0; i < set->slots; i++)
	{
		uint32_t at = set->slot[i].hash;

		if (set->slot[i].number == 0)
			continue;
		while (slot[at & (slots - 1)].number != 0)
			at++;
		slot[at & (slots - 1)] = set->slot[i];
	}
	free(set->slot);
	*set = (Set){element, slot, slots, set->count};
	return true;
}

/* The next slot from *at on that is free or has this hash. */
static Slot *
probe(const Set *set, uint32_t hash, uint32_t *at)
{
	for (;;)
	{
		Slot *slot = &set->slot[(hash + (*at)++) & (set->slots - 1)];

		if (slot->number == 0 || slot->hash == hash)
			return slot;
	}
}

static uint64_t
mix(uint64_t hash, uint64_t value)
{
	hash = (hash ^ value) * MULTIPLIER;
	return hash ^ hash >> 32;
}

HaActivityTable *
ha_activity_table_new(HaActivityKind kind)
{
	HaActivityTable *table = calloc(1, sizeof(HaActivityTable));
	uint32_t empty;

	if (table == NULL || !ha_activity_table_intern(table, "", &empty))
	{
		ha_activity_table_free(table);
		return NULL;
	}
	table->kind = kind;
	return table;
}

void
ha_activity_table_free(HaActivityTable *table)
{
	if (table == NULL)
		return;
	for (uint32_t i = 0; i < table->strings.count; i++)
		free(((char **) table->strings.element)[i]);
	free(table->strings.element);
	free(table->strings.slot);
	free(table->entries.element);
	free(table->entries.slot);
	free(table);
}

bool
ha_activity_table_intern(HaActivityTable *table, const char *string, uint32_t *number)
{
	Set *set = &table->strings;
	uint64_t hash = 0;
	uint32_t at = 0;
	char **known;
	Slot *slot;

	if (table->string_bytes > STRING_BYTES_MAX || !make_room(set, sizeof(char *)))
		return false;
	known = set->element;
	for (const char *c = string; *c != '\0'; c++)
		hash = mix(hash, (unsigned char) *c);
	do
		slot = probe(set, (uint32_t) hash, &at);
	while (slot->number != 0 && strcmp(known[slot->number - 1], string) != 0);
	if (slot->number == 0)
	{
		known[set->count] = strdup(string);
		if (known[set->count] == NULL)
			return false;
		table->string_bytes += strlen(string);
		*slot = (Slot){(uint32_t) hash, ++set->count};
	}
	*number = slot->number - 1;
	return true;
}

static void
combine(const char *how, int64_t *value, const int64_t *other)
{
	bool replaces = false;

	for (int i = 0; how[i] != '\0'; i++)
	{
		if (how[i] != '+')
		{
			replaces = how[i] == '=' ? replaces : (other[i] < value[i]) == (how[i] == '<');
			value[i] = replaces ? other[i] : value[i];
		}
		else if (__builtin_add_overflow(value[i], other[i], &value[i]))
			value[i] = INT64_MAX;
	}
}

/* memcmp() is slower here: its wide loads have to wait for the narrow stores that have just filled the entry. */
static bool
has_same_key(const HaActivityEntry *a, const HaActivityEntry *b, uint32_t labels)
{
	uint32_t differences = a->id != b->id;

	for (uint32_t i = 0; i < labels; i++)
		differences |= a->label[i] ^ b->label[i];
	return differences == 0;
}

bool
ha_activity_table_add_entry(HaActivityTable *table, const HaActivityEntry *entry)
{
	const HaActivityLayout *layout = &ha_activity_layout[table->kind];
	Set *set = &table->entries;
	uint64_t hash = mix(0, (uint64_t) entry->id);
	uint32_t at = 0;
	HaActivityEntry *known;
	Slot *slot;

	if (!make_room(set, sizeof(HaActivityEntry)))
		return false;
	known = set->element;
	for (uint32_t i = 0; i < layout->labels; i++)
		hash = hash * MULTIPLIER + entry->label[i];
	hash = mix(hash, 0);
	do
		slot = probe(set, (uint32_t) hash, &at);
	while (slot->number != 0 && !has_same_key(&known[slot->number - 1], entry, layout->labels));
	if (slot->number != 0)
		combine(layout->combine, known[slot->number - 1].value, entry->value);
	else
	{
		known[set->count] = *entry;
		*slot = (Slot){(uint32_t) hash, ++set->count};
	}
	return true;
}

bool
ha_activity_table_add(HaActivityTable *table, const HaActivityRow *row)
{
	HaActivityEntry entry = {.id = row->id};

	for (uint32_t i = 0; i < ha_activity_layout[table->kind].labels; i++)
	{
		if (row->label[i] != NULL && !ha_activity_table_intern(table, row->label[i], &entry.label[i]))
			return false;
	}
	for (int i = 0; i < HA_ACTIVITY_VALUES_MAX; i++)
		entry.value[i] = row->value[i] > 0 ? row->value[i] : 0;
	return ha_activity_table_add_entry(table, &entry);
}

HaActivityKind
ha_activity_table_kind(const HaActivityTable *table)
{
	return table->kind;
}

uint32_t
ha_activity_table_count(const HaActivityTable *table)
{
	return table->entries.count;
}

const HaActivityEntry *
ha_activity_table_entry(const HaActivityTable *table, uint32_t index)
{
	return (const HaActivityEntry *) table->entries.element + index;
}

const char *const *
ha_activity_table_strings(const HaActivityTable *table, uint32_t *count)
{
	*count = table->strings.count;
	return table->strings.element;
}

HaActivityRow
ha_activity_table_row(const HaActivityTable *table, uint32_t index)
{
	const HaActivityEntry *entry = ha_activity_table_entry(table, index);
	HaActivityRow row = {.id = entry->id};

	for (int i = 0; i < HA_ACTIVITY_LABELS_MAX; i++)
		row.label[i] = ((char **) table->strings.element)[entry->label[i]];
	memcpy(row.value, entry->value, sizeof(row.value));
	return row;
}

/* Of equal ids, the greatest first value comes first: that is a statement's best text. */
static int
compare(const void *left, const void *right, void *by)
{
	const HaActivityEntry *a = left;
	const HaActivityEntry *b = right;
	int value = *(int *) by;

	if (value == HA_ACTIVITY_BY_ID && a->id != b->id)
		return a->id < b->id ? -1 : 1;
	value = value == HA_ACTIVITY_BY_ID ? 0 : value;
	return (a->value[value] < b->value[value]) - (a->value[value] > b->value[value]);
}

void
ha_activity_table_sort(HaActivityTable *table, int value)
{
	if (table->entries.count > 1)
		qsort_r(table->entries.element, table->entries.count, sizeof(HaActivityEntry), compare, &value);
}

bool
ha_activity_table_fold(HaActivityTable *table, int value, uint32_t count)
{
	Set old;
	bool ok = true;

	ha_activity_table_sort(table, value);
	old = table->entries;
	table->entries = (Set){0};
	for (uint32_t i = 0; ok && i < old.count; i++)
	{
		HaActivityEntry *entry = (HaActivityEntry *) old.element + i;

		entry->id = i < count ? entry->id : 0;
		ok = ha_activity_table_add_entry(table, entry);
	}
	free(old.element);
	free(old.slot);
	return ok;
}
