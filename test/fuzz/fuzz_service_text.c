/*
 * fuzz_service_text.c: any text as a unit's command and as a configuration file. What is found lies within the text.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "pgtools/pure/service_text.h"

#define CHECK(claim) ((claim) ? (void) 0 : abort())

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup((const char *) data, size);
	const char *path = text + strlen(text) - strlen(text) / 4;
	HaSpan program = ha_service_text_program(text);
	const char *at = ha_service_text_find_path(text, NULL, path);

	CHECK(program.at >= text && program.length >= 0 && (size_t) program.length <= strlen(program.at));
	CHECK(memchr(program.at, '\n', (size_t) program.length) == NULL);
	CHECK(at == NULL || (at >= text && strncmp(at, path, strlen(path)) == 0));
	free(text);
	return 0;
}
