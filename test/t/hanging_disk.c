/*
 * hanging_disk.c: a disk that hangs or is full, for one server (S7, S8, S31). Loaded with LD_PRELOAD.
 *
 * HANGING_DISK names a file of one byte. 'f': no flush returns; 'w': no write to a place in a file returns either. 'n':
 * such a write finds no room; 'e': it ends with an error of the disk; 'r': the file system is read-only. Anything else:
 * the disk works. Who hangs goes on as soon as the byte says so. 'x': WAL can't be read from the byte HANGING_FROM of a
 * segment on. 'l': what is written to the first page of a segment does not reach the disk. 'd': a write to a table's
 * file hangs in the kernel, while WAL is written as usual.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOOK_MS 10
#define PAGE_BYTES 8192

static const volatile char *mode;

__attribute__((constructor)) static void
open_mode(void)
{
	const char *path = getenv("HANGING_DISK");
	int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	void *place = fd >= 0 ? mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;

	if (fd >= 0)
		close(fd);
	if (place == MAP_FAILED)
		abort();
	mode = place;
}

static void
wait_for_flush(void)
{
	while (*mode == 'f' || *mode == 'w')
		poll(NULL, 0, LOOK_MS);
}

static void
wait_for_write(void)
{
	while (*mode == 'w')
		poll(NULL, 0, LOOK_MS);
}

int
fsync(int fd)
{
	int (*real) (int) = (int (*) (int)) dlsym(RTLD_NEXT, "fsync");

	wait_for_flush();
	return real(fd);
}

int
fdatasync(int fd)
{
	int (*real) (int) = (int (*) (int)) dlsym(RTLD_NEXT, "fdatasync");

	wait_for_flush();
	return real(fd);
}

static int
path_contains(int fd, const char *part)
{
	char link[64];
	char path[PATH_MAX];
	ssize_t length;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	length = readlink(link, path, sizeof(path) - 1);
	path[length > 0 ? length : 0] = '\0';
	return strstr(path, part) != NULL;
}

static int
is_wal(int fd)
{
	return path_contains(fd, "/pg_wal/0");
}

static int
outwait_mode(void *unused)
{
	(void) unused;
	while (*mode == 'd')
		poll(NULL, 0, LOOK_MS);
	return 0;
}

/* With CLONE_VFORK the caller sleeps uninterruptibly until the child ends, as it would for a disk. */
static void
wait_in_kernel(void)
{
	static char stack[65536] __attribute__((aligned(16)));
	pid_t child = clone(outwait_mode, stack + sizeof(stack), CLONE_VFORK | SIGCHLD, NULL);

	if (child > 0)
		waitpid(child, NULL, 0);
}

ssize_t
pwrite(int fd, const void *bytes, size_t count, off_t offset)
{
	ssize_t (*real) (int, const void *, size_t, off_t) =
		(ssize_t (*) (int, const void *, size_t, off_t)) dlsym(RTLD_NEXT, "pwrite");

	wait_for_write();
	if (*mode == 'd' && path_contains(fd, "/base/"))
		wait_in_kernel();
	errno = *mode == 'n' ? ENOSPC : *mode == 'e' ? EIO : *mode == 'r' ? EROFS : 0;
	if (errno != 0)
		return -1;
	if (*mode == 'l' && offset == 0 && count >= PAGE_BYTES && is_wal(fd))
		return PAGE_BYTES;
	return real(fd, bytes, count, offset);
}

ssize_t
pwrite64(int fd, const void *bytes, size_t count, off_t offset)
{
	return pwrite(fd, bytes, count, offset);
}

ssize_t
pread(int fd, void *bytes, size_t count, off_t offset)
{
	ssize_t (*real) (int, void *, size_t, off_t) =
		(ssize_t (*) (int, void *, size_t, off_t)) dlsym(RTLD_NEXT, "pread");

	if (*mode == 'x' && offset >= atol(getenv("HANGING_FROM")) && is_wal(fd))
	{
		errno = EIO;
		return -1;
	}
	return real(fd, bytes, count, offset);
}

ssize_t
pread64(int fd, void *bytes, size_t count, off_t offset)
{
	return pread(fd, bytes, count, offset);
}
