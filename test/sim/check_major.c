/*
 * check_major.c: what must hold across major upgrades (R58, R59), by the generation of each record; see check.h.
 */
#include "test/sim/world.h"

/* A member may act on a request for so many of its own election timeouts. */
#define REQUEST_TIMEOUTS 3

HaTli
sim_generation(const SimWorld *w, const SimHost *h)
{
	int origin = w->wal.record[h->pg.tip].origin;

	return origin == 0 ? 0 : w->wal.record[origin].tli;
}

static HaTli
configured_generation(const HaConfig *config)
{
	return config->history.entry[0].term == 0 && config->history.entry[0].start != 0 ? config->history.entry[0].tli : 0;
}

bool
sim_is_of_other_generation(const SimWorld *w, const SimHost *h)
{
	return !h->witness && sim_generation(w, h) != configured_generation(&h->durable.config);
}

bool
sim_is_of_earlier_generation(const SimWorld *w, const SimHost *h)
{
	return !h->witness && sim_generation(w, h) < configured_generation(&h->durable.config);
}

/* ---- Requests ---- */

static void
request_answered(SimWorld *w, const SimHost *h, const HaRequest *request, const HaEffects *fx)
{
	SimMajorCheck *c = &w->check.major;
	bool refused = (fx->acts & HA_ACT_REPLY) && fx->request_number == request->number && fx->answer != HA_ANSWER_DONE;

	if (refused)
		return;
	if (request->kind == HA_REQUEST_GO_BACK && request->member.id == h->id)
		c->asked_until[h->index] = h->node.now.boot_us + REQUEST_TIMEOUTS * h->times.election_timeout_ms * SIM_MS;
	else if (request->kind == HA_REQUEST_GO_BACK || request->kind == HA_REQUEST_TRANSFER)
		c->granted[h->index] = request->kind == HA_REQUEST_GO_BACK ? request->member.id : 0;
}

/* A leader passes a request on once, and only to the member that it names. */
static void
handed_over(SimWorld *w, const SimHost *h, const HaSend *send)
{
	HaId *granted = &w->check.major.granted[h->index];

	if ((send->message.blocks & HA_BLOCK_OTHER_GENERATION) != 0 && ha_set_first(send->to) != *granted)
		sim_fail(w, h, "goes_back_on_request", "tells member %u to go back, for which it has accepted no request (R59)",
				 ha_set_first(send->to));
	*granted = 0;
}

void
sim_check_major_step(SimWorld *w, const SimHost *h, const HaEvent *event, const HaEffects *fx)
{
	SimMajorCheck *c = &w->check.major;
	const HaMessage *m = event->kind == HA_EVENT_MESSAGE ? event->message : NULL;

	if (event->kind == HA_EVENT_REQUEST)
		request_answered(w, h, event->request, fx);
	if (m != NULL && m->type == HA_MESSAGE_TIMEOUT_NOW && (m->blocks & HA_BLOCK_OTHER_GENERATION) != 0)
		c->asked_until[h->index] = h->node.now.boot_us + REQUEST_TIMEOUTS * h->times.election_timeout_ms * SIM_MS;
	for (const HaSend *send = fx->send; send < fx->send + fx->send_count; send++)
	{
		if (send->message.type == HA_MESSAGE_TIMEOUT_NOW)
			handed_over(w, h, send);
		if (send->message.type == HA_MESSAGE_HEARTBEAT_R && m != NULL && m->term == send->message.term)
			c->asked_until[h->index] = 0;
	}
	if ((fx->acts & HA_ACT_REJOIN) && fx->rejoin.lineage != HA_LINEAGE_STREAM &&
		sim_generation(w, h) != configured_generation(&h->node.hard.config))
		sim_fail(w, h, "other_generation_is_kept", "asks for a copy over data of another generation (R58)");
}

/* ---- Elections ---- */

/* Every commit before the upgrade lies before the shutdown checkpoint, which is the last record of the old WAL. */
static void
way_back_is_complete(SimWorld *w, const SimHost *h)
{
	const HaHistoryEntry *root = &h->node.hard.config.history.entry[0];

	for (int r = 1; r < w->wal.count; r++)
	{
		const SimRecord *first = &w->wal.record[r];
		const SimRecord *last_old = &w->wal.record[first->parent];

		if (first->origin == r && first->tli == root->tli && last_old->start == root->start &&
			!sim_wal_holds(&w->wal, h->pg.tip, last_old->parent))
			sim_fail(w, h, "way_back_is_complete", "is elected without entry %d from before the upgrade (R59)",
					 last_old->parent);
	}
}

/* The last leader needs no request: it was upgraded or forced, or has won on request and ended before its promotion. */
bool
sim_check_major_elected(SimWorld *w, const SimHost *h, const SimBefore *before)
{
	HaTli configured = configured_generation(&h->node.hard.config);
	bool goes_back = sim_generation(w, h) < configured;

	if (sim_generation(w, h) == configured || before->leader == h->id)
		return goes_back;
	if (!goes_back || h->node.now.boot_us >= w->check.major.asked_until[h->index])
		sim_fail(w, h, "goes_back_on_request", "is elected from generation %u in generation %u unasked (R58, R59)",
				 sim_generation(w, h), configured);
	way_back_is_complete(w, h);
	w->counts.returns++;
	return goes_back;
}
