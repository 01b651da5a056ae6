/*
 * restore_dropped.c: of restore.h, a dropped or truncated table as a script for table_loader.h.
 *
 * pg_dump gives the definition, which the owner runs. Statements that the loading user runs are made from the catalogs
 * here, and contain nothing but quoted names. The rows are read as in restore_table.c.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "backup/restore.h"
#include "backup/table_loader.h"
#include "common/files.h"

#define PATTERNS_MAX 1000
#define DUMP_BYTES_MAX ((size_t) 1 << 30)
#define ENTRY_HEAD "\n--\n-- Name: "

typedef struct Export
{
	HaRestore *restore;
	const char *database;
	uint32_t table_oid;
	bool truncated;
	const char *attachment; /* These words are in the statement that attaches the table to its parent. */
} Export;

static const char dropped_variables_sql[] = {
#embed "build/embedded/backup/scripts/dropped_variables.sql"
	, '\0'};
static const char dropped_patterns_sql[] = {
#embed "build/embedded/backup/scripts/dropped_patterns.sql"
	, '\0'};
static const char dropped_dependents_sql[] = {
#embed "build/embedded/backup/scripts/dropped_dependents.sql"
	, '\0'};
static const char dropped_relations_sql[] = {
#embed "build/embedded/backup/scripts/dropped_relations.sql"
	, '\0'};
static const char dropped_additions_sql[] = {
#embed "build/embedded/backup/scripts/dropped_additions.sql"
	, '\0'};
static const char dropped_rows_sql[] = {
#embed "build/embedded/backup/scripts/dropped_rows.sql"
	, '\0'};

/* Runs a script. Its output goes to *answer, which is to be freed, or to standard output if that is NULL. */
static bool
run(const Export *export, const char *settings, const char *script, char **answer, HaFault *fault)
{
	HaQuestion question = {.database = export->database, .by_reader = true};
	char *text;
	bool ok;

	if (asprintf(&text, "\\set id %" PRIu32 "\n\\set truncated %s\n\\set lsn " HA_LSN_FORMAT "\n%s%s%s",
				 export->table_oid, export->truncated ? "true" : "false",
				 HA_LSN_ARGS(export->restore->plan->expected_lsn), dropped_variables_sql, settings, script) < 0)
	{
		ha_fault(fault, NULL, "out of memory");
		return false;
	}
	question.script = text;
	fflush(stdout);
	ok = answer != NULL ? (*answer = ha_restore_ask(export->restore, &question, fault)) != NULL :
						  ha_restore_client(export->restore, &question, STDOUT_FILENO, fault);
	free(text);
	return ok;
}

/* Returns one section of the definition, which is to be freed, or NULL with a fault. */
static char *
dump_section(const Export *export, const char *section, const char *tables, HaFault *fault)
{
	const char *argv[PATTERNS_MAX + 8] = {"pg_dump",	section,	"--strict-names",
										  "--no-owner", "--no-acl", "--no-publications"};
	HaQuestion question = {.database = export->database, .by_reader = true, .argv = argv};
	int count = 6;
	int output;
	char *dump = NULL;

	for (; *tables != '\0' && count < PATTERNS_MAX; tables += strlen(tables) + 1)
		argv[count++] = tables;
	output = memfd_create("dump", MFD_CLOEXEC);
	if (ha_restore_client(export->restore, &question, output, fault) &&
		(dump = ha_files_read(ha_path("/proc/self/fd/%d", output).text, DUMP_BYTES_MAX, NULL)) == NULL)
		ha_fault(fault, NULL, "could not read the output of pg_dump: %s", strerror(errno));
	close(output);
	return dump;
}

/* The tag of the dollar quotes is random, so no name or text in the database can end them. */
static void
print_step(const Export *export, const char *phase, bool optional, const char *statement)
{
	uint64_t tag = export->restore->role;

	printf("INSERT INTO pg_temp.haops_step VALUES ('%s', %s, $q%" PRIx64 "$%s$q%" PRIx64 "$);\n", phase,
		   optional ? "true" : "false", tag, statement, tag);
}

/* A partition joins its parent last, because it would otherwise get the parent's indexes beside its own. */
static void
print_entry(const Export *export, const char *phase, char *entry)
{
	char *statement = entry + strcspn(entry, "\n");
	bool attaches;

	if (*statement != '\0')
		*statement++ = '\0';
	statement += strncmp(statement, "--\n", 3) == 0 ? 3 : 0;
	attaches = strstr(entry, "; Type: TABLE ATTACH; ") != NULL && strstr(statement, export->attachment) != NULL;
	if (strstr(entry, "; Type: INDEX ATTACH; ") != NULL)
		print_step(export, "attach", true, statement);
	else
		print_step(export, attaches ? "attach" : phase,
				   attaches || strstr(entry, "; Type: FK CONSTRAINT; ") != NULL ||
					   strstr(entry, "; Type: TRIGGER; ") != NULL || strstr(entry, "; Type: COMMENT; ") != NULL ||
					   strstr(entry, "; Type: SECURITY LABEL; ") != NULL,
				   statement);
}

/*
 * A comment heads each entry of a dump, and one more ends the dump. Of the text before the first entry only the
 * settings for that entry are needed. A text that imitates such a comment can at worst make the owner's steps fail.
 */
static void
print_section(const Export *export, const char *phase, char *dump)
{
	char *entry = strstr(dump, ENTRY_HEAD);
	char *defaults = strstr(dump, "\nSET default_");
	char *end = NULL;

	if (entry == NULL)
		return;
	for (char *at = entry; (at = strstr(at + 1, "\n--\n-- ")) != NULL;)
		end = at;
	if (end != NULL)
		*end = '\0';
	*entry = '\0';
	if (defaults != NULL && defaults < entry)
		print_step(export, phase, false, defaults);
	while (entry != NULL)
	{
		char *text = entry + strlen(ENTRY_HEAD);

		entry = strstr(text, ENTRY_HEAD);
		if (entry != NULL)
			*entry = '\0';
		print_entry(export, phase, text);
	}
}

static bool
print_definition(Export *export, HaFault *fault)
{
	char *tables = NULL;
	char *attachment = NULL;
	char *before = NULL;
	char *after = NULL;
	bool ok = run(export, "", dropped_patterns_sql, &tables, fault) &&
		run(export, "", "SELECT format(' ATTACH PARTITION %s ', :'id'::oid::regclass)", &attachment, fault) &&
		(before = dump_section(export, "--section=pre-data", tables, fault)) != NULL &&
		(after = dump_section(export, "--section=post-data", tables, fault)) != NULL;

	if (ok)
	{
		export->attachment = attachment;
		print_section(export, "definition", before);
		print_section(export, "constraints", after);
	}
	free(tables);
	free(attachment);
	free(before);
	free(after);
	return ok && run(export, "", dropped_additions_sql, NULL, fault);
}

/* The file gets their definitions as comments, and the user their names. */
static bool
name_dependents(const Export *export, HaFault *fault)
{
	char *names = NULL;
	char *rest;
	bool ok = run(export, "\\set comments true\n", dropped_dependents_sql, NULL, fault) &&
		run(export,
			"\\set comments false\nSELECT CASE :'server' WHEN 'SQL_ASCII' THEN :'server' ELSE 'UTF8' END AS shown"
			" \\gset\n\\encoding :shown\n",
			dropped_dependents_sql, &names, fault);

	for (rest = names; ok && rest != NULL && *rest != '\0';)
		ha_repository_say(export->restore->plan->catalog->repository,
						  "warning: %s depended on the table, and is not restored", strsep(&rest, "\n"));
	free(names);
	return ok;
}

bool
ha_restore_print_dropped(HaRestore *restore, const char *database, const HaTableDrop *drop, HaFault *fault)
{
	Export export = {restore, database, drop->record.table_oid, drop->record.truncated != 0};
	char *encoding = NULL;
	bool ok = run(&export, "", "SELECT :'server'", &encoding, fault);

	if (ok)
		ha_table_loader_print_head(stdout, drop->database, encoding);
	free(encoding);
	ok = ok && (export.truncated || name_dependents(&export, fault)) &&
		run(&export, "", dropped_relations_sql, NULL, fault) &&
		(export.truncated || print_definition(&export, fault)) && run(&export, "", dropped_rows_sql, NULL, fault);
	if (!ok)
		return false;
	ha_table_loader_print_tail(stdout);
	return (fflush(stdout) == 0 && !ferror(stdout)) ||
		ha_fault(fault, NULL, "could not write the SQL: %s", strerror(errno));
}
