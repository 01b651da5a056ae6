/*
 * channel_type.c: see channel_type.h.
 */
#include "notify/pure/channel_type.h"

#define MS_US (INT64_C(1000))
#define MINUTE_US (INT64_C(60) * 1000 * 1000)

/* A little below what each receiver allows. */
static const struct
{
	const char *name;
	HaUs gap_us;	/* feishu 5/s and 100/min, dingtalk and wecom 20/min, slack one a second */
	HaUs beside_us; /* see ha_channel_beside_us() */
	bool narrow;
	HaUs hold_us; /* dingtalk's ten minutes, wecom's minute */
} types[HA_CHANNEL_TYPE_COUNT] = {
	[HA_CHANNEL_FEISHU] = {"feishu", 750 * MS_US, 5000 * MS_US, false, 0},
	[HA_CHANNEL_DINGTALK] = {"dingtalk", 6000 * MS_US, 15000 * MS_US, true, 10 * MINUTE_US},
	[HA_CHANNEL_WECOM] = {"wecom", 6000 * MS_US, 15000 * MS_US, true, MINUTE_US},
	[HA_CHANNEL_SLACK] = {"slack", 1500 * MS_US, 5000 * MS_US, true, 0},
	[HA_CHANNEL_WEBHOOK] = {"webhook", 100 * MS_US, 0, false, 0},
	[HA_CHANNEL_MAIL] = {"mail", 1000 * MS_US, 0, false, 0},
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
