/*
 * ledger_record.h: the cluster's settings (pgtools/pure/ledger.h) reach every member through the WAL.
 *
 * The leader writes the whole file into a record of kind XLOG_NOOP (E36), and a standby that replays it writes the file
 * and reloads. A rewind and a clone leave configuration files alone, so the leader repeats the record after each
 * checkpoint: wherever a replay begins, one follows. A change that a failover loses is lost on all members.
 *
 * The program, logged in by the members' role, says DO LANGUAGE pg_haops_try '...' to have a text checked, and DO
 * LANGUAGE pg_haops_store '...' to make it the next version. There are no such languages, so no extension is needed.
 */
#ifndef HA_SETTINGS_SERVER_LEDGER_RECORD_H
#define HA_SETTINGS_SERVER_LEDGER_RECORD_H

#include "runtime/server/wal_format.h"

extern const HaWalSubject ha_ledger_wal_subject;

/* In _PG_init: the setting that tells the version in force. */
extern void ha_ledger_define(void);

/* These functions carry out the two statements, and raise an error for a text that they refuse. */
extern void ha_ledger_try(const char *text);
extern void ha_ledger_store(const char *text);

/* Of the maintenance worker, every turn. */
extern void ha_ledger_repeat(void);

/* This function returns this server's file, opened (sealed.h), in the current memory context.
 * The text is empty if there is none. */
extern const char *ha_ledger_read(void);

/* An order that carries the file calls this first. */
extern void ha_ledger_hide_statement(void);

#endif
