/*
 * server.c: what doctor asks the PostgreSQL of a member; see findings.h.
 */
#include <string.h>

#include "common/pure/text.h"
#include "operate/databases.h"
#include "doctor/findings.h"
#include "operate/unlogged.h"
#include "common/path.h"
#include "common/pure/foreign_message.h"
#include "pgtools/member_query.h"
#include "settings/bring.h"
#include "pgtools/login.h"
#include "pgtools/pgconn.h"

#define SQL_LIMIT_US (5 * 1000 * HA_US_PER_MS)

#define UNARCHIVED_SQL \
	"SELECT last_failed_wal FROM pg_stat_archiver WHERE NOT pg_is_in_recovery() AND last_failed_wal !~ 'partial'" \
	" AND last_failed_time > coalesce(last_archived_time, '-infinity') AND current_setting('archive_mode') <> 'off'"

/* The C library or ICU of its machine, against those that the indexes were built with. */
#define COLLATION_SQL \
	"SELECT string_agg(datname, ', ' ORDER BY oid) FROM pg_database WHERE datallowconn" \
	" AND datcollversion <> pg_database_collation_actual_version(oid)"

/* Such as repmgr and Patroni leave behind. On a standby the copies of the leader's slots are never active. */
#define IDLE_SLOTS_SQL \
	"SELECT string_agg(slot_name, ', ' ORDER BY slot_name) FROM pg_replication_slots WHERE NOT pg_is_in_recovery()" \
	" AND slot_type = 'physical' AND NOT active AND restart_lsn IS NOT NULL" \
	" AND slot_name !~ '^(pg_haops|haops_backup$)'"

/* From PostgreSQL 17 on. A standby may get the slots of members only when it leads. */
#define MISSING_SLOTS_SQL \
	"SELECT string_agg(s, ', ') FROM" \
	" regexp_split_to_table(lower(current_setting('synchronized_standby_slots', true))," \
	" '[\", ]+') s WHERE s <> '' AND NOT (pg_is_in_recovery() AND s ~ '^pg_haops')" \
	" AND s NOT IN (SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'physical')"

/* An answer that is not empty is a warning. `words` is a format for the member's name and the answer. */
static const struct
{
	const char *query;
	const char *words;
	const char *remedy;
} questions[] = {
	{HA_BRING_PENDING_SQL, "%s needs a restart to apply %s", "run pg_haops restart --rolling --pending"},
	{COLLATION_SQL, "the collation version on %s differs from the one that built the indexes of database %s",
	 "queries on that server may miss rows; see \"Operating system upgrade\" in docs/upgrade.md"},
	{UNARCHIVED_SQL, "%s fails to archive %s",
	 "check the server log; if the archive has a file of that name, compare the two and move the archived one away"},
	{"SELECT name FROM pg_settings WHERE name = 'archive_cleanup_command' AND setting <> ''",
	 "as a standby, %s removes WAL from the archive, because %s is set",
	 "remove that setting if your backups need that archive"},
	{"SELECT name FROM pg_settings WHERE name = 'default_transaction_read_only' AND reset_val = 'on'"
	 " AND NOT pg_is_in_recovery()",
	 "the leader %s refuses writes, because %s is on", "turn it off, unless the cluster is meant to be read only"},
	{IDLE_SLOTS_SQL, "%s retains WAL for inactive replication slots: %s",
	 "if a slot is left from repmgr, Patroni or a removed server, drop it with pg_drop_replication_slot() on the "
	 "leader"},
	{"SELECT slot_name FROM pg_replication_slots WHERE slot_name = 'haops_backup' AND NOT active"
	 " AND NOT pg_is_in_recovery()",
	 "the backup server receives no WAL from the leader %s: the slot %s is not in use",
	 "check its log; after rotate-key it needs the new key from pg_haops backup-key"},
	{MISSING_SLOTS_SQL, "%s has slots in synchronized_standby_slots that do not exist: %s",
	 "remove them from that setting: consumers of logical failover slots would wait for them forever"},
	{HA_UNLOGGED_DATABASES_SQL, "%s has unlogged tables or sequences in database %s",
	 "make them LOGGED if their data must survive: " HA_UNLOGGED_WARNING},
};

static void
ask_questions(HaReach *reach, const HaMember *member, HaFindings *findings)
{
	for (size_t i = 0; i < sizeof(questions) / sizeof(questions[0]); i++)
	{
		PGresult *result = ha_pgconn_query(ha_member_target(&reach->contact.key, member), HA_SQL(questions[i].query),
										   HA_FAULT_IGNORED);
		HaPath answer = ha_path("%.255s", ha_pgconn_text(result, 0, 0));

		PQclear(result);
		ha_databases_clean(answer.text);
		if (answer.text[0] != '\0')
			ha_findings_add(findings, HA_FINDING_WARN, questions[i].remedy, questions[i].words, member->name,
							answer.text);
	}
}

static void
name_overridden_lines(HaReach *reach, const HaMember *member, HaFindings *findings)
{
	PGresult *result = ha_pgconn_query(ha_member_target(&reach->contact.key, member),
									   HA_SQL("SHOW pg_haops.shown_overridden"), HA_FAULT_IGNORED);
	const char *rest = ha_pgconn_text(result, 0, 0);
	char names[400];
	HaText others = ha_text(names, sizeof(names));

	for (HaSpan line; ha_conf_next(&rest, &line);)
	{
		if (line.at[0] == '!')
			ha_findings_add(findings, HA_FINDING_WARN,
							"change the setting with pg_haops config set; a library must be installed first",
							"on %s, pg_haops overrides %s", member->name,
							ha_path("%.*s", line.length - 1, line.at + 1).text);
		else
			ha_text_format(&others, "%s%.*s", others.length > 0 ? ", " : "", (int) strcspn(line.at + 1, " "),
						   line.at + 1);
	}
	if (others.length > 0)
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "on %s, the cluster's values replace your lines for %s",
						member->name, names);
	PQclear(result);
}

void
ha_doctor_server(HaReach *reach, const HaMember *member, bool answered, HaFindings *findings)
{
	const HaMemberLogin login = {&reach->contact.key, member, "pg_haops doctor", .limit_us = SQL_LIMIT_US};
	char text[256];
	HaFault fault = {.text = ""};
	PGconn *conn = ha_pgconn_open(ha_member_login(&login), &fault); /* not from the pool: this checks a new login */
	bool ok = ha_pgconn_value(ha_pgconn_session(conn, SQL_LIMIT_US), HA_SQL("SHOW server_version"), text, sizeof(text),
							  &fault);

	ha_pgconn_close(conn);
	if (!answered)
	{
		if (ha_foreign_says(fault.text, HA_FOREIGN_BAD_CERTIFICATE) || ha_foreign_says(fault.text, HA_FOREIGN_NO_SSL))
			ha_findings_add(findings, HA_FINDING_BAD,
							"if that server is a restored copy, it may accept writes: stop it now, and join it "
							"again; otherwise check the lines of pg_haops in its postgresql.conf, and restart it; "
							"do not promote it",
							"the PostgreSQL server at the address of %s runs without pg_haops, or without the "
							"cluster's key",
							member->name);
		return;
	}
	if (ok && ha_reach_wal_refused(reach, member, true, &fault))
	{
		ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
		return;
	}
	if (ok)
	{
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "replication login to %s works; PostgreSQL %.40s",
						member->name, text);
		ask_questions(reach, member, findings);
		name_overridden_lines(reach, member, findings);
		return;
	}
	ha_login_hint(&fault, member->sql_port);
	ha_fault_prefix(&fault, "replication login to %s failed: ", member->name);
	ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
}

void
ha_doctor_health_checks(HaReach *reach, const HaConfig *config, HaSet answered, HaFindings *findings)
{
	const HaMember *serves = NULL;
	HaSet lacking = 0;

	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		char address[256];

		if (!(member->flags & HA_MEMBER_DATA) || !ha_set_has(answered, member->id) ||
			!ha_pgconn_value(ha_member_target(&reach->contact.key, member), HA_SQL("SHOW pg_haops.web_address"),
							 address, sizeof(address), HA_FAULT_IGNORED))
			continue;
		serves = address[0] != '\0' ? member : serves;
		lacking |= address[0] == '\0' && member->priority > 0 ? ha_set_of(member->id) : 0;
	}
	for (; serves != NULL && lacking != 0; lacking &= lacking - 1)
		ha_findings_add(findings, HA_FINDING_WARN, "set pg_haops.web_address in its postgresql.conf",
						"%s does not serve health checks, but %s does: after a failover, a proxy would not find "
						"the new leader",
						ha_config_member(config, ha_set_first(lacking))->name, serves->name);
}
