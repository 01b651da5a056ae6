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
#include "report/collect.h"
#include "report/send.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/path.h"
#include "report/period.h"

#define BRIEF_SQL "SELECT haops_internal.report_brief(a -> 'parts', a -> 'previous', a ->> 'language')" HA_REPORT_FROM
#define WRITE_SQL \
	"SELECT haops_internal.report_write(a -> 'parts', a -> 'previous', a ->> 'format', a ->> 'language')" HA_REPORT_FROM
#define KEPT "\n<!-- pg_haops "

static struct
{
	HaReach reach;
	const char *output;
	const char *format;
	const char *language;
	const char *database;
	const char *from;
	const char *to;
	const char *previous;
	const char *send;
	bool on_leader;
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S, .allows_standalone = true}};

static const HaOption options[] =
	{{"output", HA_OPTION_TEXT, &given.output, "FILE", "output file; default: standard output"},
	 {"format", HA_OPTION_TEXT, &given.format, "WHICH", "html, markdown or json; default: by file extension"},
	 HA_LANGUAGE_OPTION(given.language),
	 {"database", HA_OPTION_TEXT, &given.database, "NAME", "inspect only this database; default: all"},
	 {"from", HA_OPTION_TEXT, &given.from, "TIME",
	  "start of the period: 03:10, \"yesterday 22:00\",\n2h (ago), 2026-12-24 or \"2026-12-24 03:10+08\""},
	 {"to", HA_OPTION_TEXT, &given.to, "TIME", "end of the period; default: now"},
	 {"previous", HA_OPTION_TEXT, &given.previous, "FILE", "the report to compare with; default: --output"},
	 {"send", HA_OPTION_TEXT, &given.send, "FILE",
	  "channel file: send the verdict to that channel;\na mail channel gets the whole report"},
	 {"on-leader", HA_OPTION_FLAG, &given.on_leader, NULL,
	  "do nothing if another member is the leader; use\n"
	  "this for a timer that runs on every node"},
	 HA_REACH_OPTIONS(given.reach),
	 {0}};

static const HaCommand command = {"report", "[--output FILE] [OPTION]...",
								  "Writes an inspection report for all members and databases as one self-contained\n"
								  "file. It also works on a server outside a cluster.\n"
								  "Exit code 0 means that the report was written, regardless of its findings.",
								  options, false};

static HaReportSource source = {.reach = &given.reach};
static HaReportPeriod period;

/* What the last report has kept of itself; empty when there is none. NULL when the file is something else. */
static json_t *
read_previous(HaFault *fault)
{
	const char *path = given.previous != NULL ? given.previous : given.output;
	char *text = path != NULL ? ha_files_read(path, HA_REPORT_BYTES_MAX, NULL) : NULL;
	const char *kept = text != NULL ? strstr(text, KEPT) : NULL;
	json_t *previous;

	if (given.previous == NULL && (text == NULL ? path == NULL || errno == ENOENT : text[0] == '\0'))
		previous = json_pack("{}");
	else
		previous = text == NULL ? NULL :
								  json_loads(kept != NULL ? kept + strlen(KEPT) : text, JSON_DISABLE_EOF_CHECK, NULL);
	if (previous == NULL || (json_object_size(previous) > 0 && json_object_get(previous, "findings") == NULL))
	{
		ha_fault(fault, "specify another file", "\"%s\" is not a pg_haops report, or could not be read", path);
		json_decref(previous);
		previous = NULL;
	}
	free(text);
	return previous;
}

/* Returns false. */
static bool
keep_unsent(const char *answer)
{
	HaPath path = ha_path("%s.unsent", given.output != NULL ? given.output : "");

	if (given.output != NULL && ha_files_write(path.text, answer, strlen(answer), 0600, HA_FAULT_IGNORED))
		ha_command_say("the unsent report was saved in \"%s\"", path.text);
	return false;
}

static bool
deliver(const json_t *all, HaFault *fault)
{
	const char *summary = given.send != NULL ? ha_report_ask(&source, BRIEF_SQL, all, fault) : "{}";
	json_t *brief = summary != NULL ? json_loads(summary, 0, NULL) : NULL;
	const char *answer = summary != NULL ? ha_report_ask(&source, WRITE_SQL, all, fault) : NULL;
	bool ok = answer != NULL;

	/* The file last: the next report tells what has changed since the one that people have got. */
	ok = ok &&
		(given.send == NULL ||
		 ha_report_send(given.send, brief, strcmp(given.language, "zh") == 0,
						ha_path("report.%s", given.format[0] == 'm' ? "md" : given.format).text, answer, fault) ||
		 keep_unsent(answer));
	if (ok && given.output != NULL)
		ok = ha_files_write(given.output, answer, strlen(answer), 0600, fault);
	else if (ok && given.send == NULL && (fputs(answer, stdout) < 0 || fflush(stdout) != 0))
		ok = ha_fault(fault, NULL, "could not write the report to standard output: %s", strerror(errno));
	json_decref(brief);
	return ok;
}

/* While nobody leads each member reports: that is no week to be silent in. */
static bool
find_members(bool *another_leads, HaFault *fault)
{
	HaStatus *status = &source.status;
	char standby[2];
	bool ok;

	if (!given.reach.is_standalone)
	{
		ok = ha_contact_any(&given.reach.contact, status, given.reach.limit_us, fault);
		*another_leads = status->leader != 0 && status->leader != given.reach.hard.id;
		return ok;
	}
	status->config.member[status->config.member_count++] = (HaMember){.id = 1,
																	  .flags = HA_MEMBER_DATA,
																	  .name = "this server"};
	ok = ha_pgconn_value(ha_databases_target(&given.reach, NULL, NULL, "pg_haops"),
						 HA_SQL("SELECT pg_is_in_recovery()"), standby, sizeof(standby), fault);
	*another_leads = standby[0] == 't';
	return ok;
}

static json_t *
make_request(void)
{
	json_t *request = json_pack("{}");

	if (given.from != NULL)
	{
		json_object_set_new(request, "from", json_string(ha_moment_exact(period.from_us).text));
		json_object_set_new(request, "to", json_string(ha_moment_exact(period.to_us).text));
	}
	return request;
}

static bool
report(HaFault *fault)
{
	json_t *previous = read_previous(fault);
	json_t *all = json_pack("{s[] so* ss ss}", "parts", "previous", previous, "format", given.format, "language",
							given.language);
	bool another_leads = false;
	bool ok = previous != NULL && find_members(&another_leads, fault);

	source.only_database = given.database;
	source.chinese = strcmp(given.language, "zh") == 0 && strcmp(given.format, "json") != 0;
	json_object_set_new(previous, "request", make_request());
	if (ok && !(given.on_leader && another_leads))
		ok = ha_report_collect(&source, previous, json_object_get(all, "parts"), fault) && deliver(all, fault);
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

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	given.format = given.format != NULL ? given.format : format_of(given.output);
	if (!ha_command_set_language(&command, given.language, false, &code))
		return code;
	given.language = ha_command_language == HA_LANGUAGE_ZH ? "zh" : "en";
	if (strcmp(given.format, "html") != 0 && strcmp(given.format, "markdown") != 0 && strcmp(given.format, "json") != 0)
		return ha_command_misuse(&command, "--format must be html, markdown or json");
	if (given.on_leader && given.reach.through != NULL)
		return ha_command_misuse(&command,
								 "--on-leader cannot be used with --through, because it applies to the member on "
								 "this machine");
	if (given.to != NULL && given.from == NULL)
		return ha_command_misuse(&command, "--to needs --from");
	if (given.from != NULL && !ha_report_period_parse(given.from, given.to, ha_clock_wall_us(), &period, &fault))
	{
		ha_command_fail(&command, &fault);
		return HA_EXIT_USAGE;
	}
	if (given.output == NULL && given.send == NULL)
		ha_command_protect_output();
	if (!ha_reach_open(&given.reach, &command, &code))
		return code;
	return ha_reach_end(&given.reach, &command, report(&fault), &fault);
}
