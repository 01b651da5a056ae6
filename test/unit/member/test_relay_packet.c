/*
 * test_relay_packet.c: a relay that restarts after a package upgrade serves the running server of the last release.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <sys/socket.h>
#include <unistd.h>

#include "member/relay_packet.h"

/* Release 1.3 writes this layout. */
static size_t
old_packet(const HaMessage *message, uint8_t bytes[HA_FRAME_MAX])
{
	HaWriter writer = ha_writer(bytes, HA_FRAME_MAX);

	writer.version = 3;
	ha_put_u8(&writer, 1);
	ha_put_u32(&writer, HA_RELAY_MESSAGE);
	ha_put_uuid(&writer, &(HaUuid){{0}});
	ha_put_id(&writer, message->from);
	ha_put_uuid(&writer, &message->incarnation);
	ha_put_u64(&writer, message->run);
	ha_put_id(&writer, message->to);
	ha_put_message(&writer, message);
	ha_put_bool(&writer, false);
	assert_false(writer.bad);
	return writer.used;
}

static void
test_answers_in_the_format_of_the_question(void **)
{
	static HaRelayPacket packet;
	static uint8_t asked[HA_FRAME_MAX];
	static uint8_t answered[HA_FRAME_MAX];
	const HaSummary summary = {.id = 1};
	const HaMessage heartbeat = {.type = HA_MESSAGE_HEARTBEAT,
								 .from = 1,
								 .to = 3,
								 .summary_count = 1,
								 .summary = &summary};
	size_t length = old_packet(&heartbeat, asked);
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM, 0, ends), 0);
	assert_int_equal(send(ends[0], asked, length, 0), length);
	assert_true(ha_relay_packet_receive(ends[1], &packet));
	assert_int_equal(packet.kind, HA_RELAY_MESSAGE);
	ha_relay_packet_send(ends[1], &packet);
	assert_int_equal(recv(ends[0], answered, sizeof(answered), MSG_DONTWAIT), length);
	assert_memory_equal(answered, asked, length);
	close(ends[0]);
	close(ends[1]);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_answers_in_the_format_of_the_question)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
