/*
 * ownership.c: of machine.h, lets root work with directories that another account must own.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "manager/machine.h"
#include "common/files.h"

#define PATHS_MAX 8

static int to_lender = -1;
static pid_t lender;

bool
ha_machine_hand_over(const char *directory, const struct passwd *account, HaFault *fault)
{
	HaPath parent = ha_machine_absolute(directory);
	struct stat about;
	mode_t mask;
	bool ok;

	if (lstat(directory, &about) == 0 && !(S_ISDIR(about.st_mode) && about.st_uid == 0 && ha_files_is_empty(directory)))
		return true;
	*strrchr(parent.text, '/') = '\0';
	mask = umask(022);
	ok = (parent.text[0] == '\0' || ha_files_make_directory(parent.text, 0755, fault)) &&
		(mkdir(directory, 0700) == 0 || errno == EEXIST || ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, directory)) &&
		(lchown(directory, account->pw_uid, account->pw_gid) == 0 ||
		 ha_file_fault(fault, HA_FILE_SET_PERMISSIONS, directory));
	umask(mask);
	return ok;
}

bool
ha_machine_become_owner_of(const char **const *paths, bool may_be_new, HaFault *fault)
{
	static HaPath kept[PATHS_MAX];
	bool is_usable = geteuid() == 0 && (may_be_new || ha_files_exists(*paths[0]));
	bool is_new = is_usable && may_be_new && ha_files_is_empty(*paths[0]);
	const struct passwd *owner = is_usable ? ha_machine_owner(ha_path(is_new ? "%s/new" : "%s", *paths[0]).text) : NULL;

	for (int i = 0; owner != NULL && i < PATHS_MAX && paths[i] != NULL; i++)
	{
		if (*paths[i] == NULL || strcmp(*paths[i], "-") == 0)
			continue;
		kept[i] = ha_machine_absolute(*paths[i]);
		*paths[i] = kept[i].text;
	}
	if (owner != NULL && !(ha_machine_hand_over(*paths[0], owner, fault) && ha_machine_become(owner, fault)))
		return false;
	for (int i = 0; owner != NULL && paths[i] != NULL; i++)
	{
		if (*paths[i] != NULL && access(*paths[i], F_OK) != 0 && errno == EACCES)
			return ha_fault(fault, "use a place that this account can enter, such as /srv",
							"the command runs as %s, who owns the repository and cannot reach \"%s\"", owner->pw_name,
							*paths[i]);
	}
	return true;
}

static void
await_lender(void)
{
	close(to_lender);
	(void) waitpid(lender, NULL, 0);
}

/* The account may not remove a directory from one of root's, so a child stays root for that alone. */
bool
ha_machine_lend(const char *const directories[3], const struct passwd *account, HaFault *fault)
{
	bool is_new[3];
	int ends[2];

	for (int i = 0; i < 3; i++)
	{
		is_new[i] = directories[i] != NULL && !ha_files_exists(directories[i]);
		if (directories[i] != NULL && !ha_machine_hand_over(directories[i], account, fault))
			return false;
	}
	if (pipe2(ends, O_CLOEXEC) != 0 || (lender = fork()) < 0)
		return ha_fault(fault, NULL, "could not start a process: %s", strerror(errno));
	close(ends[lender == 0]);
	to_lender = ends[1];
	if (lender != 0)
		return atexit(await_lender) == 0;
	while (read(ends[0], &(char){0}, 1) < 0 && errno == EINTR)
		continue;
	for (int i = 0; i < 3; i++)
	{
		if (is_new[i])
			(void) rmdir(directories[i]);
	}
	_exit(0);
}
