/*
 * operator.c: see operator.h.
 */
#include <errno.h>
#include <poll.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "peer/legacy_peer.h"
#include "peer/operator.h"
#include "common/process.h"
#include "common/socket.h"
#include "peer/resolver.h"

#define TURN_MS 200 /* how soon an interrupt is noticed */

struct HaOperator
{
	int fd;
	HaSelf self;
	HaSession session;
	HaSocketAddress peer;
	char address[HA_SOCKET_TEXT_SIZE];
	HaUs deadline_us; /* of the call under way, monotonic */
	uint64_t number;  /* of the last request */
	size_t used;	  /* bytes in `in` */
	uint8_t in[HA_FRAME_MAX];
	uint8_t out[HA_FRAME_MAX];
	HaEventBatch batch;
};

/* ---- Bytes ---- */

static void
begin_call(HaOperator *op, HaUs limit_us)
{
	op->deadline_us = ha_clock_now().mono_us + limit_us;
}

/* False with a fault when the deadline has come or somebody interrupts. */
static bool
in_time(const HaOperator *op, HaFault *fault)
{
	if (ha_process_interrupted())
		return ha_fault(fault, NULL, "interrupted");
	return ha_clock_now().mono_us < op->deadline_us ||
		ha_fault(
			   fault,
			   "check that the member is running, that the address is its peer address, and that no firewall blocks it",
			   "%s did not respond in time", op->address);
}

static bool
wait_for(HaOperator *op, short events, HaFault *fault)
{
	for (;;)
	{
		struct pollfd wait = {op->fd, events, 0};
		HaUs left_us = op->deadline_us - ha_clock_now().mono_us;

		if (!in_time(op, fault))
			return false;
		if (poll(&wait, 1, left_us / 1000 < TURN_MS ? (int) (left_us / 1000) + 1 : TURN_MS) > 0)
			return true;
	}
}

/* After a call of TLS that has done nothing: true when it can be made again. */
static bool
again(HaOperator *op, ssize_t result, short events, HaFault *fault)
{
	if (result == 0)
		return ha_fault(fault, "check that the address is a member's peer address", "%s closed the connection",
						op->address);
	if (errno == EAGAIN)
		return wait_for(op, events, fault);
	if (errno == EKEYREJECTED)
	{
		ha_fault_lasting(fault, "use this cluster's key file, and the address of a node, not of a witness",
						 "%s rejected the key: it is not a member of this cluster, or uses a different key",
						 op->address);
		fault->code = HA_FAULT_KEY_REFUSED;
		return false;
	}
	return ha_fault(fault, NULL, "lost the connection to %s: %s", op->address, ha_tls_error_text(errno));
}

static bool
send_bytes(HaOperator *op, size_t length, HaFault *fault)
{
	size_t sent = 0;

	while (sent < length)
	{
		ssize_t count = ha_tls_send(op->session.tls, op->out + sent, length - sent);

		if (count > 0)
			sent += (size_t) count;
		else if (!again(op, count, POLLOUT, fault))
			return false;
	}
	return true;
}

/* Reads until a whole frame stands at the beginning of `in`. */
static bool
receive_frame(HaOperator *op, size_t *length, HaFault *fault)
{
	if (!in_time(op, fault))
		return false; /* the other end may never stop talking */
	for (;;)
	{
		HaFrameError error = ha_frame_length(op->in, op->used, HA_FRAME_MAX, length);
		ssize_t count;

		if (error != HA_FRAME_OK)
			return ha_fault(fault, NULL, "received an invalid message from %s: %s", op->address,
							ha_frame_error_text(error));
		if (*length > 0 && op->used >= *length)
			return true;
		count = ha_tls_receive(op->session.tls, op->in + op->used, sizeof(op->in) - op->used);
		if (count > 0)
			op->used += (size_t) count;
		else if (!again(op, count, POLLIN, fault))
			return false;
	}
}

static void
consume(HaOperator *op, size_t length)
{
	memmove(op->in, op->in + length, op->used - length);
	op->used -= length;
}

/* ---- Connecting ---- */

/* This function marks the fault that is already written. */
static bool
incompatible(HaFault *fault)
{
	fault->code = HA_FAULT_PEER_PROTOCOL;
	return false;
}

static bool
refuse_protocol(const HaOperator *op, unsigned version, HaFault *fault)
{
	ha_fault_lasting(fault, HA_OPERATOR_PROTOCOL_HINT,
					 "%s uses peer protocol %u, but pg_haops %s supports only %d to %d", op->address, version,
					 HA_VERSION, HA_FRAME_VERSION_MIN, HA_FRAME_VERSION_MAX);
	return incompatible(fault);
}

[[nodiscard]] static bool
check_release(HaOperator *op, HaFault *fault)
{
	HaStatus status;

	if (!ha_is_protocol_3(op->session.version))
		return true;
	if (!ha_operator_status(op, &status, op->deadline_us - ha_clock_now().mono_us, fault))
		return false;
	if (ha_legacy_peer_is_supported(&status))
		return true;
	ha_fault_lasting(fault, HA_OPERATOR_PROTOCOL_HINT, "%s runs pg_haops %s, which is incompatible with pg_haops %s",
					 op->address, status.software, HA_VERSION);
	return incompatible(fault);
}

static bool
greet(HaOperator *op, HaFault *fault)
{
	size_t length;
	ssize_t result;
	HaFrameError error;

	if (!ha_session_call(&op->session, &op->self, op->fd, 0))
		return ha_fault(fault, NULL, "could not start a TLS 1.3 session with this key");
	while ((result = ha_tls_handshake(op->session.tls)) <= 0)
	{
		bool dropped = result == 0 || errno == ECONNRESET;

		if (!again(op, result, POLLIN, fault))
			return dropped && ha_legacy_peer_answers(&op->peer, &op->self.key) && refuse_protocol(op, 1, fault);
	}
	if (!send_bytes(op, ha_session_hello(&op->session, op->out), fault) || !receive_frame(op, &length, fault))
		return false;
	error = ha_session_confirm(&op->session, &op->self, op->in, length);
	consume(op, length);
	if (error == HA_FRAME_REFUSED_VERSION)
		return refuse_protocol(op, op->session.offered_version, fault);
	return error == HA_FRAME_OK ||
		ha_fault_lasting(fault, NULL, "the handshake with %s failed: %s", op->address, ha_frame_error_text(error));
}

static bool
connect_to(HaOperator *op, const HaPlace *place, HaUs limit_us, HaFault *fault)
{
	HaSocketAddress address;
	HaHost host;
	int error;

	if (!ha_resolver_lookup(place->host, &host, fault))
		return false;
	begin_call(op, limit_us);
	if (!ha_socket_address(host.text, place->port, &address))
		return ha_fault(fault, NULL, "\"%s\" is not a valid address", place->host);
	op->peer = address;
	ha_socket_text(&address, op->address);
	op->fd = ha_socket_connect(&address);
	if (op->fd < 0)
		return ha_fault(fault, "check that this machine has its address, and that the network or the VPN is up",
						"could not connect to %s: %s", op->address, strerror(errno));
	if (!wait_for(op, POLLOUT, fault))
		return false;
	error = ha_socket_error(op->fd);
	if (error != 0)
		return ha_fault(
			fault,
			"check that the member is running, that the address is its peer address, and that no firewall blocks it",
			"could not connect to %s: %s", op->address, strerror(error));
	ha_socket_tune(op->fd, 5000);
	return true;
}

static bool
is_expected(const HaOperator *op, const HaPlace *place, HaFault *fault)
{
	return ha_uuid_equal(&place->member, &(HaUuid){{0}}) ||
		ha_uuid_equal(&place->member, &op->session.other.incarnation) ||
		ha_fault(fault, "check whether two members have the same peer address, or a removed member is still running",
				 "a different member responded at %s (member number %u)", op->address,
				 (unsigned) ha_operator_member(op));
}

HaPlace
ha_operator_place(const HaMember *member)
{
	HaPlace place = {.port = member->peer_port, .member = member->incarnation};

	memcpy(place.host, member->peer_host, sizeof(place.host));
	if (!(member->flags & HA_MEMBER_DATA))
		place.witness = member->incarnation;
	return place;
}

HaOperator *
ha_operator_open(const HaKey *key, const HaPlace *place, HaUs limit_us, HaFault *fault)
{
	HaOperator *op = calloc(1, sizeof(*op));

	if (op == NULL)
	{
		ha_fault(fault, NULL, "out of memory");
		return NULL;
	}
	op->fd = -1;
	op->self.key = *key;
	op->self.identity.incarnation = place->caller;
	if (!ha_uuid_equal(&place->caller, &place->witness))
		op->self.witness[0] = place->witness;
	if (connect_to(op, place, limit_us, fault) && greet(op, fault) && is_expected(op, place, fault) &&
		check_release(op, fault))
		return op;
	ha_operator_close(op);
	return NULL;
}

void
ha_operator_close(HaOperator *op)
{
	if (op == NULL)
		return;
	if (op->fd >= 0)
		ha_socket_close(op->fd);
	ha_session_end(&op->session);
	ha_key_wipe(&op->self.key);
	free(op);
}

HaId
ha_operator_member(const HaOperator *op)
{
	return op->session.other.id;
}

/* ---- Questions ---- */

static HaWriter
begin_question(HaOperator *op, HaFrameType type, HaUs limit_us)
{
	HaWriter writer = ha_writer(op->out, sizeof(op->out));

	begin_call(op, limit_us);
	ha_session_begin(&op->session, type, &writer);
	return writer;
}

static bool
ask(HaOperator *op, HaWriter *writer, HaFault *fault)
{
	size_t length = ha_frame_end(writer);

	if (length == 0)
		return ha_fault(fault, NULL, "the request is too large for the peer protocol");
	return send_bytes(op, length, fault);
}

/* Waits for a frame of this type; what else the member says meanwhile is passed over. The frame stays in `in`. */
static bool
await(HaOperator *op, HaFrameType type, size_t *length, HaReader *body, HaFault *fault)
{
	for (;;)
	{
		HaFrameHead head;
		HaFrameError error;

		if (!receive_frame(op, length, fault))
			return false;
		error = ha_session_open(&op->session, op->in, *length, &head, body);
		if (error != HA_FRAME_OK)
			return ha_fault(fault, NULL, "%s: %s", op->address, ha_frame_error_text(error));
		if (head.type == type)
			return true;
		consume(op, *length);
	}
}

static bool
not_understood(HaOperator *op, HaFault *fault)
{
	return ha_fault(fault, "check whether the versions of pg_haops differ", "could not parse the response from %s",
					op->address);
}

bool
ha_operator_status(HaOperator *op, HaStatus *status, HaUs limit_us, HaFault *fault)
{
	HaWriter writer = begin_question(op, HA_FRAME_STATUS, limit_us);
	HaReader body;
	size_t length;

	if (!ask(op, &writer, fault) || !await(op, HA_FRAME_STATUS_R, &length, &body, fault))
		return false;
	ha_get_status(&body, status);
	consume(op, length);
	if (op->session.witness && ha_role_leads(status->role))
		return ha_fault(fault, "replace that witness", "%s claims to be the leader, but uses a witness key",
						op->address);
	return ha_reader_done(&body) || not_understood(op, fault);
}

void
ha_operator_account(char asker[HA_ASKER_SIZE])
{
	const struct passwd *account = getpwuid(geteuid());
	const char *person = getenv("SUDO_USER");

	if (person == NULL || person[0] == '\0')
		person = account != NULL ? account->pw_name : "unknown";
	snprintf(asker, HA_ASKER_SIZE, "%.60s", person);
}

bool
ha_operator_request(HaOperator *op, const HaRequest *request, HaReply *reply, HaUs limit_us, HaFault *fault)
{
	HaWriter writer = begin_question(op, HA_FRAME_REQUEST, limit_us);
	HaRequest numbered = *request;
	HaReader body;
	size_t length;

	if (request->is_auto && ha_is_protocol_3(op->session.version))
	{
		*reply = (HaReply){.answer = HA_ANSWER_TOO_OLD};
		return true;
	}
	numbered.number = ++op->number;
	ha_operator_account(numbered.asker);
	ha_put_request(&writer, &numbered);
	if (!ask(op, &writer, fault))
		return false;
	do
	{
		if (!await(op, HA_FRAME_REQUEST_R, &length, &body, fault))
			return false;
		ha_get_reply(&body, reply);
		consume(op, length);
		if (!ha_reader_done(&body))
			return not_understood(op, fault);
	} while (reply->number != numbered.number);
	return true;
}

bool
ha_operator_key(HaOperator *op, uint8_t step, const HaKey *key, HaUs limit_us, HaFault *fault)
{
	HaWriter writer = begin_question(op, HA_FRAME_KEY, limit_us);
	char asker[HA_ASKER_SIZE];
	char refusal[HA_KEY_REFUSAL_SIZE];
	HaReader body;
	size_t length;

	ha_operator_account(asker);
	ha_put_u8(&writer, step);
	ha_put_bytes(&writer, key->byte, sizeof(key->byte));
	ha_put_text(&writer, asker, sizeof(asker));
	if (!ask(op, &writer, fault) || !await(op, HA_FRAME_KEY_R, &length, &body, fault))
		return false;
	ha_get_text(&body, refusal, sizeof(refusal));
	consume(op, length);
	if (!ha_reader_done(&body))
		return not_understood(op, fault);
	return refusal[0] == '\0' || ha_fault(fault, NULL, "%s", refusal);
}

bool
ha_operator_events(HaOperator *op, HaEventRecord *record, uint32_t *count, HaUs limit_us, HaFault *fault)
{
	HaWriter writer = begin_question(op, HA_FRAME_EVENTS_ASK, limit_us);
	const HaEventKeys none = {.count = 0};
	HaReader body;
	size_t length;

	*count = 0;
	ha_put_event_keys(&writer, &none);
	if (!ask(op, &writer, fault))
		return false;
	do
	{
		if (!await(op, HA_FRAME_EVENTS, &length, &body, fault))
			return false;
		ha_get_event_batch(&body, &op->batch);
		consume(op, length);
		if (!ha_reader_done(&body))
			return not_understood(op, fault);
		for (uint32_t i = 0; i < op->batch.count && *count < HA_EVENTS_KEPT; i++)
			record[(*count)++] = op->batch.record[i];
	} while (op->batch.more);
	return true;
}
