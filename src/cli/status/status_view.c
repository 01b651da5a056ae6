/*
 * status_view.c: see status_view.h.
 */
#include <stdio.h>
#include <string.h>
#include <string.h>

#include "cli/status/status_view.h"

void
ha_status_lsn_text(HaLsn lsn, char text[32])
{
	if (lsn == 0)
		snprintf(text, 32, "-");
	else
		snprintf(text, 32, "%X/%X", (unsigned) (lsn >> 32), (unsigned) lsn);
}

void
ha_status_address_text(const char *host, uint16_t port, char text[96])
{
	if (host[0] == '\0')
		snprintf(text, 96, "-");
	else
		snprintf(text, 96, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}

const char *
ha_status_reason(const HaStatusView *view, const HaMember *member, const HaMemberRow *row)
{
	/* Without a leader only a member itself knows. */
	if (row->well || row->summary == NULL || (!view->has_leader && !ha_set_has(view->heard, member->id)))
		return NULL;
	if (strcmp(row->state, "silent") == 0 && (row->summary->blocks & HA_BLOCK_BEING_COPIED)) /* its last word is old */
		return NULL;
	return ha_members_reason(row->summary, (HaEventLog){.count = view->event_count, .record = view->event});
}
