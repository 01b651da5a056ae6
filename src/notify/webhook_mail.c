/*
 * webhook_mail.c: delivers a mail to those recipients that the server takes (see webhook_parts.h).
 *
 * libcurl before 7.69 gives up at the first refused recipient, and no version tells which one it was. So the dialogue
 * is watched, and begun again without that recipient.
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "notify/webhook_parts.h"

#define DEFERRED_MAX 64

static atomic_int deferred_mails;

static CURLcode
converse(HaWebhook *hook)
{
	CURLcode code = curl_easy_setopt(hook->easy, CURLOPT_MAIL_RCPT, hook->recipients);

	hook->mail_read = 0;
	hook->rcpt_count = 0;
	hook->rcpt_reply = '\0';
	hook->in_rcpt = false;
	return code == CURLE_OK ? curl_easy_perform(hook->easy) : code;
}

static void
drop_refused(HaWebhook *hook)
{
	struct curl_slist **link = &hook->recipients;
	struct curl_slist *refused;

	for (uint32_t i = 1; i < hook->rcpt_count && (*link)->next != NULL; i++)
		link = &(*link)->next;
	refused = *link;
	*link = refused->next;
	hook->refused_to++;
	refused->next = hook->rcpt_reply == '4' ? hook->deferred : NULL;
	if (hook->rcpt_reply == '4')
		hook->deferred = refused;
	else
		curl_slist_free_all(refused);
}

CURLcode
ha_webhook_mail_send(HaWebhook *hook)
{
	CURLcode code = converse(hook);

	if (code == CURLE_LOGIN_DENIED && hook->second_password[0] != '\0' &&
		curl_easy_setopt(hook->easy, CURLOPT_PASSWORD, hook->second_password) == CURLE_OK)
		code = converse(hook);
	while (code != CURLE_OK && hook->recipients != NULL && (hook->rcpt_reply == '4' || hook->rcpt_reply == '5'))
	{
		drop_refused(hook);
		if (hook->recipients != NULL)
			code = converse(hook);
	}
	return code;
}

static void *
send_deferred(void *data)
{
	static const int pause_s[] = {5, 60, 300, 900}; /* greylisting lasts some minutes */
	HaWebhook *hook = data;

	for (size_t i = 0; i < sizeof(pause_s) / sizeof(pause_s[0]) && (hook->deferred || hook->recipients); i++)
	{
		struct curl_slist **end = &hook->recipients;

		while (*end != NULL)
			end = &(*end)->next;
		*end = hook->deferred;
		hook->deferred = NULL;
		poll(NULL, 0, pause_s[i] * 1000);
		hook->until_us = ha_clock_now().mono_us + HA_WEBHOOK_MAIL_TIMEOUT_MS * HA_US_PER_MS;
		if (ha_webhook_mail_send(hook) == CURLE_OK)
		{
			curl_slist_free_all(hook->recipients);
			hook->recipients = NULL;
		}
	}
	ha_webhook_release(hook);
	free(hook);
	atomic_fetch_sub(&deferred_mails, 1);
	return NULL;
}

void
ha_webhook_mail_defer(HaWebhook *hook)
{
	HaWebhook *later = atomic_load(&deferred_mails) < DEFERRED_MAX ? malloc(sizeof(*later)) : NULL;
	pthread_t thread;

	if (later == NULL)
		return;
	memcpy(later, hook, sizeof(*later));
	later->recipients = NULL;
	hook->easy = NULL;
	hook->deferred = NULL;
	hook->mail = NULL;
	if (ha_webhook_set_callbacks(later) == NULL && ha_webhook_start_thread(&thread, send_deferred, later))
	{
		atomic_fetch_add(&deferred_mails, 1);
		pthread_detach(thread);
		return;
	}
	ha_webhook_release(later);
	free(later);
}
