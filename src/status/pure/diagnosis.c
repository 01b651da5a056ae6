/*
 * diagnosis.c: see diagnosis.h.
 */
#include "status/pure/diagnosis.h"
#include "status/pure/protection.h"
#include "status/pure/translation.h"

static const struct
{
	const char *name;
	HaSeverity severity;
	const char *reason[HA_LANGUAGE_COUNT];
	const char *remedy[HA_LANGUAGE_COUNT];
} problems[] = {
#define HA_PROBLEM_ROW(code, name, severity, reason, reason_zh, remedy, remedy_zh) \
	{name, HA_SEVERITY_##severity, {reason, reason_zh}, {remedy, remedy_zh}},
	HA_PROBLEM_LIST(HA_PROBLEM_ROW)
#undef HA_PROBLEM_ROW
};

/* Parts of texts that are passed as arguments. */
typedef const char *const Phrase[HA_LANGUAGE_COUNT];
static Phrase separator = {"; ", "；"};
static Phrase colon = {": ", "："};
static Phrase no_vote = {", and it does not vote", "，且不参与投票"};
static Phrase no_answer = {", and does not answer", "，它没有应答"};
static Phrase sole_holder = {"; no other member has its last commits", "；其他成员都没有它最后提交的事务"};
static Phrase not_elected = {"no leader has been elected yet", "尚未选出主库"};
static Phrase priority_zero = {"it has priority 0", "其优先级为 0"};
static Phrase stop_it = {"or stop that server, so that another member can be elected",
						 "或停止其服务器，以便选出新主库"};
static Phrase may_write = {"until then it may accept writes that no other member receives",
						   "在此期间它可能接受写入，而其他成员没有这些数据"};
static Phrase fix_it = {"fix it on that member", "请在该成员上修复"};
static Phrase start_it = {"start its server, or check the network", "启动其服务器，或检查网络"};
static Phrase copy_waits = {"the copy cannot continue without a leader: first bring up enough members to elect one",
							"没有主库时无法复制数据：请先选出主库"};

typedef struct Context
{
	const HaDiagnosisInput *input;
	const HaStatus *status;
	HaLanguage language;
	HaClusterVerdict verdict;
	HaSet heard;
	HaSet current; /* the members whose summaries are up to date */
	HaDiagnosis *result;
} Context;

#define PROBLEM(c, code, ...) make_problem(c, HA_PROBLEM_##code, (HaArgs){__VA_ARGS__})

static HaProblem
make_problem(const Context *c, HaProblemCode code, const char *const *args)
{
	HaProblem problem = {.code = code, .name = problems[code].name, .severity = problems[code].severity};
	HaText reason = ha_text(problem.reason, sizeof(problem.reason));
	HaText remedy = ha_text(problem.remedy, sizeof(problem.remedy));

	ha_pattern_expand(&reason, problems[code].reason[c->language], args);
	ha_pattern_expand(&remedy, problems[code].remedy[c->language], args);
	return problem;
}

static void
add(const Context *c, HaProblem problem)
{
	if (c->result->count < HA_PROBLEMS_MAX)
		c->result->problem[c->result->count++] = problem;
}

static const char *
name_of(const Context *c, HaId id)
{
	const char *name = ha_members_name(c->status, id);

	return name != NULL ? name : "?";
}

/* ---- Would a failover work? ---- */

static void
check_connections(const Context *c)
{
	const HaSummary *end = c->status->summary + c->status->summary_count;

	for (const HaSummary *a = c->status->summary; a < end; a++)
		for (const HaSummary *b = a + 1; b < end && c->result->count < HA_PROBLEMS_MAX / 2; b++)
			if (ha_set_has(a->unreachable, b->id) || ha_set_has(b->unreachable, a->id))
				add(c, PROBLEM(c, DISCONNECTED, name_of(c, a->id), name_of(c, b->id)));
}

/* A command finds these members itself. The views and the page have only the word of the member that they run on. */
static HaSet
incompatible(const Context *c)
{
	return c->input->incompatible | (c->input->status->incompatible & ~c->input->answered);
}

static void
check_readiness(const Context *c)
{
	const HaConfig *config = &c->status->config;
	HaSet without_vote = ha_config_data(config) & ~ha_config_wanted_voters(config);
	HaId candidate;
	HaReadiness readiness = ha_readiness(c->status, &candidate);
	const char *reason = ha_readiness_text(readiness, c->language);
	bool well = ha_verdict_is_well(c->verdict.code);
	const HaSummary *leader = ha_status_summary(c->status, c->status->leader);
	HaProblem *summary = &c->result->summary;

	if (!ha_status_leads(c->status) && incompatible(c) != 0)
		*summary = PROBLEM(c, LEADER_UNKNOWN, NULL);
	else if (ha_readiness_waiting_member(c->status, HA_BLOCK_LEADER_HEARD) != 0)
		*summary = PROBLEM(c, CUT_OFF, name_of(c, c->status->id), name_of(c, config->leader));
	else if (readiness == HA_READINESS_UNKNOWN)
		*summary = PROBLEM(c, NO_LEADER, NULL);
	else if (leader != NULL && (leader->blocks & HA_BLOCKS_NO_LOGINS) != 0)
		*summary = PROBLEM(c, NO_LOGINS, name_of(c, leader->id));
	else if (readiness == HA_READINESS_READY)
	{
		*summary = well ? PROBLEM(c, READY, reason, name_of(c, candidate)) :
						  PROBLEM(c, UNWELL, reason, name_of(c, candidate));
		c->result->ready = true;
	}
	else if (readiness == HA_READINESS_MANUAL && well)
		*summary = PROBLEM(c, MANUAL, name_of(c, candidate));
	else
	{
		*summary = PROBLEM(c, NOT_READY, reason, ha_readiness_remedy(readiness, c->language));
		if (well) /* a single server */
			summary->severity = HA_SEVERITY_WARNING;
	}
	if (readiness == HA_READINESS_TWO_VOTERS && ha_set_count(ha_config_wanted_voters(config)) == 2)
		add(c, PROBLEM(c, TWO_MEMBERS, NULL));
	if (readiness == HA_READINESS_NO_STANDBY && without_vote != 0 && !ha_config_manual(config))
		add(c, PROBLEM(c, STANDBY_WITHOUT_VOTE, name_of(c, ha_set_first(without_vote))));
	if (readiness == HA_READINESS_NO_DATA_QUORUM && ha_config_never_sync(&c->status->config) != 0)
		add(c, PROBLEM(c, NEVER_SYNCHRONOUS, NULL));
	if (readiness == HA_READINESS_DISCONNECTED)
		check_connections(c);
}

/* ---- Why does nobody take writes? ---- */

/* A member that may not lead, such as a delayed standby, can hold the commits that bar the others. */
static void
check_holders(const Context *c)
{
	const HaStatus *status = c->status;

	for (const HaSummary *holder = status->summary; holder < status->summary + status->summary_count; holder++)
	{
		const HaSummary *barred = ha_readiness_least_loss(status, c->heard & ~ha_set_of(holder->id));

		if (barred == NULL || !ha_set_has(c->heard, holder->id) || holder->blocks == 0 ||
			ha_position_compare(holder->position, barred->position) <= 0)
			continue;
		if (holder->blocks & HA_BLOCK_APPLY_DELAY)
			add(c, PROBLEM(c, DELAYED_HOLDER, name_of(c, holder->id), name_of(c, barred->id)));
		else
			add(c, PROBLEM(c, BLOCKED_HOLDER, name_of(c, holder->id), name_of(c, barred->id)));
	}
}

HaProblem
ha_diagnose_opening(const HaStatus *status, HaLanguage language)
{
	const Context c = {.status = status, .language = language};
	const char *leader = ha_members_name(status, status->id);
	bool may_lead = ha_config_may_lead(&status->config, status->id);

	if (leader == NULL || (may_lead && status->config.k_min == 0))
		return PROBLEM(&c, OPENING, NULL);
	if (!may_lead) /* it was elected only to pass on the WAL that it holds */
		return PROBLEM(&c, PRIORITY_ZERO, leader);
	for (const HaSummary *standby = status->summary; standby < status->summary + status->summary_count; standby++)
		if (standby->blocks == HA_BLOCK_NO_WAL && standby->seen_ms <= status->election_timeout_ms)
			return PROBLEM(&c, STANDBY_WITHOUT_WAL, leader, name_of(&c, standby->id));
	return PROBLEM(&c, LACKS_STANDBYS, leader, HA_ARG_INT(ha_config_sync_mode(&status->config)));
}

static void
check_leader(const Context *c)
{
	const HaStatus *status = c->status;
	const HaConfig *config = &status->config;

	if (ha_status_opens(status) || ha_verdict_lacks_standbys(status))
		add(c, ha_diagnose_opening(status, c->language));
	else if (status->lag_limited)
		add(c, PROBLEM(c, LAG_LIMIT, name_of(c, status->id)));
	else if (config->paused && status->write_pending && status->shift != HA_SHIFT_NONE &&
			 !ha_quorum_joint(config, c->verdict.heard, config->voters, config->voters_previous))
		add(c, PROBLEM(c, SYNC_CHANGE_WAITS, name_of(c, status->id)));
}

/* Does this member hear the last leader, while no standby that answers has got WAL from it for a long time? */
static bool
is_heard_only(const HaStatus *status)
{
	bool starves = false;

	for (uint32_t i = 0; i < status->summary_count; i++)
	{
		const HaSummary *other = &status->summary[i];
		const HaMember *member = ha_config_member(&status->config, other->id);

		if (other->id == status->leader || member == NULL || !(member->flags & HA_MEMBER_DATA) ||
			other->seen_ms > status->election_timeout_ms)
			continue;
		if (!(other->blocks & HA_BLOCK_NO_WAL))
			return false;
		starves = true;
	}
	return starves && status->leader != status->id && status->leader == status->config.leader;
}

static bool
has_stopped_for_upgrade(const Context *c, HaId leader)
{
	bool stopped = false;

	for (uint32_t i = 0; i < c->input->log.count; i++)
	{
		const HaEventRecord *event = &c->input->log.record[i];

		if (event->code == HA_EV_MAJOR_BEGINS || event->code == HA_EV_OPENED || event->code == HA_EV_RESUMED)
			stopped = event->code == HA_EV_MAJOR_BEGINS && event->key.origin == leader;
	}
	return stopped && c->status->config.paused;
}

/* This is true if standbys answer, and all of them have the version from before the cluster's upgrade. */
static bool
has_only_ways_back(const Context *c)
{
	const HaStatus *status = c->status;
	HaSet standbys = c->heard & ha_config_data(&status->config);
	HaSet untouched = 0;

	for (const HaSummary *member = status->summary; member < status->summary + status->summary_count; member++)
	{
		if ((member->blocks & HA_BLOCK_OTHER_GENERATION) != 0 &&
			member->position.wal_term < status->config.history.entry[1].term &&
			ha_history_generation(&status->config.history) != 0)
			untouched |= ha_set_of(member->id);
	}
	return standbys != 0 && (standbys & ~untouched) == 0;
}

static void
check_missing_leader(const Context *c, const HaMember *last)
{
	const HaConfig *config = &c->status->config;
	const HaSummary *best = ha_readiness_least_loss(c->status, c->heard);
	HaId receiver = ha_readiness_waiting_member(c->status, HA_BLOCK_WAL_ARRIVES);
	bool answers = ha_set_has(c->heard, last->id);
	bool synchronous = config->rule.sync && config->rule.k > 0;

	if (c->input->other_key != 0)
		add(c, PROBLEM(c, OTHER_KEY, NULL));
	else if (receiver != 0)
		add(c, PROBLEM(c, WAL_ARRIVES, name_of(c, receiver), last->name));
	else if (!answers && has_stopped_for_upgrade(c, last->id))
		add(c, PROBLEM(c, UPGRADE_UNDER_WAY, last->name));
	else if (!answers && has_only_ways_back(c))
		add(c, PROBLEM(c, UPGRADED_LEADER_DOWN, last->name));
	else if (best != NULL && !answers)
	{
		c->result->force_member = best->id;
		c->result->force_loss_bytes = best->missing_bytes;
		if (best->missing_bytes != 0)
			add(c, PROBLEM(c, FAILOVER_BLOCKED, last->name, name_of(c, best->id), HA_ARG_BYTES(best->missing_bytes)));
		else
			add(c, PROBLEM(c, FAILOVER_IN_DOUBT, last->name, name_of(c, best->id)));
	}
	else if (c->status->lag_limited)
		add(c, PROBLEM(c, LAG_LIMIT, last->name));
	else if (c->status->role == HA_ROLE_LEADER)
		add(c, PROBLEM(c, FENCED, last->name));
	else if (!answers && is_heard_only(c->status)) /* S97; stopping it is safe only if the others have all commits */
		add(c,
			PROBLEM(c, LEADER_UNREACHABLE, last->name, last->peer_host,
					(ha_status_is_lossless(c->status) ? stop_it : may_write)[c->language]));
	else if (!answers && ha_config_manual(config))
		add(c, PROBLEM(c, MANUAL_LEADER_DOWN, last->name));
	else if ((c->heard & ha_config_wanted_voters(config)) == 0)
		add(c, PROBLEM(c, VOTERS_UNREACHABLE, NULL));
	else if (config->paused)
		add(c, PROBLEM(c, PAUSED_WITHOUT_LEADER, last->name, answers ? "" : no_answer[c->language]));
	else if (!answers)
		add(c, PROBLEM(c, LEADER_DOWN, last->name, config->rule.sync && !synchronous ? sole_holder[c->language] : ""));
	else
		add(c,
			PROBLEM(c, NOT_ELECTED, last->name,
					(ha_config_may_lead(config, last->id) ? not_elected : priority_zero)[c->language]));
}

/* ---- Unfinished maintenance ---- */

static void
check_maintenance(const Context *c)
{
	const HaStatus *status = c->input->status;
	const HaStatus *local = c->input->local;

	for (HaSet rest = incompatible(c); rest != 0; rest &= rest - 1)
		add(c, PROBLEM(c, INCOMPATIBLE, name_of(c, ha_set_first(rest))));
	if (status->outdated_databases > 0)
		add(c, PROBLEM(c, OUTDATED, HA_ARG_INT(status->outdated_databases), status->outdated_databases > 1 ? "s" : ""));
	if (status->raised[0] != '\0')
		add(c, PROBLEM(c, SETTING_RAISED, name_of(c, status->id), status->raised));
	if (local != NULL && local->id != status->id && local->raised[0] != '\0')
		add(c, PROBLEM(c, SETTING_RAISED, name_of(c, local->id), local->raised));
	if (status->two_keys)
		add(c, PROBLEM(c, TWO_KEYS, NULL));
}

static void
check_recovery(const Context *c)
{
	static const struct
	{
		const char *beginning;
		HaProblemCode code;
	} kinds[] = {{HA_PROTECTION_BACKUP_SERVER, HA_PROBLEM_MISSING_BACKUP_SERVER},
				 {HA_PROTECTION_ETCD, HA_PROBLEM_MISSING_ETCD},
				 {HA_PROTECTION_AT_LEAST, HA_PROBLEM_MISSING_AT_LEAST},
				 {HA_PROTECTION_CHANNEL, HA_PROBLEM_MISSING_CHANNEL},
				 {HA_PROTECTION_ANY_CHANNEL, HA_PROBLEM_MISSING_CHANNELS},
				 {HA_PROTECTION_FILE, HA_PROBLEM_MISSING_FILE},
				 {HA_PROTECTION_SETTING, HA_PROBLEM_MISSING_SETTING},
				 {HA_PROTECTION_RULES_PASSWORD, HA_PROBLEM_MISSING_RULES_PASSWORD},
				 {HA_PROTECTION_SUBSCRIPTIONS, HA_PROBLEM_MISSING_SUBSCRIPTIONS},
				 {HA_PROTECTION_ARCHIVING, HA_PROBLEM_MISSING_ARCHIVING},
				 {HA_PROTECTION_MORE, HA_PROBLEM_MISSING_MORE}};
	HaEventText list = ha_members_missing(c->input->log);

	for (char *item = list.text, *next; *item != '\0'; item = next + strspn(next, " "))
	{
		next = item + strcspn(item, ",");
		if (*next == ',')
			*next++ = '\0';
		for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		{
			size_t length = strlen(kinds[i].beginning);

			if (strncmp(item, kinds[i].beginning, length) == 0)
				add(c,
					make_problem(c, kinds[i].code,
								 (HaArgs){item + length, ha_members_sync_word(&c->status->config).text}));
		}
	}
}

/* Members tell of these by events (runtime/server/condition.h). What a former leader has rejected is out of date. */
static void
check_conditions(const Context *c, const HaMember *member)
{
	static const struct
	{
		HaEventCode event;
		HaProblemCode problem;
	} kinds[] = {{HA_EV_REJECTS_CLIENT, HA_PROBLEM_REJECTS_CLIENT},
				 {HA_EV_RULES_NOT_APPLIED, HA_PROBLEM_RULES_NOT_APPLIED},
				 {HA_EV_LOST_WAL_KEPT, HA_PROBLEM_LOST_WAL_KEPT}};

	for (size_t i = member->id == c->status->leader ? 0 : 1; i < sizeof(kinds) / sizeof(kinds[0]); i++)
	{
		const HaEventRecord *event = ha_members_condition(c->input->log, member->id, kinds[i].event);

		if (event != NULL)
			add(c,
				make_problem(c, kinds[i].problem, (HaArgs){member->name, ha_event_message(event, c->language).text}));
	}
}

/* ---- etcd ---- */

static const HaStatus *
status_of(const HaDiagnosisInput *input, HaId id)
{
	if (input->status->id == id)
		return input->status;
	if (input->of != NULL && ha_set_has(input->answered, id))
		return &input->of[id];
	return input->local != NULL && input->local->id == id ? input->local : NULL;
}

/* What the member says itself, else what the leader knows of it. */
static void
check_etcd_of(const Context *c, HaId id, HaId arbiter)
{
	const HaStatus *own = status_of(c->input, id);
	const HaSummary *summary = ha_status_summary(c->status, id);
	HaEventText reported = ha_members_etcd_problem(c->input->log, id);
	const char *cause = own != NULL ? own->etcd_problem : reported.text;
	bool told = ha_set_has(c->current & c->verdict.heard, id) && summary != NULL &&
		(id == c->status->leader ? !ha_set_has(c->verdict.heard, arbiter) : ha_set_has(summary->unreachable, arbiter));

	/* A problem that the leader has too is reported by the leader alone. */
	if (own == NULL && !ha_set_has(c->status->reaches, arbiter) && c->status->etcd_problem[0] != '\0')
		cause = c->status->etcd_problem;
	if (told || (own != NULL && !ha_set_has(own->reaches, arbiter)))
		add(c,
			PROBLEM(c, ETCD_UNUSABLE, name_of(c, id), cause[0] != '\0' ? colon[c->language] : "",
					ha_translated(cause, c->language).text));
	else if (own != NULL && cause[0] != '\0')
		add(c, PROBLEM(c, ETCD_FILLING, ha_translated(cause, c->language).text));
}

/* ---- Members ---- */

/* 0 if they are intended, or out of date: a copy that has fallen silent is not going on. */
static uint32_t
blocks_of(const Context *c, const HaMemberRow *row)
{
	if (row->summary == NULL || (row->delayed && row->well) || !ha_set_has(c->current, row->member->id) ||
		(row->state == HA_STATE_SILENT && (row->summary->blocks & HA_BLOCK_BEING_COPIED)))
		return 0;
	return row->summary->blocks;
}

static const char *
remedy_of(const Context *c, uint32_t blocks)
{
	if ((blocks & HA_BLOCK_BEING_COPIED) && c->status->leader == 0)
		return copy_waits[c->language];
	return ha_blocks_remedy(blocks, c->language);
}

#define LONG_SILENCE_MS 600000 /* longer than a reboot */

static void
check_state(const Context *c, HaMemberRow row)
{
	uint32_t blocks = blocks_of(c, &row);
	const char *remedy = blocks == 0 && row.state == HA_STATE_SILENT ? start_it[c->language] : remedy_of(c, blocks);
	HaProblem problem;

	if (row.well || (ha_member_is_arbiter(row.member) && row.state != HA_STATE_VOTING))
		return;
	problem = PROBLEM(c, MEMBER_STATE, row.member->name, ha_state_name(row.state, c->language),
					  row.votes || row.no_vote ? "" : no_vote[c->language], remedy);
	problem.member = row.member->id;
	if (ha_state_severity(row.state) == HA_SEVERITY_CRITICAL || row.seen_ms > LONG_SILENCE_MS)
		problem.severity = HA_SEVERITY_CRITICAL;
	problem.redundant = ha_blocks_shown(blocks) != 0 && (row.votes || row.no_vote) &&
		(row.state == HA_STATE_BLOCKED || row.state == HA_STATE_LEADER);
	if (blocks != 0)
		problem.cause = ha_members_reason(row.summary, c->input->log, c->language);
	add(c, problem);
}

static void
check_address(const Context *c, HaMemberRow row)
{
	if (row.state == HA_STATE_SILENT && ha_members_has_other_server(c->input->log, row.member->id))
		add(c, PROBLEM(c, OTHER_SERVER, row.member->name));
}

static void
check_blocks(const Context *c, HaMemberRow row)
{
	uint32_t blocks = blocks_of(c, &row);
	const char *remedy = remedy_of(c, blocks);

	for (uint32_t rest = ha_blocks_shown(blocks); rest != 0; rest &= rest - 1)
	{
		const HaEventRecord *event = ha_members_explanation(row.member->id, rest & ~(rest - 1), c->input->log);
		HaEventText cause = event != NULL ? ha_event_message(event, c->language) : (HaEventText){""};
		HaProblem problem = PROBLEM(c, MEMBER_BLOCKED, row.member->name,
									ha_block_text(ha_blocks_first(rest), c->language),
									event != NULL ? separator[c->language] : "", cause.text,
									remedy != NULL ? remedy : fix_it[c->language]);

		problem.member = row.member->id;
		add(c, problem);
	}
}

/* ---- All of it ---- */

void
ha_diagnose(const HaDiagnosisInput *input, HaLanguage language, HaDiagnosis *diagnosis)
{
	const HaConfig *config = &input->status->config;
	const HaMember *last = ha_config_member(config, config->leader);
	Context c = {.input = input, .status = input->status, .language = language, .result = diagnosis};
	HaStatus leader;
	bool led;

	memset(diagnosis, 0, offsetof(HaDiagnosis, problem));
	if (input->answered == 0 && ha_verdict_as_leader(input->status, &leader))
		c.status = &leader;
	led = ha_status_leads(c.status) || ha_status_opens(c.status);
	c.verdict = ha_verdict(input->status, (HaVerdictFacts){0});
	c.heard = input->answered != 0 ? input->answered : c.verdict.heard;
	c.current = led ? ha_config_members(config) : input->answered | ha_set_of(input->status->id);

	check_readiness(&c);
	check_holders(&c);
	if (led)
		check_leader(&c);
	/* Force is never advised while the others may have a leader. */
	else if (last != NULL && incompatible(&c) == 0 && diagnosis->summary.code != HA_PROBLEM_CUT_OFF &&
			 (!ha_status_hears_leader(c.status) || is_heard_only(c.status)))
		check_missing_leader(&c, last);
	for (HaSet rest = ha_config_arbiter(config) != 0 ? ha_config_data(config) : 0; rest != 0; rest &= rest - 1)
		check_etcd_of(&c, ha_set_first(rest), ha_set_first(ha_config_arbiter(config)));
	check_maintenance(&c);
	check_recovery(&c);
	for (uint32_t i = 0; i < config->member_count; i++)
		check_conditions(&c, &config->member[i]);
	for (uint32_t i = 0; i < config->member_count; i++)
		check_address(&c, ha_members_row(c.status, &config->member[i]));
	for (uint32_t i = 0; i < config->member_count; i++)
		check_state(&c, ha_members_row(c.status, &config->member[i]));
	for (uint32_t i = 0; i < config->member_count; i++)
		check_blocks(&c, ha_members_row(c.status, &config->member[i]));
}

const HaProblem *
ha_diagnosis_cause(const HaDiagnosis *diagnosis, HaId member)
{
	for (const HaProblem *problem = diagnosis->problem; problem < diagnosis->problem + diagnosis->count; problem++)
		if (problem->member == member && problem->cause.text[0] != '\0')
			return problem;
	return NULL;
}

HaEventText
ha_problem_remedy_line(const HaProblem *problem, HaLanguage language)
{
	HaEventText line;
	HaText text = ha_text(line.text, sizeof(line.text));
	const char *rest = problem->remedy;

	for (const char *end; (end = strchr(rest, '\n')) != NULL; rest = end + 1)
		ha_text_format(&text, "%.*s%s", (int) (end - rest), rest, separator[language]);
	ha_text_add(&text, rest);
	return line;
}
