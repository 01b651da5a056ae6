-- inspect_objects.sql: the checks of haops.inspect() for indexes, constraints and collations; see inspect_checks.sql.

-- An index that goes is locked on standbys, where every query on its table holds it; CONCURRENTLY does not help there.
CREATE FUNCTION haops_internal.standbys_wait() RETURNS jsonb
LANGUAGE sql VOLATILE PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT haops_internal.msg('index.standbys_wait')
	WHERE pg_is_in_recovery() OR EXISTS (SELECT FROM pg_stat_get_wal_senders())
$$;
COMMENT ON FUNCTION haops_internal.standbys_wait() IS 'what to know before an index is dropped; NULL: no standby';
GRANT EXECUTE ON FUNCTION haops_internal.standbys_wait() TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.inspect_objects(
	OUT number integer, OUT "check" text, OUT only_on text, OUT query text)
RETURNS SETOF record
LANGUAGE SQL IMMUTABLE PARALLEL SAFE ROWS 10
SET search_path = pg_catalog, pg_temp
AS $checks$ VALUES
(500, 'invalid_indexes', NULL, $q$
	SELECT CASE state WHEN 'incomplete' THEN 'info' WHEN 'in progress' THEN 'not checked'
		ELSE 'warning' END AS severity,
		format('%I.%I', schema, index) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('index.invalid', haops_internal.msg(state),
			concat(pg_size_pretty(bytes)), "table", why),
			CASE WHEN state = 'failed' THEN lack END,
			CASE WHEN state = 'failed' AND costs_writes THEN haops_internal.msg('index.see_invalid') END,
			CASE WHEN state IN ('failed', 'leftover', 'half dropped')
				THEN haops_internal.standbys_wait() END) AS finding,
		CASE WHEN repair_statement IS NULL THEN drop_statement
			WHEN lack IS NULL AND EXISTS (SELECT FROM pg_index
			WHERE indexrelid = index_relation AND NOT indisunique AND indexprs IS NULL AND indpred IS NULL
				AND NOT indisready AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = indexrelid AND attlen < 0))
			THEN repair_statement END AS fix, -- the others may fail again on the same rows, or were to be dropped
		NULL AS undo, bytes AS weight
	FROM haops_internal.invalid_indexes CROSS JOIN LATERAL coalesce(haops_internal.lack_of_space(greatest(bytes, (
		SELECT haops_internal.index_bytes_to_come(i.indrelid, ARRAY(SELECT coalesce(a.attname, '')
			FROM unnest(i.indkey) k LEFT JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = k))
		FROM pg_index i WHERE i.indexrelid = index_relation AND state = 'failed'))),
		haops_internal.emptied_note(index_relation)) AS l (lack)
	WHERE state <> 'building' $q$),
(502, 'redundant_indexes', NULL, $q$
	SELECT 'info' AS severity, format('%I.%I', schema, index) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('index.redundant', pg_size_pretty(bytes), "table", why,
			covered_by),
			haops_internal.msg_list(warnings), haops_internal.standbys_wait()) AS finding,
		CASE WHEN warnings IS NULL AND drop_statement LIKE 'DROP INDEX CONCURRENTLY %'
			AND create_statement IS NOT NULL THEN drop_statement END AS fix,
		CASE WHEN warnings IS NULL AND drop_statement LIKE 'DROP INDEX CONCURRENTLY %' THEN create_statement END
			AS undo,
		bytes AS weight
	FROM haops_internal.redundant_indexes WHERE verdict = 'redundant'
		AND bytes > (SELECT haops_internal.size_floor('index')) $q$),
(504, 'unused_indexes', NULL, $q$
	WITH u AS MATERIALIZED (SELECT * FROM haops_internal.unused_indexes WHERE index_relation = ANY (ARRAY(
		SELECT indexrelid FROM pg_index -- A condition on bytes would be checked only after all other work.
		WHERE NOT indisunique
			AND haops_internal.index_bytes(indexrelid) > (SELECT haops_internal.size_floor('index')))))
	SELECT 'info' AS severity, format('%I.%I', schema, index) AS object,
		haops_internal.msg('index.on_table', pg_size_pretty(bytes), "table",
			haops_internal.msg_join('; ', why, haops_internal.msg_list(warnings), haops_internal.standbys_wait()))
				AS finding,
		CASE WHEN warnings IS NULL AND drop_statement LIKE 'DROP INDEX CONCURRENTLY %'
			AND create_statement IS NOT NULL THEN drop_statement END AS fix,
		CASE WHEN warnings IS NULL AND drop_statement LIKE 'DROP INDEX CONCURRENTLY %' THEN create_statement END
			AS undo,
		bytes AS weight
	FROM u WHERE verdict = 'unused'
		AND (EXISTS (TABLE haops_internal.index_history_member) OR haops_internal.needs_samples(true))
		AND index_relation NOT IN (SELECT index_relation FROM haops_internal.redundant_indexes
			WHERE verdict = 'redundant')
	UNION ALL
	SELECT 'not checked', NULL, haops_internal.msg('index.short_history', count(*)), NULL, NULL, 0
	FROM u WHERE verdict IN ('insufficient history', 'unknown') HAVING count(*) > 0 $q$),
(506, 'unindexed_foreign_keys', NULL, $q$
	WITH k AS MATERIALIZED (SELECT *, partly_by IS NOT NULL AND NOT unfinished AS partly
		FROM haops_internal.unindexed_foreign_keys WHERE rows_estimated > 10000)
	SELECT CASE WHEN referenced_changes > 0 AND NOT partly THEN 'warning' ELSE 'info' END AS severity,
		format('%I.%I', schema, "table") AS object,
		haops_internal.msg_join('; ',
			haops_internal.msg(CASE WHEN partly THEN 'key.partly_indexed' ELSE 'key.unindexed' END,
				"constraint", rows_estimated, referenced_changes),
			CASE WHEN partly THEN haops_internal.msg('key.may_suffice', partly_by)
				WHEN unfinished THEN haops_internal.msg('key.unfinished')
				WHEN haops_internal.printable(format('%I.%I', schema, "table")) IS NULL THEN NULL
				WHEN create_statement IS NULL THEN haops_internal.msg('key.types_differ')
				WHEN length(create_statement) > 600 OR lack IS NOT NULL
				THEN haops_internal.msg('key.see_view') END,
			lack, CASE WHEN offered AND create_statement IS NOT NULL AND drop_statement IS NOT NULL
				THEN haops_internal.msg('key.before_undo', haops_internal.standbys_wait()) END) AS finding,
		CASE WHEN offered THEN create_statement END AS fix,
		CASE WHEN offered AND create_statement IS NOT NULL THEN drop_statement END AS undo,
		rows_estimated::numeric * (1 + referenced_changes) AS weight, quote_ident("constraint") AS about
	FROM (SELECT *, lack IS NULL AND NOT partly AND row_number() OVER (PARTITION BY create_statement) = 1
			AND NOT EXISTS (SELECT FROM k AS wider WHERE (wider.schema, wider."table") = (k.schema, k."table")
				AND (cardinality(wider.columns), k.create_statement) > (cardinality(k.columns),
					wider.create_statement)
				AND wider.create_statement IS NOT NULL AND NOT wider.partly
				AND arraycontains(wider.columns[:cardinality(k.columns)], k.columns)) AS offered
		FROM k, LATERAL (SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
			WHERE (n.nspname, c.relname) = (k.schema, k."table")) AS t,
		coalesce(haops_internal.lack_of_space(haops_internal.index_bytes_to_come(t.oid, columns)),
			haops_internal.emptied_note(t.oid)) AS l (lack)) AS f $q$),
-- Even for a foreign key the planner computes the expressions of checks, indexes and statistics of both tables.
(510, 'constraints_not_valid', NULL, $q$
	SELECT 'info' AS severity, format('%I.%I', n.nspname, t.relname) AS object,
		haops_internal.msg('table.not_validated', c.conname) AS finding, NULL AS fix, NULL AS undo,
		t.relpages AS weight, quote_ident(c.conname) AS about
	FROM pg_constraint c JOIN pg_class t ON t.oid = c.conrelid
	JOIN pg_namespace n ON n.oid = t.relnamespace
	WHERE NOT c.convalidated AND c.conparentid = 0 AND c.contype IN ('c', 'f', 'n') AND t.relpersistence <> 't'
		AND c.coninhcount = 0
		AND coalesce((to_jsonb(c) ->> 'conenforced')::boolean, true) $q$),
(520, 'no_primary_key', NULL, $q$
	WITH RECURSIVE published (relid, name) AS (
		SELECT t.relid, u.pubname FROM pg_publication u, LATERAL (
			SELECT prrelid FROM pg_publication_rel WHERE prpubid = u.oid
			UNION ALL SELECT c.oid FROM pg_class c WHERE c.relkind IN ('r', 'p') AND c.oid >= 16384 AND (u.puballtables
				OR c.relnamespace IN (SELECT pnnspid FROM pg_publication_namespace WHERE pnpubid = u.oid))) AS t (relid)
		WHERE u.pubupdate OR u.pubdelete
		UNION
		SELECT h.inhrelid, name FROM published JOIN pg_inherits h ON h.inhparent = relid
		JOIN pg_class c ON c.oid = h.inhrelid AND c.relispartition),
	failing AS (
		SELECT c.oid, c.relnamespace, c.relname, c.relpages, min(quote_ident(name)) AS name
		FROM published JOIN pg_class c ON c.oid = relid
		WHERE c.relkind = 'r' AND c.relpersistence = 'p' AND c.relreplident <> 'f' AND NOT EXISTS (
			SELECT FROM pg_index i WHERE i.indrelid = c.oid
				AND (i.indisreplident OR c.relreplident = 'd' AND i.indisprimary AND i.indimmediate))
		GROUP BY 1, 2, 3, 4)
	SELECT 'warning' AS severity, format('%s.%I', relnamespace::regnamespace, relname) AS object,
		haops_internal.msg('table.no_identity', name) AS finding,
		NULL AS fix, NULL AS undo, relpages AS weight
	FROM failing
	UNION ALL
	SELECT 'warning', format('%s.%I', c.relnamespace::regnamespace, c.relname),
		haops_internal.msg('table.wrong_identity', min(quote_ident(u.pubname))), NULL, NULL, min(c.relpages)
	FROM pg_publication_rel r JOIN pg_publication u ON u.oid = r.prpubid AND (u.pubupdate OR u.pubdelete)
	JOIN pg_class c ON c.oid = r.prrelid AND NOT (c.relispartition AND u.pubviaroot)
		AND (c.relkind = 'r' OR (c.oid, c.relreplident) IN ( -- it stands for the partitions that are like it
			SELECT pg_partition_root(oid)::oid, relreplident FROM pg_class WHERE relispartition AND relkind = 'r'))
	LEFT JOIN pg_index i ON i.indrelid = c.oid AND (i.indisreplident OR c.relreplident = 'd' AND i.indisprimary)
	WHERE c.oid NOT IN (SELECT oid FROM failing) AND CASE WHEN c.relreplident = 'f' THEN r.prattrs IS NOT NULL
		ELSE NOT arraycontained((i.indkey::smallint[])[0:i.indnkeyatts - 1], r.prattrs::smallint[]) OR EXISTS (
			SELECT FROM regexp_matches(r.prqual::text, ':varattno ([0-9]+)', 'g') m
			WHERE m[1]::smallint <> ALL ((i.indkey::smallint[])[0:i.indnkeyatts - 1])) END
	GROUP BY 2
	UNION ALL
	SELECT 'info', format('%I.%I', n.nspname, c.relname),
		haops_internal.msg_join(', ', haops_internal.msg('table.no_primary_key'), CASE WHEN c.relpages > 0
			THEN pg_size_pretty(c.relpages * current_setting('block_size')::bigint) END),
		NULL, NULL, c.relpages
	FROM pg_class c
	JOIN pg_namespace n ON n.oid = c.relnamespace
	WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND NOT c.relispartition AND c.relreplident <> 'f'
		AND (c.relkind = 'r' OR c.oid NOT IN (SELECT pg_partition_root(p.oid)::oid FROM pg_class p
			WHERE p.relispartition AND p.relkind = 'r' AND pg_partition_root(p.oid) IS NOT NULL
				AND (p.relreplident = 'f' OR p.oid IN (SELECT indrelid FROM pg_index WHERE indisprimary
					OR indisreplident))))
		AND n.nspname <> 'information_schema' AND n.nspname !~ '^pg_' AND c.oid NOT IN (SELECT oid FROM failing)
		AND NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indisunique AND i.indisvalid
			AND i.indpred IS NULL AND i.indnkeyatts = (SELECT count(*) FROM pg_attribute a WHERE a.attrelid = c.oid
				AND a.attnotnull AND a.attnum = ANY (i.indkey[0:i.indnkeyatts - 1])))
		AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid
			AND d.objsubid = 0 AND d.deptype = 'e') $q$),
(530, 'disabled_triggers', NULL, $q$
	SELECT DISTINCT CASE WHEN g.tgisinternal THEN 'warning' ELSE 'info' END AS severity,
		format('%I.%I', n.nspname, c.relname) AS object,
		haops_internal.msg_join('; ',
			CASE WHEN k.contype <> 'f' AND g.tgisinternal THEN haops_internal.msg('trigger.of_constraint', k.conname)
			WHEN g.tgisinternal THEN haops_internal.msg('trigger.of_key', k.conname)
			ELSE haops_internal.msg('trigger.disabled', g.tgname) END,
			haops_internal.msg('trigger.ask_why')) AS finding, NULL AS fix, NULL AS undo, 0 AS weight,
		quote_ident(CASE WHEN g.tgisinternal THEN k.conname ELSE g.tgname END) AS about
	FROM pg_trigger g
	JOIN pg_class c ON c.oid = g.tgrelid
	JOIN pg_namespace n ON n.oid = c.relnamespace
	LEFT JOIN pg_constraint k ON k.oid = g.tgconstraint
	WHERE (g.tgenabled = 'D' OR g.tgenabled = 'R' AND g.tgisinternal)
		AND c.relpersistence <> 't' AND (NOT g.tgisinternal OR k.conname IS NOT NULL)
		AND NOT EXISTS (SELECT FROM pg_trigger p WHERE p.oid = g.tgparentid AND p.tgenabled = 'D') $q$),
(535, 'repack_leftovers', NULL, $q$
	-- While pg_repack works on a table, it holds an advisory lock with that table's number.
	SELECT 'warning' AS severity, format('%I.%I', n.nspname, c.relname) AS object,
		haops_internal.msg('repack.leftovers', g.tgname) AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM pg_extension e
	JOIN pg_depend d ON (d.refclassid, d.refobjid, d.classid) = (e.tableoid, e.oid, 'pg_proc'::regclass)
	JOIN pg_trigger g ON g.tgfoid = d.objid
	JOIN pg_class c ON c.oid = g.tgrelid
	JOIN pg_namespace n ON n.oid = c.relnamespace
	WHERE e.extname = 'pg_repack' AND NOT pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_locks l
		WHERE l.locktype = 'advisory' AND l.classid = 16185446 AND l.objid::bigint = c.oid::bigint # 2147483648) $q$),
(540, 'collation_versions', NULL, $q$
	SELECT 'critical' AS severity, haops_internal.msg('object.database', d.datname) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('collation.database',
			regexp_replace(d.datcollversion, '[^0-9.]', '?', 'g'), v.actual,
			coalesce(haops_internal.printable(quote_ident(d.datname)), '...')),
			haops_internal.msg('collation.duplicates'),
			haops_internal.msg('collation.exclusion'),
			haops_internal.msg('collation.rebuild_locks'),
			haops_internal.msg('collation.partitions'),
			CASE WHEN d.datname = current_database() THEN l.lack END, haops_internal.standbys_wait()) AS finding,
		CASE WHEN d.datname = current_database() AND l.lack IS NULL
			THEN format('REINDEX DATABASE CONCURRENTLY %I', d.datname) END AS fix,
		NULL AS undo, 2 AS weight
	FROM pg_database d CROSS JOIN LATERAL (SELECT pg_database_collation_actual_version(d.oid) AS actual) AS v
	CROSS JOIN LATERAL (SELECT haops_internal.lack_of_space(sum(s.index_bytes)) AS lack
		FROM haops_internal.table_sizes() s WHERE d.datname = current_database() AND d.datcollversion <> v.actual) AS l
	WHERE d.datcollversion <> v.actual AND NOT pg_is_in_recovery()
	UNION ALL
	SELECT 'warning', haops_internal.msg('object.collation', quote_ident(n.nspname), c.collname),
		haops_internal.msg_join('; ',
			haops_internal.msg('collation.changed', regexp_replace(c.collversion, '[^0-9.]', '?', 'g'), v.actual,
			coalesce(haops_internal.printable(format('%I.%I', n.nspname, c.collname)), '...')),
			CASE WHEN length(i.statements) > 400 OR haops_internal.printable(i.statements) IS NULL AND i.count > 0
				THEN haops_internal.msg('collation.many_indexes', i.count)
				WHEN i.count > 1 OR i.locks OR t.hidden OR p.tables IS NOT NULL
				THEN haops_internal.msg('collation.statements', i.statements) END,
			CASE WHEN i.locks THEN haops_internal.msg('collation.rebuild_locks') END, i.lack,
			CASE WHEN t.hidden THEN haops_internal.msg('collation.in_types') END,
			haops_internal.msg('collation.partitioned_tables', p.tables)),
		CASE WHEN i.lack IS NULL AND i.count = 1 AND NOT (i.locks OR t.hidden) AND p.tables IS NULL
			THEN i.statements END, NULL, 1
	FROM pg_collation c
	JOIN pg_namespace n ON n.oid = c.collnamespace AND n.nspname !~ '^pg_temp_'
	CROSS JOIN LATERAL (SELECT pg_collation_actual_version(c.oid) AS actual) AS v
	CROSS JOIN LATERAL (
		SELECT string_agg(DISTINCT format('REINDEX INDEX %s%s', CASE WHEN NOT x.indisexclusion THEN 'CONCURRENTLY ' END,
				x.indexrelid::regclass), E';\n') AS statements,
			count(DISTINCT x.indexrelid), bool_or(x.indisexclusion) AS locks,
			haops_internal.lack_of_space(sum(haops_internal.index_bytes(x.indexrelid))) AS lack
		FROM pg_index x JOIN pg_class xc ON xc.oid = x.indexrelid AND xc.relpersistence <> 't' AND xc.relkind = 'i'
		WHERE c.collversion <> v.actual AND x.indexrelid IN (
			SELECT d.objid FROM pg_depend d
			WHERE d.classid = 'pg_class'::regclass AND d.refclassid = 'pg_collation'::regclass AND d.refobjid = c.oid
			UNION -- an expression or a predicate takes the collation of its columns, and that is not recorded
			SELECT e.indexrelid FROM pg_index e JOIN pg_attribute a ON a.attrelid = e.indrelid
			WHERE a.attcollation = c.oid AND (e.indexprs IS NOT NULL OR e.indpred IS NOT NULL))) AS i
	CROSS JOIN LATERAL (SELECT EXISTS (SELECT FROM pg_range WHERE rngcollation = c.oid) OR EXISTS (SELECT FROM
		pg_attribute a, pg_class k WHERE k.oid = attrelid AND relkind = 'c' AND attcollation = c.oid)) AS t (hidden)
	CROSS JOIN LATERAL (SELECT string_agg(partrelid::regclass::text, ', ') FROM pg_partitioned_table
		WHERE c.oid = ANY (partcollation) AND (partstrat = 'r' OR NOT c.collisdeterministic)) AS p (tables)
	WHERE c.collversion <> v.actual AND NOT pg_is_in_recovery() AND EXISTS (SELECT FROM pg_depend d
		WHERE d.refclassid = 'pg_collation'::regclass AND d.refobjid = c.oid)
	UNION ALL
	SELECT v.severity, v.object,
		haops_internal.msg('collation.standby', regexp_replace(v.built, '[^0-9.]', '?', 'g'), v.actual), NULL, NULL, 1
	FROM (SELECT 'critical', haops_internal.msg('object.database', datname), datcollversion,
		pg_database_collation_actual_version(oid)
		FROM pg_database
		UNION ALL
		SELECT 'warning', haops_internal.msg('object.collation', c.collnamespace::regnamespace, c.collname),
			c.collversion,
			pg_collation_actual_version(c.oid)
		FROM pg_collation c WHERE c.collversion IS NOT NULL AND EXISTS (SELECT FROM pg_depend d
			WHERE d.refclassid = 'pg_collation'::regclass AND d.refobjid = c.oid) OFFSET 0)
		AS v (severity, object, built, actual)
	WHERE pg_is_in_recovery() AND v.built <> v.actual $q$),
(550, 'extensions_outdated', NULL, $q$
	SELECT CASE WHEN available IS NULL THEN 'warning' ELSE 'info' END AS severity,
		haops_internal.msg('object.extension', extension) AS object,
		haops_internal.msg_join('; ', coalesce(haops_internal.msg('extension.outdated', installed, available),
				haops_internal.msg('extension.no_files', installed)),
			haops_internal.msg('extension.update', remedy)) AS finding,
		NULL AS fix, NULL AS undo, 0 AS weight
	FROM haops.extensions_outdated $q$)
$checks$;
COMMENT ON FUNCTION haops_internal.inspect_objects() IS 'a part of haops_internal.inspect_checks()';
