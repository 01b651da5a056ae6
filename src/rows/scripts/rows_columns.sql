-- This part holds the columns of a section against those that its table has now.

-- A column may have another length or scale by now. PostgreSQL would round or cut a value to fit without a word. Values
-- that do fit get the text that the column gives them, because they are compared as text.
CREATE FUNCTION pg_temp.haops_fit_values(item pg_temp.haops_table, advice text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  changed record;
  fits text;
  misfit text;
BEGIN
  FOR changed IN SELECT c.*, format_type(atttypid, atttypmod) AS present_type FROM pg_temp.haops_column c
      JOIN pg_attribute ON attrelid = item.name::regclass AND attname = c.name JOIN pg_type t ON t.oid = atttypid
      WHERE number = item.number AND format_type(atttypid, atttypmod) <> full_type
      AND typnamespace = 'pg_catalog'::regnamespace LOOP
    fits := format('%%1$s[%1$s]::%2$s = %%1$s[%1$s]::%3$s', changed.place, changed.present_type, changed.type);
    BEGIN
      EXECUTE format('SELECT wanted[%2$s] FROM pg_temp.haops_rows_%1$s WHERE wanted[%2$s] IS DISTINCT FROM'
        ' expected[%2$s] AND NOT %3$s', item.number, changed.place, format(fits, 'wanted')) INTO misfit;
      EXECUTE (SELECT string_agg(format('UPDATE pg_temp.haops_rows_%1$s SET %2$s[%3$s] = concat(%2$s[%3$s]::%4$s)'
        ' WHERE %5$s', item.number, side, changed.place, changed.present_type, format(fits, side)), '; ')
        FROM unnest(ARRAY['expected', 'wanted']) side);
    EXCEPTION WHEN data_exception THEN
      misfit := SQLERRM;
    END;
    IF misfit IS NOT NULL THEN
      RAISE 'column % of table % is now % instead of %, and a value does not fit', quote_ident(changed.name), item.name,
        changed.present_type, changed.full_type USING DETAIL = pg_temp.haops_readable(left(misfit, 200)), HINT = advice;
    END IF;
  END LOOP;
END $$;

-- The columns of foreign keys are added to those of the file, so that each key can be checked as a whole. So are
-- columns that are new, because a row in which they were set must not be deleted.
CREATE FUNCTION pg_temp.haops_check_columns(item pg_temp.haops_table) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  target regclass := item.name::regclass;
  missing record;
BEGIN
  FOR missing IN SELECT * FROM pg_temp.haops_column c WHERE number = item.number AND NOT EXISTS (SELECT
      FROM pg_attribute WHERE attrelid = target AND attname = name AND format_type(atttypid, -1) = type
      AND attgenerated = '') LOOP
    RAISE 'table % has no column % of type %', item.name, quote_ident(missing.name), missing.type
      USING ERRCODE = 'undefined_column', HINT = pg_temp.haops_advice();
  END LOOP;
  PERFORM pg_temp.haops_fit_values(item, pg_temp.haops_advice());
  INSERT INTO pg_temp.haops_column (number, place, name, is_new, initial)
    SELECT item.number, row_number() OVER () + (SELECT count(*) FROM pg_temp.haops_column WHERE number = item.number),
      attname, item.adds_or_removes AND attgenerated = '', (SELECT max((m.attmissingval::text::text[])[1])
        FROM pg_attribute m WHERE m.attrelid IN (SELECT pg_temp.haops_tree(target)) AND m.attname = a.attname)
    FROM pg_attribute a WHERE attrelid = target AND attnum > 0 AND NOT attisdropped
    AND attname NOT IN (SELECT name FROM pg_temp.haops_column WHERE number = item.number)
    AND (item.adds_or_removes AND attgenerated = '' OR attname IN (SELECT k.attname
      FROM pg_constraint, LATERAL (VALUES (conrelid, conkey), (confrelid, confkey)) side (id, columns), pg_attribute k
      WHERE contype = 'f' AND id IN (SELECT pg_temp.haops_tree(target)) AND k.attrelid = id
      AND k.attnum = ANY (columns)));
END $$;

-- The text of a value such as a regconfig depends on the search path. The file has it as this function gives it.
CREATE FUNCTION pg_temp.haops_text(anyelement) RETURNS text LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp AS 'BEGIN RETURN concat($1); END';
GRANT EXECUTE ON FUNCTION pg_temp.haops_text TO PUBLIC;

-- This function returns an expression for the text of a column of the row t. It spares the slower function above
-- where the type cannot contain the name of an object.
CREATE FUNCTION pg_temp.haops_text_of(target regclass, wanted name) RETURNS text LANGUAGE sql AS $$
  SELECT format('CASE pg_catalog.num_nulls(t.%1$I) WHEN 0 THEN %2$s(t.%1$I) COLLATE "default" END', attname,
    CASE WHEN t.typtype = 'e' OR t.typnamespace = 'pg_catalog'::regnamespace AND NOT ARRAY[t.oid, t.typelem]::regtype[]
        && '{regclass, regcollation, regconfig, regdictionary, regoper, regoperator, regproc, regprocedure, regtype}'
      THEN 'pg_catalog.concat' ELSE 'pg_temp.haops_text' END)
  FROM pg_attribute JOIN pg_type t ON t.oid = atttypid WHERE attrelid = target AND attname = wanted
$$;

-- This function returns the condition that a column of the row t equals a text. The operator is the one of its type,
-- or of the type below its domains.
CREATE FUNCTION pg_temp.haops_equals(target regclass, wanted name, value text) RETURNS text LANGUAGE sql AS $$
  WITH RECURSIVE layer AS (
    SELECT t.oid, typbasetype FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
    WHERE attrelid = target AND attname = wanted
    UNION ALL SELECT t.oid, t.typbasetype FROM layer JOIN pg_type t ON t.oid = layer.typbasetype)
  SELECT format('t.%1$I::%4$s OPERATOR(%2$s.=) (%3$s)::%4$s', wanted, coalesce((SELECT oprnamespace::regnamespace::text
      FROM pg_opclass c JOIN pg_amop a ON amopfamily = opcfamily JOIN pg_operator o ON o.oid = amopopr
      WHERE opcdefault AND opcintype = layer.oid AND oprname = '=' AND oprleft = opcintype
      AND oprright = opcintype LIMIT 1), 'pg_catalog'), value, format_type(layer.oid, -1))
  FROM layer WHERE typbasetype = 0
$$;
