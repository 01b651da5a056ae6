/*
 * passwords.c: see passwords.h.
 */
#include <crypt.h>
#include <stdio.h>
#include <string.h>

#include <openssl/crypto.h>

#include "common/clock.h"
#include "common/pure/bom.h"
#include "web/passwords.h"
#include "common/secret.h"

#define REST_FACTOR 9

void
ha_passwords_read(HaPasswords *passwords, const char *path, const char *logins)
{
	char text[sizeof(passwords->text)];
	size_t length = 0;

	if (path[0] == '\0' || ha_secret_read_bytes(path, text, HA_PASSWORDS_FILE_SIZE, &length) != NULL)
		length = 0;
	length = strnlen(text, length);
	length += (size_t) snprintf(text + length, sizeof(text) - length, "\n%s", logins);
	if (strcmp(text, passwords->text) == 0)
		return;
	memset(passwords, 0, sizeof(*passwords));
	if (ha_mac_random(passwords->key, sizeof(passwords->key)))
		memcpy(passwords->text, text, length + 1);
}

bool
ha_passwords_hash(const char *password, char hash[HA_PASSWORDS_HASH_SIZE])
{
	static const char letters[] = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
	static struct crypt_data data;
	uint8_t random[16];
	char setting[64] = "$6$rounds=20000$";
	const char *made;

	if (!ha_mac_random(random, sizeof(random)))
		return false;
	for (size_t i = 0, used = strlen(setting); i < sizeof(random); i++)
		setting[used + i] = letters[random[i] % 64];
	made = crypt_r(password, setting, &data);
	snprintf(hash, HA_PASSWORDS_HASH_SIZE, "%s", made != NULL ? made : "");
	ha_mac_wipe(&data, sizeof(data));
	return hash[0] == '$';
}

/*
 * The hash of that name. For another name the first hash, and false: it is refused as slowly. Hashes without a "$" are
 * DES, which takes eight characters of a password.
 */
static bool
find_hash(const char *text, const char *name, char hash[CRYPT_OUTPUT_SIZE])
{
	hash[0] = '\0';
	for (const char *line = text + ha_bom_length(text, strlen(text)); *line != '\0';
		 line += strcspn(line, "\n"), line += *line == '\n')
	{
		size_t length = strcspn(line, ":\n");
		bool found = length == strlen(name) && strncmp(line, name, length) == 0;

		if (line[0] == '#' || strncmp(line + length, ":$", 2) != 0)
			continue;
		if (found || hash[0] == '\0')
			snprintf(hash, CRYPT_OUTPUT_SIZE, "%.*s", (int) strcspn(line + length + 1, " \r\n"), line + length + 1);
		if (found)
			return true;
	}
	return false;
}

bool
ha_passwords_is_from(const HaPasswords *passwords, const char *logins, const char *name)
{
	char used[CRYPT_OUTPUT_SIZE];
	char own[CRYPT_OUTPUT_SIZE];

	return find_hash(passwords->text, name, used) && find_hash(logins, name, own) && strcmp(used, own) == 0;
}

static bool
verify(const char *text, const char *name, const char *password)
{
	static struct crypt_data data;
	char hash[CRYPT_OUTPUT_SIZE];
	bool found = find_hash(text, name, hash);
	const char *made = hash[0] != '\0' ? crypt_r(password, hash, &data) : NULL;
	bool right = found && made != NULL && strlen(made) == strlen(hash) && CRYPTO_memcmp(made, hash, strlen(hash)) == 0;

	ha_mac_wipe(&data, sizeof(data));
	return right;
}

/* Forgets what is known of the address, unless it is this. */
static bool
is_known(HaPasswords *passwords, const char *from, const uint8_t mac[HA_MAC_BYTES])
{
	for (int i = 0; i < HA_PASSWORDS_KNOWN; i++)
	{
		HaPasswordsKnown *known = &passwords->known[i];

		if (strcmp(known->from, from) != 0)
			continue;
		if (ha_mac_equal(mac, known->mac))
			return true;
		memset(known, 0, sizeof(*known));
	}
	return false;
}

HaPasswordsAnswer
ha_passwords_check(HaPasswords *passwords, const char *from, const char *name, const char *password)
{
	uint8_t of_name[HA_MAC_BYTES];
	uint8_t mac[HA_MAC_BYTES];
	HaUs began_us = ha_clock_boot_us();
	HaUs ended_us;

	if (!ha_mac(passwords->key, name, strlen(name), of_name) || !ha_mac(of_name, password, strlen(password), mac))
		return HA_PASSWORDS_WRONG;
	if (is_known(passwords, from, mac))
		return HA_PASSWORDS_RIGHT;
	if (began_us < passwords->busy_until_us)
		return HA_PASSWORDS_BUSY;
	if (verify(passwords->text, name, password))
	{
		HaPasswordsKnown *known = &passwords->known[passwords->known_count++ % HA_PASSWORDS_KNOWN];

		snprintf(known->from, sizeof(known->from), "%s", from);
		memcpy(known->mac, mac, sizeof(mac));
		return HA_PASSWORDS_RIGHT;
	}
	ended_us = ha_clock_boot_us();
	passwords->busy_until_us = ended_us + REST_FACTOR * (ended_us - began_us);
	return HA_PASSWORDS_WRONG;
}
