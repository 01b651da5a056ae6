/*
 * wal_format.c: see wal_format.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/wal_format.h"

#include "catalog/pg_control.h"

bool
ha_wal_format_matches(XLogReaderState *record, const char *head, bool *reported)
{
	const char *data = XLogRecGetData(record);
	size_t bytes = XLogRecGetDataLen(record);

	if ((XLogRecGetInfo(record) & ~XLR_INFO_MASK) != XLOG_NOOP || bytes <= strlen(head) ||
		memcmp(data, head, strrchr(head, ' ') + 1 - head) != 0)
		return false;
	if (memcmp(data, head, strlen(head) + 1) == 0)
		return true;
	if (!*reported)
		ereport(WARNING,
				errmsg("pg_haops: skipping WAL records of format \"%s\"", pnstrdup(data, Min(bytes, NAMEDATALEN))),
				errdetail("pg_haops %s supports \"%s\".", HA_VERSION, head),
				errhint("Install the leader's version of pg_haops on this machine and restart the server."));
	*reported = true;
	return false;
}
