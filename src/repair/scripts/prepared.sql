-- The argument is the transaction id, because a coordinator may use the same name again.
SELECT format('ROLLBACK PREPARED %L', p.gid), 0::oid,
  haops_internal.msg('repair.prepared', haops_internal.readable(p.gid), haops_internal.readable(p.owner),
    haops_internal.readable(p.database)),
  NULL::jsonb
FROM pg_prepared_xacts p WHERE p.transaction = $1[3]::xid
