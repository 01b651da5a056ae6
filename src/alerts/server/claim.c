/*
 * claim.c: see claim.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/claim.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/namespace.h"
#include "common/clock.h"
#include "lib/stringinfo.h"
#include "mb/pg_wchar.h"
#include "notify/server/shmem.h"
#include "runtime/server/monitor_query.h"
#include "notify/server/outgoing.h"
#include "runtime/server/shmem.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#define QUERY_LIMIT_MS 5000
#define REST_MS 60000
#define STANDBY_US (3000 * HA_US_PER_MS)
#define STANDBY_AGAIN_MS 10

static HaOutgoing *
outgoing_of(const char *channel)
{
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		if (pg_atomic_read_u32(&ha_notify_shmem->outgoing[i].state) != HA_OUTGOING_FREE &&
			strcmp(ha_notify_shmem->outgoing[i].channel, channel) == 0)
			return &ha_notify_shmem->outgoing[i];
	}
	return NULL;
}

static HaOutgoing *
free_outgoing(void)
{
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		if (pg_atomic_read_u32(&ha_notify_shmem->outgoing[i].state) == HA_OUTGOING_FREE)
			return &ha_notify_shmem->outgoing[i];
	}
	return NULL;
}

void
ha_alert_reclaim(void)
{
	StringInfoData numbers;

	initStringInfo(&numbers);
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		HaOutgoing *outgoing = &ha_notify_shmem->outgoing[i];

		if (pg_atomic_read_u32(&outgoing->state) != HA_OUTGOING_FREE)
			appendStringInfo(&numbers, "%s" INT64_FORMAT, numbers.len > 0 ? "," : "", outgoing->number);
	}
	(void) ha_monitor_query(psprintf("SELECT haops_internal.alert_reclaim('{%s}')", numbers.data), 0, NULL,
							QUERY_LIMIT_MS);
}

/* ---- Claims ---- */

/* The failing channels of which this one is the fallback. */
static char *
channels_through(const HaChannelViews *views, const HaChannelView *through)
{
	StringInfoData names;

	initStringInfo(&names);
	appendStringInfoChar(&names, '{');
	for (uint32 i = 0; i < views->count; i++)
	{
		const HaChannelView *channel = &views->channel[i];

		if (!channel->gave_up || strcmp(channel->fallback, through->name) != 0)
			continue;
		appendStringInfo(&names, "%s\"%s\"", names.len > 1 ? "," : "", channel->name);
	}
	appendStringInfoChar(&names, '}');
	return names.data;
}

/*
 * Messages are in UTF-8. A database in SQL_ASCII may have any bytes, and another one some that have no equivalent: an
 * error for them would stop all alerts, so each becomes a question mark.
 */
static char *
in_utf8(char *text)
{
	int from = GetDatabaseEncoding();
	int left = (int) strlen(text);
	char *converted = palloc((Size) left * MAX_CONVERSION_GROWTH + 1);
	char *to = converted;
	Oid conversion;

	ha_monitor_begin();
	conversion = from != PG_UTF8 && from != PG_SQL_ASCII ? FindDefaultConversionProc(from, PG_UTF8) : InvalidOid;
	while (left > 0)
	{
		int good = OidIsValid(conversion) ?
			pg_do_encoding_conversion_buf(conversion, from, PG_UTF8, (unsigned char *) text, left, (unsigned char *) to,
										  left * MAX_CONVERSION_GROWTH + 1, true) :
			pg_encoding_verifymbstr(PG_UTF8, text, left);

		if (!OidIsValid(conversion))
			strlcpy(to, text, good + 1);
		to += strlen(to);
		to += strlcpy(to, good < left ? "?" : "", 2);
		text += good + 1;
		left -= good + 1;
	}
	ha_monitor_commit();
	return converted;
}

static void
record(int64 number, uint32 told, bool taken, const char *answer, const char *node)
{
	char number_text[24];
	char told_text[12];

	snprintf(number_text, sizeof(number_text), INT64_FORMAT, number);
	snprintf(told_text, sizeof(told_text), "%u", told);
	/* The receiver's words are UTF-8, and the database may not be. */
	for (char *c = (char *) (answer = pstrdup(answer)); *c != '\0'; c++)
		*c = IS_HIGHBIT_SET(*c) && GetDatabaseEncoding() != PG_UTF8 ? '?' : *c;
	(void) ha_monitor_query("SELECT haops_internal.alert_answered($1::bigint, $2::integer, $3::boolean, $4, $5)", 5,
							(const char *const[]){number_text, told_text, taken ? "true" : "false", answer, node},
							QUERY_LIMIT_MS);
}

/* The next message, with at most `most` notifications; NULL = none is due. */
static char *
claimed(const char *channels, const char *through, int64 number, int most)
{
	char number_text[24];
	char most_text[12];
	char *json;

	snprintf(number_text, sizeof(number_text), INT64_FORMAT, number);
	snprintf(most_text, sizeof(most_text), "%d", most);
	json = ha_monitor_query("SELECT haops_internal.alert_claim($1::text[], $2, $3::bigint, $4::integer)", 4,
							(const char *const[]){channels, through, number_text, most_text}, QUERY_LIMIT_MS);
	return json != NULL ? in_utf8(json) : NULL;
}

static void
claim(HaOutgoing *outgoing, const char *channels, const char *through, const char *node)
{
	int64 number = GetCurrentTimestamp();
	int most = HA_NOTIFICATIONS_MAX;
	char *json = claimed(channels, through, number, most);

	while (json != NULL && strlen(json) >= sizeof(outgoing->json) && most > 1)
	{
		record(number, 0, false, "the message was too long, and is being sent in parts", node);
		most /= 2;
		json = claimed(channels, through, ++number, most);
	}
	if (json == NULL)
		return;
	outgoing->number = number;
	outgoing->length = (uint32) strlcpy(outgoing->json, json, sizeof(outgoing->json));
	strlcpy(outgoing->channel, through, sizeof(outgoing->channel));
	outgoing->told = 0;
	outgoing->answer[0] = '\0';
	pg_write_barrier();
	pg_atomic_write_u32(&outgoing->state, HA_OUTGOING_READY);
	ha_shmem_wake(&ha_shmem->sender_proc);
}

/* Has a member that streams flushed the WAL up to there? True, too, when none streams. Any role can lock the view. */
static bool
is_replicated(XLogRecPtr lsn)
{
	return ha_monitor_query(psprintf("SELECT 1 FROM pg_get_replication_slots() WHERE active AND plugin IS NULL AND"
									 " starts_with(slot_name, 'pg_haops_') HAVING max(restart_lsn) < '%X/%X'",
									 LSN_FORMAT_ARGS(lsn)),
							0, NULL, QUERY_LIMIT_MS) == NULL;
}

/*
 * Only a next leader that has an alert can end it. But alerts must get out when replication hangs: so this waits for a
 * moment, and not again while the standbys are still behind where it has given up.
 */
static void
await_standby(void)
{
	static XLogRecPtr missed = InvalidXLogRecPtr;
	XLogRecPtr written = GetFlushRecPtr(NULL);
	HaUs until_us = ha_clock_boot_us() + STANDBY_US;

	if (missed != InvalidXLogRecPtr && !is_replicated(missed))
		return;
	missed = InvalidXLogRecPtr;
	while (missed == InvalidXLogRecPtr && !is_replicated(written))
	{
		missed = ha_clock_boot_us() >= until_us ? written : InvalidXLogRecPtr;
		(void) WaitLatch(MyLatch, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, STANDBY_AGAIN_MS, PG_WAIT_EXTENSION);
		CHECK_FOR_INTERRUPTS();
	}
}

/* The channels with notifications that are due, as {a,b}; NULL = none. */
static char *
channels_waiting(void)
{
	return ha_monitor_read("SELECT array_agg(DISTINCT d.channel) FROM haops_internal.alert_due d", 0, NULL,
						   QUERY_LIMIT_MS);
}

static void
record_answers(const char *node)
{
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		HaOutgoing *outgoing = &ha_notify_shmem->outgoing[i];

		if (pg_atomic_read_u32(&outgoing->state) != HA_OUTGOING_DONE)
			continue;
		pg_read_barrier();
		record(outgoing->number, outgoing->told, outgoing->verdict == HA_VERDICT_DELIVERED, outgoing->answer, node);
		pg_atomic_write_u32(&outgoing->state, HA_OUTGOING_FREE);
	}
}

bool
ha_alert_is_sending(void)
{
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		if (pg_atomic_read_u32(&ha_notify_shmem->outgoing[i].state) != HA_OUTGOING_FREE)
			return true;
	}
	return false;
}

int
ha_alert_claim(const char *node)
{
	HaChannelViews *views = palloc0(sizeof(HaChannelViews));
	HaUs now_us = ha_clock_now().boot_us;
	HaUs wait_us = (HaUs) REST_MS * HA_US_PER_MS;

	record_answers(node);
	if (channels_waiting() == NULL)
		return -1;
	await_standby();
	(void) ha_box_read(&ha_notify_shmem->channels_box, ha_notify_shmem->channels, views, sizeof(*views));
	for (uint32 i = 0; i < views->count; i++)
	{
		const HaChannelView *channel = &views->channel[i];
		HaUs claim_us = ha_queue_claim_wait_us(channel->not_before_us, now_us);
		HaOutgoing *outgoing = free_outgoing();

		if (!channel->usable || outgoing == NULL || outgoing_of(channel->name) != NULL)
			continue;
		if (claim_us > 0)
			wait_us = Min(wait_us, claim_us);
		else
			claim(outgoing, channels_through(views, channel), channel->name, node);
	}
	pfree(views);
	return (int) (wait_us / HA_US_PER_MS) + 1;
}
