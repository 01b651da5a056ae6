/*
 * status_json.c: `pg_haops status --json`; see status_view.h.
 */
#include <stdio.h>

#include <jansson.h>

#include "cli/status/status_view.h"

static json_t *
text_or_null(const char *text)
{
	return text != NULL ? json_string(text) : json_null();
}

static json_t *
number_or_null(int64_t number, bool known)
{
	return known ? json_integer(number) : json_null();
}

static json_t *
lsn_or_null(HaLsn lsn)
{
	char text[32];

	ha_status_lsn_text(lsn, text);
	return lsn == 0 ? json_null() : json_string(text);
}

static json_t *
blocks_json(uint32_t blocks)
{
	json_t *list = json_array();
	const char *name;
	int bit = 0;

	while ((name = ha_members_next_block(blocks, &bit)) != NULL)
		json_array_append_new(list, json_string(name));
	return list;
}

static json_t *
member_json(const HaStatusView *view, const HaMember *member)
{
	HaMemberRow row = ha_members_row(&view->told, member);
	const HaProblem *problem = ha_diagnosis_cause(&view->diagnosis, member->id);
	const char *software = view->versions.of[member->id];
	bool data = (member->flags & HA_MEMBER_DATA) != 0;
	json_t *object = json_pack("{}");
	char text[96];

	json_object_set_new(object, "name", json_string(member->name));
	json_object_set_new(object, "id", json_integer(member->id));
	json_object_set_new(object, "kind", json_string(row.kind));
	json_object_set_new(object, "role", json_string(row.role));
	json_object_set_new(object, "state", json_string(ha_state_name(row.state, HA_LANGUAGE_EN)));
	json_object_set_new(object, "voter", json_boolean(row.votes));
	json_object_set_new(object, "well", json_boolean(row.well));
	json_object_set_new(object, "priority", json_integer(member->priority));
	json_object_set_new(object, "sync", text_or_null(row.sync));
	json_object_set_new(object, "term",
						number_or_null(row.lsn != 0 ? (int64_t) row.summary->position.wal_term : 0, row.lsn != 0));
	json_object_set_new(object, "joined_term",
						number_or_null(row.summary != NULL ? (int64_t) row.summary->joined_term : 0,
									   row.summary != NULL));
	json_object_set_new(object, "timeline", number_or_null(row.tli, row.tli != 0));
	json_object_set_new(object, "lsn", lsn_or_null(row.lsn));
	json_object_set_new(object, "replay_lsn", lsn_or_null(row.lsn != 0 ? row.summary->replay_lsn : 0));
	json_object_set_new(object, "lag_bytes", number_or_null(row.lag_bytes, row.lag_bytes >= 0));
	json_object_set_new(object, "replay_lag_bytes", number_or_null(row.replay_lag_bytes, row.replay_lag_bytes >= 0));
	json_object_set_new(object, "missing_bytes",
						number_or_null(row.lsn != 0 ? (int64_t) row.summary->missing_bytes : 0, row.lsn != 0));
	json_object_set_new(object, "seen_ms", number_or_null(row.seen_ms, row.seen_ms >= 0));
	json_object_set_new(object, "blocks", blocks_json(row.summary != NULL ? row.summary->blocks : 0));
	json_object_set_new(object, "reason", text_or_null(problem != NULL ? problem->cause.text : NULL));
	ha_status_address_text(member->sql_host, member->sql_port, text);
	json_object_set_new(object, "address", data ? json_string(text) : json_null());
	ha_status_address_text(member->peer_host, member->peer_port, text);
	json_object_set_new(object, "peer", json_string(text));
	json_object_set_new(object, "software", text_or_null(software[0] != '\0' ? software : NULL));
	json_object_set_new(object, "incompatible", json_boolean(ha_set_has(view->versions.incompatible, member->id)));
	return object;
}

static json_t *
event_json(const HaStatusView *view, const HaEventRecord *event)
{
	static const char *const severity[] = {"info", "warning", "critical"};
	json_t *object = json_pack("{}");

	json_object_set_new(object, "time_us", json_integer(event->key.wall_us));
	json_object_set_new(object, "member", text_or_null(ha_members_name(&view->told, event->key.origin)));
	json_object_set_new(object, "term", json_integer((json_int_t) event->term));
	json_object_set_new(object, "kind", json_string(ha_event_name(event->kind)));
	json_object_set_new(object, "severity", json_string(severity[event->severity]));
	json_object_set_new(object, "text", json_string(ha_event_message(event, HA_LANGUAGE_EN).text));
	return object;
}

/* What the member that was asked says of itself; "down" when it does not answer. */
static void
asked_json(const HaStatusView *view, const HaReach *reach, json_t *object)
{
	const HaStatus *asked = &view->asked;
	const HaMember *self = reach->is_local ? ha_config_member(&reach->hard.config, reach->hard.id) : NULL;

	if (!view->asked_answers)
	{
		json_object_set_new(object, "member", text_or_null(self != NULL ? self->name : NULL));
		json_object_set_new(object, "role", json_string("down"));
		return;
	}
	json_object_set_new(object, "member", text_or_null(ha_members_name(asked, asked->id)));
	json_object_set_new(object, "role", json_string(ha_role_name(asked->role)));
	json_object_set_new(object, "term", json_integer((json_int_t) asked->term));
	json_object_set_new(object, "run", json_integer((json_int_t) asked->run));
	json_object_set_new(object, "lease_ms", json_integer(asked->lease_left_us / HA_US_PER_MS));
	json_object_set_new(object, "software", json_string(asked->software));
}

void
ha_status_show_json(const HaStatusView *view, const HaReach *reach, bool events)
{
	const HaConfig *config = &view->told.config;
	json_t *object = json_pack("{}");
	json_t *members = json_array();
	char cluster[2 * sizeof(HaUuid) + 1];

	for (size_t i = 0; i < sizeof(HaUuid); i++)
		snprintf(cluster + 2 * i, 3, "%02x", view->told.cluster.byte[i]);
	json_object_set_new(object, "cluster", json_string(cluster));
	asked_json(view, reach, object);
	json_object_set_new(object, "told_by", text_or_null(ha_members_name(&view->told, view->told.id)));
	json_object_set_new(object, "leader",
						text_or_null(view->has_leader ? ha_members_name(&view->told, view->told.leader) : NULL));
	json_object_set_new(object, "cluster_term", json_integer((json_int_t) view->told.term));
	json_object_set_new(object, "verdict", json_string(ha_verdict_word(view->verdict)));
	json_object_set_new(object, "well", json_boolean(view->well));
	json_object_set_new(object, "ready", json_boolean(view->readiness == HA_READINESS_READY));
	json_object_set_new(object, "candidate", text_or_null(ha_members_name(&view->told, view->candidate)));
	json_object_set_new(object, "readiness", json_string(ha_readiness_text(view->readiness, HA_LANGUAGE_EN)));
	json_object_set_new(object, "outdated_databases", json_integer(view->told.outdated_databases));
	json_object_set_new(object, "paused", json_boolean(config->paused));
	json_object_set_new(object, "sync", json_boolean(config->rule.sync));
	json_object_set_new(object, "k", json_integer(config->rule.k));
	json_object_set_new(object, "k_wanted", json_integer(config->k_wanted));
	json_object_set_new(object, "sync_auto", json_boolean(config->is_auto));
	json_object_set_new(object, "lossless", json_boolean(ha_status_is_lossless(&view->told)));
	for (uint32_t i = 0; i < config->member_count; i++)
		json_array_append_new(members, member_json(view, &config->member[i]));
	json_object_set_new(object, "members", members);
	if (events)
	{
		json_t *list = json_array();

		for (uint32_t i = 0; i < view->event_count; i++)
			json_array_append_new(list, event_json(view, &view->event[i]));
		json_object_set_new(object, "events", list);
	}
	json_dumpf(object, stdout, JSON_INDENT(2));
	putchar('\n');
	json_decref(object);
}

void
ha_status_show_event_json(const HaStatusView *view, const HaEventRecord *event)
{
	json_t *object = event_json(view, event);

	json_dumpf(object, stdout, 0);
	putchar('\n');
	json_decref(object);
}
