/*
 * peer_send.c: see peer_parts.h. Which connection a frame takes; flushing; looking.
 */
#include "peer/peer_parts.h"

#include <errno.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>

#include "common/clock.h"

#define FLUSH_LOOK_MS 1

/* Of two runs of a member the later one counts. Of one run, a connection that is known to work. */
static bool
is_better(const HaLinkData *link, const HaLinkData *other)
{
	if (link->two_way != other->two_way && ha_identity_equal(&link->session.other, &other->session.other))
		return link->two_way;
	return link->ready_us > other->ready_us;
}

/* The own connection to a member, or else the best with it; NULL when there is none. */
static HaLinkData *
route(const HaPeers *peers, HaId to)
{
	HaLinkData *best = NULL;

	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		HaLinkData *link = peers->link[i];

		if (link->state != HA_LINK_READY || link->member != to || to == 0)
			continue;
		if (link->id == peers->target[to].link)
			return link;
		if (best == NULL || is_better(link, best))
			best = link;
	}
	return best;
}

static HaWriter *
begin(HaPeers *peers, HaLinkData *link, HaFrameType type)
{
	assert(peers->writing == NULL);
	if (link == NULL || link->state != HA_LINK_READY)
		return NULL;
	peers->writing = link;
	peers->writer = ha_writer(peers->scratch, sizeof(peers->scratch));
	ha_session_begin(&link->session, type, &peers->writer);
	return &peers->writer;
}

HaWriter *
ha_peers_begin(HaPeers *peers, HaId to, HaFrameType type)
{
	return begin(peers, route(peers, to), type);
}

HaWriter *
ha_peers_begin_link(HaPeers *peers, HaLink link, HaFrameType type)
{
	return begin(peers, ha_peer_find(peers, link), type);
}

bool
ha_peers_end(HaPeers *peers)
{
	HaLinkData *link = peers->writing;
	size_t length;
	uint32_t dropped;

	assert(link != NULL);
	peers->writing = NULL;
	length = ha_frame_end(&peers->writer);
	if (length == 0)
		return false;
	if (ha_link_send(link, peers->scratch, length, &dropped) != HA_LINK_OK)
	{
		ha_peer_lost(peers, link, errno);
		return false;
	}
	if (dropped > 0)
		ha_peer_say(peers, HA_TOPIC_DROPPED, HA_SEVERITY_WARNING,
					"%s is not reading from its connection: %u messages were dropped", link->address,
					(unsigned) dropped);
	ha_peer_watch(peers, link);
	return true;
}

/* True while bytes for members wait here, or in the kernel for the other end's acknowledgement. */
static bool
under_way(HaLinkData *link)
{
	int unsent = 0;

	if (link->state != HA_LINK_READY || link->member == 0)
		return false;
	if (ha_link_flush(link) != HA_LINK_OK)
		return false;
	return ha_link_has_queued(link) || (ioctl(link->fd, SIOCOUTQ, &unsent) == 0 && unsent > 0);
}

void
ha_peers_flush(HaPeers *peers, HaUs limit_us)
{
	HaUs until_us = ha_clock_now().boot_us + limit_us;

	for (;;)
	{
		bool waits = false;

		for (uint32_t i = 0; i < peers->link_count; i++)
			waits |= under_way(peers->link[i]);
		if (!waits || ha_clock_now().boot_us >= until_us)
			return;
		/* Nothing tells when the kernel's queue has been acknowledged: look again soon. */
		(void) poll(NULL, 0, FLUSH_LOOK_MS);
	}
}

static HaSet
connected(const HaPeers *peers, bool outgoing)
{
	HaSet set = 0;

	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		if (peers->link[i]->state == HA_LINK_READY && peers->link[i]->outgoing == outgoing)
			set |= ha_set_of(peers->link[i]->member);
	}
	return set;
}

HaSet
ha_peers_reaches(const HaPeers *peers)
{
	return connected(peers, true);
}

HaSet
ha_peers_reached_by(const HaPeers *peers)
{
	return connected(peers, false);
}

HaSet
ha_peers_stopped(const HaPeers *peers)
{
	HaSet stopped = 0;

	for (HaId id = 1; id <= HA_ID_MAX; id++)
		stopped |= peers->target[id].port_closed ? ha_set_of(id) : 0;
	return stopped & ~connected(peers, false);
}

bool
ha_peers_have_last_release(const HaPeers *peers, HaLink link)
{
	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		const HaLinkData *other = peers->link[i];

		if (other->state == HA_LINK_READY && (other->member != 0 || other->id == link) &&
			ha_is_protocol_3(other->session.version))
			return true;
	}
	return false;
}

bool
ha_peers_avoid_us(const HaPeers *peers)
{
	bool any_runs = ha_peers_reaches(peers) != 0;

	for (HaId id = 1; id <= HA_ID_MAX; id++)
		any_runs |= peers->target[id].wanted && peers->target[id].refused == HA_FRAME_BAD_KEY;
	return any_runs && ha_peers_reached_by(peers) == 0;
}

HaSet
ha_peers_incompatible(const HaPeers *peers)
{
	HaSet incompatible = 0;

	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		if (peers->target[id].wanted && peers->target[id].incompatible)
			incompatible |= ha_set_of(id);
	}
	return incompatible;
}

HaSet
ha_peers_only_by_second_key(const HaPeers *peers)
{
	HaUs idle_us = 2 * (HaUs) peers->election_timeout_ms * HA_US_PER_MS; /* no lease rests on such a one */
	HaSet by[HA_SESSION_KEY_SECOND + 1] = {0};

	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		const HaLinkData *link = peers->link[i];
		HaSessionKey key;

		if (link->state != HA_LINK_READY || !link->two_way || !peers->target[link->member].wanted)
			continue;
		key = ha_session_key(&link->session, &peers->self);
		if (key == HA_SESSION_KEY_FIRST || peers->now_us - link->heard_us < idle_us)
			by[key] |= ha_set_of(link->member);
	}
	return by[HA_SESSION_KEY_SECOND] & ~by[HA_SESSION_KEY_FIRST];
}

const char *
ha_peers_address(const HaPeers *peers, HaLink link)
{
	const HaLinkData *found = ha_peer_find(peers, link);

	return found != NULL ? found->address : "";
}

bool
ha_peers_is_local(const HaPeers *peers, HaLink link)
{
	const HaLinkData *found = ha_peer_find(peers, link);

	return found != NULL && ha_socket_is_local(found->fd);
}

bool
ha_peers_is_witness(const HaPeers *peers, HaLink link)
{
	const HaLinkData *found = ha_peer_find(peers, link);

	return found == NULL || found->session.witness;
}
