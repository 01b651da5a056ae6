/*
 * legacy_files.c: see legacy_files.h.
 */
#include "upgrade/legacy_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "member/keyring.h"
#include "settings/settings.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "common/format.h"
#include "pgtools/login.h"
#include "common/path.h"
#include "pgtools/pure/ledger.h"

/* pg_hba.conf is renewed last, so it tells whether all is done. */
bool
ha_legacy_files_are_old(const char *config_directory)
{
	char *text = ha_settings_read(config_directory, "pg_hba.conf");
	char *block = text != NULL ? ha_conffile_block(text) : NULL;
	bool old = block != NULL && strstr(block, HA_LOGIN_ROLE) != NULL && strstr(text, HA_LOGIN_ROLE_2) == NULL;

	free(block);
	free(text);
	return old;
}

/* The block stays where it is, because later lines may override it. The include of server.conf stays its last line. */
static bool
extend_block(const char *path, const char *text, const char *lines, HaFault *fault)
{
	char *block = ha_conffile_block(text);
	const char *at = block != NULL && block[0] != '\0' ? strstr(strstr(text, block), "include_if_exists") : NULL;
	int before = (int) (at != NULL ? (size_t) (at - text) : strlen(text));
	char *extended = NULL;
	bool ok = (asprintf(&extended, "%.*s%s%s%s", before, text, at != NULL ? "" : "\n", lines, text + before) >= 0 ||
			   ha_fault(fault, NULL, "out of memory")) &&
		ha_files_edit(path, extended, strlen(extended), fault);

	free(extended);
	free(block);
	return ok;
}

static bool
renew_settings(const HaLocal *local, HaFault *fault)
{
	HaPath path = ha_path("%s/postgresql.conf", local->config);
	char lines[HA_SETTINGS_BLOCK_SIZE] = "";
	char ssl[HA_PGDATA_VALUE_SIZE];
	char *text = ha_settings_read(local->config, "postgresql.conf");
	bool ok = text != NULL || ha_file_fault(fault, HA_FILE_READ, path.text);

	if (text != NULL && !ha_conffile_includes(path.text, HA_LEDGER_FILE))
		ok = ha_settings_lines_since_first_release(local, lines, fault) && extend_block(path.text, text, lines, fault);
	free(text);
	return ok && ha_pgdata_setting(local->programs, local->config, "ssl", ssl, fault) &&
		(strcmp(ssl, "on") == 0 ||
		 ha_fault(fault, "remove ssl = off from the end of postgresql.conf and from postgresql.auto.conf",
				  "members replicate over TLS, but ssl is turned off"));
}

static bool
renew_credentials(const HaLocal *local, HaFault *fault)
{
	HaKeyring ring;
	HaKeyError error = ha_keyring_read(local->key_file, &ring);
	bool ok;

	if (error != HA_KEY_OK)
		return ha_fault(fault, ha_key_hint(error), "could not use key file \"%s\": %s", local->key_file,
						ha_key_text(error));
	ok = ha_login_write_authority(local->state, &ring.key, ring.two ? &ring.also : NULL, fault) &&
		ha_login_write_passfile(local->state, &ring.key, ring.two ? &ring.also : NULL, fault);
	ha_keyring_wipe(&ring);
	return ok;
}

bool
ha_legacy_files_renew(const HaLocal *local, HaFault *fault)
{
	return ha_settings_check_dormant_rules(local, fault) && renew_settings(local, fault) &&
		renew_credentials(local, fault) && ha_format_mark_member(local->state, fault) &&
		ha_settings_hba(local, &(HaSettingsWishes){0}, fault);
}
