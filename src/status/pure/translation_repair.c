/*
 * translation_repair.c: the Chinese for what the commands alerts, fix and silence say, and for the server's refusals.
 */
#include "status/pure/translation.h"

#include <stddef.h>

const HaTranslation ha_translations_repair[] = {
	{"no alert is firing", "当前没有告警"},
	{"to %s, run pg_haops fix %ld", "%1：pg_haops fix %2 --language zh"},
	{"alert %ld is silenced until %s; to end that earlier: SELECT haops.unsilence(%ld)",
	 "告警 %1 已静默至 %2；如需提前结束：SELECT haops.unsilence(%3)"},
	{"note: %s", "注意：%1"},
	{"Run this repair?", "是否执行该修复？"},
	{"nothing was done", "未执行任何操作"},
	{"nothing was done, because there is no terminal to ask on", "没有可用于确认的终端，未执行任何操作"},
	{"add --yes", "请加上 --yes"},
	{"step %d of %d: %s", "第 %1 步，共 %2 步：%3"},
	{"the repair is done", "修复已完成"},
	{"the repair failed: %s", "修复失败：%1"},
	{"the connection was lost, so the outcome is unknown; a failover or a restart stops a repair",
	 "连接已断开，结果未知；故障切换或重启会中止修复"},
	{"see pg_haops events, and pg_haops alerts for what remains",
	 "请查看 pg_haops events，并用 pg_haops alerts 查看剩余的告警"},
	{"interrupted; the repair continues in the server", "已中断；修复仍在服务器中继续"},
	{"the rule looks again within %ld minutes", "规则将在 %1 分钟内再次检查"},
	{"it has helped: the condition of alert %ld is gone", "修复已见效：告警 %1 的条件已解除"},
	{"alert %ld no longer fires, but its rule cannot yet say that it is over",
	 "告警 %1 已不再触发，但规则尚不能确认问题已结束"},
	{"alert %ld still fires; see pg_haops alerts", "告警 %1 仍在触发，请查看 pg_haops alerts"},
	{"the reason for this repair no longer holds, so nothing was done", "修复的原因已不存在，未执行任何操作"},
	{"the repair has changed since it was shown, so nothing was done", "修复内容在显示之后已发生变化，未执行任何操作"},
	{"alert %lld has no repair; its description says what to do", "告警 %1 没有对应的修复，处理方法见告警说明"},
	{"alert %lld is already being repaired by %s", "%2 已在修复告警 %1"},
	{"there is no alert %s", "没有编号为 %1 的告警"},
	{"alert %s has already ended, at %s", "告警 %1 已于 %2 结束"},
	{NULL, NULL},
};
