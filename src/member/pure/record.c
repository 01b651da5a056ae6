/*
 * record.c: see record.h.
 */
#include "member/pure/record.h"
#include "common/pure/checksum.h"
#include "peer/pure/codec.h"

static const uint8_t magic[8] = {'p', 'g', 'H', 'A', 's', 't', 'a', 't'};

/* All formats have the same layout. A state gets the lowest one whose readers know all its values. */
#define FORMAT_FIRST 1
#define FORMAT_WITH_VOTES 2 /* A member has no vote, or etcd has one. */

#define OFFSET_FORMAT 8
#define OFFSET_PAYLOAD 56
#define OFFSET_CRC (HA_RECORD_SIZE - 4)
#define PAYLOAD_MAX (OFFSET_CRC - OFFSET_PAYLOAD)

#define HARD_BYTES_MAX \
	(16 + 8 + 4 + 16 + 8 + 8 + 4 + 8 + 8 + 4 + 1 + HA_CONFIG_BYTES_MAX + HA_HISTORY_BYTES_MAX + HA_SEAL_SIZE)

_Static_assert(HARD_BYTES_MAX <= PAYLOAD_MAX, "the largest state must fit into a slot");

static const char *const texts[HA_RECORD_ERROR_COUNT] = {
	[HA_RECORD_OK] = "the slot is whole",
	[HA_RECORD_EMPTY] = "the slot was never written",
	[HA_RECORD_NOT_OURS] = "the slot does not begin like a state of pg_haops",
	[HA_RECORD_TORN] = "the slot's checksum does not match: it was half written, or damaged",
	[HA_RECORD_NEWER] = "the slot was written by a newer release of pg_haops",
	[HA_RECORD_IMPOSSIBLE] = "the slot's checksum matches, but it holds values that cannot be",
};

const char *
ha_record_text(HaRecordError error)
{
	assert(error < HA_RECORD_ERROR_COUNT);
	return texts[error];
}

static bool
config_held(const HaConfig *config)
{
	return config->version.term != 0 || config->version.number != 0;
}

static uint32_t
format_of(const HaHard *hard)
{
	const HaConfig *config = &hard->config;

	if (!config_held(config))
		return FORMAT_FIRST;
	if (ha_config_needs_auto(config))
		return HA_RECORD_FORMAT;
	if ((ha_config_no_vote(config) | ha_config_arbiter(config)) != 0)
		return FORMAT_WITH_VOTES;
	return FORMAT_FIRST;
}

bool
ha_record_hard_valid(const HaHard *hard)
{
	return hard->id >= 1 && hard->id <= HA_ID_MAX && hard->voted_for <= HA_ID_MAX && hard->term < HA_TERM_MAX &&
		hard->joined_term < HA_TERM_MAX && hard->led_term < HA_TERM_MAX &&
		hard->election_timeout_ms <= HA_ELECTION_TIMEOUT_MS_MAX &&
		(!config_held(&hard->config) || ha_config_valid(&hard->config)) && ha_history_valid(&hard->history);
}

static bool
all_zero(const uint8_t *bytes, size_t count)
{
	/* Each byte is the one before it, and the first is zero. */
	return count == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, count - 1) == 0);
}

static void
put_hard(HaWriter *writer, const HaHard *hard)
{
	bool held = config_held(&hard->config);

	ha_put_uuid(writer, &hard->cluster);
	ha_put_u64(writer, hard->system_id);
	ha_put_id(writer, hard->id);
	ha_put_uuid(writer, &hard->incarnation);
	ha_put_u64(writer, hard->run);
	ha_put_term(writer, hard->term);
	ha_put_id(writer, hard->voted_for);
	ha_put_term(writer, hard->joined_term);
	ha_put_term(writer, hard->led_term);
	ha_put_u32(writer, hard->election_timeout_ms);
	ha_put_bool(writer, held);
	if (held)
		ha_put_config(writer, &hard->config);
	ha_put_history(writer, &hard->history);
	if (held && !all_zero(hard->config.seal, HA_SEAL_SIZE))
		ha_put_bytes(writer, hard->config.seal, HA_SEAL_SIZE);
	writer->bad |= !ha_record_hard_valid(hard);
}

static void
get_hard(HaReader *reader, HaHard *hard)
{
	bool held;

	hard->cluster = ha_get_uuid(reader);
	hard->system_id = ha_get_u64(reader);
	hard->id = ha_get_id(reader);
	hard->incarnation = ha_get_uuid(reader);
	hard->run = ha_get_u64(reader);
	hard->term = ha_get_term(reader);
	hard->voted_for = ha_get_id(reader);
	hard->joined_term = ha_get_term(reader);
	hard->led_term = ha_get_term(reader);
	hard->election_timeout_ms = ha_get_u32(reader);
	held = ha_get_bool(reader);
	if (held)
	{
		ha_get_config(reader, &hard->config);
		reader->bad |= !config_held(&hard->config);
	}
	ha_get_history(reader, &hard->history);
	if (!reader->bad && reader->used < reader->size) /* what was written before there were seals has none */
	{
		ha_get_bytes(reader, hard->config.seal, HA_SEAL_SIZE);
		reader->bad |= !held || all_zero(hard->config.seal, HA_SEAL_SIZE);
	}
	reader->bad |= !ha_record_hard_valid(hard);
}

HaRecordError
ha_record_encode(const HaRecord *record, uint8_t slot[HA_RECORD_SIZE])
{
	HaWriter payload = ha_writer(slot + OFFSET_PAYLOAD, PAYLOAD_MAX);
	HaWriter head = ha_writer(slot, OFFSET_PAYLOAD);
	HaWriter tail = ha_writer(slot + OFFSET_CRC, 4);

	memset(slot, 0, HA_RECORD_SIZE);
	put_hard(&payload, &record->hard);
	if (payload.bad || record->sequence == 0)
	{
		memset(slot, 0, HA_RECORD_SIZE);
		return HA_RECORD_IMPOSSIBLE;
	}
	ha_put_bytes(&head, magic, sizeof(magic));
	ha_put_u32(&head, format_of(&record->hard));
	ha_put_u32(&head, (uint32_t) payload.used);
	ha_put_u64(&head, record->sequence);
	ha_put_bytes(&head, record->binding.byte, sizeof(record->binding.byte));
	ha_put_u32(&tail, ha_checksum_crc32c(slot, OFFSET_CRC));
	assert(!head.bad && head.used == OFFSET_PAYLOAD && !tail.bad);
	return HA_RECORD_OK;
}

/* What can be said without the payload. */
static HaRecordError
check_frame(const uint8_t slot[HA_RECORD_SIZE])
{
	HaReader format = ha_reader(slot + OFFSET_FORMAT, 4);
	HaReader crc = ha_reader(slot + OFFSET_CRC, 4);

	if (all_zero(slot, HA_RECORD_SIZE))
		return HA_RECORD_EMPTY;
	if (memcmp(slot, magic, sizeof(magic)) != 0)
		return HA_RECORD_NOT_OURS;
	if (ha_get_u32(&crc) != ha_checksum_crc32c(slot, OFFSET_CRC))
		return HA_RECORD_TORN;
	switch (ha_get_u32(&format))
	{
		case FORMAT_FIRST:
		case FORMAT_WITH_VOTES:
		case HA_RECORD_FORMAT:
			return HA_RECORD_OK;
		case 0:
			return HA_RECORD_IMPOSSIBLE;
		default:
			return HA_RECORD_NEWER;
	}
}

HaRecordError
ha_record_decode(const uint8_t slot[HA_RECORD_SIZE], HaRecord *record)
{
	HaRecordError error = check_frame(slot);
	HaReader head = ha_reader(slot + OFFSET_FORMAT + 4, OFFSET_PAYLOAD - OFFSET_FORMAT - 4);
	HaReader payload;
	uint32_t length;

	memset(record, 0, sizeof(*record));
	if (error != HA_RECORD_OK)
		return error;
	length = ha_get_u32_max(&head, PAYLOAD_MAX);
	record->sequence = ha_get_u64(&head);
	ha_get_bytes(&head, record->binding.byte, sizeof(record->binding.byte));
	payload = ha_reader(slot + OFFSET_PAYLOAD, length);
	get_hard(&payload, &record->hard);
	if (!ha_reader_done(&head) || !ha_reader_done(&payload) || record->sequence == 0 ||
		slot[OFFSET_FORMAT] != format_of(&record->hard) ||
		!all_zero(slot + OFFSET_PAYLOAD + length, PAYLOAD_MAX - length))
	{
		memset(record, 0, sizeof(*record));
		return HA_RECORD_IMPOSSIBLE;
	}
	return HA_RECORD_OK;
}

HaRecordError
ha_record_choose(const uint8_t first[HA_RECORD_SIZE], const uint8_t second[HA_RECORD_SIZE], HaChoice *choice)
{
	HaRecord record[2];
	HaRecordError error[2];

	memset(choice, 0, sizeof(*choice));
	error[0] = ha_record_decode(first, &record[0]);
	error[1] = ha_record_decode(second, &record[1]);
	for (int i = 0; i < 2; i++)
	{
		if (error[i] == HA_RECORD_NEWER || error[i] == HA_RECORD_IMPOSSIBLE)
			return error[i];
	}
	if (error[0] != HA_RECORD_OK && error[1] != HA_RECORD_OK)
		return error[0];
	if (error[0] == HA_RECORD_OK && error[1] == HA_RECORD_OK && record[0].sequence == record[1].sequence &&
		memcmp(first, second, HA_RECORD_SIZE) != 0)
		return HA_RECORD_IMPOSSIBLE;

	choice->other_lost = error[0] != HA_RECORD_OK || error[1] != HA_RECORD_OK;
	if (choice->other_lost)
		choice->slot = error[0] == HA_RECORD_OK ? 0 : 1;
	else
		choice->slot = record[0].sequence >= record[1].sequence ? 0 : 1;
	choice->record = record[choice->slot];
	return HA_RECORD_OK;
}
