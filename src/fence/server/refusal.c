/*
 * refusal.c: see refusal.h.
 */
#include "runtime/server/compat.h"

#include "fence/server/refusal.h"

#include "runtime/server/guc.h"

void
ha_refusal_for_lease(const HaGateView *view)
{
	HaStatus *status = palloc(sizeof(HaStatus));
	const HaMember *leader = NULL;

	pg_atomic_fetch_add_u64(&ha_shmem->refused, 1);
	if (ha_shmem_status(status) && status->leader != status->id)
		leader = ha_config_member(&status->config, status->leader);
	ereport(ERROR,
			(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
			 errmsg("the transaction is refused: this server does not hold the lease of the leader"),
			 leader != NULL ?
				 errdetail("The leader of term %llu is member \"%s\" at %s, port %u.",
						   (unsigned long long) status->term, leader->name, leader->sql_host, leader->sql_port) :
				 view->gate.open ? errdetail("This server leads term %llu, but no majority of the members answers it.",
											 (unsigned long long) view->gate.term) :
								   errdetail("No leader is known in term %llu.", (unsigned long long) status->term),
			 errhint("Nothing was committed on this server. Send the transaction again to the leader.")));
}

void
ha_refusal_for_lag(void)
{
	pg_atomic_fetch_add_u64(&ha_shmem->refused, 1);
	ereport(ERROR,
			(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
			 errmsg("the transaction is refused: no standby that could take over is near enough"),
			 errdetail("Each is blocked, or lags by more than pg_haops.async_lag_limit (%d kB).",
					   ha_guc_async_lag_limit_kb),
			 errhint("Nothing was committed on this server. pg_stat_replication tells how far the standbys are.")));
}
