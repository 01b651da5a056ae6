/*
 * convert_pg_upgrade.c: runs pg_upgrade, and makes one error of its output and of the file that it refers to.
 *
 * The wording of that output decides only how much of it is shown.
 */
#include <stdlib.h>
#include <string.h>

#include "upgrade/major/convert_parts.h"
#include "common/files.h"
#include "common/pure/text.h"
#include "pgtools/pure/conf.h"

#define OUTPUT_FOLDER "pg_upgrade_output.d"
#define REPORT_FILE_MAX ((size_t) 256 * 1024 * 1024)

typedef struct Report
{
	char bytes[600];
	HaText text;   /* This holds the lines since the last step that succeeded. */
	HaPath detail; /* This is the first file that the output has named. */
} Report;

static bool
ends_with(const char *text, const char *end)
{
	return strlen(text) >= strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

/* pg_upgrade aligns its output with blanks, which one line does not need. */
static void
add_words(HaText *text, const char *line, size_t length)
{
	for (const char *end = line + length; line < end; line++)
	{
		size_t word = strcspn(line, " \t\n");

		if (word == 0)
			continue;
		ha_text_add(text, text->length > 0 ? " " : "");
		ha_text_add_foreign(text, line, word);
		line += word;
	}
}

static void
read_line(void *self, const char *line)
{
	Report *report = self;
	const char *file = strstr(line, OUTPUT_FOLDER "/");

	/* After the first failure, parallel jobs only report that they were ended. */
	if (report->detail.text[0] != '\0')
		return;
	if (ends_with(line, " ok") || strspn(line, "-") == strlen(line))
		report->text = ha_text(report->bytes, sizeof(report->bytes));
	else if (file != NULL)
		report->detail = ha_path("%.*s", (int) strcspn(file, "\" "), file);
	else if (strcmp(line, "Failure, exiting") != 0 && strcmp(line, "*failure*") != 0)
		add_words(&report->text, line, strlen(line));
}

/* Of a log, only the errors are shown, because a failed statement may contain a password. */
static bool
tells_cause(HaSpan line)
{
	static const char *const marks[] = {"ERROR: ", "FATAL: ", "PANIC: ", "error: ", "from TOC entry"};

	for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++)
	{
		if (memmem(line.at, (size_t) line.length, marks[i], strlen(marks[i])) != NULL)
			return true;
	}
	return false;
}

static void
add_detail(HaText *text, const char *path)
{
	char *content = ha_files_read(path, REPORT_FILE_MAX, NULL);
	const char *rest = content != NULL ? content : "";

	for (HaSpan line; !text->cut && ha_conf_next(&rest, &line);)
	{
		if (line.length > 0 && (!ends_with(path, ".log") || tells_cause(line)))
		{
			ha_text_add(text, text->length > 0 ? ";" : "");
			add_words(text, line.at, (size_t) line.length);
		}
	}
	free(content);
}

static bool
fail(const HaLocal *local, const char *what, const Report *report, const HaProcessEnd *end, HaFault *fault)
{
	HaPath logs = ha_work_path(local, HA_WORK_LOG);
	HaPath kept = ha_path("%s/" OUTPUT_FOLDER, logs.text);
	char detail_bytes[380];
	HaText detail = ha_text(detail_bytes, sizeof(detail_bytes));

	if (ha_files_make_directory(logs.text, 0700, HA_FAULT_IGNORED) && ha_files_remove_tree(kept.text, HA_FAULT_IGNORED))
		(void) ha_files_rename(ha_work_path(local, HA_WORK_NEW "/" OUTPUT_FOLDER).text, kept.text, HA_FILE_WARN);
	if (end->exit_code <= 0 || end->interrupted || report->text.length == 0)
	{
		return ha_fault(fault, NULL, "%s %s", what, ha_process_end_text(end).text);
	}
	if (report->detail.text[0] == '\0')
		return ha_fault(fault, NULL, "%s failed: %s", what, report->bytes);
	kept = ha_path("%s/%s", logs.text, report->detail.text);
	add_detail(&detail, kept.text);
	return ha_fault(fault, ha_path("see \"%s\"", kept.text).text, "%s failed: %s%s %s", what, report->bytes,
					ends_with(report->bytes, ":") ? "" : ":", detail_bytes);
}

bool
ha_work_pg_upgrade(const HaWorkServers *servers, const HaSocketLogin *live, HaFault *fault)
{
	const HaLocal *local = servers->local;
	HaPath program = ha_path("%s/pg_upgrade", servers->programs);
	HaPath scratch = ha_work_path(local, HA_WORK_SCRATCH);
	HaPath old = live != NULL ? ha_path("%s", local->data) : ha_work_path(local, HA_WORK_OLD);
	HaPath new = ha_work_path(local, HA_WORK_NEW);
	HaSqlNumber old_port = ha_pgconn_number(live != NULL ? live->port : HA_WORK_PORT);
	HaSqlNumber new_port = ha_pgconn_number(HA_WORK_PORT + (live != NULL && live->port == HA_WORK_PORT));
	HaSqlNumber jobs = ha_work_jobs();
	/* clang-format off */
	const char *const argv[] = {program.text, "--link", live != NULL ? "--check" : "--no-sync",
		"--old-bindir", local->programs, "--old-datadir", old.text, "--old-port", old_port.text,
		"--new-bindir", servers->programs, "--new-datadir", new.text, "--new-port", new_port.text,
		"--socketdir", servers->login.directory, "--username", servers->login.role, "--jobs", jobs.text, NULL};
	/* clang-format on */
	Report report = {0};
	const HaProcessJob job = {.argv = argv,
							  .environment = ha_work_password_environment(),
							  .directory = scratch.text,
							  .limit_us = HA_WORK_LONG_LIMIT_US,
							  .line = read_line,
							  .self = &report};
	HaProcessEnd end;

	report.text = ha_text(report.bytes, sizeof(report.bytes));
	return ha_process_run(&job, &end) ||
		fail(local, live != NULL ? "pg_upgrade --check" : "pg_upgrade", &report, &end, fault);
}
