/*
 * guc_sender.h: the settings of the sender: where people are told of events.
 *
 * Only who may edit the configuration files can set the directory, not ALTER SYSTEM.
 */
#ifndef HA_NOTIFY_SERVER_GUC_SENDER_H
#define HA_NOTIFY_SERVER_GUC_SENDER_H

extern int ha_guc_language;			   /* pg_haops.language, a HaLanguage */
extern char *ha_guc_channel_directory; /* pg_haops.channel_directory; empty: channels in the state directory */

extern int ha_guc_monitor_stream_timeout_s;

/* Defines them all; called once, in _PG_init, while the library is being preloaded. */
extern void ha_guc_sender_define(void);

/* pg_haops.channel_directory, or its default. */
extern const char *ha_guc_channel_path(void);

#endif
