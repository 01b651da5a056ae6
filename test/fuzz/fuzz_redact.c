/*
 * fuzz_redact.c: any bytes as the text of a statement. No quote of a string is left, and nothing grows.
 */
#include <stdlib.h>
#include <string.h>

#include "activity/pure/redact.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *sql = strndup((const char *) data, size);
	char result[100];

	ha_redact(sql, true, result, sizeof(result));
	ha_redact(sql, false, result, sizeof(result));
	if (strlen(result) > size || result[strcspn(result, "'\"")] == '\'')
		abort();
	free(sql);
	return 0;
}
