/*
 * path.h: a formatted path or short text, without allocation.
 */
#ifndef HA_COMMON_PATH_H
#define HA_COMMON_PATH_H

#include <limits.h>

/* Returned by value, so that it can be an argument. */
typedef struct HaPath
{
	char text[PATH_MAX];
} HaPath;

/* Empty if it does not fit. */
extern HaPath ha_path(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* This function quotes a word, if need be, for a line that the user pastes into a shell. */
extern HaPath ha_path_quoted(const char *word);

#endif
