/*
 * book.h: the present alerts, in the memory of the leader's alerts worker and in haops_internal.alert.
 *
 * A round is one transaction: the results of the rules are matched with the present alerts, notify/pure/alert decides
 * about each, and the changes are written together with the notifications. The table is replicated, so the next leader
 * continues from it. After an error the memory is read again from the table.
 */
#ifndef HA_ALERTS_SERVER_BOOK_H
#define HA_ALERTS_SERVER_BOOK_H

#include "runtime/server/compat.h"

#include "alerts/server/rule.h"
#include "alerts/server/silences.h"
#include "notify/server/outgoing.h"
#include "utils/hsearch.h"
#include "peer/pure/status.h"

#define HA_BOOK_ALERTS_MAX 20000

typedef struct HaAlertEntry
{
	uint64 fingerprint;	  /* the key */
	MemoryContext memory; /* for its texts */
	HaAlert alert;
	char id[17];	/* haops.alerts.alert_id */
	int64 fired_us; /* 0 = it has not fired */
	char *rule;
	char *definition;
	HaSeverity severity;
	HaSeverity told_severity; /* of its last notification */
	int64 eased_us;			  /* since when its value is not critical; 0 = it is */
	uint32 audience;		  /* the channels for which that was written; see ha_book_page_audience() */
	uint32 told_cause;		  /* hash of its equal_labels then; 0 = not known */
	uint32 causes;			  /* how often that has changed */
	HaFinding finding;		  /* the last one that was an alert, with the label node */
	char *value_now;		  /* of a row that is none any more; NULL = there is no such row */
	char *summary_en;
	char *description_zh;
	char *summary_zh; /* both NULL until this worker has evaluated it */
	char *summary;	  /* in pg_haops.language */
	char *description;
	char *repair;	  /* NULL until this worker has evaluated it; empty = none */
	char *suppressed;
	HaSeen seen;	 /* at its last evaluation */
	bool evaluated;	 /* in this round */
	bool reread;	 /* it was not evaluated since it was read from the table */
	bool unsilenced; /* its silence has ended, and that was not told yet */
	bool changed;	 /* its row has to be written */
	bool of_member;	 /* its label node has named a member */
	bool displaced;	 /* nothing is known of it, and a new one needs its place */
} HaAlertEntry;

/* This says when a repair of the alert was last running, or 0. It is set in _PG_init. */
extern int64 (*ha_book_repaired_callback)(const char *alert_id);

/* Forgets the memory; the next round reads the table. */
extern void ha_book_forget(void);

/* False when it is known that there are no alerts. */
extern bool ha_book_has_alerts(void);

/* As ha_alert_move(), for all alerts. */
extern void ha_book_move(int64 from_us, int64 by_us);

/*
 * One round, in a transaction. `rules` are all enabled rules, `results` (HaResult) the results of those that were
 * evaluated, `now_us` as in notify/pure/alert. Returns the number of notifications. Raises errors: call
 * ha_book_forget() then.
 */
extern int ha_book_round(List *rules, List *results, const HaStatus *status, int64 now_us);

/* ---- Of its parts (book.c, round.c) ---- */

/* Enters what the rules have found. */
extern void ha_book_note(List *results, const HaStatus *status);

/* The entry that a walk has just given may leave. */
extern void ha_book_begin_walk(HASH_SEQ_STATUS *seq);
extern void ha_book_leave(HaAlertEntry *entry);

/* "" when it has no such label. */
extern const char *ha_book_label(const HaAlertEntry *entry, const char *name);

/* The database in which the rule found it; NULL: pg_haops.database. */
extern const char *ha_book_database(const HaAlertEntry *entry, const HaRule *rule);

/* Replaces a text of the entry; false when it is the same. Either may be NULL. */
extern bool ha_book_replace(HaAlertEntry *entry, char **text, const char *with);

typedef enum HaEndReason
{
	HA_END_RESOLVED,
	HA_END_RULE_GONE,
	HA_END_RULE_CHANGED,
	HA_END_NODE_GONE,
	HA_END_DATABASE_GONE,
	HA_END_LEADER_GONE,	 /* its label leader names a standby */
	HA_END_STANDBY_GONE, /* one that is no member */
	HA_END_CHANNEL_GONE,
	HA_END_GAP_STAYS, /* in the WAL of an archive or a repository */
	HA_END_SLOT_GONE, /* only a former leader has had a row for it */
	HA_END_PATH_GONE, /* the tablespace that stood for its disk */
	HA_END_BACKUP_GONE,
	HA_END_USUAL_NOW,
	HA_END_COUNT_RESET, /* of damaged pages: nobody has looked at them again */
	HA_END_DISPLACED
} HaEndReason;

/* What a round goes by, and what it writes: arrays of JSON, comma separated. */
typedef struct HaBookPage
{
	const char *node; /* the leader */
	int64 now_us;
	List *silences;
	HaChannelViews *channels;
	StringInfoData alerts;
	StringInfoData notifications;
	StringInfoData dropped; /* pending ones that never fired */
	int count;
	List *rules;
} HaBookPage;

extern void ha_book_page_begin(HaBookPage *page, const char *node, int64 now_us);
extern void ha_book_page_alert(HaBookPage *page, const HaAlertEntry *entry, int64 ended_us, HaEndReason reason);
extern void ha_book_page_dropped(HaBookPage *page, const HaAlertEntry *entry);
extern void ha_book_page_write(HaBookPage *page);

/* A hash of the channels that take such an alert; never 0. */
extern uint32 ha_book_page_audience(const HaBookPage *page, const HaAlertEntry *entry, const HaRule *rule);

/* That it fires; with `catches_up` only to channels that have no notification of it. */
extern void ha_book_page_notification(HaBookPage *page, const HaAlertEntry *entry, const HaRule *rule,
									  HaNotificationKind kind, bool catches_up);

/* That it has ended, to the channels that have a notification of it. `rule` may be NULL. */
extern void
ha_book_page_end(HaBookPage *page, const HaAlertEntry *entry, const HaRule *rule, int64 ended_us, HaEndReason reason);

/* Adds a member to a JSON object, or an element to an array (key NULL). */
extern void ha_book_json(StringInfo json, const char *key, const char *value);

#endif
