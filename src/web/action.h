/*
 * action.h: carries out what an operator asks of /act.json.
 *
 * The web process has no connection to a database, and must not wait. So it starts `pg_haops act`, and the request is
 * deferred until that has ended. The command's output is the answer.
 */
#ifndef HA_WEB_ACTION_H
#define HA_WEB_ACTION_H

#include "web/httpd.h"

/* The caller has checked that the request's login is an operator. */
extern void ha_action_answer(const HaHttpRequest *request, const char *data, HaHttpAnswer *answer);

#endif
