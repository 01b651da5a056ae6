/*
 * event_stored.c: see event_stored.h.
 */
#include "status/pure/event_stored.h"

#include <string.h>

/* The unit test of the event catalog fails when a released detail is reworded without its row. */
static const struct
{
	const char *english;
	const char *stored;
} details[] = {
	{.english = "this member is giving up the leadership; it has not accepted any writes",
	 .stored = "this member resigns before it took writes"},
	{.english = "a higher term has begun: this member is giving up the leadership; it has not accepted any writes",
	 .stored = "a higher term has begun: this member gives up the leadership before it took writes"},
	{.english = "this member is in the cluster configuration, and takes part again",
	 .stored = "the configuration names this member: it takes part again"},
	{.english = "member started; it waits one election timeout before it votes or campaigns",
	 .stored = "started: no vote and no campaign for one election timeout"},
	{.english = "no active leader; starting pre-vote",
	 .stored = "no leader is heard: this member asks whether the others would vote for it"},
	{.english = "the ha worker restarted; this member is still the leader",
	 .stored = "the ha worker restarted: this member still leads its term"},
	{.english = "the server is shutting down; this member no longer votes or campaigns",
	 .stored = "the server stops: this member no longer votes or campaigns"},
	{.english = "this member did not win the election", .stored = "the campaign ended without a win"},
	{.english = "the server is shutting down; this member abandons the election",
	 .stored = "the server stops: the campaign ends"},
	{.english = "a majority has stored the new timeline; commits are acknowledged while the lease is valid",
	 .stored = "the new timeline is safe: commits are acknowledged while the lease runs"},
	{.english = "this member cannot accept writes, and hands the leadership over to another member",
	 .stored = "this member does not take writes: another one has to lead"},
	{.english = "restarting PostgreSQL, because an operator forces this member to be the leader without a majority",
	 .stored = "an operator makes this member the leader without a majority: PostgreSQL restarts for that"},
	{.english = "the switchover failed, and will be retried", .stored = "the switchover failed: it is tried again"},
	{.english = "all commits in progress have finished; the other members can elect a leader immediately",
	 .stored = "no commit is in flight any more: the others may elect a leader at once"},
	{.english = "automatic failover is possible", .stored = "a failure of the leader would fail over"},
	{.english = "unknown, because this member is not the leader", .stored = "this member does not lead: it can't know"},
	{.english = "the cluster has no standby that can become the leader", .stored = "no other data member may lead"},
	{.english = "if the leader fails, too few voters are running to elect a new one",
	 .stored = "too few members answer: without the leader there would be no majority"},
	{.english = "no standby is ready to take over: each is down, behind, blocked or still joining",
	 .stored = "no standby that answers is fit to take over: each is behind, blocked or not joined yet"},
	{.english = "too few synchronous standbys answer to guarantee that a new leader has every commit",
	 .stored = "too few synchronous standbys answer: one that holds every commit might be missing"},
	{.english = "every standby that could take over is further behind than pg_haops.max_failover_loss allows",
	 .stored = "every standby that could take over lacks commits older than pg_haops.max_failover_loss"},
	{.english = "the other members cannot connect to each other, so they could not elect a new leader",
	 .stored = "the other members cannot reach each other: without the leader there would be no majority"},
	{.english = "etcd is not available, and a standby cannot be elected without it",
	 .stored = "no standby could be elected without etcd"},
	{.english = "its state file was reverted to an older version, so the other members ignore it",
	 .stored = "its state is older than it was, and it is ignored"},
	{.english = "its postmaster does not process configuration reloads",
	 .stored = "its postmaster passes no reload on"},
	{.english = "the volume of a tablespace is empty or outdated",
	 .stored = "the volume of a tablespace is blank or old"},
	{.english = "its data directory cannot be rewound", .stored = "its WAL can't be rewound"},
	{.english = "its data was reverted to an older state, or is left from a failed copy",
	 .stored = "its data is older than it was, or is left from a failed copy"},
	{.english = "its pg_hba.conf does not allow standbys to reconnect",
	 .stored = "its pg_hba.conf lets no standby connect again"},
	{.english = "its WAL replay makes no progress", .stored = "its replay stands still"},
	{.english = "all its replication slots are in use, and a member needs one",
	 .stored = "it has no room for the replication slot of a member"},
	{.english = "it has no copy of one of the leader's replication slots",
	 .stored = "it lacks a replication slot of the leader"},
	{.english = "a query blocks its WAL replay, so it receives no WAL",
	 .stored = "a query holds up its replay, so no WAL comes"},
	{.english = "it receives no WAL", .stored = "no WAL comes"},
	{.english = "hot_standby is off, so logins cannot be tested",
	 .stored = "hot_standby is off, so logins can't be tried"},
	{.english = "WAL cannot be written", .stored = "the write-ahead log can't be written"},
	{.english = "the postmaster is suspended", .stored = "the postmaster is stopped"},
	{.english = "the server log cannot be written", .stored = "the log can't be written"},
	{.english = "there was not enough disk space to save a copy", .stored = "there was no room to keep it"},
	{.english = "a copy was saved in lost/$6 of the state directory",
	 .stored = "it is kept in lost/$6 of the state directory"},
	{.english = "a copy was saved in %6", .stored = "it is kept in %6"},
};

const char *
ha_event_stored_detail(const char *english)
{
	for (size_t i = 0; english != NULL && i < sizeof(details) / sizeof(details[0]); i++)
	{
		if (strcmp(english, details[i].english) == 0)
			return details[i].stored;
	}
	return english;
}
