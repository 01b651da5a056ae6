/*
 * message.h: reads a batch of notifications from JSON, as the alerts worker writes it.
 *
 *     {"channel": "ops", "more": 0, "notifications": [{"id": "7f3a90c1d2e4b5a6-1", "kind": "firing",
 *       "severity": "critical", "rule": "disk_used", "summary": "...", "description": "...", "value": "91",
 *       "reason": "", "page": "", "starts_us": 1700000000000000, "ends_us": 0, "labels": {"path": "/data"},
 *       "remedy": "...", "queryid": "-42", "database": "shop",
 *       "zh": {"summary": "...", "description": "...", "value": "91", "reason": ""}}]}
 *
 * The input may be any bytes. Texts that are too long are cut between two characters. Labels and notifications beyond
 * the limits are ignored. What is missing is empty, and so are a page that is no plain http(s) address and a time after
 * the year 9999. Only the id is required, of letters, digits and "-_.".
 */
#ifndef HA_NOTIFY_MESSAGE_H
#define HA_NOTIFY_MESSAGE_H

#include <stddef.h>

#include "notify/pure/notification.h"

/* False when the JSON is no batch; `why` says what is wrong. */
extern bool ha_message_read(const char *json, size_t length, HaLanguage language, HaNotificationBatch *batch, char *why,
							size_t why_size);

#endif
