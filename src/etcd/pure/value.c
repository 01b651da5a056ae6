/*
 * value.c: see value.h.
 */
#include "etcd/pure/value.h"

#include <stdio.h>

#include "common/pure/checksum.h"
#include "peer/pure/frame.h"

#define FORMAT 1
#define CRC_BYTES 4
#define CRC_AT (HA_RECORD_SIZE - CRC_BYTES)

HaEtcdValue
ha_etcd_value_of_round(const HaArbiterRound *round)
{
	HaEtcdValue value;
	HaWriter writer = ha_writer(value.bytes, sizeof(value.bytes));

	ha_put_u8(&writer, FORMAT);
	ha_put_u64(&writer, round->sequence);
	ha_put_term(&writer, round->answered.term);
	ha_put_i64(&writer, round->answered.round_us);
	ha_put_loss_bound(&writer, &round->bound);
	ha_put_u32(&writer, ha_checksum_crc32c(value.bytes, writer.used));
	value.size = writer.used;
	return value;
}

bool
ha_etcd_value_to_round(const uint8_t *bytes, size_t size, HaArbiterRound *round)
{
	HaReader reader = ha_reader(bytes, size);
	uint8_t format = ha_get_u8(&reader);
	uint32_t crc;

	round->sequence = ha_get_u64(&reader);
	round->answered.term = ha_get_term(&reader);
	round->answered.round_us = ha_get_i64(&reader);
	ha_get_loss_bound(&reader, &round->bound);
	crc = ha_get_u32(&reader);
	return ha_reader_done(&reader) && format == FORMAT && crc == ha_checksum_crc32c(bytes, size - CRC_BYTES);
}

HaEtcdValue
ha_etcd_value_of_state(const HaHard *hard)
{
	HaEtcdValue value = {.size = CRC_AT};

	(void) ha_record_encode(&(HaRecord){.sequence = 1, .hard = *hard}, value.bytes);
	while (value.size > 0 && value.bytes[value.size - 1] == 0)
		value.size--;
	memmove(value.bytes + value.size, value.bytes + CRC_AT, CRC_BYTES);
	value.size += CRC_BYTES;
	return value;
}

bool
ha_etcd_value_to_state(const uint8_t *bytes, size_t size, HaHard *hard)
{
	uint8_t slot[HA_RECORD_SIZE] = {0};
	HaRecord record;

	if (size < CRC_BYTES || size > sizeof(slot))
		return false;
	memcpy(slot, bytes, size - CRC_BYTES);
	memcpy(slot + CRC_AT, bytes + size - CRC_BYTES, CRC_BYTES);
	if (ha_record_decode(slot, &record) != HA_RECORD_OK)
		return false;
	*hard = record.hard;
	return true;
}

HaUuidText
ha_uuid_text(const HaUuid *uuid)
{
	HaUuidText hex;

	for (size_t i = 0; i < sizeof(uuid->byte); i++)
		snprintf(hex.text + 2 * i, 3, "%02x", uuid->byte[i]);
	return hex;
}
