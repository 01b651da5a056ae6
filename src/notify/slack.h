/* slack.h: incoming webhooks of Slack and compatible receivers (Mattermost, Rocket.Chat, Discord's /slack). */
#ifndef HA_NOTIFY_SLACK_H
#define HA_NOTIFY_SLACK_H

#include "notify/channel.h"

extern size_t ha_slack_layout(HaLayout *layout);
extern HaVerdict ha_slack_judge(const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size);

#endif
