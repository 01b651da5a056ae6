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

static const char similar[] = "SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM pg_class"
							  " WHERE relkind IN ('r', 'p') AND strpos(lower(:'table'), lower(relname)) > 0";

/*
 * Three letters: its kind; u if it or a partition is unlogged or foreign; c if other tables inherit from it. Its OID
 * follows them.
 */
static const char find[] =
	"SET search_path = pg_catalog, pg_temp;\n"
	"SELECT relkind::text || (SELECT max(CASE p.relkind WHEN 'f' THEN 'u' ELSE p.relpersistence::text END)"
	" FROM pg_class p WHERE p.oid = c.oid"
	" OR p.oid IN (SELECT relid FROM pg_partition_tree(c.oid))) || CASE WHEN relkind = 'r'"
	" AND c.oid IN (SELECT inhparent FROM pg_inherits) THEN 'c' ELSE '-' END || c.oid"
	" FROM pg_class c WHERE oid = :'id'::oid";

/*
 * Without a primary key no conflict tells which rows are there. They are compared as text, which every type has, in
 * formats that lose nothing. ON CONFLICT refuses a table with a deferrable constraint; there the key is compared.
 * A row that a policy hides would seem to be missing.
 */
static const char print[] =
	"SELECT :'table'::pg_catalog.regclass::pg_catalog.oid AS id \\gset\n"
	"SET search_path = pg_catalog, pg_temp;\n"
	"SELECT current_setting('server_encoding') AS server \\gset\n"
	"\\encoding :server\n"
	"SELECT format('%s.%I', relnamespace::regnamespace, (SELECT left(relname, n) FROM generate_series(54, 1, -1) n"
	" WHERE octet_length(left(relname, n)) <= 54 LIMIT 1) || '_restored') AS copy"
	" FROM pg_class WHERE oid = :'id'::oid \\gset\n"
	"SELECT string_agg(format(E'\\t%I %s', attname, format_type(atttypid, atttypmod)), E',\\n' ORDER BY attnum)"
	" AS columns, string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS names FROM pg_attribute"
	" WHERE attrelid = :'id'::oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '' \\gset\n"
	"SELECT format(E'\\\\set ON_ERROR_STOP on\\n\\\\set AUTOCOMMIT on\\n"
	"SET client_encoding = %1$L;\\nBEGIN;\\n"
	"SET LOCAL lc_monetary = ''C''; SET LOCAL array_nulls = on; SET LOCAL xmloption = content;\\n"
	"CREATE UNLOGGED TABLE %2$s (\\n%3$s);\\nCOPY %2$s FROM stdin;', :'server', :'copy', :'columns');\n"
	"SELECT format('COPY %s (%s) TO STDOUT', oid::regclass, :'names') FROM pg_class WHERE relkind <> 'p'"
	" AND (oid = :'id'::oid OR oid IN (SELECT relid FROM pg_partition_tree(:'id'::oid))) \\gexec\n"
	"SELECT E'\\\\.\\nCOMMIT;\\n-- To put the missing rows back:\\n-- ' ||"
	" regexp_replace(format(CASE WHEN keyed THEN '' ELSE"
	" 'SET extra_float_digits = 3; SET DateStyle = ISO; SET array_nulls = on; SET xmloption = content; ' END ||"
	" CASE WHEN keyed AND prompt THEN '' ELSE 'SET row_security = off; ' END ||"
	" 'INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE SELECT ' || CASE WHEN NOT keyed"
	" THEN '(line::%3$s).* FROM (SELECT ROW(%2$s)::text AS line FROM %3$s"
	" EXCEPT ALL SELECT ROW(%2$s)::text FROM %4$s%1$s) missing' WHEN prompt THEN '%2$s FROM %3$s'"
	" ELSE '%2$s FROM %3$s r WHERE NOT EXISTS (SELECT FROM %4$s%1$s t WHERE %5$s)' END"
	" || CASE WHEN prompt THEN ' ON CONFLICT DO NOTHING;' ELSE ';' END,"
	" oid::regclass, :'names', :'copy', CASE relkind WHEN 'r' THEN 'ONLY ' END, same),"
	" E'.*[\\n\\r].*', '-- A name holds a line end: write the INSERT yourself.')"
	" FROM pg_class c, LATERAL (SELECT coalesce(bool_and(attgenerated = ''), false) AS keyed,"
	" string_agg(format('t.%1$I = r.%1$I', attname), ' AND ')"
	" AS same FROM pg_constraint, pg_attribute WHERE conrelid = c.oid AND contype = 'p' AND attrelid = c.oid"
	" AND attnum = ANY (conkey)) k, LATERAL (SELECT count(*) = 0 AS prompt FROM pg_index WHERE NOT indimmediate"
	" AND (indrelid = c.oid OR indrelid IN (SELECT relid FROM pg_partition_tree(c.oid)))) d"
	" WHERE c.oid = :'id'::oid;\n";

static void
find_similar(HaRestore *restore, const char *table, const char *all, HaPath *list)
{
	HaPath variable = ha_path("table=%s", table);
	HaQuestion question = {.by_reader = true, .script = similar, .variable = variable.text};

	for (question.database = all; question.database[0] != '\0'; question.database += strlen(question.database) + 1)
	{
		char *answer = ha_restore_ask(restore, &question, &(HaFault){0});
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

bool
ha_restore_print_table(HaRestore *restore, const char *table, const char *database, const HaTableDrop *drop,
					   HaFault *fault)
{
	HaPath variable = ha_path("table=%s", table);
	HaPath script = drop != NULL && drop->record.table_oid != 0 ?
		ha_path("\\set id %u\n%s", (unsigned) drop->record.table_oid, find) :
		ha_path("%s%s", find_by_name, find);
	HaQuestion question = {.by_reader = true, .users_path = true, .script = script.text, .variable = variable.text};
	char kind[ANSWER_SIZE] = "";
	char *all = NULL;
	bool ok = ha_restore_open(restore, fault) && (all = list_candidates(restore, database, drop, fault)) != NULL &&
		find_database(restore, &question, all, kind, fault);

	if (ok && (strchr("rp", kind[0]) == NULL || kind[1] != 'p'))
		ok = ha_fault(fault, "specify a logged table, or a single logged partition, with --table",
					  kind[1] == 'u' ?
						  "the table or one of its partitions is unlogged or foreign, so no backup contains its "
						  "rows" :
						  "the relation specified with --table is not a permanent table");
	question.script = print;
	ok = ok &&
		(drop != NULL ? print_dropped(restore, question.database, *drop, kind + 3, fault) :
						ha_restore_client(restore, &question, STDOUT_FILENO, fault));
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
						  "of them separately");
	free(all);
	fault->lasting = false;
	return ok;
}
