/*
 * web.c: see web.h.
 */
#include "server/compat.h"

#include "server/web.h"

#include "io/address.h"
#include "io/helper.h"
#include "io/passwords.h"
#include "io/secret.h"
#include "server/guc.h"
#include "server/web_board.h"
#include "server/workers.h"
#include "utils/guc.h"
#include "utils/varlena.h"

#define SAY_AGAIN_US (60 * 1000 * HA_US_PER_MS)

static char *address;
static char *parts;
static char *cert_file;
static char *key_file;
static char *password_file;

/* ---- Settings ---- */

static bool
read_parts(const char *text, unsigned *found)
{
	static const char *const names[] = {"health", "metrics", "cluster"}; /* as the bits HA_WEB_... */
	char *copy = pstrdup(text);
	List *list = NIL;
	ListCell *cell;
	bool ok = SplitIdentifierString(copy, ',', &list);

	*found = 0;
	foreach (cell, list)
	{
		size_t i = 0;

		while (i < lengthof(names) && strcmp(names[i], lfirst(cell)) != 0)
			i++;
		ok = ok && i < lengthof(names);
		*found |= i < lengthof(names) ? 1u << i : 0;
	}
	list_free(list);
	pfree(copy);
	return ok;
}

/* Only the address is checked here. A value that is refused leaves the default, and these defaults protect nothing. */
void
ha_web_define(void)
{
	int flags = GUC_DISALLOW_IN_AUTO_FILE | GUC_SUPERUSER_ONLY;

	DefineCustomStringVariable("pg_haops.web_address", "Numeric address and port for health checks and metrics.",
							   "Empty: none are served.", &address, "", PGC_SIGHUP, flags, ha_guc_check_address, NULL,
							   NULL);
	DefineCustomStringVariable("pg_haops.web_parts", "What is served at pg_haops.web_address.", NULL, &parts,
							   "health, metrics, cluster", PGC_SIGHUP, flags, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_haops.web_cert_file", "Certificate for TLS at pg_haops.web_address.",
							   "Empty: no TLS.", &cert_file, "", PGC_SIGHUP, flags, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_haops.web_key_file", "Private key of that certificate.",
							   "Empty: it is in the certificate's file.", &key_file, "", PGC_SIGHUP, flags, NULL, NULL,
							   NULL);
	DefineCustomStringVariable("pg_haops.web_password_file", "Names and hashed passwords for all but health checks.",
							   "Empty: nobody is asked for a password.", &password_file, "", PGC_SIGHUP, flags, NULL,
							   NULL, NULL);
}

/* A relative one begins in the data directory, as ssl_cert_file does. */
static void
read_path(const char *setting, char path[MAXPGPATH])
{
	if (setting[0] == '\0' || is_absolute_path(setting))
		strlcpy(path, setting, MAXPGPATH);
	else
		join_path_components(path, DataDir, setting);
}

/* All zero without an address. */
static void
read_settings(HaWebSettings *settings)
{
	memset(settings, 0, sizeof(*settings));
	if (address[0] == '\0' || !ha_address_split(address, settings->host, &settings->port))
		return;
	(void) read_parts(parts, &settings->parts);
	strlcpy(settings->cluster, cluster_name, sizeof(settings->cluster));
	read_path(cert_file, settings->cert_file);
	read_path(key_file[0] != '\0' ? key_file : cert_file, settings->key_file);
	read_path(password_file, settings->password_file);
}

/* ---- The process ---- */

static void
warn_of(const HaWebSettings *settings)
{
	static char text[HA_PASSWORDS_FILE_SIZE];
	bool loopback = strncmp(settings->host, "127.", 4) == 0 || strcmp(settings->host, "::1") == 0;
	bool asks = settings->password_file[0] != '\0';
	unsigned found;
	size_t length;
	const char *wrong = asks ? ha_secret_read_bytes(settings->password_file, text, sizeof(text), &length) : NULL;

	if (wrong == HA_SECRET_FAILED)
		wrong = strerror(errno);
	if (wrong != NULL)
		ereport(WARNING, (errmsg("pg_haops: nobody is let in by \"%s\": %s", settings->password_file, wrong)));
	if (!read_parts(parts, &found))
		ereport(WARNING,
				(errmsg("pg_haops: pg_haops.web_parts is not a list of \"health\", \"metrics\" and \"cluster\"")));
	if (!loopback && settings->parts != HA_WEB_HEALTH && (!asks || settings->cert_file[0] == '\0'))
		ereport(WARNING,
				(errmsg("pg_haops: metrics and members are told to the network at %s without %s", address,
						asks ? "TLS" : "a password"),
				 errhint("Set pg_haops.web_cert_file and pg_haops.web_password_file, or pg_haops.web_parts = "
						 "'health'.")));
}

int
ha_web_serve(HaNow now)
{
	static char program[MAXPGPATH];
	static HaWebSettings in_force;
	static HaWebSettings wanted;
	static HaHelper helper;
	static char said[HA_HELPER_ERROR_SIZE];
	static HaUs again_us;

	read_settings(&wanted);
	if (memcmp(&wanted, &in_force, sizeof(wanted)) != 0)
	{
		if (in_force.port != 0)
			ha_helper_stop(&helper);
		in_force = wanted;
		ha_workers_program(program);
		ha_helper_init_reader(&helper, program, "serve", ha_web_board_lend(&in_force));
		if (in_force.port != 0)
			warn_of(&in_force);
	}
	if (in_force.port == 0 || helper.input < 0)
		return -1;
	if (ha_helper_serve(&helper, now) && (strcmp(said, helper.error) != 0 || now.mono_us >= again_us))
	{
		strlcpy(said, helper.error, sizeof(said));
		again_us = now.mono_us + SAY_AGAIN_US;
		ereport(WARNING, (errmsg("pg_haops: %s", helper.error), errdetail("It is started again.")));
	}
	return ha_helper_wait_ms(&helper, now);
}
