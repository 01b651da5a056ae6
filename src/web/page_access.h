/*
 * page_access.h: the port and the logins of the page, as `pg_haops page` stores them: "#page PORT NAME:HASH ...".
 *
 * An operator also has the word "#NAME:operator", which to the reader of passwords is a comment.
 *
 * In a cluster that is a line of the cluster's settings, so every member gets it. It is no setting itself, because a
 * reload would write the hashes into the log. Until the cluster has such a line, the file of a single server counts.
 *
 * The page has a port of its own, so that its login and its TLS change nothing for load balancers and Prometheus.
 */
#ifndef HA_WEB_PAGE_ACCESS_H
#define HA_WEB_PAGE_ACCESS_H

#include <sys/stat.h>

#include "common/fault.h"
#include "common/path.h"
#include "consensus/pure/config.h"

#define HA_PAGE_PORT_DEFAULT 8009
#define HA_PAGE_LOGINS_SIZE 8192

/* All zero means that the page is off. */
typedef struct HaPageAccess
{
	uint16_t port;
	char logins[HA_PAGE_LOGINS_SIZE]; /* Each is a line "NAME:HASH". */
	struct stat file[2];			  /* These say whether a file has changed since it was read. */
} HaPageAccess;

/* This function returns false if the text has no line of the page. The access is then unchanged. */
extern bool ha_page_access_parse(HaPageAccess *access, const char *text);

/*
 * This function reads the files of a data directory, if they have changed. A restored copy of a member has the
 * cluster's settings too, so outside a cluster the server's own file comes first.
 */
extern void ha_page_access_refresh(HaPageAccess *access, const char *data, bool is_member);

/* The line has no port if there is no login. */
extern void ha_page_access_line(const HaPageAccess *access, char line[HA_PAGE_LOGINS_SIZE + 32]);

/* A hash of NULL removes the login. The login is no operator afterwards. */
extern bool ha_page_access_set(HaPageAccess *access, const char *name, const char *hash, HaFault *fault);

[[nodiscard]] extern bool ha_page_access_make_operator(HaPageAccess *access, const char *name, HaFault *fault);
extern bool ha_page_access_is_operator(const HaPageAccess *access, const char *name);

extern bool ha_page_access_is_name(const char *name);

/* Members that share a host take the ports that follow. `config` is NULL without a cluster. */
extern uint16_t ha_page_access_port(const HaPageAccess *access, const HaConfig *config, HaId member);

/* The page listens where PostgreSQL does: on its only address besides loopback, on all, or on loopback. */
extern void ha_page_access_host(const char *listen_addresses, char host[HA_HOST_SIZE]);

extern HaPath ha_page_access_url(const char *host, uint16_t port, bool has_tls);

#endif
