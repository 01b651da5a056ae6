/*
 * secret.c: see secret.h.
 */
#include "pgtools/pure/secret.h"

#include <string.h>

#define TOKEN_LENGTH_MIN 20 /* So many letters and digits in a row are taken for a generated key. */
#define HARMLESS_DIGITS_MAX 3

static const char *const telling_words[] = {"pass", "pwd", "secret", "token", "key", "credential", "salt", NULL};

static bool
is_any_of(HaSpan word, const char *const list[])
{
	while (*list != NULL && !ha_conf_is(word, *list))
		list++;
	return *list != NULL;
}

/* Returns what follows the first occurrence of the word. The span points to NULL if there is none. */
static HaSpan
after(HaSpan text, const char *word)
{
	int length = (int) strlen(word);

	for (int i = 0; i + length <= text.length; i++)
	{
		if (ha_conf_is((HaSpan){text.at + i, length}, word))
			return (HaSpan){text.at + i + length, text.length - i - length};
	}
	return (HaSpan){NULL, 0};
}

static bool
has(HaSpan text, const char *word)
{
	return after(text, word).at != NULL;
}

static bool
has_any(HaSpan text, const char *const list[])
{
	while (*list != NULL && !has(text, *list))
		list++;
	return *list != NULL;
}

/* Returns the part after the last such character, or all of the text. */
static HaSpan
last_part(HaSpan text, char separator)
{
	int start = text.length;

	while (start > 0 && text.at[start - 1] != separator)
		start--;
	return (HaSpan){text.at + start, text.length - start};
}

/* Takes the part before the first separator from the text, and returns it. */
static HaSpan
take_part(HaSpan *text, const char *separators)
{
	HaSpan part = {text->at, 0};
	int taken;

	while (part.length < text->length && strchr(separators, text->at[part.length]) == NULL)
		part.length++;
	taken = part.length + (part.length < text->length);
	*text = (HaSpan){text->at + taken, text->length - taken};
	return part;
}

static bool
is_small_number(HaSpan word)
{
	return word.length <= HARMLESS_DIGITS_MAX && (int) strspn(word.at, "0123456789") >= word.length;
}

static bool
has_token(HaSpan value)
{
	int letters = 0;
	int digits = 0;

	for (int i = 0; i < value.length; i++)
	{
		if (value.at[i] >= '0' && value.at[i] <= '9')
			digits++;
		else if ((value.at[i] | 0x20) >= 'a' && (value.at[i] | 0x20) <= 'z')
			letters++;
		else
			letters = digits = 0;
		if (letters > 0 && digits > 0 && letters + digits >= TOKEN_LENGTH_MIN)
			return true;
	}
	return false;
}

/* This judges one program with its arguments. A script that gets only paths keeps its passwords in itself. */
static bool
is_plain_call(HaSpan call)
{
	static const char *const programs[] = {":",
										   "[",
										   "barman-wal-archive",
										   "barman-wal-restore",
										   "bzip2",
										   "cat",
										   "cmp",
										   "cp",
										   "exit",
										   "false",
										   "gunzip",
										   "gzip",
										   "ln",
										   "lz4",
										   "mkdir",
										   "mv",
										   "pg_archivecleanup",
										   "pg_haops_vip",
										   "pg_probackup",
										   "pgbackrest",
										   "rsync",
										   "scp",
										   "sleep",
										   "sync",
										   "test",
										   "touch",
										   "true",
										   "wal-g",
										   "xz",
										   "zcat",
										   "zstd",
										   NULL};
	static const char *const keywords[] = {"!", "if", "then", "else", "fi", NULL};
	bool is_first = true;
	bool is_known = false;

	while (call.length > 0)
	{
		HaSpan word = take_part(&call, " \t<>\"'");
		bool is_path = word.length > 0 && (word.at[0] == '/' || word.at[0] == '%' || word.at[0] == '.');

		if (is_small_number(word) || is_any_of(word, keywords))
			continue;
		if (is_first)
			is_known = is_any_of(last_part(word, '/'), programs);
		is_first = false;
		if (!is_path && (!is_known || has_any(word, telling_words)))
			return false;
	}
	return true;
}

static bool
is_plain_command(HaSpan command)
{
	while (command.length > 0)
	{
		if (!is_plain_call(take_part(&command, ";&|()`{}")))
			return false;
	}
	return true;
}

bool
ha_secret_is_in_setting(HaSpan line)
{
	static const char *const switches[] = {"on", "off", "true", "false", "yes", "no", NULL};
	static const char *const places[] = {"file", "path", "dir", "directory", NULL};
	HaSpan name = ha_conf_name(line);
	HaSpan value;

	if (name.length == 0)
		return false;
	value = ha_conf_value(line);
	if (is_small_number(value) || is_any_of(value, switches) || ha_conf_is(value, HA_SECRET_NOT_KEPT))
		return false;
	if (has(value, "password=") || has(after(after(value, "://"), ":"), "@"))
		return true;
	if (ha_conf_is(last_part(name, '_'), "command") || has(name, "pg_haops.on_"))
		return !is_plain_command(value);
	if (!has(name, ".") || has(name, "pg_haops.") || is_any_of(last_part(name, '_'), places))
		return false;
	return has_any(last_part(name, '.'), telling_words) || has_token(value);
}

HaSpan
ha_secret_find_in_rules(HaSpan rules)
{
	HaSpan ldap = after(rules, "ldapbindpasswd=");
	HaSpan radius = after(rules, "radiussecrets=");
	HaSpan rest = ldap;
	bool is_quoted = false;
	int length = 0;

	if (radius.length > ldap.length)
		rest = radius;
	for (; length < rest.length && rest.at[length] != '\n'; length++)
	{
		is_quoted ^= rest.at[length] == '"';
		if (!is_quoted && strchr(" \t\r", rest.at[length]) != NULL)
			break;
	}
	return (HaSpan){rest.at, length};
}
