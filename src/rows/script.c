/*
 * script.c: of export.h, the script for psql that is put together from the export worker's files.
 */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/pure/text.h"
#include "rows/export.h"

#define ATTEMPT_LIMIT 40

const char ha_export_run_as_sql[] = {
#embed "build/embedded/rows/scripts/run_as.sql"
	, '\0'};
static const char head_sql[] = {
#embed "build/embedded/rows/scripts/rows_head.sql"
	, '\0'};
static const char loader_sql[] = {
#embed "build/embedded/rows/scripts/rows_owner.sql" suffix(, )
#embed "build/embedded/rows/scripts/rows_columns.sql" suffix(, )
#embed "build/embedded/rows/scripts/rows_plan.sql" suffix(, )
#embed "build/embedded/rows/scripts/rows_apply.sql" suffix(, )
#embed "build/embedded/rows/scripts/rows_commits.sql" suffix(, )
#embed "build/embedded/rows/scripts/rows_sequences.sql" suffix(, )
#embed "build/embedded/rows/scripts/rows_report.sql" suffix(, )
#embed "build/embedded/rows/scripts/rows_tail.sql" suffix(, )
	'\0'};
static const char attempt_sql[] = {
#embed "build/embedded/rows/scripts/rows_attempt.sql"
	, '\0'};
static const char end_sql[] = {
#embed "build/embedded/rows/scripts/rows_end.sql"
	, '\0'};

static const char advice[] =
	"--\n"
	"-- Load this file with psql on the leader, as a superuser. With psql -v dry_run=on it shows the counts\n"
	"-- and the conflicts, and changes nothing. Each database loads in one transaction, and only once.\n"
	"-- Triggers and rules do not fire.\n";
static const char *const about_conflicts[] = {
	[HA_ROWS_UNDO] =
		"-- Later work is kept: a row or value that has changed since is left as it is, and is listed as a\n"
		"-- conflict. To leave a table out, delete its section.\n",
	[HA_ROWS_REDO] =
		"-- Later work is kept. A transaction that conflicts with it is left out as a whole, and is listed\n"
		"-- with all its rows. So is each transaction that may depend on that one.\n",
};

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

static uint32_t
database_at(const HaExport *export, size_t index)
{
	return export->changes->databases.entry[index].id;
}

/* A confined server could have left a link or a pipe in the place of a file. */
static int
open_result(const HaExport *export, size_t index, const char *suffix)
{
	return open(ha_path("%s/%u.%s", export->work.text, (unsigned) database_at(export, index), suffix).text,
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
	summary->brief[sizeof(summary->brief) - 1] = summary->reason[sizeof(summary->reason) - 1] = '\0';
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

static bool
read_failure(const HaExport *export, size_t index, HaFault *fault)
{
	int file = open_result(export, index, "error");
	char message[512] = "";

	if (file < 0 || read(file, message, sizeof(message) - 1) <= 0)
		snprintf(message, sizeof(message), "the export did not finish");
	if (file >= 0)
		close(file);
	ha_text_clean(message);
	return ha_fault(fault, NULL, "could not export the rows of the database with OID %u: %s",
					(unsigned) database_at(export, index), message);
}

static HaPath
way_around(HaObstacle obstacle, HaLsn position)
{
	if (obstacle == HA_OBSTACLE_COLUMN)
		return ha_path("undo the later commits first, then this commit alone, and then the earlier ones");
	if (obstacle == HA_OBSTACLE_FILE)
		return ha_path("end the range before the commit that has dropped, truncated or rewritten the table");
	if (obstacle == HA_OBSTACLE_EXTENSION)
		return ha_path("get the server as it was with restore --to " HA_LSN_FORMAT " --data DIR",
					   HA_LSN_ARGS(position));
	return ha_path("get a table as it was with restore --table TABLE --to " HA_LSN_FORMAT
				   ", or the whole server with --to " HA_LSN_FORMAT " --data DIR",
				   HA_LSN_ARGS(position), HA_LSN_ARGS(position));
}

bool
ha_export_is_finished(const HaExport *export)
{
	HaRowsSummary summary;

	for (size_t i = 0; i < export->changes->databases.count; i++)
	{
		if (!read_summary(export, i, &summary))
			return false;
	}
	return true;
}

bool
ha_export_check_undo(const HaExport *export, HaFault *fault)
{
	HaRowsSummary summary = {0};

	for (size_t i = 0; i < export->changes->databases.count; i++)
	{
		HaLsn position;

		if (!read_summary(export, i, &summary))
			return read_failure(export, i, fault);
		if (summary.hindered_commit == 0 || summary.hindered_commit > export->changes->commit_count)
			continue;
		position = export->changes->commit[summary.hindered_commit - 1].position;
		ha_text_clean(summary.reason);
		return ha_fault(fault, way_around(summary.obstacle, position).text,
						"cannot reverse all of the commit at " HA_LSN_FORMAT ": %s", HA_LSN_ARGS(position),
						summary.reason);
	}
	return true;
}

static void
print_failure(HaExport *export, size_t index, FILE *out, HaTeller teller)
{
	HaFault fault;

	(void) read_failure(export, index, &fault);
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

static void
print_loader(FILE *out)
{
	fprintf(out, "\n-- The rest is the same in each such file.\nRESET client_encoding;\n%s%s", ha_export_run_as_sql,
			loader_sql);
	for (int attempt = 2; attempt <= ATTEMPT_LIMIT; attempt++)
		fputs(attempt_sql, out);
	fputs(end_sql, out);
}

bool
ha_export_print(HaExport *export, FILE *out, HaTeller teller, HaFault *fault)
{
	HaRowsSummary summary = {0};
	bool ok = true;

	print_summary(export, out, teller);
	if (export->table_count > 0)
		fprintf(out, "%s%s", advice, about_conflicts[export->direction]);
	for (size_t i = 0; ok && i < export->changes->databases.count; i++)
	{
		if (!read_summary(export, i, &summary) || summary.table_count == 0)
			continue;
		fputc('\n', out);
		ha_export_print_connect(out, summary.database, summary.encoding);
		fprintf(out, "%sINSERT INTO pg_temp.haops_file VALUES ('haops %s in ' || current_database(), %s, %d);\n",
				head_sql, export->name, export->direction == HA_ROWS_REDO ? "true" : "false", ATTEMPT_LIMIT);
		ok = copy_rows(export, i, out);
		if (ok)
			print_loader(out);
	}
	return (ok && fflush(out) == 0 && !ferror(out)) ||
		ha_fault(fault, NULL, "could not write the SQL: %s", strerror(errno));
}
