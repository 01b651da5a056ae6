/*
 * test_config.c: what a configuration may hold, and what is read from it (R25 to R30).
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "consensus/pure/config.h"
#include "test/unit/support/sample.h"

static HaConfig config;

static int
begin(void **state)
{
	(void) state;
	sample_config(&config);
	return 0;
}

/* One change to a valid configuration makes it invalid; then it is valid again. */
#define ASSERT_BREAKS(change) \
	do \
	{ \
		HaConfig saved_ = config; \
		assert_true(ha_config_valid(&config)); \
		change; \
		assert_false(ha_config_valid(&config)); \
		config = saved_; \
	} while (0)

static void
test_valid_members(void **state)
{
	(void) state;
	ASSERT_BREAKS(config.member_count = HA_MEMBERS_MAX + 1);
	ASSERT_BREAKS(config.member_count = UINT32_MAX);
	ASSERT_BREAKS(config.member[1].id = 0);
	ASSERT_BREAKS(config.member[1].id = HA_ID_MAX + 1);
	ASSERT_BREAKS(config.member[1].id = 1);
	ASSERT_BREAKS(memcpy(config.member[1].name, "n1", 3));
	ASSERT_BREAKS(config.member[0].name[0] = '\0');
	ASSERT_BREAKS(memset(config.member[0].name, 'x', sizeof(config.member[0].name)));
	ASSERT_BREAKS(memset(config.member[0].peer_host, '1', sizeof(config.member[0].peer_host)));
	ASSERT_BREAKS(memset(config.member[0].sql_host, '1', sizeof(config.member[0].sql_host)));
	ASSERT_BREAKS(config.member[0].sql_host[2] = '\n');
	ASSERT_BREAKS(config.member[0].peer_host[2] = ' ');
	ASSERT_BREAKS(config.member[0].peer_host[2] = '\x7f');
	ASSERT_BREAKS(config.member[0].priority = 1001);
	ASSERT_BREAKS(config.member[0].flags |= HA_MEMBER_NO_VOTE << 1);
}

static void
test_valid_sets(void **state)
{
	(void) state;
	ASSERT_BREAKS(config.voters = 0);
	ASSERT_BREAKS(config.voters |= ha_set_of(9));
	ASSERT_BREAKS(config.voters |= 1);
	ASSERT_BREAKS(config.voters_previous = ha_set_of(9));
	/* A witness holds no data. */
	ASSERT_BREAKS(config.rule.sync_set |= ha_set_of(3));
	ASSERT_BREAKS(config.rule.sync_set |= ha_set_of(9));
	ASSERT_BREAKS(config.rule.k = HA_MEMBERS_MAX + 1);
	ASSERT_BREAKS(config.k_wanted = HA_MEMBERS_MAX + 1);
	ASSERT_BREAKS(config.k_min = config.k_wanted + 1);
}

static void
test_valid_numbers(void **state)
{
	(void) state;
	ASSERT_BREAKS(config.version.term = HA_TERM_MAX);
	ASSERT_BREAKS(config.tli_max = 2);
	ASSERT_BREAKS(config.history.count = HA_HISTORY_MAX + 1);
	ASSERT_BREAKS(config.history.entry[2].term = 3);
}

static void
test_largest_is_valid(void **state)
{
	(void) state;
	sample_config_largest(&config);
	assert_true(ha_config_valid(&config));
}

static void
test_names(void **state)
{
	const char *good[] = {"a", "N1", "_x", "n-1", "9", "abcdefghijklmnopqrstuvwxyz01234"};
	const char *bad[] = {"",	"-n",		"n 1", "n.1",  "n/1", "../n",
						 "n\n", "\xc3\xa4", "n'1", "n\"1", "n;1", "abcdefghijklmnopqrstuvwxyz012345"};

	(void) state;
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		assert_true(ha_name_valid(good[i]));
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_false(ha_name_valid(bad[i]));
}

static void
test_versions(void **state)
{
	(void) state;
	assert_int_equal(ha_version_compare((HaVersion){1, 9}, (HaVersion){2, 1}), -1);
	assert_int_equal(ha_version_compare((HaVersion){2, 1}, (HaVersion){1, 9}), 1);
	assert_int_equal(ha_version_compare((HaVersion){2, 1}, (HaVersion){2, 2}), -1);
	assert_int_equal(ha_version_compare((HaVersion){2, 2}, (HaVersion){2, 1}), 1);
	assert_int_equal(ha_version_compare((HaVersion){2, 2}, (HaVersion){2, 2}), 0);
}

static void
test_members(void **state)
{
	(void) state;
	assert_string_equal(ha_config_member(&config, 2)->name, "n2");
	assert_null(ha_config_member(&config, 0));
	assert_null(ha_config_member(&config, 4));
	assert_ptr_equal(ha_config_member_mut(&config, 3), &config.member[2]);
	assert_null(ha_config_member_mut(&config, 4));
	assert_int_equal(ha_config_members(&config), ha_set_of(1) | ha_set_of(2) | ha_set_of(3));
	assert_int_equal(ha_config_data(&config), ha_set_of(1) | ha_set_of(2));
	config.voters = ha_set_of(2) | ha_set_of(3);
	assert_int_equal(ha_config_data_voters(&config), ha_set_of(2));
}

/* R18: not a witness, not a learner, not priority 0, not a stranger. */
static void
test_may_lead(void **state)
{
	(void) state;
	assert_true(ha_config_may_lead(&config, 1));
	assert_true(ha_config_may_lead(&config, 2));
	assert_false(ha_config_may_lead(&config, 3));
	assert_false(ha_config_may_lead(&config, 4));
	assert_false(ha_config_may_lead(&config, 0));
	config.member[0].priority = 0;
	assert_false(ha_config_may_lead(&config, 1));
	config.voters = ha_set_of(1) | ha_set_of(3);
	assert_false(ha_config_may_lead(&config, 2));
}

static void
test_drop(void **state)
{
	const HaMember nobody = {0};

	(void) state;
	ha_config_drop(&config, 9);
	assert_int_equal(config.member_count, 3);
	ha_config_drop(&config, 1);
	assert_int_equal(config.member_count, 2);
	assert_int_equal(config.member[0].id, 2);
	assert_int_equal(config.member[1].id, 3);
	assert_memory_equal(&config.member[2], &nobody, sizeof(nobody));
	assert_int_equal(config.rule.sync_set, ha_set_of(2));
	/* The voters are the caller's business; without them the configuration is not valid. */
	assert_false(ha_config_valid(&config));
	config.voters &= ~ha_set_of(1);
	assert_true(ha_config_valid(&config));
}

static void
test_drop_from_a_full_list(void **state)
{
	(void) state;
	sample_config_largest(&config);
	ha_config_drop(&config, HA_MEMBERS_MAX);
	assert_int_equal(config.member_count, HA_MEMBERS_MAX - 1);
	ha_config_drop(&config, 1);
	assert_int_equal(config.member_count, HA_MEMBERS_MAX - 2);
	assert_int_equal(config.member[0].id, 2);
}

static void
test_free_id(void **state)
{
	(void) state;
	assert_int_equal(ha_config_free_id(&config), 4);
	ha_config_drop(&config, 2);
	assert_int_equal(ha_config_free_id(&config), 2);
	config = (HaConfig){0};
	assert_int_equal(ha_config_free_id(&config), 1);
	sample_config_largest(&config);
	assert_int_equal(ha_config_free_id(&config), HA_MEMBERS_MAX + 1);
}

/* Each letter is a member: n a node, w a witness, e etcd, x a node without a vote, t one with never-synchronous. */
static uint32_t
auto_k_of(const char *members)
{
	static const uint32_t flags[] = {['n'] = HA_MEMBER_DATA,
									 ['e'] = HA_MEMBER_ARBITER,
									 ['x'] = HA_MEMBER_DATA | HA_MEMBER_NO_VOTE,
									 ['t'] = HA_MEMBER_DATA | HA_MEMBER_NEVER_SYNC};
	HaConfig cluster = {.leader = 1, .is_auto = true};

	for (const char *kind = members; *kind != '\0'; kind++)
	{
		HaId id = ++cluster.member_count;

		cluster.member[id - 1] = (HaMember){.id = id, .flags = flags[(int) *kind]};
		if (*kind != 'x')
			cluster.voters |= ha_set_of(id);
	}
	return ha_config_auto_k(&cluster);
}

static void
test_auto_waits_for_as_many_as_may_fail(void **state)
{
	static const struct
	{
		const char *members;
		uint32_t k;
	} cases[] = {{"n", 0},	  {"nx", 0},	{"nwx", 0},	  {"nn", 1},	{"nnw", 1},		{"nnn", 1},
				 {"nnnn", 1}, {"nnnnw", 2}, {"nnnnn", 2}, {"nnwww", 1}, {"nnnnnnn", 3}, {"nnwxx", 1},
				 {"nne", 1},  {"nnne", 2},	{"nntww", 1}, {"ntw", 1}};

	(void) state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(auto_k_of(cases[i].members), cases[i].k);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_valid_members, begin),
		cmocka_unit_test_setup(test_valid_sets, begin),
		cmocka_unit_test_setup(test_valid_numbers, begin),
		cmocka_unit_test_setup(test_largest_is_valid, begin),
		cmocka_unit_test(test_names),
		cmocka_unit_test(test_versions),
		cmocka_unit_test_setup(test_members, begin),
		cmocka_unit_test_setup(test_may_lead, begin),
		cmocka_unit_test_setup(test_drop, begin),
		cmocka_unit_test_setup(test_drop_from_a_full_list, begin),
		cmocka_unit_test_setup(test_free_id, begin),
		cmocka_unit_test(test_auto_waits_for_as_many_as_may_fail),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
