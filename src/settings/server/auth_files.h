/*
 * auth_files.h: keeps this node's pg_hba.conf and pg_ident.conf in line with the cluster's rules
 * (pgtools/pure/auth_rules.h).
 *
 * A file is replaced only if PostgreSQL's own parser accepts the new text, because a server does not start with an
 * invalid pg_hba.conf. A file that somebody else has replaced is left alone until an operator sets the rules again.
 */
#ifndef HA_SETTINGS_SERVER_AUTH_FILES_H
#define HA_SETTINGS_SERVER_AUTH_FILES_H

#include "runtime/server/compat.h"

/* The maintenance worker calls this in every turn. A new ledger comes with a reload. */
extern void ha_auth_files_look(bool reloaded);

/*
 * This order tries the rules of a ledger, and raises an error if they are invalid here or would lock out members.
 * It leaves its findings in the session's settings HA_LEDGER_RULES_DIFFER and HA_LEDGER_LOCKED_OUT.
 */
extern void ha_auth_files_try(const char *ledger);

#endif
