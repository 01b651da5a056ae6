/*
 * repair_kind.c: see repair_kind.h.
 */
#include "status/pure/repair_kind.h"

#include <string.h>

#define ROLLED_BACK \
	{"The session ends, and its transaction is rolled back. That cannot be undone.", \
	 "会话将被终止，其事务将回滚。此操作无法撤销。"}
#define ONLY_LOAD \
	{"Nothing is lost. It adds I/O, and DDL on this table waits for it.", \
	 "不会丢失数据，但会增加 I/O，该表上的 DDL 需等待其结束。"}

static const HaRepairWords words[HA_REPAIR_KIND_COUNT] = {
	[HA_REPAIR_NONE] = {"", {"", ""}, {"", ""}, {"", ""}},
	[HA_REPAIR_BLOCKER] = {"blocker",
						   {"end the blocker", "终止阻塞者"},
						   {"Others still wait for a lock of this session.", "仍有其他会话在等待该会话的锁。"},
						   ROLLED_BACK},
	[HA_REPAIR_WAITER] = {"waiter",
						  {"cancel the waiting DDL", "取消等待中的 DDL"},
						  {"Others still queue behind this waiting statement.",
						   "仍有其他会话排在这条等待中的语句之后。"},
						  {"The statement fails and its transaction is rolled back, so it must be run again.",
						   "该语句将失败，其事务将回滚，需要重新执行。"}},
	[HA_REPAIR_IDLE] = {"idle",
						{"end the idle session", "终止空闲会话"},
						{"This session is still idle in the same transaction.", "该会话仍在同一事务中空闲。"},
						ROLLED_BACK},
	[HA_REPAIR_SNAPSHOT] = {"snapshot",
							{"end the old transaction", "终止旧事务"},
							{"This transaction still keeps VACUUM from removing dead rows.",
							 "该事务仍在阻止 VACUUM 清理死元组。"},
							ROLLED_BACK},
	[HA_REPAIR_PREPARED] =
		{"prepared",
		 {"roll back the prepared transaction", "回滚预备事务"},
		 {"This transaction is still prepared.", "该事务仍处于预备状态。"},
		 {"Its changes are lost permanently. If its coordinator has committed it elsewhere, run COMMIT "
		  "PREPARED instead.",
		  "其修改将永久丢失。若协调者已在别处提交该事务，请改为执行 COMMIT PREPARED。"}},
	[HA_REPAIR_CONNECTIONS] =
		{"connections",
		 {"close the idle connections", "关闭空闲连接"},
		 {"This application still has connections that have been idle for over a minute.",
		  "该应用仍有空闲超过一分钟的连接。"},
		 {"They lose their temporary tables and settings, and the application must connect again. "
		  "That cannot be undone.",
		  "这些连接的临时表和参数将丢失，应用需要重新连接。此操作无法撤销。"}},
	[HA_REPAIR_SLOT] = {"slot",
						{"drop the slot", "删除复制槽"},
						{"No consumer is reading this slot. It is lost, or has not advanced for over a day.",
						 "该复制槽无人读取，且已失效或超过一天没有推进。"},
						{"If its consumer returns, it must copy everything again. That cannot be undone.",
						 "消费端若恢复，需要重新全量同步。此操作无法撤销。"}},
	[HA_REPAIR_REINDEX] = {"reindex",
						   {"rebuild the index", "重建索引"},
						   {"This index is still invalid, and is not being built.", "该索引仍然无效，且无人正在构建。"},
						   ONLY_LOAD},
	[HA_REPAIR_DROP_INDEX] = {"drop_index",
							  {"drop the index", "删除索引"},
							  {"This invalid index is still left over from an interrupted statement.",
							   "该无效索引仍是被中断的语句遗留的。"},
							  {"No query can use it. To get it back, it must be created again.",
							   "查询无法使用该索引。如需恢复，必须重新创建。"}},
	[HA_REPAIR_INDEX] = {"index",
						 {"run CREATE INDEX", "执行 CREATE INDEX"},
						 {"The slow statement needs this index, and it still does not exist.",
						  "慢语句需要该索引，而该索引仍不存在。"},
						 {"No session is blocked. The index takes space and slows down writes; DROP INDEX undoes it.",
						  "不会阻塞其他会话。索引会占用空间并减慢写入；可用 DROP INDEX 撤销。"}},
	[HA_REPAIR_ANALYZE] = {"analyze",
						   {"run ANALYZE", "执行 ANALYZE"},
						   {"The statistics of this table are still stale.", "该表的统计信息仍然过期。"},
						   {"The old statistics are replaced, so the plans of other statements may change too.",
							"原有统计信息将被替换，其他语句的执行计划也可能改变。"}},
	[HA_REPAIR_VACUUM] = {"vacuum",
						  {"run VACUUM", "执行 VACUUM"},
						  {"This table still has many dead rows.", "该表仍有大量死元组。"},
						  ONLY_LOAD},
	[HA_REPAIR_BLOAT] =
		{"bloat",
		 {"rewrite the table online", "在线重写表"},
		 {"This table is still bloated, and the disks have room for a copy.",
		  "该表仍然膨胀，且磁盘空间足以容纳一份副本。"},
		 {"No row is lost. The whole table goes through the WAL, and it is locked for a moment at the end. "
		  "A migration of this table can cancel the repair.",
		  "不会丢失数据。整个表都会写入 WAL，结束时会短暂锁表。期间对该表的迁移可能会取消此修复。"}},
};

HaRepairKind
ha_repair_kind(const char *label)
{
	size_t length = strcspn(label, " ");

	for (HaRepairKind kind = 0; kind < HA_REPAIR_KIND_COUNT; kind++)
	{
		if (strlen(words[kind].name) == length && strncmp(words[kind].name, label, length) == 0)
			return kind;
	}
	return HA_REPAIR_NONE;
}

const HaRepairWords *
ha_repair_words(HaRepairKind kind)
{
	return &words[kind];
}
