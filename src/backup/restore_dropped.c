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

/* Every script begins with this. Its output is in the database's encoding. */
static const char variables[] =
	"SELECT current_setting('server_encoding') AS server, array_agg(oid) AS tables,\n"
	" 'INSERT INTO pg_temp.haops_step VALUES (%L, %L, %L, %L);' AS step,\n"
	" 'SELECT pg_temp.haops_warn(%L)' AS warn FROM pg_class\n"
	" WHERE oid = :'id'::oid OR oid IN (SELECT relid FROM pg_partition_tree(:'id'::oid)) \\gset\n"
	"\\encoding :server\n"
	"SELECT coalesce(array_agg(objid), '{}') AS sequences FROM pg_depend JOIN pg_sequence ON seqrelid = objid\n"
	" WHERE classid = 'pg_class'::regclass AND refclassid = classid AND refobjid = ANY (:'tables')\n"
	" AND deptype IN ('a', 'i') \\gset\n"
	"SELECT :'tables'::oid[] || :'sequences'::oid[] AS relations \\gset\n";

/* One pattern for pg_dump names many partitions, because a program takes only so many arguments. */
static const char patterns[] =
	"\\pset recordsep_zero\n"
	"SELECT format('--table=\"%s\".%s', replace(nspname, '\"', '\"\"'),\n"
	" string_agg('\"' || replace(relname, '\"', '\"\"') || '\"', '|'))\n"
	" FROM (SELECT nspname, relname, row_number() OVER () / 200 AS part FROM pg_class c\n"
	" JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = ANY (:'tables')) t GROUP BY nspname, part;\n";

/* A view depends on the table through its rule, which is internal to it. */
static const char dependents[] =
	"WITH RECURSIVE own (class, id) AS (SELECT 'pg_class'::regclass::oid, :'id'::oid\n"
	" UNION SELECT classid, objid FROM own JOIN pg_depend ON (refclassid, refobjid) = (class, id)\n"
	" WHERE deptype IN ('a', 'i', 'P', 'S')),\n"
	"gone (class, id, sub, named) AS (SELECT class, id, 0, false FROM own\n"
	" UNION SELECT coalesce(i.refclassid, d.classid), coalesce(i.refobjid, d.objid),\n"
	" coalesce(i.refobjsubid, d.objsubid), d.deptype = 'n'\n"
	" FROM gone JOIN pg_depend d ON (d.refclassid, d.refobjid) = (class, id) AND sub IN (0, d.refobjsubid)\n"
	" LEFT JOIN pg_depend i ON (i.classid, i.objid, i.objsubid) = (d.classid, d.objid, d.objsubid)\n"
	" AND i.deptype = 'i' AND d.deptype = 'n')\n"
	"SELECT CASE WHEN :comments THEN regexp_replace('-- Not restored: ' || what || coalesce(E'\\n' || how, ''),\n"
	" '[\\r\\n]', E'\\n--   ', 'g') ELSE translate(what, E'\\r\\n', '  ') END\n"
	" FROM (SELECT DISTINCT pg_describe_object(class, id, sub) AS what, CASE class::regclass::text\n"
	" WHEN 'pg_class' THEN (SELECT format(E'CREATE %sVIEW %s%s AS%s\\nALTER TABLE %2$s OWNER TO %5$s;%s',\n"
	" CASE relkind WHEN 'm' THEN 'MATERIALIZED ' END, id::regclass,\n"
	" (SELECT ' WITH (' || string_agg(format('%I = %L', option_name, option_value), ', ') || ')'\n"
	" FROM pg_options_to_table(reloptions)), pg_get_viewdef(id), relowner::regrole,\n"
	" (SELECT string_agg(format(E'\\nGRANT %s%s ON %s TO %s%s;', privilege_type, attribute, id::regclass,\n"
	" CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,\n"
	" CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), '')\n"
	" FROM (SELECT '', relacl UNION ALL SELECT format(' (%I)', attname), attacl FROM pg_attribute\n"
	" WHERE attrelid = id) a (attribute, acl), aclexplode(acl) WHERE grantee <> relowner))\n"
	" FROM pg_class WHERE oid = id AND relkind IN ('v', 'm'))\n"
	" WHEN 'pg_constraint' THEN (SELECT format('ALTER TABLE %s ADD CONSTRAINT %I %s;', conrelid::regclass, conname,\n"
	" pg_get_constraintdef(id)) FROM pg_constraint WHERE oid = id AND conrelid <> 0) END AS how\n"
	" FROM gone WHERE named AND (class, id) NOT IN (TABLE own)) t ORDER BY what;\n";

static const char relations[] =
	"SELECT format('INSERT INTO pg_temp.haops_table VALUES (%L, %L, %L, %L);', :'id'::oid::regclass, :'truncated',\n"
	" pg_get_userbyid(relowner), :'lsn') FROM pg_class\n"
	" WHERE oid = coalesce(pg_partition_root(:'id'::oid), :'id'::oid);\n"
	"SELECT format('INSERT INTO pg_temp.haops_relation VALUES (%L, %L);', oid::regclass, pg_get_userbyid(relowner))\n"
	" FROM pg_class WHERE oid = ANY (:'relations');\n"
	"WITH used (kind, name, privilege, attribute, schema) AS (\n"
	" SELECT 'schema', nspname::text, 'CREATE', NULL::name, n.oid FROM pg_class c\n"
	" JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = ANY (:'tables') AND NOT :truncated\n"
	" UNION SELECT 'table', oid::regclass::text, unnest('{SELECT,INSERT}'::text[]), NULL, relnamespace\n"
	" FROM pg_class WHERE oid = :'id'::oid AND :truncated\n"
	" UNION SELECT 'tablespace', spcname, 'CREATE', NULL, NULL FROM pg_class c\n"
	" JOIN pg_tablespace t ON t.oid = reltablespace WHERE NOT :truncated AND (c.oid = ANY (:'tables')\n"
	" OR c.oid IN (SELECT indexrelid FROM pg_index WHERE indrelid = ANY (:'tables')))\n"
	" UNION SELECT 'column', confrelid::regclass::text, 'REFERENCES', attname, relnamespace FROM pg_constraint\n"
	" JOIN pg_attribute ON attrelid = confrelid AND attnum = ANY (confkey) JOIN pg_class c ON c.oid = confrelid\n"
	" WHERE conrelid = ANY (:'tables') AND conparentid = 0 AND NOT :truncated\n"
	" UNION SELECT 'function', tgfoid::regprocedure::text, 'EXECUTE', NULL, pronamespace FROM pg_trigger\n"
	" JOIN pg_proc p ON p.oid = tgfoid WHERE tgrelid = ANY (:'tables') AND NOT tgisinternal AND NOT :truncated)\n"
	"SELECT format(:'step', 'loan', 'true', privilege || CASE WHEN kind = 'column'\n"
	" THEN format(' (%I) ON %s', attribute, name) WHEN kind IN ('table', 'function')\n"
	" THEN format(' ON %s %s', upper(kind), name) ELSE format(' ON %s %I', upper(kind), name) END,\n"
	" format('has_%s_privilege($1, %L, %s%L)', kind, name, quote_literal(attribute) || ', ', privilege))\n"
	" FROM (TABLE used UNION SELECT 'schema', nspname, 'USAGE', NULL, NULL FROM pg_namespace\n"
	" WHERE oid IN (SELECT schema FROM used)) loans ORDER BY kind <> 'schema';\n";

/* pg_dump --table omits the schema, statistics and publications, and may grant as other roles than the owner. */
static const char additions[] =
	"SELECT format(:'step', 'schema', 'false', format('CREATE SCHEMA %I AUTHORIZATION %s;'\n"
	" ' SELECT pg_temp.haops_revoke_defaults(%1$L);', nspname,\n"
	" nspowner::regrole) || coalesce((SELECT string_agg(format(' GRANT %s ON SCHEMA %I TO %s%s;', privilege_type,\n"
	" nspname, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,\n"
	" CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), '') FROM aclexplode(nspacl)), ''),\n"
	" format('to_regnamespace(%L) IS NOT NULL', oid::regnamespace))\n"
	" FROM pg_namespace WHERE oid IN (SELECT relnamespace FROM pg_class WHERE oid = ANY (:'tables'));\n"
	"SELECT format(:'step', 'constraints', 'true', pg_get_statisticsobjdef(oid), NULL) FROM pg_statistic_ext\n"
	" WHERE stxrelid = ANY (:'tables');\n"
	"SELECT format(:'step', 'ownership', 'false', format('ALTER TABLE %s OWNER TO %s', oid::regclass,\n"
	" relowner::regrole), NULL) FROM pg_class WHERE oid = ANY (:'tables');\n"
	"SELECT format(:'step', 'ownership', 'false', format('REVOKE ALL ON %s FROM %s', oid::regclass,\n"
	" relowner::regrole), NULL) FROM pg_class WHERE oid = ANY (:'relations') AND relacl IS NOT NULL;\n"
	"SELECT format(:'step', 'ownership', 'true', format('GRANT %s ON %s TO %s%s',\n"
	" string_agg(privilege_type || attribute, ', '), id::regclass,\n"
	" CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,\n"
	" CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), NULL)\n"
	" FROM (SELECT oid, '', relacl FROM pg_class UNION ALL SELECT attrelid, format(' (%I)', attname), attacl\n"
	" FROM pg_attribute WHERE NOT attisdropped) t (id, attribute, acl), aclexplode(acl)\n"
	" WHERE id = ANY (:'relations') GROUP BY id, grantee, is_grantable;\n"
	"SELECT format(:'step', 'publications', 'true', format('ALTER PUBLICATION %I ADD TABLE ONLY %s%s%s', pubname,\n"
	" prrelid::regclass, (SELECT ' (' || string_agg(quote_ident(attname), ', ') || ')' FROM pg_attribute\n"
	" WHERE attrelid = prrelid AND attnum = ANY (prattrs)),\n"
	" ' WHERE (' || pg_get_expr(prqual, prrelid) || ')'), NULL)\n"
	" FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE prrelid = ANY (:'tables');\n"
	"SELECT format(:'step', 'publications', 'false', format(:'warn', format(\n"
	" 'publication %I no longer includes the schema %s, so changes to the table are not published', pubname,\n"
	" pnnspid::regnamespace)), format('EXISTS (SELECT FROM pg_publication_namespace JOIN pg_publication p'\n"
	" ' ON p.oid = pnpubid WHERE pubname = %L AND pnnspid = %L::regnamespace)', pubname, pnnspid::regnamespace))\n"
	" FROM pg_publication_namespace JOIN pg_publication p ON p.oid = pnpubid\n"
	" WHERE pnnspid IN (SELECT relnamespace FROM pg_class WHERE oid = ANY (:'tables'));\n"
	"SELECT DISTINCT format(:'step', 'publications', 'false', format(:'warn', format(\n"
	" 'the table is no longer in subscription %I; empty it, and run ALTER SUBSCRIPTION %1$I REFRESH PUBLICATION',\n"
	" subname)), NULL) FROM pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid\n"
	" WHERE srrelid = ANY (:'tables');\n";

/*
 * After a TRUNCATE a sequence is only ever moved forward. Values of types that are not built in wait as text, because
 * their input can run the checks of a domain.
 */
static const char rows[] =
	"SELECT format('SELECT format(%L, %L, %L, format(%L, %L, last_value, is_called::text, %L, %s), NULL) FROM %s%s',\n"
	" :'step', 'constraints', :'truncated', CASE WHEN :truncated\n"
	" THEN 'SELECT setval(%1$L, %2$s, %3$s) FROM %4$s WHERE last_value::numeric * %5$s <= %2$s::numeric * %5$s'\n"
	" ELSE 'SELECT setval(%L, %s, %s)' END, seqrelid::regclass, seqrelid::regclass, sign(seqincrement),\n"
	" seqrelid::regclass, CASE WHEN :truncated THEN ' WHERE is_called' END)\n"
	" FROM pg_sequence WHERE seqrelid = ANY (:'sequences') \\gexec\n"
	"SELECT format(:'step', 'definition', 'false', format(:'warn', format(\n"
	" 'column %I had the type %s, so its old values are converted and can lose precision', attname, type)),\n"
	" format('EXISTS (SELECT FROM pg_attribute WHERE attrelid = %L::regclass AND attname = %L'\n"
	" ' AND format_type(atttypid, atttypmod) = %L)', attrelid::regclass, attname, type))\n"
	" FROM pg_attribute, format_type(atttypid, atttypmod) type\n"
	" WHERE :truncated AND attrelid = :'id'::oid AND attnum > 0 AND NOT attisdropped;\n"
	"SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS names,\n"
	" string_agg(format('%I %s', attname, CASE WHEN plain THEN type ELSE 'text' END), ', ' ORDER BY attnum)\n"
	" AS columns,\n"
	" string_agg(quote_ident(attname) || CASE WHEN plain THEN '' ELSE '::' || type END, ', ' ORDER BY attnum)\n"
	" AS casts FROM pg_attribute JOIN pg_type t ON t.oid = atttypid, format_type(atttypid, atttypmod) type,\n"
	" LATERAL (SELECT typnamespace = 'pg_catalog'::regnamespace AND typname !~ '^_?reg' AS plain) p\n"
	" WHERE attrelid = :'id'::oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '' \\gset\n"
	"SELECT format(:'step', 'rows', 'false', format('SET LOCAL search_path TO DEFAULT; INSERT INTO %s (%s)'\n"
	" ' OVERRIDING SYSTEM VALUE SELECT %s FROM pg_temp.haops_rows; SET LOCAL search_path = pg_catalog, pg_temp',\n"
	" oid::regclass, :'names', :'casts'),\n"
	" CASE WHEN :truncated THEN format('(SELECT count(*) FROM pg_temp.haops_rows)'\n"
	" ' BETWEEN 1 AND (SELECT count(*) FROM %1$s%2$s)'\n"
	" ' AND NOT EXISTS (SELECT ROW(%3$s)::text FROM pg_temp.haops_rows'\n"
	" ' EXCEPT ALL SELECT ROW(%3$s)::text FROM %1$s%2$s)', CASE relkind WHEN 'r' THEN 'ONLY ' END, oid::regclass,\n"
	" :'names') END) FROM pg_class WHERE oid = :'id'::oid;\n"
	"SELECT format(E'CREATE TEMP TABLE haops_rows (%s);\\nCOPY pg_temp.haops_rows FROM stdin;', :'columns');\n"
	"SELECT format('COPY %s (%s) TO STDOUT', oid::regclass, :'names') FROM pg_class\n"
	" WHERE relkind <> 'p' AND oid = ANY (:'tables') \\gexec\n"
	"SELECT E'\\\\.';\n";

/* Runs a script. Its output goes to *answer, which is to be freed, or to standard output if that is NULL. */
static bool
run(const Export *export, const char *settings, const char *script, char **answer, HaFault *fault)
{
	HaQuestion question = {.database = export->database, .by_reader = true};
	char *text;
	bool ok;

	if (asprintf(&text, "\\set id %" PRIu32 "\n\\set truncated %s\n\\set lsn " HA_LSN_FORMAT "\n%s%s%s",
				 export->table_oid, export->truncated ? "true" : "false",
				 HA_LSN_ARGS(export->restore->plan->expected_lsn), variables, settings, script) < 0)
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
	bool ok = run(export, "", patterns, &tables, fault) &&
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
	return ok && run(export, "", additions, NULL, fault);
}

/* The file gets their definitions as comments, and the user their names. */
static bool
name_dependents(const Export *export, HaFault *fault)
{
	char *names = NULL;
	char *rest;
	bool ok = run(export, "\\set comments true\n", dependents, NULL, fault) &&
		run(export,
			"\\set comments false\nSELECT CASE :'server' WHEN 'SQL_ASCII' THEN :'server' ELSE 'UTF8' END AS shown"
			" \\gset\n\\encoding :shown\n",
			dependents, &names, fault);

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
	ok = ok && (export.truncated || name_dependents(&export, fault)) && run(&export, "", relations, NULL, fault) &&
		(export.truncated || print_definition(&export, fault)) && run(&export, "", rows, NULL, fault);
	if (!ok)
		return false;
	ha_table_loader_print_tail(stdout);
	return (fflush(stdout) == 0 && !ferror(stdout)) ||
		ha_fault(fault, NULL, "could not write the SQL: %s", strerror(errno));
}
