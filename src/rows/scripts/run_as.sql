-- This part lets a file that a superuser loads run statements as the owner of a table, because a statement on a table
-- can run the owner's code. SET ROLE would not do, because that code could undo it. The files of rows/export.h and of
-- backup/table_loader.h both contain this part.
CREATE TEMP TABLE haops_call (statement text);
GRANT SELECT ON pg_temp.haops_call TO PUBLIC;

-- The owner's checks and index expressions may rely on the usual search_path. Our statements name the schema of each
-- function and operator that pg_catalog does not have for exactly their types. The temporary schema comes last, because
-- each owner has a table in it, and could give that table the name of a type.
CREATE FUNCTION pg_temp.haops_execute() RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  statement text := (TABLE pg_temp.haops_call);
  usual_path text;
BEGIN
  SET LOCAL search_path TO DEFAULT;
  usual_path := pg_catalog.current_setting('search_path');
  SET LOCAL search_path = pg_catalog, pg_temp;
  PERFORM set_config('search_path', concat_ws(', ', 'pg_catalog', nullif(btrim(usual_path), ''), 'pg_temp'), true);
  EXECUTE statement;
  RETURN true;
END $$;
CREATE FUNCTION pg_temp.haops_indexed(boolean) RETURNS boolean LANGUAGE plpgsql IMMUTABLE
AS 'BEGIN RETURN pg_temp.haops_execute(); END';
GRANT EXECUTE ON FUNCTION pg_temp.haops_execute, pg_temp.haops_indexed TO PUBLIC;

-- An index evaluates its expression as the table's owner, in a security-restricted operation. Code in it cannot change
-- the role, and cannot leave settings, cursors, temporary tables or deferred triggers for the rest of the transaction.
-- It can create temporary functions, which a later statement could take for ours, so any such object is refused.
CREATE FUNCTION pg_temp.haops_run_as(actor oid, statement text) RETURNS void LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  planted text;
BEGIN
  DELETE FROM pg_temp.haops_call;
  INSERT INTO pg_temp.haops_call VALUES (statement);
  IF to_regclass('pg_temp.haops_owner_' || actor) IS NULL THEN
    EXECUTE format('CREATE TEMP TABLE haops_owner_%1$s AS SELECT true AS once;'
      ' ALTER TABLE pg_temp.haops_owner_%1$s OWNER TO %2$s;'
      ' CREATE INDEX haops_index_%1$s ON pg_temp.haops_owner_%1$s (pg_temp.haops_indexed(once))',
      actor, actor::regrole);
  ELSE
    EXECUTE format('REINDEX INDEX pg_temp.haops_index_%s', actor);
  END IF;
  SELECT pg_describe_object(classid, objid, 0) INTO planted FROM pg_depend
    WHERE refclassid = 'pg_namespace'::regclass AND refobjid = pg_my_temp_schema() AND classid <> 'pg_class'::regclass
    AND (classid <> 'pg_proc'::regclass
      OR (SELECT pg_get_userbyid(proowner) FROM pg_proc WHERE oid = objid) <> current_user);
  IF FOUND THEN
    RAISE 'code of the table''s owner has created %, which could run with other privileges', planted
      USING HINT = 'Nothing was changed in this database. Review the checks, defaults and indexes of the table.';
  END IF;
END $$;

-- A statement on a partitioned table runs the code of its partitions as the owner of the table.
CREATE FUNCTION pg_temp.haops_check_partition(actor oid, part text, part_owner oid, advice text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF (SELECT rolsuper FROM pg_roles WHERE oid = actor)
      AND NOT (SELECT rolsuper FROM pg_roles WHERE oid = part_owner) THEN
    RAISE 'code of the owner of partition % would run as the superuser who owns its table', part USING HINT = advice;
  END IF;
END $$;
