/*
 * retention.c: see retention.h.
 */
#include "ops/retention.h"

#define CHAINS_MIN 2
#define FUTURE_US (60 * HA_SECOND_US)

static bool
may_go(const HaBackupChain *chain, int count, int index, int64_t keep_us, int64_t now_us)
{
	const HaBackupChain *own = &chain[index];
	int usable = 0;
	bool replaced = false;
	bool newer_proven = false;

	for (int i = 0; i < count; i++)
	{
		if (i == index || !chain[i].usable)
			continue;
		usable += i > index || !own->usable;
		replaced = replaced || (i > index && now_us - chain[i].ended_us >= keep_us);
		newer_proven = newer_proven || (i > index && chain[i].proven);
	}
	if (usable < CHAINS_MIN)
		return false;
	if (own->usable)
		return replaced && (!own->proven || newer_proven);
	return now_us - own->ended_us >= keep_us && (!own->behind_fork || now_us - own->ended_us >= HA_RETENTION_ASIDE_US);
}

int
ha_retention_choose(const HaBackupChain *chain, int count, int64_t keep_us, int64_t now_us)
{
	int newest = count - 1;

	while (newest >= 0 && !chain[newest].usable)
		newest--;
	for (int i = 0; i < count && newest >= 0; i++)
	{
		if (may_go(chain, count, i, keep_us, chain[newest].ended_us < now_us ? chain[newest].ended_us : now_us))
			return i;
	}
	return -1;
}

int64_t
ha_retention_due_us(int64_t last_us, int64_t anchor_us, int64_t every_us, int64_t now_us)
{
	if (last_us == 0 || last_us > now_us + FUTURE_US)
		return now_us;
	return last_us - ((last_us - anchor_us) % every_us + every_us) % every_us + every_us;
}
