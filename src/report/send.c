/*
 * send.c: see send.h.
 */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "report/send.h"
#include "backup/repository.h"
#include "notify/channel.h"
#include "common/clock.h"
#include "common/process.h"
#include "common/pure/text.h"

#define TRIES 3
#define AGAIN_US (10 * HA_SECOND_US)
#define FINDINGS_NAMED 5
#define SENTENCES_TOLD 3

static bool
read_channel(const char *path, HaChannel *channel, HaFault *fault)
{
	const char *file = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
	int length = (int) strlen(file) - (int) strlen(".conf");

	if (length <= 0 || strcmp(file + length, ".conf") != 0)
		return ha_fault(fault, "see docs/alerting.md", "--send requires a channel file named NAME.conf");
	return ha_channel_read(ha_path("%.*s.", (int) (file - path), path).text, ha_path("%.*s", length, file).text,
						   channel, fault);
}

/* The summary leaves half of the room to the findings. */
static void
add_summary(HaText *text, const json_t *summary, size_t most)
{
	for (size_t i = 0; i < json_array_size(summary) && i < SENTENCES_TOLD; i++)
	{
		const char *sentence = ha_json_text(json_array_get(summary, i), "message");

		if (text->length + strlen(sentence) >= most)
			continue;
		ha_text_add_foreign(text, sentence, strlen(sentence));
		ha_text_add(text, " ");
	}
}

/* On a webhook it must not fire: nothing would ever end it. */
static void
describe(const json_t *report, const HaChannel *channel, const HaCardContext *context, HaNotification *notification)
{
	const json_t *findings = json_object_get(report, "findings");
	const char *worst = ha_json_text(json_array_get(findings, 0), "severity");
	HaText summary = ha_text(notification->summary, sizeof(notification->summary));
	HaText text = ha_text(notification->description, sizeof(notification->description));

	snprintf(notification->id, sizeof(notification->id), "%016" PRIx64 "-1", (uint64_t) context->wall_us);
	snprintf(notification->rule, sizeof(notification->rule), "report");
	notification->kind = HA_NOTIFICATION_EVENT;
	notification->starts_us = context->wall_us;
	notification->mended = channel->type == HA_CHANNEL_WEBHOOK;
	notification->severity = strcmp(worst, "critical") == 0 ? HA_SEVERITY_CRITICAL :
		strcmp(worst, "warning") == 0						? HA_SEVERITY_WARNING :
															  HA_SEVERITY_INFO;
	ha_text_add(&summary, ha_json_text(report, "verdict"));
	add_summary(&text, json_object_get(report, "summary"), sizeof(notification->description) / 2);
	for (size_t i = 0; i < json_array_size(findings) && i < FINDINGS_NAMED; i++)
	{
		const json_t *finding = json_array_get(findings, i);
		HaPath words = ha_path("%s(%zu) %.200s: %.300s", i > 0 ? " " : "", i + 1, ha_json_text(finding, "object"),
							   ha_json_text(finding, "finding"));

		if (text.length + strlen(words.text) < sizeof(notification->description))
			ha_text_add_foreign(&text, words.text, strlen(words.text));
	}
}

static HaVerdict
send_once(HaWebhook *hook, const HaChannel *channel, const HaNotificationBatch *batch, const HaCard *card, bool plain,
		  HaFault *fault)
{
	HaWebhookAnswer answer;

	if (ha_channel_send(hook, channel, batch, card, plain, ha_clock_wall_us(), ha_clock_now(), fault->text,
						sizeof(fault->text)) == 0)
		return HA_VERDICT_BROKEN;
	while (!ha_webhook_serve(hook, &answer))
		poll(&(struct pollfd){ha_webhook_fd(hook), POLLIN, 0}, 1, HA_WEBHOOK_TIMEOUT_MS);
	return ha_channel_conclude(channel, &answer, fault->text, sizeof(fault->text));
}

bool
ha_report_send(const char *path, const json_t *report, bool chinese, const char *name, const char *document,
			   HaFault *fault)
{
	static HaNotificationBatch batch = {.count = 1, .sender = "pg_haops report"};
	static HaCard card;
	time_t now_s = (time_t) (ha_clock_wall_us() / HA_SECOND_US);
	HaCardContext context = {.language = chinese ? HA_LANGUAGE_ZH : HA_LANGUAGE_EN,
							 .cluster = batch.cluster,
							 .wall_us = ha_clock_wall_us(),
							 .utc_offset_s = (int) localtime_r(&now_s, &(struct tm){0})->tm_gmtoff};
	HaVerdict verdict = HA_VERDICT_RETRY;
	HaChannel channel = {0};
	HaWebhook *hook;

	if (!read_channel(path, &channel, fault))
		return false;
	hook = ha_webhook_new();
	snprintf(batch.cluster, sizeof(batch.cluster), "%s", ha_json_text(report, "cluster"));
	memcpy(batch.channel, channel.name, sizeof(batch.channel));
	batch.file_name = name;
	batch.file = channel.type == HA_CHANNEL_MAIL ? document : NULL;
	describe(report, &channel, &context, &batch.notification[0]);
	ha_card_of_batch(&card, &batch, &context);
	card.sentence[0] = '\0'; /* "since ..., for ..." */
	card.calls = false;
	ha_fault(fault, NULL, "out of memory or file descriptors");
	for (int i = 0; hook != NULL && i < TRIES && (verdict == HA_VERDICT_RETRY || verdict == HA_VERDICT_THROTTLE) &&
		 (i == 0 || ha_process_pause(AGAIN_US));
		 i++)
	{
		verdict = send_once(hook, &channel, &batch, &card, false, fault);
		if (verdict == HA_VERDICT_PLAIN)
			verdict = send_once(hook, &channel, &batch, &card, true, fault);
	}
	ha_channel_wipe(&channel);
	ha_webhook_free(hook);
	return verdict == HA_VERDICT_DELIVERED || ha_fault_prefix(fault, "the report was not sent: ");
}
