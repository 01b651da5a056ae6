/*
 * roles.c: the table of roles; see roles.h.
 */
#include "consensus/pure/roles.h"

#define FROM(role) HA_ROLE_##role
#define BY(trigger) HA_TRIGGER_##trigger
#define TO(role) HA_ROLE_##role

const HaTransition ha_roles_table[] = {
	{FROM(HELD), BY(ADOPTED), TO(FOLLOWER), "the configuration names this member: it takes part again"},
	{FROM(HELD), BY(RESTARTED), TO(FOLLOWER), "started: no vote and no campaign for one election timeout"},

	{FROM(FOLLOWER), BY(CAMPAIGN), TO(CANDIDATE),
	 "no leader is heard: this member asks whether the others would vote for it"},
	{FROM(FOLLOWER), BY(RESUMED), TO(PROMOTING), "the ha worker restarted: this member still leads its term"},
	{FROM(FOLLOWER), BY(FORCED), TO(ELECTED), "an operator makes this member the leader without a majority"},
	{FROM(FOLLOWER), BY(REJOIN), TO(REJOINING), "PostgreSQL restarts to follow the leader"},
	{FROM(FOLLOWER), BY(RESIGN), TO(RESIGNED), "the server stops: this member no longer votes or campaigns"},
	{FROM(FOLLOWER), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},

	{FROM(CANDIDATE), BY(WON), TO(ELECTED), "this member won the election"},
	{FROM(CANDIDATE), BY(DROPPED), TO(FOLLOWER), "the campaign ended without a win"},
	{FROM(CANDIDATE), BY(FORCED), TO(ELECTED), "an operator makes this member the leader without a majority"},
	{FROM(CANDIDATE), BY(RESIGN), TO(RESIGNED), "the server stops: the campaign ends"},
	{FROM(CANDIDATE), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},

	{FROM(ELECTED), BY(SECURED), TO(PROMOTING), "a majority has stored the new term: PostgreSQL is being promoted"},
	{FROM(ELECTED), BY(DROPPED), TO(FOLLOWER),
	 "no majority stored the new term in time: this member gives up the leadership"},
	{FROM(ELECTED), BY(DEPOSED), TO(FOLLOWER), "a higher term has begun: this member gives up the leadership"},
	{FROM(ELECTED), BY(RESIGN), TO(RESIGNING), "this member resigns before its promotion"},
	{FROM(ELECTED), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},

	{FROM(PROMOTING), BY(PROMOTED), TO(OPENING), "PostgreSQL was promoted: a majority has to store its new timeline"},
	{FROM(PROMOTING), BY(PROMOTION_FAILED), TO(REJOINING), "the promotion failed: PostgreSQL restarts as a standby"},
	{FROM(PROMOTING), BY(DEPOSED), TO(REJOINING),
	 "a higher term began during the promotion: PostgreSQL restarts as a standby"},
	{FROM(PROMOTING), BY(RESIGN), TO(RESIGNING), "this member resigns during its promotion"},
	{FROM(PROMOTING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},

	{FROM(OPENING), BY(OPENED), TO(LEADER), "the new timeline is safe: commits are acknowledged while the lease runs"},
	{FROM(OPENING), BY(TRANSFER), TO(TRANSFERRING), "this member does not take writes: another one has to lead"},
	{FROM(OPENING), BY(FORCED), TO(REJOINING),
	 "an operator makes this member the leader without a majority: PostgreSQL restarts for that"},
	{FROM(OPENING), BY(DEPOSED), TO(FOLLOWER),
	 "a higher term has begun: this member gives up the leadership before it took writes"},
	{FROM(OPENING), BY(RESIGN), TO(RESIGNING), "this member resigns before it took writes"},
	{FROM(OPENING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},

	{FROM(LEADER), BY(TRANSFER), TO(TRANSFERRING), "a switchover begins: no commit is acknowledged until it ends"},
	{FROM(LEADER), BY(FORCED), TO(REJOINING),
	 "an operator makes this member the leader without a majority: PostgreSQL restarts for that"},
	{FROM(LEADER), BY(DEPOSED), TO(FOLLOWER), "a higher term has begun: this member is no longer the leader"},
	{FROM(LEADER), BY(RESIGN), TO(RESIGNING),
	 "this member resigns: it acknowledges no new commits and waits for those in flight"},
	{FROM(LEADER), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},

	{FROM(TRANSFERRING), BY(TAKEN_BACK), TO(LEADER),
	 "the switchover failed: commits are acknowledged again as soon as a majority answers"},
	{FROM(TRANSFERRING), BY(WITHHELD), TO(OPENING), "the switchover failed: it is tried again"},
	{FROM(TRANSFERRING), BY(DEPOSED), TO(FOLLOWER), "another member has taken over the leadership"},
	{FROM(TRANSFERRING), BY(RESIGN), TO(RESIGNING), "this member resigns during a switchover"},
	{FROM(TRANSFERRING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},

	{FROM(RESIGNING), BY(DRAINED), TO(RESIGNED),
	 "no commit is in flight any more: the others may elect a leader at once"},
	{FROM(RESIGNING), BY(DEPOSED), TO(RESIGNED), "a higher term has begun while this member resigned"},
	{FROM(RESIGNING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},

	{FROM(RESIGNED), BY(DROPPED), TO(FOLLOWER), "the server did not stop: this member takes part again"},
	{FROM(RESIGNED), BY(RESTARTED), TO(FOLLOWER), "started: no vote and no campaign for one election timeout"},
	{FROM(RESIGNED), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},

	{FROM(REJOINING), BY(RESTARTED), TO(FOLLOWER), "started: no vote and no campaign for one election timeout"},
	{FROM(REJOINING), BY(HOLD), TO(HELD), "this member no longer takes part in the cluster"},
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
