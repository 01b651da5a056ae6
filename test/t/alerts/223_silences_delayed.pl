# A delayed standby has to send when nobody else can. It goes by the leader's silences, not by its own old table. And a
# member that joins gets a channel that was written a moment ago.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 3, receiver => { no_limits => 1 }, channels => { ops => 'feishu' });
my $cluster = $story->cluster;

$story->sql(q{SELECT haops.silence('1 h', 'hides no event', '{"slot": "*"}')});
my $but = $story->sql(q{SELECT haops.silence('1 h', 'batch', '{"rule": "!member_down"}')});
$cluster->pass_time(2);
$cluster->kill_postmaster('n3');
ok($story->until_taken('feishu:ops', qr/n3 is down/), 'all but member_down does not silence its event');
$cluster->start('n3');
$story->until_taken('feishu:ops', qr/n3 is back/);
$story->sql("SELECT haops.unsilence($but)");

my $work = $story->sql(q{SELECT haops.silence('1 h', 'work', '{"node": "n3"}')});
$story->channel(hook => 'webhook');
$cluster->pass_time(6);
$cluster->kill_postmaster('n3');
$cluster->pass_time(40) for 1 .. 2;    # then a member sends what the leader has not
$cluster->start('n3');
$cluster->pass_time(10);
is(scalar $story->receiver->taken('webhook:hook', qr/is down/), 0, 'a member that returns does not call itself down');
$story->drop_channel('hook');
$story->sql("SELECT haops.unsilence($work)");

my $old = $story->sql("SELECT haops.silence('1 h', 'ended early')");
$cluster->until_true(sub { $cluster->sql_or_error('n3', 'SELECT count(*) FROM haops.silences WHERE id = ' . $old) },
	'n3 has it');
$cluster->sql('n3', $_) for "ALTER SYSTEM SET recovery_min_apply_delay = '1h'", 'SELECT pg_reload_conf()';
$cluster->until_true(sub { $cluster->member('n3')->{state} ne 'following' }, 'n3 is delayed');
$story->sql(qq{SELECT haops.unsilence($old), haops.silence('1 h', 'work', '{"node": "n2"}')});
$cluster->pass_time(15);    # it reads them every three seconds

$cluster->kill_postmaster('n2');
$cluster->pass_time(10);
$cluster->kill_postmaster('n1');
ok($story->until_taken('feishu:ops', qr/no leader/), 'a silence that has ended hides nothing');
$cluster->pass_time(25);    # by now n3 would have sent what n1 has not
is(scalar $story->receiver->taken('feishu:ops', qr/n2 is down/), 0, 'one that it has not replayed does');
undef $cluster;
undef $story;

$cluster = HaOps->new(nodes => 1);
for my $new (qw(n2 n3))
{
	$cluster->run_ok('sh', '-c', 'umask 077; mkdir -p "$0"; printf "type = webhook\nurl = https://h/\n" >"$0/$1.conf"',
		$cluster->state_file('n1', 'channels'), $new);
	$cluster->join_node($new);
	ok(-e $cluster->state_file($new,
		"channels/$new.conf"), "$new has the channel that was written just before it came");
}
done_testing();
