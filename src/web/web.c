/*
 * web.c: see web.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "web/page.h"
#include "web/web.h"
#include "web/web_json.h"
#include "common/clock.h"
#include "common/files.h"
#include "web/history_reader.h"
#include "web/httpd.h"
#include "web/passwords.h"
#include "common/secret.h"
#include "common/socket.h"
#include "peer/address.h"
#include "web/usage.h"
#include "web/pure/health.h"
#include "web/pure/metric.h"
#include "web/pure/sheet_metric.h"

#define TURN_US (1000 * HA_US_PER_MS)
#define STATEMENTS_US (60 * TURN_US)
#define PEM_SIZE (32 * 1024)

_Static_assert(HA_METRIC_TEXT_SIZE <= HA_HTTPD_BODY_SIZE, "the metrics fit into an answer");

typedef struct Pem
{
	char cert[PEM_SIZE];
	char key[PEM_SIZE];
} Pem;

typedef struct Web
{
	const HaBoard *board;
	const HaWebSettings *settings;
	HaPage page; /* and what was read from the board last */
	HaPasswords passwords;
	HaUs statements_due_us;
	int listener;
	HaHttpd *httpd;
	Pem tried; /* last */
} Web;

/* ---- Answers ---- */

static void
say(HaHttpAnswer *answer, unsigned code, const char *sentence)
{
	HaText text = ha_text(answer->body, sizeof(answer->body));

	answer->code = code;
	ha_text_format(&text, "%s\n", sentence);
}

/* Takes the reference. */
static void
say_json(HaHttpAnswer *answer, unsigned code, json_t *json)
{
	size_t bytes = json_dumpb(json, answer->body, sizeof(answer->body) - 1, JSON_REAL_PRECISION(4));

	json_decref(json);
	answer->code = code;
	answer->type = "application/json";
	answer->body[bytes < sizeof(answer->body) ? bytes : 0] = '\0';
}

static bool
lets_in(Web *web, const HaHttpRequest *request, HaHttpAnswer *answer)
{
	HaPasswordsAnswer found = HA_PASSWORDS_WRONG;

	if (web->settings->password_file[0] == '\0')
		return true;
	if (request->name != NULL && request->password != NULL)
		found = ha_passwords_check(&web->passwords, request->from, request->name, request->password);
	if (found == HA_PASSWORDS_BUSY)
		say(answer, 429, "too many failed logins: try again later");
	else if (found == HA_PASSWORDS_WRONG)
		say(answer, 401, "a user name and password from pg_haops.web_password_file are required");
	return found == HA_PASSWORDS_RIGHT;
}

static void
read_samples(Web *web)
{
	for (HaSampleId id = 0; id < HA_SAMPLE_COUNT; id++)
		ha_board_read_sheet(web->board, id, &web->page.sheet[id]);
	ha_board_read(web->board, &web->page.snapshot); /* its clock is not older than they are */
}

/* A check needs no password, so it has details only where /cluster is open to all. */
static void
tell_health(const Web *web, HaHealth health, HaHttpAnswer *answer)
{
	const HaSnapshot *snapshot = &web->page.snapshot;
	json_t *json = ha_web_json_health(snapshot);

	if (web->settings->password_file[0] == '\0' && (web->settings->parts & HA_WEB_CLUSTER))
		ha_web_json_add_details(json, snapshot, web->settings->cluster);
	say_json(answer, health == HA_HEALTH_YES ? 200 : 503, json);
}

static void
tell_metrics(Web *web, HaHttpAnswer *answer)
{
	HaText text = ha_text(answer->body, sizeof(answer->body));

	read_samples(web);
	answer->code = 200;
	answer->type = "text/plain; version=0.0.4; charset=utf-8";
	ha_metric_write(&web->page.snapshot, &text);
	ha_usage_write(&text);
	ha_sheet_metric_write(web->page.sheet, web->page.snapshot.now_us, &text);
}

static void
tell_activity(Web *web, const HaHttpRequest *request, HaHttpAnswer *answer)
{
	HaPeriod period;
	HaFault fault;
	const char *error = ha_period_parse(request, ha_clock_wall_us() / 1000, &period, &fault);
	json_t *activity = error == NULL ? ha_history_reader_poll(web->settings, &period) : NULL;

	if (error != NULL)
		say_json(answer, 400, json_pack("{ss ss}", "error", error, "message", fault.text));
	else if (activity != NULL)
		say_json(answer, json_object_get(activity, "error") != NULL ? 503 : 200, activity);
	else
		answer->code = HA_HTTPD_LATER;
}

/* /now.json lists the last hour's statements, and must not wait for them. */
static void
refresh_statements(Web *web)
{
	static const HaPeriod last_hour = {.last_ms = HA_PERIOD_DEFAULT_MS, .only_statements = true};
	bool due = (web->settings->parts & HA_WEB_PAGE) && ha_clock_boot_us() >= web->statements_due_us;
	json_t *activity = due ? ha_history_reader_poll(web->settings, &last_hour) : NULL;

	if (activity == NULL)
		return;
	json_decref(web->page.statements);
	web->page.statements = json_incref(json_object_get(activity, "statements"));
	web->statements_due_us = ha_clock_boot_us() + STATEMENTS_US;
	json_decref(activity);
}

static json_t *
document(Web *web, const char *path)
{
	HaPage *page = &web->page;

	if (strcmp(path, "/cluster") == 0)
		return ha_web_json_cluster(&page->snapshot, web->settings->cluster);
	if (strcmp(path, "/history") == 0)
		return ha_web_json_history(&page->snapshot);
	ha_board_read_events(web->board, &page->events);
	ha_board_read_progress(web->board, page->progress);
	if (strcmp(path, "/history.json") == 0)
		return ha_page_history(page, ha_clock_wall_us());
	return ha_page_now(page, web->settings->cluster, ha_clock_wall_us(), web->settings->password_file[0] != '\0');
}

static void
tell(Web *web, const HaHttpRequest *request, unsigned part, HaHttpAnswer *answer)
{
	const char *path = request->path;
	const HaSnapshot *snapshot = &web->page.snapshot;
	const char *file = ha_page_file(path, &answer->type);

	if (file != NULL)
	{
		answer->code = 200;
		snprintf(answer->body, sizeof(answer->body), "%s", file);
	}
	else if (strcmp(path, "/metrics") == 0)
		tell_metrics(web, answer);
	else if (strcmp(path, "/activity.json") == 0)
		tell_activity(web, request, answer);
	else if (snapshot->standalone && part == HA_WEB_CLUSTER)
		say(answer, 503, "this server is not a member of a cluster");
	else if (snapshot->standalone && !ha_snapshot_is_fresh(snapshot))
		say(answer, 503, "the sender worker of this server is not running");
	else if (!ha_snapshot_is_fresh(snapshot) || !(snapshot->status.has_config || snapshot->standalone))
		say(answer, 503, "the ha worker of this member is not running");
	else
		say_json(answer, 200, document(web, path));
}

/* 0 = there is no such path. "/" is the page for a browser, and Patroni's health check for others. */
static unsigned
part_of(const Web *web, const HaHttpRequest *request, HaHealth health)
{
	const char *path = request->path;
	bool html = strstr(request->accept, "text/html") != NULL;
	const char *type;

	if (health != HA_HEALTH_UNKNOWN_PATH)
		return html && strcmp(path, "/") == 0 && (web->settings->parts & HA_WEB_PAGE) ? HA_WEB_PAGE : HA_WEB_HEALTH;
	if (strcmp(path, "/metrics") == 0)
		return HA_WEB_METRICS;
	if (strcmp(path, "/cluster") == 0 || strcmp(path, "/history") == 0)
		return HA_WEB_CLUSTER;
	if (strcmp(path, "/now.json") == 0 || strcmp(path, "/history.json") == 0 || strcmp(path, "/activity.json") == 0 ||
		ha_page_file(path, &type) != NULL)
		return HA_WEB_PAGE;
	return 0;
}

static void
answer_request(void *self, const HaHttpRequest *request, HaHttpAnswer *answer)
{
	Web *web = self;
	HaSnapshot *snapshot = &web->page.snapshot;
	HaHealthQuery query = {.tags = web->settings->tags};
	HaHealth health;
	unsigned part;

	ha_board_read(web->board, snapshot);
	ha_httpd_health_query(request, &query);
	health = ha_health_check(snapshot, request->path, &query);
	part = part_of(web, request, health);
	if ((web->settings->parts & part) == 0)
		say(answer, 404, part != 0 ? "this path is disabled by pg_haops.web_parts" : "there is no such path");
	else if (health == HA_HEALTH_BAD_LAG)
		say(answer, 400, "\"lag\" must be a number of bytes, or a size in kB, MB, GB or TB");
	else if (part == HA_WEB_HEALTH)
		tell_health(web, health, answer);
	else if (lets_in(web, request, answer))
	{
		tell(web, request, part, answer);

		/* Some checkers of "/" accept HTML, too. Only browsers also ask for XHTML. */
		if (health == HA_HEALTH_NO && !snapshot->standalone && (web->settings->parts & HA_WEB_HEALTH) &&
			strstr(request->accept, "application/xhtml+xml") == NULL)
			answer->code = 503;
	}
}

/* ---- Files ---- */

static bool
read_secret(const char *path, char *text, size_t size, HaFault *fault)
{
	size_t length;
	const char *wrong = ha_secret_read_bytes(path, text, size, &length);

	if (wrong == HA_SECRET_FAILED)
		wrong = strerror(errno);
	return wrong == NULL || ha_fault(fault, NULL, "could not use TLS key file \"%s\": %s", path, wrong);
}

static bool
read_pem(const HaWebSettings *settings, Pem *pem, HaFault *fault)
{
	size_t length;
	char *cert = ha_files_read(settings->cert_file, sizeof(pem->cert) - 1, &length);

	if (cert == NULL)
		return ha_fault(fault, NULL, "could not read TLS certificate file \"%s\": %s", settings->cert_file,
						strerror(errno));
	memset(pem, 0, sizeof(*pem));
	memcpy(pem->cert, cert, length);
	free(cert);
	return read_secret(settings->key_file, pem->key, sizeof(pem->key), fault);
}

/* Starts the HTTP server, or replaces it by one with a new certificate. */
static void
take_files(Web *web, HaFault *fault)
{
	static Pem pem;
	bool tls = web->settings->cert_file[0] != '\0';
	const HaHttpdOptions options = {web->listener, tls ? pem.cert : NULL, pem.key, answer_request, web};
	HaHttpd *next;

	if (web->settings->password_file[0] != '\0')
		ha_passwords_read(&web->passwords, web->settings->password_file);
	if ((tls && !read_pem(web->settings, &pem, fault)) ||
		(web->httpd != NULL && (!tls || memcmp(&pem, &web->tried, sizeof(pem)) == 0)))
		return;
	web->tried = pem;
	next = ha_httpd_start(&options, fault);
	if (next != NULL && web->httpd != NULL)
		ha_httpd_stop(web->httpd);
	web->httpd = next != NULL ? next : web->httpd;
}

static int
wait_ms(HaUs until_us)
{
	HaUs left_us = until_us - ha_clock_boot_us();

	return left_us > 0 ? (int) (left_us / HA_US_PER_MS) + 1 : 0;
}

void
ha_web_run(const HaBoard *board, HaFault *fault)
{
	static Web web;
	HaSocketAddress address;
	HaUs again_us = 0;

	web.board = board;
	web.settings = ha_board_settings(board);
	web.listener = ha_address_listener(web.settings->host, web.settings->port, &address) ? ha_socket_listen(&address) :
																						   -1;
	if (web.listener < 0)
	{
		ha_fault(fault, NULL, "could not listen on port %u of %s: %s", web.settings->port, web.settings->host,
				 strerror(errno));
		return;
	}
	do
	{
		if (ha_clock_boot_us() >= again_us)
		{
			take_files(&web, fault);
			read_samples(&web);
			refresh_statements(&web);
			ha_page_remember(&web.page, ha_clock_wall_us());
			again_us = ha_clock_boot_us() + TURN_US -
				ha_clock_wall_us() % TURN_US; /* each second of a chart gets one */
		}
		if (web.httpd == NULL)
			return;
	} while (ha_httpd_serve(web.httpd, wait_ms(again_us)));
	ha_fault(fault, NULL, "the HTTP server failed");
}
