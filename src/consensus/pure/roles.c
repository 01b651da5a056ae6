/*
 * roles.c: the table of roles; see roles.h.
 */
#include "consensus/pure/roles.h"

#define FROM(role) HA_ROLE_##role
#define BY(trigger) HA_TRIGGER_##trigger
#define TO(role) HA_ROLE_##role

const HaTransition ha_roles_table[] = {
	{FROM(HELD), BY(ADOPTED), TO(FOLLOWER), "this member is in the cluster configuration, and takes part again",
	 "集群配置中包含本节点：重新参与集群"},
	{FROM(HELD), BY(RESTARTED), TO(FOLLOWER),
	 "member started; it waits one election timeout before it votes or campaigns",
	 "已启动：在一个选举超时内不投票，也不参选"},

	{FROM(FOLLOWER), BY(CAMPAIGN), TO(CANDIDATE), "no active leader; starting pre-vote",
	 "当前没有主库：本节点发起预投票"},
	{FROM(FOLLOWER), BY(RESUMED), TO(PROMOTING), "the ha worker restarted; this member is still the leader",
	 "高可用进程已重启：本节点仍是本任期的主库"},
	{FROM(FOLLOWER), BY(FORCED), TO(ELECTED), "an operator makes this member the leader without a majority",
	 "操作员在没有多数派时强制本节点成为主库"},
	{FROM(FOLLOWER), BY(REJOIN), TO(REJOINING), "PostgreSQL restarts to follow the leader",
	 "PostgreSQL 重启以跟随主库"},
	{FROM(FOLLOWER), BY(RESIGN), TO(RESIGNED), "the server is shutting down; this member no longer votes or campaigns",
	 "服务器正在停止：本节点不再投票或参选"},
	{FROM(FOLLOWER), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},

	{FROM(CANDIDATE), BY(WON), TO(ELECTED), "this member won the election", "本节点赢得选举"},
	{FROM(CANDIDATE), BY(DROPPED), TO(FOLLOWER), "this member did not win the election", "竞选结束，未能当选"},
	{FROM(CANDIDATE), BY(FORCED), TO(ELECTED), "an operator makes this member the leader without a majority",
	 "操作员在没有多数派时强制本节点成为主库"},
	{FROM(CANDIDATE), BY(RESIGN), TO(RESIGNED), "the server is shutting down; this member abandons the election",
	 "服务器正在停止：竞选结束"},
	{FROM(CANDIDATE), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},

	{FROM(ELECTED), BY(SECURED), TO(PROMOTING), "a majority has stored the new term: PostgreSQL is being promoted",
	 "多数成员已保存新任期：正在提升 PostgreSQL"},
	{FROM(ELECTED), BY(DROPPED), TO(FOLLOWER),
	 "no majority stored the new term in time: this member gives up the leadership",
	 "多数成员未能及时保存新任期：本节点放弃主库身份"},
	{FROM(ELECTED), BY(DEPOSED), TO(FOLLOWER), "a higher term has begun: this member gives up the leadership",
	 "更高的任期已开始：本节点放弃主库身份"},
	{FROM(ELECTED), BY(RESIGN), TO(RESIGNING), "this member resigns before its promotion", "本节点在提升之前卸任"},
	{FROM(ELECTED), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},

	{FROM(PROMOTING), BY(PROMOTED), TO(OPENING), "PostgreSQL was promoted: a majority has to store its new timeline",
	 "PostgreSQL 已提升：等待多数成员保存新时间线"},
	{FROM(PROMOTING), BY(PROMOTION_FAILED), TO(REJOINING), "the promotion failed: PostgreSQL restarts as a standby",
	 "提升失败：PostgreSQL 重启为备库"},
	{FROM(PROMOTING), BY(DEPOSED), TO(REJOINING),
	 "a higher term began during the promotion: PostgreSQL restarts as a standby",
	 "提升期间更高的任期已开始：PostgreSQL 重启为备库"},
	{FROM(PROMOTING), BY(RESIGN), TO(RESIGNING), "this member resigns during its promotion", "本节点在提升期间卸任"},
	{FROM(PROMOTING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},

	{FROM(OPENING), BY(OPENED), TO(LEADER),
	 "a majority has stored the new timeline; commits are acknowledged while the lease is "
	 "valid",
	 "新时间线已保存，租约有效期内可正常提交"},
	{FROM(OPENING), BY(TRANSFER), TO(TRANSFERRING),
	 "this member cannot accept writes, and hands the leadership over to another member",
	 "本节点不接受写入：须由其他成员担任主库"},
	{FROM(OPENING), BY(FORCED), TO(REJOINING),
	 "restarting PostgreSQL, because an operator forces this member to be the leader without a majority",
	 "操作员在没有多数派时强制本节点成为主库：PostgreSQL 为此重启"},
	{FROM(OPENING), BY(DEPOSED), TO(FOLLOWER),
	 "a higher term has begun: this member is giving up the leadership; it has not accepted any writes",
	 "更高的任期已开始：本节点在接受写入之前放弃主库身份"},
	{FROM(OPENING), BY(RESIGN), TO(RESIGNING),
	 "this member is giving up the leadership; it has not accepted any writes", "本节点在接受写入之前卸任"},
	{FROM(OPENING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},

	{FROM(LEADER), BY(TRANSFER), TO(TRANSFERRING), "a switchover begins: no commit is acknowledged until it ends",
	 "计划切换开始：结束之前不确认提交"},
	{FROM(LEADER), BY(FORCED), TO(REJOINING),
	 "restarting PostgreSQL, because an operator forces this member to be the leader without a majority",
	 "操作员在没有多数派时强制本节点成为主库：PostgreSQL 为此重启"},
	{FROM(LEADER), BY(DEPOSED), TO(FOLLOWER), "a higher term has begun: this member is no longer the leader",
	 "更高的任期已开始：本节点不再是主库"},
	{FROM(LEADER), BY(RESIGN), TO(RESIGNING),
	 "this member resigns: it acknowledges no new commits and waits for those in flight",
	 "本节点卸任：不再确认新的提交，并等待进行中的提交"},
	{FROM(LEADER), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},

	{FROM(TRANSFERRING), BY(TAKEN_BACK), TO(LEADER),
	 "the switchover failed: commits are acknowledged again as soon as a majority answers",
	 "计划切换失败：多数成员应答后即恢复确认提交"},
	{FROM(TRANSFERRING), BY(WITHHELD), TO(OPENING), "the switchover failed, and will be retried",
	 "计划切换失败：将重试"},
	{FROM(TRANSFERRING), BY(DEPOSED), TO(FOLLOWER), "another member has taken over the leadership",
	 "其他成员已接任主库"},
	{FROM(TRANSFERRING), BY(RESIGN), TO(RESIGNING), "this member resigns during a switchover",
	 "本节点在计划切换期间卸任"},
	{FROM(TRANSFERRING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},

	{FROM(RESIGNING), BY(DRAINED), TO(RESIGNED),
	 "all commits in progress have finished; the other members can elect a leader immediately",
	 "已没有进行中的提交：其他成员可以立即选举主库"},
	{FROM(RESIGNING), BY(DEPOSED), TO(RESIGNED), "a higher term has begun while this member resigned",
	 "本节点卸任期间更高的任期已开始"},
	{FROM(RESIGNING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},

	{FROM(RESIGNED), BY(DROPPED), TO(FOLLOWER), "the server did not stop: this member takes part again",
	 "服务器没有停止：本节点重新参与集群"},
	{FROM(RESIGNED), BY(RESTARTED), TO(FOLLOWER),
	 "member started; it waits one election timeout before it votes or campaigns",
	 "已启动：在一个选举超时内不投票，也不参选"},
	{FROM(RESIGNED), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},

	{FROM(REJOINING), BY(RESTARTED), TO(FOLLOWER),
	 "member started; it waits one election timeout before it votes or campaigns",
	 "已启动：在一个选举超时内不投票，也不参选"},
	{FROM(REJOINING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster", "本节点不再参与集群"},
};

const size_t ha_roles_count = sizeof(ha_roles_table) / sizeof(ha_roles_table[0]);

const HaTransition *
ha_roles_find(HaRole from, HaTrigger trigger)
{
	for (size_t i = 0; i < ha_roles_count; i++)
	{
		if (ha_roles_table[i].from == from && ha_roles_table[i].trigger == trigger)
			return &ha_roles_table[i];
	}
	return NULL;
}

const char *
ha_role_name(HaRole role)
{
	static const char *const name[HA_ROLE_COUNT] = {
		[HA_ROLE_HELD] = "held",		 [HA_ROLE_FOLLOWER] = "follower",		  [HA_ROLE_CANDIDATE] = "candidate",
		[HA_ROLE_ELECTED] = "elected",	 [HA_ROLE_PROMOTING] = "promoting",		  [HA_ROLE_OPENING] = "opening",
		[HA_ROLE_LEADER] = "leader",	 [HA_ROLE_TRANSFERRING] = "transferring", [HA_ROLE_RESIGNING] = "resigning",
		[HA_ROLE_RESIGNED] = "resigned", [HA_ROLE_REJOINING] = "rejoining",
	};

	return (unsigned) role < HA_ROLE_COUNT ? name[role] : "unknown";
}

const char *
ha_trigger_name(HaTrigger trigger)
{
	static const char *const name[HA_TRIGGER_COUNT] = {
		[HA_TRIGGER_CAMPAIGN] = "campaign",	  [HA_TRIGGER_WON] = "won",
		[HA_TRIGGER_DROPPED] = "dropped",	  [HA_TRIGGER_SECURED] = "secured",
		[HA_TRIGGER_PROMOTED] = "promoted",	  [HA_TRIGGER_PROMOTION_FAILED] = "promotion failed",
		[HA_TRIGGER_OPENED] = "opened",		  [HA_TRIGGER_DEPOSED] = "deposed",
		[HA_TRIGGER_TRANSFER] = "transfer",	  [HA_TRIGGER_TAKEN_BACK] = "taken back",
		[HA_TRIGGER_WITHHELD] = "withheld",	  [HA_TRIGGER_RESIGN] = "resign",
		[HA_TRIGGER_DRAINED] = "drained",	  [HA_TRIGGER_REJOIN] = "rejoin",
		[HA_TRIGGER_RESUMED] = "resumed",	  [HA_TRIGGER_FORCED] = "forced",
		[HA_TRIGGER_HOLD] = "hold",			  [HA_TRIGGER_ADOPTED] = "adopted",
		[HA_TRIGGER_RESTARTED] = "restarted",
	};

	return (unsigned) trigger < HA_TRIGGER_COUNT ? name[trigger] : "unknown";
}
