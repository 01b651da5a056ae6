/*
 * own_wishes.h: checks the settings of pg_haops that a command was given with --set.
 *
 * PostgreSQL takes any name with a dot until the library is loaded, and then only warns. So an empty server, in
 * single-user mode, loads the library with these settings.
 */
#ifndef HA_SETTINGS_OWN_WISHES_H
#define HA_SETTINGS_OWN_WISHES_H

#include "settings/settings.h"

/* With this setting, the library only defines its own, and ends the server. */
#define HA_OWN_WISHES_MARK "haops.only_try_settings"

/* This does nothing without such a setting. `programs` is the directory of postgres. */
[[nodiscard]] extern bool ha_own_wishes_try(const char *programs, const HaSettingsWishes *wishes, HaFault *fault);

#endif
