/*
 * listing.c: see listing.h.
 */
#include "etcd/listing.h"

#include "common/clock.h"
#include "common/path.h"
#include "etcd/kv.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"
#include "etcd/pure/value.h"

json_t *
ha_listing_of(const HaStatus *status, bool with_time)
{
	const HaConfig *config = &status->config;
	json_t *members = json_array();

	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		HaPath address = ha_path(strchr(member->sql_host, ':') != NULL ? "[%s]:%u" : "%s:%u", member->sql_host,
								 member->sql_port);

		if (!ha_member_is_arbiter(member))
			json_array_append_new(members,
								  json_pack("{s:s,s:s?,s:s}", "name", member->name, "address",
											member->sql_port != 0 ? address.text : NULL, "state",
											ha_state_name(ha_members_row(status, member).state, HA_LANGUAGE_EN)));
	}
	return json_pack("{s:s,s:s,s:s?,s:I,s:b,s:o,s:I}", "cluster", status->cluster_name, "id",
					 ha_uuid_text(&status->cluster).text, "leader", ha_members_name(status, status->leader), "term",
					 (json_int_t) status->term, "ready", ha_readiness(status, NULL) == HA_READINESS_READY, "members",
					 members, "updated", (json_int_t) (with_time ? ha_clock_wall_us() / HA_SECOND_US : 0));
}

static void
add_listing(json_t *all, const json_t *found, const char *key)
{
	const char *slash = strrchr(key, '/');
	json_t *listing = slash != NULL && strcmp(slash + 1, HA_LISTING_KEY) == 0 ? ha_kv_parse(found, key) : NULL;
	json_int_t now = ha_clock_wall_us() / HA_SECOND_US;
	json_int_t updated;
	const char *name;

	if (json_unpack(listing, "{s:s,s:I}", "cluster", &name, "updated", &updated) == 0 && updated > 0)
	{
		json_object_set_new(listing, "prefix", json_stringn(key, (size_t) (slash + 1 - key)));
		json_object_set_new(listing, "age_seconds", json_integer(now > updated ? now - updated : 0));
		json_array_append(all, listing);
	}
	json_decref(listing);
}

json_t *
ha_listing_read_all(HaEtcd *etcd, HaFault *fault)
{
	json_t *found = ha_kv_read(etcd, etcd->options.value[HA_ETCD_PREFIX], fault);
	json_t *all = found != NULL ? json_array() : NULL;

	for (void *at = json_object_iter(found); at != NULL; at = json_object_iter_next(found, at))
		add_listing(all, found, json_object_iter_key(at));
	json_decref(found);
	return all;
}
