/*
 * channel_admin.h: the server's side of `pg_haops channel` (pure/channel_admin.h), for members and superusers.
 */
#ifndef HA_NOTIFY_SERVER_CHANNEL_ADMIN_H
#define HA_NOTIFY_SERVER_CHANNEL_ADMIN_H

/* This function carries out the session's request and returns the reply. The caller checks the role. */
extern const char *ha_channel_admin_reply(void);

/* This function returns " NAME=STATE" for each channel, which doctor compares between members. */
extern const char *ha_channel_admin_states(void);

#endif
