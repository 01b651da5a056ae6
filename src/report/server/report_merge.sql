-- report_merge.sql: makes one report in JSON of the members' parts (report_parts.sql).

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
GRANT EXECUTE ON FUNCTION haops_internal.report_merge(json, json, boolean) TO pg_monitor, haops_operator;
