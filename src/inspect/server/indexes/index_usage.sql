-- index_usage.sql: indexes that no member uses. PostgreSQL counts index scans on each server separately.

CREATE TABLE haops_internal.index_usage_member (
	member text PRIMARY KEY, is_primary boolean NOT NULL, counted_since timestamptz, taken_at timestamptz, fault text,
	fed_other_at timestamptz, in_database oid);
COMMENT ON TABLE haops_internal.index_usage_member IS
'members whose index counters were sampled, the start of these counters, and when a standby that is no member
followed them last; a copy of a database has these rows, and not its counters';

CREATE TABLE haops_internal.index_usage (
	member text NOT NULL, index_relation oid NOT NULL, scans bigint NOT NULL, tuples_read bigint NOT NULL,
	tuples_fetched bigint NOT NULL, last_scan timestamptz, PRIMARY KEY (member, index_relation));
COMMENT ON TABLE haops_internal.index_usage IS 'index scan counters of each member, from its last sample';

CREATE TABLE haops_internal.index_seen (
	index_relation oid PRIMARY KEY, seen_at timestamptz NOT NULL, whole_table oid NOT NULL);
COMMENT ON TABLE haops_internal.index_seen IS 'since when each index of this database is watched';

-- When an index that was in use goes, or its partition, its queries turn to the others: their past says nothing.
CREATE VIEW haops_internal.index_usage_outdated AS
	SELECT g.whole_table FROM haops_internal.index_seen g JOIN haops_internal.index_usage u USING (index_relation)
	LEFT JOIN pg_catalog.pg_index i ON i.indexrelid = g.index_relation
	WHERE g.whole_table IS DISTINCT FROM coalesce(pg_catalog.pg_partition_root(i.indrelid)::oid, i.indrelid);
COMMENT ON VIEW haops_internal.index_usage_outdated IS 'tables whose indexes are watched anew from the next sample on';
COMMENT ON COLUMN haops_internal.index_usage_outdated.whole_table IS 'OID of the table';

-- ---- Samples ----

-- The monitor asks every member the same query. pg_stat_database shows a manual reset of the counters. A crash resets
-- all counters of the server at once, which shows only in the server-wide ones. The answer contains ages, not times,
-- because clocks differ. Without track_counts nothing is counted: the counters then start now, again and again.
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
				WHERE i.indexrelid >= 16384 AND pg_catalog.pg_stat_get_numscans(i.indexrelid) > 0))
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

CREATE FUNCTION haops_internal.index_usage_store(of_member text, answer json) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	WITH said AS MATERIALIZED (
		SELECT (e ->> 0)::oid AS index_relation, (e ->> 1)::bigint AS scans, (e ->> 2)::bigint AS tuples_read,
			(e ->> 3)::bigint AS tuples_fetched,
			clock_timestamp() - make_interval(secs => (e ->> 4)::float8) AS last_scan
		FROM json_array_elements(CASE json_typeof(answer -> 'indexes') WHEN 'array' THEN answer -> 'indexes' END) AS e),
	forgotten AS (
		DELETE FROM haops_internal.index_usage u WHERE u.member = of_member
			AND NOT EXISTS (SELECT FROM said s WHERE s.index_relation = u.index_relation))
	INSERT INTO haops_internal.index_usage AS u
	SELECT of_member, s.index_relation, s.scans, s.tuples_read, s.tuples_fetched, s.last_scan FROM said s
	ON CONFLICT (member, index_relation) DO UPDATE SET (scans, tuples_read, tuples_fetched, last_scan) =
		(excluded.scans, excluded.tuples_read, excluded.tuples_fetched, excluded.last_scan)
	WHERE (u.scans, u.tuples_read, u.tuples_fetched) IS DISTINCT FROM
		(excluded.scans, excluded.tuples_read, excluded.tuples_fetched);

	UPDATE haops_internal.index_usage_member SET taken_at = clock_timestamp(), fault = NULL,
		counted_since = CASE WHEN since IS NOT NULL THEN greatest(counted_since, since) END,
		fed_other_at = CASE WHEN (answer ->> 'feeds_other')::boolean THEN clock_timestamp() ELSE fed_other_at END
	FROM (SELECT clock_timestamp() - make_interval(secs => (answer ->> 'counted_s')::float8)) AS c (since)
	WHERE member = of_member
$$;
COMMENT ON FUNCTION haops_internal.index_usage_store(text, json) IS
'stores the answer of a member to haops_internal.index_usage_query()';

CREATE FUNCTION haops_internal.index_usage_missed(of_member text, why text) RETURNS void
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$ UPDATE haops_internal.index_usage_member SET fault = why WHERE member = of_member $$;
COMMENT ON FUNCTION haops_internal.index_usage_missed(text, text) IS
'stores why a member did not answer haops_internal.index_usage_query()';

CREATE FUNCTION haops_internal.index_usage_take() RETURNS void
LANGUAGE plpgsql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
	answer pg_catalog.json;
	here pg_catalog.oid := (SELECT oid FROM pg_database WHERE datname = current_database());
BEGIN
	-- The counters of a member go with it. What it has used, or may have since its last sample, is watched anew.
	DELETE FROM haops_internal.index_usage_member m
	WHERE m.member NOT IN (SELECT d.member FROM haops_internal.data_members() d) OR m.in_database <> here;
	IF FOUND THEN
		UPDATE haops_internal.index_seen SET seen_at = clock_timestamp();
	END IF;
	DELETE FROM haops_internal.index_usage u
	WHERE u.member NOT IN (SELECT m.member FROM haops_internal.index_usage_member m);
	INSERT INTO haops_internal.index_usage_member AS m (member, is_primary, in_database)
	SELECT d.member, d.this_server, here FROM haops_internal.data_members() d
	ON CONFLICT (member) DO UPDATE SET is_primary = excluded.is_primary WHERE m.is_primary <> excluded.is_primary;

	UPDATE haops_internal.index_seen SET seen_at = clock_timestamp()
	WHERE whole_table IN (TABLE haops_internal.index_usage_outdated);
	DELETE FROM haops_internal.index_seen s WHERE NOT EXISTS (SELECT FROM pg_index i
		WHERE i.indexrelid = s.index_relation AND s.whole_table = coalesce(pg_partition_root(i.indrelid), i.indrelid));
	INSERT INTO haops_internal.index_seen
	SELECT i.indexrelid, clock_timestamp(), coalesce(pg_partition_root(i.indrelid), i.indrelid) FROM pg_index i
	WHERE i.indexrelid >= 16384 AND i.indisvalid AND NOT EXISTS (
		SELECT FROM haops_internal.index_seen s WHERE s.index_relation = i.indexrelid);
	EXECUTE haops_internal.index_usage_query() INTO answer;
	PERFORM haops_internal.index_usage_store(d.member, answer) FROM haops_internal.data_members() d WHERE d.this_server;
END
$$;
COMMENT ON FUNCTION haops_internal.index_usage_take() IS
'samples the index counters of this server; the monitor then asks the other members';

-- ---- The verdicts ----

CREATE VIEW haops_internal.unused_indexes AS
	WITH RECURSIVE up AS (		-- partitions of an index are judged with it
		SELECT h.inhrelid AS leaf, h.inhparent AS top
		FROM pg_catalog.pg_inherits h JOIN pg_catalog.pg_index i ON i.indexrelid = h.inhrelid
		UNION ALL
		SELECT u.leaf, h.inhparent FROM up u JOIN pg_catalog.pg_inherits h ON h.inhrelid = u.top),
	counted AS (
		SELECT coalesce(p.top, u.index_relation) AS index_relation, u.member, pg_catalog.sum(u.scans)::bigint AS scans,
			pg_catalog.sum(u.tuples_read)::bigint AS tuples_read, pg_catalog.max(u.last_scan) AS last_scan
		FROM haops_internal.index_usage u LEFT JOIN up p ON p.leaf = u.index_relation
		GROUP BY 1, 2),
	usage AS (
		SELECT c.index_relation, pg_catalog.sum(c.scans)::bigint AS scans,
			pg_catalog.sum(c.tuples_read)::bigint AS tuples_read, pg_catalog.max(c.last_scan) AS last_scan,
			coalesce(pg_catalog.sum(c.scans) FILTER (WHERE m.is_primary), 0) AS on_primary,
			pg_catalog.jsonb_object_agg(c.member, c.scans) AS scans_by_member
		FROM counted c JOIN haops_internal.index_usage_member m ON m.member = c.member
		GROUP BY c.index_relation),
	heard AS (
		SELECT pg_catalog.max(m.counted_since) AS counted_since, pg_catalog.max(m.fed_other_at) AS fed_other_at,
			pg_catalog.string_agg(m.member, ', ' ORDER BY m.counted_since DESC NULLS LAST, m.member) AS members,
			haops_internal.msg_join('; ', VARIADIC pg_catalog.array_agg(coalesce(
					haops_internal.msg('index.sample_failed', m.member, m.fault),
					haops_internal.msg('index.sample_old', m.member,
						pg_catalog.concat(pg_catalog.date_trunc('second', m.taken_at)))) ORDER BY m.member)
				FILTER (WHERE m.fault IS NOT NULL OR m.taken_at IS NULL OR m.counted_since IS NULL
					OR m.taken_at < pg_catalog.clock_timestamp() - interval '1 hour')) AS unheard,
			-- The owner of a database is not to have others' indexes dropped; and his value hides the server's.
			coalesce((SELECT CASE p.source WHEN 'database' THEN greatest(p.setting::bigint, 366 * 86400)
				ELSE p.setting::bigint END FROM pg_catalog.pg_settings p WHERE p.name = 'pg_haops.unused_index_after'),
				2592000)::double precision * interval '1 second' AS needed
		FROM haops_internal.index_usage_member m JOIN pg_catalog.pg_database d ON d.oid = m.in_database
		WHERE d.datname = pg_catalog.current_database()),
	judged AS (
		SELECT n.nspname, t.relname AS table_name, c.relname, c.relkind, i.indexrelid, i.indrelid,
			coalesce(u.scans, 0) AS scans, coalesce(u.tuples_read, 0) AS tuples_read, u.last_scan,
			coalesce(u.scans_by_member, '{}') AS scans_by_member,
			greatest(w.counted_since, s.seen_at) AS counted_since, w.unheard, w.needed, w.fed_other_at,
			u.scans IS NULL AND (pg_catalog.pg_stat_get_numscans(i.indexrelid) > 0
				OR i.indexrelid IN (SELECT up.top FROM up WHERE pg_catalog.pg_stat_get_numscans(up.leaf) > 0)) AS woken,
			w.members IS NOT NULL AND s.seen_at IS NOT NULL
				AND s.whole_table NOT IN (TABLE haops_internal.index_usage_outdated) AS sampled,
			s.seen_at > w.counted_since AS young,
			EXISTS (SELECT FROM pg_catalog.pg_inherits h WHERE h.inhrelid = t.oid) AS of_partition,
			t.relkind = 'r' AND t.relhassubclass AS of_parent,
			i.indexprs IS NOT NULL AS on_expression, i.indpred IS NOT NULL AS partial, i.indisclustered,
			coalesce(u.scans, 0) > 0 AND u.on_primary = 0 AS standbys_only,
			coalesce((SELECT pg_catalog.min(k.conname::text) FROM pg_catalog.pg_constraint k
				WHERE k.conrelid = i.indrelid AND k.contype = 'f' AND i.indkey[0] = ANY (k.conkey)),
				CASE c.relkind WHEN 'I' THEN (SELECT pg_catalog.min(k.conname::text) FROM up
					JOIN pg_catalog.pg_index x ON x.indexrelid = up.leaf
					JOIN pg_catalog.pg_constraint k ON k.conrelid = x.indrelid AND k.contype = 'f'
					WHERE up.top = i.indexrelid AND x.indkey[0] = ANY (k.conkey)) END) AS serves
		FROM pg_catalog.pg_index i
		JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
		JOIN pg_catalog.pg_class t ON t.oid = i.indrelid
		JOIN pg_catalog.pg_namespace n ON n.oid = t.relnamespace
		LEFT JOIN usage u ON u.index_relation = i.indexrelid
		LEFT JOIN haops_internal.index_seen s ON s.index_relation = i.indexrelid
		CROSS JOIN heard w
		WHERE NOT c.relispartition AND i.indisvalid AND i.indisready AND i.indislive
			AND NOT (i.indisunique OR i.indisexclusion OR i.indisreplident)
			AND t.relkind IN ('r', 'p', 'm') AND t.relpersistence <> 't'
			AND n.nspname NOT IN ('information_schema', 'haops', 'haops_internal') AND n.nspname !~ '^pg_'
			AND (u.scans IS NULL OR u.on_primary = 0 OR u.scans <= 100 AND u.tuples_read <= u.scans)),
	verdicts AS (
		SELECT j.*, CASE WHEN j.standbys_only THEN 'used on standbys only'
			WHEN NOT j.sampled OR j.woken THEN 'insufficient history'
			WHEN j.unheard IS NOT NULL THEN 'unknown'
			WHEN j.counted_since > pg_catalog.clock_timestamp() - j.needed THEN 'insufficient history'
			WHEN j.serves IS NOT NULL THEN 'serves a foreign key'
			WHEN j.scans > 0 THEN 'hardly scanned'
			WHEN j.of_partition THEN 'of a partition'
			WHEN j.indexrelid IN (SELECT coalesce(p.top, r.covering_relation) FROM haops_internal.redundant_indexes r
				LEFT JOIN up p ON p.leaf = r.covering_relation) THEN 'replaces another'
			ELSE 'unused' END AS verdict
		FROM judged j)
	SELECT v.nspname AS schema, v.table_name AS "table", v.relname AS index, v.verdict,
		CASE v.verdict
			WHEN 'used on standbys only' THEN haops_internal.msg('index.standbys_only')
			WHEN 'unknown' THEN v.unheard
			WHEN 'insufficient history' THEN CASE
				WHEN NOT v.sampled THEN haops_internal.msg('index.not_sampled')
				WHEN v.woken THEN haops_internal.msg('index.scanned_since')
				WHEN v.young THEN haops_internal.msg('index.known_since',
					pg_catalog.date_trunc('second', v.counted_since))
				ELSE haops_internal.msg('index.counters_reset',
					pg_catalog.date_trunc('second', v.counted_since)) END
			WHEN 'replaces another' THEN haops_internal.msg('index.replaces_another')
			WHEN 'of a partition' THEN haops_internal.msg('index.of_partition')
			WHEN 'hardly scanned' THEN
				haops_internal.msg('index.hardly_scanned')
			WHEN 'serves a foreign key' THEN haops_internal.msg('index.serves_key', v.serves)
			ELSE haops_internal.msg('index.unused',
				pg_catalog.date_trunc('second', v.counted_since)) END AS why,
		v.scans, v.tuples_read, v.last_scan, v.scans_by_member, v.counted_since,
		haops_internal.index_bytes(v.indexrelid) AS bytes,
		NULLIF(pg_catalog.array_remove(ARRAY[(SELECT haops_internal.collation_warning()),
			CASE WHEN v.on_expression THEN 'index.expression_statistics' END,
			CASE WHEN v.verdict = 'unused' AND (v.on_expression OR v.partial
					OR EXISTS (SELECT FROM pg_catalog.pg_description d WHERE d.objoid = v.indexrelid))
				AND haops_internal.index_undo(v.indexrelid) IS NULL
				THEN 'index.no_undo' END,
			CASE WHEN EXISTS (SELECT FROM pg_catalog.pg_stat_activity a WHERE a.datname = pg_catalog.current_database()
					AND a.state <> 'idle' AND a.backend_type !~ '^(walsender|autovacuum|pg_haops)'
					AND a.pid <> pg_catalog.pg_backend_pid()
					AND (a.query_start < pg_catalog.now() - greatest(least(v.needed, '1 day'), '5 s')
						OR a.query ~* 'and[[:space:]]+chain'))
				THEN 'index.unreported_scans' END,
			CASE WHEN v.of_parent THEN 'index.template' END,
			CASE WHEN v.indisclustered THEN 'index.clustered' END,
			CASE WHEN EXISTS (SELECT FROM pg_catalog.pg_replication_slots s WHERE s.slot_type = 'physical'
					AND s.slot_name !~ '^(pg_haops|haops_backup$)')
				OR EXISTS (SELECT FROM pg_catalog.pg_stat_activity a WHERE a.backend_type = 'walsender'
					AND a.datid IS NULL AND a.usename !~ '^haops_')
				OR v.fed_other_at > pg_catalog.clock_timestamp() - greatest(v.needed, interval '1 hour')
				THEN 'index.other_standby' END,
			CASE WHEN v.partial THEN 'index.partial' END], NULL), '{}') AS warnings,
		CASE v.verdict WHEN 'unused' THEN haops_internal.briefly(pg_catalog.format('DROP INDEX %s%I.%I',
			CASE v.relkind WHEN 'i' THEN 'CONCURRENTLY ' ELSE '' END, v.nspname, v.relname)) END AS drop_statement,
		CASE v.verdict WHEN 'unused' THEN
			haops_internal.index_undo(v.indexrelid) END AS create_statement,
		v.indexrelid AS index_relation
	FROM verdicts v
	ORDER BY v.verdict <> 'unused', bytes DESC NULLS LAST;
COMMENT ON VIEW haops_internal.unused_indexes IS 'source of haops.unused_indexes';
GRANT SELECT ON haops_internal.unused_indexes TO pg_monitor, haops_operator;

CREATE VIEW haops.unused_indexes AS
	SELECT schema, "table", index, verdict, haops_internal.format_message(why) COLLATE "C" AS why, scans, tuples_read,
		last_scan, scans_by_member, counted_since, bytes, CASE WHEN warnings IS NOT NULL
			THEN ARRAY(SELECT haops_internal.format_message(haops_internal.msg(pg_catalog.unnest(warnings))))
		END AS warnings, drop_statement, create_statement, index_relation
	FROM haops_internal.unused_indexes;
COMMENT ON VIEW haops.unused_indexes IS
'indexes that no query uses on any member; unique, exclusion and replica identity indexes are left out';
COMMENT ON COLUMN haops.unused_indexes.schema IS 'schema of the table and its indexes';
COMMENT ON COLUMN haops.unused_indexes."table" IS 'name of the table';
COMMENT ON COLUMN haops.unused_indexes.index IS 'name of the index';
COMMENT ON COLUMN haops.unused_indexes.verdict IS
'unused; hardly scanned; serves a foreign key; replaces another; of a partition; used on standbys only;
insufficient history; unknown: a member did not answer';
COMMENT ON COLUMN haops.unused_indexes.why IS 'reason of the verdict';
COMMENT ON COLUMN haops.unused_indexes.scans IS 'index scans on all members, by queries and by the planner';
COMMENT ON COLUMN haops.unused_indexes.tuples_read IS 'index entries that these scans returned';
COMMENT ON COLUMN haops.unused_indexes.last_scan IS 'time of the last scan; NULL before PostgreSQL 16';
COMMENT ON COLUMN haops.unused_indexes.scans_by_member IS 'index scans on each member that has any';
COMMENT ON COLUMN haops.unused_indexes.counted_since IS 'start of the period that the counters of all members cover';
COMMENT ON COLUMN haops.unused_indexes.bytes IS 'size on disk, of all partitions';
COMMENT ON COLUMN haops.unused_indexes.warnings IS 'what to check before you drop the index; NULL: nothing';
COMMENT ON COLUMN haops.unused_indexes.drop_statement IS 'statement that drops the index; NULL: do not drop it';
COMMENT ON COLUMN haops.unused_indexes.create_statement IS
'statement that creates the index again; NULL: not to be dropped, or as in haops.redundant_indexes';
COMMENT ON COLUMN haops.unused_indexes.index_relation IS 'OID of the index';

GRANT SELECT ON haops_internal.index_usage_member, haops_internal.index_usage, haops_internal.index_seen,
	haops_internal.index_usage_outdated, haops.unused_indexes
	TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.index_usage_query() TO pg_monitor, haops_operator;
