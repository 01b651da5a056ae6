/*
 * restore_subset.c: of restore.h, the steps of a restore that leaves files out; subset.h says why that is safe.
 */
#include "backup/restore.h"

/* Replay creates a new tablespace in the operator's own directory, which is not ours to empty for another attempt. */
bool
ha_restore_plan_subset(const HaRestore *restore, HaSubset *subset)
{
	const HaPlan *plan = restore->plan;
	bool is_listed;

	if (plan->tablespace_count > 0)
		return false;
	ha_subset_begin(subset);
	if (ha_repository_has_stanza(plan->catalog->repository))
		is_listed = ha_restore_list_pgbackrest(restore, subset);
	else
		is_listed = ha_restore_list_own(restore, subset);
	return is_listed && ha_subset_choose(subset, plan->expected_lsn - plan->backup->start_lsn);
}

bool
ha_restore_copy_subset(HaRestore *restore, HaFault *fault)
{
	bool is_copied;

	if (ha_repository_has_stanza(restore->plan->catalog->repository))
		is_copied = ha_restore_copy_pgbackrest_subset(restore, fault);
	else
		is_copied = ha_restore_copy_own_subset(restore, fault);
	if (!is_copied)
		return false;
	ha_subset_want_mapped_catalogs(restore->subset, restore->data.text);
	return !restore->subset->is_short || ha_fault(fault, NULL, "a catalog was left out");
}

bool
ha_restore_remove_holes(const HaRestore *restore, HaFault *fault)
{
	const char *data = restore->data.text;

	return restore->subset == NULL ||
		(ha_subset_remove_holes(restore->subset, ha_path("%s/base", data).text, fault) &&
		 ha_subset_remove_holes(restore->subset, ha_path("%s/pg_tblspc", data).text, fault) &&
		 ha_subset_remove_holes(restore->subset, restore->tablespaces.text, fault));
}
