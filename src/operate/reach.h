/*
 * reach.h: how a command finds the cluster: through the member on this machine, or by an address and the key.
 */
#ifndef HA_OPERATE_REACH_H
#define HA_OPERATE_REACH_H

#include "common/path.h"
#include "member/contact.h"
#include "member/local.h"
#include "settings/settings.h"
#include "status/command_output.h"

typedef struct HaReach
{
	/* What the command line says. */
	HaLocalPlaces places; /* data NULL = not given */
	const char *through;
	long timeout_s;
	bool moved;				/* a state file that was made at another place is no fault (R2) */
	bool needs_sql;			/* the command logs in to PostgreSQL, which a witness's key can't */
	bool skips_archive;		/* a switchover may leave a gap in the archive */
	bool loses_unlogged;	/* A change of leader may empty unlogged tables. */
	bool allows_standalone; /* the command also works on a server that is no member */
	bool reports_silence;	/* The command has its own words and times for a member that does not answer. */

	/* What came of it. */
	bool is_standalone; /* there is no contact then; see operate/databases.h */
	bool is_local;
	HaLocal local; /* when is_local */
	HaHard hard;   /* the same: the state of the member on this machine */
	HaContact contact;
	HaUs limit_us;
} HaReach;

#define HA_REACH_TIMEOUT_S 10

/* Reads a key file that root or the server's user owns, and becomes that user between the two tries. */
extern bool ha_reach_become_with_key(HaLocalPlaces *places, HaKey *key, HaFault *fault);

/* A witness's state directory: state and key lie side by side, and there is no PostgreSQL. */
extern bool ha_reach_is_witness(const char *directory);

/* This function becomes the owner of places.data, and reads the state and the key of the member there. */
extern bool ha_reach_open_local(HaReach *reach, HaFault *fault);

extern void ha_reach_close(HaReach *reach);

/* The member of this name in the configuration, but not the arbiter; NULL with a fault. */
extern const HaMember *ha_reach_named(const HaConfig *config, const char *name, HaFault *fault);

/* This function puts one request to a member, which need not be the leader. A refusal is an answer, and no fault. */
[[nodiscard]] extern bool ha_reach_ask_member(const HaReach *reach, const HaMember *member, const HaRequest *request,
											  HaAnswer *answer, HaFault *fault);

/* Until the member votes, or does not; `status` is the leader's then. */
extern bool ha_reach_await_vote(HaReach *reach, HaId id, bool votes, HaStatus *status, HaFault *fault);

/* Does each standby that answers stream now, may it vote, and has it tried the leader's logins? Delayed ones aside. */
extern bool ha_reach_all_proven(HaReach *reach, const HaStatus *leader);

/*
 * Does the member's pg_hba.conf keep this machine from its WAL? True with a fault. `logs_in`: an ordinary login works.
 * A connection that has passed is refused by pg_haops (cluster/server/admission.c), which is a line in that server's
 * log.
 */
extern bool ha_reach_wal_refused(const HaReach *reach, const HaMember *member, bool logs_in, HaFault *fault);

/*
 * Before a member is told to restart. It looks at its files afresh, and so refuses if they have errors; and it tries a
 * start. False only when that has failed; says so when it can't be asked.
 */
extern bool ha_reach_would_start(const HaReach *reach, const HaMember *member, HaFault *fault);

#endif
