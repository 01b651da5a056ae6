-- This part runs the others.

-- Leaving one row out can make another one break a constraint. So the changes are tried until none is refused.
CREATE FUNCTION pg_temp.haops_settle() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  known bigint := 0;
  refused pg_temp.haops_refused[];
BEGIN
  FOR attempt IN 1 .. 100 LOOP
    PERFORM pg_temp.haops_list_commits() FROM pg_temp.haops_file WHERE is_redo;
    BEGIN
      PERFORM pg_temp.haops_apply(t) FROM pg_temp.haops_table t;
      IF (SELECT count(*) FROM pg_temp.haops_refused) = known THEN
        PERFORM pg_temp.haops_check_keys();
      END IF;
      IF (SELECT count(*) FROM pg_temp.haops_refused) = known THEN
        RETURN;
      END IF;
      refused := ARRAY(SELECT DISTINCT ON (number, id) r FROM pg_temp.haops_refused r ORDER BY number, id, reason);
      RAISE SQLSTATE 'HA001';
    EXCEPTION WHEN SQLSTATE 'HA001' THEN
      TRUNCATE pg_temp.haops_refused;
      INSERT INTO pg_temp.haops_refused SELECT * FROM unnest(refused);
      ANALYZE pg_temp.haops_refused;
      known := cardinality(refused);
    END;
  END LOOP;
  RAISE 'a conflict spreads through more than 100 rows that depend on each other'
    USING DETAIL = format('One of the conflicts is: %s.', (refused[1]).reason),
    HINT = 'Nothing was changed in this database.';
END $$;

-- This function loads the sections of one pass, and returns their counts.
CREATE FUNCTION pg_temp.haops_load_pass(wanted integer) RETURNS text[] LANGUAGE plpgsql AS $$
BEGIN
  UPDATE pg_temp.haops_file SET pass = wanted;
  TRUNCATE pg_temp.haops_refused;
  PERFORM pg_temp.haops_plan(t) FROM pg_temp.haops_table t;
  PERFORM pg_temp.haops_link_steps() FROM pg_temp.haops_file WHERE is_redo;
  PERFORM pg_temp.haops_settle();
  PERFORM pg_temp.haops_verify_keys();
  RETURN ARRAY(SELECT pg_temp.haops_report(t) FROM pg_temp.haops_table t);
END $$;

-- Rows that were written while a column was gone may break its constraint, which is then a conflict.
CREATE FUNCTION pg_temp.haops_define(late boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  item pg_temp.haops_statement;
BEGIN
  FOR item IN SELECT * FROM pg_temp.haops_statement WHERE is_late = late ORDER BY number LOOP
    BEGIN
      PERFORM pg_temp.haops_as_owner(item.name::regclass, item.statement);
    EXCEPTION WHEN integrity_constraint_violation THEN
      INSERT INTO pg_temp.haops_conflict (id, "table", conflict, "in the file")
        VALUES (item.number, item.name, SQLERRM, item.statement);
    END;
  END LOOP;
END $$;

-- This function makes all changes, and returns the lines with the counts. A replication origin records the load,
-- because the rows of a table without a key cannot show it. The sequences come first, so that the application takes
-- no value that is about to be loaded.
CREATE FUNCTION pg_temp.haops_load(file pg_temp.haops_file, is_exclusive boolean) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
  counts text[];
  command text;
BEGIN
  PERFORM pg_replication_origin_create(file.origin);
  PERFORM pg_temp.haops_take_all(is_exclusive);
  IF NOT file.is_trial THEN
    PERFORM pg_temp.haops_advance_sequences();
  END IF;
  counts := pg_temp.haops_load_pass(1);
  IF EXISTS (TABLE pg_temp.haops_statement) THEN
    PERFORM pg_temp.haops_define(false);
    counts := counts || pg_temp.haops_load_pass(2);
    PERFORM pg_temp.haops_define(true);
  END IF;
  FOR command IN SELECT back FROM pg_temp.haops_taken WHERE back IS NOT NULL LOOP
    EXECUTE command;
  END LOOP;
  IF file.is_redo THEN
    counts := counts || pg_temp.haops_report_commits();
  END IF;
  RETURN counts;
END $$;

-- A trial gives up its changes and its locks at once, and keeps only the conflicts.
CREATE FUNCTION pg_temp.haops_try(file pg_temp.haops_file, is_exclusive boolean) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
  counts text[];
  conflicts pg_temp.haops_conflict[];
BEGIN
  counts := pg_temp.haops_load(file, is_exclusive);
  IF file.is_trial THEN
    conflicts := ARRAY(SELECT c FROM pg_temp.haops_conflict c);
    RAISE SQLSTATE 'HA002';
  END IF;
  RETURN counts;
EXCEPTION WHEN SQLSTATE 'HA002' THEN
  INSERT INTO pg_temp.haops_conflict SELECT * FROM unnest(conflicts);
  RETURN counts;
END $$;

-- PostgreSQL ends the transaction that notices a deadlock first. The load looks for one at once, and stops waiting
-- before an application would look. It then gives up all its locks, and tries again. Every second attempt locks whole
-- tables, because the application may never leave all of the rows alone at the same time.
CREATE FUNCTION pg_temp.haops_persist(file pg_temp.haops_file) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
  deadline constant timestamptz := clock_timestamp() + interval '1 minute';
  longest_wait_ms constant integer := (SELECT least(setting::integer / 2, 500) FROM pg_settings
    WHERE name = 'deadlock_timeout');
  wait_step_ms constant integer := 50;
  longest_pause_s constant float := 0.2;
  attempts_at_least constant integer := 6;
  attempt integer := 0;
BEGIN
  SET LOCAL deadlock_timeout = '1ms';
  LOOP
    attempt := attempt + 1;
    PERFORM set_config('lock_timeout', greatest(1, least(attempt * wait_step_ms, longest_wait_ms))::text, true);
    BEGIN
      RETURN pg_temp.haops_try(file, attempt % 2 = 0);
    EXCEPTION WHEN lock_not_available OR deadlock_detected OR serialization_failure THEN
      IF attempt >= attempts_at_least AND clock_timestamp() > deadline THEN
        RAISE 'could not lock the rows or their tables, because other transactions keep using them'
          USING ERRCODE = 'lock_not_available',
          HINT = 'Nothing was changed in this database. Load the file again when those transactions have ended.';
      END IF;
      IF attempt = attempts_at_least THEN
        RAISE NOTICE 'other transactions are using these rows; trying again for up to a minute';
      END IF;
    END;
    PERFORM pg_sleep(random() * longest_pause_s);
  END LOOP;
END $$;

DO $$
DECLARE
  file pg_temp.haops_file := (SELECT f FROM pg_temp.haops_file f);
  line text;
BEGIN
  IF EXISTS (SELECT FROM pg_replication_origin WHERE roname = file.origin) THEN
    RAISE NOTICE 'this file has been loaded before, so nothing was changed' USING HINT =
      pg_temp.haops_readable(format('To load it again, first run SELECT pg_replication_origin_drop(%L).', file.origin));
    RETURN;
  END IF;
  SET CONSTRAINTS ALL IMMEDIATE;
  FOREACH line IN ARRAY pg_temp.haops_persist(file) LOOP
    RAISE NOTICE '%', pg_temp.haops_readable(line);
  END LOOP;
  IF EXISTS (TABLE pg_temp.haops_conflict) THEN
    RAISE WARNING 'conflicts: %', (SELECT count(*) FROM pg_temp.haops_conflict)
      USING DETAIL = 'These rows and values are left as they are. The list follows on standard output.';
  END IF;
  IF file.is_trial THEN
    RAISE NOTICE 'this was a dry run, so nothing was changed';
  END IF;
END $$;

-- The list comes before the commit, so nothing is changed unless psql has written it. A reader that does not take it
-- must not keep the locks.
SET LOCAL idle_in_transaction_session_timeout = '30s';
SELECT EXISTS (TABLE pg_temp.haops_conflict) AS haops_has_conflicts \gset
\if :haops_has_conflicts
TABLE pg_temp.haops_list;
\endif
\endif
COMMIT;
DISCARD TEMP;
