-- Each statement on a user's table runs as that table's owner (run_as.sql). The superuser only works on temporary
-- tables of its own, which hold nothing but text.
CREATE TEMP TABLE haops_taken (id regclass, is_exclusive boolean, back text);

-- This function writes the characters that the client's encoding lacks as their bytes, as in E'\xF0\x9F\x98\x80'.
CREATE FUNCTION pg_temp.haops_escape(value text) RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
  PERFORM convert_to(value, pg_client_encoding());
  RETURN value;
EXCEPTION WHEN untranslatable_character OR character_not_in_repertoire THEN
  IF length(value) = 1 THEN
    RETURN regexp_replace(upper(encode(convert_to(value, getdatabaseencoding()), 'hex')), '..', '\\x\&', 'g');
  END IF;
  RETURN pg_temp.haops_escape(left(value, length(value) / 2))
    || pg_temp.haops_escape(right(value, -(length(value) / 2)));
END $$;
CREATE FUNCTION pg_temp.haops_readable(value text) RETURNS text STABLE RETURN CASE
  WHEN value IS NULL OR pg_client_encoding() = getdatabaseencoding() OR value !~ '[^\x01-\x7F]' THEN value
  ELSE pg_temp.haops_escape(value) END;

CREATE FUNCTION pg_temp.haops_advice() RETURNS text STABLE
RETURN (SELECT 'Nothing was changed in this database, or in those that follow in the file. ' || CASE WHEN is_redo
    THEN 'If a migration was lost, repeat it first. Otherwise make' ELSE 'Make' END
  || ' the table as it was after the commits that the summary names, or delete its section from the file, from the'
  ' comment with its name to the line \.' FROM pg_temp.haops_file);

CREATE FUNCTION pg_temp.haops_as_owner(target regclass, statement text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  actor oid := (SELECT relowner FROM pg_class WHERE oid = target);
BEGIN
  PERFORM pg_temp.haops_run_as(actor, statement);
EXCEPTION WHEN insufficient_privilege OR object_not_in_prerequisite_state THEN
  RAISE 'could not use table % as its owner %: %', target, actor::regrole, SQLERRM USING ERRCODE = SQLSTATE,
    HINT = 'Nothing was changed in this database. Remove the cause, or delete the section of this table from the file.';
WHEN data_exception OR duplicate_column OR duplicate_table OR duplicate_object THEN
  RAISE 'the file does not fit table %: %', target, SQLERRM USING ERRCODE = SQLSTATE, HINT = pg_temp.haops_advice();
END $$;

-- Tables that inherit from a table have sections of their own, whereas partitions belong to their table.
CREATE FUNCTION pg_temp.haops_only(target regclass) RETURNS text LANGUAGE sql
AS $$ SELECT concat(CASE relkind WHEN 'r' THEN 'ONLY ' END, target) FROM pg_class WHERE oid = target $$;
CREATE FUNCTION pg_temp.haops_tree(target regclass) RETURNS SETOF regclass LANGUAGE sql
AS $$ SELECT target UNION SELECT relid FROM pg_partition_tree(target) $$;

-- This function prepares a table to be read or written. The replica role stops most triggers and rules; the others are
-- turned off here. It would also stop the triggers that check deferrable keys, so those are turned on.
CREATE FUNCTION pg_temp.haops_take(target regclass, is_written boolean, is_exclusive boolean) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
  item record;
BEGIN
  IF target IN (SELECT id FROM pg_temp.haops_taken) THEN
    RETURN;
  END IF;
  EXECUTE format('LOCK TABLE %s IN %s MODE', pg_temp.haops_only(target),
    CASE WHEN is_exclusive THEN 'EXCLUSIVE' ELSE 'ROW SHARE' END);
  INSERT INTO pg_temp.haops_taken VALUES (target, is_exclusive, NULL);
  PERFORM pg_temp.haops_check_partition(r.relowner, t.id::text, p.relowner,
      'Nothing was changed in this database. Set the same owner for the table and its partitions.')
    FROM pg_temp.haops_tree(target) t (id), pg_class p, pg_class r WHERE p.oid = t.id AND r.oid = target;
  FOR item IN SELECT id, format(CASE state WHEN 'O' THEN 'ENABLE ALWAYS %s' ELSE 'DISABLE %s' END, what) AS action,
        format('ENABLE %s %s', CASE state WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END, what) AS back
      FROM (SELECT tgrelid, format('TRIGGER %I', tgname), tgenabled, tgfoid = 'unique_key_recheck'::regproc
          FROM pg_trigger
        UNION ALL SELECT ev_class, format('RULE %I', rulename), ev_enabled, false
          FROM pg_rewrite) t (id, what, state, checks_key)
      WHERE is_written AND id IN (SELECT pg_temp.haops_tree(target))
      AND CASE WHEN checks_key THEN state = 'O' ELSE state IN ('A', 'R') END
      UNION ALL SELECT oid, 'NO FORCE ROW LEVEL SECURITY', 'FORCE ROW LEVEL SECURITY' FROM pg_class
      WHERE oid = target AND relforcerowsecurity LOOP
    EXECUTE format('ALTER TABLE ONLY %s %s', item.id::regclass, item.action);
    INSERT INTO pg_temp.haops_taken (id, back)
      VALUES (target, format('ALTER TABLE ONLY %s %s', item.id::regclass, item.back));
  END LOOP;
END $$;

-- A table that was renamed may be the archive of the one that now has its name, or only its stale copy.
CREATE FUNCTION pg_temp.haops_check_tables() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  missing text[] := (SELECT array_agg(name ORDER BY name)
    FROM (SELECT name FROM pg_temp.haops_section UNION SELECT name FROM pg_temp.haops_statement) t
    WHERE NOT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass(name) AND relkind IN ('r', 'p')));
  item record;
BEGIN
  IF missing IS NOT NULL THEN
    RAISE 'table % does not exist', missing[1] USING ERRCODE = 'undefined_table', HINT = pg_temp.haops_advice(),
      DETAIL = format('The file has rows of these missing tables: %s.', array_to_string(missing, ', '));
  END IF;
  FOR item IN SELECT name, relation::regclass FROM pg_temp.haops_section JOIN pg_temp.haops_identity USING (number)
      JOIN pg_class c ON c.oid = relation AND c.oid <> name::regclass
      JOIN pg_database d ON d.oid = database AND datname = current_database()
      JOIN pg_control_system() ON system_identifier = system LOOP
    RAISE 'table % has been renamed to %, and another table has its name', item.name, item.relation
      USING ERRCODE = 'wrong_object_type', HINT = 'Nothing was changed in this database. Replace the name in the file,'
        ' or delete the lines with haops_identity from its sections to load the rows into the other table.';
  END LOOP;
END $$;

-- Only the order in which the application uses the tables may get all locks. The table at which one order has failed
-- comes earlier in that order, so the next one begins with it. An owner who may not update a table cannot lock its
-- rows either.
CREATE FUNCTION pg_temp.haops_take_all(is_exclusive boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  order_limit constant integer := 10;
  busy oid;
  item record;
BEGIN
  PERFORM pg_temp.haops_check_tables();
  FOR turn IN 1 .. order_limit LOOP
    BEGIN
      FOR item IN SELECT c.oid, relowner, bool_or(is_altered) AS is_altered
          FROM (SELECT name, false FROM pg_temp.haops_section UNION SELECT name, true FROM pg_temp.haops_statement)
            t (name, is_altered) JOIN pg_class c ON c.oid = name::regclass
          GROUP BY 1, 2 ORDER BY bool_or(relispartition), c.oid IS DISTINCT FROM busy, random() LOOP
        PERFORM pg_temp.haops_take(item.oid::regclass, true,
          is_exclusive OR item.is_altered OR NOT has_table_privilege(item.relowner, item.oid, 'UPDATE'));
      END LOOP;
      RETURN;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      IF item.oid = busy OR turn = order_limit THEN
        RAISE;
      END IF;
      busy := item.oid;
    END;
  END LOOP;
END $$;
