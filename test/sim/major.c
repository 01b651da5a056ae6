/*
 * major.c: see major.h.
 */
#include "test/sim/world.h"

#include "consensus/pure/generation.h"

#define UPGRADES_MAX 4

void
sim_major_begin(SimWorld *w)
{
	SimMajor *major = &w->major;

	*major = (SimMajor){.left = SIM_HOSTS_MAX};
	if (!w->setup.upgrades)
		return;
	major->is_careless = sim_chance(w, 400);
	major->copy_rate = 30 + sim_below(w, 300);
	major->back_rate = sim_chance(w, 100) ? 0 : 30 + sim_below(w, 250);
	major->ambush_rate = sim_chance(w, 500) ? 400 : 0;
}

static bool
is_calm(const SimWorld *w)
{
	return w->calm_from != SIM_NEVER;
}

static bool
differs(const SimWorld *w, const SimHost *h, const SimHost *leader)
{
	return !h->witness && !h->out && sim_generation(w, h) != sim_generation(w, leader);
}

/* ---- The leader ---- */

bool
sim_major_keeps_stopped(const SimWorld *w, const SimHost *h)
{
	return w->major.step == SIM_MAJOR_STOPPED && w->major.host == h->index;
}

static bool
all_follow(const SimWorld *w, const SimHost *leader)
{
	for (const SimHost *h = w->host; h < w->host + w->host_count; h++)
	{
		if (!h->witness && !h->out && h->durable.joined_term != leader->node.hard.term)
			return false;
	}
	return leader->node.hard.config.k_min == 0;
}

static void
pause_and_stop(SimWorld *w, SimHost *leader)
{
	SimMajor *major = &w->major;

	if (is_calm(w) || leader == NULL || leader->node.role != HA_ROLE_LEADER || leader->pg.state != SIM_PG_PRIMARY)
		major->step = SIM_MAJOR_RESUMING;
	else if (!leader->node.hard.config.paused)
		sim_operator_request(w, leader, (HaRequest){.kind = HA_REQUEST_PAUSE});
	else if (leader->node.pause_committed && !leader->node.write_pending && sim_worker_awake(w, leader))
	{
		major->step = SIM_MAJOR_STOPPED;
		major->host = leader->index;
		major->term = leader->node.hard.term;
		major->begun++;
		sim_fault_end_server(w, leader, true);
	}
}

/* pg_upgrade keeps the commits, so the first new record is a child of the last old one, although no WAL leads there. */
static void
convert(SimWorld *w, SimHost *h)
{
	HaTli known = h->durable.config.tli_max > h->pg.tli_newest ? h->durable.config.tli_max : h->pg.tli_newest;
	HaTli tli = known + 1 + sim_below(w, 2);

	if (!ha_generation_begin(&h->durable, tli, w->wal.record[h->pg.tip].start, h->durable.system_id + 1))
		return;
	sim_pg_set_tip(w, h, sim_wal_begin_generation(&w->wal, h->pg.tip, h->durable.term, tli));
	h->pg.tli_newest = tli;
	w->major.left = (h->index + 1 + sim_below(w, w->setup.data)) % w->setup.data;
	w->counts.upgrades++;
	sim_say(w, h, "is upgraded to generation %u", tli);
}

static void
convert_or_give_up(SimWorld *w, SimHost *h)
{
	if (!h->out && (!h->powered || h->pg.state != SIM_PG_DOWN || (!is_calm(w) && sim_chance(w, 300))))
	{
		/* A server that has restarted instead of stopping runs on. */
		if (h->powered && h->pg.state != SIM_PG_DOWN && h->pg.state != SIM_PG_DYING)
			w->major.step = SIM_MAJOR_RESUMING;
		return;
	}
	w->major.step = SIM_MAJOR_RESUMING;
	if (h->out)
		return;
	if (h->pg.shut_down && h->durable.term == w->major.term && sim_wal_room(&w->wal) && !sim_chance(w, 100))
		convert(w, h);
	sim_pg_start(w, h);
}

static void
resume(SimWorld *w, SimHost *leader)
{
	if (leader->node.hard.config.paused)
		sim_operator_request(w, leader, (HaRequest){.kind = HA_REQUEST_RESUME});
	else
		w->major.step = SIM_MAJOR_NONE;
}

/* ---- The other nodes ---- */

/* A member that gets no WAL can neither be a synchronous standby nor earn a vote. */
bool
sim_major_leaves(const SimWorld *w, const SimHost *h, const SimHost *leader)
{
	const HaConfig *config = &leader->node.hard.config;

	return w->major.left == h->index && differs(w, h, leader) && h->pg.state != SIM_PG_REJOINING &&
		config->k_min == 0 && ha_set_has(config->voters | ha_config_no_vote(config), h->id) &&
		ha_config_may_lead(config, leader->id);
}

/* Before the calm the operator waits for one copy to end before it begins the next. */
static void
copy(SimWorld *w, const SimHost *leader)
{
	const HaEffects clone = {.rejoin = {HA_LINEAGE_CLONE, 0}};
	uint32_t first = sim_below(w, w->host_count);

	for (const SimHost *h = w->host; h < w->host + w->host_count && !is_calm(w); h++)
	{
		if (h->pg.changes_major && !h->out)
			return;
	}
	for (uint32_t i = 0; i < w->host_count; i++)
	{
		SimHost *h = &w->host[(first + i) % w->host_count];

		if (!differs(w, h, leader) || !h->powered || h->pg.changes_major || sim_major_leaves(w, h, leader))
			continue;
		sim_rejoin_begin(w, h, &clone);
		h->pg.changes_major = h->pg.state == SIM_PG_REJOINING;
		if (h->pg.changes_major)
			h->pg.rejoin = clone.rejoin;
		return;
	}
}

/* The request may name any data node, also a removed one, and may reach it although there is a leader. */
static void
ask_to_go_back(SimWorld *w)
{
	SimHost *h = &w->host[sim_below(w, w->host_count)];
	SimHost *leader = sim_leader(w);

	for (int tries = 0; tries < 4 && (h->id == 0 || !sim_is_of_other_generation(w, h)); tries++)
		h = &w->host[sim_below(w, w->host_count)];
	if (h->witness || h->id == 0)
		return;
	sim_operator_request(w, leader != NULL && !sim_chance(w, 200) ? leader : h,
						 (HaRequest){.kind = HA_REQUEST_GO_BACK, .member.id = h->id});
}

static void
go_back(SimWorld *w, const SimHost *leader)
{
	do
		ask_to_go_back(w);
	while (sim_chance(w, 400));
	if (leader != NULL && sim_chance(w, 200))
	{
		w->plan.isolate_next = sim_below(w, w->host_count);
		w->plan.due = w->now + sim_between(w, SIM_MS, 100 * SIM_MS);
	}
}

void
sim_major_ambush(SimWorld *w, SimHost *h)
{
	if (!w->setup.upgrades || is_calm(w) || !sim_is_of_other_generation(w, h) || !sim_chance(w, w->major.ambush_rate))
		return;
	sim_host_crash(w, h, sim_between(w, 10 * SIM_MS, 3 * (SimUs) w->plan.election_timeout_ms * SIM_MS));
}

void
sim_major_turn(SimWorld *w)
{
	SimMajor *major = &w->major;
	SimHost *leader = sim_leader(w);

	if (major->step == SIM_MAJOR_PAUSING)
		pause_and_stop(w, leader);
	else if (major->step == SIM_MAJOR_STOPPED)
		convert_or_give_up(w, &w->host[major->host]);
	else if (major->step == SIM_MAJOR_RESUMING && leader != NULL)
		resume(w, leader);
	else if (leader != NULL && !is_calm(w) && major->begun < UPGRADES_MAX &&
			 sim_chance(w, major->begun == 0 ? 500 : 50) && (major->is_careless || all_follow(w, leader)))
		major->step = SIM_MAJOR_PAUSING;

	if (major->begun > 0 && !is_calm(w) && sim_chance(w, major->back_rate * (leader == NULL ? 2 : 1)))
		go_back(w, leader);
	leader = sim_leader(w);
	if (leader != NULL && (is_calm(w) || sim_chance(w, major->copy_rate)))
		copy(w, leader);
}
