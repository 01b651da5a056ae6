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
	X(READY, "automatic failover is possible", "主库故障时可以自动切换", NULL, NULL) \
	X(UNKNOWN, "unknown, because this member is not the leader", "本节点不是主库，无法判断", NULL, NULL) \
	X(PAUSED, "automatic failover is paused", "自动切换已暂停", "run pg_haops resume", "运行 pg_haops resume") \
	X(NO_STANDBY, "the cluster has no standby that can become the leader", "没有其他可以成为主库的数据节点", \
	  "add a standby with pg_haops join, or set a standby's priority above 0", \
	  "用 pg_haops join 添加备库，或把某个备库的优先级设为大于 0") \
	X(NO_MAJORITY, "if the leader fails, too few voters are running to elect a new one", \
	  "在线的投票成员不足，一旦主库再故障，将无法选出新主库", \
	  "start the members that do not answer; replace a lost one with pg_haops replace", \
	  "启动没有应答的成员；无法恢复的，用 pg_haops replace 替换") \
	X(NONE_READY, "no standby is ready to take over: each is down, behind, blocked or still joining", \
	  "没有可以接管的备库：备库均已宕机、落后、受阻或尚未完成加入", \
	  "start the standbys that are down, fix what blocks them, or wait until they have caught up", \
	  "启动已宕机的备库，排除备库受阻的原因，或等待备库追上主库") \
	X(NO_DATA_QUORUM, "too few synchronous standbys answer to guarantee that a new leader has every commit", \
	  "在线的同步备库不足，无法保证新主库包含全部已提交事务", "start the synchronous standbys that do not answer", \
	  "启动没有应答的同步备库") \
	X(LAGGING, "every standby that could take over is further behind than pg_haops.max_failover_loss allows", \
	  "所有可接管的备库的延迟都超过了 pg_haops.max_failover_loss", \
	  "wait until a standby has caught up, or raise pg_haops.max_failover_loss", \
	  "等待备库追上，或调大 pg_haops.max_failover_loss") \
	X(DISCONNECTED, "the other members cannot connect to each other, so they could not elect a new leader", \
	  "其他成员之间无法互相连接，主库故障后无法选出新主库", "check the network between the members", \
	  "检查成员之间的网络") \
	X(MANUAL, "failover is manual, because only the leader votes", "只有主库参与投票，故障切换需手动执行", NULL, NULL) \
	X(NO_ETCD, "etcd is not available, and a standby cannot be elected without it", "etcd 不可用，无法选出新主库", \
	  "make etcd available to every server", "请恢复各服务器对 etcd 的访问") \
	X(TWO_VOTERS, "automatic failover needs 3 voters, but this cluster has 2", \
	  "自动切换需要 3 个投票成员，而本集群只有 2 个", \
	  "add a witness with pg_haops witness, or a third node with pg_haops join", \
	  "用 pg_haops witness 添加见证节点，或用 pg_haops join 添加第三个数据节点") \
	X(NOT_SYNCHRONOUS, "commits wait for no standby, because none has kept up with the leader for long enough", \
	  "提交目前不等待任何备库：还没有备库持续跟上主库", \
	  "wait until a standby has kept up; if that does not happen, check its link and its disk", \
	  "等待备库持续跟上主库；如果一直跟不上，请检查它的网络和磁盘")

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

/* In a status without a leader, this function finds a member that has one of these blocks; 0 means none. */
extern HaId ha_readiness_waiting_member(const HaStatus *status, uint32_t block);

#endif
