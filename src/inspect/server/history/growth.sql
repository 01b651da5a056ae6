-- growth.sql: who held the connections, and which tables grew.

CREATE FUNCTION haops.connection_history("from" timestamptz DEFAULT statement_timestamp() - interval '1 hour',
	"to" timestamptz DEFAULT 'infinity', OUT peak bigint, OUT mean numeric, OUT active numeric,
	OUT idle_in_transaction numeric, OUT application text, OUT "user" text, OUT database text, OUT member text,
	OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH counted AS MATERIALIZED (SELECT * FROM haops_internal.history_of('connections', $1, $2))
	SELECT c.value[2], round(c.value[1] / seconds, 1), round(c.value[3] / seconds, 1), round(c.value[4] / seconds, 1),
		c.label[4], c.label[3], c.label[2], c.label[1], c.since, c.until
	FROM counted c, CAST(extract(epoch FROM c.until - c.since) AS numeric) AS seconds
	ORDER BY 1 DESC, 2 DESC
$$;
COMMENT ON FUNCTION haops.connection_history IS
'shows the highest and the average number of connections of each application during a period';

CREATE FUNCTION haops.table_growth("from" timestamptz DEFAULT statement_timestamp() - interval '1 day',
	"to" timestamptz DEFAULT 'infinity', OUT database text, OUT schema text, OUT "table" text, OUT growth_bytes bigint,
	OUT bytes_before bigint, OUT bytes bigint, OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT label[2], label[3], label[4], value[4] - value[2], value[2], value[4], to_timestamp(value[1] / 1000.0),
		to_timestamp(value[3] / 1000.0)
	FROM haops_internal.history_of('tables', $1, $2, 2)
	ORDER BY 4 DESC, 6 DESC
$$;
COMMENT ON FUNCTION haops.table_growth IS
'shows by how much the largest tables of all databases grew during a period, with their indexes and partitions';

GRANT EXECUTE ON FUNCTION haops.connection_history, haops.table_growth TO pg_monitor, haops_operator;
