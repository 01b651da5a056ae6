/*
 * peer_listen.c: see peer_parts.h. The listener, and room for strangers.
 */
#include "io/peer_parts.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>

#define ACCEPTS_MAX 16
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
				"can not listen for the other members at %s: %s; trying again%s", text, strerror(error),
				error == EADDRNOTAVAIL ? "; if the machine has another address now, see pg_haops address" : "");
}

static bool
is_stranger(const HaLinkData *link)
{
	return !link->outgoing && link->state != HA_LINK_READY && link->state != HA_LINK_DOOMED;
}

/* Do they come from the same machine? The text ends with the port. */
static bool
same_host(const HaLinkData *a, const HaLinkData *b)
{
	size_t length = (size_t) (strrchr(a->address, ':') - a->address);

	return strncmp(a->address, b->address, length + 1) == 0;
}

static uint32_t
strangers_from(const HaPeers *peers, const HaLinkData *like)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < peers->link_count; i++)
		count += is_stranger(peers->link[i]) && same_host(like, peers->link[i]);
	return count;
}

/*
 * Makes room for a stranger. The one that has been silent for longest goes, of the machine that has most of them: a
 * crowd from one address does not keep a member out that is about to prove itself.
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
		uint32_t crowd = is_stranger(link) ? strangers_from(peers, link) : 0;

		if (crowd > most || (crowd == most && crowd > 0 && link->opened_us < oldest->opened_us))
		{
			oldest = link;
			most = crowd;
		}
	}
	ha_peer_say(peers, HA_TOPIC_CROWD, HA_SEVERITY_WARNING,
				"more than %d connections have not proved the key: that from %s was cut", HA_PEER_STRANGERS_MAX,
				oldest->address);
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
			ha_peer_say(peers, HA_TOPIC_LISTEN, HA_SEVERITY_WARNING, "can not accept a connection: %s",
						strerror(errno));
			watch_listener(peers, EPOLL_CTL_MOD, true);
			peers->listen_retry_us = peers->now_us + PAUSE_US;
		}
		if (fd < 0)
			return;
		make_room(peers);
		ha_peer_sweep(peers);
		link = ha_peer_add(peers, fd, false);
		if (link != NULL)
			ha_socket_text(&from, link->address);
	}
}

void
ha_peer_move_listener(HaPeers *peers, const char *host)
{
	HaSocketAddress address;

	if (!ha_socket_address(host, peers->listen_port, &address) ||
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
