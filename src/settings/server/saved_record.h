/*
 * saved_record.h: the leader saves its configuration in the WAL, and every member keeps it for its backups
 * (pgtools/pure/saved_config.h).
 */
#ifndef HA_SETTINGS_SERVER_SAVED_RECORD_H
#define HA_SETTINGS_SERVER_SAVED_RECORD_H

#include "runtime/server/wal_format.h"

/* The maintenance worker calls this in every turn; `reloaded` says that it has just read the files. */
extern void ha_saved_record_look(bool reloaded);

extern const HaWalSubject ha_saved_wal_subject;

/* The monitor, which can read pg_database, passes the databases' locales, each with a comma after it. */
extern void ha_saved_record_note_locales(const char *list);

#endif
