/*
 * cmd_report.c: `pg_haops report`: asks each member for its part, and has the leader make one document of them
 * (report/server/report.sql). The file that it replaces is the last report, with which the new one is compared.
 */
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/reach.h"
#include "cli/tools/report_send.h"
#include "pgtools/member_query.h"
#include "settings/bring.h"
#include "backup/repository.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "pgtools/pgconn.h"
#include "pgtools/schema.h"
#include "common/pure/text.h"

#define TEXT_BYTES_MAX ((size_t) 16 << 20)
#define ASK_US (600 * HA_SECOND_US)
#define BEGIN \
	"SET exit_on_error = off; SELECT set_config('client_encoding', CASE getdatabaseencoding() WHEN 'SQL_ASCII'" \
	" THEN 'SQL_ASCII' ELSE 'UTF8' END, false); BEGIN READ ONLY; " HA_SCHEMA_ENTER
#define GIVEN "haops_internal.from_utf8($1)::json"
#define OF_ALL " FROM (SELECT " GIVEN " OFFSET 0) AS all_of_it (a)"
#define KEPT "\n<!-- pg_haops "

static struct
{
	HaReach reach;
	const char *output;
	const char *format;
	const char *language;
	const char *database;
	const char *previous;
	const char *send;
	bool on_leader;
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S}};

static const HaOption options[] =
	{{"output", HA_OPTION_TEXT, &given.output, "FILE", "output file; default: standard output", 0, 0},
	 {"format", HA_OPTION_TEXT, &given.format, "WHICH", "html, markdown or json; default: by the file's name", 0, 0},
	 {"language", HA_OPTION_TEXT, &given.language, "WHICH", "en (default) or zh", 0, 0},
	 {"database", HA_OPTION_TEXT, &given.database, "NAME", "database to inspect; default: pg_haops.database", 0, 0},
	 {"previous", HA_OPTION_TEXT, &given.previous, "FILE", "the report to compare with; default: --output", 0, 0},
	 {"send", HA_OPTION_TEXT, &given.send, "FILE",
	  "channel file: send the verdict to that channel;\na mail channel gets the whole report", 0, 0},
	 {"on-leader", HA_OPTION_FLAG, &given.on_leader, NULL,
	  "do nothing unless this machine's member leads: for\na timer on every node", 0, 0},
	 HA_REACH_OPTIONS(given.reach),
	 {NULL, HA_OPTION_FLAG, NULL, NULL, NULL, 0, 0}};

static const HaCommand command = {"report", "[--output FILE] [OPTION]...",
								  "Writes an inspection report for all members as one self-contained file.\n"
								  "Exit code 0 means that the report was written, regardless of its findings.",
								  options, false};

static char answer[TEXT_BYTES_MAX];
static char database[64];
static char home[64]; /* pg_haops.database */

/* The argument is $1. */
static bool
ask(const HaMember *member, const char *in, const char *sql, const json_t *argument, HaFault *fault)
{
	const HaMemberLogin login = {&given.reach.contact.key, member, "pg_haops report", .limit_us = given.reach.limit_us,
								 .database = in};
	char *text = json_dumps(argument, JSON_COMPACT);
	struct pg_conn *conn = text != NULL ? ha_member_connect(&login, fault) : NULL;
	bool ok = ha_pgconn_ask_on(conn, BEGIN, answer, sizeof(answer), given.reach.limit_us, fault) &&
		ha_pgconn_ask_on_with(conn, sql, &(HaPgParameters){1, {text}, {(int) strlen(text)}}, answer, sizeof(answer),
							  ASK_US, fault);

	/* A database in SQL_ASCII may have any bytes. */
	for (char *c = answer, *end = answer + strlen(answer); c < end; c += ha_text_char_bytes(c, (size_t) (end - c)))
		*c = ha_text_char_bytes(c, (size_t) (end - c)) > 0 ? *c : '?';
	ha_pgconn_close(conn);
	free(text);
	return ok;
}

/* What the last report has kept of itself; empty when there is none. NULL when the file is something else. */
static json_t *
read_previous(HaFault *fault)
{
	const char *path = given.previous != NULL ? given.previous : given.output;
	char *text = path != NULL ? ha_files_read(path, TEXT_BYTES_MAX, NULL) : NULL;
	const char *kept = text != NULL ? strstr(text, KEPT) : NULL;
	json_t *previous;

	if (given.previous == NULL && (text == NULL ? path == NULL || errno == ENOENT : text[0] == '\0'))
		previous = json_pack("{}");
	else
		previous = text == NULL ? NULL :
								  json_loads(kept != NULL ? kept + strlen(KEPT) : text, JSON_DISABLE_EOF_CHECK, NULL);
	if (previous == NULL || (json_object_size(previous) > 0 && json_object_get(previous, "findings") == NULL))
	{
		ha_fault(fault, "name another file", "\"%s\" is no report of pg_haops, or can't be read", path);
		json_decref(previous);
		previous = NULL;
	}
	free(text);
	return previous;
}

/* Without an answer, the part says where those sections are kept. */
static void
add_kept(const HaMember *member, json_t *previous, json_t *part)
{
	json_t *question = json_pack("{sO ss}", "previous", previous, "database", database);
	HaFault ignored;

	if (ask(member, home, "SELECT haops_internal.report_rows(a -> 'previous', a ->> 'database')" OF_ALL, question,
			&ignored))
		json_object_update_new(json_object_get(part, "sections"), json_loads(answer, 0, NULL));
	json_decref(question);
}

/* A member that does not answer is a line in the report. Returns one that has answered, the leader if it has. */
static const HaMember *
ask_parts(const HaStatus *status, json_t *previous, json_t *parts, HaFault *fault)
{
	const HaMember *writer = NULL;

	for (uint32_t i = 0; i < status->config.member_count; i++)
	{
		const HaMember *member = &status->config.member[i];
		json_t *part;

		if ((member->flags & HA_MEMBER_DATA) == 0)
			continue;
		part = ask(member, database, "SELECT haops_internal.report_part(" GIVEN ")", previous, fault) ?
			json_loads(answer, 0, NULL) :
			NULL;
		if (part != NULL && strcmp(database, home) != 0)
			add_kept(member, previous, part);
		writer = part != NULL && (writer == NULL || member->id == status->leader) ? member : writer;
		if (part == NULL)
			ha_command_say("%s is not checked: %s", member->name, fault->text);
		json_array_append_new(parts,
							  part != NULL ? part :
											 json_pack("{ss ss ss}", "member", member->name, "code", "report.no_answer",
													   "error", "it gives no answer"));
	}
	if (writer == NULL)
		ha_fault(fault,
				 "the lines above say why; a first report needs CREATE EXTENSION pg_haops, and CONNECT for pg_monitor",
				 "no member has answered in \"%s\"", database);
	return writer;
}

static bool
find_database(const HaStatus *status, HaFault *fault)
{
	bool found = false;

	for (uint32_t i = 0; !found && i < status->config.member_count; i++)
		found = (status->config.member[i].flags & HA_MEMBER_DATA) != 0 &&
			ha_bring_ask(&given.reach.contact.key, &status->config.member[i], "SHOW pg_haops.database", home,
						 sizeof(home), fault);
	snprintf(database, sizeof(database), "%s", given.database != NULL ? given.database : home);
	return found;
}

/* Returns false. */
static bool
keep_unsent(void)
{
	HaPath path = ha_path("%s.unsent", given.output != NULL ? given.output : "");

	if (given.output != NULL && ha_files_write(path.text, answer, strlen(answer), 0600))
		ha_command_say("the report is kept in \"%s\"", path.text);
	return false;
}

static bool
deliver(const HaMember *writer, const json_t *all, HaFault *fault)
{
	json_t *brief = NULL;
	bool ok = given.send == NULL ||
		ask(writer, database,
			"SELECT haops_internal.report_brief(a -> 'parts', a -> 'previous', a ->> 'language')" OF_ALL, all, fault);

	brief = ok && given.send != NULL ? json_loads(answer, 0, NULL) : NULL;
	ok = ok &&
		ask(writer, database,
			"SELECT haops_internal.report_write(a -> 'parts', a -> 'previous', a ->> 'format',"
			" a ->> 'language')" OF_ALL,
			all, fault);
	/* The file last: the next report tells what has changed since the one that people have got. */
	ok = ok &&
		(given.send == NULL ||
		 ha_report_send(given.send, brief, strcmp(given.language, "zh") == 0,
						ha_path("report.%s", given.format[0] == 'm' ? "md" : given.format).text, answer, fault) ||
		 keep_unsent());
	if (ok &&
		(given.output != NULL ? !ha_files_write(given.output, answer, strlen(answer), 0600) :
								given.send == NULL && (fputs(answer, stdout) < 0 || fflush(stdout) != 0)))
		ok = ha_fault(fault, NULL, "the report can't be written to %s: %s",
					  given.output != NULL ? given.output : "the standard output", strerror(errno));
	json_decref(brief);
	return ok;
}

static bool
report(HaFault *fault)
{
	static HaStatus status;
	json_t *previous = read_previous(fault);
	json_t *all = json_pack("{s[] so* ss ss}", "parts", "previous", previous, "format", given.format, "language",
							given.language);
	const HaMember *writer;
	bool ok = previous != NULL && ha_contact_any(&given.reach.contact, &status, given.reach.limit_us, fault);

	/* While nobody leads each one reports: that is no week to be silent in. */
	if (ok && !(given.on_leader && status.leader != 0 && status.leader != given.reach.hard.id))
		ok = find_database(&status, fault) &&
			(writer = ask_parts(&status, previous, json_object_get(all, "parts"), fault)) != NULL &&
			deliver(writer, all, fault);
	json_decref(all);
	return ok;
}

static const char *
format_of(const char *file)
{
	const char *ending = file != NULL && strrchr(file, '.') != NULL ? strrchr(file, '.') : "";

	return strcasecmp(ending, ".md") == 0 ? "markdown" : strcasecmp(ending, ".json") == 0 ? "json" : "html";
}

int
ha_cmd_report(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	given.format = given.format != NULL ? given.format : format_of(given.output);
	given.language = given.language != NULL ? given.language : "en";
	if (strcmp(given.format, "html") != 0 && strcmp(given.format, "markdown") != 0 && strcmp(given.format, "json") != 0)
		return ha_command_misuse(&command, "--format is html, markdown or json");
	if (strcmp(given.language, "en") != 0 && strcmp(given.language, "zh") != 0)
		return ha_command_misuse(&command, "--language is en or zh");
	if (given.on_leader && given.reach.through != NULL)
		return ha_command_misuse(&command, "--on-leader goes with the member of this machine, not with --through");
	if (!ha_reach_open(&given.reach, &command, &code))
		return code;
	code = report(&fault) ? HA_EXIT_OK : ha_command_fail(&command, &fault);
	ha_reach_close(&given.reach);
	return code;
}
