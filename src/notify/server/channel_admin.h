/*
 * channel_admin.h: the server's side of `pg_haops channel` (pure/channel_admin.h), for members and superusers.
 */
#ifndef HA_NOTIFY_SERVER_CHANNEL_ADMIN_H
#define HA_NOTIFY_SERVER_CHANNEL_ADMIN_H

/* `directory` says where the channels' files are. */
extern void ha_channel_admin_define(const char *(*directory)(void) );

#endif
