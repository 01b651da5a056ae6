/*
 * test_health.c: the health checks (ops/health), and the bounds of the metrics' text (ops/metric).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "web/pure/health.h"
#include "web/pure/metric.h"
#include "test/unit/support/sample.h"

static HaSnapshot snapshot;
static HaStatus *const status = &snapshot.status;

/* n2 follows n1 in term 7, and has 2 kB to replay. */
static int
start(void **state)
{
	(void) state;
	snapshot = (HaSnapshot){.current_us = 1000, .taken_us = 1000, .now_us = 2000};
	*status = (HaStatus){.id = 2, .leader = 1, .term = 7, .joined_term = 7, .role = HA_ROLE_FOLLOWER};
	sample_config(&status->config);
	status->config.rule.sync = false;
	status->election_timeout_ms = 3000;
	status->timeout_left_us = 1;
	status->pg = (HaPg){.state = HA_PG_STANDBY, .replay_lsn = 0x6000000};
	status->summary[status->summary_count++] = (HaSummary){.id = 1, .position = {7, 0x6000800}};
	return 0;
}

static HaHealth
check(const char *path, const char *name, const char *value)
{
	HaHealthQuery query = {.tags = "dc=east, rack = 4"};

	ha_health_argument(&query, name, value);
	return ha_health_check(&snapshot, path, &query);
}

#define EXPECT_WITH(path, name, value, answer) assert_int_equal(check(path, name, value), HA_HEALTH_##answer)
#define EXPECT(path, lag, answer) EXPECT_WITH(path, "lag", lag, answer)

static void
patronis_arguments(void **state)
{
	(void) state;
	EXPECT("/replica/", "", YES);
	EXPECT("/replica", "1.5GB", YES);
	EXPECT("/replica", "1kb", NO);
	EXPECT("/standby_leader", NULL, NO);
	EXPECT("/read-only-synchronous", NULL, NO);
	EXPECT_WITH("/replica", "tag_rack", "4", YES);
	EXPECT_WITH("/replica", "tag_dc", "eas", NO);
	EXPECT_WITH("/replica", "tag_zone", "east", NO);
	assert_true(ha_health_tags_valid("") && ha_health_tags_valid("a=b, c = d,"));
	assert_false(ha_health_tags_valid("a") || ha_health_tags_valid("a=") || ha_health_tags_valid("a=b=c"));

	EXPECT("/readiness", NULL, YES);
	status->pg.flush_lsn = status->summary[0].position.lsn += 25 << 20;
	EXPECT("/readiness", NULL, NO);
	EXPECT("/readiness", "26MB", YES);
	EXPECT_WITH("/readiness", "mode", "write", YES);

	EXPECT_WITH("/replica", "replication_state", "streaming", YES);
	status->pg.no_wal = true;
	EXPECT_WITH("/replica", "replication_state", "streaming", NO);
}

static void
the_lease_alone_makes_a_primary(void **state)
{
	(void) state;
	status->pg.state = HA_PG_PRIMARY;
	status->role = HA_ROLE_LEADER;
	status->lease_left_us = 1000000;
	snapshot.lease_until_us = snapshot.now_us;
	EXPECT("/primary", NULL, NO);
	EXPECT("/read-only", NULL, NO);
	EXPECT("/health", NULL, YES);
	snapshot.lease_until_us++;
	EXPECT("/primary", NULL, YES);
	EXPECT("/read-only", "0", YES);
	EXPECT("/replica", NULL, NO);
}

static void
lags(void **state)
{
	static const char *const bad[] = {"-1", "MB", "9999999999999999999"};

	(void) state;
	EXPECT("/replica", "2047", NO);
	EXPECT("/replica", "2kB", YES);
	EXPECT("/async", "1 kB", NO);
	EXPECT("/async", "999TB", YES);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		EXPECT("/replica", bad[i], BAD_LAG);
}

static void
without_a_leader_the_last_position_counts(void **state)
{
	(void) state;
	status->timeout_left_us = 0;
	EXPECT("/replica", NULL, YES);
	EXPECT("/replica", "1TB", NO);
	status->summary[status->summary_count++] = (HaSummary){.id = 3};
	status->reaches = ha_set_of(3);
	EXPECT("/replica", "2kB", YES);
	EXPECT("/replica", "1kB", NO);
	EXPECT("/readiness", NULL, NO);
}

static void
a_standby_that_is_cut_off_fails_after_half_a_minute(void **state)
{
	(void) state;
	snapshot.now_us = snapshot.taken_us = snapshot.current_us + 30 * HA_SECOND_US;
	EXPECT("/replica", NULL, YES);
	status->timeout_left_us = 0;
	EXPECT("/replica", NULL, NO);
	EXPECT("/liveness", NULL, YES);
	status->reaches = ha_set_of(3);
	EXPECT("/replica", NULL, YES);
	status->summary[status->summary_count++] = (HaSummary){.id = 2, .blocks = HA_BLOCK_LEADER_HEARD};
	EXPECT("/read-only", NULL, NO);
}

static void
no_readers_for_a_standby_that_has_diverged_or_is_unknown(void **state)
{
	(void) state;
	status->role = HA_ROLE_REJOINING;
	EXPECT("/replica", NULL, NO);
	status->role = HA_ROLE_FOLLOWER;
	status->pg.told_blocks = HA_BLOCK_WAL_REMOVED;
	EXPECT("/replica", NULL, NO);
	status->pg.told_blocks = HA_BLOCK_NEEDS_CLONE;
	EXPECT("/read-only", NULL, NO);
	status->pg.told_blocks = 0;
	EXPECT("/replica", NULL, YES);
	snapshot.now_us += 4000000;
	EXPECT("/replica", NULL, NO);
	EXPECT("/liveness", NULL, NO);
}

static void
the_largest_cluster_fits(void **state)
{
	static char bytes[HA_METRIC_TEXT_SIZE];
	HaText text = ha_text(bytes, sizeof(bytes));

	(void) state;
	status->config.member_count = status->summary_count = HA_MEMBERS_MAX;
	for (HaId i = 0; i < HA_MEMBERS_MAX; i++)
	{
		status->config.member[i] = (HaMember){.id = i + 1, .flags = HA_MEMBER_DATA};
		memset(status->config.member[i].name, 'a', HA_NAME_SIZE - 1);
		status->summary[i] = (HaSummary){.id = i + 1, .seen_ms = UINT32_MAX, .position = {7, i ? 1 : INT64_MAX}};
	}
	ha_metric_write(&snapshot, &text);
	assert_false(text.cut);
	assert_non_null(strstr(bytes, "\nhaops_replay_lag_bytes 9.2"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(the_lease_alone_makes_a_primary, start),
		cmocka_unit_test_setup(lags, start),
		cmocka_unit_test_setup(a_standby_that_is_cut_off_fails_after_half_a_minute, start),
		cmocka_unit_test_setup(patronis_arguments, start),
		cmocka_unit_test_setup(without_a_leader_the_last_position_counts, start),
		cmocka_unit_test_setup(no_readers_for_a_standby_that_has_diverged_or_is_unknown, start),
		cmocka_unit_test_setup(the_largest_cluster_fits, start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
