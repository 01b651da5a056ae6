/*
 * quarantine.h: lists what a copy of a member must not do, because it would reach into the cluster that it came from.
 *
 * Every kind of copy uses this table: a base backup when it starts, a restore, and the server of a drill or of a table
 * export. The values stand in postgresql.auto.conf, which counts more than the cluster's settings and included files.
 * Removing a line therefore turns its thing on again, and a member that joins a copy gets the same lines.
 */
#ifndef HA_SETTINGS_QUARANTINE_H
#define HA_SETTINGS_QUARANTINE_H

#include "common/path.h"
#include "settings/settings.h"

typedef struct HaQuarantineRule
{
	const char *setting;
	const char *value;	 /* This value turns the thing off. */
	const char *what;	 /* Messages call the thing so. */
	const char *library; /* The rule applies if this is preloaded, always for "", and for NULL if the value differs. */
	const char *unless_script; /* The rule is not needed by a version of the extension that has this script. */
	bool moves_clients;		   /* The thing would send the cluster's clients to the copy. */
	bool subscribes;		   /* The thing receives changes from a publisher. */
} HaQuarantineRule;

/* pglogical itself ignores this setting (2.4), so settings/server/copy.c enforces the rule. */
#define HA_QUARANTINE_PGLOGICAL "pglogical.extra_connection_options"
#define HA_QUARANTINE_PGLOGICAL_OFF "disabled_in_this_copy=on"

/* The list ends with a rule whose setting is NULL. */
extern const HaQuarantineRule ha_quarantine_rules[];

/* `share` is PostgreSQL's directory of shared files. */
extern bool
ha_quarantine_applies(const HaQuarantineRule *rule, const char *libraries, const char *share, const char *value);

/* Returns the value to assume for an empty setting. A file that was kept out of the backup may still bring one. */
extern const char *ha_quarantine_unset_value(const char *data);

/* Returns the rule as a line of a configuration file. */
extern HaPath ha_quarantine_line(const HaQuarantineRule *rule);

/* Tells whether the line that counts for the setting in `text`, which may be NULL, is that of its rule. */
extern bool ha_quarantine_holds(const char *text, const char *setting);

/* Returns the rules that hold in the data directory as "WHAT (SETTING), ...", or an empty text. */
extern HaPath ha_quarantine_describe(const char *data);

#define HA_QUARANTINE_ADVICE \
	"to turn one on, point it away from the original cluster, remove its line from postgresql.auto.conf, and restart"

/* Applies the rules to a stopped server. A former member gets only those that change a value. */
extern bool ha_quarantine_begin(const HaLocal *local, bool is_copy, HaFault *fault);

/*
 * A publisher does not send again what a lost cluster had received after the target of its recovery, so subscriptions
 * stay off. `has_native` says whether the server has any of PostgreSQL's own.
 */
[[nodiscard]] extern bool ha_quarantine_stop_subscribing(const HaLocal *local, bool has_native, HaFault *fault);
extern bool ha_quarantine_stops_subscribing(const char *data);

extern bool ha_quarantine_stops_archiving(const char *data);

/* Without pg_haops nothing enforces the rule on pglogical, so this takes that library out if the rule holds. */
extern bool ha_quarantine_unload(const HaLocal *local, bool *unloaded, HaFault *fault);

/* Lets the first member of a new cluster monitor, and use those settings of pg_haops that `create` was given. */
extern bool ha_quarantine_found(const HaLocal *local, const HaSettingsWishes *wishes, bool with_etcd, HaFault *fault);

/* Ends the rules for an adopted standby, except those that hold in `leaders`, which are all settings of its leader. */
extern bool ha_quarantine_follow(const HaLocal *local, const char *leaders, HaFault *fault);

/* Refuses a copy that an earlier release has made, and that would still move the clients of its origin. */
extern bool ha_quarantine_check(const HaLocal *local, const HaSettingsWishes *wishes, HaFault *fault);

#endif
