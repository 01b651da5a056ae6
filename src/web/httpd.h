/*
 * httpd.h: an HTTP server for GET, HEAD, OPTIONS and the page's own POST, by libmicrohttpd, in the caller's thread.
 *
 * All is bounded: connections, the size of a request's head, and idle time; a request with a body is refused. When all
 * places are taken, the connection that has gone longest without a request gives way, so slow clients can't keep a
 * health check out.
 */
#ifndef HA_WEB_HTTPD_H
#define HA_WEB_HTTPD_H

#include <stddef.h>

#include "common/fault.h"
#include "web/pure/health.h"

#define HA_HTTPD_BODY_SIZE (4 * 1024 * 1024)

/* As an answer's code: ask again shortly. The client gets 429 if too many wait, or for too long. */
#define HA_HTTPD_LATER 0

typedef struct HaHttpRequest
{
	const char *from; /* the client's numeric address, or "?" */
	const char *path;
	const char *name;	  /* of basic authentication; NULL = none */
	const char *password; /* likewise */
	const char *accept;	  /* the header; empty = none */
	struct MHD_Connection *connection;

	/* This is a POST with a header that a form cannot send, nor a script of another site. Any other POST is refused. */
	bool acts;
} HaHttpRequest;

typedef struct HaHttpAnswer
{
	unsigned code;	  /* 401 asks for a password */
	const char *type; /* Content-Type */
	char body[HA_HTTPD_BODY_SIZE];
} HaHttpAnswer;

typedef struct HaHttpdOptions
{
	int listener;	  /* stays the caller's */
	const char *cert; /* PEM; NULL = no TLS */
	const char *key;
	void (*answer)(void *self, const HaHttpRequest *request, HaHttpAnswer *answer);
	void *self;
} HaHttpdOptions;

typedef struct HaHttpd HaHttpd;

/* An argument of the URL; NULL = none. */
extern const char *ha_httpd_argument(const HaHttpRequest *request, const char *name);

/* Adds all arguments of the URL to the query. */
extern void ha_httpd_health_query(const HaHttpRequest *request, HaHealthQuery *query);

/* Keeps no pointer to the certificate or the key. NULL with a fault. */
extern HaHttpd *ha_httpd_start(const HaHttpdOptions *options, HaFault *fault);

/* Waits for `wait_ms` at the most, and answers what has come. A server may be NULL. False when one is broken. */
extern bool ha_httpd_serve(HaHttpd *const *httpd, int count, int wait_ms);

extern void ha_httpd_stop(HaHttpd *httpd);

#endif
