/*
 * identity.h: how this server proves to the members that call it that it is the one they want.
 *
 * A member asks for "<member>.<role>" in its TLS greeting (SNI; pgtools/login.h), and is shown a certificate of the
 * cluster's authority (pgtools/certificate.h). So is the backup server, which asks for its role. Everybody else sees
 * the certificate that ssl_cert_file names, whoever has issued it.
 *
 * E35: the postmaster makes its TLS contexts after it has loaded the libraries, and sets no server name callback on
 * them. Every story with a standby watches that.
 */
#ifndef HA_CLUSTER_SERVER_IDENTITY_H
#define HA_CLUSTER_SERVER_IDENTITY_H

#include "member/keyring.h"

/* Defines pg_haops.cluster_id, by which a backup server tells its cluster from one that was restored. */
extern void ha_identity_define(void);

/* Once, in the postmaster. */
extern void ha_identity_install(void);

/* Of the ha worker, before its loop: writes what is missing of the WAL receiver's passfile and authority. */
extern void ha_identity_begin(const HaKeyring *keys);

#endif
