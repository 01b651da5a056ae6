/*
 * worker.c: the ha worker's process on a host: its turns, and the effects of a step in their one order; see world.h.
 */
#include "test/sim/world.h"
#include "status/pure/event_catalog.h"
#include "test/sim/etcd.h"

/* ---- The process ---- */

bool
sim_worker_awake(const SimWorld *w, const SimHost *h)
{
	return h->running && !h->pending && w->now >= h->worker_until && w->now >= h->halted_until;
}

void
sim_worker_wake(SimWorld *w, SimHost *h)
{
	SimUs due = w->now + 20;

	if (!h->running || h->latch_at <= due)
		return;
	h->latch_at = due;
	if (due < h->timer[SIM_TIMER_TURN])
		sim_timer_set(h, SIM_TIMER_TURN, due);
}

void
sim_worker_end(SimWorld *w, SimHost *h)
{
	(void) w;
	h->running = false;
	h->pending = false;
	h->leaving = false;
	h->drain_asked = false;
	sim_timer_set(h, SIM_TIMER_TURN, SIM_NEVER);
	sim_timer_set(h, SIM_TIMER_PERSIST, SIM_NEVER);
}

/* ---- Effects ---- */

/* Notes, as far as anything but a reader of the trace looks at them. */
static void
take_notes(SimWorld *w, SimHost *h, const HaEffects *fx)
{
	for (uint32_t i = 0; i < fx->note_count; i++)
	{
		const HaNote *note = &fx->note[i];
		char text[256];

		if (note->kind == HA_NOTE_ASSERTION && !w->plan.tainted)
			sim_fail(w, h, "no_assertion", "the core stopped itself: %s", note->sentence);
		if (note->kind == HA_NOTE_HANDING_OVER)
			w->counts.transfers++;
		if (note->kind == HA_NOTE_WENT_BACK)
		{
			SimHost *other = sim_host_of(w, &h->node.hard.config, note->member);

			if (other != NULL)
				w->check.restored[other->index] = false;
		}
		if (!w->trace)
			continue;
		ha_note_text(note, NULL, text, sizeof(text));
		sim_say(w, h, "  note %s: %s", ha_note_name(note->kind), text);
	}
}

static void
act(SimWorld *w, SimHost *h, const HaEffects *fx)
{
	if (fx->acts & HA_ACT_GATE)
	{
		sim_fence_publish_gate(w, h, &h->node.gate);
		h->drain_asked = true;
		h->drain_seq = h->fence.seq;
		sim_worker_wake(w, h);
	}
	if (h->pg.stream.wanted != h->node.upstream && !h->witness)
	{
		sim_stream_want(w, h, h->node.upstream);
		if (h->node.upstream != 0 && h->facts_trap != 0)
		{
			h->facts_at = w->now + h->facts_trap;
			h->facts_trap = 0;
		}
	}
	if (fx->acts & HA_ACT_REPLY)
		sim_operator_reply(w, h, fx);
	if (h->witness)
		return;
	if (fx->acts & HA_ACT_PROMOTE)
	{
		sim_check_promotion_asked(w, h);
		sim_pg_promote(w, h, false);
		sim_major_ambush(w, h);
	}
	if (fx->acts & HA_ACT_CHECKPOINT)
		sim_pg_checkpoint(w, h);
	if (fx->acts & HA_ACT_REJOIN)
		sim_rejoin_begin(w, h, fx);
}

void
sim_worker_effects_rest(SimWorld *w, SimHost *h, const HaEffects *fx)
{
	if (fx->persist)
		sim_check_written(w, h);
	if (ha_role_leads(h->node.role))
		sim_check_committed(w, h);
	h->fence.hold_from_us = h->node.hold_from_us;
	if (fx->acts & HA_ACT_LEASE)
		sim_fence_publish_lease(w, h, h->node.lease_until_us);
	for (uint32_t i = 0; i < fx->send_count; i++)
	{
		sim_check_sent(w, h, &fx->send[i]);
		sim_net_send(w, h, &fx->send[i]);
		/* Now and then a background process writes WAL just after the transfer. */
		if (fx->send[i].message.type == HA_MESSAGE_TIMEOUT_NOW && h->pg.state == SIM_PG_PRIMARY && w->now % 4 == 0)
			sim_pg_write(w, h);
	}
	take_notes(w, h, fx);
	act(w, h, fx);
	if (h->running)
	{
		SimUs due = sim_clock_when(h, h->node.wake_us) + sim_below(w, 200);

		if (due <= w->now)
			due = w->now + 1;
		sim_timer_set(h, SIM_TIMER_TURN, due < h->latch_at ? due : h->latch_at);
	}
}

/* The one order (consensus/pure/effects.h): close, persist, send, act. */
static void
carry_out(SimWorld *w, SimHost *h)
{
	const HaEffects *fx = &h->fx;

	sim_hash(w, (uint64_t) w->now ^ (uint64_t) h->index << 56 ^ (uint64_t) h->node.role << 48);
	sim_hash(w, h->node.hard.term ^ (uint64_t) fx->acts << 32 ^ (uint64_t) fx->send_count << 56);
	if (fx->close_lease)
		sim_fence_publish_lease(w, h, 0);
	if (fx->persist && !sim_disk_persist(w, h))
		return;
	sim_worker_effects_rest(w, h, fx);
}

/* ---- Turns ---- */

/* The last leader, if its machine would refuse a connection. */
static HaSet
stopped_leader(SimWorld *w, const SimHost *h)
{
	const HaConfig *config = &h->node.hard.config;
	const SimHost *last = h->node.bound.required.lsn != 0 ? sim_host_at(w, config, config->leader) : NULL;

	return last != NULL && last->powered && !last->running && !w->net.cut[h->index][last->index] ?
		ha_set_of(config->leader) :
		0;
}

/* A connection is taken for lost only if nothing passes in either direction. */
static HaSet
disconnected(SimWorld *w, const SimHost *h)
{
	const SimNet *net = &w->net;
	HaSet set = 0;

	for (uint32_t i = 0, own = h->index; i < w->host_count; i++)
	{
		bool apart = (net->cut[own][i] || net->deaf[own][i]) && (net->cut[i][own] || net->deaf[i][own]);

		if (i != own && w->host[i].id != 0 && (apart || !w->host[i].running))
			set |= ha_set_of(w->host[i].id);
	}
	return set & ~ha_set_of(h->node.hard.id);
}

static void
step(SimWorld *w, SimHost *h, HaEvent *event)
{
	SimBefore before = sim_check_before(h);

	w->counts.steps++;
	if (sim_is_etcd(w, h))
	{
		sim_etcd_step(w, h, event);
		return;
	}
	if (w->setup.etcd && event->kind == HA_EVENT_MESSAGE && event->message->type == HA_MESSAGE_RESIGN)
		sim_etcd_resigned(w, h, event->message);
	event->stopped = stopped_leader(w, h);
	event->disconnected = disconnected(w, h);
	ha_step(&h->node, event, &h->fx);
	h->bound = h->node.bound;
	h->left_early = h->node.left_early;
	sim_check_step(w, h, event, &h->fx, &before);
	carry_out(w, h);
}

/*
 * What is true or not of a server, in one number. Compared one by one the compiler reads all of them at once, and the
 * processor waits until the last one that was just written has arrived.
 */
static uint32_t
fact_bits(const HaPg *pg)
{
	return (uint32_t) pg->state << 6 | (uint32_t) pg->no_wal << 5 | (uint32_t) pg->receiving << 4 |
		(uint32_t) pg->receiver_running << 3 | (uint32_t) pg->settled << 2 | (uint32_t) pg->promoting << 1 |
		(uint32_t) pg->checkpointed;
}

static bool
facts_equal(const HaPg *a, const HaPg *b)
{
	return fact_bits(a) == fact_bits(b) && a->flush_lsn == b->flush_lsn && a->replay_lsn == b->replay_lsn &&
		a->tli == b->tli && a->tli_start == b->tli_start && a->target_tli == b->target_tli &&
		a->blocks == (b->blocks & ~(uint32_t) HA_BLOCK_OTHER_GENERATION) && a->commit_lsn == b->commit_lsn &&
		a->waiting_lsn == b->waiting_lsn &&
		(a->state != HA_PG_PRIMARY || memcmp(a->reported_lsn, b->reported_lsn, sizeof(a->reported_lsn)) == 0);
}

/* A real worker reads the facts in every turn; here only when that can matter. On promotions by hand see README.md. */
static bool
is_told(const SimWorld *w, const SimHost *h, const HaPg *facts, HaNow now)
{
	bool by_hand = (facts->promoting || facts->state == HA_PG_PRIMARY) && h->node.pg.state != HA_PG_PRIMARY &&
		!ha_role_leads(h->node.role);

	if (w->now < h->facts_at && !by_hand && h->node.role != HA_ROLE_RESIGNING)
		return false;
	return !facts_equal(facts, &h->node.pg) || (h->node.outrun && !ha_node_lease_valid(&h->node, now));
}

void
sim_worker_turn(SimWorld *w, SimHost *h, HaEvent *event)
{
	uint32_t runs = h->runs;
	HaEvent own = {.now = sim_clock_now(h, w->now)};
	bool told = false;

	h->latch_at = SIM_NEVER;
	if (!h->witness)
	{
		HaPg facts = sim_pg_facts(w, h);

		if (is_told(w, h, &facts, own.now))
		{
			h->told = facts;
			own.kind = HA_EVENT_PG;
			own.pg = &h->told;
			step(w, h, &own);
			told = true;
		}
	}
	if (h->pg.stream.archive && sim_worker_awake(w, h) && h->runs == runs && h->node.upstream == h->pg.stream.conf)
		sim_stream_again(w, h);
	if (event != NULL && sim_worker_awake(w, h) && h->runs == runs)
	{
		event->now = own.now;
		step(w, h, event);
		told = true;
	}
	if (h->drain_asked && sim_worker_awake(w, h) && h->runs == runs && sim_fence_drained(h, h->drain_seq) &&
		(h->node.role != HA_ROLE_RESIGNING || h->node.pg.commit_lsn == h->fence.commit_lsn))
	{
		h->drain_asked = false;
		own.kind = HA_EVENT_DRAINED;
		own.generation = h->node.gate.generation;
		own.lsn = w->wal.record[h->pg.insert].end;
		step(w, h, &own);
		told = true;
	}
	if (!told && sim_worker_awake(w, h) && h->runs == runs)
	{
		own.kind = HA_EVENT_TICK;
		step(w, h, &own);
	}
	/* A server that ends has no more use for its worker when the resignation is said. */
	if (h->leaving && h->running && !h->pending && h->node.role == HA_ROLE_RESIGNED)
		sim_worker_end(w, h);
}

void
sim_worker_start(SimWorld *w, SimHost *h)
{
	sim_timer_set(h, SIM_TIMER_WORKER, SIM_NEVER);
	if (w->setup.is_auto && h->leaving && h->running && h->pg.state != SIM_PG_DYING)
		sim_worker_end(w, h); /* It has waited long enough for the commits in flight. */
	if (h->running || !h->powered || h->out ||
		(!h->witness && (h->pg.state == SIM_PG_DOWN || h->pg.state == SIM_PG_DYING)))
		return;
	h->running = true;
	h->pending = false;
	h->leaving = false;
	h->drain_asked = false;
	h->latch_at = SIM_NEVER;
	h->runs++;
	h->told = (HaPg){0};
	h->facts_at = 0;
	if (sim_is_etcd(w, h))
	{
		sim_etcd_start(w, h);
		return;
	}
	ha_node_start(&h->node, &h->durable, h->times, sim_clock_now(h, w->now), ha_prng_next(&w->prng), &h->fx);
	h->node.bound = h->bound;
	h->node.left_early = h->left_early;
	sim_say(w, h, "the ha worker starts, run %llu", (unsigned long long) h->node.hard.run);
	sim_check_started(w, h);
	carry_out(w, h);
}
