/*
 * convert_servers.c: the temporary servers of a major upgrade, which admit no client and do not outlive the command.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "upgrade/major/convert_parts.h"
#include "common/clock.h"
#include "common/files.h"
#include "pgtools/conffile.h"

/* The path of a socket must be short, so the socket directory cannot lie in the data directory. */
#define SOCKETS_TEMPLATE "/tmp/pg_haops_upgrade.XXXXXX"
#define SOCKETS_LINK HA_WORK_SCRATCH "/sockets"
#define STOP_LIMIT_US (120 * HA_WORK_SECOND_US)
#define TURN_MS 5

/* ---- Stopping ---- */

/* This pause is not cut short by a signal, because the servers must also stop after an interrupt. */
static bool
pause_until(HaUs deadline_us)
{
	(void) poll(NULL, 0, TURN_MS);
	return ha_clock_now().mono_us < deadline_us;
}

/* Only pg_upgrade and the programs that it starts work in the scratch folder. */
static bool
is_upgrade_process(const char *pid, const struct stat *scratch)
{
	struct stat directory;

	return stat(ha_path("/proc/%s/cwd", pid).text, &directory) == 0 && directory.st_dev == scratch->st_dev &&
		directory.st_ino == scratch->st_ino;
}

/* This function returns how many processes it has signaled. */
static int
kill_programs(const HaLocal *local)
{
	struct stat scratch;
	DIR *processes = stat(ha_work_path(local, HA_WORK_SCRATCH).text, &scratch) == 0 ? opendir("/proc") : NULL;
	int count = 0;

	if (processes == NULL)
		return 0;
	for (const struct dirent *entry; (entry = readdir(processes)) != NULL;)
	{
		pid_t pid = (pid_t) strtol(entry->d_name, NULL, 10);

		if (pid > 0 && pid != getpid() && is_upgrade_process(entry->d_name, &scratch))
			count += kill(pid, SIGKILL) == 0;
	}
	closedir(processes);
	return count;
}

static bool
stop_server(const HaLocal *local, const char *name, int signal_number, HaFault *fault)
{
	HaPath directory = ha_work_path(local, name);
	HaUs deadline_us = ha_clock_now().mono_us + STOP_LIMIT_US;
	pid_t signaled = 0;
	pid_t pid;

	while (ha_pgdata_in_use(directory.text, &pid))
	{
		HaPostmaster postmaster;

		ha_pgdata_postmaster(directory.text, &postmaster);
		if (postmaster.alive && postmaster.pid != signaled && kill(postmaster.pid, signal_number) == 0)
			signaled = postmaster.pid;
		if (!pause_until(deadline_us))
			return ha_fault(fault, "end that process, and run the command again",
							"the temporary server in \"%s\" did not stop: process %d is still running", directory.text,
							(int) pid);
	}
	return true;
}

bool
ha_work_server_stop(const HaLocal *local, const char *name, HaFault *fault)
{
	return stop_server(local, name, SIGINT, fault);
}

static void
remove_sockets(const HaLocal *local)
{
	HaPath link = ha_work_path(local, SOCKETS_LINK);
	char directory[sizeof(SOCKETS_TEMPLATE)] = "";
	struct stat about;

	if (readlink(link.text, directory, sizeof(directory) - 1) == sizeof(directory) - 1 &&
		strncmp(directory, SOCKETS_TEMPLATE, strcspn(SOCKETS_TEMPLATE, "X")) == 0 && lstat(directory, &about) == 0 &&
		about.st_uid == geteuid())
		(void) ha_files_remove_tree(directory, HA_FILE_WARN);
	ha_files_discard(link.text);
}

static bool
stop_all(const HaLocal *local, HaFault *fault)
{
	HaUs deadline_us = ha_clock_now().mono_us + STOP_LIMIT_US;

	while (kill_programs(local) > 0)
	{
		if (!pause_until(deadline_us))
			return ha_fault(fault, NULL, "the processes of an earlier pg_upgrade did not end");
	}

	/* The old server stops cleanly, because its data is still needed. */
	if (!stop_server(local, HA_WORK_NEW, SIGQUIT, fault) || !stop_server(local, HA_WORK_OLD, SIGINT, fault))
		return false;
	remove_sockets(local);
	return true;
}

/* ---- The watcher ---- */

/*
 * The command and its watcher share a lock on the scratch folder. So the next command waits until the watcher of a
 * killed one has finished. This function returns the locked descriptor, or -1 with errno.
 */
static int
lock_scratch(const HaLocal *local)
{
	HaUs deadline_us = ha_clock_now().mono_us + 3 * STOP_LIMIT_US;
	int fd = open(ha_work_path(local, HA_WORK_SCRATCH).text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	while (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
	{
		if (!pause_until(deadline_us))
		{
			close(fd);
			errno = EWOULDBLOCK;
			return -1;
		}
	}
	return fd;
}

bool
ha_work_servers_stop_all(const HaLocal *local, HaFault *fault)
{
	int lock = lock_scratch(local);
	bool ok;

	if (lock < 0 && errno == EWOULDBLOCK)
		return ha_fault(fault, "wait until it has ended", "another command is upgrading \"%s\"", local->data);
	ok = stop_all(local, fault);
	if (lock >= 0)
		close(lock);
	return ok;
}

/* The watcher waits for the end of its pipe, which comes when the command closes it or dies. */
static void
watch(const HaLocal *local, int pipe_end, int lock)
{
	char byte;

	(void) setsid();
	(void) dup2(pipe_end, STDIN_FILENO);
	(void) dup2(lock, STDOUT_FILENO);
	ha_process_close_from(STDERR_FILENO);
	while (read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR)
		continue;
	_exit(stop_all(local, HA_FAULT_IGNORED) ? 0 : 1);
}

static bool
start_watcher(HaWorkServers *servers)
{
	int lock = lock_scratch(servers->local);
	int ends[2];

	if (lock < 0)
		return false;
	if (pipe2(ends, O_CLOEXEC) == 0)
	{
		servers->watcher = fork();
		if (servers->watcher == 0)
			watch(servers->local, ends[0], lock);
		close(ends[0]);
		servers->watcher_fd = ends[1];
		if (servers->watcher < 0)
			close(ends[1]);
	}
	close(lock);
	return servers->watcher > 0;
}

bool
ha_work_servers_begin(HaWorkServers *servers, HaFault *fault)
{
	HaPath scratch = ha_work_path(servers->local, HA_WORK_SCRATCH);
	char *sockets = servers->login.directory;

	servers->watcher = 0;
	servers->login.port = HA_WORK_PORT;
	snprintf(sockets, sizeof(servers->login.directory), SOCKETS_TEMPLATE);
	if (!ha_files_make_directory(scratch.text, 0700, fault))
		return false;
	if (!start_watcher(servers))
		return ha_fault(fault, NULL, "cannot use directory \"%s\": %s", scratch.text, strerror(errno));
	remove_sockets(servers->local);
	if (mkdtemp(sockets) == NULL || symlink(sockets, ha_work_path(servers->local, SOCKETS_LINK).text) != 0)
		return ha_fault(fault, NULL, "could not create a socket directory in \"/tmp\": %s", strerror(errno));
	return ha_work_write(ha_path("%s/pg_hba.conf", scratch.text).text, "local all all trust\n", fault);
}

void
ha_work_servers_end(HaWorkServers *servers)
{
	if (servers->watcher <= 0)
		return;
	close(servers->watcher_fd);
	while (waitpid(servers->watcher, NULL, 0) < 0 && errno == EINTR)
		continue;
	servers->watcher = 0;
}

/* ---- Starting ---- */

bool
ha_work_server_configure(const HaWorkServers *servers, const char *name, HaFault *fault)
{
	bool is_old = strcmp(name, HA_WORK_OLD) == 0;
	char lines[3 * PATH_MAX];

	/* The old server must not remove WAL, because its archive and its standbys may still need it. */
	snprintf(lines, sizeof(lines), "ssl = off\nident_file = '/dev/null'\nport = %d\nwal_keep_size = %s\n", HA_WORK_PORT,
			 is_old ? "1000TB" : "0");
	(void) ha_conffile_add(lines, sizeof(lines), "unix_socket_directories", servers->login.directory);
	(void) ha_conffile_add(lines, sizeof(lines), "hba_file",
						   ha_work_path(servers->local, HA_WORK_SCRATCH "/pg_hba.conf").text);
	return ha_work_configure(servers->local, name, is_old ? servers->local->major : servers->major, lines, fault);
}

bool
ha_work_server_start(const HaWorkServers *servers, const char *name, HaFault *fault)
{
	const HaLocal *local = servers->local;
	HaPath pg_ctl = ha_path("%s/pg_ctl", strcmp(name, HA_WORK_OLD) == 0 ? local->programs : servers->programs);
	HaPath directory = ha_work_path(local, name);
	HaPath scratch = ha_work_path(local, HA_WORK_SCRATCH);
	HaPath logs = ha_work_path(local, HA_WORK_LOG);
	HaPath log = ha_path("%s/%s_server.log", logs.text, name);
	const char *const argv[] = {pg_ctl.text, "start", "--silent", "--timeout=600", "-D", directory.text, "-l", log.text,
								"-o",		 "-b",	  NULL};

	(void) ha_files_make_directory(logs.text, 0700, HA_FILE_WARN);
	if (ha_work_run(&(HaProcessJob){argv, .directory = scratch.text, .limit_us = HA_WORK_STEP_LIMIT_US}, fault))
		return true;
	snprintf(fault->hint, sizeof(fault->hint), "see \"%.400s\"", log.text);
	return ha_fault_prefix(fault, "could not start the %s version for the upgrade: ", name);
}
