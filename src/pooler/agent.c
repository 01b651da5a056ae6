/*
 * agent.c: see agent.h.
 */
#include "pooler/agent.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/path.h"
#include "member/local.h"
#include "member/store.h"
#include "pooler/pause.h"
#include "pooler/rescue.h"
#include "pooler/steer.h"
#include "pooler/written.h"

#define AGENT_FILE "pooler_agent"

#define REST_MS 1000
#define WATCH_MS 100 /* This holds during a pause, without a leader, or without a server that announces changes. */
#define PROMOTION_MS 10
#define SWITCHOVER_MS 3
#define SWITCHOVER_LIMIT_US (15 * HA_SECOND_US)
#define TARGET_FIRST_US (1000 * HA_US_PER_MS)
#define ORPHAN_LIMIT_US (600 * HA_SECOND_US)
#define REFUSED_LIMIT_US (3 * HA_SECOND_US)
#define SETTING_AGAIN_US (2 * HA_SECOND_US)

static struct
{
	int socket; /* This is -1 when the server has ended. */
	HaId self;
	char setting[HA_POOLERS_SETTING_SIZE];
	HaUs setting_due_us; /* Without a server, the leader is asked for the setting at this time. */
	HaPoolerList list;
	HaAgentWish wish;
	unsigned answered; /* This is the number of the last wish that was served. */
	bool has_news;
	HaUs events_due_us; /* Without a server, the events are read again at this time. */
	bool quits;
	HaWatch watch;
	HaPause pause;
	HaSteering steering;
	HaRescue rescue;
} agent;

/* ---- The server ---- */

static void
listen_to_server(int wait_ms)
{
	char message[HA_AGENT_MESSAGE_SIZE];
	ssize_t size;

	(void) poll(&(struct pollfd){agent.socket, POLLIN, 0}, 1, wait_ms);
	while (agent.socket >= 0 && (size = recv(agent.socket, message, sizeof(message) - 1, MSG_DONTWAIT)) != 0)
	{
		HaAgentWish wish;

		if (size < 0 && (errno == EAGAIN || errno == EINTR))
			return;
		if (size < 0)
			break;
		message[size] = '\0';
		agent.has_news = true;
		agent.quits |= strcmp(message, HA_AGENT_QUIT) == 0;
		/* NOLINTNEXTLINE(cert-err34-c): the server has printed these numbers by the same format. */
		if (sscanf(message, HA_AGENT_WISH, &wish.number, &wish.target, &wish.may_refuse) == 3)
			agent.wish = wish;
	}
	agent.socket = -1;
	agent.wish.number = 0;
}

static void
answer_server(bool may_begin)
{
	char message[HA_AGENT_MESSAGE_SIZE];
	int length = snprintf(message, sizeof(message), HA_AGENT_ANSWER, agent.answered, (unsigned) may_begin);

	(void) send(agent.socket, message, (size_t) length, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* ---- A switchover ---- */

/* The owner of the last pause may still be resuming, and would end the next one too early. */
static void
await_last_pause(void)
{
	HaUs until_us = ha_clock_now().mono_us + HA_PAUSE_ROUTE_S * HA_SECOND_US;
	const HaEventRecord *open;

	while (ha_watch_member(&agent.watch, agent.self) && ha_watch_events(&agent.watch) &&
		   (open = ha_rescue_open_pause(&agent.watch)) != NULL && open->code == HA_EV_POOLERS_PAUSING)
	{
		if (ha_clock_now().mono_us >= until_us)
		{
			ha_rescue_end_pause(&agent.list, &agent.watch, open);
			return;
		}
		listen_to_server(WATCH_MS);
	}
}

/* The result has a bit for each position in the list. Such a pooler must not hold the others up. */
static uint32_t
failed_poolers(void)
{
	uint32_t failed = 0;

	for (int i = 0; i < agent.pause.count; i++)
		failed |= (uint32_t) agent.pause.part[i].failed << i;
	return failed;
}

/* This function returns true when a leader accepts writes: another one, or this one after it has given up. */
static bool
await_outcome(HaAgentWish wish, HaTerm term)
{
	HaWatch *watch = &agent.watch;
	HaUs began_us = ha_clock_now().mono_us;

	while (ha_clock_now().mono_us < agent.pause.began_us + SWITCHOVER_LIMIT_US)
	{
		listen_to_server(SWITCHOVER_MS);
		if (ha_clock_now().mono_us < began_us + TARGET_FIRST_US && wish.target <= HA_ID_MAX)
			watch->informant = (HaId) wish.target;
		if (!ha_watch_leader(watch))
			continue;
		if (watch->status.term > term)
			ha_steer_point(&agent.steering, &agent.list, watch, failed_poolers());
		if (ha_watch_is_writable(watch) && (watch->status.term > term || agent.wish.number != wish.number))
			return true;
	}
	return false;
}

static void
serve_switchover(void)
{
	HaAgentWish wish = agent.wish;
	HaWatch *watch = &agent.watch;
	const HaPausePart *obstacle;
	HaTerm term;

	agent.answered = wish.number;
	await_last_pause();
	(void) ha_watch_member(watch, (HaId) wish.target); /* This opens the connection before clients wait. */
	if (!ha_watch_member(watch, agent.self))
		return;
	watch->informant = agent.self;
	term = watch->status.term;
	obstacle = ha_pause_open(&agent.pause, &agent.list, watch);
	listen_to_server(0);
	if (obstacle != NULL && wish.may_refuse)
	{
		(void) ha_watch_report(watch,
							   HA_EVENT(HA_EV_POOLER_REFUSED, obstacle->console.pooler->name,
										obstacle->console.fault.text));
		answer_server(false);
	}
	else if (agent.wish.number == wish.number)
	{
		agent.steering.expects_switchover = true;
		ha_pause_begin(&agent.pause, HA_EV_POOLERS_PAUSING, SWITCHOVER_LIMIT_US);
		answer_server(true);
		(void) ha_pause_end(&agent.pause, await_outcome(wish, term));
	}
	ha_pause_close(&agent.pause);
	agent.has_news = true;
}

/* ---- At other times ---- */

/* Without a server nobody announces a new setting, so the agent takes the leader's. */
static void
adopt_setting(void)
{
	static HaPoolerList list;
	char setting[HA_POOLERS_SETTING_SIZE];
	bool is_new = ha_watch_setting(&agent.watch, setting) && strcmp(setting, agent.setting) != 0 &&
		ha_pooler_list_parse(setting, &list, HA_FAULT_IGNORED);

	agent.setting_due_us = ha_clock_now().mono_us + SETTING_AGAIN_US;
	if (!is_new)
		return;
	ha_steer_begin(&agent.steering, agent.self, &agent.watch.config);
	snprintf(agent.setting, sizeof(agent.setting), "%s", setting);
	agent.list = list;
	agent.quits = list.count == 0;
}

/* This function returns how long the agent may rest. */
static int
look_after_poolers(void)
{
	HaWatch *watch = &agent.watch;
	HaUs heard_us = watch->heard_us;
	bool has_leader;
	HaRescueRole role;

	if (agent.has_news && agent.socket >= 0)
		watch->informant = agent.self;
	agent.has_news |= agent.socket < 0 && ha_clock_now().mono_us >= agent.events_due_us;
	has_leader = ha_watch_leader(watch);
	role = !has_leader												  ? HA_RESCUE_NO_LEADER :
		watch->status.id == agent.self && ha_watch_is_writable(watch) ? HA_RESCUE_LEADER :
																		HA_RESCUE_FOLLOWER;
	if (has_leader && agent.socket < 0 && !agent.steering.expects_switchover && ha_watch_is_writable(watch) &&
		ha_clock_now().mono_us >= agent.setting_due_us)
		adopt_setting();
	if (agent.quits && agent.list.count == 0)
		return 0;
	if (has_leader)
		ha_steer_point(&agent.steering, &agent.list, watch, 0);
	if (agent.has_news && watch->heard_us != heard_us && ha_watch_events(watch))
	{
		const HaEventRecord *open = ha_rescue_open_pause(watch);

		agent.events_due_us = ha_clock_now().mono_us + REST_MS * HA_US_PER_MS;
		agent.steering.expects_switchover = open != NULL && open->code == HA_EV_POOLERS_PAUSING;
		agent.has_news = ha_rescue_serve(&agent.rescue, &agent.list, watch, role) || role == HA_RESCUE_NO_LEADER;
	}
	if (!agent.steering.expects_switchover)
		ha_steer_report(&agent.steering, &agent.list, watch);
	if (has_leader && !ha_watch_is_writable(watch))
		return PROMOTION_MS;
	return has_leader && agent.socket >= 0 && !agent.steering.expects_switchover ? REST_MS : WATCH_MS;
}

/* A file that cannot be read for another reason, such as a failing disk, does not end the agent. */
static bool
is_replaced(const char *file, const char *mark)
{
	size_t size;
	char *text = ha_files_read(file, HA_AGENT_MESSAGE_SIZE, &size);
	bool replaced = text != NULL ? strcmp(text, mark) != 0 : errno == ENOENT;

	free(text);
	return replaced;
}

/* When a member leaves, the others get a new key. Their refusal may then be all that its agent hears of that. */
static bool
is_cut_off(void)
{
	const HaWatch *watch = &agent.watch;

	return ha_config_member(&watch->config, agent.self) == NULL ||
		watch->refused_us - watch->heard_us > REFUSED_LIMIT_US ||
		ha_clock_now().mono_us - watch->heard_us > ORPHAN_LIMIT_US;
}

static bool
read_own_state(const char *state_directory, HaFault *fault)
{
	static HaHard hard;
	HaStoreError error = ha_store_peek(state_directory, &hard);

	if (error != HA_STORE_OK)
		return ha_fault(fault, NULL, "%s", ha_store_text(error));
	agent.self = hard.id;
	agent.watch.config = hard.config;
	ha_steer_begin(&agent.steering, hard.id, &hard.config);
	return true;
}

bool
ha_agent_run(int socket, const char *state_directory, const char *key_file, const char *setting, HaFault *fault)
{
	HaPath file = ha_path("%s/" AGENT_FILE, state_directory);
	HaPath mark = ha_path("%d\n", (int) getpid());

	agent.socket = socket;
	agent.watch.heard_us = ha_clock_now().mono_us;
	if (!ha_pooler_list_parse(setting, &agent.list, fault) || !read_own_state(state_directory, fault) ||
		!ha_local_read_key(key_file, &agent.watch.key, fault))
		return false;
	snprintf(agent.setting, sizeof(agent.setting), "%s", setting);
	ha_written_load(state_directory, &agent.list, &agent.steering);

	/* With a full disk the agent works all the same, but ends with its server. */
	(void) ha_files_write(file.text, mark.text, strlen(mark.text), 0600, HA_FILE_WARN);
	for (int wait_ms = 0;;)
	{
		HaKey key;

		listen_to_server(wait_ms);
		if (agent.quits)
			ha_written_forget(state_directory);
		if (agent.quits || (agent.socket < 0 && (is_replaced(file.text, mark.text) || is_cut_off())))
			return true;
		if (ha_local_read_key(key_file, &key, HA_FAULT_IGNORED)) /* The key may have been rotated. */
			agent.watch.key = key;
		if (agent.wish.number != 0 && agent.wish.number != agent.answered)
			serve_switchover();
		wait_ms = look_after_poolers();
		ha_watch_end_reports(&agent.watch);
		ha_written_save(state_directory, &agent.list, &agent.steering);
	}
}
