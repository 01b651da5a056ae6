/*
 * health.c: see health.h.
 */
#include <string.h>

#include "common/pure/quantity.h"
#include "web/pure/health.h"

#define READINESS_LAG_BYTES (INT64_C(1024) * 1024) /* Patroni's default */
#define CUT_OFF_US (30 * HA_SECOND_US)
#define TAG_PREFIX "tag_"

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
	{"/standby_leader", 0},
	{"/replica", STANDBY},
	{"/synchronous", QUORUM},
	{"/sync", QUORUM},
	{"/quorum", QUORUM},
	{"/asynchronous", ASYNC},
	{"/async", ASYNC},
	{"/read-only", LEADS | STANDBY},
	{"/read-only-sync", LEADS | QUORUM},
	{"/read-only-synchronous", LEADS | QUORUM},
	{"/read-only-quorum", LEADS | QUORUM},
	{"/health", LEADS | RUNS},
	{"/liveness", ALIVE},
	{"/readiness", LEADS | STREAMS},
};

typedef struct Word
{
	const char *text;
	size_t length;
} Word;

static bool
word_is(Word word, const char *text)
{
	return strlen(text) == word.length && strncmp(word.text, text, word.length) == 0;
}

static const char *
read_word(const char *text, Word *word)
{
	text += strspn(text, " \t");
	*word = (Word){text, strcspn(text, " \t=,")};
	return text + word->length + strspn(text + word->length, " \t");
}

/* Returns the rest of the list; NULL unless it begins with NAME=VALUE. */
static const char *
read_tag(const char *text, Word *name, Word *value)
{
	text = read_word(text, name);
	if (name->length == 0 || *text != '=')
		return NULL;
	text = read_word(text + 1, value);
	return value->length > 0 ? text + strspn(text, ", \t") : NULL;
}

bool
ha_health_tags_valid(const char *tags)
{
	Word name, value;

	while (tags != NULL && *tags != '\0')
		tags = read_tag(tags, &name, &value);
	return tags != NULL;
}

static bool
has_tag(const char *tags, const char *wanted_name, const char *wanted_value)
{
	Word name, value;

	while (tags != NULL && (tags = read_tag(tags, &name, &value)) != NULL)
	{
		if (word_is(name, wanted_name) && word_is(value, wanted_value))
			return true;
	}
	return false;
}

void
ha_health_argument(HaHealthQuery *query, const char *name, const char *value)
{
	if (value == NULL || value[0] == '\0')
		return;
	if (strcmp(name, "lag") == 0)
		query->lag = value;
	else if (strcmp(name, "replication_state") == 0)
		query->replication_state = value;
	else if (strcmp(name, "mode") == 0)
		query->received = strcmp(value, "write") == 0;
	else if (strncmp(name, TAG_PREFIX, strlen(TAG_PREFIX)) == 0 &&
			 !has_tag(query->tags, name + strlen(TAG_PREFIX), value))
		query->lacks_tag = true;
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

bool
ha_health_streams(const HaSnapshot *snapshot)
{
	return ha_health_lag_bytes(snapshot) >= 0 && !snapshot->status.pg.no_wal;
}

bool
ha_health_is_current(const HaSnapshot *snapshot)
{
	const HaStatus *status = &snapshot->status;
	const HaSummary *own = ha_status_summary(status, status->id);

	if (status->leader != 0 && status->timeout_left_us != 0)
		return ha_health_streams(snapshot);
	return (status->reaches & ~ha_set_of(status->id)) != 0 &&
		(own == NULL || (own->blocks & HA_BLOCK_LEADER_HEARD) == 0);
}

/* The others may be writing, and this standby would never show it. */
static bool
is_cut_off(const HaSnapshot *snapshot)
{
	return !ha_health_is_current(snapshot) &&
		(snapshot->current_us == 0 || snapshot->now_us - snapshot->current_us >= CUT_OFF_US);
}

/* The leader's position, or else the last known one. 0 for an isolated standby: the others may well be writing. */
static HaLsn
newest_lsn(const HaSnapshot *snapshot)
{
	const HaStatus *status = &snapshot->status;
	HaLsn newest = 0;
	bool isolated = true;

	if (ha_health_lag_bytes(snapshot) >= 0)
		return ha_status_summary(status, status->leader)->position.lsn;
	for (uint32_t i = 0; i < status->summary_count; i++)
	{
		const HaSummary *other = &status->summary[i];

		if (other->id == status->id)
			continue;
		isolated = isolated && !ha_set_has(status->reaches, other->id);
		newest = other->position.lsn > newest ? other->position.lsn : newest;
	}
	return isolated ? 0 : newest;
}

static bool
is_within(const HaSnapshot *snapshot, bool received, int64_t limit_bytes)
{
	const HaPg *pg = &snapshot->status.pg;
	HaLsn own = received && pg->flush_lsn > pg->replay_lsn ? pg->flush_lsn : pg->replay_lsn;
	HaLsn newest = newest_lsn(snapshot);

	return newest != 0 && (newest <= own || newest - own <= (uint64_t) limit_bytes);
}

/* `limit_bytes` < 0: a standby is one however far it is behind. */
static unsigned
what_it_is(const HaSnapshot *snapshot, const HaHealthQuery *query, int64_t limit_bytes)
{
	const HaStatus *status = &snapshot->status;
	const HaSyncRule *rule = &status->config.rule;
	bool streams = ha_health_streams(snapshot);
	unsigned is = ha_snapshot_leads(snapshot) ? LEADS : 0;

	if (status->pg.told_blocks & HA_BLOCK_NOT_LISTENING)
		return ha_snapshot_is_fresh(snapshot) ? ALIVE : 0;
	if (!ha_snapshot_is_fresh(snapshot))
		return is;
	is |= ALIVE | (status->pg.state == HA_PG_STANDBY || status->pg.state == HA_PG_PRIMARY ? RUNS : 0);

	/* A former member or a copy may still be in a load balancer's list. */
	if (snapshot->standalone)
		return is;

	if (status->pg.state != HA_PG_STANDBY || ha_status_is_left_behind(status) || is_cut_off(snapshot) ||
		(status->pg.told_blocks & (HA_BLOCK_LOGINS_FAIL | HA_BLOCK_LOGINS_HANG | HA_BLOCK_STATEMENTS_HANG)) != 0 ||
		snapshot->no_readers || (limit_bytes >= 0 && !is_within(snapshot, query->received, limit_bytes)))
		return is;
	if (query->replication_state != NULL && !(streams && strcmp(query->replication_state, "streaming") == 0))
		return is;
	if (has_tag(query->tags, HA_HEALTH_NO_LOAD_BALANCE, "true"))
		return is | (streams ? STREAMS : 0);
	return is | (streams ? STREAMS : 0) |
		(streams && rule->sync && rule->k > 0 && ha_set_has(rule->sync_set, status->id) ? QUORUM : ASYNC);
}

HaHealth
ha_health_check(const HaSnapshot *snapshot, const char *path, const HaHealthQuery *query)
{
	Word name = {path, strlen(path)};

	if (name.length > 1 && path[name.length - 1] == '/')
		name.length--;
	for (size_t i = 0; i < sizeof(checks) / sizeof(checks[0]); i++)
	{
		unsigned any = checks[i].any;
		int64_t limit_bytes = any & STREAMS ? READINESS_LAG_BYTES : -1;

		if (!word_is(name, checks[i].path))
			continue;
		if (query->lag != NULL && ha_quantity_bytes(query->lag, 1, &limit_bytes) != NULL)
			return HA_HEALTH_BAD_LAG;
		if (query->lacks_tag && (any & (STANDBY | RUNS)))
			return HA_HEALTH_NO;
		return what_it_is(snapshot, query, limit_bytes) & any ? HA_HEALTH_YES : HA_HEALTH_NO;
	}
	return HA_HEALTH_UNKNOWN_PATH;
}
