-- This part makes the planned changes, and notes in haops_refused those that break a constraint.
CREATE TEMP TABLE haops_key (id integer, value text[]);
GRANT SELECT, INSERT, DELETE ON pg_temp.haops_key TO PUBLIC;

-- The statement takes a range of ids. A range that fails is halved until the rows that cause it are found.
CREATE FUNCTION pg_temp.haops_bisect(statement text, number integer, low integer, high integer) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE statement USING low, high;
EXCEPTION WHEN integrity_constraint_violation THEN
  IF low = high THEN
    INSERT INTO pg_temp.haops_refused VALUES (number, low, SQLERRM);
  ELSE
    PERFORM pg_temp.haops_bisect(statement, number, low, (low + high) / 2);
    PERFORM pg_temp.haops_bisect(statement, number, (low + high) / 2 + 1, high);
  END IF;
END $$;
GRANT EXECUTE ON FUNCTION pg_temp.haops_bisect TO PUBLIC;

-- An UPDATE cannot exchange the keys of two rows or set an identity column. If the three plain statements fail, the
-- updated rows are therefore deleted, and inserted again. That needs the whole table, because a writer that waits for
-- such a row would take it for deleted.
CREATE FUNCTION pg_temp.haops_apply(item pg_temp.haops_table) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  target regclass := item.name::regclass;
  planned text := format('pg_temp.haops_plan_%s p WHERE t.tableoid = p.relation AND t.ctid = p.spot AND', item.number);
  updates text := 'p.action = ''update''';
  merged text := 'CASE WHEN p.target[%s] IS DISTINCT FROM p.present[%1$s] THEN p.target[%1$s]::%s ELSE %s.%I END';
  inserts text;
  assignments text;
  inserts_again text;
BEGIN
  SELECT format('INSERT INTO %s %s OVERRIDING SYSTEM VALUE SELECT %s FROM pg_temp.', target,
      '(' || string_agg(quote_ident(name), ', ' ORDER BY place) || ')',
      string_agg(format('p.target[%s]::%s', place, type), ', ' ORDER BY place)),
    string_agg(format('%I = %s', name, format(merged, place, type, 't', name)), ', ') FILTER (WHERE differs)
    INTO inserts, assignments FROM pg_temp.haops_column WHERE number = item.number AND type IS NOT NULL;
  BEGIN
    PERFORM pg_temp.haops_as_owner(target, concat(
      CASE WHEN item.adds_or_removes
        THEN format('DELETE FROM %s t USING %s p.action = ''delete'';', pg_temp.haops_only(target), planned) END,
      format('UPDATE %s t SET ', pg_temp.haops_only(target)) || assignments || format(' FROM %s %s;', planned, updates),
      CASE WHEN item.adds_or_removes
        THEN format('%shaops_plan_%s p WHERE action = ''insert'';', inserts, item.number) END));
  EXCEPTION WHEN integrity_constraint_violation OR generated_always THEN
    EXECUTE format('LOCK TABLE %s IN EXCLUSIVE MODE', pg_temp.haops_only(target));
    SELECT format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT %s FROM (SELECT *, line::%1$s AS t'
        ' FROM pg_temp.haops_lines_%4$s WHERE line IS NOT NULL AND id BETWEEN $1 AND $2 OFFSET 0) p', target,
        string_agg(quote_ident(attname), ', ' ORDER BY attnum), string_agg(CASE WHEN differs
          THEN format(merged, place, type, '(p.t)', attname) ELSE format('(p.t).%I', attname) END, ', '
          ORDER BY attnum), item.number) INTO inserts_again
      FROM pg_attribute LEFT JOIN pg_temp.haops_column ON number = item.number AND name = attname
      WHERE attrelid = target AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
    PERFORM pg_temp.haops_as_owner(target, format('WITH gone AS (DELETE FROM %2$s t'
      ' USING %3$s (p.action = ''delete'' OR %4$s) RETURNING p.id, pg_catalog.concat(t.*), p.present, p.target)'
      ' INSERT INTO pg_temp.haops_lines_%1$s SELECT * FROM gone WHERE target IS NOT NULL'
      ' UNION ALL SELECT id, NULL, NULL, target FROM pg_temp.haops_plan_%1$s WHERE action = ''insert'';'
      ' SELECT pg_temp.haops_bisect(statement, %1$s, low, high) FROM (VALUES (%5$L), (%6$L)) s (statement),'
      ' (SELECT pg_catalog.min(id), pg_catalog.max(id) FROM pg_temp.haops_lines_%1$s) r (low, high)',
      item.number, pg_temp.haops_only(target), planned, updates, inserts_again,
      format('%shaops_lines_%s p WHERE line IS NULL AND id BETWEEN $1 AND $2', inserts, item.number)));
  END;
END $$;

-- This function returns an expression for the values that a change has in the columns of a foreign key.
CREATE FUNCTION pg_temp.haops_key_of(wanted integer, side regclass, columns smallint[], source text) RETURNS text
LANGUAGE sql AS $$
  SELECT format('ARRAY[%s]', string_agg(format('%s[%s]', source, place), ', ' ORDER BY n))
  FROM unnest(columns) WITH ORDINALITY k (attnum, n) JOIN pg_attribute USING (attnum)
  JOIN pg_temp.haops_column ON number = wanted AND name = attname WHERE attrelid = side
$$;

-- This function removes from haops_key the keys that one side of a foreign key has, or those that it lacks. A row
-- that has a key is locked, as PostgreSQL's own check does it.
CREATE FUNCTION pg_temp.haops_sift(side regclass, columns smallint[], removes_found boolean) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
  IF EXISTS (TABLE pg_temp.haops_key) THEN
    ANALYZE pg_temp.haops_key (id);
    PERFORM pg_temp.haops_take(side, false, false);
    PERFORM pg_temp.haops_as_owner(side, format('DELETE FROM pg_temp.haops_key k WHERE %s EXISTS (SELECT FROM %s t'
        ' WHERE %s %s)', CASE WHEN NOT removes_found THEN 'NOT' END, pg_temp.haops_only(side),
        string_agg(pg_temp.haops_equals(side, attname, format('k.value[%s]', n)), ' AND '),
        CASE WHEN removes_found THEN 'FOR KEY SHARE' END))
      FROM unnest(columns) WITH ORDINALITY k (attnum, n) JOIN pg_attribute USING (attnum) WHERE attrelid = side;
  END IF;
END $$;

-- The replica role has turned the foreign keys off, so that nothing cascades and the order of the tables is free.
-- They are checked here instead. A row must also not refer to another row that has taken the key of its parent.
CREATE FUNCTION pg_temp.haops_check_keys() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  link record;
BEGIN
  FOR link IN SELECT c.*, t.number, is_child, p.number AS parent,
        coalesce((to_jsonb(c) ->> 'conperiod')::boolean, false) AS is_temporal,
        pg_temp.haops_key_of(t.number, side, columns, 'present') AS old_key,
        pg_temp.haops_key_of(t.number, side, columns, 'target') AS new_key
      FROM pg_constraint c CROSS JOIN LATERAL (VALUES (true, conrelid, conkey), (false, confrelid, confkey))
        AS s (is_child, side, columns)
      JOIN pg_temp.haops_table t ON t.name::regclass = coalesce(pg_partition_root(side), side)
      LEFT JOIN pg_temp.haops_table p ON p.name::regclass = coalesce(pg_partition_root(confrelid), confrelid)
      WHERE contype = 'f' AND conparentid = 0 AND to_jsonb(c) ->> 'conenforced' IS DISTINCT FROM 'false'
      AND (t.adds_or_removes OR EXISTS (SELECT FROM pg_temp.haops_column k JOIN pg_attribute ON attname = k.name
        WHERE k.number = t.number AND differs AND attrelid = side AND attnum = ANY (columns))) LOOP
    IF link.is_temporal THEN
      RAISE 'the foreign key % has a period, which this file cannot check', quote_ident(link.conname)
        USING HINT = 'Nothing was changed in this database. Drop the foreign key while you load the file.';
    END IF;
    EXECUTE format('INSERT INTO pg_temp.haops_key SELECT id, %2$s FROM pg_temp.haops_plan_%1$s'
      ' WHERE action IN (''insert'', ''update'', ''delete'') AND %3$s <> %4$s AND array_position(%2$s, NULL) IS NULL',
      link.number, CASE WHEN link.is_child THEN link.new_key ELSE link.old_key END, link.old_key, link.new_key);
    IF link.is_child AND link.parent IS NOT NULL THEN
      EXECUTE format('INSERT INTO pg_temp.haops_refused SELECT %s, id, %L FROM pg_temp.haops_key WHERE value IN'
        ' (SELECT %s FROM pg_temp.haops_plan_%s WHERE action = ''conflict'' AND %3$s <> %5$s)',
        link.number,
        format('it refers to a row of %s that has a conflict', link.confrelid::regclass),
        pg_temp.haops_key_of(link.parent, link.confrelid, link.confkey, 'wanted'), link.parent,
        pg_temp.haops_key_of(link.parent, link.confrelid, link.confkey, 'expected'));
    END IF;
    PERFORM pg_temp.haops_sift(link.confrelid, link.confkey, true);
    IF NOT link.is_child THEN
      PERFORM pg_temp.haops_sift(link.conrelid, link.conkey, false);
    END IF;
    INSERT INTO pg_temp.haops_refused SELECT link.number, id, CASE WHEN link.is_child
      THEN format('it refers to a row that %s does not have', link.confrelid::regclass)
      ELSE format('a row of %s refers to it', link.conrelid::regclass) END FROM pg_temp.haops_key;
    TRUNCATE pg_temp.haops_key;
  END LOOP;
END $$;

-- The file does not tell the values of generated and new columns, so a foreign key with these is checked by the rows
-- themselves. So is one with MATCH FULL, which a change of some of its columns can break.
CREATE FUNCTION pg_temp.haops_verify_keys() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  link pg_constraint;
BEGIN
  FOR link IN SELECT * FROM pg_constraint c WHERE contype = 'f' AND conparentid = 0
      AND to_jsonb(c) ->> 'conenforced' IS DISTINCT FROM 'false' AND EXISTS (SELECT
        FROM (VALUES (conrelid, conkey), (confrelid, confkey)) s (side, columns)
        JOIN pg_attribute ON attrelid = side AND attnum = ANY (columns)
        JOIN pg_temp.haops_table t ON t.name::regclass = coalesce(pg_partition_root(side), side)
        JOIN pg_temp.haops_column k ON k.number = t.number AND k.name = attname
        WHERE attgenerated <> '' OR is_new OR confmatchtype = 'f' AND cardinality(conkey) > 1) LOOP
    PERFORM pg_temp.haops_take(link.conrelid, false, false);
    PERFORM pg_temp.haops_as_owner(link.conrelid, format('INSERT INTO pg_temp.haops_key SELECT 0, ARRAY[%s] FROM %s t'
        ' WHERE pg_catalog.num_nulls(%s) < %s AND (%L OR pg_catalog.age(t.xmin) <= 0)',
        string_agg(pg_temp.haops_text_of(link.conrelid::regclass, attname), ', ' ORDER BY n),
        pg_temp.haops_only(link.conrelid), string_agg(format('t.%I', attname), ', '),
        CASE link.confmatchtype WHEN 'f' THEN count(*) ELSE 1 END, link.convalidated))
      FROM unnest(link.conkey) WITH ORDINALITY k (attnum, n) JOIN pg_attribute USING (attnum)
      WHERE attrelid = link.conrelid;
    PERFORM pg_temp.haops_sift(link.confrelid, link.confkey, true);
    IF EXISTS (TABLE pg_temp.haops_key) THEN
      RAISE 'the changes would break the foreign key % of table %', quote_ident(link.conname), link.conrelid::regclass
        USING ERRCODE = 'foreign_key_violation', DETAIL = format('One such key is %s.',
          (SELECT value FROM pg_temp.haops_key LIMIT 1)), HINT = 'Nothing was changed in this database.';
    END IF;
  END LOOP;
END $$;
