/*
 * bound_file.h: stores a member's loss bound (R45) in the file "loss_bound" of its state directory.
 *
 * The bound changes about once a second while users commit. A slow disk must not delay heartbeats and so cost the
 * lease, so it is not part of the state file, and is written with POSIX asynchronous I/O.
 *
 * The file has two slots of HA_BOUND_SLOT_SIZE bytes, written in turn; the valid one with the higher sequence number
 * counts. A slot is, little-endian: magic 8, format u32, sequence u64, incarnation 16, bound 40, left early u8 (R56),
 * synchronous term u64, zeros, CRC32C u32. Earlier releases have written zeros for the fields that they lack.
 * Without a valid slot the member has no bound until it hears a leader.
 */
#ifndef HA_MEMBER_BOUND_FILE_H
#define HA_MEMBER_BOUND_FILE_H

#include <aio.h>

#include "consensus/pure/node.h"

#define HA_BOUND_FILE "loss_bound"
#define HA_BOUND_SLOT_SIZE 4096

typedef struct HaBoundSlot
{
	uint64_t sequence;
	HaUuid incarnation;
	HaLossBound bound;
	bool left_early;
	HaTerm synchronous_term;
} HaBoundSlot;

/* Must not be moved or freed between open and close. */
typedef struct HaBoundFile
{
	int fd;			  /* -1 = it could not be opened */
	int error;		  /* errno of the last attempt to open or write, 0 = it succeeded */
	HaBoundSlot slot; /* the newest, perhaps still being written */
	bool writing;
	struct aiocb request;
	uint8_t bytes[HA_BOUND_SLOT_SIZE];
} HaBoundFile;

extern void ha_bound_slot_encode(const HaBoundSlot *slot, uint8_t bytes[HA_BOUND_SLOT_SIZE]);
extern bool ha_bound_slot_decode(const uint8_t bytes[HA_BOUND_SLOT_SIZE], HaBoundSlot *slot);

/* Opens or creates the file; file->slot.bound is then what this incarnation stored last. May wait for the disk. */
extern void ha_bound_file_open(HaBoundFile *file, const char *directory, const HaUuid *incarnation);

/* This function returns the HaNode.synchronous_term that a stopped member has stored, or 0. */
extern HaTerm ha_bound_file_synchronous_term(const char *directory, const HaUuid *incarnation);

/* Starts a write if more than `acknowledged` has changed and no write is running. Never waits; call it regularly. */
extern void ha_bound_file_update(HaBoundFile *file, const HaNode *node);

/* The same for a member that ends: it waits, for some seconds at most, until this state is on the disk. */
extern void ha_bound_file_flush(HaBoundFile *file, const HaNode *node);

/* False when a write is still running after some seconds: the struct must then stay allocated. */
extern bool ha_bound_file_close(HaBoundFile *file);

#endif
