/*
 * channel.c: a channel's file: what it says, and the directory of them (see channel.h).
 */
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "notify/channel.h"
#include "common/private.h"
#include "common/secret.h"
#include "common/pure/bom.h"
#include "common/pure/quantity.h"
#include "common/pure/text.h"

/* ---- Values ---- */

/* The index of a word in a list, -1 = not in it. */
static int
word_of(const char *value, const char *const *words, int count)
{
	for (int i = 0; i < count; i++)
		if (strcasecmp(value, words[i]) == 0)
			return i;
	return -1;
}

static const char *
take_switch(const char *value, bool *on)
{
	return ha_quantity_bool(value, on) != NULL ? "the value must be on or off" : NULL;
}

static const char *
take_text(const char *value, char *text, size_t size)
{
	if (strlen(value) >= size)
		return "the value is too long";
	memcpy(text, value, strlen(value) + 1);
	return NULL;
}

static const char *
take_seconds(const char *value, int32_t most, int32_t *seconds)
{
	static char sentence[200];
	int64_t ms;
	const char *wrong = ha_quantity_duration_ms(value, 1000, &ms);

	if (wrong != NULL)
	{
		snprintf(sentence, sizeof(sentence), "the value %s (the maximum is 86400 seconds)", wrong);
		return sentence;
	}
	if (ms < 0 || ms > (int64_t) most * 1000)
		return "the value must be between 0 and 86400 seconds";
	*seconds = (int32_t) ((ms + 999) / 1000);
	return NULL;
}

/* Words separated by commas or blanks. */
static const char *
take_list(const char *value, char *list, size_t size_of_one, uint32_t most, uint32_t *count)
{
	*count = 0;
	while (*value != '\0')
	{
		size_t length = strcspn(value, ", \t");

		if (length > 0)
		{
			if (*count == most)
				return "the list has too many entries";
			if (length >= size_of_one)
				return "an entry of the list is too long";
			memcpy(list + *count * size_of_one, value, length);
			list[*count * size_of_one + length] = '\0';
			(*count)++;
		}
		value += length + (value[length] != '\0');
	}
	return *count == 0 ? "the list is empty" : NULL;
}

/* Who is mentioned: open ids, mobile numbers, user ids. */
static const char *
take_calls(HaChannel *channel, const char *value)
{
	const char *wrong = take_list(value, channel->at[0], sizeof(channel->at[0]), HA_CHANNEL_AT_MAX, &channel->at_count);

	for (uint32_t i = 0; wrong == NULL && i < channel->at_count; i++)
		for (const char *c = channel->at[i]; *c != '\0'; c++)
			if (!isalnum((unsigned char) *c) && strchr("_-+.@", *c) == NULL)
				wrong = "an entry of the list is not a user ID or a mobile number";
	return wrong;
}

/* True for an address that can be written between < and >. */
static bool
is_mail_address(const char *text)
{
	const char *at = strchr(text, '@');

	if (at == NULL || at == text || at[1] == '\0')
		return false;
	for (; *text != '\0'; text++)
		if (*text <= ' ' || *text > '~' || strchr("<>()[],;:\\\"", *text) != NULL)
			return false;
	return true;
}

static const char *
take_name(const char *value, char name[HA_CHANNEL_NAME_SIZE])
{
	const char *wrong = take_text(value, name, HA_CHANNEL_NAME_SIZE);

	for (char *c = name; *c != '\0'; c++)
		*c = (char) tolower((unsigned char) *c);
	return wrong != NULL || !ha_channel_is_name(name) ?
		"the value must be a channel name, which consists of a-z, 0-9, _ and -" :
		NULL;
}

static const char *
with_type_names(const char *error)
{
	static char sentence[200];

	snprintf(sentence, sizeof(sentence), "%s; valid types are:%s", error, HA_CHANNEL_TYPE_NAMES);
	return sentence;
}

static const char *
take_word(HaChannel *channel, const char *key, const char *value)
{
	static const char *const severities[] = {"info", "warning", "critical", "none"};
	static const char *const languages[] = {"en", "zh"};
	int word;

	if (strcasecmp(key, "type") == 0)
	{
		for (word = 0; word < HA_CHANNEL_TYPE_COUNT; word++)
			if (strcasecmp(ha_channel_type_name((HaChannelType) word), value) == 0)
				break;
		channel->type = (HaChannelType) word;
		return word == HA_CHANNEL_TYPE_COUNT ? with_type_names("unknown channel type") : NULL;
	}
	if (strcasecmp(key, "severity") == 0)
	{
		word = word_of(value, severities, 4);
		channel->severity = word < 0 ? HA_SEVERITY_INFO : (HaSeverity) word;
		return word < 0 ? "the value must be info, warning, critical or none" : NULL;
	}
	word = word_of(value, languages, 2);
	channel->has_language = word >= 0;
	channel->language = word == 1 ? HA_LANGUAGE_ZH : HA_LANGUAGE_EN;
	return word < 0 ? "the value must be en or zh" : NULL;
}

const char *
ha_channel_set(HaChannel *channel, const char *key, const char *value)
{
	const struct
	{
		const char *key;
		char *text;
		size_t size;
	} texts[] = {
		{"url", channel->url, sizeof(channel->url)},
		{"secret", channel->secret, sizeof(channel->secret)},
		{"keyword", channel->keyword, sizeof(channel->keyword)},
		{"from", channel->from, sizeof(channel->from)},
		{"ca_file", channel->ca_file, sizeof(channel->ca_file)},
		{"user", channel->user, sizeof(channel->user)},
		{"password", channel->password, sizeof(channel->password)},
		{"auth", channel->auth, sizeof(channel->auth)},
		{"token", channel->token, sizeof(channel->token)},
		{"proxy", channel->proxy, sizeof(channel->proxy)},
	};

	for (size_t i = 0, bytes; value[i] != '\0'; i += bytes)
	{
		bytes = ha_text_char_bytes(value + i, strlen(value + i));
		if (bytes == 0 || (unsigned char) value[i] < ' ')
			return "the value is not valid UTF-8, or contains a control character";
	}
	if (strcasecmp(key, "type") == 0 || strcasecmp(key, "severity") == 0 || strcasecmp(key, "language") == 0)
		return take_word(channel, key, value);
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		if (strcasecmp(key, texts[i].key) == 0)
			return take_text(value, texts[i].text, texts[i].size);
	if (strcasecmp(key, "events") == 0)
		return take_switch(value, &channel->events);
	if (strcasecmp(key, "resolved") == 0)
		return take_switch(value, &channel->resolved);
	if (strcasecmp(key, "local") == 0)
		return take_switch(value, &channel->local);
	if (strcasecmp(key, "fallback") == 0)
		return take_name(value, channel->fallback);
	if (strcasecmp(key, "fallback_after") == 0)
		return take_seconds(value, 86400, &channel->fallback_after_s);
	if (strcasecmp(key, "escalate_after") == 0)
		return take_seconds(value, 86400, &channel->escalate_after_s);
	if (strcasecmp(key, "heartbeat") == 0)
		return take_seconds(value, 86400, &channel->heartbeat_s);
	if (strcasecmp(key, "at") == 0)
		return take_calls(channel, value);
	if (strcasecmp(key, "to") == 0)
		return take_list(value, channel->to[0], sizeof(channel->to[0]), HA_CHANNEL_TO_MAX, &channel->to_count);
	return "unknown key";
}

/* ---- The whole ---- */

static const char *
check_mail(const HaChannel *channel)
{
	if (!is_mail_address(channel->from))
		return "\"from\" must be a mail address";
	if (channel->to_count == 0)
		return "\"to\" is missing: specify the recipients' mail addresses";
	for (uint32_t i = 0; i < channel->to_count; i++)
		if (!is_mail_address(channel->to[i]))
			return "\"to\" must be mail addresses, separated by commas";
	if (strspn(channel->auth, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-") != strlen(channel->auth))
		return "\"auth\" must be an authentication method, such as LOGIN or PLAIN";
	return ha_webhook_check_mail_url(channel->url);
}

/* Robots make their secrets of letters and digits: anything else has come in by typing or pasting. */
static bool
is_bare_word(const char *text)
{
	for (; *text != '\0'; text++)
		if (*text <= ' ' || *text > '~' || strchr("#;,'\"`", *text) != NULL)
			return false;
	return true;
}

static const char *
check_access(const HaChannel *channel)
{
	if ((channel->type == HA_CHANNEL_FEISHU || channel->type == HA_CHANNEL_DINGTALK) && !is_bare_word(channel->secret))
		return "\"secret\" contains a space, a quote, a non-ASCII character or one of # ; , (a comment needs a "
			   "space before its #)";
	if (channel->token[0] != '\0' && (channel->type != HA_CHANNEL_WEBHOOK || channel->user[0] != '\0'))
		return "\"token\" requires type = webhook, and cannot be combined with \"user\"";
	if (strchr(channel->token, ' ') != NULL)
		return "\"token\" contains a space: specify the token without the word Bearer";
	if (channel->proxy[0] != '\0' && strncasecmp(channel->proxy, "http://", 7) != 0)
		return "\"proxy\" must have the form http://HOST:PORT or http://USER:PASSWORD@HOST:PORT";
	return NULL;
}

static void
normalize(HaChannel *channel)
{
	for (char *c = channel->auth; *c != '\0'; c++)
		*c = (char) toupper((unsigned char) *c);
	for (uint32_t i = 0; i < channel->at_count; i++)
		if (strcasecmp(channel->at[i] + (channel->at[i][0] == '@'), "all") == 0)
			(void) take_text(channel->type == HA_CHANNEL_WECOM ? "@all" : "all", channel->at[i],
							 sizeof(channel->at[i]));
}

/* Checks the channel as a whole. Returns the error, NULL = none. */
static const char *
check(const HaChannel *channel)
{
	if (channel->type == HA_CHANNEL_TYPE_COUNT)
		return with_type_names("\"type\" is missing");
	if (channel->url[0] == '\0')
		return "\"url\" is missing";
	if (channel->ca_file[0] != '\0' && channel->ca_file[0] != '/')
		return "\"ca_file\" must be an absolute path";
	if (strcmp(channel->fallback, channel->name) == 0 && channel->fallback[0] != '\0')
		return "a channel cannot be its own fallback";
	if (check_access(channel) != NULL)
		return check_access(channel);
	if (channel->type == HA_CHANNEL_MAIL)
		return check_mail(channel);
	return ha_webhook_check_url(channel->url, channel->local);
}

static char *
trimmed(char *text)
{
	char *end = text + strlen(text);

	while (end > text && isspace((unsigned char) end[-1]))
		*--end = '\0';
	while (isspace((unsigned char) *text))
		text++;
	return text;
}

static void
cut_comment(char *value, bool free_text)
{
	for (char *hash = value; (hash = strchr(hash, '#')) != NULL; hash++)
	{
		if ((hash == value || isblank((unsigned char) hash[-1])) && (!free_text || isblank((unsigned char) hash[1])))
		{
			*hash = '\0';
			(void) trimmed(value);
			return;
		}
	}
}

const char *
ha_channel_unquote(char *value, bool free_text)
{
	char quote = value[0];
	const char *end = value + 1;
	char after;

	if (quote != '\'' && quote != '"')
	{
		cut_comment(value, free_text);
		return NULL;
	}
	while ((end = strchr(end, quote)) != NULL && end[1] == quote)
		end += 2;
	if (end == NULL)
		return "the closing quote is missing";
	after = end[1 + strspn(end + 1, " \t")];
	if (after != '\0' && after != '#')
		return "text follows the closing quote: quote the whole value, and double a quote inside it";
	for (const char *c = value + 1; c < end; c += *c == quote ? 2 : 1)
		*value++ = *c;
	*value = '\0';
	return NULL;
}

/* A password may really contain what looks like quotes or a comment. Only the mail server knows, so both are kept. */
static const char *
take_password(HaChannel *channel, char *value)
{
	channel->literal_password[0] = '\0';
	(void) take_text(value, channel->literal_password, sizeof(channel->literal_password));
	(void) ha_channel_unquote(value, value[0] == '#');
	if (strcmp(value, channel->literal_password) == 0)
		ha_secret_wipe(channel->literal_password, sizeof(channel->literal_password));
	return ha_channel_set(channel, "password", value);
}

static bool
is_ascii(const char *text)
{
	while (*text != '\0' && (unsigned char) *text < 0x80)
		text++;
	return *text == '\0';
}

/* Parses a line. Returns the error, NULL = none; `*key` is set to its key. */
static const char *
take_line(HaChannel *channel, char *line, const char **key)
{
	static const char *const free_texts[] = {"keyword", "ca_file", "user"};
	char *value = strchr(line, '=');
	const char *wrong;
	bool free_text;

	*key = trimmed(line);
	if (**key == '\0' || **key == '#')
		return NULL;
	if (value == NULL)
	{
		*key = "";
		return "a line must have the form key = value";
	}
	*value++ = '\0';
	*key = trimmed(line);
	value = trimmed(value);
	if (strcasecmp(*key, "password") == 0)
		return take_password(channel, value);
	free_text = word_of(*key, free_texts, 3) >= 0;
	wrong = ha_channel_unquote(value, free_text);
	if (wrong == NULL || strcasecmp(*key, "keyword") == 0) /* a keyword of 1.0 may begin with a quote */
		wrong = ha_channel_set(channel, *key, value);
	if (wrong != NULL && (!is_ascii(*key) || (!free_text && !is_ascii(value))))
		return "the line contains a non-ASCII character, such as a no-break space or a full-width letter";
	return wrong;
}

/* True when the text looks like a key. Otherwise it could be a secret in a malformed line, and is not shown. */
static bool
may_be_told(const char *key)
{
	return strlen(key) <= strlen("fallback_after") && strspn(key, "abcdefghijklmnopqrstuvwxyz_") == strlen(key);
}

bool
ha_channel_parse(const char *name, const char *text, size_t length, HaChannel *channel, HaFault *fault)
{
	const char *wrong = NULL;
	const char *key = "";
	char line[8192];
	int number = 0;
	char line_end = memchr(text, '\n', length) != NULL ? '\n' : '\r';

	memset(channel, 0, sizeof(*channel));
	snprintf(channel->name, sizeof(channel->name), "%s", name);
	channel->type = HA_CHANNEL_TYPE_COUNT;
	channel->events = channel->resolved = true;
	channel->fallback_after_s = 60;
	if (ha_bom_is_utf16(text, length))
		return ha_fault(fault, NULL, "%s.conf: the file is in UTF-16: save it as UTF-8", name);
	for (size_t at = ha_bom_length(text, length); at < length && wrong == NULL; number++)
	{
		const char *end = memchr(text + at, line_end, length - at);
		size_t bytes = end != NULL ? (size_t) (end - text) - at : length - at;

		key = "";
		if (bytes >= sizeof(line) || memchr(text + at, '\0', bytes) != NULL)
			wrong = "the line is too long, or contains a zero byte";
		else
		{
			memcpy(line, text + at, bytes);
			line[bytes] = '\0';
			wrong = take_line(channel, line, &key);
		}
		at += bytes + 1;
	}
	normalize(channel);
	if (wrong != NULL && !may_be_told(key))
		key = "";
	if (wrong != NULL)
		ha_fault(fault, NULL, "%s.conf, line %d%s%.20s: %s", name, number, key[0] != '\0' ? ", " : "", key, wrong);
	else if ((wrong = check(channel)) != NULL)
		ha_fault(fault, NULL, "%s.conf: %s", name, wrong);
	ha_secret_wipe(line, sizeof(line));
	/* Every title begins with this, so a keyword that is part of it is not added. */
	if (strstr("[pg_haops]", channel->keyword) != NULL)
		channel->keyword[0] = '\0';
	if (wrong == NULL)
		return true;
	ha_fault_clean(fault->text);
	ha_channel_wipe(channel);
	return false;
}

/* The channel's name from that of its file. A name that is none gets a similar one, and so is shown as unusable. */
static bool
name_of(const char *file, char name[HA_CHANNEL_NAME_SIZE])
{
	size_t length = strlen(file);

	if (length < 6 || file[0] == '.' || strcasecmp(file + length - 5, ".conf") != 0)
		return false;
	snprintf(name, HA_CHANNEL_NAME_SIZE, "%.*s", (int) length - 5, file);
	if (ha_channel_is_name(name) && strcmp(file + length - 5, ".conf") == 0)
		return true;
	snprintf(name, HA_CHANNEL_NAME_SIZE, "_%.*s", (int) length - 5, file); /* not that of another file */
	for (char *c = name; *c != '\0'; c++)
	{
		*c = *c >= 'A' && *c <= 'Z' ? (char) (*c - 'A' + 'a') : *c;
		*c = strchr("abcdefghijklmnopqrstuvwxyz0123456789_-", *c) != NULL ? *c : '_';
	}
	return true;
}

static bool
say_missing(const char *directory, const char *name, HaFault *fault)
{
	DIR *dir = opendir(directory);
	char similar[HA_CHANNEL_NAME_SIZE];

	ha_fault(fault, NULL, "%s.conf does not exist", name);
	for (struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;)
	{
		if (name_of(entry->d_name, similar) && strcmp(similar, name) == 0)
			ha_fault(fault, NULL,
					 "rename file \"%s\": the name must be up to 31 characters from a-z, 0-9, _ and "
					 "-, followed by .conf in lower case",
					 entry->d_name);
	}
	if (dir != NULL)
		closedir(dir);
	return false;
}

bool
ha_channel_read(const char *directory, const char *name, HaChannel *channel, HaFault *fault)
{
	static char text[HA_CHANNEL_FILE_MAX + 1];
	char path[4096];
	const char *wrong;
	size_t length;
	bool ok;

	memset(channel, 0, sizeof(*channel));
	snprintf(path, sizeof(path), "%s/%s.conf", directory, name);
	wrong = ha_secret_read_bytes(path, text, sizeof(text), &length);
	if (wrong != NULL && access(path, F_OK) != 0 && errno == ENOENT)
		return say_missing(directory, name, fault);
	if (wrong == HA_SECRET_FAILED)
		return ha_fault(fault, NULL, "%s.conf: %s: %s", name, wrong, strerror(errno));
	if (wrong != NULL)
		return ha_fault(fault, NULL, "%s.conf: %s", name, wrong);
	ok = ha_channel_parse(name, text, length, channel, fault);
	ha_secret_wipe(text, sizeof(text));
	return ok;
}

void
ha_channel_wipe(HaChannel *channel)
{
	ha_secret_wipe((char *) channel, sizeof(*channel));
}

/* ---- The directory ---- */

/* Inserts the name in alphabetical order; when there are too many, the last ones are dropped. */
static int
insert_name(char names[HA_CHANNELS_MAX][HA_CHANNEL_NAME_SIZE], int count, const char *name)
{
	int at = count;

	while (at > 0 && strcmp(names[at - 1], name) > 0)
		at--;
	if (at == HA_CHANNELS_MAX || (at > 0 && strcmp(names[at - 1], name) == 0))
		return count;
	if (count == HA_CHANNELS_MAX)
		count--;
	memmove(names[at + 1], names[at], (size_t) (count - at) * HA_CHANNEL_NAME_SIZE);
	memcpy(names[at], name, strlen(name) + 1);
	return count + 1;
}

int
ha_channel_list(const char *directory, char names[HA_CHANNELS_MAX][HA_CHANNEL_NAME_SIZE], HaFault *fault)
{
	DIR *dir = opendir(directory);
	struct dirent *entry;
	int count = 0;
	int files = 0;

	if (dir == NULL && errno == ENOENT)
		return 0;
	if (dir == NULL)
	{
		ha_fault(fault, NULL, "could not read the channel directory: %s", strerror(errno));
		return -1;
	}
	/* A file x.CONF is only reported, so it must not take the place of a channel. */
	for (int pass = 0; pass < 2; pass++, rewinddir(dir))
	{
		while ((entry = readdir(dir)) != NULL)
		{
			char name[HA_CHANNEL_NAME_SIZE];

			if (!name_of(entry->d_name, name) || (strcmp(strrchr(entry->d_name, '.'), ".conf") != 0) != pass)
				continue;
			if (pass == 0 || count < HA_CHANNELS_MAX)
				count = insert_name(names, count, name);
			files++;
		}
	}
	closedir(dir);
	if (files > count && count == HA_CHANNELS_MAX)
		ha_fault(fault, NULL, "a node can have at most %d channels: channels that sort after \"%s\" are ignored", count,
				 names[count - 1]);
	return count;
}
