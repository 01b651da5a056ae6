/*
 * file_fault.h: the message for an operation on a file that has failed.
 *
 * Each operation has one wording, which names the path and the reason in errno. The functions of files.h fill in their
 * fault through this file, and so does code that makes a system call itself. A caller adds what only it knows with
 * ha_fault_hint() or ha_fault_prefix(). All of them leave errno as it is, so a caller can still act on the reason.
 */
#ifndef HA_COMMON_FILE_FAULT_H
#define HA_COMMON_FILE_FAULT_H

#include <stddef.h>

#include "common/fault.h"

typedef enum HaFileOperation
{
	HA_FILE_ACCESS,
	HA_FILE_OPEN,
	HA_FILE_READ,
	HA_FILE_WRITE,
	HA_FILE_SYNC,
	HA_FILE_REMOVE,
	HA_FILE_LINK,
	HA_FILE_SET_PERMISSIONS,
	HA_FILE_EXECUTE,
	HA_FILE_OPEN_DIRECTORY,
	HA_FILE_WRITE_DIRECTORY,
	HA_FILE_CREATE_DIRECTORY
} HaFileOperation;

/* These functions fill in the fault from errno, without a hint, and return false as ha_fault() does. */
extern bool ha_file_fault(HaFault *fault, HaFileOperation operation, const char *path);
extern bool ha_file_fault_rename(HaFault *fault, const char *from, const char *to);

/*
 * A message that is cut loses its end, which is the reason. This function first makes room in place: it reduces quoted
 * absolute paths to ".../name", one after the other, until the message has at most that length or no path is left.
 */
extern void ha_file_fault_shorten(char *message, size_t length_max);

/*
 * A caller passes this to a function of files.h if a failure must not stop it. The message then becomes a warning on
 * standard error, which is the log in a server, unless the path is missing.
 */
#define HA_FILE_WARN (&ha_file_warning)
extern HaFault ha_file_warning;

#endif
