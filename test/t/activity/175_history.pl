# After a migration's lock and a failover, the history says what happened, on which member and in which database.
use strict;
use warnings;
use HaBackup;
use HaOps;
use Test::More;

HaOps::shorten(HISTORY_FLUSH => 1000);
my $cluster = HaOps->new(nodes => 3,
	options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\npg_haops.statements_interval = 2s");
my $statements = "haops.statement_activity('-infinity', 'infinity')";

sub answer
{
	my ($name, $query) = @_;

	return $cluster->until_true(sub { $cluster->sql($name, $query) }, $query);
}

$cluster->sql('n1', $_) for 'CREATE DATABASE shop',
  "CREATE EXTENSION pg_haops; UPDATE haops.alert_rule SET every = '1 s' WHERE name = 'lock_wait'";
my $migration = $cluster->session('n1', dbname => 'shop', application_name => 'migration');
$migration->do("CREATE TABLE stock AS SELECT 1 AS i; BEGIN; ALTER TABLE stock ADD j text DEFAULT 'secret'");
HaBackup::write_file($cluster->dir . '/read.sql',
	"SET statement_timeout = 700;\n" . join '', map { "SELECT i FROM stock WHERE i = $_;\n" } 1 .. 200);
my @clients = map {
	$cluster->spawn('client', qw(psql -X -d shop -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-f',
		$cluster->dir . '/read.sql')
} 1 .. 10;
like(answer('n1', "SELECT summary FROM haops.alerts WHERE rule = 'lock_wait'"), qr/public\.stock.*migration/,
	'short-lived waiters raise an alert, with the table and the application');
is(answer('n1', 'SELECT DISTINCT target FROM haops.lock_waits'), 'public.stock in database shop', 'the views name it');
kill 'TERM', @clients;
$migration->do('COMMIT; BEGIN; UPDATE stock SET i = 2');
my $writer = $cluster->session('n1', dbname => 'shop');
$writer->begin('DELETE FROM stock');
is(answer('n1', "SELECT target, rtrim(query, ' ;') FROM haops.lock_history WHERE lock_type = 'transactionid'"),
	'public.stock|DELETE FROM stock', 'a wait for a row has its table');
$migration->do('COMMIT');
$writer->finish;

$cluster->session('n3', dbname => 'shop')->do('SELECT pg_sleep(0.1) AS on_standby');
is(answer('n2', "SELECT member, database, calls FROM $statements WHERE query ~ 'AS on_standby'"), 'n3|shop|1',
	"one standby has the other's statements");

$cluster->until_ready('n1');
$cluster->kill_postmaster('n1');
my $leader = $cluster->until_writable;
my $blocker = "SELECT member, database, target, blocker_application, blocker_query, mode, query,
	lasted > '4 s' AND waits > 10 AND blocked > 5 FROM haops.lock_history WHERE lock_type = 'relation'
		AND query ~ 'i ='";
my $expected = 'n1|shop|public.stock|migration|ALTER TABLE stock ADD j text DEFAULT ?;|AccessExclusiveLock|'
  . 'SELECT i FROM stock WHERE i = ?;|t';
is($cluster->sql($leader, $blocker) =~ s/ ;/;/gr, $expected, 'the new leader knows who blocked whom');
is($cluster->sql($leader, "SELECT wait_event_type, wait_event, database, application, member, query, seconds >= 50
	FROM haops.session_history() LIMIT 1"), 'Lock|relation|shop|psql|n1|SELECT i FROM stock WHERE i = ?;|t',
		'and the load');
is($cluster->sql($leader, "SELECT s.database, s.query, s.load BETWEEN 5 AND 10 FROM haops.lock_history l,
	haops.session_history(started_at, ended_at, 'Database') s WHERE l.query ~ 'i =' LIMIT 1"), 'shop||t', 'summed up');
is($cluster->sql($leader, "SELECT count(*) FROM haops.alert_history WHERE rule ~ 'lock|slow'"), 1, 'it was one alert');
is($cluster->sql($leader, "SELECT query FROM $statements WHERE query ~ 'haops_internal' OR \"user\" ~ '^haops'
	UNION SELECT query FROM haops.session_history() WHERE application ~ 'haops'"), '', 'our own queries stay out');

$cluster->start('n1');
$cluster->until_streaming('n1', $leader);
is(answer('n1', $blocker) =~ s/ ;/;/gr, $expected, 'the old leader has it after its return');
done_testing();
