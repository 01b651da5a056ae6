-- report_chart.sql: draws the rows of report_load().

-- The picture is stretched to the width of the page, so its labels are outside of it. A step is one unit wide.
CREATE FUNCTION haops_internal.report_chart(points json, events json, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	WITH point AS (
		SELECT n - 1 AS x, p, (p ->> 'time')::timestamptz AS at, (p ->> 'step_ms')::numeric / 1000 AS step_s
		FROM json_array_elements(points) WITH ORDINALITY AS e (p, n)),
	band (plot, place, name) AS (VALUES (1, 1, 'running'), (1, 2, 'standby'), (1, 3, 'io'), (1, 4, 'lock'),
		(1, 5, 'other'), (2, 1, 'transactions_per_s')),
	bar AS (
		SELECT plot, place, name, x, height, sum(height) OVER (PARTITION BY plot, x ORDER BY place) AS top
		FROM point, band, CAST(p ->> name AS numeric) AS height),
	scale AS (SELECT plot, max(top) AS peak, greatest(max(top), 1) AS most FROM bar GROUP BY plot),
	shape AS (
		SELECT plot, place, format('<path class="band-%s" d="%s"/>', name, string_agg(format('M%s %sh1v%sh-1z', x,
			round(100 - 100 * top / most, 1), round(100 * height / most, 1)), '' ORDER BY x)) AS path
		FROM bar JOIN scale USING (plot) WHERE height > 0 GROUP BY plot, place, name),
	gap AS (
		SELECT '<path class="band-gap" d="' || string_agg(format('M%s 0h1v100h-1z', x), '' ORDER BY x) || '"/>' AS path
		FROM point WHERE (p ->> 'recorded')::numeric < 0.8),
	mark AS (
		SELECT '<path class="new-leader" d="' || string_agg(format('M%s 0v100', round(place, 1)), '') || '"/>' AS path
		FROM json_to_recordset(events) AS e ("time" timestamptz, code text), (TABLE point ORDER BY x LIMIT 1) first,
			LATERAL (SELECT extract(epoch FROM e."time" - first.at) / step_s) AS m (place)
		WHERE code IN ('failover', 'switchover') AND place BETWEEN 0 AND json_array_length(points)),
	axis AS (
		SELECT count(*) AS width, (SELECT string_agg(format('<span>%s</span>', to_char(since + part * length,
				CASE WHEN length < '1 hour' THEN 'HH24:MI:SS' ELSE 'MM-DD HH24:MI' END)), '' ORDER BY part)
			FROM unnest('{0, 0.25, 0.5, 0.75, 1}'::float8[]) AS part) AS labels
		FROM point, (SELECT min(at), make_interval(secs => sum(step_s)) FROM point) AS p (since, length)
		GROUP BY since, length),
	legend AS (
		SELECT string_agg(format('<span><i class="%s"></i>%s</span>', style, haops_internal.report_word(code, zh)), ''
			ORDER BY place) AS keys
		FROM (SELECT place, 'band-' || name, 'chart.' || name FROM band WHERE plot = 1
			UNION ALL SELECT 6, 'band-gap', 'gap.everything' FROM gap WHERE path IS NOT NULL
			UNION ALL SELECT 7, 'new-leader', 'chart.new_leader' FROM mark WHERE path IS NOT NULL)
				AS k (place, style, code))
	SELECT string_agg(format(E'<figure class="plot-%s"><figcaption>%s <small>%s</small></figcaption>'
			'<svg viewBox="0 0 %s 100" preserveAspectRatio="none" role="img" aria-label="%2$s">%5$s%6$s%7$s</svg>'
			'<p class="times">%8$s</p>%9$s</figure>\n', plot,
		haops_internal.report_word(CASE plot WHEN 1 THEN 'chart.sessions' ELSE 'chart.transactions' END, zh),
		haops_internal.format_message(haops_internal.msg('chart.peak', haops_internal.report_number(peak)), zh), width,
		gap.path, (SELECT string_agg(path, '' ORDER BY place) FROM shape WHERE shape.plot = scale.plot),
		mark.path, labels,
		CASE plot WHEN 1 THEN '<p class="bands">' || keys || '</p>' END), '' ORDER BY plot)
	FROM scale, gap, mark, axis, legend
$$;
COMMENT ON FUNCTION haops_internal.report_chart(json, json, boolean) IS
'the load as SVG, with its gaps and the changes of the leader';

-- The bars are ASCII, because the encoding of a database may have nothing else.
CREATE FUNCTION haops_internal.report_text_chart(points json, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(E'| %s | %s | | %s |\n|---|--:|---|--:|\n%s', haops_internal.report_word('time', zh),
		haops_internal.report_word('chart.sessions', zh), haops_internal.report_word('chart.transactions', zh),
		string_agg(format(E'| %s | %s | %s | %s |\n', haops_internal.report_text(since, false),
			haops_internal.report_number(load), concat_ws(' ',
				'`' || nullif(repeat('=', ceil(20 * load / most)::integer), '') || '`',
				haops_internal.report_word(CASE WHEN load IS NULL THEN 'gap.everything'
					WHEN recorded < 0.8 THEN 'chart.partly' END, zh)),
			haops_internal.report_number(rate)), '' ORDER BY line))
	FROM (SELECT *, greatest(max(load) OVER (), 1) AS most FROM (
		SELECT (ordinality - 1) / ((json_array_length(points) + 13) / 14) AS line,
			(array_agg("time" ORDER BY ordinality))[1] AS since, min(recorded) AS recorded,
			avg(running + standby + io + lock + other) AS load, avg(transactions_per_s) AS rate
		FROM ROWS FROM (json_to_recordset(points) AS ("time" text, recorded numeric, running numeric, standby numeric,
			io numeric, lock numeric, other numeric, transactions_per_s numeric)) WITH ORDINALITY
		GROUP BY 1) l) s
$$;
COMMENT ON FUNCTION haops_internal.report_text_chart(json, boolean) IS 'the load as a Markdown table of up to 14 rows';

GRANT EXECUTE ON FUNCTION haops_internal.report_chart(json, json, boolean),
	haops_internal.report_text_chart(json, boolean) TO pg_monitor, haops_operator;
