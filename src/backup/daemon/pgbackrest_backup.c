/*
 * pgbackrest_backup.c: of parts.h, runs one backup of pgBackRest, and falls back from a standby to the leader.
 *
 * With backup-standby, pgBackRest takes the first standby that answers, and waits for it to replay the start of the
 * backup. That fails if the standby is stuck, and lasts for the whole delay if it is delayed. Only pgBackRest knows its
 * configuration, so its session on a standby is what shows that it has chosen that standby.
 */
#include "backup/daemon/parts.h"
#include "backup/pgbackrest/command.h"
#include "common/clock.h"
#include "common/process.h"
#include "common/pure/foreign_message.h"

#define PATIENCE_US (60 * HA_SECOND_US) /* as pgBackRest's default archive-timeout */
#define UNLOCK_US (2 * HA_SECOND_US)	/* its remote processes end after the local one */

typedef struct StandbyWatch
{
	const HaBackupServer *server;
	char start_lsn[32]; /* the leader's position before the backup; empty when nothing is left to watch */
	HaUs until_us;
	HaBackupMember lagging; /* the standby for which pgBackRest was waiting at the last check */
} StandbyWatch;

static bool
may_continue(void *self)
{
	static const char sql[] = "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE application_name LIKE 'pgBackRest%')"
							  " WHERE pg_is_in_recovery() AND pg_last_wal_replay_lsn() < $1::pg_lsn";
	StandbyWatch *watch = self;
	bool any_behind = false;

	watch->lagging = (HaBackupMember){0};
	for (int i = 0; i < HA_MEMBERS_MAX && watch->start_lsn[0] != '\0'; i++)
	{
		HaBackupMember member = watch->server->board->member[i];
		HaPgTarget target = ha_backup_target(watch->server, member, HA_LOGIN_DATABASE);
		char chosen[8];

		target.limit_us = HA_BACKUP_ASK_US;
		if (!ha_pgconn_value(target, HA_SQL(sql, watch->start_lsn), chosen, sizeof(chosen), HA_FAULT_IGNORED))
			continue;
		any_behind = any_behind || chosen[0] != '\0';
		if (chosen[0] == 't')
			watch->lagging = member;
	}
	if (!any_behind)
		watch->start_lsn[0] = '\0';
	return watch->lagging.port == 0 || ha_clock_now().mono_us < watch->until_us;
}

bool
ha_backup_run_pgbackrest(const HaBackupServer *server, const HaRepository *repository, bool incremental, HaFault *fault)
{
	const char *arguments[] = {"backup", incremental ? "--type=incr" : "--type=full", NULL, NULL, NULL};
	int count = 2;
	StandbyWatch watch = {.server = server, .until_us = ha_clock_now().mono_us + PATIENCE_US};
	HaPgTarget leader = ha_backup_target(server, server->board->leader, HA_LOGIN_DATABASE);

	if (!ha_pgconn_value(leader, HA_SQL("SELECT pg_current_wal_flush_lsn()"), watch.start_lsn, sizeof(watch.start_lsn),
						 HA_FAULT_IGNORED))
		watch.start_lsn[0] = '\0';
	if (server->board->forbids_expiry || (!incremental && server->board->has_one_sound_full))
		arguments[count++] = "--no-expire-auto";
	ha_repository_say(repository, "running pgbackrest backup %s --repo=%d", arguments[1], repository->stanza.repo);
	if (ha_pgbackrest_run_watched(repository, arguments, (HaPgbackrestWatcher){may_continue, &watch}, fault))
		return true;
	if (watch.lagging.port != 0 && ha_process_pause(UNLOCK_US))
		ha_repository_say(repository, "the standby at %s port %u is delayed or stuck; backing up from the leader",
						  watch.lagging.host, watch.lagging.port);
	else if (ha_foreign_says(fault->text, HA_FOREIGN_PGBACKREST_NO_STANDBY))
		ha_repository_say(repository, "pgBackRest could not reach a standby; backing up from the leader");
	else
		return false;
	*fault = (HaFault){.text = ""};
	arguments[count] = "--no-backup-standby";
	return ha_pgbackrest_succeeds(repository, arguments, HA_PGBACKREST_COPY_US, fault);
}
