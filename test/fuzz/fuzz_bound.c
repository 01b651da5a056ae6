/*
 * fuzz_bound.c: any bytes as the fields of a slot of the file "loss_bound". What is accepted is written back unchanged.
 */
#include <stdlib.h>

#include "member/bound_file.h"
#include "common/pure/checksum.h"
#include "peer/pure/codec.h"

#define HEAD_BYTES 12 /* magic and format */
#define FIELD_BYTES 64

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t bytes[HA_BOUND_SLOT_SIZE];
	uint8_t again[HA_BOUND_SLOT_SIZE];
	HaWriter crc = ha_writer(bytes + sizeof(bytes) - 4, 4);
	HaBoundSlot slot = {0};

	ha_bound_slot_encode(&slot, bytes);
	memcpy(bytes + HEAD_BYTES, data, size < FIELD_BYTES ? size : FIELD_BYTES);
	ha_put_u32(&crc, ha_checksum_crc32c(bytes, sizeof(bytes) - 4));
	if (!ha_bound_slot_decode(bytes, &slot))
		return 0;
	ha_bound_slot_encode(&slot, again);
	if (memcmp(bytes, again, sizeof(bytes)) != 0)
		abort();
	return 0;
}
