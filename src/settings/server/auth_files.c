/*
 * auth_files.c: see auth_files.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/auth_files.h"

#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/hashfn.h"
#include "pgtools/pure/auth_rules.h"
#include "runtime/server/condition.h"
#include "runtime/server/guc.h"
#include "settings/bring.h"
#include "settings/server/ledger_record.h"
#include "settings/server/lockouts.h"
#include "settings/server/shown.h"
#include "utils/guc.h"

#define FILE_BYTES_MAX ((size_t) 4 * 1024 * 1024)
#define AGAIN_US (10 * HA_SECOND_US)

typedef struct Update
{
	HaAuthFileKind kind;
	const char *path;
	char *merged;		 /* This is NULL if the file needs no change. */
	const char *problem; /* This is NULL if there is none. */
	char *digest;		 /* This is that of the ledger's line, or NULL without one. */
	bool is_applied;	 /* This node has applied that line before. */
	bool is_replaced;	 /* Since then, somebody has replaced the whole file. */
} Update;

/* This file of the state directory holds the digest of the line that was applied last. */
static char *
note_name(HaAuthFileKind kind)
{
	return psprintf("%s.applied", ha_auth_rules_name(kind));
}

static bool
was_applied(HaAuthFileKind kind, const char *digest)
{
	char path[MAXPGPATH];
	char *note;
	bool same;

	ha_guc_state_path(note_name(kind), path);
	note = ha_files_read(path, MAXPGPATH, NULL);
	same = note != NULL && strncmp(note, digest, strlen(digest)) == 0;
	free(note);
	return same;
}

static void
note_applied(const Update *update)
{
	char state[MAXPGPATH];

	ha_guc_state_path(NULL, state);
	if (update->digest != NULL && !update->is_applied)
		(void) ha_files_write_line(state, note_name(update->kind), update->digest, HA_FILE_WARN);
}

static bool
has_members_rule(const char *file)
{
	for (HaSpan line; ha_conf_next(&file, &line);)
	{
		if (ha_auth_rules_names_member(line))
			return true;
	}
	return false;
}

static Update
plan_update(HaAuthFileKind kind, const char *ledger)
{
	Update update = {kind, kind == HA_AUTH_HBA ? HbaFileName : IdentFileName};
	HaSpan line = ha_auth_rules_find(kind, ledger);
	char *rules = palloc(HA_AUTH_RULES_SIZE);
	const char *file;
	bool is_shared;
	char *read;

	if (line.length == 0)
		return update;
	read = ha_files_read(update.path, FILE_BYTES_MAX, NULL);
	if (read == NULL && (errno != ENOENT || kind == HA_AUTH_HBA))
		update.problem = psprintf("could not read \"%s\": %m", update.path);
	file = pstrdup(read != NULL ? read : "");
	free(read);
	if (update.problem != NULL)
		return update;
	update.digest = psprintf("%016llx",
							 (unsigned long long) hash_bytes_extended((const unsigned char *) line.at, line.length, 0));
	update.is_applied = was_applied(kind, update.digest);
	is_shared = ha_auth_rules_decode(line, rules);
	update.is_replaced = is_shared && update.is_applied && !ha_auth_rules_has_marks(file);
	if (update.is_replaced)
		return update;
	update.merged = palloc(ha_auth_rules_merged_size(file));
	if (!ha_auth_rules_merge(file, is_shared ? rules : NULL, update.merged))
		update.problem = psprintf("the marker lines of pg_haops in \"%s\" are damaged", update.path);
	else if (kind == HA_AUTH_HBA && strcmp(update.merged, file) != 0 && !has_members_rule(file))
		update.problem = psprintf("\"%s\" lacks the rules for the roles of pg_haops, so members could be locked out;"
								  " copy them from \"Change client authentication\" in the runbooks",
								  update.path);
	if (update.problem != NULL || strcmp(update.merged, file) == 0)
		update.merged = NULL;
	return update;
}

/* The copy lies beside the file, where relative names of other files mean the same. */
static char *
trial_path(const Update *update)
{
	return psprintf("%s.trial%d", update->path, MyProcPid);
}

static const char *
find_invalid_rule(HaAuthFileKind kind, const char *path)
{
	const char *problem = NULL;
	HaAuthFile file = {0};

	if (!ha_auth_file_read(path, &file))
		return psprintf("could not read \"%s\": %m", path);
	for (int i = 0; problem == NULL && i < list_length(file.lines); i++)
	{
		TokenizedAuthLine *line = list_nth(file.lines, i);
		char words[200];

		if (line->err_msg == NULL &&
			(kind == HA_AUTH_HBA ? parse_hba_line(line, DEBUG3) != NULL : parse_ident_line(line, DEBUG3) != NULL))
			continue;
		ha_bring_words(line->raw_line, (int) strlen(line->raw_line), words, sizeof(words));
		problem = psprintf("the rule \"%s\" of %s is invalid: %s", words, ha_auth_rules_name(kind),
						   line->err_msg != NULL ? line->err_msg : "PostgreSQL could not parse the rule");
	}
	ha_auth_file_free(&file);
	return problem;
}

/* The caller removes the copy. */
static const char *
write_trial(const Update *update, const char *trial)
{
	if (!ha_files_write(trial, update->merged, strlen(update->merged), 0600, HA_FAULT_IGNORED))
		return psprintf("could not write a temporary file in the directory of \"%s\": %m", update->path);
	return find_invalid_rule(update->kind, trial);
}

/* The rules are compared as PostgreSQL has read them, so spacing and comments do not count. */
static void
note_removed_rules(const Update *update, const char *trial)
{
	const char *before = ha_shown_rules(update->path);
	const char *after = ha_shown_rules(trial);
	StringInfo removed = makeStringInfo();
	HaSpan line;

	appendStringInfoString(removed, GetConfigOption(HA_LEDGER_RULES_REMOVED, false, false));
	for ((void) ha_conf_next(&before, &line); ha_conf_next(&before, &line);)
	{
		char words[200];

		ha_bring_words(line.at, line.length, words, sizeof(words));
		if (strstr(after, psprintf("\n%.*s\n", line.length, line.at)) == NULL)
			appendStringInfo(removed, "%s would lose the rule: %s\n", ha_auth_rules_name(update->kind), words);
	}
	SetConfigOption(HA_LEDGER_RULES_REMOVED, removed->data, PGC_USERSET, PGC_S_SESSION);
}

void
ha_auth_files_try(const char *ledger)
{
	volatile bool differ = false;

	ha_ledger_hide_statement();
	SetConfigOption(HA_LEDGER_LOCKED_OUT, "", PGC_USERSET, PGC_S_SESSION);
	SetConfigOption(HA_LEDGER_RULES_REMOVED, "", PGC_USERSET, PGC_S_SESSION);
	for (HaAuthFileKind kind = 0; kind < HA_AUTH_FILE_KINDS; kind++)
	{
		Update update = plan_update(kind, ledger);
		char *trial = trial_path(&update);

		differ |= update.merged != NULL;
		PG_TRY();
		{
			const char *problem = update.merged != NULL ? write_trial(&update, trial) : update.problem;

			if (problem != NULL)
				ereport(ERROR, errcode(ERRCODE_CONFIG_FILE_ERROR), errmsg("%s", problem));
			if (update.merged != NULL)
				note_removed_rules(&update, trial);
			if (update.merged != NULL && kind == HA_AUTH_HBA)
				SetConfigOption(HA_LEDGER_LOCKED_OUT, ha_lockouts_find(trial), PGC_USERSET, PGC_S_SESSION);
		}
		PG_FINALLY();
		{
			(void) unlink(trial);
		}
		PG_END_TRY();
	}
	SetConfigOption(HA_LEDGER_RULES_DIFFER, differ ? "on" : "off", PGC_USERSET, PGC_S_SESSION);
}

/* An LDAP or RADIUS rule can hold a password. */
static void
close_to_others(const Update *update)
{
	struct stat about;

	if ((strstr(update->merged, "passwd=") != NULL || strstr(update->merged, "secrets=") != NULL) &&
		stat(update->path, &about) == 0 && (about.st_mode & S_IRWXO) != 0)
		(void) chmod(update->path, about.st_mode & (S_IRWXU | S_IRWXG));
}

static bool was_replaced[HA_AUTH_FILE_KINDS];

static const char *
apply(HaAuthFileKind kind, const char *ledger)
{
	Update update = plan_update(kind, ledger);

	if (update.is_replaced && !was_replaced[kind])
		ereport(WARNING,
				errmsg("pg_haops: \"%s\" has been replaced, and no longer has the cluster's rules", update.path),
				errdetail("The file stays as it is until the cluster's rules are set again."),
				errhint("If configuration management writes this file, stop sharing the rules with pg_haops config "
						"%s reset.",
						kind == HA_AUTH_HBA ? "hba" : "ident"));
	was_replaced[kind] = update.is_replaced;
	if (update.merged == NULL && update.problem == NULL)
		note_applied(&update);
	if (update.merged == NULL)
		return update.problem;
	update.problem = write_trial(&update, trial_path(&update));
	ha_files_discard(trial_path(&update));
	if (update.problem != NULL)
		return update.problem;
	close_to_others(&update);
	if (!ha_files_edit(update.path, update.merged, strlen(update.merged), HA_FAULT_IGNORED))
		return psprintf("could not write \"%s\": %m", update.path);
	kill(PostmasterPid, SIGHUP);
	note_applied(&update);
	ereport(LOG,
			errmsg("pg_haops: \"%s\" now follows version %d of the cluster's settings", update.path,
				   ha_ledger_version(ledger)));
	return NULL;
}

/* The result says why the rules of one file are not in force, or is NULL. */
static const char *
apply_all(bool reloaded)
{
	const char *ledger = ha_ledger_read();
	const char *first = NULL;

	for (HaAuthFileKind kind = 0; kind < HA_AUTH_FILE_KINDS; kind++)
	{
		const char *problem = apply(kind, ledger);

		if (problem != NULL && reloaded)
			ereport(WARNING,
					errmsg("pg_haops: the cluster's rules were not applied to %s: %s", ha_auth_rules_name(kind),
						   problem),
					errdetail("The file is unchanged. This node will try again."));
		if (was_replaced[kind])
			problem = psprintf("\"%s\" has been replaced, and no longer has the cluster's rules",
							   kind == HA_AUTH_HBA ? HbaFileName : IdentFileName);
		first = first != NULL ? first : problem;
	}
	return first;
}

void
ha_auth_files_look(bool reloaded)
{
	static HaCondition condition = {HA_EV_RULES_NOT_APPLIED};
	static HaEventRecord event;
	static HaUs retry_us = 0; /* This is 0 while nothing has failed. */

	if (reloaded || (retry_us != 0 && ha_clock_boot_us() >= retry_us))
	{
		const char *problem = apply_all(reloaded);

		retry_us = problem != NULL ? ha_clock_boot_us() + AGAIN_US : 0;
		event = HA_EVENT(HA_EV_RULES_NOT_APPLIED, problem);
	}
	ha_condition_publish(&condition, retry_us != 0 ? &event : NULL);
}
