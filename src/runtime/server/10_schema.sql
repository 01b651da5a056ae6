-- 10_schema.sql: the schemas and the roles of pg_haops.

-- A subscriber that lacks one of our tables stops at the first row of it.
DO $$
DECLARE
	publication pg_catalog.name := (SELECT pg_catalog.min(pubname) FROM pg_catalog.pg_publication WHERE puballtables);
BEGIN
	IF publication IS NULL OR pg_catalog.current_setting('haops.published', true) = 'on' THEN
		RETURN;
	ELSIF EXISTS (SELECT FROM pg_catalog.pg_depend d JOIN pg_catalog.pg_extension e
		ON (e.tableoid, e.oid) = (d.refclassid, d.refobjid) WHERE e.extname = 'pg_haops')
	THEN -- an update: our tables are published already
		RAISE WARNING 'publication "%" includes the tables of pg_haops, which this update changes', publication
			USING HINT = 'If its subscribers have the extension, update the extension on them too.';
	ELSE
		RAISE EXCEPTION 'publication "%" would include the tables of pg_haops, which would stop its subscribers',
			publication
			USING ERRCODE = 'object_not_in_prerequisite_state', HINT =
				'Publish FOR TABLES IN SCHEMA instead. If all consumers skip the schemas haops and haops_internal, '
				'run SET haops.published = on and try again.';
	END IF;
END
$$;

CREATE SCHEMA haops;
COMMENT ON SCHEMA haops IS 'pg_haops: views and functions for administrators';

-- Everything that only the views, the functions and the workers of pg_haops use. It may change in every version.
CREATE SCHEMA haops_internal;
COMMENT ON SCHEMA haops_internal IS 'pg_haops: internal objects behind schema haops; not to be used directly';

-- Roles belong to the whole server and may exist already. An existing role gets no rights here: it may belong to
-- somebody else.
DO $$
BEGIN
	PERFORM FROM pg_catalog.pg_roles WHERE rolname = 'haops_operator';
	IF NOT FOUND THEN
		CREATE ROLE haops_operator NOLOGIN;
		COMMENT ON ROLE haops_operator IS 'may call the functions in schema haops that change the cluster';
	END IF;
	PERFORM FROM pg_catalog.pg_roles WHERE rolname = 'haops_alerts';
	IF NOT FOUND THEN
		CREATE ROLE haops_alerts NOLOGIN IN ROLE pg_monitor;
		COMMENT ON ROLE haops_alerts IS 'evaluates the alert rules; only its members may write their queries';
	END IF;
	PERFORM FROM pg_catalog.pg_roles WHERE rolname = 'haops_worker';
	IF NOT FOUND THEN
		CREATE ROLE haops_worker NOLOGIN IN ROLE pg_monitor;
		COMMENT ON ROLE haops_worker IS 'takes the samples of pg_haops and keeps its alerts; not to be granted';
	END IF;
END
$$;

-- Whoever has made one of them beforehand has a hold on it. It may have been granted on purpose, but not haops_worker.
DO $$
DECLARE
	held pg_catalog.record;
BEGIN
	FOR held IN
		SELECT r.rolname, h.rolname AS holder FROM pg_catalog.pg_roles r, pg_catalog.pg_roles h
		WHERE r.rolname IN ('haops_operator', 'haops_alerts', 'haops_worker') AND NOT h.rolsuper
			AND (h.oid = r.oid AND r.rolcanlogin OR EXISTS (SELECT FROM pg_catalog.pg_auth_members m
				WHERE m.roleid = r.oid AND m.member = h.oid AND (m.admin_option OR r.rolname = 'haops_worker')))
	LOOP
		IF held.rolname = 'haops_worker' THEN
			RAISE EXCEPTION 'a login as "%" can use the privileges of the internal role haops_worker', held.holder
				USING ERRCODE = 'object_not_in_prerequisite_state', HINT =
					'Revoke haops_worker from that role, or drop the role haops_worker so that pg_haops creates it.';
		END IF;
		RAISE WARNING 'a login as "%" controls the existing role %, which now receives privileges from pg_haops',
			held.holder, held.rolname;
	END LOOP;
END
$$;

-- The rules that come with pg_haops are checked when they are written, with the rights of haops_alerts.
GRANT USAGE ON SCHEMA haops, haops_internal TO pg_monitor, haops_operator;

-- PostgreSQL shows statements and identifiers of prepared transactions in the encoding of their own database.
CREATE FUNCTION haops_internal.readable(text) RETURNS text
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_readable';
COMMENT ON FUNCTION haops_internal.readable(text) IS
'the text, with a question mark for each byte that is invalid or cannot be converted to UTF8';

CREATE FUNCTION haops_internal.from_utf8(bytea) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_from_utf8';
COMMENT ON FUNCTION haops_internal.from_utf8(bytea) IS
'the text, with question marks for characters that the encoding of this database lacks';
GRANT EXECUTE ON FUNCTION haops_internal.readable(text), haops_internal.from_utf8(bytea) TO pg_monitor, haops_operator;
