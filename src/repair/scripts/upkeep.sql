-- ANALYZE and VACUUM. The arguments are the OID of the table, and its changed or dead rows when it was found slow.
-- Truncating the file would need a lock that blocks everybody.
SELECT format(CASE $1[1] WHEN 'analyze' THEN 'ANALYZE %s' ELSE 'VACUUM (TRUNCATE false) %s' END, c.oid::regclass),
  c.oid, haops_internal.msg('repair.table', c.oid::regclass::text, haops_internal.readable(current_database())),
  NULL::jsonb
FROM pg_class c
WHERE c.oid = $1[3]::oid AND $1[4]::bigint < 2 * CASE $1[1] WHEN 'analyze' THEN pg_stat_get_mod_since_analyze(c.oid)
  ELSE pg_stat_get_dead_tuples(c.oid) END
