-- history.sql: the source of all functions on the activity history; its gaps, and the history of sessions.

-- activity/pure/kind.h lists the labels and values of each kind. In sum_over, bit 0 is the id and bit n is label[n].
CREATE FUNCTION haops_internal.history(kind text, "from" timestamptz, "to" timestamptz, sum_over integer DEFAULT 0,
	step_ms bigint DEFAULT 0, this_database boolean DEFAULT false,
	OUT id bigint, OUT label text[], OUT value bigint[], OUT query text, OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_history';
COMMENT ON FUNCTION haops_internal.history IS 'sums of the activity history, as far as the caller may see them';

CREATE FUNCTION haops_internal.history_of(kind text, "from" timestamptz, "to" timestamptz, sum_over integer DEFAULT 0,
	step_ms bigint DEFAULT 0, ids bigint[] DEFAULT '{}',
	OUT id bigint, OUT label text[], OUT value bigint[], OUT query text, OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED ROWS 100
AS 'MODULE_PATHNAME', 'ha_api_history_of';
COMMENT ON FUNCTION haops_internal.history_of IS
'as haops_internal.history(), for some ids ({}: all), and without the cost of reading texts';

CREATE FUNCTION haops_internal.history_texts("from" timestamptz, "to" timestamptz, ids bigint[],
	OUT id bigint, OUT query text)
RETURNS SETOF record
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED ROWS 100
AS 'MODULE_PATHNAME', 'ha_api_history_texts';
COMMENT ON FUNCTION haops_internal.history_texts IS 'the recorded texts of statements, if the caller may see them';

CREATE FUNCTION haops_internal.is_reported(database text) RETURNS boolean
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(current_setting('haops_report.database', true), '') IN ('', database) IS true
$$;
COMMENT ON FUNCTION haops_internal.is_reported IS 'false while a report on another single database is written';

CREATE FUNCTION haops_internal.abridge(statement text, most integer) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_abridge';
COMMENT ON FUNCTION haops_internal.abridge IS
'a statement on one line of so many bytes, with its tables and conditions';

CREATE FUNCTION haops_internal.without_values(statement text, is_analyzed boolean) RETURNS text
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_without_values';
COMMENT ON FUNCTION haops_internal.without_values IS
'a statement without its values and comments; is_analyzed: its names are known to be names';

CREATE FUNCTION haops_internal.plan_without_values(plan text) RETURNS text
LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE
AS 'MODULE_PATHNAME', 'ha_api_plan_without_values';
COMMENT ON FUNCTION haops_internal.plan_without_values IS
'the output of EXPLAIN without its constants, which may come from a view or a policy';

CREATE FUNCTION haops_internal.with_statements(words text, at timestamptz) RETURNS text
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_with_statements';
COMMENT ON FUNCTION haops_internal.with_statements IS
'replaces each "queryid=N" by that statement, if it was recorded within a day of that time and the caller may see it';

CREATE FUNCTION haops_internal.history_member() RETURNS text
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_history_member';
COMMENT ON FUNCTION haops_internal.history_member() IS 'name of this server in the history';

CREATE FUNCTION haops_internal.history_export(kind integer, after_ms bigint) RETURNS bytea
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_history_export';
COMMENT ON FUNCTION haops_internal.history_export IS 'what this server has recorded since then, for the leader';

CREATE FUNCTION haops_internal.commit_history("from" timestamptz, "to" timestamptz, step interval,
	OUT database text, OUT member text, OUT since timestamptz, OUT over interval, OUT commits bigint)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT label[2], label[1], to_timestamp(id / 1000.0), value[1] * interval '1 ms', value[7]
	FROM haops_internal.history('databases', $1, $2, 0, greatest(1000 * extract(epoch FROM step), 1)::bigint)
$$;
COMMENT ON FUNCTION haops_internal.commit_history IS 'commits of each database and member, step by step';

-- The last two minutes of a member that answers may still be on their way.
CREATE FUNCTION haops.history_gaps("from" timestamptz, "to" timestamptz,
	OUT member text, OUT since timestamptz, OUT until timestamptz, OUT missing text)
RETURNS SETOF record
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH stored AS (
		SELECT label[1] AS member, to_timestamp(id / 1000.0) AS since,
			to_timestamp(greatest(id, value[10]) / 1000.0) AS until,
			to_timestamp(nullif(value[11], 0) / 1000.0) AS counted, to_timestamp(nullif(value[12], 0) / 1000.0) AS reset
		FROM haops_internal.history('load', $1, $2, 0, 1)),
	expected AS (
		SELECT CASE WHEN this_server THEN haops_internal.history_member() ELSE member END AS member,
			CASE WHEN NOT this_server THEN member NOT IN (SELECT member FROM haops.cluster WHERE last_seen < '10 s') END
				AS silent
		FROM haops_internal.data_members()),
	gap AS (
		SELECT member, lower(g) AS since, upper(g) AS until
		FROM (SELECT member, range_agg(tstzrange(since, until)) AS periods FROM stored GROUP BY 1) covered
		FULL JOIN expected USING (member),
		unnest(multirange(tstzrange($1, greatest($1, least($2, statement_timestamp())))) - coalesce(periods, '{}')) g
		WHERE silent OR lower(g) < statement_timestamp() - interval '2 min' OR upper(g) < upper(periods))
	SELECT *, 'everything' FROM gap
	UNION ALL
	SELECT s.member, s.counted, s.until, 'statements' FROM stored s
	JOIN gap g ON (g.member, g.since) = (s.member, s.until)
	WHERE s.counted < s.until
	UNION ALL
	SELECT member, reset, counted, 'statements before a reset' FROM stored WHERE reset < counted
	UNION ALL
	SELECT member, lower(g), upper(g), 'details of errors' FROM (
		SELECT label[1], range_agg(tstzrange(to_timestamp(id / 1000.0), to_timestamp(greatest(id, value[3]) / 1000.0),
			'[]'))
		FROM haops_internal.history_of('errors', $1, $2, 4 | 8 | 16 | 128 | 256, 1, '{0}') WHERE label[6] IS NULL
		GROUP BY 1) AS e (member, periods), unnest(periods) g
	ORDER BY 2, 1
$$;
COMMENT ON FUNCTION haops.history_gaps IS 'lists the parts of a period for which a server''s history is incomplete';

CREATE FUNCTION haops.session_history("from" timestamptz DEFAULT statement_timestamp() - interval '1 hour',
	"to" timestamptz DEFAULT 'infinity', by text DEFAULT 'wait_event, statement, user, application, database, member',
	OUT load numeric, OUT seconds bigint, OUT share_percent numeric, OUT wait_event_type text, OUT wait_event text,
	OUT database text, OUT "user" text, OUT application text, OUT member text, OUT queryid bigint, OUT query text,
	OUT since timestamptz, OUT until timestamptz)
RETURNS SETOF record
LANGUAGE plpgsql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	bits constant pg_catalog.jsonb := '{"statement": 1, "query": 1, "queryid": 1, "member": 2, "database": 4, "user": 8,
		"application": 16, "wait_event_type": 32, "wait_event": 96}';
	kept integer := 0;
	word pg_catalog.text;
BEGIN
	FOREACH word IN ARRAY array_remove(regexp_split_to_array(lower($3 COLLATE "C"), '[[:space:],"{}]+'), '') LOOP
		IF NOT bits ? word THEN
			RAISE invalid_parameter_value USING MESSAGE = format('cannot group sessions by "%s"', left(word, 63)),
				HINT = 'Use wait_event, wait_event_type, statement, user, application, database or member.';
		END IF;
		kept := kept | (bits ->> word)::integer;
	END LOOP;
	RETURN QUERY
	SELECT round(h.value[1] / p.seconds, 3), h.value[1], round(100.0 * h.value[1] / sum(h.value[1]) OVER (), 1),
		h.label[5], h.label[6], h.label[2], h.label[3], h.label[4], h.label[1],
		CASE h.value[2] WHEN 0 THEN nullif(h.id, 0) END, h.query, p.since, p.until
	FROM haops_internal.history('sessions', $1, $2, ~kept) h, (
		SELECT nullif(max(l.value[1]), 0)::numeric, min(l.since), max(l.until)
		FROM haops_internal.history('load', $1, $2) l) AS p (seconds, since, until)
	ORDER BY 2 DESC;
END
$$;
COMMENT ON FUNCTION haops.session_history IS
'shows the load of a period, as average active sessions, by wait event, statement, user, application and database';

GRANT EXECUTE ON FUNCTION haops_internal.history, haops_internal.history_of, haops_internal.history_texts,
	haops_internal.abridge, haops_internal.without_values, haops_internal.plan_without_values,
	haops_internal.history_member,
	haops_internal.is_reported, haops_internal.commit_history, haops.history_gaps, haops.session_history
	TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.history_export TO pg_monitor;
