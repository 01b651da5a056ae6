/*
 * tls.c: see tls.h.
 */
#include "peer/tls.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "peer/legacy_peer.h"
#include "common/mac.h"

#define NAME_SIZE (HA_MAC_BYTES + 1)
#define READS_MAX 16			 /* in one call; a record takes two */
#define HANDSHAKE_BYTES_MAX 4096 /* ours has less than 500 */

struct HaTls
{
	SSL *ssl;
	int fd;
	int error; /* of the socket, in the call under way */
	int reads; /* the same */
	size_t received_bytes;
	bool closed; /* by the other end */
	HaKey key;
	bool found;		/* the client has named `key` */
	HaTlsKeys keys; /* of the end that accepted */
	const void *self;
	bool asked; /* for one of them */
	bool proven;
};

static SSL_CTX *context;
static BIO_METHOD *method;

/* ---- The socket: OpenSSL's own BIO raises SIGPIPE ---- */

static int
transferred(BIO *bio, ssize_t count, int direction)
{
	HaTls *tls = BIO_get_data(bio);

	BIO_clear_retry_flags(bio);
	if (count < 0 && (errno == EAGAIN || errno == EINTR))
		BIO_set_flags(bio, direction | BIO_FLAGS_SHOULD_RETRY);
	else if (count < 0)
		tls->error = errno;
	else if (count == 0)
		tls->closed = true;
	return (int) count;
}

static bool
begins_without_tls(int fd)
{
	char first[8];

	return recv(fd, first, sizeof(first), MSG_DONTWAIT | MSG_PEEK) == sizeof(first) &&
		ha_legacy_peer_is_frame(first, sizeof(first));
}

/* OpenSSL goes on for as long as it gets records that it can pass over. The other end must not decide how long that is.
 */
static int
socket_read(BIO *bio, char *bytes, int size)
{
	HaTls *tls = BIO_get_data(bio);
	ssize_t count = -1;

	if (!tls->proven && tls->received_bytes > HANDSHAKE_BYTES_MAX)
		errno = EPROTO;
	else if (++tls->reads > READS_MAX)
		errno = EAGAIN;
	else if (tls->received_bytes == 0 && begins_without_tls(tls->fd))
		errno = EPROTONOSUPPORT;
	else
		count = recv(tls->fd, bytes, (size_t) size, MSG_DONTWAIT);
	tls->received_bytes += count > 0 ? (size_t) count : 0;
	return transferred(bio, count, BIO_FLAGS_READ);
}

static int
socket_write(BIO *bio, const char *bytes, int count)
{
	const HaTls *tls = BIO_get_data(bio);

	return transferred(bio, send(tls->fd, bytes, (size_t) count, MSG_DONTWAIT | MSG_NOSIGNAL), BIO_FLAGS_WRITE);
}

static long
socket_control(BIO *bio, int command, long number, void *pointer)
{
	(void) bio;
	(void) number;
	(void) pointer;
	return command == BIO_CTRL_FLUSH;
}

/* ---- Keys ---- */

static bool
name_key(const HaKey *key, char *name)
{
	static const char label[] = "pg_haops tls name";
	uint8_t mac[HA_MAC_BYTES];
	bool ok = ha_mac(key->byte, label, strlen(label), mac);

	for (size_t i = 0; ok && i < NAME_SIZE / 2; i++)
		snprintf(name + 2 * i, 3, "%02x", mac[i]);
	return ok;
}

/* Its length, 0 on failure. */
static unsigned
make_secret(const HaKey *key, unsigned char *secret, unsigned size)
{
	static const char label[] = "pg_haops tls key";

	return size >= HA_MAC_BYTES && ha_mac(key->byte, label, strlen(label), secret) ? HA_MAC_BYTES : 0;
}

static unsigned
offer_key(SSL *ssl, const char *hint, char *name, unsigned name_size, unsigned char *secret, unsigned size)
{
	const HaTls *tls = SSL_get_app_data(ssl);

	(void) hint;
	return name_size >= NAME_SIZE && name_key(&tls->key, name) ? make_secret(&tls->key, secret, size) : 0;
}

/* A caller may offer thousands of keys. Only the first one counts: that bounds the work, and tells which is proved. */
static unsigned
find_key(SSL *ssl, const char *offered, unsigned char *secret, unsigned size)
{
	HaTls *tls = SSL_get_app_data(ssl);
	char name[NAME_SIZE];

	/* A client that has guessed the wrong group sends its hello again. */
	if (tls->found && offered != NULL && name_key(&tls->key, name) && strcmp(name, offered) == 0)
		return make_secret(&tls->key, secret, size);
	if (tls->asked || offered == NULL)
		return 0;
	tls->asked = true;
	for (uint32_t i = 0; tls->keys(tls->self, i, &tls->key); i++)
	{
		tls->found = name_key(&tls->key, name) && strcmp(name, offered) == 0;
		if (tls->found)
			return make_secret(&tls->key, secret, size);
	}
	return 0;
}

/* ---- Connections ---- */

/* OpenSSL may lack X25519 in FIPS mode. */
static bool
set_groups(SSL_CTX *made)
{
	if (SSL_CTX_set1_groups_list(made, "X25519:P-256"))
		return true;
	ERR_clear_error();
	return SSL_CTX_set1_groups_list(made, "P-256");
}

bool
ha_tls_prepare(void)
{
	SSL_CTX *made;

	if (context != NULL)
		return true;
	if (method == NULL)
		method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "pg_haops");
	made = SSL_CTX_new(TLS_method());
	if (made == NULL || method == NULL || !BIO_meth_set_read(method, socket_read) ||
		!BIO_meth_set_write(method, socket_write) || !BIO_meth_set_ctrl(method, socket_control) ||
		!SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) || !SSL_CTX_set_max_proto_version(made, TLS1_3_VERSION) ||
		!SSL_CTX_set_ciphersuites(made, "TLS_AES_128_GCM_SHA256") || !set_groups(made) ||
		!SSL_CTX_set_num_tickets(made, 0))
	{
		SSL_CTX_free(made);
		return false;
	}
	SSL_CTX_set_options(made, SSL_OP_NO_TICKET);
	SSL_CTX_clear_options(made, SSL_OP_ALLOW_NO_DHE_KEX | SSL_OP_ENABLE_MIDDLEBOX_COMPAT);
	SSL_CTX_set_session_cache_mode(made, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_mode(made, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
	SSL_CTX_clear_mode(made, SSL_MODE_AUTO_RETRY); /* endless records without data would keep a call from returning */
	SSL_CTX_set_psk_client_callback(made, offer_key);
	SSL_CTX_set_psk_server_callback(made, find_key);
	context = made;
	return true;
}

static HaTls *
make(int fd)
{
	HaTls *tls = ha_tls_prepare() ? calloc(1, sizeof(*tls)) : NULL;
	BIO *bio;

	if (tls == NULL)
		return NULL;
	tls->fd = fd;
	tls->ssl = SSL_new(context);
	bio = tls->ssl != NULL && SSL_set_app_data(tls->ssl, tls) ? BIO_new(method) : NULL;
	if (bio == NULL)
	{
		ha_tls_free(tls);
		return NULL;
	}
	BIO_set_data(bio, tls);
	BIO_set_init(bio, 1);
	SSL_set_bio(tls->ssl, bio, bio);
	return tls;
}

HaTls *
ha_tls_call(int fd, const HaKey *key)
{
	HaTls *tls = make(fd);

	if (tls == NULL)
		return NULL;
	tls->key = *key;
	SSL_set_verify(tls->ssl, SSL_VERIFY_PEER, NULL); /* and no authority is trusted: no certificate will do */
	SSL_set_connect_state(tls->ssl);
	return tls;
}

HaTls *
ha_tls_answer(int fd, HaTlsKeys keys, const void *self)
{
	HaTls *tls = make(fd);

	if (tls == NULL)
		return NULL;
	tls->keys = keys;
	tls->self = self;
	SSL_set_accept_state(tls->ssl);
	return tls;
}

void
ha_tls_free(HaTls *tls)
{
	if (tls == NULL)
		return;
	SSL_free(tls->ssl);
	ha_mac_wipe(tls, sizeof(*tls));
	free(tls);
}

/* OpenSSL's queue of errors is shared with libpq and the server: it is empty before each call, and after it. */
static SSL *
begin_call(HaTls *tls)
{
	ERR_clear_error();
	tls->error = tls->reads = 0;
	return tls->ssl;
}

static ssize_t
end_call(const HaTls *tls, int result)
{
	int kind = SSL_get_error(tls->ssl, result);
	int reason = ERR_GET_REASON(ERR_peek_error());
	bool refused = tls->asked || (reason > SSL_AD_REASON_OFFSET && reason != SSL_R_TLSV1_ALERT_INTERNAL_ERROR);

	ERR_clear_error();
	if (result > 0)
		return result;
	if (tls->closed || kind == SSL_ERROR_ZERO_RETURN)
		return 0;
	if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE)
		errno = EAGAIN;
	else if (tls->error != 0)
		errno = tls->error;
	else
		errno = refused && !tls->proven ? EKEYREJECTED : EPROTO;
	return -1;
}

ssize_t
ha_tls_handshake(HaTls *tls)
{
	ssize_t result = end_call(tls, SSL_do_handshake(begin_call(tls)));

	if (result <= 0)
		return result;
	tls->proven = SSL_session_reused(tls->ssl); /* OpenSSL's words for: by the pre-shared key */
	errno = EKEYREJECTED;
	return tls->proven ? 1 : -1;
}

ssize_t
ha_tls_receive(HaTls *tls, void *bytes, size_t size)
{
	assert(tls->proven);
	return end_call(tls, SSL_read(begin_call(tls), bytes, (int) size));
}

ssize_t
ha_tls_send(HaTls *tls, const void *bytes, size_t count)
{
	assert(tls->proven);
	return end_call(tls, SSL_write(begin_call(tls), bytes, (int) count));
}

bool
ha_tls_pending(const HaTls *tls)
{
	return SSL_pending(tls->ssl) > 0;
}

bool
ha_tls_proves(const HaTls *tls, const HaKey *key)
{
	return tls->proven && ha_tls_uses(tls, key);
}

bool
ha_tls_uses(const HaTls *tls, const HaKey *key)
{
	return ha_mac_equal(tls->key.byte, key->byte);
}

const char *
ha_tls_error_text(int error)
{
	return error == EPROTO ? "the peer does not use the pg_haops peer protocol" : strerror(error);
}
