/*
 * orders.c: see orders.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/orders.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "lib/stringinfo.h"
#include "pgtools/login.h"
#include "port.h"
#include "fence/server/gate.h"
#include "replication/server/shmem.h"
#include "runtime/server/guc.h"
#include "replication/server/promotion.h"
#include "replication/server/tail.h"
#include "storage/fd.h"
#include "utils/guc.h"
#include "utils/timestamp.h"
#include "peer/pure/receiver.h"
#include "member/local.h"
#include "pgtools/pure/ledger.h"
#include "common/files.h"

#define CONF_FILE "server.conf"
#define CONF_BYTES 4096 /* more than its lines can be */

/* These files lie beside it. See settings/server/sealed.h and settings/server/wal_limit.h. */
static const char *const includes[] = {HA_LEDGER_FILE, HA_LOCAL_WAL_LIMIT};

/* How soon a standby asks again for WAL; without an upstream each turn would only be a line in the log. */
#define RETRY_FOLLOWING "250ms"
#define RETRY_ALONE "5s"

int ha_orders_number = 0;

/* A value in a conninfo string: in quotes, with quotes and backslashes escaped. */
static void
append_value(StringInfo text, const char *key, const char *value)
{
	appendStringInfo(text, "%s%s='", text->len > 0 ? " " : "", key);
	for (const char *c = value; *c != '\0'; c++)
	{
		if (*c == '\'' || *c == '\\')
			appendStringInfoChar(text, '\\');
		appendStringInfoChar(text, *c);
	}
	appendStringInfoChar(text, '\'');
}

static const char *login_role = HA_LOGIN_ROLE;
static bool login_tls = true;

void
ha_orders_log_in(const HaKeyring *keys)
{
	static HaKey next; /* as it was the last time: a new key can take the place of another one */
	uint32 before = pg_atomic_read_u32(&ha_replication_shmem->login_roles);
	uint32 roles = keys->key.byte[0] & 1 ? 2 : 1;

	if (keys->two)
		roles |= keys->also.byte[0] & 1 ? 2 : 1;
	login_role = ha_login_role(&keys->key);
	login_tls = ha_login_uses_tls(&keys->key);
	if (before != 0 &&
		((roles & ~before) != 0 || (keys->two && !keys->begun && memcmp(&next, &keys->also, sizeof(next)) != 0)))
		pg_atomic_write_u64(&ha_replication_shmem->login_since, (uint64) GetCurrentTimestamp());
	if (keys->two && !keys->begun)
		next = keys->also;
	else
		ha_key_wipe(&next);
	pg_atomic_exchange_u32(&ha_replication_shmem->login_roles, roles);
}

/* PostgreSQL cuts primary_conninfo at 1023 bytes. The receiver runs in the data directory. */
static const char *
near(const char *path)
{
	return path_is_prefix_of_path(DataDir, path) ? path + strlen(DataDir) + 1 : path;
}

static void
make_upstream(HaOrders *orders, const HaNode *node, const HaMember *upstream)
{
	const HaMember *self = ha_config_member(&node->hard.config, node->hard.id);
	HaReceiver receiver = {node->hard.joined_term, node->hard.incarnation, false};
	StringInfoData text;
	char passfile[MAXPGPATH];
	char authority[MAXPGPATH];
	char name[HA_LOGIN_SERVER_NAME_SIZE];
	char option[HA_RECEIVER_SIZE];

	if (upstream == NULL || self == NULL || upstream->sql_host[0] == '\0')
		return;
	ha_guc_state_path("passfile", passfile);
	ha_guc_state_path(HA_LOGIN_AUTHORITY, authority);
	ha_login_server_name(upstream->name, login_role, name);
	initStringInfo(&text);
	append_value(&text, "hostaddr", ha_resolver_address(upstream->sql_host).text);
	appendStringInfo(&text, " port=%u user=%s", upstream->sql_port, login_role);
	append_value(&text, "application_name", self->name);
	append_value(&text, "host", name);
	append_value(&text, "passfile", near(passfile));
	append_value(&text, "sslrootcert", near(authority));
	appendStringInfo(&text, " connect_timeout=2 tcp_user_timeout=%u", node->times.election_timeout_ms);
	appendStringInfo(&text, " keepalives_idle=1 keepalives_interval=1 keepalives_count=3 %s",
					 ha_login_protection(login_tls));
	appendStringInfoString(&text, " password='' target_session_attrs=any"); /* whatever the environment says */
	if (ha_guc_replication_options[0] != '\0')
		appendStringInfo(&text, " %s", ha_guc_replication_options);
	orders->claim_at = Min(text.len, sizeof(orders->conninfo) - 1);
	ha_receiver_print(&receiver, option);
	append_value(&text, "options", option);
	orders->source = upstream->id;
	strlcpy(orders->conninfo, text.data, sizeof(orders->conninfo));
	ha_gate_slot_name(self->name, orders->slot);
	pfree(text.data);
}

/* The rule that PostgreSQL's own wait follows: the strictest. The gate decides, this only does the sleeping. */
static void
make_sync_names(char *names, const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	const HaSyncRule *rule = node->gate.rule_count > 0 ? &node->gate.rule[0] : &config->rule;
	StringInfoData text;
	int count = 0;

	if (node->gate.rule_count > 1 && node->gate.rule[1].sync && (!rule->sync || node->gate.rule[1].k > rule->k))
		rule = &node->gate.rule[1];
	names[0] = '\0';
	if (!rule->sync || rule->k == 0)
		return;

	initStringInfo(&text);
	appendStringInfo(&text, "ANY %u (", rule->k);
	for (uint32 i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];

		if (member->id != node->hard.id && ha_set_has(rule->sync_set, member->id))
			appendStringInfo(&text, "%s\"%s\"", count++ > 0 ? ", " : "", member->name);
	}
	appendStringInfoChar(&text, ')');
	if (count > 0)
		strlcpy(names, text.data, HA_SYNC_NAMES_SIZE);
	pfree(text.data);
}

void
ha_orders_make(HaOrders *orders, const HaNode *node, HaId upstream, HaId source)
{
	memset(orders, 0, sizeof(*orders));
	make_upstream(orders, node, ha_config_member(&node->hard.config, source));
	orders->upstream = orders->source != 0 ? upstream : 0;
	make_sync_names(orders->sync_names, node);
}

bool
ha_orders_equal(const HaOrders *a, const HaOrders *b)
{
	return a->upstream == b->upstream && a->archive == b->archive && strcmp(a->slot, b->slot) == 0 &&
		strcmp(a->conninfo, b->conninfo) == 0 && strcmp(a->sync_names, b->sync_names) == 0;
}

/* A NULL value stands for the one that the administrator has set. */
typedef void (*Setter)(void *to, const char *name, const char *value);

static void
set_in_file(void *text, const char *name, const char *value)
{
	char *escaped = value != NULL ? escape_single_quotes_ascii(value) : NULL;

	if (value != NULL)
		appendStringInfo(text, "%s = '%s'\n", name, escaped != NULL ? escaped : "");
	free(escaped);
}

static void
set_in_process(void *source, const char *name, const char *value)
{
	SetConfigOption(name, value, PGC_SIGHUP, *(GucSource *) source);
}

/* Where recovery gets WAL from. */
static void
set_source(const HaOrders *orders, Setter set, void *to)
{
	set(to, "primary_conninfo", orders->archive ? "" : orders->conninfo);
	set(to, "primary_slot_name", orders->slot);
	set(to, "wal_retrieve_retry_interval", orders->upstream != 0 ? RETRY_FOLLOWING : RETRY_ALONE);
	set(to, "restore_command", orders->archive ? NULL : "");
}

/*
 * S89: the file does not say which member asks for WAL; recovery reads that in shared memory. A copy of the data
 * directory that runs without the library would confirm commits in this member's name.
 */
static void
make_conf(StringInfo text, const HaOrders *orders)
{
	HaOrders nameless = *orders;

	nameless.conninfo[orders->claim_at] = '\0';
	appendStringInfoString(text, "# Written by pg_haops whenever the leader changes. Do not edit: changes are lost.\n");
	for (size_t i = 0; i < lengthof(includes); i++)
		set_in_file(text, "include_if_exists", includes[i]);
	set_in_file(text, "recovery_target_action", "pause"); /* without the library a restore's old target counts */
	set_in_file(text, "recovery_target_timeline", "latest");
	set_in_file(text, "synchronous_standby_names", orders->sync_names);
	set_source(&nameless, set_in_file, text);
	appendStringInfo(text, "pg_haops.orders_number = %u\n", orders->number);
}

/*
 * Whole, by an exchange of names, without an fsync: it is written anew at every start. The file that it replaces stays
 * for the next time, with room for it: on a full disk a member has to start, and to vote.
 */
void
ha_orders_make_includes(void)
{
	for (size_t i = 0; i < lengthof(includes); i++)
	{
		char path[MAXPGPATH];

		ha_guc_state_path(includes[i], path);
		if (!ha_files_exists(path))
			(void) ha_files_write(path, "", 0, 0600, HA_FAULT_IGNORED);
	}
}

bool
ha_orders_write(const HaOrders *orders)
{
	StringInfoData text;
	char path[MAXPGPATH];
	char temporary[MAXPGPATH];
	int fd;
	bool ok;

	ha_guc_state_path(CONF_FILE, path);
	ha_guc_state_path(CONF_FILE ".new", temporary);
	initStringInfo(&text);
	make_conf(&text, orders);
	while (text.len < CONF_BYTES)
		appendStringInfoChar(&text, '\n');
	fd = open(temporary, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
	ok = fd >= 0 && write(fd, text.data, text.len) == text.len && ftruncate(fd, text.len) == 0;
	if (fd >= 0 && close(fd) != 0)
		ok = false;
	ok = ok && (renameat2(AT_FDCWD, temporary, AT_FDCWD, path, RENAME_EXCHANGE) == 0 || rename(temporary, path) == 0);
	pfree(text.data);
	return ok;
}

void
ha_orders_inherit_none(void)
{
	HaOrders none = {0};
	GucSource source = PGC_S_FILE;

	set_source(&none, set_in_process, &source);
	SetConfigOption("pg_haops.orders_number", "0", PGC_SIGHUP, source);
}

/*
 * A session's value counts more than any file and the command line, and those still say what a reset gives
 * (set_config_option(), 15 to 19). 058_overridden_source.pl watches it.
 */
void
ha_orders_obey(void)
{
	static HaOrders orders;
	GucSource source = PGC_S_SESSION;
	HaLsn received = 0;
	HaLsn tail;
	bool restores;

	(void) ha_box_read(&ha_replication_shmem->orders_box, ha_replication_shmem->orders, &orders,
					   sizeof(orders)); /* else: none */
	set_source(&orders, set_in_process, &source);
	restores = recoveryRestoreCommand != NULL && recoveryRestoreCommand[0] != '\0';
	ha_promotion_guard();
	ha_tail_aim_at_latest();
	pg_atomic_write_u32(&ha_replication_shmem->startup_proc, (uint32) ha_my_proc_number() + 1);
	pg_atomic_write_u32(&ha_replication_shmem->startup_restores, restores);
	tail = restores ? GetXLogReplayRecPtr(NULL) : ha_tail_find(&received);
	pg_atomic_exchange_u64(&ha_replication_shmem->startup_damaged, received);
	pg_atomic_write_u64(&ha_replication_shmem->startup_tail, tail);
	pg_atomic_write_u32(&ha_replication_shmem->startup_target, recoveryTargetTLI);
	if (!restores && orders.number != 0 && PrimaryConnInfo[0] == '\0')
		ha_tail_aim_at_own();
	pg_memory_barrier();
	if (pg_atomic_exchange_u32(&ha_replication_shmem->startup_number, orders.number) != orders.number)
		WakeupRecovery();
	pg_atomic_fetch_add_u32(&ha_replication_shmem->startup_reads, 1);
	ha_shmem_wake(&ha_shmem->ha_proc);
}

bool
ha_orders_signal_startup(void)
{
	uint32 proc = pg_atomic_read_u32(&ha_replication_shmem->startup_proc);
	pid_t pid = proc != 0 && RecoveryInProgress() ? ProcGlobal->allProcs[proc - 1].pid : 0;

	return pid > 0 && kill(pid, SIGHUP) == 0;
}

static void
assign_number(int value, void *extra)
{
	if (ha_shmem != NULL && MyProc != NULL && MyBackendType == B_STARTUP)
		ha_orders_obey();
}

void
ha_orders_define(void)
{
	DefineCustomIntVariable("pg_haops.orders_number",
							"Internal: sequence number of the settings that the ha worker wrote last.", NULL,
							&ha_orders_number, 0, 0, INT_MAX, PGC_SIGHUP,
							GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_AUTO_FILE, NULL, assign_number, NULL);
}
