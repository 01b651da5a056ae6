-- This part runs the others.

-- Leaving one row out can make another one break a constraint. So the changes are tried until none is refused.
CREATE FUNCTION pg_temp.haops_settle() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  known bigint := (SELECT count(*) FROM pg_temp.haops_refused);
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
CREATE FUNCTION pg_temp.haops_load_pass(wanted integer, given jsonb) RETURNS text[] LANGUAGE plpgsql AS $$
BEGIN
  UPDATE pg_temp.haops_file SET pass = wanted;
  TRUNCATE pg_temp.haops_refused;
  PERFORM pg_temp.haops_plan(t) FROM pg_temp.haops_table t;
  PERFORM pg_temp.haops_link_steps(), pg_temp.haops_refuse_reused(given) WHERE (SELECT is_redo FROM pg_temp.haops_file);
  DELETE FROM pg_temp.haops_refused r USING pg_temp.haops_refused o WHERE r.id = o.id AND r.ctid > o.ctid;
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
-- because the rows of a table without a key cannot show it. Every second attempt locks whole tables, because the
-- application may never leave all of the rows alone at the same time.
CREATE FUNCTION pg_temp.haops_load(file pg_temp.haops_file, given jsonb) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
  counts text[];
  command text;
BEGIN
  PERFORM pg_replication_origin_create(file.origin);
  PERFORM pg_temp.haops_take_all(file.attempt % 2 = 0);
  counts := pg_temp.haops_load_pass(1, given);
  IF EXISTS (TABLE pg_temp.haops_statement) THEN
    PERFORM pg_temp.haops_define(false);
    counts := counts || pg_temp.haops_load_pass(2, given);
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

-- This function returns the lines with the counts, or NULL if it has given way to the application.
--
-- A trial gives up its changes at once, and keeps only the conflicts. The sequences come last, because no error takes
-- them back, and a later load would take their values for given out. If the application has meanwhile got a value that
-- was loaded, the next attempt leaves that row out.
CREATE FUNCTION pg_temp.haops_try(file pg_temp.haops_file) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
  given_before constant jsonb := coalesce(file.given, pg_temp.haops_given(false));
  counts text[];
  conflicts pg_temp.haops_conflict[];
BEGIN
  counts := pg_temp.haops_load(file, given_before);
  IF file.is_trial THEN
    conflicts := ARRAY(SELECT c FROM pg_temp.haops_conflict c);
    RAISE SQLSTATE 'HA002';
  END IF;
  IF file.given IS NULL THEN
    file.given := pg_temp.haops_given(true);
  END IF;
  IF file.given <> given_before THEN
    RAISE serialization_failure;
  END IF;
  RETURN counts;
EXCEPTION WHEN SQLSTATE 'HA002' THEN
  INSERT INTO pg_temp.haops_conflict SELECT * FROM unnest(conflicts);
  RETURN counts;
WHEN lock_not_available OR deadlock_detected OR serialization_failure THEN
  UPDATE pg_temp.haops_file SET given = file.given;
  RETURN NULL;
END $$;

CREATE FUNCTION pg_temp.haops_tell(file pg_temp.haops_file, counts text[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  line text;
BEGIN
  RAISE NOTICE 'in database %:', pg_temp.haops_readable(current_database());
  FOREACH line IN ARRAY counts LOOP
    RAISE NOTICE '%', pg_temp.haops_readable(line);
  END LOOP;
  IF EXISTS (TABLE pg_temp.haops_conflict) THEN
    RAISE WARNING 'conflicts: %', (SELECT count(*) FROM pg_temp.haops_conflict)
      USING DETAIL = 'The list on standard output has a line for each row or value that is left as it is.';
  END IF;
  IF file.is_trial THEN
    RAISE NOTICE 'this was a dry run, so nothing was changed';
  END IF;
END $$;

-- A prepared transaction never ends by itself, and may be one whose commit was lost.
CREATE FUNCTION pg_temp.haops_give_way(file pg_temp.haops_file) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  patience constant interval := '1 minute';
  attempts_at_least constant integer := 6;
BEGIN
  IF file.attempt = file.attempt_limit
      OR file.attempt >= attempts_at_least AND clock_timestamp() > file.first_attempt + patience THEN
    RAISE 'could not lock the rows or their tables, because other transactions keep using them'
      USING ERRCODE = 'lock_not_available', HINT = concat(
        'Nothing was changed in this database. Load the file again when those transactions have ended.',
        (SELECT ' These are prepared: ' || pg_temp.haops_readable(string_agg(quote_literal(gid), ', ')) || '.'
          FROM pg_prepared_xacts WHERE database = current_database() AND prepared < file.first_attempt));
  END IF;
  IF file.attempt = attempts_at_least THEN
    RAISE NOTICE 'other transactions are using these rows; trying again for up to a minute';
  END IF;
END $$;

-- This function makes one attempt, and tells whether another is needed (rows_attempt.sql).
--
-- PostgreSQL ends the transaction that notices a deadlock first. The load looks for one at once, and stops waiting
-- before an application would look. The pauses grow, so that the attempts last for the minute.
CREATE FUNCTION pg_temp.haops_attempt() RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  longest_wait_ms constant integer := (SELECT least(setting::integer / 2, 500) FROM pg_settings
    WHERE name = 'deadlock_timeout');
  wait_step_ms constant integer := 50;
  pause_step_s constant float := 0.07;
  file pg_temp.haops_file := (SELECT f FROM pg_temp.haops_file f);
  counts text[];
BEGIN
  PERFORM pg_sleep(random() * file.attempt * pause_step_s);
  IF EXISTS (SELECT FROM pg_replication_origin WHERE roname = file.origin) THEN
    RAISE NOTICE 'this file has been loaded before, so nothing was changed' USING HINT =
      pg_temp.haops_readable(format('To load it again, first run SELECT pg_replication_origin_drop(%L).', file.origin));
    RETURN false;
  END IF;
  UPDATE pg_temp.haops_file SET attempt = attempt + 1, first_attempt = coalesce(first_attempt, clock_timestamp())
    RETURNING * INTO file;
  SET CONSTRAINTS ALL IMMEDIATE;
  SET LOCAL deadlock_timeout = '1ms';
  PERFORM set_config('lock_timeout', greatest(1, least(file.attempt * wait_step_ms, longest_wait_ms))::text, true);
  counts := pg_temp.haops_try(file);
  IF counts IS NULL THEN
    PERFORM pg_temp.haops_give_way(file);
    RETURN true;
  END IF;
  PERFORM pg_temp.haops_tell(file, counts);
  RETURN false;
END $$;

-- The settings of rows_head.sql end with its transaction, so that none can outlast the file.
CREATE TEMP TABLE haops_setting AS SELECT name, setting FROM pg_settings
  WHERE source = 'session' AND name NOT IN ('transaction_isolation', 'transaction_read_only', 'transaction_deferrable');
\set haops_restore_settings 'SELECT pg_catalog.count(pg_catalog.set_config(name, setting, true)) AS haops_setting_count'
\set haops_restore_settings :haops_restore_settings ' FROM pg_temp.haops_setting'
SELECT pg_temp.haops_attempt() AS haops_again \gset
