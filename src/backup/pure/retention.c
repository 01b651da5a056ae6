/*
 * retention.c: see retention.h.
 */
#include "backup/pure/retention.h"

#define CHAINS_MIN 2
#define FUTURE_US (60 * HA_SECOND_US)

static int64_t
age_us(const HaBackupChain *chain, const HaBackupChain *now)
{
	int64_t ours_us = now->started_us - chain->started_us;
	int64_t theirs_us = now->ended_us - chain->ended_us;

	return ours_us < theirs_us ? ours_us : theirs_us;
}

static bool
may_go(const HaBackupChain *chain, int count, int index, int64_t keep_us, const HaBackupChain *now)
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
		replaced = replaced || (i > index && age_us(&chain[i], now) >= keep_us);
		newer_proven = newer_proven || (i > index && chain[i].proven);
	}
	if (usable < CHAINS_MIN || own->last_sound || (own->proven && !newer_proven))
		return false;
	if (own->usable)
		return replaced;
	return age_us(own, now) >= keep_us && (!own->behind_fork || age_us(own, now) >= HA_RETENTION_ASIDE_US);
}

int
ha_retention_choose(const HaBackupChain *chain, int count, int64_t keep_us, int64_t now_us)
{
	int newest = count - 1;

	while (newest >= 0 && !chain[newest].usable)
		newest--;
	for (int i = 0; i < count && newest >= 0; i++)
	{
		if (may_go(chain, count, i, keep_us,
				   &(HaBackupChain){.started_us = now_us, .ended_us = chain[newest].ended_us}))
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
