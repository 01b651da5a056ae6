-- run_history.sql: the executions that were watched because their statements were slow.

CREATE FUNCTION haops.run_history("from" timestamptz DEFAULT statement_timestamp() - interval '1 day',
	"to" timestamptz DEFAULT 'infinity', OUT database text, OUT "user" text, OUT queryid bigint, OUT member text,
	OUT at timestamptz, OUT ms double precision, OUT canceled boolean, OUT step text, OUT share_percent integer,
	OUT advice text, OUT plan text, OUT query text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED ROWS 100
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT label[2], label[3], id, label[1], to_timestamp(value[1] / 1000.0), value[2] / 1000.0::float8, value[3] > 0,
		label[7], value[6]::integer, haops_internal.printable(label[13]), label[6], query
	FROM haops_internal.history('runs', $1, $2) ORDER BY value[1] DESC, id
$$;
COMMENT ON FUNCTION haops.run_history IS
'shows the real executions that were measured while their statements were slow, the newest first';

GRANT EXECUTE ON FUNCTION haops.run_history TO pg_monitor, haops_operator;
