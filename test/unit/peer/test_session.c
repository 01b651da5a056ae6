/*
 * test_session.c: the handshake, and what can not be forged, replayed or sent back (S58). The test is the wire between
 * the two ends.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "peer/session.h"
#include "test/unit/support/sample.h"

typedef struct End
{
	HaSelf self;
	HaSession session;
	int fd[2];			/* its socket, and the wire's end of that */
	uint8_t said[4096]; /* on the wire, since it was connected */
	size_t said_bytes;
} End;

static End i; /* calls */
static End a; /* answers */
static HaHello offered;

static HaSelf
sample_self(HaId id)
{
	HaSelf self = {.system_id = 5, .identity = {id, sample_uuid((uint8_t) id), 3}};

	self.cluster = sample_uuid(0xC1);
	memset(self.key.byte, 0x5A, sizeof(self.key.byte));
	return self;
}

static int
two_members(void **state)
{
	(void) state;
	i.self = sample_self(1);
	a.self = sample_self(2);
	offered = (HaHello){HA_FRAME_VERSION_MIN, HA_FRAME_VERSION_MAX};
	return 0;
}

static int
new_socket(End *end)
{
	ha_session_end(&end->session);
	for (int k = 0; k < 2 && end->fd[k] != 0; k++)
		close(end->fd[k]);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, end->fd), 0);
	end->said_bytes = 0;
	return end->fd[0];
}

/* What an end has sent since the last call. */
static HaWriter
overhear(End *from)
{
	uint8_t *at = from->said + from->said_bytes;
	ssize_t got = read(from->fd[1], at, sizeof(from->said) - from->said_bytes);
	HaWriter heard = ha_writer(at, got > 0 ? (size_t) got : 0);

	from->said_bytes += heard.size;
	return heard;
}

static void
deliver(End *to, HaWriter heard)
{
	assert_int_equal(write(to->fd[1], heard.data, heard.size), heard.size);
}

static bool
secure(HaId to)
{
	assert_true(ha_session_call(&i.session, &i.self, new_socket(&i), to));
	assert_true(ha_session_answer(&a.session, &a.self, new_socket(&a)));
	for (int flight = 0; flight < 2; flight++)
	{
		if (ha_tls_handshake(i.session.tls) < 0 && errno == EKEYREJECTED)
			return false;
		deliver(&a, overhear(&i));
		assert_int_equal(ha_tls_handshake(a.session.tls) > 0, flight == 1);
		deliver(&i, overhear(&a));
	}
	return true;
}

/* The whole handshake; both ends say the same of it. */
static HaFrameError
greet(HaId to)
{
	uint8_t bytes[HA_FRAME_HELLO_MAX];
	HaWriter writer = ha_writer(bytes, sizeof(bytes));
	HaFrameError error;

	if (!secure(to))
		return HA_FRAME_BAD_KEY;
	ha_session_begin(&i.session, HA_FRAME_HELLO, &writer);
	ha_put_hello(&writer, &offered);
	error = ha_session_accept(&a.session, &a.self, bytes, ha_frame_end(&writer));
	assert_int_equal(ha_session_confirm(&i.session, &i.self, bytes, ha_session_reply(&a.session, error, bytes)), error);
	return error;
}

static HaFrameError
pass_frame(const End *from, const End *to, HaFrameType type)
{
	uint8_t bytes[HA_FRAME_HEAD_BYTES];
	HaWriter writer = ha_writer(bytes, sizeof(bytes));
	HaFrameHead head;
	HaReader body;

	ha_session_begin(&from->session, type, &writer);
	return ha_session_open(&to->session, bytes, ha_frame_end(&writer), &head, &body);
}

static void
test_frames_are_from_who_has_greeted(void **state)
{
	(void) state;
	assert_true(secure(2));
	assert_int_equal(pass_frame(&i, &a, HA_FRAME_STATUS), HA_FRAME_BAD_ORDER);
	assert_int_equal(greet(2), HA_FRAME_OK);
	assert_false(i.session.witness || a.session.witness);
	assert_int_equal(pass_frame(&i, &a, HA_FRAME_STATUS), HA_FRAME_OK);
	assert_int_equal(pass_frame(&a, &i, HA_FRAME_STATUS), HA_FRAME_OK);
	assert_int_equal(pass_frame(&i, &a, HA_FRAME_HELLO), HA_FRAME_BAD_ORDER);
	i.session.self.id = 3;
	assert_int_equal(pass_frame(&i, &a, HA_FRAME_STATUS), HA_FRAME_BAD_HEAD);
}

static void
test_an_operator_learns_the_cluster(void **state)
{
	(void) state;
	i.self = (HaSelf){.key = a.self.key};
	assert_int_equal(greet(0), HA_FRAME_OK);
	assert_true(ha_uuid_equal(&i.session.cluster, &a.self.cluster));
	assert_int_equal(i.session.other.id, 2);

	/* A member may not leave the cluster open. */
	i.self.identity = sample_self(1).identity;
	assert_int_equal(greet(2), HA_FRAME_REFUSED_CLUSTER);
}

static void
test_refusals_say_why(void **state)
{
	i.self.cluster = sample_uuid(0xC2);
	assert_int_equal(greet(2), HA_FRAME_REFUSED_CLUSTER);
	assert_int_equal(pass_frame(&i, &a, HA_FRAME_STATUS), HA_FRAME_BAD_ORDER);

	two_members(state);
	i.self.system_id = 6; /* the other side of a major upgrade */
	assert_int_equal(greet(2), HA_FRAME_OK);
	i.self.system_id = 0; /* a witness that does not know it */
	assert_int_equal(greet(2), HA_FRAME_OK);
	assert_int_equal(greet(3), HA_FRAME_REFUSED_MEMBER);
	i.self.identity.id = 2; /* as when its own call is led back to it */
	assert_int_equal(greet(2), HA_FRAME_REFUSED_MEMBER);
}

static void
test_versions_are_negotiated(void **state)
{
	(void) state;
	offered.version_max += 5;
	assert_int_equal(greet(2), HA_FRAME_OK);
	assert_int_equal(i.session.version, HA_FRAME_VERSION_MAX);
	offered.version_min = HA_FRAME_VERSION_MAX + 1;
	assert_int_equal(greet(2), HA_FRAME_REFUSED_VERSION);
	offered = (HaHello){2, 3}; /* as release 1.3 does */
	assert_int_equal(greet(2), HA_FRAME_OK);
	assert_int_equal(i.session.version, 3);
	offered = (HaHello){2, 2};
	assert_int_equal(greet(2), HA_FRAME_REFUSED_VERSION);
}

static const char words[] = "what the members say";

static HaWriter
say_anew(void)
{
	assert_true(secure(2));
	assert_int_equal(ha_tls_send(i.session.tls, words, sizeof(words)), sizeof(words));
	return overhear(&i);
}

static bool
understands(End *end, HaWriter record)
{
	char heard[sizeof(words)];

	deliver(end, record);
	return ha_tls_receive(end->session.tls, heard, sizeof(heard)) > 0;
}

static void
test_nothing_is_read_replayed_or_changed(void **state)
{
	HaWriter record = say_anew();

	(void) state;
	assert_null(memmem(i.said, i.said_bytes, words, 8));
	assert_true(understands(&a, record));
	assert_false(understands(&a, record));
	assert_false(understands(&i, record));

	assert_true(ha_session_answer(&a.session, &a.self, new_socket(&a)));
	deliver(&a, ha_writer(i.said, i.said_bytes));
	assert_true(ha_tls_handshake(a.session.tls) < 0 && errno == EKEYREJECTED);

	for (size_t at = 0; at < record.size; at++)
	{
		record = say_anew();
		record.data[at] ^= 1;
		assert_false(understands(&a, record));
	}
}

static void
make_witness(End *witness, End *other)
{
	two_members(NULL);
	other->self.witness[witness->self.identity.id] = witness->self.identity.incarnation;
	assert_true(ha_key_derive(&other->self.key, &witness->self.identity.incarnation, &witness->self.key));
}

/* Its key is that witness's, in that life, and nobody else's: no member with data, no other witness, no operator. */
static void
test_a_witness_speaks_for_itself_alone(void **state)
{
	(void) state;
	make_witness(&a, &i);
	assert_int_equal(greet(2), HA_FRAME_OK);
	assert_true(i.session.witness);
	make_witness(&i, &a);
	assert_int_equal(greet(2), HA_FRAME_OK);
	assert_true(a.session.witness);

	i.self.identity.id = 3;
	assert_int_equal(greet(2), HA_FRAME_REFUSED_KEY);
	a.self.witness[3] = sample_uuid(77);
	assert_int_equal(greet(2), HA_FRAME_REFUSED_KEY);
	i.self.identity = (HaIdentity){0};
	assert_int_equal(greet(2), HA_FRAME_REFUSED_KEY);
	i.self.identity = (HaIdentity){1, sample_uuid(78), 3};
	assert_int_equal(greet(2), HA_FRAME_REFUSED_MEMBER);

	/* Who asks with it names the witness, by which others know that he may only look. */
	i.self.identity = (HaIdentity){.incarnation = a.self.witness[1]};
	assert_int_equal(greet(2), HA_FRAME_OK);
	assert_true(a.session.witness);
}

/* While the cluster changes its key, members that use the old one and the new one understand each other. */
static void
test_two_keys_count(void **state)
{
	(void) state;
	a.self.also = (HaKey){{77}};
	assert_int_equal(greet(2), HA_FRAME_OK);
	i.self.key = a.self.also;
	assert_int_equal(greet(2), HA_FRAME_OK);
	a.self.also = (HaKey){{0}};
	assert_int_equal(greet(2), HA_FRAME_BAD_KEY);
	assert_int_equal(a.said_bytes, 7); /* an alert, and nothing of the cluster */
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_frames_are_from_who_has_greeted, two_members),
		cmocka_unit_test_setup(test_an_operator_learns_the_cluster, two_members),
		cmocka_unit_test_setup(test_refusals_say_why, two_members),
		cmocka_unit_test_setup(test_versions_are_negotiated, two_members),
		cmocka_unit_test_setup(test_nothing_is_read_replayed_or_changed, two_members),
		cmocka_unit_test_setup(test_a_witness_speaks_for_itself_alone, two_members),
		cmocka_unit_test_setup(test_two_keys_count, two_members),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
