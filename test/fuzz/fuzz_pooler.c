/*
 * fuzz_pooler.c: any bytes as the setting pg_haops.poolers, and as a configuration file of PgBouncer.
 */
#include <stdlib.h>
#include <string.h>

#include "pooler/ini.h"

#define CHECK(condition) ((condition) ? (void) 0 : abort())

extern int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const HaConfig config = {.member_count = 2,
									.member = {{.flags = HA_MEMBER_DATA, .sql_host = "a", .sql_port = 5432},
											   {.flags = HA_MEMBER_DATA, .sql_host = "b", .sql_port = 1}}};
	static HaPoolerList list;
	HaIniRewrite rewrite = {&config, .leader = {"b", 1}};
	char *text = strndup((const char *) data, size);
	char *once = ha_ini_rewrite(text, &rewrite);
	int followers = rewrite.followers;
	char *twice = ha_ini_rewrite(once, &rewrite);
	char path[32];

	CHECK(followers > 0 || strcmp(text, once) == 0);
	CHECK(strcmp(once, twice) == 0);
	for (const char *at = text; ha_ini_next_include(&at, path, sizeof(path));)
		CHECK(strchr(path, '\n') == NULL);
	if (ha_pooler_list_parse(text, &list, &(HaFault){0}))
	{
		for (int i = 0; i < list.count; i++)
			CHECK(list.pooler[i].console.port != 0 &&
				  (list.pooler[i].via.port != 0) != (list.pooler[i].value[HA_POOLER_FILE][0] == '/'));
	}
	free(twice);
	free(once);
	free(text);
	return 0;
}
