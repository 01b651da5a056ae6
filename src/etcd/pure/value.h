/*
 * value.h: the arbiter's state as the values of two keys.
 *
 * "round" is, little-endian: format u8, sequence u64, term u64, round i64, the loss bound, CRC32C u32.
 * "state" is a slot of a state file (member/pure/record.h) without the zeros before its CRC.
 */
#ifndef HA_ETCD_PURE_VALUE_H
#define HA_ETCD_PURE_VALUE_H

#include "consensus/pure/arbiter.h"
#include "member/pure/record.h"

typedef struct HaEtcdValue
{
	size_t size;
	uint8_t bytes[HA_RECORD_SIZE];
} HaEtcdValue;

extern HaEtcdValue ha_etcd_value_of_round(const HaArbiterRound *round);
extern HaEtcdValue ha_etcd_value_of_state(const HaHard *hard);

/* The bytes may be anything. */
extern bool ha_etcd_value_to_round(const uint8_t *bytes, size_t size, HaArbiterRound *round);
extern bool ha_etcd_value_to_state(const uint8_t *bytes, size_t size, HaHard *hard);

typedef struct HaUuidText
{
	char text[2 * sizeof(HaUuid) + 1];
} HaUuidText;

/* In hexadecimal, as in the names of keys. */
extern HaUuidText ha_uuid_text(const HaUuid *uuid);

#endif
