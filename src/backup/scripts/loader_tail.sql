-- The loader of table_loader.h ends with this, after rows/scripts/run_as.sql. A superuser may run it.

-- Steps call these functions. A new schema gets the default privileges of its creator, which the old one lacked.
CREATE FUNCTION pg_temp.haops_warn(words text) RETURNS void LANGUAGE plpgsql
AS $$ BEGIN RAISE WARNING '%', words; END $$;
GRANT EXECUTE ON FUNCTION pg_temp.haops_warn TO PUBLIC;
CREATE FUNCTION pg_temp.haops_revoke_defaults(wanted name) RETURNS void LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  who text;
BEGIN
  FOR who IN SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
      FROM pg_namespace, aclexplode(nspacl) WHERE nspname = wanted AND grantee <> nspowner LOOP
    EXECUTE format('REVOKE ALL ON SCHEMA %I FROM %s', wanted, who);
  END LOOP;
END $$;

-- An optional step can depend on objects or rows that have gone since, which must not keep the rows from loading.
CREATE FUNCTION pg_temp.haops_run(wanted text) RETURNS void LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  step record;
  needless boolean;
BEGIN
  FOR step IN SELECT * FROM pg_temp.haops_step WHERE phase = wanted ORDER BY id LOOP
    EXECUTE 'SELECT ' || coalesce(step.needless_if, 'false') INTO needless;
    IF needless AND wanted = 'rows' THEN
      RAISE 'the table already contains all rows of this file';
    ELSIF NOT needless AND NOT step.optional THEN
      EXECUTE step.statement;
    ELSIF NOT needless THEN
      BEGIN
        BEGIN
          EXECUTE step.statement;
        EXCEPTION WHEN foreign_key_violation THEN
          EXECUTE regexp_replace(step.statement, ';\s*$', ' NOT VALID');
          RAISE WARNING 'a foreign key was restored as NOT VALID: %', SQLERRM;
        END;
      EXCEPTION WHEN OTHERS THEN
        RAISE WARNING 'a part of the definition was not restored: %', SQLERRM
          USING DETAIL = btrim(step.statement, E'\n');
      END;
    END IF;
  END LOOP;
END $$;

-- Subscribers still have the rows of a dropped table. Rows that are loaded while the table is unlogged are not
-- published. The owner's checks and domains may rely on the usual search_path.
CREATE FUNCTION pg_temp.haops_load() RETURNS void LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  target record;
  leaves regclass[];
  leaf regclass;
  detail text;
BEGIN
  SELECT * INTO target FROM pg_temp.haops_table;
  PERFORM pg_temp.haops_run('definition'::text);
  leaves := ARRAY(SELECT c.oid FROM pg_temp.haops_relation r JOIN pg_class c ON c.oid = r.name::regclass
    WHERE c.relkind = 'r' AND NOT target.truncated AND EXISTS (SELECT FROM pg_publication));
  FOREACH leaf IN ARRAY leaves LOOP
    EXECUTE format('ALTER TABLE %s SET UNLOGGED', leaf);
  END LOOP;
  BEGIN
    PERFORM pg_temp.haops_run('rows'::text);
  EXCEPTION WHEN unique_violation OR exclusion_violation THEN
    GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
    RAISE 'a restored row conflicts with a row that % has now: %', target.name, SQLERRM
      USING ERRCODE = SQLSTATE, DETAIL = detail, HINT = format('Nothing was changed. To load the old rows '
        'into a separate table, run pg_haops restore with --to %s and without --before-drop. After RESTART '
        'IDENTITY, also move the sequence past the old rows with setval().', target.lsn);
  END;
  FOREACH leaf IN ARRAY leaves LOOP
    EXECUTE format('ALTER TABLE %s SET LOGGED', leaf);
  END LOOP;
  PERFORM pg_temp.haops_run('constraints'::text);
  PERFORM pg_temp.haops_run('attach'::text);
END $$;
GRANT EXECUTE ON FUNCTION pg_temp.haops_run, pg_temp.haops_load TO PUBLIC;
GRANT SELECT ON pg_temp.haops_table, pg_temp.haops_relation, pg_temp.haops_step, pg_temp.haops_rows TO PUBLIC;

-- A truncated table may have another owner by now, and it is that owner's code which would run.
DO $$
DECLARE
  target record;
  item record;
  actor regrole;
  tree regclass[];
  needless boolean;
  undo text[] := '{}';
  command text;
  lent_schemas oid[];
  old_objects text[];
BEGIN
  SELECT * INTO target FROM pg_temp.haops_table;
  IF target.truncated THEN
    IF NOT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass(target.name) AND relkind IN ('r', 'p')) THEN
      RAISE 'the truncated table % no longer exists', target.name;
    END IF;
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', target.name);
    tree := ARRAY(SELECT target.name::regclass UNION SELECT relid FROM pg_partition_tree(target.name));
    DELETE FROM pg_temp.haops_relation;
    INSERT INTO pg_temp.haops_relation
      SELECT oid::regclass, pg_get_userbyid(relowner) FROM pg_class WHERE oid = ANY (tree);
    SELECT relowner INTO actor FROM pg_class
      WHERE oid = coalesce(pg_partition_root(target.name), target.name::regclass);
    FOR item IN SELECT p.pubname FROM pg_publication p JOIN pg_publication_tables t USING (pubname),
        LATERAL (SELECT c.oid::regclass AS id FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
          WHERE nspname = schemaname AND relname = tablename) published
        WHERE pubinsert AND (id = ANY (tree) AND NOT pubtruncate OR id <> target.name::regclass
          AND id IN (SELECT pg_partition_ancestors(target.name))) LOOP
      RAISE 'publication "%" did not publish the TRUNCATE, so subscribers would get the rows twice',
        item.pubname USING HINT = 'Remove the table from the publication while you load this file.';
    END LOOP;
  ELSE
    FOR item IN SELECT name FROM pg_temp.haops_relation WHERE to_regclass(name) IS NOT NULL
        ORDER BY name <> target.name LOOP
      RAISE 'relation % already exists', item.name USING ERRCODE = 'duplicate_table',
        HINT = 'Nothing was changed. Move it away with ALTER TABLE ... SET SCHEMA, and load this file again.';
    END LOOP;
    actor := quote_ident(target.root_owner)::regrole;
  END IF;
  PERFORM pg_temp.haops_check_partition(actor, name, r.oid,
      format('Run pg_haops restore with --to %s and without --before-drop.', target.lsn))
    FROM pg_temp.haops_relation JOIN pg_roles r ON rolname = owner;

-- Triggers and rules have seen these rows before, and must neither change them nor repeat their effects.
  PERFORM pg_temp.haops_run('schema'::text);
  lent_schemas := ARRAY(SELECT oid FROM pg_namespace WHERE NOT has_schema_privilege(actor, oid, 'CREATE')
    AND NOT target.truncated AND nspname IN (SELECT (parse_ident(name))[1] FROM pg_temp.haops_relation));
  old_objects := ARRAY(SELECT classid || '/' || objid FROM pg_depend
    WHERE refclassid = 'pg_namespace'::regclass AND refobjid = ANY (lent_schemas));
  FOR item IN SELECT * FROM pg_temp.haops_step WHERE phase = 'loan' ORDER BY id LOOP
    BEGIN
      EXECUTE 'SELECT ' || item.needless_if INTO needless USING actor::oid;
      CONTINUE WHEN needless;
      EXECUTE format('GRANT %s TO %s', item.statement, actor);
      undo := format('REVOKE %s FROM %s', item.statement, actor) || undo;
    EXCEPTION WHEN syntax_error_or_access_rule_violation OR invalid_schema_name THEN
      NULL; -- The step that needs the object will report it.
    END;
  END LOOP;
  FOR item IN SELECT id, format('DISABLE %s', what) AS off, format('ENABLE %s %s',
        CASE state WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END, what) AS back
      FROM (SELECT tgrelid, format('TRIGGER %I', tgname), tgenabled FROM pg_trigger WHERE NOT tgisinternal
        UNION ALL SELECT ev_class, format('RULE %I', rulename), ev_enabled FROM pg_rewrite) t (id, what, state)
      WHERE id = ANY (tree) AND state <> 'D'
      UNION ALL SELECT oid, 'NO FORCE ROW LEVEL SECURITY', 'FORCE ROW LEVEL SECURITY' FROM pg_class
      WHERE oid = ANY (tree) AND relforcerowsecurity LOOP
    EXECUTE format('ALTER TABLE ONLY %s %s', item.id::regclass, item.off);
    undo := format('ALTER TABLE ONLY %s %s', item.id::regclass, item.back) || undo;
  END LOOP;

-- Tables that reference each other cannot be filled one after the other while their foreign keys are checked.
  FOR item IN WITH RECURSIVE referencing (id) AS (SELECT unnest(tree)::oid
        UNION SELECT conrelid FROM referencing JOIN pg_constraint ON confrelid = id)
      SELECT conname, convalidated, pg_get_constraintdef(c.oid) AS definition FROM pg_constraint c
      JOIN pg_class t ON t.oid = conrelid WHERE conrelid = ANY (tree) AND relkind = 'r' AND NOT relispartition
      AND conparentid = 0 AND confrelid <> conrelid AND confrelid IN (TABLE referencing) LOOP
    EXECUTE format('ALTER TABLE %s DROP CONSTRAINT %I', target.name, item.conname);
    undo := undo || format('ALTER TABLE %s ADD CONSTRAINT %I %s%s', target.name, item.conname, item.definition,
      CASE WHEN item.convalidated THEN ' NOT VALID' END);
    RAISE WARNING 'foreign key "%" is now NOT VALID, because it is part of a cycle', item.conname
      USING HINT = format('When all its tables are restored, run ALTER TABLE %s VALIDATE CONSTRAINT %I.',
        target.name, item.conname);
  END LOOP;

-- A deferred check would run the owner's code at the commit, as the user who loads the file.
  SET CONSTRAINTS ALL IMMEDIATE;
  PERFORM pg_temp.haops_run_as(actor, 'SELECT pg_temp.haops_load()');
  FOREACH command IN ARRAY undo LOOP
    EXECUTE command;
  END LOOP;
  FOR item IN SELECT pg_describe_object(classid, objid, 0) AS what FROM pg_depend
      WHERE refclassid = 'pg_namespace'::regclass AND refobjid = ANY (lent_schemas)
      AND classid || '/' || objid NOT IN (SELECT unnest(old_objects))
      AND classid <> 'pg_statistic_ext'::regclass
      AND (classid <> 'pg_class'::regclass OR objid NOT IN (SELECT name::regclass FROM pg_temp.haops_relation))
      AND (classid, objid) IN (SELECT classid, objid FROM pg_shdepend WHERE refobjid = actor) LOOP
    RAISE 'code of the table''s owner has created %, which its privileges do not allow', item.what;
  END LOOP;
  FOR item IN SELECT DISTINCT r.name, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS who
      FROM pg_temp.haops_relation r JOIN pg_class c ON c.oid = r.name::regclass, aclexplode(relacl)
      WHERE NOT target.truncated AND grantee <> relowner LOOP
    EXECUTE format('REVOKE ALL ON %s FROM %s', item.name, item.who); -- These came from default privileges.
  END LOOP;
  PERFORM pg_temp.haops_run('ownership'::text);
  PERFORM pg_temp.haops_run('publications'::text);
  FOR item IN SELECT DISTINCT pubname FROM pg_publication_tables WHERE NOT target.truncated
      AND format('%I.%I', schemaname, tablename) IN (SELECT name FROM pg_temp.haops_relation
        UNION SELECT pg_partition_ancestors(target.name)::text) LOOP
    RAISE WARNING 'the restored rows were not sent to the subscribers of publication "%"', item.pubname
      USING DETAIL = 'DROP TABLE is not replicated, so subscribers still have them.',
      HINT = 'Empty the table on a subscriber before REFRESH PUBLICATION copies it again.';
  END LOOP;
  RAISE NOTICE 'restored % rows into % in database %', (SELECT count(*) FROM pg_temp.haops_rows), target.name,
    current_database();
END $$;
DISCARD TEMP;
\endif
COMMIT;
