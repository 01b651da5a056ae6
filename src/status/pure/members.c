/*
 * members.c: see members.h.
 */
#include "status/pure/members.h"

#include <inttypes.h>
#include <stdio.h>

static const char *
role_of(const HaStatus *status, const HaMember *member)
{
	if (member->id == status->leader)
		return "leader";
	if ((member->flags & HA_MEMBER_DATA) == 0)
		return "witness";
	return ha_set_has(status->config.voters, member->id) ? "standby" : "learner";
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

static const char *
state_of(const HaStatus *status, const HaMember *member, const HaSummary *summary)
{
	if (is_itself_leader(status, member))
		return status->role == HA_ROLE_LEADER && status->lease_left_us == 0 ? "fenced" : ha_role_name(status->role);
	/* Without a leader nobody tells of the others any more: what is known of them is old. */
	if (status->leader == 0 && member->id == status->id)
		return ha_role_name(status->role);
	if (status->leader == 0)
		return ha_set_has(status->reaches & status->reached_by, member->id) ? "running" : "unknown";
	if (summary == NULL)
		return "unknown";
	if (summary->seen_ms > status->election_timeout_ms)
		return (summary->blocks & HA_BLOCK_BEING_COPIED) && !ha_set_has(status->config.voters, member->id) ? "joining" :
																											 "silent";
	if (member->id == status->leader)
		return "leader";
	if ((member->flags & HA_MEMBER_DATA) == 0)
		return "voting";
	if (summary->blocks & HA_BLOCKS_CLONE)
		return "needs a clone";
	if (summary->blocks & HA_BLOCK_REJOIN_FAILED)
		return "can't rejoin";
	if (summary->blocks & HA_BLOCK_BEING_COPIED)
		return "joining";
	if (summary->primary)
		return "deposed primary";
	if (is_delayed(member, summary))
		return "delayed";
	if (summary->joined_term != status->term)
		return "joining";
	return summary->blocks != 0 ? "blocked" : "following";
}

static bool
is_well(const HaMemberRow *row)
{
	return row->votes &&
		(row->summary == NULL ||
		 !(row->summary->blocks &
		   (HA_BLOCK_MISCONFIGURED | HA_BLOCK_NOT_IN_CHARGE | HA_BLOCK_BLANK_TABLESPACE | HA_BLOCK_SLOTS_FULL |
			HA_BLOCK_NO_FOLLOWERS | HA_BLOCKS_UNUSABLE))) &&
		(strcmp(row->state, "leader") == 0 || strcmp(row->state, "voting") == 0 ||
		 strcmp(row->state, "following") == 0 || row->delayed);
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
	if (data && member->id != status->leader)
		row.sync = rule->sync && rule->k > 0 && ha_set_has(rule->sync_set, member->id) ? "quorum" : "async";
	row.delayed = strcmp(row.state, "delayed") == 0;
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

static bool
announces_restart(const HaEventRecord *record)
{
	return record->kind == HA_NOTE_HANDING_OVER || record->kind == HA_NOTE_RESTART ||
		(record->kind == HA_EVENT_KIND_REQUEST &&
		 (strncmp(record->text, "restart", 7) == 0 || strncmp(record->text, "clone", 5) == 0));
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
		if (announces_restart(record))
			restarts = true;
		else if (record->kind == HA_NOTE_TRANSFER_ABORTED)
			restarts = false;
		/* Its word that it is back may come before its first answer. */
		else if (record->kind == HA_NOTE_JOINED && (status->wall_us == 0 || record->key.wall_us <= heard_us))
			restarts = false;
	}
	ms = restarts || !ha_set_has(status->config.voters, id) ? HA_MEMBERS_RESTART_MS : HA_MEMBERS_SILENT_MS;
	return ms > status->election_timeout_ms ? ms : status->election_timeout_ms;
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

		*silent = summary->seen_ms > silence_allowed_ms(status, log, summary->id);
		/* A leader joins nobody: so nothing else says that it is back from a failover. */
		if (summary->id == status->id && !*silent && ha_cluster_event_is_gone(log, summary->id))
			return ha_config_member(&status->config, summary->id);
		if (*silent != told_silent(log, summary->id) && (*silent || summary->seen_ms <= status->election_timeout_ms))
			return ha_config_member(&status->config, summary->id);
	}
	return NULL;
}

const char *
ha_members_page(HaEventLog log, HaId id)
{
	size_t length = strlen(HA_MEMBERS_PAGE);

	for (uint32_t i = log.count; i-- > 0;)
	{
		if (log.record[i].kind == HA_EVENT_KIND_PAGE && log.record[i].key.origin == id)
			return strncmp(log.record[i].text, HA_MEMBERS_PAGE, length) == 0 ? log.record[i].text + length : "";
	}
	return NULL;
}

const char *
ha_members_reason(const HaSummary *summary, HaEventLog log)
{
	bool told = (summary->blocks & (HA_BLOCK_NEEDS_CLONE | HA_BLOCK_REJOIN_FAILED | HA_BLOCK_MISCONFIGURED)) != 0;
	int bit = 0;

	if (summary->blocks & HA_BLOCK_DISK_FULL) /* the likely cause of its other blocks */
		return ha_members_next_block(HA_BLOCK_DISK_FULL, &bit);
	for (uint32_t i = log.count; told && i-- > 0;)
	{
		const HaEventRecord *event = &log.record[i];

		if (event->key.origin == summary->id &&
			(strncmp(event->text, HA_MEMBERS_CANT_REJOIN, strlen(HA_MEMBERS_CANT_REJOIN)) == 0 ||
			 strncmp(event->text, HA_MEMBERS_NEEDS_CLONE, strlen(HA_MEMBERS_NEEDS_CLONE)) == 0 ||
			 strncmp(event->text, HA_CLUSTER_EVENT_NO_HEALTH, strlen(HA_CLUSTER_EVENT_NO_HEALTH)) == 0 ||
			 strncmp(event->text, HA_MEMBERS_LOCKS_OUT, strlen(HA_MEMBERS_LOCKS_OUT)) == 0 ||
			 strncmp(event->text, HA_MEMBERS_MISCONFIGURED, strlen(HA_MEMBERS_MISCONFIGURED)) == 0))
			return event->text;
	}
	return ha_members_next_block(summary->blocks & (HA_BLOCK_BEING_COPIED | HA_BLOCK_DATA_OLDER) ?
									 summary->blocks & ~(uint32_t) HA_BLOCK_INCONSISTENT :
									 summary->blocks,
								 &bit);
}

const char *
ha_members_remedy(uint32_t blocks)
{
	if (blocks & HA_BLOCK_DISK_FULL)
		return "free or add space for its data directory and pg_wal; never delete WAL files by hand";
	if (blocks & HA_BLOCK_WENT_BACK)
		return "remove it with pg_haops leave, and join it anew";
	if (blocks & HA_BLOCK_NO_RELOAD)
		return "look at the state of its postmaster with ps; if that hangs, kill it, and start the server";
	if (blocks & HA_BLOCK_NOT_IN_CHARGE)
		return "let its postgresql.conf end with the lines of pg_haops (the last one includes server.conf of its "
			   "state directory), take synchronous_standby_names out of postgresql.auto.conf, and reload";
	if (blocks & HA_BLOCK_BLANK_TABLESPACE)
		return "mount its volume; if that is lost for good, or its log says that another one has come, stop its "
			   "server, and run pg_haops rejoin --clone there; the log also says how to accept a volume as it is";
	if (blocks & HA_BLOCK_WAL_REMOVED)
		return "stop its server, and run pg_haops rejoin --clone there; if it was just copied, first raise the "
			   "leader's max_slot_wal_keep_size";
	if (blocks & HA_BLOCKS_CLONE)
		return "stop its server, and run pg_haops rejoin --clone there";
	if (blocks & HA_BLOCK_BEING_COPIED)
		return blocks & HA_BLOCK_REJOIN_FAILED ?
			"it tries again, and pg_haops doctor there names the cause; if that lasts, stop its server, and run "
			"pg_haops rejoin --clone there" :
			"wait; its log tells how far it is";
	if ((blocks & HA_BLOCK_DATA_OLDER) && (blocks & HA_BLOCK_NO_WAL))
		return "with a leader, stop its server, and run pg_haops rejoin --clone there; without one, run pg_haops "
			   "failover --force on the member with the most WAL";
	if (blocks & HA_BLOCK_DATA_OLDER)
		return "it catches up when another member leads; if none is elected, run pg_haops failover --force on the "
			   "member with the most WAL";
	if (blocks & HA_BLOCK_MISCONFIGURED)
		return "mend that there; reload for a changed file, and restart it for a setting that needs that";
	if (blocks & HA_BLOCK_LOGINS_FAIL)
		return "its log has the error; if shared memory is missing, set RemoveIPC=no in logind.conf and restart it";
	if (blocks & HA_BLOCK_NO_FOLLOWERS)
		return "copy the lines of pg_haops from another member's, and reload";
	if (blocks & HA_BLOCK_PAUSED_REPLAY)
		return "SELECT pg_wal_replay_resume() there ends the pause";
	if (blocks & HA_BLOCK_APPLY_DELAY)
		return "if the delay is meant, say so by pg_haops priority NAME 0; else set recovery_min_apply_delay = 0 there";
	if (blocks & HA_BLOCK_REPLAY_STANDS)
		return "look at its disks, its log, and its startup process in pg_stat_activity; a long record takes time";
	if (blocks & HA_BLOCK_SLOTS_FULL)
		return "drop one of its slots with pg_drop_replication_slot(), or raise max_replication_slots";
	if (blocks & HA_BLOCK_LACKS_SLOT)
		return "pg_haops doctor names it: let its consumer catch up, or drop it; a copy needs room in "
			   "max_replication_slots, and the leader's max_slot_wal_keep_size";
	if (blocks & HA_BLOCK_HELD_UP)
		return "it goes on when that ends: see haops.long_transactions there, and its max_standby_archive_delay";
	if (blocks & HA_BLOCK_NO_WAL)
		return "its log says why; if a record of the leader's WAL is invalid, stop its server, and run pg_haops rejoin "
			   "--clone there";
	return blocks & HA_BLOCK_CLOSED ? "set hot_standby = on there, and restart it" : NULL;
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
	static const char *const name[] = {"replay paused",
									   "recovery_min_apply_delay",
									   "not consistent",
									   "settings overridden",
									   "no WAL comes",
									   "the leader no longer has the WAL that it needs",
									   "its WAL can't be rewound",
									   "its last rejoin failed",
									   "being copied",
									   "it is not configured to take over",
									   "still recovering",
									   "it lacks a replication slot of the leader",
									   "its data is older than it was, or is left from a failed copy",
									   "its state is older than it was, and it is ignored",
									   "the volume of a tablespace is blank or old",
									   "it has no room for the replication slot of a member",
									   "its replay stands still",
									   "hot_standby is off, so logins can't be tried",
									   "its postmaster passes no reload on",
									   "a query holds up its replay, so no WAL comes",
									   "its pg_hba.conf lets no standby connect again",
									   NULL, /* HA_BLOCKS_UNPROVEN are not shown */
									   NULL,
									   "logins fail with a server error",
									   "its disk is full"};

	blocks &= blocks & HA_BLOCK_NO_RELOAD ? ~(uint32_t) HA_BLOCK_NOT_IN_CHARGE : blocks;
	blocks &= blocks & HA_BLOCK_HELD_UP ? ~(uint32_t) HA_BLOCK_NO_WAL : blocks;
	for (; *bit < (int) (sizeof(name) / sizeof(name[0])); (*bit)++)
	{
		if ((blocks & (UINT32_C(1) << *bit)) != 0 && name[*bit] != NULL)
			return name[(*bit)++];
	}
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
