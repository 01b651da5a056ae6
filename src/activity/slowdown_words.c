/*
 * slowdown_words.c: puts the sentences of slowdown.h together, in each language.
 */
#include <stdio.h>
#include <string.h>

#include "activity/slowdown_parts.h"

#define WHOLE_FROM 9.95	  /* Smaller numbers have two digits, */
#define ZERO_BELOW 0.0001 /* unless they are this small. */

HaWord
ha_word_number(double value)
{
	HaWord word;

	if (value >= WHOLE_FROM || value < ZERO_BELOW)
		snprintf(word.text, sizeof(word.text), "%.0f", value);
	else
		snprintf(word.text, sizeof(word.text), "%.2g", value);
	return word;
}

HaWord
ha_word_percent(double share)
{
	HaWord word;

	snprintf(word.text, sizeof(word.text), "%.0f%%", 100 * share);
	return word;
}

HaWord
ha_word_statement(int64_t id)
{
	HaWord word;

	snprintf(word.text, sizeof(word.text), HA_STATEMENT_MARKER "%lld", (long long) id);
	return word;
}

const char *
ha_word_name(const char *name)
{
	if (name == NULL || name[0] == '\0')
		return NULL;
	return name;
}

static void
say_in(char *bytes, size_t size, HaLanguage language, const char *pattern, const char *const *argument)
{
	static const char *const separator[] = {[HA_LANGUAGE_EN] = " ", [HA_LANGUAGE_ZH] = ""};
	static const char *const no_name[] = {[HA_LANGUAGE_EN] = "(unnamed)", [HA_LANGUAGE_ZH] = "（未命名）"};
	size_t used = strlen(bytes);
	HaText text = ha_text(bytes + used, size - used);

	if (used > 0)
		ha_text_add(&text, separator[language]);
	while (*pattern != '\0')
	{
		size_t length = strcspn(pattern, "%");
		const char *word;

		ha_text_add_foreign(&text, pattern, length);
		pattern += length;
		if (*pattern != '%' || argument == NULL)
			break;
		word = argument[pattern[1] - '1'];
		if (word == NULL)
			word = no_name[language];
		ha_text_add_foreign(&text, word, strlen(word));
		pattern += strlen("%1");
	}
	if (text.cut)
		bytes[used] = '\0';
}

void
ha_say(HaCause *cause, const char *english, const char *chinese, const char *const *argument)
{
	say_in(cause->words[HA_LANGUAGE_EN], HA_CAUSE_SIZE, HA_LANGUAGE_EN, english, argument);
	say_in(cause->words[HA_LANGUAGE_ZH], HA_CAUSE_SIZE, HA_LANGUAGE_ZH, chinese, argument);
}

void
ha_say_what(HaSlowdown *slowdown, const char *english, const char *chinese, const char *const *argument)
{
	say_in(slowdown->what[HA_LANGUAGE_EN], sizeof(slowdown->what[0]), HA_LANGUAGE_EN, english, argument);
	say_in(slowdown->what[HA_LANGUAGE_ZH], sizeof(slowdown->what[0]), HA_LANGUAGE_ZH, chinese, argument);
}

void
ha_say_unknown(HaCause *cause)
{
	ha_say(cause, "The cause is unknown.", "原因不明。", NULL);
}
