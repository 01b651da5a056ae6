# The extension in applications' databases, on a server without a cluster: it is installed everywhere, does no harm,
# and one report covers them all, also for a past period.
use strict;
use warnings;
use HaBackup;
use JSON::PP;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000);
my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_stat_statements, pg_haops'\nwal_level = logical\n"
	  . "pg_haops.statements_interval = 1s\nautovacuum = off\nmax_worker_processes = 16\n"
	  . "pg_haops.health_interval = 1s\ndeadlock_timeout = 100ms\nmax_parallel_workers_per_gather = 0");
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
		FROM haops_internal.inspect_findings('1 min', '1 min', 5, '{table_bloat,redundant_indexes}')
		WHERE object !~ '^pg_catalog'};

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
	like($before, qr/this period are missing.*Nothing to show: [^\n]*most time.*## Gaps in the history[^#]*\| 1 h \|/s,
		'a period without history');
	like(command(qw(report --from 1h --to 2h)), qr/^2.*is empty/s, 'a reversed one');
	like(command(qw(report --to 2h)), qr/^2.*needs --from/s, 'half of one');
};

sub markdown { my (@options) = @_; return command(qw(report --format markdown), @options) =~ tr/\\//dr }
sub until_row { my ($from) = @_; return $server->until_true(sub { $shop->do("SELECT count(*) FROM $from") }, $from) }

subtest 'statements of applications' => sub {
	my $columns = join ', ', map { qq{"person"."attribute_$_"} } 1 .. 20;
	my $began = $shop->do('SELECT now()');

	psql('shop', 'SET ROLE app', 'CREATE TABLE person AS SELECT ' . join(', ', map { "g AS attribute_$_" } 1 .. 20)
		  . ', g AS email, g AS phone FROM generate_series(1, 50000) g', 'ANALYZE person',
		(map { "SELECT $columns FROM person WHERE $_" } 'email = 7', "phone = 7 /*action='hunter2'*/") x 10,
		"SELECT pg_sleep(0.3) AS U&\"!0061\" UESCAPE '!'");
	until_row("haops.statement_activity() WHERE query ~ 'pg_sleep.* AS U'");
	my $report = markdown('--from', $began);
	like($report,
		qr/^\| SELECT "person"."attribute_1", \.\.\. FROM person WHERE $_ = \$1 \| shop \| 10 \|.* -?\d{9,} \|/m,
		"the statement by $_ has its condition and its queryid") for qw(email phone);
	like($report, qr/CREATE INDEX[^\n]*\(phone\).*^> [^\n]*phone[^\n]*\n\n {4}Seq Scan/ms,
		'a tag hides no advice or plan');
	unlike($report, qr/hunter2/, 'and is not shown');
	like($report, qr/^\| CREATE TABLE person.*only statements that search tables/m,
		'a statement without a plan says why');
	like($report, qr/^> SELECT pg_sleep.*\n\n- no plan: the text has a constant/m, 'so does one with a string');
};

# The statement also sleeps once its index is gone, so that it adds a second on any machine.
subtest 'what hurt most' => sub {
	my $read = 'SELECT count(*), pg_sleep(%.2f) FROM person WHERE email = 7';
	my $calls = "FROM haops.statement_activity() WHERE query ~ 'count.* FROM person' HAVING sum(calls)";

	$shop->do('CREATE INDEX by_email ON person (email); CREATE TABLE "<i>pay" (id int PRIMARY KEY CHECK (id > 0));
		INSERT INTO "<i>pay" VALUES (1), (2)');
	psql('shop', 'SET ROLE app', (sprintf $read, 0) x 30);
	until_row("(SELECT $calls = 30) s, haops.plan_history() WHERE plan ~ 'by_email'");
	$shop->do('DROP INDEX by_email');
	psql('shop', 'SET ROLE app', (sprintf $read, 0.25) x 6, 'RESET ROLE',
		('INSERT INTO "<i>pay" VALUES (-4242424)') x 1001,
		"CREATE TABLE audit AS SELECT repeat('x', 1000) FROM generate_series(1, 21000)");
	$holder->do('BEGIN; DELETE FROM "<i>pay" WHERE id = 1');
	$waiter->do('BEGIN; UPDATE "<i>pay" SET id = id WHERE id = 2');
	$waiter->begin('UPDATE "<i>pay" SET id = id WHERE id = 1');
	until_row("pg_locks WHERE waitstart < clock_timestamp() - interval '1.5 s'");
	$holder->error('DELETE FROM "<i>pay" WHERE id = 2');
	$waiter->finish;
	$_->do('ROLLBACK') for $holder, $waiter;
	until_row($_) for "(SELECT $calls = 36) s", "haops.error_history() WHERE sqlstate = '40P01'",
	  q{haops.table_growth() WHERE "table" = 'audit' AND bytes > 24e6},
	  "haops.plan_history() WHERE ddl = 'DROP INDEX by_email'";

	my $report = markdown();
	my ($summary) = $report =~ /## What hurt most(.*?)## Contents/s;
	like($summary, qr/^\d+\. $_/m, $_)
	  for 'A statement in database shop took .* after DROP INDEX by_email.*email = \$2',
	  'Clients got 1,0\d\d errors.*1,001.*23514', 'A deadlock canceled', 'Sessions waited [\d.]+ s in all for locks',
	  'Table public.audit in database shop grew by 2\d MB', 'Critical now.*spent';
	is(join(' ', grep { $_ != 30 } $summary =~ /\[Details\]\(#section-(\d+)\)/g) =~ s/^(35 )+//r, '92 88 88 86 118',
		'what is still wrong comes first, and the rest in the order of its harm');
	is_deeply([ grep { $report !~ /<a id="$_">/ } $report =~ /\]\(#([\w-]+)\)/g ], [], 'each link has its section');
	like($report, qr/40P01 \| deadlock detected \| DELETE FROM[^|]*\| UPDATE/, 'a deadlock has both statements');
	like($report, qr/generic plans.*old steps: [^\n]*by_email.*new steps: Seq Scan.*fix: CREATE INDEX.*plan before:/s,
		'a changed plan');
	like($report, qr/## Connections by application.*schema-migration/s, 'the connections');
	unlike($report =~ s/<!--.*//sr, qr/\d\.\d{4}|\d\d:\d\d:\d\d\.|None\.|4242424/,
		'no raw figure, empty section or constant');
	my $page = command('report');
	ok($page =~ /&lt;i&gt;pay/ && $page !~ /<i>pay|<script/, 'markup in names stays text');
	my $json = decode_json(command(qw(report --format json)) =~ s/^0\||\|$//gr);
	is((map { $_->{rows}[0]{errors} } grep { $_->{number} == 88 } @{ $json->{sections} })[0], 1001,
		'JSON has raw values');
};

# Three hours with a gap of half an hour in the last one, which is twice as busy.
subtest 'the load and the previous period' => sub {
	my $end = $shop->do("SELECT date_trunc('hour', now()) - interval '4 h'");
	my $at = sub { my ($hours) = @_; return $shop->do("SELECT timestamptz '$end' - interval '$hours h'") };
	my $period = sub { my ($h) = @_; return ('--from', $at->($h + 1), '--to', $at->($h)) };

	$shop->do(qq{CREATE FUNCTION import(text, text, text) RETURNS void
		LANGUAGE c AS 'pg_haops', 'ha_api_history_import';
		SELECT import('load', 'past', \$\$SELECT at - interval '10 min', at, 0::bigint, haops_internal.history_member(),
			600::bigint, 600000 * busy, 6000::bigint, 1200 * busy FROM generate_series(0, 17) n,
			CAST(timestamptz '$end' - (17 - n) * interval '10 min' AS timestamptz) at, CAST(1 + n / 12 AS bigint) busy
			WHERE n NOT IN (13, 14, 15)\$\$)});
	my $report = markdown($period->(0));
	like($report, qr/^\| transactions \| 3,600,000 \| 3,600,000 \| \+100 % \|/m, 'sums are compared as rates');
	like($report, qr/\| 4 \| `={20}` \| 2,000 \|.*\|  \| no samples \|  \|/s, 'the chart in Markdown');
	my %steps = command('report', $period->(0)) =~ /<path class="band-(gap|running)" d="([^"]*)"/g;
	ok(abs(($steps{$_} =~ tr/M//) - 82) <= 2, "half of the chart is $_") for qw(gap running);
	like(markdown($period->(1)), qr/## Load.*\| 2 \|.*\| 0 % \|/s, 'an unchanged hour');
	like(markdown($period->(2)), qr/Nothing, or too little, was recorded/, 'a period without one before it');

	command('report', '--output', $file, $period->(2));
	HaBackup::write_file($file, HaBackup::read_file($file) =~ s/"(since|until)": "\K([^"]*)/
		$shop->do("SELECT timestamptz '$2' - interval '1 h'")/ger);
	like(markdown($period->(2), '--previous', $file), qr/^\| transactions \| 3,600,000 \| 3,600,000 \| 0 % \|/m,
		'the last report stands in for a history that has expired');
	HaBackup::write_file($file, qq{\n<!-- pg_haops {"time": "$end", "database": "postgres", "findings": []} -->\n});
	like(markdown('--database=postgres', $period->(0), '--previous', $file), qr/^0\|.*## Compared with/s,
		'that of an earlier release has no totals');
};

like($shop->do("BEGIN; SET LOCAL ROLE haops_operator; SELECT haops.report('markdown'); ROLLBACK"),
	qr/\A(?!.*FROM person).*could not be read.*lacks pg.?_monitor/s, 'an operator gets a report without statements');
done_testing();
