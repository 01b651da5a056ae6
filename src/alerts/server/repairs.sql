-- repairs.sql: the labels by which the default rules offer a repair; see status/pure/repair_kind.h. NULL offers none.

-- A dump would have to start over, and a commit that waits for standbys is already durable here.
CREATE FUNCTION haops_internal.session_repair(kind text, pid integer) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT concat_ws(' ', kind, 0, a.pid,
		(extract(epoch FROM coalesce(a.xact_start, a.backend_start)) * 1000000)::bigint)
	FROM pg_stat_get_activity($2) a
	WHERE a.backend_type = 'client backend' AND a.application_name <> 'pg_dump'
		AND a.wait_event IS DISTINCT FROM 'SyncRep'
$$;
COMMENT ON FUNCTION haops_internal.session_repair IS 'the repair that ends or cancels this session';

CREATE FUNCTION haops_internal.prepared_repair(gid text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT concat_ws(' ', 'prepared', min(p.dbid), min(p.transaction::text))
	FROM pg_prepared_xact() p WHERE haops_internal.readable(p.gid) = $1 HAVING count(*) = 1
$$;
COMMENT ON FUNCTION haops_internal.prepared_repair IS 'the repair that rolls back this prepared transaction';

-- A leak is one application that leaves a quarter of the connections idle for a minute.
CREATE FUNCTION haops_internal.connections_repair(scope text, name text, used bigint) RETURNS text
LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN concat_ws(' ', 'connections', 0, usesysid, datid, hashtext(application_name)) FROM pg_stat_activity
	WHERE backend_type = 'client backend' AND state = 'idle' AND state_change < now() - interval '1 min'
		AND CASE scope WHEN 'role' THEN usename = name WHEN 'database' THEN datname = name ELSE true END
	GROUP BY usesysid, datid, application_name HAVING 4 * count(*) >= used ORDER BY count(*) DESC LIMIT 1;
END
$$;
COMMENT ON FUNCTION haops_internal.connections_repair IS 'the repair that closes the connections of a leak';

-- A consumer that runs once a night is not gone, even when the clocks change.
CREATE FUNCTION haops_internal.slot_repair(slot text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT concat_ws(' ', 'slot', 0, s.slot_name, coalesce(s.confirmed_flush_lsn, s.restart_lsn))
	FROM pg_get_replication_slots() s, (VALUES (interval '26 hours')) AS threshold (abandoned_after)
	WHERE s.slot_name = $1 AND NOT s.active
		AND (s.wal_status = 'lost' OR haops_internal.slot_advanced_by(s.slot_name) < now() - abandoned_after)
$$;
COMMENT ON FUNCTION haops_internal.slot_repair IS 'the repair that drops this slot, if it is lost or abandoned';

CREATE FUNCTION haops_internal.object_repair(kind text, object oid) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT concat_ws(' ', kind, oid, object) FROM pg_database WHERE datname = current_database() $$;
COMMENT ON FUNCTION haops_internal.object_repair IS 'a repair of this table or index';

CREATE FUNCTION haops_internal.is_guarded(pid integer) RETURNS boolean
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED AS 'MODULE_PATHNAME', 'ha_api_is_guarded';
COMMENT ON FUNCTION haops_internal.is_guarded IS 'whether this session runs DDL under pg_haops.lock_guard';

GRANT EXECUTE ON FUNCTION haops_internal.session_repair, haops_internal.prepared_repair,
	haops_internal.connections_repair, haops_internal.slot_repair, haops_internal.object_repair,
	haops_internal.is_guarded TO pg_monitor;
