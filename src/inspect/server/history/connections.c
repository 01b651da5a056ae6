/*
 * connections.c: see connections.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/connections.h"

#include "inspect/server/history/writer.h"
#include "utils/hsearch.h"

/* Some applications put a process ID into their name. Beyond these limits only the database is kept. */
#define COUNTED_MAX 2000
#define RECORDED_MAX 30

typedef struct Key
{
	Oid database;
	Oid user;
	char application[NAMEDATALEN];
} Key;

typedef struct Counts
{
	Key key;
	uint64 sample; /* to which `connected` belongs */
	int64 connected;
	int64 value[HA_CONNECTION_IN_TRANSACTION_SECONDS + 1];
} Counts;

static HTAB *counts;

static Counts *
counts_of(const PgBackendStatus *status)
{
	HASHCTL control = {.keysize = sizeof(Key), .entrysize = sizeof(Counts)};
	Key key = {status->st_databaseid, status->st_userid};
	Counts *entry;
	bool found;

	if (counts == NULL)
		counts = hash_create("pg_haops connections", 32, &control, HASH_ELEM | HASH_BLOBS);
	strlcpy(key.application, status->st_appname, sizeof(key.application));
	if (hash_get_num_entries(counts) >= COUNTED_MAX && hash_search(counts, &key, HASH_FIND, NULL) == NULL)
		key = (Key){status->st_databaseid};
	entry = hash_search(counts, &key, HASH_ENTER, &found);
	if (!found)
		*entry = (Counts){.key = key};
	return entry;
}

void
ha_connections_sample(const HaBackends *backends, int seconds)
{
	static uint64 sample = 0;

	sample++;
	for (int i = 0; i < backends->count; i++)
	{
		const PgBackendStatus *status = backends->status[i];
		Counts *entry;

		if (status->st_backendType != B_BACKEND || !OidIsValid(status->st_databaseid))
			continue;
		entry = counts_of(status);
		entry->connected = entry->sample == sample ? entry->connected + 1 : 1;
		entry->sample = sample;
		entry->value[HA_CONNECTION_PEAK] = Max(entry->value[HA_CONNECTION_PEAK], entry->connected);
		entry->value[HA_CONNECTION_SECONDS] += seconds;
		if (status->st_state == STATE_RUNNING || status->st_state == STATE_FASTPATH)
			entry->value[HA_CONNECTION_ACTIVE_SECONDS] += seconds;
		if (status->st_state == STATE_IDLEINTRANSACTION || status->st_state == STATE_IDLEINTRANSACTION_ABORTED)
			entry->value[HA_CONNECTION_IN_TRANSACTION_SECONDS] += seconds;
	}
}

static int
greatest_first(const ListCell *a, const ListCell *b)
{
	const int64 *first = ((const Counts *) lfirst(a))->value;
	const int64 *second = ((const Counts *) lfirst(b))->value;
	int by = first[HA_CONNECTION_PEAK] != second[HA_CONNECTION_PEAK] ? HA_CONNECTION_PEAK : HA_CONNECTION_SECONDS;

	return (first[by] < second[by]) - (first[by] > second[by]);
}

static void
record(const Counts *entry, bool named)
{
	Oid database = entry->key.database;
	HaActivityRow row = {0};

	row.label[HA_LABEL_DATABASE] = ha_recorder_database(database);
	row.label[HA_LABEL_USER] = named ? ha_recorder_user(entry->key.user, database) : NULL;
	row.label[HA_CONNECTION_APPLICATION] = named ? entry->key.application : NULL;
	row.label[HA_CONNECTION_DATABASE_OID] = psprintf("%u", database);
	memcpy(row.value, entry->value, sizeof(entry->value));
	ha_recorder_row(HA_ACTIVITY_CONNECTIONS, &row);
}

void
ha_connections_record(void)
{
	List *entries = NIL;
	HASH_SEQ_STATUS seq;
	Counts *entry;

	if (counts == NULL)
		return;
	hash_seq_init(&seq, counts);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		if (!ha_session_is_ours(entry->key.application, entry->key.user))
			entries = lappend(entries, entry);
	}
	list_sort(entries, greatest_first);
	for (int i = 0; i < list_length(entries); i++)
		record(list_nth(entries, i), i < RECORDED_MAX);
	hash_destroy(counts);
	counts = NULL;
}
