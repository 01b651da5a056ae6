/*
 * binding.h: binds a state file to the place where it was created (R2), so that a copy of it has no effect.
 *
 * The binding is a SHA-256 over the machine id, the real path of the state directory, and the inode number and
 * creation time of the state file. A copy by cp, tar, rsync or pg_basebackup, and a restored backup, have another
 * inode, machine or path. A restart, a reboot and an upgrade in place change none of these. Moving the directory does;
 * the operator must then say so (pg_haops relocate).
 *
 * A restored disk image or snapshot keeps all of them, and so does an old state written over the file itself. Only the
 * other members can notice that (R6).
 */
#ifndef HA_MEMBER_BINDING_H
#define HA_MEMBER_BINDING_H

#include "member/pure/record.h"

/* The real path of the directory, the open state file in it, and the file that holds the machine id. */
typedef struct HaPlace
{
	const char *real_directory;
	int fd;
	const char *machine_id_file;
} HaPlace;

#define HA_MACHINE_ID_FILE "/etc/machine-id"

/*
 * The binding that a state file made at this place gets. A machine without an id (missing, empty or not 32
 * hex digits, as in some containers) counts as one with an empty id. Returns 0, or -1 with errno.
 */
extern int ha_binding_make(const HaPlace *place, HaBinding *binding);

/*
 * Was this binding made at this place? Returns 1 or 0, or -1 with errno. A binding made where the file system
 * told no time of birth goes on to match when a newer kernel tells one.
 */
extern int ha_binding_matches(const HaPlace *place, const HaBinding *binding);

#endif
