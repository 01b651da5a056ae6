-- This part decides which lost transactions are left out, by giving them a reason in haops_commit.
--
-- The WAL does not tell what a transaction has read. A later one may depend on an earlier one if it changes the same
-- row, or if it writes a unique value that the earlier one has added or removed. That finds references without a
-- foreign key too, and those within a text, an array or a document.
CREATE TEMP TABLE haops_link (id integer, previous integer, commit integer, has_conflict boolean);
CREATE TEMP TABLE haops_word (id integer, commit integer, word text COLLATE "C", is_written boolean, parents oid[]);
CREATE TEMP TABLE haops_unique (id bigint GENERATED ALWAYS AS IDENTITY, commit integer, target oid, words text[]);
CREATE TEMP TABLE haops_reused (number integer, attname name);
CREATE TEMP TABLE haops_follower (earlier integer, later integer, cause text);
CREATE INDEX ON pg_temp.haops_follower (earlier);

-- A number, a time, a truth value or a UUID is one word. A word such as ORD007001 also stands for its number.
CREATE FUNCTION pg_temp.haops_words(value text, category "char") RETURNS text[] IMMUTABLE RETURN CASE
  WHEN value IS NULL THEN '{}'
  WHEN category = 'N' AND strpos(value, '.') > 0 THEN ARRAY[rtrim(rtrim(value, '0'), '.')]
  WHEN category IN ('B', 'D', 'N', 'T') THEN ARRAY[value]
  ELSE ARRAY(SELECT DISTINCT spelling FROM regexp_matches(lower(value COLLATE "C"),
      '[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[a-z0-9]+|[^\x01-\x7F]+', 'g') word,
    unnest(ARRAY[replace(word[1], '-', ''), substring(word[1] FROM '^[a-z]*0*([1-9][0-9]*)$')]) spelling
    WHERE spelling IS NOT NULL) END;

-- A column that a sequence fills refers to nothing, unless that sequence was never used. A column with foreign keys
-- refers only to their tables.
CREATE TEMP VIEW haops_field AS
  SELECT c.number, place, attrelid, attname, typcategory, y.oid = 'uuid'::regtype AND atthasdef AS is_random,
    (SELECT seqrelid::regclass FROM pg_sequence WHERE seqrelid IN (
        SELECT refobjid FROM pg_attrdef f JOIN pg_depend ON classid = f.tableoid AND objid = f.oid
          WHERE adrelid = attrelid AND adnum = attnum AND refclassid = 'pg_class'::regclass
        UNION ALL SELECT objid FROM pg_depend WHERE (classid, refclassid, refobjid, refobjsubid, deptype)
          = ('pg_class'::regclass, 'pg_class'::regclass, attrelid, attnum, 'i'))
      AND (seqrelid IN (SELECT to_regclass(name) FROM pg_temp.haops_sequence)
        OR pg_sequence_last_value(seqrelid) IS NOT NULL) LIMIT 1) AS counter,
    (SELECT array_agg(coalesce(pg_partition_root(confrelid)::oid, confrelid)) FROM pg_constraint
      WHERE conrelid = attrelid AND contype = 'f' AND attnum = ANY (conkey)) AS parents
  FROM pg_temp.haops_table t JOIN pg_temp.haops_column c USING (number)
  JOIN pg_attribute ON attrelid = t.name::regclass AND attname = c.name JOIN pg_type y ON y.oid = atttypid
  WHERE c.type IS NOT NULL;

-- This function returns the sets of columns that can stand for a row: those of each unique index of the table or of a
-- partition, and each generated id by itself. Only its tree of nodes tells the columns of an index's expression.
CREATE FUNCTION pg_temp.haops_keys(item pg_temp.haops_table) RETURNS SETOF name[] LANGUAGE sql AS $$
  SELECT array_agg(attname ORDER BY attname) FROM pg_index JOIN pg_attribute ON attrelid = indrelid
    WHERE indrelid IN (SELECT pg_temp.haops_tree(item.name::regclass)) AND indisunique
    AND (attnum = ANY ((indkey::smallint[])[:indnkeyatts - 1])
      OR attnum IN (SELECT (regexp_matches(indexprs::text, ':varattno (\d+)', 'g'))[1]::smallint))
    GROUP BY indexrelid
  UNION
  SELECT ARRAY[attname] FROM pg_temp.haops_field WHERE number = item.number AND (counter IS NOT NULL OR is_random)
  UNION
  SELECT ARRAY[attname] FROM pg_temp.haops_reused WHERE number = item.number
$$;

-- This function notes the words of the steps after one commit, and the unique values of those before another.
CREATE FUNCTION pg_temp.haops_note_words(item pg_temp.haops_table, first_listed integer, last_loaded integer)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  key record;
BEGIN
  EXECUTE format('WITH f AS MATERIALIZED (SELECT * FROM pg_temp.haops_field WHERE number = %1$s AND counter IS NULL)'
    ' INSERT INTO pg_temp.haops_word SELECT id, commit, unnest(pg_temp.haops_words(wanted[place], typcategory)),'
    ' wanted[place] IS DISTINCT FROM expected[place], parents FROM pg_temp.haops_step_%1$s, f WHERE commit IN'
    ' (SELECT number FROM pg_temp.haops_commit WHERE reason IS NULL AND number > $1)', item.number) USING first_listed;
  FOR key IN SELECT attrelid, string_agg(format('expected[%s]', place), ', ') AS old_values,
        string_agg(format('wanted[%s]', place), ', ') AS new_values,
        string_agg(format('pg_temp.haops_words(state[%s], %L)', place, typcategory), ' || ') AS words
      FROM pg_temp.haops_keys(item) names JOIN pg_temp.haops_field ON number = item.number AND attname = ANY (names)
      GROUP BY names, attrelid LOOP
    EXECUTE format('INSERT INTO pg_temp.haops_unique (commit, target, words) SELECT commit, $3, %4$s'
      ' FROM (SELECT commit, expected, wanted FROM pg_temp.haops_step_%1$s'
      ' WHERE commit BETWEEN $1 AND $2 AND ARRAY[%2$s] <> ARRAY[%3$s]) s,'
      ' LATERAL (VALUES (expected), (wanted)) v (state) WHERE state IS NOT NULL',
      item.number, key.old_values, key.new_values, key.words) USING first_listed, last_loaded - 1, key.attrelid;
  END LOOP;
END $$;

-- A unique value is searched for by its rarest word, because its others may be in every row, as a tenant's number is.
CREATE FUNCTION pg_temp.haops_list_followers() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  first_listed integer := (SELECT min(number) FROM pg_temp.haops_commit WHERE reason IS NOT NULL);
  last_loaded integer := (SELECT max(number) FROM pg_temp.haops_commit WHERE reason IS NULL);
BEGIN
  IF (first_listed < last_loaded) IS NOT TRUE THEN
    RETURN;
  END IF;
  TRUNCATE pg_temp.haops_word, pg_temp.haops_unique, pg_temp.haops_follower;
  PERFORM pg_temp.haops_note_words(t, first_listed, last_loaded) FROM pg_temp.haops_table t;
  ANALYZE pg_temp.haops_word (id, commit, word), pg_temp.haops_unique (id, commit);
  INSERT INTO pg_temp.haops_follower
    SELECT earlier.commit, later.commit, 'a row that both change' FROM pg_temp.haops_link later
    JOIN pg_temp.haops_link earlier ON earlier.id = later.previous
    UNION
    SELECT u.commit, w.commit, format('the value %s of %s', u.word, target::regclass)
    FROM (SELECT DISTINCT ON (id) * FROM (SELECT u.*, word, count(*) OVER (PARTITION BY word)
      FROM pg_temp.haops_unique u, unnest(words) word) u ORDER BY id, count, length(word) DESC) u
    JOIN pg_temp.haops_word w ON w.word = u.word COLLATE "C" AND w.commit > u.commit AND is_written
      AND (parents IS NULL OR target = ANY (parents))
    JOIN (SELECT id, array_agg(word) AS words FROM pg_temp.haops_word GROUP BY id) whole ON whole.id = w.id
    WHERE whole.words @> u.words COLLATE "C";
  ANALYZE pg_temp.haops_follower;
  WITH RECURSIVE listed AS (SELECT number FROM pg_temp.haops_commit WHERE reason IS NOT NULL
      UNION SELECT later FROM listed, LATERAL (SELECT * FROM pg_temp.haops_follower WHERE earlier = number OFFSET 0) f)
    UPDATE pg_temp.haops_commit
    SET reason = format('its transaction may depend on transaction %s in this list, by %s', earlier_xid, cause)
    FROM (SELECT DISTINCT ON (later) later, xid AS earlier_xid, cause FROM pg_temp.haops_follower
      JOIN pg_temp.haops_commit ON number = earlier WHERE earlier IN (TABLE listed) ORDER BY later, earlier, cause) f
    WHERE reason IS NULL AND number = later;
END $$;

-- A migration may have changed what the values of a table mean, as from euros to cents. It has then updated the rows,
-- or has given the name of the table or of a column to another one, unless it was repeated here.
CREATE FUNCTION pg_temp.haops_list_after_migration(item pg_temp.haops_table) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format($sql$ UPDATE pg_temp.haops_commit c
    SET reason = format('its transaction may depend on transaction %%s in this list, by its migration', m.xid)
    FROM (SELECT number, xid FROM pg_temp.haops_commit WHERE has_ddl AND number IN (
        SELECT commit FROM pg_temp.haops_step_%1$s WHERE expected IS NOT NULL AND wanted IS NOT NULL
        UNION ALL SELECT commit FROM pg_temp.haops_lost_name n WHERE relation = $1 AND (
          (attribute, name) = (0, (SELECT relname FROM pg_class WHERE oid = $1))
          OR (attribute, name) IN (SELECT attnum, attname FROM pg_attribute WHERE attrelid = $1
            AND attname IN (SELECT name FROM pg_temp.haops_column WHERE number = %1$s AND type IS NOT NULL))))
      ORDER BY number LIMIT 1) m
    WHERE reason IS NULL AND c.number > m.number AND c.number IN (SELECT commit FROM pg_temp.haops_step_%1$s) $sql$,
    item.number) USING item.name::regclass::oid;
END $$;

CREATE FUNCTION pg_temp.haops_link_steps() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  section integer;
BEGIN
  FOR section IN SELECT number FROM pg_temp.haops_table LOOP
    EXECUTE format('INSERT INTO pg_temp.haops_link SELECT id, previous, commit, conflict IS NOT NULL'
      ' FROM pg_temp.haops_step_%s', section);
  END LOOP;
  ANALYZE pg_temp.haops_link, pg_temp.haops_commit;
  UPDATE pg_temp.haops_commit SET reason = 'a section with rows of its transaction was deleted from the file'
    WHERE reason IS NULL AND number IN (SELECT number FROM pg_temp.haops_commit
      LEFT JOIN (SELECT commit, count(*) FROM pg_temp.haops_link GROUP BY commit) l ON commit = number
      WHERE step_count <> coalesce(count, 0));
  PERFORM pg_temp.haops_list_after_migration(t) FROM pg_temp.haops_table t
    WHERE EXISTS (SELECT FROM pg_temp.haops_commit WHERE has_ddl);
END $$;

-- A refusal concerns all steps of a row together, so it counts for the first one, on which the others depend.
CREATE FUNCTION pg_temp.haops_list_commits() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  UPDATE pg_temp.haops_commit SET reason = 'another row of its transaction has a conflict'
    WHERE reason IS NULL AND number IN (SELECT commit FROM pg_temp.haops_link WHERE has_conflict
      UNION SELECT commit FROM pg_temp.haops_link JOIN pg_temp.haops_refused USING (id));
  PERFORM pg_temp.haops_list_followers();
  ANALYZE pg_temp.haops_commit;
END $$;
