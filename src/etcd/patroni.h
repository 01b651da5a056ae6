/*
 * patroni.h: reads the keys of a Patroni cluster, from the v3 store or else the v2 store. It never writes.
 */
#ifndef HA_ETCD_PATRONI_H
#define HA_ETCD_PATRONI_H

#include "consensus/pure/config.h"
#include "etcd/client.h"
#include "pgtools/pure/auth_rules.h"

#define HA_PATRONI_NAME_SIZE 256

typedef struct HaPatroniMember
{
	char name[HA_PATRONI_NAME_SIZE];
	char address[HA_PATRONI_NAME_SIZE]; /* HOST:PORT of PostgreSQL */
	int priority;						/* from the tags; -1 = the default */
	bool never_sync;
	bool clone_from;
	char web_tags[HA_PATRONI_NAME_SIZE];  /* These are noloadbalance and the user's own, for pg_haops.web_tags. */
	char lost_tags[HA_PATRONI_NAME_SIZE]; /* These have no counterpart. */
} HaPatroniMember;

typedef struct HaPatroni
{
	uint64_t system_id;
	bool paused;
	int ttl_s;
	int sync; /* standbys that commits wait for */
	bool sync_strict;
	bool permanent_slots;
	bool standbys_restore;	 /* Its configuration gives the standbys a restore_command. */
	char lost_options[1024]; /* These options of its configuration have no counterpart. */
	char rules[HA_AUTH_FILE_KINDS][HA_AUTH_RULES_SIZE];
	char leader[HA_PATRONI_NAME_SIZE]; /* this key and those of the members expire when Patroni stops */
	int member_count;
	HaPatroniMember member[HA_MEMBERS_MAX];
} HaPatroni;

/* `scope` is a name below /service/, or /NAMESPACE/NAME. All texts but the rules are printable ASCII. */
extern bool ha_patroni_read(HaEtcd *etcd, const char *scope, HaPatroni *patroni, HaFault *fault);

#endif
