/*
 * web.c: see web.h.
 */
#include "runtime/server/compat.h"

#include <unistd.h>

#include "web/server/web.h"

#include "access/xlog.h"
#include "peer/address.h"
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

#define ANNOUNCE_AGAIN_US (10 * 1000 * HA_US_PER_MS)
#define SURE_US (3 * 1000 * HA_US_PER_MS) /* more than the pause before the next start */
#define SAY_AGAIN_US (60 * 1000 * HA_US_PER_MS)

static char *address;
static char *parts;
static char *cert_file;
static char *key_file;
static char *password_file;
static char *tags;

static HaWebSettings in_force;
static HaHelper helper;

/* ---- Settings ---- */

static bool
check_tags(char **value, void **extra, GucSource source)
{
	if (strlen(*value) < HA_WEB_TAGS_SIZE && ha_health_tags_valid(*value))
		return true;
	GUC_check_errdetail("Expected a list such as \"dc=east, rack=4\", shorter than %d bytes.", HA_WEB_TAGS_SIZE);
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
}

static void
read_settings(HaWebSettings *settings)
{
	/* A restored copy of a member has the monitor off, and must not take its origin's port. */
	const HaWebTexts texts =
		{ha_preflight_member || ha_guc_monitor ? address : "", parts, cert_file, key_file, password_file, cluster_name};

	ha_web_settings_read(&texts, DataDir, settings);
	strlcpy(settings->tags, tags, sizeof(settings->tags));
}

bool
ha_web_wants_samples(void)
{
	static HaWebSettings settings;

	read_settings(&settings);
	return (settings.parts & (HA_WEB_METRICS | HA_WEB_PAGE)) != 0;
}

bool
ha_web_serves_page(void)
{
	static HaWebSettings settings;

	read_settings(&settings);
	return (settings.parts & HA_WEB_PAGE) != 0;
}

const char *
ha_web_page_address(const HaStatus *status)
{
	static HaWebSettings settings;
	const HaMember *self = status->has_config ? ha_config_member(&status->config, status->id) : NULL;
	const char *host = settings.host;
	char machine[HA_HOST_SIZE + 1] = "";

	read_settings(&settings);
	if ((settings.parts & HA_WEB_PAGE) == 0)
		return "";
	if (ha_address_is_any(host) && self != NULL)
		host = self->sql_host;
	else if (ha_address_is_any(host))
	{
		if (gethostname(machine, sizeof(machine)) != 0 || !ha_address_is_name(machine))
			return "";
		host = machine;
	}
	return psprintf(strchr(host, ':') != NULL ? "http%s://[%s]:%u" : "http%s://%s:%u",
					settings.cert_file[0] != '\0' ? "s" : "", host, settings.port);
}

void
ha_web_announce(const HaStatus *status, HaEventLog log, HaNow now)
{
	static HaUs again_us;
	const char *page;

	if (!status->has_config || ha_config_member(&status->config, status->id) == NULL || now.mono_us < again_us)
		return;
	page = ha_web_page_address(status);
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

void
ha_web_stop(void)
{
	if (in_force.port != 0)
		ha_helper_stop(&helper);
	in_force.port = 0;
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
	if (memcmp(&wanted, &in_force, sizeof(wanted)) != 0)
	{
		ha_web_stop();
		in_force = wanted;
		ha_workers_program(program);
		ha_helper_init_reader(&helper, program, "serve", ha_web_board_lend(&in_force));
		if (in_force.port != 0)
			warn_of(&in_force);
	}
	serves = in_force.port != 0 && helper.input >= 0;
	ended = serves && ha_helper_serve(&helper, now);
	if (ha_preflight_member)
		judge(ended && helper.child.exit_code == 1 && (in_force.parts & HA_WEB_HEALTH) ? helper.error : NULL, now);
	if (!serves)
		return -1;
	if (ended && (strcmp(said, helper.error) != 0 || now.mono_us >= again_us))
	{
		strlcpy(said, helper.error, sizeof(said));
		again_us = now.mono_us + SAY_AGAIN_US;
		ereport(WARNING, (errmsg("pg_haops: %s", helper.error), errdetail("The process will be restarted.")));
	}
	return ha_helper_wait_ms(&helper, now);
}
