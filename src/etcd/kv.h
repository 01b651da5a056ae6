/*
 * kv.h: keys and transactions in the gateway's JSON. Arguments of type json_t * give up their reference.
 */
#ifndef HA_ETCD_KV_H
#define HA_ETCD_KV_H

#include "etcd/client.h"

/* Conditions */
extern json_t *ha_kv_equals(const char *key, const void *value, size_t size);
extern json_t *ha_kv_exists(const char *key, bool exists);

/* Operations */
extern json_t *ha_kv_put(const char *key, const void *value, size_t size);
extern json_t *ha_kv_get_prefix(const char *prefix);
extern json_t *ha_kv_delete_prefix(const char *prefix);

typedef struct HaKvResult
{
	bool succeeded;
	json_t *found; /* an object of the keys that were read; the values are strings of any bytes. The caller frees it */
} HaKvResult;

/* One linearizable transaction, of three arrays; NULL is an empty one. `result` may be NULL. */
extern bool
ha_kv_txn(HaEtcd *etcd, json_t *conditions, json_t *then, json_t *otherwise, HaKvResult *result, HaFault *fault);

/* As HaKvResult.found; NULL with a fault. */
extern json_t *ha_kv_read(HaEtcd *etcd, const char *prefix, HaFault *fault);

/* The value of a key that was read, as JSON. NULL if it is missing or no JSON. */
extern json_t *ha_kv_parse(const json_t *found, const char *key);

#endif
