/*
 * cmd_send.c: `pg_haops send`: the helper of the sender worker, which sends notifications (notify/notifier).
 *
 * It keeps no state between requests, so it can be killed at any time: the worker repeats requests that were not
 * answered.
 */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/command.h"
#include "cli/commands.h"
#include "notify/channel.h"
#include "common/clock.h"
#include "common/helper.h"
#include "notify/feishu.h"
#include "notify/message.h"
#include "notify/notifier.h"
#include "notify/pure/link.h"
#include "common/pure/text.h"
#include "status/pure/members.h"

#define US_PER_S INT64_C(1000000)

typedef struct Attempt
{
	HaWebhook *hook; /* NULL = never used */
	uint64_t number;
	uint32_t told;
	bool mentions; /* it is a card of Feishu that has some */
	HaChannel channel;
} Attempt;

static const HaCommand command = {"send", "", "Internal command: sends notifications. The PostgreSQL server starts it.",
								  (const HaOption[]){{0}}, false};

/* Two for each channel: a request of a dropped channel may still be running. */
static Attempt attempts[2 * HA_CHANNELS_MAX];
static char message[HA_HELPER_MESSAGE_MAX];

/* False when the worker is gone. */
static bool
answer_with(const HaNotifierAnswer *answer)
{
	static char bytes[HA_HELPER_MESSAGE_MAX];
	size_t size = ha_notifier_put_answer(bytes, sizeof(bytes), answer);

	return size > 0 && send(STDIN_FILENO, bytes, size, MSG_NOSIGNAL) == (ssize_t) size;
}

/* Copies a text; a long one is cut between characters. */
static void
copy_text(char *to, size_t size, const char *from)
{
	HaText text = ha_text(to, size);

	ha_text_add_foreign(&text, from, strlen(from));
}

/* ---- Which channels there are ---- */

static void
describe(const char *directory, HaNotifierChannel *info)
{
	HaChannel channel;
	HaFault fault = {0};
	struct stat file = {0};
	char path[HA_NOTIFIER_DIRECTORY_SIZE + HA_CHANNEL_NAME_SIZE + 8];

	snprintf(path, sizeof(path), "%s/%s.conf", directory, info->name);
	(void) stat(path, &file);
	info->version = (uint64_t) file.st_mtim.tv_sec * 1000000000 + (uint64_t) file.st_mtim.tv_nsec + file.st_ino;
	info->written_us = (int64_t) file.st_ctim.tv_sec * US_PER_S;
	info->usable = ha_channel_read(directory, info->name, &channel, &fault);
	if (!info->usable)
	{
		copy_text(info->wrong, sizeof(info->wrong), fault.text);
		return;
	}
	info->type = channel.type;
	info->severity = channel.severity;
	info->events = channel.events && channel.escalate_after_s == 0; /* Nobody can attend to an event. */
	info->escalate_after_s = channel.escalate_after_s;
	info->resolved = channel.resolved;
	memcpy(info->fallback, channel.fallback, sizeof(info->fallback));
	info->fallback_after_s = channel.fallback_after_s;
	info->heartbeat_s = channel.heartbeat_s;
	ha_channel_wipe(&channel);
}

static void
list_channels(const HaNotifierRequest *request, HaNotifierAnswer *answer)
{
	char names[HA_CHANNELS_MAX][HA_CHANNEL_NAME_SIZE];
	HaFault fault = {0};
	int count = ha_channel_list(request->directory, names, &fault);

	answer->verdict = count < 0 ? HA_VERDICT_BROKEN : HA_VERDICT_DELIVERED;
	copy_text(answer->reason, sizeof(answer->reason), fault.text);
	for (int i = 0; i < count; i++)
	{
		memcpy(answer->channel[i].name, names[i], sizeof(names[i]));
		describe(request->directory, &answer->channel[i]);
		answer->channel_count++;
	}
}

/* ---- One message ---- */

static void
one_notification(HaNotificationBatch *batch, HaNotificationKind kind, const char *rule, const char *summary,
				 int64_t wall_us)
{
	HaNotification *notification = &batch->notification[0];

	batch->count = 1;
	notification->kind = kind;
	notification->severity = HA_SEVERITY_INFO;
	notification->starts_us = wall_us;
	snprintf(notification->rule, sizeof(notification->rule), "%s", rule);
	snprintf(notification->summary, sizeof(notification->summary), "%s", summary);
	snprintf(notification->id, sizeof(notification->id), "%016" PRIx64 "-1", (uint64_t) wall_us);
}

/* The most severe one gives the title; the others keep the order of time. */
static void
of_events(HaNotificationBatch *batch, const HaNotifierRequest *request, const HaCardContext *context)
{
	uint32_t worst = 0;

	for (uint32_t i = 0; i < request->event_count; i++)
		worst = request->event[i].severity > request->event[worst].severity ? i : worst;
	batch->count = request->event_count;
	for (uint32_t i = 0; i < request->event_count; i++)
		ha_notification_of_event(&batch->notification[i == worst ? 0 : i + (i < worst)], &request->event[i], context);
}

/* Fills in the notifications. False when the JSON has an error. */
static bool
fill_in(HaNotificationBatch *batch, const HaNotifierRequest *request, const HaCardContext *context, char *reason,
		size_t size)
{
	bool chinese = context->language == HA_LANGUAGE_ZH;
	char why[160];

	memset(batch, 0, sizeof(*batch));
	if (request->work == HA_NOTIFIER_TEST)
		one_notification(batch, HA_NOTIFICATION_TEST, "test", chinese ? "这是一条测试消息" : "this is a test",
						 context->wall_us);
	else if (request->work == HA_NOTIFIER_HEARTBEAT)
		one_notification(batch, HA_NOTIFICATION_HEARTBEAT, "heartbeat",
						 chinese ? "规则评估和通知发送均正常" : "rules are evaluated and notifications are sent",
						 context->wall_us);
	else if (request->work == HA_NOTIFIER_EVENTS)
		of_events(batch, request, context);
	else if (!ha_message_read(request->json, request->json_bytes, context->language, batch, why, sizeof(why)))
	{
		snprintf(reason, size, "could not parse the message: %s", why);
		return false;
	}
	ha_link_batch(batch, request->page, context->wall_us);
	memcpy(batch->channel, request->channel, sizeof(batch->channel));
	memcpy(batch->cluster, request->cluster, sizeof(batch->cluster));
	ha_members_label(context->config, context->sender, batch->sender, sizeof(batch->sender));
	if (context->sender == 0 || (context->config == NULL && batch->cluster[0] != '\0'))
		memcpy(batch->sender, batch->cluster, sizeof(batch->sender));
	return batch->count > 0;
}

/*
 * Makes the message and begins to send it. Returns how many notifications it contains; 0: `reason` says why it failed.
 */
static uint32_t
begin(Attempt *attempt, const HaNotifierRequest *request, const HaChannel *channel, char *reason, size_t size)
{
	static HaNotificationBatch batch;
	static HaCard card;
	bool plain = request->plain && request->work != HA_NOTIFIER_TEST; /* a test is sent as a critical alert is */
	HaCardContext context = {
		.language = channel->has_language ? channel->language : request->language,
		.cluster = request->cluster,
		.config = request->has_config ? &request->config : NULL,
		.sender = request->sender,
		.wall_us = ha_clock_wall_us(),
		.utc_offset_s = request->utc_offset_s,
	};

	if (!fill_in(&batch, request, &context, reason, size))
		return 0;
	/* The card of a single event has more details. */
	if (request->work == HA_NOTIFIER_EVENTS && request->event_count == 1)
		ha_card_make(&card, &request->event[0], &context);
	else
		ha_card_of_batch(&card, &batch, &context);
	card.calls |= request->work == HA_NOTIFIER_TEST;
	attempt->mentions = channel->type == HA_CHANNEL_FEISHU && card.calls && channel->at_count > 0 && !plain;
	return ha_channel_send(attempt->hook, channel, &batch, &card, plain, context.wall_us, ha_clock_now(), reason, size);
}

static Attempt *
free_attempt(void)
{
	for (size_t i = 0; i < sizeof(attempts) / sizeof(attempts[0]); i++)
	{
		if (attempts[i].hook == NULL)
			attempts[i].hook = ha_webhook_new();
		if (attempts[i].hook != NULL && !ha_webhook_busy(attempts[i].hook))
			return &attempts[i];
	}
	return NULL;
}

/* True when the message is being sent; else the answer says why not. */
static bool
begin_request(const HaNotifierRequest *request, HaNotifierAnswer *answer)
{
	Attempt *attempt = free_attempt();
	HaChannel channel;
	HaFault fault = {.text = "could not start sending: too many requests in progress, or out of memory or file "
							 "descriptors"};

	answer->verdict = HA_VERDICT_BROKEN;
	answer->told = HA_NOTIFICATIONS_MAX;
	if (attempt == NULL || !ha_channel_read(request->directory, request->channel, &channel, &fault))
	{
		copy_text(answer->reason, sizeof(answer->reason), fault.text);
		return false;
	}
	attempt->number = request->number;
	attempt->told = begin(attempt, request, &channel, answer->reason, sizeof(answer->reason));
	if (attempt->told > 0)
		attempt->channel = channel;
	ha_channel_wipe(&channel);
	return attempt->told > 0;
}

/* ---- The loop ---- */

/* Reads and begins requests. False when the worker is gone. */
static bool
take_requests(void)
{
	static HaNotifierRequest request;
	ssize_t bytes;

	while ((bytes = recv(STDIN_FILENO, message, sizeof(message), MSG_DONTWAIT)) > 0)
	{
		static HaNotifierAnswer answer;

		memset(&answer, 0, sizeof(answer));
		if (!ha_notifier_get_request(message, (size_t) bytes, &request))
		{
			ha_command_say("the server runs another version of pg_haops; restart the server");
			return false;
		}
		answer.number = request.number;
		if (request.work == HA_NOTIFIER_LIST)
			list_channels(&request, &answer);
		else if (begin_request(&request, &answer))
			continue;
		if (!answer_with(&answer))
			return false;
	}
	return bytes < 0 && (errno == EAGAIN || errno == EINTR);
}

/* Continues a request, and answers when it has ended. False when the worker is gone. */
static bool
serve(Attempt *attempt)
{
	static HaNotifierAnswer answer;
	HaWebhookAnswer said;

	if (attempt->hook == NULL || !ha_webhook_serve(attempt->hook, &said))
		return true;
	memset(&answer, 0, sizeof(answer));
	answer.number = attempt->number;
	answer.told = attempt->told;
	answer.retry_after_s = said.retry_after_s;
	answer.verdict = ha_channel_conclude(&attempt->channel, &said, answer.reason, sizeof(answer.reason));
	if (attempt->mentions && (answer.verdict == HA_VERDICT_BROKEN || answer.verdict == HA_VERDICT_PLAIN) &&
		ha_feishu_may_refuse_mentions(&said))
	{
		size_t length = strlen(answer.reason);

		answer.verdict = HA_VERDICT_PLAIN;
		snprintf(answer.reason + length, sizeof(answer.reason) - length, "; %s",
				 "check that the group allows the mentions in \"at\"");
	}
	ha_channel_wipe(&attempt->channel);
	return answer_with(&answer);
}

/* Waits for the worker, or the end of a request. */
static void
rest(void)
{
	struct pollfd wait[1 + sizeof(attempts) / sizeof(attempts[0])] = {{STDIN_FILENO, POLLIN, 0}};

	for (size_t i = 0; i < sizeof(attempts) / sizeof(attempts[0]); i++)
	{
		const HaWebhook *hook = attempts[i].hook;

		wait[i + 1] = (struct pollfd){hook != NULL ? ha_webhook_fd(hook) : -1, POLLIN, 0};
	}
	poll(wait, sizeof(wait) / sizeof(wait[0]), -1);
}

int
ha_cmd_send(int argc, char **argv)
{
	HaExit code;
	int type = 0;
	socklen_t size = sizeof(type);
	bool goes_on = true;

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	if (getsockopt(STDIN_FILENO, SOL_SOCKET, SO_TYPE, &type, &size) != 0 || type != SOCK_SEQPACKET)
		return ha_command_misuse(&command, "this command is internal: only a PostgreSQL server can start it");
	signal(SIGPIPE, SIG_IGN);
	while (goes_on && take_requests())
	{
		for (size_t i = 0; goes_on && i < sizeof(attempts) / sizeof(attempts[0]); i++)
			goes_on = serve(&attempts[i]);
		if (goes_on)
			rest();
	}
	_exit(HA_EXIT_OK); /* OpenSSL must not clean up while threads use it */
}
