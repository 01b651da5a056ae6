/*
 * durable.h: flushes everything below a data directory in one step instead of file by file.
 *
 * Most of the time of a small rewind goes into thousands of fsyncs. syncfs() flushes a whole file system at once.
 * Since Linux 5.8 it also reports errors that happened after the descriptor was opened. So the descriptors are opened
 * before the first byte is written: one for each file system that the data directory reaches, also through links, mount
 * points and tablespaces.
 */
#ifndef HA_PGTOOLS_DURABLE_H
#define HA_PGTOOLS_DURABLE_H

#include <stdbool.h>
#include <sys/types.h>

#define HA_DURABLE_SYSTEMS_MAX 16

typedef struct HaDurable
{
	bool possible;
	int count;
	int fd[HA_DURABLE_SYSTEMS_MAX];
	dev_t device[HA_DURABLE_SYSTEMS_MAX];
} HaDurable;

/* Before the writing. What it can't do, ha_durable_end() answers. */
extern void ha_durable_begin(HaDurable *durable, const char *directory);

/*
 * After it; always to be called, it closes what begin opened. True: all is on the disk. False: that is not known, by
 * this kernel, an error, or a file system that was not there at the beginning; then sync file by file.
 */
extern bool ha_durable_end(HaDurable *durable, const char *directory);

/* Is another file system mounted on a directory in this one? */
extern bool ha_durable_has_mounts(const char *directory);

/* Does syncfs() tell of errors on the kernel with this release ("6.1.0-13-amd64")? For begin and its test. */
extern bool ha_durable_release_tells(const char *release);

#endif
