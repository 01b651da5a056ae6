/*
 * prompt.c: see prompt.h.
 */
#include "common/prompt.h"

#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <strings.h>
#include <termios.h>
#include <unistd.h>

#include "common/signals.h"

/* Signals are caught by now, so they must be watched too. */
static size_t
read_line(char *line, size_t size)
{
	struct pollfd wait[] = {{STDIN_FILENO, POLLIN, 0}, {ha_signals_fd(), POLLIN, 0}};
	size_t length = 0;
	char byte;

	while (length + 1 < size && !ha_process_interrupted())
	{
		if (poll(wait, 2, -1) <= 0 || wait[0].revents == 0)
			continue;
		if (read(STDIN_FILENO, &byte, 1) != 1 || byte == '\n')
			break;
		line[length++] = byte;
	}
	line[length] = '\0';
	return length;
}

size_t
ha_prompt_secret(const char *question, char *line, size_t size)
{
	struct termios before;
	bool terminal = tcgetattr(STDIN_FILENO, &before) == 0;
	size_t length;

	if (terminal)
	{
		struct termios quiet = before;

		quiet.c_lflag = (quiet.c_lflag & ~(tcflag_t) ECHO) | ECHONL;
		tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
		(void) fprintf(stderr, "%s: ", question);
	}
	length = read_line(line, size);
	if (terminal)
		tcsetattr(STDIN_FILENO, TCSANOW, &before);
	return length;
}

bool
ha_prompt_confirm(const char *question)
{
	char line[80];

	(void) fprintf(stderr, "%s [y/N] ", question);
	(void) read_line(line, sizeof(line));
	return !ha_process_interrupted() && (strcasecmp(line, "y") == 0 || strcasecmp(line, "yes") == 0);
}
