/*
 * fuzz_quantity.c: any bytes as a duration, a size, a Boolean and a time. No quantity is negative.
 */
#include <stdlib.h>
#include <string.h>

#include "common/moment.h"
#include "common/pure/quantity.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup((const char *) data, size);
	int64_t value = 0;
	HaFault fault;
	bool on;

	if ((ha_quantity_duration_ms(text, 1000, &value) == NULL && value < 0) ||
		(ha_quantity_bytes(text, 1, &value) == NULL && value < 0))
		abort();
	(void) ha_quantity_bool(text, &on);
	(void) ha_moment_parse_offset(text, &value, &fault);
	free(text);
	return 0;
}
