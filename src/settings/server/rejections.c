/*
 * rejections.c: see rejections.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/rejections.h"

#include "common/clock.h"
#include "pgtools/login.h"
#include "runtime/server/condition.h"
#include "runtime/server/monitor_ask.h"
#include "settings/server/logins.h"
#include "settings/server/shmem.h"
#include "status/pure/members.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#define KEEP_MS (10 * 60 * 1000)
#define ASK_US (10 * HA_SECOND_US)
#define ASK_LIMIT_MS 3000
#define ADMITS_SQL "SET " HA_LOGINS_REJECTED " = $1; SHOW pg_haops.shown_refusal"

void
ha_rejections_note(Port *port)
{
	HaRejection *all = ha_settings_shmem->rejection;
	HaRejection *place = all;
	HaSeenLogin login;
	TimestampTz now = GetCurrentTimestamp();

	memset(&login, 0, sizeof(login));
	if (port->raddr.addr.ss_family == AF_UNIX || !ha_logins_describe(port, &login))
		return;
	SpinLockAcquire(&ha_settings_shmem->logins.lock);
	for (HaRejection *other = all; other < all + HA_REJECTIONS_MAX; other++)
	{
		bool same = memcmp(&other->login, &login, sizeof(login)) == 0;

		place = same || other->at < place->at ? other : place;
		if (same)
			break;
	}
	memcpy(&place->login, &login, sizeof(login));
	place->at = now;
	SpinLockRelease(&ha_settings_shmem->logins.lock);
}

/* The result has the form in which logins.h passes logins on. */
static const char *
recent_rejections(void)
{
	TimestampTz since = Max(PgReloadTime, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), -KEEP_MS));
	char *text = palloc0(2 * sizeof(HaSeenLogin) * HA_REJECTIONS_MAX + 1);
	char *to = text;
	HaRejection all[HA_REJECTIONS_MAX];

	SpinLockAcquire(&ha_settings_shmem->logins.lock);
	memcpy(all, ha_settings_shmem->rejection, sizeof(all));
	SpinLockRelease(&ha_settings_shmem->logins.lock);
	for (int i = 0; i < HA_REJECTIONS_MAX; i++)
	{
		if (all[i].at > since)
			to += hex_encode((const char *) &all[i].login, sizeof(HaSeenLogin), to);
	}
	return text;
}

/* A standby that would admit none of these logins answers with an empty text. */
static bool
find_admitted(const HaStatus *status, const char *logins, HaEventRecord *event)
{
	for (HaSet rest = ha_config_data(&status->config) & ~ha_set_of(status->id); rest != 0; rest &= rest - 1)
	{
		const HaMember *member = ha_config_member(&status->config, ha_set_first(rest));
		const char *answer = ha_config_may_succeed(&status->config, member->id) &&
				ha_members_is_back(status, member->id) ?
			ha_monitor_ask(member, HA_LOGIN_DATABASE, HA_SQL(ADMITS_SQL, logins), ASK_LIMIT_MS, HA_FAULT_IGNORED) :
			NULL;
		const char *found = answer != NULL && strlen(answer) == 2 * sizeof(HaSeenLogin) ? strstr(logins, answer) : NULL;
		HaSeenLogin login;

		if (found == NULL)
			continue;
		hex_decode(found, 2 * sizeof(login), (char *) &login);
		*event = HA_EVENT(HA_EV_REJECTS_CLIENT, login.role, login.address, login.database, member->name);
		return true;
	}
	return false;
}

void
ha_rejections_look(void)
{
	static HaCondition condition = {HA_EV_REJECTS_CLIENT};
	static HaStatus status;
	static HaEventRecord event;
	static bool found = false;
	static HaUs due_us = 0;
	const char *logins = recent_rejections();

	if (logins[0] == '\0' || !ha_shmem_status(&status) || !ha_status_leads(&status))
		found = false;
	else if (ha_clock_boot_us() >= due_us)
	{
		static HaEventRecord another;

		/* The event keeps its first client, because a pool of them would make a new event at each look. */
		found = find_admitted(&status, logins, found ? &another : &event);
		due_us = ha_clock_boot_us() + ASK_US;
	}
	ha_condition_publish(&condition, found ? &event : NULL);
}
