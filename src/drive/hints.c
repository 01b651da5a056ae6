/*
 * hints.c: see hints.h.
 */
#include "drive/hints.h"

#include <stdio.h>
#include <string.h>

#include "drive/waldump.h"

typedef struct Search
{
	unsigned next_xid; /* of the common checkpoint; 0 = not known, and every transaction may be older */
	unsigned found;	   /* an older one whose end is discarded; 0 = none */
} Search;

static void
hear(void *self, const char *line)
{
	Search *search = self;
	const char *checkpoint = strstr(line, "desc: CHECKPOINT_") != NULL ? strstr(line, "; xid ") : NULL;
	const char *end = strstr(line, "desc: ");
	const char *own = strstr(line, "tx: ");
	unsigned xid;

	if (checkpoint != NULL && sscanf(checkpoint, "; xid %*u:%u", &xid) == 1)
		search->next_xid = xid;
	if (end == NULL || own == NULL)
		return;
	/* The next leader still has a prepared transaction, and may decide it the other way. */
	if (sscanf(end, "desc: COMMIT_PREPARED %u", &xid) != 1 && sscanf(end, "desc: ABORT_PREPARED %u", &xid) != 1 &&
		(strstr(end, "desc: COMMIT ") == NULL || sscanf(own, "tx: %u", &xid) != 1))
		return;
	if (search->next_xid == 0 || (int32_t) (xid - search->next_xid) < 0)
		search->found = xid;
}

/* The history may name timelines that were never received. */
static bool
read_wal(const HaWaldump *dump, HaTli tli, HaLsn from, const char *option, HaFault *fault)
{
	HaFault why = {.text = ""};

	return ha_waldump_read(dump, tli, from, option, &why) || why.lasting || ha_fault(fault, NULL, "%s", why.text);
}

bool
ha_hints_check(const HaLocal *local, const char *directory, uint32_t segment_bytes, const HaHard *hard,
			   const HaDivergence *divergence, HaFault *fault)
{
	const HaHistoryEntry *first = ha_history_at(&hard->history, divergence->checkpoint + 1);
	const HaHistoryEntry *end = hard->history.entry + hard->history.count;
	Search search = {.next_xid = 0};
	const HaWaldump dump = {local->programs, directory, segment_bytes, hear, &search};
	bool ok = true;

	/* The primary that wrote the checkpoint has had no dirty page from before it since. */
	if (first != NULL && first->term != 0 && first->term == hard->led_term)
		return true;
	if (first == NULL)
		first = hard->history.entry;
	for (const HaHistoryEntry *entry = first; ok && entry < end && search.next_xid == 0; entry++)
		ok = read_wal(&dump, entry->tli, divergence->checkpoint, "--limit=1", fault);
	for (const HaHistoryEntry *entry = first; ok && entry < end; entry++)
	{
		if (entry + 1 == end || entry[1].start > divergence->fork)
			ok = read_wal(&dump, entry->tli, entry->start > divergence->fork ? entry->start : divergence->fork,
						  "--rmgr=Transaction", fault);
	}
	return ok &&
		(search.found == 0 ||
		 ha_fault_lasting(fault, NULL,
						  "the end of transaction %u is discarded, and pages that no rewind repairs may tell of it",
						  search.found));
}
