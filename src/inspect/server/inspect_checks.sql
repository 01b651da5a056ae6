-- inspect_checks.sql: the checks of haops.inspect().
--
-- An entry has a number (the order), a name, only_on ('primary', 'standby' or NULL for both), and a query with these
-- columns: severity (critical, warning, info), object and finding (messages, or text that needs no translation), fix
-- and undo (complete statements or NULL), weight (the largest comes first), and, if one object can have several
-- findings, about (the key by which the next report recognizes each). The message why.NAME says why the check matters.
--
-- A fix is what a careful DBA would run without asking anybody. If there is no such statement, fix is NULL and the
-- finding says what to find out. Queries run with the rights of the caller and search_path pg_catalog, read-only and
-- with a time limit. If one fails, the others still run. format() quotes names in statements. Statements contain no
-- comments with names, because a line break in a name would end the comment.

CREATE FUNCTION haops_internal.inspect_checks(
	OUT number integer, OUT "check" text, OUT only_on text, OUT why text, OUT query text)
RETURNS SETOF record
LANGUAGE SQL STABLE PARALLEL SAFE ROWS 50
SET search_path = pg_catalog, pg_temp
AS $checks$
SELECT number, "check", only_on, haops_internal.format_message(haops_internal.msg('why.' || "check")), query
FROM (SELECT * FROM haops_internal.inspect_objects() UNION ALL VALUES

-- ---- Availability ----

(100, 'cluster_members', NULL, $q$
	SELECT CASE WHEN bool_or(p.severity = 'critical' AND code <> 'member_blocked') THEN 'critical'
			ELSE 'warning' END AS severity,
		coalesce(haops_internal.msg('object.member', member), haops_internal.msg('cluster')) AS object,
		haops_internal.msg_join('; ', VARIADIC
			array_agg(jsonb_build_object('en', p.reason, 'zh', zh.reason) ORDER BY ordinality)
			|| array_agg(DISTINCT jsonb_build_object('en', p.remedy, 'zh', zh.remedy))
				FILTER (WHERE p.remedy IS NOT NULL)) AS finding,
		NULL AS fix, NULL AS undo, -min(ordinality) AS weight
	FROM haops_internal.cluster_problems('en') WITH ORDINALITY AS p
	LEFT JOIN (SELECT ordinality, code, reason, remedy FROM haops_internal.cluster_problems('zh') WITH ORDINALITY) zh
		USING (ordinality, code)
	WHERE code NOT IN ('not_ready', 'no_leader') -- the next two checks
	GROUP BY member $q$),
(105, 'cluster_writes', NULL, $q$
	SELECT 'critical' AS severity, haops_internal.msg('cluster') AS object,
		haops_internal.msg('cluster.no_writes') AS finding,
		NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.readiness WHERE verdict IN ('fenced', 'no_majority', 'no_leader', 'stalled') $q$),
(110, 'failover_readiness', 'primary', $q$
	SELECT 'critical' AS severity, haops_internal.msg('cluster') AS object,
		haops_internal.msg_join('; ', haops_internal.msg('cluster.not_ready', haops_internal.msg_cluster(reason)),
			(SELECT jsonb_object_agg(l, p.remedy) FROM unnest('{en,zh}'::text[]) l, haops_internal.cluster_problems(l) p
			WHERE p.code = 'not_ready' AND p.remedy IS NOT NULL)) AS finding,
		NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.readiness WHERE NOT ready AND verdict <> 'manual' $q$),
(120, 'fence', NULL, $q$
	SELECT CASE WHEN NOT open THEN 'critical' ELSE 'info' END AS severity, haops_internal.msg('this server') AS object,
		CASE WHEN NOT open THEN haops_internal.msg('cluster.no_lease')
			ELSE haops_internal.msg('cluster.refused', refused, unacknowledged) END
			AS finding, NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.fence
	WHERE member AND ((NOT open AND NOT pg_is_in_recovery()) OR refused > 0 OR unacknowledged > 0) $q$),
(130, 'replication_lag', NULL, $q$
	SELECT CASE WHEN state IN ('wal_missing', 'no_receiver') OR lag_bytes > 1073741824 OR lag > interval '5 minutes'
			THEN 'critical' ELSE 'warning' END AS severity,
		CASE WHEN this_server THEN haops_internal.msg('this server')
			ELSE haops_internal.msg('object.standby', standby) END AS object,
		haops_internal.msg_join(', ', haops_internal.msg(state),
			haops_internal.msg('lag.behind', pg_size_pretty(lag_bytes)),
			haops_internal.msg('lag.behind', date_trunc('second', lag)), note::jsonb,
			CASE WHEN state = 'paused' THEN haops_internal.msg('lag.paused') END) AS finding,
		NULL AS fix, NULL AS undo, lag_bytes AS weight
	FROM haops_internal.replication_lag_rows()
	WHERE (state IN ('wal_missing', 'no_receiver', 'paused', 'stalled', 'unknown')
			OR lag_bytes > 67108864 OR lag > interval '30 seconds')
		AND (flush_lag_bytes > 1048576 OR NOT EXISTS (SELECT FROM haops.cluster c WHERE c.state = 'delayed'
			AND c.member = standby)) $q$),
(140, 'replication_slots', NULL, $q$
	SELECT severity, haops_internal.msg('object.slot', slot) AS object,
		haops_internal.msg_join(', ', haops_internal.msg(state),
			haops_internal.msg('slot.retained', pg_size_pretty(retained_bytes)),
			haops_internal.msg('slot.safe_bytes', pg_size_pretty(safe_bytes)),
			haops_internal.msg('slot.time_to_loss', nullif(date_trunc('second', time_to_loss), '0')),
			s.note, haops_internal.msg(r.note)) AS finding,
		NULL AS fix, NULL AS undo, retained_bytes AS weight
	FROM haops_internal.replication_slots s
	CROSS JOIN LATERAL haops_internal.remedy(CASE state WHEN 'lost' THEN 'lost ' ELSE '' END || kind || ' slot',
		NULL, slot, NULL, NULL, NULL) AS r
	WHERE severity <> 'ok' $q$),
(145, 'subscriptions', 'primary', $q$
	SELECT CASE WHEN apply_errors + sync_errors > 0 AND state = 'failing' THEN 'critical'
		ELSE 'warning' END AS severity,
		haops_internal.msg('object.subscription', haops_internal.readable(subscription),
			haops_internal.readable(database)) AS object,
		haops_internal.msg('subscription.' || state, apply_errors, sync_errors) AS finding,
		NULL AS fix, NULL AS undo, apply_errors + sync_errors AS weight
	FROM haops.subscriptions WHERE state = 'failing' OR state = 'disabled' AND apply_errors + sync_errors > 0 $q$),
(150, 'wal_archiving', NULL, $q$
	SELECT severity, haops_internal.msg('archive') AS object,
		haops_internal.msg_join(', ', haops_internal.msg(state), haops_internal.msg('archive.waiting', ready_files),
			haops_internal.msg('archive.oldest', date_trunc('second', oldest_ready_age)),
			haops_internal.msg('archive.last_failed', last_failed),
			haops_internal.msg('archive.gap', nullif(gap_files, 0), first_gap)) AS finding,
		NULL AS fix, NULL AS undo, ready_files AS weight
	FROM haops.wal_archiving WHERE severity <> 'ok'
	UNION ALL
	SELECT 'info', to_jsonb(text 'archive_command'), haops_internal.msg('archive.stores_nothing'), NULL, NULL, 0
	WHERE current_setting('archive_command') ~ '^ *((/usr)?/bin/)?(true|:|exit 0|cd [.]) *$'
		AND current_setting('archive_library') = '' $q$),
(160, 'recovery_conflicts', 'standby', $q$
	SELECT 'info' AS severity, haops_internal.msg('object.database', haops_internal.readable(database)) AS object,
		haops_internal.msg_join(', ', coalesce(
				haops_internal.msg('conflict.canceled_since', canceled, date_trunc('second', stats_reset)),
				haops_internal.msg('conflict.canceled', canceled)), note,
			CASE WHEN by_snapshot > 0 AND NOT current_setting('hot_standby_feedback')::boolean
				THEN haops_internal.msg('conflict.use_feedback') END) AS finding,
		NULL AS fix, NULL AS undo, canceled AS weight
	FROM haops_internal.recovery_conflicts WHERE canceled > 0 $q$),
(170, 'unlogged_tables', 'primary', $q$
	SELECT 'warning' AS severity, format('%I.%I', n.nspname, c.relname) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('unlogged.table', pg_size_pretty(s.bytes)),
			haops_internal.msg('unlogged.set_logged'), l.lack,
			haops_internal.msg('unlogged.references', k.other),
			haops_internal.msg('unlogged.published', p.name)) AS finding,
		NULL AS fix, NULL AS undo, s.bytes AS weight
	FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
	JOIN (SELECT relation, table_bytes + coalesce(toast_bytes, 0) + index_bytes AS bytes
		FROM haops_internal.table_sizes()) AS s ON s.relation = c.oid
	CROSS JOIN LATERAL haops_internal.lack_of_space(s.bytes) AS l (lack)
	CROSS JOIN LATERAL (SELECT min(quote_ident(pubname)) FROM pg_publication WHERE puballtables
		OR oid IN (SELECT pnpubid FROM pg_publication_namespace WHERE pnnspid = n.oid OR c.relispartition)
		OR oid IN (SELECT prpubid FROM pg_publication_rel, pg_partition_ancestors(c.oid)
			WHERE prrelid = relid)) p (name)
	CROSS JOIN LATERAL (SELECT min(r.oid::regclass::text) FROM pg_constraint f JOIN pg_class r ON r.oid = f.confrelid
		WHERE f.conrelid = c.oid AND r.oid <> c.oid AND r.relpersistence = 'u') k (other)
	WHERE c.relkind = 'r' AND c.relpersistence = 'u'
	UNION ALL
	SELECT 'warning', c.oid::regclass::text,
		haops_internal.msg('unlogged.sequence'), NULL, NULL, 0
	FROM pg_class c WHERE c.relkind = 'S' AND c.relpersistence = 'u' AND EXISTS (
		SELECT FROM pg_class t WHERE t.relpersistence = 'p' AND t.relkind IN ('r', 'p') AND t.oid = ANY (ARRAY(
			SELECT a.adrelid FROM pg_depend d JOIN pg_attrdef a ON (a.tableoid, a.oid) = (d.classid, d.objid)
			WHERE (d.refclassid, d.refobjid) = (c.tableoid, c.oid)
			UNION ALL SELECT refobjid FROM pg_depend WHERE (classid, objid, deptype) = (c.tableoid, c.oid, 'i')))) $q$),

-- ---- Limits that stop the server ----

-- A VACUUM that cuts a table short locks it, on standbys too: there its readers would wait, and be ended.
(200, 'wraparound', NULL, $q$
	SELECT CASE WHEN greatest(xid_age, mxid_age) > 1200000000 THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg('object.database', haops_internal.readable(database)) AS object,
		haops_internal.msg_join('; ',
			haops_internal.msg('age.database', xid_percent, mxid_percent, xid_age, mxid_age),
			CASE WHEN NOT allows_connections THEN haops_internal.msg('age.no_connections')
				WHEN one_by_one THEN haops_internal.msg('age.one_by_one') END) AS finding,
		CASE WHEN database = current_database() THEN haops_internal.vacuum_below(450000000) || CASE WHEN one_by_one
			THEN ' ' || haops_internal.names_that_fit(ARRAY(SELECT format('%I.%I', schema, "table")
				FROM haops.table_age a WHERE greatest(a.xid_age, a.mxid_age) > 450000000 AND schema !~ '^pg_temp_'
				ORDER BY greatest(a.xid_age, a.mxid_age) DESC LIMIT 100)) ELSE '' END END AS fix, NULL AS undo,
		greatest(xid_percent, mxid_percent) AS weight
	FROM haops.wraparound, LATERAL (SELECT database = current_database()
		AND EXISTS (SELECT FROM haops_internal.new_table n WHERE n.xid_age <= 450000000)) AS o (one_by_one)
	WHERE greatest(xid_age, mxid_age) > 500000000 $q$),
(210, 'old_tables', 'primary', $q$
	SELECT 'warning' AS severity, format('%I.%I', schema, "table") AS object,
		CASE WHEN schema ~ '^pg_temp_' THEN haops_internal.msg('age.temporary', age)
			WHEN toast_is_older THEN haops_internal.msg_join(', ', age, haops_internal.msg('table.in_toast'))
			ELSE age END AS finding,
		CASE WHEN schema !~ '^pg_temp_' THEN format('%s %I.%I',
			haops_internal.vacuum_below(current_setting('autovacuum_freeze_max_age')::bigint),
			schema, "table") END AS fix,
		NULL AS undo, xid_age AS weight
	FROM haops.table_age, haops_internal.msg('age.table', xid_age, forced_vacuum_percent) AS age
	WHERE forced_vacuum_percent > 125 $q$),
(220, 'sequences', NULL, $q$
	SELECT CASE WHEN percent IS NULL OR percent <= 75 THEN 'not checked' WHEN percent > 90 THEN 'critical'
		ELSE 'warning' END AS severity,
		coalesce("column", format('%I.%I', schema, "sequence")) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('sequence.used', percent, last_value, "limit"), note,
			CASE WHEN percent > 75 AND "limit" IN (32767, 2147483647)
				AND note ->> 0 IS DISTINCT FROM 'sequence.narrow_sequence'
				THEN haops_internal.msg('sequence.use_bigint') END) AS finding,
		NULL AS fix, NULL AS undo, percent AS weight
	FROM haops_internal.sequences WHERE percent > 75
		OR note ->> 0 IN ('sequence.locked', 'sequence.cycles_unique', 'sequence.nears_zero')
	$q$),
(230, 'disk_space', NULL, $q$
	SELECT DISTINCT ON (filesystem) CASE WHEN used_percent > 90 THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg_join(' ', haops_internal.msg(place), name, path) AS object,
		haops_internal.msg('disk.used', used_percent, pg_size_pretty(free_bytes), pg_size_pretty(total_bytes))
			AS finding, NULL AS fix, NULL AS undo, used_percent AS weight
	FROM haops.disk_space WHERE used_percent > 80 ORDER BY filesystem, place $q$),
(240, 'connections', NULL, $q$
	SELECT CASE WHEN percent > 95 THEN 'critical' ELSE 'warning' END AS severity,
		CASE WHEN scope = 'server' THEN haops_internal.msg('server')
			ELSE haops_internal.msg('object.' || scope, haops_internal.readable(name)) END AS object,
		haops_internal.msg('activity.connections', least(used, "limit"), "limit",
			least(percent, 100), active, idle, idle_in_transaction) AS finding,
		NULL AS fix, NULL AS undo, percent AS weight
	FROM haops.connections WHERE percent > 80 $q$),
(250, 'checksum_failures', NULL, $q$
	SELECT CASE WHEN failures > 0 THEN 'critical' ELSE 'info' END AS severity,
		coalesce(haops_internal.msg('object.database', database), haops_internal.msg('shared catalog')) AS object,
		CASE WHEN failures > 0 THEN haops_internal.msg('disk.checksum_failures', failures, concat(last_failure))
			ELSE haops_internal.msg('disk.no_checksums') END AS finding,
		NULL AS fix, NULL AS undo, failures AS weight
	FROM haops.checksum_failures
	WHERE failures > 0 OR (NOT checksums_enabled AND database = current_database()) $q$),

-- ---- Transactions and locks ----

(300, 'blockers', NULL, $q$
	SELECT CASE WHEN blocked >= 10 OR longest_wait > interval '5 minutes' THEN 'critical' ELSE 'warning' END
			AS severity,
		coalesce(haops_internal.msg('object.process', pid), haops_internal.msg('object.prepared', gid)) AS object,
		haops_internal.msg_join('; ',
			haops_internal.msg('transaction.blocks', blocked, concat(date_trunc('second', longest_wait))),
			haops_internal.msg('object.application', nullif(application, '')), remedy_note) AS finding,
		remedy AS fix, NULL AS undo, blocked AS weight
	FROM haops_internal.blockers WHERE longest_wait > interval '1 minute'
		OR blocked >= 10 AND (longest_wait > interval '3 seconds' OR xact_age > interval '1 minute') $q$),
(310, 'long_transactions', NULL, $q$
	SELECT CASE WHEN NOT holds_horizon THEN 'info'
			WHEN xact_age > interval '2 hours' OR (state LIKE 'idle%' AND state_age > interval '15 minutes')
			THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg('object.session', pid, concat(quote_ident(username)), concat(quote_ident(database)))
			AS object,
		haops_internal.msg_join('; ',
			haops_internal.msg_join(', ', haops_internal.msg(state),
				haops_internal.msg('transaction.open', date_trunc('second', xact_age)),
				CASE WHEN holds_horizon THEN haops_internal.msg('transaction.keeps_rows') END),
			haops_internal.msg_join(': ', haops_internal.msg(r.note), CASE WHEN haops_internal.is_reported(database)
				THEN left(haops_internal.without_values(query, state = 'idle in transaction'), 100) END))
				AS finding,
		r.statement AS fix, NULL AS undo, extract(epoch FROM xact_age) AS weight
	FROM (SELECT *, row_number() OVER (ORDER BY has_written AND state LIKE 'idle in%' DESC NULLS LAST, state_age DESC)
		AS place FROM haops.long_transactions) AS t
	CROSS JOIN LATERAL haops_internal.remedy('client backend', pid, NULL, state,
		(SELECT a.wait_event FROM pg_stat_activity a WHERE a.pid = t.pid),
		CASE WHEN state LIKE 'idle in%' AND has_written AND place <= 20 THEN state_age END) AS r
	WHERE pid IS NOT NULL AND (xact_age > interval '30 minutes'
		OR (state LIKE 'idle in transaction%' AND holds_horizon AND state_age > interval '5 minutes')) $q$),
(320, 'prepared_transactions', NULL, $q$
	SELECT CASE WHEN xact_age > interval '1 hour' THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg('object.prepared_in', gid, database) AS object,
		haops_internal.msg('transaction.prepared', date_trunc('second', xact_age), haops_internal.msg(r.note))
			AS finding,
		r.statement AS fix, NULL AS undo, extract(epoch FROM xact_age) AS weight
	FROM haops.long_transactions
	CROSS JOIN LATERAL haops_internal.remedy('prepared transaction', NULL, gid, NULL, NULL, NULL) AS r
	WHERE gid IS NOT NULL AND xact_age > interval '5 minutes' $q$),
(330, 'horizon', NULL, $q$
	SELECT 'warning' AS severity,
		haops_internal.msg_join(' ', haops_internal.msg(kind), coalesce(quote_ident(name), application), pid) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('transaction.horizon', haops_internal.msg('keeps.' || keeps),
			xid_age,
			coalesce(to_jsonb(date_trunc('second', since)::text), haops_internal.msg('transaction.unknown_start'))),
				remedy_note) AS finding,
		remedy AS fix, NULL AS undo, xid_age AS weight
	FROM haops_internal.horizon WHERE xid_age > 10000000 $q$),

-- ---- Space and vacuum ----

(400, 'autovacuum', 'primary', $q$
	SELECT CASE WHEN due = '{"analyze by hand"}' THEN 'info' ELSE 'warning' END AS severity,
		format('%I.%I', schema, "table") AS object,
		haops_internal.msg_join(', ', haops_internal.msg('vacuum.due',
				haops_internal.msg_join(', ', VARIADIC ARRAY(SELECT haops_internal.msg('due.' || unnest(due))))),
			haops_internal.msg('vacuum.dead_rows', dead_rows, dead_ratio),
			haops_internal.msg('vacuum.last', date_trunc('second', last_vacuum)), note,
			CASE WHEN note ->> 0 = 'vacuum.disabled' AND current_setting('autovacuum')::boolean
				THEN haops_internal.msg('vacuum.ask_why') END, emptied,
			CASE WHEN has_new THEN haops_internal.msg('vacuum.new_partitions') END) AS finding,
		CASE WHEN emptied IS NOT NULL OR has_new OR relation IN (TABLE haops_internal.table_left_alone) THEN NULL
			WHEN due = '{"analyze by hand"}' THEN format('ANALYZE %I.%I', schema, "table")
			ELSE format('VACUUM (ANALYZE, TRUNCATE false) %I.%I', schema, "table") END AS fix,
		NULL AS undo, dead_rows AS weight
	FROM haops_internal.autovacuum_queue, LATERAL (SELECT relation IN (SELECT pg_partition_ancestors(n.relation)
		FROM haops_internal.new_table n WHERE n.relispartition)) AS p (has_new),
		haops_internal.emptied_note(relation) AS emptied
	WHERE pid IS NULL AND due <> '{}' AND (NOT enabled OR 'analyze by hand' = ANY (due)
		OR (dead_ratio >= 10 AND coalesce(last_vacuum, pg_postmaster_start_time()) < now() - interval '1 day')) $q$),
(410, 'statistics_lost', 'primary', $q$
	WITH lost AS MATERIALIZED (
		SELECT relation, c.relpages FROM haops_internal.autovacuum_queue JOIN pg_class c ON c.oid = relation
		WHERE note ->> 0 = 'vacuum.statistics_lost' AND schema <> 'information_schema'
			AND schema !~ '^pg_' AND c.relkind <> 't') -- ANALYZE leaves those out
	SELECT 'info' AS severity, haops_internal.msg('object.database', current_database()) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('vacuum.unknown_tables', count(*)),
			CASE WHEN count(*) > 1 THEN haops_internal.msg('vacuum.worst_first') END,
			haops_internal.msg('vacuum.see_queue')) AS finding,
		'ANALYZE ' || haops_internal.names_that_fit(ARRAY(SELECT relation::regclass::text
			FROM (SELECT * FROM lost WHERE relation NOT IN (TABLE haops_internal.table_left_alone)
				ORDER BY relpages DESC, relation LIMIT 100) l
			WHERE NOT haops_internal.seems_emptied(relation))) AS fix, NULL AS undo, count(*) AS weight
	FROM lost HAVING count(*) > 0
	UNION ALL
	SELECT 'warning', to_jsonb(relation::regclass::text), haops_internal.msg('vacuum.uncounted'),
		CASE WHEN relation NOT IN (TABLE haops_internal.table_left_alone) THEN 'ANALYZE ' || relation::regclass END,
		NULL, bytes
	FROM haops_internal.uncounted_table $q$),
(420, 'table_bloat', NULL, $q$
	SELECT CASE WHEN verdict = 'uncertain' OR verdict IS NULL THEN 'not checked' ELSE 'warning' END AS severity,
		format('%I.%I', schema, "table") AS object,
		CASE WHEN verdict = 'uncertain' OR verdict IS NULL
			THEN haops_internal.msg('bloat.too_old')
			ELSE haops_internal.msg_join(', ',
				haops_internal.msg('bloat.reclaimable', pg_size_pretty(reclaimable_bytes),
				pg_size_pretty(bytes), reclaimable_percent),
				CASE part WHEN 'toast' THEN haops_internal.msg('table.in_toast') END,
				CASE WHEN current_setting('server_version_num')::integer >= 190000
					THEN haops_internal.msg('bloat.repack') END) END AS finding,
		format('SELECT * FROM haops.relation_bloat(%L)', format('%I.%I', schema, "table")) AS fix, NULL AS undo,
		coalesce(reclaimable_bytes, 0) AS weight
	FROM (SELECT *, row_number() OVER (ORDER BY reclaimable_bytes DESC NULLS LAST) AS place
		FROM haops_internal.bloat_by_part, haops_internal.size_floor('bloat') AS floor
		WHERE reclaimable_bytes > floor AND reclaimable_percent > 30 AND verdict <> 'small'
			OR verdict IS NULL AND bytes > greatest(floor, 2 ^ 30)) AS b
	WHERE CASE WHEN verdict = 'bloated' AND place <= 20 THEN NOT haops_internal.is_measured_sound(relation, part)
		ELSE true END $q$),
(430, 'index_bloat', NULL, $q$
	-- The estimate chooses, a sample judges: statistics know too little of the keys.
	WITH e AS MATERIALIZED (SELECT schema, "index", relation FROM haops.index_bloat,
			haops_internal.size_floor('bloat') AS floor
		WHERE verdict IN ('bloated', 'uncertain') AND reclaimable_bytes > floor
			OR CASE WHEN verdict IS NULL AND access_method = 'btree' THEN EXISTS (SELECT FROM pg_index i
				JOIN pg_class t ON t.oid = i.indrelid WHERE i.indexrelid = relation AND i.indisvalid
					AND (t.relpages > 1000 OR bytes > floor) AND haops_internal.index_bytes(relation) > floor)
			END)
	SELECT CASE WHEN verdict IS NULL THEN 'not checked' WHEN reclaimable_bytes > 1073741824 THEN 'warning'
			ELSE 'info' END AS severity,
		format('%I.%I', schema, "index") AS object,
		CASE WHEN verdict IS NULL THEN haops_internal.msg('bloat.not_measured', note) ELSE
		haops_internal.msg_join('; ', haops_internal.msg('bloat.reclaimable',
			pg_size_pretty(reclaimable_bytes), pg_size_pretty(bytes), reclaimable_percent), lack,
			(SELECT haops_internal.msg('index.on_conflict') FROM pg_index
				WHERE indexrelid = e.relation AND indisunique), haops_internal.standbys_wait()) END AS finding,
		CASE WHEN verdict = 'bloated' AND lack IS NULL
			AND EXISTS (SELECT FROM pg_index -- not of a catalog, or an exclusion constraint
				WHERE indexrelid = e.relation AND indexrelid >= 16384 AND NOT indisexclusion)
			THEN format('REINDEX INDEX CONCURRENTLY %I.%I', schema, "index") END AS fix,
		NULL AS undo, reclaimable_bytes AS weight
	FROM e, haops.relation_bloat(e.relation),
		coalesce(haops_internal.lack_of_space(bytes), haops_internal.emptied_note(e.relation)) AS l (lack)
	WHERE verdict = 'bloated' OR verdict IS NULL $q$),
(440, 'temporary_files', NULL, $q$
	SELECT 'info' AS severity, haops_internal.msg('object.tablespace', tablespace) AS object,
		haops_internal.msg('disk.temporary_files', pg_size_pretty(bytes), files, date_trunc('second', oldest))
			AS finding, NULL AS fix, NULL AS undo, bytes AS weight
	FROM haops.temp_files WHERE bytes > 10737418240 $q$),
(450, 'checkpoints', 'primary', $q$
	SELECT 'warning' AS severity, 'max_wal_size' AS object,
		haops_internal.msg_join('; ', haops_internal.msg('activity.checkpoints', by_wal_percent,
			current_setting('max_wal_size')),
			(SELECT haops_internal.msg('setting.use_config_set') FROM haops.cluster
				HAVING count(*) > 1)) AS finding,
		CASE WHEN d.free_bytes > 4 * s.size AND s.in_file
			THEN format('ALTER SYSTEM SET max_wal_size = %L', 2 * s.size / 1048576 || 'MB') END AS fix,
		(SELECT CASE WHEN p.sourcefile LIKE '%/postgresql.auto.conf'
			THEN format('ALTER SYSTEM SET max_wal_size = %L', current_setting(p.name))
			ELSE 'ALTER SYSTEM RESET max_wal_size' END FROM pg_settings p WHERE p.name = 'max_wal_size') AS undo,
		by_wal_percent AS weight
	FROM haops.checkpoints
	CROSS JOIN (SELECT pg_size_bytes(current_setting(name)) AS size, source <> 'command line' AS in_file
		FROM pg_settings WHERE name = 'max_wal_size') AS s
	LEFT JOIN haops.disk_space d ON d.place = 'wal'
	WHERE enough_to_judge AND by_wal_percent > 50 $q$),
(460, 'activity', 'primary', $q$
	SELECT f.severity, haops_internal.msg('object.database', c.database) AS object, f.finding, NULL AS fix,
		NULL AS undo,
		f.place AS weight, f.about
	FROM haops.cache_hit c
	CROSS JOIN LATERAL (VALUES
		(3, 'deadlocks', 'warning', CASE WHEN c.deadlocks * 3600 > 60 * extract(epoch FROM c.over) AND c.deadlocks > 5
			THEN haops_internal.msg('activity.deadlocks', c.deadlocks, date_trunc('second', c.over)) END),
		(2, 'shared buffers', 'info', CASE WHEN c.hit_percent < 95
			THEN haops_internal.msg('activity.cache_hit', c.hit_percent, c.blocks_hit + c.blocks_read) END),
		(1, 'rolled back', 'info', CASE WHEN c.rollbacks * 10 > c.commits + c.rollbacks
				AND c.commits + c.rollbacks > greatest(10 * extract(epoch FROM c.over), 100)
			THEN haops_internal.msg('activity.rollbacks', c.rollbacks, c.commits + c.rollbacks) END),
		(0, 'temporary files', 'info', CASE WHEN c.temp_bytes > 10737418240 * extract(epoch FROM c.over) / 3600
			AND c.temp_files > 0
			THEN haops_internal.msg('activity.temporary_files', pg_size_pretty(c.temp_bytes), c.temp_files) END))
		AS f (place, about, severity, finding)
	WHERE f.finding IS NOT NULL
		AND haops_internal.needs_samples(true) $q$),

-- ---- Settings and access ----

(600, 'settings_pending', NULL, $q$
	SELECT 'info' AS severity, name AS object,
		haops_internal.msg_join(', ',
			haops_internal.msg('setting.in_force',
				haops_internal.without_secret(name, setting) || coalesce(' ' || unit, '')),
			haops_internal.msg('setting.waiting', haops_internal.without_secret(name, file_setting)),
			haops_internal.msg('setting.needs_restart')) AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM haops.settings_pending $q$),
(605, 'settings_drift', NULL, $q$
	SELECT CASE WHEN note ->> 0 = 'setting.pauses_replay' THEN 'warning' ELSE 'info' END AS severity,
		haops_internal.msg('object.setting', name) AS object,
		haops_internal.msg_join(', ', VARIADIC ARRAY(SELECT coalesce(
				haops_internal.msg('setting.on_member', nullif(haops_internal.without_secret(name, v.value), ''),
					v.key),
				haops_internal.msg('setting.empty_on_member', v.key))
			FROM jsonb_each_text("values") AS v ORDER BY v.key) || haops_internal.msg('setting.unit', unit)) AS finding,
		NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops_internal.settings_drift
	UNION ALL
	SELECT 'not checked', NULL, why, NULL, NULL, 0 FROM haops_internal.settings_not_compared
		WHERE NOT pg_is_in_recovery() $q$),
(610, 'unsafe_settings', NULL, $q$
	SELECT u.severity, s.name AS object, haops_internal.msg_join('; ',
			haops_internal.msg('setting.unsafe', s.name, s.reset_val, haops_internal.msg('unsafe.' || s.name)),
			CASE WHEN f.in_file THEN haops_internal.msg('setting.needs_reload')
				ELSE haops_internal.msg('setting.source', haops_internal.msg(s.source)) END,
			(SELECT haops_internal.msg('setting.use_config_set') FROM haops.cluster
				WHERE u.good IS NOT NULL HAVING count(*) > 1)) AS finding,
		CASE WHEN u.good IS NOT NULL AND f.in_file THEN format('ALTER SYSTEM SET %s = %L', s.name, u.good) END AS fix,
		CASE WHEN u.good IS NULL OR NOT f.in_file THEN NULL WHEN s.sourcefile LIKE '%/postgresql.auto.conf'
			THEN format('ALTER SYSTEM SET %s = %L', s.name, s.reset_val)
			ELSE format('ALTER SYSTEM RESET %s', s.name) END AS undo, 0 AS weight
	FROM (VALUES
		('fsync', 'off', 'on', 'critical'),
		('full_page_writes', 'off', 'on', 'critical'),
		('zero_damaged_pages', 'on', 'off', 'critical'),
		('ignore_checksum_failure', 'on', 'off', 'critical'),
		('ignore_system_indexes', 'on', 'off', 'warning'),
		('allow_system_table_mods', 'on', 'off', 'warning'),
		('autovacuum', 'off', 'on', 'critical'),
		('track_counts', 'off', 'on', 'critical'),
		('track_activities', 'off', 'on', 'warning'),
		('password_encryption', 'md5', NULL, 'warning'))
		AS u (name, bad, good, severity)
	JOIN pg_settings s ON s.name = u.name AND s.reset_val = u.bad
	CROSS JOIN LATERAL (SELECT s.source IN ('configuration file', 'default')) AS f (in_file)
	UNION ALL
	SELECT DISTINCT 'critical', split_part(line, '=', 1), haops_internal.msg('setting.per_role'),
		NULL, NULL, 0
	FROM pg_db_role_setting, unnest(CASE WHEN pg_column_size(setconfig) <= 8000 THEN setconfig END) AS line
	WHERE line ~* '^(zero_damaged_pages|ignore_checksum_failure)=(on|[ty1])' $q$),
(620, 'client_authentication', NULL, $q$
	SELECT CASE WHEN h.auth_method = 'trust' AND h.type <> 'local'
				AND concat(h.address, h.netmask) !~ '^(127\.0\.0\.1255|::1ffff|localhost$)'
			THEN 'critical' WHEN h.error IS NOT NULL THEN 'critical' ELSE 'warning' END AS severity,
		haops_internal.msg('object.hba_line', h.line_number) AS object,
		coalesce(haops_internal.msg('access.invalid_line',
				regexp_replace(h.error, '[:"].*', '...')), -- that may be of a secret
			to_jsonb(concat_ws(' ', h.type, array_to_string(h.database, ','),
			array_to_string(h.user_name, ','), h.address, h.netmask, h.auth_method,
			substring(h.options::text FROM 'clientcert=[a-z-]+')))) AS finding,
		NULL AS fix, NULL AS undo, 10000 - h.line_number AS weight
	FROM pg_hba_file_rules h
	WHERE h.error IS NOT NULL OR h.auth_method IN ('trust', 'password', 'md5', 'ident')
		AND ('clientcert=verify-full' = ANY (h.options)) IS NOT true $q$),
(630, 'roles', NULL, $q$
	SELECT f.severity, haops_internal.msg('object.role', haops_internal.readable(r.rolname)) AS object, f.finding,
		NULL AS fix,
		NULL AS undo, 0 AS weight
	FROM pg_roles r
	CROSS JOIN LATERAL (VALUES
		('info', CASE WHEN r.rolsuper AND r.rolcanlogin AND r.oid <> 10
			THEN haops_internal.msg('access.superuser') END),
		('info', CASE WHEN r.rolcanlogin AND r.rolvaliduntil < now() + interval '7 days'
			THEN haops_internal.msg('access.password_expires', date_trunc('second', r.rolvaliduntil)) END))
		AS f (severity, finding)
	WHERE f.finding IS NOT NULL $q$),
(640, 'open_schemas', NULL, $q$
	SELECT 'warning' AS severity, haops_internal.msg('object.schema', n.nspname) AS object,
		haops_internal.msg_join('; ', haops_internal.msg('access.open_schema'),
			haops_internal.msg('access.owners', o.owners)) AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM pg_namespace n
	CROSS JOIN LATERAL (
		SELECT string_agg(DISTINCT quote_ident(pg_get_userbyid(c.relowner)), ', ') AS owners
		FROM pg_class c WHERE c.relnamespace = n.oid AND c.relowner <> n.nspowner) AS o
	WHERE has_schema_privilege('public', n.oid, 'CREATE') AND n.nspname !~ '^pg_(toast_)?temp_' $q$),
(650, 'definer_functions', NULL, $q$
	SELECT CASE WHEN r.rolsuper THEN 'warning' ELSE 'info' END AS severity,
		format('%I.%I(%s)', n.nspname, p.proname, pg_get_function_identity_arguments(p.oid)) AS object,
		haops_internal.msg('access.definer',
			r.rolname) AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
	JOIN pg_roles r ON r.oid = p.proowner
	WHERE p.prosecdef AND NOT EXISTS (SELECT FROM unnest(p.proconfig) AS o (setting) WHERE setting LIKE 'search_path=%')
		AND p.prosqlbody IS NULL AND n.nspname !~ '^pg_(catalog$|temp_)'
		AND p.prolang NOT IN (SELECT oid FROM pg_language WHERE lanname IN ('c', 'internal')) $q$)) AS checks
$checks$;
COMMENT ON FUNCTION haops_internal.inspect_checks() IS 'the checks of haops.inspect()';
