/*
 * restore_progress.c: of restore.h, reports how far the copy of a backup is, for both engines.
 */
#include "backup/restore.h"
#include "common/files.h"
#include "common/moment.h"

void
ha_restore_tell_copy(const HaRestore *restore, uint64_t space_before)
{
	uint64_t total = ha_plan_bytes(restore->plan);
	uint64_t space = ha_files_space(restore->data.text);
	uint64_t done = space < space_before ? space_before - space : 0;

	ha_repository_say(restore->plan->catalog->repository, "copying: about %s of %s",
					  ha_moment_size(done < total ? done : total).text, ha_moment_size(total).text);
}
