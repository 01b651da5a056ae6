/*
 * patroni.h: reads the keys of a Patroni cluster, from the v3 store or else the v2 store. It never writes.
 */
#ifndef HA_ETCD_PATRONI_H
#define HA_ETCD_PATRONI_H

#include "consensus/pure/config.h"
#include "etcd/client.h"

#define HA_PATRONI_NAME_SIZE 256

typedef struct HaPatroniMember
{
	char name[HA_PATRONI_NAME_SIZE];
	char address[HA_PATRONI_NAME_SIZE]; /* HOST:PORT of PostgreSQL */
	int priority;						/* from the tags; -1 = the default */
	bool never_sync;
	bool clone_from;
} HaPatroniMember;

typedef struct HaPatroni
{
	uint64_t system_id;
	bool paused;
	int ttl_s;
	int sync; /* standbys that commits wait for */
	bool sync_strict;
	bool permanent_slots;
	char leader[HA_PATRONI_NAME_SIZE]; /* this key and those of the members expire when Patroni stops */
	int member_count;
	HaPatroniMember member[HA_MEMBERS_MAX];
} HaPatroni;

/* `scope` is a name below /service/, or /NAMESPACE/NAME. All texts are printable ASCII. */
extern bool ha_patroni_read(HaEtcd *etcd, const char *scope, HaPatroni *patroni, HaFault *fault);

#endif
