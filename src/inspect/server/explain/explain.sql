-- explain.sql: plans of the statements of pg_stat_statements. The statements are never executed.

-- The format of numbers in the output does not depend on the session. Planning uses the settings of the session.
CREATE FUNCTION haops.explain(queryid bigint,
	OUT "user" text, OUT database text, OUT state text, OUT plan text, OUT note text, OUT search_path text,
	OUT query text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE COST 1000000 ROWS 1
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_explain';
COMMENT ON FUNCTION haops.explain(bigint) IS
'shows the generic plan of a statement of pg_stat_statements, without executing it';

CREATE FUNCTION haops.explain_findings(queryid bigint,
	OUT "user" text, OUT finding text, OUT severity text, OUT node text, OUT object text, OUT figure text,
	OUT advice text, OUT statement text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE COST 1000000 ROWS 5
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_explain_findings';
COMMENT ON FUNCTION haops.explain_findings(bigint) IS
'shows problems in the plans of a statement: sequential scans, missing indexes, spills to disk';

GRANT EXECUTE ON FUNCTION haops.explain(bigint), haops.explain_findings(bigint) TO pg_monitor, haops_operator;
