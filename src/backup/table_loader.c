/*
 * table_loader.c: see table_loader.h.
 */
#include <ctype.h>

#include "backup/table_loader.h"

/* psql reports an \if without its \endif, and so tells of a file that is cut short. */
static const char head[] =
	"\\if true\n"
	"BEGIN;\n"
	"SET LOCAL search_path = pg_catalog, pg_temp;\n"
	"SET LOCAL standard_conforming_strings = on; SET LOCAL client_min_messages = notice;\n"
	"SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = 0;\n"
	"SET LOCAL lc_monetary = 'C'; SET LOCAL array_nulls = on; SET LOCAL xmloption = content;\n"
	"SET LOCAL DateStyle = 'ISO, MDY'; SET LOCAL IntervalStyle = postgres; SET LOCAL extra_float_digits = 3;\n"
	"SET LOCAL row_security = off; SET LOCAL default_tablespace = '';\n"
	"CREATE TEMP TABLE haops_table (name text, truncated boolean, root_owner name, lsn text);\n"
	"CREATE TEMP TABLE haops_relation (name text, owner name);\n"
	"CREATE TEMP TABLE haops_step (phase text, optional boolean, statement text, needless_if text, id serial);\n";

/* Steps call these functions. A new schema gets the default privileges of its creator, which the old one lacked. */
static const char step_functions[] =
	"CREATE FUNCTION pg_temp.haops_warn(words text) RETURNS void LANGUAGE plpgsql\n"
	"AS $$ BEGIN RAISE WARNING '%', words; END $$;\n"
	"GRANT EXECUTE ON FUNCTION pg_temp.haops_warn TO PUBLIC;\n"
	"CREATE FUNCTION pg_temp.haops_revoke_defaults(wanted name) RETURNS void LANGUAGE plpgsql\n"
	"SET search_path = pg_catalog, pg_temp AS $$\n"
	"DECLARE\n"
	"  who text;\n"
	"BEGIN\n"
	"  FOR who IN SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END\n"
	"      FROM pg_namespace, aclexplode(nspacl) WHERE nspname = wanted AND grantee <> nspowner LOOP\n"
	"    EXECUTE format('REVOKE ALL ON SCHEMA %I FROM %s', wanted, who);\n"
	"  END LOOP;\n"
	"END $$;\n";

/* An optional step can depend on objects or rows that have gone since, which must not keep the rows from loading. */
static const char run_phase[] = "CREATE FUNCTION pg_temp.haops_run(wanted text) RETURNS void LANGUAGE plpgsql\n"
								"SET search_path = pg_catalog, pg_temp AS $$\n"
								"DECLARE\n"
								"  step record;\n"
								"  needless boolean;\n"
								"BEGIN\n"
								"  FOR step IN SELECT * FROM pg_temp.haops_step WHERE phase = wanted ORDER BY id LOOP\n"
								"    EXECUTE 'SELECT ' || coalesce(step.needless_if, 'false') INTO needless;\n"
								"    IF needless AND wanted = 'rows' THEN\n"
								"      RAISE 'the table already contains all rows of this file';\n"
								"    ELSIF NOT needless AND NOT step.optional THEN\n"
								"      EXECUTE step.statement;\n"
								"    ELSIF NOT needless THEN\n"
								"      BEGIN\n"
								"        BEGIN\n"
								"          EXECUTE step.statement;\n"
								"        EXCEPTION WHEN foreign_key_violation THEN\n"
								"          EXECUTE regexp_replace(step.statement, ';\\s*$', ' NOT VALID');\n"
								"          RAISE WARNING 'a foreign key was restored as NOT VALID: %', SQLERRM;\n"
								"        END;\n"
								"      EXCEPTION WHEN OTHERS THEN\n"
								"        RAISE WARNING 'a part of the definition was not restored: %', SQLERRM\n"
								"          USING DETAIL = btrim(step.statement, E'\\n');\n"
								"      END;\n"
								"    END IF;\n"
								"  END LOOP;\n"
								"END $$;\n";

/*
 * Subscribers still have the rows of a dropped table. Rows that are loaded while the table is unlogged are not
 * published. The owner's checks and domains may rely on the usual search_path.
 */
static const char as_owner[] =
	"CREATE FUNCTION pg_temp.haops_load() RETURNS boolean LANGUAGE plpgsql\n"
	"SET search_path = pg_catalog, pg_temp AS $$\n"
	"DECLARE\n"
	"  target record;\n"
	"  leaves regclass[];\n"
	"  leaf regclass;\n"
	"  detail text;\n"
	"BEGIN\n"
	"  SELECT * INTO target FROM pg_temp.haops_table;\n"
	"  PERFORM pg_temp.haops_run('definition'::text);\n"
	"  leaves := ARRAY(SELECT c.oid FROM pg_temp.haops_relation r JOIN pg_class c ON c.oid = r.name::regclass\n"
	"    WHERE c.relkind = 'r' AND NOT target.truncated AND EXISTS (SELECT FROM pg_publication));\n"
	"  FOREACH leaf IN ARRAY leaves LOOP\n"
	"    EXECUTE format('ALTER TABLE %s SET UNLOGGED', leaf);\n"
	"  END LOOP;\n"
	"  BEGIN\n"
	"    PERFORM pg_temp.haops_run('rows'::text);\n"
	"  EXCEPTION WHEN unique_violation OR exclusion_violation THEN\n"
	"    GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;\n"
	"    RAISE 'a restored row conflicts with a row that % has now: %', target.name, SQLERRM\n"
	"      USING ERRCODE = SQLSTATE, DETAIL = detail, HINT = format('Nothing was changed. To load the old rows '\n"
	"        'into a separate table, run pg_haops restore with --to %s and without --before-drop. After RESTART '\n"
	"        'IDENTITY, also move the sequence past the old rows with setval().', target.lsn);\n"
	"  END;\n"
	"  FOREACH leaf IN ARRAY leaves LOOP\n"
	"    EXECUTE format('ALTER TABLE %s SET LOGGED', leaf);\n"
	"  END LOOP;\n"
	"  PERFORM pg_temp.haops_run('constraints'::text);\n"
	"  PERFORM pg_temp.haops_run('attach'::text);\n"
	"  RETURN true;\n"
	"END $$;\n"
	"CREATE FUNCTION pg_temp.haops_as_owner(boolean) RETURNS boolean LANGUAGE plpgsql IMMUTABLE\n"
	"AS 'BEGIN RETURN pg_temp.haops_load(); END';\n"
	"CREATE TEMP TABLE haops_owner AS SELECT true AS once;\n"
	"GRANT EXECUTE ON FUNCTION pg_temp.haops_run, pg_temp.haops_load, pg_temp.haops_as_owner TO PUBLIC;\n"
	"GRANT SELECT ON pg_temp.haops_table, pg_temp.haops_relation, pg_temp.haops_step, pg_temp.haops_rows TO PUBLIC;\n";

/* A truncated table may have another owner by now, and it is that owner's code which would run. */
static const char check[] =
	"DO $$\n"
	"DECLARE\n"
	"  target record;\n"
	"  item record;\n"
	"  actor regrole;\n"
	"  tree regclass[];\n"
	"  needless boolean;\n"
	"  undo text[] := '{}';\n"
	"  command text;\n"
	"  lent_schemas oid[];\n"
	"  old_objects text[];\n"
	"BEGIN\n"
	"  SELECT * INTO target FROM pg_temp.haops_table;\n"
	"  IF target.truncated THEN\n"
	"    IF NOT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass(target.name) AND relkind IN ('r', 'p')) THEN\n"
	"      RAISE 'the truncated table % no longer exists', target.name;\n"
	"    END IF;\n"
	"    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', target.name);\n"
	"    tree := ARRAY(SELECT target.name::regclass UNION SELECT relid FROM pg_partition_tree(target.name));\n"
	"    DELETE FROM pg_temp.haops_relation;\n"
	"    INSERT INTO pg_temp.haops_relation\n"
	"      SELECT oid::regclass, pg_get_userbyid(relowner) FROM pg_class WHERE oid = ANY (tree);\n"
	"    SELECT relowner INTO actor FROM pg_class\n"
	"      WHERE oid = coalesce(pg_partition_root(target.name), target.name::regclass);\n"
	"    FOR item IN SELECT p.pubname FROM pg_publication p JOIN pg_publication_tables t USING (pubname),\n"
	"        LATERAL (SELECT c.oid::regclass AS id FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace\n"
	"          WHERE nspname = schemaname AND relname = tablename) published\n"
	"        WHERE pubinsert AND (id = ANY (tree) AND NOT pubtruncate OR id <> target.name::regclass\n"
	"          AND id IN (SELECT pg_partition_ancestors(target.name))) LOOP\n"
	"      RAISE 'publication \"%\" did not publish the TRUNCATE, so subscribers would get the rows twice',\n"
	"        item.pubname USING HINT = 'Remove the table from the publication while you load this file.';\n"
	"    END LOOP;\n"
	"  ELSE\n"
	"    FOR item IN SELECT name FROM pg_temp.haops_relation WHERE to_regclass(name) IS NOT NULL\n"
	"        ORDER BY name <> target.name LOOP\n"
	"      RAISE 'relation % already exists', item.name USING ERRCODE = 'duplicate_table',\n"
	"        HINT = 'Nothing was changed. Move it away with ALTER TABLE ... SET SCHEMA, and load this file again.';\n"
	"    END LOOP;\n"
	"    actor := quote_ident(target.root_owner)::regrole;\n"
	"  END IF;\n"
	"  IF (SELECT rolsuper FROM pg_roles WHERE oid = actor) THEN\n"
	"    FOR item IN SELECT name FROM pg_temp.haops_relation JOIN pg_roles ON rolname = owner\n"
	"        WHERE NOT rolsuper LOOP\n"
	"      RAISE 'code of the owner of partition % would run as the superuser who owns its table', item.name\n"
	"        USING HINT = format('Run pg_haops restore with --to %s and without --before-drop.', target.lsn);\n"
	"    END LOOP;\n"
	"  END IF;\n";

/* Triggers and rules have seen these rows before, and must neither change them nor repeat their effects. */
static const char prepare[] =
	"  PERFORM pg_temp.haops_run('schema'::text);\n"
	"  lent_schemas := ARRAY(SELECT oid FROM pg_namespace WHERE NOT has_schema_privilege(actor, oid, 'CREATE')\n"
	"    AND NOT target.truncated AND nspname IN (SELECT (parse_ident(name))[1] FROM pg_temp.haops_relation));\n"
	"  old_objects := ARRAY(SELECT classid || '/' || objid FROM pg_depend\n"
	"    WHERE refclassid = 'pg_namespace'::regclass AND refobjid = ANY (lent_schemas));\n"
	"  FOR item IN SELECT * FROM pg_temp.haops_step WHERE phase = 'loan' ORDER BY id LOOP\n"
	"    BEGIN\n"
	"      EXECUTE 'SELECT ' || item.needless_if INTO needless USING actor::oid;\n"
	"      CONTINUE WHEN needless;\n"
	"      EXECUTE format('GRANT %s TO %s', item.statement, actor);\n"
	"      undo := format('REVOKE %s FROM %s', item.statement, actor) || undo;\n"
	"    EXCEPTION WHEN syntax_error_or_access_rule_violation OR invalid_schema_name THEN\n"
	"      NULL; -- The step that needs the object will report it.\n"
	"    END;\n"
	"  END LOOP;\n"
	"  FOR item IN SELECT id, format('DISABLE %s', what) AS off, format('ENABLE %s %s',\n"
	"        CASE state WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END, what) AS back\n"
	"      FROM (SELECT tgrelid, format('TRIGGER %I', tgname), tgenabled FROM pg_trigger WHERE NOT tgisinternal\n"
	"        UNION ALL SELECT ev_class, format('RULE %I', rulename), ev_enabled FROM pg_rewrite) t (id, what, state)\n"
	"      WHERE id = ANY (tree) AND state <> 'D'\n"
	"      UNION ALL SELECT oid, 'NO FORCE ROW LEVEL SECURITY', 'FORCE ROW LEVEL SECURITY' FROM pg_class\n"
	"      WHERE oid = ANY (tree) AND relforcerowsecurity LOOP\n"
	"    EXECUTE format('ALTER TABLE ONLY %s %s', item.id::regclass, item.off);\n"
	"    undo := format('ALTER TABLE ONLY %s %s', item.id::regclass, item.back) || undo;\n"
	"  END LOOP;\n";

/* Tables that reference each other cannot be filled one after the other while their foreign keys are checked. */
static const char break_cycles[] =
	"  FOR item IN WITH RECURSIVE referencing (id) AS (SELECT unnest(tree)::oid\n"
	"        UNION SELECT conrelid FROM referencing JOIN pg_constraint ON confrelid = id)\n"
	"      SELECT conname, convalidated, pg_get_constraintdef(c.oid) AS definition FROM pg_constraint c\n"
	"      JOIN pg_class t ON t.oid = conrelid WHERE conrelid = ANY (tree) AND relkind = 'r' AND NOT relispartition\n"
	"      AND conparentid = 0 AND confrelid <> conrelid AND confrelid IN (TABLE referencing) LOOP\n"
	"    EXECUTE format('ALTER TABLE %s DROP CONSTRAINT %I', target.name, item.conname);\n"
	"    undo := undo || format('ALTER TABLE %s ADD CONSTRAINT %I %s%s', target.name, item.conname, item.definition,\n"
	"      CASE WHEN item.convalidated THEN ' NOT VALID' END);\n"
	"    RAISE WARNING 'foreign key \"%\" is now NOT VALID, because it is part of a cycle', item.conname\n"
	"      USING HINT = format('When all its tables are restored, run ALTER TABLE %s VALIDATE CONSTRAINT %I.',\n"
	"        target.name, item.conname);\n"
	"  END LOOP;\n";

/*
 * CREATE INDEX evaluates its expression as the table's owner, in a security-restricted operation. Code in it cannot
 * change the role, and cannot leave settings, cursors or deferred triggers for the rest of the transaction.
 */
static const char load[] =
	"  SET CONSTRAINTS ALL IMMEDIATE;\n"
	"  EXECUTE format('ALTER TABLE pg_temp.haops_owner OWNER TO %s', actor);\n"
	"  CREATE INDEX ON pg_temp.haops_owner (pg_temp.haops_as_owner(once));\n"
	"  FOREACH command IN ARRAY undo LOOP\n"
	"    EXECUTE command;\n"
	"  END LOOP;\n"
	"  FOR item IN SELECT pg_describe_object(classid, objid, 0) AS what FROM pg_depend\n"
	"      WHERE refclassid = 'pg_namespace'::regclass AND refobjid = ANY (lent_schemas)\n"
	"      AND classid || '/' || objid NOT IN (SELECT unnest(old_objects))\n"
	"      AND classid <> 'pg_statistic_ext'::regclass\n"
	"      AND (classid <> 'pg_class'::regclass OR objid NOT IN (SELECT name::regclass FROM pg_temp.haops_relation))\n"
	"      AND (classid, objid) IN (SELECT classid, objid FROM pg_shdepend WHERE refobjid = actor) LOOP\n"
	"    RAISE 'code of the table''s owner has created %, which its privileges do not allow', item.what;\n"
	"  END LOOP;\n"
	"  FOR item IN SELECT DISTINCT r.name, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS who\n"
	"      FROM pg_temp.haops_relation r JOIN pg_class c ON c.oid = r.name::regclass, aclexplode(relacl)\n"
	"      WHERE NOT target.truncated AND grantee <> relowner LOOP\n"
	"    EXECUTE format('REVOKE ALL ON %s FROM %s', item.name, item.who); -- These came from default privileges.\n"
	"  END LOOP;\n"
	"  PERFORM pg_temp.haops_run('ownership'::text);\n"
	"  PERFORM pg_temp.haops_run('publications'::text);\n"
	"  FOR item IN SELECT DISTINCT pubname FROM pg_publication_tables WHERE NOT target.truncated\n"
	"      AND format('%I.%I', schemaname, tablename) IN (SELECT name FROM pg_temp.haops_relation\n"
	"        UNION SELECT pg_partition_ancestors(target.name)::text) LOOP\n"
	"    RAISE WARNING 'the restored rows were not sent to the subscribers of publication \"%\"', item.pubname\n"
	"      USING DETAIL = 'DROP TABLE is not replicated, so subscribers still have them.',\n"
	"      HINT = 'Empty the table on a subscriber before REFRESH PUBLICATION copies it again.';\n"
	"  END LOOP;\n"
	"  RAISE NOTICE 'restored % rows into % in database %', (SELECT count(*) FROM pg_temp.haops_rows), target.name,\n"
	"    current_database();\n"
	"END $$;\n"
	"DISCARD TEMP;\n"
	"\\endif\n"
	"COMMIT;\n";

/* The name of the database is percent-encoded, so that psql sees no quote, backslash or line end in it. */
void
ha_table_loader_print_head(FILE *out, const char *database, const char *encoding)
{
	fputs("-- This file of pg_haops restore --before-drop is for psql. It loads in one transaction.\n"
		  "\\set ON_ERROR_STOP on\n\\set AUTOCOMMIT on\n\\set QUIET on\n\\set SHOW_CONTEXT never\n"
		  "\\connect -reuse-previous=on postgresql:///",
		  out);
	for (const unsigned char *c = (const unsigned char *) database; *c != '\0'; c++)
		fprintf(out, *c < 0x80 && (isalnum(*c) || *c == '_') ? "%c" : "%%%02X", *c);
	fprintf(out, "\nSET client_encoding = '%s';\n%s", encoding, head);
}

void
ha_table_loader_print_tail(FILE *out)
{
	fprintf(out, "RESET client_encoding;\n%s%s%s%s%s%s%s", step_functions, run_phase, as_owner, check, prepare,
			break_cycles, load);
}
