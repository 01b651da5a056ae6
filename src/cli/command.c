/*
 * command.c: see command.h.
 */
#include <ctype.h>
#include <errno.h>
#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "cli/command.h"
#include "common/clock.h"
#include "common/pure/quantity.h"
#include "status/pure/members.h"

#define OPTIONS_MAX 40
#define HELP_CODE 1000
#define HELP_COLUMN 28
#define TEXT_SIZE 2048
#define WORD_MAX 32

const char *ha_command_example;

/* A command that has the option `name` also takes it under `other`, if `command` is NULL or its own name. */
static const struct
{
	const char *other;
	const char *name;
	const char *command;
} synonyms[] = {{"pgdata", "data", NULL},
				{"state", "data", "witness"},
				{"join", "through", "witness"},
				{"join", "through", "backup-server"},
				{"listen", "peer", "witness"}};

#define SYNONYM_COUNT ((int) (sizeof(synonyms) / sizeof(synonyms[0])))

/* This function returns the option's index, or -1. */
static int
find_option(const HaCommand *command, const char *name)
{
	for (int i = 0; command->options[i].name != NULL; i++)
	{
		if (strcmp(command->options[i].name, name) == 0)
			return i;
	}
	return -1;
}

static int
find_synonym(const HaCommand *command, int synonym)
{
	const char *only = synonyms[synonym].command;

	return only == NULL || strcmp(only, command->name) == 0 ? find_option(command, synonyms[synonym].name) : -1;
}

/* ---- Help ---- */

static void
show_synonyms(const HaCommand *command)
{
	const char *separator = "\nOther names: ";

	for (int i = 0; i < SYNONYM_COUNT; i++)
	{
		if (find_synonym(command, i) < 0)
			continue;
		printf("%s%s--%s for --%s", separator, i == 0 ? "-D and " : "", synonyms[i].other, synonyms[i].name);
		separator = i == 1 ? ",\n" : ", ";
	}
	if (separator[0] == ',')
		puts(".");
}

static void
show_option(const char *name, const char *argument, const char *help)
{
	char left[64];
	const char *line = help;

	snprintf(left, sizeof(left), "  --%s%s%s", name, argument != NULL ? " " : "", argument != NULL ? argument : "");
	printf("%-*s", HELP_COLUMN, left);
	if (strlen(left) >= HELP_COLUMN)
		printf("\n%*s", HELP_COLUMN, "");
	for (;;)
	{
		size_t length = strcspn(line, "\n");

		printf("%.*s\n", (int) length, line);
		if (line[length] == '\0')
			break;
		line += length + 1;
		printf("%*s", HELP_COLUMN, "");
	}
}

static void
show_help(const HaCommand *command)
{
	printf("Usage: pg_haops %s %s\n\n%s\n\n", command->name, command->synopsis, command->help);
	if (ha_command_example != NULL)
		printf("Example: pg_haops %s\n\n", ha_command_example);
	puts("Options:");
	for (const HaOption *option = command->options; option->name != NULL; option++)
		show_option(option->name, option->argument, option->help);
	show_option("help", NULL, "show this help (also -h)");
	show_synonyms(command);
	printf("\n"
		   "Exit codes: 0 success, 1 failure, 2 wrong command line, 3 the cluster is not healthy.\n");
}

/* ---- Reading ---- */

bool
ha_command_number(const HaCommand *command, const char *name, const char *text, long min, long max, long *number)
{
	char *end;
	long read;

	errno = 0;
	read = strtol(text, &end, 10);
	if (end != text && *end == '\0' && errno == 0 && read >= min && read <= max)
	{
		*number = read;
		return true;
	}
	ha_command_misuse(command, "%s: \"%.40s\" is not a number from %ld to %ld", name, text, min, max);
	return false;
}

bool
ha_command_sync_mode(const HaCommand *command, const char *name, const char *text, long *mode)
{
	if (strcmp(text, HA_SYNC_AUTO_WORD) == 0)
	{
		*mode = HA_SYNC_AUTO;
		return true;
	}
	if (isalpha((unsigned char) text[0]))
	{
		ha_command_misuse(command, "%s: \"%.40s\" is not a number, and not " HA_SYNC_AUTO_WORD, name, text);
		return false;
	}
	return ha_command_number(command, name, text, 0, HA_MEMBERS_MAX - 1, mode);
}

int
ha_command_distance(const char *a, const char *b)
{
	int d[WORD_MAX + 1][WORD_MAX + 1];
	int m = (int) strnlen(a, WORD_MAX);
	int n = (int) strnlen(b, WORD_MAX);

	for (int i = 0; i <= m; i++)
	{
		for (int j = 0; j <= n; j++)
		{
			int best = i == 0 || j == 0 ? i + j : d[i - 1][j - 1] + (a[i - 1] != b[j - 1]);

			best = i > 0 && d[i - 1][j] + 1 < best ? d[i - 1][j] + 1 : best;
			best = j > 0 && d[i][j - 1] + 1 < best ? d[i][j - 1] + 1 : best;
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] && d[i - 2][j - 2] + 1 < best)
				best = d[i - 2][j - 2] + 1;
			d[i][j] = best;
		}
	}
	return d[m][n];
}

/* Our option for one of repmgr or patronictl; the same for a member's name that stands alone. */
static const char *
in_our_words(const char *word, const char *name)
{
	if (word[0] != '-' || strcmp(name, "candidate") == 0)
		return "to";
	return strcmp(name, "scheduled") == 0 ? "at" : name;
}

static void
not_understood(const HaCommand *command, const char *word)
{
	char name[WORD_MAX + 1];

	snprintf(name, sizeof(name), "%.*s", (int) strcspn(word + strspn(word, "-"), "="), word + strspn(word, "-"));
	for (const HaOption *option = command->options; option->name != NULL; option++)
	{
		int distance = ha_command_distance(name, option->name);

		if (strcmp(in_our_words(word, name), option->name) != 0 &&
			(word[0] != '-' || distance > 1 || strlen(name) <= 2))
			continue;
		if (distance == 0 && word[1] == '-' && option->argument != NULL)
			ha_command_misuse(command, "option \"%.60s\" requires a value (%s)", word, option->argument);
		else
			ha_command_misuse(command, "unrecognized argument \"%.60s\"; did you mean --%s?", word, option->name);
		return;
	}
	ha_command_misuse(command, "unrecognized argument \"%.60s\"", word);
}

static bool
take_number(const HaCommand *command, const HaOption *option, const char *text)
{
	bool seconds = strcmp(option->argument, "SECONDS") == 0;
	int64_t unit = seconds ? 1000 : 1024 * 1024;
	int64_t value = 0;
	const char *why;

	if (!seconds && strcmp(option->argument, "MB") != 0)
		return ha_command_number(command, ha_path("--%s", option->name).text, text, option->min, option->max,
								 option->value);
	why = seconds ? ha_quantity_duration_ms(text, unit, &value) : ha_quantity_bytes(text, unit, &value);
	value = (value + unit / 2) / unit;
	if (why != NULL)
		ha_command_misuse(command, "--%s: \"%.40s\" %s", option->name, text, why);
	else if (value < option->min || value > option->max)
		ha_command_misuse(command, "--%s: \"%.40s\" is not between %ld and %ld %s", option->name, text, option->min,
						  option->max, seconds ? "seconds" : "MB");
	else
	{
		*(long *) option->value = (long) value;
		return true;
	}
	return false;
}

/* The length of a value without the semicolon or comment that was pasted with it. */
static size_t
value_length(const char *value)
{
	bool quoted = false;
	size_t length = 0;

	for (size_t at = 0; value[at] != '\0' && (quoted || value[at] != '#' || length == at); at++)
	{
		quoted = quoted != (value[at] == '\'');
		at += quoted && value[at] == '\\' && value[at + 1] != '\0';
		length = strchr(" \t\r\n;", value[at]) == NULL ? at + 1 : length;
	}
	return length;
}

char *
ha_command_setting(char *word)
{
	size_t name = strcspn(word, " \t=");
	const char *value = word + name + strspn(word + name, " \t");
	size_t length;
	bool quoted;

	if (*value != '=')
		return word;
	value += 1 + strspn(value + 1, " \t");
	length = value_length(value);
	quoted = length >= 2 && value[0] == '\'' && value[length - 1] == '\'';
	if (word[name] == '=' && (!quoted || value[length] == '\0'))
		return word;
	if (quoted && strcspn(value + 1, "'\\") == length - 2)
	{
		value++;
		length -= 2;
	}
	word[name] = '=';
	memmove(word + name + 1, value, length);
	word[name + 1 + length] = '\0';
	return word;
}

static bool
take_option(const HaCommand *command, const HaOption *option, char *text)
{
	HaOptionList *list = option->value;

	switch (option->kind)
	{
		case HA_OPTION_FLAG:
			*(bool *) option->value = true;
			return true;
		case HA_OPTION_NUMBER:
			return take_number(command, option, text);
		case HA_OPTION_LIST:
			if (list->count == HA_OPTION_LIST_MAX)
			{
				ha_command_misuse(command, "--%s was specified more than %d times", option->name, HA_OPTION_LIST_MAX);
				return false;
			}
			list->item[list->count++] = strcmp(option->argument, "NAME=VALUE") == 0 ? ha_command_setting(text) : text;
			return true;
		default:
			if (*(const char **) option->value != NULL && !command->last_wins)
			{
				ha_command_misuse(command, "--%s was specified twice", option->name);
				return false;
			}
			*(const char **) option->value = text;
			return true;
	}
}

static void
list_options(const HaCommand *command, struct option known[OPTIONS_MAX + SYNONYM_COUNT + 2])
{
	int count = 0;

	known[count++] = (struct option){"help", no_argument, NULL, HELP_CODE};
	for (int i = 0; command->options[i].name != NULL && i < OPTIONS_MAX; i++)
		known[count++] = (struct option){command->options[i].name,
										 command->options[i].argument != NULL ? required_argument : no_argument, NULL,
										 i};
	for (int i = 0; i < SYNONYM_COUNT; i++)
	{
		if (find_synonym(command, i) >= 0)
			known[count++] = (struct option){synonyms[i].other, required_argument, NULL, find_synonym(command, i)};
	}
}

/* A script that types -h HOST, as for psql, must not take the exit code of the help for that of a healthy cluster. */
static bool
refuse_host(const HaCommand *command)
{
	ha_command_misuse(command, "-h shows the help, and does not accept a host%s",
					  find_option(command, "through") >= 0 ? "; specify a member with --through and --key" : "");
	return false;
}

/* A locale's name such as zh_CN.UTF-8 is accepted too, because that is how people know their language. */
static bool
names_language(const char *name, const char *code)
{
	return strncasecmp(name, code, 2) == 0 && (name[2] == '\0' || name[2] == '_' || name[2] == '-');
}

/* The language is looked for first, so that errors in the other options are already in that language. */
static void
look_for_language(const HaCommand *command, int argc, char **argv)
{
	for (int i = 1; i < argc && find_option(command, "language") >= 0; i++)
	{
		if ((strcmp(argv[i - 1], "--language") == 0 && names_language(argv[i], "zh")) ||
			(strncmp(argv[i], "--language=", 11) == 0 && names_language(argv[i] + 11, "zh")))
			ha_command_language = HA_LANGUAGE_ZH;
	}
}

bool
ha_command_read(const HaCommand *command, int argc, char **argv, int *operand, HaExit *code)
{
	struct option known[OPTIONS_MAX + SYNONYM_COUNT + 2] = {{0}};
	int data = find_option(command, "data");
	int found;

	list_options(command, known);
	look_for_language(command, argc, argv);
	optind = 0;
	opterr = 0;
	*code = HA_EXIT_USAGE;
	while ((found = getopt_long(argc, argv, command->words != 0 ? "h::D:" : "+h::D:", known, NULL)) != -1)
	{
		if (found == 'h' && (optarg != NULL || (optind < argc && argv[optind][0] != '-')))
			return refuse_host(command);
		if (found == 'D' && data < 0)
		{
			not_understood(command, "-D");
			return false;
		}
		if (found == HELP_CODE || found == 'h')
		{
			show_help(command);
			*code = HA_EXIT_OK;
			return false;
		}
		if (found == '?' || found == ':')
		{
			not_understood(command, argv[optind > 1 ? optind - 1 : 1]);
			return false;
		}
		if (!take_option(command, &command->options[found == 'D' ? data : found], optarg))
			return false;
	}
	if (operand != NULL)
		*operand = optind;
	if (optind + command->words > argc)
	{
		ha_command_misuse(command, "missing argument; expected: %s", command->synopsis);
		return false;
	}
	if (command->words != HA_COMMAND_ANY_WORDS && optind + command->words < argc &&
		!(command->operands && (command->words > 0 || strcmp(argv[optind - 1], "--") == 0)))
	{
		not_understood(command, argv[optind + command->words]);
		return false;
	}
	return true;
}

void
ha_command_words(const HaCommand *command, const char *words[HA_COMMAND_WORDS_MAX])
{
	static char text[OPTIONS_MAX][2][WORD_MAX];
	int count = 0;

	words[count++] = command->name;
	for (int i = 0; command->options[i].name != NULL && i < OPTIONS_MAX; i++)
	{
		const HaOption *option = &command->options[i];
		const char *value = option->kind == HA_OPTION_TEXT ? *(const char **) option->value : NULL;

		if (option->kind == HA_OPTION_NUMBER && *(long *) option->value >= option->min)
		{
			snprintf(text[i][1], WORD_MAX, "%ld", *(long *) option->value);
			value = text[i][1];
		}
		if (value == NULL && !(option->kind == HA_OPTION_FLAG && *(bool *) option->value))
			continue;
		snprintf(text[i][0], WORD_MAX, "--%s", option->name);
		words[count++] = text[i][0];
		if (value != NULL)
			words[count++] = value;
	}
	words[count] = NULL;
}

/* ---- Speaking ---- */

bool
ha_command_set_language(const HaCommand *command, const char *name, bool json, HaExit *code)
{
	if (name != NULL && !names_language(name, "en") && !names_language(name, "zh"))
	{
		*code = ha_command_misuse(command, "--language must be en or zh, not \"%.40s\"", name);
		return false;
	}
	ha_command_language = name != NULL && names_language(name, "zh") && !json ? HA_LANGUAGE_ZH : HA_LANGUAGE_EN;
	ha_fault_keeps_utf8 = ha_command_language == HA_LANGUAGE_ZH;
	return true;
}

void
ha_command_name_help_page(void)
{
	if (ha_command_language == HA_LANGUAGE_ZH)
		printf("排查方法另见 " HA_CHINESE_HELP_PAGE "\n");
}

/* These first bytes of UTF-8 cover Chinese characters and their punctuation. */
static bool
is_wide(char byte)
{
	return (unsigned char) byte >= 0xE3;
}

int
ha_command_columns(const char *text, size_t length)
{
	int columns = 0;

	for (size_t i = 0; i < length; i++)
		columns += is_wide(text[i]) ? 2 : ((unsigned char) text[i] & 0xC0) != 0x80;
	return columns;
}

int
ha_command_field_width(const char *text, int columns)
{
	return columns + (int) strlen(text) - ha_command_columns(text, strlen(text));
}

/* Chinese has no blanks, so a line may be broken at any of its characters, but not before a punctuation mark. */
static size_t
chinese_word_length(const char *text, size_t blanks, size_t limit)
{
	size_t length = blanks + (is_wide(text[blanks]) ? strnlen(text + blanks, 3) : 0);

	while (!is_wide(text[blanks]) && length < limit && !is_wide(text[length]))
		length++;
	while (strncmp(text + length, "，", 3) == 0 || strncmp(text + length, "；", 3) == 0 ||
		   strncmp(text + length, "：", 3) == 0 || strncmp(text + length, "）", 3) == 0)
		length += 3;
	return length;
}

/* Up to the next blank; with "pg_haops" up to the end of the clause. */
static size_t
word_length(const char *text)
{
	size_t blanks = strspn(text, " ");
	size_t length = blanks + (strncmp(text + blanks, "pg_haops ", 9) == 0 ? strcspn(text + blanks, ",;\n") : 0);

	length += strcspn(text + length, " \n");
	return ha_command_language == HA_LANGUAGE_ZH ? chinese_word_length(text, blanks, length) : length;
}

static const char *
print_line(const char *line, int indent, int width)
{
	int column = 0;
	int margin = (int) strspn(line, " ");

	margin = strncmp(line + margin, "-> ", 3) == 0 ? margin + 3 : indent;
	for (size_t length; *line != '\n' && *line != '\0'; line += length)
	{
		length = word_length(line);
		if (column > margin && column + ha_command_columns(line, length) > width)
		{
			column = printf("\n%*s", margin, "") - 1;
			line += strspn(line, " ");
			length = word_length(line);
		}
		printf("%.*s", (int) length, line);
		column += ha_command_columns(line, length);
	}
	putchar('\n');
	return *line == '\n' ? line + 1 : line;
}

void
ha_command_print(int indent, const char *format, ...)
{
	struct winsize window = {0};
	bool is_terminal = ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0;
	char text[TEXT_SIZE];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	for (const char *rest = text; *rest != '\0';)
		rest = print_line(rest, indent, !is_terminal ? TEXT_SIZE : window.ws_col > 0 ? window.ws_col : 80);
}

HaExit
ha_command_fail(const HaCommand *command, const HaFault *fault)
{
	ha_command_put_line(command->name, "error: ", fault->text);
	if (fault->hint[0] != '\0')
		ha_command_put_line(command->name, "hint: ", fault->hint);
	return HA_EXIT_FAILED;
}

HaExit
ha_command_misuse(const HaCommand *command, const char *format, ...)
{
	char text[TEXT_SIZE];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	ha_command_put_line(command->name, "error: ", text);
	snprintf(text, sizeof(text), "run pg_haops %s --help for more information", command->name);
	ha_command_put_line(command->name, "hint: ", text);
	return HA_EXIT_USAGE;
}

void
ha_command_stamp(char stamp[HA_COMMAND_STAMP_SIZE])
{
	int64_t wall_us = ha_clock_wall_us();
	time_t seconds = (time_t) (wall_us / 1000000);
	char when[32] = "";
	struct tm parts;

	if (gmtime_r(&seconds, &parts) != NULL)
		strftime(when, sizeof(when), "%Y-%m-%d %H:%M:%S", &parts);
	snprintf(stamp, HA_COMMAND_STAMP_SIZE, "%s.%03d UTC [%d]", when, (int) (wall_us / 1000 % 1000), (int) getpid());
}
