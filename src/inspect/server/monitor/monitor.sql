-- monitor.sql: the last runs of the monitor. The views that use the samples define their tables.

CREATE FUNCTION haops_internal.monitor_runs(
	OUT database text, OUT sample text, OUT outcome text, OUT started_at timestamptz, OUT took interval,
	OUT message text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_monitor';
COMMENT ON FUNCTION haops_internal.monitor_runs() IS 'source of haops.monitor';

CREATE VIEW haops.monitor AS SELECT * FROM haops_internal.monitor_runs();
COMMENT ON VIEW haops.monitor IS 'last sample of each kind that the monitor took in each database';
COMMENT ON COLUMN haops.monitor.database IS 'database of the sample';
COMMENT ON COLUMN haops.monitor.sample IS 'health, statements, indexes or settings';
COMMENT ON COLUMN haops.monitor.outcome IS
'done; failed: see message; no extension: this sample is taken only where the extension is installed';
COMMENT ON COLUMN haops.monitor.started_at IS 'start time';
COMMENT ON COLUMN haops.monitor.took IS 'duration';
COMMENT ON COLUMN haops.monitor.message IS 'why the sample failed';

CREATE FUNCTION haops_internal.monitor_databases(OUT oid oid, OUT state text) RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_monitor_databases';
COMMENT ON FUNCTION haops_internal.monitor_databases() IS 'source of haops.databases';

CREATE VIEW haops.databases AS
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

CREATE FUNCTION haops_internal.monitor_installed() RETURNS void
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_monitor_installed';
COMMENT ON FUNCTION haops_internal.monitor_installed() IS 'makes the monitor check this database after the commit';
SELECT haops_internal.monitor_installed();

CREATE FUNCTION haops_internal.recent_errors(database oid) RETURNS bigint
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_recent_errors';
COMMENT ON FUNCTION haops_internal.recent_errors(oid) IS
'upper bound of the errors that clients of a database got in the last hour; NULL: they are not counted';

CREATE FUNCTION haops_internal.needs_samples(fail boolean) RETURNS boolean
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_needs_samples';
COMMENT ON FUNCTION haops_internal.needs_samples(boolean) IS
'true; without the library preloaded it warns, or fails, and says what is missing';

CREATE FUNCTION haops_internal.crashed_tasks(OUT database oid, OUT task text) RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED ROWS 1
AS 'MODULE_PATHNAME', 'ha_api_crashed_tasks';
COMMENT ON FUNCTION haops_internal.crashed_tasks() IS
'monitoring tasks that are stopped because they crashed a server; database is 0 for a whole worker';

CREATE FUNCTION haops.retry_monitoring() RETURNS void
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
AS 'MODULE_PATHNAME', 'ha_api_retry_monitoring';
COMMENT ON FUNCTION haops.retry_monitoring() IS
'lets all monitoring tasks that crashed a server run again, on every member; the alert monitoring_crashed names them';
GRANT EXECUTE ON FUNCTION haops.retry_monitoring() TO haops_operator;

-- With archive_timeout, each write on an idle server costs archived segments. There, a sample that finds nothing new
-- is stored only shortly before the last one expires.
CREATE FUNCTION haops_internal.sample_lifetime() RETURNS interval
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT CASE current_setting('archive_timeout') WHEN '0' THEN interval '1 hour' ELSE interval '1 day' END $$;
COMMENT ON FUNCTION haops_internal.sample_lifetime() IS 'how long a stored sample of indexes or settings is trusted';

CREATE FUNCTION haops_internal.sample_can_wait(taken_at timestamptz) RETURNS boolean
LANGUAGE sql VOLATILE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT (taken_at > clock_timestamp() - haops_internal.sample_lifetime() + interval '1 hour') IS TRUE
$$;
COMMENT ON FUNCTION haops_internal.sample_can_wait(timestamptz) IS
'whether a sample that equals the one stored at that time need not be stored';

-- Outside a cluster, or if the library is not preloaded, this server is the only member.
CREATE FUNCTION haops_internal.data_members(OUT member text, OUT this_server boolean) RETURNS SETOF record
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
	haops_internal.crashed_tasks(), haops_internal.needs_samples(boolean) TO pg_monitor, haops_operator;
