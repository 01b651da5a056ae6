/*
 * page_past.c: what the page shows of the last six hours; see page.h.
 */
#include <string.h>

#include "web/page_parts.h"
#include "status/pure/past.h"

#define CHANGES_SHOWN 8
#define STEPS_SHOWN 12

static bool
change_at(const HaPage *page, uint32_t index, HaPastChange *change)
{
	return ha_past_change(ha_page_log(page), index, page->snapshot.status.election_timeout_ms, change) &&
		change->member != 0;
}

/* The log outlives a member's name. */
static json_t *
name_then(const HaPage *page, HaId id)
{
	const char *name = ha_members_name(&page->snapshot.status, id);

	return name != NULL ? json_string(name) : json_sprintf("former member %u", id);
}

json_t *
ha_page_former_names(const HaPage *page)
{
	json_t *names = json_pack("{}");
	HaSet named = 0;

	for (const HaEventRecord *record = page->events.record; record < page->events.record + page->events.count; record++)
		named |= ha_set_of(record->key.origin) | (record->member != 0 ? ha_set_of(record->member) : 0);
	for (HaSet s = named & ~ha_config_members(&page->snapshot.status.config); s != 0; s &= s - 1)
	{
		json_t *english = name_then(page, ha_set_first(s));

		json_object_set_new(names, json_string_value(english), json_sprintf("原成员 %u", ha_set_first(s)));
		json_decref(english);
	}
	return names;
}

static bool
is(const HaPastChange *change, const char *code)
{
	return strcmp(change->code, code) == 0;
}

/* ---- Changes ---- */

/* What the two leaders noted while nobody took writes. */
static json_t *
steps(const HaPage *page, uint32_t index, const HaPastChange *change)
{
	json_t *list = json_array();

	for (uint32_t i = index + 1; i-- > 0 && json_array_size(list) < STEPS_SHOWN;)
	{
		const HaEventRecord *record = &page->events.record[i];

		if (record->key.wall_us < change->stopped_us)
			break;
		if (record->kind < HA_EVENT_KIND_OTHER &&
			(record->key.origin == change->member || record->key.origin == change->previous))
			json_array_insert_new(list, 0,
								  json_pack("[Iooo]", (json_int_t) ((record->key.wall_us - change->stopped_us) / 1000),
											name_then(page, record->key.origin),
											ha_page_text(ha_event_message(record, HA_LANGUAGE_EN).text),
											ha_page_text(ha_event_message(record, HA_LANGUAGE_ZH).text)));
	}
	return list;
}

static json_t *
of_change(const HaPage *page, uint32_t index, const HaPastChange *change)
{
	static const char *const level[] = {"info", "warning", "critical"};
	const HaEventKey *key = &page->events.record[index].key;
	json_t *object = json_pack("{so sI ss ss so}", "id",
							   json_sprintf("%u/%llu/%llu", key->origin, (unsigned long long) key->run,
											(unsigned long long) key->number),
							   "at", (json_int_t) (change->at_us / 1000), "code", change->code, "level",
							   is(change, "back") ? "ok" : level[change->severity], "member",
							   name_then(page, change->member));

	if (change->cause == NULL)
		return object;
	json_object_set_new(object, "about", name_then(page, change->previous));
	json_object_set_new(object, "cause", json_string(change->cause));
	if (change->stopped_us == 0)
		return object;
	json_object_set_new(object, "stopped_at", json_integer(change->stopped_us / 1000));
	json_object_set_new(object, "took_ms", json_integer((change->at_us - change->stopped_us) / 1000));
	json_object_set_new(object, "steps", steps(page, index, change));
	return object;
}

json_t *
ha_page_changes(const HaPage *page)
{
	json_t *list = json_array();
	HaSet back = 0; /* its return is noted twice: by the leader, and by itself */
	HaPastChange change;

	for (uint32_t i = page->events.count; i-- > 0 && json_array_size(list) < CHANGES_SHOWN;)
	{
		if (!change_at(page, i, &change) || (is(&change, "back") && ha_set_has(back, change.member)))
			continue;
		back = is(&change, "back") ? back | ha_set_of(change.member) : 0;
		json_array_append_new(list, of_change(page, i, &change));
	}
	return list;
}

/* ---- Lines and charts ---- */

/* From then on it was so, unless it was so already. Takes the reference. */
static void
add_run(json_t *runs, int64_t from_us, json_t *value)
{
	json_t *last = json_array_get(runs, json_array_size(runs) - 1);
	json_int_t from_s = from_us / 1000000;

	if (json_equal(json_array_get(last, 1), value))
	{
		json_decref(value);
		return;
	}
	if (from_s < json_integer_value(json_array_get(last, 0)))
		from_s = json_integer_value(json_array_get(last, 0));
	json_array_append_new(runs, json_pack("[Io]", from_s, value));
}

/* The line ends with what is seen now, of which no event may tell yet. */
static json_t *
leaders(const HaPage *page, const HaClusterVerdict *verdict, int64_t wall_us)
{
	json_t *runs = json_array();
	HaUs since_us = page->led_us != 0 && verdict->leader == 0 ? page->snapshot.now_us - page->led_us : 0;
	HaId leader = 0;
	HaPastChange change;

	for (uint32_t i = 0; i < page->events.count; i++)
	{
		if (!change_at(page, i, &change))
			continue;
		if (json_array_size(runs) == 0 && change.previous != 0)
			add_run(runs, page->events.record[0].key.wall_us, name_then(page, change.previous));
		if (change.cause != NULL || (is(&change, "fenced") && (change.member == leader || leader == 0)))
			add_run(runs, change.stopped_us != 0 ? change.stopped_us : change.at_us, json_null());
		if (change.cause != NULL || is(&change, "first") || is(&change, "unfenced"))
		{
			leader = change.member;
			add_run(runs, change.at_us, name_then(page, leader));
		}
	}
	if (json_array_size(runs) == 0 && page->events.count > 0 && verdict->leader != 0)
		add_run(runs, page->events.record[0].key.wall_us, ha_page_name(page, verdict->leader));
	add_run(runs, wall_us - since_us, ha_page_name(page, verdict->leader));
	return runs;
}

/*
 * A member is there from its first event on; a witness, whose events are not told, from the log's. It is back when it
 * finds a leader, which can be before that one takes writes. Where no event tells, it is as this process has seen it.
 */
static json_t *
presence(const HaPage *page, const HaClusterVerdict *verdict, const HaMember *member, int64_t wall_us)
{
	json_t *runs = json_array();
	const HaEventRecord *found = NULL;
	HaId id = member->id;
	bool heard = ha_set_has(verdict->heard, id);
	HaPastChange change;

	for (uint32_t i = 0; i < page->events.count; i++)
	{
		const HaEventRecord *record = &page->events.record[i];

		if (record->key.origin == id && record->kind == HA_NOTE_LEADER_FOUND)
			found = record;
		if (found == record ||
			(json_array_size(runs) == 0 && (record->key.origin == id || !(member->flags & HA_MEMBER_DATA))))
			add_run(runs, record->key.wall_us, json_string("there"));
		if (!change_at(page, i, &change))
			continue;
		if (change.previous_away && change.previous == id)
		{
			add_run(runs, change.stopped_us != 0 ? change.stopped_us : change.at_us, json_string("gone"));
			if (found != NULL && found->term >= record->term)
				add_run(runs, found->key.wall_us, json_string("there"));
		}
		if (change.member == id && (is(&change, "gone") || is(&change, "back") || change.cause != NULL))
			add_run(runs, change.at_us, json_string(is(&change, "gone") ? "gone" : "there"));
	}
	if (ha_set_has(page->heard, id) == heard && page->heard_since_us[id] != 0)
		wall_us -= page->snapshot.now_us - page->heard_since_us[id];
	add_run(runs, wall_us, json_string(heard ? "there" : "gone"));
	return runs;
}

static json_t *
lag_peaks(const HaPage *page)
{
	json_t *list = json_array();

	for (uint32_t i = 0; i < page->lag.count; i++)
		json_array_append_new(list, ha_page_number(page->lag.peak[i]));
	return list;
}

json_t *
ha_page_history(const HaPage *page, int64_t wall_us)
{
	const HaConfig *config = &page->snapshot.status.config;
	HaClusterVerdict verdict = ha_page_verdict(page);
	json_t *states = json_pack("{}");

	for (uint32_t i = 0; i < config->member_count; i++)
		json_object_set_new(states, config->member[i].name, presence(page, &verdict, &config->member[i], wall_us));
	return json_pack("{si sI sI so so so}", "schema", 1, "from", (json_int_t) page->lag.from_s, "step",
					 (json_int_t) page->lag.step_s, "leaders", leaders(page, &verdict, wall_us), "states", states,
					 "lag_ms", lag_peaks(page));
}
