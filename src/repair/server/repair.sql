-- repair.sql: repairs and silences an alert by its number. The program logs in as a member, which has only pg_monitor,
-- so the functions that it calls check the caller themselves.

CREATE FUNCTION haops_internal.present_alert(number bigint) RETURNS haops_internal.alert
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	alert haops_internal.alert;
BEGIN
	IF current_setting('pg_haops.database') <> current_database() THEN
		RAISE EXCEPTION 'alerts are stored in database "%"', current_setting('pg_haops.database')
			USING ERRCODE = 'object_not_in_prerequisite_state';
	END IF;
	SELECT * INTO alert FROM haops_internal.alert a WHERE a.number = $1;
	IF NOT FOUND THEN
		RAISE EXCEPTION USING MESSAGE = format('there is no alert %s', $1), ERRCODE = 'undefined_object';
	ELSIF alert.ended_at IS NOT NULL THEN
		RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
			MESSAGE = format('alert %s has already ended, at %s', $1, date_trunc('second', alert.ended_at));
	END IF;
	RETURN alert;
END
$$;
COMMENT ON FUNCTION haops_internal.present_alert IS 'the alert with this number; raises an error if it has ended';

-- ---- Repairs ----

CREATE FUNCTION haops_internal.repair_plan(number bigint, brought jsonb DEFAULT NULL, OUT repair text, OUT why text,
	OUT risk text, OUT plan_id text, OUT subject text, OUT note text, OUT subject_zh text, OUT note_zh text,
	OUT statements text) RETURNS SETOF record
LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 1
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_repair_plan';
COMMENT ON FUNCTION haops_internal.repair_plan IS 'what the repair of an alert would do now';

CREATE FUNCTION haops_internal.repair_begin(number bigint, plan_id text, actor text, brought jsonb DEFAULT NULL)
RETURNS timestamptz
LANGUAGE C VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_repair_begin';
COMMENT ON FUNCTION haops_internal.repair_begin IS 'starts the worker for this plan, and returns started_at';

CREATE FUNCTION haops_internal.repairs(OUT number bigint, OUT repair text, OUT started_by text, OUT state text,
	OUT started_at timestamptz, OUT ended_at timestamptz, OUT pid integer, OUT step integer, OUT steps integer,
	OUT error text) RETURNS SETOF record
LANGUAGE C VOLATILE PARALLEL RESTRICTED ROWS 5 AS 'MODULE_PATHNAME', 'ha_api_repairs';
COMMENT ON FUNCTION haops_internal.repairs IS 'source of haops.repairs';

CREATE VIEW haops.repairs AS
	SELECT r.number, r.repair, r.started_by, r.state, r.started_at,
		CASE WHEN r.state <> 'running' THEN r.ended_at END AS ended_at,
		CASE WHEN r.state = 'running' THEN nullif(r.pid, 0) END AS pid, r.step, r.steps,
		(SELECT p.phase || coalesce(', ' || 100 * p.done / nullif(p.total, 0) || ' %', '') FROM (
			SELECT pid, phase, blocks_done, blocks_total FROM pg_catalog.pg_stat_progress_create_index
			UNION ALL SELECT pid, phase, heap_blks_scanned, heap_blks_total FROM pg_catalog.pg_stat_progress_vacuum
			UNION ALL SELECT pid, phase, sample_blks_scanned, sample_blks_total FROM pg_catalog.pg_stat_progress_analyze
			UNION ALL SELECT pid, phase, heap_blks_scanned, heap_blks_total FROM pg_catalog.pg_stat_progress_cluster)
			AS p (pid, phase, done, total) WHERE p.pid = r.pid AND r.state = 'running' LIMIT 1) AS progress,
		r.error
	FROM haops_internal.repairs() r ORDER BY r.started_at;
COMMENT ON VIEW haops.repairs IS 'the last 16 repairs on this server since it started';
COMMENT ON COLUMN haops.repairs.number IS 'as in haops.alerts';
COMMENT ON COLUMN haops.repairs.repair IS 'as in haops.alerts';
COMMENT ON COLUMN haops.repairs.started_by IS 'the role, the user of the program, or the login of the page';
COMMENT ON COLUMN haops.repairs.state IS 'running, done or failed';
COMMENT ON COLUMN haops.repairs.started_at IS 'when it was started';
COMMENT ON COLUMN haops.repairs.ended_at IS 'when it ended';
COMMENT ON COLUMN haops.repairs.pid IS 'its process, while it runs; pg_cancel_backend() stops it';
COMMENT ON COLUMN haops.repairs.step IS 'number of the current or last statement';
COMMENT ON COLUMN haops.repairs.steps IS 'number of statements';
COMMENT ON COLUMN haops.repairs.progress IS 'phase of the current statement, as PostgreSQL reports it';
COMMENT ON COLUMN haops.repairs.error IS 'why it failed';

CREATE FUNCTION haops.fix(number bigint, dry_run boolean DEFAULT false, OUT state text, OUT subject text,
	OUT statements text, OUT why text, OUT risk text, OUT note text) RETURNS SETOF record
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE ROWS 1
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	plan pg_catalog.record;
	started pg_catalog.timestamptz;
	failure pg_catalog.text;
BEGIN
	SELECT * INTO plan FROM haops_internal.repair_plan($1);
	state := 'not run';
	IF NOT dry_run THEN
		started := haops_internal.repair_begin($1, plan.plan_id, NULL);
		SELECT r.state, r.error INTO state, failure FROM haops.repairs r WHERE r.started_at = started;
	END IF;
	IF failure IS NOT NULL THEN
		RAISE EXCEPTION 'the repair failed: %', failure USING ERRCODE = 'object_not_in_prerequisite_state';
	END IF;
	RETURN QUERY SELECT state, plan.subject, plan.statements, plan.why, plan.risk, plan.note;
END
$$;
COMMENT ON FUNCTION haops.fix IS
'runs the repair of an alert, or with dry_run only shows it; ROLLBACK does not undo it; one that takes longer than '
'half a second continues in the background, see haops.repairs';

-- ---- Silences ----

-- A pattern has no way to quote its special characters, so each of them matches any one character.
CREATE FUNCTION haops_internal.store_silence(number bigint, seconds integer, reason text, actor text,
	OUT id bigint, OUT until text, OUT rule text)
LANGUAGE plpgsql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	alert haops_internal.alert := haops_internal.present_alert($1);
	matchers pg_catalog.jsonb;
BEGIN
	PERFORM haops_internal.silence_place();
	SELECT jsonb_object_agg(l.key, regexp_replace(l.value, E'^!|[*?\\\\]', E'\\\\\\&', 'g')) INTO matchers
	FROM haops.alert_rule r, jsonb_each_text(alert.labels) l
	WHERE r.name = alert.rule AND (r.identified_by IS NULL OR r.labels ? l.key
		OR replace(l.key, 'exported_node', 'node') = ANY (r.identified_by)
		OR l.key = 'node' AND r.evaluate_on <> 'leader' OR l.key = 'database' AND r.databases IS NOT NULL);
	-- Who knows of a warning does not know that it has got worse.
	matchers := coalesce(matchers, '{}') - 'severity' || jsonb_strip_nulls(jsonb_build_object('rule', alert.rule,
		'severity', CASE WHEN alert.severity <> 'critical' THEN '!critical' END));
	INSERT INTO haops.alert_silence AS s (matchers, starts_at, ends_at, created_by, comment)
	VALUES (matchers, now(), now() + seconds * interval '1 s', actor, coalesce(reason, 'alert ' || $1))
	RETURNING s.id, date_trunc('second', s.ends_at)::text, alert.rule INTO id, until, rule;
END
$$;
COMMENT ON FUNCTION haops_internal.store_silence IS 'silences one alert, and those with its labels that follow it';

CREATE FUNCTION haops_internal.silence_alert(number bigint, seconds integer, reason text, actor text,
	OUT id bigint, OUT until text) RETURNS SETOF record
LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 1 AS 'MODULE_PATHNAME', 'ha_api_silence_alert';
COMMENT ON FUNCTION haops_internal.silence_alert IS 'has a worker call store_silence(), and records the event';

GRANT SELECT ON haops.repairs TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops.fix TO haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.present_alert, haops_internal.repair_plan, haops_internal.repair_begin,
	haops_internal.repairs, haops_internal.silence_alert TO pg_monitor, haops_operator;
