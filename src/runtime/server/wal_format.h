/*
 * wal_format.h: writes and replays our WAL records. They are of kind XLOG_NOOP, which a server without the library
 * passes over, and begin with a head: "pg_haops SUBJECT FORMAT" and a zero byte.
 */
#ifndef HA_RUNTIME_SERVER_WAL_FORMAT_H
#define HA_RUNTIME_SERVER_WAL_FORMAT_H

#include "runtime/server/compat.h"

#include "access/xloginsert.h"

typedef struct HaWalSubject
{
	const char *head;
	bool needs_cluster; /* A server that is no member passes over these records. */

	/* This function gets what follows the head, unaligned. It must not raise an error, which would stop recovery. */
	void (*replay)(const char *data, size_t bytes);
} HaWalSubject;

/*
 * _PG_init calls this with a list that ends in NULL. A record of a known subject in another format is skipped, with one
 * warning in each process.
 */
extern void ha_wal_format_install(const HaWalSubject *const *subjects, bool member);

/* The caller uses XLogRegisterData() between these two. The record causes no checkpoint or new segment. */
extern void ha_wal_format_begin(const char *head);
extern XLogRecPtr ha_wal_format_insert(void);

#endif
