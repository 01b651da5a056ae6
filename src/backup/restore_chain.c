/*
 * restore_chain.c: of restore.h, has pg_combinebackup put an incremental backup together with those on which it builds.
 */
#include "backup/restore.h"

#define CHAIN_MAX 1000
#define OPTIONS 5

/* Of a longer chain the oldest backups are left out, which pg_combinebackup then refuses. */
void
ha_restore_begin_combining(const HaRestore *restore, const char *folder, const char *output, HaTask *task)
{
	const HaCatalog *catalog = restore->plan->catalog;
	const char *argv[OPTIONS + CHAIN_MAX + 1] = {"pg_combinebackup", "--no-sync", "--no-manifest", "-o", output};
	const char *newest_first[CHAIN_MAX];
	HaProcessJob job = {.argv = argv, .directory = folder};
	HaCell cell = {.writable = {restore->data.text}};
	int count = 0;

	for (int i = (int) (restore->plan->backup - catalog->backup); i >= 0 && count < CHAIN_MAX;
		 i = catalog->backup[i].parent)
		newest_first[count++] = catalog->backup[i].id;
	for (int i = 0; i < count; i++)
		argv[OPTIONS + i] = newest_first[count - 1 - i];
	if (restore->confined)
		job.cell = &cell;
	ha_task_begin(task, catalog->repository->programs, &job, -1);
}
