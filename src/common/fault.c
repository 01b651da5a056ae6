/*
 * fault.c: see fault.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/fault.h"
#include "common/pure/text.h"

static void
fill(HaFault *fault, const char *hint, const char *format, va_list args)
{
	fault->code = HA_FAULT_OTHER;
	fault->sqlstate[0] = '\0';
	vsnprintf(fault->text, sizeof(fault->text), format, args);
	snprintf(fault->hint, sizeof(fault->hint), "%s", hint != NULL ? hint : "");
}

bool
ha_fault(HaFault *fault, const char *hint, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	fill(fault, hint, format, args);
	va_end(args);
	fault->lasting = false;
	return false;
}

bool
ha_fault_lasting(HaFault *fault, const char *hint, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	fill(fault, hint, format, args);
	va_end(args);
	fault->lasting = true;
	return false;
}

bool
ha_fault_coded(HaFault *fault, HaFaultCode code, const char *hint, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	fill(fault, hint, format, args);
	va_end(args);
	fault->lasting = false;
	fault->code = code;
	return false;
}

bool
ha_fault_has_sqlstate(const HaFault *fault, const char *sqlstate)
{
	return strcmp(fault->sqlstate, sqlstate) == 0;
}

bool
ha_fault_prefix(HaFault *fault, const char *format, ...)
{
	char text[sizeof(fault->text)];
	size_t length;
	va_list args;

	memcpy(text, fault->text, sizeof(text));
	va_start(args, format);
	vsnprintf(fault->text, sizeof(fault->text), format, args);
	va_end(args);
	length = strlen(fault->text);
	snprintf(fault->text + length, sizeof(fault->text) - length, "%s", text);
	return false;
}

bool
ha_fault_hint(HaFault *fault, const char *hint)
{
	snprintf(fault->hint, sizeof(fault->hint), "%s", hint);
	return false;
}

bool ha_fault_keeps_utf8;

void
ha_fault_clean(char *text)
{
	if (ha_fault_keeps_utf8)
	{
		ha_text_clean(text);
		return;
	}
	for (char *c = text; *c != '\0'; c++)
	{
		if (*c < ' ' || *c > '~')
			*c = '?';
	}
}
