-- This part tells the counts, and fills the list of conflicts.
CREATE TEMP TABLE haops_conflict (commit integer, number integer, id integer, "table" text, key text, "column" text,
  conflict text, "in the file" text, now text, change text, expected text);

-- An update that has kept some values is listed by these. Any other conflict is listed with the whole row, and so is
-- each row of a lost transaction that is left out.
CREATE FUNCTION pg_temp.haops_list_rows(item pg_temp.haops_table) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format($sql$ INSERT INTO pg_temp.haops_conflict
    SELECT commit, %1$s, s.id, $1, (SELECT string_agg(format('%%s = %%s', $2[k], (coalesce(expected, wanted))[k]), ', '
      ORDER BY k) FROM generate_series(1, $3) k), line.*
    FROM (SELECT s.id, commit, s.expected, s.wanted, coalesce(r.reason, s.conflict, c.reason) AS conflict,
        CASE WHEN r.id IS NULL AND s.expected IS NOT NULL AND s.wanted IS NOT NULL AND state IS NOT NULL
          THEN pg_temp.haops_changed(state, s.expected, s.wanted, s.overwritten) END AS places,
        CASE WHEN action = 'conflict' THEN present ELSE target END AS result,
        CASE WHEN s.expected IS NULL THEN 'insert' WHEN s.wanted IS NULL THEN 'delete' ELSE 'update' END AS change
      FROM pg_temp.haops_step_%1$s s JOIN pg_temp.haops_plan_%1$s p ON p.id = s.row_id
      LEFT JOIN pg_temp.haops_refused r ON r.number = %1$s AND r.id = s.row_id
      LEFT JOIN pg_temp.haops_commit c ON c.number = s.commit
      WHERE coalesce(r.reason, s.conflict, c.reason) IS NOT NULL OFFSET 0) s, LATERAL (
      SELECT (SELECT string_agg($2[i], ', ') FROM unnest(places) i), conflict,
        json_object($2, coalesce(wanted, expected))::text, json_object($2, result[:cardinality($2)])::text, change,
        CASE change WHEN 'update' THEN json_object($2, expected)::text END WHERE $4 OR places IS NULL
      UNION ALL
      SELECT $2[i], conflict, quote_nullable(wanted[i]), quote_nullable(result[i]), change, quote_nullable(expected[i])
      FROM unnest(places) i WHERE NOT $4) line $sql$, item.number)
    USING item.name, ARRAY(SELECT name::text FROM pg_temp.haops_column WHERE number = item.number AND type IS NOT NULL
      ORDER BY place), item.key_count, (SELECT is_redo FROM pg_temp.haops_file);
END $$;

-- This function returns the line with the counts of a table.
CREATE FUNCTION pg_temp.haops_report(item pg_temp.haops_table) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  done record;
BEGIN
  EXECUTE format('SELECT count(*) FILTER (WHERE action = ''insert'') AS inserted,'
    ' count(*) FILTER (WHERE action = ''update'') AS updated, count(*) FILTER (WHERE action = ''delete'') AS deleted,'
    ' bool_or(action = ''conflict'') OR EXISTS (SELECT FROM pg_temp.haops_step_%1$s WHERE conflict IS NOT NULL)'
    ' OR EXISTS (SELECT FROM pg_temp.haops_commit WHERE reason IS NOT NULL) AS may_have_conflicts'
    ' FROM pg_temp.haops_plan_%1$s', item.number) INTO done;
  IF done.may_have_conflicts THEN
    PERFORM pg_temp.haops_list_rows(item);
  END IF;
  IF item.pass > 1 THEN
    RETURN format('%s: %s rows have the values of the dropped columns again', item.name, done.updated);
  END IF;
  RETURN format('%s: %s inserted, %s updated, %s deleted', item.name, done.inserted, done.updated, done.deleted);
END $$;

-- A transaction that is left out gets a line even if the file has none of its rows.
CREATE FUNCTION pg_temp.haops_report_commits() RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO pg_temp.haops_conflict (commit, conflict) SELECT number, reason FROM pg_temp.haops_commit c
    WHERE reason IS NOT NULL AND NOT EXISTS (SELECT FROM pg_temp.haops_conflict WHERE commit = c.number);
  RETURN (SELECT format('transactions: %s loaded, %s left out', count(*) - count(reason), count(reason))
    FROM pg_temp.haops_commit);
END $$;

CREATE TEMP VIEW haops_list AS
  SELECT pg_temp.haops_readable("table") AS "table", pg_temp.haops_readable(key) AS key,
    pg_temp.haops_readable("column") AS "column", pg_temp.haops_readable(conflict) AS conflict,
    pg_temp.haops_readable("in the file") AS "in the file", pg_temp.haops_readable(now) AS now, change,
    pg_temp.haops_readable(expected) AS expected, xid, committed
  FROM pg_temp.haops_conflict l LEFT JOIN pg_temp.haops_commit c ON c.number = l.commit
  ORDER BY c.number, l.number, l.id;
