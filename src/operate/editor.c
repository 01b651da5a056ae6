/*
 * editor.c: see editor.h.
 */
#include "operate/editor.h"

#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/files.h"
#include "status/command_output.h"

#define TEXT_BYTES_MAX ((size_t) 4 * 1024 * 1024)

/* This does not use common/process, because an editor needs the terminal and takes as long as its user does. */
static bool
run_editor(const char *path)
{
	const char *const argv[] = {"sh", "-c", "${VISUAL:-${EDITOR:-vi}} \"$0\"", path, NULL};
	int status;
	pid_t pid;

	return posix_spawn(&pid, "/bin/sh", NULL, NULL, (char *const *) argv, environ) == 0 &&
		waitpid(pid, &status, 0) == pid && status == 0;
}

bool
ha_editor_run(HaEditor *editor, const char *text, HaFault *fault)
{
	int fd;

	*editor = (HaEditor){"/tmp/pg_haops.XXXXXX.conf"};
	fd = mkstemps(editor->path, strlen(".conf"));
	if (fd < 0 || dprintf(fd, "%s", text) < 0 || close(fd) != 0)
		return ha_file_fault(fault, HA_FILE_WRITE, editor->path);
	if (run_editor(editor->path))
		editor->text = ha_files_read(editor->path, TEXT_BYTES_MAX, &editor->length);
	return editor->text != NULL ||
		ha_fault(fault, "check the environment variables VISUAL and EDITOR",
				 "the editor failed, or the edited file could not be read; nothing was changed");
}

void
ha_editor_end(HaEditor *editor, bool accepted)
{
	if (accepted || editor->text == NULL)
		ha_files_discard(editor->path);
	else
		ha_command_say("your edited text is saved in \"%s\"", editor->path);
	free(editor->text);
}
