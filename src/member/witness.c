/*
 * witness.c: see witness.h.
 */
#include "member/witness.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "member/engine/alone.h"
#include "member/local.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/format.h"
#include "common/private.h"
#include "common/mac.h"
#include "common/process.h"
#include "peer/resolver.h"
#include "status/pure/event_decode.h"

#define REQUESTS_BYTES_MAX (1 << 20)
#define JOINING_FILE "joining"
#define CLUSTER_KEY_FILE "key" /* of a witness that joined before it had a key of its own */
#define CALL_US (3 * 1000 * HA_US_PER_MS)
#define AGAIN_US (200 * HA_US_PER_MS)

/* ---- Files ---- */

static bool
store_fault(HaStoreError error, const char *state, HaFault *fault)
{
	bool named = error == HA_STORE_NO_DIRECTORY || error == HA_STORE_FAILED;
	const char *why = named ? strerror(errno) : "";

	return ha_fault(fault, ha_store_hint(error), "could not use the state directory \"%s\": %s%s%s", state,
					ha_store_text(error), named ? ": " : "", why);
}

static bool
key_fault(const char *path, HaKeyError error, HaFault *fault)
{
	return error == HA_KEY_OK ||
		ha_fault(fault, ha_key_hint(error), "could not use the key file \"%s\": %s", path, ha_key_text(error));
}

static bool
read_key(const char *path, HaKey *key, HaFault *fault)
{
	return key_fault(path, ha_key_read(path, key), fault);
}

static bool
file_path(char path[PATH_MAX], const char *state, const char *name, HaFault *fault)
{
	if (ha_files_path(path, state, name))
		return true;
	return ha_fault(fault, NULL, "the path of the state directory is too long");
}

bool
ha_witness_has_joined(const char *state)
{
	char path[PATH_MAX];

	return ha_files_path(path, state, HA_STORE_FILE) && ha_files_exists(path);
}

/* The witness's own key goes beside the state, where every later start finds it; the cluster's is not kept. */
static bool
keep_own_key(const char *state, const HaKey *cluster_key, const HaUuid *incarnation, HaKey *key, HaFault *fault)
{
	char path[PATH_MAX];

	if (!file_path(path, state, HA_WITNESS_KEY, fault) || !ha_keyring_remove_second(path, fault))
		return false;
	if (!ha_key_derive(cluster_key, incarnation, key))
		return ha_fault(fault, NULL, "could not compute an HMAC");
	return ha_key_write(path, key, fault);
}

static bool
read_own_key(const char *state, const HaUuid *incarnation, HaKeyring *keys, HaFault *fault)
{
	char path[PATH_MAX], old[PATH_MAX];
	HaKey cluster_key;
	bool ok;

	if (!file_path(path, state, HA_WITNESS_KEY, fault) || !file_path(old, state, CLUSTER_KEY_FILE, fault))
		return false;
	if (ha_files_exists(path) || !ha_files_exists(old))
		return key_fault(path, ha_keyring_read(path, keys), fault);
	ok = read_key(old, &cluster_key, fault) && keep_own_key(state, &cluster_key, incarnation, &keys->key, fault);
	ha_key_wipe(&cluster_key);
	if (ok)
		ha_files_discard(old);
	return ok;
}

/* The incarnation of the join under way: the one written down by an earlier try, or a new one. */
static bool
choose_incarnation(const char *state, HaUuid *incarnation, HaFault *fault)
{
	char path[PATH_MAX];
	size_t count = 0;
	char *found;

	if (!file_path(path, state, JOINING_FILE, fault))
		return false;
	found = ha_files_read(path, sizeof(incarnation->byte), &count);
	if (found != NULL && count == sizeof(incarnation->byte))
	{
		memcpy(incarnation->byte, found, count);
		free(found);
		return true;
	}
	free(found);
	if (!ha_mac_random(incarnation->byte, sizeof(incarnation->byte)))
		return ha_fault(fault, NULL, "could not generate random numbers");
	return ha_files_write(path, incarnation->byte, sizeof(incarnation->byte), 0600, fault);
}

/* ---- Joining ---- */

/* Whom to ask next, and until when. */
typedef struct Quest
{
	const HaKey *key;
	HaPlace place;
	HaUs until_us;
	HaStatus *status; /* the leader's, once it has added us */
	HaId id;		  /* ours, then */
} Quest;

typedef enum Outcome
{
	OUTCOME_ADDED,
	OUTCOME_AGAIN,	   /* the same member, in a moment */
	OUTCOME_ELSEWHERE, /* another member leads: quest->place has changed */
	OUTCOME_LOST,	   /* no answer: ask where we were told to */
	OUTCOME_NO		   /* there is no use in going on */
} Outcome;

/* What an answer other than "done" means. */
static Outcome
judge(Quest *quest, const HaReply *reply, const char *name, HaFault *fault)
{
	switch (reply->answer)
	{
		case HA_ANSWER_NOT_LEADER:
			(void) ha_fault(fault, NULL, "the cluster has no leader");
			if (reply->leader == 0 || reply->leader_port == 0)
				return OUTCOME_AGAIN;
			memcpy(quest->place.host, reply->leader_host, sizeof(quest->place.host));
			quest->place.port = reply->leader_port;
			return OUTCOME_ELSEWHERE;
		case HA_ANSWER_BUSY:
		case HA_ANSWER_LOST:
			(void) ha_fault(fault, NULL, "%s", ha_answer_text(reply->answer));
			return OUTCOME_AGAIN;
		case HA_ANSWER_TAKEN:
			(void) ha_fault(fault, "remove that member first (pg_haops leave), or choose another name",
							"the cluster already has a member named \"%s\"", name);
			return OUTCOME_NO;
		default:
			(void) ha_fault(fault, NULL, "the cluster refused to add this witness: %s", ha_answer_text(reply->answer));
			return OUTCOME_NO;
	}
}

/* Asks one member to add us, and, once it has, for what it knows. */
static Outcome
ask_member(Quest *quest, const HaRequest *request, HaFault *fault)
{
	HaOperator *op = ha_operator_open(quest->key, &quest->place, CALL_US, fault);
	Outcome outcome = OUTCOME_LOST;
	const HaMember *self;
	HaReply reply;

	if (op != NULL && ha_operator_request(op, request, &reply, CALL_US, fault))
	{
		if (reply.answer != HA_ANSWER_DONE)
			outcome = judge(quest, &reply, request->member.name, fault);
		else if (ha_operator_status(op, quest->status, CALL_US, fault))
		{
			quest->id = reply.id;
			self = ha_config_member(&quest->status->config, reply.id);
			if (self != NULL && ha_uuid_equal(&self->incarnation, &request->member.incarnation))
				outcome = OUTCOME_ADDED;
		}
	}
	ha_operator_close(op);
	return outcome;
}

/* Follows the answers until the leader has added us. */
static bool
ask_cluster(Quest *quest, const HaWitnessPlan *plan, const HaRequest *request, HaFault *fault)
{
	for (;;)
	{
		Outcome outcome = ask_member(quest, request, fault);

		if (outcome == OUTCOME_ADDED)
			return true;
		if (outcome == OUTCOME_NO)
			return false;
		if (outcome == OUTCOME_LOST)
			quest->place = plan->through;
		if (ha_clock_now().mono_us >= quest->until_us || !ha_process_pause(AGAIN_US))
			return ha_fault_prefix(fault, "the witness could not join: ");
	}
}

static HaHard
first_state(const Quest *quest, const HaUuid *incarnation)
{
	HaHard hard = {
		.cluster = quest->status->cluster,
		.system_id = quest->status->system_id,
		.id = quest->id,
		.incarnation = *incarnation,
		.term = quest->status->term,
		.election_timeout_ms = quest->status->election_timeout_ms,
		.config = quest->status->config,
	};

	return hard;
}

static bool
write_state(const char *state, const HaHard *hard, HaFault *fault)
{
	char path[PATH_MAX];
	HaStore store;
	HaStoreError error = ha_store_create(&store, state, hard, NULL);

	if (error != HA_STORE_OK)
		return store_fault(error, state, fault);
	ha_store_close(&store);
	if (!ha_format_mark_member(state, fault) || !file_path(path, state, JOINING_FILE, fault))
		return false;
	ha_files_discard(path);
	return true;
}

bool
ha_witness_join(const HaWitnessPlan *plan, HaUs limit_us, HaFault *fault)
{
	static HaStatus status;
	HaKey key, own_key;
	HaHard hard;
	Quest quest = {.key = &key, .place = plan->through, .status = &status};
	HaRequest request = {.kind = HA_REQUEST_ADD_MEMBER};
	HaMember *member = &request.member;
	bool ok;

	if (!ha_name_valid(plan->name))
		return ha_fault(fault, "use 1 to 31 letters, digits, - or _", "\"%s\" is not a valid member name", plan->name);
	if (!ha_private_claim(plan->state, fault) || !choose_incarnation(plan->state, &member->incarnation, fault) ||
		(plan->read == NULL && !read_key(plan->key, &key, fault)))
		return false;
	if (plan->read != NULL)
		key = *plan->read;
	memcpy(member->name, plan->name, sizeof(member->name));
	memcpy(member->peer_host, plan->peer_host, sizeof(member->peer_host));
	member->peer_port = plan->peer_port;
	quest.until_us = ha_clock_now().mono_us + limit_us;
	ok = ask_cluster(&quest, plan, &request, fault) &&
		keep_own_key(plan->state, &key, &member->incarnation, &own_key, fault);
	ha_key_wipe(&key);
	ha_key_wipe(&own_key);
	if (!ok)
		return false;
	hard = first_state(&quest, &member->incarnation);
	return write_state(plan->state, &hard, fault);
}

bool
ha_witness_is_known(const HaWitnessPlan *plan, HaFault *fault)
{
	static HaStatus status;
	static HaHard hard;
	const HaMember *self;
	HaOperator *op = NULL;
	HaKey key;
	bool answers;

	if (ha_store_peek(plan->state, &hard) == HA_STORE_OK &&
		(plan->read != NULL || read_key(plan->key, &key, HA_FAULT_IGNORED)))
		op = ha_operator_open(plan->read != NULL ? plan->read : &key, &plan->through, CALL_US / 3, HA_FAULT_IGNORED);
	answers = op != NULL && ha_operator_status(op, &status, CALL_US / 3, HA_FAULT_IGNORED) && status.has_config;
	ha_operator_close(op);
	ha_key_wipe(&key);
	if (!answers)
		return true;
	if (!ha_uuid_equal(&status.cluster, &hard.cluster))
		return ha_fault(fault,
						"if that cluster no longer exists, delete the directory and run this command again; "
						"otherwise specify another directory with --state",
						"\"%s\" belongs to a witness of another cluster", plan->state);
	self = ha_config_member(&status.config, hard.id);
	return (self != NULL && ha_uuid_equal(&self->incarnation, &hard.incarnation)) ||
		ha_version_compare(status.config.version, hard.config.version) < 0 ||
		ha_fault(fault, "to join again, stop the witness, delete the directory, and run this command again",
				 "\"%s\" belongs to a witness that was removed from the cluster", plan->state);
}

/* ---- Taking part ---- */

typedef struct Witness
{
	void (*log)(HaSeverity severity, const char *text);
	char key_path[PATH_MAX];
} Witness;

/* What the engine calls. A witness has nothing to promote, fence or rewind: it only says what happens to it. */
static void
on_event(void *self, const HaEventRecord *record, bool own)
{
	if (own)
		((Witness *) self)->log(record->severity, ha_event_message(record, HA_LANGUAGE_EN).text);
}

static void
on_log(void *self, HaSeverity severity, const char *text)
{
	((Witness *) self)->log(severity, text);
}

static bool
on_key(void *self, HaKeyStep step, const HaKey *key, HaKeyring *keys, HaFault *fault)
{
	return ha_keyring_step(((Witness *) self)->key_path, step, key, keys, fault);
}

static void
on_fatal(void *self, const char *text)
{
	on_log(self, HA_SEVERITY_CRITICAL, text);
	_exit(1);
}

/* What was done to it while it was stopped. The others take no events that a witness has made. */
static void
log_requests(const char *state, const Witness *self)
{
	char path[PATH_MAX];
	char *text = ha_files_path(path, state, HA_LOCAL_REQUESTS) ? ha_files_read(path, REQUESTS_BYTES_MAX, NULL) : NULL;

	for (char *rest = text; rest != NULL && rest[0] != '\0';)
	{
		HaEventRecord event = ha_event_from_text(HA_EVENT_KIND_REQUEST, HA_SEVERITY_INFO, strsep(&rest, "\n"));

		self->log(event.severity, ha_event_message(&event, HA_LANGUAGE_EN).text);
	}
	free(text);
	(void) ha_files_remove(state, HA_LOCAL_REQUESTS, HA_FILE_WARN);
}

bool
ha_witness_run(const char *state, const char *listen_host, uint16_t listen_port,
			   void (*log)(HaSeverity severity, const char *text), HaFault *fault)
{
	Witness self = {.log = log};
	HaWorld world = {.self = &self, .event = on_event, .log = on_log, .fatal = on_fatal, .take_key = on_key};
	HaEngineOptions options = {.state_directory = state,
							   .listen_port = listen_port,
							   .has_own_key = true,
							   .software = HA_VERSION};
	HaStore store;
	HaStoreError error;
	HaEngine *engine;

	if (!ha_format_check_member(state, fault))
		return false;
	error = ha_store_open(&store, state, NULL);
	if (error != HA_STORE_OK)
		return store_fault(error, state, fault);
	if (!read_own_key(state, &store.hard.incarnation, &options.keys, fault) ||
		!file_path(self.key_path, state, HA_WITNESS_KEY, fault))
	{
		ha_store_close(&store);
		return false;
	}
	log_requests(state, &self);
	ha_resolver_keep_in(state);
	if (store.repaired)
		log(HA_SEVERITY_WARNING, "one of the two copies in the state file could not be read, and was rewritten");
	snprintf(options.listen_host, sizeof(options.listen_host), "%s", listen_host);
	options.store = &store;
	engine = ha_alone_open(&options, &world, fault);
	if (engine != NULL)
	{
		log(HA_SEVERITY_INFO, "witness started");
		while (ha_alone_turn(engine))
			;
		log(HA_SEVERITY_INFO, "witness stopped by a signal");
		ha_engine_resign(engine, HA_RESIGN_STOPPING);
		ha_engine_flush_bound(engine);
		ha_engine_close(engine);
	}
	else
		(void) ha_fault_prefix(fault, "could not start the witness: ");
	ha_store_close(&store);
	return engine != NULL;
}
