/*
 * passwords.h: checks names and passwords against a file of lines "name:hash", as htpasswd -B writes them.
 *
 * The hashes are crypt(3)'s, and slow on purpose. Health checks are answered by the same thread, so a password that was
 * right is remembered, and hashing gets a tenth of the time at the most.
 */
#ifndef HA_IO_PASSWORDS_H
#define HA_IO_PASSWORDS_H

#include "core/types.h"
#include "io/mac.h"

#define HA_PASSWORDS_FILE_SIZE 8192
#define HA_PASSWORDS_KNOWN 16

/* All zero: nobody is let in. */
typedef struct HaPasswords
{
	char text[HA_PASSWORDS_FILE_SIZE];
	uint8_t key[HA_MAC_KEY_BYTES];
	uint8_t known[HA_PASSWORDS_KNOWN][HA_MAC_BYTES]; /* MACs of the last ones that were right */
	unsigned known_count;
	HaUs busy_until_us; /* BOOTTIME */
} HaPasswords;

typedef enum HaPasswordsAnswer
{
	HA_PASSWORDS_RIGHT,
	HA_PASSWORDS_WRONG,
	HA_PASSWORDS_BUSY /* not looked at: ask again */
} HaPasswordsAnswer;

/* Reads the file anew, as a secret (io/secret.h). If that fails, nobody is let in. */
extern void ha_passwords_read(HaPasswords *passwords, const char *path);

extern HaPasswordsAnswer ha_passwords_check(HaPasswords *passwords, const char *name, const char *password);

#endif
