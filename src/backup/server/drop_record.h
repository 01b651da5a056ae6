/*
 * drop_record.h: names in the WAL each table that a transaction has dropped or truncated.
 *
 * PostgreSQL's own records have only the numbers of files. Ours (HA_WAL_TABLE_DROP_HEAD) are written just before the
 * commit or the PREPARE TRANSACTION, so that they omit what a subtransaction has undone. No server replays them.
 */
#ifndef HA_BACKUP_SERVER_DROP_RECORD_H
#define HA_BACKUP_SERVER_DROP_RECORD_H

/* _PG_init calls this. */
extern void ha_drop_record_install(void);

#endif
