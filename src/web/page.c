/*
 * page.c: what the page shows of the cluster now; see page.h.
 */
#include <string.h>

#include "web/page_parts.h"

static json_t *
names(const HaPage *page, HaSet set)
{
	json_t *list = json_array();

	for (; set != 0; set &= set - 1)
		json_array_append_new(list, ha_page_name(page, ha_set_first(set)));
	return list;
}

/* R49 */
static int
voters_needed(const HaConfig *config, HaSet heard)
{
	HaSet arbiter = ha_config_arbiter(config) & config->voters;
	int count = ha_set_count(config->voters);

	return arbiter == 0 ? ha_majority_of(count) : (arbiter & heard) != 0 ? 2 : count - 1;
}

static json_t *
of_verdict(const HaPage *page, const HaClusterVerdict *verdict, const HaDiagnosis *diagnosis)
{
	const HaStatus *status = &page->snapshot.status;
	HaSet voters = status->config.voters;
	HaSet gone = ha_config_members(&status->config) & ~verdict->heard;
	uint32_t critical = ha_page_alerts(page, "critical");
	HaUs for_us = page->snapshot.now_us - (page->led_us != 0 ? page->led_us : page->began_us);

	return json_pack("{ss ss so so so si si si sI si si si so sI}", "code", ha_verdict_word(verdict->code), "level",
					 critical > 0 && verdict->code >= HA_VERDICT_GONE ? "critical" : ha_verdict_level(verdict->code),
					 "member",
					 ha_page_name(page, verdict->code == HA_VERDICT_FAILOVER ? page->led : status->config.leader),
					 "members", names(page, verdict->code == HA_VERDICT_UNWELL ? verdict->unwell : gone), "missing",
					 names(page, gone & voters), "heard", ha_set_count(verdict->heard & voters), "voters",
					 ha_set_count(voters), "needed", voters_needed(&status->config, verdict->heard), "for_ms",
					 (json_int_t) (for_us / 1000), "normal_ms", (int) status->election_timeout_ms, "critical",
					 (int) critical, "count", (int) (critical + ha_page_alerts(page, "warning")), "force_member",
					 ha_page_name(page, diagnosis->force_member), "force_loss_bytes",
					 (json_int_t) diagnosis->force_loss_bytes);
}

static json_t *
forecast(const HaPage *page, const HaClusterVerdict *verdict)
{
	int64_t loss_bytes = 0;

	for (int i = 0; !verdict->lossless && i < HA_PAGE_LOSSES; i++)
		loss_bytes = page->loss_bytes[i] > loss_bytes ? page->loss_bytes[i] : loss_bytes;
	return json_pack("{sb so sb sI s{ss ss}}", "ready", verdict->readiness == HA_READINESS_READY, "members",
					 names(page, verdict->heirs), "lossless", verdict->lossless, "loss_bytes", (json_int_t) loss_bytes,
					 "why", "en", ha_readiness_text(verdict->readiness, HA_LANGUAGE_EN), "zh",
					 ha_readiness_text(verdict->readiness, HA_LANGUAGE_ZH));
}

/* Any member can say anything in an event, and this becomes a link. */
static json_t *
page_of(const HaPage *page, HaId id)
{
	static const char allowed[] = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:[]";
	HaEventText address = ha_members_page(ha_page_log(page), id);
	const char *told = address.text;
	const char *place = strncmp(told, "http://", 7) == 0 ? told + 7 :
		strncmp(told, "https://", 8) == 0				 ? told + 8 :
														   NULL;

	return place != NULL && place[strspn(place, allowed)] == '\0' ? json_string(told) : json_null();
}

static const char *
state_of(const HaPage *page, const HaClusterVerdict *verdict, const HaMemberRow *row)
{
	const HaStatus *status = &page->snapshot.status;
	HaId id = row->member->id;

	if (id == status->id && status->pg.state == HA_PG_NONE)
		return "rejoining";
	if (!ha_set_has(verdict->heard, id))
		return row->state == HA_STATE_JOINING && !row->votes ? "joining" : "gone";

	/* A leader that has just died was heard a moment ago, and has not joined the new term. */
	if (row->state == HA_STATE_JOINING && row->votes && id != status->id && !ha_set_has(status->reaches, id))
		return "gone";
	if (id == verdict->leader)
		return ha_config_is_single(&status->config) ? "alone" : "leader";
	if (verdict->code == HA_VERDICT_FENCED && id == status->leader)
		return "fenced";
	if (row->no_vote && row->well)
		return "no_vote";
	if ((row->member->flags & HA_MEMBER_DATA) == 0)
		return "voting";
	if (verdict->leader == 0)
		return id == status->leader ? "promoting" : "waiting";
	return row->votes || row->no_vote ? ha_state_name(row->state, HA_LANGUAGE_EN) : "learner";
}

/* The keys of English texts have no suffix. */
static void
set_advice(json_t *object, HaLanguage language, const char *reason, const HaProblem *problem)
{
	bool chinese = language == HA_LANGUAGE_ZH;

	json_object_set_new(object, chinese ? "reason_zh" : "reason", ha_page_text(reason));
	json_object_set_new(object, chinese ? "remedy_zh" : "remedy",
						problem != NULL ? ha_page_text(ha_problem_remedy_line(problem, language).text) : json_null());
}

/* Those that no member's entry explains. `diagnosis` has one for each language. */
static json_t *
of_problems(const HaDiagnosis *diagnosis)
{
	json_t *list = json_array();

	for (uint32_t i = 0; i < diagnosis->count; i++)
	{
		const HaProblem *problem = &diagnosis->problem[i];
		json_t *object;

		if (problem->member != 0 &&
			(problem->remedy[0] == '\0' || ha_diagnosis_cause(diagnosis, problem->member) != NULL))
			continue;
		object = json_pack("{ss ss}", "code", problem->name, "level",
						   problem->severity == HA_SEVERITY_CRITICAL ? "critical" : "warning");
		for (HaLanguage language = 0; language < HA_LANGUAGE_COUNT; language++)
			set_advice(object, language, diagnosis[language].problem[i].reason, &diagnosis[language].problem[i]);
		json_array_append_new(list, object);
	}
	return list;
}

/* The progress is the last line that the rejoin has logged. A line without a translation is marked as a quotation. */
static HaTranslated
progress_in(const HaPage *page, HaLanguage language)
{
	HaTranslated line, progress;
	HaText text = ha_text(line.text, sizeof(line.text));

	ha_translate(&text, page->progress, language, strlen(page->progress) + 1 == HA_BOARD_PROGRESS_SIZE);
	if (language != HA_LANGUAGE_ZH)
		return line;
	text = ha_text(progress.text, sizeof(progress.text));
	ha_text_add(&text, strcmp(line.text, page->progress) == 0 ? "正在重新加入，日志原文：" : "正在重新加入：");
	ha_text_add(&text, line.text);
	return progress;
}

static json_t *
of_member(const HaPage *page, const HaClusterVerdict *verdict, const HaDiagnosis *diagnosis, const HaMember *member)
{
	const HaStatus *status = &page->snapshot.status;
	HaMemberRow row = ha_members_row(status, member);
	bool self = member->id == status->id;
	bool follows = verdict->leader != 0 && member->id != verdict->leader && ha_set_has(verdict->heard, member->id);
	json_t *object = json_pack("{ss ss ss sb so so so so so}", "name", member->name, "kind", row.kind, "state",
							   state_of(page, verdict, &row), "votes", row.votes, "seen_ms",
							   ha_page_number(verdict->leader != 0 ? (double) row.seen_ms : -1), "lag_bytes",
							   ha_page_number(follows ? (double) row.lag_bytes : -1), "lag_ms",
							   ha_page_number(follows ? ha_page_lag_ms(page, member->name) : -1), "disk",
							   ha_page_disk(page, self ? NULL : member->name), "page", page_of(page, member->id));

	for (HaLanguage language = 0; language < HA_LANGUAGE_COUNT; language++)
	{
		const HaProblem *problem = ha_set_has(verdict->heard, member->id) || self ?
			ha_diagnosis_cause(&diagnosis[language], member->id) :
			NULL;
		const char *reason = problem != NULL ? problem->cause.text : NULL;

		if (self && page->progress[0] != '\0')
			set_advice(object, language, progress_in(page, language).text, problem);
		else
			set_advice(object, language, reason, problem);
	}
	return object;
}

static json_t *
of_cluster(const HaPage *page, const char *cluster, int64_t wall_us)
{
	static HaDiagnosis diagnosis[HA_LANGUAGE_COUNT];
	const HaStatus current = ha_page_status(page);
	const HaStatus *status = &current;
	const HaSyncRule *rule = &status->config.rule;
	HaClusterVerdict verdict = ha_page_verdict(page);
	json_t *members = json_array();
	json_t *now;

	for (HaLanguage language = 0; language < HA_LANGUAGE_COUNT; language++)
		ha_diagnose(&(HaDiagnosisInput){.status = status, .log = ha_page_log(page)}, language, &diagnosis[language]);
	for (uint32_t i = 0; i < status->config.member_count; i++)
		json_array_append_new(members, of_member(page, &verdict, diagnosis, &status->config.member[i]));
	now = json_pack("{si sI so s{so sI so si ss} so so so so}", "schema", 1, "at", (json_int_t) (wall_us / 1000), "by",
					ha_page_name(page, status->id), "cluster", "name", ha_page_text(cluster), "term",
					(json_int_t) status->term, "leader", ha_page_name(page, verdict.leader), "sync_k",
					rule->sync ? (int) rule->k : 0, "version", HA_VERSION, "verdict",
					of_verdict(page, &verdict, diagnosis), "next", forecast(page, &verdict), "members", members,
					"changes", ha_page_changes(page));
	json_object_set_new(json_object_get(now, "cluster"), "relaxed", json_boolean(ha_status_is_relaxed(status)));
	json_object_set_new(now, "problems", of_problems(diagnosis));
	json_object_set_new(now, "names_zh", ha_page_former_names(page));
	return now;
}

json_t *
ha_page_now(const HaPage *page, const char *cluster, int64_t wall_us, bool trusted)
{
	json_t *now = page->snapshot.standalone ? ha_page_standalone(page, cluster, wall_us) :
											  of_cluster(page, cluster, wall_us);

	ha_page_add_samples(page, trusted, now);
	return now;
}
