/*
 * lister.c: of parts.h, follows pgBackRest's repository and the leader's archiver.
 *
 * The listing has its own process, so that reports go on while the storage does not answer.
 */
#include <stdlib.h>

#include "backup/daemon/parts.h"
#include "common/clock.h"
#include "backup/pgbackrest/pgbackrest.h"
#include "common/process.h"

#define REPORTS_PER_LISTING 3
#define REST_FACTOR 10 /* a large archive is listed less often */

void
ha_backup_list(const HaBackupServer *server)
{
	HaUs rest_us;

	do
	{
		HaUs began_us = ha_clock_now().mono_us;
		bool ok = ha_pgbackrest_refresh(&server->repository, &(HaFault){0});

		rest_us = ok ? REST_FACTOR * (ha_clock_now().mono_us - began_us) : 0;
		if (rest_us < REPORTS_PER_LISTING * server->order->report_every_us)
			rest_us = REPORTS_PER_LISTING * server->order->report_every_us;
		if (rest_us > REST_FACTOR * REPORTS_PER_LISTING * server->order->report_every_us)
			rest_us = (HaUs) REST_FACTOR * REPORTS_PER_LISTING * server->order->report_every_us;
	} while (ha_process_pause(rest_us));
}

/* The slot of a built-in engine that ran before would keep WAL for nobody. */
bool
ha_backup_follow_archive(const HaBackupServer *server, const HaCatalog *catalog, HaFault *fault)
{
	HaTli listed = catalog->wal.line->tli[catalog->wal.line->count - 1];
	char *rest = ha_backup_ask(server, server->board->leader, NULL, fault,
							   "SELECT archived_lsn, archived_timeline, left(pg_walfile_name(pg_current_wal_lsn()), 8)"
							   " FROM haops_internal.archive_progress();"
							   " SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
							   " WHERE slot_name = '" HA_LOGIN_BACKUP "' AND NOT active");
	HaLsn lsn;
	HaTli archived;
	HaTli tli;

	if (rest == NULL)
		return false;
	lsn = ha_backup_next_lsn(&rest);
	archived = (HaTli) strtoul(ha_backup_next(&rest), NULL, 10);
	tli = (HaTli) strtoul(ha_backup_next(&rest), NULL, 16);
	if (lsn == 0)
		return ha_fault(fault, NULL, "archive_mode is off on the leader");
	if (listed > tli)
		return ha_fault(fault, NULL,
						"the archive has timeline %u, but the leader is on %u: another server archives to this stanza",
						(unsigned) listed, (unsigned) tli);
	server->board->received_lsn = lsn;
	if (archived == tli)
		ha_wal_folder_note_received(&server->repository, tli, lsn);
	return true;
}
