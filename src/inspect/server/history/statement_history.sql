-- statement_history.sql: the costs of statements over any period.

CREATE FUNCTION haops_internal.statement_costs("from" timestamptz, "to" timestamptz, by_member boolean,
	this_database boolean, OUT database text, OUT member text,
	OUT "user" text, OUT queryid bigint, OUT toplevel boolean, OUT calls bigint, OUT calls_per_s double precision,
	OUT total_ms double precision, OUT mean_ms double precision, OUT share_percent double precision, OUT rows bigint,
	OUT blocks_hit bigint, OUT blocks_read bigint, OUT blocks_dirtied bigint, OUT temp_blocks bigint,
	OUT wal_bytes numeric, OUT since timestamptz, OUT until timestamptz, OUT partial boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT label[2], label[1], label[3], id, label[4] = 't', value[1],
		value[1] / extract(epoch FROM until - since)::float8, ms, ms / nullif(value[1], 0),
		100 * ms / nullif(sum(ms) FILTER (WHERE label[4] = 't') OVER (), 0),
		value[3], value[4], value[5], value[6], value[7], value[8], since, until, value[9] > 0, query
	FROM (SELECT *, value[2]::float8 / 1e6 AS ms
		FROM haops_internal.history('statements', $1, $2,
			CASE WHEN this_database THEN 2 | 4 WHEN by_member THEN 0 ELSE 2 END, 0, this_database)) h
	ORDER BY ms DESC
$$;
COMMENT ON FUNCTION haops_internal.statement_costs IS 'source of haops.statement_activity() and statement_changes()';

CREATE FUNCTION haops.statement_activity(over interval DEFAULT '1 hour',
	OUT "user" text, OUT queryid bigint, OUT toplevel boolean, OUT calls bigint, OUT calls_per_s double precision,
	OUT total_ms double precision, OUT mean_ms double precision, OUT share_percent double precision, OUT rows bigint,
	OUT blocks_hit bigint, OUT blocks_read bigint, OUT blocks_dirtied bigint, OUT temp_blocks bigint,
	OUT wal_bytes numeric, OUT since timestamptz, OUT until timestamptz, OUT partial boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT quote_ident("user"), queryid, toplevel, calls, calls_per_s, total_ms, mean_ms, share_percent, rows,
		blocks_hit, blocks_read, blocks_dirtied, temp_blocks, wal_bytes, since, until, partial, query
	FROM haops_internal.statement_costs(clock_timestamp() - over, 'infinity', false, true)
$$;
COMMENT ON FUNCTION haops.statement_activity(interval) IS
'shows the cost of this database''s statements during the last interval';

CREATE FUNCTION haops.statement_activity("from" timestamptz, "to" timestamptz, OUT database text, OUT member text,
	OUT "user" text, OUT queryid bigint, OUT toplevel boolean, OUT calls bigint, OUT calls_per_s double precision,
	OUT total_ms double precision, OUT mean_ms double precision, OUT share_percent double precision, OUT rows bigint,
	OUT blocks_hit bigint, OUT blocks_read bigint, OUT blocks_dirtied bigint, OUT temp_blocks bigint,
	OUT wal_bytes numeric, OUT since timestamptz, OUT until timestamptz, OUT partial boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT * FROM haops_internal.statement_costs($1, $2, true, false)
$$;
COMMENT ON FUNCTION haops.statement_activity(timestamptz, timestamptz) IS
'shows the cost of the statements of all databases and members during a period';

-- The default baseline ends where the period's first stored interval begins, so that none counts twice.
CREATE FUNCTION haops.statement_changes("from" timestamptz, "to" timestamptz, baseline_from timestamptz DEFAULT NULL,
	baseline_to timestamptz DEFAULT NULL, OUT database text, OUT "user" text, OUT queryid bigint, OUT calls bigint,
	OUT baseline_calls bigint, OUT mean_ms double precision, OUT baseline_mean_ms double precision,
	OUT slowdown double precision, OUT added_ms double precision, OUT partial boolean, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH period AS (SELECT * FROM haops_internal.statement_costs($1, $2, false, false)),
	baseline AS MATERIALIZED (
		SELECT c.* FROM (SELECT min(since), max(until) - min(since) FROM period) AS p (since, length),
			coalesce(baseline_to, baseline_from + p.length, p.since) AS ends,
			haops_internal.statement_costs(coalesce(baseline_from, ends - p.length), ends, false, false) c)
	SELECT database, "user", queryid, p.calls, coalesce(b.calls, absent), p.mean_ms, b.mean_ms,
		p.mean_ms / nullif(b.mean_ms, 0), p.total_ms - p.calls * coalesce(b.mean_ms, absent),
		p.partial OR coalesce(b.partial, absent IS NULL), p.query
	FROM period p LEFT JOIN baseline b USING (database, "user", queryid, toplevel),
		(SELECT max(0) FROM baseline) AS z (absent) -- without any baseline nothing is known to be new
	WHERE toplevel ORDER BY 9 DESC, p.total_ms DESC
$$;
COMMENT ON FUNCTION haops.statement_changes IS
'ranks statements by the extra time that they took compared with a baseline, by default the preceding period';

-- Time spent waiting for locks is left to the rule lock_wait.
CREATE VIEW haops_internal.recent_statement AS
	SELECT database, username, queryid, sum(calls)::bigint AS calls, sum(seconds) / sum(calls)::bigint AS mean_s
	FROM (SELECT label[2], label[3], id, value[1], value[2]::float8 / 1e9
		FROM haops_internal.history_of('statements', now() - interval '10 min', 'infinity', 2) WHERE label[4] = 't'
		UNION ALL
		SELECT label[2], label[3], id, 0, -value[1]
		FROM haops_internal.history_of('sessions', now() - interval '20 min', 'infinity', 2 | 16 | 64)
		WHERE label[5] = 'Lock') AS h (database, username, queryid, calls, seconds)
	GROUP BY queryid, database, username HAVING sum(calls) > 0;
COMMENT ON VIEW haops_internal.recent_statement IS 'mean time of the statements of the last ten minutes';

GRANT SELECT ON haops_internal.recent_statement TO pg_monitor;
GRANT EXECUTE ON FUNCTION haops_internal.statement_costs, haops.statement_activity(interval),
	haops.statement_activity(timestamptz, timestamptz), haops.statement_changes TO pg_monitor, haops_operator;
