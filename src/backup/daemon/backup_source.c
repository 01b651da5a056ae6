/*
 * backup_source.c: of parts.h, the member from which a backup is copied.
 */
#include <stdio.h>

#include "backup/daemon/parts.h"
#include "common/clock.h"
#include "common/process.h"

#define AGAIN_US (100 * HA_US_PER_MS)
#define CATCH_UP_US (15 * HA_SECOND_US) /* without any progress */

/*
 * The standby that has the most to spare: it keeps up, and is the last to be elected. One that failed comes later, and
 * so does one whose copy has failed the last drill: the damage may be its own.
 */
static bool
ask_for_source(const HaBackupServer *server, HaBackupSource *source, bool *expected, HaFault *fault)
{
	char *rest = ha_backup_ask(
		server, server->board->leader, NULL, fault,
		"SELECT member, address, this_server, EXISTS (SELECT FROM haops.cluster WHERE kind = 'data'"
		" AND state IN ('joining', 'unknown', 'deposed primary')) FROM haops.cluster WHERE kind = 'data' AND"
		" (this_server OR state IN ('following', 'blocked') AND lsn - replay_lsn + lag_bytes < 5e8)"
		" ORDER BY strpos('%s', ',' || member || ',') > 0,"
		" member IN (SELECT b.source FROM (SELECT * FROM haops.drills WHERE kind = 'restore' LIMIT 1) d"
		" JOIN haops.backups b USING (backup) WHERE d.verdict = 'failed'), this_server, state <> 'following',"
		" lsn - replay_lsn + lag_bytes > 16e6, priority, lag_bytes, id DESC LIMIT 1",
		source->tried);

	if (rest == NULL)
		return false;
	snprintf(source->name, sizeof(source->name), "%s", ha_backup_next(&rest));
	source->member = ha_backup_next_member(&rest);
	source->leads = strcmp(ha_backup_next(&rest), "t") == 0;
	*expected = strcmp(ha_backup_next(&rest), "t") == 0;
	return (source->member.port != 0 && ha_name_valid(source->name)) ||
		ha_fault(fault, NULL, "no member can be copied");
}

/* Just after a failover there is no leader, or no standby follows it yet. */
bool
ha_backup_choose_source(const HaBackupServer *server, HaBackupSource *source, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + HA_BACKUP_ASK_US;
	bool expected = false;
	bool ok;

	do
		ok = ask_for_source(server, source, &expected, fault);
	while ((!ok || (source->leads && expected)) && ha_clock_now().mono_us < until_us && ha_process_pause(5 * AGAIN_US));
	return ok;
}

/*
 * A standby's backup begins at the last checkpoint that it has replayed, and ends where its replay stands. It must end
 * after the present, or it would mend no hole and be due again at once.
 */
bool
ha_backup_await_source(const HaBackupServer *server, const HaBackupSource *source, bool fresh, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + CATCH_UP_US;
	HaLsn replayed = 0;
	HaLsn lsn;
	char *rest;

	if (source->leads)
		return true;
	if (fresh)
		ha_backup_ask(server, server->board->leader, HA_LOGIN_DATABASE, fault, "CHECKPOINT");
	rest = ha_backup_ask(server, server->board->leader, HA_LOGIN_DATABASE, fault, "SELECT pg_current_wal_flush_lsn()");
	lsn = rest != NULL ? ha_backup_next_lsn(&rest) : 0;
	while (lsn != 0 &&
		   (rest = ha_backup_ask(server, source->member, HA_LOGIN_DATABASE, fault,
								 "SELECT pg_last_wal_replay_lsn()")) != NULL)
	{
		HaLsn before = replayed;

		replayed = ha_backup_next_lsn(&rest);
		if (replayed >= lsn)
			return true;
		until_us = replayed != before ? ha_clock_now().mono_us + CATCH_UP_US : until_us;
		if (ha_clock_now().mono_us > until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault, NULL, "its replay stands still");
	}
	return false;
}
