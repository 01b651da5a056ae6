/*
 * fuzz_session.c: any bytes at the peers' port. A stranger's never end the handshake of TLS. A HELLO of somebody who
 * has proved a witness's key never makes him more than that witness.
 */
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "peer/session.h"

extern int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const HaSelf member = {.cluster = {{1}}, .identity = {.id = 1}, .key = {{1}}, .witness = {[3] = {{3}}}};

static void
must(bool holds)
{
	if (!holds)
		abort();
}

static void
as_stranger(const uint8_t *data, size_t size)
{
	HaSession session;
	int fd[2];

	must(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd) == 0 && write(fd[1], data, size) > 0);
	must(ha_session_answer(&session, &member, fd[0]) && ha_tls_handshake(session.tls) <= 0);
	ha_session_end(&session);
	close(fd[0]);
	close(fd[1]);
}

static HaSession
secured_by_witness(void)
{
	static HaSession session;
	static HaTls *thief;
	HaKey key;
	int fd[2];

	if (thief != NULL)
		return session;
	must(socketpair(AF_UNIX, SOCK_STREAM, 0, fd) == 0 && ha_key_derive(&member.key, &member.witness[3], &key));
	must(ha_session_answer(&session, &member, fd[0]) && (thief = ha_tls_call(fd[1], &key)) != NULL);
	for (int flight = 0; flight < 2; flight++)
	{
		(void) ha_tls_handshake(thief);
		(void) ha_tls_handshake(session.tls);
	}
	must(ha_tls_proves(session.tls, &key));
	return session;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	HaSession session = secured_by_witness();

	if (size > 0 && data[0] == 0x16) /* a record of a handshake */
		as_stranger(data, size);
	else if (ha_session_accept(&session, &member, data, size) == HA_FRAME_OK)
		must(session.witness && (session.other.id == 0 || session.other.id == 3) &&
			 ha_uuid_equal(&session.other.incarnation, &member.witness[3]));
	return 0;
}
