/*
 * text.h: builds texts in a buffer of fixed size that are always valid UTF-8.
 *
 * A text that does not fit is cut between two characters and marked `cut`. It always ends with a zero byte. The caller
 * says whether the added words are ours (ha_text_add) or came from outside (ha_text_add_foreign), such as a program's
 * output or a name; those are escaped. Nothing is allocated, and no pointer to the added text is kept.
 */
#ifndef HA_COMMON_PURE_TEXT_H
#define HA_COMMON_PURE_TEXT_H

#include <stdbool.h>
#include <stddef.h>

/* Chinese cards and commands name this page when something is wrong. */
#define HA_CHINESE_HELP_PAGE "docs/zh-CN/troubleshooting.md"

typedef enum HaLanguage
{
	HA_LANGUAGE_EN,
	HA_LANGUAGE_ZH,
	HA_LANGUAGE_COUNT
} HaLanguage;

typedef struct HaText
{
	char *bytes;   /* the caller's */
	size_t size;   /* > 0, with the closing zero */
	size_t length; /* < size */
	bool cut;	   /* something did not fit; what comes after is dropped too */
} HaText;

/* An empty text in `bytes`. */
extern HaText ha_text(char *bytes, size_t size);

/* Adds our own words, which must be valid UTF-8. */
extern void ha_text_add(HaText *text, const char *words);

/* Adds by a format. No single call may make more than 511 bytes; what is beyond is cut. */
extern void ha_text_format(HaText *text, const char *format, ...)
#ifdef __GNUC__
	__attribute__((format(printf, 2, 3)))
#endif
	;

/*
 * Adds `count` bytes from outside on one line: control characters and bytes that are not UTF-8 become \n, \t or \xNN.
 * Code points that turn the direction of writing or hide themselves are control characters too.
 */
extern void ha_text_add_foreign(HaText *text, const char *bytes, size_t count);

/* Replaces by '?', in place, the bytes that ha_text_add_foreign() would escape. For a terminal or a log. */
extern void ha_text_clean(char *text);

/*
 * Adds valid UTF-8 of which no client of a chat may make more than text: what begins a mention, a tag, a link or a
 * format is replaced by its full-width look-alike. `markdown`: the receiver reads markdown, too.
 */
extern void ha_text_add_harmless(HaText *text, const char *words, bool markdown);

/* Bytes of the character that begins here, 1 to 4; 0 when it is no valid UTF-8 (overlong, surrogate, cut off). */
extern size_t ha_text_char_bytes(const char *bytes, size_t count);

#endif
