/*
 * health.c: see health.h.
 */
#include <string.h>

#include "web/pure/health.h"

#define LAG_DIGITS_MAX 18

/* What a server can be; several at once. */
#define ALIVE 0x01	 /* its ha worker turns */
#define RUNS 0x02	 /* its PostgreSQL is a primary or a consistent standby */
#define LEADS 0x04	 /* it acknowledges commits */
#define QUORUM 0x08	 /* a standby that commits wait for */
#define ASYNC 0x10	 /* any other standby */
#define STREAMS 0x20 /* a standby that gets the present leader's WAL */
#define STANDBY (QUORUM | ASYNC)

/* A check says yes to a server that is any of these. */
static const struct
{
	const char *path;
	unsigned any;
} checks[] = {
	{"/", LEADS},
	{"/primary", LEADS},
	{"/master", LEADS},
	{"/leader", LEADS},
	{"/read-write", LEADS},
	{"/standby-leader", 0},
	{"/replica", STANDBY},
	{"/synchronous", QUORUM},
	{"/sync", QUORUM},
	{"/quorum", QUORUM},
	{"/asynchronous", ASYNC},
	{"/async", ASYNC},
	{"/read-only", LEADS | STANDBY},
	{"/read-only-sync", LEADS | QUORUM},
	{"/read-only-quorum", LEADS | QUORUM},
	{"/health", LEADS | RUNS},
	{"/liveness", ALIVE},
	{"/readiness", LEADS | STREAMS},
};

/* A number, and a unit as in PostgreSQL's settings. */
static bool
read_size(const char *text, int64_t *bytes)
{
	static const char *const units[] = {"B", "kB", "MB", "GB", "TB"};
	size_t digits = strspn(text, "0123456789");

	if (digits == 0 || digits > LAG_DIGITS_MAX)
		return false;
	for (*bytes = 0; digits-- > 0; text++)
		*bytes = *bytes * 10 + (*text - '0');
	text += text[0] == ' ' && text[1] != '\0';
	for (size_t i = 0; *text != '\0' && i < sizeof(units) / sizeof(units[0]); i++)
	{
		if (strcmp(text, units[i]) == 0)
		{
			*bytes = *bytes > INT64_MAX >> 10 * i ? INT64_MAX : *bytes << 10 * i;
			return true;
		}
	}
	return *text == '\0';
}

int64_t
ha_health_lag_bytes(const HaSnapshot *snapshot)
{
	const HaStatus *status = &snapshot->status;
	const HaSummary *leader = ha_status_summary(status, status->leader);

	if (status->pg.state != HA_PG_STANDBY || leader == NULL || leader->position.lsn == 0 ||
		status->timeout_left_us == 0 || status->joined_term != status->term)
		return -1;
	return leader->position.lsn > status->pg.replay_lsn ? (int64_t) (leader->position.lsn - status->pg.replay_lsn) : 0;
}

/* `limit_bytes` < 0: a standby is one however far it is behind. */
static unsigned
what_it_is(const HaSnapshot *snapshot, int64_t limit_bytes)
{
	const HaStatus *status = &snapshot->status;
	const HaSyncRule *rule = &status->config.rule;
	int64_t lag_bytes = ha_health_lag_bytes(snapshot);
	bool streams = lag_bytes >= 0 && !status->pg.no_wal;
	unsigned is = ha_snapshot_leads(snapshot) ? LEADS : 0;

	if (!ha_snapshot_is_fresh(snapshot))
		return is;
	is |= ALIVE | (status->pg.state == HA_PG_STANDBY || status->pg.state == HA_PG_PRIMARY ? RUNS : 0);

	/* A former member or a copy may still be in a load balancer's list. */
	if (snapshot->standalone)
		return is;

	/* One that must be rewound shows rows that are lost. */
	if (status->pg.state != HA_PG_STANDBY || status->role == HA_ROLE_REJOINING || status->role == HA_ROLE_HELD ||
		snapshot->no_readers || (limit_bytes >= 0 && (lag_bytes < 0 || lag_bytes > limit_bytes)))
		return is;
	return is | (streams ? STREAMS : 0) |
		(streams && rule->sync && rule->k > 0 && ha_set_has(rule->sync_set, status->id) ? QUORUM : ASYNC);
}

HaHealth
ha_health_check(const HaSnapshot *snapshot, const char *path, const char *lag)
{
	for (size_t i = 0; i < sizeof(checks) / sizeof(checks[0]); i++)
	{
		int64_t limit_bytes = -1;

		if (strcmp(path, checks[i].path) != 0)
			continue;
		if (lag != NULL && !read_size(lag, &limit_bytes))
			return HA_HEALTH_BAD_LAG;
		return what_it_is(snapshot, limit_bytes) & checks[i].any ? HA_HEALTH_YES : HA_HEALTH_NO;
	}
	return HA_HEALTH_UNKNOWN_PATH;
}
