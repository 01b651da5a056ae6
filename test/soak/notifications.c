/*
 * notifications.c: many messages through every kind of channel to a receiver that fails now and then
 * (test/soak/notifications starts it, and this under valgrind): nothing is lost of memory or descriptors.
 *
 *     notifications DIRECTORY COUNT
 *
 * The directory holds channel files; their messages go in turn, with a webhook for each, as in the sender.
 */
#include <dirent.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "notify/channel.h"
#include "common/clock.h"

typedef struct Queue
{
	HaChannel channel;
	HaWebhook *hook;
	uint32_t sent;
	uint32_t verdicts[HA_VERDICT_BROKEN + 1];
} Queue;

static Queue queue[HA_CHANNELS_MAX];

static int
open_descriptors(void)
{
	DIR *folder = opendir("/proc/self/fd");
	int count = 0;

	if (folder == NULL)
		return -1;
	while (readdir(folder) != NULL)
		count++;
	closedir(folder);
	return count;
}

static uint32_t
open_queues(const char *directory)
{
	char names[HA_CHANNELS_MAX][HA_CHANNEL_NAME_SIZE];
	HaFault fault = {0};
	int count = ha_channel_list(directory, names, &fault);

	for (int i = 0; i < count; i++)
	{
		queue[i].hook = ha_webhook_new();
		if (queue[i].hook == NULL || !ha_channel_read(directory, names[i], &queue[i].channel, &fault))
		{
			fprintf(stderr, "%s: %s\n", names[i], fault.text);
			exit(2);
		}
	}
	return count > 0 ? (uint32_t) count : 0;
}

/* One to a few notifications, the texts of which are long now and then. */
static void
fill(HaNotificationBatch *batch, uint32_t number)
{
	memset(batch, 0, sizeof(*batch));
	batch->count = 1 + number % 5;
	batch->more = number % 7 == 0 ? 1234 : 0;
	snprintf(batch->cluster, sizeof(batch->cluster), "soak");
	snprintf(batch->sender, sizeof(batch->sender), "n1");
	for (uint32_t i = 0; i < batch->count; i++)
	{
		HaNotification *notification = &batch->notification[i];

		notification->kind = number % 2 == 0 ? HA_NOTIFICATION_FIRING : HA_NOTIFICATION_RESOLVED;
		notification->severity = HA_SEVERITY_CRITICAL;
		notification->starts_us = INT64_C(1600000000000000);
		notification->ends_us = number % 2 == 0 ? 0 : INT64_C(1600000100000000);
		snprintf(notification->rule, sizeof(notification->rule), "soak");
		snprintf(notification->id, sizeof(notification->id), "%08x%08x-1", number, i + 1);
		for (size_t j = 0; j < (number % 3 == 0 ? sizeof(notification->summary) - 4 : 20); j += 3)
			memcpy(notification->summary + j, "磁", 4);
	}
}

static void
begin(Queue *one, uint32_t number)
{
	static HaNotificationBatch batch;
	static HaCard card;
	HaCardContext context = {.cluster = "soak", .wall_us = ha_clock_wall_us()};
	char reason[256];

	fill(&batch, number);
	snprintf(batch.channel, sizeof(batch.channel), "%s", one->channel.name);
	ha_card_of_batch(&card, &batch, &context);
	if (ha_channel_send(one->hook, &one->channel, &batch, &card, number % 11 == 0, context.wall_us, ha_clock_now(),
						reason, sizeof(reason)) == 0)
	{
		fprintf(stderr, "%s: %s\n", one->channel.name, reason);
		exit(2);
	}
	one->sent++;
}

static void
serve(Queue *one)
{
	HaWebhookAnswer answer;
	char reason[256];

	if (ha_webhook_serve(one->hook, &answer))
		one->verdicts[ha_channel_judge(one->channel.type, &answer, ha_clock_wall_us() / 1000000, reason,
									   sizeof(reason))]++;
}

int
main(int argc, char **argv)
{
	uint32_t queues, wanted, begun = 0, busy;
	int descriptors = open_descriptors();

	if (argc != 3)
		return 2;
	signal(SIGPIPE, SIG_IGN);
	queues = open_queues(argv[1]);
	wanted = (uint32_t) strtoul(argv[2], NULL, 10);
	do
	{
		struct pollfd polled[HA_CHANNELS_MAX];

		busy = 0;
		for (uint32_t i = 0; i < queues; i++)
		{
			serve(&queue[i]);
			if (!ha_webhook_busy(queue[i].hook) && begun < wanted)
				begin(&queue[i], begun++);
			busy += ha_webhook_busy(queue[i].hook);
			polled[i] = (struct pollfd){.fd = ha_webhook_fd(queue[i].hook), .events = POLLIN};
		}
		(void) poll(polled, queues, 1000);
	} while (busy > 0 || begun < wanted);
	for (uint32_t i = 0; i < queues; i++)
	{
		printf("%s: %" PRIu32 " sent, %" PRIu32 " delivered, %" PRIu32 " to be sent again, %" PRIu32
			   " throttled, %" PRIu32 " refused as a card, %" PRIu32 " refused\n",
			   queue[i].channel.name, queue[i].sent, queue[i].verdicts[HA_VERDICT_DELIVERED],
			   queue[i].verdicts[HA_VERDICT_RETRY], queue[i].verdicts[HA_VERDICT_THROTTLE],
			   queue[i].verdicts[HA_VERDICT_PLAIN], queue[i].verdicts[HA_VERDICT_BROKEN]);
		ha_webhook_free(queue[i].hook);
		ha_channel_wipe(&queue[i].channel);
	}
	descriptors = open_descriptors() - descriptors;
	printf("notifications: %" PRIu32 ", descriptors left open: %d\n", begun, descriptors);
	return descriptors == 0 ? 0 : 1;
}
