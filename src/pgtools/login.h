/*
 * login.h: the role with which members replicate from each other and rewind.
 *
 * There are two of them, used in turns: a key belongs to one, and the key that follows it to the other. So both can log
 * in while the cluster changes its key (member/keyring.h), and nobody is locked out, whoever leads meanwhile.
 *
 * The password is derived from the cluster's key, so only the key has to be distributed. The server reads it from a
 * passfile of mode 0600 in the state directory; programs that pg_haops runs get it in their environment. It never
 * appears in a setting, a conninfo or the arguments of a program.
 */
#ifndef HA_PGTOOLS_LOGIN_H
#define HA_PGTOOLS_LOGIN_H

#include "consensus/pure/config.h"
#include "common/fault.h"
#include "peer/key.h"
#include "peer/pure/receiver.h"

#define HA_LOGIN_ROLE "haops_replicator"
#define HA_LOGIN_ROLE_2 "haops_replicator_2"
#define HA_LOGIN_BACKUP "haops_backup"	 /* the backup server's role, slot and application_name */
#define HA_LOGIN_FORMATS "haops.formats" /* a setting of its sessions: NAME=VALUE; of the server's zone and styles */
#define HA_LOGIN_DATABASE "postgres"	 /* where pg_rewind connects to, and where its functions are granted */

/*
 * Would that server admit the logins of the leader's pg_haops.shown_logins? Empty, or why not
 * (settings/server/logins.h).
 */
#define HA_LOGIN_GIVEN "haops_trial.logins"
#define HA_LOGIN_TRY_SQL "SET " HA_LOGIN_GIVEN " = $1; SHOW pg_haops.shown_refusal"
#define HA_LOGIN_PASSFILE "passfile"
#define HA_LOGIN_AUTHORITY "authority.crt"
#define HA_LOGIN_SERVER_NAME_SIZE 64
#define HA_LOGIN_PASSWORD_SIZE 65
#define HA_LOGIN_CONNINFO_SIZE 1024

/*
 * Every connection as this role is encrypted, and nothing is said before the server has shown that it is the member
 * that was called (certificate.h). Then both ends prove that they know the password, for this connection only. Without
 * the last words libpq would read files in ~/.postgresql, which are meant for others.
 */
#define HA_LOGIN_PROTECTION \
	"gssencmode=disable sslmode=verify-full sslsni=1 channel_binding=require sslcert=/dev/null/none " \
	"sslcrl=/dev/null/none sslcrldir=''"

/*
 * A cluster that was created with --no-tls has a mark in its key. Every member and command has the key before its first
 * connection, so nothing is negotiated, and no setting or answer from the network can turn TLS off for another cluster.
 */
extern bool ha_login_uses_tls(const HaKey *key);
extern void ha_login_mark_no_tls(HaKey *key);

/* libpq's options for either kind of cluster. */
extern const char *ha_login_protection(bool tls);

/*
 * libpq's `host`, which is never resolved: it tells the server which certificate to show (cluster/server/identity.h).
 */
extern void ha_login_server_name(const char *member, const char *role, char name[HA_LOGIN_SERVER_NAME_SIZE]);

/* The role of this key, and whether a role is one of the two. */
extern const char *ha_login_role(const HaKey *key);
extern bool ha_login_is_role(const char *name);

/* 64 hex digits: HMAC-SHA-256 of the key over the role's name. False when the machine is broken. */
extern bool ha_login_password(const HaKey *key, char password[HA_LOGIN_PASSWORD_SIZE]);

/* ---- The backup server, which must not have the cluster's key ---- */

/* As ha_login_password(), over the name of its role. Nothing else can be derived from it. */
extern bool ha_login_backup_password(const HaKey *key, char password[HA_LOGIN_PASSWORD_SIZE]);

/*
 * Its key file: a line of a passfile, then the authority's certificate. libpq reads it as both, and passes over what
 * belongs to the other. Without TLS, a comment says so in place of the certificate. To be wiped.
 */
#define HA_LOGIN_BACKUP_KEY_SIZE 1200
extern bool ha_login_backup_key(const HaKey *key, char text[HA_LOGIN_BACKUP_KEY_SIZE]);

/* How it connects to a member. It does not know members' names: all show a certificate for the role's name. */
extern bool ha_login_backup_conninfo(const char *key_file, const char *host, uint16_t port, const char *database,
									 char conninfo[HA_LOGIN_CONNINFO_SIZE]);

/* ---- Members ---- */

/* Write the files of the WAL receiver into the state directory. `also`: another key that can be used; NULL = none. */
extern bool ha_login_write_authority(const char *state_directory, const HaKey *key, const HaKey *also, HaFault *fault);
extern bool ha_login_write_passfile(const char *state_directory, const HaKey *key, const HaKey *also, HaFault *fault);

/*
 * What a program of PostgreSQL's needs to connect to a member: address, role, database, short time-outs. `who` becomes
 * the application_name. The password goes into its environment: ha_login_environment(). False when it does not fit.
 * It works for as long as this process lives, which keeps the authority's certificate for it.
 */
extern bool
ha_login_conninfo(const HaKey *key, const HaMember *member, const char *who, char conninfo[HA_LOGIN_CONNINFO_SIZE]);

/* Another database than HA_LOGIN_DATABASE. False when it does not fit. */
extern bool ha_login_set_database(const char *database, char conninfo[HA_LOGIN_CONNINFO_SIZE]);

/* Adds who it is that asks for WAL; needed by every connection that replicates. False when it does not fit. */
extern bool ha_login_add_receiver(const HaReceiver *receiver, char conninfo[HA_LOGIN_CONNINFO_SIZE]);

/*
 * Sets the hint of a failed connection to a member as this role, by what the program or the server said. Servers
 * that speak another language than English get the hint that names all causes.
 */
extern void ha_login_hint(HaFault *fault, uint16_t port);

/* "PGPASSWORD=..."; to be wiped. */
#define HA_LOGIN_ENVIRONMENT_SIZE (HA_LOGIN_PASSWORD_SIZE + 16)
extern bool ha_login_environment(const HaKey *key, char variable[HA_LOGIN_ENVIRONMENT_SIZE]);

/*
 * SQL that makes the role, or brings an existing one in line, with what replication and pg_rewind need; statements end
 * with an empty line (postgres --single -j). `verifier`: what PostgreSQL keeps of a password. To be wiped.
 */
extern bool ha_login_sql(const char *role, const char *verifier, char *sql, size_t size);

/*
 * This SQL sets only the password, or with an empty verifier removes it. It writes the catalog, because a site's policy
 * is for the passwords that people choose: it would refuse a verifier, or let a password of 256 random bits expire.
 */
[[nodiscard]] extern bool ha_login_password_sql(const char *role, const char *verifier, char *sql, size_t size);

#endif
