/*
 * filesystems.h: the size and the free space of the file systems of the data directory, the WAL and each tablespace.
 */
#ifndef HA_INSPECT_SERVER_FILESYSTEMS_H
#define HA_INSPECT_SERVER_FILESYSTEMS_H

#include "web/pure/sheet.h"

/* The sampler calls this function for the rows of HA_SAMPLE_DISK. The fullest comes first. */
extern void ha_filesystems_sheet(HaSheet *sheet);

#endif
