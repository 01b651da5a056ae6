/*
 * clone.h: copies the leader's data directory with pg_basebackup.
 *
 * Whatever could stop the copy halfway is checked before the first byte: the server's version, the slot, tablespaces,
 * and disk space (S48). The remains of a failed copy are removed.
 */
#ifndef HA_REJOIN_CLONE_CLONE_H
#define HA_REJOIN_CLONE_CLONE_H

#include "consensus/pure/config.h"
#include "rejoin/clone/clone_progress.h"
#include "member/contact.h"
#include "peer/key.h"
#include "pgtools/pgdata.h"
#include "peer/pure/receiver.h"

#define HA_CLONE_TABLESPACES_MAX 256

typedef struct HaCloneTablespace
{
	uint32_t oid;
	uint64_t bytes;
	const char *location; /* on the leader; NULL = in its data directory */
} HaCloneTablespace;

typedef struct HaClone
{
	const char *programs;
	int major;			 /* of the programs */
	const char *target;	 /* missing or empty */
	const char *member;	 /* the name of the one that is to have it: its slot is used */
	HaReceiver receiver; /* who that is, and the leader's term */
	const HaMember *leader;
	const HaMember *standby; /* that is copied in its place (clone_source.h); NULL = none */
	bool (*finish)(const struct HaClone *clone, HaFault *fault); /* the last step of such a copy */
	HaLsn least_lsn;											 /* where it begins at the earliest */
	const HaKey *key;
	HaContact *contact; /* by which the copy learns that its source was replaced; may be NULL */
	int tablespace_count;
	HaCloneTablespace tablespace[HA_CLONE_TABLESPACES_MAX];
	int mapping_count;
	const char *mapping[HA_CLONE_TABLESPACES_MAX]; /* OLD=NEW, of tablespaces */
	const char *wal;							   /* where WAL is to lie; NULL = in the target */
	HaTeller teller;

	/* These are the settings pg_haops.clone_*, each of which may be empty. */
	char from[HA_PGDATA_VALUE_SIZE];
	char compression[HA_PGDATA_VALUE_SIZE];
	char max_rate[HA_PGDATA_VALUE_SIZE];
	bool (*restore)(const struct HaClone *clone, HaFault *fault); /* This replaces pg_basebackup, or is NULL. */
	bool insists;		  /* A person has just named `from`, so no other source takes its place. */
	HaFault passed_over;  /* This says why `from` was not used, if it was tried. */
	const char *old_data; /* This directory may have files that a restore need not fetch; NULL = none. */
} HaClone;

#define HA_CLONE_SETTINGS \
	{ \
		"pg_haops.clone_from", "pg_haops.clone_compression", "pg_haops.clone_max_rate" \
	}
#define HA_CLONE_SETTING_COUNT 3

/* Returns the field for the setting with this index in HA_CLONE_SETTINGS. */
static inline char *
ha_clone_setting(HaClone *clone, int index)
{
	return index == 0 ? clone->from : index == 1 ? clone->compression : clone->max_rate;
}

/* Returns where the tablespace with this index is put, or NULL if it lies in the data directory. */
extern const char *ha_clone_place(const HaClone *clone, int index);

/* Asks the leader for clone->tablespace. The locations are valid until the next call. */
extern bool ha_clone_list_tablespaces(HaClone *clone, HaFault *fault);

/* Could it succeed, with the tablespaces that were listed? Changes nothing. */
extern bool ha_clone_check(const HaClone *clone, HaFault *fault);

/* What the leader's cluster_name is, empty or a valid name (consensus/pure/config.h). */
extern bool ha_clone_cluster_name(const HaClone *clone, char name[HA_NAME_SIZE], HaFault *fault);

/* Waits until the leader has the member's slot, which it makes when the member was added. */
extern bool ha_clone_await_slot(const HaClone *clone, HaUs limit_us, HaFault *fault);

/* Copies a small file of the leader's data directory into the target. */
extern bool ha_clone_take_file(const HaClone *clone, const char *name, HaFault *fault);

extern bool ha_clone_run(const HaClone *clone, HaFault *fault);

/* Removes a copy that has succeeded, with its WAL and tablespaces. The target itself stays if it `existed`. */
extern void ha_clone_remove(const HaClone *clone, bool existed);

/* pg_haops_<name>, in lower case, with _ for -. */
extern void ha_clone_slot_name(const char *member, char slot[HA_NAME_SIZE + 16]);

#endif
