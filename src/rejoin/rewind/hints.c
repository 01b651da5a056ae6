/*
 * hints.c: see hints.h.
 */
#include "rejoin/rewind/hints.h"

#include <stdio.h>
#include <string.h>

#include "pgtools/waldump.h"

typedef struct Search
{
	const HaHints *hints;
	HaLsn fork;
	HaLsn redo;			 /* of the common checkpoint */
	unsigned next_xid;	 /* of the same; 0 = not known, and every transaction may be older */
	unsigned oldest_xid; /* none before this one was open at the fork; 0 = none that is older than the checkpoint */
	unsigned ended_xid;	 /* an older one whose end is discarded; 0 = none */
	HaLsn promoted;		 /* where the last timeline begins */
	bool pruned;		 /* between the fork and there */
	bool committed;		 /* the same */
	bool deleted;		 /* or updated, between the checkpoint and there */
	void (*hear)(void *self, const char *line); /* for the records of the present reading */
	char unknown[128];							/* the first record that could not be read; empty = none */
} Search;

/* What follows the words in a line of pg_waldump; empty when they are not there. */
static const char *
after(const char *line, const char *words)
{
	const char *at = strstr(line, words);

	return at != NULL ? at + strlen(words) : "";
}

static HaLsn
lsn_after(const char *line, const char *words)
{
	unsigned high;
	unsigned low;

	return sscanf(after(line, words), "%8X/%8X", &high, &low) == 2 ? (HaLsn) high << 32 | low : 0;
}

static void
note_unknown(Search *search, const char *line)
{
	const char *record = after(line, "desc: ");

	if (search->unknown[0] == '\0')
		snprintf(search->unknown, sizeof(search->unknown), "%.20s %.100s", line, record);
}

/* The record types of PostgreSQL 15 to 19 in the resource managers that are read. */
static bool
is_known_type(const char *record)
{
	static const char known[] =
		" COMMIT PREPARE ABORT COMMIT_PREPARED ABORT_PREPARED ASSIGNMENT INVALIDATION"
		" INSERT DELETE UPDATE HOT_UPDATE TRUNCATE HEAP_CONFIRM LOCK INPLACE"
		" PRUNE PRUNE_ON_ACCESS PRUNE_VACUUM_SCAN PRUNE_VACUUM_CLEANUP VACUUM FREEZE_PAGE VISIBLE MULTI_INSERT"
		" LOCK_UPDATED NEW_CID REWRITE"
		" RUNNING_XACTS INVALIDATIONS ";
	char word[40];

	snprintf(word, sizeof(word), " %.*s ", (int) strcspn(record, " +,"), record);
	return strstr(known, word) != NULL;
}

/* A record that is not understood may be one that forbids the rewind. */
static void
hear_record(void *self, const char *line)
{
	Search *search = self;

	if (strncmp(line, "rmgr: ", strlen("rmgr: ")) != 0)
		return;
	if (!is_known_type(after(line, "desc: ")) || lsn_after(line, "lsn: ") == 0)
		note_unknown(search, line);
	search->hear(search, line);
}

static bool
is_older(const Search *search, unsigned xid)
{
	return xid != 0 && (search->next_xid == 0 || (int32_t) (xid - search->next_xid) < 0);
}

static void
hear_checkpoint(void *self, const char *line)
{
	Search *search = self;
	const char *record = after(line, "desc: CHECKPOINT_");

	if (search->next_xid == 0 && sscanf(after(record, "; xid "), "%*u:%u", &search->next_xid) == 1 &&
		sscanf(after(record, "oldest running xid "), "%u", &search->oldest_xid) == 1)
		search->redo = lsn_after(record, "redo ");
}

static void
hear_running(void *self, const char *line)
{
	Search *search = self;
	unsigned xid;

	if (strstr(line, "desc: RUNNING_XACTS") == NULL)
		return;
	if (sscanf(after(line, "oldestRunningXid "), "%u", &xid) != 1)
		note_unknown(search, line);
	else if (lsn_after(line, "lsn: ") < search->fork)
		search->oldest_xid = xid;
}

/* The next leader still has a prepared transaction, and may decide it the other way. */
static void
hear_end(void *self, const char *line)
{
	Search *search = self;
	const char *record = after(line, "desc: ");
	bool commits = strncmp(record, "COMMIT ", 7) == 0;
	bool prepared = strncmp(record, "COMMIT_PREPARED ", 16) == 0 || strncmp(record, "ABORT_PREPARED ", 15) == 0;
	unsigned xid = 0;

	if ((commits || prepared) && sscanf(after(line, commits ? "tx: " : "_PREPARED "), "%u", &xid) != 1)
		note_unknown(search, line);
	if (is_older(search, xid))
		search->ended_xid = xid;
	search->committed |= strncmp(record, "COMMIT", 6) == 0 && lsn_after(line, "lsn: ") < search->promoted;
}

static void
hear_delete(void *self, const char *line)
{
	Search *search = self;

	search->deleted |= (strstr(line, "desc: DELETE") != NULL || strstr(line, "desc: UPDATE") != NULL) &&
		lsn_after(line, "lsn: ") < search->promoted;
}

static void
hear_prune(void *self, const char *line)
{
	Search *search = self;

	search->pruned |= strstr(line, "desc: PRUNE") != NULL && lsn_after(line, "lsn: ") < search->promoted;
}

static bool
read_wal(Search *search, HaLsn from, const char *option, void (*hear)(void *, const char *), HaFault *fault)
{
	const HaHints *hints = search->hints;
	const HaWaldump dump = {hints->local->programs, hints->directory, hints->segment_bytes, hear_record, search};

	search->hear = hear;

	/* pg_rewind has read what was replayed; the history may name timelines that were never received. */
	return ha_waldump_follow(&dump, &hints->hard->history, from, 0, option, fault);
}

bool
ha_hints_check(const HaHints *hints, const HaDivergence *divergence, HaFault *fault)
{
	const HaHistoryEntry *last = ha_history_at(&hints->hard->history, UINT64_MAX);
	const HaHistoryEntry *leaders = ha_history_at(hints->leader, divergence->fork + 1);
	bool goes_on = leaders == NULL || leaders->tli == divergence->tli;
	Search search = {.hints = hints, .fork = divergence->fork, .promoted = last != NULL ? last->start : 0};

	/* The primary that wrote the checkpoint has had no dirty page from before it since, and no page of another member.
	 */
	if (last != NULL && last->start <= divergence->checkpoint && last->term != 0 && last->term == hints->hard->led_term)
		return true;
	if (!read_wal(&search, divergence->checkpoint, "--limit=1", hear_checkpoint, fault))
		return false;
	if (search.redo == 0)
		return ha_fault_lasting(fault, NULL, "could not read the last common checkpoint in the output of pg_waldump");

	/* That reading also shows the first record of each later timeline, whose type does not matter. */
	search.unknown[0] = '\0';
	if (!read_wal(&search, search.fork, "--rmgr=Transaction", hear_end, fault) ||
		(search.committed && !read_wal(&search, search.redo, "--rmgr=Heap", hear_delete, fault)) ||
		(goes_on && !read_wal(&search, search.redo, "--rmgr=Standby", hear_running, fault)) ||
		(search.promoted > search.fork && !read_wal(&search, search.fork, "--rmgr=Heap2", hear_prune, fault)))
		return false;
	if (search.unknown[0] != '\0')
		return ha_fault_lasting(fault, NULL, "a rewind may be unsafe, because pg_waldump shows an unknown record: %s",
								search.unknown);
	if (goes_on && is_older(&search, search.oldest_xid))
		search.ended_xid = search.oldest_xid;
	if (search.pruned || search.deleted)
		return ha_fault_lasting(fault, NULL,
								"a rewind is unsafe: the diverged WAL removes rows, and pg_rewind cannot repair "
								"index entries that may be marked dead as a result");
	return search.ended_xid == 0 ||
		ha_fault_lasting(fault, NULL,
						 "a rewind is unsafe: the outcome of transaction %u would be discarded, and pg_rewind "
						 "cannot repair hint bits that may record it",
						 search.ended_xid);
}
