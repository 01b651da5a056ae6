-- report.sql: writes the report as one document: finished markup, without scripts.
--
-- Every text passes report_text(). The document ends with a comment that holds what the next report compares with.

CREATE FUNCTION haops_internal.report_findings(findings json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT string_agg(format(CASE WHEN html
			THEN E'<div class="finding"><b class="%1$s">%2$s</b> <b>%3$s</b> <small>%4$s</small><p>%5$s</p>'
				'<p class="soft">%6$s</p>%7$s</div>\n'
			WHEN zh THEN E'- **%2$s** %3$s（%4$s）：%5$s。%6$s%7$s\n'
			ELSE E'- **%2$s** %3$s (%4$s): %5$s. %6$s%7$s\n' END,
		CASE WHEN severity IN ('critical', 'warning') THEN severity ELSE 'info' END,
		haops_internal.report_text(haops_internal.report_word(severity, zh), html),
		haops_internal.report_text(coalesce(label, object), html),
		haops_internal.report_text(concat_ws(CASE WHEN zh THEN '，' ELSE ', ' END, "check",
			haops_internal.report_word('database', zh) || ' ' || database,
			haops_internal.report_word(members, zh AND members = 'this server'),
			CASE WHEN new THEN haops_internal.report_word('new', zh) END), html),
		haops_internal.report_text(haops_internal.report_finding("check", finding), html),
		haops_internal.report_text(why, html),
		(SELECT string_agg(format(CASE WHEN html THEN '<code>-- %s&#10;%s;</code>'
				ELSE E'\n\n  %s:\n\n      %s;' END, haops_internal.report_word(w, zh),
			CASE WHEN html THEN haops_internal.report_text(rtrim(s, ';'), true)
				ELSE replace(rtrim(s, ';'), E'\n', E'\n      ') END), '')
			FROM (VALUES ('fix', fix), ('undo', undo)) AS v (w, s) WHERE s IS NOT NULL AND fix IS NOT NULL
				AND (html OR concat(fix, undo) !~ '\r' AND concat(fix, undo) !~ '^[^"]*("[^"\n]*"[^"]*)*"[^"]*\n'))),
		'' ORDER BY ordinality)
	FROM ROWS FROM (json_to_recordset(findings) AS ("check" text, severity text, object text, finding text, why text,
		fix text, undo text, members text, new boolean, label text, database text)) WITH ORDINALITY AS f
$$;
COMMENT ON FUNCTION haops_internal.report_findings(json, boolean, boolean) IS
	'formats the findings, each with its reason, fix and undo';

CREATE FUNCTION haops_internal.report_frame(title text, body text, zh boolean) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(E'<!doctype html>\n<html lang="%s" data-theme="light"><head><meta charset="utf-8">'
		'<meta name="viewport" content="width=device-width, initial-scale=1">'
		'<meta http-equiv="Content-Security-Policy" content="default-src ''none''; style-src ''unsafe-inline''">'
		'<title>%2$s</title><style>%4$s</style></head>\n<body><header><span class="name">%2$s</span></header>'
		'<main class="report">\n%3$s</main></body></html>\n', CASE WHEN zh THEN 'zh' ELSE 'en' END, title, body, $css$
@STYLE@
$css$)
$$;
COMMENT ON FUNCTION haops_internal.report_frame(text, text, boolean) IS
'wraps the report in an HTML page, with the style of the web page';

CREATE FUNCTION haops_internal.report_lights(report json, OUT s text, OUT n bigint, OUT count numeric)
RETURNS SETOF record
LANGUAGE sql IMMUTABLE PARALLEL SAFE ROWS 4
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT s, n, (SELECT coalesce(sum(coalesce((f ->> 'more')::bigint, 1)), 0)
		FROM json_array_elements(report -> 'findings') f WHERE f ->> 'severity' = s)
	FROM unnest('{critical,warning,info}'::text[]) WITH ORDINALITY AS e (s, n)
	UNION ALL
	SELECT 'not checked', 4, json_array_length(report -> 'not_checked')
$$;
COMMENT ON FUNCTION haops_internal.report_lights(json) IS 'each severity, its rank and its number of findings';

CREATE FUNCTION haops_internal.report_verdict(report json, OUT level text, OUT mark text, OUT words text)
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT level, mark, words FROM (VALUES
		(1, 'critical', '&#9632;', 'report.critical'), (2, 'warning', '&#9650;', 'report.warning'),
		(3, 'warning', '&#9650;', 'report.incomplete'), (4, 'warning', '&#9650;', 'report.was_hurt'),
		(5, 'ok', '&#9679;', 'report.ok')) AS v (n, level, mark, words)
	WHERE n = coalesce((SELECT min(n) FROM haops_internal.report_lights(report) WHERE n < 3 AND count > 0),
		CASE WHEN NOT (report ->> 'complete')::boolean THEN 3
			WHEN EXISTS (SELECT FROM json_array_elements(report -> 'summary') s WHERE s ->> 'severity' <> 'info') THEN 4
			ELSE 5 END)
$$;
COMMENT ON FUNCTION haops_internal.report_verdict(json) IS 'the style, the symbol and the code of the headline';

CREATE FUNCTION haops_internal.report_head(report json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT format(CASE WHEN html THEN E'<div class="verdict"><span class="%1$s">%2$s</span><h1>%3$s</h1>'
			'<p>%4$s</p></div>\n'
			ELSE '**%3$s' || haops_internal.report_word('report.full_stop', zh) || E'** %4$s\n' END,
		level, mark, haops_internal.report_word(words, zh),
		haops_internal.report_text(concat_ws(CASE WHEN zh THEN '；' ELSE '; ' END, report ->> 'time',
			haops_internal.format_message(coalesce(haops_internal.msg('report.period',
				report ->> 'from', report ->> 'to'),
				haops_internal.msg('report.history_since',
					haops_internal.report_lines(report, 62) #>> '{0,time}')), zh),
			haops_internal.report_word(CASE WHEN report #> '{databases,1}' IS NULL THEN 'database' ELSE 'databases' END,
				zh) || ' ' || coalesce((SELECT string_agg(d, ', ')
					FROM json_array_elements_text(report -> 'databases') d), report ->> 'database'),
			haops_internal.report_word('last report', zh) || ' ' || (report ->> 'last_report')), html))
	FROM haops_internal.report_verdict(report)
$$;
COMMENT ON FUNCTION haops_internal.report_head(json, boolean, boolean) IS 'the verdict, and what the report covers';

-- A Markdown viewer would derive an anchor from the title, each in its own way, so the anchor is spelled out.
CREATE FUNCTION haops_internal.report_panel(number integer, title text, content text, html boolean, zh boolean)
RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(CASE WHEN html THEN E'<section class="panel" id="section-%s"><h2>%s</h2>\n%s%s</section>\n'
			ELSE E'\n<a id="section-%s"></a>\n\n## %s\n\n%s%s' END, number, haops_internal.report_text(title, html),
		haops_internal.report_paragraph(haops_internal.report_word_if_any('intro.' || number, zh), html), content)
$$;
COMMENT ON FUNCTION haops_internal.report_panel(integer, text, text, boolean, boolean) IS
'a section with its title and its introduction; NULL without content';

CREATE FUNCTION haops_internal.report_link(number integer, words text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(CASE WHEN html THEN '<a href="#section-%s">%s</a>' ELSE '[%2$s](#section-%1$s)' END, number,
		haops_internal.report_text(words, html))
$$;
COMMENT ON FUNCTION haops_internal.report_link(integer, text, boolean) IS 'a link to a section';

-- The findings are section 35 here. Section 60 is only in JSON, because the load chart shows the transactions.
CREATE FUNCTION haops_internal.report_outline(report json, zh boolean,
	OUT number integer, OUT title text, OUT lines json, OUT chapter text, OUT place bigint)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 35
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT number, title, lines, coalesce(c.code, 'chapter.state'),
		row_number() OVER (ORDER BY c.n, array_position(c.numbers, number), number)
	FROM (SELECT number, CASE WHEN zh THEN title_zh ELSE title END,
				CASE number WHEN 93 THEN haops_internal.report_costly_plans(report) ELSE rows END
			FROM json_to_recordset((report ->> 'sections')::json)
				AS s (number integer, title text, title_zh text, rows json)
			WHERE number NOT IN (22, 60)
			UNION ALL SELECT 35, haops_internal.report_word('report.findings', zh), report -> 'findings'
			UNION ALL SELECT 36, haops_internal.report_word('report.gone', zh), report -> 'gone'
			WHERE report ->> 'last_report' IS NOT NULL
			UNION ALL SELECT 1000, haops_internal.report_word('report.not_checked', zh), report -> 'not_checked'
			WHERE report #> '{not_checked,0}' IS NOT NULL) AS s (number, title, lines)
	LEFT JOIN (VALUES (1, 'chapter.period', '{62,64,20,30,91,92,93,88,86,118,82}'::integer[]),
		(2, 'chapter.findings', '{35,36}'), (3, 'chapter.workload', '{84,72,90,94,95,100}')) AS c (n, code, numbers)
		ON number = ANY (c.numbers)
$$;
COMMENT ON FUNCTION haops_internal.report_outline(json, boolean) IS 'the sections in the order of the document';

CREATE FUNCTION haops_internal.report_contents(report json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	WITH section AS MATERIALIZED (
		SELECT *, lines -> 0 IS NULL AS is_empty FROM haops_internal.report_outline(report, zh))
	SELECT concat(
		(SELECT format(CASE WHEN html THEN E'<nav>%s</nav>\n' ELSE E'%s\n' END, string_agg(line, '' ORDER BY place))
			FROM (SELECT min(place), format(CASE WHEN html THEN E'<p><b>%s</b>%s</p>\n' ELSE E'- %s\n%s' END,
					haops_internal.report_word(chapter, zh),
						string_agg(format(CASE WHEN html THEN '%s' ELSE E'  - %s\n' END,
						haops_internal.report_link(number, title, html)), '' ORDER BY place))
				FROM section WHERE NOT is_empty GROUP BY chapter) AS c (place, line)),
		haops_internal.report_paragraph(haops_internal.format_message(haops_internal.msg('report.empty_sections',
			haops_internal.msg_join('; ',
				VARIADIC ARRAY(SELECT title FROM section WHERE is_empty ORDER BY place))), zh),
			html))
$$;
COMMENT ON FUNCTION haops_internal.report_contents(json, boolean, boolean) IS
'the links to the sections, and one line for all that are empty';

-- That nothing has hurt can only be said if the history, the events and the alerts were read.
CREATE FUNCTION haops_internal.report_lead(report json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT concat(haops_internal.report_key_facts(report, html, zh), coalesce(
		(SELECT format(CASE WHEN html THEN E'<ol class="summary">%s</ol>\n' ELSE E'%s\n' END,
				string_agg(format(CASE WHEN html THEN E'<li class="is-%2$s">%3$s %4$s%5$s</li>\n'
						ELSE E'%1$s. %3$s%5$s %4$s\n' END, ordinality, severity,
							haops_internal.report_text(message, html),
					haops_internal.report_link(section, haops_internal.report_word('report.details', zh), html),
					CASE WHEN statement IS NOT NULL THEN format(CASE WHEN html THEN '<code>%s</code>' ELSE ' *%s*' END,
						haops_internal.report_text(statement, html)) END), '' ORDER BY ordinality))
			FROM ROWS FROM (json_to_recordset(report -> 'summary')
				AS (section integer, severity text, message text, statement text)) WITH ORDINALITY
			HAVING count(*) > 0),
		format(CASE WHEN html THEN E'<p class="summary">%s</p>\n' ELSE E'%s\n\n' END,
			haops_internal.report_word(CASE WHEN is_partial THEN 'summary.unknown' ELSE 'summary.nothing' END, zh))),
		CASE WHEN is_partial
			THEN haops_internal.report_paragraph(haops_internal.report_word('summary.partial', zh), html) END,
		CASE WHEN report ->> 'from' IS NULL AND report ->> 'last_report' IS NOT NULL
			THEN haops_internal.report_paragraph(haops_internal.report_word('summary.since_last', zh), html) END,
		(SELECT format(CASE WHEN html THEN E'<p class="lights">%s%s</p>\n' ELSE E'%s\n\n%s' END,
				CASE WHEN report #> '{findings,0}' IS NULL THEN words
					ELSE haops_internal.report_link(35, words, html) END,
				string_agg(format(CASE WHEN html THEN '<span class="%s"><b>%s</b>%s</span>'
						WHEN zh THEN E'- %3$s %2$s 项\n' ELSE E'- %2$s %3$s\n' END,
					CASE WHEN n < 3 AND count > 0 THEN s ELSE 'soft' END, haops_internal.report_number(count),
					haops_internal.report_word(s, zh)), '' ORDER BY n))
			FROM haops_internal.report_lights(report), haops_internal.report_word('report.findings', zh) AS words
			GROUP BY words))
	FROM (SELECT haops_internal.report_lines(report, 64) -> 0 IS NULL OR haops_internal.report_lines(report, 20) IS NULL
		OR haops_internal.report_lines(report, 30) IS NULL) AS r (is_partial)
$$;
COMMENT ON FUNCTION haops_internal.report_lead(json, boolean, boolean) IS 'the summary, and the numbers of findings';

CREATE FUNCTION haops_internal.report_write(parts json, previous json, format text, language text) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET jit = off
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
DECLARE
	report pg_catalog.json := haops_internal.report_whole(parts, previous, language = 'zh' AND format <> 'json');
	html boolean := format = 'html';
	zh boolean := language = 'zh';
	title pg_catalog.text := haops_internal.report_text(concat_ws(CASE WHEN zh THEN '：' ELSE ': ' END,
		nullif(report ->> 'cluster', ''), haops_internal.report_word('report.title', zh)), html);
	body pg_catalog.text;
BEGIN
	IF format NOT IN ('html', 'markdown', 'json') OR language NOT IN ('en', 'zh') THEN
		RAISE EXCEPTION 'the report format must be html, markdown or json, and the language en or zh'
			USING ERRCODE = 'invalid_parameter_value';
	ELSIF zh AND getdatabaseencoding() NOT IN ('UTF8', 'SQL_ASCII') THEN
		RAISE EXCEPTION 'a report in Chinese requires a database with encoding UTF8'
			USING ERRCODE = 'feature_not_supported';
	ELSIF previous ->> 'database' <> current_database() THEN
		RAISE EXCEPTION 'the previous report is for database "%": specify another file', previous ->> 'database';
	ELSIF format = 'json' THEN
		RETURN report::text || E'\n';
	END IF;
	SELECT concat(haops_internal.report_head(report, html, zh),
		haops_internal.report_panel(1, haops_internal.report_word('report.summary', zh),
			haops_internal.report_lead(report, html, zh), html, zh),
		haops_internal.report_panel(2, haops_internal.report_word('report.contents', zh),
			haops_internal.report_contents(report, html, zh), html, zh),
		string_agg(haops_internal.report_panel(s.number, s.title, CASE
			WHEN s.number = 35 THEN haops_internal.report_findings(s.lines, html, zh)
			WHEN s.number = 62 AND html
				THEN haops_internal.report_chart(s.lines, haops_internal.report_lines(report, 20), zh)
			WHEN s.number = 62 THEN haops_internal.report_text_chart(s.lines, zh)
			WHEN s.number = 64 THEN haops_internal.report_comparison(s.lines, html, zh)
			WHEN s.number IN (93, 100) THEN haops_internal.report_plans(s.number, s.lines, html, zh)
			ELSE haops_internal.report_table(s.number, s.lines, html, zh) END, html, zh), '' ORDER BY s.place))
	INTO body FROM haops_internal.report_outline(report, zh) s WHERE s.lines -> 0 IS NOT NULL;
	RETURN CASE WHEN html THEN haops_internal.report_frame(title, body, zh) ELSE '# ' || title || E'\n\n' || body END
		|| E'\n<!-- pg_haops ' || replace(replace(replace(json_build_object('time', report -> 'time', 'free',
			report -> 'free', 'database', report -> 'database', 'leader', report -> 'leader',
			'unread_since', report -> 'unread_since', 'sections', json_build_array(json_build_object('number', 64,
				'rows', json_build_array(haops_internal.report_lines(report, 64) -> 0))),
			'findings', (SELECT coalesce(json_agg(json_build_object('check', f -> 'check', 'object', f -> 'object',
				'about', f -> 'about', 'members', f -> 'members', 'label', f -> 'label',
				'database', f -> 'database')), '[]')
				FROM json_array_elements(report -> 'findings') f))::jsonb::text, '<', '\u003c'), '>', '\u003e'), '--',
					'-\u002d')
		|| E' -->\n';
END
$$;
COMMENT ON FUNCTION haops_internal.report_write(json, json, text, text) IS 'the report of these parts';

CREATE FUNCTION haops_internal.report_brief(parts json, previous json, language text) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET jit = off
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT json_build_object('cluster', report -> 'cluster',
		'verdict', format(CASE WHEN zh THEN '%s：%s（%s）' ELSE '%s: %s (%s)' END,
			haops_internal.report_word('report.title', zh), haops_internal.report_word(verdict.words, zh),
			(SELECT string_agg(format(CASE WHEN zh THEN '%2$s %1$s 项' ELSE '%s %s' END, count,
					haops_internal.report_word(s, zh)), CASE WHEN zh THEN '，' ELSE ', ' END ORDER BY n)
				FROM haops_internal.report_lights(report) WHERE count > 0)),
		'summary', (SELECT json_agg(s) FROM json_array_elements(report -> 'summary') s WHERE s ->> 'section' <> '35'),
		'findings', (SELECT json_agg(json_build_object('severity', f -> 'severity',
				'object', concat_ws(': ', f ->> 'database', coalesce(f ->> 'label', f ->> 'object')),
				'finding', f ->> 'finding'))
			FROM (SELECT json_array_elements(report -> 'findings') LIMIT 10) AS first (f)))
	FROM (SELECT language = 'zh') l (zh),
		haops_internal.report_whole(parts, previous, zh) report,
		haops_internal.report_verdict(report) verdict
$$;
COMMENT ON FUNCTION haops_internal.report_brief(json, json,
	text) IS 'the verdict, the summary and the first findings, for a channel';

CREATE FUNCTION haops.report(format text DEFAULT 'html', language text DEFAULT 'en', previous text DEFAULT '')
RETURNS text
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT haops_internal.report_write((SELECT json_agg(CASE WHEN m.this_server THEN haops_internal.report_part(p.kept)
			ELSE json_build_object('member', m.member, 'code', 'report.not_asked') END)
		FROM haops_internal.data_members() m), p.kept, format, language)
	FROM (SELECT coalesce(substring(previous FROM '<!-- pg_haops (\{[^\n]*\}) -->\s*$'), substring(previous
		FROM '^\{.*'),
		'{}')::json) AS p (kept)
$$;
COMMENT ON FUNCTION haops.report(text, text, text) IS
'the inspection report of this server and this database, as html, markdown or json, in en or zh; pass the text of the '
'previous report to see what has changed';

GRANT EXECUTE ON FUNCTION haops.report(text, text, text), haops_internal.report_findings(json, boolean, boolean),
	haops_internal.report_frame(text, text, boolean), haops_internal.report_lights(json),
	haops_internal.report_verdict(json), haops_internal.report_head(json, boolean, boolean),
	haops_internal.report_panel(integer, text, text, boolean, boolean),
	haops_internal.report_link(integer, text, boolean), haops_internal.report_outline(json, boolean),
	haops_internal.report_contents(json, boolean, boolean), haops_internal.report_lead(json, boolean, boolean),
	haops_internal.report_write(json, json, text, text), haops_internal.report_brief(json, json, text)
	TO pg_monitor, haops_operator;
