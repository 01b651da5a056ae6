/*
 * hosts.c: see hosts.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/hosts.h"

#include "peer/resolver.h"
#include "replication/server/shmem.h"
#include "runtime/server/guc.h"

static HaHost
published_address(const char *name)
{
	HaHostTable table = {0};
	HaHost unknown;

	(void) ha_box_read(&ha_replication_shmem->hosts_box, ha_replication_shmem->hosts, &table, sizeof(table));
	for (uint32 i = 0; i < Min(table.count, lengthof(table.name)); i++)
	{
		if (strcmp(table.name[i].text, name) == 0)
			return table.address[i];
	}
	strlcpy(unknown.text, name, sizeof(unknown.text));
	return unknown;
}

void
ha_hosts_install(void)
{
	char directory[MAXPGPATH];

	ha_guc_state_path(NULL, directory);
	ha_resolver_keep_in(directory);
	ha_resolver_delegate(published_address);
}

static void
log_line(void *self, const char *text)
{
	ereport(LOG, errmsg("pg_haops: %s", text));
}

static void
add_host(HaHostTable *table, const char *host, bool failing)
{
	if (!ha_address_can_change(host))
		return;
	strlcpy(table->name[table->count].text, host, HA_HOST_SIZE);
	table->address[table->count++] = ha_resolver_poll(host, failing, (HaTeller){log_line, NULL});
}

bool
ha_hosts_refresh(void)
{
	static HaStatus status;
	static HaHostTable published;
	HaHostTable table = {0};

	if (!ha_shmem_status(&status) || !status.has_config)
		return false;
	for (uint32 i = 0; i < status.config.member_count; i++)
	{
		const HaMember *member = &status.config.member[i];
		bool failing = member->id == status.id ?
			(status.reached_by & ~ha_config_arbiter(&status.config)) == 0 && !ha_config_is_single(&status.config) :
			!ha_set_has(status.reaches, member->id);

		add_host(&table, member->peer_host, failing);
		if (strcmp(member->sql_host, member->peer_host) != 0)
			add_host(&table, member->sql_host, failing);
	}
	if (memcmp(&table, &published, sizeof(table)) != 0)
	{
		published = table;
		ha_box_write(&ha_replication_shmem->hosts_box, ha_replication_shmem->hosts, &table, sizeof(table));
		pg_atomic_fetch_add_u32(&ha_replication_shmem->hosts_changes, 1);
		ha_shmem_wake(&ha_shmem->ha_proc);
	}
	return ha_resolver_expects_answer();
}

bool
ha_hosts_changed(void)
{
	static uint32 seen;
	uint32 before = seen;

	seen = pg_atomic_read_u32(&ha_replication_shmem->hosts_changes);
	return seen != before;
}
