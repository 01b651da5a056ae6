/*
 * page_samples.c: what the page shows of this server's samples; see page.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "status/pure/repair_kind.h"
#include "web/page_parts.h"

#define FAILOVER_US (10 * 1000 * HA_US_PER_MS) /* after that, nobody leads */
#define XIDS 2144483648.0					   /* until the server refuses new ones */
#define FIRST_SAMPLE_US (10 * 1000 * HA_US_PER_MS)
#define ALERTS_LAG_MS 30000
#define SLOTS_SHOWN 3

/* A reader of the rows of one sample; there are none when it is too old. */
typedef struct Rows
{
	const HaPage *page;
	HaSampleId id;
	HaSheetRow row;
} Rows;

static bool
next(Rows *rows)
{
	const HaSheet *sheet = &rows->page->sheet[rows->id];

	return ha_sheet_is_current(sheet, rows->page->snapshot.now_us) && ha_sheet_next(sheet, &rows->row);
}

static const char *
cell(const Rows *rows, const char *name)
{
	return ha_sampling_cell(rows->id, &rows->row, name);
}

/* -1 for NULL. */
static double
number(const Rows *rows, const char *name)
{
	return cell(rows, name)[0] != '\0' ? strtod(cell(rows, name), NULL) : -1;
}

json_t *
ha_page_text(const char *foreign)
{
	char bytes[4 * HA_SHEET_CELL_BYTES_MAX + 1];
	HaText text = ha_text(bytes, sizeof(bytes));

	if (foreign == NULL || foreign[0] == '\0')
		return json_null();
	ha_text_add_foreign(&text, foreign, strlen(foreign));
	return json_string(bytes);
}

/* The database is translated separately, because it also follows a table's name, which no translation matches. */
HaTranslated
ha_page_lock_target_zh(const char *target)
{
	const char *database = strstr(target, " in database ");
	size_t length = database != NULL ? (size_t) (database - target) : strlen(target);
	char object[HA_SHEET_CELL_BYTES_MAX + 1];
	HaTranslated chinese;
	HaText text = ha_text(chinese.text, sizeof(chinese.text));

	snprintf(object, sizeof(object), "%.*s", (int) length, target);
	ha_translate(&text, object, HA_LANGUAGE_ZH, false);
	ha_translate(&text, target + length, HA_LANGUAGE_ZH, false);
	return chinese;
}

static json_t *
text_if(bool shown, const Rows *rows, const char *name)
{
	return ha_page_text(shown ? cell(rows, name) : NULL);
}

/* ---- Single figures ---- */

uint32_t
ha_page_alerts(const HaPage *page, const char *severity)
{
	for (Rows rows = {.page = page, .id = HA_SAMPLE_ALERTS}; next(&rows);)
	{
		if (strcmp(cell(&rows, "severity"), severity) == 0)
			return (uint32_t) number(&rows, "haops_alerts_firing");
	}
	return 0;
}

/* The first sample after a start may take a moment. A standby reads the alerts as far as it has replayed. */
bool
ha_page_alerts_unknown(const HaPage *page)
{
	const HaSheet *sheet = &page->sheet[HA_SAMPLE_ALERTS];
	const char *own = ha_members_name(&page->snapshot.status, page->snapshot.status.id);
	HaUs now_us = page->snapshot.now_us;

	if (own != NULL && ha_page_lag_ms(page, own) > ALERTS_LAG_MS)
		return true;
	return !ha_sheet_is_current(sheet, now_us) && page->began_us != 0 && now_us - page->began_us > FIRST_SAMPLE_US;
}

HaStatus
ha_page_status(const HaPage *page)
{
	HaStatus status = page->snapshot.status;

	if (!ha_snapshot_leads(&page->snapshot))
		status.lease_left_us = 0;
	return status;
}

HaClusterVerdict
ha_page_verdict(const HaPage *page)
{
	HaStatus status = ha_page_status(page);
	HaVerdictFacts facts = {page->led_us != 0 && page->snapshot.now_us - page->led_us < FAILOVER_US,
							ha_page_alerts(page, "critical") + ha_page_alerts(page, "warning"),
							ha_page_alerts_unknown(page)};

	return ha_verdict(&status, facts);
}

double
ha_page_lag_ms(const HaPage *page, const char *member)
{
	double most = -1;

	for (Rows rows = {.page = page, .id = HA_SAMPLE_LAG}; next(&rows);)
	{
		double lag_ms = 1000 * number(&rows, "haops_member_lag_seconds");

		if ((member == NULL || strcmp(cell(&rows, "member"), member) == 0) && lag_ms > most)
			most = lag_ms;
	}
	return most;
}

/* Of the fullest file system; negative = not known. */
static double
disk_used(const HaPage *page)
{
	Rows rows = {.page = page, .id = HA_SAMPLE_DISK};

	if (!next(&rows) || number(&rows, "haops_disk_size_bytes") <= 0)
		return -1;
	return 1 - number(&rows, "haops_disk_free_bytes") / number(&rows, "haops_disk_size_bytes");
}

json_t *
ha_page_disk(const HaPage *page, const char *member)
{
	json_t *used;

	if (member == NULL)
		return ha_page_number(disk_used(page));
	used = json_object_get(json_array_get(json_object_get(json_object_get(page->recent, "disk"), member), 0), "used");
	return used != NULL ? json_incref(used) : json_null();
}

/* ---- Remembering ---- */

static void
remember_load(HaPage *page)
{
	static const char *const name[] = {NULL, "connections", "running", "standby", "io", "lock", "other"};
	Rows rows = {.page = page, .id = HA_SAMPLE_LOAD};
	HaUs taken_us = page->sheet[HA_SAMPLE_LOAD].taken_us;
	bool known = next(&rows);
	double transactions = known ? number(&rows, "transactions") : -1;

	for (int figure = HA_PAGE_CONNECTIONS; figure <= HA_PAGE_OTHER; figure++)
		page->load[figure] = known ? number(&rows, name[figure]) : -1;
	if (!known || page->load_us == 0)
		page->load[HA_PAGE_TPS] = -1;
	else if (taken_us > page->load_us)
		page->load[HA_PAGE_TPS] = (transactions - page->transactions) * 1e6 / (double) (taken_us - page->load_us);
	page->load[HA_PAGE_LAG_MS] = ha_page_lag_ms(page, NULL);
	page->load_us = known ? taken_us : 0;
	page->transactions = transactions;
	for (int i = 0; i < HA_PAGE_FIGURES; i++)
		page->calm[i] = page->calm[i] < 0.05 || page->load[i] < 0 ? page->load[i] :
																	0.8 * page->calm[i] + 0.2 * page->load[i];
}

void
ha_page_remember(HaPage *page, int64_t wall_us)
{
	const HaStatus *status = &page->snapshot.status;
	int64_t now_s = wall_us / 1000000;
	int64_t *loss_bytes = &page->loss_bytes[now_s % HA_PAGE_LOSSES];
	HaClusterVerdict verdict;

	if (page->began_us == 0)
		page->began_us = page->snapshot.now_us;
	remember_load(page);
	ha_trend_add(&page->lag, now_s, page->load[HA_PAGE_LAG_MS]);
	*loss_bytes = 0;
	if (!ha_snapshot_is_fresh(&page->snapshot) || !status->has_config)
		return;
	verdict = ha_page_verdict(page);
	for (HaSet s = verdict.heard ^ page->heard; s != 0; s &= s - 1)
		page->heard_since_us[ha_set_first(s)] = page->snapshot.now_us;
	page->heard = verdict.heard;
	if (verdict.leader != 0)
	{
		page->led = verdict.leader;
		page->led_us = page->snapshot.now_us;
	}
	for (HaSet s = verdict.heirs; s != 0; s &= s - 1)
	{
		int64_t lag_bytes = ha_members_row(status, ha_config_member(&status->config, ha_set_first(s))).lag_bytes;

		if (s == verdict.heirs || lag_bytes < *loss_bytes)
			*loss_bytes = lag_bytes;
	}
}

/* ---- Parts of the document ---- */

static json_t *
alerts(const HaPage *page, bool trusted)
{
	json_t *list = json_array();

	for (Rows rows = {.page = page, .id = HA_SAMPLE_ALERT_LIST}; next(&rows);)
	{
		const HaRepairWords *repair = ha_repair_words(ha_repair_kind(cell(&rows, "repair")));
		json_t *alert = json_pack("{so so so so so so so so so}", "id", text_if(true, &rows, "id"), "level",
										text_if(true, &rows, "level"), "since",
										ha_page_number(1000 * number(&rows, "since")), "text",
										text_if(true, &rows, trusted ? "summary" : "rule"), "help",
										text_if(trusted, &rows, "description"), "text_zh",
										text_if(trusted, &rows, "summary_zh"), "help_zh",
										text_if(trusted, &rows, "description_zh"), "statement",
										text_if(trusted, &rows, "statement"), "database",
										text_if(trusted, &rows, "database"));

		json_object_set_new(alert, "unknown_since", ha_page_number(1000 * number(&rows, "unknown_since")));
		json_object_set_new(alert, "number", ha_page_number(number(&rows, "number")));
		json_object_set_new(alert, "repair", ha_page_text(repair->action[HA_LANGUAGE_EN]));
		json_object_set_new(alert, "repair_zh", ha_page_text(repair->action[HA_LANGUAGE_ZH]));
		json_array_append_new(list, alert);
	}
	return list;
}

/* The cell has the locked object, a comma and the lock's mode. Only the object has words to translate. */
static json_t *
lock_zh(const char *lock)
{
	const char *mode = strrchr(lock, ',');
	char target[HA_SHEET_CELL_BYTES_MAX + 1];
	char both[2 * HA_TRANSLATION_SIZE];

	if (mode == NULL)
		return json_null();
	snprintf(target, sizeof(target), "%.*s", (int) (mode - lock), lock);
	snprintf(both, sizeof(both), "%s%s", ha_page_lock_target_zh(target).text, mode);
	return ha_page_text(both);
}

static json_t *
own_rows(const HaPage *page, HaSampleId id)
{
	const HaSampling *sampling = &ha_sampling[id];
	json_t *own = json_array();

	for (Rows rows = {.page = page, .id = id}; next(&rows);)
	{
		json_t *row = json_pack("{}");

		for (uint32_t i = 0; sampling->column[i].name != NULL; i++)
			ha_page_set_cell(row, sampling->column[i].name, rows.row.cell[i]);
		json_array_append_new(own, row);
	}
	return own;
}

/* Without a login, a row of a lock tree has no names, and no statement. */
static void
add_locks(json_t *list, json_t *rows, const char *member, bool trusted)
{
	static const char *const open_keys[] = {"pid", "depth", "blocked", "more", "since", "db", "at", NULL};
	static const char *const trusted_keys[] = {"app", "user", "on", "on_zh", NULL};
	const json_t *row;
	size_t index;

	json_array_foreach(rows, index, row)
	{
		const char *target = json_string_value(json_object_get(row, "on_public"));
		json_t *lock = json_pack("{so so}", "member", ha_page_text(member), "on", ha_page_text(target));

		if (target != NULL)
			json_object_set_new(lock, "on_zh", lock_zh(target));
		for (const char *const *key = open_keys; *key != NULL; key++)
			json_object_set(lock, *key, json_object_get(row, *key));
		for (const char *const *key = trusted_keys; trusted && *key != NULL; key++)
			json_object_set(lock, *key, json_object_get(row, *key));
		json_array_append_new(list, lock);
	}
}

/* The last list of a member that is gone says nothing about the present. */
static json_t *
locks(const HaPage *page, bool trusted, const json_t *now)
{
	const char *own_name = json_string_value(json_object_get(now, "by"));
	json_t *own = own_rows(page, HA_SAMPLE_LOCK_TREE);
	json_t *list = json_array();
	HaSet heard = 0;

	if (!page->snapshot.standalone)
		heard = ha_page_verdict(page).heard;
	add_locks(list, own, own_name, trusted);
	json_decref(own);
	for (; heard != 0; heard &= heard - 1)
	{
		const char *name = ha_members_name(&page->snapshot.status, ha_set_first(heard));

		if (name != NULL && ha_set_first(heard) != page->snapshot.status.id)
			add_locks(list, json_object_get(json_object_get(page->recent, "lock_tree"), name), name, trusted);
	}
	return list;
}

static json_t *
findings(const HaPage *page, bool trusted)
{
	json_t *list = json_array();

	for (Rows rows = {.page = page, .id = HA_SAMPLE_FINDINGS}; next(&rows);)
		json_array_append_new(list,
							  json_pack("{so so so so so so}", "id", text_if(true, &rows, "id"), "level",
										text_if(true, &rows, "level"), "db", text_if(true, &rows, "database"), "since",
										ha_page_number(1000 * number(&rows, "since")), "text",
										text_if(true, &rows, trusted ? "summary" : "rule"), "text_zh",
										text_if(trusted, &rows, "summary_zh")));
	return list;
}

static json_t *
recent(const HaPage *page, const char *key)
{
	json_t *list = json_object_get(page->recent, key);

	return list != NULL ? json_incref(list) : json_array();
}

static json_t *
databases(const HaPage *page)
{
	json_t *list = json_array();

	for (Rows rows = {.page = page, .id = HA_SAMPLE_ACTIVITY}; next(&rows);)
		if (strcmp(cell(&rows, "state"), "active") == 0)
			json_array_append_new(list, text_if(true, &rows, "datname"));
	return list;
}

static json_t *
unwatched(const HaPage *page)
{
	json_t *list = json_array();

	for (Rows rows = {.page = page, .id = HA_SAMPLE_WATCHED}; next(&rows);)
		if (number(&rows, "haops_database_watched") == 0)
			json_array_append_new(list, text_if(true, &rows, "database"));
	return list;
}

/* The sample of alerts has a row for each severity, unless the extension is missing. Returns null if rules run. */
static json_t *
why_no_rules(const HaPage *page)
{
	Rows rows = {.page = page, .id = HA_SAMPLE_ALERTS};

	if (!ha_sheet_is_current(&page->sheet[HA_SAMPLE_ALERTS], page->snapshot.now_us))
		return json_null();
	if (!next(&rows))
		return json_string("no_extension");
	if (number(&rows, "monitor") == 0)
		return json_string("monitor_off");
	if (number(&rows, "rules") == 0)
		return json_string("disabled");
	return json_null();
}

/* This function names the members on which no rule can be evaluated. */
static json_t *
blind_members(const HaPage *page)
{
	Rows rows = {.page = page, .id = HA_SAMPLE_ALERTS};

	return text_if(next(&rows), &rows, "blind");
}

/* The cluster may be well while its databases are not. */
static void
qualify_verdict(const HaPage *page, json_t *now)
{
	json_t *verdict = json_object_get(now, "verdict");
	const char *level = json_string_value(json_object_get(verdict, "level"));
	Rows worst = {.page = page, .id = HA_SAMPLE_FINDINGS};

	if (level == NULL || strcmp(level, "ok") != 0 || !next(&worst))
		return;
	json_object_set_new(verdict, "code", json_string("findings"));
	json_object_set_new(verdict, "level", json_string(cell(&worst, "level")));
}

static void
add_end(json_t *list, const char *what, double used)
{
	const char *level = used > 0.9 ? "critical" : used > 0.8 ? "warning" : "ok";

	if (used >= 0)
		json_array_append_new(list,
							  json_pack("{ss so ss}", "what", what, "used", ha_page_number(used), "level", level));
}

static json_t *
ends(const HaPage *page)
{
	json_t *list = json_array();
	Rows load = {.page = page, .id = HA_SAMPLE_LOAD};
	Rows age = {.page = page, .id = HA_SAMPLE_DATABASE_AGE};
	int shown = 0;

	add_end(list, "disk", disk_used(page));
	if (next(&load))
		add_end(list, "connections", number(&load, "connections") / number(&load, "limit"));
	if (next(&age))
		add_end(list, "xid", number(&age, "pg_database_wraparound_age_datfrozenxid_seconds") / XIDS);
	for (Rows rows = {.page = page, .id = HA_SAMPLE_SLOTS}; shown < SLOTS_SHOWN && next(&rows);)
	{
		double left_s = number(&rows, "haops_slot_time_to_loss_seconds");

		if (number(&rows, "used") < 0 || (left_s < 0 && strcmp(cell(&rows, "level"), "ok") == 0))
			continue;
		shown++;
		json_array_append_new(list,
							  json_pack("{ss so so so so}", "what", "wal", "name", text_if(true, &rows, "slot_name"),
										"used", ha_page_number(number(&rows, "used")), "left_ms",
										ha_page_number(left_s < 30 * 86400 ? 1000 * left_s : -1), "level",
										text_if(true, &rows, "level")));
	}
	return list;
}

static json_t *
load_now(const HaPage *page)
{
	Rows rows = {.page = page, .id = HA_SAMPLE_LOAD};
	const double *load = page->calm;

	if (!next(&rows) || load[HA_PAGE_CONNECTIONS] < 0)
		return json_null();
	return json_pack("{so so s[oo] s{so so so so so}}", "tps", ha_page_number(load[HA_PAGE_TPS]), "lag_ms",
					 ha_page_number(page->load[HA_PAGE_LAG_MS]), "connections",
					 ha_page_number(page->load[HA_PAGE_CONNECTIONS]), ha_page_number(number(&rows, "limit")),
					 "sessions", "running", ha_page_number(load[HA_PAGE_RUNNING]), "standby",
					 ha_page_number(load[HA_PAGE_STANDBY]), "io", ha_page_number(load[HA_PAGE_IO]), "lock",
					 ha_page_number(load[HA_PAGE_LOCK]), "other", ha_page_number(load[HA_PAGE_OTHER]));
}

void
ha_page_add_samples(const HaPage *page, bool trusted, json_t *now)
{
	HaUs taken_us = page->sheet[HA_SAMPLE_LOAD].taken_us;

	json_object_set_new(now, "sampled_ms",
						ha_page_number(taken_us != 0 ? (double) (page->snapshot.now_us - taken_us) / 1000 : -1));
	json_object_set_new(now, "alerts", alerts(page, trusted));
	json_object_set_new(now, "load", load_now(page));
	json_object_set_new(now, "locks", locks(page, trusted, now));
	json_object_set_new(now, "statements", recent(page, "statements"));
	json_object_set_new(now, "ends", ends(page));
	json_object_set_new(now, "findings", findings(page, trusted));
	json_object_set_new(now, "upkeep", recent(page, "upkeep"));
	json_object_set_new(now, "databases", databases(page));
	json_object_set_new(now, "trusted", json_boolean(trusted));
	json_object_set_new(now, "login",
						page->login_port == 0 ?
							json_null() :
							json_pack("{si sb}", "port", page->login_port, "tls", page->login_has_tls));
	json_object_set_new(now, "unwatched", unwatched(page));
	json_object_set_new(now, "blind", blind_members(page));
	json_object_set_new(now, "no_rules", why_no_rules(page));
	qualify_verdict(page, now);
}

/* ---- Rows under the names of their columns ---- */

void
ha_page_set_cell(json_t *object, const char *column, const char *cell)
{
	static const char numbers[] =
		" analyzed blocked bytes count dead_rows depth idle_at index_bytes more oid partitions pid rows scans"
		" since state_at transaction_at used vacuumed ";
	char word[64];

	snprintf(word, sizeof(word), " %s ", column);
	json_object_set_new(object, column,
						strstr(numbers, word) == NULL ? ha_page_text(cell) :
														ha_page_number(cell[0] != '\0' ? strtod(cell, NULL) : -1));
	if (strcmp(column, "on") == 0)
		json_object_set_new(object, "on_zh", lock_zh(cell));
}

/* This server's own sample is newer than what it has shared, and also has the short statements. */
static void
add_sessions(const HaPage *page, HaSampleId id, json_t *now)
{
	const char *name = ha_sampling[id].name;
	json_t *shared = json_object_get(page->recent, name);

	json_object_set_new(now, name, json_pack("{so sO?}", "own", own_rows(page, id), "shared", shared));
}

void
ha_page_add_running(const HaPage *page, json_t *now)
{
	add_sessions(page, HA_SAMPLE_RUNNING, now);
	add_sessions(page, HA_SAMPLE_LOCK_TREE, now);
}
