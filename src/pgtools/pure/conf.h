/*
 * conf.h: the tokenizer of configuration files outside the server; what differs between two, and how to merge them.
 *
 * "Shown" texts are those of settings/server/shown.h, without their first line: each line ends with a line end, and a
 * setting is written as name = 'value'.
 */
#ifndef HA_PGTOOLS_PURE_CONF_H
#define HA_PGTOOLS_PURE_CONF_H

#include <stdbool.h>
#include <stddef.h>

/* These lines enclose the block of conffile.h. */
#define HA_CONF_MARK_BEGIN "# ---- pg_haops: written by its program; changes between these marks are lost ----"
#define HA_CONF_MARK_END "# ---- pg_haops: end ----"

/* A part of a text, not closed by a zero. */
typedef struct HaSpan
{
	const char *at;
	int length;
} HaSpan;

/* The next line of *text without its end, false when there is none. */
extern bool ha_conf_next(const char **text, HaSpan *line);

/* The name that a line of postgresql.conf begins with; empty for a comment. */
extern HaSpan ha_conf_name(HaSpan line);

/* Its value: without the quotes, or up to the comment. Escapes stay as they are. */
extern HaSpan ha_conf_value(HaSpan line);

/* Does the line give the same name the same value as `setting` does, however it is spaced and quoted? */
extern bool ha_conf_equals(HaSpan line, const char *setting);

/* Is that the name, in whatever case? */
extern bool ha_conf_is(HaSpan name, const char *word);
extern bool ha_conf_is_one_of(HaSpan name, const char *const *names);
extern bool ha_conf_is_include(HaSpan name);

/* The line that counts for a name: the last one. Empty when there is none. */
extern HaSpan ha_conf_find(const char *text, HaSpan name);

/* Does the line set what belongs to one machine, or what the cluster rules? Such a line is never brought along. */
extern bool ha_conf_is_own(HaSpan line);

/* Might a setting or rule hold a password, by its words? Of others' extensions each may. */
extern bool ha_conf_may_be_secret(HaSpan line);

/* Each change; `line` is the leader's, or the name alone where the leader does not set it. */
typedef void (*HaConfChange)(void *self, HaSpan line, bool set);

/*
 * Writes postgresql.conf `file` anew, so that it sets what `shown` does. Lines stay in their places, with the comments
 * around them. What the text of its `included` files says already is not added: it would override them from then on.
 * `merged` needs ha_conf_merged_size().
 */
extern size_t ha_conf_merged_size(const char *file, const char *shown);
extern void
ha_conf_merge(const char *file, const char *included, const char *shown, char *merged, HaConfChange change, void *self);

/* Each setting in which two shown texts differ, with the line of each; one of them may be empty. Returns how many. */
typedef void (*HaConfDifference)(void *self, HaSpan first, HaSpan second);
extern int ha_conf_compare_settings(const char *first, const char *second, HaConfDifference tell, void *self);

/* The same for rules: each that only one has. If none, the first two that stand in another order, for order counts. */
extern int ha_conf_compare_rules(const char *first, const char *second, HaConfDifference tell, void *self);

/*
 * From where the text of a pg_hba.conf lets `role` in by its password: the address fields, each once, with commas
 * between them; empty when it has no such rule. Rules behind the role's reject do not count. False when they do not
 * fit.
 */
extern bool ha_conf_networks(const char *rules, const char *role, char *networks, size_t size);

/* Is `host` among the addresses of that value of listen_addresses? */
extern bool ha_conf_listens_on(const char *list, const char *host);

#endif
