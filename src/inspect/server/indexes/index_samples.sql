-- index_samples.sql: samples and keeps the index counters of all members, for index_usage.sql.
--
-- pg_haops.database keeps them for all databases; usage.c carries them there and back. Without the extension there, a
-- database that has it keeps its own.

CREATE TABLE haops_internal.index_usage_member (
	member text, is_primary boolean NOT NULL, counted_since timestamptz, taken_at timestamptz, fault text,
	fed_other_at timestamptz, in_database oid, PRIMARY KEY (in_database, member));
COMMENT ON TABLE haops_internal.index_usage_member IS
'members whose index counters were sampled in a database, when these counters started, and when a standby that is '
'not a member last replicated from them';

CREATE TABLE haops_internal.index_usage (
	member text NOT NULL, index_relation oid NOT NULL, scans bigint NOT NULL, tuples_read bigint NOT NULL,
	tuples_fetched bigint NOT NULL, last_scan timestamptz, in_database oid,
	PRIMARY KEY (in_database, member, index_relation));
COMMENT ON TABLE haops_internal.index_usage IS 'index scan counters of each member, from its last sample';

CREATE TABLE haops_internal.index_seen (
	index_relation oid, seen_at timestamptz NOT NULL, whole_table oid NOT NULL, in_database oid,
	PRIMARY KEY (in_database, index_relation));
COMMENT ON TABLE haops_internal.index_seen IS 'since when each index is watched';

CREATE FUNCTION haops_internal.this_database() RETURNS oid
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$ SELECT oid FROM pg_database WHERE datname = current_database() $$;
COMMENT ON FUNCTION haops_internal.this_database() IS 'OID of the current database';

-- ---- Samples ----

-- The monitor asks every member the same query. pg_stat_database shows a manual reset of the counters. A crash resets
-- all counters of the server at once, which shows only in the server-wide ones. The answer contains ages, not times,
-- because clocks differ. Without track_counts nothing is counted: the counters then start now, again and again.
-- Indexes that no view judges are left out, because our own queries would change the sample each time.
CREATE FUNCTION haops_internal.index_usage_query() RETURNS text
LANGUAGE sql STABLE STRICT PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT format($query$
		SELECT pg_catalog.json_build_object(
			'counted_s', CASE WHEN NOT pg_catalog.current_setting('track_counts')::boolean OR EXISTS (
					SELECT FROM pg_catalog.pg_db_role_setting s, pg_catalog.unnest(s.setconfig) AS c (line)
					WHERE s.setdatabase IN (0, d.datid) AND c.line ~* '^track_counts=(of|[fn0])') THEN 0
				ELSE extract(epoch FROM pg_catalog.clock_timestamp() - greatest(d.stats_reset,
					least(b.stats_reset, a.stats_reset, w.stats_reset)))::float8 END,
			'feeds_other', EXISTS (SELECT FROM pg_catalog.pg_stat_replication r JOIN pg_catalog.pg_stat_activity y
					USING (pid) WHERE y.datid IS NULL AND r.usename !~ '^haops_' AND r.replay_lsn IS NOT NULL),
			'indexes', (SELECT pg_catalog.json_agg(pg_catalog.json_build_array(i.indexrelid::bigint,
					pg_catalog.pg_stat_get_numscans(i.indexrelid), pg_catalog.pg_stat_get_tuples_returned(i.indexrelid),
					pg_catalog.pg_stat_get_tuples_fetched(i.indexrelid), %s))
				FROM pg_catalog.pg_index i
				WHERE i.indexrelid >= 16384 AND pg_catalog.pg_stat_get_numscans(i.indexrelid) > 0
					AND (SELECT c.relnamespace FROM pg_catalog.pg_class c WHERE c.oid = i.indexrelid) NOT IN (
						SELECT n.oid FROM pg_catalog.pg_namespace n
						WHERE n.nspname IN ('haops', 'haops_internal', 'pg_toast'))))
		FROM pg_catalog.pg_stat_bgwriter b, pg_catalog.pg_stat_archiver a, pg_catalog.pg_stat_wal w,
			pg_catalog.pg_stat_database d
		WHERE d.datname = pg_catalog.current_database()$query$,
		CASE WHEN current_setting('server_version_num')::int >= 160000
			THEN 'extract(epoch FROM pg_catalog.clock_timestamp() -'
				|| ' pg_catalog.pg_stat_get_lastscan(i.indexrelid))::float8'
			ELSE 'NULL' END)
$$;
COMMENT ON FUNCTION haops_internal.index_usage_query() IS
'query that reads the index counters of a member, as one row and column';

CREATE FUNCTION haops_internal.index_list() RETURNS json
LANGUAGE sql STABLE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT coalesce(json_agg(json_build_array(indexrelid::bigint,
		coalesce(pg_partition_root(indrelid)::oid, indrelid)::bigint, indisvalid)), '[]')
	FROM pg_index WHERE indexrelid >= 16384
$$;
COMMENT ON FUNCTION haops_internal.index_list() IS
'each index of this database, with the root of its table, and whether it is valid';

-- ---- Keeping them ----

-- When an index that was in use goes, or its partition, its queries turn to the others: their past says nothing.
-- The set operations keep the time linear, whatever the statistics of these tables say.
CREATE FUNCTION haops_internal.index_usage_watch(of_database oid, indexes json) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	gone pg_catalog.oid[];
BEGIN
	-- The counters of a member go with it. What it has used, or may have since its last sample, is watched anew.
	DELETE FROM haops_internal.index_usage_member m
	WHERE m.in_database = of_database AND m.member NOT IN (SELECT d.member FROM haops_internal.data_members() d);
	IF FOUND THEN
		UPDATE haops_internal.index_seen SET seen_at = clock_timestamp() WHERE in_database = of_database;
		DELETE FROM haops_internal.index_usage u
		WHERE u.in_database = of_database AND u.member NOT IN (SELECT d.member FROM haops_internal.data_members() d);
	END IF;
	INSERT INTO haops_internal.index_usage_member AS m (member, is_primary, in_database)
	SELECT d.member, d.this_server, of_database FROM haops_internal.data_members() d
	WHERE NOT EXISTS (SELECT FROM haops_internal.index_usage_member k -- a conflict would lock the row, which writes WAL
		WHERE (k.in_database, k.member, k.is_primary) = (of_database, d.member, d.this_server))
	ON CONFLICT (in_database, member) DO UPDATE SET is_primary = excluded.is_primary;

	gone := ARRAY(SELECT index_relation FROM (
		SELECT index_relation, whole_table FROM haops_internal.index_seen WHERE in_database = of_database
		EXCEPT SELECT (e ->> 0)::oid, (e ->> 1)::oid FROM json_array_elements(indexes) e) AS g);
	IF gone <> '{}' THEN
		UPDATE haops_internal.index_seen SET seen_at = clock_timestamp()
		WHERE in_database = of_database AND whole_table = ANY (ARRAY(
			SELECT DISTINCT s.whole_table FROM haops_internal.index_seen s
			WHERE s.in_database = of_database AND s.index_relation = ANY (ARRAY(SELECT unnest(gone) INTERSECT
				SELECT u.index_relation FROM haops_internal.index_usage u WHERE u.in_database = of_database))));
		DELETE FROM haops_internal.index_seen WHERE in_database = of_database AND index_relation = ANY (gone);
	END IF;
	INSERT INTO haops_internal.index_seen
	SELECT (e ->> 0)::oid, clock_timestamp(), (e ->> 1)::oid, of_database FROM json_array_elements(indexes) e
	WHERE (e ->> 2)::boolean ON CONFLICT DO NOTHING;
END
$$;
COMMENT ON FUNCTION haops_internal.index_usage_watch(oid, json) IS
'follows the members, and the result of haops_internal.index_list() in a database';

CREATE FUNCTION haops_internal.index_usage_store(of_member text, answer json,
	of_database oid DEFAULT haops_internal.this_database()) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH said AS MATERIALIZED (
		SELECT (e ->> 0)::oid AS index_relation, (e ->> 1)::bigint AS scans, (e ->> 2)::bigint AS tuples_read,
			(e ->> 3)::bigint AS tuples_fetched,
			clock_timestamp() - make_interval(secs => (e ->> 4)::float8) AS last_scan
		FROM json_array_elements(CASE json_typeof(answer -> 'indexes') WHEN 'array' THEN answer -> 'indexes' END) AS e),
	forgotten AS (
		DELETE FROM haops_internal.index_usage u WHERE (u.in_database, u.member) = (of_database, of_member)
			AND u.index_relation NOT IN (SELECT s.index_relation FROM said s))
	INSERT INTO haops_internal.index_usage AS u
	SELECT of_member, s.index_relation, s.scans, s.tuples_read, s.tuples_fetched, s.last_scan, of_database FROM said s
	WHERE NOT EXISTS (SELECT FROM haops_internal.index_usage k -- a conflict would lock the row, which writes WAL
		WHERE (k.in_database, k.member, k.index_relation, k.scans, k.tuples_read, k.tuples_fetched)
			= (of_database, of_member, s.index_relation, s.scans, s.tuples_read, s.tuples_fetched) OFFSET 0)
	ON CONFLICT (in_database, member, index_relation) DO UPDATE SET (scans, tuples_read, tuples_fetched, last_scan) =
		(excluded.scans, excluded.tuples_read, excluded.tuples_fetched, excluded.last_scan);

	UPDATE haops_internal.index_usage_member SET taken_at = clock_timestamp(), fault = NULL,
		counted_since = CASE WHEN since IS NOT NULL THEN greatest(counted_since, since) END,
		fed_other_at = CASE WHEN (answer ->> 'feeds_other')::boolean THEN clock_timestamp() ELSE fed_other_at END
	FROM (SELECT clock_timestamp() - make_interval(secs => (answer ->> 'counted_s')::float8)) AS c (since)
	WHERE (in_database, member) = (of_database, of_member)
		AND (fault IS NULL AND since < counted_since + interval '1 min'
			AND (answer ->> 'feeds_other')::boolean = (fed_other_at >= taken_at IS TRUE)
			AND haops_internal.sample_can_wait(taken_at)) IS NOT TRUE
$$;
COMMENT ON FUNCTION haops_internal.index_usage_store(text, json, oid) IS
'stores the answer of a member to haops_internal.index_usage_query()';

CREATE FUNCTION haops_internal.index_usage_missed(of_member text, why text,
	of_database oid DEFAULT haops_internal.this_database()) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	UPDATE haops_internal.index_usage_member SET fault = why
	WHERE (in_database, member) = (of_database, of_member) AND fault IS DISTINCT FROM why
$$;
COMMENT ON FUNCTION haops_internal.index_usage_missed(text, text, oid) IS
'stores why a member did not answer haops_internal.index_usage_query()';

CREATE FUNCTION haops_internal.index_usage_take() RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	answer pg_catalog.json;
	dropped pg_catalog.oid[] := ARRAY(
		SELECT in_database FROM haops_internal.index_usage_member EXCEPT SELECT oid FROM pg_database);
BEGIN
	DELETE FROM haops_internal.index_usage_member WHERE in_database = ANY (dropped);
	DELETE FROM haops_internal.index_usage WHERE in_database = ANY (dropped);
	DELETE FROM haops_internal.index_seen WHERE in_database = ANY (dropped);
	PERFORM haops_internal.index_usage_watch(haops_internal.this_database(), haops_internal.index_list());
	EXECUTE haops_internal.index_usage_query() INTO answer;
	PERFORM haops_internal.index_usage_store(d.member, answer) FROM haops_internal.data_members() d WHERE d.this_server;
END
$$;
COMMENT ON FUNCTION haops_internal.index_usage_take() IS
'samples the index counters of this database on this server; the monitor then asks the other members';

CREATE FUNCTION haops_internal.index_usage_keep(of_database oid, indexes json, answers json, earlier jsonb) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
	IF earlier <> 'null' AND NOT EXISTS (SELECT FROM haops_internal.index_usage_member WHERE in_database = of_database)
	THEN
		INSERT INTO haops_internal.index_usage_member
		SELECT * FROM jsonb_populate_recordset(NULL::haops_internal.index_usage_member, earlier -> 'members');
		INSERT INTO haops_internal.index_usage
		SELECT member, index_relation, scans, tuples_read, tuples_fetched, last_scan, of_database
		FROM jsonb_populate_recordset(NULL::haops_internal.index_usage, nullif(earlier -> 'usage', 'null'));
		INSERT INTO haops_internal.index_seen SELECT index_relation, seen_at, whole_table, of_database
		FROM jsonb_populate_recordset(NULL::haops_internal.index_seen, nullif(earlier -> 'seen', 'null'));
	END IF;
	PERFORM haops_internal.index_usage_watch(of_database, indexes);
	PERFORM CASE json_typeof(answer) WHEN 'object' THEN haops_internal.index_usage_store(d.member, answer, of_database)
		ELSE haops_internal.index_usage_missed(d.member, answer #>> '{}', of_database) END
	FROM haops_internal.data_members() d,
		json_extract_path(answers, CASE WHEN d.this_server THEN '' ELSE d.member END) AS answer;
END
$$;
COMMENT ON FUNCTION haops_internal.index_usage_keep(oid, json, json, jsonb) IS
'stores a sample of another database. answers has the answer or the fault of each member, and that of this server under
an empty name. earlier has the rows that the database kept itself, which count if there are none here yet';

-- ---- Reading them ----

-- Like a view, it reads the tables with its owner's rights.
CREATE FUNCTION haops_internal.index_history_of(of_database oid) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL SAFE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT jsonb_build_object('members', jsonb_agg(m),
		'usage', (SELECT jsonb_agg(jsonb_build_array(member, index_relation, scans, tuples_read, last_scan))
			FROM haops_internal.index_usage WHERE in_database = of_database),
		'seen', (SELECT jsonb_object_agg(index_relation, jsonb_build_array(seen_at, whole_table))
			FROM haops_internal.index_seen WHERE in_database = of_database))
	FROM haops_internal.index_usage_member m WHERE m.in_database = of_database HAVING count(*) > 0
$$;
COMMENT ON FUNCTION haops_internal.index_history_of(oid) IS 'what is kept here of a database; NULL: nothing';

CREATE FUNCTION haops_internal.index_history(OUT history jsonb)
LANGUAGE C STABLE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp
AS 'MODULE_PATHNAME', 'ha_api_index_history';
COMMENT ON FUNCTION haops_internal.index_history() IS
'haops_internal.index_history_of() this database, from the database that keeps it';

CREATE VIEW haops_internal.index_history_member AS
	SELECT * FROM pg_catalog.jsonb_to_recordset(haops_internal.index_history() -> 'members') AS m (member text,
		is_primary boolean, counted_since timestamptz, taken_at timestamptz, fault text, fed_other_at timestamptz);
COMMENT ON VIEW haops_internal.index_history_member IS 'the rows of index_usage_member for this database';

GRANT SELECT ON haops_internal.index_usage_member, haops_internal.index_usage, haops_internal.index_seen,
	haops_internal.index_history_member TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.index_usage_query(), haops_internal.index_history_of(oid),
	haops_internal.index_history() TO pg_monitor, haops_operator;
