/*
 * mail.h: mails (RFC 5322, 2045, 2047).
 *
 * All texts are encoded in base64, so that none can add a header or end the mail.
 */
#ifndef HA_NOTIFY_MAIL_H
#define HA_NOTIFY_MAIL_H

#include "notify/channel.h"

extern size_t ha_mail_layout(HaLayout *layout);
extern HaVerdict ha_mail_judge(const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size);

#endif
