-- rules.sql: the rules about members, WAL, disks and pg_haops itself. Thresholds are where most people want to
-- know; each can be changed or switched off by an UPDATE, which is kept by pg_dump.
--
-- A summary says who and what; a description what that means and what to do. A remedy has none of * < > @ #, which the
-- robots would take for markup, and no name that others choose.
-- A rule that explains another one fires before it, and is named in its inhibited_by.
-- Where something can't be seen the value is NULL, and the row stays: without it the alert would be resolved.

CREATE VIEW haops_internal.alert_slot AS
	SELECT a.rule, a.labels ->> 'slot' AS slot,
		a.labels ->> 'node' IN (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS here
	FROM haops_internal.alert a
	WHERE a.ended_at IS NULL AND a.fired_at IS NOT NULL AND a.rule IN ('local_slot_unread', 'local_slot_lost');
COMMENT ON VIEW haops_internal.alert_slot IS
'slots with a firing alert of a rule for local slots; they stay with that rule';
GRANT SELECT ON haops_internal.alert_slot TO pg_monitor;

-- Of WAL from before the primary's start only a least age is known. That can begin an alert, and lowers or ends none.
-- lag_note only spares the call for a standby without a note.
CREATE FUNCTION haops_internal.lag_at_least(standby text, lag_note text) RETURNS interval
LANGUAGE sql VOLATILE STRICT PARALLEL RESTRICTED
SET search_path = pg_catalog, pg_temp
AS $$
	SELECT make_interval(secs => s) FROM haops.alert_rule r, haops_internal.replication_lag_rows() l,
		jsonb_array_elements(l.note::jsonb) AS part,
		CAST(CASE part ->> 0 WHEN 'lag.at_least' THEN part ->> 1 END AS double precision) s
	WHERE l.standby = $1 AND r.name = 'lag_seconds'
		AND s > greatest(r.threshold, (SELECT r.critical_threshold FROM haops.alerts a
		WHERE a.rule = r.name AND a.labels ->> 'node' = $1 AND a.severity = 'critical' LIMIT 1))
$$;
COMMENT ON FUNCTION haops_internal.lag_at_least(text, text) IS
'the minimum lag in a note of haops.replication_lag; NULL: none, or too small to decide an alert';
GRANT EXECUTE ON FUNCTION haops_internal.lag_at_least(text, text) TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.failing_hook() RETURNS text
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_failing_hook';
COMMENT ON FUNCTION haops_internal.failing_hook() IS 'a hook of this server that has failed and is retried; NULL: none';
GRANT EXECUTE ON FUNCTION haops_internal.failing_hook() TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.certificate_end(of_web boolean) RETURNS timestamptz
LANGUAGE C VOLATILE STRICT PARALLEL RESTRICTED
AS 'MODULE_PATHNAME', 'ha_api_certificate_end';
COMMENT ON FUNCTION haops_internal.certificate_end(boolean) IS
'when the certificate for SQL clients, or that of the web port, expires; NULL: there is none, or that is not known';
GRANT EXECUTE ON FUNCTION haops_internal.certificate_end(boolean) TO pg_monitor, haops_operator;

CREATE FUNCTION haops_internal.add_default_rule(name text, query text, summary text, description text, summary_zh text,
	description_zh text, remedy text, severity text = 'warning', comparison text = '>', threshold float8 = NULL,
	critical_threshold float8 = NULL, end_threshold float8 = NULL, unit text = NULL, pending_for interval = '0',
	keep_firing_for interval = '0', every interval = '15 s', evaluate_on text = 'leader', identified_by text[] = '{}',
	inhibited_by text[] = '{}', equal_labels text[] = '{}', channels text[] = NULL, databases text[] = NULL,
	enabled boolean = true, expect_rows boolean = false) RETURNS void LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $$ BEGIN
INSERT INTO haops.alert_rule (is_default, name, query, summary, description, summary_zh, description_zh, remedy,
	severity, comparison, threshold, critical_threshold, end_threshold, unit, pending_for, keep_firing_for, every,
	evaluate_on, identified_by, inhibited_by, equal_labels, channels, databases, enabled, expect_rows)
VALUES (true, name, query, summary, description, summary_zh, description_zh, remedy, severity,
	CASE WHEN threshold IS NOT NULL THEN comparison END, threshold, critical_threshold, end_threshold, unit,
	pending_for, keep_firing_for, every, evaluate_on, identified_by, inhibited_by, equal_labels, channels, databases,
	enabled, expect_rows);
END $$;
COMMENT ON FUNCTION haops_internal.add_default_rule IS 'exists only while the script runs';

SELECT haops_internal.add_default_rule('member_still_down', severity => 'critical', threshold => 600, unit => 'seconds',
	identified_by => '{node}', remedy => 'pg_haops status', query =>
	$$SELECT c.member AS node, extract(epoch FROM now() - s.since)::int AS value, s.since FROM haops.cluster c,
		LATERAL (SELECT least(now() - c.last_seen, (SELECT CASE WHEN e.severity <> 'info'
			AND (c.state IN ('silent', 'unknown') OR c.last_seen > '2 s') THEN e.time - '3.5 s'::interval
		END FROM haops.events e WHERE e.kind IN ('member', 'member-added') AND e.about = c.member LIMIT 1))) s (since)
		WHERE NOT c.this_server$$,
	summary => '{node} has been down for {value}',
	description => 'The cluster is running without this member. Start the member again, or remove it with pg_haops '
	'leave.',
	summary_zh => '{node} 已持续宕机 {value}',
	description_zh => '集群目前缺少该成员。请重新启动该成员，或用 pg_haops leave 将其移除。');
SELECT haops_internal.add_default_rule('standby_needs_clone', severity => 'critical', threshold => 0,
	pending_for => '30 s', keep_firing_for => '1 min', identified_by => '{node}', remedy => '{remedy}', query =>
	$$SELECT l.standby AS node, CASE WHEN l.standby IN (SELECT c.member FROM haops.cluster c
		WHERE c.state = 'needs a clone') THEN 1 WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN (l.state = 'wal_missing')::int END AS value,
		coalesce((SELECT 'pg_haops reinit ' || c.member FROM haops.cluster c WHERE c.member = l.standby),
			'TABLE haops_brief.replication_lag;') AS remedy FROM haops.replication_lag l$$,
	summary => '{node} cannot follow the leader and must be cloned again',
	description => 'The standby cannot take over, and its queries return stale data. Clone it from the leader.',
	summary_zh => '{node} 无法跟随主库，需要重新克隆',
	description_zh => '该备库无法接管，其上的查询会读到旧数据。请从主库重新克隆。');
SELECT haops_internal.add_default_rule('standby_no_wal', severity => 'critical', threshold => 0, pending_for => '1 min',
	keep_firing_for => '1 min', identified_by => '{node}', inhibited_by => '{member_down, standby_needs_clone}',
	equal_labels => '{node}', remedy => 'pg_haops status', query =>
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN CASE WHEN l.state <> 'paused' OR l.pid IS NULL
			THEN (l.state IN ('no_receiver', 'stalled', 'wal_missing', 'paused'))::int END
		WHEN l.standby IN (SELECT c.member FROM haops.cluster c WHERE c.state IN ('can''t rejoin', 'deposed primary')
			OR c.state = 'joining' AND c.blocks <> '{}' AND c.member NOT IN (
				SELECT member FROM haops_internal.member_blocks() WHERE code IN ('copying', 'inconsistent')))
		THEN 1 END AS value
		FROM haops.replication_lag l$$,
	summary => '{node} is running, but receives no WAL',
	description => 'The standby is falling behind, and a failover to it would lose commits. Check its log.',
	summary_zh => '{node} 在运行，但没有接收 WAL',
	description_zh => '该备库的延迟在持续增大，故障切换到该备库会丢失已提交的事务。请检查其日志。');
SELECT haops_internal.add_default_rule('volume_lost', severity => 'critical', threshold => 0, pending_for => '15 s',
	keep_firing_for => '1 min', identified_by => '{node}', inhibited_by => '{member_down}', equal_labels => '{node}',
	remedy => 'pg_haops doctor', query =>
	$$SELECT c.member AS node,
		CASE WHEN c.member IN (SELECT member FROM haops_internal.member_blocks() WHERE code = 'volume_lost') THEN 1
		WHEN c.this_server OR c.last_seen < '10 s' AND c.state <> 'unknown' THEN 0 END AS value FROM haops.cluster c$$,
	summary => '{node}: the volume of a tablespace is empty or out of date',
	description => 'Queries on that tablespace fail or return stale rows. If the member is the leader, run pg_haops '
	'switchover. Then mount the correct volume, or clone the member.',
	summary_zh => '{node}：某个表空间的存储卷为空或已过时',
	description_zh => '查询该表空间中的表会失败或读到旧数据。若该成员是主库，请先执行 pg_haops switchover。'
	'然后挂载正确的存储卷，或重新克隆该成员。');
SELECT haops_internal.add_default_rule('lag_seconds', threshold => 30, critical_threshold => 300, end_threshold => 10,
	unit => 'seconds', pending_for => '2 min', keep_firing_for => '1 min', identified_by => '{node}',
	inhibited_by => '{member_down, member_still_down, standby_needs_clone, standby_no_wal, replay_paused}',
	equal_labels => '{node}', remedy => 'TABLE haops_brief.replication_lag;', query =>
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN extract(epoch FROM b.lag)::int END AS value, now() - b.lag AS since, w.*
		FROM haops.replication_lag l, coalesce(l.lag, haops_internal.lag_at_least(l.standby, l.note)) b (lag),
			haops_internal.replay_blocker(CASE WHEN b.lag >= '1 s' THEN l.standby END) w
		WHERE (l.flush_lag_bytes <= 1048576) IS NOT true OR l.standby NOT IN (SELECT member FROM haops.cluster
			WHERE state = 'delayed')$$,
	summary => '{node} is {value} behind',
	description => 'Queries on the standby return stale data, and a failover to it takes longer. {cause} {advice}',
	summary_zh => '{node} 落后 {value}',
	description_zh => '该备库上的查询会读到旧数据，故障切换到该备库也会更慢。{cause_zh}{advice_zh}');
SELECT haops_internal.add_default_rule('lag_bytes', threshold => 67108864, critical_threshold => 1073741824,
	end_threshold => 33554432, unit => 'bytes', pending_for => '3 min', keep_firing_for => '1 min',
	identified_by => '{node}',
	inhibited_by => '{member_down, member_still_down, standby_needs_clone, standby_no_wal, replay_paused, lag_seconds}',
	equal_labels => '{node}', remedy => 'TABLE haops_brief.replication_lag;', query =>
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN l.lag_bytes
		WHEN l.state = 'joining' AND l.standby IN (SELECT member FROM haops.cluster WHERE state = 'delayed')
		THEN greatest(l.primary_lsn - l.flush_lsn, 0) END AS value FROM haops.replication_lag l
		WHERE (l.flush_lag_bytes <= 1048576) IS NOT true OR l.standby NOT IN (SELECT member FROM haops.cluster
			WHERE state = 'delayed')$$,
	summary => '{node} is {value} of WAL behind',
	description => 'Queries on the standby return stale data, and a failover to it takes longer. Check its disk, long '
	'queries and the network.',
	summary_zh => '{node} 落后 {value} 的 WAL',
	description_zh => '该备库上的查询会读到旧数据，故障切换到该备库也会更慢。请检查其磁盘、长查询和网络。');
SELECT haops_internal.add_default_rule('replay_paused', threshold => 0, pending_for => '1 min',
	keep_firing_for => '1 min', identified_by => '{node}', remedy => 'TABLE haops_brief.replication_lag;', query =>
	$$SELECT l.standby AS node, CASE WHEN l.state NOT IN ('unknown', 'joining', 'wal_missing') AND (l.pid IS NOT NULL OR
		l.last_seen IS NOT NULL) THEN (l.state = 'paused')::int END AS value FROM haops.replication_lag l$$,
	summary => '{node}: replay is paused',
	description => 'A user called pg_wal_replay_pause(), perhaps to recover lost data, or a setting is lower than on '
	'the leader (see the standby''s log). Find the cause before you run pg_wal_replay_resume().',
	summary_zh => '{node}：回放已暂停',
	description_zh => '有用户调用了 pg_wal_replay_pause()（可能是为了找回丢失的数据），'
	'或某个参数的值低于主库（见该备库的日志）。请先确认原因，再执行 pg_wal_replay_resume()。');
SELECT haops_internal.add_default_rule('slot_unread', threshold => 1073741824, end_threshold => 536870912,
	unit => 'bytes', pending_for => '5 min', keep_firing_for => '2 min', every => '1 min', identified_by => '{slot}',
	inhibited_by => '{slot_in_danger, slot_lost}', equal_labels => '{slot}',
	remedy => 'TABLE haops_brief.replication_slots;', query =>
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS slot_on,
		haops_internal.slot_repair(s.slot) AS repair,
		s.slot, s.retained_bytes AS value FROM haops.replication_slots s WHERE s.slot !~
		'^(pg_haops(_|$)|local_|haops_backup$)' AND s.state <> 'unused' AND (s.slot NOT IN (
			SELECT slot FROM haops_internal.alert_slot WHERE rule = 'local_slot_unread') OR s.slot IN (
			SELECT labels ->> 'slot' FROM haops.alerts WHERE rule = 'slot_unread' AND fired_at IS NOT NULL))$$,
	summary => '{node}: slot {slot} retains {value} of unread WAL',
	description => 'Retained WAL is filling the disk. Start the slot''s consumer, or check why it lags; a long '
	'transaction can also hold it back. Drop the slot only if it is no longer needed: the consumer would have to copy '
	'everything again.',
	summary_zh => '{node}：复制槽 {slot} 保留了 {value} 未读取的 WAL',
	description_zh => '保留的 WAL 正在占满磁盘。请启动该复制槽的消费端，或检查其落后的原因；长事务也会阻止复制槽推进。'
	'确认不再需要后才能删除该复制槽，否则消费端需要重新全量同步。');
SELECT haops_internal.add_default_rule('slot_in_danger', threshold => 0, critical_threshold => 95, unit => 'percent',
	keep_firing_for => '2 min', every => '30 s', identified_by => '{slot}', inhibited_by => '{slot_lost}',
	equal_labels => '{slot}', remedy => 'TABLE haops_brief.replication_slots;', query =>
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS slot_on,
		haops_internal.slot_repair(s.slot) AS repair,
		s.slot, CASE s.state WHEN 'losing' THEN 100 WHEN 'near' THEN 100.0 * s.retained_bytes /
		(s.retained_bytes + s.safe_bytes) END AS value FROM haops.replication_slots s WHERE s.slot !~
		'^(pg_haops(_|$)|local_|haops_backup$)' AND s.state IN ('near', 'losing', 'lost')$$,
	summary => '{node}: slot {slot} has reached {value} of its WAL retention limit',
	description => 'At 100 % the slot is lost, and its consumer must copy everything again. Let the consumer catch up, '
	'or raise max_slot_wal_keep_size if the disk has room.',
	summary_zh => '{node}：复制槽 {slot} 保留的 WAL 已达上限的 {value}',
	description_zh => '达到 100 % 后该复制槽将失效，消费端需要重新全量同步。请让消费端尽快追平，或在磁盘空间允许时调大 '
	'max_slot_wal_keep_size。');
SELECT haops_internal.add_default_rule('slot_lost', severity => 'critical', keep_firing_for => '1 min', every => '30 s',
	identified_by => '{slot}', remedy => 'TABLE haops_brief.replication_slots;', query =>
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS slot_on,
		haops_internal.slot_repair(s.slot) AS repair,
		s.slot FROM haops.replication_slots s WHERE s.slot !~ '^(pg_haops(_|$)|local_|haops_backup$)' AND s.state =
		'lost' AND (s.slot NOT IN (SELECT slot FROM haops_internal.alert_slot WHERE rule = 'local_slot_lost')
		OR s.slot IN (SELECT labels ->> 'slot' FROM haops.alerts WHERE rule = 'slot_lost' AND fired_at IS NOT NULL))$$,
	summary => '{node}: slot {slot} is lost',
	description => 'The consumer must copy everything again with a new slot, unless it is a standby that finds the WAL '
	'in an archive.',
	summary_zh => '{node}：复制槽 {slot} 已失效',
	description_zh => '消费端需要用新的复制槽重新全量同步；能从归档取得所缺 WAL 的备库除外。');
-- These slots stay with their server when another one leads. One that a standby has brought into the lead is the
-- business of the rules above, unless it was told here.
SELECT haops_internal.add_default_rule('local_slot_unread', threshold => 1073741824, end_threshold => 536870912,
	unit => 'bytes', pending_for => '5 min', keep_firing_for => '2 min', every => '1 min', evaluate_on => 'every node',
	identified_by => '{slot}', inhibited_by => '{local_slot_lost}', equal_labels => '{node, slot}',
	remedy => 'TABLE haops_brief.replication_slots;', query =>
	$$SELECT s.slot, haops_internal.slot_repair(s.slot) AS repair,
		CASE WHEN s.slot ~ '^local_' OR pg_is_in_recovery() AND NOT haops_internal.slot_is_copied(s.slot)
		OR s.slot IN (SELECT slot FROM haops_internal.alert_slot WHERE rule = 'local_slot_unread' AND here)
		OR s.retained_bytes <= (SELECT coalesce(r.end_threshold, r.threshold) FROM haops.alert_rule r
			WHERE r.name = 'local_slot_unread') THEN s.retained_bytes END AS value FROM haops.replication_slots s
		WHERE s.slot !~ '^(pg_haops(_|$)|haops_backup$)' AND s.state <> 'unused'$$,
	summary => '{node}: slot {slot} retains {value} of unread WAL',
	description => 'Retained WAL is filling the disk. Start the slot''s consumer, or check why it lags; a long '
	'transaction can also hold it back. Drop the slot only if it is no longer needed: the consumer would have to copy '
	'everything again.',
	summary_zh => '{node}：复制槽 {slot} 保留了 {value} 未读取的 WAL',
	description_zh => '保留的 WAL 正在占满磁盘。请启动该复制槽的消费端，或检查其落后的原因；长事务也会阻止复制槽推进。'
	'确认不再需要后才能删除该复制槽，否则消费端需要重新全量同步。');
SELECT haops_internal.add_default_rule('local_slot_lost', severity => 'critical', threshold => 0,
	keep_firing_for => '1 min', every => '30 s', evaluate_on => 'every node', identified_by => '{slot}',
	remedy => 'TABLE haops_brief.replication_slots;', query =>
	$$SELECT s.slot, haops_internal.slot_repair(s.slot) AS repair,
		CASE WHEN s.slot ~ '^local_' OR pg_is_in_recovery() AND NOT haops_internal.slot_is_copied(s.slot)
		OR s.slot IN (SELECT slot FROM haops_internal.alert_slot WHERE rule = 'local_slot_lost' AND here)
		THEN 1 END AS value FROM haops.replication_slots s
		WHERE s.slot !~ '^(pg_haops(_|$)|haops_backup$)' AND s.state = 'lost'$$,
	summary => '{node}: slot {slot} is lost',
	description => 'The consumer must copy everything again with a new slot, unless it is a standby that finds the WAL '
	'in an archive.',
	summary_zh => '{node}：复制槽 {slot} 已失效',
	description_zh => '消费端需要用新的复制槽重新全量同步；能从归档取得所缺 WAL 的备库除外。');
SELECT haops_internal.add_default_rule('archive_failing', severity => 'critical', threshold => 0,
	pending_for => '5 min', keep_firing_for => '2 min', every => '30 s', identified_by => '{leader}',
	remedy => 'TABLE haops_brief.wal_archiving;', query =>
	$$SELECT (SELECT c.member FROM haops.cluster c WHERE c.this_server) AS leader,
		pg_size_pretty(a.ready_bytes) AS size, now() - a.oldest_ready_age AS since, CASE WHEN a.severity <>
		'ok' OR a.oldest_ready_age > '5 min' THEN 1 WHEN a.last_archived_at IS NOT NULL OR
		a.ready_files = 0 THEN 0 END AS value FROM haops.wal_archiving a WHERE a.state <> 'off'$$,
	summary => '{node}: WAL archiving is failing, with {size} waiting to be archived',
	description => 'Recent commits cannot be restored from the archive, and pg_wal grows. The archive command fails '
	'(see the log), hangs, is too slow or is not set.',
	summary_zh => '{node}：WAL 归档失败，{size} 等待归档',
	description_zh => '最近的提交无法从归档恢复，pg_wal 会持续增长。'
	'原因可能是归档命令失败（见日志）、卡住、太慢或未设置。');
SELECT haops_internal.add_default_rule('archive_hole', severity => 'critical', threshold => 0, every => '30 s',
	identified_by => '{from_lsn}', remedy => 'TABLE haops_brief.wal_archiving;', query =>
	$$SELECT 1 AS value, hole_from AS from_lsn, hole_until AS to_lsn, hole_at AS since,
		CASE WHEN hole_refused THEN 'The archive may hold a partial copy: compare it with '
			|| 'unarchived/ in the state directory of the member that took over.'
			ELSE 'The new leader no longer had these files.' END AS cause,
		CASE WHEN hole_refused THEN
			'归档拒收这些文件，其中的副本可能不完整。请与接任成员状态目录中的 unarchived/ 比较。'
			ELSE '新主库已没有这些文件。' END AS cause_zh
		FROM haops_internal.archive_progress() WHERE hole_at > now() - interval '1 day'$$,
	summary => 'WAL from {from_lsn} to {to_lsn} could not be archived after a change of leader',
	description => 'A restore from an earlier backup may stop at this gap, so take a base backup now. {cause} This '
	'alert ends after one day.',
	summary_zh => '主库变更后，{from_lsn} 到 {to_lsn} 的 WAL 未能归档',
	description_zh => '从更早的备份恢复时可能停在该缺口处，请立即做一次基础备份。{cause_zh}此告警在一天后结束。');
SELECT haops_internal.add_default_rule('hook_failing', severity => 'critical', threshold => 0, pending_for => '30 s',
	evaluate_on => 'every node', identified_by => '{hook}', remedy => 'pg_haops events', query =>
	$$SELECT 'on_' || h AS hook, 1 AS value FROM haops_internal.failing_hook() h WHERE h IS NOT NULL$$,
	summary => '{node}: the hook {hook} keeps failing',
	description => 'If this hook moves an IP address, clients may be unable to reach the leader. The hook is retried; '
	'its output is in the server log.',
	summary_zh => '{node}：钩子 {hook} 持续失败',
	description_zh => '如果该钩子负责切换 IP 地址，客户端可能无法连接主库。钩子会继续重试，其输出见服务器日志。');
SELECT haops_internal.add_default_rule('certificate_expires', comparison => '<', threshold => 21,
	critical_threshold => 3, every => '10 min', evaluate_on => 'every node', identified_by => '{setting}',
	remedy => 'SELECT pg_reload_conf();', query =>
	$$SELECT setting, ends::date::text AS day, floor(extract(epoch FROM ends - now()) / 86400) AS value
		FROM (VALUES ('ssl_cert_file', false), ('pg_haops.web_cert_file', true)) AS c (setting, of_web),
			haops_internal.certificate_end(of_web) AS ends
		WHERE ends IS NOT NULL$$,
	summary => '{node}: the certificate in {setting} expires on {day}',
	description => 'From then on, clients that verify it cannot connect. Replace the file, and reload on that server.',
	summary_zh => '{node}：{setting} 的证书于 {day} 到期',
	description_zh => '到期后，校验证书的客户端将无法连接。请更换该文件，并在该服务器上重载配置。');
-- A password that lives for a day comes from a vault, or was ended on purpose.
SELECT haops_internal.add_default_rule('password_expires', comparison => '<', threshold => 14, critical_threshold => 2,
	pending_for => '25 h', every => '10 min', identified_by => '{role}',
	remedy => 'SELECT rolname, rolvaliduntil FROM pg_roles ORDER BY 2;', query =>
	$$SELECT rolname::text AS role, rolvaliduntil::date::text AS day,
		floor(extract(epoch FROM rolvaliduntil - now()) / 86400) AS value FROM pg_catalog.pg_roles
		WHERE rolcanlogin AND isfinite(rolvaliduntil) AND (rolvaliduntil > now() OR rolname IN (
			SELECT labels ->> 'role' FROM haops.alerts WHERE rule = 'password_expires' AND fired_at IS NOT NULL))
		ORDER BY rolvaliduntil LIMIT 100$$,
	summary => 'the password of role {role} is valid only until {day}',
	description => 'From then on, it cannot log in with that password. Set a new one, or a later VALID UNTIL.',
	summary_zh => '角色 {role} 的密码有效期只到 {day}',
	description_zh => '到期后，该角色将无法用此密码登录。请设置新密码，或推迟 VALID UNTIL。');
SELECT haops_internal.add_default_rule('disk_used', threshold => 80, critical_threshold => 90, end_threshold => 75,
	unit => 'percent', keep_firing_for => '5 min', every => '1 min', evaluate_on => 'every node',
	identified_by => '{path}', remedy => 'TABLE haops_brief.disk_space;', query =>
	$$SELECT DISTINCT ON (d.filesystem) d.path, pg_size_pretty(d.free_bytes) AS free, d.used_percent AS value, g.*
		FROM haops.disk_space d, haops_internal.disk_cause(d.filesystem, d.used_percent > (
			SELECT least(r.threshold, r.end_threshold) FROM haops.alert_rule r WHERE r.name = 'disk_used')) g
		ORDER BY d.filesystem, d.place = 'tablespace', d.place, length(d.path), d.path$$,
	summary => '{node}: the disk of {path} is {value} full, {free} left',
	description => 'When the disk is full, writes fail or PostgreSQL stops. {growth} Also check for temporary '
	'files and logs.',
	summary_zh => '{node}：{path} 所在磁盘已用 {value}，剩余 {free}',
	description_zh => '磁盘写满后，写入会失败或 PostgreSQL 会停止。{growth_zh}另请检查临时文件和日志。');
SELECT haops_internal.add_default_rule('checksum_failure', severity => 'critical', threshold => 0, every => '1 min',
	evaluate_on => 'every node', identified_by => '{datid}', remedy => 'TABLE haops.checksum_failures;', query =>
	$$SELECT coalesce(c.datname::text, 'pg_global') AS database, c.datid,
		CASE WHEN c.checksum_failures > 0 THEN 1
		WHEN CASE WHEN c.datid IN (SELECT oid FROM pg_database WHERE datname <> 'template0') THEN c.stats_reset
		ELSE max(c.stats_reset) OVER () END > pg_postmaster_start_time()
		THEN 0 END AS value, c.checksum_last_failure AS since FROM pg_catalog.pg_stat_database c
		ORDER BY c.datid::text IN (SELECT labels ->> 'datid' FROM haops.alerts WHERE rule = 'checksum_failure') DESC,
			c.checksum_failures DESC NULLS LAST, c.datid LIMIT 100$$,
	summary => '{node}: a damaged page was read in database {database}',
	description => 'The disk or memory returned corrupt data; the log names the file. Check the machine. In a cluster, '
	'switch over if this is the leader, and run pg_haops reinit {node}; otherwise restore a backup. After the repair, '
	'clear the alert by running pg_stat_reset() in that database (OID {datid}) on this node.',
	summary_zh => '{node}：数据库 {database} 读到了损坏的页面',
	description_zh => '磁盘或内存返回了损坏的数据，文件名见日志。请检查主机。在集群中，若该节点是主库请先做计划切换，'
	'再执行 pg_haops reinit {node}；单机请从备份恢复。修复后，在该节点的该数据库（OID {datid}）中执行 pg_stat_reset() '
	'以清除告警。');
SELECT haops_internal.add_default_rule('setting_pending', severity => 'info', every => '10 min',
	evaluate_on => 'every node', remedy => 'TABLE haops.settings_pending;', query =>
	$$SELECT string_agg(p.name, ', ' ORDER BY p.name) AS names FROM haops.settings_pending p HAVING count(*) > 0$$,
	summary => '{node}: {names} would change with a restart',
	description => 'The configuration files differ from the running values. In a cluster run pg_haops restart '
	'--rolling --pending.',
	summary_zh => '{node}：{names} 等待重启生效',
	description_zh => '配置文件与运行值不一致。集群中请执行 pg_haops restart --rolling --pending。');
SELECT haops_internal.add_default_rule('settings_drift', threshold => 0, pending_for => '10 min',
	keep_firing_for => '1 min', every => '10 min', remedy => 'pg_haops config diff', query =>
	$$SELECT string_agg(DISTINCT d.name, ', ') AS names, CASE WHEN count(*) > 0 THEN 1 WHEN NOT EXISTS (
		SELECT FROM haops_internal.member_settings m WHERE m.fault IS NOT NULL) THEN 0 END AS value
		FROM haops.settings_drift d$$,
	summary => 'settings differ between members: {names}',
	description => 'A failover would change these settings for all clients.',
	summary_zh => '成员之间的参数不一致：{names}',
	description_zh => '故障切换后，这些参数的变化会影响所有客户端。');
SELECT haops_internal.add_default_rule('commits_wait', severity => 'critical', pending_for => '15 s',
	keep_firing_for => '15 s', every => '5 s', remedy => 'pg_haops status', query =>
	$$SELECT value FROM haops_internal.stall$$,
	summary => 'writes are blocked: commits are waiting for standbys',
	description => 'Too few standbys follow the leader. Bring a standby back, or require fewer with pg_haops sync K '
	'--at-least N. If synchronous_standby_names was set manually, revert that change.',
	summary_zh => '集群暂不可写：提交正在等待备库',
	description_zh => '跟随主库的备库不足。请恢复备库，或用 pg_haops sync K --at-least N 减少所需的备库数。'
	'如果手工设置过 synchronous_standby_names，请撤销该修改。');
SELECT haops_internal.add_default_rule('commit_hangs', severity => 'critical', threshold => 30, end_threshold => 10,
	unit => 'seconds', keep_firing_for => '1 min', every => '5 s', inhibited_by => '{commits_wait}',
	remedy => 'TABLE haops_brief.replication_lag;', query =>
	$$SELECT seconds AS value, now() - seconds * interval '1 s' AS since FROM haops_internal.commit_wait$$,
	summary => 'standbys have held up commits for {value}',
	description => 'A synchronous standby is not confirming commits. With synchronous_commit = remote_apply, check it '
	'for a long query or paused replay. Canceling a waiting commit does not roll it back.',
	summary_zh => '提交被备库阻塞已有 {value}',
	description_zh => '同步备库没有确认提交。若 synchronous_commit = remote_apply，'
	'请检查该备库上是否有长查询或回放是否已暂停。取消等待中的提交不会回滚该事务。');
SELECT haops_internal.add_default_rule('channel_failing', threshold => 0, pending_for => '1 min',
	keep_firing_for => '5 min', identified_by => '{channel}', remedy => 'SELECT haops.test_alert(''{channel}'');',
	query =>
	$$SELECT (SELECT m.member FROM haops.cluster m WHERE m.this_server) AS leader,
		c.name AS channel, coalesce(nullif(c.answer, ''), c.state) AS answer,
		haops_internal.answer_zh(coalesce(nullif(c.answer, ''), c.state)) AS answer_zh, CASE
		WHEN c.state = 'failing' AND c.waiting = 0 AND c.next_at IS NULL AND c.tried_at < now() - interval '30 s'
		THEN NULL WHEN c.state IN ('failing', 'broken') OR c.state = 'held' AND c.oldest < now() - interval '1 min'
			THEN 1
		WHEN c.tried_at IS NOT NULL AND c.state <> 'unusable' THEN 0 END AS value FROM haops.alert_channel c$$,
	summary => '{node}: messages to channel {channel} are not being delivered',
	description => 'Notifications are retried until the receiver confirms them. The cause: {answer}',
	summary_zh => '{node}：消息无法发送到通道 {channel}',
	description_zh => '通知会持续重发，直到接收方确认。原因：{answer_zh}。');
SELECT haops_internal.add_default_rule('recipient_refused', threshold => 0, keep_firing_for => '5 min',
	identified_by => '{channel}', remedy => 'TABLE haops.alert_notification;', query =>
	$$SELECT (SELECT m.member FROM haops.cluster m WHERE m.this_server) AS leader, c.name AS channel,
		CASE WHEN haops_internal.classify('delivery', c.answer) = 'partial'
			OR EXISTS (SELECT FROM haops.alert_notification n
			WHERE n.channel = c.name AND n.tried_at > now() - interval '30 s'
				AND haops_internal.classify('delivery', n.answer) = 'partial') THEN 1
		WHEN haops_internal.classify('delivery', c.answer) = 'complete' THEN 0 END AS value
		FROM haops.alert_channel c WHERE c.type = 'mail'$$,
	summary => '{node}: channel {channel} has not reached all its recipients',
	description => 'The mail server accepted the message for the other recipients, so it is not sent again. The mail '
	'server''s log lists the refused addresses.',
	summary_zh => '{node}：通道 {channel} 的邮件未送达所有收件人',
	description_zh => '邮件服务器已为其他收件人接收了邮件，因此不会重发。被拒绝的收件人见邮件服务器的日志。');
SELECT haops_internal.add_default_rule('channel_unusable', pending_for => '1 min', keep_firing_for => '1 min',
	evaluate_on => 'every node', identified_by => '{channel}', remedy => 'TABLE haops.alert_channel;', query =>
	$$SELECT c.name AS channel, c.answer, haops_internal.channel_error_zh(c.answer) AS answer_zh
		FROM haops.alert_channel c WHERE c.state = 'unusable'$$,
	summary => '{node}: the file of channel {channel} has an error',
	description => 'This node cannot send to the channel, now or after a failover. The cause: {answer}',
	summary_zh => '{node}：通道 {channel} 的配置文件有错误',
	description_zh => '该节点无法向此通道发送消息，故障切换后也是如此。原因：{answer_zh}。');
SELECT haops_internal.add_default_rule('samples_stale', threshold => 900, unit => 'seconds', keep_firing_for => '1 min',
	every => '5 min', identified_by => '{database}', remedy => 'TABLE haops.monitor;', query =>
	$$SELECT m.database, extract(epoch FROM clock_timestamp() - m.started_at)::int AS value, m.started_at AS since
		FROM haops.monitor m WHERE m.sample IN ('health', 'statements') AND m.outcome <> 'no extension' AND
		m.database = current_database()$$,
	summary => '{node}: no sample of database {database} for {value}',
	description => 'Rules based on rates do not work until sampling resumes.',
	summary_zh => '{node}：数据库 {database} 已 {value} 没有采样',
	description_zh => '采样恢复之前，基于速率的规则不起作用。');
-- Superusers take the places that are kept for members, too. Then connections_used can't be asked there:
-- this one tells it, unless that one has.
-- That the leader gets in again does not say that clients do.
SELECT haops_internal.add_default_rule('connections_refused', severity => 'critical', threshold => 0,
	pending_for => '1 min', keep_firing_for => '2 min', identified_by => '{node}', remedy => '', query =>
	$$SELECT e.node, e.since, CASE WHEN haops_internal.classify('evaluation', e.why) = 'no_connection' AND NOT EXISTS (
			SELECT FROM haops.alerts a
			WHERE a.rule = e.rule AND a.labels ->> 'node' = e.node AND a.severity = 'critical'
				AND a.fired_at IS NOT NULL)
		THEN 1 END AS value FROM haops.alert_evaluation e WHERE e.rule = 'connections_used'
			AND (NOT e.known OR e.node IN (SELECT a.labels ->> 'node' FROM haops.alerts a
				WHERE a.rule = e.rule AND a.severity = 'critical' AND a.state <> 'resolving'))$$,
	summary => '{node}: all connections are used, clients are refused',
	description => 'The leader cannot connect either, so no other alert for this node fires or resolves. Check which '
	'clients hold the connections.',
	summary_zh => '{node}：连接已用尽，新连接被拒绝',
	description_zh => '主库也无法连接该节点，因此该节点的其他告警既不会触发也不会恢复。请检查哪些客户端占用了连接。');
SELECT haops_internal.add_default_rule('monitoring_crashed', severity => 'critical', threshold => 0,
	identified_by => '{task, database}', remedy => 'SELECT haops.retry_monitoring();', query =>
	$$SELECT t.task, 1 AS value, coalesce((SELECT haops_internal.readable(d.datname) FROM pg_database d
			WHERE d.oid = t.database), nullif(t.database, 0)::text, current_database()) AS database
		FROM haops_internal.crashed_tasks() t$$,
	summary => 'monitoring task "{task}" crashed a server, and is stopped in database {database}',
	description => 'Failover continues, and so does other monitoring until four tasks have crashed. The cause is often '
	'a fault in another extension that the task has called. Look in the server log, remove the cause, and then try the '
	'task again.',
	summary_zh => '监控任务 "{task}" 导致服务器崩溃，已在数据库 {database} 中停止',
	description_zh => '故障切换不受影响；崩溃的任务达到四个之前，其他监控照常运行。'
	'常见原因是该任务调用的其他扩展存在缺陷。请查看服务器日志，排除原因后重试该任务。');
SELECT haops_internal.add_default_rule('rule_not_evaluated', threshold => 0, pending_for => '10 min',
	keep_firing_for => '1 min', every => '1 min', identified_by => '{node}', remedy => 'TABLE haops.alert_evaluation;',
	query =>
	$$SELECT nullif(e.node, 'leader') AS node, string_agg(e.rule, ', ' ORDER BY e.rule) FILTER (WHERE seen) AS names,
		min(e.why) FILTER (WHERE seen) AS why, min(e.since) FILTER (WHERE seen AND NOT e.known) AS since,
		haops_internal.error_zh(min(e.why) FILTER (WHERE seen), 'haops.alert_evaluation') AS why_zh,
		max(1) FILTER (WHERE seen) AS value FROM haops.alert_evaluation e,
		LATERAL (SELECT haops_internal.classify('evaluation', e.why) <> 'unreachable'
			AND NOT (haops_internal.classify('evaluation', e.why) = 'no_connection' AND e.node <> 'leader' AND 2 = (
				SELECT count(*) FROM haops.alert_rule r
				WHERE r.enabled AND r.name IN ('connections_used', 'connections_refused')))
			AND e.node NOT IN (SELECT c.member FROM haops.cluster c WHERE c.last_seen > '10 s')) s (seen)
		WHERE (NOT e.known OR haops_internal.classify('evaluation', e.why) = 'too_many_rows')
			AND e.rule <> 'rule_not_evaluated'
			AND 'rule ' || e.rule NOT IN (SELECT t.task FROM haops_internal.crashed_tasks() t) GROUP BY e.node$$,
	summary => '{node}: could not evaluate alert rules: {names}',
	description => 'Alerts of these rules may fail to fire or resolve. The cause: {why}',
	summary_zh => '{node}：无法执行告警规则：{names}',
	description_zh => '这些规则的告警可能漏报或无法恢复。原因：{why_zh}。');

-- An event of the cluster has told people already. This is for the views, and explains other alerts.
SELECT haops_internal.add_default_rule('member_down', threshold => 20, unit => 'seconds', every => '5 s',
	identified_by => '{node}', inhibited_by => '{member_still_down}', equal_labels => '{node}',
	remedy => 'pg_haops status', channels => '{}', query =>
	$$SELECT c.member AS node, extract(epoch FROM now() - s.since)::int AS value, s.since FROM haops.cluster c,
		LATERAL (SELECT least(now() - c.last_seen, (SELECT CASE WHEN e.severity <> 'info'
			AND (c.state IN ('silent', 'unknown') OR c.last_seen > '2 s') THEN e.time - '3.5 s'::interval
		END FROM haops.events e WHERE e.kind IN ('member', 'member-added') AND e.about = c.member LIMIT 1))) s (since)
		WHERE NOT c.this_server$$,
	summary => '{node} has been down for {value}',
	description => 'The member has failed, was stopped or is unreachable. Once started, it rejoins automatically.',
	summary_zh => '{node} 已宕机 {value}',
	description_zh => '该成员发生故障、已被停止或网络不通。启动后会自动重新加入集群。');
