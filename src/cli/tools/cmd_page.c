/*
 * cmd_page.c: `pg_haops page`: turns the page on, and sets its logins, on all members or on a standalone server.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/commands.h"
#include "common/prompt.h"
#include "common/pure/bom.h"
#include "common/secret.h"
#include "common/signals.h"
#include "operate/page.h"
#include "web/passwords.h"

#define PASSWORD_SIZE 256

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true, .allows_standalone = true};
static bool removes;
static bool is_operator;
static long port;

static const HaOption options[] =
	{HA_REACH_OPTIONS(reach),
	 {"remove", HA_OPTION_FLAG, &removes, NULL, "remove the login; without any the page is off"},
	 {"operator", HA_OPTION_FLAG, &is_operator, NULL, "let the login repair and silence alerts"},
	 {"port", HA_OPTION_NUMBER, &port, "PORT", "the page's own port (default: 8009)", 1024, 65000},
	 {0}};

static const HaCommand command = {"page",
								  "[NAME] [OPTION]...",
								  "Turns the page on, on every member, and sets the password of the login NAME.\n"
								  "The password is asked for, or read from standard input. Without a name, prints\n"
								  "the addresses and the logins. It also works on a server without a cluster.",
								  options,
								  true,
								  HA_COMMAND_ANY_WORDS};

/* A file that an editor on Windows has saved begins with a mark, and its line ends with a carriage return. */
static bool
ask_password(const char *name, char hash[HA_PASSWORDS_HASH_SIZE], HaFault *fault)
{
	char line[PASSWORD_SIZE];
	char again[PASSWORD_SIZE] = "";
	size_t length = ha_prompt_secret(ha_path("Password for %s", name).text, line, sizeof(line));
	char *password = line + ha_bom_length(line, length);
	bool ok = false;

	if (isatty(STDIN_FILENO) && length > 0)
		(void) ha_prompt_secret("Enter it again", again, sizeof(again));
	if (ha_process_interrupted())
		ha_fault(fault, NULL, "interrupted");
	else if (length == sizeof(line) - 1 || strlen(line) < length)
		ha_fault(fault, NULL, "a password must be a line of text with fewer than %d bytes", PASSWORD_SIZE - 1);
	else if (isatty(STDIN_FILENO) && strcmp(line, again) != 0)
		ha_fault(fault, NULL, "the passwords do not match");
	else if (password[strspn(password, " \t\r")] == '\0')
		ha_fault(fault, "enter it at the prompt, or pass it on standard input", "the password is empty");
	else
	{
		password[strcspn(password, "\r")] = '\0';
		ok = ha_passwords_hash(password, hash) || ha_fault(fault, NULL, "could not hash the password");
	}
	ha_secret_wipe(line, sizeof(line));
	ha_secret_wipe(again, sizeof(again));
	return ok;
}

static void
print_page(const HaPageSetup *page)
{
	if (page->access.port == 0)
	{
		puts("the page is off; turn it on with: pg_haops page NAME");
		return;
	}
	for (const HaPagePlace *place = page->place; place < page->place + page->count; place++)
		printf("%s: %s/%s\n", place->name, ha_page_access_url(place->host, place->port, place->has_tls).text,
			   place->answers ? "" : " (does not answer from here)");
	printf("logins:");
	for (const char *line = page->access.logins; *line != '\0'; line += strcspn(line, "\n"), line += *line == '\n')
	{
		HaPath name = ha_path("%.*s", (int) strcspn(line, ":\n"), line);

		if (ha_page_access_is_name(name.text))
			printf(" %s", name.text);
		if (ha_page_access_is_operator(&page->access, name.text))
			printf(" (operator)");
	}
	printf("\n");
	fflush(stdout);
	for (const HaPagePlace *place = page->place; place < page->place + page->count; place++)
	{
		if (place->is_known && !place->has_tls)
			ha_command_say(
				"warning: %s has no certificate, so passwords and statements are sent unencrypted; set ssl = on",
				place->name);
		if (place->is_known && !place->answers)
			ha_command_say("warning: open port %u of %s in its firewall, or look in that server's log", place->port,
						   place->name);
	}
	if (reach.is_standalone && strcmp(page->place[0].host, "127.0.0.1") == 0)
		ha_command_say("the page listens only on loopback, as PostgreSQL does; see listen_addresses");
}

/* These words look like a request, and are taken for a name only if such a login exists. */
static bool
is_mistaken_name(const HaPageAccess *access, const char *name)
{
	static const char words[] = " on off enable disable start stop status show list ";

	return strcasestr(words, ha_path(" %s ", name).text) != NULL &&
		strstr(ha_path("\n%s", access->logins).text, ha_path("\n%s:", name).text) == NULL;
}

static bool
run(const char *name, HaFault *fault)
{
	static HaPageSetup page;
	char hash[HA_PASSWORDS_HASH_SIZE];

	if (!ha_page_setup_read(&page, &reach, fault))
		return false;
	if (name != NULL && !removes && is_mistaken_name(&page.access, name))
		return ha_fault(fault,
						"pg_haops page NAME turns the page on, pg_haops page shows it, and pg_haops page NAME --remove "
						"for each login turns it off",
						"\"%s\" is not a command here, and would be the name of a login", name);
	if (name == NULL && port != 0 && page.access.port == 0)
		return ha_fault(fault, "run: pg_haops page NAME --port PORT", "the page is off, and needs a login");
	if (!removes && (name != NULL || port != 0) && !ha_page_setup_choose_port(&page, (uint16_t) port, fault))
		return false;
	if (name != NULL &&
		!((removes || ask_password(name, hash, fault)) &&
		  ha_page_access_set(&page.access, name, removes ? NULL : hash, fault)))
		return false;
	if (is_operator && !ha_page_access_make_operator(&page.access, name, fault))
		return false;
	if ((name != NULL || port != 0) && !ha_page_setup_store(&page, fault))
		return false;
	ha_page_setup_look(&page, name != NULL || port != 0);
	print_page(&page);
	return true;
}

int
ha_cmd_page(int argc, char **argv)
{
	HaFault fault = {0};
	const char *name;
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	name = operand < argc ? argv[operand] : NULL;
	if (argc - operand > 1)
		return ha_command_misuse(&command, "specify one name; the password is asked for, or read from standard input");
	if (removes && (name == NULL || port != 0))
		return ha_command_misuse(&command, "--remove needs the name of a login, and no --port");
	if (is_operator && (name == NULL || removes))
		return ha_command_misuse(&command, "--operator needs the name of a login, and no --remove");
	if (name != NULL && !ha_page_access_is_name(name))
		return ha_command_misuse(&command, "the name of a login must have 1 to 63 characters from a-z A-Z 0-9 . _ - @");
	if (!ha_reach_open(&reach, &command, &code))
		return code;
	code = run(name, &fault) ? HA_EXIT_OK : ha_command_fail(&command, &fault);
	ha_reach_close(&reach);
	return code;
}
