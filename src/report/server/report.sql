-- report.sql: makes one document of the members' parts (report_parts.sql): finished markup, without scripts.
--
-- Every text passes report_text(). The document ends with a comment that holds what the next report compares with.

CREATE FUNCTION haops_internal.report_text(words text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT CASE WHEN html THEN e ELSE regexp_replace(translate(e, E'\n\r', '  '), '([\\`*_\[\]|#!~])', '\\\1', 'g') END
	FROM replace(replace(replace(regexp_replace(coalesce(words, ''), E'[\x01-\x08\x0b-\x1f\x7f]', '?', 'g'),
		'&', '&amp;'), '<', '&lt;'), '>', '&gt;') e
$$;
COMMENT ON FUNCTION haops_internal.report_text(text, boolean) IS 'escapes a text for HTML or Markdown';

CREATE FUNCTION haops_internal.report_word(word text, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.format_message(haops_internal.msg(word), zh)
$$;
COMMENT ON FUNCTION haops_internal.report_word(text, boolean) IS 'the text of a message without arguments';

-- ---- Sections ----

CREATE FUNCTION haops_internal.report_curve(points json, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format('<figure><svg viewBox="0 0 %s 100" preserveAspectRatio="none"><polyline points="%s"/></svg>'
		'<small>%s / %s, %s %s</small></figure>', greatest(count(*) - 1, 1),
		string_agg(format('%s,%s', n - 1, round(99 - 98 * y / greatest(top, 0.001))), ' ' ORDER BY n),
		haops_internal.report_text(min(at), true), haops_internal.report_text(max(at), true),
		haops_internal.report_word('highest', zh), max(y))
	FROM (SELECT n, p ->> 'time' AS at, (p ->> 'curve')::numeric AS y, max((p ->> 'curve')::numeric) OVER () AS top
		FROM json_array_elements(points) WITH ORDINALITY AS e (p, n)) AS s
$$;
COMMENT ON FUNCTION haops_internal.report_curve(json, boolean) IS 'draws a line chart over time';

CREATE FUNCTION haops_internal.report_cell(name text, value text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN name = 'share' THEN format(CASE WHEN html THEN '<td class="share"><i style="width:%s%%"></i></td>'
			ELSE ' %s %% |' END, round(100 * least(greatest(value::numeric, 0), 1)))
		ELSE format(CASE WHEN NOT html THEN ' %s |' WHEN name = 'plan' THEN '<td><pre>%s</pre></td>'
			WHEN length(value) > 40 THEN '<td class="long">%s</td>' ELSE '<td>%s</td>' END,
			haops_internal.report_text(value, html)) END
$$;
COMMENT ON FUNCTION haops_internal.report_cell(text, text, boolean) IS 'one cell of a table';

CREATE FUNCTION haops_internal.report_table(lines json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN json_array_length(lines) = 0 THEN
			format(CASE WHEN html THEN '<p class="none">%s</p>' ELSE E'%s\n' END,
				haops_internal.report_word('report.none',
				zh))
		WHEN html AND lines -> 1 -> 'curve' IS NOT NULL THEN haops_internal.report_curve(lines, zh)
		WHEN NOT html AND lines -> 0 -> 'plan' IS NOT NULL THEN ( -- a cell of Markdown has one line
			SELECT string_agg(format(E'> %s\n\n    %s\n\n',
				haops_internal.report_text(concat_ws(': ', line ->> 'database', line ->> 'statement'), false),
				replace(regexp_replace(line ->> 'plan', E'[\x01-\x09\x0b-\x1f\x7f]', ' ', 'g'), E'\n', E'\n    ')), ''
				ORDER BY n) FROM json_array_elements(lines) WITH ORDINALITY AS e (line, n))
		WHEN html THEN format('<div class="table"><table><tr>%s</tr>%s</table></div>', head.cells, body.cells)
		ELSE format(E'|%s\n|%s\n%s', head.cells, repeat('---|', head.count::integer), body.cells) END
	FROM (SELECT count(*), string_agg(format(CASE WHEN html THEN '<th>%s</th>' ELSE ' %s |' END,
			haops_internal.report_text(haops_internal.report_word(
				CASE WHEN k = 'curve' AND NOT zh THEN 'value'
					WHEN k <> 'share' OR NOT html THEN replace(k, '_', ' ') END,
				zh), html)), '' ORDER BY n) AS cells
		FROM json_object_keys(lines -> 0) WITH ORDINALITY AS e (k, n)) AS head,
		(SELECT string_agg(format(CASE WHEN html THEN E'<tr>%s</tr>\n' ELSE E'|%s\n' END,
			(SELECT string_agg(haops_internal.report_cell(k, CASE WHEN (k, v) = ('member', 'this server')
					THEN haops_internal.report_word(v, zh) ELSE v END, html), '' ORDER BY m)
				FROM json_each_text(line) WITH ORDINALITY AS c (k, v, m))), '' ORDER BY n) AS cells
		FROM json_array_elements(lines) WITH ORDINALITY AS e (line, n)) AS body
$$;
COMMENT ON FUNCTION haops_internal.report_table(json, boolean, boolean) IS 'formats rows as a table or a line chart';

CREATE FUNCTION haops_internal.report_panel(title text, content text, html boolean) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format(CASE WHEN html THEN E'<section class="panel"><h2>%s</h2>\n%s</section>\n' ELSE E'\n## %s\n\n%s' END,
		haops_internal.report_text(title, html), content)
$$;
COMMENT ON FUNCTION haops_internal.report_panel(text, text, boolean) IS
'a section with its title; NULL without content';

-- ---- The members' parts as one ----

-- What the leader finds in the data, its standbys find too: a finding is listed once, with the members that have it.
-- A finding is gone only when its check was made this time, on all members. The English name of its object is its
-- key in either language; in Chinese, `label` is shown instead.
CREATE FUNCTION haops_internal.report_merge(parts json, previous json, zh boolean DEFAULT false) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
SET datestyle = 'ISO'
SET quote_all_identifiers = off
AS $$
	WITH part AS (
		SELECT p, n, p ->> 'member' AS member FROM json_array_elements(parts) WITH ORDINALITY AS e (p, n)),
	seen AS (
		SELECT part.member, part.n, (p ->> 'leads')::boolean AS leads, f.*,
			row_number() OVER (PARTITION BY part.n, "check", severity, object ORDER BY ordinality) AS nth,
			CASE WHEN "check" IN ('replication_lag', 'fence', 'disk_space', 'disk_growth', 'connections',
				 'checksum_failures',
				'recovery_conflicts', 'temporary_files', 'settings_pending') THEN finding END AS own -- of one server
		FROM part, LATERAL (SELECT jsonb_agg(line || jsonb_build_object('chinese', lines_zh -> (m::int - 1)) ORDER BY m)
				FROM CAST(p -> 'sections' ->> '35_zh' AS jsonb) AS lines_zh,
					jsonb_path_query((p -> 'sections' ->> '35')::jsonb, 'strict $[*]', silent => true)
					WITH ORDINALITY AS e (line, m)) AS kept (lines),
			ROWS FROM (jsonb_to_recordset((p -> 'findings')::jsonb || coalesce(lines, '[]')) AS ("check" text,
				severity text, object text, finding text, why text, fix text, undo text, about text, rule text,
				alert_database text, more bigint, chinese jsonb)) WITH ORDINALITY AS f),
	earlier AS (
		SELECT * FROM json_to_recordset(previous -> 'findings')
			AS ("check" text, object text, about text, members text, label text, database text)
		WHERE (database <> current_database()) IS NOT true),
	elsewhere AS (
		SELECT d ->> 'name' AS database, f ->> 'check' AS "check", f ->> 'severity' AS severity
		FROM part, json_array_elements(p -> 'databases') d, json_array_elements(d #> '{report,findings}') f),
	finding AS (
		SELECT DISTINCT ON ("check", severity, object, nth, own) "check", severity, object, finding, why,
			-- It is read hours later. And a member may have used an index since the last sample.
			CASE WHEN fix !~ '^SELECT pg_terminate_backend' AND ("check" <> 'unused_indexes'
				OR count(*) OVER (PARTITION BY "check", object) = (SELECT count(*) FROM part)) THEN fix END AS fix,
			undo, about, n, ordinality,
			jsonb_strip_nulls(jsonb_build_object('more', more) || CASE WHEN zh THEN jsonb_build_object(
				'label', chinese -> 'object', 'finding', chinese -> 'finding', 'why', chinese -> 'why')
				ELSE '{}' END) AS shown,
			string_agg(member, ', ') OVER (PARTITION BY "check", severity, object, nth, own ORDER BY n
				ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING) AS members,
			previous ->> 'time' IS NOT NULL AND bool_or(NOT EXISTS (SELECT FROM earlier o
				WHERE o."check" = seen."check" AND (o.object IS NULL -- that list was cut
					OR o.object = seen.object AND (o.about <> seen.about) IS NOT true
					AND (own IS NULL OR member = ANY (string_to_array(o.members, ', ')) IS NOT false))))
				OVER (PARTITION BY "check", severity, object, nth, own) AS new
		-- Of these a standby has other figures, or an older catalog.
		FROM seen WHERE severity <> 'not checked' AND (leads OR "check" NOT IN ('sequences', 'unindexed_foreign_keys',
				'redundant_indexes', 'invalid_indexes', 'table_bloat', 'index_bloat', 'no_primary_key',
				'constraints_not_valid', 'disabled_triggers')
			OR NOT EXISTS (SELECT FROM part WHERE (p ->> 'leads')::boolean))
			AND CASE WHEN "check" = 'alerts' THEN NOT EXISTS (SELECT FROM (
					SELECT current_database()::text AS database, s."check", s.severity FROM seen s WHERE s.leads
					UNION ALL TABLE elsewhere) s
				WHERE s."check" = haops_internal.report_check_of(seen.rule)
					AND (s.database = seen.alert_database OR s."check" NOT IN (
						SELECT c."check" FROM haops_internal.report_object_checks() c WHERE NOT sees_server))
					AND s.severity IN ('critical', seen.severity)) ELSE true END
		ORDER BY "check", severity, object, nth, own, leads DESC, n),
	section AS (
		SELECT s.*, part.member, part.n, coalesce(CASE WHEN zh THEN p -> 'sections' ->> (s.number || '_zh') END,
			p -> 'sections' ->> s.number::text)::json AS lines
		FROM haops_internal.report_sections() s JOIN part ON p -> 'sections' ->> s.number::text IS NOT NULL),
	unchecked AS (
		SELECT member, NULL AS name, coalesce(haops_internal.report_word(p ->> 'code', zh), p ->> 'error') AS message,
			NULL::integer AS section
		FROM part WHERE coalesce(p ->> 'code', p ->> 'error') IS NOT NULL
		UNION ALL
		SELECT NULL, NULL, haops_internal.report_word('report.no_leader', zh), NULL
		WHERE NOT EXISTS (SELECT FROM part WHERE (p ->> 'leads')::boolean)
		UNION ALL
		SELECT string_agg(member, ', '), "check", CASE WHEN zh AND chinese IS NOT NULL
			THEN concat_ws('：', chinese ->> 'object', chinese ->> 'finding') ELSE concat_ws(': ', object, finding) END,
				NULL
		FROM seen WHERE severity = 'not checked' GROUP BY 2, 3
		UNION ALL
		SELECT string_agg(member, ', '), haops_internal.report_word(title, zh), lines #>> '{}', number
		FROM section WHERE json_typeof(lines) = 'string' GROUP BY 2, 3, 4
		UNION ALL
		SELECT NULL, 'other_databases', haops_internal.format_message(haops_internal.msg('report.other_databases',
			left(haops_internal.readable(string_agg(datname, ', ' ORDER BY datname)), 1000)), zh), NULL
		FROM pg_database WHERE datallowconn AND datname NOT IN (current_database(), 'postgres', 'template1',
			coalesce(current_setting('pg_haops.database', true), ''), 'haops_bench')
			AND previous #>> '{request,scope}' IS DISTINCT FROM 'objects'
			AND NOT EXISTS (SELECT FROM part WHERE p -> 'databases' IS NOT NULL) HAVING count(*) > 0)
	SELECT json_build_object('cluster', current_setting('cluster_name'), 'database', current_database(),
		'time', CASE WHEN abs(extract(timezone FROM now())) <= 15 * 3600 THEN date_trunc('second', now())::text
			ELSE date_trunc('second', now() AT TIME ZONE 'UTC') || '+00' END, -- the next report must be able to read it
		'last_report', previous ->> 'time',
		'from', date_trunc('second', (previous #>> '{request,from}')::timestamptz)::text,
		'to', date_trunc('second', (previous #>> '{request,to}')::timestamptz)::text,
		'unread_since', (SELECT coalesce(previous ->> 'unread_since', previous ->> 'time', -- left to the next report
				to_char(now() AT TIME ZONE 'UTC' - interval '7 days', 'YYYY-MM-DD HH24:MI:SS+00'))
			FROM section WHERE number IN (20, 30) AND json_typeof(lines) = 'array'
			HAVING count(*) < 2 OR previous #>> '{request,from}' IS NOT NULL),
		'leader', (SELECT min(member) FROM part WHERE (p ->> 'leads')::boolean),
		'complete', NOT EXISTS (SELECT FROM unchecked WHERE name IS NULL OR section = 35 OR section IS NULL
			AND name <> 'client_authentication') AND EXISTS (SELECT FROM part
			WHERE (p ->> 'leads')::boolean),
		'findings', (SELECT coalesce(json_agg(to_jsonb(f) - '{n,ordinality,shown}'::text[] || shown
			ORDER BY array_position('{critical,warning,info}', severity), n, ordinality), '[]') FROM finding f),
		'gone', (SELECT coalesce(json_agg(json_build_object('name', o."check",
				'message', concat_ws(': ', coalesce(o.label, o.object),
					haops_internal.report_word(o.about, zh AND o."check" = 'activity')))), '[]')
			FROM (SELECT DISTINCT "check", object, CASE WHEN "check" <> 'alerts' THEN about END AS about,
				CASE WHEN zh THEN label END AS label FROM earlier) o
			WHERE NOT EXISTS (SELECT FROM finding f WHERE f."check" = o."check"
					AND (f.object = o.object AND (f.about <> o.about) IS NOT true OR f.object IS NULL))
				AND (o."check" NOT IN ('autovacuum', 'unused_indexes', 'checkpoints') -- its counters may be new
					OR pg_postmaster_start_time() < (previous ->> 'time')::timestamptz
					AND ((SELECT since FROM haops_internal.checkpoint_counters()) -- the crash of a backend, too
						> (previous ->> 'time')::timestamptz) IS NOT true
					AND (pg_stat_get_db_stat_reset_time((SELECT oid FROM pg_database
						WHERE datname = current_database())) > (previous ->> 'time')::timestamptz) IS NOT true
					AND previous ->> 'leader' IN (SELECT member FROM part WHERE (p ->> 'leads')::boolean))
				AND NOT EXISTS (SELECT FROM pg_class c WHERE o."check" = 'unused_indexes' AND c.relkind IN ('i', 'I')
					AND format('%s.%I', c.relnamespace::regnamespace, c.relname) = o.object) -- it may be watched anew
				AND CASE o."check" WHEN 'unindexed_foreign_keys' THEN (o.object, coalesce(o.about, '')) NOT IN (
						SELECT format('%I.%I', schema, "table"), quote_ident("constraint") -- it may be small for now
						FROM haops.unindexed_foreign_keys)
					WHEN 'statistics_lost' THEN o.object NOT IN (SELECT oid::regclass::text FROM pg_class
						WHERE relkind = 'r' AND reltuples < 0) -- it is not sampled while somebody writes
					WHEN 'autovacuum' THEN o.object NOT IN (SELECT format('%I.%I', schema, "table")
						FROM haops.autovacuum_queue WHERE pid IS NOT NULL) -- that VACUUM may yet be canceled
					WHEN 'replication_lag' THEN o.object = 'this server' -- one that has left is no less behind
						OR o.object IN (SELECT haops_internal.format_message(haops_internal.msg('object.standby',
							standby))
							FROM haops.replication_lag) ELSE true END
				AND NOT EXISTS (SELECT FROM seen s WHERE o."check" = 'alerts' AND s.object = o.object)
				AND o."check" NOT IN ('checksum_failures', 'discarded') -- to forget them mends nothing
				AND o.object IS NOT NULL AND NOT EXISTS (SELECT FROM unchecked u WHERE coalesce(u.name,
					o."check") = o."check" OR u.section = 35 AND o."check" IN ('alerts', 'backups'))),
		'sections', (SELECT json_agg(s ORDER BY number) FROM (
			SELECT number, haops_internal.report_word(title, false) AS title,
				CASE WHEN getdatabaseencoding() IN ('UTF8', 'SQL_ASCII')
					THEN haops_internal.report_word(title, true) END AS title_zh,
				coalesce(json_agg(CASE WHEN each
				THEN ('{"member":' || to_json(member) || ',' || substr(line::text, 2))::json ELSE line END ORDER BY n,
					m)
				FILTER (WHERE line IS NOT NULL), '[]') AS rows
			FROM (SELECT * FROM section WHERE json_typeof(lines) = 'array' AND number <> 35) a
			LEFT JOIN LATERAL json_array_elements(lines) WITH ORDINALITY AS e (line, m) ON true GROUP BY 1, 2, 3) s),
		'not_checked', (SELECT coalesce(json_agg(u), '[]') FROM (SELECT member, name, message FROM unchecked UNION ALL
			SELECT DISTINCT NULL, "check", haops_internal.report_word('report.list_cut', zh)
			FROM (SELECT "check", object FROM finding UNION ALL SELECT "check", object FROM earlier) c
			WHERE object IS NULL AND previous ->> 'time' IS NOT NULL) u),
		'free', (SELECT json_object_agg(member, p -> 'free') FROM part))
$$;
COMMENT ON FUNCTION haops_internal.report_merge(json, json, boolean) IS 'the report as JSON';

-- ---- The document ----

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
		haops_internal.report_text(finding, html),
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
		(3, 'warning', '&#9650;', 'report.incomplete'), (4, 'ok', '&#9679;', 'report.ok')) AS v (n, level, mark, words)
	WHERE n = coalesce((SELECT min(n) FROM haops_internal.report_lights(report) WHERE n < 3 AND count > 0),
		3 + (report ->> 'complete')::boolean::int)
$$;
COMMENT ON FUNCTION haops_internal.report_verdict(json) IS 'the style, the symbol and the code of the headline';

CREATE FUNCTION haops_internal.report_head(report json, html boolean, zh boolean) RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
	SELECT format(CASE WHEN html THEN E'<div class="verdict"><span class="%1$s">%2$s</span><h1>%3$s</h1>'
			'<p>%4$s</p></div>\n'
			'<section class="panel lights">%5$s</section>\n' ELSE
			'**%3$s' || haops_internal.report_word('report.full_stop', zh) || E'** %4$s\n\n%5$s' END,
		level, mark, haops_internal.report_word(words, zh),
		haops_internal.report_text(concat_ws(CASE WHEN zh THEN '；' ELSE '; ' END, report ->> 'time',
			haops_internal.format_message(haops_internal.msg('report.period', report ->> 'from', report ->> 'to'), zh),
			haops_internal.report_word(CASE WHEN report #> '{databases,1}' IS NULL THEN 'database' ELSE 'databases' END,
				zh) || ' ' || coalesce((SELECT string_agg(d, ', ')
					FROM json_array_elements_text(report -> 'databases') d), report ->> 'database'),
			haops_internal.report_word('last report', zh) || ' ' || (report ->> 'last_report')), html),
		(SELECT string_agg(format(CASE WHEN html THEN '<span class="%s"><b>%s</b>%s</span>'
				WHEN zh THEN E'- %3$s %2$s 项\n' ELSE E'- %2$s %3$s\n' END,
			CASE WHEN n < 3 AND count > 0 THEN s ELSE 'soft' END, count, haops_internal.report_word(s, zh)), ''
				ORDER BY n)
			FROM haops_internal.report_lights(report)))
	FROM haops_internal.report_verdict(report)
$$;
COMMENT ON FUNCTION haops_internal.report_head(json, boolean, boolean) IS 'the verdict and the traffic lights';

CREATE FUNCTION haops_internal.report_write(parts json, previous json, format text, language text) RETURNS text
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET jit = off
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $$
DECLARE
	report pg_catalog.json := haops_internal.report_add_databases(parts,
		haops_internal.report_merge(parts, previous, language = 'zh' AND format <> 'json'),
		language = 'zh' AND format <> 'json');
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
		haops_internal.report_panel(haops_internal.report_word('report.findings', zh),
			haops_internal.report_findings(report -> 'findings', html, zh), html),
		string_agg(haops_internal.report_panel(s.title, haops_internal.report_table(s.lines, html, zh), html), ''
			ORDER BY s.n)) INTO body
	FROM (SELECT haops_internal.report_word('report.gone', zh), report -> 'gone', 0
			WHERE report ->> 'last_report' IS NOT NULL
		UNION ALL
		SELECT e ->> CASE WHEN zh THEN 'title_zh' ELSE 'title' END, e -> 'rows', (e ->> 'number')::integer
			- CASE WHEN report ->> 'from' IS NOT NULL AND (e ->> 'number')::integer BETWEEN 82 AND 100
				THEN 1000 ELSE 0 END -- the history of a period comes first
		FROM json_array_elements(nullif((report -> 'sections')::text, 'null')::json) e
		UNION ALL
		SELECT haops_internal.report_word('report.not_checked', zh), report -> 'not_checked', 1000) AS s (title, lines,
			n);
	RETURN CASE WHEN html THEN haops_internal.report_frame(title, body, zh) ELSE '# ' || title || E'\n\n' || body END
		|| E'\n<!-- pg_haops ' || replace(replace(replace(json_build_object('time', report -> 'time', 'free',
			report -> 'free', 'database', report -> 'database', 'leader', report -> 'leader',
			'unread_since', report -> 'unread_since',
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
		'findings', (SELECT json_agg(json_build_object('severity', f -> 'severity',
				'object', concat_ws(': ', f ->> 'database', coalesce(f ->> 'label', f ->> 'object')),
				'finding', f ->> 'finding'))
			FROM (SELECT json_array_elements(report -> 'findings') LIMIT 10) AS first (f)))
	FROM (SELECT language = 'zh') l (zh),
		haops_internal.report_add_databases(parts, haops_internal.report_merge(parts, previous, zh), zh) report,
		haops_internal.report_verdict(report) verdict
$$;
COMMENT ON FUNCTION haops_internal.report_brief(json, json,
	text) IS 'the verdict and the first findings, for a channel';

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

GRANT EXECUTE ON FUNCTION haops.report(text, text, text), haops_internal.report_sections(),
	haops_internal.report_rows(json, text), haops_internal.report_check_of(text),
	haops_internal.report_part(json), haops_internal.report_text(text, boolean), haops_internal.report_word(text,
		boolean),
	haops_internal.report_curve(json, boolean), haops_internal.report_cell(text, text, boolean),
	haops_internal.report_table(json, boolean, boolean), haops_internal.report_panel(text, text, boolean),
	haops_internal.report_merge(json, json, boolean), haops_internal.report_findings(json, boolean, boolean),
	haops_internal.report_frame(text, text, boolean), haops_internal.report_head(json, boolean, boolean),
	haops_internal.report_write(json, json, text, text), haops_internal.report_format(json, boolean),
	haops_internal.report_lights(json), haops_internal.report_verdict(json), haops_internal.report_alert(text, text),
	haops_internal.report_brief(json, json, text), haops_internal.report_object_sections(),
	haops_internal.report_object_checks()
	TO pg_monitor, haops_operator;
