/*
 * event_decode.c: see event_decode.h.
 */
#include "status/pure/event_decode.h"

#define DIGITS_MAX 19

/* The length of the argument at `text`: up to the literal that follows its placeholder. -1 = it is not of its type. */
static int
arg_length(const char *placeholder, const char *text)
{
	const char *literal = placeholder + 2;
	size_t compared = strcspn(literal, "%#$");
	int length = 0;

	if (*placeholder == '#')
	{
		int sign = *text == '-';

		length = (int) strspn(text + sign, "0123456789");
		return length >= 1 && length <= DIGITS_MAX ? sign + length : -1;
	}
	compared += literal[compared] == '\0'; /* the last literal must end the text */
	while (text[length] != '\0' && strncmp(text + length, literal, compared) != 0 &&
		   !(*placeholder == '$' && text[length] == ' '))
		length++;
	return length;
}

/* A text of the greatest length was cut, and may end before the pattern does. */
static bool
match(const char *pattern, HaEventRecord *record)
{
	HaEventArg arg[HA_EVENT_ARGS_MAX] = {{0}};
	int at = 0;

	for (; *pattern != '\0' && at < HA_EVENT_TEXT_SIZE - 1; pattern++)
	{
		int position = ha_pattern_arg(pattern);
		int length = position != 0 ? arg_length(pattern++, record->text + at) : 1;

		if (length < 0 || (position == 0 && *pattern != record->text[at]))
			return false;
		if (position != 0)
			arg[position - 1] = (HaEventArg){(uint8_t) at, (uint8_t) length};
		at += length;
	}
	if (record->text[at] != '\0')
		return false;
	memcpy(record->arg, arg, sizeof(arg));
	return true;
}

void
ha_event_decode(HaEventRecord *record)
{
	HaEventText pattern;

	if (ha_event_type(record->code)->kind == record->kind &&
		ha_event_stored_pattern(record->code, record->detail, &pattern))
		return;
	for (record->code = HA_EV_UNKNOWN + 1; record->code < HA_EV_COUNT; record->code++)
	{
		const HaEventType *type = ha_event_type(record->code);
		uint32_t details = type->detail != NULL ? HA_EVENT_DETAILS_MAX : 1;

		for (record->detail = 0; type->kind == record->kind && record->detail < details; record->detail++)
			if (ha_event_stored_pattern(record->code, record->detail, &pattern) && match(pattern.text, record))
				return;
	}
	record->code = HA_EV_UNKNOWN;
	record->detail = 0;
	memset(record->arg, 0, sizeof(record->arg));
}

HaEventRecord
ha_event_from_text(uint32_t kind, HaSeverity severity, const char *text)
{
	HaEventRecord record = {.kind = kind, .severity = severity};

	ha_event_set_text(&record, text);
	ha_event_decode(&record);
	return record;
}
