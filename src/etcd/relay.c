/*
 * relay.c: see relay.h.
 */
#include "etcd/relay.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/path.h"
#include "etcd/listing.h"
#include "etcd/pure/value.h"
#include "etcd/store.h"
#include "member/relay_packet.h"

#define SEQUENCE_FILE "etcd_sequence" /* one line: incarnation and highest sequence number (R54) */
#define TIMEOUT_MS_MIN 200
#define PUBLISH_US (60 * HA_SECOND_US)
#define QUOTA_US (600 * HA_SECOND_US)
#define FULL_PERCENT 80

static struct
{
	int socket;
	const char *directory;
	HaEtcd etcd;
	bool open; /* else store.fault says why */
	HaEtcdStore store;
	HaArbiter arbiter;
	HaRelayPacket look; /* the newest */
	bool look_due;
	HaMessageBox waiting[HA_MESSAGE_TYPE_MAX + 1]; /* the newest of each type; type 0 = none */
	bool told_usable;
	uint64_t saved_sequence;
	HaTerm saved_term;
	json_t *published;
	HaUs publish_us;
	HaUs quota_us;
	int used_percent;
} relay;

/* ---- The highest sequence number ---- */

static uint64_t
read_sequence(void)
{
	HaPath start = ha_path("%s ", ha_uuid_text(&relay.store.incarnation).text);
	char *text = ha_files_read(ha_path("%s/" SEQUENCE_FILE, relay.directory).text, 100, NULL);
	uint64_t sequence = text != NULL && strncmp(text, start.text, strlen(start.text)) == 0 ?
		strtoull(text + strlen(start.text), NULL, 10) :
		0;

	free(text);
	return sequence;
}

/* Not for each round: the lease must not depend on this disk. */
static void
save_sequence(void)
{
	const HaArbiter *arbiter = &relay.arbiter;
	bool new_term = relay.saved_term != arbiter->known.hard.term && ha_status_leads(&relay.look.status);

	if (arbiter->highest == relay.saved_sequence || !(relay.look.idle || new_term) ||
		!ha_files_write_line(relay.directory, SEQUENCE_FILE,
							 ha_path("%s %" PRIu64, ha_uuid_text(&relay.store.incarnation).text, arbiter->highest).text,
							 HA_FAULT_IGNORED))
		return;
	relay.saved_sequence = arbiter->highest;
	relay.saved_term = arbiter->known.hard.term;
}

/* ---- From the worker ---- */

static void
begin_incarnation(const HaUuid *incarnation)
{
	relay.store.incarnation = *incarnation;
	relay.saved_sequence = read_sequence();
	relay.arbiter = (HaArbiter){.store = ha_etcd_store(&relay.store), .highest = relay.saved_sequence};
	relay.publish_us = 0;
	for (int type = 0; type <= HA_MESSAGE_TYPE_MAX; type++)
		relay.waiting[type].message.type = 0;
}

static void
keep_message(const HaMessageBox *received)
{
	HaMessageBox *box = &relay.waiting[received->message.type];

	*box = *received;
	box->message.config = received->message.config != NULL ? &box->config : NULL;
	box->message.summary = box->summary;
}

static void
receive(void)
{
	static HaRelayPacket packet;

	while (ha_relay_packet_receive(relay.socket, &packet))
	{
		if (packet.kind != HA_RELAY_LOOK && packet.kind != HA_RELAY_MESSAGE)
			continue;
		if (!ha_uuid_equal(&packet.arbiter, &relay.store.incarnation))
			begin_incarnation(&packet.arbiter);
		if (packet.kind == HA_RELAY_LOOK)
		{
			long tenth_ms = packet.status.election_timeout_ms / 10;

			relay.look = packet;
			relay.look_due = true;
			relay.etcd.timeout_ms = tenth_ms > TIMEOUT_MS_MIN ? tenth_ms : TIMEOUT_MS_MIN;
		}
		else if (packet.box.message.type == HA_MESSAGE_RESIGN)
			(void) ha_arbiter_answer(&relay.arbiter, &packet.box.message);
		else
			keep_message(&packet.box);
	}
}

/* ---- To the worker ---- */

static void
send_message(const HaMessage *message)
{
	ha_relay_packet_send(relay.socket,
						 &(HaRelayPacket){HA_RELAY_MESSAGE, relay.store.incarnation, .box.message = *message});
}

static bool
is_usable(void)
{
	return relay.arbiter.reachable && !relay.arbiter.restored;
}

static void
send_health(void)
{
	const HaHard *hard = &relay.arbiter.known.hard;
	HaRelayPacket health = {HA_RELAY_HEALTH, relay.store.incarnation, .usable = is_usable()};

	if (relay.arbiter.restored)
		snprintf(health.problem, sizeof(health.problem),
				 "etcd was restored from a backup, or lacks this cluster's keys; run pg_haops consensus etcd");
	else if (!health.usable)
		snprintf(health.problem, sizeof(health.problem), "%.*s", HA_STATUS_PROBLEM_SIZE - 1, relay.store.fault.text);
	else if (relay.used_percent >= FULL_PERCENT)
		snprintf(health.problem, sizeof(health.problem),
				 "the etcd database uses %d%% of its quota; compact and defragment etcd", relay.used_percent);
	ha_relay_packet_send(relay.socket, &health);

	/* As a witness that is back does: a leader that has paused its heartbeats then resumes them. */
	if (health.usable && !relay.told_usable)
		send_message(&(HaMessage){HA_MESSAGE_PREVOTE, hard->id, .incarnation = hard->incarnation, .run = hard->run,
								  .version = hard->config.version});
	relay.told_usable = health.usable;
}

/* ---- Work ---- */

/* A failed read keeps the last figure and is repeated soon, because a busy etcd may well be a full one. */
static void
check_quota(HaUs now_us)
{
	int percent = ha_etcd_used_percent(&relay.etcd);

	if (percent >= 0)
		relay.used_percent = percent;
	relay.quota_us = now_us + (percent < 0 || percent >= FULL_PERCENT ? PUBLISH_US : QUOTA_US);
}

static void
publish(const HaStatus *status)
{
	json_t *listing = ha_listing_of(status, false);
	HaUs now_us = ha_clock_boot_us();
	bool due = now_us >= relay.publish_us || !json_equal(listing, relay.published);

	json_decref(relay.published);
	relay.published = listing;
	if (due)
	{
		relay.arbiter.reachable = ha_etcd_store_publish(&relay.store, status);
		relay.publish_us = relay.arbiter.reachable ? now_us + PUBLISH_US : 0;
	}
	if (now_us >= relay.quota_us)
		check_quota(now_us);
}

/* `fresh`: a message has just tried etcd. */
static void
look(bool fresh)
{
	HaArbiter *arbiter = &relay.arbiter;

	if (arbiter->highest == 0) /* the keys are created just after the member is added */
		arbiter->restored = false;
	if (relay.look.idle)
		ha_etcd_rotate(&relay.etcd);
	if (!fresh || arbiter->highest == 0)
		(void) ha_arbiter_look(arbiter);
	if (arbiter->restored && arbiter->highest != 0) /* for the relays that cannot know */
		(void) ha_etcd_store_remove(&relay.etcd, &relay.store.incarnation, HA_FAULT_IGNORED);
	if (is_usable() && ha_status_leads(&relay.look.status))
		publish(&relay.look.status);
	save_sequence();
}

/* True if a message needed etcd. */
static bool
answer_waiting(void)
{
	bool needed = false;

	for (int type = HA_MESSAGE_TYPE_MAX; type > 0; type--)
	{
		HaMessage *message = &relay.waiting[type].message;
		const HaMessage *answer;

		if (message->type == 0 || relay.look.kind != HA_RELAY_LOOK)
			continue;
		needed |= message->needs_arbiter || type != HA_MESSAGE_HEARTBEAT;
		relay.arbiter.election_timeout_ms = relay.look.status.election_timeout_ms;
		answer = ha_arbiter_answer(&relay.arbiter, message);
		if (answer != NULL)
			send_message(answer);
		message->type = 0;
	}
	return needed;
}

void
ha_relay_run(int socket, const HaEtcdOptions *options, const char *state_directory)
{
	struct pollfd wait = {socket, POLLIN, 0};

	relay.socket = socket;
	relay.directory = state_directory;
	relay.store.etcd = &relay.etcd;
	relay.open = ha_etcd_open(&relay.etcd, options, &relay.store.fault);
	ha_relay_packet_send(socket, &(HaRelayPacket){.kind = HA_RELAY_STARTED});
	while (poll(&wait, 1, -1) < 0 || wait.revents == POLLIN)
	{
		bool fresh;

		receive();
		fresh = relay.open && answer_waiting();
		if (relay.open && relay.look_due)
			look(fresh);
		if (relay.look_due || relay.told_usable != is_usable())
			send_health();
		relay.look_due = false;
	}
}
