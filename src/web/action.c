/*
 * action.c: see action.h.
 */
#include "web/action.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <jansson.h>
#include <microhttpd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/path.h"

#define ACTIONS_MAX 4
#define WORD_BYTES_MAX 20

/* The HTTP server defers a request for longer than this. */
#define LIMIT_US (23000 * HA_US_PER_MS)

/* A result that nobody has fetched by then belongs to a client that has left. */
#define KEPT_US (1000 * HA_US_PER_MS)

typedef struct Action
{
	HaPath request; /* It is empty if the place is free. */
	HaChild child;
	int output;
	HaUs asked_us;
} Action;

typedef struct Words
{
	const char *verb;
	const char *alert;
	const char *plan;
	const char *language;
} Words;

static Action actions[ACTIONS_MAX];

static const char *
word_of(const HaHttpRequest *request, const char *name, const char *alphabet)
{
	const char *word = ha_httpd_argument(request, name);

	if (word == NULL || word[strspn(word, alphabet)] != '\0' || strlen(word) > WORD_BYTES_MAX)
		return "";
	return word;
}

static bool
read_words(const HaHttpRequest *request, Words *words)
{
	static const char *const verbs[] = {"show", "fix", "progress", "silence", NULL};
	const char *const *verb = verbs;

	*words = (Words){word_of(request, "do", "abcdefghijklmnopqrstuvwxyz"), word_of(request, "alert", "0123456789"),
					 word_of(request, "plan", "0123456789abcdef"), "en"};
	if (strcmp(word_of(request, "lang", "zh"), "zh") == 0)
		words->language = "zh";
	if (words->plan[0] == '\0')
		words->plan = "0";
	while (*verb != NULL && strcmp(*verb, words->verb) != 0)
		verb++;
	return *verb != NULL && words->alert[0] != '\0';
}

static void
release(Action *action)
{
	(void) close(action->output);
	action->request.text[0] = '\0';
}

static bool
start(Action *action, const Words *words, const char *login, const char *data)
{
	HaPath login_option = ha_path("--login=%s", login);
	const char *argv[] = {"/proc/self/exe",	 "act",	   words->verb, words->alert,
						  login_option.text, "--plan", words->plan, "--language",
						  words->language,	 "--data", data,		NULL};
	HaChildOptions options = {(char *const *) argv, environ,
							  HA_CHILD_DEFAULT_FD,	.errors = HA_CHILD_DEFAULT_FD,
							  .limit_us = LIMIT_US, .grace_us = HA_CHILD_GRACE_US};

	action->output = memfd_create("pg_haops act", MFD_CLOEXEC);
	options.output = action->output;
	if (action->output >= 0 && ha_child_spawn(&action->child, &options, ha_clock_now()))
		return true;
	release(action);
	return false;
}

/* This function returns the action of this request, or else a free place, or NULL. */
static Action *
find(const char *request)
{
	Action *found = NULL;

	for (Action *action = actions; action < actions + ACTIONS_MAX; action++)
	{
		if (ha_child_runs(&action->child))
			(void) ha_child_serve(&action->child, ha_clock_now());
		if (action->request.text[0] != '\0' && !ha_child_runs(&action->child) &&
			ha_clock_boot_us() - action->asked_us > KEPT_US)
			release(action);
		if (strcmp(action->request.text, request) == 0 || (found == NULL && action->request.text[0] == '\0'))
			found = action;
	}
	return found;
}

static void
refuse(HaHttpAnswer *answer, unsigned code, const char *reason)
{
	HaPath line = ha_path("%.*s", (int) strcspn(reason, "\n"), reason);
	json_t *refusal;

	ha_fault_clean(line.text);
	refusal = json_pack("{ss ss}", "state", "refused", "error", line.text);
	answer->code = code;
	answer->body[json_dumpb(refusal, answer->body, sizeof(answer->body) - 1, 0)] = '\0';
	json_decref(refusal);
}

static void
hand_over(Action *action, HaHttpAnswer *answer)
{
	ssize_t bytes = pread(action->output, answer->body, sizeof(answer->body) - 1, 0);

	answer->code = MHD_HTTP_OK;
	if (action->child.terminated)
		refuse(answer, MHD_HTTP_SERVICE_UNAVAILABLE, "the server did not answer in time, so the outcome is unknown");
	else if (bytes <= 0)
		refuse(answer, MHD_HTTP_SERVICE_UNAVAILABLE,
			   ha_path("%.*s", (int) action->child.output_bytes, action->child.output).text);
	else
		answer->body[bytes] = '\0';
	release(action);
}

/* Two operators, or two clicks, are two connections, and each gets the answer to its own command. */
void
ha_action_answer(const HaHttpRequest *request, const char *data, HaHttpAnswer *answer)
{
	Action *action;
	HaPath key;
	Words words;

	answer->type = "application/json";
	if (!read_words(request, &words))
	{
		refuse(answer, MHD_HTTP_BAD_REQUEST, "do must be show, fix, progress or silence, and alert a number");
		return;
	}
	key = ha_path("%p %s %s %s %s", (void *) request->connection, request->name, words.verb, words.alert, words.plan);
	action = find(key.text);
	answer->code = HA_HTTPD_LATER;
	if (action == NULL)
		return;
	action->asked_us = ha_clock_boot_us();
	if (action->request.text[0] == '\0')
	{
		action->request = key;
		if (!start(action, &words, request->name, data))
			refuse(answer, MHD_HTTP_SERVICE_UNAVAILABLE, "could not start a process");
	}
	else if (!ha_child_runs(&action->child))
		hand_over(action, answer);
}
