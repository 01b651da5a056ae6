/*
 * quorum.c: see quorum.h. The intersection of what is accepted here is brute-forced in
 * test/unit/consensus/test_quorum.c.
 */
#include "consensus/pure/quorum.h"

bool
ha_majority(HaSet yes, HaSet voters)
{
	return voters != 0 && ha_set_count(yes & voters) >= ha_majority_of(ha_set_count(voters));
}

bool
ha_sync_satisfied(const HaSyncRule *rule, HaId leader, HaSet holders)
{
	HaSet others = rule->sync_set & ~ha_set_of(leader);

	return !rule->sync || ha_set_count(holders & others) >= (int) rule->k;
}

bool
ha_sync_includes(const HaSyncRule *rule, HaId leader)
{
	return !rule->sync || ha_set_has(rule->sync_set, leader);
}

bool
ha_data_quorum(const HaSyncRule *rule, HaId last_leader, HaSet granted)
{
	HaSet others = rule->sync_set & ~ha_set_of(last_leader);

	if (!rule->sync)
		return granted != 0;
	if (ha_set_has(granted, last_leader))
		return true;
	return ha_set_count(granted & others) >= ha_set_count(others) - (int) rule->k + 1;
}
