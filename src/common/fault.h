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
	HA_FAULT_PEER_PROTOCOL /* no version of it in common */
} HaFaultCode;

typedef struct HaFault
{
	char text[1024]; /* empty = nothing went wrong */
	char hint[512];	 /* empty = none */
	bool lasting;	 /* trying again changes nothing */
	HaFaultCode code;
} HaFault;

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

/* Puts words before what the fault says: "cloning: ..."; returns false. */
extern bool ha_fault_prefix(HaFault *fault, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Replaces what is not printable ASCII by '?', in place. For text that came from another program or a peer. */
extern void ha_fault_clean(char *text);

#endif
