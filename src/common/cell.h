/*
 * cell.h: confines a program that works on data from elsewhere, by namespaces of Linux that any user may make.
 *
 * The program can write below the named directories only, and has System V IPC and processes of its own, none of which
 * outlives it. It has no terminal, and unless it is given the network no interface that is up. It can still read what
 * its user can, and connect to sockets in the file system. And it can leave links, which nobody outside must follow.
 */
#ifndef HA_COMMON_CELL_H
#define HA_COMMON_CELL_H

#include <stdbool.h>

#define HA_CELL_WRITABLE_MAX 16
#define HA_CELL_HIDDEN_MAX 12

typedef struct HaCell
{
	bool network;
	const char *hidden[HA_CELL_HIDDEN_MAX];			/* files or folders that read as empty; may be NULL, or missing */
	const char *writable[HA_CELL_WRITABLE_MAX + 1]; /* absolute, and there; ends with NULL */
} HaCell;

/*
 * Of a new process, before it becomes the program; false with errno. It returns in a child, which is process 1 of the
 * cell. The caller stays outside, passes SIGINT and SIGQUIT on, ends as that child does, and takes it along when it is
 * ended itself, or its parent is.
 */
extern bool ha_cell_enter(const HaCell *cell);

/* Does the kernel allow it here? Not before Linux 5.12, nor where user namespaces are turned off. */
extern bool ha_cell_possible(void);

#endif
