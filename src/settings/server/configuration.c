/*
 * configuration.c: see configuration.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/configuration.h"

#include <unistd.h>

#include <sys/stat.h>

#include "access/xlogrecovery.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/fault.h"
#include "common/files.h"
#include "common/pure/foreign_message.h"
#include "pgtools/postmaster_opts.h"
#include "replication/server/shmem.h"
#include "settings/server/shmem.h"
#include "status/pure/members.h"
#include "settings/server/fitness.h"
#include "replication/syncrep.h"
#include "replication/server/orders.h"
#include "runtime/server/shmem.h"
#include "utils/timestamp.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

#define LIMIT_MS 10000
#define REFRESH_US (4000 * HA_US_PER_MS)
#define REFRESH_POLL_MS 10
#define AGAIN_US (60 * 1000 * HA_US_PER_MS)	   /* for errors in included files that nobody has reloaded */
#define AGAIN_BAD_US (3 * 1000 * HA_US_PER_MS) /* and for their mend */

void
ha_configuration_add_setting(StringInfo text, const char *name, const char *value)
{
	appendStringInfo(text, "%s = '", name);
	for (const char *c = value; *c != '\0'; c++)
	{
		if (*c == '\'' || *c == '\\' || *c == '\n')
			appendStringInfoChar(text, *c == '\'' ? '\'' : '\\');
		appendStringInfoChar(text, *c == '\n' ? 'n' : *c);
	}
	appendStringInfoString(text, "'\n");
}

const ConfigVariable *
ha_configuration_command_line(void)
{
	HaPostmasterOpts options = ha_postmaster_opts_open(DataDir);
	ConfigVariable *head = NULL;
	ConfigVariable **tail = &head;

	while (ha_postmaster_opts_next(&options))
	{
		if (options.by_letter)
			continue;
		*tail = palloc0(sizeof(ConfigVariable));
		(*tail)->name = pstrdup(options.name);
		(*tail)->value = pstrdup(options.value);
		tail = &(*tail)->next;
	}
	ha_postmaster_opts_close(&options);
	return head;
}

/* When the files changed last that are no includes. */
static int64
changed_at(void)
{
	const char *const file[] = {ConfigFileName, PG_AUTOCONF_FILENAME};
	int64 sum = 0;

	for (size_t i = 0; i < lengthof(file); i++)
	{
		struct stat st;

		if (stat(file[i], &st) == 0)
			sum += (int64) st.st_mtim.tv_sec * 1000000000 + st.st_mtim.tv_nsec;
	}
	return sum;
}

bool
ha_configuration_begin_child(HaChild *child, char *const argv[])
{
	char **environment;
	bool ok;
	int count = 0;

	/* The server's own, by which it finds its locales and libraries; but what it complains of is to be understood. */
	while (environ[count] != NULL)
		count++;
	environment = palloc((count + 2) * sizeof(char *));
	count = 0;
	for (int i = 0; environ[i] != NULL; i++)
	{
		if (strncmp(environ[i], "LC_ALL=", 7) != 0 && strncmp(environ[i], "NOTIFY_SOCKET=", 14) != 0)
			environment[count++] = environ[i];
	}
	environment[count++] = "LC_ALL=C";
	environment[count] = NULL;
	ok = ha_child_start(child, argv, environment, LIMIT_MS, ha_clock_now());
	pfree(environment);
	return ok;
}

/* It prints a setting, if it can read the files, and ends before it looks at the data directory. */
static void
begin(HaChild *child)
{
	char *config = psprintf("config_file=%s", ConfigFileName);
	char *const argv[] = {my_exec_path, "-D", DataDir, "-c", config, "-c", "lc_messages=C", "-C", "port", NULL};

	(void) ha_configuration_begin_child(child, argv);
	pfree(config);
}

/* "... LOG:  unrecognized configuration parameter "wrk_mem" in file "..." line 830" */
static void
tell(char *output)
{
	char *cause = strstr(output, "LOG:  ");

	while (cause != NULL && ha_foreign_find(cause, HA_FOREIGN_MISSING_INCLUDE) == cause + strlen("LOG:  "))
		cause = strstr(cause + 1, "LOG:  ");
	cause = cause != NULL ? cause + strlen("LOG:  ") : output;
	cause[strcspn(cause, "\n")] = '\0';
	if (ha_foreign_says(cause, HA_FOREIGN_NEAR_TOKEN)) /* it may be a password that has lost its quotes */
		cause[ha_foreign_find(cause, HA_FOREIGN_NEAR_TOKEN) - cause] = '\0';
	ha_fault_clean(cause);
	ha_shmem_say(HA_EVENT(HA_EV_MISCONFIGURED, cause));
}

bool
ha_configuration_prevents_start(void)
{
	return pg_atomic_read_u32(&ha_replication_shmem->misconfigured) != 0 ||
		(pg_atomic_read_u32(&ha_settings_shmem->unfit) & HA_UNFIT_TO_START) != 0;
}

void
ha_configuration_refresh(void)
{
	uint32 wish = pg_atomic_add_fetch_u32(&ha_settings_shmem->configuration_wishes, 1);
	HaUs until_us = ha_clock_boot_us() + REFRESH_US;

	while ((int32) (wish - pg_atomic_read_u32(&ha_settings_shmem->configuration_answers)) > 0 &&
		   ha_clock_boot_us() < until_us)
	{
		ha_shmem_wake(&ha_shmem->maintenance_proc);
		(void) WaitLatch(NULL, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, REFRESH_POLL_MS, PG_WAIT_EXTENSION);
		CHECK_FOR_INTERRUPTS();
	}
}

bool
ha_configuration_lacks_orders(void)
{
	static HaOrders orders;

	return ha_box_read(&ha_replication_shmem->orders_box, ha_replication_shmem->orders, &orders, sizeof(orders)) &&
		ha_orders_number != (int) orders.number;
}

/* It ends with 1 for an error in the files, with 2 when one is missing. Anything else says nothing about them. */
static void
judge(HaChild *child)
{
	bool bad = child->exit_code == 1 || child->exit_code == 2;

	child->output[Min(child->output_bytes, sizeof(child->output) - 1)] = '\0';
	if (!bad && child->exit_code != 0)
		return;
	if (!bad && ha_configuration_lacks_orders())
		kill(PostmasterPid, SIGHUP); /* the one that came with them was refused */
	if (pg_atomic_exchange_u32(&ha_replication_shmem->misconfigured, bad) == bad)
		return;
	WakeupRecovery();
	if (bad)
		tell(child->output);
	else
		ha_shmem_say(HA_EVENT(HA_EV_CONFIG_READABLE));
}

void
ha_configuration_look(bool reloaded)
{
	static HaChild child;
	static int64 tried = 0;
	static TimestampTz taken_at = 0;
	static bool refused = false;
	static uint32 answers = 0; /* the wishes that the child will answer */
	uint32 wishes = pg_atomic_read_u32(&ha_settings_shmem->configuration_wishes);
	static HaUs tried_us = 0;
	HaUs now_us = ha_clock_now().boot_us;
	HaUs again_us = pg_atomic_read_u32(&ha_replication_shmem->misconfigured) != 0 ? AGAIN_BAD_US : AGAIN_US;
	int64 changed = changed_at();

	ha_fitness_look(reloaded || changed != tried || wishes != answers);

	/* ProcessConfigFile() sets PgReloadTime when it takes something over (15 to 19). */
	refused = refused || (reloaded && PgReloadTime == taken_at);
	taken_at = PgReloadTime;
	if (ha_child_runs(&child))
	{
		if (ha_child_serve(&child, ha_clock_now()))
			judge(&child);
		return;
	}
	pg_atomic_write_u32(&ha_settings_shmem->configuration_answers, answers);
	if (changed == tried && !refused && now_us - tried_us < again_us && wishes == answers)
		return;
	answers = wishes;
	tried_us = now_us;
	tried = changed;
	refused = false;
	begin(&child);
}

/* ---- Are the ha worker's orders in force? ---- */

#define NOT_IN_CHARGE_US (5000 * HA_US_PER_MS) /* a reload takes its time */

/*
 * They are not when server.conf is not included, when synchronous_standby_names stands where it counts more, or when no
 * reload has come since they were given. Files that can't be read override nothing.
 */
static uint32
find_order_blocks(void)
{
	static HaUs wrong_since_us = 0;
	static HaOrders orders;
	static TimestampTz reloaded_last_turn = 0;
	static TimestampTz reloaded_before_orders = 0;
	uint32 number = orders.number;
	bool known = ha_box_read(&ha_replication_shmem->orders_box, ha_replication_shmem->orders, &orders, sizeof(orders));
	bool read = ha_orders_number == (int) orders.number;

	reloaded_before_orders = orders.number != number ? reloaded_last_turn : reloaded_before_orders;
	reloaded_last_turn = PgReloadTime;
	if (!known || pg_atomic_read_u32(&ha_replication_shmem->misconfigured) != 0 ||
		(read && strcmp(SyncRepStandbyNames, orders.sync_names) == 0))
		wrong_since_us = 0;
	else if (wrong_since_us == 0)
		wrong_since_us = ha_clock_boot_us();
	if (wrong_since_us == 0 || ha_clock_boot_us() - wrong_since_us < NOT_IN_CHARGE_US)
		return 0;
	return HA_BLOCK_NOT_IN_CHARGE | (!read && PgReloadTime == reloaded_before_orders ? HA_BLOCK_NO_RELOAD : 0);
}

uint32
ha_configuration_order_blocks(void)
{
	static uint32 told = 0;
	uint32 blocks = find_order_blocks();

	if (blocks == told)
		return blocks;
	told = blocks;
	if (blocks == 0)
		ha_shmem_say(HA_EVENT(HA_EV_SETTINGS_IN_FORCE));
	else if (blocks & HA_BLOCK_NO_RELOAD)
		ha_shmem_say(HA_EVENT(HA_EV_NO_RELOAD));
	else
	{
		ha_shmem_say(HA_EVENT(HA_EV_OVERRIDDEN));
		ereport(WARNING,
				errmsg("pg_haops: server.conf is not included, or its value of synchronous_standby_names is "
					   "overridden"),
				errdetail("This member cannot become the leader."),
				errhint("postgresql.conf must end with the include of server.conf, and postgresql.auto.conf must"
						" not set synchronous_standby_names."));
	}
	return blocks;
}
