/*
 * event_list.h: the catalog of events.
 *
 * A row has the code, the kind that haops.events shows, the severity, the English and Chinese text, and any other
 * fields of HaEventType (event_catalog.h). Members exchange the number of a row, so add new rows at the end.
 *
 * In a text, %1 to %8 are arguments. The English marks a number as #1 and a single word as $1. %d is the detail, and |
 * ends the brief form. The English is also the stored form: to reword it, keep the released one as `.stored`.
 *
 * Notes of the core have the arguments member, term, LSN, value, value as a size, and rule. Requests have asker,
 * member, priority, and the wanted and least number of synchronous standbys.
 */
#ifndef HA_STATUS_PURE_EVENT_LIST_H
#define HA_STATUS_PURE_EVENT_LIST_H

#define HA_BLOCKS_REJOIN (HA_BLOCK_NEEDS_CLONE | HA_BLOCK_REJOIN_FAILED)

#define HA_EVENT_LIST(X) \
	X(ROLE, HA_NOTE_ROLE, INFO, "%d", "%d", .detail = transition_text) \
	X(LEADER_FOUND, HA_NOTE_LEADER_FOUND, INFO, "member $1 is the leader in term #2", "成员 %1 在任期 %2 担任主库", \
	  .stored = "member $1 leads in term #2") \
	X(LEADER_LOST, HA_NOTE_LEADER_LOST, WARNING, "no heartbeat from the leader $1 for one election timeout", \
	  "主库 %1 在一个选举超时内没有应答", .stored = "the leader $1 has not been heard for one election timeout") \
	X(ELECTED, HA_NOTE_ELECTED, INFO, "this member was elected in term #2 at $3", "本节点在任期 %2 当选，位置 %3") \
	X(PROMOTED, HA_NOTE_PROMOTED, WARNING, "this member's PostgreSQL was promoted in term #2 at $3, timeline #4", \
	  "本节点的 PostgreSQL 已在任期 %2 提升为主库，位置 %3，时间线 %4") \
	X(OPENED, HA_NOTE_OPENED, INFO, "this member accepts writes as the leader of term #2", \
	  "本节点作为任期 %2 的主库开始接受写入", .stored = "this member takes writes as the leader of term #2") \
	X(FENCED, HA_NOTE_FENCED, CRITICAL, "the lease has expired: commits are refused until a majority answers", \
	  "租约已过期：在多数成员应答之前拒绝提交") \
	X(UNFENCED, HA_NOTE_UNFENCED, INFO, "a majority answers again: commits are acknowledged", \
	  "多数成员重新应答：恢复确认提交") \
	X(DEPOSED, HA_NOTE_DEPOSED, WARNING, "a higher term has begun: this member is no longer the leader of term #2", \
	  "更高的任期已开始：本节点不再是任期 %2 的主库", \
	  .stored = "a higher term has begun: this member no longer leads term #2") \
	X(RESIGNED, HA_NOTE_RESIGNED, WARNING, "the leader $1 resigned in term #2 at $3", \
	  "主库 %1 已在任期 %2 卸任，位置 %3") \
	X(JOINED, HA_NOTE_JOINED, INFO, "this member follows $1 in term #2 from $3", "本节点在任期 %2 从 %3 开始跟随 %1") \
	X(DIVERGED, HA_NOTE_DIVERGED, WARNING, \
	  "this member's WAL after $3 differs from that of the leader of term #2; starting a rewind", \
	  "本节点 %3 之后的 WAL 与任期 %2 的主库不同：将被回退", \
	  .stored = "this member's WAL after $3 differs from that of the leader of term #2: it is rewound") \
	X(MUST_CLONE, HA_NOTE_MUST_CLONE, CRITICAL, \
	  "this member's WAL has no common history with that of the leader of term #2: it must be cloned", \
	  "本节点的 WAL 与任期 %2 的主库没有共同历史：必须重新克隆") \
	X(RESTART, HA_NOTE_RESTART, WARNING, "this member's PostgreSQL restarts as a standby", \
	  "本节点的 PostgreSQL 重启为备库", .restarts = true) \
	X(VOTER_ADDED, HA_NOTE_VOTER_ADDED, INFO, "member $1 is now a voter", "成员 %1 开始参与投票", \
	  .stored = "member $1 votes from now on") \
	X(MEMBER_ADDED, HA_NOTE_MEMBER_ADDED, INFO, "member $1 was added", "已添加成员 %1") \
	X(MEMBER_DROPPED, HA_NOTE_MEMBER_DROPPED, WARNING, "member $1 was removed from the cluster", \
	  "成员 %1 已从集群移除") \
	X(SYNC_CHANGED, HA_NOTE_SYNC_CHANGED, INFO, "the number of standbys that each commit waits for is now #4", \
	  "此后提交需等待 %4 个同步备库", .stored = "commits wait for #4 members from now on") \
	X(SYNC_DEGRADED, HA_NOTE_SYNC_DEGRADED, WARNING, \
	  "too few synchronous standbys are available: the number of standbys that each commit waits for is now #4", \
	  "可用的同步备库不足：此后提交只等待 %4 个备库", \
	  .stored = "too few synchronous standbys are available: commits wait for #4 members from now on") \
	X(PAUSED, HA_NOTE_PAUSED, WARNING, "automatic failover is paused", "自动切换已暂停") \
	X(RESUMED, HA_NOTE_RESUMED, INFO, "automatic failover is on again", "自动切换已恢复") \
	X(HANDING_OVER, HA_NOTE_HANDING_OVER, INFO, "a switchover to $1 has begun", "开始计划切换到 %1", .restarts = true) \
	X(TRANSFER_ABORTED, HA_NOTE_TRANSFER_ABORTED, WARNING, \
	  "$1 did not take over in time: this member remains the leader", "%1 未能及时接管：本节点继续担任主库", \
	  .stored = "$1 did not take over in time: this member goes on leading") \
	X(PROMOTION_BAD, HA_NOTE_PROMOTION_BAD, CRITICAL, \
	  "the promotion to timeline #4 at $3 does not match the election: this member cannot lead", \
	  "在 %3 提升到时间线 %4 与选举结果不符：本节点不能担任主库", \
	  .title = {"the promotion of %o has failed", "%o 提升为主库失败"}, \
	  .stored = "the promotion to timeline #4 at $3 does not fit the election: this member can not lead") \
	X(PROMOTION_LATE, HA_NOTE_PROMOTION_LATE, CRITICAL, \
	  "this member's PostgreSQL was not promoted in time (see its log): another member may be elected", \
	  "本节点的 PostgreSQL 未能及时提升，原因见其日志：其他成员可以接任", \
	  .title = {"%o was not promoted in time", "%o 未能及时提升为主库"}, \
	  .stored = "this member's PostgreSQL was not promoted in time, and its log tells why: others may lead instead") \
	X(WENT_BACK, HA_NOTE_WENT_BACK, CRITICAL, \
	  "member $1 returned with an older state file than before, as after a restored snapshot: its messages are " \
	  "ignored", \
	  "成员 %1 重新上线后，状态文件比之前更旧（例如还原了快照）：其消息将被忽略", \
	  .title = {"%m returned with an outdated state file, and is ignored", "%m 的状态发生了回退，已被忽略"}, \
	  .stored = "member $1 came back with an older state than it had: its messages are ignored") \
	X(STRANGER, HA_NOTE_STRANGER, WARNING, \
	  "a server claims to be member $1, but has a different identity: its messages are ignored until it joins", \
	  "自称 %1 的服务器身份不符：在它加入集群之前，其消息将被忽略", \
	  .stored = "a server that says it is $1 has another identity: its messages are ignored until it joins") \
	X(NOT_ADOPTED, HA_NOTE_NOT_ADOPTED, CRITICAL, \
	  "this member is not in the cluster configuration: it does not take part until it joins", \
	  "集群配置中没有本节点：加入之前不参与集群", \
	  .stored = "the configuration does not name this member: it takes no part until it joins") \
	X(ROGUE, HA_NOTE_ROGUE, CRITICAL, "PostgreSQL was promoted manually, not by an election; starting a rewind", \
	  "PostgreSQL 未经选举被手工提升：将被回退", \
	  .stored = "PostgreSQL was promoted by hand, not by an election: it is rewound") \
	X(FORCED, HA_NOTE_FORCED, CRITICAL, "an operator made this member the leader without a majority, in term #2", \
	  "操作员在没有多数派的情况下强制本节点成为任期 %2 的主库") \
	X(ASSERTION, HA_NOTE_ASSERTION, CRITICAL, \
	  "internal error: this member stopped taking part in the cluster because a consistency check failed " \
	  "(expected: %6); restart it, and report this as a bug", \
	  "内部错误：一致性检查失败（应满足：%6），本节点已停止参与集群；请重启本节点，并报告此缺陷", \
	  .title = {"%o has an internal error: restart it", "%o 发生内部错误：请重启"}, \
	  .stored = "internal error, violated rule: %6; this member takes no part until it is restarted") \
	X(STRAYED, HA_NOTE_STRAYED, WARNING, \
	  "this standby has replayed WAL up to $3 that is not part of the cluster's history; comparing its WAL with " \
	  "the leader's again", \
	  "本备库回放到 %3 的 WAL 不属于集群的历史：将重新比较", \
	  .stored = "this standby has replayed WAL up to $3 that is not part of the cluster's history: it is " \
				"compared again") \
	X(SET_BACK, HA_NOTE_SET_BACK, CRITICAL, \
	  "$1 has WAL up to $3 that this member wrote but no longer has: this machine was reverted to an older " \
	  "state, and must not be the leader", \
	  "%1 持有本节点写入但已丢失的 WAL（到 %3）：本节点的机器被回滚过，不能担任主库", \
	  .title = {"the machine of %o was reverted to an older state: it must not be the leader", \
				"%o 的机器被回滚：不能担任主库"}, \
	  .stored = "$1 holds WAL up to $3 that this member wrote and no longer has: its machine was set back, and " \
				"it must not lead") \
	X(FAILOVER_BLOCKED, HA_NOTE_FAILOVER_BLOCKED, CRITICAL, \
	  "no automatic failover: this member lacks commits of the last leader $1; start that server, or run " \
	  "\"pg_haops failover --force\", which loses at least %5 of WAL", \
	  "无法自动切换：本节点缺少上一任主库 %1 的提交；请启动该服务器，或运行 \"pg_haops failover " \
	  "--force\"（至少丢失 %5 的 WAL）") \
	X(RETURNED, HA_NOTE_JOINED, INFO, "this member follows \"$1\" in term #2", "本节点在任期 %2 跟随 \"%1\"") \
	X(MEMBER_SILENT, HA_EVENT_KIND_MEMBER, WARNING, "member \"$1\" has not answered for #2 s", \
	  "成员 \"%1\" 已有 %2 秒没有应答", .stored = "member \"$1\" has not been heard for #2 s") \
	X(MEMBER_BACK, HA_EVENT_KIND_MEMBER, INFO, "member \"$1\" answers again", "成员 \"%1\" 已重新应答") \
	X(NOT_READY, HA_EVENT_KIND_READINESS, WARNING, "automatic failover is not possible: %d", "当前无法自动切换：%d", \
	  .detail = readiness_text, .stored = "the next failure will not fail over: %d") \
	X(READY, HA_EVENT_KIND_READINESS, INFO, "%d", "%d", .detail = readiness_text) \
	X(LEADERLESS, HA_EVENT_KIND_SERVER, WARNING, \
	  "this member has received no heartbeat from a leader since it started", "本节点自启动以来没有联系到主库", \
	  .stored = "this member has heard no leader since its start") \
	X(SHUT_OUT, HA_EVENT_KIND_SERVER, WARNING, \
	  "the other members have a different key: this member may have been removed while it was down", \
	  "其他成员使用不同的密钥：本节点可能在离线期间已被移除", \
	  .stored = "others hold another key: this member may have been removed while it was away") \
	X(CRASHED, HA_EVENT_KIND_SERVER, WARNING, "server crashed as a primary and was restarted", \
	  "服务器在担任主库时崩溃，已重新启动", .stored = "it has crashed as a primary, and was started again") \
	X(STUCK, HA_EVENT_KIND_SERVER, CRITICAL, "the leader resigns: %d", "主库卸任：%d", .detail = stall_text, \
	  .ended_by = HA_EV_UNSTUCK, .title = {"%o is stuck, and resigns as the leader", "%o 已卡住，放弃主库身份"}) \
	X(UNUSABLE, HA_EVENT_KIND_SERVER, CRITICAL, "the leader is unusable, and no standby takes over: %d", \
	  "主库不可用，且没有备库接管：%d", .detail = ha_block_text) \
	X(UNSTUCK, HA_EVENT_KIND_SERVER, INFO, "the leader is no longer stuck", "主库已不再卡住", \
	  .stored = "the leader is not stuck any more") \
	X(DISCARDED, HA_EVENT_KIND_SERVER, WARNING, \
	  "WAL from $1 to $2 on timeline #3 was discarded, with #4 commit$5; %d", \
	  "时间线 %3 上从 %1 到 %2 的 WAL 已被丢弃，含 %4 个提交；%d", .detail = kept_text) \
	X(DISCARDED_UNCOUNTED, HA_EVENT_KIND_SERVER, WARNING, \
	  "WAL from $1 to $2 on timeline #3 was discarded, with an unknown number of commits; %d", \
	  "时间线 %3 上从 %1 到 %2 的 WAL 已被丢弃，提交数量未知；%d", .detail = kept_text) \
	X(CANT_REJOIN, HA_EVENT_KIND_SERVER, WARNING, "could not rejoin: %1; retrying in #2 s", \
	  "无法重新加入：%1；将在 %2 秒后重试", .explains = HA_BLOCKS_REJOIN, \
	  .stored = "can't rejoin: %1; tried again in #2 s, if it can't follow") \
	X(NEEDS_CLONE, HA_EVENT_KIND_SERVER, WARNING, "this member needs a clone: %1", "需要重新克隆：%1", \
	  .explains = HA_BLOCKS_REJOIN, .stored = "needs a clone: %1") \
	X(DATA_OLDER, HA_EVENT_KIND_SERVER, CRITICAL, \
	  "this member's data was reverted to an older state: its WAL ends at $1 on timeline #2, but had reached $3 " \
	  "on timeline #4", \
	  "数据被回退到了较旧的状态：WAL 止于时间线 %2 的 %1，而之前已到时间线 %4 的 %3", .local = true, \
	  .title = {"the data of %o was reverted to an older state", "%o 的数据被回退到了较旧的状态"}, \
	  .advice = {"The server was restored from a backup, or has lost WAL. It cannot become the leader until it " \
				 "has caught up with one.", \
				 "该节点的数据被还原过，或丢失了 WAL。追上主库之前，该节点不会成为主库。"}, \
	  .stored = "its data is older than it was: the WAL ends at $1 on timeline #2, and went to $3 on timeline #4") \
	X(MISCONFIGURED, HA_EVENT_KIND_SERVER, WARNING, "the member is not fit to restart or to take over: %1", \
	  "该节点不满足重启或接管的条件：%1", .explains = HA_BLOCK_MISCONFIGURED, \
	  .stored = "its configuration files have errors: %1") \
	X(CONFIG_READABLE, HA_EVENT_KIND_SERVER, INFO, "configuration files are valid again", "配置文件已恢复正常", \
	  .stored = "its configuration files can be read again") \
	X(CONFIG_FIT, HA_EVENT_KIND_SERVER, INFO, "configuration files meet the cluster's requirements again", \
	  "配置文件已重新满足集群成员的要求", .stored = "its configuration files are those of a member again") \
	X(OVERRIDDEN, HA_EVENT_KIND_SERVER, WARNING, \
	  "settings managed by pg_haops are overridden: this member cannot become the leader", \
	  "pg_haops 管理的参数被覆盖：本节点不能成为主库", \
	  .stored = "settings that pg_haops keeps are overridden: this member can't become the leader") \
	X(NO_RELOAD, HA_EVENT_KIND_SERVER, WARNING, \
	  "postmaster has not processed the configuration reload: this member cannot become the leader", \
	  "postmaster 没有处理配置重载：本节点不能成为主库", \
	  .stored = "its postmaster passes no reload on: this member can't become the leader") \
	X(SETTINGS_IN_FORCE, HA_EVENT_KIND_SERVER, INFO, "settings managed by pg_haops are in force again", \
	  "pg_haops 管理的参数已重新生效", .stored = "the settings that pg_haops keeps are in force again") \
	X(WOULD_LOCK_OUT, HA_EVENT_KIND_SERVER, WARNING, \
	  "after a failover, the member would not serve clients as the leader does: %1", \
	  "切换到该节点后，客户端将无法像现在一样访问：%1", .explains = HA_BLOCK_MISCONFIGURED, \
	  .stored = "it would not serve as the leader does: %1") \
	X(WOULD_ADMIT, HA_EVENT_KIND_SERVER, INFO, "after a failover, the member would accept the leader's clients again", \
	  "该节点已能接受主库现有客户端的连接", .stored = "it would admit the leader's clients again") \
	X(LOCKS_OUT, HA_EVENT_KIND_SERVER, CRITICAL, "new leader may lock clients out: %1", "新主库可能拒绝客户端：%1", \
	  .lasts = HA_UNTIL_MEMBER_LEADS, \
	  .title = {"since %o took over, your clients or their writes may be refused", \
				"%o 接管之后，客户端的连接或写入可能被拒绝"}, \
	  .advice = {"Its configuration differs from that of the previous leader. Test your application, and fix the " \
				 "configuration on all members. No further notification will be sent.", \
				 "该节点的配置与原主库不同。请用应用验证，并在所有成员上修复配置。之后不会再有通知。"}, \
	  .stored = "it leads, and may lock clients out: %1") \
	X(NO_HEALTH, HA_EVENT_KIND_SERVER, WARNING, "health checks are not served: %1", "无法提供健康检查：%1", \
	  .explains = HA_BLOCK_MISCONFIGURED, .local = true, \
	  .title = {"%o does not answer health checks", "%o 不应答健康检查"}, .stored = "it answers no health checks: %1") \
	X(HEALTH_BACK, HA_EVENT_KIND_SERVER, INFO, "health checks are answered again", "健康检查已恢复", \
	  .stored = "its health checks fail no more") \
	X(ARCHIVE_GAP, HA_EVENT_KIND_SERVER, WARNING, \
	  "the archive may have a gap: could not archive $1 (exit code #2); see the log", \
	  "归档可能有缺口：无法归档 %1（退出码 %2）；详见日志", .sent = true, .lasts = HA_UNTIL_ENDED, \
	  .ended_by = HA_EV_ARCHIVED, \
	  .title = {"%o could not archive the last WAL file that it wrote as the leader", \
				"%o 未能归档其担任主库时的最后一个 WAL 文件"}, \
	  .advice = {"If that file is still missing from the archive, fix the archive command on that server, and " \
				 "take a base backup. No further notification will be sent.", \
				 "如果归档中仍缺少该文件，请修复该节点的归档命令，并做一次基础备份。之后不会再有通知。"}, \
	  .stored = "the archive may have a gap: it does not take $1 (exit code #2); see the log") \
	X(ARCHIVED, HA_EVENT_KIND_SERVER, INFO, "the WAL file whose archiving had failed is now archived", \
	  "之前归档失败的 WAL 已成功归档", .stored = "the archive has taken the WAL that it had refused") \
	X(NO_SLOT, HA_EVENT_KIND_SERVER, WARNING, \
	  "a failover can break logical slots: could not create slot $1; raise max_replication_slots", \
	  "故障切换可能损坏逻辑复制槽：无法创建复制槽 %1；请调大 max_replication_slots", .sent = true, \
	  .lasts = HA_UNTIL_NEW_LEADER, \
	  .title = {"a failover of %o can break logical slots", "%o 故障切换时可能损坏逻辑复制槽"}, \
	  .stored = "a failover can break logical slots: the slot $1 can't be made; raise max_replication_slots") \
	X(SLOT_BEHIND, HA_EVENT_KIND_SERVER, WARNING, "slot $1 cannot be synchronized from the leader: %2", \
	  "无法从主库同步复制槽 %1：%2", .stored = "slot $1 does not follow the leader: %2") \
	X(SUBSCRIPTION_UNSAFE, HA_EVENT_KIND_SERVER, CRITICAL, \
	  "a subscription has waited a minute for a standby, and pg_haops.max_failover_loss is not in force: " \
	  "a failover to that standby before it catches up can skip rows of the publisher", \
	  "订阅已等待备库一分钟，且 pg_haops.max_failover_loss 未生效：在该备库追上之前切换到它，" \
	  "可能漏掉发布端的行") \
	X(PROMOTION_IGNORED, HA_EVENT_KIND_SERVER, WARNING, "ignored a manual promotion request", "已忽略手工提升请求", \
	  .stored = "a promotion by hand was passed over") \
	X(REPLAY_RESUMED, HA_EVENT_KIND_SERVER, WARNING, \
	  "resumed the paused WAL replay, because the member could neither become the leader nor follow one", \
	  "暂停的回放已继续：否则本节点既不能担任主库，也不能跟随主库", \
	  .stored = "replay was paused, and goes on: the member could neither lead nor follow") \
	X(BOUND_UNWRITTEN, HA_EVENT_KIND_SERVER, WARNING, \
	  "could not write \"$1\" in the state directory: %2; after a restart this member may elect a stale " \
	  "standby", \
	  "无法写入状态目录中的 \"%1\"：%2；重启后本节点可能选出数据过旧的备库") \
	X(NO_ALERTS, HA_EVENT_KIND_SERVER, CRITICAL, "could not store alerts|: %1", "无法保存告警|：%1", .sent = true, \
	  .title = {"%o cannot store alerts, so none are sent", "%o 无法保存告警：告警不会发出"}, \
	  .stored = "alerts can't be kept|: %1") \
	X(NO_RULES_WORKER, HA_EVENT_KIND_SERVER, WARNING, \
	  "could not evaluate alert rules: no background worker can be started for them; check max_worker_processes, " \
	  "and whether the \"pg_haops rules\" processes hang", \
	  "无法执行告警规则：不能启动后台进程；请检查 max_worker_processes，以及 \"pg_haops rules\" 进程是否卡住", \
	  .sent = true, .title = {"%o cannot evaluate alert rules", "%o 无法执行告警规则"}, \
	  .stored = "alert rules can't be evaluated: no background worker can be started for them; " \
				"see max_worker_processes, and end what keeps the processes \"pg_haops rules\" busy") \
	X(RULES_UNKNOWN, HA_EVENT_KIND_SERVER, CRITICAL, "could not evaluate alert rules: see haops.alert_evaluation: %1", \
	  "无法执行告警规则，见 haops.alert_evaluation：%1", \
	  .title = {"%o cannot evaluate alert rules", "%o 无法执行告警规则"}, \
	  .stored = "alert rules can't be evaluated: see haops.alert_evaluation: %1") \
	X(NO_RULES, HA_EVENT_KIND_SERVER, WARNING, "could not evaluate alert rules|: %1", "无法执行告警规则|：%1", \
	  .sent = true, .title = {"%o cannot evaluate alert rules", "%o 无法执行告警规则"}, \
	  .stored = "alert rules can't be evaluated|: %1") \
	X(RULE_HANGS, HA_EVENT_KIND_SERVER, WARNING, \
	  "alert rule \"%1\" could not be canceled: process #2 has been evaluating it for #3 s; the other rules " \
	  "still run", \
	  "告警规则 \"%1\" 无法终止：进程 %2 已执行它 %3 秒；其他规则继续执行", \
	  .stored = "alert rule \"%1\" can't be ended: process #2 has been evaluating it for #3 s; the other rules go on") \
	X(RULE_FATAL, HA_EVENT_KIND_SERVER, WARNING, \
	  "alert rule \"%1\" terminates the process that evaluates it; the other rules still run", \
	  "告警规则 \"%1\" 导致执行它的进程退出；其他规则继续执行", \
	  .stored = "alert rule \"%1\" ends the process that evaluates it; the other rules go on") \
	X(NO_SAMPLE, HA_EVENT_KIND_SERVER, WARNING, "could not take a sample for the metrics or the page|: %1", \
	  "无法为指标或页面采样|：%1", .stored = "a sample for the metrics or the page can't be taken|: %1") \
	X(WRONG_KEY, HA_EVENT_KIND_PEER, WARNING, \
	  "could not connect to member $1 at $2: it has a different key; retrying%3", \
	  "无法连接 %2 上的成员 %1：它使用不同的密钥；正在重试", \
	  .stored = "member $1 can not be reached at $2: it holds another key; trying again%3") \
	X(PEER_FAULT, HA_EVENT_KIND_PEER, CRITICAL, "%1", "成员之间的连接异常：%1") \
	X(HOOK_EXITED, HA_EVENT_KIND_HOOK, WARNING, "hook $1 exited with code #2 after #3 ms|%4", \
	  "钩子 %1 在 %3 毫秒后结束，退出码 %2|%4", .stored = "hook $1 ended with status #2 after #3 ms|%4") \
	X(HOOK_KILLED, HA_EVENT_KIND_HOOK, WARNING, "hook $1 was terminated by signal #2|%4", "钩子 %1 被信号 %2 终止|%4", \
	  .stored = "hook $1 was ended by signal #2|%4") \
	X(HOOK_TIMED_OUT, HA_EVENT_KIND_HOOK, WARNING, "hook $1 timed out after #2 ms, and was terminated|%4", \
	  "钩子 %1 超过 %2 毫秒的时限，已被终止|%4", .stored = "hook $1 was ended at its deadline of #2 ms|%4") \
	X(HOOK_STOPPED, HA_EVENT_KIND_HOOK, WARNING, "hook $1 was terminated by server shutdown|%4", \
	  "钩子 %1 因服务器停止而被终止|%4", .stored = "hook $1 was ended because the server stops|%4") \
	X(HOOK_NOT_STARTED, HA_EVENT_KIND_HOOK, WARNING, "hook $1 could not be started|: %2", "无法启动钩子 %1|：%2") \
	X(HOOK_DROPPED, HA_EVENT_KIND_HOOK, WARNING, "too many pending hooks|: the oldest was dropped", \
	  "等待执行的钩子过多|：已丢弃最早的一个", .stored = "too many hooks wait|: the oldest was dropped") \
	X(SENT, HA_EVENT_KIND_ALERT, INFO, "sent to %1: $2 ($3) of $4 (member #5), event #6/#7/#8", \
	  "已将 %4 的事件 %6/%7/%8 发送到通道 %1") \
	X(SENT_FENCE_END, HA_EVENT_KIND_ALERT, INFO, \
	  "sent to %1: $2 ($3) of $4 (member #5), ending a fence, event #6/#7/#8", \
	  "已将 %4 的事件 %6/%7/%8 发送到通道 %1，隔离已结束") \
	X(SENT_UNNAMED, HA_EVENT_KIND_ALERT, INFO, "sent to %1: %2, event #6/#7/#8", "已将事件 %6/%7/%8 发送到通道 %1") \
	X(CHANNEL_FAILS, HA_EVENT_KIND_ALERT, WARNING, "could not send notifications to channel %1: %2", \
	  "无法向通道 %1 发送通知：%2", .stored = "notifications can't be sent to channel %1: %2") \
	X(CHANNEL_BACK, HA_EVENT_KIND_ALERT, INFO, "notifications are sent to channel %1 again", \
	  "已恢复向通道 %1 发送通知") \
	X(PAGE, HA_EVENT_KIND_PAGE, INFO, "web page is served at %1", "状态页的地址为 %1", .stored = "its page is at %1") \
	X(NO_PAGE, HA_EVENT_KIND_PAGE, INFO, "web page is no longer served", "不再提供页面", \
	  .stored = "it serves no page any more") \
	X(ASK_ADD, HA_EVENT_KIND_REQUEST, INFO, "adding member \"%2\"|, requested by %1", "添加成员 \"%2\"|，发起方：%1", \
	  .stored = "a new member, \"%2\"|, asked for by %1") \
	X(ASK_DROP, HA_EVENT_KIND_REQUEST, INFO, "removal of member \"%2\"|, requested by %1", \
	  "移除成员 \"%2\"|，发起方：%1", .stored = "removal of member \"%2\"|, asked for by %1") \
	X(ASK_PRIORITY, HA_EVENT_KIND_REQUEST, INFO, "priority #3 for member \"%2\"|, requested by %1", \
	  "将成员 \"%2\" 的优先级设为 %3|，发起方：%1", .stored = "priority #3 for member \"%2\"|, asked for by %1") \
	X(ASK_ADDRESS, HA_EVENT_KIND_REQUEST, INFO, "new address for member \"%2\"|, requested by %1", \
	  "更改成员 \"%2\" 的地址|，发起方：%1", .stored = "another address for member \"%2\"|, asked for by %1") \
	X(ASK_TAGS, HA_EVENT_KIND_REQUEST, INFO, "new tags for member \"%2\"|, requested by %1", \
	  "更改成员 \"%2\" 的标签|，发起方：%1", .stored = "other tags for member \"%2\"|, asked for by %1") \
	X(ASK_SYNC, HA_EVENT_KIND_REQUEST, INFO, \
	  "number of synchronous standbys set to #4 (minimum #5)|, requested by %1", \
	  "将同步备库数设为 %4（最少 %5）|，发起方：%1", \
	  .stored = "commits wait for #4 members, at least #5|, asked for by %1") \
	X(ASK_PAUSE, HA_EVENT_KIND_REQUEST, INFO, "pause of automatic failover|, requested by %1", \
	  "暂停自动切换|，发起方：%1", .stored = "pause of automatic failover|, asked for by %1") \
	X(ASK_RESUME, HA_EVENT_KIND_REQUEST, INFO, "resumption of automatic failover|, requested by %1", \
	  "恢复自动切换|，发起方：%1", .stored = "end of the pause of automatic failover|, asked for by %1") \
	X(ASK_SWITCHOVER, HA_EVENT_KIND_REQUEST, INFO, "switchover to member \"%2\"|, requested by %1", \
	  "计划切换到成员 \"%2\"|，发起方：%1", .stored = "switchover to member \"%2\"|, asked for by %1") \
	X(ASK_SWITCHOVER_ANY, HA_EVENT_KIND_REQUEST, INFO, "switchover to the best standby|, requested by %1", \
	  "计划切换到最合适的成员|，发起方：%1", .stored = "switchover to the best member|, asked for by %1") \
	X(ASK_FORCE, HA_EVENT_KIND_REQUEST, INFO, "forced failover without a majority|, requested by %1", \
	  "在没有多数派时强制切换|，发起方：%1", .stored = "failover without a majority|, asked for by %1") \
	X(ASK_DRILL, HA_EVENT_KIND_REQUEST, INFO, "failover drill on member \"%2\"|, requested by %1", \
	  "对成员 \"%2\" 进行容灾演练|，发起方：%1", .stored = "a failover drill on member \"%2\"|, asked for by %1") \
	X(ASK_RESTART, HA_EVENT_KIND_REQUEST, INFO, "restart of member \"%2\"|, requested by %1", \
	  "重启成员 \"%2\"|，发起方：%1", .restarts = true, .stored = "restart of member \"%2\"|, asked for by %1") \
	X(ASK_CLONE, HA_EVENT_KIND_REQUEST, INFO, "clone of member \"%2\"|, requested by %1", \
	  "克隆成员 \"%2\"|，发起方：%1", .restarts = true, .stored = "clone of member \"%2\"|, asked for by %1") \
	X(ASK_UNKNOWN, HA_EVENT_KIND_REQUEST, INFO, "a change that is unknown to this release|, requested by %1", \
	  "本版本无法识别的变更|，发起方：%1", .stored = "a change that this release does not know|, asked for by %1") \
	X(ASK_KEY, HA_EVENT_KIND_REQUEST, INFO, "rotation of the cluster key|, requested by %1 from %2", \
	  "更换集群密钥|，发起方：%1，来自 %2", .stored = "a new key for the cluster|, asked for by %1 from %2") \
	X(ASK_SETTINGS, HA_EVENT_KIND_REQUEST, INFO, "version #1 of the cluster-wide settings|, requested at %2 from %3", \
	  "集群参数的第 %1 版|，请求于 %2，来自 %3", \
	  .stored = "version #1 of the cluster's settings|, asked for at %2 from %3") \
	X(OFFLINE_ADDRESS, HA_EVENT_KIND_REQUEST, INFO, \
	  "address $3 for member \"$4\"|, requested by %1 at %2, while this member was stopped", \
	  "将成员 \"%4\" 的地址设为 %3|，发起方：%1，时间 %2，当时本节点已停止", \
	  .stored = "address $3 for member \"$4\"|, asked for by %1 at %2, while this member was stopped") \
	X(OFFLINE_CLONE, HA_EVENT_KIND_REQUEST, INFO, \
	  "clone of this member|, requested by %1 at %2, while this member was stopped", \
	  "克隆|，发起方：%1，时间 %2，当时本节点已停止", \
	  .stored = "a clone|, asked for by %1 at %2, while this member was stopped") \
	X(OFFLINE_REJOIN, HA_EVENT_KIND_REQUEST, INFO, \
	  "rejoin of this member|, requested by %1 at %2, while this member was stopped", \
	  "重新加入|，发起方：%1，时间 %2，当时本节点已停止", \
	  .stored = "a rejoin|, asked for by %1 at %2, while this member was stopped") \
	X(OFFLINE_RELOCATE, HA_EVENT_KIND_REQUEST, INFO, \
	  "move of this member's directory|, requested by %1 at %2, while this member was stopped", \
	  "迁移目录|，发起方：%1，时间 %2，当时本节点已停止", \
	  .stored = "a new place for its directory|, asked for by %1 at %2, while this member was stopped") \
	X(RESTORE_DRILL, HA_EVENT_KIND_DRILL, INFO, \
	  "backup %1 was restored up to %2 in %3 (copy %4, verification %5, recovery %6, checks %7); custom checks: " \
	  "#8", \
	  "备份 %1 已恢复到 %2，用时 %3（复制 %4，校验 %5，恢复 %6，检查 %7）；自定义检查 %8 项", \
	  .stored = "backup %1 was restored up to %2 in %3: copy %4, verify %5, recover %6, ask %7; own questions: #8") \
	X(DRILL_FAILED, HA_EVENT_KIND_FAILOVER_DRILL, CRITICAL, "failover drill failed: %1", "容灾演练失败：%1", \
	  .title = {"the failover drill failed", "容灾演练失败"}, .stored = "a failover drill has failed: %1") \
	X(DRILL_PASSED, HA_EVENT_KIND_FAILOVER_DRILL, INFO, \
	  "simulated fault \"$1\" on $2: $3 took over, writes stopped for #4 ms, #5 commits lost%6", \
	  "对 %2 注入 %1 故障；%3 已接管，中断写入 %4 毫秒，丢失 %5 个提交%6", \
	  .stored = "$1 of $2; $3 took over, no writes for #4 ms, #5 commits lost%6") \
	X(STANDBY_SEEN, HA_EVENT_KIND_SERVER, INFO, "standby $1 streams from $2", "备库 %1 正在从 %2 接收 WAL") \
	X(STANDBY_RELEASED, HA_EVENT_KIND_SERVER, INFO, \
	  "server $2 has become a standby itself, so it no longer reports its former standby $1 as missing", \
	  "服务器 %2 已降为备库，不再把原备库 %1 报告为失联", .stored = "standby $1 is not expected, as $2 was demoted") \
	X(STANDBY_LOST, HA_EVENT_KIND_MEMBER, WARNING, "standby $1 has not streamed from $2 for #3 s", \
	  "备库 %1 已有 %3 秒未从 %2 接收 WAL", .title = {"standby %m is lost", "备库 %m 已失联"}, \
	  .advice = {"The standby has failed, was stopped or promoted, or cannot reach this server. Check its log.", \
				 "备库可能发生故障、被停止、被提升，或网络中断。请检查其日志。"}) \
	X(STANDBY_BACK, HA_EVENT_KIND_MEMBER, INFO, "standby $1 has reconnected to $2", "备库 %1 已重新连接到 %2", \
	  .title = {"standby %m is back", "备库 %m 已恢复"}, \
	  .advice = {"The standby receives WAL again.", "备库已恢复接收 WAL。"}) \
	X(STANDBY_FORGOTTEN, HA_EVENT_KIND_MEMBER, INFO, "standby $1 is no longer watched by $2", "%2 不再监控备库 %1", \
	  .title = {"standby %m is no longer watched", "不再监控备库 %m"}, \
	  .advice = {"The standby has been disconnected for a day, or this server was demoted.", \
				 "该备库已失联一天，或本服务器已降为备库。"}) \
	X(UPSTREAM_LOST, HA_EVENT_KIND_MEMBER, CRITICAL, "server $1 has not streamed from $2 for #3 s", \
	  "服务器 %1 已有 %3 秒未从 %2 接收 WAL", .title = {"%m has lost its upstream", "%m 与上游失联"}, \
	  .advice = {"The primary may be down, and queries here return stale data. Check both servers' logs.", \
				 "主库可能已宕机，此备库的查询看到的是旧数据。请检查两台服务器的日志。"}) \
	X(UPSTREAM_BACK, HA_EVENT_KIND_MEMBER, INFO, "server $1 has reconnected to $2", "服务器 %1 已重新连接到 %2", \
	  .title = {"%m receives WAL again", "%m 已恢复接收 WAL"}, .advice = {"Its upstream is back.", "上游已恢复。"}) \
	X(UPSTREAM_UNNEEDED, HA_EVENT_KIND_MEMBER, INFO, "server $1 is no longer a streaming standby", \
	  "服务器 %1 不再是流复制备库", .title = {"%m no longer needs an upstream", "%m 不再需要上游"}, \
	  .advice = {"It was promoted, or primary_conninfo was removed.", \
				 "该服务器已提升为主库，或 primary_conninfo 已移除。"}) \
	X(ASK_VOTE, HA_EVENT_KIND_REQUEST, INFO, "granting a vote to member \"%2\"|, requested by %1", \
	  "授予成员 \"%2\" 投票权|，发起方：%1", .stored = "a vote for member \"%2\"|, asked for by %1") \
	X(ASK_NO_VOTE, HA_EVENT_KIND_REQUEST, INFO, "revoking the vote of member \"%2\"|, requested by %1", \
	  "取消成员 \"%2\" 的投票权|，发起方：%1", .stored = "no vote for member \"%2\"|, asked for by %1") \
	X(ARCHIVE_INTERRUPTED, HA_EVENT_KIND_SERVER, CRITICAL, "the archive may have an incomplete copy of $1", \
	  "归档中的 %1 可能不完整", .sent = true, \
	  .title = {"%o was stopped while it archived a WAL file", "%o 在归档 WAL 文件时被停止"}, \
	  .advice = {"Replace it with the copy in unarchived/ of this member's state directory, or take a base backup.", \
				 "请用该成员状态目录 unarchived/ 中的副本替换它，或做一次基础备份。"}) \
	X(ARCHIVE_KEPT, HA_EVENT_KIND_SERVER, WARNING, "saved WAL files that are missing from the archive: #1", \
	  "已保留归档中缺少的 WAL 文件：%1 个", .sent = true, \
	  .title = {"%o has saved WAL files that are missing from the archive", "%o 保留了归档缺少的文件"}, \
	  .advice = {"Archive the files in unarchived/ of this member's state directory, then delete them.", \
				 "请归档该成员状态目录 unarchived/ 中的文件，然后删除它们。"}, \
	  .stored = "WAL files that the archive lacks were kept: #1") \
	X(ETCD_PROBLEM, HA_EVENT_KIND_SERVER, WARNING, "a problem with etcd|: %1", "etcd 出现问题|：%1", .sent = true, \
	  .lasts = HA_UNTIL_ENDED, .ended_by = HA_EV_ETCD_FINE, \
	  .title = {"%o has a problem with etcd", "%o 使用 etcd 时出现问题"}, \
	  .advice = {"Without etcd, the loss of any server stops the writes. Fix the cause, and run pg_haops doctor.", \
				 "没有 etcd 时，任何一台服务器故障都会中断写入。请排除原因后运行 pg_haops doctor --language zh。"}) \
	X(ETCD_FINE, HA_EVENT_KIND_SERVER, INFO, "the problem with etcd is resolved", "etcd 的问题已解除", .sent = true, \
	  .title = {"%o no longer has a problem with etcd", "%o 的 etcd 问题已解除"}, \
	  .advice = {"Nothing to do.", "无需处理。"}, .stored = "the problem with etcd is over") \
	X(COPY_FAILED, HA_EVENT_KIND_SERVER, WARNING, "rewind or clone failed, and is being retried: %1", \
	  "回退或克隆失败，正在重试：%1", .explains = HA_BLOCKS_REJOIN, \
	  .stored = "its rewind or clone has failed, and is tried again: %1") \
	X(FAILOVER_IN_DOUBT, HA_NOTE_FAILOVER_BLOCKED, CRITICAL, \
	  "no automatic failover: the other members were stopped before the last leader $1, and may lack its last " \
	  "commits; start that server, or run \"pg_haops failover --force\"", \
	  "无法自动切换：其他成员先于上一任主库 %1 停止，可能缺少它最后的提交；请启动该服务器，或运行 " \
	  "\"pg_haops failover --force\"") \
	X(STUCK_EVERYWHERE, HA_EVENT_KIND_SERVER, CRITICAL, \
	  "the leader is stuck, but does not resign, because every member was stuck in the last 10 minutes: %d", \
	  "主库卡住，但所有成员在最近 10 分钟内都卡住过，因此不再切换：%d", .detail = stall_text, \
	  .ended_by = HA_EV_UNSTUCK, .title = {"%o is stuck, and a failover did not help", "%o 已卡住，故障切换未能解决"}, \
	  .advice = {"Look for a cause that all members share, such as the load or the storage.", \
				 "请排查所有成员共有的原因，例如负载或存储。"}) \
	X(OTHER_SERVER, HA_EVENT_KIND_SERVER, CRITICAL, \
	  "a server that is not a member runs at the address of $1, and may be a second primary", \
	  "%1 的地址上运行着一个不属于集群的服务器，它可能成为第二个主库", .lasts = HA_UNTIL_ENDED, \
	  .ended_by = HA_EV_OTHER_SERVER_GONE, \
	  .title = {"another server runs at a member's address", "某个成员的地址上运行着其他服务器"}, \
	  .advice = {"It may be a restored backup. Save the data that clients have written to that server, and stop " \
				 "it.", \
				 "该服务器可能是还原的备份。请先保存客户端写入其中的数据，再将其停止。"}) \
	X(OTHER_SERVER_GONE, HA_EVENT_KIND_SERVER, INFO, "the other server at the address of $1 is gone", \
	  "%1 的地址上已没有其他服务器", .sent = true, \
	  .title = {"the other server at a member's address is gone", "成员地址上的其他服务器已消失"}, \
	  .advice = {"Nothing to do.", "无需处理。"}) \
	X(AUTO_CLONE_ENDED, HA_EVENT_KIND_SERVER, WARNING, "pg_haops.auto_clone has given up: %1", \
	  "pg_haops.auto_clone 已放弃：%1", .explains = HA_BLOCKS_REJOIN | HA_BLOCK_WAL_REMOVED) \
	X(DISK_FILLING, HA_EVENT_KIND_SERVER, WARNING, "the disk of %1 on standby $2 is $3 full, %4 left", \
	  "备库 %2 上 %1 所在磁盘已用 %3，剩余 %4", .sent = true, .of_disk = true, .lasts = HA_UNTIL_ENDED, \
	  .title = {"a disk of standby %o is filling up", "备库 %o 的磁盘空间不足"}, \
	  .advice = {"When the disk is full, the standby stops. Check for retained WAL, temporary files and logs.", \
				 "磁盘写满后，备库会停止。请检查保留的 WAL、临时文件和日志。"}) \
	X(DISK_CRITICAL, HA_EVENT_KIND_SERVER, CRITICAL, \
	  "standby $2 is running out of space: the disk of %1 is $3 full, %4 left", \
	  "备库 %2 的空间即将耗尽：%1 所在磁盘已用 %3，剩余 %4", .of_disk = true, .lasts = HA_UNTIL_ENDED, \
	  .title = {"a disk of standby %o is almost full", "备库 %o 的磁盘即将写满"}, \
	  .advice = {"When the disk is full, the standby stops. Free or add space now, but delete nothing in pg_wal.", \
				 "磁盘写满后，备库会停止。请立即清理或扩容，但不要删除 pg_wal 中的文件。"}) \
	X(DISK_FINE, HA_EVENT_KIND_SERVER, INFO, "standby $2 has enough space again: the disk of %1 is $3 full, %4 left", \
	  "备库 %2 的空间已恢复：%1 所在磁盘已用 %3，剩余 %4", .sent = true, .of_disk = true, \
	  .title = {"a disk of standby %o has enough space again", "备库 %o 的磁盘空间已恢复"}, \
	  .advice = {"Nothing to do.", "无需处理。"}) \
	X(DISK_UNWATCHED, HA_EVENT_KIND_SERVER, INFO, "server $2 no longer reports the disk of %1 as a standby", \
	  "服务器 %2 不再以备库身份报告 %1 所在磁盘", .sent = true, .of_disk = true, \
	  .title = {"%o no longer reports a disk as a standby", "%o 不再以备库身份报告某个磁盘"}, \
	  .advice = \
		  {"The disk may still be full. The server was promoted, so that the alert rule takes over; or the " \
		   "rule was disabled, or the path is no longer used.", \
		   "磁盘空间可能仍然不足。该服务器已提升为主库，改由告警规则负责；也可能是规则已停用，或该路径已不再使用。"}) \
	X(ASK_GO_BACK, HA_EVENT_KIND_REQUEST, WARNING, \
	  "going back to the previous major version on member \"%2\"|, requested by %1", \
	  "在成员 \"%2\" 上回退到上一个主版本|，发起方：%1") \
	X(OFFLINE_MAJOR, HA_EVENT_KIND_REQUEST, INFO, \
	  "change to PostgreSQL $3|, requested by %1 at %2, while this member was stopped", \
	  "改用 PostgreSQL %3|，发起方：%1，时间 %2，当时本节点已停止") \
	X(POOLERS_PAUSING, HA_EVENT_KIND_SERVER, INFO, \
	  "pause #1 of the poolers begins for a switchover, for at most #2 s", \
	  "连接池的第 %1 号暂停因主备切换而开始，最长 %2 秒", .reported = true) \
	X(POOLERS_HOLDING, HA_EVENT_KIND_SERVER, INFO, "pause #1 of the poolers begins for maintenance, for at most #2 s", \
	  "连接池的第 %1 号暂停因维护而开始，最长 %2 秒", .reported = true) \
	X(POOLERS_RESUMED, HA_EVENT_KIND_SERVER, INFO, "pause #1 of the poolers has ended after #2 ms", \
	  "连接池的第 %1 号暂停已在 %2 毫秒后结束", .reported = true) \
	X(POOLERS_OVERDUE, HA_EVENT_KIND_SERVER, WARNING, \
	  "pause #1 of the poolers did not end as planned, so they were resumed", \
	  "连接池的第 %1 号暂停未按计划结束，已将其恢复", .sent = true, .reported = true) \
	X(POOLERS_NOT_PAUSED, HA_EVENT_KIND_SERVER, WARNING, \
	  "the poolers were not paused within #1 s, so the switchover continues without a pause", \
	  "连接池未能在 %1 秒内暂停，主备切换将在不暂停的情况下继续", .sent = true, .reported = true) \
	X(POOLER_KEPT, HA_EVENT_KIND_SERVER, INFO, "pause #1 of the poolers keeps an earlier pause on $2: %3", \
	  "连接池的第 %1 号暂停保留 %2 上已有的暂停：%3", .reported = true) \
	X(POOLER_LEFT_PAUSED, HA_EVENT_KIND_SERVER, WARNING, "pause #1 of the poolers could not be ended on $2 yet: %3", \
	  "连接池的第 %1 号暂停暂时无法在 %2 上结束：%3", .sent = true, .reported = true) \
	X(POOLER_RESUMED, HA_EVENT_KIND_SERVER, INFO, "pause #1 of the poolers is now over on $2 too", \
	  "连接池的第 %1 号暂停现已在 %2 上结束", .reported = true) \
	X(POOLER_BUSY, HA_EVENT_KIND_SERVER, WARNING, "pooler $1 still had open transactions after #2 s, which may fail", \
	  "连接池 %1 在 %2 秒后仍有未结束的事务，这些事务可能失败", .reported = true) \
	X(POOLER_FAILED, HA_EVENT_KIND_SERVER, WARNING, "pooler $1 has failed: %2", "连接池 %1 出现故障：%2", \
	  .sent = true, .reported = true) \
	X(POOLER_REFUSED, HA_EVENT_KIND_SERVER, WARNING, "pooler $1 has prevented a switchover: %2", \
	  "连接池 %1 阻止了主备切换：%2", .reported = true) \
	X(POOLER_FOLLOWS, HA_EVENT_KIND_SERVER, INFO, "pooler $1 now points at $2", "连接池 %1 现已指向 %2", \
	  .reported = true) \
	X(MAJOR_BEGINS, HA_EVENT_KIND_SERVER, WARNING, "this leader stops for an upgrade to PostgreSQL #1", \
	  "本主库将停止，以升级到 PostgreSQL %1", .sent = true, .reported = true, \
	  .title = {"%o stops for a planned major upgrade", "%o 因计划内的主版本升级而停止"}, \
	  .advice = {"There is no leader, and failover is paused, until pg_upgrade has ended. If the command was " \
				 "interrupted, run pg_haops upgrade --major on that node again.", \
				 "pg_upgrade 结束之前集群没有主库，自动切换处于暂停状态。如果命令被中断，请在该节点重新运行 " \
				 "pg_haops upgrade --major。"}) \
	X(MAJOR_WENT_BACK, HA_EVENT_KIND_SERVER, WARNING, \
	  "the cluster has gone back to PostgreSQL #1 on this member, without the writes since the upgrade", \
	  "集群已在本节点回退到 PostgreSQL %1，升级之后的写入已丢失", .sent = true, .reported = true, \
	  .title = {"the cluster has gone back to the previous major version on %o", "集群已在 %o 上回退到上一个主版本"}, \
	  .advice = {"Copy the rows that you need from an upgraded node. Then run pg_haops upgrade --major there with " \
				 "the old programs.", \
				 "请先从已升级的节点导出需要的数据，再在这些节点上用旧版本的程序运行 pg_haops upgrade --major。"}) \
	X(TASK_CRASHED, HA_EVENT_KIND_SERVER, WARNING, \
	  "monitoring task \"%1\" crashed this server in the database with OID #2, and is stopped", \
	  "监控任务 \"%1\" 在 OID 为 %2 的数据库中导致本服务器崩溃，该任务已停止") \
	X(TASKS_RETRIED, HA_EVENT_KIND_SERVER, INFO, "monitoring tasks that were stopped after a crash are tried again", \
	  "重新尝试因崩溃而停止的监控任务") \
	X(NO_WORKER, HA_EVENT_KIND_SERVER, WARNING, \
	  "monitoring is incomplete: all #1 background worker slots have been in use for a minute", \
	  "监控不完整：全部 %1 个后台工作进程槽位已被占用一分钟", .sent = true, \
	  .title = {"%o has no free background worker", "%o 没有空闲的后台工作进程"}, \
	  .advice = {"Parallel queries, subscriptions and other extensions cannot start workers either. Raise " \
				 "max_worker_processes, on standbys first, and restart.", \
				 "并行查询、订阅和其他扩展同样无法启动工作进程。请调大 max_worker_processes（先改备库）并重启。"}) \
	X(ALERTS_CRASHED, HA_EVENT_KIND_SERVER, CRITICAL, \
	  "alerts are incomplete, because these monitoring tasks crashed a server and are stopped: %1", \
	  "告警不完整，以下监控任务导致服务器崩溃并已停止：%1", \
	  .title = {"alerting on %o has crashed, and is stopped", "%o 上的告警任务崩溃，已停止"}, \
	  .advice = {"Failover continues. Look in the server log, remove the cause, and run SELECT " \
				 "haops.retry_monitoring().", \
				 "故障切换不受影响。请查看服务器日志，排除原因后执行 SELECT haops.retry_monitoring()。"}) \
	X(UNPROTECTED, HA_EVENT_KIND_SERVER, WARNING, "since its recovery from a backup, the cluster still lacks: %1", \
	  "集群从备份恢复后仍缺少：%1") \
	X(PROTECTED, HA_EVENT_KIND_SERVER, INFO, "the recovered cluster lacks nothing that the lost cluster had", \
	  "恢复后的集群已具备原集群的全部保护措施") \
	X(LATE_ADDRESS, HA_EVENT_KIND_SERVER, WARNING, \
	  "the address $1 has appeared since this server's start, and only a restart makes it listen there", \
	  "地址 %1 在本服务器启动之后才出现，重启后才能在该地址上监听", .restarts = true) \
	X(LOST_WAL_KEPT, HA_EVENT_KIND_SERVER, INFO, "the WAL of discarded commits takes %1 in \"%2\"", \
	  "被丢弃提交的 WAL 占用 %1，位于 \"%2\"", .ended_by = HA_EV_LOST_WAL_REMOVED) \
	X(LOST_WAL_REMOVED, HA_EVENT_KIND_SERVER, INFO, "the WAL of discarded commits has been removed", \
	  "被丢弃提交的 WAL 已删除") \
	X(REJECTS_CLIENT, HA_EVENT_KIND_SERVER, WARNING, \
	  "pg_hba.conf rejects role \"%1\" from $2 in database \"%3\", whom the standby $4 would admit", \
	  "pg_hba.conf 拒绝了角色 \"%1\" 从 %2 登录数据库 \"%3\"，而备库 %4 会允许该登录", .ended_by = HA_EV_REJECTS_NONE) \
	X(REJECTS_NONE, HA_EVENT_KIND_SERVER, INFO, "this member no longer rejects clients whom a standby would admit", \
	  "本节点不再拒绝备库会允许的客户端") \
	X(RULES_NOT_APPLIED, HA_EVENT_KIND_SERVER, WARNING, "the cluster's login rules are not in force|: %1", \
	  "集群的登录规则未生效|：%1", .sent = true, .lasts = HA_UNTIL_ENDED, .ended_by = HA_EV_RULES_APPLIED, \
	  .title = {"%o could not apply the cluster's login rules", "%o 未能应用集群的登录规则"}, \
	  .advice = {"That node may admit or reject other clients than the rest of the cluster. Fix its file, or set " \
				 "the rules again with pg_haops config.", \
				 "该节点允许或拒绝的客户端可能与集群其他节点不同。请修复其文件，或用 pg_haops config 重新设置规则。"}) \
	X(RULES_APPLIED, HA_EVENT_KIND_SERVER, INFO, "the cluster's login rules are in force again", \
	  "集群的登录规则已重新生效", .sent = true, \
	  .title = {"%o has applied the cluster's login rules", "%o 已应用集群的登录规则"}, \
	  .advice = {"Nothing needs to be done.", "无需处理。"}) \
	X(PROCESS_KILLED, HA_EVENT_KIND_SERVER, WARNING, \
	  "the server was restarted, because signal #1 ended one of its processes|, which was running: %2", \
	  "一个进程被信号 %1 终止，服务器已重新启动|，该进程当时正在执行：%2", .sent = true, .local = true, \
	  .title = {"%o crashed, and has recovered", "%o 曾崩溃，现已恢复"}, \
	  .advice = \
		  {"All sessions were terminated. Signal 9 usually means that the machine ran out of memory; see dmesg. " \
		   "Signals 6 and 11 mean a fault in PostgreSQL or in an extension; see the server log.", \
		   "所有会话均已断开。信号 9 通常表示主机内存不足，请查看 dmesg；信号 6 和 11 表示 PostgreSQL " \
		   "或扩展存在缺陷，请查看服务器日志。"}) \
	X(NOT_SHUT_DOWN, HA_EVENT_KIND_SERVER, WARNING, "the server has started without having been shut down", \
	  "服务器未正常关闭，现已启动", .sent = true, .local = true, \
	  .title = {"%o crashed, and has recovered", "%o 曾崩溃，现已恢复"}, \
	  .advice = {"The server or its machine failed or was killed. See the server log for the cause.", \
				 "服务器或其主机发生故障或被终止。原因见服务器日志。"}) \
	X(STARTED_AGAIN, HA_EVENT_KIND_SERVER, INFO, "the server was shut down, and has started again", \
	  "服务器曾被关闭，现已重新启动", .sent = true, .local = true, .title = {"%o was restarted", "%o 已重启"}, \
	  .advice = {"All sessions were terminated. Nothing needs to be done if this was planned.", \
				 "所有会话均已断开。如果是计划内的重启，则无需处理。"}) \
	X(LOST_ROWS_SAVED, HA_EVENT_KIND_SERVER, WARNING, "the discarded rows are saved in \"%1\": %2", \
	  "被丢弃的行已保存到 %1：%2", \
	  .advice = {"The new leader never received these commits, but clients may have seen them succeed. Review the " \
				 "file on %o. To put its rows back, load it with psql on the leader, as a superuser.", \
				 "新主库没有收到这些提交，而客户端可能已收到提交成功的应答。请先检查 %o 上的文件；如需找回这些行，" \
				 "请以超级用户身份用 psql 在主库上执行该文件。"}) \
	X(LOST_NO_ROWS, HA_EVENT_KIND_SERVER, WARNING, "the discarded commits left no rows to save; see \"%1\"", \
	  "被丢弃的提交没有可保存的行，详见 %1") \
	X(LOST_ROWS_NOT_SAVED, HA_EVENT_KIND_SERVER, WARNING, "could not save the discarded rows: %1", \
	  "未能保存被丢弃的行：%1", \
	  .advice = {"The new leader never received these commits, but clients may have seen them succeed. Copy the " \
				 "saved WAL from %o to the backup server, and pass its path to pg_haops restore --aside.", \
				 "新主库没有收到这些提交，而客户端可能已收到提交成功的应答。请把 %o 上保留的 WAL 复制到备份服务器，" \
				 "再把其路径传给 pg_haops restore --aside。"}) \
	X(UPSTREAM_UNKNOWN, HA_EVENT_KIND_SERVER, WARNING, "pg_haops.upstream names $1, which is not a data node", \
	  "pg_haops.upstream 指定的 %1 不是数据节点") \
	X(UPSTREAM_FAILS, HA_EVENT_KIND_SERVER, WARNING, \
	  "streaming from the leader, because the upstream $1 cannot be reached, or does not stream from the leader", \
	  "上游 %1 无法连接，或其自身未直接从主库接收 WAL，因此改从主库接收") \
	X(CLONE_FROM_FAILED, HA_EVENT_KIND_SERVER, WARNING, "a member was copied, because pg_haops.clone_from failed: %1", \
	  "无法使用 pg_haops.clone_from，已改从成员复制：%1") \
	X(ASK_SYNC_AUTO, HA_EVENT_KIND_REQUEST, INFO, "synchronous mode set to auto (minimum #5)|, requested by %1", \
	  "将同步模式设为 auto（最少 %5）|，发起方：%1") \
	X(STATEMENTS_HANG, HA_EVENT_KIND_SERVER, CRITICAL, "every statement on this server hangs; alert rules cannot run", \
	  "该服务器上所有语句都卡住了，告警规则也无法评估", .ended_by = HA_EV_STATEMENTS_RUN, \
	  .title = {"every statement on %o hangs", "%o 上所有语句都卡住了"}, \
	  .advice = {"Take a stack trace of the process pg_haops probe. Then run pg_ctl restart -m immediate.", \
				 "请抓取 pg_haops probe 进程的调用栈，然后执行 pg_ctl restart -m immediate。"}) \
	X(STATEMENTS_RUN, HA_EVENT_KIND_SERVER, INFO, "statements run again", "语句已恢复执行", .sent = true, \
	  .title = {"statements on %o run again", "%o 上的语句已恢复执行"}, .advice = {"Nothing to do.", "无需处理。"}) \
	X(REPAIRED, HA_EVENT_KIND_SERVER, INFO, "the repair $2 of alert #1 is done|, by %3: %4", \
	  "告警 %1 的修复（%2）已完成|，操作者 %3：%4", .is_action = true, \
	  .title = {"an alert was repaired on %o", "%o 上有告警已被修复"}, \
	  .advice = {"The alert ends when its rule no longer finds the problem.", "规则不再发现该问题后，告警即恢复。"}) \
	X(REPAIR_FAILED, HA_EVENT_KIND_SERVER, WARNING, "the repair $2 of alert #1 has failed|, by %3: %4", \
	  "告警 %1 的修复（%2）失败|，操作者 %3：%4", .sent = true, \
	  .title = {"a repair has failed on %o", "%o 上的修复失败"}, \
	  .advice = {"Remove the cause of this error, and run pg_haops fix again.", \
				 "请排除该错误的原因，再次执行 pg_haops fix。"}) \
	X(SILENCED, HA_EVENT_KIND_SERVER, INFO, "alert #1 of rule $2 is silenced until %3|, by %4", \
	  "告警 %1（规则 %2）已静默至 %3|，操作者 %4", .is_action = true, \
	  .title = {"an alert was silenced", "有告警已被静默"}, \
	  .advice = {"It is sent again if it still fires then.", "届时若仍未恢复，将再次通知。"})

#endif
