/*
 * backup_key.c: see backup_key.h.
 *
 * After its mark, a parcel has a public key that was drawn for it, and the sealed key file.
 */
#include "pgtools/backup_key.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "pgtools/login.h"

#define HEX_DIGITS (HA_BACKUP_KEY_HEX_SIZE - 1)

bool
ha_backup_key_public(const HaKey *private_key, char hex[HA_BACKUP_KEY_HEX_SIZE])
{
	HaKey public_key;

	if (!ha_cipher_public_key(private_key->byte, public_key.byte))
		return false;
	ha_key_print(&public_key, hex);
	return true;
}

/* The first line of a key file has the password. */
[[nodiscard]] static bool
parcel_key(const HaKey *private_key, const char *others_hex, const char *key_file, HaKey *key)
{
	HaKey other;
	HaKey shared;
	bool ok = ha_key_parse(others_hex, strnlen(others_hex, HEX_DIGITS), &other) == HA_KEY_OK &&
		ha_cipher_agree(private_key->byte, other.byte, shared.byte) &&
		ha_mac(shared.byte, key_file, strcspn(key_file, "\r\n"), key->byte);

	ha_key_wipe(&shared);
	return ok;
}

char *
ha_backup_key_pack(const HaKey *present, const HaKey *next, const char *public_hex)
{
	struct
	{
		char present[HA_LOGIN_BACKUP_KEY_SIZE];
		char next[HA_LOGIN_BACKUP_KEY_SIZE];
		HaKey drawn;
		HaKey key;
	} secret;
	char drawn_hex[HA_BACKUP_KEY_HEX_SIZE];
	char *sealed = NULL;
	char *parcel = NULL;

	if (ha_login_backup_key(present, secret.present) && ha_login_backup_key(next, secret.next) &&
		ha_mac_random(secret.drawn.byte, sizeof(secret.drawn.byte)) && ha_backup_key_public(&secret.drawn, drawn_hex) &&
		parcel_key(&secret.drawn, public_hex, secret.present, &secret.key))
		sealed = ha_cipher_seal(secret.key.byte, secret.next, strlen(secret.next));
	ha_mac_wipe(&secret, sizeof(secret));
	if (sealed != NULL && asprintf(&parcel, HA_BACKUP_KEY_MARK "%s%s", drawn_hex, sealed) < 0)
		parcel = NULL;
	free(sealed);
	return parcel;
}

/* A rotation that was given up has left a parcel, too. The later one for the same key counts. */
static char *
open_last(const HaKey *private_key, const char *present, const char *text)
{
	char *last = NULL;

	while ((text = strstr(text, HA_BACKUP_KEY_MARK)) != NULL)
	{
		size_t length;
		char *next = NULL;
		HaKey key;

		text += strlen(HA_BACKUP_KEY_MARK);
		length = strcspn(text, " \n");
		if (length > HEX_DIGITS && parcel_key(private_key, text, present, &key))
			next = ha_cipher_open(key.byte, text + HEX_DIGITS, length - HEX_DIGITS);
		if (next == NULL)
			continue;
		free(last);
		last = next;
	}
	return last;
}

char *
ha_backup_key_unpack(const HaKey *private_key, const char *present, const char *text)
{
	char *last = open_last(private_key, present, text);

	for (int step = 1; last != NULL && step < HA_BACKUP_KEY_PARCELS; step++)
	{
		char *next = open_last(private_key, last, text);

		if (next == NULL)
			break;
		free(last);
		last = next;
	}
	return last;
}
