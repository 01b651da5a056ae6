/*
 * legacy_peer.c: see legacy_peer.h.
 */
#include "peer/legacy_peer.h"

#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "common/mac.h"
#include "peer/pure/frame.h"

#define STEP_MS 250
#define NONCE_BYTES 32

bool
ha_legacy_peer_is_supported(const HaStatus *status)
{
	return strcmp(status->software, HA_LAST_VERSION) == 0;
}

bool
ha_legacy_peer_is_frame(const void *bytes, size_t count)
{
	HaReader reader = ha_reader(bytes, count);

	return ha_get_u32(&reader) < HA_FRAME_HELLO_MAX && ha_get_u32(&reader) == HA_FRAME_MAGIC;
}

/* Only a signed HELLO is answered. This one offers a version that is refused, so a replay opens no session. */
static size_t
make_hello(const HaKey *key, uint8_t bytes[HA_FRAME_HELLO_MAX])
{
	static const uint8_t nonce_and_mac[NONCE_BYTES + HA_MAC_BYTES];
	HaWriter writer = ha_writer(bytes, HA_FRAME_HELLO_MAX);
	size_t length;

	ha_frame_begin(&writer, &(HaFrameHead){.type = HA_FRAME_HELLO});
	ha_put_u64(&writer, 0); /* session */
	ha_put_u64(&writer, 0); /* sequence number */
	ha_put_hello(&writer, &(HaHello){UINT16_MAX, UINT16_MAX});
	ha_put_bytes(&writer, nonce_and_mac, sizeof(nonce_and_mac));
	length = ha_frame_end(&writer);
	return length > 0 && ha_mac(key->byte, bytes, length - HA_MAC_BYTES, bytes + length - HA_MAC_BYTES) ? length : 0;
}

bool
ha_legacy_peer_answers(const HaSocketAddress *address, const HaKey *key)
{
	uint8_t bytes[HA_FRAME_HELLO_MAX];
	size_t length = make_hello(key, bytes);
	int fd = ha_socket_connect(address);
	ssize_t count = 0;

	if (fd < 0)
		return false;
	if (poll(&(struct pollfd){fd, POLLOUT, 0}, 1, STEP_MS) > 0 && send(fd, bytes, length, MSG_NOSIGNAL) > 0 &&
		poll(&(struct pollfd){fd, POLLIN, 0}, 1, STEP_MS) > 0)
		count = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
	ha_socket_close(fd);
	return count > 0 && ha_legacy_peer_is_frame(bytes, (size_t) count);
}
