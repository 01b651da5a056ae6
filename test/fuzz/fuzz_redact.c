/*
 * fuzz_redact.c: any bytes as the text of a statement, a plan or a message. No quote of a string is left, and nothing
 * grows.
 */
#include <stdlib.h>
#include <string.h>

#include "activity/pure/abridge.h"
#include "activity/pure/redact.h"
#include "activity/pure/variant.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *sql = strndup((const char *) data, size);
	char result[100];

	if (ha_variant_hash(sql, 0) < 0)
		abort();
	(void) ha_redact_is_name_at(sql, size / 2);
	ha_redact(sql, ha_redact_known_by_query_id(sql, 1), result, sizeof(result));
	ha_redact(sql, HA_REDACT_NORMALIZED, result, sizeof(result));
	ha_redact(sql, HA_REDACT_UNCHECKED, result, sizeof(result));
	if (strlen(result) > size || result[strcspn(result, "'\"")] == '\'')
		abort();
	ha_redact_format(sql, result, sizeof(result));
	ha_redact_plan(sql);
	if (strlen(sql) > size || sql[strcspn(sql, "'\"")] == '\'')
		abort();
	free(sql);
	sql = strndup((const char *) data, size);
	ha_abridge(sql, 40);
	if (strlen(sql) > 40)
		abort();
	free(sql);
	return 0;
}
