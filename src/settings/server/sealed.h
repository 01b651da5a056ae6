/*
 * sealed.h: keeps the secrets among the cluster's settings (pgtools/pure/ledger.h) out of the WAL and of backups.
 *
 * In the WAL and in the data directory, each line with a secret is a comment that only the cluster's key opens. Every
 * member writes the opened text into a file of the same name in its state directory, which no backup contains, and
 * which server.conf includes. A recovered cluster has another key, so it lacks these lines.
 *
 * The history keeps no secret value of a setting that is no longer in force.
 */
#ifndef HA_SETTINGS_SERVER_SEALED_H
#define HA_SETTINGS_SERVER_SEALED_H

/* The results are in the current memory context. Both functions return a text without secrets as it is. */
extern const char *ha_sealed_close(const char *ledger);

/* *is_whole becomes false if a line is left out, because it was sealed with another key. */
extern const char *ha_sealed_open(const char *ledger, bool *is_whole);

#endif
