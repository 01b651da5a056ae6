/*
 * secret.h: tells which settings and login rules must stay out of the WAL and of backups.
 *
 * A shell command can hide a password in any word, so it counts as a secret unless it consists of paths and of programs
 * that are known to copy WAL. Another setting is one by its name, or by the form of its value.
 * ha_conf_may_be_secret() is wider, because hiding a value from a listing costs nothing.
 */
#ifndef HA_PGTOOLS_PURE_SECRET_H
#define HA_PGTOOLS_PURE_SECRET_H

#include "pgtools/pure/conf.h"

extern bool ha_secret_is_in_setting(HaSpan line);

/* Returns the first password in rules of pg_hba.conf, with its quotes. The span points to NULL if there is none. */
extern HaSpan ha_secret_find_in_rules(HaSpan rules);

/* A saved rule has this in the place of its password, and the history in the place of an old value. */
#define HA_SECRET_NOT_KEPT "not_kept_by_pg_haops"

#endif
