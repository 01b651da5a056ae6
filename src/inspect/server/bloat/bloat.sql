-- bloat.sql: bloat of tables and indexes, estimated and measured.

CREATE FUNCTION haops.relation_bloat(of_relation regclass,
	OUT relation regclass, OUT part text, OUT access_method text, OUT bytes bigint, OUT live_bytes bigint,
	OUT padding_bytes bigint, OUT dropped_column_bytes bigint, OUT dead_bytes bigint, OUT held_bytes bigint,
	OUT free_bytes bigint, OUT fillfactor_reserve_bytes bigint, OUT deleted_pages_bytes bigint,
	OUT reclaimable_bytes bigint, OUT reclaimable_percent double precision, OUT low_percent double precision,
	OUT high_percent double precision, OUT lasting_percent double precision, OUT reclaimable_by text,
	OUT verdict text, OUT method text, OUT pages_read bigint, OUT pages_total bigint, OUT note text)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE ROWS 5
AS 'MODULE_PATHNAME', 'ha_api_relation_bloat';
COMMENT ON FUNCTION haops.relation_bloat(regclass) IS
'measures the bloat of a table, its TOAST table and its indexes, or of one index, from a sample of pages';

CREATE FUNCTION haops_internal.row_widths(of_indexes boolean, OUT relation oid, OUT row_bytes double precision,
	OUT padding_bytes double precision, OUT columns_unknown integer, OUT varying boolean,
	OUT columns_dropped integer, OUT columns_added integer,
	OUT distinct_count double precision, OUT distinct_share double precision, OUT null_share double precision,
	OUT deduplicates boolean)
RETURNS SETOF record
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED ROWS 100000
AS 'MODULE_PATHNAME', 'ha_api_row_widths';
COMMENT ON FUNCTION haops_internal.row_widths(boolean) IS
'average width of the rows of each table, or of the entries of each index, from the statistics of ANALYZE';

CREATE FUNCTION haops_internal.statistics_age(relation oid) RETURNS integer
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_statistics_age';
COMMENT ON FUNCTION haops_internal.statistics_age(oid) IS
'age of the transaction that last wrote the statistics of a table; NULL: it has none';
GRANT EXECUTE ON FUNCTION haops_internal.statistics_age(oid) TO pg_monitor, haops_operator;

-- May all rows have changed since the last ANALYZE? Standbys and new leaders have no counters that say so. But TRUNCATE
-- writes a new row of pg_class, where VACUUM and ANALYZE write in place (15 to 19; story 156).
CREATE VIEW haops_internal.old_statistics AS
	SELECT c.oid AS relation FROM pg_catalog.pg_class c
	WHERE c.relkind IN ('r', 'm') AND c.relpages > 0 AND CASE
		WHEN pg_catalog.pg_stat_get_mod_since_analyze(c.oid) >= greatest(c.reltuples, 1000) THEN true
		WHEN c.relfilenode NOT IN (0, c.oid)
			AND pg_catalog.pg_stat_get_analyze_count(c.oid) + pg_catalog.pg_stat_get_autoanalyze_count(c.oid) = 0
		THEN pg_catalog.age(c.xmin) < haops_internal.statistics_age(c.oid) END;
COMMENT ON VIEW haops_internal.old_statistics IS 'tables whose statistics may no longer describe their rows';
COMMENT ON COLUMN haops_internal.old_statistics.relation IS 'OID of the table';

-- OFFSET 0 keeps the planner from evaluating the expressions of a step again in later steps.
CREATE VIEW haops_internal.table_bloat AS
	WITH leaf AS (
		SELECT c.oid, c.relnamespace, c.relname, c.relispartition, c.relpages::bigint * b.size AS bytes,
			b.size, c.reltuples,
			t.relpages::bigint * b.size AS toast_bytes,
			CASE WHEN t.reltuples > 0 OR t.relpages > 0 AND t.reltuples = 0 THEN
				greatest(t.relpages - ceil(t.reltuples / 4), 0)::bigint * b.size END AS toast_reclaimable_bytes,
			CASE WHEN c.reloptions IS NULL THEN 0 ELSE b.size * (100 -
				coalesce(substring(c.reloptions::text FROM '[{,]fillfactor=([1-9][0-9]0?)[,}]')::integer, 100)) / 100
			END AS reserve,
			w.row_bytes + 4 AS row_bytes, w.padding_bytes, w.columns_unknown, w.varying, w.columns_dropped,
			w.columns_added,
			c.relpages > 0 AND c.reltuples >= 0 AND w.columns_unknown = 0 AS known,
			c.oid IN (TABLE haops_internal.old_statistics) AS old
		FROM pg_catalog.pg_class c
		CROSS JOIN (SELECT pg_catalog.current_setting('block_size')::integer AS size) b
		JOIN haops_internal.row_widths(false) w ON w.relation = c.oid
		LEFT JOIN pg_catalog.pg_class t ON t.oid = c.reltoastrelid AND c.reltoastrelid <> 0
		WHERE c.relkind IN ('r', 'm')),
	estimate AS (
		SELECT leaf.*,
			CASE WHEN known THEN size * ceil(reltuples / greatest(1, CASE WHEN varying AND row_bytes < size / 8
				THEN (size - 24 - reserve - row_bytes / 2) / row_bytes
				ELSE floor((size - 24 - reserve) / row_bytes) END)) END AS expected
		FROM leaf OFFSET 0),
	one AS (
		SELECT oid, relnamespace, relname, relispartition, bytes, toast_bytes, expected::bigint AS expected_bytes,
			CASE WHEN known THEN greatest(bytes - expected, 0)::bigint END AS reclaimable_bytes,
			toast_reclaimable_bytes,
			CASE WHEN known THEN (reserve * expected / size)::bigint END AS fillfactor_reserve_bytes,
			CASE WHEN known THEN (padding_bytes * reltuples)::bigint END AS padding_bytes,
			columns_dropped, 1::bigint AS tables, known,
			CASE WHEN reltuples < 0 OR bytes = 0 THEN haops_internal.msg('bloat.never_analyzed')
				WHEN columns_unknown > 0 THEN haops_internal.msg('bloat.unknown_columns', columns_unknown)
				WHEN old AND expected < 0.7 * bytes AND reltuples * size >= 0.7 * bytes -- no row is larger than a page
					THEN haops_internal.msg('bloat.rows_changed')
				WHEN columns_dropped > 0 THEN haops_internal.msg_join('; ',
					haops_internal.msg('bloat.dropped_columns', columns_dropped),
					CASE WHEN toast_bytes >= 1048576 THEN haops_internal.msg('bloat.dropped_toast') END)
				WHEN columns_added > 0 THEN haops_internal.msg('bloat.added_columns', columns_added)
				WHEN expected < 0.7 * bytes AND pg_catalog.pg_stat_get_mod_since_analyze(oid) > 0
					AND pg_catalog.pg_stat_get_tuples_inserted(oid) BETWEEN 0.9 * reltuples AND 1.1 * reltuples
					AND pg_catalog.pg_stat_get_tuples_updated(oid) + pg_catalog.pg_stat_get_tuples_deleted(oid) = 0
					THEN haops_internal.msg('bloat.rows_added')
			END AS note
		FROM estimate),
	part AS (
		SELECT pg_catalog.pg_partition_root(oid)::oid AS oid, sum(bytes)::bigint AS bytes,
			sum(toast_bytes)::bigint AS toast_bytes, sum(expected_bytes)::bigint AS expected_bytes,
			sum(reclaimable_bytes)::bigint AS reclaimable_bytes,
			sum(toast_reclaimable_bytes)::bigint AS toast_reclaimable_bytes,
			sum(fillfactor_reserve_bytes)::bigint AS fillfactor_reserve_bytes,
			sum(padding_bytes)::bigint AS padding_bytes, max(columns_dropped) AS columns_dropped, count(*) AS tables,
			bool_or(known) AS known, count(*) FILTER (WHERE NOT known) AS unknown,
			sum(reclaimable_bytes) FILTER (WHERE note ->> 0 IN ('bloat.rows_changed', 'bloat.rows_added'))
				AS uncertain_bytes
		FROM one WHERE relispartition GROUP BY 1),
	every AS (
		SELECT *, 0 AS unknown FROM one
		UNION ALL
		SELECT p.oid, c.relnamespace, c.relname, false, p.bytes, p.toast_bytes, p.expected_bytes, p.reclaimable_bytes,
			p.toast_reclaimable_bytes, p.fillfactor_reserve_bytes, p.padding_bytes, p.columns_dropped, p.tables,
			p.known,
			haops_internal.msg(CASE WHEN (p.reclaimable_bytes - p.uncertain_bytes) * 10 < p.bytes * 3
				THEN 'bloat.partitions_changed' ELSE 'bloat.sum' END,
				CASE WHEN p.unknown > 0 THEN haops_internal.msg('bloat.some_partitions', p.tables, p.unknown)
					ELSE haops_internal.msg('bloat.partitions', p.tables) END), p.unknown
		FROM part p JOIN pg_catalog.pg_class c ON c.oid = p.oid)
	SELECT n.nspname AS schema, e.relname AS "table", e.oid AS relation, e.bytes, e.toast_bytes, e.expected_bytes,
		e.reclaimable_bytes,
		round(1000 * e.reclaimable_bytes::double precision / nullif(e.bytes, 0)) / 10 AS reclaimable_percent,
		e.toast_reclaimable_bytes, e.fillfactor_reserve_bytes, e.padding_bytes, e.columns_dropped AS dropped_columns,
		CASE WHEN e.reclaimable_bytes > 0 OR in_toast THEN 'rewrite' END AS reclaimable_by,
		CASE WHEN in_toast THEN 'bloated' ELSE own END AS verdict,
		CASE WHEN e.known THEN 'estimate' ELSE 'not estimated' END AS method,
		CASE WHEN in_toast THEN haops_internal.msg('bloat.toast_size',
			pg_catalog.pg_size_pretty(e.toast_reclaimable_bytes))
			ELSE e.note END AS note, in_toast, e.unknown AS unknown_partitions
	FROM every e JOIN pg_catalog.pg_namespace n ON n.oid = e.relnamespace,
		LATERAL (SELECT CASE WHEN NOT e.known THEN NULL WHEN e.bytes < 1048576 THEN 'small'
			WHEN e.note ->> 0 IN ('bloat.rows_changed', 'bloat.rows_added', 'bloat.partitions_changed') THEN 'uncertain'
			WHEN e.reclaimable_bytes * 10 >= e.bytes * 3 THEN 'bloated' ELSE 'ok' END) AS v (own),
		LATERAL (SELECT own IN ('small', 'ok') AND e.toast_bytes >= 1048576
			AND e.toast_reclaimable_bytes * 10 >= (e.bytes + e.toast_bytes) * 3) AS t (in_toast)
	WHERE n.nspname NOT IN ('haops', 'haops_internal')
	ORDER BY e.reclaimable_bytes + coalesce(e.toast_reclaimable_bytes, 0) DESC NULLS LAST;
COMMENT ON VIEW haops_internal.table_bloat IS 'source of haops.table_bloat';
GRANT SELECT ON haops_internal.table_bloat TO pg_monitor, haops_operator;

CREATE VIEW haops.table_bloat AS
	SELECT schema, "table", relation, bytes, toast_bytes, expected_bytes, reclaimable_bytes, reclaimable_percent,
		toast_reclaimable_bytes, fillfactor_reserve_bytes, padding_bytes, dropped_columns, reclaimable_by, verdict,
		method, haops_internal.format_message(note) AS note
	FROM haops_internal.table_bloat;
COMMENT ON VIEW haops.table_bloat IS
'estimated bloat of each table and materialized view; haops.relation_bloat() measures one of them';
COMMENT ON COLUMN haops.table_bloat.schema IS 'schema of the table';
COMMENT ON COLUMN haops.table_bloat."table" IS 'name of the table';
COMMENT ON COLUMN haops.table_bloat.relation IS 'OID of the table';
COMMENT ON COLUMN haops.table_bloat.bytes IS 'size without TOAST, at the last VACUUM or ANALYZE';
COMMENT ON COLUMN haops.table_bloat.toast_bytes IS
'size of the TOAST table at its last VACUUM; NULL: the table has none';
COMMENT ON COLUMN haops.table_bloat.expected_bytes IS
'size that the rows would need in a new table; NULL: not estimated';
COMMENT ON COLUMN haops.table_bloat.reclaimable_bytes IS 'space that a rewrite would free, without TOAST';
COMMENT ON COLUMN haops.table_bloat.reclaimable_percent IS 'reclaimable_bytes as a percentage of bytes';
COMMENT ON COLUMN haops.table_bloat.toast_reclaimable_bytes IS
'space that a rewrite would free in the TOAST table, at least; NULL: no TOAST table, or never vacuumed';
COMMENT ON COLUMN haops.table_bloat.fillfactor_reserve_bytes IS 'space that the fillfactor keeps free for updates';
COMMENT ON COLUMN haops.table_bloat.padding_bytes IS
'space lost to the alignment of columns; another order of columns would save part of it';
COMMENT ON COLUMN haops.table_bloat.dropped_columns IS
'number of dropped columns; older rows keep their values until a rewrite';
COMMENT ON COLUMN haops.table_bloat.reclaimable_by IS 'rewrite; NULL: nothing to free';
COMMENT ON COLUMN haops.table_bloat.verdict IS
'small: below 1 MB; bloated: 30 % or more of the table, or of the table and its TOAST table together, can be freed; '
'uncertain: bloated according to outdated statistics; ok; NULL: not estimated';
COMMENT ON COLUMN haops.table_bloat.method IS 'estimate or not estimated';
COMMENT ON COLUMN haops.table_bloat.note IS 'why there is no estimate, or what makes it doubtful';

CREATE VIEW haops_internal.bloat_by_part AS
	SELECT b.schema, b."table", b.relation, b.method, p.*
	FROM haops_internal.table_bloat b, LATERAL (
		SELECT 'table', b.bytes, b.reclaimable_bytes, b.reclaimable_percent, b.verdict
		WHERE b.in_toast IS NOT true
		UNION ALL
		SELECT 'toast', b.toast_bytes, b.toast_reclaimable_bytes,
			round(1000 * b.toast_reclaimable_bytes::double precision / b.toast_bytes) / 10, 'bloated'
		WHERE b.toast_bytes >= 1048576 AND b.toast_reclaimable_bytes * 10 >= b.toast_bytes * 3
			AND b.verdict = 'bloated') AS p (part, bytes, reclaimable_bytes, reclaimable_percent, verdict);
COMMENT ON VIEW haops_internal.bloat_by_part IS 'haops.table_bloat, with a row of its own for a bloated TOAST table';

CREATE VIEW haops.index_bloat AS
	WITH base AS (
		SELECT c.oid, c.relnamespace, c.relname, r.relname AS table_name, c.relam,
			c.relpages::bigint * b.size AS bytes, b.size, c.reltuples AS entries, w.row_bytes, w.columns_unknown,
			w.varying, b.size * CASE WHEN c.reloptions IS NULL THEN 90 ELSE
				coalesce(substring(c.reloptions::text FROM '[{,]fillfactor=([1-9][0-9]0?)[,}]')::integer, 90) END / 100
				AS filled,
			w.deduplicates AND (c.reloptions IS NULL OR
				c.reloptions::text !~ '[{,]deduplicate_items=(off|false|no|0)') AS deduplicates,
			least(c.reltuples * (1 - w.null_share),
				w.distinct_count * CASE WHEN w.distinct_share > 0 THEN w.distinct_share * c.reltuples ELSE 1 END)
				AS distinct_keys,
			c.reltuples * w.null_share AS nulls,
			floor((b.size / 10 - 8 - w.row_bytes) / 6) AS posting_max,
			c.relam = 403 AND c.relpages > 0 AND c.reltuples >= 0 AND w.columns_unknown = 0 AS known,
			r.oid IN (TABLE haops_internal.old_statistics) AS old,
			i.indpred IS NOT NULL OR w.varying AND (w.null_share > 0.2 OR r.reltoastrelid <> 0
				AND EXISTS (SELECT FROM pg_catalog.pg_class t WHERE t.oid = r.reltoastrelid AND t.relpages > 0))
					AS vague
		FROM pg_catalog.pg_class c
		CROSS JOIN (SELECT pg_catalog.current_setting('block_size')::integer AS size) b
		JOIN pg_catalog.pg_index i ON i.indexrelid = c.oid
		JOIN pg_catalog.pg_class r ON r.oid = i.indrelid AND r.relkind <> 't'
		JOIN haops_internal.row_widths(true) w ON w.relation = c.oid
		WHERE c.relkind = 'i'),
	leaf AS (
		SELECT base.*,
			CASE WHEN NOT known THEN NULL
				WHEN deduplicates AND posting_max > 1 AND entries > 0 THEN
					greatest(distinct_keys, (entries - nulls) / posting_max, 1) * (row_bytes + 4) +
					CASE WHEN entries - nulls > distinct_keys * 1.01 THEN (entries - nulls) * 6 ELSE 0 END +
					nulls / posting_max * 20 + nulls * 6
				ELSE entries * (row_bytes + 4) END AS leaf_bytes
		FROM base OFFSET 0),
	estimate AS (
		SELECT leaf.*,
			CASE WHEN NOT known THEN NULL WHEN deduplicates THEN leaf_bytes / (filled - 44 - row_bytes / 2)
				ELSE entries / greatest(floor((filled - 44) / (row_bytes + 4)), 1) END AS leaves
		FROM leaf OFFSET 0),
	one AS (
		SELECT estimate.*, CASE WHEN known THEN (size * least(1 + ceil(leaves) +
			CASE WHEN leaves > 1 THEN ceil(leaves * (row_bytes + 4) / (size * 0.7::double precision)) ELSE 0 END,
			bytes / size))::bigint END AS expected_bytes,
			-- A frequent key is stored once, and the others may be far wider than the average of all rows.
			vague OR row_bytes > size / 16 OR varying AND deduplicates AND bytes * 0.49::double precision
				< least(entries * (row_bytes + 4), leaf_bytes + distinct_keys * size / 3) AS doubtful
		FROM estimate OFFSET 0)
	SELECT n.nspname AS schema, o.table_name AS "table", o.relname AS index, o.oid AS relation,
		a.amname AS access_method,
		o.bytes, o.expected_bytes, o.bytes - o.expected_bytes AS reclaimable_bytes,
		round(1000 * (o.bytes - o.expected_bytes)::double precision / nullif(o.bytes, 0)) / 10 AS reclaimable_percent,
		CASE WHEN o.known THEN
			round(1000 * greatest(o.bytes - o.leaf_bytes / 0.7, 0) / o.bytes) / 10 END AS lasting_percent,
		CASE WHEN o.bytes > o.expected_bytes THEN 'reindex' END AS reclaimable_by,
		CASE WHEN NOT o.known THEN NULL WHEN o.bytes < 1048576 THEN 'small'
			WHEN o.leaf_bytes > o.bytes * 0.49::double precision OR o.expected_bytes > o.bytes * 0.7 THEN 'ok'
			WHEN o.old OR o.doubtful THEN 'uncertain' ELSE 'bloated' END AS verdict,
		CASE WHEN o.known THEN 'estimate' ELSE 'not estimated' END AS method,
		haops_internal.format_message(CASE WHEN o.relam <> 403 THEN haops_internal.msg('bloat.not_btree')
			WHEN o.entries < 0 OR o.bytes = 0 THEN haops_internal.msg('bloat.never_analyzed')
			WHEN o.columns_unknown > 0 THEN haops_internal.msg('bloat.unknown_keys', o.columns_unknown)
			WHEN o.old AND o.leaf_bytes <= o.bytes * 0.49::double precision
				THEN haops_internal.msg('bloat.rows_changed')
			WHEN o.doubtful AND o.leaf_bytes <= o.bytes * 0.49::double precision
				THEN haops_internal.msg('bloat.doubtful')
		END) AS note
	FROM one o
	JOIN pg_catalog.pg_namespace n ON n.oid = o.relnamespace
	JOIN pg_catalog.pg_am a ON a.oid = o.relam
	WHERE n.nspname NOT IN ('haops', 'haops_internal')
	ORDER BY reclaimable_bytes DESC NULLS LAST;
COMMENT ON VIEW haops.index_bloat IS 'estimated bloat of each index; haops.relation_bloat() measures one of them';
COMMENT ON COLUMN haops.index_bloat.schema IS 'schema of the index';
COMMENT ON COLUMN haops.index_bloat."table" IS 'table of the index';
COMMENT ON COLUMN haops.index_bloat.index IS 'name of the index';
COMMENT ON COLUMN haops.index_bloat.relation IS 'OID of the index';
COMMENT ON COLUMN haops.index_bloat.access_method IS 'btree, gin, ...';
COMMENT ON COLUMN haops.index_bloat.bytes IS 'size at the last VACUUM or ANALYZE';
COMMENT ON COLUMN haops.index_bloat.expected_bytes IS
'size that the entries would need in a new index; NULL: not estimated';
COMMENT ON COLUMN haops.index_bloat.reclaimable_bytes IS 'space that REINDEX would free';
COMMENT ON COLUMN haops.index_bloat.reclaimable_percent IS 'reclaimable_bytes as a percentage of bytes';
COMMENT ON COLUMN haops.index_bloat.lasting_percent IS
'percentage that stays free after random inserts have filled the index to 70 % again';
COMMENT ON COLUMN haops.index_bloat.reclaimable_by IS 'reindex; NULL: nothing to free';
COMMENT ON COLUMN haops.index_bloat.verdict IS
'small: below 1 MB; bloated: lasting_percent is 30 or more; uncertain: possibly bloated, see note; ok; NULL: not '
'estimated';
COMMENT ON COLUMN haops.index_bloat.method IS 'estimate or not estimated';
COMMENT ON COLUMN haops.index_bloat.note IS 'why there is no estimate, or what makes it doubtful';

CREATE FUNCTION haops_internal.is_measured_sound(of_table oid, of_part text) RETURNS boolean
LANGUAGE sql VOLATILE STRICT PARALLEL UNSAFE COST 100000
SET search_path = pg_catalog, pg_temp
AS $$
	WITH RECURSIVE tree (oid) AS (
		SELECT of_table UNION ALL
		SELECT h.inhrelid FROM tree t JOIN pg_class c ON c.oid = t.oid AND c.relkind = 'p'
		JOIN pg_inherits h ON h.inhparent = t.oid)
	SELECT (sum(b.reclaimable_percent * b.bytes) < 30 * sum(b.bytes)) IS true
	FROM (SELECT oid FROM pg_class WHERE oid = ANY (ARRAY(TABLE tree)) AND relkind IN ('r', 'm')
		ORDER BY relpages DESC LIMIT 5) c, haops.relation_bloat(c.oid) b
	WHERE b.part = of_part AND b.verdict IN ('ok', 'uncertain', 'bloated')
$$;
COMMENT ON FUNCTION haops_internal.is_measured_sound(oid, text) IS
'whether a sample finds no bloat: rows may have grown wider than the statistics know; of partitions the five largest';

GRANT EXECUTE ON FUNCTION haops_internal.is_measured_sound(oid, text) TO pg_monitor, haops_operator;
GRANT SELECT ON haops.table_bloat, haops.index_bloat, haops_internal.bloat_by_part TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops.relation_bloat(regclass), haops_internal.row_widths(boolean)
	TO pg_monitor, haops_operator;
