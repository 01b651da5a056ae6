-- report_parts.sql: what one server gives to the inspection report. Each figure is read from a view.
--
-- A section has the code of its title, and a query; a column of type jsonb is a message. `each`: every member is asked,
-- else the leader alone. Numbers and columns are keys of the JSON report, so they stay; the name of a column also says
-- how it is shown (report_figures.sql, report_tables.sql). The rows of section 35 become findings.
--
-- $1: time of the last report; $2: free bytes then; $3: the inspected database, NULL for all; $4 and $5: the period of
-- events and alerts, by default since a report has told them; $6: start of the period of the history; $7: the result of
-- report_statements(); $8: the start that was asked for, or NULL; $9: the sections that the last report has kept.
--
-- `previous` is what the last report has kept of itself, see report.sql. The program adds the object "request", with
-- "from" and "to"; "scope": "all" if other databases will be asked, and "objects" in those;
-- there also "statements", as the main database has chosen them. "only" names the one other database that is wanted.
--
-- A part has its texts in both languages, not codes: the database that merges the parts may have another version.

CREATE FUNCTION haops_internal.report_alert(id text, summary text) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_build_object('en', summary, 'zh', (
		SELECT haops_internal.with_statements(CASE haops_internal.with_statements(worst ->> 'summary', starts_at)
			WHEN $2 THEN worst ->> 'summary_zh' ELSE summary_zh END, starts_at)
		FROM haops_internal.alert WHERE alert_id = id))
$$;
COMMENT ON FUNCTION haops_internal.report_alert(text, text) IS 'the summary of an alert as a message';

CREATE FUNCTION haops_internal.report_sections(
	OUT number integer, OUT title text, OUT each boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql IMMUTABLE PARALLEL SAFE ROWS 35
SET search_path = pg_catalog, pg_temp
SET standard_conforming_strings = on
AS $sections$ VALUES
(10, 'section.members', false, $q$
	SELECT member, haops_internal.msg_cluster(role) AS role, haops_internal.msg_cluster(state) AS state,
		haops_internal.msg_cluster(sync) AS sync, address, state AS code FROM haops.cluster $q$),
(20, 'section.events', false, $q$
	SELECT * FROM haops_internal.report_events($4, $5) $q$),
(22, 'section.availability', false, $q$
	SELECT * FROM haops_internal.report_uptime($6, $5) $q$),
(30, 'section.alerts', false, $q$
	SELECT date_trunc('second', starts_at)::text AS "time", haops_internal.msg(severity) AS severity,
		haops_internal.report_alert(alert_id, summary) AS message, date_trunc('second', lasted)::text AS duration,
		rule, severity AS level
	FROM haops.alert_history WHERE coalesce(ended_at, now()) > $4 AND starts_at <= $5
		AND (NOT labels ? 'database' OR haops_internal.is_reported(labels ->> 'database')) ORDER BY starts_at DESC $q$),
(35, 'section.findings', false, $q$
	SELECT 'alerts' AS "check", severity, haops_internal.msg('object.alert', rule) AS object,
		haops_internal.report_alert(alert_id, summary) AS finding,
		CASE state WHEN 'resolving' THEN haops_internal.msg('why.alert_resolving')
			ELSE haops_internal.msg('why.alert_firing') END AS why,
		alert_id::text AS about, rule, coalesce(labels ->> 'database', current_database()) AS alert_database
	FROM haops.alerts WHERE fired_at IS NOT NULL
		AND (NOT labels ? 'database' OR haops_internal.is_reported(labels ->> 'database'))
	UNION ALL SELECT *, NULL, NULL, NULL FROM (
	SELECT 'alerts', 'warning', to_jsonb(text 'pg_haops.monitor'), haops_internal.msg('report.no_rules'),
		haops_internal.msg('why.no_alerts')
	WHERE current_setting('pg_haops.monitor', true) = 'off'
	UNION ALL
	SELECT 'discarded', 'warning', haops_internal.msg('object.member', member),
		haops_internal.msg_join(': ', date_trunc('second', "time"), message),
		haops_internal.msg('why.discarded')
	FROM haops_internal.report_event WHERE discarded_commits <> 0
		AND "time" > least($4, now() - interval '7 days')
	UNION ALL
	SELECT 'backups', f.*, haops_internal.msg('why.backups') FROM (
		SELECT 'critical', haops_internal.msg('backups'),
			haops_internal.msg_join(': ', haops_internal.msg('report.last_backup', haops_internal.msg(state)),
				haops_internal.msg_cluster(reason))
		FROM (SELECT * FROM haops.backups WHERE state NOT IN ('copying', 'waiting', 'checking') LIMIT 1) b
		WHERE state IN ('failed', 'damaged')
		UNION ALL
		SELECT 'critical', haops_internal.msg('object.drill', haops_internal.msg(kind)),
			haops_internal.msg_join(': ', haops_internal.msg('report.drill_failed'), haops_internal.msg_cluster(reason))
		FROM (SELECT DISTINCT ON (kind) * FROM haops.drills WHERE verdict IN ('passed', 'failed')
			ORDER BY kind, started DESC) d WHERE verdict = 'failed'
		UNION ALL
		SELECT 'warning', haops_internal.msg('backups'), haops_internal.msg('report.no_backups')
		WHERE current_setting('archive_mode') = 'off' AND NOT EXISTS (SELECT FROM haops.backup_server)) f) AS rest $q$),
(40, 'section.replication', false, $q$
	SELECT standby AS member, haops_internal.msg(state) AS state, pg_size_pretty(lag_bytes) AS lag,
		date_trunc('milliseconds', lag)::text AS duration
	FROM haops.replication_lag $q$),
(50, 'section.slots', true, $q$
	SELECT slot AS name, haops_internal.msg(kind) AS kind, haops_internal.msg(state) AS state,
		pg_size_pretty(retained_bytes) AS size FROM haops.replication_slots
	ORDER BY retained_bytes DESC NULLS LAST $q$),
(60, 'section.commits', false, $q$
	SELECT date_trunc('minute', min(taken_at))::text AS "time", round(avg(rate), 1) AS curve
	FROM (SELECT taken_at, rate, ntile(200) OVER (ORDER BY taken_at) AS step FROM (
		SELECT since AS taken_at, sum(commits / nullif(extract(epoch FROM over), 0)) AS rate
		FROM haops_internal.commit_history($6, $5, '1 s')
		WHERE database = $3 OR $3 IS NULL GROUP BY 1) r WHERE rate >= 0) s
	GROUP BY step ORDER BY step $q$),
(62, 'section.load', false, $q$
	SELECT * FROM haops_internal.report_load($6, $5, $8 IS NULL) $q$),
(64, 'section.comparison', false, $q$
	SELECT t.* FROM json_to_recordset(haops_internal.report_periods($6, $5, $3,
			jsonb_path_query_first($9::jsonb, '$[*] ? (@.number == 64).rows[0]')))
		AS t (since text, until text, recorded_ms numeric, transactions numeric, load numeric, statement_ms numeric,
			errors numeric, deadlocks numeric, waited_ms numeric, connections numeric, growth_bytes numeric) $q$),
(70, 'section.connections', true, $q$
	SELECT used, "limit", active, idle, idle_in_transaction, percent / 100 AS share
	FROM haops.connections WHERE scope = 'server' $q$),
(72, 'section.applications', false, $q$
	SELECT application, "user", database, member, peak, mean, active, idle_in_transaction
	FROM haops.connection_history($6, $5) ORDER BY peak DESC, mean DESC LIMIT 10 $q$),
(80, 'section.blockers', true, $q$
	SELECT pid, application, blocked, date_trunc('second', longest_wait)::text AS duration,
		haops_internal.report_statement(haops_internal.without_values(query, state = 'idle in transaction'))
			AS statement
	FROM haops.blockers WHERE haops_internal.is_reported(database) $q$),
(82, 'section.gaps', false, $q$
	SELECT member, date_trunc('second', since)::text AS "time", date_trunc('second', until - since)::text AS duration,
		haops_internal.msg('gap.' || replace(missing, ' ', '_')) AS kind,
		CASE WHEN missing = 'everything' AND since > began AND until < least($5, statement_timestamp())
			THEN 'warning' END AS level
	FROM coalesce($8, (SELECT greatest(min(since), $6) FROM haops_internal.history_of('load', $6, $5)
			HAVING count(*) > 0)) AS began,
		haops.history_gaps(began, $5)
	WHERE $8 IS NOT NULL OR until - since >= '2 s' ORDER BY until - since DESC LIMIT 10 $q$),
(84, 'section.waits', false, $q$
	SELECT concat_ws(': ', wait_event_type, nullif(wait_event, wait_event_type)) AS wait_event,
		round(seconds::numeric) AS seconds, share_percent / 100 AS share
	FROM haops.session_history($6, $5, 'wait_event') ORDER BY share_percent DESC LIMIT 10 $q$),
(86, 'section.lock_history', false, $q$
	SELECT date_trunc('second', min(started_at))::text AS "time", date_trunc('second', max(lasted))::text AS duration,
		min(database::text) AS database, left(string_agg(DISTINCT target, ', '), 300) AS object,
		min(blocker_application) AS application, sum(waits) AS waits,
		round(1000 * extract(epoch FROM sum(waits_total))) AS waited_ms,
		haops_internal.report_statement(min(blocker_query)) AS statement
	FROM haops.lock_history($6, $5) GROUP BY member, blocking_id ORDER BY sum(waits_total) DESC LIMIT 10 $q$),
(88, 'section.errors', false, $q$
	SELECT * FROM haops_internal.report_errors($6, $5) $q$),
(90, 'section.statements', false, $q$
	SELECT * FROM json_to_recordset($7 -> 'listed')
		AS (statement text, database text, calls bigint, mean_ms numeric, total_ms numeric, share float8, queryid text,
			no_plan jsonb, "user" text) $q$),
(91, 'section.slowdowns', false, $q$
	SELECT date_trunc('second', since)::text AS "time", database, jsonb_build_object(
			'en', haops_internal.with_statements(
				upper(left(what, 1)) || substr(what, 2) || '. ' || coalesce(cause, ''), since),
			'zh', haops_internal.with_statements(what_zh || '。' || coalesce(cause_zh, ''), since)) AS message,
		haops_internal.remedy_in(database, remedy) AS fix, nullif(queryid, 0)::text AS queryid
	FROM haops_internal.slowdowns($6, $5) WHERE haops_internal.is_reported(database) ORDER BY added_s DESC LIMIT 5 $q$),
(92, 'section.slower', false, $q$
	SELECT * FROM haops_internal.report_slower($6, $5) $q$),
(93, 'section.plan_changes', false, $q$
	SELECT * FROM haops_internal.report_plan_changes($6, $5) $q$),
(94, 'section.writers', false, $q$
	SELECT haops_internal.report_statement(query) AS statement, database, calls, wal_bytes, temporary_bytes,
		nullif(queryid, 0)::text AS queryid
	FROM (SELECT database, queryid, max(query) AS query, sum(calls) AS calls, sum(wal_bytes) AS wal_bytes,
			sum(temp_blocks) * current_setting('block_size')::integer AS temporary_bytes,
			row_number() OVER (ORDER BY sum(wal_bytes) DESC) AS by_wal,
			row_number() OVER (ORDER BY sum(temp_blocks) DESC) AS by_temporary
		FROM haops.statement_activity($6, $5)
		WHERE toplevel AND "user" !~ '^haops_(alerts|worker|replicator|backup)$' GROUP BY 1, 2) s
	WHERE by_wal <= 5 AND wal_bytes >= 2 ^ 20 OR by_temporary <= 5 AND temporary_bytes > 0
	ORDER BY wal_bytes + temporary_bytes DESC $q$),
(95, 'section.index_advice', false, $q$
	SELECT (array_agg(s.statement ORDER BY s.place))[1] AS statement, f.object,
		coalesce(to_jsonb(f.statement), haops_internal.msg_cluster(f.advice)) AS fix,
		(array_agg(s.queryid::text ORDER BY s.place))[1] AS queryid
	FROM haops_internal.report_planned($7) s, haops.explain_findings(s.queryid) f
	WHERE f.finding = 'missing index' AND s."user" IN (f."user", quote_ident(f."user"))
	GROUP BY 2, 3 ORDER BY min(s.place) $q$),
(100, 'section.plans', false, $q$
	SELECT s.statement,
		coalesce(no_plan, to_jsonb(left(haops_internal.plan_without_values(e.plan), 4000))) AS plan,
		s.queryid::text, no_plan
	FROM haops_internal.report_planned($7) s
	LEFT JOIN LATERAL (SELECT x.plan, coalesce( -- another role may have another plan, and another text
				CASE WHEN x.query IS NOT NULL THEN haops_internal.report_no_plan(x.query) END,
				CASE WHEN x.plan IS NULL THEN haops_internal.msg_cluster(
						left(regexp_replace(x.note, '(: |value )".*', chr(92) || '1...'), 4000))
					WHEN x.plan ~ '(?n)^ *(CTE |Conflict Arbiter).*["'']' -- names that are not quoted
						THEN haops_internal.msg('plan.odd_names') END) AS obstacle
			FROM haops.explain(s.queryid) x
			WHERE s."user" IN (x."user", quote_ident(x."user")) AND x.database = current_database()
			ORDER BY 2 NULLS FIRST LIMIT 1) e ON true,
		coalesce(e.obstacle, CASE WHEN e.plan IS NULL THEN haops_internal.msg('plan.no_text') END) AS no_plan
	ORDER BY s.place $q$),
(110, 'section.disks', true, $q$
	SELECT DISTINCT ON (d.filesystem) d.path, pg_size_pretty(d.total_bytes) AS size,
		pg_size_pretty(d.free_bytes) AS free,
		d.used_percent || ' %' AS used, CASE WHEN g.bytes > 0 AND now() - $1 >= '1 h'
			THEN round(d.free_bytes / g.bytes * extract(epoch FROM now() - $1) / 86400) END AS full_in_days,
		d.used_percent / 100 AS share
	FROM haops.disk_space d, LATERAL (SELECT ($2 ->> d.path)::numeric - d.free_bytes) g (bytes)
	ORDER BY d.filesystem, length(d.path) $q$),
(118, 'section.growth', false, $q$
	SELECT database, format('%I.%I', schema, "table") AS name, growth_bytes, bytes_before, bytes
	FROM haops.table_growth($6, $5) WHERE growth_bytes > 0 ORDER BY growth_bytes DESC LIMIT 10 $q$),
(120, 'section.tables', false, $q$
	SELECT format('%I.%I', n.nspname, t.relname) AS name, sum(rows_estimated) AS rows,
		pg_size_pretty(sum(total_bytes)) AS size, sum(total_bytes) / nullif(sum(sum(total_bytes)) OVER (), 0) AS share
	FROM haops.table_stats s JOIN pg_class t ON t.oid = coalesce(pg_partition_root(s.relation), s.relation)
	JOIN pg_namespace n ON n.oid = t.relnamespace
	GROUP BY n.nspname, t.relname ORDER BY sum(total_bytes) DESC NULLS LAST LIMIT 10 $q$),
(130, 'section.bloat', false, $q$
	SELECT haops_internal.msg_join(' ', format('%I.%I', schema, "table"),
			CASE WHEN part = 'toast' THEN to_jsonb(text '(TOAST)')
			WHEN relation IN (SELECT partrelid FROM pg_partitioned_table)
				THEN haops_internal.msg('report.all_partitions') END) AS name,
		pg_size_pretty(bytes) AS size,
		pg_size_pretty(reclaimable_bytes) AS reclaimable, haops_internal.msg(coalesce(verdict, method)) AS state,
		reclaimable_percent / 100 AS share
	FROM (SELECT * FROM haops_internal.bloat_by_part
		WHERE verdict IN ('bloated', 'uncertain') AND schema <> 'pg_catalog' -- CREATE EXTENSION bloats it a little
			OR (verdict IN ('bloated', 'uncertain')) IS NOT false AND bytes > haops_internal.size_floor('bloat')
		ORDER BY reclaimable_bytes DESC NULLS LAST LIMIT 10) AS b
	WHERE CASE verdict WHEN 'bloated' THEN NOT haops_internal.is_measured_sound(relation, part) ELSE true END $q$),
(140, 'section.indexes', false, $q$
	SELECT format('%I.%I', schema, index) AS name, pg_size_pretty(bytes) AS size,
		haops_internal.msg_join('; ', why, haops_internal.msg_list(warnings)) AS message FROM (
		SELECT schema, index, bytes, why, warnings FROM haops_internal.redundant_indexes WHERE verdict = 'redundant'
		UNION ALL SELECT schema, index, bytes, why, warnings FROM haops_internal.unused_indexes WHERE verdict = 'unused'
			AND index_relation NOT IN (SELECT index_relation FROM haops.redundant_indexes
				WHERE verdict = 'redundant')) i
	WHERE NOT pg_is_in_recovery() -- its catalog may be old
	ORDER BY bytes DESC NULLS LAST LIMIT 10 $q$),
(150, 'section.vacuum', false, $q$
	SELECT format('%I.%I', schema, "table") AS name, dead_rows, date_trunc('second', last_vacuum)::text AS last_vacuum
	FROM haops.autovacuum_queue WHERE due <> '{}' AND dead_rows > 1000 ORDER BY dead_rows DESC LIMIT 10 $q$),
(160, 'section.wraparound', false, $q$
	SELECT database AS name, xid_age AS age, xid_percent || ' %' AS used, xid_percent / 100 AS share
	FROM haops.wraparound WHERE haops_internal.is_reported(database) LIMIT 10 $q$),
(170, 'section.wal', false, $q$
	SELECT haops_internal.msg(a.state) AS archive, a.ready_files AS waiting, CASE WHEN c.restartpoints IS NOT NULL
		OR pg_last_wal_receive_lsn() IS NULL THEN c.timed + c.requested END AS checkpoints,
		CASE WHEN c.by_wal_percent > 0 THEN '<= ' ELSE '' END || c.by_wal_percent || ' %' AS early
	FROM haops.wal_archiving a, haops.checkpoints c $q$),
(180, 'section.backups', false, $q$
	SELECT date_trunc('second', started)::text AS "time", haops_internal.msg(kind) AS kind,
		haops_internal.msg(state) AS state, pg_size_pretty(size_bytes) AS size,
		date_trunc('second',
		duration)::text AS duration, state AS code
	FROM haops.backups LIMIT 10 $q$),
(190, 'section.drills', false, $q$
	SELECT date_trunc('second', started)::text AS "time", haops_internal.msg(kind) AS kind,
		haops_internal.msg(verdict) AS state,
		date_trunc('milliseconds', coalesce(outage, duration))::text AS duration,
		haops_internal.msg_cluster(reason) AS message
	FROM haops.drills ORDER BY started DESC LIMIT 10 $q$),
(200, 'section.settings', false, $q$
	SELECT name || coalesce(' (' || unit || ')', '') AS name,
		(SELECT jsonb_object_agg(key, haops_internal.without_secret(name, value))::text
		FROM jsonb_each_text("values")) AS message FROM haops.settings_drift ORDER BY name $q$)
$sections$;
COMMENT ON FUNCTION haops_internal.report_sections() IS 'the sections of the report';

CREATE FUNCTION haops_internal.report_object_sections() RETURNS integer[]
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
RETURN '{95, 100, 120, 130, 140, 150}'::integer[];
COMMENT ON FUNCTION haops_internal.report_object_sections() IS
	'the sections that each database provides about its own objects';

CREATE FUNCTION haops_internal.report_object_checks(OUT "check" text, OUT sees_server boolean) RETURNS SETOF record
LANGUAGE sql IMMUTABLE PARALLEL SAFE ROWS 20
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT unnest('{unlogged_tables, old_tables, sequences, autovacuum, statistics_lost, table_bloat, index_bloat,
		invalid_indexes, redundant_indexes, unused_indexes, unindexed_foreign_keys, constraints_not_valid,
		no_primary_key, disabled_triggers, repack_leftovers, extensions_outdated, open_schemas,
		definer_functions}'::text[]), false
	UNION ALL VALUES ('collation_versions', true), ('subscriptions', true)
$$;
COMMENT ON FUNCTION haops_internal.report_object_checks() IS
'the checks that run in each database; sees_server: some of its findings are the same in all';

CREATE FUNCTION haops_internal.report_check_of(rule text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT t."check" FROM haops_internal.rule_traits() t
	WHERE t.rule = $1
$$;
COMMENT ON FUNCTION haops_internal.report_check_of(text) IS
'the check that covers the same problem as an alert rule; its findings are not counted again as alerts';

CREATE FUNCTION haops_internal.report_format(lines json, zh boolean) RETURNS json
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(json_agg((SELECT json_object_agg(k, CASE WHEN json_typeof(v) IN ('array', 'object')
			THEN to_json(haops_internal.format_message(v::jsonb, zh)) ELSE v END ORDER BY m)
		FROM json_each(line) WITH ORDINALITY AS c (k, v, m)) ORDER BY n), '[]')
	FROM json_array_elements(lines) WITH ORDINALITY AS e (line, n)
$$;
COMMENT ON FUNCTION haops_internal.report_format(json, boolean) IS 'the rows, with text in place of messages';

-- The rows are kept as text, because jsonb forgets the order of the columns.
CREATE FUNCTION haops_internal.report_section(number integer, lines json, obstacle jsonb) RETURNS jsonb
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_object_agg(number || suffix, haops_internal.readable(coalesce(
		to_json(haops_internal.format_message(obstacle, zh)), haops_internal.report_format(lines, zh))::text))
	FROM (VALUES ('', false), ('_zh', true)) AS l (suffix, zh)
$$;
COMMENT ON FUNCTION haops_internal.report_section(integer, json, jsonb) IS
'the rows of a section in both languages, or why there are none';

CREATE FUNCTION haops_internal.report_object_queries(statements json, OUT number integer, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL SAFE ROWS 6
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT number, query FROM haops_internal.report_sections()
	WHERE number = ANY (haops_internal.report_object_sections()) AND NOT pg_is_in_recovery()
		AND (number NOT IN (95, 100) OR EXISTS (SELECT FROM haops_internal.report_planned(statements)))
$$;
COMMENT ON FUNCTION haops_internal.report_object_queries(json) IS
	'the queries of the sections that another database must provide';

CREATE FUNCTION haops_internal.report_object_results(statements json,
	OUT number integer, OUT lines text, OUT error text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE ROWS 6
SET search_path = pg_catalog, pg_temp
SET max_parallel_workers_per_gather = 0
AS 'MODULE_PATHNAME', 'ha_api_report_object_results';
COMMENT ON FUNCTION haops_internal.report_object_results(json) IS 'the rows of those sections as JSON, or their errors';

CREATE FUNCTION haops_internal.report_object_rows(statements json) RETURNS jsonb
LANGUAGE sql VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(jsonb_object_agg(key, value), '{}')
	FROM haops_internal.report_object_results(coalesce(statements, '{}')),
		jsonb_each(haops_internal.report_section(number, lines::json, CASE
			WHEN pg_has_role('pg_read_all_stats', 'USAGE') THEN haops_internal.msg_cluster(error)
			ELSE haops_internal.msg('report.no_privilege') END))
$$;
COMMENT ON FUNCTION haops_internal.report_object_rows(json) IS
'the sections that this database provides for the report of another database';

GRANT EXECUTE ON FUNCTION haops_internal.report_section(integer, json, jsonb),
	haops_internal.report_object_queries(json), haops_internal.report_object_results(json),
	haops_internal.report_object_rows(json) TO pg_monitor, haops_operator;

-- The caller has a SET clause for the setting, which ends the limit. See runtime/server/report_scope.h.
CREATE FUNCTION haops_internal.report_limit_to(previous json, of_database text) RETURNS text
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT nullif(set_config('haops_report.database', CASE previous #>> '{request,scope}'
		WHEN 'all' THEN coalesce(previous #>> '{request,only}', '') ELSE of_database END, true), '')
$$;
COMMENT ON FUNCTION haops_internal.report_limit_to(json, text) IS
'leaves other databases out from now on, if the report is on one; returns its name';
GRANT EXECUTE ON FUNCTION haops_internal.report_limit_to(json, text) TO pg_monitor, haops_operator;

-- A section that fails says why. Alerts, backups and drills are kept in pg_haops.database: that gives them to the
-- report of another one.
CREATE FUNCTION haops_internal.report_rows(previous json, of_database text) RETURNS jsonb
LANGUAGE plpgsql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET intervalstyle = 'postgres'
SET datestyle = 'ISO'
SET quote_all_identifiers = off
SET jit = off
SET max_parallel_workers_per_gather = 0
SET lock_timeout = '1s'
SET haops_report.database = ''
AS $$
DECLARE
	own pg_catalog.text := (SELECT m.member FROM haops_internal.data_members() m WHERE m.this_server);
	home pg_catalog.text := coalesce(current_setting('pg_haops.database', true), current_database());
	kept constant integer[] := '{30,35,180,190}';
	of_history constant integer[] := '{60,62,64,72,82,84,86,88,91,92,93,94,118}';
	of_statement_history constant integer[] := '{92,93,94}';
	of_statements constant integer[] := '{90,95,100}';
	scope pg_catalog.text := coalesce(previous #>> '{request,scope}', 'one');
	period_from pg_catalog.timestamptz := previous #>> '{request,from}';
	period_to pg_catalog.timestamptz := coalesce((previous #>> '{request,to}')::timestamptz, clock_timestamp());
	history_from pg_catalog.timestamptz := coalesce(period_from, now() - interval '7 days');
	only_database pg_catalog.text := haops_internal.report_limit_to(previous, of_database);
	statements pg_catalog.json;
	section pg_catalog.record;
	found_rows pg_catalog.json;
	obstacle pg_catalog.jsonb;
	sections pg_catalog.jsonb := '{}';
BEGIN
	FOR section IN SELECT * FROM haops_internal.report_sections() s WHERE (s.each OR NOT pg_is_in_recovery())
		AND (of_database = current_database() OR s.number = ANY (kept))
	LOOP
		obstacle := NULL;
		BEGIN
			IF section.number = ANY (kept) AND home <> current_database() THEN
				obstacle := haops_internal.msg('report.other_database', home);
			ELSIF NOT pg_has_role('pg_read_all_stats', 'USAGE') THEN
				obstacle := haops_internal.msg('report.no_privilege');
			ELSIF section.query ~ 'settings_drift' AND EXISTS (TABLE haops_internal.settings_not_compared)
				AND NOT EXISTS (TABLE haops.settings_drift) THEN
				obstacle := (TABLE haops_internal.settings_not_compared LIMIT 1);
			ELSIF section.number = ANY (of_history)
				AND NOT EXISTS (SELECT FROM pg_settings WHERE name = 'pg_haops.state_directory') THEN
				obstacle := haops_internal.msg('report.no_history');
			ELSIF section.number = ANY (of_statement_history)
				AND NOT EXISTS (SELECT FROM pg_settings WHERE name = 'pg_stat_statements.max') THEN
				obstacle := haops_internal.msg('report.statements_not_loaded');
			ELSIF section.number = ANY (of_statements) THEN
				statements := coalesce(statements,
					haops_internal.report_statements(history_from, period_to, period_from IS NULL));
				obstacle := haops_internal.report_statements_obstacle(statements, period_from IS NULL);
			END IF;
			IF obstacle IS NULL THEN
				EXECUTE format('SELECT coalesce(json_agg(r), ''[]'') FROM (SELECT * FROM (%s) q LIMIT 200) r',
					section.query)
				INTO found_rows USING coalesce((previous ->> 'time')::timestamptz, now() - interval '7 days'),
					previous -> 'free' -> own, only_database,
					coalesce(period_from, coalesce(previous ->> 'unread_since', previous ->> 'time')::timestamptz,
						history_from), period_to, history_from, statements, period_from, previous -> 'sections';
			END IF;
		EXCEPTION WHEN OTHERS THEN
			obstacle := haops_internal.msg_cluster(left(SQLERRM, 300));
		END;
		sections := sections || haops_internal.report_section(section.number, found_rows, obstacle);
	END LOOP;
	RETURN sections || jsonb_strip_nulls(jsonb_build_object('statements',
		CASE scope WHEN 'all' THEN haops_internal.readable(statements::text) END));
END
$$;
COMMENT ON FUNCTION haops_internal.report_rows(json, text) IS 'the sections that this database provides for a report';

-- The owner of a database without the extension may have a schema haops. Then this transaction fails at once.
CREATE FUNCTION haops_internal.with_extension(fix text) RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT CASE WHEN starts_with(fix, 'SELECT * FROM haops.')
		AND NOT EXISTS (SELECT FROM pg_extension WHERE extname = 'pg_haops')
		THEN 'BEGIN; CREATE EXTENSION pg_haops; ' || fix || '; ROLLBACK' ELSE fix END
$$;
COMMENT ON FUNCTION haops_internal.with_extension(text) IS 'the statement, so that it also works without the extension';
GRANT EXECUTE ON FUNCTION haops_internal.with_extension(text) TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.report_part(previous json) RETURNS json
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
SET intervalstyle = 'postgres'
SET datestyle = 'ISO'
SET quote_all_identifiers = off
SET jit = off
SET lock_timeout = '1s'
SET haops_report.database = ''
AS $$
	SELECT json_build_object('member', (SELECT m.member FROM haops_internal.data_members() m WHERE m.this_server),
		'leads', NOT pg_is_in_recovery(), 'sections', r.sections,
		'free', (SELECT json_object_agg(d.path, d.free_bytes) FROM haops.disk_space d),
		'findings', (SELECT haops_internal.readable(coalesce(json_agg(i), '[]')::text)::json FROM (
			SELECT "check", severity, object, concat_ws('; ', finding, haops_internal.format_message(hints)) AS finding,
				why, CASE WHEN whole THEN haops_internal.with_extension(fix) END AS fix,
				undo, messages ->> 'about' AS about,
				CASE WHEN object IS NULL THEN findings END AS more,
				CASE WHEN octet_length((messages - '{fix,undo}'::text[])::text) < 8000 -- only the English text is cut
				THEN haops_internal.report_format(json_build_array(json_build_object('object', messages -> 'object',
					'finding', haops_internal.msg_join('; ', CASE messages #>> '{finding, 0}'
						WHEN 'check.failed' THEN haops_internal.msg('check.failed',
							haops_internal.msg_cluster(messages #>> '{finding, 1}'))
						ELSE messages -> 'finding' END, hints),
					'why', haops_internal.msg('why.' || "check"))), true) -> 0 END AS chinese
			FROM haops_internal.inspect_findings('20 s', '3 min', 20, ARRAY(
					SELECT "check" FROM haops_internal.report_object_checks()
					WHERE previous #>> '{request,scope}' = 'objects')),
				haops_internal.msg_join('; ', hint, CASE WHEN finding ~ '(?<!pg_)haops(_brief)?[.][a-z]'
					AND NOT EXISTS (SELECT FROM pg_extension WHERE extname = 'pg_haops')
					THEN haops_internal.msg('report.view_missing') END) AS hints,
				LATERAL (SELECT concat(fix, undo)) AS b (statements),
				LATERAL (SELECT haops_internal.from_utf8(convert_to(haops_internal.readable(statements),
					CASE getdatabaseencoding() WHEN 'SQL_ASCII' THEN 'SQL_ASCII' ELSE 'UTF8' END)) = statements)
					AS w (whole) -- with a question mark for a byte it would name something else
			WHERE (messages #>> '{finding, 0}' IN ('check.primary_only', 'check.standby_only')) IS NOT true
			UNION ALL
			SELECT 'disk_growth', 'warning', path, haops_internal.format_message(finding),
				haops_internal.format_message(why), NULL, NULL, NULL, NULL,
				haops_internal.report_format(json_build_array(json_build_object('finding', finding, 'why', why)),
					true) -> 0
			FROM haops_internal.msg('why.disk_space') AS why, (
				SELECT d ->> 'path', haops_internal.msg('disk.full_in', d ->> 'full_in_days')
				FROM jsonb_path_query((r.sections ->> '110')::jsonb, '$[*] ? (@.full_in_days <= 14)') d
				UNION ALL
				SELECT DISTINCT o.object, haops_internal.msg('disk.was_filling')
				FROM json_to_recordset(previous -> 'findings') AS o ("check" text, object text, members text)
				WHERE (SELECT m.member = ANY (string_to_array(o.members, ', ')) FROM haops_internal.data_members() m
						WHERE m.this_server) IS NOT false
					AND o."check" = 'disk_growth' AND now() - (previous ->> 'time')::timestamptz < '1 h'
					AND o.object IN (SELECT path FROM haops.disk_space)) AS g (path, finding)) i))
	FROM (SELECT CASE previous #>> '{request,scope}'
		WHEN 'objects' THEN haops_internal.report_object_rows(previous #> '{request,statements}')
		ELSE haops_internal.report_rows(previous, current_database()) END,
		haops_internal.report_limit_to(previous, current_database())) AS r (sections)
$$;
COMMENT ON FUNCTION haops_internal.report_part(json) IS 'the figures and findings of this server';

GRANT EXECUTE ON FUNCTION haops_internal.report_alert(text, text), haops_internal.report_sections(),
	haops_internal.report_object_sections(), haops_internal.report_object_checks(),
	haops_internal.report_check_of(text), haops_internal.report_format(json, boolean),
	haops_internal.report_rows(json, text), haops_internal.report_part(json) TO pg_monitor, haops_operator;
