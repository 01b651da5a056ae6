-- update_end.sql: repeats the DBA's grants and revocations, and removes what only the update needs.

DO $$
DECLARE
	p pg_catalog.record;
BEGIN
	FOR p IN SELECT s.granted, s.grantor, s.grantee, s.is_grantable, o.owner, format('%s %s ON %s %s',
			s.privilege_type, '(' || quote_ident(o."column") || ')', o.kind, o.identity) AS what
		FROM haops_update.privilege s JOIN haops_update.object o USING (kind, schema, name)
		WHERE o."column" IS NOT DISTINCT FROM s."column" AND (o.identity = s.identity
			OR s.identity NOT IN (SELECT identity FROM haops_update.object WHERE kind = 'FUNCTION'))
		ORDER BY s.granted, s.kind <> 'SCHEMA', s."column" IS NOT NULL, s.place
	LOOP
		IF NOT p.granted THEN
			PERFORM haops_update.run_as(p.owner, format('REVOKE %s FROM %s', p.what, p.grantee));
			CONTINUE;
		END IF;
		p.what := format('GRANT %s TO %s %s', p.what, p.grantee, CASE WHEN p.is_grantable THEN 'WITH GRANT OPTION' END);
		BEGIN
			PERFORM haops_update.run_as(p.grantor, p.what);
		EXCEPTION WHEN insufficient_privilege THEN -- the grantor can no longer use the schema
			PERFORM haops_update.run_as(p.owner, p.what);
		END;
	END LOOP;
END
$$;

SELECT set_config('role', caller, true) FROM haops_update.context WHERE caller <> current_setting('role');
DROP SCHEMA haops_update CASCADE;
