/*
 * collect.c: see collect.h.
 */
#include "report/collect.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/repository.h"
#include "common/signals.h"
#include "pgtools/pgconn.h"
#include "pgtools/schema.h"

#define APPLICATION "pg_haops report"
#define ASK_US (600 * HA_SECOND_US)
#define BEGIN \
	"SET exit_on_error = off; SELECT set_config('client_encoding', CASE getdatabaseencoding() WHEN 'SQL_ASCII'" \
	" THEN 'SQL_ASCII' ELSE 'UTF8' END, false); BEGIN READ ONLY; " HA_SCHEMA_ENTER
#define PART_SQL "SELECT haops_internal.report_part(a)" HA_REPORT_FROM
#define KEPT_SQL "SELECT haops_internal.report_rows(a -> 'previous', a ->> 'database')" HA_REPORT_FROM
#define MERGE_SQL \
	"SELECT haops_internal.report_merge(a -> 'parts', a -> 'previous', (a ->> 'zh')::boolean)" HA_REPORT_FROM
#define IN_SQL "SELECT haops_internal.report_in($2, $3, a)" HA_REPORT_FROM

typedef enum Extension
{
	EXTENSION_UNKNOWN,
	EXTENSION_MISSING,
	EXTENSION_TOO_OLD,
	EXTENSION_USABLE
} Extension;

/* The argument becomes $1. The answer is valid until the next call. */
static const char *
run_step(const HaReportSource *source, const HaMember *member, const char *database, HaSql sql, const json_t *argument,
		 HaFault *fault)
{
	static char answer[HA_REPORT_BYTES_MAX];
	char *text = json_dumps(argument, JSON_COMPACT);
	PGconn *conn = text != NULL ?
		ha_pgconn_open(ha_databases_target(source->reach, member, database, APPLICATION), fault) :
		NULL;
	bool ok;

	sql.word[1] = text;
	ok = conn != NULL &&
		ha_pgconn_value(ha_pgconn_session(conn, source->reach->limit_us), HA_SQL(BEGIN), NULL, 0, fault) &&
		ha_pgconn_value(ha_pgconn_session(conn, ASK_US), ha_pgconn_binary(sql, 1, strlen(text)), answer, sizeof(answer),
						fault);
	ha_databases_clean(answer); /* a database in SQL_ASCII may have any bytes */
	ha_pgconn_close(conn);
	free(text);
	return ok ? answer : NULL;
}

const char *
ha_report_ask(const HaReportSource *source, const char *sql, const json_t *argument, HaFault *fault)
{
	return run_step(source, source->writer, source->database, HA_SQL(sql, NULL), argument, fault);
}

static json_t *
parse(const char *answer)
{
	return answer != NULL ? json_loads(answer, 0, NULL) : NULL;
}

static json_t *
no_answer(const HaMember *member)
{
	return json_pack("{ss ss ss}", "member", member->name, "code", "report.no_answer", "error",
					 "the member did not answer");
}

static Extension
extension_in(const HaReportSource *source, const char *database, HaFault *fault)
{
	char is_too_old[sizeof("t")];

	if (!ha_pgconn_value(ha_databases_target(source->reach, source->writer, database, APPLICATION),
						 HA_SQL(HA_SCHEMA_IS_TOO_OLD_SQL), is_too_old, sizeof(is_too_old), fault))
		return EXTENSION_UNKNOWN;
	if (is_too_old[0] == '\0')
		return EXTENSION_MISSING;
	if (is_too_old[0] == 't')
		return EXTENSION_TOO_OLD;
	return EXTENSION_USABLE;
}

static bool
is_inspected(const HaDatabase *database)
{
	return database->allows_connections && !database->is_template && strcmp(database->name, "haops_bench") != 0;
}

/* ---- The main database ---- */

static HaDatabase *
list_on(HaReportSource *source, const HaMember *member, HaFault *fault)
{
	source->writer = member;
	if (!ha_pgconn_value(ha_databases_target(source->reach, member, NULL, "pg_haops"), HA_SQL(HA_SCHEMA_HOME_SQL),
						 source->home, sizeof(source->home), fault))
		return NULL;
	return ha_databases_list(source->reach, member, fault);
}

/* A standby's list may be old. */
static HaDatabase *
list_databases(HaReportSource *source, HaFault *fault)
{
	const HaConfig *config = &source->status.config;
	const HaMember *leader = ha_config_member(config, source->status.leader);
	HaDatabase *databases = leader != NULL ? list_on(source, leader, fault) : NULL;

	for (uint32_t i = 0; databases == NULL && i < config->member_count; i++)
	{
		if ((config->member[i].flags & HA_MEMBER_DATA) != 0 && &config->member[i] != leader)
			databases = list_on(source, &config->member[i], fault);
	}
	return databases;
}

/* The one that was asked for if it has the extension, or pg_haops.database, or the first that has it. */
static Extension
choose_database(HaReportSource *source, const HaDatabase *databases, HaFault *fault)
{
	const char *name = source->only_database != NULL ? source->only_database : source->home;
	Extension extension = extension_in(source, name, fault);

	if (source->only_database != NULL && extension == EXTENSION_MISSING &&
		extension_in(source, source->home, HA_FAULT_IGNORED) == EXTENSION_USABLE)
	{
		name = source->home;
		extension = EXTENSION_USABLE;
	}
	for (; source->only_database == NULL && extension <= EXTENSION_MISSING && databases->oid != 0; databases++)
	{
		Extension other = is_inspected(databases) ? extension_in(source, databases->name, HA_FAULT_IGNORED) :
													EXTENSION_UNKNOWN;

		if (other > EXTENSION_MISSING)
		{
			name = databases->name;
			extension = other;
		}
	}
	snprintf(source->database, sizeof(source->database), "%s", name);
	if (extension == EXTENSION_MISSING)
		ha_fault(fault, ha_path("run CREATE EXTENSION pg_haops in \"%s\"", source->home).text,
				 "extension pg_haops is not installed in database \"%s\"", name);
	return extension;
}

/* Without an answer, the part says where those sections are kept. */
static void
add_kept(const HaReportSource *source, const HaMember *member, json_t *previous, json_t *part)
{
	json_t *question = json_pack("{sO ss}", "previous", previous, "database", source->database);
	json_t *kept = parse(run_step(source, member, source->home, HA_SQL(KEPT_SQL, NULL), question, HA_FAULT_IGNORED));

	json_object_update(json_object_get(part, "sections"), kept);
	json_decref(kept);
	json_decref(question);
}

/* A member that does not answer is a line in the report. Returns the writer's part. */
static json_t *
ask_members(HaReportSource *source, json_t *previous, json_t *parts, HaFault *fault)
{
	json_t *of_writer = NULL;

	for (uint32_t i = 0; i < source->status.config.member_count; i++)
	{
		const HaMember *member = &source->status.config.member[i];
		json_t *part;

		if ((member->flags & HA_MEMBER_DATA) == 0)
			continue;
		part = parse(run_step(source, member, source->database, HA_SQL(PART_SQL, NULL), previous, fault));
		json_array_append_new(parts, part != NULL ? part : no_answer(member));
		if (part == NULL)
		{
			ha_command_say("could not check %s: %s", member->name, fault->text);
			source->silent |= ha_set_of(member->id);
			continue;
		}
		if (strcmp(source->database, source->home) != 0)
			add_kept(source, member, previous, part);
		if (of_writer == NULL || member->id == source->status.leader)
		{
			source->writer = member;
			of_writer = part;
		}
	}
	if (of_writer == NULL)
		ha_fault(fault, "see the errors above", "could not check database \"%s\" on any member", source->database);
	return of_writer;
}

/* ---- The other databases ---- */

/* The last report as if it had been of this database alone. `statements` is JSON as text, and may be NULL. */
static json_t *
previous_of(json_t *previous, const HaDatabase *database, const char *statements)
{
	const json_t *all = json_object_get(previous, "findings");
	json_t *own = json_copy(previous);
	json_t *findings = json_array();

	for (size_t i = 0; i < json_array_size(all); i++)
	{
		if (strcmp(ha_json_text(json_array_get(all, i), "database"), database->label) == 0)
		{
			json_t *finding = json_copy(json_array_get(all, i));

			json_object_del(finding, "database");
			json_array_append_new(findings, finding);
		}
	}
	json_object_set_new(own, "findings", findings);
	json_object_set_new(own, "request", json_pack("{ss so*}", "scope", "objects", "statements", parse(statements)));
	return own;
}

static bool
has_unused_index(const json_t *part)
{
	const json_t *findings = json_object_get(part, "findings");

	for (size_t i = 0; i < json_array_size(findings); i++)
	{
		const json_t *finding = json_array_get(findings, i);

		if (strcmp(ha_json_text(finding, "check"), "unused_indexes") == 0 &&
			json_is_string(json_object_get(finding, "fix")))
			return true;
	}
	return false;
}

/* `step` names `sql` for the main database, which runs it in the other one if it is pg_haops.database. */
static json_t *
ask_about(const HaReportSource *source, const HaMember *member, const HaDatabase *database, const char *step,
		  const char *sql, const json_t *argument, HaFault *fault)
{
	if (source->reaches_others)
		return parse(run_step(source, member, source->database,
							  HA_SQL(IN_SQL, NULL, ha_pgconn_number((int64_t) database->oid).text, step), argument,
							  fault));
	return parse(run_step(source, member, database->name, HA_SQL(sql, NULL), argument, fault));
}

/* The standbys have the same objects. They are only asked whether they have used an index that is to be dropped. */
static json_t *
inspect_database(const HaReportSource *source, const HaDatabase *database, json_t *previous, HaFault *fault)
{
	json_t *part = ask_about(source, source->writer, database, "part", PART_SQL, previous, fault);
	json_t *question;
	json_t *report;

	if (part == NULL)
		return NULL;
	question = json_pack("{s[o] sO sb}", "parts", part, "previous", previous, "zh", source->chinese);
	for (uint32_t i = 0; has_unused_index(part) && i < source->status.config.member_count; i++)
	{
		const HaMember *member = &source->status.config.member[i];
		json_t *other = NULL;

		if ((member->flags & HA_MEMBER_DATA) == 0 || member == source->writer)
			continue;
		if (!ha_set_has(source->silent, member->id))
			other = ask_about(source, member, database, "part", PART_SQL, previous, HA_FAULT_IGNORED);
		json_array_append_new(json_object_get(question, "parts"), other != NULL ? other : no_answer(member));
	}
	report = ask_about(source, source->writer, database, "merge", MERGE_SQL, question, fault);
	json_decref(question);
	return report;
}

/* An element of "databases"; see report/server/report_databases.sql. */
static json_t *
describe_database(const HaReportSource *source, const HaDatabase *database, json_t *previous)
{
	HaFault fault = {.text = ""};
	Extension extension = source->reaches_others ? EXTENSION_USABLE : extension_in(source, database->name, &fault);
	json_t *report = extension == EXTENSION_USABLE ? inspect_database(source, database, previous, &fault) : NULL;

	if (report != NULL)
		return json_pack("{ss so}", "name", database->label, "report", report);
	if (extension == EXTENSION_MISSING || extension == EXTENSION_TOO_OLD)
		return json_pack("{ss ss}", "name", database->label, "code",
						 extension == EXTENSION_MISSING ? "report.not_watched" : "report.outdated");
	ha_command_say("could not check database %s: %s", database->label, fault.text);
	return json_pack("{ss ss}", "name", database->label, "code",
					 ha_fault_has_sqlstate(&fault, HA_SQLSTATE_INSUFFICIENT_PRIVILEGE) ? "report.no_connect" :
																						 "report.database_failed");
}

static void
add_databases(const HaReportSource *source, const HaDatabase *databases, json_t *previous, json_t *part)
{
	const char *statements = json_string_value(json_object_get(json_object_get(part, "sections"), "statements"));
	json_t *list = json_array();

	for (const HaDatabase *database = databases; database->oid != 0 && !ha_process_interrupted(); database++)
	{
		if (source->only_database != NULL ? strcmp(database->name, source->only_database) == 0 :
											is_inspected(database) && strcmp(database->name, source->database) != 0)
		{
			json_t *own = previous_of(previous, database, statements);

			json_array_append_new(list, describe_database(source, database, own));
			json_decref(own);
		}
	}
	json_object_set_new(part, "databases", list);
	if (source->only_database != NULL)
		json_object_set_new(part, "only", json_true());
}

bool
ha_report_collect(HaReportSource *source, json_t *previous, json_t *parts, HaFault *fault)
{
	HaDatabase *databases = list_databases(source, fault);
	Extension extension = databases != NULL ? choose_database(source, databases, fault) : EXTENSION_UNKNOWN;
	bool has_others = source->only_database == NULL || strcmp(source->only_database, source->database) != 0;
	json_t *part = NULL;

	source->reaches_others = extension == EXTENSION_USABLE && strcmp(source->database, source->home) == 0;
	if (has_others)
		json_object_set_new(json_object_get(previous, "request"), "scope", json_string("all"));
	if (has_others && source->only_database != NULL)
		json_object_set_new(json_object_get(previous, "request"), "only", json_string(source->only_database));
	if (extension == EXTENSION_TOO_OLD)
		ha_fault(fault, "run pg_haops upgrade", "the extension is outdated in database %s", source->database);
	else if (databases != NULL && extension != EXTENSION_MISSING)
		part = ask_members(source, previous, parts, fault);
	if (part != NULL && extension == EXTENSION_USABLE && has_others)
		add_databases(source, databases, previous, part);
	free(databases);
	return part != NULL;
}
