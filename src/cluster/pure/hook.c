/*
 * hook.c: see hook.h.
 */
#include <assert.h>

#include "cluster/pure/hook.h"

#define RETRY_US (1000 * HA_US_PER_MS)
#define RETRY_DOUBLINGS_MAX 5

static const char *const names[HA_HOOK_COUNT] = {
#define HA_HOOK_NAME(kind, name, when) name,
	HA_HOOK_LIST(HA_HOOK_NAME)
#undef HA_HOOK_NAME
};

const char *
ha_hook_name(HaHook hook)
{
	assert((unsigned) hook < HA_HOOK_COUNT);
	return names[hook];
}

/* A switchover that may still be taken back is no end. */
static bool
leads(const HaStatus *status)
{
	return (status->role == HA_ROLE_LEADER || status->role == HA_ROLE_TRANSFERRING) && status->gate.open;
}

/* Only a rejoin is read from events. */
static void
look_at_events(HaHookState *state, const HaStatus *status, HaEventLog log)
{
	uint64_t last = state->number;

	for (uint32_t i = 0; i < log.count; i++)
	{
		const HaEventRecord *record = &log.record[i];

		if (record->key.origin != status->id || record->key.run != state->run || record->key.number <= state->number)
			continue;
		if (record->key.number > last)
			last = record->key.number;
		if (ha_cluster_event_came_back(log, i))
			state->pending[HA_HOOK_REJOIN] = true;
	}
	state->number = last;
}

static bool
changes_role(HaHook hook)
{
	return hook == HA_HOOK_PROMOTE || hook == HA_HOOK_UNFENCE || ha_hook_releases(hook);
}

static void
forget_failures(HaHookState *state, HaHook hook)
{
	state->failures[hook] = 0;
	state->retry_us[hook] = 0;
}

void
ha_hook_observe(HaHookState *state, const HaStatus *status, HaEventLog log, bool lease_expired)
{
	bool fenced = lease_expired || (status->role == HA_ROLE_LEADER && status->lease_left_us == 0);
	HaId leader = leads(status) ? status->id : ha_role_leads(status->role) ? 0 : status->leader;

	if (status->run != state->run)
	{
		state->run = status->run;
		state->number = 0;
	}
	look_at_events(state, status, log);
	state->role = !leads(status) ? HA_HOOK_ROLE_STANDBY : fenced ? HA_HOOK_ROLE_FENCED : HA_HOOK_ROLE_LEADER;
	if (ha_role_leads(status->role))
		state->pending[HA_HOOK_REJOIN] = false;
	else
		state->pending[HA_HOOK_OPENING] = false;
	state->opening = status->role == HA_ROLE_OPENING;
	if (state->opening && status->term != state->opening_term)
	{
		state->pending[HA_HOOK_OPENING] = true;
		state->opening_term = status->term;
	}
	if (leader != 0 && leader != state->leader)
	{
		state->pending[HA_HOOK_LEADER_CHANGE] = true;
		forget_failures(state, HA_HOOK_LEADER_CHANGE);
		state->leader_before = state->leader;
		state->leader = leader;
	}
}

void
ha_hook_stop(HaHookState *state)
{
	state->role = HA_HOOK_ROLE_STANDBY;
	state->pending[HA_HOOK_OPENING] = false;
	state->opening = false;
	state->retry_us[HA_HOOK_DEMOTE] = 0;
}

static HaHook
role_hook(const HaHookState *state)
{
	if (state->role == state->applied && !state->incomplete)
		return HA_HOOK_NONE;
	/* A retry would release what on_opening has acquired. */
	if (state->opening && state->failures[HA_HOOK_DEMOTE] > 0)
		return HA_HOOK_NONE;
	if (state->role == HA_HOOK_ROLE_LEADER)
		return state->promoted || state->applied == HA_HOOK_ROLE_FENCED ? HA_HOOK_UNFENCE : HA_HOOK_PROMOTE;
	return state->role == HA_HOOK_ROLE_FENCED ? HA_HOOK_FENCE : HA_HOOK_DEMOTE;
}

HaHook
ha_hook_next(const HaHookState *state, HaUs now_us)
{
	for (HaHook hook = 0; hook < HA_HOOK_COUNT; hook++)
	{
		if ((state->pending[hook] || hook == role_hook(state)) && now_us >= state->retry_us[hook])
			return hook;
	}
	return HA_HOOK_NONE;
}

void
ha_hook_begin(HaHookState *state, HaHook hook)
{
	state->pending[hook] = false;
	if (!changes_role(hook))
		return;
	state->applied = state->role;
	state->incomplete = true;
	state->promoted = state->promoted && hook != HA_HOOK_DEMOTE;
	for (HaHook other = 0; other < HA_HOOK_COUNT; other++)
	{
		if (other != hook && changes_role(other))
			forget_failures(state, other);
	}
}

void
ha_hook_end(HaHookState *state, HaHook hook, HaHookResult result, HaUs now_us)
{
	uint32_t failures = state->failures[hook];

	/* These two mark a moment, which does not come back. */
	if (hook == HA_HOOK_OPENING || hook == HA_HOOK_REJOIN)
		return;
	if (result == HA_HOOK_SUCCEEDED)
	{
		forget_failures(state, hook);
		state->promoted = state->promoted || hook == HA_HOOK_PROMOTE;

		/* After a fence that interrupted on_promote, that hook is still due. */
		if (changes_role(hook))
			state->incomplete = hook == HA_HOOK_UNFENCE && !state->promoted;
		return;
	}
	state->pending[hook] = !changes_role(hook);
	if (result == HA_HOOK_FAILED)
	{
		state->retry_us[hook] = now_us +
			(RETRY_US << (failures < RETRY_DOUBLINGS_MAX ? failures : RETRY_DOUBLINGS_MAX));
		state->failures[hook]++;
	}
}

bool
ha_hook_interrupts(const HaHookState *state, HaHook next, HaHook running)
{
	if (next == HA_HOOK_NONE || next == running || ha_hook_releases(running) || state->failures[next] > 0)
		return false;
	return ha_hook_releases(next) || (next < running && state->failures[running] > 0);
}

uint32_t
ha_hook_failing(const HaHookState *state)
{
	uint32_t hooks = 0;

	for (HaHook hook = 0; hook < HA_HOOK_COUNT; hook++)
		hooks |= state->failures[hook] > 0 ? HA_HOOK_BIT(hook) : 0;
	return hooks;
}
