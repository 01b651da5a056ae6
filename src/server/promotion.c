/*
 * promotion.c: see promotion.h.
 */
#include "server/compat.h"

#include "server/promotion.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "server/shmem.h"

static struct sigaction promote; /* PostgreSQL's handler */

static void
on_signal(int signal_number, siginfo_t *info, void *context)
{
	int saved = errno;

	if (pg_atomic_read_u32(&ha_shmem->promotion_asked) != 0)
		ha_call_handler(&promote, signal_number, info, context);
	else
	{
		unlink(PROMOTE_SIGNAL_FILE);
		pg_atomic_write_u32(&ha_shmem->promotion_refused, 1);
	}
	errno = saved;
}

void
ha_promotion_guard(void)
{
	struct sigaction action;

	if (promote.sa_handler != NULL || ha_shmem == NULL || sigaction(SIGUSR2, NULL, &action) != 0 ||
		action.sa_handler == SIG_DFL || action.sa_handler == SIG_IGN)
		return;
	promote = action;
	action.sa_sigaction = on_signal;
	action.sa_flags |= SA_SIGINFO;
	sigaction(SIGUSR2, &action, NULL);
}

bool
ha_promotion_ask(void)
{
	int fd;

	pg_atomic_write_u32(&ha_shmem->promotion_asked, 1);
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
	unlink(PROMOTE_SIGNAL_FILE);
	pg_atomic_write_u32(&ha_shmem->promotion_asked, 0);
}

void
ha_promotion_look(void)
{
	if (pg_atomic_exchange_u32(&ha_shmem->promotion_refused, 0) == 0)
		return;
	ha_shmem_say(HA_EVENT_KIND_SERVER, HA_SEVERITY_WARNING, "a promotion by hand was passed over");
	ereport(WARNING,
			(errmsg("pg_haops: a promotion by hand is passed over: only the cluster makes a leader"),
			 errhint(
				 "\"pg_haops switchover --to\" makes this member the leader; without a majority, \"pg_haops failover "
				 "--force\" does.")));
}
