# The extension in applications' databases, on a server without a cluster: it is installed everywhere, does no harm,
# and one report covers them all, also for a past period.
use strict;
use warnings;
use HaBackup;
use JSON::PP;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000);
my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_stat_statements, pg_haops'\nwal_level = logical\n"
	  . "pg_haops.statements_interval = 1s\nautovacuum = off\nmax_worker_processes = 16");
my @to = ('-h', $server->dir, '-p', $server->node('n1')->{port});
my $odd = '<b>it\'s';
my $file = $server->dir . '/report.md';

sub command { my (@words) = @_; return join '|', $server->run('pg_haops', @words, '--data', $server->data('n1')) }
sub psql { my ($in, @sql) = @_; return join '|', $server->run(qw(psql -Xq), @to, (map { ('-c', $_) } @sql), $in) }

psql('postgres', 'CREATE ROLE app LOGIN', 'CREATE DATABASE shop OWNER app', 'CREATE DATABASE feed');
psql('feed', 'CREATE PUBLICATION everything FOR ALL TABLES');
my $shop = $server->session('n1', dbname => 'shop');
$shop->do('ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO app');

subtest 'install-extension' => sub {
	like(command('report'), qr/^1.*run CREATE EXTENSION pg_haops/s, 'the report asks for it');
	like(command('install-extension'),
		qr/^1.*shop: installed.*database feed: .*everything.*could not install the extension in 1 database/s,
		'it goes on after a database that fails');
	$shop->do(qq{CREATE DATABASE "$odd"});
	like(psql($odd, 'TABLE haops.slow_statements'), qr/^0\|.*\|\z/s, 'a new database has both extensions');
	local $ENV{PGUSER} = 'app';
	like(command('install-extension'), qr/^1.*only a superuser/s, 'another role gets one error');
};

subtest 'no harm' => sub {
	is(($server->run(qw(vacuumdb -z -U app), @to, 'shop'))[0], 0, "the owner's vacuumdb works");
	is($shop->do(q{SELECT count(*) FROM pg_class WHERE relnamespace = 'haops_internal'::regnamespace
		AND has_table_privilege('app', oid, 'SELECT')}), 0, 'and he reads nothing internal');
	like(psql('shop', 'BEGIN; CREATE PUBLICATION p FOR ALL TABLES'), qr/WARNING.*tables of pg_haops/, 'all tables');
	is(psql('shop', 'BEGIN; CREATE PUBLICATION p FOR TABLES IN SCHEMA public'), '0||', 'one schema');
	is($shop->do("SELECT count(*) FROM haops.$_ WHERE schema ~ '^haops'"), 0, "$_ lacks our objects")
	  for qw(table_stats table_bloat index_bloat sequences autovacuum_queue redundant_indexes unindexed_foreign_keys);
};

$shop->do(q{CREATE TABLE order_line_items AS SELECT g AS id, g % 20000 AS customer FROM generate_series(1, 60000) g;
	CREATE INDEX ON order_line_items (id); CREATE INDEX ON order_line_items (id);
	CREATE TABLE customer_login_sessions AS TABLE order_line_items;
	DELETE FROM customer_login_sessions WHERE id % 10 > 0;
	CREATE SEQUENCE spent AS int; SELECT setval('spent', 2100000000); SELECT pg_stat_force_next_flush()});
$shop->do('VACUUM ANALYZE order_line_items, customer_login_sessions');
psql($odd, q{CREATE SEQUENCE spent AS int; SELECT setval('spent', 2100000000)});

subtest 'size floors' => sub {
	my $found = q{SELECT string_agg("check", ' ')
		FROM haops_internal.inspect_findings('1 min', '1 min', 5, '{table_bloat,redundant_indexes}')};

	is($shop->do($found), 'redundant_indexes', 'by default');
	is($shop->do("SELECT haops_internal.size_floor('bloat') < 0.9 * 174 * 2 ^ 20"), 't', '90 % of 174 MB is enough');
	is($shop->do("BEGIN; SET pg_haops.min_bloat_size = '1MB'; SET pg_haops.min_index_size = '1GB'; $found; ROLLBACK"),
		'table_bloat', 'adjusted');
};

my $from = $shop->do('SELECT now()');
psql('shop', 'SET ROLE app', ('SELECT id FROM order_line_items WHERE customer = 7') x 20);
my ($holder, $waiter) = map { $server->session('n1', dbname => 'shop', application_name => $_) } 'schema-migration',
  'PostgreSQL JDBC Driver';
$holder->do('BEGIN; ALTER TABLE customer_login_sessions ADD COLUMN last_seen_at timestamptz');
$waiter->begin('SELECT count(*), pg_sleep(2) AS monthend FROM customer_login_sessions WHERE customer = 12345');
$waiter->until_waiting;

subtest 'the main brief views fit 120 columns' => sub {
	$shop->do("SELECT pg_create_physical_replication_slot('standby_in_frankfurt_2', true)");
	for my $view (qw(inspect lock_tree blockers table_bloat index_bloat redundant_indexes replication_lag
		slow_statements))
	{
		my $table = $server->run_ok(qw(psql -X shop), @to, '-c', "TABLE haops_brief.$view");
		ok($table =~ /^[-+]{80,120}$/m && $table !~ /\(0 rows/, $view) or diag($table);
	}
};

$server->until_true(sub { $shop->do('SELECT count(*) FROM haops.lock_history WHERE target ~ \'login\'') }, 'the wait');
$holder->do('ROLLBACK');
$waiter->finish;
$server->until_true(sub { $shop->do("SELECT count(*) FROM haops.statement_activity() WHERE query ~ 'AS monthend'") },
	'its statement');
my $until = $shop->do('SELECT now()');
$shop->do('SELECT pg_stat_statements_reset()');

subtest 'all databases' => sub {
	psql('shop', "CREATE SUBSCRIPTION prices CONNECTION 'host=$to[1] port=$to[3] dbname=gone' PUBLICATION p
		WITH (connect = false)", 'ALTER SUBSCRIPTION prices ENABLE');
	is(command('report', '--output', $file), '0||', 'the report is written');
	my $report = HaBackup::read_file($file);
	like($report, qr/critical\*\* public.spent \(sequences, database $_,/, "a finding in $_")
	  for 'shop', "&lt;b&gt;it's";
	is(scalar(() = $report =~ /\*\* subscription prices in database shop/g), 1, 'a failing subscription, once');
	like($report, qr/databases .*\bfeed\b/, 'a database without the extension');
	like($report, qr/monthend/, 'a statement that only the history has');
	is($shop->do("SELECT count(*) FROM pg_stat_statements WHERE query ~ 'report_|^SET '"), 0, 'it is not counted');
};

subtest 'a period' => sub {
	$shop->do('DROP SEQUENCE spent');
	my $report = decode_json(command(qw(report --format json --from), $from, '--to', $until, '--previous', $file)
		  =~ s/^0\||\|$//gr);
	my %rows = map { ($_->{number} => encode_json($_->{rows})) } @{ $report->{sections} };

	like($rows{84}, qr/Lock: relation/, 'its waits');
	like($rows{86}, qr/schema-migration/, 'its blockers');
	like($rows{90}, qr/monthend/, 'its statements');
	like($rows{95}, qr/CREATE INDEX.*\(customer\)/, 'and their indexes, although the counters were reset');
	is_deeply([ grep { ($_->{name} // '') =~ /^[A-Z]/ } @{ $report->{not_checked} } ], [], 'no section fails');
	is(join(' ', map { $_->{database} } grep { $_->{name} eq 'sequences' } @{ $report->{gone} }), 'shop',
		'one is gone');
	is(join(' ', map { "$_->{database} $_->{new}" } grep { $_->{check} eq 'sequences' } @{ $report->{findings} }),
		"$odd 0", 'and its namesake stays');

	my $before = command(qw(report --format markdown --database shop --from 3h --to 2h));
	like($before, qr/Gaps in the history[^#]*01:00:00.*most time\s+None/s, 'a period without history');
	like(command(qw(report --from 1h --to 2h)), qr/^2.*is empty/s, 'a reversed one');
	like(command(qw(report --to 2h)), qr/^2.*needs --from/s, 'half of one');
};
done_testing();
