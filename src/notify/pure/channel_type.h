/*
 * channel_type.h: the types of channels, and how often each receiver may be asked. Pure.
 */
#ifndef HA_NOTIFY_PURE_CHANNEL_TYPE_H
#define HA_NOTIFY_PURE_CHANNEL_TYPE_H

#include "common/pure/types.h"

#define HA_CHANNELS_MAX 8 /* of a node */

/*
 * A row for each type. New ones go last: the server passes the number to a program that may be newer.
 *
 * X(id, name, code, gap_ms, beside_ms, narrow, hold_s, in_card, in_text)
 *
 *	code				its file defines ha_CODE_layout() and ha_CODE_judge() (notify/channel.h)
 *	gap_ms ... hold_s	see the functions below; a little below what the receiver allows: feishu 5/s and 100/min,
 *						dingtalk and wecom 20/min, slack one a second
 *	in_card, in_text	what the layout writes otherwise, lest it be taken for a mention or markup; NULL = nothing
 */
#define HA_CHANNEL_TYPES(X) \
	X(FEISHU, "feishu", feishu, 750, 5000, false, 0, NULL, "<@") \
	X(DINGTALK, "dingtalk", dingtalk, 6000, 15000, true, 600, "<@>`*\\#", "<@>`*\\#") \
	X(WECOM, "wecom", wecom, 6000, 15000, true, 60, "<@>`*\\#", "<@>`*\\#") \
	X(SLACK, "slack", slack, 1500, 5000, true, 0, "@", "<@") \
	X(WEBHOOK, "webhook", alertmanager, 100, 0, false, 0, NULL, NULL) \
	X(MAIL, "mail", mail, 1000, 0, false, 0, "<@", "<@")

#define HA_CHANNEL_TYPE_ID(id, ...) HA_CHANNEL_##id,
#define HA_CHANNEL_TYPE_WORD(id, name, ...) " " name
#define HA_CHANNEL_TYPE_NAMES HA_CHANNEL_TYPES(HA_CHANNEL_TYPE_WORD)

typedef enum HaChannelType
{
	HA_CHANNEL_TYPES(HA_CHANNEL_TYPE_ID) HA_CHANNEL_TYPE_COUNT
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
