# What maintenance must not hide: a delayed standby that takes no WAL, a chain of locks, and alerts that do not work.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 3, receiver => { no_limits => 1 }, channels => { ops => 'feishu' });
my $cluster = $story->cluster;
my $port = $cluster->node('n3')->{port};

sub program { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n1')) }

program(qw(status --wait 60));
$story->rule('cause', query => "SELECT 95 AS value WHERE current_setting('port') = '$port'",
	summary => 'the cause', evaluate_on => 'standbys');
$story->rule('effect', summary => 'the effect', inhibited_by => '{cause}');
$story->until_taken('feishu:ops', qr/the cause/);
$story->wrong('effect', x => 95);
$story->until_sql("SELECT count(*) FROM haops.alerts WHERE suppressed_by ~ 'cause'", 'it is inhibited');
$story->sql("SELECT haops.set_priority('n3', 0)");
$cluster->sql('n3', $_) for "ALTER SYSTEM SET recovery_min_apply_delay = '1h'", 'SELECT pg_reload_conf()';
$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0', threshold = 2e6
	WHERE name = 'lag_bytes'");
$story->until_sql("INSERT INTO trouble VALUES ('none', clock_timestamp(), 0);
	SELECT count(*) FROM haops.cluster WHERE state = 'delayed'", 'n3 is delayed');
program(qw(switchover --to n2 --timeout 60));
$cluster->until_writable;
$story->sql("SELECT pg_logical_emit_message(true, '', repeat('x', 5000000))");
ok($story->until_taken('feishu:ops', qr/n3 is .* of WAL behind/), 'a delayed standby that has not joined lags');
is(scalar $story->receiver->taken('feishu:ops', qr/the effect/), 0, 'an inhibition outlasts the leader');

$story->sql("CREATE ROLE batch LOGIN SUPERUSER PASSWORD 'pw'; CREATE TABLE a (); CREATE TABLE b ();
	UPDATE haops.alert_rule SET enabled = true, every = '1 s', keep_firing_for = '0', threshold = 1, end_threshold = 1
	WHERE name = 'lock_wait'");
my @psql = (qw(env PGPASSWORD=pw psql -X -U batch -d postgres -h 127.0.0.1 -p), $cluster->node('n2')->{port});
my $holder = $cluster->session('n2');
$holder->do('BEGIN; LOCK a');
$cluster->spawn('head', @psql, '-c', 'BEGIN; LOCK b; SELECT pg_sleep(600)');
$cluster->spawn('victim', @psql, '-c', 'TABLE a');
$story->until_taken('feishu:ops', qr/holds a lock/);
my $long = $story->sql("UPDATE haops.alert_rule SET threshold = 10 WHERE name = 'long_transaction';
	SELECT query FROM haops.alert_rule WHERE name = 'long_transaction'");
is($story->sql("SELECT count(*) FROM ($long) r JOIN haops.lock_waits w ON w.pid::text = r.session"), 0,
	'who only waits for a lock is no long transaction');
$holder->begin('TABLE b');
ok($story->until_sql("SELECT string_agg(state, ' ' ORDER BY state) = 'firing unknown' FROM haops.alerts
	WHERE rule = 'lock_wait'", 'a chain'), 'a holder that comes to wait is not called resolved');
$story->sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'batch'");

$story->sql(q{SELECT haops.silence('1 h', 'work', '{"node": "n2"}')});
my $locker = $cluster->session('n2');
$story->rule('late');
$locker->do('BEGIN; LOCK haops.alert_notification');
$story->wrong('late', x => 95);
$story->sql("UPDATE haops.alert_rule SET enabled = false WHERE name = 'lag_bytes'");
ok($story->until_taken('feishu:ops', qr/critical.*could not store alerts/s),
	"a node's silence does not hide that all fail");
$locker->close;
done_testing();
