/*
 * patroni.c: see patroni.h.
 */
#include "etcd/patroni.h"

#include <stdlib.h>

#include "common/path.h"
#include "common/pure/quantity.h"
#include "etcd/kv.h"

#define DEFAULT_TTL_S 30
#define PRIORITY_OF_1 100 /* Patroni's default is 1, ours 100 */

static void
add_v2_nodes(const json_t *node, json_t *found)
{
	const json_t *nodes = json_object_get(node, "nodes");

	json_object_set(found, json_string_value(json_object_get(node, "key")), json_object_get(node, "value"));
	for (size_t i = 0; i < json_array_size(nodes); i++)
		add_v2_nodes(json_array_get(nodes, i), found);
}

static json_t *
read_keys(HaEtcd *etcd, const char *prefix, HaFault *fault)
{
	json_t *found = ha_kv_read(etcd, prefix, fault);
	char *page = found != NULL && json_object_size(found) == 0 ?
		ha_etcd_get_page(etcd, ha_path("/v2/keys%s?recursive=true&quorum=true", prefix).text) :
		NULL;
	json_t *answer = page != NULL ? json_loads(page, 0, NULL) : NULL;

	add_v2_nodes(json_object_get(answer, "node"), found);
	json_decref(answer);
	free(page);
	return found;
}

/* Patroni stores what the user's YAML had: true, "on", 1. */
static int
number(const json_t *object, const char *key, int usual)
{
	const json_t *value = json_object_get(object, key);
	const char *text = json_string_value(value);
	json_int_t result = json_is_boolean(value) ? json_is_true(value) :
		json_is_integer(value)				   ? json_integer_value(value) :
												 usual;
	bool on;

	if (text != NULL)
		result = strcmp(text, "quorum") == 0 ? 1 : ha_quantity_bool(text, &on) == NULL ? on : strtol(text, NULL, 10);
	return result < 0 ? 0 : result > 900 ? 900 : (int) result;
}

static void
copy_text(char to[HA_PATRONI_NAME_SIZE], const char *from, const char *ends)
{
	snprintf(to, HA_PATRONI_NAME_SIZE, "%.*s", from != NULL ? (int) strcspn(from, ends) : 0, from != NULL ? from : "");
	ha_fault_clean(to);
}

static void
read_member(const json_t *found, const char *key, const char *name, HaPatroniMember *member)
{
	json_t *value = ha_kv_parse(found, key);
	const json_t *tags = json_object_get(value, "tags");
	const char *url = json_string_value(json_object_get(value, "conn_url"));
	int priority = number(tags, "nofailover", 0) != 0 ? 0 : number(tags, "failover_priority", 1);

	if (url != NULL && strstr(url, "//") != NULL)
		url = strchr(url, '@') != NULL ? strrchr(url, '@') + 1 : strstr(url, "//") + 2;
	copy_text(member->name, name, "");
	copy_text(member->address, url, "/");
	member->priority = priority == 1 ? -1 : priority == 0 ? 0 : PRIORITY_OF_1 - 1 + priority;
	member->never_sync = number(tags, "nosync", 0) != 0;
	member->clone_from = number(tags, "clonefrom", 0) != 0;
	json_decref(value);
}

bool
ha_patroni_read(HaEtcd *etcd, const char *scope, HaPatroni *patroni, HaFault *fault)
{
	HaPath prefix = ha_path("%s%.200s/", scope[0] == '/' ? "" : "/service/", scope);
	HaPath members = ha_path("%smembers/", prefix.text);
	json_t *found = read_keys(etcd, prefix.text, fault);
	json_t *config = ha_kv_parse(found, ha_path("%sconfig", prefix.text).text);
	const char *id = json_string_value(json_object_get(found, ha_path("%sinitialize", prefix.text).text));
	bool ok = found != NULL &&
		(id != NULL ||
		 ha_fault(fault, "give the scope from patroni.yml, or /NAMESPACE/SCOPE", "etcd has no Patroni cluster at %s",
				  prefix.text));

	*patroni = (HaPatroni){.system_id = id != NULL ? strtoull(id, NULL, 10) : 0,
						   .paused = number(config, "pause", 0) != 0,
						   .ttl_s = number(config, "ttl", DEFAULT_TTL_S),
						   .sync = number(config, "synchronous_mode", 0) != 0 ?
							   number(config, "synchronous_node_count", 1) :
							   0,
						   .sync_strict = number(config, "synchronous_mode_strict", 0) != 0,
						   .permanent_slots = json_object_size(json_object_get(config, "slots")) > 0};
	copy_text(patroni->leader, json_string_value(json_object_get(found, ha_path("%sleader", prefix.text).text)), "");
	for (void *at = json_object_iter(found); ok && at != NULL; at = json_object_iter_next(found, at))
	{
		const char *key = json_object_iter_key(at);

		if (strncmp(key, members.text, strlen(members.text)) != 0)
			continue;
		ok = patroni->member_count < HA_MEMBERS_MAX - 1 ||
			ha_fault(fault, NULL, "with etcd, a cluster can have at most %d servers", HA_MEMBERS_MAX - 1);
		read_member(found, key, key + strlen(members.text), &patroni->member[patroni->member_count++]);
	}
	json_decref(config);
	json_decref(found);
	return ok;
}
