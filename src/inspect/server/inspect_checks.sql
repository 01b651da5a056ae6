-- inspect_checks.sql: the checks of haops.inspect().
--
-- An entry has a number (the order), a name, only_on ('primary', 'standby' or NULL for both), the reason why it
-- matters, and a query with these columns: severity (critical, warning, info), object, finding (with its number), fix
-- and undo (complete statements or NULL), weight (the largest comes first).
--
-- A fix is what a careful DBA would run without asking anybody. If there is no such statement, fix is NULL and the
-- finding says what to find out. Queries run with the rights of the caller and search_path pg_catalog, read-only and
-- with a time limit. If one fails, the others still run. format() quotes names in statements. Statements contain no
-- comments with names, because a line break in a name would end the comment.

CREATE FUNCTION haops_internal.inspect_checks(
	OUT number integer, OUT "check" text, OUT only_on text, OUT why text, OUT query text)
RETURNS SETOF record
LANGUAGE SQL IMMUTABLE PARALLEL SAFE ROWS 50
SET search_path = pg_catalog, pg_temp
AS $checks$ SELECT * FROM haops_internal.inspect_objects() UNION ALL VALUES

-- ---- Availability ----

(100, 'cluster_members', NULL, 'With a member that is missing or blocked, the next failure may stop the cluster.', $q$
	SELECT CASE WHEN state IN ('fenced', 'deposed primary') OR last_seen > interval '10 minutes' THEN 'critical'
			ELSE 'warning' END AS severity,
		format('member %I', member) AS object,
		concat_ws(', ', state, 'last seen ' || date_trunc('second', last_seen) || ' ago',
			'blocked: ' || array_to_string(blocks, ', ') || '; pg_haops doctor says more') AS finding,
		NULL AS fix, NULL AS undo, extract(epoch FROM last_seen) AS weight
	FROM haops.cluster
	WHERE state IN ('fenced', 'deposed primary', 'silent', 'unknown', 'running', 'joining', 'blocked')
		OR state = 'leader' AND cardinality(blocks) > 0 $q$),
(105, 'cluster_writes', NULL, 'Applications cannot write.', $q$
	SELECT 'critical' AS severity, 'cluster' AS object, 'no member takes writes; pg_haops status says why' AS finding,
		NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.readiness WHERE verdict IN ('fenced', 'no_majority', 'no_leader', 'stalled') $q$),
(110, 'failover_readiness', 'primary', 'If the primary failed now, no standby would take over.', $q$
	SELECT 'critical' AS severity, 'cluster' AS object, 'no failover is possible: ' || reason AS finding,
		NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.readiness WHERE NOT ready $q$),
(120, 'fence', NULL, 'The server refuses commits that the cluster does not confirm.', $q$
	SELECT CASE WHEN NOT open THEN 'critical' ELSE 'info' END AS severity, 'this server' AS object,
		CASE WHEN NOT open THEN 'it refuses commits: it has no lease'
			ELSE format('%s commits refused and %s not acknowledged since its start', refused, unacknowledged) END
			AS finding, NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.fence
	WHERE member AND ((NOT open AND NOT pg_is_in_recovery()) OR refused > 0 OR unacknowledged > 0) $q$),
(130, 'replication_lag', NULL, 'A standby that is far behind returns old data, and a failover to it loses more.', $q$
	SELECT CASE WHEN state IN ('wal_missing', 'no_receiver') OR lag_bytes > 1073741824 OR lag > interval '5 minutes'
			THEN 'critical' ELSE 'warning' END AS severity,
		CASE WHEN this_server THEN 'this server' ELSE format('standby %I', standby) END AS object,
		concat_ws(', ', state, pg_size_pretty(lag_bytes) || ' behind',
			date_trunc('second', lag) || ' behind', note, CASE WHEN state = 'paused' THEN
				'ask who paused it, and why, before pg_wal_replay_resume()' END) AS finding,
		NULL AS fix, NULL AS undo, lag_bytes AS weight
	FROM haops.replication_lag
	WHERE (state IN ('wal_missing', 'no_receiver', 'paused', 'stalled', 'unknown')
			OR lag_bytes > 67108864 OR lag > interval '30 seconds')
		AND (flush_lag_bytes > 1048576 OR NOT EXISTS (SELECT FROM haops.cluster c WHERE c.state = 'delayed'
			AND c.member = standby)) $q$),
(140, 'replication_slots', NULL, 'A slot can fill the disk with WAL, or lose WAL that its reader needs.', $q$
	SELECT severity, format('slot %I', slot) AS object,
		concat_ws(', ', state, 'keeps ' || pg_size_pretty(retained_bytes),
			pg_size_pretty(safe_bytes) || ' until it loses WAL',
			'loses WAL in ' || nullif(date_trunc('second', time_to_loss), '0'),
			split_part(s.note, ';', 1), r.note) AS finding,
		NULL AS fix, NULL AS undo, retained_bytes AS weight
	FROM haops.replication_slots s
	CROSS JOIN LATERAL haops_internal.remedy(CASE state WHEN 'lost' THEN 'lost ' ELSE '' END || kind || ' slot',
		NULL, slot, NULL, NULL, NULL) AS r
	WHERE severity <> 'ok' $q$),
(150, 'wal_archiving', NULL, 'Without the archive there is no point-in-time recovery, and WAL fills the disk.', $q$
	SELECT severity, 'archive' AS object,
		concat_ws(', ', state, ready_files || ' files wait',
			'the oldest since ' || date_trunc('second', oldest_ready_age),
			'last failed ' || last_failed, nullif(gap_files, 0) || ' missing from ' || first_gap || ' on') AS finding,
		NULL AS fix, NULL AS undo, ready_files AS weight
	FROM haops.wal_archiving WHERE severity <> 'ok'
	UNION ALL
	SELECT 'info', 'archive_command', 'it reports success, and stores nothing', NULL, NULL, 0
	WHERE current_setting('archive_command') ~ '^ *((/usr)?/bin/)?(true|:|exit 0|cd [.]) *$'
		AND current_setting('archive_library') = '' $q$),
(160, 'recovery_conflicts', 'standby', 'Recovery cancels queries on this standby.', $q$
	SELECT 'info' AS severity, format('database %I', haops_internal.readable(database)) AS object,
		concat_ws(', ', format('%s queries canceled since %s', canceled,
			coalesce(date_trunc('second', stats_reset)::text, 'the counters began')), note,
			CASE WHEN by_snapshot > 0 AND NOT current_setting('hot_standby_feedback')::boolean
				THEN 'hot_standby_feedback would spare them, and let the tables of the primary grow' END) AS finding,
		NULL AS fix, NULL AS undo, canceled AS weight
	FROM haops.recovery_conflicts WHERE canceled > 0 $q$),
(170, 'unlogged_tables', 'primary', 'Unlogged tables are empty after a crash and after every failover.', $q$
	SELECT 'warning' AS severity, format('%I.%I', n.nspname, c.relname) AS object,
		concat_ws('; ', format('unlogged, %s', pg_size_pretty(s.bytes)),
			'SET LOGGED only while nobody uses it: a COPY or a transaction at that time may find it empty', l.lack,
			'first ' || k.other || ', which it references',
			'publication ' || p.name || ' would take it up: it needs a key, and the subscribers need it') AS finding,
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
		'an unlogged sequence of a logged table gives the same values again after a crash or a failover', NULL, NULL, 0
	FROM pg_class c WHERE c.relkind = 'S' AND c.relpersistence = 'u' AND EXISTS (
		SELECT FROM pg_class t WHERE t.relpersistence = 'p' AND t.relkind IN ('r', 'p') AND t.oid = ANY (ARRAY(
			SELECT a.adrelid FROM pg_depend d JOIN pg_attrdef a ON (a.tableoid, a.oid) = (d.classid, d.objid)
			WHERE (d.refclassid, d.refobjid) = (c.tableoid, c.oid)
			UNION ALL SELECT refobjid FROM pg_depend WHERE (classid, objid, deptype) = (c.tableoid, c.oid, 'i')))) $q$),

-- ---- Limits that stop the server ----

-- A VACUUM that cuts a table short locks it, on standbys too: there its readers would wait, and be ended.
(200, 'wraparound', NULL, 'At 100 percent the server refuses writes.', $q$
	SELECT CASE WHEN greatest(xid_age, mxid_age) > 1200000000 THEN 'critical' ELSE 'warning' END AS severity,
		format('database %I', haops_internal.readable(database)) AS object,
		format('%s percent of the transactions used up, %s of the multixacts (ages %s and %s)%s', xid_percent,
			mxid_percent, xid_age, mxid_age,
			CASE WHEN NOT allows_connections THEN '; allows no connections: autovacuum alone gets at it'
				WHEN one_by_one THEN '; the fix takes the worst: look again after it; for all at once: '
					'vacuumdb --all --no-truncate --min-xid-age 450000000, or --min-mxid-age' END) AS finding,
		CASE WHEN database = current_database() THEN haops_internal.vacuum_below(450000000) || CASE WHEN one_by_one
			THEN ' ' || haops_internal.names_that_fit(ARRAY(SELECT format('%I.%I', schema, "table")
				FROM haops.table_age a WHERE greatest(a.xid_age, a.mxid_age) > 450000000 AND schema !~ '^pg_temp_'
				ORDER BY greatest(a.xid_age, a.mxid_age) DESC LIMIT 100)) ELSE '' END END AS fix, NULL AS undo,
		greatest(xid_percent, mxid_percent) AS weight
	FROM haops.wraparound, LATERAL (SELECT database = current_database()
		AND EXISTS (SELECT FROM haops_internal.new_table n WHERE n.xid_age <= 450000000)) AS o (one_by_one)
	WHERE greatest(xid_age, mxid_age) > 500000000 $q$),
(210, 'old_tables', 'primary', 'Autovacuum does not freeze rows fast enough to prevent wraparound.', $q$
	SELECT 'warning' AS severity, format('%I.%I', schema, "table") AS object,
		format('%s transactions old, %s percent of autovacuum_freeze_max_age%s', xid_age, forced_vacuum_percent,
			CASE WHEN schema ~ '^pg_temp_' THEN '; only its own session can freeze it: end that one'
				WHEN toast_is_older THEN ', in its TOAST table' ELSE '' END) AS finding,
		CASE WHEN schema !~ '^pg_temp_' THEN format('%s %I.%I',
			haops_internal.vacuum_below(current_setting('autovacuum_freeze_max_age')::bigint),
			schema, "table") END AS fix,
		NULL AS undo, xid_age AS weight
	FROM haops.table_age WHERE forced_vacuum_percent > 125 $q$),
(220, 'sequences', NULL, 'At the limit every INSERT fails.', $q$
	SELECT CASE WHEN percent IS NULL OR percent <= 75 THEN 'not checked' WHEN percent > 90 THEN 'critical'
		ELSE 'warning' END AS severity,
		coalesce("column", format('%I.%I', schema, "sequence")) AS object,
		concat_ws('; ', percent || ' percent used up: ' || last_value || ' of ' || "limit", note,
			CASE WHEN percent > 75 AND "limit" IN (32767, 2147483647) AND coalesce(note, '') !~ 'ALTER'
				THEN 'plan the change to bigint, which rewrites and locks the table; log in as the owner for it: '
					'his code may run' END) AS finding,
		NULL AS fix, NULL AS undo, percent AS weight
	FROM haops.sequences WHERE percent > 75 OR note ~ '^(locked|cycles into|it nears zero|its column is not)' $q$),
(230, 'disk_space', NULL, 'The server stops when the disk with the WAL is full.', $q$
	SELECT DISTINCT ON (filesystem) CASE WHEN used_percent > 90 THEN 'critical' ELSE 'warning' END AS severity,
		concat_ws(' ', place, name, path) AS object,
		format('%s percent used, %s of %s free', used_percent, pg_size_pretty(free_bytes), pg_size_pretty(total_bytes))
			AS finding, NULL AS fix, NULL AS undo, used_percent AS weight
	FROM haops.disk_space WHERE used_percent > 80 ORDER BY filesystem, place $q$),
(240, 'connections', NULL, 'At the limit new connections are refused.', $q$
	SELECT CASE WHEN percent > 95 THEN 'critical' ELSE 'warning' END AS severity,
		CASE WHEN scope = 'server' THEN 'server' ELSE format('%s %I', scope, haops_internal.readable(name)) END
			AS object,
		format('%s of %s used (%s percent): %s active, %s idle, %s idle in transaction', least(used, "limit"), "limit",
			least(percent, 100), active, idle, idle_in_transaction) AS finding, NULL AS fix, NULL AS undo, percent
				AS weight
	FROM haops.connections WHERE percent > 80 $q$),
(250, 'checksum_failures', NULL, 'Where data on the disk is damaged, reads may fail.', $q$
	SELECT CASE WHEN failures > 0 THEN 'critical' ELSE 'info' END AS severity,
		coalesce('database ' || quote_ident(database), 'shared catalog') AS object,
		CASE WHEN failures > 0 THEN format('%s reads found a wrong checksum, the last at %s', failures, last_failure)
			ELSE 'checksums are off: damage is not noticed' END AS finding,
		NULL AS fix, NULL AS undo, failures AS weight
	FROM haops.checksum_failures
	WHERE failures > 0 OR (NOT checksums_enabled AND database = current_database()) $q$),

-- ---- Transactions and locks ----

(300, 'blockers', NULL, 'One transaction blocks others.', $q$
	SELECT CASE WHEN blocked >= 10 OR longest_wait > interval '5 minutes' THEN 'critical' ELSE 'warning' END
			AS severity,
		coalesce('process ' || pid, format('prepared transaction %L', gid)) AS object,
		concat_ws('; ', format('blocks %s processes, the longest for %s', blocked, date_trunc('second', longest_wait)),
			'application ' || quote_ident(nullif(application, '')), remedy_note) AS finding,
		remedy AS fix, NULL AS undo, blocked AS weight
	FROM haops.blockers WHERE longest_wait > interval '1 minute'
		OR blocked >= 10 AND (longest_wait > interval '3 seconds' OR xact_age > interval '1 minute') $q$),
(310, 'long_transactions', NULL, 'An open transaction keeps its locks, and keeps VACUUM from removing rows.', $q$
	SELECT CASE WHEN NOT holds_horizon THEN 'info'
			WHEN xact_age > interval '2 hours' OR (state LIKE 'idle%' AND state_age > interval '15 minutes')
			THEN 'critical' ELSE 'warning' END AS severity,
		format('process %s of %s in %s', pid, quote_ident(username), quote_ident(database)) AS object,
		format('%s, transaction open for %s%s; %s%s', state, date_trunc('second', xact_age),
			CASE WHEN holds_horizon THEN ', keeps dead rows' ELSE '' END, r.note, ': '
				|| left(haops_internal.without_strings(query), 100)) AS finding,
		r.statement AS fix, NULL AS undo, extract(epoch FROM xact_age) AS weight
	FROM (SELECT *, row_number() OVER (ORDER BY has_written AND state LIKE 'idle in%' DESC NULLS LAST, state_age DESC)
		AS place FROM haops.long_transactions) AS t
	CROSS JOIN LATERAL haops_internal.remedy('client backend', pid, NULL, state,
		(SELECT a.wait_event FROM pg_stat_activity a WHERE a.pid = t.pid),
		CASE WHEN state LIKE 'idle in%' AND has_written AND place <= 20 THEN state_age END) AS r
	WHERE pid IS NOT NULL AND (xact_age > interval '30 minutes'
		OR (state LIKE 'idle in transaction%' AND holds_horizon AND state_age > interval '5 minutes')) $q$),
(320, 'prepared_transactions', NULL, 'A forgotten prepared transaction keeps its locks, even after a restart.', $q$
	SELECT CASE WHEN xact_age > interval '1 hour' THEN 'critical' ELSE 'warning' END AS severity,
		format('prepared transaction %L in database %I', gid, database) AS object,
		format('prepared %s ago; %s', date_trunc('second', xact_age), r.note) AS finding, r.statement AS fix,
		NULL AS undo, extract(epoch FROM xact_age) AS weight
	FROM haops.long_transactions
	CROSS JOIN LATERAL haops_internal.remedy('prepared transaction', NULL, gid, NULL, NULL, NULL) AS r
	WHERE gid IS NOT NULL AND xact_age > interval '5 minutes' $q$),
(330, 'horizon', NULL, 'VACUUM cannot remove rows that died since then.', $q$
	SELECT 'warning' AS severity, concat_ws(' ', kind, coalesce(quote_ident(name), application), pid) AS object,
		concat_ws('; ', format('keeps %s as of %s transactions ago, since %s', keeps, xid_age,
			coalesce(date_trunc('second', since)::text, 'nobody knows when')), remedy_note) AS finding,
		remedy AS fix, NULL AS undo, xid_age AS weight
	FROM haops.horizon WHERE xid_age > 10000000 $q$),

-- ---- Space and vacuum ----

(400, 'autovacuum', 'primary', 'Without VACUUM and ANALYZE tables grow and plans get worse.', $q$
	SELECT CASE WHEN due = '{"analyze by hand"}' THEN 'info' ELSE 'warning' END AS severity,
		format('%I.%I', schema, "table") AS object,
		concat_ws(', ', 'due: ' || array_to_string(due, ', '),
			dead_rows || ' dead rows, ' || dead_ratio || ' times the limit',
			'last vacuum ' || date_trunc('second', last_vacuum), note,
			CASE WHEN note = 'autovacuum is off' AND current_setting('autovacuum')::boolean
				THEN 'ask why, before RESET (autovacuum_enabled)' END, emptied,
			CASE WHEN has_new THEN 'ANALYZE would make the planner take its new partitions for tiny' END) AS finding,
		CASE WHEN emptied IS NOT NULL OR has_new OR relation IN (TABLE haops_internal.table_left_alone) THEN NULL
			WHEN due = '{"analyze by hand"}' THEN format('ANALYZE %I.%I', schema, "table")
			ELSE format('VACUUM (ANALYZE, TRUNCATE false) %I.%I', schema, "table") END AS fix,
		NULL AS undo, dead_rows AS weight
	FROM haops.autovacuum_queue, LATERAL (SELECT relation IN (SELECT pg_partition_ancestors(n.relation)
		FROM haops_internal.new_table n WHERE n.relispartition)) AS p (has_new),
		haops_internal.emptied_note(relation) AS emptied
	WHERE pid IS NULL AND due <> '{}' AND (NOT enabled OR 'analyze by hand' = ANY (due)
		OR (dead_ratio >= 10 AND coalesce(last_vacuum, pg_postmaster_start_time()) < now() - interval '1 day')) $q$),
(410, 'statistics_lost', 'primary', 'After a crash or a promotion the dead rows are not known.', $q$
	WITH lost AS MATERIALIZED (
		SELECT relation, c.relpages FROM haops.autovacuum_queue JOIN pg_class c ON c.oid = relation
		WHERE note LIKE 'statistics were lost%' AND schema <> 'information_schema'
			AND schema !~ '^(pg_|haops(_internal)?$)' AND c.relkind <> 't') -- ANALYZE leaves those out
	SELECT 'info' AS severity, format('database %I', current_database()) AS object,
		format('of %s tables it is unknown how many dead rows they have', count(*))
			|| CASE WHEN count(*) > 1 THEN '; the fix takes the worst: look again after it' ELSE '' END
			|| '; haops.autovacuum_queue names them' AS finding,
		'ANALYZE ' || haops_internal.names_that_fit(ARRAY(SELECT relation::regclass::text
			FROM (SELECT * FROM lost WHERE relation NOT IN (TABLE haops_internal.table_left_alone)
				ORDER BY relpages DESC, relation LIMIT 100) l
			WHERE NOT haops_internal.seems_emptied(relation))) AS fix, NULL AS undo, count(*) AS weight
	FROM lost HAVING count(*) > 0
	UNION ALL
	SELECT 'warning', relation::regclass::text, 'it has rows but no statistics, and autovacuum does not know of them',
		CASE WHEN relation NOT IN (TABLE haops_internal.table_left_alone) THEN 'ANALYZE ' || relation::regclass END,
		NULL, bytes
	FROM haops_internal.uncounted_table $q$),
(420, 'table_bloat', NULL, 'Bloat makes scans slower and wastes cache.', $q$
	SELECT CASE WHEN verdict = 'uncertain' OR verdict IS NULL THEN 'not checked' ELSE 'warning' END AS severity,
		format('%I.%I', schema, "table") AS object,
		CASE WHEN verdict = 'uncertain' OR verdict IS NULL
			THEN 'its statistics are too old: haops.relation_bloat() measures it'
			ELSE format('%s of %s could be given back (%s percent, estimated)', pg_size_pretty(reclaimable_bytes),
				pg_size_pretty(bytes), reclaimable_percent)
				|| CASE part WHEN 'toast' THEN ', in its TOAST table' ELSE '' END END AS finding,
		format('SELECT * FROM haops.relation_bloat(%L)', format('%I.%I', schema, "table")) AS fix, NULL AS undo,
		coalesce(reclaimable_bytes, 0) AS weight
	FROM (SELECT *, row_number() OVER (ORDER BY reclaimable_bytes DESC NULLS LAST) AS place
		FROM haops_internal.bloat_by_part
		WHERE reclaimable_bytes > 2 ^ 30 AND reclaimable_percent > 30 OR verdict IS NULL AND bytes > 2 ^ 30) AS b
	WHERE CASE WHEN verdict = 'bloated' AND place <= 20 THEN NOT haops_internal.is_measured_sound(relation, part)
		ELSE true END $q$),
(430, 'index_bloat', NULL, 'Bloat makes the index slower and wastes cache.', $q$
	-- The estimate chooses, a sample judges: statistics know too little of the keys.
	WITH e AS MATERIALIZED (SELECT schema, "index", relation FROM haops.index_bloat
		WHERE verdict IN ('bloated', 'uncertain') AND reclaimable_bytes > 104857600
			OR CASE WHEN verdict IS NULL AND access_method = 'btree' THEN EXISTS (SELECT FROM pg_index i
				JOIN pg_class t ON t.oid = i.indrelid WHERE i.indexrelid = relation AND i.indisvalid
					AND (t.relpages > 1000 OR bytes > 104857600) AND haops_internal.index_bytes(relation) > 104857600)
			END)
	SELECT CASE WHEN verdict IS NULL THEN 'not checked' WHEN reclaimable_bytes > 1073741824 THEN 'warning'
			ELSE 'info' END AS severity,
		format('%I.%I', schema, "index") AS object,
		CASE WHEN verdict IS NULL THEN note ELSE
		concat_ws('; ', format('%s of %s could be given back (%s percent, estimated)',
			pg_size_pretty(reclaimable_bytes), pg_size_pretty(bytes), reclaimable_percent), lack,
			(SELECT 'an INSERT with ON CONFLICT may fail at that moment' FROM pg_index
				WHERE indexrelid = e.relation AND indisunique), haops_internal.standbys_wait()) END AS finding,
		CASE WHEN verdict = 'bloated' AND lack IS NULL
			AND EXISTS (SELECT FROM pg_index -- not of a catalog, or an exclusion constraint
				WHERE indexrelid = e.relation AND indexrelid >= 16384 AND NOT indisexclusion)
			THEN format('REINDEX INDEX CONCURRENTLY %I.%I', schema, "index") END AS fix,
		NULL AS undo, reclaimable_bytes AS weight
	FROM e, haops.relation_bloat(e.relation),
		coalesce(haops_internal.lack_of_space(bytes), haops_internal.emptied_note(e.relation)) AS l (lack)
	WHERE verdict = 'bloated' OR verdict IS NULL $q$),
(440, 'temporary_files', NULL, 'Sorts and hashes do not fit into work_mem.', $q$
	SELECT 'info' AS severity, format('tablespace %I', tablespace) AS object,
		format('%s in %s files, the oldest of %s', pg_size_pretty(bytes), files, date_trunc('second', oldest))
			AS finding, NULL AS fix, NULL AS undo, bytes AS weight
	FROM haops.temp_files WHERE bytes > 10737418240 $q$),
(450, 'checkpoints', 'primary', 'Frequent checkpoints increase the volume of WAL.', $q$
	SELECT 'warning' AS severity, 'max_wal_size' AS object,
		format('up to %s percent of the checkpoints came by the volume of WAL; max_wal_size is %s; '
			'a change needs a reload', by_wal_percent, current_setting('max_wal_size'))
			|| concat((SELECT '; in a cluster give the value to pg_haops config set' FROM haops.cluster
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
(460, 'activity', 'primary', 'Activity during the last hour.', $q$
	SELECT f.severity, format('database %I', c.database) AS object, f.finding, NULL AS fix, NULL AS undo,
		f.place AS weight
	FROM haops.cache_hit c
	CROSS JOIN LATERAL (VALUES
		(3, 'warning', CASE WHEN c.deadlocks * 3600 > 60 * extract(epoch FROM c.over) AND c.deadlocks > 5
			THEN format('%s deadlocks in %s', c.deadlocks, date_trunc('second', c.over)) END),
		(2, 'info', CASE WHEN c.hit_percent < 95 THEN format('%s percent of %s pages found in shared buffers; after '
			'a bulk load or a dump that is no trouble', c.hit_percent, c.blocks_hit + c.blocks_read) END),
		(1, 'info', CASE WHEN c.rollbacks * 10 > c.commits + c.rollbacks
				AND c.commits + c.rollbacks > greatest(10 * extract(epoch FROM c.over), 100)
			THEN format('%s of %s transactions rolled back', c.rollbacks, c.commits + c.rollbacks) END),
		(0, 'info', CASE WHEN c.temp_bytes > 10737418240 * extract(epoch FROM c.over) / 3600 AND c.temp_files > 0
			THEN format('%s written to %s temporary files', pg_size_pretty(c.temp_bytes), c.temp_files) END))
		AS f (place, severity, finding)
	WHERE f.finding IS NOT NULL
		AND (EXISTS (TABLE haops_internal.health_sample) OR haops_internal.needs_samples(true)) $q$),

-- ---- Settings and access ----

(600, 'settings_pending', NULL, 'The next restart changes these settings.', $q$
	SELECT 'info' AS severity, name AS object,
		concat_ws(', ', 'in force: ' || haops_internal.without_secret(name, setting) || coalesce(' ' || unit, ''),
			'waiting: ' || haops_internal.without_secret(name, file_setting), reason)
			AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM haops.settings_pending $q$),
(605, 'settings_drift', NULL, 'A failover changes the setting for all clients, or stops replay on a standby.', $q$
	SELECT CASE WHEN note LIKE 'replay pauses%' THEN 'warning' ELSE 'info' END AS severity,
		'setting ' || name AS object,
		(SELECT string_agg(format('%s on %s', coalesce(nullif(haops_internal.without_secret(name, v.value), ''),
				'(empty)'), v.key), ', ' ORDER BY v.key)
			FROM jsonb_each_text("values") AS v) || coalesce(', in ' || unit, '') AS finding,
		NULL AS fix, NULL AS undo, 1 AS weight
	FROM haops.settings_drift
	UNION ALL
	SELECT 'not checked', NULL, why, NULL, NULL, 0 FROM haops_internal.settings_not_compared
		WHERE NOT pg_is_in_recovery() $q$),
(610, 'unsafe_settings', NULL, 'This setting turns off a protection of the server.', $q$
	SELECT u.severity, s.name AS object, format('%s is %s: %s; %s', s.name, s.reset_val, u.because,
			CASE WHEN f.in_file THEN 'a change needs a reload' ELSE 'its source: ' || s.source END)
			|| concat((SELECT '; in a cluster give the value to pg_haops config set' FROM haops.cluster
				WHERE u.good IS NOT NULL HAVING count(*) > 1)) AS finding,
		CASE WHEN u.good IS NOT NULL AND f.in_file THEN format('ALTER SYSTEM SET %s = %L', s.name, u.good) END AS fix,
		CASE WHEN u.good IS NULL OR NOT f.in_file THEN NULL WHEN s.sourcefile LIKE '%/postgresql.auto.conf'
			THEN format('ALTER SYSTEM SET %s = %L', s.name, s.reset_val)
			ELSE format('ALTER SYSTEM RESET %s', s.name) END AS undo, 0 AS weight
	FROM (VALUES
		('fsync', 'off', 'on', 'critical', 'a crash of the system corrupts the cluster'),
		('full_page_writes', 'off', 'on', 'critical', 'a crash of the system corrupts pages'),
		('zero_damaged_pages', 'on', 'off', 'critical', 'damaged pages are emptied'),
		('ignore_checksum_failure', 'on', 'off', 'critical', 'damaged pages are read as if they were sound'),
		('ignore_system_indexes', 'on', 'off', 'warning', 'every look into the catalog is slow'),
		('allow_system_table_mods', 'on', 'off', 'warning', 'the catalog is not protected'),
		('autovacuum', 'off', 'on', 'critical', 'nothing is vacuumed but against wraparound'),
		('track_counts', 'off', 'on', 'critical', 'autovacuum does not know where to work'),
		('track_activities', 'off', 'on', 'warning', 'nobody can see who blocks whom'),
		('password_encryption', 'md5', NULL, 'warning',
			'new passwords get a weak hash; see whether all clients know scram-sha-256'))
		AS u (name, bad, good, severity, because)
	JOIN pg_settings s ON s.name = u.name AND s.reset_val = u.bad
	CROSS JOIN LATERAL (SELECT s.source IN ('configuration file', 'default')) AS f (in_file)
	UNION ALL
	SELECT DISTINCT 'critical', split_part(line, '=', 1), 'it is on for a role or a database: see pg_db_role_setting',
		NULL, NULL, 0
	FROM pg_db_role_setting, unnest(CASE WHEN pg_column_size(setconfig) <= 8000 THEN setconfig END) AS line
	WHERE line ~* '^(zero_damaged_pages|ignore_checksum_failure)=(on|[ty1])' $q$),
(620, 'client_authentication', NULL, 'Logins are checked weakly, or not at all.', $q$
	SELECT CASE WHEN h.auth_method = 'trust' AND h.type <> 'local'
				AND concat(h.address, h.netmask) !~ '^(127\.0\.0\.1255|::1ffff|localhost$)'
			THEN 'critical' WHEN h.error IS NOT NULL THEN 'critical' ELSE 'warning' END AS severity,
		'pg_hba.conf line ' || h.line_number AS object,
		coalesce('the line is not valid: ' || regexp_replace(h.error, '[:"].*', '...'), -- that may be of a secret
			concat_ws(' ', h.type, array_to_string(h.database, ','),
			array_to_string(h.user_name, ','), h.address, h.netmask, h.auth_method,
			substring(h.options::text FROM 'clientcert=[a-z-]+'))) AS finding,
		NULL AS fix, NULL AS undo, 10000 - h.line_number AS weight
	FROM pg_hba_file_rules h
	WHERE h.error IS NOT NULL OR h.auth_method IN ('trust', 'password', 'md5', 'ident')
		AND ('clientcert=verify-full' = ANY (h.options)) IS NOT true $q$),
(630, 'roles', NULL, 'Unneeded rights are a risk.', $q$
	SELECT f.severity, format('role %I', haops_internal.readable(r.rolname)) AS object, f.finding, NULL AS fix,
		NULL AS undo, 0 AS weight
	FROM pg_roles r
	CROSS JOIN LATERAL (VALUES
		('info', CASE WHEN r.rolsuper AND r.rolcanlogin AND r.oid <> 10 THEN 'may log in as a superuser' END),
		('info', CASE WHEN r.rolcanlogin AND r.rolvaliduntil < now() + interval '7 days'
			THEN format('its password ends, or ended, at %s', date_trunc('second', r.rolvaliduntil)) END))
		AS f (severity, finding)
	WHERE f.finding IS NOT NULL $q$),
(640, 'open_schemas', NULL, 'A role that can create objects here can make others execute them.', $q$
	SELECT 'warning' AS severity, format('schema %I', n.nspname) AS object,
		'everybody may create objects in it: give CREATE to those who do, and only then take it from PUBLIC'
			|| coalesce('; objects there belong to ' || o.owners, '') AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM pg_namespace n
	CROSS JOIN LATERAL (
		SELECT string_agg(DISTINCT quote_ident(pg_get_userbyid(c.relowner)), ', ') AS owners
		FROM pg_class c WHERE c.relnamespace = n.oid AND c.relowner <> n.nspowner) AS o
	WHERE has_schema_privilege('public', n.oid, 'CREATE') AND n.nspname !~ '^pg_(toast_)?temp_' $q$),
(650, 'definer_functions', NULL, 'The caller chooses what runs with the rights of the owner.', $q$
	SELECT CASE WHEN r.rolsuper THEN 'warning' ELSE 'info' END AS severity,
		format('%I.%I(%s)', n.nspname, p.proname, pg_get_function_identity_arguments(p.oid)) AS object,
		format('SECURITY DEFINER of %I without a search_path of its own: give it one with the schemas that it uses',
			r.rolname) AS finding, NULL AS fix, NULL AS undo, 0 AS weight
	FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
	JOIN pg_roles r ON r.oid = p.proowner
	WHERE p.prosecdef AND NOT EXISTS (SELECT FROM unnest(p.proconfig) AS o (setting) WHERE setting LIKE 'search_path=%')
		AND p.prosqlbody IS NULL AND n.nspname !~ '^pg_(catalog$|temp_)'
		AND p.prolang NOT IN (SELECT oid FROM pg_language WHERE lanname IN ('c', 'internal')) $q$)
$checks$;
COMMENT ON FUNCTION haops_internal.inspect_checks() IS 'the checks of haops.inspect()';
