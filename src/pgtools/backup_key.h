/*
 * backup_key.h: passes the backup server its next key when a member is removed.
 *
 * The removed member can derive the present key, so that key alone must not lead to the next one. The backup server
 * therefore has a private key of its own, and reports the public half. The command that rotates the cluster's key makes
 * a parcel: the next key file, encrypted for that private key and bound to the present password. Every member keeps the
 * last parcels, and shows them in the refusal of a login. So a backup server that was down gets them, too.
 */
#ifndef HA_PGTOOLS_BACKUP_KEY_H
#define HA_PGTOOLS_BACKUP_KEY_H

#include "common/cipher.h"
#include "peer/key.h"

#define HA_BACKUP_KEY_ORDER "pg_haops_backup_key" /* Its argument is a parcel. */
#define HA_BACKUP_KEY_ASKER "haops_backup_key"	  /* A login with this application_name gets the parcels. */
#define HA_BACKUP_KEY_MARK "parcel1:"			  /* A parcel is one word that begins so. */
#define HA_BACKUP_KEY_PARCELS 6					  /* A member keeps so many. */
#define HA_BACKUP_KEY_HEX_SIZE (2 * HA_CIPHER_KEY_BYTES + 1)

/* A private or a public key is written as the cluster's key is. */
[[nodiscard]] extern bool ha_backup_key_public(const HaKey *private_key, char hex[HA_BACKUP_KEY_HEX_SIZE]);

/* Returns a parcel, which the caller frees, or NULL if the public key is invalid. */
[[nodiscard]] extern char *ha_backup_key_pack(const HaKey *present, const HaKey *next, const char *public_hex);

/*
 * Follows the parcels in a text from the key file `present` on. Returns the last key file that they lead to, which the
 * caller frees, or NULL if none of them fits.
 */
[[nodiscard]] extern char *ha_backup_key_unpack(const HaKey *private_key, const char *present, const char *text);

#endif
