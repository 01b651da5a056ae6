/*
 * peer_listen.c: see peer_parts.h. The listener, and room for strangers.
 */
#include "peer/peer_parts.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>

#define ACCEPTS_MAX 16
#define FAMILIAR_MAX 8 /* strangers from one familiar address that are no crowd: members may share a machine */
#define LISTEN_RETRY_US (1000 * HA_US_PER_MS)
#define PAUSE_US (100 * HA_US_PER_MS)

static void
watch_listener(HaPeers *peers, int operation, bool paused)
{
	struct epoll_event event = {paused ? 0 : EPOLLIN, {.u64 = 0}};

	peers->listener_paused = paused;
	(void) epoll_ctl(peers->epoll, operation, peers->listener, &event);
}

static void
try_listen(HaPeers *peers)
{
	char text[HA_SOCKET_TEXT_SIZE];
	int error;

	peers->listen_retry_us = peers->now_us + LISTEN_RETRY_US;
	peers->listener = ha_socket_listen(&peers->listen_address);
	if (peers->listener >= 0)
	{
		watch_listener(peers, EPOLL_CTL_ADD, false);
		return;
	}
	error = errno;
	ha_socket_text(&peers->listen_address, text);
	ha_peer_say(peers, HA_TOPIC_LISTEN, HA_SEVERITY_WARNING,
				"could not listen for other members at %s: %s; trying again%s", text, strerror(error),
				error == EADDRNOTAVAIL ? "; if this machine's address has changed, run pg_haops address" : "");
}

static bool
is_stranger(const HaLinkData *link)
{
	return !link->outgoing && link->state != HA_LINK_READY && link->state != HA_LINK_DOOMED;
}

/* Are they of the same machine? The texts end with the port. */
static bool
same_host(const char *a, const char *b)
{
	return strncmp(a, b, (size_t) (strrchr(a, ':') - a) + 1) == 0;
}

static bool
is_of_a_member(const HaPeers *peers, const char *from)
{
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		HaSocketAddress address;
		char text[HA_SOCKET_TEXT_SIZE];

		if (!peers->target[id].wanted ||
			!ha_socket_address(peers->target[id].address.text, peers->target[id].port, &address))
			continue;
		ha_socket_text(&address, text);
		if (same_host(from, text))
			return true;
	}
	return false;
}

/* The more, the sooner it goes; at least 1. */
static uint32_t
crowd_around(const HaPeers *peers, const HaLinkData *link)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < peers->link_count; i++)
		count += is_stranger(peers->link[i]) && same_host(link->address, peers->link[i]->address);
	return link->familiar && count <= FAMILIAR_MAX ? 1 : 1 + count;
}

/*
 * Makes room for a stranger. The one that has been silent for longest goes, of the machine that has most of them, and a
 * member's machine comes last: no crowd, from however many addresses, keeps out a member that is about to prove itself.
 */
static void
make_room(HaPeers *peers)
{
	HaLinkData *oldest = NULL;
	uint32_t count = 0;
	uint32_t most = 0;

	for (uint32_t i = 0; i < peers->link_count; i++)
		count += is_stranger(peers->link[i]);
	if (count < HA_PEER_STRANGERS_MAX)
		return;
	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		HaLinkData *link = peers->link[i];
		uint32_t crowd = is_stranger(link) ? crowd_around(peers, link) : 0;

		if (crowd > most || (crowd == most && crowd > 0 && link->opened_us < oldest->opened_us))
		{
			oldest = link;
			most = crowd;
		}
	}
	ha_peer_say(peers, HA_TOPIC_CROWD, HA_SEVERITY_WARNING,
				"more than %d connections are waiting for authentication: closed the connection from %s",
				HA_PEER_STRANGERS_MAX, oldest->address);
	ha_peer_doom(peers, oldest);
}

void
ha_peer_accept(HaPeers *peers)
{
	for (int i = 0; i < ACCEPTS_MAX; i++)
	{
		HaSocketAddress from;
		HaLinkData *link;
		int fd = ha_socket_accept(peers->listener, &from);

		if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS))
		{
			ha_peer_say(peers, HA_TOPIC_LISTEN, HA_SEVERITY_WARNING, "could not accept a connection: %s",
						strerror(errno));
			watch_listener(peers, EPOLL_CTL_MOD, true);
			peers->listen_retry_us = peers->now_us + PAUSE_US;
		}
		if (fd < 0)
			return;
		make_room(peers);
		ha_peer_sweep(peers);
		link = ha_peer_add(peers, fd, false);
		if (link == NULL)
			continue;
		ha_socket_text(&from, link->address);
		link->familiar = ha_socket_is_local(fd) || is_of_a_member(peers, link->address);
	}
}

void
ha_peer_move_listener(HaPeers *peers, const char *host)
{
	HaSocketAddress address;

	if (!ha_address_listener(host, peers->listen_port, &address) ||
		memcmp(&address, &peers->listen_address, sizeof(address)) == 0)
		return;
	if (peers->listener >= 0)
	{
		watch_listener(peers, EPOLL_CTL_DEL, false);
		ha_socket_close(peers->listener);
	}
	peers->listener = -1;
	peers->listen_address = address;
	peers->listen_retry_us = 0;
}

void
ha_peer_serve_listener(HaPeers *peers)
{
	if (!peers->listens || peers->now_us < peers->listen_retry_us)
		return;
	if (peers->listener < 0)
		try_listen(peers);
	else if (peers->listener_paused)
		watch_listener(peers, EPOLL_CTL_MOD, false);
}
