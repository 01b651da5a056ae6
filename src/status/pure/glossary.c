/*
 * glossary.c: see glossary.h.
 */
#include "status/pure/glossary.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"

/* Kinds and roles of members, severities, verdicts, kinds of events. The other values have their own tables. */
static const char *const words[][HA_LANGUAGE_COUNT] = {
	{"data", "数据节点"},
	{"witness", "见证节点"},
	{"standby", "备库"},
	{"learner", "非投票成员"},
	{"quorum", "同步"},
	{"async", "异步"},
	{"info", "提示"},
	{"warning", "警告"},
	{"critical", "严重"},
	{"resolving", "正在恢复"},
	{"no_majority", "失去多数派"},
	{"failover", "故障切换"},
	{"no_leader", "没有主库"},
	{"stalled", "提交等待备库"},
	{"paused", "已暂停"},
	{"gone", "有成员无应答"},
	{"unwell", "有成员异常"},
	{"not_ready", "无法自动切换"},
	{"alerts", "有告警"},
	{"alerts_unknown", "无法读取告警"},
	{"manual", "手动切换"},
	{"single", "单台服务器"},
	{"well", "正常"},
	{"role", "角色变化"},
	{"leader-change", "主库变更"},
	{"leader-lost", "主库失联"},
	{"promote", "提升"},
	{"open", "开始接受写入"},
	{"fence", "隔离"},
	{"unfence", "解除隔离"},
	{"demote", "降级"},
	{"resign", "卸任"},
	{"join", "跟随主库"},
	{"diverged", "历史分叉"},
	{"must-clone", "必须克隆"},
	{"rejoin", "重新加入"},
	{"voter-added", "新增投票成员"},
	{"member-added", "添加成员"},
	{"member-dropped", "移除成员"},
	{"sync-change", "同步规则变更"},
	{"sync-degraded", "同步降级"},
	{"pause", "暂停"},
	{"resume", "恢复"},
	{"switchover", "计划切换"},
	{"switchover-aborted", "计划切换中止"},
	{"promotion-bad", "提升失败"},
	{"promotion-late", "提升超时"},
	{"went-back", "状态回退"},
	{"stranger", "身份不符"},
	{"not-adopted", "未加入集群"},
	{"rogue", "手工提升"},
	{"forced", "强制切换"},
	{"assertion", "内部错误"},
	{"strayed", "偏离历史"},
	{"set-back", "机器回滚"},
	{"failover-blocked", "切换受阻"},
	{"hook", "钩子"},
	{"alert", "通知"},
	{"server", "服务器"},
	{"peer", "成员连接"},
	{"readiness", "切换条件"},
	{"member", "成员"},
	{"request", "请求"},
	{"page", "页面"},
	{"drill", "恢复演练"},
	{"failover-drill", "容灾演练"},
	{"event", "事件"},
};

const char *
ha_glossary_translate(const char *value, HaLanguage language)
{
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcmp(value, words[i][HA_LANGUAGE_EN]) == 0)
			return words[i][language];
	for (HaMemberState state = 0; state < HA_STATE_COUNT; state++)
		if (strcmp(value, ha_state_name(state, HA_LANGUAGE_EN)) == 0)
			return ha_state_name(state, language);
	for (HaReadiness readiness = 0; readiness < HA_READINESS_COUNT; readiness++)
		if (strcmp(value, ha_readiness_text(readiness, HA_LANGUAGE_EN)) == 0)
			return ha_readiness_text(readiness, language);
	for (uint32_t bit = 0; bit < HA_BLOCK_BITS; bit++)
		if (ha_block_code(bit) != NULL && strcmp(value, ha_block_text(bit, HA_LANGUAGE_EN)) == 0)
			return ha_block_text(bit, language);
	return value;
}
