/*
 * channel_type.h: the types of channels, and how often each receiver may be asked. Pure.
 */
#ifndef HA_NOTIFY_PURE_CHANNEL_TYPE_H
#define HA_NOTIFY_PURE_CHANNEL_TYPE_H

#include "common/pure/types.h"

#define HA_CHANNELS_MAX 8 /* of a node */

typedef enum HaChannelType
{
	HA_CHANNEL_FEISHU,
	HA_CHANNEL_DINGTALK,
	HA_CHANNEL_WECOM,
	HA_CHANNEL_SLACK,
	HA_CHANNEL_WEBHOOK,
	HA_CHANNEL_MAIL,
	HA_CHANNEL_TYPE_COUNT
} HaChannelType;

extern const char *ha_channel_type_name(HaChannelType type);

/* The least time between two requests, so that the receiver's limit holds. */
extern HaUs ha_channel_gap_us(HaChannelType type);

/* How long the channel is held after the receiver throttled; 0 = by failures in a row. */
extern HaUs ha_channel_hold_us(HaChannelType type);

/*
 * The gap that each of `others` members keeps that do not lead: the receiver's limit holds for what all of them send
 * together with a leader that keeps ha_channel_gap_us().
 */
extern HaUs ha_channel_beside_us(HaChannelType type, uint32_t others);

/* True when one more message at each change of leaders could exceed the receiver's limit. */
extern bool ha_channel_is_narrow(HaChannelType type);

#endif
