-- 99_grants.sql: PUBLIC may read and change nothing. Each part ends with the grants on its own objects.

DROP FUNCTION haops_internal.add_default_rule;

-- Not ON ALL ... IN SCHEMA: at an update our schemas may also hold objects of the DBA's.
DO $$
DECLARE
	own pg_catalog.record;
	others pg_catalog.text := (SELECT string_agg(DISTINCT a.grantee::regrole::text, ', ')
		FROM pg_default_acl d, aclexplode(d.defaclacl) a WHERE a.grantee <> 0
			AND pg_get_userbyid(a.grantee) NOT IN (current_user, 'pg_monitor', 'haops_operator', 'haops_worker'));
	-- The database's owner may use haops_internal, for vacuumdb. That must not open its tables to him.
	outsiders pg_catalog.text := (SELECT string_agg(DISTINCT a.grantee::regrole::text, ', ')
		FROM pg_default_acl d, aclexplode(d.defaclacl) a WHERE a.grantee <> 0
			AND pg_get_userbyid(a.grantee) <> 'haops_worker' AND a.grantee NOT IN (
				SELECT (aclexplode(nspacl)).grantee FROM pg_namespace WHERE nspname = 'haops_internal'));
BEGIN
	FOR own IN SELECT d.objid, o.type, o.schema, replace(o.type, 'view', 'table') || ' ' || o.identity AS object
		FROM pg_extension e JOIN pg_depend d ON (d.refclassid, d.refobjid, d.deptype) = (e.tableoid, e.oid, 'e'),
			pg_identify_object(d.classid, d.objid, 0) o
		WHERE e.extname = 'pg_haops' AND o.type IN ('schema', 'table', 'view', 'sequence', 'function')
			AND coalesce(o.schema, o.identity) <> 'haops_update'
	LOOP
		EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', own.object);

		-- The default privileges of whoever runs this are meant for his applications. A trigger of theirs here would
		-- run with his rights. They may read, as a role for backups must.
		IF others IS NOT NULL THEN
			EXECUTE format('REVOKE %s ON %s FROM %s',
				CASE own.type WHEN 'schema' THEN 'CREATE' WHEN 'function' THEN 'ALL'
				WHEN 'sequence' THEN 'USAGE, UPDATE' ELSE 'INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER' END,
				own.object, others);
		END IF;
		IF outsiders IS NOT NULL AND own.schema = 'haops_internal' THEN
			EXECUTE format('REVOKE ALL ON %s FROM %s', own.object, outsiders);
		END IF;

		-- What the workers do beyond reading.
		IF own.schema = 'haops_internal' OR own.type = 'sequence' THEN
			EXECUTE format('GRANT %s ON %s TO haops_worker', CASE own.type WHEN 'function' THEN 'EXECUTE'
				WHEN 'sequence' THEN 'USAGE' ELSE 'SELECT, INSERT, UPDATE, DELETE' END, own.object);
		ELSIF own.schema = 'haops_brief' THEN
			EXECUTE format('GRANT SELECT ON %s TO pg_monitor, haops_operator', own.object);
		END IF;

		-- A publication of all tables may come later, and would forbid UPDATE and DELETE on those without a key.
		IF own.type = 'table' AND NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = own.objid
			AND i.indisprimary) THEN
			EXECUTE format('ALTER %s REPLICA IDENTITY FULL', own.object);
		END IF;
	END LOOP;
END
$$;

-- A view calls functions with its reader's rights. These only format their arguments, read a setting, or check the
-- reader's rights themselves.
GRANT EXECUTE ON FUNCTION haops_internal.msg(text), haops_internal.msg(text, "any"), haops_internal.msg_list(text[]),
	haops_internal.msg_join(text, "any"), haops_internal.format_message(jsonb, boolean),
	haops_internal.warn_outside_alert_database(), haops_internal.with_statements(text, timestamptz),
	haops_internal.sample_lifetime(), haops_internal.is_lossless() TO PUBLIC;

GRANT INSERT, UPDATE, DELETE ON haops.alert_evaluation, haops.alert_notification, haops.alert_silence TO haops_worker;

-- pg_dump reads the rules and the silences, and the owner of a database must still be able to dump it.
-- His vacuumdb and reindexdb name every table, which takes USAGE on its schema.
GRANT USAGE ON SCHEMA haops, haops_internal TO pg_database_owner;
GRANT SELECT ON haops.alert_rule, haops.alert_silence, haops.alert_silence_id_seq TO pg_database_owner, pg_monitor;
