/*
 * legacy_files.h: renews the files of a member that the first 1.0 release has set up.
 *
 * That release replicated without TLS, had one role for all keys, and no cluster-wide settings.
 */
#ifndef HA_UPGRADE_LEGACY_FILES_H
#define HA_UPGRADE_LEGACY_FILES_H

#include "member/local.h"

extern bool ha_legacy_files_are_old(const char *config_directory);

/* Certificate, passfile and both marked blocks, of a stopped server. It can be repeated after a failure. */
extern bool ha_legacy_files_renew(const HaLocal *local, HaFault *fault);

#endif
