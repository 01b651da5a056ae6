/*
 * fuzz_translation.c: any text as a message to translate. Nothing may crash or take long, English must stay as it is,
 * and a text must never vanish.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "status/pure/translation.h"

extern int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *message = strndup((const char *) data, size < HA_TRANSLATION_SIZE ? size : HA_TRANSLATION_SIZE - 1);
	char bytes[HA_TRANSLATION_SIZE];
	HaText text = ha_text(bytes, sizeof(bytes));

	/* Callers pass valid UTF-8. */
	ha_text_clean(message);
	if (strcmp(ha_translated(message, HA_LANGUAGE_EN).text, message) != 0)
		abort();
	ha_translate(&text, message, HA_LANGUAGE_ZH, size % 2 == 0);
	if (message[0] != '\0' && text.length == 0)
		abort();
	free(message);
	return 0;
}
