/*
 * wal_format.c: see wal_format.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/wal_format.h"

#include "access/xlog_internal.h"
#include "catalog/pg_control.h"

static const HaWalSubject *const *known_subjects;
static bool is_member;
static void (*prev_redo)(XLogReaderState *record);

static void
warn_of_format(int subject, const char *data, size_t bytes)
{
	static uint32 warned = 0;

	if ((warned & (1U << subject)) == 0)
		ereport(WARNING,
				errmsg("pg_haops: skipping WAL records of format \"%s\"", pnstrdup(data, Min(bytes, NAMEDATALEN))),
				errdetail("pg_haops %s supports \"%s\".", HA_VERSION, known_subjects[subject]->head),
				errhint("Install the leader's version of pg_haops on this machine and restart the server."));
	warned |= 1U << subject;
}

static void
redo(XLogReaderState *record)
{
	const char *data = XLogRecGetData(record);
	size_t bytes = XLogRecGetDataLen(record);

	prev_redo(record);
	if ((XLogRecGetInfo(record) & ~XLR_INFO_MASK) != XLOG_NOOP)
		return;
	for (int i = 0; known_subjects[i] != NULL; i++)
	{
		const HaWalSubject *subject = known_subjects[i];
		size_t head_bytes = strlen(subject->head) + 1;
		size_t subject_bytes = strrchr(subject->head, ' ') + 1 - subject->head;

		if ((subject->needs_cluster && !is_member) || bytes < head_bytes ||
			memcmp(data, subject->head, subject_bytes) != 0)
			continue;
		if (memcmp(data, subject->head, head_bytes) == 0)
			subject->replay(data + head_bytes, bytes - head_bytes);
		else
			warn_of_format(i, data, bytes);
	}
}

void
ha_wal_format_install(const HaWalSubject *const *subjects, bool member)
{
	known_subjects = subjects;
	is_member = member;
	prev_redo = RmgrTable[RM_XLOG_ID].rm_redo;
	RmgrTable[RM_XLOG_ID].rm_redo = redo;
}

void
ha_wal_format_begin(const char *head)
{
	XLogBeginInsert();
	XLogRegisterData(unconstify(char *, head), (int) strlen(head) + 1);
}

XLogRecPtr
ha_wal_format_insert(void)
{
	XLogSetRecordFlags(XLOG_MARK_UNIMPORTANT);
	return XLogInsert(RM_XLOG_ID, XLOG_NOOP);
}
