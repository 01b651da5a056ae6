/*
 * alertmanager.h: webhooks that accept Alertmanager's format, version 4, such as PrometheusAlert. The HTTP status says
 * whether the message was accepted: 2xx.
 */
#ifndef HA_NOTIFY_ALERTMANAGER_H
#define HA_NOTIFY_ALERTMANAGER_H

#include "notify/channel.h"

/*
 * Does the receiver make a message of each alert, and answer only for the last? PrometheusAlert does, unless its
 * address says split=false (controllers/prometheusalert.go). It then gets one notification a request.
 */
extern bool ha_alertmanager_splits(const HaChannel *channel);

#endif
