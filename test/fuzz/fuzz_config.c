/*
 * fuzz_config.c: any bytes as a configuration. What is accepted is valid, has this one encoding, and can be worked
 * with.
 */
#include <stdlib.h>

#include "peer/pure/codec.h"

#define CHECK(claim) ((claim) ? (void) 0 : abort())

/* What the core does with the configuration of a peer stays within bounds. */
static void
use(HaConfig *config)
{
	CHECK(ha_config_free_id(config) <= HA_ID_MAX);
	for (HaId id = 0; id <= HA_ID_MAX; id++)
	{
		const HaMember *member = ha_config_member(config, id);

		CHECK((member != NULL) == ha_set_has(ha_config_members(config), id));
		CHECK(!ha_config_may_lead(config, id) || member != NULL);
		(void) ha_data_quorum(&config->rule, id, ha_config_data(config));
		(void) ha_sync_satisfied(&config->rule, id, config->voters);
	}
	CHECK(ha_quorum_joint(config, ha_config_members(config), config->voters, config->voters_previous));
	for (HaId id = 0; id <= HA_ID_MAX; id++)
		ha_config_drop(config, id);
	CHECK(config->member_count == 0 && config->rule.sync_set == 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static HaConfig config;
	static uint8_t again[HA_CONFIG_BYTES_MAX];
	HaReader reader = ha_reader(data, size);
	HaWriter writer = ha_writer(again, sizeof(again));

	ha_get_config(&reader, &config);
	if (reader.bad)
	{
		CHECK(config.member_count == 0 && config.version.term == 0);
		return 0;
	}
	CHECK(ha_config_valid(&config));
	ha_put_config(&writer, &config);
	CHECK(!writer.bad && writer.used == reader.used && memcmp(again, data, writer.used) == 0);
	use(&config);
	return 0;
}
