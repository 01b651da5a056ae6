/*
 * board.h: a page of memory that the server writes and its web process reads.
 *
 * It is no part of PostgreSQL's shared memory, and holds no secret. The reader gets a descriptor that the kernel has
 * sealed against writing (from Linux 5.1 on), so nothing that happens to it reaches the server. Neither side ever
 * waits for the other.
 */
#ifndef HA_IO_BOARD_H
#define HA_IO_BOARD_H

#include <limits.h>

#include "ops/snapshot.h"

/* What is served. */
#define HA_WEB_HEALTH 0x1
#define HA_WEB_METRICS 0x2
#define HA_WEB_CLUSTER 0x4

/* Written only while no web process runs. */
typedef struct HaWebSettings
{
	char host[HA_HOST_SIZE]; /* numeric */
	uint16_t port;
	unsigned parts; /* HA_WEB_... */
	char cluster[64];
	char cert_file[PATH_MAX]; /* empty = no TLS */
	char key_file[PATH_MAX];
	char password_file[PATH_MAX]; /* empty = nobody is asked for a password */
} HaWebSettings;

typedef struct HaBoard HaBoard;

/* For the writer and the processes that it forks; *fd is the reader's. NULL with errno. */
extern HaBoard *ha_board_make(int *fd);

/* For the reader. NULL if `fd` is no board of this build. */
extern const HaBoard *ha_board_open(int fd);

/* ---- Writing ---- */

/* As new, but for the settings. */
extern void ha_board_clear(HaBoard *board);

extern void ha_board_put_settings(HaBoard *board, const HaWebSettings *settings);

/* Every reading that begins after this has returned sees it. */
extern void ha_board_put_lease(HaBoard *board, HaUs until_us);

/* All but what is "of this moment". One process at a time. */
extern void ha_board_put_snapshot(HaBoard *board, const HaSnapshot *snapshot);

/* ---- Reading ---- */

extern const HaWebSettings *ha_board_settings(const HaBoard *board);

/* The lease is read last, and the clock after it (R21). */
extern void ha_board_read(const HaBoard *board, HaSnapshot *snapshot);

#endif
