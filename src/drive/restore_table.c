/*
 * restore_table.c: of restore.h, one table as SQL.
 *
 * It gets another name, so that loading it can do no harm. pg_dump would not do that, and omits the rows of partitions.
 * The rows keep the database's encoding. They are read by a plain COPY of each partition: to plan a query would run
 * functions of the table's owner, who could then write whatever he likes into the output.
 */
#include <stdlib.h>
#include <unistd.h>

#include "drive/restore.h"
#include "io/login.h"

static const char find[] =
	"SELECT c.relkind::pg_catalog.text OPERATOR(pg_catalog.||) c.relpersistence::pg_catalog.text"
	" FROM pg_catalog.pg_class c WHERE c.oid OPERATOR(pg_catalog.=) pg_catalog.to_regclass(:'table')";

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
	"SELECT format(E'\\\\set ON_ERROR_STOP on\\nSET client_encoding = %1$L;\\nBEGIN;\\n"
	"SET LOCAL lc_monetary = ''C'';\\n"
	"CREATE TABLE %2$s (\\n%3$s);\\nCOPY %2$s FROM stdin;', :'server', :'copy', :'columns');\n"
	"SELECT format('COPY %s (%s) TO STDOUT', oid::regclass, :'names') FROM pg_class WHERE relkind <> 'p'"
	" AND (oid = :'id'::oid OR oid IN (SELECT relid FROM pg_partition_tree(:'id'::oid))) \\gexec\n"
	"SELECT E'\\\\.\\nCOMMIT;\\n-- To put the missing rows back:\\n-- ' || translate(format('INSERT INTO %s (%s)"
	" OVERRIDING SYSTEM VALUE SELECT %2$s FROM %s ON CONFLICT DO NOTHING;',"
	" :'id'::oid::regclass, :'names', :'copy'), E'\\n\\r', '');\n";

/* A database in which the name can't even be asked for, because of its encoding, has no such table. */
static bool
find_database(HaRestore *restore, HaQuestion *question, char *all, char kind[3], HaFault *fault)
{
	const char *found = NULL;

	while ((question->database = strsep(&all, "\n")) != NULL)
	{
		char *answer = ha_restore_ask(restore, question, fault);
		bool has = answer != NULL && answer[0] != '\0';

		if (answer == NULL && !fault->lasting)
			return false;
		if (answer == NULL)
			ha_repository_say(restore->plan->catalog->repository, "the database \"%s\" is passed over: %s",
							  question->database, fault->text);
		if (has)
			memcpy(kind, answer, 2);
		free(answer);
		if (has && found != NULL)
			return ha_fault(fault, "choose with --database", "the databases \"%s\" and \"%s\" have such a table", found,
							question->database);
		found = has ? question->database : found;
	}
	question->database = found;
	return found != NULL ||
		ha_fault(fault, "write it as in SQL: SCHEMA.TABLE, with double quotes around capital letters",
				 "there was no such table at that moment");
}

bool
ha_restore_print_table(HaRestore *restore, const char *table, const char *database, HaFault *fault)
{
	HaPath variable = ha_path("table=%s", table);
	HaQuestion question = {.database = HA_LOGIN_DATABASE,
						   .by_reader = true,
						   .script =
							   "SELECT datname FROM pg_catalog.pg_database WHERE datallowconn AND datconnlimit <> -2",
						   .variable = variable.text};
	char kind[3] = "";
	char *all = !ha_restore_open(restore, fault) ? NULL :
		database != NULL						 ? strdup(database) :
												   ha_restore_ask(restore, &question, fault);
	bool ok;

	question.script = find;
	ok = all != NULL && find_database(restore, &question, all, kind, fault);
	if (ok && (strchr("rp", kind[0]) == NULL || kind[1] != 'p'))
		ok = ha_fault(fault, NULL,
					  kind[1] == 'u' ? "the table is unlogged: no backup has its rows" : "that is no table");
	question.script = print;
	ok = ok && ha_restore_client(restore, &question, STDOUT_FILENO, fault);
	ha_restore_close(restore);
	if (ok)
		ha_repository_say(
			restore->plan->catalog->repository,
			"load the SQL into the database \"%s\", logged in as the table's owner; its last line puts the rows back",
			question.database);
	free(all);
	fault->lasting = false;
	return ok;
}
