/*
 * command_output.c: see command_output.h.
 */
#include "status/command_output.h"
#include "common/private.h"

#include <stdarg.h>
#include <stdio.h>

#define TEXT_SIZE 2048

HaLanguage ha_command_language = HA_LANGUAGE_EN;

HaTranslated
ha_command_text(const char *format, ...)
{
	char text[HA_TRANSLATION_SIZE];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	return ha_translated(text, ha_command_language);
}

void
ha_command_put_line(const char *head, const char *kind, const char *text)
{
	HaTranslated translated;

	if (ha_command_language != HA_LANGUAGE_EN)
	{
		translated = ha_translated(text, ha_command_language);
		text = translated.text;
	}
	fflush(stdout);
	fprintf(stderr, "pg_haops%s%s: %s", head[0] != '\0' ? " " : "", head,
			ha_translated(kind, ha_command_language).text);
	for (const char *c = text; *c != '\0'; c++)
		fputc((unsigned char) *c < ' ' || *c == 0x7f ? '?' : *c, stderr);
	fputc('\n', stderr);
}

void
ha_command_warn(const HaFault *fault)
{
	ha_command_put_line("", "warning: ", fault->text);
	if (fault->hint[0] != '\0')
		ha_command_put_line("", "hint: ", fault->hint);
}

void
ha_command_say(const char *format, ...)
{
	char text[TEXT_SIZE];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	ha_command_put_line("", "", text);
}

static void
say_line(void *self, const char *text)
{
	(void) self;
	ha_command_say("%s", text);
}

HaTeller
ha_command_teller(void)
{
	return (HaTeller){say_line, NULL};
}

void
ha_command_protect_output(void)
{
	HaFault fault;

	if (!ha_private_output(&fault))
		ha_command_warn(&fault);
}
