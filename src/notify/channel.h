/*
 * channel.h: channels: their files, their requests, and the meaning of the receivers' answers.
 *
 * A channel is a file `<name>.conf` with lines `key = value`. It contains secrets, so it must satisfy secret.h (mode
 * 0600, our own, no link). It is neither a table nor a setting: it works before there is a database, during recovery
 * and on a fenced member, and only members and superusers can change where messages are sent.
 *
 *     type = feishu                    feishu dingtalk wecom slack webhook mail
 *     url = https://...                mail: smtps://host:465, or smtp://host:587 (STARTTLS is required)
 *     secret = ...                     feishu, dingtalk: the key of the signature
 *
 * docs/reference/channels.md has the syntax and the other keys.
 */
#ifndef HA_NOTIFY_CHANNEL_H
#define HA_NOTIFY_CHANNEL_H

#include "common/fault.h"
#include "notify/webhook.h"
#include "notify/pure/card.h"
#include "notify/pure/channel_admin.h"
#include "notify/pure/channel_type.h"
#include "notify/pure/queue.h"
#include "notify/pure/notification.h"

#define HA_CHANNEL_SECRET_SIZE 256
#define HA_CHANNEL_AT_MAX 8
#define HA_CHANNEL_TO_MAX 8

#define HA_CHANNEL_NOTHING ((HaSeverity) (HA_SEVERITY_CRITICAL + 1))

typedef struct HaChannel
{
	char name[HA_CHANNEL_NAME_SIZE]; /* a-z 0-9 _ -; name of the file */
	HaChannelType type;
	HaSeverity severity; /* lowest severity; HA_CHANNEL_NOTHING = only heartbeats and tests */
	bool events;
	bool resolved;
	bool local;
	bool has_language;
	HaLanguage language;
	char keyword[64];
	char fallback[HA_CHANNEL_NAME_SIZE]; /* empty = none */
	int32_t fallback_after_s;
	int32_t escalate_after_s; /* 0 = it gets alerts at once */
	int32_t heartbeat_s; /* 0 = none */
	char ca_file[1024];
	uint32_t at_count;
	char at[HA_CHANNEL_AT_MAX][64];
	uint32_t to_count;
	char to[HA_CHANNEL_TO_MAX][256];
	char from[256];
	char user[256];
	char auth[16];

	/* Secret: never in a text, a view or an error. */
	char url[HA_WEBHOOK_URL_MAX + 1];
	char secret[HA_CHANNEL_SECRET_SIZE];
	char password[HA_CHANNEL_SECRET_SIZE];
	char literal_password[HA_CHANNEL_SECRET_SIZE]; /* with quotes and comment, as 1.0 read it; empty = the same */
	char token[4096];
	char proxy[512];
} HaChannel;

/*
 * Parses the text of a file, which may be any bytes. False when it has an error: the fault names the line and the
 * error, without the value.
 */
extern bool ha_channel_parse(const char *name, const char *text, size_t length, HaChannel *channel, HaFault *fault);

/* Sets one key to exactly this value. Returns the error, without the value; NULL = none. */
extern const char *ha_channel_set(HaChannel *channel, const char *key, const char *value);

/*
 * Removes the quotes around a value and the comment after it, in place. Returns the error, and leaves the value; NULL =
 * none. In `free_text`, a word that begins with # is no comment.
 */
extern const char *ha_channel_unquote(char *value, bool free_text);

/* Reads and parses a file. Wipe the channel after use. */
extern bool ha_channel_read(const char *directory, const char *name, HaChannel *channel, HaFault *fault);
extern void ha_channel_wipe(HaChannel *channel);

/*
 * The names of the channels in a directory, sorted, at most the first HA_CHANNELS_MAX. Other files are ignored. 0 when
 * there is no directory, -1 when it can't be read (fault). The fault also says when some are left out.
 */
extern int ha_channel_list(const char *directory, char names[HA_CHANNELS_MAX][HA_CHANNEL_NAME_SIZE], HaFault *fault);

/*
 * Makes the message for the channel, with the words of `card`, and begins to send it. Returns how many notifications it
 * contains, the first ones: the receiver may not take more. 0: it could not be sent, `reason` says why. `plain`: as
 * text without any layout. `wall_us` is now, for signatures.
 */
extern uint32_t ha_channel_send(HaWebhook *hook, const HaChannel *channel, const HaNotificationBatch *batch,
								const HaCard *card, bool plain, int64_t wall_us, HaNow now, char *reason, size_t size);

/* The meaning of a receiver's answer; `reason` is a sentence for people, without secrets. */
extern HaVerdict
ha_channel_judge(HaChannelType type, const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size);

/* The same for a message of this channel: hides its secrets where the receiver repeats them. */
extern HaVerdict
ha_channel_conclude(const HaChannel *channel, const HaWebhookAnswer *answer, char *reason, size_t size);

/* ---- For the layouts (feishu.h, dingtalk.h, ...) ---- */

#define HA_LAYOUT_TOO_LONG SIZE_MAX

typedef struct HaLayout
{
	const HaChannel *channel;
	const HaCard *card;
	const HaNotificationBatch *batch;
	bool plain;
	uint32_t lines; /* how many lines of the card, or notifications of the batch, are included */
	int64_t wall_us;
	char *body; /* output, at most `size` bytes */
	size_t size;
	char query[256]; /* to be added to the URL */
} HaLayout;

/* Makes the body and returns its length; 0 when it failed, HA_LAYOUT_TOO_LONG when it needs fewer lines. */
typedef size_t (*HaLayOut)(HaLayout *layout);

#define HA_CHANNEL_TYPE_FUNCTIONS(id, name, code, ...) \
	extern size_t ha_##code##_layout(HaLayout *layout); \
	extern HaVerdict ha_##code##_judge(const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size);
HA_CHANNEL_TYPES(HA_CHANNEL_TYPE_FUNCTIONS)

/* Sets the verdict when the HTTP status is enough for it. False: look at the body. */
extern bool ha_channel_judge_status(const HaWebhookAnswer *answer, HaVerdict *verdict, char *reason, size_t size);

/*
 * Reads an integer and a text ("" when it is missing) from the JSON of an answer. False when there is no such integer.
 */
extern bool ha_channel_code(const HaWebhookAnswer *answer, const char *key, const char *other_key, const char *text_key,
							int64_t *code, char *text, size_t size);

/* True when the receiver's clock (the Date of its answer) and ours differ by most of the hour that it tolerates. */
extern bool ha_channel_clocks_differ(const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size);

/* base64(HMAC-SHA-256(key, text)); false when the library of cryptography fails. */
#define HA_CHANNEL_SIGN_SIZE 45
extern bool ha_channel_sign(const char *key, const char *text, char sign[HA_CHANNEL_SIGN_SIZE]);

/* The meaning of a robot's code. */
typedef struct HaCode
{
	int64_t code;
	HaVerdict verdict;
	const char *reason;
} HaCode;

/* The robot's `message` is quoted for a code that is not in the table. */
extern HaVerdict
ha_channel_verdict(const HaCode *codes, size_t count, int64_t code, const char *message, char *reason, size_t size);

#endif
