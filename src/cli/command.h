/*
 * command.h: what the commands of the program share: exit codes, options from a table, output.
 *
 * Results go to standard output; errors, hints and progress go to standard error, one line each. An error is one
 * sentence, its hint another.
 */
#ifndef HA_CLI_COMMAND_H
#define HA_CLI_COMMAND_H

#include <stdbool.h>

#include "common/option_list.h"
#include "common/path.h"
#include "status/command_output.h"

/* Exit codes of every command. */
typedef enum HaExit
{
	HA_EXIT_OK = 0,
	HA_EXIT_FAILED = 1,	  /* it was tried, or refused, and nothing was changed unless the message says so */
	HA_EXIT_USAGE = 2,	  /* the command line is wrong; nothing was tried */
	HA_EXIT_UNHEALTHY = 3 /* status, doctor: they worked, and the cluster is not as it should be */
} HaExit;

/* ---- Options ---- */

typedef enum HaOptionKind
{
	HA_OPTION_FLAG,	  /* bool */
	HA_OPTION_TEXT,	  /* const char *, NULL = not given */
	HA_OPTION_NUMBER, /* long; the default stands there before. With the argument SECONDS or MB it takes units */
	HA_OPTION_LIST	  /* HaOptionList; may be given again */
} HaOptionKind;

typedef struct HaOption
{
	const char *name; /* without the dashes; NULL ends the table */
	HaOptionKind kind;
	void *value;
	const char *argument; /* what stands for its value in the help; NULL for a flag */
	const char *help;	  /* a clause; \n begins another line */
	long min;			  /* of a number */
	long max;
} HaOption;

#define HA_COMMAND_ANY_WORDS (-1) /* As `words`, this lets the command count them itself. */

typedef struct HaCommand
{
	const char *name;
	const char *synopsis; /* what may follow the name, for the help */
	const char *help;	  /* one or more sentences */
	const HaOption *options;
	bool operands;	/* words that are no options may follow "--" */
	int words;		/* or: so many must be there, before, between or after the options; with both, at least */
	bool last_wins; /* an option may be given twice */
} HaCommand;

/*
 * Reads argv[1...]. Returns false when there is nothing more to do: *code is the exit code then (--help, or an error
 * that was told). *operand, unless that is NULL: index of the first word after the options.
 */
extern bool ha_command_read(const HaCommand *command, int argc, char **argv, int *operand, HaExit *code);

/* This function writes the name and the options that have a value now, as words that end with NULL.
 * It leaves out options that can be repeated. */
#define HA_COMMAND_WORDS_MAX 128
extern void ha_command_words(const HaCommand *command, const char *words[HA_COMMAND_WORDS_MAX]);

/* main() sets the example that a command's help shows. */
extern const char *ha_command_example;

/* One of a command's words as a number; false after telling why not. */
extern bool
ha_command_number(const HaCommand *command, const char *name, const char *text, long min, long max, long *number);

/* This function does the same for a number of synchronous standbys, which is HA_SYNC_AUTO for the word "auto". */
extern bool ha_command_sync_mode(const HaCommand *command, const char *name, const char *text, long *mode);

/* Rewrites "name = 'value' # comment" in place as "name=value". An unquoted "name=value" stays as typed. */
extern char *ha_command_setting(char *word);

/* How many letters must be added, dropped, changed or swapped to make one word the other. */
extern int ha_command_distance(const char *a, const char *b);

/* ---- Speaking ---- */

/* This option is for commands that can print Chinese. Their JSON is for programs, and stays English. */
#define HA_LANGUAGE_OPTION(value) {"language", HA_OPTION_TEXT, &(value), "WHICH", "en (default) or zh"}

/* Sets the language from the value of that option, which may be NULL. Returns false after reporting a wrong value. */
extern bool ha_command_set_language(const HaCommand *command, const char *name, bool json, HaExit *code);

/* After a problem, Chinese output names the Chinese page on troubleshooting, which its reader may not know of. */
extern void ha_command_name_help_page(void);

/* Returns the field width with which printf() pads a text to `columns` of a terminal; Chinese takes two each. */
extern int ha_command_field_width(const char *text, int columns);
extern int ha_command_columns(const char *text, size_t length);

/*
 * Sentences for standard output. On a terminal a line is broken between words to fit, and goes on below its text, which
 * begins after `indent` columns, blanks and an arrow. A command of ours is not broken: it is there to be copied.
 */
extern void ha_command_print(int indent, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* "pg_haops NAME: error: ..." and the hint; returns HA_EXIT_FAILED. */
extern HaExit ha_command_fail(const HaCommand *command, const HaFault *fault);

/* The same for a wrong command line; returns HA_EXIT_USAGE. */
extern HaExit
ha_command_misuse(const HaCommand *command, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* "2026-11-22 16:22:51.130 UTC [31709]": how the lines of a log begin. */
#define HA_COMMAND_STAMP_SIZE 64
extern void ha_command_stamp(char stamp[HA_COMMAND_STAMP_SIZE]);

#endif
