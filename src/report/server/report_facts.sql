-- report_facts.sql: what a manager asks first. It reads only the report, and says where a fact is not known.

-- An outage that goes on, or a failover of unknown length, makes the figures bounds.
CREATE FUNCTION haops_internal.report_availability(report json) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce((
		SELECT haops_internal.msg_join('. ', haops_internal.msg(CASE
				WHEN is_bound OR EXISTS (SELECT FROM json_array_elements(report -> 'findings') f
					WHERE f ->> 'check' = 'cluster_writes') THEN 'fact.availability_bound'
				WHEN is_estimate THEN 'fact.availability_estimate' ELSE 'fact.availability' END,
				trim_scale(trunc(100 * (1 - stopped_ms / period_ms), 3)) || ' %',
				haops_internal.report_duration(stopped_ms)),
			haops_internal.msg('fact.known_since', CASE WHEN is_partial THEN since END))
		FROM json_to_recordset(haops_internal.report_lines(report, 22)) AS u (since text, is_partial boolean,
			period_ms numeric, stopped_ms numeric, is_estimate boolean, is_bound boolean)
		WHERE period_ms > 0),
		haops_internal.msg(CASE WHEN haops_internal.report_lines(report, 10) -> 0 IS NULL THEN 'fact.no_availability'
			ELSE 'fact.no_events' END))
$$;
COMMENT ON FUNCTION haops_internal.report_availability(json) IS 'the sentence on the time without writes';

CREATE FUNCTION haops_internal.report_incidents(report json) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg('fact.incidents', count(*), count(*) FILTER (WHERE level = 'critical'),
		haops_internal.report_duration(1000 * extract(epoch FROM max(duration))))
	FROM json_to_recordset(haops_internal.report_lines(report, 30)) AS a (duration interval, level text)
	WHERE level IS DISTINCT FROM 'info'
$$;
COMMENT ON FUNCTION haops_internal.report_incidents(json) IS 'the sentence on the alerts; NULL: none has fired';

CREATE FUNCTION haops_internal.report_proven_backup(report json) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(haops_internal.msg('fact.proven_backup', (SELECT b ->> 'time'
			FROM json_array_elements(backups) b WHERE b ->> 'code' = 'proven' LIMIT 1)),
		haops_internal.msg('fact.unproven_backup', backups #>> '{0,time}', backups #>> '{0,state}'),
		haops_internal.msg('fact.no_backup'))
	FROM haops_internal.report_lines(report, 180) AS backups
$$;
COMMENT ON FUNCTION haops_internal.report_proven_backup(json) IS 'the sentence on the last proven backup';

-- Only a previous report tells how fast a disk has filled. Without one, the growth of the tables stands for that.
CREATE FUNCTION haops_internal.report_disk_outlook(report json) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg_join('. ', haops_internal.msg('summary.disk', round(100 * share) || ' %'), coalesce(
		haops_internal.msg('fact.disk_full', haops_internal.report_number(days)),
		haops_internal.msg('fact.disk_full_by_tables', haops_internal.report_number(floor(free_bytes / daily_bytes)))))
	FROM (SELECT max(share) AS share, min(full_in_days) AS days, min(pg_size_bytes(free)) AS free_bytes
			FROM json_to_recordset(haops_internal.report_lines(report, 110))
				AS d (share numeric, full_in_days numeric, free text)) d
	LEFT JOIN (SELECT growth_bytes * 86400000 / recorded_ms AS daily_bytes
		FROM json_to_record(coalesce(haops_internal.report_lines(report, 64) -> 0, '{}'))
			AS t (growth_bytes numeric, recorded_ms numeric)
		WHERE growth_bytes > 0 AND recorded_ms >= 3600000) g ON true
$$;
COMMENT ON FUNCTION haops_internal.report_disk_outlook(json) IS 'the sentence on the fullest disk';

-- The periods may have been recorded for different times, so rates are compared.
CREATE FUNCTION haops_internal.report_trend(report json) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	WITH period AS (
		SELECT *, transactions / nullif(recorded_ms, 0) AS rate
		FROM ROWS FROM (json_to_recordset(haops_internal.report_lines(report, 64))
			AS (transactions numeric, recorded_ms numeric, load numeric)) WITH ORDINALITY)
	SELECT haops_internal.msg_join('. ',
		coalesce(
			haops_internal.msg('summary.load', haops_internal.report_number(this.transactions),
				haops_internal.report_number(round(this.load, 2))),
			haops_internal.msg('summary.sessions', haops_internal.report_number(round(this.load, 2)))),
		haops_internal.msg('fact.trend',
			to_char(100 * this.rate / nullif(earlier.rate, 0) - 100, 'FMS999999990') || ' %',
			haops_internal.report_number(round(earlier.load, 2))))
	FROM period this LEFT JOIN period earlier ON earlier.ordinality = 2 WHERE this.ordinality = 1
$$;
COMMENT ON FUNCTION haops_internal.report_trend(json) IS 'the sentence on the load, beside that of the period before';

CREATE FUNCTION haops_internal.report_key_facts(report json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(CASE WHEN html THEN E'<ul class="key-facts">%s</ul>\n' ELSE E'%s\n' END,
		string_agg(format(CASE WHEN html THEN E'<li>%s</li>\n' ELSE E'- %s\n' END, haops_internal.report_text(
			haops_internal.format_message(fact, zh) || haops_internal.report_word('report.full_stop', zh), html)), ''
			ORDER BY n))
	FROM unnest(ARRAY[haops_internal.report_availability(report), haops_internal.report_incidents(report),
		haops_internal.report_proven_backup(report), haops_internal.report_disk_outlook(report),
		haops_internal.report_trend(report)]) WITH ORDINALITY AS f (fact, n)
	WHERE fact IS NOT NULL
$$;
COMMENT ON FUNCTION haops_internal.report_key_facts(json, boolean, boolean) IS 'the list with which the report opens';

-- A plan that has changed is worth a reader's time only if its statement has become slower, or fails.
CREATE FUNCTION haops_internal.report_costly_plans(report json) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(json_agg(change ORDER BY n), '[]')
	FROM json_array_elements(haops_internal.report_lines(report, 93)) WITH ORDINALITY AS c (change, n)
	WHERE change ->> 'queryid' IN (SELECT line ->> 'queryid' FROM unnest('{88,91,92}'::integer[]) AS section,
		json_array_elements(haops_internal.report_lines(report, section)) AS line)
$$;
COMMENT ON FUNCTION haops_internal.report_costly_plans(json) IS 'the plan changes that the document lists';

GRANT EXECUTE ON FUNCTION haops_internal.report_availability(json), haops_internal.report_incidents(json),
	haops_internal.report_proven_backup(json), haops_internal.report_disk_outlook(json),
	haops_internal.report_trend(json), haops_internal.report_key_facts(json, boolean, boolean),
	haops_internal.report_costly_plans(json) TO pg_monitor, haops_operator;
