/*
 * postmaster_opts.c: see postmaster_opts.h.
 */
#include "pgtools/postmaster_opts.h"

#include <stdlib.h>
#include <string.h>

#include "common/files.h"
#include "common/path.h"

#define OPTIONS_BYTES_MAX 65536

/* Of the one-letter options, those that decide who gets in. Without a value here, it is the option's argument. */
static const struct
{
	char letter;
	const char *name;
	const char *value;
} letters[] = {{'k', "unix_socket_directories", NULL},
			   {'h', "listen_addresses", NULL},
			   {'i', "listen_addresses", "*"},
			   {'l', "ssl", "on"}};

HaPostmasterOpts
ha_postmaster_opts_open(const char *data_directory)
{
	char *text = ha_files_read(ha_path("%s/postmaster.opts", data_directory).text, OPTIONS_BYTES_MAX, NULL);

	return (HaPostmasterOpts){.text = text,
							  .rest = text,
							  .binary_upgrade = text != NULL && strstr(text, " \"-b\"") != NULL};
}

/* PostgreSQL writes each argument in double quotes. */
static char *
next_word(HaPostmasterOpts *options)
{
	return strsep(&options->rest, "\"") != NULL ? strsep(&options->rest, "\"") : NULL;
}

static bool
take_setting(HaPostmasterOpts *options, char *setting)
{
	char *equals = setting != NULL ? strchr(setting, '=') : NULL;

	if (equals == NULL)
		return false;
	*equals = '\0';
	for (char *c = setting; *c != '\0'; c++)
		*c = (char) (*c == '-' ? '_' : *c);
	options->name = setting;
	options->value = equals + 1;
	return true;
}

bool
ha_postmaster_opts_next(HaPostmasterOpts *options)
{
	for (char *word; (word = next_word(options)) != NULL;)
	{
		if (word[0] != '-' || word[1] == '\0')
			continue;
		if (word[1] == 'D')
			options->directory = word[2] != '\0' ? word + 2 : next_word(options);
		options->by_letter = word[1] != 'c' && word[1] != '-';
		if (!options->by_letter && take_setting(options, word[2] != '\0' ? word + 2 : next_word(options)))
			return true;
		for (size_t i = 0; i < sizeof(letters) / sizeof(letters[0]); i++)
		{
			if (word[1] != letters[i].letter)
				continue;
			options->name = letters[i].name;
			options->value = letters[i].value != NULL ? letters[i].value :
				word[2] != '\0'						  ? word + 2 :
														next_word(options);
			return options->value != NULL;
		}
	}
	return false;
}

void
ha_postmaster_opts_close(HaPostmasterOpts *options)
{
	free(options->text);
}
