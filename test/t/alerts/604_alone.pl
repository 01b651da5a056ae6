# A server without a cluster has views, samples and alerts.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(alone => 1, default_rules => 1, channels => { feishu => 'feishu' },
	options => "shared_preload_libraries = 'pg_haops'\npg_haops.health_interval = 1s\n");
my $cluster = $story->cluster;

$story->until_sql('SELECT count(*) = 1 FROM haops.alert_channel', 'the channel is read');
is($story->sql("SELECT delivered FROM haops.test_alert('feishu')"), 't', 'a test arrives');
$story->rule('disk', severity => 'critical');
$story->wrong('disk', a => 95);
ok($story->until_taken('feishu', qr/a is at 95/), 'an alert');
$story->right('disk', 'a');
ok($story->until_taken('feishu', qr/resolved/i), 'and its end');
is($story->sql('SELECT * FROM haops.alerts WHERE state = \'firing\''), '', 'no default rule misses the cluster');
is($story->sql('SELECT * FROM haops.alert_evaluation WHERE NOT known'), '', 'or fails without one');
$story->sql($_) for 'ALTER SYSTEM SET max_locks_per_transaction = 128', 'SELECT pg_reload_conf()';
$story->until_sql("SELECT summary ~ '^[^ ]+: max_locks' FROM haops.preview_alert('setting_pending')",
	'a setting that had its default is pending, on a server with the name of its host');
unlike($cluster->log_of('n1'), qr/WARNING|ERROR/, 'the log is quiet');

my $locker = $cluster->session('n1');
$locker->do('BEGIN; LOCK haops.alert_notification');
$story->wrong('disk', b => 95);
ok($story->until_taken('feishu', qr/could not store alerts/, 1, 120), 'tables that take no alert, as on a full disk');
$locker->close;

HaOps::shorten(WORKER_LACK => 2000);
$cluster->sql('n1', 'ALTER SYSTEM SET max_worker_processes = 3');
$cluster->stop('n1');
$cluster->start('n1');
ok($cluster->until_logged('n1', qr/could not evaluate alert rules/), 'without a free worker the log says so');
unlike(($story->until_taken('feishu', qr/no background worker/))[0]{text}, qr/member 1|pg_haops status/,
	'the channel is told, in words for a server alone');
like(join('', $cluster->run(qw(psql -X -d postgres -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c',
	'TABLE haops.alerts')), qr/alert rules are not being evaluated.*max_worker_processes/s, 'and so does the view');
ok($story->until_taken('feishu', qr/all 3 background worker slots/), 'so is a lack of workers for other databases');

for my $slots (2, 5)
{
	$cluster->sql('n1', "ALTER SYSTEM SET max_worker_processes = $slots");
	$cluster->stop('n1');
	$cluster->start('n1');
	ok($story->until_taken('feishu', qr/all 2 background worker slots/), 'and for the monitor itself') if $slots == 2;
}
$story->sql('CREATE DATABASE shop');
$story->rule('elsewhere', query => 'SELECT 99 AS value, current_database() AS thing', databases => '{*}');
ok($story->until_taken('feishu', qr/shop is at 99/), 'four workers are enough, beside the launcher of subscriptions');

$cluster->sql('n1', "ALTER SYSTEM SET shared_preload_libraries = 'plpgsql'");
$cluster->stop('n1');
$cluster->start('n1');
like($story->sql('SELECT count(*) FROM haops.blockers'), qr/^0/, 'without the library the views work');
like(join('', $cluster->run(qw(psql -X -d postgres -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c',
	"TABLE haops.$_")), qr/no alerts are sent.*shared_preload_libraries/s, "and $_ says what is missing")
  for qw(alert_channel alerts);
like(join('', $cluster->run(qw(psql -X -d template1 -h), $cluster->dir, '-p', $cluster->node('n1')->{port},
	'-c', 'BEGIN; CREATE EXTENSION pg_haops', '-c', "SELECT * FROM haops.$_")), qr/WARNING.*shared_preload_libraries/s,
	"so does $_") for 'monitor', 'cache_hit', 'statement_activity()', 'slow_statements';
my $inspection = join '',
  $cluster->run(qw(psql -XAt -d template1 -h), $cluster->dir, '-p', $cluster->node('n1')->{port},
	'-c', 'BEGIN; CREATE EXTENSION pg_haops', '-c', 'SELECT "check", severity, finding FROM haops.inspect()');
like($inspection, qr/^$_\|not checked\|needs pg_haops in shared_preload_libraries$/m, "and the check $_")
  for qw(unused_indexes fence);
unlike($inspection, qr/because of an error/, 'which is no error');
done_testing();
