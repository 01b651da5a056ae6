/*
 * guc_sender.c: see guc_sender.h.
 */
#include "runtime/server/compat.h"

#include "notify/pure/card.h"
#include "notify/server/guc_sender.h"
#include "runtime/server/guc.h"
#include "utils/guc.h"

int ha_guc_language = HA_LANGUAGE_EN;
char *ha_guc_channel_directory = NULL;
int ha_guc_monitor_stream_timeout_s = 30;

static const struct config_enum_entry languages[] = {{"en", HA_LANGUAGE_EN, false},
													 {"zh", HA_LANGUAGE_ZH, false},
													 {NULL, 0, false}};

static bool
check_directory(char **value, void **extra, GucSource source)
{
	if (**value == '\0' || (is_absolute_path(*value) && !ha_guc_is_in_backups(*value)))
		return true;
	GUC_check_errdetail("The value must be empty, or an absolute path that base backups do not copy.");
	return false;
}

const char *
ha_guc_channel_path(void)
{
	static char path[MAXPGPATH];

	if (ha_guc_channel_directory != NULL && ha_guc_channel_directory[0] != '\0')
		return ha_guc_channel_directory;
	ha_guc_state_path("channels", path);
	return path;
}

void
ha_guc_sender_define(void)
{
	int flags = GUC_DISALLOW_IN_AUTO_FILE | GUC_SUPERUSER_ONLY;

	DefineCustomEnumVariable("pg_haops.language", "Language of notifications: en or zh.", NULL, &ha_guc_language,
							 HA_LANGUAGE_EN, languages, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_haops.channel_directory",
							   "Directory with a file <name>.conf for each notification channel.",
							   "The files must have mode 0600. The default is the directory \"channels\" in the "
							   "state directory.",
							   &ha_guc_channel_directory, "", PGC_SIGHUP, flags, check_directory, NULL, NULL);
	DefineCustomIntVariable("pg_haops.monitor_stream_timeout",
							"Time after which a disconnected standby or upstream is reported as lost.",
							"Applies to servers without a cluster.", &ha_guc_monitor_stream_timeout_s, 30, 2, 43200,
							PGC_SIGHUP, GUC_UNIT_S, NULL, NULL, NULL);
}
