/*
 * cell.c: see cell.h.
 *
 * The user keeps his number inside, so the program that follows has no capability with which to undo the mounts.
 */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/cell.h"

/* mount_setattr(2), which the C library has only from 2.36 on */
#ifndef SYS_mount_setattr
#define SYS_mount_setattr 442
#endif
#define READ_ONLY 0x1
#define RECURSIVE 0x8000

static bool
write_text(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	bool ok = fd >= 0 && write(fd, text, strlen(text)) > 0;

	if (fd >= 0)
		close(fd);
	return ok;
}

static bool
set_read_only(const char *path, bool on)
{
	uint64_t attributes[4] = {on ? READ_ONLY : 0, on ? 0 : READ_ONLY};

	return syscall(SYS_mount_setattr, AT_FDCWD, path, RECURSIVE, attributes, sizeof(attributes)) == 0;
}

/* Returns in the child only. */
static bool
fork_inside(pid_t parent)
{
	sigset_t passed, before;
	int status = 0;
	pid_t pid;

	sigemptyset(&passed);
	sigaddset(&passed, SIGINT);
	sigaddset(&passed, SIGQUIT);
	sigaddset(&passed, SIGCHLD);
	sigprocmask(SIG_BLOCK, &passed, &before);
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent || (pid = fork()) < 0)
		return false;
	if (pid == 0)
	{
		(void) !mount("proc", "/proc", "proc", MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL);
		(void) !mount("none", "/dev/pts", "tmpfs", MS_RDONLY, NULL);
		return setsid() > 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && sigprocmask(SIG_SETMASK, &before, NULL) == 0;
	}
	while (waitpid(pid, &status, WNOHANG) == 0)
	{
		int number = sigwaitinfo(&passed, NULL);

		if (number == SIGINT || number == SIGQUIT)
			kill(pid, number);
	}
	if (WIFSIGNALED(status))
		raise(WTERMSIG(status));
	_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 127);
}

bool
ha_cell_enter(const HaCell *cell)
{
	char user[32];
	char group[32];
	pid_t parent = getppid();
	bool ok;

	snprintf(user, sizeof(user), "%u %u 1", (unsigned) geteuid(), (unsigned) geteuid());
	snprintf(group, sizeof(group), "%u %u 1", (unsigned) getegid(), (unsigned) getegid());
	ok = unshare(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWPID | (cell->network ? 0 : CLONE_NEWNET)) == 0 &&
		write_text("/proc/self/setgroups", "deny") && write_text("/proc/self/uid_map", user) &&
		write_text("/proc/self/gid_map", group) && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
		set_read_only("/", true);
	for (const char *const *path = cell->writable; ok && *path != NULL; path++)
		ok = mount(*path, *path, NULL, MS_BIND | MS_REC, NULL) == 0 && set_read_only(*path, false);
	for (int i = 0; ok && i < HA_CELL_HIDDEN_MAX; i++)
		ok = cell->hidden[i] == NULL || access(cell->hidden[i], F_OK) != 0 ||
			mount("/dev/null", cell->hidden[i], NULL, MS_BIND, NULL) == 0 ||
			mount("none", cell->hidden[i], "tmpfs", MS_RDONLY, NULL) == 0;
	return ok && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && fork_inside(parent);
}

bool
ha_cell_possible(void)
{
	static int status = 1;
	pid_t pid = status != 0 ? fork() : -1;

	if (pid == 0)
		_exit(ha_cell_enter(&(HaCell){0}) ? 0 : 1);
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return status == 0;
}
