/*
 * certificate.h: makes the TLS certificates of a server: those for members, and one for clients if it has none.
 *
 * Members accept only certificates of the cluster's authority. Its key is derived from the cluster's key, so every
 * member with data can issue its own certificate, and a new cluster key is a new authority. A member's certificate is
 * made for one connection and never written to a file: no backup contains it, and there is nothing to renew. No
 * certificate depends on a clock.
 */
#ifndef HA_PGTOOLS_CERTIFICATE_H
#define HA_PGTOOLS_CERTIFICATE_H

#include <openssl/ossl_typ.h>

#include "common/fault.h"
#include "peer/key.h"

#define HA_CERTIFICATE "pg_haops.crt"	  /* for clients that want to check it */
#define HA_CERTIFICATE_KEY "pg_haops.key" /* the key and the certificate: the server finds both new, or neither */
#define HA_CERTIFICATE_PEM_SIZE 1024

/*
 * The one for clients, signed by itself. Writes both files into the directory (0600, durable); those of another member,
 * which came with a copy, give way.
 */
extern bool ha_certificate_make(const char *directory, HaFault *fault);

/* The certificate of this key's authority, as a string. It is no secret. False when OpenSSL fails. */
extern bool ha_certificate_authority(const HaKey *key, char pem[HA_CERTIFICATE_PEM_SIZE]);

/* Issues one for `name`, and lets the server's end of a handshake show it instead of all others. */
extern bool ha_certificate_show(SSL *ssl, const HaKey *key, const char *name);

/* Who has issued the certificate in a file; empty when it is signed by itself, or can't be read. */
extern void ha_certificate_issuer(const char *path, char *issuer, int size);

/* Returns when the chain of certificates in a file expires, in seconds since 1970, or 0 for no chain. */
extern int64_t ha_certificate_end(const char *path);

/* A short hash, never 0, of the key of the authority by which the peer's certificate was verified; 0 = there is none.
 */
extern uint16_t ha_certificate_root(SSL *ssl);

/* Does a file of authorities hold one with that hash? */
extern bool ha_certificate_trusts(const char *path, uint16_t root);

/*
 * Has the revocation list of an authority expired, in a file or a directory of them (each may be empty)? OpenSSL then
 * refuses all its certificates.
 */
extern bool ha_certificate_lists_expired(const char *file, const char *directory);

#endif
