/*
 * event.h: an event of the cluster, as members store it and send it to each other, and as haops.events shows it.
 *
 * An event is identified by its key. Every member keeps the newest HA_EVENTS_KEPT events that it has heard of, in the
 * order of ha_event_compare(), so members that can reach each other hold the same events (member/engine/gossip).
 */
#ifndef HA_PEER_PURE_EVENT_H
#define HA_PEER_PURE_EVENT_H

#include "consensus/pure/config.h"
#include "consensus/pure/note.h"
#include "peer/pure/codec.h"

#define HA_EVENTS_KEPT 256
#define HA_EVENTS_PER_FRAME 128
#define HA_EVENT_TEXT_SIZE 256

/* Kinds below HA_EVENT_KIND_OTHER are HaNoteKind; a newer member may send kinds that this code has no name for. */
#define HA_EVENT_KIND_OTHER 1000
#define HA_EVENT_KIND_HOOK 1000			  /* a hook's program ended */
#define HA_EVENT_KIND_ALERT 1001		  /* a message to people was sent, or could not be delivered (cluster_event) */
#define HA_EVENT_KIND_SERVER 1002		  /* of the server: settings, slots, rejoin */
#define HA_EVENT_KIND_PEER 1003			  /* of the connections between members */
#define HA_EVENT_KIND_READINESS 1004	  /* the next failure would not fail over (warning), or would again (info) */
#define HA_EVENT_KIND_MEMBER 1005		  /* a member does not answer the leader (warning), or does again (info) */
#define HA_EVENT_KIND_REQUEST 1006		  /* a change that somebody asked for, and who */
#define HA_EVENT_KIND_PAGE 1007			  /* where a member serves its page (status/pure/members.h) */
#define HA_EVENT_KIND_DRILL 1008		  /* a restore drill has passed */
#define HA_EVENT_KIND_FAILOVER_DRILL 1009 /* one has passed (info), or failed */
#define HA_EVENT_KIND_MAX 65535

#define HA_EVENT_ARGS_MAX 8

/* Where an argument lies in the text of its record. */
typedef struct HaEventArg
{
	uint8_t start;
	uint8_t length;
} HaEventArg;

typedef struct HaEventKey
{
	HaId origin;	 /* the member that it happened on */
	uint64_t run;	 /* that member's starts so far */
	uint64_t number; /* within the run, from 1 on */
	int64_t wall_us; /* since 1970 by the origin's wall clock: for people and for the order only */
} HaEventKey;

typedef struct HaEventRecord
{
	HaEventKey key;
	HaTerm term;
	uint32_t kind; /* HaNoteKind, or HA_EVENT_KIND_... */
	HaSeverity severity;
	HaId member; /* that it speaks of, 0 = none or the origin */
	HaLsn lsn;
	int64_t value;
	uint32_t code;	 /* HaEventCode (status/pure/event_catalog.h); 0 = not known */
	uint32_t detail; /* a value of the enum that the code calls for */
	HaEventArg arg[HA_EVENT_ARGS_MAX];
	char text[HA_EVENT_TEXT_SIZE]; /* the stored form, in printable ASCII; people get ha_event_message() */
	uint8_t seal[HA_SEAL_SIZE];	   /* only on the way to and from a witness, and there (member/engine/seal.h) */
} HaEventRecord;

/* -1, 0 or 1: by time, then by origin, run and number. 0 only for the same event. */
extern int ha_event_compare(const HaEventKey *a, const HaEventKey *b);

/* A short name without spaces, as in haops.events and for hooks; "event" for kinds without one. */
extern const char *ha_event_name(uint32_t kind);

/* Copies text into record->text: cut if need be; bytes that are not printable ASCII become '?'. */
extern void ha_event_set_text(HaEventRecord *record, const char *text);

/* The events that a member has heard of, oldest first: the same on all members. */
typedef struct HaEventList
{
	uint32_t count;
	HaEventRecord record[HA_EVENTS_KEPT];
} HaEventList;

/* The stored form, without code and arguments. A batch adds them. */
extern void ha_put_event(HaWriter *writer, const HaEventRecord *record);
extern void ha_get_event(HaReader *reader, HaEventRecord *record);

/* The body of HA_FRAME_EVENTS. `count` <= HA_EVENTS_PER_FRAME. */
typedef struct HaEventBatch
{
	bool more;	 /* another batch of the same answer follows */
	bool sealed; /* the seals follow the last event */
	uint32_t count;
	HaEventRecord record[HA_EVENTS_PER_FRAME];
} HaEventBatch;

extern void ha_put_event_batch(HaWriter *writer, const HaEventBatch *batch);
extern void ha_get_event_batch(HaReader *reader, HaEventBatch *batch);

/* The body of HA_FRAME_EVENTS_ASK: what the sender holds. The answer is what it lacks; count = 0 asks for all. */
typedef struct HaEventKeys
{
	uint32_t count;					/* <= HA_EVENTS_KEPT; when equal, nothing older than key[0] is wanted */
	HaEventKey key[HA_EVENTS_KEPT]; /* in ascending order */
} HaEventKeys;

extern void ha_put_event_keys(HaWriter *writer, const HaEventKeys *keys);
extern void ha_get_event_keys(HaReader *reader, HaEventKeys *keys);

#endif
