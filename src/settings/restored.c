/*
 * restored.c: see restored.h.
 */
#include <errno.h>
#include <inttypes.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/files.h"
#include "common/moment.h"
#include "common/path.h"
#include "peer/address.h"
#include "pgtools/certificate.h"
#include "pgtools/conffile.h"
#include "settings/bring.h"
#include "settings/restored.h"
#include "settings/sockets.h"

#define AUTO_CONF "postgresql.auto.conf"
#define BLOCK_BYTES 8192

typedef struct Fit
{
	const HaLocal *local;
	HaTeller teller;
	HaFault *fault;
} Fit;

static bool
is_set_in(const char *directory, const char *file, const char *name)
{
	char *text = ha_settings_read(directory, file);
	bool is_set = text != NULL && ha_conf_find(text, (HaSpan){name, (int) strlen(name)}).length > 0;

	free(text);
	return is_set;
}

bool
ha_restored_set(const HaLocal *local, const char *name, const char *value, HaFault *fault)
{
	bool overridden = is_set_in(local->data, AUTO_CONF, name) || is_set_in(local->data, HA_LEDGER_FILE, name);
	HaPath path = overridden ? ha_path("%s/" AUTO_CONF, local->data) : ha_path("%s/postgresql.conf", local->config);
	char line[HA_SETTINGS_BLOCK_SIZE] = "";

	if (!ha_conffile_add(line, sizeof(line), name, value))
		return ha_fault(fault, NULL, "the value of %s is too long, or contains a line break", name);
	line[strlen(line) - 1] = '\0';
	return ha_conffile_unset(path.text, (const char *const[]){name, NULL}, &(int){0}, fault) &&
		ha_conffile_keep_line(path.text, line, fault);
}

static bool
change(const Fit *fit, const char *name, const char *value, HaPath reason)
{
	fit->teller.tell(fit->teller.self, ha_path("setting %s = '%s', because %s", name, value, reason.text).text);
	return ha_restored_set(fit->local, name, value, fit->fault);
}

/* A file with an error gives empty values, which change nothing. The start then names the error. */
static HaPath
setting(const Fit *fit, const char *name)
{
	char value[HA_PGDATA_VALUE_SIZE];

	return ha_path("%s",
				   ha_pgdata_setting(fit->local->programs, fit->local->config, name, value, HA_FAULT_IGNORED) ? value :
																												"");
}

static bool
is_accessible(const Fit *fit, HaPath path, int mode)
{
	return access(path.text[0] == '/' ? path.text : ha_path("%s/%s", fit->local->data, path.text).text, mode) == 0;
}

/* ---- Memory ---- */

/* Files in /proc and /sys report no size, so they are read as streams. Returns 0 if the file has no number. */
static uint64_t
read_number(const char *path)
{
	FILE *file = fopen(path, "re");
	char line[32] = "";

	if (file != NULL && fgets(line, sizeof(line), file) == NULL)
		line[0] = '\0';
	if (file != NULL)
		fclose(file);
	return strtoull(line, NULL, 10);
}

static uint64_t
usable_memory_bytes(void)
{
	uint64_t bytes = (uint64_t) sysconf(_SC_PHYS_PAGES) * (uint64_t) sysconf(_SC_PAGESIZE);
	uint64_t container = read_number("/sys/fs/cgroup/memory.max");
	struct rlimit limit;

	if (container != 0 && container < bytes)
		bytes = container;
	return getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur < bytes ? limit.rlim_cur : bytes;
}

static bool
fit_memory(const Fit *fit)
{
	uint64_t memory = usable_memory_bytes();
	uint64_t buffers = strtoull(setting(fit, "shared_buffers").text, NULL, 10) * BLOCK_BYTES;

	if (buffers > memory / 4 * 3 &&
		!change(fit, "shared_buffers", ha_path("%" PRIu64 "MB", memory / 4 >> 20).text,
				ha_path("the leader's %s do not fit into %s of memory", ha_moment_size(buffers).text,
						ha_moment_size(memory).text)))
		return false;
	return read_number("/proc/sys/vm/nr_hugepages") != 0 || strcmp(setting(fit, "huge_pages").text, "on") != 0 ||
		change(fit, "huge_pages", "try", ha_path("this machine has no huge pages"));
}

/* ---- Addresses and files ---- */

static bool
fit_addresses(const Fit *fit)
{
	HaPath list = setting(fit, "listen_addresses");
	HaPath kept = {""};
	HaPath foreign = {""};

	for (char *rest = list.text, *host; (host = strsep(&rest, ", \t\"")) != NULL;)
	{
		if (host[0] != '\0' && ha_address_is_foreign(host, 0))
			foreign = ha_path("%s", host);
		else if (host[0] != '\0')
			kept = ha_path("%s%s%s", kept.text, kept.text[0] != '\0' ? ", " : "", host);
	}
	return foreign.text[0] == '\0' ||
		change(fit, "listen_addresses", kept.text[0] != '\0' ? kept.text : "localhost",
			   ha_path("%s is not an address of this machine", foreign.text));
}

static bool
fit_certificate(const Fit *fit)
{
	HaPath missing;

	if (strcmp(setting(fit, "ssl").text, "on") != 0)
		return true;
	missing = setting(fit, "ssl_cert_file");
	if (is_accessible(fit, missing, R_OK))
		missing = setting(fit, "ssl_key_file");
	if (!is_accessible(fit, missing, R_OK))
	{
		fit->teller
			.tell(fit->teller.self,
				  ha_path("using a new self-signed certificate, because \"%s\" cannot be read", missing.text).text);
		if (!ha_certificate_make(fit->local->data, fit->fault) ||
			!ha_restored_set(fit->local, "ssl_cert_file", HA_CERTIFICATE_KEY, fit->fault) ||
			!ha_restored_set(fit->local, "ssl_key_file", HA_CERTIFICATE_KEY, fit->fault))
			return false;
	}

	/* Without its authority the server accepts no client certificate, so this admits nobody new. */
	missing = setting(fit, "ssl_ca_file");
	return missing.text[0] == '\0' || is_accessible(fit, missing, R_OK) ||
		(change(fit, "ssl_ca_file", "", ha_path("\"%s\" cannot be read", missing.text)) &&
		 ha_restored_set(fit->local, "ssl_crl_file", "", fit->fault));
}

static bool
fit_log_directory(const Fit *fit)
{
	HaPath directory = setting(fit, "log_directory");

	return directory.text[0] != '/' || ha_files_can_fill(directory.text) ||
		strcmp(setting(fit, "logging_collector").text, "on") != 0 ||
		change(fit, "log_directory", "log", ha_path("\"%s\" cannot be written", directory.text));
}

bool
ha_restored_fit(const HaLocal *local, HaTeller teller, HaFault *fault)
{
	const Fit fit = {local, teller, fault};

	return fit_memory(&fit) && fit_addresses(&fit) && fit_certificate(&fit) && fit_log_directory(&fit);
}

/* ---- Logging in ---- */

bool
ha_restored_choose_sockets(const HaLocal *local, HaTeller teller, HaFault *fault)
{
	const Fit fit = {local, teller, fault};
	HaSettingsWishes wishes = {.sql_port = (uint16_t) strtol(setting(&fit, "port").text, NULL, 10)};
	bool ok = wishes.sql_port == 0 || ha_sockets_choose(local, HA_SOCKETS_COPIED, &wishes, teller, fault);

	for (int i = 0; ok && i < wishes.setting_count; i++)
	{
		const char *equals = strchr(wishes.setting[i], '=');

		ok = ha_restored_set(local, ha_path("%.*s", (int) (equals - wishes.setting[i]), wishes.setting[i]).text,
							 equals + 1, fault);
	}
	return ok;
}

static bool
prepend(const HaLocal *local, const char *name, HaPath line, HaFault *fault)
{
	HaPath path = ha_path("%s/%s", local->config, name);
	char *before = ha_settings_read(local->config, name);
	char *text = NULL;
	bool ok = (before != NULL || errno == ENOENT || ha_file_fault(fault, HA_FILE_READ, path.text)) &&
		(asprintf(&text, "%s\n%s", line.text, before != NULL ? before : "") > 0 ||
		 ha_fault(fault, NULL, "out of memory")) &&
		ha_files_edit(path.text, text, strlen(text), fault);

	free(text);
	free(before);
	return ok;
}

bool
ha_restored_admit(const HaLocal *local, const char *superuser, HaTeller teller, HaFault *fault)
{
	const struct passwd *self = getpwuid(geteuid());

	if (self == NULL || strcmp(self->pw_name, superuser) == 0 || strpbrk(superuser, "\"\\") != NULL)
		return true;
	teller.tell(teller.self,
				ha_path("account %s can log in through the socket as role %s: psql -U %s", self->pw_name, superuser,
						superuser)
					.text);
	return prepend(local, "pg_ident.conf", ha_path(HA_BRING_RESTORE_MAP " \"%s\" \"%s\"", self->pw_name, superuser),
				   fault) &&
		prepend(local, "pg_hba.conf", ha_path("local all \"%s\" peer map=" HA_BRING_RESTORE_MAP, superuser), fault);
}
