-- The arguments are the OIDs of the role and the database, and a hash of the application's name. A session that holds
-- an advisory lock is idle on purpose.
SELECT format('SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = ''client backend'' '
    'AND (usesysid, datid, application_name) = (%s, %s, %L) AND state = ''idle'' '
    'AND state_change < now() - interval ''1 min'' AND pid NOT IN (SELECT pid FROM pg_locks WHERE pid IS NOT NULL)',
    a.usesysid, a.datid, a.application_name),
  0::oid,
  haops_internal.msg('repair.connections', count(*), haops_internal.readable(a.usename),
    coalesce(nullif(a.application_name, ''), '-'), haops_internal.readable(a.datname)),
  NULL::jsonb
FROM pg_stat_activity a
WHERE a.backend_type = 'client backend'
  AND (a.usesysid, a.datid, hashtext(a.application_name)) = ($1[3]::oid, $1[4]::oid, $1[5]::integer)
  AND a.state = 'idle' AND a.state_change < now() - interval '1 min'
  AND a.pid NOT IN (SELECT pid FROM pg_locks WHERE pid IS NOT NULL)
GROUP BY a.usesysid, a.usename, a.datid, a.datname, a.application_name
