/*
 * bound_file.c: see bound_file.h.
 */
#include "member/bound_file.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/pure/checksum.h"
#include "peer/pure/frame.h"

#define FORMAT 1
#define OFFSET_CRC (HA_BOUND_SLOT_SIZE - 4)
#define CLOSE_WAIT_S 5

static const uint8_t magic[8] = {'p', 'g', 'H', 'A', 'l', 'o', 's', 's'};

void
ha_bound_slot_encode(const HaBoundSlot *slot, uint8_t bytes[HA_BOUND_SLOT_SIZE])
{
	HaWriter writer = ha_writer(bytes, OFFSET_CRC);
	HaWriter crc = ha_writer(bytes + OFFSET_CRC, 4);

	memset(bytes, 0, HA_BOUND_SLOT_SIZE);
	ha_put_bytes(&writer, magic, sizeof(magic));
	ha_put_u32(&writer, FORMAT);
	ha_put_u64(&writer, slot->sequence);
	ha_put_uuid(&writer, &slot->incarnation);
	ha_put_loss_bound(&writer, &slot->bound);
	ha_put_bool(&writer, slot->left_early);
	ha_put_term(&writer, slot->synchronous_term);
	ha_put_u32(&crc, ha_checksum_crc32c(bytes, OFFSET_CRC));
}

bool
ha_bound_slot_decode(const uint8_t bytes[HA_BOUND_SLOT_SIZE], HaBoundSlot *slot)
{
	HaReader reader = ha_reader(bytes + sizeof(magic), OFFSET_CRC - sizeof(magic));
	HaReader crc = ha_reader(bytes + OFFSET_CRC, 4);

	if (memcmp(bytes, magic, sizeof(magic)) != 0 || ha_get_u32(&reader) != FORMAT ||
		ha_get_u32(&crc) != ha_checksum_crc32c(bytes, OFFSET_CRC))
		return false;
	slot->sequence = ha_get_u64(&reader);
	slot->incarnation = ha_get_uuid(&reader);
	ha_get_loss_bound(&reader, &slot->bound);
	slot->left_early = ha_get_bool(&reader);
	slot->synchronous_term = ha_get_term(&reader);
	return !reader.bad;
}

/* A missing slot is allocated now, so that later writes succeed on a full disk. */
static void
read_slot(HaBoundFile *file, int directory, off_t offset)
{
	HaBoundSlot slot;
	ssize_t length = pread(file->fd, file->bytes, HA_BOUND_SLOT_SIZE, offset);

	if (length < HA_BOUND_SLOT_SIZE)
	{
		memset(file->bytes, 0, HA_BOUND_SLOT_SIZE);
		if (length < 0 || pwrite(file->fd, file->bytes, HA_BOUND_SLOT_SIZE, offset) < 0 || fsync(directory) != 0)
			file->error = errno;
	}
	else if (ha_bound_slot_decode(file->bytes, &slot) && ha_uuid_equal(&slot.incarnation, &file->slot.incarnation) &&
			 slot.sequence > file->slot.sequence)
		file->slot = slot;
}

void
ha_bound_file_open(HaBoundFile *file, const char *directory, const HaUuid *incarnation)
{
	int parent = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	*file = (HaBoundFile){.fd = -1, .slot.incarnation = *incarnation};
	if (parent >= 0)
		file->fd = openat(parent, HA_BOUND_FILE, O_RDWR | O_CREAT | O_DSYNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (file->fd < 0)
		file->error = errno;
	else
	{
		read_slot(file, parent, 0);
		read_slot(file, parent, HA_BOUND_SLOT_SIZE);
	}
	if (parent >= 0)
		close(parent);
}

HaTerm
ha_bound_file_synchronous_term(const char *directory, const HaUuid *incarnation)
{
	HaBoundFile file;

	ha_bound_file_open(&file, directory, incarnation);
	if (file.fd >= 0)
		close(file.fd);
	return file.slot.synchronous_term;
}

/* The next write goes to the same slot again: the other one holds the last good bound. */
static void
write_failed(HaBoundFile *file, int error)
{
	file->error = error;
	file->slot.sequence--;
}

static bool
write_ended(HaBoundFile *file)
{
	int error;

	if (!file->writing)
		return true;
	error = aio_error(&file->request);
	if (error == EINPROGRESS)
		return false;
	file->writing = false;
	file->error = 0;
	if (aio_return(&file->request) != HA_BOUND_SLOT_SIZE)
		write_failed(file, error != 0 ? error : ENOSPC);
	return true;
}

void
ha_bound_file_update(HaBoundFile *file, const HaNode *node)
{
	const HaLossBound *bound = &node->bound;
	const HaLossBound *stored = &file->slot.bound;

	if (file->fd < 0 || !write_ended(file))
		return;
	if (file->error == 0 && ha_position_compare(bound->required, stored->required) == 0 &&
		bound->term == stored->term && node->left_early == file->slot.left_early &&
		node->synchronous_term == file->slot.synchronous_term)
		return;
	file->slot.sequence++;
	file->slot.bound = *bound;
	file->slot.left_early = node->left_early;
	file->slot.synchronous_term = node->synchronous_term;
	ha_bound_slot_encode(&file->slot, file->bytes);
	file->request = (struct aiocb){
		.aio_fildes = file->fd,
		.aio_offset = (off_t) (file->slot.sequence % 2) * HA_BOUND_SLOT_SIZE,
		.aio_buf = file->bytes,
		.aio_nbytes = HA_BOUND_SLOT_SIZE,
		.aio_sigevent.sigev_notify = SIGEV_NONE,
	};
	file->writing = aio_write(&file->request) == 0;
	if (!file->writing)
		write_failed(file, errno);
}

static bool
await_write(HaBoundFile *file)
{
	const struct aiocb *requests[] = {&file->request};

	if (file->writing)
		(void) aio_suspend(requests, 1, &(struct timespec){.tv_sec = CLOSE_WAIT_S});
	return write_ended(file);
}

void
ha_bound_file_flush(HaBoundFile *file, const HaNode *node)
{
	if (!await_write(file))
		return;
	ha_bound_file_update(file, node);
	(void) await_write(file);
}

bool
ha_bound_file_close(HaBoundFile *file)
{
	if (!await_write(file))
		return false;
	if (file->fd >= 0)
		close(file->fd);
	file->fd = -1;
	return true;
}
