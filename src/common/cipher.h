/*
 * cipher.h: encrypts a text for those who have a key, and lets two parties agree on a key.
 *
 * The cipher is AES-256-GCM. Its nonce is a MAC of the text, so the same text and key give the same result, and a file
 * that is sealed again does not change. The agreement is X25519.
 */
#ifndef HA_COMMON_CIPHER_H
#define HA_COMMON_CIPHER_H

#include "common/mac.h"

#define HA_CIPHER_KEY_BYTES HA_MAC_KEY_BYTES

/* Returns one word of base64, which the caller frees, or NULL if the machine is broken. */
[[nodiscard]] extern char *ha_cipher_seal(const uint8_t key[HA_CIPHER_KEY_BYTES], const char *text, size_t length);

/* Returns the text, which the caller frees, or NULL if it was changed or is for another key. */
[[nodiscard]] extern char *ha_cipher_open(const uint8_t key[HA_CIPHER_KEY_BYTES], const char *sealed, size_t length);

/* Any random bytes are a private key. */
[[nodiscard]] extern bool
ha_cipher_public_key(const uint8_t private_key[HA_CIPHER_KEY_BYTES], uint8_t public_key[HA_CIPHER_KEY_BYTES]);

/* Each party gets the same result from its own private key and the other's public key. */
[[nodiscard]] extern bool
ha_cipher_agree(const uint8_t private_key[HA_CIPHER_KEY_BYTES], const uint8_t others_key[HA_CIPHER_KEY_BYTES],
				uint8_t shared[HA_CIPHER_KEY_BYTES]);

#endif
