/*
 * channel_input.c: see channel_input.h.
 */
#include "cli/tools/channel_input.h"

#include <errno.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "common/prompt.h"
#include "common/file_fault.h"
#include "common/path.h"
#include "common/pure/bom.h"
#include "common/secret.h"
#include "common/signals.h"

static HaChannel given = {.type = HA_CHANNEL_TYPE_COUNT};
static bool secret_given;
static HaChannelFile input;

static bool
add_value(HaChannelFile *file, const char *key, const char *value, HaFault *fault)
{
	const char *wrong = ha_channel_set(&given, key, value);
	char *end = file->bytes + file->length;

	if (wrong != NULL)
		return ha_fault(fault, NULL, "%.20s: %s", key, wrong);
	if (file->length + strlen(key) + 2 * strlen(value) + sizeof("\n = ''\n") > HA_CHANNEL_FILE_MAX)
		return ha_fault(fault, NULL, "the channel's file would be too long");
	secret_given |= strcasecmp(key, "secret") == 0;
	if (file->length > 0 && end[-1] != '\n')
		*end++ = '\n';
	end = stpcpy(stpcpy(end, key), " = ");
	/* A value is quoted only if it must be, as a person would write it. */
	if (strpbrk(value, "'\"# ") == NULL)
		end = stpcpy(end, value);
	else
	{
		for (*end++ = '\''; *value != '\0'; *end++ = *value++)
			if (*value == '\'')
				*end++ = '\'';
		*end++ = '\'';
	}
	file->length = (size_t) (stpcpy(end, "\n") - file->bytes);
	return true;
}

bool
ha_channel_input_file(HaChannelFile *file, const char *path, HaFault *fault)
{
	FILE *stream = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
	bool ok;

	if (stream == NULL)
		return ha_file_fault(fault, HA_FILE_READ, path);
	file->length = fread(file->bytes, 1, sizeof(file->bytes), stream);
	ok = !ferror(stream) || ha_file_fault(fault, HA_FILE_READ, path);
	if (stream != stdin)
		(void) fclose(stream);
	return ok && (file->length <= HA_CHANNEL_FILE_MAX || ha_fault(fault, NULL, "\"%s\" is too long", path));
}

/* Adds the one line in `input`. Only a password can contain quotes: around other secrets they are dropped. */
static bool
add_input(HaChannelFile *file, const char *key, HaFault *fault)
{
	size_t bom = ha_bom_length(input.bytes, input.length);
	char *value = input.bytes + bom;
	const char *wrong = ha_bom_is_utf16(input.bytes, input.length) ? "the file is in UTF-16: save it as UTF-8" :
																	 ha_secret_take_line(value, input.length - bom);
	bool ok;

	if (wrong == NULL && strcasecmp(key, "password") != 0)
		wrong = ha_channel_unquote(value, false);
	if (wrong == NULL && value[0] == '\0')
		wrong = "the value is empty or a comment: put it in quotes";
	ok = wrong == NULL ? add_value(file, key, value, fault) : ha_fault(fault, NULL, "%s: %s", key, wrong);
	ha_secret_wipe(input.bytes, sizeof(input.bytes));
	return ok;
}

static bool
is_secret(const char *key, const char *value)
{
	if (strcasecmp(key, "proxy") == 0 || (strcasecmp(key, "url") == 0 && strncasecmp(value, "smtp", 4) == 0))
		return strchr(value, '@') != NULL;
	return value[0] != '\0' &&
		(strcasecmp(key, "url") == 0 || strcasecmp(key, "secret") == 0 || strcasecmp(key, "password") == 0 ||
		 strcasecmp(key, "token") == 0);
}

bool
ha_channel_input_word(HaChannelFile *file, char *word, HaFault *fault)
{
	char *value = ha_command_setting(word);
	const char *key = strsep(&value, "=");
	const char *wrong;

	if (value == NULL || strchr(key, '/') != NULL)
		return ha_fault(fault, NULL,
						"only KEY=VALUE arguments may follow the channel name; enter the URL and the "
						"secret at the prompt");
	if (is_secret(key, value) && value[0] != '@')
		return ha_fault(fault, NULL,
						"secrets are not accepted as arguments, because other users can see a command "
						"line: specify %s=@FILE, or enter the value at the prompt",
						key);
	if (is_secret(key, value))
		return ha_channel_input_file(&input, value + 1, fault) && add_input(file, key, fault);
	wrong = ha_channel_unquote(value, true);
	return wrong == NULL ? add_value(file, key, value, fault) : ha_fault(fault, NULL, "%.20s: %s", key, wrong);
}

static bool
prompt(HaChannelFile *file, const char *key, const char *question, bool required, HaFault *fault)
{
	input.length = ha_prompt_secret(question, input.bytes, sizeof(input.bytes));
	if (ha_process_interrupted())
		return ha_fault(fault, NULL, "interrupted");
	if (strspn(input.bytes, " \t\r") < input.length)
		return add_input(file, key, fault);
	return !required ||
		ha_fault(fault, ha_path("enter it at the prompt, or specify %s=@FILE", key).text, "the %s is missing", key);
}

static bool
infer_type(HaChannelFile *file, HaFault *fault)
{
	static const char *const signs[][2] = {
		{"/open-apis/bot/", "feishu"},	 {"/robot/send?", "dingtalk"}, {"/cgi-bin/webhook/send?", "wecom"},
		{"//hooks.slack.com/", "slack"}, {"smtp://", "mail"},		   {"smtps://", "mail"},
	};

	for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++)
	{
		const char *sign = strcasestr(given.url, signs[i][0]);

		/* A relay has the robot's address in its query. */
		if (sign != NULL && sign < given.url + strcspn(given.url, "?"))
			return add_value(file, "type", signs[i][1], fault);
	}
	return ha_fault(fault, "add type=TYPE, one of:" HA_CHANNEL_TYPE_NAMES,
					"could not determine the channel type from the URL");
}

bool
ha_channel_input_prompt(HaChannelFile *file, HaFault *fault)
{
	bool ok = (given.url[0] != '\0' || prompt(file, "url", "URL (not shown)", true, fault)) &&
		(given.type != HA_CHANNEL_TYPE_COUNT || infer_type(file, fault));

	if (ok && !secret_given && (given.type == HA_CHANNEL_FEISHU || given.type == HA_CHANNEL_DINGTALK))
		ok = prompt(file, "secret", "Signing secret (empty if there is none)", false, fault);
	if (ok && given.user[0] != '\0' && given.password[0] == '\0')
		ok = prompt(file, "password", "Password", true, fault);
	if (ok && strcasecmp(given.auth, "bearer") == 0 && given.token[0] == '\0')
		ok = prompt(file, "token", "Token", true, fault);
	ha_channel_wipe(&given);
	return ok;
}
