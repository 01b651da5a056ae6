-- inspect.sql: runs the checks of inspect_checks.sql, each with its own time limit.

-- Findings do not depend on the settings of the session. A check does not wait for locks and uses one process.
CREATE FUNCTION haops_internal.inspect_rows(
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

CREATE FUNCTION haops_internal.inspect_messages(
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

CREATE FUNCTION haops_internal.inspect_findings(check_limit interval, total_limit interval, rows_limit integer,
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

CREATE FUNCTION haops.inspect(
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

CREATE VIEW haops.inspect_summary AS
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
