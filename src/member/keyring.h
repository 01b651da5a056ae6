/*
 * keyring.h: how a member changes the cluster's key while it runs.
 *
 * It holds the key that it uses and, while the cluster changes its key, a second one that it accepts as well. All
 * members go through three steps, each of them on all members before the next begins:
 *
 *	KEEP	accepts the new key, and uses the old one			KEY.next holds the new one
 *	USE		uses the new key, and accepts the old one			KEY.old holds the old one
 *	FORGET	knows only the new key
 *
 * So any two members understand each other at every moment. Each step can be repeated, and a change that was cut off
 * goes on where it was. Of two changes at the same time one is refused. A witness gets a key of its own, derived from
 * the cluster's.
 *
 * The replication role follows the keys (pgtools/login.h): the leader lets both roles in from KEEP on, and only that of
 * the new key after FORGET.
 */
#ifndef HA_MEMBER_KEYRING_H
#define HA_MEMBER_KEYRING_H

#include "common/fault.h"
#include "peer/key.h"

typedef enum HaKeyStep
{
	HA_KEY_KEEP = 1,
	HA_KEY_USE,
	HA_KEY_FORGET,
	HA_KEY_CLAIM /* KEEP, on the leader, before all others: refused while another new key is younger than a minute */
} HaKeyStep;

typedef struct HaKeyring
{
	HaKey key;	/* in use */
	HaKey also; /* accepted as well; all zero: none */
	bool two;	/* there is a second one */
	bool begun; /* the second one is the old one */
} HaKeyring;

/* Reads the file `path` and the one beside it. */
extern HaKeyError ha_keyring_read(const char *path, HaKeyring *ring);

/* The key of this role (pgtools/login.h), NULL when none counts that belongs to it. */
extern const HaKey *ha_keyring_of_role(const HaKeyring *ring, const char *role);

/* Removes the second key. Also before a join: one that is left from an earlier life would count again. */
extern bool ha_keyring_remove_second(const char *path, HaFault *fault);

/* Takes a step, in the files first. False with a fault: nothing has changed, or less than was asked for. */
extern bool ha_keyring_step(const char *path, HaKeyStep step, const HaKey *key, HaKeyring *ring, HaFault *fault);

/* Of a member with data: is it the key in use, or one of the other role? With any other no change could end. */
extern bool ha_keyring_may_follow(const HaKeyring *ring, const HaKey *key);

/*
 * The key to which the cluster is to change: that of a change that was cut off, or a new one. Read from the files of a
 * member with data. False when the machine is broken.
 */
extern bool ha_keyring_next(const HaKeyring *ring, HaKey *next);

extern void ha_keyring_wipe(HaKeyring *ring);

#endif
