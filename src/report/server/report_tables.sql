-- report_tables.sql: writes the rows of a section in HTML or Markdown.

CREATE FUNCTION haops_internal.report_paragraph(words text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(CASE WHEN html THEN E'<p class="note">%s</p>\n' ELSE E'%s\n\n' END,
		haops_internal.report_text(words, html))
$$;
COMMENT ON FUNCTION haops_internal.report_paragraph(text, boolean) IS 'a remark above or below the rows of a section';

CREATE FUNCTION haops_internal.report_heading(section integer, name text, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(haops_internal.report_word_if_any('column.' || section || '.' || name, zh),
		haops_internal.report_word_if_any('column.' || name, zh),
		haops_internal.report_word(replace(name, '_', ' '), zh))
$$;
COMMENT ON FUNCTION haops_internal.report_heading(integer, text, boolean) IS 'the plain name of a column';

-- The columns code and level are for the summary and the chart, and a disk's or a database's share says what is used.
CREATE FUNCTION haops_internal.report_cells(section integer, lines json, html boolean, zh boolean,
	OUT line bigint, OUT place bigint, OUT name text, OUT heading text, OUT value json, OUT words text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	WITH cell AS MATERIALIZED (
		SELECT n, m, key, value
		FROM json_array_elements(lines) WITH ORDINALITY AS e (line, n),
			json_each(line) WITH ORDINALITY AS c (key, value, m)
		WHERE key NOT IN ('code', 'level') AND (section, key) NOT IN ((110, 'used'), (160, 'used'))),
	field AS MATERIALIZED (
		SELECT key, max(m) AS m,
			haops_internal.report_text(haops_internal.report_heading(section, key, zh), html) AS heading
		FROM cell GROUP BY key HAVING bool_or(json_typeof(value) <> 'null') OR key = 'statement')
	SELECT n, field.m, key, heading, value,
		nullif(haops_internal.report_text(haops_internal.report_figure(key, value, zh), html), '')
	FROM generate_series(1, json_array_length(lines)::bigint) AS n CROSS JOIN field LEFT JOIN cell USING (n, key)
$$;
COMMENT ON FUNCTION haops_internal.report_cells(integer, json, boolean, boolean) IS
'the formatted and escaped cells of the columns that have a value';

-- In HTML the details of a statement stand below it, which leaves room for the figures. On a phone each row of a wide
-- table is a block, and each cell shows its own heading.
CREATE FUNCTION haops_internal.report_table(section integer, lines json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	WITH cell AS MATERIALIZED (
		SELECT *, html AND bool_or(name = 'statement') OVER ()
			AND name IN ('message', 'other_statement', 'fix', 'no_plan',
				'first_at', 'user', 'members', 'queryid') AS is_detail,
			CASE WHEN name IN ('statement', 'share') THEN name
				WHEN bool_or(json_typeof(value) = 'number') OVER w OR name IN ('duration', 'size', 'free', 'lag',
					'reclaimable', 'early', 'this_period', 'previous_period', 'change') THEN 'figure'
				WHEN max(length(words)) OVER w > 32 OR name = 'message' THEN 'long' ELSE 'short' END AS style
		FROM haops_internal.report_cells(section, lines, html, zh) WINDOW w AS (PARTITION BY name)),
	detail AS (
		SELECT line, string_agg(format(CASE WHEN name = 'message' THEN '<p>%2$s</p>'
				WHEN name = 'statement' THEN '<code>%2$s</code>'
				WHEN name IN ('other_statement', 'fix') THEN '<code><small>%1$s%3$s</small>%2$s</code>'
				ELSE '<small>%1$s%3$s%2$s</small> ' END, heading, words, CASE WHEN zh THEN '：' ELSE ': ' END), ''
			ORDER BY place) AS words
		FROM cell WHERE (is_detail OR name = 'statement') AND words IS NOT NULL GROUP BY line),
	body AS (
		SELECT line, string_agg(CASE WHEN NOT html THEN format(' %s |', c.words)
			ELSE format('<td class="%s" data-label="%s">%s</td>', style, replace(heading, '"', ''), CASE
				WHEN name = 'statement' THEN d.words
				WHEN name = 'share' AND c.words IS NOT NULL THEN format('<span><i style="width:%s%%"></i></span>%s',
					round(100 * least(greatest((value #>> '{}')::numeric, 0), 1)), c.words)
				ELSE c.words END) END, '' ORDER BY place, name) AS cells
		FROM cell c LEFT JOIN detail d USING (line) WHERE NOT is_detail GROUP BY line)
	SELECT format(CASE WHEN html
		THEN E'<div class="table%4$s"><table><thead><tr>%1$s</tr></thead>\n%3$s</table></div>\n'
			ELSE E'|%1$s\n|%2$s\n%3$s' END,
		string_agg(format(CASE WHEN html THEN '<th class="%s">%s</th>' ELSE ' %2$s |' END, style, heading), ''
			ORDER BY place, name),
		string_agg(CASE WHEN style IN ('figure', 'share') THEN '--:|' ELSE '---|' END, '' ORDER BY place, name),
		(SELECT string_agg(format(CASE WHEN html THEN E'<tr>%s</tr>\n' ELSE E'|%s\n' END, cells), '' ORDER BY line)
			FROM body),
		CASE WHEN section <> 64 AND (count(*) > 3 OR bool_or(style IN ('statement', 'long'))) THEN ' blocks' END)
	FROM cell WHERE line = 1 AND NOT is_detail
$$;
COMMENT ON FUNCTION haops_internal.report_table(integer, json, boolean, boolean) IS 'formats rows as a table';

-- A cell of Markdown has one line, so plans cannot be in a table. Where no_plan says why, plan only repeats that.
CREATE FUNCTION haops_internal.report_plans(section integer, lines json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT string_agg(format(CASE WHEN html
			THEN E'<div class="plan"><code>%s</code><p class="soft">%s</p>%s%s</div>\n' ELSE E'> %s (%s)\n\n%s%s' END,
		statement, facts, CASE WHEN html THEN '<dl>' || changes || '</dl>' ELSE changes || E'\n' END, plans), ''
		ORDER BY plans IS NULL, line)
	FROM (SELECT line, min(words) FILTER (WHERE name = 'statement') AS statement,
			string_agg(CASE name WHEN 'time' THEN words ELSE heading || ' ' || words END,
				CASE WHEN zh THEN '，' ELSE ', ' END ORDER BY place)
					FILTER (WHERE name IN ('database', 'time', 'queryid'))
				AS facts,
			string_agg(format(CASE WHEN NOT html THEN E'- %s: %s\n' WHEN name = 'no_plan' THEN '<dt>%s</dt><dd>%s</dd>'
				ELSE '<dt>%s</dt><dd><code>%s</code></dd>' END, heading, words), '' ORDER BY place)
				FILTER (WHERE name IN ('old_steps', 'new_steps', 'ddl', 'fix', 'no_plan')) AS changes,
			string_agg(CASE WHEN html THEN format('<details%s><summary>%s</summary><pre>%s</pre></details>',
					CASE WHEN line <= 3 THEN ' open' END, heading, words)
				ELSE format(E'%s    %s\n\n', CASE WHEN section = 93 THEN heading || E':\n\n' END, replace(
					regexp_replace(value #>> '{}', E'[\x01-\x09\x0b-\x1f\x7f]', ' ', 'g'), E'\n', E'\n    ')) END, ''
				ORDER BY place) FILTER (WHERE name = 'plan_before'
					OR name = 'plan' AND lines -> (line::integer - 1) ->> 'no_plan' IS NULL) AS plans
		FROM haops_internal.report_cells(section, lines, html, zh) WHERE words IS NOT NULL GROUP BY line) p
$$;
COMMENT ON FUNCTION haops_internal.report_plans(integer, json, boolean, boolean) IS
'formats statements with their plans';

-- A sum is compared as a rate, because the two periods may have been recorded for different times.
CREATE FUNCTION haops_internal.report_comparison(periods json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.report_paragraph(haops_internal.format_message(coalesce(haops_internal.msg('compare.with',
			periods #>> '{1,since}', periods #>> '{1,until}'), haops_internal.msg('compare.nothing')), zh), html)
		|| haops_internal.report_table(64, json_agg(json_build_object(
			'figure', haops_internal.report_word('compare.' || key, zh),
			'this_period', haops_internal.report_figure(key, value, zh),
			'previous_period', haops_internal.report_figure(key, periods -> 1 -> key, zh),
			'change', CASE WHEN key = 'recorded_ms' OR least(this, before) < 0 THEN NULL
				WHEN before = 0 AND this > 0 THEN haops_internal.report_word('new', zh)
				WHEN ratio >= 3 THEN haops_internal.format_message(haops_internal.msg('compare.times',
					haops_internal.report_number(round(ratio, (ratio < 10)::integer))), zh)
				ELSE CASE WHEN ratio >= 1.005 THEN '+' ELSE '' END || round(100 * ratio - 100) || ' %' END) ORDER BY n),
			html, zh)
	FROM json_each(periods -> 0) WITH ORDINALITY AS e (key, value, n),
		LATERAL (SELECT (value #>> '{}')::numeric, (periods -> 1 ->> key)::numeric
			WHERE json_typeof(value) = 'number' OFFSET 0) AS v (this, before),
		LATERAL (SELECT this / nullif(before, 0) * CASE WHEN key IN ('load', 'connections') THEN 1
			ELSE (periods #>> '{1,recorded_ms}')::numeric / (periods #>> '{0,recorded_ms}')::numeric END) AS r (ratio)
$$;
COMMENT ON FUNCTION haops_internal.report_comparison(json, boolean, boolean) IS
'formats the totals of a period beside those of the one before';

GRANT EXECUTE ON FUNCTION haops_internal.report_paragraph(text, boolean),
	haops_internal.report_heading(integer, text, boolean), haops_internal.report_cells(integer, json, boolean, boolean),
	haops_internal.report_table(integer, json, boolean, boolean),
	haops_internal.report_plans(integer, json, boolean, boolean),
	haops_internal.report_comparison(json, boolean, boolean) TO pg_monitor, haops_operator;
