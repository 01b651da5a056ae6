/*
 * translation_command.c: the Chinese for the program's errors in reaching a cluster, and for failover drills.
 *
 * A %s at the start or the end of a format also matches the neighboring parts of a longer text. Such an argument
 * therefore keeps its place in the Chinese.
 */
#include "status/pure/translation.h"

#include <inttypes.h>

const HaTranslation ha_translations_command[] = {
	/* A command reports these errors when it cannot find the cluster or read its key. */
	{"option --%s: \"%.80s\" %s", "选项 --%1：\"%2\" %3"},
	{"--data and --through cannot be used together", "--data 和 --through 不能同时使用"},
	{"--through requires --key", "使用 --through 时必须同时指定 --key"},
	{"no data directory specified, and pg_lsclusters shows no server: specify --data",
	 "未指定数据目录，pg_lsclusters 也未列出任何实例：请指定 --data"},
	{"this machine has several servers: %s", "本机有多个实例：%1"},
	{"specify the data directory with --data", "请用 --data 指定数据目录"},
	{"could not find directory \"%s\"", "找不到目录 \"%1\""},
	{"the path of the witness's key file is too long", "见证节点密钥文件的路径过长"},
	{"\"%s\" and \"%s\" have different owners", "\"%1\" 和 \"%2\" 的属主不同"},
	{"could not switch from root to user \"%s\": %s", "无法从 root 切换到用户 \"%1\"：%2"},

	/* These are findings and remedies of status and doctor. */
	{"%s%s runs version %s", "%1%2 的版本为 %3"},
	{"install the newest version on all machines, then run pg_haops upgrade",
	 "请在所有机器上安装最新版本，然后执行 pg_haops upgrade"},
	{"%s lacks the line %s", "%1 缺少配置行 %2"},
	{"%s has %s, but %s does not", "%1 有配置行 %2，而 %3 没有"},
	{"%s has %s where %s has %s", "%1 的配置为 %2，而 %3 的配置为 %4"},
	{"%s accepts members from \"%s\", but %s accepts them from \"%s\"",
	 "%1 允许成员从 \"%2\" 连接，而 %3 允许成员从 \"%4\" 连接"},
	{"%s has no certificate issued by %s, unlike %s: clients that verify certificates will refuse to connect",
	 "%1 没有 %2 签发的证书，而 %3 有：校验证书的客户端将拒绝连接"},
	{"could not open a replication connection from this machine to %s: %s", "无法从本机建立到 %1 的复制连接：%2"},
	{"put the rules of pg_haops at the top of that member's pg_hba.conf, as on the other members, and reload",
	 "请参照其他成员，将 pg_haops 的规则放在该成员 pg_hba.conf 的最前面，然后重载配置"},
	{"the disk of %s is full", "%1 所在的磁盘已满"},
	{"free space there and start the server, instead of forcing a failover; see \"A full WAL disk\" in "
	 "docs/runbooks.md",
	 "请释放该磁盘的空间并启动服务器，不要强制切换；参见 docs/zh-CN/runbooks.md 的“WAL 磁盘写满”"},
	{"unlogged tables and sequences are reset by a crash and by every change of leader (failover, switchover, "
	 "rolling restart), but survive a clean restart if the leader stays the same",
	 "UNLOGGED 表和序列在崩溃后以及每次主库变更（故障切换、计划切换、滚动重启）后都会被重置，"
	 "正常重启且主库不变时则会保留"},

	/* A failover drill stores these reasons when it does not pass. */
	{"the drill has not finished", "演练尚未完成"},
	{"no other member took over", "没有其他成员接管"},
	{"no other member took over: %s is still the leader", "没有其他成员接管：%1 仍是主库"},
	{"%s took over, but not all members became healthy in time", "%1 已接管，但部分成员未在限定时间内恢复正常"},
	{"two members acknowledged commits at the same time", "两个成员同时确认了事务提交"},
	{"%" PRId64 " acknowledged commits were lost", "丢失了 %1 个已确认的提交"},
	{"could not switch back: %s", "无法切回原主库：%1"},
	{"the old leader is the leader again, but not all members became healthy in time",
	 "已切回原主库，但部分成员未在限定时间内恢复正常"},

	/* A drill ends with a switchover to the old leader, which these checks can refuse. */
	{"a switchover from %s to %s is in progress", "从 %1 到 %2 的计划切换正在进行"},
	{"no member is called \"%.40s\"; the members are %s", "没有名为 \"%1\" 的成员；现有成员为 %2"},
	{"%s is already the leader", "%1 已经是主库"},
	{"automatic failover is paused, so only %s can be the leader", "自动切换已暂停，只有 %1 可以担任主库"},
	{"replay is paused on %s, and a change of leader would resume it", "%1 的回放已暂停，切换主库会使回放继续"},
	{"%s would restart with untested settings (%s), and too few synchronous standbys remain without it",
	 "%1 将使用未经验证的参数（%2）重启，而缺少该节点时同步备库数量不足"},
	{"%s would restart with untested settings (%s), and no majority remains without it",
	 "%1 将使用未经验证的参数（%2）重启，而缺少该节点时无法形成多数派"},
	{"%s would not start again: %s", "%1 停止后将无法再次启动：%2"},
	{"%s was renamed to %s, but %s sets it %s", "%1 已更名为 %2，但 %3 仍在使用旧名称：%4"},
	{"replace the old name there, which the running release allows too",
	 "请在该处改用新名称；当前运行的版本也支持新名称"},
	{"%s has unarchived WAL files (%ld), so a change of leader could leave a gap in the archive",
	 "%1 还有 %2 个 WAL 文件未归档，切换主库可能导致归档不连续"},
	{"%s cannot become the leader: it has no vote", "%1 不能成为主库：该成员没有投票权"},
	{"%s cannot become the leader: it has no vote yet, or has priority 0", "%1 不能成为主库：尚无投票权，或优先级为 0"},
	{"%s cannot become the leader: it is a witness", "%1 是见证节点，不能成为主库"},
	{"cannot switch over: no standby is running and ready to take over", "无法切换：没有在线且可以接管的备库"},
	{"%s could not take over: %s", "%1 无法接管：%2"},
	{"%s could not take over: its state is \"%s\"", "%1 无法接管：其状态为 \"%2\""},
	{"%s could not take over: its output_plugin_libraries lacks %s, which a logical slot uses",
	 "%1 无法接管：其 output_plugin_libraries 缺少逻辑复制槽使用的插件 %2"},
	{"%s could not take over, because other members could not connect to it: %s",
	 "%1 无法接管，因为其他成员将无法连接该节点：%2"},
	{"%s could not take over: ssl is off, so other members could not connect to it",
	 "%1 无法接管：ssl 已关闭，其他成员将无法连接该节点"},

	/* That switchover can also fail after it has begun. */
	{"no member took over in time", "没有成员在限定时间内接管"},
	{"%s is still the leader, because no member took over in time", "%1 仍是主库，因为没有成员在限定时间内接管"},
	{"%s failed before the switchover was complete, so a failover took place",
	 "%1 在计划切换完成前发生故障，集群已进行故障切换"},
	{"%s did not take over: another member was elected", "%1 未接管：其他成员当选为主库"},

	/* These errors come from reading a command line. */
	{"unrecognized argument \"%.60s\"", "无法识别的参数 \"%1\""},
	{"unrecognized argument \"%.60s\"; did you mean --%s?", "无法识别的参数 \"%1\"；是否想用 --%2？"},
	{"option \"%.60s\" requires a value (%s)", "选项 \"%1\" 需要一个值（%2）"},
	{"--%s was specified twice", "--%1 被指定了两次"},
	{"--%s: \"%.40s\" %s", "--%1：\"%2\" %3"},
	{"--%s: \"%.40s\" is not between %ld and %ld %s", "--%1：\"%2\" 不在 %3 到 %4 之间（单位：%5）"},

	/* These errors come from the command report. */
	{"no server is running in \"%s\"", "\"%1\" 中没有正在运行的服务器"},
	{"start the server", "请启动服务器"},
	{"specify another file", "请指定其他文件"},
	{"\"%s\" is not a pg_haops report, or could not be read", "\"%1\" 不是 pg_haops 的报告，或无法读取"},
	{"the unsent report was saved in \"%s\"", "未发送的报告已保存到 \"%1\""},
	{"could not write the report to standard output: %s", "无法把报告写入标准输出：%1"},
	{"--format must be html, markdown or json", "--format 必须是 html、markdown 或 json"},
	{"--on-leader cannot be used with --through, because it applies to the member on this machine",
	 "--on-leader 针对本机的成员，不能与 --through 同时使用"},
	{"--to needs --from", "使用 --to 时必须指定 --from"},
	{"run CREATE EXTENSION pg_haops in \"%s\"", "在 \"%1\" 中执行 CREATE EXTENSION pg_haops"},
	{"extension pg_haops is not installed in database \"%s\"", "数据库 \"%1\" 中没有安装 pg_haops 扩展"},
	{"could not check %s: %s", "无法检查 %1：%2"},
	{"could not check database %s: %s", "无法检查数据库 %1：%2"},
	{"see the errors above", "详见上方的错误"},
	{"could not check database \"%s\" on any member", "在所有成员上都无法检查数据库 \"%1\""},
	{"the extension is outdated in database %s", "数据库 %1 中的扩展版本过旧"},
	{"see docs/alerting.md", "见 docs/zh-CN/alerting.md"},
	{"--send requires a channel file named NAME.conf", "--send 需要名为 NAME.conf 的通道文件"},
	{"the report was not sent: ", "报告未发送："},
	{"specify a time such as 03:10, \"yesterday 22:00\", 2h, 2026-12-24 or \"2026-12-24 03:10+08\"",
	 "请指定时间，例如 03:10、\"yesterday 22:00\"、2h、2026-12-24 或 \"2026-12-24 03:10+08\""},
	{"%s: \"%.40s\" is not a valid, unambiguous time", "%1：\"%2\" 不是有效且无歧义的时间"},
	{"specify a time in the past for --from", "请为 --from 指定过去的时间"},
	{"the period begins at %s, which is not in the past", "时段的起点 %1 不是过去的时间"},
	{"--to must be later than --from", "--to 必须晚于 --from"},
	{"the period from %s to %s is empty", "从 %1 到 %2 的时段为空"},
	{NULL, NULL},
};
