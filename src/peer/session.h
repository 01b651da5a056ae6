/*
 * session.h: who is at the other end of a connection, and the check that each frame is from there.
 *
 *	i <-> a	 TLS		by the pair's key: a witness's own if one end is a witness, else the cluster's (tls.h)
 *	i  -> a	 HELLO		who calls whom, and the versions that it speaks
 *	a  -> i	 HELLO_R	who answers, and the version; or a refusal
 *
 * and then whatever they have to say. What fails closes the connection. peer/peer (non-blocking) and peer/operator
 * (blocking) carry the frames.
 */
#ifndef HA_PEER_SESSION_H
#define HA_PEER_SESSION_H

#include "common/mac.h"
#include "peer/tls.h"
#include "peer/pure/frame.h"

/* This end. */
typedef struct HaSelf
{
	HaUuid cluster;		 /* all zero: an operator that does not know it */
	uint64_t system_id;	 /* 0 = not known */
	HaIdentity identity; /* id 0: an operator; an incarnation: one who has only that witness's key */
	HaKey key;			 /* a witness's own, if this is one */
	HaKey also;			 /* accepted from others as well, while the cluster changes its key; all zero: none */
	/*
	 * Incarnations of the other members that are witnesses, by their number: connections with them use
	 * their own keys. [0]: of the witness that an operator calls. All zero: has the same key as this end.
	 */
	HaUuid witness[HA_ID_MAX + 1];
} HaSelf;

typedef struct HaSession
{
	HaTls *tls;
	HaId called;	  /* initiator: whom, 0 = whoever listens */
	bool witness;	  /* the other end has no more than a witness's key, whatever becomes of that member */
	uint16_t version; /* HA_FRAME_VERSION_HELLO until both have agreed on one */
	HaUuid cluster;	  /* that both agreed on; an operator learns it here */
	HaIdentity self;
	HaIdentity other;
	uint64_t self_system_id;
	uint16_t offered_version; /* in the other end's HELLO_R, also with a refusal */
} HaSession;

/*
 * Begin a session on a socket: with member `to` (0, for an operator only: whoever listens); with whoever calls, for
 * which `self` must stay. False without memory. ha_tls_handshake() comes next.
 */
extern bool ha_session_call(HaSession *session, const HaSelf *self, int fd, HaId to);
extern bool ha_session_answer(HaSession *session, const HaSelf *self, int fd);

/* Initiator: writes the HELLO, and returns its length. */
extern size_t ha_session_hello(const HaSession *session, uint8_t bytes[HA_FRAME_HELLO_MAX]);

typedef enum HaSessionKey
{
	HA_SESSION_KEY_NONE,
	HA_SESSION_KEY_FIRST, /* HaSelf.key */
	HA_SESSION_KEY_SECOND /* HaSelf.also */
} HaSessionKey;

/* Of a call, or of a HELLO that was accepted: which of the present keys of `self` it was made with. */
extern HaSessionKey ha_session_key(const HaSession *session, const HaSelf *self);

/* Acceptor: takes a whole HELLO; then writes the HELLO_R, for HA_FRAME_OK or a refusal, and returns its length. */
extern HaFrameError ha_session_accept(HaSession *session, const HaSelf *self, const uint8_t *bytes, size_t length);
extern size_t ha_session_reply(const HaSession *session, HaFrameError refusal, uint8_t bytes[HA_FRAME_HELLO_MAX]);

/* Initiator: takes a whole HELLO_R. A refusal is returned as the error. */
extern HaFrameError ha_session_confirm(HaSession *session, const HaSelf *self, const uint8_t *bytes, size_t length);

/* Begins a frame of this type in `writer`; put the body, then ha_frame_end(). */
extern void ha_session_begin(const HaSession *session, HaFrameType type, HaWriter *writer);

/* Opens a whole frame, and checks its head. On any error nothing of it may be used. */
extern HaFrameError
ha_session_open(const HaSession *session, const uint8_t *bytes, size_t length, HaFrameHead *head, HaReader *body);

/* Wipes the keys. The socket stays open. */
extern void ha_session_end(HaSession *session);

#endif
