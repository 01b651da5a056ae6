-- The arguments are the slot's name and position. PostgreSQL itself refuses to drop one that has just become active.
SELECT format('SELECT pg_drop_replication_slot(%L)', s.slot_name), 0::oid,
  haops_internal.msg('repair.slot', s.slot_name), NULL::jsonb
FROM pg_replication_slots s
WHERE s.slot_name = $1[3] AND NOT s.active
  AND (s.wal_status = 'lost' OR coalesce(s.confirmed_flush_lsn, s.restart_lsn) = $1[4]::pg_lsn)
