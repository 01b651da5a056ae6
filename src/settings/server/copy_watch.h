/*
 * copy_watch.h: the leader finds another server, such as a restored copy, at the address of a silent member.
 *
 * A copy there normally stays read-only (addresses.h), but not if somebody has promoted it, or if its backup is from
 * before 1.2. The leader can neither log in to it nor stop it, and raises a critical event.
 */
#ifndef HA_SETTINGS_SERVER_COPY_WATCH_H
#define HA_SETTINGS_SERVER_COPY_WATCH_H

/* Of the monitor worker, every turn. Every five seconds it tries one silent member, which can take a few seconds. */
extern void ha_copy_watch(void);

#endif
