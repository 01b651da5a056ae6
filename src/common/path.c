/*
 * path.c: see path.h.
 */
#include "common/path.h"

#include <stdarg.h>
#include <stdio.h>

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
