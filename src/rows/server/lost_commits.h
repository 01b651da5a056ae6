/*
 * lost_commits.h: writes what the script of lost commits has besides their rows: the commits, and the sequences.
 *
 * The new leader has not seen the values that lost commits took from a sequence, and would give them out again. The WAL
 * tells which sequences have advanced, whichever column or program has used them.
 */
#ifndef HA_ROWS_SERVER_LOST_COMMITS_H
#define HA_ROWS_SERVER_LOST_COMMITS_H

#include "rows/server/parts.h"

/* This follows the sections of the tables, which count the steps of each commit. */
extern void ha_lost_commits_write(const HaWork *work, FILE *out);

#endif
