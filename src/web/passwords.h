/*
 * passwords.h: checks names and passwords against a file of lines "name:hash", as htpasswd -B writes them.
 *
 * The hashes are crypt(3)'s, and slow on purpose. Health checks are answered by the same thread, so a password that was
 * right is remembered, and hashing gets a tenth of the time at the most. It is remembered for one address, until
 * another one comes from there: else it could be guessed without any hashing.
 */
#ifndef HA_WEB_PASSWORDS_H
#define HA_WEB_PASSWORDS_H

#include "common/pure/types.h"
#include "common/mac.h"
#include "web/page_access.h"

#define HA_PASSWORDS_FILE_SIZE 8192
#define HA_PASSWORDS_HASH_SIZE 128
#define HA_PASSWORDS_KNOWN 16
#define HA_PASSWORDS_FROM_SIZE 64

typedef struct HaPasswordsKnown
{
	char from[HA_PASSWORDS_FROM_SIZE]; /* empty = free */
	uint8_t mac[HA_MAC_BYTES];		   /* of name and password */
} HaPasswordsKnown;

/* All zero: nobody is let in. */
typedef struct HaPasswords
{
	char text[HA_PASSWORDS_FILE_SIZE + HA_PAGE_LOGINS_SIZE];
	uint8_t key[HA_MAC_KEY_BYTES];
	HaPasswordsKnown known[HA_PASSWORDS_KNOWN];
	unsigned known_count;
	HaUs busy_until_us; /* BOOTTIME */
} HaPasswords;

typedef enum HaPasswordsAnswer
{
	HA_PASSWORDS_RIGHT,
	HA_PASSWORDS_WRONG,
	HA_PASSWORDS_BUSY /* not looked at: ask again */
} HaPasswordsAnswer;

/* Reads the file anew, as a secret (common/secret.h). If that fails, only those of `logins` are let in. */
extern void ha_passwords_read(HaPasswords *passwords, const char *path, const char *logins);

/* This function makes a hash that every crypt(3) can check. It returns false without random bytes. */
extern bool ha_passwords_hash(const char *password, char hash[HA_PASSWORDS_HASH_SIZE]);

/* This function says whether the name's password is that of `logins`. The file comes first, and may have it too. */
extern bool ha_passwords_is_from(const HaPasswords *passwords, const char *logins, const char *name);

/* `from`: the client's address, not empty. */
extern HaPasswordsAnswer
ha_passwords_check(HaPasswords *passwords, const char *from, const char *name, const char *password);

#endif
