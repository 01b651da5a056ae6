/*
 * receiver.h: what a WAL receiver does before it receives a new timeline, so that a standby holds all that it says.
 *
 * E23: a new timeline is received from the beginning of the segment in which it forks, into a file of its own. Of two
 * files for a segment, recovery reads that of the newer timeline (XLogFileReadAnyTLI(), 15 to 19), whatever has arrived
 * of it, and whichever of its pages have reached the disk. So the new file begins as a durable copy of the old one, and
 * the receiver only overwrites its first part with the same bytes. 092_begun_timeline.pl watches it.
 *
 * E24: the old timeline can end in the midst of a record that crosses the end of a segment. Recovery then asks for the
 * next segment of the new timeline, and a receiver would report WAL as flushed behind a gap. None starts there. The
 * server restarts, reads the copy, which ends at the fork, and asks for what is really next. 099_torn_record.pl watches
 * it.
 *
 * A synchronous commit after a failover waits for all this. Left to itself a receiver would get the fork's segment
 * twice more, once for each timeline. So a timeline that is replayed to its end is not asked for, which the receiver
 * takes as "no more WAL on requested timeline"; and behind a copy that was just made, the stream begins at the fork's
 * page: a receiver writes WAL where its message says (XLogWalRcvWrite(), 15 to 19). Both only when
 * the old file has been read and found sound: receiving it again mends one that is not. 097_received_once.pl watches
 * it.
 */
#ifndef HA_REPLICATION_SERVER_RECEIVER_H
#define HA_REPLICATION_SERVER_RECEIVER_H

/* Called once, in _PG_init, when this server is a member. Loads libpqwalreceiver. */
extern void ha_receiver_install(void);

#endif
