/*
 * private.h: checks that only we can know the content of a file.
 *
 * It must be a regular file, owned by this user or by root, without permissions for group and others, in a directory
 * that not everybody may write to.
 */
#ifndef HA_COMMON_PRIVATE_H
#define HA_COMMON_PRIVATE_H

#include "common/fault.h"

typedef enum HaPrivate
{
	HA_PRIVATE_OK,
	HA_PRIVATE_MISSING,
	HA_PRIVATE_LINK,
	HA_PRIVATE_NOT_A_FILE,
	HA_PRIVATE_OWNER,
	HA_PRIVATE_RIGHTS,
	HA_PRIVATE_DIRECTORY, /* everybody may put another file in its place */
	HA_PRIVATE_FAILED,	  /* errno */
	HA_PRIVATE_COUNT
} HaPrivate;

/* Opens the file to be read, after all checks that need no reading. *fd is to be closed; -1 unless OK. */
extern HaPrivate ha_private_open(const char *path, int *fd);

/* Opens and checks the directory alone; *name is the file's name in it. *fd is to be closed; -1 unless OK. */
extern HaPrivate ha_private_open_directory(const char *path, int *fd, const char **name);

/*
 * For a directory into which data or secrets are to come. Whoever else owns it, or a link at its name, could put links
 * and files of his own there meanwhile. The directories above it are not looked at.
 *
 * may_claim: is it missing, or this user's? claim: makes it when it is missing, checks the same, takes the right to
 * write from group and others, and refuses what they have left in it. claim_if_there: leaves a missing one to
 * pg_basebackup, which knows whether the group may read it.
 */
extern bool ha_private_may_claim(const char *directory, HaFault *fault);
extern bool ha_private_claim(const char *directory, HaFault *fault);
extern bool ha_private_claim_if_there(const char *directory, HaFault *fault);

/* For one that is there and stays as it is: can no other account have put something into it, or do so later? */
extern bool ha_private_is_ours(const char *directory, HaFault *fault);

/*
 * Kubernetes' fsGroup lets the group read and write a whole volume at each mount. This undoes that for a file or a
 * directory tree of ours. It leaves alone, for the checks above to refuse, what everybody may write to and a directory
 * with another account's files. True when it has changed `path`.
 */
extern bool ha_private_revoke_group(const char *path);

/*
 * A command calls this before it prints rows, statements or secrets, and before it changes its account. If standard
 * output is a file, only its owner may read it afterwards. It is a fault if everybody could read it all the same.
 */
[[nodiscard]] extern bool ha_private_output(HaFault *fault);

#define HA_PRIVATE_REVOKED "removed group permissions, which a volume mount can add, from the key and state files"

#endif
