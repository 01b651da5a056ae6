/*
 * alertmanager.c: see alertmanager.h.
 */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "notify/alertmanager.h"
#include "notify/pure/alert.h"
#include "common/pure/text.h"

/* ---- The request ---- */

/* RFC 3339 in UTC; a time that there is not is that of Go's zero. */
static json_t *
time_of(int64_t us)
{
	char text[48];

	if (us == 0)
		return json_string("0001-01-01T00:00:00Z");
	ha_card_time(us, 0, text, sizeof(text));
	text[10] = 'T';
	memcpy(text + strlen("2026-11-22T10:31:07.123"), "Z", 2);
	return json_string(text);
}

static bool
is_over(const HaNotification *notification)
{
	return ha_notification_is_over(notification) || notification->mended;
}

static const char *
status_of(const HaNotification *notification)
{
	return is_over(notification) ? "resolved" : "firing";
}

#define LABEL_SIZE 128

/*
 * A receiver may refuse a whole message for one name that is not [a-zA-Z_][a-zA-Z0-9_]*: other bytes are written in
 * hex. A column that is named like a label of ours is renamed as by Prometheus, or two alerts would be one there.
 */
static void
name_label(const char *column, bool of_rule, char name[LABEL_SIZE])
{
	bool taken = strcmp(column, "alertname") == 0 || strcmp(column, "cluster") == 0 || strcmp(column, "severity") == 0;
	size_t used = (size_t) snprintf(name, LABEL_SIZE, "%s", (of_rule && taken) || column[0] == '\0' ? "exported_" : "");

	for (const unsigned char *c = (const unsigned char *) column; *c != '\0' && used + 4 < LABEL_SIZE; c++)
	{
		bool plain = *c == '_' || ((*c | 0x20) >= 'a' && (*c | 0x20) <= 'z') || (used > 0 && *c >= '0' && *c <= '9');

		used += (size_t) snprintf(name + used, LABEL_SIZE - used, plain ? "%c" : "_%02x", *c);
	}
}

static json_t *
labels_of(const HaNotificationBatch *batch, const HaNotification *notification)
{
	static const char *const severity[] = {
		[HA_SEVERITY_INFO] = "info",
		[HA_SEVERITY_WARNING] = "warning",
		[HA_SEVERITY_CRITICAL] = "critical",
	};
	json_t *labels = json_pack("{}");

	for (uint32_t i = 0; i < notification->label_count; i++)
	{
		char name[LABEL_SIZE];

		name_label(notification->label[i].name, notification->kind < HA_NOTIFICATION_EVENT, name);
		if (notification->label[i].value[0] != '\0')
			json_object_set_new(labels, name, json_string(notification->label[i].value));
	}
	json_object_set_new(labels, "alertname", json_string(notification->rule));
	json_object_set_new(labels, "cluster", json_string(batch->cluster));
	json_object_set_new(labels, "severity", json_string(severity[notification->severity]));
	if (json_object_get(labels, "instance") == NULL)
	{
		const char *node = json_string_value(json_object_get(labels, "node"));

		/* Receivers pair by labels, and another leader may send the end. */
		if (node == NULL)
			node = batch->cluster[0] != '\0' ? batch->cluster : batch->sender;
		json_object_set_new(labels, "instance", json_string(node));
	}
	return labels;
}

static json_t *
annotations_of(const HaNotification *notification)
{
	json_t *annotations = json_pack("{s:o, s:o, s:o}", "summary", json_string(notification->summary), "description",
									json_string(notification->description), "id", json_string(notification->id));

	if (notification->value[0] != '\0')
		json_object_set_new(annotations, "value", json_string(notification->value));
	if (notification->remedy[0] != '\0')
		json_object_set_new(annotations, "remedy", json_string(notification->remedy));
	if (notification->reason[0] != '\0')
		json_object_set_new(annotations, "reason", json_string(notification->reason));
	if (notification->page[0] != '\0')
		json_object_set_new(annotations, "runbook_url", json_string(notification->page));
	return annotations;
}

/* An event's is that of its labels, as in Alertmanager: its end has another id. */
static uint64_t
fingerprint_of(const HaNotificationBatch *batch, const HaNotification *event)
{
	const char *const parts[] = {batch->cluster, event->rule, event->label[0].value};
	uint64_t print = event->severity;

	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)
		for (size_t at = 0; at <= strlen(parts[i]); at++)
			print = ha_alert_id(print, parts[i][at]);
	return print;
}

static json_t *
alert_of(const HaNotificationBatch *batch, const HaNotification *notification)
{
	char fingerprint[17];

	if (notification->kind == HA_NOTIFICATION_EVENT)
		snprintf(fingerprint, sizeof(fingerprint), "%016" PRIx64, fingerprint_of(batch, notification));
	else
		snprintf(fingerprint, sizeof(fingerprint), "%.16s", notification->id);
	return json_pack("{s:s, s:o, s:o, s:o, s:o, s:s, s:o}", "status", status_of(notification), "labels",
					 labels_of(batch, notification), "annotations", annotations_of(notification), "startsAt",
					 time_of(notification->starts_us), "endsAt",
					 time_of(is_over(notification) && notification->ends_us == 0 ? notification->starts_us :
																				   notification->ends_us),
					 "generatorURL", notification->link, "fingerprint", json_string(fingerprint));
}

static bool
fires(const json_t *alert)
{
	const char *status = json_string_value(json_object_get(alert, "status"));

	return status != NULL && strcmp(status, "firing") == 0;
}

/* Of two with one fingerprint the later one says how things stand. */
static void
put(json_t *alerts, json_t *alert)
{
	for (size_t i = json_array_size(alerts); i-- > 0;)
		if (json_equal(json_object_get(json_array_get(alerts, i), "fingerprint"),
					   json_object_get(alert, "fingerprint")))
			json_array_remove(alerts, i);
	json_array_append_new(alerts, alert);
}

static void
say_followed(HaNotification *end, const HaNotification *next, HaLanguage language)
{
	HaText text = ha_text(end->summary, sizeof(end->summary));

	ha_text_format(&text,
				   language == HA_LANGUAGE_ZH ? "%s 已结束，随后发生了 %s" : "%s has ended, and was followed by %s",
				   end->rule, next->rule);
	end->description[0] = '\0';
}

/* Receivers pair an end with its beginning by their labels. So an event resolves each trouble under that one's name. */
static void
add_alerts(json_t *alerts, const HaNotificationBatch *batch, const HaNotification *notification, HaLanguage language)
{
	if (notification->ended_count == 0 || !notification->mended)
		put(alerts, alert_of(batch, notification));
	for (uint32_t i = 0; i < notification->ended_count; i++)
	{
		const HaClusterTrouble *trouble = &notification->ended[i];
		HaNotification end = *notification;

		snprintf(end.rule, sizeof(end.rule), "%s", ha_cluster_event_name(trouble->kind));
		snprintf(end.label[0].value, sizeof(end.label[0].value), "%s", trouble->name);
		if (!notification->mended) /* its own words are of a trouble that begins */
			say_followed(&end, notification, language);
		end.remedy[0] = '\0';
		end.severity = trouble->severity;
		end.mended = true;
		end.starts_us = trouble->since_us;
		end.ends_us = notification->starts_us > trouble->since_us ? notification->starts_us : trouble->since_us;
		put(alerts, alert_of(batch, &end));
	}
}

/* Keeps of `common` what `labels` has alike. */
static void
keep_common(json_t *common, json_t *labels)
{
	const char *name;
	json_t *value;
	void *next;

	json_object_foreach_safe(common, next, name, value)
	{
		if (!json_equal(value, json_object_get(labels, name)))
			json_object_del(common, name);
	}
}

static json_t *
common_of(json_t *alerts, const char *key)
{
	json_t *common = json_deep_copy(json_object_get(json_array_get(alerts, 0), key));

	for (size_t i = 1; i < json_array_size(alerts); i++)
		keep_common(common, json_object_get(json_array_get(alerts, i), key));
	return common;
}

static const char *
why_now(HaNotificationKind kind)
{
	switch (kind)
	{
		case HA_NOTIFICATION_REPEAT:
			return "repeat interval elapsed";
		case HA_NOTIFICATION_RESOLVED:
		case HA_NOTIFICATION_LATE:
			return "all alerts resolved";
		default:
			return "first notification";
	}
}

/* {}:{cluster="..."}, with quotes and backslashes escaped. */
static void
group_key(const HaNotificationBatch *batch, char *key, size_t size)
{
	HaText text = ha_text(key, size);

	ha_text_add(&text, "{}:{cluster=\"");
	for (const char *c = batch->cluster; *c != '\0'; c++)
	{
		char word[3] = {'\\', *c, '\0'};
		bool escaped = *c == '"' || *c == '\\';

		ha_text_add(&text, escaped ? word : word + 1);
	}
	ha_text_add(&text, "\"}");
}

bool
ha_alertmanager_splits(const HaChannel *channel)
{
	return channel->type == HA_CHANNEL_WEBHOOK && strstr(channel->url, "split=false") == NULL &&
		(strstr(channel->url, "/prometheusalert") != NULL || strstr(channel->url, "/prometheus/") != NULL);
}

size_t
ha_alertmanager_layout(HaLayout *layout)
{
	const HaNotificationBatch *batch = layout->batch;
	const HaNotification *first = &batch->notification[0];
	json_t *alerts = json_array();
	const char *status = "resolved";
	char key[160];
	json_t *message;
	size_t length;

	for (uint32_t i = 0; i < batch->count && i < layout->lines; i++)
		add_alerts(alerts, batch, &batch->notification[i], layout->card->language);
	for (size_t i = 0; i < json_array_size(alerts); i++)
		if (fires(json_array_get(alerts, i)))
			status = "firing";
	group_key(batch, key, sizeof(key));
	message = json_pack("{s:s, s:o, s:i, s:s, s:o, s:{s:o}, s:o, s:o, s:s, s:s, s:o}", "version", "4", "groupKey",
						json_string(key), "truncatedAlerts", (int) batch->more, "status", status, "receiver",
						json_string(layout->channel->name), "groupLabels", "cluster", json_string(batch->cluster),
						"commonLabels", common_of(alerts, "labels"), "commonAnnotations",
						common_of(alerts, "annotations"), "externalURL", "", "notification_reason",
						strcmp(status, "firing") == 0 && is_over(first) ? "some alerts resolved" : why_now(first->kind),
						"alerts", alerts);
	length = message != NULL ? json_dumpb(message, layout->body, layout->size, JSON_COMPACT) : 0;
	json_decref(message);
	return length > layout->size ? HA_LAYOUT_TOO_LONG : length;
}

/* ---- The answer ---- */

#define BODY_SIZE 2048
#define WORD_MAX 12 /* a longer one may be a token */
#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+%"

/* Its beginning, without quotes and their escapes: a relay gives the robot's JSON as a string in JSON. */
static void
take_body(const HaWebhookAnswer *answer, char body[BODY_SIZE])
{
	size_t length = 0;

	for (size_t i = 0; i < answer->body_bytes && length < BODY_SIZE - 1; i++)
	{
		if (strchr("\\\"\r\n", answer->body[i]) == NULL)
			body[length++] = answer->body[i];
	}
	body[length] = '\0';
}

/*
 * DingTalk and WeCom have an errcode, Feishu a code. Other receivers say "code" with any number for a success, so only
 * Feishu's ranges count. The gateway before DingTalk's robot has no code, but a punishment.
 */
static bool
is_refusal(const json_t *said)
{
	json_int_t errcode = json_integer_value(json_object_get(said, "errcode"));
	json_int_t code = json_integer_value(json_object_get(said, "code"));

	return (errcode != 0 && errcode != 200) || code == 9499 || code / 1000 == 11 || code / 1000 == 19 ||
		code / 1000 == 230 || code == 99991400 || json_object_get(said, "punish") != NULL;
}

/*
 * PrometheusAlert answers 200, with a string of what its robots have said, one after the other. The Chinese words are
 * its own, for a kind of robot that is switched off, and for a template that is missing; one that fails gives Go's
 * error. Only the outermost keys count: a receiver may repeat our message, which has the words of others.
 */
static bool
relays_refusal(const HaWebhookAnswer *answer)
{
	json_t *whole = json_loadb(answer->body, answer->body_bytes, JSON_DECODE_ANY, NULL);
	const char *rest = json_is_string(whole) ? json_string_value(whole) : "";
	bool refuses = is_refusal(whole) || strncmp(rest, "template: ", strlen("template: ")) == 0;

	while (!refuses && *rest != '\0')
	{
		size_t words = strcspn(rest, "{");
		json_error_t end;
		json_t *said = json_loads(rest + words, JSON_DISABLE_EOF_CHECK, &end);

		refuses = is_refusal(said) || memmem(rest, words, "未配置未开启", strlen("未配置未开启")) != NULL ||
			memmem(rest, words, "接口参数异常", strlen("接口参数异常")) != NULL;
		rest = said != NULL ? rest + words + end.position : "";
		json_decref(said);
	}
	json_decref(whole);
	return refuses;
}

/* The body may repeat the address, which is a secret. */
static void
add_body(HaText *text, const char *body)
{
	while (*body != '\0')
	{
		bool of_address = body[-1] == '/' || body[-1] == '=';
		size_t word = of_address ? strcspn(body, " <>{}[]/=&?") : strspn(body, WORD);
		size_t rest = strcspn(body + word, WORD);

		if (word > WORD_MAX || (word > 0 && of_address))
			ha_text_add(text, "...");
		else
			ha_text_add_foreign(text, body, word);
		ha_text_add_foreign(text, body + word, rest);
		body += word + rest;
	}
}

HaVerdict
ha_alertmanager_judge(const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size)
{
	HaText text = ha_text(reason, size);
	char bytes[1 + BODY_SIZE] = " ";
	char *body = bytes + 1;
	HaVerdict verdict;

	(void) wall_s;
	if (ha_channel_judge_status(answer, &verdict, reason, size))
		return verdict;
	take_body(answer, body);
	verdict = relays_refusal(answer) ? HA_VERDICT_BROKEN : HA_VERDICT_DELIVERED;
	ha_text_format(&text,
				   verdict == HA_VERDICT_BROKEN ? "the receiver could not forward the message (HTTP %d)%s" :
												  "taken (HTTP %d)%s",
				   answer->status, body[0] != '\0' ? ": " : "");
	add_body(&text, body);
	return verdict;
}
