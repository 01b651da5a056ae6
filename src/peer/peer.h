/*
 * peer.h: all connections of a member to other members and to operators, behind one epoll descriptor.
 *
 * Every member listens, and keeps one connection open to each other member. It sends on its own connection or, without
 * one, on a connection that the other member opened. So messages pass as long as a connection can be made in one
 * direction.
 *
 * These functions never block, never wait for DNS (R24), and never allocate an amount that a peer chose. Frames that
 * cannot be sent now wait in a bounded queue; when it is full, the oldest unsent frames are dropped, because the core
 * tolerates lost messages. A connection is closed when it has not proved the key within HA_PEER_PROOF_US, or sends an
 * invalid frame or half a frame for longer than that. Each such case is one line in the log, escaped and rate-limited.
 * Names: see resolver.h. A listener that cannot be opened is tried again every second, because the network may come up
 * later (S41).
 *
 * One thread. ha_peers_serve() calls the handlers; sending may call `log`. Handlers may send and look, but not serve
 * or close; `log` may not send while a frame is being written.
 */
#ifndef HA_PEER_PEER_H
#define HA_PEER_PEER_H

#include "consensus/pure/config.h"
#include "peer/session.h"

#define HA_PEER_STRANGERS_MAX 32 /* connections that have not proved the key */
#define HA_PEER_OPERATORS_MAX 16
/* The program asks at once. A later frame was held back by somebody in between, and a silent link may give way. */
#define HA_PEER_OPERATOR_IDLE_US (10 * 1000 * HA_US_PER_MS)
#define HA_PEER_PROOF_US (5 * 1000 * HA_US_PER_MS)

typedef struct HaPeers HaPeers;

/* One connection, for as long as it lives; never used again. 0 = none. */
typedef uint64_t HaLink;

typedef struct HaPeersHandlers
{
	void *self;

	/*
	 * A frame that is authentic. from.id = 0: an operator. `body` is valid during the call. False: it
	 * made no sense, which is logged; the connection stays, for a newer release may say more than we know.
	 */
	bool (*frame)(void *self, HaLink link, const HaFrameHead *head, HaReader *body);

	/* A connection with this member is up, in either direction. */
	void (*up)(void *self, HaId id);

	/* One sentence, in printable ASCII, already rate-limited. */
	void (*log)(void *self, HaSeverity severity, const char *text);

	/* Called instead of log() when a member holds another key. May be NULL. */
	void (*wrong_key)(void *self, const char *member, const char *address);
} HaPeersHandlers;

typedef struct HaPeersOptions
{
	HaSelf self;
	bool has_own_key;				/* a witness's: other witnesses don't know it, and are not called */
	char listen_host[HA_HOST_SIZE]; /* empty: no listener */
	uint16_t listen_port;			/* 0: any free one (tests) */
	bool listens_as_member;			/* the host is the member's own in the configuration, and changes with that */
	uint32_t election_timeout_ms;
	uint32_t heartbeat_interval_ms;
} HaPeersOptions;

/* NULL when there is no memory or no descriptor, or the address is not valid; `error` says which. */
extern HaPeers *
ha_peers_open(const HaPeersOptions *options, const HaPeersHandlers *handlers, char *error, size_t error_size);

/* Closes everything; what is not sent is lost (see ha_peers_flush). */
extern void ha_peers_close(HaPeers *peers);

/* Connects to the members of the configuration, except this one, and to nobody else. Cheap when nothing changed. */
extern void ha_peers_set_members(HaPeers *peers, const HaConfig *config);

/*
 * The keys that count from now on; `also` may be all zero. Every connection but `link` that was made with another one
 * is ended. To make one takes three round trips, of which a lease has few: so as soon as `key` is a new one, members
 * are called by it, and the connections by `also` serve meanwhile.
 */
extern void ha_peers_set_keys(HaPeers *peers, const HaKey *key, const HaKey *also, HaLink link);

extern void ha_peers_set_times(HaPeers *peers, uint32_t election_timeout_ms, uint32_t heartbeat_interval_ms);

/* Readable when there is something to serve. */
extern int ha_peers_fd(const HaPeers *peers);

/* Does what is ready and what is due, without waiting. now_us: BOOTTIME. */
extern void ha_peers_serve(HaPeers *peers, HaUs now_us);

/* BOOTTIME at which ha_peers_serve() wants to be called even when nothing is readable. */
extern HaUs ha_peers_wake_us(const HaPeers *peers);

/*
 * Sends a frame to a member: begin, put the body into the writer that comes back, end. NULL when there is no
 * connection (nothing more to do then). The frame leaves at once as far as the socket takes it.
 */
extern HaWriter *ha_peers_begin(HaPeers *peers, HaId to, HaFrameType type);

/* The same, to answer on the connection on which something was asked. */
extern HaWriter *ha_peers_begin_link(HaPeers *peers, HaLink link, HaFrameType type);

/* True when the frame is under way or queued; false: it did not fit, or the connection is gone. */
extern bool ha_peers_end(HaPeers *peers);

/* Waits until everything queued has left, no longer than limit_us: for the resignation, at the end of a run. */
extern void ha_peers_flush(HaPeers *peers, HaUs limit_us);

/* Members with a proven connection that this member opened; that they opened. */
extern HaSet ha_peers_reaches(const HaPeers *peers);
extern HaSet ha_peers_reached_by(const HaPeers *peers);

/* Members without a connection whose machine answers, but has nothing listening on their port. */
extern HaSet ha_peers_stopped(const HaPeers *peers);

/* This is true if members are running, but none of them connects to this one, as after its removal. */
extern bool ha_peers_avoid_us(const HaPeers *peers);

/* Members that were running when they were last called, but whose release is incompatible with this one. */
extern HaSet ha_peers_incompatible(const HaPeers *peers);

/* Members of the configuration with which every working connection is by the second key: to forget it would cut them
 * off. */
extern HaSet ha_peers_only_by_second_key(const HaPeers *peers);

/* This is true if a member that is connected, or the program at the other end of `link`, has the last release. */
extern bool ha_peers_have_last_release(const HaPeers *peers, HaLink link);

/* True when the other end of the connection is on this machine: both ends have the same address. */
extern bool ha_peers_is_local(const HaPeers *peers, HaLink link);

/* True when the other end has proved no more than a witness's key. */
extern bool ha_peers_is_witness(const HaPeers *peers, HaLink link);

/* Where the other end of the connection is; empty when it is gone. */
extern const char *ha_peers_address(const HaPeers *peers, HaLink link);

/* The port that is listened on, 0 = not yet. */
extern uint16_t ha_peers_port(const HaPeers *peers);

#endif
