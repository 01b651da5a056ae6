/*
 * watch.h: finds the leader and exchanges events with the cluster, from a process outside the servers.
 *
 * Any member may be down, including the one on this machine. Connections stay open, so that asking again is cheap.
 */
#ifndef HA_POOLER_WATCH_H
#define HA_POOLER_WATCH_H

#include "peer/operator.h"
#include "pgtools/pgconn.h"
#include "pooler/list.h"
#include "status/pure/event_catalog.h"

typedef struct HaWatch
{
	HaKey key;
	HaConfig config; /* This is the newest one that a member has sent. */
	HaId informant;	 /* This member is asked first. */
	HaStatus status; /* This is the last answer. */
	HaUs heard_us;	 /* A member last answered at this time. */
	HaUs refused_us; /* A member last refused the key at this time. */
	HaOperator *link[HA_ID_MAX + 1];
	HaUs retry_us[HA_ID_MAX + 1]; /* A member that has failed is left alone until then. */
	PGconn *session;			  /* Events are reported through it. */
	HaEventList events;
} HaWatch;

/* This function starts a watch that is all zero from a status that the caller has. */
extern void ha_watch_begin(HaWatch *watch, const HaKey *key, const HaStatus *status);

/* This function fills watch->status with the status of one member. */
extern bool ha_watch_member(HaWatch *watch, HaId id);

/*
 * This function returns true if watch->status is that of an elected member, which may still be promoting. Otherwise the
 * next call begins with another member.
 */
extern bool ha_watch_leader(HaWatch *watch);

/* Does the member of watch->status accept writes? */
extern bool ha_watch_is_writable(const HaWatch *watch);

/* This function fills watch->events from the member that has answered last. */
extern bool ha_watch_events(HaWatch *watch);

/* This function reads pg_haops.poolers on the member that has answered last. */
extern bool ha_watch_setting(const HaWatch *watch, char setting[HA_POOLERS_SETTING_SIZE]);

/* This function has some member's server record the event, and returns false if none did. */
extern bool ha_watch_report(HaWatch *watch, HaEventRecord event);
extern void ha_watch_report_failure(HaWatch *watch, const char *pooler, const HaFault *fault);

/* This function ends the session of the reports, which would otherwise occupy a connection of the server. */
extern void ha_watch_end_reports(HaWatch *watch);

#endif
