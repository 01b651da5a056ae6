# Every want of a leader is told, and so is its end: to a channel for critical things too, and through a silence.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 3, receiver => { no_limits => 1 });
my ($cluster, $receiver) = ($story->cluster, $story->receiver);

sub comes
{
	my ($channel, $pattern, $count, $what) = @_;

	$cluster->until_true(sub { scalar($receiver->taken("feishu:$channel", $pattern)) >= $count }, $what, 90);
	return pass($what);
}

$story->channel(ops => 'feishu');
$story->channel(pager => [ 'feishu', 'severity = critical' ]);
$cluster->run_ok(qw(pg_haops pause --data), $cluster->data('n1'));
comes(ops => qr/paused/, 1, 'the pause is told');

$cluster->kill_postmaster('n1');
comes(pager => qr/no leader/, 1, 'a leader that has resigned, with no successor');
$cluster->start('n1');
comes(pager => qr/n1 is the leader and accepts writes/, 1, 'and that it leads again');

for my $round (1, 2)
{
	my $before = $receiver->taken('feishu:pager', qr/no leader/);

	$cluster->freeze('n1');
	comes(pager => qr/no leader/, $before + 1, "a leader that is silent, time $round of its term");
	$cluster->thaw('n1');
	comes(pager => qr/leader n1 is reachable again/, $round, 'and that it is back');
}

$story->sql(q{SELECT haops.silence('1 h', 'work')});
$cluster->pass_time(2);
$cluster->run_ok(qw(pg_haops resume --data), $cluster->data('n1'));
comes(ops => qr/on again/, 1, 'the end of the pause passes a silence');
$story->sql('SELECT haops.unsilence(id) FROM haops.alert_silence');

$story->rule('named', channels => '{pager}');
$story->drop_channel('pager');
$story->wrong('named', a => 95);
comes(ops => qr/a is at 95/, 1, 'a rule whose channel is gone tells the others');
done_testing();
