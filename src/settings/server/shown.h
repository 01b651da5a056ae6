/*
 * shown.h: shows this server's configuration files to the other members, wherever they lie and whatever they include.
 *
 * The replication role may read the data directory only, and on Debian the files are not there. So three read-only
 * settings hold what PostgreSQL's own readers make of them, without comments, one rule or setting a line:
 * pg_haops.shown_settings (without ALTER SYSTEM, and without what the ha worker writes), pg_haops.shown_hba and
 * pg_haops.shown_ident. Each begins with the line "ok", or is "error" when the files have one. They can hold passwords:
 * to every role but that of the members they are empty.
 *
 * pg_haops.shown_all has the cluster's settings, ALTER SYSTEM and the command line too, in the server's order;
 * pg_haops.shown_later says where the lines stand that count more than the cluster's settings.
 * pg_haops.shown_issuer is the authority of the certificate for clients, if it has one.
 * pg_haops.shown_places names those of the three files that lie in the data directory, and then has the word "private"
 * if what may be a password stands in a file that other accounts can't read, and "includes" if settings stand
 * outside of the data directory; "trusts" if a local rule does, and other accounts can't reach the socket.
 * "unsaved" says that pg_haops.shown_settings leaves out a file, which is to stay on this machine.
 * pg_haops.shown_start has the files tried afresh (configuration.h), and then a start: "error: CAUSE" if that fails.
 */
#ifndef HA_SETTINGS_SERVER_SHOWN_H
#define HA_SETTINGS_SERVER_SHOWN_H

#include "runtime/server/compat.h"

#include "utils/guc.h"

/* These functions give the values of those settings (extension/server/request_table.h). */
extern const char *ha_shown_settings(void);
extern const char *ha_shown_hba(void);
extern const char *ha_shown_ident(void);
extern const char *ha_shown_hba_text(void); /* These two have the bytes of the file, with its comments. */
extern const char *ha_shown_ident_text(void);
extern const char *ha_shown_all(void);
extern const char *ha_shown_later(void);
extern const char *ha_shown_issuer(void);
extern const char *ha_shown_places(void);
extern const char *ha_shown_start(void);

/* This function gives the rules of any such file in the same form. */
extern const char *ha_shown_rules(const char *path);

/* This function gives the settings of ALTER SYSTEM in the same form. No setting shows them. */
extern const char *ha_shown_altered(void);

/* This function parses the files, which takes a millisecond, for the next two. It returns NULL if they have errors. */
extern const ConfigVariable *ha_shown_read_files(void);

/* This function tells whether the line stands in the file of pg_haops that has this name. */
extern bool ha_shown_is_in(const ConfigVariable *line, const char *name);

/* This function tells whether a worker has written the line for this machine alone. */
extern bool ha_shown_is_generated(const ConfigVariable *line);

/* This function tells whether the line stands in a file that is neither saved nor copied to a joining member. */
extern bool ha_shown_is_unsaved(const ConfigVariable *line);

/* This function returns such a file that lies in the data directory, and so in every base backup; NULL = none. */
extern const char *ha_shown_exposed_file(void);

/* What the files say of a setting, which a promotion reloads; else its present value. */
extern const char *ha_shown_after_reload(const ConfigVariable *files, const char *name);
extern bool ha_shown_will_be_on(const ConfigVariable *files, const char *name);

/* The user's restore_command, which server.conf hides most of the time; "" = none. */
extern const char *ha_shown_restore_command(void);

/* The file of a member's ha worker that the configuration includes; NULL = none. */
extern const char *ha_shown_member_file(void);

#endif
