/*
 * command_output.h: the warnings and the progress that a command writes to standard error while it works.
 */
#ifndef HA_STATUS_COMMAND_OUTPUT_H
#define HA_STATUS_COMMAND_OUTPUT_H

#include "common/fault.h"
#include "status/pure/translation.h"

/* Errors, warnings and ha_command_text() are in this language. */
extern HaLanguage ha_command_language;

/* Formats a message, and translates it into ha_command_language. */
extern HaTranslated ha_command_text(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* A warning, or a line about what goes on. */
extern void ha_command_warn(const HaFault *fault);

/* This calls ha_private_output(), and warns if the shell of another account has made a file that stays public. */
extern void ha_command_protect_output(void);

extern void ha_command_say(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* ha_command_say() for those who tell how far they are. */
extern HaTeller ha_command_teller(void);

/* This function writes "pg_haops HEAD: KINDTEXT" as one line, and replaces the control characters of the text. */
extern void ha_command_put_line(const char *head, const char *kind, const char *text);

#endif
