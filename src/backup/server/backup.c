/*
 * backup.c: what a member does for the backup server: seals WAL, takes sealed WAL back, and tells of a drill.
 *
 * A seal is an HMAC of a segment and its name under the cluster's key, which the backup server does not have. So it can
 * give a standby only what a leader has written, and only what lies on the cluster's history (S49).
 */
#include "runtime/server/compat.h"

#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "access/xlogrecovery.h"
#include "common/file_perm.h"
#include "fence/server/shmem.h"
#include "member/keyring.h"
#include "fmgr.h"
#include "common/files.h"
#include "common/mac.h"
#include "fence/server/gate.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "replication/server/standby.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "status/pure/event_decode.h"
#include "rejoin/rewind/missing_wal.h"
#include "runtime/server/sql_function.h"
#include "storage/ipc.h"

HA_SQL_FUNCTION(ha_api_seal_wal);
HA_SQL_FUNCTION(ha_api_take_wal);
HA_SQL_FUNCTION(ha_api_tell_drill);
HA_SQL_FUNCTION(ha_api_tell_failover_drill);

#define TAKE_AHEAD_SEGMENTS 16

#define REFUSE(...) ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg(__VA_ARGS__)))

/* Where the segment ends. It must be the one that counts on the leader's history, and this member must follow that. */
static XLogRecPtr
end_of_segment(const char *name)
{
	HaStatus *status = palloc(sizeof(HaStatus));
	const HaHistoryEntry *entry;
	XLogSegNo number;
	TimeLineID tli;

	ha_shmem_require();
	if (!IsXLogFileName(name))
		REFUSE("invalid WAL segment name");
	if (!ha_shmem_status(status) || !status->has_config ||
		(RecoveryInProgress() && status->joined_term != status->term))
		REFUSE("this server is not following a leader");
	XLogFromFileName(name, &tli, &number, wal_segment_size);
	entry = ha_history_at(&status->config.history, (number + 1) * wal_segment_size);
	if (entry == NULL || entry->tli != tli)
		REFUSE("WAL segment %s is not part of the cluster's timeline history", name);
	return (number + 1) * wal_segment_size;
}

static bool
seal(const char *name, const char *bytes, size_t count, uint8_t mac[HA_MAC_BYTES])
{
	char purpose[64];
	char path[MAXPGPATH];
	uint8_t key[HA_MAC_BYTES];
	HaKeyring ring;
	bool ok;

	snprintf(purpose, sizeof(purpose), "pg_haops seal of %s", name);
	ha_guc_key_path(path);
	ok = ha_keyring_read(path, &ring) == HA_KEY_OK && ha_mac(ring.key.byte, purpose, strlen(purpose), key) &&
		ha_mac(key, bytes, count, mac);
	ha_keyring_wipe(&ring);
	ha_mac_wipe(key, sizeof(key));
	return ok;
}

/* Empty when the file is gone. */
Datum
ha_api_seal_wal(PG_FUNCTION_ARGS)
{
	const char *name = text_to_cstring(PG_GETARG_TEXT_PP(0));
	XLogRecPtr end = end_of_segment(name);
	uint8_t mac[HA_MAC_BYTES];
	char hex[2 * HA_MAC_BYTES + 1] = "";
	size_t count = 0;
	HaGateView view;
	char *bytes;
	bool ok;

	if (RecoveryInProgress() || ha_gate_look(&view) != HA_GATE_OPEN || end > GetFlushRecPtr(NULL))
		REFUSE("only the leader can sign WAL segments, and only complete segments");
	bytes = ha_files_read(psprintf(XLOGDIR "/%s", name), wal_segment_size, &count);
	if (bytes == NULL && errno != ENOENT)
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not read the segment %s: %m", name)));
	ok = bytes == NULL || seal(name, bytes, count, mac);
	free(bytes);
	if (!ok)
		REFUSE("could not read the cluster key");
	if (count > 0 && end / wal_segment_size - 1 > XLogGetLastRemovedSegno()) /* it was not recycled meanwhile */
		hex_encode((const char *) mac, sizeof(mac), hex);
	PG_RETURN_TEXT_P(cstring_to_text(hex));
}

static char lent[MAXPGPATH];

static void
remove_lent(int code, Datum arg)
{
	ha_files_discard(lent);
}

/* For a member that is being rewound (missing_wal.h). A session lends one file at a time, until it ends. */
static void
lend(const char *name, const bytea *content)
{
	if (lent[0] == '\0')
		on_proc_exit(remove_lent, 0);
	ha_files_discard(lent);
	snprintf(lent, sizeof(lent), HA_MISSING_WAL_FILE "%s", name);
	(void) MakePGDirectory(HA_MISSING_WAL_FOLDER);
	if (!ha_files_write(lent, VARDATA_ANY(content), VARSIZE_ANY_EXHDR(content), pg_file_create_mode, HA_FAULT_IGNORED))
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not write \"%s\": %m", lent)));
}

/* Recovery looks into pg_wal between its tries to stream. A file of that name which is half filled must give way. */
Datum
ha_api_take_wal(PG_FUNCTION_ARGS)
{
	const char *name = text_to_cstring(PG_GETARG_TEXT_PP(0));
	const char *hex = text_to_cstring(PG_GETARG_TEXT_PP(1));
	const bytea *content = PG_GETARG_BYTEA_PP(2);
	XLogRecPtr end = end_of_segment(name);
	XLogRecPtr held = Max(ha_standby_flushed(NULL), GetXLogReplayRecPtr(NULL));
	char *temporary = psprintf(XLOGDIR "/xlogtemp.%d", MyProcPid);
	bool lends = !RecoveryInProgress() && !ha_files_exists(psprintf(XLOGDIR "/%s", name));
	uint8_t given[HA_MAC_BYTES] = {0};
	uint8_t mac[HA_MAC_BYTES];

	if (!lends && (!RecoveryInProgress() || end > held + (XLogRecPtr) TAKE_AHEAD_SEGMENTS * wal_segment_size))
		REFUSE("this server does not need the segment %s now", name);
	if (!lends && end <= held)
		PG_RETURN_VOID();
	if (strlen(hex) == 2 * HA_MAC_BYTES)
		hex_decode(hex, strlen(hex), (char *) given);
	if (!seal(name, VARDATA_ANY(content), VARSIZE_ANY_EXHDR(content), mac) || !ha_mac_equal(mac, given))
		REFUSE("could not verify the signature of WAL segment %s with the current cluster key", name);
	if (lends)
	{
		lend(name, content);
		PG_RETURN_VOID();
	}
	if (!ha_files_write(temporary, VARDATA_ANY(content), VARSIZE_ANY_EXHDR(content), pg_file_create_mode,
						HA_FAULT_IGNORED))
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not write \"%s\": %m", temporary)));
	durable_rename(temporary, psprintf(XLOGDIR "/%s", name), ERROR);
	XLogArchiveForceDone(name);
	ereport(LOG, (errmsg("pg_haops: received WAL segment %s from the backup server", name)));
	PG_RETURN_VOID();
}

Datum
ha_api_tell_drill(PG_FUNCTION_ARGS)
{
	if (ha_shmem != NULL)
		ha_shmem_say(ha_event_from_text(HA_EVENT_KIND_DRILL, HA_SEVERITY_INFO, text_to_cstring(PG_GETARG_TEXT_PP(0))));
	PG_RETURN_VOID();
}

/* One that has failed needs attention, as other trouble of a server does. */
Datum
ha_api_tell_failover_drill(PG_FUNCTION_ARGS)
{
	const char *sentence = text_to_cstring(PG_GETARG_TEXT_PP(0));

	ha_shmem_require();
	if (PG_GETARG_BOOL(1))
		ha_shmem_say(ha_event_from_text(HA_EVENT_KIND_FAILOVER_DRILL, HA_SEVERITY_INFO, sentence));
	else
		ha_shmem_say(HA_EVENT(HA_EV_DRILL_FAILED, sentence));
	PG_RETURN_VOID();
}
