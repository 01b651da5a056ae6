/*
 * blocks.c: see blocks.h.
 */
#include "status/pure/blocks.h"

typedef struct Block
{
	uint32_t mask;
	const char *code;
	const char *reason[HA_LANGUAGE_COUNT];
	const char *remedy[HA_LANGUAGE_COUNT];
} Block;

/* The first row whose bits are all set gives the remedy. A row of several bits has nothing else. */
static const Block table[] = {
	{HA_BLOCK_DISK_FULL,
	 "disk_full",
	 {"its disk is full", "磁盘已满"},
	 {"free or add disk space for its data directory and pg_wal; never delete WAL files manually",
	  "为数据目录和 pg_wal 释放或增加空间；切勿手工删除 WAL 文件"}},
	{HA_BLOCK_WENT_BACK,
	 "went_back",
	 {"its state file was reverted to an older version, so the other members ignore it",
	  "状态文件被回退到了旧版本，已被其他成员忽略"},
	 {"remove the member with pg_haops leave, and join it again", "用 pg_haops leave 移除该成员，再重新加入集群"}},
	{HA_BLOCK_OTHER_GENERATION,
	 "other_major",
	 {"it has another major version of PostgreSQL than the leader", "PostgreSQL 主版本与主库不同"},
	 {"run pg_haops upgrade --major on it with the programs of the leader's version, unless it is your way back",
	  "如果不需要保留该节点用于回退，请在该节点运行 pg_haops upgrade --major，并指定主库版本的程序目录"}},
	{HA_BLOCK_NO_RELOAD,
	 "no_reload",
	 {"its postmaster does not process configuration reloads", "postmaster 没有处理配置重载"},
	 {"check the postmaster with ps; if it hangs, kill it and start the server",
	  "用 ps 查看 postmaster 的状态；如果已卡住，请终止它并启动服务器"}},
	{HA_BLOCK_NOT_IN_CHARGE,
	 "not_in_charge",
	 {"settings overridden", "参数被覆盖"},
	 {"move the lines of pg_haops to the end of its postgresql.conf (the last one includes server.conf from the "
	  "state directory), remove synchronous_standby_names from postgresql.auto.conf, and reload",
	  "把 pg_haops 的配置行放在 postgresql.conf 末尾（最后一行包含状态目录的 server.conf），从 "
	  "postgresql.auto.conf 删除 synchronous_standby_names，然后重载配置"}},
	{HA_BLOCK_BLANK_TABLESPACE,
	 "volume_lost",
	 {"the volume of a tablespace is empty or outdated", "表空间所在的卷为空或过旧"},
	 {"mount the volume; if it is permanently lost or was replaced, stop that server and run pg_haops rejoin "
	  "--clone on it; the server log explains how to accept a volume as it is",
	  "挂载该卷；如果卷已永久丢失，或日志显示卷被更换，请停止其服务器，并在该节点运行 pg_haops rejoin "
	  "--clone；日志也说明了如何接受现有的卷"}},
	{HA_BLOCK_WAL_REMOVED,
	 "wal_removed",
	 {"the leader no longer has the WAL that it needs", "主库已没有它需要的 WAL"},
	 {"stop that server and run pg_haops rejoin --clone on it; if it was cloned just now, first raise "
	  "max_slot_wal_keep_size on the leader",
	  "停止该节点的服务器，并运行 pg_haops rejoin --clone；如果该节点刚克隆过，请先调大主库的 "
	  "max_slot_wal_keep_size"}},
	{HA_BLOCK_NEEDS_CLONE,
	 "needs_clone",
	 {"its data directory cannot be rewound", "数据目录无法回退"},
	 {"stop that server and run pg_haops rejoin --clone on it",
	  "停止其服务器，并在该节点运行 pg_haops rejoin --clone"}},
	{HA_BLOCK_BEING_COPIED | HA_BLOCK_REJOIN_FAILED,
	 NULL,
	 {NULL},
	 {"the member retries automatically; run pg_haops doctor on it to see the cause; if it keeps failing, stop "
	  "that server and run pg_haops rejoin --clone on it",
	  "该节点会自动重试，在该节点运行 pg_haops doctor 可查看原因；如果一直失败，请停止其服务器，并运行 pg_haops "
	  "rejoin --clone"}},
	{HA_BLOCK_BEING_COPIED,
	 "copying",
	 {"being copied", "正在复制数据"},
	 {"wait; the member's log shows the progress", "请等待；进度见其日志"}},
	{HA_BLOCK_DATA_OLDER | HA_BLOCK_NO_WAL,
	 NULL,
	 {NULL},
	 {"if the cluster has a leader, stop that server and run pg_haops rejoin --clone on it; if not, run pg_haops "
	  "failover --force on the member with the most WAL",
	  "有主库时，停止其服务器，并在该节点运行 pg_haops rejoin --clone；没有主库时，在 WAL "
	  "最多的成员上运行 pg_haops failover --force"}},
	{HA_BLOCK_DATA_OLDER,
	 "data_older",
	 {"its data was reverted to an older state, or is left from a failed copy",
	  "数据被回退到了较旧的状态，或是复制失败后的残留"},
	 {"it catches up once another member is the leader; if no leader is elected, run pg_haops failover --force on "
	  "the member with the most WAL",
	  "其他成员成为主库后，该节点会自动追上；如果选不出主库，请在 WAL 最多的成员上运行 pg_haops failover --force"}},
	{HA_BLOCK_MISCONFIGURED,
	 "misconfigured",
	 {"it is not configured to take over", "配置不满足接管条件"},
	 {"fix the member's configuration, then reload it, or restart if the setting requires that",
	  "在该节点修复配置并重载；需要重启的参数请重启生效"}},
	{HA_BLOCK_NOT_LISTENING,
	 "not_listening",
	 {"its server does not listen at the member's address", "服务器没有在该成员的地址上监听"},
	 {"bring up that address, for example by starting the VPN, and the server restarts itself; if the address has "
	  "changed, run pg_haops address",
	  "启用该地址（例如启动 VPN），服务器会自动重启；如果地址已变更，请运行 pg_haops address"}},
	{HA_BLOCK_LOGINS_FAIL,
	 "logins_fail",
	 {"logins fail with a server error", "登录因服务器错误而失败"},
	 {"see its server log for the error; if shared memory is missing, set RemoveIPC=no in logind.conf and restart "
	  "PostgreSQL",
	  "错误见其日志；如果缺少共享内存，请在 logind.conf 中设置 RemoveIPC=no 并重启 PostgreSQL"}},
	{HA_BLOCK_STATEMENTS_HANG,
	 "statements_hang",
	 {"every statement hangs", "所有语句都卡住了"},
	 {"take a stack trace of its process \"pg_haops probe\", which shows the extension or the disk that holds it; then "
	  "restart PostgreSQL with pg_ctl restart -m immediate",
	  "抓取其 \"pg_haops probe\" 进程的调用栈，找出卡住它的扩展或磁盘；然后用 pg_ctl restart -m immediate 重启 "
	  "PostgreSQL"}},
	{HA_BLOCK_LOGINS_HANG,
	 "logins_hang",
	 {"new logins hang", "新的登录被卡住"},
	 {"use ps to find its processes in \"authentication\" or \"startup\"; terminate the transaction that has "
	  "locked a system catalog, or check the LDAP, RADIUS or DNS server that pg_hba.conf relies on",
	  "用 ps 查看处于 \"authentication\" 或 \"startup\" 状态的进程；结束锁住系统表的事务，或检查 pg_hba.conf "
	  "依赖的 LDAP、RADIUS 或 DNS 服务器"}},
	{HA_BLOCK_LOGINS_REJECTED,
	 "logins_rejected",
	 {"its pg_hba.conf rejects all clients", "pg_hba.conf 拒绝了所有客户端"},
	 {"see its server log for the rejected clients; fix its pg_hba.conf, and reload",
	  "被拒绝的客户端见其日志；请修复 pg_hba.conf 并重载配置"}},
	{HA_BLOCK_NO_FOLLOWERS,
	 "no_followers",
	 {"its pg_hba.conf does not allow standbys to reconnect", "pg_hba.conf 不允许备库重新连接"},
	 {"copy the lines of pg_haops from another member's pg_hba.conf, and reload",
	  "从其他成员的 pg_hba.conf 复制 pg_haops 的规则，然后重载配置"}},
	{HA_BLOCK_PAUSED_REPLAY,
	 "paused_replay",
	 {"replay paused", "回放已暂停"},
	 {"run SELECT pg_wal_replay_resume() on that server", "在该节点执行 SELECT pg_wal_replay_resume()"}},
	{HA_BLOCK_APPLY_DELAY,
	 "apply_delay",
	 {"recovery_min_apply_delay", "设置了 recovery_min_apply_delay"},
	 {"if the delay is intended, run pg_haops priority NAME 0; otherwise set recovery_min_apply_delay = 0 on that "
	  "server",
	  "如果是有意延迟，请运行 pg_haops priority NAME 0；否则在该节点设置 recovery_min_apply_delay = 0"}},
	{HA_BLOCK_REPLAY_STANDS,
	 "replay_stands",
	 {"its WAL replay makes no progress", "回放停滞"},
	 {"check its disks, its server log, and its startup process in pg_stat_activity; a large WAL record can take "
	  "long to replay",
	  "检查其磁盘、日志，以及 pg_stat_activity 中的 startup 进程；回放大的记录需要时间"}},
	{HA_BLOCK_SLOTS_FULL,
	 "slots_full",
	 {"all its replication slots are in use, and a member needs one", "复制槽已用完，无法为其他成员创建复制槽"},
	 {"drop one of its slots with pg_drop_replication_slot(), or raise max_replication_slots",
	  "用 pg_drop_replication_slot() 删除一个复制槽，或调大 max_replication_slots"}},
	{HA_BLOCK_LACKS_SLOT,
	 "lacks_slot",
	 {"it has no copy of one of the leader's replication slots", "缺少主库上的某个复制槽"},
	 {"find the slot in haops_brief.replication_slots, then let its consumer catch up or drop it; the copy needs a "
	  "free slot in max_replication_slots, and room for its WAL within this member's max_slot_wal_keep_size, which by "
	  "default follows its disk",
	  "在 haops_brief.replication_slots 中找到该槽：让其消费者追上，或删除该槽；槽的副本需要 max_replication_slots "
	  "有空位，且其 WAL 不超过本成员的 max_slot_wal_keep_size（默认随磁盘空间调整）"}},
	{HA_BLOCK_HELD_UP,
	 "held_up",
	 {"a query blocks its WAL replay, so it receives no WAL", "查询阻塞了回放，因此收不到 WAL"},
	 {"replay continues when the query ends; check haops.long_transactions and max_standby_archive_delay on that "
	  "server",
	  "查询结束后会继续：查看该节点的 haops.long_transactions 和 max_standby_archive_delay"}},
	{HA_BLOCK_NO_WAL,
	 "no_wal",
	 {"it receives no WAL", "收不到 WAL"},
	 {"see its server log for the cause; if that reports an invalid WAL record, stop that server and run pg_haops "
	  "rejoin --clone on it",
	  "原因见其日志；如果主库的 WAL 记录无效，请停止其服务器，并在该节点运行 pg_haops rejoin --clone"}},
	{HA_BLOCK_CLOSED,
	 "closed",
	 {"hot_standby is off, so logins cannot be tested", "hot_standby 已关闭，无法测试登录"},
	 {"turn on hot_standby on that server, and restart it", "在该节点设置 hot_standby = on 并重启"}},
	{HA_BLOCK_LEFT_EARLY,
	 "left_early",
	 {"it may lack the last leader's final commits", "可能缺少上一任主库最后的提交"},
	 {"start the last leader", "启动上一任主库"}},
	{HA_BLOCK_INCONSISTENT, "inconsistent", {"not consistent", "尚未达到一致状态"}, {NULL}},
	{HA_BLOCK_REJOIN_FAILED, "rejoin_failed", {"its last rejoin failed", "上次重新加入失败"}, {NULL}},
	{HA_BLOCK_RECOVERING, "recovering", {"still recovering", "仍在恢复中"}, {NULL}},
	{0, NULL, {NULL}, {NULL}},
};

static const Block *
find(uint32_t bit)
{
	const Block *block = table;

	while (block->mask != 0 && (bit >= HA_BLOCK_BITS || block->mask != UINT32_C(1) << bit))
		block++;
	return block;
}

uint32_t
ha_blocks_shown(uint32_t blocks)
{
	uint32_t shown = 0;

	for (const Block *block = table; block->mask != 0; block++)
		shown |= blocks & block->mask;
	if (blocks & HA_BLOCK_NO_RELOAD)
		shown &= ~(uint32_t) HA_BLOCK_NOT_IN_CHARGE;
	if (blocks & (HA_BLOCK_HELD_UP | HA_BLOCK_OTHER_GENERATION))
		shown &= ~(uint32_t) HA_BLOCK_NO_WAL;
	return shown;
}

uint32_t
ha_blocks_first(uint32_t blocks)
{
	uint32_t bit = 0;

	while (bit < HA_BLOCK_BITS && (blocks >> bit & 1) == 0)
		bit++;
	return bit;
}

const char *
ha_block_text(uint32_t bit, HaLanguage language)
{
	return find(bit)->reason[language];
}

const char *
ha_block_code(uint32_t bit)
{
	return find(bit)->code;
}

const char *
ha_blocks_remedy(uint32_t blocks, HaLanguage language)
{
	const Block *block = table;

	while ((blocks & block->mask) != block->mask)
		block++;
	return block->remedy[language];
}
