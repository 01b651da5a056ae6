-- 99_grants.sql: PUBLIC has no rights. Each part ends with the grants on its own objects.

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA haops, haops_internal FROM PUBLIC;
REVOKE ALL ON ALL TABLES IN SCHEMA haops, haops_internal FROM PUBLIC;

-- The default privileges of whoever runs this are meant for his applications. A trigger of theirs here would run with
-- his rights. They may read, as a role for backups must.
DO $$
DECLARE
	other pg_catalog.text;
BEGIN
	FOR other IN SELECT DISTINCT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
		FROM pg_default_acl d, aclexplode(d.defaclacl) a
		WHERE pg_get_userbyid(a.grantee) NOT IN (current_user, 'pg_monitor', 'haops_operator', 'haops_worker')
	LOOP
		EXECUTE format('REVOKE CREATE ON SCHEMA haops, haops_internal FROM %1$s;'
			'REVOKE ALL ON ALL FUNCTIONS IN SCHEMA haops, haops_internal FROM %1$s;'
			'REVOKE USAGE, UPDATE ON ALL SEQUENCES IN SCHEMA haops, haops_internal FROM %1$s;'
			'REVOKE INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER '
			'ON ALL TABLES IN SCHEMA haops, haops_internal FROM %1$s', other);
	END LOOP;
END
$$;

-- A publication of all tables may come later, and would forbid UPDATE and DELETE on those without a key.
DO $$
DECLARE
	keyless pg_catalog.regclass;
BEGIN
	FOR keyless IN SELECT c.oid FROM pg_class c WHERE c.relkind = 'r'
		AND c.relnamespace IN ('haops'::regnamespace, 'haops_internal'::regnamespace)
		AND NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indisprimary)
	LOOP
		EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL', keyless);
	END LOOP;
END
$$;

-- What the workers do beyond reading.
GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA haops_internal TO haops_worker;
GRANT INSERT, UPDATE, DELETE ON haops.alert_evaluation, haops.alert_notification, haops.alert_silence TO haops_worker;
GRANT USAGE ON ALL SEQUENCES IN SCHEMA haops, haops_internal TO haops_worker;
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA haops_internal TO haops_worker;

-- pg_dump reads the rules and the silences, and the owner of a database must still be able to dump it.
GRANT USAGE ON SCHEMA haops TO pg_database_owner;
GRANT SELECT ON haops.alert_rule, haops.alert_silence, haops.alert_silence_id_seq TO pg_database_owner, pg_monitor;
