-- baselines.sql: the sources of the rules that compare the last minutes with the past: statements and errors.
--
-- PL/pgSQL keeps the plans of its queries. A function in SQL would be planned at each evaluation of its rule.

-- A baseline that moved on would take in the trouble itself, and its alert would be called resolved. So it stays before
-- the oldest alert of the rule, for a day.
CREATE FUNCTION haops_internal.baseline_end(rule text, margin interval) RETURNS timestamptz
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN greatest(now() - interval '1 day', least(now() - margin - 2 * (SELECT every FROM ONLY haops.alert_rule
		WHERE name = $1), min(starts_at) - margin / 2))
	FROM haops_internal.alert a WHERE a.rule = $1 AND ended_at IS NULL;
END
$$;
COMMENT ON FUNCTION haops_internal.baseline_end IS 'the time at which the baseline of a rule ends';

-- ---- Statements ----

-- The usual figures are the medians of eight slices of a day. That reads a twentieth of the day, and an earlier
-- incident does not count. A statement that reads more because it returns more rows has not regressed. With a new plan,
-- a worse join counts although it may read no more. With the same plan, more blocks may only mean other parameters,
-- such as a larger range to sum up; so a call must then be far beyond nearly all of the day. A busy machine changes
-- neither blocks nor plans.
CREATE FUNCTION haops_internal.regressions(every interval, baseline_to timestamptz, OUT database text,
	OUT queryid bigint, OUT members text, OUT since timestamptz, OUT added_s float8, OUT mean_ms float8,
	OUT blocks float8, OUT usual_ms float8, OUT usual_blocks float8)
RETURNS SETOF record
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED ROWS 5
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
#variable_conflict use_column
BEGIN
	RETURN QUERY WITH recent AS MATERIALIZED (
		SELECT label[2] AS database, id, string_agg(label[1], ', ' ORDER BY value[2] DESC) AS members,
			max(until) - every AS since, sum(value[1])::float8 * 60 / extract(epoch FROM max(until - since))
				AS per_minute,
			(sum(value[2]) / sum(value[1]))::float8 / 1e6 AS mean_ms,
			(sum(value[4] + value[5] + value[7]) / sum(value[1]))::float8 AS blocks,
			(sum(value[4] + value[5] + value[7]) / sum(value[1] + value[3]))::float8 AS blocks_of_row
		FROM haops_internal.history_of('statements', now() - 2 * every, 'infinity', 8)
		WHERE label[4] = 't' AND id <> 0 AND value[1] > 0 AND value[2] > 1e6 * extract(epoch FROM until - since)
		GROUP BY 1, 2 HAVING sum(value[1]) >= 3 AND sum(value[4] + value[5]) > 0
		ORDER BY sum(value[2]) DESC LIMIT 100),
	usual AS (
		SELECT label[2] AS database, id,
			percentile_disc(0.5) WITHIN GROUP (ORDER BY value[2] / 1e6::float8 / value[1]) AS mean_ms,
			percentile_disc(0.5) WITHIN GROUP (ORDER BY read / value[1]) AS blocks,
			percentile_disc(0.5) WITHIN GROUP (ORDER BY read / (value[1] + value[3])) AS blocks_of_row
		FROM unnest('{0, 20 min, 1 h, 3 h, 6 h, 12 h, 18 h, 24 h}'::interval[]) AS earlier,
			haops_internal.history_of('statements', baseline_to - earlier - interval '10 min', baseline_to - earlier,
				2 | 8, ids => (SELECT array_agg(id) FROM recent)),
			CAST(greatest(value[4] + value[5] + value[7], value[1]) AS float8) AS read
		WHERE label[4] = 't' AND value[1] > 0
		GROUP BY 1, 2 HAVING sum(value[1]) >= 10)
	SELECT database, id, members, since, (r.mean_ms - u.mean_ms) * per_minute / 1000, r.mean_ms, r.blocks, u.mean_ms,
		u.blocks
	FROM recent r JOIN usual u USING (database, id),
		LATERAL (SELECT r.blocks > 10 * u.blocks AND r.blocks_of_row > 5 * u.blocks_of_row,
			r.mean_ms > 10 * u.mean_ms) AS x (reads_more, is_much_slower)
	WHERE CASE WHEN NOT (is_much_slower OR reads_more AND r.mean_ms > 3 * u.mean_ms) THEN false
		WHEN EXISTS (SELECT FROM haops_internal.plans(baseline_to, 'infinity', ARRAY[id]) p
			WHERE p.database = r.database AND p.since > baseline_to AND p.steps_before IS NOT NULL
				AND p.steps IS NOT NULL) THEN true
		WHEN reads_more AND is_much_slower THEN r.blocks > 20 * (
			SELECT percentile_disc(0.95) WITHIN GROUP (ORDER BY (h.value[4] + h.value[5] + h.value[7]) / h.value[1])
			FROM haops_internal.history_of('statements', baseline_to - interval '1 day', baseline_to, 2 | 8, 1,
				ARRAY[r.id]) h
			WHERE h.label[2] = r.database AND h.label[4] = 't' AND h.value[1] > 0) END;
END
$$;
COMMENT ON FUNCTION haops_internal.regressions IS
'the statements that have become slower, with the seconds that this adds to each minute';

CREATE FUNCTION haops_internal.two_digits(number float8) RETURNS numeric
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT trim_scale(round(number::numeric, greatest(1 - floor(log(greatest(number, 1e-6)))::integer, 0))) $$;
COMMENT ON FUNCTION haops_internal.two_digits IS 'rounds a fraction to two significant digits';

-- A CREATE INDEX is given only if it fits a label, and can be pasted.
CREATE VIEW haops_internal.regression_alert AS
	SELECT r.database, r.queryid, r.members, r.since, round(r.added_s::numeric, 1) AS value,
		round(r.mean_ms / greatest(r.usual_ms, 1e-6))::bigint AS slowdown,
		haops_internal.two_digits(r.mean_ms) AS mean_ms, haops_internal.two_digits(r.usual_ms) AS usual_ms,
		round(r.blocks)::bigint AS blocks, round(r.usual_blocks)::bigint AS usual_blocks,
		coalesce(s.old, 'not recorded') AS old_plan, coalesce(s.old, '未记录') AS old_plan_zh,
		coalesce(s.new, 'none, because ' || p.note, 'not recorded') AS new_plan,
		coalesce(s.new, '无法生成：' || haops_internal.cluster_word(p.note, 'zh'), '未记录') AS new_plan_zh,
		coalesce('queryid=' || d.id, 'none, but autovacuum analyzed a table of the plan' || a.blank, 'none') AS ddl,
		coalesce('queryid=' || d.id, '无，但 autovacuum 分析过该计划中的表' || a.blank, '无') AS ddl_zh,
		coalesce(CASE WHEN octet_length(i.command) < 120 THEN i.command END,
			format('SELECT since, ddl, advice, plan FROM haops.plan_history() WHERE queryid = %s;', r.queryid))
			AS remedy
	FROM CAST(current_setting('pg_haops.statements_interval', true) AS interval) AS every,
		haops_internal.baseline_end('statement_regression', 3 * every) AS baseline_to,
		haops_internal.regressions(every, baseline_to) r
	CROSS JOIN LATERAL (SELECT coalesce(min(starts_at), r.since) FROM haops_internal.alert
		WHERE rule = 'statement_regression' AND ended_at IS NULL
			AND labels @> jsonb_build_object('database', r.database, 'queryid', r.queryid::text)) AS b (began)
	LEFT JOIN LATERAL (SELECT *, since > began - 2 * every - interval '10 s' AS is_new
		FROM haops_internal.plans(began, 'infinity', ARRAY[r.queryid])
		WHERE database = r.database ORDER BY since DESC LIMIT 1) p ON true
	CROSS JOIN LATERAL (SELECT
		haops_internal.steps_beyond(CASE WHEN is_new THEN steps_before ELSE steps END, CASE WHEN is_new THEN steps END),
		haops_internal.steps_beyond(steps, CASE WHEN is_new THEN steps_before END)) AS s (old, new)
	CROSS JOIN haops_internal.ddl_before(r.database, began - 2 * every, began + every,
		concat_ws(' ', steps, steps_before)) d
	LEFT JOIN LATERAL (SELECT '' WHERE is_new AND analyzed_at > began - 2 * every) AS a (blank) ON true
	CROSS JOIN LATERAL (SELECT haops_internal.printable(substring(advice FROM '(?n)^CREATE INDEX .*[^;]')
		|| '; -- psql -d ' || CASE WHEN r.database !~ E'[\x01-,./:-@[-^`{-\x7f]|^-' THEN r.database ELSE 'DBNAME' END))
		AS i (command);
COMMENT ON VIEW haops_internal.regression_alert IS 'source of the rule statement_regression';

-- ---- Errors ----

-- Errors are judged for each SQLSTATE of a database, and for each statement within it, so that neither a steady error
-- of another statement nor an application whose statements all differ misleads. A burst has lasted for half a minute,
-- and has ten times the usual rate, in proportion to the transactions. What has come in three hours of the day is a job
-- that always has these errors. Ended sessions, full servers, deadlocks and recovery conflicts have rules of their own.
CREATE FUNCTION haops_internal.error_bursts(baseline_to timestamptz, OUT database text, OUT sqlstate text,
	OUT since timestamptz, OUT per_minute float8, OUT usual_per_minute float8, OUT message text, OUT username text,
	OUT application text, OUT member text, OUT id bigint)
RETURNS SETOF record
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED ROWS 5
SET plan_cache_mode = force_generic_plan
SET search_path = pg_catalog, pg_temp
AS $$
#variable_conflict use_column
BEGIN
	IF NOT EXISTS (SELECT FROM haops_internal.history_of('errors', now() - interval '2 min', 'infinity')) THEN
		RETURN;
	END IF;
	RETURN QUERY WITH error AS MATERIALIZED (
		SELECT *, coalesce(database, '-') AS place FROM haops_internal.errors(now() - interval '2 min', 'infinity')
		WHERE sqlstate !~ '^(08|57P0[1-4]|53300)' AND other_id IS NULL AND conflicts = 0),
	recent AS MATERIALIZED (
		SELECT place, sqlstate, id, sum(errors) AS errors, min(first_at) AS since,
			sum(errors)::float8 * 60 / greatest(extract(epoch FROM max(last_at) - min(first_at)), 60) AS per_minute
		FROM error GROUP BY GROUPING SETS ((place, sqlstate), (place, sqlstate, id))
		HAVING sum(errors) >= 5 AND max(last_at) - min(first_at) >= '30 s' AND (id IS NOT NULL OR grouping(id) = 1)),
	past AS (
		SELECT coalesce(label[2], '-') AS place, label[6] AS sqlstate, id, sum(value[1]) AS errors
		FROM haops_internal.history_of('errors', baseline_to - interval '1 day', baseline_to, 2 | 8 | 16 | 128 | 256)
		GROUP BY GROUPING SETS ((1, 2), (1, 2, 3))),
	busier AS (
		SELECT coalesce(label[2], '-') AS place,
			sum((value[7] + value[8]) / nullif(value[1], 0)::float8) FILTER (WHERE is_recent)
				/ nullif(sum((value[7] + value[8]) / nullif(value[1], 0)::float8) FILTER (WHERE NOT is_recent), 0)
				AS factor
		FROM (VALUES (true, now() - interval '1 min', timestamptz 'infinity'),
				(false, baseline_to - interval '1 day', baseline_to)) AS p (is_recent, "from", "to"),
			haops_internal.history_of('databases', "from", "to")
		GROUP BY 1),
	burst AS MATERIALIZED (
		SELECT r.*, coalesce(p.errors, 0)::float8 / minutes AS usual
		FROM (SELECT max(value[1]) / 60.0 FROM haops_internal.history_of('load', baseline_to - interval '1 day',
			baseline_to)) AS covered (minutes), recent r
		LEFT JOIN past p ON (p.place, p.sqlstate, coalesce(p.id, 1)) = (r.place, r.sqlstate, coalesce(r.id, 1))
		LEFT JOIN busier b ON b.place = r.place
		WHERE EXISTS (TABLE recent) AND minutes >= 1
			AND r.per_minute > 10 * coalesce(p.errors, 0) / nullif(minutes, 0) * greatest(b.factor, 1)
		ORDER BY r.errors DESC LIMIT 20)
	SELECT DISTINCT ON (b.place, b.sqlstate) b.place, b.sqlstate, b.since, b.per_minute, b.usual, e.message, e."user",
		e.application, e.member, e.id
	FROM burst b JOIN error e ON (e.place, e.sqlstate) = (b.place, b.sqlstate) AND (b.id IS NULL OR e.id = b.id)
	WHERE (b.usual = 0 OR 3 > (SELECT count(DISTINCT h.id / 3600000)
		FROM haops_internal.history_of('errors', baseline_to - interval '1 day', baseline_to, 2 | 8 | 16 | 128 | 256,
			600000, array_remove(ARRAY[b.id], NULL)) h
		WHERE (coalesce(h.label[2], '-'), h.label[6]) = (b.place, b.sqlstate) AND 2 * h.value[1] >= b.errors))
	ORDER BY b.place, b.sqlstate, b.id IS NULL, b.errors DESC, e.errors DESC, e.id;
END
$$;
COMMENT ON FUNCTION haops_internal.error_bursts IS 'the errors that have become much more frequent, with an example';

CREATE VIEW haops_internal.error_alert AS
	SELECT database, sqlstate, since, round(per_minute::numeric) AS value,
		haops_internal.two_digits(usual_per_minute) AS usual, coalesce(message, 'the message is not recorded')
			AS message,
		coalesce(message, '未记录错误消息') AS message_zh, coalesce(username, '-') AS username,
		coalesce(application, '-') AS application, member, haops_internal.statement_label(id) AS statement
	FROM haops_internal.error_bursts(haops_internal.baseline_end('error_burst', '2 min'));
COMMENT ON VIEW haops_internal.error_alert IS 'source of the rule error_burst';

GRANT EXECUTE ON FUNCTION haops_internal.baseline_end, haops_internal.regressions, haops_internal.two_digits,
	haops_internal.error_bursts TO pg_monitor;
GRANT SELECT ON haops_internal.regression_alert, haops_internal.error_alert TO pg_monitor;
