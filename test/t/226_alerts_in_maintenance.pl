# What maintenance must not hide: a delayed standby that takes no WAL from the next leader, and alerts that do not work.
# Rare: left to CI.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 3, receiver => { no_limits => 1 }, channels => { ops => 'feishu' });
my $cluster = $story->cluster;

sub program { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data('n1')) }

program(qw(status --wait 60));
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

$story->sql(q{SELECT haops.silence('1 h', 'work', '{"node": "n2"}')});
my $locker = $cluster->session('n2');
$story->rule('late');
$locker->do('BEGIN; LOCK haops.alert_notification');
$story->wrong('late', x => 95);
$story->sql("UPDATE haops.alert_rule SET enabled = false WHERE name = 'lag_bytes'");
ok($story->until_taken('feishu:ops', qr/critical.*alerts can't be kept/s),
	"a node's silence does not hide that all fail");
$locker->close;
done_testing();
