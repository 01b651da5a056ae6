/*
 * secret.h: tells which settings and login rules must stay out of the WAL and of backups.
 *
 * A shell command can hide a password in any word, so it counts as a secret unless it consists of paths and of programs
 * that are known to copy WAL. In the same way, a setting of an application or an extension is one unless its value
 * consists of plain words, numbers and paths, and its name does not announce a secret.
 * ha_conf_may_be_secret() is wider, because hiding a value from a listing costs nothing.
 */
#ifndef HA_PGTOOLS_PURE_SECRET_H
#define HA_PGTOOLS_PURE_SECRET_H

#include "pgtools/pure/conf.h"

extern bool ha_secret_is_in_setting(HaSpan line);

typedef struct HaRuleSecret
{
	HaSpan value;		/* This has its quotes, and points to NULL if there is no password. */
	const char *method; /* This is where the method of its rule begins, or NULL for a password in a comment. */
} HaRuleSecret;

/* Finds the first password in rules of pg_hba.conf. */
extern HaRuleSecret ha_secret_find_in_rules(HaSpan rules);

/* A saved rule has this in the place of its password, and the history in the place of an old value. */
#define HA_SECRET_NOT_KEPT "not_kept_by_pg_haops"

#endif
