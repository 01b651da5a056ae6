-- The argument is the OID of a table. Of a partitioned one, only the bloated partitions are rewritten.
--
-- pg_repack builds the indexes as a superuser, so none may call a function of another role. owners_code.h refuses one
-- that is added after this check.
SELECT CASE WHEN o.obstacle IS NULL THEN format(CASE WHEN v.is_built_in THEN 'REPACK (CONCURRENTLY) %s'
    ELSE 'pg_repack --table %s' END, b.relation::regclass) END,
  b.relation,
  haops_internal.msg('repair.table', $1[3]::oid::regclass::text, haops_internal.readable(current_database())),
  o.obstacle
FROM haops_internal.table_bloat b JOIN pg_class c ON c.oid = b.relation,
  (SELECT current_setting('server_version_num')::integer >= 190000) AS v (is_built_in),
  LATERAL (SELECT CASE
    WHEN NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indisprimary)
      THEN haops_internal.msg('repair.no_key', c.oid::regclass::text)
    WHEN NOT v.is_built_in AND EXISTS (
      SELECT FROM pg_index i JOIN pg_depend d ON (d.classid, d.objid) = ('pg_class'::regclass, i.indexrelid)
      JOIN pg_proc p ON (d.refclassid, d.refobjid) = ('pg_proc'::regclass, p.oid) JOIN pg_roles r ON r.oid = p.proowner
      WHERE i.indrelid = c.oid AND NOT r.rolsuper)
      THEN haops_internal.msg('repair.owners_code', c.oid::regclass::text)
    ELSE haops_internal.lack_of_space(greatest(pg_total_relation_size(c.oid) - b.reclaimable_bytes, 0)) END)
    AS o (obstacle)
WHERE b.verdict = 'bloated' AND c.relkind = 'r'
  AND (c.oid = $1[3]::oid OR c.oid IN (SELECT relid FROM pg_partition_tree($1[3]::oid)))
ORDER BY c.oid
