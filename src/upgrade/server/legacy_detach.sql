-- legacy_detach.sql: moves the objects of the first 1.0 catalog out of the way, for the update to create all anew.
-- legacy_migrate.sql then copies their contents.

CREATE UNLOGGED TABLE haops_update.old_object AS
	SELECT classid, objid, kind, name, identity FROM haops_update.object
	WHERE kind <> 'SCHEMA' AND objsubid = 0
		AND NOT EXISTS (SELECT FROM haops_update.object WHERE schema = 'haops_internal');

-- The DBA's objects that use ours. Their definitions are read while ours have their names.
CREATE UNLOGGED TABLE haops_update.dependent AS
	WITH d AS (
		SELECT DISTINCT d.classid, d.objid FROM pg_depend d
		JOIN haops_update.old_object o ON (o.classid, o.objid) = (d.refclassid, d.refobjid))
	SELECT c.oid::regclass::text AS name, c.relowner AS owner,
		format('CREATE OR REPLACE VIEW %s %s AS %s', c.oid::regclass,
		'WITH (' || array_to_string(c.reloptions, ', ') || ')', pg_get_viewdef(c.oid)) AS definition
	FROM d JOIN pg_rewrite r ON (r.tableoid, r.oid) = (d.classid, d.objid) JOIN pg_class c ON c.oid = r.ev_class
	WHERE c.relkind = 'v' AND (c.tableoid, c.oid) NOT IN (SELECT classid, objid FROM haops_update.old_object)
	UNION ALL
	SELECT p.oid::regprocedure::text, p.proowner, pg_get_functiondef(p.oid)
	FROM d JOIN pg_proc p ON (p.tableoid, p.oid) = (d.classid, d.objid)
	WHERE p.prosqlbody IS NOT NULL
	UNION ALL
	SELECT t.tgname, (SELECT owner FROM haops_update.context), pg_get_triggerdef(t.oid)
	FROM d JOIN pg_trigger t ON (t.tableoid, t.oid) = (d.classid, d.objid)
	WHERE NOT t.tgisinternal AND t.tgname <> 'written';

-- Default privileges must not open a recreated relation to a role that could not read the old one.
INSERT INTO haops_update.privilege (kind, schema, name, identity, privilege_type, grantee, granted)
SELECT o.kind, o.schema, o.name, o.identity, 'SELECT', a.grantee::regrole, false
FROM haops_update.object o JOIN haops_update.old_object USING (classid, objid),
	(SELECT DISTINCT a.grantee FROM pg_default_acl d, aclexplode(d.defaclacl) a) a
WHERE o.kind <> 'FUNCTION' AND o.objsubid = 0 AND a.grantee NOT IN (0, o.owner)
	AND NOT EXISTS (SELECT FROM aclexplode(o.acl) b WHERE b.grantee = a.grantee AND b.privilege_type = 'SELECT');

DO $$
DECLARE
	o pg_catalog.record;
BEGIN
	FOR o IN SELECT * FROM haops_update.old_object ORDER BY kind LOOP
		IF o.kind = 'TABLE' AND (SELECT relrowsecurity FROM pg_class WHERE oid = o.objid) THEN
			RAISE 'cannot update pg_haops because table % has row security', o.identity
				USING ERRCODE = 'feature_not_supported', HINT = 'Disable it, update, and create its policies again.';
		END IF;
		IF o.kind <> 'FUNCTION' AND o.objid IN (SELECT unnest(extconfig) FROM pg_extension) THEN
			EXECUTE format('ALTER EXTENSION pg_haops DROP %s %s', o.kind, o.identity); -- from pg_dump's list
		END IF;
		IF o.kind <> 'SEQUENCE' THEN
			EXECUTE format('ALTER %s %s SET SCHEMA haops_update', o.kind, o.identity);
		END IF;
	END LOOP;
	IF FOUND THEN
		DELETE FROM haops_update.shipped_rule;
	END IF;
END
$$;
