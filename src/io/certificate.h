/*
 * certificate.h: makes a server's own TLS certificate, for data directories whose administrator has given none.
 *
 * It is signed by itself, and nobody has to trust it: members prove to each other that they know the replication role's
 * password, and the proof holds for this certificate's connection only (SCRAM with channel binding, login.h). So there
 * is no authority, and nothing expires. Who has its key can pass a proof on, so it is made anew with the cluster's key.
 */
#ifndef HA_IO_CERTIFICATE_H
#define HA_IO_CERTIFICATE_H

#include "io/fault.h"

#define HA_CERTIFICATE "pg_haops.crt"	  /* for clients that want to check it */
#define HA_CERTIFICATE_KEY "pg_haops.key" /* the key and the certificate: the server finds both new, or neither */

/* Writes both files into the directory (0600, durable); those of another member, which came with a copy, give way. */
extern bool ha_certificate_make(const char *directory, HaFault *fault);

#endif
