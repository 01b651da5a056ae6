/*
 * alert.h: the life of an alert, from the moment when its condition begins to hold until it is resolved.
 *
 *	OK  ->  PENDING (for `pending_us`)  ->  FIRING  <->  RESOLVING (for `keep_us`)  ->  OK
 *
 * An evaluation that failed (UNKNOWN) changes no state, and its time does not count. The caller persists an alert
 * before it writes the notification. The end of an alert is sent when its beginning was, suppressed or not. An alert
 * that is suppressed when it begins to fire is sent when it is no longer suppressed, if it still fires.
 *
 * Pure. Times are microseconds of a clock that runs steadily while the caller lives, and roughly agrees with wall time
 * from one process or member to the next. A time in the future counts as now.
 */
#ifndef HA_NOTIFY_PURE_ALERT_H
#define HA_NOTIFY_PURE_ALERT_H

#include <stdbool.h>
#include <stdint.h>

typedef enum HaAlertState
{
	HA_ALERT_OK, /* not stored */
	HA_ALERT_PENDING,
	HA_ALERT_FIRING,
	HA_ALERT_RESOLVING
} HaAlertState;

/* From the rule. All in microseconds, >= 0. */
typedef struct HaAlertTimes
{
	int64_t pending_us; /* how long the condition must hold; 0 = fires at once */
	int64_t keep_us;	/* how long the condition must be gone; 0 = ends at once */
	int64_t repeat_us;	/* between two notifications while it fires; 0 = only one */
} HaAlertTimes;

typedef struct HaAlert
{
	HaAlertState state;
	int64_t since_us;		  /* when the state began; moved forward by unknown time */
	int64_t starts_us;		  /* when the condition began to hold */
	int64_t notified_us;	  /* last notification that it fires; 0 = none */
	int64_t unknown_since_us; /* 0 = the state is known */
	uint32_t transition;	  /* number of the last notification, 0 = none; grows by one */
} HaAlert;

typedef enum HaSeen
{
	HA_SEEN_FALSE,
	HA_SEEN_TRUE,
	HA_SEEN_UNKNOWN
} HaSeen;

typedef enum HaNotify
{
	HA_NOTIFY_NONE,
	HA_NOTIFY_FIRING,
	HA_NOTIFY_REPEAT,
	HA_NOTIFY_RESOLVED
} HaNotify;

/*
 * One evaluation. Returns the notification that is to be sent; `*changed` is set when the alert must be persisted. An
 * alert that is OK afterwards has ended; its other fields still describe it.
 */
extern HaNotify
ha_alert_step(HaAlert *alert, const HaAlertTimes *rule, HaSeen seen, bool suppressed, int64_t now_us, bool *changed);

/* One more notification of an alert that was told and still fires: REPEAT; else NONE. */
extern HaNotify ha_alert_remind(HaAlert *alert, int64_t now_us);

/* For one that has fired while it was suppressed, and is unknown since. */
extern HaNotify ha_alert_announce(HaAlert *alert, int64_t now_us);

/* The clock was wrong since `from_us`, and is moved by `by_us`: so are the times that were read from it. */
extern void ha_alert_move(HaAlert *alert, int64_t from_us, int64_t by_us);

/* Ends the alert, because its rule was changed or dropped. Returns RESOLVED when its beginning was sent, else NONE. */
extern HaNotify ha_alert_close(HaAlert *alert, int64_t now_us);

/* Microseconds until an evaluation can change the state by time alone; INT64_MAX = never. */
extern int64_t ha_alert_wait_us(const HaAlert *alert, const HaAlertTimes *rule, int64_t now_us);

/* ok, pending, firing, resolving; unknown */
extern const char *ha_alert_state_name(HaAlertState state, bool unknown);

/* A label of an alert. */
typedef struct HaLabelText
{
	const char *name;
	const char *value;
} HaLabelText;

/* A hash of cluster, rule and labels, in any order of the labels. Never 0. */
extern uint64_t
ha_alert_fingerprint(const uint8_t cluster[16], const char *rule, const HaLabelText *labels, uint32_t count);

/* The id of one firing of an alert. Never 0. */
extern uint64_t ha_alert_id(uint64_t fingerprint, int64_t starts_us);

#endif
