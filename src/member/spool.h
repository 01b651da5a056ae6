/*
 * spool.h: the events of the cluster in a file, so that events that were not sent yet survive a crash of all members.
 *
 * The file is replaced atomically (written beside, fsynced, renamed) and has a checksum. Nothing is decided by it: when
 * it is missing or damaged, only those events are lost.
 *
 * Waits for the disk: never called from the ha worker or the sender.
 */
#ifndef HA_MEMBER_SPOOL_H
#define HA_MEMBER_SPOOL_H

#include "common/fault.h"
#include "peer/pure/event.h"

/* Replaces the file's events. `count` <= HA_EVENTS_KEPT. */
extern bool ha_spool_write(const char *path, const HaEventRecord *record, uint32_t count, HaFault *fault);

/* Reads the events, in ascending order, and returns their number; 0 without a file, -1 when it can't be read. */
extern int ha_spool_read(const char *path, HaEventRecord record[HA_EVENTS_KEPT], HaFault *fault);

#endif
