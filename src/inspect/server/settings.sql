-- settings.sql: settings that differ between members, and would change with a failover.

CREATE TABLE haops_internal.member_settings (member text PRIMARY KEY, taken_at timestamptz, fault text, settings jsonb);
COMMENT ON TABLE haops_internal.member_settings IS 'settings of each member';

CREATE FUNCTION haops_internal.setting_is_own(name text) RETURNS boolean
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_setting_is_own';
COMMENT ON FUNCTION haops_internal.setting_is_own(text) IS
'whether a setting belongs to one machine, as for pg_haops config diff';

-- Left out are settings of a session and those that can contain a secret. A value that the monitor's own session has
-- brought along, or that pg_haops holds, says nothing: it is null. So is one from a file that stays out of backups,
-- and the limit that follows each member's disk.
CREATE FUNCTION haops_internal.settings_query() RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT $query$
		SELECT pg_catalog.json_object_agg(s.name, CASE WHEN s.source NOT IN ('client', 'override', 'user',
			'database user') AND coalesce(s.sourcefile, '') !~ '([.]unsaved|/wal_limit)[.]conf$'
			THEN s.reset_val END ORDER BY s.name)
		FROM pg_catalog.pg_settings s
		WHERE s.context <> 'internal' AND s.name !~ '^transaction_' AND s.name <> ALL (ARRAY[
			'application_name', 'client_encoding', 'pg_haops.orders_number', 'primary_conninfo', 'restore_command',
			'ssl_passphrase_command', 'synchronous_standby_names', 'wal_retrieve_retry_interval',
			'pg_haops.settings_version', 'recovery_min_apply_delay'])$query$
$$;
COMMENT ON FUNCTION haops_internal.settings_query() IS
'query that reads the settings of a member, as one row and column';

CREATE FUNCTION haops_internal.settings_store(of_member text, answer json) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	UPDATE haops_internal.member_settings m SET taken_at = clock_timestamp(), fault = NULL,
		settings = CASE json_typeof(answer) WHEN 'object' THEN answer::jsonb END
	WHERE m.member = of_member
		AND (m.fault IS NULL AND m.settings = answer::jsonb AND haops_internal.sample_can_wait(m.taken_at)) IS NOT TRUE
$$;
COMMENT ON FUNCTION haops_internal.settings_store(text, json) IS
'stores the answer of a member to haops_internal.settings_query()';

CREATE FUNCTION haops_internal.settings_missed(of_member text, why text) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	UPDATE haops_internal.member_settings SET fault = why WHERE member = of_member AND fault IS DISTINCT FROM why
$$;
COMMENT ON FUNCTION haops_internal.settings_missed(text, text) IS
'stores why a member did not answer haops_internal.settings_query()';

CREATE FUNCTION haops_internal.settings_take() RETURNS void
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

CREATE VIEW haops_internal.settings_not_compared AS
	SELECT haops_internal.msg('setting.not_compared') AS why
	WHERE (SELECT pg_catalog.count(*) FROM haops_internal.data_members()) > 1 AND NOT EXISTS (
		SELECT FROM haops_internal.member_settings WHERE taken_at > pg_catalog.now() - haops_internal.sample_lifetime())
	UNION ALL
	SELECT haops_internal.msg('setting.no_answer', pg_catalog.string_agg(member, ' '))
	FROM haops_internal.member_settings WHERE fault IS NOT NULL HAVING pg_catalog.count(*) > 0;
COMMENT ON VIEW haops_internal.settings_not_compared IS
	'has a row if the settings of some members were not compared, so that haops.settings_drift may be incomplete';
COMMENT ON COLUMN haops_internal.settings_not_compared.why IS 'the reason, and what to do';
GRANT SELECT ON haops_internal.settings_not_compared TO pg_monitor, haops_operator;

CREATE VIEW haops_internal.settings_drift WITH (security_barrier) AS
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

CREATE VIEW haops.settings_drift WITH (security_barrier) AS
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
CREATE FUNCTION haops_internal.size_floor(kind text) RETURNS bigint
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT pg_size_bytes(CASE WHEN size ~ '[0-9]$' THEN size || 'kB' ELSE size END)
	FROM coalesce(nullif(current_setting('pg_haops.min_' || kind || '_size', true), ''),
		CASE kind WHEN 'bloat' THEN '100MB' WHEN 'index' THEN '1MB' END) AS size
$$;
COMMENT ON FUNCTION haops_internal.size_floor(text) IS 'pg_haops.min_bloat_size or pg_haops.min_index_size, in bytes';
GRANT EXECUTE ON FUNCTION haops_internal.size_floor(text) TO pg_monitor, haops_operator;
