/*
 * web.c: see web.h.
 */
#include "runtime/server/compat.h"

#include <unistd.h>

#include "web/server/web.h"

#include "access/xlog.h"
#include "libpq/libpq.h"
#include "peer/address.h"
#include "postmaster/postmaster.h"
#include "common/helper.h"
#include "web/passwords.h"
#include "web/pure/health.h"
#include "common/secret.h"
#include "status/pure/members.h"
#include "runtime/server/guc.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/shmem.h"
#include "web/server/shmem.h"
#include "web/server/web_board.h"
#include "runtime/server/workers.h"
#include "utils/guc.h"
#include "web/pure/password_file.h"

#define ANNOUNCE_AGAIN_US (10 * 1000 * HA_US_PER_MS)
#define SURE_US (3 * 1000 * HA_US_PER_MS) /* more than the pause before the next start */
#define SAY_AGAIN_US (60 * 1000 * HA_US_PER_MS)
#define PAGE_URL_SIZE 128
#define URL_CHARACTERS "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_:/%[]"

static char *address;
static char *parts;
static char *cert_file;
static char *key_file;
static char *password_file;
static char *tags;
static char *page_url;

static HaWebSettings in_force;
static HaHelper helper;
static bool is_started;

/* ---- Settings ---- */

static bool
check_tags(char **value, void **extra, GucSource source)
{
	if (strlen(*value) < HA_WEB_TAGS_SIZE && ha_health_tags_valid(*value))
		return true;
	GUC_check_errdetail("Expected a list such as \"dc=east, rack=4\", shorter than %d bytes.", HA_WEB_TAGS_SIZE);
	return false;
}

/* The address becomes a link in cards, whose layouts must find no markup in it. */
static bool
check_page_url(char **value, void **extra, GucSource source)
{
	const char *url = *value;

	if (url[0] == '\0' ||
		((strncmp(url, "http://", 7) == 0 || strncmp(url, "https://", 8) == 0) && strlen(url) > 8 &&
		 strlen(url) < PAGE_URL_SIZE && url[strspn(url, URL_CHARACTERS)] == '\0'))
		return true;
	GUC_check_errdetail("Expected an address such as \"https://db.example.com/shop\", shorter than %d bytes.",
						PAGE_URL_SIZE);
	return false;
}

/* Parts and files are not checked. A value that is refused leaves the default, and these defaults protect nothing. */
void
ha_web_define(void)
{
	int flags = GUC_DISALLOW_IN_AUTO_FILE | GUC_SUPERUSER_ONLY;

	DefineCustomStringVariable("pg_haops.web_address", "Address and port for health checks, metrics and the page.",
							   "If empty, nothing is served. With a host name, the server listens on all addresses.",
							   &address, "", PGC_SIGHUP, flags, ha_guc_check_address, NULL, NULL);
	DefineCustomStringVariable("pg_haops.web_parts", "What is served at pg_haops.web_address.", NULL, &parts,
							   HA_WEB_PARTS_DEFAULT, PGC_SIGHUP, flags, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_haops.web_tags", "Tags by which health checks can select this server.",
							   "A list of NAME=VALUE. With noloadbalance=true, health checks send no read traffic "
							   "to this standby.",
							   &tags, "", PGC_SIGHUP, flags, check_tags, NULL, NULL);
	DefineCustomStringVariable("pg_haops.web_cert_file", "Certificate for TLS at pg_haops.web_address.",
							   "Empty: no TLS.", &cert_file, "", PGC_SIGHUP, flags, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_haops.web_key_file", "Private key for pg_haops.web_cert_file.",
							   "Empty: the key is read from the certificate file.", &key_file, "", PGC_SIGHUP, flags,
							   NULL, NULL, NULL);
	DefineCustomStringVariable("pg_haops.web_password_file",
							   "File of user names and password hashes; health checks need no password.",
							   "Empty: no password is required.", &password_file, "", PGC_SIGHUP, flags, NULL, NULL,
							   NULL);
	DefineCustomStringVariable("pg_haops.page_url", "Address of a proxy for the page, to which cards link.",
							   "If empty, a card links to the page of the server that sends it.", &page_url, "",
							   PGC_SIGHUP, GUC_SUPERUSER_ONLY, check_page_url, NULL, NULL);
}

/* The result has no port while the page is off. */
static const HaPageAccess *
page_access(const HaWebSettings *settings)
{
	static const HaPageAccess off;
	static HaPageAccess access;

	if (settings->page_host[0] == '\0')
		return &off;
	ha_page_access_refresh(&access, DataDir, settings->is_member);
	return &access;
}

/* The web process cannot ask for the passphrase of a key. */
static void
read_page_settings(HaWebSettings *settings)
{
	settings->is_member = ha_preflight_member;
	ha_page_access_host(ListenAddresses, settings->page_host);
	if (!EnableSSL || ssl_passphrase_command[0] != '\0')
		return;
	snprintf(settings->server_cert_file, PATH_MAX, "%s/%s", is_absolute_path(ssl_cert_file) ? "" : DataDir,
			 ssl_cert_file);
	snprintf(settings->server_key_file, PATH_MAX, "%s/%s", is_absolute_path(ssl_key_file) ? "" : DataDir, ssl_key_file);
}

static void
read_settings(HaWebSettings *settings)
{
	/* A restored copy of a member has the monitor off, and must not take its origin's port. */
	const HaWebTexts texts =
		{ha_preflight_member || ha_guc_monitor ? address : "", parts, cert_file, key_file, password_file, cluster_name};

	ha_web_settings_read(&texts, DataDir, settings);
	strlcpy(settings->tags, tags, sizeof(settings->tags));
	if (ha_preflight_member || ha_guc_monitor)
		read_page_settings(settings);
}

bool
ha_web_wants_samples(void)
{
	static HaWebSettings settings;

	read_settings(&settings);
	return (settings.parts & (HA_WEB_METRICS | HA_WEB_PAGE)) != 0 || page_access(&settings)->port != 0;
}

bool
ha_web_serves_page(void)
{
	static HaWebSettings settings;

	read_settings(&settings);
	return (settings.parts & HA_WEB_PAGE) != 0 || page_access(&settings)->port != 0;
}

static const char *
own_page_address(const HaStatus *status)
{
	static HaWebSettings settings;
	const HaMember *self = status->has_config ? ha_config_member(&status->config, status->id) : NULL;
	const char *host;
	char machine[HA_HOST_SIZE + 1] = "";
	uint16 port;

	read_settings(&settings);
	port = ha_page_access_port(page_access(&settings), status->has_config ? &status->config : NULL, status->id);
	if (port == 0 && (settings.parts & HA_WEB_PAGE) == 0)
		return "";
	host = port == 0 ? settings.host : self != NULL ? self->sql_host : settings.page_host;
	if (ha_address_is_any(host) && self != NULL)
		host = self->sql_host;
	else if (ha_address_is_any(host))
	{
		if (gethostname(machine, sizeof(machine)) != 0 || !ha_address_is_name(machine))
			return "";
		host = machine;
	}
	return pstrdup(
		ha_page_access_url(host, port != 0 ? port : settings.port,
						   settings.cert_file[0] != '\0' || (port != 0 && settings.server_cert_file[0] != '\0'))
			.text);
}

const char *
ha_web_page_address(const HaStatus *status)
{
	size_t length = strlen(page_url);

	return length > 0 ? pnstrdup(page_url, length - (page_url[length - 1] == '/')) : own_page_address(status);
}

void
ha_web_announce(const HaStatus *status, HaEventLog log, HaNow now)
{
	static HaUs again_us;
	const char *page;

	if (!status->has_config || ha_config_member(&status->config, status->id) == NULL || now.mono_us < again_us)
		return;
	page = own_page_address(status);
	if (strcmp(ha_members_page(log, status->id).text, page) == 0)
		return;
	again_us = now.mono_us + ANNOUNCE_AGAIN_US;
	ha_shmem_say(HA_EVENT(page[0] != '\0' ? HA_EV_PAGE : HA_EV_NO_PAGE, page));
}

/* ---- The process ---- */

static void
warn_of(const HaWebSettings *settings)
{
	static char text[HA_PASSWORDS_FILE_SIZE];
	const char *host = ha_address_listen_host(settings->host);
	bool loopback = strncmp(host, "127.", 4) == 0 || strcmp(host, "::1") == 0;
	bool asks = settings->password_file[0] != '\0';
	size_t length;
	const char *wrong = asks ? ha_secret_read_bytes(settings->password_file, text, sizeof(text), &length) : NULL;

	if (wrong == HA_SECRET_FAILED)
		wrong = strerror(errno);
	if (wrong != NULL)
		ereport(WARNING,
				(errmsg("pg_haops: all web logins will fail because password file \"%s\" is unusable: %s",
						settings->password_file, wrong)));
	if (asks && wrong == NULL && ha_password_file_useless_line(pnstrdup(text, length)) != 0)
		ereport(WARNING,
				errmsg("pg_haops: line %d of password file \"%s\" has a hash that is not supported",
					   ha_password_file_useless_line(pnstrdup(text, length)), settings->password_file),
				errhint("What to do: " HA_PASSWORD_FILE_ADVICE "."));
	if (settings->unknown_part)
		ereport(
			WARNING,
			(errmsg(
				"pg_haops: pg_haops.web_parts is not a list of \"health\", \"metrics\", \"cluster\" and \"page\"")));
	if (!loopback && settings->parts != HA_WEB_HEALTH && (!asks || settings->cert_file[0] == '\0'))
		ereport(WARNING,
				(errmsg("pg_haops: metrics and cluster details are exposed to the network at %s without %s", address,
						asks ? "TLS" : "a password"),
				 errhint("Set pg_haops.web_cert_file and pg_haops.web_password_file, or pg_haops.web_parts = "
						 "'health'.")));
}

/* A proxy would not find this member as the leader. `error`: why the process has just given up; NULL = it has not. */
static void
judge(const char *error, HaNow now)
{
	static HaUs first_us; /* of failures in a row */
	static HaUs last_us;
	uint32 fails = pg_atomic_read_u32(&ha_web_shmem->web_fails);
	HaSeverity severity = RecoveryInProgress() ? HA_SEVERITY_WARNING : HA_SEVERITY_CRITICAL;

	first_us = last_us == 0 || now.mono_us - last_us >= SURE_US ? now.mono_us : first_us;
	last_us = error != NULL || last_us == 0 ? now.mono_us : last_us;
	if (error != NULL && last_us - first_us >= SURE_US && fails != severity)
	{
		HaEventRecord event = HA_EVENT(HA_EV_NO_HEALTH, error);

		event.severity = severity;
		pg_atomic_write_u32(&ha_web_shmem->web_fails, severity);
		ha_shmem_say(event);
	}
	else if (fails != 0 && now.mono_us - last_us >= SURE_US)
	{
		pg_atomic_write_u32(&ha_web_shmem->web_fails, 0);
		ha_shmem_say(HA_EVENT(HA_EV_HEALTH_BACK));
	}
}

/* The process goes on after a failure of the page's port, and only prints it. One that ends has done so by then. */
static void
log_output(HaChild *child, HaUs now_us)
{
	static HaUs since_us;

	if (!ha_child_runs(child) || child->output_bytes == 0)
		since_us = now_us;
	else if (now_us - since_us >= SURE_US)
	{
		ereport(WARNING, errmsg("pg_haops: the page has failed: %.*s", (int) child->output_bytes - 1, child->output));
		child->output_bytes = 0;
	}
}

void
ha_web_stop(void)
{
	if (is_started)
		ha_helper_stop(&helper);
	is_started = false;
}

int
ha_web_serve(HaNow now)
{
	static char program[MAXPGPATH];
	static HaWebSettings wanted;
	static char said[HA_HELPER_ERROR_SIZE];
	static HaUs again_us;
	bool serves;
	bool ended;

	read_settings(&wanted);
	serves = wanted.port != 0 || page_access(&wanted)->port != 0;
	if (serves != is_started || memcmp(&wanted, &in_force, offsetof(HaWebSettings, page_host)) != 0)
	{
		ha_web_stop();
		in_force = wanted;
		is_started = serves;
		ha_workers_program(program);
		ha_helper_init_reader(&helper, program, "serve", ha_web_board_lend(&in_force));
		if (in_force.port != 0)
			warn_of(&in_force);
	}
	else if (memcmp(&wanted, &in_force, offsetof(HaWebSettings, is_member) + sizeof(wanted.is_member)) != 0)
	{
		in_force = wanted;
		(void) ha_web_board_lend(&in_force);
	}
	serves = serves && helper.input >= 0;
	ended = serves && ha_helper_serve(&helper, now);
	if (ha_preflight_member)
		judge(ended && helper.child.exit_code == 1 && (in_force.parts & HA_WEB_HEALTH) ? helper.error : NULL, now);
	if (!serves)
		return -1;
	log_output(&helper.child, now.mono_us);
	if (ended && (strcmp(said, helper.error) != 0 || now.mono_us >= again_us))
	{
		strlcpy(said, helper.error, sizeof(said));
		again_us = now.mono_us + SAY_AGAIN_US;
		ereport(WARNING, (errmsg("pg_haops: %s", helper.error), errdetail("The process will be restarted.")));
	}
	return ha_helper_wait_ms(&helper, now);
}
