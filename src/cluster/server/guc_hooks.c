/*
 * guc_hooks.c: see guc_hooks.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/guc_hooks.h"

#include "cluster/server/shmem.h"
#include "common/pure/argv.h"
#include "utils/guc.h"

char *ha_guc_hook[HA_HOOK_COUNT];
int ha_guc_hook_timeout_ms = 10000;

/* What each setting says of itself; in the order of HA_HOOK_LIST. */
static const struct
{
	const char *name;
	const char *description;
} hooks[HA_HOOK_COUNT] = {
	{"pg_haops.on_opening", "Command that must finish before this member accepts writes."},
	{"pg_haops.on_promote", "Command that runs when this member becomes the leader and accepts writes."},
	{"pg_haops.on_fence", "Command that runs when this member's lease as the leader expires."},
	{"pg_haops.on_unfence", "Command that runs when this member regains its lease as the leader."},
	{"pg_haops.on_demote", "Command that runs when this member steps down, stops or crashes as the leader."},
	{"pg_haops.on_rejoin", "Command that runs when this member has rejoined and follows the leader."},
	{"pg_haops.on_leader_change", "Command that runs when this member learns of a new leader."},
};

static bool
check_command(char **value, void **extra, GucSource source)
{
	HaArgv argv;
	const char *wrong = ha_argv_split(*value, &argv);

	if (wrong == NULL)
		return true;
	GUC_check_errdetail("%s", wrong);
	GUC_check_errhint("Specify the absolute path of a program and its arguments; details are passed in environment "
					  "variables.");
	return false;
}

const char *
ha_guc_hooks_failing(void)
{
	uint32 failing = ha_cluster_shmem != NULL ? pg_atomic_read_u32(&ha_cluster_shmem->failing_hooks) : 0;

	for (HaHook hook = 0; hook < HA_HOOK_COUNT; hook++)
	{
		if (failing & HA_HOOK_BIT(hook))
			return ha_hook_name(hook);
	}
	return "";
}

void
ha_guc_hooks_define(void)
{
	int flags = GUC_DISALLOW_IN_AUTO_FILE | GUC_SUPERUSER_ONLY;

	for (int i = 0; i < HA_HOOK_COUNT; i++)
		DefineCustomStringVariable(hooks[i].name, hooks[i].description,
								   "The absolute path of a program and its arguments; no shell runs it.",
								   &ha_guc_hook[i], "", PGC_SIGHUP, flags, check_command, NULL, NULL);
	DefineCustomIntVariable("pg_haops.hook_timeout", "Maximum run time of a pg_haops.on_... command.", NULL,
							&ha_guc_hook_timeout_ms, 10000, 100, 600000, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
}
