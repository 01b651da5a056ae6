-- vacuum.sql: tables that autovacuum has to process, by its own rules.

CREATE FUNCTION haops_internal.autovacuum_limits(
	OUT relation oid, OUT enabled boolean, OUT dead_limit double precision, OUT insert_limit double precision,
	OUT analyze_limit double precision, OUT freeze_limit bigint)
RETURNS SETOF record
LANGUAGE SQL STABLE PARALLEL RESTRICTED ROWS 100000
SET search_path = pg_catalog, pg_temp
AS $$
	WITH setting AS MATERIALIZED (
		SELECT current_setting('autovacuum')::boolean AS enabled,
			current_setting('autovacuum_vacuum_threshold')::float8 AS dead_base,
			current_setting('autovacuum_vacuum_scale_factor')::float8 AS dead_scale,
			coalesce(nullif(current_setting('autovacuum_vacuum_max_threshold', true), '-1')::float8, 'Infinity')
				AS dead_most,
			current_setting('autovacuum_vacuum_insert_threshold')::float8 AS insert_base,
			current_setting('autovacuum_vacuum_insert_scale_factor')::float8 AS insert_scale,
			current_setting('autovacuum_analyze_threshold')::float8 AS analyze_base,
			current_setting('autovacuum_analyze_scale_factor')::float8 AS analyze_scale,
			current_setting('autovacuum_freeze_max_age')::bigint AS freeze_age),
	option AS (
		SELECT c.oid, greatest(c.reltuples, 0)::float8 AS rows, c.relkind,
			CASE WHEN coalesce(c.reloptions, m.reloptions) IS NOT NULL THEN (
				SELECT jsonb_object_agg(o.option_name, o.option_value)
				FROM pg_options_to_table(coalesce(c.reloptions, m.reloptions)) o) END AS own
		FROM pg_class c
		LEFT JOIN pg_class m ON c.relkind = 't' AND m.reltoastrelid = c.oid AND m.reloptions IS NOT NULL
		WHERE c.relkind IN ('r', 'm', 't', 'p') OFFSET 0)
	SELECT o.oid, s.enabled AND coalesce((o.own ->> 'autovacuum_enabled')::boolean, true),
		least(coalesce((o.own ->> 'autovacuum_vacuum_threshold')::float8, s.dead_base)
			+ coalesce((o.own ->> 'autovacuum_vacuum_scale_factor')::float8, s.dead_scale) * o.rows,
			coalesce(nullif(o.own ->> 'autovacuum_vacuum_max_threshold', '-1')::float8, s.dead_most)),
		nullif(coalesce((o.own ->> 'autovacuum_vacuum_insert_threshold')::float8, s.insert_base), -1)
			+ coalesce((o.own ->> 'autovacuum_vacuum_insert_scale_factor')::float8, s.insert_scale) * o.rows,
		CASE WHEN o.relkind <> 't' THEN coalesce((o.own ->> 'autovacuum_analyze_threshold')::float8, s.analyze_base)
			+ coalesce((o.own ->> 'autovacuum_analyze_scale_factor')::float8, s.analyze_scale) * o.rows END,
		least((o.own ->> 'autovacuum_freeze_max_age')::float8::bigint, s.freeze_age)
	FROM option o, setting s
$$;
COMMENT ON FUNCTION haops_internal.autovacuum_limits() IS
'thresholds of autovacuum for each table, from the settings and the options of the table';

-- The planner takes a table that was never vacuumed or analyzed to have ten pages. Once it has seen it empty, plans
-- that are kept read all of it while it fills.
CREATE VIEW haops_internal.new_table AS
	SELECT c.oid AS relation, c.relispartition, pg_catalog.age(c.relfrozenxid) AS xid_age FROM pg_catalog.pg_class c
	WHERE c.relkind = 'r' AND c.reltuples < 0 AND c.relpersistence <> 't' AND c.oid >= 16384
		AND c.relnamespace::regnamespace::text !~ '^"?haops(_internal)?"?$'
		AND pg_catalog.pg_stat_get_live_tuples(c.oid) <= CASE WHEN c.relispartition THEN 50 ELSE 0 END; -- early rows
COMMENT ON VIEW haops_internal.new_table IS 'new, empty tables that a suggested VACUUM or ANALYZE must not include';

CREATE VIEW haops_internal.table_left_alone AS
	SELECT r.relation FROM pg_catalog.pg_class c, LATERAL (VALUES (c.oid), (c.reltoastrelid)
		UNION SELECT pg_catalog.pg_partition_ancestors(c.oid)) AS r (relation)
	WHERE c.reloptions::text ~* 'autovacuum_enabled=(of|[fn0])';
COMMENT ON VIEW haops_internal.table_left_alone IS
'tables whose storage parameter turns autovacuum off, with their TOAST tables and parents; no fix is offered for them';
GRANT SELECT ON haops_internal.table_left_alone TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.seems_emptied(relation oid) RETURNS boolean
LANGUAGE C STABLE STRICT PARALLEL RESTRICTED COST 1000 AS 'MODULE_PATHNAME', 'ha_api_seems_emptied';
COMMENT ON FUNCTION haops_internal.seems_emptied(oid) IS
'whether the table, or one of its partitions, is empty or tiny for now, by a sample';

CREATE FUNCTION haops_internal.emptied_note(relation oid) RETURNS jsonb
LANGUAGE sql STABLE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg('vacuum.emptied')
	WHERE haops_internal.seems_emptied(relation)
$$;
COMMENT ON FUNCTION haops_internal.emptied_note(oid) IS 'why a finding has no ANALYZE, VACUUM or index as its fix';
GRANT EXECUTE ON FUNCTION haops_internal.seems_emptied(oid), haops_internal.emptied_note(oid)
	TO pg_monitor, haops_operator;

-- Counters are lost by pg_upgrade, a promotion and a crash. The rows in a file may be those of a load that has failed,
-- or is under way.
CREATE VIEW haops_internal.uncounted_table AS
	SELECT relation, bytes FROM (
		SELECT c.oid AS relation, haops_internal.index_bytes(c.oid) AS bytes FROM pg_catalog.pg_class c
		WHERE c.relkind = 'r' AND c.reltuples < 0 AND c.relpersistence <> 't' AND c.oid >= 16384
			AND c.relnamespace::regnamespace::text !~ '^"?haops(_internal)?"?$'
			AND pg_catalog.pg_stat_get_live_tuples(c.oid) <= current_setting('autovacuum_analyze_threshold')::int
			AND c.oid NOT IN (SELECT l.relation FROM pg_catalog.pg_locks l
			WHERE l.locktype = 'relation' AND l.mode = 'RowExclusiveLock')
		ORDER BY 2 DESC NULLS LAST LIMIT 20) t
	WHERE CASE WHEN bytes > greatest(1048576, 8192 * pg_catalog.pg_stat_get_live_tuples(relation))
		THEN EXISTS (SELECT FROM haops.relation_bloat(t.relation) b
		WHERE b.part = 'table' AND b.live_bytes > b.bytes / 10) END;
COMMENT ON VIEW haops_internal.uncounted_table IS
	'the largest tables that have no statistics although a sample finds rows in them';
GRANT SELECT ON haops_internal.new_table, haops_internal.uncounted_table TO pg_monitor, haops_operator;

CREATE VIEW haops_internal.autovacuum_queue AS
	SELECT q.schema, q."table", q.relation, q.due, q.enabled, q.dead_rows, q.dead_limit::bigint AS dead_limit,
		round(q.dead_rows / nullif(round(q.dead_limit::numeric, 2), 0), 2) AS dead_ratio,
		q.last_vacuum, q.last_analyze,
		p.pid, p.phase, round(100.0 * p.heap_blks_scanned / nullif(p.heap_blks_total, 0), 1) AS scanned_percent, q.note
	FROM (
		SELECT n.nspname AS schema, coalesce(m.relname, c.relname) AS "table", c.oid AS relation, l.enabled,
			s.dead_rows, l.dead_limit, s.last_vacuum, s.last_analyze,
			pg_catalog.array_remove(ARRAY[
				CASE WHEN c.relkind <> 'p' AND age(c.relfrozenxid) > l.freeze_limit THEN 'wraparound' END,
				CASE WHEN s.dead_rows > l.dead_limit THEN 'dead rows' END,
				CASE WHEN s.inserted_rows > l.insert_limit THEN 'inserted rows' END,
				CASE WHEN s.changed_rows > l.analyze_limit AND c.oid <> 'pg_catalog.pg_statistic'::regclass
					THEN 'analyze' END,
				CASE WHEN c.relkind = 'p' AND s.last_analyze IS NULL AND c.reltuples < 0 AND c.relhassubclass
					THEN 'analyze by hand' END],
				NULL) AS due,
			CASE WHEN c.relkind = 'p' THEN haops_internal.msg('vacuum.partitioned')
				WHEN s.dead_rows IS NULL AND c.oid >= 16384
					THEN haops_internal.msg('vacuum.statistics_lost')
				WHEN c.relkind = 't' AND NOT l.enabled THEN haops_internal.msg('vacuum.toast_disabled')
				WHEN c.relkind = 't' THEN haops_internal.msg('vacuum.toast')
				WHEN NOT l.enabled THEN haops_internal.msg('vacuum.disabled') END AS note
		FROM pg_catalog.pg_class c
		JOIN haops_internal.autovacuum_limits() l ON l.relation = c.oid
		LEFT JOIN pg_catalog.pg_class m ON c.relkind = 't' AND m.reltoastrelid = c.oid AND m.reltoastrelid <> 0
		JOIN pg_catalog.pg_namespace n ON n.oid = coalesce(m.relnamespace, c.relnamespace)
		CROSS JOIN LATERAL (
			SELECT greatest(pg_catalog.pg_stat_get_last_vacuum_time(c.oid),
					pg_catalog.pg_stat_get_last_autovacuum_time(c.oid)) AS last_vacuum,
				greatest(pg_catalog.pg_stat_get_last_analyze_time(c.oid),
					pg_catalog.pg_stat_get_last_autoanalyze_time(c.oid)) AS last_analyze,
				pg_catalog.pg_stat_get_dead_tuples(c.oid) AS dead,
				pg_catalog.pg_stat_get_tuples_inserted(c.oid) AS inserted,
				pg_catalog.pg_stat_get_ins_since_vacuum(c.oid) AS inserted_rows,
				pg_catalog.pg_stat_get_mod_since_analyze(c.oid) AS changed_rows) AS t
		-- Counters were lost when the table had more rows than they have seen come. What they count since is the least.
		CROSS JOIN LATERAL (
			SELECT t.last_vacuum, t.last_analyze, t.inserted_rows, t.changed_rows,
				CASE WHEN c.relkind = 'p' OR c.reltuples > 1.01 * t.inserted AND t.last_vacuum IS NULL
						AND t.last_analyze IS NULL AND t.dead <= l.dead_limit THEN NULL
					ELSE t.dead END AS dead_rows) AS s
		WHERE c.relkind IN ('r', 'm', 't', 'p') AND c.relpersistence <> 't'
			AND n.nspname NOT IN ('haops', 'haops_internal')) AS q
	LEFT JOIN pg_catalog.pg_stat_progress_vacuum p ON p.relid = q.relation
		AND p.datname = pg_catalog.current_database()
	WHERE q.due <> '{}' OR p.pid IS NOT NULL OR (q.dead_rows IS NULL AND q.note ->> 0 = 'vacuum.statistics_lost');
COMMENT ON VIEW haops_internal.autovacuum_queue IS 'source of haops.autovacuum_queue';
GRANT SELECT ON haops_internal.autovacuum_queue TO pg_monitor, haops_operator;

CREATE VIEW haops.autovacuum_queue AS
	SELECT schema, "table", relation, due, enabled, dead_rows, dead_limit, dead_ratio, last_vacuum, last_analyze, pid,
		phase, scanned_percent, haops_internal.format_message(note) AS note
	FROM haops_internal.autovacuum_queue;
COMMENT ON VIEW haops.autovacuum_queue IS 'tables that need a VACUUM or ANALYZE by the rules of autovacuum';
COMMENT ON COLUMN haops.autovacuum_queue.schema IS 'schema of the table';
COMMENT ON COLUMN haops.autovacuum_queue."table" IS
	'name of the table; for a TOAST table, the name of the table that owns it';
COMMENT ON COLUMN haops.autovacuum_queue.relation IS 'OID of the table';
COMMENT ON COLUMN haops.autovacuum_queue.due IS
'reasons: wraparound, dead rows, inserted rows, analyze; analyze by hand: a partitioned table, which autovacuum '
'never analyzes';
COMMENT ON COLUMN haops.autovacuum_queue.enabled IS
'false: autovacuum is off for the table and only prevents wraparound';
COMMENT ON COLUMN haops.autovacuum_queue.dead_rows IS
'dead rows according to the statistics; NULL: the statistics were lost';
COMMENT ON COLUMN haops.autovacuum_queue.dead_limit IS 'number of dead rows that starts autovacuum';
COMMENT ON COLUMN haops.autovacuum_queue.dead_ratio IS 'dead_rows divided by dead_limit';
COMMENT ON COLUMN haops.autovacuum_queue.last_vacuum IS 'last VACUUM, manual or automatic';
COMMENT ON COLUMN haops.autovacuum_queue.last_analyze IS 'last ANALYZE, manual or automatic';
COMMENT ON COLUMN haops.autovacuum_queue.pid IS 'process that vacuums the table now';
COMMENT ON COLUMN haops.autovacuum_queue.phase IS 'phase of this VACUUM';
COMMENT ON COLUMN haops.autovacuum_queue.scanned_percent IS 'percentage of the table that this VACUUM has scanned';
COMMENT ON COLUMN haops.autovacuum_queue.note IS 'additional information';

GRANT SELECT ON haops.autovacuum_queue TO pg_monitor, haops_operator;
GRANT EXECUTE ON FUNCTION haops_internal.autovacuum_limits() TO pg_monitor, haops_operator;
