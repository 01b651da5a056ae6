-- 00_header.sql: the beginning of the install script and of the update script. The Makefile lists their parts.
--
-- The install script only creates objects. It never replaces one that exists.
\echo Use "CREATE EXTENSION pg_haops" to load this file. \quit

SET LOCAL search_path = pg_catalog, pg_temp;

-- The database's owner may have changed these, and the script must mean the same in every database.
SET LOCAL quote_all_identifiers = off;
SET LOCAL array_nulls = on;
SET LOCAL transform_null_equals = off;

-- Views keep what their backslashes meant here. Functions that have some set this for themselves.
DO $$
BEGIN
	IF NOT pg_catalog.current_setting('standard_conforming_strings')::boolean THEN
		RAISE 'cannot install or update pg_haops with standard_conforming_strings = off' USING HINT =
			'Run SET standard_conforming_strings = on in this session.';
	END IF;
	-- A newer library is accepted, because an update over several versions runs the scripts of the earlier ones.
	IF EXISTS (SELECT FROM pg_settings WHERE name = 'pg_haops.state_directory')
		AND string_to_array(coalesce(current_setting('pg_haops.version', true), '1.0'), '.')::integer[]
			< string_to_array('1.2', '.')::integer[]
	THEN
		RAISE 'a new version of pg_haops is installed, but this server still runs an older version' USING
			ERRCODE = 'object_not_in_prerequisite_state',
			HINT = 'In a cluster, run "pg_haops upgrade". Otherwise, restart the server first.';
	END IF;
END
$$;
-- update_begin.sql: the start of the update script.
--
-- The update runs the install script again, as update.sed rewrites it: functions, views and triggers are replaced in
-- place, missing tables and event triggers are created, and the default rules go into haops_update.default_rule. What
-- that cannot do, such as a new column of a table or another result type, needs a statement in update_changes.sql.

CREATE SCHEMA haops_update;

CREATE UNLOGGED TABLE haops_update.context AS
	SELECT current_setting('role') AS caller, e.extowner AS owner, e.oid AS extension
	FROM pg_extension e WHERE e.extname = 'pg_haops';

-- New objects belong to the extension's owner, whichever superuser runs this.
SELECT set_config('role', r.rolname, true) FROM haops_update.context c JOIN pg_roles r ON r.oid = c.owner
WHERE r.rolsuper AND r.rolname <> current_user;

CREATE FUNCTION haops_update.run_as(role oid, statement text) RETURNS void
LANGUAGE c STRICT AS 'MODULE_PATHNAME', 'ha_api_update_run_as';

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
-- update_changes.sql: changes since the last release that running the install script again cannot make.
--
-- They run before it, on the catalog of the last release; see update_begin.sql. A release empties this file.

-- haops_internal.rule_parts and rule_merge have replaced these.
DROP FUNCTION haops_internal.legacy_rule_merge, haops_internal.legacy_rule_parts;

-- The tables of index usage get the rows of all databases. A copy of a database has rows of its original, which the
-- last release ignored, too.
ALTER VIEW haops_internal.index_usage_outdated SET SCHEMA haops_update;
DROP FUNCTION haops_internal.index_usage_store(text, json), haops_internal.index_usage_missed(text, text);
DO $$
DECLARE
	here pg_catalog.oid := (SELECT oid FROM pg_catalog.pg_database WHERE datname = pg_catalog.current_database());
BEGIN
	DELETE FROM haops_internal.index_usage_member WHERE in_database IS DISTINCT FROM here;
	IF FOUND THEN
		DELETE FROM haops_internal.index_usage;
		DELETE FROM haops_internal.index_seen;
	END IF;
	ALTER TABLE haops_internal.index_usage ADD COLUMN in_database pg_catalog.oid;
	ALTER TABLE haops_internal.index_seen ADD COLUMN in_database pg_catalog.oid;
	UPDATE haops_internal.index_usage SET in_database = here;
	UPDATE haops_internal.index_seen SET in_database = here;
END
$$;
ALTER TABLE haops_internal.index_usage_member DROP CONSTRAINT index_usage_member_pkey,
	ADD PRIMARY KEY (in_database, member);
ALTER TABLE haops_internal.index_usage DROP CONSTRAINT index_usage_pkey,
	ADD PRIMARY KEY (in_database, member, index_relation);
ALTER TABLE haops_internal.index_seen DROP CONSTRAINT index_seen_pkey, ADD PRIMARY KEY (in_database, index_relation);

-- The backup server reports the later major versions whose programs it has.
ALTER TABLE haops_internal.backup_server ADD COLUMN later_versions integer[];

-- These have other arguments now.
DROP FUNCTION haops_internal.report_statements(timestamptz, timestamptz, boolean, boolean),
	haops_internal.report_statements_obstacle(json, boolean, boolean),
	haops_internal.report_table(json, boolean, boolean), haops_internal.report_panel(text, text, boolean);

-- haops_internal.report_chart and report_table have replaced these.
DROP FUNCTION haops_internal.report_curve, haops_internal.report_cell;

-- A role that the DBA has let read a view needs the functions that the view now calls.
INSERT INTO haops_update.privilege
SELECT kind, schema, new.name, "column", '', grantor, is_grantable, privilege_type, place, grantee, granted
FROM haops_update.privilege p JOIN (VALUES ('row_widths', 'statistics_age'), ('index_bytes', 'index_history'),
	('index_bytes', 'index_history_of')) AS new (beside, name) ON p.name = new.beside
WHERE p.kind = 'FUNCTION' AND p.granted;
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

CREATE SCHEMA IF NOT EXISTS haops;
COMMENT ON SCHEMA haops IS 'pg_haops: views and functions for administrators';

-- Everything that only the views, the functions and the workers of pg_haops use. It may change in every version.
CREATE SCHEMA IF NOT EXISTS haops_internal;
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
CREATE OR REPLACE FUNCTION haops_internal.readable(text) RETURNS text
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_readable';
COMMENT ON FUNCTION haops_internal.readable(text) IS
'the text, with a question mark for each byte that is invalid or cannot be converted to UTF8';

CREATE OR REPLACE FUNCTION haops_internal.from_utf8(bytea) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_from_utf8';
COMMENT ON FUNCTION haops_internal.from_utf8(bytea) IS
'the text, with question marks for characters that the encoding of this database lacks';
GRANT EXECUTE ON FUNCTION haops_internal.readable(text), haops_internal.from_utf8(bytea) TO pg_monitor, haops_operator;
-- cluster.sql: members and events of the cluster. The views show the same on every node.

CREATE OR REPLACE FUNCTION haops_internal.cluster_members(
	OUT member text, OUT id integer, OUT kind text, OUT role text, OUT state text, OUT votes boolean,
	OUT priority integer, OUT sync text, OUT term bigint, OUT timeline integer, OUT lsn pg_lsn, OUT replay_lsn pg_lsn,
	OUT lag_bytes bigint, OUT last_seen interval, OUT lease interval, OUT blocks text[], OUT address text,
	OUT peer_address text, OUT this_server boolean)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_cluster_members';
COMMENT ON FUNCTION haops_internal.cluster_members() IS 'source of haops.cluster';

CREATE OR REPLACE VIEW haops.cluster AS SELECT * FROM haops_internal.cluster_members();
COMMENT ON VIEW haops.cluster IS 'members of the cluster with role, state and lag; empty on a server outside a cluster';
COMMENT ON COLUMN haops.cluster.member IS 'name of the member';
COMMENT ON COLUMN haops.cluster.id IS 'number of the member; never reused';
COMMENT ON COLUMN haops.cluster.kind IS 'data: a PostgreSQL server; witness: only votes';
COMMENT ON COLUMN haops.cluster.role IS 'leader, standby, learner (does not vote yet) or witness';
COMMENT ON COLUMN haops.cluster.state IS 'state of the member in a word: leader, following, silent, ...';
COMMENT ON COLUMN haops.cluster.votes IS 'whether the member counts for a majority';
COMMENT ON COLUMN haops.cluster.priority IS
'election priority: among members with equal WAL, the highest is elected; 0: never the leader';
COMMENT ON COLUMN haops.cluster.sync IS
'quorum: commits may wait for this member; async: they do not; NULL: the leader or a witness';
COMMENT ON COLUMN haops.cluster.term IS 'term in which the last WAL of the member was written';
COMMENT ON COLUMN haops.cluster.timeline IS 'timeline of the member''s last WAL';
COMMENT ON COLUMN haops.cluster.lsn IS 'end of the WAL that the member has flushed';
COMMENT ON COLUMN haops.cluster.replay_lsn IS 'end of the WAL that the member has replayed';
COMMENT ON COLUMN haops.cluster.lag_bytes IS 'WAL of the leader that the member has not flushed yet, in bytes';
COMMENT ON COLUMN haops.cluster.last_seen IS 'time since the leader last heard from the member';
COMMENT ON COLUMN haops.cluster.lease IS 'remaining time of the lease; on the leader only';
COMMENT ON COLUMN haops.cluster.blocks IS 'reasons why the member cannot become the leader; NULL: it can';
COMMENT ON COLUMN haops.cluster.address IS 'address for clients';
COMMENT ON COLUMN haops.cluster.peer_address IS 'address for the other members';
COMMENT ON COLUMN haops.cluster.this_server IS 'whether the member is the server you are connected to';

CREATE OR REPLACE FUNCTION haops_internal.event_list(
	OUT "time" timestamptz, OUT member text, OUT term bigint, OUT kind text, OUT severity text, OUT about text,
	OUT lsn pg_lsn, OUT value bigint, OUT message text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_events';
COMMENT ON FUNCTION haops_internal.event_list() IS 'source of haops.events, oldest first';

CREATE OR REPLACE VIEW haops.events AS
	SELECT e."time", e.member, e.term, e.kind, e.severity, e.about, e.lsn, e.value, e.message
	FROM haops_internal.event_list() WITH ORDINALITY
		AS e ("time", member, term, kind, severity, about, lsn, value, message, n)
	ORDER BY e.n DESC;
COMMENT ON VIEW haops.events IS 'the last 256 events of the cluster, newest first';
COMMENT ON COLUMN haops.events."time" IS 'time of the event, by the clock of the member that reported it';
COMMENT ON COLUMN haops.events.member IS 'member that reported the event';
COMMENT ON COLUMN haops.events.term IS 'term of that member at that time';
COMMENT ON COLUMN haops.events.kind IS 'kind of event, in a word';
COMMENT ON COLUMN haops.events.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.events.about IS 'member that the event is about';
COMMENT ON COLUMN haops.events.lsn IS 'WAL position, if the event has one';
COMMENT ON COLUMN haops.events.value IS 'number that belongs to the event, in the unit that the message names';
COMMENT ON COLUMN haops.events.message IS 'description of the event';

CREATE OR REPLACE FUNCTION haops_internal.readiness_now(
	OUT ready boolean, OUT candidate text, OUT loss_bytes bigint, OUT reason text, OUT verdict text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_readiness';
COMMENT ON FUNCTION haops_internal.readiness_now() IS 'source of haops.readiness';

CREATE OR REPLACE VIEW haops.readiness AS SELECT * FROM haops_internal.readiness_now();
COMMENT ON VIEW haops.readiness IS
'whether a failover would succeed now, to which member, and how much WAL it would lose; on the leader only';
COMMENT ON COLUMN haops.readiness.ready IS 'whether a failure of the leader would lead to a failover';
COMMENT ON COLUMN haops.readiness.candidate IS 'member that would take over';
COMMENT ON COLUMN haops.readiness.loss_bytes IS
'WAL that this member has not received yet, in bytes; 0 in synchronous mode';
COMMENT ON COLUMN haops.readiness.reason IS 'what prevents a failover';
COMMENT ON COLUMN haops.readiness.verdict IS
'state of the cluster, on any member: well, manual, single, not_ready, unwell, gone, paused, stalled, no_leader,
no_majority, fenced';

CREATE OR REPLACE FUNCTION haops_internal.fence_now(
	OUT member boolean, OUT role text, OUT term bigint, OUT leader text, OUT open boolean, OUT lease interval,
	OUT refused bigint, OUT unacknowledged bigint)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_fence';
COMMENT ON FUNCTION haops_internal.fence_now() IS 'source of haops.fence';

CREATE OR REPLACE VIEW haops.fence AS SELECT * FROM haops_internal.fence_now();
COMMENT ON VIEW haops.fence IS 'whether this server may acknowledge commits, and how many it refused';
COMMENT ON COLUMN haops.fence.member IS 'whether this server is a member of a cluster';
COMMENT ON COLUMN haops.fence.role IS 'role of this server in elections: follower, candidate, leader, ...';
COMMENT ON COLUMN haops.fence.term IS 'term that this server knows';
COMMENT ON COLUMN haops.fence.leader IS 'leader that this server knows';
COMMENT ON COLUMN haops.fence.open IS 'whether this server acknowledges commits';
COMMENT ON COLUMN haops.fence.lease IS 'remaining time of the lease; on the leader only';
COMMENT ON COLUMN haops.fence.refused IS 'commits refused since the server started';
COMMENT ON COLUMN haops.fence.unacknowledged IS 'commits written but not acknowledged since the server started';

CREATE OR REPLACE FUNCTION haops_internal.role_table(
	OUT role text, OUT trigger text, OUT next_role text, OUT sentence text)
RETURNS SETOF record
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_roles';
COMMENT ON FUNCTION haops_internal.role_table() IS 'roles of a member and the transitions between them';

CREATE OR REPLACE FUNCTION haops_internal.member_blocks(OUT member text, OUT code text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_member_blocks';
COMMENT ON FUNCTION haops_internal.member_blocks() IS
'the elements of haops.cluster.blocks as codes';

CREATE OR REPLACE FUNCTION haops_internal.localized_events(language text,
	OUT "time" timestamptz, OUT member text, OUT term bigint, OUT kind text, OUT severity text, OUT about text,
	OUT lsn pg_lsn, OUT value bigint, OUT message text, OUT code text, OUT brief text, OUT discarded_commits bigint)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_localized_events';
COMMENT ON FUNCTION haops_internal.localized_events(text) IS
'events in en or zh, oldest first; brief omits the output of hooks; discarded_commits is -1 if they were not counted';

CREATE OR REPLACE FUNCTION haops_internal.cluster_problems(language text,
	OUT code text, OUT member text, OUT severity text, OUT reason text, OUT remedy text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_cluster_problems';
COMMENT ON FUNCTION haops_internal.cluster_problems(text) IS
'what is wrong with the cluster, in en or zh';

CREATE OR REPLACE FUNCTION haops_internal.cluster_word(word text, language text)
RETURNS text
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_cluster_word';
COMMENT ON FUNCTION haops_internal.cluster_word(text, text) IS
'a fixed value of the views of the cluster, in en or zh';

GRANT SELECT ON haops.cluster, haops.events, haops.readiness, haops.fence TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION
	haops_internal.cluster_members(), haops_internal.event_list(), haops_internal.readiness_now(),
	haops_internal.fence_now(), haops_internal.role_table(), haops_internal.member_blocks(),
	haops_internal.localized_events(text), haops_internal.cluster_problems(text),
	haops_internal.cluster_word(text, text)
	TO pg_monitor, haops_operator;
-- operate.sql: functions that change the cluster. They send a request to the leader, and return when a majority of the
-- members has stored the change.

CREATE OR REPLACE FUNCTION haops.switchover(member text DEFAULT NULL)
RETURNS text
LANGUAGE C VOLATILE PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_switchover';
COMMENT ON FUNCTION haops.switchover(text) IS 'makes another member the leader; without a name, the best one';

CREATE OR REPLACE FUNCTION haops.pause()
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_pause';
COMMENT ON FUNCTION haops.pause() IS 'switches automatic failover off, until haops.resume()';

CREATE OR REPLACE FUNCTION haops.resume()
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_resume';
COMMENT ON FUNCTION haops.resume() IS 'switches automatic failover on again';

CREATE OR REPLACE FUNCTION haops.set_priority(member text, priority integer)
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_set_priority';
COMMENT ON FUNCTION haops.set_priority(text, integer) IS
'sets the priority of a member in elections; 0: never the leader';

CREATE OR REPLACE FUNCTION haops.set_sync(wanted integer, minimum integer DEFAULT 0)
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_set_sync';
COMMENT ON FUNCTION haops.set_sync(integer, integer) IS
'sets how many other members must flush each commit, and the minimum when members fail';

CREATE OR REPLACE FUNCTION haops.set_vote(member text, votes boolean)
RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_set_vote';
COMMENT ON FUNCTION haops.set_vote(text, boolean) IS
'sets whether a member counts for a majority and can be elected; if only the leader votes, failover is manual';

GRANT EXECUTE ON FUNCTION
	haops.switchover(text), haops.pause(), haops.resume(), haops.set_priority(text, integer),
	haops.set_sync(integer, integer), haops.set_vote(text, boolean)
	TO haops_operator;
-- message_catalog.sql: the text of findings, notes and the report, in English and Chinese; see message.sql.
--
-- A text takes %s, %I, %L, %% and positions such as %2$s, as format() does. Reports recognize the findings of earlier
-- reports by the English text of object.*, so keep that as it is.

CREATE OR REPLACE FUNCTION haops_internal.message_catalog() RETURNS jsonb
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $catalog$ SELECT jsonb_object_agg(code, jsonb_build_object('en', en, 'zh', zh)) FROM (VALUES

('access.invalid_line', 'the line is not valid: %s', '该行无效：%s'),
('access.owners', 'objects in the schema are owned by %s', '该模式中对象的属主为 %s'),
('access.superuser', 'is a superuser and can log in', '是超级用户，且允许登录'),
('access.password_expires', 'the password expires or has expired at %s', '密码的到期时间为 %s'),
('access.open_schema',
	'all roles can create objects in this schema: first grant CREATE to the roles that need it, then revoke it from '
	'PUBLIC',
	'所有角色都能在该模式中创建对象：请先把 CREATE 权限授予需要的角色，再从 PUBLIC 收回'),
('access.definer',
	'the function runs as %I (SECURITY DEFINER) but has no search_path: set one with ALTER FUNCTION, listing the '
	'schemas that the function uses',
	'该函数以 %I 的权限运行（SECURITY DEFINER），但未设置 search_path：请用 ALTER FUNCTION 设置，并列出函数用到的模式'),

('activity.connections', '%s of %s used (%s percent): %s active, %s idle, %s idle in transaction',
	'已用 %s / %s（%s%%）：活动 %s，空闲 %s，事务中空闲 %s'),
('activity.checkpoints',
	'up to %s percent of the checkpoints were caused by WAL volume; max_wal_size is %s; a change needs a reload',
	'至多 %s%% 的检查点由 WAL 量触发；max_wal_size 为 %s；修改后需要重载配置'),
('activity.deadlocks', '%s deadlocks in %s', '%2$s 内发生 %1$s 次死锁'),
('activity.cache_hit',
	'%s percent of %s pages found in shared buffers; a low rate is normal after a bulk load or a dump',
	'%2$s 个页面中有 %1$s%% 命中共享缓冲区；批量导入或导出之后命中率偏低属于正常现象'),
('activity.rollbacks', '%s of %s transactions rolled back', '%2$s 个事务中有 %1$s 个回滚'),
('activity.temporary_files', '%s written to %s temporary files', '向 %2$s 个临时文件写入了 %1$s'),

('age.database', '%s percent of the transaction IDs and %s percent of the multixact IDs are used (ages %s and %s)',
	'事务 ID 已用 %s%%，MultiXact ID 已用 %s%%（年龄分别为 %s、%s）'),
('age.no_connections', 'the database allows no connections, so only autovacuum can vacuum it',
	'该数据库不允许连接，只能由自动清理处理'),
('age.one_by_one',
	'the fix covers only the oldest tables: check again after running it; to process all tables at once, run '
	'vacuumdb --all --no-truncate --min-xid-age 450000000 (or --min-mxid-age)',
	'修复语句只处理年龄最大的表：执行后请再次检查；如需一次处理所有表，请运行 vacuumdb --all --no-truncate '
	'--min-xid-age 450000000（或 --min-mxid-age）'),
('age.temporary', '%s; only the session that owns a temporary table can freeze it: terminate that session',
	'%s；临时表只能由所属会话冻结：请终止该会话'),
('age.table', '%s transactions old, %s percent of autovacuum_freeze_max_age',
	'年龄 %s，为 autovacuum_freeze_max_age 的 %s%%'),

('answer.signature', 'signature mismatch: wrong secret or clock skew', '签名不匹配，密钥有误或两边的时钟不一致'),
('answer.keyword', 'the robot requires a keyword', '机器人要求关键词，请在通道文件中设置 keyword'),
('answer.source_address', 'the robot does not accept this machine''s address', '机器人不接受本机的地址'),
('answer.address', 'wrong address, or the robot was disabled or removed', '地址有误，或机器人已被停用、移除'),
('answer.rate_limit', 'the receiver''s rate limit is reached', '已达到接收方的频率限制'),
('answer.login', 'the mail server refuses the login', '邮件服务器拒绝登录'),
('answer.temporary', 'the receiver has a temporary error', '接收方暂时出错'),
('answer.not_public', 'the address is not public, and the channel lacks local = on',
	'地址不是公网地址，而通道文件中没有 local = on'),
('answer.none', 'no answer from the receiver', '无法连接接收方，或接收方未及时应答'),
('answer.refused', 'the receiver refuses the message', '接收方拒绝了消息'),
('answer.other', 'see haops.alert_channel', '见 haops.alert_channel'),
('answer.status', '%s (%s %s)', '%s（%s %s）'),
('answer.bad_line', 'error in line %s, see haops.alert_channel', '第 %s 行有误，详见 haops.alert_channel'),

('archive.waiting', '%s files waiting', '%s 个文件等待归档'),
('archive.oldest', 'the oldest has waited for %s', '最早的已等待 %s'),
('archive.last_failed', 'last failed file %s', '最近归档失败的文件为 %s'),
('archive.gap', '%s files missing from the archive, starting with %s', '归档中自 %2$s 起缺少 %1$s 个文件'),
('archive.stores_nothing', 'the command reports success but archives nothing', '该命令返回成功，但没有归档任何文件'),

('bloat.unknown_columns', 'columns without statistics: %s', '没有统计信息的列：%s'),
('bloat.dropped_columns', 'dropped columns that older rows still contain: %s', '旧行中仍保留的已删除列：%s'),
('bloat.dropped_toast', 'the TOAST space of these columns is unknown: measure it with haops.relation_bloat()',
	'这些列占用的 TOAST 空间未知：请用 haops.relation_bloat() 实测'),
('bloat.added_columns', 'added columns that older rows do not contain: %s', '旧行中没有的新增列：%s'),
('bloat.partitions_changed', 'old statistics in some partitions; sum of %s', '部分分区的统计信息过旧；合计 %s'),
('bloat.sum', 'sum of %s', '合计 %s'),
('bloat.some_partitions', '%s partitions, %s of which are not estimated', '%s 个分区，其中 %s 个未估算'),
('bloat.partitions', '%s partitions', '%s 个分区'),
('bloat.toast_size', 'reclaimable in the TOAST table: %s', 'TOAST 表中可回收：%s'),
('bloat.unknown_keys', 'columns without statistics, or of type name: %s', '没有统计信息或类型为 name 的列：%s'),
('bloat.never_analyzed', 'never vacuumed or analyzed, or empty at that time', '从未清理或分析，或当时为空'),
('bloat.rows_changed', 'old statistics: all rows may have changed; run ANALYZE, or measure with haops.relation_bloat()',
	'统计信息过旧：所有行都可能已改变；请执行 ANALYZE，或用 haops.relation_bloat() 实测'),
('bloat.rows_added',
	'old statistics: rows were only inserted, and the new rows may be wider; run ANALYZE, or measure with '
	'haops.relation_bloat()',
	'统计信息过旧：该表只有插入，新行可能更宽；请执行 ANALYZE，或用 haops.relation_bloat() 实测'),
('bloat.not_btree', 'only btree indexes can be estimated: see haops.relation_bloat()',
	'只能估算 btree 索引：见 haops.relation_bloat()'),
('bloat.doubtful',
	'unreliable estimate: the index is partial, or has wide or repeated keys, NULLs or TOAST values; measure with '
	'haops.relation_bloat()',
	'估算不可靠：该索引是部分索引，或含有较宽或重复的键、NULL 或 TOAST 值；请用 haops.relation_bloat() 实测'),
('bloat.not_measured', '%s', '未能实测，原因见 haops.relation_bloat()'),
('bloat.too_old', 'the statistics are too old or missing: measure the bloat with haops.relation_bloat()',
	'统计信息过旧或缺失：请用 haops.relation_bloat() 实测膨胀'),
('bloat.reclaimable', '%s of %s could be reclaimed (%s percent, estimated)', '%2$s 中约有 %1$s 可以回收（%3$s%%）'),

('chapter.period', 'The period', '本期情况'),
('chapter.findings', 'Inspection', '巡检结果'),
('chapter.workload', 'Workload', '工作负载'),
('chapter.state', 'Current state', '当前状态'),
('chart.sessions', 'Active sessions, on average', '平均活动会话数'),
('chart.transactions', 'Transactions per second', '每秒事务数'),
('chart.peak', 'highest %s', '最高 %s'),
('chart.running', 'running', '运行'),
('chart.standby', 'waiting for standbys', '等待备库'),
('chart.io', 'waiting for I/O', '等待 I/O'),
('chart.lock', 'waiting for locks', '等待锁'),
('chart.other', 'other waits', '其他等待'),
('chart.new_leader', 'new leader', '主库变更'),
('chart.partly', 'partly without samples', '部分时间没有采样'),

('check.more', 'and %s more', '另有 %s 项'),
('check.failed', 'not checked because of an error: %s', '未能检查：%s'),
('check.timeout', 'not checked because it took longer than its limit of %s s', '未能检查：超过了 %s 秒的时限'),
('check.total_timeout', 'not checked because the inspection reached its limit of %s s',
	'未能检查：巡检已达到 %s 秒的总时限'),
('check.no_privilege', 'not checked because this role lacks pg_monitor', '未能检查：该角色没有 pg_monitor 权限'),
('check.primary_only', 'not checked because this server is a standby: run the inspection on the primary',
	'未能检查：本服务器是备库，请在主库上执行'),
('check.standby_only', 'not checked because this server is a primary: run the inspection on the standbys',
	'未能检查：本服务器是主库，请在备库上执行'),
('check.fix_on_primary', 'to get the fix, run the inspection on the primary', '如需修复语句，请在主库上执行巡检'),

('cluster.not_ready', 'no failover is possible: %s', '无法自动切换：%s'),
('cluster.no_writes', 'no member accepts writes; run pg_haops status to see why',
	'没有成员接受写入；请运行 pg_haops status 查看原因'),
('cluster.no_lease', 'commits are refused because this server has no lease', '本服务器没有租约，提交被拒绝'),
('cluster.refused', '%s commits refused and %s not acknowledged since the server started',
	'服务器启动以来拒绝了 %s 次提交，另有 %s 次提交未向客户端确认'),

('collation.rebuild_locks',
	'REINDEX without CONCURRENTLY blocks all users of the table: choose a quiet time, and set lock_timeout',
	'不带 CONCURRENTLY 的 REINDEX 会阻塞该表的所有读写：请选择低峰时段，并设置 lock_timeout'),
('collation.statements', 'run these statements one at a time: %s', '请逐条执行：%s'),
('collation.partitioned_tables',
	'REINDEX does not move rows between partitions: reload the tables partitioned by this collation (%s)',
	'REINDEX 不会在分区之间移动行：请重新导入按该排序规则分区的表（%s）'),
('collation.database',
	'the indexes were built with collation version %s, but the system has version %s: first run REINDEX in this '
	'database, and only then ALTER DATABASE %s REFRESH COLLATION VERSION',
	'索引按 %s 版排序规则建立，而操作系统为 %s 版：请先在该数据库中执行 REINDEX，之后才能执行 ALTER DATABASE %s '
	'REFRESH COLLATION VERSION'),
('collation.standby',
	'the indexes were built with collation version %s, but this standby''s system has version %s; if the primary '
	'does not have this finding, REINDEX on the primary does not help: install the same operating system on all '
	'members, and keep clients from reading on this standby until then',
	'索引按 %s 版排序规则建立，而该备库的操作系统为 %s 版；如果主库没有此问题，在主库上执行 REINDEX 无济于事：'
	'请让所有成员使用相同的操作系统，在此之前不要让客户端读取该备库'),
('collation.duplicates', 'if REINDEX fails on duplicates, find them with index scans disabled, then run it again',
	'若 REINDEX 因重复值而失败，请关闭索引扫描后找出重复值，再重新执行'),
('collation.exclusion', 'CONCURRENTLY skips the indexes of exclusion constraints: rebuild those without CONCURRENTLY',
	'CONCURRENTLY 会跳过排他约束的索引：这些索引须不带 CONCURRENTLY 重建'),
('collation.partitions',
	'REINDEX does not move rows between partitions: reload tables that are range-partitioned on text',
	'REINDEX 不会在分区之间移动行：按文本范围分区的表须重新导入'),
('collation.changed',
	'the catalog has version %s, the system has %s: first REINDEX the indexes that use this collation, and only then '
	'ALTER COLLATION %s REFRESH VERSION',
	'系统表中记录的是 %s 版，而操作系统为 %s 版：请先对使用该排序规则的索引执行 REINDEX，之后才能执行 ALTER '
	'COLLATION %s REFRESH VERSION'),
('collation.many_indexes',
	'%s indexes use this collation: REINDEX DATABASE CONCURRENTLY rebuilds all except those of exclusion constraints',
	'有 %s 个索引使用该排序规则：REINDEX DATABASE CONCURRENTLY 会重建除排他约束索引之外的所有索引'),
('collation.in_types', 'composite or range types use this collation: also find and rebuild the indexes on those types',
	'有复合类型或范围类型使用该排序规则：请同时找出并重建这些类型上的索引'),

('column.added_ms', 'time added', '多耗时间'),
('column.blocked', 'sessions blocked', '被阻塞的会话数'),
('column.bytes', 'size at the end', '期末大小'),
('column.bytes_before', 'size at the start', '期初大小'),
('column.change', 'change', '变化'),
('column.ddl', 'DDL at that time', '当时的 DDL'),
('column.early', 'caused by WAL volume', '由 WAL 量触发'),
('column.errors', 'errors', '错误数'),
('column.figure', 'measure', '指标'),
('column.first_at', 'first seen', '首次出现'),
('column.full_in_days', 'days until full', '预计写满（天）'),
('column.growth_bytes', 'growth', '增长'),
('column.last_at', 'last seen', '最近出现'),
('column.mean', 'average', '平均'),
('column.mean_ms', 'time per call', '每次耗时'),
('column.mean_ms_before', 'time per call before', '此前每次耗时'),
('column.members', 'on', '所在成员'),
('column.new_steps', 'new steps', '现步骤'),
('column.no_plan', 'no plan', '没有执行计划'),
('column.old_steps', 'old steps', '原步骤'),
('column.other_statement', 'waited for', '所等待的语句'),
('column.outage_ms', 'without writes, at least', '无法写入（至少）'),
('column.peak', 'highest', '峰值'),
('column.plan', 'generic plan', '通用执行计划'),
('column.plan_before', 'generic plan before', '原通用执行计划'),
('column.previous_period', 'previous period', '上期'),
('column.rule', 'rule', '规则'),
('column.seconds', 'total time', '总耗时'),
('column.sqlstate', 'SQLSTATE', '错误码'),
('column.this_period', 'this period', '本期'),
('column.total_ms', 'total time', '总耗时'),
('column.waited_ms', 'total wait', '累计等待'),
('column.10.sync', 'synchronous role', '同步角色'),
('column.40.duration', 'time behind', '落后时间'),
('column.40.lag', 'WAL behind', '落后的 WAL'),
('column.50.size', 'WAL retained', '保留的 WAL'),
('column.70.share', 'share of the limit', '占上限比例'),
('column.80.duration', 'longest wait', '最长等待'),
('column.82.kind', 'what is missing', '缺少的内容'),
('column.86.application', 'blocking application', '阻塞方应用'),
('column.86.object', 'locked object', '被锁对象'),
('column.86.statement', 'blocker''s last statement', '阻塞方最近的语句'),
('column.92.calls', 'slow calls', '变慢的次数'),
('column.92.time', 'since', '开始时间'),
('column.95.object', 'table', '表'),
('column.110.share', 'used', '已用'),
('column.118.name', 'table', '表'),
('column.120.name', 'table', '表'),
('column.120.rows', 'rows, estimated', '行数（估算）'),
('column.130.share', 'reclaimable share', '可回收比例'),
('column.160.age', 'age in transactions', '年龄（事务数）'),
('column.160.name', 'database', '数据库'),
('column.160.share', 'transaction IDs used', '事务 ID 已用'),
('column.170.archive', 'archiving', '归档状态'),
('column.170.waiting', 'files to archive', '待归档文件数'),
('compare.recorded_ms', 'time recorded', '有记录的时长'),
('compare.transactions', 'transactions', '事务数'),
('compare.load', 'active sessions, on average', '平均活动会话数'),
('compare.statement_ms', 'time in statements', '语句总耗时'),
('compare.errors', 'errors', '错误数'),
('compare.deadlocks', 'deadlocks', '死锁数'),
('compare.waited_ms', 'time waiting for locks', '锁等待总时长'),
('compare.connections', 'connections, on average', '平均连接数'),
('compare.growth_bytes', 'growth of tables', '表的增长'),
('compare.times', '%s times', '%s 倍'),
('compare.with', 'The previous period is %s to %s. Changes allow for the time that was recorded in each period.',
	'上期为 %s 至 %s。变化已按两期各自有记录的时长折算。'),
('compare.nothing',
	'Nothing, or too little, was recorded in the previous period. For a comparison, pg_haops.sample_retention must '
	'cover both periods, or the last report must be about the previous one.',
	'上期没有记录或记录太少，无法比较。如需比较，pg_haops.sample_retention 须覆盖两期，或者上次报告恰好对应上期。'),

('conflict.primary', 'only standbys count conflicts: query this view on a standby',
	'只有备库统计冲突：请在备库上查询该视图'),
('conflict.no_feedback',
	'hot_standby_feedback is off: VACUUM on the primary removes rows that queries on this standby still need',
	'hot_standby_feedback 已关闭：主库的 VACUUM 会清除该备库上的查询仍需要的行'),
('conflict.canceled_since', '%s queries canceled since %s', '自 %2$s 起取消了 %1$s 个查询'),
('conflict.canceled', '%s queries canceled since counting began', '自开始计数以来取消了 %s 个查询'),
('conflict.use_feedback',
	'turning on hot_standby_feedback would prevent these cancellations, but can bloat tables on the primary',
	'开启 hot_standby_feedback 可以避免查询被取消，但可能使主库的表膨胀'),

('disk.no_room',
	'the new table or index, its WAL and the sort need up to %s, but only %s is free: free disk space first',
	'新的表或索引、WAL 和排序最多需要 %s，但仅剩 %s：请先释放磁盘空间'),
('disk.used', '%s percent used, %s of %s free', '已用 %s%%，剩余 %s，共 %s'),
('disk.checksum_failures', '%s reads found a wrong checksum, the last at %s', '%s 次读取发现校验和错误，最近一次在 %s'),
('disk.no_checksums', 'data checksums are off: corruption is not detected', '未开启数据校验和：无法发现数据损坏'),
('disk.temporary_files', '%s in %s files; the oldest was last written at %s',
	'%2$s 个文件共 %1$s；最早的文件最后写入于 %3$s'),
('disk.full_in', 'full in %s days at the rate since the last report', '按上次报告以来的增速，%s 天后写满'),
('disk.was_filling', 'the disk was filling up at the last report, which is too recent to measure the rate again',
	'上次报告时磁盘即将写满；距上次报告的时间太短，无法重新计算增速'),

('due.dead rows', 'VACUUM of dead rows', '清理死行'),
('due.inserted rows', 'VACUUM of inserted rows', '清理新插入的行'),
('due.analyze', 'ANALYZE', '收集统计信息'),
('due.analyze by hand', 'manual ANALYZE', '手动执行 ANALYZE'),
('due.wraparound', 'VACUUM to prevent wraparound', '防回卷清理'),

('error.disk_full', 'the disk is full, see %s', '磁盘已满，详见 %s'),
('error.permission', 'permission denied, see %s', '权限不足，详见 %s'),
('error.undefined_object', 'an object does not exist, see %s', '用到的对象不存在，详见 %s'),
('error.no_connection', 'too many connections, see %s', '连接已用尽，详见 %s'),
('error.too_many_rows', 'the query returns too many rows, see %s', '查询返回的行太多，详见 %s'),
('error.other', 'see %s', '见 %s'),

('extension.outdated', 'version %s is installed, but the extension''s files have version %s',
	'已安装的版本为 %s，而扩展文件的版本为 %s'),
('extension.no_files', 'version %s is installed, but the extension''s files are missing',
	'已安装的版本为 %s，但扩展文件已不存在'),
('extension.update', 'an update cannot be undone: read the release notes, then run %s',
	'升级无法撤销：请先阅读发行说明，再执行 %s'),

('index.collation_changed',
	'a collation version has changed, so this may be the only intact index: do not drop any index until all are '
	'rebuilt',
	'排序规则版本已变化，该索引可能是唯一完好的索引：全部重建之前请勿删除任何索引'),
('index.other_larger', 'the other index is more than twice as large: queries will read more',
	'另一个索引的大小超过该索引的两倍：查询会读取更多数据'),
('index.other_order',
	'the other index stores its rows in a different order: queries that now use this index may read more',
	'另一个索引中行的顺序不同：目前使用该索引的查询可能读取更多数据'),
('index.other_degraded',
	'the other index is a GiST, SP-GiST or BRIN index, which may have degraded over time: rebuild it first',
	'另一个索引是 GiST、SP-GiST 或 BRIN 索引，可能已随使用而退化：请先重建那个索引'),
('index.on_conflict', 'an INSERT with ON CONFLICT may fail while the index is dropped or rebuilt',
	'删除或重建该索引期间，带 ON CONFLICT 的 INSERT 可能失败'),
('index.standby_behind', 'this standby may be behind: check on the primary', '该备库可能落后：请在主库上查询'),
('index.building', 'CREATE INDEX or REINDEX is in progress: %s', 'CREATE INDEX 或 REINDEX 正在执行：%s'),
('index.leftover_new', 'REINDEX CONCURRENTLY failed while building this index; the original index %I is unchanged',
	'REINDEX CONCURRENTLY 在构建该索引时失败；原索引 %I 保持不变'),
('index.leftover_old', 'REINDEX CONCURRENTLY did not finish; %I has replaced this index',
	'REINDEX CONCURRENTLY 未完成；该索引已被 %I 取代'),
('index.failed_ready', 'CREATE or DROP INDEX CONCURRENTLY failed', 'CREATE 或 DROP INDEX CONCURRENTLY 失败'),
('index.failed', 'CREATE INDEX CONCURRENTLY failed', 'CREATE INDEX CONCURRENTLY 失败'),
('index.duplicates', 'perhaps because of duplicate values: remove the duplicates first',
	'可能因为有重复值：请先删除重复值'),
('index.in_progress', 'the table is locked, perhaps by CREATE or DROP INDEX CONCURRENTLY',
	'表已被锁定，可能正在执行 CREATE 或 DROP INDEX CONCURRENTLY'),
('index.unknown_on_standby', 'being built or left over from a failure: check on the primary',
	'正在构建，或是失败后的残留：请在主库上确认'),
('index.attach_again',
	'all partitions have a valid index: run ALTER INDEX ... ATTACH PARTITION again for one of these indexes',
	'所有分区都已有有效的索引：请对其中一个再执行一次 ALTER INDEX ... ATTACH PARTITION'),
('index.not_attached',
	'%s partitions have no valid index attached, because this index was created ON ONLY the parent table: create the '
	'missing indexes CONCURRENTLY, and attach each with ALTER INDEX ... ATTACH PARTITION',
	'该索引是用 ON ONLY 建在父表上的，有 %s 个分区尚未挂接有效的索引：请用 CONCURRENTLY 创建缺少的索引，再逐个执行 '
	'ALTER INDEX ... ATTACH PARTITION'),
('index.half_dropped', 'DROP INDEX CONCURRENTLY did not finish', 'DROP INDEX CONCURRENTLY 未完成'),
('index.analyze_afterwards',
	'dropping the index also drops the statistics of its expressions: run ANALYZE afterwards, and compare plans',
	'删除该索引会一并删除其表达式的统计信息：删除后请执行 ANALYZE 并比较执行计划'),
('index.cluster_other',
	'the table is clustered on this index: first run ALTER TABLE ... CLUSTER ON with the other index',
	'表按该索引聚簇：请先对另一个索引执行 ALTER TABLE ... CLUSTER ON'),
('index.nulls_order',
	'the order of NULLs differs; the columns contain no NULLs, but an ORDER BY with NULLS FIRST or LAST may need '
	'this index',
	'NULL 的排序位置不同；这些列没有 NULL，但带 NULLS FIRST 或 LAST 的 ORDER BY 可能需要该索引'),
('index.other_slower', 'searches on only this index''s columns may be slower in the larger index',
	'只按该索引的列查找时，使用较大的索引可能更慢'),
('index.locked', 'the table is locked: the statement that recreates the index is not available now',
	'表已被锁定：暂时无法给出重建该索引的语句'),
('index.same_key', 'same key as another index', '与另一个索引的键相同'),
('index.same_prefix', 'prefix of another index', '是另一个索引的前缀'),
('index.more_columns', 'column subset of another index', '所有列都包含在另一个索引中'),
('index.sample_failed', 'could not get the last sample from %s: %s', '上次未能从 %s 采样：%s'),
('index.sample_old', 'no recent sample from %s; last sample: %s', '%s 最近没有采样；上次采样时间：%s'),
('index.standbys_only', 'only queries on standbys use this index', '只有备库上的查询使用该索引'),
('index.not_sampled', 'not in any sample yet: see haops.monitor', '尚未被采样：见 haops.monitor'),
('index.scanned_since', 'scanned on this server since the last sample', '上次采样之后在本服务器上被扫描过'),
('index.known_since', 'monitored only since %s', '自 %s 起才开始观察'),
('index.counters_reset',
	'the counters of a member go back only to %s, because of a crash, a reset, a clone or track_counts = off',
	'某个成员的计数始于 %s，此前发生过崩溃、重置、克隆或设置过 track_counts = off'),
('index.replaces_another', 'this index replaces one that haops_brief.redundant_indexes lists: drop only one of the two',
	'该索引用于替代 haops_brief.redundant_indexes 中列出的某个索引：两者只能删除一个'),
('index.of_partition', 'not scanned, but the partition may not be in use yet', '未被扫描，但所在分区可能尚未启用'),
('index.hardly_scanned',
	'at most one row per scan: probably only the planner reads this index, to find the lowest or highest value',
	'每次扫描至多一行：很可能只是优化器在查找最小值或最大值'),
('index.serves_key',
	'without this index, deleting or updating a row referenced by foreign key %I reads the whole table',
	'没有该索引，删除或更新外键 %I 引用的行就要扫描全表'),
('index.unused', 'not scanned on any member since %s', '自 %s 起在所有成员上都未被扫描'),
('index.expression_statistics', 'dropping the index also drops the statistics of its expressions',
	'删除该索引会一并删除其表达式的统计信息'),
('index.no_undo', 'no statement to recreate the index is available: save its definition before dropping it',
	'无法给出重建语句：删除之前请保存索引定义'),
('index.unreported_scans', 'a session that has been busy for a long time may not have reported its index scans yet',
	'有会话长时间未空闲，可能尚未上报索引扫描次数'),
('index.template', 'the index may be the template for new child tables', '新建的子表可能以该索引为模板'),
('index.clustered', 'CLUSTER sorts the table by this index', 'CLUSTER 按该索引对表排序'),
('index.other_standby', 'a standby that is not a member was not sampled, and may use this index',
	'有不属于集群的备库未被采样，该备库可能在使用此索引'),
('index.partial', 'partial index: the queries that use it may run only rarely', '部分索引：相关查询可能很少执行'),
('index.short_history', 'indexes that may be unused, but have not been monitored for long enough on all members: %s',
	'有 %s 个索引可能未被使用，但尚未在所有成员上观察足够长的时间'),
('index.standbys_wait',
	'before you run the fix, check that no long query is reading the table on a standby: replay would wait for that '
	'query, then cancel it',
	'执行修复语句之前，请确认备库上没有读取该表的长查询：回放会先等待该查询，然后将其取消'),
('index.invalid', '%s, %s, on table %I: %s', '%s，%s，位于表 %I：%s'),
('index.see_invalid', 'see haops.invalid_indexes for the statements', '语句见 haops.invalid_indexes'),
('index.redundant', '%s, on table %I: %s (%I)', '%s，位于表 %I：%s（%I）'),
('index.on_table', '%s, on table %I: %s', '%s，位于表 %I：%s'),

('intro.92', 'Compared with the previous period, or with the statement''s first calls in this one.',
	'与上期相比，或与该语句在本期最初的调用相比。'),
('intro.93', 'These are generic plans, made without the values of parameters. A call may have used another plan.',
	'以下是不带参数值生成的通用执行计划，实际调用可能使用了其他计划。'),
('intro.100', 'Made now, without the values of parameters. A call may have used another plan.',
	'以下计划是现在生成的，不带参数值，实际调用可能使用了其他计划。'),

('keeps.rows', 'dead rows', '死行'),
('keeps.rows of another database', 'dead rows in another database', '其他数据库的死行'),
('keeps.catalogs', 'dead rows in system catalogs', '系统表的死行'),

('key.partly_indexed',
	'no index has all columns of foreign key %I: the table has about %s rows, and %s referenced rows have been '
	'deleted so far',
	'没有索引包含外键 %I 的全部列：该表约有 %s 行，被引用的行至今已删除 %s 行'),
('key.unindexed',
	'foreign key %I has no index: the table has about %s rows, and %s referenced rows have been deleted so far',
	'外键 %I 没有索引：该表约有 %s 行，被引用的行至今已删除 %s 行'),
('key.before_undo', 'before you run the undo statement, check that no long query is reading the table on a standby',
	'执行撤销语句之前，请确认备库上没有读取该表的长查询'),
('key.may_suffice', 'index %I may be enough; see haops.unindexed_foreign_keys for the statements',
	'索引 %I 可能已经足够；语句见 haops.unindexed_foreign_keys'),
('key.unfinished', 'an unfinished index exists: finish or drop it, see haops.invalid_indexes',
	'已有一个未建完的索引：请建完或删除，见 haops.invalid_indexes'),
('key.types_differ',
	'first change the foreign key''s columns to the types of the referenced columns; log in as the table''s owner to '
	'do so, because the owner''s code may run',
	'请先把外键列的类型改为被引用列的类型；该操作可能运行表属主的代码，请以属主身份登录后执行'),
('key.see_view', 'see haops.unindexed_foreign_keys for the statements', '语句见 haops.unindexed_foreign_keys'),

('lag.no_lease', 'this server has no lease, so another member may be the leader: the lag is not known',
	'本服务器没有租约，主库可能是其他成员：延迟未知'),
('lag.primary_unknown', 'this server does not know the primary''s WAL position: see upstream_lag_bytes',
	'本服务器无法得知主库的 WAL 位置：见 upstream_lag_bytes'),
('lag.leader_silent', 'there is no recent message from the leader: the lag is not known',
	'最近没有收到主库的消息：延迟未知'),
('lag.timeline', 'the standby is on timeline %s, the primary on timeline %s', '备库在时间线 %s 上，主库在时间线 %s 上'),
('lag.at_least', 'behind by more than %s s, the longest lag that can be measured',
	'落后超过 %s 秒，已超出可测量的范围'),
('lag.receiver_error', 'the WAL receiver exited with: %s', 'WAL 接收进程已退出：%s'),
('lag.delay', 'recovery_min_apply_delay is %s ms', 'recovery_min_apply_delay 为 %s 毫秒'),
('lag.not_preloaded', 'measuring the lag in time requires pg_haops in shared_preload_libraries',
	'测量延迟时间需要把 pg_haops 加入 shared_preload_libraries'),
('lag.not_in_recovery', 'the node is not in recovery, but is not the leader', '该节点不在恢复状态，但也不是主库'),
('lag.held_up', 'a query blocks replay, so the standby receives no WAL', '有查询阻塞了回放，备库因此收不到 WAL'),
('lag.no_wal', 'the standby receives no WAL from the leader', '备库收不到主库的 WAL'),
('lag.delayed', 'recovery_min_apply_delay is set', '已设置 recovery_min_apply_delay'),
('lag.no_answer', 'the standby does not answer', '备库没有应答'),
('lag.no_replay', 'receives WAL but does not replay it', '只接收 WAL，不回放'),
('lag.slot_lost', 'the slot has lost WAL that the standby needs', '复制槽已丢失备库所需的 WAL'),
('lag.slot_unused', 'the standby''s slot was never used', '该备库的复制槽从未使用过'),
('lag.slot_inactive', 'the standby''s slot is not in use: see haops_brief.replication_slots',
	'该备库的复制槽未被使用：见 haops_brief.replication_slots'),
('lag.behind', '%s behind', '落后 %s'),
('lag.paused', 'find out who paused replay, and why, before running pg_wal_replay_resume()',
	'请先确认是谁、为何暂停了回放，再执行 pg_wal_replay_resume()'),

('object.process', 'process %s', '进程 %s'),
('object.application', 'application %I', '应用 %I'),
('object.setting', 'setting %s', '参数 %s'),
('object.hba_line', 'pg_hba.conf line %s', 'pg_hba.conf 第 %s 行'),
('object.member', 'member %I', '成员 %I'),
('object.standby', 'standby %I', '备库 %I'),
('object.slot', 'slot %I', '复制槽 %I'),
('object.subscription', 'subscription %I in database %I', '订阅 %I（数据库 %I）'),
('object.database', 'database %I', '数据库 %I'),
('object.prepared', 'prepared transaction %L', '预备事务 %L'),
('object.prepared_in', 'prepared transaction %L in database %I', '预备事务 %L（数据库 %I）'),
('object.session', 'process %s of %s in %s', '进程 %s（用户 %s，数据库 %s）'),
('object.tablespace', 'tablespace %I', '表空间 %I'),
('object.role', 'role %I', '角色 %I'),
('object.schema', 'schema %I', '模式 %I'),
('object.collation', 'collation %s.%I', '排序规则 %s.%I'),
('object.extension', 'extension %I', '扩展 %I'),
('object.alert', 'alert %s', '告警 %s'),
('object.drill', 'drill %s', '演练 %s'),

('plan.no_text', 'the text of the statement is no longer available', '语句文本已无法取得'),
('plan.other_kind', 'only statements that search tables are planned', '只为需要查找表的语句生成计划'),
('plan.has_string', 'the text has a string constant, which the plan could reveal',
	'语句含有字符串常量，执行计划可能泄露其内容'),
('plan.odd_names', 'a name in the plan has a quotation mark, so constants cannot be removed safely',
	'计划中有名称含引号，无法可靠地去除常量'),
('plan.database_gone', 'the database was dropped or renamed', '数据库已被删除或改名'),
('plan.other_database', 'the statement ran in another database: run pg_haops report without --database',
	'该语句在其他数据库中执行：请运行不带 --database 的 pg_haops report'),
('plan.too_many', 'only ten statements are planned, and those of superusers come last',
	'只为十条语句生成计划，超级用户的语句排在最后'),

('remedy.unsafe_path',
	'the client is idle in a transaction; terminating the session rolls back its uncommitted changes; no statement '
	'is offered, because the search_path of a database may hide functions of pg_catalog',
	'客户端在事务中空闲；终止会话将回滚未提交的修改；某个数据库的 search_path 可能遮蔽 pg_catalog 中的函数，'
	'因此不提供语句'),
('remedy.deadlock', 'deadlock: PostgreSQL aborts one of the transactions after deadlock_timeout',
	'发生死锁：PostgreSQL 会在 deadlock_timeout 之后中止其中一个事务'),
('remedy.sync_rep',
	'the session''s COMMIT is waiting for a synchronous standby: bring a standby back (with remote_apply it must '
	'also replay); terminating the session does not undo the commit',
	'该会话的提交在等待同步备库：请恢复一个备库（使用 remote_apply 时备库还必须完成回放）；终止会话不会撤销该提交'),
('remedy.prepared',
	'ask the transaction manager for the outcome, then run COMMIT PREPARED or ROLLBACK PREPARED in the '
	'transaction''s database',
	'请先向事务管理器确认结果，再到该事务所在的数据库执行 COMMIT PREPARED 或 ROLLBACK PREPARED'),
('remedy.startup',
	'the startup process holds a lock replayed from the primary, and releases it as replay continues; if replay is '
	'paused, find out who paused it, and why, before running pg_wal_replay_resume()',
	'startup 进程持有从主库回放而来的锁，继续回放后会自行释放；若回放已暂停，请先确认是谁、为何暂停，再执行 '
	'pg_wal_replay_resume()'),
('remedy.subscriber',
	'a subscriber is copying a table or creating its slot: let it finish, because it starts over if terminated',
	'订阅端正在复制表或创建复制槽：请等待完成，终止后会从头开始'),
('remedy.standby_queries', 'queries on the standby hold back the xmin horizon: see haops_brief.horizon on that standby',
	'备库上的查询使 xmin 无法推进：见该备库的 haops_brief.horizon'),
('remedy.lost_physical_slot',
	'the standby can catch up only from a WAL archive, and then uses the slot again; without an archive, drop the '
	'slot and clone the standby again',
	'备库只能靠归档中的 WAL 追上主库，之后会再次使用该槽；若没有归档，请删除该槽并重新克隆备库'),
('remedy.lost_logical_slot',
	'the slot''s consumer has missed changes: have it copy all tables again, and only then drop the slot',
	'该槽的消费者已错过部分变更：请让消费者重新全量同步，之后才能删除该槽'),
('remedy.logical_slot',
	'have the slot''s consumer read and confirm its changes; if you drop the slot, the consumer loses the unread '
	'changes and must copy all tables again',
	'请让该槽的消费者读取并确认变更；若删除该槽，消费者将丢失未读的变更，并且必须重新全量同步'),
('remedy.own_slot', 'pg_haops uses this slot to retain what the logical slots need: check the logical slots',
	'pg_haops 用该槽保留逻辑复制槽所需的数据：请检查各逻辑复制槽'),
('remedy.physical_slot',
	'start the slot''s standby, or cancel long queries on it; if you drop the slot, the standby may have to be '
	'cloned again',
	'请启动使用该槽的备库，或取消该备库上的长查询；若删除该槽，可能需要重新克隆备库'),
('remedy.wraparound_vacuum', 'let this autovacuum finish: it prevents wraparound, and restarts at once if terminated',
	'请等待自动清理完成：这是防回卷清理，终止后会立即重新启动'),
('remedy.autovacuum', 'let this autovacuum finish: it cancels itself when another session waits for its lock',
	'请等待自动清理完成：有会话等待锁时，自动清理会自行取消'),
('remedy.remote_transaction',
	'the session is part of a transaction on another server, which may still be running: check that server',
	'该会话属于另一台服务器上的事务，该事务可能仍在运行：请检查那台服务器'),
('remedy.queue_job',
	'the session has taken a job from a queue, and may still be processing it: find out who owns the session',
	'该会话已从队列中领取任务，可能仍在处理：请先确认会话的使用者'),
('remedy.base_backup', 'the session is running a base backup: terminating the session aborts the backup',
	'该会话正在进行基础备份：终止会话会中止备份'),
('remedy.other_database',
	'the session may hold a snapshot or row locks on purpose: find out who owns it, or check again from the '
	'session''s database',
	'该会话可能是有意持有快照或行锁：请先确认会话的使用者，或连接到该会话所在的数据库再次检查'),
('remedy.explicit_lock',
	'the session may have taken its lock on purpose, and its client may be busy elsewhere, as in a migration: find '
	'out who owns the session',
	'该会话可能是有意加锁，客户端可能正在别处工作（例如迁移）：请先确认会话的使用者'),
('remedy.advisory_lock',
	'the session holds an advisory lock: the application may make other sessions wait on purpose, as in a leader '
	'election',
	'该会话持有咨询锁：应用可能有意让其他会话等待，例如用于选主'),
('remedy.terminate', 'the client is idle in a transaction; terminating the session rolls back its uncommitted changes',
	'客户端在事务中空闲；终止会话将回滚未提交的修改'),
('remedy.idle',
	'the session is idle, but its client may continue: find out who owns the session; a parallel pg_dump holds its '
	'snapshot in this way',
	'该会话空闲，但客户端可能还会继续：请先确认会话的使用者；也可能是并行 pg_dump 在保持快照'),
('remedy.hidden', 'only members of pg_monitor can see what this session is doing',
	'只有 pg_monitor 的成员能看到该会话正在做什么'),
('remedy.active',
	'the session is active: find out who owns it; if terminated, a dump, report, COPY, VACUUM or CREATE INDEX has to '
	'start over',
	'该会话正在执行：请先确认会话的使用者；终止后，导出、报表、COPY、VACUUM 或建索引都须从头开始'),
('remedy.as_owner', 'log in as the table''s owner to do so, because the owner''s code may run',
	'该操作可能运行表属主的代码，请以属主身份登录后执行'),

('report.hook_failed', 'a hook failed: see haops.events', '钩子执行失败：见 haops.events'),
('report.switchover', 'switchover: %s', '计划切换：%s'),
('report.full_stop', '.', '。'),
('report.failover', 'failover: %s', '故障切换：%s'),
('report.last_backup', 'the last backup has the state "%s"', '最近一次备份的状态为“%s”'),
('report.all_partitions', '(all partitions)', '（所有分区）'),
('report.other_database', 'this data is stored in database %s', '这部分数据保存在数据库 %s 中'),
('report.events_dropped', 'older events are not kept: see the logs of the members', '更早的事件未保留：见各成员的日志'),
('report.no_rules', 'no alert rules are being evaluated', '没有任何告警规则在运行'),
('report.drill_failed', 'the last drill failed', '最近一次演练失败'),
('report.no_backups', 'no backup server or WAL archive was found', '未发现备份服务器或 WAL 归档'),
('report.no_privilege', 'this role lacks pg_monitor', '该角色没有 pg_monitor 权限'),
('report.no_statements', 'extension pg_stat_statements is not installed in this database',
	'该数据库没有安装 pg_stat_statements 扩展'),
('report.statements_not_loaded', 'pg_stat_statements is not in shared_preload_libraries',
	'shared_preload_libraries 中没有 pg_stat_statements'),
('report.statements_encoding',
	'pg_stat_statements contains a statement in another encoding, and returns no statement texts until it is reset',
	'pg_stat_statements 中有其他编码的语句，重置之前无法读取语句文本'),
('report.summary', 'What hurt most', '影响最大的问题'),
('report.contents', 'Contents', '目录'),
('report.details', 'Details', '详情'),
('report.empty_sections', 'Nothing to show: %s.', '以下各节没有内容：%s。'),
('report.was_hurt', 'No warnings now, but the period had problems', '当前没有警告，但本期出现过问题'),
('report.history_since', 'history since %s', '历史记录始于 %s'),
('report.no_message', 'the message is not recorded', '未记录错误消息'),
('report.findings', 'Findings', '发现的问题'),
('report.not_checked', 'Not checked', '未能检查的项目'),
('report.title', 'Inspection report', '巡检报告'),
('report.gone', 'Gone since the last report', '自上次报告以来已消失'),
('report.critical', 'Something needs attention now', '有问题需要立即处理'),
('report.warning', 'Running, with warnings', '运行中，有警告'),
('report.ok', 'All is well', '一切正常'),
('report.incomplete', 'No warnings, but not everything was checked', '没有警告，但有项目未能检查'),
('report.no_leader', 'the leader was not queried: the data that only the leader provides is missing',
	'未查询主库：缺少只有主库才能提供的内容'),
('report.other_databases',
	'tables, indexes and sequences in %s were not checked; run pg_haops report without --database to include them',
	'未检查数据库 %s 中的表、索引和序列；运行不带 --database 的 pg_haops report 即可检查'),
('report.not_watched', 'not checked: run CREATE EXTENSION pg_haops in the database specified by pg_haops.database',
	'未检查：请在 pg_haops.database 指定的数据库中执行 CREATE EXTENSION pg_haops'),
('report.view_missing', 'to use the view or function named here, run CREATE EXTENSION pg_haops in this database',
	'使用上述视图或函数之前，请先在此数据库中执行 CREATE EXTENSION pg_haops'),
('report.outdated', 'the extension is outdated: run pg_haops upgrade',
	'扩展版本过旧：请运行 pg_haops upgrade'),
('report.no_connect', 'permission denied: grant CONNECT on the database to pg_monitor',
	'权限不足：请把该数据库的 CONNECT 权限授予 pg_monitor'),
('report.database_failed', 'the inspection failed: see the error that pg_haops report printed',
	'检查失败：错误信息见 pg_haops report 的输出'),
('report.no_history', 'the history requires pg_haops in shared_preload_libraries',
	'记录历史需要把 pg_haops 加入 shared_preload_libraries'),
('report.period', 'history from %s to %s, findings as of now', '历史时段为 %s 至 %s，发现的问题为当前状态'),
('report.list_cut', 'the list of findings was truncated: cannot determine which findings are new or gone',
	'问题列表已截断：无法确定哪些问题是新增或已消失的'),
('report.not_asked', 'not queried: only the command pg_haops report queries the other members',
	'未查询：只有 pg_haops report 命令会查询其他成员'),
('report.no_answer', 'the member did not answer', '该成员没有应答'),

('section.members', 'Members', '成员'),
('section.events', 'Leader changes and failures', '主库变更与故障'),
('section.alerts', 'Alerts that fired', '已触发的告警'),
('section.findings', 'Alerts, backups and drills', '告警、备份与演练'),
('section.replication', 'Replication', '复制'),
('section.slots', 'Slots', '复制槽'),
('section.commits', 'Commits per second', '每秒提交数'),
('section.connections', 'Connections', '连接'),
('section.blockers', 'Sessions that block others', '阻塞其他会话的会话'),
('section.statements', 'Statements that take the most time', '耗时最多的语句'),
('gap.details_of_errors', 'too many different errors; some were only counted', '错误种类过多，部分错误仅计数'),
('gap.everything', 'no samples', '没有采样'),
('gap.statements', 'no statement statistics', '缺少语句统计'),
('gap.statements_before_a_reset', 'pg_stat_statements was reset', 'pg_stat_statements 被重置'),
('section.gaps', 'Gaps in the history', '历史记录的缺口'),
('section.waits', 'What sessions spent their time on', '会话耗时分布'),
('section.lock_history', 'Sessions that blocked others the most', '造成阻塞最多的会话'),
('section.load', 'Load', '负载'),
('section.comparison', 'Compared with the previous period', '与上期对比'),
('section.applications', 'Connections by application', '各应用的连接数'),
('section.errors', 'Errors that clients got', '客户端收到的错误'),
('section.slower', 'Statements that got slower', '变慢的语句'),
('section.plan_changes', 'Plans that changed', '发生变化的执行计划'),
('section.growth', 'Tables that grew', '增长的表'),
('section.index_advice', 'Indexes that would speed up these statements', '可加速这些语句的索引'),
('section.plans', 'Generic plans of these statements', '这些语句的通用执行计划'),
('section.disks', 'Disks', '磁盘'),
('section.tables', 'The largest tables', '最大的表'),
('section.bloat', 'Bloat, estimated', '膨胀（估算）'),
('section.indexes', 'Indexes that could be dropped', '可删除的索引'),
('section.vacuum', 'Tables waiting for VACUUM', '待 VACUUM 的表'),
('section.wraparound', 'Transaction ID wraparound', '事务 ID 回卷'),
('section.wal', 'WAL', 'WAL'),
('section.backups', 'Backups', '备份'),
('section.drills', 'Drills', '演练'),
('section.settings', 'Settings that differ', '不一致的参数'),

('sequence.cycles_unique', 'the sequence cycles, but its column is unique', '序列会循环，而该列要求唯一'),
('sequence.cycles', 'cycles', '序列会循环'),
('sequence.narrow_column', 'the column''s type overflows before the sequence reaches its limit',
	'列的类型会在序列达到上限之前溢出'),
('sequence.retired', 'the column no longer takes its values from this sequence', '该列已不再从此序列取值'),
('sequence.unknown_column',
	'the column that uses this sequence is not known: if its type is integer, the limit is 2147483647',
	'无法确定哪一列使用该序列：若该列是 integer 类型，则上限为 2147483647'),
('sequence.restarted',
	'the sequence was restarted below zero: its start value and the values above may already be in use',
	'序列已从负数重新开始：起始值及更大的值可能已被占用'),
('sequence.nears_zero', 'the sequence is approaching zero: the values above zero may already be in use',
	'序列即将到达零：大于零的值可能已被占用'),
('sequence.other_table',
	'the sequence belongs to another table: if this table gets no more inserts, run ALTER TABLE ... DROP DEFAULT on '
	'the column',
	'该序列属于另一张表：若本表已不再插入数据，请对该列执行 ALTER TABLE ... DROP DEFAULT'),
('sequence.narrow_sequence', 'the sequence''s limit is below that of its column: raise the limit with ALTER SEQUENCE',
	'序列的上限低于列的上限：可用 ALTER SEQUENCE 提高上限'),
('sequence.wrong_kind', 'not a sequence', '不是序列'),
('sequence.other_session', 'belongs to another session', '属于另一个会话'),
('sequence.unlogged', 'unlogged: the sequence has no value on a standby', 'UNLOGGED 序列：在备库上没有值'),
('sequence.damaged', 'damaged', '已损坏'),
('sequence.never_called', 'never called', '从未使用'),
('sequence.locked', 'locked by another session', '被另一个会话锁定'),
('sequence.gone', 'no longer exists', '已不存在'),
('sequence.used', '%s percent used up: %s of %s', '已用 %s%%：%s / %s'),
('sequence.use_bigint',
	'plan to change the column to bigint, which rewrites and locks the table; log in as the table''s owner to do so, '
	'because the owner''s code may run',
	'请安排把该列改为 bigint，这会重写并锁住该表；该操作可能运行表属主的代码，请以属主身份登录后执行'),

('setting.needs_restart', 'needs a restart', '需要重启'),
('setting.no_answer',
	'could not read the settings of %s at the last sample: run pg_haops config diff to compare them now',
	'上次采样时未取得 %s 的参数：可用 pg_haops config diff 立即比较'),
('setting.not_compared',
	'the settings of the members have not been compared in the last hour: run pg_haops config diff to compare them '
	'now',
	'最近一小时内没有比较过各成员的参数：可用 pg_haops config diff 立即比较'),
('setting.not_everywhere', 'some members do not have this setting: their versions differ',
	'部分成员没有该参数：各成员的版本不同'),
('setting.pauses_replay', 'replay pauses on a standby with a lower value than the primary''s',
	'备库的值低于主库时，回放会暂停'),
('setting.changes_on_failover', 'a failover changes this setting for all clients',
	'故障切换后，所有客户端使用的参数值都会改变'),
('setting.in_force', 'current value: %s', '当前值：%s'),
('setting.waiting', 'pending value: %s', '待生效的值：%s'),
('setting.on_member', '%s on %s', '%2$s 上为 %1$s'),
('setting.empty_on_member', '(empty) on %s', '%s 上为空'),
('setting.unit', 'unit: %s', '单位为 %s'),
('setting.unsafe', '%s is %s: %s', '%s 为 %s：%s'),
('setting.needs_reload', 'a change needs a reload', '修改后需要重载配置'),
('setting.source', 'source: %s', '来源：%s'),
('setting.use_config_set', 'in a cluster, set the value with pg_haops config set',
	'在集群中请用 pg_haops config set 设置'),
('setting.per_role', 'the setting is on for a role or a database: see pg_db_role_setting',
	'该参数已对某个角色或数据库开启：见 pg_db_role_setting'),

('slot.invalidated', 'invalidated: %s', '已失效：%s'),
('slot.conflict', 'invalidated by a conflict with recovery', '因与恢复冲突而失效'),
('slot.wal_removed', 'WAL that the slot needs was removed', '该槽所需的 WAL 已被删除'),
('slot.losing', 'the next checkpoint may remove WAL that the slot needs', '下一个检查点可能删除该槽所需的 WAL'),
('slot.limit_unknown', 'the WAL limit of a slot is not known on a standby', '备库上无法得知复制槽的 WAL 上限'),
('slot.no_limit', 'max_slot_wal_keep_size sets no limit: the slot keeps WAL until the disk is full',
	'max_slot_wal_keep_size 未设上限：该槽会一直保留 WAL，直到磁盘写满'),
('slot.rate_unknown', 'the WAL write rate is not known', 'WAL 的产生速度未知'),
('slot.create_again', '%s; the slot''s standby or subscription must be created again',
	'%s；必须重建使用该槽的备库或订阅'),
('slot.retained', 'retains %s of WAL', '保留了 %s 的 WAL'),
('slot.safe_bytes', '%s left until the slot loses WAL', '再写入 %s 就会丢失 WAL'),
('slot.time_to_loss', 'loses WAL in %s', '将在 %s 后丢失 WAL'),

('summary.nothing',
	'Nothing hurt in this period: there was no outage or alert, and no notable slowdown, error, lock wait or growth.',
	'本期没有造成影响的问题：没有中断和告警，也没有明显的语句变慢、错误、锁等待或表增长。'),
('summary.unknown', 'No harm is known.', '未发现造成影响的问题。'),
('summary.partial', 'The history, events or alerts of this period are missing, or could not be read.',
	'本期的历史记录、事件或告警缺失或无法读取。'),
('summary.since_last', 'Failovers and alerts are those since the last report.',
	'故障切换和告警只统计上次报告之后的部分。'),
('summary.no_writes', 'No member accepts writes now', '当前没有成员接受写入'),
('summary.failover', 'The cluster failed over to %s at %s', '集群于 %2$s 故障切换到 %1$s'),
('summary.reopened', 'The cluster lost its leader, and %s accepted writes again at %s',
	'集群一度没有主库，%s 于 %s 重新开始接受写入'),
('summary.fenced', 'The leader %s lost its majority at %s, and refused commits',
	'主库 %s 于 %s 失去多数派，开始拒绝提交'),
('summary.event', 'On %s at %s: %s', '%s 于 %s：%s'),
('summary.outage', 'Writes stopped for at least %s', '写入至少中断了 %s'),
('summary.more_events', 'The cluster had %s failures in all', '集群共发生 %s 次故障'),
('summary.gap', 'Nothing was recorded on %s for %s from %s, so it may have been down',
	'%1$s 自 %3$s 起有 %2$s没有任何记录，期间可能已停机'),
('summary.alert', 'An alert fired at %s and lasted %s: %s', '%s 触发告警，持续 %s：%s'),
('summary.same_rule', 'Its rule fired %s times', '该规则共触发 %s 次'),
('summary.one_alert', 'The alert %s fired', '触发了告警 %s'),
('summary.alerts', 'In all, %s alerts fired: %s', '共触发 %s 次告警：%s'),
('summary.slower',
	'A statement in database %s took %s times as long as before (%s a call instead of %s), which added %s',
	'数据库 %s 中一条语句的耗时变为原来的 %s 倍（每次 %s，原为 %s），共多耗时 %s'),
('summary.after_ddl', 'Its generic plan changed after %s', '其通用执行计划在 %s 之后发生了变化'),
('summary.new_plan', 'Its generic plan changed at %s', '其通用执行计划于 %s 发生了变化'),
('summary.errors', 'Clients got %s errors', '客户端共收到 %s 个错误'),
('summary.top_error', 'The most frequent (%s of them): %s', '其中最多的一种有 %s 个：%s'),
('summary.one_deadlock', 'A deadlock canceled one transaction', '有 1 个事务因死锁被取消'),
('summary.deadlocks', 'Deadlocks canceled %s transactions', '有 %s 个事务因死锁被取消'),
('summary.locks', 'Sessions waited %s in all for locks', '会话等待锁共计 %s'),
('summary.blocker', 'The worst blocker was application %s at %s, with a lock on %s',
	'影响最大的阻塞来自应用 %s，发生于 %s，被锁对象为 %s'),
('summary.unnamed_blocker', 'The worst wait began at %s, for a lock on %s', '影响最大的等待始于 %s，被锁对象为 %s'),
('summary.growth', 'Table %s in database %s grew by %s, to %s', '数据库 %2$s 中的表 %1$s 增长了 %3$s，达到 %4$s'),
('summary.finding', 'Critical now, %s: %s', '当前的严重问题，%s：%s'),
('summary.more_findings', 'There are %s critical findings in all', '严重问题共有 %s 项'),

('table.in_toast', 'in the TOAST table', '位于 TOAST 表中'),
('table.not_validated',
	'constraint %I was never validated; log in as the table''s owner to run VALIDATE CONSTRAINT, because it runs the '
	'owner''s code with your privileges',
	'约束 %I 从未验证；VALIDATE CONSTRAINT 会以执行者的权限运行表属主的代码，请以属主身份登录后执行'),
('subscription.failing',
	'the subscription is not replicating (%s apply errors, %s copy errors): see the server log for the cause',
	'复制已中断（应用错误 %s 次，初始同步错误 %s 次）：原因见服务器日志'),
('subscription.disabled',
	'the subscription is disabled (%s apply errors, %s copy errors): see the server log for the cause',
	'订阅已被禁用（应用错误 %s 次，初始同步错误 %s 次）：原因见服务器日志'),

('table.no_identity', 'no replica identity: UPDATE or DELETE fails, because the table is in publication %s',
	'没有复制标识：该表属于发布 %s，因此 UPDATE 或 DELETE 会失败'),
('table.wrong_identity',
	'the column list or row filter of publication %s does not match the replica identity: UPDATE or DELETE fails',
	'发布 %s 的列清单或行过滤条件与复制标识不符：UPDATE 或 DELETE 会失败'),
('table.no_primary_key', 'no primary key, and no unique index that could replace it',
	'没有主键，也没有可以代替主键的唯一索引'),

('transaction.open', 'transaction open for %s', '事务已持续 %s'),
('transaction.keeps_rows', 'prevents VACUUM from removing dead rows', '导致 VACUUM 无法清除死行'),
('transaction.unknown_start', 'unknown', '未知'),
('transaction.blocks', 'blocks %s processes, the longest for %s', '阻塞了 %s 个进程，最久的已等待 %s'),
('transaction.prepared', 'prepared %s ago; %s', '已处于预备状态 %s；%s'),
('transaction.horizon', 'prevents VACUUM from removing %s (xmin age: %s transactions, start time: %s)',
	'导致 VACUUM 无法清除%s（xmin 年龄：%s，开始时间：%s）'),

('trigger.of_constraint', 'the trigger of constraint %I is disabled', '约束 %I 的触发器已禁用'),
('trigger.of_key', 'the trigger of foreign key %I is disabled', '外键 %I 的触发器已禁用'),
('trigger.disabled', 'trigger %I is disabled', '触发器 %I 已禁用'),
('trigger.ask_why',
	'before enabling the trigger, find out who disabled it, and why: if something else now does its work, that work '
	'would be done twice',
	'启用之前请先确认是谁、为何禁用：若触发器的工作已由别处完成，启用后会重复执行'),

('unit.ms', '%s ms', '%s 毫秒'),
('unit.seconds', '%s s', '%s 秒'),
('unit.minutes', '%s min', '%s 分'),
('unit.hours', '%s h', '%s 小时'),
('unit.days', '%s d', '%s 天'),

('unlogged.references', 'first convert the referenced unlogged table %s', '须先转换该表引用的 UNLOGGED 表 %s'),
('unlogged.published',
	'publication %s would then include the table: the table needs a replica identity, and must exist on the '
	'subscribers',
	'转换后发布 %s 将包含该表：该表需要复制标识，且订阅端也必须有该表'),
('unlogged.table', 'unlogged, %s', 'UNLOGGED 表，%s'),
('unlogged.set_logged',
	'run ALTER TABLE ... SET LOGGED only while the table is not in use: a concurrent COPY or transaction may see an '
	'empty table',
	'只能在该表无人使用时执行 ALTER TABLE ... SET LOGGED：并发的 COPY 或事务可能看到空表'),
('unlogged.sequence',
	'a logged table uses this unlogged sequence, which returns the same values again after a crash or a failover',
	'普通表使用了该 UNLOGGED 序列：崩溃或故障切换后，序列会再次返回相同的值'),

('unsafe.fsync', 'an operating system crash can corrupt all databases', '操作系统崩溃可能损坏所有数据库'),
('unsafe.full_page_writes', 'an operating system crash can corrupt pages', '操作系统崩溃可能损坏页面'),
('unsafe.zero_damaged_pages', 'damaged pages are zeroed, and their rows are lost',
	'损坏的页面会被清零，其中的行将丢失'),
('unsafe.ignore_checksum_failure', 'damaged pages are read as if they were intact', '损坏的页面会被当作完好的页面读取'),
('unsafe.ignore_system_indexes', 'every system catalog lookup is slow', '每次访问系统表都很慢'),
('unsafe.allow_system_table_mods', 'the system catalogs are not protected', '系统表不受保护'),
('unsafe.autovacuum', 'autovacuum runs only to prevent wraparound', '自动清理只在需要防止回卷时运行'),
('unsafe.track_counts', 'autovacuum cannot determine which tables to process', '自动清理无法确定该处理哪些表'),
('unsafe.track_activities', 'the states and statements of sessions, including blocking ones, are not visible',
	'无法看到会话（包括阻塞源）的状态和语句'),
('unsafe.password_encryption', 'new passwords get a weak hash; check whether all clients support scram-sha-256',
	'新密码使用弱哈希；请确认所有客户端都支持 scram-sha-256'),

('vacuum.emptied',
	'the table or a partition is locked or seems almost empty, and the planner would record that size: if data is '
	'about to be loaded, wait until after the load',
	'该表或其分区已被锁定，或目前几乎为空，优化器会记下当前的大小：如果即将导入数据，请等导入完成后再处理'),
('vacuum.partitioned', 'autovacuum does not analyze partitioned tables', '自动清理不会分析分区表'),
('vacuum.statistics_lost',
	'statistics were lost in a crash or by a reset: the number of dead rows is not known until the next VACUUM',
	'统计信息因崩溃或重置而丢失：下次 VACUUM 之前无法得知死行数'),
('vacuum.toast_disabled', 'autovacuum is off for the TOAST table', 'TOAST 表的自动清理已关闭'),
('vacuum.toast', 'applies to the TOAST table', '针对 TOAST 表'),
('vacuum.disabled', 'autovacuum is off', '自动清理已关闭'),
('vacuum.due', 'due: %s', '待执行：%s'),
('vacuum.dead_rows', '%s dead rows, %s times the autovacuum threshold', '%s 个死行，为自动清理阈值的 %s 倍'),
('vacuum.last', 'last vacuum %s', '上次清理 %s'),
('vacuum.worst_first', 'if there are many tables, the fix covers only the largest: check again after running it',
	'表很多时，修复语句只处理其中最大的一部分：执行后请再次检查'),
('vacuum.see_queue', 'see haops_brief.autovacuum_queue for the tables', '表名见 haops_brief.autovacuum_queue'),
('vacuum.ask_why', 'find out why before running ALTER TABLE ... RESET (autovacuum_enabled)',
	'执行 ALTER TABLE ... RESET (autovacuum_enabled) 之前请先确认关闭的原因'),
('vacuum.new_partitions', 'ANALYZE would make the planner treat the table''s new partitions as almost empty',
	'ANALYZE 会使优化器把该表的新分区当作几乎为空的表'),
('vacuum.unknown_tables', 'the number of dead rows is not known for %s tables', '有 %s 张表的死行数未知'),
('vacuum.uncounted', 'the table has rows but no statistics, and autovacuum has no record of these rows',
	'表中有数据但没有统计信息，自动清理也没有这些行的记录'),

('why.cluster_members', 'While a member is missing or blocked, the next failure may stop the cluster.',
	'有成员缺失或受阻时，下一次故障可能导致集群无法写入。'),
('why.cluster_writes', 'Applications cannot write.', '应用无法写入。'),
('why.failover_readiness', 'If the primary failed now, no standby would take over.',
	'如果主库现在故障，没有备库能够接管。'),
('why.fence', 'The server refuses commits that the cluster does not confirm.', '未经集群确认的提交会被服务器拒绝。'),
('why.replication_lag', 'A standby that is far behind returns old data, and a failover to it loses more commits.',
	'落后太多的备库会返回旧数据，故障切换到该备库会丢失更多提交。'),
('why.replication_slots', 'A slot can fill the disk with WAL, or lose WAL that its consumer needs.',
	'复制槽可能使 WAL 写满磁盘，或丢失消费者所需的 WAL。'),
('why.subscriptions', 'The subscribed tables fall behind, and the publisher keeps WAL for them.',
	'订阅的表会越来越落后，发布端还要为此保留 WAL。'),
('why.wal_archiving', 'Without the archive there is no point-in-time recovery, and WAL fills the disk.',
	'没有归档就无法按时间点恢复，WAL 还会写满磁盘。'),
('why.recovery_conflicts', 'Recovery cancels queries on this standby.', '恢复过程正在取消该备库上的查询。'),
('why.unlogged_tables', 'Unlogged tables are empty after a crash and after every failover.',
	'UNLOGGED 表在崩溃和每次故障切换之后都会被清空。'),
('why.wraparound', 'At 100 percent the server refuses writes.', '达到 100%% 时服务器拒绝写入。'),
('why.old_tables', 'Autovacuum does not freeze rows fast enough to prevent wraparound.',
	'自动清理冻结行的速度不足以防止事务回卷。'),
('why.sequences', 'When the limit is reached, every INSERT that uses the sequence fails.',
	'达到上限后，所有使用该序列的 INSERT 都会失败。'),
('why.disk_space', 'The server stops when the disk with the WAL is full.', 'WAL 所在的磁盘写满后服务器会停止。'),
('why.connections', 'At the limit new connections are refused.', '达到上限后新连接会被拒绝。'),
('why.checksum_failures', 'Where data on the disk is damaged, reads may fail.',
	'磁盘上的数据一旦损坏，后续读取可能失败。'),
('why.blockers', 'One transaction blocks others.', '一个事务阻塞了其他事务。'),
('why.long_transactions', 'An open transaction keeps its locks, and keeps VACUUM from removing rows.',
	'未结束的事务持有锁，并妨碍 VACUUM 清除死行。'),
('why.prepared_transactions', 'A forgotten prepared transaction keeps its locks, even after a restart.',
	'被遗忘的预备事务一直持有锁，重启后也是如此。'),
('why.horizon', 'VACUUM cannot remove rows that were deleted or updated after this xmin.',
	'VACUUM 无法清除该 xmin 之后删除或更新产生的死行。'),
('why.autovacuum', 'Without VACUUM and ANALYZE tables grow and plans get worse.',
	'不做 VACUUM 和 ANALYZE，表会膨胀，执行计划会变差。'),
('why.statistics_lost', 'After a crash or a promotion, autovacuum does not know the number of dead rows.',
	'崩溃或备库提升之后，自动清理无法得知死行数。'),
('why.table_bloat', 'Bloat makes scans slower and wastes cache.', '膨胀使扫描变慢，并浪费缓存。'),
('why.index_bloat', 'Bloat makes the index slower and wastes cache.', '膨胀使索引变慢，并浪费缓存。'),
('why.temporary_files', 'Sorts and hashes do not fit into work_mem.', '排序和哈希超出了 work_mem。'),
('why.checkpoints', 'Frequent checkpoints increase the volume of WAL.', '频繁的检查点会增加 WAL 量。'),
('why.activity', 'Activity during the last hour.', '最近一小时的活动。'),
('why.settings_pending', 'The next restart changes these settings.', '下次重启会改变这些参数。'),
('why.settings_drift', 'A failover changes the setting for all clients, or stops replay on a standby.',
	'故障切换会改变所有客户端使用的参数值，或使备库停止回放。'),
('why.unsafe_settings', 'This setting turns off a protection of the server.', '该参数关闭了服务器的一项保护。'),
('why.client_authentication', 'Authentication is weak or missing.', '登录认证很弱，或没有认证。'),
('why.roles', 'Unneeded privileges are a risk.', '不必要的权限是一种风险。'),
('why.open_schemas', 'A role that can create objects here can make others execute them.',
	'能在此创建对象的角色可以诱使他人执行这些对象。'),
('why.definer_functions', 'Through the search_path, a caller can run its own code with the owner''s privileges.',
	'调用者可以借助 search_path，以属主的权限运行自己的代码。'),
('why.invalid_indexes', 'An invalid index slows down writes, and no query can use it.',
	'无效索引拖慢写入，且查询无法使用。'),
('why.redundant_indexes', 'A redundant index slows down writes, and another index does its work.',
	'冗余索引拖慢写入，且可由另一个索引代替。'),
('why.unused_indexes', 'An unused index slows down writes.', '未使用的索引拖慢写入。'),
('why.unindexed_foreign_keys', 'Each DELETE or UPDATE of a referenced row may read the whole table.',
	'每次删除或更新被引用的行都可能扫描全表。'),
('why.constraints_not_valid', 'Older rows may violate the constraint, and the planner does not use the constraint.',
	'旧数据可能违反该约束，优化器也不会使用该约束。'),
('why.no_primary_key', 'Without a primary key UPDATE and DELETE cannot be replicated logically.',
	'没有主键，UPDATE 和 DELETE 无法逻辑复制。'),
('why.disabled_triggers', 'A disabled trigger does not enforce its rule.', '被禁用的触发器不再执行其规则。'),
('why.collation_versions', 'The sort order of text has changed: indexes may miss rows.',
	'文本排序规则已改变：索引可能漏掉数据。'),
('why.extensions_outdated', 'The version of the extension''s files differs from the version installed in the database.',
	'扩展文件的版本与数据库中已安装的版本不同。'),
('why.no_alerts', 'Alerts are not being delivered.', '发生故障时不会通知任何人。'),
('why.alert_resolving', 'This alert is about to be resolved.', '告警条件已解除，正在等待确认。'),
('why.alert_firing', 'This alert is firing.', '该告警正在触发。'),
('why.discarded', 'In asynchronous mode clients may have been told that these commits had succeeded.',
	'在异步模式下，客户端可能已收到这些提交成功的应答。'),
('why.backups', 'Without a backup that can be restored, losing the servers means losing the data.',
	'没有可恢复的备份，服务器一旦损毁，数据就会丢失。')

-- Separators, headings of columns, and states and kinds in the views are their own codes.
UNION ALL SELECT word, word, zh FROM (VALUES
(', ', '，'), ('. ', '。'), (': ', '：'), ('; ', '；'), ('active', '活动'), ('address', '地址'), ('age', '年龄'),
('application', '应用'), ('archive', '归档'), ('archive_only', '仅从归档恢复'), ('backups', '备份'),
('behind_fork', '位于废弃的时间线'), ('bloated', '膨胀'), ('calls', '次数'),
('catchup', '追赶中'), ('checking', '校验中'), ('checkpoints', '检查点'), ('client', '客户端'), ('cluster', '集群'),
('code', '错误码'), ('command line', '命令行'), ('copying', '复制中'), ('critical', '严重'),
('damaged', '已损坏'), ('data directory', '数据目录'), ('database', '数据库'), ('database user', '数据库中的角色'),
('dead rows', '死行'), ('deadlocks', '死锁'), ('disabled', '未跟踪'), ('done', '完成'), ('duration', '时长'),
('environment variable', '环境变量'), ('estimate', '估算'), ('failed', '失败'),
('failing', '失败'), ('fastpath function call', '快速路径函数调用'), ('fix', '修复'), ('free', '剩余'),
('freeze', '冻结进程'), ('full', '全量'), ('gap', '有缺口'), ('global', '全局'),
('gone', '已消失'), ('good', '已校验'), ('half dropped', '未删除完'), ('idle', '空闲'),
('idle in transaction', '事务中空闲'), ('idle in transaction (aborted)', '事务中空闲（已中止）'),
('in progress', '进行中'), ('inactive', '未激活'), ('incomplete', '不完整'), ('incremental', '增量'), ('info', '提示'),
('joining', '正在加入'), ('kill', '终止进程'), ('kind', '类型'), ('lag', '延迟'), ('last report', '上次报告'),
('last vacuum', '上次清理'), ('leftover', '残留'), ('limit', '上限'), ('logical', '逻辑'), ('losing', '即将失效'),
('lost', '已失效'), ('member', '成员'), ('message', '说明'), ('name', '名称'),
('near', '接近上限'), ('new', '新增'), ('no command', '未设置命令'), ('no_receiver', '未接收'),
('not checked', '未检查'), ('not estimated', '未估算'), ('not_tried', '未执行'), ('off', '关闭'),
('override', '强制设置'), ('partition', '网络分区'), ('passed', '通过'), ('path', '路径'), ('paused', '已暂停'),
('physical', '物理'), ('pid', '进程'), ('plan', '计划'), ('prepared transaction', '预备事务'), ('proven', '已通过演练'),
('reclaimable', '可回收'), ('restore', '恢复'), ('role', '角色'), ('rolled back', '回滚'), ('rows', '行数'),
('server', '服务器'), ('session', '会话'), ('severity', '级别'), ('share', '占比'), ('shared buffers', '共享缓冲区'),
('shared catalog', '共享系统表'), ('size', '大小'), ('slot', '复制槽'), ('stalled', '停滞'), ('standby', '备库'),
('state', '状态'), ('statement', '语句'), ('streaming', '流复制中'), ('stuck', '卡住'), ('switchover', '计划切换'),
('sync', '同步'), ('tablespace', '表空间'), ('temporary files', '临时文件'), ('this server', '本服务器'),
('time', '时间'), ('uncertain', '不确定'), ('unchecked', '未校验'), ('undo', '撤销'), ('unknown', '未知'),
('unused', '未使用'), ('used', '已用'), ('user', '角色'), ('waiting', '等待'), ('wal', 'WAL'),
('wal_missing', '缺少 WAL'), ('warning', '警告'), ('databases', '数据库'),
('object', '对象'), ('wait event', '等待事件'), ('waits', '等待次数')
) AS words (word, zh)) AS messages (code, en, zh)
$catalog$;
COMMENT ON FUNCTION haops_internal.message_catalog() IS 'the texts of all messages, by code and language';
GRANT EXECUTE ON FUNCTION haops_internal.message_catalog() TO pg_monitor, haops_operator;
-- message.sql: findings and notes as data. Internal views pass them on; public views and the report format them.
--
-- A message is jsonb, and so is each of its arguments and parts:
--     ["code", argument, ...]     an entry of message_catalog.sql; an unknown code stands for itself
--     ["; ", part, ...]           a list; its separator ends with a space
--     {"en": ..., "zh": ...}      text from another catalog, such as that of events
--     "text"                      a name, a figure or the output of another program; never translated

CREATE OR REPLACE FUNCTION haops_internal.msg(code text) RETURNS jsonb
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_msg';
COMMENT ON FUNCTION haops_internal.msg(text) IS 'a message without arguments';

CREATE OR REPLACE FUNCTION haops_internal.msg(code text, VARIADIC arguments "any") RETURNS jsonb
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_msg';
COMMENT ON FUNCTION haops_internal.msg(text, "any") IS 'a message; NULL if any argument is, as with the operator ||';

CREATE OR REPLACE FUNCTION haops_internal.msg_join(separator text, VARIADIC parts "any") RETURNS jsonb
LANGUAGE C STABLE PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_msg_join';
COMMENT ON FUNCTION haops_internal.msg_join(text, "any") IS 'a list of the parts that are not NULL; NULL if all are';

CREATE OR REPLACE FUNCTION haops_internal.msg_list(codes text[]) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
RETURN haops_internal.msg_join('; ', VARIADIC ARRAY(SELECT haops_internal.msg(pg_catalog.unnest(codes))));
COMMENT ON FUNCTION haops_internal.msg_list(text[]) IS 'a list of messages without arguments';

CREATE OR REPLACE FUNCTION haops_internal.msg_cluster(word text) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$ SELECT jsonb_build_object('en', word, 'zh', haops_internal.cluster_word(word, 'zh')) $$;
COMMENT ON FUNCTION haops_internal.msg_cluster(text) IS
	'an English value or reason as a message, with its Chinese translation if one is known';

CREATE OR REPLACE FUNCTION haops_internal.format_message(message jsonb, zh boolean DEFAULT false) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_format_message';
COMMENT ON FUNCTION haops_internal.format_message(jsonb, boolean) IS
'the text of a message; Chinese needs a database in UTF8 or SQL_ASCII';

GRANT EXECUTE ON FUNCTION haops_internal.msg(text), haops_internal.msg(text, "any"),
	haops_internal.msg_join(text, "any"), haops_internal.msg_list(text[]), haops_internal.msg_cluster(text),
	haops_internal.format_message(jsonb, boolean) TO pg_monitor, haops_operator;
-- monitor.sql: the last runs of the monitor. The views that use the samples define their tables.

CREATE OR REPLACE FUNCTION haops_internal.monitor_runs(
	OUT database text, OUT sample text, OUT outcome text, OUT started_at timestamptz, OUT took interval,
	OUT message text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_monitor';
COMMENT ON FUNCTION haops_internal.monitor_runs() IS 'source of haops.monitor';

CREATE OR REPLACE VIEW haops.monitor AS SELECT *, sample AS duty FROM haops_internal.monitor_runs();
COMMENT ON VIEW haops.monitor IS 'last sample of each kind that the monitor took in each database';
COMMENT ON COLUMN haops.monitor.database IS 'database of the sample';
COMMENT ON COLUMN haops.monitor.sample IS 'health, statements, indexes or settings';
COMMENT ON COLUMN haops.monitor.outcome IS
'done; failed: see message; no extension: this sample is taken only where the extension is installed';
COMMENT ON COLUMN haops.monitor.started_at IS 'start time';
COMMENT ON COLUMN haops.monitor.took IS 'duration';
COMMENT ON COLUMN haops.monitor.message IS 'why the sample failed';
COMMENT ON COLUMN haops.monitor.duty IS 'deprecated name of sample';

CREATE OR REPLACE FUNCTION haops_internal.monitor_databases(OUT oid oid, OUT state text) RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_monitor_databases';
COMMENT ON FUNCTION haops_internal.monitor_databases() IS 'source of haops.databases';

CREATE OR REPLACE VIEW haops.databases AS
	SELECT haops_internal.readable(d.datname)::name AS database,
		(d.datallowconn AND m.state = 'watched') IS TRUE AS watched,
		CASE WHEN d.datallowconn THEN coalesce(m.state, 'not checked') ELSE 'no connections' END AS state
	FROM pg_catalog.pg_database d LEFT JOIN haops_internal.monitor_databases() m USING (oid)
	WHERE NOT d.datistemplate ORDER BY 1;
COMMENT ON VIEW haops.databases IS 'whether rules and metrics cover the tables of each database, except templates';
COMMENT ON COLUMN haops.databases.database IS 'name of the database';
COMMENT ON COLUMN haops.databases.watched IS 'false: see state';
COMMENT ON COLUMN haops.databases.state IS
'watched; unreachable: a worker could not log in, see haops.monitor; no connections: the database allows
none; not checked: the database is new, or the monitor is not running';

CREATE OR REPLACE FUNCTION haops_internal.monitor_installed() RETURNS void
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_monitor_installed';
COMMENT ON FUNCTION haops_internal.monitor_installed() IS 'makes the monitor check this database after the commit';
SELECT haops_internal.monitor_installed();

CREATE OR REPLACE FUNCTION haops_internal.recent_errors(database oid) RETURNS bigint
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_recent_errors';
COMMENT ON FUNCTION haops_internal.recent_errors(oid) IS
'upper bound of the errors that clients of a database got in the last hour; NULL: they are not counted';

CREATE OR REPLACE FUNCTION haops_internal.needs_samples(fail boolean) RETURNS boolean
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_needs_samples';
COMMENT ON FUNCTION haops_internal.needs_samples(boolean) IS
'true; without the library preloaded it warns, or fails, and says what is missing';

-- Outside a cluster, or if the library is not preloaded, this server is the only member.
CREATE OR REPLACE FUNCTION haops_internal.data_members(OUT member text, OUT this_server boolean) RETURNS SETOF record
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED ROWS 3
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	BEGIN
		RETURN QUERY SELECT c.member, c.this_server FROM haops.cluster c WHERE c.kind = 'data';
		IF FOUND THEN
			RETURN;
		END IF;
	EXCEPTION WHEN object_not_in_prerequisite_state THEN
		NULL;
	END;
	RETURN QUERY SELECT 'this server', true;
END
$$;
COMMENT ON FUNCTION haops_internal.data_members() IS
'members that the monitor samples; one row "this server" outside a cluster';

GRANT SELECT ON haops.monitor, haops.databases TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.monitor_runs(), haops_internal.data_members(),
	haops_internal.monitor_databases(), haops_internal.recent_errors(oid),
	haops_internal.needs_samples(boolean) TO pg_monitor, haops_operator;
-- settings.sql: settings that differ between members, and would change with a failover.

CREATE TABLE IF NOT EXISTS haops_internal.member_settings (member text PRIMARY KEY, taken_at timestamptz, fault text, settings jsonb);
COMMENT ON TABLE haops_internal.member_settings IS 'settings of each member';

CREATE OR REPLACE FUNCTION haops_internal.setting_is_own(name text) RETURNS boolean
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_setting_is_own';
COMMENT ON FUNCTION haops_internal.setting_is_own(text) IS
'whether a setting belongs to one machine, as for pg_haops config diff';

-- Left out are settings of a session and those that can contain a secret. A value that the monitor's own session has
-- brought along, or that pg_haops holds, says nothing: it is null.
CREATE OR REPLACE FUNCTION haops_internal.settings_query() RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT $query$
		SELECT pg_catalog.json_object_agg(s.name, CASE WHEN s.source NOT IN ('client', 'override', 'user',
			'database user') THEN s.reset_val END ORDER BY s.name)
		FROM pg_catalog.pg_settings s
		WHERE s.context <> 'internal' AND s.name !~ '^transaction_' AND s.name <> ALL (ARRAY[
			'application_name', 'client_encoding', 'pg_haops.orders_number', 'primary_conninfo', 'restore_command',
			'ssl_passphrase_command', 'synchronous_standby_names', 'wal_retrieve_retry_interval',
			'pg_haops.settings_version', 'recovery_min_apply_delay'])$query$
$$;
COMMENT ON FUNCTION haops_internal.settings_query() IS
'query that reads the settings of a member, as one row and column';

CREATE OR REPLACE FUNCTION haops_internal.settings_store(of_member text, answer json) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	UPDATE haops_internal.member_settings m SET taken_at = clock_timestamp(), fault = NULL,
		settings = CASE json_typeof(answer) WHEN 'object' THEN answer::jsonb END
	WHERE m.member = of_member
$$;
COMMENT ON FUNCTION haops_internal.settings_store(text, json) IS
'stores the answer of a member to haops_internal.settings_query()';

CREATE OR REPLACE FUNCTION haops_internal.settings_missed(of_member text, why text) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$ UPDATE haops_internal.member_settings SET fault = why WHERE member = of_member $$;
COMMENT ON FUNCTION haops_internal.settings_missed(text, text) IS
'stores why a member did not answer haops_internal.settings_query()';

CREATE OR REPLACE FUNCTION haops_internal.settings_take() RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	answer pg_catalog.json;
BEGIN
	DELETE FROM haops_internal.member_settings m
	WHERE m.member NOT IN (SELECT d.member FROM haops_internal.data_members() d);
	INSERT INTO haops_internal.member_settings SELECT d.member FROM haops_internal.data_members() d
		ON CONFLICT DO NOTHING;
	EXECUTE haops_internal.settings_query() INTO answer;
	PERFORM haops_internal.settings_store(d.member, answer) FROM haops_internal.data_members() d WHERE d.this_server;
END
$$;
COMMENT ON FUNCTION haops_internal.settings_take() IS
'stores the settings of this server; the monitor then asks the other members';

CREATE OR REPLACE VIEW haops_internal.settings_not_compared AS
	SELECT haops_internal.msg('setting.not_compared') AS why
	WHERE (SELECT pg_catalog.count(*) FROM haops_internal.data_members()) > 1 AND NOT EXISTS (
		SELECT FROM haops_internal.member_settings WHERE taken_at > pg_catalog.now() - interval '1 h')
	UNION ALL
	SELECT haops_internal.msg('setting.no_answer', pg_catalog.string_agg(member, ' '))
	FROM haops_internal.member_settings WHERE fault IS NOT NULL HAVING pg_catalog.count(*) > 0;
COMMENT ON VIEW haops_internal.settings_not_compared IS
	'has a row if the settings of some members were not compared, so that haops.settings_drift may be incomplete';
COMMENT ON COLUMN haops_internal.settings_not_compared.why IS 'the reason, and what to do';
GRANT SELECT ON haops_internal.settings_not_compared TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops_internal.settings_drift WITH (security_barrier) AS
	WITH heard AS (		-- what a silent member has said is old
		SELECT * FROM haops_internal.member_settings m WHERE m.fault IS NULL),
	named AS (
		SELECT s.name, m.member, s.value
		FROM heard m CROSS JOIN LATERAL pg_catalog.jsonb_each_text(m.settings)
			AS s (name, value)
		WHERE NOT haops_internal.setting_is_own(s.name)),
	differing AS (
		SELECT n.name, pg_catalog.jsonb_object_agg(n.member, n.value) AS values,
			pg_catalog.count(DISTINCT n.value) <= 1 AS not_everywhere
		FROM named n GROUP BY n.name
		-- Settings of a library are known only in sessions that have loaded it.
		HAVING pg_catalog.count(DISTINCT n.value) > 1 OR n.name !~ '\.'
			AND pg_catalog.count(*) < (SELECT pg_catalog.count(m.settings) FROM heard m))
	SELECT d.name, s.unit, d.values, s.context,
		CASE WHEN d.not_everywhere THEN haops_internal.msg('setting.not_everywhere')
			WHEN d.name IN ('max_connections', 'max_worker_processes', 'max_wal_senders',
				'max_prepared_transactions', 'max_locks_per_transaction', 'wal_level') THEN
				haops_internal.msg('setting.pauses_replay')
			ELSE haops_internal.msg('setting.changes_on_failover') END AS note,
		(SELECT pg_catalog.min(m.taken_at) FROM heard m) AS taken_at
	FROM differing d LEFT JOIN pg_catalog.pg_settings s ON s.name = d.name
	-- pg_settings shows a user what SHOW tells him.
	WHERE s.name IS NOT NULL OR pg_catalog.pg_has_role('pg_read_all_settings', 'USAGE');
COMMENT ON VIEW haops_internal.settings_drift IS 'source of haops.settings_drift';
GRANT SELECT ON haops_internal.settings_drift TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.settings_drift WITH (security_barrier) AS
	SELECT name, unit, "values", context, haops_internal.format_message(note) AS note, taken_at
	FROM haops_internal.settings_drift;
COMMENT ON VIEW haops.settings_drift IS 'settings that differ between the members that answer';
COMMENT ON COLUMN haops.settings_drift.name IS 'name of the setting';
COMMENT ON COLUMN haops.settings_drift.unit IS 'unit of the values';
COMMENT ON COLUMN haops.settings_drift.values IS 'value on each member, for new sessions';
COMMENT ON COLUMN haops.settings_drift.context IS 'when the setting can be changed';
COMMENT ON COLUMN haops.settings_drift.note IS 'consequence of the difference';
COMMENT ON COLUMN haops.settings_drift.taken_at IS 'time of the oldest answer of a member';

GRANT SELECT ON haops_internal.member_settings TO pg_monitor;
GRANT SELECT ON haops.settings_drift TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.settings_query(), haops_internal.setting_is_own(text)
	TO pg_monitor, haops_operator;

-- Without the preloaded library the settings are placeholders: unset, or text as it was typed.
CREATE OR REPLACE FUNCTION haops_internal.size_floor(kind text) RETURNS bigint
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT pg_size_bytes(CASE WHEN size ~ '[0-9]$' THEN size || 'kB' ELSE size END)
	FROM coalesce(nullif(current_setting('pg_haops.min_' || kind || '_size', true), ''),
		CASE kind WHEN 'bloat' THEN '100MB' WHEN 'index' THEN '1MB' END) AS size
$$;
COMMENT ON FUNCTION haops_internal.size_floor(text) IS 'pg_haops.min_bloat_size or pg_haops.min_index_size, in bytes';
GRANT EXECUTE ON FUNCTION haops_internal.size_floor(text) TO pg_monitor, haops_operator;
-- remedy.sql: the statement that ends a process, a prepared transaction or a slot that blocks others.
--
-- There is a statement only if a careful DBA would run it without asking anybody: it loses no data that was committed,
-- prepared or kept for a reader, and no work that somebody waits for. Otherwise the note says what to find out first.

-- The first row that applies is used. A transaction that has written nothing may be open on purpose: the first session
-- of a parallel pg_dump keeps the snapshot for the others. A session is ended only if it has done nothing since: the
-- statement may be pasted much later. That statement fits a label of an alert, 127 bytes; so its names have no
-- schema, and there is none when the owner of a database has put functions of his own before PostgreSQL's.
-- With an `idle` of five minutes it reads all locks of the server: callers give that for their worst few rows only.
CREATE OR REPLACE FUNCTION haops_internal.remedy(kind text, pid bigint, name text, state text, wait_event text, idle interval,
	OUT statement text, OUT note text)
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN NOT p.misleads THEN r.statement END,
		CASE WHEN p.misleads AND r.statement IS NOT NULL THEN 'remedy.unsafe_path' ELSE r.note END
	FROM (SELECT EXISTS (SELECT FROM pg_db_role_setting s, -- what is too long to be read counts as bad
		unnest(CASE WHEN pg_column_size(s.setconfig) > 8000 OR pg_column_compression(s.setconfig) IS NOT NULL
			THEN '{-}' ELSE s.setconfig END) AS c (line)
		WHERE idle >= '5 minutes' AND s.setrole = 0
			AND c.line ~* '^-$|^search_path=.*,.*pg_catalog')) AS p (misleads), (VALUES
		(kind = 'deadlock', NULL, 'remedy.deadlock'),
		(wait_event = 'SyncRep', NULL, 'remedy.sync_rep'),
		(kind = 'prepared transaction', NULL, 'remedy.prepared'),
		(kind = 'startup', NULL, 'remedy.startup'),
		(CASE WHEN kind = 'walsender' THEN EXISTS (SELECT FROM pg_stat_get_activity($2::integer) a WHERE a.datid <> 0)
			END, NULL, 'remedy.subscriber'),
		(kind = 'walsender', NULL, 'remedy.standby_queries'),
		(kind = 'lost physical slot', NULL, 'remedy.lost_physical_slot'),
		(kind = 'lost logical slot', NULL, 'remedy.lost_logical_slot'),
		(kind = 'logical slot', NULL, 'remedy.logical_slot'),
		(kind = 'own physical slot', NULL, 'remedy.own_slot'),
		(kind = 'physical slot', NULL, 'remedy.physical_slot'),
		(kind = 'autovacuum worker (to prevent wraparound)', NULL, 'remedy.wraparound_vacuum'),
		(kind = 'autovacuum worker', NULL, 'remedy.autovacuum'),
		(CASE WHEN idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_stat_get_activity($2::integer) a
			WHERE a.application_name ~ '^(postgres_fdw|citus)') END, NULL,
			'remedy.remote_transaction'),
		(CASE WHEN idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_stat_get_activity($2::integer) a
			WHERE a.query ~* 'skip[[:space:]]+locked') END, NULL,
			'remedy.queue_job'),
		(CASE WHEN idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_stat_get_activity($2::integer) a
			WHERE a.query ~* 'pg_backup_start') END, NULL, 'remedy.base_backup'),
		-- What it has locked in another database can't be looked up from here: a key, a sequence, a temporary table?
		(CASE WHEN kind = 'client backend' AND idle >= '5 minutes' THEN (
			SELECT a.backend_xmin IS NOT NULL OR EXISTS (SELECT FROM pg_lock_status() l
				WHERE l.pid = $2 AND l.mode = 'RowShareLock')
			FROM pg_stat_get_activity($2::integer) a
			WHERE a.datid <> (SELECT oid FROM pg_database WHERE datname = current_database())) END, NULL,
			'remedy.other_database'),
		-- Its locks say more than its last statement, which may be cut. A foreign key locks rows, too.
		(CASE WHEN idle >= '5 minutes' THEN (WITH held AS MATERIALIZED (
				SELECT l.relation, l.mode FROM pg_lock_status() l WHERE l.pid = $2 AND l.locktype = 'relation')
			SELECT a.query ~* 'for[[:space:]]+((no[[:space:]]+)?key[[:space:]]+)?(update|share)|[[:<:]]lock[[:space:]]'
				OR a.query ~* 'pg_export_snapshot'
				OR octet_length(a.query) >= pg_size_bytes(current_setting('track_activity_query_size')) - 4
				OR EXISTS (SELECT FROM held h WHERE h.mode !~ '^(AccessShare|RowExclusive|SIRead)'
					AND NOT (h.mode = 'RowShareLock' AND a.datid = (SELECT oid FROM pg_database
						WHERE datname = current_database()) AND (
						EXISTS (SELECT FROM pg_index i WHERE i.indexrelid = h.relation)
						OR EXISTS (SELECT FROM pg_constraint k, held w WHERE w.mode = 'RowExclusiveLock'
							AND (h.relation, w.relation) IN ((k.conrelid, k.confrelid), (k.confrelid, k.conrelid))))))
			FROM pg_stat_get_activity($2::integer) a) END,
			NULL, 'remedy.explicit_lock'),
		(kind = 'advisory lock' OR CASE WHEN idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_lock_status() l
			WHERE l.pid = $2 AND l.locktype = 'advisory') END, NULL,
			'remedy.advisory_lock'),
		-- A transaction id is no proof of a write: the reader of a snapshot may have asked for one.
		(CASE WHEN kind = 'client backend' AND idle >= '5 minutes' THEN EXISTS (SELECT FROM pg_lock_status() l
			WHERE l.pid = $2 AND l.mode = 'RowExclusiveLock'
				AND NOT EXISTS (SELECT FROM pg_class c WHERE c.oid = l.relation
					AND (c.relpersistence = 't' OR c.relkind = 'S'))) END,
			format('SELECT pg_terminate_backend(pid) FROM pg_stat_get_activity(%s) WHERE state_change = %L', pid,
				(SELECT to_json(a.state_change) #>> '{}' FROM pg_stat_get_activity($2::integer) a)),
			'remedy.terminate'),
		(kind = 'client backend' AND state LIKE 'idle%', NULL, 'remedy.idle'),
		(state IS NULL AND NOT pg_has_role('pg_read_all_stats', 'USAGE'), NULL, 'remedy.hidden'),
		(true, NULL, 'remedy.active'))
		AS r (applies, statement, note)
	WHERE r.applies LIMIT 1
$$;
COMMENT ON FUNCTION haops_internal.remedy(text, bigint, text, text, text, interval) IS
'statement that ends a session, a prepared transaction or a slot that blocks others, and the code of a note on it';

GRANT EXECUTE ON FUNCTION haops_internal.remedy(text, bigint, text, text, text, interval) TO pg_monitor, haops_operator;

-- Pasted into a terminal, a control character in a name would be a key that edits the line. And what a backslash means
-- depends on settings, which the owner of a database can give to every session in it. So does
-- client_encoding: by another one psql may take the quote after a wide letter for part of it, and a name for
-- statements, in this one or in any that follows it. On the way to such a client a letter may even become a backslash,
-- as the sign of the yen does in SJIS, or have one as its second byte.
CREATE OR REPLACE FUNCTION haops_internal.printable(statement text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT statement WHERE statement !~ E'[\x01-\x09\x0b-\x1f\x7f]' AND strpos(statement, chr(92)) = 0
		AND (statement !~ E'[^\n -~]' OR current_setting('client_encoding') IN ('UTF8', 'SQL_ASCII', 'UNICODE')
			OR current_setting('client_encoding') = getdatabaseencoding())
		AND (getdatabaseencoding() <> 'UTF8' OR statement !~ E'[\\u0080-\\u009f\\u202a-\\u202e\\u2066-\\u2069]')
		AND statement !~ E'^([^"'']|"[^"]*"|''[^'']*'')*("[^"]*|''[^'']*)[;\n]'
$$;
COMMENT ON FUNCTION haops_internal.printable(text) IS
'the statement; NULL if it has a control character or a backslash, a semicolon or a line''s end in quotes,
or a letter that would be converted to another encoding than UTF8';
GRANT EXECUTE ON FUNCTION haops_internal.printable(text) TO pg_monitor, haops_operator;

-- A statement names objects, and is run later. Whoever owns one, or its schema, can put his code behind that name.
-- So can who may create in that schema: a superuser's object may go with something of his, such as a trusted extension.
CREATE OR REPLACE FUNCTION haops_internal.is_trusted(owner oid, namespace oid) RETURNS boolean
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT bool_and((r.rolsuper OR r.rolname = current_user -- a database's owner can SET ROLE for all who log in
		AND r.oid = (SELECT a.usesysid FROM pg_stat_get_activity(pg_backend_pid()) a)) IS true)
	FROM pg_namespace n, pg_database d, LATERAL (
		SELECT owner UNION SELECT n.nspowner
		UNION SELECT a.grantee FROM aclexplode(n.nspacl) a WHERE a.privilege_type = 'CREATE') AS able (id)
	LEFT JOIN LATERAL (SELECT oid, rolsuper, rolname FROM pg_roles
		WHERE oid = CASE able.id WHEN 'pg_database_owner'::regrole THEN d.datdba ELSE able.id END) r ON true
	WHERE n.oid = namespace AND d.datname = current_database()
$$;
COMMENT ON FUNCTION haops_internal.is_trusted(oid, oid) IS
	'whether only superusers and the caller''s login role can replace an object';
GRANT EXECUTE ON FUNCTION haops_internal.is_trusted(oid, oid) TO pg_monitor, haops_operator;

-- While a statement waits for a strong lock, everybody waits behind it.
CREATE OR REPLACE FUNCTION haops_internal.briefly(statement text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN statement ~ '^[A-Z ]* INDEX CONCURRENTLY ' THEN statement ELSE
		'BEGIN; SET LOCAL lock_timeout = ''2s''; SET LOCAL statement_timeout = ''10s''; '
		|| CASE WHEN statement ~ '; DO ' THEN 'SET LOCAL search_path TO pg_catalog, pg_temp; ' ELSE '' END
		|| statement || '; COMMIT;' END
	WHERE haops_internal.printable(statement) IS NOT NULL
$$;
COMMENT ON FUNCTION haops_internal.briefly(text) IS
'the statement, giving up when it does not get its lock, or end, soon; one with CONCURRENTLY as it is';
GRANT EXECUTE ON FUNCTION haops_internal.briefly(text) TO pg_monitor, haops_operator;

-- FREEZE writes every page with a young row, too. But without it VACUUM leaves ages below its settings as they are.
CREATE OR REPLACE FUNCTION haops_internal.vacuum_below(age bigint) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format('VACUUM (%sTRUNCATE false)', CASE WHEN age <= greatest(
		current_setting('vacuum_freeze_table_age')::bigint, 2 * current_setting('vacuum_freeze_min_age')::bigint,
		current_setting('vacuum_multixact_freeze_table_age')::bigint,
		2 * current_setting('vacuum_multixact_freeze_min_age')::bigint) THEN 'FREEZE, ' END)
$$;
COMMENT ON FUNCTION haops_internal.vacuum_below(bigint) IS 'the VACUUM that brings all ages below this one';
GRANT EXECUTE ON FUNCTION haops_internal.vacuum_below(bigint) TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.names_that_fit(names text[]) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT string_agg(name, ', ' ORDER BY place)
	FROM (SELECT *, sum(length(name) + 2) OVER (ORDER BY place) AS total
		FROM unnest(names[:100]) WITH ORDINALITY AS n (name, place) WHERE haops_internal.printable(name) IS NOT NULL) l
	WHERE total <= 560
$$;
COMMENT ON FUNCTION haops_internal.names_that_fit(text[]) IS
'the first ones of these quoted names, as many as a fix of 600 characters holds; NULL: none';
GRANT EXECUTE ON FUNCTION haops_internal.names_that_fit(text[]) TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.without_strings(statement text) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $body$
	SELECT regexp_replace(regexp_replace(statement, '(''|\$([^$0-9\s][^$\s]*)?\$|;\s*set\s).*', '...', 'i'),
		'^((?:\s|/[*](?:[^*]|[*]+[^*/])*[*]+/|--[^\n]*\n)*(?:set|alter\s+(?:system|role|user|database))\s'
		'[^=.]*[.][^=\s]*\s*(?:=|\mto\M\s?)).*', '\1...', 'i')
$body$;
COMMENT ON FUNCTION haops_internal.without_strings(text) IS
'a statement up to its first string, which may be a password: for what is handed to others';
GRANT EXECUTE ON FUNCTION haops_internal.without_strings(text) TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.without_secret(name text, value text) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN value <> '' AND name <> 'password_encryption'
		AND name ~* 'passw|secret|token|key|_command|conninfo|replication_options|pg_haops[.]on_|url' THEN '...'
			ELSE value END
$$;
COMMENT ON FUNCTION haops_internal.without_secret(text, text) IS
'the value of a setting, unless it may hold a password: for what is handed to others';
GRANT EXECUTE ON FUNCTION haops_internal.without_secret(text, text) TO pg_monitor, haops_operator;
-- locks.sql: who waits for whom, from one pass over the lock table.

CREATE OR REPLACE FUNCTION haops_internal.lock_graph(
	OUT "position" integer, OUT depth integer, OUT blocked integer, OUT drawing text, OUT party bigint,
	OUT leader_pid bigint, OUT wraparound boolean, OUT waits boolean, OUT lock_type text, OUT target text,
	OUT target_row text, OUT mode text, OUT wait_start timestamptz, OUT blocker bigint,
	OUT blocker_wraparound boolean, OUT blocker_mode text, OUT blocker_waits_in_front boolean, OUT blockers integer,
	OUT root bigint, OUT deadlock boolean)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 20
AS 'MODULE_PATHNAME', 'ha_api_lock_graph';
COMMENT ON FUNCTION haops_internal.lock_graph() IS 'source of haops.lock_waits, haops.lock_tree and haops.blockers';

CREATE OR REPLACE FUNCTION haops_internal.lock_parties(
	OUT party bigint, OUT kind text, OUT database text, OUT username text, OUT application text, OUT client text,
	OUT state text, OUT wait_event text, OUT xact_start timestamptz, OUT query text, OUT gid text, OUT idle interval)
RETURNS SETOF record
LANGUAGE SQL VOLATILE PARALLEL RESTRICTED ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT a.pid, a.backend_type, a.datname, a.usename, a.application_name,
		coalesce(host(a.client_addr), CASE WHEN a.client_port = -1 THEN 'local' END), a.state, a.wait_event,
		a.xact_start, haops_internal.readable(a.query), NULL,
		CASE WHEN a.state LIKE 'idle in%' AND a.backend_xid IS NOT NULL THEN clock_timestamp() - a.state_change END
	FROM pg_stat_activity a
	UNION ALL
	SELECT -(p.transaction::text::bigint), 'prepared transaction', p.database, p.owner, NULL, NULL, 'prepared',
		NULL, p.prepared, NULL, haops_internal.readable(p.gid), NULL
	FROM pg_prepared_xacts p
$$;
COMMENT ON FUNCTION haops_internal.lock_parties() IS
'sessions, as pg_stat_activity shows them to the caller, and prepared transactions';

CREATE OR REPLACE VIEW haops.lock_waits AS
	WITH party AS MATERIALIZED (SELECT * FROM haops_internal.lock_parties())
	SELECT g.party::integer AS pid, g.lock_type, g.target, g.target_row, g.mode,
		pg_catalog.clock_timestamp() - g.wait_start AS wait_age,
		w.database, w.username, w.application, w.client, w.kind, w.state, w.query,
		nullif(greatest(g.blocker, 0), 0)::integer AS blocker_pid, b.gid AS blocker_gid,
		g.blocker_mode, g.blocker_waits_in_front, g.blockers,
		b.database AS blocker_database, b.username AS blocker_username, b.application AS blocker_application,
		b.client AS blocker_client,
		b.kind || CASE WHEN g.blocker_wraparound THEN ' (to prevent wraparound)' ELSE '' END AS blocker_kind,
		b.state AS blocker_state, pg_catalog.clock_timestamp() - b.xact_start AS blocker_xact_age,
		CASE WHEN coalesce(b.query, '') = '' THEN NULL
			WHEN b.state LIKE 'idle%' THEN 'last statement' ELSE 'running' END AS blocker_query_is,
		b.query AS blocker_query,
		nullif(greatest(g.root, 0), 0)::integer AS root_pid, r.gid AS root_gid, g.depth, g.deadlock,
		g.deadlock AS circle
	FROM haops_internal.lock_graph() g
	LEFT JOIN party w ON w.party = g.party
	LEFT JOIN party b ON b.party = g.blocker
	LEFT JOIN party r ON r.party = g.root
	WHERE g.waits;
COMMENT ON VIEW haops.lock_waits IS 'processes that wait for a lock, each with the process that blocks it';
COMMENT ON COLUMN haops.lock_waits.pid IS 'waiting process';
COMMENT ON COLUMN haops.lock_waits.lock_type IS 'type of lock, as in pg_locks; or safe snapshot, or recovery conflict';
COMMENT ON COLUMN haops.lock_waits.target IS 'description of the locked object';
COMMENT ON COLUMN haops.lock_waits.target_row IS 'ctid of the locked row, if the process waits for a row';
COMMENT ON COLUMN haops.lock_waits.mode IS 'requested lock mode';
COMMENT ON COLUMN haops.lock_waits.wait_age IS 'time since the wait started; briefly NULL at the start of the wait';
COMMENT ON COLUMN haops.lock_waits.database IS 'database of the waiting process';
COMMENT ON COLUMN haops.lock_waits.username IS 'user of the waiting process';
COMMENT ON COLUMN haops.lock_waits.application IS 'application_name of the waiting process';
COMMENT ON COLUMN haops.lock_waits.client IS 'client address of the waiting process; local: a Unix socket';
COMMENT ON COLUMN haops.lock_waits.kind IS 'type of the waiting process, as backend_type in pg_stat_activity';
COMMENT ON COLUMN haops.lock_waits.state IS 'state of the waiting process';
COMMENT ON COLUMN haops.lock_waits.query IS 'waiting statement';
COMMENT ON COLUMN haops.lock_waits.blocker_pid IS
'process that must finish first: the next one in the lock''s queue, or the holder; NULL: a prepared transaction';
COMMENT ON COLUMN haops.lock_waits.blocker_gid IS 'identifier of the blocking prepared transaction';
COMMENT ON COLUMN haops.lock_waits.blocker_mode IS 'lock mode that the blocker holds or requests';
COMMENT ON COLUMN haops.lock_waits.blocker_waits_in_front IS
'whether the blocker does not hold the lock but waits for it, further ahead in the queue';
COMMENT ON COLUMN haops.lock_waits.blockers IS 'number of processes that block this one';
COMMENT ON COLUMN haops.lock_waits.blocker_database IS 'database of the blocker';
COMMENT ON COLUMN haops.lock_waits.blocker_username IS 'user of the blocker, or owner of the prepared transaction';
COMMENT ON COLUMN haops.lock_waits.blocker_application IS 'application_name of the blocker';
COMMENT ON COLUMN haops.lock_waits.blocker_client IS 'client address of the blocker';
COMMENT ON COLUMN haops.lock_waits.blocker_kind IS
'type of the blocking process; an autovacuum to prevent wraparound does not cancel itself';
COMMENT ON COLUMN haops.lock_waits.blocker_state IS 'state of the blocker';
COMMENT ON COLUMN haops.lock_waits.blocker_xact_age IS 'time since the blocker''s transaction started or was prepared';
COMMENT ON COLUMN haops.lock_waits.blocker_query_is IS
'running, or last statement: the blocker is idle, and an earlier statement may have taken the lock';
COMMENT ON COLUMN haops.lock_waits.blocker_query IS 'statement of the blocker, see blocker_query_is';
COMMENT ON COLUMN haops.lock_waits.root_pid IS
'process at the root of the chain, which waits for no other; NULL: a prepared transaction, or a deadlock';
COMMENT ON COLUMN haops.lock_waits.root_gid IS 'identifier of the prepared transaction at the root of the chain';
COMMENT ON COLUMN haops.lock_waits.depth IS 'number of waits between this process and the root';
COMMENT ON COLUMN haops.lock_waits.deadlock IS
'whether the process is part of a deadlock, or waits for one; PostgreSQL resolves it after deadlock_timeout';
COMMENT ON COLUMN haops.lock_waits.circle IS 'deprecated name of deadlock';

CREATE OR REPLACE VIEW haops.lock_tree AS
	WITH party AS MATERIALIZED (SELECT * FROM haops_internal.lock_parties())
	SELECT g.drawing || CASE WHEN g.party > 0 THEN g.party::text ELSE 'prepared ' || quote_literal(p.gid) END AS tree,
		p.application, p.username, p.database, p.state, g.mode, coalesce(g.target_row, g.target) AS target,
		pg_catalog.clock_timestamp() - g.wait_start AS wait_age,
		pg_catalog.clock_timestamp() - p.xact_start AS xact_age, g.blocked, p.query, g.blocked AS held_up
	FROM haops_internal.lock_graph() g
	LEFT JOIN party p ON p.party = g.party
	ORDER BY g."position";
COMMENT ON VIEW haops.lock_tree IS 'lock waits as a tree: below each process the processes that wait for it';
COMMENT ON COLUMN haops.lock_tree.tree IS 'process ID or prepared transaction, indented below the one that blocks it';
COMMENT ON COLUMN haops.lock_tree.application IS 'application_name of the session';
COMMENT ON COLUMN haops.lock_tree.username IS 'user of the session';
COMMENT ON COLUMN haops.lock_tree.database IS 'database of the session';
COMMENT ON COLUMN haops.lock_tree.state IS 'state of the session';
COMMENT ON COLUMN haops.lock_tree.mode IS 'requested lock mode; NULL: the process does not wait';
COMMENT ON COLUMN haops.lock_tree.target IS 'object that the process waits for';
COMMENT ON COLUMN haops.lock_tree.wait_age IS 'time since the wait started';
COMMENT ON COLUMN haops.lock_tree.xact_age IS 'time since the transaction started';
COMMENT ON COLUMN haops.lock_tree.blocked IS 'number of processes that it blocks, directly or indirectly';
COMMENT ON COLUMN haops.lock_tree.query IS 'current statement, or the last one if the session is idle';
COMMENT ON COLUMN haops.lock_tree.held_up IS 'deprecated name of blocked';

CREATE OR REPLACE VIEW haops_internal.blockers AS
	WITH graph AS MATERIALIZED (SELECT * FROM haops_internal.lock_graph()),
	party AS MATERIALIZED (SELECT * FROM haops_internal.lock_parties()),
	victims AS (
		SELECT g.root, max(pg_catalog.clock_timestamp() - g.wait_start) AS longest,
			sum(pg_catalog.clock_timestamp() - g.wait_start) AS total,
			bool_and(g.lock_type = 'advisory') FILTER (WHERE g.blocker = g.root) AS advisory
		FROM graph g WHERE g.waits GROUP BY g.root)
	SELECT nullif(greatest(g.party, 0), 0)::integer AS pid, p.gid,
		k.kind, p.database, p.username, p.application, p.client, p.state,
		pg_catalog.clock_timestamp() - p.xact_start AS xact_age, p.query, g.blocked, v.longest AS longest_wait,
		v.total AS waits_total,
		r.statement AS remedy, haops_internal.msg(r.note) AS remedy_note
	FROM (SELECT *, row_number() OVER (ORDER BY blocked DESC, party) AS rank FROM graph WHERE depth = 0
		AND blocked > 0) g
	LEFT JOIN party p ON p.party = g.party
	LEFT JOIN victims v ON v.root IS NOT DISTINCT FROM CASE WHEN g.deadlock THEN NULL ELSE g.party END
	CROSS JOIN LATERAL (
		SELECT p.kind || CASE WHEN g.wraparound THEN ' (to prevent wraparound)' ELSE '' END AS kind) AS k
	CROSS JOIN LATERAL haops_internal.remedy(CASE WHEN g.deadlock THEN 'deadlock' WHEN v.advisory THEN 'advisory lock'
		ELSE k.kind END, g.party, p.gid, p.state, p.wait_event, CASE WHEN g.rank <= 5 THEN p.idle END) AS r
	ORDER BY g.blocked DESC, v.longest DESC;
COMMENT ON VIEW haops_internal.blockers IS 'source of haops.blockers';
GRANT SELECT ON haops_internal.blockers TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.blockers AS
	SELECT pid, gid, kind, database, username, application, client, state, xact_age, query, blocked, longest_wait,
		waits_total, remedy, haops_internal.format_message(remedy_note) AS remedy_note, blocked AS held_up
	FROM haops_internal.blockers;
COMMENT ON VIEW haops.blockers IS
'sessions and prepared transactions that block others and are not blocked themselves, with the statement that '
'terminates them';
COMMENT ON COLUMN haops.blockers.pid IS 'blocking process; NULL: a prepared transaction';
COMMENT ON COLUMN haops.blockers.gid IS 'identifier of the prepared transaction';
COMMENT ON COLUMN haops.blockers.kind IS 'type of process, as backend_type in pg_stat_activity';
COMMENT ON COLUMN haops.blockers.database IS 'database of the session';
COMMENT ON COLUMN haops.blockers.username IS 'user of the session, or owner of the prepared transaction';
COMMENT ON COLUMN haops.blockers.application IS 'application_name of the session';
COMMENT ON COLUMN haops.blockers.client IS 'client address of the session; local: a Unix socket';
COMMENT ON COLUMN haops.blockers.state IS 'state of the session';
COMMENT ON COLUMN haops.blockers.xact_age IS 'time since the transaction started or was prepared';
COMMENT ON COLUMN haops.blockers.query IS 'current statement, or the last one if the session is idle';
COMMENT ON COLUMN haops.blockers.blocked IS 'number of processes that it blocks, directly or indirectly';
COMMENT ON COLUMN haops.blockers.longest_wait IS 'longest wait among these processes';
COMMENT ON COLUMN haops.blockers.waits_total IS 'sum of the waits of these processes';
COMMENT ON COLUMN haops.blockers.remedy IS 'statement that terminates the session; NULL: see remedy_note';
COMMENT ON COLUMN haops.blockers.remedy_note IS 'what to do, or what to check before you terminate the session';
COMMENT ON COLUMN haops.blockers.held_up IS 'deprecated name of blocked';

GRANT SELECT ON haops.lock_waits, haops.lock_tree, haops.blockers TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.lock_graph(), haops_internal.lock_parties() TO pg_monitor, haops_operator;
-- bloat.sql: bloat of tables and indexes, estimated and measured.

CREATE OR REPLACE FUNCTION haops.relation_bloat(of_relation regclass,
	OUT relation regclass, OUT part text, OUT access_method text, OUT bytes bigint, OUT live_bytes bigint,
	OUT padding_bytes bigint, OUT dropped_column_bytes bigint, OUT dead_bytes bigint, OUT held_bytes bigint,
	OUT free_bytes bigint, OUT fillfactor_reserve_bytes bigint, OUT deleted_pages_bytes bigint,
	OUT reclaimable_bytes bigint, OUT reclaimable_percent double precision, OUT low_percent double precision,
	OUT high_percent double precision, OUT lasting_percent double precision, OUT reclaimable_by text,
	OUT verdict text, OUT method text, OUT pages_read bigint, OUT pages_total bigint, OUT note text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE ROWS 5
AS 'MODULE_PATHNAME', 'ha_api_relation_bloat';
COMMENT ON FUNCTION haops.relation_bloat(regclass) IS
'measures the bloat of a table, its TOAST table and its indexes, or of one index, from a sample of pages';

CREATE OR REPLACE FUNCTION haops_internal.row_widths(of_indexes boolean, OUT relation oid, OUT row_bytes double precision,
	OUT padding_bytes double precision, OUT columns_unknown integer, OUT varying boolean,
	OUT columns_dropped integer, OUT columns_added integer,
	OUT distinct_count double precision, OUT distinct_share double precision, OUT null_share double precision,
	OUT deduplicates boolean)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 100000
AS 'MODULE_PATHNAME', 'ha_api_row_widths';
COMMENT ON FUNCTION haops_internal.row_widths(boolean) IS
'average width of the rows of each table, or of the entries of each index, from the statistics of ANALYZE';

CREATE OR REPLACE FUNCTION haops_internal.statistics_age(relation oid) RETURNS integer
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_statistics_age';
COMMENT ON FUNCTION haops_internal.statistics_age(oid) IS
'age of the transaction that last wrote the statistics of a table; NULL: it has none';
GRANT EXECUTE ON FUNCTION haops_internal.statistics_age(oid) TO pg_monitor, haops_operator;

-- May all rows have changed since the last ANALYZE? Standbys and new leaders have no counters that say so. But TRUNCATE
-- writes a new row of pg_class, where VACUUM and ANALYZE write in place (15 to 19; story 156).
CREATE OR REPLACE VIEW haops_internal.old_statistics AS
	SELECT c.oid AS relation FROM pg_catalog.pg_class c
	WHERE c.relkind IN ('r', 'm') AND c.relpages > 0 AND CASE
		WHEN pg_catalog.pg_stat_get_mod_since_analyze(c.oid) >= greatest(c.reltuples, 1000) THEN true
		WHEN c.relfilenode NOT IN (0, c.oid)
			AND pg_catalog.pg_stat_get_analyze_count(c.oid) + pg_catalog.pg_stat_get_autoanalyze_count(c.oid) = 0
		THEN pg_catalog.age(c.xmin) < haops_internal.statistics_age(c.oid) END;
COMMENT ON VIEW haops_internal.old_statistics IS 'tables whose statistics may no longer describe their rows';
COMMENT ON COLUMN haops_internal.old_statistics.relation IS 'OID of the table';

-- OFFSET 0 keeps the planner from evaluating the expressions of a step again in later steps.
CREATE OR REPLACE VIEW haops_internal.table_bloat AS
	WITH leaf AS (
		SELECT c.oid, c.relnamespace, c.relname, c.relispartition, c.relpages::bigint * b.size AS bytes,
			b.size, c.reltuples,
			t.relpages::bigint * b.size AS toast_bytes,
			CASE WHEN t.reltuples > 0 OR t.relpages > 0 AND t.reltuples = 0 THEN
				greatest(t.relpages - ceil(t.reltuples / 4), 0)::bigint * b.size END AS toast_reclaimable_bytes,
			CASE WHEN c.reloptions IS NULL THEN 0 ELSE b.size * (100 -
				coalesce(substring(c.reloptions::text FROM '[{,]fillfactor=([1-9][0-9]0?)[,}]')::integer, 100)) / 100
			END AS reserve,
			w.row_bytes + 4 AS row_bytes, w.padding_bytes, w.columns_unknown, w.varying, w.columns_dropped,
			w.columns_added,
			c.relpages > 0 AND c.reltuples >= 0 AND w.columns_unknown = 0 AS known,
			c.oid IN (TABLE haops_internal.old_statistics) AS old
		FROM pg_catalog.pg_class c
		CROSS JOIN (SELECT pg_catalog.current_setting('block_size')::integer AS size) b
		JOIN haops_internal.row_widths(false) w ON w.relation = c.oid
		LEFT JOIN pg_catalog.pg_class t ON t.oid = c.reltoastrelid AND c.reltoastrelid <> 0
		WHERE c.relkind IN ('r', 'm')),
	estimate AS (
		SELECT leaf.*,
			CASE WHEN known THEN size * ceil(reltuples / greatest(1, CASE WHEN varying AND row_bytes < size / 8
				THEN (size - 24 - reserve - row_bytes / 2) / row_bytes
				ELSE floor((size - 24 - reserve) / row_bytes) END)) END AS expected
		FROM leaf OFFSET 0),
	one AS (
		SELECT oid, relnamespace, relname, relispartition, bytes, toast_bytes, expected::bigint AS expected_bytes,
			CASE WHEN known THEN greatest(bytes - expected, 0)::bigint END AS reclaimable_bytes,
			toast_reclaimable_bytes,
			CASE WHEN known THEN (reserve * expected / size)::bigint END AS fillfactor_reserve_bytes,
			CASE WHEN known THEN (padding_bytes * reltuples)::bigint END AS padding_bytes,
			columns_dropped, 1::bigint AS tables, known,
			CASE WHEN reltuples < 0 OR bytes = 0 THEN haops_internal.msg('bloat.never_analyzed')
				WHEN columns_unknown > 0 THEN haops_internal.msg('bloat.unknown_columns', columns_unknown)
				WHEN old AND expected < 0.7 * bytes AND reltuples * size >= 0.7 * bytes -- no row is larger than a page
					THEN haops_internal.msg('bloat.rows_changed')
				WHEN columns_dropped > 0 THEN haops_internal.msg_join('; ',
					haops_internal.msg('bloat.dropped_columns', columns_dropped),
					CASE WHEN toast_bytes >= 1048576 THEN haops_internal.msg('bloat.dropped_toast') END)
				WHEN columns_added > 0 THEN haops_internal.msg('bloat.added_columns', columns_added)
				WHEN expected < 0.7 * bytes AND pg_catalog.pg_stat_get_mod_since_analyze(oid) > 0
					AND pg_catalog.pg_stat_get_tuples_inserted(oid) BETWEEN 0.9 * reltuples AND 1.1 * reltuples
					AND pg_catalog.pg_stat_get_tuples_updated(oid) + pg_catalog.pg_stat_get_tuples_deleted(oid) = 0
					THEN haops_internal.msg('bloat.rows_added')
			END AS note
		FROM estimate),
	part AS (
		SELECT pg_catalog.pg_partition_root(oid)::oid AS oid, sum(bytes)::bigint AS bytes,
			sum(toast_bytes)::bigint AS toast_bytes, sum(expected_bytes)::bigint AS expected_bytes,
			sum(reclaimable_bytes)::bigint AS reclaimable_bytes,
			sum(toast_reclaimable_bytes)::bigint AS toast_reclaimable_bytes,
			sum(fillfactor_reserve_bytes)::bigint AS fillfactor_reserve_bytes,
			sum(padding_bytes)::bigint AS padding_bytes, max(columns_dropped) AS columns_dropped, count(*) AS tables,
			bool_or(known) AS known, count(*) FILTER (WHERE NOT known) AS unknown,
			sum(reclaimable_bytes) FILTER (WHERE note ->> 0 IN ('bloat.rows_changed', 'bloat.rows_added'))
				AS uncertain_bytes
		FROM one WHERE relispartition GROUP BY 1),
	every AS (
		SELECT *, 0 AS unknown FROM one
		UNION ALL
		SELECT p.oid, c.relnamespace, c.relname, false, p.bytes, p.toast_bytes, p.expected_bytes, p.reclaimable_bytes,
			p.toast_reclaimable_bytes, p.fillfactor_reserve_bytes, p.padding_bytes, p.columns_dropped, p.tables,
			p.known,
			haops_internal.msg(CASE WHEN (p.reclaimable_bytes - p.uncertain_bytes) * 10 < p.bytes * 3
				THEN 'bloat.partitions_changed' ELSE 'bloat.sum' END,
				CASE WHEN p.unknown > 0 THEN haops_internal.msg('bloat.some_partitions', p.tables, p.unknown)
					ELSE haops_internal.msg('bloat.partitions', p.tables) END), p.unknown
		FROM part p JOIN pg_catalog.pg_class c ON c.oid = p.oid)
	SELECT n.nspname AS schema, e.relname AS "table", e.oid AS relation, e.bytes, e.toast_bytes, e.expected_bytes,
		e.reclaimable_bytes,
		round(1000 * e.reclaimable_bytes::double precision / nullif(e.bytes, 0)) / 10 AS reclaimable_percent,
		e.toast_reclaimable_bytes, e.fillfactor_reserve_bytes, e.padding_bytes, e.columns_dropped AS dropped_columns,
		CASE WHEN e.reclaimable_bytes > 0 OR in_toast THEN 'rewrite' END AS reclaimable_by,
		CASE WHEN in_toast THEN 'bloated' ELSE own END AS verdict,
		CASE WHEN e.known THEN 'estimate' ELSE 'not estimated' END AS method,
		CASE WHEN in_toast THEN haops_internal.msg('bloat.toast_size',
			pg_catalog.pg_size_pretty(e.toast_reclaimable_bytes))
			ELSE e.note END AS note, in_toast, e.unknown AS unknown_partitions
	FROM every e JOIN pg_catalog.pg_namespace n ON n.oid = e.relnamespace,
		LATERAL (SELECT CASE WHEN NOT e.known THEN NULL WHEN e.bytes < 1048576 THEN 'small'
			WHEN e.note ->> 0 IN ('bloat.rows_changed', 'bloat.rows_added', 'bloat.partitions_changed') THEN 'uncertain'
			WHEN e.reclaimable_bytes * 10 >= e.bytes * 3 THEN 'bloated' ELSE 'ok' END) AS v (own),
		LATERAL (SELECT own IN ('small', 'ok') AND e.toast_bytes >= 1048576
			AND e.toast_reclaimable_bytes * 10 >= (e.bytes + e.toast_bytes) * 3) AS t (in_toast)
	WHERE n.nspname NOT IN ('haops', 'haops_internal')
	ORDER BY e.reclaimable_bytes + coalesce(e.toast_reclaimable_bytes, 0) DESC NULLS LAST;
COMMENT ON VIEW haops_internal.table_bloat IS 'source of haops.table_bloat';
GRANT SELECT ON haops_internal.table_bloat TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.table_bloat AS
	SELECT schema, "table", relation, bytes, toast_bytes, expected_bytes, reclaimable_bytes, reclaimable_percent,
		toast_reclaimable_bytes, fillfactor_reserve_bytes, padding_bytes, dropped_columns, reclaimable_by, verdict,
		method, haops_internal.format_message(note) AS note
	FROM haops_internal.table_bloat;
COMMENT ON VIEW haops.table_bloat IS
'estimated bloat of each table and materialized view; haops.relation_bloat() measures one of them';
COMMENT ON COLUMN haops.table_bloat.schema IS 'schema of the table';
COMMENT ON COLUMN haops.table_bloat."table" IS 'name of the table';
COMMENT ON COLUMN haops.table_bloat.relation IS 'OID of the table';
COMMENT ON COLUMN haops.table_bloat.bytes IS 'size without TOAST, at the last VACUUM or ANALYZE';
COMMENT ON COLUMN haops.table_bloat.toast_bytes IS
'size of the TOAST table at its last VACUUM; NULL: the table has none';
COMMENT ON COLUMN haops.table_bloat.expected_bytes IS
'size that the rows would need in a new table; NULL: not estimated';
COMMENT ON COLUMN haops.table_bloat.reclaimable_bytes IS 'space that a rewrite would free, without TOAST';
COMMENT ON COLUMN haops.table_bloat.reclaimable_percent IS 'reclaimable_bytes as a percentage of bytes';
COMMENT ON COLUMN haops.table_bloat.toast_reclaimable_bytes IS
'space that a rewrite would free in the TOAST table, at least; NULL: no TOAST table, or never vacuumed';
COMMENT ON COLUMN haops.table_bloat.fillfactor_reserve_bytes IS 'space that the fillfactor keeps free for updates';
COMMENT ON COLUMN haops.table_bloat.padding_bytes IS
'space lost to the alignment of columns; another order of columns would save part of it';
COMMENT ON COLUMN haops.table_bloat.dropped_columns IS
'number of dropped columns; older rows keep their values until a rewrite';
COMMENT ON COLUMN haops.table_bloat.reclaimable_by IS 'rewrite; NULL: nothing to free';
COMMENT ON COLUMN haops.table_bloat.verdict IS
'small: below 1 MB; bloated: 30 % or more of the table, or of the table and its TOAST table together, can be freed; '
'uncertain: bloated according to outdated statistics; ok; NULL: not estimated';
COMMENT ON COLUMN haops.table_bloat.method IS 'estimate or not estimated';
COMMENT ON COLUMN haops.table_bloat.note IS 'why there is no estimate, or what makes it doubtful';

CREATE OR REPLACE VIEW haops_internal.bloat_by_part AS
	SELECT b.schema, b."table", b.relation, b.method, p.*
	FROM haops_internal.table_bloat b, LATERAL (
		SELECT 'table', b.bytes, b.reclaimable_bytes, b.reclaimable_percent, b.verdict
		WHERE b.in_toast IS NOT true
		UNION ALL
		SELECT 'toast', b.toast_bytes, b.toast_reclaimable_bytes,
			round(1000 * b.toast_reclaimable_bytes::double precision / b.toast_bytes) / 10, 'bloated'
		WHERE b.toast_bytes >= 1048576 AND b.toast_reclaimable_bytes * 10 >= b.toast_bytes * 3
			AND b.verdict = 'bloated') AS p (part, bytes, reclaimable_bytes, reclaimable_percent, verdict);
COMMENT ON VIEW haops_internal.bloat_by_part IS 'haops.table_bloat, with a row of its own for a bloated TOAST table';

CREATE OR REPLACE VIEW haops.index_bloat AS
	WITH base AS (
		SELECT c.oid, c.relnamespace, c.relname, r.relname AS table_name, c.relam,
			c.relpages::bigint * b.size AS bytes, b.size, c.reltuples AS entries, w.row_bytes, w.columns_unknown,
			w.varying, b.size * CASE WHEN c.reloptions IS NULL THEN 90 ELSE
				coalesce(substring(c.reloptions::text FROM '[{,]fillfactor=([1-9][0-9]0?)[,}]')::integer, 90) END / 100
				AS filled,
			w.deduplicates AND (c.reloptions IS NULL OR
				c.reloptions::text !~ '[{,]deduplicate_items=(off|false|no|0)') AS deduplicates,
			least(c.reltuples * (1 - w.null_share),
				w.distinct_count * CASE WHEN w.distinct_share > 0 THEN w.distinct_share * c.reltuples ELSE 1 END)
				AS distinct_keys,
			c.reltuples * w.null_share AS nulls,
			floor((b.size / 10 - 8 - w.row_bytes) / 6) AS posting_max,
			c.relam = 403 AND c.relpages > 0 AND c.reltuples >= 0 AND w.columns_unknown = 0 AS known,
			r.oid IN (TABLE haops_internal.old_statistics) AS old,
			i.indpred IS NOT NULL OR w.varying AND (w.null_share > 0.2 OR r.reltoastrelid <> 0
				AND EXISTS (SELECT FROM pg_catalog.pg_class t WHERE t.oid = r.reltoastrelid AND t.relpages > 0))
					AS vague
		FROM pg_catalog.pg_class c
		CROSS JOIN (SELECT pg_catalog.current_setting('block_size')::integer AS size) b
		JOIN pg_catalog.pg_index i ON i.indexrelid = c.oid
		JOIN pg_catalog.pg_class r ON r.oid = i.indrelid AND r.relkind <> 't'
		JOIN haops_internal.row_widths(true) w ON w.relation = c.oid
		WHERE c.relkind = 'i'),
	leaf AS (
		SELECT base.*,
			CASE WHEN NOT known THEN NULL
				WHEN deduplicates AND posting_max > 1 AND entries > 0 THEN
					greatest(distinct_keys, (entries - nulls) / posting_max, 1) * (row_bytes + 4) +
					CASE WHEN entries - nulls > distinct_keys * 1.01 THEN (entries - nulls) * 6 ELSE 0 END +
					nulls / posting_max * 20 + nulls * 6
				ELSE entries * (row_bytes + 4) END AS leaf_bytes
		FROM base OFFSET 0),
	estimate AS (
		SELECT leaf.*,
			CASE WHEN NOT known THEN NULL WHEN deduplicates THEN leaf_bytes / (filled - 44 - row_bytes / 2)
				ELSE entries / greatest(floor((filled - 44) / (row_bytes + 4)), 1) END AS leaves
		FROM leaf OFFSET 0),
	one AS (
		SELECT estimate.*, CASE WHEN known THEN (size * least(1 + ceil(leaves) +
			CASE WHEN leaves > 1 THEN ceil(leaves * (row_bytes + 4) / (size * 0.7::double precision)) ELSE 0 END,
			bytes / size))::bigint END AS expected_bytes,
			-- A frequent key is stored once, and the others may be far wider than the average of all rows.
			vague OR row_bytes > size / 16 OR varying AND deduplicates AND bytes * 0.49::double precision
				< least(entries * (row_bytes + 4), leaf_bytes + distinct_keys * size / 3) AS doubtful
		FROM estimate OFFSET 0)
	SELECT n.nspname AS schema, o.table_name AS "table", o.relname AS index, o.oid AS relation,
		a.amname AS access_method,
		o.bytes, o.expected_bytes, o.bytes - o.expected_bytes AS reclaimable_bytes,
		round(1000 * (o.bytes - o.expected_bytes)::double precision / nullif(o.bytes, 0)) / 10 AS reclaimable_percent,
		CASE WHEN o.known THEN
			round(1000 * greatest(o.bytes - o.leaf_bytes / 0.7, 0) / o.bytes) / 10 END AS lasting_percent,
		CASE WHEN o.bytes > o.expected_bytes THEN 'reindex' END AS reclaimable_by,
		CASE WHEN NOT o.known THEN NULL WHEN o.bytes < 1048576 THEN 'small'
			WHEN o.leaf_bytes > o.bytes * 0.49::double precision OR o.expected_bytes > o.bytes * 0.7 THEN 'ok'
			WHEN o.old OR o.doubtful THEN 'uncertain' ELSE 'bloated' END AS verdict,
		CASE WHEN o.known THEN 'estimate' ELSE 'not estimated' END AS method,
		haops_internal.format_message(CASE WHEN o.relam <> 403 THEN haops_internal.msg('bloat.not_btree')
			WHEN o.entries < 0 OR o.bytes = 0 THEN haops_internal.msg('bloat.never_analyzed')
			WHEN o.columns_unknown > 0 THEN haops_internal.msg('bloat.unknown_keys', o.columns_unknown)
			WHEN o.old AND o.leaf_bytes <= o.bytes * 0.49::double precision
				THEN haops_internal.msg('bloat.rows_changed')
			WHEN o.doubtful AND o.leaf_bytes <= o.bytes * 0.49::double precision
				THEN haops_internal.msg('bloat.doubtful')
		END) AS note
	FROM one o
	JOIN pg_catalog.pg_namespace n ON n.oid = o.relnamespace
	JOIN pg_catalog.pg_am a ON a.oid = o.relam
	WHERE n.nspname NOT IN ('haops', 'haops_internal')
	ORDER BY reclaimable_bytes DESC NULLS LAST;
COMMENT ON VIEW haops.index_bloat IS 'estimated bloat of each index; haops.relation_bloat() measures one of them';
COMMENT ON COLUMN haops.index_bloat.schema IS 'schema of the index';
COMMENT ON COLUMN haops.index_bloat."table" IS 'table of the index';
COMMENT ON COLUMN haops.index_bloat.index IS 'name of the index';
COMMENT ON COLUMN haops.index_bloat.relation IS 'OID of the index';
COMMENT ON COLUMN haops.index_bloat.access_method IS 'btree, gin, ...';
COMMENT ON COLUMN haops.index_bloat.bytes IS 'size at the last VACUUM or ANALYZE';
COMMENT ON COLUMN haops.index_bloat.expected_bytes IS
'size that the entries would need in a new index; NULL: not estimated';
COMMENT ON COLUMN haops.index_bloat.reclaimable_bytes IS 'space that REINDEX would free';
COMMENT ON COLUMN haops.index_bloat.reclaimable_percent IS 'reclaimable_bytes as a percentage of bytes';
COMMENT ON COLUMN haops.index_bloat.lasting_percent IS
'percentage that stays free after random inserts have filled the index to 70 % again';
COMMENT ON COLUMN haops.index_bloat.reclaimable_by IS 'reindex; NULL: nothing to free';
COMMENT ON COLUMN haops.index_bloat.verdict IS
'small: below 1 MB; bloated: lasting_percent is 30 or more; uncertain: possibly bloated, see note; ok; NULL: not '
'estimated';
COMMENT ON COLUMN haops.index_bloat.method IS 'estimate or not estimated';
COMMENT ON COLUMN haops.index_bloat.note IS 'why there is no estimate, or what makes it doubtful';

CREATE OR REPLACE FUNCTION haops_internal.is_measured_sound(of_table oid, of_part text) RETURNS boolean
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE COST 100000
SET search_path = pg_catalog, pg_temp
AS $$
	WITH RECURSIVE tree (oid) AS (
		SELECT of_table UNION ALL
		SELECT h.inhrelid FROM tree t JOIN pg_class c ON c.oid = t.oid AND c.relkind = 'p'
		JOIN pg_inherits h ON h.inhparent = t.oid)
	SELECT (sum(b.reclaimable_percent * b.bytes) < 30 * sum(b.bytes)) IS true
	FROM (SELECT oid FROM pg_class WHERE oid = ANY (ARRAY(TABLE tree)) AND relkind IN ('r', 'm')
		ORDER BY relpages DESC LIMIT 5) c, haops.relation_bloat(c.oid) b
	WHERE b.part = of_part AND b.verdict IN ('ok', 'uncertain', 'bloated')
$$;
COMMENT ON FUNCTION haops_internal.is_measured_sound(oid, text) IS
'whether a sample finds no bloat: rows may have grown wider than the statistics know; of partitions the five largest';

GRANT EXECUTE ON FUNCTION haops_internal.is_measured_sound(oid, text) TO pg_monitor, haops_operator;
GRANT SELECT ON haops.table_bloat, haops.index_bloat, haops_internal.bloat_by_part TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops.relation_bloat(regclass), haops_internal.row_widths(boolean)
	TO pg_monitor, haops_operator;
-- indexes.sql: redundant and invalid indexes.

-- ---- Single indexes ----

CREATE OR REPLACE FUNCTION haops_internal.index_bytes(index oid) RETURNS bigint
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_index_bytes';
COMMENT ON FUNCTION haops_internal.index_bytes(oid) IS
'size of an index with its partitions, or of a plain table, read without a lock; NULL: it is gone';

CREATE OR REPLACE FUNCTION haops_internal.index_create_statement(index oid) RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_index_create_statement';
COMMENT ON FUNCTION haops_internal.index_create_statement(oid) IS
'statement that creates an index again; NULL: the index is gone, or its table is locked';

-- The index of a partitioned table takes over an invalid one, too, which a step before it has left.
CREATE OR REPLACE FUNCTION haops_internal.attaching(statement text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.briefly(statement || '; DO $a$BEGIN ASSERT NOT EXISTS (SELECT FROM pg_index '
		'WHERE NOT indisvalid AND age(xmin) = 0), ''a step has failed: see haops.invalid_indexes''; END$a$')
$$;
COMMENT ON FUNCTION haops_internal.attaching(text) IS
'the last step of creating a partitioned index, which is rolled back unless the index is valid';
GRANT EXECUTE ON FUNCTION haops_internal.attaching(text) TO pg_monitor, haops_operator;

-- The constants of an expression are read with the rights of whoever runs the statement, and that runs the checks of
-- domains: so it may have no type, function or operator that somebody else can change, and no type made of others.
CREATE OR REPLACE FUNCTION haops_internal.index_is_plain(indexes oid[], statements text) RETURNS boolean
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan
AS $$
BEGIN
	RETURN strpos(statements, 'ROW(') = 0 -- its constants take the type of whatever stands beside it
		AND NOT EXISTS (SELECT FROM pg_depend d, LATERAL (
			SELECT t.typowner, t.typnamespace, coalesce(e.typtype, t.typtype) IN ('b', 'e') FROM pg_type t
				LEFT JOIN pg_type e ON e.typarray = t.oid AND e.oid = t.typelem
				WHERE (t.tableoid, t.oid) = (d.refclassid, d.refobjid)
			UNION ALL -- Before PostgreSQL 17 a body may need the search_path of whoever has made the index.
			SELECT p.proowner, p.pronamespace, g.lanname IN ('c', 'internal') OR p.prosqlbody IS NOT NULL
					OR (p.proconfig::text ~ 'search_path=') IS true
					OR current_setting('server_version_num')::integer >= 170000
				FROM pg_proc p JOIN pg_language g ON g.oid = p.prolang
				WHERE (p.tableoid, p.oid) = (d.refclassid, d.refobjid)
			UNION ALL -- These have an operator that can't be given its schema.
			SELECT oprowner, oprnamespace, oprname <> '=' OR statements !~ 'IS DISTINCT FROM|NULLIF[(]|CASE'
				FROM pg_operator WHERE (tableoid, oid) = (d.refclassid, d.refobjid)) AS o (owner, namespace, plain)
			WHERE d.classid = 'pg_class'::regclass AND d.objid = ANY (indexes)
				AND NOT (o.plain AND haops_internal.is_trusted(o.owner, o.namespace)));
END
$$;
COMMENT ON FUNCTION haops_internal.index_is_plain(oid[], text) IS
'whether the statements that create these indexes mean the same in any session, and run no code of others';
GRANT EXECUTE ON FUNCTION haops_internal.index_is_plain(oid[], text) TO pg_monitor, haops_operator;

-- A partitioned index can't be built concurrently, but it takes over those that its partitions have.
-- The text of an expression must mean the same in any session. That of a partition's index can be another than its
-- parent's: they are compared after constants are folded.
CREATE OR REPLACE FUNCTION haops_internal.index_undo(index oid) RETURNS text
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
SET datestyle = 'ISO'
SET intervalstyle = 'postgres'
SET extra_float_digits = 3
AS $$
	WITH RECURSIVE whole AS MATERIALIZED (SELECT haops_internal.index_create_statement(index) AS statement),
	part (id) AS (
		SELECT index FROM whole WHERE statement !~ '^[A-Z ]* INDEX CONCURRENTLY '
		UNION ALL SELECT h.inhrelid FROM part JOIN pg_inherits h ON h.inhparent = part.id),
	leaf AS (
		SELECT id, haops_internal.index_create_statement(id) AS creates FROM part
		WHERE (SELECT c.relkind FROM pg_class c WHERE c.oid = id) = 'i')
	SELECT haops_internal.printable(CASE WHEN computes THEN format(copy, 'haops.path', 'search_path')
			|| E';\nSET search_path TO pg_catalog, pg_temp;\n' ELSE '' END
		|| coalesce(l.creates, '')
		|| CASE WHEN l.count = 0 THEN haops_internal.briefly(statement) ELSE haops_internal.attaching(statement) END
		|| concat((SELECT string_agg(format(E';\nCOMMENT ON INDEX %s IS %L', d.objoid::regclass, d.description), '')
				FROM pg_description d WHERE d.classoid = 'pg_class'::regclass AND d.objsubid = 0
					AND d.objoid = ANY (index || ARRAY(SELECT id FROM leaf))),
			(SELECT string_agg(format(E';\nALTER INDEX %s ALTER %s SET STATISTICS %s', attrelid::regclass, attnum,
				attstattarget), '' ORDER BY attrelid <> index) FROM pg_attribute
				WHERE attrelid = ANY (family) AND attstattarget >= 0),
			(SELECT string_agg(format(E';\nALTER TABLE %s CLUSTER ON %I', i.indrelid::regclass, c.relname), '')
				FROM pg_index i, pg_class c WHERE i.indexrelid = ANY (family) AND i.indisclustered
					AND c.oid = indexrelid),
			CASE WHEN computes THEN E';\n' || format(copy, 'search_path', 'haops.path') END,
			(SELECT string_agg(E';\nANALYZE ' || i.indrelid::regclass, '' ORDER BY i.indrelid) FROM pg_index i
				WHERE i.indexrelid = ANY (family) AND i.indexprs IS NOT NULL -- only where there were statistics
					AND (SELECT c.relkind <> 'p' AND c.reltuples > 0 FROM pg_class c WHERE c.oid = i.indrelid))))
	-- RESET would give the path of the database's owner to one who has set his own against it.
	FROM whole, concat('SELECT pg_catalog.set_config(%L, pg_catalog.current_setting(%L, true), false)') AS copy,
		(SELECT count(*), string_agg(creates || E';\n', '' ORDER BY id) AS creates FROM leaf
		HAVING count(*) = count(creates)) l,
		(SELECT array_agg(indexrelid), bool_or(indexprs IS NOT NULL OR indpred IS NOT NULL) FROM pg_index
			WHERE indexrelid = ANY (index || ARRAY(SELECT id FROM leaf))) AS f (family, computes)
	WHERE index = ANY (family) -- its text comes from the newest catalog; of what the snapshot lacks nothing is known
		AND CASE WHEN computes THEN haops_internal.index_is_plain(family, concat(statement, l.creates)) ELSE true END
$$;
COMMENT ON FUNCTION haops_internal.index_undo(oid) IS
'the statements that create an index again without holding up writers, given its own; NULL: a table is locked';
GRANT EXECUTE ON FUNCTION haops_internal.index_undo(oid) TO pg_monitor, haops_operator;

-- Nothing says which indexes were built since.
CREATE OR REPLACE FUNCTION haops_internal.collation_warning() RETURNS text
LANGUAGE sql VOLATILE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT 'index.collation_changed'
	WHERE EXISTS (SELECT FROM pg_database d WHERE CASE WHEN d.datname = current_database()
			THEN d.datcollversion <> pg_database_collation_actual_version(d.oid) END)
		OR EXISTS (SELECT FROM pg_collation c WHERE CASE WHEN c.oid = ANY (ARRAY(
				SELECT DISTINCT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass))
			AND NOT pg_is_other_temp_schema(c.collnamespace)
			THEN c.collversion <> pg_collation_actual_version(c.oid) END)
$$;
COMMENT ON FUNCTION haops_internal.collation_warning() IS 'code of the reason to drop no index for now, or NULL';

-- ---- Redundant ----

CREATE OR REPLACE FUNCTION haops_internal.find_redundant_indexes(
	OUT namespace oid, OUT relation oid, OUT table_name name, OUT index_relation oid, OUT index_name name,
	OUT covering_relation oid, OUT covering_name name, OUT verdict text, OUT why text, OUT bytes bigint,
	OUT drop_statement text, OUT warnings text[])
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 1000
AS 'MODULE_PATHNAME', 'ha_api_redundant_indexes';
COMMENT ON FUNCTION haops_internal.find_redundant_indexes() IS 'source of haops.redundant_indexes';

CREATE OR REPLACE VIEW haops_internal.redundant_indexes AS
	SELECT n.nspname AS schema, r.table_name AS "table", r.index_name AS index, r.covering_name AS covered_by,
		r.verdict, haops_internal.msg(r.why) AS why, r.bytes,
		haops_internal.briefly(r.drop_statement) AS drop_statement,
		haops_internal.index_undo(r.index_relation) AS create_statement,
		nullif(pg_catalog.array_remove(r.warnings || ARRAY[(SELECT haops_internal.collation_warning()),
			CASE WHEN haops_internal.index_bytes(r.covering_relation) > greatest(2 * r.bytes, 8388608)
				THEN 'index.other_larger'
				WHEN r.bytes > 1048576 AND 2 = (SELECT count(DISTINCT indnkeyatts)
					FROM pg_catalog.pg_index WHERE indexrelid IN (index_relation, covering_relation))
				THEN 'index.other_order' END,
			CASE WHEN (SELECT c.relam IN (783, 3580, 4000) FROM pg_catalog.pg_class c -- GiST, BRIN, SP-GiST
					WHERE c.oid = r.covering_relation)
				THEN 'index.other_degraded' END,
			CASE WHEN (SELECT i.indisunique FROM pg_catalog.pg_index i WHERE i.indexrelid = r.index_relation)
				THEN 'index.on_conflict' END,
			CASE WHEN pg_catalog.pg_is_in_recovery() THEN 'index.standby_behind' END], NULL),
				'{}') AS warnings, r.index_relation, r.covering_relation
	FROM haops_internal.find_redundant_indexes() r
	JOIN pg_catalog.pg_namespace n ON n.oid = r.namespace ORDER BY r.bytes DESC NULLS LAST;
COMMENT ON VIEW haops_internal.redundant_indexes IS 'source of haops.redundant_indexes';
GRANT SELECT ON haops_internal.redundant_indexes TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.redundant_indexes AS
	SELECT schema, "table", index, covered_by, verdict, haops_internal.format_message(why) AS why, bytes,
		drop_statement, create_statement, CASE WHEN warnings IS NOT NULL
			THEN ARRAY(SELECT haops_internal.format_message(haops_internal.msg(pg_catalog.unnest(warnings))))
		END AS warnings, index_relation, covering_relation
	FROM haops_internal.redundant_indexes;
COMMENT ON VIEW haops.redundant_indexes IS 'indexes that another index of the same table can replace';
COMMENT ON COLUMN haops.redundant_indexes.schema IS 'schema of the table and its indexes';
COMMENT ON COLUMN haops.redundant_indexes."table" IS 'name of the table';
COMMENT ON COLUMN haops.redundant_indexes.index IS
'index that can be dropped; a partitioned index stands for its partitions';
COMMENT ON COLUMN haops.redundant_indexes.covered_by IS 'index that replaces it, and is not redundant itself';
COMMENT ON COLUMN haops.redundant_indexes.verdict IS
	'redundant; information: whether the index can be dropped depends on the queries, see warnings';
COMMENT ON COLUMN haops.redundant_indexes.why IS 'why the other index replaces it';
COMMENT ON COLUMN haops.redundant_indexes.bytes IS 'size on disk, of all partitions';
COMMENT ON COLUMN haops.redundant_indexes.drop_statement IS 'statement that drops the index';
COMMENT ON COLUMN haops.redundant_indexes.create_statement IS
'statements that recreate the index, to be run one by one; NULL: the table is locked, or the index uses another role''s
type or function (that role should recreate it) or needs a search_path; save pg_get_indexdef() instead';
COMMENT ON COLUMN haops.redundant_indexes.warnings IS 'what to check before you drop the index; NULL: nothing';
COMMENT ON COLUMN haops.redundant_indexes.index_relation IS 'OID of the index';
COMMENT ON COLUMN haops.redundant_indexes.covering_relation IS 'OID of the index that replaces it';

-- ---- Invalid ----

-- REINDEX CONCURRENTLY leaves an index with a special name beside the original one.
CREATE OR REPLACE VIEW haops_internal.invalid_indexes AS
	WITH broken AS (
		SELECT i.*, c.relname, c.relkind, c.relnamespace, c.relispartition, i.indisunique AND i.indisready AS enforces,
			pg_catalog.substring(c.relname::text, '^(.*)_cc(?:new|old)\d*$') AS origin,
			pg_catalog.substring(c.relname::text, '_(cc(?:new|old))\d*$') AS suffix
		FROM pg_catalog.pg_index i
		JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
		WHERE NOT (i.indisvalid AND i.indisready AND i.indislive) AND c.relpersistence <> 't'),
	named AS (
		SELECT b.*, n.nspname, t.relname AS table_name,
			CASE b.relkind WHEN 'I' THEN '' ELSE 'CONCURRENTLY ' END AS concurrently,
			pg_catalog.format('%I.%I', n.nspname, b.relname) AS qualified,
			(SELECT p.phase FROM pg_catalog.pg_stat_progress_create_index p
				WHERE p.index_relid = b.indexrelid AND p.datname = pg_catalog.current_database() LIMIT 1) AS phase,
			EXISTS (SELECT FROM pg_catalog.pg_locks l WHERE l.locktype = 'relation' AND l.granted
				AND l.relation IN (b.indexrelid, b.indrelid)
				AND l.mode IN ('ShareUpdateExclusiveLock', 'ShareLock', 'AccessExclusiveLock')
				AND l.pid NOT IN (SELECT v.pid FROM pg_catalog.pg_stat_progress_vacuum v)
				AND l.pid NOT IN (SELECT v.pid FROM pg_catalog.pg_stat_progress_analyze v)
				AND l.database = (SELECT d.oid FROM pg_catalog.pg_database d
					WHERE d.datname = pg_catalog.current_database())) AS locked,
			CASE WHEN b.suffix IS NOT NULL THEN (
				SELECT o.relname FROM pg_catalog.pg_index i JOIN pg_catalog.pg_class o ON o.oid = i.indexrelid
				WHERE i.indrelid = b.indrelid AND i.indexrelid <> b.indexrelid
					AND (i.indisvalid AND i.indisready AND i.indislive
						OR b.suffix = 'ccnew' AND i.indisready >= b.enforces AND o.relname !~ '_cc(new|old)\d*$')
					AND i.indkey = b.indkey AND i.indclass = b.indclass AND i.indcollation = b.indcollation
					AND i.indoption = b.indoption AND i.indisunique = b.indisunique
					AND (i.indexprs IS NULL) = (b.indexprs IS NULL) AND (i.indpred IS NULL) = (b.indpred IS NULL)
					AND pg_catalog.starts_with(o.relname::text, b.origin)
				ORDER BY o.relname LIMIT 1) END AS twin,
			b.indexprs IS NULL AND b.indpred IS NULL AND EXISTS (SELECT FROM pg_catalog.pg_index i
				WHERE i.indrelid = b.indrelid AND i.indexprs IS NULL AND i.indpred IS NULL
					AND (i.indisvalid OR i.indislive AND i.indexrelid < b.indexrelid AND NOT b.relispartition -- retried
						AND i.indisready >= b.enforces AND i.indexrelid::regclass::text !~ '_cc(new|old)')
					AND i.indkey = b.indkey AND i.indclass = b.indclass AND i.indcollation = b.indcollation
					AND i.indoption = b.indoption AND i.indisunique = b.indisunique
					AND i.indnullsnotdistinct = b.indnullsnotdistinct) AS made_again,
			(SELECT pg_catalog.count(*) FROM pg_catalog.pg_inherits h
				WHERE b.relkind = 'I' AND h.inhparent = b.indrelid AND NOT EXISTS (
					SELECT FROM pg_catalog.pg_inherits x
					JOIN pg_catalog.pg_index p ON p.indexrelid = x.inhrelid
					WHERE x.inhparent = b.indexrelid AND p.indrelid = h.inhrelid AND p.indisvalid)) AS lacking
		FROM broken b
		JOIN pg_catalog.pg_class t ON t.oid = b.indrelid
		JOIN pg_catalog.pg_namespace n ON n.oid = b.relnamespace),
	judged AS (
		SELECT x.*, CASE WHEN x.phase IS NOT NULL THEN 'building'
			WHEN x.relkind = 'I' THEN 'incomplete'
			WHEN x.locked THEN 'in progress'
			WHEN pg_catalog.pg_is_in_recovery() THEN 'unknown'
			WHEN NOT x.indislive THEN 'half dropped'
			WHEN x.twin IS NOT NULL THEN 'leftover'
			ELSE 'failed' END AS state
		FROM named x)
	SELECT j.nspname AS schema, j.table_name AS "table", j.relname AS index, j.state,
		CASE j.state WHEN 'building' THEN haops_internal.msg('index.building', j.phase)
			WHEN 'in progress' THEN haops_internal.msg('index.in_progress')
			WHEN 'unknown' THEN haops_internal.msg('index.unknown_on_standby')
			WHEN 'incomplete' THEN haops_internal.msg_join('; ',
				CASE WHEN j.lacking = 0 THEN haops_internal.msg('index.attach_again')
					ELSE haops_internal.msg('index.not_attached', j.lacking) END,
				haops_internal.msg('remedy.as_owner'))
			WHEN 'half dropped' THEN haops_internal.msg('index.half_dropped')
			WHEN 'leftover' THEN haops_internal.msg(CASE j.suffix
				WHEN 'ccnew' THEN 'index.leftover_new'
				ELSE 'index.leftover_old' END, j.twin)
			ELSE haops_internal.msg_join(', ',
				haops_internal.msg(CASE WHEN j.indisready THEN 'index.failed_ready' ELSE 'index.failed' END),
				CASE WHEN j.indisunique THEN haops_internal.msg('index.duplicates') END) END AS why,
		j.indisready AS costs_writes,
		haops_internal.index_bytes(j.indexrelid) AS bytes,
		CASE WHEN j.state IN ('half dropped', 'leftover', 'failed') AND NOT j.relispartition AND NOT EXISTS (
				SELECT FROM pg_catalog.pg_constraint k WHERE k.conindid = j.indexrelid)
			THEN haops_internal.printable(pg_catalog.format('DROP INDEX %s%s', j.concurrently, j.qualified))
			END AS drop_statement,
		CASE WHEN j.state = 'failed' AND NOT j.made_again
			THEN haops_internal.printable(pg_catalog.format('REINDEX INDEX %s%s', j.concurrently, j.qualified))
			END AS repair_statement,
		j.indexrelid AS index_relation
	FROM judged j;
COMMENT ON VIEW haops_internal.invalid_indexes IS 'source of haops.invalid_indexes';
GRANT SELECT ON haops_internal.invalid_indexes TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.invalid_indexes AS
	SELECT schema, "table", index, state, haops_internal.format_message(why) COLLATE "C" AS why, costs_writes, bytes,
		drop_statement, repair_statement, index_relation
	FROM haops_internal.invalid_indexes;
COMMENT ON VIEW haops.invalid_indexes IS
'indexes that queries cannot use: being built, failed, left over or incomplete';
COMMENT ON COLUMN haops.invalid_indexes.schema IS 'schema of the table and its indexes';
COMMENT ON COLUMN haops.invalid_indexes."table" IS 'name of the table';
COMMENT ON COLUMN haops.invalid_indexes.index IS 'name of the index';
COMMENT ON COLUMN haops.invalid_indexes.state IS
'building; in progress; failed; leftover (of REINDEX CONCURRENTLY); half dropped; incomplete (a partition has no index:
do not drop it); unknown (on a standby)';
COMMENT ON COLUMN haops.invalid_indexes.why IS 'explanation of the state';
COMMENT ON COLUMN haops.invalid_indexes.costs_writes IS 'whether every write to the table updates the index';
COMMENT ON COLUMN haops.invalid_indexes.bytes IS 'size on disk';
COMMENT ON COLUMN haops.invalid_indexes.drop_statement IS 'statement that drops the index; NULL: do not drop it';
COMMENT ON COLUMN haops.invalid_indexes.repair_statement IS
'statement that makes the index valid; NULL: there is none, or the index is still being built';
COMMENT ON COLUMN haops.invalid_indexes.index_relation IS 'OID of the index';

GRANT SELECT ON haops.redundant_indexes, haops.invalid_indexes TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.index_bytes(oid), haops_internal.index_create_statement(oid),
	haops_internal.find_redundant_indexes(), haops_internal.collation_warning() TO pg_monitor, haops_operator;
-- foreign_keys.sql: foreign keys without an index, and the statements that make one.

CREATE OR REPLACE FUNCTION haops_internal.index_serves_key(
	index pg_catalog.pg_index, key_columns smallint[], operators oid[], first_column boolean) RETURNS boolean
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_index_serves_key';
COMMENT ON FUNCTION haops_internal.index_serves_key(pg_catalog.pg_index, smallint[], oid[], boolean) IS
'whether an index finds the rows of a foreign key, or at least begins with one of its columns';

CREATE OR REPLACE FUNCTION haops_internal.rows_estimated(t pg_catalog.pg_class) RETURNS bigint
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN t.reltuples > 0 THEN t.reltuples::bigint WHEN t.reltuples = 0 THEN live WHEN live = 0 THEN NULL
		WHEN live * 8192 >= haops_internal.index_bytes(t.oid) THEN live END -- else the counters have begun anew
	FROM pg_stat_get_live_tuples(t.oid) AS live
$$;
COMMENT ON FUNCTION haops_internal.rows_estimated(pg_catalog.pg_class) IS
	'estimated rows of a table, from ANALYZE or else from the statistics counters';

-- An entry has 12 bytes besides its key, up to 7 more for alignment, and 85 % of the file hold them. Where the rows or
-- the width of a column are not known, the index is taken to be as large as the table.
CREATE OR REPLACE FUNCTION haops_internal.index_bytes_to_come(of_table oid, columns name[]) RETURNS numeric
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH RECURSIVE tree (oid) AS (
		SELECT of_table UNION ALL
		SELECT c.oid FROM tree t JOIN pg_inherits h ON h.inhparent = t.oid
		JOIN pg_class c ON c.oid = h.inhrelid AND c.relispartition)
	SELECT coalesce(round(sum(haops_internal.index_bytes(c.oid) * coalesce(CASE WHEN c.reltuples > 0
		THEN (19 + k.width) / 0.85 * c.reltuples::numeric / nullif(c.relpages, 0) / current_setting('block_size')::int
		END, 1))), 0)
	FROM tree t JOIN pg_class c ON c.oid = t.oid AND c.relkind IN ('r', 'm')
	JOIN pg_namespace n ON n.oid = c.relnamespace
	CROSS JOIN LATERAL (
		SELECT CASE WHEN count(w.bytes) = cardinality(columns) THEN sum(w.bytes) END
		FROM pg_attribute a, LATERAL (SELECT CASE WHEN a.attlen > 0 THEN a.attlen ELSE (SELECT max(s.avg_width)
			FROM pg_stats s WHERE (s.schemaname, s.tablename, s.attname) = (n.nspname, c.relname, a.attname)) END)
			AS w (bytes)
		WHERE a.attrelid = c.oid AND a.attname = ANY (columns)) AS k (width)
$$;
COMMENT ON FUNCTION haops_internal.index_bytes_to_come(oid, name[]) IS
'estimated size of an index on these columns; errs on the high side';

-- With a name, a statement that is pasted twice builds one index, and can be taken back.
CREATE OR REPLACE FUNCTION haops_internal.index_name(namespace oid, of_table name, columns text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT quote_ident(n.name)
	FROM concat(of_table, '_', replace(replace(columns, ', ', '_'), '"', '')) AS whole,
		substr((repeat('x', 16) || whole)::name::text, 17) AS part, generate_series(0, 99) AS i,
		LATERAL (SELECT part <> whole OR EXISTS ( -- an index of another table could get the same words
			SELECT FROM generate_series(2, length(part)) AS k, LATERAL (SELECT FROM pg_class
				WHERE relname = left(part, k - 1)::name AND relnamespace = namespace AND relkind IN ('r',
					'p') OFFSET 0) c
			WHERE substr(part, k, 1) = '_' AND k > length(of_table) + 1)
			OR EXISTS (SELECT FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid -- a_b, beside a and b
				WHERE c.relname = of_table AND c.relnamespace = namespace AND strpos(columns, a.attname::text) = 0
					AND strpos(replace(replace(columns, ', ', '_'), '"', ''), a.attname::text) > 0))
			AS a (ambiguous),
		concat(part, CASE WHEN ambiguous THEN '_' || to_hex(hashtext(of_table || columns)) END, '_idx', nullif(i, 0))
			AS n (name)
	WHERE NOT EXISTS (SELECT FROM pg_class WHERE relname = n.name::name AND relnamespace = namespace OFFSET 0) LIMIT 1
$$;
COMMENT ON FUNCTION haops_internal.index_name(oid, name, text) IS 'a free name for an index on these columns, quoted';

CREATE OR REPLACE FUNCTION haops_internal.unfinished_index(of_table oid, key smallint[]) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT min(c.relname::text) || ' (invalid)' FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
	WHERE i.indrelid = of_table AND NOT i.indisvalid AND NOT i.indisunique AND i.indpred IS NULL AND c.relam = 403
		AND arraycontains((i.indkey::smallint[])[0:cardinality(key) - 1], key)
$$;
COMMENT ON FUNCTION haops_internal.unfinished_index(oid, smallint[]) IS
'an unfinished index on these columns, which a new index would duplicate';

CREATE OR REPLACE VIEW haops_internal.unindexed_foreign_keys AS
	-- Keys of partitioned tables without an index of their own, with the keys of their partitions.
	WITH RECURSIVE part AS (
		SELECT k.oid AS root, k.oid FROM pg_catalog.pg_constraint k
		JOIN pg_catalog.pg_class t ON t.oid = k.conrelid AND t.relkind = 'p'
		WHERE k.contype = 'f' AND k.conparentid = 0 AND NOT EXISTS (
			SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = k.conrelid
				AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop, false))
		UNION ALL
		SELECT p.root, k.oid FROM part p JOIN pg_catalog.pg_constraint k ON k.conparentid = p.oid
		WHERE k.conrelid NOT IN (SELECT inhrelid FROM pg_catalog.pg_inherits WHERE inhdetachpending)),
	-- The key needs an index if a partition has none. When each has the same plain one, that of the whole table only
	-- attaches them; it would build what is missing while all writers wait.
	leaf AS (
		SELECT p.root, haops_internal.rows_estimated(t.*) AS rows_estimated, t.oid,
			NOT EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = k.conrelid
				AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop, false)) AS lacks,
			EXISTS (SELECT FROM pg_catalog.pg_index i JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
				WHERE i.indrelid = k.conrelid AND i.indkey::text = pg_catalog.array_to_string(k.conkey, ' ')
					AND i.indisvalid AND NOT i.indisunique AND i.indpred IS NULL -- DESC is attached, too
					AND c.relam = 403 AND (NOT c.relispartition OR (SELECT r.indisvalid FROM pg_catalog.pg_index r
						WHERE r.indexrelid = pg_catalog.pg_partition_root(c.oid)))
					AND NOT EXISTS (SELECT FROM pg_catalog.pg_opclass o
						WHERE o.oid = ANY (i.indclass) AND NOT o.opcdefault)
					AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop, false)) AS has_plain,
			EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = k.conrelid
				AND i.indkey::text = pg_catalog.array_to_string(k.conkey, ' ') AND i.indpred IS NULL) AS has_alike,
			haops_internal.unfinished_index(k.conrelid, k.conkey) AS unfinished
		FROM part p
		JOIN pg_catalog.pg_constraint k ON k.oid = p.oid
		JOIN pg_catalog.pg_class t ON t.oid = k.conrelid AND t.relkind = 'r'),
	lacking AS (
		SELECT root, pg_catalog.sum(rows_estimated)::bigint AS rows_estimated,
			pg_catalog.array_agg(oid) FILTER (WHERE NOT has_plain) AS tables,
			pg_catalog.bool_or(has_alike) AS takes_over, pg_catalog.min(unfinished) AS unfinished
		FROM leaf GROUP BY root HAVING pg_catalog.bool_or(lacks))
	SELECT n.nspname AS schema, t.relname AS "table", k.conname AS constraint,
		(SELECT pg_catalog.array_agg(a.attname ORDER BY p.place) FROM pg_catalog.unnest(k.conkey)
			WITH ORDINALITY AS p (attnum, place)
			JOIN pg_catalog.pg_attribute a ON a.attrelid = k.conrelid AND a.attnum = p.attnum) AS columns,
		rn.nspname AS referenced_schema, r.relname AS referenced_table,
		coalesce(l.rows_estimated, haops_internal.rows_estimated(t.*)) AS rows_estimated,
		pg_catalog.pg_stat_get_tuples_deleted(r.oid) + CASE WHEN r.relkind <> 'p' THEN 0 ELSE (
			WITH RECURSIVE tree (oid) AS (
				SELECT r.oid
				UNION ALL SELECT h.inhrelid FROM tree JOIN pg_catalog.pg_inherits h ON h.inhparent = tree.oid)
			SELECT pg_catalog.sum(pg_catalog.pg_stat_get_tuples_deleted(tree.oid))::bigint FROM tree)
			END AS referenced_changes,
		coalesce(u.unfinished, (SELECT pg_catalog.min(c.relname::text) FROM pg_catalog.pg_index i
			JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
			WHERE i.indrelid = k.conrelid AND i.indkey[0] = ANY (k.conkey)
				AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop, true)))
			AS partly_by,
		haops_internal.printable(CASE WHEN key.converted OR u.unfinished IS NOT NULL THEN NULL WHEN t.relkind <> 'p'
			THEN pg_catalog.format('CREATE INDEX CONCURRENTLY %s ON %I.%I (%s)', x.name, n.nspname, t.relname,
				key.names)
			ELSE (SELECT pg_catalog.string_agg(pg_catalog.format(E'CREATE INDEX CONCURRENTLY %s ON %s.%I (%s);\n',
						haops_internal.index_name(p.relnamespace, p.relname, key.names), p.relnamespace::regnamespace,
						p.relname, key.names), '' ORDER BY p.relname)
				FROM pg_catalog.pg_class p WHERE p.oid = ANY (l.tables)) || haops_internal.attaching(
					pg_catalog.format('CREATE INDEX %s ON %I.%I (%s)', x.name, n.nspname, t.relname, key.names))
			END) AS create_statement,
		CASE WHEN NOT key.converted AND u.unfinished IS NULL AND l.takes_over IS NOT true
			THEN haops_internal.briefly(pg_catalog.format('DROP INDEX %s%I.%s',
				CASE WHEN t.relkind <> 'p' THEN 'CONCURRENTLY ' END, n.nspname, x.name))
		END AS drop_statement, u.unfinished IS NOT NULL AS unfinished
	FROM pg_catalog.pg_constraint k
	JOIN pg_catalog.pg_class t ON t.oid = k.conrelid
	JOIN pg_catalog.pg_namespace n ON n.oid = t.relnamespace
	JOIN pg_catalog.pg_class r ON r.oid = k.confrelid
	JOIN pg_catalog.pg_namespace rn ON rn.oid = r.relnamespace
	LEFT JOIN lacking l ON l.root = k.oid
	CROSS JOIN LATERAL (
		-- No index of a column serves when it is converted for the comparison.
		SELECT pg_catalog.string_agg(pg_catalog.quote_ident(a.attname), ', ' ORDER BY p.place),
			pg_catalog.bool_or(w.typtype <> 'p' AND w.typoutput <> y.typoutput -- a domain has that of its base type
				AND (w.typname, y.typoutput::oid) NOT IN (('text', 1047), ('inet', 1427)) -- varchar, cidr
				OR EXISTS (SELECT FROM pg_catalog.pg_attribute b JOIN pg_catalog.pg_collation l ON l.oid =
					b.attcollation
					WHERE b.attrelid = k.confrelid AND b.attnum = k.confkey[p.place] AND NOT l.collisdeterministic
						AND l.oid <> a.attcollation))
		FROM pg_catalog.unnest(k.conkey) WITH ORDINALITY AS p (attnum, place)
		JOIN pg_catalog.pg_attribute a ON a.attrelid = k.conrelid AND a.attnum = p.attnum
		JOIN pg_catalog.pg_type y ON y.oid = a.atttypid
		JOIN pg_catalog.pg_operator o ON o.oid = k.conpfeqop[p.place]
		JOIN pg_catalog.pg_type w ON w.oid = o.oprright) AS key (names, converted)
	CROSS JOIN LATERAL haops_internal.index_name(t.relnamespace, t.relname, key.names) AS x (name)
	CROSS JOIN LATERAL coalesce(haops_internal.unfinished_index(t.oid, k.conkey), l.unfinished) AS u (unfinished)
	WHERE k.contype = 'f' AND k.conparentid = 0 AND t.relpersistence <> 't'
		-- A key that is not enforced (PostgreSQL 18) needs no index.
		AND (k.convalidated OR coalesce((pg_catalog.to_jsonb(k) ->> 'conenforced')::boolean, true))
		AND NOT EXISTS (
			SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = k.conrelid AND i.indkey[0] = ANY (k.conkey)
				-- A unique one on some of the columns finds one row at most.
				AND haops_internal.index_serves_key(i.*, k.conkey, k.conpfeqop,
					i.indisunique AND (i.indkey::smallint[])[0:i.indnkeyatts - 1] <@ k.conkey))
		AND (t.relkind <> 'p' OR l.root IS NOT NULL)
	ORDER BY rows_estimated DESC NULLS LAST;
COMMENT ON VIEW haops_internal.unindexed_foreign_keys IS 'source of haops.unindexed_foreign_keys';
GRANT SELECT ON haops_internal.unindexed_foreign_keys TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.unindexed_foreign_keys AS
	SELECT schema, "table", "constraint", columns, referenced_schema, referenced_table, rows_estimated,
		referenced_changes, partly_by, create_statement, drop_statement
	FROM haops_internal.unindexed_foreign_keys;
COMMENT ON VIEW haops.unindexed_foreign_keys IS 'foreign keys without an index on the referencing columns';
COMMENT ON COLUMN haops.unindexed_foreign_keys.schema IS 'schema of the referencing table';
COMMENT ON COLUMN haops.unindexed_foreign_keys."table" IS 'referencing table';
COMMENT ON COLUMN haops.unindexed_foreign_keys.constraint IS 'name of the foreign key';
COMMENT ON COLUMN haops.unindexed_foreign_keys.columns IS 'columns of the referencing table';
COMMENT ON COLUMN haops.unindexed_foreign_keys.referenced_schema IS 'schema of the referenced table';
COMMENT ON COLUMN haops.unindexed_foreign_keys.referenced_table IS 'referenced table';
COMMENT ON COLUMN haops.unindexed_foreign_keys.rows_estimated IS
'estimated rows of the referencing table, with its partitions; NULL: not known';
COMMENT ON COLUMN haops.unindexed_foreign_keys.referenced_changes IS
'rows deleted in the referenced table since its counters started; updates are not counted, because they search the '
'referencing table only when they change the key';
COMMENT ON COLUMN haops.unindexed_foreign_keys.partly_by IS
'index that begins with one of the columns, which may be enough; with "(invalid)": an unfinished index';
COMMENT ON COLUMN haops.unindexed_foreign_keys.create_statement IS
'statement that creates the missing index; for a partitioned table, several statements to be run one at a time; '
'NULL: no index would be used because the types of the referencing and referenced columns differ, or partly_by '
'names an invalid index';
COMMENT ON COLUMN haops.unindexed_foreign_keys.drop_statement IS
'statement that drops the new index; on a standby its replay waits for long queries on the table, then cancels them;
NULL: it would also drop existing indexes of partitions';

GRANT SELECT ON haops.unindexed_foreign_keys TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.rows_estimated(pg_catalog.pg_class),
	haops_internal.index_name(oid, name, text),
	haops_internal.index_bytes_to_come(oid, name[]), haops_internal.unfinished_index(oid, smallint[]),
	haops_internal.index_serves_key(pg_catalog.pg_index, smallint[], oid[], boolean) TO pg_monitor, haops_operator;
-- index_samples.sql: samples and keeps the index counters of all members, for index_usage.sql.
--
-- pg_haops.database keeps them for all databases; usage.c carries them there and back. Without the extension there, a
-- database that has it keeps its own.

CREATE TABLE IF NOT EXISTS haops_internal.index_usage_member (
	member text, is_primary boolean NOT NULL, counted_since timestamptz, taken_at timestamptz, fault text,
	fed_other_at timestamptz, in_database oid, PRIMARY KEY (in_database, member));
COMMENT ON TABLE haops_internal.index_usage_member IS
'members whose index counters were sampled in a database, when these counters started, and when a standby that is '
'not a member last replicated from them';

CREATE TABLE IF NOT EXISTS haops_internal.index_usage (
	member text NOT NULL, index_relation oid NOT NULL, scans bigint NOT NULL, tuples_read bigint NOT NULL,
	tuples_fetched bigint NOT NULL, last_scan timestamptz, in_database oid,
	PRIMARY KEY (in_database, member, index_relation));
COMMENT ON TABLE haops_internal.index_usage IS 'index scan counters of each member, from its last sample';

CREATE TABLE IF NOT EXISTS haops_internal.index_seen (
	index_relation oid, seen_at timestamptz NOT NULL, whole_table oid NOT NULL, in_database oid,
	PRIMARY KEY (in_database, index_relation));
COMMENT ON TABLE haops_internal.index_seen IS 'since when each index is watched';

CREATE OR REPLACE FUNCTION haops_internal.this_database() RETURNS oid
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT oid FROM pg_database WHERE datname = current_database() $$;
COMMENT ON FUNCTION haops_internal.this_database() IS 'OID of the current database';

-- ---- Samples ----

-- The monitor asks every member the same query. pg_stat_database shows a manual reset of the counters. A crash resets
-- all counters of the server at once, which shows only in the server-wide ones. The answer contains ages, not times,
-- because clocks differ. Without track_counts nothing is counted: the counters then start now, again and again.
CREATE OR REPLACE FUNCTION haops_internal.index_usage_query() RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format($query$
		SELECT pg_catalog.json_build_object(
			'counted_s', CASE WHEN NOT pg_catalog.current_setting('track_counts')::boolean OR EXISTS (
					SELECT FROM pg_catalog.pg_db_role_setting s, pg_catalog.unnest(s.setconfig) AS c (line)
					WHERE s.setdatabase IN (0, d.datid) AND c.line ~* '^track_counts=(of|[fn0])') THEN 0
				ELSE extract(epoch FROM pg_catalog.clock_timestamp() - greatest(d.stats_reset,
					least(b.stats_reset, a.stats_reset, w.stats_reset)))::float8 END,
			'feeds_other', EXISTS (SELECT FROM pg_catalog.pg_stat_replication r JOIN pg_catalog.pg_stat_activity y
					USING (pid) WHERE y.datid IS NULL AND r.usename !~ '^haops_' AND r.replay_lsn IS NOT NULL),
			'indexes', (SELECT pg_catalog.json_agg(pg_catalog.json_build_array(i.indexrelid::bigint,
					pg_catalog.pg_stat_get_numscans(i.indexrelid), pg_catalog.pg_stat_get_tuples_returned(i.indexrelid),
					pg_catalog.pg_stat_get_tuples_fetched(i.indexrelid), %s))
				FROM pg_catalog.pg_index i
				WHERE i.indexrelid >= 16384 AND pg_catalog.pg_stat_get_numscans(i.indexrelid) > 0))
		FROM pg_catalog.pg_stat_bgwriter b, pg_catalog.pg_stat_archiver a, pg_catalog.pg_stat_wal w,
			pg_catalog.pg_stat_database d
		WHERE d.datname = pg_catalog.current_database()$query$,
		CASE WHEN current_setting('server_version_num')::int >= 160000
			THEN 'extract(epoch FROM pg_catalog.clock_timestamp() -'
				|| ' pg_catalog.pg_stat_get_lastscan(i.indexrelid))::float8'
			ELSE 'NULL' END)
$$;
COMMENT ON FUNCTION haops_internal.index_usage_query() IS
'query that reads the index counters of a member, as one row and column';

CREATE OR REPLACE FUNCTION haops_internal.index_list() RETURNS json
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(json_agg(json_build_array(indexrelid::bigint,
		coalesce(pg_partition_root(indrelid)::oid, indrelid)::bigint, indisvalid)), '[]')
	FROM pg_index WHERE indexrelid >= 16384
$$;
COMMENT ON FUNCTION haops_internal.index_list() IS
'each index of this database, with the root of its table, and whether it is valid';

-- ---- Keeping them ----

-- When an index that was in use goes, or its partition, its queries turn to the others: their past says nothing.
-- The set operations keep the time linear, whatever the statistics of these tables say.
CREATE OR REPLACE FUNCTION haops_internal.index_usage_watch(of_database oid, indexes json) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	gone pg_catalog.oid[];
BEGIN
	-- The counters of a member go with it. What it has used, or may have since its last sample, is watched anew.
	DELETE FROM haops_internal.index_usage_member m
	WHERE m.in_database = of_database AND m.member NOT IN (SELECT d.member FROM haops_internal.data_members() d);
	IF FOUND THEN
		UPDATE haops_internal.index_seen SET seen_at = clock_timestamp() WHERE in_database = of_database;
		DELETE FROM haops_internal.index_usage u
		WHERE u.in_database = of_database AND u.member NOT IN (SELECT d.member FROM haops_internal.data_members() d);
	END IF;
	INSERT INTO haops_internal.index_usage_member AS m (member, is_primary, in_database)
	SELECT d.member, d.this_server, of_database FROM haops_internal.data_members() d
	ON CONFLICT (in_database, member) DO UPDATE SET is_primary = excluded.is_primary
	WHERE m.is_primary <> excluded.is_primary;

	gone := ARRAY(SELECT index_relation FROM (
		SELECT index_relation, whole_table FROM haops_internal.index_seen WHERE in_database = of_database
		EXCEPT SELECT (e ->> 0)::oid, (e ->> 1)::oid FROM json_array_elements(indexes) e) AS g);
	IF gone <> '{}' THEN
		UPDATE haops_internal.index_seen SET seen_at = clock_timestamp()
		WHERE in_database = of_database AND whole_table = ANY (ARRAY(
			SELECT DISTINCT s.whole_table FROM haops_internal.index_seen s
			WHERE s.in_database = of_database AND s.index_relation = ANY (ARRAY(SELECT unnest(gone) INTERSECT
				SELECT u.index_relation FROM haops_internal.index_usage u WHERE u.in_database = of_database))));
		DELETE FROM haops_internal.index_seen WHERE in_database = of_database AND index_relation = ANY (gone);
	END IF;
	INSERT INTO haops_internal.index_seen
	SELECT (e ->> 0)::oid, clock_timestamp(), (e ->> 1)::oid, of_database FROM json_array_elements(indexes) e
	WHERE (e ->> 2)::boolean ON CONFLICT DO NOTHING;
END
$$;
COMMENT ON FUNCTION haops_internal.index_usage_watch(oid, json) IS
'follows the members, and the result of haops_internal.index_list() in a database';

CREATE OR REPLACE FUNCTION haops_internal.index_usage_store(of_member text, answer json,
	of_database oid DEFAULT haops_internal.this_database()) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH said AS MATERIALIZED (
		SELECT (e ->> 0)::oid AS index_relation, (e ->> 1)::bigint AS scans, (e ->> 2)::bigint AS tuples_read,
			(e ->> 3)::bigint AS tuples_fetched,
			clock_timestamp() - make_interval(secs => (e ->> 4)::float8) AS last_scan
		FROM json_array_elements(CASE json_typeof(answer -> 'indexes') WHEN 'array' THEN answer -> 'indexes' END) AS e),
	forgotten AS (
		DELETE FROM haops_internal.index_usage u WHERE (u.in_database, u.member) = (of_database, of_member)
			AND u.index_relation NOT IN (SELECT s.index_relation FROM said s))
	INSERT INTO haops_internal.index_usage AS u
	SELECT of_member, s.index_relation, s.scans, s.tuples_read, s.tuples_fetched, s.last_scan, of_database FROM said s
	WHERE NOT EXISTS (SELECT FROM haops_internal.index_usage k -- a conflict would lock the row, which writes WAL
		WHERE (k.in_database, k.member, k.index_relation, k.scans, k.tuples_read, k.tuples_fetched)
			= (of_database, of_member, s.index_relation, s.scans, s.tuples_read, s.tuples_fetched) OFFSET 0)
	ON CONFLICT (in_database, member, index_relation) DO UPDATE SET (scans, tuples_read, tuples_fetched, last_scan) =
		(excluded.scans, excluded.tuples_read, excluded.tuples_fetched, excluded.last_scan);

	UPDATE haops_internal.index_usage_member SET taken_at = clock_timestamp(), fault = NULL,
		counted_since = CASE WHEN since IS NOT NULL THEN greatest(counted_since, since) END,
		fed_other_at = CASE WHEN (answer ->> 'feeds_other')::boolean THEN clock_timestamp() ELSE fed_other_at END
	FROM (SELECT clock_timestamp() - make_interval(secs => (answer ->> 'counted_s')::float8)) AS c (since)
	WHERE (in_database, member) = (of_database, of_member)
$$;
COMMENT ON FUNCTION haops_internal.index_usage_store(text, json, oid) IS
'stores the answer of a member to haops_internal.index_usage_query()';

CREATE OR REPLACE FUNCTION haops_internal.index_usage_missed(of_member text, why text,
	of_database oid DEFAULT haops_internal.this_database()) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	UPDATE haops_internal.index_usage_member SET fault = why WHERE (in_database, member) = (of_database, of_member)
$$;
COMMENT ON FUNCTION haops_internal.index_usage_missed(text, text, oid) IS
'stores why a member did not answer haops_internal.index_usage_query()';

CREATE OR REPLACE FUNCTION haops_internal.index_usage_take() RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	answer pg_catalog.json;
	dropped pg_catalog.oid[] := ARRAY(
		SELECT in_database FROM haops_internal.index_usage_member EXCEPT SELECT oid FROM pg_database);
BEGIN
	DELETE FROM haops_internal.index_usage_member WHERE in_database = ANY (dropped);
	DELETE FROM haops_internal.index_usage WHERE in_database = ANY (dropped);
	DELETE FROM haops_internal.index_seen WHERE in_database = ANY (dropped);
	PERFORM haops_internal.index_usage_watch(haops_internal.this_database(), haops_internal.index_list());
	EXECUTE haops_internal.index_usage_query() INTO answer;
	PERFORM haops_internal.index_usage_store(d.member, answer) FROM haops_internal.data_members() d WHERE d.this_server;
END
$$;
COMMENT ON FUNCTION haops_internal.index_usage_take() IS
'samples the index counters of this database on this server; the monitor then asks the other members';

CREATE OR REPLACE FUNCTION haops_internal.index_usage_keep(of_database oid, indexes json, answers json, earlier jsonb) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF earlier <> 'null' AND NOT EXISTS (SELECT FROM haops_internal.index_usage_member WHERE in_database = of_database)
	THEN
		INSERT INTO haops_internal.index_usage_member
		SELECT * FROM jsonb_populate_recordset(NULL::haops_internal.index_usage_member, earlier -> 'members');
		INSERT INTO haops_internal.index_usage
		SELECT member, index_relation, scans, tuples_read, tuples_fetched, last_scan, of_database
		FROM jsonb_populate_recordset(NULL::haops_internal.index_usage, nullif(earlier -> 'usage', 'null'));
		INSERT INTO haops_internal.index_seen SELECT index_relation, seen_at, whole_table, of_database
		FROM jsonb_populate_recordset(NULL::haops_internal.index_seen, nullif(earlier -> 'seen', 'null'));
	END IF;
	PERFORM haops_internal.index_usage_watch(of_database, indexes);
	PERFORM CASE json_typeof(answer) WHEN 'object' THEN haops_internal.index_usage_store(d.member, answer, of_database)
		ELSE haops_internal.index_usage_missed(d.member, answer #>> '{}', of_database) END
	FROM haops_internal.data_members() d,
		json_extract_path(answers, CASE WHEN d.this_server THEN '' ELSE d.member END) AS answer;
END
$$;
COMMENT ON FUNCTION haops_internal.index_usage_keep(oid, json, json, jsonb) IS
'stores a sample of another database. answers has the answer or the fault of each member, and that of this server under
an empty name. earlier has the rows that the database kept itself, which count if there are none here yet';

-- ---- Reading them ----

-- Like a view, it reads the tables with its owner's rights.
CREATE OR REPLACE FUNCTION haops_internal.index_history_of(of_database oid) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_build_object('members', jsonb_agg(m),
		'usage', (SELECT jsonb_agg(jsonb_build_array(member, index_relation, scans, tuples_read, last_scan))
			FROM haops_internal.index_usage WHERE in_database = of_database),
		'seen', (SELECT jsonb_object_agg(index_relation, jsonb_build_array(seen_at, whole_table))
			FROM haops_internal.index_seen WHERE in_database = of_database))
	FROM haops_internal.index_usage_member m WHERE m.in_database = of_database HAVING count(*) > 0
$$;
COMMENT ON FUNCTION haops_internal.index_history_of(oid) IS 'what is kept here of a database; NULL: nothing';

CREATE OR REPLACE FUNCTION haops_internal.index_history(OUT history jsonb)
LANGUAGE C STABLE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_index_history';
COMMENT ON FUNCTION haops_internal.index_history() IS
'haops_internal.index_history_of() this database, from the database that keeps it';

CREATE OR REPLACE VIEW haops_internal.index_history_member AS
	SELECT * FROM pg_catalog.jsonb_to_recordset(haops_internal.index_history() -> 'members') AS m (member text,
		is_primary boolean, counted_since timestamptz, taken_at timestamptz, fault text, fed_other_at timestamptz);
COMMENT ON VIEW haops_internal.index_history_member IS 'the rows of index_usage_member for this database';

GRANT SELECT ON haops_internal.index_usage_member, haops_internal.index_usage, haops_internal.index_seen,
	haops_internal.index_history_member TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.index_usage_query(), haops_internal.index_history_of(oid),
	haops_internal.index_history() TO pg_monitor, haops_operator;
-- index_usage.sql: indexes that no member uses. PostgreSQL counts index scans on each server separately.

CREATE OR REPLACE VIEW haops_internal.unused_indexes AS
	WITH RECURSIVE up AS (		-- partitions of an index are judged with it
		SELECT h.inhrelid AS leaf, h.inhparent AS top
		FROM pg_catalog.pg_inherits h JOIN pg_catalog.pg_index i ON i.indexrelid = h.inhrelid
		UNION ALL
		SELECT u.leaf, h.inhparent FROM up u JOIN pg_catalog.pg_inherits h ON h.inhrelid = u.top),
	kept AS MATERIALIZED (SELECT haops_internal.index_history() AS history),
	sample AS (
		SELECT e ->> 0 AS member, (e ->> 1)::oid AS index_relation, (e ->> 2)::bigint AS scans,
			(e ->> 3)::bigint AS tuples_read, (e ->> 4)::timestamptz AS last_scan
		FROM pg_catalog.jsonb_array_elements((SELECT nullif(history -> 'usage', 'null') FROM kept)) e),
	sampled_member AS (
		SELECT * FROM pg_catalog.jsonb_to_recordset((SELECT history -> 'members' FROM kept)) AS m (member text,
			is_primary boolean, counted_since timestamptz, taken_at timestamptz, fault text, fed_other_at timestamptz)),
	outdated AS (		-- an index that was in use is gone, so the next sample will watch the others anew
		SELECT g.whole_table FROM sample u LEFT JOIN pg_catalog.pg_index i ON i.indexrelid = u.index_relation,
			LATERAL (SELECT ((SELECT history -> 'seen' FROM kept) -> u.index_relation::text ->> 1)::oid) g (whole_table)
		WHERE g.whole_table <> coalesce(pg_catalog.pg_partition_root(i.indrelid)::oid, i.indrelid, 0)),
	counted AS (
		SELECT coalesce(p.top, u.index_relation) AS index_relation, u.member, pg_catalog.sum(u.scans)::bigint AS scans,
			pg_catalog.sum(u.tuples_read)::bigint AS tuples_read, pg_catalog.max(u.last_scan) AS last_scan
		FROM sample u LEFT JOIN up p ON p.leaf = u.index_relation
		GROUP BY 1, 2),
	usage AS (
		SELECT c.index_relation, pg_catalog.sum(c.scans)::bigint AS scans,
			pg_catalog.sum(c.tuples_read)::bigint AS tuples_read, pg_catalog.max(c.last_scan) AS last_scan,
			coalesce(pg_catalog.sum(c.scans) FILTER (WHERE m.is_primary), 0) AS on_primary,
			pg_catalog.jsonb_object_agg(c.member, c.scans) AS scans_by_member
		FROM counted c JOIN sampled_member m ON m.member = c.member
		GROUP BY c.index_relation),
	heard AS (
		SELECT pg_catalog.max(m.counted_since) AS counted_since, pg_catalog.max(m.fed_other_at) AS fed_other_at,
			pg_catalog.string_agg(m.member, ', ' ORDER BY m.counted_since DESC NULLS LAST, m.member) AS members,
			haops_internal.msg_join('; ', VARIADIC pg_catalog.array_agg(coalesce(
					haops_internal.msg('index.sample_failed', m.member, m.fault),
					haops_internal.msg('index.sample_old', m.member,
						pg_catalog.concat(pg_catalog.date_trunc('second', m.taken_at)))) ORDER BY m.member)
				FILTER (WHERE m.fault IS NOT NULL OR m.taken_at IS NULL OR m.counted_since IS NULL
					OR m.taken_at < pg_catalog.clock_timestamp() - interval '1 hour')) AS unheard,
			-- The owner of a database is not to have others' indexes dropped; and his value hides the server's.
			coalesce((SELECT CASE p.source WHEN 'database' THEN greatest(p.setting::bigint, 366 * 86400)
				ELSE p.setting::bigint END FROM pg_catalog.pg_settings p WHERE p.name = 'pg_haops.unused_index_after'),
				2592000)::double precision * interval '1 second' AS needed
		FROM sampled_member m),
	judged AS (
		SELECT n.nspname, t.relname AS table_name, c.relname, c.relkind, i.indexrelid, i.indrelid,
			coalesce(u.scans, 0) AS scans, coalesce(u.tuples_read, 0) AS tuples_read, u.last_scan,
			coalesce(u.scans_by_member, '{}') AS scans_by_member,
			greatest(w.counted_since, s.seen_at) AS counted_since, w.unheard, w.needed, w.fed_other_at,
			u.scans IS NULL AND (pg_catalog.pg_stat_get_numscans(i.indexrelid) > 0
				OR i.indexrelid IN (SELECT up.top FROM up WHERE pg_catalog.pg_stat_get_numscans(up.leaf) > 0)) AS woken,
			w.members IS NOT NULL AND s.seen_at IS NOT NULL
				AND s.whole_table NOT IN (TABLE outdated) AS sampled,
			s.seen_at > w.counted_since AS young,
			EXISTS (SELECT FROM pg_catalog.pg_inherits h WHERE h.inhrelid = t.oid) AS of_partition,
			t.relkind = 'r' AND t.relhassubclass AS of_parent,
			i.indexprs IS NOT NULL AS on_expression, i.indpred IS NOT NULL AS partial, i.indisclustered,
			coalesce(u.scans, 0) > 0 AND u.on_primary = 0 AS standbys_only,
			coalesce((SELECT pg_catalog.min(k.conname::text) FROM pg_catalog.pg_constraint k
				WHERE k.conrelid = i.indrelid AND k.contype = 'f' AND i.indkey[0] = ANY (k.conkey)),
				CASE c.relkind WHEN 'I' THEN (SELECT pg_catalog.min(k.conname::text) FROM up
					JOIN pg_catalog.pg_index x ON x.indexrelid = up.leaf
					JOIN pg_catalog.pg_constraint k ON k.conrelid = x.indrelid AND k.contype = 'f'
					WHERE up.top = i.indexrelid AND x.indkey[0] = ANY (k.conkey)) END) AS serves
		FROM pg_catalog.pg_index i
		JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
		JOIN pg_catalog.pg_class t ON t.oid = i.indrelid
		JOIN pg_catalog.pg_namespace n ON n.oid = t.relnamespace
		LEFT JOIN usage u ON u.index_relation = i.indexrelid
		CROSS JOIN LATERAL (SELECT (e ->> 0)::timestamptz, (e ->> 1)::oid
			FROM (SELECT (SELECT history -> 'seen' FROM kept) -> i.indexrelid::text) AS k (e))
			AS s (seen_at, whole_table)
		CROSS JOIN heard w
		WHERE NOT c.relispartition AND i.indisvalid AND i.indisready AND i.indislive
			AND NOT (i.indisunique OR i.indisexclusion OR i.indisreplident)
			AND t.relkind IN ('r', 'p', 'm') AND t.relpersistence <> 't'
			AND n.nspname NOT IN ('information_schema', 'haops', 'haops_internal') AND n.nspname !~ '^pg_'
			AND (u.scans IS NULL OR u.on_primary = 0 OR u.scans <= 100 AND u.tuples_read <= u.scans)),
	verdicts AS (
		SELECT j.*, CASE WHEN j.standbys_only THEN 'used on standbys only'
			WHEN NOT j.sampled OR j.woken THEN 'insufficient history'
			WHEN j.unheard IS NOT NULL THEN 'unknown'
			WHEN j.counted_since > pg_catalog.clock_timestamp() - j.needed THEN 'insufficient history'
			WHEN j.serves IS NOT NULL THEN 'serves a foreign key'
			WHEN j.scans > 0 THEN 'hardly scanned'
			WHEN j.of_partition THEN 'of a partition'
			WHEN j.indexrelid IN (SELECT coalesce(p.top, r.covering_relation) FROM haops_internal.redundant_indexes r
				LEFT JOIN up p ON p.leaf = r.covering_relation) THEN 'replaces another'
			ELSE 'unused' END AS verdict
		FROM judged j)
	SELECT v.nspname AS schema, v.table_name AS "table", v.relname AS index, v.verdict,
		CASE v.verdict
			WHEN 'used on standbys only' THEN haops_internal.msg('index.standbys_only')
			WHEN 'unknown' THEN v.unheard
			WHEN 'insufficient history' THEN CASE
				WHEN NOT v.sampled THEN haops_internal.msg('index.not_sampled')
				WHEN v.woken THEN haops_internal.msg('index.scanned_since')
				WHEN v.young THEN haops_internal.msg('index.known_since',
					pg_catalog.date_trunc('second', v.counted_since))
				ELSE haops_internal.msg('index.counters_reset',
					pg_catalog.date_trunc('second', v.counted_since)) END
			WHEN 'replaces another' THEN haops_internal.msg('index.replaces_another')
			WHEN 'of a partition' THEN haops_internal.msg('index.of_partition')
			WHEN 'hardly scanned' THEN
				haops_internal.msg('index.hardly_scanned')
			WHEN 'serves a foreign key' THEN haops_internal.msg('index.serves_key', v.serves)
			ELSE haops_internal.msg('index.unused',
				pg_catalog.date_trunc('second', v.counted_since)) END AS why,
		v.scans, v.tuples_read, v.last_scan, v.scans_by_member, v.counted_since,
		haops_internal.index_bytes(v.indexrelid) AS bytes,
		NULLIF(pg_catalog.array_remove(ARRAY[(SELECT haops_internal.collation_warning()),
			CASE WHEN v.on_expression THEN 'index.expression_statistics' END,
			CASE WHEN v.verdict = 'unused' AND (v.on_expression OR v.partial
					OR EXISTS (SELECT FROM pg_catalog.pg_description d WHERE d.objoid = v.indexrelid))
				AND haops_internal.index_undo(v.indexrelid) IS NULL
				THEN 'index.no_undo' END,
			CASE WHEN EXISTS (SELECT FROM pg_catalog.pg_stat_activity a WHERE a.datname = pg_catalog.current_database()
					AND a.state <> 'idle' AND a.backend_type !~ '^(walsender|autovacuum|pg_haops)'
					AND a.pid <> pg_catalog.pg_backend_pid()
					AND (a.query_start < pg_catalog.now() - greatest(least(v.needed, '1 day'), '5 s')
						OR a.query ~* 'and[[:space:]]+chain'))
				THEN 'index.unreported_scans' END,
			CASE WHEN v.of_parent THEN 'index.template' END,
			CASE WHEN v.indisclustered THEN 'index.clustered' END,
			CASE WHEN EXISTS (SELECT FROM pg_catalog.pg_replication_slots s WHERE s.slot_type = 'physical'
					AND s.slot_name !~ '^(pg_haops|haops_backup$)')
				OR EXISTS (SELECT FROM pg_catalog.pg_stat_activity a WHERE a.backend_type = 'walsender'
					AND a.datid IS NULL AND a.usename !~ '^haops_')
				OR v.fed_other_at > pg_catalog.clock_timestamp() - greatest(v.needed, interval '1 hour')
				THEN 'index.other_standby' END,
			CASE WHEN v.partial THEN 'index.partial' END], NULL), '{}') AS warnings,
		CASE v.verdict WHEN 'unused' THEN haops_internal.briefly(pg_catalog.format('DROP INDEX %s%I.%I',
			CASE v.relkind WHEN 'i' THEN 'CONCURRENTLY ' ELSE '' END, v.nspname, v.relname)) END AS drop_statement,
		CASE v.verdict WHEN 'unused' THEN
			haops_internal.index_undo(v.indexrelid) END AS create_statement,
		v.indexrelid AS index_relation
	FROM verdicts v
	ORDER BY v.verdict <> 'unused', bytes DESC NULLS LAST;
COMMENT ON VIEW haops_internal.unused_indexes IS 'source of haops.unused_indexes';
GRANT SELECT ON haops_internal.unused_indexes TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.unused_indexes AS
	SELECT schema, "table", index, verdict, haops_internal.format_message(why) COLLATE "C" AS why, scans, tuples_read,
		last_scan, scans_by_member, counted_since, bytes, CASE WHEN warnings IS NOT NULL
			THEN ARRAY(SELECT haops_internal.format_message(haops_internal.msg(pg_catalog.unnest(warnings))))
		END AS warnings, drop_statement, create_statement, index_relation
	FROM haops_internal.unused_indexes;
COMMENT ON VIEW haops.unused_indexes IS
'indexes that no query uses on any member; unique, exclusion and replica identity indexes are left out';
COMMENT ON COLUMN haops.unused_indexes.schema IS 'schema of the table and its indexes';
COMMENT ON COLUMN haops.unused_indexes."table" IS 'name of the table';
COMMENT ON COLUMN haops.unused_indexes.index IS 'name of the index';
COMMENT ON COLUMN haops.unused_indexes.verdict IS
'unused; hardly scanned; serves a foreign key; replaces another; of a partition; used on standbys only;
insufficient history; unknown: a member did not answer';
COMMENT ON COLUMN haops.unused_indexes.why IS 'reason for the verdict';
COMMENT ON COLUMN haops.unused_indexes.scans IS 'index scans on all members, by queries and by the planner';
COMMENT ON COLUMN haops.unused_indexes.tuples_read IS 'index entries that these scans returned';
COMMENT ON COLUMN haops.unused_indexes.last_scan IS 'time of the last scan; NULL before PostgreSQL 16';
COMMENT ON COLUMN haops.unused_indexes.scans_by_member IS 'index scans on each member that has any';
COMMENT ON COLUMN haops.unused_indexes.counted_since IS 'start of the period that the counters of all members cover';
COMMENT ON COLUMN haops.unused_indexes.bytes IS 'size on disk, of all partitions';
COMMENT ON COLUMN haops.unused_indexes.warnings IS 'what to check before you drop the index; NULL: nothing';
COMMENT ON COLUMN haops.unused_indexes.drop_statement IS 'statement that drops the index; NULL: do not drop it';
COMMENT ON COLUMN haops.unused_indexes.create_statement IS
'statement that recreates the index; NULL: do not drop the index, or see haops.redundant_indexes.create_statement '
'for other reasons';
COMMENT ON COLUMN haops.unused_indexes.index_relation IS 'OID of the index';

GRANT SELECT ON haops.unused_indexes TO pg_monitor, haops_operator;
-- replication.sql: lag of standbys, replication slots, the WAL archive, and recovery conflicts.

-- ---- How far behind is each standby ----

CREATE OR REPLACE FUNCTION haops_internal.replication_lag_rows(
	OUT standby text, OUT state text, OUT lag_bytes bigint, OUT lag interval, OUT flush_lag_bytes bigint,
	OUT upstream text, OUT upstream_lag_bytes bigint, OUT flush_lsn pg_lsn, OUT replay_lsn pg_lsn,
	OUT primary_lsn pg_lsn, OUT timeline integer, OUT primary_timeline integer, OUT last_seen interval, OUT slot text,
	OUT pid integer, OUT this_server boolean, OUT note text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_replication_lag';
COMMENT ON FUNCTION haops_internal.replication_lag_rows() IS 'source of haops.replication_lag; note is a message';

CREATE OR REPLACE VIEW haops.replication_lag AS
	SELECT standby, state, lag_bytes, lag, flush_lag_bytes, upstream, upstream_lag_bytes, flush_lsn, replay_lsn,
		primary_lsn, timeline, primary_timeline, last_seen, slot, pid, this_server,
		haops_internal.format_message(note::jsonb) AS note, last_seen AS heard
	FROM haops_internal.replication_lag_rows();
COMMENT ON VIEW haops.replication_lag IS 'how far each standby is behind the primary, in bytes and in time';
COMMENT ON COLUMN haops.replication_lag.standby IS
'name of the member, or application_name, or name of the standby''s slot';
COMMENT ON COLUMN haops.replication_lag.state IS
'streaming; catchup: receives WAL, but is far behind; stalled: connected, but receives nothing; paused; '
'no_receiver; wal_missing: must be cloned again; archive_only; joining; unknown: does not answer';
COMMENT ON COLUMN haops.replication_lag.lag_bytes IS
'WAL of the primary that the standby has not replayed, in bytes; NULL: not known, see note';
COMMENT ON COLUMN haops.replication_lag.lag IS
'time since the primary wrote WAL that the standby has not replayed; NULL: not known, see note';
COMMENT ON COLUMN haops.replication_lag.flush_lag_bytes IS
'WAL of the primary that the standby has not flushed, in bytes: a failover would lose it';
COMMENT ON COLUMN haops.replication_lag.upstream IS 'server from which the standby receives WAL';
COMMENT ON COLUMN haops.replication_lag.upstream_lag_bytes IS
'WAL of the upstream server that the standby has not replayed, in bytes';
COMMENT ON COLUMN haops.replication_lag.flush_lsn IS
'end of the WAL that the standby has flushed; for pg_receivewal, the end of the WAL written';
COMMENT ON COLUMN haops.replication_lag.replay_lsn IS
'end of the WAL that the standby has replayed; NULL: the receiver does not replay WAL';
COMMENT ON COLUMN haops.replication_lag.primary_lsn IS 'end of the primary''s WAL';
COMMENT ON COLUMN haops.replication_lag.timeline IS 'timeline of the standby''s WAL';
COMMENT ON COLUMN haops.replication_lag.primary_timeline IS 'timeline of the primary';
COMMENT ON COLUMN haops.replication_lag.last_seen IS
'time since the last message from the standby; in this server''s own row, since the last message from the leader or '
'the upstream server';
COMMENT ON COLUMN haops.replication_lag.slot IS 'replication slot of the standby';
COMMENT ON COLUMN haops.replication_lag.pid IS
	'process ID of the WAL sender; in this server''s own row, of the WAL receiver';
COMMENT ON COLUMN haops.replication_lag.this_server IS 'whether the standby is the server you are connected to';
COMMENT ON COLUMN haops.replication_lag.note IS 'explanation of the state, or why a value is not known';
COMMENT ON COLUMN haops.replication_lag.heard IS 'deprecated name of last_seen';

-- ---- Slots ----

CREATE OR REPLACE FUNCTION haops_internal.wal_rate() RETURNS bigint
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_wal_rate';
COMMENT ON FUNCTION haops_internal.wal_rate() IS
'WAL that the primary writes per second, in bytes, over the last 5 minutes; NULL: not known';

-- Columns that not every version of PostgreSQL has are read from the row as JSON: a missing column is NULL.
CREATE OR REPLACE FUNCTION haops_internal.slot_is_copied(slot name) RETURNS boolean
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_slot_is_copied';
COMMENT ON FUNCTION haops_internal.slot_is_copied(name) IS 'whether all members have this slot';

CREATE OR REPLACE VIEW haops_internal.replication_slots AS
	WITH here AS MATERIALIZED (
		SELECT r.standby, haops_internal.wal_rate() AS rate,
			pg_catalog.pg_size_bytes(pg_catalog.current_setting('max_slot_wal_keep_size')) AS limit_bytes,
			CASE WHEN r.standby
				THEN greatest(pg_catalog.pg_last_wal_receive_lsn(), pg_catalog.pg_last_wal_replay_lsn())
				ELSE pg_catalog.pg_current_wal_lsn() END AS lsn
		FROM (SELECT pg_catalog.pg_is_in_recovery() AS standby) AS r),
	slot AS (
		SELECT s.*, h.*, pg_catalog.to_jsonb(s) AS j,
			CASE WHEN h.standby OR s.restart_lsn IS NULL THEN NULL ELSE s.safe_wal_size END AS safe_bytes
		FROM pg_catalog.pg_replication_slots s CROSS JOIN here h),
	told AS (
		SELECT s.*, CASE WHEN s.restart_lsn <= s.lsn THEN pg_catalog.pg_wal_lsn_diff(s.lsn, s.restart_lsn)::bigint
				WHEN s.restart_lsn > s.lsn THEN 0 END AS retained_bytes,
			CASE
				WHEN s.wal_status = 'lost' OR s.j ->> 'invalidation_reason' IS NOT NULL
					OR (s.j ->> 'conflicting')::boolean THEN 'lost'
				WHEN (s.wal_status = 'unreserved' AND NOT s.standby) OR s.safe_bytes <= 0 THEN 'losing'
				WHEN s.safe_bytes < s.limit_bytes / 4 THEN 'near'
				WHEN s.active THEN 'active'
				WHEN s.restart_lsn IS NULL THEN 'unused'
				ELSE 'inactive'
			END AS verdict
		FROM slot s)
	SELECT slot_name::text AS slot, slot_type AS kind, database::text, active, active_pid AS pid, verdict AS state,
		CASE
			WHEN verdict IN ('lost', 'losing') THEN 'critical'
			WHEN verdict = 'near' OR (verdict = 'inactive' AND retained_bytes > 1073741824) THEN 'warning'
			ELSE 'ok'
		END AS severity,
		wal_status, retained_bytes, safe_bytes,
		CASE
			WHEN verdict = 'lost' THEN interval '0'
			WHEN safe_bytes <= 0 THEN interval '0'
			WHEN verdict = 'active' AND retained_bytes < greatest(rate * 60, 67108864) THEN NULL -- it keeps up
			WHEN rate > 0 AND safe_bytes > 0 THEN
				pg_catalog.make_interval(secs => least(safe_bytes::double precision / rate, 315360000))
		END AS time_to_loss,
		confirmed_flush_lsn AS confirmed_lsn,
		CASE WHEN confirmed_flush_lsn <= lsn THEN pg_catalog.pg_wal_lsn_diff(lsn, confirmed_flush_lsn)::bigint
			WHEN confirmed_flush_lsn > lsn THEN 0 END AS confirmed_lag_bytes,
		restart_lsn, CASE WHEN verdict <> 'lost' THEN pg_catalog.age(xmin) END AS xmin_age,
		CASE WHEN verdict <> 'lost' THEN pg_catalog.age(catalog_xmin) END AS catalog_xmin_age,
		(j ->> 'inactive_since')::timestamptz AS inactive_since, temporary,
		CASE
			WHEN verdict = 'lost' THEN coalesce(haops_internal.msg('slot.invalidated', j ->> 'invalidation_reason'),
				CASE WHEN (j ->> 'conflicting')::boolean THEN haops_internal.msg('slot.conflict') END,
				haops_internal.msg('slot.wal_removed'))
			WHEN verdict = 'losing' THEN haops_internal.msg('slot.losing')
			WHEN standby THEN haops_internal.msg('slot.limit_unknown')
			WHEN limit_bytes < 0 AND verdict = 'inactive' THEN
				haops_internal.msg('slot.no_limit')
			WHEN limit_bytes >= 0 AND rate IS NULL THEN haops_internal.msg('slot.rate_unknown')
		END AS note
	FROM told;
COMMENT ON VIEW haops_internal.replication_slots IS 'source of haops.replication_slots';
GRANT SELECT ON haops_internal.replication_slots TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.replication_slots AS
	SELECT slot, kind, database, active, pid, state, severity, wal_status, retained_bytes, safe_bytes, time_to_loss,
		confirmed_lsn, confirmed_lag_bytes, restart_lsn, xmin_age, catalog_xmin_age, inactive_since, temporary,
		haops_internal.format_message(CASE state WHEN 'lost' THEN haops_internal.msg('slot.create_again', note)
			ELSE note END) AS note
	FROM haops_internal.replication_slots;
COMMENT ON VIEW haops.replication_slots IS
'replication slots with the WAL that they keep, and whether they lose WAL that is still needed';
COMMENT ON COLUMN haops.replication_slots.slot IS 'name of the slot';
COMMENT ON COLUMN haops.replication_slots.kind IS 'physical or logical';
COMMENT ON COLUMN haops.replication_slots.database IS 'database of a logical slot';
COMMENT ON COLUMN haops.replication_slots.active IS 'whether a process uses the slot';
COMMENT ON COLUMN haops.replication_slots.pid IS 'process that uses the slot';
COMMENT ON COLUMN haops.replication_slots.state IS
'lost: needed WAL is gone; losing: beyond max_slot_wal_keep_size; near: less than a quarter of it is left; active;
inactive; unused';
COMMENT ON COLUMN haops.replication_slots.severity IS
'critical: lost or losing; warning: near, or inactive with more than 1 GB of WAL; ok';
COMMENT ON COLUMN haops.replication_slots.wal_status IS 'as in pg_replication_slots';
COMMENT ON COLUMN haops.replication_slots.retained_bytes IS 'WAL that the slot keeps, in bytes; NULL: none';
COMMENT ON COLUMN haops.replication_slots.safe_bytes IS
'bytes of WAL that can be written before the slot loses WAL; NULL: no limit, lost, or on a standby';
COMMENT ON COLUMN haops.replication_slots.time_to_loss IS
'time until the slot loses WAL, at the rate of the last 5 minutes; NULL: the consumer keeps up, no limit, or not known';
COMMENT ON COLUMN haops.replication_slots.confirmed_lsn IS 'position that the consumer of a logical slot has confirmed';
COMMENT ON COLUMN haops.replication_slots.confirmed_lag_bytes IS 'WAL written since confirmed_lsn, in bytes';
COMMENT ON COLUMN haops.replication_slots.restart_lsn IS 'start of the WAL that the slot keeps';
COMMENT ON COLUMN haops.replication_slots.xmin_age IS 'age of the oldest transaction whose dead rows the slot keeps';
COMMENT ON COLUMN haops.replication_slots.catalog_xmin_age IS 'like xmin_age, for system catalogs';
COMMENT ON COLUMN haops.replication_slots.inactive_since IS
'time at which the slot became inactive; NULL before PostgreSQL 17';
COMMENT ON COLUMN haops.replication_slots.temporary IS 'whether the slot is dropped at the end of its session';
COMMENT ON COLUMN haops.replication_slots.note IS 'explanation of the state, or why a value is not known';

-- ---- The archive ----

CREATE OR REPLACE FUNCTION haops_internal.archive_files(
	OUT ready bigint, OUT ready_segments bigint, OUT oldest_ready text, OUT oldest_ready_age interval,
	OUT unmarked bigint, OUT first_unmarked text, OUT complete boolean)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 1
AS 'MODULE_PATHNAME', 'ha_api_archive_files';
COMMENT ON FUNCTION haops_internal.archive_files() IS
'source of haops.wal_archiving: up to a million file names of pg_wal';

CREATE OR REPLACE FUNCTION haops_internal.archive_progress(
	OUT archived_lsn pg_lsn, OUT archived_timeline bigint, OUT hole_from pg_lsn, OUT hole_until pg_lsn,
	OUT hole_at timestamptz, OUT hole_refused boolean)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 1
AS 'MODULE_PATHNAME', 'ha_api_archive_progress';
COMMENT ON FUNCTION haops_internal.archive_progress() IS 'how far the leader has archived, and the last hole';
GRANT EXECUTE ON FUNCTION haops_internal.archive_progress() TO pg_monitor;

CREATE OR REPLACE VIEW haops.wal_archiving AS
	WITH here AS MATERIALIZED (
		SELECT a.*, f.*, pg_catalog.pg_is_in_recovery() AS standby,
			pg_catalog.current_setting('archive_mode') AS mode,
			pg_catalog.current_setting('archive_command') = '' AND pg_catalog.current_setting('archive_library') = ''
				AS no_way,
			a.last_failed_time IS NOT NULL
				AND (a.last_archived_time IS NULL OR a.last_failed_time > a.last_archived_time) AS fails
		FROM pg_catalog.pg_stat_archiver a CROSS JOIN haops_internal.archive_files() f)
	SELECT
		CASE
			WHEN mode = 'off' THEN 'off'
			WHEN standby AND mode <> 'always' THEN 'standby'
			WHEN fails THEN 'failing'
			WHEN no_way AND ready > 0 THEN 'no command'
			WHEN unmarked > 0 THEN 'gap'
			WHEN oldest_ready_age > interval '10 minutes' THEN 'stuck'
			WHEN ready > 0 THEN 'waiting'
			ELSE 'done'
		END AS state,
		CASE
			WHEN mode = 'off' OR (standby AND mode <> 'always') THEN 'ok'
			WHEN fails OR unmarked > 0 THEN 'critical'
			WHEN (no_way AND ready > 0) OR oldest_ready_age > interval '10 minutes' THEN 'warning'
			ELSE 'ok'
		END AS severity,
		ready AS ready_files,
		ready_segments * pg_catalog.pg_size_bytes(pg_catalog.current_setting('wal_segment_size')) AS ready_bytes,
		oldest_ready, oldest_ready_age, unmarked AS gap_files, first_unmarked AS first_gap, complete,
		archived_count AS archived_files, last_archived_wal AS last_archived, last_archived_time AS last_archived_at,
		failed_count AS failures, last_failed_wal AS last_failed, last_failed_time AS last_failed_at, stats_reset
	FROM here;
COMMENT ON VIEW haops.wal_archiving IS 'whether WAL archiving works, and how many files are waiting';
COMMENT ON COLUMN haops.wal_archiving.state IS
'off; standby: archives after a promotion; failing: the last attempt failed; no command; gap: a file is missing in the
archive; stuck: a file waits for more than 10 minutes; waiting; done';
COMMENT ON COLUMN haops.wal_archiving.severity IS 'critical: failing or gap; warning: stuck or no command; ok';
COMMENT ON COLUMN haops.wal_archiving.ready_files IS 'number of files waiting to be archived';
COMMENT ON COLUMN haops.wal_archiving.ready_bytes IS 'size of the WAL segments waiting to be archived';
COMMENT ON COLUMN haops.wal_archiving.oldest_ready IS 'next file to be archived';
COMMENT ON COLUMN haops.wal_archiving.oldest_ready_age IS
	'time that oldest_ready has been waiting; NULL: no file is waiting';
COMMENT ON COLUMN haops.wal_archiving.gap_files IS
'completed segments that are neither archived nor waiting, although an older one is; NULL: not all names were read';
COMMENT ON COLUMN haops.wal_archiving.first_gap IS 'oldest of these segments';
COMMENT ON COLUMN haops.wal_archiving.complete IS
'whether all file names were read; if not, the counts are lower bounds';
COMMENT ON COLUMN haops.wal_archiving.archived_files IS 'files archived since stats_reset';
COMMENT ON COLUMN haops.wal_archiving.last_archived IS 'last archived file';
COMMENT ON COLUMN haops.wal_archiving.last_archived_at IS
'time when last_archived was archived; an idle server archives nothing';
COMMENT ON COLUMN haops.wal_archiving.failures IS 'failed attempts since stats_reset';
COMMENT ON COLUMN haops.wal_archiving.last_failed IS 'file of the last failed attempt';
COMMENT ON COLUMN haops.wal_archiving.last_failed_at IS 'time of the last failed attempt';
COMMENT ON COLUMN haops.wal_archiving.stats_reset IS 'time of the last reset of these counters';

-- ---- Conflicts with recovery ----

CREATE OR REPLACE VIEW haops_internal.recovery_conflicts AS
	WITH here AS MATERIALIZED (SELECT pg_catalog.pg_is_in_recovery() AS standby),
	counted AS (
		SELECT c.*, h.standby, (pg_catalog.to_jsonb(c) ->> 'confl_active_logicalslot')::bigint AS logical_slots
		FROM pg_catalog.pg_stat_database_conflicts c CROSS JOIN here h)
	SELECT datname::text AS database,
		CASE WHEN standby THEN confl_tablespace + confl_lock + confl_snapshot + confl_bufferpin + confl_deadlock
			+ coalesce(logical_slots, 0) END AS canceled,
		CASE WHEN standby THEN confl_snapshot END AS by_snapshot,
		CASE WHEN standby THEN confl_lock END AS by_lock,
		CASE WHEN standby THEN confl_bufferpin END AS by_bufferpin,
		CASE WHEN standby THEN confl_deadlock END AS by_deadlock,
		CASE WHEN standby THEN confl_tablespace END AS by_tablespace,
		CASE WHEN standby THEN logical_slots END AS by_logical_slot,
		pg_catalog.pg_stat_get_db_stat_reset_time(datid) AS stats_reset,
		CASE
			WHEN NOT standby THEN haops_internal.msg('conflict.primary')
			WHEN confl_snapshot > 0 AND NOT pg_catalog.current_setting('hot_standby_feedback')::boolean THEN
				haops_internal.msg('conflict.no_feedback')
		END AS note
	FROM counted;
COMMENT ON VIEW haops_internal.recovery_conflicts IS 'source of haops.recovery_conflicts';
GRANT SELECT ON haops_internal.recovery_conflicts TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.recovery_conflicts AS
	SELECT database, canceled, by_snapshot, by_lock, by_bufferpin, by_deadlock, by_tablespace, by_logical_slot,
		stats_reset, haops_internal.format_message(note) AS note
	FROM haops_internal.recovery_conflicts;
COMMENT ON VIEW haops.recovery_conflicts IS
'queries that this standby canceled because they conflicted with recovery, for each database';
COMMENT ON COLUMN haops.recovery_conflicts.database IS 'name of the database';
COMMENT ON COLUMN haops.recovery_conflicts.canceled IS 'all canceled queries; NULL on a primary';
COMMENT ON COLUMN haops.recovery_conflicts.by_snapshot IS
'canceled because VACUUM on the primary removed rows that they could see';
COMMENT ON COLUMN haops.recovery_conflicts.by_lock IS 'canceled because of an exclusive lock on the primary';
COMMENT ON COLUMN haops.recovery_conflicts.by_bufferpin IS
'canceled because they used a page that recovery had to clean up';
COMMENT ON COLUMN haops.recovery_conflicts.by_deadlock IS 'canceled because of a deadlock with recovery';
COMMENT ON COLUMN haops.recovery_conflicts.by_tablespace IS 'canceled because a tablespace was dropped';
COMMENT ON COLUMN haops.recovery_conflicts.by_logical_slot IS
'logical slots invalidated on this standby; NULL before PostgreSQL 16';
COMMENT ON COLUMN haops.recovery_conflicts.stats_reset IS 'time of the last reset of these counters; NULL: never';
COMMENT ON COLUMN haops.recovery_conflicts.note IS 'additional information';

GRANT SELECT ON haops.replication_lag, haops.replication_slots, haops.wal_archiving, haops.recovery_conflicts
	TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.replication_lag_rows(), haops_internal.wal_rate(),
	haops_internal.archive_files(), haops_internal.slot_is_copied(name)
	TO pg_monitor, haops_operator;
-- statements.sql: costs of statements, from pg_stat_statements 1.8 or later. Its counters are never reset.

CREATE OR REPLACE FUNCTION haops_internal.statement_rows(texts boolean) RETURNS SETOF jsonb
LANGUAGE C VOLATILE STRICT PARALLEL SAFE ROWS 5000
AS 'MODULE_PATHNAME', 'ha_api_statement_rows';
COMMENT ON FUNCTION haops_internal.statement_rows(boolean) IS 'pg_stat_statements(), called by its OID';

-- A parallel query cannot catch errors, so the function is PARALLEL UNSAFE.
CREATE OR REPLACE FUNCTION haops_internal.statement_counters(texts boolean, OUT counters jsonb)
RETURNS SETOF jsonb
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE ROWS 5000
SET search_path = pg_catalog, pg_temp
SET extra_float_digits = 1
AS $$
BEGIN
	RETURN QUERY SELECT * FROM haops_internal.statement_rows(texts);
EXCEPTION WHEN object_not_in_prerequisite_state THEN
	RAISE WARNING 'pg_stat_statements is not in shared_preload_libraries: no statements are tracked';
WHEN character_not_in_repertoire OR untranslatable_character THEN
	RAISE WARNING
		'pg_stat_statements cannot convert the encoding of a statement from another database: statement texts are '
		'not shown';
	RETURN QUERY SELECT * FROM haops_internal.statement_rows(false);
END
$$;
COMMENT ON FUNCTION haops_internal.statement_counters(boolean) IS
'rows of pg_stat_statements as JSON; none if it is not installed';

CREATE OR REPLACE FUNCTION haops_internal.needs_statements() RETURNS boolean
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	PERFORM FROM pg_extension WHERE extname = 'pg_stat_statements';
	IF NOT FOUND THEN
		RAISE WARNING 'extension pg_stat_statements is not installed in this database: no statements are shown'
			USING HINT =
				'Add pg_stat_statements to shared_preload_libraries, restart the server, and run CREATE EXTENSION '
				'pg_stat_statements.';
	END IF;
	RETURN true;
END
$$;
COMMENT ON FUNCTION haops_internal.needs_statements() IS 'true; warns if pg_stat_statements is not installed';
GRANT EXECUTE ON FUNCTION haops_internal.needs_statements() TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.slow_statements AS
	WITH counted AS (
		SELECT r.*, s.counters,
			coalesce(r.total_exec_time, 0) + coalesce(r.total_plan_time, 0) AS total_ms
		FROM haops_internal.statement_counters(true) AS s(counters)
		CROSS JOIN LATERAL pg_catalog.jsonb_to_record(s.counters) AS r(userid oid, dbid oid, toplevel boolean,
			queryid bigint, query text, calls bigint, rows bigint, total_exec_time double precision,
			total_plan_time double precision, max_exec_time double precision, stddev_exec_time double precision,
			shared_blks_hit bigint, shared_blks_read bigint, shared_blks_dirtied bigint, temp_blks_read bigint,
			temp_blks_written bigint, wal_bytes numeric, blk_read_time double precision,
			blk_write_time double precision, shared_blk_read_time double precision,
			shared_blk_write_time double precision, jit_generation_time double precision,
			jit_inlining_time double precision, jit_optimization_time double precision,
			jit_emission_time double precision, jit_deform_time double precision, stats_since timestamptz))
	SELECT d.datname AS database, c.userid::pg_catalog.regrole::text AS "user", c.queryid, c.toplevel, c.calls,
		c.total_ms, c.total_ms / nullif(c.calls, 0) AS mean_ms, c.max_exec_time AS max_ms,
		c.stddev_exec_time AS stddev_ms,
		100 * c.total_ms / nullif(sum(c.total_ms) FILTER (WHERE c.toplevel) OVER (), 0) AS share_percent,
		c.total_exec_time AS exec_ms, c.total_plan_time AS plan_ms, c.rows,
		c.shared_blks_hit AS blocks_hit, c.shared_blks_read AS blocks_read, c.shared_blks_dirtied AS blocks_dirtied,
		c.temp_blks_read + c.temp_blks_written AS temp_blocks, c.wal_bytes,
		coalesce(c.shared_blk_read_time, c.blk_read_time) + coalesce(c.shared_blk_write_time, c.blk_write_time) AS
			io_ms,
		c.jit_generation_time + c.jit_inlining_time + c.jit_optimization_time + c.jit_emission_time AS jit_ms,
		c.stats_since AS counted_since, c.query
	FROM counted c LEFT JOIN pg_catalog.pg_database d ON d.oid = c.dbid
	WHERE haops_internal.needs_statements()
	ORDER BY c.total_ms DESC;
COMMENT ON VIEW haops.slow_statements IS 'cost of each statement since its counters started, from pg_stat_statements';
COMMENT ON COLUMN haops.slow_statements.database IS 'name of the database; NULL: dropped';
COMMENT ON COLUMN haops.slow_statements."user" IS 'user who ran the statement; an OID if the role was dropped';
COMMENT ON COLUMN haops.slow_statements.queryid IS
'identifier of the statement; NULL: your role may not see statements of this user';
COMMENT ON COLUMN haops.slow_statements.toplevel IS 'false: run inside a function; NULL before pg_stat_statements 1.9';
COMMENT ON COLUMN haops.slow_statements.calls IS 'number of executions';
COMMENT ON COLUMN haops.slow_statements.total_ms IS 'total time for planning and execution, in ms';
COMMENT ON COLUMN haops.slow_statements.mean_ms IS 'average time of one execution, in ms';
COMMENT ON COLUMN haops.slow_statements.max_ms IS 'longest execution, in ms';
COMMENT ON COLUMN haops.slow_statements.stddev_ms IS 'standard deviation of the execution time, in ms';
COMMENT ON COLUMN haops.slow_statements.share_percent IS 'share of the total time of all top-level statements';
COMMENT ON COLUMN haops.slow_statements.exec_ms IS 'execution time, in ms';
COMMENT ON COLUMN haops.slow_statements.plan_ms IS
'planning time, in ms; 0 unless pg_stat_statements.track_planning is on';
COMMENT ON COLUMN haops.slow_statements.rows IS 'rows returned or changed';
COMMENT ON COLUMN haops.slow_statements.blocks_hit IS 'pages found in shared buffers';
COMMENT ON COLUMN haops.slow_statements.blocks_read IS 'pages read from the operating system';
COMMENT ON COLUMN haops.slow_statements.blocks_dirtied IS 'pages changed';
COMMENT ON COLUMN haops.slow_statements.temp_blocks IS 'pages of temporary files read and written';
COMMENT ON COLUMN haops.slow_statements.wal_bytes IS 'WAL written, in bytes';
COMMENT ON COLUMN haops.slow_statements.io_ms IS
'time for reading and writing pages, in ms; 0 unless track_io_timing is on';
COMMENT ON COLUMN haops.slow_statements.jit_ms IS
'time for JIT compilation, in ms; NULL before pg_stat_statements 1.10';
COMMENT ON COLUMN haops.slow_statements.counted_since IS 'start of the counters; NULL before pg_stat_statements 1.11';
COMMENT ON COLUMN haops.slow_statements.query IS 'normalized text of the statement';

CREATE TABLE IF NOT EXISTS haops_internal.statement_run (
	taken_at timestamptz NOT NULL, started_at timestamptz NOT NULL, evictions bigint, reset_at timestamptz);
COMMENT ON TABLE haops_internal.statement_run IS
'empty; workers and members of all versions lock it, so that the extension is not dropped under them';

GRANT SELECT ON haops.slow_statements, haops_internal.statement_run TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.statement_counters(boolean),
	haops_internal.statement_rows(boolean) TO pg_monitor, haops_operator;
-- history.sql: the source of all functions on the activity history; its gaps, and the history of sessions.

-- activity/pure/kind.h lists the labels and values of each kind. In sum_over, bit 0 is the id and bit n is label[n].
CREATE OR REPLACE FUNCTION haops_internal.history(kind text, "from" timestamptz, "to" timestamptz, sum_over integer DEFAULT 0,
	step_ms bigint DEFAULT 0, this_database boolean DEFAULT false,
	OUT id bigint, OUT label text[], OUT value bigint[], OUT query text, OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_history';
COMMENT ON FUNCTION haops_internal.history IS 'sums of the activity history, as far as the caller may see them';

CREATE OR REPLACE FUNCTION haops_internal.history_of(kind text, "from" timestamptz, "to" timestamptz, sum_over integer DEFAULT 0,
	step_ms bigint DEFAULT 0, ids bigint[] DEFAULT '{}',
	OUT id bigint, OUT label text[], OUT value bigint[], OUT query text, OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED ROWS 100
AS 'MODULE_PATHNAME', 'ha_api_history_of';
COMMENT ON FUNCTION haops_internal.history_of IS
'as haops_internal.history(), for some ids ({}: all), and without the cost of reading texts';

CREATE OR REPLACE FUNCTION haops_internal.history_texts("from" timestamptz, "to" timestamptz, ids bigint[],
	OUT id bigint, OUT query text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED ROWS 100
AS 'MODULE_PATHNAME', 'ha_api_history_texts';
COMMENT ON FUNCTION haops_internal.history_texts IS 'the recorded texts of statements, if the caller may see them';

CREATE OR REPLACE FUNCTION haops_internal.abridge(statement text, most integer) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_abridge';
COMMENT ON FUNCTION haops_internal.abridge IS
'a statement on one line of so many bytes, with its tables and conditions';

CREATE OR REPLACE FUNCTION haops_internal.with_statements(words text, at timestamptz) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_with_statements';
COMMENT ON FUNCTION haops_internal.with_statements IS
'replaces each "queryid=N" by that statement, if it was recorded within a day of that time and the caller may see it';

CREATE OR REPLACE FUNCTION haops_internal.history_member() RETURNS text
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_history_member';
COMMENT ON FUNCTION haops_internal.history_member() IS 'name of this server in the history';

CREATE OR REPLACE FUNCTION haops_internal.history_export(kind integer, after_ms bigint) RETURNS bytea
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_history_export';
COMMENT ON FUNCTION haops_internal.history_export IS 'what this server has recorded since then, for the leader';

CREATE OR REPLACE FUNCTION haops_internal.commit_history("from" timestamptz, "to" timestamptz, step interval,
	OUT database text, OUT member text, OUT since timestamptz, OUT over interval, OUT commits bigint)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT label[2], label[1], to_timestamp(id / 1000.0), value[1] * interval '1 ms', value[7]
	FROM haops_internal.history('databases', $1, $2, 0, greatest(1000 * extract(epoch FROM step), 1)::bigint)
$$;
COMMENT ON FUNCTION haops_internal.commit_history IS 'commits of each database and member, step by step';

-- The last two minutes of a member that answers may still be on their way.
CREATE OR REPLACE FUNCTION haops.history_gaps("from" timestamptz, "to" timestamptz,
	OUT member text, OUT since timestamptz, OUT until timestamptz, OUT missing text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH stored AS (
		SELECT label[1] AS member, to_timestamp(id / 1000.0) AS since,
			to_timestamp(greatest(id, value[10]) / 1000.0) AS until,
			to_timestamp(nullif(value[11], 0) / 1000.0) AS counted, to_timestamp(nullif(value[12], 0) / 1000.0) AS reset
		FROM haops_internal.history('load', $1, $2, 0, 1)),
	expected AS (
		SELECT CASE WHEN this_server THEN haops_internal.history_member() ELSE member END AS member,
			CASE WHEN NOT this_server THEN member NOT IN (SELECT member FROM haops.cluster WHERE last_seen < '10 s') END
				AS silent
		FROM haops_internal.data_members()),
	gap AS (
		SELECT member, lower(g) AS since, upper(g) AS until
		FROM (SELECT member, range_agg(tstzrange(since, until)) AS periods FROM stored GROUP BY 1) covered
		FULL JOIN expected USING (member),
		unnest(multirange(tstzrange($1, greatest($1, least($2, statement_timestamp())))) - coalesce(periods, '{}')) g
		WHERE silent OR lower(g) < statement_timestamp() - interval '2 min' OR upper(g) < upper(periods))
	SELECT *, 'everything' FROM gap
	UNION ALL
	SELECT s.member, s.counted, s.until, 'statements' FROM stored s
	JOIN gap g ON (g.member, g.since) = (s.member, s.until)
	WHERE s.counted < s.until
	UNION ALL
	SELECT member, reset, counted, 'statements before a reset' FROM stored WHERE reset < counted
	UNION ALL
	SELECT member, lower(g), upper(g), 'details of errors' FROM (
		SELECT label[1], range_agg(tstzrange(to_timestamp(id / 1000.0), to_timestamp(greatest(id, value[3]) / 1000.0),
			'[]'))
		FROM haops_internal.history_of('errors', $1, $2, 4 | 8 | 16 | 128 | 256, 1, '{0}') WHERE label[6] IS NULL
		GROUP BY 1) AS e (member, periods), unnest(periods) g
	ORDER BY 2, 1
$$;
COMMENT ON FUNCTION haops.history_gaps IS 'lists the parts of a period for which a server''s history is incomplete';

CREATE OR REPLACE FUNCTION haops.session_history("from" timestamptz DEFAULT statement_timestamp() - interval '1 hour',
	"to" timestamptz DEFAULT 'infinity', by text DEFAULT 'wait_event, statement, user, application, database, member',
	OUT load numeric, OUT seconds bigint, OUT share_percent numeric, OUT wait_event_type text, OUT wait_event text,
	OUT database text, OUT "user" text, OUT application text, OUT member text, OUT queryid bigint, OUT query text,
	OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	bits constant pg_catalog.jsonb := '{"statement": 1, "query": 1, "queryid": 1, "member": 2, "database": 4, "user": 8,
		"application": 16, "wait_event_type": 32, "wait_event": 96}';
	kept integer := 0;
	word pg_catalog.text;
BEGIN
	FOREACH word IN ARRAY array_remove(regexp_split_to_array(lower($3 COLLATE "C"), '[[:space:],"{}]+'), '') LOOP
		IF NOT bits ? word THEN
			RAISE invalid_parameter_value USING MESSAGE = format('cannot group sessions by "%s"', left(word, 63)),
				HINT = 'Use wait_event, wait_event_type, statement, user, application, database or member.';
		END IF;
		kept := kept | (bits ->> word)::integer;
	END LOOP;
	RETURN QUERY
	SELECT round(h.value[1] / p.seconds, 3), h.value[1], round(100.0 * h.value[1] / sum(h.value[1]) OVER (), 1),
		h.label[5], h.label[6], h.label[2], h.label[3], h.label[4], h.label[1],
		CASE h.value[2] WHEN 0 THEN nullif(h.id, 0) END, h.query, p.since, p.until
	FROM haops_internal.history('sessions', $1, $2, ~kept) h, (
		SELECT nullif(max(l.value[1]), 0)::numeric, min(l.since), max(l.until)
		FROM haops_internal.history('load', $1, $2) l) AS p (seconds, since, until)
	ORDER BY 2 DESC;
END
$$;
COMMENT ON FUNCTION haops.session_history IS
'shows the load of a period, as average active sessions, by wait event, statement, user, application and database';

GRANT EXECUTE ON FUNCTION haops_internal.history, haops_internal.history_of, haops_internal.history_texts,
	haops_internal.abridge, haops_internal.history_member, haops_internal.commit_history, haops.history_gaps,
	haops.session_history TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.history_export TO pg_monitor;
-- statement_history.sql: the costs of statements over any period.

CREATE OR REPLACE FUNCTION haops_internal.statement_costs("from" timestamptz, "to" timestamptz, by_member boolean,
	this_database boolean, OUT database text, OUT member text,
	OUT "user" text, OUT queryid bigint, OUT toplevel boolean, OUT calls bigint, OUT calls_per_s double precision,
	OUT total_ms double precision, OUT mean_ms double precision, OUT share_percent double precision, OUT rows bigint,
	OUT blocks_hit bigint, OUT blocks_read bigint, OUT blocks_dirtied bigint, OUT temp_blocks bigint,
	OUT wal_bytes numeric, OUT since timestamptz, OUT until timestamptz, OUT partial boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT label[2], label[1], label[3], id, label[4] = 't', value[1],
		value[1] / extract(epoch FROM until - since)::float8, ms, ms / nullif(value[1], 0),
		100 * ms / nullif(sum(ms) FILTER (WHERE label[4] = 't') OVER (), 0),
		value[3], value[4], value[5], value[6], value[7], value[8], since, until, value[9] > 0, query
	FROM (SELECT *, value[2]::float8 / 1e6 AS ms
		FROM haops_internal.history('statements', $1, $2,
			CASE WHEN this_database THEN 2 | 4 WHEN by_member THEN 0 ELSE 2 END, 0, this_database)) h
	ORDER BY ms DESC
$$;
COMMENT ON FUNCTION haops_internal.statement_costs IS 'source of haops.statement_activity() and statement_changes()';

CREATE OR REPLACE FUNCTION haops.statement_activity(over interval DEFAULT '1 hour',
	OUT "user" text, OUT queryid bigint, OUT toplevel boolean, OUT calls bigint, OUT calls_per_s double precision,
	OUT total_ms double precision, OUT mean_ms double precision, OUT share_percent double precision, OUT rows bigint,
	OUT blocks_hit bigint, OUT blocks_read bigint, OUT blocks_dirtied bigint, OUT temp_blocks bigint,
	OUT wal_bytes numeric, OUT since timestamptz, OUT until timestamptz, OUT partial boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT quote_ident("user"), queryid, toplevel, calls, calls_per_s, total_ms, mean_ms, share_percent, rows,
		blocks_hit, blocks_read, blocks_dirtied, temp_blocks, wal_bytes, since, until, partial, query
	FROM haops_internal.statement_costs(clock_timestamp() - over, 'infinity', false, true)
$$;
COMMENT ON FUNCTION haops.statement_activity(interval) IS
'shows the cost of this database''s statements during the last interval';

CREATE OR REPLACE FUNCTION haops.statement_activity("from" timestamptz, "to" timestamptz, OUT database text, OUT member text,
	OUT "user" text, OUT queryid bigint, OUT toplevel boolean, OUT calls bigint, OUT calls_per_s double precision,
	OUT total_ms double precision, OUT mean_ms double precision, OUT share_percent double precision, OUT rows bigint,
	OUT blocks_hit bigint, OUT blocks_read bigint, OUT blocks_dirtied bigint, OUT temp_blocks bigint,
	OUT wal_bytes numeric, OUT since timestamptz, OUT until timestamptz, OUT partial boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT * FROM haops_internal.statement_costs($1, $2, true, false)
$$;
COMMENT ON FUNCTION haops.statement_activity(timestamptz, timestamptz) IS
'shows the cost of the statements of all databases and members during a period';

-- The default baseline ends where the period's first stored interval begins, so that none counts twice.
CREATE OR REPLACE FUNCTION haops.statement_changes("from" timestamptz, "to" timestamptz, baseline_from timestamptz DEFAULT NULL,
	baseline_to timestamptz DEFAULT NULL, OUT database text, OUT "user" text, OUT queryid bigint, OUT calls bigint,
	OUT baseline_calls bigint, OUT mean_ms double precision, OUT baseline_mean_ms double precision,
	OUT slowdown double precision, OUT added_ms double precision, OUT partial boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH period AS (SELECT * FROM haops_internal.statement_costs($1, $2, false, false)),
	baseline AS MATERIALIZED (
		SELECT c.* FROM (SELECT min(since), max(until) - min(since) FROM period) AS p (since, length),
			coalesce(baseline_to, baseline_from + p.length, p.since) AS ends,
			haops_internal.statement_costs(coalesce(baseline_from, ends - p.length), ends, false, false) c)
	SELECT database, "user", queryid, p.calls, coalesce(b.calls, absent), p.mean_ms, b.mean_ms,
		p.mean_ms / nullif(b.mean_ms, 0), p.total_ms - p.calls * coalesce(b.mean_ms, absent),
		p.partial OR coalesce(b.partial, absent IS NULL), p.query
	FROM period p LEFT JOIN baseline b USING (database, "user", queryid, toplevel),
		(SELECT max(0) FROM baseline) AS z (absent) -- without any baseline nothing is known to be new
	WHERE toplevel ORDER BY 9 DESC, p.total_ms DESC
$$;
COMMENT ON FUNCTION haops.statement_changes IS
'ranks statements by the extra time that they took compared with a baseline, by default the preceding period';

-- Time spent waiting for locks is left to the rule lock_wait.
CREATE OR REPLACE VIEW haops_internal.recent_statement AS
	SELECT database, username, queryid, sum(calls)::bigint AS calls, sum(seconds) / sum(calls)::bigint AS mean_s
	FROM (SELECT label[2], label[3], id, value[1], value[2]::float8 / 1e9
		FROM haops_internal.history_of('statements', now() - interval '10 min', 'infinity', 2) WHERE label[4] = 't'
		UNION ALL
		SELECT label[2], label[3], id, 0, -value[1]
		FROM haops_internal.history_of('sessions', now() - interval '20 min', 'infinity', 2 | 16 | 64)
		WHERE label[5] = 'Lock') AS h (database, username, queryid, calls, seconds)
	GROUP BY queryid, database, username HAVING sum(calls) > 0;
COMMENT ON VIEW haops_internal.recent_statement IS 'mean time of the statements of the last ten minutes';

GRANT SELECT ON haops_internal.recent_statement TO pg_monitor;
GRANT EXECUTE ON FUNCTION haops_internal.statement_costs, haops.statement_activity(interval),
	haops.statement_activity(timestamptz, timestamptz), haops.statement_changes TO pg_monitor, haops_operator;
-- lock_history.sql: who blocked whom, as the sampler saw it.

CREATE OR REPLACE FUNCTION haops.lock_history("from" timestamptz, "to" timestamptz,
	OUT started_at timestamptz, OUT ended_at timestamptz, OUT lasted interval, OUT database text, OUT target text,
	OUT blocker_pid integer, OUT blocker_gid text, OUT blocker_username text, OUT blocker_application text,
	OUT blocker_client text, OUT blocker_state text, OUT blocker_query text, OUT lock_type text, OUT mode text,
	OUT username text, OUT application text, OUT query text, OUT waits bigint, OUT waits_total interval,
	OUT blocked integer, OUT member text, OUT blocking_id bigint)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT first, last, last - first, label[2], label[10], nullif(value[3], 0), label[6], label[3], label[4], label[5],
		label[7], label[8], label[9], label[11], label[12], label[13], label[14], greatest(value[4], 1),
		value[5] * interval '1 ms', value[6], label[1], id
	FROM haops_internal.history('locks', $1, $2), to_timestamp(value[1] / 1000.0) AS first,
		to_timestamp(value[2] / 1000.0) AS last
	WHERE first < $2 AND last >= $1
	ORDER BY first DESC
$$;
COMMENT ON FUNCTION haops.lock_history IS 'shows the rows of haops.lock_history for a period';

CREATE OR REPLACE VIEW haops.lock_history AS SELECT * FROM haops.lock_history('-infinity', 'infinity');
COMMENT ON VIEW haops.lock_history IS
'past lock waits of all databases and members: one row for each blocker and waiting statement, the newest first';
COMMENT ON COLUMN haops.lock_history.started_at IS 'start of the first wait';
COMMENT ON COLUMN haops.lock_history.ended_at IS 'last time that one of these sessions was seen waiting';
COMMENT ON COLUMN haops.lock_history.lasted IS 'time from started_at to ended_at';
COMMENT ON COLUMN haops.lock_history.database IS 'database of the blocker';
COMMENT ON COLUMN haops.lock_history.target IS
	'locked table (for a row lock, the row''s table), or another locked object';
COMMENT ON COLUMN haops.lock_history.blocker_pid IS 'process at the head of the chain; NULL: a prepared transaction';
COMMENT ON COLUMN haops.lock_history.blocker_gid IS 'identifier of the prepared transaction';
COMMENT ON COLUMN haops.lock_history.blocker_username IS 'user of the blocker';
COMMENT ON COLUMN haops.lock_history.blocker_application IS 'application_name of the blocker';
COMMENT ON COLUMN haops.lock_history.blocker_client IS 'client address of the blocker; local: a Unix socket';
COMMENT ON COLUMN haops.lock_history.blocker_state IS 'state of the blocker at the first wait';
COMMENT ON COLUMN haops.lock_history.blocker_query IS
'current or last statement of the blocker at that time, without constants; an earlier statement may have taken the '
'lock';
COMMENT ON COLUMN haops.lock_history.lock_type IS 'type of lock, as in haops.lock_waits';
COMMENT ON COLUMN haops.lock_history.mode IS 'lock mode that the blocker held';
COMMENT ON COLUMN haops.lock_history.username IS 'user of the waiting sessions';
COMMENT ON COLUMN haops.lock_history.application IS 'application_name of the waiting sessions';
COMMENT ON COLUMN haops.lock_history.query IS 'waiting statement, without constants';
COMMENT ON COLUMN haops.lock_history.waits IS 'number of waits that were seen';
COMMENT ON COLUMN haops.lock_history.waits_total IS 'total duration of these waits';
COMMENT ON COLUMN haops.lock_history.blocked IS
	'highest number of sessions that waited for this blocker at the same time';
COMMENT ON COLUMN haops.lock_history.member IS 'member on which the waits occurred';
COMMENT ON COLUMN haops.lock_history.blocking_id IS 'identifier shared by all rows of one blocking transaction';

CREATE OR REPLACE FUNCTION haops_internal.blockings(OUT pid integer, OUT gid text, OUT database text, OUT username text,
	OUT application text, OUT target text, OUT blocked integer, OUT first_wait timestamptz, OUT last_wait timestamptz,
	OUT waits_total interval)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 5
AS 'MODULE_PATHNAME', 'ha_api_blockings';
COMMENT ON FUNCTION haops_internal.blockings() IS 'the blockers of the lock history that still hold their lock';

GRANT SELECT ON haops.lock_history TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops.lock_history TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.blockings() TO pg_monitor;
-- error_history.sql: the errors that clients got.

CREATE OR REPLACE FUNCTION haops_internal.errors("from" timestamptz, "to" timestamptz,
	OUT first_at timestamptz, OUT last_at timestamptz, OUT errors bigint, OUT sqlstate text, OUT message text,
	OUT database text, OUT "user" text, OUT application text, OUT member text, OUT id bigint, OUT has_queryid boolean,
	OUT other_id bigint, OUT conflicts bigint)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT to_timestamp(value[2] / 1000.0), to_timestamp(value[3] / 1000.0), value[1], label[6], label[7], label[2],
		label[3], label[4], label[1], nullif(id, 0), value[4] = 0, label[8]::bigint,
		CASE WHEN label[6] IN ('40001', '40P01') AND label[8] IS NULL THEN value[5] ELSE 0 END
	FROM haops_internal.history_of('errors', $1, $2)
$$;
COMMENT ON FUNCTION haops_internal.errors IS
'the recorded errors without the texts of their statements; conflicts counts those that recovery has caused';

CREATE OR REPLACE FUNCTION haops.error_history("from" timestamptz DEFAULT statement_timestamp() - interval '1 hour',
	"to" timestamptz DEFAULT 'infinity', OUT errors bigint, OUT sqlstate text, OUT message text, OUT database text,
	OUT "user" text, OUT application text, OUT member text, OUT first_at timestamptz, OUT last_at timestamptz,
	OUT queryid bigint, OUT query text, OUT other_query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH error AS MATERIALIZED (SELECT * FROM haops_internal.errors($1, $2)),
	statement AS MATERIALIZED (
		SELECT t.* FROM (SELECT min(first_at), max(last_at) + interval '1 hour',
				array_agg(DISTINCT id) || array_agg(DISTINCT other_id) FROM error) AS p (since, until, ids),
			haops_internal.history_texts(since, until, ids) t)
	SELECT errors, sqlstate, message, database, "user", application, member, first_at, last_at,
		CASE WHEN has_queryid THEN e.id END, s.query, o.query
	FROM error e LEFT JOIN statement s ON s.id = e.id LEFT JOIN statement o ON o.id = e.other_id
	ORDER BY errors DESC, last_at DESC
$$;
COMMENT ON FUNCTION haops.error_history IS
'shows the errors that clients got on all members during a period, with their statements, the most frequent first';

GRANT EXECUTE ON FUNCTION haops_internal.errors, haops.error_history TO pg_monitor, haops_operator;
-- plan_history.sql: the recorded generic plans of statements, and the DDL that may have changed them.

-- DDL that names a table or an index of the plan may be an hour old, because a plan can be recorded that much later. It
-- is no cause if all was still well at the later time well_at.
CREATE OR REPLACE FUNCTION haops_internal.ddl_before(database text, well_at timestamptz, at timestamptz, steps text,
	OUT id bigint, OUT query text)
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT id, query FROM haops_internal.history('ddl', at - interval '1 hour', at + interval '1 min'),
		to_timestamp(CASE WHEN to_timestamp(value[3] / 1000.0) <= at THEN value[3] ELSE value[2] END / 1000.0) AS ran,
		LATERAL (SELECT EXISTS (SELECT FROM regexp_matches(steps, ' (?:using|on) "?([^"[:space:]]+)', 'g') AS name
			WHERE strpos(lower(query), lower(name[1])) > 0)) AS n (is_named)
	WHERE ran > well_at AND ran <= at
		AND (label[2] = database OR query ~* '^alter (system|database|role|user) ')
		AND (is_named OR ran > at - interval '3 min')
	ORDER BY is_named DESC, ran > at - interval '3 min' DESC, query ~* '^analy[sz]e', ran DESC LIMIT 1
$$;
COMMENT ON FUNCTION haops_internal.ddl_before IS 'the DDL that is likeliest to have changed a plan with these steps';

-- A change of the join order alone leaves the set of steps as it was.
CREATE OR REPLACE FUNCTION haops_internal.steps_beyond(steps text, other text) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(string_agg(step, ', ' ORDER BY n) FILTER (WHERE step <> ALL (string_to_array(other, chr(10)))),
		string_agg(step, ', ' ORDER BY n))
	FROM string_to_table(steps, chr(10)) WITH ORDINALITY AS s (step, n)
$$;
COMMENT ON FUNCTION haops_internal.steps_beyond IS 'the steps of a plan that another one lacks; all if it lacks none';

-- An unchanged plan is stored again each day, and by each member. Such rows are joined here, and the last one is shown.
CREATE OR REPLACE FUNCTION haops_internal.plans("from" timestamptz, "to" timestamptz, ids bigint[],
	OUT database text, OUT "user" text, OUT queryid bigint, OUT member text, OUT since timestamptz,
	OUT until timestamptz, OUT is_change boolean, OUT plan text, OUT steps text, OUT steps_before text,
	OUT advice text, OUT note text, OUT analyzed_at timestamptz, OUT before_at timestamptz)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	WITH stored AS (
		SELECT label[2] AS database, label[3] AS "user", id, label, value, to_timestamp(value[1] / 1000.0) AS at,
			label[6] IS DISTINCT FROM lag(label[6]) OVER (PARTITION BY label[2], label[3], id ORDER BY value[1])
				AS differs
		FROM haops_internal.history_of('plans', $1 - interval '2 days', $2, ids => ids)),
	numbered AS (
		SELECT *, count(*) FILTER (WHERE differs) OVER (PARTITION BY database, "user", id ORDER BY at) AS number
		FROM stored),
	shape AS (
		SELECT DISTINCT ON (database, "user", id, number) database, "user", id, number, label,
			min(at) OVER w AS since, at AS last_at, min(value[2]) OVER w AS analyzed_ms
		FROM numbered WINDOW w AS (PARTITION BY database, "user", id, number)
		ORDER BY database, "user", id, number, at DESC),
	listed AS (
		SELECT *, lead(since) OVER w AS until, lag(label[8]) OVER w AS steps_before,
			lag(last_at) OVER w AS before_at
		FROM shape WINDOW w AS (PARTITION BY database, "user", id ORDER BY number))
	SELECT database, "user", id, label[1], since, until, number > 1, label[7], label[8], steps_before, label[9],
		label[10], to_timestamp(nullif(analyzed_ms, 0) / 1000.0), before_at
	FROM listed WHERE since < $2 AND coalesce(until, last_at + interval '2 days') > $1
$$;
COMMENT ON FUNCTION haops_internal.plans IS 'source of haops.plan_history(), for these statements; {}: for all';

CREATE OR REPLACE FUNCTION haops.plan_history("from" timestamptz DEFAULT statement_timestamp() - interval '1 day',
	"to" timestamptz DEFAULT 'infinity', OUT database text, OUT "user" text, OUT queryid bigint, OUT member text,
	OUT since timestamptz, OUT until timestamptz, OUT changed boolean, OUT old_steps text, OUT new_steps text,
	OUT ddl text, OUT advice text, OUT plan text, OUT note text, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH plan AS MATERIALIZED (SELECT * FROM haops_internal.plans($1, $2, '{}'))
	SELECT database, "user", queryid, member, since, until, is_change,
		haops_internal.steps_beyond(steps_before, steps),
		CASE WHEN is_change THEN haops_internal.steps_beyond(steps, steps_before) END,
		CASE WHEN is_change
			THEN (haops_internal.ddl_before(database, before_at, since, concat_ws(' ', steps, steps_before))).query END,
		advice, plan, note, t.query
	FROM plan LEFT JOIN haops_internal.history_texts((SELECT min(since) FROM plan), $2,
		ARRAY(SELECT queryid FROM plan)) t ON t.id = queryid
	ORDER BY since DESC, queryid
$$;
COMMENT ON FUNCTION haops.plan_history IS
'shows the generic plans that the costliest statements had during a period, with what has changed, the newest first';

GRANT EXECUTE ON FUNCTION haops_internal.ddl_before, haops_internal.steps_beyond, haops_internal.plans,
	haops.plan_history TO pg_monitor, haops_operator;
-- growth.sql: who held the connections, and which tables grew.

CREATE OR REPLACE FUNCTION haops.connection_history("from" timestamptz DEFAULT statement_timestamp() - interval '1 hour',
	"to" timestamptz DEFAULT 'infinity', OUT peak bigint, OUT mean numeric, OUT active numeric,
	OUT idle_in_transaction numeric, OUT application text, OUT "user" text, OUT database text, OUT member text,
	OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH counted AS MATERIALIZED (SELECT * FROM haops_internal.history_of('connections', $1, $2))
	SELECT c.value[2], round(c.value[1] / seconds, 1), round(c.value[3] / seconds, 1), round(c.value[4] / seconds, 1),
		c.label[4], c.label[3], c.label[2], c.label[1], c.since, c.until
	FROM counted c, CAST(extract(epoch FROM c.until - c.since) AS numeric) AS seconds
	ORDER BY 1 DESC, 2 DESC
$$;
COMMENT ON FUNCTION haops.connection_history IS
'shows the highest and the average number of connections of each application during a period';

CREATE OR REPLACE FUNCTION haops.table_growth("from" timestamptz DEFAULT statement_timestamp() - interval '1 day',
	"to" timestamptz DEFAULT 'infinity', OUT database text, OUT schema text, OUT "table" text, OUT growth_bytes bigint,
	OUT bytes_before bigint, OUT bytes bigint, OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT label[2], label[3], label[4], value[4] - value[2], value[2], value[4], to_timestamp(value[1] / 1000.0),
		to_timestamp(value[3] / 1000.0)
	FROM haops_internal.history_of('tables', $1, $2, 2)
	ORDER BY 4 DESC, 6 DESC
$$;
COMMENT ON FUNCTION haops.table_growth IS
'shows by how much the largest tables of all databases grew during a period, with their indexes and partitions';

GRANT EXECUTE ON FUNCTION haops.connection_history, haops.table_growth TO pg_monitor, haops_operator;
-- explain.sql: plans of the statements of pg_stat_statements. The statements are never executed.

-- The format of numbers in the output does not depend on the session. Planning uses the settings of the session.
CREATE OR REPLACE FUNCTION haops.explain(queryid bigint,
	OUT "user" text, OUT database text, OUT state text, OUT plan text, OUT note text, OUT search_path text,
	OUT query text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE COST 1000000 ROWS 1
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_explain';
COMMENT ON FUNCTION haops.explain(bigint) IS
'shows the generic plan of a statement of pg_stat_statements, without executing it';

CREATE OR REPLACE FUNCTION haops.explain_findings(queryid bigint,
	OUT "user" text, OUT finding text, OUT severity text, OUT node text, OUT object text, OUT figure text,
	OUT advice text, OUT statement text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE COST 1000000 ROWS 5
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_explain_findings';
COMMENT ON FUNCTION haops.explain_findings(bigint) IS
'shows problems in the plans of a statement: sequential scans, missing indexes, spills to disk';

GRANT EXECUTE ON FUNCTION haops.explain(bigint), haops.explain_findings(bigint) TO pg_monitor, haops_operator;
-- tables.sql: sizes and statistics of tables, read without opening or locking them.

CREATE OR REPLACE FUNCTION haops_internal.table_sizes(
	OUT relation oid, OUT table_bytes bigint, OUT toast_bytes bigint, OUT index_bytes bigint, OUT indexes integer)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 10000
AS 'MODULE_PATHNAME', 'ha_api_table_sizes';
COMMENT ON FUNCTION haops_internal.table_sizes() IS 'source of the sizes in haops.table_stats';

CREATE OR REPLACE VIEW haops.table_stats AS
	SELECT n.nspname AS schema, c.relname AS "table", c.oid AS relation,
		s.table_bytes + coalesce(s.toast_bytes, 0) + s.index_bytes AS total_bytes,
		s.table_bytes, s.toast_bytes, s.index_bytes, s.indexes,
		nullif(c.reltuples, -1)::bigint AS rows_estimated,
		CASE WHEN k.counted THEN pg_catalog.pg_stat_get_live_tuples(c.oid) END AS live_rows,
		CASE WHEN k.counted THEN pg_catalog.pg_stat_get_dead_tuples(c.oid) END AS dead_rows,
		pg_catalog.pg_stat_get_mod_since_analyze(c.oid) AS changed_since_analyze,
		pg_catalog.pg_stat_get_ins_since_vacuum(c.oid) AS inserted_since_vacuum,
		pg_catalog.pg_stat_get_numscans(c.oid) AS sequential_scans,
		pg_catalog.pg_stat_get_tuples_returned(c.oid) AS sequential_rows,
		pg_catalog.pg_stat_get_tuples_inserted(c.oid) AS inserted,
		pg_catalog.pg_stat_get_tuples_updated(c.oid) AS updated,
		pg_catalog.pg_stat_get_tuples_hot_updated(c.oid) AS hot_updated,
		pg_catalog.pg_stat_get_tuples_deleted(c.oid) AS deleted,
		greatest(pg_catalog.pg_stat_get_last_vacuum_time(c.oid),
			pg_catalog.pg_stat_get_last_autovacuum_time(c.oid)) AS last_vacuum,
		greatest(pg_catalog.pg_stat_get_last_analyze_time(c.oid),
			pg_catalog.pg_stat_get_last_autoanalyze_time(c.oid)) AS last_analyze
	FROM pg_catalog.pg_class c
	JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
	JOIN haops_internal.table_sizes() s ON s.relation = c.oid
	CROSS JOIN LATERAL (SELECT c.reltuples <= 1.01 * pg_catalog.pg_stat_get_tuples_inserted(c.oid) -- see vacuum.sql
		OR pg_catalog.pg_stat_get_vacuum_count(c.oid) + pg_catalog.pg_stat_get_autovacuum_count(c.oid)
			+ pg_catalog.pg_stat_get_analyze_count(c.oid) + pg_catalog.pg_stat_get_autoanalyze_count(c.oid) > 0)
		AS k (counted)
	WHERE n.nspname NOT IN ('information_schema', 'haops', 'haops_internal') AND n.nspname !~ '^pg_'
		OR c.oid = 'pg_catalog.pg_largeobject'::regclass AND s.table_bytes > 0
	ORDER BY total_bytes DESC NULLS LAST;
COMMENT ON VIEW haops.table_stats IS 'size and activity of each table and materialized view, without waiting for locks';
COMMENT ON COLUMN haops.table_stats.schema IS 'schema of the table';
COMMENT ON COLUMN haops.table_stats."table" IS 'name of the table';
COMMENT ON COLUMN haops.table_stats.relation IS 'OID of the table';
COMMENT ON COLUMN haops.table_stats.total_bytes IS 'size of the table with TOAST and indexes';
COMMENT ON COLUMN haops.table_stats.table_bytes IS 'size of the table alone';
COMMENT ON COLUMN haops.table_stats.toast_bytes IS 'size of the TOAST table with its index; NULL: there is none';
COMMENT ON COLUMN haops.table_stats.index_bytes IS 'size of all indexes';
COMMENT ON COLUMN haops.table_stats.indexes IS 'number of indexes';
COMMENT ON COLUMN haops.table_stats.rows_estimated IS 'rows estimated by the planner; NULL: never vacuumed or analyzed';
COMMENT ON COLUMN haops.table_stats.live_rows IS 'rows according to the statistics; NULL: the statistics were lost';
COMMENT ON COLUMN haops.table_stats.dead_rows IS
	'dead rows according to the statistics; NULL: the statistics were lost';
COMMENT ON COLUMN haops.table_stats.changed_since_analyze IS 'rows changed since the last ANALYZE';
COMMENT ON COLUMN haops.table_stats.inserted_since_vacuum IS 'rows inserted since the last VACUUM';
COMMENT ON COLUMN haops.table_stats.sequential_scans IS 'number of sequential scans';
COMMENT ON COLUMN haops.table_stats.sequential_rows IS 'rows read by sequential scans';
COMMENT ON COLUMN haops.table_stats.inserted IS 'rows inserted';
COMMENT ON COLUMN haops.table_stats.updated IS 'rows updated';
COMMENT ON COLUMN haops.table_stats.hot_updated IS 'rows updated without new index entries';
COMMENT ON COLUMN haops.table_stats.deleted IS 'rows deleted';
COMMENT ON COLUMN haops.table_stats.last_vacuum IS 'last VACUUM, manual or automatic, other than FULL';
COMMENT ON COLUMN haops.table_stats.last_analyze IS 'last ANALYZE, manual or automatic';

GRANT SELECT ON haops.table_stats TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.table_sizes() TO pg_monitor, haops_operator;
-- health.sql: transaction ages, connections, checkpoints and disk space of this server. No view waits for a
-- lock.

CREATE OR REPLACE FUNCTION haops_internal.filesystems(
	OUT place text, OUT name text, OUT path text, OUT total_bytes bigint, OUT free_bytes bigint, OUT filesystem bigint)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 3
AS 'MODULE_PATHNAME', 'ha_api_filesystems';
COMMENT ON FUNCTION haops_internal.filesystems() IS 'source of haops.disk_space';

-- Roles that may not read the configuration files see only that a restart is pending.
CREATE OR REPLACE FUNCTION haops_internal.file_settings(
	OUT seqno integer, OUT name text, OUT setting text, OUT sourcefile text, OUT sourceline integer, OUT error text)
RETURNS SETOF record
LANGUAGE plpgsql VOLATILE PARALLEL RESTRICTED ROWS 50
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF pg_catalog.has_function_privilege('pg_catalog.pg_show_all_file_settings()', 'EXECUTE') THEN
		RETURN QUERY SELECT f.seqno, f.name, f.setting, f.sourcefile, f.sourceline, f.error
			FROM pg_show_all_file_settings() f;
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.file_settings() IS 'rows of pg_file_settings; none for roles that may not read it';

-- PostgreSQL 17 has a separate view for checkpoints; 18 has more counters.
CREATE OR REPLACE FUNCTION haops_internal.checkpoint_counters(
	OUT timed bigint, OUT requested bigint, OUT done bigint, OUT restartpoints bigint, OUT write_s double precision,
	OUT sync_s double precision, OUT buffers_written bigint, OUT buffers_by_backends bigint, OUT since timestamptz)
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	version integer := current_setting('server_version_num')::integer;
BEGIN
	EXECUTE CASE WHEN version < 170000 THEN
		'SELECT checkpoints_timed, checkpoints_req, NULL::bigint, NULL::bigint, checkpoint_write_time / 1000,
			checkpoint_sync_time / 1000, buffers_checkpoint, buffers_backend, stats_reset FROM pg_stat_bgwriter'
	ELSE
		format('SELECT num_timed, num_requested, %s, restartpoints_done, write_time / 1000, sync_time / 1000,
			buffers_written, NULL::bigint, stats_reset FROM pg_stat_checkpointer',
			CASE WHEN version >= 180000 THEN 'num_done' ELSE 'NULL::bigint' END)
	END INTO timed, requested, done, restartpoints, write_s, sync_s, buffers_written, buffers_by_backends, since;
END
$$;
COMMENT ON FUNCTION haops_internal.checkpoint_counters() IS 'source of haops.checkpoints';

CREATE OR REPLACE VIEW haops.wraparound AS
	SELECT d.datname AS database, d.datallowconn AS allows_connections, age(d.datfrozenxid) AS xid_age,
		mxid_age(d.datminmxid) AS mxid_age,
		round(100.0 * age(d.datfrozenxid) / (2147483648.0 - 3000000), 2) AS xid_percent,
		round(100.0 * mxid_age(d.datminmxid) / (2147483648.0 - 3000000), 2) AS mxid_percent,
		round(100.0 * age(d.datfrozenxid) / current_setting('autovacuum_freeze_max_age')::numeric, 1)
			AS forced_vacuum_percent
	FROM pg_catalog.pg_database d
	WHERE d.datconnlimit <> -2		-- a DROP DATABASE was cut off: it is never vacuumed, and holds nothing back
	ORDER BY xid_age DESC, database;
COMMENT ON VIEW haops.wraparound IS
'transaction ID and multixact age of each database; at 100 percent the server refuses writes';
COMMENT ON COLUMN haops.wraparound.database IS 'name of the database';
COMMENT ON COLUMN haops.wraparound.allows_connections IS 'false: only autovacuum can vacuum this database';
COMMENT ON COLUMN haops.wraparound.xid_age IS 'age of the oldest transaction ID that is not frozen';
COMMENT ON COLUMN haops.wraparound.mxid_age IS 'age of the oldest multixact';
COMMENT ON COLUMN haops.wraparound.xid_percent IS
'share of the transaction IDs used before the server refuses new ones';
COMMENT ON COLUMN haops.wraparound.mxid_percent IS 'share of the multixacts used before the server refuses new ones';
COMMENT ON COLUMN haops.wraparound.forced_vacuum_percent IS
'age as a percentage of autovacuum_freeze_max_age; above 100, tables are vacuumed even if autovacuum is off';

CREATE OR REPLACE VIEW haops.table_age AS
	SELECT n.nspname AS schema, c.relname AS "table", c.oid AS relation,
		greatest(age(c.relfrozenxid), age(t.relfrozenxid)) AS xid_age,
		greatest(mxid_age(c.relminmxid), mxid_age(t.relminmxid)) AS mxid_age,
		coalesce(age(t.relfrozenxid) > age(c.relfrozenxid), false) AS toast_is_older,
		round(100.0 * greatest(age(c.relfrozenxid), age(t.relfrozenxid))
			/ current_setting('autovacuum_freeze_max_age')::numeric, 1) AS forced_vacuum_percent
	FROM pg_catalog.pg_class c
	JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
	LEFT JOIN pg_catalog.pg_class t ON t.oid = c.reltoastrelid AND t.relfrozenxid <> '0'
	WHERE c.relkind IN ('r', 'm') AND c.relfrozenxid <> '0' ORDER BY xid_age DESC;
COMMENT ON VIEW haops.table_age IS
'transaction ID and multixact age of each table with its TOAST table, system catalogs included';
COMMENT ON COLUMN haops.table_age.schema IS 'schema of the table';
COMMENT ON COLUMN haops.table_age."table" IS 'name of the table';
COMMENT ON COLUMN haops.table_age.relation IS 'OID of the table';
COMMENT ON COLUMN haops.table_age.xid_age IS
'age of the oldest transaction ID that is not frozen, in the table or its TOAST table';
COMMENT ON COLUMN haops.table_age.mxid_age IS 'age of the oldest multixact';
COMMENT ON COLUMN haops.table_age.toast_is_older IS 'whether the TOAST table has the higher age';
COMMENT ON COLUMN haops.table_age.forced_vacuum_percent IS 'age as a percentage of autovacuum_freeze_max_age';

CREATE OR REPLACE FUNCTION haops_internal.needs_monitor() RETURNS boolean
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF current_user = 'haops_alerts' AND NOT pg_has_role('pg_read_all_stats', 'USAGE') THEN
		RAISE 'role haops_alerts cannot see the sessions of other roles: run GRANT pg_read_all_stats TO pg_monitor';
	ELSIF NOT pg_has_role('pg_read_all_stats', 'USAGE') THEN
		RAISE WARNING 'the current role cannot see the sessions of other roles: the result is incomplete'
			USING HINT = 'Grant pg_monitor to this role.';
	END IF;
	RETURN true;
END
$$;
COMMENT ON FUNCTION haops_internal.needs_monitor() IS
'true; warns if the caller sees only its own sessions, and raises an error in an alert rule';
GRANT EXECUTE ON FUNCTION haops_internal.needs_monitor() TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.horizon_ignores() RETURNS SETOF integer
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 10
AS 'MODULE_PATHNAME', 'ha_api_horizon_ignores';
COMMENT ON FUNCTION haops_internal.horizon_ignores() IS
'processes whose snapshot keeps no rows: a VACUUM, also one that waits for its lock, and logical decoding';
GRANT EXECUTE ON FUNCTION haops_internal.horizon_ignores() TO pg_monitor, haops_operator;

-- A transaction that has written, in whatever database, enters every snapshot and the feedback of standbys. A WAL
-- sender that has a database serves no standby, and counts like a session. A snapshot counts only in its database.
-- A lost slot still shows its xmin, which counts no more (157_remedies.pl).
CREATE OR REPLACE VIEW haops_internal.horizon AS
	WITH passed AS MATERIALIZED (
		SELECT backend_xmin AS xid FROM pg_catalog.pg_stat_activity WHERE pid <> pg_backend_pid()
			AND (datname = current_database() OR backend_type = 'walsender' AND datid IS NULL)
			AND pid NOT IN (SELECT haops_internal.horizon_ignores())
		UNION ALL SELECT xmin FROM pg_catalog.pg_replication_slots WHERE wal_status IS DISTINCT FROM 'lost')
	SELECT h.kind, h.pid, h.name, h.database, h.username, h.application, h.client, h.state, h.xmin,
		age(h.xmin) AS xid_age, h.since, h.keeps,
		h.keeps = 'rows' AND age(h.xmin) = max(age(h.xmin)) OVER (PARTITION BY h.keeps) AS is_oldest,
		r.statement AS remedy, haops_internal.msg(r.note) AS remedy_note
	FROM (
		SELECT CASE WHEN a.backend_type = 'walsender' AND a.datid IS NULL THEN 'standby' ELSE 'session' END AS kind,
			a.pid, NULL::text AS name, a.datname::text AS database, a.usename::text AS username,
			a.application_name AS application,
			host(a.client_addr) AS client, a.state, x.xmin,
			coalesce(a.xact_start, a.backend_start) AS since, a.backend_type AS holder, a.wait_event,
			CASE WHEN a.state LIKE 'idle in%' AND a.backend_xid IS NOT NULL
				AND row_number() OVER (ORDER BY a.state LIKE 'idle in%' DESC, age(a.backend_xid) DESC NULLS LAST) <= 20
				THEN clock_timestamp() - a.state_change END AS idle, x.keeps
		FROM pg_catalog.pg_stat_activity a,
			LATERAL (SELECT CASE WHEN a.backend_xmin IS NULL OR age(a.backend_xid) > age(a.backend_xmin)
				THEN a.backend_xid ELSE a.backend_xmin END) AS o (oldest),
			LATERAL (SELECT CASE WHEN (a.datname <> current_database()) IS NOT TRUE THEN oldest
				WHEN a.backend_xid IN (TABLE passed) THEN a.backend_xid END) AS k (here),
			LATERAL (VALUES (here, 'rows'), (nullif(oldest, here), 'rows of another database')) AS x (xmin, keeps)
		WHERE x.xmin IS NOT NULL AND a.pid <> pg_backend_pid()
			AND coalesce(a.leader_pid, a.pid) NOT IN (SELECT haops_internal.horizon_ignores())
		UNION ALL
		SELECT 'prepared transaction', NULL, haops_internal.readable(p.gid), p.database, p.owner,
			NULL, NULL, 'prepared', p.transaction,
			p.prepared, 'prepared transaction', NULL, NULL,
			CASE WHEN p.database <> current_database() AND (p.transaction IN (TABLE passed)) IS NOT TRUE
				THEN 'rows of another database' ELSE 'rows' END
		FROM pg_catalog.pg_prepared_xacts p
		UNION ALL
		SELECT 'slot', s.active_pid, s.slot_name, s.database, NULL, NULL, NULL,
			CASE WHEN s.active THEN 'active' ELSE 'inactive' END, x.xmin, NULL,
			CASE WHEN s.slot_name = 'pg_haops' THEN 'own ' ELSE '' END || s.slot_type || ' slot', NULL, NULL, x.keeps
		FROM pg_catalog.pg_replication_slots s,
			LATERAL (VALUES (s.xmin, 'rows'), (s.catalog_xmin, 'catalogs')) AS x (xmin, keeps)
		WHERE x.xmin IS NOT NULL AND s.wal_status IS DISTINCT FROM 'lost') AS h
	CROSS JOIN LATERAL haops_internal.remedy(h.holder, h.pid, h.name, h.state, h.wait_event, h.idle) AS r
	WHERE haops_internal.needs_monitor()
	ORDER BY h.keeps <> 'rows', age(h.xmin) DESC, h.since;
COMMENT ON VIEW haops_internal.horizon IS 'source of haops.horizon';
GRANT SELECT ON haops_internal.horizon TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.horizon AS
	SELECT kind, pid, name, database, username, application, client, state, xmin, xid_age, since, keeps, is_oldest,
		remedy, haops_internal.format_message(remedy_note) AS remedy_note
	FROM haops_internal.horizon;
COMMENT ON VIEW haops.horizon IS
'sessions, prepared transactions, slots and standbys that keep VACUUM from removing dead rows';
COMMENT ON COLUMN haops.horizon.kind IS
'session, standby (with hot_standby_feedback and no slot), prepared transaction or slot';
COMMENT ON COLUMN haops.horizon.pid IS 'process of the session, or the one that uses the slot';
COMMENT ON COLUMN haops.horizon.name IS 'name of the prepared transaction or the slot';
COMMENT ON COLUMN haops.horizon.database IS 'database; NULL: a slot or a standby that affects all databases';
COMMENT ON COLUMN haops.horizon.username IS 'user of the session, or owner of the prepared transaction';
COMMENT ON COLUMN haops.horizon.application IS 'application_name of the session or the standby';
COMMENT ON COLUMN haops.horizon.client IS 'client address of the session';
COMMENT ON COLUMN haops.horizon.state IS 'state of the session; active or inactive for a slot';
COMMENT ON COLUMN haops.horizon.xmin IS 'oldest transaction whose rows are kept';
COMMENT ON COLUMN haops.horizon.xid_age IS 'age of xmin in transactions';
COMMENT ON COLUMN haops.horizon.since IS 'start time; NULL: not known';
COMMENT ON COLUMN haops.horizon.keeps IS
'which dead rows are kept. rows: those of this database; rows of another database; catalogs: only those of system '
'catalogs';
COMMENT ON COLUMN haops.horizon.is_oldest IS 'whether this entry is what limits VACUUM in the current database';
COMMENT ON COLUMN haops.horizon.remedy IS 'statement that terminates the session; NULL: see remedy_note';
COMMENT ON COLUMN haops.horizon.remedy_note IS
	'what to do, or what to check before you terminate the session or drop the slot';

CREATE OR REPLACE VIEW haops.long_transactions AS
	SELECT a.pid, NULL::text AS gid, a.datname::text AS database, a.usename::text AS username,
		a.application_name AS application, host(a.client_addr) AS client, a.state,
		clock_timestamp() - a.xact_start AS xact_age, clock_timestamp() - a.state_change AS state_age,
		a.backend_xid IS NOT NULL AS has_written,
		(a.backend_xid IS NOT NULL OR a.backend_xmin IS NOT NULL)
			AND coalesce(a.leader_pid, a.pid) NOT IN (SELECT haops_internal.horizon_ignores()) AS holds_horizon,
		haops_internal.readable(a.query) AS query
	FROM pg_catalog.pg_stat_activity a
	WHERE a.xact_start IS NOT NULL AND a.usesysid IS NOT NULL -- a worker's type is a name of its own
		AND a.backend_type !~ '^(walsender|autovacuum|parallel worker|pg_haops)'
		AND a.pid <> pg_backend_pid() AND haops_internal.needs_monitor()
	UNION ALL
	SELECT NULL, haops_internal.readable(p.gid), p.database::text, p.owner::text,
		NULL, NULL, 'prepared', clock_timestamp() - p.prepared,
		clock_timestamp() - p.prepared, true, true, NULL
	FROM pg_catalog.pg_prepared_xacts p
	ORDER BY xact_age DESC;
COMMENT ON VIEW haops.long_transactions IS
'open transactions, prepared ones included, with their age and whether they hold back VACUUM';
COMMENT ON COLUMN haops.long_transactions.pid IS 'process of the session; NULL: a prepared transaction';
COMMENT ON COLUMN haops.long_transactions.gid IS 'identifier of a prepared transaction';
COMMENT ON COLUMN haops.long_transactions.database IS 'database of the transaction';
COMMENT ON COLUMN haops.long_transactions.username IS 'user of the session, or owner of the prepared transaction';
COMMENT ON COLUMN haops.long_transactions.application IS 'application_name of the session';
COMMENT ON COLUMN haops.long_transactions.client IS 'client address of the session';
COMMENT ON COLUMN haops.long_transactions.state IS 'state of the session';
COMMENT ON COLUMN haops.long_transactions.xact_age IS 'time since the transaction started';
COMMENT ON COLUMN haops.long_transactions.state_age IS 'time since the session entered this state';
COMMENT ON COLUMN haops.long_transactions.has_written IS
'whether the transaction has a transaction ID: it may hold row locks';
COMMENT ON COLUMN haops.long_transactions.holds_horizon IS
'whether the transaction keeps VACUUM from removing dead rows';
COMMENT ON COLUMN haops.long_transactions.query IS 'current statement, or the last one if the session is idle';

CREATE OR REPLACE FUNCTION haops_internal.connections_taken() RETURNS integer
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_connections_taken';
COMMENT ON FUNCTION haops_internal.connections_taken() IS 'how many of max_connections are taken, by logins too';
GRANT EXECUTE ON FUNCTION haops_internal.connections_taken() TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.connections_of(id oid, is_role boolean) RETURNS integer
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_connections_of';
COMMENT ON FUNCTION haops_internal.connections_of(oid, boolean) IS
'what PostgreSQL counts against the CONNECTION LIMIT of a role or a database, logins too';
GRANT EXECUTE ON FUNCTION haops_internal.connections_of(oid, boolean) TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.connections AS
	WITH kept AS (
		SELECT current_setting('max_connections')::integer AS total,
			current_setting('superuser_reserved_connections')::integer
			+ coalesce(current_setting('reserved_connections', true), '0')::integer AS kept),
	-- A member keeps three more for the others (cluster/server/admission.c).
	usable AS (
		SELECT total - kept - CASE WHEN current_setting('pg_haops.cluster_id', true) <> '' AND total > 4 * (kept + 3)
			THEN 3 ELSE 0 END AS usable, haops_internal.connections_taken() AS taken FROM kept),
	client AS MATERIALIZED (
		SELECT a.datid, a.usesysid, a.state FROM pg_catalog.pg_stat_activity a
		WHERE a.backend_type = 'client backend' AND haops_internal.needs_monitor())
	SELECT 'server' AS scope, NULL::text AS name, u.taken AS used, u.usable AS "limit",
		round(100.0 * u.taken / nullif(u.usable, 0), 1) AS percent,
		count(*) FILTER (WHERE c.state = 'active')::integer AS active,
		count(*) FILTER (WHERE c.state = 'idle')::integer AS idle,
		count(*) FILTER (WHERE c.state LIKE 'idle in transaction%')::integer AS idle_in_transaction,
		greatest(u.taken - count(c.*), 0)::integer AS logging_in
	FROM usable u LEFT JOIN client c ON true GROUP BY u.usable, u.taken
	UNION ALL
	SELECT scope, name, used, most, round(100.0 * used / nullif(most, 0), 1), active, idle, in_transaction, NULL
	FROM (
		SELECT o.scope, o.name, o.most, CASE WHEN o.most IS NULL THEN count(c.id)::integer
				ELSE haops_internal.connections_of(o.id, o.scope = 'role') END AS used,
			count(*) FILTER (WHERE c.state = 'active')::integer AS active,
			count(*) FILTER (WHERE c.state = 'idle')::integer AS idle,
			count(*) FILTER (WHERE c.state LIKE 'idle in transaction%')::integer AS in_transaction
		FROM (SELECT 'database', oid, datname, nullif(datconnlimit, -1) FROM pg_catalog.pg_database
			UNION ALL SELECT 'role', oid, rolname, CASE WHEN NOT rolsuper THEN nullif(rolconnlimit, -1) END
			FROM pg_catalog.pg_roles) AS o (scope, id, name, most) -- none holds for superusers
		LEFT JOIN (SELECT 'database', datid, state FROM client UNION ALL SELECT 'role', usesysid, state FROM client)
			AS c (scope, id, state) USING (scope, id)
		GROUP BY o.scope, o.id, o.name, o.most HAVING count(c.id) > 0 OR o.most >= 0 ORDER BY o.scope, o.name) l;
COMMENT ON VIEW haops.connections IS
'client connections compared with the limits of the server, of each database and of each role';
COMMENT ON COLUMN haops.connections.scope IS 'server, database or role';
COMMENT ON COLUMN haops.connections.name IS 'name of the database or role; NULL: the server';
COMMENT ON COLUMN haops.connections.used IS 'number of client connections';
COMMENT ON COLUMN haops.connections."limit" IS 'connections available to ordinary roles; NULL: no limit';
COMMENT ON COLUMN haops.connections.percent IS 'used as a percentage of the limit';
COMMENT ON COLUMN haops.connections.active IS 'connections that execute a statement; visible to pg_monitor';
COMMENT ON COLUMN haops.connections.idle IS 'idle connections';
COMMENT ON COLUMN haops.connections.idle_in_transaction IS 'connections that are idle in a transaction';
COMMENT ON COLUMN haops.connections.logging_in IS
'for the scope server: connections that are still logging in, and wait for a password, a directory server or a lock';

CREATE OR REPLACE VIEW haops.checkpoints AS
	SELECT c.timed, c.requested, c.done, round(100.0 * c.requested / nullif(c.timed + c.requested, 0), 1)
			AS requested_percent,
		CASE WHEN c.since <= w.stats_reset + '1 min' THEN round(100 * k.by_wal / nullif(k.total, 0), 1) END
			AS by_wal_percent,
		k.total >= 10 AS enough_to_judge, c.restartpoints, c.write_s, c.sync_s, c.buffers_written,
		c.buffers_by_backends, c.since
	FROM haops_internal.checkpoint_counters() c, pg_catalog.pg_stat_wal w,
		pg_catalog.pg_size_bytes(current_setting('wal_segment_size')) AS s (bytes),
		LATERAL (SELECT least(c.requested, floor(w.wal_bytes / s.bytes /
			greatest(1, floor(pg_size_bytes(current_setting('max_wal_size')) / s.bytes		-- CheckPointSegments
				/ (1 + current_setting('checkpoint_completion_target')::numeric)))))) AS b (by_wal),
		-- Before 17 the counters have every try of a restartpoint, and a promotion keeps them.
		LATERAL (SELECT b.by_wal, CASE WHEN c.restartpoints IS NULL AND pg_last_wal_receive_lsn() IS NOT NULL
			THEN b.by_wal + least(c.timed, floor(extract(epoch FROM now() - c.since)
				/ extract(epoch FROM current_setting('checkpoint_timeout')::interval)))
			ELSE c.timed + c.requested END) AS k (by_wal, total);
COMMENT ON VIEW haops.checkpoints IS
'checkpoint counters; many requested checkpoints mean that max_wal_size is too small';
COMMENT ON COLUMN haops.checkpoints.timed IS
'checkpoints started by checkpoint_timeout, including those with nothing to do';
COMMENT ON COLUMN haops.checkpoints.requested IS 'checkpoints started by the volume of WAL, a command or a backup';
COMMENT ON COLUMN haops.checkpoints.done IS 'completed checkpoints; NULL before PostgreSQL 18';
COMMENT ON COLUMN haops.checkpoints.requested_percent IS 'requested as a percentage of all checkpoints';
COMMENT ON COLUMN haops.checkpoints.by_wal_percent IS
'highest percentage of all checkpoints that the volume of WAL can have caused; restarts, backups and CHECKPOINT '
'also count as requested; NULL: these counters were reset, but those of pg_stat_wal were not';
COMMENT ON COLUMN haops.checkpoints.enough_to_judge IS 'whether ten or more checkpoints were counted';
COMMENT ON COLUMN haops.checkpoints.restartpoints IS 'completed restartpoints of a standby; NULL before PostgreSQL 17';
COMMENT ON COLUMN haops.checkpoints.write_s IS 'seconds spent writing files';
COMMENT ON COLUMN haops.checkpoints.sync_s IS 'seconds spent syncing files';
COMMENT ON COLUMN haops.checkpoints.buffers_written IS 'buffers written by checkpoints';
COMMENT ON COLUMN haops.checkpoints.buffers_by_backends IS
'buffers that backends had to write; NULL from PostgreSQL 17 on, see pg_stat_io';
COMMENT ON COLUMN haops.checkpoints.since IS 'time of the last reset of these counters';

CREATE OR REPLACE FUNCTION haops_internal.temp_files_in(tablespace oid, OUT bytes bigint, OUT written timestamptz)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_temp_files_in';
COMMENT ON FUNCTION haops_internal.temp_files_in(oid) IS
'temporary files of a tablespace, with those of parallel queries and index builds, which pg_ls_tmpdir() leaves out';

CREATE OR REPLACE VIEW haops.temp_files AS
	SELECT t.spcname AS tablespace, count(f.bytes)::integer AS files, coalesce(sum(f.bytes), 0)::bigint AS bytes,
		min(f.written) AS oldest
	FROM pg_catalog.pg_tablespace t
	LEFT JOIN LATERAL haops_internal.temp_files_in(t.oid) f ON true
	WHERE t.spcname <> 'pg_global'
	GROUP BY t.spcname;
COMMENT ON VIEW haops.temp_files IS 'temporary files on disk now, for each tablespace';
COMMENT ON COLUMN haops.temp_files.tablespace IS 'name of the tablespace';
COMMENT ON COLUMN haops.temp_files.files IS 'number of files';
COMMENT ON COLUMN haops.temp_files.bytes IS 'total size of the files';
COMMENT ON COLUMN haops.temp_files.oldest IS 'time of the last write to the oldest file';

CREATE OR REPLACE VIEW haops.checksum_failures AS
	SELECT d.datname AS database, current_setting('data_checksums')::boolean AS checksums_enabled,
		d.checksum_failures AS failures,
		d.checksum_last_failure AS last_failure
	FROM pg_catalog.pg_stat_database d
	WHERE d.datid <> 0 OR d.checksum_failures > 0;
COMMENT ON VIEW haops.checksum_failures IS 'data pages with a wrong checksum, for each database';
COMMENT ON COLUMN haops.checksum_failures.database IS 'name of the database; NULL: shared catalogs';
COMMENT ON COLUMN haops.checksum_failures.checksums_enabled IS 'false: checksums are not checked';
COMMENT ON COLUMN haops.checksum_failures.failures IS
'failures since the last reset of the counters; NULL: checksums are not checked';
COMMENT ON COLUMN haops.checksum_failures.last_failure IS 'time of the last failure';

-- pending_restart stays on when a line is taken out before it has come into force, and for a value that pg_haops holds,
-- which only a higher limit ends. The program asks the same by HA_BRING_PENDING_SQL.
CREATE OR REPLACE FUNCTION haops_internal.waits_for_restart(name text) RETURNS boolean
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT s.pending_restart AND CASE s.source WHEN 'default' THEN f.setting IS NOT NULL WHEN 'override' THEN
		CASE WHEN s.name ~ '^max_' THEN s.setting::numeric < substring(f.setting, '^[0-9]+')::numeric END ELSE true END
	FROM pg_settings s LEFT JOIN LATERAL (SELECT p.setting FROM pg_show_all_file_settings() p
		WHERE lower(p.name) = lower(s.name) ORDER BY p.seqno DESC LIMIT 1) f ON true
	WHERE s.name = $1
$$;
COMMENT ON FUNCTION haops_internal.waits_for_restart(text) IS 'whether a restart would change this setting';

CREATE OR REPLACE VIEW haops.settings_pending AS
	SELECT s.name, s.setting, s.unit, s.context, f.setting AS file_setting, f.sourcefile AS file, f.sourceline AS line,
		haops_internal.format_message(haops_internal.msg('setting.needs_restart')) AS reason
	FROM pg_catalog.pg_settings s
	LEFT JOIN LATERAL (
		SELECT p.setting, p.sourcefile, p.sourceline FROM haops_internal.file_settings() p
		WHERE p.name = s.name ORDER BY p.seqno DESC LIMIT 1) AS f ON true
	WHERE CASE WHEN s.pending_restart THEN haops_internal.waits_for_restart(s.name) END;
COMMENT ON VIEW haops.settings_pending IS 'settings whose new value needs a restart of the server';
COMMENT ON COLUMN haops.settings_pending.name IS 'name of the setting';
COMMENT ON COLUMN haops.settings_pending.setting IS 'current value';
COMMENT ON COLUMN haops.settings_pending.unit IS 'unit of the value';
COMMENT ON COLUMN haops.settings_pending.context IS 'when the setting can be changed';
COMMENT ON COLUMN haops.settings_pending.file_setting IS 'new value; NULL: your role may not see it';
COMMENT ON COLUMN haops.settings_pending.file IS 'configuration file with the new value';
COMMENT ON COLUMN haops.settings_pending.line IS 'line in this file';
COMMENT ON COLUMN haops.settings_pending.reason IS 'why the new value is not in use';

CREATE OR REPLACE VIEW haops.extensions_outdated AS
	SELECT e.extname AS extension, e.extversion AS installed, a.default_version AS available,
		CASE WHEN a.default_version IS NOT NULL THEN format('ALTER EXTENSION %I UPDATE', e.extname) END AS remedy
	FROM pg_catalog.pg_extension e
	LEFT JOIN pg_catalog.pg_available_extensions() a ON a.name = e.extname
	WHERE a.default_version IS DISTINCT FROM e.extversion;
COMMENT ON VIEW haops.extensions_outdated IS
'extensions whose installed version differs from the version of their files';
COMMENT ON COLUMN haops.extensions_outdated.extension IS 'name of the extension';
COMMENT ON COLUMN haops.extensions_outdated.installed IS 'version installed in this database';
COMMENT ON COLUMN haops.extensions_outdated.available IS
'version of the extension''s files; NULL: the files are missing, so a restore on another server or an upgrade would '
'fail';
COMMENT ON COLUMN haops.extensions_outdated.remedy IS
'statement that updates the extension; an update cannot be undone, so read the release notes first';

CREATE OR REPLACE VIEW haops.disk_space AS
	SELECT f.place, f.name, f.path, f.total_bytes, f.free_bytes,
		round(100.0 * (f.total_bytes - f.free_bytes) / nullif(f.total_bytes, 0), 1) AS used_percent, f.filesystem
	FROM haops_internal.filesystems() f;
COMMENT ON VIEW haops.disk_space IS
'size and free space of the file systems of the data directory, the WAL and each tablespace';
COMMENT ON COLUMN haops.disk_space.place IS 'data directory, wal or tablespace';
COMMENT ON COLUMN haops.disk_space.name IS 'name of the tablespace';
COMMENT ON COLUMN haops.disk_space.path IS 'path of the directory';
COMMENT ON COLUMN haops.disk_space.total_bytes IS 'size of the file system';
COMMENT ON COLUMN haops.disk_space.free_bytes IS 'space that this server can still use';
COMMENT ON COLUMN haops.disk_space.used_percent IS 'percentage of the file system in use';
COMMENT ON COLUMN haops.disk_space.filesystem IS
'number of the file system; the same number means the same file system';

-- All may share a disk, and who has no figures has no room.
CREATE OR REPLACE FUNCTION haops_internal.lack_of_space(bytes numeric) RETURNS jsonb
LANGUAGE sql VOLATILE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg('disk.no_room',
		pg_size_pretty(3 * bytes), pg_size_pretty(coalesce(min(d.free_bytes), 0)))
	FROM haops.disk_space d HAVING coalesce(min(d.free_bytes), 0) < 3 * bytes
$$;
COMMENT ON FUNCTION haops_internal.lack_of_space(numeric) IS
'why there is no room to build a table or index of this size again; NULL: there is room';

GRANT SELECT ON
	haops.wraparound, haops.table_age, haops.horizon, haops.long_transactions, haops.connections,
	haops.checkpoints, haops.temp_files, haops.checksum_failures, haops.settings_pending,
	haops.extensions_outdated, haops.disk_space
	TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION
	haops_internal.temp_files_in(oid), haops_internal.filesystems(),
	haops_internal.waits_for_restart(text),
	haops_internal.file_settings(), haops_internal.checkpoint_counters(), haops_internal.lack_of_space(numeric)
	TO pg_monitor, haops_operator;
-- sequences.sql: how much of each sequence is used. The view waits for no lock; its C stands in health.c.

CREATE OR REPLACE FUNCTION haops_internal.sequence_value(sequence oid, OUT last_value bigint, OUT reason text)
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_sequence_value';
COMMENT ON FUNCTION haops_internal.sequence_value(oid) IS
'last value of a sequence; NULL with the code of a message if there is none, or if the sequence is locked';

CREATE OR REPLACE FUNCTION haops_internal.column_in_children(parent oid, parent_attnum integer,
	OUT child oid, OUT child_attnum integer)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 1 COST 1
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $$
	WITH RECURSIVE tree (oid) AS (
		SELECT inhrelid FROM pg_inherits WHERE inhparent = parent
		UNION SELECT unnest(ARRAY(SELECT inhrelid FROM pg_inherits WHERE inhparent = t.oid)) FROM tree t
		WHERE (SELECT c.relhassubclass FROM pg_class c WHERE c.oid = t.oid))
	SELECT t.oid, (SELECT attnum FROM pg_attribute WHERE attrelid = t.oid
		AND attname = (SELECT attname FROM pg_attribute WHERE (attrelid, attnum) = (parent, parent_attnum)))
	FROM tree t WHERE (SELECT c.relhastriggers AND c.relpersistence <> 't' FROM pg_class c WHERE c.oid = t.oid)
$$;
COMMENT ON FUNCTION haops_internal.column_in_children(oid, integer) IS
'a column in those partitions and children of its table that a foreign key may reference';
GRANT EXECUTE ON FUNCTION haops_internal.column_in_children(oid, integer) TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops_internal.sequences AS
	SELECT n.nspname AS schema, c.relname AS "sequence", c.oid AS relation,
		CASE WHEN a.attnum IS NOT NULL THEN format('%I.%I.%I', tn.nspname, t.relname, a.attname) END AS "column",
		v.last_value, l.largest AS "limit", s.seqincrement AS increment, s.seqcycle AS cycles,
		CASE WHEN s.seqcycle AND l.largest = CASE WHEN s.seqincrement > 0 THEN s.seqmax ELSE s.seqmin END
				OR v.last_value IS NULL OR o.retired THEN NULL
			WHEN sign(l.largest::numeric - l.start) = -sign(s.seqincrement::numeric) THEN 100 -- it begins beyond it
			WHEN r.restarted AND v.last_value < l.start THEN 100 -- below what its column takes
			ELSE round(100 * (v.last_value::numeric - l.start) / nullif(l.largest::numeric - l.start, 0), 2)
		END AS percent,
		CASE WHEN v.last_value IS NULL THEN haops_internal.msg(v.reason)
			WHEN s.seqcycle AND l.largest = CASE WHEN s.seqincrement > 0 THEN s.seqmax ELSE s.seqmin END
				THEN CASE WHEN EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = a.attrelid AND i.indisunique
					AND i.indnkeyatts = 1 AND i.indkey[0] = a.attnum AND i.indpred IS NULL)
					THEN haops_internal.msg('sequence.cycles_unique') ELSE haops_internal.msg('sequence.cycles') END
			WHEN o.retired THEN haops_internal.msg('sequence.retired')
			WHEN a.attnum IS NULL AND s.seqmax > 2147483647 AND s.seqincrement > 0
				AND v.last_value BETWEEN 1610612736 AND 2200000000
				THEN haops_internal.msg('sequence.unknown_column')
			WHEN r.restarted THEN haops_internal.msg('sequence.restarted')
			WHEN s.seqincrement > 0 AND s.seqstart < -30000 AND v.last_value BETWEEN s.seqstart / 4 AND 0
				THEN haops_internal.msg('sequence.nears_zero')
			WHEN l.largest <> CASE WHEN s.seqincrement > 0 THEN s.seqmax ELSE s.seqmin END
				THEN haops_internal.msg_join('; ', haops_internal.msg('sequence.narrow_column'),
					CASE WHEN a.atthasdef AND used.fed
					AND a.attrelid <> (SELECT min(d.refobjid) FROM pg_catalog.pg_depend d
						WHERE (d.classid, d.objid, d.refclassid, d.deptype) = (c.tableoid, c.oid, c.tableoid, 'a'))
					THEN haops_internal.msg('sequence.other_table') END)
			WHEN 20 IN (a.atttypid, (SELECT t.typbasetype FROM pg_catalog.pg_type t WHERE t.oid = a.atttypid))
				AND (s.seqtypid <> 20 OR s.seqincrement > 0 AND s.seqmax < 9223372036854775807)
				THEN haops_internal.msg('sequence.narrow_sequence') END AS note
	FROM pg_catalog.pg_sequence s
	JOIN pg_catalog.pg_class c ON c.oid = s.seqrelid
		AND (c.relpersistence <> 't' OR c.relnamespace = pg_catalog.pg_my_temp_schema())
	JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace AND n.nspname NOT IN ('haops', 'haops_internal')
	LEFT JOIN LATERAL (WITH RECURSIVE feeds AS (
		SELECT d.refobjid AS relid, d.refobjsubid AS attnum
		FROM pg_catalog.pg_depend d
		WHERE d.classid = 'pg_catalog.pg_class'::regclass AND d.objid = c.oid AND d.deptype IN ('a', 'i')
			AND d.refclassid = 'pg_catalog.pg_class'::regclass AND d.refobjsubid > 0
			AND (d.deptype = 'i' OR NOT EXISTS (SELECT FROM pg_catalog.pg_depend x -- else defaults say whom it feeds
				JOIN pg_catalog.pg_attrdef ad ON (ad.tableoid, ad.oid) = (x.classid, x.objid)
				WHERE (x.refclassid, x.refobjid) = (c.tableoid, c.oid) AND ad.adrelid = d.refobjid
				HAVING bool_and(ad.adnum <> d.refobjsubid) OFFSET 0))
		UNION
		SELECT ad.adrelid, ad.adnum
		FROM pg_catalog.pg_depend d
		JOIN pg_catalog.pg_attrdef ad ON ad.oid = d.objid
		JOIN pg_catalog.pg_class t ON t.oid = ad.adrelid AND t.relpersistence <> 't' -- anybody can make one
		WHERE d.classid = 'pg_catalog.pg_attrdef'::regclass AND d.refclassid = 'pg_catalog.pg_class'::regclass
			AND d.refobjid = c.oid AND CASE WHEN pg_catalog.pg_column_size(ad.adbin) < 8000 THEN
				ad.adbin::text ~ ':funcid 1574 ' AND ad.adbin::text !~ 'OPEXPR' -- plain nextval
				AND ad.adbin::text !~ ':funcid (?!1574 )[0-9]+ [^{]*:funcformat 0 ' END -- and no call but casts
			AND NOT EXISTS (SELECT FROM pg_catalog.pg_inherits h		-- its parent stands for it
				JOIN pg_catalog.pg_attrdef pd ON pd.adrelid = h.inhparent
				WHERE h.inhrelid = ad.adrelid AND pg_catalog.strpos(pd.adbin::text, ':funcid 1574 ') > 0
					AND c.oid IN (SELECT x.refobjid FROM pg_catalog.pg_depend x
						WHERE x.classid = d.classid AND x.objid = pd.oid OFFSET 0))
		UNION
		SELECT u.objid, u.objsubid -- by the default of a domain; OFFSET 0 makes that lookups, whatever statistics say
		FROM (SELECT objid FROM pg_catalog.pg_depend WHERE (refclassid, refobjid) = (c.tableoid, c.oid)
			AND classid = 'pg_catalog.pg_type'::regclass OFFSET 0) d
		CROSS JOIN LATERAL (SELECT u.objid, u.objsubid FROM pg_catalog.pg_type y
			JOIN pg_catalog.pg_depend u ON (u.refclassid, u.refobjid, u.classid) = (y.tableoid, y.oid, c.tableoid)
			JOIN pg_catalog.pg_class t ON t.oid = u.objid AND t.relkind IN ('r', 'p') AND NOT t.relispartition
				AND t.relpersistence <> 't'
			JOIN pg_catalog.pg_attribute a ON (a.attrelid, a.attnum) = (u.objid, u.objsubid) AND NOT a.atthasdef
			WHERE y.oid = d.objid AND y.typdefault ~ '^nextval[(][^(]*[)]$' OFFSET 0) u),
		refers (relid, attnum, keys, ends_first) AS ( -- a narrower column that references it, up to three keys away
		SELECT relid, attnum, 0, true FROM feeds
		UNION ALL
		SELECT child, child_attnum, 0, false FROM feeds, haops_internal.column_in_children(
			(SELECT oid FROM pg_catalog.pg_class WHERE oid = relid AND relhassubclass), attnum)
		UNION
		SELECT k.conrelid, k.conkey[i], f.keys + 1,
			(SELECT attlen & 255 FROM pg_catalog.pg_attribute WHERE (attrelid, attnum) = (k.conrelid, k.conkey[i]))
			< (SELECT attlen & 255 FROM pg_catalog.pg_attribute WHERE (attrelid, attnum) = (f.relid, k.confkey[i]))
		FROM refers f, LATERAL ( -- the length -1 of numeric counts as the greatest
			SELECT k.* FROM pg_catalog.pg_depend r
			JOIN pg_catalog.pg_constraint k ON r.classid = 'pg_catalog.pg_constraint'::regclass AND k.oid = r.objid
			WHERE (r.refclassid, r.refobjid, r.refobjsubid) = (c.tableoid, f.relid, f.attnum) OFFSET 0) k,
			pg_catalog.array_position(k.confkey, f.attnum::smallint) AS i
		WHERE k.confrelid = f.relid AND k.conparentid = 0 AND i IS NOT NULL AND f.keys < 3)
		SELECT relid, attnum, min(keys) = 0 AS fed FROM refers WHERE ends_first GROUP BY 1, 2
		) AS used ON true
	LEFT JOIN pg_catalog.pg_attribute a ON a.attrelid = used.relid AND a.attnum = used.attnum AND NOT a.attisdropped
	LEFT JOIN pg_catalog.pg_class t ON t.oid = a.attrelid
	LEFT JOIN pg_catalog.pg_namespace tn ON tn.oid = t.relnamespace
	LEFT JOIN LATERAL ( -- a domain has the output function of its base type: int2out, int4out, numeric_out
		SELECT CASE y.typoutput::oid WHEN 39 THEN 32767 WHEN 43 THEN 2147483647
			WHEN 1702 THEN CASE WHEN m > 0 AND (m >> 16) - (m & 2047) BETWEEN 1 AND 18
				THEN (10::numeric ^ ((m >> 16) - (m & 2047)))::bigint - 1 END END AS most
		FROM pg_catalog.pg_type y, LATERAL (SELECT greatest(a.atttypmod, y.typtypmod) - 4) AS p (m)
			WHERE y.oid = a.atttypid) AS w ON true
	CROSS JOIN LATERAL haops_internal.sequence_value(c.oid) AS v
	CROSS JOIN LATERAL ( -- OWNED BY is all that is left of it; a default that calls a function may still use it
		SELECT CASE WHEN v.last_value IS NULL OR a.attnum IS NULL OR EXISTS (SELECT FROM pg_catalog.pg_depend d
				WHERE (d.refclassid, d.refobjid) = (c.tableoid, c.oid) AND NOT EXISTS (
					SELECT FROM pg_catalog.pg_attrdef x
					JOIN pg_catalog.pg_class y ON y.oid = x.adrelid AND y.relpersistence = 't'
					WHERE (x.tableoid, x.oid) = (d.classid, d.objid)
					UNION ALL SELECT FROM pg_catalog.pg_rewrite x
					JOIN pg_catalog.pg_class y ON y.oid = x.ev_class AND y.relpersistence = 't'
					WHERE (x.tableoid, x.oid) = (d.classid, d.objid) OFFSET 0)) THEN false
			WHEN a.attidentity <> '' OR a.atttypid = 'pg_catalog.uuid'::regtype THEN NOT EXISTS (
				SELECT FROM pg_catalog.pg_depend d WHERE (d.classid, d.objid) = (c.tableoid, c.oid)
					AND (d.deptype = 'i' OR d.deptype = 'a' AND (d.refobjid, d.refobjsubid) <> (a.attrelid, a.attnum)))
			ELSE EXISTS (SELECT FROM pg_catalog.pg_attrdef ad WHERE (ad.adrelid, ad.adnum) = (a.attrelid, a.attnum)
				AND pg_catalog.strpos(ad.adbin::text, ':funcid 1574 ') > 0 -- by a name in a text it may be this one
				AND ad.adbin::text !~ ':funcid 1574 [^{]*[{](?!CONST)')
				AND EXISTS (SELECT FROM pg_catalog.pg_depend d
				WHERE (d.classid, d.objid, d.deptype, d.refobjid, d.refobjsubid)
					= (c.tableoid, c.oid, 'a', a.attrelid, a.attnum)) END) AS o (retired)
	CROSS JOIN LATERAL ( -- the usual first aid for one that is used up: it goes on from the most negative value
		SELECT (s.seqincrement > 0 AND s.seqstart > 0 AND v.last_value < 0 AND NOT s.seqcycle) IS TRUE) AS r (restarted)
	CROSS JOIN LATERAL (
		SELECT CASE WHEN r.restarted THEN greatest(s.seqmin, -w.most - 1)
				WHEN v.last_value BETWEEN s.seqstart AND s.seqmax AND s.seqincrement > 0 -- a range of its own
					AND s.seqmax NOT IN (32767, 2147483647, 9223372036854775807) AND (w.most < s.seqmax) IS NOT TRUE
					OR v.last_value <= s.seqstart AND s.seqincrement < 0 AND (-w.most - 1 > s.seqmin) IS NOT TRUE
					AND s.seqmin NOT IN (-32768, -2147483648, -9223372036854775808) THEN s.seqstart
				WHEN s.seqincrement > 0 THEN greatest(s.seqmin, least(s.seqstart, 0))
				ELSE least(s.seqmax, greatest(s.seqstart, 0)) END AS start,
			CASE WHEN r.restarted THEN s.seqstart - 1
				WHEN s.seqincrement > 0 THEN least(s.seqmax, w.most)
				ELSE greatest(s.seqmin, -w.most - 1)
			END AS largest) AS l
	ORDER BY percent DESC NULLS LAST;
COMMENT ON VIEW haops_internal.sequences IS 'source of haops.sequences';
GRANT SELECT ON haops_internal.sequences TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.sequences AS
	SELECT schema, sequence, relation, "column", last_value, "limit", increment, cycles, percent,
		haops_internal.format_message(note) AS note
	FROM haops_internal.sequences;
COMMENT ON VIEW haops.sequences IS 'how much of each sequence is used, with respect to the type of its column';
COMMENT ON COLUMN haops.sequences.schema IS 'schema of the sequence';
COMMENT ON COLUMN haops.sequences."sequence" IS 'name of the sequence';
COMMENT ON COLUMN haops.sequences.relation IS 'OID of the sequence';
COMMENT ON COLUMN haops.sequences."column" IS 'column that takes its values from the sequence; NULL: not known';
COMMENT ON COLUMN haops.sequences.last_value IS 'last value returned; NULL: see note';
COMMENT ON COLUMN haops.sequences."limit" IS 'last possible value of the sequence or the column';
COMMENT ON COLUMN haops.sequences.increment IS 'difference between two values';
COMMENT ON COLUMN haops.sequences.cycles IS 'whether the sequence starts again at its end';
COMMENT ON COLUMN haops.sequences.percent IS
'percentage of the values used, counted from the start value if the sequence has a custom limit; NULL: the sequence '
'cycles, was never used, or no longer supplies its column';
COMMENT ON COLUMN haops.sequences.note IS 'additional information';

GRANT SELECT ON haops.sequences TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.sequence_value(oid) TO pg_monitor, haops_operator;
-- samples.sql: activity of databases during the last hour, from the history of their counters.

CREATE OR REPLACE VIEW haops.cache_hit AS
	SELECT d.datname AS database, h.until AS taken_at, h.value[1] * interval '1 ms' AS over,
		h.value[2] AS blocks_hit, h.value[3] AS blocks_read,
		CASE WHEN h.value[2] + h.value[3] >= 100000 THEN round(100.0 * h.value[2] / (h.value[2] + h.value[3]), 2) END
			AS hit_percent,
		h.value[4] AS temp_bytes, h.value[5] AS temp_files, h.value[6] AS deadlocks, h.value[7] AS commits,
		h.value[8] AS rollbacks
	FROM haops_internal.history('databases', statement_timestamp() - interval '1 hour', 'infinity', 4) h
	JOIN pg_catalog.pg_database d ON d.oid = h.id::oid
	WHERE h.label[1] = haops_internal.history_member();
COMMENT ON VIEW haops.cache_hit IS
'cache hit ratio, temporary files, deadlocks and transactions of each database during the last hour';
COMMENT ON COLUMN haops.cache_hit.database IS 'name of the database';
COMMENT ON COLUMN haops.cache_hit.taken_at IS 'time of the last sample';
COMMENT ON COLUMN haops.cache_hit.over IS 'period that the samples cover';
COMMENT ON COLUMN haops.cache_hit.blocks_hit IS 'pages found in shared buffers';
COMMENT ON COLUMN haops.cache_hit.blocks_read IS 'pages read from the operating system';
COMMENT ON COLUMN haops.cache_hit.hit_percent IS
'percentage of pages found in shared buffers; NULL: fewer than 100,000 pages';
COMMENT ON COLUMN haops.cache_hit.temp_bytes IS 'data written to temporary files, in bytes';
COMMENT ON COLUMN haops.cache_hit.temp_files IS 'number of temporary files';
COMMENT ON COLUMN haops.cache_hit.deadlocks IS 'number of deadlocks';
COMMENT ON COLUMN haops.cache_hit.commits IS 'number of commits';
COMMENT ON COLUMN haops.cache_hit.rollbacks IS 'number of rollbacks';

GRANT SELECT ON haops.cache_hit TO pg_monitor, haops_operator;
-- vacuum.sql: tables that autovacuum has to process, by its own rules.

CREATE OR REPLACE FUNCTION haops_internal.autovacuum_limits(
	OUT relation oid, OUT enabled boolean, OUT dead_limit double precision, OUT insert_limit double precision,
	OUT analyze_limit double precision, OUT freeze_limit bigint)
RETURNS SETOF record
LANGUAGE SQL STABLE PARALLEL RESTRICTED ROWS 1000
SET search_path = pg_catalog, pg_temp
AS $$
	WITH setting AS MATERIALIZED (
		SELECT current_setting('autovacuum')::boolean AS enabled,
			current_setting('autovacuum_vacuum_threshold')::float8 AS dead_base,
			current_setting('autovacuum_vacuum_scale_factor')::float8 AS dead_scale,
			coalesce(nullif(current_setting('autovacuum_vacuum_max_threshold', true), '-1')::float8, 'Infinity')
				AS dead_most,
			current_setting('autovacuum_vacuum_insert_threshold')::float8 AS insert_base,
			current_setting('autovacuum_vacuum_insert_scale_factor')::float8 AS insert_scale,
			current_setting('autovacuum_analyze_threshold')::float8 AS analyze_base,
			current_setting('autovacuum_analyze_scale_factor')::float8 AS analyze_scale,
			current_setting('autovacuum_freeze_max_age')::bigint AS freeze_age),
	option AS (
		SELECT c.oid, greatest(c.reltuples, 0)::float8 AS rows, c.relkind,
			(SELECT jsonb_object_agg(o.option_name, o.option_value)
				FROM pg_options_to_table(coalesce(c.reloptions, m.reloptions)) o) AS own
		FROM pg_class c
		LEFT JOIN pg_class m ON c.relkind = 't' AND m.reltoastrelid = c.oid
		WHERE c.relkind IN ('r', 'm', 't', 'p'))
	SELECT o.oid, s.enabled AND coalesce((o.own ->> 'autovacuum_enabled')::boolean, true),
		least(coalesce((o.own ->> 'autovacuum_vacuum_threshold')::float8, s.dead_base)
			+ coalesce((o.own ->> 'autovacuum_vacuum_scale_factor')::float8, s.dead_scale) * o.rows,
			coalesce(nullif(o.own ->> 'autovacuum_vacuum_max_threshold', '-1')::float8, s.dead_most)),
		nullif(coalesce((o.own ->> 'autovacuum_vacuum_insert_threshold')::float8, s.insert_base), -1)
			+ coalesce((o.own ->> 'autovacuum_vacuum_insert_scale_factor')::float8, s.insert_scale) * o.rows,
		CASE WHEN o.relkind <> 't' THEN coalesce((o.own ->> 'autovacuum_analyze_threshold')::float8, s.analyze_base)
			+ coalesce((o.own ->> 'autovacuum_analyze_scale_factor')::float8, s.analyze_scale) * o.rows END,
		least((o.own ->> 'autovacuum_freeze_max_age')::float8::bigint, s.freeze_age)
	FROM option o, setting s
$$;
COMMENT ON FUNCTION haops_internal.autovacuum_limits() IS
'thresholds of autovacuum for each table, from the settings and the options of the table';

-- The planner takes a table that was never vacuumed or analyzed to have ten pages. Once it has seen it empty, plans
-- that are kept read all of it while it fills.
CREATE OR REPLACE VIEW haops_internal.new_table AS
	SELECT c.oid AS relation, c.relispartition, pg_catalog.age(c.relfrozenxid) AS xid_age FROM pg_catalog.pg_class c
	WHERE c.relkind = 'r' AND c.reltuples < 0 AND c.relpersistence <> 't' AND c.oid >= 16384
		AND c.relnamespace::regnamespace::text !~ '^"?haops(_internal)?"?$'
		AND pg_catalog.pg_stat_get_live_tuples(c.oid) <= CASE WHEN c.relispartition THEN 50 ELSE 0 END; -- early rows
COMMENT ON VIEW haops_internal.new_table IS 'new, empty tables that a suggested VACUUM or ANALYZE must not include';

CREATE OR REPLACE VIEW haops_internal.table_left_alone AS
	SELECT r.relation FROM pg_catalog.pg_class c, LATERAL (VALUES (c.oid), (c.reltoastrelid)
		UNION SELECT pg_catalog.pg_partition_ancestors(c.oid)) AS r (relation)
	WHERE c.reloptions::text ~* 'autovacuum_enabled=(of|[fn0])';
COMMENT ON VIEW haops_internal.table_left_alone IS
'tables whose storage parameter turns autovacuum off, with their TOAST tables and parents; no fix is offered for them';
GRANT SELECT ON haops_internal.table_left_alone TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.seems_emptied(relation oid) RETURNS boolean
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED COST 1000 AS 'MODULE_PATHNAME', 'ha_api_seems_emptied';
COMMENT ON FUNCTION haops_internal.seems_emptied(oid) IS
'whether the table, or one of its partitions, is empty or tiny for now, by a sample';

CREATE OR REPLACE FUNCTION haops_internal.emptied_note(relation oid) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg('vacuum.emptied')
	WHERE haops_internal.seems_emptied(relation)
$$;
COMMENT ON FUNCTION haops_internal.emptied_note(oid) IS 'why a finding has no ANALYZE, VACUUM or index as its fix';
GRANT EXECUTE ON FUNCTION haops_internal.seems_emptied(oid), haops_internal.emptied_note(oid)
	TO pg_monitor, haops_operator;

-- Counters are lost by pg_upgrade, a promotion and a crash. The rows in a file may be those of a load that has failed,
-- or is under way.
CREATE OR REPLACE VIEW haops_internal.uncounted_table AS
	SELECT relation, bytes FROM (
		SELECT c.oid AS relation, haops_internal.index_bytes(c.oid) AS bytes FROM pg_catalog.pg_class c
		WHERE c.relkind = 'r' AND c.reltuples < 0 AND c.relpersistence <> 't' AND c.oid >= 16384
			AND c.relnamespace::regnamespace::text !~ '^"?haops(_internal)?"?$'
			AND pg_catalog.pg_stat_get_live_tuples(c.oid) <= current_setting('autovacuum_analyze_threshold')::int
			AND c.oid NOT IN (SELECT l.relation FROM pg_catalog.pg_locks l
			WHERE l.locktype = 'relation' AND l.mode = 'RowExclusiveLock')
		ORDER BY 2 DESC NULLS LAST LIMIT 20) t
	WHERE CASE WHEN bytes > greatest(1048576, 8192 * pg_catalog.pg_stat_get_live_tuples(relation))
		THEN EXISTS (SELECT FROM haops.relation_bloat(t.relation) b
		WHERE b.part = 'table' AND b.live_bytes > b.bytes / 10) END;
COMMENT ON VIEW haops_internal.uncounted_table IS
	'the largest tables that have no statistics although a sample finds rows in them';
GRANT SELECT ON haops_internal.new_table, haops_internal.uncounted_table TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops_internal.autovacuum_queue AS
	SELECT q.schema, q."table", q.relation, q.due, q.enabled, q.dead_rows, q.dead_limit::bigint AS dead_limit,
		round(q.dead_rows / nullif(round(q.dead_limit::numeric, 2), 0), 2) AS dead_ratio,
		q.last_vacuum, q.last_analyze,
		p.pid, p.phase, round(100.0 * p.heap_blks_scanned / nullif(p.heap_blks_total, 0), 1) AS scanned_percent, q.note
	FROM (
		SELECT n.nspname AS schema, coalesce(m.relname, c.relname) AS "table", c.oid AS relation, l.enabled,
			s.dead_rows, l.dead_limit, s.last_vacuum, s.last_analyze,
			pg_catalog.array_remove(ARRAY[
				CASE WHEN c.relkind <> 'p' AND age(c.relfrozenxid) > l.freeze_limit THEN 'wraparound' END,
				CASE WHEN s.dead_rows > l.dead_limit THEN 'dead rows' END,
				CASE WHEN s.inserted_rows > l.insert_limit THEN 'inserted rows' END,
				CASE WHEN s.changed_rows > l.analyze_limit AND c.oid <> 'pg_catalog.pg_statistic'::regclass
					THEN 'analyze' END,
				CASE WHEN c.relkind = 'p' AND s.last_analyze IS NULL AND c.reltuples < 0 AND c.relhassubclass
					THEN 'analyze by hand' END],
				NULL) AS due,
			CASE WHEN c.relkind = 'p' THEN haops_internal.msg('vacuum.partitioned')
				WHEN s.dead_rows IS NULL AND c.oid >= 16384
					THEN haops_internal.msg('vacuum.statistics_lost')
				WHEN c.relkind = 't' AND NOT l.enabled THEN haops_internal.msg('vacuum.toast_disabled')
				WHEN c.relkind = 't' THEN haops_internal.msg('vacuum.toast')
				WHEN NOT l.enabled THEN haops_internal.msg('vacuum.disabled') END AS note
		FROM pg_catalog.pg_class c
		JOIN haops_internal.autovacuum_limits() l ON l.relation = c.oid
		LEFT JOIN pg_catalog.pg_class m ON c.relkind = 't' AND m.reltoastrelid = c.oid
		JOIN pg_catalog.pg_namespace n ON n.oid = coalesce(m.relnamespace, c.relnamespace)
		CROSS JOIN LATERAL (
			SELECT greatest(pg_catalog.pg_stat_get_last_vacuum_time(c.oid),
					pg_catalog.pg_stat_get_last_autovacuum_time(c.oid)) AS last_vacuum,
				greatest(pg_catalog.pg_stat_get_last_analyze_time(c.oid),
					pg_catalog.pg_stat_get_last_autoanalyze_time(c.oid)) AS last_analyze,
				pg_catalog.pg_stat_get_dead_tuples(c.oid) AS dead,
				pg_catalog.pg_stat_get_tuples_inserted(c.oid) AS inserted,
				pg_catalog.pg_stat_get_ins_since_vacuum(c.oid) AS inserted_rows,
				pg_catalog.pg_stat_get_mod_since_analyze(c.oid) AS changed_rows) AS t
		-- Counters were lost when the table had more rows than they have seen come. What they count since is the least.
		CROSS JOIN LATERAL (
			SELECT t.last_vacuum, t.last_analyze, t.inserted_rows, t.changed_rows,
				CASE WHEN c.relkind = 'p' OR c.reltuples > 1.01 * t.inserted AND t.last_vacuum IS NULL
						AND t.last_analyze IS NULL AND t.dead <= l.dead_limit THEN NULL
					ELSE t.dead END AS dead_rows) AS s
		WHERE c.relpersistence <> 't' AND n.nspname NOT IN ('haops', 'haops_internal')) AS q
	LEFT JOIN pg_catalog.pg_stat_progress_vacuum p ON p.relid = q.relation
		AND p.datname = pg_catalog.current_database()
	WHERE q.due <> '{}' OR p.pid IS NOT NULL OR (q.dead_rows IS NULL AND q.note ->> 0 = 'vacuum.statistics_lost');
COMMENT ON VIEW haops_internal.autovacuum_queue IS 'source of haops.autovacuum_queue';
GRANT SELECT ON haops_internal.autovacuum_queue TO pg_monitor, haops_operator;

CREATE OR REPLACE VIEW haops.autovacuum_queue AS
	SELECT schema, "table", relation, due, enabled, dead_rows, dead_limit, dead_ratio, last_vacuum, last_analyze, pid,
		phase, scanned_percent, haops_internal.format_message(note) AS note
	FROM haops_internal.autovacuum_queue;
COMMENT ON VIEW haops.autovacuum_queue IS 'tables that need a VACUUM or ANALYZE by the rules of autovacuum';
COMMENT ON COLUMN haops.autovacuum_queue.schema IS 'schema of the table';
COMMENT ON COLUMN haops.autovacuum_queue."table" IS
	'name of the table; for a TOAST table, the name of the table that owns it';
COMMENT ON COLUMN haops.autovacuum_queue.relation IS 'OID of the table';
COMMENT ON COLUMN haops.autovacuum_queue.due IS
'reasons: wraparound, dead rows, inserted rows, analyze; analyze by hand: a partitioned table, which autovacuum '
'never analyzes';
COMMENT ON COLUMN haops.autovacuum_queue.enabled IS
'false: autovacuum is off for the table and only prevents wraparound';
COMMENT ON COLUMN haops.autovacuum_queue.dead_rows IS
'dead rows according to the statistics; NULL: the statistics were lost';
COMMENT ON COLUMN haops.autovacuum_queue.dead_limit IS 'number of dead rows that starts autovacuum';
COMMENT ON COLUMN haops.autovacuum_queue.dead_ratio IS 'dead_rows divided by dead_limit';
COMMENT ON COLUMN haops.autovacuum_queue.last_vacuum IS 'last VACUUM, manual or automatic';
COMMENT ON COLUMN haops.autovacuum_queue.last_analyze IS 'last ANALYZE, manual or automatic';
COMMENT ON COLUMN haops.autovacuum_queue.pid IS 'process that vacuums the table now';
COMMENT ON COLUMN haops.autovacuum_queue.phase IS 'phase of this VACUUM';
COMMENT ON COLUMN haops.autovacuum_queue.scanned_percent IS 'percentage of the table that this VACUUM has scanned';
COMMENT ON COLUMN haops.autovacuum_queue.note IS 'additional information';

GRANT SELECT ON haops.autovacuum_queue TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.autovacuum_limits() TO pg_monitor, haops_operator;
-- logical.sql: logical replication: the state of subscriptions, and publications that include our tables.

-- PostgreSQL 19 renames a counter. A view that named it would stop pg_upgrade.
CREATE OR REPLACE FUNCTION haops_internal.subscription_errors(
	OUT subid oid, OUT apply_error_count bigint, OUT sync_error_count bigint)
RETURNS SETOF record
LANGUAGE sql STABLE PARALLEL RESTRICTED ROWS 5
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT s.subid, s.apply_error_count, coalesce(j ->> 'sync_error_count', j ->> 'sync_table_error_count')::bigint
	FROM pg_stat_subscription_stats s, to_jsonb(s) j
$$;
COMMENT ON FUNCTION haops_internal.subscription_errors() IS 'the error counters of pg_stat_subscription_stats';
GRANT EXECUTE ON FUNCTION haops_internal.subscription_errors() TO pg_monitor, haops_operator;

-- A worker that fails exits, and is restarted seconds later. Only its own database knows which tables are not copied.
CREATE OR REPLACE VIEW haops.subscriptions AS
	SELECT s.subname AS subscription, d.datname AS database,
		CASE WHEN NOT s.subenabled THEN 'disabled'
			WHEN w.received_lsn IS NULL OR e.sync_error_count > 0 AND EXISTS (
				SELECT FROM pg_catalog.pg_subscription_rel r WHERE r.srsubid = s.oid AND r.srsubstate NOT IN ('s', 'r'))
			THEN 'failing' ELSE 'ok' END AS state,
		e.apply_error_count AS apply_errors, e.sync_error_count AS sync_errors, w.last_message_at
	FROM pg_catalog.pg_subscription s
	JOIN pg_catalog.pg_database d ON d.oid = s.subdbid
	JOIN haops_internal.subscription_errors() e ON e.subid = s.oid
	CROSS JOIN LATERAL (SELECT max(received_lsn) AS received_lsn, max(last_msg_receipt_time) AS last_message_at
		FROM pg_catalog.pg_stat_subscription WHERE subid = s.oid AND relid IS NULL) AS w
	WHERE NOT pg_catalog.pg_is_in_recovery()
	ORDER BY 2, 1;
COMMENT ON VIEW haops.subscriptions IS 'logical replication subscriptions of all databases; empty on a standby';
COMMENT ON COLUMN haops.subscriptions.subscription IS 'name of the subscription';
COMMENT ON COLUMN haops.subscriptions.database IS 'database of the subscription';
COMMENT ON COLUMN haops.subscriptions.state IS
'ok; disabled; failing: no worker receives changes, or the initial copy of a table in this database failed and is '
'not finished';
COMMENT ON COLUMN haops.subscriptions.apply_errors IS 'errors while applying changes, since the statistics were reset';
COMMENT ON COLUMN haops.subscriptions.sync_errors IS 'errors while copying tables, since the statistics were reset';
COMMENT ON COLUMN haops.subscriptions.last_message_at IS
	'time of the last message from the publisher; NULL: no worker is running';
GRANT SELECT ON haops.subscriptions TO pg_monitor, haops_operator;

-- FOR ALL TABLES leaves out only unlogged tables, which standbys cannot read and a failover empties. Unlike a hook, an
-- event trigger also works without the preloaded library.
CREATE OR REPLACE FUNCTION haops_internal.warn_of_publication() RETURNS event_trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	publication pg_catalog.name := (SELECT min(p.pubname) FROM pg_event_trigger_ddl_commands() c
		JOIN pg_publication p ON (p.tableoid, p.oid) = (c.classid, c.objid) WHERE p.puballtables);
BEGIN
	IF publication IS NOT NULL AND current_setting('haops.published', true) IS DISTINCT FROM 'on' THEN
		RAISE WARNING 'publication "%" includes the tables of pg_haops', publication USING
			DETAIL = 'CREATE SUBSCRIPTION fails on a subscriber that does not have these tables.',
			HINT = 'Publish FOR TABLES IN SCHEMA instead, or exclude haops and haops_internal in the consumer.';
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.warn_of_publication() IS 'warns if the new publication is FOR ALL TABLES';

DO $$ BEGIN CREATE EVENT TRIGGER pg_haops_publication ON ddl_command_end WHEN TAG IN ('CREATE PUBLICATION')
	EXECUTE FUNCTION haops_internal.warn_of_publication(); EXCEPTION WHEN duplicate_object THEN END $$;
COMMENT ON EVENT TRIGGER pg_haops_publication IS 'warns if a new publication includes the tables of pg_haops';
-- inspect_objects.sql: the checks of haops.inspect() for indexes, constraints and collations; see inspect_checks.sql.

-- An index that goes is locked on standbys, where every query on its table holds it; CONCURRENTLY does not help there.
CREATE OR REPLACE FUNCTION haops_internal.standbys_wait() RETURNS jsonb
LANGUAGE sql VOLATILE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg('index.standbys_wait')
	WHERE pg_is_in_recovery() OR EXISTS (SELECT FROM pg_stat_get_wal_senders())
$$;
COMMENT ON FUNCTION haops_internal.standbys_wait() IS 'what to know before an index is dropped; NULL: no standby';
GRANT EXECUTE ON FUNCTION haops_internal.standbys_wait() TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.inspect_objects(
	OUT number integer, OUT "check" text, OUT only_on text, OUT query text)
RETURNS SETOF record
LANGUAGE SQL IMMUTABLE PARALLEL SAFE ROWS 10
SET search_path = pg_catalog, pg_temp
AS $checks$ VALUES
(500, 'invalid_indexes', NULL, $q$
	SELECT CASE state WHEN 'incomplete' THEN 'info' WHEN 'in progress' THEN 'not checked'
		ELSE 'warning' END AS severity,
		format('%I.%I', schema, index) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('index.invalid', haops_internal.msg(state),
			concat(pg_size_pretty(bytes)), "table", why),
			CASE WHEN state = 'failed' THEN lack END,
			CASE WHEN state = 'failed' AND costs_writes THEN haops_internal.msg('index.see_invalid') END,
			CASE WHEN state IN ('failed', 'leftover', 'half dropped')
				THEN haops_internal.standbys_wait() END) AS finding,
		CASE WHEN repair_statement IS NULL THEN drop_statement
			WHEN lack IS NULL AND EXISTS (SELECT FROM pg_index
			WHERE indexrelid = index_relation AND NOT indisunique AND indexprs IS NULL AND indpred IS NULL
				AND NOT indisready AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = indexrelid AND attlen < 0))
			THEN repair_statement END AS fix, -- the others may fail again on the same rows, or were to be dropped
		NULL AS undo, bytes AS weight
	FROM haops_internal.invalid_indexes CROSS JOIN LATERAL coalesce(haops_internal.lack_of_space(greatest(bytes, (
		SELECT haops_internal.index_bytes_to_come(i.indrelid, ARRAY(SELECT coalesce(a.attname, '')
			FROM unnest(i.indkey) k LEFT JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = k))
		FROM pg_index i WHERE i.indexrelid = index_relation AND state = 'failed'))),
		haops_internal.emptied_note(index_relation)) AS l (lack)
	WHERE state <> 'building' $q$),
(502, 'redundant_indexes', NULL, $q$
	SELECT 'info' AS severity, format('%I.%I', schema, index) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('index.redundant', pg_size_pretty(bytes), "table", why,
			covered_by),
			haops_internal.msg_list(warnings), haops_internal.standbys_wait()) AS finding,
		CASE WHEN warnings IS NULL AND drop_statement LIKE 'DROP INDEX CONCURRENTLY %'
			AND create_statement IS NOT NULL THEN drop_statement END AS fix,
		CASE WHEN warnings IS NULL AND drop_statement LIKE 'DROP INDEX CONCURRENTLY %' THEN create_statement END
			AS undo,
		bytes AS weight
	FROM haops_internal.redundant_indexes WHERE verdict = 'redundant'
		AND bytes > (SELECT haops_internal.size_floor('index')) $q$),
(504, 'unused_indexes', NULL, $q$
	WITH u AS MATERIALIZED (SELECT * FROM haops_internal.unused_indexes
		WHERE bytes > (SELECT haops_internal.size_floor('index')))
	SELECT 'info' AS severity, format('%I.%I', schema, index) AS object,
		haops_internal.msg('index.on_table', pg_size_pretty(bytes), "table",
			haops_internal.msg_join('; ', why, haops_internal.msg_list(warnings), haops_internal.standbys_wait()))
				AS finding,
		CASE WHEN warnings IS NULL AND drop_statement LIKE 'DROP INDEX CONCURRENTLY %'
			AND create_statement IS NOT NULL THEN drop_statement END AS fix,
		CASE WHEN warnings IS NULL AND drop_statement LIKE 'DROP INDEX CONCURRENTLY %' THEN create_statement END
			AS undo,
		bytes AS weight
	FROM u WHERE verdict = 'unused'
		AND (EXISTS (TABLE haops_internal.index_history_member) OR haops_internal.needs_samples(true))
		AND index_relation NOT IN (SELECT index_relation FROM haops_internal.redundant_indexes
			WHERE verdict = 'redundant')
	UNION ALL
	SELECT 'not checked', NULL, haops_internal.msg('index.short_history', count(*)), NULL, NULL, 0
	FROM u WHERE verdict IN ('insufficient history', 'unknown') HAVING count(*) > 0 $q$),
(506, 'unindexed_foreign_keys', NULL, $q$
	WITH k AS MATERIALIZED (SELECT *, partly_by IS NOT NULL AND NOT unfinished AS partly
		FROM haops_internal.unindexed_foreign_keys WHERE rows_estimated > 10000)
	SELECT CASE WHEN referenced_changes > 0 AND NOT partly THEN 'warning' ELSE 'info' END AS severity,
		format('%I.%I', schema, "table") AS object,
		haops_internal.msg_join('; ',
			haops_internal.msg(CASE WHEN partly THEN 'key.partly_indexed' ELSE 'key.unindexed' END,
				"constraint", rows_estimated, referenced_changes),
			CASE WHEN partly THEN haops_internal.msg('key.may_suffice', partly_by)
				WHEN unfinished THEN haops_internal.msg('key.unfinished')
				WHEN haops_internal.printable(format('%I.%I', schema, "table")) IS NULL THEN NULL
				WHEN create_statement IS NULL THEN haops_internal.msg('key.types_differ')
				WHEN length(create_statement) > 600 OR lack IS NOT NULL
				THEN haops_internal.msg('key.see_view') END,
			lack, CASE WHEN offered AND create_statement IS NOT NULL AND drop_statement IS NOT NULL
				THEN haops_internal.msg('key.before_undo', haops_internal.standbys_wait()) END) AS finding,
		CASE WHEN offered THEN create_statement END AS fix,
		CASE WHEN offered AND create_statement IS NOT NULL THEN drop_statement END AS undo,
		rows_estimated::numeric * (1 + referenced_changes) AS weight, quote_ident("constraint") AS about
	FROM (SELECT *, lack IS NULL AND NOT partly AND row_number() OVER (PARTITION BY create_statement) = 1
			AND NOT EXISTS (SELECT FROM k AS wider WHERE (wider.schema, wider."table") = (k.schema, k."table")
				AND (cardinality(wider.columns), k.create_statement) > (cardinality(k.columns),
					wider.create_statement)
				AND wider.create_statement IS NOT NULL AND NOT wider.partly
				AND arraycontains(wider.columns[:cardinality(k.columns)], k.columns)) AS offered
		FROM k, LATERAL (SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
			WHERE (n.nspname, c.relname) = (k.schema, k."table")) AS t,
		coalesce(haops_internal.lack_of_space(haops_internal.index_bytes_to_come(t.oid, columns)),
			haops_internal.emptied_note(t.oid)) AS l (lack)) AS f $q$),
-- Even for a foreign key the planner computes the expressions of checks, indexes and statistics of both tables.
(510, 'constraints_not_valid', NULL, $q$
	SELECT 'info' AS severity, format('%I.%I', n.nspname, t.relname) AS object,
		haops_internal.msg('table.not_validated', c.conname) AS finding, NULL AS fix, NULL AS undo,
		t.relpages AS weight, quote_ident(c.conname) AS about
	FROM pg_constraint c JOIN pg_class t ON t.oid = c.conrelid
	JOIN pg_namespace n ON n.oid = t.relnamespace
	WHERE NOT c.convalidated AND c.conparentid = 0 AND c.contype IN ('c', 'f', 'n') AND t.relpersistence <> 't'
		AND c.coninhcount = 0
		AND coalesce((to_jsonb(c) ->> 'conenforced')::boolean, true) $q$),
(520, 'no_primary_key', NULL, $q$
	WITH RECURSIVE published (relid, name) AS (
		SELECT t.relid, u.pubname FROM pg_publication u, LATERAL (
			SELECT prrelid FROM pg_publication_rel WHERE prpubid = u.oid
			UNION ALL SELECT c.oid FROM pg_class c WHERE c.relkind IN ('r', 'p') AND c.oid >= 16384 AND (u.puballtables
				OR c.relnamespace IN (SELECT pnnspid FROM pg_publication_namespace WHERE pnpubid = u.oid))) AS t (relid)
		WHERE u.pubupdate OR u.pubdelete
		UNION
		SELECT h.inhrelid, name FROM published JOIN pg_inherits h ON h.inhparent = relid
		JOIN pg_class c ON c.oid = h.inhrelid AND c.relispartition),
	failing AS (
		SELECT c.oid, c.relnamespace, c.relname, c.relpages, min(quote_ident(name)) AS name
		FROM published JOIN pg_class c ON c.oid = relid
		WHERE c.relkind = 'r' AND c.relpersistence = 'p' AND c.relreplident <> 'f' AND NOT EXISTS (
			SELECT FROM pg_index i WHERE i.indrelid = c.oid
				AND (i.indisreplident OR c.relreplident = 'd' AND i.indisprimary AND i.indimmediate))
		GROUP BY 1, 2, 3, 4)
	SELECT 'warning' AS severity, format('%s.%I', relnamespace::regnamespace, relname) AS object,
		haops_internal.msg('table.no_identity', name) AS finding,
		NULL AS fix, NULL AS undo, relpages AS weight
	FROM failing
	UNION ALL
	SELECT 'warning', format('%s.%I', c.relnamespace::regnamespace, c.relname),
		haops_internal.msg('table.wrong_identity', min(quote_ident(u.pubname))), NULL, NULL, min(c.relpages)
	FROM pg_publication_rel r JOIN pg_publication u ON u.oid = r.prpubid AND (u.pubupdate OR u.pubdelete)
	JOIN pg_class c ON c.oid = r.prrelid AND NOT (c.relispartition AND u.pubviaroot)
		AND (c.relkind = 'r' OR (c.oid, c.relreplident) IN ( -- it stands for the partitions that are like it
			SELECT pg_partition_root(oid)::oid, relreplident FROM pg_class WHERE relispartition AND relkind = 'r'))
	LEFT JOIN pg_index i ON i.indrelid = c.oid AND (i.indisreplident OR c.relreplident = 'd' AND i.indisprimary)
	WHERE c.oid NOT IN (SELECT oid FROM failing) AND CASE WHEN c.relreplident = 'f' THEN r.prattrs IS NOT NULL
		ELSE NOT arraycontained((i.indkey::smallint[])[0:i.indnkeyatts - 1], r.prattrs::smallint[]) OR EXISTS (
			SELECT FROM regexp_matches(r.prqual::text, ':varattno ([0-9]+)', 'g') m
			WHERE m[1]::smallint <> ALL ((i.indkey::smallint[])[0:i.indnkeyatts - 1])) END
	GROUP BY 2
	UNION ALL
	SELECT 'info', format('%I.%I', n.nspname, c.relname),
		haops_internal.msg_join(', ', haops_internal.msg('table.no_primary_key'), CASE WHEN c.relpages > 0
			THEN pg_size_pretty(c.relpages * current_setting('block_size')::bigint) END),
		NULL, NULL, c.relpages
	FROM pg_class c
	JOIN pg_namespace n ON n.oid = c.relnamespace
	WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND NOT c.relispartition AND c.relreplident <> 'f'
		AND (c.relkind = 'r' OR c.oid NOT IN (SELECT pg_partition_root(p.oid)::oid FROM pg_class p
			WHERE p.relispartition AND p.relkind = 'r' AND pg_partition_root(p.oid) IS NOT NULL
				AND (p.relreplident = 'f' OR p.oid IN (SELECT indrelid FROM pg_index WHERE indisprimary
					OR indisreplident))))
		AND n.nspname <> 'information_schema' AND n.nspname !~ '^pg_' AND c.oid NOT IN (SELECT oid FROM failing)
		AND NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indisunique AND i.indisvalid
			AND i.indpred IS NULL AND i.indnkeyatts = (SELECT count(*) FROM pg_attribute a WHERE a.attrelid = c.oid
				AND a.attnotnull AND a.attnum = ANY (i.indkey[0:i.indnkeyatts - 1])))
		AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid
			AND d.objsubid = 0 AND d.deptype = 'e') $q$),
(530, 'disabled_triggers', NULL, $q$
	SELECT DISTINCT CASE WHEN g.tgisinternal THEN 'warning' ELSE 'info' END AS severity,
		format('%I.%I', n.nspname, c.relname) AS object,
		haops_internal.msg_join('; ',
			CASE WHEN k.contype <> 'f' AND g.tgisinternal THEN haops_internal.msg('trigger.of_constraint', k.conname)
			WHEN g.tgisinternal THEN haops_internal.msg('trigger.of_key', k.conname)
			ELSE haops_internal.msg('trigger.disabled', g.tgname) END,
			haops_internal.msg('trigger.ask_why')) AS finding, NULL AS fix, NULL AS undo, 0 AS weight,
		quote_ident(CASE WHEN g.tgisinternal THEN k.conname ELSE g.tgname END) AS about
	FROM pg_trigger g
	JOIN pg_class c ON c.oid = g.tgrelid
	JOIN pg_namespace n ON n.oid = c.relnamespace
	LEFT JOIN pg_constraint k ON k.oid = g.tgconstraint
	WHERE (g.tgenabled = 'D' OR g.tgenabled = 'R' AND g.tgisinternal)
		AND c.relpersistence <> 't' AND (NOT g.tgisinternal OR k.conname IS NOT NULL)
		AND NOT EXISTS (SELECT FROM pg_trigger p WHERE p.oid = g.tgparentid AND p.tgenabled = 'D') $q$),
(540, 'collation_versions', NULL, $q$
	SELECT 'critical' AS severity, haops_internal.msg('object.database', d.datname) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('collation.database',
			regexp_replace(d.datcollversion, '[^0-9.]', '?', 'g'), v.actual,
			coalesce(haops_internal.printable(quote_ident(d.datname)), '...')),
			haops_internal.msg('collation.duplicates'),
			haops_internal.msg('collation.exclusion'),
			haops_internal.msg('collation.rebuild_locks'),
			haops_internal.msg('collation.partitions'),
			CASE WHEN d.datname = current_database() THEN l.lack END, haops_internal.standbys_wait()) AS finding,
		CASE WHEN d.datname = current_database() AND l.lack IS NULL
			THEN format('REINDEX DATABASE CONCURRENTLY %I', d.datname) END AS fix,
		NULL AS undo, 2 AS weight
	FROM pg_database d CROSS JOIN LATERAL (SELECT pg_database_collation_actual_version(d.oid) AS actual) AS v
	CROSS JOIN (SELECT haops_internal.lack_of_space(sum(s.index_bytes)) AS lack
		FROM haops_internal.table_sizes() s) AS l
	WHERE d.datcollversion <> v.actual AND NOT pg_is_in_recovery()
	UNION ALL
	SELECT 'warning', haops_internal.msg('object.collation', quote_ident(n.nspname), c.collname),
		haops_internal.msg_join('; ',
			haops_internal.msg('collation.changed', regexp_replace(c.collversion, '[^0-9.]', '?', 'g'), v.actual,
			coalesce(haops_internal.printable(format('%I.%I', n.nspname, c.collname)), '...')),
			CASE WHEN length(i.statements) > 400 OR haops_internal.printable(i.statements) IS NULL AND i.count > 0
				THEN haops_internal.msg('collation.many_indexes', i.count)
				WHEN i.count > 1 OR i.locks OR t.hidden OR p.tables IS NOT NULL
				THEN haops_internal.msg('collation.statements', i.statements) END,
			CASE WHEN i.locks THEN haops_internal.msg('collation.rebuild_locks') END, i.lack,
			CASE WHEN t.hidden THEN haops_internal.msg('collation.in_types') END,
			haops_internal.msg('collation.partitioned_tables', p.tables)),
		CASE WHEN i.lack IS NULL AND i.count = 1 AND NOT (i.locks OR t.hidden) AND p.tables IS NULL
			THEN i.statements END, NULL, 1
	FROM pg_collation c
	JOIN pg_namespace n ON n.oid = c.collnamespace AND n.nspname !~ '^pg_temp_'
	CROSS JOIN LATERAL (SELECT pg_collation_actual_version(c.oid) AS actual) AS v
	CROSS JOIN LATERAL (
		SELECT string_agg(DISTINCT format('REINDEX INDEX %s%s', CASE WHEN NOT x.indisexclusion THEN 'CONCURRENTLY ' END,
				x.indexrelid::regclass), E';\n') AS statements,
			count(DISTINCT x.indexrelid), bool_or(x.indisexclusion) AS locks,
			haops_internal.lack_of_space(sum(haops_internal.index_bytes(x.indexrelid))) AS lack
		FROM pg_index x JOIN pg_class xc ON xc.oid = x.indexrelid AND xc.relpersistence <> 't' AND xc.relkind = 'i'
		WHERE c.collversion <> v.actual AND x.indexrelid IN (
			SELECT d.objid FROM pg_depend d
			WHERE d.classid = 'pg_class'::regclass AND d.refclassid = 'pg_collation'::regclass AND d.refobjid = c.oid
			UNION -- an expression or a predicate takes the collation of its columns, and that is not recorded
			SELECT e.indexrelid FROM pg_index e JOIN pg_attribute a ON a.attrelid = e.indrelid
			WHERE a.attcollation = c.oid AND (e.indexprs IS NOT NULL OR e.indpred IS NOT NULL))) AS i
	CROSS JOIN LATERAL (SELECT EXISTS (SELECT FROM pg_range WHERE rngcollation = c.oid) OR EXISTS (SELECT FROM
		pg_attribute a, pg_class k WHERE k.oid = attrelid AND relkind = 'c' AND attcollation = c.oid)) AS t (hidden)
	CROSS JOIN LATERAL (SELECT string_agg(partrelid::regclass::text, ', ') FROM pg_partitioned_table
		WHERE c.oid = ANY (partcollation) AND (partstrat = 'r' OR NOT c.collisdeterministic)) AS p (tables)
	WHERE c.collversion <> v.actual AND NOT pg_is_in_recovery() AND EXISTS (SELECT FROM pg_depend d
		WHERE d.refclassid = 'pg_collation'::regclass AND d.refobjid = c.oid)
	UNION ALL
	SELECT v.severity, v.object,
		haops_internal.msg('collation.standby', regexp_replace(v.built, '[^0-9.]', '?', 'g'), v.actual), NULL, NULL, 1
	FROM (SELECT 'critical', haops_internal.msg('object.database', datname), datcollversion,
		pg_database_collation_actual_version(oid)
		FROM pg_database
		UNION ALL
		SELECT 'warning', haops_internal.msg('object.collation', c.collnamespace::regnamespace, c.collname),
			c.collversion,
			pg_collation_actual_version(c.oid)
		FROM pg_collation c WHERE c.collversion IS NOT NULL AND EXISTS (SELECT FROM pg_depend d
			WHERE d.refclassid = 'pg_collation'::regclass AND d.refobjid = c.oid) OFFSET 0)
		AS v (severity, object, built, actual)
	WHERE pg_is_in_recovery() AND v.built <> v.actual $q$),
(550, 'extensions_outdated', NULL, $q$
	SELECT CASE WHEN available IS NULL THEN 'warning' ELSE 'info' END AS severity,
		haops_internal.msg('object.extension', extension) AS object,
		haops_internal.msg_join('; ', coalesce(haops_internal.msg('extension.outdated', installed, available),
				haops_internal.msg('extension.no_files', installed)),
			haops_internal.msg('extension.update', remedy)) AS finding,
		NULL AS fix, NULL AS undo, 0 AS weight
	FROM haops.extensions_outdated $q$)
$checks$;
COMMENT ON FUNCTION haops_internal.inspect_objects() IS 'a part of haops_internal.inspect_checks()';
-- inspect_checks.sql: the checks of haops.inspect().
--
-- An entry has a number (the order), a name, only_on ('primary', 'standby' or NULL for both), and a query with these
-- columns: severity (critical, warning, info), object and finding (messages, or text that needs no translation), fix
-- and undo (complete statements or NULL), weight (the largest comes first), and, if one object can have several
-- findings, about (the key by which the next report recognizes each). The message why.NAME says why the check matters.
--
-- A fix is what a careful DBA would run without asking anybody. If there is no such statement, fix is NULL and the
-- finding says what to find out. Queries run with the rights of the caller and search_path pg_catalog, read-only and
-- with a time limit. If one fails, the others still run. format() quotes names in statements. Statements contain no
-- comments with names, because a line break in a name would end the comment.

CREATE OR REPLACE FUNCTION haops_internal.inspect_checks(
	OUT number integer, OUT "check" text, OUT only_on text, OUT why text, OUT query text)
RETURNS SETOF record
LANGUAGE SQL STABLE PARALLEL SAFE ROWS 50
SET search_path = pg_catalog, pg_temp
AS $checks$
SELECT number, "check", only_on, haops_internal.format_message(haops_internal.msg('why.' || "check")), query
FROM (SELECT * FROM haops_internal.inspect_objects() UNION ALL VALUES

-- ---- Availability ----

(100, 'cluster_members', NULL, $q$
	SELECT CASE WHEN bool_or(p.severity = 'critical' AND code <> 'member_blocked') THEN 'critical'
			ELSE 'warning' END AS severity,
		coalesce(haops_internal.msg('object.member', member), haops_internal.msg('cluster')) AS object,
		haops_internal.msg_join('; ', VARIADIC
			array_agg(jsonb_build_object('en', p.reason, 'zh', zh.reason) ORDER BY ordinality)
			|| array_agg(DISTINCT jsonb_build_object('en', p.remedy, 'zh', zh.remedy))
				FILTER (WHERE p.remedy IS NOT NULL)) AS finding,
		NULL AS fix, NULL AS undo, -min(ordinality) AS weight
	FROM haops_internal.cluster_problems('en') WITH ORDINALITY AS p
	LEFT JOIN (SELECT ordinality, code, reason, remedy FROM haops_internal.cluster_problems('zh') WITH ORDINALITY) zh
		USING (ordinality, code)
	WHERE code NOT IN ('not_ready', 'no_leader') -- the next two checks
	GROUP BY member $q$),
(105, 'cluster_writes', NULL, $q$
	SELECT 'critical' AS severity, haops_internal.msg('cluster') AS object,
		haops_internal.msg('cluster.no_writes') AS finding,
		NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.readiness WHERE verdict IN ('fenced', 'no_majority', 'no_leader', 'stalled') $q$),
(110, 'failover_readiness', 'primary', $q$
	SELECT 'critical' AS severity, haops_internal.msg('cluster') AS object,
		haops_internal.msg_join('; ', haops_internal.msg('cluster.not_ready', haops_internal.msg_cluster(reason)),
			(SELECT jsonb_object_agg(l, p.remedy) FROM unnest('{en,zh}'::text[]) l, haops_internal.cluster_problems(l) p
			WHERE p.code = 'not_ready' AND p.remedy IS NOT NULL)) AS finding,
		NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.readiness WHERE NOT ready AND verdict <> 'manual' $q$),
(120, 'fence', NULL, $q$
	SELECT CASE WHEN NOT open THEN 'critical' ELSE 'info' END AS severity, haops_internal.msg('this server') AS object,
		CASE WHEN NOT open THEN haops_internal.msg('cluster.no_lease')
			ELSE haops_internal.msg('cluster.refused', refused, unacknowledged) END
			AS finding, NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.fence
	WHERE member AND ((NOT open AND NOT pg_is_in_recovery()) OR refused > 0 OR unacknowledged > 0) $q$),
(130, 'replication_lag', NULL, $q$
	SELECT CASE WHEN state IN ('wal_missing', 'no_receiver') OR lag_bytes > 1073741824 OR lag > interval '5 minutes'
			THEN 'critical' ELSE 'warning' END AS severity,
		CASE WHEN this_server THEN haops_internal.msg('this server')
			ELSE haops_internal.msg('object.standby', standby) END AS object,
		haops_internal.msg_join(', ', haops_internal.msg(state),
			haops_internal.msg('lag.behind', pg_size_pretty(lag_bytes)),
			haops_internal.msg('lag.behind', date_trunc('second', lag)), note::jsonb,
			CASE WHEN state = 'paused' THEN haops_internal.msg('lag.paused') END) AS finding,
		NULL AS fix, NULL AS undo, lag_bytes AS weight
	FROM haops_internal.replication_lag_rows()
	WHERE (state IN ('wal_missing', 'no_receiver', 'paused', 'stalled', 'unknown')
			OR lag_bytes > 67108864 OR lag > interval '30 seconds')
		AND (flush_lag_bytes > 1048576 OR NOT EXISTS (SELECT FROM haops.cluster c WHERE c.state = 'delayed'
			AND c.member = standby)) $q$),
(140, 'replication_slots', NULL, $q$
	SELECT severity, haops_internal.msg('object.slot', slot) AS object,
		haops_internal.msg_join(', ', haops_internal.msg(state),
			haops_internal.msg('slot.retained', pg_size_pretty(retained_bytes)),
			haops_internal.msg('slot.safe_bytes', pg_size_pretty(safe_bytes)),
			haops_internal.msg('slot.time_to_loss', nullif(date_trunc('second', time_to_loss), '0')),
			s.note, haops_internal.msg(r.note)) AS finding,
		NULL AS fix, NULL AS undo, retained_bytes AS weight
	FROM haops_internal.replication_slots s
	CROSS JOIN LATERAL haops_internal.remedy(CASE state WHEN 'lost' THEN 'lost ' ELSE '' END || kind || ' slot',
		NULL, slot, NULL, NULL, NULL) AS r
	WHERE severity <> 'ok' $q$),
(145, 'subscriptions', 'primary', $q$
	SELECT CASE WHEN apply_errors + sync_errors > 0 AND state = 'failing' THEN 'critical'
		ELSE 'warning' END AS severity,
		haops_internal.msg('object.subscription', haops_internal.readable(subscription),
			haops_internal.readable(database)) AS object,
		haops_internal.msg('subscription.' || state, apply_errors, sync_errors) AS finding,
		NULL AS fix, NULL AS undo, apply_errors + sync_errors AS weight
	FROM haops.subscriptions WHERE state = 'failing' OR state = 'disabled' AND apply_errors + sync_errors > 0 $q$),
(150, 'wal_archiving', NULL, $q$
	SELECT severity, haops_internal.msg('archive') AS object,
		haops_internal.msg_join(', ', haops_internal.msg(state), haops_internal.msg('archive.waiting', ready_files),
			haops_internal.msg('archive.oldest', date_trunc('second', oldest_ready_age)),
			haops_internal.msg('archive.last_failed', last_failed),
			haops_internal.msg('archive.gap', nullif(gap_files, 0), first_gap)) AS finding,
		NULL AS fix, NULL AS undo, ready_files AS weight
	FROM haops.wal_archiving WHERE severity <> 'ok'
	UNION ALL
	SELECT 'info', to_jsonb(text 'archive_command'), haops_internal.msg('archive.stores_nothing'), NULL, NULL, 0
	WHERE current_setting('archive_command') ~ '^ *((/usr)?/bin/)?(true|:|exit 0|cd [.]) *$'
		AND current_setting('archive_library') = '' $q$),
(160, 'recovery_conflicts', 'standby', $q$
	SELECT 'info' AS severity, haops_internal.msg('object.database', haops_internal.readable(database)) AS object,
		haops_internal.msg_join(', ', coalesce(
				haops_internal.msg('conflict.canceled_since', canceled, date_trunc('second', stats_reset)),
				haops_internal.msg('conflict.canceled', canceled)), note,
			CASE WHEN by_snapshot > 0 AND NOT current_setting('hot_standby_feedback')::boolean
				THEN haops_internal.msg('conflict.use_feedback') END) AS finding,
		NULL AS fix, NULL AS undo, canceled AS weight
	FROM haops_internal.recovery_conflicts WHERE canceled > 0 $q$),
(170, 'unlogged_tables', 'primary', $q$
	SELECT 'warning' AS severity, format('%I.%I', n.nspname, c.relname) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('unlogged.table', pg_size_pretty(s.bytes)),
			haops_internal.msg('unlogged.set_logged'), l.lack,
			haops_internal.msg('unlogged.references', k.other),
			haops_internal.msg('unlogged.published', p.name)) AS finding,
		NULL AS fix, NULL AS undo, s.bytes AS weight
	FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
	JOIN (SELECT relation, table_bytes + coalesce(toast_bytes, 0) + index_bytes AS bytes
		FROM haops_internal.table_sizes()) AS s ON s.relation = c.oid
	CROSS JOIN LATERAL haops_internal.lack_of_space(s.bytes) AS l (lack)
	CROSS JOIN LATERAL (SELECT min(quote_ident(pubname)) FROM pg_publication WHERE puballtables
		OR oid IN (SELECT pnpubid FROM pg_publication_namespace WHERE pnnspid = n.oid OR c.relispartition)
		OR oid IN (SELECT prpubid FROM pg_publication_rel, pg_partition_ancestors(c.oid)
			WHERE prrelid = relid)) p (name)
	CROSS JOIN LATERAL (SELECT min(r.oid::regclass::text) FROM pg_constraint f JOIN pg_class r ON r.oid = f.confrelid
		WHERE f.conrelid = c.oid AND r.oid <> c.oid AND r.relpersistence = 'u') k (other)
	WHERE c.relkind = 'r' AND c.relpersistence = 'u'
	UNION ALL
	SELECT 'warning', c.oid::regclass::text,
		haops_internal.msg('unlogged.sequence'), NULL, NULL, 0
	FROM pg_class c WHERE c.relkind = 'S' AND c.relpersistence = 'u' AND EXISTS (
		SELECT FROM pg_class t WHERE t.relpersistence = 'p' AND t.relkind IN ('r', 'p') AND t.oid = ANY (ARRAY(
			SELECT a.adrelid FROM pg_depend d JOIN pg_attrdef a ON (a.tableoid, a.oid) = (d.classid, d.objid)
			WHERE (d.refclassid, d.refobjid) = (c.tableoid, c.oid)
			UNION ALL SELECT refobjid FROM pg_depend WHERE (classid, objid, deptype) = (c.tableoid, c.oid, 'i')))) $q$),

-- ---- Limits that stop the server ----

-- A VACUUM that cuts a table short locks it, on standbys too: there its readers would wait, and be ended.
(200, 'wraparound', NULL, $q$
	SELECT CASE WHEN greatest(xid_age, mxid_age) > 1200000000 THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg('object.database', haops_internal.readable(database)) AS object,
		haops_internal.msg_join('; ',
			haops_internal.msg('age.database', xid_percent, mxid_percent, xid_age, mxid_age),
			CASE WHEN NOT allows_connections THEN haops_internal.msg('age.no_connections')
				WHEN one_by_one THEN haops_internal.msg('age.one_by_one') END) AS finding,
		CASE WHEN database = current_database() THEN haops_internal.vacuum_below(450000000) || CASE WHEN one_by_one
			THEN ' ' || haops_internal.names_that_fit(ARRAY(SELECT format('%I.%I', schema, "table")
				FROM haops.table_age a WHERE greatest(a.xid_age, a.mxid_age) > 450000000 AND schema !~ '^pg_temp_'
				ORDER BY greatest(a.xid_age, a.mxid_age) DESC LIMIT 100)) ELSE '' END END AS fix, NULL AS undo,
		greatest(xid_percent, mxid_percent) AS weight
	FROM haops.wraparound, LATERAL (SELECT database = current_database()
		AND EXISTS (SELECT FROM haops_internal.new_table n WHERE n.xid_age <= 450000000)) AS o (one_by_one)
	WHERE greatest(xid_age, mxid_age) > 500000000 $q$),
(210, 'old_tables', 'primary', $q$
	SELECT 'warning' AS severity, format('%I.%I', schema, "table") AS object,
		CASE WHEN schema ~ '^pg_temp_' THEN haops_internal.msg('age.temporary', age)
			WHEN toast_is_older THEN haops_internal.msg_join(', ', age, haops_internal.msg('table.in_toast'))
			ELSE age END AS finding,
		CASE WHEN schema !~ '^pg_temp_' THEN format('%s %I.%I',
			haops_internal.vacuum_below(current_setting('autovacuum_freeze_max_age')::bigint),
			schema, "table") END AS fix,
		NULL AS undo, xid_age AS weight
	FROM haops.table_age, haops_internal.msg('age.table', xid_age, forced_vacuum_percent) AS age
	WHERE forced_vacuum_percent > 125 $q$),
(220, 'sequences', NULL, $q$
	SELECT CASE WHEN percent IS NULL OR percent <= 75 THEN 'not checked' WHEN percent > 90 THEN 'critical'
		ELSE 'warning' END AS severity,
		coalesce("column", format('%I.%I', schema, "sequence")) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('sequence.used', percent, last_value, "limit"), note,
			CASE WHEN percent > 75 AND "limit" IN (32767, 2147483647)
				AND note ->> 0 IS DISTINCT FROM 'sequence.narrow_sequence'
				THEN haops_internal.msg('sequence.use_bigint') END) AS finding,
		NULL AS fix, NULL AS undo, percent AS weight
	FROM haops_internal.sequences WHERE percent > 75
		OR note ->> 0 IN ('sequence.locked', 'sequence.cycles_unique', 'sequence.nears_zero', 'sequence.unknown_column')
	$q$),
(230, 'disk_space', NULL, $q$
	SELECT DISTINCT ON (filesystem) CASE WHEN used_percent > 90 THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg_join(' ', haops_internal.msg(place), name, path) AS object,
		haops_internal.msg('disk.used', used_percent, pg_size_pretty(free_bytes), pg_size_pretty(total_bytes))
			AS finding, NULL AS fix, NULL AS undo, used_percent AS weight
	FROM haops.disk_space WHERE used_percent > 80 ORDER BY filesystem, place $q$),
(240, 'connections', NULL, $q$
	SELECT CASE WHEN percent > 95 THEN 'critical' ELSE 'warning' END AS severity,
		CASE WHEN scope = 'server' THEN haops_internal.msg('server')
			ELSE haops_internal.msg('object.' || scope, haops_internal.readable(name)) END AS object,
		haops_internal.msg('activity.connections', least(used, "limit"), "limit",
			least(percent, 100), active, idle, idle_in_transaction) AS finding,
		NULL AS fix, NULL AS undo, percent AS weight
	FROM haops.connections WHERE percent > 80 $q$),
(250, 'checksum_failures', NULL, $q$
	SELECT CASE WHEN failures > 0 THEN 'critical' ELSE 'info' END AS severity,
		coalesce(haops_internal.msg('object.database', database), haops_internal.msg('shared catalog')) AS object,
		CASE WHEN failures > 0 THEN haops_internal.msg('disk.checksum_failures', failures, concat(last_failure))
			ELSE haops_internal.msg('disk.no_checksums') END AS finding,
		NULL AS fix, NULL AS undo, failures AS weight
	FROM haops.checksum_failures
	WHERE failures > 0 OR (NOT checksums_enabled AND database = current_database()) $q$),

-- ---- Transactions and locks ----

(300, 'blockers', NULL, $q$
	SELECT CASE WHEN blocked >= 10 OR longest_wait > interval '5 minutes' THEN 'critical' ELSE 'warning' END
			AS severity,
		coalesce(haops_internal.msg('object.process', pid), haops_internal.msg('object.prepared', gid)) AS object,
		haops_internal.msg_join('; ',
			haops_internal.msg('transaction.blocks', blocked, concat(date_trunc('second', longest_wait))),
			haops_internal.msg('object.application', nullif(application, '')), remedy_note) AS finding,
		remedy AS fix, NULL AS undo, blocked AS weight
	FROM haops_internal.blockers WHERE longest_wait > interval '1 minute'
		OR blocked >= 10 AND (longest_wait > interval '3 seconds' OR xact_age > interval '1 minute') $q$),
(310, 'long_transactions', NULL, $q$
	SELECT CASE WHEN NOT holds_horizon THEN 'info'
			WHEN xact_age > interval '2 hours' OR (state LIKE 'idle%' AND state_age > interval '15 minutes')
			THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg('object.session', pid, concat(quote_ident(username)), concat(quote_ident(database)))
			AS object,
		haops_internal.msg_join('; ',
			haops_internal.msg_join(', ', haops_internal.msg(state),
				haops_internal.msg('transaction.open', date_trunc('second', xact_age)),
				CASE WHEN holds_horizon THEN haops_internal.msg('transaction.keeps_rows') END),
			haops_internal.msg_join(': ', haops_internal.msg(r.note), left(haops_internal.without_strings(query), 100)))
				AS finding,
		r.statement AS fix, NULL AS undo, extract(epoch FROM xact_age) AS weight
	FROM (SELECT *, row_number() OVER (ORDER BY has_written AND state LIKE 'idle in%' DESC NULLS LAST, state_age DESC)
		AS place FROM haops.long_transactions) AS t
	CROSS JOIN LATERAL haops_internal.remedy('client backend', pid, NULL, state,
		(SELECT a.wait_event FROM pg_stat_activity a WHERE a.pid = t.pid),
		CASE WHEN state LIKE 'idle in%' AND has_written AND place <= 20 THEN state_age END) AS r
	WHERE pid IS NOT NULL AND (xact_age > interval '30 minutes'
		OR (state LIKE 'idle in transaction%' AND holds_horizon AND state_age > interval '5 minutes')) $q$),
(320, 'prepared_transactions', NULL, $q$
	SELECT CASE WHEN xact_age > interval '1 hour' THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg('object.prepared_in', gid, database) AS object,
		haops_internal.msg('transaction.prepared', date_trunc('second', xact_age), haops_internal.msg(r.note))
			AS finding,
		r.statement AS fix, NULL AS undo, extract(epoch FROM xact_age) AS weight
	FROM haops.long_transactions
	CROSS JOIN LATERAL haops_internal.remedy('prepared transaction', NULL, gid, NULL, NULL, NULL) AS r
	WHERE gid IS NOT NULL AND xact_age > interval '5 minutes' $q$),
(330, 'horizon', NULL, $q$
	SELECT 'warning' AS severity,
		haops_internal.msg_join(' ', haops_internal.msg(kind), coalesce(quote_ident(name), application), pid) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('transaction.horizon', haops_internal.msg('keeps.' || keeps),
			xid_age,
			coalesce(to_jsonb(date_trunc('second', since)::text), haops_internal.msg('transaction.unknown_start'))),
				remedy_note) AS finding,
		remedy AS fix, NULL AS undo, xid_age AS weight
	FROM haops_internal.horizon WHERE xid_age > 10000000 $q$),

-- ---- Space and vacuum ----

(400, 'autovacuum', 'primary', $q$
	SELECT CASE WHEN due = '{"analyze by hand"}' THEN 'info' ELSE 'warning' END AS severity,
		format('%I.%I', schema, "table") AS object,
		haops_internal.msg_join(', ', haops_internal.msg('vacuum.due',
				haops_internal.msg_join(', ', VARIADIC ARRAY(SELECT haops_internal.msg('due.' || unnest(due))))),
			haops_internal.msg('vacuum.dead_rows', dead_rows, dead_ratio),
			haops_internal.msg('vacuum.last', date_trunc('second', last_vacuum)), note,
			CASE WHEN note ->> 0 = 'vacuum.disabled' AND current_setting('autovacuum')::boolean
				THEN haops_internal.msg('vacuum.ask_why') END, emptied,
			CASE WHEN has_new THEN haops_internal.msg('vacuum.new_partitions') END) AS finding,
		CASE WHEN emptied IS NOT NULL OR has_new OR relation IN (TABLE haops_internal.table_left_alone) THEN NULL
			WHEN due = '{"analyze by hand"}' THEN format('ANALYZE %I.%I', schema, "table")
			ELSE format('VACUUM (ANALYZE, TRUNCATE false) %I.%I', schema, "table") END AS fix,
		NULL AS undo, dead_rows AS weight
	FROM haops_internal.autovacuum_queue, LATERAL (SELECT relation IN (SELECT pg_partition_ancestors(n.relation)
		FROM haops_internal.new_table n WHERE n.relispartition)) AS p (has_new),
		haops_internal.emptied_note(relation) AS emptied
	WHERE pid IS NULL AND due <> '{}' AND (NOT enabled OR 'analyze by hand' = ANY (due)
		OR (dead_ratio >= 10 AND coalesce(last_vacuum, pg_postmaster_start_time()) < now() - interval '1 day')) $q$),
(410, 'statistics_lost', 'primary', $q$
	WITH lost AS MATERIALIZED (
		SELECT relation, c.relpages FROM haops_internal.autovacuum_queue JOIN pg_class c ON c.oid = relation
		WHERE note ->> 0 = 'vacuum.statistics_lost' AND schema <> 'information_schema'
			AND schema !~ '^pg_' AND c.relkind <> 't') -- ANALYZE leaves those out
	SELECT 'info' AS severity, haops_internal.msg('object.database', current_database()) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('vacuum.unknown_tables', count(*)),
			CASE WHEN count(*) > 1 THEN haops_internal.msg('vacuum.worst_first') END,
			haops_internal.msg('vacuum.see_queue')) AS finding,
		'ANALYZE ' || haops_internal.names_that_fit(ARRAY(SELECT relation::regclass::text
			FROM (SELECT * FROM lost WHERE relation NOT IN (TABLE haops_internal.table_left_alone)
				ORDER BY relpages DESC, relation LIMIT 100) l
			WHERE NOT haops_internal.seems_emptied(relation))) AS fix, NULL AS undo, count(*) AS weight
	FROM lost HAVING count(*) > 0
	UNION ALL
	SELECT 'warning', to_jsonb(relation::regclass::text), haops_internal.msg('vacuum.uncounted'),
		CASE WHEN relation NOT IN (TABLE haops_internal.table_left_alone) THEN 'ANALYZE ' || relation::regclass END,
		NULL, bytes
	FROM haops_internal.uncounted_table $q$),
(420, 'table_bloat', NULL, $q$
	SELECT CASE WHEN verdict = 'uncertain' OR verdict IS NULL THEN 'not checked' ELSE 'warning' END AS severity,
		format('%I.%I', schema, "table") AS object,
		CASE WHEN verdict = 'uncertain' OR verdict IS NULL
			THEN haops_internal.msg('bloat.too_old')
			ELSE haops_internal.msg_join(', ',
				haops_internal.msg('bloat.reclaimable', pg_size_pretty(reclaimable_bytes),
				pg_size_pretty(bytes), reclaimable_percent),
				CASE part WHEN 'toast' THEN haops_internal.msg('table.in_toast') END) END AS finding,
		format('SELECT * FROM haops.relation_bloat(%L)', format('%I.%I', schema, "table")) AS fix, NULL AS undo,
		coalesce(reclaimable_bytes, 0) AS weight
	FROM (SELECT *, row_number() OVER (ORDER BY reclaimable_bytes DESC NULLS LAST) AS place
		FROM haops_internal.bloat_by_part, haops_internal.size_floor('bloat') AS floor
		WHERE reclaimable_bytes > floor AND reclaimable_percent > 30 AND verdict <> 'small'
			OR verdict IS NULL AND bytes > greatest(floor, 2 ^ 30)) AS b
	WHERE CASE WHEN verdict = 'bloated' AND place <= 20 THEN NOT haops_internal.is_measured_sound(relation, part)
		ELSE true END $q$),
(430, 'index_bloat', NULL, $q$
	-- The estimate chooses, a sample judges: statistics know too little of the keys.
	WITH e AS MATERIALIZED (SELECT schema, "index", relation FROM haops.index_bloat,
			haops_internal.size_floor('bloat') AS floor
		WHERE verdict IN ('bloated', 'uncertain') AND reclaimable_bytes > floor
			OR CASE WHEN verdict IS NULL AND access_method = 'btree' THEN EXISTS (SELECT FROM pg_index i
				JOIN pg_class t ON t.oid = i.indrelid WHERE i.indexrelid = relation AND i.indisvalid
					AND (t.relpages > 1000 OR bytes > floor) AND haops_internal.index_bytes(relation) > floor)
			END)
	SELECT CASE WHEN verdict IS NULL THEN 'not checked' WHEN reclaimable_bytes > 1073741824 THEN 'warning'
			ELSE 'info' END AS severity,
		format('%I.%I', schema, "index") AS object,
		CASE WHEN verdict IS NULL THEN haops_internal.msg('bloat.not_measured', note) ELSE
		haops_internal.msg_join('; ', haops_internal.msg('bloat.reclaimable',
			pg_size_pretty(reclaimable_bytes), pg_size_pretty(bytes), reclaimable_percent), lack,
			(SELECT haops_internal.msg('index.on_conflict') FROM pg_index
				WHERE indexrelid = e.relation AND indisunique), haops_internal.standbys_wait()) END AS finding,
		CASE WHEN verdict = 'bloated' AND lack IS NULL
			AND EXISTS (SELECT FROM pg_index -- not of a catalog, or an exclusion constraint
				WHERE indexrelid = e.relation AND indexrelid >= 16384 AND NOT indisexclusion)
			THEN format('REINDEX INDEX CONCURRENTLY %I.%I', schema, "index") END AS fix,
		NULL AS undo, reclaimable_bytes AS weight
	FROM e, haops.relation_bloat(e.relation),
		coalesce(haops_internal.lack_of_space(bytes), haops_internal.emptied_note(e.relation)) AS l (lack)
	WHERE verdict = 'bloated' OR verdict IS NULL $q$),
(440, 'temporary_files', NULL, $q$
	SELECT 'info' AS severity, haops_internal.msg('object.tablespace', tablespace) AS object,
		haops_internal.msg('disk.temporary_files', pg_size_pretty(bytes), files, date_trunc('second', oldest))
			AS finding, NULL AS fix, NULL AS undo, bytes AS weight
	FROM haops.temp_files WHERE bytes > 10737418240 $q$),
(450, 'checkpoints', 'primary', $q$
	SELECT 'warning' AS severity, 'max_wal_size' AS object,
		haops_internal.msg_join('; ', haops_internal.msg('activity.checkpoints', by_wal_percent,
			current_setting('max_wal_size')),
			(SELECT haops_internal.msg('setting.use_config_set') FROM haops.cluster
				HAVING count(*) > 1)) AS finding,
		CASE WHEN d.free_bytes > 4 * s.size AND s.in_file
			THEN format('ALTER SYSTEM SET max_wal_size = %L', 2 * s.size / 1048576 || 'MB') END AS fix,
		(SELECT CASE WHEN p.sourcefile LIKE '%/postgresql.auto.conf'
			THEN format('ALTER SYSTEM SET max_wal_size = %L', current_setting(p.name))
			ELSE 'ALTER SYSTEM RESET max_wal_size' END FROM pg_settings p WHERE p.name = 'max_wal_size') AS undo,
		by_wal_percent AS weight
	FROM haops.checkpoints
	CROSS JOIN (SELECT pg_size_bytes(current_setting(name)) AS size, source <> 'command line' AS in_file
		FROM pg_settings WHERE name = 'max_wal_size') AS s
	LEFT JOIN haops.disk_space d ON d.place = 'wal'
	WHERE enough_to_judge AND by_wal_percent > 50 $q$),
(460, 'activity', 'primary', $q$
	SELECT f.severity, haops_internal.msg('object.database', c.database) AS object, f.finding, NULL AS fix,
		NULL AS undo,
		f.place AS weight, f.about
	FROM haops.cache_hit c
	CROSS JOIN LATERAL (VALUES
		(3, 'deadlocks', 'warning', CASE WHEN c.deadlocks * 3600 > 60 * extract(epoch FROM c.over) AND c.deadlocks > 5
			THEN haops_internal.msg('activity.deadlocks', c.deadlocks, date_trunc('second', c.over)) END),
		(2, 'shared buffers', 'info', CASE WHEN c.hit_percent < 95
			THEN haops_internal.msg('activity.cache_hit', c.hit_percent, c.blocks_hit + c.blocks_read) END),
		(1, 'rolled back', 'info', CASE WHEN c.rollbacks * 10 > c.commits + c.rollbacks
				AND c.commits + c.rollbacks > greatest(10 * extract(epoch FROM c.over), 100)
			THEN haops_internal.msg('activity.rollbacks', c.rollbacks, c.commits + c.rollbacks) END),
		(0, 'temporary files', 'info', CASE WHEN c.temp_bytes > 10737418240 * extract(epoch FROM c.over) / 3600
			AND c.temp_files > 0
			THEN haops_internal.msg('activity.temporary_files', pg_size_pretty(c.temp_bytes), c.temp_files) END))
		AS f (place, about, severity, finding)
	WHERE f.finding IS NOT NULL
		AND haops_internal.needs_samples(true) $q$),

-- ---- Settings and access ----

(600, 'settings_pending', NULL, $q$
	SELECT 'info' AS severity, name AS object,
		haops_internal.msg_join(', ',
			haops_internal.msg('setting.in_force',
				haops_internal.without_secret(name, setting) || coalesce(' ' || unit, '')),
			haops_internal.msg('setting.waiting', haops_internal.without_secret(name, file_setting)),
			haops_internal.msg('setting.needs_restart')) AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM haops.settings_pending $q$),
(605, 'settings_drift', NULL, $q$
	SELECT CASE WHEN note ->> 0 = 'setting.pauses_replay' THEN 'warning' ELSE 'info' END AS severity,
		haops_internal.msg('object.setting', name) AS object,
		haops_internal.msg_join(', ', VARIADIC ARRAY(SELECT coalesce(
				haops_internal.msg('setting.on_member', nullif(haops_internal.without_secret(name, v.value), ''),
					v.key),
				haops_internal.msg('setting.empty_on_member', v.key))
			FROM jsonb_each_text("values") AS v ORDER BY v.key) || haops_internal.msg('setting.unit', unit)) AS finding,
		NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops_internal.settings_drift
	UNION ALL
	SELECT 'not checked', NULL, why, NULL, NULL, 0 FROM haops_internal.settings_not_compared
		WHERE NOT pg_is_in_recovery() $q$),
(610, 'unsafe_settings', NULL, $q$
	SELECT u.severity, s.name AS object, haops_internal.msg_join('; ',
			haops_internal.msg('setting.unsafe', s.name, s.reset_val, haops_internal.msg('unsafe.' || s.name)),
			CASE WHEN f.in_file THEN haops_internal.msg('setting.needs_reload')
				ELSE haops_internal.msg('setting.source', haops_internal.msg(s.source)) END,
			(SELECT haops_internal.msg('setting.use_config_set') FROM haops.cluster
				WHERE u.good IS NOT NULL HAVING count(*) > 1)) AS finding,
		CASE WHEN u.good IS NOT NULL AND f.in_file THEN format('ALTER SYSTEM SET %s = %L', s.name, u.good) END AS fix,
		CASE WHEN u.good IS NULL OR NOT f.in_file THEN NULL WHEN s.sourcefile LIKE '%/postgresql.auto.conf'
			THEN format('ALTER SYSTEM SET %s = %L', s.name, s.reset_val)
			ELSE format('ALTER SYSTEM RESET %s', s.name) END AS undo, 0 AS weight
	FROM (VALUES
		('fsync', 'off', 'on', 'critical'),
		('full_page_writes', 'off', 'on', 'critical'),
		('zero_damaged_pages', 'on', 'off', 'critical'),
		('ignore_checksum_failure', 'on', 'off', 'critical'),
		('ignore_system_indexes', 'on', 'off', 'warning'),
		('allow_system_table_mods', 'on', 'off', 'warning'),
		('autovacuum', 'off', 'on', 'critical'),
		('track_counts', 'off', 'on', 'critical'),
		('track_activities', 'off', 'on', 'warning'),
		('password_encryption', 'md5', NULL, 'warning'))
		AS u (name, bad, good, severity)
	JOIN pg_settings s ON s.name = u.name AND s.reset_val = u.bad
	CROSS JOIN LATERAL (SELECT s.source IN ('configuration file', 'default')) AS f (in_file)
	UNION ALL
	SELECT DISTINCT 'critical', split_part(line, '=', 1), haops_internal.msg('setting.per_role'),
		NULL, NULL, 0
	FROM pg_db_role_setting, unnest(CASE WHEN pg_column_size(setconfig) <= 8000 THEN setconfig END) AS line
	WHERE line ~* '^(zero_damaged_pages|ignore_checksum_failure)=(on|[ty1])' $q$),
(620, 'client_authentication', NULL, $q$
	SELECT CASE WHEN h.auth_method = 'trust' AND h.type <> 'local'
				AND concat(h.address, h.netmask) !~ '^(127\.0\.0\.1255|::1ffff|localhost$)'
			THEN 'critical' WHEN h.error IS NOT NULL THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg('object.hba_line', h.line_number) AS object,
		coalesce(haops_internal.msg('access.invalid_line',
				regexp_replace(h.error, '[:"].*', '...')), -- that may be of a secret
			to_jsonb(concat_ws(' ', h.type, array_to_string(h.database, ','),
			array_to_string(h.user_name, ','), h.address, h.netmask, h.auth_method,
			substring(h.options::text FROM 'clientcert=[a-z-]+')))) AS finding,
		NULL AS fix, NULL AS undo, 10000 - h.line_number AS weight
	FROM pg_hba_file_rules h
	WHERE h.error IS NOT NULL OR h.auth_method IN ('trust', 'password', 'md5', 'ident')
		AND ('clientcert=verify-full' = ANY (h.options)) IS NOT true $q$),
(630, 'roles', NULL, $q$
	SELECT f.severity, haops_internal.msg('object.role', haops_internal.readable(r.rolname)) AS object, f.finding,
		NULL AS fix,
		NULL AS undo, 0 AS weight
	FROM pg_roles r
	CROSS JOIN LATERAL (VALUES
		('info', CASE WHEN r.rolsuper AND r.rolcanlogin AND r.oid <> 10
			THEN haops_internal.msg('access.superuser') END),
		('info', CASE WHEN r.rolcanlogin AND r.rolvaliduntil < now() + interval '7 days'
			THEN haops_internal.msg('access.password_expires', date_trunc('second', r.rolvaliduntil)) END))
		AS f (severity, finding)
	WHERE f.finding IS NOT NULL $q$),
(640, 'open_schemas', NULL, $q$
	SELECT 'warning' AS severity, haops_internal.msg('object.schema', n.nspname) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('access.open_schema'),
			haops_internal.msg('access.owners', o.owners)) AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM pg_namespace n
	CROSS JOIN LATERAL (
		SELECT string_agg(DISTINCT quote_ident(pg_get_userbyid(c.relowner)), ', ') AS owners
		FROM pg_class c WHERE c.relnamespace = n.oid AND c.relowner <> n.nspowner) AS o
	WHERE has_schema_privilege('public', n.oid, 'CREATE') AND n.nspname !~ '^pg_(toast_)?temp_' $q$),
(650, 'definer_functions', NULL, $q$
	SELECT CASE WHEN r.rolsuper THEN 'warning' ELSE 'info' END AS severity,
		format('%I.%I(%s)', n.nspname, p.proname, pg_get_function_identity_arguments(p.oid)) AS object,
		haops_internal.msg('access.definer',
			r.rolname) AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
	JOIN pg_roles r ON r.oid = p.proowner
	WHERE p.prosecdef AND NOT EXISTS (SELECT FROM unnest(p.proconfig) AS o (setting) WHERE setting LIKE 'search_path=%')
		AND p.prosqlbody IS NULL AND n.nspname !~ '^pg_(catalog$|temp_)'
		AND p.prolang NOT IN (SELECT oid FROM pg_language WHERE lanname IN ('c', 'internal')) $q$)) AS checks
$checks$;
COMMENT ON FUNCTION haops_internal.inspect_checks() IS 'the checks of haops.inspect()';
-- inspect.sql: runs the checks of inspect_checks.sql, each with its own time limit.

-- Findings do not depend on the settings of the session. A check does not wait for locks and uses one process.
CREATE OR REPLACE FUNCTION haops_internal.inspect_rows(
	check_limit_ms integer, total_limit_ms integer, rows_limit integer,
	OUT number integer, OUT "check" text, OUT severity text, OUT object text, OUT finding text, OUT why text,
	OUT fix text, OUT undo text, OUT findings bigint)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE COST 1000000 ROWS 100
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
SET lock_timeout = '100ms'
SET intervalstyle = 'postgres'
SET datestyle = 'ISO'
SET quote_all_identifiers = off
SET jit = off
SET max_parallel_workers_per_gather = 0
AS 'MODULE_PATHNAME', 'ha_api_inspect_rows';
COMMENT ON FUNCTION haops_internal.inspect_rows(integer, integer, integer) IS
'source of haops.inspect_summary, with the checks that found nothing';

CREATE OR REPLACE FUNCTION haops_internal.inspect_messages(
	check_limit_ms integer, total_limit_ms integer, rows_limit integer, only_checks text[] DEFAULT '{}',
	OUT number integer, OUT "check" text, OUT severity text, OUT object text, OUT finding text, OUT why text,
	OUT fix text, OUT undo text, OUT findings bigint, OUT messages jsonb)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE COST 1000000 ROWS 100
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
SET lock_timeout = '100ms'
SET intervalstyle = 'postgres'
SET datestyle = 'ISO'
SET quote_all_identifiers = off
SET jit = off
SET max_parallel_workers_per_gather = 0
AS 'MODULE_PATHNAME', 'ha_api_inspect_messages';
COMMENT ON FUNCTION haops_internal.inspect_messages(integer, integer, integer, text[]) IS
'like inspect_rows(), with the columns of each finding as its check returned them; an empty only_checks runs all '
'checks';

CREATE OR REPLACE FUNCTION haops_internal.inspect_findings(check_limit interval, total_limit interval, rows_limit integer,
	only_checks text[] DEFAULT '{}',
	OUT "check" text, OUT severity text, OUT object text, OUT finding text, OUT why text, OUT fix text, OUT undo text,
	OUT findings bigint, OUT messages jsonb, OUT hint jsonb)
RETURNS SETOF record
LANGUAGE SQL VOLATILE STRICT PARALLEL UNSAFE ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT r."check", r.severity, r.object, r.finding, r.why, CASE WHEN h.possible THEN r.fix END,
		CASE WHEN h.possible THEN r.undo END, r.findings, r.messages,
		CASE WHEN NOT h.possible THEN haops_internal.msg('check.fix_on_primary') END
	FROM haops_internal.inspect_messages(least(1000 * extract(epoch FROM check_limit), 2147483647)::integer,
		least(1000 * extract(epoch FROM total_limit), 2147483647)::integer, rows_limit, only_checks)
		WITH ORDINALITY AS r
	-- A standby changes nothing but its own settings and slots; and its catalog may be hours old.
	CROSS JOIN LATERAL (SELECT NOT pg_is_in_recovery() OR r.fix ~ '^(ALTER SYSTEM|SELECT) ' AS possible) AS h
	WHERE r.severity <> 'ok'
	ORDER BY array_position(ARRAY['critical', 'warning', 'info', 'not checked'], r.severity), r.ordinality
$$;
COMMENT ON FUNCTION haops_internal.inspect_findings(interval, interval, integer, text[]) IS
'source of haops.inspect() and of the report';

CREATE OR REPLACE FUNCTION haops.inspect(
	check_limit interval DEFAULT '5 seconds', total_limit interval DEFAULT '60 seconds', rows_limit integer DEFAULT 20,
	OUT "check" text, OUT severity text, OUT object text, OUT finding text, OUT why text, OUT fix text, OUT undo text)
RETURNS SETOF record
LANGUAGE SQL VOLATILE STRICT PARALLEL UNSAFE ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT "check", severity, object, concat_ws('; ', finding, haops_internal.format_message(hint)), why, fix, undo
	FROM haops_internal.inspect_findings(check_limit, total_limit, rows_limit)
$$;
COMMENT ON FUNCTION haops.inspect(interval, interval, integer) IS
'checks this server and this database, and lists the findings with the statements that fix them';

CREATE OR REPLACE VIEW haops.inspect_summary AS
	SELECT s.severity, coalesce(r.findings, 0)::bigint AS findings, coalesce(r.checks, 0)::bigint AS checks,
		r.names AS checks_named
	FROM pg_catalog.unnest(ARRAY['critical', 'warning', 'info', 'not checked', 'ok']) WITH ORDINALITY
		AS s (severity, place)
	LEFT JOIN (
		SELECT i.severity, sum(i.findings) AS findings, count(DISTINCT i.number) AS checks,
			pg_catalog.array_agg(DISTINCT i."check" ORDER BY i."check") AS names
		FROM haops_internal.inspect_rows(5000, 60000, 1) i GROUP BY i.severity) AS r USING (severity)
	ORDER BY s.place;
COMMENT ON VIEW haops.inspect_summary IS
'number of findings of haops.inspect() by severity; reading it runs all checks';
COMMENT ON COLUMN haops.inspect_summary.severity IS 'critical, warning, info, not checked or ok';
COMMENT ON COLUMN haops.inspect_summary.findings IS 'number of findings';
COMMENT ON COLUMN haops.inspect_summary.checks IS 'number of checks with such findings';
COMMENT ON COLUMN haops.inspect_summary.checks_named IS 'names of these checks';

GRANT SELECT ON haops.inspect_summary TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION
	haops_internal.inspect_checks(), haops_internal.inspect_objects(),
	haops_internal.inspect_rows(integer, integer, integer),
	haops_internal.inspect_messages(integer, integer, integer, text[]),
	haops_internal.inspect_findings(interval, interval, integer, text[]), haops.inspect(interval, interval, integer)
	TO pg_monitor, haops_operator;
-- backup.sql: the catalog of the backup server. These tables are a copy that it writes; its repository is the truth.

-- On a member it exists, and can log in (pgtools/login.h).
DO $$
BEGIN
	PERFORM FROM pg_catalog.pg_roles WHERE rolname = 'haops_backup';
	IF NOT FOUND THEN
		CREATE ROLE haops_backup NOLOGIN;
	END IF;
END
$$;

CREATE TABLE IF NOT EXISTS haops_internal.backup_server (
	repository text, state text, reason text, since timestamptz, received_lsn pg_lsn, last_seen timestamptz,
	free_bytes bigint, full_in_s real CHECK (full_in_s BETWEEN 0 AND 1e9), next_backup timestamptz,
	next_drill timestamptz, archive_state text, archive_file text, archive_reason text, requests text[],
	later_versions integer[]);
COMMENT ON TABLE haops_internal.backup_server IS
	'source of haops.backup_server; restore drills check last_seen in the restored data';

CREATE TABLE IF NOT EXISTS haops_internal.backup (
	backup text, kind text, parent text, state text, reason text, source text, started timestamptz,
	duration_s numeric(12, 3), size_bytes bigint, timeline bigint, start_lsn pg_lsn, end_lsn pg_lsn,
	checked timestamptz, proven timestamptz, CHECK (duration_s <> 'NaN'));
COMMENT ON TABLE haops_internal.backup IS 'source of haops.backups';

CREATE TABLE IF NOT EXISTS haops_internal.restore_window (
	from_time timestamptz, to_time timestamptz, from_lsn pg_lsn, to_lsn pg_lsn, backup text, end_reason text);
COMMENT ON TABLE haops_internal.restore_window IS 'source of haops.restore_windows';

CREATE TABLE IF NOT EXISTS haops_internal.drill (
	drill text, backup text, target text, verdict text, reason text, started timestamptz, duration_s numeric(12, 3),
	copy_s numeric(12, 3), verify_s numeric(12, 3), recover_s numeric(12, 3), ask_s numeric(12, 3), expected_lsn pg_lsn,
	reached_lsn pg_lsn, newest_commit timestamptz, isolation text,
	CHECK ('NaN' <> ALL (ARRAY[duration_s, copy_s, verify_s, recover_s, ask_s])));
COMMENT ON TABLE haops_internal.drill IS 'source of haops.drills';

-- ---- Views ----

CREATE OR REPLACE VIEW haops.backup_server AS
	SELECT s.repository,
		CASE WHEN s.last_seen < pg_catalog.now() - interval '1 min' THEN 'silent' ELSE s.state END AS state, s.reason,
		CASE WHEN s.last_seen < pg_catalog.now() - interval '1 min' THEN s.last_seen ELSE s.since END AS since,
		r.lsn AS received_lsn,
		(greatest(CASE WHEN pg_catalog.pg_is_in_recovery() THEN pg_catalog.pg_last_wal_replay_lsn()
			ELSE pg_catalog.pg_current_wal_flush_lsn() END, r.lsn) - r.lsn)::bigint AS behind_bytes,
		s.last_seen, s.free_bytes, pg_catalog.justify_hours(pg_catalog.round(s.full_in_s) * interval '1 s') AS full_in,
		s.next_backup, s.next_drill, s.archive_state, s.archive_file, s.archive_reason
	FROM haops_internal.backup_server s, LATERAL (SELECT coalesce(pg_catalog.max(w.write_lsn), s.received_lsn)
		FROM pg_catalog.pg_stat_replication w JOIN pg_catalog.pg_replication_slots l ON l.active_pid = w.pid
		WHERE l.slot_name = 'haops_backup') AS r (lsn);
COMMENT ON VIEW haops.backup_server IS
	'the last reported state of the backup server; empty if there is no backup server';
COMMENT ON COLUMN haops.backup_server.repository IS 'host and directory of the repository';
COMMENT ON COLUMN haops.backup_server.state IS
'receiving; asking: no WAL arrives, retrying; full: the disk is full; foreign: the servers belong to another '
'cluster; silent: no report for a minute';
COMMENT ON COLUMN haops.backup_server.reason IS 'why the backup server receives no WAL, or cannot use its repository';
COMMENT ON COLUMN haops.backup_server.since IS 'when the backup server entered this state';
COMMENT ON COLUMN haops.backup_server.received_lsn IS 'end of the WAL that the backup server has received';
COMMENT ON COLUMN haops.backup_server.behind_bytes IS
	'bytes of this server''s WAL that the backup server has not received yet';
COMMENT ON COLUMN haops.backup_server.last_seen IS 'time of the backup server''s last report';
COMMENT ON COLUMN haops.backup_server.free_bytes IS 'free space in the repository';
COMMENT ON COLUMN haops.backup_server.full_in IS
'time until there is no space for another full backup, at the recent WAL rate and if nothing expires';
COMMENT ON COLUMN haops.backup_server.next_backup IS 'when the next backup is due';
COMMENT ON COLUMN haops.backup_server.next_drill IS 'when the next drill is due';
COMMENT ON COLUMN haops.backup_server.archive_state IS
'state of the cluster''s own WAL archive: readable, unreadable or differs; NULL without --restore-command';
COMMENT ON COLUMN haops.backup_server.archive_file IS 'the archived WAL file that was checked last';
COMMENT ON COLUMN haops.backup_server.archive_reason IS 'why the archived WAL file could not be read';

CREATE OR REPLACE VIEW haops.backups AS
	SELECT backup, kind, parent, state, reason, source, started, duration_s * interval '1 s' AS duration, size_bytes,
		timeline, start_lsn, end_lsn, checked, proven
	FROM haops_internal.backup ORDER BY started DESC NULLS LAST;
COMMENT ON VIEW haops.backups IS 'the backups in the repository and the most recent failed backups, newest first';
COMMENT ON COLUMN haops.backups.backup IS 'name of the backup and of its directory';
COMMENT ON COLUMN haops.backups.kind IS 'full or incremental';
COMMENT ON COLUMN haops.backups.parent IS 'the backup that an incremental backup is based on';
COMMENT ON COLUMN haops.backups.state IS
'copying, waiting, checking; good: verified; proven: a drill passed; unchecked, failed, damaged, behind_fork';
COMMENT ON COLUMN haops.backups.reason IS
	'why the backup cannot be used; for a good backup, the files that have damaged pages';
COMMENT ON COLUMN haops.backups.source IS 'member from which the backup was copied';
COMMENT ON COLUMN haops.backups.started IS 'start time of the backup';
COMMENT ON COLUMN haops.backups.duration IS 'duration of the backup, including verification';
COMMENT ON COLUMN haops.backups.size_bytes IS 'size of the backup in the repository';
COMMENT ON COLUMN haops.backups.timeline IS 'timeline at the end of the backup';
COMMENT ON COLUMN haops.backups.start_lsn IS 'start of the WAL that the backup needs';
COMMENT ON COLUMN haops.backups.end_lsn IS 'earliest LSN to which the backup can be restored';
COMMENT ON COLUMN haops.backups.checked IS 'when the backup''s files were last verified against its manifest';
COMMENT ON COLUMN haops.backups.proven IS 'start time of the last successful drill of this backup';

CREATE OR REPLACE VIEW haops.restore_windows AS
	SELECT * FROM haops_internal.restore_window ORDER BY from_lsn DESC;
COMMENT ON VIEW haops.restore_windows IS
'time ranges to which the cluster can be restored, newest first; the gaps between them cannot be restored';
COMMENT ON COLUMN haops.restore_windows.from_time IS 'earliest time that can be restored';
COMMENT ON COLUMN haops.restore_windows.to_time IS 'last commit that can be restored';
COMMENT ON COLUMN haops.restore_windows.from_lsn IS 'earliest LSN that can be restored';
COMMENT ON COLUMN haops.restore_windows.to_lsn IS 'latest LSN that can be restored';
COMMENT ON COLUMN haops.restore_windows.backup IS 'the backup at which the window begins';
COMMENT ON COLUMN haops.restore_windows.end_reason IS 'why the window ends; NULL: it covers all received WAL';

-- ---- For operators ----

CREATE OR REPLACE FUNCTION haops.backup_now(kind text DEFAULT 'full') RETURNS text
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF kind NOT IN ('full', 'incremental', 'drill') THEN
		RAISE EXCEPTION 'invalid request kind "%"', kind
			USING ERRCODE = 'invalid_parameter_value', HINT = 'Specify full, incremental or drill.';
	END IF;
	UPDATE haops_internal.backup_server SET requests = array_remove(requests, kind) || kind;
	IF NOT FOUND THEN
		RAISE EXCEPTION 'this cluster has no backup server'
			USING ERRCODE = 'object_not_in_prerequisite_state', HINT = 'Start one with "pg_haops backup-server".';
	END IF;
	RETURN format('request queued; the backup server will receive it with its next report: see haops.%s',
		CASE kind WHEN 'drill' THEN 'drills' ELSE 'backups' END);
END
$$;
COMMENT ON FUNCTION haops.backup_now(text) IS 'asks the backup server for a full or incremental backup, or a drill';

CREATE OR REPLACE FUNCTION haops.forget_backup_server() RETURNS text
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
	DELETE FROM haops_internal.backup_server;
	DELETE FROM haops_internal.backup;
	DELETE FROM haops_internal.restore_window;
	DELETE FROM haops_internal.drill;
	SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'haops_backup';
	SELECT 'the cluster no longer keeps WAL for a backup server, and no longer raises backup alerts';
$$;
COMMENT ON FUNCTION haops.forget_backup_server() IS
'drops the slot and the catalog of a permanently stopped backup server; its backups are not removed';

-- ---- For the backup server ----

CREATE OR REPLACE FUNCTION haops_internal.seal_wal(name text) RETURNS text
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_seal_wal';
COMMENT ON FUNCTION haops_internal.seal_wal(text) IS 'on the leader: signs a WAL segment with the cluster key';

CREATE OR REPLACE FUNCTION haops_internal.take_wal(name text, seal text, content bytea) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_take_wal';
COMMENT ON FUNCTION haops_internal.take_wal(text, text, bytea) IS
'stores a signed WAL segment in pg_wal of a standby; on the leader, offers it to a member that is being rewound';

CREATE OR REPLACE FUNCTION haops_internal.tell_drill(sentence text) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_tell_drill';
COMMENT ON FUNCTION haops_internal.tell_drill(text) IS 'records an event for a restore drill that passed';

-- Only rows that have changed are written. A drill is told at most every ten minutes: the log of events is short.
CREATE OR REPLACE FUNCTION haops_internal.backup_report(report json, OUT last_seen timestamptz, OUT requests text[])
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	server haops_internal.backup_server := json_populate_record(NULL::haops_internal.backup_server, report -> 'server');
	part pg_catalog.record;
BEGIN
	IF length(report::text) > 4000000 THEN
		RAISE EXCEPTION 'the report is too long' USING ERRCODE = 'program_limit_exceeded';
	END IF;
	SELECT s.requests INTO requests FROM haops_internal.backup_server s FOR UPDATE;
	IF NOT FOUND THEN
		INSERT INTO haops_internal.backup_server DEFAULT VALUES;
	END IF;
	last_seen := clock_timestamp();
	server.last_seen := last_seen;
	server.requests := '{}';
	IF report -> 'drills' -> -1 ->> 'verdict' = 'passed'
		AND NOT EXISTS (SELECT FROM haops_internal.drill d WHERE d.drill = report -> 'drills' -> -1 ->> 'drill')
		AND NOT EXISTS (SELECT FROM haops.events e WHERE e.kind = 'drill' AND e."time" > last_seen - interval '10 min')
	THEN
		PERFORM haops_internal.tell_drill(report -> 'server' ->> 'last_drill');
	END IF;
	UPDATE haops_internal.backup_server SET (repository, state, reason, since, received_lsn, last_seen, free_bytes,
		full_in_s, next_backup, next_drill, archive_state, archive_file, archive_reason, requests, later_versions)
		= ROW(server.*);
	FOR part IN VALUES ('backup', 'backups'), ('restore_window', 'windows'), ('drill', 'drills') LOOP
		EXECUTE format('WITH new AS (SELECT r FROM json_populate_recordset(NULL::haops_internal.%1$I, $1) r),
			gone AS (DELETE FROM haops_internal.%1$I t WHERE t::text NOT IN (SELECT r::text FROM new))
			INSERT INTO haops_internal.%1$I SELECT (r).* FROM new
			WHERE r::text NOT IN (SELECT t::text FROM haops_internal.%1$I t)', part.column1)
		USING report -> part.column2;
	END LOOP;
END
$$;
COMMENT ON FUNCTION haops_internal.backup_report(json) IS
	'replaces the backup catalog, and returns and clears the pending requests';

GRANT SELECT ON haops.backup_server, haops.backups, haops.restore_windows TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops.backup_now(text), haops.forget_backup_server() TO haops_operator;
GRANT EXECUTE ON FUNCTION
	haops.forget_backup_server(), haops_internal.backup_report(json), haops_internal.seal_wal(text),
	haops_internal.take_wal(text, text, bytea)
	TO haops_backup;
-- drills.sql: failover drills, and the view of all drills. Those of backups come from backup.sql.

CREATE TABLE IF NOT EXISTS haops_internal.failover_drill (
	drill varchar(32) PRIMARY KEY, fault text CHECK (fault IN ('switchover', 'kill', 'freeze', 'partition')),
	verdict text CHECK (verdict IN ('passed', 'failed', 'not_tried')), reason varchar(2000), started timestamptz,
	ended timestamptz, old_leader varchar(32), new_leader varchar(32), outage_ms int, lost_commits bigint,
	commits bigint DEFAULT 0, seen timestamptz DEFAULT pg_catalog.now());
COMMENT ON TABLE haops_internal.failover_drill IS
	'source of haops.drills; the clients of a drill increment the column commits';

CREATE OR REPLACE VIEW haops.drills AS
	SELECT drill, 'restore' AS kind, backup, target, verdict, reason, started, duration_s * interval '1 s' AS duration,
		copy_s * interval '1 s' AS copy, verify_s * interval '1 s' AS verify, recover_s * interval '1 s' AS recover,
		ask_s * interval '1 s' AS ask, expected_lsn, reached_lsn, newest_commit, isolation,
		NULL AS old_leader, NULL AS new_leader, NULL AS outage, NULL AS lost_commits
	FROM haops_internal.drill
	UNION ALL
	SELECT drill::text, fault, NULL, NULL, verdict, reason::text, started, ended - started,
		NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
		old_leader::text, new_leader::text, outage_ms * interval '1 ms', lost_commits
	FROM haops_internal.failover_drill
	ORDER BY started DESC;
COMMENT ON VIEW haops.drills IS 'the last 100 restore drills and the last 100 failover drills, newest first';
COMMENT ON COLUMN haops.drills.drill IS 'name of the drill';
COMMENT ON COLUMN haops.drills.kind IS 'restore; or the fault of a failover drill: switchover, kill, freeze, partition';
COMMENT ON COLUMN haops.drills.backup IS 'the backup that was restored';
COMMENT ON COLUMN haops.drills.target IS 'restore target: latest, a time, an LSN or a name';
COMMENT ON COLUMN haops.drills.verdict IS
'passed; failed: the data or the service was not recovered; not_tried: the drill could not be run';
COMMENT ON COLUMN haops.drills.reason IS 'why the drill did not pass';
COMMENT ON COLUMN haops.drills.started IS 'start time of the drill';
COMMENT ON COLUMN haops.drills.duration IS 'total duration of the drill';
COMMENT ON COLUMN haops.drills.copy IS 'time for copying the backup; verification runs in parallel';
COMMENT ON COLUMN haops.drills.verify IS 'time for verifying the backup';
COMMENT ON COLUMN haops.drills.recover IS 'time for replaying WAL; a real restore takes this time plus the copy time';
COMMENT ON COLUMN haops.drills.ask IS
	'time for checking the restored data: the status commit, amcheck and your checks in questions/';
COMMENT ON COLUMN haops.drills.expected_lsn IS 'LSN at which recovery was expected to end';
COMMENT ON COLUMN haops.drills.reached_lsn IS 'LSN at which recovery ended';
COMMENT ON COLUMN haops.drills.newest_commit IS 'time of the last commit that was restored';
COMMENT ON COLUMN haops.drills.isolation IS
'namespaces: no network, and only the copy is writable; settings: namespaces were unavailable, so only PostgreSQL '
'settings restricted the drill';
COMMENT ON COLUMN haops.drills.old_leader IS 'leader on which the drill caused the fault';
COMMENT ON COLUMN haops.drills.new_leader IS 'member that took over';
COMMENT ON COLUMN haops.drills.outage IS
	'longest time in which the drill''s clients could not commit, up to the takeover';
COMMENT ON COLUMN haops.drills.lost_commits IS
'acknowledged commits of the drill''s clients that the new leader did not have';

-- ---- For "pg_haops drill --fault", which logs in as haops_backup ----

CREATE OR REPLACE FUNCTION haops_internal.drill_commit(name text) RETURNS bigint
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	number bigint;
BEGIN
	IF NOT pg_is_in_recovery() THEN
		PERFORM set_config('synchronous_commit', 'on', true);
		INSERT INTO haops_internal.failover_drill AS d (drill, commits)
			SELECT name, 1 WHERE (SELECT count(*) FROM haops_internal.failover_drill) < 200
			ON CONFLICT (drill) DO UPDATE SET commits = d.commits + 1, seen = now() RETURNING d.commits INTO number;
	END IF;
	RETURN number;
END
$$;
COMMENT ON FUNCTION haops_internal.drill_commit(text) IS
'commits once for a drill client, and returns the commit count; NULL on a standby';

CREATE OR REPLACE FUNCTION haops_internal.tell_failover_drill(sentence text, passed boolean) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_tell_failover_drill';
COMMENT ON FUNCTION haops_internal.tell_failover_drill(text, boolean) IS
	'records an event for the result of a failover drill';

-- At most ten are told in ten minutes: the log of events is short.
CREATE OR REPLACE FUNCTION haops_internal.drill_record(name text, fault text, verdict text, reason text, old_leader text,
	new_leader text, outage_ms bigint, lost_commits bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	began pg_catalog.timestamptz;
BEGIN
	LOCK TABLE haops_internal.failover_drill IN EXCLUSIVE MODE;
	IF verdict = 'not_tried' AND EXISTS (SELECT FROM haops_internal.failover_drill d WHERE d.drill = name
		OR d.ended IS NULL AND d.seen BETWEEN now() - interval '10 s' AND now() + interval '10 s')
	THEN
		RAISE EXCEPTION 'another failover drill is in progress, or was running a few seconds ago'
			USING ERRCODE = 'object_in_use';
	END IF;
	DELETE FROM haops_internal.failover_drill d WHERE d.drill = name RETURNING d.started INTO began;
	DELETE FROM haops_internal.failover_drill d
		WHERE d.drill IN (SELECT o.drill FROM haops_internal.failover_drill o ORDER BY o.seen DESC OFFSET 99);
	INSERT INTO haops_internal.failover_drill VALUES (name, fault, verdict, nullif(reason, ''), coalesce(began, now()),
		CASE WHEN verdict <> 'not_tried' THEN now() END, old_leader, new_leader, outage_ms, lost_commits);
	IF verdict <> 'not_tried' AND (SELECT count(*) FROM haops.events e WHERE e."time" > now() - interval '10 min'
		AND e.kind = 'failover-drill') < 10
	THEN
		PERFORM haops_internal.tell_failover_drill(concat_ws('; ', fault || ' of ' || old_leader, new_leader
			|| ' took over, no writes for ' || outage_ms || ' ms, ' || lost_commits || ' commits lost',
			nullif(reason, '')), verdict = 'passed');
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.drill_record(text, text, text, text, text, text, bigint, bigint) IS
'writes the row of a failover drill, and records its result as an event';

GRANT SELECT ON haops.drills TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.drill_commit(text),
	haops_internal.drill_record(text, text, text, text, text, text, bigint, bigint) TO haops_backup;
-- classify.sql: the only SQL that matches the text of messages.
--
-- These texts come from other programs (PostgreSQL, pg_haops send, the backup server) or other members, possibly of an
-- older version, and are stored without a code. Default rules that a user has changed call answer_zh() and error_zh().

-- The first row that fits is used. What follows a colon may be a stranger's text, and decides nothing.
CREATE OR REPLACE FUNCTION haops_internal.classify(subject text, message text) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce((SELECT code FROM (VALUES
		('answer', 'signature', '^[^:]*(signature|clock skew)'),
		('answer', 'keyword', '^[^:]*keyword'),
		('answer', 'source_address', '^[^:]*this machine.s address'),
		('answer', 'address', '^[^:]*(address is|not that of|robot was|dissolved)'),
		('answer', 'rate_limit', '^[^:]*rate limit|^held$'),
		('answer', 'login', '^[^:]*refuses the login'),
		('answer', 'temporary', '^[^:]*(temporary error|is busy)'),
		('answer', 'not_public', '^no answer.*is not public'),
		('answer', 'none', '^no answer'),
		('answer', 'refused', '^the (robot|receiver|mail server|message is too)|^one of the robot'),
		('error', 'disk_full', 'No space left on device'),
		('error', 'permission', '[Pp]ermission denied'),
		('error', 'undefined_object', '" does not exist'),
		('error', 'no_connection', 'too many clients'),
		('error', 'too_many_rows', '^only the first '),
		('refusal', 'channel', '[^0-9](130101|410100|45009|11232)[^0-9]'), -- a robot's rate limit, behind a relay
		('refusal', 'channel',
			'^[^:]*(address|signature|clock|keyword|login|robot was|dissolved|HTTP (3..|40[145]|410))'),
		('refusal', 'content', ''),
		('delivery', 'partial', '^taken, but '),
		('delivery', 'complete', '^taken '),
		('evaluation', 'no_connection', '^[^:"]*too many clients'),
		('evaluation', 'unreachable', '^the leader does not reach it$'),
		('evaluation', 'too_many_rows', '^only the first '),
		('backup', 'gone', '^its folder is gone$'),
		('backup', 'parent_damaged', '^the backup on which it builds is damaged$')) AS p (subject, code, pattern)
	WHERE p.subject = $1 AND message ~ pattern LIMIT 1), 'other')
$$;
COMMENT ON FUNCTION haops_internal.classify(text, text) IS 'the code for the text of an answer, an error or a reason';

CREATE OR REPLACE FUNCTION haops_internal.answer_zh(answer text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.format_message(coalesce(
		haops_internal.msg('answer.status', kind, haops_internal.msg(status[1]), status[2]), kind), true)
	FROM haops_internal.msg('answer.' || haops_internal.classify('answer', answer)) AS kind,
		regexp_match(answer, '^[^(]*[(](HTTP|SMTP|code) (-?[0-9]+)[)]') AS status
$$;
COMMENT ON FUNCTION haops_internal.answer_zh(text) IS 'the kind of a channel''s answer, in Chinese';

CREATE OR REPLACE FUNCTION haops_internal.channel_error_zh(error text) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.format_message(coalesce(
		haops_internal.msg('answer.bad_line', substring(error FROM '^[^ ]*, line ([0-9]+)')),
		haops_internal.msg('answer.other')), true)
$$;
COMMENT ON FUNCTION haops_internal.channel_error_zh(text) IS 'where the file of a channel has an error, in Chinese';

-- A text without a translation comes back from cluster_word() unchanged, or cut if it is long.
CREATE OR REPLACE FUNCTION haops_internal.error_zh(error text, view text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN code = 'other' AND NOT starts_with(error, translated) THEN translated
		ELSE haops_internal.format_message(haops_internal.msg('error.' || code, view), true) END
	FROM haops_internal.classify('error', error) AS code, haops_internal.cluster_word(error, 'zh') AS translated
$$;
COMMENT ON FUNCTION haops_internal.error_zh(text, text) IS
'an error in Chinese: its translation, or its kind and the view that shows it';

GRANT EXECUTE ON FUNCTION haops_internal.classify(text, text), haops_internal.answer_zh(text),
	haops_internal.channel_error_zh(text), haops_internal.error_zh(text, text) TO pg_monitor;
-- alerts.sql: rules, alerts and notifications.

-- ---- Rules ----

CREATE TABLE IF NOT EXISTS haops.alert_rule (
	name text PRIMARY KEY CHECK (name ~ '^[a-z][a-z0-9_]{0,62}$'),
	query text NOT NULL,
	comparison text CHECK (comparison IN ('>', '>=', '<', '<=', '=', '<>')),
	threshold double precision
		CONSTRAINT threshold_and_comparison_go_together CHECK ((threshold IS NULL) = (comparison IS NULL)),
	critical_threshold double precision,
	end_threshold double precision,
	unit text CHECK (unit IN ('bytes', 'seconds', 'percent', 'count')),
	identified_by text[],
	pending_for interval NOT NULL DEFAULT '0' CHECK (extract(epoch FROM pending_for) BETWEEN 0 AND 31557600),
	keep_firing_for interval NOT NULL DEFAULT '0' CHECK (extract(epoch FROM keep_firing_for) BETWEEN 0 AND 31557600),
	every interval NOT NULL DEFAULT '15 s' CHECK (extract(epoch FROM every) BETWEEN 1 AND 86400),
	severity text NOT NULL DEFAULT 'warning' CHECK (severity IN ('info', 'warning', 'critical')),
	summary text NOT NULL DEFAULT '{rule}: {value}',
	description text NOT NULL DEFAULT '',
	remedy text NOT NULL DEFAULT '' CONSTRAINT remedy_is_one_line CHECK (remedy !~ E'[\x01-\x1f]'),
	summary_zh text,
	description_zh text,
	labels jsonb NOT NULL DEFAULT '{}' CHECK (jsonb_typeof(labels) = 'object'),
	channels text[] CHECK (cardinality(channels) <= 64 AND channels::text !~ '[^{},]{34}'),
	evaluate_on text NOT NULL DEFAULT 'leader' CHECK (evaluate_on IN ('leader', 'standbys', 'every node')),
	expect_rows boolean NOT NULL DEFAULT false,
	inhibited_by text[] NOT NULL DEFAULT '{}',
	equal_labels text[] NOT NULL DEFAULT '{node}',
	repeat_every interval NOT NULL DEFAULT '4 h' CHECK (extract(epoch FROM repeat_every) BETWEEN 0 AND 31557600),
	page text CHECK (page ~ '^https://[!-~]{1,240}$'),
	enabled boolean NOT NULL DEFAULT true,
	owner name NOT NULL DEFAULT current_user,
	owner_id oid,
	is_default boolean NOT NULL DEFAULT false,
	changed_at timestamptz CHECK (changed_at BETWEEN '1970-01-01' AND '9999-01-01'),
	databases text[] CONSTRAINT databases_are_1_to_100_patterns
		CHECK (cardinality(databases) BETWEEN 1 AND 100 AND octet_length(databases::text) <= 8192
			AND array_position(databases, NULL) IS NULL),
	CONSTRAINT only_the_leader_evaluates_other_databases CHECK (databases IS NULL OR evaluate_on = 'leader'),
	CONSTRAINT texts_and_lists_have_16_kb_in_all CHECK (octet_length(summary) + octet_length(description)
		+ octet_length(remedy) + coalesce(octet_length(summary_zh), 0) + coalesce(octet_length(description_zh), 0)
		+ octet_length(concat(labels, identified_by, channels, inhibited_by, equal_labels)) <= 16384),
	CONSTRAINT only_an_order_has_more_thresholds CHECK (coalesce(critical_threshold, end_threshold) IS NULL
		OR coalesce(comparison, '') IN ('>', '>=', '<', '<=')));
COMMENT ON TABLE haops.alert_rule IS
'alert rules: each row of the query whose value passes the threshold is an alert; the other columns are its labels; a
rule is checked when it is written; pg_dump keeps new and changed rules';
COMMENT ON COLUMN haops.alert_rule.name IS 'a-z, 0-9 and _';
COMMENT ON COLUMN haops.alert_rule.query IS
'one SELECT with schema-qualified names; its column "value" is compared with the threshold, and an optional column '
'"since" is when the problem began; it runs read only, with the privileges of haops_alerts, for at most two '
'seconds; the worst 100 rows are used';
COMMENT ON COLUMN haops.alert_rule.comparison IS
'operator that compares value with threshold; NULL: every row is an alert';
COMMENT ON COLUMN haops.alert_rule.threshold IS 'limit for the query''s column value, in the same unit';
COMMENT ON COLUMN haops.alert_rule.critical_threshold IS 'threshold at which the alert becomes critical; NULL: none';
COMMENT ON COLUMN haops.alert_rule.end_threshold IS
'a firing alert continues while its value is beyond this threshold; NULL: same as threshold';
COMMENT ON COLUMN haops.alert_rule.unit IS
'how {value} is formatted: bytes, seconds, percent or count; NULL: as a plain number';
COMMENT ON COLUMN haops.alert_rule.identified_by IS
'columns that identify an alert; among rows with equal values the worst is used; NULL: all columns';
COMMENT ON COLUMN haops.alert_rule.remedy IS
'a statement or command for the reader to copy; {label} is replaced without quoting; only superusers can set it';
COMMENT ON COLUMN haops.alert_rule.pending_for IS 'how long the condition must hold before the alert fires';
COMMENT ON COLUMN haops.alert_rule.keep_firing_for IS
'how long the condition must be gone before the alert is resolved';
COMMENT ON COLUMN haops.alert_rule.every IS 'interval between two evaluations';
COMMENT ON COLUMN haops.alert_rule.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.alert_rule.summary IS
'first line of a notification; {label} and {value} are replaced';
COMMENT ON COLUMN haops.alert_rule.description IS
'what the alert means and what to do; {label} and {value} are replaced';
COMMENT ON COLUMN haops.alert_rule.summary_zh IS 'the summary in Chinese; NULL: summary is used';
COMMENT ON COLUMN haops.alert_rule.description_zh IS 'the description in Chinese; NULL: description is used';
COMMENT ON COLUMN haops.alert_rule.labels IS 'additional labels of all its alerts, name: value';
COMMENT ON COLUMN haops.alert_rule.channels IS
'channels that are notified; {}: none; NULL, or if none of the listed channels exists: all channels that accept the '
'alert''s severity';
COMMENT ON COLUMN haops.alert_rule.evaluate_on IS
'leader, standbys or every node; alerts of the last two have the label node';
COMMENT ON COLUMN haops.alert_rule.expect_rows IS
'true: when the query returns no row, the state of its alerts is unknown';
COMMENT ON COLUMN haops.alert_rule.inhibited_by IS
'rules whose firing alerts suppress the notifications of this rule';
COMMENT ON COLUMN haops.alert_rule.equal_labels IS
'labels that must match for inhibited_by to apply; labels that this rule''s alert lacks are ignored';
COMMENT ON COLUMN haops.alert_rule.repeat_every IS
'interval between two notifications while an alert fires; 0: only one';
COMMENT ON COLUMN haops.alert_rule.page IS 'https address of a page about the rule, linked in notifications';
COMMENT ON COLUMN haops.alert_rule.enabled IS 'false: the rule is not evaluated';
COMMENT ON COLUMN haops.alert_rule.owner IS
'who wrote the query: a superuser or a member of haops_alerts';
COMMENT ON COLUMN haops.alert_rule.owner_id IS
'OID of the owner when the rule was written; a later role of the same name does not own the rule';
COMMENT ON COLUMN haops.alert_rule.is_default IS 'true: the rule came with pg_haops';
COMMENT ON COLUMN haops.alert_rule.changed_at IS 'when a user changed it last; NULL: never';
COMMENT ON COLUMN haops.alert_rule.databases IS
'the watched databases in which the query runs: {*} for all, or names with * and ?; a leading ! excludes; its alerts get
the label database; NULL: only pg_haops.database';

CREATE OR REPLACE FUNCTION haops_internal.alert_rule_check(query text, has_threshold boolean, identified_by text[]) RETURNS void
LANGUAGE c VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_alert_rule_check';
COMMENT ON FUNCTION haops_internal.alert_rule_check(text, boolean, text[]) IS
'raises an error unless the text is a query that a rule can have; plans the query as haops_alerts, does not run it';

CREATE OR REPLACE FUNCTION haops_internal.alert_template_check(template text) RETURNS void
LANGUAGE c IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_alert_template_check';
COMMENT ON FUNCTION haops_internal.alert_template_check(text) IS
'raises an error when the braces of a rule''s text are wrong';

-- Its author may not be allowed to plan the query; so a label counts as there when the query has its name, or a star.
CREATE OR REPLACE FUNCTION haops_internal.alert_rule_doubts(r haops.alert_rule) RETURNS SETOF text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT DISTINCT format('{%s} is not a label of this rule, and will not be replaced', m[1])
	FROM regexp_matches(replace(concat_ws(' ', r.summary, r.description, r.summary_zh, r.description_zh, r.remedy),
		'{{', ''), '\{(\w+)\}', 'g') m
	WHERE m[1] NOT IN ('value', 'node', 'rule') AND NOT r.labels ? m[1]
		AND (m[1] <> 'database' OR r.databases IS NULL)
		AND r.query !~* ('\m' || replace(m[1], 'exported_node', 'node') || '\M')
		AND r.query !~* '(select|distinct|[,.])\s*[*]|\m(table|values)\M'
	UNION ALL
	SELECT format('inhibited_by lists "%s", but no rule has that name yet', other) FROM unnest(r.inhibited_by) other
	WHERE NOT EXISTS (SELECT FROM haops.alert_rule WHERE name = other)
	UNION ALL
	SELECT 'with channels = ''{}'' this rule sends no notifications; set channels to NULL to notify all channels'
	WHERE r.channels = '{}' AND NOT r.is_default
	UNION ALL
	SELECT format('equal_labels lists "%s", which is not a label of this rule and is ignored', label)
	FROM unnest(r.equal_labels) label WHERE label NOT IN ('node', 'severity') AND NOT r.labels ? label
		AND (label <> 'database' OR r.databases IS NULL)
		AND strpos(lower(r.query), lower(label)) = 0 AND r.query !~* '(select|distinct|[,.])\s*[*]|\mtable\M'
	UNION ALL
	SELECT 'the label "severity" does not set the severity; use the column severity' WHERE r.labels ? 'severity'
	UNION ALL
	SELECT 'the threshold is NaN, which no value can pass' WHERE r.threshold = 'NaN'
	UNION ALL
	SELECT 'end_threshold has no effect, because it is beyond threshold'
	WHERE CASE left(r.comparison, 1) WHEN '>' THEN r.end_threshold > r.threshold ELSE r.end_threshold < r.threshold END
	UNION ALL
	SELECT format('the rules of this database are not evaluated: pg_haops.database is "%s"', home)
	FROM current_setting('pg_haops.database', true) home
	WHERE home <> current_database() AND current_setting('pg_haops.monitor', true) = 'on'
$$;
COMMENT ON FUNCTION haops_internal.alert_rule_doubts(haops.alert_rule) IS 'what seems to be misspelled in a rule';

-- A query reads with the rights of haops_alerts, so only its members may write one. A restored rule replaces the
-- default rule of the same name.
CREATE OR REPLACE FUNCTION haops_internal.alert_rule_written() RETURNS trigger
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
DECLARE
	may_give boolean := (SELECT r.rolsuper FROM pg_roles r WHERE r.rolname = current_user);
	restored boolean := TG_OP = 'INSERT' AND NEW.changed_at IS NOT NULL;
	-- In another database the same text reads other data. The default rules on tables are meant for all.
	same_query boolean := TG_OP = 'UPDATE' AND NEW.query = OLD.query
		AND (NEW.databases IS NOT DISTINCT FROM OLD.databases OR OLD.databases = '{*}'
			OR OLD.is_default AND OLD.name IN (SELECT rule FROM haops_internal.rule_traits() WHERE one_database));
	doubt pg_catalog.text;
BEGIN
	IF TG_OP = 'UPDATE' AND NEW IS NOT DISTINCT FROM OLD THEN
		RETURN NEW;
	END IF;
	IF restored THEN
		DELETE FROM ONLY haops.alert_rule r WHERE r.name = NEW.name AND r.is_default AND r.changed_at IS NULL;
		IF FOUND AND NOT NEW.is_default THEN
			RAISE WARNING 'your rule "%" replaces the default rule of the same name', NEW.name;
		END IF;
	END IF;
	IF NOT may_give THEN
		NEW.is_default := TG_OP = 'UPDATE' AND OLD.is_default;
		NEW.owner := CASE WHEN same_query THEN OLD.owner ELSE current_user END;
		IF NEW.owner = current_user AND NOT pg_has_role('haops_alerts', 'USAGE') THEN
			RAISE EXCEPTION 'only members of haops_alerts can write the query of a rule'
				USING ERRCODE = 'insufficient_privilege', HINT = 'You can change the other columns.';
		END IF;
		-- Superusers paste it.
		IF NEW.remedy NOT IN ('', coalesce(OLD.remedy, '')) THEN
			RAISE EXCEPTION 'only superusers can write the remedy of a rule' USING ERRCODE = 'insufficient_privilege';
		ELSIF NEW.remedy ~ '\{' AND (NEW.query, NEW.labels, NEW.evaluate_on)
			<> (OLD.query, OLD.labels, OLD.evaluate_on) THEN
			NEW.remedy := '';
			RAISE NOTICE
				'the remedy of this rule was cleared, because it uses labels that may have changed; a superuser can '
				'set it again';
		END IF;
	END IF;
	-- Whoever has created the extension may leave; the first superuser can't be dropped.
	IF may_give AND TG_OP = 'INSERT' AND NEW.is_default AND NOT restored THEN
		NEW.owner := pg_get_userbyid(10);
	END IF;
	NEW.owner_id := CASE WHEN TG_OP = 'UPDATE' AND NEW.owner = OLD.owner AND NEW.query = OLD.query THEN OLD.owner_id
		ELSE (SELECT r.oid FROM pg_roles r WHERE r.rolname = NEW.owner) END;
	IF NEW.channels IS DISTINCT FROM OLD.channels AND NEW.channels <> '{}' THEN
		PERFORM haops_internal.alert_channels_check(NEW.channels, restored AND may_give);
	END IF;
	-- Who moves the threshold moves that for the end, or the alert would not end where he expects it.
	IF NEW.end_threshold = OLD.end_threshold AND NEW.threshold <> OLD.threshold THEN
		NEW.end_threshold := CASE WHEN NEW.unit = 'percent' AND NEW.comparison LIKE '<%'
			THEN 100 - (100 - OLD.end_threshold) * (100 - NEW.threshold) / nullif(100 - OLD.threshold, 0)
			ELSE OLD.end_threshold * NEW.threshold / nullif(OLD.threshold, 0) END;
		RAISE NOTICE 'end_threshold was changed in proportion to threshold, to %', NEW.end_threshold;
	END IF;
	IF (NEW.threshold, NEW.critical_threshold) IS DISTINCT FROM (OLD.threshold, OLD.critical_threshold)
		AND (NEW.comparison LIKE '>%' AND NEW.threshold >= NEW.critical_threshold
			OR NEW.comparison IN ('<', '<=') AND NEW.threshold <= NEW.critical_threshold)
	THEN
		RAISE WARNING 'this rule is critical as soon as it fires: critical_threshold is %', NEW.critical_threshold;
	END IF;
	IF TG_OP = 'UPDATE' OR NOT NEW.is_default THEN
		FOR doubt IN SELECT haops_internal.alert_rule_doubts(NEW) WHERE NOT restored LOOP
			RAISE WARNING '%', doubt;
		END LOOP;
		NEW.changed_at := coalesce(NULLIF(NEW.changed_at, OLD.changed_at), clock_timestamp());
	END IF;
	IF TG_OP = 'INSERT' OR NEW.query <> OLD.query
		OR NEW.identified_by IS DISTINCT FROM OLD.identified_by AND pg_has_role('haops_alerts', 'USAGE')
	THEN
		BEGIN
			PERFORM haops_internal.alert_rule_check(NEW.query, NEW.comparison IS NOT NULL, NEW.identified_by);
		EXCEPTION WHEN OTHERS THEN -- one rule whose table is gone must not cost a restore all the others
			IF SQLSTATE IN ('3F000', '42P01', '42703', '42704', '42883') AND ( -- undefined here, where it does not run
				SELECT NOT (bool_and(fits) FILTER (WHERE p ^@ '!') AND bool_or(fits) FILTER (WHERE NOT p ^@ '!'))
				FROM unnest(NEW.databases) p, haops_internal.silence_fits(p, current_database()) fits)
			THEN
				RAISE NOTICE 'the query is checked when it first runs in its databases: see haops.alert_evaluation';
			ELSIF may_give AND restored THEN
				RAISE WARNING 'rule % cannot be evaluated: %', NEW.name, SQLERRM;
			ELSE
				RAISE;
			END IF;
		END;
	END IF;
	PERFORM haops_internal.alert_template_check(NEW.summary), haops_internal.alert_template_check(NEW.description),
		haops_internal.alert_template_check(NEW.summary_zh), haops_internal.alert_template_check(NEW.description_zh),
		haops_internal.alert_template_check(NEW.remedy);
	IF TG_OP = 'INSERT' AND NOT restored AND NEW.summary = '{rule}: {value}' AND NEW.query !~* '\m(value|table)\M|[*]'
	THEN
		RAISE WARNING 'this rule has no value and no summary, so its notifications will show only its name';
	END IF;
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_rule_written() IS
'checks a rule that is written, and who writes it';

CREATE OR REPLACE TRIGGER written BEFORE INSERT OR UPDATE ON haops.alert_rule
FOR EACH ROW EXECUTE FUNCTION haops_internal.alert_rule_written();
-- Otherwise session_replication_role, or a replication origin, would go round it.
ALTER TABLE haops.alert_rule ENABLE ALWAYS TRIGGER written;

SELECT pg_catalog.pg_extension_config_dump('haops.alert_rule', 'WHERE NOT is_default OR changed_at IS NOT NULL');

-- ---- Alerts ----

CREATE TABLE IF NOT EXISTS haops_internal.alert (
	alert_id text PRIMARY KEY,
	fingerprint text NOT NULL,
	rule text NOT NULL,
	labels jsonb NOT NULL,
	severity text NOT NULL,
	state text NOT NULL,
	since timestamptz NOT NULL,
	starts_at timestamptz NOT NULL,
	fired_at timestamptz,
	ended_at timestamptz,
	notified_at timestamptz,
	unknown_since timestamptz,
	transition integer NOT NULL,
	value text,
	summary text,
	description text,
	suppressed_by text,
	definition text,
	reason text,
	summary_zh text,
	summary_en text,
	worst jsonb);
CREATE INDEX IF NOT EXISTS alert_present ON haops_internal.alert (rule) WHERE ended_at IS NULL;
CREATE INDEX IF NOT EXISTS alert_past ON haops_internal.alert (ended_at) WHERE ended_at IS NOT NULL;
COMMENT ON TABLE haops_internal.alert IS
'alerts, from pending to resolved; written by the alerts worker of the leader; see the views haops.alerts and
haops.alert_history';
COMMENT ON COLUMN haops_internal.alert.alert_id IS '16 hexadecimal digits';
COMMENT ON COLUMN haops_internal.alert.fingerprint IS
'hash of rule and labels: the same each time that the alert fires again';
COMMENT ON COLUMN haops_internal.alert.rule IS 'name of the rule';
COMMENT ON COLUMN haops_internal.alert.labels IS 'name: value';
COMMENT ON COLUMN haops_internal.alert.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops_internal.alert.state IS 'pending, firing, resolving or ok';
COMMENT ON COLUMN haops_internal.alert.since IS
'when the state began; moved forward by the time in which the state was unknown';
COMMENT ON COLUMN haops_internal.alert.starts_at IS 'when the condition began to hold';
COMMENT ON COLUMN haops_internal.alert.fired_at IS 'NULL: it has not fired';
COMMENT ON COLUMN haops_internal.alert.ended_at IS 'NULL: it has not ended';
COMMENT ON COLUMN haops_internal.alert.notified_at IS
'when the last firing notification was created; NULL: never';
COMMENT ON COLUMN haops_internal.alert.unknown_since IS
'since when the rule could not be evaluated; NULL: evaluation works';
COMMENT ON COLUMN haops_internal.alert.transition IS 'number of its last notification';
COMMENT ON COLUMN haops_internal.alert.value IS 'last measured value';
COMMENT ON COLUMN haops_internal.alert.summary IS 'with labels and value filled in';
COMMENT ON COLUMN haops_internal.alert.summary_zh IS 'the same in Chinese, for reports';
COMMENT ON COLUMN haops_internal.alert.summary_en IS 'the same in English, whatever pg_haops.language is';
COMMENT ON COLUMN haops_internal.alert.worst IS
'severity, value, labels, summary and summary_zh at its worst; NULL: the present ones';
COMMENT ON COLUMN haops_internal.alert.description IS 'with labels and value filled in';
COMMENT ON COLUMN haops_internal.alert.suppressed_by IS
'the silence, or the alert that inhibits it; NULL: it is not suppressed';
COMMENT ON COLUMN haops_internal.alert.definition IS
'hash of the rule''s query and threshold when the alert began';
COMMENT ON COLUMN haops_internal.alert.reason IS 'why it ended, when its condition still held';

CREATE TABLE IF NOT EXISTS haops.alert_notification (
	alert_id text NOT NULL,
	transition integer NOT NULL,
	channel text NOT NULL,
	kind text NOT NULL,
	severity text NOT NULL,
	content jsonb NOT NULL,
	state text NOT NULL DEFAULT 'queued' CHECK (state IN ('queued', 'sending', 'failed', 'sent', 'merged')),
	created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
	claim bigint,
	place integer,
	attempts integer NOT NULL DEFAULT 0,
	alone integer NOT NULL DEFAULT 0,
	tried_at timestamptz,
	via text,
	node text,
	answer text,
	PRIMARY KEY (alert_id, transition, channel));
-- Statistics nearly always say that nothing waits, so the planner takes either index to find what is being sent of an
-- alert. Both must have alert_id, or a backlog costs its square (story 218).
CREATE INDEX IF NOT EXISTS alert_notification_due ON haops.alert_notification (channel, alert_id)
	WHERE state IN ('queued', 'sending', 'failed');
CREATE INDEX IF NOT EXISTS alert_notification_sending ON haops.alert_notification (alert_id, channel) WHERE state = 'sending';
CREATE INDEX IF NOT EXISTS alert_notification_created ON haops.alert_notification (created_at);
COMMENT ON TABLE haops.alert_notification IS
'notifications, one for each channel, with the receiver''s last answer; a notification is retried until the receiver
confirms it, and then kept for pg_haops.sample_retention';
COMMENT ON COLUMN haops.alert_notification.alert_id IS 'as in haops.alerts and haops.alert_history';
COMMENT ON COLUMN haops.alert_notification.transition IS
'number of the alert''s notification; the message contains the id <alert_id>-<transition>';
COMMENT ON COLUMN haops.alert_notification.channel IS 'the channel to notify';
COMMENT ON COLUMN haops.alert_notification.kind IS
'firing, repeat, eased (no longer critical), resolved, or late (it ended before the channel could be notified)';
COMMENT ON COLUMN haops.alert_notification.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.alert_notification.content IS 'content of the message';
COMMENT ON COLUMN haops.alert_notification.state IS
'queued; sending; failed: it is retried; sent: the receiver confirmed it; merged: a newer notification of the same alert
replaces it';
COMMENT ON COLUMN haops.alert_notification.created_at IS 'when it was written';
COMMENT ON COLUMN haops.alert_notification.claim IS 'number of the message that contains it';
COMMENT ON COLUMN haops.alert_notification.place IS
'position in the message; NULL: the message only counts this notification';
COMMENT ON COLUMN haops.alert_notification.attempts IS 'completed attempts, timeouts included';
COMMENT ON COLUMN haops.alert_notification.alone IS
'attempts to send it separately after the channel refused it; every third attempt omits its text';
COMMENT ON COLUMN haops.alert_notification.tried_at IS 'when the last attempt ended';
COMMENT ON COLUMN haops.alert_notification.via IS
'fallback channel that received the notification; that delivery has its own row';
COMMENT ON COLUMN haops.alert_notification.node IS 'the node that sent it';
COMMENT ON COLUMN haops.alert_notification.answer IS 'result of the last attempt';

-- ---- Views ----

CREATE OR REPLACE FUNCTION haops_internal.alert_channels(OUT name text, OUT type text, OUT severity text, OUT events boolean,
	OUT resolved boolean, OUT fallback text, OUT state text, OUT failures integer, OUT next_at timestamptz,
	OUT tried_at timestamptz, OUT answer text) RETURNS SETOF record
LANGUAGE c VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_alert_channels';
COMMENT ON FUNCTION haops_internal.alert_channels() IS 'see the view haops.alert_channel';

CREATE OR REPLACE VIEW haops.alerts AS
	SELECT e.rule, e.severity,
		CASE WHEN e.unknown_since IS NOT NULL THEN 'unknown' ELSE e.state END AS state,
		haops_internal.with_statements(e.summary, pg_catalog.now()) AS summary, e.labels, e.value, e.starts_at,
		e.fired_at,
		(SELECT pg_catalog.max(d.created_at) FROM haops.alert_notification d
			WHERE d.alert_id = e.alert_id) AS notified_at,
		e.suppressed_by, e.unknown_since,
		haops_internal.with_statements(e.description, pg_catalog.now()) AS description, e.alert_id,
		(SELECT 'cannot be sent: this server has no usable channel; add one with pg_haops channel add'
			WHERE NOT pg_catalog.pg_is_in_recovery()
			AND NOT EXISTS (SELECT FROM haops_internal.alert_channels() c WHERE c.state <> 'unusable')) AS note,
		(SELECT pg_catalog.max(d.created_at) FROM haops.alert_notification d WHERE d.alert_id = e.alert_id) AS told_at,
		e.suppressed_by AS muted, e.alert_id AS episode
	FROM haops_internal.alert e
	WHERE e.ended_at IS NULL AND (e.fired_at IS NOT NULL OR e.unknown_since IS NULL)
		AND (SELECT pg_catalog.count(*) FROM haops_internal.alert_channels()) >= 0; -- it warns without the library
COMMENT ON VIEW haops.alerts IS 'current alerts of the rules';
COMMENT ON COLUMN haops.alerts.rule IS 'name of the rule';
COMMENT ON COLUMN haops.alerts.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.alerts.state IS
'pending: the condition has not held for pending_for yet; firing; resolving: the condition is gone, but not for '
'keep_firing_for yet; unknown: the rule cannot be evaluated now';
COMMENT ON COLUMN haops.alerts.summary IS 'first line of its notifications';
COMMENT ON COLUMN haops.alerts.labels IS 'name: value';
COMMENT ON COLUMN haops.alerts.value IS 'last measured value';
COMMENT ON COLUMN haops.alerts.starts_at IS 'when the condition began to hold';
COMMENT ON COLUMN haops.alerts.fired_at IS 'NULL: it has not fired yet';
COMMENT ON COLUMN haops.alerts.notified_at IS 'when the last firing notification was created; NULL: never';
COMMENT ON COLUMN haops.alerts.suppressed_by IS
'the silence, or the alert that inhibits it; NULL: notifications are sent';
COMMENT ON COLUMN haops.alerts.unknown_since IS 'since when the rule could not be evaluated; NULL: evaluation works';
COMMENT ON COLUMN haops.alerts.description IS 'what it means and what to do';
COMMENT ON COLUMN haops.alerts.note IS 'a warning if this server has no usable channel';
COMMENT ON COLUMN haops.alerts.alert_id IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops.alerts.told_at IS 'deprecated name of notified_at';
COMMENT ON COLUMN haops.alerts.muted IS 'deprecated name of suppressed_by';
COMMENT ON COLUMN haops.alerts.episode IS 'deprecated name of alert_id';

CREATE OR REPLACE FUNCTION haops_internal.warn_outside_alert_database() RETURNS boolean
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	home pg_catalog.text := current_setting('pg_haops.database', true);
BEGIN
	IF home <> current_database() AND current_setting('pg_haops.monitor', true) = 'on' THEN
		RAISE WARNING 'alerts are stored in database "%"', home
			USING ERRCODE = 'object_not_in_prerequisite_state',
				HINT = 'Connect to that database, which pg_haops.database specifies.';
	END IF;
	RETURN true;
END
$$;
COMMENT ON FUNCTION haops_internal.warn_outside_alert_database() IS
'returns true; in a database other than pg_haops.database, raises a warning that names the right database';

CREATE OR REPLACE VIEW haops.alert_history AS
	SELECT e.alert_id, e.rule, coalesce(e.worst ->> 'severity', e.severity) AS severity,
		haops_internal.with_statements(coalesce(e.worst ->> 'summary', e.summary), e.starts_at) AS summary,
		coalesce(e.worst -> 'labels', e.labels) AS labels,
		coalesce(e.worst ->> 'value', e.value) AS value, e.starts_at, e.fired_at, e.ended_at,
		coalesce(e.ended_at, pg_catalog.clock_timestamp()) - e.starts_at AS lasted,
		e.reason, d.notifications, d.sent, d.last_sent_at, e.severity AS last_severity, e.value AS last_value,
		e.alert_id AS episode, d.notifications AS deliveries
	FROM haops_internal.alert e
	CROSS JOIN LATERAL (
		SELECT pg_catalog.count(*) FILTER (WHERE d.state <> 'merged') AS notifications,
			pg_catalog.count(*) FILTER (WHERE d.state = 'sent') AS sent,
			pg_catalog.max(d.tried_at) FILTER (WHERE d.state = 'sent') AS last_sent_at
		FROM haops.alert_notification d WHERE d.alert_id = e.alert_id) d
	WHERE e.fired_at IS NOT NULL AND haops_internal.warn_outside_alert_database();
COMMENT ON VIEW haops.alert_history IS 'alerts that fired during the last pg_haops.sample_retention';
COMMENT ON COLUMN haops.alert_history.alert_id IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops.alert_history.rule IS 'name of the rule';
COMMENT ON COLUMN haops.alert_history.severity IS 'worst severity: info, warning or critical';
COMMENT ON COLUMN haops.alert_history.summary IS 'its summary at the worst value';
COMMENT ON COLUMN haops.alert_history.labels IS 'its labels at the worst value';
COMMENT ON COLUMN haops.alert_history.value IS 'worst measured value';
COMMENT ON COLUMN haops.alert_history.starts_at IS 'when the condition began to hold';
COMMENT ON COLUMN haops.alert_history.fired_at IS 'when it began to fire';
COMMENT ON COLUMN haops.alert_history.ended_at IS 'NULL: it has not ended';
COMMENT ON COLUMN haops.alert_history.lasted IS 'time since starts_at, until ended_at';
COMMENT ON COLUMN haops.alert_history.reason IS 'why the alert ended although its condition still held';
COMMENT ON COLUMN haops.alert_history.notifications IS 'number of notifications, counted once for each channel';
COMMENT ON COLUMN haops.alert_history.sent IS 'notifications that the receivers confirmed';
COMMENT ON COLUMN haops.alert_history.last_sent_at IS 'when the last notification was confirmed';
COMMENT ON COLUMN haops.alert_history.last_severity IS 'severity when the condition last held';
COMMENT ON COLUMN haops.alert_history.last_value IS 'value when the condition last held';
COMMENT ON COLUMN haops.alert_history.episode IS 'deprecated name of alert_id';
COMMENT ON COLUMN haops.alert_history.deliveries IS 'deprecated name of notifications';

CREATE OR REPLACE FUNCTION haops_internal.rule_traits(
	OUT rule text, OUT "check" text, OUT one_database boolean, OUT covers_event boolean) RETURNS SETOF record
LANGUAGE c IMMUTABLE STRICT PARALLEL SAFE ROWS 30
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_rule_traits';
COMMENT ON FUNCTION haops_internal.rule_traits() IS 'properties of the built-in rules; see rule_traits.h';
GRANT EXECUTE ON FUNCTION haops_internal.rule_traits() TO pg_monitor, haops_operator;
-- silences.sql: times in which no notification is sent.

CREATE TABLE IF NOT EXISTS haops.alert_silence (
	id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	matchers jsonb NOT NULL DEFAULT '{}' CHECK (jsonb_typeof(matchers) = 'object')
		CONSTRAINT patterns_are_strings CHECK (NOT jsonb_path_exists(matchers, 'strict $.* ? (@.type() != "string")',
			'{}', true))
		CONSTRAINT matchers_have_at_most_2_kb CHECK (octet_length(matchers::text) <= 2048),
	starts_at timestamptz NOT NULL CHECK (starts_at BETWEEN '2000-01-01Z' AND '3000-01-01Z'),
	ends_at timestamptz NOT NULL CHECK (ends_at > starts_at),
	every interval CHECK (extract(epoch FROM every) BETWEEN 3600 AND 31557600
		AND extract(year FROM every) = 0 AND extract(month FROM every) = 0 AND extract(day FROM every) BETWEEN 0 AND 366
		AND extract(epoch FROM ends_at) - extract(epoch FROM starts_at) < extract(epoch FROM every)),
	ended_at timestamptz,
	created_by name NOT NULL DEFAULT current_user,
	comment text NOT NULL CONSTRAINT comment_has_at_most_16_kb CHECK (octet_length(comment) <= 16384));
COMMENT ON TABLE haops.alert_silence IS
'silences: no notification is sent for an alert or an event that matches an active one';
COMMENT ON COLUMN haops.alert_silence.id IS 'argument of haops.unsilence()';
COMMENT ON COLUMN haops.alert_silence.matchers IS
'label: pattern; all must match; * matches any characters, ? one character; a leading ! negates; {} matches everything';
COMMENT ON COLUMN haops.alert_silence.starts_at IS 'start of the first window';
COMMENT ON COLUMN haops.alert_silence.ends_at IS 'end of the first window';
COMMENT ON COLUMN haops.alert_silence.every IS 'repeat interval: hours, or days in the server''s time zone; NULL: once';
COMMENT ON COLUMN haops.alert_silence.ended_at IS 'when haops.unsilence() ended the silence';
COMMENT ON COLUMN haops.alert_silence.created_by IS 'role that created the silence';
COMMENT ON COLUMN haops.alert_silence.comment IS 'reason for the silence';
SELECT pg_catalog.pg_extension_config_dump('haops.alert_silence', '');
SELECT pg_catalog.pg_extension_config_dump('haops.alert_silence_id_seq', '');

-- Events are sent up to a day late, so the windows of the last day count.
CREATE OR REPLACE VIEW haops.silences AS
	SELECT s.id, w.starts_at <= n.now AND n.now < w.ends_at AS active, w.starts_at, w.ends_at, s.matchers, s.comment
	FROM haops.alert_silence s
	CROSS JOIN (SELECT pg_catalog.clock_timestamp()) AS n (now)
	CROSS JOIN LATERAL (SELECT greatest(pg_catalog.floor(extract(epoch FROM n.now - s.starts_at)
		/ extract(epoch FROM s.every)), 0)::integer) AS k (past)
	CROSS JOIN LATERAL pg_catalog.generate_series(greatest(k.past - 26, 0), k.past + (s.every IS NOT NULL)::integer) i
	CROSS JOIN LATERAL (SELECT t, least(CASE WHEN i = 0 THEN s.ends_at -- in seconds: a day may have 23 hours
			ELSE t + extract(epoch FROM s.ends_at - s.starts_at) * interval '1 s' END, s.ended_at)
		FROM (SELECT s.starts_at + coalesce(i * s.every, '0')) AS b (t)) AS w (starts_at, ends_at)
	WHERE w.ends_at > greatest(w.starts_at, n.now - interval '1 day')
	ORDER BY w.starts_at;
COMMENT ON VIEW haops.silences IS
'time windows of the silences: those of the last day, the current ones and the next ones';
COMMENT ON COLUMN haops.silences.id IS 'as in haops.alert_silence';
COMMENT ON COLUMN haops.silences.active IS 'true: this window is in effect now';
COMMENT ON COLUMN haops.silences.starts_at IS 'when this window begins';
COMMENT ON COLUMN haops.silences.ends_at IS 'when this window ends';
COMMENT ON COLUMN haops.silences.matchers IS 'as in haops.alert_silence';
COMMENT ON COLUMN haops.silences.comment IS 'reason for the silence';

CREATE OR REPLACE FUNCTION haops_internal.silence_fits(pattern text, label text) RETURNS boolean
LANGUAGE c IMMUTABLE STRICT PARALLEL SAFE AS 'MODULE_PATHNAME', 'ha_api_silence_fits';
COMMENT ON FUNCTION haops_internal.silence_fits(text, text) IS 'whether the pattern of a silence matches this text';

CREATE OR REPLACE FUNCTION haops_internal.silence_names(label text) RETURNS SETOF text
LANGUAGE c STABLE STRICT PARALLEL RESTRICTED ROWS 20 AS 'MODULE_PATHNAME', 'ha_api_silence_names';
COMMENT ON FUNCTION haops_internal.silence_names(text) IS 'for "rule" the names of events, for "node" those of members';

-- A label is known when the text of a rule has it: its query is not run for this.
CREATE OR REPLACE FUNCTION haops_internal.silence_tell(matchers jsonb) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
DECLARE
	m pg_catalog.record;
	everything boolean := true;
BEGIN
	FOR m IN SELECT e.key, e.value, count(n) FILTER (WHERE haops_internal.silence_fits(e.value, n)) AS fit,
			count(n) AS names
		FROM jsonb_each_text(matchers) e LEFT JOIN LATERAL (
			SELECT haops_internal.silence_names(e.key)
			UNION SELECT r.name FROM haops.alert_rule r WHERE e.key = 'rule'
			UNION SELECT unnest('{info,warning,critical}'::text[]) WHERE e.key = 'severity'
			UNION SELECT a.labels ->> e.key FROM haops.alerts a) AS known (n) ON true
		GROUP BY 1, 2
	LOOP
		everything := everything AND (m.key = 'node' AND m.value = '*'
			OR m.key IN ('rule', 'severity') AND m.fit = m.names);
		IF m.key NOT IN ('rule', 'severity', 'node') AND m.value = '' THEN
			RAISE WARNING 'this silence also matches alerts that have no label "%"', m.key;
		END IF;
		IF m.key = 'node' AND m.value ~ '^![^*?]+$' AND m.fit = m.names THEN
			RAISE WARNING 'this silence excludes no node: no node is named "%"', substr(m.value, 2);
		END IF;
		IF m.key IN ('rule', 'severity', 'node') AND m.value = '' THEN
			RAISE WARNING 'the pattern for % is empty, and matches no name', m.key;
		END IF;
		CONTINUE WHEN m.fit > 0 OR m.value = ''
			OR m.key IN ('rule', 'severity', 'node') AND haops_internal.silence_fits(m.value, '');
		IF m.key IN ('rule', 'severity', 'node') THEN
			RAISE WARNING 'this silences nothing: no % is named "%"', m.key, m.value;
		ELSIF m.key IN ('value', 'since') THEN
			RAISE WARNING 'this silences nothing: "%" is not a label', m.key;
		ELSIF (m.names = 0 OR matchers ? 'rule') AND NOT EXISTS (SELECT FROM haops.alert_rule r
			WHERE haops_internal.silence_fits(coalesce(matchers ->> 'rule', '*'), r.name) AND (r.labels ? m.key
				OR m.key = 'database' AND r.databases IS NOT NULL
				OR r.query ~* '(select|[,.])\s*[*]' AND NOT r.is_default OR m.key !~ '^\w+$'
				OR (replace(m.key, 'exported_node', 'node'))
					= ANY (regexp_split_to_array(replace(r.query, 'haops.', 'haops_'), '\W+')))) THEN
			RAISE WARNING 'this silences nothing: no rule % the label "%"',
				CASE WHEN matchers ? 'rule' THEN 'of that name has' ELSE 'has' END, m.key;
		ELSE
			RAISE NOTICE 'no current alert has the value "%" for label "%"', m.value, m.key;
		END IF;
	END LOOP;
	IF matchers ->> 'node' <> '*' AND (EXISTS (SELECT FROM haops.alert_rule r
		WHERE r.name = matchers ->> 'rule' AND r.evaluate_on = 'leader' AND strpos(r.summary, '{node}') = 0
			AND r.query !~* '\mnode\M' AND NOT r.labels ? 'node')
		OR matchers ->> 'rule' IN ('failover', 'no-leader', 'majority-lost', 'not-ready', 'paused', 'discarded',
			'forced'))
	THEN
		RAISE WARNING 'this silences nothing: the rule "%" is about the whole cluster, not a node', matchers ->> 'rule';
	END IF;
	IF EXISTS (SELECT FROM haops.alert_rule r WHERE r.name = matchers ->> 'rule'
		AND r.name NOT IN (SELECT t.rule FROM haops_internal.rule_traits() t WHERE t.covers_event)
		AND matchers ->> 'severity' IN ('info', 'warning', 'critical') AND matchers ->> 'severity' <> r.severity
		AND (matchers ->> 'severity' <> 'critical' OR r.critical_threshold IS NULL))
		OR matchers ->> 'severity' = 'info' AND matchers ->> 'rule' IN (VALUES ('down'), ('failover')
			UNION ALL SELECT t.rule FROM haops_internal.rule_traits() t WHERE t.covers_event)
	THEN
		RAISE WARNING 'this silences nothing: the rule "%" is never %', matchers ->> 'rule', matchers ->> 'severity';
	END IF;
	FOR m IN SELECT key, string_agg(r.name, ', ' ORDER BY r.name) AS rules
		FROM jsonb_each_text(matchers - '{rule,severity,value,since}'::text[]) e, haops.alert_rule r
		WHERE r.enabled AND haops_internal.silence_fits(coalesce(matchers ->> 'rule', '*'), r.name)
			AND e.value <> '*' AND replace(key, 'exported_node', 'node') <> ALL (r.identified_by) AND NOT r.labels ? key
			AND (key <> 'database' OR r.databases IS NULL)
			AND (key <> 'node' OR r.evaluate_on = 'leader' AND r.query ~* '\mnode\M' AND NOT r.is_default)
			AND (strpos(concat(r.summary, r.description), '{' || key || '}') > 0 OR (matchers ? 'rule'
				OR NOT r.is_default) AND key = ANY (regexp_split_to_array(r.query, '\W+'))
				OR EXISTS (SELECT FROM haops.alerts a WHERE a.rule = r.name AND a.labels ? key)) GROUP BY 1 ORDER BY 1
	LOOP
		RAISE WARNING 'this does not silence %: "%" is not among the labels that identify an alert', m.rules, m.key
			USING HINT = 'One alert may stand for several rows. Use the labels in identified_by of haops.alert_rule.';
	END LOOP;
	IF matchers = '{"severity": "!info"}' THEN
		RAISE NOTICE 'this silences all warning and critical notifications, including those of a failover';
	ELSIF everything THEN
		RAISE NOTICE 'this silences all alerts and all events of the cluster, including a failover';
	ELSIF matchers - '{rule,severity,node}'::text[] = '{}' AND coalesce(matchers ->> 'node', '*') = '*'
		AND haops_internal.silence_fits(coalesce(matchers ->> 'rule', '*'), 'failover')
		AND (haops_internal.silence_fits(coalesce(matchers ->> 'severity', '*'), 'warning')
			OR haops_internal.silence_fits(matchers ->> 'severity', 'critical')) THEN
		RAISE NOTICE 'this can also silence the notification of a failover';
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.silence_tell(jsonb) IS 'warns when these matchers match nothing, or everything';

CREATE OR REPLACE FUNCTION haops_internal.silence_place() RETURNS void
LANGUAGE plpgsql STABLE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	home pg_catalog.text := current_setting('pg_haops.database', true);
BEGIN
	IF pg_is_in_recovery() THEN
		RAISE EXCEPTION 'this server is a standby' USING ERRCODE = 'read_only_sql_transaction',
			HINT = 'Create and end silences on the leader. They apply to all members.';
	ELSIF home <> current_database() AND current_setting('pg_haops.monitor', true) = 'on' THEN
		RAISE EXCEPTION 'silences take effect only in database "%"', home
			USING ERRCODE = 'object_not_in_prerequisite_state',
				HINT = 'Connect to that database, which pg_haops.database specifies.';
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.silence_place() IS 'raises an error where a silence would do nothing';

CREATE OR REPLACE FUNCTION haops.silence(for_time interval, comment text, matchers jsonb DEFAULT '{}',
	starts_at timestamptz DEFAULT pg_catalog.clock_timestamp(), every interval DEFAULT '0') RETURNS bigint
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	number bigint;
	wrong pg_catalog.text;
BEGIN
	PERFORM haops_internal.silence_place();
	IF num_nulls(for_time, comment, matchers, starts_at, every) > 0 THEN
		RAISE EXCEPTION 'no argument of a silence may be NULL' USING ERRCODE = 'null_value_not_allowed';
	END IF;
	IF matchers = '{}' AND comment ~ '^ *[{] *"' THEN
		RAISE EXCEPTION 'the comment is missing, and this would silence everything'
			USING ERRCODE = 'invalid_parameter_value', HINT = 'The arguments are: duration, comment, matchers.';
	END IF;
	IF for_time <= interval '0' THEN
		RAISE EXCEPTION 'the duration of a silence must be positive' USING ERRCODE = 'invalid_parameter_value';
	END IF;
	IF every <> '0' AND (every < '1 h' OR every <= for_time OR date_trunc('month', every) <> '0') THEN
		RAISE EXCEPTION 'a silence cannot repeat every %', every USING ERRCODE = 'invalid_parameter_value',
			HINT = 'Specify an interval in hours, days or weeks that is at least one hour and longer than the silence.';
	END IF;
	IF every = '0' AND starts_at + for_time <= clock_timestamp() THEN
		RAISE EXCEPTION 'the end of this silence is in the past' USING ERRCODE = 'invalid_parameter_value';
	END IF;
	IF jsonb_typeof(matchers) <> 'object' THEN
		RAISE EXCEPTION 'matchers must be a JSON object of labels and patterns'
			USING ERRCODE = 'invalid_parameter_value',
				HINT = 'For example {"rule": "disk_*", "node": "n2"}; {} silences everything.';
	END IF;
	SELECT m.key INTO wrong FROM jsonb_each(matchers) m WHERE jsonb_typeof(m.value) <> 'string' LIMIT 1;
	IF FOUND THEN
		RAISE EXCEPTION 'the pattern for label "%" must be a string', wrong
			USING ERRCODE = 'invalid_parameter_value';
	END IF;
	PERFORM haops_internal.silence_tell(matchers);
	INSERT INTO haops.alert_silence (matchers, starts_at, ends_at, every, comment)
	VALUES (matchers, starts_at, starts_at + for_time, nullif(every, '0'), comment)
	RETURNING id INTO number;
	RETURN number;
END
$$;
COMMENT ON FUNCTION haops.silence(interval, text, jsonb, timestamptz, interval) IS
'suppresses notifications of the alerts and events that have these labels ({}: all, for maintenance); lasts '
'for_time from now or from starts_at, and repeats at the interval every if specified; the end of an alert is still '
'sent to channels that were notified of its beginning; returns the id for haops.unsilence()';

CREATE OR REPLACE FUNCTION haops.unsilence(number bigint) RETURNS boolean
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	PERFORM haops_internal.silence_place();
	UPDATE haops.alert_silence s SET ended_at = clock_timestamp()
	WHERE s.id = number AND (s.ended_at <= clock_timestamp()) IS NOT true
		AND (s.ends_at > clock_timestamp() OR s.every IS NOT NULL);
	RETURN FOUND;
END
$$;
COMMENT ON FUNCTION haops.unsilence(bigint) IS
'ends a silence and its repetitions; returns false when no current or future silence has this id';

GRANT SELECT ON haops.alert_silence, haops.silences TO pg_monitor, haops_operator;
GRANT INSERT (matchers, starts_at, ends_at, every, comment), UPDATE (ended_at) ON haops.alert_silence TO haops_operator;
GRANT EXECUTE ON FUNCTION haops.silence(interval, text, jsonb, timestamptz, interval), haops.unsilence(bigint),
	haops_internal.silence_place(), haops_internal.silence_tell(jsonb) TO haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.silence_fits(text, text), haops_internal.silence_names(text)
	TO pg_monitor, haops_operator;
-- flow.sql: functions of the alerts worker: they store alerts, claim notifications for a message and record the
-- receiver's answer. They are planned at each call: a plan that was kept from a calm day reads a backlog for each row.

CREATE OR REPLACE FUNCTION haops_internal.alert_rank(rule text, severity text, value text) RETURNS numeric[]
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT ARRAY[array_position('{info, warning, critical}', severity),
		CASE WHEN value ~ '^-?([0-9]+([.][0-9]+)?(e[-+][0-9]{1,3})?|Infinity)$' THEN value::numeric END * (
			SELECT CASE rtrim(r.comparison, '=') WHEN '>' THEN 1 WHEN '<' THEN -1 END
			FROM ONLY haops.alert_rule r WHERE r.name = rule)]
$$;
COMMENT ON FUNCTION haops_internal.alert_rank(text, text, text) IS 'orders the states of an alert: greater is worse';

CREATE OR REPLACE FUNCTION haops_internal.alert_store(round jsonb) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_custom_plan
AS $$
BEGIN
	DELETE FROM haops_internal.alert e
	WHERE e.fired_at IS NULL AND e.alert_id IN (SELECT jsonb_array_elements_text(round -> 'dropped'));

	INSERT INTO haops_internal.alert AS e (alert_id, fingerprint, rule, labels, severity, state, since, starts_at,
		fired_at, ended_at, notified_at, unknown_since, transition, value, summary, description, suppressed_by,
		definition, reason, summary_zh, summary_en, worst)
	SELECT r.alert_id, r.fingerprint, r.rule, r.labels, r.severity, r.state, haops_internal.alert_time(r.since_us),
		haops_internal.alert_time(r.starts_us), haops_internal.alert_time(r.fired_us),
		haops_internal.alert_time(r.ended_us), haops_internal.alert_time(r.notified_us),
		haops_internal.alert_time(r.unknown_since_us), r.transition, r.value, r.summary, r.description,
		r.suppressed_by, r.definition, r.reason,
		coalesce(r.summary_zh, a.summary_zh), coalesce(r.summary_en, a.summary_en),
		CASE WHEN a.alert_id IS NULL THEN NULL WHEN (a.severity, a.value) = (r.severity, r.value) THEN a.worst
			WHEN haops_internal.alert_rank(r.rule, w.worst ->> 'severity', w.worst ->> 'value')
				> haops_internal.alert_rank(r.rule, r.severity, r.value) THEN w.worst END
	FROM jsonb_to_recordset(round -> 'alerts') AS r (alert_id text, fingerprint text, rule text, labels jsonb,
		severity text, state text, since_us bigint, starts_us bigint, fired_us bigint, ended_us bigint,
		notified_us bigint, unknown_since_us bigint, transition integer, value text, summary text, description text,
		suppressed_by text, definition text, reason text, summary_zh text, summary_en text)
	LEFT JOIN LATERAL (SELECT * FROM haops_internal.alert WHERE alert_id = r.alert_id OFFSET 0) a ON true
	CROSS JOIN LATERAL (SELECT coalesce(a.worst, jsonb_build_object('severity', a.severity, 'value', a.value,
		'labels', a.labels, 'summary', a.summary, 'summary_zh', a.summary_zh))) AS w (worst)
	ON CONFLICT (alert_id) DO UPDATE SET (alert_id, fingerprint, rule, labels, severity, state, since, starts_at,
		fired_at, ended_at, notified_at, unknown_since, transition, value, summary, description, suppressed_by,
		definition, reason, summary_zh, summary_en, worst) = ROW(excluded.*);

	-- A channel is told when it has a notification of the present severity.
	-- To one that has none, the alert begins; to those that have, the end
	-- is sent, even if the rule has other channels now, with the words that they know.
	INSERT INTO haops.alert_notification (alert_id, transition, channel, kind, severity, content)
	SELECT r.alert_id, r.transition, c.channel, CASE WHEN told.content IS NULL THEN 'firing'
			WHEN r.kind <> 'untold' THEN r.kind WHEN told.severity = 'critical' THEN 'eased' ELSE 'firing' END,
		r.severity, CASE WHEN r.kind <> 'resolved' THEN r.content ELSE told.content || r.content
			|| jsonb_strip_nulls(jsonb_build_object('summary', told.content -> 'last_seen'))
			|| jsonb_build_object('labels', told.content -> 'labels', 'zh',
				(told.content -> 'zh') || (r.content -> 'zh')
				|| jsonb_strip_nulls(jsonb_build_object('summary', told.content #> '{zh, last_seen}'))) END
	FROM jsonb_to_recordset(round -> 'notifications') AS r (alert_id text, transition integer, kind text, severity text,
			channels text[], but text[], content jsonb)
	CROSS JOIN LATERAL (
		SELECT unnest(r.channels) AS channel
		UNION
		SELECT d.channel FROM haops.alert_notification d
		WHERE d.alert_id = r.alert_id AND (r.kind = 'eased' OR r.kind = 'resolved' AND d.channel <> ALL (r.but))) c
	LEFT JOIN LATERAL (
		SELECT d.content, d.severity FROM haops.alert_notification d
		WHERE d.alert_id = r.alert_id AND d.channel = c.channel
		ORDER BY d.transition DESC LIMIT 1) told ON true
	WHERE r.kind <> 'untold' OR told.severity IS DISTINCT FROM r.severity
	ON CONFLICT (alert_id, transition, channel) DO NOTHING;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_store(jsonb) IS 'stores the changes of one round of evaluation';

CREATE OR REPLACE FUNCTION haops_internal.alert_time(us bigint) RETURNS timestamptz
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT timestamptz 'epoch' + NULLIF(us, 0) * interval '1 microsecond' $$;
COMMENT ON FUNCTION haops_internal.alert_time(bigint) IS
'converts microseconds since 1970; 0 becomes NULL';

-- A notification must not overtake an older one of the same alert: it waits while that one is being sent. OFFSET 0
-- makes that one lookup for each row: a join that is planned for one waiting row compares each with all.
CREATE OR REPLACE VIEW haops_internal.alert_due AS
	SELECT d.alert_id, d.transition, d.channel, d.kind, d.severity, d.created_at, d.attempts, d.alone
	FROM haops.alert_notification d
	WHERE d.state IN ('queued', 'failed') AND NOT EXISTS (
		SELECT FROM haops.alert_notification s
		WHERE s.alert_id = d.alert_id AND s.channel = d.channel AND s.state = 'sending' OFFSET 0);
COMMENT ON VIEW haops_internal.alert_due IS 'notifications that can be sent now';
COMMENT ON COLUMN haops_internal.alert_due.alert_id IS 'as in haops_internal.alert';
COMMENT ON COLUMN haops_internal.alert_due.transition IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops_internal.alert_due.channel IS 'the channel to notify';
COMMENT ON COLUMN haops_internal.alert_due.kind IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops_internal.alert_due.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops_internal.alert_due.created_at IS 'when it was written';
COMMENT ON COLUMN haops_internal.alert_due.attempts IS 'as in haops.alert_notification';
COMMENT ON COLUMN haops_internal.alert_due.alone IS 'as in haops.alert_notification';

CREATE OR REPLACE FUNCTION haops_internal.alert_bare(content jsonb) RETURNS jsonb
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_build_object('labels', '{}'::jsonb, 'remedy', 'TABLE haops.alert_history;', 'page', '', 'value', '',
		'summary', 'an alert of rule ' || (content ->> 'rule'),
		'description', 'The receiver refused this alert several times, so its text is omitted.',
		'zh', jsonb_build_object('value', '', 'summary', '规则 ' || (content ->> 'rule') || ' 的一条告警',
			'description', '接收方多次拒绝了这条告警，因此省略了告警内容。'))
$$;
COMMENT ON FUNCTION haops_internal.alert_bare(jsonb) IS
'the text that replaces the content of a notification that the receiver keeps refusing';

CREATE OR REPLACE FUNCTION haops_internal.alert_statements(words jsonb) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT words || jsonb_strip_nulls(jsonb_build_object(
		'summary', haops_internal.with_statements(words ->> 'summary', now()),
		'description', haops_internal.with_statements(words ->> 'description', now())))
$$;
COMMENT ON FUNCTION haops_internal.alert_statements(jsonb) IS
'the words of a notification in one language, with the statements that they refer to';

CREATE OR REPLACE FUNCTION haops_internal.alert_claim(failing text[], through text, of_number bigint, most integer)
RETURNS text
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_custom_plan
AS $$
DECLARE
	crowd constant integer := 1000;
	waiting bigint;
	singly boolean;
	notifications pg_catalog.jsonb;
BEGIN
	-- A fallback gets notifications of its own, and so hears the end. The others wait for their channel. It gets
	-- nothing older than what it has.
	WITH passed AS (
		UPDATE haops.alert_notification d SET via = through
		WHERE d.channel = ANY (failing) AND d.state IN ('queued', 'sending', 'failed')
			AND d.via IS DISTINCT FROM through
		RETURNING d.alert_id, d.transition, d.kind, d.severity, d.content)
	INSERT INTO haops.alert_notification (alert_id, transition, channel, kind, severity, content)
	SELECT p.alert_id, p.transition, through, p.kind, p.severity, p.content FROM passed p
	WHERE NOT EXISTS (SELECT FROM haops.alert_notification n
		WHERE n.alert_id = p.alert_id AND n.channel = through AND n.transition > p.transition OFFSET 0)
		AND (p.kind <> 'resolved'
			OR NOT EXISTS (SELECT FROM haops_internal.alert_channels() c WHERE c.name = through AND NOT c.resolved))
	ON CONFLICT (alert_id, transition, channel) DO NOTHING;

	-- Only the newest notification of an alert is sent. It also says what the channel missed.
	WITH due AS (
		SELECT d.alert_id, d.transition, d.channel, d.kind,
			row_number() OVER newest AS place,
			bool_or(d.kind IN ('firing', 'late')) OVER (PARTITION BY d.alert_id, d.channel) AND NOT EXISTS (
				SELECT FROM haops.alert_notification s
				WHERE s.alert_id = d.alert_id AND s.channel = d.channel AND s.state = 'sent' OFFSET 0) AS untold
		FROM haops_internal.alert_due d
		WHERE d.channel = through
		WINDOW newest AS (PARTITION BY d.alert_id, d.channel ORDER BY d.transition DESC))
	UPDATE haops.alert_notification d SET
		state = CASE WHEN u.place = 1 THEN d.state ELSE 'merged' END,
		kind = CASE WHEN u.place > 1 THEN d.kind WHEN d.kind = 'resolved' THEN 'late' ELSE 'firing' END
	FROM due u
	WHERE d.alert_id = u.alert_id AND d.transition = u.transition AND d.channel = u.channel
		AND (u.place > 1 OR u.kind IN ('resolved', 'repeat', 'eased') AND u.untold);

	-- No end follows on a channel that takes none, or on its fallback: what is over by now must not come as firing.
	WITH stale AS MATERIALIZED (
		SELECT d.alert_id, d.transition, e.ended_at, e.reason FROM haops_internal.alert_due d,
			LATERAL (SELECT * FROM haops_internal.alert a WHERE a.alert_id = d.alert_id OFFSET 0) e
		WHERE d.channel = through AND d.kind NOT IN ('resolved', 'late') AND e.ended_at IS NOT NULL)
	UPDATE haops.alert_notification d SET kind = CASE d.kind WHEN 'firing' THEN 'late' ELSE d.kind END,
		state = CASE d.kind WHEN 'firing' THEN d.state ELSE 'merged' END,
		content = d.content || jsonb_build_object('ends_us', (extract(epoch FROM s.ended_at) * 1000000)::bigint,
			'reason', s.reason, 'value', '', 'zh', (d.content -> 'zh') || '{"value": ""}')
	FROM stale s WHERE d.alert_id = s.alert_id AND d.transition = s.transition AND d.channel = through;

	SELECT count(*) INTO waiting FROM haops_internal.alert_due d WHERE d.channel = through;

	-- A receiver may refuse the words of one alert. That must not hold up the others: each is tried alone, in turn,
	-- and then without its words. Not when the answer blames the address or the login (222_one_behind_another.pl).
	singly := waiting <= crowd AND EXISTS (
		SELECT FROM haops_internal.alert_channels() c WHERE c.name = through AND c.state = 'broken' AND c.failures > 0
			AND haops_internal.classify('refusal', c.answer) = 'content');

	-- An alert that has come again waits for a message of its own: the end of the last one must not be the last word.
	WITH due AS (
		SELECT d.*, a.rule, a.value, a.fired_at, d.kind IN ('resolved', 'late') AS ends, bool_or(d.kind IN ('resolved',
			'late'))
			OVER (PARTITION BY coalesce(a.fingerprint, d.alert_id)) AS one_ends
		FROM haops_internal.alert_due d LEFT JOIN haops_internal.alert a USING (alert_id)
		WHERE d.channel = through),
	chosen AS (
		SELECT d.alert_id, d.transition, d.channel, row_number() OVER (ORDER BY
			singly AND d.alone % 3 = 0, CASE WHEN singly THEN d.attempts END, d.ends,
			array_position(ARRAY['critical', 'warning', 'info'], d.severity),
			CASE WHEN d.ends THEN d.fired_at END DESC, -- the last stage of a trouble says what it was
			date_trunc('minute', d.created_at), d.rule,
			CASE WHEN d.value ~ '^-?[0-9]{1,30}([.][0-9]{1,30})?$' THEN d.value::numeric END
				* CASE WHEN r.comparison ~ '<' THEN 1 ELSE -1 END,
			d.created_at, d.alert_id, d.channel) AS place
		FROM due d LEFT JOIN haops.alert_rule r ON r.name = d.rule
		WHERE d.ends OR NOT d.one_ends
		ORDER BY place LIMIT CASE WHEN singly THEN 1 ELSE most END),
	claimed AS (
		UPDATE haops.alert_notification d SET state = 'sending', claim = of_number, place = c.place,
			alone = d.alone + singly::integer
		FROM chosen c
		WHERE d.alert_id = c.alert_id AND d.transition = c.transition AND d.channel = c.channel
		RETURNING c.place, haops_internal.alert_statements(d.content) || jsonb_build_object('kind', d.kind,
			'id', format('%s-%s', d.alert_id, d.transition))
			|| CASE WHEN d.content ? 'zh'
				THEN jsonb_build_object('zh', haops_internal.alert_statements(d.content -> 'zh')) ELSE '{}' END
			|| CASE WHEN singly AND d.alone % 3 = 0 THEN haops_internal.alert_bare(d.content) ELSE '{}' END AS content)
	SELECT jsonb_agg(c.content ORDER BY c.place) INTO notifications FROM claimed c;

	IF notifications IS NULL THEN
		RETURN NULL;
	END IF;

	-- After a long outage, one message says how many notifications there are, instead of thousands of messages.
	IF waiting > crowd THEN
		UPDATE haops.alert_notification d SET state = 'sending', claim = of_number, place = NULL
		FROM haops_internal.alert_due u
		WHERE u.channel = through AND d.alert_id = u.alert_id AND d.transition = u.transition
			AND d.channel = u.channel;
	END IF;
	RETURN jsonb_build_object('channel', through, 'notifications', notifications,
		'more', CASE WHEN waiting > crowd THEN waiting - jsonb_array_length(notifications) ELSE 0 END)::text;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_claim(text[], text, bigint, integer) IS
'claims the notifications that are due for a channel, and for the failing ones whose fallback it is, the most severe
first, and returns them as one message; NULL: there are none';

CREATE OR REPLACE FUNCTION haops_internal.alert_answered(of_number bigint, told integer, taken boolean, said text, by_node text)
RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_custom_plan
AS $$
DECLARE
	crowd constant integer := 1000;
BEGIN
	-- A message after a long outage contains the first notifications, and stands for all of them.
	WITH claimed AS (
		SELECT d.alert_id, d.transition, d.channel, count(*) OVER () AS together, coalesce(d.place, crowd) AS place
		FROM haops.alert_notification d
		WHERE d.claim = of_number AND d.state = 'sending')
	UPDATE haops.alert_notification d SET
		state = CASE WHEN c.place > told AND c.together <= crowd THEN 'queued' WHEN NOT taken THEN 'failed'
			WHEN c.place > told THEN 'merged' ELSE 'sent' END,
		attempts = d.attempts + (c.place <= told OR c.together > crowd)::integer,
		tried_at = clock_timestamp(), node = by_node,
		answer = CASE WHEN c.place > told AND taken AND c.together > crowd
			THEN format('not sent individually: one message reported a backlog of %s notifications', c.together)
			ELSE said END
	FROM claimed c
	WHERE d.alert_id = c.alert_id AND d.transition = c.transition AND d.channel = c.channel;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_answered(bigint, integer, boolean, text, text) IS
'records the result of a message that contained the first `told` of the claimed notifications';

CREATE OR REPLACE FUNCTION haops_internal.alert_reclaim(under_way bigint[]) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
	UPDATE haops.alert_notification d SET state = 'queued',
		answer = 'the result of the last attempt is unknown; the notification will be sent again'
	WHERE d.state = 'sending' AND d.claim <> ALL (under_way)
$$;
COMMENT ON FUNCTION haops_internal.alert_reclaim(bigint[]) IS
'queues notifications again that were being sent when a server ended';

CREATE OR REPLACE FUNCTION haops_internal.alert_expire(kept interval) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
	DELETE FROM haops.alert_notification d
	WHERE d.created_at < clock_timestamp() - kept AND d.state <> 'sending'
		AND NOT EXISTS (SELECT FROM haops_internal.alert e WHERE e.alert_id = d.alert_id AND e.ended_at IS NULL);
	DELETE FROM haops_internal.alert e
	WHERE e.ended_at < clock_timestamp() - kept
		AND NOT EXISTS (SELECT FROM haops.alert_notification d WHERE d.alert_id = e.alert_id);
	DELETE FROM haops.alert_silence s
	WHERE least(s.ended_at, CASE WHEN s.every IS NULL THEN s.ends_at END) < clock_timestamp() - greatest(kept, '1 day');
$$;
COMMENT ON FUNCTION haops_internal.alert_expire(interval) IS
'deletes alerts that ended before this time, their notifications and old silences';

CREATE OR REPLACE FUNCTION haops_internal.alert_evaluated(round jsonb) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	INSERT INTO haops.alert_evaluation AS e (rule, node, known, why, since)
	SELECT r.rule, r.node, r.known, r.why, clock_timestamp()
	FROM jsonb_to_recordset(round -> 'rules') AS r (rule text, node text, known boolean, why text)
	WHERE NOT EXISTS ( -- a conflict would lock the row, and so write WAL
		SELECT FROM haops.alert_evaluation o
		WHERE (o.rule, o.node, o.known) = (r.rule, r.node, r.known) AND o.why IS NOT DISTINCT FROM r.why)
	ON CONFLICT (rule, node) DO UPDATE SET (known, why, since) = (excluded.known, excluded.why,
		CASE WHEN e.known = excluded.known THEN e.since ELSE excluded.since END);
	DELETE FROM haops.alert_evaluation e
	WHERE NOT EXISTS (SELECT FROM haops.alert_rule r WHERE r.name = e.rule AND r.enabled
		AND CASE WHEN r.evaluate_on = 'leader' THEN e.node = 'leader'
			ELSE round -> 'standbys' ? e.node OR r.evaluate_on = 'every node' AND e.node = round ->> 'leader' END);
END
$$;
COMMENT ON FUNCTION haops_internal.alert_evaluated(jsonb) IS
'stores for each rule whether it could be evaluated';

CREATE TABLE IF NOT EXISTS haops.alert_evaluation (
	rule text, node text, known boolean NOT NULL, why text, since timestamptz NOT NULL, PRIMARY KEY (rule, node));
COMMENT ON TABLE haops.alert_evaluation IS 'whether each enabled rule can be evaluated';
COMMENT ON COLUMN haops.alert_evaluation.rule IS 'name of the rule';
COMMENT ON COLUMN haops.alert_evaluation.node IS 'the node that evaluates it, or leader';
COMMENT ON COLUMN haops.alert_evaluation.known IS
'false: the last evaluation failed, so the state of its alerts is unknown and does not change';
COMMENT ON COLUMN haops.alert_evaluation.why IS 'why the evaluation failed, or which rows were ignored';
COMMENT ON COLUMN haops.alert_evaluation.since IS 'when the column known changed last';

GRANT SELECT ON haops_internal.alert_due, haops.alert_rule, haops_internal.alert, haops.alert_notification,
	haops.alerts, haops.alert_history, haops.alert_evaluation TO pg_monitor, haops_operator;
GRANT INSERT, UPDATE, DELETE ON haops.alert_rule TO haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.alert_rule_check(text, boolean, text[]),
	haops_internal.alert_template_check(text), haops_internal.alert_rule_doubts(haops.alert_rule) TO haops_operator;
-- channels.sql: the channels of this node; tests of a channel and of a rule.

CREATE OR REPLACE VIEW haops.alert_channel AS
	SELECT c.name, c.type, c.severity, c.events, c.resolved, c.fallback, c.state, c.failures, c.next_at, c.tried_at,
		c.answer, coalesce(d.waiting, 0) AS waiting, d.oldest
	FROM haops_internal.alert_channels() c
	LEFT JOIN (
		SELECT d.channel, pg_catalog.count(*) AS waiting, pg_catalog.min(d.created_at) AS oldest
		FROM haops.alert_notification d WHERE d.state IN ('queued', 'sending', 'failed') GROUP BY d.channel) d
		ON d.channel = c.name;
COMMENT ON VIEW haops.alert_channel IS
'channels of this node, from the files in pg_haops.channel_directory; addresses and secrets are not shown';
COMMENT ON COLUMN haops.alert_channel.name IS 'name of its file, without .conf';
COMMENT ON COLUMN haops.alert_channel.type IS 'feishu, dingtalk, wecom, slack, webhook or mail';
COMMENT ON COLUMN haops.alert_channel.severity IS 'lowest severity that is sent to it';
COMMENT ON COLUMN haops.alert_channel.events IS 'true: it is notified of events of the cluster';
COMMENT ON COLUMN haops.alert_channel.resolved IS 'true: it is notified of the end of alerts';
COMMENT ON COLUMN haops.alert_channel.fallback IS 'the channel that is used while this one fails';
COMMENT ON COLUMN haops.alert_channel.state IS
'working; failing: requests are retried; held: the receiver''s limit is reached; broken: the receiver refuses requests,
check address and secret; unusable: its file has an error';
COMMENT ON COLUMN haops.alert_channel.failures IS 'number of failed requests since the last successful one';
COMMENT ON COLUMN haops.alert_channel.next_at IS 'earliest time of the next request; NULL: now';
COMMENT ON COLUMN haops.alert_channel.tried_at IS 'time of this node''s last request';
COMMENT ON COLUMN haops.alert_channel.answer IS 'result of the last request, or the error in the file';
COMMENT ON COLUMN haops.alert_channel.waiting IS 'notifications that the receiver has not confirmed yet';
COMMENT ON COLUMN haops.alert_channel.oldest IS 'when the oldest waiting notification was created';

-- A dump may be restored before the channels are there.
CREATE OR REPLACE FUNCTION haops_internal.alert_channels_check(channels text[], restored boolean) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	unknown pg_catalog.text := (SELECT string_agg(format('"%s"', n), ', ') FROM unnest(channels) n
		WHERE NOT EXISTS (SELECT FROM haops_internal.alert_channels() c WHERE c.name = n));
BEGIN
	IF unknown IS NOT NULL AND restored THEN
		RAISE WARNING 'this node has no channel %', unknown;
	ELSIF unknown IS NOT NULL THEN
		RAISE EXCEPTION 'this node has no channel %', unknown USING ERRCODE = 'undefined_object',
			HINT = 'haops.alert_channel shows the channels; a new file is read within five seconds.';
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.alert_channels_check(text[], boolean) IS
'raises an error for channels that do not exist';

CREATE OR REPLACE FUNCTION haops.test_alert(channel text, OUT delivered boolean, OUT answer text, OUT took interval) RETURNS record
LANGUAGE c VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_test_alert';
COMMENT ON FUNCTION haops.test_alert(text) IS
'sends a test message through a channel of this node and returns the receiver''s answer';

CREATE OR REPLACE FUNCTION haops.preview_alert(rule text, OUT fires boolean, OUT labels jsonb, OUT value text, OUT summary text,
	OUT description text, OUT note text) RETURNS SETOF record
LANGUAGE c VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_preview_alert';
COMMENT ON FUNCTION haops.preview_alert(text) IS
'evaluates a rule on this node, enabled or not, and shows its alerts without sending notifications; returns one row with
fires = false when there is no alert, the evaluation failed, or the rule is neither yours nor a superuser''s';

CREATE OR REPLACE FUNCTION haops_internal.alert_observed() RETURNS json
LANGUAGE c VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_alert_observed';
COMMENT ON FUNCTION haops_internal.alert_observed() IS 'results of the rules on this node, for the leader';

GRANT SELECT ON haops.alert_channel TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.alert_channels(), haops_internal.alert_observed() TO pg_monitor,
	haops_operator;
GRANT EXECUTE ON FUNCTION haops.test_alert(text), haops.preview_alert(text),
	haops_internal.alert_channels_check(text[], boolean) TO haops_operator;
-- sessions.sql: what the rules know of sessions: their users, and who blocks or waits since when.

-- A role can be renamed or dropped while its sessions last. A pid comes again: so only a name counts that no role has
-- now, of a session that was there when its alert fired.
CREATE OR REPLACE VIEW haops_internal.alert_user AS
	WITH session AS MATERIALIZED (SELECT pid, usesysid, usename, backend_start FROM pg_catalog.pg_stat_activity)
	SELECT s.pid, coalesce(told.username, haops_internal.readable(s.usename), 'OID ' || s.usesysid) AS username
	FROM session s LEFT JOIN (
		SELECT o.usesysid, pg_catalog.min(a.labels ->> 'username') AS username
		FROM haops_internal.alert a JOIN session o ON o.pid::text = a.labels ->> 'session'
		WHERE a.ended_at IS NULL AND a.rule IN ('lock_wait', 'idle_in_transaction', 'long_transaction')
			AND o.backend_start < coalesce(a.fired_at, a.since)
			AND a.labels ->> 'username' NOT IN (SELECT haops_internal.readable(rolname) FROM pg_catalog.pg_roles)
		GROUP BY 1) told USING (usesysid)
	WHERE s.usesysid IS NOT NULL;
COMMENT ON VIEW haops_internal.alert_user IS
'the user of each session; a renamed or dropped role keeps the name that its current alert has';

-- The verdict knows only the rule that pg_haops has set; that one stands in its file server.conf.
CREATE OR REPLACE VIEW haops_internal.stall AS
	SELECT 1 AS value FROM haops.readiness WHERE verdict = 'stalled'
	UNION
	SELECT 1 FROM pg_catalog.pg_settings n, pg_catalog.pg_settings c
	WHERE n.name = 'synchronous_standby_names' AND coalesce(n.sourcefile, '') !~ '/server[.]conf$'
		AND c.name = 'synchronous_commit' AND c.reset_val NOT IN ('off', 'local')
		-- Without a column of pg_settings, these are checked before it is read.
		AND current_setting('synchronous_standby_names') <> ''
		AND (SELECT count(*) FROM pg_catalog.pg_stat_replication WHERE sync_state IN ('sync', 'quorum'))
			< coalesce(substring(current_setting('synchronous_standby_names') FROM '([0-9]+) *[(]')::numeric, 1);
COMMENT ON VIEW haops_internal.stall IS 'has a row while commits wait for standbys that are not there';
GRANT SELECT ON haops_internal.stall TO pg_monitor;

CREATE OR REPLACE VIEW haops_internal.stalled_commit AS
	SELECT a.pid FROM pg_catalog.pg_stat_activity a
	WHERE a.wait_event = 'SyncRep' AND EXISTS (TABLE haops_internal.stall)
		AND EXISTS (SELECT FROM haops.alert_rule WHERE name = 'commits_wait' AND enabled);
COMMENT ON VIEW haops_internal.stalled_commit IS
'sessions that the rule commits_wait reports, and that other rules ignore';

CREATE OR REPLACE FUNCTION haops_internal.seen_blocking_s(transaction bigint, gap_s double precision) RETURNS double precision
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'ha_api_seen_blocking_s';
COMMENT ON FUNCTION haops_internal.seen_blocking_s(bigint, double precision) IS
'seconds for which this process has been calling the function with this number, with no gap longer than gap_s';
GRANT EXECUTE ON FUNCTION haops_internal.seen_blocking_s(bigint, double precision) TO pg_monitor, haops_operator;

-- PostgreSQL does not say since when a commit waits, and its statement may be a long one with many commits.
-- So one is slow when it is seen twice. Clients may cancel theirs: what is timed is the series of slow ones.
CREATE OR REPLACE VIEW haops_internal.commit_wait AS
	SELECT CASE WHEN EXISTS (TABLE haops_internal.stalled_commit) THEN NULL
		WHEN longest_s > 0 THEN greatest(longest_s, haops_internal.seen_blocking_s(1, gap_s))::int ELSE 0 END AS seconds
	FROM (SELECT 3.5 * extract(epoch FROM max(every)) FROM haops.alert_rule WHERE name = 'commit_hangs') AS r (gap_s),
		(SELECT max(haops_internal.seen_blocking_s(w.commit, 86400)) FROM (
			SELECT pg_catalog.hashtextextended(concat_ws(' ', pid, backend_xid, extract(epoch FROM xact_start)), 1)
			FROM pg_catalog.pg_stat_activity WHERE wait_event = 'SyncRep' AND haops_internal.needs_monitor()
				AND coalesce(xact_start < now() - interval '0.1 s', backend_xid IS NOT NULL)
			ORDER BY query_start, pid LIMIT 100) AS w (commit)) AS c (longest_s);
COMMENT ON VIEW haops_internal.commit_wait IS
'for how long this process has seen slow commits wait for standbys; NULL: the rule commits_wait reports them';
GRANT SELECT ON haops_internal.commit_wait TO pg_monitor;

-- After five seconds the waits of all victims add up. While a lock is held and nobody waits, its alert is unknown.
CREATE OR REPLACE VIEW haops_internal.lock_alert AS
	SELECT coalesce(b.database, '-') AS database, coalesce(u.username, b.username, '-') AS username,
		CASE WHEN b.pid > 0 THEN b.pid::text WHEN b.gid ~ '^[0-9]+$' THEN 'gid ' || b.gid ELSE coalesce(b.gid, '-') END
			AS session,
		b.pid = 0 AS prepared, coalesce(b.application, '-') AS application, b.target, b.blocked, b.first_wait AS since,
		CASE WHEN b.pid NOT IN (TABLE haops_internal.stalled_commit)
			AND (b.last_wait > now() - r.every - interval '2 s' OR seconds <= r.threshold) IS NOT false
			THEN seconds END AS value,
		coalesce((SELECT h.remedy FROM haops_internal.blockers h WHERE h.pid = b.pid AND seconds > r.threshold
			AND b.application IS DISTINCT FROM 'pg_dump' LIMIT 1),
			'TABLE haops_brief.blockers') AS remedy
	FROM haops_internal.blockings() b LEFT JOIN haops_internal.alert_user u USING (pid)
	LEFT JOIN haops.alert_rule r ON r.name = 'lock_wait',
		CAST(extract(epoch FROM greatest(b.last_wait - b.first_wait,
			CASE WHEN b.last_wait - b.first_wait >= '5 s' THEN b.waits_total END)) AS integer) AS seconds;
COMMENT ON VIEW haops_internal.lock_alert IS 'source of the rule lock_wait';
GRANT SELECT ON haops_internal.alert_user, haops_internal.stalled_commit, haops_internal.lock_alert TO pg_monitor;
-- causes.sql: the labels by which the default rules name a cause. "queryid=N" becomes that statement on a card.
--
-- A label has 127 bytes and must not be empty, so each one also has words for an unknown cause.

CREATE OR REPLACE FUNCTION haops_internal.statement_label(id bigint) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT coalesce('queryid=' || id, '-') $$;
COMMENT ON FUNCTION haops_internal.statement_label IS 'what haops_internal.with_statements() replaces by the statement';

-- Two rules call this every 15 s, and PL/pgSQL keeps the plan, which costs more to make than to run.
CREATE OR REPLACE FUNCTION haops_internal.top_applications(scope text, name text) RETURNS text
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN coalesce(string_agg(format('%s (%s) %s', application, username, count), ', ' ORDER BY count DESC), '-')
	FROM (SELECT left(coalesce(nullif(application_name, ''), '-'), 40) AS application,
			left(haops_internal.readable(usename), 20) AS username, count(*)
		FROM pg_stat_activity
		WHERE backend_type = 'client backend'
			AND CASE scope WHEN 'role' THEN usename = name WHEN 'database' THEN datname = name ELSE true END
		GROUP BY 1, 2 ORDER BY 3 DESC, 1 LIMIT 2) a;
END
$$;
COMMENT ON FUNCTION haops_internal.top_applications IS
'the applications with the most connections, in a scope of haops.connections';

-- What fills a disk now is of more use than a larger, steady growth, so the last hour is preferred.
CREATE OR REPLACE FUNCTION haops_internal.growing_table(is_wanted boolean, OUT growth text, OUT growth_zh text)
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce('Table ' || name || ' in ' || database || ' grew by ' || size || ' in the last ' || period || '.',
			'No table is known to have grown in the last day.'),
		coalesce('数据库 ' || database || ' 的表 ' || name || ' 在最近' || period_zh || '增长了 ' || size || '。',
			'最近一天未发现增长的表。')
	FROM (SELECT) AS one LEFT JOIN (
		SELECT left(g.database, 20) AS database, left(g.schema || '.' || g."table", 48) AS name,
			pg_size_pretty(g.growth_bytes) AS size, period, period_zh
		FROM (VALUES ('hour', '一小时', 4), ('day', '一天', 1)) AS p (period, period_zh, weight),
			haops.table_growth(now() - ('1 ' || period)::interval) g
		WHERE is_wanted IS NOT false AND g.growth_bytes > 0 ORDER BY g.growth_bytes * weight DESC LIMIT 1) t ON true
$$;
COMMENT ON FUNCTION haops_internal.growing_table IS
'a sentence about the table that has grown most; the history is read only if that is wanted';

-- The leader has the lock history of a standby about a minute late.
CREATE OR REPLACE FUNCTION haops_internal.replay_blocker(standby text, OUT session text, OUT cause text, OUT cause_zh text,
	OUT advice text, OUT advice_zh text)
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT pid,
		coalesce('Its replay waits for session ' || pid || ' of user ' || username || ', application ' || application
			|| '.', 'No query is known to hold up its replay.'),
		coalesce('回放正在等待会话 ' || pid || '（用户 ' || username || '，应用 ' || application || '）。',
			'未发现阻塞回放的查询。'),
		coalesce('Cancel that session on the standby if it can be repeated. Its statement: ' || statement,
			'Check its disk and the network.'),
		coalesce('若该查询可以重新执行，请在备库上将其取消。其语句：' || statement, '请检查其磁盘和网络。')
	FROM (SELECT) AS one LEFT JOIN (
		SELECT value[3]::text AS pid, left(coalesce(label[3], '-'), 20) AS username,
			left(coalesce(label[4], '-'), 40) AS application,
			haops_internal.statement_label(nullif(value[7], 0)) AS statement
		FROM haops_internal.history_of('locks', now() - interval '100 s', 'infinity')
		WHERE standby IS NOT NULL AND label[1] = standby AND label[12] IS NULL AND label[13] = 'startup'
		ORDER BY value[2] DESC LIMIT 1) b ON true
$$;
COMMENT ON FUNCTION haops_internal.replay_blocker IS 'sentences about the query that holds up the replay of a member';

CREATE OR REPLACE VIEW haops_internal.deadlock_alert AS
	SELECT c.database, c.deadlocks AS value, coalesce(e.application, '-') AS application,
		haops_internal.statement_label(e.id) AS statement, haops_internal.statement_label(e.other_id) AS other_statement
	FROM haops.cache_hit c LEFT JOIN LATERAL (
		SELECT * FROM haops_internal.errors(now() - interval '1 hour', 'infinity') e
		WHERE c.deadlocks > 0 AND e.sqlstate = '40P01' AND e.conflicts = 0
			AND (e.database, e.member) = (c.database, haops_internal.history_member())
		ORDER BY e.errors DESC, e.id LIMIT 1) e ON true;
COMMENT ON VIEW haops_internal.deadlock_alert IS 'source of the rule deadlocks';

CREATE OR REPLACE VIEW haops_internal.conflict_alert AS
	SELECT DISTINCT ON (member, database) member AS node, database, sum(conflicts) OVER w AS value,
		min(first_at) OVER w AS since, coalesce("user", '-') AS username, coalesce(application, '-') AS application,
		haops_internal.statement_label(id) AS statement
	FROM haops_internal.errors(now() - interval '1 hour', 'infinity') WHERE conflicts > 0
	WINDOW w AS (PARTITION BY member, database) ORDER BY member, database, conflicts DESC, id;
COMMENT ON VIEW haops_internal.conflict_alert IS 'source of the rule recovery_conflicts';

GRANT EXECUTE ON FUNCTION haops_internal.statement_label, haops_internal.top_applications, haops_internal.growing_table,
	haops_internal.replay_blocker TO pg_monitor;
GRANT SELECT ON haops_internal.deadlock_alert, haops_internal.conflict_alert TO pg_monitor;
-- baselines.sql: the sources of the rules that compare the last minutes with the past: statements and errors.
--
-- PL/pgSQL keeps the plans of its queries. A function in SQL would be planned at each evaluation of its rule.

-- A baseline that moved on would take in the trouble itself, and its alert would be called resolved. So it stays before
-- the oldest alert of the rule, for a day.
CREATE OR REPLACE FUNCTION haops_internal.baseline_end(rule text, margin interval) RETURNS timestamptz
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN greatest(now() - interval '1 day', least(now() - margin - 2 * (SELECT every FROM ONLY haops.alert_rule
		WHERE name = $1), min(starts_at) - margin / 2))
	FROM haops_internal.alert a WHERE a.rule = $1 AND ended_at IS NULL;
END
$$;
COMMENT ON FUNCTION haops_internal.baseline_end IS 'the time at which the baseline of a rule ends';

-- ---- Statements ----

-- The usual figures are the medians of eight slices of a day. That reads a twentieth of the day, and an earlier
-- incident does not count. A statement that reads more because it returns more rows has not regressed. With a new plan,
-- a worse join counts although it may read no more. With the same plan, more blocks may only mean other parameters,
-- such as a larger range to sum up; so a call must then be far beyond nearly all of the day. A busy machine changes
-- neither blocks nor plans.
CREATE OR REPLACE FUNCTION haops_internal.regressions(every interval, baseline_to timestamptz, OUT database text,
	OUT queryid bigint, OUT members text, OUT since timestamptz, OUT added_s float8, OUT mean_ms float8,
	OUT blocks float8, OUT usual_ms float8, OUT usual_blocks float8)
RETURNS SETOF record
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED ROWS 5
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
#variable_conflict use_column
BEGIN
	RETURN QUERY WITH recent AS MATERIALIZED (
		SELECT label[2] AS database, id, string_agg(label[1], ', ' ORDER BY value[2] DESC) AS members,
			max(until) - every AS since, sum(value[1])::float8 * 60 / extract(epoch FROM max(until - since))
				AS per_minute,
			(sum(value[2]) / sum(value[1]))::float8 / 1e6 AS mean_ms,
			(sum(value[4] + value[5] + value[7]) / sum(value[1]))::float8 AS blocks,
			(sum(value[4] + value[5] + value[7]) / sum(value[1] + value[3]))::float8 AS blocks_of_row
		FROM haops_internal.history_of('statements', now() - 2 * every, 'infinity', 8)
		WHERE label[4] = 't' AND id <> 0 AND value[1] > 0 AND value[2] > 1e6 * extract(epoch FROM until - since)
		GROUP BY 1, 2 HAVING sum(value[1]) >= 3 AND sum(value[4] + value[5]) > 0
		ORDER BY sum(value[2]) DESC LIMIT 100),
	usual AS (
		SELECT label[2] AS database, id,
			percentile_disc(0.5) WITHIN GROUP (ORDER BY value[2] / 1e6::float8 / value[1]) AS mean_ms,
			percentile_disc(0.5) WITHIN GROUP (ORDER BY read / value[1]) AS blocks,
			percentile_disc(0.5) WITHIN GROUP (ORDER BY read / (value[1] + value[3])) AS blocks_of_row
		FROM unnest('{0, 20 min, 1 h, 3 h, 6 h, 12 h, 18 h, 24 h}'::interval[]) AS earlier,
			haops_internal.history_of('statements', baseline_to - earlier - interval '10 min', baseline_to - earlier,
				2 | 8, ids => (SELECT array_agg(id) FROM recent)),
			CAST(greatest(value[4] + value[5] + value[7], value[1]) AS float8) AS read
		WHERE label[4] = 't' AND value[1] > 0
		GROUP BY 1, 2 HAVING sum(value[1]) >= 10)
	SELECT database, id, members, since, (r.mean_ms - u.mean_ms) * per_minute / 1000, r.mean_ms, r.blocks, u.mean_ms,
		u.blocks
	FROM recent r JOIN usual u USING (database, id),
		LATERAL (SELECT r.blocks > 10 * u.blocks AND r.blocks_of_row > 5 * u.blocks_of_row,
			r.mean_ms > 10 * u.mean_ms) AS x (reads_more, is_much_slower)
	WHERE CASE WHEN NOT (is_much_slower OR reads_more AND r.mean_ms > 3 * u.mean_ms) THEN false
		WHEN EXISTS (SELECT FROM haops_internal.plans(baseline_to, 'infinity', ARRAY[id]) p
			WHERE p.database = r.database AND p.since > baseline_to AND p.steps_before IS NOT NULL
				AND p.steps IS NOT NULL) THEN true
		WHEN reads_more AND is_much_slower THEN r.blocks > 20 * (
			SELECT percentile_disc(0.95) WITHIN GROUP (ORDER BY (h.value[4] + h.value[5] + h.value[7]) / h.value[1])
			FROM haops_internal.history_of('statements', baseline_to - interval '1 day', baseline_to, 2 | 8, 1,
				ARRAY[r.id]) h
			WHERE h.label[2] = r.database AND h.label[4] = 't' AND h.value[1] > 0) END;
END
$$;
COMMENT ON FUNCTION haops_internal.regressions IS
'the statements that have become slower, with the seconds that this adds to each minute';

CREATE OR REPLACE FUNCTION haops_internal.two_digits(number float8) RETURNS numeric
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT trim_scale(round(number::numeric, greatest(1 - floor(log(greatest(number, 1e-6)))::integer, 0))) $$;
COMMENT ON FUNCTION haops_internal.two_digits IS 'rounds a fraction to two significant digits';

-- A CREATE INDEX is given only if it fits a label, and can be pasted.
CREATE OR REPLACE VIEW haops_internal.regression_alert AS
	SELECT r.database, r.queryid, r.members, r.since, round(r.added_s::numeric, 1) AS value,
		round(r.mean_ms / greatest(r.usual_ms, 1e-6))::bigint AS slowdown,
		haops_internal.two_digits(r.mean_ms) AS mean_ms, haops_internal.two_digits(r.usual_ms) AS usual_ms,
		round(r.blocks)::bigint AS blocks, round(r.usual_blocks)::bigint AS usual_blocks,
		coalesce(s.old, 'not recorded') AS old_plan, coalesce(s.old, '未记录') AS old_plan_zh,
		coalesce(s.new, 'none, because ' || p.note, 'not recorded') AS new_plan,
		coalesce(s.new, '无法生成：' || haops_internal.cluster_word(p.note, 'zh'), '未记录') AS new_plan_zh,
		coalesce('queryid=' || d.id, 'none, but autovacuum analyzed a table of the plan' || a.blank, 'none') AS ddl,
		coalesce('queryid=' || d.id, '无，但 autovacuum 分析过该计划中的表' || a.blank, '无') AS ddl_zh,
		coalesce(CASE WHEN octet_length(i.command) < 120 THEN i.command END,
			format('SELECT since, ddl, advice, plan FROM haops.plan_history() WHERE queryid = %s;', r.queryid))
			AS remedy
	FROM CAST(current_setting('pg_haops.statements_interval', true) AS interval) AS every,
		haops_internal.baseline_end('statement_regression', 3 * every) AS baseline_to,
		haops_internal.regressions(every, baseline_to) r
	CROSS JOIN LATERAL (SELECT coalesce(min(starts_at), r.since) FROM haops_internal.alert
		WHERE rule = 'statement_regression' AND ended_at IS NULL
			AND labels @> jsonb_build_object('database', r.database, 'queryid', r.queryid::text)) AS b (began)
	LEFT JOIN LATERAL (SELECT *, since > began - 2 * every - interval '10 s' AS is_new
		FROM haops_internal.plans(began, 'infinity', ARRAY[r.queryid])
		WHERE database = r.database ORDER BY since DESC LIMIT 1) p ON true
	CROSS JOIN LATERAL (SELECT
		haops_internal.steps_beyond(CASE WHEN is_new THEN steps_before ELSE steps END, CASE WHEN is_new THEN steps END),
		haops_internal.steps_beyond(steps, CASE WHEN is_new THEN steps_before END)) AS s (old, new)
	CROSS JOIN haops_internal.ddl_before(r.database, began - 2 * every, began + every,
		concat_ws(' ', steps, steps_before)) d
	LEFT JOIN LATERAL (SELECT '' WHERE is_new AND analyzed_at > began - 2 * every) AS a (blank) ON true
	CROSS JOIN LATERAL (SELECT haops_internal.printable(substring(advice FROM '(?n)^CREATE INDEX .*[^;]')
		|| '; -- psql -d ' || CASE WHEN r.database !~ E'[\x01-,./:-@[-^`{-\x7f]|^-' THEN r.database ELSE 'DBNAME' END))
		AS i (command);
COMMENT ON VIEW haops_internal.regression_alert IS 'source of the rule statement_regression';

-- ---- Errors ----

-- Errors are judged for each SQLSTATE of a database, and for each statement within it, so that neither a steady error
-- of another statement nor an application whose statements all differ misleads. A burst has lasted for half a minute,
-- and has ten times the usual rate, in proportion to the transactions. What has come in three hours of the day is a job
-- that always has these errors. Ended sessions, full servers, deadlocks and recovery conflicts have rules of their own.
CREATE OR REPLACE FUNCTION haops_internal.error_bursts(baseline_to timestamptz, OUT database text, OUT sqlstate text,
	OUT since timestamptz, OUT per_minute float8, OUT usual_per_minute float8, OUT message text, OUT username text,
	OUT application text, OUT member text, OUT id bigint)
RETURNS SETOF record
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED ROWS 5
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
#variable_conflict use_column
BEGIN
	IF NOT EXISTS (SELECT FROM haops_internal.history_of('errors', now() - interval '2 min', 'infinity')) THEN
		RETURN;
	END IF;
	RETURN QUERY WITH error AS MATERIALIZED (
		SELECT *, coalesce(database, '-') AS place FROM haops_internal.errors(now() - interval '2 min', 'infinity')
		WHERE sqlstate !~ '^(08|57P0[1-4]|53300)' AND other_id IS NULL AND conflicts = 0),
	recent AS MATERIALIZED (
		SELECT place, sqlstate, id, sum(errors) AS errors, min(first_at) AS since,
			sum(errors)::float8 * 60 / greatest(extract(epoch FROM max(last_at) - min(first_at)), 60) AS per_minute
		FROM error GROUP BY GROUPING SETS ((place, sqlstate), (place, sqlstate, id))
		HAVING sum(errors) >= 5 AND max(last_at) - min(first_at) >= '30 s' AND (id IS NOT NULL OR grouping(id) = 1)),
	past AS (
		SELECT coalesce(label[2], '-') AS place, label[6] AS sqlstate, id, sum(value[1]) AS errors
		FROM haops_internal.history_of('errors', baseline_to - interval '1 day', baseline_to, 2 | 8 | 16 | 128 | 256)
		GROUP BY GROUPING SETS ((1, 2), (1, 2, 3))),
	busier AS (
		SELECT coalesce(label[2], '-') AS place,
			sum((value[7] + value[8]) / nullif(value[1], 0)::float8) FILTER (WHERE is_recent)
				/ nullif(sum((value[7] + value[8]) / nullif(value[1], 0)::float8) FILTER (WHERE NOT is_recent), 0)
				AS factor
		FROM (VALUES (true, now() - interval '1 min', timestamptz 'infinity'),
				(false, baseline_to - interval '1 day', baseline_to)) AS p (is_recent, "from", "to"),
			haops_internal.history_of('databases', "from", "to")
		GROUP BY 1),
	burst AS MATERIALIZED (
		SELECT r.*, coalesce(p.errors, 0)::float8 / minutes AS usual
		FROM (SELECT max(value[1]) / 60.0 FROM haops_internal.history_of('load', baseline_to - interval '1 day',
			baseline_to)) AS covered (minutes), recent r
		LEFT JOIN past p ON (p.place, p.sqlstate, coalesce(p.id, 1)) = (r.place, r.sqlstate, coalesce(r.id, 1))
		LEFT JOIN busier b ON b.place = r.place
		WHERE EXISTS (TABLE recent) AND minutes >= 1
			AND r.per_minute > 10 * coalesce(p.errors, 0) / nullif(minutes, 0) * greatest(b.factor, 1)
		ORDER BY r.errors DESC LIMIT 20)
	SELECT DISTINCT ON (b.place, b.sqlstate) b.place, b.sqlstate, b.since, b.per_minute, b.usual, e.message, e."user",
		e.application, e.member, e.id
	FROM burst b JOIN error e ON (e.place, e.sqlstate) = (b.place, b.sqlstate) AND (b.id IS NULL OR e.id = b.id)
	WHERE (b.usual = 0 OR 3 > (SELECT count(DISTINCT h.id / 3600000)
		FROM haops_internal.history_of('errors', baseline_to - interval '1 day', baseline_to, 2 | 8 | 16 | 128 | 256,
			600000, array_remove(ARRAY[b.id], NULL)) h
		WHERE (coalesce(h.label[2], '-'), h.label[6]) = (b.place, b.sqlstate) AND 2 * h.value[1] >= b.errors))
	ORDER BY b.place, b.sqlstate, b.id IS NULL, b.errors DESC, e.errors DESC, e.id;
END
$$;
COMMENT ON FUNCTION haops_internal.error_bursts IS 'the errors that have become much more frequent, with an example';

CREATE OR REPLACE VIEW haops_internal.error_alert AS
	SELECT database, sqlstate, since, round(per_minute::numeric) AS value,
		haops_internal.two_digits(usual_per_minute) AS usual, coalesce(message, 'the message is not recorded')
			AS message,
		coalesce(message, '未记录错误消息') AS message_zh, coalesce(username, '-') AS username,
		coalesce(application, '-') AS application, member, haops_internal.statement_label(id) AS statement
	FROM haops_internal.error_bursts(haops_internal.baseline_end('error_burst', '2 min'));
COMMENT ON VIEW haops_internal.error_alert IS 'source of the rule error_burst';

GRANT EXECUTE ON FUNCTION haops_internal.baseline_end, haops_internal.regressions, haops_internal.two_digits,
	haops_internal.error_bursts TO pg_monitor;
GRANT SELECT ON haops_internal.regression_alert, haops_internal.error_alert TO pg_monitor;
-- rules.sql: the rules about members, WAL, disks and pg_haops itself. Thresholds are where most people want to
-- know; each can be changed or switched off by an UPDATE, which is kept by pg_dump.
--
-- A summary says who and what; a description what that means and what to do. A remedy has none of * < > @ #, which the
-- robots would take for markup, and no name that others choose.
-- A rule that explains another one fires before it, and is named in its inhibited_by.
-- Where something can't be seen the value is NULL, and the row stays: without it the alert would be resolved.

CREATE OR REPLACE VIEW haops_internal.alert_slot AS
	SELECT a.rule, a.labels ->> 'slot' AS slot,
		a.labels ->> 'node' IN (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS here
	FROM haops_internal.alert a
	WHERE a.ended_at IS NULL AND a.fired_at IS NOT NULL AND a.rule IN ('local_slot_unread', 'local_slot_lost');
COMMENT ON VIEW haops_internal.alert_slot IS
'slots with a firing alert of a rule for local slots; they stay with that rule';
GRANT SELECT ON haops_internal.alert_slot TO pg_monitor;

-- Of WAL from before the primary's start only a least age is known. That can begin an alert, and lowers or ends none.
-- lag_note only spares the call for a standby without a note.
CREATE OR REPLACE FUNCTION haops_internal.lag_at_least(standby text, lag_note text) RETURNS interval
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT make_interval(secs => s) FROM haops.alert_rule r, haops_internal.replication_lag_rows() l,
		jsonb_array_elements(l.note::jsonb) AS part,
		CAST(CASE part ->> 0 WHEN 'lag.at_least' THEN part ->> 1 END AS double precision) s
	WHERE l.standby = $1 AND r.name = 'lag_seconds'
		AND s > greatest(r.threshold, (SELECT r.critical_threshold FROM haops.alerts a
		WHERE a.rule = r.name AND a.labels ->> 'node' = $1 AND a.severity = 'critical' LIMIT 1))
$$;
COMMENT ON FUNCTION haops_internal.lag_at_least(text, text) IS
'the minimum lag in a note of haops.replication_lag; NULL: none, or too small to decide an alert';
GRANT EXECUTE ON FUNCTION haops_internal.lag_at_least(text, text) TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.failing_hook() RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_failing_hook';
COMMENT ON FUNCTION haops_internal.failing_hook() IS 'a hook of this server that has failed and is retried; NULL: none';
GRANT EXECUTE ON FUNCTION haops_internal.failing_hook() TO pg_monitor, haops_operator;

CREATE UNLOGGED TABLE IF NOT EXISTS haops_update.default_rule (LIKE haops.alert_rule INCLUDING DEFAULTS);
INSERT INTO haops_update.default_rule (is_default, name, severity, comparison, threshold, critical_threshold, end_threshold,
	unit, pending_for, keep_firing_for, every, evaluate_on, identified_by, inhibited_by, equal_labels, query,
	summary, description, summary_zh, description_zh, remedy) VALUES
(true, 'member_still_down', 'critical', '>', 600, NULL, NULL, 'seconds',
	'0', '0', '15 s', 'leader', '{node}', '{}', '{}',
	$$SELECT c.member AS node, extract(epoch FROM now() - s.since)::int AS value, s.since FROM haops.cluster c,
		LATERAL (SELECT least(now() - c.last_seen, (SELECT CASE WHEN e.severity <> 'info'
			AND (c.state IN ('silent', 'unknown') OR c.last_seen > '2 s') THEN e.time - '3.5 s'::interval
		END FROM haops.events e WHERE e.kind IN ('member', 'member-added') AND e.about = c.member LIMIT 1))) s (since)
		WHERE NOT c.this_server$$,
	'{node} has been down for {value}',
	'The cluster is running without this member. Start the member again, or remove it with pg_haops leave.',
	'{node} 已持续宕机 {value}',
	'集群目前缺少该成员。请重新启动该成员，或用 pg_haops leave 将其移除。',
	'pg_haops status'),
(true, 'standby_needs_clone', 'critical', '>', 0, NULL, NULL, NULL,
	'30 s', '1 min', '15 s', 'leader', '{node}', '{}', '{}',
	$$SELECT l.standby AS node, CASE WHEN l.standby IN (SELECT c.member FROM haops.cluster c
		WHERE c.state = 'needs a clone') THEN 1 WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN (l.state = 'wal_missing')::int END AS value,
		coalesce((SELECT 'pg_haops reinit ' || c.member FROM haops.cluster c WHERE c.member = l.standby),
			'TABLE haops_brief.replication_lag;') AS remedy FROM haops.replication_lag l$$,
	'{node} cannot follow the leader and must be cloned again',
	'The standby cannot take over, and its queries return stale data. Clone it from the leader.',
	'{node} 无法跟随主库，需要重新克隆',
	'该备库无法接管，其上的查询会读到旧数据。请从主库重新克隆。',
	'{remedy}'),
(true, 'standby_no_wal', 'critical', '>', 0, NULL, NULL, NULL,
	'1 min', '1 min', '15 s', 'leader', '{node}', '{member_down, standby_needs_clone}', '{node}',
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN CASE WHEN l.state <> 'paused' OR l.pid IS NULL
			THEN (l.state IN ('no_receiver', 'stalled', 'wal_missing', 'paused'))::int END
		WHEN l.standby IN (SELECT c.member FROM haops.cluster c WHERE c.state IN ('can''t rejoin', 'deposed primary')
			OR c.state = 'joining' AND c.blocks <> '{}' AND c.member NOT IN (
				SELECT member FROM haops_internal.member_blocks() WHERE code IN ('copying', 'inconsistent')))
		THEN 1 END AS value
		FROM haops.replication_lag l$$,
	'{node} is running, but receives no WAL',
	'The standby is falling behind, and a failover to it would lose commits. Check its log.',
	'{node} 在运行，但没有接收 WAL',
	'该备库的延迟在持续增大，故障切换到该备库会丢失已提交的事务。请检查其日志。',
	'pg_haops status'),
(true, 'volume_lost', 'critical', '>', 0, NULL, NULL, NULL,
	'15 s', '1 min', '15 s', 'leader', '{node}', '{member_down}', '{node}',
	$$SELECT c.member AS node,
		CASE WHEN c.member IN (SELECT member FROM haops_internal.member_blocks() WHERE code = 'volume_lost') THEN 1
		WHEN c.this_server OR c.last_seen < '10 s' AND c.state <> 'unknown' THEN 0 END AS value FROM haops.cluster c$$,
	'{node}: the volume of a tablespace is empty or out of date',
	'Queries on that tablespace fail or return stale rows. If the member is the leader, run pg_haops switchover. Then '
	'mount the correct volume, or clone the member.',
	'{node}：某个表空间的存储卷为空或已过时',
	'查询该表空间中的表会失败或读到旧数据。若该成员是主库，请先执行 pg_haops switchover。然后挂载正确的存储卷，'
	'或重新克隆该成员。',
	'pg_haops doctor'),
(true, 'lag_seconds', 'warning', '>', 30, 300, 10, 'seconds',
	'2 min', '1 min', '15 s', 'leader', '{node}',
	'{member_down, member_still_down, standby_needs_clone, standby_no_wal, replay_paused}', '{node}',
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN extract(epoch FROM b.lag)::int END AS value, now() - b.lag AS since, w.*
		FROM haops.replication_lag l, coalesce(l.lag, haops_internal.lag_at_least(l.standby, l.note)) b (lag),
			haops_internal.replay_blocker(CASE WHEN b.lag >= '1 s' THEN l.standby END) w
		WHERE (l.flush_lag_bytes <= 1048576) IS NOT true OR l.standby NOT IN (SELECT member FROM haops.cluster
			WHERE state = 'delayed')$$,
	'{node} is {value} behind',
	'Queries on the standby return stale data, and a failover to it takes longer. {cause} {advice}',
	'{node} 落后 {value}',
	'该备库上的查询会读到旧数据，故障切换到该备库也会更慢。{cause_zh}{advice_zh}',
	'TABLE haops_brief.replication_lag;'),
(true, 'lag_bytes', 'warning', '>', 67108864, 1073741824, 33554432, 'bytes',
	'3 min', '1 min', '15 s', 'leader', '{node}',
	'{member_down, member_still_down, standby_needs_clone, standby_no_wal, replay_paused, lag_seconds}', '{node}',
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN l.lag_bytes
		WHEN l.state = 'joining' AND l.standby IN (SELECT member FROM haops.cluster WHERE state = 'delayed')
		THEN greatest(l.primary_lsn - l.flush_lsn, 0) END AS value FROM haops.replication_lag l
		WHERE (l.flush_lag_bytes <= 1048576) IS NOT true OR l.standby NOT IN (SELECT member FROM haops.cluster
			WHERE state = 'delayed')$$,
	'{node} is {value} of WAL behind',
	'Queries on the standby return stale data, and a failover to it takes longer. Check its disk, long queries and '
	'the network.',
	'{node} 落后 {value} 的 WAL',
	'该备库上的查询会读到旧数据，故障切换到该备库也会更慢。请检查其磁盘、长查询和网络。',
	'TABLE haops_brief.replication_lag;'),
(true, 'replay_paused', 'warning', '>', 0, NULL, NULL, NULL, '1 min', '1 min', '15 s', 'leader', '{node}', '{}', '{}',
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining', 'wal_missing') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN (l.state = 'paused')::int END AS value FROM haops.replication_lag l$$,
	'{node}: replay is paused',
	'A user called pg_wal_replay_pause(), perhaps to recover lost data, or a setting is lower than on the leader '
	'(see the standby''s log). Find the cause before you run pg_wal_replay_resume().',
	'{node}：回放已暂停',
	'有用户调用了 pg_wal_replay_pause()（可能是为了找回丢失的数据），或某个参数的值低于主库（见该备库的日志）。'
	'请先确认原因，再执行 pg_wal_replay_resume()。',
	'TABLE haops_brief.replication_lag;'),
(true, 'slot_unread', 'warning', '>', 1073741824, NULL, 536870912, 'bytes',
	'5 min', '2 min', '1 min', 'leader', '{slot}', '{slot_in_danger, slot_lost}', '{slot}',
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS slot_on,
		s.slot, s.retained_bytes AS value FROM haops.replication_slots s WHERE s.slot !~
		'^(pg_haops(_|$)|local_|haops_backup$)' AND s.state <> 'unused' AND (s.slot NOT IN (
			SELECT slot FROM haops_internal.alert_slot WHERE rule = 'local_slot_unread') OR s.slot IN (
			SELECT labels ->> 'slot' FROM haops.alerts WHERE rule = 'slot_unread' AND fired_at IS NOT NULL))$$,
	'{node}: slot {slot} retains {value} of unread WAL',
	'Retained WAL is filling the disk. Start the slot''s consumer, or check why it lags; a long transaction can also '
	'hold it back. Drop the slot only if it is no longer needed: the consumer would have to copy everything again.',
	'{node}：复制槽 {slot} 保留了 {value} 未读取的 WAL',
	'保留的 WAL 正在占满磁盘。请启动该复制槽的消费端，或检查其落后的原因；长事务也会阻止复制槽推进。'
	'确认不再需要后才能删除该复制槽，否则消费端需要重新全量同步。',
	'TABLE haops_brief.replication_slots;'),
(true, 'slot_in_danger', 'warning', '>', 0, 95, NULL, 'percent',
	'0', '2 min', '30 s', 'leader', '{slot}', '{slot_lost}', '{slot}',
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS slot_on,
		s.slot, CASE s.state WHEN 'losing' THEN 100 WHEN 'near' THEN 100.0 * s.retained_bytes /
		(s.retained_bytes + s.safe_bytes) END AS value FROM haops.replication_slots s WHERE s.slot !~
		'^(pg_haops(_|$)|local_|haops_backup$)' AND s.state IN ('near', 'losing', 'lost')$$,
	'{node}: slot {slot} has reached {value} of its WAL retention limit',
	'At 100 % the slot is lost, and its consumer must copy everything again. Let the consumer catch up, or raise '
	'max_slot_wal_keep_size if the disk has room.',
	'{node}：复制槽 {slot} 保留的 WAL 已达上限的 {value}',
	'达到 100 % 后该复制槽将失效，消费端需要重新全量同步。请让消费端尽快追平，或在磁盘空间允许时调大 '
	'max_slot_wal_keep_size。',
	'TABLE haops_brief.replication_slots;'),
(true, 'slot_lost', 'critical', NULL, NULL, NULL, NULL, NULL, '0', '1 min', '30 s', 'leader', '{slot}', '{}', '{}',
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS slot_on,
		s.slot FROM haops.replication_slots s WHERE s.slot !~ '^(pg_haops(_|$)|local_|haops_backup$)' AND s.state =
		'lost' AND (s.slot NOT IN (SELECT slot FROM haops_internal.alert_slot WHERE rule = 'local_slot_lost')
		OR s.slot IN (SELECT labels ->> 'slot' FROM haops.alerts WHERE rule = 'slot_lost' AND fired_at IS NOT NULL))$$,
	'{node}: slot {slot} is lost',
	'The consumer must copy everything again with a new slot, unless it is a standby that finds the WAL in an '
	'archive.',
	'{node}：复制槽 {slot} 已失效',
	'消费端需要用新的复制槽重新全量同步；能从归档取得所缺 WAL 的备库除外。',
	'TABLE haops_brief.replication_slots;'),
-- These slots stay with their server when another one leads. One that a standby has brought into the lead is the
-- business of the rules above, unless it was told here.
(true, 'local_slot_unread', 'warning', '>', 1073741824, NULL, 536870912, 'bytes',
	'5 min', '2 min', '1 min', 'every node', '{slot}', '{local_slot_lost}', '{node, slot}',
	$$SELECT s.slot, CASE WHEN s.slot ~ '^local_' OR pg_is_in_recovery() AND NOT haops_internal.slot_is_copied(s.slot)
		OR s.slot IN (SELECT slot FROM haops_internal.alert_slot WHERE rule = 'local_slot_unread' AND here)
		OR s.retained_bytes <= (SELECT coalesce(r.end_threshold, r.threshold) FROM haops.alert_rule r
			WHERE r.name = 'local_slot_unread') THEN s.retained_bytes END AS value FROM haops.replication_slots s
		WHERE s.slot !~ '^(pg_haops(_|$)|haops_backup$)' AND s.state <> 'unused'$$,
	'{node}: slot {slot} retains {value} of unread WAL',
	'Retained WAL is filling the disk. Start the slot''s consumer, or check why it lags; a long transaction can also '
	'hold it back. Drop the slot only if it is no longer needed: the consumer would have to copy everything again.',
	'{node}：复制槽 {slot} 保留了 {value} 未读取的 WAL',
	'保留的 WAL 正在占满磁盘。请启动该复制槽的消费端，或检查其落后的原因；长事务也会阻止复制槽推进。'
	'确认不再需要后才能删除该复制槽，否则消费端需要重新全量同步。',
	'TABLE haops_brief.replication_slots;'),
(true, 'local_slot_lost', 'critical', '>', 0, NULL, NULL, NULL,
	'0', '1 min', '30 s', 'every node', '{slot}', '{}', '{}',
	$$SELECT s.slot, CASE WHEN s.slot ~ '^local_' OR pg_is_in_recovery() AND NOT haops_internal.slot_is_copied(s.slot)
		OR s.slot IN (SELECT slot FROM haops_internal.alert_slot WHERE rule = 'local_slot_lost' AND here)
		THEN 1 END AS value FROM haops.replication_slots s
		WHERE s.slot !~ '^(pg_haops(_|$)|haops_backup$)' AND s.state = 'lost'$$,
	'{node}: slot {slot} is lost',
	'The consumer must copy everything again with a new slot, unless it is a standby that finds the WAL in an '
	'archive.',
	'{node}：复制槽 {slot} 已失效',
	'消费端需要用新的复制槽重新全量同步；能从归档取得所缺 WAL 的备库除外。',
	'TABLE haops_brief.replication_slots;'),
(true, 'archive_failing', 'critical', '>', 0, NULL, NULL, NULL,
	'5 min', '2 min', '30 s', 'leader', '{leader}', '{}', '{}',
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS leader,
		pg_size_pretty(a.ready_bytes) AS size, now() - a.oldest_ready_age AS since, CASE WHEN a.severity <>
		'ok' OR a.oldest_ready_age > '5 min' THEN 1 WHEN a.last_archived_at IS NOT NULL OR
		a.ready_files = 0 THEN 0 END AS value FROM haops.wal_archiving a WHERE a.state <> 'off'$$,
	'{node}: WAL archiving is failing, with {size} waiting to be archived',
	'Recent commits cannot be restored from the archive, and pg_wal grows. The archive command fails (see the log), '
	'hangs, is too slow or is not set.',
	'{node}：WAL 归档失败，{size} 等待归档',
	'最近的提交无法从归档恢复，pg_wal 会持续增长。原因可能是归档命令失败（见日志）、卡住、太慢或未设置。',
	'TABLE haops_brief.wal_archiving;'),
(true, 'archive_hole', 'critical', '>', 0, NULL, NULL, NULL, '0', '0', '30 s', 'leader', '{from_lsn}', '{}', '{}',
	$$SELECT 1 AS value, hole_from AS from_lsn, hole_until AS to_lsn, hole_at AS since,
		CASE WHEN hole_refused THEN 'The archive may hold a partial copy: compare it with '
			|| 'unarchived/ in the state directory of the member that took over.'
			ELSE 'The new leader no longer had these files.' END AS cause,
		CASE WHEN hole_refused THEN
			'归档拒收这些文件，其中的副本可能不完整。请与接任成员状态目录中的 unarchived/ 比较。'
			ELSE '新主库已没有这些文件。' END AS cause_zh
		FROM haops_internal.archive_progress() WHERE hole_at > now() - interval '1 day'$$,
	'WAL from {from_lsn} to {to_lsn} could not be archived after a change of leader',
	'A restore from an earlier backup may stop at this gap, so take a base backup now. {cause} This alert ends '
	'after one day.',
	'主库变更后，{from_lsn} 到 {to_lsn} 的 WAL 未能归档',
	'从更早的备份恢复时可能停在该缺口处，请立即做一次基础备份。{cause_zh}此告警在一天后结束。',
	'TABLE haops_brief.wal_archiving;'),
(true, 'hook_failing', 'critical', '>', 0, NULL, NULL, NULL, '30 s', '0', '15 s', 'every node', '{hook}', '{}', '{}',
	$$SELECT 'on_' || h AS hook, 1 AS value FROM haops_internal.failing_hook() h WHERE h IS NOT NULL$$,
	'{node}: the hook {hook} keeps failing',
	'If this hook moves an IP address, clients may be unable to reach the leader. The hook is retried; its output '
	'is in the server log.',
	'{node}：钩子 {hook} 持续失败',
	'如果该钩子负责切换 IP 地址，客户端可能无法连接主库。钩子会继续重试，其输出见服务器日志。',
	'pg_haops events'),
(true, 'disk_used', 'warning', '>', 80, 90, 75, 'percent', '0', '5 min', '1 min', 'every node', '{path}', '{}', '{}',
	$$SELECT DISTINCT ON (d.filesystem) d.path, pg_size_pretty(d.free_bytes) AS free, d.used_percent AS value, g.*
		FROM haops.disk_space d, haops_internal.growing_table(d.used_percent > (
			SELECT least(r.threshold, r.end_threshold) FROM haops.alert_rule r WHERE r.name = 'disk_used')) g
		ORDER BY d.filesystem, d.place = 'tablespace', d.place, length(d.path), d.path$$,
	'{node}: the disk of {path} is {value} full, {free} left',
	'When the disk is full, writes fail or PostgreSQL stops. {growth} Also check for WAL retained by slots or '
	'archiving, and for temporary files.',
	'{node}：{path} 所在磁盘已用 {value}，剩余 {free}',
	'磁盘写满后，写入会失败或 PostgreSQL 会停止。{growth_zh}另请检查复制槽或归档保留的 WAL，以及临时文件。',
	'TABLE haops_brief.disk_space;'),
(true, 'checksum_failure', 'critical', '>', 0, NULL, NULL, NULL,
	'0', '0', '1 min', 'every node', '{datid}', '{}', '{}',
	$$SELECT coalesce(c.datname::text, 'pg_global') AS database, c.datid,
		CASE WHEN c.checksum_failures > 0 THEN 1
		WHEN CASE WHEN c.datid IN (SELECT oid FROM pg_database WHERE datname <> 'template0') THEN c.stats_reset
		ELSE max(c.stats_reset) OVER () END > pg_postmaster_start_time()
		THEN 0 END AS value, c.checksum_last_failure AS since FROM pg_catalog.pg_stat_database c
		ORDER BY c.datid::text IN (SELECT labels ->> 'datid' FROM haops.alerts WHERE rule = 'checksum_failure') DESC,
			c.checksum_failures DESC NULLS LAST, c.datid LIMIT 100$$,
	'{node}: a damaged page was read in database {database}',
	'The disk or memory returned corrupt data; the log names the file. Check the machine. In a cluster, switch over '
	'if this is the leader, and run pg_haops reinit {node}; otherwise restore a backup. After the repair, clear the '
	'alert by running pg_stat_reset() in that database (OID {datid}) on this node.',
	'{node}：数据库 {database} 读到了损坏的页面',
	'磁盘或内存返回了损坏的数据，文件名见日志。请检查主机。在集群中，若该节点是主库请先做计划切换，再执行 pg_haops '
	'reinit {node}；单机请从备份恢复。修复后，在该节点的该数据库（OID {datid}）中执行 pg_stat_reset() 以清除告警。',
	'TABLE haops.checksum_failures;'),
(true, 'setting_pending', 'info', NULL, NULL, NULL, NULL, NULL, '0', '0', '10 min', 'every node', '{}', '{}', '{}',
	$$SELECT string_agg(p.name, ', ' ORDER BY p.name) AS names FROM haops.settings_pending p HAVING count(*) > 0$$,
	'{node}: {names} would change with a restart',
	'The configuration files differ from the running values. In a cluster run pg_haops restart --rolling --pending.',
	'{node}：{names} 等待重启生效',
	'配置文件与运行值不一致。集群中请执行 pg_haops restart --rolling --pending。',
	'TABLE haops.settings_pending;'),
(true, 'settings_drift', 'warning', '>', 0, NULL, NULL, NULL,
	'10 min', '1 min', '10 min', 'leader', '{}', '{}', '{}',
	$$SELECT string_agg(DISTINCT d.name, ', ') AS names, CASE WHEN count(*) > 0 THEN 1 WHEN NOT EXISTS (
		SELECT FROM haops_internal.member_settings m WHERE m.fault IS NOT NULL) THEN 0 END AS value
		FROM haops.settings_drift d$$,
	'settings differ between members: {names}',
	'A failover would change these settings for all clients.',
	'成员之间的参数不一致：{names}',
	'故障切换后，这些参数的变化会影响所有客户端。',
	'pg_haops config diff'),
(true, 'commits_wait', 'critical', NULL, NULL, NULL, NULL, NULL,
	'15 s', '15 s', '5 s', 'leader', '{}', '{}', '{}',
	$$SELECT value FROM haops_internal.stall$$,
	'writes are blocked: commits are waiting for standbys',
	'Too few standbys follow the leader. Bring a standby back, or require fewer with pg_haops sync K --at-least N. '
	'If synchronous_standby_names was set manually, revert that change.',
	'集群暂不可写：提交正在等待备库',
	'跟随主库的备库不足。请恢复备库，或用 pg_haops sync K --at-least N 减少所需的备库数。如果手工设置过 '
	'synchronous_standby_names，请撤销该修改。',
	'pg_haops status'),
(true, 'commit_hangs', 'critical', '>', 30, NULL, 10, 'seconds',
	'0', '1 min', '5 s', 'leader', '{}', '{commits_wait}', '{}',
	$$SELECT seconds AS value, now() - seconds * interval '1 s' AS since FROM haops_internal.commit_wait$$,
	'standbys have held up commits for {value}',
	'A synchronous standby is not confirming commits. With synchronous_commit = remote_apply, check it for a long '
	'query or paused replay. Canceling a waiting commit does not roll it back.',
	'提交被备库阻塞已有 {value}',
	'同步备库没有确认提交。若 synchronous_commit = remote_apply，请检查该备库上是否有长查询或回放是否已暂停。'
	'取消等待中的提交不会回滚该事务。',
	'TABLE haops_brief.replication_lag;'),
(true, 'channel_failing', 'warning', '>', 0, NULL, NULL, NULL,
	'1 min', '5 min', '15 s', 'leader', '{channel}', '{}', '{}',
	$$SELECT (SELECT m.member FROM haops.cluster m WHERE m.this_server) AS leader,
		c.name AS channel, coalesce(nullif(c.answer, ''), c.state) AS answer,
		haops_internal.answer_zh(coalesce(nullif(c.answer, ''), c.state)) AS answer_zh, CASE
		WHEN c.state = 'failing' AND c.waiting = 0 AND c.next_at IS NULL AND c.tried_at < now() - interval '30 s'
		THEN NULL WHEN c.state IN ('failing', 'broken') OR c.state = 'held' AND c.oldest < now() - interval '1 min'
			THEN 1
		WHEN c.tried_at IS NOT NULL AND c.state <> 'unusable' THEN 0 END AS value FROM haops.alert_channel c$$,
	'{node}: messages to channel {channel} are not being delivered',
	'Notifications are retried until the receiver confirms them. The cause: {answer}',
	'{node}：消息无法发送到通道 {channel}',
	'通知会持续重发，直到接收方确认。原因：{answer_zh}。',
	'SELECT haops.test_alert(''{channel}'');'),
(true, 'recipient_refused', 'warning', '>', 0, NULL, NULL, NULL,
	'0', '5 min', '15 s', 'leader', '{channel}', '{}', '{}',
	$$SELECT (SELECT m.member FROM haops.cluster m WHERE m.this_server) AS leader, c.name AS channel,
		CASE WHEN haops_internal.classify('delivery', c.answer) = 'partial'
			OR EXISTS (SELECT FROM haops.alert_notification n
			WHERE n.channel = c.name AND n.tried_at > now() - interval '30 s'
				AND haops_internal.classify('delivery', n.answer) = 'partial') THEN 1
		WHEN haops_internal.classify('delivery', c.answer) = 'complete' THEN 0 END AS value
		FROM haops.alert_channel c WHERE c.type = 'mail'$$,
	'{node}: channel {channel} has not reached all its recipients',
	'The mail server accepted the message for the other recipients, so it is not sent again. The mail server''s log '
	'lists the refused addresses.',
	'{node}：通道 {channel} 的邮件未送达所有收件人',
	'邮件服务器已为其他收件人接收了邮件，因此不会重发。被拒绝的收件人见邮件服务器的日志。',
	'TABLE haops.alert_notification;'),
(true, 'channel_unusable', 'warning', NULL, NULL, NULL, NULL, NULL,
	'1 min', '1 min', '15 s', 'every node', '{channel}', '{}', '{}',
	$$SELECT c.name AS channel, c.answer, haops_internal.channel_error_zh(c.answer) AS answer_zh
		FROM haops.alert_channel c WHERE c.state = 'unusable'$$,
	'{node}: the file of channel {channel} has an error',
	'This node cannot send to the channel, now or after a failover. The cause: {answer}',
	'{node}：通道 {channel} 的配置文件有错误',
	'该节点无法向此通道发送消息，故障切换后也是如此。原因：{answer_zh}。',
	'TABLE haops.alert_channel;'),
(true, 'samples_stale', 'warning', '>', 900, NULL, NULL, 'seconds',
	'0', '1 min', '5 min', 'leader', '{database}', '{}', '{}',
	$$SELECT m.database, extract(epoch FROM clock_timestamp() - m.started_at)::int AS value, m.started_at AS since
		FROM haops.monitor m WHERE m.sample IN ('health', 'statements') AND m.outcome <> 'no extension' AND
		m.database = current_database()$$,
	'{node}: no sample of database {database} for {value}',
	'Rules based on rates do not work until sampling resumes.',
	'{node}：数据库 {database} 已 {value} 没有采样',
	'采样恢复之前，基于速率的规则不起作用。',
	'TABLE haops.monitor;'),
-- Superusers take the places that are kept for members, too. Then connections_used can't be asked there:
-- this one tells it, unless that one has.
-- That the leader gets in again does not say that clients do.
(true, 'connections_refused', 'critical', '>', 0, NULL, NULL, NULL,
	'1 min', '2 min', '15 s', 'leader', '{node}', '{}', '{}',
	$$SELECT e.node, e.since, CASE WHEN haops_internal.classify('evaluation', e.why) = 'no_connection' AND NOT EXISTS (
			SELECT FROM haops.alerts a
			WHERE a.rule = e.rule AND a.labels ->> 'node' = e.node AND a.severity = 'critical'
				AND a.fired_at IS NOT NULL)
		THEN 1 END AS value FROM haops.alert_evaluation e WHERE e.rule = 'connections_used'
			AND (NOT e.known OR e.node IN (SELECT a.labels ->> 'node' FROM haops.alerts a
				WHERE a.rule = e.rule AND a.severity = 'critical' AND a.state <> 'resolving'))$$,
	'{node}: all connections are used, clients are refused',
	'The leader cannot connect either, so no other alert for this node fires or resolves. Check which clients hold '
	'the connections.',
	'{node}：连接已用尽，新连接被拒绝',
	'主库也无法连接该节点，因此该节点的其他告警既不会触发也不会恢复。请检查哪些客户端占用了连接。',
	''),
(true, 'rule_not_evaluated', 'warning', '>', 0, NULL, NULL, NULL,
	'10 min', '1 min', '1 min', 'leader', '{node}', '{}', '{}',
	$$SELECT nullif(e.node, 'leader') AS node, string_agg(e.rule, ', ' ORDER BY e.rule) FILTER (WHERE seen) AS names,
		min(e.why) FILTER (WHERE seen) AS why, min(e.since) FILTER (WHERE seen AND NOT e.known) AS since,
		haops_internal.error_zh(min(e.why) FILTER (WHERE seen), 'haops.alert_evaluation') AS why_zh,
		max(1) FILTER (WHERE seen) AS value FROM haops.alert_evaluation e,
		LATERAL (SELECT haops_internal.classify('evaluation', e.why) <> 'unreachable'
			AND NOT (haops_internal.classify('evaluation', e.why) = 'no_connection' AND e.node <> 'leader' AND 2 = (
				SELECT count(*) FROM haops.alert_rule r
				WHERE r.enabled AND r.name IN ('connections_used', 'connections_refused')))
			AND e.node NOT IN (SELECT c.member FROM haops.cluster c WHERE c.last_seen > '10 s')) s (seen)
		WHERE (NOT e.known OR haops_internal.classify('evaluation', e.why) = 'too_many_rows')
			AND e.rule <> 'rule_not_evaluated' GROUP BY e.node$$,
	'{node}: could not evaluate alert rules: {names}',
	'Alerts of these rules may fail to fire or resolve. The cause: {why}',
	'{node}：无法执行告警规则：{names}',
	'这些规则的告警可能漏报或无法恢复。原因：{why_zh}。',
	'TABLE haops.alert_evaluation;');

-- An event of the cluster has told people already. This is for the views, and explains other alerts.
CREATE UNLOGGED TABLE IF NOT EXISTS haops_update.default_rule (LIKE haops.alert_rule INCLUDING DEFAULTS);
INSERT INTO haops_update.default_rule (is_default, name, severity, comparison, threshold, critical_threshold, end_threshold,
	unit, pending_for, keep_firing_for, every, evaluate_on, identified_by, inhibited_by, equal_labels, query,
	summary, description, summary_zh, description_zh, remedy, channels) VALUES
(true, 'member_down', 'warning', '>', 20, NULL, NULL, 'seconds',
	'0', '0', '5 s', 'leader', '{node}', '{member_still_down}', '{node}',
	$$SELECT c.member AS node, extract(epoch FROM now() - s.since)::int AS value, s.since FROM haops.cluster c,
		LATERAL (SELECT least(now() - c.last_seen, (SELECT CASE WHEN e.severity <> 'info'
			AND (c.state IN ('silent', 'unknown') OR c.last_seen > '2 s') THEN e.time - '3.5 s'::interval
		END FROM haops.events e WHERE e.kind IN ('member', 'member-added') AND e.about = c.member LIMIT 1))) s (since)
		WHERE NOT c.this_server$$,
	'{node} has been down for {value}',
	'The member has failed, was stopped or is unreachable. Once started, it rejoins automatically.',
	'{node} 已宕机 {value}',
	'该成员发生故障、已被停止或网络不通。启动后会自动重新加入集群。',
	'pg_haops status', '{}');
-- rules_data.sql: the rules about sessions, transactions and tables; see rules.sql.

CREATE UNLOGGED TABLE IF NOT EXISTS haops_update.default_rule (LIKE haops.alert_rule INCLUDING DEFAULTS);
INSERT INTO haops_update.default_rule (is_default, name, severity, comparison, threshold, critical_threshold, end_threshold,
	unit, pending_for, keep_firing_for, every, evaluate_on, identified_by, inhibited_by, equal_labels, query,
	summary, description, summary_zh, description_zh, remedy) VALUES
(true, 'connections_used', 'warning', '>', 80, 95, 70, 'percent',
	'1 min', '2 min', '15 s', 'every node', '{}', '{}', '{}',
	$$SELECT least(c.used, c."limit") AS used, c."limit", least(c.percent, 100) AS value,
		CASE WHEN c.used >= c."limit" THEN 'clients are refused' ELSE
		(c."limit" - c.used) || ' left' END AS rest, CASE WHEN c.used >= c."limit" THEN '新连接被拒绝' ELSE '剩余 ' ||
		(c."limit" - c.used) END AS rest_zh, haops_internal.top_applications(c.scope, c.name) AS applications
		FROM haops.connections c WHERE c.scope = 'server'$$,
	'{node}: {used} of {limit} connections used, {rest}',
	'Most connections, by application (user): {applications}. Many idle sessions suggest an oversized pool. Active '
	'sessions may be waiting for a lock. Unfinished logins may be waiting for the client or for LDAP.',
	'{node}：{limit} 个连接已用 {used} 个，{rest_zh}',
	'连接最多的应用（用户）：{applications}。空闲会话多说明连接池过大；'
	'活动会话多则可能在等锁；未完成的登录多则可能在等待客户端或 LDAP。',
	'TABLE haops.connections;'),
(true, 'connection_limit', 'warning', '>', 80, 95, 70, 'percent',
	'1 min', '2 min', '15 s', 'leader', '{username, database}', '{}', '{}',
	$$SELECT c.scope, CASE c.scope WHEN 'role' THEN '角色' ELSE '数据库' END AS scope_zh,
		CASE c.scope WHEN 'role' THEN c.name ELSE '' END AS username,
		CASE c.scope WHEN 'role' THEN '' ELSE c.name END AS database,
		c.name, c.used, c."limit", c.percent AS value, haops_internal.top_applications(c.scope, c.name) AS applications
		FROM haops.connections c WHERE c.scope <> 'server' AND (c."limit" > 0 OR c."limit" = 0 AND c.used > 0)$$,
	'{node}: {scope} {name} uses {used} of its {limit} connections',
	'This {scope} has a CONNECTION LIMIT. At the limit its clients are refused. Most connections, by application '
	'(user): {applications}.',
	'{node}：{scope_zh} {name} 的 {limit} 个连接已用 {used} 个',
	'该{scope_zh}设有连接数上限。达到上限后新连接会被拒绝。连接最多的应用（用户）：{applications}。',
	'TABLE haops.connections;'),
(true, 'lock_wait', 'warning', '>', 60, 300, 15, 'seconds',
	'0', '30 s', '15 s', 'every node', '{database, username}', '{prepared_transaction}', '{session}',
	$$SELECT database, username, session, application, target, blocked, value, since, remedy,
		CASE WHEN prepared THEN 'prepared transaction' ELSE 'session' END AS kind,
		CASE WHEN prepared THEN '预备事务' ELSE '会话' END AS kind_zh
		FROM haops_internal.lock_alert WHERE haops_internal.needs_monitor()$$,
	'{node}: {kind} {session} holds a lock on {target} in {database} (application {application}); waiting sessions: '
	'{blocked}',
	'The {kind} belongs to user {username} in database {database}. haops_brief.blockers shows what the lock holder '
	'is doing, and haops_brief.lock_history shows the sessions that waited.',
	'{node}：{kind_zh} {session}（应用 {application}）持有数据库 {database} 中 {target} 的锁，阻塞了 {blocked} 个会话',
	'该{kind_zh}属于数据库 {database} 的用户 {username}。持锁者正在执行的操作见 haops_brief.blockers，'
	'等待过该锁的会话见 haops_brief.lock_history。',
	'{remedy};'),
(true, 'slow_statement', 'warning', '>', 1, NULL, 0.7, 'seconds',
	'0', '10 min', '1 min', 'leader', '{database, queryid}', '{statement_regression}', '{database, queryid}',
	$$SELECT database, username, queryid, calls, round(mean_s::numeric, 2) AS value
		FROM haops_internal.recent_statement WHERE calls >= 5 ORDER BY mean_s DESC LIMIT 20$$,
	'statement {queryid} in database {database} takes {value} on average',
	'User {username} ran the statement {calls} times in ten minutes. To check its plan, call '
	'haops.explain_findings({queryid}) in that database.',
	'数据库 {database} 中的语句 {queryid} 平均耗时 {value}',
	'用户 {username} 在十分钟内执行了 {calls} 次。可在该数据库中用 haops.explain_findings({queryid}) 检查其执行计划。',
	'SELECT member, query FROM haops.statement_activity(''yesterday'', ''now'') WHERE queryid = {queryid};'),
(true, 'statement_regression', 'warning', '>', 2, NULL, 1, 'seconds',
	'2 min', '5 min', '30 s', 'leader', '{database, queryid}', '{}', '{}',
	$$SELECT * FROM haops_internal.regression_alert$$,
	'a statement in database {database} is {slowdown} times slower: queryid={queryid}',
	'A call took {usual_ms} ms and read {usual_blocks} blocks. On {members} it now takes {mean_ms} ms and reads '
	'{blocks} blocks, which adds {value} to each minute. Generic plan before: {old_plan}. Now: {new_plan}. DDL at '
	'that time: {ddl}',
	'数据库 {database} 中的语句耗时变为平时的 {slowdown} 倍：queryid={queryid}',
	'每次调用原先耗时 {usual_ms} ms、读取 {usual_blocks} 个数据块，现在在 {members} 上耗时 {mean_ms} ms、读取 {blocks} '
	'个数据块，每分钟多耗时 {value}。原通用计划：{old_plan_zh}。现通用计划：{new_plan_zh}。当时的 DDL：{ddl_zh}',
	'{remedy}'),
(true, 'error_burst', 'warning', '>', 5, NULL, 2, NULL,
	'0', '2 min', '30 s', 'leader', '{database, sqlstate}', '{}', '{}',
	$$SELECT * FROM haops_internal.error_alert$$,
	'clients of database {database} get error {sqlstate}: {message}',
	'There are {value} such errors a minute; the usual rate is {usual}. Most come from user {username}, application '
	'{application}, on {member}. The statement: {statement}',
	'数据库 {database} 的客户端遇到错误 {sqlstate}：{message_zh}',
	'每分钟出现 {value} 次该错误，平时为 {usual} 次。多数来自 {member} 上的用户 {username}，应用为 {application}。'
	'语句：{statement}',
	'SELECT errors, sqlstate, message, application, query FROM haops.error_history() LIMIT 10;'),
(true, 'recovery_conflicts', 'warning', '>', 3, NULL, 1, NULL,
	'0', '10 min', '1 min', 'leader', '{node, database}', '{}', '{}',
	$$SELECT * FROM haops_internal.conflict_alert$$,
	'{node}: replay canceled {value} queries of database {database} in an hour',
	'These queries needed rows that the leader had removed, or tables that it had locked. To keep the rows, set '
	'hot_standby_feedback = on. To let replay wait longer, raise max_standby_streaming_delay. Most came from user '
	'{username}, application {application}. The statement: {statement}',
	'{node}：一小时内回放取消了数据库 {database} 的 {value} 个查询',
	'这些查询需要主库已清理的行，或主库已加锁的表。设置 hot_standby_feedback = on 可保留这些行；调大 '
	'max_standby_streaming_delay 可让回放等待更久。多数来自用户 {username}，应用为 {application}。语句：{statement}',
	'SELECT errors, member, message, application, query FROM haops.error_history() WHERE sqlstate = ''40001'';'),
(true, 'idle_in_transaction', 'warning', '>', 300, 900, NULL, 'seconds',
	'0', '30 s', '30 s', 'every node', '{database, username}', '{lock_wait, lag_seconds}', '{node, session}',
	$$SELECT t.database, t.told AS username, t.pid::text AS session, extract(epoch FROM t.state_age)::int AS value,
		coalesce(nullif(t.application, ''), '-') AS application,
		CASE t.application WHEN 'pg_dump' THEN 'pg_dump session' ELSE 'session' END AS kind,
		CASE t.application WHEN 'pg_dump' THEN 'pg_dump 会话' ELSE '会话' END AS kind_zh,
		now() - t.state_age AS since,
		coalesce(CASE WHEN t.application IS DISTINCT FROM 'pg_dump' THEN r.statement END,
			'TABLE haops_brief.horizon') AS remedy
		FROM (SELECT *, row_number() OVER (ORDER BY state_age DESC) AS place FROM (
			SELECT DISTINCT ON (database, told) l.*, u.username AS told
			FROM haops.long_transactions l JOIN haops_internal.alert_user u USING (pid)
			WHERE state LIKE 'idle in transaction%' AND holds_horizon ORDER BY database, told, state_age DESC) w) t,
		haops_internal.remedy('client backend', t.pid, NULL, t.state, NULL,
			CASE WHEN t.has_written AND t.place <= 5 THEN t.state_age END) r$$,
	'{node}: {kind} {session} has been idle in a transaction for {value}',
	'The session belongs to user {username} in database {database}, application {application}. It holds its locks '
	'and prevents VACUUM from removing dead rows. Terminating the session rolls back its transaction; if the '
	'session is part of a parallel dump, the dump fails.',
	'{node}：{kind_zh} {session} 在事务中空闲了 {value}',
	'该会话属于数据库 {database} 的用户 {username}，应用为 {application}。该会话一直持有锁，并阻止 VACUUM '
	'清理死元组。终止会话会回滚其事务；若该会话属于并行导出，导出将失败。',
	'{remedy};'),
-- One that is long only because it waits for a lock is told by lock_wait, which names the cause. A VACUUM holds
-- nothing back.
(true, 'long_transaction', 'warning', '>', 1800, 7200, NULL, 'seconds',
	'0', '1 min', '1 min', 'every node', '{database, username}',
	'{lock_wait, idle_in_transaction, lag_seconds}', '{node, session}',
	$$SELECT t.database, u.username, t.pid::text AS session, now() - t.xact_age AS since,
		CASE t.application WHEN 'pg_dump' THEN 'pg_dump session' ELSE 'session' END AS kind,
		CASE t.application WHEN 'pg_dump' THEN 'pg_dump 会话' ELSE '会话' END AS kind_zh,
		CASE WHEN t.pid NOT IN (TABLE haops_internal.stalled_commit) THEN extract(epoch FROM t.xact_age)::int
		END AS value
		FROM haops.long_transactions t JOIN haops_internal.alert_user u USING (pid)
		WHERE t.pid NOT IN (SELECT haops_internal.horizon_ignores())
		AND t.pid NOT IN (SELECT l.pid
			FROM pg_catalog.pg_locks l JOIN pg_catalog.pg_stat_activity a USING (pid)
			WHERE l.locktype <> 'advisory'
				AND extract(epoch FROM l.waitstart - a.xact_start) < (SELECT least(r.threshold, r.end_threshold)
				FROM haops.alert_rule r, haops.alert_rule w
				WHERE r.name = 'long_transaction' AND w.name = 'lock_wait' AND w.enabled))$$,
	'{node}: {kind} {session} has had a transaction open for {value}',
	'The session belongs to user {username} in database {database}. It may hold locks and prevent VACUUM from '
	'removing dead rows. Ask its owner before you terminate the session: a dump or a report would have to start '
	'over.',
	'{node}：{kind_zh} {session} 的事务已持续 {value}',
	'该会话属于数据库 {database} 的用户 {username}，可能持有锁并阻止 VACUUM 清理死元组。终止前请先与使用者确认：'
	'导出或报表任务被终止后需要重新执行。',
	'TABLE haops_brief.long_transactions;'),
(true, 'prepared_transaction', 'warning', '>', 300, 3600, NULL, 'seconds',
	'0', '1 min', '1 min', 'leader', '{session, database}', '{lock_wait}', '{session}',
	$$SELECT CASE WHEN t.gid ~ '^[0-9]+$' THEN 'gid ' ELSE '' END || coalesce(nullif(t.gid, ''), '-') AS session,
		t.database, extract(epoch FROM t.xact_age)::int AS value, now() - t.xact_age AS
		since FROM haops.long_transactions t WHERE t.gid IS NOT NULL$$,
	'{node}: prepared transaction {session} in {database} has been open for {value}',
	'Until COMMIT PREPARED or ROLLBACK PREPARED, the transaction holds its locks and prevents VACUUM from removing '
	'dead rows, even across restarts. Check its transaction manager to decide which command to run.',
	'{node}：{database} 中的预备事务 {session} 已持续 {value}',
	'执行 COMMIT PREPARED 或 ROLLBACK PREPARED 之前，该事务会一直持有锁并阻止 VACUUM 清理死元组，重启也不会释放。'
	'请通过事务管理器确认应提交还是回滚。',
	'TABLE haops_brief.long_transactions;'),
(true, 'xid_age', 'warning', '>', 500000000, 1200000000, 450000000, 'count',
	'0', '0', '10 min', 'leader', '{}', '{}', '{}',
	$$SELECT w.database, greatest(w.xid_age, w.mxid_age) AS value FROM haops.wraparound w$$,
	'{node}: database {database} has reached an age of {value} transactions; writes stop at 2.1 billion',
	'VACUUM has not frozen the oldest rows. Resolve whatever holds back the xmin horizon, such as an old '
	'transaction or a slot, then VACUUM the oldest tables in haops.table_age. Check the other databases too.',
	'{node}：数据库 {database} 的事务年龄已达 {value}，到 21 亿时将停止写入',
	'VACUUM 尚未冻结最老的行。请先处理阻止 xmin 推进的事务或复制槽，再对 haops.table_age 中年龄最大的表执行 VACUUM。'
	'也请检查其他数据库。',
	'TABLE haops_brief.horizon;'),
(true, 'forced_vacuum', 'warning', '>', 125, NULL, 100, 'percent',
	'0', '0', '10 min', 'leader', '{}', '{xid_age}', '{}',
	$$SELECT w.database, w.forced_vacuum_percent AS value FROM haops.wraparound w$$,
	'{node}: the anti-wraparound vacuum is overdue in database {database}',
	'The database has reached {value} of the age that forces a vacuum. Autovacuum cannot keep up, or something holds '
	'back the xmin horizon.',
	'{node}：数据库 {database} 的防回卷清理已逾期',
	'事务年龄已达强制清理阈值的 {value}。autovacuum 跟不上，或有事务、复制槽阻止 xmin 推进。',
	'TABLE haops_brief.horizon;'),
-- A worker that fails late, or while it copies a table, is usually seen running. So a count of errors that has changed
-- within a minute counts too: it is younger than this process's first sight of the subscription.
(true, 'subscription_failing', 'critical', NULL, NULL, NULL, NULL, NULL,
	'2 min', '1 min', '15 s', 'leader', '{database, subscription}', '{}', '{}',
	$$SELECT s.database, s.subscription FROM haops.subscriptions s
		JOIN pg_catalog.pg_database d ON d.datname = s.database
		JOIN pg_catalog.pg_subscription p ON (p.subdbid, p.subname) = (d.oid, s.subscription),
		CAST(s.apply_errors + s.sync_errors AS bigint) AS errors,
		haops_internal.seen_blocking_s(hashoidextended(p.oid, -1), 3600) AS known_s,
		haops_internal.seen_blocking_s(hashoidextended(p.oid, errors), 3600) AS unchanged_s
		WHERE s.state = 'failing' OR errors > 0
			AND CASE s.state WHEN 'disabled' THEN p.subdisableonerr ELSE unchanged_s < least(60, known_s - 0.5) END$$,
	'{node}: subscription {subscription} in database {database} is failing',
	'Its tables fall behind, and the publisher retains WAL for it. The server log has the error, such as a duplicate '
	'key, a missing column or an unreachable publisher.',
	'{node}：数据库 {database} 的订阅 {subscription} 持续失败',
	'订阅表的数据正在落后，发布端会一直为该订阅保留 WAL。错误见服务器日志，例如主键冲突、缺少列或无法连接发布端。',
	'TABLE haops_brief.subscriptions;'),
(true, 'collation_version', 'critical', NULL, NULL, NULL, NULL, NULL,
	'0', '0', '10 min', 'leader', '{database}', '{}', '{}',
	$$SELECT d.datname AS database FROM pg_catalog.pg_database d
		WHERE NOT d.datistemplate AND d.datcollversion <> pg_database_collation_actual_version(d.oid)$$,
	'{node}: the collation version of database {database} has changed',
	'Indexes on text may miss rows or admit duplicates. Rebuild them, then run ALTER DATABASE ... REFRESH COLLATION '
	'VERSION. haops.inspect() lists the steps.',
	'{node}：数据库 {database} 的排序规则版本已变化',
	'文本索引可能漏行或允许重复值。请重建索引，再执行 ALTER DATABASE ... REFRESH COLLATION VERSION。步骤见 haops.inspect()。',
	'TABLE haops_brief.inspect;'),
(true, 'checkpoints_requested', 'warning', '>', 50, NULL, 40, 'percent',
	'0', '1 min', '10 min', 'leader', '{leader}', '{}', '{}',
	$$SELECT (SELECT m.member FROM haops.cluster m WHERE m.this_server) AS leader,
		CASE WHEN c.enough_to_judge THEN c.by_wal_percent END AS value FROM haops.checkpoints c$$,
	'{node}: {value} of the checkpoints are forced by WAL volume',
	'WAL reaches max_wal_size before a checkpoint is due, and each checkpoint causes more WAL. Raise max_wal_size if '
	'the disk has room.',
	'{node}：{value} 的检查点因 WAL 量过大而提前触发',
	'WAL 在定时检查点之前就达到了 max_wal_size，而每次检查点又会产生更多 WAL。请在磁盘空间允许时调大 max_wal_size。',
	'TABLE haops_brief.checkpoints;'),
(true, 'cache_hit', 'info', '<', 95, NULL, 97, 'percent',
	'15 min', '15 min', '5 min', 'leader', '{database}', '{}', '{}',
	$$SELECT c.database, c.hit_percent AS value FROM haops.cache_hit c WHERE c.blocks_hit + c.blocks_read > 100000$$,
	'{node}: database {database} has a cache hit ratio of {value}',
	'Measured over the last hour. This is normal after a bulk load or a dump; otherwise check for a new query that '
	'reads a lot, or for too little memory.',
	'{node}：数据库 {database} 的缓存命中率为 {value}',
	'统计范围为最近一小时。批量导入或导出之后属于正常；否则可能有新的查询大量读取，或内存不足。',
	'TABLE haops_brief.slow_statements;'),
(true, 'rollbacks', 'warning', '>', 10, NULL, 7, 'percent',
	'10 min', '10 min', '1 min', 'leader', '{database}', '{error_burst}', '{database}',
	$$SELECT c.database,
		100.0 * least(c.rollbacks, haops_internal.recent_errors(d.oid)) / (c.commits + c.rollbacks) AS value
		FROM haops.cache_hit c JOIN pg_catalog.pg_database d ON d.datname = c.database
		WHERE c.commits + c.rollbacks > 10 * extract(epoch FROM c.over) AND c.rollbacks > 0$$,
	'{node}: {value} of the transactions in database {database} were rolled back after errors',
	'Measured over the last hour. haops.error_history() lists the errors.',
	'{node}：数据库 {database} 因错误回滚的事务占 {value}',
	'统计范围为最近一小时。错误明细见 haops.error_history()。',
	'SELECT errors, sqlstate, message, application, query FROM haops.error_history() LIMIT 10;'),
(true, 'deadlocks', 'warning', '>', 5, NULL, 2, NULL, '0', '10 min', '1 min', 'every node', '{database}', '{}', '{}',
	$$SELECT * FROM haops_internal.deadlock_alert$$,
	'{node}: database {database} had {value} deadlocks in an hour',
	'Make application {application} take its locks in a consistent order. Most often this statement failed: '
	'{statement}. It waited for a session that ran: {other_statement}',
	'{node}：数据库 {database} 一小时内发生 {value} 次死锁',
	'请让应用 {application} 按相同的顺序加锁。最常失败的语句：{statement}。对方会话正在执行：{other_statement}',
	'SELECT errors, application, query, other_query FROM haops.error_history() WHERE sqlstate = ''40P01'';'),
(true, 'temp_bytes', 'info', '>', 10737418240, NULL, 5368709120, 'bytes',
	'0', '10 min', '5 min', 'every node', '{database}', '{}', '{}',
	$$SELECT c.database, c.temp_bytes AS value FROM haops.cache_hit c$$,
	'{node}: database {database} wrote {value} of temporary files in an hour',
	'Sorts and hashes do not fit into work_mem.',
	'{node}：数据库 {database} 一小时内写了 {value} 临时文件',
	'排序或哈希超出了 work_mem。',
	'TABLE haops_brief.slow_statements;');

CREATE UNLOGGED TABLE IF NOT EXISTS haops_update.default_rule (LIKE haops.alert_rule INCLUDING DEFAULTS);
INSERT INTO haops_update.default_rule (is_default, name, severity, comparison, threshold, critical_threshold, end_threshold,
	unit, pending_for, keep_firing_for, every, evaluate_on, identified_by, inhibited_by, equal_labels, query,
	summary, description, summary_zh, description_zh, remedy, enabled, expect_rows) VALUES
(true, 'connections_over_200', 'warning', '>', 200, NULL, 180, NULL,
	'1 min', '1 min', '15 s', 'leader', '{}', '{}', '{}',
	$$SELECT count(*) AS value FROM pg_catalog.pg_stat_activity a WHERE a.backend_type = 'client backend'$$,
	'{node}: {value} client connections',
	'More clients are connected than the threshold of this rule allows.',
	'{node}：{value} 个客户端连接',
	'客户端连接数超过了该规则的阈值。',
	'TABLE haops.connections;', false, true);

-- These run in every watched database, where haops.alert_rule and haops.alerts are not the ones in use.
CREATE UNLOGGED TABLE IF NOT EXISTS haops_update.default_rule (LIKE haops.alert_rule INCLUDING DEFAULTS);
INSERT INTO haops_update.default_rule (is_default, name, severity, comparison, threshold, critical_threshold, end_threshold,
	unit, pending_for, keep_firing_for, every, evaluate_on, identified_by, inhibited_by, equal_labels, query,
	summary, description, summary_zh, description_zh, remedy, databases) VALUES
(true, 'sequence_ends', 'warning', '>', 75, 90, NULL, 'percent',
	'0', '0', '2 min', 'leader', '{schema, sequence}', '{}', '{}',
	$$SELECT s.schema, s."sequence", max(s.percent) AS value FROM haops_internal.sequences s
		WHERE (s.percent > 0 OR s.note ->> 0 IN ('sequence.locked', 'sequence.cycles_unique'))
			AND s.schema NOT IN ('haops', 'haops_internal')
		GROUP BY 1, 2 ORDER BY coalesce(max(s.percent), 50) DESC LIMIT 5000$$,
	'{node}: sequence {schema}.{sequence} in database {database} has used {value} of its range',
	'Inserts fail when the sequence or its column runs out of values. If you set a MAXVALUE, raise it. Otherwise '
	'log in as the owner and change the column to bigint, which locks and rewrites the table; also run ALTER '
	'SEQUENCE ... AS bigint. An old copy of the table keeps this alert firing until you run DROP DEFAULT on its '
	'column.',
	'{node}：数据库 {database} 的序列 {schema}.{sequence} 已使用 {value}',
	'序列或其所在列的取值用尽后，插入会失败。若设置过 MAXVALUE，请将其调大；否则请以属主身份把列改为 '
	'bigint（会锁表并重写整个表），并执行 ALTER SEQUENCE ... AS bigint。若该表有旧副本，需对副本的列执行 DROP '
	'DEFAULT，告警才会恢复。',
	'TABLE haops_brief.sequences;', '{*}'),
(true, 'table_bloat', 'warning', '>', 30, NULL, 25, 'percent',
	'6 h', '1 min', '1 h', 'leader', '{schema, table}', '{}', '{}',
	$$SELECT b.schema, b."table", pg_size_pretty(b.reclaimable_bytes) AS size,
		CASE WHEN b.verdict <> 'uncertain' AND b.reclaimable_bytes > floor_bytes THEN b.reclaimable_percent
		END AS value
		FROM haops_internal.table_bloat b, haops_internal.size_floor('bloat') AS floor_bytes
		WHERE b.schema NOT IN ('haops', 'haops_internal') AND (b.reclaimable_bytes > floor_bytes
			OR b.bytes > floor_bytes AND (b.verdict IS NULL OR b.unknown_partitions > 0))$$,
	'{node}: {value} of table {schema}.{table} in database {database} is bloat, about {size}',
	'This figure is an estimate. To measure the bloat, call haops.relation_bloat().',
	'{node}：数据库 {database} 的表 {schema}.{table} 膨胀 {value}，约 {size}',
	'这是估算值；haops.relation_bloat() 可以实测。',
	'TABLE haops_brief.table_bloat;', '{*}'),
(true, 'invalid_index', 'warning', '>', 0, NULL, NULL, NULL,
	'1 h', '1 min', '2 min', 'leader', '{schema, index}', '{}', '{}',
	$$SELECT i.schema, i.index, CASE WHEN i.state NOT IN ('building', 'in progress') THEN 1 END AS value
		FROM haops.invalid_indexes i WHERE i.schema NOT IN ('haops', 'haops_internal')$$,
	'{node}: index {schema}.{index} in database {database} is not valid',
	'Queries cannot use the index, but it may slow down writes. haops.invalid_indexes shows the statement that '
	'rebuilds or drops it.',
	'{node}：数据库 {database} 的索引 {schema}.{index} 无效',
	'查询无法使用该索引，但该索引仍可能拖慢写入。重建或删除该索引的语句见 haops.invalid_indexes。',
	'TABLE haops_brief.invalid_indexes;', '{*}');
-- rules_backup.sql: the rules about the backup server; see rules.sql. Without one they find nothing.

CREATE OR REPLACE VIEW haops_internal.backups_unseen AS
	SELECT NULL::integer AS value FROM haops_internal.backup_server s
	WHERE s.reason IS NOT NULL AND (s.state = 'receiving' OR NOT EXISTS (TABLE haops_internal.backup));
COMMENT ON VIEW haops_internal.backups_unseen IS
'one NULL value while the backup server cannot read its repository, so that its list of backups may be incomplete';
GRANT SELECT ON haops_internal.backups_unseen TO pg_monitor;

CREATE OR REPLACE FUNCTION haops_internal.days_without(rule text, last timestamptz) RETURNS numeric
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT days FROM round(extract(epoch FROM now() - coalesce(last, (SELECT min(started) FROM haops.backups),
		(SELECT min(since) FROM haops.backup_server))) / 86400, 1) days
	WHERE last IS NOT NULL OR days > (SELECT r.threshold FROM haops.alert_rule r WHERE r.name = rule)
$$;
COMMENT ON FUNCTION haops_internal.days_without(text, timestamptz) IS
'days since the last success; if there was none, days since backups began, or NULL while that is below the threshold';
GRANT EXECUTE ON FUNCTION haops_internal.days_without(text, timestamptz) TO pg_monitor, haops_operator;

CREATE UNLOGGED TABLE IF NOT EXISTS haops_update.default_rule (LIKE haops.alert_rule INCLUDING DEFAULTS);
INSERT INTO haops_update.default_rule (is_default, name, severity, comparison, threshold, critical_threshold, end_threshold,
	unit, pending_for, keep_firing_for, every, evaluate_on, identified_by, inhibited_by, equal_labels, query,
	summary, description, summary_zh, description_zh, remedy) VALUES
(true, 'backup_server_silent', 'critical', '>', 240, NULL, NULL, 'seconds', -- after an outage it needs a moment
	'1 min', '0', '1 min', 'leader', '{}', '{}', '{}',
	$$SELECT extract(epoch FROM now() - s.last_seen)::int AS value, s.last_seen AS since FROM haops.backup_server
		s$$,
	'the backup server has not reported for {value}',
	'No backups are being taken, and WAL may accumulate on the members. Check the backup server''s machine and log; '
	'after pg_haops rotate-key, the backup server needs a new key. If it was removed permanently, run SELECT '
	'haops.forget_backup_server().',
	'备份服务器已 {value} 没有上报状态',
	'备份已停止，WAL 可能在各节点堆积。请检查备份服务器的主机和日志；执行 pg_haops rotate-key 后，'
	'备份服务器需要新的密钥。若已永久下线，请执行 SELECT haops.forget_backup_server()。',
	'TABLE haops_brief.backup_server;'),
(true, 'backup_server_behind', 'warning', '>', 67108864, NULL, 33554432, 'bytes',
	'6 min', '2 min', '1 min', 'leader', '{}', '{backup_server_silent, backup_server_stalled}', '{}',
	$$SELECT s.behind_bytes AS value FROM haops.backup_server s$$,
	'the backup server is {value} of WAL behind',
	'The newest commits cannot be restored yet.',
	'备份服务器落后 {value} 的 WAL',
	'最新的提交暂时无法恢复。',
	'TABLE haops_brief.backup_server;'),
(true, 'backup_server_stalled', 'critical', NULL, NULL, NULL, NULL, NULL,
	'5 min', '2 min', '1 min', 'leader', '{}', '{backup_server_silent}', '{}',
	$$SELECT s.reason, haops_internal.error_zh(s.reason, 'haops.backup_server') AS reason_zh, s.since,
		CASE s.state WHEN 'receiving' THEN 'cannot use its repository' ELSE 'is not storing WAL' END AS fact,
		CASE s.state WHEN 'receiving' THEN '无法使用备份库' ELSE '没有保存 WAL' END AS fact_zh
		FROM haops.backup_server s WHERE s.reason IS NOT NULL$$,
	'the backup server {fact}',
	'A restore may fail, or lack the newest commits. The cause: {reason}',
	'备份服务器{fact_zh}',
	'恢复可能失败，或缺少最新的提交。原因：{reason_zh}。',
	'TABLE haops_brief.backup_server;'),
(true, 'backup_hole', 'critical', '>', 0, NULL, NULL, NULL, -- a repository that goes may be read in part
	'1 min', '2 min', '1 min', 'leader', '{after}', '{}', '{}',
	$$SELECT 1 AS value, date_trunc('second', w.to_time) AS after, w.to_time AS since FROM haops.restore_windows w WHERE
		w.end_reason IS NOT NULL AND NOT EXISTS (SELECT FROM haops.restore_windows n, haops.alert_history told
			WHERE n.from_lsn > w.to_lsn AND told.rule = 'backup_hole' AND told.notifications > 0
				AND told.labels ->> 'after' = date_trunc('second', w.to_time AT TIME ZONE 'UTC') || ' UTC'
				AND greatest(n.from_time, told.fired_at) < now() - interval '1 day')
		UNION ALL SELECT value, NULL, NULL FROM haops_internal.backups_unseen$$,
	'cannot restore to any time between {after} and the next backup',
	'WAL is missing or damaged. If no later backup exists, a full backup starts at once. This alert ends one day '
	'later.',
	'{after} 之后到下一次备份之间的时间点无法恢复',
	'WAL 缺失或损坏。若之后还没有备份，将立即执行全量备份。此告警在一天后结束。',
	'TABLE haops.restore_windows;'),
(true, 'backup_damaged', 'warning', '>', 0, NULL, NULL, NULL, -- one that expires is without its folder for a moment
	'2 min', '2 min', '1 min', 'leader', '{backup}', '{drill_failed}', '{backup}',
	$$SELECT b.backup, b.reason, haops_internal.error_zh(coalesce(b.reason, ''), 'haops.backups') AS reason_zh,
		CASE WHEN b.state IN ('good', 'proven') THEN 0 WHEN haops_internal.classify('backup', b.reason) = 'gone'
			OR b.state = 'damaged' AND haops_internal.classify('backup', coalesce(b.reason, '')) <> 'parent_damaged'
		THEN 1 END AS value FROM haops.backups b WHERE b.state IN ('damaged', 'unchecked')
			OR haops_internal.classify('backup', b.reason) = 'gone'
			OR b.backup IN (SELECT labels ->> 'backup' FROM haops.alerts WHERE rule = 'backup_damaged')
		UNION ALL SELECT NULL, NULL, NULL, value FROM haops_internal.backups_unseen$$,
	'backup {backup} cannot be restored',
	'Incremental backups based on this backup are also unusable. After a repair, run pg_haops backups --verify. To '
	'discard the backup, remove its directory and notes/{backup}.json. The cause: {reason}',
	'备份 {backup} 无法用于恢复',
	'基于该备份的增量备份同样不可用。修复后请执行 pg_haops backups --verify；若要放弃该备份，请删除其目录以及 '
	'notes/{backup}.json。原因：{reason_zh}。',
	'TABLE haops.restore_windows;'),
(true, 'backup_bad_pages', 'critical', '>', 0, NULL, NULL, NULL, '0', '0', '1 min', 'leader', '{}', '{}', '{}',
	$$SELECT 1 AS value, b.backup, b.reason, coalesce(btrim(substring(b.reason FROM '[^:]*/[^:]*$')), '-') AS files
		FROM (SELECT * FROM haops.backups WHERE state IN ('good', 'proven') LIMIT 1) b WHERE b.reason IS NOT NULL
		UNION ALL SELECT value, NULL, NULL, NULL FROM haops_internal.backups_unseen$$,
	'the database has damaged pages, and so has backup {backup}',
	'Restore the affected tables from an earlier backup, then take a full backup. The backup was kept. Details: '
	'{reason}',
	'数据库存在损坏的页面，备份 {backup} 中同样如此',
	'请从更早的备份恢复受影响的表，然后执行全量备份。该备份已保留。校验和错误的文件：{files}（详见 haops.backups）。',
	'TABLE haops_brief.backups;'),
(true, 'backup_failing', 'warning', '>', 0, NULL, NULL, NULL,
	'30 min', '2 min', '1 min', 'leader', '{}', '{backup_server_silent, backup_server_stalled}', '{}',
	$$SELECT 1 AS value, coalesce(b.reason, b.state) AS reason,
		haops_internal.error_zh(coalesce(b.reason, ''), 'haops.backups') AS reason_zh
		FROM (SELECT * FROM haops.backups WHERE state NOT IN
		('copying', 'waiting', 'checking')
			AND haops_internal.classify('backup', reason) IS DISTINCT FROM 'gone' LIMIT 1) b
		WHERE b.state = 'failed'
		UNION ALL SELECT value, NULL, NULL FROM haops_internal.backups_unseen$$,
	'backups are failing',
	'The backup is retried at least every ten minutes. The cause: {reason}',
	'备份持续失败',
	'到期的备份至少每十分钟重试一次。原因：{reason_zh}。',
	'TABLE haops_brief.backups;'),
(true, 'backup_old', 'critical', '>', 8, NULL, NULL, NULL,
	'1 h', '2 min', '1 min', 'leader', '{}', '{backup_server_silent}', '{}',
	$$SELECT haops_internal.days_without('backup_old', (SELECT max(b.started) FROM haops.backups b
		WHERE b.kind = 'full' AND b.state IN ('good', 'proven'))) AS value FROM haops.backup_server$$,
	'there has been no good full backup for {value} days',
	'A restore would be slow or would fail. See the backup server''s log for the cause.',
	'已 {value} 天没有可用的全量备份',
	'恢复会很慢，甚至失败。原因见备份服务器的日志。',
	'TABLE haops_brief.backups;'),
(true, 'drill_failed', 'critical', '>', 0, NULL, NULL, NULL, '0', '0', '1 min', 'leader', '{}', '{}', '{}',
	$$WITH tried AS (SELECT * FROM haops.drills WHERE kind = 'restore' AND verdict <> 'not_tried') SELECT
		1 AS value, d.backup, d.reason, haops_internal.error_zh(coalesce(d.reason, ''), 'haops.drills') AS reason_zh
		FROM ((TABLE tried ORDER BY started DESC LIMIT 1) UNION (TABLE tried ORDER BY backup
		DESC, started DESC LIMIT 1) UNION (SELECT * FROM tried WHERE target = 'latest'
			AND backup = (SELECT max(backup) FROM tried) ORDER BY started DESC LIMIT 1)) d WHERE d.verdict = 'failed'
		UNION ALL SELECT NULL, NULL, NULL, NULL FROM haops.backup_server WHERE NOT EXISTS (TABLE tried)$$,
	'a restore drill of backup {backup} failed',
	'The damage may be in the backup, or in the member that it was copied from. The cause: {reason}',
	'备份 {backup} 的恢复演练失败',
	'损坏可能在备份中，也可能在被备份的节点上。原因：{reason_zh}。',
	'TABLE haops_brief.drills;'),
(true, 'drill_not_tried', 'warning', '>', 0, NULL, NULL, NULL,
	'1 h', '2 min', '1 min', 'leader', '{}', '{backup_server_silent}', '{}',
	$$SELECT 1 AS value, coalesce(d.reason, d.verdict) AS reason,
		haops_internal.error_zh(coalesce(d.reason, ''), 'haops.drills') AS reason_zh
		FROM (SELECT * FROM haops.drills WHERE kind = 'restore' LIMIT 1) d WHERE d.verdict = 'not_tried'
		UNION ALL SELECT value, NULL, NULL FROM haops_internal.backups_unseen$$,
	'could not run a restore drill',
	'It is unknown whether the backups can be restored. The cause: {reason}',
	'无法进行恢复演练',
	'目前无法确认备份能否恢复。原因：{reason_zh}。',
	'TABLE haops_brief.drills;'),
(true, 'drill_old', 'warning', '>', 8, NULL, NULL, NULL,
	'1 h', '2 min', '1 min', 'leader', '{}', '{backup_server_silent, drill_failed, drill_not_tried}', '{}',
	$$SELECT haops_internal.days_without('drill_old', (SELECT max(b.proven) FROM haops.backups b)) AS value
		FROM haops.backup_server$$,
	'no restore drill has passed for {value} days',
	'It is unknown whether the backups can be restored.',
	'已有 {value} 天没有成功的恢复演练',
	'目前无法确认备份能否恢复。',
	'SELECT haops.backup_now(''drill'');'),
(true, 'backup_disk_full', 'warning', '<', 24, NULL, 36, NULL,
	'10 min', '30 min', '1 min', 'leader', '{}', '{backup_server_silent}', '{}',
	$$SELECT round(extract(epoch FROM s.full_in) / 3600, 1) AS value FROM haops.backup_server s WHERE s.full_in IS
		NOT NULL AND NOT EXISTS (TABLE haops_internal.backups_unseen) UNION ALL TABLE haops_internal.backups_unseen$$,
	'the backup server will have no room for a full backup in {value} h',
	'Free disk space on the backup server, or shorten --keep.',
	'备份服务器将在 {value} 小时后没有空间存放全量备份',
	'请清理备份服务器的磁盘空间，或缩短 --keep 的保留时间。',
	'TABLE haops_brief.backup_server;'),
(true, 'archive_unreadable', 'critical', '>', 0, NULL, NULL, NULL,
	'2 min', '2 min', '1 min', 'leader', '{}', '{backup_server_silent}', '{}',
	$$SELECT s.archive_file AS file, (s.archive_state <> 'readable')::int AS value FROM haops.backup_server s$$,
	'a WAL file that archive_command has confirmed is not in the archive',
	'The archive cannot be used for a restore: {file} could not be read back, or its content differs.',
	'archive_command 报告已归档的 WAL 文件无法从归档中读回',
	'该归档无法用于恢复：{file} 无法读回，或内容不一致。',
	'TABLE haops_brief.backup_server;');
-- report_statements.sql: chooses the statements that a report lists, and those that it plans.

-- Comments go first, because the quotes of a sqlcommenter tag would pass for the start of a string.
CREATE OR REPLACE FUNCTION haops_internal.report_statement(query text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.abridge(haops_internal.without_strings(haops_internal.abridge(query, 2147483647)), 300)
$$;
COMMENT ON FUNCTION haops_internal.report_statement(text) IS
'a statement as a report shows it: short, without comments, and up to its first string';

-- The plan of a statement with a string, or the error of planning it, would have the values that follow the string.
CREATE OR REPLACE FUNCTION haops_internal.report_no_plan(query text) RETURNS jsonb
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT haops_internal.msg(CASE WHEN bare IS NULL THEN 'plan.no_text'
		WHEN bare !~* '^[ (]*(select|with|update|delete|merge|insert.*\mselect)\M' THEN 'plan.other_kind'
		WHEN bare <> haops_internal.without_strings(bare) THEN 'plan.has_string' END)
	FROM haops_internal.abridge(query, 2147483647) AS bare
$$;
COMMENT ON FUNCTION haops_internal.report_no_plan(text) IS 'why a report does not plan this text; NULL: it does';

-- The counters of pg_stat_statements have what is not sampled yet, but know only this server. With with_counters, a
-- statement has the figures of the source that has seen more of it. Those of of_database are planned; NULL: of all.
-- The history cuts a text at 4000 bytes, where an ORM may still be listing columns, so the longest text is taken.
CREATE OR REPLACE FUNCTION haops_internal.report_statements("from" timestamptz, "to" timestamptz, with_counters boolean,
	of_database text) RETURNS json
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
DECLARE
	counts boolean := EXISTS (SELECT FROM pg_settings WHERE name = 'pg_stat_statements.max');
	has_history boolean := counts AND EXISTS (SELECT FROM pg_settings WHERE name = 'pg_haops.state_directory');
	has_counters boolean := counts AND with_counters
		AND EXISTS (SELECT FROM pg_extension WHERE extname = 'pg_stat_statements');
BEGIN
	RETURN (WITH counter AS MATERIALIZED (TABLE haops.slow_statements),
		cost AS (
			SELECT DISTINCT ON (database, "user", queryid, toplevel) database, "user", queryid, toplevel, calls,
				total_ms, CASE WHEN octet_length(query) < 3990 THEN query ELSE first_value(query) OVER (
					PARTITION BY database, "user", queryid ORDER BY octet_length(query) DESC NULLS LAST) END AS query
			FROM (SELECT database, quote_ident("user") AS "user", queryid, toplevel, sum(calls) AS calls,
					sum(total_ms) AS total_ms, max(query) AS query
				FROM haops.statement_activity("from", "to") WHERE has_history GROUP BY 1, 2, 3, 4
				UNION ALL
				SELECT database, "user", queryid, toplevel IS NOT false, calls, total_ms, query FROM counter
				WHERE has_counters AND database IS NOT NULL) AS s
			WHERE "user" !~ '^haops_(alerts|worker|replicator|backup)$'
			ORDER BY database, "user", queryid, toplevel, total_ms DESC),
		planned AS (
			SELECT haops_internal.report_statement(query) AS statement, datid, "user", queryid
			FROM (SELECT d.oid AS datid, "user", queryid, max(query) AS query
				FROM cost JOIN pg_database d ON d.datname = database WHERE of_database IS NULL OR database = of_database
				GROUP BY 1, 2, 3
				ORDER BY "user" IN (SELECT oid::regrole::text FROM pg_roles WHERE rolsuper), sum(total_ms) DESC
				OFFSET 0) AS c
			WHERE haops_internal.report_no_plan(query) IS NULL
			LIMIT 10),
		listed AS (
			SELECT haops_internal.report_statement(query) AS statement, database, calls,
				round((total_ms / nullif(calls, 0))::numeric, 2) AS mean_ms, round(total_ms::numeric, 2) AS total_ms,
				total_ms / nullif((SELECT sum(total_ms) FROM cost WHERE toplevel), 0) AS share,
				nullif(queryid, 0)::text AS queryid,
				CASE WHEN NOT EXISTS (SELECT FROM planned p
						WHERE (p.datid, p."user", p.queryid) = (d.oid, c."user", c.queryid))
					THEN coalesce(haops_internal.report_no_plan(query), haops_internal.msg(CASE
						WHEN d.oid IS NULL THEN 'plan.database_gone'
						WHEN database <> of_database THEN 'plan.other_database'
							ELSE 'plan.too_many' END)) END AS no_plan
			FROM (TABLE cost ORDER BY total_ms DESC LIMIT 10) AS c LEFT JOIN pg_database d ON d.datname = database
			ORDER BY c.total_ms DESC)
		SELECT json_build_object('listed', (SELECT coalesce(json_agg(l), '[]') FROM listed l),
			'planned', (SELECT coalesce(json_agg(p), '[]') FROM planned p)));
END
$$;
COMMENT ON FUNCTION haops_internal.report_statements(timestamptz, timestamptz, boolean, text) IS
'the costliest statements of all members in a period';

CREATE OR REPLACE FUNCTION haops_internal.report_planned(statements json,
	OUT statement text, OUT "user" text, OUT queryid bigint, OUT place bigint)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 10
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT s ->> 'statement', s ->> 'user', (s ->> 'queryid')::bigint, n
	FROM json_array_elements(statements -> 'planned') WITH ORDINALITY AS e (s, n)
	WHERE (s ->> 'datid')::oid = (SELECT oid FROM pg_database WHERE datname = current_database())
$$;
COMMENT ON FUNCTION haops_internal.report_planned(json) IS
	'the statements of the report that are planned in this database';

CREATE OR REPLACE FUNCTION haops_internal.report_statements_obstacle(statements json, with_counters boolean)
RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg(CASE
		WHEN none_listed AND NOT EXISTS (SELECT FROM pg_settings WHERE name = 'pg_stat_statements.max')
			THEN 'report.statements_not_loaded'
		WHEN none_listed AND with_counters
			AND NOT EXISTS (SELECT FROM pg_extension WHERE extname = 'pg_stat_statements') THEN 'report.no_statements'
		WHEN no_texts AND with_counters THEN 'report.statements_encoding' END)
	FROM (SELECT count(*) = 0, bool_and(s ->> 'statement' IS NULL) FROM json_array_elements(statements -> 'listed') s)
		AS l (none_listed, no_texts)
$$;
COMMENT ON FUNCTION haops_internal.report_statements_obstacle(json, boolean) IS
'why the report cannot list statements; NULL: it can';

GRANT EXECUTE ON FUNCTION haops_internal.report_statement(text), haops_internal.report_no_plan(text),
	haops_internal.report_statements(timestamptz, timestamptz, boolean, text),
	haops_internal.report_planned(json), haops_internal.report_statements_obstacle(json, boolean)
	TO pg_monitor, haops_operator;
-- report_history.sql: the rows of the sections that say what happened in a period; see report_parts.sql.

-- ---- Events ----

CREATE OR REPLACE VIEW haops_internal.report_event AS
	SELECT "time", member, e.kind, e.severity, e.code, e.discarded_commits,
		pg_catalog.jsonb_build_object('en', e.message, 'zh', zh.message) AS message, e.term, e.about
	FROM haops_internal.localized_events('en') WITH ORDINALITY AS e
	LEFT JOIN haops_internal.localized_events('zh') WITH ORDINALITY AS zh USING (ordinality, "time", member)
	ORDER BY ordinality DESC;
COMMENT ON VIEW haops_internal.report_event IS 'haops.events, with messages in place of text';
GRANT SELECT ON haops_internal.report_event TO pg_monitor, haops_operator;

-- An outage counts from the last word that the old leader is gone, because an earlier one may come from a standby that
-- was cut off while the leader worked. Only events that did harm have a level.
CREATE OR REPLACE FUNCTION haops_internal.report_events("from" timestamptz, "to" timestamptz, OUT "time" text, OUT member text,
	OUT message jsonb, OUT outage_ms numeric, OUT code text, OUT level text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 20
SET search_path = pg_catalog, pg_temp
AS $$
	WITH event AS MATERIALIZED (TABLE haops_internal.report_event),
	told AS (
		SELECT *, lag(kind) OVER w AS kind_before, lag(member) OVER w AS member_before,
			max("time") FILTER (WHERE kind = 'open') OVER (w ROWS UNBOUNDED PRECEDING EXCLUDE CURRENT ROW) AS opened_at
		FROM event
		WHERE kind IN ('open', 'switchover', 'switchover-aborted', 'member', 'readiness')
			OR code IN ('paused', 'resumed', 'config_readable', 'config_fit',
				'settings_in_force', 'unstuck', 'archived', 'health_back')
			OR severity = 'critical' OR severity = 'warning' AND kind IN ('server', 'hook')
		WINDOW w AS (PARTITION BY kind ~ '^(open|switchover)' ORDER BY "time"))
	SELECT date_trunc('second', t."time")::text, member,
		CASE WHEN kind = 'hook' THEN haops_internal.msg('report.hook_failed') -- its output may have a secret
			WHEN what = 'switchover' THEN haops_internal.msg('report.switchover', message)
			WHEN what = 'failover' THEN haops_internal.msg('report.failover', message) ELSE message END,
		round(1000 * extract(epoch FROM CASE what WHEN 'fenced' THEN (SELECT min(e."time") FROM event e
			WHERE e."time" > t."time" AND (e.code = 'unfenced' OR e.kind = 'open')) - t."time"
			ELSE t."time" - lost."time" END)),
		what,
		CASE WHEN what = 'failover' OR severity = 'critical' THEN 'critical'
			WHEN what IN ('reopened', 'crashed') OR discarded_commits <> 0 THEN 'warning' END
	FROM told t
	LEFT JOIN LATERAL (SELECT e."time", CASE e.code WHEN 'fenced' THEN e.member ELSE e.about END AS leader FROM event e
		WHERE t.kind = 'open' AND e.code IN ('leader_lost', 'resigned', 'fenced') AND e.term < t.term
			AND e."time" <@ tstzrange(t.opened_at, t."time", '[]') ORDER BY e."time" DESC LIMIT 1) lost ON true,
		coalesce(CASE WHEN kind <> 'open' THEN NULL WHEN kind_before = 'switchover' THEN 'switchover'
			WHEN coalesce(member_before, lost.leader) <> member THEN 'failover'
			WHEN lost."time" IS NOT NULL THEN 'reopened' END, code) AS what
	WHERE t."time" > $1 AND t."time" <= $2
	UNION ALL		-- HA_EVENTS_KEPT
	SELECT date_trunc('second', min("time"))::text, NULL, haops_internal.msg('report.events_dropped'), NULL, NULL, NULL
	FROM event HAVING count(*) >= 256 AND min("time") > $1
	ORDER BY 1 DESC
$$;
COMMENT ON FUNCTION haops_internal.report_events IS 'the leader changes and failures of a period, the newest first';

-- ---- Load ----

-- A stored interval may be longer or shorter than a step, so it is shared among the steps that it overlaps. With `fit`,
-- the time before the recording began, and the last samples that are still on their way, are not shown as gaps.
CREATE OR REPLACE FUNCTION haops_internal.report_load("from" timestamptz, "to" timestamptz, fit boolean, OUT "time" text,
	OUT step_ms bigint, OUT recorded numeric, OUT running numeric, OUT standby numeric, OUT io numeric,
	OUT lock numeric, OUT other numeric, OUT transactions_per_s numeric)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 168
SET search_path = pg_catalog, pg_temp
AS $$
	WITH stored AS MATERIALIZED (
		SELECT label[1] AS member, id AS since, greatest(value[10], id + 1000 * value[1]) AS until, value
		FROM haops_internal.history_of('load', $1, $2, 0, 1) WHERE value[1] > 0),
	span AS MATERIALIZED (
		SELECT first, last, 1000 * greatest(ceil((last - first) / 168e3), 1)::bigint AS step
		FROM (SELECT CASE WHEN fit THEN greatest(a, min(since)) ELSE a END,
				CASE WHEN fit AND max(until) > b - 120000 THEN least(b, max(until)) ELSE b END
			FROM stored, CAST(1000 * extract(epoch FROM $1) AS bigint) AS a,
				CAST(1000 * extract(epoch FROM least($2, clock_timestamp())) AS bigint) AS b
			GROUP BY a, b) AS s (first, last)),
	of_member AS (
		SELECT n, sum(ms) AS ms, sum(part * value[1]) AS samples, sum(part * value[2]) AS transactions,
			sum(part * value[4]) AS running, sum(part * value[5]) AS standby, sum(part * value[6]) AS io,
			sum(part * value[7]) AS lock, sum(part * value[8]) AS other
		FROM span, stored,
			generate_series((greatest(since, first) - first) / step, (least(until, last) - 1 - first) / step) AS n,
			LATERAL (SELECT least(until, last, first + (n + 1) * step) - greatest(since, first + n * step)) AS o (ms),
			LATERAL (SELECT ms::float8 / (until - since)) AS p (part)
		WHERE ms > 0 GROUP BY n, member)
	SELECT date_trunc('second', to_timestamp((first + n * step) / 1000.0))::text, step,
		round(least(coalesce(max(ms), 0) / least(step, last - first - n * step), 1), 2),
		round(sum(running / samples)::numeric, 3), round(sum(standby / samples)::numeric, 3),
		round(sum(io / samples)::numeric, 3), round(sum(lock / samples)::numeric, 3),
		round(sum(other / samples)::numeric, 3), round(sum(transactions / samples)::numeric, 1)
	FROM span CROSS JOIN generate_series(0, (last - 1 - first) / step) AS n LEFT JOIN of_member USING (n)
	WHERE last > first GROUP BY n, first, last, step ORDER BY n
$$;
COMMENT ON FUNCTION haops_internal.report_load IS
'the average active sessions of all members in up to 168 steps; recorded is the part of a step that has samples';

-- Release 1.1 recorded neither errors nor connections, so only recorded connections prove that there was no error.
CREATE OR REPLACE FUNCTION haops_internal.report_totals("from" timestamptz, "to" timestamptz, of_database text) RETURNS jsonb
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_build_object('since', date_trunc('second', $1)::text, 'until', date_trunc('second', $2)::text,
		'recorded_ms', 1000 * seconds, 'transactions', transactions, 'load', round(active / seconds, 3),
		'connections', round(connections / seconds, 1), 'first', first,
		'statement_ms', (SELECT round(sum(value[2]) / 1e6) FROM haops_internal.history_of('statements', $1, $2, ~16)
			WHERE label[4] = 't' AND EXISTS (SELECT FROM pg_settings WHERE name = 'pg_stat_statements.max')),
		'waited_ms', (SELECT coalesce(sum(value[5]), 0) FROM haops_internal.history_of('locks', $1, $2, ~0)),
		'growth_bytes', (SELECT sum(growth_bytes) FROM haops.table_growth($1, $2)
			WHERE database = of_database OR of_database IS NULL))
		|| coalesce((SELECT jsonb_build_object('errors', coalesce(sum(value[1]), 0),
				'deadlocks', coalesce(sum(value[1]) FILTER (WHERE label[6] = '40P01'), 0))
			FROM haops_internal.history_of('errors', $1, $2, ~64)
			HAVING count(*) > 0 OR EXISTS (SELECT FROM haops_internal.history_of('connections', $1, $2, ~0))), '{}')
	FROM (SELECT greatest(max(value[1]), sum(value[9])) AS seconds, sum(value[2]) AS transactions,
			sum(value[3]) AS connections, sum(value[4] + value[5] + value[6] + value[7] + value[8]) AS active,
			min(since) AS first
		FROM haops_internal.history_of('load', $1, $2)) l
	WHERE seconds > 0
$$;
COMMENT ON FUNCTION haops_internal.report_totals IS 'the sums and averages of a period; NULL: nothing was recorded';

-- By default the history is kept no longer than the period of a report. So a weekly report compares with the totals
-- that the last one has kept, and not with the last hour of that week, which has not expired yet. The previous period
-- ends where the first stored interval of this one begins, so that none counts twice.
CREATE OR REPLACE FUNCTION haops_internal.report_periods("from" timestamptz, "to" timestamptz, of_database text, kept jsonb)
RETURNS json
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(json_agg(totals ORDER BY n), '[]')
	FROM haops_internal.report_totals($1, $2, $3) AS this, make_interval(secs => extract(epoch FROM $2 - $1)) AS length,
		least($1, (this ->> 'first')::timestamptz) AS ends,
		LATERAL (VALUES (1, this), (2, (SELECT earlier FROM unnest(ARRAY[
				haops_internal.report_totals(ends - length, ends, $3),
				CASE WHEN (kept ->> 'since')::timestamptz BETWEEN $1 - 1.25 * length AND $1 - 0.75 * length
					AND (kept ->> 'until')::timestamptz BETWEEN $1 - 0.25 * length AND $1 + 0.25 * length
						THEN kept END])
				WITH ORDINALITY AS e (earlier, place)
			WHERE 20 * (earlier ->> 'recorded_ms')::numeric >= (this ->> 'recorded_ms')::numeric
			ORDER BY (earlier ->> 'recorded_ms')::numeric DESC, place LIMIT 1))) AS p (n, totals)
	WHERE totals IS NOT NULL
$$;
COMMENT ON FUNCTION haops_internal.report_periods IS 'the totals of a period, and those of the one before if known';

-- ---- Errors ----

-- The kinds of errors take turns, so that a flood of one kind does not hide a deadlock.
CREATE OR REPLACE FUNCTION haops_internal.report_errors("from" timestamptz, "to" timestamptz, OUT errors numeric,
	OUT sqlstate text, OUT message jsonb, OUT statement text, OUT other_statement text, OUT database text,
	OUT application text, OUT last_at text, OUT first_at text, OUT "user" text, OUT members text, OUT queryid text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 15
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT errors, sqlstate, coalesce(to_jsonb(message),
			haops_internal.msg(CASE WHEN sqlstate IS NULL THEN 'gap.details_of_errors' ELSE 'report.no_message' END)),
		haops_internal.report_statement(query), haops_internal.report_statement(other_query), database, application,
		date_trunc('second', last_at)::text, date_trunc('second', first_at)::text, "user", members, queryid::text
	FROM (SELECT sum(errors) AS errors, sqlstate, message, query, other_query, database, min(first_at) AS first_at,
			max(last_at) AS last_at, left(string_agg(DISTINCT application, ', '), 100) AS application,
			left(string_agg(DISTINCT "user", ', '), 100) AS "user",
			string_agg(DISTINCT member, ', ') AS members, queryid
		FROM haops.error_history($1, $2) GROUP BY sqlstate, message, query, other_query, database, queryid
		ORDER BY row_number() OVER (PARTITION BY sqlstate ORDER BY sum(errors) DESC), other_query IS NULL, 1 DESC
		LIMIT 15) e
	ORDER BY errors DESC, e.last_at DESC
$$;
COMMENT ON FUNCTION haops_internal.report_errors IS 'the most frequent errors of a period';

-- ---- Statements ----

-- A statement is slower than in the previous period, or was slow for a while. The latter needs no previous period, and
-- is judged as by the rule statement_regression: by blocks or a new plan, which a busy machine does not change. Slices
-- of the period find such statements; slice 0 is the previous period. Only their slow slices are then read in detail.
CREATE OR REPLACE FUNCTION haops_internal.report_slower("from" timestamptz, "to" timestamptz, OUT statement text,
	OUT database text, OUT calls numeric, OUT mean_ms numeric, OUT mean_ms_before numeric, OUT added_ms numeric,
	OUT "time" text, OUT queryid text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 5
SET search_path = pg_catalog, pg_temp
AS $$
	WITH whole AS MATERIALIZED (
		SELECT label[2] AS database, id, sum(value[1]) AS calls, sum(value[2]) / 1e6 AS ms, since, until
		FROM haops_internal.history_of('statements', $1, $2, 2)
		WHERE label[4] = 't' AND id <> 0 AND value[1] > 0 AND label[3] !~ '^haops_(alerts|worker|replicator|backup)$'
		GROUP BY 1, 2, since, until HAVING sum(value[2]) > 1e8 ORDER BY ms DESC LIMIT 200),
	slice AS MATERIALIZED (
		SELECT n, label[2] AS database, id, h.since, h.until, value[1] AS calls, value[2] / 1e6 AS ms,
			greatest(value[4] + value[5] + value[7], value[1]) AS blocks, value[1] + value[3] AS calls_and_rows,
			sum(value[1]) OVER (PARTITION BY label[2], id ORDER BY n) - value[1] AS calls_before
		FROM (SELECT min(since), make_interval(secs => extract(epoch FROM max(until) - min(since)) / 42), array_agg(id)
				FROM whole) AS p (first, step, ids), generate_series(0, 42) AS n,
			haops_internal.history_of('statements', first + CASE n WHEN 0
				THEN make_interval(secs => extract(epoch FROM $1 - $2)) ELSE (n - 1) * step END, first + n * step,
				2 | 8, 0, ids) h
		WHERE label[4] = 't' AND value[1] > 0),
	usual AS (
		SELECT database, id, sum(ms) / sum(calls) AS ms, sum(blocks) / sum(calls_and_rows) AS blocks
		FROM slice WHERE calls_before < 5 GROUP BY 1, 2),
	new_plan AS MATERIALIZED (
		SELECT database, queryid AS id, since, until
		FROM haops_internal.plans($1, $2, (SELECT array_agg(id) FROM whole))
		WHERE is_change AND since >= $1),
	suspect AS (
		SELECT database, id, u.ms AS usual_ms, min(since) AS since, max(until) AS until
		FROM slice s JOIN usual u USING (database, id)
		WHERE n > 0 AND s.ms > 3 * u.ms * calls AND (s.blocks > 3 * u.blocks * calls_and_rows
			OR s.ms > 10 * u.ms * calls AND EXISTS (SELECT FROM new_plan p WHERE (p.database, p.id) = (s.database, s.id)
				AND p.since < s.until AND coalesce(p.until, 'infinity') > s.since))
		GROUP BY 1, 2, 3 ORDER BY sum(s.ms - u.ms * calls) DESC LIMIT 5),
	slower AS (
		SELECT database, s.id, sum(value[1]) AS calls, sum(value[2]) / 1e6 AS ms, usual_ms,
			to_timestamp(min(h.id) / 1000.0) AS since
		FROM suspect s, haops_internal.history_of('statements', s.since, s.until, 2 | 8, 1, ARRAY[s.id]) h
		WHERE label[2] = database AND label[4] = 't' AND value[1] > 0 AND value[2] / 1e6 > 3 * usual_ms * value[1]
		GROUP BY 1, 2, usual_ms
		UNION ALL
		SELECT database, id, w.calls, w.ms, s.ms / s.calls, NULL FROM whole w JOIN slice s USING (database, id)
		WHERE n = 0 AND w.ms / w.calls > 1.5 * s.ms / s.calls AND 2 * (s.until - s.since) >= w.until - w.since),
	-- The slow part of a period says more than its average, if it has half of the added time.
	worst AS MATERIALIZED (
		SELECT * FROM (SELECT DISTINCT ON (database, id) *, ms - calls * usual_ms AS added FROM slower
			ORDER BY database, id, (ms - calls * usual_ms) * CASE WHEN since IS NULL THEN 1 ELSE 2 END DESC) s
		WHERE added > 100 ORDER BY added DESC LIMIT 5)
	SELECT haops_internal.report_statement(query), database, calls, round(ms / calls, 3), round(usual_ms, 3),
		round(added), date_trunc('second', since)::text, id::text
	FROM worst LEFT JOIN haops_internal.history_texts($1, $2, ARRAY(SELECT id FROM worst)) USING (id)
	ORDER BY added DESC
$$;
COMMENT ON FUNCTION haops_internal.report_slower IS 'the statements that added the most time by getting slower';

-- haops.plan_history() would look for the DDL of every change. Here statements take turns, so that one whose plan flips
-- all day does not fill the list; a plan that lacks an index comes first.
CREATE OR REPLACE FUNCTION haops_internal.report_plan_changes("from" timestamptz, "to" timestamptz, OUT statement text,
	OUT database text, OUT "time" text, OUT queryid text, OUT old_steps text, OUT new_steps text, OUT ddl text,
	OUT fix text, OUT no_plan jsonb, OUT plan_before text, OUT plan text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 10
SET search_path = pg_catalog, pg_temp
AS $$
	WITH change AS MATERIALIZED (
		SELECT * FROM (SELECT *, lag(plan) OVER (PARTITION BY database, "user", queryid ORDER BY since) AS plan_before
			FROM haops_internal.plans($1, $2, '{}')) p
		WHERE is_change AND since >= $1
		ORDER BY row_number() OVER (PARTITION BY database, queryid ORDER BY advice IS NULL, since DESC), advice IS NULL,
			since DESC
		LIMIT 10)
	SELECT haops_internal.report_statement(t.query), database, date_trunc('second', since)::text, queryid::text,
		haops_internal.steps_beyond(steps_before, steps), haops_internal.steps_beyond(steps, steps_before),
		haops_internal.report_statement(d.query), advice,
		CASE WHEN plan IS NULL THEN haops_internal.msg_cluster(note) END, plan_before, plan
	FROM change LEFT JOIN haops_internal.history_texts($1, $2, ARRAY(SELECT queryid FROM change)) t ON t.id = queryid,
		haops_internal.ddl_before(database, before_at, since, concat_ws(' ', steps, steps_before)) d
	ORDER BY since DESC, queryid
$$;
COMMENT ON FUNCTION haops_internal.report_plan_changes IS 'the generic plans that changed during a period';

GRANT EXECUTE ON FUNCTION haops_internal.report_events, haops_internal.report_load, haops_internal.report_totals,
	haops_internal.report_periods, haops_internal.report_errors, haops_internal.report_slower,
	haops_internal.report_plan_changes TO pg_monitor, haops_operator;
-- report_parts.sql: what one server gives to the inspection report. Each figure is read from a view.
--
-- A section has the code of its title, and a query; a column of type jsonb is a message. `each`: every member is asked,
-- else the leader alone. Numbers and columns are keys of the JSON report, so they stay; the name of a column also says
-- how it is shown (report_figures.sql, report_tables.sql). The rows of section 35 become findings.
--
-- $1: time of the last report; $2: free bytes then; $3: the inspected database, NULL for all; $4 and $5: the period of
-- events and alerts, by default since a report has told them; $6: start of the period of the history; $7: the result of
-- report_statements(); $8: the start that was asked for, or NULL; $9: the sections that the last report has kept.
--
-- `previous` is what the last report has kept of itself, see report.sql. The program adds the object "request", which
-- a 1.0 catalog ignores: "from" and "to"; "scope": "all" if other databases will be asked, and "objects" in those;
-- there also "statements", as the main database has chosen them. "only" names the one other database that is wanted.
--
-- A part has its texts in both languages, not codes: the database that merges the parts may have another version.

CREATE OR REPLACE FUNCTION haops_internal.report_alert(id text, summary text) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_build_object('en', summary, 'zh', (
		SELECT haops_internal.with_statements(CASE haops_internal.with_statements(worst ->> 'summary', starts_at)
			WHEN $2 THEN worst ->> 'summary_zh' ELSE summary_zh END, starts_at)
		FROM haops_internal.alert WHERE alert_id = id))
$$;
COMMENT ON FUNCTION haops_internal.report_alert(text, text) IS 'the summary of an alert as a message';

CREATE OR REPLACE FUNCTION haops_internal.report_sections(
	OUT number integer, OUT title text, OUT each boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql IMMUTABLE PARALLEL SAFE ROWS 35
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $sections$ VALUES
(10, 'section.members', false, $q$
	SELECT member, haops_internal.msg_cluster(role) AS role, haops_internal.msg_cluster(state) AS state,
		haops_internal.msg_cluster(sync) AS sync, address FROM haops.cluster $q$),
(20, 'section.events', false, $q$
	SELECT * FROM haops_internal.report_events($4, $5) $q$),
(30, 'section.alerts', false, $q$
	SELECT date_trunc('second', starts_at)::text AS "time", haops_internal.msg(severity) AS severity,
		haops_internal.report_alert(alert_id, summary) AS message, date_trunc('second', lasted)::text AS duration,
		rule, severity AS level
	FROM haops.alert_history WHERE coalesce(ended_at, now()) > $4 AND starts_at <= $5 ORDER BY starts_at DESC $q$),
(35, 'section.findings', false, $q$
	SELECT 'alerts' AS "check", severity, haops_internal.msg('object.alert', rule) AS object,
		haops_internal.report_alert(alert_id, summary) AS finding,
		CASE state WHEN 'resolving' THEN haops_internal.msg('why.alert_resolving')
			ELSE haops_internal.msg('why.alert_firing') END AS why,
		alert_id::text AS about, rule, coalesce(labels ->> 'database', current_database()) AS alert_database
	FROM haops.alerts WHERE fired_at IS NOT NULL
	UNION ALL SELECT *, NULL, NULL, NULL FROM (
	SELECT 'alerts', 'warning', to_jsonb(text 'pg_haops.monitor'), haops_internal.msg('report.no_rules'),
		haops_internal.msg('why.no_alerts')
	WHERE current_setting('pg_haops.monitor', true) = 'off'
	UNION ALL
	SELECT 'discarded', 'warning', haops_internal.msg('object.member', member),
		haops_internal.msg_join(': ', date_trunc('second', "time"), message),
		haops_internal.msg('why.discarded')
	FROM haops_internal.report_event WHERE discarded_commits <> 0
		AND "time" > least($4, now() - interval '7 days')
	UNION ALL
	SELECT 'backups', f.*, haops_internal.msg('why.backups') FROM (
		SELECT 'critical', haops_internal.msg('backups'),
			haops_internal.msg_join(': ', haops_internal.msg('report.last_backup', haops_internal.msg(state)),
				haops_internal.msg_cluster(reason))
		FROM (SELECT * FROM haops.backups WHERE state NOT IN ('copying', 'waiting', 'checking') LIMIT 1) b
		WHERE state IN ('failed', 'damaged')
		UNION ALL
		SELECT 'critical', haops_internal.msg('object.drill', haops_internal.msg(kind)),
			haops_internal.msg_join(': ', haops_internal.msg('report.drill_failed'), haops_internal.msg_cluster(reason))
		FROM (SELECT DISTINCT ON (kind) * FROM haops.drills WHERE verdict IN ('passed', 'failed')
			ORDER BY kind, started DESC) d WHERE verdict = 'failed'
		UNION ALL
		SELECT 'info', haops_internal.msg('backups'), haops_internal.msg('report.no_backups')
		WHERE current_setting('archive_mode') = 'off' AND NOT EXISTS (SELECT FROM haops.backup_server)) f) AS rest $q$),
(40, 'section.replication', false, $q$
	SELECT standby AS member, haops_internal.msg(state) AS state, pg_size_pretty(lag_bytes) AS lag,
		date_trunc('milliseconds', lag)::text AS duration
	FROM haops.replication_lag $q$),
(50, 'section.slots', true, $q$
	SELECT slot AS name, haops_internal.msg(kind) AS kind, haops_internal.msg(state) AS state,
		pg_size_pretty(retained_bytes) AS size FROM haops.replication_slots
	ORDER BY retained_bytes DESC NULLS LAST $q$),
(60, 'section.commits', false, $q$
	SELECT date_trunc('minute', min(taken_at))::text AS "time", round(avg(rate), 1) AS curve
	FROM (SELECT taken_at, rate, ntile(200) OVER (ORDER BY taken_at) AS step FROM (
		SELECT since AS taken_at, sum(commits / nullif(extract(epoch FROM over), 0)) AS rate
		FROM haops_internal.commit_history($6, $5, '1 s')
		WHERE database = $3 OR $3 IS NULL GROUP BY 1) r WHERE rate >= 0) s
	GROUP BY step ORDER BY step $q$),
(62, 'section.load', false, $q$
	SELECT * FROM haops_internal.report_load($6, $5, $8 IS NULL) $q$),
(64, 'section.comparison', false, $q$
	SELECT t.* FROM json_to_recordset(haops_internal.report_periods($6, $5, $3,
			jsonb_path_query_first($9::jsonb, '$[*] ? (@.number == 64).rows[0]')))
		AS t (since text, until text, recorded_ms numeric, transactions numeric, load numeric, statement_ms numeric,
			errors numeric, deadlocks numeric, waited_ms numeric, connections numeric, growth_bytes numeric) $q$),
(70, 'section.connections', true, $q$
	SELECT used, "limit", active, idle, idle_in_transaction, percent / 100 AS share
	FROM haops.connections WHERE scope = 'server' $q$),
(72, 'section.applications', false, $q$
	SELECT application, "user", database, member, peak, mean, active, idle_in_transaction
	FROM haops.connection_history($6, $5) ORDER BY peak DESC, mean DESC LIMIT 10 $q$),
(80, 'section.blockers', true, $q$
	SELECT pid, application, blocked, date_trunc('second', longest_wait)::text AS duration,
		haops_internal.report_statement(query) AS statement
	FROM haops.blockers $q$),
(82, 'section.gaps', false, $q$
	SELECT member, date_trunc('second', since)::text AS "time", date_trunc('second', until - since)::text AS duration,
		haops_internal.msg('gap.' || replace(missing, ' ', '_')) AS kind,
		CASE WHEN missing = 'everything' AND since > began AND until < least($5, statement_timestamp())
			THEN 'warning' END AS level
	FROM coalesce($8, (SELECT greatest(min(since), $6) FROM haops_internal.history_of('load', $6, $5)
			HAVING count(*) > 0)) AS began,
		haops.history_gaps(began, $5)
	WHERE $8 IS NOT NULL OR until - since >= '2 s' ORDER BY until - since DESC LIMIT 10 $q$),
(84, 'section.waits', false, $q$
	SELECT concat_ws(': ', wait_event_type, nullif(wait_event, wait_event_type)) AS wait_event,
		round(seconds::numeric) AS seconds, share_percent / 100 AS share
	FROM haops.session_history($6, $5, 'wait_event') ORDER BY share_percent DESC LIMIT 10 $q$),
(86, 'section.lock_history', false, $q$
	SELECT date_trunc('second', min(started_at))::text AS "time", date_trunc('second', max(lasted))::text AS duration,
		min(database::text) AS database, left(string_agg(DISTINCT target, ', '), 300) AS object,
		min(blocker_application) AS application, sum(waits) AS waits,
		round(1000 * extract(epoch FROM sum(waits_total))) AS waited_ms,
		haops_internal.report_statement(min(blocker_query)) AS statement
	FROM haops.lock_history($6, $5) GROUP BY member, blocking_id ORDER BY sum(waits_total) DESC LIMIT 10 $q$),
(88, 'section.errors', false, $q$
	SELECT * FROM haops_internal.report_errors($6, $5) $q$),
(90, 'section.statements', false, $q$
	SELECT * FROM json_to_recordset($7 -> 'listed')
		AS (statement text, database text, calls bigint, mean_ms numeric, total_ms numeric, share float8, queryid text,
			no_plan jsonb) $q$),
(92, 'section.slower', false, $q$
	SELECT * FROM haops_internal.report_slower($6, $5) $q$),
(93, 'section.plan_changes', false, $q$
	SELECT * FROM haops_internal.report_plan_changes($6, $5) $q$),
(95, 'section.index_advice', false, $q$
	SELECT (array_agg(s.statement ORDER BY s.place))[1] AS statement, f.object,
		coalesce(to_jsonb(f.statement), haops_internal.msg_cluster(f.advice)) AS fix,
		(array_agg(s.queryid::text ORDER BY s.place))[1] AS queryid
	FROM haops_internal.report_planned($7) s, haops.explain_findings(s.queryid) f
	WHERE f.finding = 'missing index' AND s."user" IN (f."user", quote_ident(f."user"))
	GROUP BY 2, 3 ORDER BY min(s.place) $q$),
(100, 'section.plans', false, $q$
	SELECT s.statement,
		coalesce(no_plan, to_jsonb(left(replace(replace( -- a name may have an apostrophe
			regexp_replace(e.plan, '("[^"]*")|''(?:[^'']|'''')*''', chr(92) || '1' || chr(1), 'g'),
			'"' || chr(1), '"'), chr(1), '''...'''), 4000))) AS plan, s.queryid::text, no_plan
	FROM haops_internal.report_planned($7) s
	LEFT JOIN LATERAL (SELECT x.plan, coalesce( -- another role may have another plan, and another text
				CASE WHEN x.query IS NOT NULL THEN haops_internal.report_no_plan(x.query) END,
				CASE WHEN x.plan IS NULL THEN haops_internal.msg_cluster(
						left(regexp_replace(x.note, '(: |value )".*', chr(92) || '1...'), 4000))
					WHEN x.plan ~ '(?n)^ *(CTE |Conflict Arbiter).*["'']' -- names that are not quoted
						THEN haops_internal.msg('plan.odd_names') END) AS obstacle
			FROM haops.explain(s.queryid) x
			WHERE s."user" IN (x."user", quote_ident(x."user")) AND x.database = current_database()
			ORDER BY 2 NULLS FIRST LIMIT 1) e ON true,
		coalesce(e.obstacle, CASE WHEN e.plan IS NULL THEN haops_internal.msg('plan.no_text') END) AS no_plan
	ORDER BY s.place $q$),
(110, 'section.disks', true, $q$
	SELECT DISTINCT ON (d.filesystem) d.path, pg_size_pretty(d.total_bytes) AS size,
		pg_size_pretty(d.free_bytes) AS free,
		d.used_percent || ' %' AS used, CASE WHEN g.bytes > 0 AND now() - $1 >= '1 h'
			THEN round(d.free_bytes / g.bytes * extract(epoch FROM now() - $1) / 86400) END AS full_in_days,
		d.used_percent / 100 AS share
	FROM haops.disk_space d, LATERAL (SELECT ($2 ->> d.path)::numeric - d.free_bytes) g (bytes)
	ORDER BY d.filesystem, length(d.path) $q$),
(118, 'section.growth', false, $q$
	SELECT database, format('%I.%I', schema, "table") AS name, growth_bytes, bytes_before, bytes
	FROM haops.table_growth($6, $5) WHERE growth_bytes > 0 AND (database = $3 OR $3 IS NULL)
	ORDER BY growth_bytes DESC LIMIT 10 $q$),
(120, 'section.tables', false, $q$
	SELECT format('%I.%I', schema, "table") AS name, rows_estimated AS rows, pg_size_pretty(total_bytes) AS size,
		total_bytes::numeric / nullif(sum(total_bytes) OVER (), 0) AS share
	FROM haops.table_stats ORDER BY total_bytes DESC NULLS LAST LIMIT 10 $q$),
(130, 'section.bloat', false, $q$
	SELECT haops_internal.msg_join(' ', format('%I.%I', schema, "table"),
			CASE WHEN part = 'toast' THEN to_jsonb(text '(TOAST)')
			WHEN relation IN (SELECT partrelid FROM pg_partitioned_table)
				THEN haops_internal.msg('report.all_partitions') END) AS name,
		pg_size_pretty(bytes) AS size,
		pg_size_pretty(reclaimable_bytes) AS reclaimable, haops_internal.msg(coalesce(verdict, method)) AS state,
		reclaimable_percent / 100 AS share
	FROM (SELECT * FROM haops_internal.bloat_by_part
		WHERE verdict IN ('bloated', 'uncertain') AND schema <> 'pg_catalog' -- CREATE EXTENSION bloats it a little
			OR (verdict IN ('bloated', 'uncertain')) IS NOT false AND bytes > haops_internal.size_floor('bloat')
		ORDER BY reclaimable_bytes DESC NULLS LAST LIMIT 10) AS b
	WHERE CASE verdict WHEN 'bloated' THEN NOT haops_internal.is_measured_sound(relation, part) ELSE true END $q$),
(140, 'section.indexes', false, $q$
	SELECT format('%I.%I', schema, index) AS name, pg_size_pretty(bytes) AS size,
		haops_internal.msg_join('; ', why, haops_internal.msg_list(warnings)) AS message FROM (
		SELECT schema, index, bytes, why, warnings FROM haops_internal.redundant_indexes WHERE verdict = 'redundant'
		UNION ALL SELECT schema, index, bytes, why, warnings FROM haops_internal.unused_indexes WHERE verdict = 'unused'
			AND index_relation NOT IN (SELECT index_relation FROM haops.redundant_indexes
				WHERE verdict = 'redundant')) i
	WHERE NOT pg_is_in_recovery() -- its catalog may be old
	ORDER BY bytes DESC NULLS LAST LIMIT 10 $q$),
(150, 'section.vacuum', false, $q$
	SELECT format('%I.%I', schema, "table") AS name, dead_rows, date_trunc('second', last_vacuum)::text AS last_vacuum
	FROM haops.autovacuum_queue WHERE due <> '{}' AND dead_rows > 1000 ORDER BY dead_rows DESC LIMIT 10 $q$),
(160, 'section.wraparound', false, $q$
	SELECT database AS name, xid_age AS age, xid_percent || ' %' AS used, xid_percent / 100 AS share
	FROM haops.wraparound LIMIT 10 $q$),
(170, 'section.wal', false, $q$
	SELECT haops_internal.msg(a.state) AS archive, a.ready_files AS waiting, CASE WHEN c.restartpoints IS NOT NULL
		OR pg_last_wal_receive_lsn() IS NULL THEN c.timed + c.requested END AS checkpoints,
		CASE WHEN c.by_wal_percent > 0 THEN '<= ' ELSE '' END || c.by_wal_percent || ' %' AS early
	FROM haops.wal_archiving a, haops.checkpoints c $q$),
(180, 'section.backups', false, $q$
	SELECT date_trunc('second', started)::text AS "time", haops_internal.msg(kind) AS kind,
		haops_internal.msg(state) AS state, pg_size_pretty(size_bytes) AS size,
		date_trunc('second',
		duration)::text AS duration
	FROM haops.backups LIMIT 10 $q$),
(190, 'section.drills', false, $q$
	SELECT date_trunc('second', started)::text AS "time", haops_internal.msg(kind) AS kind,
		haops_internal.msg(verdict) AS state,
		date_trunc('milliseconds', coalesce(outage, duration))::text AS duration,
		haops_internal.msg_cluster(reason) AS message
	FROM haops.drills ORDER BY started DESC LIMIT 10 $q$),
(200, 'section.settings', false, $q$
	SELECT name || coalesce(' (' || unit || ')', '') AS name,
		(SELECT jsonb_object_agg(key, haops_internal.without_secret(name, value))::text
		FROM jsonb_each_text("values")) AS message FROM haops.settings_drift ORDER BY name $q$)
$sections$;
COMMENT ON FUNCTION haops_internal.report_sections() IS 'the sections of the report';

CREATE OR REPLACE FUNCTION haops_internal.report_object_sections() RETURNS integer[]
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
RETURN '{95, 100, 120, 130, 140, 150}'::integer[];
COMMENT ON FUNCTION haops_internal.report_object_sections() IS
	'the sections that each database provides about its own objects';

CREATE OR REPLACE FUNCTION haops_internal.report_object_checks(OUT "check" text, OUT sees_server boolean) RETURNS SETOF record
LANGUAGE sql IMMUTABLE PARALLEL SAFE ROWS 20
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT unnest('{unlogged_tables, old_tables, sequences, autovacuum, statistics_lost, table_bloat, index_bloat,
		invalid_indexes, redundant_indexes, unused_indexes, unindexed_foreign_keys, constraints_not_valid,
		no_primary_key, disabled_triggers, extensions_outdated, open_schemas, definer_functions}'::text[]), false
	UNION ALL VALUES ('collation_versions', true), ('subscriptions', true)
$$;
COMMENT ON FUNCTION haops_internal.report_object_checks() IS
'the checks that run in each database; sees_server: some of its findings are the same in all';

CREATE OR REPLACE FUNCTION haops_internal.report_check_of(rule text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT t."check" FROM haops_internal.rule_traits() t
	WHERE t.rule = $1
$$;
COMMENT ON FUNCTION haops_internal.report_check_of(text) IS
'the check that covers the same problem as an alert rule; its findings are not counted again as alerts';

CREATE OR REPLACE FUNCTION haops_internal.report_format(lines json, zh boolean) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(json_agg((SELECT json_object_agg(k, CASE WHEN json_typeof(v) IN ('array', 'object')
			THEN to_json(haops_internal.format_message(v::jsonb, zh)) ELSE v END ORDER BY m)
		FROM json_each(line) WITH ORDINALITY AS c (k, v, m)) ORDER BY n), '[]')
	FROM json_array_elements(lines) WITH ORDINALITY AS e (line, n)
$$;
COMMENT ON FUNCTION haops_internal.report_format(json, boolean) IS 'the rows, with text in place of messages';

-- The rows are kept as text, because jsonb forgets the order of the columns.
CREATE OR REPLACE FUNCTION haops_internal.report_section(number integer, lines json, obstacle jsonb) RETURNS jsonb
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_object_agg(number || suffix, haops_internal.readable(coalesce(
		to_json(haops_internal.format_message(obstacle, zh)), haops_internal.report_format(lines, zh))::text))
	FROM (VALUES ('', false), ('_zh', true)) AS l (suffix, zh)
$$;
COMMENT ON FUNCTION haops_internal.report_section(integer, json, jsonb) IS
'the rows of a section in both languages, or why there are none';

CREATE OR REPLACE FUNCTION haops_internal.report_object_queries(statements json, OUT number integer, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 6
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT number, query FROM haops_internal.report_sections()
	WHERE number = ANY (haops_internal.report_object_sections()) AND NOT pg_is_in_recovery()
		AND (number NOT IN (95, 100) OR EXISTS (SELECT FROM haops_internal.report_planned(statements)))
$$;
COMMENT ON FUNCTION haops_internal.report_object_queries(json) IS
	'the queries of the sections that another database must provide';

CREATE OR REPLACE FUNCTION haops_internal.report_object_results(statements json,
	OUT number integer, OUT lines text, OUT error text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE ROWS 6
SET search_path = pg_catalog, pg_temp
SET max_parallel_workers_per_gather = 0
AS 'MODULE_PATHNAME', 'ha_api_report_object_results';
COMMENT ON FUNCTION haops_internal.report_object_results(json) IS 'the rows of those sections as JSON, or their errors';

CREATE OR REPLACE FUNCTION haops_internal.report_object_rows(statements json) RETURNS jsonb
LANGUAGE sql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(jsonb_object_agg(key, value), '{}')
	FROM haops_internal.report_object_results(coalesce(statements, '{}')),
		jsonb_each(haops_internal.report_section(number, lines::json, CASE
			WHEN pg_has_role('pg_read_all_stats', 'USAGE') THEN haops_internal.msg_cluster(error)
			ELSE haops_internal.msg('report.no_privilege') END))
$$;
COMMENT ON FUNCTION haops_internal.report_object_rows(json) IS
'the sections that this database provides for the report of another database';

GRANT EXECUTE ON FUNCTION haops_internal.report_section(integer, json, jsonb),
	haops_internal.report_object_queries(json), haops_internal.report_object_results(json),
	haops_internal.report_object_rows(json) TO pg_monitor, haops_operator;

-- A section that fails says why. Alerts, backups and drills are kept in pg_haops.database: that gives them to the
-- report of another one.
CREATE OR REPLACE FUNCTION haops_internal.report_rows(previous json, of_database text) RETURNS jsonb
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET intervalstyle = 'postgres'
SET datestyle = 'ISO'
SET quote_all_identifiers = off
SET jit = off
SET max_parallel_workers_per_gather = 0
SET lock_timeout = '1s'
AS $$
DECLARE
	own pg_catalog.text := (SELECT m.member FROM haops_internal.data_members() m WHERE m.this_server);
	home pg_catalog.text := coalesce(current_setting('pg_haops.database', true), current_database());
	kept constant integer[] := '{30,35,180,190}';
	of_history constant integer[] := '{60,62,64,72,82,84,86,88,92,93,118}';
	of_statement_history constant integer[] := '{92,93}';
	of_statements constant integer[] := '{90,95,100}';
	scope pg_catalog.text := coalesce(previous #>> '{request,scope}', 'one');
	period_from pg_catalog.timestamptz := previous #>> '{request,from}';
	period_to pg_catalog.timestamptz := coalesce((previous #>> '{request,to}')::timestamptz, clock_timestamp());
	history_from pg_catalog.timestamptz := coalesce(period_from, now() - interval '7 days');
	statements pg_catalog.json;
	section pg_catalog.record;
	found_rows pg_catalog.json;
	obstacle pg_catalog.jsonb;
	sections pg_catalog.jsonb := '{}';
BEGIN
	FOR section IN SELECT * FROM haops_internal.report_sections() s WHERE (s.each OR NOT pg_is_in_recovery())
		AND (of_database = current_database() OR s.number = ANY (kept))
	LOOP
		obstacle := NULL;
		BEGIN
			IF section.number = ANY (kept) AND home <> current_database() THEN
				obstacle := haops_internal.msg('report.other_database', home);
			ELSIF NOT pg_has_role('pg_read_all_stats', 'USAGE') THEN
				obstacle := haops_internal.msg('report.no_privilege');
			ELSIF section.query ~ 'settings_drift' AND EXISTS (TABLE haops_internal.settings_not_compared)
				AND NOT EXISTS (TABLE haops.settings_drift) THEN
				obstacle := (TABLE haops_internal.settings_not_compared LIMIT 1);
			ELSIF section.number = ANY (of_history)
				AND NOT EXISTS (SELECT FROM pg_settings WHERE name = 'pg_haops.state_directory') THEN
				obstacle := haops_internal.msg('report.no_history');
			ELSIF section.number = ANY (of_statement_history)
				AND NOT EXISTS (SELECT FROM pg_settings WHERE name = 'pg_stat_statements.max') THEN
				obstacle := haops_internal.msg('report.statements_not_loaded');
			ELSIF section.number = ANY (of_statements) THEN
				statements := coalesce(statements,
					haops_internal.report_statements(history_from, period_to, period_from IS NULL,
						CASE WHEN scope <> 'all' THEN of_database ELSE previous #>> '{request,only}' END));
				obstacle := haops_internal.report_statements_obstacle(statements, period_from IS NULL);
			END IF;
			IF obstacle IS NULL THEN
				EXECUTE format('SELECT coalesce(json_agg(r), ''[]'') FROM (SELECT * FROM (%s) q LIMIT 200) r',
					section.query)
				INTO found_rows USING coalesce((previous ->> 'time')::timestamptz, now() - interval '7 days'),
					previous -> 'free' -> own,
					CASE WHEN scope <> 'all' THEN of_database ELSE previous #>> '{request,only}' END,
					coalesce(period_from, coalesce(previous ->> 'unread_since', previous ->> 'time')::timestamptz,
						history_from), period_to, history_from, statements, period_from, previous -> 'sections';
			END IF;
		EXCEPTION WHEN OTHERS THEN
			obstacle := haops_internal.msg_cluster(left(SQLERRM, 300));
		END;
		sections := sections || haops_internal.report_section(section.number, found_rows, obstacle);
	END LOOP;
	RETURN sections || jsonb_strip_nulls(jsonb_build_object('statements',
		CASE scope WHEN 'all' THEN haops_internal.readable(statements::text) END));
END
$$;
COMMENT ON FUNCTION haops_internal.report_rows(json, text) IS 'the sections that this database provides for a report';

-- The owner of a database without the extension may have a schema haops. Then this transaction fails at once.
CREATE OR REPLACE FUNCTION haops_internal.with_extension(fix text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN starts_with(fix, 'SELECT * FROM haops.')
		AND NOT EXISTS (SELECT FROM pg_extension WHERE extname = 'pg_haops')
		THEN 'BEGIN; CREATE EXTENSION pg_haops; ' || fix || '; ROLLBACK' ELSE fix END
$$;
COMMENT ON FUNCTION haops_internal.with_extension(text) IS 'the statement, so that it also works without the extension';
GRANT EXECUTE ON FUNCTION haops_internal.with_extension(text) TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.report_part(previous json) RETURNS json
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET intervalstyle = 'postgres'
SET datestyle = 'ISO'
SET quote_all_identifiers = off
SET jit = off
SET lock_timeout = '1s'
AS $$
	SELECT json_build_object('member', (SELECT m.member FROM haops_internal.data_members() m WHERE m.this_server),
		'leads', NOT pg_is_in_recovery(), 'sections', r.sections,
		'free', (SELECT json_object_agg(d.path, d.free_bytes) FROM haops.disk_space d),
		'findings', (SELECT haops_internal.readable(coalesce(json_agg(i), '[]')::text)::json FROM (
			SELECT "check", severity, object, concat_ws('; ', finding, haops_internal.format_message(hints)) AS finding,
				why, CASE WHEN whole THEN haops_internal.with_extension(fix) END AS fix,
				undo, messages ->> 'about' AS about,
				CASE WHEN object IS NULL THEN findings END AS more,
				CASE WHEN octet_length((messages - '{fix,undo}'::text[])::text) < 8000 -- only the English text is cut
				THEN haops_internal.report_format(json_build_array(json_build_object('object', messages -> 'object',
					'finding', haops_internal.msg_join('; ', CASE messages #>> '{finding, 0}'
						WHEN 'check.failed' THEN haops_internal.msg('check.failed',
							haops_internal.msg_cluster(messages #>> '{finding, 1}'))
						ELSE messages -> 'finding' END, hints),
					'why', haops_internal.msg('why.' || "check"))), true) -> 0 END AS chinese
			FROM haops_internal.inspect_findings('20 s', '3 min', 20, ARRAY(
					SELECT "check" FROM haops_internal.report_object_checks()
					WHERE previous #>> '{request,scope}' = 'objects')),
				haops_internal.msg_join('; ', hint, CASE WHEN finding ~ '(?<!pg_)haops(_brief)?[.][a-z]'
					AND NOT EXISTS (SELECT FROM pg_extension WHERE extname = 'pg_haops')
					THEN haops_internal.msg('report.view_missing') END) AS hints,
				LATERAL (SELECT concat(fix, undo)) AS b (statements),
				LATERAL (SELECT haops_internal.from_utf8(convert_to(haops_internal.readable(statements),
					CASE getdatabaseencoding() WHEN 'SQL_ASCII' THEN 'SQL_ASCII' ELSE 'UTF8' END)) = statements)
					AS w (whole) -- with a question mark for a byte it would name something else
			WHERE (messages #>> '{finding, 0}' IN ('check.primary_only', 'check.standby_only')) IS NOT true
			UNION ALL
			SELECT 'disk_growth', 'warning', path, haops_internal.format_message(finding),
				haops_internal.format_message(why), NULL, NULL, NULL, NULL,
				haops_internal.report_format(json_build_array(json_build_object('finding', finding, 'why', why)),
					true) -> 0
			FROM haops_internal.msg('why.disk_space') AS why, (
				SELECT d ->> 'path', haops_internal.msg('disk.full_in', d ->> 'full_in_days')
				FROM jsonb_path_query((r.sections ->> '110')::jsonb, '$[*] ? (@.full_in_days <= 14)') d
				UNION ALL
				SELECT DISTINCT o.object, haops_internal.msg('disk.was_filling')
				FROM json_to_recordset(previous -> 'findings') AS o ("check" text, object text, members text)
				WHERE (SELECT m.member = ANY (string_to_array(o.members, ', ')) FROM haops_internal.data_members() m
						WHERE m.this_server) IS NOT false
					AND o."check" = 'disk_growth' AND now() - (previous ->> 'time')::timestamptz < '1 h'
					AND o.object IN (SELECT path FROM haops.disk_space)) AS g (path, finding)) i))
	FROM (SELECT CASE previous #>> '{request,scope}'
		WHEN 'objects' THEN haops_internal.report_object_rows(previous #> '{request,statements}')
		ELSE haops_internal.report_rows(previous, current_database()) END) AS r (sections)
$$;
COMMENT ON FUNCTION haops_internal.report_part(json) IS 'the figures and findings of this server';

GRANT EXECUTE ON FUNCTION haops_internal.report_alert(text, text), haops_internal.report_sections(),
	haops_internal.report_object_sections(), haops_internal.report_object_checks(),
	haops_internal.report_check_of(text), haops_internal.report_format(json, boolean),
	haops_internal.report_rows(json, text), haops_internal.report_part(json) TO pg_monitor, haops_operator;
-- report_merge.sql: makes one report in JSON of the members' parts (report_parts.sql).

-- What the leader finds in the data, its standbys find too: a finding is listed once, with the members that have it.
-- A finding is gone only when its check was made this time, on all members. The English name of its object is its
-- key in either language; in Chinese, `label` is shown instead.
CREATE OR REPLACE FUNCTION haops_internal.report_merge(parts json, previous json, zh boolean DEFAULT false) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
SET datestyle = 'ISO'
SET quote_all_identifiers = off
AS $$
	WITH part AS (
		SELECT p, n, p ->> 'member' AS member FROM json_array_elements(parts) WITH ORDINALITY AS e (p, n)),
	seen AS (
		SELECT part.member, part.n, (p ->> 'leads')::boolean AS leads, f.*,
			row_number() OVER (PARTITION BY part.n, "check", severity, object ORDER BY ordinality) AS nth,
			CASE WHEN "check" IN ('replication_lag', 'fence', 'disk_space', 'disk_growth', 'connections',
				 'checksum_failures',
				'recovery_conflicts', 'temporary_files', 'settings_pending') THEN finding END AS own -- of one server
		FROM part, LATERAL (SELECT jsonb_agg(line || jsonb_build_object('chinese', lines_zh -> (m::int - 1)) ORDER BY m)
				FROM CAST(p -> 'sections' ->> '35_zh' AS jsonb) AS lines_zh,
					jsonb_path_query((p -> 'sections' ->> '35')::jsonb, 'strict $[*]', silent => true)
					WITH ORDINALITY AS e (line, m)) AS kept (lines),
			ROWS FROM (jsonb_to_recordset((p -> 'findings')::jsonb || coalesce(lines, '[]')) AS ("check" text,
				severity text, object text, finding text, why text, fix text, undo text, about text, rule text,
				alert_database text, more bigint, chinese jsonb)) WITH ORDINALITY AS f),
	earlier AS (
		SELECT * FROM json_to_recordset(previous -> 'findings')
			AS ("check" text, object text, about text, members text, label text, database text)
		WHERE (database <> current_database()) IS NOT true),
	elsewhere AS (
		SELECT d ->> 'name' AS database, f ->> 'check' AS "check", f ->> 'severity' AS severity
		FROM part, json_array_elements(p -> 'databases') d, json_array_elements(d #> '{report,findings}') f),
	finding AS (
		SELECT DISTINCT ON ("check", severity, object, nth, own) "check", severity, object, finding, why,
			-- It is read hours later. And a member may have used an index since the last sample.
			CASE WHEN fix !~ '^SELECT pg_terminate_backend' AND ("check" <> 'unused_indexes'
				OR count(*) OVER (PARTITION BY "check", object) = (SELECT count(*) FROM part)) THEN fix END AS fix,
			undo, about, n, ordinality,
			jsonb_strip_nulls(jsonb_build_object('more', more) || CASE WHEN zh THEN jsonb_build_object(
				'label', chinese -> 'object', 'finding', chinese -> 'finding', 'why', chinese -> 'why')
				ELSE '{}' END) AS shown,
			string_agg(member, ', ') OVER (PARTITION BY "check", severity, object, nth, own ORDER BY n
				ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING) AS members,
			previous ->> 'time' IS NOT NULL AND bool_or(NOT EXISTS (SELECT FROM earlier o
				WHERE o."check" = seen."check" AND (o.object IS NULL -- that list was cut
					OR o.object = seen.object AND (o.about <> seen.about) IS NOT true
					AND (own IS NULL OR member = ANY (string_to_array(o.members, ', ')) IS NOT false))))
				OVER (PARTITION BY "check", severity, object, nth, own) AS new
		-- Of these a standby has other figures, or an older catalog.
		FROM seen WHERE severity <> 'not checked' AND (leads OR "check" NOT IN ('sequences', 'unindexed_foreign_keys',
				'redundant_indexes', 'invalid_indexes', 'table_bloat', 'index_bloat', 'no_primary_key',
				'constraints_not_valid', 'disabled_triggers')
			OR NOT EXISTS (SELECT FROM part WHERE (p ->> 'leads')::boolean))
			AND CASE WHEN "check" = 'alerts' THEN NOT EXISTS (SELECT FROM (
					SELECT current_database()::text AS database, s."check", s.severity FROM seen s WHERE s.leads
					UNION ALL TABLE elsewhere) s
				WHERE s."check" = haops_internal.report_check_of(seen.rule)
					AND (s.database = seen.alert_database OR s."check" NOT IN (
						SELECT c."check" FROM haops_internal.report_object_checks() c WHERE NOT sees_server))
					AND s.severity IN ('critical', seen.severity)) ELSE true END
		ORDER BY "check", severity, object, nth, own, leads DESC, n),
	section AS (
		SELECT s.*, part.member, part.n, coalesce(CASE WHEN zh THEN p -> 'sections' ->> (s.number || '_zh') END,
			p -> 'sections' ->> s.number::text)::json AS lines
		FROM haops_internal.report_sections() s JOIN part ON p -> 'sections' ->> s.number::text IS NOT NULL),
	unchecked AS (
		SELECT member, NULL AS name, coalesce(haops_internal.report_word(p ->> 'code', zh), p ->> 'error') AS message,
			NULL::integer AS section
		FROM part WHERE coalesce(p ->> 'code', p ->> 'error') IS NOT NULL
		UNION ALL
		SELECT NULL, NULL, haops_internal.report_word('report.no_leader', zh), NULL
		WHERE NOT EXISTS (SELECT FROM part WHERE (p ->> 'leads')::boolean)
		UNION ALL
		SELECT string_agg(member, ', '), "check", CASE WHEN zh AND chinese IS NOT NULL
			THEN concat_ws('：', chinese ->> 'object', chinese ->> 'finding') ELSE concat_ws(': ', object, finding) END,
				NULL
		FROM seen WHERE severity = 'not checked' GROUP BY 2, 3
		UNION ALL
		SELECT string_agg(member, ', '), haops_internal.report_word(title, zh), lines #>> '{}', number
		FROM section WHERE json_typeof(lines) = 'string' GROUP BY 2, 3, 4
		UNION ALL
		SELECT NULL, 'other_databases', haops_internal.format_message(haops_internal.msg('report.other_databases',
			left(haops_internal.readable(string_agg(datname, ', ' ORDER BY datname)), 1000)), zh), NULL
		FROM pg_database WHERE datallowconn AND datname NOT IN (current_database(), 'postgres', 'template1',
			coalesce(current_setting('pg_haops.database', true), ''), 'haops_bench')
			AND previous #>> '{request,scope}' IS DISTINCT FROM 'objects'
			AND NOT EXISTS (SELECT FROM part WHERE p -> 'databases' IS NOT NULL) HAVING count(*) > 0)
	SELECT json_build_object('cluster', current_setting('cluster_name'), 'database', current_database(),
		'time', CASE WHEN abs(extract(timezone FROM now())) <= 15 * 3600 THEN date_trunc('second', now())::text
			ELSE date_trunc('second', now() AT TIME ZONE 'UTC') || '+00' END, -- the next report must be able to read it
		'last_report', previous ->> 'time',
		'from', date_trunc('second', (previous #>> '{request,from}')::timestamptz)::text,
		'to', date_trunc('second', (previous #>> '{request,to}')::timestamptz)::text,
		'unread_since', (SELECT coalesce(previous ->> 'unread_since', previous ->> 'time', -- left to the next report
				to_char(now() AT TIME ZONE 'UTC' - interval '7 days', 'YYYY-MM-DD HH24:MI:SS+00'))
			FROM section WHERE number IN (20, 30) AND json_typeof(lines) = 'array'
			HAVING count(*) < 2 OR previous #>> '{request,from}' IS NOT NULL),
		'leader', (SELECT min(member) FROM part WHERE (p ->> 'leads')::boolean),
		'complete', NOT EXISTS (SELECT FROM unchecked WHERE name IS NULL OR section = 35 OR section IS NULL
			AND name <> 'client_authentication') AND EXISTS (SELECT FROM part
			WHERE (p ->> 'leads')::boolean),
		'findings', (SELECT coalesce(json_agg(to_jsonb(f) - '{n,ordinality,shown}'::text[] || shown
			ORDER BY array_position('{critical,warning,info}', severity), n, ordinality), '[]') FROM finding f),
		'gone', (SELECT coalesce(json_agg(json_build_object('name', o."check",
				'message', concat_ws(': ', coalesce(o.label, o.object),
					haops_internal.report_word(o.about, zh AND o."check" = 'activity')))), '[]')
			FROM (SELECT DISTINCT "check", object, CASE WHEN "check" <> 'alerts' THEN about END AS about,
				CASE WHEN zh THEN label END AS label FROM earlier) o
			WHERE NOT EXISTS (SELECT FROM finding f WHERE f."check" = o."check"
					AND (f.object = o.object AND (f.about <> o.about) IS NOT true OR f.object IS NULL))
				AND (o."check" NOT IN ('autovacuum', 'unused_indexes', 'checkpoints') -- its counters may be new
					OR pg_postmaster_start_time() < (previous ->> 'time')::timestamptz
					AND ((SELECT since FROM haops_internal.checkpoint_counters()) -- the crash of a backend, too
						> (previous ->> 'time')::timestamptz) IS NOT true
					AND (pg_stat_get_db_stat_reset_time((SELECT oid FROM pg_database
						WHERE datname = current_database())) > (previous ->> 'time')::timestamptz) IS NOT true
					AND previous ->> 'leader' IN (SELECT member FROM part WHERE (p ->> 'leads')::boolean))
				AND NOT EXISTS (SELECT FROM pg_class c WHERE o."check" = 'unused_indexes' AND c.relkind IN ('i', 'I')
					AND format('%s.%I', c.relnamespace::regnamespace, c.relname) = o.object) -- it may be watched anew
				AND CASE o."check" WHEN 'unindexed_foreign_keys' THEN (o.object, coalesce(o.about, '')) NOT IN (
						SELECT format('%I.%I', schema, "table"), quote_ident("constraint") -- it may be small for now
						FROM haops.unindexed_foreign_keys)
					WHEN 'statistics_lost' THEN o.object NOT IN (SELECT oid::regclass::text FROM pg_class
						WHERE relkind = 'r' AND reltuples < 0) -- it is not sampled while somebody writes
					WHEN 'autovacuum' THEN o.object NOT IN (SELECT format('%I.%I', schema, "table")
						FROM haops.autovacuum_queue WHERE pid IS NOT NULL) -- that VACUUM may yet be canceled
					WHEN 'replication_lag' THEN o.object = 'this server' -- one that has left is no less behind
						OR o.object IN (SELECT haops_internal.format_message(haops_internal.msg('object.standby',
							standby))
							FROM haops.replication_lag) ELSE true END
				AND NOT EXISTS (SELECT FROM seen s WHERE o."check" = 'alerts' AND s.object = o.object)
				AND o."check" NOT IN ('checksum_failures', 'discarded') -- to forget them mends nothing
				AND o.object IS NOT NULL AND NOT EXISTS (SELECT FROM unchecked u WHERE coalesce(u.name,
					o."check") = o."check" OR u.section = 35 AND o."check" IN ('alerts', 'backups'))),
		'sections', (SELECT json_agg(s ORDER BY number) FROM (
			SELECT number, haops_internal.report_word(title, false) AS title,
				CASE WHEN getdatabaseencoding() IN ('UTF8', 'SQL_ASCII')
					THEN haops_internal.report_word(title, true) END AS title_zh,
				coalesce(json_agg(CASE WHEN each
				THEN ('{"member":' || to_json(member) || ',' || substr(line::text, 2))::json ELSE line END ORDER BY n,
					m)
				FILTER (WHERE line IS NOT NULL), '[]') AS rows
			FROM (SELECT * FROM section WHERE json_typeof(lines) = 'array' AND number <> 35) a
			LEFT JOIN LATERAL json_array_elements(lines) WITH ORDINALITY AS e (line, m) ON true GROUP BY 1, 2, 3) s),
		'not_checked', (SELECT coalesce(json_agg(u), '[]') FROM (SELECT member, name, message FROM unchecked UNION ALL
			SELECT DISTINCT NULL, "check", haops_internal.report_word('report.list_cut', zh)
			FROM (SELECT "check", object FROM finding UNION ALL SELECT "check", object FROM earlier) c
			WHERE object IS NULL AND previous ->> 'time' IS NOT NULL) u),
		'free', (SELECT json_object_agg(member, p -> 'free') FROM part))
$$;
COMMENT ON FUNCTION haops_internal.report_merge(json, json, boolean) IS 'the report as JSON';
GRANT EXECUTE ON FUNCTION haops_internal.report_merge(json, json, boolean) TO pg_monitor, haops_operator;
-- report_databases.sql: adds the other databases to the report of the main one.
--
-- Only a database itself can tell whether a finding is gone, so each one runs report_merge() on its own objects. The
-- program lists them as "databases" in one part: each with its "name", and its "report" or the "code" of a message.

CREATE OR REPLACE FUNCTION haops_internal.report_supplies(database oid, argument json, OUT function text, OUT rows jsonb)
RETURNS SETOF record
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE ROWS 4
SET search_path = pg_catalog, pg_temp
AS $$
	WITH planned AS (
		SELECT s ->> 'queryid' AS queryid FROM json_array_elements(argument #> '{request,statements,planned}') s
		WHERE (s ->> 'datid')::oid = database)
	SELECT 'data_members', jsonb_agg(m) FROM haops_internal.data_members() m
	UNION ALL
	SELECT 'checkpoint_counters', jsonb_agg(c) FROM haops_internal.checkpoint_counters() c
	UNION ALL
	SELECT 'statement_counters', coalesce(jsonb_agg(jsonb_build_object('counters', counters)), '[]')
	FROM haops_internal.statement_counters(true)
	WHERE EXISTS (TABLE planned) AND counters ->> 'queryid' IN (TABLE planned)
	UNION ALL
	SELECT 'index_history', jsonb_build_array(jsonb_build_object('history', haops_internal.index_history_of(database)))
$$;
COMMENT ON FUNCTION haops_internal.report_supplies(oid, json) IS
'the results of functions that a step needs, and that cannot run in a database without the extension';

CREATE OR REPLACE FUNCTION haops_internal.report_in(database oid, step text, argument json) RETURNS json
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_report_in';
COMMENT ON FUNCTION haops_internal.report_in(oid, text, json) IS
'report_part() or report_merge() in another database of this server, which needs no extension';
GRANT EXECUTE ON FUNCTION haops_internal.report_supplies(oid, json), haops_internal.report_in(oid, text, json)
	TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.report_add_databases(parts json, main json, zh boolean) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH other AS (
		SELECT d ->> 'name' AS name, d -> 'report' AS report, d ->> 'code' AS code, n
		FROM json_array_elements(parts) p, json_array_elements(p -> 'databases') WITH ORDINALITY AS e (d, n)),
	covered AS (		-- "only": the main database speaks for the server, but was not asked for
		SELECT main ->> 'database' AS name, main AS report, 0 AS n,
			NOT EXISTS (SELECT FROM json_array_elements(parts) p WHERE p -> 'only' IS NOT NULL) AS wanted
		UNION ALL SELECT name, report, n, true FROM other WHERE report IS NOT NULL),
	item AS (
		SELECT list, line, n, m, sees_server,
			CASE WHEN n > 0 OR NOT sees_server THEN name END AS database
		FROM covered CROSS JOIN unnest('{findings,gone,not_checked}'::text[]) AS list
		CROSS JOIN json_array_elements(report -> list) WITH ORDINALITY AS e (line, m)
		LEFT JOIN haops_internal.report_object_checks() c ON c."check" = coalesce(line ->> 'check', line ->> 'name')
		WHERE wanted OR sees_server IS NOT false),
	finding AS (
		SELECT line::jsonb || jsonb_build_object('database', database) AS line, n, m FROM item
		WHERE list = 'findings' AND NOT (n > 0 AND sees_server AND (line ->> 'check', line ->> 'object') IN (
			SELECT f ->> 'check', f ->> 'object' FROM json_array_elements(main -> 'findings') f)) IS true),
	unchecked AS (
		SELECT line ->> 'member' AS member, line ->> 'name' AS name, line ->> 'message' AS message,
			string_agg(database, ', ' ORDER BY n) FILTER (WHERE line ->> 'name' IS NOT NULL) AS database
		FROM item WHERE list = 'not_checked' GROUP BY 1, 2, 3
		UNION ALL
		SELECT NULL, 'other_databases', haops_internal.format_message(haops_internal.msg(code), zh),
			string_agg(name, ', ' ORDER BY n)
		FROM other WHERE code IS NOT NULL GROUP BY code),
	-- Where a table is cut, each database keeps its first rows.
	given_row AS (
		SELECT s.number, s.title, s.title_zh, n, m, row_number() OVER (PARTITION BY s.number ORDER BY m, n) AS place,
			CASE WHEN s.number = ANY (haops_internal.report_object_sections())
				THEN ('{"database":' || to_json(name) || ',' || substr(line::text, 2))::json ELSE line END AS line
		FROM covered CROSS JOIN json_to_recordset((report ->> 'sections')::json)
			AS s (number integer, title text, title_zh text, rows json)
		LEFT JOIN json_array_elements(s.rows) WITH ORDINALITY AS e (line, m)
			ON wanted OR s.number <> ALL (haops_internal.report_object_sections())),
	-- The largest tables of all databases make one ranking, with shares of one total.
	sized AS (
		SELECT *, pg_size_bytes(line ->> 'size') AS bytes,
			pg_size_bytes(line ->> 'size') / nullif((line ->> 'share')::numeric, 0) AS of_database
		FROM given_row WHERE number = 120),
	section_row AS (
		SELECT * FROM given_row WHERE number <> 120
		UNION ALL
		SELECT number, title, title_zh, 0, rank, rank, (SELECT json_object_agg(key, CASE key WHEN 'share' THEN to_json(
				bytes / (SELECT sum(of_database) FROM sized WHERE m = 1)) ELSE value END) FROM json_each(line))
		FROM (SELECT *, row_number() OVER (ORDER BY bytes DESC NULLS LAST, n, m) AS rank FROM sized) AS s
		WHERE rank <= 200),
	replaced (key, value) AS (
		SELECT 'databases', json_agg(name ORDER BY n) FROM covered WHERE wanted
		UNION ALL
		SELECT 'complete', to_json(bool_and((report ->> 'complete')::boolean)
			AND NOT EXISTS (SELECT FROM other WHERE code IS NOT NULL)) FROM covered
		UNION ALL
		SELECT 'findings', json_agg(line ORDER BY array_position('{critical,warning,info}', line ->> 'severity'), n, m)
		FROM finding
		UNION ALL
		SELECT 'gone', json_agg(json_build_object('name', line -> 'name', 'message', line -> 'message',
			'database', database) ORDER BY n, m) FROM item WHERE list = 'gone'
		UNION ALL
		SELECT 'not_checked', json_agg(u ORDER BY name NULLS FIRST, member, message) FROM unchecked u
		UNION ALL
		SELECT 'sections', json_agg(s ORDER BY number) FROM (
			SELECT number, title, max(title_zh) AS title_zh, coalesce(json_agg(line ORDER BY n, m)
				FILTER (WHERE line IS NOT NULL AND (n = 0 OR place <= 200)), '[]') AS rows
			FROM section_row GROUP BY 1, 2) s)
	SELECT CASE WHEN NOT EXISTS (SELECT FROM json_array_elements(parts) p WHERE p -> 'databases' IS NOT NULL) THEN main
		ELSE (SELECT json_object_agg(key, coalesce(value, '[]')) FROM (
			SELECT * FROM json_each(main) WHERE key NOT IN (SELECT key FROM replaced)
			UNION ALL TABLE replaced) AS r) END
$$;
COMMENT ON FUNCTION haops_internal.report_add_databases(json, json, boolean) IS 'the report of all databases as JSON';
GRANT EXECUTE ON FUNCTION haops_internal.report_add_databases(json, json, boolean) TO pg_monitor, haops_operator;
-- report_figures.sql: words and figures as people read them. The JSON report has the raw values.

CREATE OR REPLACE FUNCTION haops_internal.report_text(words text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT CASE WHEN html THEN e ELSE regexp_replace(translate(e, E'\n\r', '  '), '([\\`*_\[\]|#!~])', '\\\1', 'g') END
	FROM replace(replace(replace(regexp_replace(coalesce(words, ''), E'[\x01-\x08\x0b-\x1f\x7f]', '?', 'g'),
		'&', '&amp;'), '<', '&lt;'), '>', '&gt;') e
$$;
COMMENT ON FUNCTION haops_internal.report_text(text, boolean) IS 'escapes a text for HTML or Markdown';

CREATE OR REPLACE FUNCTION haops_internal.report_word(word text, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.format_message(haops_internal.msg(word), zh)
$$;
COMMENT ON FUNCTION haops_internal.report_word(text, boolean) IS 'the text of a message without arguments';

CREATE OR REPLACE FUNCTION haops_internal.report_word_if_any(code text, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT nullif(haops_internal.format_message(haops_internal.msg(code), zh), code)
$$;
COMMENT ON FUNCTION haops_internal.report_word_if_any(text, boolean) IS 'the same; NULL if the catalog lacks the code';

-- The functions that run for each cell are in PL/pgSQL, which plans them once in a session.
CREATE OR REPLACE FUNCTION haops_internal.report_number(number numeric) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN CASE WHEN abs(number) >= 99.95 THEN to_char(number, 'FM9,999,999,999,999,999,999,999')
		ELSE trim_scale(round(number,
			CASE WHEN abs(number) >= 10 THEN 1 WHEN abs(number) >= 0.1 THEN 2 ELSE 3 END))::text
		END;
END
$$;
COMMENT ON FUNCTION haops_internal.report_number(numeric) IS 'a number with thousands separators and a short fraction';

CREATE OR REPLACE FUNCTION haops_internal.report_duration(ms numeric) RETURNS jsonb
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	s constant bigint := round(ms / 1000);
BEGIN
	RETURN CASE WHEN ms < 999.5 AND ms <> 0 THEN haops_internal.msg('unit.ms', haops_internal.report_number(ms))
		WHEN s < 60 THEN haops_internal.msg('unit.seconds', haops_internal.report_number(round(ms / 1000, 1)))
		WHEN s < 3600 THEN haops_internal.msg_join(' ', haops_internal.msg('unit.minutes', s / 60),
			haops_internal.msg('unit.seconds', nullif(s % 60, 0)))
		WHEN s < 86400 THEN haops_internal.msg_join(' ', haops_internal.msg('unit.hours', s / 3600),
			haops_internal.msg('unit.minutes', nullif(s / 60 % 60, 0)))
		ELSE haops_internal.msg_join(' ', haops_internal.msg('unit.days', haops_internal.report_number(s / 86400)),
			haops_internal.msg('unit.hours', nullif(s / 3600 % 24, 0))) END;
END
$$;
COMMENT ON FUNCTION haops_internal.report_duration(numeric) IS 'milliseconds as a message, in at most two units';

CREATE OR REPLACE FUNCTION haops_internal.report_size(bytes numeric) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	power constant integer := least(floor(log(1024, greatest(abs(bytes), 1))), 5);
	amount constant pg_catalog.numeric := bytes / 1024.0 ^ power;
BEGIN
	RETURN haops_internal.report_number(round(amount, (abs(amount) < 10)::integer)) || ' '
		|| ('{B,kB,MB,GB,TB,PB}'::text[])[power + 1];
END
$$;
COMMENT ON FUNCTION haops_internal.report_size(numeric) IS 'bytes with a unit';

-- Released sections have their sizes and durations as PostgreSQL writes them.
CREATE OR REPLACE FUNCTION haops_internal.report_figure(name text, value json, zh boolean) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	words constant pg_catalog.text := value #>> '{}';
BEGIN
	IF json_typeof(value) = 'number' AND name <> 'pid' THEN
		RETURN CASE WHEN name = 'share' THEN haops_internal.report_number(round(100 * words::numeric, 1)) || ' %'
			WHEN name ~ '(^|_)bytes(_|$)' THEN haops_internal.report_size(words::numeric)
			WHEN name ~ '_ms(_|$)' OR name = 'seconds' THEN haops_internal.format_message(
				haops_internal.report_duration(words::numeric * CASE name WHEN 'seconds' THEN 1000 ELSE 1 END), zh)
			ELSE haops_internal.report_number(words::numeric) END;
	ELSIF name = 'duration' THEN
		RETURN haops_internal.format_message(
			haops_internal.report_duration(1000 * extract(epoch FROM words::interval)), zh);
	ELSIF name IN ('size', 'free', 'lag', 'reclaimable') AND words ~ '^[0-9]+ (bytes|[kMGTP]B)$' THEN
		RETURN haops_internal.report_size(pg_size_bytes(words));
	ELSIF name IN ('member', 'members') AND words = 'this server' THEN
		RETURN haops_internal.report_word(words, zh);
	END IF;
	RETURN words;
END
$$;
COMMENT ON FUNCTION haops_internal.report_figure(text, json, boolean) IS 'a value, formatted by the name of its column';

-- The findings of other checks also have process IDs, statements or options, which must stay as they are.
CREATE OR REPLACE FUNCTION haops_internal.report_finding("check" text, finding text) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN "check" IN ('sequences', 'unindexed_foreign_keys', 'autovacuum', 'activity', 'table_bloat',
			'index_bloat', 'redundant_indexes', 'unused_indexes', 'recovery_conflicts', 'fence')
		THEN regexp_replace(finding, '(?<=(?:^|[ (]|：|（)[0-9]+)(?=(?:[0-9]{3})+(?![0-9A-Za-z_"-]))', ',', 'g')
		ELSE finding END
$$;
COMMENT ON FUNCTION haops_internal.report_finding(text, text) IS 'the text of a finding with thousands separators';

GRANT EXECUTE ON FUNCTION haops_internal.report_text(text, boolean), haops_internal.report_word(text, boolean),
	haops_internal.report_word_if_any(text, boolean), haops_internal.report_number(numeric),
	haops_internal.report_duration(numeric), haops_internal.report_size(numeric),
	haops_internal.report_figure(text, json, boolean), haops_internal.report_finding(text, text)
	TO pg_monitor, haops_operator;
-- report_summary.sql: says in a few sentences what hurt most. It reads only the report, so each sentence has a section
-- that backs it. Each kind of harm has a function that returns its sentences, the worst first, without full stops.

CREATE OR REPLACE FUNCTION haops_internal.report_lines(report json, section integer) RETURNS json
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT rows FROM json_to_recordset((report ->> 'sections')::json) AS s (number integer, rows json)
	WHERE number = section
$$;
COMMENT ON FUNCTION haops_internal.report_lines(json, integer) IS 'the rows of a section; NULL: it was not checked';

-- Outside a cluster there are no events, and a gap in the history is the only trace of an outage.
CREATE OR REPLACE FUNCTION haops_internal.report_outages(report json, zh boolean,
	OUT section integer, OUT severity text, OUT message jsonb, OUT statement text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 3
SET search_path = pg_catalog, pg_temp
AS $$
	WITH event AS (
		SELECT * FROM json_to_recordset(haops_internal.report_lines(report, 20))
			AS e ("time" text, member text, message text, outage_ms numeric, code text, level text)
		WHERE level IS NOT NULL)
	(SELECT 35, 'critical', haops_internal.msg('summary.no_writes'), NULL
		FROM json_array_elements(report -> 'findings') f
		WHERE f ->> 'check' = 'cluster_writes' AND f ->> 'severity' = 'critical' LIMIT 1)
	UNION ALL
	(SELECT 20, level, haops_internal.msg_join('. ', CASE WHEN code IN ('failover', 'reopened', 'fenced')
				THEN haops_internal.msg('summary.' || code, member, "time")
				ELSE haops_internal.msg('summary.event', member, "time", message) END,
			haops_internal.msg('summary.outage', haops_internal.report_duration(outage_ms))), NULL
		FROM event ORDER BY level <> 'critical', outage_ms DESC NULLS LAST, "time" DESC LIMIT 2)
	UNION ALL
	SELECT 20, 'warning', haops_internal.msg('summary.more_events', count(*)), NULL FROM event HAVING count(*) > 2
	UNION ALL
	(SELECT 82, level, haops_internal.msg('summary.gap', haops_internal.report_figure('member', to_json(member), zh),
			haops_internal.report_duration(1000 * extract(epoch FROM duration)), "time"), NULL
		FROM json_to_recordset(haops_internal.report_lines(report, 82))
			AS g (member text, "time" text, duration interval, level text)
		WHERE level IS NOT NULL AND duration >= '1 min' AND NOT EXISTS (TABLE event) ORDER BY duration DESC LIMIT 1)
$$;
COMMENT ON FUNCTION haops_internal.report_outages(json, boolean) IS 'sentences on outages and failovers';

-- An alert whose subject has a sentence of its own is only counted. `told` has the sections of those sentences.
CREATE OR REPLACE FUNCTION haops_internal.report_alerts(report json, told integer[],
	OUT section integer, OUT severity text, OUT message jsonb, OUT statement text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 3
SET search_path = pg_catalog, pg_temp
AS $$
	WITH rule AS (
		SELECT DISTINCT ON (rule) *, count(*) OVER (PARTITION BY rule) AS times
		FROM json_to_recordset(haops_internal.report_lines(report, 30))
			AS a ("time" text, message text, duration interval, rule text, level text)
		WHERE level IS DISTINCT FROM 'info' ORDER BY rule, level <> 'critical', duration DESC),
	named AS (
		SELECT * FROM rule
		WHERE (CASE rule WHEN 'statement_regression' THEN 92 WHEN 'error_burst' THEN 88 WHEN 'deadlocks' THEN 88
				WHEN 'lock_wait' THEN 86 END = ANY (told)) IS NOT true
			AND NOT EXISTS (SELECT FROM json_array_elements(report -> 'findings') f
				WHERE f ->> 'severity' = 'critical' AND f ->> 'check' = haops_internal.report_check_of(rule))
		ORDER BY level <> 'critical', duration DESC LIMIT 2)
	SELECT 30, coalesce(level, 'warning'), haops_internal.msg_join('. ', haops_internal.msg('summary.alert', "time",
			haops_internal.report_duration(1000 * extract(epoch FROM duration)), rtrim(message, '.')),
		haops_internal.msg('summary.same_rule', nullif(times, 1))), NULL
	FROM named
	UNION ALL
	SELECT 30, coalesce(min(level), 'warning'),
		CASE sum(times) WHEN 1 THEN haops_internal.msg('summary.one_alert', min(rule))
		ELSE haops_internal.msg('summary.alerts', sum(times), haops_internal.msg_join(', ',
			VARIADIC (array_agg(rule ORDER BY level <> 'critical', times DESC, rule))[:6]
				|| CASE WHEN count(*) > 6 THEN ARRAY['...'] END)) END, NULL
	FROM rule HAVING count(*) > (SELECT count(*) FROM named)
$$;
COMMENT ON FUNCTION haops_internal.report_alerts(json, integer[]) IS 'sentences on the alerts that fired';

-- Every server has a few errors, waits and growing tables. Lost time counts from a second, and from a minute in a week.
CREATE OR REPLACE FUNCTION haops_internal.report_troubles(report json,
	OUT section integer, OUT severity text, OUT message jsonb, OUT statement text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 6
SET search_path = pg_catalog, pg_temp
AS $$
	WITH total AS (
		SELECT *, greatest(1000, recorded_ms / 10000) AS notable_ms
		FROM json_to_record(coalesce(haops_internal.report_lines(report, 64) -> 0, '{}'))
			AS t (recorded_ms numeric, errors numeric, deadlocks numeric, waited_ms numeric)),
	error AS (
		SELECT * FROM json_to_recordset(haops_internal.report_lines(report, 88))
			AS e (errors numeric, sqlstate text, message text, statement text))
	(SELECT 92, 'warning', haops_internal.msg_join('. ', haops_internal.msg('summary.slower', database,
				haops_internal.report_number(round(ratio, (ratio < 10)::integer)),
				haops_internal.report_duration(mean_ms),
				haops_internal.report_duration(mean_ms_before), haops_internal.report_duration(added_ms)),
			(SELECT coalesce(haops_internal.msg('summary.after_ddl', haops_internal.abridge(p.ddl, 80)),
					haops_internal.msg('summary.new_plan', p."time"))
				FROM json_to_recordset(haops_internal.report_lines(report, 93))
						AS p (database text, queryid text, "time" text, ddl text),
					abs(extract(epoch FROM p."time"::timestamptz - s."time")) AS apart_s
				WHERE (p.database, p.queryid) = (s.database, s.queryid) AND (apart_s < 3600) IS NOT false
				ORDER BY apart_s, p."time" LIMIT 1)), statement
		FROM total, json_to_recordset(haops_internal.report_lines(report, 92)) AS s (statement text, database text,
				mean_ms numeric, mean_ms_before numeric, added_ms numeric, "time" timestamptz, queryid text),
			LATERAL (SELECT mean_ms / greatest(mean_ms_before, 0.001)) AS r (ratio)
		WHERE added_ms >= notable_ms ORDER BY added_ms DESC LIMIT 2)
	UNION ALL
	SELECT 88, 'warning', haops_internal.msg_join('. ',
			haops_internal.msg('summary.errors', haops_internal.report_number(t.errors)),
			haops_internal.msg('summary.top_error', haops_internal.report_number(e.errors),
				e.message || ' (' || sqlstate || ')')), statement
	FROM total t, (TABLE error ORDER BY sqlstate IS NULL, errors DESC LIMIT 1) e WHERE t.errors >= 10
	UNION ALL
	SELECT 88, 'warning',
		haops_internal.msg(CASE deadlocks WHEN 1 THEN 'summary.one_deadlock' ELSE 'summary.deadlocks' END,
		haops_internal.report_number(deadlocks)), statement
	FROM total, (SELECT statement FROM error WHERE sqlstate = '40P01' ORDER BY errors DESC LIMIT 1) e
	WHERE deadlocks > 0
	UNION ALL
	SELECT 86, 'warning', haops_internal.msg_join('. ',
			haops_internal.msg('summary.locks', haops_internal.report_duration(waited_ms)),
			coalesce(haops_internal.msg('summary.blocker', l ->> 'application', l ->> 'time', l ->> 'object'),
				haops_internal.msg('summary.unnamed_blocker', l ->> 'time', l ->> 'object'))), NULL
	FROM total, json_extract_path(haops_internal.report_lines(report, 86), '0') AS l
	WHERE l IS NOT NULL AND waited_ms >= notable_ms
	UNION ALL
	(SELECT 118, 'info', haops_internal.msg('summary.growth', name, database, haops_internal.report_size(growth_bytes),
			haops_internal.report_size(bytes)), NULL
		FROM json_to_recordset(haops_internal.report_lines(report, 118))
			AS g (database text, name text, growth_bytes numeric, bytes numeric)
		WHERE growth_bytes >= 2 ^ 30 OR growth_bytes >= 10 * 2 ^ 20 AND growth_bytes >= bytes / 5
		ORDER BY growth_bytes DESC LIMIT 1)
$$;
COMMENT ON FUNCTION haops_internal.report_troubles(json) IS
'sentences on slower statements, errors, lock waits and growth';

-- A finding continues with advice after its first semicolon.
CREATE OR REPLACE FUNCTION haops_internal.report_dangers(report json, zh boolean,
	OUT section integer, OUT severity text, OUT message jsonb, OUT statement text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 3
SET search_path = pg_catalog, pg_temp
AS $$
	WITH finding AS (
		SELECT * FROM json_to_recordset(report -> 'findings')
			AS f ("check" text, severity text, object text, label text, database text, finding text, more bigint)
		WHERE severity = 'critical'),
	untold AS (
		SELECT * FROM finding WHERE "check" <> 'cluster_writes'
			AND ("check" <> 'alerts' OR haops_internal.report_lines(report, 30) -> 0 IS NULL))
	(SELECT 35, severity, haops_internal.msg('summary.finding',
			haops_internal.msg_join(', ', haops_internal.msg('object.database', database), coalesce(label, object)),
			haops_internal.report_finding("check", split_part(finding, CASE WHEN zh THEN '；' ELSE '; ' END, 1))), NULL
		FROM untold WHERE object IS NOT NULL LIMIT 3)
	UNION ALL
	SELECT 35, 'critical', haops_internal.msg('summary.more_findings', sum(coalesce(more, 1))), NULL
	FROM finding HAVING (SELECT count(*) FROM untold) > 3
$$;
COMMENT ON FUNCTION haops_internal.report_dangers(json, boolean) IS 'sentences on the critical findings';

CREATE OR REPLACE FUNCTION haops_internal.report_whole(parts json, previous json, zh boolean) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH merged AS MATERIALIZED (
		SELECT haops_internal.report_add_databases(parts, haops_internal.report_merge(parts, previous, zh), zh)
			AS report),
	trouble AS (SELECT t.* FROM merged, haops_internal.report_troubles(report) WITH ORDINALITY t),
	sentence AS (
		SELECT 1 AS rank, s.* FROM merged, haops_internal.report_outages(report, zh) WITH ORDINALITY s
		UNION ALL
		SELECT 2, s.* FROM merged, haops_internal.report_alerts(report, ARRAY(SELECT section FROM trouble))
			WITH ORDINALITY s
		UNION ALL
		SELECT 3, * FROM trouble
		UNION ALL
		SELECT 4, s.* FROM merged, haops_internal.report_dangers(report, zh) WITH ORDINALITY s)
	SELECT json_object_agg(key, value) FROM (
		SELECT key, value FROM merged, json_each(report)
		UNION ALL
		SELECT 'summary', coalesce(json_agg(json_build_object('section', section, 'severity', severity,
			'message', haops_internal.format_message(message, zh) || haops_internal.report_word('report.full_stop', zh),
			'statement', haops_internal.abridge(statement, 160)) ORDER BY rank, ordinality), '[]')
		FROM sentence WHERE message IS NOT NULL) AS r
$$;
COMMENT ON FUNCTION haops_internal.report_whole(json, json, boolean) IS
'the report of all databases as JSON, with its summary';

GRANT EXECUTE ON FUNCTION haops_internal.report_lines(json, integer), haops_internal.report_outages(json, boolean),
	haops_internal.report_alerts(json, integer[]), haops_internal.report_troubles(json),
	haops_internal.report_dangers(json, boolean), haops_internal.report_whole(json, json, boolean)
	TO pg_monitor, haops_operator;
-- report_tables.sql: writes the rows of a section in HTML or Markdown.

CREATE OR REPLACE FUNCTION haops_internal.report_paragraph(words text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(CASE WHEN html THEN E'<p class="note">%s</p>\n' ELSE E'%s\n\n' END,
		haops_internal.report_text(words, html))
$$;
COMMENT ON FUNCTION haops_internal.report_paragraph(text, boolean) IS 'a remark above or below the rows of a section';

CREATE OR REPLACE FUNCTION haops_internal.report_heading(section integer, name text, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(haops_internal.report_word_if_any('column.' || section || '.' || name, zh),
		haops_internal.report_word_if_any('column.' || name, zh),
		haops_internal.report_word(replace(name, '_', ' '), zh))
$$;
COMMENT ON FUNCTION haops_internal.report_heading(integer, text, boolean) IS 'the plain name of a column';

-- The columns code and level are for the summary and the chart, and a disk's or a database's share says what is used.
CREATE OR REPLACE FUNCTION haops_internal.report_cells(section integer, lines json, html boolean, zh boolean,
	OUT line bigint, OUT place bigint, OUT name text, OUT heading text, OUT value json, OUT words text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	WITH cell AS MATERIALIZED (
		SELECT n, m, key, value
		FROM json_array_elements(lines) WITH ORDINALITY AS e (line, n),
			json_each(line) WITH ORDINALITY AS c (key, value, m)
		WHERE key NOT IN ('code', 'level') AND (section, key) NOT IN ((110, 'used'), (160, 'used'))),
	field AS MATERIALIZED (
		SELECT key, max(m) AS m,
			haops_internal.report_text(haops_internal.report_heading(section, key, zh), html) AS heading
		FROM cell GROUP BY key HAVING bool_or(json_typeof(value) <> 'null') OR key = 'statement')
	SELECT n, field.m, key, heading, value,
		nullif(haops_internal.report_text(haops_internal.report_figure(key, value, zh), html), '')
	FROM generate_series(1, json_array_length(lines)::bigint) AS n CROSS JOIN field LEFT JOIN cell USING (n, key)
$$;
COMMENT ON FUNCTION haops_internal.report_cells(integer, json, boolean, boolean) IS
'the formatted and escaped cells of the columns that have a value';

-- In HTML the details of a statement stand below it, which leaves room for the figures. On a phone each row of a wide
-- table is a block, and each cell shows its own heading.
CREATE OR REPLACE FUNCTION haops_internal.report_table(section integer, lines json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	WITH cell AS MATERIALIZED (
		SELECT *, html AND bool_or(name = 'statement') OVER ()
			AND name IN ('message', 'other_statement', 'fix', 'no_plan',
				'first_at', 'user', 'members', 'queryid') AS is_detail,
			CASE WHEN name IN ('statement', 'share') THEN name
				WHEN bool_or(json_typeof(value) = 'number') OVER w OR name IN ('duration', 'size', 'free', 'lag',
					'reclaimable', 'early', 'this_period', 'previous_period', 'change') THEN 'figure'
				WHEN max(length(words)) OVER w > 32 OR name = 'message' THEN 'long' ELSE 'short' END AS style
		FROM haops_internal.report_cells(section, lines, html, zh) WINDOW w AS (PARTITION BY name)),
	detail AS (
		SELECT line, string_agg(format(CASE WHEN name = 'message' THEN '<p>%2$s</p>'
				WHEN name = 'statement' THEN '<code>%2$s</code>'
				WHEN name IN ('other_statement', 'fix') THEN '<code><small>%1$s%3$s</small>%2$s</code>'
				ELSE '<small>%1$s%3$s%2$s</small> ' END, heading, words, CASE WHEN zh THEN '：' ELSE ': ' END), ''
			ORDER BY place) AS words
		FROM cell WHERE (is_detail OR name = 'statement') AND words IS NOT NULL GROUP BY line),
	body AS (
		SELECT line, string_agg(CASE WHEN NOT html THEN format(' %s |', c.words)
			ELSE format('<td class="%s" data-label="%s">%s</td>', style, replace(heading, '"', ''), CASE
				WHEN name = 'statement' THEN d.words
				WHEN name = 'share' AND c.words IS NOT NULL THEN format('<span><i style="width:%s%%"></i></span>%s',
					round(100 * least(greatest((value #>> '{}')::numeric, 0), 1)), c.words)
				ELSE c.words END) END, '' ORDER BY place, name) AS cells
		FROM cell c LEFT JOIN detail d USING (line) WHERE NOT is_detail GROUP BY line)
	SELECT format(CASE WHEN html
		THEN E'<div class="table%4$s"><table><thead><tr>%1$s</tr></thead>\n%3$s</table></div>\n'
			ELSE E'|%1$s\n|%2$s\n%3$s' END,
		string_agg(format(CASE WHEN html THEN '<th class="%s">%s</th>' ELSE ' %2$s |' END, style, heading), ''
			ORDER BY place, name),
		string_agg(CASE WHEN style IN ('figure', 'share') THEN '--:|' ELSE '---|' END, '' ORDER BY place, name),
		(SELECT string_agg(format(CASE WHEN html THEN E'<tr>%s</tr>\n' ELSE E'|%s\n' END, cells), '' ORDER BY line)
			FROM body),
		CASE WHEN section <> 64 AND (count(*) > 3 OR bool_or(style IN ('statement', 'long'))) THEN ' blocks' END)
	FROM cell WHERE line = 1 AND NOT is_detail
$$;
COMMENT ON FUNCTION haops_internal.report_table(integer, json, boolean, boolean) IS 'formats rows as a table';

-- A cell of Markdown has one line, so plans cannot be in a table. Where no_plan says why, plan only repeats that.
CREATE OR REPLACE FUNCTION haops_internal.report_plans(section integer, lines json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT string_agg(format(CASE WHEN html
			THEN E'<div class="plan"><code>%s</code><p class="soft">%s</p>%s%s</div>\n' ELSE E'> %s (%s)\n\n%s%s' END,
		statement, facts, CASE WHEN html THEN '<dl>' || changes || '</dl>' ELSE changes || E'\n' END, plans), ''
		ORDER BY plans IS NULL, line)
	FROM (SELECT line, min(words) FILTER (WHERE name = 'statement') AS statement,
			string_agg(CASE name WHEN 'time' THEN words ELSE heading || ' ' || words END,
				CASE WHEN zh THEN '，' ELSE ', ' END ORDER BY place)
					FILTER (WHERE name IN ('database', 'time', 'queryid'))
				AS facts,
			string_agg(format(CASE WHEN NOT html THEN E'- %s: %s\n' WHEN name = 'no_plan' THEN '<dt>%s</dt><dd>%s</dd>'
				ELSE '<dt>%s</dt><dd><code>%s</code></dd>' END, heading, words), '' ORDER BY place)
				FILTER (WHERE name IN ('old_steps', 'new_steps', 'ddl', 'fix', 'no_plan')) AS changes,
			string_agg(CASE WHEN html THEN format('<details%s><summary>%s</summary><pre>%s</pre></details>',
					CASE WHEN line <= 3 THEN ' open' END, heading, words)
				ELSE format(E'%s    %s\n\n', CASE WHEN section = 93 THEN heading || E':\n\n' END, replace(
					regexp_replace(value #>> '{}', E'[\x01-\x09\x0b-\x1f\x7f]', ' ', 'g'), E'\n', E'\n    ')) END, ''
				ORDER BY place) FILTER (WHERE name = 'plan_before'
					OR name = 'plan' AND lines -> (line::integer - 1) ->> 'no_plan' IS NULL) AS plans
		FROM haops_internal.report_cells(section, lines, html, zh) WHERE words IS NOT NULL GROUP BY line) p
$$;
COMMENT ON FUNCTION haops_internal.report_plans(integer, json, boolean, boolean) IS
'formats statements with their plans';

-- A sum is compared as a rate, because the two periods may have been recorded for different times.
CREATE OR REPLACE FUNCTION haops_internal.report_comparison(periods json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.report_paragraph(haops_internal.format_message(coalesce(haops_internal.msg('compare.with',
			periods #>> '{1,since}', periods #>> '{1,until}'), haops_internal.msg('compare.nothing')), zh), html)
		|| haops_internal.report_table(64, json_agg(json_build_object(
			'figure', haops_internal.report_word('compare.' || key, zh),
			'this_period', haops_internal.report_figure(key, value, zh),
			'previous_period', haops_internal.report_figure(key, periods -> 1 -> key, zh),
			'change', CASE WHEN key = 'recorded_ms' OR least(this, before) < 0 THEN NULL
				WHEN before = 0 AND this > 0 THEN haops_internal.report_word('new', zh)
				WHEN ratio >= 3 THEN haops_internal.format_message(haops_internal.msg('compare.times',
					haops_internal.report_number(round(ratio, (ratio < 10)::integer))), zh)
				ELSE CASE WHEN ratio >= 1.005 THEN '+' ELSE '' END || round(100 * ratio - 100) || ' %' END) ORDER BY n),
			html, zh)
	FROM json_each(periods -> 0) WITH ORDINALITY AS e (key, value, n),
		LATERAL (SELECT (value #>> '{}')::numeric, (periods -> 1 ->> key)::numeric
			WHERE json_typeof(value) = 'number' OFFSET 0) AS v (this, before),
		LATERAL (SELECT this / nullif(before, 0) * CASE WHEN key IN ('load', 'connections') THEN 1
			ELSE (periods #>> '{1,recorded_ms}')::numeric / (periods #>> '{0,recorded_ms}')::numeric END) AS r (ratio)
$$;
COMMENT ON FUNCTION haops_internal.report_comparison(json, boolean, boolean) IS
'formats the totals of a period beside those of the one before';

GRANT EXECUTE ON FUNCTION haops_internal.report_paragraph(text, boolean),
	haops_internal.report_heading(integer, text, boolean), haops_internal.report_cells(integer, json, boolean, boolean),
	haops_internal.report_table(integer, json, boolean, boolean),
	haops_internal.report_plans(integer, json, boolean, boolean),
	haops_internal.report_comparison(json, boolean, boolean) TO pg_monitor, haops_operator;
-- report_chart.sql: draws the rows of report_load().

-- The picture is stretched to the width of the page, so its labels are outside of it. A step is one unit wide.
CREATE OR REPLACE FUNCTION haops_internal.report_chart(points json, events json, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	WITH point AS (
		SELECT n - 1 AS x, p, (p ->> 'time')::timestamptz AS at, (p ->> 'step_ms')::numeric / 1000 AS step_s
		FROM json_array_elements(points) WITH ORDINALITY AS e (p, n)),
	band (plot, place, name) AS (VALUES (1, 1, 'running'), (1, 2, 'standby'), (1, 3, 'io'), (1, 4, 'lock'),
		(1, 5, 'other'), (2, 1, 'transactions_per_s')),
	bar AS (
		SELECT plot, place, name, x, height, sum(height) OVER (PARTITION BY plot, x ORDER BY place) AS top
		FROM point, band, CAST(p ->> name AS numeric) AS height),
	scale AS (SELECT plot, max(top) AS peak, greatest(max(top), 1) AS most FROM bar GROUP BY plot),
	shape AS (
		SELECT plot, place, format('<path class="band-%s" d="%s"/>', name, string_agg(format('M%s %sh1v%sh-1z', x,
			round(100 - 100 * top / most, 1), round(100 * height / most, 1)), '' ORDER BY x)) AS path
		FROM bar JOIN scale USING (plot) WHERE height > 0 GROUP BY plot, place, name),
	gap AS (
		SELECT '<path class="band-gap" d="' || string_agg(format('M%s 0h1v100h-1z', x), '' ORDER BY x) || '"/>' AS path
		FROM point WHERE (p ->> 'recorded')::numeric < 0.8),
	mark AS (
		SELECT '<path class="new-leader" d="' || string_agg(format('M%s 0v100', round(place, 1)), '') || '"/>' AS path
		FROM json_to_recordset(events) AS e ("time" timestamptz, code text), (TABLE point ORDER BY x LIMIT 1) first,
			LATERAL (SELECT extract(epoch FROM e."time" - first.at) / step_s) AS m (place)
		WHERE code IN ('failover', 'switchover') AND place BETWEEN 0 AND json_array_length(points)),
	axis AS (
		SELECT count(*) AS width, (SELECT string_agg(format('<span>%s</span>', to_char(since + part * length,
				CASE WHEN length < '1 hour' THEN 'HH24:MI:SS' ELSE 'MM-DD HH24:MI' END)), '' ORDER BY part)
			FROM unnest('{0, 0.25, 0.5, 0.75, 1}'::float8[]) AS part) AS labels
		FROM point, (SELECT min(at), make_interval(secs => sum(step_s)) FROM point) AS p (since, length)
		GROUP BY since, length),
	legend AS (
		SELECT string_agg(format('<span><i class="%s"></i>%s</span>', style, haops_internal.report_word(code, zh)), ''
			ORDER BY place) AS keys
		FROM (SELECT place, 'band-' || name, 'chart.' || name FROM band WHERE plot = 1
			UNION ALL SELECT 6, 'band-gap', 'gap.everything' FROM gap WHERE path IS NOT NULL
			UNION ALL SELECT 7, 'new-leader', 'chart.new_leader' FROM mark WHERE path IS NOT NULL)
				AS k (place, style, code))
	SELECT string_agg(format(E'<figure class="plot-%s"><figcaption>%s <small>%s</small></figcaption>'
			'<svg viewBox="0 0 %s 100" preserveAspectRatio="none" role="img" aria-label="%2$s">%5$s%6$s%7$s</svg>'
			'<p class="times">%8$s</p>%9$s</figure>\n', plot,
		haops_internal.report_word(CASE plot WHEN 1 THEN 'chart.sessions' ELSE 'chart.transactions' END, zh),
		haops_internal.format_message(haops_internal.msg('chart.peak', haops_internal.report_number(peak)), zh), width,
		gap.path, (SELECT string_agg(path, '' ORDER BY place) FROM shape WHERE shape.plot = scale.plot),
		mark.path, labels,
		CASE plot WHEN 1 THEN '<p class="bands">' || keys || '</p>' END), '' ORDER BY plot)
	FROM scale, gap, mark, axis, legend
$$;
COMMENT ON FUNCTION haops_internal.report_chart(json, json, boolean) IS
'the load as SVG, with its gaps and the changes of the leader';

-- The bars are ASCII, because the encoding of a database may have nothing else.
CREATE OR REPLACE FUNCTION haops_internal.report_text_chart(points json, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(E'| %s | %s | | %s |\n|---|--:|---|--:|\n%s', haops_internal.report_word('time', zh),
		haops_internal.report_word('chart.sessions', zh), haops_internal.report_word('chart.transactions', zh),
		string_agg(format(E'| %s | %s | %s | %s |\n', haops_internal.report_text(since, false),
			haops_internal.report_number(load), concat_ws(' ',
				'`' || nullif(repeat('=', ceil(20 * load / most)::integer), '') || '`',
				haops_internal.report_word(CASE WHEN load IS NULL THEN 'gap.everything'
					WHEN recorded < 0.8 THEN 'chart.partly' END, zh)),
			haops_internal.report_number(rate)), '' ORDER BY line))
	FROM (SELECT *, greatest(max(load) OVER (), 1) AS most FROM (
		SELECT (ordinality - 1) / ((json_array_length(points) + 13) / 14) AS line,
			(array_agg("time" ORDER BY ordinality))[1] AS since, min(recorded) AS recorded,
			avg(running + standby + io + lock + other) AS load, avg(transactions_per_s) AS rate
		FROM ROWS FROM (json_to_recordset(points) AS ("time" text, recorded numeric, running numeric, standby numeric,
			io numeric, lock numeric, other numeric, transactions_per_s numeric)) WITH ORDINALITY
		GROUP BY 1) l) s
$$;
COMMENT ON FUNCTION haops_internal.report_text_chart(json, boolean) IS 'the load as a Markdown table of up to 14 rows';

GRANT EXECUTE ON FUNCTION haops_internal.report_chart(json, json, boolean),
	haops_internal.report_text_chart(json, boolean) TO pg_monitor, haops_operator;
-- report.sql: writes the report as one document: finished markup, without scripts.
--
-- Every text passes report_text(). The document ends with a comment that holds what the next report compares with.

CREATE OR REPLACE FUNCTION haops_internal.report_findings(findings json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT string_agg(format(CASE WHEN html
			THEN E'<div class="finding"><b class="%1$s">%2$s</b> <b>%3$s</b> <small>%4$s</small><p>%5$s</p>'
				'<p class="soft">%6$s</p>%7$s</div>\n'
			WHEN zh THEN E'- **%2$s** %3$s（%4$s）：%5$s。%6$s%7$s\n'
			ELSE E'- **%2$s** %3$s (%4$s): %5$s. %6$s%7$s\n' END,
		CASE WHEN severity IN ('critical', 'warning') THEN severity ELSE 'info' END,
		haops_internal.report_text(haops_internal.report_word(severity, zh), html),
		haops_internal.report_text(coalesce(label, object), html),
		haops_internal.report_text(concat_ws(CASE WHEN zh THEN '，' ELSE ', ' END, "check",
			haops_internal.report_word('database', zh) || ' ' || database,
			haops_internal.report_word(members, zh AND members = 'this server'),
			CASE WHEN new THEN haops_internal.report_word('new', zh) END), html),
		haops_internal.report_text(haops_internal.report_finding("check", finding), html),
		haops_internal.report_text(why, html),
		(SELECT string_agg(format(CASE WHEN html THEN '<code>-- %s&#10;%s;</code>'
				ELSE E'\n\n  %s:\n\n      %s;' END, haops_internal.report_word(w, zh),
			CASE WHEN html THEN haops_internal.report_text(rtrim(s, ';'), true)
				ELSE replace(rtrim(s, ';'), E'\n', E'\n      ') END), '')
			FROM (VALUES ('fix', fix), ('undo', undo)) AS v (w, s) WHERE s IS NOT NULL AND fix IS NOT NULL
				AND (html OR concat(fix, undo) !~ '\r' AND concat(fix, undo) !~ '^[^"]*("[^"\n]*"[^"]*)*"[^"]*\n'))),
		'' ORDER BY ordinality)
	FROM ROWS FROM (json_to_recordset(findings) AS ("check" text, severity text, object text, finding text, why text,
		fix text, undo text, members text, new boolean, label text, database text)) WITH ORDINALITY AS f
$$;
COMMENT ON FUNCTION haops_internal.report_findings(json, boolean, boolean) IS
	'formats the findings, each with its reason, fix and undo';

CREATE OR REPLACE FUNCTION haops_internal.report_frame(title text, body text, zh boolean) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(E'<!doctype html>\n<html lang="%s" data-theme="light"><head><meta charset="utf-8">'
		'<meta name="viewport" content="width=device-width, initial-scale=1">'
		'<meta http-equiv="Content-Security-Policy" content="default-src ''none''; style-src ''unsafe-inline''">'
		'<title>%2$s</title><style>%4$s</style></head>\n<body><header><span class="name">%2$s</span></header>'
		'<main class="report">\n%3$s</main></body></html>\n', CASE WHEN zh THEN 'zh' ELSE 'en' END, title, body, $css$
/*
 * style.css: how the page looks.
 *
 * Ink on paper. Colour is kept for what a person must act on, and never speaks alone: each state has a shape of its own.
 * Blue is who leads; orange and red are what needs somebody. Distances are multiples of 4 px.
 */
:root {
	--paper: #f7f7f5;
	--panel: #ffffff;
	--line: #e7e7e3;
	--track: #ecece8;
	--ink: #17181a;
	--soft: #5d6168;
	--lead: #2b59d9;
	--good: #0a7a5c;
	--warn: #a65300;
	--bad: #c22e14;
	--bad-wash: #fff1ee;
	--a: #2b59d9;
	--b: #e09a00;
	--c: #c22e14;
	--d: #9aa0a8;
	--e: #8fbcf8;
	--shadow: 0 1px 2px rgb(0 0 0 / 4%);
	--text: Inter, system-ui, -apple-system, "Segoe UI", Roboto, "PingFang SC", "Hiragino Sans GB", "Microsoft YaHei",
		"Noto Sans SC", "Noto Sans CJK SC", sans-serif;
	--code: ui-monospace, "SF Mono", "Cascadia Mono", Menlo, Consolas, "DejaVu Sans Mono", monospace;
	color-scheme: light;
}
:root[data-theme="dark"] {
	--paper: #0d0e10;
	--panel: #141518;
	--line: #24262a;
	--track: #26282d;
	--ink: #ecedef;
	--soft: #9a9fa8;
	--lead: #86a3ff;
	--good: #45c79c;
	--warn: #f0ab3d;
	--bad: #ff8468;
	--bad-wash: #241412;
	--a: #7c9bff;
	--b: #f2c14e;
	--c: #d9492c;
	--d: #6b7079;
	--e: #b9cdfb;
	--shadow: none;
	color-scheme: dark;
}

/* Until the script has chosen a theme: no white flash at night. */
@media (prefers-color-scheme: dark) { :root:not([data-theme]) { --paper: #0d0e10; --ink: #ecedef; } }

* { box-sizing: border-box; }
html { -webkit-text-size-adjust: 100%; text-size-adjust: 100%; }
body {
	margin: 0;
	background: var(--paper);
	color: var(--ink);
	font: 14px/20px var(--text);
	font-variant-numeric: tabular-nums;
	overflow-wrap: anywhere;
	-webkit-font-smoothing: antialiased;
}
h1, h2, p, ul, ol, figure, dl, dd { margin: 0; padding: 0; }
ul, ol { list-style: none; }
h2 { font-size: 13px; font-weight: 600; line-height: 20px; }
b, strong { font-weight: 600; }
small { font-size: inherit; color: var(--soft); }
code { font: 12px/20px var(--code); }
svg { display: block; }
:focus-visible { outline: 2px solid var(--lead); outline-offset: 2px; border-radius: 4px; }
main:focus { outline: none; }
.soft { color: var(--soft); }
.unseen { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); white-space: nowrap; }
.skip { position: absolute; left: 8px; top: -48px; padding: 8px 12px; background: var(--panel); z-index: 2; }
.skip:focus { top: 8px; }

/* ---- Frame ---- */
header, main { max-width: 1136px; margin: 0 auto; padding: 0 24px; }
header { display: flex; align-items: center; gap: 8px; height: 56px; }
header .name { font-weight: 600; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
header .space { flex: 1; }
.fresh { display: flex; align-items: center; gap: 8px; color: var(--soft); white-space: nowrap; }
.fresh i { width: 7px; height: 7px; border-radius: 50%; background: var(--good); }
.fresh.old { color: var(--bad); font-weight: 600; }
.fresh.old i { background: none; border: 2px solid var(--bad); }
button {
	font: inherit; flex: none; white-space: nowrap; color: var(--soft); background: none; border: 0; border-radius: 6px; padding: 4px 8px; cursor: pointer;
}
button:hover { color: var(--ink); background: var(--track); }
header button svg { width: 16px; height: 20px; }
main { padding-bottom: 64px; display: grid; gap: 16px; }
.panel { background: var(--panel); border: 1px solid var(--line); border-radius: 10px; box-shadow: var(--shadow); min-width: 0; }
.panel > h2, .panel > .head { padding: 12px 16px 8px; }
.head { display: flex; gap: 8px; align-items: baseline; }
.head small { margin-left: auto; text-align: right; }

/* ---- The answer ---- */
.verdict { display: grid; grid-template-columns: 36px 1fr; gap: 0 12px; padding: 16px 0 12px; align-items: center; }
.verdict svg { width: 36px; height: 36px; }
.verdict h1 { font-size: 28px; line-height: 36px; font-weight: 650; letter-spacing: -0.02em; text-wrap: balance; }
.verdict p { grid-column: 2; font-size: 16px; line-height: 24px; color: var(--soft); max-width: 78ch; text-wrap: pretty; }
.verdict p b { color: var(--ink); }
.ok { color: var(--good); }
.warning { color: var(--warn); }
.critical { color: var(--bad); }
.busy { color: var(--lead); }
.paused, .unknown, .info, .past { color: var(--soft); }	/* .past: what is over an hour old asks for nothing */
.mark { width: 16px; height: 20px; flex: none; }

/* ---- What needs somebody ---- */
.alerts > li { display: grid; grid-template-columns: 16px 1fr auto; gap: 0 12px; padding: 12px 16px; border-top: 1px solid var(--line); }
.alerts > li:first-child { border-top: 0; }
.alerts strong { overflow-wrap: anywhere; }
.alerts .since { color: var(--soft); white-space: nowrap; }
.alerts p { grid-column: 2 / -1; color: var(--soft); max-width: 90ch; }
.alerts.critical-first { border-color: color-mix(in srgb, var(--bad) 45%, var(--line)); }
.alerts.critical-first > li.is-critical { background: var(--bad-wash); }
.alerts > li.is-critical:first-child { border-radius: 9px 9px 0 0; }
.alerts > li.is-critical:only-child { border-radius: 9px; }
summary { cursor: pointer; color: var(--soft); border-radius: 6px; }
summary:hover { color: var(--ink); }

/* ---- Members, and who led when ---- */
.members { display: grid; grid-template-columns: fit-content(280px) minmax(0, 1fr) auto auto; padding: 0 16px; }
.members [role="row"] { display: contents; }
.members .cell { display: flex; align-items: center; gap: 12px; border-top: 1px solid var(--line); padding-right: 16px; min-width: 0; white-space: nowrap; }
.members .titles .cell { border-top: 0; color: var(--soft); }
.members .titles h2 { color: var(--ink); }
.members .cell:first-child { min-width: 184px; }
.members .cell:last-child { padding-right: 0; }
.members .who { line-height: 18px; min-width: 0; overflow: hidden; }
.members .who b, .members .who small { display: block; overflow: hidden; text-overflow: ellipsis; }
.members .who a { text-decoration-color: var(--d); }
.members .who small { font-size: 12px; }
.members .figure { justify-content: flex-end; text-align: right; padding-left: 8px; }
.members .lead b { color: var(--lead); }
.members .glyph { width: 14px; height: 14px; flex: none; }
.lanes { grid-column: 2; position: relative; pointer-events: none; margin-right: 24px; }
.lanes svg { position: absolute; inset: 0; width: 100%; height: 100%; overflow: visible; }
.lanes path { vector-effect: non-scaling-stroke; fill: none; }
.lane { stroke: var(--d); stroke-width: 1.5; opacity: .55; }
.lane.witness { stroke-dasharray: 1 5; stroke-linecap: round; }
.lane.bad { stroke: var(--bad); stroke-width: 4; stroke-dasharray: 4 2; opacity: 1; }
.led { stroke: var(--lead); stroke-width: 4; stroke-linecap: round; stroke-linejoin: round; }
.step { stroke: var(--lead); stroke-width: 1.5; }
.step.crash { stroke-dasharray: 3 3; }
.dot { stroke: var(--lead); stroke-width: 11; stroke-linecap: round; }
.dot.lost { stroke: var(--bad); }
.dot.inner { stroke: var(--panel); stroke-width: 6; }
.hours { position: relative; height: 24px; color: var(--soft); font-size: 12px; }
.hours span { position: absolute; transform: translateX(-50%); white-space: nowrap; }
.members .hours { grid-column: 2; margin-right: 24px; }
.members .hours span { top: 2px; }

/* ---- Lists below ---- */
.columns { display: grid; grid-template-columns: repeat(2, minmax(0, 1fr)); gap: 16px; align-items: start; }
.stack { display: grid; gap: 16px; min-width: 0; }
.rows { padding: 0 16px 12px; }
.rows > li { padding: 6px 0; }
.rows .line { display: flex; gap: 12px; align-items: baseline; min-width: 0; }
.rows .line > .grow { flex: 1; min-width: 0; overflow-wrap: anywhere; }
.rows time { color: var(--soft); flex: none; min-width: 40px; }
.rows .mark { align-self: flex-start; }
.rows .line > small { white-space: nowrap; }
.steps { margin: 4px 0 8px; padding: 4px 0 4px 12px; border-left: 2px solid var(--line); color: var(--soft); }
.steps li { display: grid; grid-template-columns: 64px 32px 1fr; gap: 8px; }
.steps li span:first-child { text-align: right; }
details summary { list-style: none; color: inherit; }
details summary::-webkit-details-marker { display: none; }
details summary .more::after { content: " ›"; }
details[open] summary .more::after { content: " ⌄"; }
.bar { height: 4px; border-radius: 2px; background: var(--track); margin-top: 6px; overflow: hidden; }
.bar svg { width: 100%; height: 4px; }
.bar rect { fill: var(--d); }
.bar.warning rect { fill: var(--warn); }
.bar.critical rect { fill: var(--bad); }
.bar.lead rect { fill: var(--a); }
.split { height: 8px; border-radius: 4px; margin: 4px 0 8px; }
.split svg { height: 8px; }
.split .a { fill: var(--a); stroke: none; } .split .b { fill: var(--b); stroke: none; }
.split .c { fill: var(--c); stroke: none; } .split .d { fill: var(--d); stroke: none; } .split .e { fill: var(--e); stroke: none; }
.key { display: flex; flex-wrap: wrap; gap: 4px 16px; color: var(--soft); }
.key span { display: flex; align-items: center; gap: 6px; }
.key svg { width: 8px; height: 8px; }
.key b { color: var(--ink); }
.locks { margin-top: 8px; }
.tree { padding-left: calc(var(--depth, 0) * 16px); }
table { width: 100%; border-collapse: collapse; }
th { font-weight: 400; color: var(--soft); text-align: right; padding: 0 0 4px 12px; white-space: nowrap; }
td { text-align: right; padding: 6px 0 6px 12px; border-top: 1px solid var(--line); white-space: nowrap; }
th:first-child, td:first-child { text-align: left; padding-left: 0; width: 100%; max-width: 0; overflow: hidden; text-overflow: ellipsis; }
.table { padding: 0 16px 8px; }
footer { color: var(--soft); padding: 8px 0; display: flex; flex-wrap: wrap; gap: 4px 16px; }
a { color: inherit; text-underline-offset: 3px; }

/* What was heard last, when nothing is heard any more. */
.stale .panel { filter: grayscale(1); opacity: .85; background: none; border-style: dashed; box-shadow: none; }

@media (prefers-reduced-motion: no-preference) {
	.busy .turn { animation: turn 1.2s linear infinite; transform-origin: 50% 50%; }
	@keyframes turn { to { transform: rotate(360deg); } }
	.panel { transition: opacity .3s; }
}
@media (max-width: 860px) {
	.columns { grid-template-columns: minmax(0, 1fr); }
	.stack { display: contents; }	/* one column, in the order of the questions: what changed, why slow, what runs out */
	.stack > :first-child { order: 1; }
	.stack > :last-child { order: 2; }
	.stack:first-child > :last-child:not(:first-child) { order: 3; }
}
@media (max-width: 560px) {
	header, main { padding-left: 12px; padding-right: 12px; }
	header { height: 48px; gap: 0; }
	main { gap: 12px; }
	.verdict { grid-template-columns: 28px 1fr; padding: 8px 4px; }
	.verdict svg { width: 28px; height: 28px; }
	.verdict h1 { font-size: 22px; line-height: 28px; }
	.verdict p { grid-column: 1 / -1; margin-top: 8px; font-size: 15px; line-height: 22px; }
	.members { grid-template-columns: fit-content(136px) minmax(0, 1fr) auto; padding: 0 12px; }
	.members .cell:first-child { min-width: 96px; }
	.members .wide { display: none; }
	.members .cell.figure { padding-right: 0; }
	.members .cell { gap: 8px; padding-right: 8px; }
	.lanes, .members .hours { margin-right: 12px; }
	.panel > h2, .panel > .head { padding: 12px 12px 8px; }
	.rows, .table { padding-left: 12px; padding-right: 12px; }
	.alerts > li { padding: 12px; gap: 0 8px; }
	.steps li { grid-template-columns: 52px 24px 1fr; }
	.optional { display: none; }
}
@media print {
	header button, .skip { display: none; }
	body { background: #fff; }
	.panel { break-inside: avoid; box-shadow: none; }
}
/*
 * report.css: what the inspection report adds to style.css.
 */
.report { grid-template-columns: minmax(0, 1fr); --inset: 16px; }
.report .verdict > span { font-size: 28px; }
.report .verdict p { max-width: none; font-size: 14px; line-height: 20px; }
.report .panel > h2 { font-size: 15px; }
.report a { text-decoration-color: var(--d); }
.report .note { padding: 0 var(--inset) 12px; color: var(--soft); }

/* ---- Summary and contents ---- */
.report .summary { padding: 0 var(--inset) 12px; font-size: 15px; line-height: 22px; }
.report .summary li { position: relative; padding: 4px 0 4px 24px; }
.report .summary li::before { position: absolute; left: 0; font-size: 13px; content: "\25CF"; color: var(--d); }
.report .summary .is-warning::before { content: "\25B2"; color: var(--warn); }
.report .summary .is-critical::before { content: "\25A0"; color: var(--bad); }
.report .summary a { color: var(--lead); white-space: nowrap; }
.report .summary code { display: block; color: var(--soft); }
.report .lights { display: flex; flex-wrap: wrap; align-items: baseline; gap: 0 24px; padding: 8px var(--inset); border-top: 1px solid var(--line); }
.report .lights b { font-size: 18px; line-height: 28px; margin-right: 4px; }
.report nav { padding: 0 var(--inset) 8px; }
.report nav p { display: flex; flex-wrap: wrap; gap: 4px 20px; padding: 4px 0 4px 136px; }
.report nav b { width: 116px; margin-left: -136px; }

/* ---- Findings and plans ---- */
.report .finding, .report .plan { padding: 8px var(--inset); border-top: 1px solid var(--line); }
.report .finding code, .report pre { display: block; background: var(--paper); padding: 4px 8px; margin: 4px 0 0; }
.report .finding code, .report dd code { white-space: pre-wrap; }
.report pre { font: 12px/18px var(--code); overflow-x: auto; }
.report .plan > code { font-weight: 600; }
.report .plan dl { display: grid; grid-template-columns: auto minmax(0, 1fr); gap: 0 16px; margin-top: 4px; }
.report .plan dt { color: var(--soft); }
.report .plan summary { display: list-item; list-style: inside disclosure-closed; margin-top: 4px; color: var(--soft); }
.report .plan [open] summary { list-style-type: disclosure-open; }

/* ---- Tables ---- */
.report .table { overflow-x: auto; }
.report .table :is(th, td) { width: auto; max-width: none; text-align: left; vertical-align: top; padding-left: 20px; }
.report .table :is(th, td):first-child { padding-left: 0; }
.report .table th { white-space: normal; overflow-wrap: normal; word-break: keep-all; vertical-align: bottom; }
.report .table :is(th, td):is(.figure, .share) { text-align: right; }
.report .table td:is(.long, .statement) { white-space: normal; min-width: 200px; }
.report .table td.statement { width: 50%; }
.report .statement code { display: block; }
.report .statement > small { display: inline-block; margin-right: 8px; font-size: 12px; }
.report .table td.share { width: 160px; min-width: 160px; }
.report .share span { float: left; width: 80px; margin-top: 6px; border-radius: 2px; background: var(--track); }
.report .share i { display: block; height: 8px; border-radius: 2px; background: var(--a); }
.report #section-64 .table { max-width: 720px; }

/* ---- The load ---- */
.report figure { padding: 0 var(--inset) 12px; }
.report figure svg { width: 100%; height: 144px; margin-top: 4px; border-bottom: 1px solid var(--d); shape-rendering: crispEdges; }
.report .plot-2 svg { height: 64px; }
.report .times { display: flex; justify-content: space-between; font-size: 12px; color: var(--soft); }
.report .bands { display: flex; flex-wrap: wrap; gap: 0 16px; margin-top: 4px; color: var(--soft); }
.report .bands i { display: inline-block; width: 10px; height: 10px; margin-right: 6px; background: currentColor; }
.report figure path { fill: currentColor; }
.report .band-running, .report .band-transactions_per_s { color: var(--a); }
.report .band-standby { color: var(--e); }
.report .band-io { color: var(--b); }
.report .band-lock { color: var(--c); }
.report .band-other { color: var(--d); }
.report .band-gap { color: var(--track); }
.report figure path.new-leader { stroke: var(--ink); stroke-width: 1.5; stroke-dasharray: 4 3; vector-effect: non-scaling-stroke; }
.report .bands i.new-leader { width: 0; border-left: 2px dashed var(--ink); background: none; }

@media (max-width: 720px) {
	.report .blocks thead { display: none; }
	.report .blocks :is(table, tbody) { display: block; }
	.report .blocks tr { display: flex; flex-wrap: wrap; gap: 0 16px; padding: 8px 0; border-top: 1px solid var(--line); }
	.report .table.blocks tr td { width: auto; min-width: 0; padding: 0; border: 0; white-space: normal; text-align: left; }
	.report .blocks td:empty, .report .blocks .share span { display: none; }
	.report .blocks td:not(.statement)::before { content: attr(data-label) " "; color: var(--soft); }
	.report .blocks td:is(.long, .statement) { flex-basis: 100%; }
	.report .table:not(.blocks) :is(th, td):not(:first-child) { padding-left: 12px; }
	.report .table:not(.blocks) td:first-child { white-space: normal; overflow-wrap: normal; }
}
@media (max-width: 560px) {
	.report { --inset: 12px; }
	.report nav p { padding-left: 0; gap: 6px 16px; }
	.report nav b { width: 100%; margin-left: 0; }
	.report .lights { gap: 0 12px; }
	.report .plan dl { display: block; }
	.report .times span:nth-child(even) { display: none; }
}
@media print {
	.report { print-color-adjust: exact; }
	.report pre { white-space: pre-wrap; }
	.report details::details-content { content-visibility: visible; }
}
$css$)
$$;
COMMENT ON FUNCTION haops_internal.report_frame(text, text, boolean) IS
'wraps the report in an HTML page, with the style of the web page';

CREATE OR REPLACE FUNCTION haops_internal.report_lights(report json, OUT s text, OUT n bigint, OUT count numeric)
RETURNS SETOF record
LANGUAGE sql IMMUTABLE PARALLEL SAFE ROWS 4
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT s, n, (SELECT coalesce(sum(coalesce((f ->> 'more')::bigint, 1)), 0)
		FROM json_array_elements(report -> 'findings') f WHERE f ->> 'severity' = s)
	FROM unnest('{critical,warning,info}'::text[]) WITH ORDINALITY AS e (s, n)
	UNION ALL
	SELECT 'not checked', 4, json_array_length(report -> 'not_checked')
$$;
COMMENT ON FUNCTION haops_internal.report_lights(json) IS 'each severity, its rank and its number of findings';

CREATE OR REPLACE FUNCTION haops_internal.report_verdict(report json, OUT level text, OUT mark text, OUT words text)
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT level, mark, words FROM (VALUES
		(1, 'critical', '&#9632;', 'report.critical'), (2, 'warning', '&#9650;', 'report.warning'),
		(3, 'warning', '&#9650;', 'report.incomplete'), (4, 'warning', '&#9650;', 'report.was_hurt'),
		(5, 'ok', '&#9679;', 'report.ok')) AS v (n, level, mark, words)
	WHERE n = coalesce((SELECT min(n) FROM haops_internal.report_lights(report) WHERE n < 3 AND count > 0),
		CASE WHEN NOT (report ->> 'complete')::boolean THEN 3
			WHEN EXISTS (SELECT FROM json_array_elements(report -> 'summary') s WHERE s ->> 'severity' <> 'info') THEN 4
			ELSE 5 END)
$$;
COMMENT ON FUNCTION haops_internal.report_verdict(json) IS 'the style, the symbol and the code of the headline';

CREATE OR REPLACE FUNCTION haops_internal.report_head(report json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT format(CASE WHEN html THEN E'<div class="verdict"><span class="%1$s">%2$s</span><h1>%3$s</h1>'
			'<p>%4$s</p></div>\n'
			ELSE '**%3$s' || haops_internal.report_word('report.full_stop', zh) || E'** %4$s\n' END,
		level, mark, haops_internal.report_word(words, zh),
		haops_internal.report_text(concat_ws(CASE WHEN zh THEN '；' ELSE '; ' END, report ->> 'time',
			haops_internal.format_message(coalesce(haops_internal.msg('report.period',
				report ->> 'from', report ->> 'to'),
				haops_internal.msg('report.history_since',
					haops_internal.report_lines(report, 62) #>> '{0,time}')), zh),
			haops_internal.report_word(CASE WHEN report #> '{databases,1}' IS NULL THEN 'database' ELSE 'databases' END,
				zh) || ' ' || coalesce((SELECT string_agg(d, ', ')
					FROM json_array_elements_text(report -> 'databases') d), report ->> 'database'),
			haops_internal.report_word('last report', zh) || ' ' || (report ->> 'last_report')), html))
	FROM haops_internal.report_verdict(report)
$$;
COMMENT ON FUNCTION haops_internal.report_head(json, boolean, boolean) IS 'the verdict, and what the report covers';

-- A Markdown viewer would derive an anchor from the title, each in its own way, so the anchor is spelled out.
CREATE OR REPLACE FUNCTION haops_internal.report_panel(number integer, title text, content text, html boolean, zh boolean)
RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(CASE WHEN html THEN E'<section class="panel" id="section-%s"><h2>%s</h2>\n%s%s</section>\n'
			ELSE E'\n<a id="section-%s"></a>\n\n## %s\n\n%s%s' END, number, haops_internal.report_text(title, html),
		haops_internal.report_paragraph(haops_internal.report_word_if_any('intro.' || number, zh), html), content)
$$;
COMMENT ON FUNCTION haops_internal.report_panel(integer, text, text, boolean, boolean) IS
'a section with its title and its introduction; NULL without content';

CREATE OR REPLACE FUNCTION haops_internal.report_link(number integer, words text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(CASE WHEN html THEN '<a href="#section-%s">%s</a>' ELSE '[%2$s](#section-%1$s)' END, number,
		haops_internal.report_text(words, html))
$$;
COMMENT ON FUNCTION haops_internal.report_link(integer, text, boolean) IS 'a link to a section';

-- The findings are section 35 here. Section 60 is only in JSON, because the load chart shows the transactions.
CREATE OR REPLACE FUNCTION haops_internal.report_outline(report json, zh boolean,
	OUT number integer, OUT title text, OUT lines json, OUT chapter text, OUT place bigint)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 35
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT number, title, lines, coalesce(c.code, 'chapter.state'),
		row_number() OVER (ORDER BY c.n, array_position(c.numbers, number), number)
	FROM (SELECT number, CASE WHEN zh THEN title_zh ELSE title END, rows
			FROM json_to_recordset((report ->> 'sections')::json)
				AS s (number integer, title text, title_zh text, rows json)
			WHERE number <> 60
			UNION ALL SELECT 35, haops_internal.report_word('report.findings', zh), report -> 'findings'
			UNION ALL SELECT 36, haops_internal.report_word('report.gone', zh), report -> 'gone'
			WHERE report ->> 'last_report' IS NOT NULL
			UNION ALL SELECT 1000, haops_internal.report_word('report.not_checked', zh), report -> 'not_checked'
			WHERE report #> '{not_checked,0}' IS NOT NULL) AS s (number, title, lines)
	LEFT JOIN (VALUES (1, 'chapter.period', '{62,64,20,30,92,93,88,86,118,82}'::integer[]),
		(2, 'chapter.findings', '{35,36}'), (3, 'chapter.workload', '{84,72,90,95,100}')) AS c (n, code, numbers)
		ON number = ANY (c.numbers)
$$;
COMMENT ON FUNCTION haops_internal.report_outline(json, boolean) IS 'the sections in the order of the document';

CREATE OR REPLACE FUNCTION haops_internal.report_contents(report json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	WITH section AS MATERIALIZED (
		SELECT *, lines -> 0 IS NULL AS is_empty FROM haops_internal.report_outline(report, zh))
	SELECT concat(
		(SELECT format(CASE WHEN html THEN E'<nav>%s</nav>\n' ELSE E'%s\n' END, string_agg(line, '' ORDER BY place))
			FROM (SELECT min(place), format(CASE WHEN html THEN E'<p><b>%s</b>%s</p>\n' ELSE E'- %s\n%s' END,
					haops_internal.report_word(chapter, zh),
						string_agg(format(CASE WHEN html THEN '%s' ELSE E'  - %s\n' END,
						haops_internal.report_link(number, title, html)), '' ORDER BY place))
				FROM section WHERE NOT is_empty GROUP BY chapter) AS c (place, line)),
		haops_internal.report_paragraph(haops_internal.format_message(haops_internal.msg('report.empty_sections',
			haops_internal.msg_join('; ',
				VARIADIC ARRAY(SELECT title FROM section WHERE is_empty ORDER BY place))), zh),
			html))
$$;
COMMENT ON FUNCTION haops_internal.report_contents(json, boolean, boolean) IS
'the links to the sections, and one line for all that are empty';

-- That nothing has hurt can only be said if the history, the events and the alerts were read.
CREATE OR REPLACE FUNCTION haops_internal.report_lead(report json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT concat(coalesce(
		(SELECT format(CASE WHEN html THEN E'<ol class="summary">%s</ol>\n' ELSE E'%s\n' END,
				string_agg(format(CASE WHEN html THEN E'<li class="is-%2$s">%3$s %4$s%5$s</li>\n'
						ELSE E'%1$s. %3$s%5$s %4$s\n' END, ordinality, severity,
							haops_internal.report_text(message, html),
					haops_internal.report_link(section, haops_internal.report_word('report.details', zh), html),
					CASE WHEN statement IS NOT NULL THEN format(CASE WHEN html THEN '<code>%s</code>' ELSE ' *%s*' END,
						haops_internal.report_text(statement, html)) END), '' ORDER BY ordinality))
			FROM ROWS FROM (json_to_recordset(report -> 'summary')
				AS (section integer, severity text, message text, statement text)) WITH ORDINALITY
			HAVING count(*) > 0),
		format(CASE WHEN html THEN E'<p class="summary">%s</p>\n' ELSE E'%s\n\n' END,
			haops_internal.report_word(CASE WHEN is_partial THEN 'summary.unknown' ELSE 'summary.nothing' END, zh))),
		CASE WHEN is_partial
			THEN haops_internal.report_paragraph(haops_internal.report_word('summary.partial', zh), html) END,
		CASE WHEN report ->> 'from' IS NULL AND report ->> 'last_report' IS NOT NULL
			THEN haops_internal.report_paragraph(haops_internal.report_word('summary.since_last', zh), html) END,
		(SELECT format(CASE WHEN html THEN E'<p class="lights">%s%s</p>\n' ELSE E'%s\n\n%s' END,
				CASE WHEN report #> '{findings,0}' IS NULL THEN words
					ELSE haops_internal.report_link(35, words, html) END,
				string_agg(format(CASE WHEN html THEN '<span class="%s"><b>%s</b>%s</span>'
						WHEN zh THEN E'- %3$s %2$s 项\n' ELSE E'- %2$s %3$s\n' END,
					CASE WHEN n < 3 AND count > 0 THEN s ELSE 'soft' END, haops_internal.report_number(count),
					haops_internal.report_word(s, zh)), '' ORDER BY n))
			FROM haops_internal.report_lights(report), haops_internal.report_word('report.findings', zh) AS words
			GROUP BY words))
	FROM (SELECT haops_internal.report_lines(report, 64) -> 0 IS NULL OR haops_internal.report_lines(report, 20) IS NULL
		OR haops_internal.report_lines(report, 30) IS NULL) AS r (is_partial)
$$;
COMMENT ON FUNCTION haops_internal.report_lead(json, boolean, boolean) IS 'the summary, and the numbers of findings';

CREATE OR REPLACE FUNCTION haops_internal.report_write(parts json, previous json, format text, language text) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET jit = off
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
DECLARE
	report pg_catalog.json := haops_internal.report_whole(parts, previous, language = 'zh' AND format <> 'json');
	html boolean := format = 'html';
	zh boolean := language = 'zh';
	title pg_catalog.text := haops_internal.report_text(concat_ws(CASE WHEN zh THEN '：' ELSE ': ' END,
		nullif(report ->> 'cluster', ''), haops_internal.report_word('report.title', zh)), html);
	body pg_catalog.text;
BEGIN
	IF format NOT IN ('html', 'markdown', 'json') OR language NOT IN ('en', 'zh') THEN
		RAISE EXCEPTION 'the report format must be html, markdown or json, and the language en or zh'
			USING ERRCODE = 'invalid_parameter_value';
	ELSIF zh AND getdatabaseencoding() NOT IN ('UTF8', 'SQL_ASCII') THEN
		RAISE EXCEPTION 'a report in Chinese requires a database with encoding UTF8'
			USING ERRCODE = 'feature_not_supported';
	ELSIF previous ->> 'database' <> current_database() THEN
		RAISE EXCEPTION 'the previous report is for database "%": specify another file', previous ->> 'database';
	ELSIF format = 'json' THEN
		RETURN report::text || E'\n';
	END IF;
	SELECT concat(haops_internal.report_head(report, html, zh),
		haops_internal.report_panel(1, haops_internal.report_word('report.summary', zh),
			haops_internal.report_lead(report, html, zh), html, zh),
		haops_internal.report_panel(2, haops_internal.report_word('report.contents', zh),
			haops_internal.report_contents(report, html, zh), html, zh),
		string_agg(haops_internal.report_panel(s.number, s.title, CASE
			WHEN s.number = 35 THEN haops_internal.report_findings(s.lines, html, zh)
			WHEN s.number = 62 AND html
				THEN haops_internal.report_chart(s.lines, haops_internal.report_lines(report, 20), zh)
			WHEN s.number = 62 THEN haops_internal.report_text_chart(s.lines, zh)
			WHEN s.number = 64 THEN haops_internal.report_comparison(s.lines, html, zh)
			WHEN s.number IN (93, 100) THEN haops_internal.report_plans(s.number, s.lines, html, zh)
			ELSE haops_internal.report_table(s.number, s.lines, html, zh) END, html, zh), '' ORDER BY s.place))
	INTO body FROM haops_internal.report_outline(report, zh) s WHERE s.lines -> 0 IS NOT NULL;
	RETURN CASE WHEN html THEN haops_internal.report_frame(title, body, zh) ELSE '# ' || title || E'\n\n' || body END
		|| E'\n<!-- pg_haops ' || replace(replace(replace(json_build_object('time', report -> 'time', 'free',
			report -> 'free', 'database', report -> 'database', 'leader', report -> 'leader',
			'unread_since', report -> 'unread_since', 'sections', json_build_array(json_build_object('number', 64,
				'rows', json_build_array(haops_internal.report_lines(report, 64) -> 0))),
			'findings', (SELECT coalesce(json_agg(json_build_object('check', f -> 'check', 'object', f -> 'object',
				'about', f -> 'about', 'members', f -> 'members', 'label', f -> 'label',
				'database', f -> 'database')), '[]')
				FROM json_array_elements(report -> 'findings') f))::jsonb::text, '<', '\u003c'), '>', '\u003e'), '--',
					'-\u002d')
		|| E' -->\n';
END
$$;
COMMENT ON FUNCTION haops_internal.report_write(json, json, text, text) IS 'the report of these parts';

CREATE OR REPLACE FUNCTION haops_internal.report_brief(parts json, previous json, language text) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET jit = off
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT json_build_object('cluster', report -> 'cluster',
		'verdict', format(CASE WHEN zh THEN '%s：%s（%s）' ELSE '%s: %s (%s)' END,
			haops_internal.report_word('report.title', zh), haops_internal.report_word(verdict.words, zh),
			(SELECT string_agg(format(CASE WHEN zh THEN '%2$s %1$s 项' ELSE '%s %s' END, count,
					haops_internal.report_word(s, zh)), CASE WHEN zh THEN '，' ELSE ', ' END ORDER BY n)
				FROM haops_internal.report_lights(report) WHERE count > 0)),
		'summary', (SELECT json_agg(s) FROM json_array_elements(report -> 'summary') s WHERE s ->> 'section' <> '35'),
		'findings', (SELECT json_agg(json_build_object('severity', f -> 'severity',
				'object', concat_ws(': ', f ->> 'database', coalesce(f ->> 'label', f ->> 'object')),
				'finding', f ->> 'finding'))
			FROM (SELECT json_array_elements(report -> 'findings') LIMIT 10) AS first (f)))
	FROM (SELECT language = 'zh') l (zh),
		haops_internal.report_whole(parts, previous, zh) report,
		haops_internal.report_verdict(report) verdict
$$;
COMMENT ON FUNCTION haops_internal.report_brief(json, json,
	text) IS 'the verdict, the summary and the first findings, for a channel';

CREATE OR REPLACE FUNCTION haops.report(format text DEFAULT 'html', language text DEFAULT 'en', previous text DEFAULT '')
RETURNS text
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT haops_internal.report_write((SELECT json_agg(CASE WHEN m.this_server THEN haops_internal.report_part(p.kept)
			ELSE json_build_object('member', m.member, 'code', 'report.not_asked') END)
		FROM haops_internal.data_members() m), p.kept, format, language)
	FROM (SELECT coalesce(substring(previous FROM '<!-- pg_haops (\{[^\n]*\}) -->\s*$'), substring(previous
		FROM '^\{.*'),
		'{}')::json) AS p (kept)
$$;
COMMENT ON FUNCTION haops.report(text, text, text) IS
'the inspection report of this server and this database, as html, markdown or json, in en or zh; pass the text of the '
'previous report to see what has changed';

GRANT EXECUTE ON FUNCTION haops.report(text, text, text), haops_internal.report_findings(json, boolean, boolean),
	haops_internal.report_frame(text, text, boolean), haops_internal.report_lights(json),
	haops_internal.report_verdict(json), haops_internal.report_head(json, boolean, boolean),
	haops_internal.report_panel(integer, text, text, boolean, boolean),
	haops_internal.report_link(integer, text, boolean), haops_internal.report_outline(json, boolean),
	haops_internal.report_contents(json, boolean, boolean), haops_internal.report_lead(json, boolean, boolean),
	haops_internal.report_write(json, json, text, text), haops_internal.report_brief(json, json, text)
	TO pg_monitor, haops_operator;
-- brief.sql: the views as people read them in psql: the same names and order of rows, in 160 columns.
-- The main ones (inspect, lock_tree, blockers, bloat, redundant_indexes, replication_lag, slow_statements) fit 120.
--
-- Those of the schema haops are for rules, metrics and programs: there a size is a number, and a statement is whole.

CREATE SCHEMA IF NOT EXISTS haops_brief;
COMMENT ON SCHEMA haops_brief IS 'the views of the schema haops, short enough for a terminal';

CREATE OR REPLACE FUNCTION haops_internal.short(words text, width integer) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT CASE WHEN length(line) + octet_length(line) <= 2 * width THEN line
		WHEN length(line) = octet_length(line) THEN left(line, width - 2) || '..'
		ELSE (SELECT left(line, max(n)) || '..' FROM generate_series(0, width) n -- three bytes take two columns
			WHERE n + octet_length(left(line, n)) <= 2 * (width - 2)) END
	FROM regexp_replace(left(haops_internal.readable(words), 1000), '(?<=\S)\s+', ' ', 'g') line
$$;
COMMENT ON FUNCTION haops_internal.short(text, integer) IS 'shortens a text to one line of at most this width';

CREATE OR REPLACE VIEW haops_brief.alert_history WITH (security_invoker) AS
	SELECT haops_internal.short(rule, 24) AS rule, severity, starts_at::timestamp(0) AS starts_at,
		date_trunc('second', lasted) AS lasted, haops_internal.short(summary, 70) AS summary, sent
	FROM haops.alert_history;
COMMENT ON VIEW haops_brief.alert_history IS 'short form of haops.alert_history';

CREATE OR REPLACE VIEW haops_brief.alerts WITH (security_invoker) AS
	SELECT haops_internal.short(rule, 24) AS rule, severity, state, starts_at::timestamp(0) AS starts_at,
		haops_internal.short(summary, 62) AS summary,
		haops_internal.short(coalesce(suppressed_by, left(note, 14)), 16) AS suppressed_by
	FROM haops.alerts;
COMMENT ON VIEW haops_brief.alerts IS 'short form of haops.alerts';

CREATE OR REPLACE VIEW haops_brief.autovacuum_queue WITH (security_invoker) AS
	SELECT haops_internal.short(schema || '.' || "table", 36) AS "table",
		haops_internal.short(array_to_string(due, ', '), 20) AS due, dead_rows, dead_limit,
		last_vacuum::timestamp(0) AS last_vacuum, haops_internal.short(phase, 18) AS phase,
		haops_internal.short(note, 28) AS note
	FROM haops.autovacuum_queue;
COMMENT ON VIEW haops_brief.autovacuum_queue IS 'short form of haops.autovacuum_queue';

CREATE OR REPLACE VIEW haops_brief.backup_server WITH (security_invoker) AS
	SELECT state, pg_size_pretty(behind_bytes) AS behind, last_seen::timestamp(0) AS last_seen,
		pg_size_pretty(free_bytes) AS free, next_backup::timestamp(0) AS next_backup,
		next_drill::timestamp(0) AS next_drill, haops_internal.short(reason, 44) AS reason
	FROM haops.backup_server;
COMMENT ON VIEW haops_brief.backup_server IS 'short form of haops.backup_server';

CREATE OR REPLACE VIEW haops_brief.backups WITH (security_invoker) AS
	SELECT haops_internal.short(backup, 16) AS backup, kind, state, haops_internal.short(source, 14) AS source,
		started::timestamp(0) AS started, date_trunc('second', duration) AS duration,
		pg_size_pretty(size_bytes) AS size, haops_internal.short(reason, 44) AS reason
	FROM haops.backups;
COMMENT ON VIEW haops_brief.backups IS 'short form of haops.backups';

CREATE OR REPLACE VIEW haops_brief.blockers WITH (security_invoker) AS
	SELECT pid, haops_internal.short(application, 12) AS application, haops_internal.short(username, 10) AS username,
		haops_internal.short(state, 19) AS state,
		date_trunc('second', xact_age) AS xact_age, blocked,
		date_trunc('second', longest_wait) AS longest_wait, haops_internal.short(query, 22) AS query
	FROM haops.blockers;
COMMENT ON VIEW haops_brief.blockers IS 'short form of haops.blockers';

CREATE OR REPLACE VIEW haops_brief.cache_hit WITH (security_invoker) AS
	SELECT haops_internal.short(database, 30) AS database, date_trunc('second', over) AS over, hit_percent, blocks_read,
		pg_size_pretty(temp_bytes) AS temp, deadlocks, commits, rollbacks
	FROM haops.cache_hit;
COMMENT ON VIEW haops_brief.cache_hit IS 'short form of haops.cache_hit';

CREATE OR REPLACE VIEW haops_brief.checkpoints WITH (security_invoker) AS
	SELECT timed, requested, by_wal_percent, enough_to_judge, round(write_s::numeric, 1) AS write_s,
		round(sync_s::numeric, 1) AS sync_s, since::timestamp(0) AS since
	FROM haops.checkpoints;
COMMENT ON VIEW haops_brief.checkpoints IS 'short form of haops.checkpoints';

CREATE OR REPLACE VIEW haops_brief.cluster WITH (security_invoker) AS
	SELECT haops_internal.short(member, 20) AS member, role, state, priority, sync, pg_size_pretty(lag_bytes) AS lag,
		date_trunc('second', last_seen) AS last_seen, haops_internal.short(address, 24) AS address,
		haops_internal.short(blocks::text, 32) AS blocks
	FROM haops.cluster;
COMMENT ON VIEW haops_brief.cluster IS 'short form of haops.cluster';

CREATE OR REPLACE VIEW haops_brief.disk_space WITH (security_invoker) AS
	SELECT place, haops_internal.short(name, 20) AS name, haops_internal.short(path, 66) AS path,
		pg_size_pretty(total_bytes) AS size, pg_size_pretty(free_bytes) AS free, used_percent
	FROM haops.disk_space;
COMMENT ON VIEW haops_brief.disk_space IS 'short form of haops.disk_space';

CREATE OR REPLACE VIEW haops_brief.drills WITH (security_invoker) AS
	SELECT started::timestamp(0) AS started, kind, verdict, date_trunc('second', duration) AS duration, outage,
		lost_commits, haops_internal.short(reason, 56) AS reason
	FROM haops.drills;
COMMENT ON VIEW haops_brief.drills IS 'short form of haops.drills';

CREATE OR REPLACE VIEW haops_brief.events WITH (security_invoker) AS
	SELECT "time"::timestamp(0) AS "time", haops_internal.short(member, 16) AS member, severity,
		haops_internal.short(kind, 18) AS kind, haops_internal.short(message, 84) AS message
	FROM haops.events;
COMMENT ON VIEW haops_brief.events IS 'short form of haops.events';

CREATE OR REPLACE VIEW haops_brief.horizon WITH (security_invoker) AS
	SELECT kind, pid, haops_internal.short(coalesce(name, application), 24) AS name,
		haops_internal.short(database, 16) AS database, xid_age, since::timestamp(0) AS since,
		haops_internal.short(keeps, 24) AS keeps, is_oldest
	FROM haops.horizon;
COMMENT ON VIEW haops_brief.horizon IS 'short form of haops.horizon';

CREATE OR REPLACE VIEW haops_brief.index_bloat WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 12) AS schema, haops_internal.short(index, 28) AS index,
		pg_size_pretty(bytes) AS size, pg_size_pretty(reclaimable_bytes) AS reclaimable, reclaimable_percent AS percent,
		verdict, haops_internal.short(note, 23) AS note
	FROM haops.index_bloat;
COMMENT ON VIEW haops_brief.index_bloat IS 'short form of haops.index_bloat';

CREATE OR REPLACE VIEW haops_brief.inspect WITH (security_invoker) AS
	SELECT severity, haops_internal.short("check", 22) AS "check", haops_internal.short(object, 24) AS object,
		haops_internal.short(finding, 42) AS finding, fix IS NOT NULL AS has_fix
	FROM haops.inspect();
COMMENT ON VIEW haops_brief.inspect IS 'short form of haops.inspect()';

CREATE OR REPLACE VIEW haops_brief.inspect_summary WITH (security_invoker) AS
	SELECT severity, findings, checks, haops_internal.short(array_to_string(checks_named, ', '), 120) AS checks_named
	FROM haops.inspect_summary;
COMMENT ON VIEW haops_brief.inspect_summary IS 'short form of haops.inspect_summary';

CREATE OR REPLACE VIEW haops_brief.invalid_indexes WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short(index, 32) AS index,
		pg_size_pretty(bytes) AS size, state, haops_internal.short(why, 70) AS why
	FROM haops.invalid_indexes;
COMMENT ON VIEW haops_brief.invalid_indexes IS 'short form of haops.invalid_indexes';

CREATE OR REPLACE VIEW haops_brief.lock_history WITH (security_invoker) AS
	SELECT started_at::timestamp(0) AS started_at, date_trunc('second', lasted) AS lasted,
		haops_internal.short(database, 10) AS database, haops_internal.short(target, 18) AS target, waits,
		haops_internal.short(coalesce(nullif(blocker_application, ''), blocker_gid, blocker_username), 14) AS blocker,
		haops_internal.short(blocker_query, 26) AS blocker_query
	FROM haops.lock_history;
COMMENT ON VIEW haops_brief.lock_history IS 'short form of haops.lock_history';

CREATE OR REPLACE VIEW haops_brief.lock_tree WITH (security_invoker) AS
	SELECT haops_internal.short(tree, 28) AS tree, haops_internal.short(application, 11) AS application,
		haops_internal.short(state, 19) AS state,
		haops_internal.short(mode, 19) AS mode,
		haops_internal.short(target, 14) AS target, date_trunc('second', wait_age) AS wait_age,
		haops_internal.short(query, 15) AS query
	FROM haops.lock_tree;
COMMENT ON VIEW haops_brief.lock_tree IS 'short form of haops.lock_tree';

CREATE OR REPLACE VIEW haops_brief.lock_waits WITH (security_invoker) AS
	SELECT pid, haops_internal.short(application, 18) AS application, date_trunc('second', wait_age) AS wait_age,
		haops_internal.short(mode, 20) AS mode, haops_internal.short(target, 24) AS target, blocker_pid AS blocker,
		haops_internal.short(blocker_application, 19) AS blocker_application, haops_internal.short(query, 34) AS query
	FROM haops.lock_waits;
COMMENT ON VIEW haops_brief.lock_waits IS 'short form of haops.lock_waits';

CREATE OR REPLACE VIEW haops_brief.long_transactions WITH (security_invoker) AS
	SELECT pid, haops_internal.short(application, 18) AS application, haops_internal.short(username, 14) AS username,
		haops_internal.short(state, 19) AS state, date_trunc('second', xact_age) AS xact_age, holds_horizon,
		haops_internal.short(query, 54) AS query
	FROM haops.long_transactions;
COMMENT ON VIEW haops_brief.long_transactions IS 'short form of haops.long_transactions';

CREATE OR REPLACE VIEW haops_brief.recovery_conflicts WITH (security_invoker) AS
	SELECT haops_internal.short(database, 30) AS database, canceled, by_snapshot, by_lock, by_bufferpin,
		haops_internal.short(note, 70) AS note
	FROM haops.recovery_conflicts;
COMMENT ON VIEW haops_brief.recovery_conflicts IS 'short form of haops.recovery_conflicts';

CREATE OR REPLACE VIEW haops_brief.redundant_indexes WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 10) AS schema, haops_internal.short(index, 26) AS index,
		haops_internal.short(covered_by, 26) AS covered_by, pg_size_pretty(bytes) AS size,
		haops_internal.short(verdict, 12) AS verdict, haops_internal.short(why, 19) AS why
	FROM haops.redundant_indexes;
COMMENT ON VIEW haops_brief.redundant_indexes IS 'short form of haops.redundant_indexes';

CREATE OR REPLACE VIEW haops_brief.replication_lag WITH (security_invoker) AS
	SELECT haops_internal.short(standby, 16) AS standby, state, pg_size_pretty(lag_bytes) AS behind,
		date_trunc('second', lag) AS lag, date_trunc('second', last_seen) AS last_seen, pid,
		haops_internal.short(note, 38) AS note
	FROM haops.replication_lag;
COMMENT ON VIEW haops_brief.replication_lag IS 'short form of haops.replication_lag';

CREATE OR REPLACE VIEW haops_brief.replication_slots WITH (security_invoker) AS
	SELECT haops_internal.short(slot, 30) AS slot, kind, state, severity, pg_size_pretty(retained_bytes) AS retained,
		pg_size_pretty(safe_bytes) AS safe, date_trunc('second', time_to_loss) AS time_to_loss,
		haops_internal.short(note, 44) AS note
	FROM haops.replication_slots;
COMMENT ON VIEW haops_brief.replication_slots IS 'short form of haops.replication_slots';

CREATE OR REPLACE VIEW haops_brief.sequences WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short("sequence", 30) AS "sequence", last_value,
		"limit", percent, haops_internal.short(note, 46) AS note
	FROM haops.sequences;
COMMENT ON VIEW haops_brief.sequences IS 'short form of haops.sequences';

CREATE OR REPLACE VIEW haops_brief.slow_statements WITH (security_invoker) AS
	SELECT queryid, calls, round((total_ms / 1000)::numeric, 1) AS total_s, round(mean_ms::numeric, 1) AS mean_ms,
		round(share_percent::numeric, 1) AS percent, haops_internal.short(database, 10) AS database,
		haops_internal.short(query, 38) AS query
	FROM haops.slow_statements;
COMMENT ON VIEW haops_brief.slow_statements IS 'short form of haops.slow_statements';

CREATE OR REPLACE VIEW haops_brief.subscriptions WITH (security_invoker) AS
	SELECT haops_internal.short(subscription, 30) AS subscription, haops_internal.short(database, 20) AS database,
		state, apply_errors, sync_errors, last_message_at::timestamp(0) AS last_message_at
	FROM haops.subscriptions;
COMMENT ON VIEW haops_brief.subscriptions IS 'short form of haops.subscriptions';

CREATE OR REPLACE VIEW haops_brief.table_age WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 20) AS schema, haops_internal.short("table", 50) AS "table", xid_age, mxid_age,
		forced_vacuum_percent
	FROM haops.table_age;
COMMENT ON VIEW haops_brief.table_age IS 'short form of haops.table_age';

CREATE OR REPLACE VIEW haops_brief.table_bloat WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 12) AS schema, haops_internal.short("table", 28) AS "table",
		pg_size_pretty(bytes) AS size, pg_size_pretty(reclaimable_bytes) AS reclaimable, reclaimable_percent AS percent,
		verdict, haops_internal.short(note, 23) AS note
	FROM haops.table_bloat;
COMMENT ON VIEW haops_brief.table_bloat IS 'short form of haops.table_bloat';

CREATE OR REPLACE VIEW haops_brief.table_stats WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short("table", 36) AS "table",
		pg_size_pretty(total_bytes) AS size, pg_size_pretty(index_bytes) AS indexes, rows_estimated, dead_rows,
		sequential_scans, last_vacuum::timestamp(0) AS last_vacuum
	FROM haops.table_stats;
COMMENT ON VIEW haops_brief.table_stats IS 'short form of haops.table_stats';

CREATE OR REPLACE VIEW haops_brief.unindexed_foreign_keys WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short("table", 28) AS "table",
		haops_internal.short(array_to_string(columns, ', '), 28) AS columns,
		haops_internal.short(referenced_table, 28) AS referenced_table, rows_estimated, referenced_changes
	FROM haops.unindexed_foreign_keys;
COMMENT ON VIEW haops_brief.unindexed_foreign_keys IS 'short form of haops.unindexed_foreign_keys';

CREATE OR REPLACE VIEW haops_brief.unused_indexes WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short(index, 32) AS index,
		pg_size_pretty(bytes) AS size, scans, haops_internal.short(verdict, 22) AS verdict,
		haops_internal.short(why, 54) AS why
	FROM haops.unused_indexes;
COMMENT ON VIEW haops_brief.unused_indexes IS 'short form of haops.unused_indexes';

CREATE OR REPLACE VIEW haops_brief.wal_archiving WITH (security_invoker) AS
	SELECT state, severity, ready_files, pg_size_pretty(ready_bytes) AS ready,
		date_trunc('second', oldest_ready_age) AS oldest_ready_age, last_archived_at::timestamp(0) AS last_archived_at,
		failures, last_failed_at::timestamp(0) AS last_failed_at
	FROM haops.wal_archiving;
COMMENT ON VIEW haops_brief.wal_archiving IS 'short form of haops.wal_archiving';

CREATE OR REPLACE VIEW haops_brief.wraparound WITH (security_invoker) AS
	SELECT haops_internal.short(database, 40) AS database, xid_age, xid_percent, mxid_age, mxid_percent,
		forced_vacuum_percent
	FROM haops.wraparound;
COMMENT ON VIEW haops_brief.wraparound IS 'short form of haops.wraparound';

GRANT USAGE ON SCHEMA haops_brief TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.short(text, integer) TO pg_monitor, haops_operator;
-- legacy_views.sql: the relations and functions that only the manual of the first 1.0 release has.

CREATE OR REPLACE VIEW haops.roles AS SELECT * FROM haops_internal.role_table();
COMMENT ON VIEW haops.roles IS 'deprecated: the roles of a member and the transitions between them';

CREATE OR REPLACE VIEW haops.index_usage_member WITH (security_invoker) AS
	SELECT member, is_primary, counted_since, taken_at, fault FROM haops_internal.index_history_member;
COMMENT ON VIEW haops.index_usage_member IS 'deprecated: see haops.unused_indexes';

CREATE OR REPLACE VIEW haops.alert_delivery WITH (security_invoker) AS
	SELECT alert_id AS episode, transition, channel, kind, severity, content AS notice, state, created_at, claim,
		attempts, tried_at, via, node, answer
	FROM haops.alert_notification;
COMMENT ON VIEW haops.alert_delivery IS 'deprecated name of haops.alert_notification';

DO $$
BEGIN
	EXECUTE string_agg(format('COMMENT ON COLUMN %s.%I IS ''deprecated''', attrelid::regclass, attname), ';')
	FROM pg_attribute
		WHERE attrelid = ANY ('{haops.roles, haops.index_usage_member, haops.alert_delivery}'::regclass[]);
END
$$;

CREATE OR REPLACE FUNCTION haops.inspect_checks(
	OUT number integer, OUT "check" text, OUT only_on text, OUT why text, OUT query text) RETURNS SETOF record
LANGUAGE sql IMMUTABLE PARALLEL SAFE ROWS 50
SET search_path = pg_catalog, pg_temp
AS $$ SELECT * FROM haops_internal.inspect_checks() $$;
COMMENT ON FUNCTION haops.inspect_checks() IS 'deprecated: the checks of haops.inspect()';

GRANT SELECT ON haops.roles, haops.index_usage_member, haops.alert_delivery TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops.inspect_checks() TO pg_monitor, haops_operator;
-- legacy_rules.sql: the rule names of the first 1.0 release, which had one rule for each severity.
--
-- Each name is a row of a child table of haops.alert_rule. It mirrors its successor, is never evaluated or dumped, and
-- passes changes on. A real rule may take its name.

CREATE OR REPLACE VIEW haops_internal.legacy_rule_name (name, successor, severity, threshold) AS
	SELECT p.stem || '_' || s.severity, coalesce(p.successor, p.stem), s.severity, s.threshold::double precision
	FROM (VALUES ('connections', 'connections_used', 80, 95), ('disk_used', NULL, 80, 90),
			('idle_in_transaction', NULL, 300, 900), ('lag_bytes', NULL, 67108864, 1073741824),
			('lag_seconds', NULL, 30, 300), ('lock_wait', NULL, 60, 300), ('long_transaction', NULL, 1800, 7200),
			('prepared_transaction', NULL, 300, 3600), ('sequence_ends', NULL, 75, 90),
			('xid_age', NULL, 500000000, 1200000000)) AS p (stem, successor, warning, critical),
		LATERAL (VALUES ('warning', p.warning), ('critical', p.critical)) AS s (severity, threshold)
	UNION ALL VALUES ('member_down_warning', 'member_down', NULL, 60),
		('member_down_critical', 'member_still_down', NULL, 600), ('standby_broken', 'standby_needs_clone', NULL, NULL),
		('standby_no_receiver', 'standby_no_wal', NULL, NULL);
COMMENT ON VIEW haops_internal.legacy_rule_name IS
'old names with their default thresholds; each stands for one severity of its successor, or for all of it';

CREATE TABLE IF NOT EXISTS haops_internal.legacy_rule (PRIMARY KEY (name)) INHERITS (haops.alert_rule);
COMMENT ON TABLE haops_internal.legacy_rule IS 'the rows of haops.alert_rule that are deprecated names';

CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_row(old_name text, changes jsonb) RETURNS SETOF haops.alert_rule
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 1
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_populate_record(r, jsonb_build_object('name', n.name, 'severity', coalesce(n.severity, r.severity),
		'threshold', coalesce(CASE n.severity WHEN 'critical' THEN r.critical_threshold END, r.threshold),
		'critical_threshold', NULL, 'end_threshold', NULL, 'remedy', '', 'changed_at', NULL) || changes)
	FROM haops_internal.legacy_rule_name n JOIN ONLY haops.alert_rule r ON r.name = n.successor
	WHERE n.name = old_name
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_row(text, jsonb) IS 'the part of a rule that an old name stands for';

CREATE OR REPLACE FUNCTION haops_internal.legacy_rules_refresh() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET extra_float_digits = 1
AS $$
DECLARE
	wanted haops.alert_rule[] := ARRAY(
		SELECT haops_internal.legacy_rule_row(n.name, jsonb_build_object('enabled', false, 'is_default', true,
			'description', 'Deprecated name of ' || n.successor, 'description_zh', n.successor || ' 的旧名称'))
		FROM haops_internal.legacy_rule_name n WHERE n.name NOT IN (SELECT r.name FROM ONLY haops.alert_rule r));
BEGIN
	DELETE FROM haops_internal.legacy_rule l WHERE l::haops.alert_rule <> ALL (wanted);
	INSERT INTO haops_internal.legacy_rule SELECT * FROM unnest(wanted) w
	WHERE w.name NOT IN (SELECT l.name FROM haops_internal.legacy_rule l) ON CONFLICT DO NOTHING;
	RETURN NULL;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rules_refresh() IS 'makes the old names mirror their successors';

-- ---- Changes ----

CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_set_severity(r haops.alert_rule, old haops_internal.legacy_rule_name,
	is_on boolean, new_threshold double precision) RETURNS haops.alert_rule
LANGUAGE plpgsql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	levels pg_catalog.float8[] := CASE r.severity WHEN 'critical' THEN ARRAY[NULL, r.threshold]
		ELSE ARRAY[r.threshold, r.critical_threshold] END;
	own integer := CASE old.severity WHEN 'warning' THEN 1 ELSE 2 END;
BEGIN
	IF is_on AND NOT r.enabled THEN
		levels[3 - own] := NULL;
		r.enabled := true;
	END IF;
	levels[own] := CASE WHEN coalesce(is_on, levels[own] IS NOT NULL)
		THEN coalesce(new_threshold, levels[own], old.threshold) END;
	IF new_threshold IS NOT NULL AND levels[own] IS NULL THEN
		RAISE WARNING 'rule % is disabled, so the threshold % was not saved', old.name, new_threshold;
	END IF;
	IF coalesce(levels[1], levels[2]) IS NULL THEN
		r.enabled := false;
		RETURN r;
	END IF;
	r.threshold := coalesce(levels[1], levels[2]);
	r.critical_threshold := CASE WHEN levels[1] IS NOT NULL THEN levels[2] END;
	r.severity := CASE WHEN levels[1] IS NULL THEN 'critical' ELSE replace(r.severity, 'critical', 'warning') END;
	RETURN r;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_set_severity IS
'the rule with one of its two thresholds turned on or off, or moved; NULL leaves that as it is';

-- What the successor cannot express, such as other channels for one severity, needs a separate rule. The successor then
-- gives that severity up, so that nothing is reported twice.
CREATE OR REPLACE FUNCTION haops_internal.legacy_rules_apply(changes jsonb) RETURNS SETOF text
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	simple constant pg_catalog.text[] := '{enabled, threshold, pending_for, keep_firing_for, every, repeat_every}';
	old haops_internal.legacy_rule_name;
	r haops.alert_rule;
	change pg_catalog.jsonb;
BEGIN
	FOR old IN SELECT * FROM haops_internal.legacy_rule_name n WHERE changes -> n.name <> '{}' ORDER BY n.name LOOP
		change := changes -> old.name;
		IF change - simple - '{channels, labels, page}'::text[] <> '{}' OR change - simple <> '{}' AND EXISTS (
			SELECT FROM haops_internal.legacy_rule_name n
			WHERE n.successor = old.successor AND (changes -> n.name) - simple IS DISTINCT FROM change - simple)
		THEN
			RETURN NEXT old.name;
			change := '{"enabled": false}';
		END IF;
		SELECT * INTO r FROM ONLY haops.alert_rule s WHERE s.name = old.successor FOR UPDATE;
		IF old.severity IS NOT NULL THEN
			r := haops_internal.legacy_rule_set_severity(r, old, (change ->> 'enabled')::boolean,
				(change ->> 'threshold')::double precision);
			change := change - '{enabled, threshold}'::text[];
		END IF;
		r := jsonb_populate_record(r, change);
		UPDATE ONLY haops.alert_rule s SET (enabled, severity, threshold, critical_threshold, pending_for,
			keep_firing_for, every, repeat_every, channels, labels, page) = (r.enabled, r.severity, r.threshold,
			r.critical_threshold, r.pending_for, r.keep_firing_for, r.every, r.repeat_every, r.channels, r.labels,
				r.page)
		WHERE s.name = old.successor;
	END LOOP;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rules_apply(jsonb) IS
'applies {old name: {column: value}} to the successors; returns the names that must become separate rules';

-- SET enabled = false would otherwise look like no change.
CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_switched() RETURNS trigger
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	NEW.changed_at := now();
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_switched() IS 'marks an old name whose column enabled is assigned';

-- A statement that also matches a successor or an own rule may match old names by accident, and must not turn a default
-- rule off through them. Neither must one that removes rules.
CREATE OR REPLACE FUNCTION haops_internal.legacy_rules_forward() RETURNS trigger
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	names pg_catalog.text[] := ARRAY(SELECT o.name FROM old_rows o JOIN haops_internal.legacy_rule_name n USING (name)
		WHERE o.is_default AND o.changed_at IS NULL ORDER BY 1);
	changes pg_catalog.jsonb;
	changed haops.alert_rule[];
	separate pg_catalog.text[];
BEGIN
	IF names = '{}' OR cardinality(names) = (SELECT count(*) FROM haops.alert_rule r WHERE r.tableoid <> TG_RELID)
		AND TG_OP = 'UPDATE'
	THEN
		RETURN NULL;
	ELSIF TG_OP = 'DELETE' OR EXISTS (SELECT FROM old_rows o
		WHERE NOT o.is_default OR o.name IN (SELECT n.successor FROM haops_internal.legacy_rule_name n))
	THEN
		names := ARRAY(SELECT n.name FROM haops_internal.legacy_rule_name n
			WHERE n.name = ANY (names) AND n.successor NOT IN (SELECT o.name FROM old_rows o) ORDER BY 1);
		IF names <> '{}' THEN
			RAISE WARNING 'deprecated rule names were not changed: %', array_to_string(names, ', ')
				USING HINT = 'To change these rules, update them in a separate statement. To remove one, disable it.';
		END IF;
		RETURN NULL;
	END IF;
	changes := jsonb_object_agg(o.name, (
		SELECT coalesce(jsonb_object_agg(c.key, c.value), '{}') FROM jsonb_each(to_jsonb(r) - 'changed_at') c
		WHERE c.value <> to_jsonb(o) -> c.key OR c.key = 'enabled' AND r.changed_at IS NOT NULL))
	FROM old_rows o JOIN haops.alert_rule r USING (name) WHERE o.name = ANY (names);
	changed := ARRAY(SELECT haops_internal.legacy_rule_row(c.key, c.value || '{"is_default": false}')
		FROM jsonb_each(changes) c);
	separate := ARRAY(SELECT haops_internal.legacy_rules_apply(changes));
	IF separate <> '{}' THEN
		INSERT INTO haops.alert_rule SELECT * FROM unnest(changed) r WHERE r.name = ANY (separate);
	END IF;
	RAISE NOTICE 'deprecated rule name: %', (SELECT string_agg(format(CASE WHEN n.name = ANY (separate)
		THEN '%s is now a separate rule, no longer a part of %s' ELSE 'the change of %s was applied to %s' END,
		n.name, n.successor), '; ' ORDER BY n.name) FROM haops_internal.legacy_rule_name n WHERE n.name = ANY (names));
	RETURN NULL;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rules_forward() IS 'passes a change of old names on to their successors';

-- ---- References ----

CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_inhibitors() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	NEW.inhibited_by := NEW.inhibited_by || ARRAY(
		SELECT DISTINCT n.successor FROM haops_internal.legacy_rule_name n JOIN haops_internal.legacy_rule USING (name)
		WHERE n.name = ANY (NEW.inhibited_by) AND n.successor <> ALL (NEW.inhibited_by || NEW.name));
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_inhibitors() IS 'adds the successors of old names to inhibited_by';

CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_silenced() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	pattern pg_catalog.text := NEW.matchers ->> 'rule';
	successors pg_catalog.text[];
	old_severity pg_catalog.text;
BEGIN
	SELECT array_agg(DISTINCT n.successor), CASE count(*) WHEN 1 THEN min(n.severity) END INTO successors, old_severity
	FROM haops_internal.legacy_rule_name n WHERE haops_internal.silence_fits(pattern, n.name)
		AND NOT EXISTS (SELECT FROM ONLY haops.alert_rule r WHERE haops_internal.silence_fits(pattern, r.name));
	IF cardinality(successors) = 1 THEN
		NEW.matchers := jsonb_strip_nulls(jsonb_build_object('severity', old_severity)) || NEW.matchers
			|| jsonb_build_object('rule', successors[1]);
	ELSIF successors = '{member_down, member_still_down}' THEN
		NEW.matchers := NEW.matchers || '{"rule": "member_*down"}';
	ELSIF successors IS NOT NULL THEN
		RAISE WARNING 'silence % matches only deprecated rule names, and silences nothing', NEW.id
			USING HINT = format('Silence these rules instead: %s.', array_to_string(successors, ', '));
	END IF;
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_silenced() IS 'makes a silence for an old name match its successor';

-- Triggers fire in the order of their names.
CREATE OR REPLACE TRIGGER legacy_forward_delete AFTER DELETE ON haops.alert_rule REFERENCING OLD TABLE AS old_rows
EXECUTE FUNCTION haops_internal.legacy_rules_forward();
CREATE OR REPLACE TRIGGER legacy_forward_update AFTER UPDATE ON haops.alert_rule REFERENCING OLD TABLE AS old_rows
EXECUTE FUNCTION haops_internal.legacy_rules_forward();
CREATE OR REPLACE TRIGGER legacy_refresh AFTER INSERT OR UPDATE OR DELETE ON haops.alert_rule
EXECUTE FUNCTION haops_internal.legacy_rules_refresh();
CREATE OR REPLACE TRIGGER legacy_inhibitors BEFORE INSERT OR UPDATE OF inhibited_by ON haops.alert_rule
FOR EACH ROW WHEN (NEW.inhibited_by <> '{}') EXECUTE FUNCTION haops_internal.legacy_rule_inhibitors();
CREATE OR REPLACE TRIGGER switched BEFORE UPDATE OF enabled ON haops_internal.legacy_rule
FOR EACH ROW EXECUTE FUNCTION haops_internal.legacy_rule_switched();
CREATE OR REPLACE TRIGGER legacy_rule BEFORE INSERT ON haops.alert_silence
FOR EACH ROW WHEN (NEW.matchers ? 'rule') EXECUTE FUNCTION haops_internal.legacy_rule_silenced();

CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_yield() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	DELETE FROM ONLY haops.alert_rule r WHERE r.name = NEW.name AND r.is_default AND r.changed_at IS NULL;
	RETURN NEW;
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_yield() IS
'frees a deprecated name for a user''s rule, because the second 1.0 release allowed such rules';
CREATE OR REPLACE TRIGGER legacy_yield BEFORE INSERT ON haops.alert_rule
FOR EACH ROW WHEN (NEW.name IN ('witness_down', 'archive_slow', 'blocks_many') AND NOT NEW.is_default)
EXECUTE FUNCTION haops_internal.legacy_rule_yield();

-- Each of these three covered a part of what another rule reports now, so it cannot stand for that rule.
CREATE UNLOGGED TABLE IF NOT EXISTS haops_update.default_rule (LIKE haops.alert_rule INCLUDING DEFAULTS);
INSERT INTO haops_update.default_rule (is_default, enabled, name, severity, comparison, threshold, unit, pending_for, every,
	inhibited_by, identified_by, query, summary, description, summary_zh, description_zh) VALUES
(true, false, 'witness_down', 'warning', '>', 60, 'seconds', '0', '15 s', '{}', '{node}',
	$$SELECT c.member AS node, extract(epoch FROM c.last_seen)::int AS value FROM haops.cluster c
	WHERE c.kind = 'witness'$$,
	'witness {node} has not answered for {value}', 'Check its machine and its process.',
	'见证节点 {node} 已 {value} 没有应答', '请检查其主机和进程。'),
(true, false, 'archive_slow', 'warning', NULL, NULL, NULL, '5 min', '1 min', '{archive_failing}', '{}',
	$$SELECT a.state FROM haops.wal_archiving a WHERE a.severity = 'warning'$$,
	'WAL archiving: {state}', 'See haops.wal_archiving.', 'WAL 归档：{state}', '请查看 haops.wal_archiving。'),
(true, false, 'blocks_many', 'critical', '>=', 10, NULL, '0', '15 s', '{}', '{database, username, application}',
	$$SELECT b.database, b.username, b.application, max(b.blocked) AS value FROM haops.blockers b GROUP BY 1, 2, 3$$,
	'{username} in {database} blocks {value} sessions', 'See haops.lock_tree and haops.blockers.',
	'{database} 中的 {username} 阻塞了 {value} 个会话', '请查看 haops.lock_tree 和 haops.blockers。');

GRANT SELECT ON haops_internal.legacy_rule_name TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.legacy_rule_row, haops_internal.legacy_rule_set_severity,
	haops_internal.legacy_rules_apply TO haops_operator;

-- For edited versions and copies of 1.0's query of lock_wait.
CREATE OR REPLACE VIEW haops_internal.timed_blocker AS
	SELECT CASE WHEN NOT prepared THEN session::integer END AS pid, CASE WHEN prepared THEN session END AS gid, session,
		database, username, blocked, remedy, now() - since AS xact_age, now() - since AS longest_wait,
		now() - since AS seen_for, value * interval '1 s' AS waits_total, NULL::interval AS idle_for,
		0::bigint AS transaction, true AS is_named,
		(SELECT threshold FROM haops.alert_rule WHERE name = 'lock_wait')
	FROM haops_internal.lock_alert WHERE value IS NOT NULL;
COMMENT ON VIEW haops_internal.timed_blocker IS 'deprecated: blockers for which sessions wait';

CREATE OR REPLACE VIEW haops_internal.told_holder AS SELECT database, username FROM haops_internal.lock_alert WHERE value IS NULL;
COMMENT ON VIEW haops_internal.told_holder IS 'deprecated: blockers for which no session is waiting now';
GRANT SELECT ON haops_internal.timed_blocker, haops_internal.told_holder TO pg_monitor;
-- rule_merge.sql: gives a default rule of an earlier release its current definition, except for what a user changed.
--
-- An update of the extension and the restore of a dump both need this. They find the user's changes by comparing each
-- part of the stored rule with the hash that the part had in the earlier release.

-- The hashes of all releases were computed by this function. So a new column joins a part only if it is NULL in the
-- default rules of those releases, and otherwise becomes a new part at the end.
CREATE OR REPLACE FUNCTION haops_internal.rule_parts(rule haops.alert_rule, OUT number integer, OUT columns jsonb,
	OUT hash text) RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 12
SET search_path = pg_catalog, pg_temp
SET intervalstyle = postgres
SET extra_float_digits = 1
AS $$
	SELECT p.number::integer, c.columns, left(md5(jsonb_strip_nulls(c.columns)::text), 6)
	FROM unnest(ARRAY['query', 'databases evaluate_on', 'identified_by', 'inhibited_by equal_labels',
		'comparison threshold critical_threshold end_threshold unit', 'severity', 'pending_for', 'keep_firing_for',
		'every', 'summary summary_zh', 'description description_zh', 'remedy']) WITH ORDINALITY AS p (names, number),
		LATERAL (SELECT jsonb_object_agg(n, to_jsonb(rule) -> n) FROM string_to_table(p.names, ' ') n) AS c (columns)
$$;
COMMENT ON FUNCTION haops_internal.rule_parts(haops.alert_rule) IS
'the groups of columns that belong together, with hashes';

-- The Makefile fills in the rows from src/upgrade/released/rules.
CREATE OR REPLACE VIEW haops_internal.released_rule (version, name, hashes) AS VALUES
	('1.0', 'archive_failing', 'c49e63bd87f04f8345b0807f28f3c3177ab061240001efcdc4c322a0832dc52e955c479c'),
	('1.0', 'archive_unreadable', '5d23f9bd87f09b206219290c28f3c3177ab0bb8d2901efcdb48afdc5dbd8bcd99b57a02d'),
	('1.0', 'backup_damaged', 'e9204bbd87f0f6cca049a2c328f3c30c98ffbb8d2901efcdb48afd08b122ff1619d76346'),
	('1.0', 'backup_disk_full', '092cc7bd87f09b206219290c386baf0c98ff2948a6fc0b6eb48afd8be4ec60273957a02d'),
	('1.0', 'backup_failing', '074460bd87f09b206243938428f3c30c98ffdd42e201efcdb48afd3ede1bb00145138291'),
	('1.0', 'backup_hole', 'd790fdbd87f0f344f1b0807f28f3c3177ab0f941b801efcdb48afdbc7bec4c4e54d76346'),
	('1.0', 'backup_old', '2aeaf8bd87f09b206219290c3b60bc177ab03514eb01efcdb48afd1c78ab588da3138291'),
	('1.0', 'backup_server_behind', '657c90bd87f09b20624393845418be0c98ff98cf2a01efcdb48afd94c73d95152257a02d'),
	('1.0', 'backup_server_silent', '44e72cbd87f09b2062b0807f081c5e177ab0f941b830df27b48afddfce2616177657a02d'),
	('1.0', 'backup_server_stalled', '17c4ecbd87f09b206219290c99914b177ab061240001efcdb48afd27b6cf186a3057a02d'),
	('1.0', 'cache_hit', 'ed1df5bd87f0421fbcb0807f610e31ffe99b2356b3847563168b30842b9c3433f64a7cd6'),
	('1.0', 'channel_failing', '897577bd87f0bb3db9b0807f28f3c30c98fff941b8397cc84fa1852b58bbcbf364c9442d'),
	('1.0', 'channel_unusable', 'a786a81c190cbb3db9b0807f99914b0c98fff941b811338f4fa185d6e1c312cd8a3efb77'),
	('1.0', 'checkpoints_requested', '3e6a90bd87f04f8345b0807fcdc38c0c98ff00fc2911338f7c0acf347b47861d5ae0a555'),
	('1.0', 'checksum_failure', 'b05fb31c190c29f03fb0807f28f3c3177ab000fc2930df27b48afd4270f1456e318a23e7'),
	('1.0', 'commit_hangs', '81dd2cbd87f09b20629bbb1cf61795177ab000fc2911338f422847e2a2fc2133c2d71a93'),
	('1.0', 'commits_wait', 'ad13fbbd87f09b2062b0807f99914b177ab09cd418a6184142284706b34e31e1ae5a0248'),
	('1.0', 'connection_limit', 'e0b4e1bd87f0c22f8eb0807f64de7c0c98fff941b801efcd4fa185103752c424770c5955'),
	('1.0', 'connections_over_200', 'cefffabd87f09b2062b0807f8df44e0c98fff941b811338f4fa18579f294d87ecd0c5955'),
	('1.0', 'connections_refused', 'a2a4b3bd87f01a6eb1b0807f28f3c3177ab0f941b801efcd4fa185b0a6877247ae1dc129'),
	('1.0', 'connections_used', '9ed9fa1c190c9b2062b0807f64de7c0c98fff941b801efcd4fa185b9458084db8c0c5955'),
	('1.0', 'deadlocks', 'b811b1bd87f0421fbcb0807fab49f20c98ff00fc29bb5263168b30b74aa73778451dc129'),
	('1.0', 'disk_used', '7c39391c190c888495b0807f9a6cf60c98ff00fc29397cc8b48afdb1c43250d6b76d0dfb'),
	('1.0', 'drill_failed', '4e3f66bd87f09b2062b0807f28f3c3177ab000fc2930df27b48afdd9b1a66beaeba8189b'),
	('1.0', 'drill_not_tried', '716913bd87f09b206219290c28f3c30c98ff3514eb01efcdb48afd4a62491b25e1a8189b'),
	('1.0', 'drill_old', 'e174d9bd87f09b206202cfba3b60bc0c98ff3514eb01efcdb48afd9205ef2e2edaa0c0c3'),
	('1.0', 'forced_vacuum', '916d2bbd87f09b2062cf6b51d83c770c98ff00fc2930df277c0acf40617d96217c4abc1e'),
	('1.0', 'idle_in_transaction', '0d44bbbd87f0125f52241e765cd5140c98ff00fc29366176c4c3229a3a8f60e47f76ec84'),
	('1.0', 'invalid_index', 'a6bb16bd87f03a5379b0807f28f3c30c98ff3514eb11338f7c0acf7d291b02fc0d7fd9b1'),
	('1.0', 'lag_bytes', '08f2bbbd87f01a6eb10176d51b7ef90c98ff5837ad11338f4fa1856559a44590d4d71a93'),
	('1.0', 'lag_seconds', 'c47fcabd87f01a6eb16b676a77f78e0c98ffbb8d2911338f4fa18501cf1f240022d71a93'),
	('1.0', 'local_slot_lost', '488fdc1c190c1bfc74b0807f28f3c3177ab000fc2911338fc4c322491e390cc980312fa8'),
	('1.0', 'local_slot_unread', 'f12f911c190c1bfc74f8466c867fda0c98ff61240001efcdb48afdc3e2b7caaaeb312fa8'),
	('1.0', 'lock_wait', '932d8ebd87f0125f5258f6ad75713e0c98ff00fc293661764fa18586b5248e070176ec84'),
	('1.0', 'long_transaction', '955ee2bd87f0125f521dcf30fbde2c0c98ff00fc2911338fb48afd6534b11032d95a2bf5'),
	('1.0', 'member_down', '101d8fbd87f01a6eb15f6b2b7a82b60c98ff00fc2930df27422847c1f3009061a75a0248'),
	('1.0', 'member_still_down', '101d8fbd87f01a6eb1b0807f402998177ab000fc2930df274fa185f65ce14a64ad5a0248'),
	('1.0', 'prepared_transaction', '783200bd87f0a925c3241e76e719bc0c98ff00fc2911338fb48afd631f618a68025a2bf5'),
	('1.0', 'recipient_refused', '5f521dbd87f0bb3db9b0807f28f3c30c98ff00fc29397cc84fa185d5de518def23ccda82'),
	('1.0', 'replay_paused', '92cba2bd87f01a6eb1b0807f28f3c30c98fff941b811338f4fa1858edffe805aebd71a93'),
	('1.0', 'rollbacks', '1362c8bd87f0421fbcb0807f3166950c98ff2948a6bb5263b48afd76b27f5b6e0d1dc129'),
	('1.0', 'rule_not_evaluated', 'b4b2f5bd87f01a6eb1b0807f28f3c30c98ff2948a611338fb48afdb8e2bf2cc1dfe8bca4'),
	('1.0', 'samples_stale', 'e11360bd87f0421fbcb0807f8808990c98ff00fc2911338f168b30c690cb7f96679f12f6'),
	('1.0', 'sequence_ends', 'c3d9bebd87f033b04eb0807f644c310c98ff00fc2930df27a0c400898b83f87d70cec6fc'),
	('1.0', 'setting_pending', '8505a91c190c9b2062b0807f99914bffe99b00fc2930df277c0acf63a3196643859bae1b'),
	('1.0', 'settings_drift', '13ee6ebd87f09b2062b0807f28f3c30c98ff2948a611338f7c0acfc889baaa158603b003'),
	('1.0', 'slot_in_danger', 'aa0cd6bd87f01bfc74105669945b680c98ff00fc2901efcdc4c322872bd3eb20cd312fa8'),
	('1.0', 'slot_lost', '53d461bd87f01bfc74b0807f99914b177ab000fc2911338fc4c322491e390cc980312fa8'),
	('1.0', 'slot_unread', 'b68bfebd87f01bfc74589345867fda0c98ff61240001efcdb48afdc3e2b7caaaeb312fa8'),
	('1.0', 'standby_needs_clone', '749aeabd87f01a6eb1b0807f28f3c3177ab0a14ff811338f4fa185c405324067b874a478'),
	('1.0', 'standby_no_wal', 'e402b7bd87f01a6eb1a44bb428f3c3177ab0f941b811338f4fa1850c14303adfa85a0248'),
	('1.0', 'table_bloat', '87f40abd87f020d976b0807fef541f0c98ff0892c711338f8cf5820b813a3b8362debd19'),
	('1.0', 'temp_bytes', '4850c4bd87f0421fbcb0807f5417faffe99b00fc29bb5263168b308ced0c0adf6c4a7cd6'),
	('1.0', 'volume_lost', '9852c6bd87f01a6eb1fc0e7a28f3c3177ab09cd41811338f4fa1855b3d2a7d608038f3b1'),
	('1.0', 'xid_age', 'a1d0efbd87f09b2062b0807f1a3a040c98ff00fc2930df277c0acf62c75f66b9884abc1e'),
	('1.1', 'archive_failing', 'c49e63bd87f04f8345b0807f28f3c3177ab061240001efcdc4c322a0832d9a35fc1df46e'),
	('1.1', 'archive_hole', '628370bd87f0118ab4b0807f28f3c3177ab000fc2930df27c4c322c26fc73b736c1df46e'),
	('1.1', 'archive_slow', '7b39e3bd87f09b2062b24b5299914b0c98ff61240030df27b48afd19a28b263fd31dc129'),
	('1.1', 'archive_unreadable', '5d23f9bd87f09b206219290c28f3c3177ab0bb8d2901efcdb48afdcb430fbcd99bedf7fc'),
	('1.1', 'backup_bad_pages', 'f3c881bd87f09b2062b0807f28f3c3177ab000fc2930df27b48afdfb421af7db865a2a14'),
	('1.1', 'backup_damaged', '2d96e6bd87f0f6cca049a2c328f3c30c98ffbb8d2901efcdb48afd08b122c2064bd76346'),
	('1.1', 'backup_disk_full', '092cc7bd87f09b206219290c386baf0c98ff2948a6fc0b6eb48afd04499f1ca94dedf7fc'),
	('1.1', 'backup_failing', '8c7988bd87f09b206243938428f3c30c98ffdd42e201efcdb48afd3ede1bcfb0e15a2a14'),
	('1.1', 'backup_hole', 'd790fdbd87f0f344f1b0807f28f3c3177ab0f941b801efcdb48afdbc7bec4c4e54d76346'),
	('1.1', 'backup_old', '2aeaf8bd87f09b206219290c3b60bc177ab03514eb01efcdb48afd1c78ab588da35a2a14'),
	('1.1', 'backup_server_behind', '657c90bd87f09b20624393845418be0c98ff98cf2a01efcdb48afd94c73d313a1fedf7fc'),
	('1.1', 'backup_server_silent', '44e72cbd87f09b2062b0807f081c5e177ab0f941b830df27b48afddfce26161776edf7fc'),
	('1.1', 'backup_server_stalled', '17c4ecbd87f09b206219290c99914b177ab061240001efcdb48afd27b6cf186a30edf7fc'),
	('1.1', 'blocks_many', 'db664dbd87f00a0754e1f16d8659ef177ab000fc2930df274fa185b082903df7e81dc129'),
	('1.1', 'cache_hit', 'ed1df5bd87f0421fbcb0807f610e31ffe99b2356b3847563168b30842b9c7a79352c98ae'),
	('1.1', 'channel_failing', '897577bd87f0bb3db9b0807f28f3c30c98fff941b8397cc84fa1852b58bb8a30e2c9442d'),
	('1.1', 'channel_unusable', '615e8c1c190cbb3db9b0807f99914b0c98fff941b811338f4fa185d6e1c390897e3efb77'),
	('1.1', 'checkpoints_requested', '3e6a90bd87f04f8345b0807fcdc38c0c98ff00fc2911338f7c0acf9e18a5cfabe2bc527a'),
	('1.1', 'checksum_failure', 'b05fb31c190c29f03fb0807f28f3c3177ab000fc2930df27b48afd4270f1ddb1ec8a23e7'),
	('1.1', 'collation_version', '550087bd87f0421fbcb0807f99914b177ab000fc2930df277c0acf94c9b01982c72d0a7b'),
	('1.1', 'commit_hangs', '81dd2cbd87f09b20629bbb1cf61795177ab000fc2911338f422847e2a2fc8d59e2499ffb'),
	('1.1', 'commits_wait', 'ad13fbbd87f09b2062b0807f99914b177ab09cd418a6184142284706b34eaea6445a0248'),
	('1.1', 'connection_limit', 'e0b4e1bd87f0c22f8eb0807f64de7c0c98fff941b801efcd4fa185103752c424770c5955'),
	('1.1', 'connections_over_200', 'cefffabd87f09b2062b0807f8df44e0c98fff941b811338f4fa18579f294d87ecd0c5955'),
	('1.1', 'connections_refused', 'c11fc6bd87f01a6eb1b0807f28f3c3177ab0f941b801efcd4fa185b0a68729352f1dc129'),
	('1.1', 'connections_used', '9ed9fa1c190c9b2062b0807f64de7c0c98fff941b801efcd4fa185b9458077f0340c5955'),
	('1.1', 'deadlocks', 'b811b1bd87f0421fbcb0807fab49f20c98ff00fc29bb5263168b30b74aa73778451dc129'),
	('1.1', 'disk_used', '7c39391c190c888495b0807f9a6cf60c98ff00fc29397cc8b48afdb1c43233977ed04cd4'),
	('1.1', 'drill_failed', '4e3f66bd87f09b2062b0807f28f3c3177ab000fc2930df27b48afdd9b1a66beaeb8b14d7'),
	('1.1', 'drill_not_tried', '716913bd87f09b206219290c28f3c30c98ff3514eb01efcdb48afd4a62491b25e18b14d7'),
	('1.1', 'drill_old', 'e174d9bd87f09b206202cfba3b60bc0c98ff3514eb01efcdb48afd9205ef2e2edaa0c0c3'),
	('1.1', 'forced_vacuum', '916d2bbd87f09b2062cf6b51d83c770c98ff00fc2930df277c0acfd03c11bc572f080fa1'),
	('1.1', 'hook_failing', '1806cd1c190c6995b3b0807f28f3c3177ab0a14ff830df274fa185791747f8a9d287d9dc'),
	('1.1', 'idle_in_transaction', '65922bbd87f0125f52241e765cd5140c98ff00fc29366176c4c322cad6f3aa286c76ec84'),
	('1.1', 'invalid_index', 'f6e8026f59823a5379b0807f28f3c30c98ff3514eb11338fe6c3b5dd5e1025b49d574494'),
	('1.1', 'lag_bytes', '08f2bbbd87f01a6eb10176d51b7ef90c98ff5837ad11338f4fa1856559a444a764499ffb'),
	('1.1', 'lag_seconds', 'c47fcabd87f01a6eb16b676a77f78e0c98ffbb8d2911338f4fa18501cf1f44a764499ffb'),
	('1.1', 'local_slot_lost', '488fdc1c190c1bfc74b0807f28f3c3177ab000fc2911338fc4c322491e395ecf0a0891f9'),
	('1.1', 'local_slot_unread', 'f12f911c190c1bfc74f8466c867fda0c98ff61240001efcdb48afdc3e2b717315c0891f9'),
	('1.1', 'lock_wait', '6bfd71bd87f0125f5258f6ad75713e0c98ff00fc293661764fa185f8f496b1303b76ec84'),
	('1.1', 'long_transaction', '56597bbd87f0125f521dcf30fbde2c0c98ff00fc2911338fb48afd8b9a8f619a6cde5501'),
	('1.1', 'member_down', '101d8fbd87f01a6eb15f6b2b7a82b60c98ff00fc2930df27422847c1f30089509c5a0248'),
	('1.1', 'member_still_down', '101d8fbd87f01a6eb1b0807f402998177ab000fc2930df274fa185f65ce14a64ad5a0248'),
	('1.1', 'prepared_transaction', '783200bd87f0a925c3241e76e719bc0c98ff00fc2911338fb48afd1c4e7220bd4dde5501'),
	('1.1', 'recipient_refused', 'a673c5bd87f0bb3db9b0807f28f3c30c98ff00fc29397cc84fa185d5de51b07706ccda82'),
	('1.1', 'replay_paused', '92cba2bd87f01a6eb1b0807f28f3c30c98fff941b811338f4fa1858edffe0f7eb0499ffb'),
	('1.1', 'rollbacks', '9e2fa7bd87f0421fbcb0807f3166950c98ff2948a6bb5263b48afd1daf008ccc291dc129'),
	('1.1', 'rule_not_evaluated', '0661c3bd87f01a6eb1b0807f28f3c30c98ff2948a611338fb48afdb8e2bf4680c6e8bca4'),
	('1.1', 'samples_stale', '81b630bd87f0421fbcb0807f8808990c98ff00fc2911338f168b30c690cb18e9b29f12f6'),
	('1.1', 'sequence_ends', 'b889e26f598233b04eb0807f644c310c98ff00fc2930df27e6c3b5a6c1b417b64c907a2f'),
	('1.1', 'setting_pending', '8505a91c190c9b2062b0807f99914bffe99b00fc2930df277c0acf63a3196131709bae1b'),
	('1.1', 'settings_drift', '13ee6ebd87f09b2062b0807f28f3c30c98ff2948a611338f7c0acfc889ba6ac06a03b003'),
	('1.1', 'slot_in_danger', 'aa0cd6bd87f01bfc74105669945b680c98ff00fc2901efcdc4c322128942cb7eb60891f9'),
	('1.1', 'slot_lost', '53d461bd87f01bfc74b0807f99914b177ab000fc2911338fc4c322491e395ecf0a0891f9'),
	('1.1', 'slot_unread', 'b68bfebd87f01bfc74589345867fda0c98ff61240001efcdb48afdc3e2b717315c0891f9'),
	('1.1', 'slow_statement', '2f2da2bd87f0d9e8b7b0807f14ef910c98ff00fc29bb5263b48afdaf6d35054a18f830a8'),
	('1.1', 'standby_needs_clone', 'e0fb7dbd87f01a6eb1b0807f28f3c3177ab0a14ff811338f4fa185c405322993d974a478'),
	('1.1', 'standby_no_wal', '3a3f69bd87f01a6eb1a44bb428f3c3177ab0f941b811338f4fa185ebd0b26df1085a0248'),
	('1.1', 'subscription_failing', 'e541aabd87f0d4c956b0807f99914b177ab0bb8d2911338f4fa185efd3297727b481b12e'),
	('1.1', 'table_bloat', 'c280076f598220d976b0807fef541f0c98ff0892c711338f8cf582edd67c3b8362dcc5f3'),
	('1.1', 'temp_bytes', '4850c4bd87f0421fbcb0807f5417faffe99b00fc29bb5263168b308ced0c0adf6c2c98ae'),
	('1.1', 'volume_lost', '4d2ed4bd87f01a6eb1fc0e7a28f3c3177ab09cd41811338f4fa1855b3d2a3caa3c38f3b1'),
	('1.1', 'witness_down', 'e868a8bd87f01a6eb1e1f16d6c13470c98ff00fc2930df274fa185d8042a6c01a41dc129'),
	('1.1', 'xid_age', 'a1d0efbd87f09b2062b0807f1a3a040c98ff00fc2930df277c0acf62c75f2b1d40080fa1')
;
COMMENT ON VIEW haops_internal.released_rule IS 'the default rules of each release, with the hashes of their parts';

CREATE OR REPLACE FUNCTION haops_internal.rule_merge(stored haops.alert_rule, shipped haops.alert_rule, stored_version text)
RETURNS haops.alert_rule
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN stored.changed_at IS NULL THEN shipped
		WHEN bool_or(number = 1) THEN jsonb_populate_record(stored, jsonb_object_agg(c.key, c.value)) ELSE stored END
	FROM haops_internal.rule_parts(stored) o JOIN haops_internal.rule_parts(shipped) n USING (number),
		jsonb_each(n.columns) c, haops_internal.released_rule r
	WHERE (r.version, r.name) = (stored_version, stored.name) AND o.hash = substr(r.hashes, 6 * number - 5, 6)
$$;
COMMENT ON FUNCTION haops_internal.rule_merge(haops.alert_rule, haops.alert_rule, text) IS
'a default rule of an earlier release with the new definition of each unchanged part, unless its query was changed';

-- A dump does not name its release. The newest one that had this query is assumed, which at worst keeps an old default.
CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_restored() RETURNS trigger
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN coalesce((SELECT haops_internal.rule_merge(NEW, r, e.version)
		FROM ONLY haops.alert_rule r JOIN haops_internal.released_rule e USING (name), haops_internal.rule_parts(NEW) p
		WHERE r.name = NEW.name AND r.is_default AND r.changed_at IS NULL AND r.query <> NEW.query
			AND p.number = 1 AND p.hash = left(e.hashes, 6)
		ORDER BY string_to_array(e.version, '.')::integer[] DESC LIMIT 1), NEW);
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_restored() IS
'updates a changed default rule from a dump of an earlier release';
CREATE OR REPLACE TRIGGER legacy_restored BEFORE INSERT ON haops.alert_rule
FOR EACH ROW WHEN (NEW.is_default AND NEW.changed_at IS NOT NULL)
EXECUTE FUNCTION haops_internal.legacy_rule_restored();

GRANT SELECT ON haops_internal.released_rule TO haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.rule_parts, haops_internal.rule_merge TO haops_operator;
-- 99_grants.sql: PUBLIC may read and change nothing. Each part ends with the grants on its own objects.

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
	haops_internal.warn_outside_alert_database(), haops_internal.with_statements(text, timestamptz) TO PUBLIC;

GRANT INSERT, UPDATE, DELETE ON haops.alert_evaluation, haops.alert_notification, haops.alert_silence TO haops_worker;

-- pg_dump reads the rules and the silences, and the owner of a database must still be able to dump it.
-- His vacuumdb and reindexdb name every table, which takes USAGE on its schema.
GRANT USAGE ON SCHEMA haops, haops_internal TO pg_database_owner;
GRANT SELECT ON haops.alert_rule, haops.alert_silence, haops.alert_silence_id_seq TO pg_database_owner, pg_monitor;
-- update_rules.sql: default rules get their new definitions, except for what a user has changed.
-- New ones are added.

UPDATE haops_update.default_rule SET owner = pg_get_userbyid(10), owner_id = 10;

-- The trigger would mark them as changed.
ALTER TABLE haops.alert_rule DISABLE TRIGGER written;
DO $$
BEGIN
	EXECUTE format('UPDATE ONLY haops.alert_rule r SET (%s) = (SELECT * FROM haops_internal.rule_merge(r,'
		' ROW(d.*)::haops.alert_rule, ''1.1'')) FROM haops_update.default_rule d'
		' WHERE d.name = r.name AND r.is_default AND to_jsonb(r) <> to_jsonb(d)',
		string_agg(quote_ident(attname), ', ' ORDER BY attnum))
	FROM pg_attribute WHERE attrelid = 'haops_update.default_rule'::regclass AND attnum > 0;
END
$$;

-- A missing rule that the last release had was deleted by the user, and does not come back.
INSERT INTO haops.alert_rule SELECT * FROM haops_update.default_rule
WHERE name NOT IN (SELECT name FROM haops_internal.released_rule WHERE version = '1.1')
ON CONFLICT DO NOTHING;
ALTER TABLE haops.alert_rule ENABLE ALWAYS TRIGGER written;

DO $$
DECLARE
	taken pg_catalog.text;
BEGIN
	FOR taken IN SELECT name FROM ONLY haops.alert_rule r JOIN haops_update.default_rule d USING (name)
		WHERE NOT r.is_default ORDER BY name
	LOOP
		RAISE WARNING 'default rule "%" is not installed, because one of your own rules has this name', taken
			USING HINT =
				'Your rule is unchanged. To use both, see "Default rules" on the page "Upgrade" of the manual.';
	END LOOP;
END
$$;
-- update_end.sql: repeats the DBA's privileges and options, and removes what only the update needs.

CALL haops_update.restore_privileges();

SELECT haops_update.run_as(relowner, format('ALTER TABLE %s SET (%s)', s.identity, array_to_string(s.reloptions, ', ')))
FROM haops_update.relation_option s JOIN pg_class c ON c.oid = to_regclass(s.identity) WHERE s.reloptions IS NOT NULL;

SELECT set_config('role', caller, true) FROM haops_update.context WHERE caller <> current_setting('role');
DROP SCHEMA haops_update CASCADE;
