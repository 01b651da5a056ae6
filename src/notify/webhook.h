/*
 * webhook.h: sends one request at a time with libcurl, without blocking: a POST by HTTPS, or a mail by SMTP with TLS.
 *
 * Limits: https only (mail: smtps, or smtp with STARTTLS), no redirection, verified certificates, TLS 1.2 or newer, 64
 * KiB of answer, no proxy from the environment, no cookie, no netrc. A connection to an address that is not public
 * (loopback, link-local, private, ...) is refused, whatever the name resolved to before, unless it is the proxy's.
 * `local` allows http and any address, for a receiver in one's own network.
 *
 * The URL is a secret: it is kept only during the request, and no text contains it.
 *
 * The caller ignores SIGPIPE and uses the webhook in one thread only. Each request runs in a thread of its own,
 * because even libcurl's multi interface blocks: in SMTP, and before 7.87 for a name server that does not answer.
 */
#ifndef HA_NOTIFY_WEBHOOK_H
#define HA_NOTIFY_WEBHOOK_H

#include "common/pure/types.h"

#define HA_WEBHOOK_URL_MAX 1024
#define HA_WEBHOOK_ANSWER_MAX 65536
#define HA_WEBHOOK_CONNECT_MS 12000 /* with TLS and name resolution, where each dead name server costs 5 s */
#define HA_WEBHOOK_ANSWER_MS 5000	/* from then on */
#define HA_WEBHOOK_TIMEOUT_MS (HA_WEBHOOK_CONNECT_MS + HA_WEBHOOK_ANSWER_MS)
#define HA_WEBHOOK_MAIL_TIMEOUT_MS 30000 /* for all of it */

typedef struct HaWebhook HaWebhook;

/* The result of a request. */
typedef struct HaWebhookAnswer
{
	bool arrived;		   /* an answer came in time */
	int status;			   /* of HTTP or SMTP; 0 = none */
	int64_t retry_after_s; /* as the receiver asked, 0 = it did not */
	int64_t date_s;		   /* the receiver's clock, seconds since 1970; 0 = it did not say */
	bool refused_login;	   /* mail: user or password */
	uint32_t refused_to;   /* mail: number of recipients that the server refused, although it accepted the mail */
	const char *body;	   /* its first 64 KiB; the webhook's, until its next call; not text until it is checked */
	size_t body_bytes;
	char error[256]; /* why it did not arrive: one sentence without the URL */
} HaWebhookAnswer;

/* NULL when there is no memory or no descriptor. */
extern HaWebhook *ha_webhook_new(void);

/* Cancels the request, which takes up to a second; before libcurl 7.87 it also waits for the name server. */
extern void ha_webhook_free(HaWebhook *hook);

/* Readable when ha_webhook_serve() should be called. */
extern int ha_webhook_fd(const HaWebhook *hook);

/* For a mail: addresses without brackets. */
typedef struct HaWebhookMail
{
	const char *from;
	const char *const *to;
	uint32_t to_count;
	const char *second_password; /* tried when the login is refused; empty = none */
	const char *auth;			 /* LOGIN, PLAIN, ...; empty = the best that both know */
} HaWebhookMail;

typedef struct HaWebhookRequest
{
	const char *url;
	const char *type; /* of the body; HTTP only */
	const void *body; /* copied; of a mail: with all its headers and CRLF */
	size_t body_bytes;
	bool local;
	const char *ca_file; /* empty or NULL = the system's */
	const char *proxy;	 /* empty or NULL = none, as for the next three */
	const char *user;	 /* of a mail server, or for HTTP Basic */
	const char *password;
	const char *token;		   /* HTTP Bearer */
	const HaWebhookMail *mail; /* NULL = a POST */
} HaWebhookRequest;

/* Begins a request. False when that fails: `error` says why. Only one request at a time. */
extern bool
ha_webhook_begin(HaWebhook *hook, const HaWebhookRequest *request, HaNow now, char *error, size_t error_size);

/* The same for a simple POST. */
extern bool ha_webhook_post(HaWebhook *hook, const char *url, const char *type, const void *body, size_t body_bytes,
							bool local, HaNow now, char *error, size_t error_size);

/* True while a request is under way. */
extern bool ha_webhook_busy(const HaWebhook *hook);

/* True once, when the request has ended: `answer` is filled in. */
extern bool ha_webhook_serve(HaWebhook *hook, HaWebhookAnswer *answer);

/*
 * Checks a URL. Returns the error, without the URL; NULL = none. Called when a file is read, so that a mistake is
 * reported at once.
 */
extern const char *ha_webhook_check_url(const char *url, bool local);

/* The same for the address of a mail server: smtps://host:465, or smtp://host:587. */
extern const char *ha_webhook_check_mail_url(const char *url);

#endif
