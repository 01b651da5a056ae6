/*
 * patroni.c: see patroni.h.
 */
#include "etcd/patroni.h"

#include <stdlib.h>

#include "common/path.h"
#include "common/pure/quantity.h"
#include "etcd/kv.h"
#include "web/pure/health.h"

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

static bool
is_among(const char *name, const char *names)
{
	return strstr(names, ha_path(" %s ", name).text) != NULL;
}

static bool
is_set(const json_t *value)
{
	return !json_is_false(value) && !json_is_null(value);
}

static void
add_name(char *list, size_t size, const char *prefix, const char *name)
{
	size_t used = strlen(list);

	snprintf(list + used, size - used, "%s%s%.64s", used > 0 ? ", " : "", prefix, name);
	ha_fault_clean(list);
}

/* The result is pasted into a shell, and must be valid in pg_haops.web_tags. It is empty otherwise. */
static HaPath
web_tag(const json_t *tags, const char *name)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:/";
	const json_t *value = json_object_get(tags, name);
	HaPath text = strcmp(name, HA_HEALTH_NO_LOAD_BALANCE) == 0 || json_is_true(value) ? ha_path("true") :
		json_is_integer(value) ? ha_path("%" JSON_INTEGER_FORMAT, json_integer_value(value)) :
								 ha_path("%s", json_is_string(value) ? json_string_value(value) : "");

	if (text.text[0] == '\0' || text.text[strspn(text.text, plain)] != '\0' || name[strspn(name, plain)] != '\0')
		return (HaPath){""};
	return ha_path("%s=%s", name, text.text);
}

static void
read_other_tags(json_t *tags, HaPatroniMember *member)
{
	const char *name;
	json_t *value;

	json_object_foreach(tags, name, value)
	{
		HaPath tag = web_tag(tags, name);
		size_t used = strlen(member->web_tags);

		if (!is_set(value) || is_among(name, " nofailover failover_priority nosync clonefrom ") ||
			(strcmp(name, HA_HEALTH_NO_LOAD_BALANCE) == 0 && number(tags, name, 0) == 0))
			continue;
		if (tag.text[0] == '\0' || is_among(name, " replicatefrom nostream sync_priority ") ||
			used + strlen(tag.text) + 2 > sizeof(member->web_tags))
			add_name(member->lost_tags, sizeof(member->lost_tags), "", name);
		else
			snprintf(member->web_tags + used, sizeof(member->web_tags) - used, "%s%.200s", used > 0 ? "," : "",
					 tag.text);
	}
}

/* The timing of Patroni's own loop, and what stands in PostgreSQL's files anyway, are not worth a line. */
static void
read_lost_options(json_t *options, const char *prefix, HaPatroni *patroni)
{
	static const char known[] = " ttl loop_wait retry_timeout pause synchronous_mode synchronous_node_count"
								" synchronous_mode_strict slots postgresql parameters pg_hba pg_ident use_pg_rewind"
								" use_slots ";
	const char *name;
	json_t *value;

	json_object_foreach(options, name, value)
	{
		if (is_set(value) && !is_among(name, known))
			add_name(patroni->lost_options, sizeof(patroni->lost_options), prefix, name);
	}
}

/* Rules that do not fit are cut, and then neither match the file nor fit into the cluster's settings. */
static void
read_rules(const json_t *lines, char rules[HA_AUTH_RULES_SIZE])
{
	for (size_t i = 0; i < json_array_size(lines); i++)
	{
		const char *line = json_string_value(json_array_get(lines, i));
		size_t used = strlen(rules);

		snprintf(rules + used, HA_AUTH_RULES_SIZE - used, "%s\n", line != NULL ? line : "");
	}
}

static void
read_member(const json_t *found, const char *key, const char *name, HaPatroniMember *member)
{
	json_t *value = ha_kv_parse(found, key);
	json_t *tags = json_object_get(value, "tags");
	const char *url = json_string_value(json_object_get(value, "conn_url"));
	int priority = number(tags, "nofailover", 0) != 0 ? 0 : number(tags, "failover_priority", 1);

	if (url != NULL && strstr(url, "//") != NULL)
		url = strchr(url, '@') != NULL ? strrchr(url, '@') + 1 : strstr(url, "//") + 2;
	copy_text(member->name, name, "");
	copy_text(member->address, url, "/");
	member->priority = priority == 1 ? -1 : priority == 0 ? 0 : PRIORITY_OF_1 - 1 + priority;
	member->never_sync = number(tags, "nosync", 0) != 0;
	member->clone_from = number(tags, "clonefrom", 0) != 0;
	read_other_tags(tags, member);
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
		 ha_fault(fault, "specify the scope from patroni.yml, or /NAMESPACE/SCOPE", "etcd has no Patroni cluster at %s",
				  prefix.text));

	*patroni = (HaPatroni){.system_id = id != NULL ? strtoull(id, NULL, 10) : 0,
						   .paused = number(config, "pause", 0) != 0,
						   .ttl_s = number(config, "ttl", DEFAULT_TTL_S),
						   .sync = number(config, "synchronous_mode", 0) != 0 ?
							   number(config, "synchronous_node_count", 1) :
							   0,
						   .sync_strict = number(config, "synchronous_mode_strict", 0) != 0,
						   .permanent_slots = json_object_size(json_object_get(config, "slots")) > 0};
	patroni->standbys_restore = json_unpack(config, "{s:{s:{s:s}}}", "postgresql", "recovery_conf", "restore_command",
											&(const char *){NULL}) == 0;
	read_lost_options(config, "", patroni);
	read_lost_options(json_object_get(config, "postgresql"), "postgresql.", patroni);
	read_rules(json_object_get(json_object_get(config, "postgresql"), "pg_hba"), patroni->rules[HA_AUTH_HBA]);
	read_rules(json_object_get(json_object_get(config, "postgresql"), "pg_ident"), patroni->rules[HA_AUTH_IDENT]);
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
