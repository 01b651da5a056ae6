/*
 * sim.h: the few types that every part of the simulator shares.
 */
#ifndef HA_SIM_SIM_H
#define HA_SIM_SIM_H

#include "consensus/pure/step.h"

#define SIM_HOSTS_MAX 8
#define SIM_NEVER INT64_MAX
#define SIM_MS ((SimUs) 1000)
#define SIM_ROGUE_TERM UINT64_MAX

/* Microseconds of real time since the schedule began. */
typedef int64_t SimUs;

struct SimWorld;
struct SimHost;

/* In all but the first nothing else goes wrong. With clean stops or outages no commit may be lost. */
typedef enum SimFaults
{
	SIM_FAULTS_ALL,
	SIM_FAULTS_CLEAN_STOPS,
	SIM_FAULTS_OUTAGES,
	SIM_FAULTS_CUTS,
	SIM_FAULTS_STREAMS
} SimFaults;

/* What a schedule is about; the seed decides the rest. */
typedef struct SimSetup
{
	uint32_t data; /* data nodes at the start */
	uint32_t witnesses;
	uint32_t no_vote; /* data nodes that begin without a vote; if there are any, the operator changes votes */
	bool etcd;		  /* the witness is an arbiter */
	SimFaults faults;
	bool upgrades; /* The operator makes major upgrades, and goes back. */
	bool holds;	   /* The leader holds commits while the majority is silent (R60). */
	bool paces;	   /* The leader goes on without a standby that keeps commits waiting (R61). */
	bool is_auto;  /* The synchronous mode is the automatic one, and some commits are relaxed (R62). */
	bool sync;
	bool trace;
	uint64_t without; /* faults that must not happen: bits of SimFault */
	uint32_t k;		  /* drawn by the schedule; 0 = asynchronous */
} SimSetup;

/* What happened; a run that tested nothing must be seen. */
typedef struct SimCounts
{
	uint64_t steps;
	uint64_t elections; /* terms that were won */
	uint64_t opened;
	uint64_t acked;
	uint64_t refused;
	uint64_t unknown;
	uint64_t sync_changes;	 /* rules in a configuration */
	uint64_t member_changes; /* lists of voters or members in one */
	uint64_t transfers;		 /* that ended with another leader */
	uint64_t rewinds;
	uint64_t clones;
	uint64_t faults;
	uint64_t forced;  /* survivors made leaders by the operator */
	uint64_t tainted; /* schedules with a restored snapshot */
	uint64_t upgrades;
	uint64_t returns; /* These elections have gone to the previous generation. */
} SimCounts;

#endif
