/*
 * secret.c: see secret.h.
 */
#include "pgtools/pure/secret.h"

#include <string.h>

#define HARMLESS_DIGITS_MAX 3
#define PLAIN_WORD_MAX 24 /* More letters or digits in a row are taken for a generated key. */
#define MIXED_WORD_MAX 8  /* This is the limit for a word such as "node1" or "250ms". */
#define LIST_SIGNS " _-+./,:*"
#define SENTENCE_SIGNS "'#\\()!?%"

static const char *const telling_words[] = {"pass", "pw", "secret", "token", "key", "cred", "salt", NULL};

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
is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool
is_letter(char c)
{
	return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
}

/* The "T" of a timestamp separates two numbers. */
static bool
is_plain_word(HaSpan word)
{
	int ascii = 0;
	int changes = 0;

	for (int i = 0; i < word.length; i++)
	{
		if ((unsigned char) word.at[i] > 0x7F)
			continue;
		if (!is_digit(word.at[i]) && !is_letter(word.at[i]))
			return false;
		ascii++;
		if (i > 0 && is_digit(word.at[i]) != is_digit(word.at[i - 1]) && word.at[i] != 'T' && word.at[i - 1] != 'T')
			changes++;
	}
	return (changes == 0 && ascii <= PLAIN_WORD_MAX) || (changes == 1 && ascii <= MIXED_WORD_MAX);
}

/* Words, numbers, paths, lists and sentences are plain. A token, a login or a structured text is not. */
static bool
is_plain_value(HaSpan value)
{
	const char *separators = LIST_SIGNS;

	if (has(value, " "))
		separators = LIST_SIGNS SENTENCE_SIGNS;
	while (value.length > 0)
	{
		if (!is_plain_word(take_part(&value, separators)))
			return false;
	}
	return true;
}

static bool
ends_with_any(HaSpan word, const char *const list[])
{
	while (word.length > 0 && is_digit(word.at[word.length - 1]))
		word.length--;
	for (; *list != NULL; list++)
	{
		int length = (int) strlen(*list);

		if (word.length >= length && ha_conf_is((HaSpan){word.at + word.length - length, length}, *list))
			return true;
	}
	return false;
}

/* The last word decides between a secret and something about one, as in "token" and "token_ttl". */
static bool
names_secret(HaSpan name)
{
	static const char *const secrets[] = {"auth",		"credential", "hmac",	  "key",	"license", "pass",
										  "passphrase", "passwd",	  "password", "pepper", "pin",	   "pw",
										  "pwd",		"salt",		  "secret",	  "token",	NULL};
	static const char *const properties[] = {"days",   "dir",  "directory", "file",	   "length", "path",
											 "script", "size", "seconds",	"timeout", "ttl",	 NULL};

	if (is_any_of(last_part(name, '_'), properties))
		return false;
	while (name.length > 0)
	{
		HaSpan word = take_part(&name, "_");
		HaSpan singular = {word.at, word.length - (word.length > 0 && word.at[word.length - 1] == 's')};

		if (ends_with_any(word, secrets) || ends_with_any(singular, secrets))
			return true;
	}
	return false;
}

/* Only the name of an option or a variable tells: a stanza or a host may be called "keycloak". */
static bool
announces_secret(HaSpan word)
{
	bool is_named = word.at[0] == '-' || has(word, "=");

	return is_named && has_any(take_part(&word, "="), telling_words);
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
	static const char *const keywords[] = {"!", "if", "then", "else", "fi", "envdir", NULL};
	bool is_known = false;

	while (call.length > 0)
	{
		HaSpan word = take_part(&call, " \t<>\"'");
		bool is_path = word.length > 0 && (word.at[0] == '/' || word.at[0] == '%' || word.at[0] == '.');

		if (is_small_number(word) || is_any_of(word, keywords))
			continue;
		is_known |= is_any_of(last_part(word, '/'), programs);
		if (!is_path && (!is_known || announces_secret(word)))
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
	if (!has(name, ".") || has(name, "pg_haops."))
		return false;
	return names_secret(last_part(name, '.')) || !is_plain_value(value);
}

/* Takes the next word of a rule, as pg_hba.conf defines it: quotes keep spaces, and a list continues after a comma. */
static HaSpan
take_rule_word(HaSpan *rules)
{
	HaSpan word = {rules->at, 0};
	bool is_quoted = false;
	bool follows_comma = false;

	for (; word.length < rules->length && word.at[word.length] != '\n'; word.length++)
	{
		char c = word.at[word.length];
		bool is_space = strchr(" \t\r", c) != NULL;

		if (is_space && !is_quoted && !follows_comma)
			break;
		is_quoted ^= c == '"';
		follows_comma = c == ',' || (follows_comma && is_space);
	}
	if (word.length == 0)
		word.length = 1;
	*rules = (HaSpan){rules->at + word.length, rules->length - word.length};
	return word;
}

HaRuleSecret
ha_secret_find_in_rules(HaSpan rules)
{
	static const char *const methods[] = {"ldap", "radius", "\"ldap\"", "\"radius\"", NULL};
	HaRuleSecret found = {0};
	bool is_comment = false;
	bool continues = false;

	while (rules.length > 0 && found.value.at == NULL)
	{
		HaSpan word = take_rule_word(&rules);

		if (word.at[0] == '\n' && !continues)
			is_comment = false;
		is_comment |= word.at[0] == '#';
		if (is_comment || (word.at[0] == '\n' && !continues))
			found.method = NULL;
		else if (is_any_of(word, methods))
			found.method = word.at;
		continues = word.at[word.length - 1] == '\\' || (continues && word.at[0] == '\r');
		found.value = after(word, "ldapbindpasswd=");
		if (found.value.at == NULL)
			found.value = after(word, "radiussecrets=");
		if (found.value.length > 0 && word.at[0] == '"' && word.at[word.length - 1] == '"')
			found.value.length--; /* That quote belongs to the whole option. */
	}
	return found;
}
