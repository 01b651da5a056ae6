/*
 * pgbackrest_error.h: the cause in an error of pgBackRest, without the secrets that it may quote.
 */
#ifndef HA_BACKUP_PURE_PGBACKREST_ERROR_H
#define HA_BACKUP_PURE_PGBACKREST_ERROR_H

#include "common/pure/types.h"

/* One line. Leaves out quoted lines of its configuration, and HTTP headers and bodies except for S3's error code. */
extern void ha_pgbackrest_error(const char *said, char *cause, size_t size);

#endif
