/*
 * list.h: reads the setting pg_haops.poolers, which says where the admin consoles of PgBouncer are.
 *
 * Entries are separated by commas. An entry consists of KEY=VALUE words, and a value with a blank or a comma stands in
 * double or single quotes.
 */
#ifndef HA_POOLER_LIST_H
#define HA_POOLER_LIST_H

#include "common/fault.h"
#include "consensus/pure/config.h"

#define HA_POOLERS_MAX 16
#define HA_POOLER_VALUE_SIZE 256
#define HA_POOLERS_SETTING_SIZE 8192
#define HA_POOLERS_SETTING_SQL "SELECT current_setting('pg_haops.poolers')"

/* The keys before HA_POOLER_FILE are options of libpq. */
typedef enum HaPoolerKey
{
	HA_POOLER_HOST,
	HA_POOLER_PORT,
	HA_POOLER_USER,
	HA_POOLER_PASSFILE,
	HA_POOLER_SSLMODE,
	HA_POOLER_SSLROOTCERT,
	HA_POOLER_SSLCERT,
	HA_POOLER_SSLKEY,
	HA_POOLER_FILE, /* The databases in this file on the pooler's machine are pointed at the leader. */
	HA_POOLER_VIA,	/* The pooler reaches the leader at this fixed address. An entry has either `file` or `via`. */
	HA_POOLER_KEY_COUNT
} HaPoolerKey;

extern const char *const ha_pooler_keys[HA_POOLER_KEY_COUNT];

typedef struct HaEndpoint
{
	char host[HA_HOST_SIZE];
	uint16_t port;
} HaEndpoint;

typedef struct HaPooler
{
	char value[HA_POOLER_KEY_COUNT][HA_POOLER_VALUE_SIZE]; /* A key that was not given has its default, or "". */
	char name[HA_HOST_SIZE + 16];						   /* Messages call the pooler HOST:PORT. */
	HaEndpoint console;
	HaEndpoint via; /* The port is 0 for a pooler with a file. */
} HaPooler;

typedef struct HaPoolerList
{
	int count;
	HaPooler pooler[HA_POOLERS_MAX];
} HaPoolerList;

/* The fault repeats no value, because that could be a password. */
extern bool ha_pooler_list_parse(const char *setting, HaPoolerList *list, HaFault *fault);

extern HaEndpoint ha_endpoint_of_member(const HaMember *member);
extern bool ha_endpoint_equal(const HaEndpoint *a, const HaEndpoint *b);
extern bool ha_endpoint_is_loopback(const HaEndpoint *endpoint);
extern bool ha_endpoint_is_member(const HaEndpoint *endpoint, const HaConfig *config);

#endif
