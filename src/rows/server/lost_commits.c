/*
 * lost_commits.c: see lost_commits.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/lost_commits.h"

#include "common/moment.h"
#include "executor/spi.h"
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
			fprintf(out, "%u\t%u\t%s\t%u\t\\N\n", commit, work->commit[commit - 1].xid,
					ha_moment_exact(work->commit[commit - 1].wall_us).text, state->step_count);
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
write_sequence(Oid sequence, FILE *out)
{
	const char *name = quote_qualified_identifier(get_namespace_name(get_rel_namespace(sequence)),
												  get_rel_name(sequence));

	if (SPI_execute(psprintf("SELECT last_value FROM %s WHERE is_called", name), true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read sequence %s", name);
	if (SPI_processed > 0)
		fprintf(out, "INSERT INTO pg_temp.haops_sequence VALUES (%s, %s);\n", ha_columns_table_literal(sequence),
				SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1));
	SPI_freetuptable(SPI_tuptable);
}

void
ha_lost_commits_write(const HaWork *work, FILE *out)
{
	HASH_SEQ_STATUS scan;
	const HaChangedFile *file;

	write_commits(work, out);
	SPI_connect();
	hash_seq_init(&scan, work->files);
	while ((file = hash_seq_search(&scan)) != NULL)
	{
		if (file->use == HA_USE_SEQUENCE && get_rel_persistence(file->oid) == RELPERSISTENCE_PERMANENT)
			write_sequence(file->oid, out);
	}
	SPI_finish();
}
