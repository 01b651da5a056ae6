-- The repairs that act on one session. The arguments are its pid, and the start of its transaction in microseconds, or
-- outside one that of the session. The statement tests both again, and for an idle or waiting session that too.
SELECT format('SELECT %s FROM pg_stat_get_activity(%s) WHERE coalesce(xact_start, backend_start) = %L%s',
    CASE $1[1] WHEN 'waiter' THEN 'pg_cancel_backend(pid)' ELSE 'pg_terminate_backend(pid, 5000)' END,
    a.pid, coalesce(a.xact_start, a.backend_start),
    CASE $1[1] WHEN 'waiter' THEN ' AND wait_event_type = ''Lock''' WHEN 'idle' THEN ' AND state ^@ ''idle''' END),
  0::oid,
  haops_internal.msg('repair.session', a.pid, haops_internal.readable(a.usename),
    coalesce(nullif(a.application_name, ''), '-'), haops_internal.readable(a.datname)),
  CASE WHEN $1[1] <> 'waiter' AND r.note NOT IN ('remedy.terminate', 'remedy.unsafe_path')
    THEN haops_internal.msg(r.note) END
FROM pg_stat_activity a,
  haops_internal.remedy(a.backend_type, a.pid, NULL, a.state, a.wait_event,
    CASE WHEN a.state ^@ 'idle' THEN interval '1 day' END) r
WHERE a.pid = $1[3]::integer AND a.backend_type = 'client backend' AND a.wait_event IS DISTINCT FROM 'SyncRep'
  AND extract(epoch FROM coalesce(a.xact_start, a.backend_start)) * 1000000 = $1[4]::numeric
  AND CASE $1[1]
    WHEN 'idle' THEN a.state ^@ 'idle in transaction'
    WHEN 'snapshot' THEN a.backend_xid IS NOT NULL OR a.backend_xmin IS NOT NULL
    WHEN 'waiter' THEN a.wait_event_type = 'Lock' AND a.pid IN (SELECT blocker_pid FROM haops.lock_waits)
    ELSE a.pid IN (SELECT root_pid FROM haops.lock_waits) END
