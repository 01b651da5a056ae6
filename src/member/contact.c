/*
 * contact.c: see contact.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "member/contact.h"
#include "common/clock.h"
#include "common/process.h"
#include "status/pure/members.h"
#include "status/pure/event_decode.h"
#include "status/pure/diagnosis.h"

#define ROUND_TRIP_SAMPLES 5
#define AGAIN_US (100 * HA_US_PER_MS)

static bool
find_address(const HaContact *contact, const char *host, uint16_t port, uint32_t *index)
{
	for (*index = 0; *index < contact->count; (*index)++)
	{
		if (contact->address[*index].port == port && strcmp(contact->address[*index].host, host) == 0)
			return true;
	}
	return false;
}

void
ha_contact_add_place(HaContact *contact, const HaPlace *place)
{
	HaPlace kept = *place;
	uint32_t index;

	if (!find_address(contact, kept.host, kept.port, &index))
		index = contact->count < HA_CONTACT_ADDRESSES_MAX ? contact->count++ : HA_CONTACT_ADDRESSES_MAX - 1;
	memmove(&contact->address[1], &contact->address[0], index * sizeof(contact->address[0]));
	contact->address[0] = kept;
}

void
ha_contact_add(HaContact *contact, const char *host, uint16_t port)
{
	HaPlace place = {.port = port};

	snprintf(place.host, sizeof(place.host), "%s", host);
	ha_contact_add_place(contact, &place);
}

static void
add_members(HaContact *contact, const HaConfig *config, bool replace)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];
		uint32_t index;

		if (ha_member_is_arbiter(member))
			continue;
		if (!find_address(contact, member->peer_host, member->peer_port, &index))
		{
			if (contact->count == HA_CONTACT_ADDRESSES_MAX)
				continue;
			index = contact->count++;
		}
		else if (!replace)
			continue;
		contact->address[index] = ha_operator_place(member);
		contact->address[index].member = (HaUuid){{0}}; /* this may be old: whoever is there can tell the way */
	}
}

void
ha_contact_add_config(HaContact *contact, const HaConfig *config)
{
	add_members(contact, config, true);
}

/* What a witness says does not replace what is known of an address. */
static void
learn_members(HaContact *contact, uint32_t asked, const HaStatus *status)
{
	if (status->has_config)
		add_members(contact, &status->config, ha_uuid_equal(&contact->address[asked].witness, &(HaUuid){{0}}));
}

static HaUs
left_of(HaUs until_us)
{
	HaUs left_us = until_us - ha_clock_now().mono_us;

	return left_us < HA_CONTACT_ONE_US ? left_us : HA_CONTACT_ONE_US;
}

HaOperator *
ha_contact_open(const HaContact *contact, const HaPlace *place, HaUs limit_us, HaFault *fault)
{
	HaPlace to = *place;

	if (to.port == contact->barred.port && strcmp(to.host, contact->barred.host) == 0)
	{
		ha_fault(fault, NULL, "the member at %s, port %u was removed", to.host, to.port);
		return NULL;
	}
	to.caller = contact->witness;
	return ha_operator_open(&contact->key, &to, limit_us, fault);
}

/* Asks one address; *op is open when true is returned. */
static bool
ask_one(HaContact *contact, const HaPlace *place, HaStatus *status, HaOperator **op, HaUs limit_us, HaFault *fault)
{
	*op = limit_us > 0 ? ha_contact_open(contact, place, limit_us, fault) : NULL;
	if (*op != NULL && ha_operator_status(*op, status, limit_us, fault))
		return true;
	ha_operator_close(*op);
	*op = NULL;
	return false;
}

bool
ha_contact_any(HaContact *contact, HaStatus *status, HaUs limit_us, HaFault *fault)
{
	HaUs each_us = limit_us < HA_CONTACT_ONE_US ? limit_us : HA_CONTACT_ONE_US;
	HaFault first = {.text = ""};

	for (uint32_t i = 0; i < contact->count; i++)
	{
		HaOperator *op;

		if (ask_one(contact, &contact->address[i], status, &op, each_us, fault))
		{
			ha_operator_close(op);
			learn_members(contact, i, status);
			return true;
		}
		if (i == 0 || fault->code == HA_FAULT_PEER_PROTOCOL)
			first = *fault;
	}
	*fault = first;
	return false;
}

bool
ha_contact_events(const HaContact *contact, const HaPlace *place, HaEventRecord record[HA_EVENTS_KEPT], uint32_t *count,
				  HaUs limit_us, HaFault *fault)
{
	HaOperator *op = ha_contact_open(contact, place, limit_us, fault);
	bool ok = op != NULL && ha_operator_events(op, record, count, limit_us, fault);

	ha_operator_close(op);
	if (!ok)
		*count = 0;
	for (uint32_t i = 0; i < *count; i++)
		ha_event_decode(&record[i]);
	return ok;
}

bool
ha_contact_tell_opening(const HaStatus *status, HaFault *fault)
{
	HaProblem problem = ha_diagnose_opening(status, HA_LANGUAGE_EN);

	return ha_fault(fault, problem.remedy, "%s", problem.reason);
}

/* What was heard from members that don't lead. */
typedef struct Answers
{
	HaSet answered;
	uint32_t blocks[HA_ID_MAX + 1]; /* of each that answered */
	HaConfig config;				/* the newest; member_count 0 = none */
} Answers;

static void
keep_answer(Answers *answers, const HaStatus *status)
{
	answers->answered |= ha_status_answerers(status);

	/* A member of release 1.3 has another use for that bit here. The summaries tell of statements that hang. */
	if (status->id <= HA_ID_MAX)
		answers->blocks[status->id] = status->pg.blocks & ~(uint32_t) HA_BLOCK_STATEMENTS_HANG;
	if (status->has_config && ha_version_compare(status->config.version, answers->config.version) > 0)
		answers->config = status->config;
}

/* Under a pause one member alone can lead (R29): who it is, why it does not lead, and the way out when it is lost. */
static bool
tell_nobody_leads(const Answers *answers, HaFault *fault)
{
	const HaConfig *config = &answers->config;
	const HaMember *leader = config->paused ? ha_config_member(config, config->leader) : NULL;
	const char *block;
	char hint[512];
	int bit = 0;

	if (leader == NULL && config->member_count > 0 && !ha_quorum(config, answers->answered, config->voters))
		return ha_fault(fault,
						"start the other members; if they are running, run pg_haops doctor to find out why "
						"they do not answer",
						"the cluster has no leader, and a majority of the voters cannot be reached");
	if (leader == NULL)
		return ha_fault(fault, "run pg_haops status to see the state of each member", "the cluster has no leader");
	snprintf(hint, sizeof(hint),
			 "wait for %s to become the leader again; if it is permanently lost, make sure that it is stopped, "
			 "then run pg_haops failover --force on another member",
			 leader->name);
	if (!ha_set_has(answers->answered, leader->id))
		return ha_fault(fault, hint,
						"the cluster has no leader: failover is paused, and the last leader %s does not answer",
						leader->name);
	block = ha_members_next_block(answers->blocks[leader->id], &bit);
	if (block != NULL)
		return ha_fault(fault, hint,
						"the cluster has no leader: failover is paused, and the last leader %s is not eligible: %s",
						leader->name, block);
	return ha_fault(fault, hint,
					"the cluster has no leader: failover is paused, and the last leader %s has not been re-elected yet",
					leader->name);
}

/*
 * Asks everybody once, who leads by the last answer first. What is found when the time is over does not replace what an
 * earlier round found: the members may have had no time to answer.
 */
static bool
look_once(HaContact *contact, HaStatus *status, HaOperator **op, HaUs until_us, HaFault *fault)
{
	bool asked[HA_CONTACT_ADDRESSES_MAX] = {false};
	HaContact all = *contact; /* by its own order, while `contact` is reordered */
	Answers answers = {.answered = 0};
	HaUs each_us = left_of(until_us);
	uint32_t known = all.count;
	uint32_t next = 0;
	bool lasting = true; /* nobody who was asked could answer another time */
	HaFault found = {.text = ""};

	for (uint32_t asks = 0; asks < HA_CONTACT_ADDRESSES_MAX; asks++)
	{
		const HaMember *leader;
		HaFault why = {.text = ""};

		while (next < all.count && asked[next])
			next++;
		/* Addresses that were learned just now may be a hostile witness's: they don't stretch the time. */
		if (next >= all.count || (next >= known && ha_clock_now().mono_us > until_us + HA_CONTACT_ONE_US))
			break;
		asked[next] = true;
		if (!ask_one(&all, &all.address[next], status, op, each_us, &why))
		{
			lasting = lasting && why.lasting;
			if (found.code != HA_FAULT_PEER_PROTOCOL &&
				(why.code == HA_FAULT_PEER_PROTOCOL || (answers.answered == 0 && why.text[0] != '\0')))
				found = why;
			next = 0;
			continue;
		}
		lasting = false;
		if (ha_status_leads(status) || (ha_status_opens(status) && !contact->writable))
		{
			ha_contact_add_place(contact, &all.address[next]);
			ha_contact_add_config(contact, &status->config);
			return true;
		}
		ha_operator_close(*op);
		*op = NULL;
		keep_answer(&answers, status);
		ha_contact_add_place(contact, &all.address[next]); /* before the silent ones, the next time */
		learn_members(&all, next, status);
		leader = status->has_config ? ha_config_member(&status->config, status->leader) : NULL;
		if (leader == NULL || !find_address(&all, leader->peer_host, leader->peer_port, &next) || asked[next])
			next = 0;
	}
	ha_contact_end(&all);
	if (answers.answered != 0 && found.code != HA_FAULT_PEER_PROTOCOL)
		tell_nobody_leads(&answers, &found);
	if (found.text[0] == '\0')
		ha_fault(&found, NULL, "no member answered in time");
	found.lasting = lasting;
	if (fault->text[0] == '\0' || ha_clock_now().mono_us < until_us)
		*fault = found;
	return false;
}

bool
ha_contact_leader(HaContact *contact, HaStatus *status, HaOperator **op, HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	HaOperator *found = NULL;

	*fault = (HaFault){.text = ""};
	for (;;)
	{
		if (look_once(contact, status, &found, until_us, fault))
		{
			if (op != NULL)
				*op = found;
			else
				ha_operator_close(found);
			return true;
		}
		if (ha_process_interrupted())
			return ha_fault(fault, NULL, "interrupted");
		if (fault->lasting || ha_clock_now().mono_us + AGAIN_US >= until_us || !ha_process_pause(AGAIN_US))
			return false;
	}
}

bool
ha_contact_member(HaContact *contact, const HaMember *member, HaStatus *status, HaUs limit_us, HaFault *fault)
{
	HaPlace place = ha_operator_place(member);
	HaOperator *op;

	if (ha_member_is_arbiter(member))
		return ha_fault(fault, NULL, "etcd is not a node or witness of this cluster");
	if (!ask_one(contact, &place, status, &op, limit_us, fault))
		return false;
	ha_operator_close(op);
	return true;
}

bool
ha_contact_request(HaContact *contact, HaTerm term, const HaRequest *request, HaReply *reply, HaUs limit_us,
				   HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;

	memset(reply, 0, sizeof(*reply));
	for (;;)
	{
		HaOperator *op = NULL;
		HaStatus status;
		HaUs left_us = until_us - ha_clock_now().mono_us;
		bool again = false;

		if (!ha_contact_leader(contact, &status, &op, left_us, fault))
			return false;
		if (term != 0 && status.term != term)
		{
			ha_operator_close(op);
			return ha_fault(fault, "check the members with pg_haops status, then try again if needed",
							"the leader changed during this command: %s is now the leader of term %" PRIu64,
							ha_members_name(&status, status.id), status.term);
		}
		left_us = until_us - ha_clock_now().mono_us;
		if (!ha_operator_request(op, request, reply, left_us > 0 ? left_us : 1, fault))
		{
			ha_operator_close(op);
			return ha_fault_prefix(fault, "the outcome is unknown: ");
		}
		ha_operator_close(op);
		if (reply->answer == HA_ANSWER_DONE)
			return true;
		again = reply->answer == HA_ANSWER_BUSY || reply->answer == HA_ANSWER_NOT_LEADER;
		if (!again || ha_clock_now().mono_us + AGAIN_US >= until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault,
							reply->answer == HA_ANSWER_BUSY ? "try again when that operation has finished" :
								reply->answer == HA_ANSWER_NOT_READY ?
															  "run pg_haops status to see the state of each member" :
															  NULL,
							"the leader refused the request: %s", ha_answer_text(reply->answer));
	}
}

HaUs
ha_contact_round_trip_us(const HaContact *contact, const HaMember *member)
{
	static HaStatus status;
	HaPlace place = ha_operator_place(member);
	HaOperator *op = ha_operator_open(&contact->key, &place, HA_CONTACT_ONE_US, HA_FAULT_IGNORED);
	HaUs shortest_us = 0;

	for (int i = 0; op != NULL && i < ROUND_TRIP_SAMPLES; i++)
	{
		HaUs before_us = ha_clock_boot_us();
		bool answered = ha_operator_status(op, &status, HA_CONTACT_ONE_US, HA_FAULT_IGNORED);
		HaUs taken_us = ha_clock_boot_us() - before_us + 1;

		if (!answered)
			break;
		shortest_us = shortest_us == 0 || taken_us < shortest_us ? taken_us : shortest_us;
	}
	if (op != NULL)
		ha_operator_close(op);
	return shortest_us;
}

void
ha_contact_end(HaContact *contact)
{
	ha_key_wipe(&contact->key);
	contact->count = 0;
}
