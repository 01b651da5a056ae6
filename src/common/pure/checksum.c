/*
 * checksum.c: see checksum.h.
 */
#include "common/pure/checksum.h"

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

	for (size_t i = 0; i < count; i++)
	{
		crc ^= byte[i];
		crc = (crc >> 4) ^ remainder[crc & 0xF];
		crc = (crc >> 4) ^ remainder[crc & 0xF];
	}
	return ~crc;
}
