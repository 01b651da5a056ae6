/*
 * argv.h: splits the command in a setting into words as a shell would, without a shell.
 *
 * Blanks separate words. 'Single quotes' keep everything; "double quotes" keep everything but \" and \\; outside
 * quotes a backslash keeps the next character. There are no variables, patterns, pipes or redirections. Characters
 * that would mean one of these to a shell are refused outside quotes, so that nobody expects them to work. The first
 * word is the absolute path of the program.
 */
#ifndef HA_COMMON_PURE_ARGV_H
#define HA_COMMON_PURE_ARGV_H

#include <stdbool.h>
#include <stddef.h>

#define HA_ARGV_WORDS_MAX 32
#define HA_ARGV_BYTES_MAX 1024

typedef struct HaArgv
{
	size_t count;					   /* 0 = the command is empty: there is nothing to run */
	char *word[HA_ARGV_WORDS_MAX + 1]; /* into bytes, so the struct must not be copied; ends with NULL */
	char bytes[HA_ARGV_BYTES_MAX];
} HaArgv;

/* NULL when the command could be split; else what is wrong with it, for a message: never freed, never changed. */
extern const char *ha_argv_split(const char *command, HaArgv *argv);

#endif
