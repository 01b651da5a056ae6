/*
 * lost_commits.c: see lost_commits.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/lost_commits.h"

#include <inttypes.h>

#include "common/moment.h"
#include "rows/server/columns.h"
#include "runtime/server/encoding.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

static void
write_commits(const HaWork *work, FILE *out)
{
	fputs("\n-- The transactions, in the order of their commits\nCOPY pg_temp.haops_commit FROM stdin;\n", out);
	for (uint32 commit = 1; commit <= work->commit_count; commit++)
	{
		const HaCommitState *state = ha_work_state(work, commit);

		if (state->step_count > 0 || state->obstacle != HA_OBSTACLE_NONE)
			fprintf(out, "%u\t%u\t%s\t%u\t%d\t\\N\n", commit, work->commit[commit - 1].xid,
					ha_moment_exact(work->commit[commit - 1].wall_us).text, state->step_count,
					state->definitions != NULL);
	}
	fputs("\\.\n", out);
	for (uint32 commit = 1; commit <= work->commit_count; commit++)
	{
		const HaCommitState *state = ha_work_state(work, commit);

		if (state->obstacle != HA_OBSTACLE_NONE)
			fprintf(out, "UPDATE pg_temp.haops_commit SET reason = %s WHERE number = %u;\n",
					quote_literal_cstr(ha_encoding_from_utf8(state->reason)), commit);
	}
}

static void
write_names(const HaWork *work, FILE *out)
{
	ListCell *cell;

	foreach (cell, work->lost_names)
	{
		const HaLostName *lost = lfirst(cell);

		fprintf(out, "INSERT INTO pg_temp.haops_lost_name VALUES (%u, %u, %d, %s);\n", lost->commit, lost->table,
				lost->number, quote_literal_cstr(NameStr(lost->name)));
	}
}

/* Finds the last record of each sequence before the lost WAL, or else its first one within. */
static void
find_sequences(const HaWork *work)
{
	for (uint32 number = 1; number <= work->change_count; number++)
	{
		const HaChange *change = ha_work_change(work, number);
		HaChangedFile *file;

		if (change->kind != HA_CHANGE_SEQUENCE && change->kind != HA_CHANGE_SEQUENCE_BEFORE)
			continue;
		file = ha_work_file(work, change);
		if (file != NULL && (change->kind == HA_CHANGE_SEQUENCE_BEFORE || file->logged == NULL))
			file->logged = change;
		if (file != NULL && change->kind == HA_CHANGE_SEQUENCE)
			file->last_logged = change;
	}
}

/* A sequence that has given out only values which it had logged ahead needs nothing. */
static void
write_sequence(const HaChangedFile *file, FILE *out)
{
	if (file->use != HA_USE_SEQUENCE || file->last_logged == NULL || !file->last_logged->sequence.is_called ||
		get_rel_persistence(file->oid) != RELPERSISTENCE_PERMANENT)
		return;
	fprintf(out, "INSERT INTO pg_temp.haops_sequence VALUES (%s, %" PRId64 ", %" PRId64 ", '%d', '%d');\n",
			ha_columns_table_literal(file->oid), file->last_logged->sequence.last_value,
			file->logged->sequence.last_value, file->logged->sequence.is_called,
			file->logged->kind == HA_CHANGE_SEQUENCE_BEFORE);
}

void
ha_lost_commits_write(const HaWork *work, FILE *out)
{
	HASH_SEQ_STATUS scan;
	const HaChangedFile *file;

	write_commits(work, out);
	write_names(work, out);
	find_sequences(work);
	hash_seq_init(&scan, work->files);
	while ((file = hash_seq_search(&scan)) != NULL)
		write_sequence(file, out);
}
