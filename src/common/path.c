/*
 * path.c: see path.h.
 */
#include "common/path.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

HaPath
ha_path(const char *format, ...)
{
	HaPath path;
	va_list args;

	va_start(args, format);
	if (vsnprintf(path.text, sizeof(path.text), format, args) >= (int) sizeof(path.text))
		path.text[0] = '\0';
	va_end(args);
	return path;
}

HaPath
ha_path_quoted(const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:";
	HaPath text = {"'"};
	size_t used = 1;

	if (word[0] != '\0' && word[strspn(word, plain)] == '\0')
		return ha_path("%s", word);
	for (; *word != '\0' && used + 6 < sizeof(text.text); word++)
		used += (size_t) snprintf(text.text + used, 5, *word == '\'' ? "'\\''" : "%c", *word);
	text.text[used] = '\'';
	return text;
}
