/*
 * test_generation.c: the parts of R58 and R59 that the simulator does not reach (consensus/pure/generation.h).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>

#include "consensus/pure/generation.h"
#include "member/store.h"
#include "test/unit/support/folder.h"
#include "test/unit/support/town.h"

#define GENERATION 7
#define LAST_LSN 5000

/* This function returns the state of member 1, which has led term 3 and was stopped under a pause. */
static HaHard
paused_leader(void)
{
	HaHard hard = {.id = 1, .term = 3, .voted_for = 1, .joined_term = 3, .led_term = 3, .system_id = 1};

	hard.history = (HaHistory){.count = 2, .entry = {{0, 1, 0}, {3, 2, 1000}}};
	hard.config = (HaConfig){.version = {3, 4}, .leader = 1, .paused = true, .tli_max = 2, .history = hard.history};
	return hard;
}

static HaConfig
upgraded_config(void)
{
	HaHard hard = paused_leader();

	assert_true(ha_generation_begin(&hard, GENERATION, LAST_LSN, 2));
	hard.config.history = hard.history;
	return hard.config;
}

static void
assert_does_not_begin(HaHard hard, HaTli tli, HaLsn last_lsn)
{
	HaTerm term = hard.term;

	assert_false(ha_generation_begin(&hard, tli, last_lsn, 2));
	assert_int_equal(hard.term, term);
	assert_int_equal(hard.system_id, 1);
	assert_int_equal(ha_history_generation(&hard.history), 0);
}

static void
only_the_leader_of_a_pause_begins_a_generation(void **state)
{
	HaHard hard = paused_leader();

	(void) state;
	assert_does_not_begin(hard, hard.config.tli_max, LAST_LSN);
	assert_does_not_begin(hard, GENERATION, 0);
	hard.config.paused = false;
	assert_does_not_begin(hard, GENERATION, LAST_LSN);
	hard = paused_leader();
	hard.config.leader = 2;
	assert_does_not_begin(hard, GENERATION, LAST_LSN);
	hard = paused_leader();
	hard.term++;
	assert_does_not_begin(hard, GENERATION, LAST_LSN);
	hard = paused_leader();
	hard.led_term--;
	assert_does_not_begin(hard, GENERATION, LAST_LSN);
}

static void
the_root_outlasts_a_full_history(void **state)
{
	const HaHistory old = paused_leader().history;
	HaConfig config = upgraded_config();
	HaHistory early = config.history;
	HaHistory *history = &config.history;

	(void) state;
	for (uint32_t i = 1; i <= 3 * HA_HISTORY_MAX; i++)
	{
		ha_history_append(history, (HaHistoryEntry){10 + i, GENERATION + i, LAST_LSN + 1000 * i});
		assert_true(ha_history_valid(history));
		assert_int_equal(ha_history_generation(history), GENERATION);
		assert_int_equal(ha_history_last(history)->term, 10 + i);
		assert_true(ha_generation_is_way_back(&config, &old, LAST_LSN + 1));
		assert_false(ha_generation_is_way_back(&config, &old, LAST_LSN));
	}
	assert_int_equal(history->count, HA_HISTORY_MAX);

	/* A common root says nothing about the WAL after it. */
	assert_int_equal(ha_history_compare(&early, LAST_LSN + 500, GENERATION, 0, history).lineage, HA_LINEAGE_CLONE);
}

static void
other_wal_of_that_length_is_no_way_back(void **state)
{
	const HaConfig config = upgraded_config();
	const HaHistory diverged = {.count = 2, .entry = {{0, 1, 0}, {2, 2, 900}}};
	const HaHistory abandoned = {.count = 2, .entry = {{0, 3, 800}, {2, 3, 800}}};

	(void) state;
	assert_false(ha_generation_is_way_back(&config, &diverged, 2 * LAST_LSN));
	assert_false(ha_generation_is_way_back(&config, &abandoned, 2 * LAST_LSN));
	assert_false(ha_generation_is_way_back(&config, &config.history, 2 * LAST_LSN));
	assert_false(ha_generation_is_way_back(&config, &(HaHistory){0}, 2 * LAST_LSN));
}

/* This function upgrades the leader of a new town, and starts it again. */
static HaId
upgrade(Town *town)
{
	HaId id = town_until_leader(town, 20000);
	TownHouse *house = &town->house[id];

	town_run(town, 3000);
	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_PAUSE}), HA_ANSWER_DONE);
	assert_true(town_commit(town, id, 500));
	town_stop(town, id);
	town_run(town, 100);
	assert_true(ha_generation_begin(&house->disk, GENERATION, town_lsn(house->wal_count - 1), 2));
	house->wal[house->wal_count++] = town->record_next++;
	house->pg.tli = town->tli_next = GENERATION;
	house->pg.tli_start = 0;
	town_start(town, id);
	return id;
}

static bool
is_locked_out(const Town *town, HaId id)
{
	const HaNode *node = &town->house[id].node;

	return !ha_until_over(node->lockout_until, node->now);
}

static void
only_the_first_start_has_no_lockout(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId id = upgrade(town);

	(void) state;
	assert_false(is_locked_out(town, id));
	assert_int_equal(town_until_leader(town, 1000), id);
	town_kill(town, id, false);
	town_start(town, id);
	assert_true(is_locked_out(town, id));
	town_free(town);
}

/* Until its next election the upgraded leader may hear one that was forced meanwhile, and is bound by that. */
static void
a_heartbeat_brings_the_lockout_back(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId id = upgrade(town);
	HaId other = id % 3 + 1;

	(void) state;
	town_kill(town, id, false);
	town_run(town, 5000);
	assert_int_equal(town_request(town, other, (HaRequest){.kind = HA_REQUEST_FORCE}), HA_ANSWER_DONE);
	assert_int_equal(town_until_leader(town, 20000), other);
	town_start(town, id);
	town_run(town, 5000);
	assert_true(town->house[id].node.pg.blocks & HA_BLOCK_OTHER_GENERATION);
	assert_int_equal(ha_history_generation(&town->house[id].disk.history), GENERATION);
	town_kill(town, id, false);
	town_start(town, id);
	assert_true(is_locked_out(town, id));
	town_free(town);
}

/* A forced member whose timeline no history names begins its history anew, but not its generation. */
static void
a_forced_term_keeps_the_generation(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId id = upgrade(town);
	HaId old = id % 3 + 1;
	TownHouse *house = &town->house[id];

	(void) state;
	assert_int_equal(town_until_leader(town, 1000), id);
	town_kill(town, id, false);
	house->pg.tli = ++town->tli_next;
	house->pg.tli_start = town_lsn(house->wal_count);
	house->wal[house->wal_count++] = town->record_next++;
	town_start(town, id);
	assert_int_equal(town_until_leader(town, 10000), 0);

	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_FORCE}), HA_ANSWER_DONE);
	assert_false(ha_node_foreign(&house->node));
	assert_int_equal(town_until_leader(town, 20000), id);
	town_run(town, 3000);
	assert_int_equal(ha_history_generation(&house->disk.config.history), GENERATION);
	assert_true(town->house[old].node.pg.blocks & HA_BLOCK_OTHER_GENERATION);
	assert_int_equal(ha_history_generation(&town->house[old].disk.history), 0);
	town_free(town);
}

static void
a_way_back_that_lacks_wal_stops_no_writes(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId behind = town_until_leader(town, 20000) % 3 + 1;
	HaId id;

	(void) state;
	town_kill(town, behind, false);
	town_run(town, 10000);
	id = upgrade(town);
	town_start(town, behind);
	assert_int_equal(town_until_leader(town, 20000), id);
	town_run(town, 5000);
	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_RESUME}), HA_ANSWER_DONE);
	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_GO_BACK, .member.id = behind}),
					 HA_ANSWER_NOT_READY);
	assert_int_equal(town_leader(town), id);
	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_GO_BACK, .member.id = 6 - id - behind}),
					 HA_ANSWER_DONE);
	assert_int_equal(town_until_leader(town, 2000), 6 - id - behind);
	assert_true(town_holds_acked(town, 6 - id - behind));
	town_free(town);
}

/* A leader with priority 0 looks for an heir in every step, also in the one that refuses a request. */
static void
a_refused_request_makes_no_heir(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId id = upgrade(town);

	(void) state;
	assert_int_equal(town_until_leader(town, 1000), id);
	town_run(town, 1000);
	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_RESUME}), HA_ANSWER_DONE);
	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_SET_PRIORITY, .member.id = id}),
					 HA_ANSWER_DONE);
	town_crash_restart(town, id);
	assert_int_equal(town_until_leader(town, 30000), 0);
	assert_int_equal(town->house[id].node.role, HA_ROLE_OPENING);
	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_GO_BACK, .member.id = 9}),
					 HA_ANSWER_NO_SUCH_MEMBER);
	assert_int_equal(town_until_leader(town, 10000), 0);
	town_free(town);
}

static void
copy_from(Town *town, HaId id, HaId leader)
{
	TownHouse *house = &town->house[id];
	const TownHouse *source = &town->house[leader];

	town_kill(town, id, false);
	memcpy(house->wal, source->wal, sizeof(house->wal));
	house->wal_count = source->wal_count;
	house->pg = source->pg;
	house->disk.history = source->disk.history;
	house->disk.joined_term = 0;
	town_start(town, id);
	town_run(town, 5000);
}

/* The last leader's vote is a data quorum by itself (R15), but this one never held the commits since the upgrade. */
static void
an_interrupted_return_elects_no_standby_that_is_behind(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId id = upgrade(town);
	HaId behind = id % 3 + 1;
	HaId old = 6 - id - behind;

	(void) state;
	assert_int_equal(town_until_leader(town, 1000), id);
	town_run(town, 1000);
	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_RESUME}), HA_ANSWER_DONE);
	copy_from(town, behind, id);
	town_kill(town, behind, false);
	town_run(town, 10000);
	assert_true(town_commit(town, id, 500));

	assert_int_equal(town_request(town, id, (HaRequest){.kind = HA_REQUEST_GO_BACK, .member.id = old}), HA_ANSWER_DONE);
	town_run(town, 20);
	assert_int_equal(town->house[old].node.role, HA_ROLE_PROMOTING);
	town_kill(town, old, false);
	town_kill(town, id, false);
	town_start(town, behind);
	town_start(town, old);
	town->house[old].pg.blocks = HA_BLOCK_PAUSED_REPLAY;
	assert_int_equal(town_until_leader(town, 30000), 0);
	town->house[old].pg.blocks = 0;
	assert_int_equal(town_until_leader(town, 30000), old);
	town_free(town);
}

static HaStoreError
save_over(const HaHard *before, const HaHard *after)
{
	static HaStore store;
	Folder folder;
	HaStoreError error;

	folder_make(&folder);
	assert_int_equal(ha_store_create(&store, folder.path, before, NULL), HA_STORE_OK);
	error = ha_store_save(&store, after);
	ha_store_close(&store);
	folder_remove(&folder);
	return error;
}

static void
the_system_identifier_changes_only_with_the_generation(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId id = upgrade(town);
	HaHard old = town->house[id % 3 + 1].disk;
	HaHard copied;
	HaHard changed;

	(void) state;
	old.cluster.byte[0] = 1;
	old.system_id = 1;
	copied = old;
	copied.system_id = 2;
	assert_int_equal(save_over(&old, &copied), HA_STORE_BACKWARDS);
	copied.history = town->house[id].disk.history;
	assert_int_equal(save_over(&old, &copied), HA_STORE_OK);
	assert_int_equal(save_over(&copied, &old), HA_STORE_OK);
	changed = copied;
	changed.system_id = 3;
	assert_int_equal(save_over(&copied, &changed), HA_STORE_BACKWARDS);
	town_free(town);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_leader_of_a_pause_begins_a_generation),
		cmocka_unit_test(the_root_outlasts_a_full_history),
		cmocka_unit_test(other_wal_of_that_length_is_no_way_back),
		cmocka_unit_test(only_the_first_start_has_no_lockout),
		cmocka_unit_test(a_heartbeat_brings_the_lockout_back),
		cmocka_unit_test(a_forced_term_keeps_the_generation),
		cmocka_unit_test(a_way_back_that_lacks_wal_stops_no_writes),
		cmocka_unit_test(a_refused_request_makes_no_heir),
		cmocka_unit_test(an_interrupted_return_elects_no_standby_that_is_behind),
		cmocka_unit_test(the_system_identifier_changes_only_with_the_generation),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
