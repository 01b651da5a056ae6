/*
 * web.c: see web.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "web/action.h"
#include "web/page.h"
#include "web/web.h"
#include "web/web_json.h"
#include "common/clock.h"
#include "web/history_reader.h"
#include "web/httpd.h"
#include "web/passwords.h"
#include "web/port.h"
#include "web/usage.h"
#include "web/pure/health.h"
#include "web/pure/metric.h"
#include "web/pure/sheet_metric.h"
#include "web/pure/password_file.h"

#define TURN_US (1000 * HA_US_PER_MS)
#define RECENT_US (60 * TURN_US)
#define VIEWED_US (5 * TURN_US)

_Static_assert(HA_METRIC_TEXT_SIZE <= HA_HTTPD_BODY_SIZE, "the metrics fit into an answer");

typedef struct Web
{
	const HaBoard *board;
	const HaWebSettings *settings;
	HaPage page; /* and what was read from the board last */
	HaPasswords passwords;
	HaPageAccess access;
	HaFault told;	/* The server has logged this failure of the page's port. */
	HaUs recent_us; /* This is when the recent history was last read. */
	HaUs viewed_us;
	HaPort port;	  /* of pg_haops.web_address */
	HaPort page_port; /* It serves only the page, and always asks for a login. */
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
asks_password(const Web *web)
{
	return web->settings->password_file[0] != '\0';
}

static bool
lets_in(Web *web, const HaHttpRequest *request, HaHttpAnswer *answer)
{
	HaPasswordsAnswer found = HA_PASSWORDS_WRONG;

	if (request->name != NULL && request->password != NULL)
		found = ha_passwords_check(&web->passwords, request->from, request->name, request->password);
	if (found == HA_PASSWORDS_BUSY)
		say(answer, 429, "too many failed logins: try again later");
	else if (found == HA_PASSWORDS_WRONG && ha_password_file_useless_line(web->passwords.text) != 0)
		say(answer, 401, "pg_haops.web_password_file has a hash that is not supported: " HA_PASSWORD_FILE_ADVICE);
	else if (found == HA_PASSWORDS_WRONG)
		say(answer, 401, "a user name and password from pg_haops page or pg_haops.web_password_file are required");
	return found == HA_PASSWORDS_RIGHT;
}

/* The caller has checked the password, if `trusted`. */
static bool
is_operator(const Web *web, const HaHttpRequest *request, bool trusted)
{
	return trusted && ha_page_access_is_operator(&web->access, request->name) &&
		ha_passwords_is_from(&web->passwords, web->access.logins, request->name);
}

static void
act(const Web *web, const HaHttpRequest *request, bool trusted, HaHttpAnswer *answer)
{
	if (!request->acts)
		say(answer, 404, "this path takes only the requests of the page's buttons");
	else if (!is_operator(web, request, trusted))
		say(answer, 403, "only a login from pg_haops page NAME --operator can repair or silence an alert");
	else
		ha_action_answer(request, web->settings->data, answer);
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

	if (!asks_password(web) && (web->settings->parts & HA_WEB_CLUSTER))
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
tell_activity(Web *web, const HaHttpRequest *request, bool trusted, HaHttpAnswer *answer)
{
	HaPeriod period;
	HaFault fault;
	const char *error = ha_period_parse(request, ha_clock_wall_us() / 1000, &period, &fault);
	json_t *activity;

	period.trusted = trusted;
	activity = error == NULL ? ha_history_reader_poll(web->settings, &period) : NULL;
	if (error != NULL)
		say_json(answer, 400, json_pack("{ss ss}", "error", error, "message", fault.text));
	else if (activity != NULL)
		say_json(answer, json_object_get(activity, "error") != NULL ? 503 : 200, activity);
	else
		answer->code = HA_HTTPD_LATER;
}

/* /now.json has some parts of the history, and must not wait for them. They are read more often while somebody looks.
 */
static void
refresh_recent(Web *web)
{
	const HaPeriod last_hour = {.last_ms = HA_PERIOD_DEFAULT_MS, .view = HA_VIEW_RECENT, .trusted = asks_password(web)};
	HaUs now_us = ha_clock_boot_us();
	bool due = ((web->settings->parts & HA_WEB_PAGE) || web->page_port.httpd != NULL) &&
		(web->recent_us == 0 || now_us - web->recent_us >= (web->viewed_us > web->recent_us ? VIEWED_US : RECENT_US));
	json_t *recent = due ? ha_history_reader_poll(web->settings, &last_hour) : NULL;

	if (recent == NULL)
		return;
	json_decref(web->page.recent);
	web->page.recent = recent;
	web->recent_us = now_us;
}

static json_t *
document(Web *web, const HaHttpRequest *request, bool trusted)
{
	const char *path = request->path;
	const char *view = ha_httpd_argument(request, "view");
	HaPage *page = &web->page;
	json_t *now;

	if (strcmp(path, "/cluster") == 0)
		return ha_web_json_cluster(&page->snapshot, web->settings->cluster);
	if (strcmp(path, "/history") == 0)
		return ha_web_json_history(&page->snapshot);
	ha_board_read_events(web->board, &page->events);
	ha_board_read_progress(web->board, page->progress);
	if (strcmp(path, "/history.json") == 0)
		return ha_page_history(page, ha_clock_wall_us());
	web->viewed_us = ha_clock_boot_us();
	now = ha_page_now(page, web->settings->cluster, ha_clock_wall_us(), trusted);
	json_object_set_new(now, "operator", json_boolean(is_operator(web, request, trusted)));
	if (trusted && view != NULL && strcmp(view, "running") == 0)
		ha_page_add_running(page, now);
	return now;
}

static void
tell(Web *web, const HaHttpRequest *request, unsigned part, bool trusted, HaHttpAnswer *answer)
{
	const char *path = request->path;
	const HaSnapshot *snapshot = &web->page.snapshot;
	const char *file = ha_page_file(path, &answer->type);

	if (file != NULL)
	{
		answer->code = 200;
		snprintf(answer->body, sizeof(answer->body), "%s", file);
	}
	else if (strcmp(path, "/act.json") == 0)
		act(web, request, trusted, answer);
	else if (strcmp(path, "/metrics") == 0)
		tell_metrics(web, answer);
	else if (strcmp(path, "/activity.json") == 0)
		tell_activity(web, request, trusted, answer);
	else if (snapshot->standalone && part == HA_WEB_CLUSTER)
		say(answer, 503, "this server is not a member of a cluster");
	else if (snapshot->standalone && !ha_snapshot_is_fresh(snapshot))
		say(answer, 503, "the sender worker of this server is not running");
	else if (!ha_snapshot_is_fresh(snapshot) || !(snapshot->status.has_config || snapshot->standalone))
		say(answer, 503, "the ha worker of this member is not running");
	else
		say_json(answer, 200, document(web, request, trusted));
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
		strcmp(path, "/act.json") == 0 || ha_page_file(path, &type) != NULL)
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
	else if (!asks_password(web) || lets_in(web, request, answer))
	{
		tell(web, request, part, asks_password(web), answer);

		/* Some checkers of "/" accept HTML, too. Only browsers also ask for XHTML. */
		if (health == HA_HEALTH_NO && !snapshot->standalone && (web->settings->parts & HA_WEB_HEALTH) &&
			strstr(request->accept, "application/xhtml+xml") == NULL)
			answer->code = 503;
	}
}

static void
answer_page_request(void *self, const HaHttpRequest *request, HaHttpAnswer *answer)
{
	Web *web = self;

	ha_board_read(web->board, &web->page.snapshot);
	if (part_of(web, request, HA_HEALTH_UNKNOWN_PATH) != HA_WEB_PAGE)
		say(answer, 404, "this port serves only the page; see pg_haops.web_address");
	else if (lets_in(web, request, answer))
		tell(web, request, HA_WEB_PAGE, true, answer);
}

/* ---- Ports ---- */

/* A member keeps its port while the ha worker has not told the members yet. */
static void
update_page_port(Web *web, HaFault *fault)
{
	const HaWebSettings *settings = web->settings;
	const HaSnapshot *snapshot = &web->page.snapshot;
	bool is_servers = settings->cert_file[0] == '\0';
	HaPortWish wish = {settings->page_host, web->page_port.number,
					   is_servers ? settings->server_cert_file : settings->cert_file,
					   is_servers ? settings->server_key_file : settings->key_file, is_servers};

	if (snapshot->standalone || snapshot->status.has_config || web->access.port == 0)
		wish.number = ha_page_access_port(&web->access, snapshot->standalone ? NULL : &snapshot->status.config,
										  snapshot->status.id);
	ha_port_update(&web->page_port, &wish, fault);
	web->page.login_port = web->page_port.number;
	web->page.login_has_tls = wish.cert_file[0] != '\0';
}

/* A failure of the page's port must not end the health checks, so it counts only when there is no other port. */
static bool
update_ports(Web *web, HaFault *fault)
{
	const HaWebSettings *settings = web->settings;

	fault->text[0] = '\0';
	if (settings->page_host[0] != '\0')
		ha_page_access_refresh(&web->access, settings->data, settings->is_member);
	else
		memset(&web->access, 0, sizeof(web->access));
	update_page_port(web, fault);
	if (settings->port != 0 && fault->text[0] != '\0' && strcmp(fault->text, web->told.text) != 0)
		fprintf(stderr, "%s\n", (web->told = *fault).text);
	ha_passwords_read(&web->passwords, settings->password_file, web->access.logins);
	ha_port_update(&web->port, &(HaPortWish){settings->host, settings->port, settings->cert_file, settings->key_file},
				   fault);
	return settings->port != 0 ? web->port.httpd != NULL : web->page_port.httpd != NULL || fault->text[0] == '\0';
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
	static HaWebSettings settings;
	HaUs again_us = 0;

	web.board = board;
	web.settings = &settings;
	web.port.options = (HaHttpdOptions){.answer = answer_request, .self = &web};
	web.page_port.options = (HaHttpdOptions){.answer = answer_page_request, .self = &web};
	do
	{
		if (ha_clock_boot_us() < again_us)
			continue;
		ha_board_settings(board, &settings);
		read_samples(&web);
		if (!update_ports(&web, fault))
			return;
		refresh_recent(&web);
		ha_page_remember(&web.page, ha_clock_wall_us());
		again_us = ha_clock_boot_us() + TURN_US - ha_clock_wall_us() % TURN_US; /* each second of a chart gets one */
	} while (ha_httpd_serve((HaHttpd *const[]){web.port.httpd, web.page_port.httpd}, 2, wait_ms(again_us)));
	ha_fault(fault, NULL, "the HTTP server failed");
}
