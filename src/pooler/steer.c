/*
 * steer.c: see steer.h.
 */
#include "pooler/steer.h"

#include "common/clock.h"
#include "common/signals.h"
#include "pooler/follow.h"
#include "pooler/pause.h"
#include "pooler/route.h"

#define LOOK_US (1000 * HA_US_PER_MS)
#define RETRY_US (3000 * HA_US_PER_MS)

/* An election that is older than this is not why the agent has started. */
#define RECENT_US (60 * HA_SECOND_US)

/* The owner of a pause gets this time to reload the pooler itself. */
#define OWNER_FIRST_US (500 * HA_US_PER_MS)

/* A connection that was made to the new server just before RECONNECT gets this time to end its transaction. */
#define GRACE_US (250 * HA_US_PER_MS)

static HaTli
timeline_of(const HaConfig *config)
{
	return config->history.count > 0 ? ha_history_last(&config->history)->tli : 0;
}

void
ha_steer_begin(HaSteering *steering, HaId self, const HaConfig *config)
{
	*steering = (HaSteering){self};
	for (int i = 0; i < HA_POOLERS_MAX; i++)
		steering->pooler[i].tli = timeline_of(config);
}

/* A pause has closed all connections already. */
static bool
was_elected_without_pause(HaWatch *watch)
{
	bool paused = false;
	bool elected = false;

	(void) ha_watch_events(watch);
	for (uint32_t i = 0; i < watch->events.count; i++)
	{
		const HaEventRecord *event = &watch->events.record[i];

		paused |= event->code == HA_EV_POOLERS_PAUSING || event->code == HA_EV_POOLERS_HOLDING;
		paused &= event->code != HA_EV_POOLERS_RESUMED && event->code != HA_EV_POOLERS_OVERDUE;
		if (event->code == HA_EV_ELECTED && event->term == watch->status.term)
			elected = !paused && watch->status.wall_us - event->key.wall_us < RECENT_US;
	}
	return elected;
}

/* A reload that has changed the address has made the old connections outdated already. */
static bool
renew_connections(HaConsole *console, const HaEndpoint *server, bool is_reloaded)
{
	HaPoolerDatabases databases = {0};
	bool done = ha_console_databases(console, &databases) &&
		(is_reloaded || (ha_console_reconnect(console, &databases, server) && ha_process_pause(GRACE_US))) &&
		ha_console_close_outdated(console, &databases, server, is_reloaded);

	ha_console_free_databases(&databases);
	return done;
}

static bool
rewrite_file(HaSteeredPooler *steered, const HaPooler *pooler, HaIniRewrite *rewrite, HaFault *fault)
{
	bool changed;

	rewrite->previous = steered->written;
	if (!ha_follow_rewrite(pooler, rewrite, &changed, fault))
		return false;
	steered->written = rewrite->leader;
	steered->is_unloaded |= changed;
	return true;
}

/* The console is only asked after a change, because each login is a line in the pooler's log. */
static bool
follow_file(HaSteeredPooler *steered, HaConsole *console, HaIniRewrite *rewrite, HaWatch *watch)
{
	if (!rewrite_file(steered, console->pooler, rewrite, &console->fault))
		return false;
	if (steered->is_unloaded || !ha_endpoint_equal(&steered->verified, &rewrite->leader))
	{
		/* Whoever paused the pooler may have reloaded it. With TLS, one more reload would abort its new logins. */
		bool has_moved = steered->verified.port != 0 && !ha_endpoint_equal(&steered->verified, &rewrite->leader);

		steered->verified.port = 0;
		if (!ha_follow_reload(console, rewrite, steered->is_unloaded && !has_moved) ||
			!renew_connections(console, &rewrite->leader, true))
			return false;
		steered->verified = rewrite->leader;
		if (steered->is_unloaded || steered->reported)
			steered->announce = watch->status.id;
	}
	return steered->tli == timeline_of(&watch->config) || steered->is_unloaded || !was_elected_without_pause(watch) ||
		renew_connections(console, &rewrite->leader, false);
}

/* The connections are renewed also if the address cannot be tested from here. */
static bool
follow_route(HaConsole *console, HaWatch *watch)
{
	HaPgTarget probe;

	if (!was_elected_without_pause(watch))
		return true;
	if (ha_route_prepare(console, &watch->key, ha_config_member(&watch->config, watch->status.id), &probe))
		(void) ha_route_await(&probe, ha_clock_now().mono_us + HA_PAUSE_ROUTE_S * HA_SECOND_US, HA_FAULT_IGNORED);
	return renew_connections(console, &console->pooler->via, false);
}

static void
steer(const HaSteering *steering, HaSteeredPooler *steered, const HaPooler *pooler, HaIniRewrite *rewrite,
	  HaWatch *watch)
{
	bool has_route = pooler->via.port != 0;
	HaConsole console = {0};
	bool done = true;

	if (!has_route || (steering->self == watch->status.id && steered->tli != timeline_of(&watch->config)))
	{
		ha_console_prepare(&console, pooler);
		done = has_route ? follow_route(&console, watch) :
						   !console.is_local || follow_file(steered, &console, rewrite, watch);
		ha_console_close(&console);
	}
	steered->tli = done ? timeline_of(&watch->config) : steered->tli;
	steered->is_unloaded &= !done;

	/* One failure is tried again at once and not reported: the pooler may just have been restarted. */
	steered->failures = done ? 0 : steered->failures + 1;
	steered->fault = steered->failures > 1 ? console.fault : (HaFault){0};
	steered->reported &= !done;
	steered->next_look_us = ha_clock_now().mono_us + (done ? LOOK_US : steered->failures > 1 ? RETRY_US : 0);
}

void
ha_steer_point(HaSteering *steering, const HaPoolerList *list, HaWatch *watch, uint32_t skipped)
{
	HaUs now_us = ha_clock_now().mono_us;
	bool is_new = watch->status.term > steering->pointed_term;
	bool is_writable = ha_watch_is_writable(watch);

	/* A deposed leader may not know it yet. */
	if (watch->status.term < steering->pointed_term)
		return;
	steering->pointed_term = watch->status.term;
	if (is_new || steering->writable_since_us == 0)
		steering->writable_since_us = is_writable ? now_us : 0;
	for (int i = 0; i < list->count; i++)
	{
		HaSteeredPooler *steered = &steering->pooler[i];
		HaIniRewrite rewrite = {&watch->config,
								.leader = ha_endpoint_of_member(ha_config_member(&watch->config, watch->status.id))};

		steered->next_look_us = is_new ? 0 : steered->next_look_us;

		/* The file must be ready for whoever reloads the pooler. Only a file on this machine was written before. */
		if (steered->written.port != 0 && !ha_endpoint_equal(&steered->written, &rewrite.leader))
			(void) rewrite_file(steered, &list->pooler[i], &rewrite, HA_FAULT_IGNORED);
		if (is_writable && (skipped >> i & 1) == 0 && now_us >= steered->next_look_us &&
			(!steering->expects_switchover || now_us >= steering->writable_since_us + OWNER_FIRST_US))
			steer(steering, steered, &list->pooler[i], &rewrite, watch);
	}
}

void
ha_steer_report(HaSteering *steering, const HaPoolerList *list, HaWatch *watch)
{
	for (int i = 0; i < list->count; i++)
	{
		HaSteeredPooler *steered = &steering->pooler[i];
		const HaMember *leader = ha_config_member(&watch->config, steered->announce);
		const char *name = list->pooler[i].name;

		if (leader != NULL)
			(void) ha_watch_report(watch, HA_EVENT(HA_EV_POOLER_FOLLOWS, name, leader->name));
		steered->announce = 0;
		if (steered->fault.text[0] != '\0' && !steered->reported)
			ha_watch_report_failure(watch, name, &steered->fault);
		steered->reported = steered->fault.text[0] != '\0';
	}
}
