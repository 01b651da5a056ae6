/*
 * cmd_status.c: `pg_haops status`: the cluster as its members see it, as a table or as JSON.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/status/status_view.h"
#include "common/clock.h"
#include "common/moment.h"
#include "common/process.h"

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
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S}};

static const HaOption options[] =
	{HA_REACH_OPTIONS(given.reach),
	 {"json", HA_OPTION_FLAG, &given.json, NULL, "one JSON object", 0, 0},
	 {"wide", HA_OPTION_FLAG, &given.wide, NULL, "timelines, positions, priorities and peer addresses, too", 0, 0},
	 {"watch", HA_OPTION_FLAG, &given.watch, NULL, "anew every second, until Ctrl-C", 0, 0},
	 {"events", HA_OPTION_FLAG, &given.events, NULL, "what happened, too: the newest events, oldest first", 0, 0},
	 {"wait", HA_OPTION_NUMBER, &given.wait_s, "SECONDS", "wait until all is well, so long at the most", 0, 86400},
	 {NULL, HA_OPTION_FLAG, NULL, NULL, NULL, 0, 0}};

static const HaCommand command =
	{"status", "[--data DIR | --through HOST:PORT --key FILE] [OPTION]...",
	 "Shows who leads, and what each member is and holds. Exit code 3: there is no leader, or a member\n"
	 "is not where it should be, or the next failure would not fail over.",
	 options, false};

/* ---- Asking ---- */

static void
judge(HaStatusView *view)
{
	view->readiness = ha_readiness(&view->told, &view->candidate);
	view->verdict = ha_verdict(&view->told, (HaVerdictFacts){0}).code;
	view->well = view->has_leader && ha_verdict_is_well(view->verdict);
}

static void
ask_events(HaReach *reach, HaStatusView *view)
{
	HaFault fault;
	HaOperator *op = ha_contact_open(&reach->contact, &reach->contact.address[0], reach->limit_us, &fault);

	if (op != NULL)
		ha_operator_events(op, view->event, &view->event_count, reach->limit_us, &fault);
	ha_operator_close(op);
}

/* Without a leader only each member itself knows what prevents it from leading. */
static void
ask_everybody(HaReach *reach, HaStatusView *view)
{
	HaStatus *told = &view->told;
	HaStatus status;
	HaFault ignored;

	view->heard = ha_set_of(told->id);
	for (uint32_t i = 0; i < told->config.member_count; i++)
	{
		const HaMember *member = &told->config.member[i];
		const HaSummary *own;
		uint32_t at = 0;

		if (member->id == told->id || !ha_contact_member(&reach->contact, member, &status, ONE_OF_ALL_US, &ignored))
			continue;
		own = ha_status_summary(&status, member->id);
		while (at < told->summary_count && told->summary[at].id != member->id)
			at++;
		if (own == NULL || at == HA_MEMBERS_MAX)
			continue;
		told->summary[at] = *own;
		told->summary_count += at == told->summary_count ? 1 : 0;
		view->heard |= ha_set_of(member->id);
	}
}

/* The member on this machine, or at the address; then the leader, when it is another. */
static bool
ask(HaReach *reach, HaStatusView *view, HaFault *fault)
{
	HaContact one = {.key = reach->contact.key, .witness = reach->contact.witness};
	HaUs limit_us = reach->limit_us < HA_CONTACT_ONE_US ? reach->limit_us : HA_CONTACT_ONE_US;
	HaStatus leader;
	HaFault ignored;

	ha_contact_add_place(&one, &reach->contact.address[0]);
	view->asked_answers = ha_contact_any(&one, &view->asked, limit_us, fault);
	ha_contact_end(&one);
	view->has_leader = false;
	if (view->asked_answers)
		view->told = view->asked;
	else if (!ha_contact_any(&reach->contact, &view->told, reach->limit_us, fault))
		return false;
	if (!view->told.has_config)
		return ha_fault(fault, NULL, "the member that answers has no configuration yet");
	if (ha_contact_leads(&view->told))
		view->has_leader = true;
	else if (ha_contact_leader(&reach->contact, &leader, NULL, 2 * limit_us, &ignored))
	{
		view->told = leader;
		view->has_leader = ha_contact_leads(&leader);
	}
	if (ha_contact_opens(&view->told))
		view->heard = ha_config_members(&view->told.config); /* it tells of all */
	else if (!view->has_leader)
		ask_everybody(reach, view);
	judge(view);
	view->event_count = 0;
	if (view->asked_answers && (given.events || !view->well))
		ask_events(reach, view);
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

/* ---- As a table ---- */

static void
show_events(const HaStatusView *view)
{
	for (uint32_t i = 0; i < view->event_count; i++)
	{
		const HaEventRecord *event = &view->event[i];
		const char *origin = ha_members_name(&view->told, event->key.origin);
		time_t seconds = (time_t) (event->key.wall_us / 1000000);
		char when[32] = "";
		struct tm parts;

		if (gmtime_r(&seconds, &parts) != NULL)
			strftime(when, sizeof(when), "%H:%M:%S", &parts);
		printf("  %s.%03d  %-12s term %-4" PRIu64 " %-16s %s\n", when, (int) (event->key.wall_us / 1000 % 1000),
			   origin != NULL ? origin : "?", event->term, ha_event_name(event->kind), event->text);
	}
}

static void
show_reason(const HaStatusView *view, const HaMember *member)
{
	HaMemberRow row = ha_members_row(&view->told, member);
	const char *reason = ha_status_reason(view, member, &row);
	const char *remedy = reason != NULL ? ha_members_remedy(row.summary->blocks) : NULL;

	if (reason != NULL)
		ha_command_print(4, "%s: %s\n", member->name, reason);
	if (remedy != NULL)
		ha_command_print(4, "  -> %s\n", remedy);
}

/* Does this member hear the last leader, while no standby that answers has got WAL from it for a long time? */
static bool
is_heard_only(const HaStatus *told)
{
	bool starves = false;

	for (uint32_t i = 0; i < told->summary_count; i++)
	{
		const HaSummary *other = &told->summary[i];
		const HaMember *member = ha_config_member(&told->config, other->id);

		if (other->id == told->leader || member == NULL || !(member->flags & HA_MEMBER_DATA) ||
			other->seen_ms > told->election_timeout_ms)
			continue;
		if (!(other->blocks & HA_BLOCK_NO_WAL))
			return false;
		starves = true;
	}
	return starves && told->leader != told->id && told->leader == told->config.leader;
}

/* S97. Only where commits wait for standbys is it sure that the others have all of them. */
static void
show_unreached_leader(const HaConfig *config, const HaMember *leader)
{
	ha_command_print(4,
					 "%s leads, and can't be reached at %s: only its own connections work\n"
					 "  -> open the way to it; if it has moved: stop its server, and run pg_haops address there\n",
					 leader->name, leader->peer_host);
	if (config->rule.sync && config->rule.k > 0)
		ha_command_print(4, "  -> or stop its server, so that another one can be elected\n");
	else
		ha_command_print(4, "  it may take writes meanwhile, which no other member has\n");
}

static void
show_blocked_failover(const HaStatus *told, const HaSummary *best, const char *last)
{
	char amount[32];

	ha_status_bytes_text((int64_t) best->missing_bytes, amount);
	ha_command_print(4,
					 "no automatic failover: it would lose more than pg_haops.max_failover_loss allows\n"
					 "  -> start %s, which led last: then nothing is lost\n"
					 "  -> if it is lost for good: pg_haops failover --force on %s loses at least %s of WAL\n",
					 last, ha_members_name(told, best->id), amount);
}

/* A member that may not lead, such as a delayed standby, can hold the commits that bar the others. */
static void
show_blocked_holder(const HaStatusView *view)
{
	const HaStatus *told = &view->told;

	for (const HaSummary *holder = told->summary; holder < told->summary + told->summary_count; holder++)
	{
		const HaSummary *barred = ha_readiness_least_loss(told, view->heard & ~ha_set_of(holder->id));

		if (barred != NULL && ha_set_has(view->heard, holder->id) && holder->blocks != 0 &&
			ha_position_compare(holder->position, barred->position) > 0)
			ha_command_print(4, "%s holds commits that %s lacks, but cannot be elected\n  -> %s\n",
							 ha_members_name(told, holder->id), ha_members_name(told, barred->id),
							 holder->blocks & HA_BLOCK_APPLY_DELAY ?
								 "to keep them, set recovery_min_apply_delay = 0 there and reload" :
								 "to keep them, fix the cause shown above, or wait for its recovery");
	}
}

/* Each pair once. */
static void
show_disconnected(const HaStatus *told)
{
	for (const HaSummary *a = told->summary; a < told->summary + told->summary_count; a++)
	{
		for (const HaSummary *b = a + 1; b < told->summary + told->summary_count; b++)
		{
			if (ha_set_has(a->unreachable, b->id) || ha_set_has(b->unreachable, a->id))
				ha_command_print(4, "  -> open the peer ports between %s and %s\n", ha_members_name(told, a->id),
								 ha_members_name(told, b->id));
		}
	}
}

/* Why nobody takes writes, where that may last, and the way out. */
static void
show_stuck_leader(const HaStatusView *view)
{
	const HaConfig *config = &view->told.config;
	const char *last = ha_members_name(&view->told, config->leader);
	const HaSummary *least_loss = ha_readiness_least_loss(&view->told, view->heard);
	HaFault why = {.text = ""};

	if (ha_contact_opens(&view->told) || (view->has_leader && ha_verdict_lacks_standbys(&view->told)))
	{
		ha_contact_tell_opening(&view->told, &why);
		ha_command_print(4, "%s\n  -> %s\n", why.text, why.hint);
	}
	else if (least_loss != NULL && last != NULL && !ha_set_has(view->heard, config->leader))
		show_blocked_failover(&view->told, least_loss, last);
	else if (view->told.lag_limited)
		ha_command_print(4,
						 "%s takes no writes: no standby is within pg_haops.async_lag_limit\n"
						 "  -> start a standby and let it catch up, or raise that limit on %s and reload\n",
						 last, last);
	else if (view->has_leader && config->paused && view->told.write_pending && view->told.shift != HA_SHIFT_NONE &&
			 !ha_majority_joint(view->heard, config->voters, config->voters_previous))
		ha_command_print(
			4, "commits on %s still wait for standbys: only a majority can change that\n  -> start the others\n", last);
	else if (!view->has_leader && view->told.role == HA_ROLE_LEADER)
		ha_command_print(4,
						 "%s takes no writes: no majority answers it\n"
						 "  -> start the others; if they are lost for good: pg_haops failover --force\n",
						 last);
	else if (!view->has_leader && last != NULL && !ha_set_has(view->heard, config->leader) &&
			 is_heard_only(&view->told))
		show_unreached_leader(config, ha_config_member(config, config->leader));
	else if (!view->has_leader && last != NULL && !ha_set_has(view->heard, config->leader))
		ha_command_print(4,
						 "%s led last, and does not answer%s\n"
						 "  -> start it; if it is lost for good and nobody is elected: pg_haops failover --force\n"
						 "  -> but if the others run, see pg_haops doctor first: this member may have been removed\n",
						 last, config->rule.sync && config->rule.k == 0 ? "; it alone holds its last commits" : "");
	else if (!view->has_leader && last != NULL)
		ha_command_print(
			4,
			"%s led last and answers, but %s\n"
			"  -> if the others run, see pg_haops doctor: this member may have been removed while it was away\n"
			"  -> else start the other members; if none is elected: pg_haops failover --force where most WAL is\n",
			last, ha_config_may_lead(config, config->leader) ? "nobody is elected yet" : "it has priority 0");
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
	const HaRequest pause = {.kind = HA_REQUEST_PAUSE};
	const HaEventRecord *found = NULL;
	char what[96];
	char when[32];

	ha_request_text(&pause, "", what, sizeof(what));
	for (uint32_t i = 0; i < view->event_count; i++)
	{
		if (view->event[i].kind == HA_EVENT_KIND_REQUEST && strncmp(view->event[i].text, what, strlen(what)) == 0)
			found = &view->event[i];
	}
	if (view->told.config.paused && found != NULL)
		ha_command_print(4, "%s: %s; pg_haops resume ends it\n", utc_text(found->key.wall_us, when), found->text);
	if (view->told.config.paused && view->told.pause_left_s != 0)
		ha_command_print(4, "the pause ends by itself at %s (pg_haops.pause_limit)\n",
						 utc_text(view->told.wall_us + (int64_t) view->told.pause_left_s * 1000000, when));
}

static void
show_raised(const HaStatus *status)
{
	if (status->raised[0] != '\0' && ha_members_name(status, status->id) != NULL)
		ha_command_print(4,
						 "%s runs with a higher %s than is configured, because its WAL demands that\n"
						 "  -> pg_haops restart --rolling --pending\n",
						 ha_members_name(status, status->id), status->raised);
}

static void
show_versions(const HaStatusView *view)
{
	char list[1024];

	for (HaSet rest = view->versions.incompatible; rest != 0; rest &= rest - 1)
		ha_command_print(4, "%s runs a version of pg_haops with an incompatible peer protocol\n",
						 ha_members_name(&view->told, ha_set_first(rest)));
	if (view->versions.incompatible != 0)
		ha_command_print(4, "  -> " HA_OPERATOR_PROTOCOL_HINT "\n");
	if (ha_versions_are_mixed(&view->versions, &view->told.config, list, sizeof(list)))
		ha_command_print(4, "mixed versions of pg_haops: %s\n  -> " HA_VERSIONS_MIXED_HINT "\n", list);
	if (view->told.outdated_databases > 0)
		ha_command_print(4, "the extension is outdated in %u database%s\n  -> pg_haops upgrade\n",
						 view->told.outdated_databases, view->told.outdated_databases > 1 ? "s" : "");
}

static void
show_table(const HaStatusView *view)
{
	ha_status_show_members(view, given.wide);
	for (uint32_t i = 0; i < view->told.config.member_count; i++)
		show_reason(view, &view->told.config.member[i]);
	if (!view->has_leader && view->versions.incompatible != 0)
		ha_command_print(4, "%sNOT ready%s: members cannot talk to each other; the others may have a leader\n",
						 ha_status_colour(HA_STATUS_BAD), ha_status_colour(HA_STATUS_PLAIN));
	else if (view->readiness == HA_READINESS_READY)
		ha_command_print(4, "%sready%s: %s, to %s%s\n", ha_status_colour(HA_STATUS_GOOD),
						 ha_status_colour(HA_STATUS_PLAIN), ha_readiness_text(view->readiness, false),
						 ha_members_name(&view->told, view->candidate), view->well ? "" : "; not all members are well");
	else
		ha_command_print(4, "%sNOT ready%s: %s\n", ha_status_colour(HA_STATUS_BAD), ha_status_colour(HA_STATUS_PLAIN),
						 view->readiness == HA_READINESS_UNKNOWN ? "no leader answers" :
																   ha_readiness_text(view->readiness, false));
	if (view->readiness == HA_READINESS_NO_MAJORITY && view->told.config.member_count == 2)
		ha_command_print(
			4,
			"  -> one of two is no majority, so the loss of either stops the writes: add a witness, or a third node\n");
	if (view->readiness == HA_READINESS_NO_DATA_QUORUM && ha_config_never_sync(&view->told.config) != 0)
		ha_command_print(4, "  -> never-synchronous ones do not count: pg_haops tag NAME none, or sync 0\n");
	if (view->readiness == HA_READINESS_DISCONNECTED)
		show_disconnected(&view->told);
	show_blocked_holder(view);
	if (view->has_leader || view->versions.incompatible == 0)
		show_stuck_leader(view);
	show_versions(view);
	show_pause(view);
	show_raised(&view->told);
	if (view->asked_answers && view->asked.id != view->told.id)
		show_raised(&view->asked);
	if (view->told.two_keys)
		ha_command_print(4, "a change of the key has not ended: the old key still counts\n  -> pg_haops rotate-key\n");
	if (!view->asked_answers)
		ha_command_print(4, "the member that was asked does not answer; this is the view of %s\n",
						 ha_members_name(&view->told, view->told.id));
	if (given.events)
		show_events(view);
}

/* ---- All of it ---- */

static HaExit
show(const HaStatusView *view, bool answered, const HaFault *fault)
{
	if (given.watch && !given.json)
		printf("%s%s\n", isatty(STDOUT_FILENO) ? "\033[H\033[J" : "\n", ha_moment_text(ha_clock_wall_us()).text);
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
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code) || !ha_reach_open(&given.reach, &command, &code))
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
			ask_versions(&given.reach, &view);
		code = show(&view, answered, &fault);
	} while (given.watch && !ferror(stdout) && ha_process_pause(WATCH_US));
	ha_reach_close(&given.reach);
	return code;
}
