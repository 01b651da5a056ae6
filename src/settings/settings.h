/*
 * settings.h: writes a member's lines into postgresql.conf and pg_hba.conf while the server is stopped.
 *
 * Each file gets one block: postgresql.conf at its end, pg_hba.conf at its beginning, where the lines take precedence
 * (pgtools/conffile.h).
 */
#ifndef HA_SETTINGS_SETTINGS_H
#define HA_SETTINGS_SETTINGS_H

#include "member/local.h"
#include "pgtools/pure/conf.h"

/* A member needs at least this wal_keep_size. */
#define HA_SETTINGS_KEEP_MB_MIN 256

/* In the block, this value of max_slot_wal_keep_size is from an earlier release, and is not the user's. */
#define HA_SETTINGS_FIXED_SLOT_KEEP "16GB"

/* This begins the comment in HA_LOCAL_PRIVATE that keeps a standby's own primary_conninfo for uninstall. */
#define HA_SETTINGS_UPSTREAM "# before it joined: "

#define HA_SETTINGS_BLOCK_SIZE 8192
#define HA_SETTINGS_GIVEN_MAX 32

typedef struct HaSettingsWishes
{
	const char *cluster;		 /* its name: becomes cluster_name; NULL = leave it */
	char sql_host[HA_HOST_SIZE]; /* where to listen: "*" for a name, or behind NAT */
	uint16_t sql_port;
	const char *network; /* from where members connect: pg_hba's address fields, with commas */
	const char *web;	 /* pg_haops.web_address; "" = none, whatever a copied block says; NULL = leave it */
	bool statements;	 /* preload pg_stat_statements, unless the libraries are set otherwise */
	bool no_tls;		 /* as the key says: ha_login_uses_tls() */
	int setting_count;
	const char *setting[HA_SETTINGS_GIVEN_MAX]; /* "name=value", checked */
	long leaders_workers;	 /* A joining member gets this max_worker_processes at least. It is 0 for create. */
	bool moves_command_line; /* ha_settings_gather() puts the settings of the server's command line into its file. */
} HaSettingsWishes;

/* The text of a configuration file, which the caller frees; NULL when it can't be read. */
extern char *ha_settings_read(const char *directory, const char *name);

/* Settings that would keep a member from ever leading. Nothing is changed. */
extern bool ha_settings_check(const HaLocal *local, bool may_lead, HaFault *fault);

/* This function makes one of those checks, for a caller that reports all that fail. */
#define HA_SETTINGS_CHECKS 7
extern bool ha_settings_check_one(const HaLocal *local, bool may_lead, int number, HaFault *fault);

/* These functions find the lines of postgresql.auto.conf that set what the cluster must rule. */
extern bool ha_settings_overrides_cluster(HaSpan line);
extern bool ha_settings_check_auto_conf(const HaLocal *local, HaFault *fault);

/*
 * This function moves those lines to the end of postgresql.conf, where they keep their effect, and removes a standby's
 * source of WAL. With `command_line` it also moves the settings of the server's last start. The server may run.
 */
extern bool ha_settings_gather(const HaLocal *local, bool command_line, bool dry_run, HaTeller teller, HaFault *fault);

/* One of those checks: pg_rewind reads every file of its source but those below a pgsql_tmp, and fails at a socket. */
extern bool ha_settings_check_sockets(const HaLocal *local, HaFault *fault);

/* Settings that the program or the ha worker writes; postgresql.auto.conf would take precedence over them. NULL ends.
 */
extern const char *const ha_settings_ruled[];

/*
 * Takes those out of a postgresql.auto.conf that came with a copy of another member's directory. What is the same on
 * all machines moves to postgresql.conf; the others are named.
 */
extern bool ha_settings_drop_copied(const HaLocal *local, HaTeller teller, HaFault *fault);

/* For a copy that has the leader's postgresql.conf: takes out the paths of the leader's own files. */
extern bool ha_settings_drop_paths(const HaLocal *local, HaFault *fault);

/*
 * The settings on the command line of the last start, as lines of a configuration file; without those that say where
 * the files are. PostgreSQL notes its arguments in postmaster.opts, each in double quotes.
 */
extern void ha_settings_of_last_start(const HaLocal *local, char *lines, size_t size);

/* Names them. */
extern void ha_settings_tell_last_start(const HaLocal *local, HaTeller teller);

/*
 * False when that start had other files for its configuration or its logins than count now: initdb's may trust
 * everybody. If the program `starts` the server, also when it would not open the same doors.
 */
extern bool
ha_settings_check_last_start(const HaLocal *local, const HaSettingsWishes *wishes, bool starts, HaFault *fault);

/* Was it given by --set? */
extern bool ha_settings_is_wished(const HaSettingsWishes *wishes, const char *name);

/* Would PostgreSQL take each of them, and TLS unless no_tls? Needs no data directory. `programs` may be NULL. */
extern bool ha_settings_try_wishes(const char *programs, const HaSettingsWishes *wishes, HaFault *fault);

/* Does the configuration let ssl be turned on for the members? */
extern bool ha_settings_check_tls(const HaLocal *local, HaFault *fault);

/* While ssl is off, hostssl admits nobody and hostnossl concerns everybody. False when there is such a line. */
extern bool ha_settings_check_dormant_rules(const HaLocal *local, HaFault *fault);

/* Would the stopped server start with its files? The fault begins with `what`. */
extern bool ha_settings_try_start(const HaLocal *local, const char *what, const char *hint, HaFault *fault);

/* Does the stopped server load this library? */
extern bool ha_settings_can_preload(const HaLocal *local, const char *library);

/* Names each of the wishes that a setting of the cluster or ALTER SYSTEM overrides, or that all can read. */
extern void ha_settings_tell_overridden(const HaLocal *local, const HaSettingsWishes *wishes, HaTeller teller);

/* The block in postgresql.conf. `control`: does it need wal_log_hints? */
extern bool
ha_settings_write(const HaLocal *local, const HaControl *control, const HaSettingsWishes *wishes, HaFault *fault);

/* What a block of the first 1.0 release lacks (legacy_files.h). Creates the files that these lines name. */
extern bool
ha_settings_lines_since_first_release(const HaLocal *local, char lines[HA_SETTINGS_BLOCK_SIZE], HaFault *fault);

/* Names the values that ha_settings_write() is going to change on a server that is no member yet. */
extern void
ha_settings_foretell(const HaLocal *local, const HaControl *control, const HaSettingsWishes *wishes, HaTeller teller);

/* Of a server that is there: says that it is to listen on its address; false when that wakes a line with trust. */
extern bool
ha_settings_check_address(const HaLocal *local, const HaSettingsWishes *wishes, HaTeller teller, HaFault *fault);

/*
 * Of a copy: takes out of listen_addresses what this server could not listen on, and what would wake a line with trust
 * that the leader's value keeps asleep.
 */
extern bool ha_settings_drop_addresses(const HaLocal *local, const HaSettingsWishes *wishes, const char *of_leader,
									   HaTeller teller, HaFault *fault);

/*
 * settings_move.c: a stopped member has a new address, or its directory a new place. Only the lines that name the old
 * one change, where they stand.
 */
extern bool ha_settings_move_address(const HaLocal *local, const HaMember *old, const HaMember *self, HaTeller teller,
									 HaFault *fault);
extern bool ha_settings_move_directory(const HaLocal *local, HaFault *fault);

/* Of a path below the directory, from which PostgreSQL reads it: relative, so that a copy names its own file. */
extern const char *ha_settings_path(const char *directory, const char *path);

/* From where pg_hba.conf admits members, by the block or by lines like it; `network` may hold the answer. */
#define HA_SETTINGS_NETWORKS_SIZE 1024
extern const char *ha_settings_network(const HaLocal *local, char network[HA_SETTINGS_NETWORKS_SIZE]);

extern bool ha_settings_hba(const HaLocal *local, const HaSettingsWishes *wishes, HaFault *fault);

/*
 * settings_remove.c: takes both blocks out, and the library, so that the DBA's own files count again. What the DBA has
 * set through pg_haops stays, and so does what the server's WAL or pg_hba.conf needs. It says which lines these are.
 */
extern bool ha_settings_remove(const HaLocal *local, HaFault *fault);

/* True when "name=value" names a setting that may be given; else one sentence in the fault. */
extern bool ha_settings_valid(const char *setting, HaFault *fault);

/* Lines of pg_hba.conf that keep the roles of pg_haops from all later ones, also on a copy without the library. */
#define HA_SETTINGS_ROLES HA_LOGIN_ROLE "," HA_LOGIN_ROLE_2 "," HA_LOGIN_BACKUP
#define HA_SETTINGS_REJECTS \
	"host replication " HA_SETTINGS_ROLES " all reject\n" \
	"host all " HA_SETTINGS_ROLES " all reject\n" \
	"local all,replication " HA_SETTINGS_ROLES " reject\n"

#endif
