/*
 * relay_packet.c: see relay_packet.h.
 */
#include "member/relay_packet.h"

#include <sys/socket.h>

/*
 * After a package upgrade, a relay that restarts is newer than the running server. So it answers in the format that it
 * was asked in. The formats differ only in the protocol of a message or a status, and other packets keep the first one.
 */
#define FORMAT_OF_PROTOCOL_3 1
#define FORMAT_NEWEST 2

static uint8_t format_of_other_end = FORMAT_NEWEST;

static bool
depends_on_protocol(HaRelayKind kind)
{
	return kind == HA_RELAY_MESSAGE || kind == HA_RELAY_LOOK;
}

static uint16_t
protocol_of(uint8_t format)
{
	if (format == FORMAT_OF_PROTOCOL_3)
		return 3;
	return HA_FRAME_VERSION_MAX;
}

static void
put_message(HaWriter *writer, const HaMessage *message)
{
	ha_put_id(writer, message->from);
	ha_put_uuid(writer, &message->incarnation);
	ha_put_u64(writer, message->run);
	ha_put_id(writer, message->to);
	ha_put_message(writer, message);
	ha_put_bool(writer, message->needs_arbiter);
}

static void
get_message(HaReader *reader, HaMessageBox *box)
{
	HaFrameHead head = {.from.id = ha_get_id(reader)};

	head.from.incarnation = ha_get_uuid(reader);
	head.from.run = ha_get_u64(reader);
	head.to = ha_get_id(reader);
	ha_get_message(reader, &head, box);
	box->message.needs_arbiter = ha_get_bool(reader);
}

void
ha_relay_packet_send(int socket, const HaRelayPacket *packet)
{
	uint8_t bytes[HA_FRAME_MAX];
	HaWriter writer = ha_writer(bytes, sizeof(bytes));
	uint8_t format = FORMAT_OF_PROTOCOL_3;

	if (depends_on_protocol(packet->kind))
		format = format_of_other_end;
	writer.version = protocol_of(format);
	ha_put_u8(&writer, format);
	ha_put_u32(&writer, packet->kind);
	ha_put_uuid(&writer, &packet->arbiter);
	if (packet->kind == HA_RELAY_MESSAGE)
		put_message(&writer, &packet->box.message);
	else if (packet->kind == HA_RELAY_LOOK)
	{
		ha_put_bool(&writer, packet->idle);
		ha_put_status(&writer, &packet->status);
	}
	else if (packet->kind == HA_RELAY_HEALTH)
	{
		ha_put_bool(&writer, packet->usable);
		ha_put_text(&writer, packet->problem, sizeof(packet->problem));
	}
	if (!writer.bad)
		(void) send(socket, bytes, writer.used, MSG_DONTWAIT | MSG_NOSIGNAL);
}

bool
ha_relay_packet_receive(int socket, HaRelayPacket *packet)
{
	uint8_t bytes[HA_FRAME_MAX];
	ssize_t size = recv(socket, bytes, sizeof(bytes), MSG_DONTWAIT);
	HaReader reader = ha_reader(bytes, size > 0 ? (size_t) size : 0);
	uint8_t format = ha_get_u8(&reader);

	reader.version = protocol_of(format);
	packet->kind = (HaRelayKind) ha_get_u32_max(&reader, HA_RELAY_MESSAGE);
	packet->arbiter = ha_get_uuid(&reader);
	if (packet->kind == HA_RELAY_MESSAGE)
		get_message(&reader, &packet->box);
	else if (packet->kind == HA_RELAY_LOOK)
	{
		packet->idle = ha_get_bool(&reader);
		ha_get_status(&reader, &packet->status);
	}
	else if (packet->kind == HA_RELAY_HEALTH)
	{
		packet->usable = ha_get_bool(&reader);
		ha_get_text(&reader, packet->problem, sizeof(packet->problem));
	}
	if (format < FORMAT_OF_PROTOCOL_3 || format > FORMAT_NEWEST || !ha_reader_done(&reader))
		packet->kind = HA_RELAY_INVALID;
	if (depends_on_protocol(packet->kind))
		format_of_other_end = format;
	return size > 0;
}
