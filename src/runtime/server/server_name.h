/*
 * server_name.h: what people call a server that is in no cluster.
 *
 * That is its cluster_name, if somebody has chosen one. Debian sets VERSION/NAME on every machine, so then it is the
 * host's name, followed by that NAME unless it is "main".
 */
#ifndef HA_RUNTIME_SERVER_SERVER_NAME_H
#define HA_RUNTIME_SERVER_SERVER_NAME_H

/* The text is static, and never empty. */
extern const char *ha_server_name(void);

#endif
