/*
 * peer_link.c: see peer_parts.h. The life of a connection once its socket is there; what is said about it.
 */
#include "peer/peer_parts.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/epoll.h>

#include "common/path.h"
#include "peer/legacy_peer.h"

#define TEXT_SIZE 256
#define RECORDS_MAX 16		  /* from one connection in one turn */
#define WITNESS_FRAMES_MAX 64 /* the same */
#define ASKER_FRAMES_MAX 4	  /* with a witness's key; the program waits for each answer */
#define BACK_OFF_FIRST_US (20 * HA_US_PER_MS)
#define SAY_AGAIN_US (10 * 1000 * HA_US_PER_MS)
#define SAY_DUPLICATE_AGAIN_US (600 * 1000 * HA_US_PER_MS)

/* ---- Saying ---- */

static bool
passes_limit(HaPeers *peers, uint32_t topic)
{
	HaPeerLimit *limit = &peers->limit[topic];
	HaUs again_us = topic == HA_TOPIC_DUPLICATE ? SAY_DUPLICATE_AGAIN_US : SAY_AGAIN_US;

	if (limit->last_us != 0 && peers->now_us - limit->last_us < again_us)
	{
		limit->left_out++;
		return false;
	}
	limit->last_us = peers->now_us;
	return true;
}

void
ha_peer_say(HaPeers *peers, uint32_t topic, HaSeverity severity, const char *format, ...)
{
	HaPeerLimit *limit = &peers->limit[topic];
	char text[TEXT_SIZE];
	size_t used;
	va_list args;

	assert(topic < HA_TOPIC_COUNT);
	if (peers->handlers.log == NULL || !passes_limit(peers, topic))
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	used = strlen(text);
	if (limit->left_out > 0)
		snprintf(text + used, sizeof(text) - used, "; %.60s",
				 ha_path("similar messages suppressed: %u", limit->left_out).text);
	for (char *c = text; *c != '\0'; c++)
	{
		if (*c < ' ' || *c > '~')
			*c = '?';
	}
	limit->left_out = 0;
	peers->handlers.log(peers->handlers.self, severity, text);
}

/* ---- Links ---- */

HaLinkData *
ha_peer_find(const HaPeers *peers, HaLink id)
{
	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		if (peers->link[i]->id == id)
			return peers->link[i]->state == HA_LINK_DOOMED ? NULL : peers->link[i];
	}
	return NULL;
}

void
ha_peer_watch(HaPeers *peers, HaLinkData *link)
{
	bool write = link->state == HA_LINK_CONNECTING || ha_link_has_queued(link);
	struct epoll_event event = {EPOLLIN | (write ? EPOLLOUT : 0), {.u64 = link->id}};

	if (write == link->watches_write || link->state == HA_LINK_DOOMED)
		return;
	link->watches_write = write;
	(void) epoll_ctl(peers->epoll, EPOLL_CTL_MOD, link->fd, &event);
}

/* Takes a new socket into the table and into epoll; NULL when that failed (it is closed then). */
HaLinkData *
ha_peer_add(HaPeers *peers, int fd, bool outgoing)
{
	HaLinkData *link;
	struct epoll_event event = {outgoing ? EPOLLIN | EPOLLOUT : EPOLLIN, {.u64 = peers->link_last + 1}};

	if (peers->link_count == LINKS_MAX)
	{
		ha_socket_close(fd);
		return NULL;
	}
	link = ha_link_new(peers->link_last + 1, fd, outgoing, peers->now_us);
	if (link == NULL)
		return NULL;
	if (epoll_ctl(peers->epoll, EPOLL_CTL_ADD, fd, &event) != 0)
	{
		ha_link_free(link);
		return NULL;
	}
	link->watches_write = outgoing;
	peers->link_last++;
	peers->link[peers->link_count++] = link;
	return link;
}

void
ha_peer_doom(HaPeers *peers, HaLinkData *link)
{
	HaPeerTarget *target = &peers->target[link->member];

	if (link->state == HA_LINK_DOOMED)
		return;
	if (link->outgoing && target->link == link->id)
	{
		bool lasted = link->state == HA_LINK_READY &&
			peers->now_us - link->ready_us > (HaUs) peers->heartbeat_interval_ms * HA_US_PER_MS;

		target->link = 0;
		target->incompatible = link->incompatible;
		if (lasted)
			target->back_off_us = BACK_OFF_FIRST_US;
		target->retry_us = peers->now_us + target->back_off_us;
		target->back_off_us *= 2;
		if (target->back_off_us > (HaUs) peers->heartbeat_interval_ms * HA_US_PER_MS)
			target->back_off_us = (HaUs) peers->heartbeat_interval_ms * HA_US_PER_MS;
	}
	link->state = HA_LINK_DOOMED;
	if (peers->writing == link)
		peers->writing = NULL;
}

/* Why an outgoing connection ended or was not made: once, until it is there again. */
void
ha_peer_say_target(HaPeers *peers, const HaLinkData *link, const char *why)
{
	HaPeerTarget *target = &peers->target[link->member];

	if (target->link != link->id)
		return; /* by the old key, and replaced */
	if (link->state == HA_LINK_READY)
		ha_peer_say(peers, HA_TOPIC_LOST + link->member, HA_SEVERITY_INFO, "lost the connection to member %s at %s: %s",
					target->name, link->address, why);
	else if (!target->complained)
	{
		ha_peer_say(peers, HA_TOPIC_DOWN + link->member, HA_SEVERITY_WARNING,
					"could not connect to member %s at %s: %s; trying again", target->name, link->address, why);
		target->complained = true;
	}
}

/* That it answers now and is refused, or refuses, is news even after "connection refused" (S58). */
static void
say_refusal(HaPeers *peers, const HaLinkData *link, HaFrameError error)
{
	HaPeerTarget *target = &peers->target[link->member];

	if (link->state == HA_LINK_READY)
		ha_peer_say_target(peers, link, ha_frame_error_text(error));
	else if (target->refused != error)
	{
		if (error != HA_FRAME_BAD_KEY || peers->handlers.wrong_key == NULL)
			ha_peer_say(peers, HA_TOPIC_REFUSED + link->member, HA_SEVERITY_WARNING,
						"could not connect to member %s at %s: %s; trying again", target->name, link->address,
						ha_frame_error_text(error));
		else if (passes_limit(peers, HA_TOPIC_REFUSED + link->member))
			peers->handlers.wrong_key(peers->handlers.self, target->name, link->address);
		target->refused = error;
		target->complained = true;
	}
}

void
ha_peer_cut(HaPeers *peers, HaLinkData *link, HaFrameError error)
{
	link->incompatible = error == HA_FRAME_REFUSED_VERSION;
	if (link->outgoing)
		say_refusal(peers, link, error);
	else
		ha_peer_say(peers, HA_TOPIC_CUT + (uint32_t) error, HA_SEVERITY_WARNING, "closed the connection from %s: %s",
					link->address, ha_frame_error_text(error));
	ha_peer_doom(peers, link);
}

void
ha_peer_lost(HaPeers *peers, HaLinkData *link, int error)
{
	const char *why = error == 0 ? "connection closed by peer" : ha_tls_error_text(error);

	if (error == EKEYREJECTED)
		ha_peer_cut(peers, link, HA_FRAME_BAD_KEY);
	else if (error == EPROTONOSUPPORT)
		ha_peer_cut(peers, link, HA_FRAME_REFUSED_VERSION);
	else if (link->outgoing)
		ha_peer_say_target(peers, link, why);
	else if (link->state != HA_LINK_READY && (link->in_used > 0 || error != 0))
		ha_peer_say(peers, HA_TOPIC_BROKEN, HA_SEVERITY_WARNING,
					"lost the connection from %s before authentication: %s", link->address, why);
	ha_peer_doom(peers, link);
}

/* Frees what was doomed. */
void
ha_peer_sweep(HaPeers *peers)
{
	for (uint32_t i = peers->link_count; i-- > 0;)
	{
		if (peers->link[i]->state != HA_LINK_DOOMED)
			continue;
		ha_link_free(peers->link[i]);
		peers->link[i] = peers->link[--peers->link_count];
	}
}

/* ---- What arrives ---- */

/* One whole frame on a READY connection. */
static void
take_frame(HaPeers *peers, HaLinkData *link, size_t length)
{
	HaFrameHead head;
	HaReader body;
	HaFrameError error = ha_session_open(&link->session, link->in, length, &head, &body);

	if (error != HA_FRAME_OK)
	{
		ha_peer_cut(peers, link, error);
		return;
	}
	if (link->member == 0 && peers->now_us - link->heard_us > HA_PEER_OPERATOR_IDLE_US)
	{
		ha_peer_doom(peers, link);
		return;
	}
	link->heard_us = peers->now_us;
	link->two_way = true;
	if (link->member != 0)
		ha_peer_watch_duplicates(peers, link);
	if (!peers->handlers.frame(peers->handlers.self, link->id, &head, &body))
		ha_peer_say(peers, HA_TOPIC_SENSELESS, HA_SEVERITY_WARNING,
					"could not process a message of type %u from %s; check whether the versions of pg_haops differ",
					(unsigned) head.type, link->address);
}

/* A record holds hundreds of questions, and whoever has a witness's key could fill every turn with their answers. */
static bool
floods(HaPeers *peers, HaLinkData *link, int frames)
{
	if (frames <= (link->member != 0 ? WITNESS_FRAMES_MAX : ASKER_FRAMES_MAX) || !link->session.witness)
		return false;
	ha_peer_say(peers, HA_TOPIC_CROWD, HA_SEVERITY_WARNING,
				"closed the connection with %s: too many messages were received", link->address);
	ha_peer_doom(peers, link);
	return true;
}

/* All whole frames that the connection holds. */
static void
take_frames(HaPeers *peers, HaLinkData *link, int *frames)
{
	while (link->state != HA_LINK_DOOMED)
	{
		size_t length;
		HaFrameError error;

		if (link->state == HA_LINK_ASKING && !ha_peer_take_release(peers, link))
			break;
		error = ha_link_frame(link, 0, &length);
		if (error != HA_FRAME_OK)
		{
			ha_peer_cut(peers, link, error);
			return;
		}
		if (length == 0 || floods(peers, link, ++*frames))
			break;
		link->half_us = 0;
		if (link->state == HA_LINK_READY)
			take_frame(peers, link, length);
		else
			ha_peer_greeted(peers, link, length);
		ha_link_consume(link, 0, length);
	}
	if (link->in_used == 0)
		link->half_us = 0;
	else if (link->half_us == 0)
		link->half_us = peers->now_us;
}

static void
receive(HaPeers *peers, HaLinkData *link)
{
	int frames = 0;

	for (int i = 0; link->state != HA_LINK_DOOMED && (i < RECORDS_MAX || ha_tls_pending(link->session.tls)); i++)
	{
		HaLinkResult result = link->state == HA_LINK_SECURING ? ha_link_secure(link) : ha_link_receive(link);

		if (result == HA_LINK_WAITS)
			return;
		if (result != HA_LINK_OK)
			ha_peer_lost(peers, link, result == HA_LINK_BROKEN ? errno : 0);
		else if (link->state == HA_LINK_SECURING)
			ha_peer_greet(peers, link);
		else
			take_frames(peers, link, &frames);
	}
}

/* Not before there is something to say or to read: a connection that stays silent costs nothing but its place. */
static void
begin_session(HaPeers *peers, HaLinkData *link)
{
	int error = ha_socket_error(link->fd);
	uint32_t patience_ms = peers->heartbeat_interval_ms * 2;

	if (link->outgoing)
		peers->target[link->member].port_closed = error == ECONNREFUSED;
	if (error == 0 &&
		!(link->outgoing ? ha_session_call(&link->session, &peers->self, link->fd, link->member) :
						   ha_session_answer(&link->session, &peers->self, link->fd)))
		error = ENOMEM;
	if (error != 0)
	{
		ha_peer_lost(peers, link, error);
		return;
	}
	ha_socket_tune(link->fd, patience_ms > HA_PEER_PATIENCE_MIN_MS ? patience_ms : HA_PEER_PATIENCE_MIN_MS);
	link->state = HA_LINK_SECURING;
}

void
ha_peer_serve(HaPeers *peers, HaLinkData *link, uint32_t events)
{
	if (link->session.tls == NULL)
		begin_session(peers, link);
	receive(peers, link);
	if ((events & EPOLLOUT) && link->state != HA_LINK_DOOMED)
	{
		if (ha_link_flush(link) != HA_LINK_OK)
			ha_peer_lost(peers, link, errno);
		ha_peer_watch(peers, link);
	}
}

/* ---- The handshake ---- */

static void settle(HaPeers *peers, HaLinkData *link);

/* ---- The side that connected ---- */

void
ha_peer_greet(HaPeers *peers, HaLinkData *link)
{
	uint8_t bytes[HA_FRAME_HELLO_MAX];

	link->state = HA_LINK_GREETING;
	if (link->outgoing && ha_link_send_small(link, bytes, ha_session_hello(&link->session, bytes)) != HA_LINK_OK)
		ha_peer_lost(peers, link, errno);
}

static void
take_hello_reply(HaPeers *peers, HaLinkData *link, size_t length)
{
	HaFrameError error = ha_session_confirm(&link->session, &peers->self, link->in, length);

	if (error != HA_FRAME_OK)
		ha_peer_cut(peers, link, error);
	else
		settle(peers, link);
}

static void
note_reached(HaPeers *peers, const HaLinkData *link)
{
	HaPeerTarget *target = &peers->target[link->member];

	if (target->complained)
		ha_peer_say(peers, HA_TOPIC_UP + link->member, HA_SEVERITY_INFO, "connected to member %s at %s", target->name,
					link->address);
	target->complained = false;
	target->refused = HA_FRAME_OK;
}

/* ---- The side that accepted ---- */

/* Members always have room. Operators with a witness's key get half of the places at most. */
static bool
has_room(HaPeers *peers, const HaSession *session)
{
	HaLinkData *idlest = NULL;
	uint32_t count = 0;

	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		HaLinkData *link = peers->link[i];

		if (link->state != HA_LINK_READY || link->member != 0)
			continue;
		count++;
		if (idlest == NULL || link->heard_us < idlest->heard_us)
			idlest = link;
	}
	if (session->other.id != 0 || count < HA_PEER_OPERATORS_MAX / (session->witness ? 2u : 1u))
		return true;
	if (session->witness || peers->now_us - idlest->heard_us <= HA_PEER_OPERATOR_IDLE_US)
		return false;
	ha_peer_doom(peers, idlest);
	return true;
}

/*
 * A member that comes back has a new connection before the old one is known to be dead: the old one goes when it is of
 * the same run and key, and otherwise when there are more than a restart or a change of the key explains.
 */
static void
replace_older(HaPeers *peers, const HaLinkData *link)
{
	HaLinkData *oldest = NULL;
	uint32_t count = 0;

	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		HaLinkData *other = peers->link[i];

		if (other == link || other->outgoing || other->state != HA_LINK_READY || other->member != link->member)
			continue;
		if (ha_identity_equal(&other->session.other, &link->session.other) &&
			ha_session_key(&other->session, &peers->self) == ha_session_key(&link->session, &peers->self))
		{
			ha_peer_doom(peers, other);
			continue;
		}
		count++;
		if (oldest == NULL || other->ready_us < oldest->ready_us)
			oldest = other;
	}
	if (count >= INCOMING_MAX)
		ha_peer_doom(peers, oldest);
}

static void
take_hello(HaPeers *peers, HaLinkData *link, size_t length)
{
	uint8_t reply[HA_FRAME_HELLO_MAX];
	HaFrameError error = ha_session_accept(&link->session, &peers->self, link->in, length);

	if (error == HA_FRAME_OK && !has_room(peers, &link->session))
		error = HA_FRAME_REFUSED_FULL;
	if (error <= HA_FRAME_REFUSED_MAX &&
		ha_link_send_small(link, reply, ha_session_reply(&link->session, error, reply)) != HA_LINK_OK)
		ha_peer_lost(peers, link, errno);
	else if (error != HA_FRAME_OK)
		ha_peer_cut(peers, link, error);
	if (link->state == HA_LINK_DOOMED)
		return;
	link->member = link->session.other.id;
	settle(peers, link);
}

/* ---- Both sides ---- */

/* Into the circle of those that are heard. */
static void
make_ready(HaPeers *peers, HaLinkData *link)
{
	HaPeerTarget *target = &peers->target[link->member];

	link->state = HA_LINK_READY;
	link->ready_us = peers->now_us;
	link->heard_us = peers->now_us;
	link->two_way = link->outgoing;
	if (link->member == 0)
		return;
	target->incompatible = false;
	if (link->outgoing)
		note_reached(peers, link);
	else
	{
		replace_older(peers, link);
		if (target->wanted && target->link == 0)
			target->retry_us = peers->now_us; /* what reaches us can be reached again: do not wait */
	}
	if (peers->handlers.up != NULL)
		peers->handlers.up(peers->handlers.self, link->member);
}

static void
ask_release(HaPeers *peers, HaLinkData *link)
{
	uint8_t bytes[HA_FRAME_HEAD_BYTES];
	HaWriter writer = ha_writer(bytes, sizeof(bytes));

	link->state = HA_LINK_ASKING;
	ha_session_begin(&link->session, HA_FRAME_STATUS, &writer);
	if (ha_link_send_small(link, bytes, ha_frame_end(&writer)) != HA_LINK_OK)
		ha_peer_lost(peers, link, errno);
}

/* Both ends have agreed on a protocol. A program cannot be asked for its release. */
static void
settle(HaPeers *peers, HaLinkData *link)
{
	if (!ha_link_grow(link))
		ha_peer_lost(peers, link, ENOMEM);
	else if (link->member == 0 || !ha_is_protocol_3(link->session.version))
		make_ready(peers, link);
	else if (peers->needs_protocol_4)
		ha_peer_cut(peers, link, HA_FRAME_REFUSED_VERSION);
	else
		ask_release(peers, link);
}

static HaFrameError
judge_release(HaReader *body)
{
	HaStatus status;

	ha_get_status(body, &status);
	if (!ha_reader_done(body))
		return HA_FRAME_BAD_BODY;
	if (!ha_legacy_peer_is_supported(&status))
		return HA_FRAME_REFUSED_VERSION;
	return HA_FRAME_OK;
}

bool
ha_peer_take_release(HaPeers *peers, HaLinkData *link)
{
	HaFrameHead head = {0};
	HaFrameError error = HA_FRAME_OK;
	HaReader body;
	size_t offset = 0;
	size_t length = 0;

	while (error == HA_FRAME_OK && head.type != HA_FRAME_STATUS_R)
	{
		offset += length;
		error = ha_link_frame(link, offset, &length);
		if (error != HA_FRAME_OK)
			break;
		if (length != 0)
			error = ha_session_open(&link->session, link->in + offset, length, &head, &body);
		else if (link->in_used == link->in_size)
			error = HA_FRAME_BAD_ORDER;
		else
			return false;
	}
	if (error == HA_FRAME_OK)
		error = judge_release(&body);
	if (error != HA_FRAME_OK)
	{
		ha_peer_cut(peers, link, error);
		return false;
	}
	ha_link_consume(link, offset, length);
	make_ready(peers, link);
	return link->state == HA_LINK_READY;
}

void
ha_peer_greeted(HaPeers *peers, HaLinkData *link, size_t length)
{
	assert(link->state == HA_LINK_GREETING);
	if (link->outgoing)
		take_hello_reply(peers, link, length);
	else
		take_hello(peers, link, length);
}

/* ---- Who is who ---- */

void
ha_peer_watch_duplicates(HaPeers *peers, const HaLinkData *link)
{
	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		const HaLinkData *other = peers->link[i];
		bool rival = other != link && !other->outgoing && !link->outgoing && other->state == HA_LINK_READY &&
			other->member == link->member && !ha_identity_equal(&other->session.other, &link->session.other);

		/* Each was heard after the other had come: neither is just the rest of an earlier run. */
		if (rival && other->heard_us > link->ready_us && link->heard_us > other->ready_us)
			ha_peer_say(peers, HA_TOPIC_DUPLICATE, HA_SEVERITY_CRITICAL,
						"two processes claim to be member number %u, from %s (run %llu) and from %s (run %llu): "
						"one is a copy and must be removed",
						(unsigned) link->member, other->address, (unsigned long long) other->session.other.run,
						link->address, (unsigned long long) link->session.other.run);
	}
}
