-- baselines.sql: the sources of the rules that compare the last minutes with the past: slowdowns and errors.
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
	RETURN greatest(now() - interval '1 day', least(now() - margin - 2 * (SELECT every FROM haops.alert_rule
		WHERE name = $1), min(starts_at) - margin))
	FROM haops_internal.alert a WHERE a.rule = $1 AND ended_at IS NULL;
END
$$;
COMMENT ON FUNCTION haops_internal.baseline_end IS 'the time at which the baseline of a rule ends';

-- ---- Statements ----

CREATE FUNCTION haops_internal.regressions(every interval, baseline_to timestamptz, OUT database text,
	OUT queryid bigint, OUT members text, OUT since timestamptz, OUT added_s float8, OUT mean_ms float8,
	OUT blocks float8, OUT usual_ms float8, OUT usual_blocks float8, OUT may_begin boolean)
RETURNS SETOF record
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED ROWS 5
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	RETURN QUERY SELECT s.database, s.queryid, s.members, s.since, s.added_s, s.mean_ms, s.blocks, s.usual_ms,
		s.usual_blocks, s.may_begin
	FROM haops_internal.all_slowdowns(now() - 2 * every, 'infinity', baseline_to) s WHERE s.is_regression;
END
$$;
COMMENT ON FUNCTION haops_internal.regressions IS
'the statements that have become slower, with the seconds that this adds to each minute';

CREATE FUNCTION haops_internal.two_digits(number float8) RETURNS numeric
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT trim_scale(round(number::numeric, greatest(1 - floor(log(greatest(number, 1e-6)))::integer, 0))) $$;
COMMENT ON FUNCTION haops_internal.two_digits IS 'rounds a fraction to two significant digits';

-- What another alert explains begins no alert of its own. But an alert that has begun ends only with its own condition.
CREATE FUNCTION haops_internal.has_alert(rule text, labels jsonb) RETURNS boolean
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT EXISTS (SELECT FROM haops_internal.alert a WHERE a.rule = $1 AND ended_at IS NULL AND fired_at IS NOT NULL
		AND a.labels @> $2)
$$;
COMMENT ON FUNCTION haops_internal.has_alert IS 'whether an alert of this rule with these labels is firing';

-- A statement whose calls time out is reported, with its cause, by error_burst.
CREATE FUNCTION haops_internal.is_told_as_error(database text, id bigint) RETURNS boolean
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT EXISTS (SELECT FROM haops_internal.alert WHERE rule = 'error_burst' AND ended_at IS NULL
		AND labels @> jsonb_build_object('database', $1, 'sqlstate', '57014', 'statement', 'queryid=' || $2))
$$;
COMMENT ON FUNCTION haops_internal.is_told_as_error IS 'whether an alert reports the timeouts of this statement';

-- The labels of the plans and the DDL are for texts that users have written; the default ones have them in the cause.
CREATE VIEW haops_internal.regression_alert AS
	SELECT r.database, r.queryid, r.members, r.since, round(r.added_s::numeric, 1) AS value,
		round(r.mean_ms / greatest(r.usual_ms, 1e-6))::bigint AS slowdown,
		haops_internal.two_digits(r.mean_ms) AS mean_ms, haops_internal.two_digits(r.usual_ms) AS usual_ms,
		round(r.blocks)::bigint AS blocks, round(r.usual_blocks)::bigint AS usual_blocks,
		coalesce(c.old_steps, c.new_steps, 'not recorded') AS old_plan,
		coalesce(c.old_steps, c.new_steps, '未记录') AS old_plan_zh,
		coalesce(c.new_steps, 'not recorded') AS new_plan, coalesce(c.new_steps, '未记录') AS new_plan_zh,
		coalesce('queryid=' || nullif(c.ddl_id, 0), 'none') AS ddl,
		coalesce('queryid=' || nullif(c.ddl_id, 0), '无') AS ddl_zh,
		coalesce(haops_internal.remedy_in(r.database, c.remedy),
			format('SELECT at, ms, plan FROM haops.run_history() WHERE queryid = %s;', r.queryid))
			AS remedy,
		coalesce(c.cause, 'The cause is unknown.') AS cause, coalesce(c.cause_zh, '原因不明。') AS cause_zh,
		c.repair
	FROM CAST(current_setting('pg_haops.statements_interval', true) AS interval) AS every,
		haops_internal.baseline_end('statement_regression', 3 * every) AS baseline_to,
		haops_internal.regressions(every, baseline_to) r
	LEFT JOIN haops_internal.statement_cause(baseline_to, 'infinity', r.database, r.queryid, true) c ON true
	WHERE r.may_begin AND NOT haops_internal.is_told_as_error(r.database, r.queryid)
		OR haops_internal.has_alert('statement_regression',
			jsonb_build_object('database', r.database, 'queryid', r.queryid::text));
COMMENT ON VIEW haops_internal.regression_alert IS 'source of the rule statement_regression';

-- While commits are held up, all databases are slow, and another alert says why. A statement that has regressed
-- looks like other trouble once this rule's baseline has moved past its start.
CREATE VIEW haops_internal.slowdown_alert AS
	SELECT s.database, nullif(s.queryid, 0) AS queryid, coalesce(s.members, '-') AS members, s.since,
		(SELECT round(s.added_s::numeric) WHERE NOT EXISTS (SELECT FROM haops_internal.alert
			WHERE rule IN ('commits_wait', 'commit_hangs') AND ended_at IS NULL)) AS value,
		coalesce(s.application, '-') AS application, s.what, s.what_zh, s.cause,
		s.cause_zh, coalesce(haops_internal.remedy_in(s.database, s.remedy),
			'SELECT load, wait_event, application, query FROM haops.session_history(now() - interval ''5 min'') '
			'LIMIT 10;') AS remedy, s.subject, s.repair
	FROM greatest(current_setting('pg_haops.statements_interval', true)::interval, '1 s') AS every,
		haops_internal.all_slowdowns(now() - 2 * every, 'infinity',
			haops_internal.baseline_end('database_slow', 3 * every)) s
	WHERE CASE WHEN haops_internal.has_alert('database_slow',
			jsonb_build_object('database', s.database, 'subject', s.subject)) THEN true
		ELSE s.may_begin AND NOT s.is_regression AND NOT haops_internal.is_told_as_error(s.database, s.queryid)
			AND NOT EXISTS (SELECT FROM haops_internal.alert WHERE rule = 'statement_regression' AND ended_at IS NULL
				AND (labels ->> 'database', labels ->> 'queryid') = (s.database, s.queryid::text)) END;
COMMENT ON VIEW haops_internal.slowdown_alert IS 'source of the rule database_slow';

-- An alert begins only while the statement is being called. A nightly job ran at this time yesterday, and not since.
-- Each period of the history is read once, and only for the statements that it can decide.
CREATE VIEW haops_internal.slow_statement_alert AS
	WITH slowest AS MATERIALIZED (
		SELECT s.*, is_slow, is_slow AND NOT EXISTS (SELECT FROM haops_internal.alert a WHERE a.rule = 'slow_statement'
			AND a.ended_at IS NULL AND a.fired_at IS NOT NULL AND a.labels ->> 'queryid' = s.queryid::text) AS is_new
		FROM (SELECT * FROM haops_internal.recent_statement WHERE calls >= 5 ORDER BY mean_s DESC LIMIT 20) s,
			LATERAL (SELECT s.mean_s > least(threshold, end_threshold) FROM haops.alert_rule
				WHERE name = 'slow_statement') AS r (is_slow)),
	called AS MATERIALIZED (SELECT id FROM haops_internal.history_of('statements',
		now() - 2 * current_setting('pg_haops.statements_interval', true)::interval - interval '1 s', now(), ~1, 0,
		(SELECT array_agg(queryid) FROM slowest WHERE is_new))),
	yesterday AS MATERIALIZED (SELECT id FROM haops_internal.history_of('statements', now() - interval '25 h',
		now() - interval '23 h', ~1, 0, (SELECT array_agg(id) FROM called))),
	nightly AS MATERIALIZED (TABLE yesterday EXCEPT SELECT id FROM haops_internal.history_of('statements',
		now() - interval '18 h', now() - interval '6 h', ~1, 0, (SELECT array_agg(id) FROM yesterday)))
	SELECT s.database, s.username, s.queryid, s.calls, round(s.mean_s::numeric, 2) AS value,
		coalesce(c.cause, 'The cause is unknown.') AS cause, coalesce(c.cause_zh, '原因不明。') AS cause_zh,
		coalesce(haops_internal.remedy_in(s.database, c.remedy),
			format('SELECT at, ms, plan, query FROM haops.run_history() WHERE queryid = %s;', s.queryid))
				AS remedy, c.repair
	FROM (SELECT * FROM slowest WHERE is_new IS NOT true OR queryid IN (TABLE called EXCEPT TABLE nightly) OFFSET 0) s
	LEFT JOIN haops_internal.statement_cause(CASE WHEN is_slow THEN now() - interval '20 min' END, 'infinity',
		s.database, s.queryid, false) c ON true;
COMMENT ON VIEW haops_internal.slow_statement_alert IS 'source of the rule slow_statement';

-- ---- Errors ----

-- Errors differ by the names in their message, such as that of a constraint, or else by their statement.
CREATE FUNCTION haops_internal.error_subject(message text, id bigint) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(CASE WHEN strpos(message, '"?"') = 0 THEN substring(message FROM '"(.*)"') END, nullif(id, 0)::text,
		'-')
$$;
COMMENT ON FUNCTION haops_internal.error_subject IS 'what tells an error from others of its SQLSTATE';

-- Errors are judged for each subject, so that one does not hide another. Where many subjects fail alike, or all differ,
-- their SQLSTATE is judged as a whole. A burst has lasted for half a minute, and has ten times the usual rate, in
-- proportion to the transactions. What has come in three hours of the day is a job that always has these errors. A
-- duplicate key is intended if its statement mostly succeeds, unless that has run without any for some minutes. Ended
-- sessions, full servers, deadlocks and recovery conflicts have rules of their own.
-- After an hour a burst has become steady, which has the rate 0.
CREATE FUNCTION haops_internal.error_bursts(baseline_to timestamptz, OUT database text, OUT sqlstate text,
	OUT since timestamptz, OUT per_minute float8, OUT usual_per_minute float8, OUT message text, OUT username text,
	OUT application text, OUT member text, OUT id bigint, OUT subject text)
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
		SELECT *, coalesce(database, '-') AS place, haops_internal.error_subject(message, id) AS subject
		FROM haops_internal.errors(now() - interval '2 min', 'infinity')
		WHERE sqlstate !~ '^(08|57P0[1-4]|53300)' AND other_id IS NULL AND conflicts = 0),
	duplicate AS (SELECT array_agg(id) AS ids FROM error WHERE sqlstate = '23505' AND has_queryid),
	succeeded AS MATERIALIZED (
		SELECT id, sum(value[1]) AS calls
		FROM duplicate, haops_internal.history_of('statements', now() - interval '2 min', 'infinity', ~1, 0, ids)
		WHERE id NOT IN (
			SELECT id FROM duplicate,
				haops_internal.history_of('statements', baseline_to - interval '1 h',
					baseline_to - interval '3 min', ~1, 0, ids)
			EXCEPT SELECT id FROM duplicate,
				haops_internal.history_of('errors', baseline_to - interval '1 day', baseline_to + interval '10 s',
					~1, 0, ids))
		GROUP BY id),
	unintended AS MATERIALIZED (
		SELECT e.* FROM (SELECT *, sum(errors) OVER (PARTITION BY sqlstate, id) AS failures FROM error) e
		LEFT JOIN succeeded s USING (id) WHERE sqlstate <> '23505' OR failures > coalesce(calls, 0)),
	recent AS MATERIALIZED (
		SELECT place, sqlstate, subject, sum(errors) AS errors, min(first_at) AS since,
			sum(errors)::float8 * 60 / greatest(extract(epoch FROM max(last_at) - min(first_at)), 60) AS per_minute
		FROM unintended GROUP BY GROUPING SETS ((place, sqlstate), (place, sqlstate, subject))
		HAVING sum(errors) >= 5 AND max(last_at) - min(first_at) >= '30 s'),
	past AS MATERIALIZED (
		SELECT coalesce(label[2], '-') AS place, label[6] AS sqlstate,
			haops_internal.error_subject(label[7], id) AS subject, sum(value[1]) FILTER (WHERE n = 1) AS errors,
			least(coalesce(sum(value[1]) FILTER (WHERE n = 2), 0),
				coalesce(sum(value[1]) FILTER (WHERE n = 3), 0)) / 10.0 AS lasting_per_minute
		FROM (VALUES (1, baseline_to, interval '1 day'), (2, now() - interval '25 min', '10 min'),
				(3, now() - interval '55 min', '10 min')) AS p (n, "to", length),
			haops_internal.history_of('errors', "to" - length, "to", 2 | 8 | 16 | 256)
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
	candidate AS MATERIALIZED (
		SELECT r.*, coalesce(p.errors, 0)::float8 / minutes AS usual, 2 * p.lasting_per_minute >= r.per_minute
			AS is_steady
		FROM (SELECT max(value[1]) / 60.0 FROM haops_internal.history_of('load', baseline_to - interval '1 day',
			baseline_to)) AS covered (minutes), recent r
		LEFT JOIN past p ON (p.place, p.sqlstate, coalesce(p.subject, ''))
			= (r.place, r.sqlstate, coalesce(r.subject, ''))
		LEFT JOIN busier b ON b.place = r.place
		WHERE EXISTS (TABLE recent) AND minutes >= 1
			AND r.per_minute > 10 * coalesce(p.errors, 0) / nullif(minutes, 0) * greatest(b.factor, 1)
		ORDER BY r.errors DESC LIMIT 20),
	burst AS MATERIALIZED (
		SELECT *, count(subject) OVER w AS subjects, bool_or(subject IS NULL) OVER w AS is_whole,
			count(subject) FILTER (WHERE is_steady IS NOT true) OVER w AS new_subjects
		FROM candidate b
		WHERE b.usual = 0 OR 3 > (SELECT count(DISTINCT h.id / 3600000)
			FROM haops_internal.history_of('errors', baseline_to - interval '1 day', baseline_to, 2 | 8 | 16 | 256,
				600000, CASE WHEN b.subject ~ '^-?[0-9]+$'
					THEN ARRAY(SELECT id FROM error e WHERE e.id::text = b.subject) ELSE '{}' END) h
			WHERE (coalesce(h.label[2], '-'), h.label[6]) = (b.place, b.sqlstate) AND 2 * h.value[1] >= b.errors
				AND (haops_internal.error_subject(h.label[7], 0) IN ('-', b.subject)) IS NOT false)
		WINDOW w AS (PARTITION BY place, sqlstate))
	SELECT DISTINCT ON (b.place, b.sqlstate, b.subject) b.place, b.sqlstate, b.since,
		CASE WHEN is_steady THEN 0 ELSE b.per_minute END, b.usual, e.message, e."user", e.application, e.member, e.id,
		coalesce(b.subject, '-')
	FROM burst b JOIN unintended e ON (e.place, e.sqlstate) = (b.place, b.sqlstate)
		AND (b.subject IS NULL OR e.subject = b.subject)
	WHERE (b.subject IS NULL) = (is_whole AND (subjects = 0 OR new_subjects > 3))
	ORDER BY b.place, b.sqlstate, b.subject, e.errors DESC, e.id;
END
$$;
COMMENT ON FUNCTION haops_internal.error_bursts IS 'the errors that have become much more frequent, with an example';

-- Calls that time out have the causes of slow ones. For other errors, only DDL on a table of their plan is shown.
CREATE VIEW haops_internal.error_alert AS
	SELECT database, sqlstate, since, round(per_minute::numeric) AS value,
		haops_internal.two_digits(usual_per_minute) AS usual, coalesce(message, 'the message is not recorded')
			AS message,
		coalesce(message, '未记录错误消息') AS message_zh, coalesce(username, '-') AS username,
		coalesce(application, '-') AS application, member, haops_internal.statement_label(b.id) AS statement, subject,
		concat(CASE WHEN sqlstate ^@ '28' THEN 'Most are a ' ELSE 'The statement: ' END,
			haops_internal.statement_label(b.id), '. ', coalesce(c.cause, 'DDL at that time: queryid=' || d.id))
				AS cause,
		concat(CASE WHEN sqlstate ^@ '28' THEN '来源：' ELSE '语句：' END, haops_internal.statement_label(b.id), '。',
			coalesce(c.cause_zh, '当时的 DDL：queryid=' || d.id)) AS cause_zh,
		coalesce(haops_internal.remedy_in(database, c.remedy),
			'SELECT errors, sqlstate, message, application, query FROM haops.error_history() LIMIT 10;') AS remedy,
		c.repair
	FROM haops_internal.baseline_end('error_burst', '2 min') AS baseline_to, haops_internal.error_bursts(baseline_to) b
	LEFT JOIN haops_internal.statement_cause(CASE sqlstate WHEN '57014' THEN baseline_to - interval '1 min' END,
		'infinity', database, b.id, true) c ON true
	LEFT JOIN haops_internal.likeliest_ddl(since - interval '1 min', since + interval '1 s', database, (
		SELECT string_agg(p.tables, ' ') FROM haops_internal.plans(since, now(), ARRAY[b.id]) p
		WHERE p.database = b.database)) d ON d.is_of_table;
COMMENT ON VIEW haops_internal.error_alert IS 'source of the rule error_burst';

GRANT EXECUTE ON FUNCTION haops_internal.baseline_end, haops_internal.regressions, haops_internal.two_digits,
	haops_internal.has_alert, haops_internal.is_told_as_error, haops_internal.error_subject,
	haops_internal.error_bursts TO pg_monitor;
GRANT SELECT ON haops_internal.regression_alert, haops_internal.slowdown_alert, haops_internal.slow_statement_alert,
	haops_internal.error_alert TO pg_monitor;
