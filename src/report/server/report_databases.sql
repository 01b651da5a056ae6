-- report_databases.sql: adds the other databases to the report of the main one.
--
-- Only a database itself can tell whether a finding is gone, so each one runs report_merge() on its own objects. The
-- program lists them as "databases" in one part: each with its "name", and its "report" or the "code" of a message.

CREATE FUNCTION haops_internal.report_supplies(database oid, argument json, OUT function text, OUT rows jsonb)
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

CREATE FUNCTION haops_internal.report_in(database oid, step text, argument json) RETURNS json
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_report_in';
COMMENT ON FUNCTION haops_internal.report_in(oid, text, json) IS
'report_part() or report_merge() in another database of this server, which needs no extension';
GRANT EXECUTE ON FUNCTION haops_internal.report_supplies(oid, json), haops_internal.report_in(oid, text, json)
	TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.report_add_databases(parts json, main json, zh boolean) RETURNS json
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
