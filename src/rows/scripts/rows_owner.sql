-- Each statement on a user's table runs as that table's owner (run_as.sql). The superuser only works on temporary
-- tables of its own, which hold nothing but text.
CREATE TEMP TABLE haops_taken (id regclass, back text);

CREATE FUNCTION pg_temp.haops_as_owner(target regclass, statement text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  actor oid := (SELECT relowner FROM pg_class WHERE oid = target);
BEGIN
  PERFORM pg_temp.haops_run_as(actor, statement);
EXCEPTION WHEN insufficient_privilege OR object_not_in_prerequisite_state THEN
  RAISE 'could not use table % as its owner %: %', target, actor::regrole, SQLERRM USING ERRCODE = SQLSTATE,
    HINT = 'Nothing was changed in this database. Remove the cause, or delete the section of this table from the file.';
END $$;

-- Tables that inherit from a table have sections of their own, whereas partitions belong to their table.
CREATE FUNCTION pg_temp.haops_only(target regclass) RETURNS text LANGUAGE sql
AS $$ SELECT concat(CASE relkind WHEN 'r' THEN 'ONLY ' END, target) FROM pg_class WHERE oid = target $$;
CREATE FUNCTION pg_temp.haops_tree(target regclass) RETURNS SETOF regclass LANGUAGE sql
AS $$ SELECT target UNION SELECT relid FROM pg_partition_tree(target) $$;

-- This function keeps writers away from a table. The replica role stops most triggers and rules; the others are turned
-- off here. It would also stop the triggers that check deferrable keys, so those are turned on.
CREATE FUNCTION pg_temp.haops_take(target regclass) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  item record;
BEGIN
  IF target IN (SELECT id FROM pg_temp.haops_taken) THEN
    RETURN;
  END IF;
  BEGIN
    EXECUTE format('LOCK TABLE %s IN EXCLUSIVE MODE', pg_temp.haops_only(target));
  EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
    RAISE 'could not lock table %, because another transaction is using it', target USING ERRCODE = SQLSTATE,
      HINT = 'Nothing was changed in this database. Load the file again when that transaction has ended.';
  END;
  INSERT INTO pg_temp.haops_taken VALUES (target, NULL);
  PERFORM pg_temp.haops_check_partition(r.relowner, t.id::text, p.relowner,
      'Nothing was changed in this database. Set the same owner for the table and its partitions.')
    FROM pg_temp.haops_tree(target) t (id), pg_class p, pg_class r WHERE p.oid = t.id AND r.oid = target;
  FOR item IN SELECT id, format(CASE state WHEN 'O' THEN 'ENABLE ALWAYS %s' ELSE 'DISABLE %s' END, what) AS action,
        format('ENABLE %s %s', CASE state WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END, what) AS back
      FROM (SELECT tgrelid, format('TRIGGER %I', tgname), tgenabled, tgfoid = 'unique_key_recheck'::regproc
          FROM pg_trigger
        UNION ALL SELECT ev_class, format('RULE %I', rulename), ev_enabled, false
          FROM pg_rewrite) t (id, what, state, checks_key)
      WHERE id IN (SELECT pg_temp.haops_tree(target))
      AND CASE WHEN checks_key THEN state = 'O' ELSE state IN ('A', 'R') END
      UNION ALL SELECT oid, 'NO FORCE ROW LEVEL SECURITY', 'FORCE ROW LEVEL SECURITY' FROM pg_class
      WHERE oid = target AND relforcerowsecurity LOOP
    EXECUTE format('ALTER TABLE ONLY %s %s', item.id::regclass, item.action);
    INSERT INTO pg_temp.haops_taken VALUES (target, format('ALTER TABLE ONLY %s %s', item.id::regclass, item.back));
  END LOOP;
END $$;

-- This function returns the condition that a column of the row t equals a text. The operator is the one of its type.
CREATE FUNCTION pg_temp.haops_equals(target regclass, wanted name, value text) RETURNS text LANGUAGE sql AS $$
  SELECT format('t.%I OPERATOR(%s.=) (%s)::%s', attname, coalesce((SELECT oprnamespace::regnamespace::text
      FROM pg_opclass c JOIN pg_amop a ON amopfamily = opcfamily JOIN pg_operator o ON o.oid = amopopr
      WHERE opcdefault AND opcintype IN (t.oid, t.typbasetype) AND oprname = '=' AND oprleft = opcintype
      AND oprright = opcintype LIMIT 1), 'pg_catalog'), value, format_type(atttypid, -1))
  FROM pg_attribute JOIN pg_type t ON t.oid = atttypid WHERE attrelid = target AND attname = wanted
$$;
