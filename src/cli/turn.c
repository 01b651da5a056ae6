/*
 * turn.c: see turn.h.
 */
#include "cli/turn.h"
#include "drive/bring.h"
#include "io/login.h"
#include "io/pgconn.h"

#define TURN_NAME "pg_haops restart"

bool
ha_turn_take(const HaReach *reach, const HaMember *leader, HaFault *fault)
{
	static struct pg_conn *session;
	char other[128];

	if (!ha_pgconn_ask_on(session, "SELECT 1 WHERE NOT pg_is_in_recovery()", other, sizeof(other), reach->limit_us,
						  fault) ||
		other[0] == '\0')
	{
		ha_pgconn_close(session);
		session = ha_bring_open(&reach->contact.key, leader, fault);
	}
	if (!ha_pgconn_ask_on(
			session,
			"SET application_name = '" TURN_NAME "'; SET tcp_keepalives_idle = 20; SET idle_session_timeout = 0;"
			" SELECT format('%s, in process %s of the leader', host(client_addr), pid) FROM pg_stat_activity"
			" WHERE application_name = '" TURN_NAME "' AND pid <> pg_backend_pid()"
			" AND usename IN ('" HA_LOGIN_ROLE "', '" HA_LOGIN_ROLE_2 "') LIMIT 1",
			other, sizeof(other), reach->limit_us, fault))
		return false;
	ha_fault_clean(other);
	return other[0] == '\0' || ha_fault(fault, "wait for its end", "another restart or reinit runs, from %s", other);
}
