-- index_usage.sql: indexes that no member uses. PostgreSQL counts index scans on each server separately.

CREATE VIEW haops_internal.unused_indexes AS
	WITH RECURSIVE up AS (		-- partitions of an index are judged with it
		SELECT h.inhrelid AS leaf, h.inhparent AS top
		FROM pg_catalog.pg_inherits h JOIN pg_catalog.pg_index i ON i.indexrelid = h.inhrelid
		UNION ALL
		SELECT u.leaf, h.inhparent FROM up u JOIN pg_catalog.pg_inherits h ON h.inhrelid = u.top),
	kept AS MATERIALIZED (SELECT haops_internal.index_history() AS history),
	sample AS (
		SELECT e ->> 0 AS member, (e ->> 1)::oid AS index_relation, (e ->> 2)::bigint AS scans,
			(e ->> 3)::bigint AS tuples_read, (e ->> 4)::timestamptz AS last_scan
		FROM pg_catalog.jsonb_array_elements((SELECT nullif(history -> 'usage', 'null') FROM kept)) e),
	sampled_member AS (
		SELECT * FROM pg_catalog.jsonb_to_recordset((SELECT history -> 'members' FROM kept)) AS m (member text,
			is_primary boolean, counted_since timestamptz, taken_at timestamptz, fault text, fed_other_at timestamptz)),
	outdated AS (		-- an index that was in use is gone, so the next sample will watch the others anew
		SELECT g.whole_table FROM sample u LEFT JOIN pg_catalog.pg_index i ON i.indexrelid = u.index_relation,
			LATERAL (SELECT ((SELECT history -> 'seen' FROM kept) -> u.index_relation::text ->> 1)::oid) g (whole_table)
		WHERE g.whole_table <> coalesce(pg_catalog.pg_partition_root(i.indrelid)::oid, i.indrelid, 0)),
	counted AS (
		SELECT coalesce(p.top, u.index_relation) AS index_relation, u.member, pg_catalog.sum(u.scans)::bigint AS scans,
			pg_catalog.sum(u.tuples_read)::bigint AS tuples_read, pg_catalog.max(u.last_scan) AS last_scan
		FROM sample u LEFT JOIN up p ON p.leaf = u.index_relation
		GROUP BY 1, 2),
	usage AS (
		SELECT c.index_relation, pg_catalog.sum(c.scans)::bigint AS scans,
			pg_catalog.sum(c.tuples_read)::bigint AS tuples_read, pg_catalog.max(c.last_scan) AS last_scan,
			coalesce(pg_catalog.sum(c.scans) FILTER (WHERE m.is_primary), 0) AS on_primary,
			pg_catalog.jsonb_object_agg(c.member, c.scans) AS scans_by_member
		FROM counted c JOIN sampled_member m ON m.member = c.member
		GROUP BY c.index_relation),
	heard AS (
		SELECT pg_catalog.max(m.counted_since) AS counted_since, pg_catalog.max(m.fed_other_at) AS fed_other_at,
			pg_catalog.string_agg(m.member, ', ' ORDER BY m.counted_since DESC NULLS LAST, m.member) AS members,
			haops_internal.msg_join('; ', VARIADIC pg_catalog.array_agg(coalesce(
					haops_internal.msg('index.sample_failed', m.member, m.fault),
					haops_internal.msg('index.sample_old', m.member,
						pg_catalog.concat(pg_catalog.date_trunc('second', m.taken_at)))) ORDER BY m.member)
				FILTER (WHERE m.fault IS NOT NULL OR m.taken_at IS NULL OR m.counted_since IS NULL
					OR m.taken_at < pg_catalog.clock_timestamp() - haops_internal.sample_lifetime())) AS unheard,
			-- The owner of a database is not to have others' indexes dropped; and his value hides the server's.
			coalesce((SELECT CASE p.source WHEN 'database' THEN greatest(p.setting::bigint, 366 * 86400)
				ELSE p.setting::bigint END FROM pg_catalog.pg_settings p WHERE p.name = 'pg_haops.unused_index_after'),
				2592000)::double precision * interval '1 second' AS needed
		FROM sampled_member m),
	-- The warnings that do not depend on the index are computed once.
	general AS MATERIALIZED (
		SELECT w.*, haops_internal.collation_warning() AS of_collations,
			CASE WHEN EXISTS (SELECT FROM pg_catalog.pg_stat_activity a WHERE a.datname = pg_catalog.current_database()
					AND a.state <> 'idle' AND a.backend_type !~ '^(walsender|autovacuum|pg_haops)'
					AND a.pid <> pg_catalog.pg_backend_pid()
					AND (a.query_start < pg_catalog.now() - greatest(least(w.needed, '1 day'), '5 s')
						OR a.query ~* 'and[[:space:]]+chain'))
				THEN 'index.unreported_scans' END AS of_sessions,
			CASE WHEN EXISTS (SELECT FROM pg_catalog.pg_replication_slots s WHERE s.slot_type = 'physical'
					AND s.slot_name !~ '^(pg_haops|haops_backup$)')
				OR EXISTS (SELECT FROM pg_catalog.pg_stat_activity a WHERE a.backend_type = 'walsender'
					AND a.datid IS NULL AND a.usename !~ '^haops_')
				OR w.fed_other_at > pg_catalog.clock_timestamp() - greatest(w.needed, haops_internal.sample_lifetime())
				THEN 'index.other_standby' END AS of_standbys,
			pg_catalog.clock_timestamp() - w.needed AS needed_since
		FROM heard w),
	judged AS NOT MATERIALIZED (
		SELECT n.nspname, t.relname AS table_name, i.relname, i.relkind, i.indexrelid, i.is_simple,
			coalesce(u.scans, 0) AS scans, coalesce(u.tuples_read, 0) AS tuples_read, u.last_scan,
			coalesce(u.scans_by_member, '{}') AS scans_by_member,
			greatest(w.counted_since, s.seen_at) AS counted_since, w.unheard, w.needed_since,
			w.of_collations, w.of_sessions, w.of_standbys,
			u.scans IS NULL AND (pg_catalog.pg_stat_get_numscans(i.indexrelid) > 0
				OR i.indexrelid IN (SELECT up.top FROM up WHERE pg_catalog.pg_stat_get_numscans(up.leaf) > 0)) AS woken,
			w.members IS NOT NULL AND s.seen_at IS NOT NULL
				AND s.whole_table NOT IN (TABLE outdated) AS sampled,
			s.seen_at > w.counted_since AS young,
			EXISTS (SELECT FROM pg_catalog.pg_inherits h WHERE h.inhrelid = t.oid) AS of_partition,
			t.relkind = 'r' AND t.relhassubclass AS of_parent,
			i.indexprs IS NOT NULL AS on_expression, i.indpred IS NOT NULL AS partial, i.indisclustered,
			coalesce(u.scans, 0) > 0 AND u.on_primary = 0 AS standbys_only,
			coalesce((SELECT pg_catalog.min(k.conname::text) FROM pg_catalog.pg_constraint k
				WHERE k.conrelid = i.indrelid AND k.contype = 'f' AND i.indkey[0] = ANY (k.conkey)),
				CASE i.relkind WHEN 'I' THEN (SELECT pg_catalog.min(k.conname::text) FROM up
					JOIN pg_catalog.pg_index x ON x.indexrelid = up.leaf
					JOIN pg_catalog.pg_constraint k ON k.conrelid = x.indrelid AND k.contype = 'f'
					WHERE up.top = i.indexrelid AND x.indkey[0] = ANY (k.conkey)) END) AS serves
		FROM haops_internal.index_traits i
		JOIN pg_catalog.pg_class t ON t.oid = i.indrelid
		JOIN pg_catalog.pg_namespace n ON n.oid = t.relnamespace
		LEFT JOIN usage u ON u.index_relation = i.indexrelid
		CROSS JOIN LATERAL (SELECT (e ->> 0)::timestamptz, (e ->> 1)::oid
			FROM (SELECT (SELECT history -> 'seen' FROM kept) -> i.indexrelid::text) AS k (e) OFFSET 0)
			AS s (seen_at, whole_table)
		CROSS JOIN general w
		WHERE NOT i.relispartition AND i.is_usable
			AND NOT (i.indisunique OR i.indisexclusion OR i.indisreplident)
			AND t.relkind IN ('r', 'p', 'm') AND t.relpersistence <> 't'
			AND n.nspname NOT IN ('information_schema', 'haops', 'haops_internal') AND n.nspname !~ '^pg_'
			AND (u.scans IS NULL OR u.on_primary = 0 OR u.scans <= 100 AND u.tuples_read <= u.scans))
	SELECT v.nspname AS schema, v.table_name AS "table", v.relname AS index, d.verdict,
		CASE d.verdict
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
		NULLIF(pg_catalog.array_remove(ARRAY[v.of_collations,
			CASE WHEN v.on_expression THEN 'index.expression_statistics' END,
			CASE WHEN d.verdict = 'unused' AND (v.on_expression OR v.partial
					OR EXISTS (SELECT FROM pg_catalog.pg_description d WHERE d.objoid = v.indexrelid))
				AND haops_internal.index_undo(v.indexrelid) IS NULL
				THEN 'index.no_undo' END,
			v.of_sessions,
			CASE WHEN v.of_parent THEN 'index.template' END,
			CASE WHEN v.indisclustered THEN 'index.clustered' END,
			v.of_standbys,
			CASE WHEN v.partial THEN 'index.partial' END], NULL), '{}') AS warnings,
		CASE d.verdict WHEN 'unused' THEN haops_internal.briefly(pg_catalog.format('DROP INDEX %s%I.%I',
			CASE v.relkind WHEN 'i' THEN 'CONCURRENTLY ' ELSE '' END, v.nspname, v.relname)) END AS drop_statement,
		CASE WHEN d.verdict <> 'unused' THEN NULL
			WHEN v.is_simple THEN haops_internal.briefly(haops_internal.index_create_statement(v.indexrelid))
			ELSE haops_internal.index_undo(v.indexrelid) END AS create_statement,
		v.indexrelid AS index_relation
	FROM judged v, LATERAL (
		SELECT CASE WHEN v.standbys_only THEN 'used on standbys only'
			WHEN NOT v.sampled OR v.woken THEN 'insufficient history'
			WHEN v.unheard IS NOT NULL THEN 'unknown'
			WHEN v.counted_since > v.needed_since THEN 'insufficient history'
			WHEN v.serves IS NOT NULL THEN 'serves a foreign key'
			WHEN v.scans > 0 THEN 'hardly scanned'
			WHEN v.of_partition THEN 'of a partition'
			WHEN v.indexrelid IN (SELECT coalesce(p.top, r.covering_relation) FROM haops_internal.redundant_indexes r
				LEFT JOIN up p ON p.leaf = r.covering_relation) THEN 'replaces another'
			ELSE 'unused' END OFFSET 0) AS d (verdict)
	ORDER BY d.verdict <> 'unused', bytes DESC NULLS LAST;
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
COMMENT ON COLUMN haops.unused_indexes.why IS 'reason for the verdict';
COMMENT ON COLUMN haops.unused_indexes.scans IS 'index scans on all members, by queries and by the planner';
COMMENT ON COLUMN haops.unused_indexes.tuples_read IS 'index entries that these scans returned';
COMMENT ON COLUMN haops.unused_indexes.last_scan IS 'time of the last scan; NULL before PostgreSQL 16';
COMMENT ON COLUMN haops.unused_indexes.scans_by_member IS 'index scans on each member that has any';
COMMENT ON COLUMN haops.unused_indexes.counted_since IS 'start of the period that the counters of all members cover';
COMMENT ON COLUMN haops.unused_indexes.bytes IS 'size on disk, of all partitions';
COMMENT ON COLUMN haops.unused_indexes.warnings IS 'what to check before you drop the index; NULL: nothing';
COMMENT ON COLUMN haops.unused_indexes.drop_statement IS 'statement that drops the index; NULL: do not drop it';
COMMENT ON COLUMN haops.unused_indexes.create_statement IS
'statement that recreates the index; NULL: do not drop the index, or see haops.redundant_indexes.create_statement '
'for other reasons';
COMMENT ON COLUMN haops.unused_indexes.index_relation IS 'OID of the index';

GRANT SELECT ON haops.unused_indexes TO pg_monitor, haops_operator;
