/*
 * notifier.h: what the sender worker and its helper, `pg_haops send`, say to each other.
 *
 * The worker decides what is sent through which channel, and when. The helper reads the channel's file, lays the
 * message out, sends it and judges the receiver's answer; so libcurl, the parser of JSON and the channel's secrets stay
 * out of the server. Each request has a number, and one answer with the same number.
 */
#ifndef HA_NOTIFY_NOTIFIER_H
#define HA_NOTIFY_NOTIFIER_H

#include "notify/pure/card.h"
#include "notify/pure/channel_type.h"
#include "notify/pure/queue.h"

#define HA_NOTIFIER_DIRECTORY_SIZE 1024
#define HA_NOTIFIER_REASON_SIZE 320
#define HA_NOTIFIER_PAGE_SIZE 128

typedef enum HaNotifierWork
{
	HA_NOTIFIER_NOTHING,
	HA_NOTIFIER_LIST,	/* which channels are there? */
	HA_NOTIFIER_EVENTS, /* send: events of the cluster */
	HA_NOTIFIER_ALERTS, /* alerts by rules */
	HA_NOTIFIER_TEST,
	HA_NOTIFIER_HEARTBEAT
} HaNotifierWork;

typedef struct HaNotifierRequest
{
	uint64_t number;
	HaNotifierWork work;
	char directory[HA_NOTIFIER_DIRECTORY_SIZE]; /* of the channels' files */

	/* Of what is sent. */
	char channel[HA_CHANNEL_NAME_SIZE];
	bool plain;			 /* as text without any layout */
	HaLanguage language; /* unless the channel's file names another one */
	char cluster[HA_NOTIFICATION_NAME_SIZE];
	HaId sender; /* this member */
	int32_t utc_offset_s;
	bool has_config;
	HaConfig config;				  /* for the names of members */
	char page[HA_NOTIFIER_PAGE_SIZE]; /* the address of this server's status page; empty = none */

	uint32_t event_count;
	HaClusterEvent event[HA_NOTIFICATIONS_MAX]; /* each points to its event */
	HaEventRecord record[HA_NOTIFICATIONS_MAX]; /* only filled in by ha_notifier_get_request() */
	size_t json_bytes;
	const char *json; /* of alerts by rules, see message.h; the caller's, or in the message that was read */
} HaNotifierRequest;

/* What the file of a channel says, without secrets. */
typedef struct HaNotifierChannel
{
	char name[HA_CHANNEL_NAME_SIZE];
	bool usable;
	char wrong[HA_NOTIFIER_REASON_SIZE]; /* with the file, when it is not usable */
	uint64_t version;					 /* another one after each change of the file */
	int64_t written_us;					 /* wall time of its last change */
	HaChannelType type;
	HaSeverity severity; /* HA_SEVERITY_CRITICAL + 1: nothing but heartbeats and tests */
	bool events;
	bool resolved;
	char fallback[HA_CHANNEL_NAME_SIZE];
	int32_t fallback_after_s;
	int32_t escalate_after_s;
	int32_t heartbeat_s;
} HaNotifierChannel;

typedef struct HaNotifierAnswer
{
	uint64_t number;
	HaVerdict verdict;
	uint32_t told; /* of the alerts or events, the first ones that the message held */
	int64_t retry_after_s;
	char reason[HA_NOTIFIER_REASON_SIZE]; /* a sentence without anything secret */
	uint32_t channel_count;				  /* HA_NOTIFIER_LIST, when the verdict is HA_VERDICT_DELIVERED */
	HaNotifierChannel channel[HA_CHANNELS_MAX];
} HaNotifierAnswer;

/* Each writes one message into `data` and returns its size; 0 when it does not fit. */
extern size_t ha_notifier_put_request(void *data, size_t size, const HaNotifierRequest *request);
extern size_t ha_notifier_put_answer(void *data, size_t size, const HaNotifierAnswer *answer);

/* False when the message is none, or one of another version of pg_haops. */
extern bool ha_notifier_get_request(const void *data, size_t size, HaNotifierRequest *request);
extern bool ha_notifier_get_answer(const void *data, size_t size, HaNotifierAnswer *answer);

#endif
