/*
 * message.c: see message.h.
 */
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "notify/message.h"
#include "common/pure/text.h"

#define TIME_MAX_US (INT64_C(253402300800) * 1000 * 1000) /* the year 10000 */

static const char *const kind_name[HA_NOTIFICATION_KIND_COUNT] = {
	[HA_NOTIFICATION_FIRING] = "firing",	   [HA_NOTIFICATION_REPEAT] = "repeat",
	[HA_NOTIFICATION_RESOLVED] = "resolved",   [HA_NOTIFICATION_LATE] = "late",
	[HA_NOTIFICATION_EVENT] = "event",		   [HA_NOTIFICATION_TEST] = "test",
	[HA_NOTIFICATION_HEARTBEAT] = "heartbeat", [HA_NOTIFICATION_EASED] = "eased",
};

static const char *const severity_name[] = {
	[HA_SEVERITY_INFO] = "info",
	[HA_SEVERITY_WARNING] = "warning",
	[HA_SEVERITY_CRITICAL] = "critical",
};

static void
copy_text(char *text, size_t size, const char *from)
{
	HaText out = ha_text(text, size);

	if (from != NULL)
		ha_text_add_foreign(&out, from, strlen(from));
}

static void
take_text(const json_t *object, const char *key, char *text, size_t size)
{
	copy_text(text, size, json_string_value(json_object_get(object, key)));
}

static int64_t
number_of(const json_t *object, const char *key)
{
	return (int64_t) json_integer_value(json_object_get(object, key));
}

/* A time that can be shown, 0 = none; later than the year 9999 counts as none. */
static int64_t
time_of(const json_t *object, const char *key)
{
	int64_t us = number_of(object, key);

	return us > 0 && us < TIME_MAX_US ? us : 0;
}

/* A plain http(s) address without characters that could end it in any layout; others are ignored. */
static void
take_page(const json_t *object, char *page, size_t size)
{
	const char *url = json_string_value(json_object_get(object, "page"));

	if (url == NULL || strlen(url) >= size || (strncmp(url, "https://", 8) != 0 && strncmp(url, "http://", 7) != 0))
		return;
	for (const char *c = url; *c != '\0'; c++)
		if (*c <= ' ' || *c > '~' || strchr("<>()[]\"\\`{}|^@", *c) != NULL)
			return;
	memcpy(page, url, strlen(url) + 1);
}

/* The index of the text in a list of names, -1 = not in it. */
static int
place_of(const json_t *object, const char *key, const char *const *names, int count)
{
	const char *name = json_string_value(json_object_get(object, key));

	for (int i = 0; i < count && name != NULL; i++)
		if (strcmp(names[i], name) == 0)
			return i;
	return -1;
}

/* An id is part of mail headers, so only harmless characters are allowed. */
static bool
is_id(const char *id)
{
	return id[0] != '\0' &&
		strspn(id, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_.") == strlen(id);
}

static void
take_labels(json_t *labels, HaNotification *notification)
{
	const char *name;
	json_t *value;

	json_object_foreach(labels, name, value)
	{
		HaNotificationLabel *label = &notification->label[notification->label_count];

		if (notification->label_count == HA_LABELS_MAX || !json_is_string(value))
			continue;
		copy_text(label->name, sizeof(label->name), name);
		copy_text(label->value, sizeof(label->value), json_string_value(value));
		notification->label_count++;
	}
}

static const char *
take_notification(const json_t *object, HaLanguage language, HaNotification *notification)
{
	const json_t *chinese = language == HA_LANGUAGE_ZH ? json_object_get(object, "zh") : NULL;
	const json_t *words = chinese != NULL ? chinese : object;
	int kind = place_of(object, "kind", kind_name, HA_NOTIFICATION_KIND_COUNT);
	int severity = place_of(object, "severity", severity_name, 3);
	char repair[HA_REPAIR_LABEL_SIZE];

	memset(notification, 0, sizeof(*notification));
	if (!json_is_object(object))
		return "a notification is not a JSON object";
	if (kind < 0)
		return "a notification has an unknown kind";
	if (severity < 0)
		return "a notification has an unknown severity";
	notification->kind = (HaNotificationKind) kind;
	notification->severity = (HaSeverity) severity;
	notification->mended = json_is_true(json_object_get(object, "mended"));
	take_text(object, "id", notification->id, sizeof(notification->id));
	take_text(object, "rule", notification->rule, sizeof(notification->rule));
	take_text(words, "summary", notification->summary, sizeof(notification->summary));
	take_text(words, "description", notification->description, sizeof(notification->description));
	take_text(words, "value", notification->value, sizeof(notification->value));
	take_text(words, "reason", notification->reason, sizeof(notification->reason));
	take_text(object, "remedy", notification->remedy, sizeof(notification->remedy));
	notification->number = number_of(object, "number");
	take_text(object, "repair", repair, sizeof(repair));
	notification->repair = ha_repair_kind(repair);
	take_page(object, notification->page, sizeof(notification->page));
	take_text(object, "queryid", notification->queryid, sizeof(notification->queryid));
	take_text(object, "database", notification->database, sizeof(notification->database));
	notification->starts_us = time_of(object, "starts_us");
	notification->ends_us = time_of(object, "ends_us");
	take_labels(json_object_get(object, "labels"), notification);
	return is_id(notification->id) ? NULL : "a notification has no valid ID";
}

static const char *
take_batch(const json_t *root, HaLanguage language, HaNotificationBatch *batch)
{
	json_t *notifications = json_object_get(root, "notifications");
	int64_t more = number_of(root, "more");
	const char *wrong = NULL;

	if (!json_is_object(root))
		return "the message is not a JSON object";
	if (json_array_size(notifications) == 0)
		return "the message contains no notifications";
	take_text(root, "channel", batch->channel, sizeof(batch->channel));
	batch->more = more > 0 && more < INT32_MAX ? (uint32_t) more : 0;
	for (size_t i = 0; i < json_array_size(notifications) && i < HA_NOTIFICATIONS_MAX && wrong == NULL; i++)
	{
		wrong = take_notification(json_array_get(notifications, i), language, &batch->notification[i]);
		batch->count++;
	}
	return wrong;
}

bool
ha_message_read(const char *json, size_t length, HaLanguage language, HaNotificationBatch *batch, char *why,
				size_t why_size)
{
	json_error_t error;
	json_t *root = json_loadb(json, length, JSON_REJECT_DUPLICATES, &error);
	const char *wrong;

	memset(batch, 0, sizeof(*batch));
	if (root == NULL)
	{
		snprintf(why, why_size, "invalid JSON at byte %d: %s", error.position, error.text);
		return false;
	}
	wrong = take_batch(root, language, batch);
	json_decref(root);
	if (wrong != NULL)
		snprintf(why, why_size, "%s", wrong);
	return wrong == NULL;
}
