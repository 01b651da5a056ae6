/*
 * members.c: see members.h.
 */
#include "status/pure/members.h"

#include <inttypes.h>
#include <stdio.h>

static const struct
{
	const char *name[HA_LANGUAGE_COUNT]; /* a role has its English from ha_role_name() */
	HaSeverity severity;
} states[HA_STATE_COUNT] = {[HA_ROLE_HELD] = {{NULL, "未参与集群"}, HA_SEVERITY_WARNING},
							[HA_ROLE_FOLLOWER] = {{NULL, "跟随者"}, HA_SEVERITY_WARNING},
							[HA_ROLE_CANDIDATE] = {{NULL, "候选者"}, HA_SEVERITY_WARNING},
							[HA_ROLE_ELECTED] = {{NULL, "已当选"}, HA_SEVERITY_WARNING},
							[HA_ROLE_PROMOTING] = {{NULL, "正在提升"}, HA_SEVERITY_WARNING},
							[HA_ROLE_OPENING] = {{NULL, "准备接受写入"}, HA_SEVERITY_WARNING},
							[HA_ROLE_LEADER] = {{NULL, "主库"}, HA_SEVERITY_INFO},
							[HA_ROLE_TRANSFERRING] = {{NULL, "正在切换"}, HA_SEVERITY_WARNING},
							[HA_ROLE_RESIGNING] = {{NULL, "正在卸任"}, HA_SEVERITY_WARNING},
							[HA_ROLE_RESIGNED] = {{NULL, "已卸任"}, HA_SEVERITY_WARNING},
							[HA_ROLE_REJOINING] = {{NULL, "正在重新加入"}, HA_SEVERITY_WARNING},
#define HA_STATE_ROW(state, english, chinese, severity) \
	[HA_STATE_##state] = {{english, chinese}, HA_SEVERITY_##severity},
							HA_STATE_LIST(HA_STATE_ROW)
#undef HA_STATE_ROW
};

const char *
ha_state_name(HaMemberState state, HaLanguage language)
{
	return states[state].name[language] != NULL ? states[state].name[language] : ha_role_name((HaRole) state);
}

HaSeverity
ha_state_severity(HaMemberState state)
{
	return states[state].severity;
}

static const char *
role_of(const HaStatus *status, const HaMember *member)
{
	bool is_heard = false;

	for (uint32_t i = 0; i < status->summary_count && status->leader == 0; i++)
		is_heard |= (status->summary[i].blocks & HA_BLOCK_LEADER_HEARD) != 0;
	if (member->id == (is_heard ? status->config.leader : status->leader))
		return "leader";
	if ((member->flags & HA_MEMBER_DATA) == 0)
		return "witness";
	return ha_set_has(status->config.voters | ha_config_no_vote(&status->config), member->id) ? "standby" : "learner";
}

static bool
is_itself_leader(const HaStatus *status, const HaMember *member)
{
	return member->id == status->id && member->id == status->leader;
}

/* With priority 0 a delay is meant. Such a standby receives nothing until it has replayed what it has. */
static bool
is_delayed(const HaMember *member, const HaSummary *summary)
{
	return member->priority == 0 &&
		(summary->blocks & ~(uint32_t) (HA_BLOCK_NO_WAL | HA_BLOCK_HELD_UP)) == HA_BLOCK_APPLY_DELAY;
}

static HaMemberState
state_of(const HaStatus *status, const HaMember *member, const HaSummary *summary)
{
	if (is_itself_leader(status, member))
		return status->role == HA_ROLE_LEADER && status->lease_left_us == 0 ? HA_STATE_FENCED :
																			  (HaMemberState) status->role;
	/* Without a leader nobody tells of the others any more: what is known of them is old. */
	if (status->leader == 0 && member->id == status->id)
		return (HaMemberState) status->role;
	if (status->leader == 0)
		return ha_set_has(status->reaches & status->reached_by, member->id) ? HA_STATE_RUNNING : HA_STATE_UNKNOWN;
	if (summary == NULL)
		return HA_STATE_UNKNOWN;
	if (summary->seen_ms > status->election_timeout_ms)
		return (summary->blocks & HA_BLOCK_BEING_COPIED) && !ha_set_has(status->config.voters, member->id) ?
			HA_STATE_JOINING :
			HA_STATE_SILENT;
	if (member->id == status->leader)
		return HA_STATE_LEADER;
	if ((member->flags & HA_MEMBER_DATA) == 0)
		return member->flags & HA_MEMBER_NO_VOTE ? HA_STATE_FOLLOWING : HA_STATE_VOTING;
	if (summary->blocks & HA_BLOCKS_CLONE)
		return HA_STATE_NEEDS_CLONE;
	if (summary->blocks & HA_BLOCK_REJOIN_FAILED)
		return HA_STATE_CANT_REJOIN;
	if (summary->blocks & HA_BLOCK_BEING_COPIED)
		return HA_STATE_JOINING;
	if (summary->primary)
		return HA_STATE_DEPOSED;
	if (summary->blocks & HA_BLOCK_OTHER_GENERATION)
		return HA_STATE_BLOCKED;
	if (is_delayed(member, summary))
		return HA_STATE_DELAYED;
	if (summary->joined_term != status->term)
		return HA_STATE_JOINING;
	return summary->blocks != 0 ? HA_STATE_BLOCKED : HA_STATE_FOLLOWING;
}

static bool
is_well(const HaMemberRow *row)
{
	return (row->votes || row->no_vote) &&
		(row->summary == NULL ||
		 !(row->summary->blocks &
		   (HA_BLOCK_MISCONFIGURED | HA_BLOCK_NOT_IN_CHARGE | HA_BLOCK_BLANK_TABLESPACE | HA_BLOCK_SLOTS_FULL |
			HA_BLOCK_NO_FOLLOWERS | HA_BLOCKS_UNUSABLE | HA_BLOCKS_NO_LOGINS))) &&
		ha_state_severity(row->state) == HA_SEVERITY_INFO;
}

HaMemberRow
ha_members_row(const HaStatus *status, const HaMember *member)
{
	bool data = (member->flags & HA_MEMBER_DATA) != 0;
	const HaSyncRule *rule = &status->config.rule;
	const HaSummary *leader = ha_status_summary(status, status->leader);
	HaMemberRow row = {.member = member, .lag_bytes = -1, .seen_ms = -1, .lease_ms = -1, .replay_lag_bytes = -1};
	const HaHistoryEntry *entry;

	row.summary = ha_status_summary(status, member->id);
	row.kind = data ? "data" : "witness";
	row.role = role_of(status, member);
	row.state = state_of(status, member, row.summary);
	row.votes = ha_set_has(status->config.voters, member->id);
	row.no_vote = !row.votes && (member->flags & HA_MEMBER_NO_VOTE);
	if (data && member->id != status->leader)
	{
		row.quorum = rule->sync && rule->k > 0 && ha_set_has(rule->sync_set, member->id);
		row.sync = row.quorum ? "quorum" : "async";
	}
	row.delayed = row.state == HA_STATE_DELAYED;
	row.well = is_well(&row);
	if (is_itself_leader(status, member))
		row.lease_ms = status->lease_left_us / HA_US_PER_MS;
	if (row.summary == NULL)
		return row;
	if (status->leader != 0)
		row.seen_ms = row.summary->seen_ms;
	if (!data || row.summary->position.lsn == 0)
		return row;
	row.lsn = row.summary->position.lsn;
	if (row.summary->blocks & HA_BLOCK_OTHER_GENERATION)
		return row; /* Its position is in other WAL than the leader's. */
	entry = ha_history_at(&status->config.history, row.lsn);
	if (entry != NULL && entry->term == row.summary->position.wal_term)
		row.tli = entry->tli;
	if (leader != NULL && leader->position.lsn != 0)
		row.lag_bytes = leader->position.lsn > row.lsn ? (int64_t) (leader->position.lsn - row.lsn) : 0;
	row.replay_lag_bytes = row.lag_bytes;
	if (row.lag_bytes >= 0 && !row.summary->primary && leader->position.lsn > row.summary->replay_lsn)
		row.replay_lag_bytes = (int64_t) (leader->position.lsn - row.summary->replay_lsn);
	return row;
}

const char *
ha_members_name(const HaStatus *status, HaId id)
{
	const HaMember *member = status->has_config ? ha_config_member(&status->config, id) : NULL;

	return member != NULL ? member->name : NULL;
}

/* What was told of the member last; nothing is told as long as all is well. */
static bool
told_silent(HaEventLog log, HaId id)
{
	bool silent = false;

	for (uint32_t i = 0; i < log.count; i++)
	{
		if (log.record[i].kind == HA_EVENT_KIND_MEMBER && log.record[i].member == id)
			silent = log.record[i].severity != HA_SEVERITY_INFO;
		if (log.record[i].kind == HA_NOTE_MEMBER_DROPPED && log.record[i].member == id)
			silent = false;
	}
	return silent;
}

static uint32_t
silence_allowed_ms(const HaStatus *status, HaEventLog log, HaId id)
{
	int64_t heard_us = status->wall_us - (int64_t) ha_status_summary(status, id)->seen_ms * HA_US_PER_MS;
	bool restarts = false;
	uint32_t ms;

	for (const HaEventRecord *record = log.record; record < log.record + log.count; record++)
	{
		if (record->key.origin != id)
			continue;
		if (ha_event_type(record->code)->restarts)
			restarts = true;
		else if (record->kind == HA_NOTE_TRANSFER_ABORTED)
			restarts = false;
		/* Its word that it is back may come before its first answer. */
		else if (record->kind == HA_NOTE_JOINED && (status->wall_us == 0 || record->key.wall_us <= heard_us))
			restarts = false;
	}
	ms = restarts || !ha_set_has(status->config.voters, id) ? HA_MEMBERS_RESTART_MS : HA_MEMBERS_SILENT_MS;

	/* A standby that has stopped is shown as one millisecond beyond the election timeout, also if it only restarts. */
	return ms > status->election_timeout_ms ? ms : status->election_timeout_ms + 1;
}

bool
ha_members_is_back(const HaStatus *status, HaId id)
{
	const HaSummary *summary = ha_status_summary(status, id);

	return id == status->id ||
		(ha_role_leads(status->role) && summary != NULL && summary->seen_ms <= status->election_timeout_ms);
}

const HaMember *
ha_members_untold(const HaStatus *status, HaEventLog log, bool *silent)
{
	for (uint32_t i = 0; i < status->summary_count; i++)
	{
		const HaSummary *summary = &status->summary[i];

		if (ha_set_has(ha_config_arbiter(&status->config), summary->id)) /* its events name the cause */
			continue;
		*silent = summary->seen_ms > silence_allowed_ms(status, log, summary->id);
		/* A leader joins nobody: so nothing else says that it is back from a failover. */
		if (summary->id == status->id && !*silent && ha_cluster_event_is_gone(log, summary->id))
			return ha_config_member(&status->config, summary->id);
		if (*silent != told_silent(log, summary->id) && (*silent || summary->seen_ms <= status->election_timeout_ms))
			return ha_config_member(&status->config, summary->id);
	}
	return NULL;
}

HaEventText
ha_members_page(HaEventLog log, HaId id)
{
	for (uint32_t i = log.count; i-- > 0;)
		if (log.record[i].kind == HA_EVENT_KIND_PAGE && log.record[i].key.origin == id)
			return ha_event_arg(&log.record[i], 1);
	return (HaEventText){""};
}

HaEventText
ha_members_missing(HaEventLog log)
{
	for (uint32_t i = log.count; i-- > 0 && log.record[i].code != HA_EV_PROTECTED;)
		if (log.record[i].code == HA_EV_UNPROTECTED)
			return ha_event_arg(&log.record[i], 1);
	return (HaEventText){""};
}

const HaEventRecord *
ha_members_condition(HaEventLog log, HaId id, HaEventCode code)
{
	for (uint32_t i = log.count; i-- > 0;)
	{
		const HaEventRecord *record = &log.record[i];

		if (record->key.origin == id && (record->code == code || record->code == ha_event_type(code)->ended_by))
			return record->code == code ? record : NULL;
	}
	return NULL;
}

HaEventText
ha_members_etcd_problem(HaEventLog log, HaId id)
{
	const HaEventRecord *record = ha_members_condition(log, id, HA_EV_ETCD_PROBLEM);

	return record != NULL ? ha_event_arg(record, 1) : (HaEventText){""};
}

bool
ha_members_has_other_server(HaEventLog log, HaId id)
{
	for (uint32_t i = log.count; i-- > 0;)
	{
		const HaEventRecord *record = &log.record[i];

		if (record->member == id && (record->code == HA_EV_OTHER_SERVER || record->code == HA_EV_OTHER_SERVER_GONE))
			return record->code == HA_EV_OTHER_SERVER;
	}
	return false;
}

const HaEventRecord *
ha_members_explanation(HaId id, uint32_t blocks, HaEventLog log)
{
	for (uint32_t i = log.count; i-- > 0;)
		if (log.record[i].key.origin == id && (ha_event_type(log.record[i].code)->explains & blocks) != 0)
			return &log.record[i];
	return NULL;
}

HaEventText
ha_members_reason(const HaSummary *summary, HaEventLog log, HaLanguage language)
{
	/* A full disk is the likely cause of its other blocks. */
	uint32_t blocks = summary->blocks & HA_BLOCK_DISK_FULL ? HA_BLOCK_DISK_FULL : ha_blocks_shown(summary->blocks);
	const HaEventRecord *event = ha_members_explanation(summary->id, blocks, log);
	HaEventText reason = {""};

	if (event != NULL)
		return ha_event_message(event, language);
	if (blocks & (HA_BLOCK_BEING_COPIED | HA_BLOCK_DATA_OLDER))
		blocks &= ~(uint32_t) HA_BLOCK_INCONSISTENT;
	if (blocks != 0)
		snprintf(reason.text, sizeof(reason.text), "%s", ha_block_text(ha_blocks_first(blocks), language));
	return reason;
}

bool
ha_members_may_clone(const HaStatus *status, HaUs now_us, HaUs *since_us)
{
	HaSet in_need = 0;
	HaSet copied = 0;
	HaSet self = ha_set_of(status->id);
	int turns;

	for (uint32_t i = 0; i < status->summary_count; i++)
	{
		const HaSummary *member = &status->summary[i];

		if (member->blocks & (HA_BLOCKS_CLONE | HA_BLOCK_REJOIN_FAILED))
			in_need |= ha_set_of(member->id);
		if ((member->blocks & (HA_BLOCK_BEING_COPIED | HA_BLOCK_NEEDS_CLONE | HA_BLOCK_REJOIN_FAILED)) ==
			HA_BLOCK_BEING_COPIED)
			copied |= ha_set_of(member->id);
	}
	if (status->leader == 0 || (copied & ~self) != 0 || (in_need & self) == 0)
	{
		*since_us = 0;
		return false;
	}
	if (*since_us == 0)
		*since_us = now_us;
	turns = in_need == self ? 0 : 1 + ha_set_count(in_need & (self - 1));
	return now_us - *since_us >= turns * (HaUs) status->election_timeout_ms * HA_US_PER_MS;
}

const char *
ha_members_next_block(uint32_t blocks, int *bit)
{
	for (blocks = ha_blocks_shown(blocks); *bit < HA_BLOCK_BITS; (*bit)++)
		if (blocks >> *bit & 1)
			return ha_block_text((uint32_t) (*bit)++, HA_LANGUAGE_EN);
	return NULL;
}

void
ha_members_label(const HaConfig *config, HaId id, char *name, size_t size)
{
	const HaMember *member = config != NULL ? ha_config_member(config, id) : NULL;

	if (id == 0)
		snprintf(name, size, "-");
	else if (member != NULL && member->name[0] != '\0')
		snprintf(name, size, "%s", member->name);
	else
		snprintf(name, size, "member %" PRIu32, id);
}

HaSyncWord
ha_members_sync_word(const HaConfig *config)
{
	HaSyncWord word = {HA_SYNC_AUTO_WORD};

	if (!config->is_auto)
		snprintf(word.text, sizeof(word.text), "%u", config->k_wanted);
	return word;
}
