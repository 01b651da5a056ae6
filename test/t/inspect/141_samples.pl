# The history of statements: periods, other databases, resets, evictions, restarts, rights and bad input.
use strict;
use warnings;
use HaOps;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000);
my $server = HaOps->plain(options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n"
	  . "fsync = off\nautovacuum = off\npg_haops.statements_interval = 1s\npg_stat_statements.max = 100\n");
my $dba = $server->session('n1');
my $all = "haops.statement_activity('-infinity', 'infinity')";

$dba->do("CREATE EXTENSION pg_haops; CREATE DATABASE shop TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'");
my $app = $server->session('n1', dbname => 'shop', client_encoding => 'UTF8');

# Waits for a sample that begins from now on, and returns its end.
sub sample
{
	my $now = $dba->do('SELECT now()');

	return $server->until_true(sub { $dba->do("SELECT max(until) FROM $all WHERE until > '$now'") }, 'a sample');
}

# What the period of these statements has of "TABLE counted". The sampler sees all of them at once.
sub counted
{
	my ($statements) = @_;
	my $from = sample();
	my $sampler = $dba->do("SELECT pid FROM pg_stat_activity WHERE backend_type = 'pg_haops monitor'");

	$server->until_true(sub {
			kill 'STOP', $sampler;
			return 1 if $dba->do("SELECT wait_event FROM pg_stat_activity WHERE pid = $sampler") eq 'Extension';
			kill 'CONT', $sampler;
			return 0;
		}, 'the sampler is stopped between two samples');
	$app->do($statements);
	kill 'CONT', $sampler;
	return $dba->do("SELECT database, calls, partial FROM haops.statement_activity('$from', '@{[ sample() ]}')
		WHERE query = 'TABLE counted'");
}

my $once = 'TABLE counted;';
$app->do('CREATE TABLE counted ()');
is(counted($once x 3), 'shop|3|f', 'ST2 a database without any extension is sampled');
is(counted($once x 4), 'shop|4|f', 'ST2 a period has only its own calls');
$app->do('CREATE EXTENSION pg_stat_statements');
my $entry = "FROM pg_stat_statements WHERE query = 'TABLE counted';";
is($app->do("SELECT calls $entry"), 7, 'ST1 nothing is reset');
is(counted("SELECT pg_stat_statements_reset(0, 0, queryid) $entry" . $once x 2), 'shop|2|t', 'ST2 a reset entry');
is(counted('SELECT pg_stat_statements_reset();' . $once x 5), 'shop|5|t', 'ST2 a reset, though it is outgrown');
ok($dba->do("SELECT count(*) FROM haops.history_gaps('yesterday', now()) WHERE missing ~ 'reset'"), 'which is a gap');
is(counted(join('', map { ('SELECT ' . join(', ', (1) x $_) . ';') x 8 } 1 .. 120) . $once), 'shop|1|t',
	'ST2 an evicted entry');

$app->do('SELECT pg_stat_statements_reset()');
my @at = sample();
for my $seconds (0.01, 0.7)
{
	$app->do("SELECT pg_sleep($seconds) AS slower; SELECT 1, pg_sleep(0.8) AS steady");
	push @at, sample();
}
is($dba->do("SELECT query, slowdown > 2 FROM haops.statement_changes('$at[1]', '$at[2]', '$at[0]', '$at[1]')
	WHERE database = 'shop' LIMIT 1"), 'SELECT pg_sleep($1) AS slower|t', 'what got slower ranks above what is slow');
is($dba->do("SELECT baseline_mean_ms < 700 OR baseline_calls = 0 FROM haops.statement_changes('$at[1]', '$at[2]')
	WHERE query ~ 'AS slower'"), 't', 'the default baseline does not overlap');
is($dba->do("SELECT DISTINCT added_ms, partial FROM haops.statement_changes('$at[1]', '$at[2]', '2000-01-01')"), '|t',
	'a baseline that was not recorded is unknown');

$app->do('SELECT 1 AS "café <b>", true' . ' OR true' x 2000 . ';' . 'SELECT 1, 2, pg_sleep(0.2);' x 5);
$app->close;
sample();
like($dba->do("UPDATE haops.alert_rule SET threshold = 0.15 WHERE name = 'slow_statement';
	SELECT summary FROM haops.preview_alert('slow_statement') WHERE fires"), qr/in database shop/, 'the rule sees it');
$dba->do('ALTER DATABASE shop RENAME TO store; CREATE DATABASE shop');
is(join(',', map {
			$server->session('n1', dbname => $_)->do(
				"CREATE EXTENSION pg_haops; SELECT calls FROM haops.statement_activity() WHERE query = 'TABLE counted'")
		} qw(store shop)), '15,', 'the history follows a renamed database, not its name');
$dba->do('DROP DATABASE store');
$server->stop('n1');
$server->pass_time(3);
$server->start('n1');
$dba = $server->session('n1');
sample();
is($dba->do("SELECT database, calls FROM $all WHERE query = 'TABLE counted'"), 'shop|15',
	'it outlives the database and a restart, and nothing counts twice');
is($dba->do("SELECT octet_length(query) FROM $all WHERE query ~ 'café <b>'"), 4001, 'a text is cut, and converted');
is($dba->do("SELECT count(*) FROM haops.history_gaps('$at[0]', now())
	WHERE pg_postmaster_start_time() - interval '2.5 s' BETWEEN since AND until"), 1, 'the downtime is a gap');
is($dba->do("SELECT count(*) FROM haops.statement_activity() WHERE query = 'TABLE counted'"), 0,
	'the form with an interval stays with its database');

for my $function (qw(statement_activity statement_changes session_history lock_history history_gaps))
{
	like($dba->error("SELECT * FROM haops.$function(now(), $_)"), qr/the period must end after it begins/,
		"$function until $_") for 'now()', "'yesterday'";
}
like($dba->error("SELECT haops.session_history(by => 'table')"), qr/cannot group sessions by "table"/, 'a bad group');

$dba->do('SET ROLE haops_operator');
is($dba->do("SELECT DISTINCT database, query FROM $all UNION SELECT database, query FROM haops.session_history()"),
	'postgres|', 'ST4 without pg_read_all_stats: no text, and no other database');
like($dba->error('SELECT haops_internal.history_export(5, 0)'), qr/permission denied/, 'nor the raw blocks');
done_testing();
