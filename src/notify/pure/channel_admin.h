/*
 * channel_admin.h: what `pg_haops channel` and a server say to each other.
 *
 * Like the other questions of members, it needs no extension and works on a standby: the program sets
 * HA_CHANNEL_REQUEST to "VERB NAME DATA", and sends HA_CHANNEL_REPLY_SQL alone.
 *
 *	list			a line for each channel: name, type, state, last answer; separated by tabs
 *	read NAME		"+" and the file in hexadecimal; empty if there is none
 *	pad				HA_CHANNEL_FILE_MAX random bytes in hexadecimal
 *	write NAME DATA	DATA is the file XOR that pad, in hexadecimal
 *	remove NAME
 *	test NAME		"+" if it was delivered, else "-"; and the receiver's answer
 *
 * Statements get into logs, pg_stat_activity and the history; results do not. A pad is used once and stored nowhere, so
 * these records reveal nothing but the file's length.
 */
#ifndef HA_NOTIFY_PURE_CHANNEL_ADMIN_H
#define HA_NOTIFY_PURE_CHANNEL_ADMIN_H

#include <string.h>

#include "notify/pure/notification.h"

#define HA_CHANNEL_FILE_MAX 16384
#define HA_CHANNEL_REQUEST "haops_channel.request"
#define HA_CHANNEL_REPLY "pg_haops.shown_channel_reply"
#define HA_CHANNEL_REPLY_SQL "SELECT pg_catalog.current_setting('" HA_CHANNEL_REPLY "')" /* SHOW would run twice */

/* A standby of the largest cluster waits this long for its turn at DingTalk, and for the answer. */
#define HA_CHANNEL_TEST_LIMIT_US (150 * HA_SECOND_US)

static inline bool
ha_channel_is_name(const char *text)
{
	size_t length = strlen(text);

	return length > 0 && length < HA_CHANNEL_NAME_SIZE && text[0] != '-' &&
		strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_-") == length;
}

#endif
