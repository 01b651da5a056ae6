/*
 * page.c: see page.h.
 */
#include "operate/page.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/signals.h"
#include "operate/databases.h"
#include "peer/address.h"
#include "pgtools/member_query.h"

#define CONNECT_MS 1000
#define START_US (5 * HA_SECOND_US)
#define AGAIN_US (100 * HA_US_PER_MS)

/* Without the library there is no pg_haops.page_url. A restored copy has the monitor off, and serves nothing. */
#define SETTINGS_SQL \
	"SELECT current_setting('listen_addresses'), current_setting('pg_haops.web_cert_file', true) <> ''" \
	" OR current_setting('ssl')::bool AND current_setting('ssl_passphrase_command') = ''," \
	" EXISTS (SELECT FROM pg_settings WHERE name = 'pg_haops.page_url')," \
	" current_setting('pg_haops.monitor', true) = 'off'"

/* A member that does not answer is left as it is; it gets the change when it is back. */
static bool
add_place(HaPageSetup *page, const HaMember *member, HaFault *fault)
{
	HaPagePlace *place = &page->place[page->count++];
	PGresult *settings = ha_pgconn_query(ha_databases_target(page->change.reach, member, NULL, "pg_haops page"),
										 HA_SQL(SETTINGS_SQL), fault);
	bool ok = settings != NULL || member != NULL;

	*place = (HaPagePlace){member != NULL ? member->name : "this server", member != NULL ? member->id : 0,
						   .is_known = settings != NULL,
						   .has_tls = settings == NULL || ha_pgconn_is_true(settings, 0, 1)};
	ha_page_access_host(ha_pgconn_text(settings, 0, 0), place->host);
	if (member != NULL)
		snprintf(place->host, sizeof(place->host), "%s", member->sql_host);
	else if (ha_address_is_any(place->host) && gethostname(place->host, sizeof(place->host)) != 0)
		snprintf(place->host, sizeof(place->host), "localhost");
	if (settings != NULL && !ha_pgconn_is_true(settings, 0, 2))
		ok = ha_fault(fault, "add pg_haops to shared_preload_libraries, and restart the server",
					  "%s has not loaded this version of pg_haops", place->name);
	else if (member == NULL && ha_pgconn_is_true(settings, 0, 3))
		ok = ha_fault(fault, "set pg_haops.monitor = on, and reload",
					  "this server serves no page, because its monitor is off");
	PQclear(settings);
	return ok;
}

static HaPath
own_file(const HaPageSetup *page)
{
	return ha_path("%s/" HA_LEDGER_PAGE_FILE, page->change.reach->places.data);
}

/* The logins from before the cluster was created stay until its first change. */
static bool
read_cluster(HaPageSetup *page, HaFault *fault)
{
	HaReach *reach = page->change.reach;
	const HaConfig *config = &page->leader.config;
	char line[HA_PAGE_LOGINS_SIZE + 64];

	if (!ha_contact_leader(&reach->contact, &page->leader, NULL, reach->limit_us, fault))
		return false;
	if (ha_config_member(config, page->leader.id) == NULL)
		return ha_fault(fault, NULL, "the leader is leaving the cluster");
	if (!ha_change_read(&page->change, fault) ||
		!ha_pgconn_value(ha_member_target(&reach->contact.key, ha_config_member(config, page->leader.id)),
						 HA_SQL("SELECT encode(pg_read_binary_file('" HA_LEDGER_PAGE_FILE
								"', 0, 1000000, true), 'escape')"),
						 line, sizeof(line), fault))
		return false;
	(void) (ha_page_access_parse(&page->access, page->change.ledger) || ha_page_access_parse(&page->access, line));
	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		if ((member->flags & HA_MEMBER_DATA) != 0 && !add_place(page, member, fault))
			return false;
	}
	return true;
}

bool
ha_page_setup_read(HaPageSetup *page, HaReach *reach, HaFault *fault)
{
	page->change.reach = reach;
	page->change.leader = &page->leader;
	if (!reach->is_standalone)
		return read_cluster(page, fault);
	ha_page_access_refresh(&page->access, reach->places.data, false);
	return add_place(page, NULL, fault);
}

static uint16_t
port_of(const HaPageSetup *page, const HaPagePlace *place)
{
	return ha_page_access_port(&page->access, place->id != 0 ? &page->leader.config : NULL, place->id);
}

static bool
answers(const char *host, uint16_t port)
{
	struct addrinfo *found = NULL;
	bool connected = false;

	if (getaddrinfo(host, ha_path("%u", port).text, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) != 0)
		return false;
	for (const struct addrinfo *one = found; one != NULL && !connected; one = one->ai_next)
	{
		HaSocketAddress address = {.length = one->ai_addrlen};
		struct pollfd wait = {-1, POLLOUT, 0};

		memcpy(&address.storage, one->ai_addr, one->ai_addrlen);
		wait.fd = ha_socket_connect(&address);
		connected = wait.fd >= 0 && poll(&wait, 1, CONNECT_MS) == 1 && ha_socket_error(wait.fd) == 0;
		if (wait.fd >= 0)
			close(wait.fd);
	}
	freeaddrinfo(found);
	return connected;
}

/* Members that share a host may move to a port that one of them has now. */
static bool
is_ours(const HaPageSetup *page, const char *host, uint16_t port)
{
	bool ours = false;

	for (const HaPagePlace *place = page->place; place < page->place + page->count; place++)
		ours |= place->port == port && strcmp(place->host, host) == 0;
	return ours;
}

bool
ha_page_setup_choose_port(HaPageSetup *page, uint16_t port, HaFault *fault)
{
	for (HaPagePlace *place = page->place; place < page->place + page->count; place++)
		place->port = port_of(page, place);
	page->access.port = port != 0 ? port : page->access.port != 0 ? page->access.port : HA_PAGE_PORT_DEFAULT;
	for (const HaPagePlace *place = page->place; place < page->place + page->count; place++)
	{
		if (!is_ours(page, place->host, port_of(page, place)) && answers(place->host, port_of(page, place)))
			return ha_fault(fault, "choose another one with --port", "port %u of %s is in use", port_of(page, place),
							place->host);
	}
	return true;
}

bool
ha_page_setup_store(HaPageSetup *page, HaFault *fault)
{
	char line[HA_PAGE_LOGINS_SIZE + 32];

	ha_page_access_line(&page->access, line);
	(void) ha_page_access_parse(&page->access, line);
	if (!page->change.reach->is_standalone)
		return ha_change_apply(&page->change, line, fault);
	return ha_files_write(own_file(page).text, line, strlen(line), 0600, fault);
}

/* A web process reads the logins once a second, so after a change the first look comes that much later. */
void
ha_page_setup_look(HaPageSetup *page, bool waits)
{
	HaUs until_us = ha_clock_now().mono_us + (waits ? START_US : 0);

	(void) ha_process_pause(waits ? HA_SECOND_US + AGAIN_US : 0);
	for (HaPagePlace *place = page->place; place < page->place + page->count && page->access.port != 0; place++)
	{
		place->port = port_of(page, place);
		do
			place->answers = answers(place->host, place->port);
		while (!place->answers && place->is_known && ha_clock_now().mono_us < until_us && ha_process_pause(AGAIN_US));
	}
}
