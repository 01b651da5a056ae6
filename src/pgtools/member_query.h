/*
 * member_query.h: the targets of queries (pgconn.h) that log in to a member's PostgreSQL by the cluster's key.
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

/* This function resolves the member's host, so a target is meant to be used at once. */
extern HaPgTarget ha_member_login(const HaMemberLogin *login);

/* This is the usual login of a command. It has ten seconds, and its faults name the member. */
extern HaPgTarget ha_member_target(const HaKey *key, const HaMember *member);

/* A command calls this with its --timeout, so that no such query waits longer. */
extern void ha_member_shorten_limit(HaUs limit_us);

/* Copies a file of that size from its data directory, durably. One that is missing is no fault, and is not written. */
extern bool
ha_member_copy_file(const HaMemberLogin *login, const char *from, uint32_t size, const char *to, HaFault *fault);

#endif
