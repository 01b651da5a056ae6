/*
 * webhook_request.c: what libcurl gets for a request, and what it calls; URLs are checked here (see webhook.h).
 */
#include <assert.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/secret.h"
#include "peer/address.h"
#include "notify/webhook_parts.h"

/* ---- The URL ---- */

const char *
ha_webhook_check_url(const char *url, bool local)
{
	bool https = strncasecmp(url, "https://", 8) == 0;
	bool http = strncasecmp(url, "http://", 7) == 0;

	if (strlen(url) > HA_WEBHOOK_URL_MAX)
		return "the URL is too long";
	if (!https && !http)
		return "the URL must begin with https://";
	for (const char *c = url; *c != '\0'; c++)
		if (*c <= ' ' || *c > '~' || *c == '#')
			return "the URL contains a character that must be percent-encoded";
	if (strstr(url, "//")[2 + strcspn(strstr(url, "//") + 2, "/?@")] == '@')
		return "the URL contains a user name or a password: specify them with the keys \"user\" and \"password\"";
	if (http && !local)
		return "the URL begins with http://, which is allowed only for local receivers (local = on)";
	return NULL;
}

const char *
ha_webhook_check_mail_url(const char *url)
{
	if (strlen(url) > HA_WEBHOOK_URL_MAX)
		return "the URL is too long";
	if (strncasecmp(url, "smtps://", 8) != 0 && strncasecmp(url, "smtp://", 7) != 0)
		return "the URL must begin with smtps:// or smtp://";
	if (strchr(url, '@') != NULL)
		return "the URL contains a user name or a password: specify them with the keys \"user\" and \"password\"";
	for (const char *c = url; *c != '\0'; c++)
		if (*c <= ' ' || *c > '~')
			return "the URL contains a character that must be percent-encoded";
	return NULL;
}

/* ---- What libcurl calls: these only copy and note down ---- */

static curl_socket_t
open_socket(void *data, curlsocktype purpose, struct curl_sockaddr *address)
{
	HaWebhook *hook = data;

	if (purpose != CURLSOCKTYPE_IPCXN || (!hook->local && !hook->proxied && !ha_address_public(&address->addr)))
	{
		hook->refused = true;
		return CURL_SOCKET_BAD;
	}
	return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

static size_t
take_answer(char *bytes, size_t one, size_t count, void *data)
{
	HaWebhook *hook = data;

	assert(one == 1);
	if (count > sizeof(hook->answer) - hook->answer_bytes)
	{
		hook->overflow = true;
		count = sizeof(hook->answer) - hook->answer_bytes;
	}
	memcpy(hook->answer + hook->answer_bytes, bytes, count);
	hook->answer_bytes += count;
	return hook->overflow ? 0 : count;
}

static size_t
give_mail(char *bytes, size_t one, size_t count, void *data)
{
	HaWebhook *hook = data;
	size_t left = hook->mail_bytes - hook->mail_read;

	assert(one == 1);
	if (count > left)
		count = left;
	memcpy(bytes, hook->mail + hook->mail_read, count);
	hook->mail_read += count;
	return count;
}

static int
watch_recipients(CURL *easy, curl_infotype type, char *bytes, size_t count, void *data)
{
	HaWebhook *hook = data;

	(void) easy;
	if (type == CURLINFO_HEADER_OUT)
	{
		hook->in_rcpt = count > 5 && memcmp(bytes, "RCPT ", 5) == 0;
		hook->rcpt_count += hook->in_rcpt;
	}
	else if (type == CURLINFO_HEADER_IN && hook->in_rcpt && count > 0)
		hook->rcpt_reply = bytes[0];
	return 0;
}

static size_t
take_header(char *bytes, size_t one, size_t count, void *data)
{
	HaWebhook *hook = data;
	char line[128];
	char *value = line;
	const char *name;

	snprintf(line, sizeof(line), "%.*s", (int) count, bytes);
	line[strcspn(line, "\r\n")] = '\0';
	name = strsep(&value, ":");
	if (value != NULL && strcasecmp(name, "Date") == 0)
		hook->date_s = curl_getdate(value, NULL);
	else if (value != NULL && strcasecmp(name, "Retry-After") == 0)
		hook->retry_after_s = strchr(value, ':') != NULL ?
			curl_getdate(value, NULL) - ha_clock_wall_us() / HA_SECOND_US :
			strtoll(value, NULL, 10);
	return one * count;
}

/* libcurl asks at least once a second. Its own limit does not cover the wait for the answer to QUIT. */
static int
must_end(void *data, curl_off_t to_get, curl_off_t got, curl_off_t to_send, curl_off_t sent)
{
	HaWebhook *hook = data;
	HaUs now_us = ha_clock_now().mono_us;
	HaUs answer_us = now_us + HA_WEBHOOK_ANSWER_MS * HA_US_PER_MS;

	(void) to_get, (void) got, (void) to_send;
	if (hook->mail == NULL && sent > 0 && answer_us < hook->until_us)
		hook->until_us = answer_us;
	return atomic_load(&hook->cancelled) || now_us > hook->until_us;
}

/* ---- The options ---- */

/* Every option is checked; the first that fails is named. */
#define SET(option, value) \
	do \
	{ \
		if (curl_easy_setopt(hook->easy, CURLOPT_##option, (value)) != CURLE_OK) \
			return #option; \
	} while (0)

static bool
is_given(const char *text)
{
	return text != NULL && text[0] != '\0';
}

/* The colon of a login is followed by an @, and the colons of an IPv6 address by a bracket. */
static bool
has_port(const char *url)
{
	const char *last = NULL;

	for (const char *c = url; *c != '\0'; c++)
		if (strchr(":@]", *c) != NULL)
			last = c;
	return last != NULL && last[0] == ':' && last[1] >= '0' && last[1] <= '9';
}

/* What libcurl may do at all. NULL, or the name of the option that it does not know. */
static const char *
set_limits(HaWebhook *hook, const HaWebhookRequest *request)
{
#if LIBCURL_VERSION_NUM >= 0x075500
	SET(PROTOCOLS_STR, request->mail != NULL ? "smtp,smtps" : hook->local ? "https,http" : "https");
#else
	SET(PROTOCOLS,
		(long) (request->mail != NULL ? CURLPROTO_SMTP | CURLPROTO_SMTPS :
										CURLPROTO_HTTPS | (hook->local ? CURLPROTO_HTTP : 0)));
#endif
#if LIBCURL_VERSION_NUM >= 0x075700
	SET(QUICK_EXIT, 1L); /* do not wait for a name server at the end */
#endif
	SET(FOLLOWLOCATION, 0L);
	SET(USE_SSL, (long) CURLUSESSL_ALL); /* never in clear text when the other side does not offer TLS */
	SET(SSL_VERIFYPEER, 1L);
	SET(SSL_VERIFYHOST, 2L);
	SET(SSLVERSION, (long) CURL_SSLVERSION_TLSv1_2);
	if (is_given(request->ca_file))
		SET(CAINFO, request->ca_file);
	SET(HTTP_VERSION, (long) CURL_HTTP_VERSION_1_1);
	SET(NOSIGNAL, 1L); /* threads resolve names and send mails */
	SET(CONNECTTIMEOUT_MS, (long) (request->mail != NULL ? HA_WEBHOOK_MAIL_TIMEOUT_MS : HA_WEBHOOK_CONNECT_MS));
	SET(TIMEOUT_MS, (long) (request->mail != NULL ? HA_WEBHOOK_MAIL_TIMEOUT_MS : HA_WEBHOOK_TIMEOUT_MS));
	SET(MAXFILESIZE, (long) HA_WEBHOOK_ANSWER_MAX);
	SET(FORBID_REUSE, 1L); /* requests are rare: keep no idle connection */
	hook->proxied = is_given(request->proxy);
	hook->proxy_lacks_port = hook->proxied && !has_port(request->proxy);
	SET(PROXY, hook->proxied ? request->proxy : ""); /* neither of the two from the environment */
	SET(NOPROXY, "");
	SET(HTTPPROXYTUNNEL, (long) (hook->proxied && request->mail != NULL));
	SET(SUPPRESS_CONNECT_HEADERS, 1L);
	SET(NETRC, (long) CURL_NETRC_IGNORED);
	SET(DISALLOW_USERNAME_IN_URL, 1L);
	return NULL;
}

const char *
ha_webhook_set_callbacks(HaWebhook *hook)
{
	SET(ERRORBUFFER, hook->error);
	SET(OPENSOCKETFUNCTION, open_socket);
	SET(OPENSOCKETDATA, hook);
	SET(WRITEFUNCTION, take_answer);
	SET(WRITEDATA, hook);
	SET(HEADERFUNCTION, take_header);
	SET(HEADERDATA, hook);
	SET(READFUNCTION, give_mail);
	SET(READDATA, hook);
	SET(DEBUGFUNCTION, watch_recipients);
	SET(DEBUGDATA, hook);
	SET(XFERINFOFUNCTION, must_end);
	SET(XFERINFODATA, hook);
	SET(NOPROGRESS, 0L);
	SET(USERAGENT, "pg_haops/" HA_VERSION);
	SET(URL, hook->url);
	return NULL;
}

static bool
add_to_list(struct curl_slist **list, const char *text)
{
	struct curl_slist *longer = curl_slist_append(*list, text);

	if (longer == NULL)
		return false;
	*list = longer;
	return true;
}

static const char *
set_post(HaWebhook *hook, const HaWebhookRequest *request)
{
	char header[128];

	snprintf(header, sizeof(header), "Content-Type: %s", request->type);
	if (!add_to_list(&hook->headers, header) || !add_to_list(&hook->headers, "Expect:"))
		return "out of memory";
	SET(POST, 1L);
	SET(POSTFIELDSIZE_LARGE, (curl_off_t) request->body_bytes);
	SET(COPYPOSTFIELDS, request->body);
	SET(HTTPHEADER, hook->headers);
	return NULL;
}

static const char *
set_login(HaWebhook *hook, const HaWebhookRequest *request)
{
	if (is_given(request->token))
	{
		SET(HTTPAUTH, (long) CURLAUTH_BEARER);
		SET(XOAUTH2_BEARER, request->token);
	}
	else if (is_given(request->user))
	{
		SET(USERNAME, request->user);
		SET(PASSWORD, request->password);
	}
	return NULL;
}

/* libcurl greets with the URL's path, or else with the bare host name, which strict servers refuse. */
static void
add_ehlo_name(HaWebhook *hook, const char *from)
{
	const char *server = strstr(hook->url, "//") + 2;
	size_t length = (size_t) (server - hook->url) + strcspn(server, "/");
	const char *domain = strrchr(from, '@');
	char host[HOST_NAME_MAX + 1] = "";
	bool bare;

	if (strlen(hook->url) > length + 1 || gethostname(host, sizeof(host)) != 0)
		return;
	bare = strchr(host, '.') == NULL && domain != NULL;
	snprintf(hook->url + length, sizeof(hook->url) - length, "/%s%s%s", host, bare ? "." : "", bare ? domain + 1 : "");
}

static const char *
set_mail(HaWebhook *hook, const HaWebhookRequest *request)
{
	const HaWebhookMail *mail = request->mail;
	char address[300];

	hook->mail = malloc(request->body_bytes > 0 ? request->body_bytes : 1);
	if (hook->mail == NULL)
		return "out of memory";
	memcpy(hook->mail, request->body, request->body_bytes);
	hook->mail_bytes = request->body_bytes;
	for (uint32_t i = 0; i < mail->to_count; i++)
	{
		snprintf(address, sizeof(address), "<%s>", mail->to[i]);
		if (!add_to_list(&hook->recipients, address))
			return "out of memory";
	}
	snprintf(address, sizeof(address), "<%s>", mail->from);
	SET(MAIL_FROM, address);
	add_ehlo_name(hook, mail->from);
	SET(URL, hook->url);
	SET(UPLOAD, 1L);
	SET(VERBOSE, 1L); /* for watch_recipients(); nothing is printed */
	SET(INFILESIZE_LARGE, (curl_off_t) request->body_bytes);
	snprintf(hook->second_password, sizeof(hook->second_password), "%s", mail->second_password);
	if (mail->auth[0] != '\0')
	{
		snprintf(address, sizeof(address), "AUTH=%s", mail->auth);
		SET(LOGIN_OPTIONS, address);
	}
	return NULL;
}

const char *
ha_webhook_set_up(HaWebhook *hook, const HaWebhookRequest *request)
{
	const char *wrong = set_limits(hook, request);

	if (wrong == NULL)
		wrong = ha_webhook_set_callbacks(hook);
	if (wrong == NULL)
		wrong = set_login(hook, request);
	if (wrong == NULL)
		wrong = request->mail != NULL ? set_mail(hook, request) : set_post(hook, request);
	return wrong;
}

void
ha_webhook_release(HaWebhook *hook)
{
	curl_easy_cleanup(hook->easy);
	hook->easy = NULL;
	curl_slist_free_all(hook->headers);
	curl_slist_free_all(hook->recipients);
	curl_slist_free_all(hook->deferred);
	hook->headers = hook->recipients = hook->deferred = NULL;
	free(hook->mail);
	hook->mail = NULL;
	ha_secret_wipe(hook->url, sizeof(hook->url));
	ha_secret_wipe(hook->second_password, sizeof(hook->second_password));
}

bool
ha_webhook_start_thread(pthread_t *thread, void *(*run)(void *), HaWebhook *hook)
{
	sigset_t all;
	sigset_t before;
	bool started;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	started = pthread_create(thread, NULL, run, hook) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return started;
}
