-- update_end.sql: runs the later steps, restores what the DBA has set, and removes what only the update needs.

DO $$
DECLARE
	step pg_catalog.regproc;
BEGIN
	FOR step IN SELECT name FROM haops_update.later_step ORDER BY place LOOP
		EXECUTE format('CALL %s()', step);
	END LOOP;
END
$$;

UPDATE haops_internal.alert SET number = nextval('haops_internal.alert_number')
WHERE number IS NULL AND fired_at IS NOT NULL AND ended_at IS NULL;

-- The check of the rules needs the privileges of haops_alerts, so those come first.
CALL haops_update.restore_privileges();
CALL haops_update.drop_old_objects();
CALL haops_update.resume_triggers();

SELECT haops_update.run_as(relowner, format('ALTER TABLE %s SET (%s)', s.identity, array_to_string(s.reloptions, ', ')))
FROM haops_update.relation_option s JOIN pg_class c ON c.oid = to_regclass(s.identity) WHERE s.reloptions IS NOT NULL;

SELECT set_config('role', caller, true) FROM haops_update.context WHERE caller <> current_setting('role');
DROP SCHEMA haops_update CASCADE;
