/*
 * peer_greet.c: see peer_parts.h. The handshake, and who is who behind the connections.
 */
#include "peer/peer_parts.h"

#include <errno.h>

/* Room for whole frames, and into the circle of those that are heard. */
static bool
make_ready(HaPeers *peers, HaLinkData *link)
{
	if (!ha_link_grow(link))
	{
		ha_peer_lost(peers, link, ENOMEM);
		return false;
	}
	link->state = HA_LINK_READY;
	link->ready_us = peers->now_us;
	link->heard_us = peers->now_us;
	link->two_way = link->outgoing;
	return true;
}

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
	HaPeerTarget *target = &peers->target[link->member];
	HaFrameError error = ha_session_confirm(&link->session, &peers->self, link->in, length);

	if (error != HA_FRAME_OK)
	{
		ha_peer_cut(peers, link, error);
		return;
	}
	if (!make_ready(peers, link))
		return;
	if (target->complained)
		ha_peer_say(peers, HA_TOPIC_UP + link->member, HA_SEVERITY_INFO, "member %s can be reached at %s", target->name,
					link->address);
	target->complained = false;
	target->refused = HA_FRAME_OK;
	if (peers->handlers.up != NULL)
		peers->handlers.up(peers->handlers.self, link->member);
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
	HaPeerTarget *target;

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
	if (!make_ready(peers, link) || link->member == 0)
		return;
	replace_older(peers, link);
	target = &peers->target[link->member];
	if (target->wanted && target->link == 0)
		target->retry_us = peers->now_us; /* what reaches us can be reached again: do not wait */
	if (peers->handlers.up != NULL)
		peers->handlers.up(peers->handlers.self, link->member);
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
						"two processes speak as member number %u at once, from %s (run %llu) and from %s "
						"(run %llu): one of them is a copy and must be removed",
						(unsigned) link->member, other->address, (unsigned long long) other->session.other.run,
						link->address, (unsigned long long) link->session.other.run);
	}
}
