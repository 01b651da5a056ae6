/*
 * renamed.c: see renamed.h.
 */
#include <string.h>

#include "pgtools/pure/ledger.h"
#include "pgtools/pure/renamed.h"

/* No new name is more than this many times as long as its old one. */
#define GROWTH_MAX 3

const HaRenamed ha_renamed[] = {{"pg_haops.promise", "pg_haops.election_timeout"},
								{"pg_haops.beat", "pg_haops.heartbeat_interval"},
								{NULL, NULL}};

const HaRenamed *
ha_renamed_find(HaSpan name)
{
	for (const HaRenamed *renamed = ha_renamed; renamed->old_name != NULL; renamed++)
	{
		if (ha_conf_is(name, renamed->old_name))
			return renamed;
	}
	return NULL;
}

size_t
ha_renamed_size(const char *text)
{
	return GROWTH_MAX * strlen(text) + 1;
}

static char *
append(char *to, const char *from, size_t count)
{
	memcpy(to, from, count);
	return to + count;
}

/* Each part of the text begins with a name at most, and ends after one of the separators. */
static void
rename_parts(const char *text, const char *separators, char *result)
{
	while (*text != '\0')
	{
		const char *end = text + strcspn(text, separators);
		HaSpan name = ha_conf_name((HaSpan){text, (int) (end - text)});
		const HaRenamed *renamed = ha_renamed_find(name);

		if (renamed != NULL)
		{
			result = append(result, text, (size_t) (name.at - text));
			result = append(result, renamed->new_name, strlen(renamed->new_name));
			text = name.at + name.length;
		}
		if (*end != '\0')
			end++;
		result = append(result, text, (size_t) (end - text));
		text = end;
	}
	*result = '\0';
}

void
ha_renamed_in_file(const char *text, char *result)
{
	rename_parts(text, "\n", result);
}

/* The history is the end of the file, and has the oldest change last. The result is false if it is empty. */
static bool
drop_oldest_change(char *ledger)
{
	const char *rest = ledger;
	const char *oldest = NULL;
	int version = -1;

	for (HaLedgerEntry entry; ha_ledger_next_entry(&rest, &entry); version = entry.version)
	{
		if (entry.version != version)
			oldest = entry.stamp.at;
	}
	if (oldest == NULL)
		return false;
	while (oldest > ledger && oldest[-1] != '\n')
		oldest--;
	ledger[oldest - ledger] = '\0';
	return true;
}

void
ha_renamed_in_ledger(const char *ledger, char *result)
{
	rename_parts(ledger, "\t\n", result);
	while (strlen(result) >= HA_LEDGER_SIZE && drop_oldest_change(result))
		;
}
