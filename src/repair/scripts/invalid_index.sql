-- The argument is the OID of the index. The view decides whether it is to be rebuilt or dropped.
SELECT format('%s INDEX CONCURRENTLY %I.%I', CASE $1[1] WHEN 'reindex' THEN 'REINDEX' ELSE 'DROP' END,
    i.schema, i.index),
  x.indrelid,
  haops_internal.msg('repair.index', format('%I.%I', i.schema, i.index), haops_internal.readable(current_database())),
  i.why
FROM haops_internal.invalid_indexes i JOIN pg_index x ON x.indexrelid = i.index_relation
WHERE i.index_relation = $1[3]::oid AND i.repair = $1[1]
