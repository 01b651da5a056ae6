-- report_history.sql: the rows of the sections that say what happened in a period; see report_parts.sql.

-- ---- Events ----

CREATE VIEW haops_internal.report_event AS
	SELECT "time", member, e.kind, e.severity, e.code, e.discarded_commits,
		pg_catalog.jsonb_build_object('en', e.message, 'zh', zh.message) AS message, e.term, e.about
	FROM haops_internal.localized_events('en') WITH ORDINALITY AS e
	LEFT JOIN haops_internal.localized_events('zh') WITH ORDINALITY AS zh USING (ordinality, "time", member)
	ORDER BY ordinality DESC;
COMMENT ON VIEW haops_internal.report_event IS 'haops.events, with messages in place of text';
GRANT SELECT ON haops_internal.report_event TO pg_monitor, haops_operator;

-- When all members stop together, none is left to record an event. The time without any sample is then the only trace.
-- It counts if the cluster began to take writes at its end, and not if the monitor was only turned off.
CREATE FUNCTION haops_internal.report_standstill(last_written timestamptz, opened timestamptz) RETURNS timestamptz
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT min(greatest(lower(silence), last_written))
	FROM (SELECT range_agg(tstzrange(to_timestamp(id / 1000.0), to_timestamp(greatest(id, value[10]) / 1000.0)))
			FROM haops_internal.history_of('load',
				greatest(last_written, opened - interval '7 days') - interval '1 min',
				opened + interval '1 min', 0, 1)) AS s (sampled),
		unnest(multirange(tstzrange(lower(sampled), greatest(opened, upper(sampled)))) - sampled) AS silence
	WHERE upper(silence) - lower(silence) > '2 s' AND lower(silence) < opened AND upper(silence) > last_written
		AND upper(silence) BETWEEN opened - interval '10 min' AND opened + interval '1 min'
$$;
COMMENT ON FUNCTION haops_internal.report_standstill IS
'when all members stopped before this opening; NULL: they did not';

-- An outage counts from the last word that the old leader is gone, because an earlier one may come from a standby that
-- was cut off while the leader worked. The period selects every outage that overlaps it. Only events that did harm have
-- a level.
CREATE FUNCTION haops_internal.report_harms("from" timestamptz, "to" timestamptz, OUT "time" timestamptz,
	OUT member text, OUT message jsonb, OUT outage tstzrange, OUT code text, OUT level text, OUT is_estimate boolean)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 20
SET search_path = pg_catalog, pg_temp
AS $$
	WITH event AS MATERIALIZED (TABLE haops_internal.report_event),
	told AS (
		SELECT *, lag(kind) OVER w AS kind_before, lag(member) OVER w AS member_before,
			(SELECT max(e."time") FROM event e
				WHERE e."time" < event."time" AND (e.kind = 'open' OR e.code = 'unfenced')) AS written_at
		FROM event
		WHERE kind IN ('open', 'switchover', 'switchover-aborted', 'member', 'readiness')
			OR code IN ('paused', 'resumed', 'config_readable', 'config_fit',
				'settings_in_force', 'unstuck', 'archived', 'health_back')
			OR severity = 'critical' OR severity = 'warning' AND kind IN ('server', 'hook')
		WINDOW w AS (PARTITION BY kind ~ '^(open|switchover)' ORDER BY "time"))
	SELECT t."time", member,
		CASE WHEN kind = 'hook' THEN haops_internal.msg('report.hook_failed') -- its output may have a secret
			WHEN what = 'switchover' THEN haops_internal.msg('report.switchover', message)
			WHEN what = 'failover' THEN haops_internal.msg('report.failover', message)
			WHEN what = 'standstill' THEN haops_internal.msg('report.standstill', message) ELSE message END,
		outage, what,
		CASE WHEN what IN ('failover', 'standstill') OR severity = 'critical' THEN 'critical'
			WHEN what IN ('reopened', 'crashed') OR discarded_commits <> 0 THEN 'warning' END,
		what = 'standstill'
	FROM told t
	LEFT JOIN LATERAL (SELECT e."time", CASE e.code WHEN 'fenced' THEN e.member ELSE e.about END AS leader FROM event e
		WHERE t.kind = 'open' AND e.code IN ('leader_lost', 'resigned', 'fenced') AND e.term < t.term
			AND e."time" <@ tstzrange(t.written_at, t."time", '[]') ORDER BY e."time" DESC LIMIT 1) lost ON true,
		LATERAL (SELECT haops_internal.report_standstill(CASE WHEN kind = 'open' AND t."time" > $1
			AND kind_before <> 'switchover' THEN written_at END, t."time") OFFSET 0) AS s (stopped_at),
		coalesce(CASE WHEN kind <> 'open' THEN NULL WHEN kind_before = 'switchover' THEN 'switchover'
			WHEN stopped_at IS NOT NULL THEN 'standstill'
			WHEN coalesce(member_before, lost.leader) <> member THEN 'failover'
			WHEN lost."time" IS NOT NULL THEN 'reopened' END, code) AS what,
		LATERAL (SELECT CASE WHEN what = 'fenced' THEN tstzrange(t."time", (SELECT min(e."time") FROM event e
				WHERE e."time" > t."time" AND (e.code = 'unfenced' OR e.kind = 'open')))
			WHEN least(lost."time", stopped_at) IS NOT NULL
				THEN tstzrange(least(lost."time", stopped_at), t."time") END) AS o (outage)
	WHERE t."time" > $1 AND t."time" <= $2 OR outage && tstzrange($1, greatest($1, $2))
$$;
COMMENT ON FUNCTION haops_internal.report_harms IS 'the leader changes and failures of a period, with their outages';

CREATE FUNCTION haops_internal.report_events("from" timestamptz, "to" timestamptz, OUT "time" text, OUT member text,
	OUT message jsonb, OUT outage_ms numeric, OUT code text, OUT level text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 20
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT date_trunc('second', "time")::text, member, message,
		round(1000 * extract(epoch FROM upper(outage) - lower(outage))), code, level
	FROM haops_internal.report_harms($1, $2)
	UNION ALL		-- HA_EVENTS_KEPT
	SELECT date_trunc('second', min("time"))::text, NULL, haops_internal.msg('report.events_dropped'), NULL, NULL, NULL
	FROM haops_internal.report_event HAVING count(*) >= 256 AND min("time") > $1
	ORDER BY 1 DESC
$$;
COMMENT ON FUNCTION haops_internal.report_events IS 'the leader changes and failures of a period, the newest first';

-- Nothing is known of the time before the first leader, or before the oldest event that is kept. The outages of a
-- fenced leader and of the failover that follows overlap.
CREATE FUNCTION haops_internal.report_uptime("from" timestamptz, "to" timestamptz, OUT since text,
	OUT is_partial boolean, OUT period_ms numeric, OUT stopped_ms numeric, OUT is_estimate boolean,
	OUT is_bound boolean)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 1
SET search_path = pg_catalog, pg_temp
AS $$
	WITH known AS (
		SELECT tstzrange(first, least($2, clock_timestamp())) AS period
		FROM (SELECT greatest($1, CASE WHEN count(*) < 256 THEN min("time") FILTER (WHERE kind = 'open') END,
				min("time"))
			FROM haops_internal.report_event HAVING count(*) > 0) AS e (first)
		WHERE first < least($2, clock_timestamp())),
	harm AS MATERIALIZED (SELECT * FROM haops_internal.report_harms($1, $2) WHERE code <> 'switchover')
	SELECT date_trunc('second', lower(period))::text, lower(period) > $1,
		round(1000 * extract(epoch FROM upper(period) - lower(period))),
		(SELECT coalesce(round(1000 * sum(extract(epoch FROM upper(part) - lower(part)))), 0)
			FROM unnest((SELECT range_agg(outage) FROM harm) * multirange(period)) AS part),
		EXISTS (SELECT FROM harm WHERE is_estimate),
		EXISTS (SELECT FROM harm WHERE outage IS NULL AND code = 'failover')
	FROM known WHERE EXISTS (TABLE haops.cluster)
$$;
COMMENT ON FUNCTION haops_internal.report_uptime IS
'for how long a cluster took no writes, in the known part of a period';

-- ---- Load ----

-- A stored interval may be longer or shorter than a step, so it is shared among the steps that it overlaps. With `fit`,
-- the time before the recording began, and the last samples that are still on their way, are not shown as gaps.
CREATE FUNCTION haops_internal.report_load("from" timestamptz, "to" timestamptz, fit boolean, OUT "time" text,
	OUT step_ms bigint, OUT recorded numeric, OUT running numeric, OUT standby numeric, OUT io numeric,
	OUT lock numeric, OUT other numeric, OUT transactions_per_s numeric)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 168
SET search_path = pg_catalog, pg_temp
AS $$
	WITH stored AS MATERIALIZED (
		SELECT label[1] AS member, id AS since, greatest(value[10], id + 1000 * value[1]) AS until, value
		FROM haops_internal.history_of('load', $1, $2, 0, 1) WHERE value[1] > 0),
	span AS MATERIALIZED (
		SELECT first, last, 1000 * greatest(ceil((last - first) / 168e3), 1)::bigint AS step
		FROM (SELECT CASE WHEN fit THEN greatest(a, min(since)) ELSE a END,
				CASE WHEN fit AND max(until) > b - 120000 THEN least(b, max(until)) ELSE b END
			FROM stored, CAST(1000 * extract(epoch FROM $1) AS bigint) AS a,
				CAST(1000 * extract(epoch FROM least($2, clock_timestamp())) AS bigint) AS b
			GROUP BY a, b) AS s (first, last)),
	of_member AS (
		SELECT n, sum(ms) AS ms, sum(part * value[1]) AS samples, sum(part * value[2]) AS transactions,
			sum(part * value[4]) AS running, sum(part * value[5]) AS standby, sum(part * value[6]) AS io,
			sum(part * value[7]) AS lock, sum(part * value[8]) AS other
		FROM span, stored,
			generate_series((greatest(since, first) - first) / step, (least(until, last) - 1 - first) / step) AS n,
			LATERAL (SELECT least(until, last, first + (n + 1) * step) - greatest(since, first + n * step)) AS o (ms),
			LATERAL (SELECT ms::float8 / (until - since)) AS p (part)
		WHERE ms > 0 GROUP BY n, member)
	SELECT date_trunc('second', to_timestamp((first + n * step) / 1000.0))::text, step,
		round(least(coalesce(max(ms), 0) / least(step, last - first - n * step), 1), 2),
		round(sum(running / samples)::numeric, 3), round(sum(standby / samples)::numeric, 3),
		round(sum(io / samples)::numeric, 3), round(sum(lock / samples)::numeric, 3),
		round(sum(other / samples)::numeric, 3), round(sum(transactions / samples)::numeric, 1)
	FROM span CROSS JOIN generate_series(0, (last - 1 - first) / step) AS n LEFT JOIN of_member USING (n)
	WHERE last > first GROUP BY n, first, last, step ORDER BY n
$$;
COMMENT ON FUNCTION haops_internal.report_load IS
'the average active sessions of all members in up to 168 steps; recorded is the part of a step that has samples';

-- The load is that of whole servers. The other kinds of history are limited to the report's database as they are read.
-- A database's own count of transactions comes late and includes those of workers, so it is not given.
CREATE FUNCTION haops_internal.report_work("from" timestamptz, "to" timestamptz, of_database text,
	OUT transactions numeric, OUT connections numeric, OUT active numeric, OUT waited_s numeric)
RETURNS SETOF record
LANGUAGE sql STABLE PARALLEL RESTRICTED ROWS 1
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT sum(value[2]), sum(value[3]), sum(value[4] + value[5] + value[6] + value[7] + value[8]), sum(value[7])
	FROM haops_internal.history_of('load', $1, $2) HAVING of_database IS NULL
	UNION ALL
	SELECT NULL, (SELECT coalesce(sum(value[1]), 0) FROM haops_internal.history_of('connections', $1, $2)),
		coalesce(sum(value[1]), 0), coalesce(sum(value[1]) FILTER (WHERE label[5] = 'Lock'), 0)
	FROM haops_internal.history_of('sessions', $1, $2, ~32) HAVING of_database IS NOT NULL
$$;
COMMENT ON FUNCTION haops_internal.report_work IS 'the transactions of a period, and the seconds of its sessions';

-- Release 1.1 recorded neither errors nor connections, so only recorded connections prove that there was no error.
CREATE FUNCTION haops_internal.report_totals("from" timestamptz, "to" timestamptz, of_database text) RETURNS jsonb
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_build_object('since', date_trunc('second', $1)::text, 'until', date_trunc('second', $2)::text,
		'recorded_ms', 1000 * seconds, 'transactions', transactions, 'load', round(active / seconds, 3),
		'connections', round(connections / seconds, 1), 'first', first,
		'statement_ms', (SELECT round(sum(value[2]) / 1e6) FROM haops_internal.history_of('statements', $1, $2, ~16)
			WHERE label[4] = 't' AND EXISTS (SELECT FROM pg_settings WHERE name = 'pg_stat_statements.max')),
		'waited_ms', 1000 * waited_s,
		'growth_bytes', (SELECT sum(growth_bytes) FROM haops.table_growth($1, $2)
			WHERE database = of_database OR of_database IS NULL))
		|| coalesce((SELECT jsonb_build_object('errors', coalesce(sum(value[1]), 0),
				'deadlocks', coalesce(sum(value[1]) FILTER (WHERE label[6] = '40P01'), 0))
			FROM haops_internal.history_of('errors', $1, $2, ~64)
			HAVING count(*) > 0 OR EXISTS (SELECT FROM haops_internal.history_of('connections', $1, $2, ~0))), '{}')
	FROM (SELECT greatest(max(value[1]), sum(value[9])) AS seconds, min(since) AS first
		FROM haops_internal.history_of('load', $1, $2)) l, haops_internal.report_work($1, $2, $3) w
	WHERE seconds > 0
$$;
COMMENT ON FUNCTION haops_internal.report_totals IS 'the sums and averages of a period; NULL: nothing was recorded';

-- By default the history is kept no longer than the period of a report. So a weekly report compares with the totals
-- that the last one has kept, and not with the last hour of that week, which has not expired yet. The previous period
-- ends where the first stored interval of this one begins, so that none counts twice.
CREATE FUNCTION haops_internal.report_periods("from" timestamptz, "to" timestamptz, of_database text, kept jsonb)
RETURNS json
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(json_agg(totals ORDER BY n), '[]')
	FROM haops_internal.report_totals($1, $2, $3) AS this, make_interval(secs => extract(epoch FROM $2 - $1)) AS length,
		least($1, (this ->> 'first')::timestamptz) AS ends,
		LATERAL (VALUES (1, this), (2, (SELECT earlier FROM unnest(ARRAY[
				haops_internal.report_totals(ends - length, ends, $3),
				CASE WHEN (kept ->> 'since')::timestamptz BETWEEN $1 - 1.25 * length AND $1 - 0.75 * length
					AND (kept ->> 'until')::timestamptz BETWEEN $1 - 0.25 * length AND $1 + 0.25 * length
						THEN kept END])
				WITH ORDINALITY AS e (earlier, place)
			WHERE 20 * (earlier ->> 'recorded_ms')::numeric >= (this ->> 'recorded_ms')::numeric
			ORDER BY (earlier ->> 'recorded_ms')::numeric DESC, place LIMIT 1))) AS p (n, totals)
	WHERE totals IS NOT NULL
$$;
COMMENT ON FUNCTION haops_internal.report_periods IS 'the totals of a period, and those of the one before if known';

-- ---- Errors ----

-- The kinds of errors take turns, so that a flood of one kind does not hide a deadlock.
CREATE FUNCTION haops_internal.report_errors("from" timestamptz, "to" timestamptz, OUT errors numeric,
	OUT sqlstate text, OUT message jsonb, OUT statement text, OUT other_statement text, OUT database text,
	OUT application text, OUT last_at text, OUT first_at text, OUT "user" text, OUT members text, OUT queryid text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 15
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT errors, sqlstate, coalesce(to_jsonb(message),
			haops_internal.msg(CASE WHEN sqlstate IS NULL THEN 'gap.details_of_errors' ELSE 'report.no_message' END)),
		haops_internal.report_statement(query), haops_internal.report_statement(other_query), database, application,
		date_trunc('second', last_at)::text, date_trunc('second', first_at)::text, "user", members, queryid::text
	FROM (SELECT sum(errors) AS errors, sqlstate, message, query, other_query, database, min(first_at) AS first_at,
			max(last_at) AS last_at, left(string_agg(DISTINCT application, ', '), 100) AS application,
			left(string_agg(DISTINCT "user", ', '), 100) AS "user",
			string_agg(DISTINCT member, ', ') AS members, queryid
		FROM haops.error_history($1, $2) GROUP BY sqlstate, message, query, other_query, database, queryid
		ORDER BY row_number() OVER (PARTITION BY sqlstate ORDER BY sum(errors) DESC), other_query IS NULL, 1 DESC
		LIMIT 15) e
	ORDER BY errors DESC, e.last_at DESC
$$;
COMMENT ON FUNCTION haops_internal.report_errors IS 'the most frequent errors of a period';

-- ---- Statements ----

-- A statement is slower than in the previous period, or was slow for a while. The latter needs no previous period, and
-- is judged as by the rule statement_regression: by blocks or a new plan, which a busy machine does not change. Slices
-- of the period find such statements; slice 0 is the previous period. Only their slow slices are then read in detail.
CREATE FUNCTION haops_internal.report_slower("from" timestamptz, "to" timestamptz, OUT statement text,
	OUT database text, OUT calls numeric, OUT mean_ms numeric, OUT mean_ms_before numeric, OUT added_ms numeric,
	OUT "time" text, OUT queryid text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 5
SET search_path = pg_catalog, pg_temp
AS $$
	WITH whole AS MATERIALIZED (
		SELECT label[2] AS database, id, sum(value[1]) AS calls, sum(value[2]) / 1e6 AS ms, since, until
		FROM haops_internal.history_of('statements', $1, $2, 2)
		WHERE label[4] = 't' AND id <> 0 AND value[1] > 0 AND label[3] !~ '^haops_(alerts|worker|replicator|backup)$'
		GROUP BY 1, 2, since, until HAVING sum(value[2]) > 1e8 ORDER BY ms DESC LIMIT 200),
	slice AS MATERIALIZED (
		SELECT n, label[2] AS database, id, h.since, h.until, value[1] AS calls, value[2] / 1e6 AS ms,
			greatest(value[4] + value[5] + value[7], value[1]) AS blocks, value[1] + value[3] AS calls_and_rows,
			sum(value[1]) OVER (PARTITION BY label[2], id ORDER BY n) - value[1] AS calls_before
		FROM (SELECT min(since), make_interval(secs => extract(epoch FROM max(until) - min(since)) / 42), array_agg(id)
				FROM whole) AS p (first, step, ids), generate_series(0, 42) AS n,
			haops_internal.history_of('statements', first + CASE n WHEN 0
				THEN make_interval(secs => extract(epoch FROM $1 - $2)) ELSE (n - 1) * step END, first + n * step,
				2 | 8, 0, ids) h
		WHERE label[4] = 't' AND value[1] > 0),
	usual AS (
		SELECT database, id, sum(ms) / sum(calls) AS ms, sum(blocks) / sum(calls_and_rows) AS blocks
		FROM slice WHERE calls_before < 5 GROUP BY 1, 2),
	new_plan AS MATERIALIZED (
		SELECT database, queryid AS id, since, until
		FROM haops_internal.plans($1, $2, (SELECT array_agg(id) FROM whole))
		WHERE is_change AND since >= $1),
	suspect AS (
		SELECT database, id, u.ms AS usual_ms, min(since) AS since, max(until) AS until
		FROM slice s JOIN usual u USING (database, id)
		WHERE n > 0 AND s.ms > 3 * u.ms * calls AND (s.blocks > 3 * u.blocks * calls_and_rows
			OR s.ms > 10 * u.ms * calls AND EXISTS (SELECT FROM new_plan p WHERE (p.database, p.id) = (s.database, s.id)
				AND p.since < s.until AND coalesce(p.until, 'infinity') > s.since))
		GROUP BY 1, 2, 3 ORDER BY sum(s.ms - u.ms * calls) DESC LIMIT 5),
	slower AS (
		SELECT database, s.id, sum(value[1]) AS calls, sum(value[2]) / 1e6 AS ms, usual_ms,
			to_timestamp(min(h.id) / 1000.0) AS since
		FROM suspect s, haops_internal.history_of('statements', s.since, s.until, 2 | 8, 1, ARRAY[s.id]) h
		WHERE label[2] = database AND label[4] = 't' AND value[1] > 0 AND value[2] / 1e6 > 3 * usual_ms * value[1]
		GROUP BY 1, 2, usual_ms
		UNION ALL
		SELECT database, id, w.calls, w.ms, s.ms / s.calls, NULL FROM whole w JOIN slice s USING (database, id)
		WHERE n = 0 AND w.ms / w.calls > 1.5 * s.ms / s.calls AND 2 * (s.until - s.since) >= w.until - w.since),
	-- The slow part of a period says more than its average, if it has half of the added time.
	worst AS MATERIALIZED (
		SELECT * FROM (SELECT DISTINCT ON (database, id) *, ms - calls * usual_ms AS added FROM slower
			ORDER BY database, id, (ms - calls * usual_ms) * CASE WHEN since IS NULL THEN 1 ELSE 2 END DESC) s
		WHERE added > 100 ORDER BY added DESC LIMIT 5)
	SELECT haops_internal.report_statement(query), database, calls, round(ms / calls, 3), round(usual_ms, 3),
		round(added), date_trunc('second', since)::text, id::text
	FROM worst LEFT JOIN haops_internal.history_texts($1, $2, ARRAY(SELECT id FROM worst)) USING (id)
	ORDER BY added DESC
$$;
COMMENT ON FUNCTION haops_internal.report_slower IS 'the statements that added the most time by getting slower';

-- haops.plan_history() would look for the DDL of every change. Here statements take turns, so that one whose plan flips
-- all day does not fill the list; a plan that lacks an index comes first.
CREATE FUNCTION haops_internal.report_plan_changes("from" timestamptz, "to" timestamptz, OUT statement text,
	OUT database text, OUT "time" text, OUT queryid text, OUT old_steps text, OUT new_steps text, OUT ddl text,
	OUT fix text, OUT no_plan jsonb, OUT plan_before text, OUT plan text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 10
SET search_path = pg_catalog, pg_temp
AS $$
	WITH change AS MATERIALIZED (
		SELECT * FROM (SELECT *, lag(plan) OVER (PARTITION BY database, "user", queryid ORDER BY since) AS plan_before
			FROM haops_internal.plans($1, $2, '{}')) p
		WHERE is_change AND since >= $1
		ORDER BY row_number() OVER (PARTITION BY database, queryid ORDER BY advice IS NULL, since DESC), advice IS NULL,
			since DESC
		LIMIT 10)
	SELECT haops_internal.report_statement(t.query), database, date_trunc('second', since)::text, queryid::text,
		haops_internal.steps_beyond(steps_before, steps), haops_internal.steps_beyond(steps, steps_before),
		haops_internal.report_statement(d.query), advice,
		CASE WHEN plan IS NULL THEN haops_internal.msg_cluster(note) END, plan_before, plan
	FROM change LEFT JOIN haops_internal.history_texts($1, $2, ARRAY(SELECT queryid FROM change)) t ON t.id = queryid
	LEFT JOIN haops_internal.likeliest_ddl(before_at, since, database, tables) d ON true
	ORDER BY since DESC, queryid
$$;
COMMENT ON FUNCTION haops_internal.report_plan_changes IS 'the generic plans that changed during a period';

GRANT EXECUTE ON FUNCTION haops_internal.report_standstill, haops_internal.report_harms, haops_internal.report_uptime,
	haops_internal.report_work TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.report_events, haops_internal.report_load, haops_internal.report_totals,
	haops_internal.report_periods, haops_internal.report_errors, haops_internal.report_slower,
	haops_internal.report_plan_changes TO pg_monitor, haops_operator;
