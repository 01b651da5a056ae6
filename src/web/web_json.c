/*
 * web_json.c: see web_json.h.
 */
#include <string.h>

#include "web/web_json.h"
#include "status/pure/members.h"
#include "web/pure/health.h"

json_t *
ha_web_json_health(const HaSnapshot *snapshot)
{
	const HaPg *pg = &snapshot->status.pg;
	bool leads = ha_snapshot_leads(snapshot);
	const char *state = !leads && !ha_snapshot_is_fresh(snapshot) ? "unknown" :
		leads || pg->state == HA_PG_STANDBY						  ? "running" :
		pg->state == HA_PG_PRIMARY								  ? (snapshot->standalone ? "running" : "fenced") :
																	"starting";

	return json_pack("{ss ss sI}", "state", state, "role", leads || pg->state == HA_PG_PRIMARY ? "primary" : "replica",
					 "timeline", (json_int_t) pg->tli);
}

void
ha_web_json_add_details(json_t *health, const HaSnapshot *snapshot, const char *cluster)
{
	const HaStatus *status = &snapshot->status;
	const HaMember *self = status->has_config ? ha_config_member(&status->config, status->id) : NULL;
	json_int_t flushed = (json_int_t) status->pg.flush_lsn;
	json_int_t replayed = (json_int_t) status->pg.replay_lsn;

	if (self == NULL || !ha_snapshot_is_fresh(snapshot))
		return;
	json_object_set_new(health, "patroni", json_pack("{ss ss}", "scope", cluster, "name", self->name));
	json_object_set_new(health, "xlog",
						status->pg.state == HA_PG_PRIMARY ?
							json_pack("{sI}", "location", flushed) :
							json_pack("{sI sI}", "received_location", flushed > replayed ? flushed : replayed,
									  "replayed_location", replayed));
	if (ha_health_streams(snapshot))
		json_object_set_new(health, "replication_state", json_string("streaming"));
	if (status->config.paused)
		json_object_set_new(health, "pause", json_true());
}

static json_t *
of_member(const HaStatus *status, const HaMember *member)
{
	HaMemberRow row = ha_members_row(status, member);
	bool leads = member->id == status->leader;
	const char *role = row.sync == NULL ? row.role : row.quorum ? "quorum_standby" : "replica";
	const char *state = row.state == HA_STATE_FOLLOWING ? "streaming" :
		row.state == HA_STATE_LEADER					? "running" :
														  ha_state_name(row.state, HA_LANGUAGE_EN);
	json_t *object = json_pack("{ss ss ss}", "name", member->name, "role", role, "state", state);

	if ((member->flags & HA_MEMBER_DATA) == 0)
		return object;
	json_object_set_new(object, "host", json_string(member->sql_host));
	json_object_set_new(object, "port", json_integer(member->sql_port));
	if (row.tli != 0)
		json_object_set_new(object, "timeline", json_integer(row.tli));
	if (!leads)
		json_object_set_new(object, "lag", row.lag_bytes >= 0 ? json_integer(row.lag_bytes) : json_string("unknown"));
	return object;
}

json_t *
ha_web_json_cluster(const HaSnapshot *snapshot, const char *cluster)
{
	const HaStatus *status = &snapshot->status;
	json_t *members = json_array();

	for (uint32_t i = 0; i < status->config.member_count; i++)
		json_array_append_new(members, of_member(status, &status->config.member[i]));
	return json_pack("{so ss sb sI}", "members", members, "scope", cluster, "pause", status->config.paused, "term",
					 (json_int_t) status->term);
}

json_t *
ha_web_json_history(const HaSnapshot *snapshot)
{
	const HaHistory *history = &snapshot->status.config.history;
	json_t *rows = json_array();

	for (uint32_t i = 1; i < history->count; i++)
		json_array_append_new(rows,
							  json_pack("[IIo]", (json_int_t) history->entry[i - 1].tli,
										(json_int_t) history->entry[i].start,
										json_sprintf("term %llu began", (unsigned long long) history->entry[i].term)));
	return rows;
}
