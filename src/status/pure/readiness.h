/*
 * readiness.h: forecasts whether a failover would succeed if the leader died now.
 *
 * It uses what the leader knows of the others, so only the leader's answer is meaningful. Nothing is decided by it; an
 * election checks again (R12 to R18).
 */
#ifndef HA_STATUS_PURE_READINESS_H
#define HA_STATUS_PURE_READINESS_H

#include "peer/pure/status.h"
#include "common/pure/text.h"

/* code, reason and remedy in English and Chinese. Events carry the number of a row, so add new rows at the end. */
#define HA_READINESS_LIST(X) \
	X(READY, "a failure of the leader would fail over", "主库故障时可以自动切换", NULL, NULL) \
	X(UNKNOWN, "this member does not lead: it can't know", "本节点不是主库，无法判断", NULL, NULL) \
	X(PAUSED, "automatic failover is paused", "自动切换已暂停", "pg_haops resume ends the pause", \
	  "运行 pg_haops resume") \
	X(NO_STANDBY, "no other data member may lead", "没有其他可以成为主库的数据节点", \
	  "add a standby with pg_haops join, or give one a priority above 0", \
	  "用 pg_haops join 添加备库，或把某个备库的优先级设为大于 0") \
	X(NO_MAJORITY, "too few members answer: without the leader there would be no majority", \
	  "在线成员不足：失去主库后将没有多数派", "start the members that do not answer, or add a witness", \
	  "启动没有应答的成员，或添加见证节点") \
	X(NONE_READY, "no standby that answers is fit to take over: each is behind, blocked or not joined yet", \
	  "在线的备库都不适合接管：落后、受阻或尚未加入", \
	  "start the standbys that are down, fix what blocks them, or let them catch up", \
	  "启动已宕机的备库，排除备库受阻的原因，或等待它追上") \
	X(NO_DATA_QUORUM, "too few synchronous standbys answer: one that holds every commit might be missing", \
	  "在线的同步备库不足：可能缺少持有全部已提交事务的节点", "start the synchronous standbys that do not answer", \
	  "启动没有应答的同步备库") \
	X(LAGGING, "every standby that could take over lacks commits older than pg_haops.max_failover_loss", \
	  "所有可接管的备库都缺少早于 pg_haops.max_failover_loss 的已提交事务", \
	  "let a standby catch up, or raise pg_haops.max_failover_loss", \
	  "等待备库追上，或调大 pg_haops.max_failover_loss") \
	X(DISCONNECTED, "the other members cannot reach each other: without the leader there would be no majority", \
	  "其他成员之间无法互相连接：失去主库后将没有多数派", "check the network between the members", \
	  "检查成员之间的网络") \
	X(MANUAL, "failover is manual, because only the leader votes", "只有主库参与投票，故障切换需手动执行", NULL, NULL) \
	X(NO_ETCD, "no standby could be elected without etcd", "没有 etcd 时无法选出新主库", \
	  "make etcd available to every server", "请恢复各服务器对 etcd 的访问")

typedef enum HaReadiness
{
#define HA_READINESS_ENUM(reason, ...) HA_READINESS_##reason,
	HA_READINESS_LIST(HA_READINESS_ENUM)
#undef HA_READINESS_ENUM
	HA_READINESS_COUNT
} HaReadiness;

/* `best`: who would win (0 = nobody): the furthest, then the one of highest priority. May be NULL. */
extern HaReadiness ha_readiness(const HaStatus *status, HaId *best);

/*
 * Whom a switchover goes to when nobody is named, 0 = nobody. It waits until that member has all WAL, so of those that
 * are nearly as far as the best one the priority decides.
 */
extern HaId ha_readiness_successor(const HaStatus *status);

/* Of a leader's status: all that answer, and could be promoted now. */
extern HaSet ha_readiness_heirs(const HaStatus *status);

/*
 * Without a leader: of the members in `heard`, the one on which a forced failover would lose least, when
 * pg_haops.max_failover_loss bars all of them. Otherwise NULL.
 */
extern const HaSummary *ha_readiness_least_loss(const HaStatus *status, HaSet heard);

/* One sentence, without a stop at the end. */
extern const char *ha_readiness_text(HaReadiness readiness, HaLanguage language);

/* NULL = there is nothing to do. */
extern const char *ha_readiness_remedy(HaReadiness readiness, HaLanguage language);

#endif
