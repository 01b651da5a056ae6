/*
 * commit_list.h: the output of `pg_haops backups --commits`.
 *
 * Standard output gets one line for each commit, which ends with its position. Remarks go to standard error, and so
 * does the survey that follows a long list.
 */
#ifndef HA_CLI_TOOLS_COMMIT_LIST_H
#define HA_CLI_TOOLS_COMMIT_LIST_H

#include "backup/catalog.h"
#include "backup/commit_filter.h"

typedef struct HaCommitList
{
	const char *since; /* If this is empty, only the commits that have dropped or truncated the table are listed. */
	const char *until; /* This may be NULL. */
	HaCommitFilter filter;
} HaCommitList;

[[nodiscard]] extern bool ha_commit_list_print(HaCommitList *list, const HaCatalog *catalog, HaFault *fault);

#endif
