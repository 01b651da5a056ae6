/*
 * pgconn_pool.h: reuses the connections of ha_pgconn_query() during a series of queries.
 *
 * A login with TLS and SCRAM costs far more than a SHOW. Between begin and end, queries with the same conninfo share a
 * session, so none may rely on a new one. Calls may nest. Not for threads or forked children.
 */
#ifndef HA_PGTOOLS_PGCONN_POOL_H
#define HA_PGTOOLS_PGCONN_POOL_H

extern void ha_pgconn_pool_begin(void);
extern void ha_pgconn_pool_end(void);

/* Removes an open connection from the pool; NULL if there is none. */
extern struct pg_conn *ha_pgconn_pool_take(const char *conninfo);

/* Keeps an idle connection for the next query, or closes it. */
extern void ha_pgconn_pool_release(const char *conninfo, struct pg_conn *conn);

#endif
