/*
 * test_gives_way.c: a member that can't lead lets one with less WAL lead, but not when it led last: a leader that was
 * elected from outside of the synchronous set opens before the set names it (R12, consensus/pure/voter.c).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>

#include "test/unit/support/town.h"

/* Elected, and with WAL of its own before it opens, as a server has by a checkpoint. */
static void
until_open(Town *town, HaId id)
{
	TownHouse *house = &town->house[id];

	for (int i = 0; i < 60000 && town_leader(town) == 0; i++)
	{
		town_run(town, 1);
		if (house->pg.state == HA_PG_PRIMARY)
		{
			house->wal[house->wal_count++] = town->record_next++;
			house->pg.flush_lsn = town_lsn(house->wal_count);
		}
	}
	assert_int_equal(town_leader(town), id);
}

static void
the_last_leader_is_needed(void **state)
{
	Town *town = town_new(3, 2, 1, NULL);
	HaId first;
	HaId second;
	HaId third;
	HaId won;

	(void) state;
	first = town_until_leader(town, 20000);
	second = first == 1 ? 2 : 1;
	third = 6 - first - second;
	town_run(town, 3000);
	town->house[second].pg.blocks = HA_BLOCK_APPLY_DELAY; /* outside of the set */
	town_run(town, 20000);
	assert_true(town_commit(town, first, 500));

	/* It is elected when its delay is over, because the others may not lead. */
	town->house[third].pg.blocks = HA_BLOCK_PAUSED_REPLAY;
	town_kill(town, first, false);
	town_run(town, 1000);
	town->house[second].pg.blocks = 0;
	town_start(town, first);
	town->house[first].refused = true; /* is back, votes, and gets no WAL yet */
	town->house[first].pg.blocks = HA_BLOCK_PAUSED_REPLAY;
	until_open(town, second);
	assert_true(town_commit(town, second, 5));

	/* Both that have the commit lose their power. The one that led is back, and is delayed again. */
	town_kill(town, second, false);
	town_kill(town, third, false);
	town_run(town, 1000);
	town_start(town, second);
	town->house[first].pg.blocks = 0;
	for (int i = 0; i < 60 && town_leader(town) == 0; i++)
	{
		town->house[second].pg.blocks = HA_BLOCK_APPLY_DELAY;
		town_run(town, 1000);
	}
	won = town_leader(town);
	assert_true(won == 0 || town_holds_acked(town, won));
	town_free(town);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_last_leader_is_needed)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
