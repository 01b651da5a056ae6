/*
 * clone_source.c: see clone_source.h.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "drive/bring.h"
#include "drive/clone_source.h"
#include "drive/repository.h"
#include "io/clock.h"
#include "io/files.h"
#include "io/pgconn.h"
#include "io/process.h"
#include "ops/ledger.h"

#define AGAIN_US (100 * HA_US_PER_MS)
#define STANDSTILL_US (15 * 1000 * HA_US_PER_MS)
#define CHECKPOINT_US (1800 * 1000 * HA_US_PER_MS)
#define TEXT_BYTES ((size_t) 1100 * 1000)

static bool
follows(const HaClone *clone, const HaMember *source, HaStatus *own, HaFault *fault)
{
	return ha_contact_member(clone->contact, source, own, HA_CONTACT_ONE_US, fault) &&
		((own->role == HA_ROLE_FOLLOWER && own->joined_term == clone->receiver.joined_term) ||
		 ha_fault(fault, NULL, "it does not follow %s", clone->leader->name));
}

/* The places of the copy were chosen and checked by the leader's. */
static bool
has_same_places(const HaClone *clone, const HaMember *source, HaFault *fault)
{
	static const char sql[] = "SELECT hashtext(string_agg(pg_tablespace_location(oid), ' ' ORDER BY oid))"
							  " FROM pg_tablespace";
	char said[2][32];

	return ha_bring_ask(clone->key, clone->leader, sql, said[0], sizeof(said[0]), fault) &&
		ha_bring_ask(clone->key, source, sql, said[1], sizeof(said[1]), fault) &&
		(strcmp(said[0], said[1]) == 0 || ha_fault(fault, NULL, "its tablespaces lie elsewhere than the leader's"));
}

static bool
catch_up(const HaClone *clone, const HaMember *source, HaLsn *least_lsn, HaFault *fault)
{
	static HaStatus own;
	struct pg_conn *conn = ha_bring_open(clone->key, clone->leader, fault);
	char said[2][32];
	HaLsn replayed = 0;
	HaLsn wanted;
	bool ok = ha_pgconn_ask_on(conn, "SELECT pg_current_wal_flush_lsn()", said[0], 32, STANDSTILL_US, fault) &&
		ha_pgconn_ask_on(conn, "CHECKPOINT; SELECT pg_current_wal_flush_lsn()", said[1], 32, CHECKPOINT_US, fault) &&
		ha_pgdata_lsn(said[0], least_lsn) && ha_pgdata_lsn(said[1], &wanted);
	HaUs until_us = ha_clock_now().mono_us + STANDSTILL_US;

	ha_pgconn_close(conn);
	while (ok && (ok = follows(clone, source, &own, fault)) && own.pg.replay_lsn < wanted)
	{
		until_us = own.pg.replay_lsn != replayed ? ha_clock_now().mono_us + STANDSTILL_US : until_us;
		replayed = own.pg.replay_lsn;
		if (ha_clock_now().mono_us > until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault, NULL, "its replay stands still");
	}
	return ok;
}

/* One that the leader does not have in its data directory is removed. */
static bool
take_file(const HaClone *clone, const char *name, char *text, HaFault *fault)
{
	HaPath path = ha_path("%s/%s", clone->target, name);

	return ha_bring_ask(clone->key, clone->leader, ha_path("SELECT " HA_BRING_FILE_SQL("%s"), name).text, text,
						TEXT_BYTES, fault) &&
		((text[0] == '\0' ? ha_files_remove(clone->target, name) :
							ha_files_write(path.text, text, strlen(text), 0600)) ||
		 ha_fault(fault, NULL, "\"%s\" can't be written: %s", path.text, strerror(errno)));
}

/* Checks the copy of a standby, and makes it one of the leader. */
static bool
finish(const HaClone *clone, HaLsn least_lsn, HaFault *fault)
{
	static const char *const files[] = {"postgresql.conf", "postgresql.auto.conf", "pg_hba.conf", "pg_ident.conf",
										HA_LEDGER_FILE};
	static char text[TEXT_BYTES];
	static HaStatus own;
	HaControl control;
	bool ok = follows(clone, clone->standby, &own, fault) &&
		ha_pgdata_control(clone->programs, clone->target, &control, fault) &&
		(control.checkpoint >= least_lsn || ha_fault(fault, "try again", "it begins before the leader's checkpoint"));

	for (size_t i = 0; ok && i < sizeof(files) / sizeof(files[0]); i++)
		ok = take_file(clone, files[i], text, fault);
	return ok || ha_fault_prefix(fault, "the copy of %s is given up: ", clone->standby->name);
}

static void
tell(const HaClone *clone, HaPath words)
{
	if (clone->teller.tell != NULL)
		clone->teller.tell(clone->teller.self, words.text);
}

bool
ha_clone_source_run(HaClone *clone, HaFault *fault)
{
	static HaStatus leader;
	static HaStatus own;
	HaFault why = {.text = ""};
	bool known = ha_contact_member(clone->contact, clone->leader, &leader, HA_CONTACT_ONE_US, &why);

	for (uint32_t i = 0; known && i < leader.config.member_count; i++)
	{
		const HaMember *member = clone->standby = &leader.config.member[i];
		HaLsn least_lsn = 0;

		if ((member->flags & HA_MEMBER_CLONE_FROM) == 0 || member->id == leader.id ||
			strcmp(member->name, clone->member) == 0)
			continue;
		tell(clone, ha_path("%s has the tag clone-from, and is copied in the leader's place", member->name));
		if (follows(clone, member, &own, &why) && has_same_places(clone, member, &why) &&
			catch_up(clone, member, &least_lsn, &why) && ha_clone_run(clone, &why))
			return finish(clone, least_lsn, fault);
		if (ha_process_interrupted())
			return ha_fault(fault, NULL, "interrupted");
		tell(clone, ha_path("%s can't be copied: %s", member->name, why.text));
	}
	clone->standby = NULL;
	return ha_clone_run(clone, fault);
}
