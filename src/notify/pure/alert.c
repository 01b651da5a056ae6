/*
 * alert.c: see alert.h.
 */
#include <assert.h>
#include <string.h>

#include "notify/pure/alert.h"

/* ---- The life of an alert ---- */

static void
enter(HaAlert *alert, HaAlertState state, int64_t now_us)
{
	alert->state = state;
	alert->since_us = now_us;
}

/* Times in the future come from another clock and count as now. */
static void
bound(HaAlert *alert, int64_t now_us, bool *changed)
{
	int64_t *const time[] = {&alert->since_us, &alert->starts_us, &alert->notified_us, &alert->unknown_since_us};

	for (unsigned i = 0; i < sizeof(time) / sizeof(time[0]); i++)
		if (*time[i] > now_us)
		{
			*time[i] = now_us;
			*changed = true;
		}
}

/* Unknown time does not count. */
static void
stand_still(HaAlert *alert, int64_t now_us, bool *changed)
{
	if (alert->state == HA_ALERT_OK || alert->unknown_since_us != 0)
		return;
	alert->unknown_since_us = now_us;
	*changed = true;
}

static void
go_on(HaAlert *alert, int64_t now_us, bool *changed)
{
	if (alert->unknown_since_us == 0)
		return;
	alert->since_us += now_us - alert->unknown_since_us;
	alert->unknown_since_us = 0;
	*changed = true;
}

static bool
holds(HaAlert *alert, const HaAlertTimes *rule, int64_t now_us)
{
	switch (alert->state)
	{
		case HA_ALERT_OK:
			memset(alert, 0, sizeof(*alert));
			alert->starts_us = now_us;
			enter(alert, rule->pending_us > 0 ? HA_ALERT_PENDING : HA_ALERT_FIRING, now_us);
			return true;
		case HA_ALERT_PENDING:
			if (now_us - alert->since_us < rule->pending_us)
				return false;
			enter(alert, HA_ALERT_FIRING, now_us);
			return true;
		case HA_ALERT_FIRING:
			return false;
		case HA_ALERT_RESOLVING:
			enter(alert, HA_ALERT_FIRING, now_us);
			return true;
	}
	return false;
}

static bool
holds_not(HaAlert *alert, const HaAlertTimes *rule, int64_t now_us)
{
	switch (alert->state)
	{
		case HA_ALERT_OK:
			return false;
		case HA_ALERT_PENDING:
			enter(alert, HA_ALERT_OK, now_us);
			return true;
		case HA_ALERT_FIRING:
			enter(alert, rule->keep_us > 0 ? HA_ALERT_RESOLVING : HA_ALERT_OK, now_us);
			return true;
		case HA_ALERT_RESOLVING:
			if (now_us - alert->since_us < rule->keep_us)
				return false;
			enter(alert, HA_ALERT_OK, now_us);
			return true;
	}
	return false;
}

/* The notification that is due now. */
static HaNotify
notify_of(const HaAlert *alert, const HaAlertTimes *rule, bool suppressed, int64_t now_us)
{
	if (alert->state == HA_ALERT_OK)
		return alert->notified_us != 0 ? HA_NOTIFY_RESOLVED : HA_NOTIFY_NONE;
	if (alert->state != HA_ALERT_FIRING || suppressed)
		return HA_NOTIFY_NONE;
	if (alert->notified_us == 0)
		return HA_NOTIFY_FIRING;
	return rule->repeat_us > 0 && now_us - alert->notified_us >= rule->repeat_us ? HA_NOTIFY_REPEAT : HA_NOTIFY_NONE;
}

static HaNotify
tell(HaAlert *alert, HaNotify notify, int64_t now_us)
{
	if (notify != HA_NOTIFY_NONE)
		alert->transition++;
	if (notify == HA_NOTIFY_FIRING || notify == HA_NOTIFY_REPEAT)
		alert->notified_us = now_us;
	return notify;
}

HaNotify
ha_alert_step(HaAlert *alert, const HaAlertTimes *rule, HaSeen seen, bool suppressed, int64_t now_us, bool *changed)
{
	HaNotify notify;

	assert(rule->pending_us >= 0 && rule->keep_us >= 0 && rule->repeat_us >= 0);
	bound(alert, now_us, changed);
	if (seen == HA_SEEN_UNKNOWN)
	{
		stand_still(alert, now_us, changed);
		return HA_NOTIFY_NONE;
	}
	if (alert->state == HA_ALERT_OK && seen == HA_SEEN_FALSE)
		return HA_NOTIFY_NONE;
	go_on(alert, now_us, changed);
	if (seen == HA_SEEN_TRUE ? holds(alert, rule, now_us) : holds_not(alert, rule, now_us))
		*changed = true;
	notify = notify_of(alert, rule, suppressed, now_us);
	if (notify != HA_NOTIFY_NONE)
		*changed = true;
	return tell(alert, notify, now_us);
}

HaNotify
ha_alert_remind(HaAlert *alert, int64_t now_us)
{
	return tell(alert, alert->state == HA_ALERT_FIRING && alert->notified_us != 0 ? HA_NOTIFY_REPEAT : HA_NOTIFY_NONE,
				now_us);
}

HaNotify
ha_alert_announce(HaAlert *alert, int64_t now_us)
{
	assert(alert->state == HA_ALERT_FIRING);
	return tell(alert, HA_NOTIFY_FIRING, now_us);
}

void
ha_alert_move(HaAlert *alert, int64_t from_us, int64_t by_us)
{
	int64_t *const time[] = {&alert->since_us, &alert->starts_us, &alert->notified_us, &alert->unknown_since_us};

	for (unsigned i = 0; i < sizeof(time) / sizeof(time[0]); i++)
		*time[i] += *time[i] != 0 && *time[i] >= from_us ? by_us : 0;
}

HaNotify
ha_alert_close(HaAlert *alert, int64_t now_us)
{
	bool changed;

	if (alert->state == HA_ALERT_OK)
		return HA_NOTIFY_NONE;
	bound(alert, now_us, &changed);
	alert->unknown_since_us = 0;
	enter(alert, HA_ALERT_OK, now_us);
	return tell(alert, alert->notified_us != 0 ? HA_NOTIFY_RESOLVED : HA_NOTIFY_NONE, now_us);
}

int64_t
ha_alert_wait_us(const HaAlert *alert, const HaAlertTimes *rule, int64_t now_us)
{
	int64_t from_us = alert->since_us;
	int64_t span_us = 0;

	if (alert->unknown_since_us != 0)
		return INT64_MAX;
	if (alert->state == HA_ALERT_PENDING)
		span_us = rule->pending_us;
	else if (alert->state == HA_ALERT_RESOLVING)
		span_us = rule->keep_us;
	else if (alert->state == HA_ALERT_FIRING && alert->notified_us != 0 && rule->repeat_us > 0)
	{
		from_us = alert->notified_us;
		span_us = rule->repeat_us;
	}
	else
		return INT64_MAX;
	if (from_us > now_us)
		from_us = now_us;
	return span_us > now_us - from_us ? span_us - (now_us - from_us) : 0;
}

const char *
ha_alert_state_name(HaAlertState state, bool unknown)
{
	static const char *const name[] = {
		[HA_ALERT_OK] = "ok",
		[HA_ALERT_PENDING] = "pending",
		[HA_ALERT_FIRING] = "firing",
		[HA_ALERT_RESOLVING] = "resolving",
	};

	return unknown ? "unknown" : name[state];
}

/* ---- Names ---- */

/* FNV-1a, 64 bits, with the closing zero of each text, so that "ab","c" differs from "a","bc". */
static uint64_t
hash_bytes(uint64_t hash, const void *bytes, size_t count)
{
	const unsigned char *byte = bytes;

	for (size_t i = 0; i < count; i++)
		hash = (hash ^ byte[i]) * UINT64_C(1099511628211);
	return hash;
}

/* Spreads all bits over all bits. */
static uint64_t
mixed(uint64_t hash)
{
	hash = (hash ^ (hash >> 33)) * UINT64_C(0xff51afd7ed558ccd);
	hash = (hash ^ (hash >> 33)) * UINT64_C(0xc4ceb9fe1a85ec53);
	return hash ^ (hash >> 33);
}

static uint64_t
never_zero(uint64_t hash)
{
	return hash != 0 ? hash : 1;
}

uint64_t
ha_alert_fingerprint(const uint8_t cluster[16], const char *rule, const HaLabelText *labels, uint32_t count)
{
	uint64_t start = UINT64_C(14695981039346656037);
	uint64_t hash = hash_bytes(hash_bytes(start, cluster, 16), rule, strlen(rule) + 1);

	for (uint32_t i = 0; i < count; i++)
	{
		uint64_t label = hash_bytes(start, labels[i].name, strlen(labels[i].name) + 1);

		hash += mixed(hash_bytes(label, labels[i].value, strlen(labels[i].value) + 1));
	}
	return never_zero(mixed(hash));
}

uint64_t
ha_alert_id(uint64_t fingerprint, int64_t starts_us)
{
	return never_zero(mixed(fingerprint + mixed((uint64_t) starts_us)));
}
