/*
 * reported_event.h: records an event for a program outside the server, such as the pooler agent or a major upgrade.
 */
#ifndef HA_CLUSTER_SERVER_REPORTED_EVENT_H
#define HA_CLUSTER_SERVER_REPORTED_EVENT_H

/* The text is the event's stored form. This function raises an error unless the event has the property `reported`. */
extern void ha_reported_event_record(const char *text);

#endif
