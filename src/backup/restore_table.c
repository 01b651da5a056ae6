/*
 * restore_table.c: of restore.h, one table as SQL.
 *
 * It gets another name and is unlogged, so that loading it can do no harm, to subscribers neither. pg_dump would not do
 * that, and omits the rows of partitions. The rows keep the database's encoding. They are read by a plain COPY of each
 * partition: to plan a query would run functions of the table's owner, who could then write whatever he likes into the
 * output.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/restore.h"
#include "pgtools/login.h"
#include "backup/drop_search.h"

#define ANSWER_SIZE 16

static const char find_by_name[] =
	"SELECT COALESCE(pg_catalog.to_regclass(:'table')::pg_catalog.oid, '0') AS id \\gset\n";

static const char catalog_files[] = "SELECT relfilenode FROM pg_class WHERE oid < 16384 AND relfilenode >= 16384";

static const char similar[] = "SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM pg_class"
							  " WHERE relkind IN ('r', 'p') AND strpos(lower(:'table'), lower(relname)) > 0";

static const char table_cascade_sql[] = {
#embed "build/embedded/backup/scripts/table_cascade.sql"
	, '\0'};
static const char table_files_sql[] = {
#embed "build/embedded/backup/scripts/table_files.sql"
	, '\0'};
static const char table_find_sql[] = {
#embed "build/embedded/backup/scripts/table_find.sql"
	, '\0'};
static const char table_print_sql[] = {
#embed "build/embedded/backup/scripts/table_print.sql"
	, '\0'};

/* The script prints the numbers of files. */
static bool
want_files(HaRestore *restore, const char *database, const char *script, HaFault *fault)
{
	HaQuestion question = {.database = database, .by_reader = true, .script = script};
	char *numbers = ha_restore_ask(restore, &question, fault);

	if (numbers == NULL)
		return false;
	ha_subset_want_lines(restore->subset, numbers);
	free(numbers);
	return true;
}

static bool
has_wanted_files(const HaRestore *restore, HaFault *fault)
{
	return !restore->subset->is_short || ha_fault(fault, NULL, "a file was left out");
}

/*
 * The holes are still there for this question, because the planner reads catalogs that the answer does not need. All
 * databases are asked, so that one more attempt is enough for them.
 */
static bool
has_catalogs(HaRestore *restore, const char *all, HaFault *fault)
{
	bool is_answered = true;

	if (restore->subset == NULL)
		return true;
	for (const char *database = all; database[0] != '\0'; database += strlen(database) + 1)
		is_answered &= want_files(restore, database, catalog_files, fault);
	restore->subset->is_enough = is_answered && has_wanted_files(restore, fault) &&
		ha_restore_remove_holes(restore, fault);
	return restore->subset->is_enough;
}

static bool
has_table(HaRestore *restore, const char *database, const char *oid, HaFault *fault)
{
	HaPath script = ha_path("\\set id %lu\n%s", strtoul(oid, NULL, 10), table_files_sql);

	if (restore->subset == NULL)
		return true;
	restore->subset->is_enough = want_files(restore, database, script.text, fault) && has_wanted_files(restore, fault);
	return restore->subset->is_enough;
}

static void
find_similar(HaRestore *restore, const char *table, const char *all, HaPath *list)
{
	HaPath variable = ha_path("table=%s", table);
	HaQuestion question = {.by_reader = true, .script = similar, .variable = variable.text};

	for (question.database = all; question.database[0] != '\0'; question.database += strlen(question.database) + 1)
	{
		char *answer = ha_restore_ask(restore, &question, HA_FAULT_IGNORED);
		HaTableName name;

		for (char *rest = answer, *line; (line = strsep(&rest, "\n")) != NULL;)
		{
			if (ha_table_name_parse(line, &name) && ha_table_name_resembles(table, name.table))
				ha_drop_search_add_candidate(list, question.database, &name);
		}
		free(answer);
	}
}

/* A database in which the name can't even be asked for, because of its encoding, has no such table. */
static bool
find_database(HaRestore *restore, HaQuestion *question, const char *all, char kind[ANSWER_SIZE], HaFault *fault)
{
	const char *found = NULL;
	HaPath candidates = {""};

	for (question->database = all; question->database[0] != '\0'; question->database += strlen(question->database) + 1)
	{
		char *answer = ha_restore_ask(restore, question, fault);
		bool has = answer != NULL && answer[0] != '\0';

		if (answer == NULL && !fault->lasting)
			return false;
		if (answer == NULL)
			ha_repository_say(restore->plan->catalog->repository, "the database \"%s\" is skipped: %s",
							  question->database, fault->text);
		if (has)
			snprintf(kind, ANSWER_SIZE, "%s", answer);
		free(answer);
		if (has && found != NULL)
			return ha_fault(fault, "specify the database with --database",
							"the table exists in both databases \"%s\" and \"%s\"", found, question->database);
		found = has ? question->database : found;
	}
	question->database = found;
	if (found == NULL)
		find_similar(restore, strchr(question->variable, '=') + 1, all, &candidates);
	if (candidates.text[0] != '\0')
		return ha_drop_search_refuse_similar(candidates.text, fault);
	return found != NULL ||
		ha_fault(fault,
				 "write the name as in SQL: SCHEMA.TABLE, with double quotes around names that have capital "
				 "letters",
				 "the table specified with --table did not exist at the restore target");
}

/* Returns a list of databases as ha_restore_list_databases() does. A drop is found by OIDs, which no rename changes. */
static char *
list_candidates(HaRestore *restore, const char *database, const HaTableDrop *drop, HaFault *fault)
{
	char *list;

	if (drop != NULL && drop->record.table_oid != 0)
	{
		HaPath script = ha_path("\\pset recordsep_zero\nSELECT datname FROM pg_database WHERE oid = '%u'",
								(unsigned) drop->record.database_oid);

		return ha_restore_ask(restore, &(HaQuestion){.database = HA_LOGIN_DATABASE, .script = script.text}, fault);
	}
	if (database == NULL)
		return ha_restore_list_databases(restore, fault);
	if (asprintf(&list, "%s%c", database, '\0') >= 0)
		return list;
	ha_fault(fault, NULL, "out of memory");
	return NULL;
}

static bool
print_dropped(HaRestore *restore, const char *database, HaTableDrop drop, const char *oid, HaFault *fault)
{
	if (drop.record.table_oid == 0)
	{
		drop.record.table_oid = (uint32_t) strtoul(oid, NULL, 10);
		snprintf(drop.database, sizeof(drop.database), "%s", database);
	}
	if (!ha_restore_print_dropped(restore, database, &drop, fault))
		return false;
	ha_repository_say(restore->plan->catalog->repository,
					  "load the SQL with psql on the leader, as a superuser or the table's owner; it connects to the "
					  "database \"%s\" itself",
					  drop.database);
	return true;
}

static void
tell_cascade(HaRestore *restore, HaQuestion question)
{
	char *tables;

	question.script = table_cascade_sql;
	tables = ha_restore_ask(restore, &question, HA_FAULT_IGNORED);
	if (tables != NULL && tables[0] != '\0')
	{
		ha_text_clean(tables);
		ha_repository_say(restore->plan->catalog->repository,
						  "a DELETE from this table also changes these tables, which are NOT in the SQL: %.1500s",
						  tables);
	}
	ha_repository_say(restore->plan->catalog->repository,
					  "to reverse a wrong UPDATE or DELETE in all tables, use restore --undo instead");
	free(tables);
}

bool
ha_restore_print_table(HaRestore *restore, const char *table, const char *database, const HaTableDrop *drop,
					   HaFault *fault)
{
	HaPath variable = ha_path("table=%s", table);
	HaPath script = drop != NULL && drop->record.table_oid != 0 ?
		ha_path("\\set id %u\n%s", (unsigned) drop->record.table_oid, table_find_sql) :
		ha_path("%s%s", find_by_name, table_find_sql);
	HaQuestion question = {.by_reader = true, .users_path = true, .script = script.text, .variable = variable.text};
	char kind[ANSWER_SIZE] = "";
	char *all = NULL;
	bool ok = ha_restore_open(restore, fault) && (all = list_candidates(restore, database, drop, fault)) != NULL &&
		has_catalogs(restore, all, fault) && find_database(restore, &question, all, kind, fault);

	if (ok && (strchr("rp", kind[0]) == NULL || kind[1] != 'p'))
		ok = ha_fault(fault, "specify a logged table, or a single logged partition, with --table",
					  kind[1] == 'u' ?
						  "the table or one of its partitions is unlogged or foreign, so no backup contains its "
						  "rows" :
						  "the relation specified with --table is not a permanent table");
	question.script = table_print_sql;
	ok = ok && has_table(restore, question.database, kind + 3, fault) &&
		(drop != NULL ? print_dropped(restore, question.database, *drop, kind + 3, fault) :
						ha_restore_client(restore, &question, STDOUT_FILENO, fault));
	if (ok && drop == NULL)
		tell_cascade(restore, question);
	ha_restore_close(restore);
	if (ok && drop == NULL)
		ha_repository_say(
			restore->plan->catalog->repository,
			"load the SQL into the database \"%s\" as the table's owner; then run the statement in the comment on "
			"its last line to insert the missing rows",
			question.database);
	if (ok && kind[2] == 'c')
		ha_repository_say(restore->plan->catalog->repository,
						  "other tables inherit from this table, and their rows are NOT in the SQL: restore each "
						  "of them separately, or, for a hypertable, the whole server");
	free(all);
	fault->lasting = false;
	return ok;
}
