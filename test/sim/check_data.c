/*
 * check_data.c: what must hold of leases, acknowledgements and WAL; see check.h.
 */
#include "consensus/pure/loss_bound.h"
#include "test/sim/world.h"

/* ---- Leases ---- */

/*
 * A lease that rests on a round from before its machine stood still: the one exception that is granted (see
 * "Clocks and machines" in docs/limits.md).
 */
static bool
stood_still(const SimHost *h)
{
	const HaNode *node = &h->node;
	uint32_t used_ms = node->timeout_used_ms > node->timeout_before_ms ? node->timeout_used_ms :
																		 node->timeout_before_ms;
	HaUs longest = (HaUs) used_ms * HA_US_PER_MS * 6 / 5;

	return h->still_boot_us >= 0 && h->fence.lease_until_us != HA_US_NEVER &&
		h->fence.lease_until_us - longest <= h->still_boot_us;
}

void
sim_check_lease(SimWorld *w, const SimHost *h)
{
	if (w->plan.tainted || !sim_fence_lease_valid(w, h) || stood_still(h))
		return;
	for (uint32_t i = 0; i < w->host_count; i++)
	{
		const SimHost *other = &w->host[i];

		if (other == h || !other->powered || !sim_fence_lease_valid(w, other) || stood_still(other))
			continue;
		sim_fail(w, h, "lease_exclusive",
				 "h%u and h%u have valid leases at one moment, terms %llu and %llu (R9,"
				 " R19 to R21)",
				 h->index, other->index, (unsigned long long) h->node.hard.term,
				 (unsigned long long) other->node.hard.term);
	}
}

/* ---- Opening ---- */

/*
 * R28: the term's first configuration write is on a majority, of the voters that it names. One of them may have been
 * dropped or have lost its disk since: then a later write of the term stands for it.
 */
static void
first_write_is_secured(SimWorld *w, const SimHost *h, HaTerm term)
{
	const SimWritten *first = sim_check_find(&w->check, (HaVersion){term, 1});
	HaVersion committed = h->node.committed;
	bool later = committed.term == term && committed.number > 1 && sim_check_stored(w, &h->durable.config, committed);

	if (first == NULL || (!later && !sim_check_stored(w, &first->value, first->version)))
		sim_fail(w, h, "opens_secured", "term %llu's configuration is not on a majority (R28)",
				 (unsigned long long) term);
}

/* Hosts other than h that the rule counts and that hold the record. */
static uint32_t
holders(SimWorld *w, const SimHost *h, const HaSyncRule *rule, int record)
{
	uint32_t n = 0;

	for (HaSet s = rule->sync_set & ~ha_set_of(h->id); s != 0; s &= s - 1)
	{
		const SimHost *other = sim_host_of(w, &h->durable.config, ha_set_first(s));

		n += other != NULL && !other->witness && sim_wal_holds(&w->wal, other->pg.tip, record);
	}
	return n;
}

/* R17: the promotion ended where it had to, on a timeline that the configuration had not seen. */
static void
promotion_fits(SimWorld *w, const SimHost *h, const SimTerm *t)
{
	const SimPg *pg = &h->pg;
	const HaHistory *history = &h->durable.config.history;
	const HaHistoryEntry *own = ha_history_last(history);
	HaLsn end = w->wal.record[pg->end_of_recovery].end;

	if (end < t->claimed)
		sim_fail(w, h, "promotion_fits", "ended at %llu, claimed %llu (R17)", (unsigned long long) end,
				 (unsigned long long) t->claimed);
	if (own == NULL || own->term != h->fence.gate.term || own->start != end || own->tli != pg->tli)
		sim_fail(w, h, "promotion_fits", "the configuration names another timeline (R16)");
	if (pg->tli <= sim_pg_archived_tli(w, h))
		sim_fail(w, h, "promotion_fits", "the archive has timeline %u already (R17)", pg->tli);
	for (uint32_t i = 0; i + 1 < history->count; i++)
	{
		if (history->entry[i].tli >= pg->tli)
			sim_fail(w, h, "promotion_fits", "timeline %u is not new (R17)", pg->tli);
	}
	for (HaTerm term = 1; term < h->fence.gate.term; term++)
	{
		const SimTerm *before = &w->check.term[term];

		if (before->opened && before->leader != 0 && before->tli >= pg->tli)
			sim_fail(w, h, "promotion_fits", "timeline %u was opened in term %llu already (R17)", pg->tli,
					 (unsigned long long) term);
	}
}

void
sim_check_gate(SimWorld *w, const SimHost *h)
{
	const HaGate *gate = &h->fence.gate;
	const HaSyncRule *rule = &h->durable.config.rule;
	SimTerm *t = sim_check_term(w, h, gate->term);
	int first;

	if (w->plan.tainted || h->pg.entry == 0)
		return;
	if (h->pg.entry != gate->term)
		sim_fail(w, h, "opens_own_timeline", "opens term %llu over WAL of another promotion",
				 (unsigned long long) gate->term);
	if (t->opened)
		return;
	first_write_is_secured(w, h, gate->term);
	first = sim_wal_at(&w->wal, h->pg.tip, w->wal.record[h->pg.end_of_recovery].end + 1);
	if (rule->sync && holders(w, h, rule, first) < rule->k)
		sim_fail(w, h, "opens_secured", "its timeline is on %u of %u members (R37)", holders(w, h, rule, first),
				 rule->k);
	promotion_fits(w, h, t);
	t->opened = true;
	t->tli = h->pg.tli;
	w->counts.opened++;
}

/* ---- Promotion ---- */

void
sim_check_promotion_asked(SimWorld *w, const SimHost *h)
{
	if (!w->plan.tainted && !sim_check_stored(w, &h->durable.config, (HaVersion){h->node.hard.term, 1}))
		sim_fail(w, h, "promotion_secured", "promotes before term %llu's configuration is on a majority (R16)",
				 (unsigned long long) h->node.hard.term);
}

void
sim_check_promoted(SimWorld *w, const SimHost *h, HaTerm led, int record)
{
	SimTerm *t = sim_check_term(w, h, led);

	if (w->plan.tainted)
		return;
	t->promoted = record;
	sim_check_loss_promoted(w, h, led, record);
	for (HaTerm term = 0; term < led; term++)
	{
		int acked = w->check.term[term].acked;

		if (acked >= 0 && sim_wal_loses(&w->wal, record, acked))
			sim_fail(w, h, "leader_holds_acknowledged", "entry %d of term %llu is not in the WAL that leads term %llu",
					 acked, (unsigned long long) term, (unsigned long long) led);
	}
}

/* ---- Acknowledgements ---- */

/* R31: flushed on this node and on k others of every rule. */
void
sim_check_judged(SimWorld *w, const SimHost *h, const SimCommit *c)
{
	if (w->plan.tainted)
		return;
	if (!sim_wal_holds(&w->wal, h->pg.tip, c->record))
		sim_fail(w, h, "acknowledged_is_held", "entry %d is not flushed here", c->record);
	for (uint32_t i = 0; i < c->rule_count; i++)
	{
		if (c->rule[i].sync && !ha_set_has(c->rule[i].sync_set, h->id))
			sim_fail(w, h, "acknowledged_is_held", "entry %d is acknowledged from outside of the synchronous set (R37)",
					 c->record);
		if (c->rule[i].sync && holders(w, h, &c->rule[i], c->record) < c->rule[i].k)
			sim_fail(w, h, "acknowledged_is_held", "entry %d is on %u of %u members (R31)", c->record,
					 holders(w, h, &c->rule[i], c->record), c->rule[i].k);
	}
}

/*
 * Whoever may take part in electing x, as it is now: configuration and WAL not ahead of x's (R11, R12). Those whose
 * data is not whole come into *incomplete: they count for the majority (R14); `now`: for nothing else.
 */
static HaSet
would_grant(SimWorld *w, const SimHost *x, bool now, HaSet *incomplete)
{
	const HaConfig *config = &x->durable.config;
	HaPosition position = sim_wal_position(&w->wal, x->pg.tip);
	HaSet set = 0;

	for (HaSet s = config->voters | config->voters_previous; s != 0; s &= s - 1)
	{
		const SimHost *v = sim_host_of(w, config, ha_set_first(s));

		if (v == NULL || v->out || ha_version_compare(v->durable.config.version, config->version) > 0)
			continue;
		if (sim_is_of_earlier_generation(w, x))
		{
			set |= ha_set_of(ha_set_first(s));
			continue;
		}
		if (now && sim_check_loss_bars(w, v, x))
			continue;
		if (sim_is_of_other_generation(w, v) && v != x)
		{
			*incomplete |= ha_set_of(ha_set_first(s));
			continue;
		}
		if (v->pg.half_done || v->pg.consistent_at >= 0)
		{
			*incomplete |= ha_set_of(ha_set_first(s));
			if (now)
				continue;
		}
		if (!v->witness &&
			(w->wal.record[v->pg.tip].rogue || ha_position_compare(sim_wal_position(&w->wal, v->pg.tip), position) > 0))
			continue;
		set |= ha_set_of(ha_set_first(s));
	}
	return set;
}

/* Would this set elect x, by x's configuration (R15)? */
static bool
would_elect(const HaConfig *config, HaSet whole, HaSet incomplete, bool has_word)
{
	HaSet set = whole | incomplete;
	HaSet data = whole & ha_config_data_voters(config);
	HaSet others = config->rule.sync_set & ~ha_set_of(config->leader);

	if (!sim_check_quorum(ha_config_arbiter(config), set, config->voters))
		return false;
	if (config->voters_previous != 0 && !sim_check_quorum(ha_config_arbiter(config), set, config->voters_previous))
		return false;
	return !config->rule.sync || has_word || ha_set_has(data, config->leader) ||
		ha_set_count(data & others) + (int) config->rule.k > ha_set_count(others);
}

bool
sim_check_electable(SimWorld *w, const SimHost *x, bool now)
{
	const HaConfig *config = &x->durable.config;
	HaSet incomplete = 0;
	HaSet whole = would_grant(w, x, now, &incomplete);

	/* A restart forgets the last leader's word (R64), so it is a danger, but no way out. */
	bool has_word = !now && x->running && ha_loss_has_leaders_word(&x->node);

	if (sim_is_of_other_generation(w, x) && config->leader != x->id)
		return false;
	return !x->witness && !x->out && !x->pg.half_done && x->pg.consistent_at < 0 && !w->wal.record[x->pg.tip].rogue &&
		(config->paused ? config->leader == x->id : ha_set_has(ha_config_data_voters(config), x->id)) &&
		would_elect(config, whole, incomplete, has_word) && !(now && sim_check_loss_in_doubt(w, x, whole | incomplete));
}

/* What 2.1 and 2.2 are for: from this moment on no election that the members could hold loses the entry. */
static void
survives_any_election(SimWorld *w, const SimHost *h, int record)
{
	for (uint32_t i = 0; i < w->host_count; i++)
	{
		const SimHost *x = &w->host[i];

		if (sim_wal_loses(&w->wal, x->pg.tip, record) && sim_check_electable(w, x, false))
			sim_fail(w, h, "survives_any_election",
					 "entry %d is acknowledged, and h%u could be elected without it"
					 " (R15, R32)",
					 record, x->index);
	}
}

/*
 * Who is counted as a holder could take over with it: its server is consistent, or needs no more than what it has. Or
 * it could have, until somebody promoted it by hand a moment ago.
 */
static bool
could_take_over(const SimWorld *w, const SimHost *x, int record)
{
	const SimPg *pg = &x->pg;

	if (pg->held_before >= 0 && sim_wal_holds(&w->wal, pg->held_before, record))
		return true;
	return sim_wal_holds(&w->wal, pg->tip, record) && !pg->half_done &&
		(pg->consistent_at < 0 || sim_wal_holds(&w->wal, pg->tip, pg->consistent_at));
}

static void
holders_could_take_over(SimWorld *w, const SimHost *h, const SimCommit *c, const HaSyncRule *rule)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < w->host_count; i++)
	{
		const SimHost *x = &w->host[i];

		count += x != h && ha_set_has(rule->sync_set, x->id) && could_take_over(w, x, c->record);
	}
	if (rule->sync && count < rule->k)
		sim_fail(w, h, "holders_could_take_over", "entry %d is acknowledged by %u of %u holders (R31)", c->record,
				 count, rule->k);
}

void
sim_check_ack(SimWorld *w, const SimHost *h, const SimCommit *c)
{
	SimTerm *t = sim_check_term(w, h, c->term);
	bool sync = c->rule_count > 0;

	w->check.acked_at = w->now;
	if (w->plan.tainted)
		return;
	sim_check_lease(w, h);
	if (!t->opened)
		sim_fail(w, h, "opens_secured", "acknowledged in term %llu before it was opened", (unsigned long long) c->term);
	for (uint32_t i = 0; i < c->rule_count; i++)
		sync = sync && c->rule[i].sync;
	for (HaTerm later = c->term + 1; later <= w->check.term_max; later++)
	{
		const SimTerm *l = &w->check.term[later];

		if (l->opened && !stood_still(h))
			sim_fail(w, h, "deposed_is_silent", "acknowledged in term %llu after term %llu had opened",
					 (unsigned long long) c->term, (unsigned long long) later);
		if (sync && l->promoted >= 0 && sim_wal_loses(&w->wal, l->promoted, c->record))
			sim_fail(w, h, "leader_holds_acknowledged", "entry %d is not in the WAL that leads term %llu", c->record,
					 (unsigned long long) later);
	}
	if (!sync)
		return;
	if (!w->check.forced)
		survives_any_election(w, h, c->record);
	for (uint32_t i = 0; i < c->rule_count; i++)
		holders_could_take_over(w, h, c, &c->rule[i]);
	if (t->acked < 0 || sim_wal_holds(&w->wal, c->record, t->acked))
		t->acked = c->record;
}

/* ---- WAL that is received ---- */

void
sim_check_received(SimWorld *w, const SimHost *h, const SimHost *from)
{
	/* Who was taken out or lost its state is nobody, until it is cloned and joins anew. */
	if (w->plan.tainted || h->out)
		return;
	if (!sim_wal_holds(&w->wal, h->pg.stream.target, h->pg.tip))
		sim_fail(w, h, "same_lineage", "receives WAL of h%u, which is not a continuation of its own (R33, R38)",
				 from->index);
	if (from->pg.entry == SIM_ROGUE_TERM)
		sim_fail(w, h, "nobody_follows_a_rogue", "receives WAL of h%u, which was promoted by hand (S34)", from->index);
	else if (from->pg.entry != 0 && from->pg.entry < h->durable.term)
		sim_fail(w, h, "no_wal_after_a_vote", "in term %llu, receives WAL of term %llu's leader (R13)",
				 (unsigned long long) h->durable.term, (unsigned long long) from->pg.entry);
}
