/*
 * peer.c: see peer.h. Opening, settings, timers and the turn. Links are freed at the end of a turn only.
 */
#include "peer/peer_parts.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#define EVENTS_MAX 64
#define CONNECT_MIN_US (200 * HA_US_PER_MS)
#define HALF_FRAME_US (5 * 1000 * HA_US_PER_MS)
#define BACK_OFF_FIRST_US (20 * HA_US_PER_MS)

/* ---- Opening and closing ---- */

HaPeers *
ha_peers_open(const HaPeersOptions *options, const HaPeersHandlers *handlers, char *error, size_t error_size)
{
	HaPeers *peers = calloc(1, sizeof(*peers));

	if (peers == NULL)
	{
		snprintf(error, error_size, "out of memory");
		return NULL;
	}
	peers->self = options->self;
	peers->has_own_key = options->has_own_key;
	peers->handlers = *handlers;
	peers->listener = -1;
	peers->epoll = -1;
	ha_peers_set_times(peers, options->election_timeout_ms, options->heartbeat_interval_ms);
	peers->listens_as_member = options->listens_as_member;
	peers->listen_port = options->listen_port;
	peers->listens = options->listen_host[0] != '\0';
	if (peers->listens && !ha_address_listener(options->listen_host, options->listen_port, &peers->listen_address))
	{
		snprintf(error, error_size, "the listen address is not valid");
		ha_peers_close(peers);
		return NULL;
	}
	if (!ha_tls_prepare())
	{
		snprintf(error, error_size, "OpenSSL does not support TLS 1.3 with X25519 and AES-GCM");
		ha_peers_close(peers);
		return NULL;
	}
	peers->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (peers->epoll < 0)
	{
		snprintf(error, error_size, "could not create an epoll descriptor: %s", strerror(errno));
		ha_peers_close(peers);
		return NULL;
	}
	return peers;
}

void
ha_peers_close(HaPeers *peers)
{
	for (uint32_t i = 0; i < peers->link_count; i++)
		ha_link_free(peers->link[i]);
	if (peers->listener >= 0)
		close(peers->listener);
	if (peers->epoll >= 0)
		close(peers->epoll);
	ha_mac_wipe(peers, sizeof(*peers));
	free(peers);
}

/* ---- Settings ---- */

void
ha_peers_set_times(HaPeers *peers, uint32_t election_timeout_ms, uint32_t heartbeat_interval_ms)
{
	peers->election_timeout_ms = election_timeout_ms;
	peers->heartbeat_interval_ms = heartbeat_interval_ms;
}

/* Takes what the configuration says of one member; `member` NULL: it is none, or this one. */
static void
set_target(HaPeers *peers, HaId id, const HaMember *member)
{
	HaPeerTarget *target = &peers->target[id];

	if (member == NULL ?
			!target->wanted :
			target->wanted && target->port == member->peer_port && strcmp(target->host, member->peer_host) == 0)
		return;
	memset(target, 0, sizeof(*target));
	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		if (peers->link[i]->outgoing && peers->link[i]->member == id)
			ha_peer_doom(peers, peers->link[i]);
	}
	if (member == NULL)
		return;
	target->wanted = true;
	target->port = member->peer_port;
	target->retry_us = 0;
	target->back_off_us = BACK_OFF_FIRST_US;
	memcpy(target->name, member->name, sizeof(target->name));
	memcpy(target->address.text, member->peer_host, sizeof(target->address.text));
	memcpy(target->host, member->peer_host, sizeof(target->host));
}

/* The connections of a witness that was removed stay until it can have asked why it hears no leader. */
static void
set_witness(HaPeers *peers, HaId id, HaUuid incarnation)
{
	HaUuid *known = &peers->self.witness[id];

	for (uint32_t i = 0; !ha_uuid_equal(known, &incarnation) && i < peers->link_count; i++)
	{
		HaLinkData *link = peers->link[i];

		if (!link->outgoing && link->session.witness && ha_uuid_equal(&link->session.other.incarnation, known))
			link->end_us = peers->now_us + 3 * (HaUs) peers->election_timeout_ms * HA_US_PER_MS;
	}
	*known = incarnation;
}

void
ha_peers_set_members(HaPeers *peers, const HaConfig *config)
{
	const HaMember *self = ha_config_member(config, peers->self.identity.id);

	if (ha_version_compare(peers->members_version, config->version) == 0)
		return;
	peers->members_version = config->version;
	peers->needs_protocol_4 = ha_config_needs_auto(config);
	if (peers->listens_as_member && self != NULL)
		ha_peer_move_listener(peers, self->peer_host);
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		const HaMember *member = id == peers->self.identity.id || ha_set_has(ha_config_arbiter(config), id) ?
			NULL :
			ha_config_member(config, id);
		bool witness = member != NULL && !(member->flags & HA_MEMBER_DATA);

		if (witness && peers->has_own_key)
			member = NULL;
		else
			set_witness(peers, id, witness ? member->incarnation : (HaUuid){{0}});
		set_target(peers, id, member);
	}
}

/* Our connection by the second key goes on serving, beside a new one by the first. So there are two at the most. */
static void
apply_keys(HaPeers *peers, HaLinkData *link)
{
	HaPeerTarget *target = &peers->target[link->member];
	HaSessionKey key = ha_session_key(&link->session, &peers->self);
	bool own = target->link == link->id;

	if (key == HA_SESSION_KEY_NONE || (link->outgoing && !own && key == HA_SESSION_KEY_FIRST))
		ha_peer_doom(peers, link);
	else if (own && key == HA_SESSION_KEY_SECOND)
	{
		target->link = 0;
		target->retry_us = peers->now_us;
		if (link->state != HA_LINK_READY)
			ha_peer_doom(peers, link);
	}
}

void
ha_peers_set_keys(HaPeers *peers, const HaKey *key, const HaKey *also, HaLink link)
{
	peers->self.key = *key;
	peers->self.also = *also;
	/* The connections that a change ends have not failed, however young they are. */
	for (HaId id = 1; id <= HA_ID_MAX; id++)
		peers->target[id].back_off_us = BACK_OFF_FIRST_US;
	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		HaLinkData *other = peers->link[i];
		bool has_greeted = other->state == HA_LINK_ASKING || other->state == HA_LINK_READY;

		if (other->id != link && (other->outgoing ? other->session.tls != NULL : has_greeted))
			apply_keys(peers, other);
	}
}

int
ha_peers_fd(const HaPeers *peers)
{
	return peers->epoll;
}

uint16_t
ha_peers_port(const HaPeers *peers)
{
	return peers->listener < 0 ? 0 : ha_socket_port(peers->listener);
}

/* ---- Timers ---- */

static HaUs
connect_limit_us(const HaPeers *peers)
{
	HaUs limit_us = (HaUs) peers->election_timeout_ms * HA_US_PER_MS / 3;

	return limit_us > CONNECT_MIN_US ? limit_us : CONNECT_MIN_US;
}

/* When the connection is given up, unless something happens on it. */
static HaUs
link_deadline_us(const HaPeers *peers, const HaLinkData *link)
{
	HaUs deadline_us = link->half_us != 0 ? link->half_us + HALF_FRAME_US : HA_US_NEVER;
	HaUs proof_us = link->state == HA_LINK_CONNECTING ? connect_limit_us(peers) : HA_PEER_PROOF_US;

	if (link->state == HA_LINK_DOOMED)
		return peers->now_us;
	if (link->end_us != 0)
		return link->end_us;
	if (link->state != HA_LINK_READY && link->opened_us + proof_us < deadline_us)
		deadline_us = link->opened_us + proof_us;
	return deadline_us;
}

static void
log_lookup(void *self, const char *text)
{
	const HaPeersHandlers *handlers = self;

	if (handlers->log != NULL)
		handlers->log(handlers->self, HA_SEVERITY_INFO, text);
}

/* A connection that works stays, whatever the name server says. */
static void
resolve_target(HaPeers *peers, HaPeerTarget *target)
{
	const HaLinkData *link = ha_peer_find(peers, target->link);
	HaHost address = ha_resolver_try(target->host, link == NULL || link->state != HA_LINK_READY,
									 (HaTeller){log_lookup, &peers->handlers});

	if (strcmp(address.text, target->address.text) == 0)
		return;
	target->address = address;
	target->retry_us = peers->now_us;
	target->complained = false;
}

static void
connect_target(HaPeers *peers, HaId id)
{
	HaPeerTarget *target = &peers->target[id];
	HaSocketAddress address;
	HaLinkData *link;
	int fd;

	target->retry_us = peers->now_us + (HaUs) peers->heartbeat_interval_ms * HA_US_PER_MS;
	if (!ha_socket_address(target->address.text, target->port, &address))
		return; /* the resolver logs why */
	fd = ha_socket_connect(&address);
	if (fd < 0)
	{
		if (!target->complained)
			ha_peer_say(peers, HA_TOPIC_DOWN + id, HA_SEVERITY_WARNING,
						"could not connect to member %s: %s; trying again", target->name, strerror(errno));
		target->complained = true;
		return;
	}
	link = ha_peer_add(peers, fd, true);
	if (link == NULL)
		return;
	link->member = id;
	target->link = link->id;
	ha_socket_text(&address, link->address);
}

static void
serve_timers(HaPeers *peers)
{
	HaUs now_us = peers->now_us;

	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		HaLinkData *link = peers->link[i];

		if (link->state == HA_LINK_DOOMED || now_us < link_deadline_us(peers, link))
			continue;
		if (link->outgoing)
			ha_peer_say_target(peers, link, "timed out");
		else if (link->end_us == 0)
			ha_peer_say(peers, HA_TOPIC_SLOW, HA_SEVERITY_WARNING,
						"closed the connection from %s: timed out waiting for %s", link->address,
						link->state == HA_LINK_READY ? "the rest of a message" : "authentication");
		ha_peer_doom(peers, link);
	}
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		if (peers->target[id].wanted)
			resolve_target(peers, &peers->target[id]);
		if (peers->target[id].wanted && peers->target[id].link == 0 && now_us >= peers->target[id].retry_us)
			connect_target(peers, id);
	}
	ha_peer_serve_listener(peers);
}

void
ha_peers_serve(HaPeers *peers, HaUs now_us)
{
	struct epoll_event event[EVENTS_MAX];
	int count;

	peers->now_us = now_us;
	ha_peer_sweep(peers);
	count = epoll_wait(peers->epoll, event, EVENTS_MAX, 0);
	for (int i = 0; i < count; i++)
	{
		HaLinkData *link = event[i].data.u64 == 0 ? NULL : ha_peer_find(peers, event[i].data.u64);

		if (event[i].data.u64 == 0)
			ha_peer_accept(peers);
		else if (link != NULL)
			ha_peer_serve(peers, link, event[i].events);
	}
	serve_timers(peers);
	ha_peer_sweep(peers);
}

HaUs
ha_peers_wake_us(const HaPeers *peers)
{
	HaUs wake_us = HA_US_NEVER;

	if (peers->listens && (peers->listener < 0 || peers->listener_paused))
		wake_us = peers->listen_retry_us;
	for (uint32_t i = 0; i < peers->link_count; i++)
	{
		HaUs deadline_us = link_deadline_us(peers, peers->link[i]);

		wake_us = deadline_us < wake_us ? deadline_us : wake_us;
	}
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		const HaPeerTarget *target = &peers->target[id];

		if (target->wanted && target->link == 0 && target->retry_us < wake_us)
			wake_us = target->retry_us;
	}
	return wake_us;
}
