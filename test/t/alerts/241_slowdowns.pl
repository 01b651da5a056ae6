# One card says why, on a server without a cluster: for lists, stale tables, timeouts, errors, a queue and a crash.
use strict;
use warnings;
use HaAlerts;
use HaBackup;
use HaWeb;
use JSON::PP ();
use MIME::Base64 qw(encode_base64);
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000, DATABASE_SCAN => 500, EXTENSION_SCAN => 500);
my $story = HaAlerts->new(class => 'HaWeb', alone => 1, receiver => { no_limits => 1 },
	channels => { ops => 'feishu' },
	options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\nautovacuum = off\n"
	  . "pg_haops.statements_interval = 3s\npg_haops.health_interval = 1s\nmax_parallel_workers_per_gather = 0\n");
my $server = $story->cluster;

sub enable
{
	my ($rule, $threshold, $pending_s) = @_;

	$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '@{[ $pending_s // 0 ]} s',
		keep_firing_for = '1 s', threshold = coalesce(@{[ $threshold // 'NULL' ]}, threshold) WHERE name = '$rule'");
	return;
}

sub card
{
	my ($pattern) = @_;
	my ($card) = $story->until_taken('feishu:ops', $pattern, 1, 90);

	note(Encode::encode_utf8($card->{text}));
	return $card->{text};
}

# The client sends one of the statements, in turn, so many times a second.
sub load
{
	my ($name, $rate, @statements) = @_;

	HaBackup::write_file($server->dir . "/$name.sql",
		join '', map { "$statements[ $_ % @statements ];\nSELECT pg_sleep(1.0 / $rate);\n" } 1 .. 300 * $rate);
	return $server->spawn($name, 'env', "PGAPPNAME=$name", qw(psql -Xq -d postgres -h), $server->dir, '-p',
		$server->node('n1')->{port}, '-f', $server->dir . "/$name.sql");
}

# Returns what the command on the card would run.
sub repair_of
{
	my ($number) = $_[0] =~ /: pg_haops fix (\d+)/ or return "no repair in: $_[0]";

	return $story->sql("SELECT statements FROM haops.fix($number, dry_run => true)");
}

sub until_usual
{
	my ($pattern) = @_;

	return $story->until_sql("SELECT sum(calls) > 10 FROM haops.statement_activity('-infinity', now() - interval '15 s')
		WHERE query ~ '$pattern' AND EXISTS (SELECT FROM haops.plan_history() WHERE query ~ '$pattern')", 'a baseline');
}

sub ids_of
{
	return $story->sql("SELECT string_agg(DISTINCT queryid::text, ',')
		FROM haops.statement_activity('-infinity', 'infinity') WHERE query ~ 'max.note. FROM $_[0]'");
}

sub list_of { return 'SELECT max(note) FROM rental WHERE customer IN (' . join(', ', 1 .. $_[0]) . ')' }

$story->sql(q{CREATE FUNCTION import(text, text, text) RETURNS void LANGUAGE c AS 'pg_haops', 'ha_api_history_import';
	CREATE ROLE locked NOLOGIN;
	CREATE TABLE job (id int PRIMARY KEY); CREATE TABLE slot (LIKE job INCLUDING ALL);
	CREATE TABLE pay (LIKE job INCLUDING ALL); CREATE TABLE claim (LIKE job INCLUDING ALL);
	INSERT INTO job VALUES (0); INSERT INTO slot VALUES (1); INSERT INTO pay VALUES (1); INSERT INTO claim VALUES (1)});
$story->sql("CREATE TABLE $_ AS SELECT g % 20000 AS customer, md5(g::text) AS note FROM generate_series(1, 80000) g;
	CREATE INDEX ${_}_customer ON $_ (customer); ANALYZE $_; SELECT pg_stat_force_next_flush()")
		for qw(rental late skewed);
$story->sql("SELECT import('load', 'past', \$\$SELECT now() - interval '2 h', now() - interval '1 h', 0::bigint,
	haops_internal.history_member(), 3600::bigint\$\$)");

# Errors need half a minute, so they run beside the other stories.
my @loads = (load('queue', 2, 'INSERT INTO slot VALUES (1)'), load('checkout', 2, 'INSERT INTO pay VALUES (1)'),
	load('worker', 6, map { 'INSERT INTO claim VALUES (' . ($_ % 3 ? $_ + 1 : 1) . ')' } 1 .. 1800),
	load('shop', 10, map { list_of($_) } 1 .. 12), load('poll', 10, 'SELECT count(*) FROM job'),
	load('sales', 10,
		'SELECT count(*) FROM skewed s JOIN skewed o ON o.customer = length(s.note) WHERE s.customer = 7'),
	load('strict', 5, 'SET statement_timeout = 500; SELECT max(note) FROM late WHERE customer = 7 AND note ~ note'));
my $stranger = load('stranger', 1, '\\! psql -X -U locked -d postgres -c "" -h ' . $server->dir
	  . ' -p ' . $server->node('n1')->{port} . "\n");
enable('statement_regression', 0.2, 7);
until_usual($_) for 'FROM rental', 'FROM job', 'FROM skewed', 'FROM late';

subtest 'causes of slower statements' => sub {
	my $report = $server->session('n1', application_name => 'month-end');

	like(ids_of('rental'), qr/^-?\d+$/, 'lists of any length are one statement');
	$story->sql('DROP INDEX rental_customer');
	like(card(qr/FROM rental/), qr/DDL at that time: DROP INDEX rental_customer.*To run CREATE INDEX/s,
		'whose dropped index is found');
	is(repair_of(card(qr/FROM rental/)), 'CREATE INDEX CONCURRENTLY ON public.rental (customer)', 'and can be built');

	$story->sql("INSERT INTO skewed SELECT 7, repeat('x', g % 200) FROM generate_series(1, 5000) g;
		SELECT pg_stat_force_next_flush()");
	like(card(qr/FROM skewed/), qr/statistics of table public.skewed are stale/, 'stale statistics');
	is(repair_of(card(qr/FROM skewed/)), 'ANALYZE public.skewed', 'with their repair');
	unlike(card(qr/FROM skewed/), qr/DROP INDEX/, 'without the DDL of another table');

	$report->do('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE job');
	$story->until_sql("SELECT now() - xact_start > '10 s' FROM pg_stat_activity WHERE application_name = 'month-end'",
		'the snapshot is old');
	$story->sql('INSERT INTO job SELECT generate_series(1, 60000); SELECT pg_stat_force_next_flush();
		DELETE FROM job WHERE id > 0');
	like(card(qr/FROM job/), qr/public.job has 60000 dead rows.*session @{[ $report->pid ]} \(application month-end/s,
		'dead rows behind a snapshot');
	like(repair_of(card(qr/FROM job/)), qr/pg_terminate_backend.*\(@{[ $report->pid ]}\)/, 'which can be ended');
	unlike(card(qr/FROM job/), qr/plan before/, 'and no plan that has not changed');
	$report->do('COMMIT');
	kill 'TERM', splice(@loads, 3, 3);
};

subtest 'one error does not hide another' => sub {
	enable('error_burst');
	like(card(qr/slot_pkey/), qr/application queue/, 'the first has its application');
	like(card(qr/pay_pkey/), qr/application checkout.*INSERT INTO pay/s, 'and so has the second');
	like(card(qr/error 28000/), qr/login from \[local\]/, 'failed logins have their host');
	is($story->sql(q{SELECT haops_internal.error_subject('invalid input syntax for type ?: "?"', 7)}), 7,
		'errors without names differ by their statement');
	is($story->sql("SELECT count(*) FROM haops.alerts WHERE summary ~ 'claim'"), 0,
		'the duplicates of a statement that mostly succeeds are intended');
	$story->sql("SELECT import('errors', 'past', \$\$SELECT at - interval '5 min', at, 0::bigint, 'n1', 'postgres',
		'', '', '', '23505', 'violates \"slot_pkey\"', '', 600::bigint
		FROM generate_series(now() - interval '65 min', now() - interval '10 min', '5 min') at\$\$)");
	ok($story->until_sql("SELECT string_agg(labels ->> 'subject', ',') = 'pay_pkey' FROM haops.alerts
		WHERE labels ->> 'sqlstate' = '23505'", 'one has ended'), 'a steady one ends');
	kill 'TERM', $stranger, splice(@loads, 0, 3);
};

subtest 'a statement that times out' => sub {
	# The other index reads more blocks, so its plan is recorded at once. It is still fast enough.
	$story->sql('CREATE INDEX late_other ON late ((length(note)), customer); DROP INDEX late_customer');
	$story->until_sql("SELECT count(*) > 0 FROM haops.plan_history() WHERE plan ~ 'late_other'", 'a harmless plan');
	$story->sql('DROP INDEX late_other; INSERT INTO late SELECT 7, md5(g::text) FROM generate_series(1, 50000) g');
	like(card(qr/error 57014/), qr/Now: Seq Scan on late.*DROP INDEX late_other.*To run CREATE INDEX/s,
		'its error has the cause and the cure, not an earlier change of its plan');
	kill 'TERM', @loads;
	$story->sql('UPDATE haops.alert_rule SET enabled = false');
};

# An hour in which a statement of the database "shop" is quick, and in whose last ten minutes a new one is slow.
subtest 'the page and the report' => sub {
	my %rows = (load => "0::bigint, 'old', 60::bigint, 0::bigint, 0::bigint, s",
		connections => "0::bigint, 'old', 'shop', 'app', 'web', '7', 60::bigint",
		sessions => "id, 'old', 'shop', 'app', 'web', 'CPU', 'CPU', '7', s",
		statements => "id, 'old', 'shop', 'app', 't', '7', 600::bigint, s * 1000000000, 600::bigint, s * 9000",
		texts => "id, 'SELECT total FROM invoice_' || id");
	my $passwords = $server->dir . '/passwords';
	my $why = qr/new statement takes the time: SELECT total FROM invoice_2/;

	$story->sql("SELECT import('$_', 'old', \$\$SELECT at - interval '1 min', at, $rows{$_}
		FROM generate_series(1, 60) n, date_trunc('minute', now() - (300 - n) * interval '1 min') at,
			CAST(1 + n / 51 AS bigint) id, CAST(1 + n / 51 * 40 AS bigint) s ORDER BY n\$\$)") for sort keys %rows;
	my $report = $server->run_ok(qw(pg_haops report --format json --data), $server->data('n1'));
	like(join('', map { $_->{message} } @{ JSON::PP::decode_json($report)->{summary} }), $why,
		'the summary of the report says why');

	HaBackup::write_file($passwords, 'anna:' . crypt('secret', '$6$salt$') . "\n");
	chmod 0600, $passwords;
	$server->set('n1', "pg_haops.web_password_file = '$passwords'\npg_haops.web_address = '"
		  . $server->web('n1') . "'");
	like($server->until_true(sub { ($server->ask('n1', '/activity.json?last=6h', 'GET',
		Authorization => 'Basic ' . encode_base64('anna:secret', ''))->{content} =~ /("slowdowns".*)/s)[0] },
		'an answer'), $why, 'and so does the page');
};

subtest 'locks' => sub {
	my ($active, $spare) = map { $server->session('n1', application_name => 'scheduler') } 1, 2;
	my ($dump, $migration, $reader) = map { $server->session('n1', application_name => $_) } qw(pg_dump deploy web);
	my $waiting = 'SELECT count(*) = %d FROM pg_locks WHERE NOT granted';

	$active->do('SELECT pg_advisory_lock(1)');
	$spare->begin('SELECT pg_advisory_lock(1)');
	$dump->do('BEGIN; TABLE pay');
	$migration->begin('ALTER TABLE pay ADD coupon text');
	$story->until_sql(sprintf($waiting, 2), 'the migration waits');
	$reader->begin('TABLE pay');
	enable('lock_wait', 3);
	my ($number) = card(qr/holds a lock/) =~ /deploy. waits first.*lock_guard.*ALTER TABLE pay.*pg_haops fix (\d+)/s;
	like($story->sql("SELECT state FROM haops.fix($number)"), qr/done|running/,
		'the card has the migration, and the repair that cancels it');
	ok($story->until_sql(sprintf($waiting, 1), 'the reader goes on'), 'which ends the outage');
	is($story->sql("SELECT count(*) FROM haops.alert_history WHERE summary ~ 'scheduler'"), 0, 'a spare is no alert');
};

subtest 'a crash' => sub {
	my $victim = $server->session('n1');
	my $before = ids_of('rental');

	$victim->begin("SELECT pg_sleep(100), 'secret' FROM pay");
	$story->until_sql("SELECT pid FROM pg_stat_activity WHERE query ~ 'secre[t]' AND wait_event = 'PgSleep'",
		'it runs');
	kill 'KILL', $victim->pid;
	like(card(qr/crashed/), qr/signal 9 .*SELECT pg_sleep\(\?\), \? FROM pay/, 'has its signal and its statement');
	$server->until_true(sub { eval { $story->sql('SELECT 1') } }, 'the server is back');
	$server->until_true(sub { $story->sql(list_of(40)); $story->sql("SELECT queryid FROM haops.statement_activity(
		now() - interval '3 s', now()) WHERE query ~ '^SELECT max.note. FROM rental'") }, 'a new variant is recorded');
	is(ids_of('rental'), $before, 'the variants keep their id afterwards');
	$server->stop('n1');
	$server->start('n1');
	ok(card(qr/was restarted \[/), 'a restart is reported, too');
};

done_testing();
