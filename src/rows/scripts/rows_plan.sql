-- This part finds the present row for each change, and decides what becomes of it.
--
-- A row can have several steps. The first one finds the row, and each further one begins with what the one before has
-- left. The table then gets one change for each row. The bodies of these functions are parsed now, so the search path
-- of a table's owner does not matter.
CREATE TEMP TABLE haops_refused (number integer, id integer, reason text);
GRANT INSERT ON pg_temp.haops_refused TO PUBLIC;

-- This function returns the places of the values that a step would set, but that others have changed.
CREATE FUNCTION pg_temp.haops_changed(state text[], expected text[], wanted text[], overwritten integer[])
RETURNS integer[] IMMUTABLE RETURN ARRAY(SELECT i FROM generate_subscripts(expected, 1) i
  WHERE expected[i] IS DISTINCT FROM wanted[i] AND (state[i] IS DISTINCT FROM expected[i] OR i = ANY (overwritten))
  ORDER BY i);

CREATE FUNCTION pg_temp.haops_merge(state text[], expected text[], wanted text[], overwritten integer[])
RETURNS text[] IMMUTABLE RETURN ARRAY(SELECT CASE
    WHEN i > cardinality(expected) OR state[i] IS DISTINCT FROM expected[i] OR i = ANY (overwritten) THEN state[i]
    ELSE wanted[i] END FROM generate_subscripts(state, 1) i ORDER BY i);

-- This function returns the row after a step. An update changes only the values that are still as expected.
CREATE FUNCTION pg_temp.haops_after(state text[], expected text[], wanted text[], overwritten integer[],
  has_new_values boolean) RETURNS text[] IMMUTABLE RETURN CASE
  WHEN expected IS NULL THEN coalesce(state, wanted)
  WHEN state IS NULL THEN NULL
  WHEN wanted IS NULL THEN CASE
    WHEN has_new_values OR overwritten IS NOT NULL OR state[:cardinality(expected)] <> expected THEN state END
  WHEN overwritten IS NULL AND state[:cardinality(expected)] = expected THEN wanted || state[cardinality(expected) + 1:]
  ELSE pg_temp.haops_merge(state, expected, wanted, overwritten) END;

-- This function returns the conflict of a step, or NULL. A value that is already the wanted one is a conflict, because
-- another change, such as n = n + 1, has made it so. For a lost commit, so is a row that is already there or gone.
CREATE FUNCTION pg_temp.haops_judge(state text[], expected text[], wanted text[], overwritten integer[],
  has_new_values boolean, has_key boolean, is_redo boolean) RETURNS text IMMUTABLE RETURN CASE
  WHEN expected IS NULL AND (state IS NULL OR NOT is_redo AND state[:cardinality(wanted)] = wanted) THEN NULL
  WHEN expected IS NULL THEN 'the key is in use'
  WHEN state IS NULL AND NOT has_key THEN 'the row has been changed or deleted since'
  WHEN state IS NULL AND wanted IS NULL AND NOT is_redo THEN NULL
  WHEN state IS NULL THEN 'the row has been deleted since, or has another key'
  WHEN wanted IS NULL AND has_new_values THEN 'a column that was added since has a value, so the row is not deleted'
  WHEN overwritten IS NULL AND state[:cardinality(expected)] = expected THEN NULL
  WHEN wanted IS NULL THEN 'the row has been changed since, so it is not deleted'
  WHEN cardinality(pg_temp.haops_changed(state, expected, wanted, NULL)) > 0 THEN 'the value has been changed since'
  WHEN cardinality(pg_temp.haops_changed(state, expected, wanted, overwritten)) > 0
    THEN 'the value looks unchanged, but it or its row has been written since' END;
GRANT EXECUTE ON FUNCTION pg_temp.haops_changed, pg_temp.haops_merge, pg_temp.haops_after, pg_temp.haops_judge
  TO PUBLIC;

-- This function returns the query that finds and locks the row of each first step. Values are compared as text, which
-- every type has. Equal rows of a table without a key are paired by their numbers.
CREATE FUNCTION pg_temp.haops_finder(item pg_temp.haops_table) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  target regclass := item.name::regclass;
  steps text := format('(SELECT * FROM pg_temp.haops_rows_%s WHERE previous = 0)', item.number);
  locking text := (SELECT 'FOR NO KEY UPDATE OF t' FROM pg_temp.haops_taken WHERE id = target AND NOT is_exclusive);
  present text;
  same_key text;
  saved_count integer;
BEGIN
  SELECT format('ARRAY[%s]::text[] COLLATE "default"',
      string_agg(pg_temp.haops_text_of(target, name), ', ' ORDER BY place)),
    string_agg(pg_temp.haops_equals(target, name, format('coalesce(r.expected[%1$s], r.wanted[%1$s])', place)), ' AND ')
      FILTER (WHERE place <= item.key_count), count(type)
    INTO present, same_key, saved_count FROM pg_temp.haops_column WHERE number = item.number;
  IF same_key IS NOT NULL THEN
    RETURN format('SELECT r.*, relation, spot, present FROM %1$s r LEFT JOIN (SELECT r.id, t.tableoid AS relation,'
      ' t.ctid AS spot, %3$s AS present FROM %1$s r JOIN %2$s t ON %4$s %5$s) t USING (id)',
      steps, pg_temp.haops_only(target), present, same_key, locking);
  END IF;
  RETURN format('WITH t AS (SELECT *, pg_catalog.row_number() OVER (PARTITION BY line ORDER BY spot DESC) AS twin'
    ' FROM (SELECT *, pg_catalog.concat(present[:%4$s]) COLLATE "C" AS line'
    ' FROM (SELECT t.tableoid AS relation, t.ctid AS spot, %3$s AS present FROM %2$s t'
    ' WHERE EXISTS (SELECT FROM %1$s r WHERE expected IS NOT NULL)'
    ' AND pg_catalog.concat((%3$s)[:%4$s]) COLLATE "C" IN (SELECT pg_catalog.concat(r.expected) FROM %1$s r)'
    ' %5$s) t) t) SELECT id, previous, commit, expected, wanted, overwritten, relation, spot, present FROM (SELECT *,'
    ' pg_catalog.concat(expected) COLLATE "C" AS line, pg_catalog.row_number() OVER (PARTITION BY'
    ' pg_catalog.concat(expected) COLLATE "C" ORDER BY overwritten IS NOT NULL, id) AS twin FROM %1$s r) r'
    ' LEFT JOIN t USING (line, twin)', steps, pg_temp.haops_only(target), present, saved_count, locking);
END $$;

CREATE FUNCTION pg_temp.haops_find(item pg_temp.haops_table) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  target regclass := item.name::regclass;
  has_doubles boolean;
  has_commits boolean;
BEGIN
  EXECUTE format('CREATE TEMP TABLE haops_found_%1$s (LIKE pg_temp.haops_rows, relation oid, spot tid, present text[]);'
    ' GRANT SELECT ON pg_temp.haops_rows_%1$s TO %2$s; GRANT INSERT ON pg_temp.haops_found_%1$s TO %2$s;'
    ' ANALYZE pg_temp.haops_rows_%1$s (id, previous)', item.number,
    (SELECT relowner::regrole FROM pg_class WHERE oid = target));
  PERFORM pg_temp.haops_as_owner(target,
    format('INSERT INTO pg_temp.haops_found_%s %s', item.number, pg_temp.haops_finder(item)));
  EXECUTE format('SELECT (SELECT count(*) FROM pg_temp.haops_found_%1$s) <> count(*), min(commit) <> max(commit)'
    ' FROM pg_temp.haops_rows_%1$s WHERE previous = 0', item.number) INTO has_doubles, has_commits;
  IF has_doubles THEN
    RAISE 'the key of table % is no longer unique', item.name USING HINT = 'Nothing was changed in this database.';
  END IF;
  EXECUTE format('ANALYZE pg_temp.haops_found_%s (id, commit)', item.number);

-- Two rows of the file have the same key if another transaction has deleted one and inserted the other. The present
-- row is then the one that is nearest in time.
  IF has_commits THEN
    EXECUTE format('UPDATE pg_temp.haops_found_%1$s f SET present = NULL FROM (SELECT relation, spot, %2$s(id) AS id'
      ' FROM pg_temp.haops_found_%1$s WHERE expected IS NOT NULL GROUP BY 1, 2 HAVING count(*) > 1) n'
      ' WHERE (f.relation, f.spot) = (n.relation, n.spot) AND f.id <> n.id AND expected IS NOT NULL',
      item.number, (SELECT CASE WHEN is_redo THEN 'min' ELSE 'max' END FROM pg_temp.haops_file));
  END IF;

-- The section of a dropped column has the other values too if its key can be used again. They must all be the same.
-- A sequence that was restarted has another file, and gives out its keys again.
  IF item.pass > 1 THEN
    EXECUTE format('UPDATE pg_temp.haops_found_%s SET overwritten = ARRAY(SELECT generate_subscripts(expected, 1))'
      ' WHERE present[:cardinality(expected)] <> expected OR $1', item.number)
      USING EXISTS (SELECT FROM pg_temp.haops_owned JOIN pg_class ON oid = sequence
        WHERE number = item.number AND relkind = 'S' AND relfilenode <> file);
  END IF;

-- A key is free for an insert if another change of this file takes its present row away.
  IF item.adds_or_removes THEN
    EXECUTE format('UPDATE pg_temp.haops_found_%1$s SET present = NULL WHERE expected IS NULL'
      ' AND (relation, spot) IN (SELECT relation, spot FROM pg_temp.haops_found_%1$s WHERE expected IS NOT NULL)',
      item.number);
  END IF;
END $$;

-- The view haops_step_N has each step with its conflict. `row_id` is the id of the row's first step, and `state` is the
-- row before the step. The row that has taken the key of an insert is another one, which no further step may touch.
CREATE FUNCTION pg_temp.haops_follow(item pg_temp.haops_table) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  judgement text := format('pg_temp.haops_judge(state, expected, wanted, overwritten, has_new_values, %L, %L)',
    item.key_count > 0, (SELECT is_redo FROM pg_temp.haops_file));
  has_later_steps boolean;
BEGIN
  EXECUTE format($sql$ CREATE TEMP VIEW haops_first_%1$s AS
      SELECT *, expected IS NULL AND %2$s IS NOT NULL AS is_taken FROM (SELECT *, present AS state,
        present IS NOT NULL AND (false %3$s) AS has_new_values FROM pg_temp.haops_found_%1$s) f;
    CREATE TEMP TABLE haops_later_%1$s (row_id integer, turn integer, LIKE pg_temp.haops_rows, state text[],
      has_new_values boolean, is_taken boolean);
    CREATE TEMP VIEW haops_step_%1$s AS SELECT *, %2$s AS conflict FROM (SELECT id AS row_id, 1 AS turn, id, previous,
      commit, expected, wanted, overwritten, state, has_new_values, is_taken FROM pg_temp.haops_first_%1$s
      UNION ALL TABLE pg_temp.haops_later_%1$s) s;
    SELECT EXISTS (SELECT FROM pg_temp.haops_rows_%1$s WHERE previous <> 0) $sql$, item.number, judgement,
    (SELECT string_agg(format(' OR present[%s] IS DISTINCT FROM %L', place, initial), '')
      FROM pg_temp.haops_column WHERE number = item.number AND is_new)) INTO has_later_steps;
  IF has_later_steps THEN
    EXECUTE format($sql$ CREATE INDEX ON pg_temp.haops_rows_%1$s (previous) WHERE previous <> 0;
      INSERT INTO pg_temp.haops_later_%1$s WITH RECURSIVE s AS (
        SELECT row_id, turn, id, previous, commit, expected, wanted, overwritten, state, has_new_values, is_taken
        FROM pg_temp.haops_step_%1$s
        UNION ALL
        SELECT row_id, turn + 1, r.*, CASE WHEN NOT is_taken
          THEN pg_temp.haops_after(state, s.expected, s.wanted, s.overwritten, has_new_values) END,
          has_new_values, false
        FROM s, LATERAL (SELECT * FROM pg_temp.haops_rows_%1$s WHERE previous = s.id AND previous <> 0 OFFSET 0) r)
      SELECT * FROM s WHERE turn > 1 $sql$, item.number);
  END IF;
  EXECUTE format('ANALYZE pg_temp.haops_later_%1$s (row_id, commit); DROP TABLE pg_temp.haops_rows_%1$s', item.number);
END $$;

-- The view haops_plan_N has what each row is to become, after its last step that is not left out. The action is insert,
-- update, delete, none or conflict.
CREATE FUNCTION pg_temp.haops_plan(item pg_temp.haops_table) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM pg_temp.haops_check_columns(item);
  PERFORM pg_temp.haops_find(item);
  PERFORM pg_temp.haops_follow(item);
  EXECUTE format($sql$ CREATE TEMP VIEW haops_plan_%1$s AS SELECT *, CASE
        WHEN is_left THEN 'conflict'
        WHEN target IS NOT DISTINCT FROM present THEN 'none'
        WHEN present IS NULL THEN 'insert'
        WHEN target IS NULL THEN 'delete'
        ELSE 'update' END AS action
      FROM (SELECT f.id, f.expected, f.wanted, relation, spot, present,
          f.is_taken OR r.id IS NOT NULL OR c.number IS NOT NULL AS is_left, CASE WHEN l.row_id IS NULL
          THEN pg_temp.haops_after(f.state, f.expected, f.wanted, f.overwritten, f.has_new_values)
          ELSE l.result END AS target
        FROM pg_temp.haops_first_%1$s f
        LEFT JOIN pg_temp.haops_refused r ON r.number = %1$s AND r.id = f.id
        LEFT JOIN pg_temp.haops_commit c ON c.number = f.commit AND c.reason IS NOT NULL
        LEFT JOIN (SELECT DISTINCT ON (row_id) row_id,
            pg_temp.haops_after(state, expected, wanted, overwritten, has_new_values) AS result
          FROM pg_temp.haops_later_%1$s
          WHERE NOT EXISTS (SELECT FROM pg_temp.haops_commit WHERE number = commit AND reason IS NOT NULL)
          ORDER BY row_id, turn DESC) l ON l.row_id = f.id OFFSET 0) p OFFSET 0;
    CREATE TEMP TABLE haops_lines_%1$s (id integer PRIMARY KEY, line text, present text[], target text[]);
    GRANT SELECT ON pg_temp.haops_plan_%1$s TO %2$s; GRANT SELECT, INSERT ON pg_temp.haops_lines_%1$s TO %2$s $sql$,
    item.number, (SELECT relowner::regrole FROM pg_class WHERE oid = item.name::regclass));
END $$;
