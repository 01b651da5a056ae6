/*
 * test_own_terms.c: a witness that votes for two nodes which do not hear each other makes no two leaders of one term
 * (R7, consensus/pure/candidate.c). Their timelines would look alike, and nobody would notice that their WAL differs.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>

#include "test/unit/support/town.h"

/* What one side of the partition sees: the same past, and then only itself and the witness. */
static HaTerm
term_won_by(HaId id, int failovers)
{
	Town *town = town_new(2, 1, 0, NULL);
	HaTerm term;

	for (int i = 0; i < failovers; i++)
	{
		HaId leader = town_until_leader(town, 20000);

		town_run(town, 10000);
		town_kill(town, leader, true);
		town_run(town, 5000);
		town_start(town, leader);
	}
	town_run(town, 20000);
	town_kill(town, 1, false);
	town_kill(town, 2, false);
	town_run(town, 5000);
	town_start(town, id);
	assert_int_equal(town_until_leader(town, 60000), id);
	term = town->house[id].node.hard.term;
	town_free(town);
	return term;
}

static void
the_sides_win_different_terms(void **state)
{
	(void) state;
	for (int failovers = 0; failovers < 4; failovers++)
		assert_int_not_equal(term_won_by(1, failovers), term_won_by(2, failovers));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_sides_win_different_terms)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
