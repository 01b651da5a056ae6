/*
 * webhook_parts.h: what the files of webhook.h share: a request's state, and the options that libcurl gets for it.
 */
#ifndef HA_NOTIFY_WEBHOOK_PARTS_H
#define HA_NOTIFY_WEBHOOK_PARTS_H

#include <curl/curl.h>
#include <pthread.h>
#include <stdatomic.h>

#include "notify/webhook.h"

/* Until the request's thread is joined, others may use only `ended_fd` and `cancelled`. */
struct HaWebhook
{
	CURL *easy; /* the request under way, NULL = none */
	pthread_t thread;
	int ended_fd; /* readable when the thread has ended */
	atomic_bool cancelled;
	CURLcode code;
	HaUs until_us; /* monotonic */
	struct curl_slist *headers;
	int64_t retry_after_s;
	int64_t date_s;

	char *mail; /* what is still to be read of it is at mail + mail_read */
	size_t mail_bytes;
	size_t mail_read;
	struct curl_slist *recipients;
	struct curl_slist *deferred; /* those that were refused temporarily */
	uint32_t refused_to;
	uint32_t rcpt_count; /* RCPT commands of this connection */
	bool in_rcpt;		 /* the last command was one */
	char rcpt_reply;	 /* first digit of the reply to the last one */
	char second_password[256];

	bool proxied;
	bool proxy_lacks_port; /* libcurl then uses 1080. */
	bool local;
	bool refused;  /* the address was not public */
	bool overflow; /* the answer was longer than the limit */
	size_t answer_bytes;
	char url[HA_WEBHOOK_URL_MAX + 1];
	char error[CURL_ERROR_SIZE];
	char answer[HA_WEBHOOK_ANSWER_MAX];
};

/*
 * Sets what libcurl may do at all, what it calls, and the request itself, on hook->easy. NULL, or the name of the first
 * option that could not be set.
 */
extern const char *ha_webhook_set_up(HaWebhook *hook, const HaWebhookRequest *request);

extern const char *ha_webhook_set_callbacks(HaWebhook *hook);

/* Frees what ha_webhook_set_up() has made, and hook->easy. */
extern void ha_webhook_release(HaWebhook *hook);

/* The thread sees no signal. */
extern bool ha_webhook_start_thread(pthread_t *thread, void *(*run)(void *), HaWebhook *hook);

/* Sends the mail, and waits for that. */
extern CURLcode ha_webhook_mail_send(HaWebhook *hook);

/* Hands a delivered mail to a thread that tries hook->deferred again, for about 20 minutes. */
extern void ha_webhook_mail_defer(HaWebhook *hook);

#endif
