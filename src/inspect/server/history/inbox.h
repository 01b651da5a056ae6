/*
 * inbox.h: how backends tell the sampler of their errors and their DDL.
 *
 * A backend never waits and takes no lock, because it may be handling an error. Equal reports share a slot, so a flood
 * of one error costs one atomic operation for each. When all slots are taken, reports are only counted.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_INBOX_H
#define HA_INSPECT_SERVER_HISTORY_INBOX_H

#include "runtime/server/compat.h"

#include "activity/pure/kind.h"
#include "runtime/server/shmem.h"
#include "activity/pure/redact.h"

#define HA_INBOX_SLOTS 128
#define HA_INBOX_TEXT_SIZE 2000

/* The texts have no constants. They are in the encoding of the database, and may be cut within a character. */
typedef struct HaInboxEntry
{
	HaActivityKind kind;
	int sqlerrcode;
	Oid database; /* The OIDs are invalid after a failed login; the names that it sent are used then. */
	Oid user;
	int64 id;
	int64 other_id; /* 0 = there is no other statement */
	bool has_query_id;
	bool in_recovery;
	char database_name[NAMEDATALEN];
	char user_name[NAMEDATALEN];
	char application[NAMEDATALEN];
	char message[256];
	char scope[2]; /* These two are the labels of DDL. */
	char tables[96];

	/* Reports are equal if everything above this line is. */
	int64 at_ms;
	char text[HA_INBOX_TEXT_SIZE];
	char other_text[HA_INBOX_TEXT_SIZE];
} HaInboxEntry;

#define HA_INBOX_KEY_SIZE offsetof(HaInboxEntry, at_ms)

extern const HaShmemPart ha_inbox_shmem_part;

/* Is this process a client's backend whose reports are wanted? */
extern bool ha_inbox_is_open(void);

/* Describes this session and the statement, which may be NULL. Only a query is known by its query id. */
extern void ha_inbox_describe(HaInboxEntry *report, HaActivityKind kind, const char *statement, HaRedaction known);

/* The text of a statement as an entry has it. */
extern void ha_inbox_redact(const char *statement, HaRedaction known, char text[HA_INBOX_TEXT_SIZE]);

/* The id of a statement that has no query id. */
extern int64 ha_inbox_text_id(const char *redacted);

extern void ha_inbox_put(const HaInboxEntry *report);

/* Of the sampler: empties a slot, and returns how many reports it held. */
extern int64 ha_inbox_take(int slot, HaInboxEntry *report);

/* Of the sampler: the errors that have found no slot since the last call. */
extern int64 ha_inbox_take_lost(void);

#endif
