-- The job for watched runs asks here what has kept VACUUM from this database's dead rows for some time. The kinds are
-- those of HaHolderKind. A transaction id in any database counts, because it is part of every snapshot. It comes before
-- the snapshots that only contain it. The repairs are written as in alerts/server/repairs.sql.
WITH session AS (
  SELECT *, CASE WHEN backend_type = 'client backend' AND application_name <> 'pg_dump'
    THEN concat_ws(' ', 'snapshot', 0, pid, (extract(epoch FROM xact_start) * 1000000)::bigint) END AS repair
  FROM pg_stat_activity WHERE xact_start < now() - interval '10 s')
SELECT kind, pid, name, repair FROM (
  SELECT 1, pid, application_name, repair, age(backend_xid), true FROM session
  UNION ALL
  SELECT 1, pid, application_name, repair, age(backend_xmin), false FROM session
    WHERE datname = current_database() AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
  UNION ALL
  SELECT 2, 0, gid, concat_ws(' ', 'prepared', dbid, transaction), age(transaction), true FROM pg_prepared_xact()
    WHERE prepared < now() - interval '10 s'
  UNION ALL
  SELECT 3, 0, slot_name::text, NULL, age(xmin), false FROM pg_replication_slots WHERE age(xmin) > 1000
  UNION ALL
  SELECT 4, 0, application_name, NULL, age(backend_xmin), false FROM pg_stat_replication WHERE age(backend_xmin) > 1000
) holder (kind, pid, name, repair, age, is_own)
WHERE age IS NOT NULL ORDER BY age DESC, is_own DESC LIMIT 1
