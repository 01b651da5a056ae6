-- The arguments are the OID of a table or partition, and for each column its number there, a colon and its indoption.
--
-- Each partition gets its own index. That of the parent comes last, and only adopts them. It would build any that
-- differs while it blocks writes, so only an exact match counts for a partition.
WITH wanted AS (
  SELECT array_agg(a.attname ORDER BY k.place) AS names, array_agg(k.option ORDER BY k.place) AS options,
    string_agg(quote_ident(a.attname) || ('{""," DESC NULLS LAST"," NULLS FIRST"," DESC"}'::text[])[k.option + 1], ', '
      ORDER BY k.place) AS list
  FROM (SELECT place, split_part(word, ':', 1)::smallint AS attnum, split_part(word, ':', 2)::smallint AS option
    FROM unnest($1[4:]) WITH ORDINALITY AS w (word, place)) k
  LEFT JOIN pg_attribute a ON a.attrelid = $1[3]::oid AND a.attnum = k.attnum AND NOT a.attisdropped
  HAVING count(a.attname) = count(*)),
root AS (SELECT coalesce(pg_partition_root(oid), oid)::oid AS oid FROM pg_class WHERE oid = $1[3]::oid),
lacking AS (
  SELECT c.oid, c.relkind, c.oid = root.oid AS is_root,
    greatest(c.reltuples, 0)::numeric * (20 + 8 * cardinality(w.names)) AS bytes
  FROM root, wanted w, pg_class c
  WHERE (c.oid = root.oid OR c.relkind = 'r' AND c.oid IN (SELECT relid FROM pg_partition_tree(root.oid)))
    AND NOT EXISTS (
      SELECT FROM pg_index i JOIN pg_class x ON x.oid = i.indexrelid JOIN pg_am m ON m.oid = x.relam,
        LATERAL (SELECT array_agg(a.attname ORDER BY k) AS names, array_agg(i.indoption[k] ORDER BY k) AS options,
            bool_and(o.opcdefault AND i.indcollation[k] = a.attcollation) AS is_plain
          FROM generate_series(0, cardinality(w.names) - 1) k
          JOIN pg_attribute a ON (a.attrelid, a.attnum) = (c.oid, i.indkey[k])
          JOIN pg_opclass o ON o.oid = i.indclass[k]) first
      WHERE i.indrelid = c.oid AND i.indisvalid AND i.indpred IS NULL AND m.amname = 'btree'
        AND (first.names, first.options, first.is_plain) = (w.names, w.options, true)
        AND (c.oid = root.oid OR i.indnatts = cardinality(w.names) AND NOT i.indisunique AND NOT i.indisexclusion
          AND NOT x.relispartition)))
SELECT CASE WHEN room.lack IS NULL THEN format('CREATE INDEX %sON %s (%s)',
    CASE WHEN l.relkind <> 'p' THEN 'CONCURRENTLY ' END, l.oid::regclass, w.list) END,
  l.oid, haops_internal.msg('repair.table', root.oid::regclass::text, haops_internal.readable(current_database())),
  room.lack
FROM lacking l, wanted w, root,
  (SELECT haops_internal.lack_of_space(coalesce(sum(bytes) FILTER (WHERE relkind <> 'p'), 0)) FROM lacking)
    AS room (lack)
WHERE EXISTS (SELECT FROM lacking WHERE is_root)
ORDER BY l.is_root, l.oid
