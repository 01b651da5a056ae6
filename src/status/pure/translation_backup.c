/*
 * translation_backup.c: the Chinese for the reasons why a backup, a restore drill or the archive has failed.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_backup[] = {
	/* These messages are about files and directories, and arise in several places. */
	{"could not generate random numbers", "无法生成随机数"},
	{"\"%s\" is missing", "\"%1\" 缺失"},
	{"\"%s\" is missing or damaged", "\"%1\" 缺失或已损坏"},

	/* The backup server reports these as the reason why it stores no WAL. */
	{"no member has answered yet", "尚无成员应答"},
	{"no member answers: %.900s", "所有成员均无应答：%1"},
	{"none of the reachable members is the leader", "可连接的成员中没有主库"},
	{"no leader is known", "主库未知"},
	{"the server at %s port %u belongs to a different cluster than this repository",
	 "%1 端口 %2 上的服务器与此备份库不属于同一个集群"},
	{"the cluster now runs PostgreSQL %d: install that version on the backup server's machine, or restart the backup "
	 "server with --programs",
	 "集群现已运行 PostgreSQL %1：请在备份服务器所在的机器上安装该版本，或使用 --programs 重启备份服务器"},
	{"the leader closed the WAL stream", "主库关闭了 WAL 流"},
	{"no WAL was received for %s, although the leader has newer WAL", "主库有更新的 WAL，但已 %1 未收到 WAL"},
	{"the repository has less than %s of free space, so WAL streaming is paused and WAL accumulates on the members",
	 "备份库的可用空间不足 %1，已暂停接收 WAL，WAL 正在各节点上堆积"},
	{"could not parse the history file of timeline %u", "无法解析时间线 %1 的历史文件"},
	{"replication slot \"%s\" does not reserve any WAL", "复制槽 \"%1\" 未保留任何 WAL"},
	{"directory \"%s\" lacks timeline %u and file %08X.history, which backup %s requires",
	 "目录 \"%1\" 中缺少备份 %4 所需的时间线 %2 和文件 %3.history"},

	/* These messages say why a backup failed. */
	{"the backup server was stopped", "备份服务器被停止"},
	{"the backup server exited during the backup", "备份服务器在备份期间退出"},
	{"no member is available as a backup source", "没有可用作备份源的成员"},
	{"WAL replay on the source standby is not advancing", "作为备份源的备库的 WAL 回放停滞"},
	{"not enough disk space in the repository: %s required, %s free", "备份库磁盘空间不足：需要 %1，可用 %2"},
	{"the repository's disk is almost full", "备份库所在的磁盘即将写满"},
	{"no data was received from %s for %s", "已 %2 未收到来自 %1 的数据"},
	{"source standby %s was promoted during the backup", "作为备份源的备库 %1 在备份期间被提升为主库"},
	{"source standby %s is more than %s behind the leader", "作为备份源的备库 %1 落后主库超过 %2"},
	{"the copy contains an unexpected symbolic link or is unreadable; a tablespace may have been created during "
	 "the backup",
	 "复制的数据中有意外的符号链接，或无法读取；备份期间可能创建了表空间"},
	{"could not read the WAL up to the end of the backup", "无法读取到备份结束位置为止的 WAL"},
	{"timed out after %s waiting for the WAL up to the end of the backup", "等待到备份结束位置为止的 WAL 超时（%1）"},
	{"the timeline has changed since the parent backup", "父备份之后时间线已改变"},

	/* These messages say why a stored backup is damaged or cannot be used. */
	{"its folder is gone", "备份目录已不存在"},
	{"the parent backup is missing", "父备份缺失"},
	{"the backup on which it builds is damaged", "父备份已损坏"},
	{"the backup ends in WAL that a failover or a recovery discarded",
	 "备份的结束位置位于故障切换或恢复时被丢弃的 WAL 中"},
	{"the backup ends in WAL that a failover discarded", "备份的结束位置位于故障切换时被丢弃的 WAL 中"},
	{"WAL written during the backup is missing from the archive", "归档中缺少备份期间产生的 WAL"},
	{"the backup belongs to another cluster: its system identifier differs", "备份属于另一个集群：系统标识符不同"},
	{"the backup has damaged pages: %s", "备份中有损坏的页面：%1"},
	{"wrong checksums", "校验和错误"},
	{"wrong checksums on %s", "校验和错误，位于 %1"},
	{"backup %s is damaged: %s", "备份 %1 已损坏：%2"},

	/* These messages say why the WAL cannot be read to its end. */
	{"WAL up to %X/%X was received, but \"%s\" is missing or truncated",
	 "已接收到 %1/%2 为止的 WAL，但 \"%3\" 缺失或被截断"},
	{"there is a WAL gap from %X/%X to %X/%X: the cluster removed this WAL before the backup server received it",
	 "WAL 在 %1/%2 到 %3/%4 之间有缺口：备份服务器收到这段 WAL 之前，集群已将其删除"},
	{"there is a WAL gap from %X/%X to %X/%X: \"%s\" is missing", "WAL 在 %1/%2 到 %3/%4 之间有缺口：\"%5\" 缺失"},
	{"\"%s\" is damaged near %X/%X", "\"%1\" 在 %2/%3 附近损坏"},

	/* These messages say why a restore drill could not be planned or begun. */
	{"another restore drill is in progress", "另一个恢复演练正在进行"},
	{"a failover discarded WAL during the drill", "演练期间发生故障切换，部分 WAL 被丢弃"},
	{"there is no usable backup", "没有可用的备份"},
	{"there is no restore point \"%.64s\", and no usable backup of that name", "不存在名为 \"%1\" 的还原点或可用备份"},
	{"%.64s is before the end of the oldest backup: %s, %X/%X", "%1 早于最早的备份的结束位置：%2，%3/%4"},
	{"the target is beyond the WAL in the repository, which ends at %X/%X",
	 "恢复目标超出了备份库中的 WAL，WAL 结束于 %1/%2"},
	{"the target time is ambiguous, because the leader's clock was set back from %s",
	 "主库的时钟曾从 %1 回拨，目标时间存在歧义"},
	{"a restore point with this name ends at %X/%X, but later WAL is missing and may contain a newer restore point "
	 "with the same name",
	 "同名还原点结束于 %1/%2，但其后有 WAL 缺失，缺失部分可能包含更新的同名还原点"},
	{"not enough disk space in \"%s\": %s required, %s free", "\"%1\" 的磁盘空间不足：需要 %2，可用 %3"},
	{"more than %d tablespaces were created between the backup and the target",
	 "备份与恢复目标之间创建的表空间超过 %1 个"},
	{"WAL replay must create a tablespace in \"%.300s\", which requires --location and an empty, writable "
	 "directory",
	 "WAL 回放需要在 \"%1\" 中创建表空间，这要求指定 --location，且该目录为空并可写"},

	/* These messages say why the restore of a drill failed. */
	{"could not copy the backup: %s", "无法复制备份：%1"},
	{"the tablespace %s of the backup is a symbolic link", "备份中的表空间 %1 是符号链接"},
	{"the disk of the restored copy is almost full", "恢复副本所在的磁盘即将写满"},
	{"a phase of the drill timed out after %s", "演练的某个阶段超时（%1）"},
	{"the data directory path or the --preload list is too long, or contains a line break",
	 "数据目录路径或 --preload 列表过长，或包含换行符"},
	{"the restored server was stopped", "恢复出的实例被停止"},
	{"the restored server exited: %s", "恢复出的实例已退出：%1"},
	{"the restored server did not shut down cleanly", "恢复出的实例未正常关闭"},
	{"recovery left an unexpected symbolic link or an unreadable directory in the data directory",
	 "恢复后数据目录中出现了意外的符号链接或无法读取的目录"},
	{"recovery ended at %X/%X, expected %X/%X: \"%s\" is damaged or missing",
	 "恢复结束于 %1/%2，预期为 %3/%4：\"%5\" 已损坏或缺失"},

	/* These messages are the findings of a drill in the restored data. */
	{"could not read the query result: %s", "无法读取查询结果：%1"},
	{"could not read the backup server's status commit from the restored data",
	 "无法从恢复出的数据中读取备份服务器提交的状态记录"},
	{"the restored data contains the backup server's status commit of %s, which is after the target",
	 "恢复出的数据包含备份服务器于 %1 提交的状态记录，该时间晚于恢复目标"},
	{"the restored data lacks the backup server's status commit of %s: the newest WAL is not in the repository",
	 "恢复出的数据缺少备份服务器于 %1 提交的状态记录：最新的 WAL 不在备份库中"},
	{"PostgreSQL extension amcheck or pageinspect is not installed on the host that runs the drill",
	 "执行演练的主机上未安装 PostgreSQL 扩展 amcheck 或 pageinspect"},
	{"sequence %s of database %s has no file", "数据库 %2 中的序列 %1 没有数据文件"},
	{"index %s of database %s has no file", "数据库 %2 中的索引 %1 没有数据文件"},
	{"index %s of database %s: %s", "数据库 %2 中的索引 %1：%3"},
	{"table %s of database %s has lost rows: page %s of %s is zeroed",
	 "数据库 %2 中的表 %1 丢失了数据行：文件 %4 的第 %3 页被清零"},
	{"table %s of database %s has lost rows: page %s of %s is missing",
	 "数据库 %2 中的表 %1 丢失了数据行：文件 %4 的第 %3 页缺失"},
	{"questions/%s is in UTF-16: save it as UTF-8", "questions/%1 的编码是 UTF-16：请另存为 UTF-8"},
	{"drill check \"questions/%s\" did not return true; see the backup server's log",
	 "演练检查 \"questions/%1\" 未返回 true；详见备份服务器的日志"},
	{"drill check \"questions/%s\" changed the settings of its role",
	 "演练检查 \"questions/%1\" 修改了其所用角色的参数"},

	/* These messages are about pgBackRest and about the cluster's own archive. */
	{"archive_mode is off on the leader", "主库的 archive_mode 为 off"},
	{"--restore-command succeeded, but its output file could not be read: %s",
	 "--restore-command 执行成功，但无法读取其输出文件：%1"},
	{"the program pgbackrest was not found", "找不到 pgbackrest 程序"},
	{"pgbackrest %s timed out after %s; check that its storage is reachable",
	 "pgbackrest %1 超时（%2）；请检查其存储是否可以访问"},
	{"pgbackrest %s failed: %s", "pgbackrest %1 失败：%2"},
	{"the file is not in the archive", "归档中没有该文件"},
	{"the process was killed", "进程被强制终止"},
	{"could not decrypt the repository: check the passphrase (cipher-pass) and cipher-type",
	 "无法解密备份库：请检查口令（cipher-pass）和 cipher-type"},
	{"could not parse the output of pgbackrest info", "无法解析 pgbackrest info 的输出"},
	{"pgBackRest's repository has not been read yet", "尚未读取 pgBackRest 的备份库"},
	{"pgBackRest's repository has no stanza \"%s\"", "pgBackRest 的备份库中没有 stanza \"%1\""},
	{"pgBackRest could not read the stanza \"%s\": %s", "pgBackRest 无法读取 stanza \"%1\"：%2"},
	{"the stanza \"%s\" belongs to another cluster: its system identifier is %llu, not %llu",
	 "stanza \"%1\" 属于另一个集群：其系统标识符是 %2，而不是 %3"},
	{"the stanza \"%s\" has no WAL of timeline %u", "stanza \"%1\" 中没有时间线 %2 的 WAL"},
	{"the stanza \"%s\" has two diverging histories: the cluster's known history ends with timeline %u, but "
	 "timeline %u does not begin at its end",
	 "stanza \"%1\" 中有两条分叉的历史：集群已知的历史止于时间线 %2，但时间线 %3 并非从其末尾开始"},
	{"pgbackrest verify reports the backup as invalid", "pgbackrest verify 报告该备份无效"},

	/* These are the reasons of "pg_haops send" for a notification that was not delivered. */
	{"could not parse the message: %s", "无法解析消息：%1"},
	{"could not start sending: too many requests in progress, or out of memory or file descriptors",
	 "无法开始发送：进行中的请求过多，或内存、文件描述符不足"},
	{"check that the group allows the mentions in \"at\"", "请检查该群是否允许 \"at\" 中配置的 @ 提醒"},
	{NULL, NULL},
};
