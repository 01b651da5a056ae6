/*
 * promotion.c: see promotion.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/promotion.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/transam.h"
#include "access/xlogrecovery.h"
#include "common/file_perm.h"
#include "common/files.h"
#include "replication/server/shmem.h"
#include "runtime/server/shmem.h"
#include "storage/fd.h"
#include "storage/ipc.h"

static struct sigaction promote; /* PostgreSQL's handler */

static void
on_signal(int signal_number, siginfo_t *info, void *context)
{
	int saved = errno;

	if (pg_atomic_read_u32(&ha_replication_shmem->promotion_asked) != 0)
		ha_call_handler(&promote, signal_number, info, context);
	else
	{
		(void) unlink(PROMOTE_SIGNAL_FILE);
		pg_atomic_write_u32(&ha_replication_shmem->promotion_refused, 1);
	}
	errno = saved;
}

void
ha_promotion_leave_signal(int code, Datum arg)
{
	if (mknod(STANDBY_SIGNAL_FILE, S_IFREG | pg_file_create_mode, 0) == 0)
		(void) ha_files_sync_directory(".", HA_FILE_WARN);
}

void
ha_promotion_guard(void)
{
	struct sigaction action;

	if (promote.sa_handler != NULL || ha_shmem == NULL || sigaction(SIGUSR2, NULL, &action) != 0 ||
		action.sa_handler == SIG_DFL || action.sa_handler == SIG_IGN)
		return;
	on_proc_exit(ha_promotion_leave_signal, (Datum) 0);
	promote = action;
	action.sa_sigaction = on_signal;
	action.sa_flags |= SA_SIGINFO;
	sigaction(SIGUSR2, &action, NULL);
}

#define OID_STEP (2 * 8192) /* twice what PostgreSQL takes with one record */
#define OID_STEPS_MAX 32

/*
 * E37: files are made before the record that takes their numbers is flushed (XLogPutNextOid(), 15 to 19). A leader that
 * crashed may keep them without any WAL to rewind, and would replay this one's tables into them. So numbers are left
 * out, and not as many as the leaders before have left out from the same place. No lock is needed: nobody takes an OID
 * before the promotion. 083_foreign_files.pl watches it.
 */
static void
skip_oids(HaTli tli)
{
	ha_next_oid = Max(ha_next_oid, FirstNormalObjectId) + OID_STEP * (1 + tli % OID_STEPS_MAX);
}

bool
ha_promotion_ask(HaTli tli)
{
	int fd;

	if (pg_atomic_read_u32(&ha_replication_shmem->promotion_asked) == 0 && RecoveryInProgress())
		skip_oids(tli);
	pg_atomic_write_u32(&ha_replication_shmem->promotion_asked, 1);
	ha_shmem_wake(&ha_shmem->maintenance_proc); /* horizon.h */
	fd = open(PROMOTE_SIGNAL_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
	if (fd >= 0)
		close(fd);
	kill(PostmasterPid, SIGUSR1);
	return fd >= 0;
}

void
ha_promotion_end(void)
{
	ha_files_discard(PROMOTE_SIGNAL_FILE);
	pg_atomic_write_u32(&ha_replication_shmem->promotion_asked, 0);
}

void
ha_promotion_look(void)
{
	/* After the end of recovery it was a late signal of our own. */
	if (pg_atomic_exchange_u32(&ha_replication_shmem->promotion_refused, 0) == 0 || !RecoveryInProgress())
		return;
	ha_shmem_say(HA_EVENT(HA_EV_PROMOTION_IGNORED));
	ereport(WARNING,
			(errmsg("pg_haops: ignored a manual promotion request: a member is promoted only by an election"),
			 errhint("To make this member the leader, run \"pg_haops switchover --to\" with its name. Without a "
					 "majority, run \"pg_haops failover --force\".")));
}

void
ha_promotion_keep_standby_signal(void)
{
	static bool complained = false;
	int fd;
	bool ok;

	if (access(STANDBY_SIGNAL_FILE, F_OK) == 0)
		return;
	fd = open(STANDBY_SIGNAL_FILE, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, pg_file_create_mode);
	ok = fd >= 0 && close(fd) == 0;
	if (ok)
		fsync_fname(".", true);
	else if (!complained)
		ereport(WARNING,
				(errcode_for_file_access(), errmsg("pg_haops: could not create \"%s\": %m", STANDBY_SIGNAL_FILE)));
	complained = !ok;
}

bool
ha_promotion_takes_timeline(const ErrorData *error)
{
	return error->elevel == LOG && error->funcname != NULL && strcmp(error->funcname, "StartupXLOG") == 0 &&
		PromoteIsTriggered() && RecoveryInProgress();
}
