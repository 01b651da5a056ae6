/*
 * checksum.c: see checksum.h.
 */
#include "common/pure/checksum.h"

#if defined(__x86_64__) && defined(__GNUC__)
#define HAVE_SSE42_CRC

#include <string.h>

__attribute__((target("sse4.2"))) static uint32_t
add_words(uint32_t crc, const uint8_t *byte, size_t count)
{
	for (size_t i = 0; i < count; i += sizeof(uint64_t))
	{
		uint64_t word;

		memcpy(&word, byte + i, sizeof(word));
		crc = (uint32_t) __builtin_ia32_crc32di(crc, word);
	}
	return crc;
}
#endif

uint32_t
ha_checksum_crc32c(const void *bytes, size_t count)
{
	/* The remainders of four bits at a time by the reflected polynomial 0x82F63B78. */
	static const uint32_t remainder[16] = {
		0x00000000, 0x105EC76F, 0x20BD8EDE, 0x30E349B1, 0x417B1DBC, 0x5125DAD3, 0x61C69362, 0x7198540D,
		0x82F63B78, 0x92A8FC17, 0xA24BB5A6, 0xB21572C9, 0xC38D26C4, 0xD3D3E1AB, 0xE330A81A, 0xF36E6F75,
	};
	const uint8_t *byte = bytes;
	uint32_t crc = UINT32_MAX;
	size_t done = 0;

#ifdef HAVE_SSE42_CRC
	if (__builtin_cpu_supports("sse4.2"))
	{
		done = count - count % sizeof(uint64_t);
		crc = add_words(crc, byte, done);
	}
#endif
	for (size_t i = done; i < count; i++)
	{
		crc ^= byte[i];
		crc = (crc >> 4) ^ remainder[crc & 0xF];
		crc = (crc >> 4) ^ remainder[crc & 0xF];
	}
	return ~crc;
}
