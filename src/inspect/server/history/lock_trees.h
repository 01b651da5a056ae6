/*
 * lock_trees.h: who blocks whom now, for the page. It needs no extension.
 *
 * Each row has all that the page shows of its session, so a tree and its commands are of one moment. A blocker's row
 * counts its waiters that are left out, and a last row without a session counts the trees that are.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_LOCK_TREES_H
#define HA_INSPECT_SERVER_HISTORY_LOCK_TREES_H

#include "web/pure/sheet.h"

/* The sampler calls this function for the rows of HA_SAMPLE_LOCK_TREE. The tree with most waiters comes first. */
extern void ha_lock_trees_sheet(HaSheet *sheet);

#endif
