/*
 * problem_list.h: the problems that ha_diagnose() can find.
 *
 * A row has the code, its name in SQL and JSON, the usual severity, and the reason and the remedy in English and
 * Chinese. %1 to %8 are arguments. A remedy has one line for each alternative.
 */
#ifndef HA_STATUS_PURE_PROBLEM_LIST_H
#define HA_STATUS_PURE_PROBLEM_LIST_H

#define HA_PROBLEM_DISMISS "if you no longer want it, remove its line from pg_haops.missing in each data directory"
#define HA_PROBLEM_DISMISS_ZH "如果不再需要，请从每个数据目录的 pg_haops.missing 中删除对应的行"

#define HA_PROBLEM_LIST(X) \
	X(READY, "ready", INFO, "%1; %2 would take over", "%1，将由 %2 接管", "", "") \
	X(UNWELL, "unwell", CRITICAL, "%1; %2 would take over, but not all members are healthy", \
	  "%1，将由 %2 接管；但有成员状态异常", "", "") \
	X(NOT_READY, "not_ready", CRITICAL, "%1", "%1", "%2", "%2") \
	X(NO_LEADER, "no_leader", CRITICAL, "no leader answers", "没有主库应答", "", "") \
	X(LEADER_UNKNOWN, "leader_unknown", CRITICAL, "members cannot communicate; the other members may have a leader", \
	  "成员之间无法通信；其他成员可能已有主库", "", "") \
	X(MEMBER_STATE, "member_state", WARNING, "the state of %1 is \"%2\"%3", "%1 的状态为“%2”%3", "%4", "%4") \
	X(MEMBER_BLOCKED, "member_blocked", CRITICAL, "%1 cannot become the leader: %2%3%4", "%1 不能成为主库：%2%3%4", \
	  "%5", "%5") \
	X(TWO_MEMBERS, "two_members", WARNING, "if either of the two members fails, writes stop", \
	  "两个成员中任何一个故障，写入都会中断", \
	  "if you cannot add a witness, choose manual failover: pg_haops vote STANDBY off", \
	  "如果无法添加见证节点，可改用手动切换：pg_haops vote STANDBY off") \
	X(NEVER_SYNCHRONOUS, "never_synchronous", WARNING, \
	  "standbys with the tag never-synchronous do not count as synchronous standbys", \
	  "标记为 never-synchronous 的备库不计入同步备库", \
	  "remove the tag with pg_haops tag NAME none, or turn synchronous mode off with " \
	  "pg_haops sync 0", \
	  "用 pg_haops tag NAME none 移除标签，或用 pg_haops sync 0 关闭同步模式") \
	X(DISCONNECTED, "disconnected", WARNING, "%1 and %2 cannot reach each other", "%1 与 %2 无法互相连接", \
	  "open the peer ports between %1 and %2", "开放 %1 与 %2 之间的成员通信端口") \
	X(DELAYED_HOLDER, "delayed_holder", CRITICAL, "%1 holds commits that %2 lacks, but cannot be elected", \
	  "%1 持有 %2 缺少的提交，但不能当选", "to keep these commits, set recovery_min_apply_delay = 0 on %1 and reload", \
	  "要保留这些提交，请在 %1 上设置 recovery_min_apply_delay = 0 并重载配置") \
	X(BLOCKED_HOLDER, "blocked_holder", CRITICAL, "%1 holds commits that %2 lacks, but cannot be elected", \
	  "%1 持有 %2 缺少的提交，但不能当选", \
	  "to keep these commits, fix what blocks %1, or wait until its recovery has finished", \
	  "要保留这些提交，请排除 %1 受阻的原因，或等待其完成恢复") \
	X(OPENING, "opening", CRITICAL, "the leader does not accept writes yet", "主库尚未接受写入", \
	  "try again in a moment", "请稍后再试") \
	X(PRIORITY_ZERO, "priority_zero", CRITICAL, \
	  "%1 does not accept writes: its priority is 0, and no other member can take over", \
	  "%1 不接受写入：其优先级为 0，且没有其他成员可以接管", \
	  "repair the other members, or allow %1 to be the leader: run SELECT haops.set_priority('%1', 100) on it", \
	  "修复其他成员，或允许 %1 担任主库：在该节点执行 SELECT haops.set_priority('%1', 100)") \
	X(STANDBY_WITHOUT_WAL, "standby_without_wal", CRITICAL, \
	  "%1 does not accept writes: it waits for synchronous standbys, and %2 receives no WAL from it", \
	  "%1 不接受写入：正在等待同步备库，而 %2 收不到 WAL", \
	  "run pg_haops doctor to find the cause; if it is on %1, and the other members are a majority, stop %1", \
	  "用 pg_haops doctor 查看原因；如果问题在 %1，且其他成员构成多数派，请停止其服务器") \
	X(LACKS_STANDBYS, "lacks_standbys", CRITICAL, "%1 does not accept writes: it waits for synchronous standbys", \
	  "%1 不接受写入：正在等待同步备库", \
	  "start or add a standby, or allow commits without one: run SELECT haops.set_sync(%2, 0) on %1", \
	  "启动或添加备库，或允许在没有备库时提交：在 %1 上执行 SELECT haops.set_sync(%2, 0)") \
	X(LAG_LIMIT, "lag_limit", CRITICAL, \
	  "%1 does not accept writes: every standby is further behind than " \
	  "pg_haops.async_lag_limit allows", \
	  "%1 不接受写入：所有备库的延迟都超过 pg_haops.async_lag_limit", \
	  "start a standby and let it catch up, or raise that limit on %1 and reload", \
	  "启动备库并等待其追上主库，或在 %1 上调大该限制并重载配置") \
	X(SYNC_CHANGE_WAITS, "sync_change_waits", CRITICAL, \
	  "commits on %1 still wait for standbys: changing the synchronous mode requires a majority of the members", \
	  "%1 上的提交仍在等待备库：只有多数派才能更改同步规则", "start the other members", "启动其他成员") \
	X(OTHER_KEY, "other_key", CRITICAL, \
	  "the other members have a different key; they may be running normally without this " \
	  "member", \
	  "其他成员使用不同的密钥，可能已在没有本节点的情况下正常运行", \
	  "run pg_haops status on another member; if this member was removed, stop it and run pg_haops uninstall", \
	  "在其他成员上运行 pg_haops status；如果本节点已被移除，请停止本节点并运行 pg_haops uninstall") \
	X(FAILOVER_BLOCKED, "failover_blocked", CRITICAL, \
	  "no automatic failover: it would lose commits from before a clean shutdown, or more than " \
	  "pg_haops.max_failover_loss allows", \
	  "无法自动切换：会丢失正常停机前的提交，或丢失的数据超过 pg_haops.max_failover_loss", \
	  "start the last leader %1; then no commit is lost\n" \
	  "if %1 is permanently lost, run pg_haops failover --force on %2, which loses at least %3 of WAL", \
	  "启动上一任主库 %1，不会丢失数据\n" \
	  "如果 %1 无法恢复，请在 %2 上运行 pg_haops failover --force，至少丢失 %3 的 WAL") \
	X(FAILOVER_IN_DOUBT, "failover_blocked", CRITICAL, \
	  "no automatic failover: the other members were stopped before %1, and may lack its last commits", \
	  "无法自动切换：其他成员先于 %1 停止，可能缺少它最后的提交", \
	  "start the last leader %1; then no commit is lost\n" \
	  "if %1 is permanently lost, run pg_haops failover --force on %2, which may lose commits", \
	  "启动上一任主库 %1，不会丢失数据\n" \
	  "如果 %1 无法恢复，请在 %2 上运行 pg_haops failover --force，可能丢失部分提交") \
	X(FENCED, "fenced", CRITICAL, "%1 does not accept writes: it cannot reach a majority of the voters", \
	  "%1 不接受写入：应答的成员不足多数", \
	  "start the other members; if they are permanently lost, run pg_haops failover --force", \
	  "启动其他成员；如果它们无法恢复，运行 pg_haops failover --force") \
	X(LEADER_UNREACHABLE, "leader_unreachable", CRITICAL, \
	  "the leader %1 cannot be reached at %2; only its outgoing connections work", \
	  "%1 是主库，但无法通过 %2 访问：只有它主动建立的连接可用", \
	  "check the network and firewall; if the leader's address has changed, stop that server and run pg_haops " \
	  "address on it\n" \
	  "%3", \
	  "检查网络和防火墙；如果主库的地址已变更，请停止其服务器，并在该节点运行 pg_haops address\n" \
	  "%3") \
	X(PAUSED_WITHOUT_LEADER, "paused_without_leader", CRITICAL, \
	  "there is no leader: %1 was the leader when automatic failover was paused%2", \
	  "没有主库：暂停自动切换时的主库是 %1%2", \
	  "%1 becomes the leader again as soon as it can; if it is lost, make sure that it is stopped, and run " \
	  "pg_haops failover --force on another member", \
	  "%1 恢复后会继续担任主库；如果它无法恢复，请确认它已停止，再在其他成员上运行 pg_haops failover " \
	  "--force") \
	X(LEADER_DOWN, "leader_down", CRITICAL, "the last leader %1 does not answer%2", "上一任主库 %1 没有应答%2", \
	  "start %1; if it is permanently lost and no leader is elected, run pg_haops failover --force\n" \
	  "if the other members are running, run pg_haops doctor first: this member may be cut off, or removed", \
	  "启动 %1；如果 %1 无法恢复且选不出主库，请运行 pg_haops failover --force\n" \
	  "如果其他成员正在运行，请先运行 pg_haops doctor：本节点可能网络中断，或已被移除") \
	X(NOT_ELECTED, "not_elected", CRITICAL, "the last leader %1 answers, but %2", "上一任主库 %1 有应答，但%2", \
	  "if the other members are running, run pg_haops doctor: this member may have been removed while it was " \
	  "down\n" \
	  "otherwise start the other members; if no leader is elected, run pg_haops failover --force on the member " \
	  "with the most WAL", \
	  "如果其他成员正在运行，请运行 pg_haops doctor：本节点可能在离线期间已被移除\n" \
	  "否则请启动其他成员；如果仍选不出主库，在 WAL 最多的成员上运行 pg_haops failover --force") \
	X(INCOMPATIBLE, "incompatible", CRITICAL, "%1 runs a version of pg_haops with an incompatible peer protocol", \
	  "%1 运行的 pg_haops 版本使用不兼容的通信协议", \
	  "stop all members with pg_ctl or systemctl, the leader last, and start one version; see docs/upgrade.md", \
	  "用 pg_ctl 或 systemctl 停止所有成员（主库最后），再以同一版本启动；见 docs/zh-CN/upgrade.md") \
	X(OUTDATED, "outdated", WARNING, "the extension is outdated in %1 database%2", "%1 个数据库中的扩展版本过旧", \
	  "run pg_haops upgrade", "运行 pg_haops upgrade") \
	X(SETTING_RAISED, "setting_raised", WARNING, \
	  "%1 runs with a higher %2 than is configured, because replaying its WAL requires the higher value", \
	  "%1 的 %2 高于配置值，因为回放其 WAL 需要更高的值", "run pg_haops restart --rolling --pending", \
	  "运行 pg_haops restart --rolling --pending") \
	X(TWO_KEYS, "two_keys", WARNING, "a key rotation has not finished: the old key is still valid", \
	  "密钥更换尚未完成：旧密钥仍然有效", "run pg_haops rotate-key", "运行 pg_haops rotate-key") \
	X(MANUAL, "manual", INFO, "only the leader votes; if it fails, run pg_haops failover --force on %1", \
	  "只有主库参与投票；如果它故障，请在 %1 上运行 pg_haops failover --force", "", "") \
	X(MANUAL_LEADER_DOWN, "manual_leader_down", CRITICAL, \
	  "the last leader %1 does not answer, and failover is manual", "上一任主库 %1 没有应答，且故障切换需手动执行", \
	  "start %1; if only its network is down, it still accepts writes\n" \
	  "or make sure that it is stopped and stays stopped, and run pg_haops failover --force on a standby", \
	  "启动 %1；如果只是网络中断，它仍在接受写入\n" \
	  "或确认它已停止且不会自行启动，再在备库上运行 pg_haops failover --force") \
	X(VOTERS_UNREACHABLE, "voters_unreachable", CRITICAL, \
	  "no voter answers; if only the network is down, their leader still accepts writes", \
	  "没有投票成员应答；如果只是网络中断，主库仍在接受写入", \
	  "check the network; if their site is lost, make sure that they stay stopped, and run pg_haops failover --force", \
	  "检查网络；如果其站点已损毁，请确认它们不会启动，再运行 pg_haops failover --force") \
	X(STANDBY_WITHOUT_VOTE, "standby_without_vote", WARNING, "%1 cannot be elected, because it has no vote", \
	  "%1 没有投票权，不能当选", "run pg_haops vote %1 on", "运行 pg_haops vote %1 on") \
	X(ETCD_UNUSABLE, "etcd_unusable", CRITICAL, "%1 cannot use etcd%2%3", "%1 无法使用 etcd%2%3", \
	  "restore the access to etcd soon: automatic failover requires it", "请尽快修复：没有 etcd 时无法自动切换") \
	X(ETCD_FILLING, "etcd_filling", WARNING, "etcd: %1", "etcd：%1", "set --auto-compaction-retention in etcd", \
	  "请为 etcd 设置 --auto-compaction-retention") \
	X(OTHER_SERVER, "other_server", CRITICAL, \
	  "a server that is not a member, such as a restored backup, runs at the address of %1; it may be a second " \
	  "primary", \
	  "%1 的地址上运行着一个不属于集群的服务器（例如还原的备份），它可能成为第二个主库", \
	  "save the data that clients wrote to that server, stop it, run pg_haops leave --member %1, then run " \
	  "pg_haops join --replace on that machine", \
	  "保存客户端写入其中的数据并停止它，运行 pg_haops leave --member %1，再在该节点运行 pg_haops join --replace") \
	X(NO_LOGINS, "no_logins", CRITICAL, "no client can log in to the leader %1; this does not trigger a failover", \
	  "客户端无法登录主库 %1，且这不会触发故障切换", "fix the cause; if only %1 is affected, run pg_haops switchover", \
	  "请排除原因；如果问题只在 %1，可运行 pg_haops switchover") \
	X(UPGRADE_UNDER_WAY, "paused_without_leader", CRITICAL, "there is no leader: %1 has stopped for a major upgrade", \
	  "没有主库：%1 已因主版本升级而停止", \
	  "wait for pg_haops upgrade --major on %1; if that command was interrupted, run it again\n" \
	  "if %1 is lost, make sure that it is stopped, and run pg_haops failover --force on a standby", \
	  "请等待 %1 上的 pg_haops upgrade --major 结束；如果该命令被中断，请重新运行\n" \
	  "如果 %1 无法恢复，请确认它已停止，再在备库上运行 pg_haops failover --force") \
	X(UPGRADED_LEADER_DOWN, "leader_down", CRITICAL, \
	  "the last leader %1 does not answer, and no standby that answers has been upgraded", \
	  "上一任主库 %1 没有应答，且有应答的备库都尚未升级", \
	  "start %1\n" \
	  "if it is lost, run pg_haops upgrade --go-back on a standby, which loses all writes since the upgrade", \
	  "启动 %1\n" \
	  "如果它无法恢复，请在备库上运行 pg_haops upgrade --go-back，升级之后的所有写入都会丢失") \
	X(MISSING_CHANNEL, "missing_since_recovery", WARNING, \
	  "the alert channel %1 was lost in the recovery, so it gets no alerts", \
	  "告警通道 %1 在恢复时丢失，收不到任何告警", "add it again with pg_haops channel add %1\n" HA_PROBLEM_DISMISS, \
	  "用 pg_haops channel add %1 重新添加\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_CHANNELS, "missing_since_recovery", WARNING, \
	  "backups contain no alert channels, so the recovered cluster sends no alerts", \
	  "备份中不含告警通道，恢复后的集群不会发送任何告警", "add them with pg_haops channel add\n" HA_PROBLEM_DISMISS, \
	  "用 pg_haops channel add 添加告警通道\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_BACKUP_SERVER, "missing_since_recovery", WARNING, \
	  "no backup server has connected since the recovery, so new commits are not backed up", \
	  "恢复之后还没有备份服务器连接，新的提交没有备份", \
	  "start it with a new key from pg_haops backup-key, and with --through\n" HA_PROBLEM_DISMISS, \
	  "用 pg_haops backup-key 生成的新密钥和 --through 启动备份服务器\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_ETCD, "missing_since_recovery", WARNING, \
	  "the lost cluster used etcd as its arbiter, and the recovered one does not", \
	  "原集群使用 etcd 作为仲裁者，恢复后的集群尚未使用", "run pg_haops consensus etcd\n" HA_PROBLEM_DISMISS, \
	  "运行 pg_haops consensus etcd\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_AT_LEAST, "missing_since_recovery", WARNING, \
	  "the lost cluster had a minimum of %1 for synchronous standbys, and the recovered one has none", \
	  "原集群要求至少 %1 个同步备库，恢复后的集群尚无此要求", \
	  "when the standbys have joined, run pg_haops sync %2 --at-least %1\n" HA_PROBLEM_DISMISS, \
	  "备库加入后运行 pg_haops sync %2 --at-least %1\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_FILE, "missing_since_recovery", WARNING, \
	  "the settings of the file %1 are in no backup, and are missing since the recovery", \
	  "文件 %1 中的设置不在备份中，恢复之后一直缺失", \
	  "create the file again on each data node, include it in postgresql.conf, and reload\n" HA_PROBLEM_DISMISS, \
	  "在每个数据节点上重建该文件，在 postgresql.conf 中包含它，然后重载配置\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_SETTING, "missing_since_recovery", WARNING, "%1 may hold a secret, so the recovery has not set it", \
	  "%1 可能含有机密，因此恢复时没有设置", "set it again with pg_haops config set\n" HA_PROBLEM_DISMISS, \
	  "用 pg_haops config set 重新设置\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_RULES_PASSWORD, "missing_since_recovery", WARNING, \
	  "the LDAP and RADIUS rules of pg_hba.conf lack their passwords since the recovery, and reject all logins", \
	  "pg_hba.conf 中的 LDAP 和 RADIUS 规则缺少密码，恢复之后一直拒绝登录", \
	  "run pg_haops config hba edit, remove \"reject #\" there, and enter the passwords\n" HA_PROBLEM_DISMISS, \
	  "运行 pg_haops config hba edit，删除这些规则中的 \"reject #\"，并填写密码\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_SUBSCRIPTIONS, "missing_since_recovery", WARNING, \
	  "subscriptions are off since the recovery, because their publishers do not send the lost changes again", \
	  "恢复之后订阅一直关闭，因为发布端不会重发已丢失的变更", \
	  "create them again with empty tables; then run ALTER SYSTEM RESET max_logical_replication_workers (or " \
	  "pglogical.extra_connection_options) on each node, and restart\n" HA_PROBLEM_DISMISS, \
	  "清空相应的表并重建订阅，然后在每个节点上执行 ALTER SYSTEM RESET max_logical_replication_workers（或 " \
	  "pglogical.extra_connection_options）并重启\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_ARCHIVING, "missing_since_recovery", WARNING, \
	  "the lost cluster archived its WAL, and the recovered one does not", "原集群归档 WAL，恢复后的集群尚未归档", \
	  "let archive_command write to an archive without the new timeline; then run ALTER SYSTEM RESET archive_mode " \
	  "on each node, and restart\n" HA_PROBLEM_DISMISS, \
	  "让 archive_command 写入不含新时间线的归档，然后在每个节点上执行 ALTER SYSTEM RESET archive_mode " \
	  "并重启\n" HA_PROBLEM_DISMISS_ZH) \
	X(MISSING_MORE, "missing_since_recovery", WARNING, "more is missing since the recovery: %1 further items", \
	  "恢复之后还缺少另外 %1 项", "read pg_haops.missing in the data directory", \
	  "请查看数据目录中的 pg_haops.missing") \
	X(CUT_OFF, "cut_off", CRITICAL, "%1 cannot reach the leader %2, which other voters still hear", \
	  "%1 无法连接主库 %2，但其他投票成员仍能收到它的心跳", \
	  "check the network and the firewall between %1 and %2; pg_haops status on another member shows the cluster", \
	  "检查 %1 与 %2 之间的网络和防火墙；在其他成员上运行 pg_haops status 可查看集群状态") \
	X(WAL_ARRIVES, "wal_arrives", CRITICAL, \
	  "%1 is still receiving the last WAL of %2, and can take over when it has all of it", \
	  "%1 仍在接收 %2 最后的 WAL，接收完毕后即可接管", "wait, and do not kill the server of %2 meanwhile", \
	  "请等待，在此期间不要强制终止 %2 的服务器") \
	X(REJECTS_CLIENT, "rejects_client", WARNING, "%1: %2", "%1：%2", \
	  "run pg_haops config diff, and set the same rules on all nodes with pg_haops config hba set", \
	  "运行 pg_haops config diff 查看差异，并用 pg_haops config hba set 统一所有节点的规则") \
	X(RULES_NOT_APPLIED, "rules_not_applied", WARNING, "%1: %2", "%1：%2", \
	  "fix that file on %1, or set the rules again; until then, %1 may admit other clients than the other nodes", \
	  "请在 %1 上修复该文件，或重新设置规则；在此之前，%1 允许的客户端可能与其他节点不同") \
	X(LOST_WAL_KEPT, "lost_wal_kept", WARNING, "%1: %2", "%1：%2", \
	  "when you no longer need these commits, remove the folders in that directory on %1", \
	  "不再需要这些提交时，请在 %1 上删除该目录下的子目录")

#endif
