/*
 * notification.h: a notification about one alert or event, and the batch of them that is sent in one message. Plain
 * data: written by notify/message (from JSON) or ha_notification_of_event(), read by notify/pure/card and the layouts
 * in io.
 *
 * All texts are UTF-8 on one line. They may contain anything from outside, and are escaped by the layouts. Times are
 * wall times in microseconds since 1970, for people only.
 */
#ifndef HA_NOTIFY_PURE_NOTIFICATION_H
#define HA_NOTIFY_PURE_NOTIFICATION_H

#include "status/pure/repair_kind.h"
#include "status/pure/cluster_event.h"

typedef enum HaNotificationKind
{
	HA_NOTIFICATION_FIRING, /* the alert began to fire, or became critical */
	HA_NOTIFICATION_REPEAT, /* the alert still fires */
	HA_NOTIFICATION_EASED,	/* it is no longer critical, and still fires */
	HA_NOTIFICATION_RESOLVED,
	HA_NOTIFICATION_LATE,	   /* the alert fired and ended before the channel could be notified */
	HA_NOTIFICATION_EVENT,	   /* an event of the cluster (status/pure/cluster_event) */
	HA_NOTIFICATION_TEST,	   /* a test of the channel */
	HA_NOTIFICATION_HEARTBEAT, /* rules are evaluated and notifications sent */
	HA_NOTIFICATION_KIND_COUNT
} HaNotificationKind;

#define HA_LABELS_MAX 20
#define HA_NOTIFICATION_ID_SIZE 32
#define HA_NOTIFICATION_NAME_SIZE 64
#define HA_NOTIFICATION_LINK_SIZE 400

typedef struct HaNotificationLabel
{
	char name[32];
	char value[128];
} HaNotificationLabel;

typedef struct HaNotification
{
	char id[HA_NOTIFICATION_ID_SIZE]; /* "<alert id>-<transition>", the same when it is sent again */
	HaNotificationKind kind;
	HaSeverity severity;
	bool mended; /* HA_NOTIFICATION_EVENT: a problem has ended */
	char rule[HA_NOTIFICATION_NAME_SIZE];
	char summary[256];
	char description[768];
	char remedy[256];					  /* a statement or command to copy, empty = none */
	int64_t number; /* of the alert, for pg_haops fix and silence; 0 = none */
	HaRepairKind repair;
	char value[32];						  /* last measured value, empty = none */
	char reason[96];					  /* why it ended, when its condition still held */
	char page[256];						  /* address of a page about the rule, empty = none */
	int64_t starts_us;					  /* when the condition began */
	int64_t ends_us;					  /* 0 = it has not ended */
	char queryid[24];					  /* of the statement that it is about, empty = none */
	char database[128];					  /* of that statement, empty = any */
	char link[HA_NOTIFICATION_LINK_SIZE]; /* to the status page (link.h), empty = none */
	uint32_t label_count;
	HaNotificationLabel label[HA_LABELS_MAX];
	uint32_t ended_count; /* HA_NOTIFICATION_EVENT: the troubles that it ends */
	HaClusterTrouble ended[HA_CLUSTER_EVENT_ENDED_MAX];
} HaNotification;

static inline bool
ha_notification_is_over(const HaNotification *notification)
{
	return notification->kind == HA_NOTIFICATION_RESOLVED || notification->kind == HA_NOTIFICATION_LATE;
}

#define HA_NOTIFICATIONS_MAX 40
#define HA_CHANNEL_NAME_SIZE 32

typedef struct HaNotificationBatch
{
	char channel[HA_CHANNEL_NAME_SIZE];
	char cluster[HA_NOTIFICATION_NAME_SIZE];
	char sender[HA_NOTIFICATION_NAME_SIZE]; /* the member that sends it */
	uint32_t count;							/* of notifications, those that fire first, the most severe of them first */
	uint32_t more;							/* further alerts that are only counted */
	const char *file;						/* a text that a mail has attached; NULL = none */
	const char *file_name;
	HaNotification notification[HA_NOTIFICATIONS_MAX];
} HaNotificationBatch;

#endif
