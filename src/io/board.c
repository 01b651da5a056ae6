/*
 * board.c: see board.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "io/board.h"
#include "io/clock.h"

#define TRIES_MAX 1000

struct HaBoard
{
	_Atomic HaUs lease_until_us;
	_Atomic uint64_t version; /* snapshot[version & 1] is whole: the writer may be stopped in the other one */
	HaSnapshot snapshot[2];
	HaWebSettings settings;
};

HaBoard *
ha_board_make(int *fd)
{
	HaBoard *board = MAP_FAILED;

	*fd = memfd_create("pg_haops board", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (*fd < 0)
		return NULL;
	if (posix_fallocate(*fd, 0, sizeof(*board)) == 0)
		board = mmap(NULL, sizeof(*board), PROT_READ | PROT_WRITE, MAP_SHARED, *fd, 0);
	if (board == MAP_FAILED)
	{
		close(*fd);
		errno = ENOMEM;
		return NULL;
	}
	(void) fcntl(*fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW);
	(void) fcntl(*fd, F_ADD_SEALS, F_SEAL_FUTURE_WRITE);
	return board;
}

const HaBoard *
ha_board_open(int fd)
{
	struct stat about;
	const HaBoard *board = MAP_FAILED;

	if (fstat(fd, &about) == 0 && about.st_size == sizeof(*board))
		board = mmap(NULL, sizeof(*board), PROT_READ, MAP_SHARED, fd, 0);
	return board != MAP_FAILED ? board : NULL;
}

void
ha_board_clear(HaBoard *board)
{
	static const HaSnapshot none;

	ha_board_put_lease(board, 0);
	ha_board_put_snapshot(board, &none);
}

void
ha_board_put_settings(HaBoard *board, const HaWebSettings *settings)
{
	board->settings = *settings;
}

void
ha_board_put_lease(HaBoard *board, HaUs until_us)
{
	atomic_store(&board->lease_until_us, until_us);
}

void
ha_board_put_snapshot(HaBoard *board, const HaSnapshot *snapshot)
{
	uint64_t version = atomic_load(&board->version) + 1;

	atomic_thread_fence(memory_order_release);
	board->snapshot[version & 1] = *snapshot;
	atomic_store(&board->version, version);
}

const HaWebSettings *
ha_board_settings(const HaBoard *board)
{
	return &board->settings;
}

void
ha_board_read(const HaBoard *board, HaSnapshot *snapshot)
{
	bool whole = false;

	for (int i = 0; !whole && i < TRIES_MAX; i++)
	{
		uint64_t version = atomic_load(&board->version);

		*snapshot = board->snapshot[version & 1];
		atomic_thread_fence(memory_order_acquire);
		whole = atomic_load(&board->version) == version;
	}
	if (!whole)
		memset(snapshot, 0, sizeof(*snapshot));
	snapshot->lease_until_us = atomic_load(&board->lease_until_us);
	snapshot->now_us = ha_clock_boot_us();
}
