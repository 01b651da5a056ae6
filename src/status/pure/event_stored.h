/*
 * event_stored.h: the released wording of the details of events.
 *
 * The stored form of an event contains the English of its detail, such as a block or a reason for "not ready". Events
 * that an older release has stored are recognized by that text, so a reworded detail keeps it here.
 */
#ifndef HA_STATUS_PURE_EVENT_STORED_H
#define HA_STATUS_PURE_EVENT_STORED_H

/* Returns the text that stands for the English of a detail in the stored form. NULL stays NULL. */
extern const char *ha_event_stored_detail(const char *english);

#endif
