/*
 * session.c: see session.h.
 */
#include "peer/session.h"

static bool
uuid_zero(const HaUuid *uuid)
{
	static const HaUuid zero;

	return ha_uuid_equal(uuid, &zero);
}

/* ---- Keys ---- */

/* The key that this end has in common with member `other`; `also`: the second one. False when there is none. */
static bool
pair_key(const HaSelf *self, HaId other, bool also, HaKey *pair)
{
	static const HaKey none;
	const HaKey *key = also ? &self->also : &self->key;

	*pair = *key;
	return !ha_mac_equal(key->byte, none.byte) &&
		(uuid_zero(&self->witness[other]) || ha_key_derive(key, &self->witness[other], pair));
}

/* HaTlsKeys: this end's own, and those of the witnesses. */
static bool
key_number(const void *data, uint32_t number, HaKey *key)
{
	const HaSelf *self = data;

	for (int also = 0; also < 2; also++)
	{
		for (HaId id = 0; id <= HA_ID_MAX; id++)
		{
			if ((id == 0 || !uuid_zero(&self->witness[id])) && number-- == 0)
				return pair_key(self, id, also, key);
		}
	}
	return false;
}

/* Whose key he must have, by what he says he is. An operator with a witness's key names that witness. */
static HaId
owner_of_key(const HaSelf *self, const HaIdentity *from)
{
	for (HaId id = 1; from->id == 0 && !uuid_zero(&from->incarnation) && id <= HA_ID_MAX; id++)
	{
		if (ha_uuid_equal(&self->witness[id], &from->incarnation))
			return id;
	}
	return from->id;
}

static HaSessionKey
his_key(const HaSession *session, const HaSelf *self, bool (*is_by)(const HaTls *tls, const HaKey *key))
{
	HaId owner = owner_of_key(self, &session->other);
	HaSessionKey which = HA_SESSION_KEY_NONE;
	HaKey key;

	if (pair_key(self, owner, false, &key) && is_by(session->tls, &key))
		which = HA_SESSION_KEY_FIRST;
	else if (pair_key(self, owner, true, &key) && is_by(session->tls, &key))
		which = HA_SESSION_KEY_SECOND;
	ha_key_wipe(&key);
	return which;
}

HaSessionKey
ha_session_key(const HaSession *session, const HaSelf *self)
{
	return his_key(session, self, ha_tls_uses);
}

/* A witness's key proves one incarnation of it, and no other. */
static bool
is_other_life(const HaSelf *self, const HaIdentity *from)
{
	return !uuid_zero(&self->witness[from->id]) && !ha_uuid_equal(&self->witness[from->id], &from->incarnation);
}

static HaSession
begun(const HaSelf *self)
{
	return (HaSession){.cluster = self->cluster, .self = self->identity, .self_system_id = self->system_id};
}

/* Opens the one frame of the handshake that is due. */
static HaFrameError
open_greeting(const HaSession *session, HaFrameType due, HaReader frame, HaFrameHead *head, HaReader *body)
{
	HaFrameError error = ha_frame_open(frame.data, frame.size, head, body);

	if (error == HA_FRAME_OK &&
		(head->type != due || head->version != HA_FRAME_VERSION_HELLO || session->version != HA_FRAME_VERSION_HELLO))
		return HA_FRAME_BAD_ORDER;
	return error;
}

/* ---- Initiator ---- */

bool
ha_session_call(HaSession *session, const HaSelf *self, int fd, HaId to)
{
	HaKey key;

	*session = begun(self);
	session->called = session->other.id = to;
	session->witness = !uuid_zero(&self->witness[to]);
	if (pair_key(self, to, false, &key))
		session->tls = ha_tls_call(fd, &key);
	ha_key_wipe(&key);
	return session->tls != NULL;
}

size_t
ha_session_hello(const HaSession *session, uint8_t bytes[HA_FRAME_HELLO_MAX])
{
	HaWriter writer = ha_writer(bytes, HA_FRAME_HELLO_MAX);

	ha_session_begin(session, HA_FRAME_HELLO, &writer);
	ha_put_hello(&writer, &(HaHello){HA_FRAME_VERSION_MIN, HA_FRAME_VERSION_MAX});
	return ha_frame_end(&writer);
}

/* What the head of a HELLO_R must be for the HELLO that was sent. */
static HaFrameError
check_reply_head(const HaSession *session, const HaSelf *self, const HaFrameHead *head)
{
	if (head->to != self->identity.id || head->from.id == 0)
		return HA_FRAME_BAD_HEAD;
	if ((session->called != 0 && head->from.id != session->called) || is_other_life(self, &head->from))
		return HA_FRAME_REFUSED_MEMBER;
	if (uuid_zero(&head->cluster))
		return HA_FRAME_BAD_HEAD;
	if (!uuid_zero(&self->cluster) && !ha_uuid_equal(&head->cluster, &self->cluster))
		return HA_FRAME_REFUSED_CLUSTER;
	return HA_FRAME_OK;
}

HaFrameError
ha_session_confirm(HaSession *session, const HaSelf *self, const uint8_t *bytes, size_t length)
{
	HaFrameHead head;
	HaReader body;
	HaHelloReply reply;
	HaFrameError error = open_greeting(session, HA_FRAME_HELLO_R, ha_reader(bytes, length), &head, &body);

	if (error != HA_FRAME_OK)
		return error;
	ha_get_hello_reply(&body, &reply);
	if (!ha_reader_done(&body))
		return HA_FRAME_BAD_BODY;
	session->offered_version = reply.version;
	error = reply.refusal != HA_FRAME_OK ? reply.refusal : check_reply_head(session, self, &head);
	if (error != HA_FRAME_OK)
		return error;
	if (reply.version < HA_FRAME_VERSION_MIN || reply.version > HA_FRAME_VERSION_MAX)
		return HA_FRAME_REFUSED_VERSION;
	session->version = reply.version;
	session->cluster = head.cluster;
	session->other = head.from;
	return HA_FRAME_OK;
}

/* ---- Acceptor ---- */

bool
ha_session_answer(HaSession *session, const HaSelf *self, int fd)
{
	*session = begun(self);
	session->tls = ha_tls_answer(fd, key_number, self);
	return session->tls != NULL;
}

/* May the sender of this HELLO talk to us? On success *version is what both will speak. */
static HaFrameError
check_hello(const HaSelf *self, const HaFrameHead *head, const HaHello *hello, uint16_t *version)
{
	bool from_operator = head->from.id == 0;

	*version = hello->version_max < HA_FRAME_VERSION_MAX ? hello->version_max : HA_FRAME_VERSION_MAX;
	if (*version < hello->version_min || *version < HA_FRAME_VERSION_MIN)
		return HA_FRAME_REFUSED_VERSION;
	if (!ha_uuid_equal(&head->cluster, &self->cluster) && !(from_operator && uuid_zero(&head->cluster)))
		return HA_FRAME_REFUSED_CLUSTER;
	if (head->from.id == self->identity.id || is_other_life(self, &head->from))
		return HA_FRAME_REFUSED_MEMBER;
	if (head->to != self->identity.id && !(from_operator && head->to == 0))
		return HA_FRAME_REFUSED_MEMBER;
	return HA_FRAME_OK;
}

HaFrameError
ha_session_accept(HaSession *session, const HaSelf *self, const uint8_t *bytes, size_t length)
{
	HaFrameHead head;
	HaReader body;
	HaHello hello;
	uint16_t version;
	HaFrameError error = open_greeting(session, HA_FRAME_HELLO, ha_reader(bytes, length), &head, &body);

	if (error != HA_FRAME_OK)
		return error;
	ha_get_hello(&body, &hello);
	if (!ha_reader_done(&body))
		return HA_FRAME_BAD_BODY;
	session->other = head.from;
	session->witness = !uuid_zero(head.from.id == 0 ? &head.from.incarnation : &self->witness[head.from.id]);
	if (his_key(session, self, ha_tls_proves) == HA_SESSION_KEY_NONE)
		return HA_FRAME_REFUSED_KEY;
	error = check_hello(self, &head, &hello, &version);
	if (error == HA_FRAME_OK)
		session->version = version;
	return error;
}

size_t
ha_session_reply(const HaSession *session, HaFrameError refusal, uint8_t bytes[HA_FRAME_HELLO_MAX])
{
	HaWriter writer = ha_writer(bytes, HA_FRAME_HELLO_MAX);
	const HaHelloReply reply = {refusal, refusal == HA_FRAME_OK ? session->version : HA_FRAME_VERSION_MAX};

	ha_session_begin(session, HA_FRAME_HELLO_R, &writer);
	ha_put_hello_reply(&writer, &reply);
	return ha_frame_end(&writer);
}

/* ---- Both ---- */

void
ha_session_begin(const HaSession *session, HaFrameType type, HaWriter *writer)
{
	const HaFrameHead head = {
		.version = type <= HA_FRAME_HELLO_R ? HA_FRAME_VERSION_HELLO : session->version,
		.type = (uint16_t) type,
		.cluster = session->cluster,
		.system_id = session->self_system_id,
		.from = session->self,
		.to = session->other.id,
	};

	ha_frame_begin(writer, &head);
}

HaFrameError
ha_session_open(const HaSession *session, const uint8_t *bytes, size_t length, HaFrameHead *head, HaReader *body)
{
	HaFrameError error = ha_frame_open(bytes, length, head, body);

	if (error != HA_FRAME_OK)
		return error;
	if (session->version == HA_FRAME_VERSION_HELLO || head->type <= HA_FRAME_HELLO_R)
		return HA_FRAME_BAD_ORDER;
	if (head->version != session->version || head->to != session->self.id ||
		!ha_uuid_equal(&head->cluster, &session->cluster) || !ha_identity_equal(&head->from, &session->other))
		return HA_FRAME_BAD_HEAD;
	return HA_FRAME_OK;
}

void
ha_session_end(HaSession *session)
{
	ha_tls_free(session->tls);
	memset(session, 0, sizeof(*session));
}
