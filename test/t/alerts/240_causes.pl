# Cards that name the cause: slower statements, errors, deadlocks, connections, growth, and queries of standbys.
use strict;
use warnings;
use HaAlerts;
use HaBackup;
use HaWeb;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000, DATABASE_SCAN => 500, EXTENSION_SCAN => 500);
my $story = HaAlerts->new(class => 'HaWeb', nodes => 2, witnesses => 1, receiver => { no_limits => 1 },
	channels => { ops => 'feishu', zh => [ 'feishu', 'language = zh' ] },
	options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\nautovacuum = off\n"
	  . "pg_haops.statements_interval = 1s\npg_haops.health_interval = 1s\ndeadlock_timeout = 100ms\n"
	  . "max_standby_streaming_delay = -1\nhot_standby_feedback = on\nmax_parallel_workers_per_gather = 0\n");
my $cluster = $story->cluster;
my $leader = $cluster->leader;
my $standby = $leader eq 'n1' ? 'n2' : 'n1';
my $app = $cluster->session($leader, application_name => 'till');

sub enable
{
	my ($rule, $threshold, $pending_s) = @_;

	$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '@{[ $pending_s // 0 ]} s',
		keep_firing_for = '1 s', threshold = coalesce(@{[ $threshold // 'NULL' ]}, threshold) WHERE name = '$rule'");
	return;
}

sub card
{
	my ($pattern, $channel) = @_;
	my ($card) = $story->until_taken('feishu:' . ($channel // 'ops'), $pattern, 1, 90);

	note(Encode::encode_utf8($card->{text}));
	return $card->{text};
}

sub load
{
	my ($name, $rate, $script) = @_;

	HaBackup::write_file($cluster->dir . "/$name.sql", "$script;\nSELECT pg_sleep(1.0 / $rate);\n" x (300 * $rate));
	return $cluster->spawn($name, 'env', "PGAPPNAME=$name", qw(psql -Xq -d postgres -h), $cluster->dir, '-p',
		$cluster->node($leader)->{port}, '-f', $cluster->dir . "/$name.sql");
}

# Gives the server a past: a row of this kind for each ten minutes of a day for which the condition on `at` holds.
sub import_past
{
	my ($kind, $origin, $row, $condition) = @_;

	$story->sql("SELECT import('$kind', '$origin', \$\$SELECT at - interval '10 min', at, $row
		FROM generate_series(now() - interval '1 day', now() - interval '10 min', '10 min') at WHERE $condition\$\$)");
	return;
}

$story->sql(q{CREATE FUNCTION import(text, text, text) RETURNS void LANGUAGE c AS 'pg_haops', 'ha_api_history_import';
	CREATE ROLE operator IN ROLE haops_operator; CREATE TABLE pay (id int PRIMARY KEY CHECK (id > 0), a int, b int);
	INSERT INTO pay VALUES (1), (2);
	CREATE TABLE rental AS SELECT g % 5000 AS customer, md5(g::text) AS note FROM generate_series(1, 60000) g;
	CREATE INDEX good ON rental (customer); ANALYZE rental});

# Errors need half a minute, so they run beside the other stories.
my $error = "0::bigint, '$leader', 'postgres', 'postgres', 'old', '5', '%s', '', '', %d::bigint, "
  . '(1000 * extract(epoch FROM at))::bigint, (1000 * extract(epoch FROM at))::bigint';
import_past('load', 'past', "0::bigint, '$leader', 600::bigint", 'true');
import_past('errors', 'steady', sprintf($error, '22012', 600), 'true');
import_past('errors', 'hourly', sprintf($error, '22P02', 60),
	"extract(minute FROM at) < 10 AND extract(hour FROM at) < 9");
my @failing = (load('payments', 2, 'INSERT INTO pay VALUES (-1)'));
enable('error_burst');

subtest 'a dropped index' => sub {
	my $reader = load('shop', 20, 'SELECT max(note) FROM rental WHERE customer = 7');

	enable('statement_regression', 0.5, 4);
	$story->until_sql("SELECT sum(calls) > 10 FROM haops.statement_activity('-infinity', now() - interval '6 s')
		WHERE query ~ 'max.note' AND EXISTS (SELECT FROM haops.plan_history() WHERE query ~ 'max.note')", 'a baseline');
	is($story->sql("SELECT count(*) FROM haops.alerts WHERE rule = 'statement_regression'"), 0,
		'good times raise nothing');
	$story->sql('DROP INDEX good');
	my $card = card(qr/times slower/);
	like($card, qr/slower: SELECT max\(note\) FROM rental WHERE customer = \$1/, 'the card has the statement');
	like($card, qr/took [\d.]+ ms and read \d\d? blocks. On $leader it now takes [\d.]+ ms and reads \d{3} blocks/,
		'the times');
	like($card, qr/Generic plan before: Bitmap Index Scan using good on rental. Now: Seq Scan on rental/, 'the plans');
	like($card, qr/DDL at that time: DROP INDEX good/, 'the DDL');
	like($card, qr/To run CREATE INDEX: pg_haops fix \d+/, 'and the fix');
	like($story->sql('SELECT (haops.fix(max(number), dry_run => true)).statements FROM haops.alerts
		WHERE repair > $$$$'),
		qr/^CREATE INDEX CONCURRENTLY .*ON public.rental \(customer\)/, 'which builds the index');
	like(card(qr/rental/, 'zh'), qr/DDL\S+DROP INDEX good/, 'in Chinese, too');
	unlike($story->sql('SET ROLE operator; SELECT a::text FROM haops.alerts a UNION ALL SELECT n::text FROM
		haops.alert_notification n UNION ALL SELECT h::text FROM haops.alert_history h'), qr/^$|max\(note\)|DROP INDEX/,
		'an operator finds no statement in the alerts');
	$story->until_sql("SELECT now() - fired_at > '15 s' FROM haops.alert_history WHERE rule = 'statement_regression'",
		'the slow time is longer than the good one');
	is($story->sql("SELECT count(*), count(ended_at) FROM haops.alert_history WHERE rule = 'statement_regression'"),
		'1|0',
		'the trouble does not become its own baseline');
	$story->sql('CREATE INDEX CONCURRENTLY ON rental (customer)');
	ok(card(qr/resolved.*times slower/), 'the fix resolves it');
	kill 'TERM', $reader;
};

# A statement without a recorded plan has read 50 blocks a call in 1 ms, and now reads 2000 in 40 ms.
subtest 'varying parameters' => sub {
	my $statement = "%d::bigint, '$leader', 'postgres', 'postgres', 't', '5', 100::bigint, (2e6 * b)::bigint, "
	  . '100::bigint, (100 * b)::bigint FROM (SELECT %s) AS s (b)';
	my $past = "FROM generate_series(now() - interval '1 day', now() - interval '10 min', '10 min') at,
		LATERAL (SELECT";

	for ([ 71, '50' ], [ 72, 'CASE WHEN extract(minute FROM at) < 10 THEN 1500 ELSE 50 END' ])
	{
		my ($id, $blocks) = @$_;

		$story->sql("SELECT import('statements', 'calls$id', \$\$SELECT at - interval '10 min', at, r.* $past "
			  . sprintf($statement, $id, $blocks) . ") r UNION ALL SELECT now() - interval '1 min', now(), "
			  . sprintf($statement, $id, 2000) . '$$)');
	}
	is($story->sql("SELECT string_agg(queryid::text, ',') FROM haops_internal.regressions('1 min',
		now() - interval '5 min') WHERE queryid IN (71, 72)"), 71, 'that is no regression if it happens every hour');
};

subtest 'failing statements' => sub {
	my $card = card(qr/get error 23514/);

	like($card, qr/violates check constraint "pay_id_check".*application payments.*INSERT INTO pay VALUES/s,
		'the card has the error, the application and the statement');
	kill 'TERM', @failing;
};

# The last two minutes are imported too: forty errors of each SQLSTATE, which have lasted for a minute.
subtest 'usual errors' => sub {
	my $recent = "SELECT now() - interval '70 s', now() - interval '10 s', 0::bigint, '$leader', 'postgres', "
	  . "'postgres', 'new', '5', state, '', '', count, ms - 70000, ms - 10000";

	for ([ 1, 100, '22003' ], [ 2, 1500, '22003,22012,22P02' ])
	{
		my ($origin, $count, $expected) = @$_;

		$story->sql("SELECT import('errors', 'recent$origin', \$\$$recent
			FROM unnest('{22012,22P02,22003,57P01}'::text[]) state, CAST($count AS bigint) count,
				CAST(1000 * extract(epoch FROM now()) AS bigint) ms\$\$)");
		is($story->sql("SELECT string_agg(sqlstate, ',' ORDER BY sqlstate) FROM haops_internal.error_alert
			WHERE application = 'new'"), $expected,
			$count == 100 ? 'a steady rate, an hourly job and ended sessions are no burst' : 'ten times as many are');
	}
	$story->sql("UPDATE haops.alert_rule SET enabled = false WHERE name = 'error_burst'");
};

subtest 'deadlocks, connections and the disk' => sub {
	my $other = $cluster->session($leader, application_name => 'till');

	$app->do('BEGIN; UPDATE pay SET a = 1 WHERE id = 1');
	$other->do('BEGIN; UPDATE pay SET a = 1 WHERE id = 2');
	$other->begin('UPDATE pay SET b = 1 WHERE id = 1');
	$story->until_sql("SELECT pid FROM pg_locks WHERE waitstart < clock_timestamp() - interval '0.5 s'", 'one waits');
	$app->error('DELETE FROM pay WHERE id = 2');
	$other->finish;
	$_->do('ROLLBACK; SELECT pg_stat_force_next_flush()') for $app, $other;
	$story->until_sql("SELECT errors FROM haops.error_history() WHERE sqlstate = '40P01'", 'the deadlock is recorded');
	enable('deadlocks', 0);
	like(card(qr/deadlocks/), qr/application till.*failed: DELETE FROM pay.*ran: UPDATE pay SET b/s, 'both statements');

	my @pool = map { $cluster->session($leader, application_name => 'mailer') } 1 .. 6;
	enable('connections_used', 6);
	like(card(qr/connections used/), qr/\(user\): mailer \(postgres\) 6, /, 'the application with most connections');

	$app->do("CREATE TABLE audit AS SELECT repeat('x', 1000) FROM generate_series(1, 11200);
		SELECT pg_stat_force_next_flush()");
	$story->until_sql(q{SELECT growth_bytes > 13e6 FROM haops.table_growth() WHERE "table" = 'audit'}, 'it has grown');
	enable('disk_used', 0.001);
	like(card(qr/the disk of/), qr/Table public.audit in postgres grew by 13 MB in the last hour/, 'the growing table');
	$story->sql("UPDATE haops.alert_rule SET enabled = false");
};

subtest 'a standby' => sub {
	my $report = $cluster->session($standby, application_name => 'month-end');

	enable($_, 1) for qw(idle_in_transaction lock_wait);
	$cluster->until_replayed($leader, $standby);
	$report->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM pay');
	like(card(qr/idle in a transaction/), qr/$standby: session @{[ $report->pid ]} .*month-end/s,
		'an open transaction');

	enable('lag_seconds', 8);
	$app->do('ALTER TABLE pay ADD c int');
	like(card(qr/is .* behind/),
		qr/waits for session @{[ $report->pid ]} of user postgres, application month-end.*FROM pay/s,
		'the query that holds up replay');
	ok($cluster->until_true(sub { $cluster->metric($standby, 'pg_replication_lag_seconds') > 0 }, 'the lag is sampled'),
		'the metric has the lag');
	is($story->sql("SELECT count(*) FROM haops.alert_history WHERE rule = 'lock_wait'"), 0,
		'and there is no second alert');
	ok($story->until_sql("SELECT max(value[13]) > 5000 FROM haops_internal.history('load', '-infinity', 'infinity')
		WHERE label[1] = '$standby'", 'the lag is stored'), 'the history has the lag');

	# The standby catches up first and gives feedback, so that replay cancels no query but the one below.
	enable('recovery_conflicts', 0);
	$report->do('COMMIT');
	$cluster->until_replayed($leader, $standby);
	$report->do('ALTER SYSTEM SET max_standby_streaming_delay = 0; SELECT pg_reload_conf()');
	$report->begin('SELECT count(*), pg_sleep(60) FROM pay');
	$cluster->until_true(
		sub { $cluster->sql($standby, "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'") },
		'the report runs');
	$app->do('ALTER TABLE pay DROP c');
	like(card(qr/replay canceled/), qr/$standby: replay canceled 1 .*month-end.*pg_sleep/s, 'a canceled query');
};

subtest 'a stalled stream' => sub {
	my $sender = $story->sql("SELECT pid FROM haops.replication_lag WHERE standby = '$standby'");
	my $lag = sub { $cluster->metric($standby, 'pg_replication_lag_seconds') };

	kill 'STOP', $sender;
	$app->do('INSERT INTO pay VALUES (3)');
	$cluster->pass_time(1);
	ok($cluster->until_true(sub { $lag->() > 1 && $lag->() < 60 }, 'it has a lag'),
		'pg_replication_lag_seconds is not 0');
	kill 'CONT', $sender;
};

done_testing();
