/*
 * key.h: reads and creates the file with the cluster's key.
 *
 * The key is 256 random bits, written as 64 hexadecimal digits in one line. Whoever has it can speak as any member.
 * Witnesses have keys of their own.
 * The file must therefore be a regular file, owned by this user or by root, without permissions for group and others,
 * in a directory that not everybody may write to. The key never appears in a setting, a log line or an error text.
 */
#ifndef HA_PEER_KEY_H
#define HA_PEER_KEY_H

#include "common/fault.h"
#include "common/pure/types.h"

#define HA_KEY_SIZE 32

typedef struct HaKey
{
	uint8_t byte[HA_KEY_SIZE];
} HaKey;

/* What can be wrong. The sentences and hints stand in key.c; errno says more where it is named. */
typedef enum HaKeyError
{
	HA_KEY_OK,
	HA_KEY_MISSING,
	HA_KEY_EXISTS, /* create */
	HA_KEY_LINK,
	HA_KEY_NOT_A_FILE,
	HA_KEY_OWNER,
	HA_KEY_RIGHTS,
	HA_KEY_DIRECTORY, /* everybody may write to the directory it lies in */
	HA_KEY_LENGTH,	  /* not 64 characters and a line end */
	HA_KEY_DIGITS,	  /* something else than hex digits */
	HA_KEY_FAILED,	  /* errno */
	HA_KEY_ERROR_COUNT
} HaKeyError;

/* One sentence, and what to do about it; without a stop at the end. The hint is NULL when there is none. */
extern const char *ha_key_text(HaKeyError error);
extern const char *ha_key_hint(HaKeyError error);

/* As the path of a key, this means standard input, so that a key can be pasted or piped without a file. */
#define HA_KEY_STANDARD_INPUT "-"

/* Reads the key; it is all zero unless HA_KEY_OK is returned. Wipe it with ha_key_wipe() after use. */
extern HaKeyError ha_key_read(const char *path, HaKey *key);

/* Writes the key in hexadecimal digits. */
extern void ha_key_print(const HaKey *key, char line[2 * HA_KEY_SIZE + 1]);

/* The same as ha_key_read() for what stands in the file: HA_KEY_OK, HA_KEY_LENGTH or HA_KEY_DIGITS. Pure. */
extern HaKeyError ha_key_parse(const char *line, size_t length, HaKey *key);

/*
 * A witness's own key, derived from the cluster's by the witness's incarnation. Members with data derive it, too, so it
 * proves this one member to them; it opens neither data nor what others say to each other.
 */
extern bool ha_key_derive(const HaKey *key, const HaUuid *incarnation, HaKey *own);

/* Makes a new key and its file (0600, durable), or leaves nothing behind. Never replaces a file. */
extern HaKeyError ha_key_create(const char *path, HaKey *key);

/* Writes a key that is there already into a file (0600, durable, whole or not at all). */
[[nodiscard]] extern bool ha_key_write(const char *path, const HaKey *key, HaFault *fault);

extern void ha_key_wipe(HaKey *key);

#endif
