/*
 * wecom.h: the group robot of WeCom.
 *
 * It answers HTTP 200 even when it refuses a message. Markdown can have 4,096 bytes, a text 2,048.
 */
#ifndef HA_NOTIFY_WECOM_H
#define HA_NOTIFY_WECOM_H

#include "notify/channel.h"

extern size_t ha_wecom_layout(HaLayout *layout);
extern HaVerdict ha_wecom_judge(const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size);

#endif
