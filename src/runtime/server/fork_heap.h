/*
 * fork_heap.h: tidies the postmaster's heap after a reload, before the next fork.
 *
 * A reload frees many small chunks, and a member reloads at each start. Otherwise each new backend would merge them in
 * its own copy of the heap, at a page fault for each page.
 */
#ifndef HA_RUNTIME_SERVER_FORK_HEAP_H
#define HA_RUNTIME_SERVER_FORK_HEAP_H

/* Called once, in _PG_init. */
extern void ha_fork_heap_install(void);

#endif
