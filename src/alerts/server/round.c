/*
 * round.c: of book.h, the round: what becomes of each alert, and who is not to hear of it.
 */
#include "runtime/server/compat.h"

#include "alerts/server/book.h"

#include <inttypes.h>

#include "common/hashfn.h"
#include "alerts/server/databases.h"
#include "alerts/server/part.h"
#include "notify/pure/rule_traits.h"

#define SILENCE "silence "

/* ---- Who is not to hear of it ---- */

static const HaRule *
rule_for(List *rules, const HaAlertEntry *entry)
{
	ListCell *cell;

	foreach (cell, rules)
	{
		if (strcmp(((HaRule *) lfirst(cell))->name, entry->rule) == 0)
			return lfirst(cell);
	}
	return NULL;
}

/* Does all that `target` goes to hear of `source`? member_down stands for an event, which all get. */
static bool
reaches(const HaRule *source, HaSeverity severity, const HaRule *target, const HaChannelViews *views)
{
	int shared = 0;

	if (source == NULL || ha_rule_has(source->name, HA_RULE_MEMBER_DOWN))
		return source != NULL;
	/* A channel that a rule names gets its alerts of any severity. */
	for (uint32 i = 0; source->all_channels && i < views->count; i++)
		for (int j = 0; j < target->channels.count; j++)
			shared += severity < views->channel[i].severity &&
				strcmp(views->channel[i].name, target->channels.word[j]) == 0;
	if (source->all_channels)
		return shared == 0;
	for (int i = 0; i < target->channels.count; i++)
		for (int j = 0; j < source->channels.count; j++)
			shared += strcmp(target->channels.word[i], source->channels.word[j]) == 0;
	return !target->all_channels && shared >= target->channels.count;
}

/* The labels for matchers: rule and severity, which no column of that name hides, and the alert's own. */
static uint32
all_labels(const HaAlertEntry *entry, HaLabelText label[HA_LABELS_MAX + 3])
{
	label[0] = (HaLabelText){"rule", entry->rule};
	label[1] = (HaLabelText){"severity", ha_rule_severity_name(entry->severity)};
	memcpy(label + 2, entry->finding.label, sizeof(HaLabelText) * entry->finding.label_count);
	return entry->finding.label_count + 2;
}

static bool
is_silence(const char *suppressed)
{
	return suppressed != NULL && strncmp(suppressed, SILENCE, strlen(SILENCE)) == 0;
}

/*
 * A cause that has just gone still explains what it has left behind. A warning hides nothing critical; and one that is
 * unknown or hidden itself hides nothing, or two could hide each other.
 */
static bool
explains(const HaAlertEntry *source, const HaAlertEntry *target, const HaRule *rule)
{
	HaLabelText of_source[HA_LABELS_MAX + 3];
	HaLabelText of_target[HA_LABELS_MAX + 3];
	const char *equal[HA_LABELS_MAX];
	uint32 equal_count = 0;

	/* One that a new leader has only read from the table is as it was. */
	bool unknown = source->seen == HA_SEEN_UNKNOWN && source->alert.unknown_since_us != 0;

	if (source == target || source->alert.state < HA_ALERT_FIRING || source->severity < target->severity || unknown ||
		(source->suppressed != NULL && !is_silence(source->suppressed)))
		return false;
	for (int i = 0; i < rule->equal_labels.count && equal_count < HA_LABELS_MAX; i++)
	{
		if (ha_book_label(target, rule->equal_labels.word[i])[0] != '\0')
			equal[equal_count++] = rule->equal_labels.word[i];
	}
	return ha_suppress_inhibits(source->rule, of_source, all_labels(source, of_source),
								(const char *const *) rule->inhibited_by.word, (uint32) rule->inhibited_by.count, equal,
								equal_count, of_target, all_labels(target, of_target));
}

/*
 * "All nodes but one" is not the whole cluster either. A label that does not identify the alert is that of its worst
 * row: a silence for it would hide the others. "All slots" is nothing that has no slot.
 */
static bool
can_match(const HaMatcher *matcher, const HaAlertEntry *entry, const HaRule *rule, bool names_node)
{
	bool any = strcmp(matcher->text, "*") == 0;
	bool lacks = ha_book_label(entry, matcher->name)[0] == '\0';

	if (strcmp(matcher->name, "rule") == 0 || strcmp(matcher->name, "severity") == 0)
		return true;
	if (lacks && strcmp(matcher->name, "node") == 0)
		return any || names_node;
	return (!lacks || matcher->text[0] == '\0') && (any || ha_finding_identifies(rule, matcher->name));
}

static char *
silenced_by(const HaAlertEntry *entry, const HaRule *rule, const HaBookPage *page)
{
	HaLabelText label[HA_LABELS_MAX + 3];
	uint32 count = all_labels(entry, label);
	bool names_node = strstr(rule->summary[HA_LANGUAGE_EN], "{node}") != NULL;
	ListCell *cell;

	/* What does not name the leader is about the whole cluster. */
	if (names_node)
		label[count++] = (HaLabelText){"node", page->node};
	foreach (cell, page->silences)
	{
		const HaSilenceNow *silence = lfirst(cell);
		bool covers = true;

		for (uint32 i = 0; i < silence->matcher_count; i++)
			covers = covers && can_match(&silence->matcher[i], entry, rule, names_node);
		if (covers && ha_suppress_matches(silence->matcher, silence->matcher_count, label, count))
			return psprintf(SILENCE "%s", silence->id);
	}
	return NULL;
}

/* The silence or the alert that suppresses it, palloc'd; NULL = none. Only a look that sees it ends an inhibition. */
static char *
suppressed_by(const HaAlertEntry *entry, const HaRule *rule, const HaBookPage *page)
{
	char *why = silenced_by(entry, rule, page);
	char *before = entry->suppressed != NULL && !is_silence(entry->suppressed) ? pstrdup(entry->suppressed) : NULL;
	HASH_SEQ_STATUS seq;
	HaAlertEntry *source;

	if (why != NULL || rule->inhibited_by.count == 0)
		return why;
	if (!entry->evaluated && !is_silence(entry->suppressed))
		return before;
	ha_book_begin_walk(&seq);
	while ((source = hash_seq_search(&seq)) != NULL)
	{
		if (why == NULL && explains(source, entry, rule) &&
			reaches(rule_for(page->rules, source), source->severity, rule, page->channels))
			why = psprintf("inhibited by %s", source->rule);
	}
	return why == NULL && entry->seen == HA_SEEN_UNKNOWN ? before : why;
}

/* ---- One alert ---- */

static void
end(HaBookPage *page, HaAlertEntry *entry, const HaRule *rule, HaNotify notify, int64 ended_us, HaEndReason reason)
{
	if (entry->fired_us == 0)
		ha_book_page_dropped(page, entry);
	else
	{
		ha_book_page_alert(page, entry, ended_us, reason);
		if (notify != HA_NOTIFY_NONE)
			ha_book_page_end(page, entry, rule, ended_us, reason);
	}
	ha_book_leave(entry);
}

/*
 * A row that vanishes does not always say that all is well: a standby that is no member has one only while it is
 * connected, and a channel only while its file exists. A slot may not have come along to the next leader.
 */
static HaEndReason
reason_of_end(const HaAlertEntry *entry, const HaRule *rule, const char *leader, int64 now_us)
{
	const char *slot_on = ha_book_label(entry, "slot_on");

	if (entry->value_now == NULL && slot_on[0] != '\0' && strcmp(slot_on, leader) != 0)
		return HA_END_SLOT_GONE;
	if (ha_rule_has(rule->name, HA_RULE_LEAVES_GAP))
		return HA_END_GAP_STAYS;
	if (ha_rule_has(rule->name, HA_RULE_ENDS_BY_RESET))
		return HA_END_COUNT_RESET;
	if (ha_rule_has(rule->name, HA_RULE_HAS_BASELINE) &&
		(now_us - entry->fired_us > USECS_PER_DAY ||
		 (entry->value_now != NULL && strcmp(entry->value_now, "0") == 0 &&
		  now_us - entry->fired_us > USECS_PER_HOUR / 2)))
		return HA_END_USUAL_NOW;
	if (rule->comparison == NULL || entry->value_now != NULL)
		return HA_END_RESOLVED;
	if (ha_rule_has(rule->name, HA_RULE_ROW_IS_ARCHIVE))
		return HA_END_GAP_STAYS;
	if (ha_rule_has(rule->name, HA_RULE_ROW_IS_BACKUP))
		return HA_END_BACKUP_GONE;
	if (!entry->of_member && ha_book_label(entry, "node")[0] != '\0' &&
		strstr(rule->query, "haops.replication_lag") != NULL)
		return HA_END_STANDBY_GONE;
	if (ha_rule_has(rule->name, HA_RULE_ROW_IS_CHANNEL))
		return HA_END_CHANNEL_GONE;
	if (ha_rule_has(rule->name, HA_RULE_ROW_IS_PATH) && strstr(ha_book_label(entry, "path"), "/pg_tblspc/") != NULL)
		return HA_END_PATH_GONE;
	return HA_END_RESOLVED;
}

/* It rises at once, and falls when the value has stayed below for as long as an end would take. */
static HaSeverity
severity_of(HaAlertEntry *entry, const HaRule *rule, int64 now_us)
{
	bool critical = entry->finding.level == HA_LEVEL_CRITICAL;

	if (!entry->evaluated || entry->seen != HA_SEEN_TRUE)
		return entry->severity;
	entry->eased_us = critical ? 0 : entry->eased_us != 0 ? entry->eased_us : now_us;
	if (critical ||
		(entry->severity == HA_SEVERITY_CRITICAL && entry->fired_us != 0 &&
		 now_us - entry->eased_us < rule->times.keep_us))
		return HA_SEVERITY_CRITICAL;
	return rule->severity;
}

static bool
is_due_again(const HaAlertEntry *entry, const HaRule *rule, int64 now_us)
{
	return rule->times.repeat_us > 0 && now_us - entry->alert.notified_us >= rule->times.repeat_us;
}

/* What it is about: its label names, and those by which one alert explains another, such as a session. Never 0. */
static uint32
cause_of(const HaAlertEntry *entry, const HaRule *rule)
{
	uint32 hash = string_hash(ha_book_label(entry, "names"), HA_FINDING_SIZE(label[0].value));

	for (int i = 0; i < rule->equal_labels.count; i++)
		hash = hash_combine(hash, string_hash(ha_book_label(entry, rule->equal_labels.word[i]), NAMEDATALEN));
	return hash | 1;
}

/* Who has ended the session that was named must hear of the next one. A pool that brings ever more is told ever less.
 */
static bool
has_new_cause(const HaAlertEntry *entry, const HaRule *rule, int64 now_us)
{
	return rule->times.repeat_us > 0 && entry->told_cause != cause_of(entry, rule) &&
		now_us - entry->alert.notified_us >= rule->every_us << Min(2 * entry->causes + 1, 20);
}

/*
 * Tells what notify/pure/alert does not know of: another severity or cause, the end of a silence, a channel that has
 * come. Returns whether the alert has changed.
 */
static bool
tell(HaBookPage *page, HaAlertEntry *entry, const HaRule *rule, HaNotify notify)
{
	uint32 audience = ha_book_page_audience(page, entry, rule);
	bool stands = entry->seen == HA_SEEN_UNKNOWN && entry->evaluated; /* its rule runs, and can't say that it is over */
	HaNotificationKind kind;

	if (entry->alert.state != HA_ALERT_FIRING || (entry->seen != HA_SEEN_TRUE && !stands) || entry->suppressed != NULL)
		return false;
	if (stands && entry->alert.notified_us == 0)
		notify = ha_alert_announce(&entry->alert, page->now_us);
	kind = notify == HA_NOTIFY_FIRING ? HA_NOTIFICATION_FIRING : HA_NOTIFICATION_REPEAT;
	if (notify != HA_NOTIFY_FIRING && entry->severity != entry->told_severity)
		kind = entry->severity > entry->told_severity ? HA_NOTIFICATION_FIRING : HA_NOTIFICATION_EASED;
	if (entry->told_cause == 0)
		entry->told_cause = cause_of(entry, rule);
	if (notify == HA_NOTIFY_NONE &&
		(kind != HA_NOTIFICATION_REPEAT || entry->unsilenced ||
		 (stands ? is_due_again(entry, rule, page->now_us) :
				   entry->evaluated && has_new_cause(entry, rule, page->now_us))))
		notify = ha_alert_remind(&entry->alert, page->now_us);
	if (notify != HA_NOTIFY_NONE && entry->told_cause != cause_of(entry, rule))
	{
		entry->told_cause = cause_of(entry, rule);
		entry->causes++;
	}
	if (notify != HA_NOTIFY_NONE || audience != entry->audience)
		ha_book_page_notification(page, entry, rule, kind, notify == HA_NOTIFY_NONE);
	entry->audience = audience;
	entry->unsilenced = false;
	entry->told_severity = entry->severity;
	return notify != HA_NOTIFY_NONE;
}

/* That of a lock is unknown while nobody waits. Whoever has ended the waits must hear that there are new ones. */
static bool
is_relapse(const HaAlertEntry *entry, const HaRule *rule, int64 now_us)
{
	return ha_rule_has(rule->name, HA_RULE_RELAPSES) && entry->seen == HA_SEEN_TRUE &&
		entry->alert.unknown_since_us != 0 &&
		now_us - entry->alert.unknown_since_us > rule->times.keep_us + rule->every_us / 2;
}

static void
step(HaBookPage *page, HaAlertEntry *entry, const HaRule *rule)
{
	HaAlert before = entry->alert;
	HaSeverity severity = severity_of(entry, rule, page->now_us);
	bool changed = entry->changed || severity != entry->severity;
	char *suppressed;
	HaNotify notify;

	if (is_relapse(entry, rule, page->now_us))
	{
		entry->causes = (entry->told_cause | 1) == cause_of(entry, rule) ? entry->causes : 0;
		entry->told_cause &= ~1u; /* no cause is even */
	}
	entry->severity = severity;
	entry->changed = false;
	suppressed = suppressed_by(entry, rule, page);
	entry->unsilenced = suppressed == NULL && (entry->unsilenced || is_silence(entry->suppressed));
	changed |= ha_book_replace(entry, &entry->suppressed, suppressed);
	notify = ha_alert_step(&entry->alert, &rule->times, entry->seen, suppressed != NULL, page->now_us, &changed);
	if (before.state == HA_ALERT_OK && entry->alert.state != HA_ALERT_OK)
	{
		snprintf(entry->id, sizeof(entry->id), "%016" PRIx64, ha_alert_id(entry->fingerprint, page->now_us));
		entry->alert.starts_us = entry->finding.since_us != 0 ? entry->finding.since_us : page->now_us;
	}
	if (entry->fired_us == 0 && entry->alert.state == HA_ALERT_FIRING)
		entry->fired_us = page->now_us;
	if (entry->alert.state == HA_ALERT_OK)
		end(page, entry, rule, notify, before.state == HA_ALERT_RESOLVING ? before.since_us : page->now_us,
			reason_of_end(entry, rule, page->node, page->now_us));
	else if (tell(page, entry, rule, notify) || changed)
		ha_book_page_alert(page, entry, 0, HA_END_RESOLVED);
}

/* ---- All of them ---- */

/* Why nobody will ever say that it is over; HA_END_RESOLVED when somebody will. */
static HaEndReason
orphaned(const HaAlertEntry *entry, const HaRule *rule, const HaStatus *status)
{
	const char *node = ha_book_label(entry, "node");
	const char *leader = ha_book_label(entry, "leader");

	if (rule == NULL)
		return HA_END_RULE_GONE;
	if (ha_databases_is_gone(rule, ha_book_database(entry, rule)))
		return HA_END_DATABASE_GONE;
	if (entry->displaced)
		return HA_END_DISPLACED;
	if (entry->of_member && ha_alert_member(status, node) == NULL && entry->seen != HA_SEEN_TRUE)
		return HA_END_NODE_GONE;
	/* Unless the label identifies the alert, the next leader may have a row for it. */
	if (entry->evaluated && entry->seen != HA_SEEN_TRUE && ha_alert_is_standby(status, leader) &&
		(ha_finding_identifies(rule, "leader") || (entry->seen == HA_SEEN_FALSE && entry->value_now == NULL)))
		return HA_END_LEADER_GONE;
	if (entry->evaluated && entry->seen == HA_SEEN_FALSE && entry->alert.state == HA_ALERT_FIRING &&
		entry->definition != NULL && strcmp(entry->definition, rule->definition) != 0)
		return HA_END_RULE_CHANGED;
	if (rule->place == HA_RULE_LEADER || ha_alert_is_standby(status, node) ||
		(rule->place == HA_RULE_EVERY_NODE && strcmp(node, ha_alert_node(status)) == 0))
		return HA_END_RESOLVED;
	return HA_END_NODE_GONE;
}

static bool
is_inhibited_by(const HaRule *rule, const HaRule *other)
{
	for (int i = 0; i < rule->inhibited_by.count; i++)
	{
		if (strcmp(other->name, rule->inhibited_by.word[i]) == 0)
			return true;
	}
	return false;
}

/* Those of the rules that no other one of them inhibits, unless both do; all, if they form a circle. */
static List *
first_of(List *rules)
{
	List *first = NIL;
	ListCell *cell;
	ListCell *other;

	foreach (cell, rules)
	{
		const HaRule *rule = lfirst(cell);
		bool waits = false;

		foreach (other, rules)
			waits |= is_inhibited_by(rule, lfirst(other)) && !is_inhibited_by(lfirst(other), rule);
		if (!waits)
			first = lappend(first, lfirst(cell));
	}
	return first != NIL ? first : rules;
}

/* The alerts of these rules; NULL stands for those that are gone. Between two evaluations only one that fires. */
static void
step_all(HaBookPage *page, const HaStatus *status, List *rules)
{
	HASH_SEQ_STATUS seq;
	HaAlertEntry *entry;

	ha_book_begin_walk(&seq);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		const HaRule *rule = rule_for(page->rules, entry);
		HaEndReason reason;

		if (!list_member_ptr(rules, rule))
			continue;
		entry->of_member |= ha_alert_member(status, ha_book_label(entry, "node")) != NULL;
		reason = orphaned(entry, rule, status);
		if (reason != HA_END_RESOLVED)
			end(page, entry, rule, ha_alert_close(&entry->alert, page->now_us), page->now_us, reason);
		/* Nobody may have looked for long: one glance before an outage and one after it are no lasting condition. */
		else if (entry->reread && entry->seen == HA_SEEN_TRUE && entry->alert.state == HA_ALERT_PENDING)
			entry->reread = false;
		else if (entry->evaluated || (entry->seen == HA_SEEN_TRUE && entry->alert.state == HA_ALERT_FIRING))
			step(page, entry, rule);
	}
}

int
ha_book_round(List *rules, List *results, const HaStatus *status, int64 now_us)
{
	HaBookPage page;

	ha_book_note(results, status);
	ha_book_page_begin(&page, ha_alert_node(status), now_us);
	page.rules = rules;
	step_all(&page, status, list_make1(NULL));
	/* A cause comes before what it explains. */
	for (List *rest = rules, *first; rest != NIL; rest = list_difference_ptr(rest, first))
	{
		first = first_of(rest);
		step_all(&page, status, first);
	}
	ha_book_page_write(&page);
	return page.count;
}
