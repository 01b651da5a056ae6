/*
 * cmd_status.c: `pg_haops status`: the cluster as its members see it, as a table or as JSON.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/status/status_view.h"
#include "common/clock.h"
#include "common/moment.h"
#include "common/process.h"
#include "rejoin/clone/clone_progress.h"
#include "status/pure/glossary.h"
#include "common/files.h"

#define WAL_FREE_BYTES_MIN ((uint64_t) 32 << 20) /* A start needs a segment, and its promotion another. */
#define AGAIN_US (200 * HA_US_PER_MS)
#define WATCH_US (1000 * HA_US_PER_MS)
#define ONE_OF_ALL_US (500 * HA_US_PER_MS)

static struct
{
	HaReach reach;
	bool json;
	bool events;
	bool wide;
	bool watch;
	long wait_s;
	const char *language;
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S, .reports_silence = true}};

static const HaOption options[] = {HA_REACH_OPTIONS(given.reach),
								   {"json", HA_OPTION_FLAG, &given.json, NULL, "print one JSON object"},
								   {"wide", HA_OPTION_FLAG, &given.wide, NULL,
									"also show timelines, LSNs, priorities and peer addresses"},
								   {"watch", HA_OPTION_FLAG, &given.watch, NULL, "refresh every second, until Ctrl-C"},
								   {"events", HA_OPTION_FLAG, &given.events, NULL,
									"also show recent events, oldest first"},
								   {"wait", HA_OPTION_NUMBER, &given.wait_s, "SECONDS",
									"wait up to this long for the cluster to be healthy", 0, 86400},
								   HA_LANGUAGE_OPTION(given.language),
								   {0}};

static const HaCommand command = {"status", "[--data DIR | --through HOST:PORT --key FILE] [OPTION]...",
								  "Shows the leader, and the role, state and lag of each member. Exit code 3:\n"
								  "there is no leader, a member is unhealthy, or a failover would not work.",
								  options, false};

/* ---- Asking ---- */

static void
judge(HaStatusView *view)
{
	view->readiness = ha_readiness(&view->told, &view->candidate);
	view->verdict = ha_verdict(&view->told, (HaVerdictFacts){0}).code;
	view->well = view->has_leader && ha_verdict_is_well(view->verdict);
}

/* Without a leader only each member itself knows what prevents it from leading. */
static void
ask_everybody(HaReach *reach, HaStatusView *view)
{
	HaStatus *told = &view->told;
	HaStatus status;

	for (uint32_t i = 0; i < told->config.member_count; i++)
	{
		const HaMember *member = &told->config.member[i];

		if (member->id != told->id &&
			ha_contact_member(&reach->contact, member, &status, ONE_OF_ALL_US, HA_FAULT_IGNORED) &&
			ha_status_take_summary(told, &status))
			view->heard |= ha_status_answerers(&status);
	}
}

/* The member on this machine, or at the address; then the leader, when it is another. */
static bool
ask(HaReach *reach, HaStatusView *view, HaFault *fault)
{
	HaContact one = {.key = reach->contact.key, .witness = reach->contact.witness};
	HaUs limit_us = reach->limit_us < HA_CONTACT_ONE_US ? reach->limit_us : HA_CONTACT_ONE_US;
	HaStatus leader;

	ha_contact_add_place(&one, &reach->contact.address[0]);
	view->asked_answers = ha_contact_any(&one, &view->asked, limit_us, fault);
	ha_contact_end(&one);
	view->has_leader = false;
	if (view->asked_answers)
		view->told = view->asked;
	else if (!ha_contact_any(&reach->contact, &view->told, reach->limit_us, fault))
		return false;
	if (!view->told.has_config)
		return ha_fault(fault, NULL, "the member that answered has no cluster configuration yet");
	if (ha_status_leads(&view->told))
		view->has_leader = true;
	else if (ha_contact_leader(&reach->contact, &leader, NULL, 2 * limit_us, HA_FAULT_IGNORED))
	{
		view->told = leader;
		view->has_leader = ha_status_leads(&leader);
	}
	view->heard = ha_status_answerers(&view->told);
	if (!view->has_leader && !ha_status_opens(&view->told))
		ask_everybody(reach, view);
	judge(view);
	view->event_count = 0;
	if (view->asked_answers)
		(void) ha_contact_events(&reach->contact, &reach->contact.address[0], view->event, &view->event_count,
								 reach->limit_us, HA_FAULT_IGNORED);
	return true;
}

/* A member that the leader does not hear gets little time: it may only speak another protocol. */
static void
ask_versions(HaReach *reach, HaStatusView *view)
{
	HaSet all = ha_config_members(&view->told.config);
	bool unheard = view->has_leader && (all & ~ha_verdict(&view->told, (HaVerdictFacts){0}).heard) != 0;

	ha_versions_ask(reach, &view->told, all, unheard ? ONE_OF_ALL_US / 5 : ONE_OF_ALL_US, &view->versions);
}

static void
diagnose(HaStatusView *view)
{
	HaDiagnosisInput input = {.status = &view->told,
							  .log = {.count = view->event_count, .record = view->event},
							  .answered = view->heard,
							  .incompatible = view->versions.incompatible,
							  .local = view->asked_answers ? &view->asked : NULL};

	ha_diagnose(&input, ha_command_language, &view->diagnosis);
}

/* ---- As a table ---- */

static void
show_events(const HaStatusView *view)
{
	for (uint32_t i = 0; i < view->event_count; i++)
	{
		const HaEventRecord *event = &view->event[i];
		const char *origin = ha_members_name(&view->told, event->key.origin);
		time_t seconds = (time_t) (event->key.wall_us / 1000000);
		const char *kind = ha_glossary_translate(ha_event_name(event->kind), ha_command_language);
		char when[32] = "";
		struct tm parts;

		if (gmtime_r(&seconds, &parts) != NULL)
			strftime(when, sizeof(when), "%H:%M:%S", &parts);
		printf("  %s.%03d  %-12s %s %-4" PRIu64 " %-*s %s\n", when, (int) (event->key.wall_us / 1000 % 1000),
			   origin != NULL ? origin : "?", ha_command_language == HA_LANGUAGE_ZH ? "任期" : "term", event->term,
			   ha_command_field_width(kind, 16), kind, ha_event_message(event, ha_command_language).text);
	}
}

static void
show_remedy(const HaProblem *problem)
{
	for (const char *line = problem->remedy; *line != '\0'; line += *line == '\n')
	{
		int length = (int) strcspn(line, "\n");

		ha_command_print(4, "  -> %.*s\n", length, line);
		line += length;
	}
}

/* The table has the states of the members, so only their causes are added. */
static void
show_diagnosis(const HaStatusView *view)
{
	static const char *const labels[][HA_LANGUAGE_COUNT] = {{"ready", "就绪"},
															{"manual failover", "手动切换"},
															{"NOT ready", "未就绪"}};
	const char *colon = ha_command_language == HA_LANGUAGE_ZH ? "：" : ": ";
	const HaDiagnosis *diagnosis = &view->diagnosis;
	const HaProblem *end = diagnosis->problem + diagnosis->count;
	bool manual = diagnosis->summary.code == HA_PROBLEM_MANUAL;

	for (const HaProblem *problem = diagnosis->problem; problem < end; problem++)
	{
		if (problem->cause.text[0] == '\0')
			continue;
		ha_command_print(4, "%s%s%s\n", ha_members_name(&view->told, problem->member), colon, problem->cause.text);
		show_remedy(problem);
	}
	ha_command_print(4, "%s%s%s%s%s\n", ha_status_colour(diagnosis->ready || manual ? HA_STATUS_GOOD : HA_STATUS_BAD),
					 labels[diagnosis->ready ? 0 :
								manual		 ? 1 :
											   2][ha_command_language],
					 ha_status_colour(HA_STATUS_PLAIN), colon, diagnosis->summary.reason);
	show_remedy(&diagnosis->summary);
	for (const HaProblem *problem = diagnosis->problem; problem < end && problem->member == 0; problem++)
	{
		ha_command_print(4, "%s\n", problem->reason);
		show_remedy(problem);
	}
}

static const char *
utc_text(int64_t wall_us, char text[32])
{
	time_t seconds = (time_t) (wall_us / 1000000);
	struct tm parts;

	return gmtime_r(&seconds, &parts) != NULL && strftime(text, 32, "%Y-%m-%d %H:%M:%S UTC", &parts) > 0 ? text : "?";
}

/* Who asked for the pause, when, and until when it lasts. */
static void
show_pause(const HaStatusView *view)
{
	const HaEventRecord *found = NULL;
	char when[32];

	for (uint32_t i = 0; i < view->event_count; i++)
	{
		if (view->event[i].code == HA_EV_ASK_PAUSE)
			found = &view->event[i];
	}
	if (view->told.config.paused && found != NULL)
		ha_command_print(4, "%s\n",
						 ha_command_text("%s: %s; run pg_haops resume to end the pause",
										 utc_text(found->key.wall_us, when),
										 ha_event_message(found, ha_command_language).text)
							 .text);
	if (view->told.config.paused && view->told.pause_left_s != 0)
		ha_command_print(4, "%s\n",
						 ha_command_text("the pause ends automatically at %s (pg_haops.pause_limit)",
										 utc_text(view->told.wall_us + (int64_t) view->told.pause_left_s * 1000000,
												  when))
							 .text);
}

/* Only the source of a copy knows how far it is. */
static void
show_copies(const HaStatusView *view)
{
	HaCloneReport report[HA_MEMBERS_MAX];
	int count = view->has_leader ? ha_clone_ask_progress(&given.reach.contact.key, &view->told, report) : 0;

	for (int i = 0; i < count; i++)
		ha_command_print(4, "%s\n",
						 ha_command_text("%s is being copied from %s: %d %% of %s, about %s left", report[i].member,
										 report[i].source, report[i].percent,
										 ha_moment_size(report[i].total_bytes).text,
										 ha_moment_length(report[i].left_us).text)
							 .text);
}

/* A member that was specified by its address has no known name while it does not answer. */
static HaPath
asked_name(const HaReach *reach)
{
	const HaMember *self = reach->is_local ? ha_config_member(&reach->hard.config, reach->hard.id) : NULL;

	return ha_path("%s", self != NULL ? self->name : "the member that was asked");
}

static void
show_table(const HaStatusView *view)
{
	char list[1024];

	ha_status_show_members(view, given.wide);
	show_diagnosis(view);
	if (ha_versions_are_mixed(&view->versions, &view->told.config, list, sizeof(list)))
		ha_command_print(4, "%s\n  -> %s\n", ha_command_text("mixed versions of pg_haops: %s", list).text,
						 ha_command_text(HA_VERSIONS_MIXED_HINT).text);
	show_copies(view);
	show_pause(view);
	if (!view->asked_answers)
		ha_command_print(4, "%s\n",
						 ha_command_text("%s does not answer; this is the view of %s", asked_name(&given.reach).text,
										 ha_members_name(&view->told, view->told.id))
							 .text);
	if (!view->well)
		ha_command_name_help_page();
	if (given.events)
		show_events(view);
}

/* ---- All of it ---- */

/* A server whose WAL disk is full cannot start, and so cannot report that itself. */
static void
show_full_disk(void)
{
	HaPath wal = ha_path("%s/pg_wal", given.reach.local.data);

	errno = 0;
	if (!given.reach.is_local || ha_files_space(wal.text) >= WAL_FREE_BYTES_MIN || errno != 0)
		return;
	ha_command_print(4, "%s\n  -> %s\n", ha_command_text("the disk of %s is full", wal.text).text,
					 ha_command_text(
						 "free space there and start the server, instead of forcing a failover; see \"A full "
						 "WAL disk\" in docs/runbooks.md")
						 .text);
}

static HaExit
show(const HaStatusView *view, bool answered, const HaFault *fault)
{
	if (given.watch && !given.json)
		printf("%s%s\n", isatty(STDOUT_FILENO) ? "\033[H\033[J" : "\n", ha_moment_text(ha_clock_wall_us()).text);
	if (!given.json && !(answered && view->asked_answers))
		show_full_disk();
	fflush(stdout);
	if (!answered)
		return ha_command_fail(&command, fault);
	if (given.json)
		ha_status_show_json(view, &given.reach, given.events);
	else
		show_table(view);
	fflush(stdout);
	return view->well ? HA_EXIT_OK : HA_EXIT_UNHEALTHY;
}

int
ha_cmd_status(int argc, char **argv)
{
	static HaStatusView view;
	HaExit code;
	HaUs until_us;

	if (!ha_command_read(&command, argc, argv, NULL, &code) ||
		!ha_command_set_language(&command, given.language, given.json, &code) ||
		!ha_reach_open(&given.reach, &command, &code))
		return code;
	until_us = ha_clock_now().mono_us + (HaUs) given.wait_s * 1000 * HA_US_PER_MS;
	do
	{
		HaFault fault = {.text = ""};
		bool answered;

		do
			answered = ask(&given.reach, &view, &fault);
		while (ha_clock_now().mono_us < until_us &&
			   !(answered && view.well && ha_reach_all_proven(&given.reach, &view.told)) && ha_process_pause(AGAIN_US));
		if (answered)
		{
			ask_versions(&given.reach, &view);
			diagnose(&view);
		}
		code = show(&view, answered, &fault);
	} while (given.watch && !ferror(stdout) && ha_process_pause(WATCH_US));
	ha_reach_close(&given.reach);
	return code;
}
