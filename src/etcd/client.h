/*
 * client.h: blocking requests to etcd's JSON gateway.
 *
 * A request that fails goes to the next endpoint, so it must be safe to repeat. Files are read when a connection or a
 * login needs them: a renewed certificate or password needs no restart.
 */
#ifndef HA_ETCD_CLIENT_H
#define HA_ETCD_CLIENT_H

#include <curl/curl.h>
#include <jansson.h>

#include "common/fault.h"
#include "common/pure/types.h"
#include "etcd/pure/options.h"

typedef struct HaEtcd
{
	HaEtcdOptions options;
	HaEtcdEndpoints endpoints;
	CURL *handle[HA_ETCD_ENDPOINTS_MAX]; /* each keeps its connection */
	int current;
	long timeout_ms; /* for one endpoint; the caller may change it */
	int doublings;	 /* of that timeout, while etcd is slow */
	HaUs slow_us;	 /* when a call last failed or was slow */
	char token[2048];
	HaUs login_us;	 /* no login before: each costs etcd a password hash */
	HaFault refusal; /* of the last login */
} HaEtcd;

/* Checks the options, whose texts stay the caller's. Does not connect yet. */
extern bool ha_etcd_open(HaEtcd *etcd, const HaEtcdOptions *options, HaFault *fault);

/* POST; takes the request's reference. NULL with a fault that names the endpoint. */
extern json_t *ha_etcd_call(HaEtcd *etcd, const char *path, json_t *request, HaFault *fault);

/* GET from the endpoint that answered last. The caller frees the text. NULL unless the status is 200. */
extern char *ha_etcd_get_page(HaEtcd *etcd, const char *path);

/* Lets the next request begin with another endpoint, which keeps all connections and the token alive. */
extern void ha_etcd_rotate(HaEtcd *etcd);

/* How much of its quota the database takes; 0 if the metrics do not say, and -1 if they could not be read. */
extern int ha_etcd_used_percent(HaEtcd *etcd);

#endif
