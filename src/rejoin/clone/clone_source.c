/*
 * clone_source.c: see clone_source.h.
 */
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/path.h"
#include "pgtools/member_query.h"
#include "rejoin/clone/clone_backup.h"
#include "rejoin/clone/clone_source.h"
#include "common/clock.h"
#include "common/files.h"
#include "pgtools/pgconn.h"
#include "common/process.h"
#include "status/pure/members.h"

#define INSISTING_HINT \
	"the server's user must be able to read a repository, or to log in at its HOST with ssh; omit " \
	"pg_haops.clone_from to copy the leader"

#define AGAIN_US (100 * HA_US_PER_MS)
#define STANDSTILL_US (15 * 1000 * HA_US_PER_MS)
#define CHECKPOINT_US (1800 * 1000 * HA_US_PER_MS)

static bool
follows(const HaClone *clone, const HaMember *source, HaStatus *own, HaFault *fault)
{
	return ha_contact_member(clone->contact, source, own, HA_CONTACT_ONE_US, fault) &&
		((own->role == HA_ROLE_FOLLOWER && own->joined_term == clone->receiver.joined_term) ||
		 ha_fault(fault, NULL, "the standby is not following the leader %s", clone->leader->name));
}

/* The places of the copy were chosen and checked by the leader's. */
static bool
has_same_places(const HaClone *clone, const HaMember *source, HaFault *fault)
{
	static const char sql[] = "SELECT hashtext(string_agg(pg_tablespace_location(oid), ' ' ORDER BY oid))"
							  " FROM pg_tablespace";
	char said[2][32];

	return ha_pgconn_value(ha_member_target(clone->key, clone->leader), HA_SQL(sql), said[0], sizeof(said[0]), fault) &&
		ha_pgconn_value(ha_member_target(clone->key, source), HA_SQL(sql), said[1], sizeof(said[1]), fault) &&
		(strcmp(said[0], said[1]) == 0 ||
		 ha_fault(fault, NULL, "the standby's tablespace locations differ from the leader's"));
}

static bool
catch_up(const HaClone *clone, const HaMember *source, HaLsn *least_lsn, HaFault *fault)
{
	static HaStatus own;
	struct pg_conn *conn = ha_pgconn_open(ha_member_target(clone->key, clone->leader), fault);
	char said[2][32];
	HaLsn replayed = 0;
	HaLsn wanted;
	bool ok = ha_pgconn_value(ha_pgconn_session(conn, STANDSTILL_US), HA_SQL("SELECT pg_current_wal_flush_lsn()"),
							  said[0], 32, fault) &&
		ha_pgconn_value(ha_pgconn_session(conn, CHECKPOINT_US), HA_SQL("CHECKPOINT; SELECT pg_current_wal_flush_lsn()"),
						said[1], 32, fault) &&
		ha_pgdata_lsn(said[0], least_lsn) && ha_pgdata_lsn(said[1], &wanted);
	HaUs until_us = ha_clock_now().mono_us + STANDSTILL_US;

	ha_pgconn_close(conn);
	while (ok && (ok = follows(clone, source, &own, fault)) && own.pg.replay_lsn < wanted)
	{
		until_us = own.pg.replay_lsn != replayed ? ha_clock_now().mono_us + STANDSTILL_US : until_us;
		replayed = own.pg.replay_lsn;
		if (ha_clock_now().mono_us > until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault, NULL, "WAL replay on the standby is not advancing");
	}
	return ok;
}

/*
 * The leader's configuration takes the place of the standby's. Any file may be included by it: so these are all small
 * ones that are not PostgreSQL's own. What the standby alone has could count by include_dir.
 */
static bool
take_files(const HaClone *clone, HaFault *fault)
{
	static const char sql[] =
		"WITH RECURSIVE file (name, depth) AS (SELECT name, 0 FROM pg_ls_dir('.', true, false) AS name"
		" WHERE name ~ '[.]conf$' OR name <> current_setting('log_directory') AND name !~ '^(pg_|postmaster[.]|backup_"
		"|tablespace_map|current_logfiles|(base|global|log|lost.found|PG_VERSION|[a-z]+[.]signal)$)'"
		" UNION ALL SELECT name || '/' || below, depth + 1 FROM file,"
		" pg_ls_dir(CASE WHEN (pg_stat_file(name, true)).isdir THEN name END, true, false) AS below WHERE depth < 5)"
		" SELECT name FROM file, pg_stat_file(name, true) WHERE NOT isdir AND size < 1e6";
	PGresult *names = ha_pgconn_query(ha_member_target(clone->key, clone->leader), HA_SQL(sql), fault);
	glob_t own = {0};
	bool ok = names != NULL;

	for (int depth = 0; depth < 4; depth++)
		(void) ha_files_glob(clone->target, ha_path("%.*s*.conf", 2 * depth, "*/*/*/").text,
							 depth > 0 ? GLOB_APPEND : 0, &own);
	for (size_t i = 0; i < own.gl_pathc; i++)
		ha_files_discard(own.gl_pathv[i]);
	globfree(&own);
	for (int row = 0; ok && row < PQntuples(names); row++)
		ok = ha_clone_take_file(clone, ha_pgconn_text(names, row, 0), fault);
	PQclear(names);
	return ok;
}

/* Checks the copy of a standby, and makes it one of the leader. */
static bool
finish(const HaClone *clone, HaFault *fault)
{
	static HaStatus own;
	HaControl control;

	return follows(clone, clone->standby, &own, fault) &&
		ha_pgdata_control(clone->programs, clone->target, &control, fault) &&
		(control.checkpoint >= clone->least_lsn ||
		 ha_fault(fault, NULL,
				  "the copy from the standby cannot be used, because that standby had not replayed "
				  "the leader's latest checkpoint")) &&
		take_files(clone, fault);
}

static void
tell(const HaClone *clone, HaPath words)
{
	if (clone->teller.tell != NULL)
		clone->teller.tell(clone->teller.self, words.text);
}

static bool
copy_standby(HaClone *clone, const HaMember *member, HaFault *why)
{
	static HaStatus own;
	bool ok;

	clone->standby = member;
	clone->finish = finish;
	ok = follows(clone, member, &own, why) && has_same_places(clone, member, why) &&
		catch_up(clone, member, &clone->least_lsn, why) && ha_clone_run(clone, why);
	if (!ok && !ha_process_interrupted())
		tell(clone, ha_path("could not copy from %s: %s", member->name, why->text));
	return ok;
}

static bool
copy_chosen(HaClone *clone, const HaConfig *config, HaFault *why)
{
	bool ok;

	if (clone->from[0] == '\0' || strcmp(clone->from, clone->leader->name) == 0 ||
		strcmp(clone->from, clone->member) == 0)
		return false;
	tell(clone, ha_path("copying from %s, as pg_haops.clone_from says", clone->from));
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (strcmp(config->member[i].name, clone->from) == 0)
			return copy_standby(clone, &config->member[i], why);
	}
	clone->restore = ha_clone_is_backup(clone->from) ? ha_clone_backup_run : NULL;
	clone->finish = take_files;
	ok = clone->restore != NULL ? ha_clone_run(clone, why) : ha_fault(why, NULL, "no member has this name");
	clone->restore = NULL;
	if (!ok && !clone->insists && !ha_process_interrupted())
		tell(clone, ha_path("could not copy from %s: %s", clone->from, why->text));
	return ok;
}

bool
ha_clone_source_check(const HaClone *clone, const HaConfig *config, HaFault *fault)
{
	bool is_member = false;

	if (!clone->insists || clone->from[0] == '\0')
		return true;
	if (clone->from[0] == '/' && access(clone->from, R_OK | X_OK) != 0)
		return ha_fault(fault, INSISTING_HINT, "could not copy from %s: %s", clone->from, strerror(errno));
	for (uint32_t i = 0; i < config->member_count; i++)
		is_member |= strcmp(config->member[i].name, clone->from) == 0;
	return is_member || ha_clone_is_backup(clone->from) ||
		ha_fault(fault, "pg_haops status lists the members", "could not copy from %s: no member has this name",
				 clone->from);
}

bool
ha_clone_source_run(HaClone *clone, HaFault *fault)
{
	static HaStatus leader;
	HaFault why = {.text = ""};
	bool known = ha_contact_member(clone->contact, clone->leader, &leader, HA_CONTACT_ONE_US, &why);

	if (known && copy_chosen(clone, &leader.config, &why))
		return true;
	if (clone->insists && why.text[0] != '\0' && !ha_process_interrupted())
		return ha_fault(fault, INSISTING_HINT, "could not copy from %s: %s", clone->from, why.text);
	clone->passed_over = why;
	for (uint32_t i = 0; known && i < leader.config.member_count && !ha_process_interrupted(); i++)
	{
		const HaMember *member = &leader.config.member[i];

		if ((member->flags & HA_MEMBER_CLONE_FROM) == 0 || member->id == leader.id ||
			strcmp(member->name, clone->member) == 0 || strcmp(member->name, clone->from) == 0 ||
			strcmp(clone->from, clone->leader->name) == 0)
			continue;
		tell(clone, ha_path("copying from %s instead of the leader, because it has the tag clone-from", member->name));
		if (copy_standby(clone, member, &why))
			return true;
	}
	if (ha_process_interrupted())
		return ha_fault(fault, NULL, "interrupted");
	tell(clone, ha_path("copying the data from the leader %s", clone->leader->name));
	clone->standby = NULL;
	clone->finish = NULL;
	return ha_clone_run(clone, fault);
}

/* The member's last word on a rejoin that has failed. */
static HaEventText
failure_of(HaContact *contact, const HaMember *member)
{
	static HaEventRecord record[HA_EVENTS_KEPT];
	HaPlace place = ha_operator_place(member);
	HaSummary failed = {.id = member->id, .blocks = HA_BLOCK_REJOIN_FAILED};
	uint32_t count;

	(void) ha_contact_events(contact, &place, record, &count, HA_CONTACT_ONE_US, HA_FAULT_IGNORED);
	return ha_members_reason(&failed, (HaEventLog){.record = record, .count = count}, HA_LANGUAGE_EN);
}

bool
ha_clone_source_came(HaContact *contact, const HaMember *member, HaLsn since_lsn, HaFault *fault)
{
	static const char sql[] = "SELECT substring(encode(pg_read_binary_file('backup_label.old', 0, 4000, true),"
							  " 'escape') FROM '.*(?:CHECKPOINT LOCATION|" HA_CLONE_LABEL_LINE "): ([0-9A-F/]+)')";
	HaUs until_us = ha_clock_now().mono_us + STANDSTILL_US;
	char said[32];
	HaLsn lsn;

	while (!ha_pgconn_value(ha_member_target(&contact->key, member), HA_SQL(sql), said, sizeof(said), fault))
	{
		if (ha_clock_now().mono_us > until_us || !ha_process_pause(AGAIN_US))
			return ha_fault_prefix(fault, "could not determine whether %s was cloned: ", member->name);
	}
	return (ha_pgdata_lsn(said, &lsn) && lsn >= since_lsn) ||
		ha_fault(fault, "fix the cause, then run this command again",
				 "%s was NOT cloned, and is running with its old data: %s", member->name,
				 failure_of(contact, member).text);
}
