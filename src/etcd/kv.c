/*
 * kv.c: see kv.h.
 */
#include "etcd/kv.h"

#include <openssl/evp.h>
#include <stdlib.h>

#include "common/path.h"

static json_t *
encode(const void *bytes, size_t size)
{
	char *text = malloc(size / 3 * 4 + 5);
	json_t *json = text != NULL ?
		json_stringn(text, (size_t) EVP_EncodeBlock((unsigned char *) text, bytes, (int) size)) :
		NULL;

	free(text);
	return json;
}

/* The gateway leaves out an empty value. */
static json_t *
decode(const json_t *string)
{
	const char *text = json_is_string(string) ? json_string_value(string) : "";
	size_t length = strlen(text);
	char *bytes = malloc(length + 1);
	int size = bytes != NULL ? EVP_DecodeBlock((unsigned char *) bytes, (const unsigned char *) text, (int) length) :
							   -1;
	json_t *json;

	while (length > 0 && text[--length] == '=')
		size--;
	json = size >= 0 ? json_stringn_nocheck(bytes, (size_t) size) : NULL;
	free(bytes);
	return json;
}

json_t *
ha_kv_equals(const char *key, const void *value, size_t size)
{
	return json_pack("{s:o,s:s,s:s,s:o}", "key", encode(key, strlen(key)), "target", "VALUE", "result", "EQUAL",
					 "value", encode(value, size));
}

json_t *
ha_kv_exists(const char *key, bool exists)
{
	return json_pack("{s:o,s:s,s:s,s:s}", "key", encode(key, strlen(key)), "target", "VERSION", "result",
					 exists ? "GREATER" : "EQUAL", "version", "0");
}

json_t *
ha_kv_put(const char *key, const void *value, size_t size)
{
	return json_pack("{s:{s:o,s:o}}", "request_put", "key", encode(key, strlen(key)), "value", encode(value, size));
}

static json_t *
on_prefix(const char *operation, const char *prefix)
{
	HaPath end = ha_path("%s", prefix);
	size_t length = strlen(end.text);

	assert(length > 0);
	end.text[length - 1]++;
	return json_pack("{s:{s:o,s:o}}", operation, "key", encode(prefix, length), "range_end", encode(end.text, length));
}

json_t *
ha_kv_get_prefix(const char *prefix)
{
	return on_prefix("request_range", prefix);
}

json_t *
ha_kv_delete_prefix(const char *prefix)
{
	return on_prefix("request_delete_range", prefix);
}

static bool
add_pairs(const json_t *pairs, json_t *found)
{
	bool ok = true;

	for (size_t i = 0; ok && i < json_array_size(pairs); i++)
	{
		json_t *key = decode(json_object_get(json_array_get(pairs, i), "key"));

		ok = json_object_set_new_nocheck(found, json_string_value(key),
										 decode(json_object_get(json_array_get(pairs, i), "value"))) == 0;
		json_decref(key);
	}
	return ok;
}

bool
ha_kv_txn(HaEtcd *etcd, json_t *conditions, json_t *then, json_t *otherwise, HaKvResult *result, HaFault *fault)
{
	const size_t expected[] = {json_array_size(otherwise), json_array_size(then)};
	json_t *answer = ha_etcd_call(etcd, "/v3/kv/txn",
								  json_pack("{s:o*,s:o*,s:o*}", "compare", conditions, "success", then, "failure",
											otherwise),
								  fault);
	const json_t *responses = json_object_get(answer, "responses");
	HaKvResult got = {json_is_true(json_object_get(answer, "succeeded")), json_pack("{}")};
	bool ok = answer != NULL && json_array_size(responses) == expected[got.succeeded];

	for (size_t i = 0; ok && i < json_array_size(responses); i++)
		ok = add_pairs(json_object_get(json_object_get(json_array_get(responses, i), "response_range"), "kvs"),
					   got.found);
	if (!ok && answer != NULL)
	{
		ha_fault(fault, NULL, "%s: the response does not match the request", etcd->endpoints.url[etcd->current]);
		ha_etcd_rotate(etcd);
	}
	json_decref(answer);
	if (ok && result != NULL)
		*result = got;
	else
		json_decref(got.found);
	return ok;
}

json_t *
ha_kv_read(HaEtcd *etcd, const char *prefix, HaFault *fault)
{
	HaKvResult result;

	if (ha_kv_txn(etcd, NULL, json_pack("[o]", ha_kv_get_prefix(prefix)), NULL, &result, fault))
		return result.found;
	ha_fault_prefix(fault, "could not read %s in etcd: ", prefix);
	return NULL;
}

json_t *
ha_kv_parse(const json_t *found, const char *key)
{
	const json_t *value = json_object_get(found, key);

	return json_loadb(json_string_value(value), json_string_length(value), 0, NULL);
}
