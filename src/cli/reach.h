/*
 * reach.h: how a command finds the cluster: through the member on this machine, or by an address and the key.
 */
#ifndef HA_CLI_REACH_H
#define HA_CLI_REACH_H

#include "cli/command.h"
#include "member/contact.h"
#include "member/local.h"
#include "settings/settings.h"

typedef struct HaReach
{
	/* What the command line says. */
	HaLocalPlaces places; /* data NULL = not given */
	const char *through;
	long timeout_s;
	bool moved;				/* a state file that was made at another place is no fault (R2) */
	bool needs_sql;			/* the command logs in to PostgreSQL, which a witness's key can't */
	bool skips_archive;		/* a switchover may leave a gap in the archive */
	bool allows_standalone; /* the command also works on a server that is no member */

	/* What came of it. */
	bool is_standalone; /* there is no contact then; see cli/databases.h */
	bool is_local;
	HaLocal local; /* when is_local */
	HaHard hard;   /* the same: the state of the member on this machine */
	HaContact contact;
	HaUs limit_us;
} HaReach;

#define HA_REACH_TIMEOUT_S 10

/* The options of every such command, to be put into its table; `reach` is the name of its HaReach. */
#define HA_REACH_OPTIONS(reach) \
	{"data", \
	 HA_OPTION_TEXT, \
	 &(reach).places.data, \
	 "DIR", \
	 "directory of a member on this machine; default:\n" \
	 "PGDATA, or the server that pg_lsclusters shows", \
	 0, \
	 0}, \
		{"through", HA_OPTION_TEXT, &(reach).through, "HOST[:PORT]", \
		 "peer address of any member, instead of --data;\n" \
		 "requires --key"}, \
		{"key", HA_OPTION_TEXT, &(reach).places.key, "FILE", "the cluster's key file", 0, 0}, \
		{"config", \
		 HA_OPTION_TEXT, \
		 &(reach).places.config, \
		 "DIR", \
		 "where postgresql.conf is, when not in the data\n" \
		 "directory", \
		 0, \
		 0}, \
		{"programs", HA_OPTION_TEXT, &(reach).places.programs, "DIR", "directory of PostgreSQL's programs", 0, 0}, \
	{ \
		"timeout", HA_OPTION_NUMBER, &(reach).timeout_s, "SECONDS", "maximum time to wait (10)", 1, 3600 \
	}

/* Completes `places` by what this machine has (cli/machine.h). False with an exit code, after telling why. */
extern bool ha_reach_locate(HaLocalPlaces *places, const HaCommand *command, HaExit *code);

/* Reads a key file that root or the server's user owns, and becomes that user between the two tries. */
extern bool ha_reach_become_with_key(HaLocalPlaces *places, HaKey *key, HaFault *fault);

/* Finds the local member or the address, and reads the key. False with an exit code, after telling why. */
extern bool ha_reach_open(HaReach *reach, const HaCommand *command, HaExit *code);

extern void ha_reach_close(HaReach *reach);

/* The member of this name in the configuration, but not the arbiter; NULL with a fault. */
extern const HaMember *ha_reach_named(const HaConfig *config, const char *name, HaFault *fault);

/* An address of the command line, told of when it is none. default_port 0: the port must be there. */
extern bool ha_reach_address(const HaCommand *command, const char *option, const char *text, uint16_t default_port,
							 char host[HA_HOST_SIZE], uint16_t *port);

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
