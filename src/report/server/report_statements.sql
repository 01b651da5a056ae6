-- report_statements.sql: chooses the statements that a report lists, and those that it plans.

-- The text is from the history or from pg_stat_statements. That of a session has passed without_values() before.
CREATE FUNCTION haops_internal.report_statement(query text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.abridge(haops_internal.without_values(query, true), 300)
$$;
COMMENT ON FUNCTION haops_internal.report_statement(text) IS
'a statement as a report shows it: short, and without values and comments';

-- The plan of a statement with a constant, or the error of planning it, would have that value.
CREATE FUNCTION haops_internal.report_no_plan(query text) RETURNS jsonb
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT haops_internal.msg(CASE WHEN bare IS NULL THEN 'plan.no_text'
		WHEN bare !~* '^[ (]*(select|with|update|delete|merge|insert.*\mselect)\M' THEN 'plan.other_kind'
		WHEN bare <> haops_internal.without_values(bare, true) THEN 'plan.has_constant' END)
	FROM haops_internal.abridge(query, 2147483647) AS bare
$$;
COMMENT ON FUNCTION haops_internal.report_no_plan(text) IS 'why a report does not plan this text; NULL: it does';

-- The counters of pg_stat_statements have what is not sampled yet, but know only this server. With with_counters, a
-- statement has the figures of the source that has seen more of it.
-- The history cuts a text at 4000 bytes, where an ORM may still be listing columns, so the longest text is taken.
CREATE FUNCTION haops_internal.report_statements("from" timestamptz, "to" timestamptz, with_counters boolean)
RETURNS json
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
				WHERE has_counters AND database IS NOT NULL AND haops_internal.is_reported(database)) AS s
			WHERE "user" !~ '^haops_(alerts|worker|replicator|backup)$'
			ORDER BY database, "user", queryid, toplevel, total_ms DESC),
		planned AS (
			SELECT haops_internal.report_statement(query) AS statement, datid, "user", queryid
			FROM (SELECT d.oid AS datid, "user", queryid, max(query) AS query
				FROM cost JOIN pg_database d ON d.datname = database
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
						WHEN d.oid IS NULL THEN 'plan.database_gone' ELSE 'plan.too_many' END)) END AS no_plan,
				c."user"
			FROM (TABLE cost ORDER BY total_ms DESC LIMIT 10) AS c LEFT JOIN pg_database d ON d.datname = database
			ORDER BY c.total_ms DESC)
		SELECT json_build_object('listed', (SELECT coalesce(json_agg(l), '[]') FROM listed l),
			'planned', (SELECT coalesce(json_agg(p), '[]') FROM planned p)));
END
$$;
COMMENT ON FUNCTION haops_internal.report_statements(timestamptz, timestamptz, boolean) IS
'the costliest statements of all members in a period';

CREATE FUNCTION haops_internal.report_planned(statements json,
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

CREATE FUNCTION haops_internal.report_statements_obstacle(statements json, with_counters boolean)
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
	haops_internal.report_statements(timestamptz, timestamptz, boolean),
	haops_internal.report_planned(json), haops_internal.report_statements_obstacle(json, boolean)
	TO pg_monitor, haops_operator;
