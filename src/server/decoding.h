/*
 * decoding.h: a primary decodes only WAL that the next leader will have.
 *
 * E11: PostgreSQL decodes whatever is flushed. A consumer that got more than the next leader would keep changes that
 * were discarded; and it would ask that leader to begin beyond the fork, and so miss the first changes after it.
 * So each record waits for the standbys (ha_holders_keep()), and needs the lease (R39), in a replication connection
 * and in a function of SQL alike. 034_slots_follow.pl watches it.
 */
#ifndef HA_SERVER_DECODING_H
#define HA_SERVER_DECODING_H

/* Once, in the postmaster. */
extern void ha_decoding_install(void);

#endif
