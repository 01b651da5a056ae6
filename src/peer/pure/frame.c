/*
 * frame.c: see frame.h.
 */
#include <stdio.h>

#include "peer/pure/event.h"
#include "peer/pure/frame.h"

#define PRIORITY_MAX 1000

static_assert(HA_FRAME_HEAD_BYTES + 1 + 2 <= HA_FRAME_HELLO_MAX, "a HELLO_R fits");
static_assert(HA_FRAME_HEAD_BYTES + 2 * HA_CONFIG_BYTES_MAX + HA_HISTORY_BYTES_MAX < HA_FRAME_MAX,
			  "a message and a status fit");

/* ---- Words ---- */

const char *
ha_frame_error_text(HaFrameError error)
{
	static const char *const text[HA_FRAME_ERROR_COUNT] = {
		[HA_FRAME_OK] = "no error",
		[HA_FRAME_REFUSED_VERSION] = "the two sides have no peer protocol version in common: stop all members to "
									 "upgrade",
		[HA_FRAME_REFUSED_CLUSTER] = "the two sides belong to different clusters",
		[HA_FRAME_REFUSED_MEMBER] = "a different member listens at this address, or both sides have the same member "
									"number",
		[HA_FRAME_REFUSED_FULL] = "too many pg_haops commands are connected",
		[HA_FRAME_REFUSED_KEY] = "the key does not belong to the connecting member",
		[HA_FRAME_TOO_LONG] = "the peer's message is too long",
		[HA_FRAME_TOO_SHORT] = "the peer's message is too short",
		[HA_FRAME_BAD_MAGIC] = "the peer does not use the pg_haops peer protocol",
		[HA_FRAME_BAD_HEAD] = "the peer's message has an invalid header",
		[HA_FRAME_BAD_TYPE] = "the peer's message has an unknown type",
		[HA_FRAME_BAD_KEY] = "the peer uses a different key",
		[HA_FRAME_BAD_BODY] = "the peer's message has an invalid body",
		[HA_FRAME_BAD_ORDER] = "the peer sent an unexpected message",
	};

	if ((int) error < 0 || error >= HA_FRAME_ERROR_COUNT || text[error] == NULL)
		return "the connection was refused for a reason that this version of pg_haops does not know";
	return text[error];
}

const char *
ha_answer_text(HaAnswer answer)
{
	switch (answer)
	{
		case HA_ANSWER_DONE:
			return "done";
		case HA_ANSWER_NOT_LEADER:
			return "this member is not the leader";
		case HA_ANSWER_BUSY:
			return "another change or a switchover is in progress, or the leader has no lease";
		case HA_ANSWER_NO_SUCH_MEMBER:
			return "there is no such member";
		case HA_ANSWER_TAKEN:
			return "another member has that name or number";
		case HA_ANSWER_FULL:
			return "the cluster already has the maximum number of members";
		case HA_ANSWER_LEADER_STAYS:
			return "the leader cannot be removed or lose its vote: run pg_haops switchover first";
		case HA_ANSWER_NOT_READY:
			return "that member cannot become the leader now";
		case HA_ANSWER_INVALID:
			return "the request is not valid";
		case HA_ANSWER_LOST:
			return "the leader stepped down before a majority stored the change: the outcome is unknown";
		case HA_ANSWER_NEEDED:
			return "the member is still needed: without it there would be no majority, or too few synchronous "
				   "standbys";
		case HA_ANSWER_DENIED:
			return "a witness key cannot change the cluster: run the command on a node, or specify --key";
		case HA_ANSWER_MISCONFIGURED:
			return "the leader's configuration files have errors: its server would not start again";
		case HA_ANSWER_TWO_KEYS:
			return "a key rotation is not finished: run pg_haops rotate-key, then copy the new key";
		case HA_ANSWER_TOO_OLD:
			return "a member runs pg_haops 1.3: upgrade all nodes and witnesses, and start those that are down";
	}
	return "the response is unknown to this version of pg_haops";
}

/* ---- Envelope ---- */

HaFrameError
ha_frame_length(const uint8_t *bytes, size_t have, size_t limit, size_t *length)
{
	HaReader reader = ha_reader(bytes, have);
	size_t whole;

	*length = 0;
	if (have < HA_FRAME_LENGTH_BYTES)
		return HA_FRAME_OK;
	whole = (size_t) ha_get_u32(&reader) + HA_FRAME_LENGTH_BYTES;
	if (whole > limit)
		return HA_FRAME_TOO_LONG;
	if (whole < HA_FRAME_HEAD_BYTES)
		return HA_FRAME_TOO_SHORT;
	if (have >= 2 * HA_FRAME_LENGTH_BYTES && ha_get_u32(&reader) != HA_FRAME_MAGIC)
		return HA_FRAME_BAD_MAGIC;
	*length = whole;
	return HA_FRAME_OK;
}

void
ha_frame_begin(HaWriter *writer, const HaFrameHead *head)
{
	assert(writer->used == 0);
	writer->version = head->version;
	ha_put_u32(writer, 0);
	ha_put_u32(writer, HA_FRAME_MAGIC);
	ha_put_u16(writer, head->version);
	ha_put_u16(writer, head->type);
	ha_put_uuid(writer, &head->cluster);
	ha_put_u64(writer, head->system_id);
	ha_put_id(writer, head->from.id);
	ha_put_uuid(writer, &head->from.incarnation);
	ha_put_u64(writer, head->from.run);
	ha_put_id(writer, head->to);
	assert(writer->bad || writer->used == HA_FRAME_HEAD_BYTES);
}

size_t
ha_frame_end(HaWriter *writer)
{
	HaWriter length = ha_writer(writer->data, HA_FRAME_LENGTH_BYTES);

	if (writer->bad || writer->used > HA_FRAME_MAX)
		return 0;
	ha_put_u32(&length, (uint32_t) (writer->used - HA_FRAME_LENGTH_BYTES));
	return writer->used;
}

HaFrameError
ha_frame_open(const uint8_t *bytes, size_t length, HaFrameHead *head, HaReader *body)
{
	HaReader reader;
	size_t whole;
	HaFrameError error;

	memset(head, 0, sizeof(*head));
	*body = ha_reader(bytes, 0);
	error = ha_frame_length(bytes, length, HA_FRAME_MAX, &whole);
	if (error != HA_FRAME_OK)
		return error;
	if (whole == 0 || whole != length)
		return HA_FRAME_TOO_SHORT;
	reader = ha_reader(bytes + 8, HA_FRAME_HEAD_BYTES - 8);
	head->version = ha_get_u16(&reader);
	head->type = ha_get_u16(&reader);
	head->cluster = ha_get_uuid(&reader);
	head->system_id = ha_get_u64(&reader);
	head->from.id = ha_get_id(&reader);
	head->from.incarnation = ha_get_uuid(&reader);
	head->from.run = ha_get_u64(&reader);
	head->to = ha_get_id(&reader);
	if (!ha_reader_done(&reader))
	{
		memset(head, 0, sizeof(*head));
		return HA_FRAME_BAD_HEAD;
	}
	if (head->type < HA_FRAME_HELLO || head->type > HA_FRAME_TYPE_MAX)
		return HA_FRAME_BAD_TYPE;
	*body = ha_reader(bytes + HA_FRAME_HEAD_BYTES, length - HA_FRAME_HEAD_BYTES);
	body->version = head->version;
	return HA_FRAME_OK;
}

/* ---- Handshake ---- */

void
ha_put_hello(HaWriter *writer, const HaHello *hello)
{
	ha_put_u16(writer, hello->version_min);
	ha_put_u16(writer, hello->version_max);
}

void
ha_get_hello(HaReader *reader, HaHello *hello)
{
	hello->version_min = ha_get_u16(reader);
	hello->version_max = ha_get_u16(reader);
	reader->bad |= hello->version_min > hello->version_max || hello->version_min == HA_FRAME_VERSION_HELLO;
}

void
ha_put_hello_reply(HaWriter *writer, const HaHelloReply *reply)
{
	writer->bad |= reply->refusal > HA_FRAME_REFUSED_MAX;
	ha_put_u8(writer, (uint8_t) reply->refusal);
	ha_put_u16(writer, reply->version);
}

void
ha_get_hello_reply(HaReader *reader, HaHelloReply *reply)
{
	reply->refusal = (HaFrameError) ha_get_u8(reader);
	reply->version = ha_get_u16(reader);
	reader->bad |= reply->refusal > HA_FRAME_REFUSED_MAX;
}

/* ---- Messages of the core ---- */

/* A moment or a length by some clock: never negative. */
static void
put_us(HaWriter *writer, HaUs us)
{
	writer->bad |= us < 0;
	ha_put_i64(writer, us);
}

static HaUs
get_us(HaReader *reader)
{
	HaUs us = ha_get_i64(reader);

	if (us >= 0)
		return us;
	reader->bad = true;
	return 0;
}

void
ha_put_loss_bound(HaWriter *writer, const HaLossBound *bound)
{
	ha_put_term(writer, bound->term);
	ha_put_position(writer, bound->required);
	ha_put_position(writer, bound->acknowledged);
}

void
ha_get_loss_bound(HaReader *reader, HaLossBound *bound)
{
	bound->term = ha_get_term(reader);
	bound->required = ha_get_position(reader);
	bound->acknowledged = ha_get_position(reader);
}

void
ha_put_summary(HaWriter *writer, const HaSummary *summary)
{
	writer->bad |= summary->id == 0;
	ha_put_id(writer, summary->id);
	ha_put_u32(writer, summary->seen_ms);
	ha_put_term(writer, summary->joined_term);
	ha_put_position(writer, summary->position);
	ha_put_u64(writer, summary->replay_lsn);
	ha_put_u32(writer, summary->blocks);
	ha_put_bool(writer, summary->primary);
	ha_put_u64(writer, summary->missing_bytes);
	ha_put_u32(writer, summary->unreachable);
	if (!ha_is_protocol_3(writer->version))
		ha_put_bool(writer, summary->relaxes);
}

void
ha_get_summary(HaReader *reader, HaSummary *summary)
{
	memset(summary, 0, sizeof(*summary));
	summary->id = ha_get_id(reader);
	summary->seen_ms = ha_get_u32(reader);
	summary->joined_term = ha_get_term(reader);
	summary->position = ha_get_position(reader);
	summary->replay_lsn = ha_get_u64(reader);
	summary->blocks = ha_get_u32(reader);
	summary->primary = ha_get_bool(reader);
	reader->bad |= summary->id == 0;
	summary->missing_bytes = ha_get_u64(reader);
	summary->unreachable = ha_get_u32(reader);
	if (!ha_is_protocol_3(reader->version))
		summary->relaxes = ha_get_bool(reader);
}

void
ha_put_message(HaWriter *writer, const HaMessage *message)
{
	uint32_t type = (uint32_t) message->type;

	writer->bad |= type < 1 || type > HA_MESSAGE_TYPE_MAX || (uint32_t) message->refusal >= HA_REFUSAL_COUNT ||
		message->priority > PRIORITY_MAX || message->election_timeout_ms > HA_ELECTION_TIMEOUT_MS_MAX ||
		message->summary_count > HA_MEMBERS_MAX;

	/* A member must store the very value that the leader has written. */
	if (message->config != NULL && ha_config_needs_auto(message->config) && ha_is_protocol_3(writer->version))
		writer->bad = true;
	if (writer->bad)
		return;
	ha_put_u8(writer, (uint8_t) type);
	ha_put_term(writer, message->term);
	ha_put_version(writer, message->version);
	ha_put_position(writer, message->position);
	ha_put_u32(writer, message->priority);
	ha_put_u32(writer, (uint32_t) message->refusal);
	ha_put_term(writer, message->token.term);
	put_us(writer, message->token.round_us);
	put_us(writer, message->round_us);
	ha_put_u32(writer, message->election_timeout_ms);
	ha_put_version(writer, message->committed);
	ha_put_term(writer, message->joined_term);
	ha_put_u64(writer, message->replay_lsn);
	ha_put_u32(writer, message->blocks);
	ha_put_bool(writer, message->primary);
	ha_put_bool(writer, message->stopping);
	ha_put_bool(writer, message->config != NULL);
	if (message->config != NULL)
	{
		ha_put_config(writer, message->config);
		ha_put_bytes(writer, message->config->seal, HA_SEAL_SIZE);
	}
	ha_put_u32(writer, message->summary_count);
	for (uint32_t i = 0; i < message->summary_count; i++)
		ha_put_summary(writer, &message->summary[i]);
	ha_put_loss_bound(writer, &message->bound);
	ha_put_position(writer, message->awaited);
	ha_put_u64(writer, message->received_lsn);
	ha_put_u32(writer, message->unreachable);
}

void
ha_get_message(HaReader *reader, const HaFrameHead *head, HaMessageBox *box)
{
	HaMessage *message = &box->message;

	memset(box, 0, sizeof(*box));
	message->from = head->from.id;
	message->to = head->to;
	message->incarnation = head->from.incarnation;
	message->run = head->from.run;

	message->type = (HaMessageType) ha_get_u8(reader);
	reader->bad |= (uint32_t) message->type < 1 || (uint32_t) message->type > HA_MESSAGE_TYPE_MAX;
	message->term = ha_get_term(reader);
	message->version = ha_get_version(reader);
	message->position = ha_get_position(reader);
	message->priority = ha_get_u32_max(reader, PRIORITY_MAX);
	message->refusal = (HaRefusal) ha_get_u32_max(reader, HA_REFUSAL_COUNT - 1);
	message->token.term = ha_get_term(reader);
	message->token.round_us = get_us(reader);
	message->round_us = get_us(reader);
	message->election_timeout_ms = ha_get_u32_max(reader, HA_ELECTION_TIMEOUT_MS_MAX);
	message->committed = ha_get_version(reader);
	message->joined_term = ha_get_term(reader);
	message->replay_lsn = ha_get_u64(reader);
	message->blocks = ha_get_u32(reader);
	message->primary = ha_get_bool(reader);
	message->stopping = ha_get_bool(reader);
	if (ha_get_bool(reader))
	{
		ha_get_config(reader, &box->config);
		ha_get_bytes(reader, box->config.seal, HA_SEAL_SIZE);
		message->config = &box->config;
	}
	message->summary_count = ha_get_u32_max(reader, HA_MEMBERS_MAX);
	for (uint32_t i = 0; i < message->summary_count; i++)
		ha_get_summary(reader, &box->summary[i]);
	message->summary = message->summary_count > 0 ? box->summary : NULL;
	ha_get_loss_bound(reader, &message->bound);
	message->awaited = ha_get_position(reader);
	message->received_lsn = ha_get_u64(reader);
	message->unreachable = ha_get_u32(reader);
}

/* ---- Requests ---- */

static bool
request_kind_valid(HaRequestKind kind)
{
	return (uint32_t) kind >= HA_REQUEST_ADD_MEMBER && (uint32_t) kind <= HA_REQUEST_GO_BACK;
}

void
ha_put_request(HaWriter *writer, const HaRequest *request)
{
	writer->bad |= !request_kind_valid(request->kind) || request->member.priority > PRIORITY_MAX ||
		request->k_wanted > HA_MEMBERS_MAX || request->k_min > HA_MEMBERS_MAX;
	writer->bad |= request->is_auto && ha_is_protocol_3(writer->version);
	ha_put_u8(writer, (uint8_t) request->kind);
	ha_put_u64(writer, request->number);
	ha_put_member(writer, &request->member);
	ha_put_standbys(writer, request->k_wanted, request->is_auto);
	ha_put_u32(writer, request->k_min);
	ha_put_text(writer, request->asker, sizeof(request->asker));
}

void
ha_get_request(HaReader *reader, HaRequest *request)
{
	memset(request, 0, sizeof(*request));
	request->kind = (HaRequestKind) ha_get_u8(reader);
	request->number = ha_get_u64(reader);
	ha_get_member(reader, &request->member);
	request->k_wanted = ha_get_standbys(reader, &request->is_auto);
	request->k_min = ha_get_u32_max(reader, HA_MEMBERS_MAX);
	ha_get_text(reader, request->asker, sizeof(request->asker));
	reader->bad |= !request_kind_valid(request->kind) || request->member.priority > PRIORITY_MAX;
}

void
ha_put_reply(HaWriter *writer, const HaReply *reply)
{
	writer->bad |= reply->answer < HA_ANSWER_DONE || reply->answer > HA_ANSWER_TOO_OLD;
	ha_put_u64(writer, reply->number);
	ha_put_u8(writer, (uint8_t) reply->answer);
	ha_put_id(writer, reply->id);
	ha_put_id(writer, reply->leader);
	ha_put_text(writer, reply->leader_host, sizeof(reply->leader_host));
	ha_put_u16(writer, reply->leader_port);
}

void
ha_get_reply(HaReader *reader, HaReply *reply)
{
	memset(reply, 0, sizeof(*reply));
	reply->number = ha_get_u64(reader);
	reply->answer = (HaAnswer) ha_get_u8(reader);
	reply->id = ha_get_id(reader);
	reply->leader = ha_get_id(reader);
	ha_get_text(reader, reply->leader_host, sizeof(reply->leader_host));
	reply->leader_port = ha_get_u16(reader);
	reader->bad |= reply->answer < HA_ANSWER_DONE || reply->answer > HA_ANSWER_TOO_OLD;
}
