/*
 * node.c: what all parts of the core share; see node_parts.h.
 */
#include "consensus/pure/node_parts.h"

/* ---- Questions ---- */

bool
ha_node_is_data(const HaNode *node)
{
	const HaMember *self = ha_config_member(&node->hard.config, node->hard.id);

	return self != NULL && (self->flags & HA_MEMBER_DATA);
}

HaPosition
ha_node_position_at(const HaNode *node, HaLsn lsn)
{
	const HaHistoryEntry *entry;

	if (ha_node_foreign(node) && node->pg.tli_start != 0 && node->pg.tli_start < lsn)
		lsn = node->pg.tli_start;
	entry = ha_history_at(&node->hard.history, lsn);
	return (HaPosition){entry != NULL ? entry->term : 0, lsn};
}

/*
 * The end of the WAL that this server holds. Without a receiver, bytes after the last whole record do not count: the
 * next stream overwrites them, perhaps with another leader's.
 */
static HaLsn
held_lsn(const HaPg *pg)
{
	if (pg->state == HA_PG_PRIMARY)
		return pg->flush_lsn;
	if (pg->settled && !pg->receiver_running)
		return pg->replay_lsn;
	return pg->flush_lsn > pg->replay_lsn ? pg->flush_lsn : pg->replay_lsn;
}

HaPosition
ha_node_held(const HaNode *node)
{
	return ha_node_position_at(node, held_lsn(&node->pg));
}

/*
 * The end of the last whole record when replay stands there, else all bytes. Bytes after the last whole record contain
 * no acknowledged commit, and a promotion discards them; in a voter's position they only make it refuse more
 * candidates.
 */
HaPosition
ha_node_position(const HaNode *node)
{
	bool whole = node->pg.state != HA_PG_PRIMARY && node->pg.settled;

	return ha_node_position_at(node, whole ? node->pg.replay_lsn : held_lsn(&node->pg));
}

HaPosition
ha_node_received(const HaNode *node)
{
	HaPosition whole = ha_node_position(node);
	HaPosition bytes = ha_node_position_at(node, node->pg.flush_lsn);

	return bytes.wal_term == whole.wal_term && bytes.lsn > whole.lsn ? bytes : whole;
}

HaPosition
ha_node_binding_position(const HaNode *node)
{
	const HaHard *hard = &node->hard;
	const HaHistoryEntry *last = ha_history_last(&hard->history);
	HaPosition position = ha_node_position(node);
	bool opened = last == NULL || last->term == 0 || last->term != hard->led_term ||
		ha_history_has_term(&hard->config.history, last->term);

	return opened || position.lsn <= last->start ? position : ha_node_position_at(node, last->start);
}

bool
ha_node_foreign(const HaNode *node)
{
	return node->pg.tli != 0 && !ha_history_names(&node->hard.history, node->pg.tli, node->pg.tli_start);
}

bool
ha_node_is_of_other_generation(const HaNode *node)
{
	const HaHard *hard = &node->hard;

	return ha_history_generation(&hard->history) != ha_history_generation(&hard->config.history) &&
		hard->history.count > 0 && ha_node_is_data(node);
}

bool
ha_node_lease_valid(const HaNode *node, HaNow now)
{
	return node->lease_until_us != 0 && now.boot_us < node->lease_until_us;
}

bool
ha_node_token_frees(const HaNode *node, HaToken token)
{
	if (token.term == 0 || token.term < node->hard.term)
		return false;
	return token.term > node->hard.term || node->last_round_us <= token.round_us;
}

bool
ha_node_peer_holds(const HaNode *node, HaId id, HaLsn lsn)
{
	const HaPeer *peer = &node->peer[id];

	if (peer->blocks & HA_BLOCK_INCONSISTENT)
		return false;
	return peer->joined_term == node->hard.term && peer->position.lsn >= lsn;
}

/* ---- Effects ---- */

void
ha_node_reset_effects(HaEffects *fx)
{
	fx->close_lease = false;
	fx->persist = false;
	fx->send_count = 0;
	fx->acts = 0;
	fx->note_count = 0;
	fx->request_number = 0;
	fx->answer_id = 0;
}

HaNote *
ha_node_note(const HaNode *node, HaEffects *fx, HaNoteKind kind, HaId member)
{
	HaNote *note = &fx->note[fx->note_count < HA_NOTES_MAX ? fx->note_count++ : HA_NOTES_MAX - 1];

	*note = (HaNote){.kind = kind, .member = member, .term = node->hard.term, .lsn = held_lsn(&node->pg)};
	return note;
}

HaMessage *
ha_node_send(const HaNode *node, HaEffects *fx, HaSet to, HaMessageType type)
{
	static const HaMessage empty; /* a copy is faster than clearing as many bytes */
	HaSend *send = &fx->send[fx->send_count < HA_SENDS_MAX ? fx->send_count++ : HA_SENDS_MAX - 1];
	HaMessage *m = &send->message;

	send->to = to & ~ha_node_self(node);
	*m = empty;
	m->type = type;
	m->from = node->hard.id;
	m->incarnation = node->hard.incarnation;
	m->run = node->hard.run;
	m->term = node->hard.term;
	m->version = node->hard.config.version;
	m->bound = node->bound;
	return m;
}

void
ha_node_answer(HaEffects *fx, uint64_t number, HaAnswer answer)
{
	fx->acts |= HA_ACT_REPLY;
	fx->request_number = number;
	fx->answer = answer;
	fx->answer_id = 0;
}

void
ha_node_publish_gate(HaNode *node, HaEffects *fx)
{
	node->gate.generation++;
	fx->acts |= HA_ACT_GATE;
}

/* ---- Lease and term ---- */

void
ha_node_close(HaNode *node, HaEffects *fx)
{
	fx->close_lease = true;
	node->lease_until_us = 0;
	if (node->gate.open)
	{
		node->gate.open = false;
		ha_node_publish_gate(node, fx);
	}
}

void
ha_node_adopt_term(HaNode *node, HaEffects *fx, HaTerm term)
{
	ha_node_close(node, fx);
	node->hard.term = term;
	node->hard.voted_for = 0;
	node->leader = 0;
	node->last_round_us = 0;
	node->committed = (HaVersion){0, 0};
	fx->persist = true;
}

/* ---- Roles ---- */

/* From now on this member takes no part. */
static void
hold(HaNode *node, HaEffects *fx)
{
	const HaTransition *way = ha_roles_find(node->role, HA_TRIGGER_HOLD);

	ha_node_close(node, fx);
	node->upstream = 0;
	node->vote_pending = false;
	node->phase = HA_PHASE_NONE;
	node->role = HA_ROLE_HELD;
	if (way != NULL)
		ha_node_note(node, fx, HA_NOTE_ROLE, node->hard.id)->sentence = way->sentence;
}

bool
ha_node_require(HaNode *node, HaEffects *fx, bool holds, const char *rule)
{
	if (holds)
		return true;
	ha_node_note(node, fx, HA_NOTE_ASSERTION, node->hard.id)->sentence = rule;
	node->broken = true;
	hold(node, fx);
	return false;
}

void
ha_node_move(HaNode *node, HaEffects *fx, HaTrigger trigger)
{
	const HaTransition *way = ha_roles_find(node->role, trigger);
	bool attempt;

	if (!ha_node_require(node, fx, way != NULL, "a role changes only as the table of roles allows"))
		return;
	/* Without a majority, campaigns follow each other for as long as it takes: only the first one is noted. */
	attempt = trigger == HA_TRIGGER_CAMPAIGN || (trigger == HA_TRIGGER_DROPPED && node->role == HA_ROLE_CANDIDATE);
	node->role = way->to;
	node->role_until_us = HA_US_NEVER;
	if (node->role == HA_ROLE_RESIGNING || node->role == HA_ROLE_RESIGNED)
		node->role_until_us = node->now.boot_us + ha_node_timeout_us(node);
	if (attempt && node->attempt_told)
		return;
	node->attempt_told |= attempt && trigger == HA_TRIGGER_DROPPED;
	ha_node_note(node, fx, HA_NOTE_ROLE, node->hard.id)->sentence = way->sentence;
}

/* Does the configuration name this member with its present incarnation? */
static bool
is_member(const HaNode *node)
{
	const HaMember *self = ha_config_member(&node->hard.config, node->hard.id);

	return self != NULL && ha_uuid_equal(&self->incarnation, &node->hard.incarnation);
}

void
ha_node_compare_generation(HaNode *node)
{
	node->pg.blocks &= ~(uint32_t) HA_BLOCK_OTHER_GENERATION;
	if (ha_node_is_of_other_generation(node) && node->hard.config.leader != node->hard.id)
		node->pg.blocks |= HA_BLOCK_OTHER_GENERATION;
}

void
ha_node_adopt_config(HaNode *node, HaEffects *fx, const HaConfig *config)
{
	if (ha_version_compare(config->version, node->hard.config.version) <= 0 || !ha_config_valid(config))
		return;
	node->hard.config = *config;
	ha_node_compare_generation(node);
	node->granted &= config->voters | config->voters_previous; /* who granted may have lost its vote since */
	if (config->version.term > node->term_seen)
		node->term_seen = config->version.term;
	fx->persist = true;
	if (!is_member(node) && node->role != HA_ROLE_HELD)
	{
		ha_node_note(node, fx, HA_NOTE_NOT_ADOPTED, node->hard.id);
		hold(node, fx);
	}
	else if (is_member(node) && node->role == HA_ROLE_HELD && !node->broken)
		ha_node_move(node, fx, HA_TRIGGER_ADOPTED);
}

/* ---- Start ---- */

/* Did this member win its term, and end before the configuration had the term's timeline? */
static bool
never_opened(const HaHard *hard)
{
	return hard->config.leader == hard->id && hard->config.version.term == hard->term && hard->voted_for == hard->id &&
		!ha_history_has_term(&hard->config.history, hard->term);
}

/* This is true from ha_generation_begin() until the member takes another term. */
static bool
begins_generation(const HaHard *hard)
{
	return ha_history_generation(&hard->history) > ha_history_generation(&hard->config.history) &&
		hard->config.leader == hard->id && hard->led_term == hard->term && hard->config.version.term < hard->term;
}

void
ha_node_start(HaNode *node, const HaHard *hard, HaTimes times, HaNow now, uint64_t seed, HaEffects *fx)
{
	uint32_t lockout_ms = times.election_timeout_ms > hard->election_timeout_ms ? times.election_timeout_ms :
																				  hard->election_timeout_ms;

	ha_node_reset_effects(fx);
	memset(node, 0, sizeof(*node));
	node->hard = *hard;
	node->hard.run++;
	node->times = times;
	node->role = HA_ROLE_FOLLOWER;
	node->now = now;
	ha_prng_seed(&node->prng, seed);
	node->lockout_until = ha_until(now, (HaUs) lockout_ms * HA_US_PER_MS);
	if (begins_generation(hard))
		node->lockout_until = ha_until(now, 0); /* It was the leader, and has answered no heartbeat since (R10). */
	ha_node_compare_generation(node);
	node->campaign_us = HA_US_NEVER;
	node->role_until_us = HA_US_NEVER;
	node->next_heartbeat_us = now.boot_us;
	node->floor_us = now.boot_us;
	node->lost_us = now.boot_us;
	node->failed_us = never_opened(hard) ? now.boot_us : 0;
	for (HaId id = 1; id <= HA_ID_MAX; id++)
		node->heard_us[id] = now.boot_us;
	node->term_seen = hard->config.version.term > hard->term ? hard->config.version.term : hard->term;
	node->gate.term = node->hard.term;
	fx->close_lease = true;
	fx->persist = true;
	if (!is_member(node))
	{
		ha_node_note(node, fx, HA_NOTE_NOT_ADOPTED, node->hard.id);
		hold(node, fx);
	}
	node->wake_us = now.boot_us;
}
