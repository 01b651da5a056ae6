/*
 * stream_sample.c: see stream_sample.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/stream_sample.h"

#include <netdb.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "postmaster/postmaster.h"
#include "replication/walreceiver.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "storage/spin.h"
#include "utils/backend_status.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#define STALE_SLACK_MS 5000

typedef struct Sender
{
	int pid;
	char name[HA_STREAM_NAME_SIZE]; /* empty = no standby */
} Sender;

/* A name must be one word in an event, and needs no escaping in a metric's label. */
static void
sanitize(char *name)
{
	for (; *name != '\0'; name++)
		if (IS_HIGHBIT_SET(*name) || (!isalnum((unsigned char) *name) && strchr(".-:/", *name) == NULL))
			*name = '_';
}

/* Without application_name a standby sends its cluster_name, often copied from here, or "walreceiver". */
static void
name_standby(const PgBackendStatus *process, char name[HA_STREAM_NAME_SIZE])
{
	const SockAddr *client = &process->st_clientaddr;
	const char *given = process->st_appname;

	if (given[0] != '\0' && strcmp(given, "walreceiver") != 0 && strcmp(given, cluster_name) != 0)
		strlcpy(name, given, HA_STREAM_NAME_SIZE);
	else if (client->addr.ss_family == AF_UNIX ||
			 getnameinfo((const struct sockaddr *) &client->addr, client->salen, name, HA_STREAM_NAME_SIZE, NULL, 0,
						 NI_NUMERICHOST) != 0)
		strlcpy(name, "local", HA_STREAM_NAME_SIZE);
	sanitize(name);
}

/* A WAL sender with a database serves logical replication. */
static void
identify(Sender *sender, int pid)
{
	*sender = (Sender){.pid = pid};
	for (int i = pgstat_fetch_stat_numbackends(); i > 0; i--)
	{
		const PgBackendStatus *process = ha_backend_status(i);

		if (process->st_procpid == pid && !OidIsValid(process->st_databaseid))
			name_standby(process, sender->name);
	}
	pgstat_clear_backend_activity_snapshot();
}

static void
sample_standbys(HaStreams *streams, XLogRecPtr end, HaUs now_us)
{
	static Sender *senders;

	if (senders == NULL)
		senders = MemoryContextAllocZero(TopMemoryContext, sizeof(Sender) * max_wal_senders);
	for (int i = 0; i < max_wal_senders; i++)
	{
		WalSnd *shared = &WalSndCtl->walsnds[i];
		XLogRecPtr replayed;
		int pid;

		SpinLockAcquire(&shared->mutex);
		pid = shared->pid;
		replayed = shared->apply;
		SpinLockRelease(&shared->mutex);
		if (pid == 0 || replayed == InvalidXLogRecPtr) /* pg_basebackup and pg_receivewal replay nothing */
			continue;
		if (pid != senders[i].pid)
			identify(&senders[i], pid);
		else if (senders[i].name[0] != '\0')
			ha_streams_see_standby(streams, senders[i].name, (int64) (end - Min(end, replayed)), now_us,
								   ((HaUs) wal_sender_timeout + STALE_SLACK_MS) * HA_US_PER_MS);
	}
}

static void
sample_upstream(HaStream *upstream, XLogRecPtr replayed, HaUs now_us)
{
	static int last_pid;
	static XLogRecPtr last_replayed;
	static bool has_streamed;
	char host[HA_STREAM_NAME_SIZE - 16];
	XLogRecPtr end;
	int pid;
	int port;

	SpinLockAcquire(&WalRcv->mutex);
	pid = WalRcv->walRcvState == WALRCV_STREAMING && WalRcv->ready_to_display ? WalRcv->pid : 0;
	strlcpy(host, WalRcv->sender_host, sizeof(host));
	port = WalRcv->sender_port;
	end = WalRcv->latestWalEnd;
	SpinLockRelease(&WalRcv->mutex);

	if (host[0] != '\0')
		snprintf(upstream->name, sizeof(upstream->name), "%s:%d", host[0] == '/' ? "local" : host, port);
	else
		strlcpy(upstream->name, "primary_conninfo", sizeof(upstream->name));
	sanitize(upstream->name);
	upstream->connected = pid != 0 && pid == last_pid;
	upstream->lag_bytes = (int64) (end - Min(end, replayed));
	has_streamed |= upstream->connected;

	/* After a start the receiver connects only when the WAL at hand has been replayed. */
	if (upstream->connected ||
		(!has_streamed && !upstream->lost &&
		 (replayed != last_replayed ||
		  !TimestampDifferenceExceeds(PgStartTime, GetCurrentTimestamp(), recovery_min_apply_delay))))
		upstream->seen_us = now_us;
	last_pid = pid;
	last_replayed = replayed;
}

void
ha_stream_sample(HaStreams *streams, HaUs now_us)
{
	HaStream *upstream = &streams->stream[HA_STREAM_UPSTREAM];
	char host[256] = "";
	XLogRecPtr end;

	(void) gethostname(host, sizeof(host) - 1);
	host[strcspn(host, ".")] = '\0';
	snprintf(streams->server, sizeof(streams->server), "%.25s:%d", host, PostPortNumber);
	sanitize(streams->server);
	streams->standby = RecoveryInProgress();
	end = streams->standby ? GetXLogReplayRecPtr(NULL) : GetFlushRecPtr(NULL);
	for (HaId id = HA_STREAM_UPSTREAM; id <= HA_ID_MAX; id++)
		streams->stream[id].connected = false;
	sample_standbys(streams, end, now_us);
	if (streams->standby && PrimaryConnInfo[0] != '\0' && access(STANDBY_SIGNAL_FILE, F_OK) == 0)
		sample_upstream(upstream, end, now_us);
	else
		*upstream = (HaStream){.lost = upstream->lost, .seen_us = now_us};
}
