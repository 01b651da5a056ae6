/*
 * client.c: see client.h.
 */
#include "repair/client.h"

#include <string.h>

#include "status/pure/repair_kind.h"
#include "operate/databases.h"
#include "pgtools/login.h"

#define APPLICATION "pg_haops alerts"

/* The server gives up on a plan before this. */
#define LIMIT_US (30000 * HA_US_PER_MS)

#define HOME_SQL "SET client_encoding = 'UTF8'; SELECT current_setting('pg_haops.database', true)"
#define READY_SQL \
	"SET client_encoding = 'UTF8'; SELECT count(*), count(p.oid) FROM pg_extension e" \
	" LEFT JOIN pg_proc p ON p.proname = 'repair_plan' AND p.pronamespace = to_regnamespace('haops_internal')" \
	" WHERE e.extname = 'pg_haops'"

#define BROUGHT_SQL \
	"SELECT json_build_object('alert_id', alert_id, 'repair', repair, 'node', labels ->> 'node')" \
	" FROM haops_internal.present_alert($1)"

#define ALERTS_SQL(condition) \
	"SELECT e.number, e.severity, e.rule, e.labels ->> 'node' AS node, e.starts_at, e.suppressed_by," \
	" CASE WHEN e.ended_at IS NOT NULL THEN 'resolved' WHEN e.unknown_since IS NOT NULL THEN 'unknown'" \
	" ELSE e.state END AS state, split_part(e.repair, ' ', 1) AS repair," \
	" extract(epoch FROM now() - e.starts_at)::bigint AS seconds," \
	" (SELECT extract(epoch FROM r.every)::bigint FROM haops.alert_rule r WHERE r.name = e.rule) AS every_s," \
	" haops_internal.with_statements(coalesce(CASE $1 WHEN 'zh' THEN e.summary_zh ELSE e.summary_en END, e.summary)," \
	" now()) AS summary FROM haops_internal.alert e WHERE " condition

static const char *
language_name(void)
{
	if (ha_command_language == HA_LANGUAGE_ZH)
		return "zh";
	return "en";
}

const char *
ha_alert_client_text(const json_t *result, const char *key)
{
	const char *text = json_string_value(json_object_get(result, key));

	if (text == NULL)
		return "";
	return text;
}

/* ---- Connecting ---- */

static PGconn *
log_in(const HaAlertClient *client, const char *database, HaFault *fault)
{
	return ha_pgconn_open(ha_databases_target(client->reach, client->member, database, APPLICATION), fault);
}

static bool
has_functions(const HaAlertClient *client, const char *home, HaFault *fault)
{
	PGresult *result = ha_pgconn_query(ha_pgconn_session(client->conn, LIMIT_US), HA_SQL(READY_SQL), fault);
	bool is_installed = strcmp(ha_pgconn_text(result, 0, 0), "0") != 0;
	bool is_current = strcmp(ha_pgconn_text(result, 0, 1), "0") != 0;

	if (result == NULL)
		return false;
	PQclear(result);
	if (!is_installed)
		return ha_fault(fault, "run CREATE EXTENSION pg_haops there",
						"no rule runs, because database %s lacks the extension", home);
	return is_current || ha_fault(fault, "run pg_haops upgrade", "the extension in database %s is out of date", home);
}

static bool
connect_to(HaAlertClient *client, const HaMember *member, HaFault *fault)
{
	char home[4 * HA_DATABASE_NAME_SIZE];

	ha_alert_client_close(client);
	client->member = member;
	client->conn = log_in(client, NULL, fault);
	if (!ha_pgconn_value(ha_pgconn_session(client->conn, LIMIT_US), HA_SQL(HOME_SQL), home, sizeof(home), fault))
		return false;
	if (home[0] == '\0')
		return ha_fault(fault, "add pg_haops to shared_preload_libraries, and restart the server",
						"the server has not loaded this version of pg_haops");
	if (strcmp(home, HA_LOGIN_DATABASE) != 0)
	{
		ha_alert_client_close(client);
		client->conn = log_in(client, home, fault);
	}
	return has_functions(client, home, fault);
}

bool
ha_alert_client_open(HaAlertClient *client, HaFault *fault)
{
	HaReach *reach = client->reach;

	if (reach->is_standalone)
		return connect_to(client, NULL, fault);
	if (!ha_contact_leader(&reach->contact, &client->status, NULL, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
		!ha_contact_any(&reach->contact, &client->status, reach->limit_us, fault))
		return false;
	return connect_to(client, ha_config_member(&client->status.config, client->status.id), fault);
}

void
ha_alert_client_close(HaAlertClient *client)
{
	ha_pgconn_close(client->conn);
	client->conn = NULL;
}

/* ---- Asking ---- */

/* No row gives an empty object. */
static json_t *
ask(const HaAlertClient *client, HaSql sql, HaFault *fault)
{
	PGresult *result = ha_pgconn_query(ha_pgconn_session(client->conn, LIMIT_US), sql, fault);
	json_t *answer;

	if (result == NULL)
		return NULL;
	if (PQntuples(result) == 0)
		answer = json_pack("{}");
	else
		answer = json_loads(ha_pgconn_text(result, 0, 0), 0, NULL);
	PQclear(result);
	if (answer == NULL)
		ha_fault(fault, NULL, "the server's answer is not valid JSON");
	return answer;
}

json_t *
ha_alert_client_list(HaAlertClient *client, HaFault *fault)
{
	return ask(
		client,
		HA_SQL("SELECT coalesce(json_agg(a ORDER BY severity <> 'critical', severity <> 'warning', number), '[]')"
			   " FROM (" ALERTS_SQL("e.ended_at IS NULL AND e.fired_at IS NOT NULL") ") a",
			   language_name()),
		fault);
}

json_t *
ha_alert_client_get(HaAlertClient *client, long number, HaFault *fault)
{
	return ask(client,
			   HA_SQL("SELECT to_json(a) FROM (" ALERTS_SQL("e.number = $2") ") a", language_name(),
					  ha_pgconn_number(number).text),
			   fault);
}

json_t *
ha_alert_client_silence(HaAlertClient *client, long number, long length_s, const char *comment, HaFault *fault)
{
	return ask(client,
			   HA_SQL("SELECT to_json(s) FROM haops_internal.silence_alert($1, $2, $3, $4) s",
					  ha_pgconn_number(number).text, ha_pgconn_number(length_s).text, comment, client->actor),
			   fault);
}

/* The label may also name a standby that is no member, whose alerts have no repair. */
bool
ha_alert_client_move_to(HaAlertClient *client, long number, HaFault *fault)
{
	json_t *alert = ha_alert_client_get(client, number, fault);
	const HaMember *member = NULL;

	if (alert == NULL)
		return false;
	if (client->member != NULL && ha_alert_client_text(alert, "repair")[0] != '\0')
		member = ha_reach_named(&client->status.config, ha_alert_client_text(alert, "node"), HA_FAULT_IGNORED);
	json_decref(alert);
	client->brought[0] = '\0';
	if (member == NULL || member == client->member)
		return true;
	return ha_pgconn_value(ha_pgconn_session(client->conn, LIMIT_US),
						   HA_SQL(BROUGHT_SQL, ha_pgconn_number(number).text), client->brought, sizeof(client->brought),
						   fault) &&
		connect_to(client, member, fault);
}

bool
ha_alert_client_move_back(HaAlertClient *client, HaFault *fault)
{
	return client->brought[0] == '\0' || ha_alert_client_open(client, fault);
}

json_t *
ha_alert_client_plan(HaAlertClient *client, long number, HaFault *fault)
{
	json_t *plan = ask(client,
					   HA_SQL("SELECT json_build_object('repair', repair, 'plan_id', plan_id, 'statements', statements,"
							  " 'subject', CASE $2 WHEN 'zh' THEN subject_zh ELSE subject END,"
							  " 'note', CASE $2 WHEN 'zh' THEN note_zh ELSE note END)"
							  " FROM haops_internal.repair_plan($1, nullif($3, '')::jsonb)",
							  ha_pgconn_number(number).text, language_name(), client->brought),
					   fault);
	const HaRepairWords *words = ha_repair_words(ha_repair_kind(ha_alert_client_text(plan, "repair")));

	if (plan != NULL)
		json_object_update_new(plan,
							   json_pack("{ss ss ss}", "action", words->action[ha_command_language], "why",
										 words->why[ha_command_language], "risk", words->risk[ha_command_language]));
	return plan;
}

bool
ha_alert_client_begin(HaAlertClient *client, long number, const char *plan_id, HaFault *fault)
{
	return ha_pgconn_value(ha_pgconn_session(client->conn, LIMIT_US),
						   HA_SQL("SELECT haops_internal.repair_begin($1, $2, $3, nullif($4, '')::jsonb)",
								  ha_pgconn_number(number).text, plan_id, client->actor, client->brought),
						   NULL, 0, fault);
}

json_t *
ha_alert_client_progress(HaAlertClient *client, long number, HaFault *fault)
{
	return ask(client,
			   HA_SQL("SELECT to_json(r) FROM haops.repairs r WHERE number = $1 ORDER BY started_at DESC LIMIT 1",
					  ha_pgconn_number(number).text),
			   fault);
}
