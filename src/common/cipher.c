/*
 * cipher.c: see cipher.h.
 */
#include "common/cipher.h"

#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#define NONCE_BYTES 12
#define TAG_BYTES 16
#define HEAD_BYTES (NONCE_BYTES + TAG_BYTES) /* These two come first, and then the encrypted text. */
#define TEXT_BYTES_MAX (1 << 20)

/* The given key also serves other purposes, so each use here gets a key of its own. */
[[nodiscard]] static bool
derive(const uint8_t key[HA_CIPHER_KEY_BYTES], const char *purpose, uint8_t derived[HA_MAC_BYTES])
{
	return ha_mac(key, purpose, strlen(purpose), derived);
}

/* The tag in `head` is written when this encrypts, and is checked when it decrypts. */
[[nodiscard]] static bool
transform(const uint8_t key[HA_CIPHER_KEY_BYTES], bool encrypts, uint8_t head[HEAD_BYTES], const uint8_t *from,
		  int length, uint8_t *to)
{
	EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
	uint8_t own_key[HA_MAC_BYTES];
	int written;
	bool ok = context != NULL && derive(key, "pg_haops cipher", own_key) &&
		EVP_CipherInit_ex(context, EVP_aes_256_gcm(), NULL, own_key, head, encrypts) == 1 &&
		EVP_CipherUpdate(context, to, &written, from, length) == 1 &&
		(encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, TAG_BYTES, head + NONCE_BYTES) == 1) &&
		EVP_CipherFinal_ex(context, to + written, &written) == 1 &&
		(!encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, TAG_BYTES, head + NONCE_BYTES) == 1);

	ha_mac_wipe(own_key, sizeof(own_key));
	EVP_CIPHER_CTX_free(context);
	return ok;
}

char *
ha_cipher_seal(const uint8_t key[HA_CIPHER_KEY_BYTES], const char *text, size_t length)
{
	size_t size = HEAD_BYTES + length;
	uint8_t *bytes = malloc(size + HA_MAC_BYTES);
	char *sealed = malloc((size + 2) / 3 * 4 + 1);
	uint8_t nonce_key[HA_MAC_BYTES];
	bool ok = bytes != NULL && sealed != NULL && length <= TEXT_BYTES_MAX && derive(key, "pg_haops nonce", nonce_key) &&
		ha_mac(nonce_key, text, length, bytes) &&
		transform(key, true, bytes, (const uint8_t *) text, (int) length, bytes + HEAD_BYTES) &&
		EVP_EncodeBlock((uint8_t *) sealed, bytes, (int) size) > 0;

	ha_mac_wipe(nonce_key, sizeof(nonce_key));
	free(bytes);
	if (ok)
		return sealed;
	free(sealed);
	return NULL;
}

char *
ha_cipher_open(const uint8_t key[HA_CIPHER_KEY_BYTES], const char *sealed, size_t length)
{
	uint8_t *bytes = malloc(length + 1);
	char *text = calloc(length + 1, 1);
	int size = 0;

	if (bytes != NULL && length <= 2 * TEXT_BYTES_MAX)
		size = EVP_DecodeBlock(bytes, (const uint8_t *) sealed, (int) length);

	/* That function counts the padding as bytes. */
	if (size >= HEAD_BYTES)
		size -= (sealed[length - 1] == '=') + (sealed[length - 2] == '=');
	if (text != NULL &&
		(size < HEAD_BYTES || !transform(key, false, bytes, bytes + HEAD_BYTES, size - HEAD_BYTES, (uint8_t *) text)))
	{
		free(text);
		text = NULL;
	}
	free(bytes);
	return text;
}

bool
ha_cipher_public_key(const uint8_t private_key[HA_CIPHER_KEY_BYTES], uint8_t public_key[HA_CIPHER_KEY_BYTES])
{
	EVP_PKEY *pair = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, private_key, HA_CIPHER_KEY_BYTES);
	bool ok = pair != NULL && EVP_PKEY_get_raw_public_key(pair, public_key, &(size_t){HA_CIPHER_KEY_BYTES}) == 1;

	EVP_PKEY_free(pair);
	return ok;
}

bool
ha_cipher_agree(const uint8_t private_key[HA_CIPHER_KEY_BYTES], const uint8_t others_key[HA_CIPHER_KEY_BYTES],
				uint8_t shared[HA_CIPHER_KEY_BYTES])
{
	EVP_PKEY *own = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, private_key, HA_CIPHER_KEY_BYTES);
	EVP_PKEY *other = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, others_key, HA_CIPHER_KEY_BYTES);
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(own, NULL);
	bool ok = other != NULL && context != NULL && EVP_PKEY_derive_init(context) == 1 &&
		EVP_PKEY_derive_set_peer(context, other) == 1 &&
		EVP_PKEY_derive(context, shared, &(size_t){HA_CIPHER_KEY_BYTES}) == 1;

	EVP_PKEY_CTX_free(context);
	EVP_PKEY_free(other);
	EVP_PKEY_free(own);
	return ok;
}
