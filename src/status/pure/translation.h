/*
 * translation.h: translates messages that exist only as English text.
 *
 * The reason of a failure is formatted where it arises, often on another member, and is stored and sent as text. As in
 * gettext, the key of a translation is the message's format string; `make tidy` checks that the source has each key.
 * A translation is only shown: nothing is decided by it, and a text that no key fits is shown as it is.
 */
#ifndef HA_STATUS_PURE_TRANSLATION_H
#define HA_STATUS_PURE_TRANSLATION_H

#include "common/pure/text.h"

#define HA_TRANSLATION_ARGS_MAX 8
#define HA_TRANSLATION_SIZE 1536

typedef struct HaTranslation
{
	const char *english; /* This is a format of printf(), exactly as the source has it. */
	const char *chinese; /* Here %1 to %8 stand for the format's arguments, which may be left out. */
} HaTranslation;

/* Each list ends with a row of NULLs. The file translation_NAME.c says which messages it holds. */
extern const HaTranslation ha_translations_backup[];
extern const HaTranslation ha_translations_command[];
extern const HaTranslation ha_translations_common[];
extern const HaTranslation ha_translations_doctor[];
extern const HaTranslation ha_translations_inspect[];
extern const HaTranslation ha_translations_member[];
extern const HaTranslation ha_translations_notify[];
extern const HaTranslation ha_translations_repair[];
extern const HaTranslation ha_translations_settings[];
extern const HaTranslation ha_translations_system[];

/* This is the list of those lists, which ends with NULL. */
extern const HaTranslation *const ha_translations[];

/*
 * Adds a message in a language. Arguments are translated too, unless they stand in double quotes, and so are the parts
 * of a text between "; " and ": ". A format that ends with ": " is a prefix of its cause. With `cut`, the end of the
 * message may be missing.
 */
extern void ha_translate(HaText *text, const char *message, HaLanguage language, bool cut);

typedef struct HaTranslated
{
	char text[HA_TRANSLATION_SIZE];
} HaTranslated;

/* Returns a complete message in a language. */
extern HaTranslated ha_translated(const char *message, HaLanguage language);

#endif
