/*
 * machine.c: see machine.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/machine.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/path.h"
#include "common/process.h"

#define LIST_US (30 * 1000 * HA_US_PER_MS)
#define CONTROL_US (600 * 1000 * HA_US_PER_MS)
#define LISTED_MAX 64
#define PROGRAMS "/usr/lib/postgresql/%d/bin"

typedef struct Listed
{
	int major;
	char name[64];
	HaPath data;
	HaPath log;
} Listed;

typedef struct List
{
	size_t data_column;
	size_t log_column;
	int count;
	Listed server[LISTED_MAX];
} List;

static const Listed *located;
static int controller = -1;

/* ---- Finding ---- */

static const char *
configurations(void)
{
	const char *named = getenv("PG_CLUSTER_CONF_ROOT");

	return named != NULL && named[0] != '\0' ? named : "/etc/postgresql";
}

static HaPath
trimmed(const char *text, size_t length)
{
	while (length > 0 && text[length - 1] == ' ')
		length--;
	return ha_path("%.*s", (int) length, text);
}

/* A path may hold spaces, so the heading says where the columns are. */
static void
hear(void *self, const char *line)
{
	List *list = self;
	Listed *server = &list->server[list->count];

	if (list->log_column == 0 && strstr(line, "Data directory") != NULL && strstr(line, "Log file") != NULL)
	{
		list->data_column = (size_t) (strstr(line, "Data directory") - line);
		list->log_column = (size_t) (strstr(line, "Log file") - line);
	}
	else if (list->log_column > list->data_column && strlen(line) > list->log_column && list->count < LISTED_MAX &&
			 sscanf(line, "%2d %63s", &server->major, server->name) == 2)
	{
		server->data = trimmed(line + list->data_column, list->log_column - list->data_column);
		server->log = trimmed(line + list->log_column, strlen(line + list->log_column));
		list->count += server->data.text[0] == '/' ? 1 : 0;
	}
}

static const List *
listed_servers(void)
{
	static List list;
	const char *const argv[] = {"/usr/bin/pg_lsclusters", NULL};
	const HaProcessJob job = {.argv = argv,
							  .keep_environment = true,
							  .errors_apart = true,
							  .limit_us = LIST_US,
							  .line = hear,
							  .self = &list};
	HaProcessEnd end;
	glob_t found;

	if (glob(ha_path("%s/*/*/postgresql.conf", configurations()).text, 0, NULL, &found) == 0)
		(void) ha_process_run(&job, &end);
	globfree(&found);
	return &list;
}

static HaPath
whole(const char *path)
{
	HaPath real;
	char here[PATH_MAX];

	if (realpath(path, real.text) != NULL)
		return real;
	return path[0] == '/' || getcwd(here, sizeof(here)) == NULL ? ha_path("%s", path) : ha_path("%s/%s", here, path);
}

static bool
choose(const List *list, HaFault *fault)
{
	char names[400] = "";
	int members = 0;

	for (int i = 0; i < list->count; i++)
	{
		const Listed *server = &list->server[i];
		bool member = ha_local_is_of_member(server->data.text, "");

		members += member ? 1 : 0;
		located = member || list->count == 1 ? server : located;
		snprintf(names + strlen(names), sizeof(names) - strlen(names), "%s%.100s", i > 0 ? ", " : "",
				 server->data.text);
	}
	return list->count <= 1 || members == 1 ||
		ha_fault(fault, "name one with --data", "this machine has several servers: %s", names);
}

/* Where the program lies beside a server's, those are meant. */
static bool
lies_apart(void)
{
	HaPath self = whole("/proc/self/exe");

	*strrchr(self.text, '/') = '\0';
	return !ha_files_exists(ha_path("%s/postgres", self.text).text);
}

bool
ha_machine_locate(HaLocalPlaces *places, HaFault *fault)
{
	static HaPath config;
	static HaPath programs;
	const List *list = listed_servers();
	HaFault ignored;
	int major = 0;

	if (places->data == NULL)
		places->data = getenv("PGDATA");
	if (places->data == NULL && !choose(list, fault))
		return false;
	for (int i = 0; i < list->count && places->data != NULL; i++)
	{
		if (strcmp(whole(list->server[i].data.text).text, whole(places->data).text) == 0)
			located = &list->server[i];
	}
	if (located != NULL)
	{
		config = ha_path("%s/%d/%s", configurations(), located->major, located->name);
		places->data = located->data.text;
		places->config = places->config != NULL ? places->config : config.text;
		major = located->major;
	}
	else if (places->data != NULL)
		(void) ha_pgdata_major(places->data, &major, &ignored);
	programs = ha_path(PROGRAMS, major);
	if (places->programs == NULL && lies_apart() && ha_files_exists(ha_path("%s/postgres", programs.text).text))
		places->programs = programs.text;
	return true;
}

const char *
ha_machine_log(void)
{
	return located != NULL ? located->log.text : NULL;
}

/* ---- Starting and stopping ---- */

static bool
control(bool start, HaFault *fault)
{
	HaPath major = ha_path("%d", located->major);
	const char *const argv[] = {"/usr/bin/pg_ctlcluster", major.text, located->name, start ? "start" : "stop", NULL};
	const HaProcessJob job = {.argv = argv, .keep_environment = true, .directory = "/", .limit_us = CONTROL_US};
	char why[HA_PROCESS_TAIL_SIZE + 64];
	HaProcessEnd end;

	if (ha_process_run(&job, &end))
		return true;
	ha_process_end_text(&end, why, sizeof(why));
	return ha_fault(fault, NULL, "pg_ctlcluster %d %s %s %s", located->major, located->name, argv[3], why);
}

/* It ends with its parent, whose end of the socket then closes. Ctrl-C is for the parent, which may need it yet. */
static bool
start_controller(HaFault *fault)
{
	int pair[2];
	pid_t pid = socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) == 0 ? fork() : -1;
	char start;

	if (pid < 0)
		return ha_fault(fault, NULL, "no process can be started: %s", strerror(errno));
	close(pair[pid == 0 ? 0 : 1]);
	controller = pair[0];
	if (pid > 0)
		return true;
	setsid();
	while (recv(pair[1], &start, 1, 0) == 1)
	{
		HaFault said = {.text = ""};

		(void) control(start != 0, &said);
		send(pair[1], &said, sizeof(said), MSG_NOSIGNAL);
	}
	_exit(0);
}

bool
ha_machine_control(bool start, HaFault *fault)
{
	char asked = start ? 1 : 0;
	ssize_t count = -1;

	if (controller < 0)
		return control(start, fault);
	if (send(controller, &asked, 1, MSG_NOSIGNAL) == 1)
	{
		while ((count = recv(controller, fault, sizeof(*fault), 0)) < 0 && errno == EINTR)
			continue;
	}
	return count == sizeof(*fault) ? fault->text[0] == '\0' : ha_fault(fault, NULL, "pg_ctlcluster could not be run");
}

/* ---- The owner ---- */

/* Of a directory that is not there yet: whoever owns the nearest one above it, or postgres. */
static const struct passwd *
owner_of(HaPath path)
{
	struct stat about = {0};
	bool there = ha_files_exists(path.text);

	while (stat(path.text, &about) != 0 && strrchr(path.text, '/') != NULL)
		*strrchr(path.text, '/') = '\0';
	return about.st_uid != 0 ? getpwuid(about.st_uid) : there ? NULL : getpwnam("postgres");
}

/* Whoever owns a link chooses the file. */
static bool
is_of_another(const char *path, const struct passwd *owner)
{
	struct stat about;

	return (stat(path, &about) == 0 && about.st_uid != 0 && about.st_uid != owner->pw_uid) ||
		(lstat(path, &about) == 0 && about.st_uid != 0 && about.st_uid != owner->pw_uid);
}

/*
 * The owner can take over a process of his, and could type into root's shell by its controlling terminal (TIOCSTI).
 * Without that it still reads, writes and gets Ctrl-C. The leader of a session has no shell behind it.
 */
static void
leave_terminal(void)
{
	int fd = getsid(0) != getpid() ? open("/dev/tty", O_RDWR | O_CLOEXEC) : -1;

	if (fd < 0)
		return;
	(void) ioctl(fd, TIOCNOTTY);
	close(fd);
}

bool
ha_machine_become_owner(HaLocalPlaces *places, bool controls, HaFault *fault)
{
	static HaPath kept[4];
	const char **path[4] = {&places->data, &places->config, &places->key, &places->programs};
	const struct passwd *owner = geteuid() == 0 ? owner_of(whole(places->data)) : NULL;

	if (owner == NULL || owner->pw_uid == 0)
		return true;
	/* Or the owner of the configuration could choose, by data_directory, as whom his settings run. */
	if (places->config != NULL &&
		(is_of_another(places->config, owner) ||
		 is_of_another(ha_path("%s/postgresql.conf", places->config).text, owner)))
		return ha_fault(fault, NULL, "\"%s\" and \"%s\" have different owners", places->config, places->data);
	if (controls && located != NULL && !start_controller(fault))
		return false;
	for (int i = 0; i < 4; i++)
	{
		if (*path[i] == NULL)
			continue;
		kept[i] = whole(*path[i]);
		*path[i] = kept[i].text;
	}
	leave_terminal();
	setenv("SUDO_USER", "root", 0); /* for the events, which say who asked */
	setenv("HOME", owner->pw_dir, 1);
	setenv("USER", owner->pw_name, 1);
	setenv("LOGNAME", owner->pw_name, 1);
	if (initgroups(owner->pw_name, owner->pw_gid) != 0 || setgid(owner->pw_gid) != 0 || setuid(owner->pw_uid) != 0)
		return ha_fault(fault, NULL, "root can't become the user %s: %s", getenv("USER"), strerror(errno));
	(void) prctl(PR_SET_DUMPABLE, 1); /* or its children could not read the files that it holds for them in /proc */
	return access(whole(".").text, X_OK) == 0 || chdir("/") == 0;
}
