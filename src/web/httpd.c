/*
 * httpd.c: see httpd.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/select.h>
#include <sys/socket.h>

#include <microhttpd.h>
#include <zlib.h>

#include "web/httpd.h"
#include "common/clock.h"
#include "common/mac.h"

#define CONNECTIONS_MAX 256
#define LEAVING_MAX 64 /* connections beyond that, which were told to give way */
#define CONNECTION_BYTES (16 * 1024)
#define IDLE_S 90 /* longer than the usual intervals of Prometheus */
#define DEFERRED_MAX 16
#define DEFERRED_US (25000 * HA_US_PER_MS)
#define RETRY_MS 20
#define GZIP_BYTES_MIN 1024
#define GZIP_WINDOW (15 + 16)
#define POLICY \
	"default-src 'none'; style-src 'self'; script-src 'self'; img-src data:; connect-src 'self'; base-uri 'none'; " \
	"form-action 'none'; frame-ancestors 'none'"
#define ACTION_HEADER "X-Haops-Action"
#define METHODS "GET, HEAD, OPTIONS"

#if MHD_VERSION >= 0x00097002
typedef enum MHD_Result Result;
#else
typedef int Result;
#endif

typedef struct Place
{
	int fd;
	uint64_t used; /* HaHttpd.uses at its last request, or at its beginning; 0 = free */
	struct MHD_Connection *connection;
	HaUs deadline_us; /* of a deferred request; 0 = none */
} Place;

struct HaHttpd
{
	struct MHD_Daemon *daemon;
	HaHttpdOptions options;
	uint64_t uses;
	Place place[CONNECTIONS_MAX];
	struct MHD_Connection *suspended[DEFERRED_MAX];
	int suspended_count;
	HaUs retry_us;
	z_stream zip;
	HaHttpAnswer answer;
	unsigned char zipped[HA_HTTPD_BODY_SIZE];
};

/* ---- Connections ---- */

static void
on_connection(void *self, struct MHD_Connection *connection, void **context, enum MHD_ConnectionNotificationCode what)
{
	HaHttpd *httpd = self;
	Place *place = *context;

	if (what == MHD_CONNECTION_NOTIFY_CLOSED)
	{
		if (place != NULL && place->connection == connection)
			memset(place, 0, sizeof(*place));
		return;
	}
	place = httpd->place;
	for (int i = 1; i < CONNECTIONS_MAX; i++)
		place = httpd->place[i].used < place->used ? &httpd->place[i] : place;
	if (place->used != 0)
		shutdown(place->fd, SHUT_RDWR);
	*place = (Place){MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd, ++httpd->uses,
					 connection, 0};
	*context = place;
}

static void
note_use(HaHttpd *httpd, struct MHD_Connection *connection)
{
	Place *place = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;

	if (place != NULL && place->connection == connection)
		place->used = ++httpd->uses;
}

/* ---- Deferred answers ---- */

/* False if the answer is to be sent now. */
static bool
defer(HaHttpd *httpd, struct MHD_Connection *connection)
{
	Place *place = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
	bool later = httpd->answer.code == HA_HTTPD_LATER;
	HaUs now_us = ha_clock_boot_us();

	if (place != NULL && place->connection == connection)
	{
		if (place->deadline_us == 0)
			place->deadline_us = now_us + DEFERRED_US;
		if (later && now_us < place->deadline_us && httpd->suspended_count < DEFERRED_MAX)
		{
			if (httpd->suspended_count == 0)
				httpd->retry_us = now_us + RETRY_MS * HA_US_PER_MS;
			httpd->suspended[httpd->suspended_count++] = connection;
			MHD_suspend_connection(connection);
			return true;
		}
		place->deadline_us = 0;
	}
	if (later)
	{
		httpd->answer.code = MHD_HTTP_TOO_MANY_REQUESTS;
		snprintf(httpd->answer.body, sizeof(httpd->answer.body), "too many requests are waiting: try again\n");
	}
	return false;
}

static void
resume_all(HaHttpd *httpd)
{
	while (httpd->suspended_count > 0)
		MHD_resume_connection(httpd->suspended[--httpd->suspended_count]);
}

/* ---- Requests ---- */

const char *
ha_httpd_argument(const HaHttpRequest *request, const char *name)
{
	return MHD_lookup_connection_value(request->connection, MHD_GET_ARGUMENT_KIND, name);
}

static Result
on_argument(void *query, enum MHD_ValueKind kind, const char *name, const char *value)
{
	(void) kind;
	ha_health_argument(query, name, value);
	return MHD_YES;
}

void
ha_httpd_health_query(const HaHttpRequest *request, HaHealthQuery *query)
{
	MHD_get_connection_values(request->connection, MHD_GET_ARGUMENT_KIND, on_argument, query);
}

static const char *
header(struct MHD_Connection *connection, const char *name)
{
	const char *value = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);

	return value != NULL ? value : "";
}

static bool
takes_gzip(struct MHD_Connection *connection)
{
	const char *gzip = strstr(header(connection, "Accept-Encoding"), "gzip");
	const char *weight = gzip != NULL ? gzip + strlen("gzip") + strspn(gzip + strlen("gzip"), "; ") : NULL;

	return weight != NULL && (strncmp(weight, "q=", 2) != 0 || strtod(weight + 2, NULL) > 0);
}

/* Into httpd->zipped; 0 = it does not fit. */
static size_t
zip(HaHttpd *httpd, size_t bytes)
{
	z_stream *stream = &httpd->zip;

	deflateReset(stream);
	stream->next_in = (unsigned char *) httpd->answer.body;
	stream->avail_in = (unsigned) bytes;
	stream->next_out = httpd->zipped;
	stream->avail_out = sizeof(httpd->zipped);
	return deflate(stream, Z_FINISH) == Z_STREAM_END ? stream->total_out : 0;
}

static Result
send_answer(HaHttpd *httpd, struct MHD_Connection *connection)
{
	HaHttpAnswer *answer = &httpd->answer;
	size_t bytes = strlen(answer->body);
	size_t zipped = bytes >= GZIP_BYTES_MIN && takes_gzip(connection) ? zip(httpd, bytes) : 0;
	struct MHD_Response *response = zipped != 0 ?
		MHD_create_response_from_buffer(zipped, httpd->zipped, MHD_RESPMEM_MUST_COPY) :
		MHD_create_response_from_buffer(bytes, answer->body, MHD_RESPMEM_MUST_COPY);
	Result result;

	if (response == NULL)
		return MHD_NO;
	MHD_add_response_header(response, "Content-Type", answer->type);
	MHD_add_response_header(response, "Cache-Control", "no-store");
	MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
	if (strncmp(answer->type, "text/html", strlen("text/html")) == 0)
		MHD_add_response_header(response, "Content-Security-Policy", POLICY);
	if (zipped != 0)
		MHD_add_response_header(response, "Content-Encoding", "gzip");
	if (answer->code == MHD_HTTP_UNAUTHORIZED)
		MHD_add_response_header(response, "WWW-Authenticate", "Basic realm=\"pg_haops\", charset=\"UTF-8\"");
	if (answer->code == MHD_HTTP_METHOD_NOT_ALLOWED)
		MHD_add_response_header(response, "Allow", METHODS);
	result = MHD_queue_response(connection, answer->code, response);
	MHD_destroy_response(response);
	return result;
}

static void
ask_owner(HaHttpd *httpd, struct MHD_Connection *connection, const char *path, bool acts)
{
	char *password = NULL;
	char *name = MHD_basic_auth_get_username_password(connection, &password);
	char from[INET6_ADDRSTRLEN + IF_NAMESIZE];
	const HaHttpRequest request = {from, path, name, password, header(connection, "Accept"), connection, acts};
	const struct sockaddr *client =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;

	if (client == NULL || (client->sa_family != AF_INET && client->sa_family != AF_INET6) ||
		getnameinfo(client, client->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6),
					from, sizeof(from), NULL, 0, NI_NUMERICHOST) != 0)
		memcpy(from, "?", 2);
	httpd->options.answer(httpd->options.self, &request, &httpd->answer);
	if (password != NULL)
		ha_mac_wipe(password, strlen(password));
	MHD_free(password);
	MHD_free(name);
}

/* It is called when the head has come, and again at the end. An answer at the first call closes the connection. */
static Result
on_request(void *self, struct MHD_Connection *connection, const char *path, const char *method, const char *version,
		   const char *body, size_t *body_bytes, void **context)
{
	HaHttpd *httpd = self;
	HaHttpAnswer *answer = &httpd->answer;
	const char *length = header(connection, "Content-Length");
	bool options = strcmp(method, "OPTIONS") == 0;
	bool acts = strcmp(method, "POST") == 0 && header(connection, ACTION_HEADER)[0] != '\0';

	(void) version, (void) body, (void) body_bytes;
	answer->type = "text/plain; charset=utf-8";
	answer->body[0] = '\0';
	if (!options && !acts && strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
		answer->code = MHD_HTTP_METHOD_NOT_ALLOWED;
	else if (length[strspn(length, "0")] != '\0' || header(connection, "Transfer-Encoding")[0] != '\0')
		answer->code = MHD_HTTP_BAD_REQUEST;
	else if (*context == NULL)
	{
		*context = httpd;
		return MHD_YES;
	}
	else
	{
		note_use(httpd, connection);
		ask_owner(httpd, connection, path, acts);
		if (defer(httpd, connection))
			return MHD_YES;
	}
	if (options)
		answer->body[0] = '\0';
	return send_answer(httpd, connection);
}

/* ---- The server ---- */

HaHttpd *
ha_httpd_start(const HaHttpdOptions *options, HaFault *fault)
{
	HaHttpd *httpd = calloc(1, sizeof(*httpd));
	struct MHD_OptionItem tls[] = {{MHD_OPTION_HTTPS_MEM_CERT, 0, (void *) options->cert},
								   {MHD_OPTION_HTTPS_MEM_KEY, 0, (void *) options->key},
								   {MHD_OPTION_HTTPS_PRIORITIES, 0, "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"},
								   {MHD_OPTION_END, 0, NULL}};

	if (httpd == NULL ||
		deflateInit2(&httpd->zip, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW, 8, Z_DEFAULT_STRATEGY) != Z_OK)
	{
		free(httpd);
		ha_fault(fault, NULL, "out of memory");
		return NULL;
	}
	httpd->options = *options;
	if (options->cert == NULL)
		tls[0].option = MHD_OPTION_END;
	/* By select(): with epoll, 0.9.75 spins on a handshake that is not finished (401_web_strangers.pl). */
	httpd->daemon = MHD_start_daemon(MHD_ALLOW_SUSPEND_RESUME | (options->cert != NULL ? MHD_USE_TLS : 0), 0, NULL,
									 NULL, on_request, httpd, MHD_OPTION_LISTEN_SOCKET,
									 fcntl(options->listener, F_DUPFD_CLOEXEC, 0), MHD_OPTION_CONNECTION_LIMIT,
									 (unsigned) (CONNECTIONS_MAX + LEAVING_MAX), MHD_OPTION_CONNECTION_MEMORY_LIMIT,
									 (size_t) CONNECTION_BYTES, MHD_OPTION_CONNECTION_TIMEOUT, (unsigned) IDLE_S,
									 MHD_OPTION_NOTIFY_CONNECTION, on_connection, httpd, MHD_OPTION_ARRAY, tls,
									 MHD_OPTION_END);
	if (httpd->daemon != NULL)
		return httpd;
	ha_httpd_stop(httpd);
	ha_fault(fault, NULL,
			 options->cert != NULL ? "the certificate and key are not in PEM format, are encrypted, or do not match" :
									 "could not start the HTTP server");
	return NULL;
}

/* This function resumes the deferred requests that are due. select() would not see them. */
static bool
retry_deferred(HaHttpd *httpd, int *wait_ms)
{
	if (httpd->suspended_count > 0 && ha_clock_boot_us() >= httpd->retry_us)
	{
		resume_all(httpd);
		*wait_ms = 0;
		return MHD_run(httpd->daemon) == MHD_YES;
	}
	*wait_ms = httpd->suspended_count > 0 && *wait_ms > RETRY_MS ? RETRY_MS : *wait_ms;
	return true;
}

/* MHD_run_wait() needs libmicrohttpd 0.9.73, and serves only one daemon. */
bool
ha_httpd_serve(HaHttpd *const *httpd, int count, int wait_ms)
{
	fd_set readable, writable, failed;
	MHD_socket last = MHD_INVALID_SOCKET;
	MHD_UNSIGNED_LONG_LONG due_ms;
	struct timeval timeout;
	bool ok = true;

	FD_ZERO(&readable);
	FD_ZERO(&writable);
	FD_ZERO(&failed);
	for (int i = 0; i < count; i++)
	{
		if (httpd[i] == NULL)
			continue;
		if (!retry_deferred(httpd[i], &wait_ms) ||
			MHD_get_fdset(httpd[i]->daemon, &readable, &writable, &failed, &last) != MHD_YES)
			return false;
		if (MHD_get_timeout(httpd[i]->daemon, &due_ms) == MHD_YES && due_ms < (unsigned) wait_ms)
			wait_ms = (int) due_ms;
	}
	timeout = (struct timeval){wait_ms / 1000, wait_ms % 1000 * HA_US_PER_MS};
	if (select(last + 1, &readable, &writable, &failed, &timeout) < 0)
		return errno == EINTR;
	for (int i = 0; i < count; i++)
		ok = ok &&
			(httpd[i] == NULL || MHD_run_from_select(httpd[i]->daemon, &readable, &writable, &failed) == MHD_YES);
	return ok;
}

void
ha_httpd_stop(HaHttpd *httpd)
{
	resume_all(httpd);
	if (httpd->daemon != NULL)
		MHD_stop_daemon(httpd->daemon);
	deflateEnd(&httpd->zip);
	free(httpd);
}
