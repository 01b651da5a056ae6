/*
 * store.c: see store.h.
 */
#include "etcd/store.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/path.h"
#include "etcd/kv.h"
#include "etcd/listing.h"
#include "etcd/pure/value.h"

static HaPath
key_of(const HaEtcd *etcd, const HaUuid *incarnation, const char *name)
{
	return ha_path("%s%s/%s", etcd->options.value[HA_ETCD_PREFIX], ha_uuid_text(incarnation).text, name);
}

static HaPath
listing_key(const HaEtcd *etcd)
{
	return ha_path("%s" HA_LISTING_KEY, etcd->options.value[HA_ETCD_PREFIX]);
}

static json_t *
put_value(const HaEtcd *etcd, const HaUuid *incarnation, const char *name, HaEtcdValue value)
{
	return ha_kv_put(key_of(etcd, incarnation, name).text, value.bytes, value.size);
}

static json_t *
put_listing(const HaEtcd *etcd, const HaStatus *status)
{
	json_t *listing = ha_listing_of(status, true);
	char *text = json_dumps(listing, JSON_COMPACT);
	json_t *put = text != NULL ? ha_kv_put(listing_key(etcd).text, text, strlen(text)) : NULL;

	free(text);
	json_decref(listing);
	return put;
}

/* etcd checks permission and space also for the branch that is not taken. */
static bool
is_writable(HaEtcd *etcd, HaFault *fault)
{
	return ha_kv_txn(etcd, NULL, NULL, json_pack("[o]", ha_kv_put(listing_key(etcd).text, "", 0)), NULL, fault);
}

/* ---- For the relay ---- */

static bool
read_state(HaEtcdStore *store, const json_t *found, HaArbiterState *state)
{
	const json_t *round = json_object_get(found, key_of(store->etcd, &store->incarnation, "round").text);
	const json_t *hard = json_object_get(found, key_of(store->etcd, &store->incarnation, "state").text);

	memset(state, 0, sizeof(*state));
	return round == NULL ||
		(ha_etcd_value_to_round((const uint8_t *) json_string_value(round), json_string_length(round), &state->round) &&
		 ha_etcd_value_to_state((const uint8_t *) json_string_value(hard), json_string_length(hard), &state->hard) &&
		 ha_uuid_equal(&state->hard.incarnation, &store->incarnation)) ||
		ha_fault(&store->fault, NULL, "this cluster's keys in etcd are damaged; run pg_haops consensus etcd");
}

static HaSwap
swap(void *self, const HaArbiterState *known, const HaArbiterRound *round, const HaHard *hard, HaArbiterState *found)
{
	HaEtcdStore *store = self;
	HaEtcd *etcd = store->etcd;
	const HaUuid *id = &store->incarnation;
	HaEtcdValue known_round = ha_etcd_value_of_round(&known->round);
	HaEtcdValue known_state = ha_etcd_value_of_state(&known->hard);
	HaKvResult result = {false, NULL};

	if (round == NULL && !store->writable && !is_writable(etcd, &store->fault))
		return HA_SWAP_UNKNOWN;
	store->writable =
		ha_kv_txn(etcd,
				  json_pack("[o,o]", ha_kv_equals(key_of(etcd, id, "round").text, known_round.bytes, known_round.size),
							ha_kv_equals(key_of(etcd, id, "state").text, known_state.bytes, known_state.size)),
				  json_pack("[o*,o*]",
							round != NULL ? put_value(etcd, id, "round", ha_etcd_value_of_round(round)) : NULL,
							hard != NULL ? put_value(etcd, id, "state", ha_etcd_value_of_state(hard)) : NULL),
				  json_pack("[o]", ha_kv_get_prefix(key_of(etcd, id, "").text)), &result, &store->fault) &&
		(result.succeeded || read_state(store, result.found, found));
	json_decref(result.found);
	return !store->writable ? HA_SWAP_UNKNOWN : result.succeeded ? HA_SWAP_DONE : HA_SWAP_DIFFERS;
}

static HaNow
now(void *self)
{
	(void) self;
	return ha_clock_now();
}

HaArbiterStore
ha_etcd_store(HaEtcdStore *store)
{
	return (HaArbiterStore){store, swap, now};
}

bool
ha_etcd_store_publish(HaEtcdStore *store, const HaStatus *status)
{
	store->writable = ha_kv_txn(store->etcd,
								json_pack("[o]",
										  ha_kv_exists(key_of(store->etcd, &store->incarnation, "round").text, true)),
								json_pack("[o]", put_listing(store->etcd, status)), NULL, NULL, &store->fault);
	return store->writable;
}

/* ---- For commands ---- */

bool
ha_etcd_store_check(HaEtcd *etcd, const HaUuid *cluster, HaFault *fault)
{
	const char *prefix = etcd->options.value[HA_ETCD_PREFIX];
	json_t *found = ha_kv_read(etcd, prefix, fault);
	json_t *listing = ha_kv_parse(found, listing_key(etcd).text);
	const char *owner = json_string_value(json_object_get(listing, "id"));
	bool ok = found != NULL;

	if (json_object_size(found) > 0 && (owner == NULL || strcmp(owner, ha_uuid_text(cluster).text) != 0))
		ok = ha_fault(
			fault,
			owner != NULL ?
				"specify another --etcd-prefix; if that cluster no longer exists, delete its keys with etcdctl del "
				"--prefix" :
				"specify another --etcd-prefix",
			"etcd prefix %s %s", prefix, owner != NULL ? "belongs to another cluster" : "already contains other keys");
	json_decref(listing);
	json_decref(found);
	return ok && (is_writable(etcd, fault) || ha_fault_prefix(fault, "could not write to %s in etcd: ", prefix));
}

bool
ha_etcd_store_create(HaEtcd *etcd, const HaStatus *status, HaFault *fault)
{
	const HaMember *member = ha_config_arbiter_member(&status->config);
	const HaUuid *id = &member->incarnation;
	const HaHard hard = {.cluster = status->cluster,
						 .system_id = status->system_id,
						 .id = member->id,
						 .incarnation = *id,
						 .run = 1,
						 .term = status->term,
						 .config = status->config};

	return ha_kv_txn(etcd, json_pack("[o]", ha_kv_exists(key_of(etcd, id, "round").text, false)),
					 json_pack("[o,o,o]",
							   put_value(etcd, id, "round", ha_etcd_value_of_round(&(HaArbiterRound){.sequence = 1})),
							   put_value(etcd, id, "state", ha_etcd_value_of_state(&hard)), put_listing(etcd, status)),
					 NULL, NULL, fault);
}

bool
ha_etcd_store_remove(HaEtcd *etcd, const HaUuid *incarnation, HaFault *fault)
{
	return ha_kv_txn(etcd, json_pack("[o]", ha_kv_exists(key_of(etcd, incarnation, "state").text, true)),
					 json_pack("[o,o]", ha_kv_delete_prefix(key_of(etcd, incarnation, "").text),
							   ha_kv_delete_prefix(listing_key(etcd).text)),
					 NULL, NULL, fault);
}
