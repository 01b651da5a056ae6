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
		RAISE 'pg_haops is not created with standard_conforming_strings = off' USING HINT =
			'SET it on in this session.';
	END IF;
	-- A newer library is accepted, because an update over several versions runs the scripts of the earlier ones.
	IF EXISTS (SELECT FROM pg_settings WHERE name = 'pg_haops.state_directory')
		AND string_to_array(coalesce(current_setting('pg_haops.version', true), '1.0'), '.')::integer[]
			< string_to_array('1.1', '.')::integer[]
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
-- place, missing tables are created, and the default rules go into haops_update.default_rule. What that cannot do, such
-- as a new column of a table or another result type of a function, needs a statement in update_changes.sql.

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
-- would leave it out from then on. So it is taken back here, and repeated at the end.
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
		WHERE (b.grantee, b.privilege_type) = (a.grantee, a.privilege_type) AND b.is_grantable >= a.is_grantable);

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

-- The default rules of the second 1.0 release. One that is missing was deleted, and does not come back.
CREATE UNLOGGED TABLE haops_update.shipped_rule AS SELECT unnest('{
	archive_failing, archive_unreadable, backup_damaged, backup_disk_full, backup_failing, backup_hole,
	backup_old, backup_server_behind, backup_server_silent, backup_server_stalled, cache_hit, channel_failing,
	channel_unusable, checkpoints_requested, checksum_failure, commit_hangs, commits_wait, connection_limit,
	connections_over_200, connections_refused, connections_used, deadlocks, disk_used, drill_failed,
	drill_not_tried, drill_old, forced_vacuum, idle_in_transaction, invalid_index, lag_bytes, lag_seconds,
	local_slot_lost, local_slot_unread, lock_wait, long_transaction, member_down, member_still_down,
	prepared_transaction, recipient_refused, replay_paused, rollbacks, rule_not_evaluated, samples_stale,
	sequence_ends, setting_pending, settings_drift, slot_in_danger, slot_lost, slot_unread, standby_needs_clone,
	standby_no_wal, table_bloat, temp_bytes, volume_lost, xid_age}'::text[]) AS name;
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
	-- A trigger's condition can run code when it is defined, so the owner of its table defines it.
	SELECT t.tgname, c.relowner, regexp_replace(pg_get_triggerdef(t.oid), '^CREATE TRIGGER', 'CREATE OR REPLACE TRIGGER')
	FROM d JOIN pg_trigger t ON (t.tableoid, t.oid) = (d.classid, d.objid) JOIN pg_class c ON c.oid = t.tgrelid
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
-- update_changes.sql: changes since 1.0 that running the install script again cannot make; see update_begin.sql.
--
-- They run before it, on the second 1.0 catalog. The objects of the first one are out of the way by then, so write
-- ALTER TABLE IF EXISTS and DROP ... IF EXISTS.

-- Messages have replaced text.
DROP VIEW IF EXISTS haops_internal.settings_not_compared;
DROP FUNCTION IF EXISTS haops_internal.emptied_note(oid), haops_internal.inspect_objects(),
	haops_internal.lack_of_space(numeric), haops_internal.rebuild_locks(), haops_internal.report_chinese(text),
	haops_internal.report_clauses(), haops_internal.report_finding(text, boolean),
	haops_internal.report_merge(json, json), haops_internal.report_sections(), haops_internal.standbys_wait();

ALTER TABLE IF EXISTS haops_internal.alert ADD summary_zh text;
ALTER TABLE IF EXISTS haops_internal.alert ADD summary_en text, ADD worst jsonb;
ALTER TABLE IF EXISTS haops.alert_rule
	ADD databases text[] CONSTRAINT databases_are_1_to_100_patterns
		CHECK (cardinality(databases) BETWEEN 1 AND 100 AND octet_length(databases::text) <= 8192
			AND array_position(databases, NULL) IS NULL),
	ADD CONSTRAINT only_the_leader_evaluates_other_databases CHECK (databases IS NULL OR evaluate_on = 'leader');

-- The lock history has replaced these; legacy_rules.sql defines the first two anew.
DROP VIEW IF EXISTS haops_internal.told_holder, haops_internal.timed_blocker, haops_internal.lock_cause,
	haops_internal.lock_holder, haops_internal.lasting_holder;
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
			USING HINT = 'If its subscribers have the extension, update it there, too.';
	ELSE
		RAISE EXCEPTION 'publication "%" would take up the tables of pg_haops, and stop its subscribers', publication
			USING ERRCODE = 'object_not_in_prerequisite_state', HINT = 'Publish FOR TABLES IN SCHEMA instead. If its '
				'consumers leave out the schemas haops and haops_internal, first SET haops.published = on.';
	END IF;
END
$$;

CREATE SCHEMA IF NOT EXISTS haops;
COMMENT ON SCHEMA haops IS 'pg_haops: views and functions for administrators';

-- Everything that only the views, the functions and the workers of pg_haops use. It may change in every version.
CREATE SCHEMA IF NOT EXISTS haops_internal;
COMMENT ON SCHEMA haops_internal IS 'pg_haops: what the objects in schema haops are made of; not to be used directly';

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
			RAISE EXCEPTION 'whoever logs in as "%" can use the role haops_worker', held.holder
				USING ERRCODE = 'object_not_in_prerequisite_state', HINT = 'Drop that role, or take it from him.';
		END IF;
		RAISE WARNING 'whoever logs in as "%" controls the role %, which gets rights now', held.holder, held.rolname;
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
'the text, with a question mark for each byte that is invalid, or that a client in UTF8 could not get';

CREATE OR REPLACE FUNCTION haops_internal.from_utf8(bytea) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_from_utf8';
COMMENT ON FUNCTION haops_internal.from_utf8(bytea) IS
'the text, with question marks for what this database can''t hold';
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
'of equally advanced members the one with the higher priority is elected; 0: never the leader';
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
('access.owners', 'objects there belong to %s', '其中的对象属于 %s'),
('access.superuser', 'may log in as a superuser', '可以以超级用户登录'),
('access.password_expires', 'its password ends, or ended, at %s', '其密码于 %s 到期'),
('access.open_schema',
	'everybody may create objects in it: give CREATE to those who do, and only then take it from PUBLIC',
	'任何人都能在其中建对象：先把 CREATE 授予需要的人，再从 PUBLIC 收回'),
('access.definer', 'SECURITY DEFINER of %I without a search_path of its own: give it one with the schemas that it uses',
	'以 %I 的权限运行，却没有自己的 search_path：请为它设置所用的模式'),

('activity.connections', '%s of %s used (%s percent): %s active, %s idle, %s idle in transaction',
	'已用 %s / %s（%s%%）：活动 %s，空闲 %s，事务中空闲 %s'),
('activity.checkpoints',
	'up to %s percent of the checkpoints came by the volume of WAL; max_wal_size is %s; a change needs a reload',
	'检查点中至多有 %s%% 由 WAL 量触发；max_wal_size 为 %s；修改后需要重新加载'),
('activity.deadlocks', '%s deadlocks in %s', '%2$s 内发生 %1$s 次死锁'),
('activity.cache_hit', '%s percent of %s pages found in shared buffers; after a bulk load or a dump that is no trouble',
	'%2$s 个页面中有 %1$s%% 命中共享缓冲区；批量导入或导出之后这是正常的'),
('activity.rollbacks', '%s of %s transactions rolled back', '%2$s 个事务中有 %1$s 个回滚'),
('activity.temporary_files', '%s written to %s temporary files', '向 %2$s 个临时文件写入了 %1$s'),

('age.database', '%s percent of the transactions used up, %s of the multixacts (ages %s and %s)',
	'事务号已用 %s%%，多事务号已用 %s%%（年龄 %s、%s）'),
('age.no_connections', 'allows no connections: autovacuum alone gets at it', '不允许连接，只有自动清理能处理'),
('age.one_by_one',
	'the fix takes the worst: look again after it; for all at once: vacuumdb --all --no-truncate --min-xid-age '
	'450000000, or --min-mxid-age',
	'修复语句只处理最严重的部分：执行后请再次检查；一次处理全部：vacuumdb --all --no-truncate --min-xid-age '
	'450000000，或 --min-mxid-age'),
('age.temporary', '%s; only its own session can freeze it: end that one', '%s；只有它所属的会话能冻结它：请结束该会话'),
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
('answer.none', 'no answer from the receiver', '连接不上接收方，或它没有及时应答'),
('answer.refused', 'the receiver refuses the message', '接收方拒绝了消息'),
('answer.other', 'see haops.alert_channel', '见 haops.alert_channel'),
('answer.status', '%s (%s %s)', '%s（%s %s）'),
('answer.bad_line', 'error in line %s, see haops.alert_channel', '第 %s 行有误，详见 haops.alert_channel'),

('archive.waiting', '%s files wait', '%s 个文件在等待'),
('archive.oldest', 'the oldest since %s', '最早的已等待 %s'),
('archive.last_failed', 'last failed %s', '最近失败于 %s'),
('archive.gap', '%s missing from %s on', '自 %2$s 起缺少 %1$s 个文件'),
('archive.stores_nothing', 'it reports success, and stores nothing', '它报告成功，却没有保存任何内容'),

('bloat.unknown_columns', 'columns without statistics: %s', '没有统计信息的列：%s'),
('bloat.dropped_columns', 'dropped columns that older rows still contain: %s', '旧行中仍保留的已删除列：%s'),
('bloat.dropped_toast', 'their part of TOAST is unknown: measure it', '它们在 TOAST 中占用的空间未知：请实测'),
('bloat.added_columns', 'added columns that older rows do not contain: %s', '旧行中没有的新增列：%s'),
('bloat.partitions_changed', 'old statistics in some partitions; sum of %s', '部分分区的统计信息过旧；合计 %s'),
('bloat.sum', 'sum of %s', '合计 %s'),
('bloat.some_partitions', '%s partitions, %s of which are not estimated', '%s 个分区，其中 %s 个未估算'),
('bloat.partitions', '%s partitions', '%s 个分区'),
('bloat.toast_size', 'in its TOAST table: %s', '在其 TOAST 表中：%s'),
('bloat.unknown_keys', 'columns without statistics, or of type name: %s', '没有统计信息或类型为 name 的列：%s'),
('bloat.never_analyzed', 'never vacuumed or analyzed, or empty at that time', '从未清理或分析，或当时为空'),
('bloat.rows_changed', 'old statistics: all rows may have changed; ANALYZE or measure it',
	'统计信息过旧：所有行都可能已改变；请 ANALYZE 或实测'),
('bloat.rows_added', 'old statistics: rows were only added, perhaps wider ones; ANALYZE or measure it',
	'统计信息过旧：只插入过行，新行可能更宽；请 ANALYZE 或实测'),
('bloat.not_btree', 'only a btree can be estimated: see haops.relation_bloat()',
	'只能估算 btree 索引：见 haops.relation_bloat()'),
('bloat.doubtful', 'partial, or with wide or repeated keys, NULLs or TOAST: statistics say too little; measure it',
	'部分索引，或含有较宽、重复的键、NULL 或 TOAST：统计信息不足，请实测'),
('bloat.not_measured', '%s', '未能实测，原因见 haops.relation_bloat()'),
('bloat.too_old', 'its statistics are too old: haops.relation_bloat() measures it',
	'其统计信息过旧：可用 haops.relation_bloat() 实测'),
('bloat.reclaimable', '%s of %s could be given back (%s percent, estimated)', '%2$s 中约有 %1$s 可以回收（%3$s%%）'),

('check.more', 'and %s more', '另有 %s 项'),
('check.failed', 'not checked because %s', '未能检查：%s'),
('check.timeout', 'not checked because it took longer than its limit of %s s', '未能检查：超过了 %s 秒的时限'),
('check.total_timeout', 'not checked because the inspection reached its limit of %s s',
	'未能检查：巡检已达到 %s 秒的总时限'),
('check.no_privilege', 'not checked because this role lacks pg_monitor', '未能检查：该角色没有 pg_monitor 权限'),
('check.primary_only', 'not checked because this server is a standby: run it on the primary',
	'未能检查：本服务器是备库，请在主库上执行'),
('check.standby_only', 'not checked because this server is a primary: run it on the standbys',
	'未能检查：本服务器是主库，请在备库上执行'),
('check.fix_on_primary', 'for the fix, run this on the primary', '修复语句请在主库上查询'),

('cluster.not_ready', 'no failover is possible: %s', '无法自动切换：%s'),
('cluster.no_writes', 'no member takes writes; pg_haops status says why', '没有节点接受写入；原因见 pg_haops status'),
('cluster.no_lease', 'it refuses commits: it has no lease', '没有租约，拒绝提交'),
('cluster.refused', '%s commits refused and %s not acknowledged since its start',
	'启动以来拒绝了 %s 次提交，另有 %s 次未确认'),

('collation.rebuild_locks',
	'a REINDEX without CONCURRENTLY stops all who use the table: choose a quiet time, and set lock_timeout',
	'不带 CONCURRENTLY 的 REINDEX 会阻塞该表的所有读写：请选择低峰时段，并设置 lock_timeout'),
('collation.statements', 'one after the other: %s', '请逐条执行：%s'),
('collation.partitioned_tables', 'no REINDEX moves the rows of %s, which it partitions: copy them anew',
	'%s 按它分区，REINDEX 不会移动其中的行：须重新复制'),
('collation.database',
	'its indexes were built with version %s of the collation, the system has %s: first REINDEX in it, and only then '
	'ALTER DATABASE %s REFRESH COLLATION VERSION',
	'索引按 %s 版排序规则建立，系统为 %s 版：先在其中 REINDEX，然后才能 ALTER DATABASE %s REFRESH COLLATION VERSION'),
('collation.standby',
	'its indexes were built with version %s of the collation, the system has %s: if the primary does not have this '
	'finding, a REINDEX there does not help: give all members the same operating system, and let no client read here '
	'until then',
	'索引按 %s 版排序规则建立，系统为 %s 版：如果主库没有此问题，在主库上 REINDEX 无济于事：'
	'请让所有成员使用相同的操作系统，在此之前不要让客户端在这里读取'),
('collation.duplicates', 'if it fails on duplicates, find them with index scans off, and run it again',
	'若因重复值而失败，请关闭索引扫描找出它们，然后重新执行'),
('collation.exclusion', 'CONCURRENTLY leaves out the indexes of exclusion constraints: rebuild those without it',
	'排他约束的索引须不带 CONCURRENTLY 重建'),
('collation.partitions', 'no REINDEX moves the rows of a table that is partitioned by a range of text: copy it anew',
	'按文本范围分区的表，REINDEX 不会移动其中的行：须重新复制'),
('collation.changed',
	'version %s in the catalog, %s in the system: first REINDEX what uses it, and only then ALTER COLLATION %s '
	'REFRESH VERSION',
	'系统表中为 %s 版，系统为 %s 版：先 REINDEX 使用它的索引，然后才能 ALTER COLLATION %s REFRESH VERSION'),
('collation.many_indexes',
	'%s indexes use it: REINDEX DATABASE CONCURRENTLY rebuilds all but those of exclusion constraints',
	'有 %s 个索引使用它：REINDEX DATABASE CONCURRENTLY 会重建除排他约束之外的所有索引'),
('collation.in_types', 'composite or range types use it: find and rebuild their indexes, too',
	'有复合类型或范围类型使用它：请同时找出并重建它们的索引'),

('conflict.primary', 'only standbys count conflicts: query this view there', '只有备库统计冲突：请在备库上查询该视图'),
('conflict.no_feedback', 'hot_standby_feedback is off: VACUUM on the primary removes rows that queries here still need',
	'hot_standby_feedback 已关闭：主库的 VACUUM 会清除这里的查询仍需要的行'),
('conflict.canceled_since', '%s queries canceled since %s', '自 %2$s 起取消了 %1$s 个查询'),
('conflict.canceled', '%s queries canceled since the counters began', '自开始计数以来取消了 %s 个查询'),
('conflict.use_feedback', 'hot_standby_feedback would spare them, and let the tables of the primary grow',
	'开启 hot_standby_feedback 可以避免取消，但会使主库的表膨胀'),

('disk.no_room', 'it takes up to %s for the new one, its WAL and the sorting, and %s are free: make room first',
	'需要 %s，仅剩 %s：请先腾出空间'),
('disk.used', '%s percent used, %s of %s free', '已用 %s%%，剩余 %s，共 %s'),
('disk.checksum_failures', '%s reads found a wrong checksum, the last at %s', '%s 次读取发现校验和错误，最近一次在 %s'),
('disk.no_checksums', 'checksums are off: damage is not noticed', '未开启校验和：损坏不会被发现'),
('disk.temporary_files', '%s in %s files, the oldest of %s', '%2$s 个文件共 %1$s，最早的来自 %3$s'),
('disk.full_in', 'full in %s days at the rate since the last report', '按上次报告以来的增速，%s 天后写满'),
('disk.was_filling', 'it was filling at the last report, which is too new to measure again',
	'上次报告时它正在被写满；间隔太短，无法再次测量'),

('due.dead rows', 'dead rows', '清理死行'),
('due.inserted rows', 'inserted rows', '清理新插入的行'),
('due.analyze', 'analyze', '分析'),
('due.analyze by hand', 'analyze by hand', '手工分析'),
('due.wraparound', 'wraparound', '防止回卷'),

('error.disk_full', 'the disk is full, see %s', '磁盘已满，详见 %s'),
('error.permission', 'permission denied, see %s', '权限不足，详见 %s'),
('error.undefined_object', 'an object does not exist, see %s', '用到的对象不存在，详见 %s'),
('error.no_connection', 'too many connections, see %s', '连接已用尽，详见 %s'),
('error.too_many_rows', 'the query returns too many rows, see %s', '查询返回的行太多，详见 %s'),
('error.other', 'see %s', '见 %s'),

('extension.outdated', 'version %s, the files have %s', '版本 %s，文件为 %s'),
('extension.no_files', 'version %s, the files have none', '版本 %s，文件已不存在'),
('extension.update', 'there is no way back: read its notes, and then %s', '无法回退：请先阅读其说明，再执行 %s'),

('index.collation_changed',
	'a collation has changed: this may be the only sound index, so drop none before all are rebuilt',
	'排序规则已变化：它可能是唯一完好的索引，全部重建之前请勿删除任何索引'),
('index.other_larger', 'the other index is more than twice as large: queries will read more',
	'另一个索引是它的两倍多：查询会读取更多'),
('index.other_order', 'the other one has its rows in another order: queries that use this one may read more',
	'另一个索引中行的顺序不同：使用本索引的查询可能读取更多'),
('index.other_degraded', 'the other index is of a kind that may have worn out: rebuild it first',
	'另一个索引属于会随使用而退化的类型：请先重建它'),
('index.on_conflict', 'an INSERT with ON CONFLICT may fail at that moment',
	'执行期间带 ON CONFLICT 的 INSERT 可能失败'),
('index.standby_behind', 'this standby may be behind: ask the primary', '该备库可能落后：请在主库上查询'),
('index.building', 'CREATE INDEX or REINDEX is at work: %s', 'CREATE INDEX 或 REINDEX 正在执行：%s'),
('index.leftover_new', 'REINDEX CONCURRENTLY failed while it built this; %I is as it was',
	'REINDEX CONCURRENTLY 在构建它时失败；%I 保持原样'),
('index.leftover_old', 'REINDEX CONCURRENTLY did not finish; %I has taken its place',
	'REINDEX CONCURRENTLY 未完成；%I 已取代它'),
('index.failed_ready', 'CREATE or DROP INDEX CONCURRENTLY failed', 'CREATE 或 DROP INDEX CONCURRENTLY 失败'),
('index.failed', 'CREATE INDEX CONCURRENTLY failed', 'CREATE INDEX CONCURRENTLY 失败'),
('index.duplicates', 'perhaps because of duplicates: remove these first', '可能因为有重复值：请先删除它们'),
('index.in_progress', 'its table is locked, perhaps by CREATE or DROP INDEX CONCURRENTLY',
	'表已被锁定，可能正在执行 CREATE 或 DROP INDEX CONCURRENTLY'),
('index.unknown_on_standby', 'being built or left over: only the primary knows', '正在构建或是残留：只有主库能确定'),
('index.attach_again', 'all partitions have theirs: ALTER INDEX ... ATTACH PARTITION one of them once more',
	'所有分区都已有索引：请对其中一个再执行一次 ALTER INDEX ... ATTACH PARTITION'),
('index.not_attached',
	'%s partitions have no valid index attached: it was created ON ONLY the parent; create them CONCURRENTLY, and '
	'ALTER INDEX ... ATTACH PARTITION each',
	'%s 个分区没有挂接有效的索引：它是用 ON ONLY 建在父表上的；请用 CONCURRENTLY 创建，再逐个执行 ALTER INDEX ... '
	'ATTACH PARTITION'),
('index.half_dropped', 'DROP INDEX CONCURRENTLY did not finish', 'DROP INDEX CONCURRENTLY 未完成'),
('index.analyze_afterwards',
	'the statistics of its expressions are dropped with it: run ANALYZE afterwards, and compare plans',
	'其表达式的统计信息会一并删除：之后请执行 ANALYZE 并比较执行计划'),
('index.cluster_other', 'the table is clustered on it: ALTER TABLE ... CLUSTER ON the other index first',
	'表按该索引聚簇：请先对另一个索引执行 ALTER TABLE ... CLUSTER ON'),
('index.nulls_order',
	'the order of NULLs differs; the columns contain none, but an ORDER BY with NULLS FIRST or LAST may need it',
	'NULL 的顺序不同；这些列没有 NULL，但带 NULLS FIRST 或 LAST 的 ORDER BY 可能需要它'),
('index.other_slower', 'searches by its columns alone may be slower in the larger index',
	'只按这些列查找时，较大的索引可能更慢'),
('index.locked', 'the table is locked: the statement that creates the index again is not available now',
	'表已被锁定：暂时无法给出重建该索引的语句'),
('index.same_key', 'the same key', '键相同'),
('index.same_prefix', 'it begins with the same columns', '前导列相同'),
('index.more_columns', 'it has the same columns and more', '列重叠'),
('index.sample_failed', '%s was not heard the last time: %s', '%s 上次没有应答：%s'),
('index.sample_old', '%s was not heard since %s', '%s 自 %s 起没有应答'),
('index.standbys_only', 'queries on standbys use it', '备库上的查询在使用它'),
('index.not_sampled', 'not in any sample yet: see haops.monitor', '尚未被采样：见 haops.monitor'),
('index.scanned_since', 'scanned here since the last sample', '上次采样之后在本机被扫描过'),
('index.known_since', 'known since %s', '自 %s 起开始观察'),
('index.counters_reset',
	'the counters of a member start at %s, after a crash, a reset, a new copy or track_counts = off',
	'某个成员的计数始于 %s，此前发生过崩溃、重置、重建或 track_counts = off'),
('index.replaces_another', 'haops_brief.redundant_indexes counts on it: drop only one of the two',
	'haops_brief.redundant_indexes 依赖它：两者只能删除一个'),
('index.of_partition', 'not scanned, but the time of its partition may be yet to come',
	'未被扫描，但其分区可能尚未启用'),
('index.hardly_scanned', 'at most one row per scan: probably the planner, which looks up the ends of an index',
	'每次扫描至多一行：很可能只是优化器在查找索引的两端'),
('index.serves_key', 'without it, a DELETE or UPDATE of a row that %I references reads the whole table',
	'没有它，删除或更新 %I 引用的行就要扫描全表'),
('index.unused', 'not scanned on any member since %s', '自 %s 起在所有成员上都未被扫描'),
('index.expression_statistics', 'the statistics of its expressions are dropped with it',
	'其表达式的统计信息会一并删除'),
('index.no_undo', 'no statement to make it again is offered: keep its definition', '无法给出重建语句：请保留其定义'),
('index.unreported_scans', 'a session that is never idle has not reported its scans',
	'有会话从未空闲，尚未上报其扫描次数'),
('index.template', 'new children of its table may be made after it', '该表新的子表可能以它为模板'),
('index.clustered', 'CLUSTER sorts the table by it', 'CLUSTER 按该索引对表排序'),
('index.other_standby', 'a standby that is no member was not asked, and may use it',
	'未询问非成员的备库，它可能在使用该索引'),
('index.partial', 'partial index: its queries may be rare', '部分索引：相关查询可能很少执行'),
('index.short_history', 'not scanned, but not yet watched for long enough: %s', '未被扫描，但观察时间还不够：%s'),
('index.standbys_wait',
	'first see that no long query reads the table on a standby: replay would wait for it, and then cancel it',
	'请先确认备库上没有读取该表的长查询：回放会等待它，然后将其取消'),
('index.invalid', '%s, %s, on %I: %s', '%s，%s，位于 %I：%s'),
('index.see_invalid', 'haops.invalid_indexes has the statements', '语句见 haops.invalid_indexes'),
('index.redundant', '%s, on %I: %s as %I', '%1$s，位于 %2$I：与 %4$I 的%3$s'),
('index.on_table', '%s, on %I: %s', '%s，位于 %I：%s'),

('keeps.rows', 'rows', '数据行'),
('keeps.rows of another database', 'rows of another database', '其他数据库的数据行'),
('keeps.catalogs', 'catalogs', '系统表'),

('key.partly_indexed',
	'no index has all columns of the foreign key %I: about %s rows, and %s deletions of referenced rows so far',
	'没有索引包含外键 %I 的全部列：约 %s 行，被引用的行已删除 %s 次'),
('key.unindexed', 'no index serves the foreign key %I: about %s rows, and %s deletions of referenced rows so far',
	'外键 %I 没有索引：约 %s 行，被引用的行已删除 %s 次'),
('key.before_undo', 'before the undo, %s', '撤销之前，%s'),
('key.may_suffice', '%I may be enough; haops.unindexed_foreign_keys has the statements',
	'%I 可能已经足够；语句见 haops.unindexed_foreign_keys'),
('key.unfinished', 'one was begun: finish or drop it, see haops.invalid_indexes',
	'已有一个未建完的索引：请建完或删除，见 haops.invalid_indexes'),
('key.types_differ',
	'first give its columns the types of the referenced ones; log in as the owner for it: his code may run',
	'请先把它的列改为被引用列的类型；请以其属主身份登录后执行：可能会运行属主的代码'),
('key.see_view', 'haops.unindexed_foreign_keys has the statements', '语句见 haops.unindexed_foreign_keys'),

('lag.no_lease', 'this server has no lease, so another may be the leader: the lag is not known',
	'本服务器没有租约，主库可能是其他成员：延迟未知'),
('lag.primary_unknown', 'the position of the primary is not known here: see upstream_lag_bytes',
	'这里无法得知主库的位置：见 upstream_lag_bytes'),
('lag.leader_silent', 'there is no recent message from the leader: the lag is not known',
	'最近没有收到主库的消息：延迟未知'),
('lag.timeline', 'it is on timeline %s, the primary on %s', '它在时间线 %s 上，主库在时间线 %s 上'),
('lag.at_least', 'behind for longer than %s s, the longest time that is measured',
	'落后超过 %s 秒，已超出可测量的范围'),
('lag.receiver_error', 'the WAL receiver ended with: %s', 'WAL 接收进程已退出：%s'),
('lag.delay', 'recovery_min_apply_delay is %s ms', 'recovery_min_apply_delay 为 %s 毫秒'),
('lag.not_preloaded', 'the lag in time needs pg_haops in shared_preload_libraries',
	'测量延迟时间需要把 pg_haops 加入 shared_preload_libraries'),
('lag.not_in_recovery', 'it is not in recovery, and not the leader', '它不在恢复状态，也不是主库'),
('lag.held_up', 'a query holds up its replay, so it receives no WAL', '有查询阻塞了回放，因此收不到 WAL'),
('lag.no_wal', 'it receives no WAL from the leader', '收不到主库的 WAL'),
('lag.delayed', 'recovery_min_apply_delay is set', '已设置 recovery_min_apply_delay'),
('lag.no_answer', 'it does not answer', '没有应答'),
('lag.no_replay', 'it receives WAL but does not replay it', '收到了 WAL 但没有回放'),
('lag.slot_lost', 'its slot has lost WAL that it needs', '它的复制槽丢失了所需的 WAL'),
('lag.slot_unused', 'its slot was never used', '它的复制槽从未使用过'),
('lag.slot_inactive', 'its slot is not in use: see haops_brief.replication_slots',
	'它的复制槽未被使用，见 haops_brief.replication_slots'),
('lag.behind', '%s behind', '落后 %s'),
('lag.paused', 'ask who paused it, and why, before pg_wal_replay_resume()',
	'先问清是谁、为何暂停，再执行 pg_wal_replay_resume()'),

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

('remedy.unsafe_path',
	'its client does not go on: to end the session rolls back what it has not committed; a database has a '
	'search_path that hides pg_catalog',
	'客户端不再继续：结束会话将回滚其事务；某个数据库的 search_path 遮蔽了 pg_catalog'),
('remedy.deadlock', 'a deadlock: PostgreSQL ends one of them after deadlock_timeout',
	'发生死锁：PostgreSQL 会在 deadlock_timeout 之后终止其中一方'),
('remedy.sync_rep',
	'its COMMIT waits for a synchronous standby: bring one back; with remote_apply it must replay, too; to end the '
	'session does not take the commit back',
	'它的提交在等待同步备库：请恢复一个备库；使用 remote_apply 时它还必须完成回放；结束会话并不会撤销该提交'),
('remedy.prepared',
	'ask its transaction manager for the outcome, then run COMMIT PREPARED or ROLLBACK PREPARED in its database',
	'请向事务管理器问清结果，再到所在数据库执行 COMMIT PREPARED 或 ROLLBACK PREPARED'),
('remedy.startup',
	'it replays a lock of the primary and goes on by itself, unless replay is paused: ask who paused it, and why, '
	'before pg_wal_replay_resume()',
	'它在回放主库的锁，会自行继续；若回放已暂停，先问清是谁、为何暂停，再执行 pg_wal_replay_resume()'),
('remedy.subscriber', 'a subscriber copies a table, or makes its slot: let it end, or it begins anew',
	'订阅端正在复制表或创建复制槽：请等它完成，否则它会重新开始'),
('remedy.standby_queries', 'queries on the standby hold it: see haops_brief.horizon there',
	'由备库上的查询持有：见该备库的 haops_brief.horizon'),
('remedy.lost_physical_slot',
	'its standby goes on only with WAL from an archive, and then uses it again; if there is none, drop it and copy '
	'the standby anew', '它的备库只能靠归档中的 WAL 继续，之后会再次使用该槽；若没有归档，请删除该槽并重建备库'),
('remedy.lost_logical_slot',
	'its consumer has missed changes: let it copy all tables again, and drop the slot only then',
	'它的消费者已错过部分变更：请让它重新全量同步，之后才能删除该槽'),
('remedy.logical_slot',
	'let its consumer read and confirm; without the slot the consumer loses the changes that it has not read, and '
	'must copy all tables again', '让消费者读取并确认；删除它将丢失未读的变更'),
('remedy.own_slot', 'pg_haops keeps by it what the logical slots need: look at those',
	'pg_haops 用它保留逻辑复制槽所需的内容：请查看那些槽'),
('remedy.physical_slot',
	'start its standby, or end long queries there; without the slot the standby may have to be made again',
	'启动它的备库，或结束那里的长查询；删除它之后可能需要重建备库'),
('remedy.wraparound_vacuum', 'let it end: it would be started anew at once', '请等它完成：终止后它会立即重新启动'),
('remedy.autovacuum', 'let it end: to whoever waits for its lock it gives way by itself',
	'请等它完成：有会话等待它的锁时，它会自行退出'),
('remedy.remote_transaction', 'it is part of a transaction on another server, which may be at work: look there',
	'它属于另一台服务器上的事务，该事务可能仍在运行：请到那里查看'),
('remedy.queue_job', 'it has taken a job from a queue, and may be at work on it: ask whose it is',
	'它已从队列中领取任务，可能仍在处理：请先确认它属于谁'),
('remedy.base_backup', 'it keeps a base backup open, which would end with it',
	'它正在进行基础备份，结束会话会中止备份'),
('remedy.other_database',
	'it may keep a snapshot or locked rows on purpose: ask whose it is, or look again in its database',
	'它可能是有意保留快照或行锁：请先确认是谁的，或在它所在的数据库中再查看'),
('remedy.explicit_lock', 'it has asked for its lock, and may be at work elsewhere, as in a migration: ask whose it is',
	'它显式加了锁，可能正在别处工作（例如迁移）：请先问清是谁的'),
('remedy.advisory_lock',
	'it holds an advisory lock: its application lets the others wait, perhaps on purpose, as those that stand by for '
	'a leader', '它持有咨询锁：应用可能有意让其他会话等待，例如用于选主'),
('remedy.terminate', 'its client does not go on: to end the session rolls back what it has not committed',
	'客户端不再继续：结束会话将回滚其事务'),
('remedy.idle', 'idle in a transaction, but it may go on: ask whose it is; a parallel pg_dump keeps its snapshot so',
	'事务中空闲，但可能继续：请先问清是谁的；并行 pg_dump 就是这样保持快照的'),
('remedy.hidden', 'only pg_monitor sees what it does', '只有 pg_monitor 能看到它在做什么'),
('remedy.active',
	'it is at work: ask whose it is; a dump, a report, COPY, VACUUM or CREATE INDEX would have to begin anew',
	'它正在工作：请先问清是谁的；导出、报表、COPY、VACUUM 或建索引都将重新开始'),
('remedy.as_owner', 'log in as the owner for it: his code may run', '请以其属主身份登录后执行：可能会运行属主的代码'),

('report.hook_failed', 'a hook has failed: see haops.events', '钩子执行失败：见 haops.events'),
('report.switchover', 'switchover: %s', '计划切换：%s'),
('report.full_stop', '.', '。'),
('report.failover', 'failover: %s', '故障切换：%s'),
('report.last_backup', 'the last backup is %s', '最近一次备份的状态为 %s'),
('report.all_partitions', '(all partitions)', '（所有分区）'),
('report.other_database', 'it is kept in the database %s', '它保存在数据库 %s 中'),
('report.events_dropped', 'older events are not kept: see the logs of the members', '更早的事件未保留：见各成员的日志'),
('report.no_rules', 'no rule is evaluated', '没有任何告警规则在运行'),
('report.drill_failed', 'the last drill has failed', '最近一次演练失败'),
('report.no_backups', 'neither a backup server nor an archive is known', '未发现备份服务器或 WAL 归档'),
('report.no_privilege', 'this role lacks pg_monitor', '该角色没有 pg_monitor 权限'),
('report.no_statements', 'this database lacks the extension pg_stat_statements',
	'该数据库没有安装 pg_stat_statements 扩展'),
('report.statements_not_loaded', 'pg_stat_statements is not in shared_preload_libraries',
	'shared_preload_libraries 中没有 pg_stat_statements'),
('report.statements_encoding', 'pg_stat_statements has a text in another encoding, and gives none until it is reset',
	'pg_stat_statements 中有其他编码的语句文本，重置之前无法读取'),
('report.none', 'None.', '无。'),
('report.findings', 'Findings', '发现的问题'),
('report.not_checked', 'Not checked', '未能检查的项目'),
('report.title', 'Inspection report', '巡检报告'),
('report.gone', 'Gone since the last report', '自上次报告以来已消失'),
('report.critical', 'Something needs attention now', '有问题需要立即处理'),
('report.warning', 'Running, with warnings', '运行中，有警告'),
('report.ok', 'All is well', '一切正常'),
('report.incomplete', 'Nothing was found, but not all was checked', '未发现问题，但有项目未能检查'),
('report.no_leader', 'no leader was asked: all that it alone tells is missing',
	'未能询问主库：缺少只有主库才能提供的内容'),
('report.other_databases', '%s: their tables, indexes and sequences; pg_haops report without --database covers them',
	'%s：其中的表、索引和序列；不带 --database 的 pg_haops report 会检查它们'),
('report.not_watched', 'not watched, because the extension is missing: run pg_haops install-extension',
	'未安装扩展，因此未被监控：请运行 pg_haops install-extension'),
('report.outdated', 'the extension is outdated: run pg_haops install-extension',
	'扩展版本过旧：请运行 pg_haops install-extension'),
('report.no_connect', 'permission denied: grant CONNECT on the database to pg_monitor',
	'权限不足：请把该数据库的 CONNECT 权限授予 pg_monitor'),
('report.database_failed', 'the inspection failed: pg_haops report has printed the error',
	'检查失败：错误信息见 pg_haops report 的输出'),
('report.no_history', 'the history needs pg_haops in shared_preload_libraries',
	'记录历史需要把 pg_haops 加入 shared_preload_libraries'),
('report.period', 'history from %s to %s, findings as of now', '历史时段为 %s 至 %s，发现的问题为当前状态'),
('report.list_cut', 'its list is cut: what is new or gone is not known', '列表已截断：无法确定哪些是新增或已消失的'),
('report.not_asked', 'only "pg_haops report" asks the other members', '只有 pg_haops report 命令会询问其他成员'),
('report.no_answer', 'it gives no answer', '没有应答'),

('section.members', 'Members', '成员'),
('section.events', 'Changes of the leader, and trouble', '主库变更与故障'),
('section.alerts', 'Alerts that fired', '已触发的告警'),
('section.findings', 'Alerts, backups and drills', '告警、备份与演练'),
('section.replication', 'Replication', '复制'),
('section.slots', 'Slots', '复制槽'),
('section.commits', 'Commits a second', '每秒提交数'),
('section.connections', 'Connections', '连接'),
('section.blockers', 'Sessions that block others', '阻塞其他会话的会话'),
('section.statements', 'Statements that take the most time', '耗时最多的语句'),
('gap.everything', 'no samples', '没有采样'),
('gap.statements', 'no costs of statements', '缺少语句耗时'),
('gap.statements_before_a_reset', 'pg_stat_statements was reset', 'pg_stat_statements 被重置'),
('section.gaps', 'Gaps in the history', '历史记录的缺口'),
('section.waits', 'What sessions spent their time on', '会话的时间花在哪里'),
('section.lock_history', 'Sessions that blocked others the most', '造成阻塞最多的会话'),
('section.slower', 'Statements that are slower than in the period before', '比上一时段变慢的语句'),
('section.index_advice', 'Indexes that would speed up these statements', '可加速这些语句的索引'),
('section.plans', 'Their plans for unknown values', '执行计划（按参数值未知估算）'),
('section.disks', 'Disks', '磁盘'),
('section.tables', 'The largest tables', '最大的表'),
('section.bloat', 'Bloat, estimated', '膨胀（估算）'),
('section.indexes', 'Indexes that could go', '可删除的索引'),
('section.vacuum', 'Tables that wait for VACUUM', '等待清理的表'),
('section.wraparound', 'Transactions until wraparound', '事务回卷'),
('section.wal', 'WAL', 'WAL'),
('section.backups', 'Backups', '备份'),
('section.drills', 'Drills', '演练'),
('section.settings', 'Settings that differ', '不一致的参数'),

('sequence.cycles_unique', 'cycles into a unique column', '序列会循环，而该列要求唯一'),
('sequence.cycles', 'cycles', '序列会循环'),
('sequence.narrow_column', 'the type of the column ends before the sequence', '列的类型先于序列用尽'),
('sequence.retired', 'its column takes its values from elsewhere now', '该列已改从别处取值'),
('sequence.unknown_column', 'its column is not known: if that is an integer, it ends at 2147483647',
	'不知道哪一列使用它：若该列是 integer，则上限为 2147483647'),
('sequence.restarted', 'it was restarted below zero: the values from its start on may be taken',
	'已从负数重新开始：起始值及之后的值可能已被占用'),
('sequence.nears_zero', 'it nears zero: the values above may be taken', '即将到达零：更大的值可能已被占用'),
('sequence.other_table', 'the sequence belongs to another table: if nobody inserts into this one, DROP DEFAULT',
	'该序列属于另一张表：若已无人向本表插入，请 DROP DEFAULT'),
('sequence.narrow_sequence', 'the sequence ends before the column: ALTER SEQUENCE can widen it',
	'序列先于列用尽：可用 ALTER SEQUENCE 扩大其范围'),
('sequence.wrong_kind', 'no sequence', '不是序列'),
('sequence.other_session', 'another session''s', '属于另一个会话'),
('sequence.unlogged', 'unlogged: it has no value on a standby', '不记日志：在备库上没有值'),
('sequence.damaged', 'damaged', '已损坏'),
('sequence.never_called', 'never called', '从未使用'),
('sequence.locked', 'locked by another session', '被另一个会话锁定'),
('sequence.gone', 'gone', '已不存在'),
('sequence.used', '%s percent used up: %s of %s', '已用 %s%%：%s / %s'),
('sequence.use_bigint',
	'plan the change to bigint, which rewrites and locks the table; log in as the owner for it: his code may run',
	'请安排改为 bigint：这会重写并锁住该表；请以其属主身份登录后执行：可能会运行属主的代码'),

('setting.needs_restart', 'needs a restart', '需要重启'),
('setting.no_answer', '%s gave no settings at the last sample: pg_haops config diff compares them now',
	'上次采样时未取得 %s 的参数：可用 pg_haops config diff 立即比较'),
('setting.not_compared',
	'the settings of the members have not been compared in the last hour: pg_haops config diff shows them',
	'最近一小时内没有比较过各成员的参数：可用 pg_haops config diff 立即比较'),
('setting.not_everywhere', 'some members do not have this setting: their versions differ',
	'部分成员没有该参数：它们的版本不同'),
('setting.pauses_replay', 'replay pauses on a standby with a lower value than the primary''s',
	'备库的值低于主库时，回放会暂停'),
('setting.changes_on_failover', 'a failover changes it for all clients', '切换会改变所有客户端的该参数'),
('setting.in_force', 'in force: %s', '当前值：%s'),
('setting.waiting', 'waiting: %s', '待生效：%s'),
('setting.on_member', '%s on %s', '%2$s 上为 %1$s'),
('setting.empty_on_member', '(empty) on %s', '%s 上为空'),
('setting.unit', 'in %s', '单位为 %s'),
('setting.unsafe', '%s is %s: %s', '%s 为 %s：%s'),
('setting.needs_reload', 'a change needs a reload', '修改后需要重新加载'),
('setting.source', 'its source: %s', '来源：%s'),
('setting.use_config_set', 'in a cluster give the value to pg_haops config set',
	'在集群中请用 pg_haops config set 设置'),
('setting.per_role', 'it is on for a role or a database: see pg_db_role_setting',
	'已为某个角色或数据库开启：见 pg_db_role_setting'),

('slot.invalidated', 'invalidated: %s', '已失效：%s'),
('slot.conflict', 'invalidated by a conflict with recovery', '因与恢复冲突而失效'),
('slot.wal_removed', 'the WAL that it needs was removed', '所需的 WAL 已被删除'),
('slot.losing', 'the next checkpoint may remove WAL that it needs', '下一个检查点可能删除它所需的 WAL'),
('slot.limit_unknown', 'the limit is not known on a standby', '备库上无法得知上限'),
('slot.no_limit', 'max_slot_wal_keep_size sets no limit: the slot keeps WAL until the disk is full',
	'没有上限：它会保留 WAL 直到磁盘写满'),
('slot.rate_unknown', 'the rate of WAL is not known', 'WAL 的产生速度未知'),
('slot.create_again', '%s; its standby or subscription must be created again', '%s；必须重建它的备库或订阅'),
('slot.retained', 'keeps %s', '保留 %s'),
('slot.safe_bytes', '%s until it loses WAL', '再有 %s 就会丢失 WAL'),
('slot.time_to_loss', 'loses WAL in %s', '将在 %s 后丢失 WAL'),

('table.in_toast', 'in its TOAST table', '在其 TOAST 表中'),
('table.not_validated',
	'constraint %I was never validated; VALIDATE CONSTRAINT runs its code with your rights: log in as the owner for '
	'it', '约束 %I 从未验证；验证会以你的权限运行其代码：请以属主登录'),
('subscription.failing', 'it is not replicating (%s apply errors, %s copy errors): the server log has the cause',
	'复制已中断（应用错误 %s 次，初始同步错误 %s 次）：原因见服务器日志'),
('subscription.disabled', 'it is disabled (%s apply errors, %s copy errors): the server log has the cause',
	'已被禁用（应用错误 %s 次，初始同步错误 %s 次）：原因见服务器日志'),

('table.no_identity', 'no replica identity: UPDATE or DELETE fails, because of publication %s',
	'没有复制标识：由于发布 %s，UPDATE 或 DELETE 会失败'),
('table.wrong_identity',
	'the columns or the WHERE that are published do not fit the replica identity: UPDATE or DELETE fails, because of '
	'publication %s', '发布的列或行过滤条件与复制标识不符：由于发布 %s，UPDATE 或 DELETE 会失败'),
('table.no_primary_key', 'no primary key, and no unique one that could serve', '没有主键，也没有可以代替的唯一键'),

('transaction.open', 'transaction open for %s', '事务已持续 %s'),
('transaction.keeps_rows', 'keeps dead rows', '保留着死行'),
('transaction.unknown_start', 'nobody knows when', '未知时间'),
('transaction.blocks', 'blocks %s processes, the longest for %s', '阻塞了 %s 个进程，最久的已等待 %s'),
('transaction.prepared', 'prepared %s ago; %s', '预备于 %s 之前；%s'),
('transaction.horizon', 'keeps %s as of %s transactions ago, since %s',
	'保留 %2$s 个事务之前的旧数据（%1$s），始于 %3$s'),

('trigger.of_constraint', 'the trigger of constraint %I is disabled', '约束 %I 的触发器已禁用'),
('trigger.of_key', 'the trigger of foreign key %I is disabled', '外键 %I 的触发器已禁用'),
('trigger.disabled', 'trigger %I is disabled', '触发器 %I 已禁用'),
('trigger.ask_why', 'ask who disabled it, and why: when something else does its work now, it would be done twice',
	'请先问清是谁、为何禁用：若其工作已由别处完成，启用后会重复执行'),

('unlogged.references', 'first %s, which it references', '须先处理它引用的 %s'),
('unlogged.published', 'publication %s would take it up: it needs a key, and the subscribers need it',
	'发布 %s 将包含它：它需要主键，订阅端也需要该表'),
('unlogged.table', 'unlogged, %s', '不记日志，%s'),
('unlogged.set_logged', 'SET LOGGED only while nobody uses it: a COPY or a transaction at that time may find it empty',
	'只能在无人使用时执行 SET LOGGED：当时的 COPY 或事务可能看到空表'),
('unlogged.sequence', 'an unlogged sequence of a logged table gives the same values again after a crash or a failover',
	'普通表使用了不记日志的序列：崩溃或故障切换后会再次给出相同的值'),

('unsafe.fsync', 'a crash of the system corrupts the cluster', '系统崩溃会损坏整个实例'),
('unsafe.full_page_writes', 'a crash of the system corrupts pages', '系统崩溃会损坏页面'),
('unsafe.zero_damaged_pages', 'damaged pages are emptied', '损坏的页面会被清空'),
('unsafe.ignore_checksum_failure', 'damaged pages are read as if they were sound', '损坏的页面会被当作完好的读取'),
('unsafe.ignore_system_indexes', 'every look into the catalog is slow', '每次访问系统表都很慢'),
('unsafe.allow_system_table_mods', 'the catalog is not protected', '系统表不受保护'),
('unsafe.autovacuum', 'nothing is vacuumed but against wraparound', '除防止回卷外不做任何清理'),
('unsafe.track_counts', 'autovacuum does not know where to work', '自动清理不知道该处理哪些表'),
('unsafe.track_activities', 'nobody can see who blocks whom', '无法看到谁阻塞了谁'),
('unsafe.password_encryption', 'new passwords get a weak hash; see whether all clients know scram-sha-256',
	'新密码使用弱哈希；请确认所有客户端都支持 scram-sha-256'),

('vacuum.emptied',
	'it or a partition is locked, or seems tiny, which the planner would learn: wait if it is to be filled',
	'该表或其分区已被锁定，或目前似乎很小，规划器会记住这一点：如果还要装入数据，请等装入之后再处理'),
('vacuum.partitioned', 'autovacuum does not analyze partitioned tables', '自动清理不会分析分区表'),
('vacuum.statistics_lost', 'statistics were lost in a crash or by a reset: not known until the next VACUUM',
	'统计信息因崩溃或重置而丢失：下次 VACUUM 之前无法得知'),
('vacuum.toast_disabled', 'autovacuum is off for its TOAST table', '其 TOAST 表的自动清理已关闭'),
('vacuum.toast', 'its TOAST table', '其 TOAST 表'),
('vacuum.disabled', 'autovacuum is off', '自动清理已关闭'),
('vacuum.due', 'due: %s', '待执行：%s'),
('vacuum.dead_rows', '%s dead rows, %s times the limit', '%s 个死行，为阈值的 %s 倍'),
('vacuum.last', 'last vacuum %s', '上次清理 %s'),
('vacuum.worst_first', 'the fix takes the worst: look again after it', '修复语句只处理最严重的部分：执行后请再次检查'),
('vacuum.see_queue', 'haops_brief.autovacuum_queue names them', '表名见 haops_brief.autovacuum_queue'),
('vacuum.ask_why', 'ask why, before RESET (autovacuum_enabled)',
	'执行 RESET (autovacuum_enabled) 之前请先确认关闭的原因'),
('vacuum.new_partitions', 'ANALYZE would make the planner take its new partitions for tiny',
	'ANALYZE 会使优化器把其中的新分区当作极小的表'),
('vacuum.unknown_tables', 'of %s tables it is unknown how many dead rows they have', '有 %s 张表的死行数未知'),
('vacuum.uncounted', 'it has rows but no statistics, and autovacuum does not know of them',
	'表中有数据但没有统计信息，自动清理也不会处理它'),

('why.cluster_members', 'With a member that is missing or blocked, the next failure may stop the cluster.',
	'有成员缺失或受阻时，下一次故障可能使集群停止。'),
('why.cluster_writes', 'Applications cannot write.', '应用无法写入。'),
('why.failover_readiness', 'If the primary failed now, no standby would take over.',
	'如果主库现在故障，没有备库能够接管。'),
('why.fence', 'The server refuses commits that the cluster does not confirm.', '未经集群确认的提交会被服务器拒绝。'),
('why.replication_lag', 'A standby that is far behind returns old data, and a failover to it loses more.',
	'落后太多的备库返回旧数据，切换到它会丢失更多。'),
('why.replication_slots', 'A slot can fill the disk with WAL, or lose WAL that its reader needs.',
	'复制槽可能使 WAL 写满磁盘，或丢失读取方所需的 WAL。'),
('why.subscriptions', 'The subscribed tables fall behind, and the publisher keeps WAL for them.',
	'订阅的表会越来越旧，发布端还要为其保留 WAL。'),
('why.wal_archiving', 'Without the archive there is no point-in-time recovery, and WAL fills the disk.',
	'没有归档就无法按时间点恢复，WAL 还会写满磁盘。'),
('why.recovery_conflicts', 'Recovery cancels queries on this standby.', '恢复过程正在取消该备库上的查询。'),
('why.unlogged_tables', 'Unlogged tables are empty after a crash and after every failover.',
	'不记日志的表在崩溃和每次切换之后都会被清空。'),
('why.wraparound', 'At 100 percent the server refuses writes.', '达到百分之百时服务器拒绝写入。'),
('why.old_tables', 'Autovacuum does not freeze rows fast enough to prevent wraparound.',
	'自动清理冻结行的速度不足以防止事务回卷。'),
('why.sequences', 'At the limit every INSERT fails.', '达到上限后所有 INSERT 都会失败。'),
('why.disk_space', 'The server stops when the disk with the WAL is full.', 'WAL 所在的磁盘写满后服务器会停止。'),
('why.connections', 'At the limit new connections are refused.', '达到上限后新连接会被拒绝。'),
('why.checksum_failures', 'Where data on the disk is damaged, reads may fail.',
	'磁盘上的数据一旦损坏，后续读取可能失败。'),
('why.blockers', 'One transaction blocks others.', '一个事务阻塞了其他事务。'),
('why.long_transactions', 'An open transaction keeps its locks, and keeps VACUUM from removing rows.',
	'未结束的事务持有锁，并妨碍 VACUUM 清除死行。'),
('why.prepared_transactions', 'A forgotten prepared transaction keeps its locks, even after a restart.',
	'被遗忘的预备事务一直持有锁，重启后也是如此。'),
('why.horizon', 'VACUUM cannot remove rows that died since then.', 'VACUUM 无法清除此后产生的死行。'),
('why.autovacuum', 'Without VACUUM and ANALYZE tables grow and plans get worse.',
	'不做 VACUUM 和 ANALYZE，表会膨胀，执行计划会变差。'),
('why.statistics_lost', 'After a crash or a promotion the dead rows are not known.',
	'崩溃或主备切换之后，自动清理不知道有多少死行。'),
('why.table_bloat', 'Bloat makes scans slower and wastes cache.', '膨胀使扫描变慢，并浪费缓存。'),
('why.index_bloat', 'Bloat makes the index slower and wastes cache.', '膨胀使索引变慢，并浪费缓存。'),
('why.temporary_files', 'Sorts and hashes do not fit into work_mem.', '排序和哈希超出了 work_mem。'),
('why.checkpoints', 'Frequent checkpoints increase the volume of WAL.', '频繁的检查点会增加 WAL 量。'),
('why.activity', 'Activity during the last hour.', '最近一小时的活动。'),
('why.settings_pending', 'The next restart changes these settings.', '下次重启会改变这些参数。'),
('why.settings_drift', 'A failover changes the setting for all clients, or stops replay on a standby.',
	'切换会改变所有客户端的该参数，或使备库停止回放。'),
('why.unsafe_settings', 'This setting turns off a protection of the server.', '此设置关闭了服务器的一项保护。'),
('why.client_authentication', 'Logins are checked weakly, or not at all.', '登录验证很弱，或根本没有验证。'),
('why.roles', 'Unneeded rights are a risk.', '不必要的权限是一种风险。'),
('why.open_schemas', 'A role that can create objects here can make others execute them.',
	'能在此创建对象的角色可以诱使他人执行这些对象。'),
('why.definer_functions', 'The caller chooses what runs with the rights of the owner.',
	'调用者可以决定以属主权限运行什么。'),
('why.invalid_indexes', 'An invalid index slows down writes, and no query can use it.',
	'无效索引拖慢写入，且查询无法使用。'),
('why.redundant_indexes', 'A redundant index slows down writes, and another index does its work.',
	'冗余索引拖慢写入，另一个索引可以代替它。'),
('why.unused_indexes', 'An unused index slows down writes.', '未使用的索引拖慢写入。'),
('why.unindexed_foreign_keys', 'Each DELETE or UPDATE of a referenced row may read the whole table.',
	'每次删除或更新被引用的行都要扫描全表。'),
('why.constraints_not_valid', 'Older rows may violate the constraint, and the planner does not use it.',
	'旧数据可能违反该约束，优化器也不会使用它。'),
('why.no_primary_key', 'Without a primary key UPDATE and DELETE cannot be replicated logically.',
	'没有主键，UPDATE 和 DELETE 无法逻辑复制。'),
('why.disabled_triggers', 'A disabled trigger does not enforce its rule.', '被禁用的触发器不再执行其规则。'),
('why.collation_versions', 'The sort order of text has changed: indexes may miss rows.',
	'文本排序规则已改变：索引可能漏掉数据。'),
('why.extensions_outdated', 'The version of the files differs from the version in the database.',
	'文件的版本与数据库中的版本不同。'),
('why.no_alerts', 'Alerts are not being delivered.', '发生故障时不会通知任何人。'),
('why.alert_resolving', 'This alert is about to end.', '该告警即将恢复。'),
('why.alert_firing', 'This alert fires now.', '该告警正在触发。'),
('why.discarded', 'In asynchronous mode clients may have been told that these commits had succeeded.',
	'在异步模式下，客户端可能已收到这些提交成功的应答。'),
('why.backups', 'What cannot be restored is lost with the servers.', '无法恢复的数据会随服务器一起丢失。')

-- Separators, headings of columns, and states and kinds in the views are their own codes.
UNION ALL SELECT word, word, zh FROM (VALUES
(', ', '，'), (': ', '：'), ('; ', '；'), ('active', '活动'), ('address', '地址'), ('age', '年龄'),
('application', '应用'), ('archive', '归档'), ('archive_only', '仅从归档恢复'), ('backups', '备份'),
('behind_fork', '位于废弃的时间线'), ('bloated', '膨胀'), ('blocked', '阻塞数'), ('calls', '次数'),
('catchup', '追赶中'), ('checking', '校验中'), ('checkpoints', '检查点'), ('client', '客户端'), ('cluster', '集群'),
('code', '错误码'), ('command line', '命令行'), ('copying', '复制中'), ('critical', '严重'), ('curve', '数值'),
('damaged', '已损坏'), ('data directory', '数据目录'), ('database', '数据库'), ('database user', '数据库中的角色'),
('dead rows', '死行'), ('deadlocks', '死锁'), ('disabled', '未跟踪'), ('done', '完成'), ('duration', '时长'),
('early', '提前触发'), ('environment variable', '环境变量'), ('estimate', '估算'), ('failed', '失败'),
('failing', '失败'), ('fastpath function call', '快速路径函数调用'), ('fix', '修复'), ('free', '剩余'),
('freeze', '冻结进程'), ('full', '全量'), ('full in days', '预计写满（天）'), ('gap', '有缺口'), ('global', '全局'),
('gone', '已消失'), ('good', '已校验'), ('half dropped', '未删除完'), ('highest', '最高'), ('idle', '空闲'),
('idle in transaction', '事务中空闲'), ('idle in transaction (aborted)', '事务中空闲（已中止）'),
('in progress', '进行中'), ('inactive', '不活动'), ('incomplete', '不完整'), ('incremental', '增量'), ('info', '提示'),
('joining', '正在加入'), ('kill', '终止进程'), ('kind', '类型'), ('lag', '延迟'), ('last report', '上次报告'),
('last vacuum', '上次清理'), ('leftover', '残留'), ('limit', '上限'), ('logical', '逻辑'), ('losing', '即将失效'),
('lost', '已失效'), ('mean ms', '平均毫秒'), ('member', '成员'), ('message', '说明'), ('name', '名称'),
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
('wal_missing', '缺少 WAL'), ('warning', '警告'), ('databases', '数据库'), ('mean ms before', '此前平均毫秒'),
('object', '对象'), ('seconds', '秒数'), ('wait event', '等待事件'), ('waits', '等待次数')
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
COMMENT ON FUNCTION haops_internal.msg_cluster(text) IS 'a value of haops.cluster or haops.readiness as a message';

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

CREATE OR REPLACE VIEW haops.monitor AS SELECT * FROM haops_internal.monitor_runs();
COMMENT ON VIEW haops.monitor IS 'last sample of each kind that the monitor took in each database';
COMMENT ON COLUMN haops.monitor.database IS 'database of the sample';
COMMENT ON COLUMN haops.monitor.sample IS 'health, statements, indexes or settings';
COMMENT ON COLUMN haops.monitor.outcome IS
'done; failed: see message; no extension: this version of pg_haops is not installed in the database';
COMMENT ON COLUMN haops.monitor.started_at IS 'start time';
COMMENT ON COLUMN haops.monitor.took IS 'duration';
COMMENT ON COLUMN haops.monitor.message IS 'why the sample failed';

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
'watched; no extension: run pg_haops install-extension; outdated: the extension needs an update; no connections: the
database allows none; not checked: the database is new, or the monitor is not running';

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
COMMENT ON VIEW haops_internal.settings_not_compared IS 'has a row when an empty haops.settings_drift means nothing';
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
	'whether only superusers and the caller, as he has logged in, can replace an object';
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
		nullif(greatest(g.root, 0), 0)::integer AS root_pid, r.gid AS root_gid, g.depth, g.deadlock
	FROM haops_internal.lock_graph() g
	LEFT JOIN party w ON w.party = g.party
	LEFT JOIN party b ON b.party = g.blocker
	LEFT JOIN party r ON r.party = g.root
	WHERE g.waits;
COMMENT ON VIEW haops.lock_waits IS 'processes that wait for a lock, each with the process that blocks it';
COMMENT ON COLUMN haops.lock_waits.pid IS 'waiting process';
COMMENT ON COLUMN haops.lock_waits.lock_type IS 'type of lock, as in pg_locks; or safe snapshot, or recovery conflict';
COMMENT ON COLUMN haops.lock_waits.target IS 'locked object, in words';
COMMENT ON COLUMN haops.lock_waits.target_row IS 'ctid of the locked row, if the process waits for a row';
COMMENT ON COLUMN haops.lock_waits.mode IS 'requested lock mode';
COMMENT ON COLUMN haops.lock_waits.wait_age IS 'time since the wait started; NULL for the first moment';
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

CREATE OR REPLACE VIEW haops.lock_tree AS
	WITH party AS MATERIALIZED (SELECT * FROM haops_internal.lock_parties())
	SELECT g.drawing || CASE WHEN g.party > 0 THEN g.party::text ELSE 'prepared ' || quote_literal(p.gid) END AS tree,
		p.application, p.username, p.database, p.state, g.mode, coalesce(g.target_row, g.target) AS target,
		pg_catalog.clock_timestamp() - g.wait_start AS wait_age,
		pg_catalog.clock_timestamp() - p.xact_start AS xact_age, g.blocked, p.query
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
		waits_total, remedy, haops_internal.format_message(remedy_note) AS remedy_note
	FROM haops_internal.blockers;
COMMENT ON VIEW haops.blockers IS
'sessions and prepared transactions that block others and wait for nobody, with the statement that ends them';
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
COMMENT ON COLUMN haops.blockers.remedy IS 'statement that ends it; NULL: look at remedy_note first';
COMMENT ON COLUMN haops.blockers.remedy_note IS 'what to find out before you end it';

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

-- May all rows have changed since the last ANALYZE? Standbys and new leaders have no counters that say so. But TRUNCATE
-- writes a new row of pg_class, where VACUUM and ANALYZE write in place (15 to 19; story 156).
CREATE OR REPLACE VIEW haops_internal.old_statistics AS
	SELECT c.oid AS relation FROM pg_catalog.pg_class c
	WHERE c.relkind IN ('r', 'm') AND c.relpages > 0 AND CASE
		WHEN pg_catalog.pg_stat_get_mod_since_analyze(c.oid) >= greatest(c.reltuples, 1000) THEN true
		WHEN c.relfilenode NOT IN (0, c.oid)
			AND pg_catalog.pg_stat_get_analyze_count(c.oid) + pg_catalog.pg_stat_get_autoanalyze_count(c.oid) = 0
		THEN pg_catalog.age(c.xmin) < (SELECT pg_catalog.min(pg_catalog.age(s.xmin)) FROM pg_catalog.pg_statistic s
			WHERE s.starelid = c.oid) END;
COMMENT ON VIEW haops_internal.old_statistics IS 'tables whose statistics may be of other rows than they have';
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
'small: below 1 MB; bloated: 30 % or more can be freed, of the table or of it with its TOAST table;
uncertain: so by old statistics; ok; NULL: not estimated';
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
'small: below 1 MB; bloated: lasting_percent is 30 or more; uncertain: perhaps, see note; ok; NULL: not estimated';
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
'the last step of a partitioned index, which is taken back unless the index is valid';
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
COMMENT ON COLUMN haops.redundant_indexes.verdict IS 'redundant; information: it depends on the queries, see warnings';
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
'statement that makes the index valid; NULL: there is none, or wait';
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
COMMENT ON FUNCTION haops_internal.rows_estimated(pg_catalog.pg_class) IS 'by ANALYZE, or else by the counters';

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
'how large an index of these columns would be, rather too much than too little';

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
'an index on these columns that somebody has begun: beside it a new one would be a duplicate';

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
'rows deleted in the referenced table since its counters started; an update looks for rows only when it changes the
key';
COMMENT ON COLUMN haops.unindexed_foreign_keys.partly_by IS
'index that begins with one of the columns, which may be enough; with "(invalid)": one that is yet to be finished';
COMMENT ON COLUMN haops.unindexed_foreign_keys.create_statement IS
'statement that creates the missing index; for a partitioned table several, to be run one after the other;
NULL: the types of the two sides differ, so that none would serve; or partly_by names an invalid one';
COMMENT ON COLUMN haops.unindexed_foreign_keys.drop_statement IS
'statement that drops the new index; on a standby its replay waits for long queries on the table, then cancels them;
NULL: it would also drop existing indexes of partitions';

GRANT SELECT ON haops.unindexed_foreign_keys TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.rows_estimated(pg_catalog.pg_class),
	haops_internal.index_name(oid, name, text),
	haops_internal.index_bytes_to_come(oid, name[]), haops_internal.unfinished_index(oid, smallint[]),
	haops_internal.index_serves_key(pg_catalog.pg_index, smallint[], oid[], boolean) TO pg_monitor, haops_operator;
-- index_usage.sql: indexes that no member uses. PostgreSQL counts index scans on each server separately.

CREATE TABLE IF NOT EXISTS haops_internal.index_usage_member (
	member text PRIMARY KEY, is_primary boolean NOT NULL, counted_since timestamptz, taken_at timestamptz, fault text,
	fed_other_at timestamptz, in_database oid);
COMMENT ON TABLE haops_internal.index_usage_member IS
'members whose index counters were sampled, the start of these counters, and when a standby that is no member
followed them last; a copy of a database has these rows, and not its counters';

CREATE TABLE IF NOT EXISTS haops_internal.index_usage (
	member text NOT NULL, index_relation oid NOT NULL, scans bigint NOT NULL, tuples_read bigint NOT NULL,
	tuples_fetched bigint NOT NULL, last_scan timestamptz, PRIMARY KEY (member, index_relation));
COMMENT ON TABLE haops_internal.index_usage IS 'index scan counters of each member, from its last sample';

CREATE TABLE IF NOT EXISTS haops_internal.index_seen (
	index_relation oid PRIMARY KEY, seen_at timestamptz NOT NULL, whole_table oid NOT NULL);
COMMENT ON TABLE haops_internal.index_seen IS 'since when each index of this database is watched';

-- When an index that was in use goes, or its partition, its queries turn to the others: their past says nothing.
CREATE OR REPLACE VIEW haops_internal.index_usage_outdated AS
	SELECT g.whole_table FROM haops_internal.index_seen g JOIN haops_internal.index_usage u USING (index_relation)
	LEFT JOIN pg_catalog.pg_index i ON i.indexrelid = g.index_relation
	WHERE g.whole_table IS DISTINCT FROM coalesce(pg_catalog.pg_partition_root(i.indrelid)::oid, i.indrelid);
COMMENT ON VIEW haops_internal.index_usage_outdated IS 'tables whose indexes are watched anew from the next sample on';
COMMENT ON COLUMN haops_internal.index_usage_outdated.whole_table IS 'OID of the table';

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

CREATE OR REPLACE FUNCTION haops_internal.index_usage_store(of_member text, answer json) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH said AS MATERIALIZED (
		SELECT (e ->> 0)::oid AS index_relation, (e ->> 1)::bigint AS scans, (e ->> 2)::bigint AS tuples_read,
			(e ->> 3)::bigint AS tuples_fetched,
			clock_timestamp() - make_interval(secs => (e ->> 4)::float8) AS last_scan
		FROM json_array_elements(CASE json_typeof(answer -> 'indexes') WHEN 'array' THEN answer -> 'indexes' END) AS e),
	forgotten AS (
		DELETE FROM haops_internal.index_usage u WHERE u.member = of_member
			AND NOT EXISTS (SELECT FROM said s WHERE s.index_relation = u.index_relation))
	INSERT INTO haops_internal.index_usage AS u
	SELECT of_member, s.index_relation, s.scans, s.tuples_read, s.tuples_fetched, s.last_scan FROM said s
	ON CONFLICT (member, index_relation) DO UPDATE SET (scans, tuples_read, tuples_fetched, last_scan) =
		(excluded.scans, excluded.tuples_read, excluded.tuples_fetched, excluded.last_scan)
	WHERE (u.scans, u.tuples_read, u.tuples_fetched) IS DISTINCT FROM
		(excluded.scans, excluded.tuples_read, excluded.tuples_fetched);

	UPDATE haops_internal.index_usage_member SET taken_at = clock_timestamp(), fault = NULL,
		counted_since = CASE WHEN since IS NOT NULL THEN greatest(counted_since, since) END,
		fed_other_at = CASE WHEN (answer ->> 'feeds_other')::boolean THEN clock_timestamp() ELSE fed_other_at END
	FROM (SELECT clock_timestamp() - make_interval(secs => (answer ->> 'counted_s')::float8)) AS c (since)
	WHERE member = of_member
$$;
COMMENT ON FUNCTION haops_internal.index_usage_store(text, json) IS
'stores the answer of a member to haops_internal.index_usage_query()';

CREATE OR REPLACE FUNCTION haops_internal.index_usage_missed(of_member text, why text) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$ UPDATE haops_internal.index_usage_member SET fault = why WHERE member = of_member $$;
COMMENT ON FUNCTION haops_internal.index_usage_missed(text, text) IS
'stores why a member did not answer haops_internal.index_usage_query()';

CREATE OR REPLACE FUNCTION haops_internal.index_usage_take() RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	answer pg_catalog.json;
	here pg_catalog.oid := (SELECT oid FROM pg_database WHERE datname = current_database());
BEGIN
	-- The counters of a member go with it. What it has used, or may have since its last sample, is watched anew.
	DELETE FROM haops_internal.index_usage_member m
	WHERE m.member NOT IN (SELECT d.member FROM haops_internal.data_members() d) OR m.in_database <> here;
	IF FOUND THEN
		UPDATE haops_internal.index_seen SET seen_at = clock_timestamp();
	END IF;
	DELETE FROM haops_internal.index_usage u
	WHERE u.member NOT IN (SELECT m.member FROM haops_internal.index_usage_member m);
	INSERT INTO haops_internal.index_usage_member AS m (member, is_primary, in_database)
	SELECT d.member, d.this_server, here FROM haops_internal.data_members() d
	ON CONFLICT (member) DO UPDATE SET is_primary = excluded.is_primary WHERE m.is_primary <> excluded.is_primary;

	UPDATE haops_internal.index_seen SET seen_at = clock_timestamp()
	WHERE whole_table IN (TABLE haops_internal.index_usage_outdated);
	DELETE FROM haops_internal.index_seen s WHERE NOT EXISTS (SELECT FROM pg_index i
		WHERE i.indexrelid = s.index_relation AND s.whole_table = coalesce(pg_partition_root(i.indrelid), i.indrelid));
	INSERT INTO haops_internal.index_seen
	SELECT i.indexrelid, clock_timestamp(), coalesce(pg_partition_root(i.indrelid), i.indrelid) FROM pg_index i
	WHERE i.indexrelid >= 16384 AND i.indisvalid AND NOT EXISTS (
		SELECT FROM haops_internal.index_seen s WHERE s.index_relation = i.indexrelid);
	EXECUTE haops_internal.index_usage_query() INTO answer;
	PERFORM haops_internal.index_usage_store(d.member, answer) FROM haops_internal.data_members() d WHERE d.this_server;
END
$$;
COMMENT ON FUNCTION haops_internal.index_usage_take() IS
'samples the index counters of this server; the monitor then asks the other members';

-- ---- The verdicts ----

CREATE OR REPLACE VIEW haops_internal.unused_indexes AS
	WITH RECURSIVE up AS (		-- partitions of an index are judged with it
		SELECT h.inhrelid AS leaf, h.inhparent AS top
		FROM pg_catalog.pg_inherits h JOIN pg_catalog.pg_index i ON i.indexrelid = h.inhrelid
		UNION ALL
		SELECT u.leaf, h.inhparent FROM up u JOIN pg_catalog.pg_inherits h ON h.inhrelid = u.top),
	counted AS (
		SELECT coalesce(p.top, u.index_relation) AS index_relation, u.member, pg_catalog.sum(u.scans)::bigint AS scans,
			pg_catalog.sum(u.tuples_read)::bigint AS tuples_read, pg_catalog.max(u.last_scan) AS last_scan
		FROM haops_internal.index_usage u LEFT JOIN up p ON p.leaf = u.index_relation
		GROUP BY 1, 2),
	usage AS (
		SELECT c.index_relation, pg_catalog.sum(c.scans)::bigint AS scans,
			pg_catalog.sum(c.tuples_read)::bigint AS tuples_read, pg_catalog.max(c.last_scan) AS last_scan,
			coalesce(pg_catalog.sum(c.scans) FILTER (WHERE m.is_primary), 0) AS on_primary,
			pg_catalog.jsonb_object_agg(c.member, c.scans) AS scans_by_member
		FROM counted c JOIN haops_internal.index_usage_member m ON m.member = c.member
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
		FROM haops_internal.index_usage_member m JOIN pg_catalog.pg_database d ON d.oid = m.in_database
		WHERE d.datname = pg_catalog.current_database()),
	judged AS (
		SELECT n.nspname, t.relname AS table_name, c.relname, c.relkind, i.indexrelid, i.indrelid,
			coalesce(u.scans, 0) AS scans, coalesce(u.tuples_read, 0) AS tuples_read, u.last_scan,
			coalesce(u.scans_by_member, '{}') AS scans_by_member,
			greatest(w.counted_since, s.seen_at) AS counted_since, w.unheard, w.needed, w.fed_other_at,
			u.scans IS NULL AND (pg_catalog.pg_stat_get_numscans(i.indexrelid) > 0
				OR i.indexrelid IN (SELECT up.top FROM up WHERE pg_catalog.pg_stat_get_numscans(up.leaf) > 0)) AS woken,
			w.members IS NOT NULL AND s.seen_at IS NOT NULL
				AND s.whole_table NOT IN (TABLE haops_internal.index_usage_outdated) AS sampled,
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
		LEFT JOIN haops_internal.index_seen s ON s.index_relation = i.indexrelid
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
COMMENT ON COLUMN haops.unused_indexes.why IS 'reason of the verdict';
COMMENT ON COLUMN haops.unused_indexes.scans IS 'index scans on all members, by queries and by the planner';
COMMENT ON COLUMN haops.unused_indexes.tuples_read IS 'index entries that these scans returned';
COMMENT ON COLUMN haops.unused_indexes.last_scan IS 'time of the last scan; NULL before PostgreSQL 16';
COMMENT ON COLUMN haops.unused_indexes.scans_by_member IS 'index scans on each member that has any';
COMMENT ON COLUMN haops.unused_indexes.counted_since IS 'start of the period that the counters of all members cover';
COMMENT ON COLUMN haops.unused_indexes.bytes IS 'size on disk, of all partitions';
COMMENT ON COLUMN haops.unused_indexes.warnings IS 'what to check before you drop the index; NULL: nothing';
COMMENT ON COLUMN haops.unused_indexes.drop_statement IS 'statement that drops the index; NULL: do not drop it';
COMMENT ON COLUMN haops.unused_indexes.create_statement IS
'statement that creates the index again; NULL: not to be dropped, or as in haops.redundant_indexes';
COMMENT ON COLUMN haops.unused_indexes.index_relation IS 'OID of the index';

GRANT SELECT ON haops_internal.index_usage_member, haops_internal.index_usage, haops_internal.index_seen,
	haops_internal.index_usage_outdated, haops.unused_indexes
	TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.index_usage_query() TO pg_monitor, haops_operator;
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
		haops_internal.format_message(note::jsonb) AS note
	FROM haops_internal.replication_lag_rows();
COMMENT ON VIEW haops.replication_lag IS 'how far each standby is behind the primary, in bytes and in time';
COMMENT ON COLUMN haops.replication_lag.standby IS
'name of the member, or application_name, or name of the standby''s slot';
COMMENT ON COLUMN haops.replication_lag.state IS
'streaming; catchup: receives, but is far behind; stalled: connected, receives nothing; paused; no_receiver;
wal_missing: needs a new copy; archive_only; joining; unknown: not heard';
COMMENT ON COLUMN haops.replication_lag.lag_bytes IS
'WAL of the primary that the standby has not replayed, in bytes; NULL: not known, see note';
COMMENT ON COLUMN haops.replication_lag.lag IS
'time since the primary wrote WAL that the standby has not replayed; NULL: not known, see note';
COMMENT ON COLUMN haops.replication_lag.flush_lag_bytes IS
'WAL of the primary that the standby has not flushed, in bytes: a failover would lose it';
COMMENT ON COLUMN haops.replication_lag.upstream IS 'server from which the standby receives WAL';
COMMENT ON COLUMN haops.replication_lag.upstream_lag_bytes IS
'WAL of this server that the standby has not replayed, in bytes';
COMMENT ON COLUMN haops.replication_lag.flush_lsn IS
'end of the WAL that the standby has flushed; of pg_receivewal, that it has written';
COMMENT ON COLUMN haops.replication_lag.replay_lsn IS
'end of the WAL that the standby has replayed; NULL: it replays none';
COMMENT ON COLUMN haops.replication_lag.primary_lsn IS 'end of the primary''s WAL';
COMMENT ON COLUMN haops.replication_lag.timeline IS 'timeline of the standby''s WAL';
COMMENT ON COLUMN haops.replication_lag.primary_timeline IS 'timeline of the primary';
COMMENT ON COLUMN haops.replication_lag.last_seen IS
'time since the last message from the standby; on its own row, from the leader or the upstream server';
COMMENT ON COLUMN haops.replication_lag.slot IS 'replication slot of the standby';
COMMENT ON COLUMN haops.replication_lag.pid IS 'WAL sender; on the standby''s own row the WAL receiver';
COMMENT ON COLUMN haops.replication_lag.this_server IS 'whether the standby is the server you are connected to';
COMMENT ON COLUMN haops.replication_lag.note IS 'explanation of the state, or why a value is not known';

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
'WAL that can be written before the slot loses some, in bytes; NULL: no limit, lost, or on a standby';
COMMENT ON COLUMN haops.replication_slots.time_to_loss IS
'time until the slot loses WAL, at the rate of the last 5 minutes; NULL: it keeps up, no limit, or not known';
COMMENT ON COLUMN haops.replication_slots.confirmed_lsn IS 'position that the consumer of a logical slot has confirmed';
COMMENT ON COLUMN haops.replication_slots.confirmed_lag_bytes IS 'WAL written since this position, in bytes';
COMMENT ON COLUMN haops.replication_slots.restart_lsn IS 'start of the WAL that the slot keeps';
COMMENT ON COLUMN haops.replication_slots.xmin_age IS 'age of the oldest transaction whose dead rows the slot keeps';
COMMENT ON COLUMN haops.replication_slots.catalog_xmin_age IS 'the same for system catalogs';
COMMENT ON COLUMN haops.replication_slots.inactive_since IS
'time since when no process uses the slot; NULL before PostgreSQL 17';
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
COMMENT ON VIEW haops.wal_archiving IS 'whether WAL archiving works, and how many files wait';
COMMENT ON COLUMN haops.wal_archiving.state IS
'off; standby: archives after a promotion; failing: the last attempt failed; no command; gap: a file is missing in the
archive; stuck: a file waits for more than 10 minutes; waiting; done';
COMMENT ON COLUMN haops.wal_archiving.severity IS 'critical: failing or gap; warning: stuck or no command; ok';
COMMENT ON COLUMN haops.wal_archiving.ready_files IS 'number of files that wait';
COMMENT ON COLUMN haops.wal_archiving.ready_bytes IS 'size of the WAL segments that wait';
COMMENT ON COLUMN haops.wal_archiving.oldest_ready IS 'next file to be archived';
COMMENT ON COLUMN haops.wal_archiving.oldest_ready_age IS 'time that this file has waited; NULL: no file waits';
COMMENT ON COLUMN haops.wal_archiving.gap_files IS
'completed segments that are neither archived nor waiting, although an older one is; NULL: not all names were read';
COMMENT ON COLUMN haops.wal_archiving.first_gap IS 'oldest of these segments';
COMMENT ON COLUMN haops.wal_archiving.complete IS
'whether all file names were read; if not, the numbers are lower limits';
COMMENT ON COLUMN haops.wal_archiving.archived_files IS 'files archived since stats_reset';
COMMENT ON COLUMN haops.wal_archiving.last_archived IS 'last archived file';
COMMENT ON COLUMN haops.wal_archiving.last_archived_at IS
'time when this file was archived; an idle server archives nothing';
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
	RAISE WARNING 'pg_stat_statements is not in shared_preload_libraries: no statement is counted';
WHEN character_not_in_repertoire OR untranslatable_character THEN
	RAISE WARNING 'pg_stat_statements has a text of another database that it cannot convert: no text is shown';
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
		RAISE WARNING 'this database lacks the extension pg_stat_statements: no statement is shown'
			USING HINT = 'Add it to shared_preload_libraries, restart, and run CREATE EXTENSION pg_stat_statements.';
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
COMMENT ON COLUMN haops.slow_statements."user" IS 'user who ran the statement; a number: dropped';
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
	FROM haops_internal.history('databases', $1, $2, step_ms => greatest(1000 * extract(epoch FROM step), 1)::bigint)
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
		FROM haops_internal.history('load', $1, $2, step_ms => 1)),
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

GRANT EXECUTE ON FUNCTION haops_internal.history, haops_internal.history_member, haops_internal.commit_history,
	haops.history_gaps, haops.session_history TO pg_monitor, haops_operator;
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
'ranks statements by the time that they lost against a baseline, by default the period before';

-- Time spent waiting for locks is left to the rule lock_wait.
CREATE OR REPLACE VIEW haops_internal.recent_statement AS
	SELECT s.database, s."user" AS username, s.queryid, s.calls,
		(s.total_ms / 1000 - coalesce(l.value[1], 0)) / s.calls AS mean_s
	FROM haops_internal.statement_costs(now() - interval '10 min', 'infinity', false, false) s
	LEFT JOIN haops_internal.history('sessions', now() - interval '20 min', 'infinity', sum_over => 2 | 16 | 64) l
		ON (l.id, l.label[2], l.label[3], l.label[5]) = (s.queryid, s.database, s."user", 'Lock')
	WHERE s.toplevel AND s.calls > 0;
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
COMMENT ON COLUMN haops.lock_history.target IS 'locked table, also for the lock of a row; or another locked object';
COMMENT ON COLUMN haops.lock_history.blocker_pid IS 'process at the head of the chain; NULL: a prepared transaction';
COMMENT ON COLUMN haops.lock_history.blocker_gid IS 'identifier of the prepared transaction';
COMMENT ON COLUMN haops.lock_history.blocker_username IS 'user of the blocker';
COMMENT ON COLUMN haops.lock_history.blocker_application IS 'application_name of the blocker';
COMMENT ON COLUMN haops.lock_history.blocker_client IS 'client address of the blocker; local: a Unix socket';
COMMENT ON COLUMN haops.lock_history.blocker_state IS 'state of the blocker at the first wait';
COMMENT ON COLUMN haops.lock_history.blocker_query IS
'its current or last statement at that time, without constants; an earlier one may have taken the lock';
COMMENT ON COLUMN haops.lock_history.lock_type IS 'type of lock, as in haops.lock_waits';
COMMENT ON COLUMN haops.lock_history.mode IS 'lock mode that the blocker held';
COMMENT ON COLUMN haops.lock_history.username IS 'user of the waiting sessions';
COMMENT ON COLUMN haops.lock_history.application IS 'application_name of the waiting sessions';
COMMENT ON COLUMN haops.lock_history.query IS 'waiting statement, without constants';
COMMENT ON COLUMN haops.lock_history.waits IS 'number of waits that were seen';
COMMENT ON COLUMN haops.lock_history.waits_total IS 'sum of their times';
COMMENT ON COLUMN haops.lock_history.blocked IS 'most sessions that waited for this blocker at once';
COMMENT ON COLUMN haops.lock_history.member IS 'server on which it happened';
COMMENT ON COLUMN haops.lock_history.blocking_id IS 'equal in all rows of one blocking transaction';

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
COMMENT ON COLUMN haops.table_stats.live_rows IS 'rows according to the statistics; NULL: those were lost';
COMMENT ON COLUMN haops.table_stats.dead_rows IS 'dead rows according to the statistics; NULL: those were lost';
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
'age as a percentage of autovacuum_freeze_max_age; from 100 on tables are vacuumed even if autovacuum is off';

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
		RAISE 'haops_alerts does not see the sessions of others: GRANT pg_read_all_stats TO pg_monitor';
	ELSIF NOT pg_has_role('pg_read_all_stats', 'USAGE') THEN
		RAISE WARNING 'this role does not see the sessions of others: the answer is incomplete'
			USING HINT = 'GRANT pg_monitor to it.';
	END IF;
	RETURN true;
END
$$;
COMMENT ON FUNCTION haops_internal.needs_monitor() IS
'true; warns if the caller sees only his own sessions, and fails a rule';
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
'rows: of the tables of this database; rows of another database; catalogs: of system tables only';
COMMENT ON COLUMN haops.horizon.is_oldest IS 'whether this entry is what limits VACUUM in the current database';
COMMENT ON COLUMN haops.horizon.remedy IS 'statement that ends it; NULL: look at remedy_note first';
COMMENT ON COLUMN haops.horizon.remedy_note IS 'what to find out before you end it';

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
'open transactions, prepared ones included, with their age and what they block';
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
'of the server: connections whose login has not ended; they wait for a password, a directory server or a lock';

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
'as many of those as the volume of WAL can have caused: restarts, backups and CHECKPOINT are requested, too;
NULL: these counters were reset, and those of pg_stat_wal were not';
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
COMMENT ON COLUMN haops.temp_files.oldest IS 'age of the oldest file, since its last write';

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
'version of the files; NULL: there are no files, a restore on another server or an upgrade would fail';
COMMENT ON COLUMN haops.extensions_outdated.remedy IS
'statement that updates the extension; there is no way back, so read its release notes first';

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
COMMENT ON COLUMN haops.sequences."column" IS 'column that takes its values; NULL: not known';
COMMENT ON COLUMN haops.sequences.last_value IS 'last value returned; NULL: see note';
COMMENT ON COLUMN haops.sequences."limit" IS 'last possible value of the sequence or the column';
COMMENT ON COLUMN haops.sequences.increment IS 'difference between two values';
COMMENT ON COLUMN haops.sequences.cycles IS 'whether the sequence starts again at its end';
COMMENT ON COLUMN haops.sequences.percent IS
'percentage of the values used, from its start if it has a limit of its own; NULL: it cycles, was never used,
or is retired';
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
	FROM haops_internal.history('databases', statement_timestamp() - interval '1 hour', 'infinity', sum_over => 4) h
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
COMMENT ON VIEW haops_internal.new_table IS 'tables that no advised VACUUM or ANALYZE may take along';

CREATE OR REPLACE VIEW haops_internal.table_left_alone AS
	SELECT r.relation FROM pg_catalog.pg_class c, LATERAL (VALUES (c.oid), (c.reltoastrelid)
		UNION SELECT pg_catalog.pg_partition_ancestors(c.oid)) AS r (relation)
	WHERE c.reloptions::text ~* 'autovacuum_enabled=(of|[fn0])';
COMMENT ON VIEW haops_internal.table_left_alone IS
'tables whose own option turns autovacuum off, perhaps for their plans, and those whose fix would take them along';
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
COMMENT ON VIEW haops_internal.uncounted_table IS 'the largest tables that only look new: a sample finds rows in them';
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
COMMENT ON COLUMN haops.autovacuum_queue."table" IS 'name of the table; for a TOAST table, the one that it belongs to';
COMMENT ON COLUMN haops.autovacuum_queue.relation IS 'OID of the table';
COMMENT ON COLUMN haops.autovacuum_queue.due IS
'reasons: wraparound, dead rows, inserted rows, analyze; analyze by hand: autovacuum never does it';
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
COMMENT ON COLUMN haops.subscriptions.database IS 'its database';
COMMENT ON COLUMN haops.subscriptions.state IS
'ok; disabled; failing: no worker receives changes, or the copy of a table of this database has failed and is not done';
COMMENT ON COLUMN haops.subscriptions.apply_errors IS 'errors while applying changes, since the statistics were reset';
COMMENT ON COLUMN haops.subscriptions.sync_errors IS 'errors while copying tables, since the statistics were reset';
COMMENT ON COLUMN haops.subscriptions.last_message_at IS 'last message from the publisher; NULL: no worker runs';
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
			DETAIL = 'CREATE SUBSCRIPTION fails on a subscriber that lacks them.',
			HINT = 'Publish FOR TABLES IN SCHEMA instead, or exclude haops and haops_internal in the consumer.';
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.warn_of_publication() IS 'warns if the new publication is FOR ALL TABLES';

CREATE EVENT TRIGGER pg_haops_publication ON ddl_command_end WHEN TAG IN ('CREATE PUBLICATION')
	EXECUTE FUNCTION haops_internal.warn_of_publication();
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
		AND (EXISTS (TABLE haops_internal.index_usage_member) OR haops_internal.needs_samples(true))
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
'the same, and the columns of each finding as its check has returned them; no only_checks: all';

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
	next_drill timestamptz, archive_state text, archive_file text, archive_reason text, requests text[]);
COMMENT ON TABLE haops_internal.backup_server IS 'source of haops.backup_server; last_seen is the canary of drills';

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
COMMENT ON VIEW haops.backup_server IS 'the backup server, as it last reported; empty: there is none';
COMMENT ON COLUMN haops.backup_server.repository IS 'its machine and directory';
COMMENT ON COLUMN haops.backup_server.state IS
'receiving; asking: no WAL arrives, retrying; full: the disk is full; silent: no report for a minute';
COMMENT ON COLUMN haops.backup_server.reason IS 'why it receives no WAL, or cannot read its repository';
COMMENT ON COLUMN haops.backup_server.since IS 'since when it is in this state';
COMMENT ON COLUMN haops.backup_server.received_lsn IS 'end of the WAL that it has received';
COMMENT ON COLUMN haops.backup_server.behind_bytes IS 'WAL of this server that it does not have yet';
COMMENT ON COLUMN haops.backup_server.last_seen IS 'time of its last report';
COMMENT ON COLUMN haops.backup_server.free_bytes IS 'free space in the repository';
COMMENT ON COLUMN haops.backup_server.full_in IS
'when there will be no room for another full backup, at the recent rate of WAL and if nothing expires';
COMMENT ON COLUMN haops.backup_server.next_backup IS 'when the next backup is due';
COMMENT ON COLUMN haops.backup_server.next_drill IS 'when the next drill is due';
COMMENT ON COLUMN haops.backup_server.archive_state IS
'of the cluster''s own archive: readable, unreadable or differs; NULL: no --restore-command is given';
COMMENT ON COLUMN haops.backup_server.archive_file IS 'the archived file that was tried last';
COMMENT ON COLUMN haops.backup_server.archive_reason IS 'why it could not be read';

CREATE OR REPLACE VIEW haops.backups AS
	SELECT backup, kind, parent, state, reason, source, started, duration_s * interval '1 s' AS duration, size_bytes,
		timeline, start_lsn, end_lsn, checked, proven
	FROM haops_internal.backup ORDER BY started DESC NULLS LAST;
COMMENT ON VIEW haops.backups IS 'the backups in the repository and the last ones that failed, newest first';
COMMENT ON COLUMN haops.backups.backup IS 'name of the backup and of its directory';
COMMENT ON COLUMN haops.backups.kind IS 'full or incremental';
COMMENT ON COLUMN haops.backups.parent IS 'the backup on which an incremental one builds';
COMMENT ON COLUMN haops.backups.state IS
'copying, waiting, checking; good: verified; proven: a drill passed; unchecked, failed, damaged, behind_fork';
COMMENT ON COLUMN haops.backups.reason IS 'why it cannot be used; of a good one, where it has damaged pages';
COMMENT ON COLUMN haops.backups.source IS 'member from which it was copied';
COMMENT ON COLUMN haops.backups.started IS 'start time of the backup';
COMMENT ON COLUMN haops.backups.duration IS 'how long it took, with its check';
COMMENT ON COLUMN haops.backups.size_bytes IS 'its size in the repository';
COMMENT ON COLUMN haops.backups.timeline IS 'timeline of its end';
COMMENT ON COLUMN haops.backups.start_lsn IS 'start of the WAL that the backup needs';
COMMENT ON COLUMN haops.backups.end_lsn IS 'first position to which it can be restored';
COMMENT ON COLUMN haops.backups.checked IS 'when its files were last compared with its manifest';
COMMENT ON COLUMN haops.backups.proven IS 'start time of the last successful drill of this backup';

CREATE OR REPLACE VIEW haops.restore_windows AS
	SELECT * FROM haops_internal.restore_window ORDER BY from_lsn DESC;
COMMENT ON VIEW haops.restore_windows IS
'stretches of time to which the cluster can be restored, newest first; between two there is a hole';
COMMENT ON COLUMN haops.restore_windows.from_time IS 'first moment that can be restored';
COMMENT ON COLUMN haops.restore_windows.to_time IS 'last commit that can be restored';
COMMENT ON COLUMN haops.restore_windows.from_lsn IS 'first position';
COMMENT ON COLUMN haops.restore_windows.to_lsn IS 'last position';
COMMENT ON COLUMN haops.restore_windows.backup IS 'the backup with which it begins';
COMMENT ON COLUMN haops.restore_windows.end_reason IS 'why the window ends; NULL: it covers all received WAL';

-- ---- For operators ----

CREATE OR REPLACE FUNCTION haops.backup_now(kind text DEFAULT 'full') RETURNS text
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF kind NOT IN ('full', 'incremental', 'drill') THEN
		RAISE EXCEPTION 'the backup server does no "%"', kind
			USING ERRCODE = 'invalid_parameter_value', HINT = 'Ask for full, incremental or drill.';
	END IF;
	UPDATE haops_internal.backup_server SET requests = array_remove(requests, kind) || kind;
	IF NOT FOUND THEN
		RAISE EXCEPTION 'this cluster has no backup server'
			USING ERRCODE = 'object_not_in_prerequisite_state', HINT = 'Start one with "pg_haops backup-server".';
	END IF;
	RETURN format('the backup server learns of it with its next report: see haops.%s',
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
	SELECT 'the cluster keeps no WAL for a backup server any more, and raises no alerts about one';
$$;
COMMENT ON FUNCTION haops.forget_backup_server() IS
'drops the slot and the catalog of a backup server that has stopped for good; its backups are not touched';

-- ---- For the backup server ----

CREATE OR REPLACE FUNCTION haops_internal.seal_wal(name text) RETURNS text
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_seal_wal';
COMMENT ON FUNCTION haops_internal.seal_wal(text) IS 'on the leader: proof that a segment is the cluster''s';

CREATE OR REPLACE FUNCTION haops_internal.take_wal(name text, seal text, content bytea) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_take_wal';
COMMENT ON FUNCTION haops_internal.take_wal(text, text, bytea) IS
'puts a sealed segment into pg_wal of a standby; the leader passes it on to a rewind';

CREATE OR REPLACE FUNCTION haops_internal.tell_drill(sentence text) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_tell_drill';
COMMENT ON FUNCTION haops_internal.tell_drill(text) IS 'makes an event of a drill that passed';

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
		full_in_s, next_backup, next_drill, archive_state, archive_file, archive_reason, requests) = ROW(server.*);
	FOR part IN VALUES ('backup', 'backups'), ('restore_window', 'windows'), ('drill', 'drills') LOOP
		EXECUTE format('WITH new AS (SELECT r FROM json_populate_recordset(NULL::haops_internal.%1$I, $1) r),
			gone AS (DELETE FROM haops_internal.%1$I t WHERE t::text NOT IN (SELECT r::text FROM new))
			INSERT INTO haops_internal.%1$I SELECT (r).* FROM new
			WHERE r::text NOT IN (SELECT t::text FROM haops_internal.%1$I t)', part.column1)
		USING report -> part.column2;
	END LOOP;
END
$$;
COMMENT ON FUNCTION haops_internal.backup_report(json) IS 'replaces the catalog, and takes the requests away';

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
COMMENT ON TABLE haops_internal.failover_drill IS 'source of haops.drills; a drill''s clients count commits up';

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
COMMENT ON COLUMN haops.drills.drill IS 'its name';
COMMENT ON COLUMN haops.drills.kind IS 'restore; or the fault of a failover drill: switchover, kill, freeze, partition';
COMMENT ON COLUMN haops.drills.backup IS 'the backup that was restored';
COMMENT ON COLUMN haops.drills.target IS 'latest, or a moment';
COMMENT ON COLUMN haops.drills.verdict IS
'passed; failed: the data or the service was not recovered; not_tried: the drill could not be run';
COMMENT ON COLUMN haops.drills.reason IS 'why it did not pass';
COMMENT ON COLUMN haops.drills.started IS 'start time of the drill';
COMMENT ON COLUMN haops.drills.duration IS 'total duration of the drill';
COMMENT ON COLUMN haops.drills.copy IS 'time for copying, beside which the backup is verified';
COMMENT ON COLUMN haops.drills.verify IS 'time for verifying the backup';
COMMENT ON COLUMN haops.drills.recover IS 'time for replaying WAL; with the copy, what a real restore takes';
COMMENT ON COLUMN haops.drills.ask IS 'time for the canary, pg_amcheck and your questions';
COMMENT ON COLUMN haops.drills.expected_lsn IS 'where the recovery had to end';
COMMENT ON COLUMN haops.drills.reached_lsn IS 'LSN at which recovery ended';
COMMENT ON COLUMN haops.drills.newest_commit IS 'time of the last commit that was restored';
COMMENT ON COLUMN haops.drills.isolation IS
'namespaces: no network, and nothing to write to but the copy; settings: the kernel refused these';
COMMENT ON COLUMN haops.drills.old_leader IS 'leader that the drill made fail';
COMMENT ON COLUMN haops.drills.new_leader IS 'member that took over';
COMMENT ON COLUMN haops.drills.outage IS 'longest time without a commit of the drill''s, up to the takeover';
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
'one commit of a drill''s client: the next number; NULL on a standby';

CREATE OR REPLACE FUNCTION haops_internal.tell_failover_drill(sentence text, passed boolean) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'ha_api_tell_failover_drill';
COMMENT ON FUNCTION haops_internal.tell_failover_drill(text, boolean) IS 'makes an event of its result';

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
		RAISE EXCEPTION 'another drill is under way, or was a moment ago' USING ERRCODE = 'object_in_use';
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
'writes the row of a failover drill, and tells its result';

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

CREATE OR REPLACE FUNCTION haops_internal.error_zh(error text, view text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.format_message(
		haops_internal.msg('error.' || haops_internal.classify('error', error), view), true)
$$;
COMMENT ON FUNCTION haops_internal.error_zh(text, text) IS 'the kind of an error in Chinese, and the view that has it';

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
'one SELECT with schema-qualified names; its column "value" is compared with the threshold, and "since" may say when the
trouble began; it runs read only, with the rights of haops_alerts, for at most two seconds; the worst 100 rows count';
COMMENT ON COLUMN haops.alert_rule.comparison IS 'of value and threshold; NULL: every row is an alert';
COMMENT ON COLUMN haops.alert_rule.threshold IS 'in the unit of value';
COMMENT ON COLUMN haops.alert_rule.critical_threshold IS 'threshold at which the alert becomes critical; NULL: none';
COMMENT ON COLUMN haops.alert_rule.end_threshold IS
'a firing alert continues while its value is beyond this threshold; NULL: same as threshold';
COMMENT ON COLUMN haops.alert_rule.unit IS 'how {value} is written: bytes, seconds, percent or count; NULL: as it is';
COMMENT ON COLUMN haops.alert_rule.identified_by IS
'columns that identify an alert; among rows with equal values the worst is used; NULL: all columns';
COMMENT ON COLUMN haops.alert_rule.remedy IS
'a statement or command to copy; {label} is replaced, and is not quoted; only superusers write it';
COMMENT ON COLUMN haops.alert_rule.pending_for IS 'how long the condition must hold before the alert fires';
COMMENT ON COLUMN haops.alert_rule.keep_firing_for IS
'how long the condition must be gone before the alert is resolved';
COMMENT ON COLUMN haops.alert_rule.every IS 'interval between two evaluations';
COMMENT ON COLUMN haops.alert_rule.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.alert_rule.summary IS
'first line of a notification; {label} and {value} are replaced';
COMMENT ON COLUMN haops.alert_rule.description IS
'what the alert means and what to do; {label} and {value} are replaced';
COMMENT ON COLUMN haops.alert_rule.summary_zh IS 'in Chinese; NULL: summary';
COMMENT ON COLUMN haops.alert_rule.description_zh IS 'in Chinese; NULL: description';
COMMENT ON COLUMN haops.alert_rule.labels IS 'additional labels of all its alerts, name: value';
COMMENT ON COLUMN haops.alert_rule.channels IS
'channels that are notified; {}: none; NULL, or none of those named exists: all channels that take its severity';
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
'the role that had this name when the rule was written; a later role of the same name does not own it';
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
	SELECT DISTINCT format('{%s} is no label of this rule, and stays as it is', m[1])
	FROM regexp_matches(replace(concat_ws(' ', r.summary, r.description, r.summary_zh, r.description_zh, r.remedy),
		'{{', ''), '\{(\w+)\}', 'g') m
	WHERE m[1] NOT IN ('value', 'node', 'rule') AND NOT r.labels ? m[1]
		AND (m[1] <> 'database' OR r.databases IS NULL)
		AND r.query !~* ('\m' || replace(m[1], 'exported_node', 'node') || '\M')
		AND r.query !~* '(select|distinct|[,.])\s*[*]|\m(table|values)\M'
	UNION ALL
	SELECT format('inhibited_by names "%s", which is no rule yet', other) FROM unnest(r.inhibited_by) other
	WHERE NOT EXISTS (SELECT FROM haops.alert_rule WHERE name = other)
	UNION ALL
	SELECT 'with channels = ''{}'' this rule notifies nobody; NULL is for all' WHERE r.channels = '{}'
		AND NOT r.is_default
	UNION ALL
	SELECT format('equal_labels names "%s", which is no label of this rule, and does not narrow the inhibition', label)
	FROM unnest(r.equal_labels) label WHERE label NOT IN ('node', 'severity') AND NOT r.labels ? label
		AND (label <> 'database' OR r.databases IS NULL)
		AND strpos(lower(r.query), lower(label)) = 0 AND r.query !~* '(select|distinct|[,.])\s*[*]|\mtable\M'
	UNION ALL
	SELECT 'a label does not set the severity: the column severity does' WHERE r.labels ? 'severity'
	UNION ALL
	SELECT 'no value passes the threshold NaN' WHERE r.threshold = 'NaN'
	UNION ALL
	SELECT 'end_threshold lies beyond threshold, and does nothing'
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
			RAISE NOTICE 'the remedy of this rule is removed: it is made of its labels; a superuser can write it again';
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
		RAISE NOTICE 'end_threshold moves with it, to %', NEW.end_threshold;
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
				RAISE WARNING 'the rule % can''t be evaluated: %', NEW.name, SQLERRM;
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
		RAISE WARNING 'this rule has no value and no summary: its messages would say only its name';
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
'when the last notification that it fires was written; NULL: none was';
COMMENT ON COLUMN haops_internal.alert.unknown_since IS
'since when its rule can''t be evaluated; NULL: it can';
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
COMMENT ON COLUMN haops.alert_notification.content IS 'what the message says';
COMMENT ON COLUMN haops.alert_notification.state IS
'queued; sending; failed: it is retried; sent: the receiver confirmed it; merged: a newer notification of the same alert
replaces it';
COMMENT ON COLUMN haops.alert_notification.created_at IS 'when it was written';
COMMENT ON COLUMN haops.alert_notification.claim IS 'number of the message that contains it';
COMMENT ON COLUMN haops.alert_notification.place IS 'position in the message; NULL: only counted there';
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
		e.summary, e.labels, e.value, e.starts_at, e.fired_at,
		(SELECT pg_catalog.max(d.created_at) FROM haops.alert_notification d
			WHERE d.alert_id = e.alert_id) AS notified_at,
		e.suppressed_by, e.unknown_since, e.description, e.alert_id,
		(SELECT 'nobody is told: put a channel into pg_haops.channel_directory' WHERE NOT pg_catalog.pg_is_in_recovery()
			AND NOT EXISTS (SELECT FROM haops_internal.alert_channels() c WHERE c.state <> 'unusable')) AS note
	FROM haops_internal.alert e
	WHERE e.ended_at IS NULL AND (e.fired_at IS NOT NULL OR e.unknown_since IS NULL)
		AND (SELECT pg_catalog.count(*) FROM haops_internal.alert_channels()) >= 0; -- it warns without the library
COMMENT ON VIEW haops.alerts IS 'present alerts of the rules';
COMMENT ON COLUMN haops.alerts.rule IS 'name of the rule';
COMMENT ON COLUMN haops.alerts.severity IS 'info, warning or critical';
COMMENT ON COLUMN haops.alerts.state IS
'pending: the condition has not held for pending_for yet; firing; resolving: the condition is gone, but not for
keep_firing_for yet; unknown: the rule can''t be evaluated now';
COMMENT ON COLUMN haops.alerts.summary IS 'first line of its notifications';
COMMENT ON COLUMN haops.alerts.labels IS 'name: value';
COMMENT ON COLUMN haops.alerts.value IS 'last measured value';
COMMENT ON COLUMN haops.alerts.starts_at IS 'when the condition began to hold';
COMMENT ON COLUMN haops.alerts.fired_at IS 'NULL: it has not fired yet';
COMMENT ON COLUMN haops.alerts.notified_at IS 'when the last firing notification was created; NULL: never';
COMMENT ON COLUMN haops.alerts.suppressed_by IS
'the silence, or the alert that inhibits it; NULL: notifications are sent';
COMMENT ON COLUMN haops.alerts.unknown_since IS 'since when its rule can''t be evaluated; NULL: it can';
COMMENT ON COLUMN haops.alerts.description IS 'what it means and what to do';
COMMENT ON COLUMN haops.alerts.note IS 'a warning if this server has no channel';
COMMENT ON COLUMN haops.alerts.alert_id IS 'as in haops.alert_notification';

CREATE OR REPLACE VIEW haops.alert_history AS
	SELECT e.alert_id, e.rule, coalesce(e.worst ->> 'severity', e.severity) AS severity,
		coalesce(e.worst ->> 'summary', e.summary) AS summary, coalesce(e.worst -> 'labels', e.labels) AS labels,
		coalesce(e.worst ->> 'value', e.value) AS value, e.starts_at, e.fired_at, e.ended_at,
		coalesce(e.ended_at, pg_catalog.clock_timestamp()) - e.starts_at AS lasted,
		e.reason, d.notifications, d.sent, d.last_sent_at, e.severity AS last_severity, e.value AS last_value
	FROM haops_internal.alert e
	CROSS JOIN LATERAL (
		SELECT pg_catalog.count(*) FILTER (WHERE d.state <> 'merged') AS notifications,
			pg_catalog.count(*) FILTER (WHERE d.state = 'sent') AS sent,
			pg_catalog.max(d.tried_at) FILTER (WHERE d.state = 'sent') AS last_sent_at
		FROM haops.alert_notification d WHERE d.alert_id = e.alert_id) d
	WHERE e.fired_at IS NOT NULL;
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
COMMENT ON COLUMN haops.alert_history.notifications IS 'its notifications, one for each channel';
COMMENT ON COLUMN haops.alert_history.sent IS 'notifications that the receivers confirmed';
COMMENT ON COLUMN haops.alert_history.last_sent_at IS 'when the last one was confirmed';
COMMENT ON COLUMN haops.alert_history.last_severity IS 'severity when the condition last held';
COMMENT ON COLUMN haops.alert_history.last_value IS 'value when the condition last held';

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
COMMENT ON COLUMN haops.alert_silence.created_by IS 'role';
COMMENT ON COLUMN haops.alert_silence.comment IS 'why';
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
COMMENT ON VIEW haops.silences IS 'the windows of the silences: those of the last day, the present and the next ones';
COMMENT ON COLUMN haops.silences.id IS 'as in haops.alert_silence';
COMMENT ON COLUMN haops.silences.active IS 'true: it is in force now';
COMMENT ON COLUMN haops.silences.starts_at IS 'when this window begins';
COMMENT ON COLUMN haops.silences.ends_at IS 'when it ends';
COMMENT ON COLUMN haops.silences.matchers IS 'as in haops.alert_silence';
COMMENT ON COLUMN haops.silences.comment IS 'why';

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
			RAISE WARNING 'this also matches an alert that has no label "%"', m.key;
		END IF;
		IF m.key = 'node' AND m.value ~ '^![^*?]+$' AND m.fit = m.names THEN
			RAISE WARNING 'this spares no node: none is named "%"', substr(m.value, 2);
		END IF;
		IF m.key IN ('rule', 'severity', 'node') AND m.value = '' THEN
			RAISE WARNING 'the pattern for % is empty, and matches no name', m.key;
		END IF;
		CONTINUE WHEN m.fit > 0 OR m.value = ''
			OR m.key IN ('rule', 'severity', 'node') AND haops_internal.silence_fits(m.value, '');
		IF m.key IN ('rule', 'severity', 'node') THEN
			RAISE WARNING 'this silences nothing: no % is named "%"', m.key, m.value;
		ELSIF m.key IN ('value', 'since') THEN
			RAISE WARNING 'this silences nothing: "%" is no label', m.key;
		ELSIF (m.names = 0 OR matchers ? 'rule') AND NOT EXISTS (SELECT FROM haops.alert_rule r
			WHERE haops_internal.silence_fits(coalesce(matchers ->> 'rule', '*'), r.name) AND (r.labels ? m.key
				OR m.key = 'database' AND r.databases IS NOT NULL
				OR r.query ~* '(select|[,.])\s*[*]' AND NOT r.is_default OR m.key !~ '^\w+$'
				OR (replace(m.key, 'exported_node', 'node'))
					= ANY (regexp_split_to_array(replace(r.query, 'haops.', 'haops_'), '\W+')))) THEN
			RAISE WARNING 'this silences nothing: no rule % the label "%"',
				CASE WHEN matchers ? 'rule' THEN 'of that name has' ELSE 'has' END, m.key;
		ELSE
			RAISE NOTICE 'no present alert has "%" as its %', m.value, m.key;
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
		RAISE NOTICE 'this silences all warnings and all that is critical, a failover too';
	ELSIF everything THEN
		RAISE NOTICE 'this silences all alerts and all events of the cluster, a failover too';
	ELSIF matchers - '{rule,severity,node}'::text[] = '{}' AND coalesce(matchers ->> 'node', '*') = '*'
		AND haops_internal.silence_fits(coalesce(matchers ->> 'rule', '*'), 'failover')
		AND (haops_internal.silence_fits(coalesce(matchers ->> 'severity', '*'), 'warning')
			OR haops_internal.silence_fits(matchers ->> 'severity', 'critical')) THEN
		RAISE NOTICE 'this can silence a failover too';
	END IF;
END
$$;
COMMENT ON FUNCTION haops_internal.silence_tell(jsonb) IS 'says so when these matchers match nothing, or everything';

CREATE OR REPLACE FUNCTION haops_internal.silence_place() RETURNS void
LANGUAGE plpgsql STABLE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	home pg_catalog.text := current_setting('pg_haops.database', true);
BEGIN
	IF pg_is_in_recovery() THEN
		RAISE EXCEPTION 'this server is a standby' USING ERRCODE = 'read_only_sql_transaction',
			HINT = 'Make and end silences on the leader: they count for all members.';
	ELSIF home <> current_database() AND current_setting('pg_haops.monitor', true) = 'on' THEN
		RAISE EXCEPTION 'silences count only in the database "%"', home
			USING ERRCODE = 'object_not_in_prerequisite_state', HINT = 'Connect to it: that is pg_haops.database.';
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
		RAISE EXCEPTION 'a silence can''t come again every %', every USING ERRCODE = 'invalid_parameter_value',
			HINT = 'Say hours, days or weeks: at least an hour, and more than it lasts.';
	END IF;
	IF every = '0' AND starts_at + for_time <= clock_timestamp() THEN
		RAISE EXCEPTION 'this silence is over already' USING ERRCODE = 'invalid_parameter_value';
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
'suppresses notifications of alerts and events with these labels for this time, now or from starts_at, once or every so
often; {}: of all, for maintenance; the end of an alert is still sent to channels that were notified of its beginning;
returns the id for haops.unsilence()';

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
'ends a silence for good; returns false when no silence with this id is in force or to come';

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
		'summary', 'one alert of the rule ' || (content ->> 'rule'),
		'description', 'The receiver has refused it several times, so it comes without its words.',
		'zh', jsonb_build_object('value', '', 'summary', '规则 ' || (content ->> 'rule') || ' 的一条告警',
			'description', '接收方多次拒绝了这条告警，因此省略了它的内容。'))
$$;
COMMENT ON FUNCTION haops_internal.alert_bare(jsonb) IS 'what replaces all words that others may have chosen';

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
		RETURNING c.place, d.content || jsonb_build_object('kind', d.kind,
			'id', format('%s-%s', d.alert_id, d.transition))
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
			THEN format('one of %s notifications that were only counted', c.together) ELSE said END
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
	UPDATE haops.alert_notification d SET state = 'queued', answer = 'the result is unknown; it is sent again'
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
COMMENT ON COLUMN haops.alert_evaluation.why IS 'why it failed, or which rows were ignored';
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
COMMENT ON COLUMN haops.alert_channel.tried_at IS 'last request of this node';
COMMENT ON COLUMN haops.alert_channel.answer IS 'result of the last request, or the error in the file';
COMMENT ON COLUMN haops.alert_channel.waiting IS 'notifications that the receiver has not confirmed yet';
COMMENT ON COLUMN haops.alert_channel.oldest IS 'when the oldest of them was written';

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
COMMENT ON FUNCTION haops_internal.alert_channels_check(text[], boolean) IS 'refuses channels that there are not';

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
COMMENT ON VIEW haops_internal.alert_user IS 'the user of each session, by the name that a present alert has for him';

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
COMMENT ON VIEW haops_internal.stalled_commit IS 'sessions of which the rule commits_wait tells: no other rule does';

CREATE OR REPLACE FUNCTION haops_internal.seen_blocking_s(transaction bigint, gap_s double precision) RETURNS double precision
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'ha_api_seen_blocking_s';
COMMENT ON FUNCTION haops_internal.seen_blocking_s(bigint, double precision) IS
'for how long this process has called it with this number, without a longer gap';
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
'for how long this process has seen slow commits wait for standbys; NULL: the rule commits_wait tells of them';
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
COMMENT ON VIEW haops_internal.alert_slot IS 'slots that were told as those of one node: they stay with that rule';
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
'the least lag in a note of haops.replication_lag; NULL: none, or too little to judge by';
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
	'The cluster runs without it. Start it again, or remove it with pg_haops leave.',
	'{node} 已持续宕机 {value}',
	'集群在缺少它的情况下运行。请重新启动它，或用 pg_haops leave 将其移除。',
	'pg_haops status'),
(true, 'standby_needs_clone', 'critical', '>', 0, NULL, NULL, NULL,
	'30 s', '1 min', '15 s', 'leader', '{node}', '{}', '{}',
	$$SELECT l.standby AS node, CASE WHEN l.standby IN (SELECT c.member FROM haops.cluster c
		WHERE c.state = 'needs a clone') THEN 1 WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN (l.state = 'wal_missing')::int END AS value,
		coalesce((SELECT 'pg_haops reinit ' || c.member FROM haops.cluster c WHERE c.member = l.standby),
			'TABLE haops_brief.replication_lag;') AS remedy FROM haops.replication_lag l$$,
	'{node} can''t follow, and needs a new copy',
	'The standby cannot take over, and its queries return stale data. Clone it from the leader.',
	'{node} 无法跟随，需要重新克隆',
	'它无法接管，查询看到的是旧数据。请从主库重新克隆。',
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
	'它的数据正在落后，切换到它会丢失缺少的部分。原因见其日志。',
	'pg_haops status'),
(true, 'volume_lost', 'critical', '>', 0, NULL, NULL, NULL,
	'15 s', '1 min', '15 s', 'leader', '{node}', '{member_down}', '{node}',
	$$SELECT c.member AS node,
		CASE WHEN c.member IN (SELECT member FROM haops_internal.member_blocks() WHERE code = 'volume_lost') THEN 1
		WHEN c.this_server OR c.last_seen < '10 s' AND c.state <> 'unknown' THEN 0 END AS value FROM haops.cluster c$$,
	'{node}: the volume of a tablespace is blank or old',
	'Queries on that tablespace fail or return stale rows. If the member is the leader, run pg_haops switchover. Then '
	'mount the correct volume, or clone the member.',
	'{node}：某个表空间的存储卷为空或已过时',
	'在该节点上查询其中的表会失败或读到旧数据。若它是主库，请执行 pg_haops switchover。然后挂载正确的卷，或重新克隆该成员。',
	'pg_haops doctor'),
(true, 'lag_seconds', 'warning', '>', 30, 300, 10, 'seconds',
	'2 min', '1 min', '15 s', 'leader', '{node}',
	'{member_down, member_still_down, standby_needs_clone, standby_no_wal, replay_paused}', '{node}',
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN extract(epoch FROM b.lag)::int END AS value, now() - b.lag AS since
		FROM haops.replication_lag l, coalesce(l.lag, haops_internal.lag_at_least(l.standby, l.note)) b (lag)
		WHERE (l.flush_lag_bytes <= 1048576) IS NOT true OR l.standby NOT IN (SELECT member FROM haops.cluster
			WHERE state = 'delayed')$$,
	'{node} is {value} behind',
	'Queries on the standby return stale data, and a failover to it takes longer. Check its disk, long queries and '
	'the network.',
	'{node} 落后 {value}',
	'备库查询看到旧数据，切换到它会更慢。请检查其磁盘、长查询和网络。',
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
	'备库查询看到旧数据，切换到它会更慢。请检查其磁盘、长查询和网络。',
	'TABLE haops_brief.replication_lag;'),
(true, 'replay_paused', 'warning', '>', 0, NULL, NULL, NULL, '1 min', '1 min', '15 s', 'leader', '{node}', '{}', '{}',
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining', 'wal_missing') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN (l.state = 'paused')::int END AS value FROM haops.replication_lag l$$,
	'{node}: replay is paused',
	'Somebody called pg_wal_replay_pause(), perhaps to recover lost data, or a setting is too low (see the standby''s '
	'log). Find the cause before you run pg_wal_replay_resume().',
	'{node}：回放已暂停',
	'有人调用了 pg_wal_replay_pause()（可能为了找回主库丢失的数据），或参数过小（见该节点日志）。执行 '
	'pg_wal_replay_resume() 之前请先确认原因。',
	'TABLE haops_brief.replication_lag;'),
(true, 'slot_unread', 'warning', '>', 1073741824, NULL, 536870912, 'bytes',
	'5 min', '2 min', '1 min', 'leader', '{slot}', '{slot_in_danger, slot_lost}', '{slot}',
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS slot_on,
		s.slot, s.retained_bytes AS value FROM haops.replication_slots s WHERE s.slot !~
		'^(pg_haops(_|$)|local_|haops_backup$)' AND s.state <> 'unused' AND (s.slot NOT IN (
			SELECT slot FROM haops_internal.alert_slot WHERE rule = 'local_slot_unread') OR s.slot IN (
			SELECT labels ->> 'slot' FROM haops.alerts WHERE rule = 'slot_unread' AND fired_at IS NOT NULL))$$,
	'{node}: slot {slot} keeps {value} of unread WAL',
	'Retained WAL is filling the disk. Start the slot''s consumer, or check why it lags; a long transaction can also '
	'hold it back. Drop the slot only if it is no longer needed: the consumer would have to copy everything again.',
	'{node}：复制槽 {slot} 保留了 {value} 未读取的 WAL',
	'在它被读取之前，磁盘会持续增长。请启动它的读取者，或检查其落后的原因；长事务也会拖住它。'
	'只有确认不再使用时才能删除该槽，否则读取者需要重新全量同步。',
	'TABLE haops_brief.replication_slots;'),
(true, 'slot_in_danger', 'warning', '>', 0, 95, NULL, 'percent',
	'0', '2 min', '30 s', 'leader', '{slot}', '{slot_lost}', '{slot}',
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS slot_on,
		s.slot, CASE s.state WHEN 'losing' THEN 100 WHEN 'near' THEN 100.0 * s.retained_bytes /
		(s.retained_bytes + s.safe_bytes) END AS value FROM haops.replication_slots s WHERE s.slot !~
		'^(pg_haops(_|$)|local_|haops_backup$)' AND s.state IN ('near', 'losing', 'lost')$$,
	'{node}: slot {slot} keeps {value} of its WAL limit',
	'At 100 % the slot is lost, and its consumer must copy everything again. Let the consumer catch up, or raise '
	'max_slot_wal_keep_size if the disk has room.',
	'{node}：复制槽 {slot} 保留的 WAL 已达上限的 {value}',
	'达到 100 % 后该槽将失效，读取者需要重新全量同步。请让它尽快读取，或在磁盘允许时调大 max_slot_wal_keep_size。',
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
	'它的读取者需要用新的槽重新全量同步，除非它是能从归档取得所缺 WAL 的备库。',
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
	'{node}: slot {slot} keeps {value} of unread WAL',
	'Retained WAL is filling the disk. Start the slot''s consumer, or check why it lags; a long transaction can also '
	'hold it back. Drop the slot only if it is no longer needed: the consumer would have to copy everything again.',
	'{node}：复制槽 {slot} 保留了 {value} 未读取的 WAL',
	'在它被读取之前，磁盘会持续增长。请启动它的读取者，或检查其落后的原因；长事务也会拖住它。'
	'只有确认不再使用时才能删除该槽，否则读取者需要重新全量同步。',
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
	'它的读取者需要用新的槽重新全量同步，除非它是能从归档取得所缺 WAL 的备库。',
	'TABLE haops_brief.replication_slots;'),
(true, 'archive_failing', 'critical', '>', 0, NULL, NULL, NULL,
	'5 min', '2 min', '30 s', 'leader', '{leader}', '{}', '{}',
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS leader,
		pg_size_pretty(a.ready_bytes) AS size, now() - a.oldest_ready_age AS since, CASE WHEN a.severity <>
		'ok' OR a.oldest_ready_age > '5 min' THEN 1 WHEN a.last_archived_at IS NOT NULL OR
		a.ready_files = 0 THEN 0 END AS value FROM haops.wal_archiving a WHERE a.state <> 'off'$$,
	'{node}: WAL archiving fails, and {size} pile up',
	'Recent commits cannot be restored from the archive, and pg_wal grows. The archive command fails (see the log), '
	'hangs, is too slow or is not set.',
	'{node}：WAL 归档失败，{size} 等待归档',
	'无法用归档恢复到当前时间点，pg_wal 会持续增长。归档命令失败（见日志）、卡住、太慢或没有设置。',
	'TABLE haops_brief.wal_archiving;'),
(true, 'archive_hole', 'critical', '>', 0, NULL, NULL, NULL, '0', '0', '30 s', 'leader', '{from_lsn}', '{}', '{}',
	$$SELECT 1 AS value, hole_from AS from_lsn, hole_until AS to_lsn, hole_at AS since,
		CASE WHEN hole_refused THEN 'The archive may hold a partial copy: compare it with '
			|| 'unarchived/ in the state directory of the member that took over.'
			ELSE 'The new leader no longer had these files.' END AS cause,
		CASE WHEN hole_refused THEN '归档拒收这些文件，其中的副本可能不完整。请与接任成员状态目录中的 unarchived/ 比较。'
			ELSE '新主库已没有这些文件。' END AS cause_zh
		FROM haops_internal.archive_progress() WHERE hole_at > now() - interval '1 day'$$,
	'WAL from {from_lsn} to {to_lsn} could not be archived after a change of leader',
	'A restore from an earlier backup can stop there, so take a base backup now. {cause} This alert ends after a day.',
	'主库变更后，{from_lsn} 到 {to_lsn} 的 WAL 未能归档',
	'从更早的备份恢复可能止于此处，请立即做一次基础备份。{cause_zh}此告警在一天后结束。',
	'TABLE haops_brief.wal_archiving;'),
(true, 'hook_failing', 'critical', '>', 0, NULL, NULL, NULL, '30 s', '0', '15 s', 'every node', '{hook}', '{}', '{}',
	$$SELECT 'on_' || h AS hook, 1 AS value FROM haops_internal.failing_hook() h WHERE h IS NOT NULL$$,
	'{node}: the hook {hook} keeps failing',
	'If it moves an address, clients may not reach the leader. It is retried; the server log has its output.',
	'{node}：钩子 {hook} 持续失败',
	'如果它负责切换地址，客户端可能无法连接主库。系统会继续重试，其输出见服务器日志。',
	'pg_haops events'),
(true, 'disk_used', 'warning', '>', 80, 90, 75, 'percent', '0', '5 min', '1 min', 'every node', '{path}', '{}', '{}',
	$$SELECT DISTINCT ON (d.filesystem) d.path, pg_size_pretty(d.free_bytes) AS free, d.used_percent AS value FROM
		haops.disk_space d ORDER BY d.filesystem, d.place = 'tablespace', d.place, length(d.path), d.path$$,
	'{node}: the disk of {path} is {value} full, {free} left',
	'When the disk is full, writes fail or PostgreSQL stops. Check for WAL retained by slots or archiving, temporary '
	'files and growing tables.',
	'{node}：{path} 所在磁盘已用 {value}，剩余 {free}',
	'写满后写入会失败，或 PostgreSQL 会停止。请检查保留 WAL 的复制槽和归档、临时文件以及增长的表。',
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
	'alert with pg_stat_reset() in that database (OID {datid}) there.',
	'{node}：数据库 {database} 读到了损坏的页面',
	'磁盘或内存返回了错误的数据，文件名见日志。请检查主机。集群中：如果它是主库请先切换，再执行 pg_haops reinit {node}；'
	'单机请从备份恢复。告警会一直保留，直到修复后在该节点的该数据库（OID {datid}）中执行 pg_stat_reset()。',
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
	'the members differ in {names}',
	'A failover would change these settings for all clients.',
	'成员之间的参数不一致：{names}',
	'切换后会改变所有客户端的行为。',
	'pg_haops config diff'),
(true, 'commits_wait', 'critical', NULL, NULL, NULL, NULL, NULL,
	'15 s', '15 s', '5 s', 'leader', '{}', '{}', '{}',
	$$SELECT value FROM haops_internal.stall$$,
	'no writes: commits wait for standbys',
	'Too few standbys follow the leader. Bring one back, or lower N with pg_haops sync K --at-least N. If '
	'synchronous_standby_names was set by hand, revert it.',
	'集群暂不可写：提交正在等待备库',
	'跟随主库的备库不足。请恢复备库，或用 pg_haops sync K --at-least N 调低 N。如果手工设置了 synchronous_standby_names，请撤销。',
	'pg_haops status'),
(true, 'commit_hangs', 'critical', '>', 30, NULL, 10, 'seconds',
	'0', '1 min', '5 s', 'leader', '{}', '{commits_wait}', '{}',
	$$SELECT seconds AS value, now() - seconds * interval '1 s' AS since FROM haops_internal.commit_wait$$,
	'standbys have held up commits for {value}',
	'A synchronous standby is not confirming commits. With synchronous_commit = remote_apply, check it for a long '
	'query or paused replay. Canceling a waiting commit does not roll it back.',
	'提交被备库阻塞已有 {value}',
	'同步备库未确认这些提交。若 synchronous_commit = remote_apply，备库上的长查询或暂停的回放会阻塞提交，请将其结束。'
	'取消提交并不会将其撤销。',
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
	'{node}: channel {channel} gets no messages',
	'Notifications are retried until the receiver confirms them. The cause: {answer}',
	'{node}：消息无法发送到通道 {channel}',
	'该通道没有确认任何消息；未确认的消息会一直重发。原因：{answer_zh}。',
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
	'该节点现在和切换之后都无法向它发送消息。原因：{answer_zh}。',
	'TABLE haops.alert_channel;'),
(true, 'samples_stale', 'warning', '>', 900, NULL, NULL, 'seconds',
	'0', '1 min', '5 min', 'leader', '{database}', '{}', '{}',
	$$SELECT m.database, extract(epoch FROM clock_timestamp() - m.started_at)::int AS value, m.started_at AS since
		FROM haops.monitor m WHERE m.sample IN ('health', 'statements') AND m.outcome <> 'no extension' AND
		m.database = current_database()$$,
	'{node}: no sample of database {database} for {value}',
	'Rules based on rates do not work until sampling resumes.',
	'{node}：数据库 {database} 已 {value} 没有采样',
	'在此期间，基于速率的规则不起作用。',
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
	'主库也无法连接它，因此该节点的其他告警既不触发也不恢复。请检查是谁占用了连接。',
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
	'{node}: rules can''t be evaluated: {names}',
	'Alerts of these rules may fail to fire or resolve. The cause: {why}',
	'{node}：规则无法评估：{names}',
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
	'{node} is down, for {value}',
	'The member has failed, was stopped or is unreachable. Once started, it rejoins automatically.',
	'{node} 已宕机 {value}',
	'它故障、被停止或失联。重新启动后，它会自动重新加入。',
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
		(c."limit" - c.used) END AS rest_zh FROM haops.connections c WHERE c.scope = 'server'$$,
	'{node}: {used} of {limit} connections used, {rest}',
	'Check the state of the sessions: many idle ones suggest an oversized pool, active ones may be waiting for a '
	'lock, and pending logins for the client or LDAP.',
	'{node}：{limit} 个连接已用 {used} 个，{rest_zh}',
	'请查看是谁占用了连接：空闲的多说明连接池过大，活动的多则可能在等锁，登录中的多则是在等客户端或 LDAP。',
	'TABLE haops.connections;'),
(true, 'connection_limit', 'warning', '>', 80, 95, 70, 'percent',
	'1 min', '2 min', '15 s', 'leader', '{username, database}', '{}', '{}',
	$$SELECT c.scope, CASE c.scope WHEN 'role' THEN '角色' ELSE '数据库' END AS scope_zh,
		CASE c.scope WHEN 'role' THEN c.name ELSE '' END AS username,
		CASE c.scope WHEN 'role' THEN '' ELSE c.name END AS database,
		c.name, c.used, c."limit", c.percent AS value FROM haops.connections c WHERE c.scope <> 'server' AND
		(c."limit" > 0 OR c."limit" = 0 AND c.used > 0)$$,
	'{node}: {scope} {name} uses {used} of its {limit} connections',
	'This {scope} has a CONNECTION LIMIT. At the limit its clients are refused.',
	'{node}：{scope_zh} {name} 的 {limit} 个连接已用 {used} 个',
	'该{scope_zh}设有连接数上限。达到上限后新连接会被拒绝。',
	'TABLE haops.connections;'),
(true, 'lock_wait', 'warning', '>', 60, 300, 15, 'seconds',
	'0', '30 s', '15 s', 'leader', '{database, username}', '{prepared_transaction}', '{session}',
	$$SELECT database, username, session, application, target, blocked, value, since, remedy,
		CASE WHEN prepared THEN 'prepared transaction' ELSE 'session' END AS kind,
		CASE WHEN prepared THEN '预备事务' ELSE '会话' END AS kind_zh
		FROM haops_internal.lock_alert WHERE haops_internal.needs_monitor()$$,
	'{node}: {kind} {session} holds a lock on {target} in {database} (application {application}); '
	'sessions that wait: {blocked}',
	'It belongs to user {username} in database {database}. haops_brief.blockers shows what the lock holder is doing, '
	'and haops_brief.lock_history who has waited for it.',
	'{node}：{kind_zh} {session}（应用 {application}）持有 {database} 中 {target} 上的锁，阻塞了 {blocked} 个会话',
	'该{kind_zh}属于数据库 {database} 的用户 {username}。haops_brief.blockers 显示它在做什么，'
	'haops_brief.lock_history 显示谁等待过它。',
	'{remedy};'),
(true, 'slow_statement', 'warning', '>', 1, NULL, 0.7, 'seconds',
	'0', '10 min', '1 min', 'leader', '{database, queryid}', '{}', '{}',
	$$SELECT database, username, queryid, calls, round(mean_s::numeric, 2) AS value
		FROM haops_internal.recent_statement WHERE calls >= 5 ORDER BY mean_s DESC LIMIT 20$$,
	'statement {queryid} in database {database} takes {value} on average',
	'User {username} ran it {calls} times in ten minutes. In that database, haops.explain_findings({queryid}) checks '
	'its plan.',
	'数据库 {database} 中的语句 {queryid} 平均耗时 {value}',
	'用户 {username} 在十分钟内执行了 {calls} 次。可在该数据库中用 haops.explain_findings({queryid}) 检查其执行计划。',
	'SELECT member, query FROM haops.statement_activity(''yesterday'', ''now'') WHERE queryid = {queryid};'),
(true, 'idle_in_transaction', 'warning', '>', 300, 900, NULL, 'seconds',
	'0', '30 s', '30 s', 'leader', '{database, username}', '{lock_wait}', '{session}',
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
	'The session belongs to user {username} in database {database}, application {application}. It holds its locks, '
	'and keeps VACUUM from removing dead rows. Ending it rolls back its transaction; if it is part of a parallel '
	'dump, the dump fails.',
	'{node}：{kind_zh} {session} 在事务中空闲了 {value}',
	'该会话属于数据库 {database} 的用户 {username}，应用为 {application}。它一直持有锁，并阻止清理死行。'
	'结束它会回滚尚未提交的修改；并行导出也会这样等待，结束后导出会失败。',
	'{remedy};'),
-- One that is long only because it waits for a lock is told by lock_wait, which names the cause. A VACUUM holds
-- nothing back.
(true, 'long_transaction', 'warning', '>', 1800, 7200, NULL, 'seconds',
	'0', '1 min', '1 min', 'leader', '{database, username}',
	'{lock_wait, idle_in_transaction}', '{session}',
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
	'The session belongs to user {username} in database {database}. It may hold locks, and keep VACUUM from removing '
	'dead rows. Ask its owner before ending it: a dump or a report would have to start over.',
	'{node}：{kind_zh} {session} 的事务已持续 {value}',
	'该会话属于数据库 {database} 的用户 {username}。它可能持有锁并阻止清理死行。请先确认是谁的：'
	'导出或报表被结束后需要重来。',
	'TABLE haops_brief.long_transactions;'),
(true, 'prepared_transaction', 'warning', '>', 300, 3600, NULL, 'seconds',
	'0', '1 min', '1 min', 'leader', '{session, database}', '{lock_wait}', '{session}',
	$$SELECT CASE WHEN t.gid ~ '^[0-9]+$' THEN 'gid ' ELSE '' END || coalesce(nullif(t.gid, ''), '-') AS session,
		t.database, extract(epoch FROM t.xact_age)::int AS value, now() - t.xact_age AS
		since FROM haops.long_transactions t WHERE t.gid IS NOT NULL$$,
	'{node}: prepared transaction {session} in {database} has been open for {value}',
	'The transaction keeps its locks and dead rows until COMMIT PREPARED or ROLLBACK PREPARED, even across restarts. '
	'Check its transaction manager to decide which to run.',
	'{node}：{database} 中的预备事务 {session} 已持续 {value}',
	'提交或回滚之前，它一直持有锁并阻止清理，重启也不会释放。请向事务管理器确认应提交还是回滚。',
	'TABLE haops_brief.long_transactions;'),
(true, 'xid_age', 'warning', '>', 500000000, 1200000000, 450000000, 'count',
	'0', '0', '10 min', 'leader', '{}', '{}', '{}',
	$$SELECT w.database, greatest(w.xid_age, w.mxid_age) AS value FROM haops.wraparound w$$,
	'{node}: database {database} is {value} transactions old; at 2.1 billion writes stop',
	'VACUUM has not frozen the oldest rows. End whatever holds back the xmin horizon, then VACUUM the oldest tables '
	'in haops.table_age. Check the other databases too.',
	'{node}：数据库 {database} 的事务年龄已达 {value}，到 21 亿时将停止写入',
	'最老的行还没有被冻结。请先结束阻止清理的事务或复制槽，再清理 haops.table_age 中最老的表。其他数据库可能同样老。',
	'TABLE haops_brief.horizon;'),
(true, 'forced_vacuum', 'warning', '>', 125, NULL, 100, 'percent',
	'0', '0', '10 min', 'leader', '{}', '{xid_age}', '{}',
	$$SELECT w.database, w.forced_vacuum_percent AS value FROM haops.wraparound w$$,
	'{node}: the anti-wraparound vacuum is overdue in database {database}',
	'The database has reached {value} of the age that forces a vacuum. Autovacuum cannot keep up, or something holds '
	'back the xmin horizon.',
	'{node}：数据库 {database} 的防回卷清理已逾期',
	'事务年龄已达触发值的 {value}。自动清理跟不上，或有事务、复制槽阻止清理。',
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
	'其表中的数据正在落后，发布端会一直为它保留 WAL。错误见服务器日志，例如主键冲突、缺少列或无法连接发布端。',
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
	'{node}：{value} 的检查点提前触发',
	'WAL 的产生速度超过了上限，而每次检查点又会产生更多 WAL。请在磁盘允许时调大 max_wal_size。',
	'TABLE haops_brief.checkpoints;'),
(true, 'cache_hit', 'info', '<', 95, NULL, 97, 'percent',
	'15 min', '15 min', '5 min', 'leader', '{database}', '{}', '{}',
	$$SELECT c.database, c.hit_percent AS value FROM haops.cache_hit c WHERE c.blocks_hit + c.blocks_read > 100000$$,
	'{node}: database {database} found {value} of its blocks in memory',
	'Measured over the last hour. This is normal after a bulk load or a dump; otherwise check for a new query that '
	'reads a lot, or for too little memory.',
	'{node}：数据库 {database} 的缓存命中率为 {value}',
	'统计范围为最近一小时。批量导入或导出之后属于正常；否则可能有新的查询大量读取，或内存不足。',
	'TABLE haops_brief.slow_statements;'),
(true, 'rollbacks', 'warning', '>', 10, NULL, 7, 'percent',
	'10 min', '10 min', '1 min', 'leader', '{database}', '{}', '{}',
	$$SELECT c.database,
		100.0 * least(c.rollbacks, haops_internal.recent_errors(d.oid)) / (c.commits + c.rollbacks) AS value
		FROM haops.cache_hit c JOIN pg_catalog.pg_database d ON d.datname = c.database
		WHERE c.commits + c.rollbacks > 10 * extract(epoch FROM c.over) AND c.rollbacks > 0$$,
	'{node}: database {database} rolls {value} of its transactions back after errors',
	'Measured over the last hour. Check the log for errors.',
	'{node}：数据库 {database} 因错误回滚的事务占 {value}',
	'统计范围为最近一小时。请查看日志中的错误。',
	''),
(true, 'deadlocks', 'warning', '>', 5, NULL, 2, NULL, '0', '10 min', '5 min', 'leader', '{database}', '{}', '{}',
	$$SELECT c.database, c.deadlocks AS value FROM haops.cache_hit c$$,
	'{node}: database {database} had {value} deadlocks in an hour',
	'The log says which statements waited for each other; take locks in the same order.',
	'{node}：数据库 {database} 一小时内发生 {value} 次死锁',
	'日志记录了互相等待的语句；应按相同的顺序加锁。',
	''),
(true, 'temp_bytes', 'info', '>', 10737418240, NULL, 5368709120, 'bytes',
	'0', '10 min', '5 min', 'leader', '{database}', '{}', '{}',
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
	'An example of a rule of your own: change its threshold, and enable it.',
	'{node}：{value} 个客户端连接',
	'自定义规则示例：修改阈值后启用。',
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
	'{node}: sequence {schema}.{sequence} has used {value} in database {database}',
	'Inserts fail when the sequence or its column runs out of values. Raise a custom MAXVALUE, or change the column '
	'to bigint, logged in as the owner; this locks and rewrites the table. The sequence needs ALTER SEQUENCE ... AS '
	'bigint, too. An old copy of the table counts until you DROP DEFAULT there.',
	'{node}：数据库 {database} 的序列 {schema}.{sequence} 已使用 {value}',
	'用尽后插入会失败。若自设了 MAXVALUE 请调大它；否则请以属主身份及时把列改为 bigint：这会重写并锁住整个表。序列本身也要改为 bigint。'
	'旧表副本在 DROP DEFAULT 之前也会计入。',
	'TABLE haops_brief.sequences;', '{*}'),
(true, 'table_bloat', 'warning', '>', 30, NULL, 25, 'percent',
	'6 h', '1 min', '1 h', 'leader', '{schema, table}', '{}', '{}',
	$$SELECT b.schema, b."table", pg_size_pretty(b.reclaimable_bytes) AS size,
		CASE WHEN b.verdict <> 'uncertain' AND b.reclaimable_bytes > floor_bytes THEN b.reclaimable_percent
		END AS value
		FROM haops_internal.table_bloat b, haops_internal.size_floor('bloat') AS floor_bytes
		WHERE b.schema NOT IN ('haops', 'haops_internal') AND (b.reclaimable_bytes > floor_bytes
			OR b.bytes > floor_bytes AND (b.verdict IS NULL OR b.unknown_partitions > 0))$$,
	'{node}: {value} of table {schema}.{table} in database {database} is bloat, {size}',
	'That is an estimate; haops.relation_bloat() measures it.',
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
	'查询不会使用它，却可能增加写入成本。视图中有修复或删除它的语句。',
	'TABLE haops_brief.invalid_indexes;', '{*}');
-- rules_backup.sql: the rules about the backup server; see rules.sql. Without one they find nothing.

CREATE OR REPLACE VIEW haops_internal.backups_unseen AS
	SELECT NULL::integer AS value FROM haops_internal.backup_server s
	WHERE s.reason IS NOT NULL AND (s.state = 'receiving' OR NOT EXISTS (TABLE haops_internal.backup));
COMMENT ON VIEW haops_internal.backups_unseen IS
'an unknown value while the backup server has trouble with its repository: what it lists may not be all';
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
'days since the last success; without one only a least number is known, which begins an alert, and else is NULL';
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
	'No backups are taken, and WAL may pile up on the members. Look at its machine and its log; after pg_haops '
	'rotate-key it needs a new key. If it is gone for good: SELECT haops.forget_backup_server().',
	'备份服务器已 {value} 没有报告',
	'备份已停止，WAL 可能在各节点堆积。请检查其主机和日志；执行 pg_haops rotate-key 后它需要新的密钥。',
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
		CASE s.state WHEN 'receiving' THEN 'can not use its repository' ELSE 'stores no WAL' END AS fact,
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
	'the time after {after} can not be restored, up to the next backup',
	'WAL is missing or damaged. Unless a later backup exists, one is taken at once. This alert ends a day later.',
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
	'backup {backup} can not be restored',
	'Incremental backups based on it are also unusable. After a repair run pg_haops backups --verify; to discard the '
	'backup, remove its folder and notes/{backup}.json. The cause: {reason}',
	'备份 {backup} 无法用于恢复',
	'基于它的增量备份同样不可用。修复后请执行 pg_haops backups --verify；若放弃它，'
	'请删除其目录以及 notes/{backup}.json。原因：{reason_zh}。',
	'TABLE haops.restore_windows;'),
(true, 'backup_bad_pages', 'critical', '>', 0, NULL, NULL, NULL, '0', '0', '1 min', 'leader', '{}', '{}', '{}',
	$$SELECT 1 AS value, b.backup, b.reason, substring(b.reason FROM '[^:]*$') AS files
		FROM (SELECT * FROM haops.backups WHERE state IN ('good', 'proven') LIMIT 1) b WHERE b.reason IS NOT NULL
		UNION ALL SELECT value, NULL, NULL, NULL FROM haops_internal.backups_unseen$$,
	'the database has damaged pages, and so has backup {backup}',
	'Restore the affected tables from an earlier backup, then take a full backup. The backup was kept, but {reason}',
	'数据库存在损坏的页面，备份 {backup} 中同样如此',
	'请从更早的备份恢复受影响的表，然后执行全量备份。校验和错误的文件：{files}。',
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
	'backups fail',
	'The backup is retried at least every ten minutes. The cause: {reason}',
	'备份持续失败',
	'到期的备份至少每十分钟重试一次。原因：{reason_zh}。',
	'TABLE haops_brief.backups;'),
(true, 'backup_old', 'critical', '>', 8, NULL, NULL, NULL,
	'1 h', '2 min', '1 min', 'leader', '{}', '{backup_server_silent}', '{}',
	$$SELECT haops_internal.days_without('backup_old', (SELECT max(b.started) FROM haops.backups b
		WHERE b.kind = 'full' AND b.state IN ('good', 'proven'))) AS value FROM haops.backup_server$$,
	'there has been no good full backup for {value} days',
	'A restore would take long, or fail. The log of the backup server says why.',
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
	'a restore drill of backup {backup} has failed',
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
	'restore drills can not be run',
	'Nobody knows whether the backups can be restored. The cause: {reason}',
	'无法进行恢复演练',
	'目前无法确认备份能否恢复。原因：{reason_zh}。',
	'TABLE haops_brief.drills;'),
(true, 'drill_old', 'warning', '>', 8, NULL, NULL, NULL,
	'1 h', '2 min', '1 min', 'leader', '{}', '{backup_server_silent, drill_failed, drill_not_tried}', '{}',
	$$SELECT haops_internal.days_without('drill_old', (SELECT max(b.proven) FROM haops.backups b)) AS value
		FROM haops.backup_server$$,
	'no restore drill has passed for {value} days',
	'Nobody knows whether the backups can be restored.',
	'已 {value} 天没有通过的恢复演练',
	'目前无法确认备份能否恢复。',
	'SELECT haops.backup_now(''drill'');'),
(true, 'backup_disk_full', 'warning', '<', 24, NULL, 36, NULL,
	'10 min', '30 min', '1 min', 'leader', '{}', '{backup_server_silent}', '{}',
	$$SELECT round(extract(epoch FROM s.full_in) / 3600, 1) AS value FROM haops.backup_server s WHERE s.full_in IS
		NOT NULL AND NOT EXISTS (TABLE haops_internal.backups_unseen) UNION ALL TABLE haops_internal.backups_unseen$$,
	'the backup server will have no room for a full backup in {value} h',
	'Free disk space on the backup server, or shorten --keep.',
	'备份服务器将在 {value} 小时后没有空间存放全量备份',
	'请清理空间或缩短 --keep。',
	'TABLE haops_brief.backup_server;'),
(true, 'archive_unreadable', 'critical', '>', 0, NULL, NULL, NULL,
	'2 min', '2 min', '1 min', 'leader', '{}', '{backup_server_silent}', '{}',
	$$SELECT s.archive_file AS file, (s.archive_state <> 'readable')::int AS value FROM haops.backup_server s$$,
	'a WAL file that archive_command has confirmed is not in the archive',
	'The archive is of no use for a restore: {file} can''t be read back, or differs.',
	'archive_command 已确认的文件无法从归档中读回',
	'该归档无法用于恢复：{file} 无法读回，或内容不一致。',
	'TABLE haops_brief.backup_server;');
-- report_statements.sql: chooses the statements that a report lists, and those that it plans.

-- The counters of pg_stat_statements have what is not sampled yet, but know only this server. With with_counters, a
-- statement has the figures of the source that has seen more of it. plan_all: else only those of this database.
CREATE OR REPLACE FUNCTION haops_internal.report_statements("from" timestamptz, "to" timestamptz, with_counters boolean,
	plan_all boolean) RETURNS json
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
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
				total_ms, coalesce(query, max(query) OVER (PARTITION BY database, "user", queryid)) AS query
			FROM (SELECT database, quote_ident("user") AS "user", queryid, toplevel, sum(calls) AS calls,
					sum(total_ms) AS total_ms, max(query) AS query
				FROM haops.statement_activity("from", "to") WHERE has_history GROUP BY 1, 2, 3, 4
				UNION ALL
				SELECT database, "user", queryid, toplevel IS NOT false, calls, total_ms, query FROM counter
				WHERE has_counters AND database IS NOT NULL) AS s
			WHERE "user" !~ '^haops_(alerts|worker|replicator|backup)$'
			ORDER BY database, "user", queryid, toplevel, total_ms DESC),
		listed AS (
			SELECT left(haops_internal.without_strings(left(query, 4000)), 300) AS statement, database, calls,
				round((total_ms / nullif(calls, 0))::numeric, 2) AS mean_ms,
				total_ms / nullif((SELECT sum(total_ms) FROM cost WHERE toplevel), 0) AS share
			FROM (TABLE cost ORDER BY total_ms DESC LIMIT 10) AS c),
		planned AS (
			SELECT left(query, 300) AS statement, datid, "user", queryid
			FROM (SELECT d.oid AS datid, "user", queryid, max(query) AS query
				FROM cost JOIN pg_database d ON d.datname = database WHERE plan_all OR database = current_database()
				GROUP BY 1, 2, 3
				ORDER BY "user" IN (SELECT oid::regrole::text FROM pg_roles WHERE rolsuper), sum(total_ms) DESC
				OFFSET 0) AS c
			WHERE query = haops_internal.without_strings(query) -- its plan, or an error, would have the values after it
				AND query ~* '^([\s(]|/[*].*[*]/|--[^\n]*\n)*(select|with|update|delete|merge|insert.*\mselect)\M'
			LIMIT 10)
		SELECT json_build_object('listed', (SELECT coalesce(json_agg(l), '[]') FROM listed l),
			'planned', (SELECT coalesce(json_agg(p), '[]') FROM planned p)));
END
$$;
COMMENT ON FUNCTION haops_internal.report_statements(timestamptz, timestamptz, boolean, boolean) IS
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
COMMENT ON FUNCTION haops_internal.report_planned(json) IS 'those of them that are planned in this database';

CREATE OR REPLACE FUNCTION haops_internal.report_statements_obstacle(statements json, to_plan boolean, with_counters boolean)
RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg(CASE
		WHEN none_listed AND NOT EXISTS (SELECT FROM pg_settings WHERE name = 'pg_stat_statements.max')
			THEN 'report.statements_not_loaded'
		WHEN (none_listed AND with_counters
				OR to_plan AND EXISTS (SELECT FROM haops_internal.report_planned(statements)))
			AND NOT EXISTS (SELECT FROM pg_extension WHERE extname = 'pg_stat_statements') THEN 'report.no_statements'
		WHEN no_texts AND with_counters THEN 'report.statements_encoding' END)
	FROM (SELECT count(*) = 0, bool_and(s ->> 'statement' IS NULL) FROM json_array_elements(statements -> 'listed') s)
		AS l (none_listed, no_texts)
$$;
COMMENT ON FUNCTION haops_internal.report_statements_obstacle(json, boolean, boolean) IS
'why they cannot be listed, or planned; NULL: they can';

GRANT EXECUTE ON FUNCTION haops_internal.report_statements(timestamptz, timestamptz, boolean, boolean),
	haops_internal.report_planned(json), haops_internal.report_statements_obstacle(json, boolean, boolean)
	TO pg_monitor, haops_operator;
-- report_parts.sql: what one server gives to the inspection report. Each figure is read from a view.
--
-- A section has the code of its title, and a query; a column of type jsonb is a message. `each`: every member is asked,
-- else the leader alone. Some names of columns are drawn: share (0 to 1) as a bar, curve (the only one beside time) as
-- a line, plan as it is. The rows of section 35 become findings. $1: time of the last report; $2: free bytes then;
-- $3: the inspected database, NULL for all; $4 and $5: the period of events and alerts, by default since a report has
-- told them; $6: start of the period of the history; $7: the result of report_statements().
--
-- `previous` is what the last report has kept of itself, see report.sql. The program adds the object "request", which
-- a 1.0 catalog ignores: "from" and "to"; "scope": "all" if other databases will be asked, and "objects" in those;
-- there also "statements", as the main database has chosen them.
--
-- A part has its texts in both languages, not codes: the database that merges the parts may have another version.

CREATE OR REPLACE VIEW haops_internal.report_event AS
	SELECT "time", member, e.kind, e.severity, e.code, e.discarded_commits,
		pg_catalog.jsonb_build_object('en', e.message, 'zh', zh.message) AS message
	FROM haops_internal.localized_events('en') WITH ORDINALITY AS e
	LEFT JOIN haops_internal.localized_events('zh') WITH ORDINALITY AS zh USING (ordinality, "time", member)
	ORDER BY ordinality DESC;
COMMENT ON VIEW haops_internal.report_event IS 'haops.events, with messages in place of text';
GRANT SELECT ON haops_internal.report_event TO pg_monitor, haops_operator;

CREATE OR REPLACE FUNCTION haops_internal.report_alert(id text, summary text) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_build_object('en', summary, 'zh', (
		SELECT CASE worst ->> 'summary' WHEN $2 THEN worst ->> 'summary_zh' ELSE summary_zh END
		FROM haops_internal.alert WHERE alert_id = id))
$$;
COMMENT ON FUNCTION haops_internal.report_alert(text, text) IS 'the summary of an alert as a message';

CREATE OR REPLACE FUNCTION haops_internal.report_sections(
	OUT number integer, OUT title text, OUT each boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql IMMUTABLE PARALLEL SAFE ROWS 30
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $sections$ VALUES
(10, 'section.members', false, $q$
	SELECT member, haops_internal.msg_cluster(role) AS role, haops_internal.msg_cluster(state) AS state,
		haops_internal.msg_cluster(sync) AS sync, address FROM haops.cluster $q$),
(20, 'section.events', false, $q$
	SELECT "time", member, message FROM (SELECT date_trunc('second', "time")::text AS "time", member,
		CASE WHEN kind = 'hook' THEN haops_internal.msg('report.hook_failed') -- its output may have a secret
			WHEN kind <> 'open' THEN message
			WHEN lag(kind) OVER w = 'switchover' THEN haops_internal.msg('report.switchover', message)
			WHEN lag(member) OVER w <> member THEN haops_internal.msg('report.failover', message)
			ELSE message END AS message, "time" AS at
	FROM haops_internal.report_event AS events
	WHERE kind IN ('open', 'switchover', 'switchover-aborted', 'member', 'readiness')
		OR code IN ('paused', 'resumed', 'config_readable', 'config_fit',
			'settings_in_force', 'unstuck', 'archived', 'health_back')
		OR severity = 'critical' OR severity = 'warning' AND kind IN ('server', 'hook')
	WINDOW w AS (PARTITION BY kind ~ '^(open|switchover)' ORDER BY events."time") ORDER BY at DESC) e
	WHERE at > $4 AND at <= $5
	UNION ALL		-- HA_EVENTS_KEPT
	SELECT date_trunc('second', min("time"))::text, NULL, haops_internal.msg('report.events_dropped')
	FROM haops.events HAVING count(*) >= 256 AND min("time") > $4 $q$),
(30, 'section.alerts', false, $q$
	SELECT date_trunc('second', starts_at)::text AS "time", haops_internal.msg(severity) AS severity,
		haops_internal.report_alert(alert_id, summary) AS message, date_trunc('second', lasted)::text AS duration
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
			haops_internal.msg_join(': ', haops_internal.msg('report.last_backup', haops_internal.msg(state)), reason)
		FROM (SELECT * FROM haops.backups WHERE state NOT IN ('copying', 'waiting', 'checking') LIMIT 1) b
		WHERE state IN ('failed', 'damaged')
		UNION ALL
		SELECT 'critical', haops_internal.msg('object.drill', haops_internal.msg(kind)),
			haops_internal.msg_join(': ', haops_internal.msg('report.drill_failed'), reason)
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
(70, 'section.connections', true, $q$
	SELECT used, "limit", active, idle, idle_in_transaction, percent / 100 AS share
	FROM haops.connections WHERE scope = 'server' $q$),
(80, 'section.blockers', true, $q$
	SELECT pid, application, blocked, date_trunc('second', longest_wait)::text AS duration,
		left(haops_internal.without_strings(query),
		300) AS statement
	FROM haops.blockers $q$),
(82, 'section.gaps', false, $q$
	SELECT member, date_trunc('second', since)::text AS "time", date_trunc('second', until - since)::text AS duration,
		haops_internal.msg('gap.' || replace(missing, ' ', '_')) AS kind
	FROM haops.history_gaps($6, $5) ORDER BY until - since DESC LIMIT 10 $q$),
(84, 'section.waits', false, $q$
	SELECT concat_ws(': ', wait_event_type, nullif(wait_event, wait_event_type)) AS wait_event,
		round(seconds::numeric) AS seconds, share_percent / 100 AS share
	FROM haops.session_history($6, $5, 'wait_event') ORDER BY share_percent DESC LIMIT 10 $q$),
(86, 'section.lock_history', false, $q$
	SELECT date_trunc('second', min(started_at))::text AS "time", date_trunc('second', max(lasted))::text AS duration,
		min(database::text) AS database, left(string_agg(DISTINCT target, ', '), 300) AS object,
		min(blocker_application) AS application, sum(waits) AS waits,
		left(haops_internal.without_strings(min(blocker_query)), 300) AS statement
	FROM haops.lock_history($6, $5) GROUP BY member, blocking_id ORDER BY sum(waits_total) DESC LIMIT 10 $q$),
(90, 'section.statements', false, $q$
	SELECT * FROM json_to_recordset($7 -> 'listed')
		AS (statement text, database text, calls bigint, mean_ms numeric, share float8) $q$),
(92, 'section.slower', false, $q$
	SELECT left(haops_internal.without_strings(query), 300) AS statement, database, calls,
		round(mean_ms::numeric, 2) AS mean_ms, round(baseline_mean_ms::numeric, 2) AS mean_ms_before
	FROM haops.statement_changes($6, $5) WHERE mean_ms > 1.5 * baseline_mean_ms AND added_ms > 100
	ORDER BY added_ms DESC LIMIT 5 $q$),
(95, 'section.index_advice', false, $q$
	SELECT (array_agg(s.statement ORDER BY s.place))[1] AS statement, f.object, coalesce(f.statement, f.advice) AS fix
	FROM haops_internal.report_planned($7) s, haops.explain_findings(s.queryid) f
	WHERE f.finding = 'missing index' AND s."user" IN (f."user", quote_ident(f."user"))
	GROUP BY 2, 3 ORDER BY min(s.place) $q$),
(100, 'section.plans', false, $q$
	SELECT s.statement,
		left(coalesce(replace(replace( -- a name may have an apostrophe
			regexp_replace(e.plan, '("[^"]*")|''(?:[^'']|'''')*''', chr(92) || '1' || chr(1), 'g'),
			'"' || chr(1), '"'), chr(1), '''...'''),
			regexp_replace(e.note, '(: |value )".*', chr(92) || '1...')), 4000) AS plan
	FROM (SELECT * FROM haops_internal.report_planned($7) WHERE place <= 5) s,
		LATERAL (SELECT * FROM haops.explain(s.queryid) x -- another role may have another plan, and another text
			WHERE s."user" IN (x."user", quote_ident(x."user")) AND x.database = current_database()
				AND (x.query <> haops_internal.without_strings(x.query)) IS NOT true
				AND (x.plan ~ '(?n)^ *(CTE |Conflict Arbiter).*["'']') IS NOT true -- names that are not quoted
			ORDER BY plan IS NULL LIMIT 1) e
	ORDER BY s.place $q$),
(110, 'section.disks', true, $q$
	SELECT DISTINCT ON (d.filesystem) d.path, pg_size_pretty(d.total_bytes) AS size,
		pg_size_pretty(d.free_bytes) AS free,
		d.used_percent || ' %' AS used, CASE WHEN g.bytes > 0 AND now() - $1 >= '1 h'
			THEN round(d.free_bytes / g.bytes * extract(epoch FROM now() - $1) / 86400) END AS full_in_days,
		d.used_percent / 100 AS share
	FROM haops.disk_space d, LATERAL (SELECT ($2 ->> d.path)::numeric - d.free_bytes) g (bytes)
	ORDER BY d.filesystem, length(d.path) $q$),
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
		date_trunc('milliseconds', coalesce(outage, duration))::text AS duration, reason AS message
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
COMMENT ON FUNCTION haops_internal.report_object_sections() IS 'the sections that each database gives of itself';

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
'the check that looks at the same as a rule: what it finds is not counted once more as an alert';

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
	of_history constant integer[] := '{60,82,84,86,92}';
	of_period constant integer[] := '{82,92}';
	of_statements constant integer[] := '{90,95,100}';
	scope pg_catalog.text := coalesce(previous #>> '{request,scope}', 'one');
	period_from pg_catalog.timestamptz := previous #>> '{request,from}';
	period_to pg_catalog.timestamptz := coalesce((previous #>> '{request,to}')::timestamptz, clock_timestamp());
	history_from pg_catalog.timestamptz := coalesce(period_from, now() - interval '7 days');
	statements pg_catalog.json := previous #> '{request,statements}';
	section pg_catalog.record;
	found_rows pg_catalog.json;
	obstacle pg_catalog.jsonb;
	sections pg_catalog.jsonb := '{}';
BEGIN
	FOR section IN SELECT * FROM haops_internal.report_sections() s WHERE (s.each OR NOT pg_is_in_recovery())
		AND (of_database = current_database() OR s.number = ANY (kept))
		AND (period_from IS NOT NULL OR s.number <> ALL (of_period))
		AND (scope <> 'objects' OR s.number = ANY (haops_internal.report_object_sections())
			AND (s.number <> ALL (of_statements) OR EXISTS (SELECT FROM haops_internal.report_planned(statements))))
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
			ELSIF section.number = ANY (of_statements) THEN
				statements := coalesce(statements,
					haops_internal.report_statements(history_from, period_to, period_from IS NULL, scope = 'all'));
				obstacle := haops_internal.report_statements_obstacle(statements,
					section.number = ANY (haops_internal.report_object_sections()), period_from IS NULL);
			END IF;
			IF obstacle IS NULL THEN
				EXECUTE format('SELECT coalesce(json_agg(r), ''[]'') FROM (SELECT * FROM (%s) q LIMIT 200) r',
					section.query)
				INTO found_rows USING coalesce((previous ->> 'time')::timestamptz, now() - interval '7 days'),
					previous -> 'free' -> own, CASE WHEN scope <> 'all' THEN of_database END,
					coalesce(period_from, coalesce(previous ->> 'unread_since', previous ->> 'time')::timestamptz,
						history_from), period_to, history_from, statements;
			END IF;
		EXCEPTION WHEN OTHERS THEN
			obstacle := to_jsonb(left(SQLERRM, 300));
		END;
		-- As text, because jsonb forgets the order of the columns.
		sections := sections || jsonb_object_agg(section.number || suffix, haops_internal.readable(coalesce(
				to_json(haops_internal.format_message(obstacle, zh)),
					haops_internal.report_format(found_rows, zh))::text))
			FROM (VALUES ('', false), ('_zh', true)) AS l (suffix, zh);
	END LOOP;
	RETURN sections || jsonb_strip_nulls(jsonb_build_object('statements',
		CASE scope WHEN 'all' THEN haops_internal.readable(statements::text) END));
END
$$;
COMMENT ON FUNCTION haops_internal.report_rows(json, text) IS 'the sections that this database gives to a report';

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
			SELECT "check", severity, object, concat_ws('; ', finding, haops_internal.format_message(hint)) AS finding,
				why, CASE WHEN whole THEN fix END AS fix, undo, messages ->> 'about' AS about,
				CASE WHEN object IS NULL THEN findings END AS more,
				CASE WHEN octet_length((messages - '{fix,undo}'::text[])::text) < 8000 -- only the English text is cut
				THEN haops_internal.report_format(json_build_array(json_build_object('object', messages -> 'object',
					'finding', haops_internal.msg_join('; ', messages -> 'finding', hint),
					'why', haops_internal.msg('why.' || "check"))), true) -> 0 END AS chinese
			FROM haops_internal.inspect_findings('20 s', '3 min', 20, ARRAY(
					SELECT "check" FROM haops_internal.report_object_checks()
					WHERE previous #>> '{request,scope}' = 'objects')),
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
	FROM haops_internal.report_rows(previous, current_database()) AS r (sections)
$$;
COMMENT ON FUNCTION haops_internal.report_part(json) IS 'the figures and findings of this server';
-- report_databases.sql: adds the other databases to the report of the main one.
--
-- Only a database itself can tell whether a finding is gone, so each one runs report_merge() on its own objects. The
-- program lists them as "databases" in one part: each with its "name", and its "report" or the "code" of a message.

CREATE OR REPLACE FUNCTION haops_internal.report_add_databases(parts json, main json, zh boolean) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH other AS (
		SELECT d ->> 'name' AS name, d -> 'report' AS report, d ->> 'code' AS code, n
		FROM json_array_elements(parts) p, json_array_elements(p -> 'databases') WITH ORDINALITY AS e (d, n)),
	covered AS (
		SELECT main ->> 'database' AS name, main AS report, 0 AS n
		UNION ALL SELECT name, report, n FROM other WHERE report IS NOT NULL),
	item AS (
		SELECT list, line, n, m, sees_server,
			CASE WHEN n > 0 OR NOT sees_server THEN name END AS database
		FROM covered CROSS JOIN unnest('{findings,gone,not_checked}'::text[]) AS list
		CROSS JOIN json_array_elements(report -> list) WITH ORDINALITY AS e (line, m)
		LEFT JOIN haops_internal.report_object_checks() c ON c."check" = coalesce(line ->> 'check', line ->> 'name')),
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
	section_row AS (
		SELECT s.number, s.title, s.title_zh, n, m, row_number() OVER (PARTITION BY s.number ORDER BY m, n) AS place,
			CASE WHEN s.number = ANY (haops_internal.report_object_sections())
				THEN ('{"database":' || to_json(name) || ',' || substr(line::text, 2))::json ELSE line END AS line
		FROM covered CROSS JOIN json_to_recordset((report ->> 'sections')::json)
			AS s (number integer, title text, title_zh text, rows json)
		LEFT JOIN json_array_elements(s.rows) WITH ORDINALITY AS e (line, m) ON true),
	replaced (key, value) AS (
		SELECT 'databases', json_agg(name ORDER BY n) FROM covered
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
-- report.sql: makes one document of the members' parts (report_parts.sql): finished markup, without scripts.
--
-- Every text passes report_text(). The document ends with a comment that holds what the next report compares with.

CREATE OR REPLACE FUNCTION haops_internal.report_text(words text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT CASE WHEN html THEN e ELSE regexp_replace(translate(e, E'\n\r', '  '), '([\\`*_\[\]|#!~])', '\\\1', 'g') END
	FROM replace(replace(replace(regexp_replace(coalesce(words, ''), E'[\x01-\x08\x0b-\x1f\x7f]', '?', 'g'),
		'&', '&amp;'), '<', '&lt;'), '>', '&gt;') e
$$;
COMMENT ON FUNCTION haops_internal.report_text(text, boolean) IS 'a text in which nothing is HTML, or Markdown';

CREATE OR REPLACE FUNCTION haops_internal.report_word(word text, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.format_message(haops_internal.msg(word), zh)
$$;
COMMENT ON FUNCTION haops_internal.report_word(text, boolean) IS 'the text of a message without arguments';

-- ---- Sections ----

CREATE OR REPLACE FUNCTION haops_internal.report_curve(points json, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format('<figure><svg viewBox="0 0 %s 100" preserveAspectRatio="none"><polyline points="%s"/></svg>'
		'<small>%s / %s, %s %s</small></figure>', greatest(count(*) - 1, 1),
		string_agg(format('%s,%s', n - 1, round(99 - 98 * y / greatest(top, 0.001))), ' ' ORDER BY n),
		haops_internal.report_text(min(at), true), haops_internal.report_text(max(at), true),
		haops_internal.report_word('highest', zh), max(y))
	FROM (SELECT n, p ->> 'time' AS at, (p ->> 'curve')::numeric AS y, max((p ->> 'curve')::numeric) OVER () AS top
		FROM json_array_elements(points) WITH ORDINALITY AS e (p, n)) AS s
$$;
COMMENT ON FUNCTION haops_internal.report_curve(json, boolean) IS 'a line over time';

CREATE OR REPLACE FUNCTION haops_internal.report_cell(name text, value text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN name = 'share' THEN format(CASE WHEN html THEN '<td class="share"><i style="width:%s%%"></i></td>'
			ELSE ' %s %% |' END, round(100 * least(greatest(value::numeric, 0), 1)))
		ELSE format(CASE WHEN NOT html THEN ' %s |' WHEN name = 'plan' THEN '<td><pre>%s</pre></td>'
			WHEN length(value) > 40 THEN '<td class="long">%s</td>' ELSE '<td>%s</td>' END,
			haops_internal.report_text(value, html)) END
$$;
COMMENT ON FUNCTION haops_internal.report_cell(text, text, boolean) IS 'one cell of a table';

CREATE OR REPLACE FUNCTION haops_internal.report_table(lines json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN json_array_length(lines) = 0 THEN
			format(CASE WHEN html THEN '<p class="none">%s</p>' ELSE E'%s\n' END,
				haops_internal.report_word('report.none',
				zh))
		WHEN html AND lines -> 1 -> 'curve' IS NOT NULL THEN haops_internal.report_curve(lines, zh)
		WHEN NOT html AND lines -> 0 -> 'plan' IS NOT NULL THEN ( -- a cell of Markdown has one line
			SELECT string_agg(format(E'> %s\n\n    %s\n\n',
				haops_internal.report_text(concat_ws(': ', line ->> 'database', line ->> 'statement'), false),
				replace(regexp_replace(line ->> 'plan', E'[\x01-\x09\x0b-\x1f\x7f]', ' ', 'g'), E'\n', E'\n    ')), ''
				ORDER BY n) FROM json_array_elements(lines) WITH ORDINALITY AS e (line, n))
		WHEN html THEN format('<div class="table"><table><tr>%s</tr>%s</table></div>', head.cells, body.cells)
		ELSE format(E'|%s\n|%s\n%s', head.cells, repeat('---|', head.count::integer), body.cells) END
	FROM (SELECT count(*), string_agg(format(CASE WHEN html THEN '<th>%s</th>' ELSE ' %s |' END,
			haops_internal.report_text(haops_internal.report_word(
				CASE WHEN k <> 'share' OR NOT html THEN replace(k, '_', ' ') END, zh), html)), '' ORDER BY n) AS cells
		FROM json_object_keys(lines -> 0) WITH ORDINALITY AS e (k, n)) AS head,
		(SELECT string_agg(format(CASE WHEN html THEN E'<tr>%s</tr>\n' ELSE E'|%s\n' END,
			(SELECT string_agg(haops_internal.report_cell(k, CASE WHEN (k, v) = ('member', 'this server')
					THEN haops_internal.report_word(v, zh) ELSE v END, html), '' ORDER BY m)
				FROM json_each_text(line) WITH ORDINALITY AS c (k, v, m))), '' ORDER BY n) AS cells
		FROM json_array_elements(lines) WITH ORDINALITY AS e (line, n)) AS body
$$;
COMMENT ON FUNCTION haops_internal.report_table(json, boolean, boolean) IS 'rows as a table, or as a line';

CREATE OR REPLACE FUNCTION haops_internal.report_panel(title text, content text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(CASE WHEN html THEN E'<section class="panel"><h2>%s</h2>\n%s</section>\n' ELSE E'\n## %s\n\n%s' END,
		haops_internal.report_text(title, html), content)
$$;
COMMENT ON FUNCTION haops_internal.report_panel(text, text, boolean) IS
'a section with its title; NULL without content';

-- ---- The members' parts as one ----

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

-- ---- The document ----

CREATE OR REPLACE FUNCTION haops_internal.report_findings(findings json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT string_agg(format(CASE WHEN html
			THEN E'<div class="finding"><b class="%1$s">%2$s</b> <b>%3$s</b> <small>%4$s</small><p>%5$s</p>'
				'<p class="soft">%6$s</p>%7$s</div>\n'
			WHEN zh THEN E'- **%2$s** %3$s (%4$s)：%5$s。%6$s%7$s\n'
			ELSE E'- **%2$s** %3$s (%4$s): %5$s. %6$s%7$s\n' END,
		CASE WHEN severity IN ('critical', 'warning') THEN severity ELSE 'info' END,
		haops_internal.report_text(haops_internal.report_word(severity, zh), html),
		haops_internal.report_text(coalesce(label, object), html),
		haops_internal.report_text(concat_ws(', ', "check",
			haops_internal.report_word('database', zh) || ' ' || database,
			haops_internal.report_word(members, zh AND members = 'this server'),
			CASE WHEN new THEN haops_internal.report_word('new', zh) END), html),
		haops_internal.report_text(finding, html),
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
COMMENT ON FUNCTION haops_internal.report_findings(json, boolean, boolean) IS 'each with its figure, why, fix and undo';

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
.report { grid-template-columns: minmax(0, 1fr); }
.report .verdict > span { font-size: 28px; }
.report .lights { display: flex; flex-wrap: wrap; gap: 8px 32px; padding: 12px 16px; }
.report .lights b { font-size: 24px; line-height: 32px; margin-right: 4px; }
.report .finding { padding: 8px 16px; border-top: 1px solid var(--line); }
.report .finding code { display: block; white-space: pre-wrap; background: var(--paper); padding: 4px 8px; margin-top: 4px; }
.report .table { overflow-x: auto; }
.report .none { padding: 0 16px 12px; color: var(--soft); }
.report th, .report td, .report th:first-child, .report td:first-child { width: auto; max-width: none; text-align: left; }
.report td { vertical-align: top; }
.report td.long { white-space: normal; min-width: 240px; }
.report td.share { width: 30%; min-width: 96px; vertical-align: middle; }
.report td.share i { display: block; height: 8px; border-radius: 2px; background: var(--a); }
.report pre { font: 12px/18px var(--code); margin: 0; }
.report figure { padding: 0 16px 12px; }
.report figure svg { width: 100%; height: 96px; }
.report polyline { fill: none; stroke: var(--a); stroke-width: 1.5; vector-effect: non-scaling-stroke; }
$css$)
$$;
COMMENT ON FUNCTION haops_internal.report_frame(text, text, boolean) IS
'the page around it, with the style of the web page';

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
		(3, 'warning', '&#9650;', 'report.incomplete'), (4, 'ok', '&#9679;', 'report.ok')) AS v (n, level, mark, words)
	WHERE n = coalesce((SELECT min(n) FROM haops_internal.report_lights(report) WHERE n < 3 AND count > 0),
		3 + (report ->> 'complete')::boolean::int)
$$;
COMMENT ON FUNCTION haops_internal.report_verdict(json) IS 'the style, the symbol and the code of the headline';

CREATE OR REPLACE FUNCTION haops_internal.report_head(report json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT format(CASE WHEN html THEN E'<div class="verdict"><span class="%1$s">%2$s</span><h1>%3$s</h1>'
			'<p>%4$s</p></div>\n'
			'<section class="panel lights">%5$s</section>\n' ELSE
			'**%3$s' || haops_internal.report_word('report.full_stop', zh) || E'** %4$s\n\n%5$s' END,
		level, mark, haops_internal.report_word(words, zh),
		haops_internal.report_text(concat_ws('; ', report ->> 'time',
			haops_internal.format_message(haops_internal.msg('report.period', report ->> 'from', report ->> 'to'), zh),
			haops_internal.report_word(CASE WHEN report #> '{databases,1}' IS NULL THEN 'database' ELSE 'databases' END,
				zh) || ' ' || coalesce((SELECT string_agg(d, ', ')
					FROM json_array_elements_text(report -> 'databases') d), report ->> 'database'),
			haops_internal.report_word('last report', zh) || ' ' || (report ->> 'last_report')), html),
		(SELECT string_agg(format(CASE WHEN html THEN '<span class="%s"><b>%s</b>%s</span>' ELSE E'- %2$s %3$s\n' END,
			CASE WHEN n < 3 AND count > 0 THEN s ELSE 'soft' END, count, haops_internal.report_word(s, zh)), ''
				ORDER BY n)
			FROM haops_internal.report_lights(report)))
	FROM haops_internal.report_verdict(report)
$$;
COMMENT ON FUNCTION haops_internal.report_head(json, boolean, boolean) IS 'the verdict and the traffic lights';

CREATE OR REPLACE FUNCTION haops_internal.report_write(parts json, previous json, format text, language text) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET jit = off
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
DECLARE
	report pg_catalog.json := haops_internal.report_add_databases(parts,
		haops_internal.report_merge(parts, previous, language = 'zh' AND format <> 'json'),
		language = 'zh' AND format <> 'json');
	html boolean := format = 'html';
	zh boolean := language = 'zh';
	title pg_catalog.text := haops_internal.report_text(concat_ws(': ', nullif(report ->> 'cluster', ''),
		haops_internal.report_word('report.title', zh)), html);
	body pg_catalog.text;
BEGIN
	IF format NOT IN ('html', 'markdown', 'json') OR language NOT IN ('en', 'zh') THEN
		RAISE EXCEPTION 'a report is html, markdown or json, in en or zh' USING ERRCODE = 'invalid_parameter_value';
	ELSIF zh AND getdatabaseencoding() NOT IN ('UTF8', 'SQL_ASCII') THEN
		RAISE EXCEPTION 'a report in Chinese needs a database in UTF8' USING ERRCODE = 'feature_not_supported';
	ELSIF previous ->> 'database' <> current_database() THEN
		RAISE EXCEPTION 'the previous report is of the database "%": name another file', previous ->> 'database';
	ELSIF format = 'json' THEN
		RETURN report::text || E'\n';
	END IF;
	SELECT concat(haops_internal.report_head(report, html, zh),
		haops_internal.report_panel(haops_internal.report_word('report.findings', zh),
			haops_internal.report_findings(report -> 'findings', html, zh), html),
		string_agg(haops_internal.report_panel(s.title, haops_internal.report_table(s.lines, html, zh), html), ''
			ORDER BY s.n)) INTO body
	FROM (SELECT haops_internal.report_word('report.gone', zh), report -> 'gone', 0
			WHERE report ->> 'last_report' IS NOT NULL
		UNION ALL
		SELECT e ->> CASE WHEN zh THEN 'title_zh' ELSE 'title' END, e -> 'rows', (e ->> 'number')::integer
			- CASE WHEN report ->> 'from' IS NOT NULL AND (e ->> 'number')::integer BETWEEN 82 AND 100
				THEN 1000 ELSE 0 END -- the history of a period comes first
		FROM json_array_elements(nullif((report -> 'sections')::text, 'null')::json) e
		UNION ALL
		SELECT haops_internal.report_word('report.not_checked', zh), report -> 'not_checked', 1000) AS s (title, lines,
			n);
	RETURN CASE WHEN html THEN haops_internal.report_frame(title, body, zh) ELSE '# ' || title || E'\n\n' || body END
		|| E'\n<!-- pg_haops ' || replace(replace(replace(json_build_object('time', report -> 'time', 'free',
			report -> 'free', 'database', report -> 'database', 'leader', report -> 'leader',
			'unread_since', report -> 'unread_since',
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
		'verdict', format('%s: %s (%s)', haops_internal.report_word('report.title', zh),
			haops_internal.report_word(verdict.words, zh),
			(SELECT string_agg(count || ' ' || haops_internal.report_word(s, zh), ', ' ORDER BY n)
				FROM haops_internal.report_lights(report) WHERE count > 0)),
		'findings', (SELECT json_agg(json_build_object('severity', f -> 'severity',
				'object', concat_ws(': ', f ->> 'database', coalesce(f ->> 'label', f ->> 'object')),
				'finding', f ->> 'finding'))
			FROM (SELECT json_array_elements(report -> 'findings') LIMIT 10) AS first (f)))
	FROM (SELECT language = 'zh') l (zh),
		haops_internal.report_add_databases(parts, haops_internal.report_merge(parts, previous, zh), zh) report,
		haops_internal.report_verdict(report) verdict
$$;
COMMENT ON FUNCTION haops_internal.report_brief(json, json,
	text) IS 'the verdict and the first findings, for a channel';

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
'the inspection report of this server and this database, as html, markdown or json, in en or zh; with the text of the
previous one it says what has changed';

GRANT EXECUTE ON FUNCTION haops.report(text, text, text), haops_internal.report_sections(),
	haops_internal.report_rows(json, text), haops_internal.report_check_of(text),
	haops_internal.report_part(json), haops_internal.report_text(text, boolean), haops_internal.report_word(text,
		boolean),
	haops_internal.report_curve(json, boolean), haops_internal.report_cell(text, text, boolean),
	haops_internal.report_table(json, boolean, boolean), haops_internal.report_panel(text, text, boolean),
	haops_internal.report_merge(json, json, boolean), haops_internal.report_findings(json, boolean, boolean),
	haops_internal.report_frame(text, text, boolean), haops_internal.report_head(json, boolean, boolean),
	haops_internal.report_write(json, json, text, text), haops_internal.report_format(json, boolean),
	haops_internal.report_lights(json), haops_internal.report_verdict(json), haops_internal.report_alert(text, text),
	haops_internal.report_brief(json, json, text), haops_internal.report_object_sections(),
	haops_internal.report_object_checks()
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
COMMENT ON FUNCTION haops_internal.short(text, integer) IS 'a text on one line of at most so many columns';

CREATE OR REPLACE VIEW haops_brief.alert_history WITH (security_invoker) AS
	SELECT haops_internal.short(rule, 24) AS rule, severity, starts_at::timestamp(0) AS starts_at,
		date_trunc('second', lasted) AS lasted, haops_internal.short(summary, 70) AS summary, sent
	FROM haops.alert_history;
COMMENT ON VIEW haops_brief.alert_history IS 'haops.alert_history, in short';

CREATE OR REPLACE VIEW haops_brief.alerts WITH (security_invoker) AS
	SELECT haops_internal.short(rule, 24) AS rule, severity, state, starts_at::timestamp(0) AS starts_at,
		haops_internal.short(summary, 62) AS summary,
		haops_internal.short(coalesce(suppressed_by, left(note, 14)), 16) AS suppressed_by
	FROM haops.alerts;
COMMENT ON VIEW haops_brief.alerts IS 'haops.alerts, in short';

CREATE OR REPLACE VIEW haops_brief.autovacuum_queue WITH (security_invoker) AS
	SELECT haops_internal.short(schema || '.' || "table", 36) AS "table",
		haops_internal.short(array_to_string(due, ', '), 20) AS due, dead_rows, dead_limit,
		last_vacuum::timestamp(0) AS last_vacuum, haops_internal.short(phase, 18) AS phase,
		haops_internal.short(note, 28) AS note
	FROM haops.autovacuum_queue;
COMMENT ON VIEW haops_brief.autovacuum_queue IS 'haops.autovacuum_queue, in short';

CREATE OR REPLACE VIEW haops_brief.backup_server WITH (security_invoker) AS
	SELECT state, pg_size_pretty(behind_bytes) AS behind, last_seen::timestamp(0) AS last_seen,
		pg_size_pretty(free_bytes) AS free, next_backup::timestamp(0) AS next_backup,
		next_drill::timestamp(0) AS next_drill, haops_internal.short(reason, 44) AS reason
	FROM haops.backup_server;
COMMENT ON VIEW haops_brief.backup_server IS 'haops.backup_server, in short';

CREATE OR REPLACE VIEW haops_brief.backups WITH (security_invoker) AS
	SELECT haops_internal.short(backup, 16) AS backup, kind, state, haops_internal.short(source, 14) AS source,
		started::timestamp(0) AS started, date_trunc('second', duration) AS duration,
		pg_size_pretty(size_bytes) AS size, haops_internal.short(reason, 44) AS reason
	FROM haops.backups;
COMMENT ON VIEW haops_brief.backups IS 'haops.backups, in short';

CREATE OR REPLACE VIEW haops_brief.blockers WITH (security_invoker) AS
	SELECT pid, haops_internal.short(application, 12) AS application, haops_internal.short(username, 10) AS username,
		haops_internal.short(state, 19) AS state,
		date_trunc('second', xact_age) AS xact_age, blocked,
		date_trunc('second', longest_wait) AS longest_wait, haops_internal.short(query, 22) AS query
	FROM haops.blockers;
COMMENT ON VIEW haops_brief.blockers IS 'haops.blockers, in short';

CREATE OR REPLACE VIEW haops_brief.cache_hit WITH (security_invoker) AS
	SELECT haops_internal.short(database, 30) AS database, date_trunc('second', over) AS over, hit_percent, blocks_read,
		pg_size_pretty(temp_bytes) AS temp, deadlocks, commits, rollbacks
	FROM haops.cache_hit;
COMMENT ON VIEW haops_brief.cache_hit IS 'haops.cache_hit, in short';

CREATE OR REPLACE VIEW haops_brief.checkpoints WITH (security_invoker) AS
	SELECT timed, requested, by_wal_percent, enough_to_judge, round(write_s::numeric, 1) AS write_s,
		round(sync_s::numeric, 1) AS sync_s, since::timestamp(0) AS since
	FROM haops.checkpoints;
COMMENT ON VIEW haops_brief.checkpoints IS 'haops.checkpoints, in short';

CREATE OR REPLACE VIEW haops_brief.cluster WITH (security_invoker) AS
	SELECT haops_internal.short(member, 20) AS member, role, state, priority, sync, pg_size_pretty(lag_bytes) AS lag,
		date_trunc('second', last_seen) AS last_seen, haops_internal.short(address, 24) AS address,
		haops_internal.short(blocks::text, 32) AS blocks
	FROM haops.cluster;
COMMENT ON VIEW haops_brief.cluster IS 'haops.cluster, in short';

CREATE OR REPLACE VIEW haops_brief.disk_space WITH (security_invoker) AS
	SELECT place, haops_internal.short(name, 20) AS name, haops_internal.short(path, 66) AS path,
		pg_size_pretty(total_bytes) AS size, pg_size_pretty(free_bytes) AS free, used_percent
	FROM haops.disk_space;
COMMENT ON VIEW haops_brief.disk_space IS 'haops.disk_space, in short';

CREATE OR REPLACE VIEW haops_brief.drills WITH (security_invoker) AS
	SELECT started::timestamp(0) AS started, kind, verdict, date_trunc('second', duration) AS duration, outage,
		lost_commits, haops_internal.short(reason, 56) AS reason
	FROM haops.drills;
COMMENT ON VIEW haops_brief.drills IS 'haops.drills, in short';

CREATE OR REPLACE VIEW haops_brief.events WITH (security_invoker) AS
	SELECT "time"::timestamp(0) AS "time", haops_internal.short(member, 16) AS member, severity,
		haops_internal.short(kind, 18) AS kind, haops_internal.short(message, 84) AS message
	FROM haops.events;
COMMENT ON VIEW haops_brief.events IS 'haops.events, in short';

CREATE OR REPLACE VIEW haops_brief.horizon WITH (security_invoker) AS
	SELECT kind, pid, haops_internal.short(coalesce(name, application), 24) AS name,
		haops_internal.short(database, 16) AS database, xid_age, since::timestamp(0) AS since,
		haops_internal.short(keeps, 24) AS keeps, is_oldest
	FROM haops.horizon;
COMMENT ON VIEW haops_brief.horizon IS 'haops.horizon, in short';

CREATE OR REPLACE VIEW haops_brief.index_bloat WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 12) AS schema, haops_internal.short(index, 28) AS index,
		pg_size_pretty(bytes) AS size, pg_size_pretty(reclaimable_bytes) AS reclaimable, reclaimable_percent AS percent,
		verdict, haops_internal.short(note, 23) AS note
	FROM haops.index_bloat;
COMMENT ON VIEW haops_brief.index_bloat IS 'haops.index_bloat, in short';

CREATE OR REPLACE VIEW haops_brief.inspect WITH (security_invoker) AS
	SELECT severity, haops_internal.short("check", 22) AS "check", haops_internal.short(object, 24) AS object,
		haops_internal.short(finding, 42) AS finding, fix IS NOT NULL AS has_fix
	FROM haops.inspect();
COMMENT ON VIEW haops_brief.inspect IS 'haops.inspect(), in short';

CREATE OR REPLACE VIEW haops_brief.inspect_summary WITH (security_invoker) AS
	SELECT severity, findings, checks, haops_internal.short(array_to_string(checks_named, ', '), 120) AS checks_named
	FROM haops.inspect_summary;
COMMENT ON VIEW haops_brief.inspect_summary IS 'haops.inspect_summary, in short';

CREATE OR REPLACE VIEW haops_brief.invalid_indexes WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short(index, 32) AS index,
		pg_size_pretty(bytes) AS size, state, haops_internal.short(why, 70) AS why
	FROM haops.invalid_indexes;
COMMENT ON VIEW haops_brief.invalid_indexes IS 'haops.invalid_indexes, in short';

CREATE OR REPLACE VIEW haops_brief.lock_history WITH (security_invoker) AS
	SELECT started_at::timestamp(0) AS started_at, date_trunc('second', lasted) AS lasted,
		haops_internal.short(database, 10) AS database, haops_internal.short(target, 18) AS target, waits,
		haops_internal.short(coalesce(nullif(blocker_application, ''), blocker_gid, blocker_username), 14) AS blocker,
		haops_internal.short(blocker_query, 26) AS blocker_query
	FROM haops.lock_history;
COMMENT ON VIEW haops_brief.lock_history IS 'haops.lock_history, in short';

CREATE OR REPLACE VIEW haops_brief.lock_tree WITH (security_invoker) AS
	SELECT haops_internal.short(tree, 28) AS tree, haops_internal.short(application, 11) AS application,
		haops_internal.short(state, 19) AS state,
		haops_internal.short(mode, 19) AS mode,
		haops_internal.short(target, 14) AS target, date_trunc('second', wait_age) AS wait_age,
		haops_internal.short(query, 15) AS query
	FROM haops.lock_tree;
COMMENT ON VIEW haops_brief.lock_tree IS 'haops.lock_tree, in short';

CREATE OR REPLACE VIEW haops_brief.lock_waits WITH (security_invoker) AS
	SELECT pid, haops_internal.short(application, 18) AS application, date_trunc('second', wait_age) AS wait_age,
		haops_internal.short(mode, 20) AS mode, haops_internal.short(target, 24) AS target, blocker_pid AS blocker,
		haops_internal.short(blocker_application, 19) AS blocker_application, haops_internal.short(query, 34) AS query
	FROM haops.lock_waits;
COMMENT ON VIEW haops_brief.lock_waits IS 'haops.lock_waits, in short';

CREATE OR REPLACE VIEW haops_brief.long_transactions WITH (security_invoker) AS
	SELECT pid, haops_internal.short(application, 18) AS application, haops_internal.short(username, 14) AS username,
		haops_internal.short(state, 19) AS state, date_trunc('second', xact_age) AS xact_age, holds_horizon,
		haops_internal.short(query, 54) AS query
	FROM haops.long_transactions;
COMMENT ON VIEW haops_brief.long_transactions IS 'haops.long_transactions, in short';

CREATE OR REPLACE VIEW haops_brief.recovery_conflicts WITH (security_invoker) AS
	SELECT haops_internal.short(database, 30) AS database, canceled, by_snapshot, by_lock, by_bufferpin,
		haops_internal.short(note, 70) AS note
	FROM haops.recovery_conflicts;
COMMENT ON VIEW haops_brief.recovery_conflicts IS 'haops.recovery_conflicts, in short';

CREATE OR REPLACE VIEW haops_brief.redundant_indexes WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 10) AS schema, haops_internal.short(index, 26) AS index,
		haops_internal.short(covered_by, 26) AS covered_by, pg_size_pretty(bytes) AS size,
		haops_internal.short(verdict, 12) AS verdict, haops_internal.short(why, 19) AS why
	FROM haops.redundant_indexes;
COMMENT ON VIEW haops_brief.redundant_indexes IS 'haops.redundant_indexes, in short';

CREATE OR REPLACE VIEW haops_brief.replication_lag WITH (security_invoker) AS
	SELECT haops_internal.short(standby, 16) AS standby, state, pg_size_pretty(lag_bytes) AS behind,
		date_trunc('second', lag) AS lag, date_trunc('second', last_seen) AS last_seen, pid,
		haops_internal.short(note, 38) AS note
	FROM haops.replication_lag;
COMMENT ON VIEW haops_brief.replication_lag IS 'haops.replication_lag, in short';

CREATE OR REPLACE VIEW haops_brief.replication_slots WITH (security_invoker) AS
	SELECT haops_internal.short(slot, 30) AS slot, kind, state, severity, pg_size_pretty(retained_bytes) AS retained,
		pg_size_pretty(safe_bytes) AS safe, date_trunc('second', time_to_loss) AS time_to_loss,
		haops_internal.short(note, 44) AS note
	FROM haops.replication_slots;
COMMENT ON VIEW haops_brief.replication_slots IS 'haops.replication_slots, in short';

CREATE OR REPLACE VIEW haops_brief.sequences WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short("sequence", 30) AS "sequence", last_value,
		"limit", percent, haops_internal.short(note, 46) AS note
	FROM haops.sequences;
COMMENT ON VIEW haops_brief.sequences IS 'haops.sequences, in short';

CREATE OR REPLACE VIEW haops_brief.slow_statements WITH (security_invoker) AS
	SELECT queryid, calls, round((total_ms / 1000)::numeric, 1) AS total_s, round(mean_ms::numeric, 1) AS mean_ms,
		round(share_percent::numeric, 1) AS percent, haops_internal.short(database, 10) AS database,
		haops_internal.short(query, 38) AS query
	FROM haops.slow_statements;
COMMENT ON VIEW haops_brief.slow_statements IS 'haops.slow_statements, in short';

CREATE OR REPLACE VIEW haops_brief.subscriptions WITH (security_invoker) AS
	SELECT haops_internal.short(subscription, 30) AS subscription, haops_internal.short(database, 20) AS database,
		state, apply_errors, sync_errors, last_message_at::timestamp(0) AS last_message_at
	FROM haops.subscriptions;
COMMENT ON VIEW haops_brief.subscriptions IS 'haops.subscriptions, in short';

CREATE OR REPLACE VIEW haops_brief.table_age WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 20) AS schema, haops_internal.short("table", 50) AS "table", xid_age, mxid_age,
		forced_vacuum_percent
	FROM haops.table_age;
COMMENT ON VIEW haops_brief.table_age IS 'haops.table_age, in short';

CREATE OR REPLACE VIEW haops_brief.table_bloat WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 12) AS schema, haops_internal.short("table", 28) AS "table",
		pg_size_pretty(bytes) AS size, pg_size_pretty(reclaimable_bytes) AS reclaimable, reclaimable_percent AS percent,
		verdict, haops_internal.short(note, 23) AS note
	FROM haops.table_bloat;
COMMENT ON VIEW haops_brief.table_bloat IS 'haops.table_bloat, in short';

CREATE OR REPLACE VIEW haops_brief.table_stats WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short("table", 36) AS "table",
		pg_size_pretty(total_bytes) AS size, pg_size_pretty(index_bytes) AS indexes, rows_estimated, dead_rows,
		sequential_scans, last_vacuum::timestamp(0) AS last_vacuum
	FROM haops.table_stats;
COMMENT ON VIEW haops_brief.table_stats IS 'haops.table_stats, in short';

CREATE OR REPLACE VIEW haops_brief.unindexed_foreign_keys WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short("table", 28) AS "table",
		haops_internal.short(array_to_string(columns, ', '), 28) AS columns,
		haops_internal.short(referenced_table, 28) AS referenced_table, rows_estimated, referenced_changes
	FROM haops.unindexed_foreign_keys;
COMMENT ON VIEW haops_brief.unindexed_foreign_keys IS 'haops.unindexed_foreign_keys, in short';

CREATE OR REPLACE VIEW haops_brief.unused_indexes WITH (security_invoker) AS
	SELECT haops_internal.short(schema, 14) AS schema, haops_internal.short(index, 32) AS index,
		pg_size_pretty(bytes) AS size, scans, haops_internal.short(verdict, 22) AS verdict,
		haops_internal.short(why, 54) AS why
	FROM haops.unused_indexes;
COMMENT ON VIEW haops_brief.unused_indexes IS 'haops.unused_indexes, in short';

CREATE OR REPLACE VIEW haops_brief.wal_archiving WITH (security_invoker) AS
	SELECT state, severity, ready_files, pg_size_pretty(ready_bytes) AS ready,
		date_trunc('second', oldest_ready_age) AS oldest_ready_age, last_archived_at::timestamp(0) AS last_archived_at,
		failures, last_failed_at::timestamp(0) AS last_failed_at
	FROM haops.wal_archiving;
COMMENT ON VIEW haops_brief.wal_archiving IS 'haops.wal_archiving, in short';

CREATE OR REPLACE VIEW haops_brief.wraparound WITH (security_invoker) AS
	SELECT haops_internal.short(database, 40) AS database, xid_age, xid_percent, mxid_age, mxid_percent,
		forced_vacuum_percent
	FROM haops.wraparound;
COMMENT ON VIEW haops_brief.wraparound IS 'haops.wraparound, in short';

GRANT USAGE ON SCHEMA haops_brief TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.short(text, integer) TO pg_monitor, haops_operator;
-- legacy_views.sql: the columns, relations and functions that only the manual of the first 1.0 release has.

DO $$
DECLARE
	old pg_catalog.record;
BEGIN
	FOR old IN SELECT * FROM (VALUES
		('haops.alerts'::regclass, 'told_at', 'notified_at'), ('haops.alerts', 'muted', 'suppressed_by'),
		('haops.alerts', 'episode', 'alert_id'), ('haops.alert_history', 'episode', 'alert_id'),
		('haops.alert_history', 'deliveries', 'notifications'), ('haops.blockers', 'held_up', 'blocked'),
		('haops.lock_tree', 'held_up', 'blocked'), ('haops.lock_waits', 'circle', 'deadlock'),
		('haops.monitor', 'duty', 'sample'), ('haops.replication_lag', 'heard', 'last_seen'))
			AS o (view, name, successor)
	LOOP
		EXECUTE format('CREATE OR REPLACE VIEW %1$s AS SELECT v.*, v.%3$I AS %2$I FROM (%4$s) v;'
			'COMMENT ON COLUMN %1$s.%2$I IS ''deprecated name of %3$s''',
			old.view, old.name, old.successor, rtrim(pg_get_viewdef(old.view), ';'));
	END LOOP;
END
$$;

CREATE OR REPLACE VIEW haops.roles AS SELECT * FROM haops_internal.role_table();
COMMENT ON VIEW haops.roles IS 'deprecated: the roles of a member and the transitions between them';

CREATE OR REPLACE VIEW haops.index_usage_member WITH (security_invoker) AS
	SELECT member, is_primary, counted_since, taken_at, fault FROM haops_internal.index_usage_member;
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
		RAISE WARNING 'rule % is disabled, and does not keep the threshold %', old.name, new_threshold;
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
				USING HINT = 'If you mean them, update them in a statement of their own. To remove one, disable it.';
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
COMMENT ON FUNCTION haops_internal.legacy_rule_yield() IS 'frees a name for an own rule: the second release allowed it';
CREATE OR REPLACE TRIGGER legacy_yield BEFORE INSERT ON haops.alert_rule
FOR EACH ROW WHEN (NEW.name IN ('witness_down', 'archive_slow', 'blocks_many') AND NOT NEW.is_default)
EXECUTE FUNCTION haops_internal.legacy_rule_yield();

-- Columns that make sense only together form one part.
CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_parts(rule haops.alert_rule, OUT number integer, OUT columns jsonb,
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
COMMENT ON FUNCTION haops_internal.legacy_rule_parts(haops.alert_rule) IS 'the parts of a rule, each with a hash';

-- Each line has the hashes of a rule's parts as the second 1.0 release shipped them.
CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_merge(stored haops.alert_rule, shipped haops.alert_rule)
RETURNS haops.alert_rule
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN stored.changed_at IS NULL THEN shipped
		WHEN bool_or(number = 1) THEN jsonb_populate_record(stored, jsonb_object_agg(c.key, c.value)) ELSE stored END
	FROM haops_internal.legacy_rule_parts(stored) o JOIN haops_internal.legacy_rule_parts(shipped) n USING (number),
		jsonb_each(n.columns) c, (VALUES
		('archive_failing', 'c49e63bd87f04f8345b0807f28f3c3177ab061240001efcdc4c322a0832dc52e955c479c'),
		('archive_unreadable', '5d23f9bd87f09b206219290c28f3c3177ab0bb8d2901efcdb48afdc5dbd8bcd99b57a02d'),
		('backup_damaged', 'e9204bbd87f0f6cca049a2c328f3c30c98ffbb8d2901efcdb48afd08b122ff1619d76346'),
		('backup_disk_full', '092cc7bd87f09b206219290c386baf0c98ff2948a6fc0b6eb48afd8be4ec60273957a02d'),
		('backup_failing', '074460bd87f09b206243938428f3c30c98ffdd42e201efcdb48afd3ede1bb00145138291'),
		('backup_hole', 'd790fdbd87f0f344f1b0807f28f3c3177ab0f941b801efcdb48afdbc7bec4c4e54d76346'),
		('backup_old', '2aeaf8bd87f09b206219290c3b60bc177ab03514eb01efcdb48afd1c78ab588da3138291'),
		('backup_server_behind', '657c90bd87f09b20624393845418be0c98ff98cf2a01efcdb48afd94c73d95152257a02d'),
		('backup_server_silent', '44e72cbd87f09b2062b0807f081c5e177ab0f941b830df27b48afddfce2616177657a02d'),
		('backup_server_stalled', '17c4ecbd87f09b206219290c99914b177ab061240001efcdb48afd27b6cf186a3057a02d'),
		('cache_hit', 'ed1df5bd87f0421fbcb0807f610e31ffe99b2356b3847563168b30842b9c3433f64a7cd6'),
		('channel_failing', '897577bd87f0bb3db9b0807f28f3c30c98fff941b8397cc84fa1852b58bbcbf364c9442d'),
		('channel_unusable', 'a786a81c190cbb3db9b0807f99914b0c98fff941b811338f4fa185d6e1c312cd8a3efb77'),
		('checkpoints_requested', '3e6a90bd87f04f8345b0807fcdc38c0c98ff00fc2911338f7c0acf347b47861d5ae0a555'),
		('checksum_failure', 'b05fb31c190c29f03fb0807f28f3c3177ab000fc2930df27b48afd4270f1456e318a23e7'),
		('commit_hangs', '81dd2cbd87f09b20629bbb1cf61795177ab000fc2911338f422847e2a2fc2133c2d71a93'),
		('commits_wait', 'ad13fbbd87f09b2062b0807f99914b177ab09cd418a6184142284706b34e31e1ae5a0248'),
		('connection_limit', 'e0b4e1bd87f0c22f8eb0807f64de7c0c98fff941b801efcd4fa185103752c424770c5955'),
		('connections_over_200', 'cefffabd87f09b2062b0807f8df44e0c98fff941b811338f4fa18579f294d87ecd0c5955'),
		('connections_refused', 'a2a4b3bd87f01a6eb1b0807f28f3c3177ab0f941b801efcd4fa185b0a6877247ae1dc129'),
		('connections_used', '9ed9fa1c190c9b2062b0807f64de7c0c98fff941b801efcd4fa185b9458084db8c0c5955'),
		('deadlocks', 'b811b1bd87f0421fbcb0807fab49f20c98ff00fc29bb5263168b30b74aa73778451dc129'),
		('disk_used', '7c39391c190c888495b0807f9a6cf60c98ff00fc29397cc8b48afdb1c43250d6b76d0dfb'),
		('drill_failed', '4e3f66bd87f09b2062b0807f28f3c3177ab000fc2930df27b48afdd9b1a66beaeba8189b'),
		('drill_not_tried', '716913bd87f09b206219290c28f3c30c98ff3514eb01efcdb48afd4a62491b25e1a8189b'),
		('drill_old', 'e174d9bd87f09b206202cfba3b60bc0c98ff3514eb01efcdb48afd9205ef2e2edaa0c0c3'),
		('forced_vacuum', '916d2bbd87f09b2062cf6b51d83c770c98ff00fc2930df277c0acf40617d96217c4abc1e'),
		('idle_in_transaction', '0d44bbbd87f0125f52241e765cd5140c98ff00fc29366176c4c3229a3a8f60e47f76ec84'),
		('invalid_index', 'a6bb16bd87f03a5379b0807f28f3c30c98ff3514eb11338f7c0acf7d291b02fc0d7fd9b1'),
		('lag_bytes', '08f2bbbd87f01a6eb10176d51b7ef90c98ff5837ad11338f4fa1856559a44590d4d71a93'),
		('lag_seconds', 'c47fcabd87f01a6eb16b676a77f78e0c98ffbb8d2911338f4fa18501cf1f240022d71a93'),
		('local_slot_lost', '488fdc1c190c1bfc74b0807f28f3c3177ab000fc2911338fc4c322491e390cc980312fa8'),
		('local_slot_unread', 'f12f911c190c1bfc74f8466c867fda0c98ff61240001efcdb48afdc3e2b7caaaeb312fa8'),
		('lock_wait', '932d8ebd87f0125f5258f6ad75713e0c98ff00fc293661764fa18586b5248e070176ec84'),
		('long_transaction', '955ee2bd87f0125f521dcf30fbde2c0c98ff00fc2911338fb48afd6534b11032d95a2bf5'),
		('member_down', '101d8fbd87f01a6eb15f6b2b7a82b60c98ff00fc2930df27422847c1f3009061a75a0248'),
		('member_still_down', '101d8fbd87f01a6eb1b0807f402998177ab000fc2930df274fa185f65ce14a64ad5a0248'),
		('prepared_transaction', '783200bd87f0a925c3241e76e719bc0c98ff00fc2911338fb48afd631f618a68025a2bf5'),
		('recipient_refused', '5f521dbd87f0bb3db9b0807f28f3c30c98ff00fc29397cc84fa185d5de518def23ccda82'),
		('replay_paused', '92cba2bd87f01a6eb1b0807f28f3c30c98fff941b811338f4fa1858edffe805aebd71a93'),
		('rollbacks', '1362c8bd87f0421fbcb0807f3166950c98ff2948a6bb5263b48afd76b27f5b6e0d1dc129'),
		('rule_not_evaluated', 'b4b2f5bd87f01a6eb1b0807f28f3c30c98ff2948a611338fb48afdb8e2bf2cc1dfe8bca4'),
		('samples_stale', 'e11360bd87f0421fbcb0807f8808990c98ff00fc2911338f168b30c690cb7f96679f12f6'),
		('sequence_ends', 'c3d9bebd87f033b04eb0807f644c310c98ff00fc2930df27a0c400898b83f87d70cec6fc'),
		('setting_pending', '8505a91c190c9b2062b0807f99914bffe99b00fc2930df277c0acf63a3196643859bae1b'),
		('settings_drift', '13ee6ebd87f09b2062b0807f28f3c30c98ff2948a611338f7c0acfc889baaa158603b003'),
		('slot_in_danger', 'aa0cd6bd87f01bfc74105669945b680c98ff00fc2901efcdc4c322872bd3eb20cd312fa8'),
		('slot_lost', '53d461bd87f01bfc74b0807f99914b177ab000fc2911338fc4c322491e390cc980312fa8'),
		('slot_unread', 'b68bfebd87f01bfc74589345867fda0c98ff61240001efcdb48afdc3e2b7caaaeb312fa8'),
		('standby_needs_clone', '749aeabd87f01a6eb1b0807f28f3c3177ab0a14ff811338f4fa185c405324067b874a478'),
		('standby_no_wal', 'e402b7bd87f01a6eb1a44bb428f3c3177ab0f941b811338f4fa1850c14303adfa85a0248'),
		('table_bloat', '87f40abd87f020d976b0807fef541f0c98ff0892c711338f8cf5820b813a3b8362debd19'),
		('temp_bytes', '4850c4bd87f0421fbcb0807f5417faffe99b00fc29bb5263168b308ced0c0adf6c4a7cd6'),
		('volume_lost', '9852c6bd87f01a6eb1fc0e7a28f3c3177ab09cd41811338f4fa1855b3d2a7d608038f3b1'),
		('xid_age', 'a1d0efbd87f09b2062b0807f1a3a040c98ff00fc2930df277c0acf62c75f66b9884abc1e')) AS h (name, hashes)
	WHERE h.name = stored.name AND o.hash = substr(h.hashes, 6 * number - 5, 6)
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_merge(haops.alert_rule, haops.alert_rule) IS
'a default rule of 1.0 with the new definition of each part that its user has left alone, unless he changed the query';

CREATE OR REPLACE FUNCTION haops_internal.legacy_rule_restored() RETURNS trigger
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN coalesce((SELECT haops_internal.legacy_rule_merge(NEW, r) FROM ONLY haops.alert_rule r
		WHERE r.name = NEW.name AND r.is_default AND r.changed_at IS NULL AND r.query <> NEW.query), NEW);
END
$$;
COMMENT ON FUNCTION haops_internal.legacy_rule_restored() IS 'updates a changed default rule from a dump of 1.0';
CREATE OR REPLACE TRIGGER legacy_restored BEFORE INSERT ON haops.alert_rule
FOR EACH ROW WHEN (NEW.is_default AND NEW.changed_at IS NOT NULL)
EXECUTE FUNCTION haops_internal.legacy_rule_restored();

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
	haops_internal.legacy_rules_apply, haops_internal.legacy_rule_parts, haops_internal.legacy_rule_merge
	TO haops_operator;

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
COMMENT ON VIEW haops_internal.told_holder IS 'deprecated: blockers for which nobody waits at present';
GRANT SELECT ON haops_internal.timed_blocker, haops_internal.told_holder TO pg_monitor;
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

-- A view calls functions with its reader's rights. These only format their arguments.
GRANT EXECUTE ON FUNCTION haops_internal.msg(text), haops_internal.msg(text, "any"), haops_internal.msg_list(text[]),
	haops_internal.msg_join(text, "any"), haops_internal.format_message(jsonb, boolean) TO PUBLIC;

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
	EXECUTE format('UPDATE ONLY haops.alert_rule r SET (%s) = (SELECT * FROM haops_internal.legacy_rule_merge(r,'
		' ROW(d.*)::haops.alert_rule)) FROM haops_update.default_rule d'
		' WHERE d.name = r.name AND r.is_default AND to_jsonb(r) <> to_jsonb(d)',
		string_agg(quote_ident(attname), ', ' ORDER BY attnum))
	FROM pg_attribute WHERE attrelid = 'haops_update.default_rule'::regclass AND attnum > 0;
END
$$;
INSERT INTO haops.alert_rule SELECT * FROM haops_update.default_rule
WHERE name NOT IN (TABLE haops_update.shipped_rule) ON CONFLICT DO NOTHING;
ALTER TABLE haops.alert_rule ENABLE ALWAYS TRIGGER written;
-- update_history.sql: moves the samples of statements and databases from the tables of 1.0 into the activity history.

CREATE FUNCTION haops_update.import_history(kind text, origin text, query text) RETURNS void
LANGUAGE c STRICT AS 'MODULE_PATHNAME', 'ha_api_history_import';

DO $$
DECLARE
	old pg_catalog.text :=
		CASE WHEN EXISTS (TABLE haops_update.old_object) THEN 'haops_update' ELSE 'haops_internal' END;
	origin pg_catalog.text := (SELECT '1_0-' || oid FROM pg_database WHERE datname = current_database());
	-- Since the primary has run this library, both have been recorded.
	cutoff pg_catalog.timestamptz := (SELECT coalesce(to_timestamp(min(id) / 1000.0), 'infinity')
		FROM haops_internal.history('load', '-infinity', 'infinity', step_ms => 1) WHERE value[9] > 0);
BEGIN
	PERFORM haops_update.import_history('statements', origin, format($q$
		SELECT since, taken_at, queryid, NULL, current_database(), coalesce(r.rolname::text, userid::text), toplevel,
			(SELECT oid FROM pg_database WHERE datname = current_database()),
			calls, ((exec_ms + plan_ms) * 1e6)::bigint, rows, blocks_hit, blocks_read, blocks_dirtied, temp_blocks,
			wal_bytes::bigint, partial::integer::bigint
		FROM %I.statement_sample LEFT JOIN pg_roles r ON r.oid = userid WHERE taken_at <= to_timestamp(%L)
		ORDER BY taken_at $q$, old, extract(epoch FROM cutoff)));
	PERFORM haops_update.import_history('texts', origin, format($q$
		SELECT day, day + interval '1 s', queryid, query, 2::bigint
		FROM (SELECT DISTINCT date_bin('1 day', taken_at, 'epoch') AS day, queryid FROM %1$I.statement_sample) s
		JOIN %1$I.statement_text USING (queryid) ORDER BY day $q$, old));

	-- Each database has sampled all of them, hence one origin.
	PERFORM haops_update.import_history('databases', '1_0', format($q$
		SELECT * FROM (SELECT lag(taken_at) OVER w AS since, taken_at, datid::bigint, haops_internal.history_member(),
				coalesce(d.datname::text, datid::text),
				(1000 * extract(epoch FROM taken_at - lag(taken_at) OVER w))::bigint,
				blocks_hit - lag(blocks_hit) OVER w, blocks_read - lag(blocks_read) OVER w,
				temp_bytes - lag(temp_bytes) OVER w, temp_files - lag(temp_files) OVER w,
				deadlocks - lag(deadlocks) OVER w, commits - lag(commits) OVER w, rollbacks - lag(rollbacks) OVER w
			FROM %I.health_sample LEFT JOIN pg_database d ON d.oid = datid WHERE taken_at <= to_timestamp(%L)
			WINDOW w AS (PARTITION BY datid, started_at, counted_since ORDER BY taken_at)) s
		WHERE since IS NOT NULL ORDER BY taken_at $q$, old, extract(epoch FROM cutoff)));
END
$$;

-- Whoever was allowed to read the samples may read what replaces them.
INSERT INTO haops_update.privilege
SELECT 'FUNCTION', schema, successor, NULL, '', grantor, is_grantable, 'EXECUTE', place, grantee, granted
FROM haops_update.privilege, unnest('{history, history_member, statement_costs}'::text[]) AS successor
WHERE granted AND (schema, name) = ('haops_internal', 'needs_samples');

DELETE FROM haops_internal.statement_run;
DROP VIEW IF EXISTS haops_internal.statement_texts;
DROP TABLE IF EXISTS haops_internal.statement_last, haops_internal.statement_sample, haops_internal.statement_text,
	haops_internal.health_sample;
DROP FUNCTION IF EXISTS haops_internal.statement_take(), haops_internal.statement_kept(text),
	haops_internal.health_take(), haops_internal.standby_samples(),
	haops_internal.statement_counters_info(), haops_internal.statement_info_rows(),
	haops_internal.known_blocking_s(bigint, double precision);
-- legacy_migrate.sql: copies the contents of the first 1.0 catalog into the new objects, and drops it.

CREATE PROCEDURE haops_update.copy_samples() LANGUAGE plpgsql AS $$
DECLARE
	same pg_catalog.text;
BEGIN
	FOREACH same IN ARRAY '{member_settings, index_usage}'::text[]
	LOOP
		EXECUTE format('INSERT INTO haops_internal.%1$I TABLE haops_update.%1$I', same);
	END LOOP;
	INSERT INTO haops_internal.index_usage_member SELECT m.*, NULL, d.oid
	FROM haops_update.index_usage_member m JOIN pg_database d ON d.datname = current_database();
	INSERT INTO haops_internal.index_seen SELECT s.*, coalesce(pg_partition_root(i.indrelid)::oid, i.indrelid)
	FROM haops_update.index_seen s JOIN pg_index i ON i.indexrelid = s.index_relation;
END
$$;

CREATE PROCEDURE haops_update.copy_alerts() LANGUAGE plpgsql AS $$
BEGIN
	-- Names and labels change, so what still holds fires anew. A "resolved" for the old alert would contradict that.
	INSERT INTO haops_internal.alert SELECT * FROM haops_update.alert_episode WHERE fired_at IS NOT NULL;
	UPDATE haops_internal.alert SET state = 'resolved', ended_at = now(), reason = 'pg_haops was upgraded'
	WHERE ended_at IS NULL;
	INSERT INTO haops.alert_evaluation TABLE haops_update.alert_evaluation;
	INSERT INTO haops.alert_delivery TABLE haops_update.alert_delivery;
	UPDATE haops.alert_notification SET content = content || jsonb_build_object('zh', content); -- it had one language
	INSERT INTO haops.alert_silence (id, matchers, starts_at, ends_at, created_by, comment) OVERRIDING SYSTEM VALUE
	SELECT id, (SELECT coalesce(jsonb_object_agg(key, coalesce(value, '')), '{}') FROM jsonb_each_text(matchers)),
		greatest(starts_at, '2000-01-01Z'), ends_at, created_by, comment
	FROM haops_update.alert_silence;
	PERFORM setval('haops.alert_silence_id_seq', last_value, is_called) FROM haops_update.alert_silence_id_seq;
END
$$;

-- The defaults of the rules that have a successor, to find what the DBA has changed. `rest` is a hash of the columns
-- that a successor cannot take over.
CREATE VIEW haops_update.old_default (name, pending_for, every, rest) AS VALUES
	('connections_critical', '60 s', '15 s', '23dd3b62'), ('connections_warning', '300 s', '15 s', 'c4a5a3bd'),
	('disk_used_critical', '0 s', '60 s', '78b0cc67'), ('disk_used_warning', '0 s', '60 s', '53be3170'),
	('idle_in_transaction_critical', '0 s', '30 s', 'bb06ca6e'),
	('idle_in_transaction_warning', '0 s', '30 s', '95b80220'),
	('lag_bytes_critical', '300 s', '15 s', '9bf2d983'), ('lag_bytes_warning', '120 s', '15 s', '5da476ed'),
	('lag_seconds_critical', '300 s', '15 s', '0bb1d9b5'), ('lag_seconds_warning', '120 s', '15 s', '1ad29f71'),
	('lock_wait_critical', '0 s', '15 s', 'fdf1a175'), ('lock_wait_warning', '0 s', '15 s', 'c45da4e0'),
	('long_transaction_critical', '0 s', '60 s', '6ac17f8d'),
	('long_transaction_warning', '0 s', '60 s', '29540d9f'),
	('member_down_critical', '0 s', '15 s', '85802a5c'), ('member_down_warning', '0 s', '15 s', 'c9a51213'),
	('prepared_transaction_critical', '0 s', '60 s', 'a2de9f80'),
	('prepared_transaction_warning', '0 s', '60 s', '40804a78'),
	('sequence_ends_critical', '0 s', '1800 s', 'd6bc712e'),
	('sequence_ends_warning', '0 s', '1800 s', 'c6dae796'), ('standby_broken', '0 s', '15 s', '98b2ee82'),
	('standby_no_receiver', '60 s', '15 s', 'b84c6c4e'), ('xid_age_critical', '0 s', '600 s', '967cd71c'),
	('xid_age_warning', '0 s', '600 s', '0848a1a4');

CREATE PROCEDURE haops_update.copy_rules() LANGUAGE plpgsql AS $$
DECLARE
	first_names constant pg_catalog.text[] := '{
		archive_failing, archive_slow, blocks_many, cache_hit, checkpoints_requested, checksum_failure,
		connections_over_200, deadlocks, forced_vacuum, invalid_index, replay_paused, rollbacks, rule_not_evaluated,
		samples_stale, setting_pending, settings_drift, slot_in_danger, slot_lost, table_bloat, temp_bytes,
		witness_down}';
	changes pg_catalog.jsonb;
	separate pg_catalog.text[];
BEGIN
	DELETE FROM ONLY haops.alert_rule WHERE name NOT IN (SELECT name FROM haops_update.alert_rule)
		AND name = ANY (first_names);
	SELECT jsonb_object_agg(name, CASE WHEN r.name IS NULL THEN '{"enabled": false}'
		WHEN r.changed_at IS NULL AND r.is_default THEN '{}' ELSE jsonb_strip_nulls(jsonb_build_object(
			'enabled', nullif(r.enabled, true), 'threshold', nullif(r.threshold, n.threshold),
			'pending_for', nullif(r.pending_for, d.pending_for::interval), 'every', nullif(r.every, d.every::interval),
			'keep_firing_for', nullif(r.keep_firing_for, '0'), 'repeat_every', nullif(r.repeat_every, '4 h'),
			'channels', r.channels, 'labels', nullif(r.labels, '{}'), 'page', r.page,
			'rest', nullif(left(md5(concat_ws('|', r.query, r.comparison, r.severity, r.summary, r.description,
				r.summary_zh, r.description_zh, r.evaluate_on, r.expect_rows, r.inhibited_by, r.equal_labels)), 8),
				d.rest))) END)
	INTO changes FROM haops_internal.legacy_rule_name n JOIN haops_update.old_default d USING (name)
	LEFT JOIN haops_update.alert_rule r USING (name);
	separate := ARRAY(SELECT haops_internal.legacy_rules_apply(changes));

	-- An own rule may have a name that a default rule has taken since. It stays, and the default rule gets another one.
	UPDATE ONLY haops.alert_rule SET name = name || '_default'
	WHERE name IN (SELECT name FROM haops_update.alert_rule WHERE NOT is_default) AND name <> ALL (first_names);

	-- As in a restore, the trigger replaces the default rule, and warns of a query that needs a grant.
	INSERT INTO haops.alert_rule
	SELECT n.* FROM haops_update.alert_rule r, jsonb_populate_record(NULL::haops.alert_rule,
		to_jsonb(r) || '{"remedy": ""}') n
	WHERE r.changed_at IS NOT NULL AND (NOT changes ? r.name OR r.name = ANY (separate));
END
$$;

CREATE PROCEDURE haops_update.drop_old() LANGUAGE plpgsql AS $$
DECLARE
	detail pg_catalog.text;
	other pg_catalog.record;
BEGIN
	FOR other IN TABLE haops_update.dependent LOOP
		BEGIN
			PERFORM haops_update.run_as(other.owner, other.definition);
		EXCEPTION WHEN syntax_error_or_access_rule_violation THEN
			RAISE dependent_objects_still_exist
				USING DETAIL = format('The owner of %s cannot define it again: %s.', other.name, SQLERRM);
		END;
	END LOOP;
	EXECUTE format('DROP VIEW %s; DROP TABLE %s', string_agg(c.oid::regclass::text, ', ') FILTER (WHERE relkind = 'v'),
		string_agg(c.oid::regclass::text, ', ') FILTER (WHERE relkind = 'r'))
	FROM haops_update.old_object o JOIN pg_class c ON (c.tableoid, c.oid) = (o.classid, o.objid);
	EXECUTE 'DROP FUNCTION ' || string_agg(objid::regprocedure::text, ', ')
	FROM haops_update.old_object WHERE kind = 'FUNCTION';
EXCEPTION WHEN dependent_objects_still_exist THEN
	GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
	RAISE 'cannot update pg_haops because other objects depend on its old definitions' USING ERRCODE = SQLSTATE,
		DETAIL = replace(detail, 'haops_update.', 'haops.'), HINT = 'Drop them, update, and create them again.';
END
$$;

DO $$
BEGIN
	IF EXISTS (TABLE haops_update.old_object) THEN
		CALL haops_update.copy_samples();
		CALL haops_update.copy_rules();
		CALL haops_update.copy_alerts();

		-- Privileges follow an object into the schema haops_internal, and to its new name.
		INSERT INTO haops_update.privilege
		SELECT kind, CASE name WHEN 'alert_delivery' THEN 'haops' ELSE 'haops_internal' END,
			CASE name WHEN 'alert_delivery' THEN 'alert_notification' WHEN 'alert_episode' THEN 'alert'
				WHEN 'haops' THEN 'haops_internal' ELSE name END,
			"column", '', grantor, is_grantable, privilege_type, place, grantee, granted
		FROM haops_update.privilege WHERE privilege_type <> 'CREATE';
		CALL haops_update.restore_privileges(); -- the owners of views need theirs
		CALL haops_update.drop_old();
	END IF;
END
$$;
-- update_end.sql: repeats the DBA's privileges and options, and removes what only the update needs.

CALL haops_update.restore_privileges();

SELECT haops_update.run_as(relowner, format('ALTER TABLE %s SET (%s)', s.identity, array_to_string(s.reloptions, ', ')))
FROM haops_update.relation_option s JOIN pg_class c ON c.oid = to_regclass(s.identity) WHERE s.reloptions IS NOT NULL;

SELECT set_config('role', caller, true) FROM haops_update.context WHERE caller <> current_setting('role');
DROP SCHEMA haops_update CASCADE;
