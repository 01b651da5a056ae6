/*
 * auth_rules.h: the rules of pg_hba.conf and pg_ident.conf that all nodes share. Pure.
 *
 * The ledger holds the text of each in one comment line, which PostgreSQL passes over:
 *
 *     #pg_hba.conf = 'host all all samenet scram-sha-256\n'
 *
 * The name alone says that the rules are no longer shared. In a node's file the shared rules stand between two marks,
 * and the lines outside the marks belong to that node.
 */
#ifndef HA_PGTOOLS_PURE_AUTH_RULES_H
#define HA_PGTOOLS_PURE_AUTH_RULES_H

#include "pgtools/pure/ledger.h"

/* A change stores the text three times in the ledger: as the value, and as the new and the old side of its history. */
#define HA_AUTH_RULES_SIZE 20000

typedef enum HaAuthFileKind
{
	HA_AUTH_HBA,
	HA_AUTH_IDENT,
	HA_AUTH_FILE_KINDS
} HaAuthFileKind;

extern const char *ha_auth_rules_name(HaAuthFileKind kind);

/* ---- In the ledger ---- */

/* This function returns the line of a ledger, or of changes, for that file. It is empty if there is none. */
extern HaSpan ha_auth_rules_find(HaAuthFileKind kind, const char *ledger);

/* This function returns HA_AUTH_FILE_KINDS for a line that is about neither file. */
extern HaAuthFileKind ha_auth_rules_kind(HaSpan line);

/* This function appends the line for `rules`, or returns false if they are too long. */
extern bool ha_auth_rules_add(HaAuthFileKind kind, const char *rules, char changes[HA_LEDGER_SIZE]);

/* This function returns false, and empty rules, if the line has no value. */
extern bool ha_auth_rules_decode(HaSpan line, char rules[HA_AUTH_RULES_SIZE]);

/* ---- In a node's file ---- */

/* Such a rule is never replaced and never shared, also where a template has written it without the members' marks. */
extern bool ha_auth_rules_names_member(HaSpan line);

extern bool ha_auth_rules_has_marks(const char *file);
extern size_t ha_auth_rules_merged_size(const char *file);

/*
 * This function writes the file with `rules` between the marks. When the marks are new, the node's earlier rules become
 * comments, and `rules` of NULL brings them back. It returns false if the marks are damaged.
 */
extern bool ha_auth_rules_merge(const char *file, const char *rules, char *merged);

/* This function takes the marks out, in place, so that the shared rules become the node's own. */
extern void ha_auth_rules_remove_marks(char *file);

/*
 * This function copies what a person has written: no marks, no rules of the members, no replaced rules, and no carriage
 * returns. `copy` needs two bytes more than the file is long.
 */
extern void ha_auth_rules_extract(const char *file, bool with_shared, char *copy);

/* This function returns the text without the long introduction that initdb writes, which would fill the history. */
extern const char *ha_auth_rules_skip_introduction(const char *text);

/* This is false for a comment and for a blank line. */
extern bool ha_auth_rules_is_rule(HaSpan line);

#endif
