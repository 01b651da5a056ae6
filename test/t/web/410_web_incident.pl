# The page stays true in a larger incident, and on a schema with partitions, tenants and Chinese names.
use strict;
use warnings;
use Encode ();
use HaBackup;
use HaWeb;
use JSON::PP;
use MIME::Base64;
use Test::More;

plan skip_all => 'no Playwright: test/setup monitoring' if !-d 'node_modules/playwright-core';
HaOps::shorten(HISTORY_FLUSH => 1000, UPKEEP => 6000, JOB_REST => 10000, DATABASE_SCAN => 500);
my $c = HaWeb->new(nodes => 2, witnesses => 1, options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n"
	  . "pg_haops.statements_interval = 1s\npg_haops.min_bloat_size = 2MB\nautovacuum = off\n"
	  . "max_prepared_transactions = 2\nmax_connections = 60\n");
my $passwords = $c->dir . '/passwords';
local $HaOps::DEADLINE = 60;

HaBackup::write_file($passwords, 'anna:' . crypt('secret', '$6$salt$') . "\n");
chmod 0600, $passwords;
$c->set($_, "pg_haops.web_password_file = '$passwords'") for qw(n1 n2);

sub until_document
{
	my ($name, $path, $holds) = @_;

	return $c->until_true(sub {
		my $answer = $c->ask($name, $path, 'GET', Authorization => 'Basic ' . encode_base64('anna:secret', ''));
		local $_ = $answer->{success} && decode_json($answer->{content});
		return $_ && $_->{trusted} && $holds->() && $_;
	}, "$path of $name is as expected");
}

# Returns the text of the page on a phone, once it matches.
sub look
{
	my ($name, $query, $pattern, @action) = @_;
	my $seen = decode_json($c->run_ok('node', 'test/page/look.js', 'http://' . $c->web($name) . "/$query", $pattern,
		$ENV{PG_HAOPS_SCREENSHOTS} ? "$ENV{PG_HAOPS_SCREENSHOTS}/incident$query.png" : '', 390, @action));

	ok(!$seen->{too_wide}, "$query fits a phone");
	return Encode::encode_utf8($seen->{text});
}

sub session { return $c->session('n1', dbname => 'shop', application_name => $_[0]) }

sub until_waiting
{
	my ($count) = @_;

	return $c->until_true(sub { $c->sql('n1', 'SELECT count(*) FROM pg_locks WHERE NOT granted') == $count },
		"$count sessions wait");
}

sub trees
{
	my ($name, $count) = @_;
	my $rows_of = sub { $name eq 'n1' ? $_[0]{lock_tree}{own} : $_[0]{lock_tree}{shared}{n1} // [] };
	my $now = until_document($name, '/now.json?view=running',
		sub { $count == grep { !$_->{depth} } @{ $rows_of->($_) } });

	return map { $_->{app} => { %$_, age_ms => $now->{at} - $_->{since} } } @{ $rows_of->($now) };
}

sub table_page { return "/activity.json?view=tables&database=shop&schema=$_[0]&table=$_[1]" }

$c->sql('n1', 'CREATE DATABASE shop');
my $shop = session('till');

subtest 'without the extension' => sub {
	ok(until_document('n2', '/now.json', sub { 2 == grep { $_->{disk} } @{ $_->{members} } }), 'the disks are known');
	like(look('n1', '?', 'no alert rule'), qr/no alert rule is checked.*CREATE EXTENSION pg_haops/s,
		'the headline says what is not watched, and what to type');
};

subtest 'several pile-ups' => sub {
	my @holders = map { session("holder$_") } 1 .. 5;
	my @tables = ((1) x 12, (2) x 8, (3) x 7, 4, 5);
	my @waiters = map { session('web') } @tables, 1, 2;

	$shop->do(join ';', map { "CREATE TABLE t$_ (id int)" } 1 .. 6);
	$holders[ $_ - 1 ]->do("BEGIN; LOCK t$_") for 1 .. 5;
	$shop->do("BEGIN; LOCK t6; PREPARE TRANSACTION 'pay''roll'");
	$shop->do('SELECT pg_advisory_lock(1)');
	$c->pass_time(6);
	my $began = time;
	$waiters[$_]->begin("TABLE t$tables[$_]") for 0 .. $#tables;
	$waiters[-2]->begin('TABLE t6');
	$waiters[-1]->begin('SELECT pg_advisory_xact_lock(1)');
	until_waiting(scalar @waiters);

	until_document('n2', '/now.json', sub { grep { ($_->{blocked} // 0) == 12 } @{ $_->{locks} } });
	my %row = trees('n2', 7);
	is(join(' ', map { "$row{$_}{blocked}+$row{$_}{more}" } map { "holder$_" } 1 .. 5), '12+5 8+1 7+0 1+0 1+0',
		'a standby has every blocker of the leader, and says how many waiters it leaves out');
	is(scalar(grep { $row{"holder$_"}{query} =~ /LOCK/ } 1 .. 5), 5, 'each with its statement');
	ok($row{$_}{age_ms} > 1000 && $row{$_}{age_ms} < 1000 * (time - $began + 1), "$_ counts from the first wait")
	  for 'holder1', 'till', "pay'roll";
	like(look('n2', '?lang=en', 'more waiting'), qr/Lock waits on n1.*holder1.*5 more waiting/s,
		'its overview has the waits');
	like(look('n2', '?view=running&lang=zh', 'roll'), qr/另有 5 个会话在等待.*pay'roll/s, 'and so has Running now');

	$holders[0]->do('SELECT 1');
	is($c->sql('n1', $row{holder1}{cancel}), 't', 'the command ends a blocker that has run another statement');
	$holders[1]->do('ROLLBACK; BEGIN');
	is($c->sql('n1', $row{holder2}{cancel}), '', 'but spares its next transaction');
	$shop->do($row{"pay'roll"}{cancel});
	is($c->sql('n1', $row{till}{cancel} =~ s/\(0, 1, 1\)/(0, 2, 1)/r), '', 'another advisory lock is spared');
	is($c->sql('n1', $row{till}{cancel}), 't', 'an advisory lock has a command too');
	$_->do('ROLLBACK') for @holders[ 1 .. 4 ];
	ok(until_waiting(0), 'and so has a prepared transaction');
	$_->finish for @waiters;
	$_->do('SELECT 1') for @waiters;
	is($c->sql('n1', $row{web}{cancel}), '', 'a waiter that was freed is spared');
};

$c->sql('n1', 'CREATE EXTENSION pg_haops');
$shop = session('till');
$shop->do($_) for q{CREATE SCHEMA a; CREATE SCHEMA b; CREATE TABLE a.contacts (status int);
	CREATE TABLE status (id int); CREATE TABLE b.contacts (status int);
	INSERT INTO a.contacts VALUES (1); INSERT INTO b.contacts VALUES (1);
	CREATE TABLE "订单" (id int, note text) PARTITION BY RANGE (id); CREATE TABLE small (LIKE "订单");
	CREATE TABLE old PARTITION OF "订单" FOR VALUES FROM (0) TO (100000); CREATE TABLE new PARTITION OF "订单" DEFAULT;
	INSERT INTO "订单" SELECT g, md5(g::text) FROM generate_series(1, 110000) g;
	INSERT INTO small SELECT * FROM old WHERE id <= 25000}, 'DELETE FROM old WHERE id % 20 > 0',
  'DELETE FROM small WHERE id % 20 > 0', 'SELECT pg_stat_force_next_flush()';

# Any snapshot, also one of the monitoring or of the standby, can keep the deleted rows from one vacuum.
$c->until_true(sub {
	$shop->do('VACUUM ANALYZE old, small');
	return $shop->do(q{SELECT sum(n_dead_tup) FROM pg_stat_user_tables WHERE relname IN ('old', 'small')}) == 0;
}, 'the deleted rows are gone');
$shop->do('VACUUM ANALYZE');
my $orders = '%E8%AE%A2%E5%8D%95';

subtest 'bloat' => sub {
	my $bloat_of = sub { [ grep { $_->{kind} =~ /bloat/ } @{ $_[0]{table}{findings} } ] };
	my $found = $bloat_of->(until_document('n2', table_page('public', $orders), sub { @{ $bloat_of->($_) } }));

	$shop->do('CREATE EXTENSION pg_haops');
	is(join(' ', map { $_->{bytes} } @$found),
		$shop->do(q{SELECT reclaimable_bytes FROM haops.table_bloat WHERE "table" = 'old'}),
		"a partition's counts once, as SQL has it");
	ok(until_document('n2', table_page('public', 'small'), sub { @{ $bloat_of->($_) } }), 'a small table has its own');
	is(scalar(grep { $_->{kind} =~ /bloat/ } @{ until_document('n2', '/activity.json', sub { 1 })->{upkeep} }), 1,
		'the overview lists only the large one, without its partitions');
	$shop->do('VACUUM FULL old');
	ok(until_document('n2', table_page('public', $orders), sub { !@{ $bloat_of->($_) } }), 'a rewrite ends it');
};

subtest 'statements' => sub {
	my $of = sub { join ';', map { $_->{query} } grep { $_->{query} =~ /^SELECT/ } @{ $_[0]{costliest}{rows} } };
	my $call = sub { $shop->do($_) for 'SELECT max(status) FROM a.contacts WHERE status > 0', 'TABLE b.contacts' };
	my $page = until_document('n1', table_page('a', 'contacts'), sub { $call->(); $of->($_) });
	my ($statement) = grep { $_->{query} =~ /^SELECT/ } @{ $page->{costliest}{rows} };
	my $waiter = session('web');

	is(join(' ', map { $of->(until_document('n1', table_page(@$_), sub { 1 })) } [qw(b contacts)], [qw(public status)]),
		' ', 'no table gets a statement by its name');
	$shop->do('BEGIN; LOCK a.contacts');
	$waiter->begin('SELECT max(status) FROM a.contacts WHERE status > 7');
	my %row = trees('n1', 1);
	is($row{web}{statement}, $statement->{id}, 'one whose parser waits has the id of its calls');
	$shop->do('COMMIT');
	$waiter->finish;
};

subtest 'the names of locks in another database' => sub {
	my ($waiter, $runner) = map { session($_) } qw(web runner);

	$shop->do('BEGIN; LOCK "订单"; SELECT pg_advisory_xact_lock(7)');
	$waiter->begin('TABLE "订单"');
	$runner->begin('SELECT pg_advisory_xact_lock(7)');
	my $is_named = sub { grep { ($_->{on} // '') =~ /^public\..* in database shop/ } @{ $_->{locks} } };
	ok(until_document('n1', '/now.json', $is_named), 'a partitioned table has its name');
	is($c->until_true(sub { $c->sql('n1', "SELECT max(target) FROM haops.lock_history(now() - interval '1 min', now())
		WHERE target ~ 'lock 7'") }, 'it is stored'), 'advisory lock 7', 'the history names the database once');
	$shop->do('COMMIT');
	$_->finish for $waiter, $runner;
};

subtest 'short waits for one row' => sub {
	my $from = $c->sql('n1', "SELECT date_trunc('second', now()) + interval '2 s'");
	my $script = $c->dir . '/checkout.sql';

	$c->pass_time(2);
	HaBackup::write_file($script, "BEGIN; UPDATE b.contacts SET status = 2; SELECT pg_sleep(0.15); COMMIT;\n");
	$c->run_ok(qw(pgbench -n -c 4 -T 6 -f), $script, '-h', $c->dir, '-p', $c->node('n1')->{port}, 'shop');
	cmp_ok($c->sql('n1', "SELECT haops_internal.report_totals('$from', now(), NULL) ->> 'waited_ms'"), '>=', 6000,
		'count in the report');
};

subtest 'the login ends' => sub {
	like(look('n1', '?', 'Members', 'refused'), qr/The login is no longer valid.*Log in/s,
		'the page asks for a new one');
};

subtest 'a switchover' => sub {
	$c->set('n1', 'pg_haops.statements_interval = 1h');
	$c->sql('n1', 'SELECT pg_reload_conf()');
	$c->pass_time(3);
	$c->until_ready('n1');
	$c->run_ok(qw(pg_haops switchover --data), $c->data('n1'));
	ok(until_document('n2', '/activity.json', sub { @{ $_->{statement_gaps} } }), 'marks the calls that no sample has');
	like($c->run_ok(qw(pg_haops report --format markdown --data), $c->data('n2')),
		qr/## What hurt most\s+- Availability was 100 %.* without writes.*- No backup is known.*- The fullest disk/s,
		'the report opens with the availability, the backup and the disk');
};

subtest 'a commit that waits for its standby, and blocks another' => sub {
	my $leader = $c->leader;
	my ($standby) = grep { $_ ne $leader } qw(n1 n2);
	my ($payer, $next) = map { $c->session($leader, application_name => $_) } qw(payer next);

	$c->until_ready($leader);
	$payer->do('CREATE TABLE balance AS SELECT 1 AS amount');
	$c->run_ok(qw(pg_haops sync 1 --at-least 1 --data), $c->data($leader));
	$c->stop($standby);
	$payer->begin('UPDATE balance SET amount = 2');
	$c->until_true(sub { $c->sql($leader, q{SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'
		AND application_name = 'payer'}) }, 'it waits');
	$next->begin('UPDATE balance SET amount = 3');
	my $now = until_document($leader, '/now.json?view=running', sub { @{ $_->{lock_tree}{own} // [] } == 2 });
	is(join(' ', grep { $_ } map { !$_->{cancel} && $_->{app} } @{ $now->{lock_tree}{own} }), 'payer',
		'has no command');
	is($now->{lock_tree}{own}[0]{on}, 'its commit waits for a standby, SyncRep', 'and says what it waits for');
	$c->start($standby);
	$_->finish for $payer, $next;
};

done_testing();
