/*
 * status_view.c: see status_view.h.
 */
#include <stdio.h>
#include <string.h>

#include "cli/status/status_view.h"

void
ha_status_lsn_text(HaLsn lsn, char text[32])
{
	if (lsn == 0)
		snprintf(text, 32, "-");
	else
		snprintf(text, 32, HA_LSN_FORMAT, HA_LSN_ARGS(lsn));
}

void
ha_status_address_text(const char *host, uint16_t port, char text[96])
{
	if (host[0] == '\0')
		snprintf(text, 96, "-");
	else
		snprintf(text, 96, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}
