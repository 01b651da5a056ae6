-- update_begin.sql: the start of the update script.
--
-- The update runs the install script again, as update.sed rewrites it: functions, views and triggers are replaced in
-- place, missing tables and event triggers are created, and the default rules go into haops_update.default_rule. What
-- that cannot do, such as a new column of a table or another result type, needs a step in update_changes.sql. The steps
-- of the releases between the old version and this one come first, from src/upgrade/released.

CREATE SCHEMA haops_update;

CREATE UNLOGGED TABLE haops_update.context AS
	SELECT current_setting('role') AS caller, e.extowner AS owner, e.oid AS extension
	FROM pg_extension e WHERE e.extname = 'pg_haops';

-- New objects belong to the extension's owner, whichever superuser runs this.
SELECT set_config('role', r.rolname, true) FROM haops_update.context c JOIN pg_roles r ON r.oid = c.owner
WHERE r.rolsuper AND r.rolname <> current_user;

CREATE FUNCTION haops_update.run_as(role oid, statement text) RETURNS void
LANGUAGE c STRICT AS 'MODULE_PATHNAME', 'ha_api_update_run_as';

-- A step that needs the new objects defines a procedure, and names it here. update_end.sql calls these in order.
CREATE UNLOGGED TABLE haops_update.later_step (place integer GENERATED ALWAYS AS IDENTITY, name regproc);

-- OFFSET 0 forces index lookups: the catalog's statistics know nothing of what this script creates.
CREATE VIEW haops_update.object AS
	SELECT o.*, (pg_identify_object(o.classid, o.objid, 0)).identity
	FROM pg_depend d, LATERAL (SELECT * FROM (
		SELECT tableoid, oid, 0, 'SCHEMA', oid::regnamespace::text, nspname, NULL::name, nspowner, nspacl, 'n'
		FROM pg_namespace
		UNION ALL
		SELECT tableoid, oid, 0, CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END,
			relnamespace::regnamespace::text,
			relname, NULL, relowner, relacl, CASE relkind WHEN 'S' THEN 's' ELSE 'r' END FROM pg_class
		UNION ALL
		SELECT c.tableoid, c.oid, a.attnum, 'TABLE', c.relnamespace::regnamespace::text, c.relname, a.attname,
			c.relowner,
			a.attacl, 'c' FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND NOT a.attisdropped
				AND a.attnum > 0
		UNION ALL
		SELECT tableoid, oid, 0, 'FUNCTION', pronamespace::regnamespace::text, proname, NULL, proowner, proacl, 'f'
		FROM pg_proc) AS o (classid, objid, objsubid, kind, schema, name, "column", owner, acl, acl_kind)
		WHERE o.classid = d.classid AND o.objid = d.objid OFFSET 0) o
	WHERE d.deptype = 'e' AND o.schema <> 'haops_update'
		AND d.refclassid = 'pg_extension'::regclass AND d.refobjid = (SELECT extension FROM haops_update.context);

-- Takes all locks or none, so that no reader deadlocks with the update. Workers lock statement_run first
-- (pgtools/schema.h). Setting the same owner locks a view; LOCK would also lock the system catalogs that it reads.
DO $$
DECLARE
	timeout pg_catalog.text := current_setting('lock_timeout');
	deadline pg_catalog.timestamptz := clock_timestamp() + coalesce(nullif(timeout, '0'), '1 min')::interval;
	locks pg_catalog.text[] := ARRAY(SELECT format('ALTER TABLE %s OWNER TO %s', identity, owner::regrole)
		FROM haops_update.object WHERE kind = 'TABLE' AND objsubid = 0 ORDER BY name <> 'statement_run');
BEGIN
	LOOP
		BEGIN
			PERFORM set_config('lock_timeout', coalesce(nullif(timeout, '0'), '1min'), true);
			EXECUTE locks[1];
			PERFORM set_config('lock_timeout', '200ms', true);
			EXECUTE array_to_string(locks[2:], '; ');
			PERFORM set_config('lock_timeout', timeout, true);
			EXIT;
		EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
			IF clock_timestamp() >= deadline THEN
				RAISE;
			END IF;
		END;
	END LOOP;
END
$$;

-- What the DBA has granted and revoked. A GRANT in this script would record it as the extension's own, and pg_dump
-- would leave it out from then on. So it is taken back here, and repeated at the end. A privilege that another role
-- than the owner has granted is never the extension's own.
CREATE UNLOGGED TABLE haops_update.privilege AS
	SELECT o.kind, o.schema, o.name, o."column", o.identity, a.grantor, a.is_grantable, a.privilege_type, a.place,
		CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS grantee, side.granted
	FROM haops_update.object o
	LEFT JOIN pg_init_privs i ON (i.classoid, i.objoid, i.objsubid) = (o.classid, o.objid, o.objsubid),
		LATERAL (SELECT CASE o.objsubid WHEN 0 THEN acldefault(o.acl_kind::"char", o.owner) END) AS d (acl),
		LATERAL (VALUES (true, o.acl, i.initprivs), (false, i.initprivs, o.acl)) AS side (granted, acl, other),
		aclexplode(nullif(coalesce(side.acl, d.acl), '{}'))
			WITH ORDINALITY AS a (grantor, grantee, privilege_type, is_grantable, place)
	WHERE a.grantee <> o.owner AND (a.grantee = 0 OR a.grantee IN (SELECT oid FROM pg_roles)) AND NOT EXISTS (
		SELECT FROM aclexplode(nullif(coalesce(side.other, d.acl), '{}')) b
		WHERE (b.grantee, b.privilege_type) = (a.grantee, a.privilege_type) AND b.is_grantable >= a.is_grantable
			AND CASE WHEN side.granted THEN a.grantor ELSE b.grantor END = o.owner);

SELECT haops_update.run_as(c.owner, format('REVOKE %s %s ON %s %s FROM %s CASCADE', p.privilege_type,
	'(' || quote_ident(p."column") || ')', p.kind, p.identity, p.grantee))
FROM haops_update.privilege p, haops_update.context c WHERE p.granted;

CREATE PROCEDURE haops_update.restore_privileges() LANGUAGE plpgsql AS $$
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
	DELETE FROM haops_update.privilege;
END
$$;

-- Replacing a view resets its options, such as security_invoker.
CREATE UNLOGGED TABLE haops_update.relation_option AS
	SELECT identity, (SELECT reloptions FROM pg_class WHERE oid = objid) FROM haops_update.object
	WHERE kind = 'TABLE' AND objsubid = 0;
