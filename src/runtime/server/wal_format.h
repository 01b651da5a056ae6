/*
 * wal_format.h: our WAL records are of kind XLOG_NOOP, and begin with "pg_haops SUBJECT FORMAT" and a zero byte.
 */
#ifndef HA_RUNTIME_SERVER_WAL_FORMAT_H
#define HA_RUNTIME_SERVER_WAL_FORMAT_H

#include "runtime/server/compat.h"

#include "access/xlogreader.h"

/* Whether the record begins with `head`. One with the same subject in another format is reported, once a process. */
extern bool ha_wal_format_matches(XLogReaderState *record, const char *head, bool *reported);

#endif
