-- report_summary.sql: says in a few sentences what hurt most. It reads only the report, so each sentence has a section
-- that backs it. Each kind of harm has a function that returns its sentences, the worst first, without full stops.

CREATE FUNCTION haops_internal.report_lines(report json, section integer) RETURNS json
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT rows FROM json_to_recordset((report ->> 'sections')::json) AS s (number integer, rows json)
	WHERE number = section
$$;
COMMENT ON FUNCTION haops_internal.report_lines(json, integer) IS 'the rows of a section; NULL: it was not checked';

-- Outside a cluster there are no events, and a gap in the history is the only trace of an outage.
CREATE FUNCTION haops_internal.report_outages(report json, zh boolean,
	OUT section integer, OUT severity text, OUT message jsonb, OUT statement text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 3
SET search_path = pg_catalog, pg_temp
AS $$
	WITH event AS (
		SELECT * FROM json_to_recordset(haops_internal.report_lines(report, 20))
			AS e ("time" text, member text, message text, outage_ms numeric, code text, level text)
		WHERE level IS NOT NULL)
	(SELECT 35, 'critical', haops_internal.msg('summary.no_writes'), NULL
		FROM json_array_elements(report -> 'findings') f
		WHERE f ->> 'check' = 'cluster_writes' AND f ->> 'severity' = 'critical' LIMIT 1)
	UNION ALL
	SELECT 10, 'warning', haops_internal.msg('summary.silent', string_agg(m ->> 'member', ', ')), NULL
	FROM json_array_elements(haops_internal.report_lines(report, 10)) m WHERE m ->> 'code' = 'silent'
	HAVING count(*) > 0
	UNION ALL
	(SELECT 20, level, haops_internal.msg_join('. ', CASE WHEN code IN ('failover', 'reopened', 'fenced', 'standstill')
				THEN haops_internal.msg('summary.' || code, member, "time")
				ELSE haops_internal.msg('summary.event', member, "time", message) END,
			haops_internal.msg('summary.outage', haops_internal.report_duration(outage_ms))), NULL
		FROM event ORDER BY level <> 'critical' AND (outage_ms >= 10000) IS NOT true, outage_ms DESC NULLS LAST,
			"time" DESC LIMIT 2)
	UNION ALL
	SELECT 20, 'warning', haops_internal.msg('summary.more_events', count(*)), NULL FROM event HAVING count(*) > 2
	UNION ALL
	(SELECT 82, level, haops_internal.msg('summary.gap', haops_internal.report_figure('member', to_json(member), zh),
			haops_internal.report_duration(1000 * extract(epoch FROM duration)), "time"), NULL
		FROM json_to_recordset(haops_internal.report_lines(report, 82))
			AS g (member text, "time" text, duration interval, level text)
		WHERE level IS NOT NULL AND duration >= '1 min' AND NOT EXISTS (TABLE event) ORDER BY duration DESC LIMIT 1)
$$;
COMMENT ON FUNCTION haops_internal.report_outages(json, boolean) IS 'sentences on outages and failovers';

-- An alert whose subject has a sentence of its own is only counted. `told` has the sections of those sentences.
CREATE FUNCTION haops_internal.report_alerts(report json, told integer[],
	OUT section integer, OUT severity text, OUT message jsonb, OUT statement text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 3
SET search_path = pg_catalog, pg_temp
AS $$
	WITH rule AS (
		SELECT DISTINCT ON (rule) *, count(*) OVER (PARTITION BY rule) AS times
		FROM json_to_recordset(haops_internal.report_lines(report, 30))
			AS a ("time" text, message text, duration interval, rule text, level text)
		WHERE level IS DISTINCT FROM 'info' ORDER BY rule, level <> 'critical', duration DESC),
	named AS (
		SELECT * FROM rule
		WHERE (CASE rule WHEN 'statement_regression' THEN 92 WHEN 'error_burst' THEN 88 WHEN 'deadlocks' THEN 88
				WHEN 'lock_wait' THEN 86 WHEN 'database_slow' THEN 91 END = ANY (told)) IS NOT true
			AND NOT EXISTS (SELECT FROM json_array_elements(report -> 'findings') f
				WHERE f ->> 'severity' = 'critical'
					AND (f ->> 'check' = haops_internal.report_check_of(rule)
						OR f ->> 'object' = haops_internal.format_message(haops_internal.msg('object.alert', rule))))
		ORDER BY level <> 'critical', duration DESC LIMIT 2)
	SELECT 30, coalesce(level, 'warning'), haops_internal.msg_join('. ', haops_internal.msg('summary.alert', "time",
			haops_internal.report_duration(1000 * extract(epoch FROM duration)), rtrim(message, '.')),
		haops_internal.msg('summary.same_rule', nullif(times, 1))), NULL
	FROM named
	UNION ALL
	SELECT 30, coalesce(min(level), 'warning'),
		CASE sum(times) WHEN 1 THEN haops_internal.msg('summary.one_alert', min(rule))
		ELSE haops_internal.msg('summary.alerts', sum(times), haops_internal.msg_join(', ',
			VARIADIC (array_agg(rule ORDER BY level <> 'critical', times DESC, rule))[:6]
				|| CASE WHEN count(*) > 6 THEN ARRAY['...'] END)) END, NULL
	FROM rule HAVING count(*) > (SELECT count(*) FROM named)
$$;
COMMENT ON FUNCTION haops_internal.report_alerts(json, integer[]) IS 'sentences on the alerts that fired';

-- Every server has a few errors, waits and growing tables. Lost time counts from a second, and from a minute in a week.
CREATE FUNCTION haops_internal.report_troubles(report json,
	OUT section integer, OUT severity text, OUT message jsonb, OUT statement text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 6
SET search_path = pg_catalog, pg_temp
AS $$
	WITH total AS (
		SELECT *, greatest(1000, recorded_ms / 10000) AS notable_ms
		FROM json_to_record(coalesce(haops_internal.report_lines(report, 64) -> 0, '{}'))
			AS t (recorded_ms numeric, errors numeric, deadlocks numeric, waited_ms numeric)),
	error AS (
		SELECT * FROM json_to_recordset(haops_internal.report_lines(report, 88))
			AS e (errors numeric, sqlstate text, message text, statement text))
	(SELECT 91, 'warning', haops_internal.msg('summary.slowdown', database, "time", rtrim(message, '.。 ')), NULL
		FROM json_to_recordset(haops_internal.report_lines(report, 91))
			AS s ("time" text, database text, message text, queryid text)
		WHERE NOT EXISTS (SELECT FROM json_array_elements(haops_internal.report_lines(report, 92)) l
			WHERE l ->> 'queryid' = s.queryid AND l ->> 'time' IS NOT NULL) LIMIT 2)
	UNION ALL
	(SELECT 92, 'warning', haops_internal.msg_join('. ', haops_internal.msg('summary.slower', database,
				haops_internal.report_number(round(ratio, (ratio < 10)::integer)),
				haops_internal.report_duration(mean_ms),
				haops_internal.report_duration(mean_ms_before), haops_internal.report_duration(added_ms)),
			(SELECT coalesce(haops_internal.msg('summary.after_ddl', haops_internal.abridge(p.ddl, 80)),
					haops_internal.msg('summary.new_plan', p."time"))
				FROM json_to_recordset(haops_internal.report_lines(report, 93))
						AS p (database text, queryid text, "time" text, ddl text),
					abs(extract(epoch FROM p."time"::timestamptz - s."time")) AS apart_s
				WHERE (p.database, p.queryid) = (s.database, s.queryid) AND (apart_s < 3600) IS NOT false
				ORDER BY apart_s, p."time" LIMIT 1)), statement
		FROM total, json_to_recordset(haops_internal.report_lines(report, 92)) AS s (statement text, database text,
				mean_ms numeric, mean_ms_before numeric, added_ms numeric, "time" timestamptz, queryid text),
			LATERAL (SELECT mean_ms / greatest(mean_ms_before, 0.001)) AS r (ratio)
		WHERE added_ms >= notable_ms ORDER BY added_ms DESC LIMIT 2)
	UNION ALL
	SELECT 88, 'warning', haops_internal.msg_join('. ',
			haops_internal.msg('summary.errors', haops_internal.report_number(t.errors)),
			haops_internal.msg('summary.top_error', haops_internal.report_number(e.errors),
				e.message || ' (' || sqlstate || ')')), statement
	FROM total t, (TABLE error ORDER BY sqlstate IS NULL, errors DESC LIMIT 1) e WHERE t.errors >= 10
	UNION ALL
	SELECT 88, 'warning',
		haops_internal.msg(CASE deadlocks WHEN 1 THEN 'summary.one_deadlock' ELSE 'summary.deadlocks' END,
		haops_internal.report_number(deadlocks)), statement
	FROM total, (SELECT statement FROM error WHERE sqlstate = '40P01' ORDER BY errors DESC LIMIT 1) e
	WHERE deadlocks > 0
	UNION ALL
	SELECT CASE WHEN l IS NULL THEN 62 ELSE 86 END, 'warning', haops_internal.msg_join('. ',
			haops_internal.msg('summary.locks', haops_internal.report_duration(waited_ms)),
			coalesce(haops_internal.msg('summary.blocker', l ->> 'application', l ->> 'time', l ->> 'object'),
				haops_internal.msg('summary.unnamed_blocker', l ->> 'time', l ->> 'object'))), NULL
	FROM total, json_extract_path(haops_internal.report_lines(report, 86), '0') AS l
	WHERE waited_ms >= notable_ms
	UNION ALL
	(SELECT 118, 'info', haops_internal.msg('summary.growth', name, database, haops_internal.report_size(growth_bytes),
			haops_internal.report_size(bytes)), NULL
		FROM json_to_recordset(haops_internal.report_lines(report, 118))
			AS g (database text, name text, growth_bytes numeric, bytes numeric)
		WHERE growth_bytes >= 2 ^ 30 OR growth_bytes >= 10 * 2 ^ 20 AND growth_bytes >= bytes / 5
		ORDER BY growth_bytes DESC LIMIT 1)
$$;
COMMENT ON FUNCTION haops_internal.report_troubles(json) IS
'sentences on slower statements, errors, lock waits and growth';

-- A finding continues with advice after its first semicolon.
CREATE FUNCTION haops_internal.report_dangers(report json, zh boolean,
	OUT section integer, OUT severity text, OUT message jsonb, OUT statement text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 3
SET search_path = pg_catalog, pg_temp
AS $$
	WITH finding AS (
		SELECT * FROM json_to_recordset(report -> 'findings')
			AS f ("check" text, severity text, object text, label text, database text, finding text, more bigint)
		WHERE severity = 'critical'),
	untold AS (
		SELECT * FROM finding WHERE "check" <> 'cluster_writes')
	(SELECT 35, severity, haops_internal.msg('summary.finding',
			haops_internal.msg_join(', ', haops_internal.msg('object.database', database), coalesce(label, object)),
			haops_internal.report_finding("check", split_part(finding, CASE WHEN zh THEN '；' ELSE '; ' END, 1))), NULL
		FROM untold WHERE object IS NOT NULL LIMIT 3)
	UNION ALL
	SELECT 35, 'critical', haops_internal.msg('summary.more_findings', sum(coalesce(more, 1))), NULL
	FROM finding HAVING (SELECT count(*) FROM untold) > 3
$$;
COMMENT ON FUNCTION haops_internal.report_dangers(json, boolean) IS 'sentences on the critical findings';

-- What is still wrong comes before what is over.
CREATE FUNCTION haops_internal.report_whole(parts json, previous json, zh boolean) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH merged AS MATERIALIZED (
		SELECT haops_internal.report_add_databases(parts, haops_internal.report_merge(parts, previous, zh), zh)
			AS report),
	trouble AS (SELECT t.* FROM merged, haops_internal.report_troubles(report) WITH ORDINALITY t),
	sentence AS (
		SELECT CASE WHEN section IN (10, 35) THEN 0 ELSE 2 END AS rank, s.*
		FROM merged, haops_internal.report_outages(report, zh) WITH ORDINALITY s
		UNION ALL
		SELECT 3, s.* FROM merged, haops_internal.report_alerts(report, ARRAY(SELECT section FROM trouble))
			WITH ORDINALITY s
		UNION ALL
		SELECT 4, * FROM trouble
		UNION ALL
		SELECT 1, s.* FROM merged, haops_internal.report_dangers(report, zh) WITH ORDINALITY s)
	SELECT json_object_agg(key, value) FROM (
		SELECT key, value FROM merged, json_each(report)
		UNION ALL
		SELECT 'summary', coalesce(json_agg(json_build_object('section', section, 'severity', severity,
			'message', haops_internal.format_message(message, zh) || haops_internal.report_word('report.full_stop', zh),
			'statement', haops_internal.abridge(statement, 160)) ORDER BY rank, ordinality), '[]')
		FROM sentence WHERE message IS NOT NULL) AS r
$$;
COMMENT ON FUNCTION haops_internal.report_whole(json, json, boolean) IS
'the report of all databases as JSON, with its summary';

GRANT EXECUTE ON FUNCTION haops_internal.report_lines(json, integer), haops_internal.report_outages(json, boolean),
	haops_internal.report_alerts(json, integer[]), haops_internal.report_troubles(json),
	haops_internal.report_dangers(json, boolean), haops_internal.report_whole(json, json, boolean)
	TO pg_monitor, haops_operator;
