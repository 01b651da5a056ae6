/*
 * tls.h: TLS 1.3 on a non-blocking socket, between two ends that have the same key.
 *
 * OpenSSL's handshake with an external pre-shared key and X25519 (RFC 8446, 2.2, "psk_dhe_ke"). Both ends prove the
 * key; what was recorded can't be read with it later. There are no certificates, so nothing expires and no clock has to
 * be right. No tickets, no early data.
 *
 * The pre-shared key is HMAC-SHA-256(key, "pg_haops tls key"). Its identity, which is sent in clear text, is the first
 * half of HMAC-SHA-256(key, "pg_haops tls name") in hexadecimal digits.
 */
#ifndef HA_PEER_TLS_H
#define HA_PEER_TLS_H

#include <sys/types.h>

#include "peer/key.h"

typedef struct HaTls HaTls;

/* Gives key number `i` of those that a caller may have; false when there are no more. */
typedef bool (*HaTlsKeys)(const void *self, uint32_t i, HaKey *key);

/* OpenSSL reads its files when it is first used: who must not wait later calls this before. False when it fails. */
extern bool ha_tls_prepare(void);

/* The end that connected, and the one that accepted. NULL without memory. The socket stays the caller's. */
extern HaTls *ha_tls_call(int fd, const HaKey *key);
extern HaTls *ha_tls_answer(int fd, HaTlsKeys keys, const void *self);
extern void ha_tls_free(HaTls *tls);

/*
 * As recv() and send(): above 0 when something was done, 0 when the other end has closed, else -1 with errno. EAGAIN:
 * wait for the socket; EKEYREJECTED: the other end speaks TLS, and has not this key; EPROTO: what came is no TLS, or
 * was changed on the way.
 *
 * The handshake comes first, and waits for input only. A send that said EAGAIN must be repeated with the same bytes.
 */
extern ssize_t ha_tls_handshake(HaTls *tls);
extern ssize_t ha_tls_receive(HaTls *tls, void *bytes, size_t size);
extern ssize_t ha_tls_send(HaTls *tls, const void *bytes, size_t count);

/* Can more be received, although the socket does not say so? */
extern bool ha_tls_pending(const HaTls *tls);

/* Has the other end proved that it has this key? */
extern bool ha_tls_proves(const HaTls *tls, const HaKey *key);

/* Is it made with this key? A caller knows that from the start. */
extern bool ha_tls_uses(const HaTls *tls, const HaKey *key);

/* strerror() for the errors above. */
extern const char *ha_tls_error_text(int error);

#endif
