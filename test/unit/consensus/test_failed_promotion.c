/*
 * test_failed_promotion.c: a member that wins every election, because it has the highest priority, and whose PostgreSQL
 * fails in every promotion: another one leads (consensus/pure/candidate.c, consensus/pure/node.c), and the WAL that it
 * left on timelines of its own does not stand in the way (R16).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>

#include "test/unit/support/town.h"

static void
another_one_leads(uint32_t k)
{
	Town *town = town_new(3, 0, k, NULL);
	HaId first = town_until_leader(town, 20000);
	HaId second = first == 1 ? 2 : 1;
	HaId third = 6 - first - second;

	town_run(town, 5000);
	assert_true(town_commit(town, first, 500));
	town_run(town, 1000);
	town->house[second].never_primary = true;
	town->house[third].pg.blocks = HA_BLOCK_APPLY_DELAY; /* so the second one is elected */
	town_kill(town, first, false);
	for (int i = 0; i < 60 && town->house[second].node.role != HA_ROLE_PROMOTING; i++)
		town_run(town, 1000);
	assert_int_equal(town->house[second].node.role, HA_ROLE_PROMOTING);
	/* R17: all know the number of its timeline by now. */
	assert_true(town->house[third].node.hard.config.tli_max > town->house[first].pg.tli);
	town->house[third].pg.blocks = 0;
	assert_int_equal(town_until_leader(town, 90000), third);
	assert_true(town_holds_acked(town, third));
	assert_true(town->notes[HA_NOTE_PROMOTION_LATE] > 0);
	town_free(town);
}

static void
in_asynchronous_mode(void **state)
{
	(void) state;
	another_one_leads(0);
}

static void
in_synchronous_mode(void **state)
{
	(void) state;
	another_one_leads(1);
}

/* S85: the witness tells it of a later leader before its recovery has come to the timeline that it began. */
static void
one_that_nobody_noted_is_its_own(void **state)
{
	Town *town = town_new(2, 1, 0, NULL);
	HaId first = town_until_leader(town, 20000);
	HaId second = 3 - first;
	TownHouse *house = &town->house[second];
	HaPg before;
	HaPg after;

	(void) state;
	town_run(town, 5000);
	before = house->pg;
	house->never_primary = true;
	town_kill(town, first, false);
	for (int i = 0; i < 600 && house->node.role != HA_ROLE_PROMOTING; i++)
		town_run(town, 100);
	town_kill(town, second, false);
	town_start(town, first);
	assert_int_equal(town_until_leader(town, 60000), first);
	town_kill(town, first, false);
	town_run(town, 1000);

	house->never_primary = false;
	town_start(town, second);
	after = house->pg;
	house->pg = (HaPg){.state = HA_PG_STARTING, .tli = before.tli, .blocks = HA_BLOCK_INCONSISTENT};
	town_run(town, 2000);
	house->pg = after;
	assert_int_equal(town_until_leader(town, 60000), second);
	town_free(town);
}

/* S93: its promotions take 100 s, and there is no other candidate. */
static void
a_slow_one_gets_more_time(void **state)
{
	Town *town = town_new(2, 1, 0, NULL);
	HaId first = town_until_leader(town, 20000);
	TownHouse *house = &town->house[3 - first];
	int promoting_s = 0;

	(void) state;
	town_run(town, 5000);
	house->never_primary = true;
	town_kill(town, first, false);
	for (int i = 0; i < 600 && promoting_s < 100; i++)
	{
		town_run(town, 1000);
		promoting_s = house->node.role == HA_ROLE_PROMOTING ? promoting_s + 1 : 0;
	}
	assert_int_equal(promoting_s, 100);
	assert_int_equal(town->notes[HA_NOTE_PROMOTION_LATE], 1);
	town_free(town);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(in_asynchronous_mode), cmocka_unit_test(in_synchronous_mode),
									   cmocka_unit_test(one_that_nobody_noted_is_its_own),
									   cmocka_unit_test(a_slow_one_gets_more_time)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
