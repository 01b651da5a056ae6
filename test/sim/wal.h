/*
 * wal.h: the write-ahead logs of all nodes of a schedule, as one tree of records.
 *
 * A node's WAL is named by its last record; everything before it is found through the parents. Two nodes hold the
 * same WAL up to a position exactly when they hold the same record there: so "is a prefix of", "has this entry" and
 * "where do they part" are answered by walking up, and nothing is ever copied. Each record knows the truth that the
 * members have to work out for themselves: which leader wrote it.
 */
#ifndef HA_SIM_WAL_H
#define HA_SIM_WAL_H

#include "common/pure/types.h"

#define SIM_RECORDS_MAX 4096

typedef struct SimRecord
{
	int parent; /* -1: the first record */
	int depth;
	int origin;	 /* This is the first record of its generation; 0 = no major upgrade came before. */
	HaTerm term; /* of the leader that wrote it; what a promotion by hand wrote has none and is rogue */
	HaTli tli;
	HaLsn tli_start; /* where that timeline began */
	HaLsn start;
	HaLsn end;
	int64_t acked_at; /* when it was acknowledged to a client; 0 = never */
	bool rogue;
	bool unflushed; /* by its writer: it is in no archive */
} SimRecord;

typedef struct SimWal
{
	int count;
	SimRecord record[SIM_RECORDS_MAX];
} SimWal;

/* Forgets everything and makes the first record, number 0: the WAL from before the first election. */
extern void sim_wal_begin(SimWal *wal);

/* True when `bytes` more records can be made. */
extern bool sim_wal_room(const SimWal *wal);

/* Adds a record of `bytes` after `parent`; returns its number. */
extern int sim_wal_append(SimWal *wal, int parent, HaTerm term, HaTli tli, HaLsn bytes, bool rogue);

/* This function adds the first record that pg_upgrade writes, after the last one of the old WAL. */
extern int sim_wal_begin_generation(SimWal *wal, int parent, HaTerm term, HaTli tli);

/* This is true if `tip`'s WAL lacks the record, unless it has gone back from the record's generation (R59). */
extern bool sim_wal_loses(const SimWal *wal, int tip, int record);

/* True when the WAL that ends with `inner` is a prefix of the one that ends with `outer` (or the same). */
extern bool sim_wal_holds(const SimWal *wal, int outer, int inner);

/* The last record that both have. */
extern int sim_wal_fork(const SimWal *wal, int a, int b);

/* The record of `tip`'s WAL that is `steps` before its end; the first one of its generation if there are fewer. */
extern int sim_wal_back(const SimWal *wal, int tip, int steps);

/* The record of `tip`'s WAL that holds the byte before lsn, -1 when lsn lies beyond its end. */
extern int sim_wal_at(const SimWal *wal, int tip, HaLsn lsn);

/* Position by the truth, for comparison with what a member claims. */
extern HaPosition sim_wal_position(const SimWal *wal, int tip);

#endif
