-- update_end.sql: repeats the DBA's privileges and options, and removes what only the update needs.

CALL haops_update.restore_privileges();

SELECT haops_update.run_as(relowner, format('ALTER TABLE %s SET (%s)', s.identity, array_to_string(s.reloptions, ', ')))
FROM haops_update.relation_option s JOIN pg_class c ON c.oid = to_regclass(s.identity) WHERE s.reloptions IS NOT NULL;

SELECT set_config('role', caller, true) FROM haops_update.context WHERE caller <> current_setting('role');
DROP SCHEMA haops_update CASCADE;
