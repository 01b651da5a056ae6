/*
 * service_text.h: finds paths in a server's configuration, and the program in a command of a systemd unit. Pure.
 */
#ifndef HA_PGTOOLS_PURE_SERVICE_TEXT_H
#define HA_PGTOOLS_PURE_SERVICE_TEXT_H

#include "pgtools/pure/conf.h"

/* Our units put these shells before a command. The first skips a stop after a clean exit; the second opens a log. */
#define HA_SERVICE_STOP_GUARD "/bin/sh -c '[ \"$$MAINPID/$$EXIT_CODE/$$EXIT_STATUS\" = /exited/0 ] || exec \"$$@\"' - "
#define HA_SERVICE_LOG_SHELL "\"/bin/sh\" \"-c\" \"umask 077; exec \\\"$$0\\\" -D \\\"$$1\\\" >>\\\"$$2\\\" 2>&1\" "

/*
 * This function returns the first place where `text` names `path` or something below it, or NULL. The search begins
 * at `from`, unless that is NULL. A longer name, such as /backup/PATH or PATH2, does not count.
 */
extern const char *ha_service_text_find_path(const char *text, const char *from, const char *path);

/*
 * This function returns the word, with its quotes, that names the program in the value of an Exec setting. It looks
 * behind systemd's prefixes and our own shells. The span is empty if there is no such word, or a quote is not closed.
 */
extern HaSpan ha_service_text_program(const char *command);

#endif
