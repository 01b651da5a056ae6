/*
 * test_engine.c: two data members and a witness elect over real sockets, are asked, and fail.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <errno.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "member/engine/seal.h"
#include "peer/session.h"
#include "common/socket.h"
#include "test/unit/support/crew.h"
#include "test/unit/support/sample.h"

static int
setup(void **state)
{
	(void) state;
	crew_begin(2, 1);
	CREW_UNTIL(crew_leader() != 0 && crew_agrees(crew_leader()));
	return 0;
}

static int
teardown(void **state)
{
	(void) state;
	crew_end();
	return 0;
}

/* ---- An operator's side, by hand ---- */

typedef struct Caller
{
	int fd;
	HaSession session;
	uint8_t bytes[HA_FRAME_MAX];
} Caller;

static void
put_all(Caller *caller, size_t length)
{
	assert_true(length > 0);
	assert_int_equal(ha_tls_send(caller->session.tls, caller->bytes, length), length);
}

/* The next whole frame; its bytes lie in caller->bytes. */
static size_t
get_frame(Caller *caller)
{
	size_t used = 0;
	size_t length = 0;
	HaUs until_us = ha_clock_now().boot_us + CREW_LIMIT_US;

	while (length == 0 || used < length)
	{
		size_t wanted = length > 0 ? length - used : HA_FRAME_LENGTH_BYTES - used;
		ssize_t got = ha_tls_receive(caller->session.tls, caller->bytes + used, wanted);

		assert_true(got > 0 || (got < 0 && errno == EAGAIN));
		assert_true(ha_clock_now().boot_us < until_us);
		if (got < 0)
			crew_turn(2);
		else
			used += (size_t) got;
		assert_int_equal(ha_frame_length(caller->bytes, used, sizeof(caller->bytes), &length), HA_FRAME_OK);
	}
	return length;
}

static Caller
greet(HaId id, HaId to, const HaSelf *self)
{
	HaSocketAddress address;
	Caller caller;

	assert_true(ha_socket_address("127.0.0.1", crew_port(id), &address));
	caller.fd = ha_socket_connect(&address);
	assert_true(caller.fd >= 0);
	ha_socket_tune(caller.fd, 5000);
	crew_turn(5);
	assert_true(ha_session_call(&caller.session, self, caller.fd, to));
	CREW_UNTIL(ha_tls_handshake(caller.session.tls) > 0);
	put_all(&caller, ha_session_hello(&caller.session, caller.bytes));
	assert_int_equal(ha_session_confirm(&caller.session, self, caller.bytes, get_frame(&caller)), HA_FRAME_OK);
	return caller;
}

static Caller
call(HaId id)
{
	HaSelf self = {.key = *crew_key()};

	if (!crew[id].data)
		self.witness[0] = crew[id].store.hard.incarnation;
	return greet(id, 0, &self);
}

/* Opens the answer, which must be of this type. */
static HaReader
answer(Caller *caller, HaFrameType type)
{
	HaFrameHead head;
	HaReader body;
	size_t length = get_frame(caller);

	assert_int_equal(ha_session_open(&caller->session, caller->bytes, length, &head, &body), HA_FRAME_OK);
	assert_int_equal(head.type, type);
	return body;
}

static HaReply
request(Caller *caller, HaRequest asked)
{
	HaWriter writer = ha_writer(caller->bytes, sizeof(caller->bytes));
	HaReader body;
	HaReply reply;

	ha_session_begin(&caller->session, HA_FRAME_REQUEST, &writer);
	ha_put_request(&writer, &asked);
	put_all(caller, ha_frame_end(&writer));
	body = answer(caller, HA_FRAME_REQUEST_R);
	ha_get_reply(&body, &reply);
	assert_true(ha_reader_done(&body));
	assert_int_equal(reply.number, asked.number);
	return reply;
}

static void
hang_up(Caller *caller)
{
	close(caller->fd);
	ha_session_end(&caller->session);
}

/* ---- Leading ---- */

static void
test_a_leader_over_real_sockets(void **state)
{
	HaId leader = crew_leader();
	HaId other = 3 - leader;
	const HaNode *witness = ha_engine_node(crew[3].engine);

	(void) state;
	assert_in_range(leader, 1, 2);
	assert_int_equal(crew[leader].pg.state, HA_PG_PRIMARY);
	assert_int_equal(ha_engine_node(crew[other].engine)->upstream, leader);
	assert_int_equal(witness->leader, leader);
	assert_int_equal(witness->upstream, 0);
	assert_true(crew[leader].members_told >= 2);
	assert_true(crew[leader].closes >= 1);
	CREW_UNTIL(crew[other].pg.flush_lsn == crew[leader].pg.flush_lsn);

	/* What was agreed on is on the disk of each. */
	for (HaId id = 1; id <= 3; id++)
	{
		HaHard hard;

		assert_int_equal(ha_store_peek(crew[id].folder.path, &hard), HA_STORE_OK);
		assert_true(hard.term == witness->hard.term);
		assert_int_equal(ha_version_compare(hard.config.version, witness->hard.config.version), 0);
	}
}

/* The leader ends without a word: another one after the election timeout, with a higher term; the first comes back. */
static void
test_a_leader_dies(void **state)
{
	HaId leader = crew_leader();
	HaTerm term = ha_engine_node(crew[leader].engine)->hard.term;
	HaUs begun_us;
	HaId next;

	(void) state;
	CREW_UNTIL(crew[3 - leader].pg.flush_lsn == crew[leader].pg.flush_lsn); /* else it must be rewound */
	begun_us = ha_clock_now().boot_us;
	crew_kill(leader);
	CREW_UNTIL(crew_leader() != 0);
	next = crew_leader();
	assert_int_equal(next, 3 - leader);
	assert_true(ha_engine_node(crew[next].engine)->hard.term > term);
	assert_true(ha_clock_now().boot_us - begun_us >= CREW_ELECTION_TIMEOUT_MS * HA_US_PER_MS / 2);

	crew_start(leader);
	CREW_UNTIL(crew_agrees(next) && crew[leader].pg.flush_lsn == crew[next].pg.flush_lsn);
	assert_int_equal(crew_leader(), next);
}

/* The resignation is heard at once: nobody waits for the election timeout. */
static void
test_a_resignation(void **state)
{
	HaId leader = crew_leader();
	Hand *hand = &crew[leader];
	HaUs begun_us;

	(void) state;
	for (int i = 0; i < 20; i++)
		crew_turn(10);
	begun_us = ha_clock_now().boot_us;
	ha_engine_resign(hand->engine, HA_RESIGN_POSTMASTER_DIED);
	assert_int_equal(hand->lease_us, 0);
	assert_true(hand->drain != 0);
	ha_engine_drained(hand->engine, hand->drain, hand->pg.flush_lsn);
	assert_int_equal(ha_engine_node(hand->engine)->role, HA_ROLE_RESIGNED);
	ha_engine_flush(hand->engine, 100 * HA_US_PER_MS);
	crew_kill(leader);
	CREW_UNTIL(crew_leader() != 0);
	assert_true(ha_clock_now().boot_us - begun_us < CREW_ELECTION_TIMEOUT_MS * HA_US_PER_MS);
}

/* ---- Asking ---- */

static void
test_an_operator_sees_the_cluster(void **state)
{
	static HaStatus status;
	static HaEventBatch batch;
	HaId leader = crew_leader();
	Caller caller = call(3);
	HaWriter writer = ha_writer(caller.bytes, sizeof(caller.bytes));
	HaReader body;

	(void) state;
	ha_session_begin(&caller.session, HA_FRAME_STATUS, &writer);
	put_all(&caller, ha_frame_end(&writer));
	body = answer(&caller, HA_FRAME_STATUS_R);
	ha_get_status(&body, &status);
	assert_true(ha_reader_done(&body));
	assert_int_equal(status.id, 3);
	assert_int_equal(status.role, HA_ROLE_FOLLOWER);
	assert_int_equal(status.leader, leader);
	assert_int_equal(status.config.member_count, 3);
	assert_string_equal(status.software, "test");
	assert_true(status.timeout_left_us > 0);
	assert_int_equal(status.reaches, ha_set_of(1) | ha_set_of(2));
	assert_int_equal(status.reached_by, ha_set_of(1) | ha_set_of(2));
	assert_non_null(ha_status_summary(&status, leader));
	assert_true(ha_uuid_equal(&caller.session.cluster, &status.cluster));

	writer = ha_writer(caller.bytes, sizeof(caller.bytes));
	ha_session_begin(&caller.session, HA_FRAME_EVENTS_ASK, &writer);
	ha_put_u32(&writer, 0);
	put_all(&caller, ha_frame_end(&writer));
	body = answer(&caller, HA_FRAME_EVENTS);
	ha_get_event_batch(&body, &batch);
	assert_true(ha_reader_done(&body));
	assert_int_equal(batch.count, ha_engine_event_count(crew[3].engine));
	hang_up(&caller);

	ha_engine_status(crew[leader].engine, &status);
	assert_int_equal(status.role, HA_ROLE_LEADER);
	assert_true(status.lease_left_us > 0 && status.lease_left_us < CREW_ELECTION_TIMEOUT_MS * HA_US_PER_MS);
	assert_true(status.gate.open);
}

static void
test_requests_find_the_leader(void **state)
{
	HaId leader = crew_leader();
	HaId other = 3 - leader;
	HaRequest asked = {.kind = HA_REQUEST_SET_PRIORITY, .number = 901};
	HaReply reply;
	Caller caller = call(other);

	(void) state;
	asked.member.id = other;
	asked.member.priority = 7;
	reply = request(&caller, asked);
	assert_int_equal(reply.answer, HA_ANSWER_NOT_LEADER);
	assert_int_equal(reply.leader, leader);
	assert_string_equal(reply.leader_host, "127.0.0.1");
	assert_int_equal(reply.leader_port, crew_port(leader));
	hang_up(&caller);

	caller = call(leader);
	asked.number = 902;
	do
		reply = request(&caller, asked);
	while (reply.answer == HA_ANSWER_BUSY);
	assert_int_equal(reply.answer, HA_ANSWER_DONE);
	asked.kind = HA_REQUEST_DROP_MEMBER;
	asked.number = 903;
	asked.member.id = 9;
	do
		reply = request(&caller, asked);
	while (reply.answer == HA_ANSWER_BUSY);
	assert_int_equal(reply.answer, HA_ANSWER_NO_SUCH_MEMBER);
	hang_up(&caller);
	CREW_UNTIL(ha_config_member(&ha_engine_node(crew[3].engine)->hard.config, other)->priority == 7);
}

/* A request of the machine itself may be made anywhere: it is passed on; but a witness's key changes nothing. */
static void
test_own_requests_are_passed_on(void **state)
{
	HaId leader = crew_leader();
	HaRequest asked = {.kind = HA_REQUEST_PAUSE};

	(void) state;
	for (HaId id = 1; id <= 3; id++)
	{
		asked.kind = asked.kind == HA_REQUEST_PAUSE ? HA_REQUEST_RESUME : HA_REQUEST_PAUSE;
		do
		{
			asked.number++;
			crew_turn(5);
			ha_engine_request(crew[id].engine, &asked);
			CREW_UNTIL(crew[id].reply.number == asked.number);
		} while (crew[id].reply.answer == HA_ANSWER_BUSY);
		assert_int_equal(crew[id].reply.answer, crew[id].data ? HA_ANSWER_DONE : HA_ANSWER_DENIED);
		assert_int_equal(crew[id].reply.leader, leader);
	}
	asked.kind = HA_REQUEST_FORCE;
	asked.number++;
	ha_engine_request(crew[3].engine, &asked);
	assert_int_equal(crew[3].reply.number, asked.number);
	assert_int_equal(crew[3].reply.answer, HA_ANSWER_NOT_READY);
	crew_kill(leader);
	CREW_UNTIL(ha_engine_node(crew[3].engine)->leader != leader);
	crew_start(leader);
}

/* Whoever has stolen a witness's key can't make a configuration up. */
static void
test_a_witness_writes_no_configuration(void **state)
{
	const HaHard *hard = &crew[3].store.hard;
	HaSelf self = {.cluster = hard->cluster, .system_id = hard->system_id, .identity = {3, hard->incarnation, 99}};
	HaConfig config = hard->config;
	HaMessage message = {.type = HA_MESSAGE_PREVOTE_R,
						 .term = hard->term,
						 .refusal = HA_REFUSAL_CONFIG,
						 .config = &config};
	HaVersion before = hard->config.version;
	HaId standby = 3 - crew_leader();
	Caller caller;
	HaWriter writer;

	(void) state;
	assert_true(ha_key_derive(crew_key(), &hard->incarnation, &self.key));
	config.version.term += 100;
	message.version = config.version;
	for (int sealed = 0; sealed < 2; sealed++)
	{
		caller = greet(standby, standby, &self);
		writer = ha_writer(caller.bytes, sizeof(caller.bytes));
		ha_session_begin(&caller.session, HA_FRAME_MESSAGE, &writer);
		ha_put_message(&writer, &message);
		put_all(&caller, ha_frame_end(&writer));
		for (int i = 0; i < 20; i++)
			crew_turn(5);
		hang_up(&caller);
		if (sealed == 0)
			assert_int_equal(ha_engine_node(crew[standby].engine)->hard.config.version.term, before.term);
		else
			assert_int_equal(ha_engine_node(crew[standby].engine)->hard.config.version.term, config.version.term);
		assert_true(ha_seal_make(crew_key(), &config)); /* with the cluster's key it would be believed */
		self.identity.run++;
	}
}

/* Returns when the member has dealt with it. */
static void
say(Caller *caller, HaMessage message)
{
	HaWriter writer = ha_writer(caller->bytes, sizeof(caller->bytes));

	ha_session_begin(&caller->session, HA_FRAME_MESSAGE, &writer);
	ha_put_message(&writer, &message);
	put_all(caller, ha_frame_end(&writer));
	crew_turn(0);
}

static Caller
call_as_thief(HaId id, uint64_t run)
{
	const HaHard *hard = &crew[3].store.hard;
	HaSelf self = {.cluster = hard->cluster, .identity = {3, hard->incarnation, run}};

	assert_true(ha_key_derive(crew_key(), &hard->incarnation, &self.key));
	return greet(id, id, &self);
}

static void
test_a_witness_leaves_nothing_behind(void **state)
{
	static HaEventBatch batch = {.count = 1,
								 .record = {{.key = {1, 1, 9999, INT64_C(4) << 50}, .kind = HA_NOTE_FENCED}}};
	HaId leader = crew_leader();
	const HaNode *node = ha_engine_node(crew[leader].engine);
	HaUs until_us = ha_clock_now().boot_us + CREW_LIMIT_US;
	Caller caller = call_as_thief(leader, 99);
	HaWriter writer = ha_writer(caller.bytes, sizeof(caller.bytes));

	(void) state;
	ha_session_begin(&caller.session, HA_FRAME_EVENTS, &writer);
	ha_put_event_batch(&writer, &batch);
	put_all(&caller, ha_frame_end(&writer));
	for (int i = 0; i<10; i += node->term_seen> 1000)
	{
		HaTerm far = node->hard.term + HA_TERM_JUMP_MAX;

		assert_true(ha_clock_now().boot_us < until_us);
		say(&caller, (HaMessage){.type = HA_MESSAGE_HEARTBEAT_R, .term = far});
		say(&caller, (HaMessage){.type = HA_MESSAGE_VOTE, .term = far, .version = {far, 1}, .token = {far, 1}});
	}
	hang_up(&caller);
	assert_in_range(node->term_seen, 4096, 3 * 4096);
	for (uint32_t i = 0; i < ha_engine_event_count(crew[leader].engine); i++)
		assert_int_not_equal(ha_engine_event(crew[leader].engine, i)->key.number, 9999);
	CREW_UNTIL(crew_leader() != 0);
}

static bool
is_reached_by(HaId id, HaId other)
{
	static HaStatus status;

	ha_engine_status(crew[id].engine, &status);
	return ha_set_has(status.reached_by, other);
}

static void
test_a_witness_pushes_no_events_out(void **state)
{
	uint32_t before = ha_engine_event_count(crew[1].engine);
	Caller run[2];

	(void) state;
	/* A connection of the real one that is still on its way would take the place of the first thief's. */
	CREW_UNTIL(is_reached_by(1, 3));
	crew_kill(3);
	CREW_UNTIL(!is_reached_by(1, 3));
	run[0] = call_as_thief(1, 98);
	run[1] = call_as_thief(1, 99);
	for (int i = 0; i < 60 * 50; i++)
	{
		Caller *thief = &run[i % 60 == 0];

		say(thief, (HaMessage){.type = HA_MESSAGE_PREVOTE});

		/* A member cuts a connection on which its answers have been stuck for 300 ms. */
		while (ha_tls_receive(thief->session.tls, thief->bytes, sizeof(thief->bytes)) > 0)
			continue;
	}
	assert_in_range(ha_engine_event_count(crew[1].engine), before + 1, before + 25);
	hang_up(&run[0]);
	hang_up(&run[1]);
}

static void
test_a_removed_witness_is_nobody(void **state)
{
	HaId leader = crew_leader();
	const HaNode *node = ha_engine_node(crew[leader].engine);
	HaTerm term = node->hard.term;
	Caller thief = call_as_thief(leader, 99);
	Caller caller = call(leader);

	(void) state;
	CREW_UNTIL(request(&caller, (HaRequest){.kind = HA_REQUEST_DROP_MEMBER, .number = 1, .member.id = 3}).answer ==
			   HA_ANSWER_DONE);
	CREW_UNTIL(ha_config_member(&node->hard.config, 3) == NULL);
	say(&thief, (HaMessage){.type = HA_MESSAGE_HEARTBEAT, .term = term, .election_timeout_ms = 2000});
	say(&thief, (HaMessage){.type = HA_MESSAGE_HEARTBEAT_R, .term = term + 1});
	assert_int_equal(node->role, HA_ROLE_LEADER);
	CREW_UNTIL(ha_tls_receive(thief.session.tls, thief.bytes, sizeof(thief.bytes)) == 0);
	hang_up(&thief);
	hang_up(&caller);
}

/* ---- Events ---- */

static bool
same_events(void)
{
	uint32_t count = ha_engine_event_count(crew[1].engine);

	for (HaId id = 2; id <= 3; id++)
	{
		uint32_t same = 0;

		for (uint32_t i = 0; i < ha_engine_event_count(crew[id].engine); i++)
		{
			const HaEventKey *key = &ha_engine_event(crew[id].engine, i)->key;

			if (id == 3 && key->origin == 3)
				continue; /* a witness's own stay with it */
			if (same == count || ha_event_compare(&ha_engine_event(crew[1].engine, same++)->key, key) != 0)
				return false;
		}
		if (same != count)
			return false;
	}
	return true;
}

static void
test_events_are_the_same_everywhere(void **state)
{
	uint32_t heard;
	HaUs begun_us;

	(void) state;
	CREW_UNTIL(same_events());
	assert_true(ha_engine_event_count(crew[1].engine) > 5);
	assert_null(ha_engine_event(crew[1].engine, HA_EVENTS_KEPT));
	heard = crew[3].heard_events;
	ha_engine_say(crew[1].engine, HA_EVENT(HA_EV_HOOK_EXITED, "promote", "0", "1"));
	CREW_UNTIL(crew[3].heard_events > heard);
	CREW_UNTIL(same_events());

	/* A member that was away gets what it missed when it comes back. */
	crew_kill(3);
	ha_engine_say(crew[2].engine, HA_EVENT(HA_EV_HOOK_EXITED, "promote", "0", "1"));
	crew_start(3);
	begun_us = ha_clock_now().boot_us;
	CREW_UNTIL(same_events());
	assert_true(ha_clock_now().boot_us - begun_us < 5000 * HA_US_PER_MS);
}

/* ---- What must end the process ---- */

static int
pass(int fd)
{
	(void) fd;
	return 0;
}

static int
pass_range(int fd, off_t offset, off_t length)
{
	(void) fd;
	(void) offset;
	(void) length;
	return 0;
}

static int
pass_advice(int fd, off_t offset, off_t length, int advice)
{
	(void) advice;
	return pass_range(fd, offset, length);
}

static ssize_t
refuse_to_write(int fd, const void *bytes, size_t count, off_t offset)
{
	(void) fd;
	(void) bytes;
	(void) count;
	(void) offset;
	errno = EIO;
	return -1;
}

static void
exit_42(void *self, const char *text)
{
	(void) self;
	_exit(strstr(text, "could not save the member state") != NULL ? 42 : 1);
}

static void
test_a_broken_disk_ends_it(void **state)
{
	static HaStoreCalls calls = {pread, refuse_to_write, pass, pass, pass_range, pass_advice};
	HaId leader = crew_leader();
	HaWorld world = {.fatal = exit_42};
	HaEngineOptions options = {.store = &crew[3].store,
							   .keys = {.key = *crew_key()},
							   .times = {.election_timeout_ms = CREW_ELECTION_TIMEOUT_MS,
										 .heartbeat_interval_ms = CREW_HEARTBEAT_MS}};
	char error[256];
	int status;
	pid_t pid;

	(void) state;
	assert_in_range(leader, 1, 2);
	crew_kill(3);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0)
	{
		if (ha_store_open(&crew[3].store, crew[3].folder.path, &calls) != HA_STORE_OK)
			_exit(2);
		(void) ha_engine_open(&options, &world, error, sizeof(error));
		_exit(3);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 42);
	crew_start(3);
	CREW_UNTIL(crew_leader() != 0 && crew_agrees(crew_leader()));
}

static void
test_what_can_not_be_opened(void **state)
{
	HaWorld world = {.fatal = exit_42};
	HaEngineOptions options = {.store = &crew[3].store,
							   .listen_host = "no host",
							   .times = {.election_timeout_ms = CREW_ELECTION_TIMEOUT_MS,
										 .heartbeat_interval_ms = CREW_HEARTBEAT_MS}};
	char error[256] = "";

	(void) state;
	crew_kill(3);
	assert_int_equal(ha_store_open(&crew[3].store, crew[3].folder.path, NULL), HA_STORE_OK);
	assert_null(ha_engine_open(&options, &world, error, sizeof(error)));
	assert_non_null(strstr(error, "not valid"));
	ha_store_close(&crew[3].store);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_a_leader_over_real_sockets, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_leader_dies, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_resignation, setup, teardown),
		cmocka_unit_test_setup_teardown(test_an_operator_sees_the_cluster, setup, teardown),
		cmocka_unit_test_setup_teardown(test_requests_find_the_leader, setup, teardown),
		cmocka_unit_test_setup_teardown(test_own_requests_are_passed_on, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_witness_writes_no_configuration, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_witness_leaves_nothing_behind, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_witness_pushes_no_events_out, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_removed_witness_is_nobody, setup, teardown),
		cmocka_unit_test_setup_teardown(test_events_are_the_same_everywhere, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_broken_disk_ends_it, setup, teardown),
		cmocka_unit_test_setup_teardown(test_what_can_not_be_opened, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
