/*
 * logins_look.c: of logins.h, the standby that asks.
 */
#include "runtime/server/compat.h"

#include "settings/server/logins.h"

#include <unistd.h>

#include "common/clock.h"
#include "common/fault.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "settings/server/fitness.h"
#include "settings/server/shmem.h"
#include "status/pure/cluster_event.h"
#include "status/pure/members.h"
#include "runtime/server/guc.h"
#include "runtime/server/intervals.h"
#include "runtime/server/monitor_ask.h"
#include "runtime/server/shmem.h"
#include "settings/server/shown.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

#define AGAIN_US (15000 * HA_US_PER_MS) /* after a finding, or no answer */
#define FAILING_US (15000 * HA_US_PER_MS)
#define SILENT_US (40000 * HA_US_PER_MS) /* four looks in a row */
#define FIRST_US (900 * HA_US_PER_MS)
#define ASK_LIMIT_MS 3000
#define LIBDIR_WORD "$libdir"
#define OF_ROLES "session_preload_libraries="
#define OF_ROLES_SQL \
	"SELECT string_agg(DISTINCT substr(s, length('" OF_ROLES \
	"') + 1), ',') FROM pg_db_role_setting, unnest(setconfig) s" \
	" WHERE setrole NOT IN (SELECT oid FROM pg_roles WHERE NOT rolcanlogin)" \
	" AND starts_with(s, '" OF_ROLES "') AND s !~ '=(\"\")?$'"
/* Behind a lock on a catalog a login would wait, and no time limit ends that. */
#define LOCKED_SQL \
	"SELECT database FROM pg_locks WHERE relation < 16384 AND mode = 'AccessExclusiveLock' AND database IS NOT NULL"
#define DATABASES_SQL \
	"SELECT oid, datname FROM pg_database WHERE datallowconn AND NOT datistemplate AND datconnlimit NOT IN (-2, 0)" \
	" AND oid NOT IN (" LOCKED_SQL ")" \
	" AND has_database_privilege(oid, 'CONNECT') ORDER BY oid < $1, oid LIMIT 4"
#define AVAILABLE_SQL "SELECT ARRAY(SELECT name FROM pg_available_extensions)"
#define UNAVAILABLE_SQL "SELECT ARRAY(SELECT unnest($1::name[]) EXCEPT SELECT name FROM pg_available_extensions)"
#define LACKING_SQL "SELECT extname FROM pg_extension WHERE extname = ANY ($1::name[]) ORDER BY 1"
#define LOGINS_SQL "SET " HA_LOGIN_GIVEN " = $1; SHOW pg_haops.shown_logins"
#define FINDING_FILE "locks_out"

static HaFault why; /* of the last question without an answer */

static char *
answer_of(const HaStatus *status, HaId id, HaSql sql)
{
	const HaMember *member = ha_config_member(&status->config, id);

	memset(&why, 0, sizeof(why));
	return member != NULL ? ha_monitor_ask(member, HA_LOGIN_DATABASE, sql, ASK_LIMIT_MS, &why) : NULL;
}

static void
tell(char *refusal)
{
	static char told[HA_EVENT_TEXT_SIZE];
	bool refuses = refusal[0] != '\0';
	char state[MAXPGPATH];

	ha_fault_clean(refusal);
	if (pg_atomic_exchange_u32(&ha_settings_shmem->locks_out, refuses) == refuses &&
		strncmp(told, refusal, sizeof(told) - 1) == 0)
		return;
	strlcpy(told, refusal, sizeof(told));
	ha_guc_state_path(NULL, state);
	(void) (refuses ? ha_files_write_line(state, FINDING_FILE, refusal, HA_FAULT_IGNORED) :
					  ha_files_remove(state, FINDING_FILE, HA_FAULT_IGNORED));
	if (refuses)
		ha_shmem_say(HA_EVENT(HA_EV_WOULD_LOCK_OUT, refusal));
	else
		ha_shmem_say(HA_EVENT(HA_EV_WOULD_ADMIT));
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
		if (strstr(why.text, list_nth(names, i)) != NULL)
			return psprintf("logins fail because library \"%s\" in session_preload_libraries could not be loaded",
							(char *) list_nth(names, i));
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
refusal_by_file(const ConfigVariable *files, const char *setting, const char *value, const char *below)
{
	List *names;

	if (!SplitDirectoriesString(pstrdup(value != NULL ? value : ha_shown_after_reload(files, setting)), ',', &names))
		return NULL;
	for (int i = 0; i < list_length(names); i++)
	{
		const char *name = list_nth(names, i);
		bool bare = strchr(name, '/') == NULL;

		if (bare && below[0] == '\0' && strcmp(ha_shown_after_reload(files, "dynamic_library_path"), LIBDIR_WORD) != 0)
			continue;
		if (!is_library(bare ? psprintf("%s/%s%s", pkglib_path, below, name) :
							strncmp(name, LIBDIR_WORD, strlen(LIBDIR_WORD)) == 0 ?
							   psprintf("%s%s", pkglib_path, name + strlen(LIBDIR_WORD)) :
							   name))
			return psprintf("logins would fail because %s lists library \"%s\", which is not installed", setting, name);
	}
	return NULL;
}

/* It may be what brings the clients here, by moving an address. */
static char *
refusal_by_hook(const ConfigVariable *files, const char *setting)
{
	const char *command = ha_shown_after_reload(files, setting);
	char *program = pnstrdup(command, strcspn(command, " \t"));

	return program[0] == '/' && strpbrk(program, "\\'\"") == NULL && access(program, X_OK) != 0 ?
		psprintf("the hook %s cannot execute \"%s\": %m", setting, program) :
		NULL;
}

static char *
own_logins(void)
{
	HaSeenLogins *all = &ha_settings_shmem->logins;
	char *text = palloc0(2 * sizeof(all->login) + 1);
	char *to = text;

	for (int i = 0; i < HA_LOGINS_MAX; i++)
	{
		HaSeenLogin login;

		SpinLockAcquire(&all->lock);
		login = all->login[i];
		SpinLockRelease(&all->lock);
		if (login.role[0] != '\0')
			to += hex_encode((const char *) &login, sizeof(login), to);
	}
	return text;
}

/* Puts the leader's logins to its own server. NULL without an answer; *asked = false when that is the leader's. */
static char *
try_logins(const HaStatus *status, bool *asked)
{
	static HaTerm reminded = 0; /* the leader of that term has got those that this member has kept */
	char *logins = answer_of(status, status->leader, HA_SQL(LOGINS_SQL, reminded != status->term ? own_logins() : ""));

	reminded = logins != NULL && logins[0] != '\0' ? status->term : reminded;
	*asked = logins != NULL && logins[0] != '\0' && logins[strspn(logins, "0123456789abcdef")] == '\0';
	return *asked ? answer_of(status, status->id, HA_SQL(HA_LOGIN_TRY_SQL, logins)) : NULL;
}

/* A postmaster that has no place left may refuse without a code: so its places are counted, too. */
static bool
is_for_load(void)
{
	return why.code == HA_FAULT_TIMEOUT || why.code == HA_FAULT_SERVER_FULL ||
		!ha_has_free_procs(ha_reserved_connections() + Max(5, MaxConnections / 10));
}

/* Only a superuser gives that to a role or a database. */
static char *
refusal_by_role(const HaStatus *status, const ConfigVariable *files)
{
	char *value = answer_of(status, status->id, HA_SQL(OF_ROLES_SQL));
	char *text = value != NULL ? refusal_by_file(files, "session_preload_libraries", value, "") : NULL;

	return text != NULL ? psprintf("%s (set for a role or database; see pg_db_role_setting)", text) : NULL;
}

/*
 * Databases are looked at only if the leader has the files of an extension and this member has not: a few at each look,
 * in turns. One with a finding is the first at the next.
 */
static char *
refusal_by_extension(const HaStatus *status)
{
	static Oid next = InvalidOid;
	const HaMember *self = ha_config_member(&status->config, status->id);
	const char *available = answer_of(status, status->leader, HA_SQL(AVAILABLE_SQL));
	const char *missing = available != NULL ? answer_of(status, status->id, HA_SQL(UNAVAILABLE_SQL, available)) : NULL;
	List *rows;

	if (missing == NULL || strcmp(missing, "{}") == 0 ||
		!ha_monitor_ask_rows(self, HA_LOGIN_DATABASE, HA_SQL(DATABASES_SQL, ha_pgconn_number(next).text), ASK_LIMIT_MS,
							 &rows, &why))
		return NULL;
	for (int i = 0; i < list_length(rows); i++, next++)
	{
		char **row = list_nth(rows, i);
		const char *database = row[1];
		const char *name = ha_monitor_ask(self, database, HA_SQL(LACKING_SQL, missing), ASK_LIMIT_MS, &why);

		next = atooid(row[0]);
		if (name != NULL && name[0] != '\0')
			return psprintf("extension \"%s\" of database \"%s\" is not installed on this machine; install its "
							"package",
							name, database);
	}
	return NULL;
}

/* NULL: it is not known. A line that rejects everybody rejects the question, too: if that lasts, it is the finding. */
static char *
find_refusal(const HaStatus *status)
{
	static HaUs failing_us = 0; /* since when its own server does not answer */
	static HaUs silent_us = 0;	/* the same, without a word */
	const ConfigVariable *files = ha_shown_read_files();
	char *text = ha_shown_will_be_on(files, "ssl") || !ha_fitness_needs_tls() ?
		refusal_by_file(files, "local_preload_libraries", NULL, "plugins/") :
		pstrdup("ssl is off, so other members could not replicate from this member");
	bool asked;

	text = text != NULL ? text : refusal_by_file(files, "session_preload_libraries", NULL, "");
	text = text != NULL ? text : refusal_by_hook(files, "pg_haops.on_opening");
	text = text != NULL ? text : refusal_by_hook(files, "pg_haops.on_promote");
	if (text != NULL)
		return text;
	text = try_logins(status, &asked);
	silent_us = !asked || why.code != HA_FAULT_TIMEOUT ? 0 : silent_us != 0 ? silent_us : ha_clock_boot_us();
	if (silent_us != 0 && ha_clock_boot_us() - silent_us >= SILENT_US)
		return pstrdup(
			"the server has not answered a login for 40 s; the postmaster may be hung, or the machine overloaded");
	if (!asked || (text == NULL && is_for_load()))
		return NULL;
	failing_us = text != NULL ? 0 : failing_us != 0 ? failing_us : ha_clock_boot_us();
	if (text != NULL && text[0] == '\0')
	{
		text = refusal_by_role(status, files);
		text = text != NULL ? text : refusal_by_extension(status);
		return text != NULL ? text : pstrdup("");
	}
	text = text != NULL ? text : refusal_by_library();
	if (text == NULL && strstr(why.text, strerror(ECONNREFUSED)) != NULL)
		return psprintf(
			"the server refuses connections at the member's address %s; correct listen_addresses or port, and restart",
			ha_config_member(&status->config, status->id)->sql_host);
	if (text == NULL && ha_clock_boot_us() - failing_us >= FAILING_US)
		return psprintf("could not test client logins on this member: %s", why.text);
	return text;
}

void
ha_logins_restore(void)
{
	char path[MAXPGPATH];

	ha_guc_state_path(FINDING_FILE, path);
	pg_atomic_write_u32(&ha_settings_shmem->locks_out, ha_files_exists(path));
}

/* It was elected for want of a better one, and the others now compare themselves with it. */
static bool
warn_of_leader(HaId before)
{
	char path[MAXPGPATH];
	char *finding;

	ha_guc_state_path(FINDING_FILE, path);
	finding = ha_files_read(path, MAXPGPATH, NULL);
	if (finding != NULL)
		ha_shmem_say_of(before, HA_EVENT(HA_EV_LOCKS_OUT, pnstrdup(finding, strcspn(finding, "\n"))));
	free(finding);
	ha_files_discard(path);
	return true;
}

/* Without an answer the last finding stands. */
void
ha_logins_look(void)
{
	static HaStatus status;
	static HaUs due_us = 0;
	static bool warned = false;
	static HaId compared_with = 0;
	static HaTerm compared_in = 0;
	static TimestampTz reloaded_at = 0;
	HaUs now_us = ha_clock_boot_us();
	char *text;

	if (!RecoveryInProgress() && !warned && pg_atomic_read_u32(&ha_settings_shmem->locks_out) != 0)
		warned = warn_of_leader(compared_with);
	due_us = due_us != 0 ? due_us : now_us + FIRST_US;
	if (!RecoveryInProgress() || !ha_shmem_status(&status) || !status.has_config || status.role != HA_ROLE_FOLLOWER ||
		status.leader == 0 || status.joined_term != status.term ||
		(now_us < due_us && (reloaded_at == 0 || (reloaded_at == PgReloadTime && compared_in == status.term))))
		return;
	due_us = now_us + Min(ha_interval_us(HA_INTERVAL_LOGIN_CHECK), AGAIN_US);
	reloaded_at = PgReloadTime;
	compared_with = status.leader;
	compared_in = status.term;
	ha_monitor_keep_sessions(true);
	text = find_refusal(&status);
	ha_monitor_keep_sessions(false);
	if (text != NULL && text[0] == '\0')
		due_us = now_us + ha_interval_us(HA_INTERVAL_LOGIN_CHECK);
	if (text != NULL)
		tell(text);
	pg_atomic_write_u32(&ha_settings_shmem->logins_tried, 1);
}
