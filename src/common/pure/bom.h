/*
 * bom.h: the byte order mark, with which editors on Windows begin a file.
 */
#ifndef HA_COMMON_PURE_BOM_H
#define HA_COMMON_PURE_BOM_H

#include <stdbool.h>
#include <string.h>

/* Its length in UTF-8; 0 if there is none. */
static inline size_t
ha_bom_length(const char *text, size_t length)
{
	return length >= 3 && memcmp(text, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0;
}

static inline bool
ha_bom_is_utf16(const char *text, size_t length)
{
	return length >= 2 && (memcmp(text, "\xFF\xFE", 2) == 0 || memcmp(text, "\xFE\xFF", 2) == 0);
}

#endif
