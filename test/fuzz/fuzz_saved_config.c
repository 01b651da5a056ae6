/*
 * fuzz_saved_config.c: any text can be read as a saved configuration, and survives being cut into pieces.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "pgtools/pure/saved_config.h"

#define PIECE_BYTES 7

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char whole[HA_SAVED_SIZE];

static void
require(bool condition)
{
	if (!condition)
		abort();
}

static void
try_pieces(const char *text)
{
	size_t total = strlen(text);
	size_t length = 0;

	(void) ha_saved_add_piece(whole, &length, text);
	require(length < HA_SAVED_SIZE);
	for (size_t offset = 0; offset < total; offset += PIECE_BYTES)
	{
		char piece[64];

		snprintf(piece, sizeof(piece), "%zu %zu\n%.*s", offset, total, PIECE_BYTES, text + offset);
		require(ha_saved_add_piece(whole, &length, piece) == (offset + PIECE_BYTES >= total));
	}
	require(total == 0 || strcmp(whole, text) == 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = calloc(size + 1, 1);
	HaMember member;

	require(text != NULL);
	memcpy(text, data, size);
	for (int part = 0; part < HA_SAVED_PART_COUNT; part++)
	{
		HaSpan section = ha_saved_section(text, part);

		require(section.at >= text && section.length >= 0 && section.at + section.length <= text + size);
	}
	for (const char *lines = text; ha_saved_next_member(&lines, &member);)
		require(ha_name_valid(member.name));
	if (size < HA_SAVED_SIZE)
		try_pieces(text);
	free(text);
	return 0;
}
