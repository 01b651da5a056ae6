/*
 * fault.h: an error for people: one sentence that says what went wrong, and one that says what to do.
 *
 * Used wherever a person started the program and reads the result. Both sentences are printable and have no final
 * stop; text from outside was escaped. A function that takes a HaFault fills it in if and only if it fails.
 */
#ifndef HA_COMMON_FAULT_H
#define HA_COMMON_FAULT_H

#include <stdbool.h>

/* For callers that act on the cause. */
typedef enum HaFaultCode
{
	HA_FAULT_OTHER,
	HA_FAULT_PEER_PROTOCOL, /* no version of it in common */
	HA_FAULT_KEY_REFUSED,	/* by a peer */
	HA_FAULT_TIMEOUT,		/* of a PostgreSQL connection */
	HA_FAULT_SERVER_BROKEN, /* no login: its files, memory or data have failed */
	HA_FAULT_SERVER_FULL,	/* no login: all its connections are used */
	HA_FAULT_LOGIN_REFUSED, /* A pooler's console answers, but does not let this user in. */
	HA_FAULT_UNKNOWN_SETTING,
	HA_FAULT_INVALID_CONFIGURATION,
	HA_FAULT_DIRECTORY_NOT_EMPTY,
	HA_FAULT_NO_ROOM_FOR_COPY /* A standby has passed all other checks of a major upgrade. */
} HaFaultCode;

typedef struct HaFault
{
	char text[1024]; /* empty = nothing went wrong */
	char hint[512];	 /* empty = none */
	bool lasting;	 /* trying again changes nothing */
	HaFaultCode code;
	char sqlstate[6]; /* of a server's error; else empty */
} HaFault;

/* A caller passes this where it does not care for the cause of a failure. */
#define HA_FAULT_IGNORED (&(HaFault){0})

/* One sentence about what goes on; may be called often. */
typedef struct HaTeller
{
	void (*tell)(void *self, const char *text);
	void *self;
} HaTeller;

/* Sets both (hint may be NULL) and returns false, so that `return ha_fault(...)` reads as "fail". */
extern bool ha_fault(HaFault *fault, const char *hint, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* The same, for what no new try will mend. */
extern bool
ha_fault_lasting(HaFault *fault, const char *hint, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* The same, with a code. */
extern bool ha_fault_coded(HaFault *fault, HaFaultCode code, const char *hint, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

extern bool ha_fault_has_sqlstate(const HaFault *fault, const char *sqlstate);

/* Puts words before what the fault says: "cloning: ..."; returns false. */
extern bool ha_fault_prefix(HaFault *fault, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* This function sets the hint of a fault that a callee has filled in, and returns false. */
extern bool ha_fault_hint(HaFault *fault, const char *hint);

/* Replaces what is not printable ASCII by '?', in place. For text that came from another program or a peer. */
extern void ha_fault_clean(char *text);

/* A command that prints Chinese or names sets this, so that ha_fault_clean() leaves printable UTF-8 as it is. */
extern bool ha_fault_keeps_utf8;

#endif
