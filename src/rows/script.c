/*
 * script.c: of export.h, the script for psql that is put together from the export worker's files.
 */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/pure/text.h"
#include "rows/export.h"

const char ha_export_run_as_sql[] = {
#embed "build/embedded/rows/scripts/run_as.sql"
	, '\0'};
static const char rows_head_sql[] = {
#embed "build/embedded/rows/scripts/rows_head.sql"
	, '\0'};
static const char rows_owner_sql[] = {
#embed "build/embedded/rows/scripts/rows_owner.sql"
	, '\0'};
static const char rows_plan_sql[] = {
#embed "build/embedded/rows/scripts/rows_plan.sql"
	, '\0'};
static const char rows_apply_sql[] = {
#embed "build/embedded/rows/scripts/rows_apply.sql"
	, '\0'};
static const char rows_tail_sql[] = {
#embed "build/embedded/rows/scripts/rows_tail.sql"
	, '\0'};

/* The name of the database is percent-encoded, so that psql sees no quote, backslash or line end in it. */
void
ha_export_print_connect(FILE *out, const char *database, const char *encoding)
{
	fputs("\\set ON_ERROR_STOP on\n\\set AUTOCOMMIT on\n\\set QUIET on\n\\set SHOW_CONTEXT never\n"
		  "\\connect -reuse-previous=on postgresql:///",
		  out);
	for (const unsigned char *c = (const unsigned char *) database; *c != '\0'; c++)
		fprintf(out, *c < 0x80 && (isalnum(*c) || *c == '_') ? "%c" : "%%%02X", *c);
	fprintf(out, "\nSET client_encoding = '%s';\n", encoding);
}

/* A confined server could have left a link or a pipe in the place of a file. */
static int
open_result(const HaExport *export, size_t index, const char *suffix)
{
	return open(ha_path("%s/%u.%s", export->work.text, (unsigned) export->changes->databases.id[index], suffix).text,
				O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
}

static bool
read_summary(const HaExport *export, size_t index, HaRowsSummary *summary)
{
	int file = open_result(export, index, "summary");
	bool ok = file >= 0 && read(file, summary, sizeof(*summary)) == sizeof(*summary);

	if (file >= 0)
		close(file);
	summary->database[sizeof(summary->database) - 1] = summary->encoding[sizeof(summary->encoding) - 1] = '\0';
	summary->tables[sizeof(summary->tables) - 1] = summary->notes[sizeof(summary->notes) - 1] = '\0';
	summary->brief[sizeof(summary->brief) - 1] = '\0';
	return ok;
}

static void
print_lines(FILE *out, HaTeller teller, const char *indent, const char *lines)
{
	for (size_t length; *lines != '\0'; lines += length + (lines[length] != '\0'))
	{
		HaPath line;

		length = strcspn(lines, "\n");
		line = ha_path("%s%.*s", indent, (int) length, lines);
		ha_text_clean(line.text);
		fprintf(out, "-- %s\n", line.text);
		if (teller.tell != NULL)
			teller.tell(teller.self, line.text);
	}
}

static void
print_failure(HaExport *export, size_t index, FILE *out, HaTeller teller)
{
	int file = open_result(export, index, "error");
	char message[512] = "";
	HaFault fault;

	if (file < 0 || read(file, message, sizeof(message) - 1) <= 0)
		snprintf(message, sizeof(message), "the export did not finish");
	if (file >= 0)
		close(file);
	ha_text_clean(message);
	ha_fault(&fault, NULL, "could not export the rows of the database with OID %u: %s",
			 (unsigned) export->changes->databases.id[index], message);
	print_lines(out, teller, "warning: ", fault.text);
	if (export->failure.text[0] == '\0')
		export->failure = fault;
}

static void
print_summary(HaExport *export, FILE *out, HaTeller teller)
{
	HaText brief = ha_text(export->brief, sizeof(export->brief));
	HaRowsSummary summary = {0};

	print_lines(out, (HaTeller){0}, "", export->title);
	for (size_t i = 0; i < export->changes->databases.count; i++)
	{
		char name[4 * sizeof(summary.database)];
		HaText database = ha_text(name, sizeof(name));

		if (!read_summary(export, i, &summary))
		{
			print_failure(export, i, out, teller);
			continue;
		}
		ha_text_add_foreign(&database, summary.database, strlen(summary.database));
		fputs("--\n", out);
		print_lines(out, teller, "",
					ha_path("%s in database %s%s", summary.table_count > 0 ? "changed rows" : "no changed rows", name,
							summary.table_count > 0 ? ":" : "")
						.text);
		print_lines(out, teller, "    ", summary.tables);
		print_lines(out, teller, "warning: ", summary.notes);
		export->table_count += summary.table_count;
		ha_text_add(&brief, brief.length > 0 && summary.table_count > 0 ? "; " : "");
		ha_text_add_foreign(&brief, summary.brief, strlen(summary.brief));
	}
}

static bool
copy_rows(const HaExport *export, size_t index, FILE *out)
{
	int file = open_result(export, index, "sql");
	char bytes[65536];
	ssize_t count = -1;

	while (file >= 0 && (count = read(file, bytes, sizeof(bytes))) > 0 && fwrite(bytes, (size_t) count, 1, out) == 1)
		continue;
	if (file >= 0)
		close(file);
	return count == 0;
}

bool
ha_export_print(HaExport *export, FILE *out, HaTeller teller, HaFault *fault)
{
	HaRowsSummary summary = {0};
	bool ok = true;

	print_summary(export, out, teller);
	print_lines(out, teller, "warning: ", export->warnings);
	if (export->table_count > 0)
		fputs("--\n-- Load this file with psql on the leader, as a superuser. Each database loads in one transaction,\n"
			  "-- and only once. Triggers and rules do not fire. Later work is kept: a row or value that has changed\n"
			  "-- since is left as it is, and is listed as a conflict. To leave a table out, delete its section.\n",
			  out);
	for (size_t i = 0; ok && i < export->changes->databases.count; i++)
	{
		if (!read_summary(export, i, &summary) || summary.table_count == 0)
			continue;
		fputc('\n', out);
		ha_export_print_connect(out, summary.database, summary.encoding);
		fprintf(out, "%sINSERT INTO pg_temp.haops_file VALUES ('haops %s in ' || current_database(), %s);\n",
				rows_head_sql, export->name, export->direction == HA_ROWS_REDO ? "true" : "false");
		ok = copy_rows(export, i, out);
		if (ok)
			fprintf(out, "\n-- The rest is the same in each such file.\nRESET client_encoding;\n%s%s%s%s%s",
					ha_export_run_as_sql, rows_owner_sql, rows_plan_sql, rows_apply_sql, rows_tail_sql);
	}
	return (ok && fflush(out) == 0 && !ferror(out)) ||
		ha_fault(fault, NULL, "could not write the SQL: %s", strerror(errno));
}
