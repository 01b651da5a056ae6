/*
 * event_catalog.h: makes an event from a code and arguments, and formats it in a language.
 *
 * Code tests an event's `code` or the properties of its type, never its text. The rows are in event_list.h.
 */
#ifndef HA_STATUS_PURE_EVENT_CATALOG_H
#define HA_STATUS_PURE_EVENT_CATALOG_H

#include "common/pure/text.h"
#include "consensus/pure/request.h"
#include "peer/pure/event.h"
#include "status/pure/event_list.h"

typedef enum HaEventCode
{
	HA_EV_UNKNOWN, /* of another release: shown by its stored text */
#define HA_EV_ENUM(code, ...) HA_EV_##code,
	HA_EVENT_LIST(HA_EV_ENUM)
#undef HA_EV_ENUM
	HA_EV_COUNT
} HaEventCode;

/* The detail of HA_EV_STUCK: one of these, or the number of an HA_BLOCK_ bit. */
typedef enum HaStall
{
	HA_STALL_NONE,
	HA_STALL_WAL = 32,
	HA_STALL_POSTMASTER,
	HA_STALL_LOG,
	HA_STALL_DATA
} HaStall;

/* The detail of HA_EV_DISCARDED; argument 6 says where. */
typedef enum HaWalKept
{
	HA_WAL_NOT_KEPT,
	HA_WAL_KEPT_IN_STATE,
	HA_WAL_KEPT_AT_PATH
} HaWalKept;

/* How long a problem lasts that is reported only once. Meanwhile a silence only postpones its notification. */
typedef enum HaEventDuration
{
	HA_MOMENTARY,
	HA_UNTIL_ENDED, /* by `ended_by` alone */
	HA_UNTIL_NEW_LEADER,
	HA_UNTIL_MEMBER_LEADS /* the member that the record names */
} HaEventDuration;

#define HA_EVENT_DETAILS_MAX 512

typedef struct HaEventType
{
	const char *name;
	uint32_t kind;
	HaSeverity severity; /* unless the caller sets another */
	const char *english;
	const char *chinese;
	const char *stored;											 /* NULL = the English */
	const char *(*detail)(uint32_t detail, HaLanguage language); /* NULL for a value that has no text */
	bool sent;		   /* an event of kind server goes to the channels even if it is not critical */
	bool is_action;	   /* Somebody has attended to an alert, and the channels hear of that as good news. */
	bool local;		   /* a silence of its member covers it */
	uint32_t explains; /* the blocks of its member whose cause it names */
	bool restarts;	   /* its member is about to restart */
	bool of_disk;	   /* Argument 1 is a path. An INFO event of this sort ends the others about the same path. */
	bool reported;	   /* A program outside the server may have a member record it. */
	HaEventDuration lasts;
	HaEventCode ended_by;				  /* a later event of the same member */
	const char *title[HA_LANGUAGE_COUNT]; /* for its card, as in notify/pure/card_event.c; NULL = general words */
	const char *advice[HA_LANGUAGE_COUNT];
} HaEventType;

/* That of HA_EV_UNKNOWN for a code out of range. */
extern const HaEventType *ha_event_type(uint32_t code);

typedef struct HaEventText
{
	char text[2 * HA_EVENT_TEXT_SIZE];
} HaEventText;

/* ---- Making; the engine adds key and term ---- */

typedef const char *HaArgs[HA_EVENT_ARGS_MAX + 1];

/* HA_EVENT(code, argument...). Arguments are strings; missing ones are empty, and what does not fit is cut. */
#define HA_EVENT(...) HA_EVENT_WITH(0, __VA_ARGS__)
#define HA_EVENT_WITH(detail, ...) HA_EVENT_ARGS(detail, __VA_ARGS__, NULL)
#define HA_EVENT_ARGS(detail, code, ...) ha_event_make(code, detail, (HaArgs){__VA_ARGS__})
extern HaEventRecord ha_event_make(HaEventCode code, uint32_t detail, const char *const *args);

/* Numbers as arguments, valid until the end of the block. A size is rounded down, so that "at least" stays true. */
#define HA_ARG_SIZE 24
typedef char HaArgBuffer[HA_ARG_SIZE];
#define HA_ARG_INT(number) ha_arg_int((HaArgBuffer){0}, (int64_t) (number))
#define HA_ARG_LSN(lsn) ha_arg_lsn((HaArgBuffer){0}, lsn)
#define HA_ARG_BYTES(bytes) ha_arg_bytes((HaArgBuffer){0}, (int64_t) (bytes))
extern const char *ha_arg_int(HaArgBuffer text, int64_t number);
extern const char *ha_arg_lsn(HaArgBuffer text, HaLsn lsn);
extern const char *ha_arg_bytes(HaArgBuffer text, int64_t bytes);

/* With a `member_name` of NULL the member's number is shown. */
extern HaEventRecord ha_event_of_note(const HaNote *note, const char *member_name);
extern HaEventRecord ha_event_of_request(const HaRequest *request, const char *member_name);

/* For traces of the core: the severity and stored text of a note's event. */
extern HaSeverity ha_note_severity(HaNoteKind kind);
extern void ha_note_text(const HaNote *note, const char *member_name, char *text, size_t size);

/* ---- Reading; arguments count from 1 ---- */

extern HaEventText ha_event_arg(const HaEventRecord *record, int position);
extern bool ha_event_arg_is(const HaEventRecord *record, int position, const char *value);

/* True if `end`, a later event of the same member, is the end that the type of `beginning` names. */
extern bool ha_event_ends(const HaEventRecord *end, const HaEventRecord *beginning);

/* 0 for an argument that does not begin with a digit. */
extern uint64_t ha_event_number(const HaEventRecord *record, int position);

extern HaEventText ha_event_message(const HaEventRecord *record, HaLanguage language);

/* Without the part that may hold a secret, such as a hook's output. */
extern HaEventText ha_event_brief(const HaEventRecord *record, HaLanguage language);

/* ---- Patterns ---- */

/* The position of the argument whose placeholder begins here; 0 = none does. */
static inline int
ha_pattern_arg(const char *at)
{
	return (at[0] == '%' || at[0] == '#' || at[0] == '$') && at[1] >= '1' && at[1] <= '0' + HA_EVENT_ARGS_MAX ?
		at[1] - '0' :
		0;
}

extern void ha_pattern_expand(HaText *text, const char *pattern, const char *const *args);

/* The pattern of the stored form. False for an unknown code or detail. */
extern bool ha_event_stored_pattern(uint32_t code, uint32_t detail, HaEventText *pattern);

#endif
