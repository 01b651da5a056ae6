-- rules_data.sql: the rules about sessions, transactions and tables; see rules.sql.

SELECT haops_internal.add_default_rule('connections_used', threshold => 80, critical_threshold => 95,
	end_threshold => 70, unit => 'percent', pending_for => '1 min', keep_firing_for => '2 min',
	evaluate_on => 'every node', remedy => 'TABLE haops.connections;', query =>
	$$SELECT least(c.used, c."limit") AS used, c."limit", least(c.percent, 100) AS value,
		CASE WHEN c.used >= c."limit" THEN 'clients are refused' ELSE
		(c."limit" - c.used) || ' left' END AS rest, CASE WHEN c.used >= c."limit" THEN '新连接被拒绝' ELSE '剩余 ' ||
		(c."limit" - c.used) END AS rest_zh, haops_internal.top_applications(c.scope, c.name) AS applications,
		haops_internal.connections_repair(c.scope, c.name, c.used) AS repair
		FROM haops.connections c WHERE c.scope = 'server'$$,
	summary => '{node}: {used} of {limit} connections used, {rest}',
	description => 'Most connections, by application (user): {applications}. Many idle sessions suggest an oversized '
	'pool. Active sessions may be waiting for a lock. Unfinished logins may be waiting for the client or for LDAP.',
	summary_zh => '{node}：{limit} 个连接已用 {used} 个，{rest_zh}',
	description_zh => '连接最多的应用（用户）：{applications}。空闲会话多说明连接池过大；活动会话多则可能在等锁；'
	'未完成的登录多则可能在等待客户端或 LDAP。');
SELECT haops_internal.add_default_rule('connection_limit', threshold => 80, critical_threshold => 95,
	end_threshold => 70, unit => 'percent', pending_for => '1 min', keep_firing_for => '2 min',
	identified_by => '{username, database}', remedy => 'TABLE haops.connections;', query =>
	$$SELECT c.scope, CASE c.scope WHEN 'role' THEN '角色' ELSE '数据库' END AS scope_zh,
		CASE c.scope WHEN 'role' THEN c.name ELSE '' END AS username,
		CASE c.scope WHEN 'role' THEN '' ELSE c.name END AS database,
		c.name, c.used, c."limit", c.percent AS value, haops_internal.top_applications(c.scope, c.name) AS applications,
		haops_internal.connections_repair(c.scope, c.name, c.used) AS repair
		FROM haops.connections c WHERE c.scope <> 'server' AND (c."limit" > 0 OR c."limit" = 0 AND c.used > 0)$$,
	summary => '{node}: {scope} {name} uses {used} of its {limit} connections',
	description => 'This {scope} has a CONNECTION LIMIT. At the limit its clients are refused. Most connections, by '
	'application (user): {applications}.',
	summary_zh => '{node}：{scope_zh} {name} 的 {limit} 个连接已用 {used} 个',
	description_zh => '该{scope_zh}设有连接数上限。达到上限后新连接会被拒绝。连接最多的应用（用户）：{applications}。');
SELECT haops_internal.add_default_rule('lock_wait', threshold => 60, critical_threshold => 300, end_threshold => 15,
	unit => 'seconds', keep_firing_for => '30 s', evaluate_on => 'every node', identified_by => '{database, username}',
	inhibited_by => '{prepared_transaction}', equal_labels => '{session}', remedy => '{remedy};', query =>
	$$SELECT database, username, session, application, target, blocked, value, since, remedy, cause, cause_zh, repair,
		CASE WHEN prepared THEN 'prepared transaction' ELSE 'session' END AS kind,
		CASE WHEN prepared THEN '预备事务' ELSE '会话' END AS kind_zh
		FROM haops_internal.lock_alert WHERE haops_internal.needs_monitor()$$,
	summary => '{node}: {kind} {session} holds a lock on {target} in {database} (application {application}); waiting '
	'sessions: {blocked}',
	description => 'The {kind} belongs to user {username} in database {database}. {cause}',
	summary_zh => '{node}：{kind_zh} {session}（应用 {application}）持有数据库 {database} 中 {target} 的锁，阻塞了 '
	'{blocked} 个会话',
	description_zh => '该{kind_zh}属于数据库 {database} 的用户 {username}。{cause_zh}');
-- It waits for the two rules that know more about a cause.
SELECT haops_internal.add_default_rule('slow_statement', threshold => 1, end_threshold => 0.7, unit => 'seconds',
	pending_for => '3 min', keep_firing_for => '10 min', every => '1 min', identified_by => '{database, queryid}',
	inhibited_by => '{statement_regression, database_slow}', equal_labels => '{database, queryid}',
	remedy => '{remedy}', query =>
	$$SELECT * FROM haops_internal.slow_statement_alert$$,
	summary => 'a statement in database {database} takes {value} on average: queryid={queryid}',
	description => 'User {username} ran the statement {calls} times in ten minutes. {cause}',
	summary_zh => '数据库 {database} 中的语句平均耗时 {value}：queryid={queryid}',
	description_zh => '用户 {username} 在十分钟内执行了 {calls} 次。{cause_zh}');
SELECT haops_internal.add_default_rule('statement_regression', threshold => 2, end_threshold => 1, unit => 'seconds',
	pending_for => '1 min', keep_firing_for => '15 s', every => '15 s', identified_by => '{database, queryid}',
	remedy => '{remedy}', query =>
	$$SELECT * FROM haops_internal.regression_alert$$,
	summary => 'a statement in database {database} is {slowdown} times slower: queryid={queryid}',
	description => '{cause} A call took {usual_ms} ms and read {usual_blocks} blocks. On {members} it now takes '
	'{mean_ms} ms and reads {blocks} blocks, which adds {value} to each minute.',
	summary_zh => '数据库 {database} 中的语句耗时变为平时的 {slowdown} 倍：queryid={queryid}',
	description_zh => '{cause_zh}每次调用原先耗时 {usual_ms} ms、读取 {usual_blocks} 个数据块，现在在 {members} 上耗时 '
	'{mean_ms} ms、读取 {blocks} 个数据块，每分钟多耗时 {value}。');
SELECT haops_internal.add_default_rule('database_slow', threshold => 4, end_threshold => 2, unit => 'seconds',
	pending_for => '1 min', keep_firing_for => '15 s', every => '15 s', identified_by => '{database, subject}',
	inhibited_by => '{lock_wait}', equal_labels => '{database}', remedy => '{remedy}', query =>
	$$SELECT * FROM haops_internal.slowdown_alert$$,
	summary => 'database {database} is slow, because {what}',
	description => '{cause} This adds {value} to each minute of the sessions on {members}, mostly in application '
	'{application}.',
	summary_zh => '数据库 {database} 变慢，{what_zh}',
	description_zh => '{cause_zh}{members} 上的会话因此每分钟多耗时 {value}，主要来自应用 {application}。');
SELECT haops_internal.add_default_rule('error_burst', threshold => 5, end_threshold => 2, keep_firing_for => '30 s',
	every => '30 s', identified_by => '{database, sqlstate, subject}', remedy => '{remedy}', query =>
	$$SELECT * FROM haops_internal.error_alert$$,
	summary => 'clients of database {database} get error {sqlstate}: {message}',
	description => 'There are {value} such errors a minute; the usual rate is {usual}. Most come from user {username}, '
	'application {application}, on {member}. {cause}',
	summary_zh => '数据库 {database} 的客户端遇到错误 {sqlstate}：{message_zh}',
	description_zh => '每分钟出现 {value} 次该错误，平时为 {usual} 次。多数来自 {member} 上的用户 {username}，应用为 '
	'{application}。{cause_zh}');
SELECT haops_internal.add_default_rule('recovery_conflicts', threshold => 3, end_threshold => 1,
	keep_firing_for => '10 min', every => '1 min', identified_by => '{node, database}', query =>
	$$SELECT * FROM haops_internal.conflict_alert$$,
	summary => '{node}: replay canceled {value} queries of database {database} in an hour',
	description => 'These queries needed rows that the leader had removed, or tables that it had locked. To keep the '
	'rows, set hot_standby_feedback = on. To let replay wait longer, raise max_standby_streaming_delay. Most came from '
	'user {username}, application {application}. The statement: {statement}',
	summary_zh => '{node}：一小时内回放取消了数据库 {database} 的 {value} 个查询',
	description_zh => '这些查询需要主库已清理的行，或主库已加锁的表。设置 hot_standby_feedback = on 可保留这些行；调大 '
	'max_standby_streaming_delay 可让回放等待更久。多数来自用户 {username}，应用为 {application}。语句：{statement}',
	remedy => 'SELECT errors, member, message, application, query FROM haops.error_history() WHERE sqlstate = '
	'''40001'';');
SELECT haops_internal.add_default_rule('idle_in_transaction', threshold => 300, critical_threshold => 900,
	unit => 'seconds', keep_firing_for => '30 s', every => '30 s', evaluate_on => 'every node',
	identified_by => '{database, username}', inhibited_by => '{lock_wait, lag_seconds}',
	equal_labels => '{node, session}', remedy => '{remedy};', query =>
	$$SELECT t.database, t.told AS username, t.pid::text AS session, extract(epoch FROM t.state_age)::int AS value,
		coalesce(nullif(t.application, ''), '-') AS application, coalesce(t.client, '[local]') AS client,
		CASE t.application WHEN 'pg_dump' THEN 'pg_dump session' ELSE 'session' END AS kind,
		CASE t.application WHEN 'pg_dump' THEN 'pg_dump 会话' ELSE '会话' END AS kind_zh,
		now() - t.state_age AS since, haops_internal.session_repair('idle', t.pid) AS repair,
		coalesce(CASE WHEN t.application IS DISTINCT FROM 'pg_dump' THEN r.statement END,
			'TABLE haops_brief.horizon') AS remedy
		FROM (SELECT *, row_number() OVER (ORDER BY state_age DESC) AS place FROM (
			SELECT DISTINCT ON (database, told) l.*, u.username AS told
			FROM haops.long_transactions l JOIN haops_internal.alert_user u USING (pid)
			WHERE state LIKE 'idle in transaction%' AND holds_horizon ORDER BY database, told, state_age DESC) w) t,
		haops_internal.remedy('client backend', t.pid, NULL, t.state, NULL,
			CASE WHEN t.has_written AND t.place <= 5 THEN t.state_age END) r$$,
	summary => '{node}: {kind} {session} has been idle in a transaction for {value}',
	description => 'The session belongs to user {username} in database {database}, application {application}, on '
	'host {client}. It holds its locks and prevents VACUUM from removing dead rows. Terminating the session rolls back '
	'its transaction; if the session is part of a parallel dump, the dump fails.',
	summary_zh => '{node}：{kind_zh} {session} 在事务中空闲了 {value}',
	description_zh => '该会话属于数据库 {database} 的用户 {username}，应用为 {application}，来自主机 {client}。'
	'该会话一直持有锁，并阻止 VACUUM 清理死元组。终止会话会回滚其事务；若该会话属于并行导出，导出将失败。');
-- One that is long only because it waits for a lock is told by lock_wait, which names the cause. A VACUUM holds
-- nothing back.
SELECT haops_internal.add_default_rule('long_transaction', threshold => 1800, critical_threshold => 7200,
	unit => 'seconds', keep_firing_for => '1 min', every => '1 min', evaluate_on => 'every node',
	identified_by => '{database, username}', inhibited_by => '{lock_wait, idle_in_transaction, lag_seconds}',
	equal_labels => '{node, session}', remedy => 'TABLE haops_brief.long_transactions;', query =>
	$$SELECT t.database, u.username, t.pid::text AS session, now() - t.xact_age AS since,
		CASE t.application WHEN 'pg_dump' THEN 'pg_dump session' ELSE 'session' END AS kind,
		CASE t.application WHEN 'pg_dump' THEN 'pg_dump 会话' ELSE '会话' END AS kind_zh,
		CASE WHEN t.pid NOT IN (TABLE haops_internal.stalled_commit) THEN extract(epoch FROM t.xact_age)::int
		END AS value
		FROM haops.long_transactions t JOIN haops_internal.alert_user u USING (pid)
		WHERE t.pid NOT IN (SELECT haops_internal.horizon_ignores())
		AND t.pid NOT IN (SELECT pid FROM haops_internal.spare_session) AND t.pid NOT IN (SELECT l.pid
			FROM pg_catalog.pg_locks l JOIN pg_catalog.pg_stat_activity a USING (pid)
			WHERE l.locktype <> 'advisory'
				AND extract(epoch FROM l.waitstart - a.xact_start) < (SELECT least(r.threshold, r.end_threshold)
				FROM haops.alert_rule r, haops.alert_rule w
				WHERE r.name = 'long_transaction' AND w.name = 'lock_wait' AND w.enabled))$$,
	summary => '{node}: {kind} {session} has had a transaction open for {value}',
	description => 'The session belongs to user {username} in database {database}. It may hold locks and prevent '
	'VACUUM from removing dead rows. Ask its owner before you terminate the session: a dump or a report would have to '
	'start over.',
	summary_zh => '{node}：{kind_zh} {session} 的事务已持续 {value}',
	description_zh => '该会话属于数据库 {database} 的用户 {username}，可能持有锁并阻止 VACUUM 清理死元组。'
	'终止前请先与使用者确认：导出或报表任务被终止后需要重新执行。');
SELECT haops_internal.add_default_rule('prepared_transaction', threshold => 300, critical_threshold => 3600,
	unit => 'seconds', keep_firing_for => '1 min', every => '1 min', identified_by => '{session, database}',
	inhibited_by => '{lock_wait}', equal_labels => '{session}', remedy => 'TABLE haops_brief.long_transactions;',
	query =>
	$$SELECT CASE WHEN t.gid ~ '^[0-9]+$' THEN 'gid ' ELSE '' END || coalesce(nullif(t.gid, ''), '-') AS session,
		t.database, extract(epoch FROM t.xact_age)::int AS value, now() - t.xact_age AS
		since, haops_internal.prepared_repair(t.gid) AS repair
		FROM haops.long_transactions t WHERE t.gid IS NOT NULL$$,
	summary => '{node}: prepared transaction {session} in {database} has been open for {value}',
	description => 'Until COMMIT PREPARED or ROLLBACK PREPARED, the transaction holds its locks and prevents VACUUM '
	'from removing dead rows, even across restarts. Check its transaction manager to decide which command to run.',
	summary_zh => '{node}：{database} 中的预备事务 {session} 已持续 {value}',
	description_zh => '执行 COMMIT PREPARED 或 ROLLBACK PREPARED 之前，该事务会一直持有锁并阻止 VACUUM 清理死元组，'
	'重启也不会释放。请通过事务管理器确认应提交还是回滚。');
SELECT haops_internal.add_default_rule('xid_age', threshold => 500000000, critical_threshold => 1200000000,
	end_threshold => 450000000, unit => 'count', every => '10 min', remedy => 'TABLE haops_brief.horizon;', query =>
	$$SELECT w.database, greatest(w.xid_age, w.mxid_age) AS value FROM haops.wraparound w$$,
	summary => '{node}: database {database} has reached an age of {value} transactions; writes stop at 2.1 billion',
	description => 'VACUUM has not frozen the oldest rows. Resolve whatever holds back the xmin horizon, such as an '
	'old transaction or a slot, then VACUUM the oldest tables in haops.table_age. Check the other databases too.',
	summary_zh => '{node}：数据库 {database} 的事务年龄已达 {value}，到 21 亿时将停止写入',
	description_zh => 'VACUUM 尚未冻结最老的行。请先处理阻止 xmin 推进的事务或复制槽，再对 haops.table_age '
	'中年龄最大的表执行 VACUUM。也请检查其他数据库。');
SELECT haops_internal.add_default_rule('forced_vacuum', threshold => 125, end_threshold => 100, unit => 'percent',
	every => '10 min', inhibited_by => '{xid_age}', remedy => 'TABLE haops_brief.horizon;', query =>
	$$SELECT w.database, w.forced_vacuum_percent AS value FROM haops.wraparound w$$,
	summary => '{node}: the anti-wraparound vacuum is overdue in database {database}',
	description => 'The database has reached {value} of the age that forces a vacuum. Autovacuum cannot keep up, or '
	'something holds back the xmin horizon.',
	summary_zh => '{node}：数据库 {database} 的防回卷清理已逾期',
	description_zh => '事务年龄已达强制清理阈值的 {value}。autovacuum 跟不上，或有事务、复制槽阻止 xmin 推进。');
-- A worker that fails late, or while it copies a table, is usually seen running. So a count of errors that has changed
-- within a minute counts too: it is younger than this process's first sight of the subscription.
SELECT haops_internal.add_default_rule('subscription_failing', severity => 'critical', pending_for => '2 min',
	keep_firing_for => '1 min', identified_by => '{database, subscription}',
	remedy => 'TABLE haops_brief.subscriptions;', query =>
	$$SELECT s.database, s.subscription FROM haops.subscriptions s
		JOIN pg_catalog.pg_database d ON d.datname = s.database
		JOIN pg_catalog.pg_subscription p ON (p.subdbid, p.subname) = (d.oid, s.subscription),
		CAST(s.apply_errors + s.sync_errors AS bigint) AS errors,
		haops_internal.seen_blocking_s(hashoidextended(p.oid, -1), 3600) AS known_s,
		haops_internal.seen_blocking_s(hashoidextended(p.oid, errors), 3600) AS unchanged_s
		WHERE s.state = 'failing' OR errors > 0
			AND CASE s.state WHEN 'disabled' THEN p.subdisableonerr ELSE unchanged_s < least(60, known_s - 0.5) END$$,
	summary => '{node}: subscription {subscription} in database {database} is failing',
	description => 'Its tables fall behind, and the publisher retains WAL for it. The server log has the error, such '
	'as a duplicate key, a missing column or an unreachable publisher.',
	summary_zh => '{node}：数据库 {database} 的订阅 {subscription} 持续失败',
	description_zh => '订阅表的数据正在落后，发布端会一直为该订阅保留 WAL。错误见服务器日志，'
	'例如主键冲突、缺少列或无法连接发布端。');
SELECT haops_internal.add_default_rule('collation_version', severity => 'critical', every => '10 min',
	identified_by => '{database}', remedy => 'TABLE haops_brief.inspect;', query =>
	$$SELECT d.datname AS database FROM pg_catalog.pg_database d
		WHERE NOT d.datistemplate AND d.datcollversion <> pg_database_collation_actual_version(d.oid)$$,
	summary => '{node}: the collation version of database {database} has changed',
	description => 'Indexes on text may miss rows or admit duplicates. Rebuild them, then run ALTER DATABASE ... '
	'REFRESH COLLATION VERSION. haops.inspect() lists the steps.',
	summary_zh => '{node}：数据库 {database} 的排序规则版本已变化',
	description_zh => '文本索引可能漏行或允许重复值。请重建索引，再执行 ALTER DATABASE ... REFRESH COLLATION VERSION。'
	'步骤见 haops.inspect()。');
SELECT haops_internal.add_default_rule('checkpoints_requested', threshold => 50, end_threshold => 40, unit => 'percent',
	keep_firing_for => '1 min', every => '10 min', identified_by => '{leader}',
	remedy => 'TABLE haops_brief.checkpoints;', query =>
	$$SELECT (SELECT m.member FROM haops.cluster m WHERE m.this_server) AS leader,
		CASE WHEN c.enough_to_judge THEN c.by_wal_percent END AS value FROM haops.checkpoints c$$,
	summary => '{node}: {value} of the checkpoints are forced by WAL volume',
	description => 'WAL reaches max_wal_size before a checkpoint is due, and each checkpoint causes more WAL. Raise '
	'max_wal_size if the disk has room.',
	summary_zh => '{node}：{value} 的检查点因 WAL 量过大而提前触发',
	description_zh => 'WAL 在定时检查点之前就达到了 max_wal_size，而每次检查点又会产生更多 WAL。请在磁盘空间允许时调大 '
	'max_wal_size。');
SELECT haops_internal.add_default_rule('cache_hit', severity => 'info', comparison => '<', threshold => 95,
	end_threshold => 97, unit => 'percent', pending_for => '15 min', keep_firing_for => '15 min', every => '5 min',
	identified_by => '{database}', remedy => 'TABLE haops_brief.slow_statements;', query =>
	$$SELECT c.database, c.hit_percent AS value FROM haops.cache_hit c WHERE c.blocks_hit + c.blocks_read > 100000
		AND c.database IN (SELECT database FROM haops.session_history(by => 'database, wait_event')
			WHERE wait_event IN ('DataFileRead', 'AioIoCompletion') GROUP BY 1 HAVING sum(seconds) >= 180)$$,
	summary => '{node}: database {database} has a cache hit ratio of {value}',
	description => 'Measured over the last hour. This is normal after a bulk load or a dump; otherwise check for a new '
	'query that reads a lot, or for too little memory.',
	summary_zh => '{node}：数据库 {database} 的缓存命中率为 {value}',
	description_zh => '统计范围为最近一小时。批量导入或导出之后属于正常；否则可能有新的查询大量读取，或内存不足。');
SELECT haops_internal.add_default_rule('rollbacks', threshold => 10, end_threshold => 7, unit => 'percent',
	pending_for => '10 min', keep_firing_for => '10 min', every => '1 min', identified_by => '{database}',
	inhibited_by => '{error_burst}', equal_labels => '{database}', query =>
	$$SELECT c.database,
		100.0 * least(c.rollbacks, haops_internal.recent_errors(d.oid)) / (c.commits + c.rollbacks) AS value
		FROM haops.cache_hit c JOIN pg_catalog.pg_database d ON d.datname = c.database
		WHERE c.commits + c.rollbacks > 10 * extract(epoch FROM c.over) AND c.rollbacks > 0$$,
	summary => '{node}: {value} of the transactions in database {database} were rolled back after errors',
	description => 'Measured over the last hour. haops.error_history() lists the errors.',
	summary_zh => '{node}：数据库 {database} 因错误回滚的事务占 {value}',
	description_zh => '统计范围为最近一小时。错误明细见 haops.error_history()。',
	remedy => 'SELECT errors, sqlstate, message, application, query FROM haops.error_history() LIMIT 10;');
SELECT haops_internal.add_default_rule('deadlocks', threshold => 5, end_threshold => 2, keep_firing_for => '10 min',
	every => '1 min', evaluate_on => 'every node', identified_by => '{database}', query =>
	$$SELECT * FROM haops_internal.deadlock_alert$$,
	summary => '{node}: database {database} had {value} deadlocks in an hour',
	description => 'Make application {application} take its locks in a consistent order. Most often this statement '
	'failed: {statement}. It waited for a session that ran: {other_statement}',
	summary_zh => '{node}：数据库 {database} 一小时内发生 {value} 次死锁',
	description_zh => '请让应用 {application} 按相同的顺序加锁。最常失败的语句：{statement}。对方会话正在执行：'
	'{other_statement}',
	remedy => 'SELECT errors, application, query, other_query FROM haops.error_history() WHERE sqlstate = ''40P01'';');
SELECT haops_internal.add_default_rule('temp_bytes', severity => 'info', threshold => 10737418240,
	end_threshold => 5368709120, unit => 'bytes', keep_firing_for => '10 min', every => '5 min',
	evaluate_on => 'every node', identified_by => '{database}', remedy => 'TABLE haops_brief.slow_statements;', query =>
	$$SELECT c.database, c.temp_bytes AS value FROM haops.cache_hit c$$,
	summary => '{node}: database {database} wrote {value} of temporary files in an hour',
	description => 'Sorts and hashes do not fit into work_mem.',
	summary_zh => '{node}：数据库 {database} 一小时内写了 {value} 临时文件',
	description_zh => '排序或哈希超出了 work_mem。');

SELECT haops_internal.add_default_rule('connections_over_200', threshold => 200, end_threshold => 180,
	pending_for => '1 min', keep_firing_for => '1 min', remedy => 'TABLE haops.connections;', enabled => false,
	expect_rows => true, query =>
	$$SELECT count(*) AS value FROM pg_catalog.pg_stat_activity a WHERE a.backend_type = 'client backend'$$,
	summary => '{node}: {value} client connections',
	description => 'More clients are connected than the threshold of this rule allows.',
	summary_zh => '{node}：{value} 个客户端连接',
	description_zh => '客户端连接数超过了该规则的阈值。');

-- These run in every watched database, where haops.alert_rule and haops.alerts are not the ones in use.
SELECT haops_internal.add_default_rule('sequence_ends', threshold => 75, critical_threshold => 90, unit => 'percent',
	every => '2 min', identified_by => '{schema, sequence}', remedy => 'TABLE haops_brief.sequences;',
	databases => '{*}', query =>
	$$SELECT s.schema, s."sequence", max(s.percent) AS value FROM haops_internal.sequences s
		WHERE (s.percent > 0 OR s.note ->> 0 IN ('sequence.locked', 'sequence.cycles_unique'))
			AND s.schema NOT IN ('haops', 'haops_internal')
		GROUP BY 1, 2 ORDER BY coalesce(max(s.percent), 50) DESC LIMIT 5000$$,
	summary => '{node}: sequence {schema}.{sequence} in database {database} has used {value} of its range',
	description => 'Inserts fail when the sequence or its column runs out of values. If you set a MAXVALUE, raise it. '
	'Otherwise log in as the owner and change the column to bigint, which locks and rewrites the table; also run ALTER '
	'SEQUENCE ... AS bigint. An old copy of the table keeps this alert firing until you run DROP DEFAULT on its '
	'column. If no column is known, an integer is assumed: name a bigint with ALTER SEQUENCE ... OWNED BY.',
	summary_zh => '{node}：数据库 {database} 的序列 {schema}.{sequence} 已使用 {value}',
	description_zh => '序列或其所在列的取值用尽后，插入会失败。若设置过 MAXVALUE，请将其调大；否则请以属主身份把列改为 '
	'bigint（会锁表并重写整个表），并执行 ALTER SEQUENCE ... AS bigint。若该表有旧副本，需对副本的列执行 DROP DEFAULT，'
	'告警才会恢复。所属列未知时按 integer 估计；若为 bigint，请用 ALTER SEQUENCE ... OWNED BY 指明。');
SELECT haops_internal.add_default_rule('table_bloat', threshold => 30, end_threshold => 25, unit => 'percent',
	pending_for => '6 h', keep_firing_for => '1 min', every => '1 h', identified_by => '{schema, table}',
	remedy => 'TABLE haops_brief.table_bloat;', databases => '{*}', query =>
	$$SELECT b.schema, b."table", pg_size_pretty(b.reclaimable_bytes) AS size,
		CASE WHEN b.verdict <> 'uncertain' AND b.reclaimable_bytes > floor_bytes THEN b.reclaimable_percent
		END AS value,
		CASE WHEN current_setting('server_version_num')::integer >= 190000
			OR EXISTS (SELECT FROM pg_catalog.pg_extension WHERE extname = 'pg_repack')
			THEN haops_internal.object_repair('bloat', b.relation) END AS repair
		FROM haops_internal.table_bloat b, haops_internal.size_floor('bloat') AS floor_bytes
		WHERE b.schema NOT IN ('haops', 'haops_internal') AND (b.reclaimable_bytes > floor_bytes
			OR b.bytes > floor_bytes AND (b.verdict IS NULL OR b.unknown_partitions > 0))$$,
	summary => '{node}: {value} of table {schema}.{table} in database {database} is bloat, about {size}',
	description => 'This figure is an estimate. To measure the bloat, call haops.relation_bloat().',
	summary_zh => '{node}：数据库 {database} 的表 {schema}.{table} 膨胀 {value}，约 {size}',
	description_zh => '这是估算值；haops.relation_bloat() 可以实测。');
SELECT haops_internal.add_default_rule('invalid_index', threshold => 0, pending_for => '1 h',
	keep_firing_for => '1 min', every => '2 min', identified_by => '{schema, index}',
	remedy => 'TABLE haops_brief.invalid_indexes;', databases => '{*}', query =>
	$$SELECT i.schema, i.index, CASE WHEN i.state NOT IN ('building', 'in progress') THEN 1 END AS value,
		haops_internal.object_repair(i.repair, i.index_relation) AS repair
		FROM haops_internal.invalid_indexes i WHERE i.schema NOT IN ('haops', 'haops_internal')$$,
	summary => '{node}: index {schema}.{index} in database {database} is not valid',
	description => 'Queries cannot use the index, but it may slow down writes. haops.invalid_indexes shows the '
	'statement that rebuilds or drops it.',
	summary_zh => '{node}：数据库 {database} 的索引 {schema}.{index} 无效',
	description_zh => '查询无法使用该索引，但该索引仍可能拖慢写入。重建或删除该索引的语句见 haops.invalid_indexes。');
