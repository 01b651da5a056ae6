/*
 * test_peer_strangers.c: those who only look like members: wrong key, garbage, a frame of 1 GB, silence, one byte a
 * second, crowds, copies (S51). Each time the members go on talking.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "peer/pure/status.h"
#include "test/unit/support/place.h"
#include "test/unit/support/sample.h"

static void
test_garbage_and_a_gigabyte(void **state)
{
	const uint8_t giga[] = {0, 0, 0, 0x40, 'P', 'H', 'A', 'F'};
	const char http[] = "GET / HTTP/1.0\r\n\r\n";
	uint8_t noise[2000];
	HaSelf self = place_self(3, 1);
	HaSession session;
	size_t received = 0;
	int fd = stranger_connect(&place[0]);

	(void) state;
	assert_true(stranger_greet(fd, &self, 1, &session));
	ha_tls_send(session.tls, giga, sizeof(giga));
	ha_session_end(&session);
	WAIT_UNTIL(stranger_closed(fd, &received));
	close(fd);
	assert_true(place_logged(&place[0], "message is too long"));

	fd = stranger_connect(&place[0]);
	stranger_push(fd, http, sizeof(http) - 1);
	WAIT_UNTIL(stranger_closed(fd, &received));
	close(fd);

	for (int i = 0; i < 50; i++)
	{
		assert_true(ha_mac_random(noise, sizeof(noise)));
		noise[0] &= 0x7F; /* or it might announce more, as SSL 2 does */
		if (i % 2 == 0)
			memcpy(noise, "\x16\3\1\1\4\1\0\1\0\3\3", 11); /* so far a ClientHello */
		fd = stranger_connect(&place[0]);
		stranger_push(fd, noise, sizeof(noise));
		WAIT_UNTIL(stranger_closed(fd, &received));
		close(fd);
	}
	assert_in_range(received, 0, 51 * 7);  /* an alert at most */
	assert_in_range(place[0].logs, 2, 12); /* not a line for each of them */
	place_assert_all_well();
}

static void
test_wrong_key_and_foreign_cluster(void **state)
{
	HaSelf self = place_self(2, 9);
	HaSession session;
	size_t received = 0;
	int fd = stranger_connect(&place[0]);

	(void) state;
	self.key.byte[5] ^= 1;
	assert_false(stranger_greet(fd, &self, 1, &session));
	WAIT_UNTIL(stranger_closed(fd, &received));
	assert_int_equal(received, 0);
	close(fd);
	assert_true(place_logged(&place[0], "uses a different key"));

	self = place_self(2, 9);
	self.cluster = sample_uuid(0xC2);
	fd = stranger_connect(&place[0]);
	assert_false(stranger_greet(fd, &self, 1, &session));
	close(fd);
	assert_true(place_logged(&place[0], "different clusters"));
	place_assert_all_well();
}

/* One who says nothing, and one who says a byte at a time: five seconds for both. */
static void
test_silent_and_slow(void **state)
{
	const uint8_t hello[64] = {0x16, 3, 1, 1, 4, 1, 0, 1, 0};
	HaUs begun_us = ha_clock_now().boot_us;
	HaUs next_us = begun_us;
	size_t at = 0;
	int silent = stranger_connect(&place[0]);
	int slow = stranger_connect(&place[0]);

	(void) state;
	while (!stranger_closed(silent, NULL) || !stranger_closed(slow, NULL))
	{
		HaUs now_us = ha_clock_now().boot_us;

		assert_true(now_us - begun_us < PLACE_LIMIT_US);
		if (now_us >= next_us && at < sizeof(hello))
		{
			stranger_push(slow, hello + at++, 1);
			next_us += 1000 * HA_US_PER_MS;
		}
		place_turn(20);
	}
	assert_in_range(ha_clock_now().boot_us - begun_us, HA_PEER_PROOF_US - 500 * HA_US_PER_MS,
					HA_PEER_PROOF_US + 2000 * HA_US_PER_MS);
	assert_true(place_logged(&place[0], "timed out waiting for authentication"));
	close(silent);
	close(slow);
	place_assert_all_well();
}

/* A crowd of strangers is bounded, and members still get in. */
static void
test_a_crowd(void **state)
{
	int fd[100];
	int open_count = 0;

	(void) state;
	for (int i = 0; i < 100; i++)
		fd[i] = stranger_connect(&place[0]);
	WAIT_UNTIL(place_logged(&place[0], "are waiting for authentication"));
	for (int i = 0; i < 20; i++)
		place_turn(5);
	for (int i = 0; i < 100; i++)
		open_count += !stranger_closed(fd[i], NULL);
	assert_in_range(open_count, 1, HA_PEER_STRANGERS_MAX);
	ha_peers_close(place[1].peers);
	place_open(1, place_self(2, 2));
	place_introduce(2);
	WAIT_UNTIL(place_all_connected(2));
	place_assert_all_well();
	for (int i = 0; i < 100; i++)
		close(fd[i]);
}

/* From another address of this machine. */
static int
connect_from(const char *host, const Place *at)
{
	HaSocketAddress from;
	HaSocketAddress to;
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_true(ha_socket_address(host, 0, &from));
	assert_true(ha_socket_address("127.0.0.1", ha_peers_port(at->peers), &to));
	assert_int_equal(bind(fd, (struct sockaddr *) &from.storage, from.length), 0);
	assert_int_equal(connect(fd, (struct sockaddr *) &to.storage, to.length), 0);
	place_turn(5);
	return fd;
}

/* One machine that floods does not keep out another one that is slow to prove itself. */
static void
test_a_crowd_from_one_machine(void **state)
{
	int slow = stranger_connect(&place[0]);
	int fd[3 * HA_PEER_STRANGERS_MAX];

	(void) state;
	for (int i = 0; i < 3 * HA_PEER_STRANGERS_MAX; i++)
		fd[i] = connect_from("127.0.0.2", &place[0]);
	WAIT_UNTIL(place_logged(&place[0], "are waiting for authentication: closed the connection from 127.0.0.2"));
	assert_false(stranger_closed(slow, NULL));
	close(slow);
	for (int i = 0; i < 3 * HA_PEER_STRANGERS_MAX; i++)
		close(fd[i]);
}

/* Nor do many machines keep out that of a member. */
static void
test_a_crowd_from_many_machines(void **state)
{
	int slow = stranger_connect(&place[0]);
	int fd[2 * HA_PEER_STRANGERS_MAX];
	char host[32];

	(void) state;
	for (int i = 0; i < 2 * HA_PEER_STRANGERS_MAX; i++)
	{
		snprintf(host, sizeof(host), "127.0.1.%d", i + 1);
		fd[i] = connect_from(host, &place[0]);
	}
	WAIT_UNTIL(place_logged(&place[0], "are waiting for authentication: closed the connection from 127.0.1."));
	assert_false(stranger_closed(slow, NULL));
	close(slow);
	for (int i = 0; i < 2 * HA_PEER_STRANGERS_MAX; i++)
		close(fd[i]);
}

/* Members connect by a new key as soon as they use it, and so lose nothing when the old one is forgotten. */
static void
test_a_forgotten_key(void **state)
{
	static const HaKey next = {{7}}, last = {{8}}, none;
	const HaKey old = place_self(1, 1).key;
	uint32_t ups = place[0].ups;

	(void) state;
	ha_peers_set_keys(place[0].peers, &next, &old, 0);
	ha_peers_set_keys(place[1].peers, &next, &old, 0);
	assert_int_equal(ha_peers_only_by_second_key(place[0].peers), ha_set_of(2));
	WAIT_UNTIL((assert_true(place_all_connected(2)), place[0].ups >= ups + 2 && place[1].ups >= ups + 2));
	assert_int_equal(ha_peers_only_by_second_key(place[0].peers), 0);
	ha_peers_set_keys(place[1].peers, &next, &none, 0);
	ha_peers_set_keys(place[0].peers, &next, &none, 0);
	assert_true(place_all_connected(2));
	place_assert_all_well();
	ha_peers_set_keys(place[1].peers, &last, &none, 0);
	assert_int_equal(ha_peers_reaches(place[1].peers) | ha_peers_reached_by(place[1].peers), 0);
}

/* No descriptors left: the listener waits, and goes on when there are some. */
static void
test_no_descriptors_left(void **state)
{
	struct rlimit before;
	struct rlimit tight;
	HaSocketAddress address;
	int fd[4];

	(void) state;
	assert_true(ha_socket_address("127.0.0.1", ha_peers_port(place[0].peers), &address));
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
	for (int i = 0; i < 4; i++)
	{
		fd[i] = ha_socket_connect(&address);
		assert_true(fd[i] >= 0);
	}
	tight = before;
	tight.rlim_cur = (rlim_t) fd[3] + 1;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &tight), 0);
	WAIT_UNTIL(place_logged(&place[0], "could not accept"));
	for (int i = 0; i < 50; i++)
		ha_peers_serve(place[0].peers, ha_clock_now().boot_us);
	place_assert_all_well();
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
	for (int i = 0; i < 4; i++)
		stranger_push(fd[i], "GET / HTTP/1.0\r\n\r\n", 18);
	for (int i = 0; i < 4; i++)
		WAIT_UNTIL(stranger_closed(fd[i], NULL));
	for (int i = 0; i < 4; i++)
		close(fd[i]);
}

/* A copy of a member's state runs somewhere else, both speak: that is told. */
static void
test_a_copy_is_reported(void **state)
{
	HaSelf copy = place_self(2, 7);
	HaSession session;
	int fd = stranger_connect(&place[0]);

	(void) state;
	assert_true(stranger_greet(fd, &copy, 1, &session));
	for (int i = 0; i < 3; i++)
	{
		stranger_ask(&session);
		WAIT_UNTIL(place[0].from.run == 7);
		assert_true(place_say(&place[1], 1, 5));
		WAIT_UNTIL(place[0].from.run == 1);
	}
	assert_true(place_logged(&place[0], "two processes claim to be member number 2"));
	assert_true(place_logged(&place[0], "(run 7)"));
	ha_session_end(&session);
	close(fd);
}

/* A member that came back while its old connection is not known to be dead is no copy. */
static void
test_a_restart_is_not_reported(void **state)
{
	HaSelf before = place_self(3, 6);
	HaSelf after = place_self(3, 7);
	HaSession old_session;
	HaSession session;
	uint32_t frames;
	int old_fd = stranger_connect(&place[0]);
	int fd;

	(void) state;
	assert_true(stranger_greet(old_fd, &before, 1, &old_session));
	WAIT_UNTIL(ha_set_has(ha_peers_reached_by(place[0].peers), 3));
	fd = stranger_connect(&place[0]);
	assert_true(stranger_greet(fd, &after, 1, &session));
	frames = place[0].frames;
	for (int i = 0; i < 3; i++)
	{
		stranger_ask(&session);
	}
	WAIT_UNTIL(place[0].frames == frames + 3);
	assert_false(place_logged(&place[0], "two processes"));
	close(fd);
	close(old_fd);
	ha_session_end(&session);
	ha_session_end(&old_session);
}

static void
send_frame(HaSession *session, HaWriter *writer)
{
	size_t length = ha_frame_end(writer);

	assert_int_equal(ha_tls_send(session->tls, writer->data, length), length);
}

/* A member of this release greets with protocol 3, says a number, and then gives its status. */
static void
greet_as_release(int fd, const char *release, uint64_t value, HaSession *session)
{
	static uint8_t bytes[HA_FRAME_MAX];
	HaSelf self = place_self(3, 1);
	HaStatus status = {.id = 3};
	HaWriter writer = ha_writer(bytes, sizeof(bytes));
	uint32_t frames = place[0].frames;

	assert_true(ha_session_call(session, &self, fd, 1));
	WAIT_UNTIL(ha_tls_handshake(session->tls) > 0);
	ha_session_begin(session, HA_FRAME_HELLO, &writer);
	ha_put_hello(&writer, &(HaHello){2, 3});
	send_frame(session, &writer);
	assert_int_equal(ha_session_confirm(session, &self, bytes, stranger_pull(session, bytes, sizeof(bytes))),
					 HA_FRAME_OK);
	writer = ha_writer(bytes, sizeof(bytes));
	ha_session_begin(session, HA_FRAME_MESSAGE, &writer);
	ha_put_u64(&writer, value);
	send_frame(session, &writer);
	assert_int_equal(stranger_pull(session, bytes, sizeof(bytes)), HA_FRAME_HEAD_BYTES); /* the question */
	for (int i = 0; i < 5; i++)
		place_turn(1);
	assert_int_equal(place[0].frames, frames);

	snprintf(status.software, sizeof(status.software), "%s", release);
	writer = ha_writer(bytes, sizeof(bytes));
	ha_session_begin(session, HA_FRAME_STATUS_R, &writer);
	ha_put_status(&writer, &status);
	send_frame(session, &writer);
}

/* Nothing of a member with protocol 3 is heard before its release is known, and nothing of the last one is lost. */
static void
test_only_the_last_release_is_heard(void **state)
{
	HaSession session;
	uint32_t frames = place[0].frames;
	int fd = stranger_connect(&place[0]);

	(void) state;
	greet_as_release(fd, "1.2", 12, &session);
	WAIT_UNTIL(stranger_closed(fd, NULL));
	assert_true(place_logged(&place[0], "stop all members to upgrade"));
	assert_int_equal(place[0].frames, frames);
	ha_session_end(&session);
	close(fd);

	fd = stranger_connect(&place[0]);
	greet_as_release(fd, HA_LAST_VERSION, 13, &session);
	WAIT_UNTIL(place[0].value == 13);
	assert_int_equal(place[0].frames, frames + 1);
	ha_session_end(&session);
	close(fd);
	place_assert_all_well();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_garbage_and_a_gigabyte, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_wrong_key_and_foreign_cluster, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_silent_and_slow, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_a_crowd, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_a_crowd_from_one_machine, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_a_crowd_from_many_machines, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_a_forgotten_key, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_no_descriptors_left, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_a_copy_is_reported, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_a_restart_is_not_reported, place_setup, place_teardown),
		cmocka_unit_test_setup_teardown(test_only_the_last_release_is_heard, place_setup, place_teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
