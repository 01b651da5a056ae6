/*
 * protection.h: names the things that protect a cluster, and that a recovery from a backup does not bring back.
 *
 * A list of them has a comma or a line end after each item. Those with a final space are followed by a name or number.
 */
#ifndef HA_STATUS_PURE_PROTECTION_H
#define HA_STATUS_PURE_PROTECTION_H

#define HA_PROTECTION_BACKUP_SERVER "backup server"
#define HA_PROTECTION_ETCD "etcd"
#define HA_PROTECTION_AT_LEAST "--at-least "
#define HA_PROTECTION_CHANNEL "channel "
#define HA_PROTECTION_ANY_CHANNEL "any channel" /* Release 1.2 has not saved their names. */
#define HA_PROTECTION_FILE "file "
#define HA_PROTECTION_SETTING "setting " /* Its value may be a secret (pgtools/pure/secret.h). */
#define HA_PROTECTION_RULES_PASSWORD "password in pg_hba.conf"
#define HA_PROTECTION_SUBSCRIPTIONS "subscriptions"
#define HA_PROTECTION_ARCHIVING "archiving"
#define HA_PROTECTION_MORE "+" /* An event ends with the number of the items that it has no room for. */

#endif
