/*
 * watchdog.c: see watchdog.h.
 */
#include "runtime/server/compat.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "fence/server/gate.h"
#include "runtime/server/shmem.h"
#include "cluster/server/watchdog.h"
#include "storage/proc.h"
#include "utils/wait_event.h"

#define LOOK_US (200 * HA_US_PER_MS)
#define STANDBY_LOG_US (2000 * HA_US_PER_MS)
#define PAUSE_US (2000 * HA_US_PER_MS)

/* The kernel's letter for what a process does; 0 when it can't be told. /proc is no disk. */
static char
state_of(pid_t pid)
{
	char path[32];
	char text[128];
	char *name_end;
	ssize_t length;
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int) pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;
	length = read(fd, text, sizeof(text) - 1);
	close(fd);
	text[Max(length, 0)] = '\0';
	name_end = strrchr(text, ')');
	return name_end != NULL && name_end[1] == ' ' ? name_end[2] : 0;
}

static bool
postmaster_stopped(void)
{
	char state = state_of(PostmasterPid);

	return state == 'T' || state == 't';
}

/*
 * Is there WAL that is not on the disk, and has none reached it since the last look? Only then the WAL writer is woken:
 * on a busy server its flush would be one more that commits wait behind.
 */
static bool
wal_stands_still(void)
{
	static HaLsn last = 0;
	HaLsn flushed = GetFlushRecPtr(NULL);
	bool still = flushed == last && flushed < ha_gate_wal_end();

	last = flushed;
	return still;
}

/* Synchronizing a file is left out: it takes as long as the file has dirty pages. */
static bool
waits_for_data_file(const PGPROC *proc)
{
	uint32 event = proc->wait_event_info;

	return proc->pid != 0 &&
		(event == WAIT_EVENT_DATA_FILE_READ || event == WAIT_EVENT_DATA_FILE_WRITE ||
		 event == WAIT_EVENT_DATA_FILE_EXTEND);
}

/* How often a process has gone to sleep, which stays the same while one system call hangs; 0 = not known. */
static uint64
sleep_count(pid_t pid)
{
	static const char key[] = "\nvoluntary_ctxt_switches:";
	char path[32];
	char text[8192];
	const char *found;
	ssize_t length;
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/status", (int) pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;
	length = read(fd, text, sizeof(text) - 1);
	close(fd);
	text[Max(length, 0)] = '\0';
	found = strstr(text, key);
	return found != NULL ? strtoull(found + strlen(key), NULL, 10) : 0;
}

/*
 * Has the process that waited for a data file at the last look not woken since? With pg_wal on a disk of its own, that
 * is the only sign of a volume that hangs. One process is watched at a time, and the next one as soon as it moves.
 */
static bool
data_file_stands_still(void)
{
	static uint32 watched = 0;
	static pid_t pid = 0;
	static uint64 sleeps = 0;
	const PGPROC *procs = ProcGlobal->allProcs;

	if (sleeps != 0 && procs[watched].pid == pid && waits_for_data_file(&procs[watched]) &&
		sleep_count(pid) == sleeps && state_of(pid) == 'D')
		return true;
	sleeps = 0;
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		watched = (watched + 1) % ProcGlobal->allProcCount;
		if (waits_for_data_file(&procs[watched]))
		{
			pid = procs[watched].pid;
			sleeps = sleep_count(pid);
			break;
		}
	}
	return false;
}

/* How much waits in the pipe or socket to which standard error leads. */
static int
log_waiting_bytes(void)
{
	int bytes = 0;

	if (ioctl(STDERR_FILENO, TIOCOUTQ, &bytes) != 0)
		(void) ioctl(STDERR_FILENO, FIONREAD, &bytes);
	return bytes;
}

/*
 * Does nobody read the log any more? Each process that writes to it would hang, and with log_statement that is every
 * one. The log collector reads a pipe, to which the standard error of all processes leads. Any role can keep that pipe
 * full; so a line of our own is sent after the others. The log is only slow when that gets in, and no more is waiting
 * than before: a pipe that is called full may have room for a short line.
 */
static bool
log_stands_still(HaUs now_us, HaUs since_us, HaUs limit_us)
{
	static uint32 last_written = 0;
	static int last_bytes = 0;
	static HaUs tried_us = 0;
	struct pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT};
	uint32 written = pg_atomic_read_u32(&ha_shmem->log_written);
	bool full = poll(&log, 1, 0) == 0;
	int bytes = full ? log_waiting_bytes() : 0;
	bool still = full && bytes >= last_bytes && (written == last_written || bytes > last_bytes);

	last_written = written;
	last_bytes = bytes;
	if (still && since_us > tried_us && now_us - since_us >= limit_us / 4)
	{
		ha_shmem_log(HA_SEVERITY_INFO, "log messages are produced faster than they can be written");
		tried_us = now_us;
	}
	return still;
}

/* True when the sign has been there at every look since limit_us ago. */
static bool
lasts(bool sign, HaUs *since_us, HaUs now_us, HaUs limit_us)
{
	if (!sign)
		*since_us = 0;
	else if (*since_us == 0)
		*since_us = now_us;
	return sign && now_us - *since_us >= limit_us;
}

HaStall
ha_watchdog_trouble(HaUs now_us, uint32_t limit_ms)
{
	static HaUs looked_us = 0;
	static HaUs wal_since_us = 0;
	static HaUs data_since_us = 0;
	static HaUs stopped_since_us = 0;
	static HaUs log_since_us = 0;
	static HaStall trouble = HA_STALL_NONE;
	HaUs limit_us = limit_ms * HA_US_PER_MS;

	if (limit_ms == 0)
		return HA_STALL_NONE;
	if (now_us - looked_us < LOOK_US)
		return trouble;
	if (now_us - looked_us > PAUSE_US)
		wal_since_us = data_since_us = stopped_since_us = log_since_us = 0;
	looked_us = now_us;
	trouble = HA_STALL_NONE;
	if (lasts(data_file_stands_still(), &data_since_us, now_us, HA_WATCHDOG_DATA_FACTOR * limit_us))
		trouble = HA_STALL_DATA;
	if (lasts(wal_stands_still(), &wal_since_us, now_us, limit_us))
		trouble = HA_STALL_WAL;
	if (lasts(postmaster_stopped(), &stopped_since_us, now_us, limit_us))
		trouble = HA_STALL_POSTMASTER;
	if (lasts(log_stands_still(now_us, log_since_us, limit_us), &log_since_us, now_us, limit_us))
		trouble = HA_STALL_LOG;
	return trouble;
}

bool
ha_watchdog_log_hangs(HaUs now_us)
{
	static HaUs looked_us = 0;
	static HaUs since_us = 0;
	static bool hangs = false;

	if (now_us - looked_us < LOOK_US)
		return hangs;
	looked_us = now_us;
	hangs = lasts(log_stands_still(now_us, since_us, STANDBY_LOG_US), &since_us, now_us, STANDBY_LOG_US);
	return hangs;
}
