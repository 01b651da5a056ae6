/*
 * relay_process.c: see relay_process.h.
 */
#include "runtime/server/compat.h"

#include "etcd/server/relay_process.h"

#include <sys/socket.h>

#include "common/clock.h"
#include "common/helper.h"
#include "etcd/pure/options.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "runtime/server/workers.h"
#include "utils/guc.h"
#include "utils/memutils.h"

static char *setting[HA_ETCD_OPTION_COUNT];
static int ends[2];

static bool
uses_etcd(void)
{
	static HaStatus status;

	return ha_shmem != NULL && ha_shmem_status(&status) && ha_config_arbiter(&status.config) != 0;
}

static const char *
show_consensus(void)
{
	return uses_etcd() ? "etcd" : "builtin";
}

static bool
check_endpoints(char **value, void **extra, GucSource source)
{
	HaEtcdEndpoints endpoints;
	const char *wrong = (*value)[0] != '\0' ? ha_etcd_endpoints_parse(*value, false, &endpoints) : NULL;

	if (wrong != NULL)
		GUC_check_errmsg("invalid value for parameter \"pg_haops.etcd_endpoints\": %s", wrong);
	return wrong == NULL;
}

void
ha_relay_define(void)
{
	static char *unused;

	for (int i = 0; i < HA_ETCD_OPTION_COUNT; i++)
		DefineCustomStringVariable(ha_etcd_option_names[i].setting, ha_etcd_option_names[i].description, NULL,
								   &setting[i], "", PGC_SIGHUP, GUC_SUPERUSER_ONLY,
								   i == HA_ETCD_ENDPOINTS ? check_endpoints : NULL, NULL, NULL);
	DefineCustomStringVariable("pg_haops.consensus", "Shows the kind of quorum: builtin or etcd.",
							   "Use the command pg_haops consensus to change it.", &unused, "builtin", PGC_INTERNAL,
							   GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL, show_consensus);
}

void
ha_relay_make_socket(void)
{
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		ereport(FATAL, errmsg("pg_haops: could not create a socket pair: %m"));
}

int
ha_relay_socket(void)
{
	return ends[0];
}

/* True if one has changed. */
static bool
update_options(char *option[HA_ETCD_OPTION_COUNT])
{
	bool changed = false;

	for (int i = 0; i < HA_ETCD_OPTION_COUNT; i++)
	{
		const char *wanted = psprintf("--%s=%s", ha_etcd_option_names[i].option, setting[i]);

		if (option[i] != NULL && strcmp(option[i], wanted) == 0)
			continue;
		if (option[i] != NULL)
			pfree(option[i]);
		option[i] = MemoryContextStrdup(TopMemoryContext, wanted);
		changed = true;
	}
	return changed;
}

bool
ha_relay_keep(void)
{
	static char program[MAXPGPATH];
	static char directory[MAXPGPATH];
	static char *argv[3 + HA_ETCD_OPTION_COUNT + 1] = {program, "relay", directory};
	static char logged[HA_HELPER_ERROR_SIZE];
	static HaHelper helper;

	if (!uses_etcd())
	{
		ha_child_stop(&helper.child, 0);
		return false;
	}
	if (update_options(argv + 3))
	{
		ha_child_stop(&helper.child, 0);
		ha_workers_program(program);
		ha_guc_state_path(NULL, directory);
		ha_helper_init_reader(&helper, program, "relay", ends[1]);
		helper.argv = argv;
	}
	if (ha_helper_serve(&helper, ha_clock_now()) && strcmp(logged, helper.error) != 0)
	{
		strlcpy(logged, helper.error, sizeof(logged));
		ereport(WARNING, errmsg("%s", helper.error));
	}
	return !ha_child_runs(&helper.child);
}
