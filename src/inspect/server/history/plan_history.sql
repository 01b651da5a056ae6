-- plan_history.sql: the recorded generic plans of statements, and the DDL that may have changed them.

-- A change of the join order alone leaves the set of steps as it was.
CREATE FUNCTION haops_internal.steps_beyond(steps text, other text) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(string_agg(step, ', ' ORDER BY n) FILTER (WHERE step <> ALL (string_to_array(other, chr(10)))),
		string_agg(step, ', ' ORDER BY n))
	FROM string_to_table(steps, chr(10)) WITH ORDINALITY AS s (step, n)
$$;
COMMENT ON FUNCTION haops_internal.steps_beyond IS 'the steps of a plan that another one lacks; all if it lacks none';

-- An unchanged plan is stored again each day, and by each member. Such rows are joined here, and the last one is shown.
-- The first plan after a failure to plan is no change.
CREATE FUNCTION haops_internal.plans("from" timestamptz, "to" timestamptz, ids bigint[],
	OUT database text, OUT "user" text, OUT queryid bigint, OUT member text, OUT since timestamptz,
	OUT until timestamptz, OUT is_change boolean, OUT plan text, OUT steps text, OUT steps_before text,
	OUT advice text, OUT note text, OUT analyzed_at timestamptz, OUT before_at timestamptz,
	OUT tables text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	WITH stored AS (
		SELECT label[2] AS database, label[3] AS "user", id, label, value, to_timestamp(value[1] / 1000.0) AS at,
			label[6] IS DISTINCT FROM lag(label[6]) OVER (PARTITION BY label[2], label[3], id ORDER BY value[1])
				AS differs
		FROM haops_internal.history_of('plans', $1 - interval '2 days', $2, ids => ids)),
	numbered AS (
		SELECT *, count(*) FILTER (WHERE differs) OVER (PARTITION BY database, "user", id ORDER BY at) AS number
		FROM stored),
	shape AS (
		SELECT DISTINCT ON (database, "user", id, number) database, "user", id, number, label,
			min(at) OVER w AS since, at AS last_at, min(value[2]) OVER w AS analyzed_ms
		FROM numbered WINDOW w AS (PARTITION BY database, "user", id, number)
		ORDER BY database, "user", id, number, at DESC),
	listed AS (
		SELECT *, lead(since) OVER w AS until, lag(label[8]) OVER w AS steps_before,
			lag(last_at) OVER w AS before_at, lag(label[7]) OVER w IS NOT NULL AS is_change
		FROM shape WINDOW w AS (PARTITION BY database, "user", id ORDER BY number))
	SELECT database, "user", id, label[1], since, until, is_change, label[7], label[8], steps_before, label[9],
		label[10], to_timestamp(nullif(analyzed_ms, 0) / 1000.0), before_at, coalesce(label[13], '')
	FROM listed WHERE since < $2 AND coalesce(until, last_at + interval '2 days') > $1
$$;
COMMENT ON FUNCTION haops_internal.plans IS 'source of haops.plan_history(), for these statements; {}: for all';

CREATE FUNCTION haops.plan_history("from" timestamptz DEFAULT statement_timestamp() - interval '1 day',
	"to" timestamptz DEFAULT 'infinity', OUT database text, OUT "user" text, OUT queryid bigint, OUT member text,
	OUT since timestamptz, OUT until timestamptz, OUT changed boolean, OUT old_steps text, OUT new_steps text,
	OUT ddl text, OUT advice text, OUT plan text, OUT note text, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH plan AS MATERIALIZED (SELECT * FROM haops_internal.plans($1, $2, '{}'))
	SELECT database, "user", queryid, member, since, until, is_change,
		haops_internal.steps_beyond(steps_before, steps),
		CASE WHEN is_change THEN haops_internal.steps_beyond(steps, steps_before) END,
		(SELECT d.query FROM haops_internal.likeliest_ddl(before_at, since, database, tables) d WHERE is_change),
		advice, plan, note, t.query
	FROM plan LEFT JOIN haops_internal.history_texts((SELECT min(since) FROM plan), $2,
		ARRAY(SELECT queryid FROM plan)) t ON t.id = queryid
	ORDER BY since DESC, queryid
$$;
COMMENT ON FUNCTION haops.plan_history IS
'shows the generic plans that the costliest statements had during a period, with what has changed, the newest first';

GRANT EXECUTE ON FUNCTION haops_internal.steps_beyond, haops_internal.plans,
	haops.plan_history TO pg_monitor, haops_operator;
