/*
 * admission.c: see admission.h.
 */
#include "runtime/server/compat.h"

#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "common/pure/foreign_message.h"
#include "fence/server/shmem.h"
#include "member/keyring.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "libpq/auth.h"
#include "libpq/crypt.h"
#include "libpq/libpq-be.h"
#include "replication/server/shmem.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "fence/server/acknowledge.h"
#include "cluster/server/admission.h"
#include "replication/server/cascade.h"
#include "replication/server/consumers.h"
#include "fence/server/gate.h"
#include "runtime/server/guc.h"
#include "runtime/server/guc_monitor.h"
#include "fence/server/holders.h"
#include "rejoin/server/listing.h"
#include "runtime/server/hook.h"
#include "runtime/server/monitor_ask.h"
#include "settings/server/logins.h"
#include "fence/server/sessions.h"
#include "runtime/server/shmem.h"
#include "cluster/server/usability.h"
#include "replication/server/volumes.h"
#include "cluster/server/walsender_drain.h"
#include "runtime/server/workers.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"
#include "peer/pure/receiver.h"
#include "cluster/server/backup_keys.h"

static ClientAuthentication_hook_type prev_authentication = NULL;

/*
 * The term in which this server left recovery by an election of this cluster, its timeline registered or about to be;
 * 0 when it did not.
 */
static HaTerm
elected_term(void)
{
	static HaStatus status;

	if (RecoveryInProgress() || !ha_shmem_status(&status))
		return 0;
	return status.role == HA_ROLE_OPENING || status.role == HA_ROLE_LEADER || status.role == HA_ROLE_TRANSFERRING ?
		status.term :
		0;
}

static bool
is_without_vote(const HaConfig *config, const HaUuid *incarnation)
{
	for (uint32 i = 0; i < config->member_count; i++)
	{
		if (ha_uuid_equal(&config->member[i].incarnation, incarnation))
			return (config->member[i].flags & HA_MEMBER_NO_VOTE) != 0;
	}
	return false;
}

/* A standby serves only members of the term that it has joined itself (rejoin/clone/clone_source.h, cascade.h). */
static bool
standby_may_serve(const char *options)
{
	static HaStatus status;
	HaReceiver receiver;

	return RecoveryInProgress() && ha_receiver_parse(options, &receiver) && ha_shmem_status(&status) &&
		status.role == HA_ROLE_FOLLOWER && status.joined_term == receiver.joined_term &&
		(receiver.copies ? ha_holders_admit(&receiver.incarnation, true) != 0 :
						   is_without_vote(&status.config, &receiver.incarnation) && ha_cascade_admit(&receiver));
}

static void
refuse_unless_joined(const char *options)
{
	HaTerm term = elected_term();
	HaReceiver receiver;

	if (term == 0)
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("this server is not the leader, and cannot send WAL to members of the cluster"),
				 errhint("Query haops.cluster to find the leader.")));
	if (!ha_receiver_parse(options, &receiver))
		ereport(FATAL,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("role \"%s\" is reserved for members of the cluster, but this connection does not identify "
						"a member",
						HA_LOGIN_ROLE),
				 errhint("Create a separate role for backups and other WAL receivers. If a command such as "
						 "pg_haops doctor was testing the login, ignore this message.")));
	if (receiver.joined_term != term)
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("the connecting member has joined term %llu, but this server is the leader of term %llu",
						(unsigned long long) receiver.joined_term, (unsigned long long) term),
				 errdetail("The member cannot receive WAL until it has compared its WAL history with the leader's.")));
	if (!ha_holders_admit(&receiver.incarnation, receiver.copies))
		ereport(FATAL,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("the connecting server is not a member of the cluster, or was removed from "
						"it"),
				 errhint("Add it with \"pg_haops join\".")));
	if (!receiver.copies)
		ha_walsender_drain_install();
}

/* What is decoded here may be no part of the cluster's history, and the subscriber could never give it back (R39). */
static void
refuse_without_lease(void)
{
	HaGateView view;

	if (!RecoveryInProgress() && ha_gate_look(&view) != HA_GATE_OPEN)
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("this server does not hold the lease of the leader: cannot start logical decoding"),
				 errhint("Query haops.cluster to find the leader.")));
}

/* Backup tools can take all WAL senders of a standby. When it leads, and waits for its standbys, they must get in. */
static void
keep_senders_for_members(void)
{
	int members = ha_holders_count();
	int left = 0;

	for (int i = 0; i < max_wal_senders; i++)
		left += WalSndCtl->walsnds[i].pid == 0 ? 1 : 0;
	if (left < members)
		ereport(FATAL,
				(errcode(ERRCODE_TOO_MANY_CONNECTIONS),
				 errmsg("the last %d WAL senders are reserved for members of the cluster", members - 1),
				 errhint("Raise max_wal_senders (now %d) on all members, one after the other.", max_wal_senders)));
}

/*
 * A member needs a connection, or two, to be rewound. PostgreSQL keeps some for superusers only, and an application may
 * take all others, most of all after a failover.
 */
static void
keep_connections_for_members(const char *user)
{
	const int kept = ha_reserved_connections() + HA_SESSIONS_FOR_MEMBERS;

	if (MaxConnections > 4 * kept && !ha_has_free_procs(kept) && !superuser_arg(get_role_oid(user, true)))
		ereport(FATAL,
				(errcode(ERRCODE_TOO_MANY_CONNECTIONS),
				 errmsg("remaining connection slots are reserved for superusers and members of the cluster")));
}

/* A login can be drawn out into a change of the key, past the pg_hba.conf that was to keep it out, or over two changes.
 */
static void
refuse_old_login(const char *role)
{
	uint32 roles = pg_atomic_read_u32(&ha_replication_shmem->login_roles);
	TimestampTz since = (TimestampTz) pg_atomic_read_u64(&ha_replication_shmem->login_since);

	if (MyStartTimestamp < since && since <= GetCurrentTimestamp()) /* a clock that was set back locks nobody out */
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW), errmsg("a rotation of the cluster's key began during this login"),
				 errhint("Connect again.")));
	if (roles != 0 && (roles & (strcmp(role, HA_LOGIN_ROLE) == 0 ? 1 : 2)) == 0)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION),
				 errmsg("role \"%s\" belongs to a cluster key that is no longer valid", role)));
}

/* Whatever pg_hba.conf says: `local all all trust` is meant for applications, and these roles can read all data. */
static void
refuse_unproven(const Port *port)
{
	if (!ha_logins_proves_key(port->hba->auth_method))
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION),
				 errmsg("role \"%s\" requires password authentication", port->user_name),
				 errhint("Move the lines of pg_haops to the top of pg_hba.conf.")));
}

/*
 * The roles take turns, so the catalog of a standby that is behind, or recovers from a crash, can have the password of
 * two keys ago for a role that counts again. So can the leader's, if its login worker is held up.
 *
 * The cache still has the entry by which the client was authenticated, however long it took over that: no invalidation
 * is accepted before the next lock (ClientAuthentication(), 15 to 19; 328_attack_retired_password.pl).
 */
static void
refuse_retired_password(const char *role)
{
	const char *why = NULL;
	char *secret;
	char path[MAXPGPATH];
	char password[HA_LOGIN_PASSWORD_SIZE];
	HaKeyring ring;
	const HaKey *key = NULL;
	bool backup = strcmp(role, HA_LOGIN_BACKUP) == 0;
	bool present;

	secret = get_role_password(role, &why);
	ha_guc_key_path(path);
	if (ha_keyring_read(path, &ring) == HA_KEY_OK)
		key = backup ? &ring.key : ha_keyring_of_role(&ring, role);
	present = secret != NULL && key != NULL && (backup ? ha_login_backup_password : ha_login_password)(key, password) &&
		plain_crypt_verify(role, secret, password, &why) == STATUS_OK;
	ha_mac_wipe(password, sizeof(password));
	ha_keyring_wipe(&ring);
	if (!present)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION),
				 errmsg("the password of role \"%s\" does not match this member's cluster key", role)));
}

/*
 * A session can hide between its authentication and pg_stat_activity, where old ones are looked for: by
 * post_auth_delay, or behind a lock. It is shown there before its first transaction ends (InitPostgres(), 15 to 19;
 * 314_new_key.pl).
 *
 * A member only reads. A function that somebody leaves behind as its role, with a stolen key, would read the next key
 * for whoever may call it. This is called before the fence: the callback that was registered last comes first.
 */
static void
watch_member(XactEvent event, void *arg)
{
	if (event != XACT_EVENT_PRE_COMMIT && event != XACT_EVENT_PRE_PREPARE)
		return;
	if (IsInitProcessingMode())
		refuse_old_login(MyProcPort->user_name);
	if (TransactionIdIsValid(GetTopTransactionIdIfAny()))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("role \"%s\" is reserved for members of the cluster, and is not allowed to write",
						MyProcPort->user_name)));
}

/* As watch_member(). A prepared transaction would outlive its session, with its locks. */
static void
watch_backup_server(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_PRE_PREPARE)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("role \"%s\" is not allowed to prepare transactions", HA_LOGIN_BACKUP)));
	if (event == XACT_EVENT_PRE_COMMIT && TransactionIdIsValid(GetTopTransactionIdIfAny()) &&
		strcmp(MyProcPort->database_name, ha_guc_database) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("role \"%s\" is not allowed to write in this database", HA_LOGIN_BACKUP)));
	if (event == XACT_EVENT_PRE_COMMIT && IsInitProcessingMode() && MyStartTimestamp < ha_guc_key_changed())
		ereport(FATAL, (errcode(ERRCODE_CANNOT_CONNECT_NOW), errmsg("the cluster's key changed during this login")));
}

static object_access_hook_type prev_object_access = NULL;

/* It leaves nothing behind, such as a function with its rights or a setting of its role, that would outlive its key. */
static void
watch_objects(ObjectAccessType access, Oid class, Oid object, int column, void *arg)
{
	if (access == OAT_POST_CREATE || access == OAT_POST_ALTER)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("role \"%s\" is not allowed to create or alter objects", HA_LOGIN_BACKUP)));
	/* It needs no transaction, and consumers of slots would get it. */
	if (access == OAT_FUNCTION_EXECUTE && object < FirstNormalObjectId &&
		strcmp(get_func_name(object), "pg_logical_emit_message") == 0)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("role \"%s\" is not allowed to call pg_logical_emit_message()", HA_LOGIN_BACKUP)));
	if (prev_object_access != NULL)
		prev_object_access(access, class, object, column, arg);
}

/* For drills: the server's own values, before those of this session's database replace them. */
static void
keep_formats(void)
{
	static const char *const names[] = {"TimeZone", "DateStyle", "IntervalStyle", "default_text_search_config"};
	char *all = "";

	for (size_t i = 0; i < lengthof(names); i++)
		all = psprintf("%s%s=%s;", all, names[i], GetConfigOption(names[i], false, false));
	SetConfigOption(HA_LOGIN_FORMATS, all, PGC_USERSET, PGC_S_OVERRIDE);
}

/*
 * It sends whole segments as parameters, which no log must get. Under a standby's name its sender could confirm
 * commits; only a sender with a database can SET another.
 */
static void
admit_backup_server(void)
{
	refuse_retired_password(HA_LOGIN_BACKUP);
	if (am_db_walsender)
		ereport(FATAL,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("role \"%s\" is not allowed to open logical replication connections", HA_LOGIN_BACKUP)));
	if (am_walsender)
		SetConfigOption("application_name", HA_LOGIN_BACKUP, PGC_USERSET, PGC_S_OVERRIDE);
	keep_formats();
	RegisterXactCallback(watch_backup_server, NULL);
	HA_HOOK_INSTALL(object_access_hook, watch_objects, prev_object_access);
	SetConfigOption("local_preload_libraries", "", PGC_BACKEND, PGC_S_OVERRIDE);
	SetConfigOption("log_parameter_max_length", "0", PGC_SUSET, PGC_S_OVERRIDE);
	/* A sender that waits for its reader answers no barrier: DROP DATABASE, and its replay, would wait with it. */
	SetConfigOption("tcp_user_timeout", "15s", PGC_USERSET, PGC_S_OVERRIDE);
	if (GetConfigOption("event_triggers", true, false) != NULL)
		SetConfigOption("event_triggers", "off", PGC_SUSET, PGC_S_OVERRIDE);
}

static emit_log_hook_type prev_log = NULL;

/* A base backup leaves out a file that is a link, with a warning; recovery then makes it anew, empty (story 510). */
static void
watch_skipped(ErrorData *report)
{
	static const char *const data[] = {"\"./base", "\"./global", "\"./pg_xact", "\"./pg_multixact", "/PG_"};

	if (prev_log != NULL)
		prev_log(report);
	if (!ha_foreign_says(report->message_id, HA_FOREIGN_SPECIAL_FILE))
		return;
	for (size_t i = 0; i < lengthof(data); i++)
	{
		if (strstr(report->message, data[i]) != NULL)
			ereport(ERROR,
					(errmsg("the copy would be incomplete: %s", report->message),
					 errhint("Replace the symbolic link with the file or directory itself. To store data on "
							 "another disk, use a tablespace.")));
	}
}

static void
authenticated(Port *port, int status)
{
	HaReceiver receiver;

	if (status == STATUS_OK && (ha_login_is_role(port->user_name) || strcmp(port->user_name, HA_LOGIN_BACKUP) == 0))
		refuse_unproven(port);
	if (status == STATUS_OK && ha_login_is_role(port->user_name))
	{
		refuse_old_login(port->user_name);
		refuse_retired_password(port->user_name);
	}
	if (status == STATUS_OK && strcmp(port->user_name, HA_LOGIN_BACKUP) == 0)
		admit_backup_server();
	if (prev_authentication != NULL)
		prev_authentication(port, status);
	if (status == STATUS_ERROR)
		ha_backup_keys_show(port);
	if (status != STATUS_OK)
		return;
	ha_sessions_make_endable();
	ha_logins_note(port);
	/* Our own queries stay out of the statistics. */
	if ((ha_login_is_role(port->user_name) || strcmp(port->user_name, HA_LOGIN_BACKUP) == 0) &&
		GetConfigOption("pg_stat_statements.track", true, false) != NULL)
		SetConfigOption("pg_stat_statements.track", "none", PGC_SUSET, PGC_S_OVERRIDE);
	if (strcmp(port->user_name, HA_LOGIN_BACKUP) == 0 ||
		(ha_login_is_role(port->user_name) && port->application_name != NULL &&
		 strcmp(port->application_name, HA_MONITOR_APPLICATION) == 0))
		ha_workers_be_quiet();
	if (am_walsender && (ha_login_is_role(port->user_name) || strcmp(port->user_name, HA_LOGIN_BACKUP) == 0))
		HA_HOOK_INSTALL(emit_log_hook, watch_skipped, prev_log);
	if (am_db_walsender)
	{
		refuse_without_lease();
		ha_acknowledge_decode();
	}
	if (!ha_login_is_role(port->user_name))
	{
		if (am_walsender && !am_db_walsender)
			ha_consumers_begin_physical();
		if (am_walsender)
			keep_senders_for_members();
		else if (strcmp(port->user_name, HA_LOGIN_BACKUP) != 0)
			keep_connections_for_members(port->user_name);
		if (!am_walsender || am_db_walsender)
			ha_sessions_begin();
		else
			ha_sessions_begin_sender();
		return;
	}
	RegisterXactCallback(watch_member, NULL);
	/* The owner of the database may have set one that is not there. */
	SetConfigOption("local_preload_libraries", "", PGC_BACKEND, PGC_S_OVERRIDE);
	/* From 17 on. A login trigger that writes would wait for the very standby that logs in to be rewound. */
	if (GetConfigOption("event_triggers", true, false) != NULL)
		SetConfigOption("event_triggers", "off", PGC_SUSET, PGC_S_OVERRIDE);
	ha_workers_keep_encoding();
	if (am_walsender && !standby_may_serve(port->cmdline_options))
		refuse_unless_joined(port->cmdline_options);
	if (!ha_receiver_parse(port->cmdline_options, &receiver) || !receiver.copies)
		return;
	if (am_walsender)
		ha_sessions_begin_sender();
	ha_volumes_watch_copy();
	ha_holders_begin_copy(&receiver.incarnation);
	ha_listing_begin();
}

void
ha_admission_install(void)
{
	HA_HOOK_INSTALL(ClientAuthentication_hook, authenticated, prev_authentication);
	ha_usability_install();
}
