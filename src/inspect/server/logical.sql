-- logical.sql: logical replication: the state of subscriptions, and publications that include our tables.

-- PostgreSQL 19 renames a counter. A view that named it would stop pg_upgrade.
CREATE FUNCTION haops_internal.subscription_errors(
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
CREATE VIEW haops.subscriptions AS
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
CREATE FUNCTION haops_internal.warn_of_publication() RETURNS event_trigger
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

CREATE EVENT TRIGGER pg_haops_publication ON ddl_command_end WHEN TAG IN ('CREATE PUBLICATION')
	EXECUTE FUNCTION haops_internal.warn_of_publication();
COMMENT ON EVENT TRIGGER pg_haops_publication IS 'warns if a new publication includes the tables of pg_haops';
