/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_SETTINGS_SERVER_SHMEM_H
#define HA_SETTINGS_SERVER_SHMEM_H

#include "runtime/server/shmem.h"
#include "settings/server/seen_logins.h"

#define HA_REJECTIONS_MAX 16

typedef struct HaRejection
{
	HaSeenLogin login;
	TimestampTz at;
} HaRejection;

typedef struct HaSettingsShmem
{
	/* Mostly written by the maintenance worker. */
	pg_atomic_uint32 configuration_wishes;	/* how often a try was asked for, */
	pg_atomic_uint32 configuration_answers; /* and up to which one that is done */
	pg_atomic_uint32 logins_tried;			/* once since the start: logins.h */
	pg_atomic_uint32 locks_out;				/* this standby would refuse a client of the leader */
	pg_atomic_uint32 admits_no_client;		/* set by a member's session: pg_hba.conf rejects all of `logins` */

	pg_atomic_uint32 has_last_release; /* The ha worker is connected to a member of release 1.3. */

	HaSeenLogins logins;
	HaRejection rejection[HA_REJECTIONS_MAX]; /* The lock of `logins` protects these too. */
	pg_atomic_uint32 unfit;					  /* HA_UNFIT_... (fitness.h) */
} HaSettingsShmem;

extern HaSettingsShmem *ha_settings_shmem;
extern const HaShmemPart ha_settings_shmem_part;

#endif
