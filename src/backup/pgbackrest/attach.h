/*
 * attach.h: ties a repository to a stanza.
 */
#ifndef HA_BACKUP_PGBACKREST_ATTACH_H
#define HA_BACKUP_PGBACKREST_ATTACH_H

#include "backup/repository.h"

/* NULL or 0 = not given. */
typedef struct HaStanzaOptions
{
	const char *name;
	const char *config;
	long repo;
	long timeline;
} HaStanzaOptions;

/* Applies them to an open repository. Only a new one can get a stanza. */
extern bool ha_pgbackrest_configure(HaRepository *repository, const HaStanzaOptions *options, HaFault *fault);

/* Makes the control file from which archive-get learns whose WAL is wanted. Needs PostgreSQL's programs. */
extern bool ha_pgbackrest_prepare(const HaRepository *repository, HaFault *fault);

/* Opens the current generation for a command. With a stanza the directory may be new: only the stanza has survived. */
extern bool ha_pgbackrest_open(HaRepository *repository, const char *directory, const HaStanzaOptions *options,
							   const char *programs, HaTeller teller, HaFault *fault);

#endif
