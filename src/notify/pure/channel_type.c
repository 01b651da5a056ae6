/*
 * channel_type.c: see channel_type.h.
 */
#include "notify/pure/channel_type.h"

static const struct
{
	const char *name;
	HaUs gap_us;
	HaUs beside_us;
	bool narrow;
	HaUs hold_us;
} types[] = {
#define ROW(id, name, code, gap_ms, beside_ms, narrow, hold_s, ...) \
	{name, HA_US_PER_MS * (gap_ms), HA_US_PER_MS * (beside_ms), narrow, HA_SECOND_US * (hold_s)},
	HA_CHANNEL_TYPES(ROW)
#undef ROW
};

const char *
ha_channel_type_name(HaChannelType type)
{
	return types[type].name;
}

HaUs
ha_channel_gap_us(HaChannelType type)
{
	return types[type].gap_us;
}

HaUs
ha_channel_hold_us(HaChannelType type)
{
	return types[type].hold_us;
}

HaUs
ha_channel_beside_us(HaChannelType type, uint32_t others)
{
	HaUs all_us = types[type].beside_us * (others > 2 ? others : 2);

	return all_us > types[type].gap_us ? all_us : types[type].gap_us;
}

bool
ha_channel_is_narrow(HaChannelType type)
{
	return types[type].narrow;
}
