/*
 * logins.c: see logins.h.
 */
#include "server/compat.h"

#include "server/logins.h"

#include <netdb.h>
#include <unistd.h>

#include "access/xact.h"
#include "access/xlogrecovery.h"
#include "commands/dbcommands.h"
#include "common/hashfn.h"
#include "io/clock.h"
#include "io/fault.h"
#include "io/files.h"
#include "io/login.h"
#include "libpq/crypt.h"
#include "ops/members.h"
#include "replication/walsender.h"
#include "server/guc.h"
#include "server/monitor_ask.h"
#include "server/shmem.h"
#include "server/shown.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

#define AGAIN_US (15000 * HA_US_PER_MS)
#define FIRST_US (3000 * HA_US_PER_MS)
#define ASK_LIMIT_MS 3000
#define SHARE 16
#define LIBDIR_WORD "$libdir"
#define TRACK "pg_stat_statements.track_utility"
#define FINDING_FILE "locks_out"

static char why[256];		   /* of the last question without an answer */
static bool has_rules = false; /* this is a member's session */

/* ---- The leader remembers ---- */

/* The role that has more than half of the places, if one has (Boyer and Moore); else any. */
static uint32
find_crowd(const HaSeenLogins *all)
{
	uint32 role = 0;
	int lead = 0;

	for (int i = 0; i < HA_LOGINS_MAX; i++)
	{
		role = lead == 0 ? all->role[i] : role;
		lead += all->role[i] == role ? 1 : -1;
	}
	return role;
}

/* The oldest place of a role that has its share; -1 = it has not. */
static int
find_spare(const HaSeenLogins *all, uint32 role)
{
	int oldest = -1;
	int count = 0;

	for (int i = 0; i < HA_LOGINS_MAX; i++)
	{
		count += all->role[i] == role;
		oldest = all->role[i] == role && (oldest < 0 || all->seen[i] < all->seen[oldest]) ? i : oldest;
	}
	return count >= SHARE ? oldest : -1;
}

/* In a full table a role with its share gives way, its own first: one role can't push all others out. */
static int
find_place(const HaSeenLogins *all, uint32 hash, uint32 role)
{
	int oldest = 0;
	int spare;

	for (int i = 0; i < HA_LOGINS_MAX; i++)
	{
		if (all->hash[i] == hash)
			return i;
		oldest = all->seen[i] < all->seen[oldest] ? i : oldest;
	}
	spare = find_spare(all, role);
	spare = spare >= 0 ? spare : find_spare(all, find_crowd(all));
	return all->seen[oldest] != 0 && spare >= 0 ? spare : oldest;
}

/* The transaction in which a session gets its database commits only when the login has succeeded. */
static void
remember(XactEvent event, void *login)
{
	HaSeenLogins *all = &ha_shmem->logins;
	uint32 hash;
	uint32 role;
	int place;

	if (event != XACT_EVENT_COMMIT || !IsInitProcessingMode() || !OidIsValid(MyDatabaseId))
		return;
	hash = hash_bytes(login, sizeof(HaSeenLogin));
	role = GetSessionUserId();
	SpinLockAcquire(&all->lock);
	place = find_place(all, hash, role);
	all->hash[place] = hash;
	all->role[place] = role;
	all->seen[place] = ++all->count;
	all->login[place] = *(HaSeenLogin *) login;
	SpinLockRelease(&all->lock);
}

/* The rules lie in one context below the postmaster's, which a backend deletes after the login (15 to 19; story 602).
 */
void
ha_logins_note(Port *port)
{
	static HaSeenLogin login;
	int family = port->raddr.addr.ss_family;

	if (ha_login_is_role(port->user_name) && !am_walsender)
	{
		MemoryContextSetParent(GetMemoryChunkContext(port->hba), TopMemoryContext);
		has_rules = true;
		/* The program's statements hold the cluster's settings. Other sessions compare this setting. */
		if (GetConfigOption(TRACK, true, false) && port->application_name &&
			!strcmp(port->application_name, "pg_haops"))
			SetConfigOption(TRACK, "off", PGC_SUSET, PGC_S_OVERRIDE);
	}
	if (ha_login_is_role(port->user_name) || strcmp(port->user_name, HA_LOGIN_BACKUP) == 0 || RecoveryInProgress() ||
		(family != AF_INET && family != AF_INET6) || (am_walsender && !am_db_walsender) ||
		port->hba->conntype == ctHostGSS ||
		getnameinfo((struct sockaddr *) &port->raddr.addr, port->raddr.salen, login.address, sizeof(login.address),
					NULL, 0, NI_NUMERICHOST) != 0)
		return;
	strlcpy(login.role, port->user_name, sizeof(login.role));
	strlcpy(login.database, port->database_name, sizeof(login.database));
	login.tls = port->ssl_in_use;
	login.certificate = port->peer_cert_valid;
	RegisterXactCallback(remember, &login);
}

/* ---- A session tries ---- */

/* A promotion reloads. Like that, this keeps the old rules when the file has errors. */
static void
read_rules(void)
{
	MemoryContext usual = PostmasterContext;
	HbaLine *copy = MemoryContextAllocZero(TopMemoryContext, sizeof(HbaLine));

	copy->auth_method = MyProcPort->hba->auth_method;
	MyProcPort->hba = copy; /* the old one is about to be freed */
	PostmasterContext = TopMemoryContext;
	(void) load_hba();
	PostmasterContext = usual;
}

/* With a SCRAM secret, md5 means SCRAM. Only the leader asks for that: a standby's catalog may be behind. */
static UserAuth
method_for(HaSeenLogin *login)
{
	const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST};
	Port port = {.user_name = login->role, .database_name = login->database, .ssl_in_use = login->tls};
	struct addrinfo *found;

	if (getaddrinfo(login->address, NULL, &hints, &found) != 0)
		return uaReject;
	memcpy(&port.raddr.addr, found->ai_addr, found->ai_addrlen);
	port.raddr.salen = found->ai_addrlen;
	freeaddrinfo(found);
	hba_getauthmethod(&port);
	if (port.hba->clientcert != clientCertOff && !login->certificate)
		return uaReject;
	if (port.hba->auth_method == uaMD5 && !RecoveryInProgress())
	{
		const char *why;
		const char *secret = get_role_password(login->role, &why);

		return secret != NULL && get_password_type(secret) == PASSWORD_TYPE_SCRAM_SHA_256 ? uaSCRAM : uaMD5;
	}
	return port.hba->auth_method == uaImplicitReject ? uaReject : port.hba->auth_method;
}

static bool
will_be_on(const char *name)
{
	bool on;

	return parse_bool(ha_shown_after_reload(name), &on) && on;
}

/* Not by this session's value: its database may have one of its own. */
static bool
writes_by_default(void)
{
	return !will_be_on("default_transaction_read_only");
}

/* Those whom it would let in again, after one without a name that stands for all that come by a socket. */
static const char *
show_logins(void)
{
	char *text = palloc0(2 * (sizeof(ha_shmem->logins.login) + sizeof(HaSeenLogin)) + 1);
	char *to = text;
	static HaSeenLogin anybody;

	if (!has_rules || RecoveryInProgress())
		return "";
	anybody.writes = writes_by_default();
	to += hex_encode((const char *) &anybody, sizeof(anybody), to);
	read_rules();
	for (int i = 0; i < HA_LOGINS_MAX; i++)
	{
		HaSeenLogin login;

		SpinLockAcquire(&ha_shmem->logins.lock);
		login = ha_shmem->logins.login[i];
		SpinLockRelease(&ha_shmem->logins.lock);
		login.method = login.role[0] != '\0' && OidIsValid(get_role_oid(login.role, true)) &&
				OidIsValid(get_database_oid(login.database, true)) ?
			method_for(&login) :
			uaReject;
		login.writes = anybody.writes;
		if (login.method != uaReject)
			to += hex_encode((const char *) &login, sizeof(login), to);
	}
	return text;
}

/* Would what he has shown to the leader do here? A password that does for SCRAM does for the other two. */
static bool
is_enough(UserAuth there, UserAuth here)
{
	bool has_password = there == uaSCRAM || there == uaMD5 || there == uaPassword;

	return here == there || here == uaTrust || (has_password && (here == uaMD5 || here == uaPassword));
}

static const char *
show_refusal(void)
{
	const char *rest = GetConfigOption(HA_LOGIN_GIVEN, true, false);
	bool writes = has_rules && writes_by_default();

	if (!has_rules || rest == NULL)
		return "";
	read_rules();
	for (HaSeenLogin login; strlen(rest) >= 2 * sizeof(login); rest += 2 * sizeof(login))
	{
		UserAuth method;

		hex_decode(rest, 2 * sizeof(login), (char *) &login);
		login.role[NAMEDATALEN - 1] = login.database[NAMEDATALEN - 1] = login.address[INET6_ADDRSTRLEN - 1] = '\0';
		method = login.role[0] != '\0' ? method_for(&login) : login.method;
		if (!is_enough(login.method, method))
			return psprintf("pg_hba.conf would %s %s from %s to the database %s%s",
							method == uaReject ? "not admit" : "ask another proof of", login.role, login.address,
							login.database, method == uaReject ? ", as the leader does" : " than the leader");
		if (login.writes && !writes)
			return "default_transaction_read_only is on, and not on the leader";
	}
	return "";
}

void
ha_logins_define(void)
{
	static const char *const name[] = {"pg_haops.shown_logins", "pg_haops.shown_refusal"};
	static const GucShowHook show[] = {show_logins, show_refusal};
	static char *unused[lengthof(name)];

	for (size_t i = 0; i < lengthof(name); i++)
		DefineCustomStringVariable(name[i], "Lets members compare whom they admit.", NULL, &unused[i], "", PGC_INTERNAL,
								   GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL, show[i]);
}

/* ---- The standby asks ---- */

static char *
ask(const HaMember *member, const char *query)
{
	why[0] = '\0';
	return member != NULL ? ha_monitor_ask(member, HA_LOGIN_DATABASE, query, ASK_LIMIT_MS, why, sizeof(why)) : NULL;
}

static void
tell(char *refusal)
{
	static char told[HA_EVENT_TEXT_SIZE];
	bool refuses = refusal[0] != '\0';
	char state[MAXPGPATH];

	ha_fault_clean(refusal);
	if (pg_atomic_exchange_u32(&ha_shmem->locks_out, refuses) == refuses &&
		strncmp(told, refusal, sizeof(told) - 1) == 0)
		return;
	strlcpy(told, refusal, sizeof(told));
	ha_guc_state_path(NULL, state);
	(void) (refuses ? ha_files_write_line(state, FINDING_FILE, refusal) : ha_files_remove(state, FINDING_FILE));
	if (refuses)
		ha_shmem_say(HA_EVENT_KIND_SERVER, HA_SEVERITY_WARNING, psprintf(HA_MEMBERS_MISCONFIGURED "%s", refusal));
	else
		ha_shmem_say(HA_EVENT_KIND_SERVER, HA_SEVERITY_INFO, "it would admit the leader's clients again");
}

/* The words are in any language; the library's name is among them. */
static char *
refusal_by_library(void)
{
	List *names;

	if (!SplitDirectoriesString(pstrdup(session_preload_libraries_string), ',', &names))
		return NULL;
	for (int i = 0; i < list_length(names); i++)
	{
		if (strstr(why, list_nth(names, i)) != NULL)
			return psprintf("nobody can log in: session_preload_libraries has %s", (char *) list_nth(names, i));
	}
	return NULL;
}

static bool
is_library(const char *path)
{
	return access(path, R_OK) == 0 || access(psprintf("%s" DLSUFFIX, path), R_OK) == 0;
}

/*
 * Of libraries that no session of ours has loaded, as load_libraries() and expand_dynamic_library_name() look for them.
 * `below` is their folder in $libdir.
 */
static char *
refusal_by_file(const char *setting, const char *below)
{
	List *names;

	if (!SplitDirectoriesString(pstrdup(ha_shown_after_reload(setting)), ',', &names))
		return NULL;
	for (int i = 0; i < list_length(names); i++)
	{
		const char *name = list_nth(names, i);
		bool bare = strchr(name, '/') == NULL;

		if (bare && below[0] == '\0' && strcmp(ha_shown_after_reload("dynamic_library_path"), LIBDIR_WORD) != 0)
			continue;
		if (!is_library(bare ? psprintf("%s/%s%s", pkglib_path, below, name) :
							strncmp(name, LIBDIR_WORD, strlen(LIBDIR_WORD)) == 0 ?
							   psprintf("%s%s", pkglib_path, name + strlen(LIBDIR_WORD)) :
							   name))
			return psprintf("nobody can log in: %s has %s", setting, name);
	}
	return NULL;
}

/*
 * Puts the leader's logins to its own server; NULL without an answer, and *asked = false when that is not for its own
 * server. A role may belong to a group by a change that is not replayed yet: so a refusal counts only when the replay
 * has come to where the leader was, and until then the question is kept.
 */
static char *
try_logins(const HaStatus *status, bool *asked)
{
	static char *question = NULL;
	static XLogRecPtr wanted;
	static HaTerm term;
	bool replayed;
	char *text;

	*asked = false;
	if (question == NULL || term != status->term)
	{
		text = ask(ha_config_member(&status->config, status->leader),
				   "SELECT current_setting('pg_haops.shown_logins') || ' ' || (pg_current_wal_flush_lsn() - '0/0')");
		if (text == NULL || text[strspn(text, "0123456789abcdef")] != ' ')
			return NULL;
		wanted = strtou64(strchr(text, ' ') + 1, NULL, 10);
		*strchr(text, ' ') = '\0';
		term = status->term;
		question = MemoryContextStrdup(TopMemoryContext, psprintf(HA_LOGIN_TRY_SQL, text));
	}
	replayed = GetXLogReplayRecPtr(NULL) >= wanted;
	text = ask(ha_config_member(&status->config, status->id), question);
	*asked = replayed || text == NULL || strncmp(text, "pg_hba.conf", strlen("pg_hba.conf")) != 0;
	if (*asked)
	{
		pfree(question);
		question = NULL;
	}
	return *asked ? text : NULL;
}

/* NULL: it is not known. A line that rejects everybody rejects the question, too: if that lasts, it is the finding. */
static char *
find_refusal(const HaStatus *status)
{
	static HaUs failing_us = 0; /* since when its own server does not answer */
	char *text = will_be_on("ssl") ? refusal_by_file("local_preload_libraries", "plugins/") :
									 pstrdup("ssl is off: no member could follow it");
	bool asked;

	text = text != NULL ? text : refusal_by_file("session_preload_libraries", "");
	if (text != NULL)
		return text;
	text = try_logins(status, &asked);
	if (!asked || (text == NULL && (strstr(why, "not answer in time") || strstr(why, "too many clients")))) /* load */
		return NULL;
	failing_us = text != NULL ? 0 : failing_us != 0 ? failing_us : ha_clock_boot_us();
	text = text != NULL ? text : refusal_by_library();
	if (text == NULL && strstr(why, strerror(ECONNREFUSED)) != NULL)
		return psprintf("listen_addresses or port lacks its address %s: add it, and restart",
						ha_config_member(&status->config, status->id)->sql_host);
	if (text == NULL && ha_clock_boot_us() - failing_us >= AGAIN_US)
		return psprintf("logins can't be tried there: %s", why);
	return text;
}

void
ha_logins_restore(void)
{
	char path[MAXPGPATH];

	ha_guc_state_path(FINDING_FILE, path);
	pg_atomic_write_u32(&ha_shmem->locks_out, ha_files_exists(path));
}

/* Without an answer the last finding stands. */
void
ha_logins_look(void)
{
	static HaStatus status;
	static HaUs due_us = 0;
	static TimestampTz reloaded_at = 0;
	HaUs now_us = ha_clock_boot_us();
	char *text;

	due_us = due_us != 0 ? due_us : now_us + FIRST_US;
	if ((now_us < due_us && (reloaded_at == 0 || reloaded_at == PgReloadTime)) || !ha_shmem_status(&status) ||
		!status.has_config || status.role != HA_ROLE_FOLLOWER || status.leader == 0 ||
		status.joined_term != status.term)
		return;
	due_us = now_us + AGAIN_US;
	reloaded_at = PgReloadTime;
	text = find_refusal(&status);
	if (text != NULL)
		tell(text);
}
