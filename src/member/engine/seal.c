/*
 * seal.c: see seal.h.
 */
#include "member/engine/seal.h"

#include "common/mac.h"
#include "peer/pure/codec.h"

static_assert(HA_SEAL_SIZE == HA_MAC_BYTES, "a seal is a MAC");

static bool
make(const HaKey *key, const HaConfig *config, uint8_t seal[HA_SEAL_SIZE])
{
	static const char label[] = "pg_haops configuration";
	uint8_t bytes[sizeof(label) + HA_CONFIG_BYTES_MAX];
	HaWriter writer = ha_writer(bytes, sizeof(bytes));

	ha_put_bytes(&writer, label, sizeof(label));
	ha_put_config(&writer, config);
	return !writer.bad && ha_mac(key->byte, bytes, writer.used, seal);
}

bool
ha_seal_make(const HaKey *key, HaConfig *config)
{
	return make(key, config, config->seal);
}

bool
ha_seal_holds(const HaKey *key, const HaConfig *config)
{
	uint8_t seal[HA_SEAL_SIZE];

	return make(key, config, seal) && ha_mac_equal(seal, config->seal);
}

static bool
make_for_event(const HaKey *key, const HaEventRecord *record, uint8_t seal[HA_SEAL_SIZE])
{
	static const char label[] = "pg_haops event";
	uint8_t bytes[sizeof(label) + sizeof(*record)];
	HaWriter writer = ha_writer(bytes, sizeof(bytes));

	ha_put_bytes(&writer, label, sizeof(label));
	ha_put_event(&writer, record);
	return !writer.bad && ha_mac(key->byte, bytes, writer.used, seal);
}

bool
ha_seal_event(const HaKey *key, HaEventRecord *record)
{
	return make_for_event(key, record, record->seal);
}

bool
ha_seal_of_event_holds(const HaKey *key, const HaEventRecord *record)
{
	uint8_t seal[HA_SEAL_SIZE];

	return make_for_event(key, record, seal) && ha_mac_equal(seal, record->seal);
}
