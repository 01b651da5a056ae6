/*
 * member_query.h: logs in to a member's PostgreSQL by the cluster's key. The password never leaves these functions.
 */
#ifndef HA_PGTOOLS_MEMBER_QUERY_H
#define HA_PGTOOLS_MEMBER_QUERY_H

#include "pgtools/login.h"
#include "pgtools/pgconn.h"

typedef struct HaMemberLogin
{
	const HaKey *key;
	const HaMember *member;
	const char *application;
	HaUs limit_us;
	const char *database; /* NULL = HA_LOGIN_DATABASE */
	bool replication;
} HaMemberLogin;

/* As ha_pgconn_ask() and ha_pgconn_open(). */
extern bool ha_member_query(const HaMemberLogin *login, const char *sql, char *text, size_t size, HaFault *fault);
extern struct pg_conn *ha_member_connect(const HaMemberLogin *login, HaFault *fault);

/* Copies a file of that size from its data directory, durably. One that is missing is no fault, and is not written. */
extern bool
ha_member_copy_file(const HaMemberLogin *login, const char *from, uint32_t size, const char *to, HaFault *fault);

#endif
