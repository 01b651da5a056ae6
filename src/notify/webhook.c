/*
 * webhook.c: see webhook.h.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "notify/webhook_parts.h"

#if LIBCURL_VERSION_NUM < 0x073D00
#error "libcurl 7.61 or newer is needed"
#endif

/* ---- Its life ---- */

HaWebhook *
ha_webhook_new(void)
{
	HaWebhook *hook = calloc(1, sizeof(*hook));

	if (hook == NULL)
		return NULL;
	hook->ended_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (hook->ended_fd >= 0 && curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK)
		return hook;
	ha_webhook_free(hook);
	return NULL;
}

void
ha_webhook_free(HaWebhook *hook)
{
	if (hook == NULL)
		return;
	atomic_store(&hook->cancelled, true);
	if (ha_webhook_busy(hook))
		pthread_join(hook->thread, NULL);
	ha_webhook_release(hook);
	if (hook->ended_fd >= 0)
		close(hook->ended_fd);
	free(hook);
}

int
ha_webhook_fd(const HaWebhook *hook)
{
	return hook->ended_fd;
}

bool
ha_webhook_busy(const HaWebhook *hook)
{
	return hook->easy != NULL;
}

/* ---- The request ---- */

static void *
perform(void *data)
{
	HaWebhook *hook = data;

	hook->code = hook->mail != NULL ? ha_webhook_mail_send(hook) : curl_easy_perform(hook->easy);
	(void) eventfd_write(hook->ended_fd, 1);
	return NULL;
}

static bool
has_smtp(void)
{
	const char *const *protocol = curl_version_info(CURLVERSION_NOW)->protocols;

	while (*protocol != NULL && strcmp(*protocol, "smtps") != 0)
		protocol++;
	return *protocol != NULL;
}

bool
ha_webhook_begin(HaWebhook *hook, const HaWebhookRequest *request, HaNow now, char *error, size_t error_size)
{
	const char *wrong = request->mail != NULL ? ha_webhook_check_mail_url(request->url) :
												ha_webhook_check_url(request->url, request->local);

	assert(hook->easy == NULL);
	if (wrong == NULL && request->mail != NULL && !has_smtp())
		wrong = "this machine's libcurl was built without SMTP: install the full package, such as libcurl instead "
				"of libcurl-minimal";
	if (wrong != NULL)
	{
		snprintf(error, error_size, "%s", wrong);
		return false;
	}
	hook->until_us = now.mono_us +
		(request->mail != NULL ? HA_WEBHOOK_MAIL_TIMEOUT_MS : HA_WEBHOOK_TIMEOUT_MS) * HA_US_PER_MS;
	hook->local = request->local;
	hook->refused = hook->overflow = false;
	hook->refused_to = 0;
	hook->retry_after_s = hook->date_s = 0;
	hook->answer_bytes = 0;
	hook->error[0] = '\0';
	snprintf(hook->url, sizeof(hook->url), "%s", request->url);
	hook->easy = curl_easy_init();
	wrong = hook->easy != NULL ? ha_webhook_set_up(hook, request) : "out of memory";
	if (wrong == NULL && !ha_webhook_start_thread(&hook->thread, perform, hook))
		wrong = "could not create a thread";
	if (wrong != NULL)
	{
		snprintf(error, error_size, "could not set up libcurl: %s", wrong);
		ha_webhook_release(hook);
	}
	return wrong == NULL;
}

bool
ha_webhook_post(HaWebhook *hook, const char *url, const char *type, const void *body, size_t body_bytes, bool local,
				HaNow now, char *error, size_t error_size)
{
	HaWebhookRequest request = {.url = url, .type = type, .body = body, .body_bytes = body_bytes, .local = local};

	return ha_webhook_begin(hook, &request, now, error, error_size);
}

/* ---- The answer ---- */

/* libcurl's words, unless they hold a part of the URL that could be its secret. */
static void
say_failure(const HaWebhook *hook, CURLcode code, HaWebhookAnswer *answer)
{
	const char *said = hook->error[0] != '\0' ? hook->error : curl_easy_strerror(code);
	const char *host = strstr(hook->url, "://");
	const char *path = host != NULL ? strchr(host + 3, '/') : NULL;
	long proxy_status = 0;

	/* The error code of a refused CONNECT depends on libcurl's version. */
	curl_easy_getinfo(hook->easy, CURLINFO_HTTP_CONNECTCODE, &proxy_status);
	if (proxy_status >= 300)
	{
		snprintf(answer->error, sizeof(answer->error), "the proxy refuses the connection (HTTP %ld)", proxy_status);
		return;
	}
	if (hook->refused)
		said = "the receiver's address is not public, and the channel's file does not have local = on";
	else if (code == CURLE_ABORTED_BY_CALLBACK)
		said = "the request timed out";
	else if (hook->proxied && (code == CURLE_COULDNT_RESOLVE_PROXY || code == CURLE_COULDNT_CONNECT))
		said = "could not connect to the proxy"; /* libcurl may quote it, with its password */
	else if (path != NULL && path[1] != '\0' && strstr(said, path + 1) != NULL)
		said = curl_easy_strerror(code);
	if (hook->proxy_lacks_port && proxy_status == 0 && code != CURLE_COULDNT_RESOLVE_PROXY)
		snprintf(answer->error, sizeof(answer->error), "%.200s; \"proxy\" has no port, so port 1080 was used", said);
	else
		snprintf(answer->error, sizeof(answer->error), "%s", said);
}

static void
read_answer(HaWebhook *hook, CURLcode code, HaWebhookAnswer *answer)
{
	long status = 0;

	memset(answer, 0, sizeof(*answer));
	curl_easy_getinfo(hook->easy, CURLINFO_RESPONSE_CODE, &status);
	answer->status = (int) status;
	answer->retry_after_s = hook->retry_after_s > 0 ? hook->retry_after_s : 0;
	answer->date_s = hook->date_s > 0 ? hook->date_s : 0;
	answer->arrived = code == CURLE_OK || hook->overflow || code == CURLE_FILESIZE_EXCEEDED;
	if (!answer->arrived)
		say_failure(hook, code, answer);
	answer->refused_login = code == CURLE_LOGIN_DENIED;
	answer->refused_to = hook->mail != NULL && code == CURLE_OK ? hook->refused_to : 0;
	answer->body = hook->answer;
	answer->body_bytes = hook->answer_bytes;
}

bool
ha_webhook_serve(HaWebhook *hook, HaWebhookAnswer *answer)
{
	eventfd_t ended;

	if (!ha_webhook_busy(hook) || eventfd_read(hook->ended_fd, &ended) != 0)
		return false;
	pthread_join(hook->thread, NULL);
	read_answer(hook, hook->code, answer);
	if (hook->code == CURLE_OK && hook->deferred != NULL)
		ha_webhook_mail_defer(hook);
	ha_webhook_release(hook);
	return true;
}
